/* Measures how often a plan fails, and what its failing tries have in common. */
#include "sim/run/tries/tries.h"

#include "sim/plan/values.h"

/* A verdict such as a crash cites no operation. If the minimizer has left at most so many, the
 * failure needs all of them. */
#define FEW_OPERATIONS 10u
#define OFTEN_PERCENT  70u

constexpr uint32_t FIRST_TRIES = 6; /* A high rate has at most one miss among these. */

struct measurement {
    const struct octo_plan *plan;
    struct plan_rate rate;
    bool only_high, is_low;
    bool start_failed;        /* The latest try with a start of its own has failed. */
    uint32_t sharers, unlike; /* the other tries; those that ended unlike that one */
    /* Of each operation, this keeps what all failures have had, and whether any has cited it. */
    uint8_t courses[TRY_COURSES_MAX];
};

static void failure_add(struct measurement *measurement, const struct try_report *report)
{
    struct plan_rate *const rate = &measurement->rate;
    const bool first = rate->failed++ == 0;

    if (first || report->successes < rate->succeeded)
        rate->succeeded = report->successes;
    rate->hangs = (uint32_t)octo_max_u64(rate->hangs, report->hangs);
    rate->skips = (uint32_t)octo_max_u64(rate->skips, report->skips);
    rate->assertion = report->assertion;
    rate->hung_test = report->hung_test;
    for (uint32_t i = 0; i < report->code_count; i++)
        plan_rate_add_code(rate, report->code[i]);
    for (uint32_t i = 0; i < TRY_COURSES_MAX; i++) {
        const uint8_t own = report->courses[i], all = first ? own : measurement->courses[i];
        measurement->courses[i] = (uint8_t)((all & own) | ((all | own) & OP_CITED));
    }
}

/* A try that misses lowers the rate like one that survives. That errs towards more tries. */
static bool report_take(void *context, uint32_t index, const struct try_report *report)
{
    struct measurement *const measurement = context;
    const bool fails = try_fails_with(report, measurement->plan);

    (void)index;
    if (fails)
        failure_add(measurement, report);
    if (report->try.shared_ns == 0)
        measurement->start_failed = fails;
    measurement->sharers += report->try.shared_ns != 0;
    measurement->unlike += fails != measurement->start_failed;
    measurement->rate.tries += report->ending != TRY_NOT_MADE;
    measurement->is_low = measurement->only_high && measurement->rate.tries <= FIRST_TRIES &&
                          measurement->rate.tries > measurement->rate.failed + 1;
    return report->ending != TRY_NOT_MADE && !measurement->is_low;
}

static void citations_add(struct measurement *measurement, uint32_t wanted)
{
    struct plan_rate *const rate = &measurement->rate;

    for (uint32_t i = 0; i < TRY_COURSES_MAX && rate->cited_count < PLAN_CITED_MAX; i++) {
        const uint8_t course = measurement->courses[i];
        if ((course & wanted) == wanted)
            rate->cited[rate->cited_count++] = (struct plan_cited){i, course & OP_REPEATED};
    }
}

/* If tries that share a start differ less than half as often as by chance, the start decides, and
 * they are no independent evidence. */
static bool start_decides(const struct measurement *measurement)
{
    const uint64_t failed = measurement->rate.failed, tries = measurement->rate.tries;

    return measurement->unlike * tries * tries < measurement->sharers * failed * (tries - failed);
}

bool sim_rate_measure(struct octo_plan *plan, const struct batch_settings *settings, uint32_t tries,
                      bool only_high)
{
    struct measurement measurement = {plan, .rate.searches = true, .only_high = only_high};
    const struct plan_rate *const rate = &measurement.rate;
    struct batch batch = {BATCH_TRIES,         plan,
                          .first = 1,          .count = tries / 2,
                          .take = report_take, .context = &measurement};

    octo_assert(tries <= PLAN_RATE_TRIES_MAX);
    batch_run(settings, &batch);
    if (measurement.is_low)
        return false;
    batch.own_starts = start_decides(&measurement) || rate->failed == 0;
    if (rate->tries == batch.count && 100 * rate->failed < OFTEN_PERCENT * rate->tries) {
        batch.first += batch.count;
        batch.count = tries - batch.count;
        batch_run(settings, &batch);
    }
    measurement.rate.own_starts = batch.own_starts || start_decides(&measurement);
    citations_add(&measurement, OP_BEGUN | OP_CITED);
    if (rate->cited_count == 0 && plan_operations(plan) <= FEW_OPERATIONS)
        citations_add(&measurement, OP_BEGUN);
    return rate->tries >= SIM_RATE_TRIES_LEAST && plan_rate_set(plan, rate);
}

/* ---- Linked code ----------------------------------------------------------------------------- */

static_assert(PLAN_KIND_BYTES == KIND_NAME_BYTES);

constexpr uint32_t SEEDED_TRIES_LEAST = 8 * TRY_FORMS;
constexpr uint32_t SEEDED_FAILURES = 10; /* Fewer say little about the rate. */
constexpr uint64_t SEEDED_EVENTS = 4'000'000;

struct seeded_measurement {
    const struct octo_plan *plan;
    uint32_t tries[TRY_FORMS], failed[TRY_FORMS];
    uint32_t all_failed, succeeded;
    uint64_t events;
};

static bool seeded_take(void *context, uint32_t index, const struct try_report *report)
{
    struct seeded_measurement *const measurement = context;

    if (report->ending == TRY_NOT_MADE)
        return false;
    const enum try_form form = plan_try_form(measurement->plan, report->try.number);
    measurement->tries[form]++;
    measurement->events += report->events;
    if (try_fails_with(report, measurement->plan)) {
        measurement->failed[form]++;
        if (measurement->all_failed++ == 0 || report->successes < measurement->succeeded)
            measurement->succeeded = report->successes;
    }
    return index + 1 < SEEDED_TRIES_LEAST || (index + 1) % TRY_FORMS != 0 ||
           (measurement->all_failed < SEEDED_FAILURES && measurement->events < SEEDED_EVENTS);
}

/* A form that has never failed could show no fix, so the rate and the later tries leave it out. */
bool sim_seeded_rate_measure(struct octo_plan *plan, const struct batch_settings *settings,
                             struct plan_rate rate)
{
    struct seeded_measurement measurement = {.plan = plan};

    if (!plan_rate_set(plan, &rate))
        return false;
    batch_run(settings,
              &(struct batch){BATCH_TRIES, plan, .first = 1, .count = PLAN_RATE_TRIES_MAX,
                              .any_counts = true, .take = seeded_take, .context = &measurement});
    plan->options.tuning.engine_values[PLAN_RATE_NUMBER] = 0;
    for (enum try_form form = 0; form < TRY_FORMS; form++) {
        if (measurement.failed[form] == 0 && measurement.all_failed > 0)
            continue;
        rate.forms |= 1u << form;
        rate.tries += measurement.tries[form];
    }
    rate.failed = measurement.all_failed;
    rate.succeeded = measurement.succeeded;
    rate.searches = true;
    return rate.tries >= SIM_RATE_TRIES_LEAST && plan_rate_set(plan, &rate);
}
