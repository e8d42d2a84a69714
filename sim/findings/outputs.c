/* The files of --junit, --markdown and --sarif. */
#include "sim/findings/session.h"

#include "common/command/command.h"
#include "common/output/output.h"
#include "common/text/text.h"
#include "sim/base/save.h"
#include "sim/base/texts.h"
#include "sim/defects/state.h"
#include "sim/findings/listing.h"
#include "sim/formats/markdown.h"

#include <errno.h>
#include <stdlib.h>

constexpr size_t SUMMARY_BYTES = 900'000; /* GitHub shows at most 1 MiB. */

/* What a report says. Before the command has ended, it has no defects. */
struct conclusion {
    const struct findings *findings;
    enum sim_exit status;
    const char *trouble; /* why it has failed, unless a defect says so; otherwise NULL */
    bool has_ended;
};

/* Jenkins takes a report without tests for a failure. */
static void junit_write(const struct conclusion *conclusion, FILE *out)
{
    const struct findings *const findings = conclusion->findings;
    struct junit_report report = {.program = "octo-sim"};
    struct junit_suite suite = {.report = &report, .name = findings->list.scenario};
    struct junit_test search = {.name = "the search", .message = conclusion->trouble};

    if (conclusion->has_ended)
        listing_junit(findings, &suite);
    if (conclusion->trouble != nullptr)
        search.outcome = conclusion->status == SIM_EXIT_BROKEN ? JUNIT_FAILURE : JUNIT_ERROR;
    if (conclusion->trouble != nullptr || suite.tests.file == nullptr)
        junit_test_add(&suite, &search);
    junit_suite_end(&suite, 0, findings->sums.wall_ns);
    junit_report_end(&report, findings->sums.wall_ns, out);
}

static void markdown_write(const struct conclusion *conclusion, FILE *out)
{
    const struct findings *const findings = conclusion->findings;
    const bool is_open = list_gate(&findings->list, GATE_FAILS) > 0;

    markdown_span(out, "## Octo's search of ", findings->list.scenario,
                  conclusion->status == SIM_EXIT_BROKEN      ? " failed\n\n"
                  : conclusion->status == SIM_EXIT_UNDECIDED ? " is undecided\n\n"
                  : conclusion->status != SIM_EXIT_OK        ? " is incomplete\n\n"
                  : is_open                                  ? " has open defects\n\n"
                                                             : " passed\n\n");
    if (conclusion->trouble != nullptr)
        markdown_span(out, "**Reason:** ", conclusion->trouble, "\n\n");
    if (conclusion->has_ended)
        listing_markdown(findings, SUMMARY_BYTES, out);
}

static void sarif_write(const struct conclusion *conclusion, FILE *out)
{
    struct sarif_log log = {};

    if (conclusion->has_ended)
        listing_sarif(conclusion->findings, &log);
    sarif_log_end(&log, (int)conclusion->status, conclusion->trouble, out);
}

static bool outputs_write(const struct conclusion *conclusion)
{
    const struct sim_program *const program = conclusion->findings->program;
    const struct {
        const char *path;
        void (*write)(const struct conclusion *conclusion, FILE *out);
    } outputs[] = {{program->arguments.junit, junit_write},
                   {program->arguments.markdown, markdown_write},
                   {program->arguments.sarif, sarif_write}};
    bool good = true;

    for (size_t i = 0; i < sizeof outputs / sizeof outputs[0]; i++) {
        const char *const path = outputs[i].path;
        struct save save;
        if (path == nullptr)
            continue;
        const bool is_due = conclusion->has_ended || save_is_whole(path);
        if (is_due && save_begin(&save, path))
            outputs[i].write(conclusion, save.file);
        if (is_due ? save_end(&save, true) : command_output_check(path))
            continue;
        sim_complain(program, "cannot write '%s': %s", path, strerror(errno));
        good = false;
    }
    return good;
}

static bool is_same(const char *path, const char *other)
{
    return other != nullptr &&
           (command_same_file(path, other) ||
            (command_output_is_standard(path) && command_output_is_standard(other)));
}

/* Says whether a report would replace a file that the command needs, or that of a list. */
static bool is_taken(const struct findings *findings, const char *path)
{
    const struct sim_arguments *const arguments = &findings->program->arguments;
    char page[PATH_MAX];
    char *const text = save_is_whole(path) ? folder_read(path) : nullptr;
    const bool is_stored =
        text != nullptr && (begins_with(text, STATE_HEAD) || strstr(text, STAMP_WORDS) != nullptr);

    free(text);
    return is_stored || is_same(path, arguments->scenario_name) ||
           is_same(path, arguments->known) ||
           is_same(path, folder_path(&findings->folder, nullptr, FOLDER_PAGE, page)) ||
           (arguments->json && command_output_is_standard(path));
}

/* A command that is killed must not leave the report of an earlier one, which may be green. */
bool outputs_begin(struct findings *findings)
{
    struct sim_program *const program = findings->program;
    const char *const paths[] = {program->arguments.junit, program->arguments.markdown,
                                 program->arguments.sarif};

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (paths[i] == nullptr)
            continue;
        if (is_taken(findings, paths[i]) || (i > 0 && is_same(paths[i], paths[0])) ||
            (i > 1 && is_same(paths[i], paths[1]))) {
            sim_complain(program, "'%s' has another use: a report needs a file of its own",
                         paths[i]);
            return false;
        }
        programs_output_add(paths[i]);
        program->stdout_is_taken |= command_output_is_standard(paths[i]);
    }
    if (program->stdout_is_taken)
        program->out = stderr;
    return outputs_write(
        &(struct conclusion){findings, SIM_EXIT_HARNESS, "the command has not finished", false});
}

static void trouble_write(const struct findings *findings, enum sim_exit status,
                          struct octo_text *out)
{
    const struct sim_sums *const sums = &findings->sums;
    const struct evidence_item *const lack = evidence_lack(&findings->list.evidence);

    if (sums->interrupted)
        octo_text_add(out, "the command was interrupted");
    else if (status == SIM_EXIT_BROKEN && findings->list.has_other_failure)
        octo_text_add(out, "a plan has failed in a new way, which has no entry yet");
    else if (status == SIM_EXIT_BROKEN && findings->folder.failure != nullptr)
        octo_text_add(out, "%s", findings->folder.failure);
    else if (status == SIM_EXIT_BROKEN && sums->unmet[0] != '\0')
        octo_text_add(out, "%s", sums->unmet);
    else if (status == SIM_EXIT_BROKEN && findings->program->arguments.fail_on_warning)
        octo_text_add(out, SIM_WARNINGS_FAIL);
    else if (status != SIM_EXIT_BROKEN && findings->doubt_count > 0)
        octo_text_add(out, "a run has no verdict: %s", findings->doubts[0].why);
    else if (status == SIM_EXIT_UNDECIDED && findings->folder.missing > 0)
        octo_text_add(out, "a shard is missing");
    else if (status == SIM_EXIT_UNDECIDED && findings->folder.doubt != nullptr)
        octo_text_add(out, "%s", findings->folder.doubt);
    else if (status == SIM_EXIT_UNDECIDED && lack != nullptr)
        octo_text_add(out, "the %s '%s' has never succeeded, and fails even without faults",
                      evidence_kinds[lack->kind], lack->name);
    else if (status == SIM_EXIT_UNDECIDED && findings->folder.has_stray)
        octo_text_add(out, "the folder has a plan that the list lacks");
    else
        octo_text_add(out, "the command has ended with status %d; its messages say why", status);
}

enum sim_exit outputs_end(const struct findings *findings, enum sim_exit status)
{
    char trouble[OCTO_SCENARIO_ERROR_BYTES + OCTO_WHY_BYTES];
    struct conclusion conclusion = {findings, status, trouble, true};

    if (findings->sums.interrupted)
        conclusion.status = SIM_EXIT_HARNESS;
    if (conclusion.status == SIM_EXIT_OK || listing_explains(findings, conclusion.status))
        conclusion.trouble = nullptr;
    else
        trouble_write(findings, status, &(struct octo_text){trouble, sizeof trouble, 0});
    return outputs_write(&conclusion) ? status : SIM_EXIT_USAGE;
}
