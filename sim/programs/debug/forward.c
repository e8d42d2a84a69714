/* A runner goes to the journey's position, and from there forward from stop to stop. */
#include "sim/programs/debug/cursor.h"

#include <inttypes.h>
#include <sys/wait.h>

struct journey *journey;

static struct {
    bool moves;            /* A runner that replaces a failed copy goes on without an arrival. */
    bool overshot;         /* The process has ended, so the next runner goes to its last mark. */
    uint64_t from_mark;    /* of the latest arrival */
    uint64_t from_address; /* of the thread that steps */
} * shared;

static struct {
    struct cursor cursor;
    struct counter counters[POINTS_MAX + 1]; /* The step follows the points. */
    uint32_t count;
    bool exited; /* The process has, with this status. */
    int status, signal;
} own;

void travel_prepare(void)
{
    journey = timeline_share(sizeof *journey);
    shared = timeline_share(sizeof *shared);
    backward_prepare();
}

static void counters_make(void)
{
    for (own.count = 0; own.count < journey->point_count; own.count++)
        own.counters[own.count] = counter_of(journey->points[own.count]);
    if (journey->stepping != 0)
        own.counters[own.count++] =
            counter_of((struct travel_point){.kind = AT_STEP, .thread = journey->stepping});
}

static void arrive(enum arrival arrival)
{
    shared->moves = false;
    journey->arrival = arrival;
    if (process_runs())
        journey->thread = followed.thread.id;
    if (journey->thread == 0 || travel_thread(journey->thread).self == NULL)
        journey->thread = travel_thread(0).id;
    journey->arrived();
    const struct linux_thread stepping = travel_thread(journey->stepping);
    journey->signal = 0;
    shared->moves = true;
    shared->from_mark = followed.mark.number;
    shared->from_address = stepping.self != NULL ? tracer_address(stepping.tracee) : 0;
    counters_make();
}

static void exited(const struct linux_exit *exit)
{
    if (own.exited || !own.cursor.reached || travel_thread(0).self != NULL)
        return;
    own.exited = true;
    own.status = exit->status;
    own.signal = exit->crash != NULL ? exit->crash->signal : 0;
}

[[noreturn]] static void process_ended(void)
{
    struct text_line line = {.size = 0};

    if (!own.exited)
        text_add(&line, "Next, the process is killed, or executes another program.");
    else if (WIFEXITED(own.status))
        text_add(&line, "Next, the process exits with status %d.", WEXITSTATUS(own.status));
    else
        text_add(&line, "Next, the process ends by signal %d.", WTERMSIG(own.status));
    if (followed.world->over)
        text_add(&line, " The run ends with the trace hash %016" PRIx64 ".", followed.world->hash);
    (void)snprintf(journey->ending, sizeof journey->ending, "%.150s\n", line.text);
    journey->signal = journey->position.mark.number != shared->from_mark ? own.signal : 0;
    journey->arrival = ARRIVED_AT_END;
    shared->moves = false;
    shared->overshot = true;
    timeline_done();
}

static bool step_has_moved(void)
{
    return process_runs() && followed.thread.id == journey->stepping &&
           tracer_address(followed.thread.tracee) != shared->from_address;
}

static bool hit_stops(uint32_t number)
{
    if (number == journey->point_count)
        return step_has_moved();
    return journey->points[number].kind == AT_CHANGE ||
           (!journey->steps_alone && journey->holds(number));
}

/* gdb lifts a breakpoint while one thread steps over it alone. That step ends with the stretch at
 * the latest, so that no other thread passes there unseen. */
static void move(enum sighting sighting)
{
    if (sighting == 0) {
        if (travel_thread(0).self == NULL)
            process_ended();
        position_set(&journey->position, &followed.mark);
        journey->steps_alone &= travel_thread(journey->stepping).self != NULL;
    }
    for (uint32_t i = 0; i < own.count; i++) {
        if (!counter_hit(&own.counters[i], sighting))
            continue;
        const bool stops = hit_stops(i);
        if (!stops && !is_interrupted())
            continue;
        if (sighting != 0)
            position_extend(&journey->position, own.counters[i].leg);
        arrive(stops ? ARRIVED_AT_POINT : ARRIVED_INTERRUPTED);
        return;
    }
    if (sighting != 0)
        return;
    if (journey->steps_alone && followed.mark.moment == LINUX_STOP_HANDLED && step_has_moved())
        arrive(ARRIVED_AT_POINT);
    else if (is_interrupted())
        arrive(ARRIVED_INTERRUPTED);
}

static void see(enum sighting sighting)
{
    if (own.cursor.reached) {
        move(sighting);
    } else if (cursor_reaches(&own.cursor, sighting)) {
        if (followed.mark.number != journey->position.mark.number)
            position_set(&journey->position, &followed.mark);
        if (shared->moves)
            counters_make();
        else
            arrive(journey->arrival);
    }
    while (own.cursor.reached && followed.mark.moment == 0 && followed.world->over) {
        (void)snprintf(journey->ending, sizeof journey->ending,
                       "The run ends with the trace hash %016" PRIx64 ".\n", followed.world->hash);
        arrive(ARRIVED_AT_END);
    }
    sightings_begin(see, sighting);
    sightings_add(own.counters, own.count);
    sightings_add_cursor(&own.cursor);
}

static void mark_see(void)
{
    see(0);
}

static void visit_begin(void)
{
    static const struct listener listener = {.mark = mark_see, .exited = exited};

    memset(&own, 0, sizeof own);
    own.cursor.position = &journey->position;
    followed.listener = &listener;
}

bool travel_visit(void)
{
    do {
        shared->overshot = false;
        if (!timeline_job(&journey->position.mark, visit_begin))
            return false;
    } while (shared->overshot);
    return true;
}
