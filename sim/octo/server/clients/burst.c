/* The nodes are far apart, and nothing else limits them. Again and again, many clients send one
 * request each to the idle cluster at the same moment. That is several times what a node admits at
 * first, and all of it must be served. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/state.h"

#define VALUE_BYTES    160u /* Results of this size fill a window of reads. */
#define KEYS           2u
#define READ_EIGHTHS   7u  /* This share of the commands are reads, in the runs that have any. */
#define TRIP_LEAST     10u /* A message takes this many percent of an election timeout, */
#define TRIP_MOST      22u /* or up to this many. */
#define FIRST_TIMEOUTS 10u /* The first burst comes after this many election timeouts. */

/* These are bits of `overload_bits`. */
enum { WITH_READS = 1u << 8, FORGETS = 1u << 9 };

static bool run_has(const struct octo_world *world, uint64_t bit)
{
    return (replicas_of(world)->overload_bits & bit) != 0;
}

/* A node forgets its measurements after two request timeouts. */
static octo_time_ns period_ns(const struct octo_world *world)
{
    return overload_timeout_ns(world) * (run_has(world, FORGETS) ? 5 : 2) / 2;
}

static bool burst_sample(const struct octo_world *world, uint64_t random, struct octo_buffer *out)
{
    const uint8_t key[] = {'k', 'e', 'y', (uint8_t)('a' + random % KEYS)};
    const bool reads = run_has(world, WITH_READS) && octo_range(random, 8) < READ_EIGHTHS;
    uint8_t value[VALUE_BYTES];

    for (uint32_t i = 0; i < VALUE_BYTES; i++)
        value[i] = (uint8_t)('a' + (random >> i % 16 * 4 & 15));
    const struct octo_kv_command command = {.op = reads ? OCTO_KV_GET : OCTO_KV_SET,
                                            .key = key,
                                            .key_size = sizeof key,
                                            .value = reads ? NULL : value,
                                            .value_size = reads ? 0 : VALUE_BYTES};
    return octo_kv_encode(&command, out) == OCTO_ERR_OK;
}

void burst_configure(struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    struct octo_swarm *const swarm = &world->swarm;
    const uint64_t percent =
        TRIP_LEAST + octo_range(replicas->overload_bits, TRIP_MOST - TRIP_LEAST + 1);

    swarm->sample = burst_sample;
    swarm->read_ppm = 1000000;
    swarm->latency_base_ns = replicas->config.election_timeout_ns * percent / 100;
    swarm->faults_end_ns +=
        (2 + world->options.operations / swarm->client_count) * period_ns(world);
    swarm->heal_ns += period_ns(world) + 100 * swarm->latency_base_ns;
}

bool burst_holds(const struct octo_world *world)
{
    const octo_time_ns first = FIRST_TIMEOUTS * replicas_of(world)->config.election_timeout_ns;

    return !world->quiet && (world->now < first || replicas_leader(world) == 0);
}

octo_time_ns burst_next_start(const struct octo_world *world)
{
    const octo_time_ns period = period_ns(world);

    if (world->quiet || world->clients->begun >= world->options.operations)
        return world->now + 1;
    return (world->now / period + 1) * period;
}

void burst_ended(struct octo_world *world, uint32_t number, enum octo_fate outcome)
{
    const struct client *const client = &world->clients->clients[number];
    const octo_time_ns asked = client->give_up_at - world->swarm.give_up_ns;
    const octo_time_ns elected = replicas_of(world)->elections.elected;

    /* A scenario may add faults. At such distances, the first election may need several rounds. */
    if (overload_disturbed(world) || elected >= asked) {
        case_not_judged(world, CHECK_OVERLOAD);
        return;
    }
    case_judged(world, CHECK_OVERLOAD);
    if (outcome != OCTO_FATE_DONE)
        world_break(world, OCTO_PROPERTY_AVAILABILITY,
                    "%u clients send one request each to an idle cluster whose messages take %llu "
                    "ms, and " SAY_NODE " does not serve operation " SAY_OPERATION " (%s)",
                    world->clients->count,
                    (unsigned long long)(world->swarm.latency_base_ns / OCTO_MS), client->target,
                    client->operation,
                    outcome == OCTO_FATE_NONE ? "no reply" : octo_fate_word(outcome));
}
