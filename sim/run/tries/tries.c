/* This watches one run of a batch, and says whether it counts as evidence of a fix. */
#include "sim/run/tries/tries.h"

#include "sim/base/texts.h"
#include "sim/decisions/table.h"
#include "sim/defects/cause.h"
#include "sim/engine/registry.h"
#include "sim/faults/schedule.h"
#include "sim/run/failed_tests.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/run/tries/named_losses.h"
#include "sim/plan/file_words.h"
#include "sim/plan/preemptions.h"

#include <stdarg.h>
#include <sys/mman.h>
#include <sys/stat.h>

/* A checkpoint is a fork, so it keeps what this has learnt of the run before it. */
static struct trial {
    const struct octo_plan *plan; /* of which the run is a try, or NULL */
    struct named_losses losses;
    struct plan_rate code; /* has only the files of its preemptions by address */
    bool has_unknown_code;
    /* These two are set when the run has ended. */
    const struct octo_world *world;
    const struct run_result *result;
} watched;

/* With `op` lines, the probes and the final reads of a workload are left out. */
static uint32_t try_successes(const struct trial *trial)
{
    const struct octo_world_plan *const table = trial->world->plan;
    uint32_t count = 0;

    for (uint32_t i = 0; i < table->operation_count; i++)
        count += (table->operations[i].course & OP_SUCCEEDED) != 0;
    return table->operation_count > 0 && programs_of(&trial->world->options) != nullptr
               ? count
               : (uint32_t)trial->result->sim.acked;
}

/* Counts the nodes that have hung, and sets *last to the warning about one. A check of a node that
 * has promised nothing passes, whatever the node has stored. */
static uint32_t try_hangs(const struct trial *trial, const struct observation **last)
{
    const struct observations *const all = &trial->result->observations;
    const bool needs_promise =
        trial->plan != NULL && strstr(trial->plan->expect, "'check-node'") != NULL;
    uint32_t count = 0;

    for (const struct observation *item = all->items; item < all->items + all->count; item++) {
        if (item->kind != OBSERVED_KILLED_SHUTDOWN && item->kind != OBSERVED_HUNG_NODE &&
            (!needs_promise || item->kind != OBSERVED_MISSING_EVIDENCE ||
             !begins_with(item->name, "a promise")))
            continue;
        *last = item;
        count++;
    }
    return count;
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
    const struct programs_cluster *const cluster = &programs_of(&trial->plan->options)->cluster;
    octo_time_ns latest = 0;

    for (uint32_t i = 0; i < trial->plan->count; i++) {
        const struct octo_key *const key = &trial->plan->lines[i].key;
        if (key->purpose != OCTO_DECIDE_STEP || key->identity[0] - 1 >= OCTO_SIM_STEPS_MAX)
            continue;
        const struct plan_slot *const slot = plan_slot_of(trial->world->plan, key);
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

/* An address means the same for as long as its file does. A count of stops depends on more. */
static bool keeps_its_place(const struct trial *trial, const struct octo_plan_line *line)
{
    const struct plan_rate *const rate = plan_rate_of(trial->plan);
    bool keeps = line->key.detail == PLAN_PREEMPTION_AT_SITE && rate != NULL &&
                 !trial->has_unknown_code && trial->code.code_count > 0;

    for (uint32_t i = 0; keeps && i < trial->code.code_count; i++)
        keeps = plan_rate_has_code(rate, trial->code.code[i]);
    return keeps;
}

static bool faults_came(const struct trial *trial, const struct octo_plan *plan, char *why)
{
    char stale[OCTO_PLAN_ERROR_BYTES], text[OCTO_PLAN_LINE_BYTES];
    uint32_t line, count;

    for (line = 0; line < plan->count; line++) {
        if (change_is_synced(trial->world, plan->lines[line].key))
            plan_slot_of(trial->world->plan, &plan->lines[line].key)->matched = true;
    }
    if (octo_world_stale(trial->world, &line, stale)) {
        octo_assert(line < plan->count);
        plan_line_describe(plan, &plan->lines[line], text);
        return plan_line_is_wait(&plan->lines[line]) ? miss(why, "%s", stale)
                                                     : miss(why, "%s (%s)", stale, text);
    }
    for (line = 0; line < plan->count; line++) {
        if (plan_line_preempts_by_number(&plan->lines[line]) &&
            !keeps_its_place(trial, &plan->lines[line]))
            return miss(why, "a preemption names no function, so it may now be somewhere else");
        if (plan_line_has(&plan->lines[line], VALUE_LEADER) && trial->result->sim.elections == 0)
            return miss(why, "the plan names a leader, but no node became the 'leader'");
    }
    const struct plan_loss *const absent = named_losses_absent(&trial->losses);
    if (absent != NULL)
        return miss(
            why, "the plan loses \"%s %s\", but the node made no such change before the power loss",
            absent->word, absent->files);
    const struct observation *const steps =
        observations_of(&trial->result->observations, OBSERVED_MISSED_STEP, &count);
    for (uint32_t i = 0; i < count; i++) {
        if (strstr(steps[i].name, OBSTACLE_EXITED) == NULL)
            return miss(why, "a step had no effect: %s", steps[i].name);
    }
    return true;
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
    const struct octo_world_plan *const table = trial->world->plan;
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

/* A run that passes has served, and its commands have ended well. A program prints nothing while a
 * check of its own holds. So those failures have no cases to count. */
static bool property_was_judged(const struct trial *trial, char *why)
{
    const struct case_counts *const cases = &trial->result->cases;
    const char *const expect = trial->plan->expect;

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

static bool test_has_passed(const struct trial *trial, char *why)
{
    if (trial->result->sought == SOUGHT_ABSENT)
        return miss(why, "the test that failed did not run, or was skipped");
    return trial->result->sought != SOUGHT_UNLISTED ||
           miss(why, "the output does not show that the test ran; let the command name the tests "
                     "that pass, as with -v and without -q");
}

/* A node that hangs may never get to the bug. */
static bool nodes_went_on(const struct trial *trial, const struct plan_rate *rate, char *why)
{
    const struct observation *hang = nullptr;

    if (try_hangs(trial, &hang) <= rate->hangs || hang == nullptr)
        return true;
    if (hang->kind == OBSERVED_MISSING_EVIDENCE)
        return miss(why, "a node promised nothing, so it may hang before the failure");
    return miss(why, "%s %s, so it may not get as far as when the plan failed", hang->name,
                hang->kind == OBSERVED_HUNG_NODE ? "hangs after a disk error"
                                                 : "did not stop after SIGTERM");
}

/* All doc tests of an item of Rust have one name, so another one's pass shows nothing. */
static bool is_doc_test(const struct octo_plan *plan)
{
    const char *const test = plan != nullptr ? test_of_signature(plan->expect) : nullptr;

    return test != nullptr &&
           (strstr(test, ".rs -") != nullptr || strstr(test, ".md -") != nullptr);
}

static bool none_is_left_out(const struct trial *trial, const struct plan_rate *rate, char *why)
{
    if (trial->result->failure.tests.skips > rate->skips && is_doc_test(trial->plan))
        return miss(why,
                    "more tests are ignored now, and the doc test that failed may be among them");
    return trial->result->sought != SOUGHT_NONE ||
           trial->result->failure.tests.skips <= rate->skips ||
           miss(why, "the output did not name the test that failed, so it may be among those that "
                     "are skipped now");
}

/* Such a try has no line that could go stale. It need not meet what the scenario requires of a
 * whole run, because it has only some of the faults. */
static bool seeded_try_counts(const struct trial *trial, const struct plan_rate *rate, char *why)
{
    const struct run_result *const result = trial->result;
    const fault_set lacks = rate == nullptr ? 0
                                            : kind_set_classes(rate->kinds) & ~FAULT_SET(DELAY) &
                                                  ~kind_set_classes(result->kinds);

    if (lacks != 0)
        return miss(why, "the run had no fault like that of the plan (%s)",
                    fault_class_words((enum fault_class)__builtin_ctzll(lacks)));
    if (rate != nullptr && result->sim.acked < (rate->succeeded + 1) / 2)
        return miss(why, "only %u operations succeeded, and at least %u did when the plan failed",
                    result->sim.acked, rate->succeeded);
    return property_was_judged(trial, why);
}

static bool try_counts(const struct trial *trial, const struct octo_plan *plan, char *why)
{
    const struct octo_verdict *const verdict = &trial->result->sim.verdict;
    const struct plan_rate *const rate = plan_rate_of(plan);

    if (verdict->undecided)
        return miss(why, "the run is undecided: %s", verdict->undecided_why);
    if (programs_of(&plan->options) == nullptr)
        return seeded_try_counts(trial, rate, why);
    if (!steps_came(trial, why) || !faults_came(trial, plan, why))
        return false;
    if (verdict->property != OCTO_PROPERTY_NONE)
        return miss(why, "the run is vacuous: %s", verdict->why);
    if (rate != NULL &&
        (!nodes_went_on(trial, rate, why) || !none_is_left_out(trial, rate, why) ||
         !operations_ran(trial, plan, rate, why) || !assertion_held(trial, rate->assertion, why)))
        return false;
    return property_was_judged(trial, why);
}

/* ---- The survey ------------------------------------------------------------------------------ */

/* Returns 0 if the file cannot be read. */
static uint64_t file_digest(int file)
{
    struct stat facts;

    if (file < 0 || fstat(file, &facts) != 0)
        return 0;
    void *const bytes = mmap(NULL, (size_t)facts.st_size, PROT_READ, MAP_PRIVATE, file, 0);
    if (bytes == MAP_FAILED)
        return 0;
    const uint64_t digest = octo_hash(bytes, (size_t)facts.st_size, 0) | 1;
    (void)munmap(bytes, (size_t)facts.st_size);
    return digest;
}

static void place_take(void *context, const struct octo_key *key, const struct code_place *place)
{
    (void)context;
    if (key->detail != PLAN_PREEMPTION_AT_SITE)
        return;
    const uint64_t digest = file_digest(place->file);
    if (digest != 0)
        plan_rate_add_code(&watched.code, digest);
    watched.has_unknown_code |= !plan_rate_has_code(&watched.code, digest);
}

static void changes_take(void *context, const struct fs_volume *volume, uint64_t first)
{
    (void)context;
    named_losses_changed(&watched.losses, volume, first);
}

static void power_loss_take(void *context, const struct fs_volume *volume)
{
    (void)context;
    named_losses_power_lost(&watched.losses, volume);
}

static enum try_ending ending_of(const struct trial *trial, char *why)
{
    const struct octo_verdict *const verdict = &trial->result->sim.verdict;

    if (verdict->property != OCTO_PROPERTY_NONE && verdict->property != OCTO_PROPERTY_NON_VACUOUS &&
        !trial->result->is_suspected) {
        (void)snprintf(why, TRY_WHY_BYTES, "%s", verdict->why);
        return TRY_FAILS;
    }
    if (judge_is_internal_error(verdict)) {
        (void)snprintf(why, TRY_WHY_BYTES, "%s", verdict->undecided_why);
        return TRY_NOT_MADE;
    }
    if (!verdict->undecided && !test_has_passed(trial, why))
        return TRY_MISSES;
    if (trial->plan != NULL)
        return try_counts(trial, trial->plan, why) ? TRY_SURVIVES : TRY_MISSES;
    return verdict->undecided || verdict->property != OCTO_PROPERTY_NONE ? TRY_MISSES
                                                                         : TRY_SURVIVES;
}

void try_warnings_add(struct try_warnings *all, const struct observation *warning)
{
    struct observation *item = all->items;

    while (item < all->items + all->count &&
           (item->kind != warning->kind || strcmp(item->name, warning->name) != 0))
        item++;
    if (item == all->items + TRY_WARNINGS_MAX)
        return;
    if (item == all->items + all->count) {
        *item = *warning;
        item->count = 0;
        all->count++;
    }
    item->count++;
}

/* A minimal plan leaves out most faults and operations on purpose, and a search of a few seeds may
 * miss some. So only the warnings about the programs' behaviour are of interest. */
static void warnings_take(struct try_warnings *warnings, const struct observations *all)
{
    for (const struct observation *item = all->items; item < all->items + all->count; item++) {
        if (item->kind >= OBSERVED_FIRST_WARNING && item->kind != OBSERVED_IDLE_CLIENT &&
            item->kind != OBSERVED_IDLE_NODE && item->kind != OBSERVED_MISSED_FAULT &&
            item->kind != OBSERVED_MISSED_TRIGGER && item->kind != OBSERVED_MISSED_STEP)
            try_warnings_add(warnings, item);
    }
}

static void end_take(void *context, struct octo_world *world, const struct run_result *result)
{
    struct try_report *const report = *(struct try_report **)context;
    const struct octo_world_plan *const table = world->plan;
    const struct observation *hang;
    char stale[OCTO_PLAN_ERROR_BYTES];
    uint32_t line;

    watched.world = world;
    watched.result = result = failed_tests_excuse(result);
    *report = (struct try_report){.verdict = result->sim.verdict,
                                  .known = result->known,
                                  .exceeded = result->replay.exceeded,
                                  .events = result->sim.events,
                                  .serves_ns = world->swarm.origin_ns,
                                  .hangs = try_hangs(&watched, &hang),
                                  .skips = result->failure.tests.skips,
                                  .assertion = result->failure.assertion,
                                  .hung_test = result->failure.tests.hung,
                                  .code_count = watched.code.code_count};
    memcpy(report->command, result->command, sizeof report->command);
    if (user_engine() != nullptr) {
        const struct plan_rate *const rate =
            watched.plan != nullptr ? plan_rate_of(watched.plan) : nullptr;
        report->engine_checks = result->sim.engine_checks;
        report->assertion_held = rate != nullptr && user_assertion_held(world, rate->assertion);
    }
    report->ending = ending_of(&watched, report->why);
    warnings_take(&report->warnings, &result->observations);
    sim_offer_add(&report->offer, result->sim.faults);
    memcpy(report->code, watched.code.code, sizeof report->code);
    if (table == NULL)
        return;
    if (table->course.missed != 0)
        report->missed_wait = table->faults[table->course.missed - 1].number + 1;
    if (octo_world_stale(world, &line, stale))
        report->stale_line = line + 1;
    report->successes = try_successes(&watched);
    for (uint32_t i = 0; i < table->operation_count && i < TRY_COURSES_MAX; i++)
        report->courses[i] = table->operations[i].course;
}

struct run_survey try_watch(const struct octo_plan *plan, struct try_report **report)
{
    watched = (struct trial){.plan = plan};
    if (plan != NULL)
        named_losses_follow(&watched.losses, plan);
    return (struct run_survey){.context = report,
                               .context_bytes = sizeof *report,
                               .changed = changes_take,
                               .loses_power = power_loss_take,
                               .place = plan != NULL ? place_take : NULL,
                               .ends = end_take};
}

/* The tries of linked code have other operations, so another stage of one check may fail. */
static bool has_symptom(const struct try_report *report, const struct octo_plan *plan)
{
    char signature[OCTO_SIGNATURE_BYTES], had[OCTO_SIGNATURE_BYTES], expected[OCTO_SIGNATURE_BYTES];

    octo_sim_signature(&report->verdict, signature);
    cause_symptom(signature, had);
    cause_symptom(plan->expect, expected);
    return programs_of(&plan->options) == nullptr && strcmp(had, expected) == 0;
}

/* The site of a crash names only a function, which may hold the code of all commands. */
bool try_fails_with(const struct try_report *report, const struct octo_plan *plan)
{
    if (report->ending != TRY_FAILS ||
        !(sim_crash_expected(&report->verdict, plan->expect) || has_symptom(report, plan)))
        return false;
    const struct plan_rate *const rate = plan_rate_of(plan);
    return rate == nullptr || strcmp(rate->command, report->command) == 0;
}
