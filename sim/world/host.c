/* Hosts: a node's life (boot, steps, crash, pause), its clock and its timer. */
#include "sim/octo/streams.h"
#include "sim/machine/guard.h"
#include "sim/octo/rpc.h"
#include "sim/octo/shipping.h"

#define CLOCK_START_NS OCTO_SECOND /* so that no clock begins at 0 or runs back below it */
#define PPM            1000000

#define CLOCK_OFFSET 1u /* a CLOCK decision's detail */
#define CLOCK_DRIFT  2u
#define CLOCK_STEP   3u

#define STEPS_PPM 60000u /* of a window: somebody sets the node's wall clock */

#define CHECK_EVERY 512u /* events: a node is walked as a whole */

#define PENDING_MAX 128u           /* disk operations of one node in flight */
#define HUNG_NS     (50 * OCTO_MS) /* until a disk that hangs is looked at again */

/* For whoever has changed how fast the clock goes. */
static void rate_follow(struct octo_host_node *host)
{
    host->clock_rate = (uint64_t)(PPM + host->clock_drift_ppm + host->clock_away_ppm);
    host->clock_rate_inverse = UINT64_MAX / octo_max_u64(host->clock_rate, 1);
    host->clock_plain_until = host->clock_away_ppm == 0 ? host->clock_rate_inverse : 0;
}

bool host_create(struct octo_world *world, octo_node_id id)
{
    struct octo_config config = world->config;
    config.node_id = id;
    struct octo_host_node *const host = &world->hosts[id];
    host->block_bytes =
        octo_max_u64(octo_node_bytes(&config), upgrade_release(world, id)->bytes(&config));
    host->block = octo_arena_alloc(&world->arena, host->block_bytes);
    host->disk = octo_simdisk_create(&world->arena, PENDING_MAX);
    host->world = world;
    host->id = id;
    rate_follow(host);
    host->disk_host = host_disk_host(host);
    host->deadline = OCTO_NEVER;
    host->wanted = OCTO_NEVER;
    return host->block != NULL && host->disk != NULL;
}

/* ---- Clocks ---------------------------------------------------------------------------------- */

/* What a clock that gains or loses ppm has gained in so much time: exact, and rounded down. In two
 * parts if the product is too large for one. */
static octo_time_ns gained(octo_time_ns passed, int64_t ppm)
{
    int64_t product;
    if (passed <= INT64_MAX && !__builtin_mul_overflow((int64_t)passed, ppm, &product)) {
        const uint64_t sign = product < 0 ? UINT64_MAX : 0; /* ~(~x / n) is x / n, rounded down */
        return ((uint64_t)product ^ sign) / PPM ^ sign;
    }
    const int64_t whole = (int64_t)(passed / PPM) * ppm;
    const int64_t part = (int64_t)(passed % PPM) * ppm;
    const int64_t part_down = part >= 0 ? part / PPM : -((-part + PPM - 1) / PPM);
    return (octo_time_ns)(whole + part_down);
}

/* A node's clock begins with an offset and gains or loses drift_ppm since the world began, so that
 * it never goes back while the drift stays. */
static inline octo_time_ns clock_now(const struct octo_world *world,
                                     const struct octo_host_node *host)
{
    const octo_time_ns start = CLOCK_START_NS + host->clock_offset_ns;

    if (world->now < host->clock_plain_until)
        return start + world->now * host->clock_rate / PPM;
    return start + world->now + gained(world->now, host->clock_drift_ppm) +
           gained(world->now - host->clock_away_since, host->clock_away_ppm);
}

octo_time_ns host_clock(const struct octo_world *world, octo_node_id id)
{
    return clock_now(world, &world->hosts[id]);
}

void host_clock_away(struct octo_world *world, octo_node_id id, int64_t ppm)
{
    struct octo_host_node *const host = &world->hosts[id];
    host->clock_offset_ns += gained(world->now - host->clock_away_since, host->clock_away_ppm);
    host->clock_away_since = world->now;
    host->clock_away_ppm = ppm;
    rate_follow(host);
}

/* A wall clock shows what the node's own does, and is set now and then, forwards or back. Bits in
 * the middle of their range say that it is not. */
__attribute__((noinline)) static void wall_step(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    const struct octo_drawing *const drawing = &world->drawing;

    if (!drawing->on[OCTO_FAULT_CLOCK_OFFSET]) {
        host->clock_window_end = OCTO_NEVER;
        return;
    }
    const uint64_t window = 1 + world->now / drawing->window_ns;
    host->clock_window_end = window * drawing->window_ns;
    if (world_calm(world))
        return;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLOCK,
                                 .detail = CLOCK_STEP,
                                 .actor = (uint8_t)id,
                                 .incarnation = host->incarnation,
                                 .identity = {window}};
    const uint64_t drawn = octo_range(world_decide(world, &key), PPM);
    const uint64_t half = STEPS_PPM / 2;
    const octo_time_ns unit = drawing->clock_offset_ns / half + 1;
    int64_t step = 0;
    if (drawn < half)
        step = -(int64_t)((half - drawn) * unit);
    else if (drawn >= PPM - half)
        step = (int64_t)((drawn - (PPM - half) + 1) * unit);
    const int64_t most = (int64_t)(half * unit);
    step = world_value_in(world, VALUE_STEP, step, -most, most);
    if (step == 0)
        return;
    host->clock_steps_ns += step;
    record_fault(world, OCTO_FAULT_CLOCK_OFFSET, id, 0, (uint64_t)step);
}

static octo_time_ns host_wall(struct octo_world *world, const struct octo_host_node *host,
                              octo_time_ns clock)
{
    if (world->drawing.clockless)
        return 0;
    if (world->now >= host->clock_window_end)
        wall_step(world, host->id);
    return WALL_START_NS + clock + (uint64_t)host->clock_steps_ns;
}

/* value / clock_rate, without a division: there is one every step. */
static uint64_t rate_divide(const struct octo_host_node *host, uint64_t value)
{
    const uint64_t rate = host->clock_rate;
    uint64_t quotient = (uint64_t)((octo_u128)value * host->clock_rate_inverse >> 64);
    while (value - quotient * rate >= rate) /* too low by 2 at most */
        quotient++;
    return quotient;
}

/* The virtual time at which the node's clock, which shows `clock` now, shows deadline: rounded up,
 * and at most a nanosecond or two off, which host_timer sees to. */
static inline octo_time_ns clock_to_virtual(const struct octo_world *world,
                                            struct octo_host_node *host, octo_time_ns clock,
                                            octo_time_ns deadline)
{
    const octo_time_ns left = deadline - clock;

    if (deadline <= clock)
        return world->now + 1; /* time goes on, whatever a node wants */
    if (left < UINT64_MAX / (2 * PPM))
        return world->now + rate_divide(host, left * PPM + host->clock_rate - 1);
    if (deadline == OCTO_NEVER)
        return OCTO_NEVER;
    octo_assert(host->clock_rate == PPM);
    return world->now + left;
}

octo_time_ns host_clock_reaches(struct octo_world *world, octo_node_id id, octo_time_ns deadline)
{
    return clock_to_virtual(world, &world->hosts[id], host_clock(world, id), deadline);
}

static void clock_draw(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    const struct octo_drawing *const drawing = &world->drawing;
    struct octo_key key = {
        .purpose = OCTO_DECIDE_CLOCK, .actor = (uint8_t)id, .incarnation = host->incarnation};

    host->clock_offset_ns = 0;
    host->clock_drift_ppm = 0;
    if (world_rests(world))
        return;
    if (drawing->on[OCTO_FAULT_CLOCK_OFFSET]) {
        key.detail = CLOCK_OFFSET;
        const uint64_t drawn = octo_range(world_decide(world, &key), drawing->clock_offset_ns + 1);
        host->clock_offset_ns = (octo_time_ns)world_value_in(world, VALUE_OFFSET, (int64_t)drawn, 0,
                                                             (int64_t)drawing->clock_offset_ns);
        record_fault(world, OCTO_FAULT_CLOCK_OFFSET, id, 0, host->clock_offset_ns);
    }
    if (drawing->on[OCTO_FAULT_CLOCK_DRIFT]) {
        key.detail = CLOCK_DRIFT;
        const uint64_t width = 2ull * drawing->clock_drift_ppm + 1;
        const int64_t most = drawing->clock_drift_ppm;
        const int64_t drawn = (int64_t)octo_range(world_decide(world, &key), width) - most;
        host->clock_drift_ppm = (int32_t)world_value_in(world, VALUE_DRIFT, drawn, -most, most);
        octo_assert(host->clock_drift_ppm > -PPM);
        record_fault(world, OCTO_FAULT_CLOCK_DRIFT, id, 0, (uint64_t)host->clock_drift_ppm);
    }
}

/* ---- The timer ------------------------------------------------------------------------------- */

/* One TIMER item is under way at a time. An earlier deadline replaces it; for a later one nothing
 * is done until it fires, which spares the queue most of the elections that never come. */
static void timer_arm(struct octo_world *world, struct octo_host_node *host, octo_time_ns wanted)
{
    host->wanted = wanted;
    if (wanted >= host->deadline)
        return;
    host->deadline = wanted;
    host->timer_generation++;
    world_at(world, wanted, OCTO_ITEM_TIMER, host->id, host->timer_generation);
}

static void timer_forget(struct octo_host_node *host)
{
    host->deadline = OCTO_NEVER;
    host->wanted = OCTO_NEVER;
    host->timer_generation++;
}

void host_timer(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    struct octo_host_node *const host = &world->hosts[id];
    if (!host->up || item->token != host->timer_generation)
        return;
    if (host_is_paused(world, id)) {
        world_put_off(world, host->paused_until, item);
        return;
    }
    const octo_time_ns wanted = host->wanted;
    host->deadline = OCTO_NEVER;
    if (wanted > world->now) {
        timer_arm(world, host, wanted);
        return;
    }
    host->wanted = OCTO_NEVER;
    struct octo_event event = {.kind = OCTO_EVENT_TIMER};
    host_step(world, id, &event);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static const uint8_t *image_sector(void *context, octo_node_id node, struct octo_file file,
                                   uint64_t sector)
{
    const struct octo_world *const world = context;
    return octo_simdisk_durable_sector(world->hosts[node].disk, file, sector);
}

OCTO_FLAT static void image_sectors(void *context, octo_node_id node, struct octo_file file,
                                    uint64_t first, uint32_t count, const uint8_t **bytes)
{
    const struct octo_world *const world = context;

    octo_simdisk_durable_sectors(world->hosts[node].disk, file, first, count, bytes);
}

static uint64_t image_next(void *context, octo_node_id node, struct octo_file file, uint64_t sector)
{
    const struct octo_world *const world = context;
    return octo_simdisk_durable_next(world->hosts[node].disk, file, sector);
}

static bool image_size(void *context, octo_node_id node, struct octo_file file, uint64_t *size)
{
    const struct octo_world *const world = context;
    return octo_simdisk_durable_size(world->hosts[node].disk, file, size);
}

static uint32_t image_files(void *context, octo_node_id node, uint8_t kind, uint32_t *numbers,
                            uint32_t count)
{
    const struct octo_world *const world = context;
    return octo_simdisk_files(world->hosts[node].disk, kind, numbers, count);
}

struct octo_images host_images(struct octo_world *world)
{
    return (struct octo_images){.context = world,
                                .sector = image_sector,
                                .size = image_size,
                                .files = image_files,
                                .next = image_next,
                                .sectors = image_sectors};
}

/* The oracles look before the effects are executed: what a step promises must be durable by then.
 */
static void host_observe(struct octo_world *world, const struct octo_host_node *host,
                         const struct octo_event *event)
{
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_ORACLES);
    const struct octo_observation observation = {
        .event = world->events,
        .time = world->now,
        .node_id = host->id,
        .incarnation = host->incarnation,
        .input = event,
        .effects = &world->effects,
        .node = host->node,
    };
    if (!octo_oracles_step(world->oracles, &observation, &world->images))
        world->over = true;
    world_share(world, share);
}

/* When the node gets its TIMER: when it wants it, or when the turn ends that event belongs to. */
static octo_time_ns timer_due(const struct octo_world *world, struct octo_host_node *host,
                              const struct octo_event *event)
{
    if (!world->config.gathers || event->kind == OCTO_EVENT_TIMER)
        return clock_to_virtual(world, host, event->now, world->effects.deadline);
    if (host->turn_ends <= world->now)
        host->turn_ends = world->now + world->drawing.turn_ns;
    return host->turn_ends;
}

void host_node_step(struct octo_host_node *host, struct octo_event *event)
{
    struct octo_world *const world = host->world;
    octo_assert(host->up);
    event->now = clock_now(world, host);
    event->wall = host_wall(world, host, event->now);
    world->events++;

    const enum octo_sim_share share = world_share(world, OCTO_SHARE_KERNEL);
    guard_node(host->id);
    host->release->step(host->node, event, &world->effects);
    guard_node(0);
    world_share(world, share);

    if (world->drawing.successors)
        churn_number(&world->effects);
    record_event(world, host, event, &world->effects);
    host_observe(world, host, event);
    if (world->events % CHECK_EVERY == 0)
        host->release->check(host->node);
    if (world->over)
        return;
    if (world->effects.count > 0)
        host_execute(world, host);
    if (host->up)
        timer_arm(world, host, timer_due(world, host, event));
}

void host_disk(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    struct octo_host_node *const host = &world->hosts[id];
    if (!host->up || item->token >> 32 != host->incarnation)
        return; /* the process that asked is gone, and the operation with it */
    if (stage_strikes(world, id, OCTO_FAULT_DISK_HUNG) || steps_ail(world, id, OCTO_SIM_HANG)) {
        world_put_off(world, world->now + HUNG_NS, item);
        return;
    }
    if (host_is_paused(world, id)) {
        world_put_off(world, host->paused_until, item);
        return;
    }
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_DISK);
    uint8_t *const into = octo_simdisk_into(host->disk, (uint32_t)item->token);
    struct octo_event event = {0};
    octo_simdisk_complete(host->disk, (uint32_t)item->token, &host->disk_host,
                          into != NULL ? into : world->scratch, world->scratch_bytes, &event);
    world_share(world, share);
    host_step(world, id, &event);
}

/* ---- Life ------------------------------------------------------------------------------------ */

void host_start(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    if (host->up)
        return;
    if (host->incarnation > 0)
        world->restarts++;
    host->incarnation++;
    host->paused = false;
    host->ready_seen = false;
    host->booted_at = world->now;
    host->outlasts_to = 0;
    host->lies_before = host_lies(host);
    timer_forget(host);
    clock_draw(world, id);
    rate_follow(host);

    const struct octo_config config = room_config(world, id);
    host->roomy = config.sessions_max == world->config.sessions_max;
    host->release = upgrade_release(world, id);
    octo_oracles_release(world->oracles, id, host->release);
    const enum octo_err err =
        host->release->init(host->block, host->block_bytes, &config, &host->node);
    octo_assert(err == OCTO_ERR_OK);
    host->up = true;
    rpc_start(world, id);
    streams_start(world, id);
    shipping_start(world, id);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_JITTER, .actor = (uint8_t)id, .incarnation = host->incarnation};
    struct octo_event event = {
        .kind = OCTO_EVENT_BOOT,
        .boot = {.seed = world_decide(world, &key), .format = !host->formatted},
    };
    host_step(world, id, &event);
}

void host_end(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_host_node *const host = &world->hosts[id];
    octo_assert(host->up);
    const uint32_t *const marks = host->release->marks(host->node);
    for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++)
        world->marks[i] += marks[i];
    host->up = false;
    host->paused = false;
    timer_forget(host);
    rpc_stop(world, id);
    streams_stop(world, id, power_loss);
    shipping_stop(world, id, power_loss);
    clients_forgotten(world, id);

    if (power_loss)
        octo_simdisk_power_loss(host->disk, &host->disk_host);
    else
        octo_simdisk_kill(host->disk);
    const struct octo_simdisk_stats *const stats = octo_simdisk_stats(host->disk);
    const bool lies = stats->lies_told != stats->lies_ended;
    if (!octo_oracles_crash(world->oracles, id, world->events, power_loss, lies, &world->images))
        world->over = true;
}

void host_crash(struct octo_world *world, octo_node_id id, bool power_loss, enum octo_fault fault)
{
    const struct octo_host_node *const host = &world->hosts[id];
    if (!host->up)
        return;
    record_fault(world, fault, id, 0, host->incarnation);
    if (!host->ready_seen)
        record_fault(world, OCTO_FAULT_CRASH_IN_RECOVERY, id, 0, host->incarnation);
    world->crashes++;
    world->hosts[id].crashes++;
    host_end(world, id, power_loss);
}

void host_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    host_crash(world, id, power_loss, power_loss ? OCTO_FAULT_POWER_LOSS : OCTO_FAULT_KILL);
}

bool host_excused(const struct octo_world *world, octo_node_id id)
{
    return world->hosts[id].halted && ledger_impaired(world, id);
}

bool host_is_paused(const struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];
    return host->paused && world->now < host->paused_until;
}

void host_pause(struct octo_world *world, octo_node_id id, octo_time_ns until)
{
    struct octo_host_node *const host = &world->hosts[id];
    if (!host->up || host_is_paused(world, id))
        return;
    octo_assert(until >= world->now);
    host->paused = true;
    host->paused_until = until;
    record_fault(world, OCTO_FAULT_PAUSE, id, 0, until);
    world_at(world, until, OCTO_ITEM_RESUME, id, host->incarnation);
}

octo_time_ns host_late(const struct octo_world *world)
{
    octo_time_ns last = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        last = octo_max_u64(last, world->hosts[id].paused_until);
    return last;
}

/* What was put off while the node was paused still comes when it was put off to: late at the worst.
 */
void host_resume(struct octo_world *world, octo_node_id id)
{
    world->hosts[id].paused = false;
}

void host_nodes(const struct octo_world *world, const struct octo_node *nodes[OCTO_SIM_NODES_MAX])
{
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++)
        nodes[id - 1] = world->hosts[id].up ? world->hosts[id].node : NULL;
}

octo_node_id host_leader(const struct octo_world *world)
{
    octo_node_id leader = 0;
    octo_term term = 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!world->hosts[id].up)
            continue;
        struct octo_node_view view;
        world->hosts[id].release->look(world->hosts[id].node, &view);
        if (view.role == OCTO_ROLE_LEADER && view.term > term) {
            leader = id;
            term = view.term;
        }
    }
    return leader;
}
