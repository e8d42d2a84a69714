/* The command --findings: it opens the folder, runs the loop, and judges the list. With --merge or
 * --mark, it runs nothing. */
#include "sim/findings/session.h"

#include "common/signals/signals.h"
#include "common/text/text.h"
#include "sim/base/host_limits.h"
#include "sim/base/texts.h"
#include "sim/defects/marks.h"
#include "sim/findings/copies.h"
#include "sim/main/report/cases.h"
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
    struct defect_list *const list = &findings->list;
    struct sim_sums *const sums = &findings->sums;
    struct judge_search search = sim_sums_judge(program, sums);
    const bool has_unverified = list_gate(list, GATE_UNVERIFIED) > 0 || findings->folder.has_stray;

    sums->wall_ns = sim_clock_ns() - program->began_ns;
    sums->interrupted = interruption != 0;
    sums->complete = !sums->interrupted;
    search.found[FOUND_WARNING] |= report_warns(list);
    if (list->fork.exists) {
        list->fork.has_failed = list->has_other_failure ||
                                sim_cases_often_late(sim_cases_of(&sums->cases, CHECK_IN_TIME)) ||
                                (search.found[FOUND_WARNING] && search.fail_on_warning);
        list->fork.is_unmet = search.found[FOUND_UNMET] && !has_unverified;
    }
    entries_publish(findings, true);
    sim_progress_clear(&findings->progress);
    if (program->arguments.json)
        sim_json_sums(program, sums, NULL);
    else
        report_list(findings, program->out);
    search.found[FOUND_FAILURE] = list->has_other_failure || list_gate(list, GATE_FAILS) > 0;
    search.found[FOUND_UNDECIDED] |= sums->runs == 0 || has_unverified ||
                                     findings->doubt_count > 0 ||
                                     evidence_lack(&list->evidence) != nullptr;
    /* The checks of the defects may have left the search no time for a rare fault. */
    search.found[FOUND_UNMET] &= !has_unverified;
    if (findings->folder.has_failed)
        return SIM_EXIT_USAGE;
    /* A program in which no test runs passes under a runner, but not if that hides a defect. */
    findings->last.failure.tests.none_ran &= !has_unverified;
    return test_status(program, &findings->last, sim_judge(program, &search));
}

static enum sim_exit search_and_conclude(struct findings *findings, const struct sim_known *known)
{
    struct sim_arguments *const arguments = &findings->program->arguments;
    struct sim_block block;

    if (!sim_block_map(&block, &arguments->options, 0, nullptr)) { /* Each worker needs one. */
        sim_complain(findings->program, "no address space for a world: %s", sim_limit_of_memory());
        return SIM_EXIT_HARNESS;
    }
    sim_block_unmap(&block);
    order_begin(&findings->list, arguments);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        if (signal(signals[i], interrupt) == SIG_IGN)
            (void)signal(signals[i], SIG_IGN);
    }
    loop_run(findings, known, &interruption);
    /* There, a place is not a seed. */
    if ((findings->list.mixed != 0 || findings->list.shard.count != 0) && findings->sums.runs > 0)
        arguments->first = findings->lowest_seed;
    return conclude(findings);
}

static void edit_json(const struct findings *findings)
{
    struct octo_json object = octo_json_to(findings->program->out);

    octo_json_bool(&object, "summary", true);
    octo_json_number(&object, "runs", findings->list.runs);
    octo_json_number(&object, "undecided", findings->list.undecided);
    octo_json_number(&object, "missing_shards", findings->folder.missing);
    findings_json(&object, findings);
    octo_json_line(&object);
}

static bool mark_take(struct findings *findings)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    struct triage triage;
    uint64_t number;
    const bool is_valid = mark_parse(arguments->mark, &number, &triage);

    octo_assert(is_valid);
    (void)snprintf(triage.why, sizeof triage.why, "%s",
                   arguments->why != nullptr ? arguments->why : "");
    for (char *at = triage.why; (at = strpbrk(at, "\r\n")) != nullptr;)
        *at = ' ';
    const char *const flaw = mark_set(&findings->list, number, &triage);
    if (flaw != nullptr)
        sim_complain(findings->program, "cannot mark %s: %s", arguments->mark, flaw);
    return flaw == nullptr;
}

/* A merge gives the verdict of all its shards. A mark gives none. */
static enum sim_exit edit_conclude(struct findings *findings)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    const struct defect_list *const list = &findings->list;

    if (arguments->mark != nullptr && !mark_take(findings))
        return SIM_EXIT_USAGE;
    entries_publish(findings, true);
    if (arguments->json)
        edit_json(findings);
    else
        report_list(findings, findings->program->out);
    if (findings->folder.has_failed)
        return SIM_EXIT_USAGE;
    if (!arguments->merge)
        return SIM_EXIT_OK;
    if (list_gate(list, GATE_FAILS) > 0 || findings->folder.failure != nullptr ||
        (arguments->fail_on_warning && report_warns(list)))
        return SIM_EXIT_BROKEN;
    return list_gate(list, GATE_UNVERIFIED) > 0 || findings->folder.has_stray ||
                   findings->folder.missing > 0 || findings->folder.doubt != nullptr ||
                   evidence_lack(&list->evidence) != nullptr
               ? SIM_EXIT_UNDECIDED
               : SIM_EXIT_OK;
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

void findings_name(const struct sim_program *program, char name[OCTO_SIGNATURE_BYTES])
{
    if (program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS)
        test_name(&program->arguments, name);
    else
        linked_test_name(program, name);
}

static bool findings_open(struct findings *findings)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    char name[OCTO_SIGNATURE_BYTES] = "";

    if (arguments->merge)
        return copies_merge(&findings->folder, arguments->merged, arguments->merged_count,
                            &findings->list);
    if (arguments->mark != nullptr)
        return folder_open(&findings->folder, nullptr, &findings->list);
    findings_name(findings->program, name);
    return copies_open(&findings->folder,
                       &(struct findings_start){name, arguments->baseline, arguments->shards != 0,
                                                arguments->only_new},
                       &findings->list);
}

enum sim_exit sim_findings(struct sim_program *program)
{
    const struct sim_arguments *const arguments = &program->arguments;
    static struct sim_known known;
    static struct findings session;
    struct findings *const findings = &session;
    char error[SIM_KNOWN_ERROR_BYTES];
    enum sim_exit status = SIM_EXIT_USAGE;

    if (arguments->known != NULL && !sim_known_read(&known, arguments->known, error)) {
        sim_complain(program, "%s", error);
        return SIM_EXIT_USAGE;
    }
    findings->program = program;
    findings->known = known;
    findings->known.plan_count = 0;
    findings->folder = (struct findings_folder){arguments->findings, .teller = program->name};
    if (findings_open(findings)) {
        program->findings = findings;
        program->known = arguments->known != NULL ? &findings->known : NULL;
        findings->progress = sim_progress_begin(arguments->quiet, arguments->json);
        sim_progress_follow(&findings->progress);
        if (outputs_begin(findings))
            status = outputs_end(findings, sim_edits_list(arguments)
                                               ? edit_conclude(findings)
                                               : search_and_conclude(findings, &known));
        sim_progress_unfollow(&findings->progress);
        folder_close(&findings->folder, &findings->list);
    }
    list_free(&findings->list);
    (void)fflush(program->out);
    if (interruption != 0)
        command_signal_end(interruption);
    return status;
}
