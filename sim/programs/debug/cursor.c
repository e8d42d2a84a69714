#include "sim/programs/debug/cursor.h"

#define SIGHTINGS_PER_POLL 256u

static_assert(POINTS_MAX + 2 <= OBSERVED_MAX, "the points and two cursors fit");

static struct thread_observer observer;

static bool is_own(const struct linux_thread *thread)
{
    return thread->computer == journey->computer && thread->process == journey->process &&
           thread->space == journey->space;
}

bool process_runs(void)
{
    return is_own(&followed.thread);
}

struct linux_thread travel_thread(int id)
{
    struct linux_thread thread = {.self = NULL};

    while (linux_thread_next(followed.model, journey->computer, &thread) &&
           !(is_own(&thread) && (id == 0 || thread.id == id))) {
    }
    return thread;
}

uint64_t travel_value(const struct travel_point *point)
{
    const struct linux_thread thread = travel_thread(0);
    uint8_t bytes[POINT_BYTES_MAX];

    octo_assert(point->size <= sizeof bytes);
    if (point->kind != AT_CHANGE || thread.self == NULL ||
        !tracer_read(thread.tracee, point->address, bytes, point->size))
        return 0;
    return octo_hash(bytes, point->size, 0);
}

bool is_interrupted(void)
{
    static uint32_t calls;

    return ++calls % SIGHTINGS_PER_POLL == 0 && journey->interrupted();
}

/* ---- Counting -------------------------------------------------------------------------------- */

struct counter counter_of(struct travel_point point)
{
    return (struct counter){{point, 0}, travel_value(&point)};
}

static bool concerns_thread(const struct travel_point *point)
{
    return point->thread == 0 || point->thread == followed.thread.id;
}

/* System calls and other processes change memory too, which the next mark shows. */
static bool has_changed(struct counter *counter)
{
    const uint64_t before = counter->value;

    if (followed.mark.computer == journey->computer ||
        followed.previous.computer == journey->computer)
        counter->value = travel_value(&counter->leg.point);
    return counter->value != before;
}

bool counter_hit(struct counter *counter, enum sighting sighting)
{
    const struct travel_point *const point = &counter->leg.point;
    bool hit = sighting == SIGHT_BEFORE && concerns_thread(point);

    switch (point->kind) {
    case AT_ADDRESS:
        hit = hit && tracer_address(followed.thread.tracee) == point->address;
        break;
    case AT_CHANGE:
        hit = sighting != SIGHT_BEFORE && has_changed(counter);
        break;
    case AT_FIRST_STEP:
        hit = hit && counter->leg.count == 0;
        break;
    case AT_STEP:
        break;
    }
    counter->leg.count = sighting == 0 ? 0 : counter->leg.count + hit;
    return hit;
}

bool cursor_reaches(struct cursor *cursor, enum sighting sighting)
{
    const struct position *const position = cursor->position;

    if (cursor->reached)
        return false;
    if (!cursor->in_stretch) {
        if (sighting != 0 || !timeline_is_at(&position->mark))
            return false;
    } else if (sighting == 0) {
        cursor->leg = position->leg_count;
    } else if (counter_hit(&cursor->counter, sighting) &&
               cursor->counter.leg.count == position->legs[cursor->leg].count) {
        cursor->leg++;
    } else {
        return false;
    }
    cursor->reached = cursor->leg == position->leg_count;
    cursor->in_stretch = !cursor->reached;
    if (cursor->in_stretch)
        cursor->counter = counter_of(position->legs[cursor->leg].point);
    return cursor->reached;
}

/* ---- Sightings ------------------------------------------------------------------------------- */

void sightings_begin(void (*see)(enum sighting sighting), enum sighting sighting)
{
    const bool computes = followed.mark.moment == LINUX_STRETCH_BEGINS && process_runs();

    observer.see = see;
    observer.steps = false;
    observer.address_count = observer.range_count = 0;
    if (sighting == 0)
        tracer_observe(computes ? followed.thread.tracee : NULL, &observer);
}

void sightings_add(const struct counter *counters, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct travel_point *const point = &counters[i].leg.point;
        if (!concerns_thread(point))
            continue;
        observer.steps |= point->kind == AT_STEP;
        if (point->kind == AT_ADDRESS)
            observer.addresses[observer.address_count++] = point->address;
        if (point->kind == AT_CHANGE)
            observer.ranges[observer.range_count++] =
                (struct observed_range){point->address, point->size};
    }
}

void sightings_add_cursor(const struct cursor *cursor)
{
    sightings_add(&cursor->counter, cursor->in_stretch);
}

/* ---- Positions ------------------------------------------------------------------------------- */

void position_set(struct position *position, const struct mark *mark)
{
    position->mark = *mark;
    position->leg_count = 0;
}

void position_copy(struct position *to, const struct position *from)
{
    memcpy(to, from, offsetof(struct position, legs) + from->leg_count * sizeof from->legs[0]);
}

void position_extend(struct position *position, struct leg leg)
{
    struct leg *const next = position->legs + position->leg_count;

    if (position->leg_count > 0 && memcmp(&next[-1].point, &leg.point, sizeof leg.point) == 0) {
        next[-1].count += leg.count;
    } else if (position->leg_count < LEGS_MAX) { /* Otherwise it stays a little earlier. */
        *next = leg;
        position->leg_count++;
    }
}
