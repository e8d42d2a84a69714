#include "sim/main/run/tries.h"

#include "sim/decisions/table.h"
#include "sim/main/isolation/supervisor.h"
#include "sim/main/run/named_losses.h"
#include "sim/plan/file_words.h"
#include "sim/plan/preemptions.h"

#include <stdarg.h>
#include <stdlib.h>

/* A verdict such as a crash cites no operation. If the minimizer has left at most so many, the
 * failure needs all of them. */
#define FEW_OPERATIONS 10u

/* A try that has ended. Its world can be read until run_release. */
struct run {
    struct octo_plan plan;
    struct sim_block block;
    struct octo_world *world;
    struct sim_outcome outcome;
    struct named_losses losses;
};

static void run_release(struct run *run)
{
    if (run->block.base != NULL)
        sim_block_unmap(&run->block);
    octo_plan_free(&run->plan);
    free(run);
}

static struct run *run_make(const struct octo_plan *plan, const struct octo_machine *machine,
                            uint32_t number, const struct run_survey *survey)
{
    struct run *const run = calloc(1, sizeof *run);

    if (run == NULL)
        return NULL;
    if (plan_try_make(&run->plan, plan, number) &&
        sim_block_map(&run->block, &plan->options, plan->count, NULL))
        run->world =
            octo_world_create_planned(run->block.base, run->block.size, &run->plan, machine);
    if (run->world == NULL) {
        run_release(run);
        return NULL;
    }
    run->outcome.options = plan->options;
    const struct run_survey own = named_losses_follow(&run->losses, &run->plan);
    run_survey = survey != NULL ? survey : &own;
    if (run_survey->begins != NULL)
        run_survey->begins(run_survey->context, run->world);
    sim_outcome_finish(&run->outcome, run->world, NULL);
    run_survey = NULL;
    return run;
}

static bool run_fails(const struct run *run)
{
    const enum octo_property property = run->outcome.result.verdict.property;

    return property != OCTO_PROPERTY_NONE && property != OCTO_PROPERTY_NON_VACUOUS;
}

static bool run_fails_alike(const struct run *run)
{
    return run_fails(run) && sim_crash_expected(&run->outcome.result.verdict, run->plan.expect);
}

/* With `op` lines, the probes and the final reads of a workload are left out. */
static uint32_t run_successes(const struct run *run)
{
    const struct octo_world_plan *const table = run->world->plan;
    uint32_t count = 0;

    for (uint32_t i = 0; i < table->operation_count; i++)
        count += (table->operations[i].course & OP_SUCCEEDED) != 0;
    return table->operation_count > 0 ? count : (uint32_t)run->outcome.result.acked;
}

static uint64_t name_hash(const char *name)
{
    return octo_hash(name, strlen(name), 0) | 1;
}

/* ---- Whether a try counts -------------------------------------------------------------------- */

/* Returns false, as the functions below do if a try does not count. */
__attribute__((format(printf, 2, 3))) static bool miss(struct sim_try *try, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    (void)vsnprintf(try->why, sizeof try->why, format, values);
    va_end(values);
    return false;
}

/* A recording lists the steps of the scenario in the order in which they took place. */
static bool steps_came(const struct run *run, struct sim_try *try)
{
    const struct programs_cluster *const cluster = &programs_of(&run->plan.options)->cluster;
    octo_time_ns latest = 0;

    for (uint32_t i = 0; i < run->plan.count; i++) {
        const struct octo_key *const key = &run->plan.lines[i].key;
        if (key->purpose != OCTO_DECIDE_STEP || key->identity[0] - 1 >= OCTO_SIM_STEPS_MAX)
            continue;
        const struct plan_slot *const slot = plan_slot_of(run->world->plan, key);
        const char *const trigger = cluster->steps[key->identity[0] - 1].name;
        if (!slot->matched && trigger[0] != '\0')
            return miss(try, "no node reached %s", trigger);
        if (slot->matched && slot->matched_ns < latest)
            return miss(try, "step %u came out of order", (unsigned)key->identity[0]);
        latest = octo_max_u64(latest, slot->matched_ns);
    }
    return true;
}

/* A fix may sync a change, so that a power loss no longer finds it. Its line is excused if the node
 * did go down, and had no such change at all. A name with a number may only have changed. */
static bool change_is_synced(const struct octo_world *world, struct octo_key key)
{
    const octo_node_id id = plan_node(world->plan, key.actor);
    char tag[FS_TAG_BYTES];

    if ((key.purpose != OCTO_DECIDE_FILE_KEPT && key.purpose != OCTO_DECIDE_FILE_LOST) ||
        id > world->options.node_count || world->hosts[id].incarnation <= key.incarnation)
        return false;
    if (key.detail == FS_DETAIL_OTHERS)
        return true;
    const char *const path = simfs_tag_text(key.identity[0], tag);
    key.identity[1] = 1;
    const struct plan_slot *const first = plan_slot_of(world->plan, &key);
    return path != NULL && strpbrk(path, "0123456789") == NULL && first->name != 0 &&
           first->matched_ns == 0;
}

static bool faults_came(const struct run *run, const struct octo_plan *plan, struct sim_try *try)
{
    char why[OCTO_PLAN_ERROR_BYTES], text[OCTO_PLAN_LINE_BYTES];
    uint32_t line, count;

    for (line = 0; line < plan->count; line++) {
        if (change_is_synced(run->world, plan->lines[line].key))
            plan_slot_of(run->world->plan, &plan->lines[line].key)->matched = true;
    }
    if (octo_world_stale(run->world, &line, why)) {
        plan_line_describe(plan, &plan->lines[line], text);
        return plan_line_is_wait(&plan->lines[line]) ? miss(try, "%s", why)
                                                     : miss(try, "%s (%s)", why, text);
    }
    for (line = 0; line < plan->count; line++) {
        if (plan_line_preempts_by_number(&plan->lines[line]))
            return miss(try, "a preemption names no function, so it may now be somewhere else");
        if (plan_line_has(&plan->lines[line], VALUE_LEADER) && run->outcome.result.elections == 0)
            return miss(try, "the plan names a leader, but no node became the 'leader'");
    }
    const struct plan_loss *const absent = named_losses_absent(&run->losses);
    if (absent != NULL)
        return miss(
            try, "the plan loses \"%s %s\", but the node made no such change before the power loss",
            absent->word, absent->files);
    const struct observation *const step =
        observations_of(&run->outcome.observations, OBSERVED_MISSED_STEP, &count);
    return count == 0 || miss(try, "a step had no effect: %s", step->name);
}

static const char *lack_text(uint32_t lacks)
{
    if ((lacks & OP_BEGUN) != 0)
        return "never began";
    if ((lacks & OP_ON_TIME) != 0)
        return "began late";
    return (lacks & OP_DELIVERED) != 0 ? "reached no node" : "was not acknowledged";
}

static bool operations_ran(const struct run *run, const struct octo_plan *plan,
                           const struct plan_rate *rate, struct sim_try *try)
{
    const struct octo_world_plan *const table = run->world->plan;
    char text[OCTO_PLAN_LINE_BYTES];

    for (uint32_t i = 0; i < rate->cited_count; i++) {
        if (rate->cited[i].operation >= table->operation_count)
            return miss(try, "the plan cites an operation that it does not have");
        const struct plan_entry *const entry = &table->operations[rate->cited[i].operation];
        const uint32_t lacks = rate->cited[i].course & ~(uint32_t)entry->course;
        if (lacks == 0)
            continue;
        plan_line_describe(plan, &plan->lines[entry->number], text);
        return miss(try, "a cited operation %s (%s)", lack_text(lacks), text);
    }
    return run_successes(run) >= rate->succeeded / 2 ||
           miss(try, "only %u operations succeeded, and at least %u did when the plan failed",
                run_successes(run), rate->succeeded);
}

static bool assertion_held(const struct run *run, uint64_t hash, struct sim_try *try)
{
    const struct assertion_list *const list =
        hash != 0 ? assertions_list(&run->outcome.observations.assertions) : NULL;

    if (list == NULL)
        return true;
    for (uint32_t i = list->unheld; i < list->count; i++) {
        if (name_hash(list->names[i]) == hash)
            return true;
    }
    return miss(try, "no program reached the assertion that was false");
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* A run that passes has served, and its commands have ended well. A program prints nothing while a
 * check of its own holds. So those failures have no cases to count. */
static bool property_was_judged(const struct run *run, struct sim_try *try)
{
    const struct case_counts *const cases = &run->outcome.cases;
    const char *const expect = run->plan.expect;

    if (begins_with(expect, "always:") || begins_with(expect, "liveness: the command") ||
        begins_with(expect, "liveness: the cluster does not serve"))
        return true;
    for (enum octo_property property = 0; property < OCTO_PROPERTY_COUNT; property++) {
        const char *const name = octo_property_text(property);
        if (begins_with(expect, name) && expect[strlen(name)] == ':' &&
            (cases->properties >> property & 1) != 0 && cases->of_property[property] == 0)
            return miss(try, "the property '%s' was not judged", name);
    }
    return true;
}

static bool run_counts(const struct run *run, const struct octo_plan *plan, struct sim_try *try)
{
    const struct octo_verdict *const verdict = &run->outcome.result.verdict;
    const struct plan_rate *const rate = plan_rate_of(plan);

    if (verdict->undecided)
        return miss(try, "the run is undecided: %s", verdict->undecided_why);
    if (!steps_came(run, try) || !faults_came(run, plan, try))
        return false;
    if (verdict->property != OCTO_PROPERTY_NONE)
        return miss(try, "the run is vacuous: %s", verdict->why);
    if (rate != NULL &&
        (!operations_ran(run, plan, rate, try) || !assertion_held(run, rate->assertion, try)))
        return false;
    return property_was_judged(run, try);
}

bool sim_try_run(const struct octo_plan *plan, const struct octo_machine *machine, uint32_t number,
                 const struct run_survey *survey, struct sim_try *try)
{
    struct run *const run = run_make(plan, machine, number, survey);

    if (run == NULL)
        return false;
    *try = (struct sim_try){.ending = TRY_MISSES,
                            .events = run->outcome.result.events,
                            .exceeded = run->world->plan->course.exceeded};
    if (run_fails(run)) {
        try->ending = run_fails_alike(run) ? TRY_FAILS : TRY_FAILS_DIFFERENTLY;
        octo_sim_signature(&run->outcome.result.verdict, try->signature);
        (void)snprintf(try->why, sizeof try->why, "%s", run->outcome.result.verdict.why);
        memcpy(try->faults, run->outcome.result.faults, sizeof try->faults);
    } else if (survey == NULL && number < PLAN_TRY_WIDE && run_counts(run, plan, try)) {
        try->ending = TRY_SURVIVES;
    }
    run_release(run);
    return true;
}

/* ---- The rate -------------------------------------------------------------------------------- */

/* The verdict begins with the assertion's name, which may have been cut. An `unreachable` is left
 * out, because no program reaches it after a fix. */
static uint64_t false_assertion(const struct run *run)
{
    const char *const why = run->outcome.result.verdict.why;
    uint64_t hash = 0;
    size_t best = 0;

    if (strstr(why, ASSERTION_IS_FALSE) == NULL)
        return 0;
    const struct assertion_list *const list =
        assertions_list(&run->outcome.observations.assertions);
    for (uint32_t i = list->unheld; i < list->count; i++) {
        size_t common = 0;
        while (why[common] != '\0' && why[common] == list->names[i][common])
            common++;
        if (hash == 0 || common > best) {
            best = common;
            hash = name_hash(list->names[i]);
        }
    }
    return hash;
}

/* Of each operation, `courses` keeps what all failures have had, and whether any has cited it. */
static void failure_add(struct plan_rate *rate, uint8_t *courses, const struct run *run)
{
    const struct octo_world_plan *const table = run->world->plan;
    const bool first = rate->failed++ == 0;

    if (first || run_successes(run) < rate->succeeded)
        rate->succeeded = run_successes(run);
    rate->assertion = false_assertion(run);
    for (uint32_t i = 0; i < table->operation_count; i++) {
        const uint8_t course = table->operations[i].course;
        courses[i] =
            first ? course : (uint8_t)((courses[i] & course) | ((courses[i] | course) & OP_CITED));
    }
}

static void citations_add(struct plan_rate *rate, const uint8_t *courses, uint32_t count,
                          uint32_t wanted)
{
    for (uint32_t i = 0; i < count && rate->cited_count < PLAN_CITED_MAX; i++) {
        if ((courses[i] & wanted) == wanted)
            rate->cited[rate->cited_count++] = (struct plan_cited){i, courses[i] & OP_REPEATED};
    }
}

/* A try that misses lowers the rate like one that survives. That errs towards more tries. */
bool sim_rate_measure(const struct octo_plan *plan, const struct octo_machine *machine,
                      uint32_t tries, const volatile sig_atomic_t *stop)
{
    const uint32_t operations = plan_operations(plan);
    uint8_t *const courses = calloc((size_t)operations + 1, 1);
    struct plan_rate rate = {.failed = 0};

    octo_assert(tries <= PLAN_RATE_TRIES_MAX);
    if (courses == NULL)
        return false;
    for (; rate.tries < tries && (stop == NULL || !*stop); rate.tries++) {
        struct run *const run = run_make(plan, machine, rate.tries + 1, NULL);
        if (run == NULL)
            break;
        if (run_fails_alike(run))
            failure_add(&rate, courses, run);
        run_release(run);
    }
    citations_add(&rate, courses, operations, OP_BEGUN | OP_CITED);
    if (rate.cited_count == 0 && operations <= FEW_OPERATIONS)
        citations_add(&rate, courses, operations, OP_BEGUN);
    free(courses);
    return rate.tries >= SIM_RATE_TRIES_LEAST && plan_rate_set(plan, &rate);
}
