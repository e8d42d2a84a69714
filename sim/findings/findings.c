/* The command --findings: it opens the folder, runs the loop, and judges the list. */
#include "sim/findings/session.h"

#include "common/signals/signals.h"
#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/main/report/json.h"
#include "sim/main/run/test_search.h"

static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
static volatile sig_atomic_t interruption;

static void interrupt(int number)
{
    interruption = number;
}

static enum sim_exit conclude(struct findings *findings)
{
    const struct sim_program *const program = findings->program;
    const struct defect_list *const list = &findings->list;
    struct sim_sums *const sums = &findings->sums;
    struct judge_search search = sim_sums_judge(program, sums);
    const bool has_unverified = list_gate(list, GATE_UNVERIFIED) > 0 || findings->folder.has_stray;

    sums->wall_ns = sim_clock_ns() - program->began_ns;
    sums->interrupted = interruption != 0;
    sums->complete = !sums->interrupted;
    entries_publish(findings, true);
    sim_progress_clear(&findings->progress);
    if (program->arguments.json)
        sim_json_sums(program, sums, NULL);
    else
        report_list(findings, program->out);
    search.found[FOUND_FAILURE] = list->has_other_failure || list_gate(list, GATE_FAILS) > 0;
    search.found[FOUND_UNDECIDED] |= sums->runs == 0 || has_unverified;
    /* The checks of the defects may have left the search no time for a rare fault. */
    search.found[FOUND_UNMET] &= !has_unverified;
    search.found[FOUND_WARNING] |= report_warns(list);
    if (findings->folder.has_failed)
        return SIM_EXIT_USAGE;
    /* A program in which no test runs passes under a runner, but not if that hides a defect. */
    findings->last.failure.tests.none_ran &= !has_unverified;
    return test_status(program, &findings->last, sim_judge(program, &search));
}

static enum sim_exit search_and_conclude(struct findings *findings, const struct sim_known *known)
{
    struct sim_arguments *const arguments = &findings->program->arguments;

    order_begin(&findings->list, arguments);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        if (signal(signals[i], interrupt) == SIG_IGN)
            (void)signal(signals[i], SIG_IGN);
    }
    loop_run(findings, known, &interruption);
    if (findings->list.mixed != 0 && findings->sums.runs > 0) /* There, a place is not a seed. */
        arguments->first = findings->lowest_seed;
    return conclude(findings);
}

/* A command is known by its words, without their folders and without Cargo's hash. */
static void test_name(const struct sim_arguments *arguments, char name[OCTO_SIGNATURE_BYTES])
{
    struct octo_text out = {name, OCTO_SIGNATURE_BYTES, 0};

    if (arguments->test.words == NULL)
        octo_text_add(&out, "%s", arguments->scenario.name);
    for (char *const *word = arguments->test.words; word != NULL && *word != NULL; word++) {
        const char *const last = last_name(*word), *const dash = strrchr(last, '-');
        const bool hashed =
            dash != NULL && strlen(dash) == 17 && strspn(dash + 1, "0123456789abcdef") == 16;
        octo_text_add(&out, "%s%.*s", out.used > 0 ? " " : "",
                      (int)(strlen(last) - (hashed ? 17 : 0)), last);
    }
    (void)name_clean(name);
}

enum sim_exit sim_findings(struct sim_program *program)
{
    const struct sim_arguments *const arguments = &program->arguments;
    static struct sim_known known;
    static struct findings session;
    struct findings *const findings = &session;
    char name[OCTO_SIGNATURE_BYTES] = "", error[SIM_KNOWN_ERROR_BYTES];
    enum sim_exit status = SIM_EXIT_USAGE;

    if (arguments->known != NULL && !sim_known_read(&known, arguments->known, error)) {
        sim_complain(program, "%s", error);
        return SIM_EXIT_USAGE;
    }
    findings->program = program;
    findings->known = known;
    findings->known.plan_count = 0;
    findings->folder = (struct findings_folder){arguments->findings, .teller = program->name};
    test_name(arguments, name);
    if (folder_open(&findings->folder, name, &findings->list)) {
        program->findings = findings;
        program->known = arguments->known != NULL ? &findings->known : NULL;
        findings->progress = sim_progress_begin(arguments->quiet, arguments->json);
        sim_progress_follow(&findings->progress);
        if (outputs_begin(findings))
            status = outputs_end(findings, search_and_conclude(findings, &known));
        sim_progress_unfollow(&findings->progress);
        folder_close(&findings->folder, &findings->list);
    }
    list_free(&findings->list);
    (void)fflush(program->out);
    if (interruption != 0)
        command_signal_end(interruption);
    return status;
}
