/* Steps: the actions that a scenario applies to nodes at fixed times, in addition to the drawn
 * faults. Each step is one decision, so that a plan has a line for it.
 *
 * "The leader" is resolved when the step is due, from what the nodes declare. If there is no
 * leader, the step waits for one. Lasting effects, such as cut links, are the union over all active
 * steps, so several steps may cut the same link. */
#include "sim/world/trace_ends.h"

#define RESTART_NS (100 * OCTO_MS)

bool steps_ok(const struct octo_sim_tuning *tuning)
{
    if (tuning->step_count > OCTO_SIM_STEPS_MAX)
        return false;
    for (uint32_t i = 0; i < tuning->step_count; i++) {
        const struct octo_sim_step *step = &tuning->steps[i];
        const bool cuts = step->action == OCTO_SIM_CUT || step->action == OCTO_SIM_MUTE;
        if (step->action == 0 || step->action >= OCTO_SIM_ACTION_COUNT || step->whom == 0 ||
            step->at > OCTO_SIM_STEP_MAX_NS || step->until > OCTO_SIM_STEP_MAX_NS ||
            (step->until != 0 && step->until <= step->at) || cuts != (step->from != 0) ||
            (step->action == OCTO_SIM_PAUSE && step->until == 0))
            return false;
    }
    return true;
}

octo_time_ns steps_end_ns(const struct octo_sim_tuning *tuning)
{
    octo_time_ns end = 0;

    for (uint32_t i = 0; i < tuning->step_count; i++)
        end = octo_max_u64(end, octo_max_u64(tuning->steps[i].at, tuning->steps[i].until));
    return end;
}

void steps_queue(struct octo_world *world, octo_time_ns time, uint32_t number,
                 enum step_token token)
{
    const struct octo_item item = {
        .token = token, .subject = number, .kind = (uint8_t)OCTO_ITEM_STEP};

    world_put_off(world, time, &item);
}

void steps_begin(struct octo_world *world)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    for (uint32_t i = 0; i < tuning->step_count && world->swarm.origin_ns != OCTO_NEVER; i++)
        steps_queue(world, world->swarm.origin_ns + tuning->steps[i].at, i, STEP_BEGINS);
    world->steps.left = tuning->step_count;
}

/* Returns a step with its times in virtual time. */
static struct octo_sim_step step_of(const struct octo_world *world, uint32_t number)
{
    struct octo_sim_step step = world->options.tuning.steps[number];

    step.at += world->swarm.origin_ns;
    step.until += step.until != 0 ? world->swarm.origin_ns : 0;
    return step;
}

/* ---- Whom --------------------------------------------------------------------------------------
 */

static uint16_t all_nodes(const struct octo_world *world)
{
    return (uint16_t)((2u << world->options.node_count) - 2);
}

/* Returns the next ready node after the leader, or 0. If the members have changed, it prefers one
 * that the cluster can do without. */
static octo_node_id follower_of(const struct octo_world *world, octo_node_id leader)
{
    const uint32_t nodes = world->options.node_count;
    octo_node_id first = 0;

    for (octo_node_id id = leader % nodes + 1; id != leader; id = id % nodes + 1) {
        if ((roles_peers(world, leader) >> id & 1) == 0 || !world->hosts[id].up ||
            !world->hosts[id].ready_seen)
            continue;
        if (health_majority(world, ~(1u << id)))
            return id;
        first = first == 0 ? id : first;
    }
    return first;
}

/* Resolves the step's targets to a set of nodes. Returns false if one of them does not exist
 * now. */
static bool resolve(const struct octo_world *world, uint32_t meant, uint16_t *found)
{
    const uint16_t all = all_nodes(world);
    uint16_t ids = 0;

    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++)
        ids |= (uint16_t)((meant & OCTO_SIM_NODE(id)) != 0 ? 1u << id : 0);
    *found = (meant & OCTO_SIM_ALL) != 0 ? all : (uint16_t)(ids | (meant & OCTO_SIM_CLIENTS));
    if ((ids & ~all) != 0)
        return false;
    if ((meant & (OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER)) == 0)
        return true;
    const octo_node_id leader = host_leader(world);
    const octo_node_id follower = leader != 0 ? follower_of(world, leader) : 0;
    if ((meant & OCTO_SIM_LEADER) != 0)
        *found |= (uint16_t)(1u << leader);
    if ((meant & OCTO_SIM_FOLLOWER) != 0)
        *found |= (uint16_t)(1u << follower);
    return leader != 0 && (follower != 0 || (meant & OCTO_SIM_FOLLOWER) == 0);
}

bool steps_resolve(const struct octo_world *world, const struct octo_sim_step *step, uint16_t *whom,
                   uint16_t *from)
{
    if (!resolve(world, step->whom, whom) || !resolve(world, step->from, from))
        return false;
    if ((step->from & OCTO_SIM_OTHERS) != 0)
        *from |= all_nodes(world);
    *from &= (uint16_t) ~*whom;
    return true;
}

/* ---- What lasts --------------------------------------------------------------------------------
 */

void steps_cut(struct octo_world *world)
{
    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        for (octo_node_id to = 0; to <= world->options.node_count; to++) {
            if ((world->steps.cuts[from] >> to & 1) != 0)
                network_cut(world, from, to, true);
        }
    }
}

/* Returns true if the schedule's partition cuts the link now. */
static bool partition_cuts(const struct octo_world *world, octo_node_id from, octo_node_id to)
{
    const struct octo_schedule *schedule = &world->schedule;

    return schedule->partition_active && schedule->partition_cut &&
           (schedule->links[from] >> to & 1) != 0;
}

static void links_add(struct octo_steps *steps, uint32_t number, bool both)
{
    for (octo_node_id id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        if ((steps->whom[number] >> id & 1) != 0)
            steps->cuts[id] |= steps->from[number];
        if (both && (steps->from[number] >> id & 1) != 0)
            steps->cuts[id] |= steps->whom[number];
    }
}

static bool stops(uint8_t action)
{
    return action == OCTO_SIM_STOP || action == OCTO_SIM_POWER_LOSS || action == OCTO_SIM_TERMINATE;
}

/* Recomputes the combined effect of the active steps, and restores and cuts links accordingly. */
static void look(struct octo_world *world)
{
    struct octo_steps *steps = &world->steps;
    const struct octo_steps before = *steps;

    memset(steps->affected, 0, sizeof steps->affected);
    memset(steps->cuts, 0, sizeof steps->cuts);
    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        const uint8_t action = world->options.tuning.steps[i].action;
        if (action == OCTO_SIM_CUT || action == OCTO_SIM_MUTE)
            links_add(steps, i, action == OCTO_SIM_CUT);
        else
            steps->affected[stops(action) ? OCTO_SIM_STOP : action] |= steps->whom[i];
    }
    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        const uint32_t opened = before.cuts[from] & ~(uint32_t)steps->cuts[from];
        for (octo_node_id to = 0; to <= world->options.node_count; to++) {
            if ((opened >> to & 1) != 0 && !partition_cuts(world, from, to))
                network_cut(world, from, to, false);
        }
    }
    steps_cut(world);
}

/* Removes these nodes from the active steps that cut links or, if `cuts` is false, stop nodes. */
static void release(struct octo_world *world, bool cuts, uint16_t nodes)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    for (uint32_t i = 0; i < tuning->step_count; i++) {
        const uint8_t action = tuning->steps[i].action;
        if (cuts ? action != OCTO_SIM_CUT && action != OCTO_SIM_MUTE : !stops(action))
            continue;
        world->steps.whom[i] &= (uint16_t)~nodes;
        world->steps.from[i] &= (uint16_t)~nodes;
    }
}

void steps_heal(struct octo_world *world, uint32_t nodes)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    if (tuning->step_count == 0)
        return;
    for (uint32_t i = 0; i < tuning->step_count; i++)
        world->steps.whom[i] &= stops(tuning->steps[i].action) ? (uint16_t)~nodes : 0;
    look(world);
}

/* ---- They take place ---------------------------------------------------------------------------
 */

static void hold(struct octo_world *world, enum octo_fault fault, uint32_t number, octo_node_id id)
{
    record_period(
        world, (struct fault_period){fault, id, step_of(world, number).until, .step = number + 1});
}

/* Applies a step to one node. The effect is either instantaneous or lasts until the step ends. */
static void inject(struct octo_world *world, uint32_t number, octo_node_id id)
{
    const struct octo_sim_step timed = step_of(world, number), *step = &timed;
    struct octo_host_node *host = &world->hosts[id];

    switch ((enum octo_sim_action)step->action) {
    case OCTO_SIM_STOP:
    case OCTO_SIM_POWER_LOSS:
        host_stop(world, id, step->action == OCTO_SIM_POWER_LOSS);
        return;
    case OCTO_SIM_RESTART:
    case OCTO_SIM_UPGRADE:
    case OCTO_SIM_ERASE_LOG:
        host_stop(world, id, step->action == OCTO_SIM_ERASE_LOG);
        if (step->action == OCTO_SIM_ERASE_LOG) {
            world->budget.impaired |= 1u << id;
            world->engine->storage->erase_log(world, id);
        }
        world_at(world, world->now + RESTART_NS, OCTO_ITEM_START, id, host->incarnation);
        return;
    case OCTO_SIM_START:
        host_start(world, id);
        return;
    case OCTO_SIM_PAUSE:
        host_pause(world, id, step->until);
        return;
    case OCTO_SIM_FILL:
        hold(world, OCTO_FAULT_DISK_FULL, number, id);
        return;
    case OCTO_SIM_HANG:
        hold(world, OCTO_FAULT_DISK_HUNG, number, id);
        return;
    case OCTO_SIM_FAIL:
        hold(world, OCTO_FAULT_DISK_DEAD, number, id);
        return;
    case OCTO_SIM_SLOW:
        hold(world, OCTO_FAULT_DISK_SLOW, number, id);
        return;
    case OCTO_SIM_CLOCK:
        host->clock_steps_ns += step->clock_ns;
        record_fault(world, OCTO_FAULT_CLOCK_OFFSET, id, 0, (uint64_t)step->clock_ns);
        return;
    case OCTO_SIM_CUT:
        hold(world, OCTO_FAULT_PARTITION_SYMMETRIC, number, id);
        return;
    case OCTO_SIM_MUTE:
        hold(world, OCTO_FAULT_PARTITION_ONE_WAY, number, id);
        return;
    case OCTO_SIM_HEAL:
    case OCTO_SIM_TERMINATE: /* Only programs have these five. */
    case OCTO_SIM_NETWORK:
    case OCTO_SIM_ROLL_BACK:
    case OCTO_SIM_RUN:
    case OCTO_SIM_DAMAGE:
    case OCTO_SIM_ACTION_COUNT:
        return;
    }
}

bool steps_last(uint8_t action)
{
    return action != OCTO_SIM_START && action != OCTO_SIM_RESTART && action != OCTO_SIM_PAUSE &&
           action != OCTO_SIM_HEAL && action != OCTO_SIM_CLOCK && action != OCTO_SIM_UPGRADE &&
           action != OCTO_SIM_ERASE_LOG && action != OCTO_SIM_ROLL_BACK && action != OCTO_SIM_RUN &&
           action != OCTO_SIM_DAMAGE && action != OCTO_SIM_NETWORK;
}

/* Returns true if the step can be applied to these nodes now. */
static bool possible(struct octo_world *world, uint32_t number, uint32_t whom)
{
    const uint8_t action = world->options.tuning.steps[number].action;

    if (action >= OCTO_SIM_TERMINATE)
        return false;
    if (action == OCTO_SIM_ERASE_LOG)
        return world->engine->storage->erase_log != NULL &&
               (world->options.unbounded ||
                2 * host_count(world->budget.impaired | whom) < world->swarm.founders);
    return true;
}

void steps_hold(struct octo_world *world, uint32_t number, uint16_t whom, uint16_t from)
{
    const uint8_t action = world->options.tuning.steps[number].action;

    if (action == OCTO_SIM_START || action == OCTO_SIM_HEAL)
        release(world, action == OCTO_SIM_HEAL, whom);
    if (steps_last(action)) {
        world->steps.whom[number] = whom;
        world->steps.from[number] = from;
    }
    look(world);
}

static void step_begin(struct octo_world *world, uint32_t number, uint16_t whom, uint16_t from)
{
    const struct octo_sim_step timed = step_of(world, number), *step = &timed;
    struct octo_steps *steps = &world->steps;

    steps_hold(world, number, whom, from);
    if (from != 0)
        trace_step_holds(world, number);
    for (octo_node_id id = 1; id <= world->options.node_count && !world->over; id++) {
        if ((whom >> id & 1) != 0)
            inject(world, number, id);
    }
    if (step->until == 0)
        steps->left--;
    else
        steps_queue(world, step->until, number, STEP_ENDS);
}

static void step_end(struct octo_world *world, uint32_t number)
{
    const uint16_t whom = world->steps.whom[number];

    world->steps.left--;
    world->steps.whom[number] = 0;
    look(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((whom >> id & 1) != 0 && stops(world->options.tuning.steps[number].action) &&
            !steps_affect(world, id, OCTO_SIM_STOP))
            host_start(world, id);
    }
}

void steps_item(struct octo_world *world, uint32_t number, uint64_t ends)
{
    const struct octo_sim_step timed = step_of(world, number), *step = &timed;
    const octo_time_ns latest = step->until != 0 ? step->until : step->at + STEP_WAIT_NS;
    const struct octo_key key = {.purpose = OCTO_DECIDE_STEP, .identity = {number + 1, 0}};
    uint16_t whom = 0;
    uint16_t from = 0;
    uint64_t bits;

    if (ends == STEP_ENDS) {
        step_end(world, number);
        return;
    }
    if (world_healed(world))
        return;
    const bool found = steps_resolve(world, step, &whom, &from) && possible(world, number, whom);
    if (!found && world->now + STEP_LOOK_NS < latest) {
        steps_queue(world, world->now + STEP_LOOK_NS, number, STEP_BEGINS);
        return;
    }
    /* For example, the step cuts the leader from n3, and n3 is the leader. */
    const bool itself = step->from != 0 && from == 0;
    if (!found)
        world->steps.missed = octo_max_u64(step->at - world->swarm.origin_ns, 1);
    if (found && !itself && world_chance(world, &key, 0, true, &bits))
        step_begin(world, number, whom, from);
    else
        world->steps.left--;
}
