/* The search for a plan of unmodified programs. A replay takes seconds, so the search tries the
 * largest cuts first, and each only once. It tries other orders of threads while the plan is still
 * long, and smaller changes for as long as they are cheap beside the given run. */
#include "sim/scenario/programs.h"
#include "sim/min/min.h"

#define ORDERS         3u /* of threads, for a change that gets several tries */
#define FIRST_FAULT_NS (2 * OCTO_SECOND)

/* A plan is short if it has at most so many lines and operations. */
#define SHORT_LINES      3u
#define SHORT_OPERATIONS 10u

#define FEW_PREEMPTIONS 12u /* Of so many, each one and each pair is tried alone. */

/* Small changes to a short plan end when all replays have cost this many runs from the start, and
 * this many events. */
#define EFFORT_RUNS   10u
#define EFFORT_EVENTS 100000u

/* A list has one change, and its candidates differ in their order of threads. */
struct change {
    const struct min_search *search;
    bool (*apply)(const struct change *change,
                  struct octo_plan *plan); /* Returns false if it changes nothing. */
    uint32_t from, to;
    uint64_t value;
};

static bool with_order(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct change *const change = context;

    if (number >= change->search->tries || !octo_plan_copy(plan, &change->search->best))
        return false;
    if (change->apply(change, plan))
        return min_luck_change(plan, &change->search->best, number);
    octo_plan_free(plan);
    return false;
}

static bool try(struct min_search *search, struct change change, const char *phase)
{
    change.search = search;
    const bool taken =
        !min_stop && min_take_first(search, with_order, &change, min_bound(search)) != UINT32_MAX;

    min_progress(search, phase);
    return taken;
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

    return line->none || (!line->timed && purpose != OCTO_DECIDE_ENGINE &&
                          purpose != OCTO_DECIDE_STEP && purpose != OCTO_DECIDE_STAGE &&
                          purpose != OCTO_DECIDE_BRANCH && purpose != OCTO_PLAN_OP);
}

/* The first election is over when the cluster serves, or when its faults begin. */
static octo_time_ns start_end(const struct min_search *search)
{
    const struct octo_sim_options *const options = &search->best.options;

    if (search->cited.serves != 0 ||
        options->tuning.engine_values[PROGRAMS_START] == PROGRAMS_START_OWN)
        return search->cited.serves;
    return faults_from(&options->tuning);
}

/* This removes the small faults from the time `value` on. */
static bool without_small(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!min_is_small(&plan->lines[i]) || plan->lines[i].at_ns < change->value)
            plan->lines[plan->count++] = plan->lines[i];
    }
    return plan->count < count;
}

static bool without_purpose(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (plan->lines[i].key.purpose != change->value)
            plan->lines[plan->count++] = plan->lines[i];
    }
    return plan->count < count;
}

/* The range counts the lines that min_lines counts. */
static bool without_range(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0, number = 0; i < count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        const bool counts = line->key.purpose != OCTO_PLAN_OP && !min_is_luck(line);
        if (!counts || number < change->from || number >= change->to)
            plan->lines[plan->count++] = *line;
        number += counts;
    }
    return plan->count < count;
}

/* Later lines go first, because their replays are the shortest. */
static void faults_remove(struct min_search *search)
{
    for (uint32_t purpose = OCTO_DECIDE_NONE + 1;
         purpose < OCTO_DECISION_COUNT && min_lines(&search->best) > 2 * SHORT_LINES; purpose++)
        (void)try(search, (struct change){.apply = without_purpose, .value = purpose},
                  "deleting kinds");
    for (uint32_t size = (min_lines(&search->best) + 1) / 2; size > 0 && !min_stop;
         size = size == 1 ? 0 : (uint32_t)(octo_min_u64(size, min_lines(&search->best)) + 1) / 2) {
        for (uint32_t to = min_lines(&search->best); to > 0 && !min_stop;
             to = to > size ? to - size : 0)
            (void)try(search,
                      (struct change){
                          .apply = without_range, .from = to > size ? to - size : 0, .to = to},
                      "deleting");
    }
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
    uint32_t count = 0;

    for (uint32_t i = 0; i < search->best.count; i++)
        count += search->best.lines[i].key.purpose == OCTO_DECIDE_PREEMPTION;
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

/* Without those of the start, the whole run changes, and may have another leader. */
static void small_faults_remove(struct min_search *search, bool at_start_too)
{
    const octo_time_ns from = at_start_too ? 0 : start_end(search) + 1;

    (void)try(search, (struct change){.apply = without_small, .value = from}, "deleting kinds");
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
                : operations <= SHORT_OPERATIONS || i == count - operations ||
                      line->at_ns < plan->quiet_ns + 2 * OCTO_SECOND)
            plan->lines[plan->count++] = *line;
    }
    return true;
}

/* Bisects the length of the run, because a shorter run speeds up every later replay. If the faults
 * are few, it keeps them all. */
static void time_shorten(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;
    octo_time_ns passes = octo_min_u64(search->cited.serves, best->quiet_ns);

    for (uint32_t i = 0; i < best->count && min_lines(best) <= SHORT_LINES; i++) {
        if (best->lines[i].key.purpose != OCTO_PLAN_OP && best->lines[i].at_ns < best->quiet_ns)
            passes = octo_max_u64(passes, best->lines[i].at_ns);
    }
    while (!min_stop && best->quiet_ns - passes > 2 * OCTO_SECOND) {
        const octo_time_ns middle =
            (passes + best->quiet_ns) / 2 / (100 * OCTO_MS) * (100 * OCTO_MS);
        if (!try(search, (struct change){.apply = healing_at, .value = middle}, "shortening"))
            passes = middle;
    }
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
    bool has_permanent_phase = false;

    for (uint32_t i = 0; i < search->best.count; i++)
        has_permanent_phase |= search->best.lines[i].key.purpose == OCTO_DECIDE_STAGE;
    for (octo_time_ns at = FIRST_FAULT_NS; has_permanent_phase && at < search->best.stage_ns;
         at *= 2)
        (void)try(search, (struct change){.apply = permanent_at, .value = at}, "shortening");
}

/* The first fault moves to `value`, unless an operation would then precede the cluster's start. */
static bool lines_sooner(const struct change *change, struct octo_plan *plan)
{
    const octo_time_ns serves = change->search->cited.serves;
    octo_time_ns shift = plan->quiet_ns - octo_min_u64(plan->quiet_ns, change->value);
    uint32_t kept = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line line = plan->lines[i];
        const octo_time_ns least =
            line.key.purpose == OCTO_PLAN_OP ? serves + OCTO_SECOND / 2 : change->value;
        if (min_is_luck(&line))
            continue;
        shift = line.timed ? octo_min_u64(shift, line.at_ns - octo_min_u64(line.at_ns, least)) : 0;
        plan->lines[kept++] = line;
    }
    plan->count = kept;
    for (uint32_t i = 0; i < kept; i++)
        plan->lines[i].at_ns -= shift;
    plan->quiet_ns -= shift;
    return kept > 0 && shift >= OCTO_SECOND;
}

static void start_sooner(struct min_search *search)
{
    const octo_time_ns from = faults_from(&search->best.options.tuning);

    if (plan_operations(&search->best) > 0)
        min_workload_sooner(search);
    (void)try(search,
              (struct change){.apply = lines_sooner,
                              .value = search->cited.serves + from + OCTO_SECOND / 2},
              "shortening");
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
    return min_lines(&search->best) <= SHORT_LINES &&
           plan_operations(&search->best) <= SHORT_OPERATIONS;
}

static void large_cuts(struct min_search *search)
{
    const struct octo_plan *const best = &search->best;

    small_faults_remove(search, false);
    permanent_sooner(search);
    if (min_lines(best) > SHORT_LINES || plan_operations(best) == 0 ||
        plan_operations(best) > SHORT_OPERATIONS)
        time_shorten(search);
    if (plan_operations(best) > SHORT_OPERATIONS)
        min_operations_cut(search, SHORT_OPERATIONS);
    small_faults_remove(search, true);
    faults_remove(search);
}

static void small_changes(struct min_search *search)
{
    const uint64_t *const values = search->best.options.tuning.engine_values;

    start_sooner(search);
    min_operations_cut(search, 1);
    (void)min_round_all(search);
    time_shorten(search);
    if (plan_operations(&search->best) > 0)
        min_workload_shrink(search);
    for (uint64_t clients = 1; clients < values[PROGRAMS_CLIENTS] && !min_stop;
         clients += (clients + 1) / 2)
        (void)try(search, (struct change){.apply = with_clients, .value = clients},
                  "fewer clients");
    faults_remove(search);
    preemptions_isolate(search);
    (void)try(search, (struct change){.apply = without_purpose, .value = OCTO_DECIDE_BRANCH},
              "deleting kinds");
}

void min_programs(struct min_search *search, bool thorough)
{
    const uint64_t effort = octo_max_u64(EFFORT_RUNS * search->cost.events, EFFORT_EVENTS);

    search->tries = 1;
    if (plan_operations(&search->best) > 0)
        min_workload_guess(search);
    large_cuts(search);
    search->tries = ORDERS;
    if (!is_short(search))
        large_cuts(search);
    search->effort =
        thorough ? 0 : octo_max_u64(effort, min_pool_effort(search->pool) + effort / 4);
    search->tries = 1;
    small_changes(search);
    search->tries = ORDERS;
    small_changes(search);
    min_round_times(search);
    search->effort = 0;
}
