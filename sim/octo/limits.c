/* Sessions that the cluster opens and forgets again, and nodes that begin with little room: an
 * operator restarts them with more, one after the other, until the limits in force rise.
 *
 * All are formatted alike, unless a scenario sets them apart: then each has room of its own, and
 * the log says which limits hold. */
#include "sim/octo/replicas.h"

#define IDLE_LEAST_NS (100 * OCTO_MS)
#define IDLE_MOST_NS  (10 * OCTO_SECOND)

#define SPACE_PPM 300000u

/* Details of DRAWING, as those of sim/faults/swarm.c. */
enum { ITEM_OPENS = 64, ITEM_OPENS_RATE = 65, ITEM_SESSION_IDLE = 66, ITEM_ROOM_APART = 67 };

static void draw_sessions(struct octo_world *world)
{
    const uint64_t bits = swarm_bits(world, ITEM_SESSION_IDLE, 0);
    const bool all = world->options.faults == OCTO_SIM_FAULTS_ALL;

    if (all)
        replicas_of(world)->open_ppm = 500000;
    else if (octo_strikes(swarm_bits(world, ITEM_OPENS, 0), 750000))
        replicas_of(world)->open_ppm =
            100000 + (uint32_t)octo_range(swarm_bits(world, ITEM_OPENS_RATE, 0), 900001);
    /* Short times deserve as much attention as long ones. */
    const octo_time_ns least = IDLE_LEAST_NS << octo_range(bits, 7);
    const octo_time_ns idle = octo_min_u64(least + octo_range(octo_mix(bits), least), IDLE_MOST_NS);
    replicas_of(world)->config.session_idle_ns = idle - idle % OCTO_MS;
}

void space_draw(struct octo_world *world)
{
    struct octo_swarm *swarm = &world->swarm;
    const struct octo_key key = {.purpose = OCTO_DECIDE_ROOM};
    uint64_t bits;

    draw_sessions(world);
    replicas_of(world)->limits = octo_limits_of(&replicas_of(world)->config);
    if (tuning_has(&world->options.tuning, OCTO_TUNE_ROOM_APART)) {
        replicas_of(world)->config.limits_from_log = true;
        replicas_of(world)->limits = octo_limits_first(&replicas_of(world)->config);
        replicas_of(world)->space_from_ns = 2 * OCTO_SECOND;
        replicas_of(world)->room_apart = swarm_bits(world, ITEM_ROOM_APART, 0);
        return;
    }
    if (tuning_has(&world->options.tuning, OCTO_TUNE_SESSIONS))
        return; /* The table has the scenario's size from the start. */
    if (world->options.tuning.most_marks[OCTO_MARK_ELECTION_WON] != 0)
        return; /* Nodes restart to get more capacity, which would cause an election. */
    if (!world_chance(world, &key, SPACE_PPM, false, &bits))
        return;
    const int64_t sessions = 4 + (int64_t)octo_range(bits, swarm->client_count + 12);
    const int64_t full = replicas_of(world)->limits.result_bytes_max;
    const int64_t result = full - (int64_t)octo_range(octo_mix(bits), 2048);
    replicas_of(world)->limits.sessions_max = (uint32_t)world_value_in(
        world, VALUE_SESSIONS, sessions, 4, replicas_of(world)->config.sessions_max);
    replicas_of(world)->limits.result_bytes_max =
        (uint32_t)world_value_in(world, VALUE_SIZE, result, full - 2047, full);
    replicas_of(world)->limits.machine_memory_bytes /= 2;
    replicas_of(world)->space_from_ns =
        world_value(world, VALUE_FOR, OCTO_SECOND / 2 + octo_range(octo_mix(~bits), OCTO_SECOND));
}

bool space_halted(struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    struct octo_limits limits;

    if (reason != OCTO_ERR_ROOM_SESSIONS && reason != OCTO_ERR_ROOM_RESULTS &&
        reason != OCTO_ERR_ROOM_MEMORY)
        return false;
    /* Others said what holds before it came: it gets room, and returns. A server's exit is
     * judged in sim/octo/server/operator/exits.c. */
    if ((replicas_of(world)->config.limits_from_log || churn_on(world)) &&
        (replicas_of(world)->nodes[id].reduced || replicas_of(world)->server != NULL))
        return true;
    octo_node_limits(replicas_of(world)->nodes[id].node, &limits);
    octo_oracles_break(
        replicas_of(world)->oracles, OCTO_PROPERTY_BOUNDED, world->events,
        ABOUT_DISK SAY_NODE
        " halts, although its room never fell: %s (sessions %u, result bytes %u, machine bytes %u)",
        id, octo_err_text(reason), limits.sessions_max, limits.result_bytes_max,
        limits.machine_memory_bytes);
    world->over = true;
    return true;
}
