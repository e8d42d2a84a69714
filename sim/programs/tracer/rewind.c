/* This puts a thread back to where it was before it began to compute. Nothing has saved that state,
 * so a copy of the simulator repeats the whole run up to that moment. Meanwhile the thread has made
 * no call, so only its registers and the memory of its process differ from those in the copy.
 *
 * The copy then waits there, and goes on if another rewind follows. A JVM needs one for each
 * compilation of a loop. */
#include "kernel/kernel.h"
#include "sim/base/child.h"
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

static pid_t copy;     /* 0: there is none, or this is it */
static int other = -1; /* the socket between the two */

void tracer_hand_over(struct tracee *tracee, uint64_t hash, void *news, size_t size)
{
    struct traced_process *const process = tracee->process;
    struct earlier_state state = {.hash = hash,
                                  .tid = tracee->tid,
                                  .registers = tracee->registers,
                                  .clock = *clock_of(process),
                                  .pauses = process->pauses,
                                  .random = process->random};

    vectors_load(tracee, &state.vectors);
    if (send(other, &state, sizeof state, MSG_NOSIGNAL) == (ssize_t)sizeof state &&
        TEMP_FAILURE_RETRY(recv(other, news, size, 0)) == (ssize_t)size)
        return;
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

static bool copy_start(const struct rewind *rewind)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return false;
    copy = sim_child_fork();
    (void)close(ends[copy != 0]);
    other = ends[copy == 0];
    if (copy == 0) {
        rewind->repeat(rewind->context);
        _exit(0);
    }
    return copy > 0;
}

void rewinds_end(void)
{
    if (copy == 0)
        return;
    (void)shutdown(other, SHUT_RDWR);
    (void)close(other);
    if (copy > 0)
        (void)sim_child_wait(copy);
    copy = 0;
}

static bool rewind_try(struct tracee *tracee, const struct rewind *rewind)
{
    struct earlier_state state;
    const bool asked =
        copy == 0 ? copy_start(rewind)
                  : send(other, rewind->news, rewind->size, MSG_NOSIGNAL) == (ssize_t)rewind->size;
    const bool taken =
        asked &&
        TEMP_FAILURE_RETRY(recv(other, &state, sizeof state, 0)) == (ssize_t)sizeof state &&
        state.hash == rewind->hash && state_take(tracee, &state);

    if (!taken)
        rewinds_end();
    return taken;
}

/* A copy that has waited knows only the earlier answers about the host's files. */
bool tracer_rewind(struct tracee *tracee, const struct rewind *rewind)
{
    if (copy != 0 && rewind_try(tracee, rewind))
        return true;
    return rewind_try(tracee, rewind);
}
