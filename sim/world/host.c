/* This starts, stops and pauses the nodes, and keeps their clocks and timers. */
#include "sim/faults/exempt.h"
#include "sim/plan/key_words.h"
#include "sim/scenario/programs.h"
#include "sim/world/socket.h"
#include "sim/world/trace_ends.h"

#define CLOCK_START_NS OCTO_SECOND /* so that no clock begins at 0 or falls below it */
#define PPM            1000000

#define STEPS_PPM 60000u /* probability per window that a node's wall clock steps */

#define PENDING_MAX 128u /* disk operations of one node in flight */

/* Must be called after every change of the clock's drift. */
static void rate_follow(struct octo_host_node *host)
{
    host->clock_rate = (uint64_t)(PPM + host->clock_drift_ppm + host->clock_away_ppm);
    host->clock_rate_inverse = UINT64_MAX / octo_max_u64(host->clock_rate, 1);
    host->clock_plain_until = host->clock_away_ppm == 0 ? host->clock_rate_inverse : 0;
}

bool host_create(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    host->disk = octo_simdisk_create(&world->arena, PENDING_MAX);
    host->world = world;
    host->id = id;
    rate_follow(host);
    host->disk_host = host_disk_host(host);
    host->deadline = OCTO_NEVER;
    host->wanted = OCTO_NEVER;
    return host->disk != NULL;
}

/* ---- Clocks ---------------------------------------------------------------------------------- */

/* Returns the time that a clock with a drift of `ppm` gains in `passed`, exactly and rounded down.
 * If the product would overflow, it is computed in two parts. */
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

/* A node's clock has an initial offset, and drifts by drift_ppm from the start of the world. It
 * never goes back while the drift stays the same. */
static inline octo_time_ns clock_now(const struct octo_world *world,
                                     const struct octo_host_node *host)
{
    const octo_time_ns start = CLOCK_START_NS + host->clock_offset_ns;

    if (world->now < host->clock_plain_until)
        return start + world->now * host->clock_rate / PPM;
    return start + world->now + gained(world->now, host->clock_drift_ppm) +
           gained(world->now - host->clock_away_since, host->clock_away_ppm);
}

/* Two negative drifts are rounded separately, which could take the clock back by a nanosecond. */
octo_time_ns host_clock(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    const octo_time_ns clock = clock_now(world, host);

    if (clock + 1 != host->clock_shown)
        host->clock_shown = clock;
    return host->clock_shown;
}

void host_clock_away(struct octo_world *world, octo_node_id id, int64_t ppm)
{
    struct octo_host_node *const host = &world->hosts[id];
    host->clock_offset_ns += gained(world->now - host->clock_away_since, host->clock_away_ppm);
    host->clock_away_since = world->now;
    host->clock_away_ppm = ppm;
    rate_follow(host);
}

/* The wall clock follows the node's monotonic clock, and occasionally steps forwards or backwards.
 * Random bits in the middle of their range mean no step. */
__attribute__((noinline)) static void wall_step(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    const struct octo_swarm *const swarm = &world->swarm;

    if (!swarm->on[OCTO_FAULT_CLOCK_OFFSET] || (world->roles.spared >> id & 1) != 0) {
        host->clock_window_end = OCTO_NEVER;
        return;
    }
    const uint64_t window = 1 + world->now / swarm->window_ns;
    host->clock_window_end = window * swarm->window_ns;
    if (world_faults_off(world) || world_leaves_out(world, FAULT_CLASS_CLOCK_STEP))
        return;
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLOCK,
                                 .detail = CLOCK_STEP,
                                 .actor = (uint8_t)id,
                                 .incarnation = host->incarnation,
                                 .identity = {window}};
    const uint64_t drawn = octo_range(world_decide(world, &key), PPM);
    const uint64_t half = STEPS_PPM / 2;
    const octo_time_ns unit = swarm->clock_offset_ns / half + 1;
    int64_t step = 0;
    if (drawn < half)
        step = -(int64_t)((half - drawn) * unit);
    else if (drawn >= PPM - half)
        step = (int64_t)((drawn - (PPM - half) + 1) * unit);
    const int64_t most = (int64_t)(half * unit);
    step = world_value_in(world, VALUE_STEP, step, -most, most);
    if (step == 0)
        return;
    world->had.of[FAULT_CLASS_CLOCK_STEP]++;
    host->clock_steps_ns += step;
    record_fault(world, OCTO_FAULT_CLOCK_OFFSET, id, 0, (uint64_t)step);
}

octo_time_ns host_wall(struct octo_world *world, const struct octo_host_node *host,
                       octo_time_ns clock)
{
    if (world->swarm.clockless)
        return 0;
    if (world->now >= host->clock_window_end)
        wall_step(world, host->id);
    return WALL_START_NS + clock + (uint64_t)host->clock_steps_ns;
}

/* Computes value / clock_rate without a division, because it is needed in every step. */
static uint64_t rate_divide(const struct octo_host_node *host, uint64_t value)
{
    const uint64_t rate = host->clock_rate;
    uint64_t quotient = (uint64_t)((octo_u128)value * host->clock_rate_inverse >> 64);
    while (value - quotient * rate >= rate) /* too low by 2 at most */
        quotient++;
    return quotient;
}

/* Returns the virtual time at which the node's clock, which now shows `clock`, will show
 * `deadline`. The result is rounded up, and may be off by a nanosecond or two, which host_timer
 * handles. */
octo_time_ns host_virtual_time(const struct octo_host_node *host, octo_time_ns clock,
                               octo_time_ns deadline)
{
    const struct octo_world *const world = host->world;
    const octo_time_ns left = deadline - clock;

    if (deadline <= clock)
        return world->now + 1; /* time must advance, even for a past deadline */
    if (left < UINT64_MAX / (2 * PPM))
        return world->now + rate_divide(host, left * PPM + host->clock_rate - 1);
    if (deadline == OCTO_NEVER)
        return OCTO_NEVER;
    octo_assert(host->clock_rate == PPM);
    return world->now + left;
}

octo_time_ns host_clock_reaches(struct octo_world *world, octo_node_id id, octo_time_ns deadline)
{
    return host_virtual_time(&world->hosts[id], host_clock(world, id), deadline);
}

/* On the calm base, a clock without a line has half of the largest offset, and counts as a fault.
 * Stored plans rely on that. In a plan of programs, it has no fault. */
static bool clock_decide(struct octo_world *world, const struct octo_key *key, uint64_t *bits)
{
    if (world->options.host == OCTO_SIM_HOST_PROGRAMS)
        return world_chance(world, key, PPM, false, bits);
    *bits = world_decide(world, key);
    return true;
}

/* Stories and diagrams of programs leave out such a fault. */
static void clock_implied_trace(const struct octo_world *world, octo_node_id id, bool is_drawn)
{
    if (is_drawn && world->options.host == OCTO_SIM_HOST_PROGRAMS && plan_calm(world) &&
        !plan_branched(world))
        text_request(world, id, "  implied", "by the calm base, and not by a line of the plan");
}

static void clock_draw(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    const struct octo_swarm *const swarm = &world->swarm;
    struct octo_key key = {
        .purpose = OCTO_DECIDE_CLOCK, .actor = (uint8_t)id, .incarnation = host->incarnation};
    uint64_t bits;

    host->clock_offset_ns = 0;
    host->clock_drift_ppm = 0;
    if (world_rests(world) || world->start.shared || (world->roles.spared >> id & 1) != 0)
        return;
    key.detail = CLOCK_OFFSET;
    if (swarm->on[OCTO_FAULT_CLOCK_OFFSET] && clock_decide(world, &key, &bits)) {
        const uint64_t drawn = octo_range(bits, swarm->clock_offset_ns + 1);
        host->clock_offset_ns = (octo_time_ns)world_value_in(world, VALUE_OFFSET, (int64_t)drawn, 0,
                                                             (int64_t)swarm->clock_offset_ns);
        record_fault(world, OCTO_FAULT_CLOCK_OFFSET, id, 0, host->clock_offset_ns);
        clock_implied_trace(world, id, host->clock_offset_ns == drawn);
    }
    key.detail = CLOCK_DRIFT;
    if (swarm->on[OCTO_FAULT_CLOCK_DRIFT] && clock_decide(world, &key, &bits)) {
        const uint64_t width = 2ull * swarm->clock_drift_ppm + 1;
        const int64_t most = swarm->clock_drift_ppm;
        const int64_t drawn = (int64_t)octo_range(bits, width) - most;
        host->clock_drift_ppm = (int32_t)world_value_in(world, VALUE_DRIFT, drawn, -most, most);
        octo_assert(host->clock_drift_ppm > -PPM);
        record_fault(world, OCTO_FAULT_CLOCK_DRIFT, id, 0, (uint64_t)host->clock_drift_ppm);
        clock_implied_trace(world, id, host->clock_drift_ppm == drawn);
    }
}

/* The offset becomes a step of the wall clock, and the monotonic clock goes on from its reading. */
void host_clock_begin(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    const octo_time_ns reading = clock_now(world, host);

    host->clock_window_end = 0;
    if (!host->up)
        return;
    clock_draw(world, id);
    rate_follow(host);
    host->clock_steps_ns += (int64_t)host->clock_offset_ns;
    host->clock_offset_ns += reading - clock_now(world, host);
}

/* ---- The timer ------------------------------------------------------------------------------- */

/* A node mostly returns to its earlier deadline, whose item can then be valid again. That counts as
 * a new item. Long runs queue a new one, because their limits and tallies need an exact count. */
static bool timer_reuse(struct octo_host_node *host, octo_time_ns wanted)
{
    struct octo_world *const world = host->world;

    if (wanted != host->replaced_deadline || wanted <= world->now ||
        world->items > world->items_max / 4)
        return false;
    world->items++;
    return true;
}

/* Only one TIMER item is valid at a time. An earlier deadline replaces it. A later one takes effect
 * only when the item fires, which keeps most of the timeouts that never expire out of the queue. */
void host_timer_set(struct octo_host_node *host, octo_time_ns wanted)
{
    host->wanted = wanted;
    if (wanted >= host->deadline)
        return;
    const bool reused = timer_reuse(host, wanted);
    const uint64_t generation = reused ? host->replaced_generation : ++host->timer_tokens;
    if (host->deadline != OCTO_NEVER) {
        host->replaced_deadline = host->deadline;
        host->replaced_generation = host->timer_generation;
    }
    host->deadline = wanted;
    host->timer_generation = generation;
    if (!reused)
        world_at(host->world, wanted, OCTO_ITEM_TIMER, host->id, generation);
}

static void timer_forget(struct octo_host_node *host)
{
    host->deadline = OCTO_NEVER;
    host->wanted = OCTO_NEVER;
    host->timer_generation = ++host->timer_tokens;
}

void host_timer(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    struct octo_host_node *const host = &world->hosts[id];
    if (!host->up || item->token != host->timer_generation)
        return;
    if (host_defers(world, id, item))
        return;
    const octo_time_ns wanted = host->wanted;
    host->deadline = OCTO_NEVER;
    if (wanted > world->now) {
        host_timer_set(host, wanted);
        return;
    }
    host->wanted = OCTO_NEVER;
    world->engine->timer(host);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void incarnation_begin(struct octo_world *world, struct octo_host_node *host)
{
    if (host->incarnation > 0)
        world->restarts++;
    host->incarnation++;
    host->ready_seen = false;
}

void host_start(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    if (host->up || host->held)
        return;
    incarnation_begin(world, host);
    host->paused = false;
    host->outlasts_to = 0;
    timer_forget(host);
    clock_draw(world, id);
    rate_follow(host);
    host->up = true;
    if (host->powerless)
        sockets_retry(world);
    host->powerless = false;
    world->engine->start(world, id);
}

/* The operations in flight end with the process that submitted them. */
static void disk_release(struct octo_world *world, struct octo_host_node *host, bool power_loss)
{
    if (power_loss)
        octo_simdisk_power_loss(host->disk, &host->disk_host);
    else
        octo_simdisk_kill(host->disk);
    trace_disk_released(world, host->id);
    if (world->engine->storage->released != NULL)
        world->engine->storage->released(world, host->id, power_loss);
}

void host_reopen(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];
    octo_assert(host->up);
    disk_release(world, host, false);
    incarnation_begin(world, host);
}

void host_end(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_host_node *const host = &world->hosts[id];
    octo_assert(host->up);
    host->up = false;
    host->powerless = power_loss;
    host->paused = false;
    timer_forget(host);
    world->engine->stop(world, id, power_loss);
    disk_release(world, host, power_loss);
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

bool host_may_crash(const struct octo_world *world, octo_node_id id)
{
    return world->engine->may_crash == NULL || world->engine->may_crash(world, id);
}

bool host_excused(const struct octo_world *world, octo_node_id id)
{
    return world->hosts[id].halted && budget_allows_loss(world, id) &&
           harmed(world, 1u << id, HARM_DATA_LOST, 0);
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
    record_period(world, (struct fault_period){OCTO_FAULT_PAUSE, id, until, .until_ns = until});
    world_at(world, until, OCTO_ITEM_RESUME, id, host->incarnation);
}

bool host_defers(struct octo_world *world, octo_node_id id, const struct octo_item *item)
{
    if (!host_is_paused(world, id))
        return false;
    world_put_off(world, world->hosts[id].paused_until, item);
    return true;
}

void host_busy(struct octo_world *world, octo_node_id id, octo_time_ns time)
{
    struct octo_host_node *const host = &world->hosts[id];

    host->paused_until = (host_is_paused(world, id) ? host->paused_until : world->now) + time;
    host->paused = true;
    harms_add(world, id, HARM_PAUSE, host->paused_until);
}

octo_time_ns host_late(const struct octo_world *world)
{
    octo_time_ns last = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        last = octo_max_u64(last, world->hosts[id].paused_until);
    return last;
}

/* Items that were deferred during the pause keep their deferred time, so at worst they arrive
 * late. */
void host_resume(struct octo_world *world, octo_node_id id)
{
    if (!world->swarm.whole_pauses || !host_is_paused(world, id))
        world->hosts[id].paused = false;
}

octo_node_id host_leader(const struct octo_world *world)
{
    return world->engine->leader != NULL ? world->engine->leader(world) : 0;
}
