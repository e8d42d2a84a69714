/* This draws the part of the swarm configuration that concerns Octo: the sizes and switches of the
 * kernels, leadership transfers, and the ways in which reads are served. */
#include "sim/machine_tests.h"
#include "sim/octo/replicas.h"
#include "sim/plan/vocabulary.h"

#define TURN_MAX_NS   200000u
#define GUARD_OFF_PPM 62500u
#define SECTORS_PER_ENTRY                                                   \
    3u /* An entry needs its own, its marker's, and some for long commands. \
        */

#define USUAL_ELECTION_NS (150 * OCTO_MS) /* This is the timeout of octo_config_small. */

#define OVERLOAD_OPERATIONS 1000u

#define LIBRARY_PPM        200000u
#define SECOND_MACHINE_PPM 500000u /* of the runs with the library */
#define FREEZES_ONE_IN     4u      /* of those: the key-value store freezes in all other runs */

#define LEADERSHIP_PPM  300000u
#define EACH_LEAST_NS   (200 * OCTO_MS)
#define EACH_MOST_NS    (2 * OCTO_SECOND)
#define DRIFT_LEAST_PPM 1000u
#define NEAR_READS_PPM  300000u

/* These are details of DRAWING decisions, beside those of sim/faults/swarm.c and limits.c. */
enum {
    ITEM_SMALL_MESSAGES = 39,
    ITEM_APPEND_ENTRIES = 40,
    ITEM_SHORT_PIPELINE = 41,
    ITEM_INFLIGHT = 42,
    ITEM_BATCHES = 49,
    ITEM_SEGMENT = 50,
    ITEM_SNAPSHOT = 51,
    ITEM_KEEP = 52,
    ITEM_LIBRARY = 111,
    ITEM_OVERLOAD = 127,
};

/* The numbers of the sizes that a plan can set. */
enum {
    SIZE_SNAPSHOT_ENTRIES,
    SIZE_KEEP_ENTRIES,
    SIZE_SEGMENT_SECTORS,
    SIZE_APPEND_ENTRIES,
    SIZE_INFLIGHT
};

/* Servers have the production switches and sector size, so only their sizes are drawn here. */
static bool runs_servers(const struct octo_world *world)
{
    return world->engine == &octo_engine_server;
}

/* Small segments roll over and are recycled within a run; snapshots are taken again and again. Real
 * hosts have sectors of 4096 bytes; small ones make more of everything. */
static void draw_storage(struct octo_world *world)
{
    struct octo_config *config = &replicas_of(world)->config;

    config->batches_max = (uint32_t)swarm_between(world, ITEM_BATCHES, 1, config->batches_max);
    config->segment_bytes =
        (uint32_t)swarm_scaled(world, ITEM_SEGMENT, 32, 256) * config->sector_bytes;
    config->snapshot_entries = (uint32_t)swarm_scaled(world, ITEM_SNAPSHOT, 20, 400);
    config->log_keep_entries = (uint32_t)swarm_between(world, ITEM_KEEP, 0, 64);
    /* A fault, and no part of the swarm configuration: a plan over the calm base has small
     * sectors. */
    const struct octo_key key = {.purpose = OCTO_DECIDE_SECTOR};
    uint64_t bits;
    if (!runs_servers(world) && world_chance(world, &key, 125000, false, &bits))
        replicas_of(world)->sector_bytes = 4096;
    const struct octo_key chunk = {.purpose = OCTO_DECIDE_CHUNK};
    if (world_chance(world, &chunk, 250000, false, &bits))
        config->snapshot_chunk_bytes =
            (uint32_t)world_value_in(world, VALUE_SIZE, 512 << octo_range(bits, 4), 512, 8192);
}

#define SMALL_LOG_PPM     125000u
#define SMALL_LOG_SECTORS 28u /* of a segment, on top of the 4 that it has at least */

/* Small segments: batches are longer than one, some failures in a row leave one empty, nearly every
 * batch begins another, and memory (log_fit) and disk run full. A fault for the same reason. */
static void draw_small_log(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SMALL_LOG};
    uint64_t bits;

    if (!world_chance(world, &key, SMALL_LOG_PPM, false, &bits))
        return;
    const int64_t drawn = 4 + (int64_t)octo_range(octo_mix(bits), SMALL_LOG_SECTORS);
    const int64_t sectors = world_value_in(world, VALUE_SECTORS, drawn, 4, 3 + SMALL_LOG_SECTORS);
    replicas_of(world)->config.segment_bytes =
        (uint32_t)sectors * replicas_of(world)->config.sector_bytes;
}

#define SNAPSHOT_WRITE_BYTES 32768u

/* Hosts that bring all that has come before their nodes send and write, as octod does, and whose
 * nodes write snapshots by the megabyte. A fault for the same reason. */
static void draw_turn(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_TURN};
    uint64_t bits;

    replicas_of(world)->config.gathers = world_chance(world, &key, 250000, false, &bits);
    if (!replicas_of(world)->config.gathers)
        return;
    replicas_of(world)->config.snapshot_write_bytes = SNAPSHOT_WRITE_BYTES;
    replicas_of(world)->config.batches_overlap = true;
    const int64_t drawn = 1 + (int64_t)octo_range(octo_mix(bits), TURN_MAX_NS);
    replicas_of(world)->turn_ns =
        (octo_time_ns)world_value_in(world, VALUE_DELAY, drawn, 1, TURN_MAX_NS);
}

/* Some hosts run without what spares a cluster its needless elections. Nothing may be lost by that;
 * but a leader may be deposed at any time, and one that is cut off stays, so that a permanent-fault
 * phase, which is about being served, goes without this. Faults for the same reason. */
static void draw_guards(struct octo_world *world)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;
    const bool drawn = world->options.faults == OCTO_SIM_FAULTS_SWARM && !world->permanent.drawn;
    const struct {
        enum octo_decision purpose;
        uint8_t wanted;
        bool *on;
    } guards[] = {
        {OCTO_DECIDE_NO_PRE_VOTE, tuning->pre_vote, &replicas_of(world)->config.pre_vote},
        {OCTO_DECIDE_NO_CHECK_QUORUM, tuning->check_quorum,
         &replicas_of(world)->config.check_quorum},
    };

    for (uint32_t i = 0; i < sizeof guards / sizeof guards[0]; i++) {
        const struct octo_key key = {.purpose = (uint8_t)guards[i].purpose};
        uint64_t bits;
        if (guards[i].wanted != OCTO_SIM_KIND_DRAWN)
            *guards[i].on = guards[i].wanted == OCTO_SIM_KIND_ON;
        else if (drawn)
            *guards[i].on = !world_chance(world, &key, GUARD_OFF_PPM, false, &bits);
    }
}

uint32_t replicas_unjudged(const struct octo_world *world)
{
    if (replicas_of(world)->config.pre_vote && replicas_of(world)->config.check_quorum)
        return 0;
    return 1u << OCTO_PROPERTY_AVAILABILITY | 1u << OCTO_PROPERTY_STEADY_LEAD;
}

/* Small limits make states that large ones pass over in one step: a log that is half brought up to
 * date, a window that is full. Limits only go down: the buffers were made for the usual ones. */
static void draw_limits(struct octo_world *world)
{
    struct octo_config *config = &replicas_of(world)->config;

    if (swarm_chance(world, ITEM_SMALL_MESSAGES, 250000))
        config->append_entries_max = (uint32_t)swarm_between(world, ITEM_APPEND_ENTRIES, 1, 4);
    if (swarm_chance(world, ITEM_SHORT_PIPELINE, 250000))
        config->inflight_max = (uint32_t)swarm_between(world, ITEM_INFLIGHT, 1, 3);
}

/* Small messages are so for the latencies that are drawn. One entry at a time over a way of 40 ms
 * would be twelve a second: sessions expire before their turn comes, and a run does not end. */
static void limits_grow(struct octo_world *world)
{
    const uint64_t least = world->swarm.latency_base_ns / SWARM_LATENCY_MAX_NS + 1;
    uint32_t *const most = &replicas_of(world)->config.append_entries_max;

    if (world->swarm.latency_base_ns > SWARM_LATENCY_MAX_NS)
        *most = (uint32_t)octo_max_u64(*most, least);
}

/* A bare kernel has no admission control. If entries wait in its log for longer than clients do,
 * the clients abandon them and append new ones, and some never hear an answer although every entry
 * commits. The window is therefore widened until the queue takes half of their patience. Servers
 * have such a rule of their own. */
static void window_fit(struct octo_world *world, const struct octo_config *usual)
{
    struct octo_config *const config = &replicas_of(world)->config;
    const struct octo_key key = {.purpose = OCTO_DECIDE_FEATURE, .detail = FEATURE_FITTED_WINDOW};
    const uint32_t needed = replicas_window(world);
    const uint64_t entries = octo_min_u64(
        (needed + config->inflight_max - 1) / config->inflight_max, usual->append_entries_max);
    uint64_t bits;

    if (config->append_entries_max < entries && world_chance(world, &key, 1000000, false, &bits))
        config->append_entries_max = (uint32_t)entries;
}

/* The seed decides, unless the scenario does. A runaway clock breaks any lease.
 * The permanent-fault phase of bare kernels also counts how often the leader changes. */
static bool injects(struct octo_world *world, enum octo_decision purpose, enum octo_tune tune,
                    uint64_t *bits)
{
    const struct octo_key key = {.purpose = (uint8_t)purpose};
    const bool allowed =
        !world->permanent.drawn || ((runs_servers(world) || purpose != OCTO_DECIDE_TRANSFERS) &&
                                    world->permanent.fault != OCTO_FAULT_CLOCK_RUNS_AWAY);

    return world->options.faults == OCTO_SIM_FAULTS_SWARM && allowed &&
           !tuning_has(&world->options.tuning, tune) &&
           world_chance(world, &key, LEADERSHIP_PPM, false, bits);
}

static void draw_leadership(struct octo_world *world)
{
    const uint64_t *values = world->options.tuning.values;
    struct octo_swarm *swarm = &world->swarm;
    uint64_t bits;

    replicas_of(world)->lead_asked_ns[LEAD_TRANSFERS] = values[OCTO_TUNE_TRANSFER_EACH];
    replicas_of(world)->lead_asked_ns[LEAD_CAMPAIGNS] = values[OCTO_TUNE_CAMPAIGN_EACH];
    replicas_of(world)->near_reads_ppm = (uint32_t)values[OCTO_TUNE_FOLLOWER_READS];
    if (injects(world, OCTO_DECIDE_TRANSFERS, OCTO_TUNE_TRANSFER_EACH, &bits)) {
        for (uint32_t what = LEAD_TRANSFERS; what <= LEAD_CAMPAIGNS; what++) {
            bits = octo_mix(bits);
            replicas_of(world)->lead_asked_ns[what] =
                world_value(world, what == LEAD_TRANSFERS ? VALUE_EVERY : VALUE_CAMPAIGN,
                            EACH_LEAST_NS + octo_range(bits, EACH_MOST_NS - EACH_LEAST_NS));
        }
    }
    if (injects(world, OCTO_DECIDE_LEASES, OCTO_TUNE_LEASE_DRIFT, &bits))
        replicas_of(world)->config.lease_drift_ppm =
            (uint32_t)octo_max_u64(swarm->clock_drift_ppm, DRIFT_LEAST_PPM);
    if (injects(world, OCTO_DECIDE_NEAR_READS, OCTO_TUNE_FOLLOWER_READS, &bits))
        replicas_of(world)->near_reads_ppm = NEAR_READS_PPM;
}

/* Each feature is drawn by itself, so that all pairs occur. Scenarios that tune a run have none. */
static bool feature_drawn(struct octo_world *world, enum feature feature, uint32_t one_in,
                          uint64_t *bits)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_FEATURE, .detail = (uint8_t)feature};

    if (!churn_usual(&world->options) || !world_chance(world, &key, 1000000 / one_in, false, bits))
        return false;
    *bits = octo_mix(*bits);
    replicas_of(world)->features |= 1u << feature;
    return true;
}

/* These test Octo itself, and would only slow down the tests of a user's state machine. */
static void draw_own_workloads(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const uint32_t third = world->options.operations / 3;
    uint64_t bits;

    (void)feature_drawn(world, FEATURE_OLD_CLUSTER, 8, &replicas->old_bits);
    (void)feature_drawn(world, FEATURE_BAD_RESTORES, 3, &bits);
    (void)feature_drawn(world, FEATURE_DRILLS, 2, &bits);
    if ((world->swarm.on[OCTO_FAULT_KILL] || world->swarm.on[OCTO_FAULT_POWER_LOSS]) &&
        !(world->permanent.drawn && world->permanent.fault == OCTO_FAULT_CLOCK_RUNS_AWAY) &&
        feature_drawn(world, FEATURE_HELD_ANSWERS, 2, &bits))
        replicas->near_reads_ppm = NEAR_READS_PPM;
    if (feature_drawn(world, FEATURE_ALL_COMMANDS, 3, &bits)) {
        world->swarm.sample = kv_workload_sample;
        replicas->kv_keys = 4u << bits % 8;
        replicas->kv_value_bytes = 32u << octo_range(bits, 6);
    }
    if (feature_drawn(world, FEATURE_READ_ONLY, 4, &bits)) {
        world->swarm.reads_from = (uint32_t)octo_range(bits, 2 * third + 1);
        world->swarm.reads_to = world->swarm.reads_from + third;
    }
    if (memchr(world->swarm.on, true, sizeof world->swarm.on) == NULL &&
        !world->swarm.members_change && feature_drawn(world, FEATURE_LOW_LATENCY, 3, &bits))
        latency_prepare(world, bits);
    if (runs_servers(world)) {
        (void)feature_drawn(world, FEATURE_DIALOGS, 3, &bits);
        return;
    }
    if (feature_drawn(world, FEATURE_EARLY_TIMERS, 3, &bits))
        replicas->early_timer_every = bits % 8 == 0 ? 1 : 4;
    if (feature_drawn(world, FEATURE_SHIPMENTS, 6, &bits))
        replicas->shipments = 8 + (uint32_t)octo_range(bits, 24);
    if (feature_drawn(world, FEATURE_NODE_REQUESTS, 12, &bits))
        replicas->node_requests = 500 + (uint32_t)octo_range(bits, 1500);
}

/* Throughput can be judged only in a long run in which nothing else happens, and which the log does
 * not limit. */
static bool overload_drawn(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);

    if (!runs_servers(world) || world->machine != &octo_machine_kv || octo_machine_tests() != NULL)
        return false;
    if ((world->options.tuning.engine_set & (SCENARIO_OVERLOAD | SCENARIO_BURST)) != 0) {
        if ((world->options.tuning.engine_set & SCENARIO_BURST) != 0)
            replicas->features |= 1u << FEATURE_BURST;
        replicas->overload_bits = swarm_bits(world, ITEM_OVERLOAD, 0);
        return true;
    }
    return memchr(world->swarm.on, true, sizeof world->swarm.on) == NULL &&
           replicas->config.segment_bytes >= 32 * replicas->config.sector_bytes &&
           !world->permanent.drawn && !world->fault_free.drawn && world->swarm.founders >= 3 &&
           world->options.operations >= OVERLOAD_OPERATIONS &&
           (feature_drawn(world, FEATURE_OVERLOAD, 3, &replicas->overload_bits) ||
            feature_drawn(world, FEATURE_BURST, 3, &replicas->overload_bits));
}

bool replicas_library_drawn(struct octo_world *world)
{
    return swarm_chance(world, ITEM_LIBRARY, LIBRARY_PPM);
}

/* Every seed that can has FEATURE_WHOLE_CONTEXT and FEATURE_OWN_RECOVERY, but a plan has them only
 * if it says so. */
static void draw_machine(struct octo_world *world)
{
    struct octo_key key = {.purpose = OCTO_DECIDE_FEATURE, .detail = FEATURE_SECOND_MACHINE};
    uint64_t bits;

    if (world->machine == &octo_machine_kv) {
        if (octo_machine_tests() != NULL || !churn_usual(&world->options) ||
            !world_chance(world, &key, replicas_library_drawn(world) ? SECOND_MACHINE_PPM : 0,
                          false, &bits))
            return;
        replicas_of(world)->features |= 1u << FEATURE_SECOND_MACHINE;
        world->machine = &second_machine;
        key.detail = FEATURE_WHOLE_CONTEXT;
        if (world_chance(world, &key, 1000000, false, &bits)) {
            replicas_of(world)->features |= 1u << FEATURE_WHOLE_CONTEXT;
            world->machine = &context_machines[octo_mix(bits) % FREEZES_ONE_IN == 0];
        }
    }
    key.detail = FEATURE_OWN_RECOVERY;
    if (world->machine->snapshot != NULL && world->machine->restore != NULL &&
        world_chance(world, &key, 1000000, false, &bits))
        replicas_of(world)->features |= 1u << FEATURE_OWN_RECOVERY;
}

/* A read waits at a server that is behind only if followers serve reads. */
static void draw_install_waits(struct octo_world *world)
{
    uint64_t bits;

    if (feature_drawn(world, FEATURE_INSTALL_WAITS, runs_servers(world) ? 2 : 1, &bits) &&
        runs_servers(world) && !world->permanent.drawn)
        replicas_of(world)->near_reads_ppm = NEAR_READS_PPM;
}

static void draw_features(struct octo_world *world)
{
    uint64_t bits;

    (void)feature_drawn(world, FEATURE_STRICT, 1, &replicas_of(world)->strict.bits);
    if (overload_drawn(world)) {
        replicas_of(world)->features |= 1u << FEATURE_OVERLOAD;
        return;
    }
    if (world->swarm.on[OCTO_FAULT_DISK_STALL] &&
        feature_drawn(world, FEATURE_SLOW_INSTALLS, 2, &bits))
        replicas_of(world)->load_stall_ns =
            USUAL_ELECTION_NS + octo_range(bits, 5 * USUAL_ELECTION_NS);
    draw_install_waits(world);
    if (feature_drawn(world, FEATURE_AIMED, 2, &bits))
        moments_draw(world, bits);
    world->swarm.nearly_full = world->swarm.on[OCTO_FAULT_DISK_FULL] &&
                               feature_drawn(world, FEATURE_NEARLY_FULL, 3, &bits);
    if (runs_servers(world))
        draw_machine(world);
    if (world->machine == &octo_machine_kv && octo_machine_tests() == NULL)
        draw_own_workloads(world);
    /* The bounds of a run with low latency assume that all nodes serve reads in the same way. */
    if (runs_servers(world) && !feature_on(world, FEATURE_LOW_LATENCY))
        (void)feature_drawn(world, FEATURE_VARIED_SETTINGS, 4, &bits);
}

/* ---- Scenario settings ----------------------------------------------------------------------- */

bool engine_tuning_ok(const struct octo_sim_tuning *tuning)
{
    octo_time_ns election_ns = USUAL_ELECTION_NS;

    tune_wide(tuning, OCTO_TUNE_ELECTION_TIMEOUT, &election_ns);
    if (tuning_has(tuning, OCTO_TUNE_HEARTBEAT) &&
        3 * tuning->values[OCTO_TUNE_HEARTBEAT] >= election_ns)
        return false;
    return tuning->pre_vote <= OCTO_SIM_KIND_OFF && tuning->check_quorum <= OCTO_SIM_KIND_OFF &&
           (uint32_t)tuning->rot_target <= OCTO_SIM_ROT_SNAPSHOT;
}

/* Sectors are larger, and the segments with them: they hold as many batches as ever. */
static void sectors_grow(struct octo_config *config, uint32_t sector_bytes)
{
    uint32_t sector = config->sector_bytes;

    while (2 * sector <= sector_bytes)
        sector *= 2;
    config->segment_bytes = config->segment_bytes / config->sector_bytes * sector;
    config->sector_bytes = sector;
}

/* A log's segments can hold all that memory can: a node that has run out of them has not merely
 * failed to commit. */
static void log_fit(struct octo_config *config)
{
    const uint64_t sectors = config->segments_max * (config->segment_bytes / config->sector_bytes);
    const uint32_t entry_bytes = config->log_bytes_max / config->log_entries_max;

    config->log_entries_max =
        (uint32_t)octo_min_u64(config->log_entries_max, sectors / SECTORS_PER_ENTRY);
    config->log_bytes_max = entry_bytes * config->log_entries_max;
    config->log_keep_entries =
        (uint32_t)octo_min_u64(config->log_keep_entries, config->log_entries_max - 1);
}

/* A heartbeat is a fifth of the time-out, unless it is given: as in the usual configuration. */
static void tune_consensus(struct octo_config *config, const struct octo_sim_tuning *tuning)
{
    tune_wide(tuning, OCTO_TUNE_ELECTION_TIMEOUT, &config->election_timeout_ns);
    if (tuning_has(tuning, OCTO_TUNE_ELECTION_TIMEOUT))
        config->heartbeat_ns = config->election_timeout_ns / 5;
    tune_wide(tuning, OCTO_TUNE_HEARTBEAT, &config->heartbeat_ns);
}

/* These are the sizes that decide how many operations a bug needs. Their upper limits are those of
 * the swarm configuration. */
static void sizes_plan(struct octo_world *world, const struct octo_config *usual)
{
    struct octo_config *config = &replicas_of(world)->config;
    const uint32_t drawn_sectors = config->segment_bytes / config->sector_bytes;
    uint32_t sectors = drawn_sectors;
    const struct {
        uint32_t *value;
        uint32_t least, most;
    } sizes[] = {
        [SIZE_SNAPSHOT_ENTRIES] = {&config->snapshot_entries, 1, usual->snapshot_entries},
        [SIZE_KEEP_ENTRIES] = {&config->log_keep_entries, 0, usual->log_keep_entries},
        [SIZE_SEGMENT_SECTORS] = {&sectors, 4, 256},
        [SIZE_APPEND_ENTRIES] = {&config->append_entries_max, 1, usual->append_entries_max},
        [SIZE_INFLIGHT] = {&config->inflight_max, 1, usual->inflight_max},
    };

    for (uint32_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++)
        *sizes[i].value = (uint32_t)plan_setting(world, (uint8_t)(PLAN_SETTING_BUILT_IN + i),
                                                 *sizes[i].value, sizes[i].least, sizes[i].most);
    if (sectors != drawn_sectors)
        config->segment_bytes = sectors * config->sector_bytes;
}

const char *vocabulary_size(uint32_t size)
{
    static const char *const names[] = {
        [SIZE_SNAPSHOT_ENTRIES] = "snapshot-entries",
        [SIZE_KEEP_ENTRIES] = "keep-entries",
        [SIZE_SEGMENT_SECTORS] = "segment-sectors",
        [SIZE_APPEND_ENTRIES] = "append-entries",
        [SIZE_INFLIGHT] = "inflight",
    };

    return size < sizeof names / sizeof names[0] ? names[size] : NULL;
}

static void tune_replicas(struct octo_replicas *replicas, const struct octo_sim_tuning *tuning)
{
    struct octo_config *config = &replicas->config;

    tune_consensus(config, tuning);
    tune_small(tuning, OCTO_TUNE_SHIPMENTS, &replicas->shipments);
    tune_small(tuning, OCTO_TUNE_NODE_REQUESTS, &replicas->node_requests);
    tune_small(tuning, OCTO_TUNE_SNAPSHOT_ASKS, &replicas->snapshot_asks_ppm);
    tune_small(tuning, OCTO_TUNE_LEASE_DRIFT, &config->lease_drift_ppm);
    tune_small(tuning, OCTO_TUNE_SNAPSHOT_ENTRIES, &config->snapshot_entries);
    tune_small(tuning, OCTO_TUNE_KEEP_ENTRIES, &config->log_keep_entries);
    tune_small(tuning, OCTO_TUNE_CHUNK_BYTES, &config->snapshot_chunk_bytes);
    tune_small(tuning, OCTO_TUNE_SEGMENT_BYTES, &config->segment_bytes);
    tune_small(tuning, OCTO_TUNE_SECTOR_BYTES, &replicas->sector_bytes);
    sectors_grow(config, replicas->sector_bytes);
}

void replicas_draw(struct octo_world *world)
{
    struct octo_replicas *replicas = replicas_of(world);
    struct octo_swarm *swarm = &world->swarm;
    const struct octo_config usual = replicas->config;

    churn_draw(world);
    swarm->founders = churn_voters(world);
    swarm->members_change = churn_on(world) && !runs_servers(world);
    swarm_draw_faults(world);
    uint64_t bits;
    if (feature_drawn(world, FEATURE_INTACT_DISKS, 4, &bits))
        repairs_spare_disks(world);
    if (world->options.faults != OCTO_SIM_FAULTS_ALL) {
        draw_limits(world);
        draw_storage(world);
        draw_small_log(world);
        if (!runs_servers(world))
            draw_turn(world);
    }
    if (runs_servers(world))
        replicas->sector_bytes = 4096;
    swarm_draw_load(world);
    tune_replicas(replicas, &world->options.tuning);
    sizes_plan(world, &usual);
    log_fit(&replicas->config);
    tune_small(&world->options.tuning, OCTO_TUNE_READ_INDEX, &swarm->read_ppm);
    limits_grow(world);
    if (!runs_servers(world))
        window_fit(world, &usual);
    /* A client that crashes comes back with another session, which the table would not hold. */
    if (swarm->client_count >= replicas->config.sessions_max) {
        swarm->on[OCTO_FAULT_CLIENT_CRASH] = false;
        swarm->client_crash_ppm = 0;
    }
    if (!runs_servers(world))
        space_draw(world);
    swarm_draw_phases(world);
    if (!runs_servers(world))
        draw_guards(world);
    draw_leadership(world);
    draw_features(world);
    replicas_of(world)->rules_skipped =
        churn_usual(&world->options) && !feature_on(world, FEATURE_DRILLS);
}
