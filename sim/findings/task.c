#include "sim/findings/task.h"

#include "sim/base/child.h"
#include "sim/base/texts.h"
#include "sim/min/job.h"
#include "sim/plan/folder.h"
#include "sim/plan/parse.h"
#include "sim/plan/portable.h"
#include "sim/results/input_log.h"
#include "sim/scenario/masks.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define TELLER "octo-min: "

/* ---- Plans ----------------------------------------------------------------------------------- */

static_assert(DEFECT_NOTE_BYTES >= OCTO_PLAN_ERROR_BYTES, "`why` takes the error of a plan");

/* A crash with its own message mostly follows any loss at its file, not only that of its plan. */
static void loss_widen(struct avoidance *rule)
{
    char files[sizeof rule->files] = "";
    struct octo_text out = {files, sizeof files, 0};
    struct cause cause;

    cause_symptom(rule->signature, cause.symptom);
    if (!cause_is_specific(&cause))
        return;
    for (char *rest = rule->files; rest != NULL;) {
        const char *item = strsep(&rest, ",");
        item += strspn(item, " ");
        if (*item != '\0')
            octo_text_add(&out, "%sany%s", out.used > 0 ? ", " : "", item + strcspn(item, " "));
    }
    memcpy(rule->files, files, sizeof files);
}

/* A rule about classes, or about all crashes, is no narrower than what a seed leaves out anyway. */
static void plan_describe(const struct octo_plan *plan, struct task_report *report)
{
    const struct plan_rate *const rate = plan_rate_of(plan);

    report->failed = rate != NULL ? rate->failed : 0;
    report->tries = rate != NULL ? rate->tries : 0;
    if (programs_of(&plan->options) == nullptr)
        return;
    const enum avoidance_rule rule =
        avoidance_derive(plan, &report->rule) == NULL ? report->rule.rule : AVOID_CLASSES;
    if (rule == AVOID_LOSS)
        loss_widen(&report->rule);
    else if (rate == NULL || (rule != AVOID_WINDOW && rule != AVOID_OPERATION))
        report->rule = (struct avoidance){.rule = 0};
}

void task_rule_derive(const struct cause *cause, struct task_report *report)
{
    if (cause_command(cause) == nullptr)
        return;
    report->rule = (struct avoidance){.rule = AVOID_COMMAND};
    (void)snprintf(report->rule.files, sizeof report->rule.files, "%s", cause_command(cause));
}

/* A line `avoid` may apply the plan of one scenario to another. A built-in scenario is no file. */
const char *task_scenario(const struct errand *errand)
{
    const struct sim_arguments *const arguments = &errand->program->arguments;
    struct octo_plan plan = {};
    char error[OCTO_PLAN_ERROR_BYTES];
    const bool keeps_own = errand->assignment->task.kind == TASK_KNOWN &&
                           arguments->test.words == nullptr &&
                           plan_skim(&plan, errand->assignment->plan, error) &&
                           strcmp(plan_scenario_name(&plan), arguments->scenario.name) != 0;

    octo_plan_free(&plan);
    const struct scenario_entry *const entry = scenario_entry_of(&arguments->options);
    return keeps_own || entry == nullptr || entry->text == nullptr ? nullptr
                                                                   : arguments->scenario_name;
}

static bool scenario_replace(struct octo_plan *plan, const char *file, struct task_report *report)
{
    struct octo_plan given = *plan;
    char error[OCTO_PLAN_ERROR_BYTES];
    const bool read = plan_reread(plan, &given, file, PLAN_WHOLE, error);

    octo_plan_free(&given);
    if (!read)
        (void)snprintf(report->why, sizeof report->why,
                       "its plan does not fit today's scenario: %s",
                       error + strspn(error, "0123456789: "));
    return read;
}

/* A fix may be a setting in the scenario, or a value of --env. A command may name another binary
 * each time, as Go's runner does. */
bool task_plan_load(const struct errand *errand, const char *path, struct octo_plan *plan,
                    struct task_report *report)
{
    const struct sim_arguments *const arguments = &errand->program->arguments;
    const bool is_command = arguments->test.words != nullptr;
    const char *const scenario = task_scenario(errand);
    bool is_current;

    if (!plan_load_for(plan, path, is_command ? nullptr : scenario, &arguments->environment,
                       report->why))
        return false;
    const struct programs *const programs = programs_of(&plan->options);
    if ((programs == nullptr) != (programs_of(&arguments->options) == nullptr) ||
        (programs != nullptr && programs->bundle != nullptr)) {
        (void)snprintf(report->why, sizeof report->why, "its plan is no plan of these programs");
        return false;
    }
    if (programs == nullptr && !octo_plan_fits(plan, errand->program->machine, report->why))
        return false;
    plan_describe(plan, report);
    /* If this release has made the plan, another run shows a change that no header records. */
    report->is_unchanged = programs != nullptr &&
                           programs_rules(&plan->options) < PROGRAMS_NEWEST_RULES &&
                           programs->changes == nullptr && arguments->environment.count == 0;
    if (is_command) {
        const char *const own = scenario_entry_of(&plan->options)->text;
        const char *const given = scenario_entry_of(&arguments->options)->text;
        report->is_unchanged &= own != nullptr && given != nullptr && strcmp(own, given) == 0;
        return plan_relocate(plan, report->why) && scenario_replace(plan, scenario, report);
    }
    char *const changed = plan_scenario_changed(plan, &is_current);
    const bool fits = changed == nullptr || scenario_replace(plan, changed, report);
    report->is_unchanged &= changed == nullptr;
    free(changed);
    return fits;
}

/* ---- The minimizer --------------------------------------------------------------------------- */

/* Saves the task's plan with today's scenario. Returns its path, or NULL with `why`. */
static const char *plan_renew(const struct errand *errand, char path[PATH_MAX],
                              struct task_report *report)
{
    struct octo_plan plan = {};
    bool saved = false;

    (void)folder_work_path(errand->folder, errand->assignment->worker, "renewed.plan", path);
    if (task_plan_load(errand, errand->assignment->plan, &plan, report)) {
        saved = sim_plan_save(&plan, path);
        (void)snprintf(report->why, sizeof report->why, "%s", saved ? "" : strerror(errno));
    }
    octo_plan_free(&plan);
    return saved ? path : nullptr;
}

static bool is_listed(const void *task, const struct cause *cause)
{
    return task_is_listed(task, cause);
}

static void minimize(const struct errand *errand, struct task_report *report)
{
    const struct assignment *const assignment = errand->assignment;
    const struct task *const task = &assignment->task;
    const struct sim_arguments *const arguments = &errand->program->arguments;
    const bool is_linked = arguments->options.host != OCTO_SIM_HOST_PROGRAMS;
    struct octo_sim_options options = arguments->options;
    struct octo_plan plan = {.count = 0};
    char output[PATH_MAX], html[PATH_MAX], renewed[PATH_MAX];
    const struct min_job job = {
        .depth = task->kind == TASK_RECORD   ? MIN_NOTHING
                 : task->kind == TASK_EXTRAS ? MIN_EXTRAS
                 : task->is_draft            ? MIN_CLASSES
                                             : MIN_RATED,
        .plan = assignment->plan[0] != '\0' ? plan_renew(errand, renewed, report) : NULL,
        .options = &options,
        .omission = &assignment->omission,
        .scenario = arguments->scenario_name,
        .expect = task->signature,
        .suspects = task->suspects,
        .examined = task->kind == TASK_SHRINK ? &task->cause : nullptr,
        .is_listed = task->listed_count > 0 ? is_listed : nullptr,
        .context = task,
        .for_ns = task->for_ns,
        .shrink_ns = task->shrink_ns,
        .no_checkpoints = arguments->no_checkpoints,
        .output = folder_work_path(errand->folder, assignment->worker, DEFECT_PLAN, output),
        .html = folder_work_path(errand->folder, assignment->worker, DEFECT_DIAGRAM, html),
        .home = DEFECT_PLAN,
        .simulator = is_linked ? errand->program->name : nullptr,
        .other = report->other,
        .cause = &report->cause};

    if (assignment->plan[0] != '\0' && job.plan == NULL)
        return;
    octo_sim_options_seed(&options, task->seed);
    const struct min_outcome outcome = min_job_run(&job, errand->program->machine);
    report->finished = outcome.finished;
    report->is_draft = outcome.is_draft;
    report->is_listed = outcome.is_listed;
    if (outcome.status == SIM_EXIT_BROKEN) {
        report->ending = TASK_PASSES;
    } else if (outcome.status == SIM_EXIT_OK &&
               plan_load_with(&plan, output, &arguments->environment, report->why)) {
        plan_describe(&plan, report);
        task_rule_derive(&report->cause, report);
        report->ending = TASK_DONE;
    }
    octo_plan_free(&plan);
}

/* ---- Processes ------------------------------------------------------------------------------- */

struct child {
    const struct errand *errand;
    int messages; /* gets its standard error; this is in memory, because the disk may be full */
};

/* The minimizer ends with a few whole runs, whatever its limit says. The verifier keeps its own. */
static void child_work(const void *context, void *data)
{
    const struct child *const child = context;
    const struct assignment *const assignment = child->errand->assignment;
    const enum task_kind kind = assignment->task.kind;

    if (child->messages >= 0 && dup2(child->messages, STDERR_FILENO) >= 0)
        (void)close(child->messages);
    input_log_close(); /* A plan has its own copy of the scenario, which a farm does not know. */
    sim_child_end_at(kind != TASK_VERIFY ? assignment->ends_ns : 0);
    (kind == TASK_REPLAY   ? task_replay
     : kind == TASK_VERIFY ? task_verify
     : kind == TASK_KNOWN  ? task_known
                           : minimize)(child->errand, data);
}

static void failure_explain(const struct child *child, int status, struct task_report *report)
{
    char messages[DEFECT_NOTE_BYTES] = "";
    const bool has_said = pread(child->messages, messages, sizeof messages - 1, 0) > 0;
    const char *const text = has_said
                                 ? messages + (begins_with(messages, TELLER) ? strlen(TELLER) : 0)
                             : status < 0          ? "no process could be started"
                             : WIFSIGNALED(status) ? strsignal(WTERMSIG(status))
                                                   : "the simulator has failed";

    (void)snprintf(report->why, sizeof report->why, "%.*s", (int)strcspn(text, "\n"), text);
}

static void reference_work(const void *errand, void *result)
{
    input_log_close();
    task_reference(errand, result);
}

bool task_perform(const struct errand *errand, const struct search_worker *worker,
                  struct task_result *result)
{
    const struct sim_program *const program = errand->program;
    const struct assignment *const assignment = errand->assignment;
    const struct task *const task = &assignment->task;
    struct task_report *const report = &result->report;

    *report = (struct task_report){.ending = TASK_FAILED};
    if (task->kind == TASK_REFERENCE && task->steering.step == 0) {
        result->steps.count = 0;
        result->steps.has_more = false;
        (void)run_in_child(reference_work, errand, result, sizeof *result);
        return report->ending == TASK_DONE;
    }
    if (task->kind <= TASK_AIM) {
        const struct run_survey survey = cause_survey(&report->cause);
        struct octo_sim_options options = program->arguments.options;
        struct run_request request = sim_request(program);
        octo_sim_options_seed(&options, task->seed);
        request.options = &options;
        request.omission = &assignment->omission;
        request.survey = &survey;
        const bool watches = task->kind == TASK_SEED && options.host != OCTO_SIM_HOST_PROGRAMS;
        kinds_watch(watches ? errand->kinds : nullptr);
        do {
            if (!search_make_seed(worker, request, &result->run))
                return false;
        } while (kinds_broke_run(errand->kinds));
        kinds_watch(nullptr);
        result->kinds = *errand->kinds;
        return true;
    }
    const struct child child = {errand, memfd_create("messages", MFD_CLOEXEC)};
    const int status = run_in_child(child_work, &child, report, sizeof *report);
    if (report->ending != TASK_DONE && assignment->ends_ns != 0 &&
        sim_clock_ns() >= assignment->ends_ns)
        report->ending = TASK_OUT_OF_TIME;
    else if (report->ending != TASK_DONE && report->why[0] == '\0')
        failure_explain(&child, status, report);
    if (child.messages >= 0)
        (void)close(child.messages);
    const struct programs *const programs = programs_of(&program->arguments.options);
    text_mask(programs, report->why, sizeof report->why);
    text_mask(programs, report->proof.warnings, sizeof report->proof.warnings);
    return true;
}
