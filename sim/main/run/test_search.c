#include "sim/main/run/test_search.h"

#include "sim/base/host_memory.h"
#include "sim/plan/stalls.h"
#include "sim/plan/folder.h"
#include "sim/run/failed_tests.h"
#include "sim/run/known/known.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define SHORTENED_MAX   4u /* findings; the others keep the stall of their seed */
#define SHORTENING_RUNS 3u /* for each */

FILE *test_output_of(const struct sim_program *program)
{
    const struct sim_arguments *const arguments = &program->arguments;

    if (program->stdout_is_taken || arguments->json)
        return arguments->quiet ? NULL : stderr;
    return stdout;
}

enum sim_exit test_status(const struct sim_program *program, const struct run_result *last,
                          enum sim_exit judged)
{
    const struct test_command *const command = &program->arguments.test;
    const struct test_results *const tests = &last->failure.tests;

    if (judged != SIM_EXIT_UNDECIDED)
        return judged;
    if (tests->unstarted)
        return SIM_EXIT_USAGE;
    if (!tests->none_ran || (!command->under_runner && !command->lists))
        return judged;
    if (!program->arguments.quiet && !command->lists)
        sim_complain(program, "note: no test ran in this program");
    return SIM_EXIT_OK;
}

struct test_search *test_search_create(const struct sim_program *program,
                                       const struct sim_block *block,
                                       const struct sim_groups *groups)
{
    if (!sim_runs_test(&program->arguments))
        return NULL;
    struct test_search *const search = calloc(1, sizeof *search);
    host_memory_require(search != NULL);
    octo_assert(search != NULL);
    search->program = program;
    search->block = block;
    search->groups = groups;
    search->shown = test_output_of(program) == NULL;
    return search;
}

static void seed_forget(struct test_search *search)
{
    octo_plan_free(&search->recording);
    search->recording = (struct octo_plan){.form = OCTO_PLAN_READABLE};
    search->recorded = false;
    if (search->output != NULL)
        (void)fclose(search->output);
    search->output = NULL;
}

void test_search_destroy(struct test_search *search)
{
    if (search == NULL)
        return;
    seed_forget(search);
    for (uint32_t i = 0; i < search->count; i++) {
        free(search->findings[i].plan);
        free(search->findings[i].evidence);
    }
    free(search);
}

/* ---- Runs ------------------------------------------------------------------------------------ */

bool test_search_run(struct test_search *search, struct run_request request,
                     struct run_result *outcome)
{
    seed_forget(search);
    search->output = search->shown ? NULL : tmpfile();
    request.diagnostics.output = search->output;
    request.recording = &search->recording;
    search->recorded = run_make(&request, outcome);
    return search->recorded;
}

/* Another process may have run the seed. */
static bool seed_recall(struct test_search *search, const struct run_result *outcome)
{
    static struct run_result again;
    struct run_request request = sim_request(search->program);
    struct octo_sim_options options = search->program->arguments.options;

    if (search->recorded && search->recording.options.seed == outcome->options.seed)
        return true;
    octo_sim_options_seed(&options, outcome->options.seed);
    request.options = &options;
    request.block = search->block;
    return test_search_run(search, request, &again);
}

static void output_show(struct test_search *search, const struct run_result *outcome)
{
    FILE *const out = test_output_of(search->program);
    char piece[BUFSIZ];

    if (search->shown || !seed_recall(search, outcome) || search->output == NULL)
        return;
    search->shown = true;
    if (ftell(search->output) > 0 && !search->program->arguments.test.lists)
        fprintf(stderr, "The output of seed %" PRIu64 ":\n", outcome->options.seed);
    rewind(search->output);
    for (size_t size; (size = fread(piece, 1, sizeof piece, search->output)) > 0;)
        (void)fwrite(piece, 1, size, out);
    (void)fflush(out);
}

/* Runs a plan with shorter stalls or, unless it `preempts`, with no lines. */
static const struct run_result *control_run(const struct test_search *search,
                                            const struct octo_plan *plan, octo_time_ns stall_ns,
                                            bool preempts)
{
    static struct run_result result;
    struct run_request request = sim_request(search->program);
    struct octo_plan control;

    host_memory_require(octo_plan_copy(&control, plan));
    plan_stalls_limit(&control, stall_ns);
    control.count = preempts ? control.count : 0;
    request.plan = &control;
    if (!run_make(&request, &result))
        run_result_clear(&result);
    octo_plan_free(&control);
    return &result;
}

static bool fails_with(const struct run_result *result, const char *signature)
{
    for (struct run_failure failure = {}; run_failure_next(result, &failure);) {
        if (strcmp(failure.signature, signature) == 0)
            return true;
    }
    return run_status(result) == SIM_EXIT_BROKEN &&
           sim_crash_expected(&result->sim.verdict, signature);
}

/* ---- Findings -------------------------------------------------------------------------------- */

static void plan_save(struct test_search *search, struct test_finding *finding,
                      const struct run_result *outcome)
{
    struct octo_plan *const plan = &search->recording;
    char path[PATH_MAX] = "";

    memcpy(plan->expect, finding->signature, sizeof plan->expect);
    failed_tests_describe(plan, outcome);
    errno = ENAMETOOLONG;
    const bool saved = octo_plan_named(plan, search->program->arguments.scenario_name) &&
                       test_plan_path(&plan->options, finding->signature, path) &&
                       sim_plan_save(plan, path);
    free(finding->plan);
    finding->plan = saved ? strdup(path) : NULL;
    if (finding->plan == NULL)
        sim_complain(search->program,
                     "cannot save a plan in the cache: %s; OCTO_CACHE names another",
                     strerror(errno));
}

static struct test_finding *finding_get(struct test_search *search, const char *signature,
                                        uint64_t seed)
{
    const uint32_t number = sim_groups_number(search->groups, signature);

    if (number >= TEST_FINDINGS_MAX)
        return NULL;
    struct test_finding *const finding = &search->findings[number];
    if (number == search->count) {
        *finding = (struct test_finding){seed, .known = true};
        (void)snprintf(finding->signature, sizeof finding->signature, "%s", signature);
        search->count++;
    }
    return finding;
}

uint64_t test_finding_runs(const struct test_search *search, const struct test_finding *finding)
{
    return sim_groups_sum(search->groups, (uint32_t)(finding - search->findings)).runs;
}

/* The failures of one seed share its controls. */
struct failed_seed {
    const struct run_result *outcome;
    bool is_first;                             /* of the search */
    const struct run_result *unstalled, *calm; /* NULL: not run yet */
};

static void stall_judge(struct test_search *search, struct failed_seed *seed,
                        struct test_finding *finding)
{
    static struct run_result unstalled;

    finding->stall_ns = plan_longest_stall(&search->recording);
    if (finding->stall_ns != 0 && seed->unstalled == NULL) {
        unstalled = *control_run(search, &search->recording, 0, true);
        seed->unstalled = &unstalled;
    }
    if (finding->stall_ns != 0 && !fails_with(seed->unstalled, finding->signature))
        return;
    finding->stall_ns = 0;
    if (seed->is_first && seed->calm == NULL)
        seed->calm = control_run(search, &search->recording, 0, false);
    finding->always = seed->is_first && fails_with(seed->calm, finding->signature);
}

static bool is_known(const struct sim_program *program, const struct run_result *outcome,
                     const char *signature)
{
    const struct sim_known_run run = {program->arguments.scenario.name, outcome->sim.faults};

    return program->known != NULL && sim_known_lists(program->known, signature, &run);
}

/* A later seed takes the place of the first if it has shorter stalls, or none. */
static void failure_take(struct test_search *search, struct failed_seed *seed,
                         const char *signature, const char *why)
{
    const struct run_result *const outcome = seed->outcome;
    const bool known = outcome->known || is_known(search->program, outcome, signature);
    struct test_finding *const finding = finding_get(search, signature, outcome->options.seed);

    search->has_more |= finding == NULL && !known;
    if (finding == NULL || known || (!finding->known && finding->stall_ns == 0) ||
        !seed_recall(search, outcome) ||
        (!finding->known && plan_longest_stall(&search->recording) >= finding->stall_ns))
        return;
    output_show(search, outcome);
    finding->known = false;
    (void)snprintf(finding->signature, sizeof finding->signature, "%s", signature);
    finding->seed = outcome->options.seed;
    (void)snprintf(finding->why, sizeof finding->why, "%s", why);
    free(finding->evidence);
    const char *const others = strstr(outcome->failure.evidence, "  also ");
    finding->evidence =
        strndup(outcome->failure.evidence,
                others != NULL ? (size_t)(others - outcome->failure.evidence) : SIZE_MAX);
    plan_save(search, finding, outcome);
    stall_judge(search, seed, finding);
}

void test_search_take(struct test_search *search, const struct run_result *outcome,
                      const struct sim_sums *sums)
{
    struct failed_seed seed = {.outcome = outcome, .is_first = sums->runs == 1};

    for (struct run_failure failure = {}; run_failure_next(outcome, &failure);)
        failure_take(search, &seed, failure.signature, failure.why);
}

bool test_search_has_race(const struct test_search *search)
{
    bool has = search->has_more;

    for (uint32_t i = 0; i < search->count; i++)
        has |= !search->findings[i].known && search->findings[i].stall_ns == 0;
    return has;
}

static void stall_shorten(const struct test_search *search, struct test_finding *finding)
{
    char error[OCTO_PLAN_ERROR_BYTES];
    struct octo_plan plan;
    octo_time_ns passes = 0, length;

    if (plan_load_with(&plan, finding->plan, NULL, error)) {
        for (uint32_t i = 0;
             i < SHORTENING_RUNS && (length = plan_stall_between(passes, finding->stall_ns)) != 0;
             i++) {
            const bool fails =
                fails_with(control_run(search, &plan, length, true), finding->signature);
            *(fails ? &finding->stall_ns : &passes) = length;
        }
    }
    octo_plan_free(&plan);
}

/* The seed orders threads even without preemptions, so one such run does not rule out a race. This
 * runs the seeds that the search has left out, until none of the findings has failed in all. */
static void always_settle(struct test_search *search, uint64_t last_seed)
{
    const struct sim_arguments *const arguments = &search->program->arguments;
    struct test_finding *const end = search->findings + search->count;
    static struct run_result result;
    struct run_request request = sim_request(search->program);
    struct octo_sim_options options = arguments->options;
    bool is_open = false;

    for (struct test_finding *finding = search->findings; finding < end; finding++) {
        finding->always &= test_finding_runs(search, finding) > last_seed - arguments->first;
        is_open |= finding->always;
    }
    request.options = &options;
    request.block = search->block;
    for (uint64_t done = last_seed - arguments->first + 1; is_open && done < TEST_ALWAYS_SEEDS;
         done++) {
        octo_sim_options_seed(&options, arguments->first + done);
        const bool made = run_make(&request, &result);
        is_open = false;
        for (struct test_finding *finding = search->findings; finding < end; finding++) {
            finding->always &= made && fails_with(&result, finding->signature);
            is_open |= finding->always;
        }
    }
}

void test_search_end(struct test_search *search, const struct run_result *last)
{
    const struct sim_arguments *const arguments = &search->program->arguments;

    if (!arguments->quiet || arguments->test.under_runner || arguments->test.lists)
        output_show(search, last);
    if (!arguments->json)
        always_settle(search, last->options.seed);
    for (uint32_t i = 0, shortened = 0; i < search->count && shortened < SHORTENED_MAX; i++) {
        struct test_finding *const finding = &search->findings[i];
        if (finding->stall_ns == 0 || finding->plan == NULL)
            continue;
        stall_shorten(search, finding);
        shortened++;
    }
}
