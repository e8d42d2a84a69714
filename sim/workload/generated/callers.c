#include "sim/workload/generated/callers.h"

#include "sim/scenario/programs.h"
#include "sim/world/world.h"

#define ALONE_ODDS    4u      /* One seed in so many keeps to one caller, */
#define PATIENT_ODDS  4u      /* and one has no short limits. */
#define SHORT_PPM     400000u /* A seed has this share of them, or a half, quarter or eighth of it. */
#define EXPIRED_ODDS  8u      /* One of so many has expired before its call. */
#define STALL_PPM     4000u   /* Half of the seeds have this, or a quarter or sixteenth of it. */
#define LIMIT_BITS    9u      /* Those that do not follow the usual duration are below 2^9 ms. */
#define USUAL_MOST_NS (200 * OCTO_MS)

/* This is the detail of the DRAWING decisions. Identity 0 is the seed's, and each other an `id`. */
enum { ITEM_CALLERS = 219 };

static uint64_t below(uint64_t *bits, uint64_t bound)
{
    *bits = octo_mix(*bits + OCTO_SPLITMIX_STEP);
    return octo_range(*bits, bound);
}

static uint64_t value_of(const struct octo_world *world, enum programs_value value)
{
    return world->options.tuning.engine_values[value];
}

/* An operation that is given up would count as a wait for `availability`. */
void callers_draw(struct callers *callers, struct octo_world *world)
{
    const struct programs *const programs = programs_of(&world->options);
    const uint64_t most = programs->concurrency;

    callers->count = 1;
    if ((most == 0 && !programs->deadlines) || programs->is_trial)
        return;
    uint64_t bits = swarm_bits(world, ITEM_CALLERS, 0);
    const bool is_alone = below(&bits, ALONE_ODDS) == 0;
    const bool is_patient = below(&bits, PATIENT_ODDS) == 0 || !programs->deadlines ||
                            value_of(world, PROGRAMS_AVAILABILITY) != 0;
    const uint64_t halvings = below(&bits, 4);

    callers->short_ppm = is_patient ? 0 : SHORT_PPM >> halvings;
    if (most > 1 && !is_alone)
        callers->count = (uint32_t)octo_min_u64(2 + below(&bits, 2 * (most - 1)), most);
    const uint64_t stall_style = below(&bits, 6);
    callers->stall_ppm = programs->deadlines && stall_style < 3 ? STALL_PPM >> 2 * stall_style : 0;
}

void callers_restrain(struct callers *callers)
{
    callers->count = 1;
    callers->short_ppm = callers->stall_ppm = 0;
}

static uint32_t long_limit_ms(const struct octo_world *world)
{
    const octo_time_ns recovery = value_of(world, PROGRAMS_RECOVERY);
    const octo_time_ns patience = options_kind(&world->options)->drives_clients
                                      ? octo_min_u64(value_of(world, PROGRAMS_TIMEOUT), recovery)
                                      : recovery;

    return (uint32_t)(patience / 5 * 4 / OCTO_MS);
}

/* Most short limits end within a usual call. The others end in a retry or a wait for a pool.
 * Computing takes no time, so none runs out before a library first looks at it, unless it has
 * expired already. */
void callers_stamp(struct callers *callers, struct octo_world *world, struct generated_op *op)
{
    callers->stamped++;
    op->id = programs_of(&world->options)->concurrency != 0 ? callers->stamped : 0;
    if (callers->short_ppm == 0 || world->quiet)
        return;
    uint64_t bits = swarm_bits(world, ITEM_CALLERS, callers->stamped);
    if (below(&bits, 1000000) >= callers->short_ppm)
        return;
    const uint64_t most_ms = below(&bits, 4) != 0 ? 1 + callers->usual_ns / OCTO_MS
                                                  : UINT64_C(2) << below(&bits, LIMIT_BITS);
    op->timeout_ms = (uint32_t)octo_min_u64(1 + below(&bits, most_ms), long_limit_ms(world));
    if (below(&bits, EXPIRED_ODDS) == 0)
        op->timeout_ms = GENERATED_EXPIRED;
}

void callers_complete(struct callers *callers, const struct octo_world *world,
                      struct generated_op *op)
{
    const struct programs *const programs = programs_of(&world->options);

    if (programs->concurrency != 0 && op->id == 0)
        op->id = (uint32_t)GENERATED_VALUE_LIMIT + ++callers->completed;
    if (programs->deadlines && op->timeout_ms == 0)
        op->timeout_ms = long_limit_ms(world);
}

bool callers_is_hurried(const struct octo_world *world, const struct generated_op *op)
{
    return op->timeout_ms == GENERATED_EXPIRED ||
           (op->timeout_ms != 0 && op->timeout_ms < long_limit_ms(world));
}

void callers_succeeded(struct callers *callers, octo_time_ns took_ns)
{
    callers->usual_ns = (3 * callers->usual_ns + octo_min_u64(took_ns, USUAL_MOST_NS)) / 4;
}
