#include "tools/farm/schedule.h"

#define NONE UINT32_MAX

/* The favoured scenario gets this many times the time of all the others together. */
#define FAVOUR 3u

static uint32_t scenario_named(const struct farm_arguments *arguments, const char *name)
{
    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        if (strcmp(arguments->scenarios[i].name, name) == 0)
            return i;
    }
    return NONE;
}

/* Most built-in scenarios aim at one mechanism of the kernel. A user's state machine is better
 * tested by the two swarms, which draw from all faults. Scenarios that the user named are equals.
 */
static bool is_favoured(const struct farm_arguments *arguments, uint32_t scenario)
{
    const char *const name = arguments->scenarios[scenario].name;

    if (arguments->for_ns == 0 || arguments->machine == &octo_machine_kv)
        return false;
    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        if (arguments->given[i] != NULL)
            return false;
    }
    return strcmp(name, "swarm") == 0 || strcmp(name, "servers") == 0;
}

static void read_spent(struct farm_schedule *schedule)
{
    sqlite3_stmt *rows = farm_store_prepare(
        schedule->store, "SELECT scenario, count(*), sum(wall_ns) FROM run GROUP BY scenario");
    while (farm_store_step(schedule->store, rows)) {
        const uint32_t scenario =
            scenario_named(schedule->arguments, (const char *)sqlite3_column_text(rows, 0));
        if (scenario == NONE)
            continue;
        schedule->lanes[scenario].done = (uint64_t)sqlite3_column_int64(rows, 1);
        schedule->lanes[scenario].spent_ns = (uint64_t)sqlite3_column_int64(rows, 2);
    }
    (void)sqlite3_finalize(rows);
}

static bool is_retest(const struct farm_schedule *schedule, const struct farm_task *task)
{
    for (uint32_t i = 0; i < schedule->retest_count; i++) {
        const struct farm_task *retest = &schedule->retests[i];
        if (retest->seed == task->seed && retest->scenario == task->scenario)
            return true;
    }
    return false;
}

static bool is_planned(const struct farm_schedule *schedule, const struct farm_task *task)
{
    const struct farm_arguments *arguments = schedule->arguments;
    const uint64_t offset = task->seed - arguments->first;
    return task->scenario != NONE && task->seed >= arguments->first &&
           offset % arguments->shards == arguments->shard - 1 &&
           offset / arguments->shards < schedule->lanes[task->scenario].seeds;
}

/* The groups take turns, so that a large one does not delay the others. */
static void read_retests(struct farm_schedule *schedule)
{
    sqlite3_stmt *rows = farm_store_prepare(
        schedule->store, "SELECT scenario, seed FROM temp.baseline ORDER BY row_number() OVER"
                         " (PARTITION BY signature ORDER BY seed, scenario), seed, scenario");
    while (schedule->retest_count < FARM_RETESTS_MAX && farm_store_step(schedule->store, rows)) {
        const struct farm_task task = {
            scenario_named(schedule->arguments, (const char *)sqlite3_column_text(rows, 0)),
            (uint64_t)sqlite3_column_int64(rows, 1)};
        if (is_planned(schedule, &task) && !is_retest(schedule, &task))
            schedule->retests[schedule->retest_count++] = task;
    }
    (void)sqlite3_finalize(rows);
}

void farm_schedule_init(struct farm_schedule *schedule, const struct farm_arguments *arguments,
                        struct farm_store *store)
{
    const bool timed = arguments->for_ns != 0;
    *schedule = (struct farm_schedule){.arguments = arguments, .store = store};
    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        const uint64_t whole = timed ? FARM_SEED_MAX : farm_seeds_whole(arguments, i);
        schedule->lanes[i].seeds = farm_seeds_share(whole, arguments->shard, arguments->shards);
        schedule->lanes[i].favoured = is_favoured(arguments, i);
        schedule->total += timed ? 0 : schedule->lanes[i].seeds;
    }
    if (timed)
        read_spent(schedule);
    read_retests(schedule);
}

/* What a scenario has had so far. A run in flight counts as an average one, or as a whole budget
 * until the first result arrives, so that a slow scenario cannot occupy all workers. */
static uint64_t usage_of(const struct farm_schedule *schedule, uint32_t scenario)
{
    const struct farm_lane *lane = &schedule->lanes[scenario];
    if (schedule->arguments->for_ns == 0)
        return lane->taken;
    const uint64_t each_ns =
        lane->done == 0 ? schedule->arguments->budget_ns : lane->spent_ns / lane->done;
    return lane->spent_ns + lane->in_flight * each_ns;
}

static uint32_t choose(const struct farm_schedule *schedule)
{
    const struct farm_arguments *arguments = schedule->arguments;
    const uint32_t count = arguments->scenario_count;
    const uint32_t start = (arguments->shard - 1) * count / arguments->shards;
    /* The index says whether the scenarios are favoured. */
    uint32_t best[2] = {NONE, NONE};
    uint64_t usage[2] = {0, 0};

    for (uint32_t i = 0; i < count; i++) {
        const uint32_t scenario = (start + i) % count;
        const struct farm_lane *lane = &schedule->lanes[scenario];
        uint32_t *const least = &best[lane->favoured];
        if (lane->taken == lane->seeds)
            continue;
        usage[lane->favoured] += usage_of(schedule, scenario);
        if (*least == NONE || usage_of(schedule, scenario) < usage_of(schedule, *least))
            *least = scenario;
    }
    return best[best[true] != NONE && usage[true] / FAVOUR <= usage[false]];
}

static bool propose(struct farm_schedule *schedule, struct farm_task *task)
{
    const struct farm_arguments *arguments = schedule->arguments;
    if (schedule->retests_taken < schedule->retest_count) {
        *task = schedule->retests[schedule->retests_taken++];
        return true;
    }
    do {
        task->scenario = choose(schedule);
        if (task->scenario == NONE)
            return false;
        const uint64_t step = schedule->lanes[task->scenario].taken++;
        task->seed = arguments->first + step * arguments->shards + arguments->shard - 1;
    } while (is_retest(schedule, task));
    return true;
}

bool farm_schedule_next(struct farm_schedule *schedule, struct farm_task *task)
{
    while (propose(schedule, task)) {
        const char *const name = schedule->arguments->scenarios[task->scenario].name;
        if (!farm_store_has(schedule->store, name, task->seed)) {
            schedule->lanes[task->scenario].in_flight++;
            return true;
        }
        schedule->kept++;
    }
    return false;
}

void farm_schedule_done(struct farm_schedule *schedule, const struct farm_result *result)
{
    struct farm_lane *lane = &schedule->lanes[result->task.scenario];
    octo_assert(lane->in_flight > 0);
    lane->in_flight--;
    lane->done++;
    lane->spent_ns += result->outcome.wall_ns;
}
