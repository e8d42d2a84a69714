/* This chooses and injects the faults of aims.h. It uses only the kinds that are on in the run.
 *
 * An outage takes one node away for a large part of the run. The windows of the schedule meanwhile
 * start no crash, partition or pause, because that would end it or restart the programs' timers. */
#include "sim/faults/schedule.h"
#include "sim/programs/state.h"

#define US 1000ull

#define NEXT_OUTAGE_PPM 600000u /* for each window */
#define ANY_VICTIM_PPM  100000u /* The guess of the leader may be wrong. */
#define SAME_NODE_PPM   600000u
#define WAIT_PPM        400000u /* of the faults after moments */
#define WAIT_NS         (2 * OCTO_SECOND)
#define ROT_PPM         750000u
#define SENT_MAX        64u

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

static const struct aim *aim_of(enum octo_fault kind)
{
    const struct aim *aim = AIMS;

    while (aim->kind != kind)
        aim++;
    return aim;
}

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

#define ANY_FAMILY ((1u << TARGET_FAMILIES) - 1)

/* A partition would end the one of an outage. An outage needs another node that can notice it. */
static uint32_t weight_of(const struct octo_world *world, const struct aim *aim, uint32_t outages)
{
    const struct aims *const aims = &run_of(world)->aims;

    if (!world->swarm.on[aim->kind] || roles_allowed(world, target_of(aim)) == 0)
        return 0;
    if (outages != 0)
        return (outages >> target_of(aim) & 1) == 0 || length_is_stated(world, aim) ||
                       world->options.node_count < 2 || !aims->on
                   ? 0
                   : aim->outage_weight;
    return aim->family == OCTO_DECIDE_PARTITION && aims->outage_cuts &&
                   world->now < aims->outage_ends_ns
               ? 0
               : aim->weight;
}

/* `outages` has a bit for each family that an outage may have, and is 0 for a moment. Returns NULL
 * if no kind is possible. */
static const struct aim *aim_pick(const struct octo_world *world, uint32_t outages, uint64_t bits)
{
    const struct aim *picked = NULL;
    uint32_t total = 0;

    for (size_t i = 0; i < AIM_COUNT; i++) {
        const uint32_t weight = weight_of(world, &AIMS[i], outages);
        total += weight;
        if (weight > 0 && octo_range(octo_mix(schedule_part(bits, PART_KIND) + i), total) < weight)
            picked = &AIMS[i];
    }
    return picked;
}

bool aims_outage_possible(const struct octo_world *world, enum target_family family)
{
    return aim_pick(world, 1u << family, 0) != NULL;
}

bool aims_are_limited(const struct octo_world *world)
{
    bool limited = false;

    for (size_t i = 0; i < AIM_COUNT; i++)
        limited |= world->options.tuning.most_faults[AIMS[i].kind] != 0;
    return limited;
}

/* ---- Choosing a node ------------------------------------------------------------------------- */

void aims_sent(struct octo_world *world, octo_node_id id)
{
    struct aimed_node *const nodes = run_of(world)->aims.nodes;

    if (++nodes[id].sent < SENT_MAX)
        return;
    for (octo_node_id other = 1; other <= world->options.node_count; other++)
        nodes[other].sent /= 2;
}

/* Returns the node of the set that has sent most of late, or 0 if none of them has and is up. */
static octo_node_id busiest(const struct octo_world *world, uint32_t set)
{
    const struct aimed_node *const nodes = run_of(world)->aims.nodes;
    octo_node_id best = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((set >> id & 1) != 0 && world->hosts[id].up && nodes[id].sent > nodes[best].sent)
            best = id;
    }
    return best;
}

/* A leader sends more than the other nodes of the role that serves. Returns 0 if none is known. */
static octo_node_id leader_guess(const struct octo_world *world)
{
    const octo_node_id leader = host_leader(world);

    return leader != 0 ? leader : busiest(world, roles_peers(world, run_of(world)->aims.server));
}

/* Returns the favourite with this chance, if the set has it, and otherwise any node of the set. */
static octo_node_id node_pick(uint32_t set, octo_node_id favourite, uint32_t ppm, uint64_t bits)
{
    return (set >> favourite & 1) != 0 && octo_strikes(bits, ppm) ? favourite
                                                                  : nodes_pick(set, octo_mix(bits));
}

/* The busiest follower is often the only one that could take over. */
static octo_node_id follower_pick(const struct octo_world *world, uint32_t allowed, uint64_t bits)
{
    const octo_node_id leader = leader_guess(world);
    const uint32_t others = allowed & ~(1u << leader);

    return node_pick(others != 0 ? others : allowed,
                     busiest(world, others & roles_peers(world, leader)), 500000, bits);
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
        const uint64_t owed = world_owed(world, kind);
        missing[target_of(&AIMS[i])] += owed - (owed > 0 && kind == coming);
        most = octo_max_u64(most, missing[target_of(&AIMS[i])]);
    }
    const octo_time_ns end = world->swarm.faults_to_ns;
    return most == 0 ? OCTO_NEVER
                     : end - octo_min_u64(end, (2 * most + 2) * world->swarm.window_ns);
}

/* A partition may outlast its deadline, because it keeps the windows from nothing. */
static bool fault_queue(struct octo_world *world, const struct aim *aim, struct aimed_fault fault,
                        struct aimed_fault *slot)
{
    const octo_time_ns latest = deadline(world, aim->kind);
    const octo_time_ns end = octo_min_u64(
        aim->family == OCTO_DECIDE_PARTITION ? OCTO_NEVER : latest, world->swarm.faults_end_ns);

    if (fault.at_ns >= octo_min_u64(latest, world->swarm.faults_to_ns))
        return false;
    fault.kind = aim->kind;
    fault.length_ns = octo_min_u64(fault.length_ns, end - fault.at_ns);
    *slot = fault;
    schedule_aimed_queue(world, aim->family, fault.at_ns);
    return true;
}

/* A crash is often over before any timeout, so that the others take the node for the same. */
static octo_time_ns length_draw(const struct octo_world *world, const struct aim *aim,
                                uint64_t bits)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const bool stated = length_is_stated(world, aim);

    if (aim->family == OCTO_DECIDE_CRASH)
        return stated || world->options.node_count == 1
                   ? crash_down(world, bits)
                   : time_scaled(bits, 20 * OCTO_MS, 4 * OCTO_SECOND);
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

static bool moment_hit(struct octo_world *world, const struct moment *moment, octo_time_ns delay,
                       uint64_t bits)
{
    struct aims *const aims = &run_of(world)->aims;
    const struct aim *const aim = aim_pick(world, 0, bits);
    const uint64_t target = schedule_part(bits, PART_TARGET);
    octo_node_id node = moment->peer != 0 && target % 2 == 0 ? moment->peer : moment->node;

    if (aim == NULL || aims->next.at_ns >= world->now)
        return false;
    const uint32_t allowed = roles_allowed(world, target_of(aim));
    if ((allowed >> node & 1) == 0 || !octo_strikes(octo_mix(target), SAME_NODE_PPM))
        node = node_pick(allowed, leader_guess(world), 500000, schedule_part(bits, PART_MEMBER));
    return fault_queue(
        world, aim,
        (struct aimed_fault){.at_ns = world->now + delay,
                             .length_ns = length_draw(world, aim, schedule_part(bits, PART_LENGTH)),
                             .node = node,
                             .bits = bits},
        &aims->next);
}

/* Data is lost only if it has been acknowledged, so some faults wait for that. */
bool aims_follow(struct octo_world *world, const struct moment *moment, uint64_t bits)
{
    struct aims *const aims = &run_of(world)->aims;

    if (aims->server == 0 || !octo_strikes(schedule_part(bits, PART_NEAR), WAIT_PPM))
        return moment_hit(world, moment,
                          delay_draw(world, moment->kind, schedule_part(bits, PART_OFFSET)), bits);
    if (world->now < aims->waits_until)
        return false;
    aims->waiting = *moment;
    aims->waiting_bits = bits;
    aims->waits_until = world->now + WAIT_NS;
    return true;
}

void aims_succeeded(struct octo_world *world, octo_node_id id)
{
    struct aims *const aims = &run_of(world)->aims;

    aims->server = id;
    if (world->now >= aims->waits_until)
        return;
    aims->waits_until = 0;
    (void)moment_hit(world, &aims->waiting, 1 * US, aims->waiting_bits);
}

/* Most programs notice damage only when they start again. */
void aims_rotted(struct octo_world *world, octo_node_id id)
{
    struct aims *const aims = &run_of(world)->aims;
    const struct aim *const aim =
        aim_of(world->swarm.on[OCTO_FAULT_KILL] ? OCTO_FAULT_KILL : OCTO_FAULT_POWER_LOSS);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .actor = (uint8_t)id, .identity = {MOMENT_ROT, world->now}};
    uint64_t bits;
    uint8_t fault;

    if (!aims->on || !world->swarm.on[aim->kind] || aims->next.at_ns >= world->now ||
        world_planned(world, &key, &bits, &fault) == PLAN_NOTHING || !octo_strikes(bits, ROT_PPM))
        return;
    (void)fault_queue(
        world, aim,
        (struct aimed_fault){.at_ns = world->now + delay_draw(world, MOMENT_RESTART,
                                                              schedule_part(bits, PART_OFFSET)),
                             .length_ns = length_draw(world, aim, schedule_part(bits, PART_LENGTH)),
                             .node = id,
                             .bits = bits},
        &aims->next);
}

/* ---- Outages --------------------------------------------------------------------------------- */

static octo_time_ns faults_span(const struct octo_world *world)
{
    return world->swarm.faults_to_ns - world->swarm.faults_from_ns;
}

/* Returns true if the next outage is the first or the second half of a relay. */
static bool relay_is_at(const struct aims *aims, uint32_t half)
{
    return aims->strategy.outages == OUTAGES_RELAY && aims->outage_count % 2 == half;
}

/* A node that wakes just before the clients' timeout still gets their requests, and has missed as
 * much as it can. */
static octo_time_ns outage_length(const struct octo_world *world, const struct aim *aim,
                                  uint64_t bits)
{
    const struct aims *const aims = &run_of(world)->aims;
    const octo_time_ns span = faults_span(world);
    const octo_time_ns timeout = programs_value(world, PROGRAMS_TIMEOUT);

    if (relay_is_at(aims, 0))
        return time_scaled(bits, span / 32 + 1, span / 4 + 1);
    if (aims->strategy.outages == OUTAGES_LATE)
        return span - octo_range(bits, span / 4);
    if (aim->family == OCTO_DECIDE_PAUSE && generates(world) && bits % 3 != 0)
        return timeout - timeout / 64 - octo_range(bits, timeout / 16);
    if (aims->strategy.outages == OUTAGES_LONG)
        return span - octo_range(bits, span / 8);
    if (aims->strategy.outages == OUTAGES_RELAY)
        return span - octo_range(bits, span / 4 * 3);
    return time_scaled(bits, span / 4 + 1, span / 2 + 2);
}

/* The second half of a relay mostly begins before the first is over. */
static octo_time_ns outage_start(const struct octo_world *world, uint64_t bits)
{
    const struct aims *const aims = &run_of(world)->aims;
    const octo_time_ns shift =
        time_scaled(schedule_part(bits, PART_OFFSET), OCTO_MS, 256 * OCTO_MS);

    if (!relay_is_at(aims, 1))
        return world->now + 1 + schedule_offset(world, bits) / 4;
    const octo_time_ns end = aims->outage_ends_ns;
    return octo_max_u64(bits % 3 == 0 ? end + shift : end - octo_min_u64(end, shift),
                        world->now + 1);
}

static void outage_decide(struct octo_world *world)
{
    struct aims *const aims = &run_of(world)->aims;
    const struct strategy *const strategy = &aims->strategy;
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .identity = {MOMENT_OUTAGE, world->schedule.window}};
    const bool relieves = relay_is_at(aims, 1);
    uint64_t bits;
    uint8_t fault;

    if (world_planned(world, &key, &bits, &fault) == PLAN_NOTHING ||
        (aims->outage_count > 0 && !relieves && !octo_strikes(bits, NEXT_OUTAGE_PPM)))
        return;
    const struct aim *const aim =
        strategy->victim == VICTIM_ALL
            ? aim_of(OCTO_FAULT_MAJORITY_CRASH)
            : aim_pick(world, relieves ? ANY_FAMILY : 1u << strategy->family, bits);
    if (aim == NULL)
        return;
    const uint32_t allowed = roles_allowed(world, target_of(aim));
    const uint64_t whom = schedule_part(bits, PART_MEMBER);
    struct aimed_fault outage = {
        .at_ns = outage_start(world, bits),
        .length_ns = outage_length(world, aim, schedule_part(bits, PART_LENGTH)),
        .node = strategy->victim == VICTIM_FOLLOWER || relay_is_at(aims, 0)
                    ? follower_pick(world, allowed, whom)
                    : node_pick(allowed, leader_guess(world), 1000000 - ANY_VICTIM_PPM, whom),
        .bits = bits};
    if (strategy->victim == VICTIM_PAIR)
        outage.companion = nodes_pick(
            allowed & roles_peers(world, outage.node) & ~(1u << outage.node), octo_mix(whom + 1));
    if (!fault_queue(world, aim, outage, &aims->outage))
        return;
    aims->outage_count++;
    aims->outage_ends_ns = aims->outage.at_ns + aims->outage.length_ns;
    aims->outage_cuts = aim->family == OCTO_DECIDE_PARTITION;
}

/* `ready` may pass before the first election, and then there is no leader to take away. A late
 * outage also leaves a cluster time to finish its start, such as the first copy to a replica. */
static bool outage_is_early(const struct octo_world *world)
{
    const struct aims *const aims = &run_of(world)->aims;
    const octo_time_ns passed = world->now - world->swarm.faults_from_ns;

    if (generates(world) && aims->server == 0)
        return passed < faults_span(world) / 2;
    return aims->strategy.outages == OUTAGES_LATE && passed < faults_span(world) / 8;
}

bool aims_window(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct aims *const aims = &run->aims;
    const struct octo_swarm *const swarm = &world->swarm;

    if (aims->strategy.outages == OUTAGES_NONE || run->phase != PHASE_WORK ||
        world_faults_off(world))
        return false;
    const bool early = outage_is_early(world);
    const octo_time_ns ahead = relay_is_at(aims, 1) ? swarm->window_ns + 256 * OCTO_MS : 0;
    if (!early && aims->outage.at_ns < world->now && world->now + ahead >= aims->outage_ends_ns)
        outage_decide(world);
    const enum octo_fault coming =
        aims->outage.at_ns > world->now ? aims->outage.kind : OCTO_FAULT_COUNT;
    return (early || world->now < aims->outage_ends_ns) && world->now < deadline(world, coming);
}

/* ---- Injecting it ---------------------------------------------------------------------------- */

/* After a power loss of all nodes, only what they have synced is left. The first outage of a run is
 * therefore one, if that kind is on. */
static void crash_all(struct octo_world *world, const struct aim *aim,
                      const struct aimed_fault *fault)
{
    const bool *const on = world->swarm.on;
    const struct aims *const aims = &run_of(world)->aims;
    const bool is_first = aims->strategy.victim == VICTIM_ALL && aims->outage_count == 1;
    const bool power_loss =
        !on[OCTO_FAULT_KILL] || (on[OCTO_FAULT_POWER_LOSS] &&
                                 (is_first || schedule_part(fault->bits, PART_POWER) % 3 != 0));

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

/* Moves the companion to the side of the node, if the shape allows that and enough nodes stay. */
static void companion_join(const struct octo_world *world, const struct aimed_fault *fault,
                           uint16_t links[OCTO_SIM_NODES_MAX + 1])
{
    const uint32_t peers = host_count(roles_peers(world, fault->node));
    const uint16_t bit = (uint16_t)(1u << fault->companion);

    if (!(fault->kind == OCTO_FAULT_PARTITION_SYMMETRIC && peers >= 4) &&
        !(fault->kind == OCTO_FAULT_PARTITION_MINORITY && peers >= 5))
        return;
    links[fault->companion] = links[fault->node] &= (uint16_t)~bit;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((links[fault->node] >> id & 1) != 0)
            links[id] |= bit;
    }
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
    if (fault->companion != 0)
        companion_join(world, fault, links);
    plan_line_set_links(&line, links);
    plan_line_set(&line, VALUE_FOR, fault->length_ns);
    schedule_inject(world, &line);
}

static void fault_inject(struct octo_world *world, const struct aimed_fault *fault)
{
    const struct aim *const aim = aim_of(fault->kind);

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
    struct aimed_fault *const slot = aims->outage.at_ns == world->now ? &aims->outage : &aims->next;
    const struct aimed_fault fault = *slot;

    if (fault.at_ns == 0 || fault.at_ns != world->now)
        return false;
    slot->at_ns = 0;
    fault_inject(world, &fault);
    /* An outage that misses, as on a node that is down, must not hold back the windows. */
    if (!world->schedule.injected && slot == &aims->outage)
        aims->outage_ends_ns = world->now;
    return true;
}
