/* This checks that a run did what its swarm configuration, its scenario and its plan ask for. */
#include "sim/world/vacuous.h"
#include "sim/faults/exempt.h"
#include "sim/scenario/table.h"
#include "sim/world/guard.h"
#include "sim/workload/clients.h"

#define EXPECTED_AT_LEAST 40u /* With this many expected faults, 1 run in 10^17 has none. */

/* This counts the disk operations that a fault could have hit. */
static struct octo_simdisk_stats disk_work(const struct octo_world *world)
{
    struct octo_simdisk_stats sum = {0};
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_simdisk_stats *stats = octo_simdisk_stats(world->hosts[id].disk);
        sum.reads += stats->reads;
        sum.writes += stats->writes;
        sum.syncs += stats->syncs;
        sum.sectors_kept += stats->sectors_kept;
        sum.sectors_torn += stats->sectors_torn;
    }
    return sum;
}

static struct octo_chances chances_so_far(const struct octo_world *world)
{
    const struct octo_simdisk_stats work = disk_work(world);

    return (struct octo_chances){
        .messages = world->deliveries,
        .datagrams = world->deliveries - world->streamed,
        .reads = work.reads,
        .writes = work.writes,
        .syncs = work.syncs,
        /* This avoids stats.sectors_lost, which includes sectors that are lost after a failed sync
         * without any decision. */
        .sectors =
            work.sectors_kept + work.sectors_torn + world->faults[OCTO_FAULT_DISK_SECTOR_LOST],
    };
}

/* A disk that has been replaced counts from 0 again. */
static uint64_t added(uint64_t before, uint64_t now)
{
    return now - octo_min_u64(before, now);
}

void vacuous_chances_follow(struct octo_world *world)
{
    struct octo_schedule *const schedule = &world->schedule;
    const bool spared = world_faults_off(world);

    if (spared == schedule->spared)
        return;
    const struct octo_chances from = schedule->chances_from, now = chances_so_far(world);
    schedule->spared = spared;
    schedule->chances_from = now;
    if (!spared)
        return;
    schedule->chances.messages += added(from.messages, now.messages);
    schedule->chances.datagrams += added(from.datagrams, now.datagrams);
    schedule->chances.reads += added(from.reads, now.reads);
    schedule->chances.writes += added(from.writes, now.writes);
    schedule->chances.syncs += added(from.syncs, now.syncs);
    schedule->chances.sectors += added(from.sectors, now.sectors);
}

/* Returns a kind of fault that was expected many times and never injected, or OCTO_FAULT_COUNT. */
static enum octo_fault rate_missing(const struct octo_world *world)
{
    const struct octo_swarm *swarm = &world->swarm;
    const struct octo_chances *chances = &world->schedule.chances;
    const uint64_t operations = chances->reads + chances->writes + chances->syncs;
    const struct {
        enum octo_fault fault;
        uint64_t chances;
        uint32_t ppm;
    } rates[] = {
        {OCTO_FAULT_MESSAGE_LOST, chances->messages, swarm->loss_ppm},
        {OCTO_FAULT_MESSAGE_DUPLICATED, chances->datagrams, swarm->duplicate_ppm},
        {OCTO_FAULT_MESSAGE_DELAYED, chances->messages, swarm->delay_ppm},
        {OCTO_FAULT_MESSAGE_CORRUPTED, chances->datagrams, swarm->corrupt_ppm},
        {OCTO_FAULT_DISK_READ_ERROR, chances->reads, swarm->disk_ppm[OCTO_CHANCE_READ_ERROR]},
        {OCTO_FAULT_DISK_WRITE_ERROR, chances->writes, swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR]},
        {OCTO_FAULT_DISK_SYNC_ERROR, chances->syncs, swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR]},
        {OCTO_FAULT_DISK_STALL, operations, swarm->disk_stall_ppm},
        {OCTO_FAULT_CRASH_AT_IO, operations, swarm->crash_at_io_ppm},
        {OCTO_FAULT_DISK_SECTOR_LOST, chances->sectors, 500000},
        {OCTO_FAULT_DISK_SECTOR_TORN, chances->sectors, 250000},
    };

    for (uint32_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        const enum octo_fault fault = rates[i].fault;
        if (swarm->on[fault] && world->faults[fault] == 0 &&
            rates[i].chances * rates[i].ppm >= EXPECTED_AT_LEAST * 1000000ull)
            return fault;
    }
    return OCTO_FAULT_COUNT;
}

/* Some kinds are certain to occur: those of the schedule, those of clocks at every boot, and those
 * of clients from half of the operations on. */
static enum octo_fault certain_missing(const struct octo_world *world)
{
    static const uint8_t clocks[] = {OCTO_FAULT_CLOCK_OFFSET, OCTO_FAULT_CLOCK_DRIFT};
    static const uint8_t clients[] = {OCTO_FAULT_CLIENT_CRASH, OCTO_FAULT_CLIENT_DUPLICATE};
    const bool half_way = world->clients->begun_loud > clients_force_from(world);

    for (uint32_t i = 0; i < sizeof clocks; i++) {
        if (world->swarm.on[clocks[i]] && world->faults[clocks[i]] == 0)
            return (enum octo_fault)clocks[i];
    }
    for (uint32_t i = 0; i < sizeof clients && half_way; i++) {
        if (world->swarm.on[clients[i]] && world->faults[clients[i]] == 0)
            return (enum octo_fault)clients[i];
    }
    return schedule_missing(world);
}

/* A requirement of the scenario that the run has not met: its name and the counts. */
struct shortfall {
    const char *name;
    uint64_t required, count;
};

/* A scenario's limits for one kind of fault or coverage probe. `most` is the maximum plus 1, or 0
 * for no maximum. */
struct required {
    const char *name;
    uint64_t least, most, count;
};

static struct required required_at(const struct octo_world *world,
                                   const struct octo_sim_result *result, uint32_t at)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    if (at < OCTO_FAULT_COUNT)
        return (struct required){octo_fault_text((enum octo_fault)at), tuning->required_faults[at],
                                 tuning->most_faults[at], world->faults[at]};
    const uint32_t probe = at - OCTO_FAULT_COUNT;
    if (probe < OCTO_MARK_COUNT)
        return (struct required){octo_mark_text((enum octo_mark)probe),
                                 tuning->required_marks[probe], tuning->most_marks[probe],
                                 result->marks[probe]};
    const uint32_t own = probe - OCTO_MARK_COUNT;
    return (struct required){octo_own_mark_text(own), tuning->required_own[own],
                             tuning->most_own[own], result->own_marks[own]};
}

#define REQUIRED_COUNT ((uint32_t)OCTO_FAULT_COUNT + OCTO_MARK_COUNT + OCTO_OWN_MARKS_MAX)

/* Returns true, and fills *found, if a count is below its minimum or, with `exceeded`, above its
 * maximum. */
static bool required_judge(const struct octo_world *world, bool exceeded, struct shortfall *found)
{
    struct octo_sim_result result;

    world_probes(world, result.marks);
    memset(result.own_marks, 0, sizeof result.own_marks);
    guard_probes(world, result.own_marks);
    if (world->engine->checks->result != NULL)
        world->engine->checks->result(world, &result);
    for (uint32_t i = 0; i < REQUIRED_COUNT; i++) {
        const struct required required = required_at(world, &result, i);
        const uint64_t limit = exceeded ? required.most - 1 : required.least;
        *found = (struct shortfall){required.name, limit, required.count};
        if (exceeded ? required.most != 0 && required.count > limit : required.count < limit)
            return true;
    }
    return false;
}

/* Returns a kind that the scenario turned on but that is impossible in a cluster of this size, or
 * COUNT if there is none. */
static enum octo_fault tuned_impossible(const struct octo_world *world)
{
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        if (world->options.tuning.kinds[i] == OCTO_SIM_KIND_ON && !world->swarm.on[i])
            return (enum octo_fault)i;
    }
    return OCTO_FAULT_COUNT;
}

bool vacuous_required_missing(const struct octo_world *world)
{
    struct shortfall missing;

    return required_judge(world, false, &missing);
}

/* Users' scenarios, engines and programs are promised a verdict on each run. Only Octo's own
 * engines have check_coverage. */
void vacuous_leave_to_search(struct octo_world *world)
{
    if (scenario_entry_of(&world->options) == NULL && world->engine->checks->check_coverage != NULL)
        check_relied_on(world, CHECK_EXERCISED);
}

static bool each_run_judged(const struct octo_world *world)
{
    return (cases_of(world)->relied_on >> CHECK_EXERCISED & 1) == 0;
}

/* A run is one case of the check `exercised`, however often this is called. */
static void exercised_count(struct octo_world *world, bool missed)
{
    struct case_counts *const cases = cases_of(world);

    cases->not_judged[CHECK_EXERCISED] |= missed;
    cases->judged[CHECK_EXERCISED] = cases->not_judged[CHECK_EXERCISED] == 0;
}

bool vacuous_miss_fails(struct octo_world *world, const char *what)
{
    if (each_run_judged(world))
        return true;
    exercised_count(world, true);
    cases_of(world)->missed = what;
    return false;
}

bool vacuous_judge_asked(struct octo_world *world)
{
    const enum octo_fault impossible = tuned_impossible(world);
    const char *idle = tuning_idle(&world->options, &world->swarm);
    const char *unmet = world->engine->unmet != NULL ? world->engine->unmet(world) : NULL;
    struct shortfall missing;

    if (world->draws_no_fault) /* The scenario asks this of its seeds. */
        return true;
    if (!each_run_judged(world))
        exercised_count(world, false);
    if (impossible != OCTO_FAULT_COUNT)
        world_break(
            world, OCTO_PROPERTY_NON_VACUOUS,
            "the scenario turns %s on, which %u nodes cannot " SAY_REWORDED("have", "suffer"),
            octo_fault_text(impossible), world->options.node_count);
    else if (idle != NULL)
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the scenario sets '%s', but no kind of fault " SAY_REWORDED(
                        "that it applies to is on",
                        "is on that it could be of") ": turn one on under 'faults'",
                    idle);
    else if (world->steps.missed != 0)
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the step at %llu ms found " SAY_REWORDED(
                        "no target: there was no leader in time",
                        "nobody: no leader was there in time") ", or no such node",
                    (unsigned long long)(world->steps.missed / OCTO_MS));
    else if (unmet != NULL && vacuous_miss_fails(world, NULL))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "%s", unmet);
    else if (tuning_has(&world->options.tuning, OCTO_TUNE_LULL) && !world->fault_free.over)
        world_break(
            world, OCTO_PROPERTY_NON_VACUOUS,
            "the scenario " SAY_REWORDED("needs", "wants") " a " SAY_REWORDED(
                "fault-free interval, and there was none: liveness is not checked",
                "lull, and there was none: liveness is not judged") ", or there is one operation");
    else if (!schedule_cycles_over(world) && vacuous_miss_fails(world, "crash-cycles"))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the faults ended before every node had crashed %u times",
                    world->options.crash_cycles);
    else if (required_judge(world, false, &missing) && vacuous_miss_fails(world, missing.name))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the scenario requires %s; it needs %llu, and there were %llu", missing.name,
                    (unsigned long long)missing.required, (unsigned long long)missing.count);
    else if (required_judge(world, true, &missing))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the scenario allows %s %llu times, and there were %llu", missing.name,
                    (unsigned long long)missing.required, (unsigned long long)missing.count);
    else if (tuning_has(&world->options.tuning, OCTO_TUNE_ANSWERED_WITHIN) &&
             world->clients->slowest > world->options.tuning.values[OCTO_TUNE_ANSWERED_WITHIN])
        world_break(
            world, OCTO_PROPERTY_NON_VACUOUS,
            "the scenario " SAY_REWORDED(
                "needs", "wants") " operations answered within %llu ms, and one took "
                                  "%llu ms",
            (unsigned long long)(world->options.tuning.values[OCTO_TUNE_ANSWERED_WITHIN] / OCTO_MS),
            (unsigned long long)(world->clients->slowest / OCTO_MS));
    else
        return true;
    return false;
}

/* Returns true if only the seed has chosen the faults and the load. */
static bool only_drawn(const struct octo_sim_options *options)
{
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        if (options->tuning.kinds[i] != OCTO_SIM_KIND_DRAWN)
            return false;
    }
    return options->tuning.set == 0 && options->tuning.step_count == 0;
}

bool vacuous_short(const struct octo_world *world)
{
    return only_drawn(&world->options) &&
           world->options.operations < octo_sim_options_default().operations;
}

static bool did_something(struct octo_world *world)
{
    enum octo_fault missing = certain_missing(world);
    if (missing == OCTO_FAULT_COUNT)
        missing = rate_missing(world);

    if (world->engine->checks->check_coverage != NULL &&
        !world->engine->checks->check_coverage(world))
        return false;
    const bool refused =
        world->clients->acked == 0 && world->clients->failed == world->clients->begun;
    /* An engine without clients is sent no requests. */
    const bool unanswered = world->clients->acked == 0 && world->clients->packets_sent != 0;
    if (!each_run_judged(world) || (only_drawn(&world->options) && !world->swarm.timed_clients &&
                                    (!refused || vacuous_short(world)))) {
        exercised_count(world, refused || unanswered || missing != OCTO_FAULT_COUNT ||
                                   permanent_vacuous(world));
        if (missing != OCTO_FAULT_COUNT)
            cases_of(world)->missed = octo_fault_text(missing);
        return vacuous_judge_asked(world);
    }
    if (refused)
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "no operation was ever acknowledged");
    else if (world->engine->injector == NULL /* That warns instead. */ &&
             missing != OCTO_FAULT_COUNT)
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the fault %s is " SAY_REWORDED("enabled in this run, but was never injected",
                                                    "on in this drawing, but never struck"),
                    octo_fault_text(missing));
    else if (permanent_vacuous(world))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "no operation has ended between %s and the " SAY_REWORDED("healing phase",
                                                                              "quiet tail"),
                    octo_fault_text(world->permanent.fault));
    else
        return vacuous_judge_asked(world);
    return false;
}

/* The run must reach the coverage probes that its plan lists. */
static bool probes_hit(struct octo_world *world)
{
    uint64_t probes[OCTO_MARK_COUNT];

    world_probes(world, probes);
    for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++) {
        if (probes[i] != 0 || !plan_wants(world, (enum octo_mark)i))
            continue;
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    ABOUT_PLAN PLAN_STALE "its run does not " SAY_REWORDED(
                        "reach the coverage probe", "hit the mark") " %s any more",
                    octo_mark_text((enum octo_mark)i));
        return false;
    }
    return true;
}

bool vacuous_is_exempt(const struct octo_world *world)
{
    return plan_calm(world) || (world->swarm.off.words[0] | world->swarm.off.words[1]) != 0;
}

bool vacuous_judge(struct octo_world *world)
{
    property_judged(world, OCTO_PROPERTY_NON_VACUOUS, 1);
    return probes_hit(world) && (vacuous_is_exempt(world) || did_something(world));
}
