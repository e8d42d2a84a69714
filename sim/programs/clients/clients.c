#include "sim/programs/clients/clients.h"
#include "sim/workload/clients.h"

#include <inttypes.h>
#include <signal.h>

#define OBSERVED_NS (2 * OCTO_SECOND) /* Clients go on for this long after the recovery. */

bool clients_run(const struct programs_run *run)
{
    for (uint32_t i = 0; i < run->client_count; i++) {
        if (linux_runs(run->model, FIRST_CLIENT + i))
            return true;
    }
    return false;
}

void clients_stop(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    phase_begin(world, PHASE_STOPPING);
    for (uint32_t i = 0; i < run->client_count; i++) {
        linux_input_end(run->model, FIRST_CLIENT + i);
        linux_signal(run->model, FIRST_CLIENT + i, SIGTERM);
    }
}

void commands_stalled(struct octo_world *world, const char *why)
{
    if (!stall_note(world, why))
        return;
    if (has(world, PROGRAMS_CHECK))
        clients_stop(world);
    else
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", run_of(world)->judgement->stall);
}

static void progress_fail(struct octo_world *world, octo_time_ns healed)
{
    char why[OCTO_WHY_BYTES];

    (void)snprintf(why, sizeof why,
                   "no operation succeeds after healing; %" PRIu64
                   " ms have passed, and %u of %u operations succeeded before",
                   (world->now - healed) / (uint64_t)OCTO_MS, world->clients->acked,
                   world->clients->begun);
    commands_stalled(world, world->clients->begun > 0
                                ? why
                                : "no client has printed an operation; only lines such as "
                                  "'0 :invoke :read nil' and '0 :ok :read nil' show progress");
}

void clients_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const octo_time_ns healed = octo_max_u64(healed_at(world), run->phase_since);
    const bool overdue =
        run->census->recovered_at == 0 && world->now >= healed + recovery_time(world);

    if (!world->quiet || !nodes_are_back(world) ||
        (clients_run(run) && !overdue &&
         (run->census->recovered_at == 0 || world->now < run->census->recovered_at + OBSERVED_NS)))
        return;
    /* An SDK writes an assertion only the first time that it holds, so its silence is no stall. */
    const bool only_asserts = run->census->asserted && world->clients->begun == 0;
    if (overdue && clients_run(run) && !only_asserts && liveness_is_on(world) &&
        !census_excuses_stall(world, false)) {
        if (!timers_await(world, 0))
            progress_fail(world, healed);
        return;
    }
    check_judged(world, PROGRAMS_CHECKED_PROGRESS, run->census->recovered_at != 0);
    clients_stop(world);
}
