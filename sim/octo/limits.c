/* Sessions that the cluster opens and forgets again, and nodes that begin with little room: an
 * operator restarts them with more, one after the other, until the limits in force rise.
 *
 * All are formatted alike, unless a scenario sets them apart: then each has room of its own, and
 * the log says which limits hold. */
#include "sim/world/world.h"

#define IDLE_LEAST_NS (100 * OCTO_MS)
#define IDLE_MOST_NS  (10 * OCTO_SECOND)
#define RESTART_NS    (50 * OCTO_MS)  /* how long a node is down for it */
#define EACH_NS       (400 * OCTO_MS) /* from one node to the next */

#define ROOM_PPM 300000u

/* Details of DRAWING, as those of drawing.c. */
enum { ITEM_OPENS = 64, ITEM_OPENS_RATE = 65, ITEM_SESSION_IDLE = 66, ITEM_ROOM_APART = 67 };

static uint64_t draw(struct octo_world *world, uint8_t item)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_DRAWING, .detail = item};

    return world_decide(world, &key);
}

static void draw_sessions(struct octo_world *world)
{
    struct octo_drawing *drawing = &world->drawing;
    const uint64_t bits = draw(world, ITEM_SESSION_IDLE);
    const bool all = world->options.faults == OCTO_SIM_FAULTS_ALL;

    if (all)
        drawing->open_ppm = 500000;
    else if (octo_strikes(draw(world, ITEM_OPENS), 750000))
        drawing->open_ppm = 100000 + (uint32_t)octo_range(draw(world, ITEM_OPENS_RATE), 900001);
    /* Short times deserve as much attention as long ones. */
    const octo_time_ns least = IDLE_LEAST_NS << octo_range(bits, 7);
    const octo_time_ns idle = octo_min_u64(least + octo_range(octo_mix(bits), least), IDLE_MOST_NS);
    world->config.session_idle_ns = idle - idle % OCTO_MS;
}

void room_draw(struct octo_world *world)
{
    struct octo_drawing *drawing = &world->drawing;
    const struct octo_key key = {.purpose = OCTO_DECIDE_ROOM};
    uint64_t bits;

    draw_sessions(world);
    drawing->limits = octo_limits_of(&world->config);
    if (tuning_has(&world->options.tuning, OCTO_TUNE_ROOM_APART)) {
        world->config.limits_from_log = true;
        drawing->limits = octo_limits_first(&world->config);
        drawing->room_from_ns = 2 * OCTO_SECOND;
        drawing->room_apart = draw(world, ITEM_ROOM_APART);
        return;
    }
    if (tuning_has(&world->options.tuning, OCTO_TUNE_RELEASE))
        return; /* the first release decides by the room that it has: all must have the same */
    if (!world_chance(world, &key, ROOM_PPM, false, &bits))
        return;
    const int64_t sessions = 4 + (int64_t)octo_range(bits, drawing->client_count + 12);
    const int64_t full = drawing->limits.result_bytes_max;
    const int64_t result = full - (int64_t)octo_range(octo_mix(bits), 2048);
    drawing->limits.sessions_max =
        (uint32_t)world_value_in(world, VALUE_SESSIONS, sessions, 4, world->config.sessions_max);
    drawing->limits.result_bytes_max =
        (uint32_t)world_value_in(world, VALUE_SIZE, result, full - 2047, full);
    drawing->limits.machine_memory_bytes /= 2;
    drawing->room_from_ns =
        world_value(world, VALUE_FOR, OCTO_SECOND / 2 + octo_range(octo_mix(~bits), OCTO_SECOND));
}

void room_begin(struct octo_world *world)
{
    const octo_time_ns from = world->drawing.room_from_ns;

    for (octo_node_id id = 1; from != 0 && id <= world->options.node_count; id++)
        world_at(world, from + id * EACH_NS, OCTO_ITEM_ROOM, id, 0);
}

/* Less than all by a part that is this node's own. */
static void config_apart(const struct octo_world *world, struct octo_config *config)
{
    const uint64_t most = world->options.tuning.values[OCTO_TUNE_ROOM_APART];
    const uint64_t bits = octo_mix(world->drawing.room_apart + config->node_id);
    const uint64_t part = 1000000 - octo_range(bits, most + 1);

    config->sessions_max = (uint32_t)(config->sessions_max * part / 1000000);
    config->result_bytes_max = (uint32_t)(config->result_bytes_max * part / 1000000);
    config->machine_memory_bytes =
        (uint32_t)(config->machine_memory_bytes * part / 1000000 / 64 * 64);
}

struct octo_config room_config(const struct octo_world *world, octo_node_id id)
{
    const struct octo_drawing *drawing = &world->drawing;
    struct octo_config config = world->config;

    config.node_id = drawing->ids[id];
    config.node_count = id <= churn_voters(world) ? churn_voters(world) : 0; /* it joins */
    if (tuning_has(&world->options.tuning, OCTO_TUNE_PRIORITIES))
        config.priority = (id - 1) % (uint32_t)world->options.tuning.values[OCTO_TUNE_PRIORITIES];
    const bool begins = world->now < drawing->room_from_ns || !world->hosts[id].formatted;
    if (begins && config.limits_from_log) {
        config_apart(world, &config);
    } else if (begins) { /* all are formatted alike, however late */
        config.sessions_max = drawing->limits.sessions_max;
        config.result_bytes_max = drawing->limits.result_bytes_max;
        config.machine_memory_bytes = drawing->limits.machine_memory_bytes;
    }
    return config;
}

/* The last one is restarted, starts, and a leader says so in the log. */
bool room_rises(const struct octo_world *world)
{
    const octo_time_ns from = world->drawing.room_from_ns;

    return from != 0 && !world_healed(world) &&
           world->now < from + (world->options.node_count + 2) * EACH_NS;
}

void room_item(struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *host = &world->hosts[id];

    if (world->lull.on) {
        world_at(world, world->now + EACH_NS, OCTO_ITEM_ROOM, id, 0);
        return;
    }
    if (!host->up || !host->formatted || world_healed(world))
        return;
    if (host->roomy)
        return;
    host_end(world, id, false);
    world_at(world, world->now + RESTART_NS, OCTO_ITEM_START, id, host->incarnation);
}

bool room_halted(struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    struct octo_limits limits;

    if (reason != OCTO_ERR_ROOM_SESSIONS && reason != OCTO_ERR_ROOM_RESULTS &&
        reason != OCTO_ERR_ROOM_MEMORY)
        return false;
    /* Others said what holds before it came: it gets room, and returns. */
    if (world->config.limits_from_log || churn_on(world))
        return true;
    octo_node_limits(world->hosts[id].node, &limits);
    octo_oracles_break(world->oracles, OCTO_PROPERTY_BOUNDED, world->events,
                       "n%u halts, although its room never fell: %s (sessions %u, result bytes %u, "
                       "machine bytes %u)",
                       id, octo_err_text(reason), limits.sessions_max, limits.result_bytes_max,
                       limits.machine_memory_bytes);
    world->over = true;
    return true;
}
