/* This leads a run through its phases: from the setup to the work, and after the faults through the
 * recovery and the checks. */
#include "sim/programs/phases/supervisor.h"
#include "sim/workload/clients.h"

#include <inttypes.h>
#include <signal.h>

#define CLIENT_STOP_NS OCTO_SECOND
#define OBSERVED_NS    (2 * OCTO_SECOND) /* Clients go on for this long after the recovery. */
#define SETUP_NS       (600 * OCTO_SECOND)

/* ---- The start of a run ---------------------------------------------------------------------- */

void clients_start(struct octo_world *world)
{
    for (uint32_t i = 0;
         i < run_of(world)->clients.count && has(world, PROGRAMS_CLIENT) && !world->over; i++)
        client_start(world, i);
    if (generates(world))
        driver_wake(world);
}

/* Clients do not wait for a spare, or a node that a step holds back. It runs its setup when it can.
 */
void work_begin_maybe(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!node_is_set_up(world, id) && !steps_affect(world, id, OCTO_SIM_STOP) &&
            !host_is_paused(world, id) && !world->hosts[id].held)
            return;
    }
    if (serving_awaited(world)) {
        serving_await(world);
        return;
    }
    phase_begin(world, PHASE_WORK);
    world->swarm.faults_from_ns = run->phases.faults_from_ns;
    clients_start(world);
}

/* Without a client, a check that passes counts as an operation. */
void check_passed(struct octo_world *world, enum programs_check check)
{
    check_judged(world, check, 1);
    world->clients->begun += !programs_have_clients(run_of(world)->programs);
    world->clients->acked += !programs_have_clients(run_of(world)->programs);
}

/* ---- The end of a run ------------------------------------------------------------------------ */

bool clients_run(const struct programs_run *run)
{
    for (uint32_t i = 0; i < run->clients.count; i++) {
        if (linux_runs(run->model, FIRST_CLIENT + i))
            return true;
    }
    return false;
}

static bool nodes_are_back(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (world->hosts[id].held ? world->hosts[id].up : !node_works(world, id))
            return false;
    }
    return !cluster_busy(world);
}

octo_time_ns healed_at(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    return octo_max_u64(octo_max_u64(world->quiet_since, run->phases.rescued_at),
                        octo_max_u64(host_late(world), run->cluster.busy_at));
}

/* Returns false if the nodes have been stopped for one more check. A scenario that turns power
 * losses on gets one here, after all that the nodes have promised. */
static bool nodes_checked(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const bool checked = run->phases.last_check;

    for (octo_node_id id = 1; id <= world->options.node_count && !checked; id++) {
        if (!works_alone(world, id) || world->hosts[id].held)
            continue;
        run->phases.last_check = true;
        promises_warn(world, id);
        node_check_last(world, id);
    }
    return run->phases.last_check == checked;
}

const char *last_line_clause(const struct octo_world *world, uint32_t computer,
                             char text[OCTO_WHY_BYTES])
{
    const char *const line = run_of(world)->computers[computer].last_line;

    (void)snprintf(text, OCTO_WHY_BYTES, "%s%s", *line != '\0' ? "; its last line: " : "", line);
    return text;
}

const char *deadlock_clause(const struct octo_world *world, uint32_t computer,
                            char text[OCTO_WHY_BYTES])
{
    struct programs_run *const run = run_of(world);

    if (!world->over)
        linux_stacks(run->model, computer, run->judgement.evidence, sizeof run->judgement.evidence);
    (void)snprintf(text, OCTO_WHY_BYTES, "; ");
    return linux_deadlock(run->model, computer, text + 2, OCTO_WHY_BYTES / 2) ? text : "";
}

/* This is deadlock_clause for the first node that has a deadlock, or else for a `ready` that still
 * runs. */
static const char *stall_clause(const struct octo_world *world, char text[OCTO_WHY_BYTES])
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (linux_deadlock(run_of(world)->model, id, text, OCTO_WHY_BYTES))
            return deadlock_clause(world, id, text);
    }
    if (run_of(world)->phases.current == PHASE_STARTING && has(world, PROGRAMS_READY) &&
        linux_runs(run_of(world)->model, FIRST_CLIENT))
        return deadlock_clause(world, FIRST_CLIENT, text);
    return "";
}

static void node_checks_look(struct octo_world *world)
{
    char line[OCTO_WHY_BYTES], deadlock[OCTO_WHY_BYTES];

    for (octo_node_id id = 1; id <= world->options.node_count && world->quiet; id++) {
        const struct computer_state *const computer_state = &run_of(world)->computers[id];
        const octo_time_ns lasted =
            world->now - octo_max_u64(computer_state->started, world->quiet_since);
        if (computer_state->command == PROGRAMS_CHECK_NODE && !world->hosts[id].held &&
            lasted > recovery_time(world))
            world_break(world, OCTO_PROPERTY_LIVENESS,
                        "the command 'check-node' does not end; it has run on %s for %" PRIu64
                        " ms%s%s",
                        linux_name(run_of(world)->model, id), lasted / (uint64_t)OCTO_MS,
                        deadlock_clause(world, id, deadlock), last_line_clause(world, id, line));
    }
}

void clients_stop(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    phase_begin(world, PHASE_STOPPING);
    for (uint32_t i = 0; i < run->clients.count; i++) {
        linux_input_end(run->model, FIRST_CLIENT + i);
        linux_signal(run->model, FIRST_CLIENT + i, SIGTERM);
    }
}

/* A violation in the history says more than a lack of progress. */
void commands_stalled(struct octo_world *world, const char *why)
{
    struct programs_run *const run = run_of(world);
    char complaint[COMPLAINT_BYTES], deadlock[OCTO_WHY_BYTES];

    linux_loops_judge(run->model, true);
    if (!operations_judge(world))
        return;
    const char *const cause = stall_clause(world, deadlock);
    (void)snprintf(run->judgement.stall, sizeof run->judgement.stall, "%.280s%.*s", why,
                   (int)COMPLAINT_BYTES,
                   *cause != '\0' ? cause : service_complaint(world, complaint));
    if (has(world, PROGRAMS_CHECK))
        clients_stop(world);
    else
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", run->judgement.stall);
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

/* The final reads of a workload begin when all other operations have ended. */
static void workload_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    char why[OCTO_WHY_BYTES];

    if (run->phases.current == PHASE_WORK && !recovery_test_look(world, nodes_are_back(world)))
        return;
    if (!driver_finished(world) || (run->phases.current == PHASE_WORK && !nodes_are_back(world)))
        return;
    if (run->phases.current == PHASE_WORK) {
        phase_begin(world, PHASE_FINAL);
        recovery_begin(world);
        return;
    }
    if (recovery_advance(world, why))
        return;
    if (why[0] != '\0')
        commands_stalled(world, why);
    else if (recovery_test_judge(world))
        clients_stop(world);
}

static void clients_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const octo_time_ns healed = octo_max_u64(healed_at(world), run->phases.since);
    const bool overdue =
        run->phases.recovered_at == 0 && world->now >= healed + recovery_time(world);

    if (!nodes_are_back(world) || hangs_look(world) || !nodes_checked(world) ||
        (clients_run(run) && !overdue &&
         (run->phases.recovered_at == 0 || world->now < run->phases.recovered_at + OBSERVED_NS)))
        return;
    /* An SDK writes an assertion only the first time that it holds, so its silence is no stall. */
    const bool only_asserts = run->phases.census.asserted && world->clients->begun == 0;
    if (overdue && clients_run(run) && !only_asserts && liveness_is_on(world) &&
        !census_excuses_stall(world, false)) {
        if (!timers_await(world, 0))
            progress_fail(world, healed);
        return;
    }
    check_judged(world, PROGRAMS_CHECKED_PROGRESS, run->phases.recovered_at != 0);
    clients_stop(world);
}

static void check_begin(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    phase_begin(world, has(world, PROGRAMS_CHECK) ? PHASE_CHECK : PHASE_DONE);
    if (run->phases.current == PHASE_CHECK) {
        output_trace(world, FIRST_CLIENT, "check", "starts");
        command_start(world, FIRST_CLIENT, PROGRAMS_CHECK);
    }
}

static void clients_end(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    for (uint32_t i = 0; i < run->clients.count; i++)
        linux_kill(run->model, FIRST_CLIENT + i);
    if (run->judgement.stall[0] == '\0' && health_is_demanded(world))
        phase_begin(world, PHASE_HEALTH);
    else
        check_begin(world);
}

static void services_look(struct octo_world *world)
{
    char why[OCTO_WHY_BYTES];

    if (health_awaited(world, why) ||
        (why[0] != '\0' ? timers_await(world, 0) : !nodes_are_back(world)))
        return;
    health_judge(world);
    if (why[0] != '\0')
        commands_stalled(world, why);
    else
        check_begin(world);
}

static void check_overdue(struct octo_world *world, octo_time_ns lasted)
{
    const char *const stall = run_of(world)->judgement.stall;
    char line[OCTO_WHY_BYTES], deadlock[OCTO_WHY_BYTES];

    if (operations_judge(world) && !timers_excuse(world, "the command 'check' does not end"))
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    "%s%sthe command 'check' does not end; it has run for %" PRIu64 " ms%s%s",
                    stall, *stall != '\0' ? "; " : "", lasted / (uint64_t)OCTO_MS,
                    deadlock_clause(world, FIRST_CLIENT, deadlock),
                    last_line_clause(world, FIRST_CLIENT, line));
}

static void setups_look(struct octo_world *world)
{
    char why[OCTO_WHY_BYTES], deadlock[OCTO_WHY_BYTES];

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct computer_state *const node = &run_of(world)->computers[id];
        if (world->over || node_is_set_up(world, id) || !world->hosts[id].up ||
            world->now - node->started <= SETUP_NS)
            continue;
        (void)snprintf(why, sizeof why, "the setup has not ended after 600 s%.*s",
                       (int)OCTO_WHY_BYTES / 2, deadlock_clause(world, id, deadlock));
        world->engine->checks->undecided(world, why);
    }
}

void phase_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns lasted = world->now - run->phases.since;

    node_checks_look(world);
    setups_look(world);
    health_watch(world);
    if (world->over)
        return;
    if (has(world, PROGRAMS_TEST))
        test_look(world);
    else if (run->phases.current == PHASE_SETUP)
        work_begin_maybe(world);
    else if (run->phases.current == PHASE_STARTING)
        serving_look(world);
    else if (run->phases.current <= PHASE_FINAL && drives_store(world))
        store_look(world);
    else if (run->phases.current <= PHASE_FINAL && world->quiet && generates(world))
        workload_look(world);
    else if (run->phases.current == PHASE_WORK && world->quiet)
        clients_look(world);
    else if (run->phases.current == PHASE_STOPPING &&
             (lasted >= CLIENT_STOP_NS || !clients_run(run)))
        clients_end(world);
    else if (run->phases.current == PHASE_HEALTH)
        services_look(world);
    else if (run->phases.current == PHASE_CHECK && lasted > recovery_time(world))
        check_overdue(world, lasted);
}
