/* This chooses and injects the faults of aims.h. It uses only the kinds that are on in the run.
 *
 * An outage takes one node away for a large part of the run. The windows of the schedule meanwhile
 * start no crash, partition or pause, because that would end it or restart the programs' timers. */
#include "sim/faults/schedule.h"
#include "sim/programs/state.h"

#define US 1000ull

#define OUTAGE_SEEDS_PPM   500000u
#define OVERTIME_SEEDS_PPM 375000u /* of those */
#define OVERTIME_NS        (30 * OCTO_SECOND)
#define NEXT_OUTAGE_PPM    400000u /* for each window */
#define MOMENT_SEEDS_PPM   750000u
#define SAME_NODE_PPM      600000u

enum { ITEM_OUTAGES = 235, ITEM_OVERTIME, ITEM_MOMENTS, ITEM_LOG_NAMES, ITEM_SELECTION };

/* An aimed `majority-crash` hits every node. */
static const struct aim {
    enum octo_fault kind;
    enum octo_decision family;
    uint8_t weight, outage_weight;
} AIMS[] = {
    {OCTO_FAULT_KILL, OCTO_DECIDE_CRASH, 6, 2},
    {OCTO_FAULT_POWER_LOSS, OCTO_DECIDE_CRASH, 6, 1},
    {OCTO_FAULT_MAJORITY_CRASH, OCTO_DECIDE_CRASH, 4, 0},
    {OCTO_FAULT_PAUSE, OCTO_DECIDE_PAUSE, 3, 2},
    {OCTO_FAULT_PARTITION_SYMMETRIC, OCTO_DECIDE_PARTITION, 2, 4},
    {OCTO_FAULT_PARTITION_LEADER, OCTO_DECIDE_PARTITION, 2, 4},
    {OCTO_FAULT_PARTITION_MINORITY, OCTO_DECIDE_PARTITION, 2, 4},
    {OCTO_FAULT_PARTITION_ONE_WAY, OCTO_DECIDE_PARTITION, 1, 1},
    {OCTO_FAULT_PARTITION_BRIDGE, OCTO_DECIDE_PARTITION, 1, 1},
    {OCTO_FAULT_PARTITION_FLAPPING, OCTO_DECIDE_PARTITION, 0, 0},
    {OCTO_FAULT_PARTITION_CLIENTS, OCTO_DECIDE_PARTITION, 0, 0},
};
#define AIM_COUNT (sizeof AIMS / sizeof AIMS[0])

static enum target_family target_of(const struct aim *aim)
{
    return aim->family == OCTO_DECIDE_CRASH   ? TARGET_CRASH
           : aim->family == OCTO_DECIDE_PAUSE ? TARGET_PAUSE
                                              : TARGET_PARTITION;
}

static bool length_is_stated(const struct octo_world *world, const struct aim *aim)
{
    static const enum octo_tune tunes[] = {[TARGET_CRASH] = OCTO_TUNE_DOWN,
                                           [TARGET_PARTITION] = OCTO_TUNE_CUT,
                                           [TARGET_PAUSE] = OCTO_TUNE_PAUSE};

    return tuning_has(&world->options.tuning, tunes[target_of(aim)]);
}

/* A partition would end the one of an outage. An outage needs another node that can notice it. */
static uint32_t weight_of(const struct octo_world *world, const struct aim *aim, bool outage)
{
    const struct aims *const aims = &run_of(world)->aims;

    if (!world->swarm.on[aim->kind] || roles_allowed(world, target_of(aim)) == 0)
        return 0;
    if (outage)
        return length_is_stated(world, aim) || world->options.node_count < 2 ? 0
                                                                             : aim->outage_weight;
    return aim->family == OCTO_DECIDE_PARTITION && aims->outage_cuts &&
                   world->now < aims->outage_ends_ns
               ? 0
               : aim->weight;
}

/* Returns NULL if no kind is possible. */
static const struct aim *aim_pick(const struct octo_world *world, bool outage, uint64_t bits)
{
    const struct aim *picked = NULL;
    uint32_t total = 0;

    for (size_t i = 0; i < AIM_COUNT; i++) {
        const uint32_t weight = weight_of(world, &AIMS[i], outage);
        total += weight;
        if (weight > 0 && octo_range(octo_mix(schedule_part(bits, PART_KIND) + i), total) < weight)
            picked = &AIMS[i];
    }
    return picked;
}

/* ---- The swarm configuration ----------------------------------------------------------------- */

/* A scenario that says when, how often or where faults occur gets just those. A program that works
 * alone has `crash-at-io`. */
static bool schedule_is_open(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    const struct programs *const programs = run_of(world)->programs;
    bool stated =
        tuning_has(tuning, OCTO_TUNE_WINDOW) || tuning_has(tuning, OCTO_TUNE_CRASH_RATE) ||
        tuning_has(tuning, OCTO_TUNE_CRASH_COUNT) || tuning_has(tuning, OCTO_TUNE_PARTITION_RATE) ||
        tuning->rates_ppm[OCTO_FAULT_PAUSE] != 0 || tuning->crash_target != OCTO_SIM_TARGET_DRAWN ||
        tuning->partition_target != OCTO_SIM_TARGET_DRAWN;

    for (size_t i = 0; i < AIM_COUNT; i++)
        stated |= tuning->most_faults[AIMS[i].kind] != 0;
    return !stated && (programs->aims || programs->texts[PROGRAMS_AIM] == NULL) &&
           (programs_have_clients(programs) || !has(world, PROGRAMS_CHECK_NODE));
}

static bool time_is_open(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;

    return !run_of(world)->programs->time_is_stated && tuning->step_count == 0 &&
           !tuning_has(tuning, OCTO_TUNE_FAULTS_TO) &&
           programs_value(world, PROGRAMS_AVAILABILITY) == 0;
}

octo_time_ns aims_draw(struct octo_world *world)
{
    struct aims *const aims = &run_of(world)->aims;

    aims->on = schedule_is_open(world);
    if (!aims->on || world->start.shared)
        return 0;
    aims->selection = swarm_bits(world, ITEM_SELECTION, 0);
    if (swarm_chance(world, ITEM_MOMENTS, MOMENT_SEEDS_PPM)) {
        aims->log_ppm = (uint32_t)swarm_scaled(world, ITEM_LOG_NAMES, 40000, 639999);
    }
    aims->outages =
        aim_pick(world, true, 0) != NULL && swarm_chance(world, ITEM_OUTAGES, OUTAGE_SEEDS_PPM);
    return aims->outages && time_is_open(world) &&
                   swarm_chance(world, ITEM_OVERTIME, OVERTIME_SEEDS_PPM)
               ? OVERTIME_NS
               : 0;
}

/* ---- Choosing a fault ------------------------------------------------------------------------ */

/* Each doubling between the two is equally likely. */
static octo_time_ns time_scaled(uint64_t bits, octo_time_ns least, octo_time_ns most)
{
    const uint64_t doublings = 64 - (uint64_t)__builtin_clzll(most / least);
    const octo_time_ns top = most >> octo_range(bits, doublings);

    return top - octo_range(octo_mix(bits), top / 2);
}

/* Returns the time by which an aimed fault must be over, so that the windows can still force the
 * kinds that the scenario asks for. `coming` is about to occur. */
static octo_time_ns deadline(const struct octo_world *world, enum octo_fault coming)
{
    uint64_t missing[TARGET_FAMILIES] = {0}, most = 0;

    for (size_t i = 0; i < AIM_COUNT; i++) {
        const enum octo_fault kind = AIMS[i].kind;
        const uint64_t count = world->faults[kind] + (kind == coming);
        if (world->options.tuning.kinds[kind] == OCTO_SIM_KIND_ON)
            missing[target_of(&AIMS[i])] +=
                world_required(world, kind) - octo_min_u64(world_required(world, kind), count);
        most = octo_max_u64(most, missing[target_of(&AIMS[i])]);
    }
    const octo_time_ns end = world->swarm.faults_to_ns;
    return most == 0 ? OCTO_NEVER
                     : end - octo_min_u64(end, (2 * most + 2) * world->swarm.window_ns);
}

static bool fault_queue(struct octo_world *world, const struct aim *aim, struct aimed_fault fault)
{
    const octo_time_ns latest = deadline(world, aim->kind);

    if (fault.at_ns >= octo_min_u64(latest, world->swarm.faults_to_ns))
        return false;
    fault.kind = aim->kind;
    /* A pause would not end with the faults. */
    fault.length_ns = octo_min_u64(fault.length_ns,
                                   octo_min_u64(latest, world->swarm.faults_end_ns) - fault.at_ns);
    run_of(world)->aims.next = fault;
    schedule_aimed_queue(world, aim->family, fault.at_ns);
    return true;
}

/* Returns the leader in half of the cases, and otherwise any node that the fault may hit. If no
 * leader is known, the node that clients use is the best guess. */
static octo_node_id node_pick(const struct octo_world *world, const struct aim *aim, uint64_t bits)
{
    const uint32_t allowed = roles_allowed(world, target_of(aim));
    const uint64_t own = schedule_part(bits, PART_MEMBER);
    const octo_node_id leader =
        host_leader(world) != 0 ? host_leader(world) : run_of(world)->aims.server;

    return (allowed >> leader & 1) != 0 && octo_strikes(own, 500000)
               ? leader
               : nodes_pick(allowed, octo_mix(own));
}

/* A crash is often over before any timeout, so that the others take the node for the same. */
static octo_time_ns length_draw(const struct octo_world *world, const struct aim *aim,
                                uint64_t bits)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const bool stated = length_is_stated(world, aim);

    if (aim->family == OCTO_DECIDE_CRASH)
        return stated ? crash_down(world, bits) : time_scaled(bits, 20 * OCTO_MS, 4 * OCTO_SECOND);
    if (!stated)
        return time_scaled(bits, 200 * OCTO_MS, 8 * OCTO_SECOND);
    return aim->family == OCTO_DECIDE_PAUSE
               ? 1 + octo_range(bits, swarm->pause_ns)
               : swarm->cut_ns / 4 + 1 + octo_range(bits, swarm->cut_ns);
}

/* The delay spans a few system calls, a sync and a few round trips; or a recovery. */
static octo_time_ns delay_draw(const struct octo_world *world, enum moment_kind kind, uint64_t bits)
{
    const octo_time_ns round_ns = world->swarm.latency_base_ns + world->swarm.disk_latency_ns;

    if (kind == MOMENT_RESTART)
        return time_scaled(bits, OCTO_MS, 2 * OCTO_SECOND);
    return time_scaled(bits, kind == MOMENT_CONNECTION ? 100 * US : 20 * US,
                       8 * round_ns + OCTO_MS);
}

bool aims_follow(struct octo_world *world, const struct moment *moment, uint64_t bits)
{
    const struct aim *const aim = aim_pick(world, false, bits);
    const uint64_t target = schedule_part(bits, PART_TARGET);
    octo_node_id node = moment->peer != 0 && target % 2 == 0 ? moment->peer : moment->node;

    if (aim == NULL || run_of(world)->aims.next.at_ns >= world->now)
        return false;
    if ((roles_allowed(world, target_of(aim)) >> node & 1) == 0 ||
        !octo_strikes(octo_mix(target), SAME_NODE_PPM))
        node = node_pick(world, aim, bits);
    return fault_queue(
        world, aim,
        (struct aimed_fault){
            .at_ns = world->now + delay_draw(world, moment->kind, schedule_part(bits, PART_OFFSET)),
            .length_ns = length_draw(world, aim, schedule_part(bits, PART_LENGTH)),
            .node = node,
            .bits = bits});
}

/* The first outage begins in the first window. Each lasts for at least a third of the faults. */
static void outage_decide(struct octo_world *world)
{
    struct aims *const aims = &run_of(world)->aims;
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .identity = {MOMENT_OUTAGE, world->schedule.window}};
    const octo_time_ns span = world->swarm.faults_to_ns - world->swarm.faults_from_ns;
    uint64_t bits;
    uint8_t fault;

    if (world_planned(world, &key, &bits, &fault) == PLAN_NOTHING ||
        (aims->outage_count > 0 && !octo_strikes(bits, NEXT_OUTAGE_PPM)))
        return;
    const struct aim *const aim = aim_pick(world, true, bits);
    if (aim == NULL ||
        !fault_queue(
            world, aim,
            (struct aimed_fault){
                .at_ns = world->now + 1 + schedule_offset(world, bits) / 4,
                .length_ns = span - octo_range(schedule_part(bits, PART_LENGTH), span / 3 * 2),
                .node = node_pick(world, aim, bits),
                .bits = bits}))
        return;
    aims->outage_count++;
    aims->outage_ends_ns = aims->next.at_ns + aims->next.length_ns;
    aims->outage_cuts = aim->family == OCTO_DECIDE_PARTITION;
}

bool aims_window(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    if (run->aims.outages && run->phase == PHASE_WORK && !world_faults_off(world) &&
        world->now >= run->aims.outage_ends_ns && run->aims.next.at_ns < world->now)
        outage_decide(world);
    return world->now < run->aims.outage_ends_ns;
}

/* ---- Injecting it ---------------------------------------------------------------------------- */

static void crash_all(struct octo_world *world, const struct aim *aim,
                      const struct aimed_fault *fault)
{
    const bool *const on = world->swarm.on;
    const bool power_loss =
        !on[OCTO_FAULT_KILL] ||
        (on[OCTO_FAULT_POWER_LOSS] && schedule_part(fault->bits, PART_POWER) % 3 != 0);

    for (uint32_t rest = roles_allowed(world, TARGET_CRASH); rest != 0; rest &= rest - 1) {
        const octo_node_id id = nodes_nth(rest, 0);
        struct octo_plan_line line = plan_timed_line(
            OCTO_DECIDE_CRASH, power_loss ? OCTO_FAULT_POWER_LOSS : OCTO_FAULT_KILL, id);
        const octo_time_ns down =
            length_draw(world, aim, schedule_part(fault->bits, PART_MEMBER_DOWN + id));
        plan_line_set(&line, VALUE_DOWN,
                      octo_min_u64(down, deadline(world, aim->kind) - world->now));
        plan_line_set(&line, VALUE_MAJORITY, 1);
        schedule_inject(world, &line);
    }
    if (world->schedule.injected)
        crash_majority_count(world);
}

/* Without a known leader, the node of the fault stands in for it. */
static void cut(struct octo_world *world, const struct aimed_fault *fault)
{
    const octo_node_id leader = schedule_leader(world);
    struct octo_plan_line line =
        plan_timed_line(OCTO_DECIDE_PARTITION, fault->kind,
                        fault->kind == OCTO_FAULT_PARTITION_LEADER ? leader : 0);
    uint16_t links[OCTO_SIM_NODES_MAX + 1];

    if (!shape_links_by_role(world, fault->kind, schedule_part(fault->bits, PART_SCOPE),
                             leader != 0 ? leader : fault->node, fault->node, links))
        return;
    plan_line_set_links(&line, links);
    plan_line_set(&line, VALUE_FOR, fault->length_ns);
    schedule_inject(world, &line);
}

static void fault_inject(struct octo_world *world, const struct aimed_fault *fault)
{
    const struct aim *aim = AIMS;

    while (aim->kind != fault->kind)
        aim++;
    if (world_faults_off(world) || (roles_allowed(world, target_of(aim)) >> fault->node & 1) == 0)
        return;
    struct octo_plan_line line = plan_timed_line(aim->family, fault->kind, fault->node);
    plan_line_set(&line, aim->family == OCTO_DECIDE_CRASH ? VALUE_DOWN : VALUE_FOR,
                  fault->length_ns);
    if (fault->kind == OCTO_FAULT_MAJORITY_CRASH)
        crash_all(world, aim, fault);
    else if (aim->family == OCTO_DECIDE_PARTITION)
        cut(world, fault);
    else
        schedule_inject(world, &line);
}

bool aims_inject(struct octo_world *world)
{
    struct aims *const aims = &run_of(world)->aims;
    const struct aimed_fault fault = aims->next;

    if (fault.at_ns == 0 || fault.at_ns != world->now)
        return false;
    aims->next.at_ns = 0;
    fault_inject(world, &fault);
    /* An outage that misses, as on a node that is down, must not hold back the windows. */
    if (!world->schedule.injected && aims->outage_ends_ns == fault.at_ns + fault.length_ns)
        aims->outage_ends_ns = world->now;
    return true;
}
