/* This repeats a failing run that had copies of clients, with real starts. The verdict of that run
 * is the one that counts. */
#include "sim/scenario/real_starts.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/child.h"
#include "sim/decisions/table.h"
#include "sim/plan/preemptions.h"
#include "sim/programs/linux/debug.h"
#include "sim/programs/state.h"
#include "sim/programs/tracer/copies.h"
#include "sim/results/cost.h"
#include "sim/world/survey.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <unistd.h>

/* A client may use its random bytes for pauses or for the order of its threads. The run with real
 * starts then drifts away, and may miss a real failure, so there are several. Variant 1
 * is the closest to the copies, but only 0 can save later confirmations. */
#define VARIANTS 3u
static const uint32_t usual_order[VARIANTS] = {1, 0, 2}, order_if_known[VARIANTS] = {0, 1, 2};

#define DISPLACED "with other random bytes for its clients, this run ends differently: "

/* A child process writes this. */
struct answer_of_child {
    bool given, wrong_at_any_age, known;
    uint64_t output_hash;
    struct octo_verdict verdict;
    char evidence[PROGRAMS_EVIDENCE_BYTES];
    struct octo_sim_result result;
    struct case_counts cases;
    struct observations observations;
};

/* A run may be made several times, to compare it or to look at it. */
static struct {
    uint64_t key; /* of the run with copies */
    struct answer_of_child answer;
    bool met_known; /* The copies or a variant had a known failure. */
    bool repeated;  /* A variant had the verdict of the copies. */
} latest;

/* The trace hash alone would not do. Runs that are equal until the copies fail, such as the seeds
 * of a shared start, differ once real starts get beyond that point. */
static uint64_t run_key(const struct octo_world *world)
{
    static const struct octo_plan none;
    const struct octo_plan *const plan = world->plan != NULL ? &world->plan->source : &none;
    const char *const file = run_of(world)->programs->file;
    const uint64_t facts[] = {world->start.own_seed,
                              file != NULL ? octo_hash(file, strlen(file), 0) : 0,
                              octo_hash(plan->expect, strlen(plan->expect), 0),
                              plan->base,
                              plan->luck,
                              plan->quiet_ns,
                              plan->stage_ns};
    uint64_t key = octo_hash(facts, sizeof facts, world->hash);

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        const uint64_t choices[] = {line->key.attempt, line->bits, line->fault, line->none,
                                    line->at_ns};
        key = octo_hash(&line->key, offsetof(struct octo_key, attempt), key);
        key = octo_hash(line->values, sizeof line->values, key);
        key = octo_hash(choices, sizeof choices, key);
    }
    return plan->data_size > 0 ? octo_hash(plan->data, plan->data_size, key) : key;
}

void client_started(struct octo_world *world, uint32_t computer, bool copied, const char *why)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "%s%s",
                   !copied          ? "real: "
                   : why[0] != '\0' ? START_COPIED " until "
                                    : START_COPIED,
                   why);
    verdict_text_clean(name);
    observations_add(&run_of(world)->reached, OBSERVED_CLIENT_START, name, 1);
    run_of(world)->driver.clients[computer - FIRST_CLIENT].copied = copied;
    run_of(world)->unconfirmed |= copied;
    real_starts.has_copied |= copied;
}

static const char *why_of(const struct octo_verdict *verdict)
{
    return verdict->property != OCTO_PROPERTY_NONE ? verdict->why : verdict->undecided_why;
}

/* To a copy, its start has taken very long. That excuses no wrong answer, no failed check, and no
 * crash or assertion of a node, but a client may well give up after it. */
static bool is_wrong_at_any_age(const struct programs_run *run)
{
    const struct octo_verdict *const verdict = &run->verdict;

    return (verdict->property == OCTO_PROPERTY_ALWAYS && !run->client_asserted) ||
           verdict->property == OCTO_PROPERTY_CRASH ||
           verdict->property == OCTO_PROPERTY_CONSISTENCY ||
           verdict->property == OCTO_PROPERTY_LINEARIZABLE;
}

/* ---- Known failures -------------------------------------------------------------------------- */

/* A known failure blames nobody, but one that a repeated ID causes would hide others. So it is
 * confirmed too, until real starts have left all output of a run unchanged. That shows that the
 * clients make no use of what their start took, but only for the *cases* of that run: each function
 * with each type of answer that a copy gave, in one start group with its values of `vary`. */
#define CASES_MAX (FUNCTION_COUNT * ANSWER_INFO + 1)

/* The first case is the run itself. */
static size_t cases_list(const struct octo_world *world, uint64_t cases[CASES_MAX])
{
    const struct programs_run *const run = run_of(world);
    const char *const file = run->programs->file != NULL ? run->programs->file : "";
    const uint64_t setting[] = {programs_start_group(world->start.own_seed),
                                setup_combination(world)};
    size_t count = 0;

    cases[count++] = octo_hash(setting, sizeof setting, octo_hash(file, strlen(file), 0));
    for (uint32_t function = 0; function < FUNCTION_COUNT; function++) {
        for (uint32_t type = ANSWER_OK; type <= ANSWER_INFO; type++) {
            if (run->driver.copies_answered[function][type])
                cases[count++] = octo_mix(cases[0] + (function << 8 | type));
        }
    }
    return count;
}

static void unchanged_note(const struct octo_world *world)
{
    uint64_t cases[CASES_MAX];
    const size_t count = real_starts.unchanged != NULL ? cases_list(world, cases) : 0;

    for (size_t i = 0; i < count; i++)
        real_starts.unchanged[cases[i] % REAL_STARTS_CASES] = cases[i];
}

static bool is_known(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    return real_starts.is_known != NULL && run->verdict.property != OCTO_PROPERTY_NONE &&
           real_starts.is_known(run->programs, &run->verdict, world->faults);
}

static bool is_spared(const struct octo_world *world)
{
    uint64_t cases[CASES_MAX];
    const size_t count = cases_list(world, cases);
    bool spared = real_starts.unchanged != NULL && is_known(world);

    for (size_t i = 0; spared && i < count; i++)
        spared = real_starts.unchanged[cases[i] % REAL_STARTS_CASES] == cases[i];
    return spared;
}

/* ---- In a child ------------------------------------------------------------------------------ */

static struct octo_world *world_repeat(const struct octo_world *original,
                                       struct octo_plan *recording)
{
    tracer_disown();
    linux_follow(NULL, NULL);
    cost_account = NULL;
    run_survey = NULL;
    simfs_survey = NULL;
    preemption_survey = NULL;
    programs_inspection.memory = false;
    real_starts.confirms = CONFIRM_NONE;
    struct octo_world *const world = world_again(original, recording);
    if (world == NULL)
        _exit(0);
    octo_world_run(world, UINT64_MAX);
    octo_world_destroy(world);
    return world;
}

static _Noreturn void real_run(const struct octo_world *original, uint32_t variant,
                               struct answer_of_child *answer)
{
    real_starts.sets_clocks_back = is_wrong_at_any_age(run_of(original));
    real_starts.variant = variant;
    run_of(original)->programs->starts_really = true;
    const struct octo_world *const world = world_repeat(original, NULL);
    const struct programs_run *const run = run_of(world);
    octo_world_result(world, &answer->result);
    answer->cases = *cases_of(world);
    world->engine->checks->cases(world, &answer->cases);
    service_observe(world, &answer->observations);
    answer->wrong_at_any_age = is_wrong_at_any_age(run);
    answer->known = is_known(world);
    answer->verdict = run->verdict;
    memcpy(answer->evidence, run->evidence, sizeof answer->evidence);
    answer->output_hash = run->output_hash;
    answer->given = true;
    _exit(0);
}

/* The plan must not expect the failure, because that would vouch for it. */
static _Noreturn void plan_save(const struct octo_world *original, const char *path)
{
    struct octo_plan plan = {.form = OCTO_PLAN_READABLE};
    const struct octo_world *const world = world_repeat(original, &plan);
    const char *const scenario = run_of(world)->programs->file;
    char comment[OCTO_WHY_BYTES + 96], temporary[OBSERVATION_NAME_BYTES + 24];

    octo_plan_record(NULL);
    octo_plan_record_end(&plan, world);
    octo_sim_signature(&latest.answer.verdict, plan.expect);
    (void)snprintf(comment, sizeof comment, "Octo\n# Only with copies of clients: %s",
                   why_of(&run_of(world)->verdict));
    (void)snprintf(temporary, sizeof temporary, "%s.%d.new", path, getpid());
    FILE *const file =
        scenario != NULL && octo_plan_named(&plan, scenario) ? fopen(temporary, "wx") : NULL;
    if (file != NULL && (!octo_plan_write(&plan, file, comment) || fclose(file) != 0 ||
                         rename(temporary, path) != 0))
        (void)unlink(temporary);
    _exit(0);
}

/* ---- The verdict ----------------------------------------------------------------------------- */

/* A repeated ID may also get an answer that makes no sense, which leaves a run undecided. */
static void signature_of(const struct octo_verdict *verdict, char signature[OCTO_SIGNATURE_BYTES])
{
    if (verdict->property == OCTO_PROPERTY_NONE && verdict->undecided)
        (void)snprintf(signature, OCTO_SIGNATURE_BYTES, "undecided");
    else
        octo_sim_signature(verdict, signature);
}

static void child_await(pid_t child)
{
    const uint64_t before_ns = cost_total_ns();

    if (child > 0)
        (void)sim_child_wait(child);
    cost_confirmation_add(before_ns);
}

enum {
    RANK_VARIANT_0 = 1,
    RANK_KNOWN_FAILURE = 2,
    RANK_NEW_FAILURE = 4,
    RANK_REPEATS = 8, /* the verdict of the copies */
    RANK_DISPLACES,   /* a new failure, if a search would tolerate that verdict */
    RANK_EXPECTED,    /* the failure of the plan, which may once have displaced it */
};

/* Any failure with real starts is the program's. Among equals, variant 0 comes first, because
 * `client-copies: off` repeats it. */
static uint32_t answer_rank(const struct programs_run *copied, const struct answer_of_child *real,
                            uint32_t variant)
{
    const bool fails = real->verdict.property != OCTO_PROPERTY_NONE &&
                       (variant == 0 || !is_wrong_at_any_age(copied) || real->wrong_at_any_age);
    const uint32_t of_failure = real->known ? RANK_KNOWN_FAILURE : RANK_NEW_FAILURE;

    return (fails ? of_failure : 0u) + (variant == 0 ? RANK_VARIANT_0 : 0u);
}

/* The answer is that of the highest rank. There is none if a child dies, since that one might have
 * shown the failure. */
static void answer_get(const struct octo_world *world, const char *signature)
{
    struct answer_of_child *const shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const bool known = is_known(world);
    const bool tolerated = known || run_of(world)->verdict.property == OCTO_PROPERTY_NONE;
    const uint32_t *const order = known ? order_if_known : usual_order;
    const size_t count = real_starts.makes_no_retry ? 1 : VARIANTS;
    const char *const expected = world->plan != NULL ? world->plan->source.expect : "";
    const bool expects_other = expected[0] != '\0' && strcmp(expected, signature) != 0;
    const uint32_t enough = expects_other ? RANK_EXPECTED : RANK_REPEATS;
    char real[OCTO_SIGNATURE_BYTES];
    uint32_t highest = 0;

    latest.key = run_key(world);
    latest.answer.given = false;
    latest.met_known = known;
    latest.repeated = false;
    if (shared == MAP_FAILED)
        return;
    for (size_t i = 0; i < count && highest < enough; i++) {
        const uint32_t variant = order[i];
        shared->given = false;
        const pid_t child = sim_child_fork();
        if (child == 0)
            real_run(world, variant, shared);
        child_await(child);
        if (!shared->given) {
            latest.answer.given = false;
            break;
        }
        signature_of(&shared->verdict, real);
        if (variant == 0 && strcmp(real, signature) == 0 &&
            shared->output_hash == run_of(world)->output_hash)
            unchanged_note(world);
        uint32_t rank = answer_rank(run_of(world), shared, variant);
        if (rank >= RANK_NEW_FAILURE && strcmp(real, expected) == 0)
            rank = RANK_EXPECTED;
        else if (rank >= RANK_NEW_FAILURE && tolerated)
            rank = RANK_DISPLACES;
        else if (strcmp(real, signature) == 0)
            rank = RANK_REPEATS;
        if (rank >= highest) {
            latest.answer = *shared;
            highest = rank;
        }
        latest.repeated |= strcmp(real, signature) == 0;
        latest.met_known |= shared->known;
    }
    (void)munmap(shared, sizeof *shared);
}

/* Writes the name of the plan, which is in the current directory, or why there is none. */
static void plan_keep(const struct octo_world *world, char name[OBSERVATION_NAME_BYTES])
{
    (void)snprintf(name, OBSERVATION_NAME_BYTES, "vanished-%" PRIu64 "-%08" PRIx32 ".plan",
                   world->start.own_seed, (uint32_t)(world->hash >> 32));
    if (real_starts.is_silent || access(name, F_OK) == 0)
        return;
    const pid_t child = sim_child_fork();
    if (child == 0)
        plan_save(world, name);
    child_await(child);
    if (access(name, F_OK) != 0)
        (void)snprintf(name, OBSERVATION_NAME_BYTES,
                       "seed %" PRIu64 " (its plan cannot be written here)", world->start.own_seed);
}

/* It may be a real failure that needs certain random bytes, so even a quiet command says so. */
static void vanished_warn(const struct octo_verdict *copied)
{
    if (latest.repeated) {
        fprintf(stderr, "%s: warning: %s\n", program_invocation_short_name, real_starts.displaced);
        return;
    }
    fprintf(stderr,
            "%s: warning: %s fails only with copies of clients: %s: %s; copies repeat the random "
            "IDs and the times of the first start, and 'client-copies: off' turns them off\n",
            program_invocation_short_name, real_starts.vanished,
            copied->property != OCTO_PROPERTY_NONE ? octo_property_text(copied->property)
                                                   : "undecided",
            why_of(copied));
}

static bool is_confirmed(const struct octo_world *world, const char *signature)
{
    if (real_starts.confirms != CONFIRM_NEW)
        return real_starts.confirms == CONFIRM_NONE;
    if (world->plan == NULL)
        return is_spared(world);
    return world->hash == real_starts.confirmed &&
           strcmp(world->plan->source.expect, signature) == 0 &&
           run_of(world)->programs->changes == NULL && environment_given.count == 0;
}

void failure_confirm(const struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct octo_verdict copied = run->verdict;
    char signature[OCTO_SIGNATURE_BYTES], real[OCTO_SIGNATURE_BYTES];

    if (!run->unconfirmed || (copied.property == OCTO_PROPERTY_NONE && !copied.undecided))
        return;
    run->unconfirmed = false;
    signature_of(&copied, signature);
    if (is_confirmed(world, signature))
        return;
    const bool is_new = !latest.answer.given || latest.key != run_key(world);
    if (is_new)
        answer_get(world, signature);
    if (!latest.answer.given) {
        run->verdict = (struct octo_verdict){.property = OCTO_PROPERTY_NONE};
        verdict_undecided(
            &run->verdict,
            "the host lacks processes or memory to confirm a failure with real starts");
        run->evidence[0] = '\0';
        return;
    }
    signature_of(&latest.answer.verdict, real);
    run->needs_known = latest.met_known && !latest.answer.known && real[0] != '\0';
    if (strcmp(real, signature) == 0) {
        real_starts.confirmed = world->hash;
        return;
    }
    if (latest.repeated) {
        (void)snprintf(real_starts.displaced, sizeof real_starts.displaced, DISPLACED "%.*s",
                       (int)(sizeof real_starts.displaced - sizeof DISPLACED), why_of(&copied));
    } else {
        plan_keep(world, real_starts.vanished);
        observations_add(&run->reached, OBSERVED_VANISHED, real_starts.vanished, 1);
    }
    run->replaced = true;
    run->verdict = latest.answer.verdict;
    if (run->verdict.property != OCTO_PROPERTY_NONE)
        run->verdict.event = world->events;
    memcpy(run->evidence, latest.answer.evidence, sizeof run->evidence);
    if (is_new && !real_starts.is_silent)
        vanished_warn(&copied);
}

bool verdict_needs_known(const struct octo_world *world)
{
    return run_of(world)->needs_known;
}

/* ---- The counts ------------------------------------------------------------------------------ */

/* The run with copies may have ended early, and a search judges the sums of its runs. Hashes,
 * events and times stay, because they describe the trace. */
void real_result(const struct octo_world *world, struct octo_sim_result *out)
{
    const struct octo_sim_result copied = *out;

    if (!run_of(world)->replaced)
        return;
    *out = latest.answer.result;
    out->verdict = copied.verdict;
    out->hash = copied.hash;
    out->events = copied.events;
    out->deliveries = copied.deliveries;
    out->virtual_ns = copied.virtual_ns;
}

void real_cases(const struct octo_world *world, struct case_counts *out)
{
    if (run_of(world)->replaced)
        *out = latest.answer.cases;
}

static void observations_take(struct observations *out, const struct observations *from,
                              bool about_copies)
{
    for (const struct observation *item = from->items; item < from->items + from->count; item++) {
        if ((item->kind == OBSERVED_CLIENT_START || item->kind == OBSERVED_VANISHED) ==
            about_copies)
            observations_add(out, item->kind, item->name, item->count);
    }
}

void real_observe(const struct octo_world *world, struct observations *out)
{
    if (!run_of(world)->replaced)
        return;
    *out = (struct observations){.assertions = latest.answer.observations.assertions};
    observations_take(out, &latest.answer.observations, false);
    observations_take(out, &run_of(world)->reached, true);
}
