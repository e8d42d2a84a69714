/* A link, a disk or a processor limits the cluster to some dozens of writes in a request timeout.
 * First a few clients, which suffice to saturate it, measure that peak. Then 50 times as many write
 * without a pause. The cluster must still acknowledge 80 % of the peak, and serve every client. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/state.h"

#define TIMEOUTS        5u  /* The request timeout is this many election timeouts, */
#define BURST_TIMEOUTS  12u /* or this many in a run with bursts. */
#define FACTOR          50u
#define CLIENTS         100u
#define VALUE_BYTES     400u
#define WARM_UP         10u /* This many acknowledgements precede the measurement of the peak. */
#define PEAK_WRITES     60u
#define FLOOD_TIMEOUTS  2u /* One write of each client takes this many request timeouts. */
#define PERCENT_MIN     80u
#define ENTRY_EXTRA     100u           /* A message or a record adds about this to a value. */
#define FAST_NS         (OCTO_MS / 10) /* Messages and disk operations take about this long. */
#define TURNS           4u /* A client is starved if the others have had this many turns each. */
#define TURNS_BY_CHANCE 20u
#define SHARE_LEAST     5u /* A node gets at least this part of an equal share. */
#define KEYS            2u /* A snapshot of many would keep a slow disk busy for an election timeout. */

enum limit { LIMIT_LINK, LIMIT_DISK, LIMIT_CPU, LIMITS };
enum placement { AT_LEADER, AT_FOLLOWER, AT_ALL, PLACEMENTS };

static const char *const LIMIT_NAMES[LIMITS] = {"links", "disks", "processors"};

static struct overload *overload_of(const struct octo_world *world)
{
    return &servers_of(world)->overload;
}

octo_time_ns overload_timeout_ns(const struct octo_world *world)
{
    return (feature_on(world, FEATURE_BURST) ? BURST_TIMEOUTS : TIMEOUTS) *
           replicas_of(world)->config.election_timeout_ns;
}

bool overload_disturbed(const struct octo_world *world)
{
    return memchr(world->swarm.on, true, sizeof world->swarm.on) != NULL ||
           world->options.tuning.step_count != 0;
}

/* ---- The configuration ----------------------------------------------------------------------- */

/* All writes cost the same, so that short phases can be compared. */
static bool write_sample(const struct octo_world *world, uint64_t random, struct octo_buffer *out)
{
    const uint8_t key[] = {'k', 'e', 'y', (uint8_t)('a' + random % KEYS)};
    uint8_t value[VALUE_BYTES];

    (void)world;
    for (uint32_t i = 0; i < VALUE_BYTES; i++)
        value[i] = (uint8_t)('a' + (random >> i % 16 * 4 & 15));
    const struct octo_kv_command command = {.op = OCTO_KV_SET,
                                            .key = key,
                                            .key_size = sizeof key,
                                            .value = value,
                                            .value_size = VALUE_BYTES};
    return octo_kv_encode(&command, out) == OCTO_ERR_OK;
}

/* The other limits that a seed selects would hide the one that is tested. */
static void sizes_restore(struct octo_config *config)
{
    struct octo_config usual;

    octo_config_small(&usual, config->cluster_id, 1, config->node_count, 0);
    config->append_entries_max = usual.append_entries_max;
    config->inflight_max = usual.inflight_max;
    config->batches_max = usual.batches_max;
    config->snapshot_entries = usual.snapshot_entries;
    config->log_keep_entries = usual.log_keep_entries;
}

void overload_configure(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct octo_swarm *const swarm = &world->swarm;
    struct overload *const overload = overload_of(world);

    /* A default seed has operations for only some 200 writes, each of which takes a tenth of an
     * election timeout. The initial windows of five nodes, or one batch on a disk or a processor,
     * would decide such a short measurement. */
    const bool brief = churn_usual(&world->options) || feature_on(world, FEATURE_BURST);
    overload->limit = brief ? LIMIT_LINK : (uint8_t)(replicas->overload_bits % LIMITS);
    overload->placement =
        (uint8_t)(replicas->overload_bits / LIMITS % (brief ? AT_ALL : PLACEMENTS));
    if (!tuning_has(&world->options.tuning, OCTO_TUNE_CLIENTS))
        swarm->client_count = CLIENTS;
    const uint64_t per_second =
        1 + swarm->client_count * OCTO_SECOND / (FLOOD_TIMEOUTS * overload_timeout_ns(world));
    swarm->sample = write_sample;
    swarm->calls_ppm = swarm->read_ppm = 0;
    swarm->burst_ns = swarm->burst_operations = 0;
    swarm->think_ns = OCTO_MS;
    swarm->latency_base_ns = swarm->latency_jitter_ns = FAST_NS;
    swarm->disk_latency_ns = swarm->disk_jitter_ns = FAST_NS;
    memset(replicas->lead_asked_ns, 0, sizeof replicas->lead_asked_ns);
    sizes_restore(&replicas->config);
    if (feature_on(world, FEATURE_BURST)) {
        burst_configure(world);
        return;
    }
    swarm->faults_end_ns += world->options.operations * OCTO_SECOND / per_second;
    if (overload->limit == LIMIT_LINK)
        swarm->bandwidth_bytes = per_second * (VALUE_BYTES + ENTRY_EXTRA);
    else if (overload->limit == LIMIT_DISK) /* The log has two copies. */
        replicas->disk_bandwidth = 2 * per_second * (VALUE_BYTES + ENTRY_EXTRA);
    else
        replicas->apply_ns = OCTO_SECOND / per_second;
}

/* ---- The clients ----------------------------------------------------------------------------- */

bool overload_paces(const struct octo_world *world)
{
    return feature_on(world, FEATURE_OVERLOAD) && world->clients->script == NULL && !world->strict;
}

bool overload_holds(const struct octo_world *world, uint32_t number)
{
    if (feature_on(world, FEATURE_BURST))
        return burst_holds(world);
    if (overload_of(world)->flood_at != 0 || world->quiet)
        return false;
    return number * FACTOR >= world->clients->count || replicas_leader(world) == 0;
}

void overload_target(const struct octo_world *world, uint32_t number, octo_node_id *machine)
{
    const struct overload *overload = overload_of(world);
    const bool measures = overload->flood_at == 0 && !feature_on(world, FEATURE_BURST);
    const uint32_t step = measures || overload->placement == AT_LEADER ? 0
                          : overload->placement == AT_FOLLOWER         ? 1
                                                                       : number;
    const uint32_t founders = cluster_founders(world);
    const octo_node_id wanted = 1 + (replicas_leader(world) + founders - 1 + step) % founders;

    if (cluster_server(world, wanted) != NULL)
        *machine = wanted;
}

/* A client backs off after a refusal, which would otherwise use up the operations of the run. */
octo_time_ns overload_next_start(struct octo_world *world, uint32_t number, bool failed)
{
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_THINK);

    if (feature_on(world, FEATURE_BURST))
        return burst_next_start(world);
    return world->now + 1 + (failed ? client_delay(world, &key, overload_timeout_ns(world)) : 0);
}

/* ---- The verdict ----------------------------------------------------------------------------- */

static uint64_t rate_of(uint32_t acked, octo_time_ns span)
{
    return acked * OCTO_SECOND / octo_max_u64(span, 1);
}

/* Each node with clients needs a share, and must pass it around. The calls of the library have no
 * identity, so their turns come by chance. */
static void shares_judge(struct octo_world *world, octo_node_id machine)
{
    const struct overload *overload = overload_of(world);
    const uint32_t turns = cluster_speaks_redis(world) ? TURNS : TURNS_BY_CHANCE;
    uint32_t clients = 0, starved = 0, acked = 0;

    for (uint32_t number = 0; number < world->clients->count; number++) {
        if (world->clients->clients[number].target != machine)
            continue;
        clients++;
        starved += overload->served[number] == 0;
        acked += overload->served[number];
    }
    const bool neglected = overload->acked >= TURNS * world->clients->count &&
                           acked * SHARE_LEAST * cluster_founders(world) < overload->acked;
    if (starved != 0 && (neglected || acked >= turns * clients))
        world_break(world, OCTO_PROPERTY_AVAILABILITY,
                    "the %s are overloaded, and %u of %u clients of " SAY_NODE
                    " get none of %u writes",
                    LIMIT_NAMES[overload->limit], starved, clients, machine, overload->acked);
}

static void overload_judge(struct octo_world *world)
{
    const struct overload *overload = overload_of(world);
    const octo_time_ns apply_ns = replicas_of(world)->apply_ns;
    /* A processor idles while so few clients wait for their commits, but its limit is known. */
    const uint64_t peak =
        overload->limit == LIMIT_CPU
            ? rate_of(1, apply_ns)
            : rate_of(overload->peak.acked, overload->flood_at - overload->peak.began);
    const octo_time_ns took = world->now - overload->flood.began;
    const uint64_t flood = rate_of(overload->flood.acked, took);
    const octo_time_ns bound =
        overload->flood.acked * OCTO_SECOND * 100 / octo_max_u64(PERCENT_MIN * peak, 1);

    if (took > bound) {
        check_overdue(
            world, CHECK_OVERLOAD, OCTO_PROPERTY_AVAILABILITY, took, bound,
            "the %s allow %llu writes per second, but %u clients get %llu, and %u outcomes "
            "are unknown",
            LIMIT_NAMES[overload->limit], (unsigned long long)peak, world->clients->count,
            (unsigned long long)flood, overload->unknown);
        doubts_suspect(world); /* The writes are over, so no longer wait can follow. */
    }
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        shares_judge(world, machine);
}

void overload_ended(struct octo_world *world, uint32_t number, enum octo_fate outcome)
{
    struct overload *const overload = overload_of(world);
    const bool acked = outcome == OCTO_FATE_DONE;

    if (feature_on(world, FEATURE_BURST)) {
        burst_ended(world, number, outcome);
        return;
    }
    if (overload->flood_at == 0) {
        overload->peak.acked += acked && overload->peak.began != 0;
        if (overload->peak.began == 0 && world->clients->acked >= WARM_UP)
            overload->peak.began = world->now;
        if (overload->peak.acked < PEAK_WRITES)
            return;
        overload->flood_at = world->now;
        /* Every client opens a session first, which costs a write that is not counted. */
        overload->flood.began = world->now + overload_timeout_ns(world);
        return;
    }
    overload->served[number] += acked;
    overload->acked += acked;
    overload->unknown += outcome == OCTO_FATE_UNKNOWN;
    overload->flood.acked += acked && world->now > overload->flood.began;
    if (overload->judged || world->clients->begun < world->options.operations)
        return;
    overload->judged = true;
    /* A scenario may add faults, or have too few operations for a measurement. */
    if (overload_disturbed(world) ||
        world->now < overload->flood.began + FLOOD_TIMEOUTS * overload_timeout_ns(world)) {
        case_not_judged(world, CHECK_OVERLOAD);
        return;
    }
    case_judged(world, CHECK_OVERLOAD);
    overload_judge(world);
}
