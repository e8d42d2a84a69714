#include "sim/run/tries/tries.h"

#include "sim/decisions/table.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/run/tries/named_losses.h"
#include "sim/plan/file_words.h"
#include "sim/plan/preemptions.h"

#include <stdarg.h>
#include <stdlib.h>

/* A verdict such as a crash cites no operation. If the minimizer has left at most so many, the
 * failure needs all of them. */
#define FEW_OPERATIONS 10u

/* A try that has ended. Its world can be read until try_release. */
struct trial {
    struct octo_plan plan;
    struct run run;
    const struct run_result *result;
    struct named_losses losses;
};

static void try_release(struct trial *trial)
{
    run_close(&trial->run);
    octo_plan_free(&trial->plan);
    free(trial);
}

static struct trial *try_make(struct run_request request, uint32_t number,
                              struct run_result *result)
{
    struct trial *const trial = calloc(1, sizeof *trial);

    if (trial == NULL || !plan_try_make(&trial->plan, request.plan, number)) {
        free(trial);
        return NULL;
    }
    const struct run_survey own = named_losses_follow(&trial->losses, &trial->plan);
    request.plan = &trial->plan;
    request.survey = request.survey != NULL ? request.survey : &own;
    if (!run_open(&trial->run, &request)) {
        try_release(trial);
        return NULL;
    }
    run_finish(&trial->run, result);
    trial->result = result;
    return trial;
}

static bool try_fails(const struct trial *trial)
{
    const enum octo_property property = trial->result->sim.verdict.property;

    return property != OCTO_PROPERTY_NONE && property != OCTO_PROPERTY_NON_VACUOUS;
}

static bool try_fails_alike(const struct trial *trial)
{
    return try_fails(trial) && sim_crash_expected(&trial->result->sim.verdict, trial->plan.expect);
}

/* With `op` lines, the probes and the final reads of a workload are left out. */
static uint32_t try_successes(const struct trial *trial)
{
    const struct octo_world_plan *const table = trial->run.world->plan;
    uint32_t count = 0;

    for (uint32_t i = 0; i < table->operation_count; i++)
        count += (table->operations[i].course & OP_SUCCEEDED) != 0;
    return table->operation_count > 0 ? count : (uint32_t)trial->result->sim.acked;
}

/* ---- Whether a try counts -------------------------------------------------------------------- */

/* Returns false, as the functions below do if a try does not count. */
__attribute__((format(printf, 2, 3))) static bool miss(char *why, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    (void)vsnprintf(why, TRY_WHY_BYTES, format, values);
    va_end(values);
    return false;
}

/* A recording lists the steps of the scenario in the order in which they took place. */
static bool steps_came(const struct trial *trial, char *why)
{
    const struct programs_cluster *const cluster = &programs_of(&trial->plan.options)->cluster;
    octo_time_ns latest = 0;

    for (uint32_t i = 0; i < trial->plan.count; i++) {
        const struct octo_key *const key = &trial->plan.lines[i].key;
        if (key->purpose != OCTO_DECIDE_STEP || key->identity[0] - 1 >= OCTO_SIM_STEPS_MAX)
            continue;
        const struct plan_slot *const slot = plan_slot_of(trial->run.world->plan, key);
        const char *const trigger = cluster->steps[key->identity[0] - 1].name;
        if (!slot->matched && trigger[0] != '\0')
            return miss(why, "no node reached %s", trigger);
        if (slot->matched && slot->matched_ns < latest)
            return miss(why, "step %u came out of order", (unsigned)key->identity[0]);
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

static bool faults_came(const struct trial *trial, const struct octo_plan *plan, char *why)
{
    char stale[OCTO_PLAN_ERROR_BYTES], text[OCTO_PLAN_LINE_BYTES];
    uint32_t line, count;

    for (line = 0; line < plan->count; line++) {
        if (change_is_synced(trial->run.world, plan->lines[line].key))
            plan_slot_of(trial->run.world->plan, &plan->lines[line].key)->matched = true;
    }
    if (octo_world_stale(trial->run.world, &line, stale)) {
        plan_line_describe(plan, &plan->lines[line], text);
        return plan_line_is_wait(&plan->lines[line]) ? miss(why, "%s", stale)
                                                     : miss(why, "%s (%s)", stale, text);
    }
    for (line = 0; line < plan->count; line++) {
        if (plan_line_preempts_by_number(&plan->lines[line]))
            return miss(why, "a preemption names no function, so it may now be somewhere else");
        if (plan_line_has(&plan->lines[line], VALUE_LEADER) && trial->result->sim.elections == 0)
            return miss(why, "the plan names a leader, but no node became the 'leader'");
    }
    const struct plan_loss *const absent = named_losses_absent(&trial->losses);
    if (absent != NULL)
        return miss(
            why, "the plan loses \"%s %s\", but the node made no such change before the power loss",
            absent->word, absent->files);
    const struct observation *const step =
        observations_of(&trial->result->observations, OBSERVED_MISSED_STEP, &count);
    return count == 0 || miss(why, "a step had no effect: %s", step->name);
}

static const char *lack_text(uint32_t lacks)
{
    if ((lacks & OP_BEGUN) != 0)
        return "never began";
    if ((lacks & OP_ON_TIME) != 0)
        return "began late";
    return (lacks & OP_DELIVERED) != 0 ? "reached no node" : "was not acknowledged";
}

static bool operations_ran(const struct trial *trial, const struct octo_plan *plan,
                           const struct plan_rate *rate, char *why)
{
    const struct octo_world_plan *const table = trial->run.world->plan;
    char text[OCTO_PLAN_LINE_BYTES];

    for (uint32_t i = 0; i < rate->cited_count; i++) {
        if (rate->cited[i].operation >= table->operation_count)
            return miss(why, "the plan cites an operation that it does not have");
        const struct plan_entry *const entry = &table->operations[rate->cited[i].operation];
        const uint32_t lacks = rate->cited[i].course & ~(uint32_t)entry->course;
        if (lacks == 0)
            continue;
        plan_line_describe(plan, &plan->lines[entry->number], text);
        return miss(why, "a cited operation %s (%s)", lack_text(lacks), text);
    }
    return try_successes(trial) >= rate->succeeded / 2 ||
           miss(why, "only %u operations succeeded, and at least %u did when the plan failed",
                try_successes(trial), rate->succeeded);
}

static bool assertion_held(const struct trial *trial, uint64_t hash, char *why)
{
    const struct assertion_list *const list =
        hash != 0 ? assertions_list(&trial->result->observations.assertions) : NULL;

    if (list == NULL)
        return true;
    for (uint32_t i = list->unheld; i < list->count; i++) {
        if (assertion_hash(list->names[i]) == hash)
            return true;
    }
    return miss(why, "no program reached the assertion that was false");
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* A run that passes has served, and its commands have ended well. A program prints nothing while a
 * check of its own holds. So those failures have no cases to count. */
static bool property_was_judged(const struct trial *trial, char *why)
{
    const struct case_counts *const cases = &trial->result->cases;
    const char *const expect = trial->plan.expect;

    if (begins_with(expect, "always:") || begins_with(expect, "liveness: the command") ||
        begins_with(expect, "liveness: the cluster does not serve"))
        return true;
    for (enum octo_property property = 0; property < OCTO_PROPERTY_COUNT; property++) {
        const char *const name = octo_property_text(property);
        if (begins_with(expect, name) && expect[strlen(name)] == ':' &&
            (cases->properties >> property & 1) != 0 && cases->of_property[property] == 0)
            return miss(why, "the property '%s' was not judged", name);
    }
    return true;
}

static bool try_counts(const struct trial *trial, const struct octo_plan *plan, char *why)
{
    const struct octo_verdict *const verdict = &trial->result->sim.verdict;
    const struct plan_rate *const rate = plan_rate_of(plan);

    if (verdict->undecided)
        return miss(why, "the run is undecided: %s", verdict->undecided_why);
    if (!steps_came(trial, why) || !faults_came(trial, plan, why))
        return false;
    if (verdict->property != OCTO_PROPERTY_NONE)
        return miss(why, "the run is vacuous: %s", verdict->why);
    if (rate != NULL &&
        (!operations_ran(trial, plan, rate, why) || !assertion_held(trial, rate->assertion, why)))
        return false;
    return property_was_judged(trial, why);
}

enum try_ending sim_try_run(const struct run_request *request, uint32_t number,
                            struct run_result *result, char why[TRY_WHY_BYTES])
{
    struct trial *const trial = try_make(*request, number, result);
    enum try_ending ending = TRY_MISSES;

    why[0] = '\0';
    if (trial == NULL)
        return TRY_NOT_MADE;
    if (try_fails(trial)) {
        ending = try_fails_alike(trial) ? TRY_FAILS : TRY_FAILS_DIFFERENTLY;
        (void)snprintf(why, TRY_WHY_BYTES, "%s", result->sim.verdict.why);
    } else if (request->survey == NULL && number < PLAN_TRY_WIDE &&
               try_counts(trial, request->plan, why)) {
        ending = TRY_SURVIVES;
    }
    try_release(trial);
    return ending;
}

/* ---- The rate -------------------------------------------------------------------------------- */

/* Of each operation, `courses` keeps what all failures have had, and whether any has cited it. */
static void failure_add(struct plan_rate *rate, uint8_t *courses, const struct trial *trial)
{
    const struct octo_world_plan *const table = trial->run.world->plan;
    const bool first = rate->failed++ == 0;

    if (first || try_successes(trial) < rate->succeeded)
        rate->succeeded = try_successes(trial);
    rate->assertion = trial->result->failure.assertion;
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
bool sim_rate_measure(struct octo_plan *plan, const struct octo_machine *machine, uint32_t tries,
                      const volatile sig_atomic_t *stop)
{
    const uint32_t operations = plan_operations(plan);
    uint8_t *const courses = calloc((size_t)operations + 1, 1);
    const struct run_request request = {.machine = machine, .plan = plan};
    struct plan_rate rate = {.failed = 0};
    struct run_result result;

    octo_assert(tries <= PLAN_RATE_TRIES_MAX);
    if (courses == NULL)
        return false;
    for (; rate.tries < tries && (stop == NULL || !*stop); rate.tries++) {
        struct trial *const trial = try_make(request, rate.tries + 1, &result);
        if (trial == NULL)
            break;
        if (try_fails_alike(trial))
            failure_add(&rate, courses, trial);
        try_release(trial);
    }
    citations_add(&rate, courses, operations, OP_BEGUN | OP_CITED);
    if (rate.cited_count == 0 && operations <= FEW_OPERATIONS)
        citations_add(&rate, courses, operations, OP_BEGUN);
    free(courses);
    return rate.tries >= SIM_RATE_TRIES_LEAST && plan_rate_set(plan, &rate);
}
