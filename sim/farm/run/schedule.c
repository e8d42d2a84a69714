#include "sim/farm/run/schedule.h"

#include "sim/farm/database/baseline.h"

#define NONE UINT32_MAX

/* The favoured scenarios get this many times the time of all the others together. */
#define FAVOUR 3u

/* A probe is rare while at most one run in RARE_RUNS has hit it. A scenario that is not favoured
 * gets up to RARE_GAIN times the time of the others, depending on the share of its runs that hit a
 * rare probe. */
#define RARE_RUNS 200u
#define RARE_GAIN 4u

/* Most built-in scenarios aim at one mechanism. These draw from all faults and features, and find
 * most bugs sooner; the short ones soonest (docs/internals/mutants.md). */
static const struct {
    const char *name;
    uint32_t weight;
} FAVOURED[] = {
    {"short-servers", 7}, {"short-swarm", 5}, {"any-size", 1}, {"servers", 1}, {"swarm", 1},
};

static uint32_t scenario_named(const struct farm_arguments *arguments, const char *name)
{
    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        if (strcmp(arguments->scenarios[i].name, name) == 0)
            return i;
    }
    return NONE;
}

/* Returns the weight of a favoured scenario, or 0. Scenarios that the user named get equal
 * shares. */
static uint32_t favour_of(const struct farm_schedule *schedule, uint32_t scenario)
{
    for (size_t i = 0; schedule->weighs && i < sizeof FAVOURED / sizeof *FAVOURED; i++) {
        if (strcmp(schedule->arguments->scenarios[scenario].name, FAVOURED[i].name) == 0)
            return FAVOURED[i].weight;
    }
    return 0;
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

/* Returns the index of the task among the retests, or NONE. */
static uint32_t retest_of(const struct farm_schedule *schedule, const struct farm_task *task)
{
    for (uint32_t i = 0; i < schedule->retest_count; i++) {
        const struct farm_task *retest = &schedule->retests[i].task;
        if (retest->seed == task->seed && retest->scenario == task->scenario)
            return i;
    }
    return NONE;
}

/* A timed farm also repeats the failures that lie outside of its range of seeds. */
static bool is_planned(const struct farm_schedule *schedule, const struct farm_task *task)
{
    const struct farm_arguments *arguments = schedule->arguments;

    if (task->scenario == NONE || task->seed > FARM_SEED_MAX ||
        !shard_owns(&schedule->lanes[task->scenario].shard, task->seed))
        return false;
    return arguments->for_ns != 0 ||
           (task->seed >= arguments->first &&
            task->seed - arguments->first < farm_seeds_whole(arguments, task->scenario));
}

/* A baseline's failures do not have their faults, so an entry with any kinds, or none, will do. */
#define EVERY_FAULT "replace(hex(zeroblob(128)), '0', '1 ')"

/* The groups take turns, so that a large one does not delay the others. */
static void read_retests(struct farm_schedule *schedule)
{
    static int64_t groups[FARM_RETESTS_MAX];
    sqlite3_stmt *rows = farm_store_prepare(
        schedule->store,
        "SELECT scenario, seed, dense_rank() OVER (ORDER BY signature),"
        " is_known(signature, scenario, '') OR is_known(signature, scenario, " EVERY_FAULT ")"
        " FROM temp.baseline ORDER BY row_number() OVER"
        " (PARTITION BY signature ORDER BY seed, scenario), seed, scenario");
    while (schedule->retest_count < FARM_RETESTS_MAX && farm_store_step(schedule->store, rows)) {
        struct farm_retest retest = {.known = sqlite3_column_int(rows, 3) != 0};
        retest.task.scenario =
            scenario_named(schedule->arguments, (const char *)sqlite3_column_text(rows, 0));
        retest.task.seed = (uint64_t)sqlite3_column_int64(rows, 1);
        if (!is_planned(schedule, &retest.task) || retest_of(schedule, &retest.task) != NONE)
            continue;
        /* A seed that avoids would say nothing about a known failure. */
        if (retest.known &&
            avoidances_of(&schedule->arguments->scenarios[retest.task.scenario].options,
                          retest.task.seed) != NULL)
            continue;
        groups[schedule->retest_count] = sqlite3_column_int64(rows, 2);
        while (groups[retest.first] != groups[schedule->retest_count])
            retest.first++;
        schedule->retests[schedule->retest_count++] = retest;
    }
    (void)sqlite3_finalize(rows);
}

void farm_schedule_init(struct farm_schedule *schedule, const struct farm_arguments *arguments,
                        struct farm_store *store)
{
    const bool timed = arguments->for_ns != 0;
    *schedule = (struct farm_schedule){.arguments = arguments, .store = store, .weighs = timed};
    for (uint32_t i = 0; i < arguments->scenario_count; i++)
        schedule->weighs = schedule->weighs && arguments->given[i] == NULL;
    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        const uint64_t last = arguments->ranged ? arguments->last : FARM_SEED_MAX;
        const uint64_t whole = timed ? last - arguments->first + 1 : farm_seeds_whole(arguments, i);
        schedule->lanes[i].shard =
            (struct shard){arguments->shard, arguments->shards, i,
                           shard_block(&arguments->scenarios[i].options), arguments->first};
        schedule->lanes[i].seeds = shard_share(&schedule->lanes[i].shard, whole);
        schedule->lanes[i].favour = favour_of(schedule, i);
        schedule->total += timed ? 0 : schedule->lanes[i].seeds;
    }
    if (timed)
        read_spent(schedule);
    read_retests(schedule);
}

/* Returns a scenario's usage so far. A run in flight counts as an average one, or as a whole budget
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

/* Returns the usage of a scenario by which it is compared with others of its kind. */
static uint64_t weighted(const struct farm_lane *lane, uint64_t usage)
{
    if (lane->favour != 0)
        return usage / lane->favour;
    if (lane->rare == 0)
        return usage;
    return usage / (lane->probed + (RARE_GAIN - 1) * lane->rare) * lane->probed;
}

static uint32_t choose(const struct farm_schedule *schedule)
{
    const struct farm_arguments *arguments = schedule->arguments;
    const uint32_t count = arguments->scenario_count;
    const uint32_t start = (arguments->shard - 1) * count / arguments->shards;
    /* The index says whether the scenarios are favoured. */
    uint32_t best[2] = {NONE, NONE};
    uint64_t least[2] = {0, 0};
    uint64_t usage[2] = {0, 0};

    for (uint32_t i = 0; i < count; i++) {
        const uint32_t scenario = (start + i) % count;
        const struct farm_lane *lane = &schedule->lanes[scenario];
        const bool favoured = lane->favour != 0;
        if (lane->taken == lane->seeds)
            continue;
        const uint64_t used = usage_of(schedule, scenario);
        usage[favoured] += used;
        if (best[favoured] == NONE || weighted(lane, used) < least[favoured]) {
            best[favoured] = scenario;
            least[favoured] = weighted(lane, used);
        }
    }
    return best[best[true] != NONE && usage[true] / FAVOUR <= usage[false]];
}

/* Every group is repeated once, however short the time. A group that still fails must not use up
 * the time for new seeds: a known one is dropped at once, and any other after half of the time. */
static bool is_due(const struct farm_schedule *schedule, uint32_t index, uint64_t elapsed_ns)
{
    const struct farm_retest *retest = &schedule->retests[index];
    const uint64_t for_ns = schedule->arguments->for_ns;

    if (for_ns == 0 || retest->first == index)
        return true;
    if (!schedule->retests[retest->first].recurred)
        return elapsed_ns < for_ns;
    return !retest->known && elapsed_ns < for_ns / 2;
}

/* Takes the next seed of the scenario. If the baseline has tried that seed, it advances the lane
 * past the tried range and returns false. */
static bool seed_take(struct farm_schedule *schedule, struct farm_task *task)
{
    const struct farm_arguments *arguments = schedule->arguments;
    struct farm_lane *lane = &schedule->lanes[task->scenario];

    task->seed = shard_seed(&lane->shard, lane->taken++);
    if (arguments->for_ns == 0 || task->seed < lane->untried_end)
        return true;
    const struct farm_range tried =
        farm_baseline_tried(schedule->store, arguments->scenarios[task->scenario].name, task->seed);
    lane->untried_end = tried.low;
    if (task->seed < tried.low)
        return true;
    lane->taken =
        octo_min_u64(shard_share(&lane->shard, tried.high - arguments->first + 1), lane->seeds);
    return false;
}

static bool propose(struct farm_schedule *schedule, uint64_t elapsed_ns, struct farm_task *task)
{
    while (schedule->retests_taken < schedule->retest_count) {
        *task = schedule->retests[schedule->retests_taken].task;
        task->retest = true;
        if (is_due(schedule, schedule->retests_taken++, elapsed_ns))
            return true;
    }
    if (schedule->explored && schedule->arguments->for_ns != 0 &&
        elapsed_ns >= schedule->arguments->for_ns)
        return false;
    task->retest = false;
    do {
        task->scenario = choose(schedule);
        if (task->scenario == NONE)
            return false;
    } while (!seed_take(schedule, task) || retest_of(schedule, task) != NONE);
    return true;
}

bool farm_schedule_next(struct farm_schedule *schedule, uint64_t elapsed_ns, struct farm_task *task)
{
    while (propose(schedule, elapsed_ns, task)) {
        const char *const name = schedule->arguments->scenarios[task->scenario].name;
        if (!farm_store_has(schedule->store, name, task->seed)) {
            schedule->lanes[task->scenario].in_flight++;
            schedule->explored = schedule->explored || retest_of(schedule, task) == NONE;
            return true;
        }
        schedule->kept++;
    }
    return false;
}

/* Counts the probes of a run, and returns true if one of them was rare. */
static bool probes_count(struct farm_schedule *schedule, const struct octo_sim_result *result)
{
    bool rare = false;

    for (uint32_t i = 0; i < OCTO_MARK_COUNT + OCTO_OWN_MARKS_MAX; i++) {
        if ((i < OCTO_MARK_COUNT ? result->marks[i] : result->own_marks[i - OCTO_MARK_COUNT]) == 0)
            continue;
        rare = rare || schedule->hit_runs[i] <= schedule->probed / RARE_RUNS;
        schedule->hit_runs[i]++;
    }
    schedule->probed++;
    return rare;
}

void farm_schedule_done(struct farm_schedule *schedule, const struct farm_result *result)
{
    struct farm_lane *lane = &schedule->lanes[result->task.scenario];
    const uint32_t retest = retest_of(schedule, &result->task);
    if (retest != NONE && result->ending != FARM_OK && result->ending != FARM_UNDECIDED)
        schedule->retests[schedule->retests[retest].first].recurred = true;
    octo_assert(lane->in_flight > 0);
    lane->in_flight--;
    lane->done++;
    lane->spent_ns += result->outcome.wall_ns;
    if (schedule->weighs) {
        lane->probed++;
        lane->rare += probes_count(schedule, &result->outcome.sim);
    }
}
