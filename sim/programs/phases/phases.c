/* This leads a run through its phases: from the setup to the work, and after the faults through the
 * recovery and the checks. */
#include "sim/programs/phases/phases.h"

#include <inttypes.h>

#define CLIENT_STOP_NS OCTO_SECOND
#define SETUP_NS       (600 * OCTO_SECOND)

/* ---- The start of a run ---------------------------------------------------------------------- */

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
    world->swarm.faults_from_ns = run->phases->faults_from_ns;
    KIND_CALL(clients_start, world);
}

/* ---- The end of a run ------------------------------------------------------------------------ */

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

void checks_end(struct octo_world *world)
{
    phase_begin(world, flapping_is_possible(world) ? PHASE_WATCH : PHASE_DONE);
}

static void check_begin(struct octo_world *world)
{
    if (!has(world, PROGRAMS_CHECK)) {
        checks_end(world);
        return;
    }
    phase_begin(world, PHASE_CHECK);
    output_trace(world, FIRST_CLIENT, "check", "starts");
    command_start(world, FIRST_CLIENT, PROGRAMS_CHECK);
}

static void health_begin(struct octo_world *world)
{
    if (run_of(world)->judgement->stall[0] == '\0' && health_is_demanded(world))
        phase_begin(world, PHASE_HEALTH);
    else
        check_begin(world);
}

/* A workload has PHASE_READY before its final reads, also after a restart, and begins it itself. */
static void ready_look(struct octo_world *world)
{
    if (!ready_again_look(world))
        return;
    run_of(world)->phases->ready_again = (struct ready_again){.passed = false};
    if (kind_of_run(world)->drives_clients)
        phase_begin(world, PHASE_FINAL);
    else
        health_begin(world);
}

static void clients_end(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    for (uint32_t i = 0; i < run->client_count; i++)
        linux_kill(run->model, FIRST_CLIENT + i);
    if (run->judgement->stall[0] == '\0' && ready_again_is_due(world) && !run->kind->drives_clients)
        phase_begin(world, PHASE_READY);
    else
        health_begin(world);
}

static void services_look(struct octo_world *world)
{
    char why[OCTO_WHY_BYTES];

    if (health_awaited(world, why) ||
        (why[0] != '\0' ? timers_await(world, 0) : !nodes_are_back(world)))
        return;
    health_judge(world);
    if (why[0] == '\0') {
        check_begin(world);
        return;
    }
    commands_stalled(world, why);
    if (run_of(world)->judgement->stall[0] != '\0')
        demand_note(world, DEMAND_HEALTH);
}

static void check_look(struct octo_world *world, octo_time_ns lasted)
{
    struct programs_run *const run = run_of(world);
    const char *const stall = run->judgement->stall;
    char line[OCTO_WHY_BYTES], deadlock[OCTO_WHY_BYTES];

    if (world->now <=
        octo_max_u64(run->phase_since, run->judgement->rescued_at) + recovery_time(world))
        return;
    if (run->phases->check_repeats) {
        run->phases->check_repeats = false;
        run->phases->check_is_repeated = true;
        observations_add(&run->reached, OBSERVED_EXCUSE, "failures of 'check' before a keep-alive",
                         1);
        memset(&run->judgement->tests, 0, sizeof run->judgement->tests);
        check_begin(world);
        return;
    }
    if (operations_judge(world) && !timers_excuse(world, "the command 'check' does not end"))
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    "%s%sthe command 'check' does not end; it has run for %" PRIu64 " ms%s%s",
                    stall, *stall != '\0' ? "; " : "", lasted / (uint64_t)OCTO_MS,
                    deadlock_clause(world, FIRST_CLIENT, deadlock),
                    last_line_clause(world, FIRST_CLIENT, line));
}

static void setups_look(struct octo_world *world)
{
    char deadlock[OCTO_WHY_BYTES];

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct computer_state *const node = &run_of(world)->computers[id];
        if (world->over || node_is_set_up(world, id) || !world->hosts[id].up ||
            world->now - node->started <= SETUP_NS)
            continue;
        (void)operations_refuse(world, "the setup has not ended after 600 s%.*s",
                                (int)OCTO_WHY_BYTES / 2, deadlock_clause(world, id, deadlock));
    }
}

void phase_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns lasted = world->now - run->phase_since;

    node_checks_look(world);
    setups_look(world);
    health_watch(world);
    if (world->over)
        return;
    if (run->kind->ends_with_command || run->phase == PHASE_WORK || run->phase == PHASE_FINAL)
        run->hooks->look(world);
    else if (run->phase == PHASE_SETUP)
        work_begin_maybe(world);
    else if (run->phase == PHASE_STARTING)
        serving_look(world);
    else if (run->phase == PHASE_STOPPING && (lasted >= CLIENT_STOP_NS || !clients_run(run)))
        clients_end(world);
    else if (run->phase == PHASE_READY)
        ready_look(world);
    else if (run->phase == PHASE_HEALTH)
        services_look(world);
    else if (run->phase == PHASE_CHECK)
        check_look(world, lasted);
    else if (run->phase == PHASE_WATCH && !flapping_look(world))
        phase_begin(world, PHASE_DONE);
}
