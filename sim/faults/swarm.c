/* This draws the swarm configuration: which kinds of fault a seed turns on, how often they occur,
 * and how fast the network, the disks and the clients are.
 *
 * The scales suit a system that replaces a leader within 150 to 300 ms. Virtual time and the number
 * of batched disk writes make a run expensive, so clients that wake together are cheap.
 */
#include "sim/world/world.h"

#define US 1000ull /* nanoseconds in a microsecond */

#define THINK_MAX_NS OCTO_SECOND
#define BURST_MAX_NS (3 * OCTO_SECOND)

/* long enough for an answer to arrive several elections later */
#define DELAY_MOST_NS (4 * OCTO_SECOND)
#define OUTLAST_PPM   250000u

#define STEPS_AFTER_NS (2 * OCTO_SECOND) /* how long clients continue after the last step */

/* The `detail` of a DRAWING decision. These numbers are part of every plan. The missing ones belong
 * to the engines. */
enum swarm_item {
    ITEM_FAULTLESS = 1,
    ITEM_KIND = 2, /* identity: enum octo_fault */
    ITEM_SLOW = 3,
    ITEM_LATENCY_BASE = 4,
    ITEM_LATENCY_JITTER = 5,
    ITEM_LOSS = 6,
    ITEM_DUPLICATE = 7,
    ITEM_DELAY_RATE = 8,
    ITEM_DELAY = 9,
    ITEM_CORRUPT = 10,
    ITEM_READ_ERROR = 11,
    ITEM_WRITE_ERROR = 12,
    ITEM_SYNC_ERROR = 13,
    ITEM_STALL_RATE = 14,
    ITEM_STALL = 15,
    ITEM_DISK_LATENCY = 16,
    ITEM_DISK_JITTER = 17,
    ITEM_CRASH_AT_IO = 18,
    ITEM_WINDOW = 19,
    ITEM_CRASH = 20,
    ITEM_PARTITION = 21,
    ITEM_PAUSE_RATE = 22,
    ITEM_DOWN = 23,
    ITEM_CUT = 24,
    ITEM_PAUSE = 25,
    ITEM_CLOCK_OFFSET = 26,
    ITEM_CLOCK_DRIFT = 27,
    ITEM_CLIENTS = 28,
    ITEM_DURATION = 29,
    ITEM_BURST = 30,
    ITEM_BURST_OPERATIONS = 31,
    ITEM_TIMEOUT = 32,
    ITEM_GIVE_UP = 33,
    ITEM_CLIENT_CRASH = 34,
    ITEM_CLIENT_DUPLICATE = 35,
    ITEM_FEW_CLIENTS = 36,
    ITEM_CRASH_ELECTED = 37,
    ITEM_CRASH_ELECTED_RATE = 38,
    ITEM_SHORT_READ = 43,
    ITEM_LOST_WRITE = 44,
    ITEM_MISDIRECTED_WRITE = 45,
    ITEM_MISDIRECTED_READ = 46,
    ITEM_DAMAGE = 47,
    ITEM_DAMAGE_LENGTH = 48,
    ITEM_CRASH_TRUNCATED = 55,
    ITEM_VICTIM = 56,
    ITEM_CLOCKLESS = 58,
    ITEM_READS = 59,
    ITEM_READS_RATE = 60,
    ITEM_CALLS = 62,
    ITEM_CALLS_RATE = 63,
};

uint64_t swarm_bits(struct octo_world *world, uint8_t item, uint64_t identity)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_DRAWING,
        .detail = item,
        .identity = {identity, 0},
    };
    return world_decide(world, &key);
}

bool swarm_chance(struct octo_world *world, uint8_t item, uint32_t ppm)
{
    return octo_strikes(swarm_bits(world, item, 0), ppm);
}

uint64_t swarm_between(struct octo_world *world, uint8_t item, uint64_t low, uint64_t high)
{
    octo_assert(low <= high);
    return low + octo_range(swarm_bits(world, item, 0), high - low + 1);
}

uint64_t swarm_scaled(struct octo_world *world, uint8_t item, uint64_t low, uint64_t high)
{
    octo_assert(low > 0);
    octo_assert(low <= high);
    const uint64_t bits = swarm_bits(world, item, 0);
    uint32_t doublings = 1;
    while ((high >> doublings) >= low)
        doublings++;
    const uint64_t from = low << octo_range(bits, doublings);
    const uint64_t to = octo_min_u64(2 * from - 1, high);
    return from + octo_range(octo_mix(bits), to - from + 1);
}

/* ---- Which kinds -------------------------------------------------------------------------------
 */

/* Whether a cluster of `nodes` can suffer the fault at all. */
static bool kind_possible(uint32_t fault, uint32_t nodes)
{
    switch (fault) {
    case OCTO_FAULT_PARTITION_SYMMETRIC:
    case OCTO_FAULT_PARTITION_ONE_WAY:
    case OCTO_FAULT_PARTITION_LEADER:
    case OCTO_FAULT_PARTITION_FLAPPING:
    case OCTO_FAULT_LOOK_UP_FAILED:
    case OCTO_FAULT_INTRUDER:
    case OCTO_FAULT_MESSAGE_CORRUPTED: /* clients use a connection with integrity checks */
        return nodes >= 2;
    case OCTO_FAULT_PARTITION_MINORITY:
    case OCTO_FAULT_PARTITION_BRIDGE:
    case OCTO_FAULT_MAJORITY_CRASH:
    case OCTO_FAULT_DISK_ROT_DOUBLE:
    case OCTO_FAULT_DISK_WIPE:
    case OCTO_FAULT_NODE_DEAF:
    case OCTO_FAULT_NODE_MUTE:
    case OCTO_FAULT_NODE_ALONE:
    case OCTO_FAULT_NODE_CUT_OFF:
    case OCTO_FAULT_DISK_HUNG:
    case OCTO_FAULT_DISK_DEAD:
    case OCTO_FAULT_DISK_STAYS_FULL:
    case OCTO_FAULT_DISK_CRAWLS:
    case OCTO_FAULT_NODE_LATE:
    case OCTO_FAULT_PARTITION_STAYS:
    case OCTO_FAULT_CLOCK_RUNS_AWAY:
        return nodes >= 3;
    case OCTO_FAULT_DISK_SWAP:
        return nodes >= 5;
    default:
        return true;
    }
}

/* Faults that lose data are limited to a minority of the founders, so only the founders count for
 * them. */
static uint32_t nodes_for(const struct octo_world *world, enum octo_fault fault)
{
    const bool impairs = fault == OCTO_FAULT_DISK_ROT_DOUBLE || fault == OCTO_FAULT_DISK_WIPE ||
                         fault == OCTO_FAULT_DISK_SWAP;

    if (fault == OCTO_FAULT_LOOK_UP_FAILED && world->options.host == OCTO_SIM_HOST_PROGRAMS)
        return world->options.node_count + 1; /* Their clients look up names too. */
    return impairs ? world->swarm.founders : world->options.node_count;
}

/* Turns on the faults that other faults depend on. A majority crash and a crash in recovery need a
 * kind of crash. Sectors and directory entries are lost only in a power loss, and entries only at a
 * specific moment. */
static void kinds_complete(bool on[OCTO_FAULT_COUNT], uint32_t nodes)
{
    const bool crash = on[OCTO_FAULT_CRASH_IN_RECOVERY] || on[OCTO_FAULT_MAJORITY_CRASH];
    const bool loss = on[OCTO_FAULT_DISK_SECTOR_LOST] || on[OCTO_FAULT_DISK_SECTOR_TORN] ||
                      on[OCTO_FAULT_DISK_SECTOR_GARBAGE] || on[OCTO_FAULT_DISK_SIZE_WRONG];

    if (on[OCTO_FAULT_DISK_ENTRY_LOST] || (loss && !on[OCTO_FAULT_CRASH_AT_IO]))
        on[OCTO_FAULT_POWER_LOSS] = true;
    if (crash && !on[OCTO_FAULT_KILL])
        on[OCTO_FAULT_POWER_LOSS] = true;
    if (on[OCTO_FAULT_DISK_SWAP] && (nodes - 1) / 2 < 3) /* a swap uses two nodes of the budget */
        on[OCTO_FAULT_DISK_WIPE] = false;
    if (on[OCTO_FAULT_DISK_ROT] || on[OCTO_FAULT_DISK_ROT_DOUBLE] || on[OCTO_FAULT_DISK_UNREADABLE])
        on[OCTO_FAULT_KILL] = on[OCTO_FAULT_KILL] || !on[OCTO_FAULT_POWER_LOSS];
}

/* Returns true for disk faults, and for the crashes that expose them. */
static bool kind_of_disk(uint32_t fault)
{
    return fault == OCTO_FAULT_POWER_LOSS || fault == OCTO_FAULT_KILL ||
           fault == OCTO_FAULT_CRASH_IN_RECOVERY || fault == OCTO_FAULT_CRASH_AT_IO ||
           fault == OCTO_FAULT_MAJORITY_CRASH || fault == OCTO_FAULT_DISK_UNREADABLE ||
           (fault >= OCTO_FAULT_DISK_READ_ERROR && fault <= OCTO_FAULT_DISK_SWAP);
}

/* Decides whether this run has the fault, according to the requested fault mix. */
static bool kind_drawn(struct octo_world *world, uint32_t fault)
{
    const enum octo_sim_faults faults = world->options.faults;

    if (faults == OCTO_SIM_FAULTS_ALL)
        return true;
    if (faults == OCTO_SIM_FAULTS_DISK && !kind_of_disk(fault))
        return false;
    return octo_strikes(swarm_bits(world, ITEM_KIND, fault),
                        faults == OCTO_SIM_FAULTS_DISK ? 800000 : 500000);
}

static void kinds_draw(struct octo_world *world)
{
    bool *const on = world->swarm.on;
    const enum octo_sim_faults faults = world->options.faults;

    if (faults == OCTO_SIM_FAULTS_NONE)
        return;
    if (faults == OCTO_SIM_FAULTS_SWARM && swarm_chance(world, ITEM_FAULTLESS, 200000))
        return;
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (!kind_possible(fault, nodes_for(world, (enum octo_fault)fault)))
            continue;
        on[fault] = kind_drawn(world, fault);
    }
}

static void kinds_switch(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const struct kind_set forced = world_kinds_switched(world, PLAN_KINDS_ON);

    swarm->off = world_kinds_switched(world, PLAN_KINDS_OFF);
    swarm->dense = world_kinds_switched(world, PLAN_KINDS_DENSE);
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        swarm->on[kind] |=
            kind_set_has(forced, kind) && kind_possible(kind, nodes_for(world, kind));
        swarm->on[kind] &= !kind_set_has(swarm->off, kind);
    }
}

/* Applies the kinds that the scenario turns on or off. */
static void kinds_tune(struct octo_world *world)
{
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        const uint8_t kind = world->options.tuning.kinds[fault];
        if (kind == OCTO_SIM_KIND_ON)
            world->swarm.on[fault] = kind_possible(fault, nodes_for(world, (enum octo_fault)fault));
        else if (kind == OCTO_SIM_KIND_OFF)
            world->swarm.on[fault] = false;
    }
}

/* A fault that was requested by name is on regardless of the fault mix. */
static void draw_kinds(struct octo_world *world)
{
    bool *const on = world->swarm.on;

    kinds_draw(world);
    kinds_switch(world);
    kinds_tune(world);
    if (world->options.io_error_ppm > 0) {
        on[OCTO_FAULT_DISK_READ_ERROR] = true;
        on[OCTO_FAULT_DISK_WRITE_ERROR] = true;
        on[OCTO_FAULT_DISK_SYNC_ERROR] = true;
        on[OCTO_FAULT_DISK_SECTOR_TORN] = true;
    }
    if (world->options.crash_cycles > 0)
        on[OCTO_FAULT_POWER_LOSS] = true;
    kinds_complete(on, world->swarm.founders);
    kinds_tune(world);
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT && world->engine->survives != NULL; fault++)
        on[fault] = on[fault] && world->engine->survives(world, (enum octo_fault)fault);
}

/* ---- How much ----------------------------------------------------------------------------------
 */

static void draw_network(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;

    swarm->latency_base_ns = swarm_scaled(world, ITEM_LATENCY_BASE, 100 * US, SWARM_LATENCY_MAX_NS);
    swarm->latency_jitter_ns = swarm_scaled(world, ITEM_LATENCY_JITTER, 10 * US, 8 * OCTO_MS);
    swarm->loss_ppm = (uint32_t)swarm_scaled(world, ITEM_LOSS, 1000, 100000);
    swarm->duplicate_ppm = (uint32_t)swarm_scaled(world, ITEM_DUPLICATE, 1000, 100000);
    swarm->delay_ppm = (uint32_t)swarm_scaled(world, ITEM_DELAY_RATE, 1000, 50000);
    swarm->delay_ns = swarm_scaled(world, ITEM_DELAY, 10 * OCTO_MS, DELAY_MOST_NS);
    swarm->corrupt_ppm = (uint32_t)swarm_scaled(world, ITEM_CORRUPT, 1000, 50000);
}

static void draw_disk(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;

    swarm->disk_latency_ns = swarm_scaled(world, ITEM_DISK_LATENCY, 20 * US, 3 * OCTO_MS);
    swarm->disk_jitter_ns = swarm_scaled(world, ITEM_DISK_JITTER, 10 * US, 2 * OCTO_MS);
    swarm->disk_ppm[OCTO_CHANCE_READ_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_READ_ERROR, 2000, 200000);
    swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_WRITE_ERROR, 100, 50000);
    swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_SYNC_ERROR, 100, 50000);
    swarm->disk_stall_ppm = (uint32_t)swarm_scaled(world, ITEM_STALL_RATE, 100, 5000);
    swarm->disk_stall_ns = swarm_scaled(world, ITEM_STALL, 10 * OCTO_MS, 500 * OCTO_MS);
    swarm->crash_at_io_ppm = (uint32_t)swarm_scaled(world, ITEM_CRASH_AT_IO, 100, 3000);
    swarm->disk_ppm[OCTO_CHANCE_SHORT_READ] =
        (uint32_t)swarm_scaled(world, ITEM_SHORT_READ, 10000, 300000);
    swarm->disk_ppm[OCTO_CHANCE_LOST_WRITE] =
        (uint32_t)swarm_scaled(world, ITEM_LOST_WRITE, 200, 20000);
    swarm->disk_ppm[OCTO_CHANCE_MISDIRECTED_WRITE] =
        (uint32_t)swarm_scaled(world, ITEM_MISDIRECTED_WRITE, 200, 20000);
    swarm->disk_ppm[OCTO_CHANCE_MISDIRECTED_READ] =
        (uint32_t)swarm_scaled(world, ITEM_MISDIRECTED_READ, 2000, 50000);
}

static void draw_windows(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;

    swarm->window_ns = swarm_scaled(world, ITEM_WINDOW, 100 * OCTO_MS, 500 * OCTO_MS);
    swarm->crash_ppm = (uint32_t)swarm_scaled(world, ITEM_CRASH, 50000, 600000);
    swarm->partition_ppm = (uint32_t)swarm_scaled(world, ITEM_PARTITION, 50000, 600000);
    swarm->pause_ppm = (uint32_t)swarm_scaled(world, ITEM_PAUSE_RATE, 50000, 400000);
    swarm->down_ns = swarm_scaled(world, ITEM_DOWN, 5 * OCTO_MS, 1000 * OCTO_MS);
    swarm->outlast_ppm = OUTLAST_PPM;
    swarm->cut_ns = swarm_scaled(world, ITEM_CUT, 50 * OCTO_MS, 1000 * OCTO_MS);
    swarm->pause_ns = swarm_scaled(world, ITEM_PAUSE, 10 * OCTO_MS, 600 * OCTO_MS);
    if (swarm->on[OCTO_FAULT_POWER_LOSS] && swarm_chance(world, ITEM_CRASH_ELECTED, 400000))
        swarm->crash_elected_ppm =
            (uint32_t)swarm_scaled(world, ITEM_CRASH_ELECTED_RATE, 100000, 700000);
    if (swarm->on[OCTO_FAULT_POWER_LOSS] && swarm_chance(world, ITEM_CRASH_TRUNCATED, 400000))
        swarm->crash_truncated_ppm = 300000;
    swarm->damage_ppm = (uint32_t)swarm_scaled(world, ITEM_DAMAGE, 50000, 600000);
    swarm->damage_ns = swarm_scaled(world, ITEM_DAMAGE_LENGTH, 50 * OCTO_MS, 2000 * OCTO_MS);
    swarm->clock_offset_ns = swarm_scaled(world, ITEM_CLOCK_OFFSET, OCTO_MS, 100 * OCTO_SECOND);
    swarm->clock_drift_ppm = (uint32_t)swarm_scaled(world, ITEM_CLOCK_DRIFT, 100, 50000);
    swarm->clockless = swarm_chance(world, ITEM_CLOCKLESS, 60000);
}

static void draw_clients(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;

    /* Few clients give small batches, and therefore many disk operations. An eighth of the seeds is
     * enough for that. */
    swarm->client_count = swarm_chance(world, ITEM_FEW_CLIENTS, 125000)
                              ? (uint32_t)swarm_between(world, ITEM_CLIENTS, 2, 8)
                              : (uint32_t)swarm_between(world, ITEM_CLIENTS, 10, 24);
    swarm->timeout_ns = swarm_scaled(world, ITEM_TIMEOUT, 120 * OCTO_MS, 600 * OCTO_MS);
    swarm->give_up_ns = swarm_scaled(world, ITEM_GIVE_UP, 1000 * OCTO_MS, 10 * OCTO_SECOND);
    swarm->client_crash_ppm = (uint32_t)swarm_scaled(world, ITEM_CLIENT_CRASH, 2000, 50000);
    swarm->client_duplicate_ppm =
        (uint32_t)swarm_scaled(world, ITEM_CLIENT_DUPLICATE, 2000, 200000);
    swarm->burst_operations = swarm_chance(world, ITEM_BURST, 750000)
                                  ? (uint32_t)swarm_between(world, ITEM_BURST_OPERATIONS, 2, 8)
                                  : 0;
    swarm->read_ppm = swarm_chance(world, ITEM_READS, 875000)
                          ? (uint32_t)swarm_between(world, ITEM_READS_RATE, 200000, 1000000)
                          : 0;
    swarm->calls_ppm = swarm_chance(world, ITEM_CALLS, 750000)
                           ? (uint32_t)swarm_between(world, ITEM_CALLS_RATE, 200000, 1000000)
                           : 0;
}

/* The reference run has every kind at a moderate rate, a typical network and disk, and a busy
 * cluster. */
static void reference_rates(struct octo_swarm *swarm)
{
    swarm->latency_base_ns = 500 * US;
    swarm->latency_jitter_ns = 500 * US;
    swarm->loss_ppm = 10000;
    swarm->duplicate_ppm = 10000;
    swarm->delay_ppm = 5000;
    swarm->delay_ns = 100 * OCTO_MS;
    swarm->corrupt_ppm = 5000;
    swarm->disk_latency_ns = 500 * US;
    swarm->disk_jitter_ns = 500 * US;
    swarm->disk_ppm[OCTO_CHANCE_READ_ERROR] = 30000;
    swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR] = 2000;
    swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR] = 2000;
    swarm->disk_stall_ppm = 500;
    swarm->disk_stall_ns = 100 * OCTO_MS;
    swarm->crash_at_io_ppm = 500;
    swarm->disk_ppm[OCTO_CHANCE_SHORT_READ] = 20000;
    swarm->disk_ppm[OCTO_CHANCE_LOST_WRITE] = 1000;
    swarm->disk_ppm[OCTO_CHANCE_MISDIRECTED_WRITE] = 500;
    swarm->disk_ppm[OCTO_CHANCE_MISDIRECTED_READ] = 5000;
    swarm->damage_ppm = 250000;
    swarm->damage_ns = 200 * OCTO_MS;
    swarm->window_ns = 200 * OCTO_MS;
    swarm->crash_ppm = 250000;
    swarm->partition_ppm = 250000;
    swarm->pause_ppm = 100000;
    swarm->down_ns = 200 * OCTO_MS;
    swarm->cut_ns = 400 * OCTO_MS;
    swarm->pause_ns = 200 * OCTO_MS;
    swarm->clock_offset_ns = OCTO_SECOND;
    swarm->clock_drift_ppm = 5000;
    swarm->client_count = 24;
    swarm->timeout_ns = 250 * OCTO_MS;
    swarm->give_up_ns = 4 * OCTO_SECOND;
    swarm->client_crash_ppm = 10000;
    swarm->client_duplicate_ppm = 30000;
    swarm->burst_operations = 4;
    swarm->read_ppm = 500000;
    swarm->calls_ppm = 500000;
}

/* Draws the intended duration of the run, and derives the clients' think time from it. A quarter of
 * the seeds are slow. */
static void draw_pace(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;
    const struct octo_sim_tuning *tuning = &world->options.tuning;
    const uint64_t operations = world->options.operations;
    octo_time_ns duration_ns = 3 * OCTO_SECOND;

    if (world->options.faults != OCTO_SIM_FAULTS_ALL) {
        const bool slow = swarm_chance(world, ITEM_SLOW, 250000);
        duration_ns = slow ? swarm_between(world, ITEM_DURATION, 10 * OCTO_SECOND, 30 * OCTO_SECOND)
                           : swarm_between(world, ITEM_DURATION, 2 * OCTO_SECOND, 6 * OCTO_SECOND);
        if (slow && !tuning_has(tuning, OCTO_TUNE_WINDOW))
            swarm->window_ns *= 4;
    }
    duration_ns = octo_max_u64(duration_ns * operations / 1000, OCTO_SECOND);
    if (tuning->step_count > 0)
        duration_ns = octo_max_u64(duration_ns, steps_end_ns(tuning) + STEPS_AFTER_NS);
    if (tuning_has(tuning, OCTO_TUNE_DURATION))
        duration_ns = tuning->values[OCTO_TUNE_DURATION];
    swarm->think_ns =
        octo_min_u64(1 + duration_ns * swarm->client_count / operations, THINK_MAX_NS);
    swarm->burst_ns = octo_min_u64(swarm->think_ns * swarm->burst_operations, BURST_MAX_NS);
    swarm->faults_end_ns = 2 * duration_ns + 4 * OCTO_SECOND;
    /* The healing phase's limit counts from the last progress. It allows for elections, recoveries
     * and a client's retries. */
    swarm->heal_ns = 10 * OCTO_SECOND + 100 * (swarm->latency_base_ns + swarm->disk_latency_ns) +
                     10 * (swarm->timeout_ns + swarm->delay_ns + swarm->disk_stall_ns) +
                     2 * (swarm->think_ns + swarm->burst_ns);
    if (tuning_has(tuning, OCTO_TUNE_ELECTION_TIMEOUT))
        swarm->heal_ns += 50 * tuning->values[OCTO_TUNE_ELECTION_TIMEOUT];
}

void swarm_draw_faults(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;

    swarm->faults_to_ns = OCTO_NEVER;
    swarm->crash_count = 1;
    if (swarm->founders == 0)
        swarm->founders = world->options.node_count;
    draw_kinds(world);
    if (world->options.faults == OCTO_SIM_FAULTS_ALL) {
        reference_rates(swarm);
    } else {
        draw_network(world);
        draw_disk(world);
    }
}

void swarm_draw_load(struct octo_world *world)
{
    if (world->options.faults != OCTO_SIM_FAULTS_ALL) {
        draw_windows(world);
        draw_clients(world);
    }
    tuning_apply(world);
    if (tuning_targets(&world->options.tuning, OCTO_SIM_TARGET_SAME))
        world->swarm.victim =
            (octo_node_id)swarm_between(world, ITEM_VICTIM, 1, world->options.node_count);
    if (world->options.io_error_ppm > 0) {
        world->swarm.disk_ppm[OCTO_CHANCE_READ_ERROR] = world->options.io_error_ppm;
        world->swarm.disk_ppm[OCTO_CHANCE_WRITE_ERROR] = world->options.io_error_ppm;
        world->swarm.disk_ppm[OCTO_CHANCE_SYNC_ERROR] = world->options.io_error_ppm;
    }
    swarm_rates_off(&world->swarm);
    draw_pace(world);
}

void swarm_draw_phases(struct octo_world *world)
{
    budget_draw(world);
    permanent_draw(world);
    fault_free_draw(world);
}
