/* Finds the classes of fault that a failure of programs needs, in 5 to 15 runs. Unless a guess
 * succeeds, it leaves the operations as they are. It removes whole classes before single faults. */
#include "sim/min/follow.h"

#include "sim/base/texts.h"
#include "sim/plan/fault_classes.h"
#include "sim/plan/file_words.h"

/* These are efforts. */
#define END_RUNS     5u
#define ANCHORS_RUNS 2u
#define CLASSES_RUNS 6u
#define LOSSES_RUNS  2u

#define DOWN_NS           (100 * OCTO_MS)
#define LAST_RESTART_KILL 1u /* in `how=` */

/* An exit within this time after an error is the result of that error. */
#define EXIT_NS (10 * OCTO_MS)

static fault_set class_of(const struct octo_plan *plan, uint32_t index)
{
    return fault_set_of(plan_line_class(plan, &plan->lines[index]));
}

static fault_set classes_of(const struct octo_plan *plan)
{
    fault_set classes = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        classes |= class_of(plan, i);
    return classes;
}

/* The removal of a fault also takes lines before it, so the loop begins anew after each. */
static bool classes_remove(struct min_search *search, fault_set classes)
{
    struct octo_plan plan = min_plan_copy(&search->best);
    const bool any = (classes_of(&plan) & classes) != 0;
    uint32_t kept = 0;

    for (uint32_t i = plan.count; i-- > 0;) {
        if ((class_of(&plan, i) & classes) != 0 && min_is_fault(&plan.lines[i])) {
            min_fault_remove(&plan, i);
            i = plan.count;
        }
    }
    for (uint32_t i = 0; i < plan.count; i++) {
        if ((class_of(&plan, i) & classes) == 0 || plan_is_outcome(&plan.lines[i]))
            plan.lines[kept++] = plan.lines[i];
    }
    plan.count = kept;
    return min_try(search, &plan, any ? MIN_ORDERS : 0, "deleting");
}

/* ---- Restarts -------------------------------------------------------------------------------- */

static void line_kill(struct octo_plan_line *line)
{
    if (line->key.purpose == OCTO_DECIDE_CRASH_AT_IO)
        min_crash_time(line);
    if (line->key.purpose == OCTO_DECIDE_CRASH && line->timed) {
        line->fault = OCTO_FAULT_KILL;
        plan_line_unset(line, VALUE_LOSES);
    } else if (line->key.purpose == OCTO_DECIDE_IO_FAULT) {
        plan_line_set(line, VALUE_HOW, IO_KILL);
        plan_line_unset(line, VALUE_OPERATIONS);
    } else if (line->key.purpose == OCTO_DECIDE_ENGINE) {
        plan_line_set(line, VALUE_HOW, LAST_RESTART_KILL);
    }
}

static void classes_kill(struct min_search *search, fault_set classes)
{
    struct octo_plan plan = min_plan_copy(&search->best);
    const bool any = (classes_of(&plan) & classes) != 0;

    if (fault_set_has(classes, FAULT_CLASS_POWER_LOSS))
        (void)min_lines_drop(&plan, plan_is_outcome);
    for (uint32_t i = 0; i < plan.count; i++) {
        if ((class_of(&plan, i) & classes) != 0)
            line_kill(&plan.lines[i]);
    }
    (void)min_try(search, &plan, any ? MIN_ORDERS : 0, "deleting");
}

static bool changes_file(const struct node_event *event, const char *path)
{
    return (event->kind == EVENT_WRITE || event->kind == EVENT_CREATE ||
            event->kind == EVENT_RENAME || event->kind == EVENT_DELETE) &&
           (strcmp(last_name(event->text), last_name(path)) == 0 ||
            (event->target != nullptr && strcmp(last_name(event->target), last_name(path)) == 0));
}

/* Returns the latest change that the power loss at this time has lost, or NULL. The line of a power
 * loss may be a nanosecond late: see min_crash_time. */
static const struct min_event *change_lost_at(const struct min_events *events, octo_time_ns at)
{
    const struct min_event *const first = events->items, *latest = nullptr;

    for (const struct min_event *lost = first; lost < first + events->count; lost++) {
        if (lost->event.kind != EVENT_NONE || lost->event.target == nullptr || at - lost->at > 1)
            continue;
        for (const struct min_event *one = lost; one > (latest != nullptr ? latest : first);) {
            one--;
            if (one->event.node == lost->event.node &&
                changes_file(&one->event, lost->event.target))
                latest = one;
        }
    }
    return latest;
}

/* A power loss that only loses the change in progress leaves the same files as a kill just before
 * that change. If such a kill fails too, the failure does not show a missing sync. */
static void power_losses_precede(struct min_search *search)
{
    const fault_set losses = FAULT_SET(POWER_LOSS);
    bool any = false;

    if ((classes_of(&search->best) & losses) == 0 || !min_events_update(search))
        return;
    struct octo_plan plan = min_plan_copy(&search->best);
    (void)min_lines_drop(&plan, plan_is_outcome);
    for (uint32_t i = 0; i < plan.count; i++) {
        if ((class_of(&plan, i) & losses) == 0)
            continue;
        const struct min_event *const change = change_lost_at(search->events, plan.lines[i].at_ns);
        line_kill(&plan.lines[i]);
        if (change == nullptr || change->at == 0)
            continue;
        struct octo_plan_line kill =
            plan_timed_line(OCTO_DECIDE_CRASH, OCTO_FAULT_KILL, (uint8_t)change->event.node);
        kill.at_ns = change->at - 1;
        plan_line_set(&kill, VALUE_DOWN,
                      plan_line_has(&plan.lines[i], VALUE_DOWN)
                          ? plan_line_value(&plan.lines[i], VALUE_DOWN)
                          : DOWN_NS);
        min_lines_remove(&plan, i, i + 1);
        min_line_insert(&plan, &kill);
        any = true;
    }
    min_anchors_set(&plan, search->events, ANCHOR_RARE | ANCHOR_EARLIER | ANCHOR_FOR_CUTS);
    (void)min_try(search, &plan, any ? MIN_ORDERS : 0, "deleting");
}

/* Returns the time of the file operation after which a disk error has made its node exit, or 0. */
static octo_time_ns fatal_operation_time(const struct min_events *events,
                                         const struct octo_plan_line *error)
{
    const octo_time_ns until = octo_max_u64(min_line_end(error), error->at_ns) + EXIT_NS;
    octo_time_ns at = 0;
    size_t exit = 0;

    while (exit < events->count && (events->items[exit].event.kind != EVENT_EXIT ||
                                    events->items[exit].event.node != error->key.actor ||
                                    events->items[exit].at < error->at_ns))
        exit++;
    if (exit == events->count || events->items[exit].at > until)
        return 0;
    for (size_t i = 0; i < events->site_count && events->sites[i].events_before <= exit; i++)
        at = events->sites[i].key.actor == error->key.actor ? events->sites[i].at : at;
    return min_is_error(error) ? error->at_ns : at;
}

/* A node that exits at a disk error may only need the restart. So each such error becomes a kill
 * just before the operation that has failed. */
static void exits_kill(struct min_search *search, fault_set errors)
{
    bool any = false;

    if ((classes_of(&search->best) & errors) == 0 || !min_events_update(search))
        return;
    struct octo_plan plan = min_plan_copy(&search->best);
    for (uint32_t i = 0; i < plan.count; i++) {
        const octo_time_ns at = (class_of(&plan, i) & errors) != 0
                                    ? fatal_operation_time(search->events, &plan.lines[i])
                                    : 0;
        if (at == 0)
            continue;
        struct octo_plan_line kill =
            plan_timed_line(OCTO_DECIDE_CRASH, OCTO_FAULT_KILL, plan.lines[i].key.actor);
        kill.at_ns = at - 1;
        plan_line_set(&kill, VALUE_DOWN, DOWN_NS);
        min_lines_remove(&plan, i, i + 1);
        min_line_insert(&plan, &kill);
        any = true;
        i = UINT32_MAX; /* The lines have moved, so the loop begins anew. */
    }
    min_anchors_set(&plan, search->events, ANCHOR_RARE | ANCHOR_EARLIER | ANCHOR_FOR_CUTS);
    (void)min_try(search, &plan, any ? MIN_ORDERS : 0, "deleting");
}

/* The last of the disk errors becomes a kill, if no other is of its class. */
static void last_error_kill(struct min_search *search, fault_set errors)
{
    struct octo_plan plan = min_plan_copy(&search->best);
    fault_set earlier = 0;
    uint32_t last = plan.count;

    for (uint32_t i = 0; i < plan.count; i++) {
        if ((class_of(&plan, i) & errors) == 0)
            continue;
        earlier |= last < i ? class_of(&plan, last) : 0;
        last = i;
    }
    const bool is_alone = earlier != 0 && (class_of(&plan, last) & earlier) == 0;
    if (is_alone) {
        struct octo_plan_line kill =
            plan_timed_line(OCTO_DECIDE_CRASH, OCTO_FAULT_KILL, plan.lines[last].key.actor);
        kill.at_ns = plan.lines[last].at_ns;
        plan_line_set(&kill, VALUE_DOWN, DOWN_NS);
        min_lines_remove(&plan, last, last + 1);
        min_line_insert(&plan, &kill);
    }
    (void)min_try(search, &plan, is_alone ? MIN_ORDERS : 0, "deleting");
}

/* Beside other faults, a disk error may only be what makes its node exit and start again. */
void min_restarts_kill(struct min_search *search)
{
    const fault_set errors = FAULT_SET(FAILED_WRITE) | FAULT_SET(FAILED_SYNC) |
                             FAULT_SET(DISK_ERROR) | FAULT_SET(FULL_DISK);
    const fault_set stops =
        fault_set_whole(FAULT_SET(KILL) | FAULT_SET(SIGTERM) | FAULT_SET(POWER_LOSS));

    if (search->best.options.tuning.kinds[OCTO_FAULT_KILL] == OCTO_SIM_KIND_OFF)
        return;
    classes_kill(search, fault_set_whole(FAULT_SET(POWER_LOSS)));
    power_losses_precede(search);
    classes_kill(search, fault_set_whole(FAULT_SET(SIGTERM)));
    exits_kill(search, errors);
    const fault_set others = classes_of(&search->best) & ~errors & ~FAULT_SET_TIMING;
    if (others != 0 && (others & stops) == 0)
        classes_kill(search, errors);
    if ((classes_of(&search->best) & stops) == 0)
        last_error_kill(search, errors);
}

/* ---- The order of the steps ------------------------------------------------------------------ */

/* A class may be needed only because it shifts the others, so what is left gets a second pass. */
static void classes_cut(struct min_search *search)
{
    for (fault_set before = 0; before != classes_of(&search->best);) {
        before = classes_of(&search->best);
        for (enum fault_class which = FAULT_CLASS_COUNT; --which > FAULT_CLASS_NONE;)
            (void)classes_remove(search, fault_set_of(which));
    }
}

/* Changes near the end come first, because they keep the past and make each later run cheaper. */
void min_classes(struct min_search *search, fault_set suspects)
{
    search->tries = 1;
    min_start_anchor(&search->best, search->events);
    search->is_cited =
        (min_restart_guess(search) || min_guess(search)) && min_events_update(search);
    if (!search->is_cited) {
        min_effort_bound(search, END_RUNS);
        min_end_cut(search);
        search->effort_ends = 0;
        const bool is_alone = min_last_fault_guess(search);
        min_effort_bound(search, ANCHORS_RUNS);
        if (!is_alone)
            min_loosen(search);
    }
    min_effort_bound(search, CLASSES_RUNS);
    min_lines_float(search);
    /* Most failures need one class, and the end cut has left a needed fault last. */
    const uint32_t last = min_last_fault(&search->best);
    const bool is_one_class = !search->is_cited && last < search->best.count &&
                              classes_remove(search, ~class_of(&search->best, last));
    if (!is_one_class && !classes_remove(search, suspects != 0 ? ~suspects | FAULT_SET_TIMING : 0))
        (void)classes_remove(search, FAULT_SET_TIMING);
    classes_cut(search);
    min_cuts(search, false);
    search->effort_ends = 0;
    if (search->is_cited && min_lines(&search->best) > 1)
        min_tail_cut(search);
    min_restarts_kill(search);
    min_effort_bound(search, LOSSES_RUNS);
    min_programs_losses(search);
    search->effort_ends = 0;
    search->is_examined = !search->sufficed && !min_stop;
    search->sufficed = false;
}
