#include "sim/main/report/tests.h"

#include "sim/main/report/observations.h"
#include "sim/main/report/programs.h"

#include <inttypes.h>

#define WORD_BYTES (4 * PATH_MAX + 8)

static const char *name_of(const struct test_finding *finding)
{
    const char *const test = test_of_signature(finding->signature);

    return test != NULL ? test : "the command";
}

static void finding_print(FILE *out, const struct test_finding *finding, uint64_t failed,
                          uint64_t runs)
{
    const char *const test = test_of_signature(finding->signature);
    const char *message = finding->why + (test != NULL ? strlen(test) + strlen(" fails") : 0);
    static char word[WORD_BYTES];

    fprintf(out, "seed %" PRIu64 ": %s fails (%" PRIu64 " of %" PRIu64 " seed%s)", finding->seed,
            name_of(finding), failed, runs, runs == 1 ? "" : "s");
    if (finding->stall_ns != 0)
        fprintf(out, " with stalls of %" PRIu64 " ms",
                (uint64_t)((finding->stall_ns + OCTO_MS - 1) / OCTO_MS));
    message += strspn(message, ": ");
    fprintf(out, "\n%s%s%s%s", *message != '\0' ? "  " : "", message, *message != '\0' ? "\n" : "",
            finding->evidence != NULL ? finding->evidence : "");
    if (finding->always && failed == runs)
        fprintf(out,
                "  note      it fails in %u seeds in a row, and also without preemptions and "
                "stalls, which suggests that the schedule is not the cause\n",
                TEST_ALWAYS_SEEDS);
    if (finding->plan == NULL)
        return;
    sim_shell_word(finding->plan, word, sizeof word);
    fprintf(out, "  saved     %s\n", word);
}

/* Returns how many it has listed. */
static uint32_t list_print(FILE *out, const struct test_search *search, bool stalled, uint64_t runs)
{
    uint32_t count = 0;

    for (const struct test_finding *finding = search->findings;
         finding < search->findings + search->count; finding++) {
        if (finding->known || (finding->stall_ns != 0) != stalled)
            continue;
        if (count++ == 0 && stalled)
            fputs(
                "These have failed only with a stall, as on a busy computer. Each is a bug in the "
                "code, or a test that relies on its speed; --stall 0 turns stalls off:\n",
                out);
        finding_print(out, finding, test_finding_runs(search, finding), runs);
    }
    return count;
}

static void sums_print(const struct sim_program *program, const struct sim_sums *sums)
{
    const struct test_search *const search = program->tests;
    const struct sim_arguments *const arguments = &program->arguments;
    FILE *const out = program->out;

    fprintf(out,
            "seeds %" PRIu64 "..%" PRIu64 ": %" PRIu64 " run%s, %" PRIu64 " ok, %" PRIu64
            " broken, %" PRIu64 " undecided (%.1f s of virtual time in %.1f s)\n",
            arguments->first, sums->last, sums->runs, sums->runs == 1 ? "" : "s", sums->ok,
            sums->broken, sums->undecided, (double)sums->virtual_ns / 1e9,
            (double)sums->wall_ns / 1e9);
    if (!sums->complete && !sums->interrupted && test_search_has_race(search))
        fprintf(out, "  stopped before seed %" PRIu64 "; --keep-going continues\n", sums->last + 1);
    for (uint32_t i = 0; i < search->count; i++) {
        if (search->findings[i].known)
            fprintf(out, "  known     %s (%" PRIu64 " of %" PRIu64 " seed%s)\n",
                    search->findings[i].signature, test_finding_runs(search, &search->findings[i]),
                    sums->runs, sums->runs == 1 ? "" : "s");
    }
    sim_observations_warn(out, &sums->observations, sums->runs);
    sim_news_print(out, &sums->observations);
}

/* Prints the commands for the first failure, and prefers one that needs no stall. */
static void next_print(const struct sim_program *program)
{
    const struct test_search *const search = program->tests;
    const struct test_finding *first = NULL;
    char tool[PATH_MAX], minimizer[PATH_MAX], plan[PATH_MAX], name[PATH_MAX];

    for (uint32_t i = search->count; i-- > 0;) {
        const struct test_finding *const finding = &search->findings[i];
        if (finding->plan != NULL &&
            (first == NULL || finding->stall_ns == 0 || first->stall_ns != 0))
            first = finding;
    }
    if (first == NULL)
        return;
    sim_shell_word(program->path, tool, sizeof tool);
    (void)snprintf(name, sizeof name, "%.*socto-min", (int)(program->name - program->path),
                   program->path);
    sim_shell_word(name, minimizer, sizeof minimizer);
    sim_shell_word(first->plan, plan, sizeof plan);
    sim_shell_word(strrchr(first->plan, '/') + 1, name, sizeof name);
    fprintf(program->out,
            "  replay    %s %s\n"
            "  minimize  %s %s -o %s\n"
            "  verify    %s --verify %s\n",
            tool, plan, minimizer, plan, name, tool, name);
}

void sim_tests_report(const struct sim_program *program, const struct sim_sums *sums)
{
    const struct test_search *const search = program->tests;
    const struct sim_arguments *const arguments = &program->arguments;
    FILE *const out = program->out;
    uint32_t count = list_print(out, search, false, sums->runs);

    count += list_print(out, search, true, sums->runs);
    if (search->has_more)
        fprintf(out, "More than %u tests fail.\n", TEST_FINDINGS_MAX);
    if ((!arguments->quiet && sums->runs > sums->undecided) ||
        (arguments->fail_on_warning && sums->warned))
        sums_print(program, sums);
    if (count > 0 && !arguments->quiet)
        next_print(program);
}

void sim_test_undecided_report(const struct sim_program *program, const struct run_result *outcome,
                               const struct sim_sums *sums)
{
    const struct test_command *const command = &program->arguments.test;
    const uint64_t alike =
        judge_is_internal_error(&outcome->sim.verdict) ? sums->internal_errors : sums->undecided;

    if (run_status(outcome) == SIM_EXIT_UNDECIDED && alike == 1 &&
        !(outcome->failure.tests.none_ran && (command->under_runner || command->lists)))
        fprintf(program->out, "seed %" PRIu64 ": undecided: %s\n%s", outcome->options.seed,
                run_why(outcome), outcome->failure.evidence);
}

void sim_tests_json(struct octo_json *object, const struct run_result *outcome,
                    const struct test_search *search)
{
    const struct test_results *const tests = &outcome->failure.tests;
    char signature[OCTO_SIGNATURE_BYTES];

    if (tests->failed_count > 0) {
        struct octo_json map = octo_json_open(object, "failed_tests");
        for (uint32_t i = 0; i < tests->failed_count; i++)
            octo_json_text(&map, tests->failed[i].name, tests->failed[i].message);
        octo_json_close(&map);
    }
    octo_sim_signature(&outcome->sim.verdict, signature);
    for (uint32_t i = 0; search != NULL && i < search->count; i++) {
        const struct test_finding *const finding = &search->findings[i];
        if (finding->known || finding->seed != outcome->options.seed ||
            strcmp(finding->signature, signature) != 0)
            continue;
        octo_json_text(object, "plan", finding->plan);
        octo_json_number(object, "stall_ns", finding->stall_ns);
    }
}

void sim_findings_json(struct octo_json *object, const struct test_search *search)
{
    struct octo_json map = octo_json_open(object, "tests");

    for (const struct test_finding *finding = search->findings;
         finding < search->findings + search->count; finding++) {
        struct octo_json member = octo_json_open(&map, finding->signature);
        octo_json_number(&member, "runs", test_finding_runs(search, finding));
        octo_json_number(&member, "seed", finding->seed);
        octo_json_bool(&member, "known", finding->known);
        octo_json_text(&member, "why", finding->known ? NULL : finding->why);
        octo_json_number(&member, "stall_ns", finding->stall_ns);
        octo_json_text(&member, "plan", finding->plan);
        octo_json_close(&member);
    }
    octo_json_close(&map);
}
