/* The smallest plan often fails under only its own schedule. This tries other forms of it under
 * several schedules, and keeps the one that fails most often. Those schedules are not the ones of
 * the recorded rate, which the choice would inflate. */
#include "sim/base/host_memory.h"
#include "sim/min/follow.h"
#include "sim/plan/tries.h"
#include "sim/scenario/programs.h"

#define SCHEDULES   6u
#define ENOUGH      5u  /* A form that fails so often ends the search. */
#define IN_A_ROW    4u  /* So many failures without a miss count as all. */
#define HOPELESS    2u  /* A form is dropped after so many misses more than failures. */
#define FORMS_RUNS  14u /* These two are efforts. */
#define FAULTS_RUNS 4u
#define OUTAGE_NS   (300 * OCTO_MS)

/* A form has these bits, and those of enum min_anchor. */
enum {
    FORM_OWN_WAITS = 1u << 9,  /* The waits stay as they are. */
    FORM_GENERATED = 1u << 10, /* The operations are generated, and so go on during a wait. */
    FORM_LONGER = 1u << 11,    /* Each outage lasts a second longer. */
    FORM_PEERS = 1u << 12,     /* A short crash also hits the node that has no fault. */
    FORM_NO_SMALL = 1u << 13,  /* No message or thread has a fault. */
    FORM_SHORTER = 1u << 14,   /* Each outage ends sooner, as before the others have timed out. */
    EARLIER_WAITS = ANCHOR_EARLIER | ANCHOR_ELECTIONS,
    COUNTED_WAITS = ANCHOR_COUNTED | ANCHOR_LINES,
};

struct contest {
    struct min_search *search;
    struct octo_plan given; /* It has the times of the events. */
    uint64_t clients;
    struct entrant {
        struct octo_plan plan;
        uint32_t form, failures;
        uint32_t failing; /* the number of a try that fails */
    } best;
};

/* ---- Forms ----------------------------------------------------------------------------------- */

static void outages_lengthen(struct octo_plan *plan)
{
    octo_time_ns done = OCTO_NEVER;

    for (uint32_t i = plan->count; i-- > 0;) {
        const struct octo_plan_line *const line = &plan->lines[i];
        const octo_time_ns end = octo_min_u64(min_line_end(line), plan->quiet_ns);
        if (!line->timed || !min_is_fault(line) || end < line->at_ns + OUTAGE_NS || end > done)
            continue;
        done = line->at_ns + (end - line->at_ns) / 2;
        min_time_insert(plan, done, OCTO_SECOND);
    }
    for (uint32_t i = 0; i < plan->count; i++)
        plan_outage_limit(plan, &plan->lines[i], NULL);
    plan->quiet_ns += OCTO_SECOND / 2;
}

static void outages_shorten(struct octo_plan *plan)
{
    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        const octo_time_ns end = octo_min_u64(min_line_end(line), plan->quiet_ns);
        if (line->timed && min_is_fault(line) && end >= line->at_ns + OUTAGE_NS)
            plan_line_set(line, plan_line_has(line, VALUE_FOR) ? VALUE_FOR : VALUE_DOWN,
                          (end - line->at_ns) / 2 / OCTO_MS * OCTO_MS);
    }
}

/* If one of two peers restarts, the failure may need that one to win the next election. */
static void peer_add(struct octo_plan *plan)
{
    uint32_t spared = (2u << plan->options.node_count) - 2, shortest = plan->count;
    const uint32_t last = min_last_fault(plan);

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (!line->timed || line->none || line->key.purpose != OCTO_DECIDE_CRASH)
            continue;
        spared &= ~(1u << line->key.actor);
        if (shortest == plan->count ||
            (i != last && plan_line_value(line, VALUE_DOWN) <=
                              plan_line_value(&plan->lines[shortest], VALUE_DOWN)))
            shortest = i;
    }
    if (shortest == plan->count || spared == 0 || min_faults(plan) >= MIN_FEW_FAULTS)
        return;
    struct octo_plan_line twin = plan->lines[shortest];
    twin.key.actor = (uint8_t)__builtin_ctz(spared);
    twin.at_ns++;
    min_line_insert(plan, &twin);
}

bool min_is_counted(const struct octo_plan_line *line)
{
    return min_is_small(line) && !plan_is_outcome(line) && !min_is_error(line) &&
           line->key.purpose != OCTO_DECIDE_CLOCK;
}

static struct octo_plan form_make(const struct contest *contest, uint32_t form)
{
    struct octo_plan plan = min_plan_copy(&contest->given);

    (void)min_lines_drop(&plan, min_is_luck);
    if ((form & FORM_OWN_WAITS) == 0)
        (void)min_lines_drop(&plan, min_is_anchor);
    min_start_anchor(&plan, contest->search->events);
    if ((form & FORM_OWN_WAITS) == 0)
        min_anchors_set(&plan, contest->search->events, form);
    for (uint32_t i = 0; i < plan.count; i++)
        plan_line_unset(&plan.lines[i], VALUE_AIM);
    if (min_faults(&plan) == 0)
        return plan;
    if ((form & FORM_NO_SMALL) != 0)
        (void)min_lines_drop(&plan, min_is_counted);
    if ((form & FORM_GENERATED) != 0 && min_lines_drop(&plan, min_is_operation))
        plan.options.tuning.engine_values[PROGRAMS_CLIENTS] = contest->clients;
    if ((form & FORM_LONGER) != 0)
        outages_lengthen(&plan);
    if ((form & FORM_SHORTER) != 0)
        outages_shorten(&plan);
    if ((form & FORM_PEERS) != 0)
        peer_add(&plan);
    return plan;
}

/* ---- The contest ----------------------------------------------------------------------------- */

struct attempt {
    const struct octo_plan *plan;
    uint32_t number;
};

/* The tries of all forms share two starts, of which one is that of the best plan. The other may
 * take a little longer. */
static struct plan_try try_of(const struct attempt *attempt)
{
    const octo_time_ns serves = plan_start_end(attempt->plan);
    const bool other = attempt->number % 2 != 0;

    return (struct plan_try){attempt->number, other ? PLAN_TRY_CHOOSING : 0,
                             serves + (other ? serves / 8 : 0)};
}

static bool attempt_make(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct attempt *const attempt = context;

    return number == 0 && plan_try_make(plan, attempt->plan, try_of(attempt));
}

static bool fails(const struct contest *contest, struct attempt attempt)
{
    struct octo_plan plan;
    const bool failed =
        plan_try_make(&plan, attempt.plan, try_of(&attempt)) && min_fails(contest->search, &plan);

    min_progress(contest->search, "other schedules");
    return failed;
}

/* The entrant becomes the best if it fails at least `least` times, and is freed otherwise. */
static bool enter(struct contest *contest, struct entrant entrant, uint32_t least)
{
    const bool tried = !min_stop && !min_effort_is_spent(contest->search);

    for (uint32_t i = 0; tried && i < SCHEDULES && entrant.failures + SCHEDULES - i >= least &&
                         i < 2 * entrant.failures + HOPELESS;
         i++) {
        if (fails(contest, (struct attempt){&entrant.plan, PLAN_TRY_CHOOSING + i}) &&
            entrant.failures++ == 0)
            entrant.failing = PLAN_TRY_CHOOSING + i;
        if (i + 1 == IN_A_ROW && entrant.failures == IN_A_ROW)
            entrant.failures = i = SCHEDULES;
    }
    const bool wins = entrant.failures >= least;
    octo_plan_free(wins ? &contest->best.plan : &entrant.plan);
    if (wins)
        contest->best = entrant;
    return wins;
}

static void form_enter(struct contest *contest, uint32_t form, uint32_t least)
{
    (void)enter(contest, (struct entrant){.plan = form_make(contest, form), .form = form}, least);
}

/* Each change applies to the best form so far. Without clients, programs mostly repeat their
 * calls under any schedule, so counts come before times. */
static void forms_try(struct contest *contest)
{
    static const uint32_t changes[] = {
        FORM_NO_SMALL,
        ANCHOR_ERRORS,
        FORM_GENERATED,
        EARLIER_WAITS,
        FORM_PEERS,
        FORM_SHORTER,
        FORM_SHORTER | EARLIER_WAITS | ANCHOR_RARE,
        FORM_GENERATED | FORM_LONGER | EARLIER_WAITS,
        FORM_PEERS | EARLIER_WAITS,
        ANCHOR_RARE | ANCHOR_EARLIER,
        ANCHOR_NEAR,
        COUNTED_WAITS,
        FORM_LONGER,
        ANCHOR_ANSWER | ANCHOR_RARE,
        FORM_OWN_WAITS,
        ANCHOR_ELECTIONS,
    };
    const struct entrant *const best = &contest->best;

    if (plan_operations(&contest->given) > MIN_MANY_OPERATIONS)
        contest->best.form |= FORM_GENERATED;
    const uint32_t timed = best->form;
    const bool alone = !options_kind(&contest->given.options)->has_clients;
    form_enter(contest, alone ? timed | COUNTED_WAITS : timed, 0);
    if (alone && best->failures < SCHEDULES)
        form_enter(contest, timed | ANCHOR_COUNTED, best->failures + 1);
    if (alone && best->failures < ENOUGH)
        form_enter(contest, timed, best->failures + 1);
    struct entrant guess = {.form = best->form};
    if (best->failures < ENOUGH && min_handover_guess(contest->search, &guess.plan))
        (void)enter(contest, guess, best->failures + 1);
    for (size_t i = 0; i < sizeof changes / sizeof changes[0] && best->failures < ENOUGH; i++)
        form_enter(contest, best->form ^ changes[i], best->failures + 1);
}

/* A fault may have stayed only because its cut lost the one schedule that failed. */
static void faults_try(struct contest *contest)
{
    const struct entrant *const best = &contest->best;

    for (uint32_t i = min_faults(&best->plan);
         i-- > 1 && best->failures > 0 && min_faults(&best->plan) > MIN_SHORT_LINES;) {
        struct entrant entrant = {.plan = min_plan_copy(&best->plan), .form = best->form};
        min_fault_remove(&entrant.plan, min_fault_at(&entrant.plan, i - 1));
        (void)enter(contest, entrant,
                    min_faults(&best->plan) > MIN_FEW_FAULTS ? (best->failures + 1) / 2
                                                             : best->failures);
    }
}

/* The first form of a short plan mostly wins, and then the tries of its rate can show that as well.
 * Only this one form gets such a chance, so the choice hardly inflates the rate. */
static bool first_form_rate(const struct contest *contest, bool (*rate)(struct min_search *))
{
    struct min_search *const search = contest->search;
    const uint64_t loose = search->events->loose;
    struct min_search before;

    if (!options_kind(&contest->given.options)->has_clients ||
        min_faults(&contest->given) > MIN_SHORT_LINES ||
        plan_operations(&contest->given) > MIN_MANY_OPERATIONS)
        return false;
    struct octo_plan plan = form_make(contest, contest->best.form);
    host_memory_require(min_copy(&before, search));
    const bool is_rated = min_try(search, &plan, 1, "other schedules") && rate(search);
    if (!is_rated) {
        min_exchange(search, &before);
        (void)min_events_update(search);
        search->events->loose = loose;
    }
    octo_plan_free(&before.best);
    return is_rated;
}

void min_most_failing(struct min_search *search, uint64_t clients,
                      bool (*rate)(struct min_search *search))
{
    if (!min_events_update(search))
        return;
    struct contest contest = {.search = search,
                              .given = min_plan_copy(&search->best),
                              .clients = clients,
                              .best.form =
                                  ANCHOR_RARE | EARLIER_WAITS | ANCHOR_ERRORS | FORM_NO_SMALL};
    if (search->guessed)
        contest.best.form |= FORM_OWN_WAITS;
    else
        min_anchors_probe(search, MIN_FEW_FAULTS);
    if (rate != nullptr && first_form_rate(&contest, rate)) {
        octo_plan_free(&contest.given);
        return;
    }
    min_effort_bound(search, FORMS_RUNS);
    forms_try(&contest);
    min_effort_bound(search,
                     min_faults(&contest.best.plan) > MIN_FEW_FAULTS ? FORMS_RUNS : FAULTS_RUNS);
    faults_try(&contest);
    search->effort_ends = 0;
    /* The plan must fail as it stands. If its own schedule does not, it gets one that does. */
    struct attempt attempt = {&contest.best.plan, 0};
    if (min_take_first(search, attempt_make, &attempt, min_bound(search)) != 0) {
        attempt.number = contest.best.failing;
        (void)min_take_first(search, attempt_make, &attempt, min_bound(search));
    }
    octo_plan_free(&contest.best.plan);
    octo_plan_free(&contest.given);
}
