/* The permanent-fault phase: a minority fails permanently while a majority stays healthy.
 *
 * The phase lies between the transient faults and the healing phase. When it begins, the *core* is
 * restarted and healed, and one kind of fault is injected outside the core. The core is a majority
 * that contains no node that may lose data. It usually excludes the leader, because the leader's
 * failure affects clients most.
 *
 * Some of the operations are reserved for the phase. Each has to be answered within the engine's
 * bound, and clients do not give up meanwhile. */
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"
#include "sim/workload/clients.h"
#include "sim/world/trace_ends.h"

#define PERMANENT_PPM 200000u /* share of the runs with default settings */
#define CLAIM_PPM     500000u /* share of the runs of a user's system that have such a kind on */
#define LEADER_PPM    800000u
#define ALL_PPM       500000u /* all nodes outside the core fail, not just one */
#define RAGGED_PPM    400000u /* some of their links to the core are cut as well */

/* If clients keep waiting, the phase ends after this multiple of the availability bound, so that a
 * wait of which only a part counts can still reach the bound. */
#define STALL_BOUNDS 3u

#define LATE_LEAST_NS    (50 * OCTO_MS)
#define LATE_DOUBLINGS   8u
#define CRAWL_NS         (100 * OCTO_MS) /* The delay is 1 to 8 times this. */
/* For a user's engine, the delays above apply at this timeout and scale with its actual one. */
#define USUAL_TIMEOUT_MS 200u

/* With timed clients, the phase lasts this multiple of the availability bound, so that a wait that
 * begins early in the phase can exceed the bound. */
#define TIMED_BOUNDS 2u

enum {
    PART_KEPT = 1,
    PART_FAULT,
    PART_LEADER,
    PART_ALL,
    PART_MEMBER,
    PART_RAGGED,
    PART_LATE,
    PART_AWAY,
    PART_LINKS = 100
};

static const uint8_t permanent_faults[] = {
    OCTO_FAULT_NODE_DEAF,       OCTO_FAULT_NODE_MUTE,       OCTO_FAULT_NODE_ALONE,
    OCTO_FAULT_NODE_CUT_OFF,    OCTO_FAULT_DISK_HUNG,       OCTO_FAULT_DISK_DEAD,
    OCTO_FAULT_DISK_STAYS_FULL, OCTO_FAULT_DISK_CRAWLS,     OCTO_FAULT_NODE_LATE,
    OCTO_FAULT_PARTITION_STAYS, OCTO_FAULT_CLOCK_RUNS_AWAY,
};

#define FAULTS (sizeof permanent_faults / sizeof permanent_faults[0])

static uint64_t part(uint64_t bits, uint32_t number)
{
    return octo_mix(bits ^ octo_mix(number + 2000));
}

bool fault_is_permanent(enum octo_fault fault)
{
    for (uint32_t i = 0; i < FAULTS; i++) {
        if (permanent_faults[i] == fault)
            return true;
    }
    return false;
}

/* ---- Whether there is one ----------------------------------------------------------------------
 */

/* Returns true if the scenario has turned on a permanent fault. */
static bool permanent_wanted(const struct octo_world *world)
{
    for (uint32_t i = 0; i < FAULTS; i++) {
        if (world->options.tuning.kinds[permanent_faults[i]] == OCTO_SIM_KIND_ON)
            return true;
    }
    return false;
}

/* Returns true for a run with default settings. */
static bool permanent_usual(const struct octo_world *world)
{
    const struct octo_sim_options *options = &world->options;

    return options->faults == OCTO_SIM_FAULTS_SWARM && options->tuning.set == 0 &&
           options->tuning.unjudged == 0 && options->io_error_ppm == 0 &&
           options->crash_cycles == 0;
}

/* Picks a permanent fault that is on, preferring those that the scenario requires. Returns COUNT if
 * none is on. */
static enum octo_fault fault_pick(const struct octo_world *world, uint64_t bits)
{
    const bool wanted = permanent_wanted(world);
    uint8_t found[FAULTS];
    uint32_t count = 0;

    for (uint32_t i = 0; i < FAULTS; i++) {
        const uint8_t fault = permanent_faults[i];
        if (world->swarm.on[fault] &&
            (!wanted || world->options.tuning.kinds[fault] == OCTO_SIM_KIND_ON))
            found[count++] = fault;
    }
    return count == 0 ? OCTO_FAULT_COUNT
                      : (enum octo_fault)found[octo_range(part(bits, PART_FAULT), count)];
}

void permanent_draw(struct octo_world *world)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;
    struct octo_permanent_phase *permanent = &world->permanent;
    const struct octo_key key = {.purpose = OCTO_DECIDE_STAGE};
    uint8_t fault = OCTO_FAULT_COUNT;

    *permanent = (struct octo_permanent_phase){.drawn = false};
    if (world->options.unbounded || world->swarm.founders < 3 || world->swarm.members_change ||
        world->engine->checks->permanent_phase_began == NULL)
        return;
    const enum plan_answer answer = world_planned(world, &key, &permanent->bits, &fault);
    if (answer == PLAN_NOTHING)
        return;
    const uint32_t ppm = claim_made(world) ? CLAIM_PPM : permanent_usual(world) ? PERMANENT_PPM : 0;
    if (answer == PLAN_SILENT && (permanent_wanted(world) || octo_strikes(permanent->bits, ppm)))
        fault = (uint8_t)fault_pick(world, permanent->bits);
    if (!world_admits(world, fault_row_of((enum octo_fault)fault)->in_class,
                      answer == PLAN_SILENT) ||
        fault == OCTO_FAULT_COUNT)
        return;
    world_planned_record(world, &key, permanent->bits, fault);
    const uint32_t operations = world->options.operations;
    uint64_t kept = operations >> (1 + octo_range(part(permanent->bits, PART_KEPT), 3));
    if (tuning_has(tuning, OCTO_TUNE_STAGE_OPERATIONS))
        kept = operations * tuning->values[OCTO_TUNE_STAGE_OPERATIONS] / 1000000;
    permanent->drawn = true;
    permanent->fault = (enum octo_fault)fault;
    if (world->swarm.timed_clients)
        return;
    permanent->kept = (uint32_t)world_value_in(world, VALUE_OPERATIONS,
                                               (int64_t)octo_max_u64(kept, 1), 1, operations);
}

/* ---- It begins ---------------------------------------------------------------------------------
 */

/* Returns the set of nodes outside the core. */
static uint32_t outside_draw(const struct octo_world *world, octo_node_id leader)
{
    const uint32_t nodes = world->options.node_count;
    const uint64_t bits = world->permanent.bits;
    uint32_t outside = world->budget.impaired;
    octo_assert(host_count(outside) <= (nodes - 1) / 2);

    /* An operator may have changed the members. If fewer than three remain, one fails anyway. */
    const uint32_t members = world->availability.health.quorums.sets[0];
    const uint32_t most = (uint32_t)octo_max_u64((host_count(members) - 1) / 2, 1);
    uint32_t left = most - (uint32_t)octo_min_u64(host_count(outside), most);
    if (left > 0 && (members & ~outside & 1u << leader) != 0 &&
        octo_strikes(part(bits, PART_LEADER), LEADER_PPM)) {
        outside |= 1u << leader;
        left--;
    }
    octo_node_id id = 1 + (octo_node_id)octo_range(part(bits, PART_MEMBER), nodes);
    for (; left > 0; id = id % nodes + 1) {
        left -= (members & ~outside & 1u << id) != 0;
        outside |= members & 1u << id;
    }
    return outside;
}

/* The plan may name the nodes outside the core. They must be a minority that includes all nodes
 * that may lose data. */
static uint32_t outside_decide(struct octo_world *world, octo_node_id leader)
{
    const uint32_t nodes = world->options.node_count;
    const uint32_t drawn = outside_draw(world, leader);
    const uint32_t outside = (uint32_t)world_value(world, VALUE_OUTSIDE, drawn);

    if (outside < 2u << nodes && host_count(outside) <= (nodes - 1) / 2 &&
        (world->budget.impaired & ~outside) == 0)
        return outside;
    return (uint32_t)plan_value_refused(world, VALUE_OUTSIDE, drawn);
}

/* Returns the nodes that fail: all nodes outside the core, or only the first of them, counting from
 * the leader. */
static uint32_t broken_decide(struct octo_world *world, octo_node_id leader, uint32_t outside)
{
    octo_node_id first = leader;

    while (first == 0 || (outside & 1u << first) == 0)
        first = first % world->options.node_count + 1;
    const bool all = octo_strikes(part(world->permanent.bits, PART_ALL), ALL_PPM);
    const uint32_t drawn = all ? outside : 1u << first;
    const uint32_t broken = (uint32_t)world_value(world, VALUE_NODES, drawn);
    return (broken & ~outside) == 0 ? broken
                                    : (uint32_t)plan_value_refused(world, VALUE_NODES, drawn);
}

static void cut(struct octo_world *world, octo_node_id id, bool hears, bool heard, bool clients)
{
    for (octo_node_id other = clients ? 0 : 1; other <= world->options.node_count; other++) {
        if (other == id)
            continue;
        if (!hears)
            network_cut(world, other, id, true);
        if (!heard)
            network_cut(world, id, other, true);
    }
}

/* These are some links between the node and the core, in one or both directions. Other nodes may
 * still follow it, and form a majority with it. */
void permanent_links_find(const struct octo_world *world, octo_node_id id,
                          uint16_t links[static OCTO_SIM_NODES_MAX + 1])
{
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        const uint64_t bits = part(world->permanent.bits, PART_LINKS + 16 * id + other);
        if ((world->permanent.core & 1u << other) == 0 || (bits & 1) != 0)
            continue;
        if ((bits & 12) != 4)
            links[id] |= (uint16_t)(1u << other);
        if ((bits & 12) != 8)
            links[other] |= (uint16_t)(1u << id);
    }
}

static void cut_ragged(struct octo_world *world, octo_node_id id)
{
    uint16_t links[OCTO_SIM_NODES_MAX + 1] = {};

    permanent_links_find(world, id, links);
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if ((links[id] >> other & 1) != 0)
            network_cut(world, id, other, true);
        if ((links[other] >> id & 1) != 0)
            network_cut(world, other, id, true);
    }
}

static void clock_away(struct octo_world *world, octo_node_id id)
{
    const uint64_t bits = part(world->permanent.bits, PART_AWAY);
    const int64_t slow = -(1000000 + world->hosts[id].clock_drift_ppm) / 10 * 9;
    const bool fast = (bits & 3) != 0;

    host_clock_away(world, id,
                    fast ? (int64_t)(PERMANENT_DRIFT_MAX_PPM >> octo_range(bits, 7)) : slow);
}

static void inject(struct octo_world *world, octo_node_id id)
{
    const enum octo_fault fault = world->permanent.fault;

    world->permanent.affected |= 1u << id;
    record_period(world, (struct fault_period){fault, id, .detail = world->permanent.core});
    if (fault != OCTO_FAULT_PARTITION_STAYS && world->permanent.ragged)
        record_period(world, (struct fault_period){OCTO_FAULT_PARTITION_STAYS, id,
                                                   .detail = world->permanent.core});
    if (fault == OCTO_FAULT_PARTITION_STAYS || world->permanent.ragged)
        cut_ragged(world, id);
    if (fault == OCTO_FAULT_CLOCK_RUNS_AWAY)
        clock_away(world, id);
    else if (fault == OCTO_FAULT_NODE_DEAF)
        cut(world, id, false, true, true);
    else if (fault == OCTO_FAULT_NODE_MUTE)
        cut(world, id, true, false, true);
    else if (fault == OCTO_FAULT_NODE_ALONE)
        cut(world, id, false, false, false);
    else if (fault == OCTO_FAULT_NODE_CUT_OFF)
        cut(world, id, false, false, true);
}

/* The core counts as sound only after its stalled disk operations and its pauses have ended. */
static octo_time_ns sound_since(const struct octo_world *world)
{
    octo_time_ns since = world->now;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_host_node *host = &world->hosts[id];
        if ((world->permanent.core & 1u << id) != 0)
            since = octo_max_u64(since, octo_max_u64(host->paused_until, host->disk_until));
    }
    return since;
}

void permanent_begin(struct octo_world *world)
{
    struct octo_permanent_phase *permanent = &world->permanent;
    const octo_node_id leader = host_leader(world);

    plan_resume(world, &(struct octo_key){.purpose = OCTO_DECIDE_STAGE});
    const uint32_t outside = outside_decide(world, leader);
    const uint32_t broken = broken_decide(world, leader, outside);

    octo_assert(permanent->drawn);
    octo_assert(!permanent->begun);
    permanent->begun = true;
    world_faults_update(world);
    permanent->began = world->now;
    permanent->ended_before = clients_ended(world);
    permanent->core = ((2u << world->options.node_count) - 2) & ~outside;
    schedule_heal(world, permanent->core);
    permanent->sound_since = sound_since(world);
    world->engine->checks->permanent_phase_began(world, broken);

    permanent->ragged =
        octo_strikes(part(permanent->bits, PART_RAGGED), RAGGED_PPM) &&
        (!claim_made(world) || world->engine->survives(world, OCTO_FAULT_PARTITION_STAYS));
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((broken & 1u << id) != 0)
            inject(world, id);
    }
    world->engine->clients_continue(world);
}

/* ---- It lasts ----------------------------------------------------------------------------------
 */

static octo_time_ns scaled(const struct octo_world *world, octo_time_ns time)
{
    const octo_time_ns timeout = world->swarm.election_ns;

    return claim_made(world) && timeout != 0 ? time / OCTO_MS * timeout / USUAL_TIMEOUT_MS : time;
}

octo_time_ns permanent_message_delay(const struct octo_world *world, octo_node_id id)
{
    if (!permanent_fault_on(world, id, OCTO_FAULT_NODE_LATE))
        return 0;
    return scaled(world, LATE_LEAST_NS)
           << octo_range(part(world->permanent.bits, PART_LATE), LATE_DOUBLINGS);
}

octo_time_ns permanent_disk_delay(const struct octo_world *world, octo_node_id id, uint64_t bits)
{
    if (!permanent_fault_on(world, id, OCTO_FAULT_DISK_CRAWLS))
        return 0;
    return scaled(world, CRAWL_NS) * (1 + (octo_mix(~bits) & 7));
}

octo_time_ns permanent_timed_end(const struct octo_world *world)
{
    return world->permanent.sound_since + TIMED_BOUNDS * availability_bound(world);
}

/* If availability is checked, its verdict must come first, even if only part of a wait counts. The
 * faults of a late run stay until it may have exceeded the wide bound too. */
bool permanent_overdue(const struct octo_world *world)
{
    const bool exempt = (world->options.tuning.unjudged >> OCTO_PROPERTY_AVAILABILITY & 1) != 0 ||
                        world->availability.health.quorums.candidates == 0;
    const octo_time_ns asked = world->engine->clients_waiting(world);
    const uint32_t bounds = STALL_BOUNDS * (world->harms->doubts.is_late ? BOUND_WIDTH : 1);

    if (world->swarm.timed_clients)
        return world->now >= permanent_timed_end(world);
    /* Clients that were never answered may keep their last operations for the healing phase. */
    if (asked == OCTO_NEVER && world->clients->acked == 0)
        return world->now > world->permanent.sound_since + bounds * availability_bound(world);
    return asked != OCTO_NEVER &&
           world->now > octo_max_u64(asked, world->permanent.sound_since) +
                            (exempt ? 1 : bounds) * availability_bound(world);
}

bool permanent_vacuous(const struct octo_world *world)
{
    const struct octo_permanent_phase *permanent = &world->permanent;
    return permanent->drawn &&
           (!permanent->begun || clients_ended(world) == permanent->ended_before);
}
