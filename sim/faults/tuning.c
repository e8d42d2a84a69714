/* A scenario's settings: their limits, and how they override the drawn values. */
#include "sim/plan/vocabulary.h"
#include "sim/world/world.h"

/* ---- Limits ------------------------------------------------------------------------------------
 */

static bool values_ok(const struct octo_sim_tuning *tuning)
{
    static const struct {
        uint64_t least, most;
    } limits[OCTO_TUNE_COUNT] = {
#define TUNE_LIMITS(name, section, key, unit, least, most) [OCTO_TUNE_##name] = {(least), (most)},
        OCTO_TUNES(TUNE_LIMITS)
#undef TUNE_LIMITS
    };

    for (uint32_t i = 0; i < OCTO_TUNE_COUNT; i++) {
        const uint64_t value = tuning->values[i];
        if (tuning_has(tuning, (enum octo_tune)i) &&
            (value < limits[i].least || value > limits[i].most))
            return false;
    }
    return true;
}

bool tuning_ok(const struct octo_sim_tuning *tuning)
{
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        if (tuning->kinds[i] > OCTO_SIM_KIND_OFF || tuning->rates_ppm[i] > 1000000)
            return false;
    }
    /* A greater drift could make a clock run backwards. */
    if (tuning->rates_ppm[OCTO_FAULT_CLOCK_DRIFT] > OCTO_SIM_DRIFT_MAX_PPM)
        return false;
    if ((uint32_t)tuning->crash_target > OCTO_SIM_TARGET_TURN ||
        (uint32_t)tuning->disk_target > OCTO_SIM_TARGET_TURN ||
        (uint32_t)tuning->partition_target > OCTO_SIM_TARGET_TURN ||
        (uint32_t)tuning->file_system >= OCTO_FS_PROFILE_COUNT ||
        (tuning->node_counts & ~((2u << OCTO_SIM_NODES_MAX) - 2)) != 0 ||
        (tuning->unjudged & ~vocabulary_optional()) != 0)
        return false;
    if (!steps_ok(tuning) || !engine_tuning_ok(tuning))
        return false;
    const bool both =
        tuning_has(tuning, OCTO_TUNE_FAULTS_FROM) && tuning_has(tuning, OCTO_TUNE_FAULTS_TO);
    return values_ok(tuning) &&
           !(both && tuning->values[OCTO_TUNE_FAULTS_FROM] >= tuning->values[OCTO_TUNE_FAULTS_TO]);
}

uint64_t world_required(const struct octo_world *world, enum octo_fault fault)
{
    return octo_max_u64(world->options.tuning.required_faults[fault], 1);
}

/* ---- Keys without effect -----------------------------------------------------------------------
 */

const char *tuning_idle(const struct octo_sim_options *options, const struct octo_swarm *swarm)
{
#define KIND(name) (1ull << OCTO_FAULT_##name)
    static const uint64_t crashes =
        KIND(POWER_LOSS) | KIND(KILL) | KIND(CRASH_IN_RECOVERY) | KIND(MAJORITY_CRASH);
    static const uint64_t partitions = KIND(PARTITION_SYMMETRIC) | KIND(PARTITION_ONE_WAY) |
                                       KIND(PARTITION_LEADER) | KIND(PARTITION_MINORITY) |
                                       KIND(PARTITION_BRIDGE) | KIND(PARTITION_FLAPPING) |
                                       KIND(PARTITION_CLIENTS);
    static const uint64_t damages = KIND(DISK_FULL) | KIND(DISK_SLOW) | KIND(DISK_ROT) |
                                    KIND(DISK_ROT_DOUBLE) | KIND(DISK_WIPE) | KIND(DISK_SWAP) |
                                    KIND(DISK_UNREADABLE);
    static const uint64_t disks = damages | KIND(DISK_READ_ERROR) | KIND(DISK_WRITE_ERROR) |
                                  KIND(DISK_SYNC_ERROR) | KIND(DISK_STALL) | KIND(DISK_SHORT_READ) |
                                  KIND(DISK_LOST_WRITE) | KIND(DISK_MISDIRECTED_WRITE) |
                                  KIND(DISK_MISDIRECTED_READ);
    const struct {
        enum octo_tune tune;
        const char *key;
        uint64_t kinds; /* The key has an effect if any of these is on. */
    } keys[] = {
        {OCTO_TUNE_CRASH_RATE, "crash-rate", crashes},
        {OCTO_TUNE_CRASH_COUNT, "crash-count", crashes},
        {OCTO_TUNE_PARTITION_RATE, "partition-rate", partitions},
        {OCTO_TUNE_DAMAGE_RATE, "damage-rate", damages},
        {OCTO_TUNE_CUT, "cut", partitions},
        {OCTO_TUNE_PAUSE, "pause", KIND(PAUSE)},
        {OCTO_TUNE_DAMAGE, "damage", KIND(DISK_FULL) | KIND(DISK_SLOW)},
        {OCTO_TUNE_DELAY, "delay", KIND(MESSAGE_DELAYED)},
        {OCTO_TUNE_STALL, "stall", KIND(DISK_STALL)},
        {OCTO_TUNE_READ_BACK_ROT, "read-back-rot",
         KIND(DISK_ROT) | KIND(DISK_ROT_DOUBLE) | KIND(DISK_UNREADABLE)},
        {OCTO_TUNE_CLOCK_OFFSET, "offset", KIND(CLOCK_OFFSET)},
    };
#undef KIND
    uint64_t kinds = swarm->kinds_of_clients;

    if (options->faults != OCTO_SIM_FAULTS_NONE) /* each seed draws its own kinds */
        return NULL;
    for (uint32_t i = 0; i < 64; i++) /* No key concerns a later kind. */
        kinds |= (uint64_t)swarm->on[i] << i;
    for (uint32_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (tuning_has(&options->tuning, keys[i].tune) && (kinds & keys[i].kinds) == 0)
            return keys[i].key;
    }
    const struct {
        enum octo_sim_target target;
        const char *key;
        uint64_t kinds;
    } targets[] = {
        {options->tuning.crash_target, "crash-target", crashes},
        {options->tuning.disk_target, "disk-target", disks},
        {options->tuning.partition_target, "partition-target", partitions},
    };
    for (uint32_t i = 0; i < sizeof targets / sizeof targets[0]; i++) {
        if (targets[i].target != OCTO_SIM_TARGET_DRAWN && (kinds & targets[i].kinds) == 0)
            return targets[i].key;
    }
    return NULL;
}

/* ---- Rates -------------------------------------------------------------------------------------
 */

struct rate {
    enum octo_fault fault;
    uint32_t *ppm;
};

/* Lists the kinds that have a rate of their own, with their rates, and returns their number. */
static uint32_t rates_of(struct octo_swarm *swarm, struct rate rates[OCTO_FAULT_COUNT])
{
    const struct rate all[] = {
        {OCTO_FAULT_MESSAGE_LOST, &swarm->loss_ppm},
        {OCTO_FAULT_MESSAGE_DUPLICATED, &swarm->duplicate_ppm},
        {OCTO_FAULT_MESSAGE_DELAYED, &swarm->delay_ppm},
        {OCTO_FAULT_MESSAGE_CORRUPTED, &swarm->corrupt_ppm},
        {OCTO_FAULT_DISK_READ_ERROR, &swarm->disk_ppm[OCTO_CHANCE_READ_ERROR]},
        {OCTO_FAULT_DISK_WRITE_ERROR, &swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR]},
        {OCTO_FAULT_DISK_SYNC_ERROR, &swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR]},
        {OCTO_FAULT_DISK_STALL, &swarm->disk_stall_ppm},
        {OCTO_FAULT_DISK_SHORT_READ, &swarm->disk_ppm[OCTO_CHANCE_SHORT_READ]},
        {OCTO_FAULT_DISK_LOST_WRITE, &swarm->disk_ppm[OCTO_CHANCE_LOST_WRITE]},
        {OCTO_FAULT_DISK_MISDIRECTED_WRITE, &swarm->disk_ppm[OCTO_CHANCE_MISDIRECTED_WRITE]},
        {OCTO_FAULT_DISK_MISDIRECTED_READ, &swarm->disk_ppm[OCTO_CHANCE_MISDIRECTED_READ]},
        {OCTO_FAULT_CRASH_AT_IO, &swarm->crash_at_io_ppm},
        {OCTO_FAULT_PAUSE, &swarm->pause_ppm},
        {OCTO_FAULT_CLOCK_DRIFT, &swarm->clock_drift_ppm},
        {OCTO_FAULT_CLIENT_CRASH, &swarm->client_crash_ppm},
        {OCTO_FAULT_CLIENT_DUPLICATE, &swarm->client_duplicate_ppm},
        {OCTO_FAULT_CONNECTION_RESET, &swarm->reset_ppm},
        {OCTO_FAULT_ALLOCATION_FAILED, &swarm->allocation_ppm},
        {OCTO_FAULT_LOOK_UP_FAILED, &swarm->look_up_ppm},
        {OCTO_FAULT_OPEN_FAILED, &swarm->open_ppm},
        {OCTO_FAULT_TERMINATE, &swarm->terminate_ppm},
    };

    memcpy(rates, all, sizeof all);
    return sizeof all / sizeof all[0];
}

bool swarm_has_rate(enum octo_fault fault)
{
    struct octo_swarm swarm = {0};
    struct rate rates[OCTO_FAULT_COUNT];
    const uint32_t count = rates_of(&swarm, rates);

    for (uint32_t i = 0; i < count; i++) {
        if (rates[i].fault == fault)
            return true;
    }
    return false;
}

void swarm_rates_off(struct octo_swarm *swarm)
{
    struct rate rates[OCTO_FAULT_COUNT];
    const uint32_t count = rates_of(swarm, rates);

    for (uint32_t i = 0; i < count; i++) {
        if (!swarm->on[rates[i].fault])
            *rates[i].ppm = 0;
    }
    if (!swarm->on[OCTO_FAULT_CLOCK_OFFSET])
        swarm->clock_offset_ns = 0;
}

/* ---- What is set goes over what was drawn ------------------------------------------------------
 */

void tune_small(const struct octo_sim_tuning *tuning, enum octo_tune tune, uint32_t *value)
{
    if (tuning_has(tuning, tune))
        *value = (uint32_t)tuning->values[tune];
}

void tune_wide(const struct octo_sim_tuning *tuning, enum octo_tune tune, uint64_t *value)
{
    if (tuning_has(tuning, tune))
        *value = tuning->values[tune];
}

constexpr uint32_t DENSE_PPM = 50000;

static void tune_rates(struct octo_swarm *swarm, const struct octo_sim_tuning *tuning)
{
    struct rate rates[OCTO_FAULT_COUNT];
    const uint32_t count = rates_of(swarm, rates);

    for (uint32_t i = 0; i < count; i++) {
        if (tuning->rates_ppm[rates[i].fault] != 0)
            *rates[i].ppm = tuning->rates_ppm[rates[i].fault];
        else if (kind_set_has(swarm->dense, rates[i].fault) && *rates[i].ppm < DENSE_PPM)
            *rates[i].ppm = DENSE_PPM;
    }
    tune_small(tuning, OCTO_TUNE_CRASH_RATE, &swarm->crash_ppm);
    tune_small(tuning, OCTO_TUNE_CRASH_COUNT, &swarm->crash_count);
    tune_small(tuning, OCTO_TUNE_CRASH_ELECTED_RATE, &swarm->crash_elected_ppm);
    tune_small(tuning, OCTO_TUNE_CRASH_TRUNCATING_RATE, &swarm->crash_truncated_ppm);
    tune_small(tuning, OCTO_TUNE_PARTITION_RATE, &swarm->partition_ppm);
    tune_small(tuning, OCTO_TUNE_DAMAGE_RATE, &swarm->damage_ppm);
}

static void tune_times(struct octo_swarm *swarm, const struct octo_sim_tuning *tuning)
{
    tune_wide(tuning, OCTO_TUNE_WINDOW, &swarm->window_ns);
    tune_wide(tuning, OCTO_TUNE_FAULTS_FROM, &swarm->faults_from_ns);
    tune_wide(tuning, OCTO_TUNE_FAULTS_TO, &swarm->faults_to_ns);
    tune_wide(tuning, OCTO_TUNE_DOWN, &swarm->down_ns);
    tune_wide(tuning, OCTO_TUNE_CUT, &swarm->cut_ns);
    tune_wide(tuning, OCTO_TUNE_PAUSE, &swarm->pause_ns);
    tune_wide(tuning, OCTO_TUNE_DAMAGE, &swarm->damage_ns);
    tune_wide(tuning, OCTO_TUNE_LATENCY, &swarm->latency_base_ns);
    tune_wide(tuning, OCTO_TUNE_JITTER, &swarm->latency_jitter_ns);
    tune_wide(tuning, OCTO_TUNE_DELAY, &swarm->delay_ns);
    tune_wide(tuning, OCTO_TUNE_BANDWIDTH, &swarm->bandwidth_bytes);
    tune_wide(tuning, OCTO_TUNE_DISK_LATENCY, &swarm->disk_latency_ns);
    tune_wide(tuning, OCTO_TUNE_DISK_JITTER, &swarm->disk_jitter_ns);
    tune_wide(tuning, OCTO_TUNE_STALL, &swarm->disk_stall_ns);
    tune_wide(tuning, OCTO_TUNE_CLOCK_OFFSET, &swarm->clock_offset_ns);
    tune_wide(tuning, OCTO_TUNE_TIMEOUT, &swarm->timeout_ns);
    tune_wide(tuning, OCTO_TUNE_GIVE_UP, &swarm->give_up_ns);
    tune_small(tuning, OCTO_TUNE_CLIENTS, &swarm->client_count);
    tune_small(tuning, OCTO_TUNE_BURST, &swarm->burst_operations);
    tune_small(tuning, OCTO_TUNE_REDIS, &swarm->calls_ppm);
}

static void tune_workload(struct octo_workload *workload, const struct octo_sim_tuning *tuning)
{
    workload->mixed = tuning_has(tuning, OCTO_TUNE_READS);
    tune_small(tuning, OCTO_TUNE_READS, &workload->reads_ppm);
    tune_small(tuning, OCTO_TUNE_KEYS, &workload->keys);
    tune_small(tuning, OCTO_TUNE_VALUE_BYTES, &workload->value_bytes);
}

void tuning_apply(struct octo_world *world)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    tune_rates(&world->swarm, tuning);
    tune_times(&world->swarm, tuning);
    tune_workload(&world->swarm.workload, tuning);
    for (uint32_t i = 0; i < tuning->step_count; i++) { /* a clock step needs a wall clock */
        if (tuning->steps[i].action == OCTO_SIM_CLOCK)
            world->swarm.clockless = false;
    }
}
