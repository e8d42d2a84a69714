/* Chooses the events that the lines of a plan wait for. Each wait fires at its own event in the run
 * that it was taken from, so that run stays the same. */
#include "sim/min/follow.h"
#include "sim/plan/fault_classes.h"
#include "sim/plan/file_words.h"
#include "sim/scenario/programs.h"

#define ANCHORS_MAX   24u
#define PATTERNS_MAX  64u         /* A fault is compared with so many kinds of event, */
#define REACH_NS      OCTO_SECOND /* within this time before it. */
#define NEAR_NS       (10 * OCTO_MS)
#define ANSWER_NS     (100 * OCTO_MS)
#define BLUR_NS       (2 * OCTO_MS) /* Within this distance, the rarer event is the better. */
#define PROBE_NS      (5 * OCTO_MS)
#define RARE_MATCHES  40u
#define COUNTED_MOST  16u
#define LAST_SHARE    3u /* A random time would be as near in at most one of so many cases. */
#define EARLIER_SHARE 25u

struct anchors {
    struct octo_plan *plan;
    const struct min_events *events;
    uint32_t wanted;                             /* bits of enum min_anchor */
    const struct min_event *chosen[ANCHORS_MAX]; /* in their order */
    uint32_t count;
};

bool min_is_anchor(const struct octo_plan_line *line)
{
    return plan_line_is_wait(line) && line->key.actor != 0;
}

static bool matches(const struct trigger *trigger, const struct min_event *one)
{
    return trigger_matches(trigger, &one->event,
                           one->leader == one->event.node ? OCTO_SIM_LEADER : 0);
}

/* Counts the matches from one time to another, both included. */
static uint32_t matches_between(const struct min_events *events, const struct trigger *trigger,
                                octo_time_ns from, octo_time_ns to)
{
    uint32_t count = 0;

    for (size_t i = 0; i < events->count && events->items[i].at <= to; i++)
        count += events->items[i].at >= from && matches(trigger, &events->items[i]);
    return count;
}

/* ---- Which events ---------------------------------------------------------------------------- */

static bool resizes(const struct min_event *one)
{
    return one->event.kind == EVENT_EXTEND || one->event.kind == EVENT_SHRINK;
}

/* A fault causes these kinds in its own instant. A change of size is also told as a write. */
static bool precedes(const struct min_event *one, const struct octo_plan_line *fault)
{
    const enum event_kind kind = one->event.kind;

    return kind != EVENT_SERVING && kind != EVENT_ACTION && kind != EVENT_ROT && !resizes(one) &&
           one->at <= fault->at_ns;
}

static bool hits(const struct octo_plan_line *fault, const struct min_event *one)
{
    return fault->key.actor == one->event.node || fault->key.actor == 0 ||
           fault->key.actor > OCTO_SIM_NODES_MAX;
}

/* Returns the last event of the fault's node, or the last answer of any, or NULL. */
static const struct min_event *last_before(const struct min_events *events,
                                           const struct octo_plan_line *fault, bool answer)
{
    struct trigger trigger;

    for (size_t i = events->count; i-- > 0;) {
        const struct min_event *const one = &events->items[i];
        if (one->at + (answer ? ANSWER_NS : NEAR_NS) < fault->at_ns)
            break;
        if (precedes(one, fault) &&
            (answer ? one->event.kind == EVENT_OPERATION : hits(fault, one)) &&
            min_trigger_of(&one->event, &trigger))
            return one;
    }
    return NULL;
}

static bool is_among(const struct trigger *triggers, uint32_t count, const struct min_event *one)
{
    while (count > 0 && !matches(&triggers[count - 1], one))
        count--;
    return count > 0;
}

/* What a node does while its disk fails is its handling of the error, which a fix changes. */
static bool meets_error(const struct octo_plan *plan, const struct min_event *one)
{
    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        const bool is_full = line->timed && plan_line_class(plan, line) == FAULT_CLASS_FULL_DISK;
        if ((is_full || min_is_error(line)) && line->key.actor == one->event.node &&
            line->at_ns < one->at &&
            one->at <= (is_full ? min_line_end(line) : line->at_ns + NEAR_NS))
            return true;
    }
    return false;
}

/* Returns the event that is least likely to be so near by chance, or NULL. The texts of logs change
 * between releases, so they count for less than files. */
static const struct min_event *rarest_before(const struct anchors *anchors,
                                             const struct octo_plan_line *fault, uint32_t share)
{
    const struct min_events *const events = anchors->events;
    const octo_time_ns start = events->cited.serves < fault->at_ns ? events->cited.serves : 0;
    const struct min_event *best = NULL;
    struct trigger seen[PATTERNS_MAX];
    uint64_t least = (octo_max_u64(anchors->plan->quiet_ns, fault->at_ns) - start) / share;
    uint32_t count = 0;

    for (size_t i = events->count; i-- > 0 && count < PATTERNS_MAX;) {
        const struct min_event *const one = &events->items[i];
        if (one->at + REACH_NS < fault->at_ns || one->at < start)
            break;
        if (one->event.kind == EVENT_LINE && one->event.node != fault->key.actor &&
            one->at + NEAR_NS < fault->at_ns)
            continue;
        if (one->at + ANSWER_NS < fault->at_ns && meets_error(anchors->plan, one))
            continue;
        if (!precedes(one, fault) || is_among(seen, count, one) ||
            !min_trigger_of(&one->event, &seen[count]))
            continue;
        const uint64_t often = matches_between(events, &seen[count], start, OCTO_NEVER);
        const uint64_t cost = often * (fault->at_ns - one->at + BLUR_NS) *
                              (hits(fault, one) ? 1 : 4) *
                              (one->event.kind == EVENT_CONNECTION ? 4
                               : one->event.kind == EVENT_LINE     ? 2
                                                                   : 1);
        seen[count++].nodes = 1u << one->event.node;
        if (often <= RARE_MATCHES && cost < least) {
            least = cost;
            best = one;
        }
    }
    return best;
}

/* Returns the change of size that a power loss loses, or that has just overtaken a lost write; or
 * NULL. Another build resizes at another point of its work, and would survive the old one. */
static const struct min_event *resizing_before(const struct anchors *anchors,
                                               const struct octo_plan_line *fault)
{
    char buffer[PLAN_PATTERN_BYTES];
    const char *const loses = plan_line_text(anchors->plan->data, fault, VALUE_LOSES, buffer);
    bool synced = false;
    uint64_t seed;

    for (size_t i = anchors->events->count; i-- > 0;) {
        const struct min_event *const one = &anchors->events->items[i];
        const char *const path = one->event.text;
        if (one->at > fault->at_ns || !hits(fault, one))
            continue;
        if (one->event.kind == EVENT_START || one->at + REACH_NS < fault->at_ns)
            break;
        synced |= one->event.kind == EVENT_SYNC && !one->event.before;
        if (resizes(one) && (plan_loses(loses, "truncate", path, &seed) ||
                             plan_loses(loses, "allocate", path, &seed)))
            return one;
        if (one->event.kind == EVENT_SHRINK && !synced && one->at + NEAR_NS >= fault->at_ns &&
            plan_loses(loses, "write", path, &seed))
            return one;
    }
    return NULL;
}

/* Returns the event at which the seed has aimed a fault, or NULL. */
static const struct min_event *aim_before(const struct anchors *anchors,
                                          const struct octo_plan_line *fault)
{
    char aim[PLAN_PATTERN_BYTES], text[TRIGGER_TEXT_BYTES];
    struct trigger trigger;

    (void)plan_line_text(anchors->plan->data, fault, VALUE_AIM, aim);
    for (size_t i = anchors->events->count; aim[0] != '\0' && i-- > 0;) {
        const struct min_event *const one = &anchors->events->items[i];
        if (one->at + REACH_NS < fault->at_ns)
            break;
        if (one->at > fault->at_ns || !min_trigger_of(&one->event, &trigger))
            continue;
        event_describe(&one->event, text);
        if (strcmp(text, aim) == 0)
            return one;
    }
    return NULL;
}

static void choose(struct anchors *anchors, const struct min_event *one)
{
    uint32_t at = 0;

    if (one == NULL || anchors->count == ANCHORS_MAX)
        return;
    while (at < anchors->count && anchors->chosen[at] < one)
        at++;
    if (at < anchors->count && anchors->chosen[at] == one)
        return;
    for (uint32_t i = anchors->count++; i > at; i--)
        anchors->chosen[i] = anchors->chosen[i - 1];
    anchors->chosen[at] = one;
}

/* Several calls share an instant, so only a wait can put a fault between two of them. */
static void fault_anchor(struct anchors *anchors, struct octo_plan_line *fault, uint32_t later)
{
    const bool last = later == 0, loose = later < 64 && (anchors->events->loose >> later & 1) != 0;
    const uint32_t wanted =
        anchors->wanted & ~(loose ? (uint32_t)(ANCHOR_RARE | ANCHOR_EARLIER) : 0);
    const struct min_event *const near = last_before(anchors->events, fault, false);
    const bool exact = near != NULL && near->at == fault->at_ns;
    const struct min_event *const resizing = last ? resizing_before(anchors, fault) : NULL;
    const struct min_event *const aim =
        (wanted & (last ? ANCHOR_RARE : ANCHOR_EARLIER)) != 0 ? aim_before(anchors, fault) : NULL;

    if (resizing != NULL || aim != NULL)
        choose(anchors, resizing != NULL ? resizing : aim);
    else if (last ? (wanted & ANCHOR_RARE) != 0 : (wanted & ANCHOR_EARLIER) != 0)
        choose(anchors, rarest_before(anchors, fault, last ? LAST_SHARE : EARLIER_SHARE));
    if (last && (wanted & ANCHOR_ANSWER) != 0)
        choose(anchors, last_before(anchors->events, fault, true));
    const bool follows = last ? (wanted & (exact ? ANCHOR_NEAR | ANCHOR_RARE : ANCHOR_NEAR)) != 0
                              : exact && (wanted & ANCHOR_EARLIER) != 0;
    if (follows && near != NULL && (resizing == NULL || near > resizing))
        choose(anchors, near);
    if (fault->timed || (!last && (wanted & ANCHOR_FOR_CUTS) != 0))
        return;
    const bool sent = fault->key.detail == FS_DETAIL_ACK && exact && near->event.kind != EVENT_LINE;
    min_crash_time(fault);
    fault->at_ns -= follows && exact && !sent;
    if (near != NULL && near->leader != 0)
        plan_line_set(fault, VALUE_LEADER, near->leader);
}

static void elections_choose(struct anchors *anchors)
{
    const struct octo_plan *const plan = anchors->plan;
    octo_time_ns first = OCTO_NEVER, last = 0;

    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        first = min_is_fault(line) ? octo_min_u64(first, line->at_ns) : first;
        last = line->timed ? octo_max_u64(last, line->at_ns) : last;
    }
    for (size_t i = 0; i < anchors->events->count; i++) {
        const struct min_event *const one = &anchors->events->items[i];
        if (one->event.kind == EVENT_LEADER && one->at > first && one->at <= last)
            choose(anchors, one);
    }
}

/* A seed aims an operation at the instant in which another node has answered. */
static void answers_choose(struct anchors *anchors)
{
    const struct octo_plan *const plan = anchors->plan;
    const struct min_events *const events = anchors->events;

    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        if (!min_is_operation(line) || min_citations_of(&events->cited, line) == 0)
            continue;
        const struct min_event *const answer = last_before(events, line, true);
        if (answer != NULL && line->at_ns - answer->at <= 1 && plan_line_has(line, VALUE_NODE) &&
            plan_line_value(line, VALUE_NODE) != answer->event.node)
            choose(anchors, answer);
    }
}

/* The plan has only the wait for its start, which may already be the right one. */
static void errors_choose(struct anchors *anchors)
{
    const struct octo_plan *const plan = anchors->plan;
    const struct min_events *const events = anchors->events;
    octo_time_ns start = OCTO_NEVER;

    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        const struct min_site *const site = min_error_site(events, line);
        const struct min_event *const one = site != NULL ? min_error_event(events, site) : NULL;
        start = plan_line_is_wait(line) ? line->at_ns : start;
        if (one != NULL && one->at == start)
            min_error_float(line, events, start, (size_t)(one - events->items) + 1);
        else if (one != NULL && one->event.kind != EVENT_SERVING)
            choose(anchors, one);
    }
}

/* ---- Their lines ----------------------------------------------------------------------------- */

/* It is "any node", unless that would often be the wrong one. */
static void subject_set(const struct min_events *events, const struct min_event *one,
                        octo_time_ns since, struct trigger *trigger)
{
    struct trigger others = *trigger;

    others.nodes = ~(1u << one->event.node);
    if (trigger->kind == EVENT_LEADER ||
        (matches_between(events, &others, since, one->at) == 0 &&
         matches_between(events, &others, events->cited.serves, OCTO_NEVER) == 0))
        return;
    if (one->leader == one->event.node)
        trigger->rank = OCTO_SIM_LEADER;
    else
        trigger->nodes = ~others.nodes;
}

/* Returns the first event that the wait for a chosen one hears. */
static const struct min_event *first_heard(const struct anchors *anchors, uint32_t number)
{
    const struct octo_plan *const plan = anchors->plan;
    const struct min_event *const one = anchors->chosen[number];
    const struct min_event *first =
        number > 0 ? anchors->chosen[number - 1] + 1 : anchors->events->items;

    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        const bool stays = min_is_fault(line)
                               ? line->timed && (anchors->wanted & ANCHOR_FOR_CUTS) == 0
                               : plan_line_is_wait(line);
        while (stays && line->at_ns < one->at && first->at <= line->at_ns)
            first++;
    }
    return first;
}

static void wait_add(struct octo_plan *plan, struct octo_plan_line *line,
                     const struct trigger *trigger)
{
    char text[PLAN_PATTERN_BYTES];

    trigger_write(trigger, text, sizeof text);
    min_text_set(plan, line, VALUE_TRIGGER, text);
    min_line_insert(plan, line);
}

/* Returns the last line, or else the last sync, of an event's node between `first` and it; or NULL.
 * Those count pieces of work, whereas the number of calls for each changes with the build. */
static const struct min_event *milestone_find(const struct anchors *anchors,
                                              const struct min_event *first,
                                              const struct min_event *one)
{
    const struct min_event *sync = NULL;
    struct trigger trigger;

    for (const struct min_event *other = one; one->event.kind != EVENT_LINE && other > first;) {
        other--;
        if (other->event.node != one->event.node || other->event.before ||
            !min_numbered_trigger_of(&other->event, &trigger))
            continue;
        if (other->event.kind == EVENT_LINE && (anchors->wanted & ANCHOR_LINES) != 0)
            return other;
        if (other->event.kind == EVENT_SYNC && one->event.kind != EVENT_SYNC && sync == NULL)
            sync = other;
    }
    return sync;
}

/* What a wait hears before the instant of its event. */
struct heard {
    struct trigger trigger; /* It counts only the matches of that instant. */
    uint32_t earlier;
    const struct min_event *first, *latest; /* of the earlier matches */
};

static struct heard heard_from(const struct anchors *anchors, const struct min_event *first,
                               const struct min_event *one)
{
    struct heard heard = {.first = one, .latest = one};

    (void)min_numbered_trigger_of(&one->event, &heard.trigger);
    subject_set(anchors->events, one, first->at, &heard.trigger);
    for (const struct min_event *other = first; other < one; other++) {
        if (!matches(&heard.trigger, other))
            continue;
        if (other->at == one->at) {
            heard.trigger.count++;
        } else {
            heard.first = heard.earlier++ == 0 ? other : heard.first;
            heard.latest = other;
        }
    }
    return heard;
}

static void wait_write(const struct anchors *anchors, const struct min_event *one,
                       struct heard heard, bool counted)
{
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_WAIT, 0, one->event.node);

    if (counted && heard.trigger.count + heard.earlier <= TRIGGER_COUNT_MAX)
        heard.trigger.count += heard.earlier;
    else if (heard.earlier > 0)
        plan_line_set(&line, VALUE_FROM, one->at - (one->at - heard.latest->at) / 2);
    line.at_ns = one->at;
    wait_add(anchors->plan, &line, &heard.trigger);
}

/* A few earlier matches are counted if they belong to one piece of work. Others may depend on the
 * load, so the wait begins to listen after them: at a time, or with ANCHOR_COUNTED at a milestone.
 */
static void anchor_write(const struct anchors *anchors, uint32_t number)
{
    const struct min_event *const one = anchors->chosen[number];
    const struct min_event *const first = first_heard(anchors, number);
    const bool chained = number > 0 && first == anchors->chosen[number - 1] + 1 &&
                         one->at - first[-1].at < ANSWER_NS;
    const bool alone = !options_kind(&anchors->plan->options)->has_clients &&
                       (anchors->wanted & ANCHOR_FOR_CUTS) == 0;
    const struct heard heard = heard_from(anchors, first, one);
    const bool few = (chained || alone) && heard.earlier < COUNTED_MOST;
    const bool counted = (anchors->wanted & ANCHOR_COUNTED) != 0;
    const struct min_event *const milestone =
        counted && !few ? milestone_find(anchors, heard.first, one) : NULL;

    if (milestone == NULL) {
        wait_write(anchors, one, heard, few || counted);
        return;
    }
    wait_write(anchors, one, heard_from(anchors, milestone + 1, one), true);
    wait_write(anchors, milestone, heard_from(anchors, first, milestone), true);
}

/* The errors after a chosen event count from it. Those of its instant move before the later waits
 * of that instant, which have been written. */
static void errors_write(const struct anchors *anchors, const struct min_event *one)
{
    struct octo_plan *const plan = anchors->plan;
    const size_t events_before = (size_t)(one - anchors->events->items) + 1;

    for (uint32_t i = 0; i < plan->count; i++) {
        struct octo_plan_line line = plan->lines[i];
        const struct min_site *const site = min_error_site(anchors->events, &line);
        if (site == NULL || site->events_before < events_before || plan_line_floats(&line))
            continue;
        min_error_float(&line, anchors->events, one->at, events_before);
        min_lines_remove(plan, i, i + 1);
        min_line_insert(plan, &line);
    }
}

void min_anchors_set(struct octo_plan *plan, const struct min_events *events, uint32_t wanted)
{
    struct anchors anchors = {.plan = plan, .events = events, .wanted = wanted};

    (void)min_lines_drop(plan, min_is_anchor);
    if ((wanted & ANCHOR_FOR_CUTS) == 0)
        min_errors_count(plan, events);
    if ((wanted & ANCHOR_ERRORS) != 0)
        errors_choose(&anchors);
    for (uint32_t i = plan->count, later = 0; i-- > 0;) {
        struct octo_plan_line *const line = &plan->lines[i];
        if (min_is_fault(line) && (line->timed || line->key.purpose == OCTO_DECIDE_CRASH_AT_IO))
            fault_anchor(&anchors, line, later);
        later += min_is_fault(line);
    }
    if ((wanted & ANCHOR_ELECTIONS) != 0) {
        elections_choose(&anchors);
        answers_choose(&anchors);
    }
    for (uint32_t i = anchors.count; i-- > 0;) {
        if ((wanted & ANCHOR_ERRORS) != 0)
            errors_write(&anchors, anchors.chosen[i]);
        anchor_write(&anchors, i);
    }
}

/* An event does not matter if the fault may as well come before it. A fix could also remove it. */
void min_anchors_probe(struct min_search *search, uint32_t count)
{
    const uint32_t faults = min_faults(&search->best);

    for (uint32_t later = 0; later < count && later < faults; later++) {
        struct octo_plan plan = min_plan_copy(&search->best);
        struct anchors anchors = {
            .plan = &plan, .events = search->events, .wanted = ANCHOR_RARE | ANCHOR_EARLIER};
        struct octo_plan_line *const fault = &plan.lines[min_fault_at(&plan, faults - 1 - later)];
        if (fault->timed || fault->key.purpose == OCTO_DECIDE_CRASH_AT_IO)
            fault_anchor(&anchors, fault, later);
        if (anchors.count > 0 && anchors.chosen[0]->at > PROBE_NS) {
            const octo_time_ns from = anchors.chosen[0]->at, to = fault->at_ns;
            const uint32_t lines = plan.count;
            fault->at_ns = from - PROBE_NS;
            plan.count = 0;
            for (uint32_t i = 0; i < lines; i++) {
                if (!min_is_anchor(&plan.lines[i]) || plan.lines[i].at_ns - from > to - from)
                    plan.lines[plan.count++] = plan.lines[i];
            }
            search->events->loose |= (uint64_t)min_fails(search, &plan) << later;
        }
        octo_plan_free(&plan);
    }
}

/* Without `workload` or `ready`, the first answer shows that the cluster serves. */
void min_start_anchor(struct octo_plan *plan, const struct min_events *events)
{
    const enum event_kind kind = events->cited.serves != 0 ? EVENT_SERVING : EVENT_OPERATION;
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_WAIT, 0, 0);
    size_t index = 0;
    bool needed = false;

    while (index < events->count && events->items[index].event.kind != kind)
        index++;
    if (index == events->count)
        return;
    line.at_ns = events->items[index].at;
    for (const struct octo_plan_line *other = plan->lines; other < plan->lines + plan->count;
         other++) {
        if (plan_line_is_wait(other) || (other->timed && other->at_ns == line.at_ns))
            return;
        needed |= other->timed && other->at_ns > line.at_ns;
    }
    if (events->items[index].leader != 0)
        plan_line_set(&line, VALUE_LEADER, events->items[index].leader);
    if (needed && line.at_ns < plan->quiet_ns)
        wait_add(plan, &line, &(struct trigger){.kind = kind, .nodes = UINT32_MAX});
}
