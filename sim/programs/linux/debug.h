/* What a debugger sees of the model. Nothing here changes a run, unless it says so. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_DEBUG_H
#define OCTO_SIM_PROGRAMS_LINUX_DEBUG_H

#include "sim/programs/linux/linux.h"
#include "sim/programs/stacks/stacks.h"
#include "sim/programs/tracer/tracer.h"

/* This is the owner of the user's own commands (linux_start_guest). No pause holds them up. */
#define LINUX_VISITOR LINUX_COMPUTERS

/* It is valid until the run goes on. */
struct linux_thread {
    struct thread *self; /* NULL: there is none */
    const struct tracee *tracee;
    uint32_t computer;
    int id, process, parent;
    uint64_t space;  /* Together with `process`, this identifies one execution of a program. */
    uint64_t cpu_ns; /* of its process */
    const char *name, *process_name;
};

/* A thread computes for a stretch, and then the model handles its stop, such as a system call. */
enum linux_moment { LINUX_STRETCH_BEGINS = 1, LINUX_STRETCH_ENDS, LINUX_STOP_HANDLED };
typedef void linux_follower(enum linux_moment moment, const struct linux_thread *thread);

/* linux_follow chooses the one model that is followed, or none with NULL. The scheduler calls
 * linux_moment_tell. */
void linux_follow(const struct linux_model *model, linux_follower *follower);
void linux_moment_tell(struct thread *thread, enum linux_moment moment);

/* linux_thread_next goes through the threads of a computer, process by process, from a zeroed
 * struct. False: there are no more, or there is no such computer. */
bool linux_thread_next(const struct linux_model *model, uint32_t computer,
                       struct linux_thread *thread);

/* linux_thread_state writes what it does, such as "waits in read". linux_thread_program writes the
 * path of its program. */
void linux_thread_state(const struct linux_thread *thread, char *text, size_t size);
void linux_thread_program(const struct linux_thread *thread, char path[LINUX_PATH_BYTES]);
/* linux_thread_read reads memory as it is without the model's breakpoints, up to the first page
 * that cannot be read. It returns the number of bytes. */
size_t linux_thread_read(const struct linux_thread *thread, uint64_t address, void *bytes,
                         size_t size);
/* linux_thread_stack writes at least one frame, the innermost first, and returns how many. The
 * address of a caller is the last byte of its call. */
uint32_t linux_thread_stack(const struct linux_thread *thread, struct stack_frame *frames,
                            uint32_t most);

/* linux_language_stacks visits the stacks that Python, Go or Java keeps in a thread's process. The
 * note is "", or says why some are missing. */
#define LINUX_NOTE_BYTES 160u
typedef void linux_stack_visitor(void *context, const struct source_stack *stack);
void linux_language_stacks(const struct linux_thread *thread, linux_stack_visitor *visit,
                           void *context, char note[LINUX_NOTE_BYTES]);

struct linux_code {
    char name[160]; /* "function (file)", or what is known instead */
    int handle;     /* of its file, which the model owns; or -1 */
    uint64_t offset;
};
void linux_thread_code(const struct linux_thread *thread, uint64_t address,
                       struct linux_code *code);

/* ---- These change the run, so they are for a copy ---------------------------------------------
 */

/* linux_thread_open returns a handle (tracer/storage.h) with the contents of a regular file that
 * the thread can see, or -1. It stays open. */
int linux_thread_open(const struct linux_thread *thread, const char *path);
/* linux_detach ends all faults of disks, and returns the observer, for the caller to change. */
struct linux_observer *linux_detach(struct linux_model *model);

#endif
