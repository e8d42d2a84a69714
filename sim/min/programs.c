/* The search for a plan of unmodified programs. A replay takes seconds, so it tries few candidates.
 * Any change shifts the order of threads, so each is tried with several schedule seeds. */
#include "sim/scenario/programs.h"
#include "sim/min/min.h"

#define SCHEDULE_SEEDS 3u
#define FIRST_FAULT_NS (2 * OCTO_SECOND)

/* A list has one change, and its candidates differ in their schedule seed. */
struct change {
    const struct min_search *search;
    bool (*apply)(const struct change *change,
                  struct octo_plan *plan); /* Returns false if it changes nothing. */
    uint32_t from, to;
    uint64_t value;
};

static bool with_schedule_seed(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct change *const change = context;

    if (number >= SCHEDULE_SEEDS || !octo_plan_copy(plan, &change->search->best))
        return false;
    plan->luck += number;
    if (change->apply(change, plan))
        return true;
    octo_plan_free(plan);
    return false;
}

static bool try(struct min_search *search, struct change change, const char *phase)
{
    change.search = search;
    const bool taken = !min_stop && min_take_first(search, with_schedule_seed, &change,
                                                   min_bound(search)) != UINT32_MAX;

    min_progress(search, phase);
    return taken;
}

/* ---- Fewer faults ---------------------------------------------------------------------------- */

/* With the purpose NONE, this removes the faults of single messages and clocks, which have no time.
 */
static bool without_purpose(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        const bool small = line->none || (!line->timed && line->key.purpose != OCTO_DECIDE_ENGINE &&
                                          line->key.purpose != OCTO_DECIDE_STEP &&
                                          line->key.purpose != OCTO_DECIDE_STAGE);
        if (change->value == OCTO_DECIDE_NONE ? !small : line->key.purpose != change->value)
            plan->lines[plan->count++] = *line;
    }
    return plan->count < count;
}

/* The operations of a workload follow these lines. */
static uint32_t fault_lines(const struct octo_plan *plan)
{
    return plan->count - plan_operations(plan);
}

static bool without_range(const struct change *change, struct octo_plan *plan)
{
    const uint32_t to = (uint32_t)octo_min_u64(change->to, fault_lines(plan));

    if (change->from >= to)
        return false;
    memmove(plan->lines + change->from, plan->lines + to, (plan->count - to) * sizeof *plan->lines);
    plan->count -= to - change->from;
    return true;
}

static void faults_remove(struct min_search *search)
{
    for (uint32_t purpose = OCTO_DECIDE_NONE; purpose < OCTO_DECISION_COUNT; purpose++)
        (void)try(search, (struct change){.apply = without_purpose, .value = purpose},
                  "deleting kinds");
    for (uint32_t size = (fault_lines(&search->best) + 1) / 2; size > 0 && !min_stop;
         size = size == 1 ? 0 : (size + 1) / 2) {
        for (uint32_t to = fault_lines(&search->best); to > 0 && !min_stop;
             to = to > size ? to - size : 0)
            (void)try(search,
                      (struct change){
                          .apply = without_range, .from = to > size ? to - size : 0, .to = to},
                      "deleting");
    }
}

/* ---- A shorter run, and fewer clients -------------------------------------------------------- */

static bool healing_at(const struct change *change, struct octo_plan *plan)
{
    const uint32_t count = plan->count;

    if (change->value + OCTO_SECOND / 2 > plan->quiet_ns)
        return false;
    plan->quiet_ns = change->value;
    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (plan->lines[i].at_ns < plan->quiet_ns || plan->lines[i].key.purpose == OCTO_PLAN_OP)
            plan->lines[plan->count++] = plan->lines[i];
    }
    return true;
}

/* Bisects the length of the run, because a shorter run speeds up every later replay. */
static void time_shorten(struct min_search *search)
{
    for (octo_time_ns passes = 0; !min_stop && search->best.quiet_ns - passes > 2 * OCTO_SECOND;) {
        const octo_time_ns middle =
            (passes + search->best.quiet_ns) / 2 / (100 * OCTO_MS) * (100 * OCTO_MS);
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

static bool faults_sooner(const struct change *change, struct octo_plan *plan)
{
    octo_time_ns first = OCTO_NEVER;

    for (uint32_t i = 0; i < plan->count; i++)
        first = plan->lines[i].timed ? octo_min_u64(first, plan->lines[i].at_ns) : 0;
    if (first == OCTO_NEVER || first < change->value + OCTO_SECOND || first > plan->quiet_ns)
        return false;
    for (uint32_t i = 0; i < plan->count; i++)
        plan->lines[i].at_ns -= first - change->value;
    plan->quiet_ns -= first - change->value;
    return true;
}

static bool with_clients(const struct change *change, struct octo_plan *plan)
{
    uint64_t *const clients = &plan->options.tuning.engine_values[PROGRAMS_CLIENTS];
    const bool fewer = change->value < *clients;

    *clients = change->value;
    return fewer && programs_of(&plan->options)->texts[PROGRAMS_CLIENT] != NULL;
}

void min_programs(struct min_search *search)
{
    const struct octo_sim_tuning *const tuning = &search->best.options.tuning;
    const bool starts = (tuning->set >> OCTO_TUNE_FAULTS_FROM & 1) != 0;

    if (!min_make_readable(search))
        return;
    const bool generated = plan_operations(&search->best) > 0;
    const octo_time_ns serves = generated ? min_workload_guess(search) : 0;
    (void)try(search, (struct change){.apply = without_purpose}, "deleting kinds");
    if (generated)
        min_workload_sooner(search, serves);
    permanent_sooner(search);
    time_shorten(search);
    faults_remove(search);
    if (generated) {
        min_workload_shrink(search);
        min_workload_sooner(search, serves);
    }
    (void)try(
        search,
        (struct change){.apply = faults_sooner,
                        .value = serves + OCTO_SECOND +
                                 (starts ? tuning->values[OCTO_TUNE_FAULTS_FROM] : FIRST_FAULT_NS)},
        "shortening");
    for (uint64_t clients = 1; clients < tuning->engine_values[PROGRAMS_CLIENTS] && !min_stop;
         clients += (clients + 1) / 2)
        (void)try(search, (struct change){.apply = with_clients, .value = clients},
                  "fewer clients");
    time_shorten(search);
    faults_remove(search);
    min_round_times(search);
}
