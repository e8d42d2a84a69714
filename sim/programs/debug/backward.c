/* A *scan* is a job that finds the last hit of some points between two positions. */
#include "sim/programs/debug/cursor.h"

#define ANCHORS_MAX     3u
#define TRIAL_SIGHTINGS 2000u

static struct {
    struct travel_point points[POINTS_MAX];
    uint32_t point_count;
    bool is_users;    /* They are the journey's points, with their conditions. */
    bool one_stretch; /* It ends with the stretch of `from`, at the latest. */
    bool is_trial;    /* It gives up after TRIAL_SIGHTINGS. */
    bool gave_up;
    enum { FOUND_NONE = 0, FOUND_HIT, FOUND_BEGINNING, FOUND_INTERRUPTION } result;
    int thread;                               /* of the hit */
    struct travel_point anchors[ANCHORS_MAX]; /* of the place where it has ended */
    uint32_t anchor_count;
    struct position from, to, found;
} * scan;

static struct {
    struct cursor from, to;
    struct counter counters[POINTS_MAX];
    uint32_t count;
    uint64_t sightings; /* since `from` */
    bool lives;         /* The process has begun. */
} own;

void backward_prepare(void)
{
    scan = timeline_share(sizeof *scan);
}

/* ---- The runner ------------------------------------------------------------------------------ */

static void anchor_add(uint64_t address)
{
    scan->anchors[scan->anchor_count++] =
        (struct travel_point){.kind = AT_ADDRESS, .address = address};
}

static void anchor_add_before(uint64_t address)
{
    uint8_t code[TRACER_LOOK_BACK_BYTES];

    if (linux_thread_read(&followed.thread, address - sizeof code, code, sizeof code) ==
        sizeof code)
        anchor_add(address - tracer_last_length(code));
}

/* An *anchor* is an instruction that the thread has probably executed a short while ago. */
[[noreturn]] static void scan_end(void)
{
    struct stack_frame frames[2];

    scan->anchor_count = 0;
    if (process_runs()) {
        anchor_add(tracer_address(followed.thread.tracee));
        anchor_add_before(tracer_address(followed.thread.tracee));
        if (linux_thread_stack(&followed.thread, frames, 2) == 2)
            anchor_add_before(frames[1].address + 1);
    }
    timeline_done();
}

static void hits_note(enum sighting sighting)
{
    for (uint32_t i = 0; i < own.count; i++) {
        if (!counter_hit(&own.counters[i], sighting) ||
            (sighting == SIGHT_BEFORE && scan->is_users && !journey->holds(i)))
            continue;
        scan->result = FOUND_HIT;
        scan->thread = process_runs() ? followed.thread.id : 0;
        position_set(&scan->found, sighting == 0 ? &followed.previous : &followed.mark);
        if (followed.mark.number == scan->from.mark.number)
            position_copy(&scan->found, &scan->from);
        if (sighting != 0)
            position_extend(&scan->found, own.counters[i].leg);
    }
}

static void counting_begin(void)
{
    own.lives = travel_thread(0).self != NULL;
    for (own.count = 0; own.lives && own.count < scan->point_count; own.count++)
        own.counters[own.count] = counter_of(scan->points[own.count]);
}

/* At the end of a scan, a change that the user watches is past, and the next instruction is not. */
static void see(enum sighting sighting)
{
    const bool ends = cursor_reaches(&own.to, sighting) ||
                      (scan->one_stretch && followed.mark.number > scan->from.mark.number);

    if (!ends || (sighting != SIGHT_BEFORE && scan->is_users))
        hits_note(sighting);
    if (cursor_reaches(&own.from, sighting))
        counting_begin();
    if (own.from.reached && !own.lives && travel_thread(0).self != NULL) {
        counting_begin();
        scan->result = FOUND_BEGINNING;
        position_set(&scan->found, &followed.mark);
    }
    if (scan->is_trial && own.from.reached && ++own.sightings > TRIAL_SIGHTINGS) {
        scan->gave_up = true;
        position_copy(&scan->found, &scan->from);
        timeline_done();
    }
    if (is_interrupted())
        scan->result = FOUND_INTERRUPTION;
    if (ends || scan->result == FOUND_INTERRUPTION)
        scan_end();
    sightings_begin(see, sighting);
    sightings_add(own.counters, own.count);
    sightings_add_cursor(&own.from);
    sightings_add_cursor(&own.to);
}

static void mark_see(void)
{
    see(0);
}

static void scan_begin(void)
{
    static const struct listener listener = {.mark = mark_see};

    memset(&own, 0, sizeof own);
    own.from.position = &scan->from;
    own.to.position = &scan->to;
    scan->result = FOUND_NONE;
    scan->gave_up = false;
    followed.listener = &listener;
}

/* ---- The owner ------------------------------------------------------------------------------- */

static void scan_set(const struct travel_point *points, uint32_t count, bool one_stretch)
{
    memcpy(scan->points, points, count * sizeof *points);
    scan->point_count = count;
    scan->is_users = points == journey->points;
    scan->one_stretch = one_stretch;
    position_copy(&scan->to, &journey->position);
}

/* Scans from ever earlier checkpoints. The process begins after the first mark, so this ends. */
static bool past_scan(const struct travel_point *points, uint32_t count)
{
    for (scan_set(points, count, false);; position_copy(&scan->to, &scan->from)) {
        octo_assert(scan->to.mark.number > 1);
        const struct mark checkpoint = timeline_before(scan->to.mark.number);
        position_set(&scan->from, &checkpoint);
        if (!timeline_job(&checkpoint, scan_begin))
            return false;
        if (scan->result != FOUND_NONE)
            return true;
    }
}

/* Moves a hit on to the last hit of these points in its stretch, if there is one. */
static bool stretch_scan(const struct travel_point *points, uint32_t count)
{
    if (scan->result != FOUND_HIT)
        return true;
    scan_set(points, count, true);
    position_copy(&scan->from, &scan->found);
    const bool done = timeline_job(&scan->from.mark, scan_begin);
    if (scan->result == FOUND_NONE)
        scan->result = FOUND_HIT;
    return done;
}

static void result_take(void)
{
    journey->arrival = ARRIVED_INTERRUPTED;
    if (scan->result == FOUND_INTERRUPTION)
        return;
    journey->arrival = scan->result == FOUND_HIT ? ARRIVED_AT_POINT : ARRIVED_AT_BEGINNING;
    journey->thread = scan->thread;
    position_copy(&journey->position, &scan->found);
}

static const struct leg *last_leg(enum point_kind kind)
{
    struct position *const position = &journey->position;
    struct leg *const last =
        position->leg_count > 0 ? &position->legs[position->leg_count - 1] : NULL;

    return last != NULL && last->point.kind == kind ? last : NULL;
}

/* In a long loop, an anchor costs two stops in every turn. A loop that has changed some memory has
 * probably just changed its neighbours, and those cost nothing until then. The larger distance is a
 * multiple of the usual sizes of elements. */
static bool anchor_reach(void)
{
    static const uint64_t distances[] = {3840, 8};
    const struct leg *const change = last_leg(AT_CHANGE);

    scan->is_trial = change != NULL;
    bool done = stretch_scan(scan->anchors, scan->anchor_count);
    const bool loops = change != NULL && scan->gave_up;
    for (size_t i = 0; done && loops && i < 2 * sizeof distances / sizeof distances[0]; i++) {
        const uint64_t word = change->point.address & ~7ull, distance = distances[i / 2];
        done = stretch_scan(
            &(struct travel_point){.kind = AT_CHANGE,
                                   .address = i % 2 == 0 ? word - distance : word + distance,
                                   .size = 8},
            1);
    }
    scan->is_trial = false;
    return done && (!loops || stretch_scan(scan->anchors, scan->anchor_count));
}

/* Makes the previous stop on the way to the position the scan's hit. False: there is none. */
static bool way_shorten(int thread)
{
    struct position *const found = &scan->found;

    position_copy(found, &journey->position);
    if (found->leg_count == 0 || found->mark.thread != thread)
        return false;
    if (--found->legs[found->leg_count - 1].count == 0)
        found->leg_count--;
    scan->result = FOUND_HIT;
    scan->thread = thread;
    return found->leg_count > 0;
}

/* This finds an earlier place in the thread's latest stretch, the anchors of its end, and the last
 * of those that it has passed. Only the rest is stepped. */
bool travel_step_back(int thread)
{
    const struct travel_point first = {.kind = AT_FIRST_STEP, .thread = thread},
                              step = {.kind = AT_STEP, .thread = thread};

    do {
        const bool shortened = way_shorten(thread);
        if (!shortened && !past_scan(&first, 1))
            return false;
        if ((!shortened || last_leg(AT_STEP) == NULL) &&
            !(stretch_scan(&step, 0) && anchor_reach() && stretch_scan(&step, 1)))
            return false;
        result_take();
    } while (scan->result == FOUND_HIT && last_leg(AT_CHANGE) != NULL);
    return true;
}

bool travel_back(void)
{
    if (!past_scan(journey->points, journey->point_count))
        return false;
    result_take();
    return scan->result != FOUND_HIT || last_leg(AT_CHANGE) == NULL ||
           travel_step_back(scan->thread);
}
