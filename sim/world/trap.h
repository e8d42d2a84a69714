/* Traps turn a callback that kills its process into an ordinary verdict. Private to sim/.
 *
 * A world numbers its calls of the user's callbacks. When a process dies in call N, its parent
 * repeats the run with a trap at N (sim/run/isolation/isolate.h). That run is identical up to N,
 * and then fails with the trap's reason instead of making the call. Its memory is undamaged, so it
 * can be recorded, traced and minimized like any other failing run.
 *
 * Calls that write text are numbered separately, because a traced run makes more of them.
 */
#ifndef OCTO_SIM_WORLD_TRAP_H
#define OCTO_SIM_WORLD_TRAP_H

#include "sim/world/world.h"

#define TRAP_WHY_BYTES     640u
#define TRAP_TEXT_CALL     "'text'"
#define TRAP_DESCRIBE_CALL "'describe'"

struct trap {
    uint64_t number; /* of the call, from 1; 0: no trap */
    int signal;      /* the signal that killed the process; 0: exit or CPU limit */
    bool loops;
    char why[TRAP_WHY_BYTES]; /* a report that lacks its subject: "crashes (abort) in apply" */
};

struct traps {
    struct trap call, text;
    int suspected; /* This signal, which may have come from outside, has killed one process. */
};

/* The callback that is running. Signal handlers and the parent process read it. */
struct trap_call {
    const char *name; /* a string literal; NULL: no callback is running */
    uint64_t number;
    uint64_t serial; /* differs between any two calls in one process */
    bool text;       /* the number is one of the calls that write text */
};

/* trap_set applies to all later runs on this thread; NULL removes the traps. trap_get returns the
 * current ones. */
void trap_set(const struct traps *traps);
const struct traps *trap_get(void);

/* trap_publish keeps *call up to date from now on, on this thread; NULL stops that. */
void trap_publish(volatile struct trap_call *call);

/* Only the functions of this header use this. They are inline because they run for every
 * callback. */
extern _Thread_local struct trap_state {
    volatile struct trap_call *published;
    struct traps traps;
} trap_state;

/* trap_call_begin announces the world's next call, which lasts until the next one begins or until
 * trap_call_end. It returns false if the call is trapped and must not be made. */
static inline bool trap_call_begin(struct octo_world *world, const char *name)
{
    volatile struct trap_call *const call = trap_state.published;
    const uint64_t number = ++world->calls;

    if (number == trap_state.traps.call.number)
        return false;
    if (call != NULL) {
        call->serial++;
        call->number = number;
        call->text = false;
        call->name = name;
    }
    return true;
}

static inline void trap_call_end(void)
{
    if (trap_state.published != NULL)
        trap_state.published->name = NULL;
}

/* trap_text_call calls `body`, in which the user's callback `name` writes text. */
bool trap_text_call(struct octo_world *world, const char *name, void (*body)(void *context),
                    void *context) OCTO_MUST_USE;

/* trap_text calls the tests' `text`, possibly within another call. From the trapped call on, it and
 * trap_text_call return false without making the call. trap_text_reached says whether the world has
 * reached that call. */
bool trap_text(struct octo_world *world, const struct octo_machine_tests *tests,
               const struct octo_buffer *command, const struct octo_buffer *result,
               struct octo_buffer *out) OCTO_MUST_USE;
bool trap_text_reached(const struct octo_world *world);

#endif
