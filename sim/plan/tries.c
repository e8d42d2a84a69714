/* A try delays the first timed line, and stretches or shrinks all time after it by one factor. So
 * the faults and operations that overlapped still do. */
#include "sim/plan/tries.h"

#include "sim/plan/parse.h"
#include "sim/plan/waits.h"

#define DELAY_MOST_NS (20 * OCTO_MS)
#define DELAY_SHARE   50u /* It is at most this part of the run, and of the time since a wait. */
#define WHOLE         1000u
#define STRETCH_MOST  20u /* in thousandths, either way */

struct shift {
    octo_time_ns delay_ns;
    uint64_t permille;
};

/* These stand for programs that have become slower or faster. */
static const struct shift wide[PLAN_WIDE_TRIES] = {
    {150 * OCTO_MS, WHOLE},   {500 * OCTO_MS, WHOLE}, {OCTO_SECOND, 3 * WHOLE / 2},
    {2 * OCTO_SECOND, WHOLE}, {0, 3 * WHOLE},         {0, WHOLE / 2},
};

static const struct recount {
    uint32_t later; /* So many waits for a text or a file follow the one that changes. */
    int32_t matches;
} recounts[PLAN_TRY_END - PLAN_TRY_RECOUNT] = {{0, 1}, {0, 2}, {0, -1}, {1, 1}, {1, -1}};

static const int64_t renumberings[PLAN_TRY_RECOUNT - PLAN_TRY_RENUMBER] = {1, -1, 2, -2, 3};

static const enum plan_value lengths[] = {VALUE_AFTER, VALUE_DOWN, VALUE_OTHER_DOWN, VALUE_FOR};

static struct shift shift_of(uint32_t number, octo_time_ns span_ns)
{
    const uint64_t bits = octo_mix(number);
    const octo_time_ns most = octo_min_u64(DELAY_MOST_NS, span_ns / DELAY_SHARE);

    if (number >= PLAN_TRY_WIDE && number < PLAN_TRY_ANY_FILE)
        return wide[number - PLAN_TRY_WIDE];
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
    if (plan_line_has(line, VALUE_FROM) && line->key.purpose != OCTO_DECIDE_BRANCH)
        plan_line_set(line, VALUE_FROM,
                      time_shift(shift, first, plan_line_value(line, VALUE_FROM)));
    if (line->key.purpose == OCTO_DECIDE_STEP) { /* These only describe the recorded run. */
        plan_line_unset(line, VALUE_NODES);
        plan_line_unset(line, VALUE_FOR);
    }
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
    const octo_time_ns most = octo_max_u64(outage_most(&plan->options.tuning, line, length),
                                           given != NULL ? plan_line_value(given, length) : 0);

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

static bool is_outcome(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_FILE_KEPT || line->key.purpose == OCTO_DECIDE_FILE_LOST;
}

/* Returns what a try adds to the `nth=` of a line. */
static int64_t renumbering(const struct octo_plan_line *line, uint32_t number)
{
    if (number < PLAN_TRY_RENUMBER || number >= PLAN_TRY_RECOUNT || !is_outcome(line) ||
        line->key.identity[1] == 0)
        return 0;
    return renumberings[number - PLAN_TRY_RENUMBER];
}

static bool is_dropped(const struct octo_plan_line *line, uint32_t number)
{
    const int64_t added = renumbering(line, number);

    return plan_line_is_branch(line, PLAN_BRANCH_NO_RETURN) ||
           (number == PLAN_TRY_ALL_LOST && is_outcome(line)) ||
           (added < 0 && line->key.identity[1] <= (uint64_t)-added);
}

static bool outcome_changes(const struct octo_plan_line *line, uint32_t number)
{
    if (number >= PLAN_TRY_RENUMBER)
        return renumbering(line, number) != 0 && !is_dropped(line, number);
    return plan_line_has(line, VALUE_LOSES) || (number == PLAN_TRY_ALL_LOST && is_outcome(line));
}

/* Returns the wait that a try changes, and writes its new trigger. NULL: there is none. */
static const struct octo_plan_line *wait_recount(const struct octo_plan *plan, uint32_t number,
                                                 char text[PLAN_PATTERN_BYTES])
{
    struct trigger trigger;

    if (number < PLAN_TRY_RECOUNT || number >= PLAN_TRY_END)
        return NULL;
    const struct recount recount = recounts[number - PLAN_TRY_RECOUNT];
    for (uint32_t i = plan->count, later = 0; i-- > 0;) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (!plan_line_is_wait(line) ||
            plan_line_trigger(&plan->options, plan->data, line, &trigger) != NULL ||
            trigger.text[0] == '\0' || later++ < recount.later)
            continue;
        trigger.count = (uint32_t)((int32_t)trigger.count + recount.matches);
        trigger_write(&trigger, text, PLAN_PATTERN_BYTES);
        return trigger.count > 0 && trigger.count <= TRIGGER_COUNT_MAX ? line : NULL;
    }
    return NULL;
}

bool plan_try_applies(const struct octo_plan *plan, uint32_t number)
{
    char text[PLAN_PATTERN_BYTES];

    if (number >= PLAN_TRY_RECOUNT)
        return wait_recount(plan, number, text) != NULL;
    if (number < PLAN_TRY_ANY_FILE)
        return first_time(plan) != OCTO_NEVER;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (outcome_changes(&plan->lines[i], number))
            return true;
    }
    return false;
}

/* "write *.log, rename new" becomes "write *,rename *", which is never longer. */
static bool patterns_widen(struct octo_plan *try, struct octo_plan_line *line)
{
    char given[PLAN_PATTERN_BYTES], list[PLAN_PATTERN_BYTES];
    struct plan_text text = {list, sizeof list, 0};

    for (const char *at = plan_line_text(try->data, line, VALUE_LOSES, given);
         *(at += strspn(at, ", ")) != '\0'; at += strcspn(at, ","))
        plan_put(&text, "%s%.*s *", text.used > 0 ? "," : "", (int)strcspn(at, " "), at);
    return text.used == 0 || plan_line_set_bytes(try, line, VALUE_LOSES, list, (uint32_t)text.used);
}

bool plan_try_make(struct octo_plan *try, const struct octo_plan *plan, uint32_t number)
{
    const octo_time_ns first = first_time(plan);
    const struct shift shift =
        shift_of(number, octo_min_u64(plan->quiet_ns, since_wait(plan, first)));
    char trigger[PLAN_PATTERN_BYTES] = "";
    const struct octo_plan_line *const recounted = wait_recount(plan, number, trigger);

    if (!octo_plan_copy(try, plan))
        return false;
    if (number == 0)
        return true;
    /* The minimizer and --near use the values just above the plan's. */
    try->luck = octo_mix(octo_mix(plan->luck) + number) >> 32;
    try->quiet_ns = time_shift(shift, first, plan->quiet_ns);
    try->stage_ns = time_shift(shift, first, plan->stage_ns);
    try->count = 0;
    enum octo_fs_profile *const profile = &try->options.tuning.file_system;
    if (number == PLAN_TRY_ANY_FILE && (*profile == OCTO_FS_DEFAULT || *profile == OCTO_FS_ANY))
        *profile = OCTO_FS_BTRFS;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (is_dropped(&plan->lines[i], number))
            continue;
        struct octo_plan_line *const line = &try->lines[try->count++];
        *line = plan->lines[i];
        line->key.identity[1] += (uint64_t)renumbering(line, number);
        line_shift(line, shift, first);
        plan_outage_limit(plan, line, &plan->lines[i]);
        if (number == PLAN_TRY_ALL_LOST)
            plan_line_unset(line, VALUE_LOSES);
        if ((number == PLAN_TRY_ANY_FILE && !patterns_widen(try, line)) ||
            (&plan->lines[i] == recounted &&
             !plan_line_set_bytes(try, line, VALUE_TRIGGER, trigger, (uint32_t)strlen(trigger)))) {
            octo_plan_free(try);
            return false;
        }
    }
    return true;
}
