/* This leads the reference run through its stages (reference.h). */
#include "sim/programs/faults/faults.h"

constexpr octo_time_ns TARGET_NS = 5 * OCTO_SECOND; /* An action waits so long for a target. */
constexpr octo_time_ns LOOK_DELAY_NS = 1000;

static struct reference *reference_of(const struct octo_world *world)
{
    return &run_of(world)->cluster->reference;
}

/* A power loss at an operation needs a rate, or nobody asks for it. */
void reference_draw(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct octo_swarm *const swarm = &world->swarm;

    memset(swarm->on, 0, sizeof swarm->on);
    swarm_rates_off(swarm);
    swarm->kinds_of_clients = 0;
    swarm->crash_at_io_ppm = programs_enable(&world->options, OCTO_FAULT_CRASH_AT_IO);
    if (!tuning_has(&world->options.tuning, OCTO_TUNE_DOWN))
        swarm->down_ns = FAULT_RESTART_NS;
    swarm->faults_to_ns = run->time_ns;
    memset(run->cluster->ppm, 0, sizeof run->cluster->ppm);
    for (uint32_t i = 0; i < PROGRAMS_ACTIONS_MAX; i++)
        run->cluster->actions[i].ppm = 0;
    if (run->model != nullptr)
        linux_preempt_none(run->model);
}

bool reference_is_in_schedule(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;

    return !tuning_has(tuning, OCTO_TUNE_FAULTS_TO) ||
           world->now < world->swarm.origin_ns + run_of(world)->census->awaited_ns +
                            tuning->values[OCTO_TUNE_FAULTS_TO];
}

bool reference_may_stop(const struct octo_world *world, octo_node_id id, enum octo_fault kind)
{
    const enum octo_sim_target target = target_of(world, TARGET_CRASH);
    const bool leads = id == host_leader(world);

    return ((roles_allowed(world, TARGET_CRASH) & roles_in_service(world)) >> id & 1) != 0 &&
           target != (leads ? OCTO_SIM_TARGET_FOLLOWER : OCTO_SIM_TARGET_LEADER) &&
           programs_enable(&world->options, kind) && !fault_is_ruled_out(world, kind) &&
           !fault_is_used_up(world, kind) && reference_is_in_schedule(world);
}

/* ---- Actions --------------------------------------------------------------------------------- */

static void attempt_judge(const struct octo_world *world, struct reference *own)
{
    const struct programs_run *const run = run_of(world);

    if (run->cluster->actions[own->action].successes > own->successes ||
        action_is_hopeless(world, own->action, own->attempts) ||
        programs_may_fail(run->programs, run->programs->cluster.actions[own->action].name)) {
        own->actions &= ~(1u << own->action);
        own->attempts = 0;
    }
}

static void attempt_begin(struct octo_world *world, struct reference *own, uint32_t number,
                          uint32_t targets)
{
    own->action = number;
    own->successes = run_of(world)->cluster->actions[number].successes;
    own->target = action_next_target(world, targets, own->attempts++ > 0 ? own->target : 0);
    (void)fault_inject(world, &(struct fault){.origin = FROM_POLICY,
                                              .action = OCTO_SIM_RUN,
                                              .kind = OCTO_FAULT_COUNT,
                                              .node = own->target,
                                              .number = number});
    own->since = world->now;
}

/* Returns whether the stage goes on. An action without a target lets later ones go first. */
static bool actions_go_on(struct octo_world *world, struct reference *own)
{
    if (own->attempts > 0)
        attempt_judge(world, own);
    for (uint32_t rest = own->attempts > 0 ? 1u << own->action : own->actions; rest != 0;
         rest &= rest - 1) {
        const uint32_t number = (uint32_t)__builtin_ctz(rest);
        const uint32_t targets = action_targets(world, number, 0, true);
        if (targets != 0) {
            attempt_begin(world, own, number, targets);
            return true;
        }
    }
    return own->actions != 0 &&
           world->now < own->since + programs_value(world, PROGRAMS_SETTLE) + TARGET_NS;
}

/* ---- Restarts -------------------------------------------------------------------------------- */

/* Returns the mildest way to stop a node that the scenario allows, or OCTO_FAULT_COUNT. */
static enum octo_fault stop_of(const struct octo_world *world, octo_node_id id)
{
    if (service_of(world, id)->job || !node_can_terminate(world, id))
        return OCTO_FAULT_COUNT;
    return reference_may_stop(world, id, OCTO_FAULT_TERMINATE) ? OCTO_FAULT_TERMINATE
           : reference_may_stop(world, id, OCTO_FAULT_KILL)    ? OCTO_FAULT_KILL
                                                               : OCTO_FAULT_COUNT;
}

/* Returns whether it has stopped a node. */
static bool restarts_go_on(struct octo_world *world, struct reference *own)
{
    for (uint32_t rest = own->nodes & roles_in_service(world); rest != 0; rest &= rest - 1) {
        const octo_node_id id = nodes_nth(rest, 0);
        const uint32_t incarnation = world->hosts[id].incarnation;
        const enum octo_fault kind = stop_of(world, id);
        const struct fault fault = {.origin = FROM_POLICY,
                                    .action = kind == OCTO_FAULT_KILL ? OCTO_SIM_STOP
                                                                      : OCTO_SIM_TERMINATE,
                                    .kind = kind,
                                    .node = id,
                                    .length_ns = FAULT_RESTART_NS};
        if (kind == OCTO_FAULT_COUNT || fault_inject(world, &fault) != nullptr)
            continue;
        own->nodes &= ~roles_peers(world, id);
        own->awaited = id;
        own->incarnation = incarnation;
        own->awaits_service = true;
        own->since = world->now;
        return true;
    }
    return false;
}

/* A node may rightly refuse work after an error of its disk, until it is restarted. */
void reference_struck(struct octo_world *world, octo_node_id id, enum step_fault fault)
{
    struct reference *const own = reference_of(world);
    const bool stops = fault != STEP_ERROR && fault != STEP_DELAY;

    own->actions = own->stage == REFERENCE_ACTS && own->target != 0 ? 1u << own->action : 0;
    own->attempts = 0;
    own->stage = REFERENCE_ACTS;
    own->nodes = 1u << id;
    own->awaited = id;
    own->incarnation =
        stops || node_of(world, id)->state == NODE_STOPPING ? world->hosts[id].incarnation : 0;
    own->awaits_service = stops;
    own->since = world->now;
    own->has_struck = true;
}

/* ---- The course ------------------------------------------------------------------------------ */

/* The usual end of the run judges a node that does not come back. */
static bool is_busy(const struct octo_world *world, const struct reference *own)
{
    const struct programs_run *const run = run_of(world);
    const octo_node_id id = own->awaited;

    if (actions_run(world) || (id != 0 && world->now < linux_stalled_until(run->model, id)))
        return true;
    if (id == 0 || world->hosts[id].held)
        return false;
    if (world->hosts[id].incarnation == own->incarnation)
        return true;
    const octo_time_ns started = run->computers[id].started;
    const bool serves =
        !own->awaits_service || !run->census->operated || run->census->worked_from >= started;
    return !(node_works(world, id) && serves) && world->now < started + recovery_time(world);
}

static void look(struct octo_world *world, struct reference *own)
{
    if (own->stage == REFERENCE_FILLS) {
        if (world->now + REFERENCE_OVERTIME_NS < world->swarm.faults_end_ns)
            return;
        own->stage = REFERENCE_ACTS;
        own->actions = actions_to_try(world);
        own->nodes = ~1u;
    } else if (is_busy(world, own)) {
        own->since = world->now;
        return;
    } else if (world->now < own->since + programs_value(world, PROGRAMS_SETTLE)) {
        return;
    }
    own->awaited = 0;
    own->since = own->since != 0 ? own->since : world->now;
    if (own->stage == REFERENCE_ACTS && actions_go_on(world, own))
        return;
    own->stage = REFERENCE_RESTARTS;
    if (restarts_go_on(world, own))
        return;
    own->stage = REFERENCE_ENDS;
    world->swarm.faults_to_ns = world->swarm.faults_end_ns = world->now + 1;
    world_faults_update(world);
}

/* The item equals that of a timed line, so a replay has the same order within the instant. */
void reference_tick(struct octo_world *world)
{
    if (!world->draws_no_fault || run_of(world)->phase != PHASE_WORK)
        return;
    reference_of(world)->due = world->now + LOOK_DELAY_NS;
    world_at(world, reference_of(world)->due, OCTO_ITEM_SCHEDULE, 0, WHAT_AIMED);
}

void reference_item(struct octo_world *world)
{
    if (world->draws_no_fault && world->now == reference_of(world)->due && !world_faults_off(world))
        look(world, reference_of(world));
}
