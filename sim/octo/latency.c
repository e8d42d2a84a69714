/* This checks the latency of a cluster without faults. Work that waits for the next heartbeat by
 * mistake stays far below the bound of availability.c. It shows only if messages and disks are much
 * faster than any timer, and if no other client wakes the nodes up. */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"
#include "sim/workload/clients.h"

#define LATE_NS           (200 * LOW_LATENCY_NS)
#define CLIENTS_MAX       2u
#define ANSWERS_ENOUGH    50u
#define OPERATIONS_ENOUGH (4 * ANSWERS_ENOUGH) /* So many give enough reads or enough writes. */
#define LATE_SHARE \
    3u /* Elections, snapshots and the operator delay less than one answer in so many. */
#define LEASE_TIMEOUTS 3u /* The first leader has a lease after this many election timeouts. */

void latency_prepare(struct octo_world *world, uint64_t bits)
{
    struct octo_swarm *const swarm = &world->swarm;

    swarm->latency_base_ns = swarm->latency_jitter_ns = LOW_LATENCY_NS;
    swarm->disk_latency_ns = swarm->disk_jitter_ns = LOW_LATENCY_NS;
    swarm->client_count = 1 + (uint32_t)(bits % CLIENTS_MAX);
    swarm->think_ns = 1 + octo_range(bits, 4 * OCTO_MS);
    swarm->burst_ns = swarm->burst_operations = 0;
    replicas_of(world)->turn_ns = octo_min_u64(replicas_of(world)->turn_ns, LOW_LATENCY_NS);
}

void latency_answered(struct octo_world *world, uint32_t number)
{
    struct latencies *const latencies = &replicas_of(world)->latencies;
    const octo_time_ns asked = world->availability.waiters[number].asked;
    const bool reads = world->clients->clients[number].reads;

    latencies->answers[reads]++;
    if (latencies->first_at == 0)
        latencies->first_at = world->now;
    latencies->settled_reads +=
        reads && world->now > latencies->first_at + LEASE_TIMEOUTS * world->swarm.election_ns;
    latencies->late[reads] += asked != 0 && world->now - asked > LATE_NS;
}

/* A lease that is never granted costs each read only one round trip. */
static bool lease_judge(struct octo_world *world, const uint64_t probes[OCTO_MARK_COUNT])
{
    const struct octo_replicas *const replicas = replicas_of(world);

    if (replicas->config.lease_drift_ppm == 0 || world->elections != 1 ||
        replicas->latencies.settled_reads < ANSWERS_ENOUGH ||
        probes[OCTO_MARK_TRANSFER_BEGUN] + probes[OCTO_MARK_READ_FOLLOWED] +
                probes[OCTO_MARK_READ_LEASED] !=
            0 ||
        probes[OCTO_MARK_READ_SERVED] < ANSWERS_ENOUGH)
        return true;
    world_break(world, OCTO_PROPERTY_AVAILABILITY,
                ABOUT_READ "nothing failed, and no read used the lease");
    return false;
}

bool latency_judge(struct octo_world *world, const uint64_t probes[OCTO_MARK_COUNT])
{
    const struct latencies *const latencies = &replicas_of(world)->latencies;

    if (!feature_on(world, FEATURE_LOW_LATENCY))
        return true;
    if (world->options.operations >= OPERATIONS_ENOUGH)
        check_relied_on(world, CHECK_LATENCY);
    if (world->clients->count > CLIENTS_MAX) { /* A plan may have any number of clients. */
        case_not_judged(world, CHECK_LATENCY);
        return true;
    }
    for (uint32_t reads = 0; reads < 2; reads++) {
        const bool enough = latencies->answers[reads] >= ANSWERS_ENOUGH;
        (enough ? case_judged : case_not_judged)(world, CHECK_LATENCY);
        if (!enough || LATE_SHARE * latencies->late[reads] < latencies->answers[reads])
            continue;
        world_break(
            world, OCTO_PROPERTY_AVAILABILITY,
            "nothing failed, and %u of %u %s took more than %u us, while a message takes %u us",
            latencies->late[reads], latencies->answers[reads], reads ? "reads" : "writes",
            LATE_NS / 1000, LOW_LATENCY_NS / 1000);
        return false;
    }
    return lease_judge(world, probes);
}
