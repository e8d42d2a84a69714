/* The handlers of the system calls in calls.def. Private to sim/programs/linux/. A call that is not
 * there is refused with ENOSYS, unless the tracer leaves it to the real kernel. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_CALLS_H
#define OCTO_SIM_PROGRAMS_LINUX_CALLS_H

#include "sim/programs/linux/files/files.h"

#define CALL(name, ...)            int64_t call_##name(struct thread *thread, __VA_ARGS__);
#define BARE(name)                 int64_t call_##name(struct thread *thread);
#define VARIADIC(name, count, ...) CALL(name, __VA_ARGS__)
#define SAME(name, other)
#define GIVES(name, result)
#define LACKS(name)
#include "sim/programs/linux/calls.def"

/* thread_rename (prctl.c) cuts a long name. It sets both `comm` and `name`. */
void thread_rename(struct thread *thread, const char *name);

#endif
