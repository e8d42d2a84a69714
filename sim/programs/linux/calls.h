/* The handlers of the system calls in calls.def. Private to sim/programs/linux/. A call that is not
 * there makes the run undecided, unless the tracer leaves it to the real kernel. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_CALLS_H
#define OCTO_SIM_PROGRAMS_LINUX_CALLS_H

#include "sim/programs/linux/files.h"

#define CALL(name, ...)            int64_t call_##name(struct thread *thread, __VA_ARGS__);
#define BARE(name)                 int64_t call_##name(struct thread *thread);
#define VARIADIC(name, count, ...) CALL(name, __VA_ARGS__)
#define OLD(name, count)           CALL(name, const uint64_t *arg)
#define SAME(name, other)
#define GIVES(name, result)
#define LACKS(name)
#include "sim/programs/linux/calls.def"

/* CALL_AS defines a call as another with other arguments. */
#define CALL_AS(name, other, ...)                                     \
    int64_t call_##name(struct thread *thread, const uint64_t *arg)   \
    {                                                                 \
        return call_##other(thread, (const uint64_t[]){__VA_ARGS__}); \
    }

#endif
