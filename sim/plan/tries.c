/* A try delays the first timed line, and stretches or shrinks all time after it by one factor. So
 * the faults and operations that overlapped still do. */
#include "sim/plan/tries.h"

#include "sim/plan/waits.h"
#include "sim/scenario/programs.h"

#define DELAY_MOST_NS (20 * OCTO_MS)
#define DELAY_SHARE   50u /* It is at most this part of the run, and of the time since a wait. */
#define WHOLE         1000u
#define STRETCH_MOST  20u /* in thousandths, either way */

struct shift {
    octo_time_ns delay_ns;
    uint64_t permille;
};

static const enum plan_value lengths[] = {VALUE_AFTER, VALUE_DOWN, VALUE_OTHER_DOWN, VALUE_FOR};

static struct shift shift_of(uint32_t number, octo_time_ns span_ns)
{
    const uint64_t bits = octo_mix(number);
    const octo_time_ns most = octo_min_u64(DELAY_MOST_NS, span_ns / DELAY_SHARE);

    return (struct shift){octo_range(bits, most / 1000 + 1) * 1000,
                          WHOLE - STRETCH_MOST + octo_range(octo_mix(bits), 2 * STRETCH_MOST + 1)};
}

static octo_time_ns length_shift(struct shift shift, octo_time_ns ns)
{
    return ns / WHOLE * shift.permille + (ns % WHOLE * shift.permille + WHOLE - 1) / WHOLE;
}

static octo_time_ns time_shift(struct shift shift, octo_time_ns first, octo_time_ns at)
{
    if (at < first || at > PLAN_TIME_MAX)
        return at;
    return octo_min_u64(first + shift.delay_ns + length_shift(shift, at - first), PLAN_TIME_MAX);
}

static void line_shift(struct octo_plan_line *line, struct shift shift, octo_time_ns first)
{
    if (line->timed)
        line->at_ns = time_shift(shift, first, line->at_ns);
    if (plan_line_has(line, VALUE_FROM))
        plan_line_set(line, VALUE_FROM,
                      time_shift(shift, first, plan_line_value(line, VALUE_FROM)));
    for (size_t i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
        if (!plan_line_has(line, lengths[i]))
            continue;
        const octo_time_ns length = length_shift(shift, plan_line_value(line, lengths[i]));
        plan_line_set(line, lengths[i], octo_min_u64(length, PLAN_DURATION_MAX));
    }
}

/* Returns the most that the scenario's `schedule` states for a line, or OCTO_NEVER. */
static octo_time_ns outage_most(const struct octo_sim_tuning *tuning,
                                const struct octo_plan_line *line, enum plan_value length)
{
    static const enum octo_tune of_clients[] = {OCTO_TUNE_DOWN, OCTO_TUNE_PAUSE, OCTO_TUNE_CUT};
    enum octo_tune tune = OCTO_TUNE_DOWN;

    if (line->key.purpose == OCTO_DECIDE_PAUSE)
        tune = OCTO_TUNE_PAUSE;
    else if (line->key.purpose == OCTO_DECIDE_PARTITION)
        tune = OCTO_TUNE_CUT;
    else if (line->key.purpose == OCTO_DECIDE_CLIENT_FAULT && plan_line_value(line, VALUE_HOW) < 3)
        tune = of_clients[plan_line_value(line, VALUE_HOW)];
    else if (length != VALUE_DOWN)
        return OCTO_NEVER;
    if ((tuning->set >> tune & 1) == 0)
        return OCTO_NEVER;
    return tuning->values[tune] +
           (line->key.purpose == OCTO_DECIDE_PARTITION ? tuning->values[tune] / 4 : 0);
}

void plan_outage_limit(const struct octo_plan *plan, struct octo_plan_line *line,
                       const struct octo_plan_line *given)
{
    const enum plan_value length = plan_line_has(line, VALUE_FOR) ? VALUE_FOR : VALUE_DOWN;
    const octo_time_ns stated = options_kind(&plan->options)->has_stalls
                                    ? plan->options.tuning.engine_values[PROGRAMS_STALL]
                                    : outage_most(&plan->options.tuning, line, length);
    const octo_time_ns most =
        octo_max_u64(stated, given != NULL ? plan_line_value(given, length) : 0);

    if (plan_line_has(line, length) && plan_line_value(line, length) > most)
        plan_line_set(line, length, most);
}

/* Returns the time from the latest wait to `at`, or OCTO_NEVER if there is none before. */
static octo_time_ns since_wait(const struct octo_plan *plan, octo_time_ns at)
{
    octo_time_ns least = OCTO_NEVER;

    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_is_wait(&plan->lines[i]) && plan->lines[i].at_ns <= at)
            least = octo_min_u64(least, at - plan->lines[i].at_ns);
    }
    return least;
}

/* A line at the time of a wait comes with its event, and no shift moves it. */
static octo_time_ns first_time(const struct octo_plan *plan)
{
    octo_time_ns first = OCTO_NEVER;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (line->timed && line->at_ns < first && since_wait(plan, line->at_ns) > 0)
            first = line->at_ns;
    }
    return first;
}

bool plan_try_copy(struct octo_plan *try, const struct octo_plan *plan)
{
    if (!octo_plan_copy(try, plan))
        return false;
    if (programs_of(&plan->options) != NULL)
        try->options.tuning.engine_values[PROGRAMS_TRACE_HASH] = 0;
    try->count = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        struct octo_plan_line line = plan->lines[i];
        if (line.key.purpose == OCTO_DECIDE_STEP) {
            plan_line_unset(&line, VALUE_NODES);
            plan_line_unset(&line, VALUE_FOR);
        }
        if (!plan_line_is_branch(&line, PLAN_BRANCH_NO_RETURN))
            try->lines[try->count++] = line;
    }
    return true;
}

/* The minimizer and --near use the values just above the plan's. */
static uint64_t luck_of(const struct octo_plan *plan, uint32_t number)
{
    return number == 0 ? plan->luck : octo_mix(octo_mix(plan->luck) + number) >> 32;
}

/* A later schedule seed of the plan would make the tries of a group equal again. */
static bool start_share(struct octo_plan *try, struct plan_try which)
{
    struct octo_plan_line branch = {
        .key = {.purpose = OCTO_DECIDE_BRANCH, .detail = PLAN_BRANCH_SCHEDULE_SEED},
        .bits = octo_mix(which.number) >> 32,
        .readable = true};

    for (struct octo_plan_line *line = try->lines; line < try->lines + try->count; line++) {
        if (plan_line_is_branch(line, PLAN_BRANCH_SCHEDULE_SEED) &&
            plan_line_from(line) >= which.shared_ns)
            line->bits ^= branch.bits;
    }
    plan_line_set(&branch, VALUE_FROM, which.shared_ns);
    return octo_plan_add(try, &branch);
}

bool plan_try_make(struct octo_plan *try, const struct octo_plan *plan, struct plan_try which)
{
    const octo_time_ns first = first_time(plan);
    const struct shift shift =
        shift_of(which.number, octo_min_u64(plan->quiet_ns, since_wait(plan, first)));

    if (which.number == 0)
        return octo_plan_copy(try, plan);
    if (!plan_try_copy(try, plan))
        return false;
    try->luck = luck_of(plan, which.shared_ns != 0 ? which.start : which.number);
    try->quiet_ns = time_shift(shift, first, plan->quiet_ns);
    try->stage_ns = time_shift(shift, first, plan->stage_ns);
    for (struct octo_plan_line *line = try->lines; line < try->lines + try->count; line++) {
        const struct octo_plan_line given = *line;
        if (line->key.purpose != OCTO_DECIDE_BRANCH)
            line_shift(line, shift, first);
        plan_outage_limit(plan, line, &given);
    }
    if (programs_of(&plan->options) == nullptr ? plan_try_seed(try, plan, which.number)
                                               : which.shared_ns == 0 || start_share(try, which))
        return true;
    octo_plan_free(try);
    return false;
}

octo_time_ns plan_start_end(const struct octo_plan *plan)
{
    const struct octo_plan_line *serves = NULL;
    octo_time_ns first = OCTO_NEVER;
    struct trigger trigger;

    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        if (serves == NULL && plan_line_is_wait(line) &&
            plan_line_trigger(&plan->options, plan->data, line, &trigger) == NULL &&
            trigger.kind == EVENT_SERVING)
            serves = line;
        else if (line->timed || line->key.purpose == OCTO_PLAN_OP)
            first = octo_min_u64(first, line->timed ? line->at_ns : 0);
    }
    return serves != NULL && serves->at_ns < first ? serves->at_ns + 1 : 0;
}
