/* The search for a plan of unmodified programs. A replay takes seconds, so the search cuts the tail
 * first, and then the most promising sets of lines, each only once. It tries other orders of
 * threads while the plan is still long, and smaller changes while they are cheap beside the given
 * run. */
#include "sim/scenario/programs.h"
#include "sim/min/follow.h"

#define FIRST_FAULT_NS (2 * OCTO_SECOND)
#define MARGIN_NS      (OCTO_SECOND / 2)

#define FEW_PREEMPTIONS 12u /* Of so many, each one and each pair is tried alone. */

/* The steps have these efforts, in runs like the given one. A short one counts as RUN_EVENTS. */
#define FAULTS_RUNS     16u
#define OPERATIONS_RUNS 5u
#define ALONE_RUNS      30u /* for operations, if the failure needs no fault */
#define SMALL_RUNS      3u
#define RUN_EVENTS      10000u

struct change {
    const struct min_search *search;
    bool (*apply)(const struct change *change,
                  struct octo_plan *plan); /* Returns false if it changes nothing. */
    uint32_t from, to;
    uint64_t value;
};

static bool try(struct min_search *search, struct change change, const char *phase)
{
    struct octo_plan plan;

    change.search = search;
    return octo_plan_copy(&plan, &search->best) &&
           min_try(search, &plan, change.apply(&change, &plan) ? MIN_ORDERS : 0, phase);
}

/* ---- Fewer faults ---------------------------------------------------------------------------- */

/* This counts from when the cluster serves. */
static octo_time_ns faults_from(const struct octo_sim_tuning *tuning)
{
    return (tuning->set >> OCTO_TUNE_FAULTS_FROM & 1) != 0
               ? tuning->values[OCTO_TUNE_FAULTS_FROM]
               : octo_min_u64(FIRST_FAULT_NS, tuning->engine_values[PROGRAMS_TIME] / 4);
}

bool min_is_small(const struct octo_plan_line *line)
{
    const uint8_t purpose = line->key.purpose;

    return line->none ||
           (!line->timed && purpose != OCTO_DECIDE_ENGINE && purpose != OCTO_DECIDE_CRASH_AT_IO &&
            purpose != OCTO_DECIDE_STEP && purpose != OCTO_DECIDE_STAGE &&
            purpose != OCTO_DECIDE_BRANCH && purpose != OCTO_PLAN_OP);
}

octo_time_ns min_line_end(const struct octo_plan_line *line)
{
    octo_time_ns longest = 0;

    for (uint32_t i = 0; i < OCTO_PLAN_LINE_VALUES; i++) {
        if (line->names[i] != VALUE_UNUSED && line->names[i] != VALUE_FROM &&
            plan_value_info((enum plan_value)line->names[i])->type == PLAN_TYPE_DURATION)
            longest = octo_max_u64(longest, line->values[i]);
    }
    return line->at_ns + octo_min_u64(longest, OCTO_NEVER - line->at_ns);
}

/* The first election is over when the cluster serves, or when its faults begin. */
octo_time_ns min_start_end(const struct min_search *search)
{
    const struct octo_sim_options *const options = &search->best.options;

    if (search->cited.serves != 0 ||
        options->tuning.engine_values[PROGRAMS_START] == PROGRAMS_START_OWN)
        return search->cited.serves;
    return faults_from(&options->tuning);
}

/* Of the preemptions, this keeps the two with the numbers `from` and `to`, which may be equal.
 * With a `value`, it moves them to the period before, in which another thread may be at the site.
 */
static bool with_preemptions(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0, number = 0; i < count; i++) {
        const bool preempts = plan->lines[i].key.purpose == OCTO_DECIDE_PREEMPTION;
        if (preempts && plan->lines[i].key.detail == PLAN_PREEMPTION_AT_SITE)
            plan->lines[i].key.identity[1] -= change->value;
        if (!preempts || number == change->from || number == change->to)
            plan->lines[plan->count++] = plan->lines[i];
        number += preempts;
    }
    return plan->count < count;
}

/* Preemptions often cancel each other, so that none of them can be removed alone. */
static void preemptions_isolate(struct min_search *search)
{
    const uint32_t count = min_purpose_count(&search->best, OCTO_DECIDE_PREEMPTION);

    for (uint32_t apart = 0; count > 2 && count <= FEW_PREEMPTIONS && apart < count; apart++) {
        for (uint32_t to = count; to-- > apart;) {
            const struct change kept = {.apply = with_preemptions, .from = to - apart, .to = to};
            struct change sooner = kept;
            sooner.value = 1;
            if (try(search, kept, "deleting") || (apart == 0 && try(search, sooner, "deleting")))
                return;
        }
    }
}

/* ---- A shorter run, and fewer clients -------------------------------------------------------- */

/* Many operations end soon after the faults, as generated ones do. */
static bool healing_at(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count, operations = plan_operations(plan);

    if (change->value + OCTO_SECOND / 2 > plan->quiet_ns)
        return false;
    plan->quiet_ns = change->value;
    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (line->key.purpose != OCTO_PLAN_OP
                ? line->at_ns < plan->quiet_ns
                : operations <= MIN_SHORT_OPERATIONS || i == count - operations ||
                      line->at_ns < plan->quiet_ns + 2 * OCTO_SECOND)
            plan->lines[plan->count++] = *line;
    }
    return true;
}

/* Returns the time between two others that is nearest to their middle and just after a cited
 * operation, or else the middle. */
static octo_time_ns healing_between(const struct min_citations *cited, octo_time_ns from,
                                    octo_time_ns to)
{
    const octo_time_ns middle = from + (to - from) / 2;
    octo_time_ns best = middle, least = OCTO_NEVER;

    for (uint32_t i = 0; i < cited->count; i++) {
        const octo_time_ns at = cited->items[i].began + MARGIN_NS;
        const octo_time_ns distance = at > middle ? at - middle : middle - at;
        if (at > from + OCTO_SECOND && at + OCTO_SECOND < to && distance < least) {
            least = distance;
            best = at;
        }
    }
    return best / (100 * OCTO_MS) * (100 * OCTO_MS);
}

/* Bisects the length of the run to a part of it, because a shorter run speeds up every later
 * replay. It keeps the first cited operation, and all but small faults. */
static void time_shorten(struct min_search *search, uint32_t part)
{
    const struct octo_plan *const best = &search->best;
    const bool few = min_lines(best) <= MIN_SHORT_LINES;
    octo_time_ns passes = search->cited.count > 0 ? OCTO_NEVER : 0;

    for (uint32_t i = 0; i < search->cited.count; i++)
        passes = octo_min_u64(passes, search->cited.items[i].began);
    passes = octo_max_u64(passes < best->quiet_ns ? passes : 0, search->cited.serves);
    for (uint32_t i = 0; i < best->count; i++) {
        if ((few ? !min_is_operation(&best->lines[i]) : min_is_fault(&best->lines[i])) &&
            best->lines[i].at_ns < best->quiet_ns)
            passes = octo_max_u64(passes, best->lines[i].at_ns);
    }
    while (!min_stop &&
           best->quiet_ns > passes + octo_max_u64(2 * OCTO_SECOND, best->quiet_ns / part)) {
        const octo_time_ns middle = healing_between(&search->cited, passes, best->quiet_ns);
        if (!try(search, (struct change){.apply = healing_at, .value = middle}, "shortening"))
            passes = middle;
    }
}

/* Nothing after the last cited operation can have caused its answer. It has mostly ended soon, and
 * otherwise by its timeout. */
static void aftermath_cut(struct min_search *search)
{
    const octo_time_ns margins[] = {
        MARGIN_NS, MARGIN_NS + search->best.options.tuning.engine_values[PROGRAMS_TIMEOUT]};
    octo_time_ns last = 0;

    for (uint32_t i = 0; i < search->cited.count; i++)
        last = octo_max_u64(last, search->cited.items[i].began);
    for (size_t i = 0; last != 0 && i < sizeof margins / sizeof margins[0]; i++) {
        if (try(search, (struct change){.apply = healing_at, .value = last + margins[i]},
                "shortening"))
            return;
    }
}

/* A read that precedes the final ones may have seen the harm already, and a crash ends its run. */
static void harm_cut(struct min_search *search)
{
    const octo_time_ns quiet_ns = search->best.quiet_ns;
    octo_time_ns seen = search->property == OCTO_PROPERTY_CRASH ? search->cost.ns : 0;
    uint32_t before = 0;

    for (uint32_t i = 0; i < search->cited.count; i++) {
        if (search->cited.items[i].began >= quiet_ns)
            continue;
        seen = octo_max_u64(seen, search->cited.items[i].began);
        before++;
    }
    if (before == 0 ? seen != 0 : before > 1 && before < search->cited.count)
        (void)try(search, (struct change){.apply = healing_at, .value = seen + MARGIN_NS},
                  "shortening");
}

/* The permanent-fault phase keeps its length. */
static bool permanent_at(const struct change *change, struct octo_plan *plan)
{
    const octo_time_ns length = plan->quiet_ns - plan->stage_ns;

    if (plan->stage_ns >= plan->quiet_ns || change->value + OCTO_SECOND / 2 > plan->stage_ns)
        return false;
    (void)healing_at(change, plan);
    plan->stage_ns = change->value;
    plan->quiet_ns = change->value + length;
    return true;
}

static void permanent_sooner(struct min_search *search)
{
    const bool has_permanent_phase = min_purpose_count(&search->best, OCTO_DECIDE_STAGE) > 0;

    for (octo_time_ns at = FIRST_FAULT_NS; has_permanent_phase && at < search->best.stage_ns;
         at *= 2)
        (void)try(search, (struct change){.apply = permanent_at, .value = at}, "shortening");
}

/* No fault precedes the time at which those of a seed begin, and no operation the cluster's start.
 */
bool min_lines_sooner(const struct min_search *search, struct octo_plan *plan)
{
    const octo_time_ns serves = search->cited.serves;
    const octo_time_ns first = serves + faults_from(&plan->options.tuning) + OCTO_SECOND / 2;
    octo_time_ns shift = plan->quiet_ns - octo_min_u64(plan->quiet_ns, first);
    octo_time_ns start = serves;

    (void)min_lines_drop(plan, min_is_luck);
    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        const octo_time_ns least = min_is_operation(line) ? serves + OCTO_SECOND / 2 : first;
        if (plan_line_is_wait(line) && !min_is_anchor(line))
            start = line->at_ns;
        else
            shift = line->timed || plan_line_floats(line)
                        ? octo_min_u64(shift, line->at_ns - octo_min_u64(line->at_ns, least))
                        : 0;
    }
    shift -= shift % (100 * OCTO_MS); /* Round times stay round. */
    min_time_insert(plan, start, -(int64_t)shift);
    return plan->count > 0 && shift >= OCTO_SECOND;
}

static void start_sooner(struct min_search *search)
{
    if (plan_operations(&search->best) > 0)
        min_workload_sooner(search);
    struct octo_plan plan = min_plan_copy(&search->best);
    (void)min_try(search, &plan, min_lines_sooner(search, &plan) ? MIN_ORDERS : 0, "shortening");
}

static bool with_clients(const struct change *change, struct octo_plan *plan)
{
    uint64_t *const clients = &plan->options.tuning.engine_values[PROGRAMS_CLIENTS];
    const bool fewer = change->value < *clients;

    *clients = change->value;
    return fewer && programs_of(&plan->options)->texts[PROGRAMS_CLIENT] != NULL;
}

/* ---- The order of the steps ------------------------------------------------------------------ */

static bool is_short(const struct min_search *search)
{
    return min_lines(&search->best) <= MIN_SHORT_LINES &&
           plan_operations(&search->best) <= MIN_SHORT_OPERATIONS;
}

void min_effort_bound(struct min_search *search, uint32_t runs)
{
    search->effort_ends =
        search->thorough
            ? 0
            : min_pool_effort(search->pool) + runs * octo_max_u64(search->given_events, RUN_EVENTS);
}

/* While many are left, each cut gets several orders of threads. */
static void faults_cut(struct min_search *search)
{
    min_cuts(search, false);
    if (min_lines(&search->best) > MIN_FEW_FAULTS) {
        min_effort_bound(search, FAULTS_RUNS);
        search->tries = MIN_ORDERS;
        min_cuts(search, false);
        search->tries = 1;
    }
    search->effort_ends = 0;
    min_tail_cut(search);
}

/* A cut that fails only under a lucky order of threads lowers the plan's rate. That is worth it
 * while the plan is long, or if the failure is a race anyway. */
static bool needs_orders(const struct min_search *search)
{
    return min_lines(&search->best) == 0 || !is_short(search) ||
           min_purpose_count(&search->best, OCTO_DECIDE_PREEMPTION) > 0;
}

static void small_changes(struct min_search *search)
{
    const uint64_t *const values = search->best.options.tuning.engine_values;

    time_shorten(search, UINT32_MAX);
    start_sooner(search);
    (void)min_round_all(search);
    if (plan_operations(&search->best) > 0)
        min_workload_shrink(search);
    for (uint64_t clients = 1; clients < values[PROGRAMS_CLIENTS] && !min_stop;
         clients += (clients + 1) / 2)
        (void)try(search, (struct change){.apply = with_clients, .value = clients},
                  "fewer clients");
    preemptions_isolate(search);
    struct octo_plan plan = min_plan_copy(&search->best);
    (void)min_try(search, &plan, min_purpose_drop(&plan, OCTO_DECIDE_BRANCH) ? MIN_ORDERS : 0,
                  "deleting");
}

void min_end_cut(struct min_search *search)
{
    aftermath_cut(search);
    if (search->depth == MIN_CLASSES) { /* A long outage would use up its few runs. */
        harm_cut(search);
        time_shorten(search, 2);
    }
    min_tail_cut(search);
    min_victim_guess(search);
    permanent_sooner(search);
    if (!is_short(search))
        time_shorten(search, 3);
}

void min_programs(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;

    search->tries = 1;
    min_start_anchor(&search->best, search->events);
    if (min_faults(best) > MIN_SHORT_LINES && min_handover_try(search)) {
        min_effort_bound(search, SMALL_RUNS);
        min_workload_shrink(search);
        search->effort_ends = 0;
        return;
    }
    const uint32_t given_operations = plan_operations(best), given_faults = min_faults(best);
    if (!search->is_examined) {
        min_end_cut(search);
        min_loosen(search);
    }
    min_preemptions_drop(search);
    if (plan_operations(best) > 0)
        min_workload_guess(search);
    const bool cuts_faults = !search->is_examined || min_lines(best) > MIN_FEW_FAULTS;
    if (cuts_faults)
        faults_cut(search);
    const uint32_t operations = cuts_faults ? plan_operations(best) : given_operations;
    min_lines_float(search);
    min_effort_bound(search, min_faults(best) > 0 ? OPERATIONS_RUNS : ALONE_RUNS);
    min_cuts(search, true);
    if (min_faults(best) > 0 || is_short(search))
        min_effort_bound(search, min_faults(best) > 0 ? SMALL_RUNS : 2 * SMALL_RUNS);
    if (min_faults(best) == 0 || plan_operations(best) <= MIN_MANY_OPERATIONS) {
        small_changes(search);
        search->tries = needs_orders(search) ? MIN_ORDERS : 1;
        /* A list has other failures to minimize, and this only saves an operation or two. */
        if (search->job == nullptr || min_lines(best) != 1 || !is_short(search)) {
            min_cuts(search, true);
            small_changes(search);
        }
        min_round_times(search);
    }
    /* Cuts spare the last fault, which only an operation that has gone may have needed. */
    search->effort_ends = 0;
    const bool is_settled =
        search->is_examined && given_operations <= MIN_SHORT_OPERATIONS && given_faults <= 1;
    if (plan_operations(best) < operations && !is_settled)
        min_tail_cut(search);
    min_faults_spare(search);
    if (is_settled)
        return;
    min_effort_bound(search, SMALL_RUNS);
    min_programs_losses(search);
    search->effort_ends = 0;
    if (search->job != nullptr)
        min_restarts_kill(search);
}
