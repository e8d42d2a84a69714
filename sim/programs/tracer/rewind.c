/* This puts a thread back to where it was before it began to compute. Nothing has saved that state,
 * so a copy of the simulator repeats the whole run up to that moment. Meanwhile the thread has made
 * no call, so only its registers and the memory of its process differ from those in the copy. */
#include "kernel/kernel.h"
#include "sim/main/isolation/child.h"
#include "sim/programs/tracer/state.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

struct earlier_state {
    uint64_t hash;
    pid_t tid;
    struct user_regs_struct registers;
    struct vectors vectors;
    struct shared_clock clock;
    struct pauses pauses;
    uint64_t random;
};

static int to_original = -1; /* in the copy */

void tracer_hand_over(struct tracee *tracee, uint64_t hash)
{
    struct traced_process *const process = tracee->process;
    struct earlier_state state = {.hash = hash,
                                  .tid = tracee->tid,
                                  .registers = tracee->registers,
                                  .clock = *clock_of(process),
                                  .pauses = process->pauses,
                                  .random = process->random};
    char done;

    vectors_load(tracee, &state.vectors);
    if (send(to_original, &state, sizeof state, MSG_NOSIGNAL) == (ssize_t)sizeof state)
        (void)TEMP_FAILURE_RETRY(recv(to_original, &done, 1, 0));
    tracer_destroy(process->tracer);
    _exit(0);
}

static bool state_take(struct tracee *tracee, const struct earlier_state *state)
{
    struct traced_process *const process = tracee->process;

    tracee->registers = state->registers;
    tracee->changed = true;
    *clock_of(process) = state->clock;
    process->pauses = state->pauses;
    process->random = state->random;
    return vectors_store(tracee, &state->vectors) && memory_copy(tracee, state->tid);
}

bool tracer_rewind(struct tracee *tracee, uint64_t hash, void (*repeat)(void *context),
                   void *context)
{
    struct earlier_state state;
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return false;
    const pid_t copy = sim_child_fork();
    (void)close(ends[copy != 0]);
    if (copy == 0) {
        to_original = ends[1];
        repeat(context);
        _exit(0);
    }
    const bool taken =
        TEMP_FAILURE_RETRY(recv(ends[0], &state, sizeof state, 0)) == (ssize_t)sizeof state &&
        state.hash == hash && state_take(tracee, &state);
    (void)close(ends[0]);
    if (copy > 0)
        (void)sim_child_wait(copy);
    return taken;
}
