/* A recording names its faults by times and counts, which any cut changes. These steps come before
 * the cuts, and replace those names. */
#include "sim/min/follow.h"

#include "sim/base/host_memory.h"
#include "sim/plan/fault_classes.h"

#define FLOATED_MOST 8u

constexpr uint32_t SPARE_RUNS = 4; /* an effort */

/* ---- Changes to a plan ----------------------------------------------------------------------- */

bool min_is_operation(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_PLAN_OP;
}

bool min_is_fault(const struct octo_plan_line *line)
{
    return !min_is_small(line) && !plan_line_is_wait(line) && line->key.purpose != OCTO_PLAN_OP &&
           line->key.purpose != OCTO_DECIDE_BRANCH;
}

static uint32_t lines_count(const struct octo_plan *plan, bool (*is)(const struct octo_plan_line *))
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += is(&plan->lines[i]);
    return count;
}

uint32_t min_faults(const struct octo_plan *plan)
{
    return lines_count(plan, min_is_fault);
}

uint32_t min_fault_at(const struct octo_plan *plan, uint32_t number)
{
    uint32_t index = 0;

    while (index < plan->count && (!min_is_fault(&plan->lines[index]) || number-- > 0))
        index++;
    return index;
}

uint32_t min_last_fault(const struct octo_plan *plan)
{
    return min_fault_at(plan, min_faults(plan) - 1);
}

struct octo_plan min_plan_copy(const struct octo_plan *plan)
{
    struct octo_plan copy;

    host_memory_require(octo_plan_copy(&copy, plan));
    return copy;
}

void min_line_insert(struct octo_plan *plan, const struct octo_plan_line *line)
{
    uint32_t at = 0;

    while (at < plan->count && plan->lines[at].key.purpose != OCTO_PLAN_OP &&
           plan->lines[at].at_ns < line->at_ns)
        at++;
    host_memory_require(octo_plan_add(plan, line));
    memmove(plan->lines + at + 1, plan->lines + at, (plan->count - 1 - at) * sizeof *line);
    plan->lines[at] = *line;
}

void min_text_set(struct octo_plan *plan, struct octo_plan_line *line, enum plan_value name,
                  const char *text)
{
    host_memory_require(plan_line_set_bytes(plan, line, name, text, (uint32_t)strlen(text)));
}

bool min_lines_drop(struct octo_plan *plan, bool (*drops)(const struct octo_plan_line *line))
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!drops(&plan->lines[i]))
            plan->lines[plan->count++] = plan->lines[i];
    }
    return plan->count < count;
}

static bool awaits_election(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    struct trigger trigger;

    return plan_line_trigger(&plan->options, plan->data, line, &trigger) == NULL &&
           trigger.kind == EVENT_LEADER;
}

static bool crashes_node(const struct octo_plan_line *line, uint8_t node)
{
    return (line->key.purpose == OCTO_DECIDE_CRASH ||
            line->key.purpose == OCTO_DECIDE_CRASH_AT_IO) &&
           !line->none && line->key.actor == node;
}

/* An error of a file, or what the file system makes of one. */
static bool is_of_error(const struct octo_plan_line *line)
{
    return min_is_error(line) || line->key.purpose == OCTO_DECIDE_FILE_FAULT;
}

/* Without its crash, a line that counts from the start of the next life would hit the life before,
 * and change the past. An error of a file may be needed at any time, unless no fault follows. */
static bool is_orphan(const struct octo_plan_line *line, bool fault_follows)
{
    const uint8_t purpose = line->key.purpose;

    return line->key.incarnation > 1 && min_is_small(line) && !plan_is_outcome(line) &&
           (!fault_follows || purpose == OCTO_DECIDE_PREEMPTION || purpose == OCTO_DECIDE_CLOCK ||
            (plan_line_may_float(line) && !is_of_error(line)));
}

/* An election belongs to the fault before it, and any other wait to the one after it. */
void min_fault_remove(struct octo_plan *plan, uint32_t index)
{
    const struct octo_plan_line fault = plan->lines[index];
    const bool crashes = crashes_node(&fault, fault.key.actor);
    bool in_next_life = true;
    const uint32_t count = plan->count;
    uint32_t first = index, next = index + 1;

    while (next < count && !min_is_fault(&plan->lines[next]))
        next++;
    const bool shares = next < count && plan->lines[next].at_ns < fault.at_ns + OCTO_MS;
    while (!shares && first > 0 && !min_is_fault(&plan->lines[first - 1]))
        first--;
    plan->count = first;
    for (uint32_t i = first; i < count; i++) {
        struct octo_plan_line line = plan->lines[i];
        const bool own = crashes && i > index && line.key.actor == fault.key.actor;
        in_next_life &= !own || !crashes_node(&line, fault.key.actor);
        if (own && in_next_life && is_orphan(&line, next < count))
            continue;
        line.key.incarnation -= own && line.key.incarnation > 1;
        const bool goes = min_is_anchor(&line)
                              ? i < next && awaits_election(plan, &line) == (i > index)
                              : own && plan_is_outcome(&line) && line.at_ns <= fault.at_ns;
        if (i != index && !goes)
            plan->lines[plan->count++] = line;
    }
}

void min_crash_time(struct octo_plan_line *line)
{
    const struct octo_plan_line given = *line;

    *line = plan_timed_line(OCTO_DECIDE_CRASH, OCTO_FAULT_POWER_LOSS, given.key.actor);
    line->at_ns = given.at_ns + 1;
    plan_line_set(line, VALUE_DOWN, plan_line_value(&given, VALUE_DOWN));
}

static octo_time_ns time_moved(octo_time_ns time, octo_time_ns at, int64_t ns)
{
    return time <= at ? time : ns < 0 && time - at <= (uint64_t)-ns ? at + 1 : time + (uint64_t)ns;
}

void min_time_insert(struct octo_plan *plan, octo_time_ns at, int64_t ns)
{
    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        const enum plan_value length = plan_line_has(line, VALUE_FOR) ? VALUE_FOR : VALUE_DOWN;
        const octo_time_ns began = line->at_ns;
        line->at_ns = time_moved(began, at, ns);
        if (line->timed && plan_line_has(line, length)) {
            const octo_time_ns end = time_moved(began + plan_line_value(line, length), at, ns);
            plan_line_set(line, length,
                          octo_min_u64(octo_max_u64(end - line->at_ns, 1), PLAN_DURATION_MAX));
        }
        if (plan_line_has(line, VALUE_FROM))
            plan_line_set(line, VALUE_FROM, time_moved(plan_line_from(line), at, ns));
    }
    plan->quiet_ns = time_moved(plan->quiet_ns, at, ns);
    plan->stage_ns = time_moved(plan->stage_ns, at, ns);
}

/* ---- The steps ------------------------------------------------------------------------------- */

static bool only_copy(void *context, uint32_t number, struct octo_plan *plan)
{
    return number == 0 && octo_plan_copy(plan, context);
}

bool min_fails(const struct min_search *search, struct octo_plan *plan)
{
    struct octo_plan copy = {.count = 0};
    struct min_replay replay;

    min_pool_require(search->pool, search->symptom, 0);
    const bool fails =
        !min_stop && min_pool_first(search->pool, search->signature, min_bound(search), only_copy,
                                    plan, &copy, &replay) == 0;
    octo_plan_free(&copy);
    octo_plan_free(plan);
    return fails;
}

/* This changes no past, so it needs no anchor. The last fault is the most likely to be needed. */
void min_tail_cut(struct min_search *search)
{
    uint32_t needed = 0;

    for (bool first = true; !min_stop && needed < min_faults(&search->best); first = false) {
        const uint32_t all = min_faults(&search->best), kept = first ? all - 1 : (needed + all) / 2;
        struct octo_plan plan = min_plan_copy(&search->best);
        for (uint32_t left = all; left > kept; left--)
            min_fault_remove(&plan, min_last_fault(&plan));
        if (!min_try(search, &plan, 1, "deleting"))
            needed = kept + 1;
    }
}

static bool is_small_beside_errors(const struct octo_plan_line *line)
{
    return min_is_small(line) && !is_of_error(line);
}

static void crashes_time(struct octo_plan *plan, const struct min_events *events)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.purpose == OCTO_DECIDE_CRASH_AT_IO)
            min_crash_time(&plan->lines[i]);
        if (plan->lines[i].timed && plan->lines[i].fault == OCTO_FAULT_POWER_LOSS)
            min_losses_name(plan, i, events);
    }
}

/* Only the first form drops the errors. The last but one is for `crash-at-io` lines, which count
 * from the crash before them. The last one keeps the run as it is. */
void min_loosen(struct min_search *search)
{
    static const struct {
        uint32_t anchors;
        bool (*drops)(const struct octo_plan_line *line);
    } forms[] = {{ANCHOR_RARE, min_is_small},
                 {ANCHOR_RARE, is_small_beside_errors},
                 {0, is_small_beside_errors},
                 {ANCHOR_RARE | ANCHOR_NEAR, is_small_beside_errors},
                 {ANCHOR_RARE | ANCHOR_EARLIER, is_small_beside_errors},
                 {ANCHOR_RARE, nullptr},
                 {ANCHOR_RARE, nullptr}};
    const uint32_t count = sizeof forms / sizeof forms[0];
    bool taken = min_faults(&search->best) == 0;

    if (lines_count(&search->best, min_is_anchor) == 0)
        min_anchors_probe(search, 1);
    for (uint32_t i = 0; i < count && !taken && !min_stop; i++) {
        struct octo_plan plan = min_plan_copy(&search->best);
        if (lines_count(&plan, min_is_anchor) == 0)
            min_anchors_set(&plan, search->events, forms[i].anchors | ANCHOR_FOR_CUTS);
        if (forms[i].drops != nullptr)
            (void)min_lines_drop(&plan, forms[i].drops);
        if (forms[i].drops != nullptr ||
            (i + 1 < count && min_purpose_count(&plan, OCTO_DECIDE_CRASH_AT_IO) > 0))
            crashes_time(&plan, search->events);
        taken = min_try(search, &plan, 1, "anchoring"); /* The pool knows a repeated form. */
    }
}

/* The message of a client moves with its operation, and an error with that of any client. Messages
 * count clients from c0. */
octo_time_ns min_operation_before(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    const uint8_t client = (uint8_t)octo_max_u64(line->key.actor, line->key.target);
    octo_time_ns began = line->at_ns;

    for (const struct octo_plan_line *op = plan->lines; op < plan->lines + plan->count; op++) {
        if (op->key.purpose == OCTO_PLAN_OP && (op->key.actor == client + 1 || is_of_error(line)) &&
            op->at_ns <= line->at_ns)
            began = op->at_ns;
    }
    return began;
}

/* What follows an error is safer with its count than with a time at which no operation begins. */
static bool is_pinned(const struct octo_plan *plan, const struct octo_plan_line *line, bool exact)
{
    return plan_line_may_float(line) && !plan_line_floats(line) &&
           (line->key.purpose != OCTO_DECIDE_FILE_FAULT ||
            (!exact && min_operation_before(plan, line) < line->at_ns));
}

void min_lines_float(struct min_search *search)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < search->best.count; i++)
        count += is_pinned(&search->best, &search->best.lines[i], false);
    if (count == 0 || count > FLOATED_MOST || !min_events_update(search))
        return;
    for (uint32_t exact = 0; exact < 2; exact++) {
        struct octo_plan plan = min_plan_copy(&search->best);
        for (struct octo_plan_line *line = plan.lines; line < plan.lines + plan.count; line++) {
            if (!is_pinned(&plan, line, exact))
                continue;
            const octo_time_ns from = exact ? line->at_ns : min_operation_before(&plan, line);
            if (line->key.purpose == OCTO_DECIDE_IO_FAULT)
                min_error_float(line, search->events, from, 0);
            else
                plan_line_float(line, from);
        }
        if (min_try(search, &plan, 1, "anchoring"))
            return;
    }
}

static bool injects(const struct octo_plan *plan, uint32_t index)
{
    return plan_line_class(plan, &plan->lines[index]) != FAULT_CLASS_NONE;
}

/* Removes such a line by its number, from 0. */
static void injection_remove(struct octo_plan *plan, uint32_t number)
{
    uint32_t index = 0;

    while (!injects(plan, index) || number-- > 0)
        index++;
    if (min_is_fault(&plan->lines[index]))
        min_fault_remove(plan, index);
    else
        min_lines_remove(plan, index, index + 1);
}

static uint32_t injections(const struct octo_plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += injects(plan, i);
    return count;
}

/* A fault may be left only because it delays an operation until the last fault comes, or causes
 * the event at which the seed has aimed that. The few operations that are left now have rare
 * events, which the last fault can follow instead. */
void min_faults_spare(struct min_search *search)
{
    const uint32_t count = injections(&search->best);

    if (count < 2 || count > MIN_FEW_FAULTS || !min_events_update(search))
        return;
    struct octo_plan loose = min_plan_copy(&search->best);
    for (uint32_t i = 0; i < loose.count; i++)
        plan_line_unset(&loose.lines[i], VALUE_AIM);
    min_anchors_set(&loose, search->events, ANCHOR_RARE | ANCHOR_FOR_CUTS);
    min_effort_bound(search, SPARE_RUNS);
    for (uint32_t number = 0; number < injections(&loose) && injections(&loose) > 1;) {
        struct octo_plan plan = min_plan_copy(&loose);
        injection_remove(&plan, number);
        if (!min_try(search, &plan, 1, "deleting")) {
            number++;
            continue;
        }
        octo_plan_free(&loose);
        loose = min_plan_copy(&search->best);
    }
    search->effort_ends = 0;
    octo_plan_free(&loose);
}
