/* Crashes: of one node or a majority, again during recovery, and during formatting. */
#include "sim/faults/schedule.h"

#define FORMAT_CRASH_PPM  500000u
#define FORMAT_OPERATIONS 6u /* approximate duration of formatting, in disk latencies */
#define OUTLAST_ELECTIONS 8u /* longest wait for the next epoch, in election timeouts */
#define OUTLAST_LOOK_NS   (20 * OCTO_MS)

static bool power_chosen(const struct octo_world *world, uint64_t bits)
{
    const bool *const on = world->swarm.on;

    if (!on[OCTO_FAULT_KILL])
        return true;
    return on[OCTO_FAULT_POWER_LOSS] && octo_strikes(bits, 600000);
}

/* Crashing a node that is not ready is a separate kind of fault. */
static bool may_crash(const struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *host = &world->hosts[id];
    return host->up && (host->ready_seen || world->swarm.on[OCTO_FAULT_CRASH_IN_RECOVERY]) &&
           host_may_crash(world, id);
}

octo_time_ns crash_down(const struct octo_world *world, uint64_t bits)
{
    return 1 + octo_range(bits, world->swarm.down_ns);
}

void schedule_crash(struct octo_world *world, octo_node_id id, bool power_loss, octo_time_ns down)
{
    host_stop(world, id, power_loss);
    world_at(world, world->now + down, OCTO_ITEM_START, id, world->hosts[id].incarnation);
}

static struct octo_plan_line crash_line(const struct octo_world *world, octo_node_id id,
                                        bool power_loss, bool majority, uint64_t bits)
{
    const enum octo_fault kind = power_loss ? OCTO_FAULT_POWER_LOSS : OCTO_FAULT_KILL;
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_CRASH, kind, id);

    plan_line_set(&line, VALUE_DOWN, crash_down(world, bits));
    if (majority)
        plan_line_set(&line, VALUE_MAJORITY, 1);
    return line;
}

/* Crashes a node that is up. A second crash may be scheduled for a moment after its restart. */
static void crash(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;
    const octo_time_ns down = plan_line_value(line, VALUE_DOWN);

    plan_injected(world, line);
    schedule_crash(world, id, line->fault == OCTO_FAULT_POWER_LOSS, down);
    if (plan_line_has(line, VALUE_AGAIN))
        world_at(world, world->now + down + plan_line_value(line, VALUE_AGAIN), OCTO_ITEM_SCHEDULE,
                 world->schedule.window,
                 WHAT_AGAIN | (uint64_t)id << 8 |
                     ((uint64_t)world->hosts[id].incarnation + 1) << 16);
}

void crash_drawn(struct octo_world *world, octo_node_id id, bool power_loss, uint64_t bits)
{
    const struct octo_plan_line line = crash_line(world, id, power_loss, false, bits);

    crash(world, &line);
}

/* Returns the node with the fewest crashes among those that may crash, or 0 if all of them have
 * reached `crash_cycles`. */
static octo_node_id crash_due(const struct octo_world *world)
{
    octo_node_id least = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const uint32_t crashes = world->hosts[id].crashes;
        if (crashes < world->options.crash_cycles && may_crash(world, id) &&
            (least == 0 || crashes < world->hosts[least].crashes))
            least = id;
    }
    return least;
}

bool schedule_cycles_over(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const bool out = (world->budget.out & 1u << id) != 0 || world->hosts[id].held;
        if (!out && world->hosts[id].crashes < world->options.crash_cycles)
            return false;
    }
    return true;
}

static bool all_ready(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_host_node *host = &world->hosts[id];
        if (!host->held && (!host->up || !host->ready_seen))
            return false;
    }
    return true;
}

/* Returns the node that the scenario wants to crash now, or 0. */
static octo_node_id crash_wanted(struct octo_world *world, uint64_t bits)
{
    const enum octo_sim_target target = world->options.tuning.crash_target;
    octo_node_id id = 0;

    if (target != OCTO_SIM_TARGET_TURN)
        id = schedule_whom(world, TARGET_CRASH, target, bits);
    else if (all_ready(world))
        id = nodes_nth(roles_allowed(world, TARGET_CRASH), world->schedule.turn++);
    return id != 0 && may_crash(world, id) ? id : 0;
}

/* Selects the leader in half of the cases, and otherwise a random node. If that node cannot crash,
 * it selects the next one that can. */
static octo_node_id crash_target(struct octo_world *world, uint64_t bits)
{
    const uint32_t allowed = roles_allowed(world, TARGET_CRASH);
    const uint64_t target = schedule_part(bits, PART_TARGET);
    if (world->options.tuning.crash_target != OCTO_SIM_TARGET_DRAWN)
        return crash_wanted(world, target);
    const octo_node_id leader = schedule_leader(world);
    octo_node_id id = nodes_pick(allowed, octo_mix(target));

    const octo_node_id due = crash_due(world);
    if (due != 0)
        return due;
    if ((allowed >> leader & 1) != 0 && octo_strikes(target, 500000))
        id = leader;
    for (uint32_t i = 0; i < host_count(allowed); i++) {
        if (may_crash(world, id))
            return id;
        id = nodes_next(allowed, id);
    }
    return 0;
}

/* Held nodes are not part of the cluster, so they count neither for a majority nor as crashed. */
static uint32_t nodes_in_service(const struct octo_world *world, uint32_t scope)
{
    uint32_t count = 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        count += (scope >> id & 1) != 0 && !world->hosts[id].held;
    return count;
}

/* Counts the nodes that are down, or have not become ready since their restart. */
static uint32_t nodes_away(const struct octo_world *world, uint32_t scope)
{
    uint32_t away = 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_host_node *host = &world->hosts[id];
        away += (scope >> id & 1) != 0 && !host->held && (!host->up || !host->ready_seen);
    }
    return away;
}

static bool majority_away(const struct octo_world *world, uint32_t scope)
{
    return nodes_away(world, scope) > nodes_in_service(world, scope) / 2;
}

/* A majority of one role counts too, and so does one of the nodes that may crash at all. */
void crash_majority_count(struct octo_world *world)
{
    bool majority = majority_away(world, roles_allowed(world, TARGET_CRASH));

    for (uint32_t i = 0; i < world->roles.count; i++)
        majority |=
            host_count(world->roles.nodes[i]) > 1 && majority_away(world, world->roles.nodes[i]);
    if (majority)
        record_fault(world, OCTO_FAULT_MAJORITY_CRASH, 0, 0, nodes_away(world, UINT32_MAX));
}

static void crash_member(struct octo_world *world, octo_node_id id, bool power_loss, uint64_t bits)
{
    const struct octo_plan_line line =
        crash_line(world, id, power_loss, true, schedule_part(bits, PART_MEMBER_DOWN + id));

    crash(world, &line);
}

static void crash_majority(struct octo_world *world, uint64_t bits)
{
    const uint32_t nodes = world->options.node_count;
    const uint32_t scope = roles_scope(world, TARGET_CRASH, 2, bits);
    uint32_t left = nodes_in_service(world, scope);
    if (left == 0)
        return;
    const uint32_t majority = left / 2 + 1;
    uint32_t wanted =
        majority + (uint32_t)octo_range(schedule_part(bits, PART_COUNT), left - majority + 1);
    const bool power_loss = power_chosen(world, schedule_part(bits, PART_POWER));
    const uint32_t before = world->crashes;

    for (octo_node_id id = 1; id <= nodes; id++) {
        if (world->hosts[id].held || (scope >> id & 1) == 0 ||
            octo_range(schedule_part(bits, PART_MEMBER + id), left--) >= wanted)
            continue;
        wanted--;
        if (may_crash(world, id))
            crash_member(world, id, power_loss, bits);
    }
    /* Some of the selected nodes were starting and could not crash. Crash others instead. */
    for (octo_node_id id = 1; id <= nodes; id++) {
        if (nodes_away(world, scope) >= majority)
            break;
        if ((scope >> id & 1) != 0 && may_crash(world, id))
            crash_member(world, id, power_loss, bits);
    }
    if (world->crashes > before)
        crash_majority_count(world);
}

/* The second crash comes shortly after the boot. In half of the cases it comes before any disk
 * operation can have completed, so the node is certain to be recovering. */
static octo_time_ns again_delay(const struct octo_world *world, uint64_t bits)
{
    const uint64_t again = schedule_part(bits, PART_AGAIN);
    const octo_time_ns latency = world->swarm.disk_latency_ns;
    const octo_time_ns most = octo_strikes(again, 500000) ? latency / 2 : 30 * latency;

    return 1 + octo_range(octo_mix(again), most);
}

/* Some crashed nodes stay down until the next epoch has begun without them. This does not apply if
 * the options set the downtime, the crash target or the number of crashes. */
static void crash_outlast(struct octo_world *world, octo_node_id id, uint64_t epoch)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_CRASH,
                                 .detail = OCTO_CRASH_OUTLASTS,
                                 .actor = (uint8_t)id,
                                 .incarnation = world->hosts[id].incarnation};
    const bool told = tuning_has(&world->options.tuning, OCTO_TUNE_DOWN) ||
                      world->options.tuning.crash_target != OCTO_SIM_TARGET_DRAWN ||
                      world->options.crash_cycles > 0;
    uint64_t bits;

    if (told || !world_chance(world, &key, world->swarm.outlast_ppm, false, &bits))
        return;
    world->hosts[id].outlasts = epoch;
    world->hosts[id].outlasts_to = world->now + OUTLAST_ELECTIONS * world->swarm.election_ns;
}

bool crash_outlasts(struct octo_world *world, const struct octo_item *item)
{
    const struct octo_host_node *host = &world->hosts[item->subject];
    const octo_node_id leader = host_leader(world);

    if (world->now >= host->outlasts_to)
        return false;
    if (leader != 0 && world->engine->epoch(world, leader) > host->outlasts)
        return false;
    world_at(world, world->now + OUTLAST_LOOK_NS, OCTO_ITEM_START, item->subject, item->token);
    return true;
}

void crash_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;

    if (!world->hosts[id].up || !host_may_crash(world, id))
        return;
    const bool epochs = world->engine->epoch != NULL;
    const uint64_t epoch = epochs ? world->engine->epoch(world, id) : 0;
    crash(world, line);
    if (epochs && !plan_line_has(line, VALUE_AGAIN) && !plan_line_has(line, VALUE_MAJORITY))
        crash_outlast(world, id, epoch);
}

static void crash_one(struct octo_world *world, enum octo_fault kind, uint64_t bits)
{
    const octo_node_id id = crash_target(world, bits);
    if (id == 0)
        return;
    bool power_loss = kind == OCTO_FAULT_POWER_LOSS;
    if (kind == OCTO_FAULT_CRASH_IN_RECOVERY)
        power_loss = power_chosen(world, schedule_part(bits, PART_POWER));
    struct octo_plan_line line =
        crash_line(world, id, power_loss, false, schedule_part(bits, PART_LENGTH));
    if (kind == OCTO_FAULT_CRASH_IN_RECOVERY)
        plan_line_set(&line, VALUE_AGAIN, again_delay(world, bits));
    crash_inject(world, &line);
}

void crash_inject_drawn(struct octo_world *world)
{
    uint64_t bits = world->schedule.crash;
    const enum octo_fault kind = (enum octo_fault)world->schedule.crash_kind;

    if (kind == OCTO_FAULT_MAJORITY_CRASH) {
        crash_majority(world, bits);
        return;
    }
    for (uint32_t i = 0; i < world->swarm.crash_count; i++, bits = octo_mix(bits))
        crash_one(world, kind, bits);
}

void crash_again(struct octo_world *world, uint32_t window, uint64_t token)
{
    const octo_node_id id = (octo_node_id)(token >> 8 & 0xff);
    const struct octo_host_node *host = &world->hosts[id];

    if (!host->up || host->ready_seen || host->incarnation != (uint32_t)(token >> 16) ||
        !host_may_crash(world, id))
        return;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH,
        .detail = OCTO_CRASH_AGAIN,
        .actor = (uint8_t)id,
        .incarnation = host->incarnation,
        .identity = {window, 0},
    };
    uint64_t bits;
    if (!world_chance(world, &key, 0, true, &bits))
        return;
    const bool power_loss =
        world_value(world, VALUE_HOW, power_chosen(world, schedule_part(bits, PART_AGAIN_POWER))) !=
        0;
    schedule_crash(
        world, id, power_loss,
        world_value(world, VALUE_DOWN, crash_down(world, schedule_part(bits, PART_AGAIN_DOWN))));
}

/* Directory entries are created once, so they can only be lost early in a run. Some of the nodes
 * therefore lose power while they format. */
void crash_format_begin(struct octo_world *world)
{
    if (!world->swarm.on[OCTO_FAULT_DISK_ENTRY_LOST])
        return;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_key key = {
            .purpose = OCTO_DECIDE_CRASH, .detail = OCTO_CRASH_FORMAT, .actor = (uint8_t)id};
        uint64_t bits;
        if ((world->roles.barred[TARGET_CRASH] >> id & 1) != 0 ||
            !world_chance(world, &key, FORMAT_CRASH_PPM, false, &bits))
            continue;
        const octo_time_ns most = FORMAT_OPERATIONS * world->swarm.disk_latency_ns;
        const octo_time_ns after =
            world_value(world, VALUE_AFTER, 1 + octo_range(schedule_part(bits, PART_OFFSET), most));
        world->schedule.format[id] = world_value(
            world, VALUE_DOWN, crash_down(world, schedule_part(bits, PART_FORMAT_DOWN)));
        world_at(world, world->now + after, OCTO_ITEM_SCHEDULE, 0, WHAT_FORMAT | (uint64_t)id << 8);
    }
}

void crash_format_inject(struct octo_world *world, uint64_t token)
{
    const octo_node_id id = (octo_node_id)(token >> 8 & 0xff);
    if (world->hosts[id].up && !world->hosts[id].formatted)
        schedule_crash(world, id, true, world->schedule.format[id]);
}

void crash_soon(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                octo_time_ns within)
{
    if (ppm == 0 || world_faults_off(world))
        return;
    uint64_t bits;
    if (!world_chance(world, key, ppm, false, &bits))
        return;
    const uint64_t when = octo_mix(bits);
    const octo_time_ns at =
        world->now + world_value(world, VALUE_AFTER, 1 + octo_range(when, within));
    const octo_time_ns back =
        at +
        world_value(world, VALUE_DOWN, 1 + octo_range(octo_mix(when), world->swarm.down_ns + 1));
    world_at(world, at, OCTO_ITEM_CRASH, key->actor, key->incarnation);
    world_at(world, back, OCTO_ITEM_START, key->actor, key->incarnation);
}
