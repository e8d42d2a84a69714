/* With `ready-again`, the command `ready` has to pass once more after the faults. It is repeated
 * for `recovery`. The last attempt begins when that ends, so that an earlier one which has hung
 * since the cluster was not ready is not held against it. */
#include "sim/programs/phases/phases.h"

#include <inttypes.h>

#define PAUSE_NS        (100 * OCTO_MS)
#define LAST_ATTEMPT_NS (10 * OCTO_SECOND) /* It may take this long, or `recovery`. */

void ready_again_exited(struct octo_world *world, const struct linux_exit *exit)
{
    char why[COMPLAINT_BYTES];

    run_of(world)->phases->ready_again.passed = exit->status == 0;
    if (exit->status == 0)
        return;
    exit_describe(world, exit, "the command 'ready'", why, sizeof why);
    service_failed(world, exit->computer, why);
}

static void attempt_begin(struct octo_world *world)
{
    linux_kill(run_of(world)->model, FIRST_CLIENT);
    command_start(world, FIRST_CLIENT, PROGRAMS_READY);
    run_of(world)->phases->ready_again.has_begun = true;
}

/* The command may ask every node, so one that need not serve is enough. */
static bool is_excused(struct octo_world *world)
{
    if ((census_damaged(world) | census_failing(world) | census_in_doubt(world)) == 0)
        return false;
    observations_add(&run_of(world)->reached, OBSERVED_EXCUSE,
                     "failures of 'ready' with a damaged or leaving node", 1);
    return true;
}

static void failure_report(struct octo_world *world, bool hangs)
{
    const struct programs_run *const run = run_of(world);
    uint32_t off = 0; /* The last attempt has asked these nodes, which are out of service. */
    char why[OCTO_WHY_BYTES], names[NODE_NAMES_BYTES];

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (run->clues->asked_at[id] >= run->computers[FIRST_CLIENT].started)
            off |= 1u << id & ~roles_in_service(world);
    }
    (void)snprintf(why, sizeof why,
                   "the command 'ready' does not pass again after the faults; %" PRIu64
                   " ms have passed%s%s",
                   (world->now - run->phase_since) / (uint64_t)OCTO_MS,
                   run->judgement->restarted_at != 0 ? " after the last restart" : "",
                   hangs ? ", and its last attempt does not end" : "");
    output_trace(world, FIRST_CLIENT, "unready", "runs the command 'ready', which does not pass");
    if (off != 0)
        evidence_set(world,
                     "  hint      'ready' asks %s, which is out of service; let it ask only "
                     "$OCTO_MEMBERS\n",
                     nodes_name(world, off, names));
    check_judged(world, PROGRAMS_CHECKED_PROGRESS, 1);
    commands_stalled(world, why);
    if (run->judgement->stall[0] != '\0') {
        demand_note(world, DEMAND_READY_AGAIN);
        if (!hangs && programs_errexit(run->programs, run->programs->texts[PROGRAMS_READY]))
            demand_note(world, DEMAND_ERREXIT);
    }
    linux_kill(run->model, FIRST_CLIENT);
}

bool ready_again_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct ready_again *const again = &run->phases->ready_again;
    const octo_time_ns started = run->computers[FIRST_CLIENT].started;
    const octo_time_ns end =
        octo_max_u64(run->phase_since, run->judgement->rescued_at) + recovery_time(world);
    const bool runs = linux_runs(run->model, FIRST_CLIENT);

    if (again->passed) {
        text_request(world, 0, "try", "the command 'ready' passes again");
        check_judged(world, PROGRAMS_CHECKED_PROGRESS, 1);
        return true;
    }
    if (!again->has_begun || started < end) {
        if (!again->has_begun || world->now >= end ||
            (!runs && world->now >= started + PAUSE_NS + (world->now - run->phase_since) / 8))
            attempt_begin(world);
        return false;
    }
    if ((runs && world->now < started + octo_min_u64(LAST_ATTEMPT_NS, recovery_time(world))) ||
        timers_excuse(world, "the command 'ready' does not pass again"))
        return false;
    if (!is_excused(world)) {
        failure_report(world, runs);
        return false;
    }
    linux_kill(run->model, FIRST_CLIENT);
    return true;
}
