#include "sim/world/trace_ends.h"

#include <inttypes.h>

constexpr uint32_t TRACE_FORMAT = 2;
constexpr uint32_t DROPS_MAX = 128;   /* Further drops of one item are written at once. */
constexpr uint32_t PERIODS_MAX = 128; /* Further faults at one time get no line `ends`. */

struct period {
    struct fault_period of;
    octo_time_ns began_ns;
    bool healed;    /* trace_partitions_end has ended it. */
    bool suspended; /* The fault-free interval interrupts it. */
};

struct trace_ends {
    struct drop {
        struct network_name name;
        enum drop_reason reason;
    } drops[DROPS_MAX];
    uint32_t drop_count;
    struct network_name listed; /* the last message that a step has listed */
    uint32_t settled;           /* So many of that step's messages are sent or dropped. */
    struct network_name arriving, held[OCTO_SIM_NODES_MAX + 1][2];

    struct period periods[PERIODS_MAX];
    uint32_t period_count;

    uint64_t released[OCTO_SIM_NODES_MAX + 1]; /* the operations up to this event; or 0 */
    octo_node_id completing;
    uint64_t completed;
};

struct trace_ends *trace_ends_create(struct octo_arena *arena)
{
    struct trace_ends *const ends = octo_arena_alloc(arena, sizeof *ends);

    return ends != nullptr ? memset(ends, 0, sizeof *ends) : nullptr;
}

/* ---- Messages -------------------------------------------------------------------------------- */

static void drops_write(const struct octo_world *world, struct trace_ends *ends)
{
    static const char *const words[] = {[DROP_UNSENT] = "unsent",
                                        [DROP_CUT_OFF] = "cut-off",
                                        [DROP_NODE_DOWN] = "node-down",
                                        [DROP_CLOSED] = "closed",
                                        [DROP_IGNORED] = "ignored"};

    for (const struct drop *drop = ends->drops; drop < ends->drops + ends->drop_count; drop++)
        text_aside(world, world->now, "dropped", "%s sent=%" PRIu64 ".%u", words[drop->reason],
                   drop->name.event, drop->name.number);
    ends->drop_count = 0;
}

void trace_dropped(const struct octo_world *world, struct network_name name,
                   enum drop_reason reason)
{
    if (!text_watched(world) || name.number == 0)
        return;
    struct trace_ends *const ends = trace_ends_of(world);
    if (ends->drop_count == DROPS_MAX)
        drops_write(world, ends);
    ends->drops[ends->drop_count++] = (struct drop){name, reason};
}

void trace_stream_dropped(const struct octo_world *world, struct network_name name,
                          octo_node_id from, octo_node_id to)
{
    trace_dropped(world, name,
                  network_is_cut(world, from, to) ? DROP_CUT_OFF
                  : world->hosts[to].up           ? DROP_CLOSED
                                                  : DROP_NODE_DOWN);
}

static void unsent_drop(const struct octo_world *world, struct trace_ends *ends, uint32_t last)
{
    while (ends->settled < last)
        trace_dropped(world, (struct network_name){ends->listed.event, ++ends->settled},
                      DROP_UNSENT);
}

void trace_sends_listed(const struct octo_world *world, uint32_t count)
{
    struct trace_ends *const ends = trace_ends_of(world);

    unsent_drop(world, ends, ends->listed.number);
    ends->listed = (struct network_name){world->events, count};
    ends->settled = 0;
}

void trace_sent(const struct octo_world *world, struct network_name name)
{
    if (!text_watched(world))
        return;
    struct trace_ends *const ends = trace_ends_of(world);
    if (name.event != ends->listed.event || name.number <= ends->settled)
        return;
    unsent_drop(world, ends, name.number - 1);
    ends->settled = name.number;
}

void trace_arrives(const struct octo_world *world, struct network_name name)
{
    if (!text_watched(world))
        return;
    trace_dropped(world, trace_ends_of(world)->arriving, DROP_IGNORED);
    trace_ends_of(world)->arriving = name;
}

void trace_arrival_add(const struct octo_world *world, struct text_line *line)
{
    text_add_name(line, trace_ends_of(world)->arriving);
    trace_ends_of(world)->arriving = (struct network_name){};
}

void trace_arrival_hold(const struct octo_world *world, octo_node_id id, bool slot, bool replaces)
{
    struct trace_ends *const ends = trace_ends_of(world);
    const struct network_name earlier = ends->held[id][slot];

    ends->held[id][slot] = ends->arriving;
    if (replaces)
        trace_arrives(world, earlier);
}

/* ---- Faults ---------------------------------------------------------------------------------- */

static bool is_partition(enum octo_fault fault)
{
    return fault >= OCTO_FAULT_PARTITION_SYMMETRIC && fault <= OCTO_FAULT_PARTITION_CLIENTS;
}

void record_period(struct octo_world *world, struct fault_period period)
{
    struct trace_ends *const ends = trace_ends_of(world);

    if (text_watched(world) && ends->period_count < PERIODS_MAX)
        ends->periods[ends->period_count++] = (struct period){.of = period, .began_ns = world->now};
    record_fault(world, period.fault, period.node, 0, period.detail);
}

void trace_partitions_end(const struct octo_world *world)
{
    struct trace_ends *const ends = trace_ends_of(world);

    for (struct period *at = ends->periods; at < ends->periods + ends->period_count; at++)
        at->healed |= is_partition(at->of.fault) && at->of.step == 0;
}

static bool step_is_active(const struct octo_world *world, uint32_t number)
{
    const uint8_t action = world->options.tuning.steps[number].action;
    const bool cuts = action == OCTO_SIM_CUT || action == OCTO_SIM_MUTE;

    return world->steps.whom[number] != 0 && (!cuts || world->steps.from[number] != 0);
}

void trace_step_holds(const struct octo_world *world, uint32_t number)
{
    uint64_t active = 0;

    for (uint32_t i = 0; i < world->options.tuning.step_count; i++)
        active |= (uint64_t)step_is_active(world, i) << i;
    text_request(world, 0, "holds", "step=%u nodes=%u from=%u active=%" PRIu64, number + 1,
                 world->steps.whom[number], world->steps.from[number], active);
}

/* Returns when the fault ends unless an item changes that. This is 0 if it has been ended. */
static octo_time_ns period_end(const struct octo_world *world, const struct period *period)
{
    const struct fault_period *const of = &period->of;
    const struct octo_host_node *const host = &world->hosts[of->node];

    if (of->step != 0)
        return step_is_active(world, of->step - 1) &&
                       (of->node == 0 || (world->steps.whom[of->step - 1] >> of->node & 1) != 0)
                   ? OCTO_NEVER
                   : 0;
    if (fault_is_permanent(of->fault))
        return world->quiet ? 0 : OCTO_NEVER;
    if (of->fault == OCTO_FAULT_PAUSE)
        return host->up && host->paused ? of->until_ns : 0;
    if (is_partition(of->fault))
        return period->healed ? 0 : of->until_ns;
    const octo_time_ns *const limits =
        of->fault == OCTO_FAULT_DISK_FULL ? world->budget.full_until : world->budget.slow_until;
    return octo_min_u64(of->until_ns, limits[of->node]);
}

static void period_write(const struct octo_world *world, octo_time_ns at_ns, const char *what,
                         const struct period *period)
{
    struct text_line line = {};

    if (period->of.node != 0)
        text_add(&line, " n%u", period->of.node);
    text_aside(world, at_ns, what, "%s%s detail=%" PRIx64 " began-ns=%" PRIu64,
               octo_fault_text(period->of.fault), line.text, period->of.detail, period->began_ns);
}

/* A disk is neither full nor slow while the world is healed, but it is again afterwards. */
static void windows_follow(const struct octo_world *world, struct trace_ends *ends)
{
    for (struct period *at = ends->periods; at < ends->periods + ends->period_count; at++) {
        const bool is_window = at->of.step == 0 && (at->of.fault == OCTO_FAULT_DISK_FULL ||
                                                    at->of.fault == OCTO_FAULT_DISK_SLOW);
        if (!is_window || at->suspended == world_healed(world) ||
            period_end(world, at) <= world->now)
            continue;
        at->suspended = !at->suspended;
        period_write(world, world->now, at->suspended ? "ends" : "resumes", at);
    }
}

/* Writes the ends in the order of their times. */
void trace_expiries_write(const struct octo_world *world, octo_time_ns next_ns)
{
    struct trace_ends *const ends = trace_ends_of(world);

    while (ends->period_count > 0) {
        struct period *first = ends->periods, *const stop = first + ends->period_count;
        for (struct period *at = first + 1; at < stop; at++)
            first = period_end(world, at) < period_end(world, first) ? at : first;
        if (period_end(world, first) > next_ns)
            return;
        if (!first->suspended)
            period_write(world, octo_max_u64(period_end(world, first), world->now), "ends", first);
        memmove(first, first + 1, (size_t)(stop - first - 1) * sizeof *first);
        ends->period_count--;
    }
}

/* ---- Disks ----------------------------------------------------------------------------------- */

void trace_disk_released(const struct octo_world *world, octo_node_id id)
{
    /* The file operations of programs have no lines of their own for their completion. */
    if (text_watched(world) && world->options.host != OCTO_SIM_HOST_PROGRAMS)
        trace_ends_of(world)->released[id] = world->events;
}

void trace_disk_completes(const struct octo_world *world, octo_node_id id, uint64_t operation)
{
    if (!text_watched(world))
        return;
    trace_ends_of(world)->completing = id;
    trace_ends_of(world)->completed = operation;
}

void trace_disk_shown(const struct octo_world *world)
{
    trace_ends_of(world)->completing = 0;
}

static void disks_write(const struct octo_world *world, struct trace_ends *ends)
{
    if (ends->completing != 0)
        text_aside(world, world->now, "ends", "io n%u operation=%" PRIu64, ends->completing,
                   ends->completed);
    ends->completing = 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (ends->released[id] != 0)
            text_aside(world, world->now, "ends", "%s n%u up-to=%" PRIu64,
                       world->hosts[id].up ? "io" : "process", id, ends->released[id]);
        ends->released[id] = 0;
    }
}

/* ---- Between items --------------------------------------------------------------------------- */

void trace_ends_write(const struct octo_world *world)
{
    struct trace_ends *const ends = trace_ends_of(world);

    if (world->events_before == 0 && world->events > 0)
        text_aside(world, world->now, "format", "%u", TRACE_FORMAT);
    unsent_drop(world, ends, ends->listed.number);
    trace_arrives(world, (struct network_name){});
    drops_write(world, ends);
    disks_write(world, ends);
    windows_follow(world, ends);
    trace_expiries_write(world, world->now);
}
