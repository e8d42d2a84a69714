/* This turns the steps of a scenario into faults, at their times or when their triggers fire. */
#include "sim/decisions/table.h"
#include "sim/programs/faults/faults.h"
#include "sim/world/trace_ends.h"

#include <inttypes.h>

static const char NO_TARGET[] = "it found no target";

static const struct octo_sim_step *step_of(const struct octo_world *world, uint32_t number)
{
    return &world->options.tuning.steps[number];
}

static const struct programs_step *details_of(const struct octo_world *world, uint32_t number)
{
    return &run_of(world)->programs->cluster.steps[number];
}

static bool is_timed(const struct octo_world *world, uint32_t number)
{
    return details_of(world, number)->trigger.kind == EVENT_NONE;
}

bool step_helps(const struct octo_sim_step *step)
{
    return step->action == OCTO_SIM_RUN || step->action == OCTO_SIM_START ||
           step->action == OCTO_SIM_HEAL;
}

octo_time_ns step_time(const struct octo_world *world, uint32_t number)
{
    return world->swarm.origin_ns + run_of(world)->census->awaited_ns + step_of(world, number)->at;
}

static enum octo_fault kind_of(const struct octo_sim_step *step)
{
    static const enum octo_fault kinds[OCTO_SIM_ACTION_COUNT] = {
        [OCTO_SIM_STOP] = OCTO_FAULT_KILL,
        [OCTO_SIM_RESTART] = OCTO_FAULT_KILL,
        [OCTO_SIM_POWER_LOSS] = OCTO_FAULT_POWER_LOSS,
        [OCTO_SIM_TERMINATE] = OCTO_FAULT_TERMINATE,
        [OCTO_SIM_PAUSE] = OCTO_FAULT_PAUSE,
        [OCTO_SIM_CUT] = OCTO_FAULT_PARTITION_SYMMETRIC,
        [OCTO_SIM_MUTE] = OCTO_FAULT_PARTITION_ONE_WAY,
        [OCTO_SIM_FILL] = OCTO_FAULT_DISK_FULL,
        [OCTO_SIM_FAIL] = OCTO_FAULT_DISK_DEAD,
        [OCTO_SIM_SLOW] = OCTO_FAULT_DISK_SLOW,
        [OCTO_SIM_CLOCK] = OCTO_FAULT_CLOCK_OFFSET,
        [OCTO_SIM_ERASE_LOG] = OCTO_FAULT_DISK_WIPE,
        [OCTO_SIM_DAMAGE] = OCTO_FAULT_DISK_ROT};

    return kinds[step->action] != 0 ? kinds[step->action] : OCTO_FAULT_COUNT;
}

uint64_t steps_ahead(const struct octo_world *world, enum octo_fault kind)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        const uint32_t whom = step_of(world, i)->whom & ~STEP_OF_ENGINE;
        if (run_of(world)->cluster->steps[i].state != STEP_DONE &&
            kind_of(step_of(world, i)) == kind)
            count += (whom & OCTO_SIM_ALL) != 0 ? world->options.node_count : host_count(whom);
    }
    return count;
}

/* ---- Triggers -------------------------------------------------------------------------------- */

/* The item of a step precedes all others of its instant, so no thread makes another call. */
void steps_listen(struct octo_world *world, const struct node_event *event, uint32_t rank)
{
    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        const struct trigger *const trigger = &details_of(world, i)->trigger;
        struct step_run *const own = &run_of(world)->cluster->steps[i];
        if (own->state != STEP_AWAITED || !trigger_fires(trigger, event, rank, &own->matches))
            continue;
        own->state = STEP_DUE;
        own->it = event->node;
        own->due = world->now + trigger->delay_ns;
        event_describe(event, own->aim);
        output_trace(world, own->it, "trigger", "of step %u: %s", i + 1, own->aim);
        steps_queue(world, own->due, i, STEP_TRIES);
        if (trigger->delay_ns == 0)
            linux_interrupt(run_of(world)->model);
    }
}

/* ---- Taking place ---------------------------------------------------------------------------- */

static void step_warn(struct octo_world *world, uint32_t number, const char *why)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "step %u (%.44s)", number + 1, why);
    observations_add(&run_of(world)->reached, OBSERVED_MISSED_STEP, name, 1);
    text_request(world, 0, "missed", "%s", name);
}

/* Returns when a step ends, or 0 if it lasts until the healing phase. That would never come if the
 * step kept the cluster from serving. */
static octo_time_ns end_of(const struct octo_world *world, uint32_t number)
{
    const struct octo_sim_step *const step = step_of(world, number);
    const octo_time_ns due = run_of(world)->cluster->steps[number].due;

    if (step->until != 0)
        return due + step->until - step->at;
    return world->swarm.origin_ns == OCTO_NEVER && steps_last(step->action) ? due + STEP_WAIT_NS
                                                                            : 0;
}

static struct fault fault_of(const struct octo_world *world, uint32_t number, octo_node_id id)
{
    const struct octo_sim_step *const step = step_of(world, number);
    const octo_time_ns end = end_of(world, number);
    const bool held = steps_last(step->action);
    const bool resets = step->action == OCTO_SIM_NETWORK &&
                        details_of(world, number)->action == PROGRAMS_CONNECTION_RESET;

    return (struct fault){
        .origin = FROM_STEP,
        .network = {.kind = (enum programs_fault)details_of(world, number)->action,
                    .peer = details_of(world, number)->peer},
        .step_ns = step->clock_ns,
        .bits = octo_mix(world->options.seed + number),
        .action = (enum octo_sim_action)step->action,
        .kind = resets ? OCTO_FAULT_CONNECTION_RESET : kind_of(step),
        .node = id,
        .length_ns = end != 0         ? end - world->now
                     : held || resets ? 0
                                      : FAULT_RESTART_NS,
        .held = held,
        .number = step->action == OCTO_SIM_RUN ? details_of(world, number)->action : number};
}

/* Finds the nodes of a step. Returns why it has to wait for them, or NULL. */
static const char *targets_find(struct octo_world *world, uint32_t number, uint16_t *whom,
                                uint16_t *from)
{
    struct octo_sim_step step = *step_of(world, number);
    const octo_node_id it = run_of(world)->cluster->steps[number].it;

    step.whom |= (step.whom & STEP_IT) != 0 ? OCTO_SIM_NODE(it) : 0;
    step.from |= (step.from & STEP_IT) != 0 ? OCTO_SIM_NODE(it) : 0;
    if (!steps_resolve(world, &step, whom, from) ||
        (step.action == OCTO_SIM_ERASE_LOG && !erase_allowed(world, *whom)))
        return NO_TARGET;
    if (step.action == OCTO_SIM_DAMAGE)
        return damage_obstacle(world, number, *whom);
    if (step.action == OCTO_SIM_RUN) {
        const uint32_t able =
            action_targets(world, details_of(world, number)->action, *whom, false);
        *whom = (uint16_t)(1u << operator_target(world, able,
                                                 swarm_bits(world, ITEM_STEP_TARGET, number)));
        return able != 0 ? NULL : NO_TARGET;
    }
    return NULL;
}

/* The values of a step's line describe it. They are checked, like `leader=` of a timed line. */
static bool step_decide(struct octo_world *world, uint32_t number, uint32_t whom)
{
    const struct octo_sim_step *const step = step_of(world, number);
    const struct octo_key key = {.purpose = OCTO_DECIDE_STEP, .identity = {number + 1, 0}};
    uint64_t bits;

    if (!world_chance(world, &key, 0, !world->draws_no_fault || step_helps(step), &bits))
        return false;
    plan_describe(world, VALUE_HOW, step->action - 1u);
    plan_describe(world, VALUE_NODES, whom != 0 ? whom : VALUE_ABSENT);
    plan_describe(world, VALUE_FOR, step->until != 0 ? step->until - step->at : VALUE_ABSENT);
    line_aim_record(run_of(world)->cluster->steps[number].aim);
    return true;
}

/* Says whether `start` or `heal` has anything to end. */
static bool ends_something(const struct octo_world *world, uint32_t number, uint32_t whom)
{
    const bool starts = step_of(world, number)->action == OCTO_SIM_START;
    const bool all = (step_of(world, number)->whom & OCTO_SIM_ALL) != 0;
    uint32_t harmed = starts ? world->steps.affected[OCTO_SIM_STOP] : world->steps.cuts[0];

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (starts ? !world->hosts[id].up || world->hosts[id].held : world->steps.cuts[id] != 0)
            harmed |= 1u << id | (starts ? 0 : world->steps.cuts[id]);
    }
    for (uint32_t i = 0; i < run_of(world)->client_count; i++) {
        if (client_is_harmed(world, i) &&
            (all || (details_of(world, number)->clients >> i & 1) != 0))
            return true;
        harmed |= starts ? 0 : (uint32_t)(world->client_cuts.to[i] | world->client_cuts.from[i]);
    }
    return (harmed & whom) != 0;
}

static void step_begin(struct octo_world *world, uint32_t number, uint16_t whom, uint16_t from)
{
    const uint8_t action = step_of(world, number)->action;
    const bool ends = action == OCTO_SIM_START || action == OCTO_SIM_HEAL;
    const struct programs_step *const details = details_of(world, number);
    const octo_time_ns end = end_of(world, number);

    if (ends && !ends_something(world, number, whom))
        step_warn(world, number, action == OCTO_SIM_START ? "nothing was down" : "nothing was cut");
    steps_hold(world, number, whom, from);
    trace_step_holds(world, number);
    clients_hold(world, number);
    for (uint32_t i = 0; i < run_of(world)->client_count && !ends; i++) {
        struct fault fault = fault_of(world, number, 0);
        fault.client = i + 1;
        fault.kind = OCTO_FAULT_COUNT;
        const char *const obstacle = ((details->clients | details->from_clients) >> i & 1) != 0
                                         ? fault_inject(world, &fault)
                                         : NULL;
        if (obstacle != NULL)
            step_warn(world, number, obstacle);
    }
    client_faults_look(world);
    if (action == OCTO_SIM_UPGRADE || action == OCTO_SIM_ROLL_BACK) {
        release_roll(world, whom, action == OCTO_SIM_UPGRADE);
        return;
    }
    for (uint32_t rest = whom; rest != 0 && !world->over; rest &= rest - 1) {
        const struct fault fault = fault_of(world, number, nodes_nth(rest, 0));
        const char *const obstacle = fault_inject(world, &fault);
        if (obstacle != NULL)
            step_warn(world, number, obstacle);
    }
    if (end != 0)
        steps_queue(world, end, number, STEP_ENDS);
}

static void step_end(struct octo_world *world, uint32_t number)
{
    const uint32_t stopped = world->steps.affected[OCTO_SIM_STOP];

    steps_hold(world, number, 0, 0);
    trace_step_holds(world, number);
    run_of(world)->cluster->held[number] = (struct held_clients){0, 0};
    client_faults_look(world);
    for (uint32_t rest = stopped & ~(uint32_t)world->steps.affected[OCTO_SIM_STOP]; rest != 0;
         rest &= rest - 1)
        node_start_if_due(world, nodes_nth(rest, 0));
}

/* A pause of one node waits until that is up. */
static bool pause_waits(const struct octo_world *world, uint32_t number, uint32_t whom)
{
    return step_of(world, number)->action == OCTO_SIM_PAUSE && host_count(whom) == 1 &&
           details_of(world, number)->clients == 0 && !world->hosts[nodes_nth(whom, 0)].up;
}

static void step_try(struct octo_world *world, uint32_t number)
{
    const struct octo_sim_step *const step = step_of(world, number);
    struct step_run *const own = &run_of(world)->cluster->steps[number];
    const octo_time_ns latest = step->until != 0 ? end_of(world, number) : own->due + STEP_WAIT_NS;
    uint16_t whom = 0, from = 0;

    own->obstacle = targets_find(world, number, &whom, &from);
    if ((own->obstacle != NULL || pause_waits(world, number, whom)) &&
        world->now + STEP_LOOK_NS < latest) {
        steps_queue(world, world->now + STEP_LOOK_NS, number, STEP_TRIES);
        return;
    }
    own->state = STEP_DONE;
    if (own->obstacle == NO_TARGET && is_timed(world, number))
        world->steps.missed = octo_max_u64(step->at, 1);
    if (own->obstacle != NULL)
        return;
    if (step->from != 0 && (step->from & STEP_OF_ENGINE) == 0 && from == 0)
        own->obstacle = "both sides were the same node";
    else if (step_decide(world, number, whom))
        step_begin(world, number, whom, from);
}

void step_item(struct octo_world *world, const struct octo_item *item)
{
    const uint32_t number = item->subject;

    if (item->token == STEP_BEGINS && !is_timed(world, number))
        return;
    if (item->token == STEP_BEGINS && world->now < step_time(world, number)) {
        steps_queue(world, step_time(world, number), number, STEP_BEGINS);
        return;
    }
    if (item->token == STEP_BEGINS)
        run_of(world)->cluster->steps[number] =
            (struct step_run){.state = STEP_DUE, .due = world->now};
    if (item->token == STEP_ENDS)
        step_end(world, number);
    else if (!world_healed(world))
        step_try(world, number);
}

/* A calm plan is stale instead, if it has a line for such a step. */
void steps_judge(struct octo_world *world)
{
    for (uint32_t i = 0; i < world->options.tuning.step_count && !world->over; i++) {
        const struct step_run *const own = &run_of(world)->cluster->steps[i];
        if (step_of(world, i)->action == OCTO_SIM_DAMAGE && is_timed(world, i) &&
            own->obstacle != NULL && own->obstacle != NO_TARGET)
            world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                        "a step could not damage files, because %s; it is the one at %" PRIu64
                        " ms for '%s'",
                        own->obstacle, step_of(world, i)->at / (uint64_t)OCTO_MS,
                        details_of(world, i)->files);
        if (!world_draws_faults(world) || (own->state == STEP_AWAITED && !is_timed(world, i)))
            continue;
        if (own->state != STEP_DONE || own->obstacle != NULL)
            step_warn(world, i, own->obstacle != NULL ? own->obstacle : "the faults ended first");
    }
}

/* A run that has failed counts too, or one known failure would hide a trigger from its search. */
void steps_observe(const struct octo_world *world, struct observations *out)
{
    for (uint32_t i = 0; i < world->options.tuning.step_count && world_draws_faults(world); i++) {
        if (run_of(world)->cluster->steps[i].state == STEP_AWAITED && !is_timed(world, i))
            observations_add(out, OBSERVED_MISSED_TRIGGER, details_of(world, i)->name, 1);
    }
}
