/* The first pass stops the run, and chooses the mark to look at. If the stop is the end of a
 * process, that is the last mark at which it lives. For an anomaly in the history, it is the first
 * mark after the wrong operation. */
#include "sim/programs/debug/debug.h"
#include "sim/base/arrays.h"
#include "sim/programs/verdict/verdict.h"

#include <stdlib.h>
#include <sys/wait.h>

#define RELAY_NS (10 * OCTO_MS) /* A shell passes the end of its child on within this time. */

static struct {
    struct until until;
    uint32_t matches;
    bool fired;       /* The run stops at the next mark. */
    struct mark stop; /* Its number is 0 until it is known. */
    uint32_t exited;  /* A process of this computer has ended since the latest mark; or 0. */
    struct ending_process {
        struct mark last, cause; /* The latter may be a panic, or the end of a child. */
        int code;
    } exits[LINUX_COMPUTERS];            /* the latest of each */
    struct mark panics[LINUX_COMPUTERS]; /* where each has printed its latest panic */
    struct mark *lines;                  /* the first mark after each line of the history */
    size_t line_count;
    size_t blamed; /* as for until_blame, or 0 */
} own;

static void lines_note(size_t count)
{
    while (own.line_count < count) {
        own.lines = array_grown(own.lines, own.line_count, sizeof *own.lines);
        own.lines[own.line_count++] = followed.mark;
    }
}

/* A line that has no mark yet belongs to the verdict's own moment. */
void until_blame(const struct octo_world *world, size_t line)
{
    if (world == followed.world && !world->over && line <= own.line_count)
        own.blamed = line;
}

static void panic_note(const struct mark *mark)
{
    const struct fatal_line *const fatal = &run_of(followed.world)->computers[mark->computer].fatal;

    if (fatal->at == mark->time && own.panics[mark->computer].time != mark->time &&
        fatal->line.level >= LEVEL_ERROR && strstr(fatal->line.text, "panic") != NULL)
        own.panics[mark->computer] = *mark;
}

/* By the exit, a panic may have unwound the stack. */
static const struct mark *cause_of(const struct linux_exit *exit)
{
    const struct fatal_line *const fatal = &run_of(followed.world)->computers[exit->computer].fatal;
    const struct mark *const panic = &own.panics[exit->computer];

    return exit->status != 0 && exit->crash == NULL && panic->number != 0 &&
                   panic->process == followed.mark.process && panic->time == fatal->at &&
                   fatal_line_explains(fatal, followed.world->now)
               ? panic
               : &followed.mark;
}

/* A shell exits with the status of its child, or with 128 plus its signal. */
static void exited(const struct linux_exit *exit)
{
    struct ending_process *const latest = &own.exits[exit->computer];
    const struct mark *const mark = &followed.mark;
    const int code =
        WIFEXITED(exit->status) ? WEXITSTATUS(exit->status) : 128 + WTERMSIG(exit->status);
    const bool relays = WIFEXITED(exit->status) && code == latest->code && mark->process != 0 &&
                        mark->process == latest->last.parent &&
                        mark->time - latest->last.time <= RELAY_NS;

    *latest = (struct ending_process){*mark, relays ? latest->cause : *cause_of(exit), code};
    own.exited = exit->computer;
}

static void event_match(const struct node_event *event, uint32_t rank)
{
    const struct trigger *const trigger = &own.until.trigger;

    if (own.until.kind != UNTIL_TRIGGER || followed.world->over ||
        !trigger_fires(trigger, event, rank, &own.matches))
        return;
    if (trigger->delay_ns != 0) {
        own.until.kind = UNTIL_TIME;
        own.until.value = followed.world->now + trigger->delay_ns;
        return;
    }
    own.fired = true;
    if (event->kind == EVENT_EXIT)
        own.stop = own.exits[event->node].cause;
    if (event->before) {
        own.stop = followed.mark;
        follow_stop();
    }
}

static bool has_failed(const struct octo_world *world)
{
    const struct octo_verdict *const verdict = &run_of(world)->judgement->verdict;

    return verdict->property != OCTO_PROPERTY_NONE || verdict->undecided;
}

/* A run that is over finishes its item, as it does without a stop. */
static void mark_judge(void)
{
    struct octo_world *const world = followed.world;
    const uint32_t computer = own.exited;
    const size_t lines = run_of(world)->judgement->history.event_count;

    own.exited = 0;
    panic_note(&followed.mark);
    if (own.until.kind == UNTIL_FAILURE)
        lines_note(lines);
    own.fired |= own.until.kind == UNTIL_LINE && lines >= own.until.value;
    own.fired |= own.until.kind == UNTIL_EVENT && world->events >= own.until.value;
    own.fired |= world->over && (own.until.kind == UNTIL_END || has_failed(world));
    if (own.until.kind == UNTIL_TIME && followed.mark.moment == 0 && !world->over &&
        queue_next_time(world->queue) > own.until.value) {
        followed.mark.time = world->now = own.until.value;
        own.fired = true;
    }
    if (!own.fired)
        return;
    if (own.stop.number == 0 && computer == 0)
        own.stop = followed.mark;
    else if (own.stop.number == 0)
        own.stop = world->over ? own.exits[computer].cause : followed.previous;
    if (!world->over)
        follow_stop();
}

bool until_follow(struct octo_world *world, struct until *until, struct mark *stop)
{
    static const struct listener plain = {mark_judge, NULL, exited},
                                 triggered = {mark_judge, event_match, exited};

    memset(&own, 0, sizeof own);
    own.until = *until;
    followed.listener = until->kind == UNTIL_TRIGGER ? &triggered : &plain;
    follow_run(world);
    timeline_leave();
    *stop = own.stop;
    if (own.blamed != 0) {
        const struct history_event *const line =
            &run_of(world)->judgement->history.events[own.blamed - 1];
        *stop = own.lines[own.blamed - 1];
        *until = (struct until){UNTIL_LINE, own.blamed, .line_event = line->event,
                                .line_time = line->time};
    }
    free(own.lines);
    return own.fired;
}
