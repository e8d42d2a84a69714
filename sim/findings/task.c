#include "sim/findings/task.h"

#include "sim/base/save.h"
#include "sim/main/run/verify.h"
#include "sim/min/job.h"
#include "sim/plan/folder.h"
#include "sim/plan/portable.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MESSAGES "messages"

struct errand {
    const struct sim_program *program;
    const struct findings_folder *folder;
    const struct task *task;
};

/* ---- Plans ----------------------------------------------------------------------------------- */

_Static_assert(DEFECT_NOTE_BYTES >= OCTO_PLAN_ERROR_BYTES, "`why` takes the error of a plan");

/* A rule about classes, or about all crashes, is no narrower than what a seed leaves out anyway. */
static bool plan_read(const struct errand *errand, const char *path, struct octo_plan *plan,
                      struct task_report *report)
{
    if (!plan_load_with(plan, path, &errand->program->arguments.environment, report->why))
        return false;
    if (programs_of(&plan->options) == NULL) {
        (void)snprintf(report->why, sizeof report->why, "its plan is no plan of programs");
        return false;
    }
    const struct plan_rate *const rate = plan_rate_of(plan);
    report->failed = rate != NULL ? rate->failed : 0;
    report->tries = rate != NULL ? rate->tries : 0;
    const enum avoidance_rule rule =
        avoidance_derive(plan, &report->rule) == NULL ? report->rule.rule : AVOID_CLASSES;
    if (rule != AVOID_LOSS && (rate == NULL || (rule != AVOID_WINDOW && rule != AVOID_OPERATION)))
        report->rule = (struct avoidance){.rule = 0};
    return true;
}

/* A fix may be a setting in the scenario, so a plan gets today's in place of its own copy. Returns
 * the path of the task's plan or of that new one, or NULL with `why`. */
static const char *plan_renew(const struct errand *errand, struct octo_plan *plan,
                              char path[PATH_MAX], struct task_report *report)
{
    struct octo_plan renewed = {.count = 0};
    bool is_current, saved = false;
    struct save save;

    if (!plan_read(errand, errand->task->plan, plan, report))
        return NULL;
    char *const scenario = plan_scenario_changed(plan, &is_current);
    if (scenario == NULL)
        return errand->task->plan;
    (void)folder_work_path(errand->folder, errand->task->worker, "renewed.plan", path);
    if (plan_reread(&renewed, plan, scenario, PLAN_WHOLE, report->why)) {
        saved = save_begin(&save, path) &&
                save_end(&save, octo_plan_write(&renewed, save.file, sim_build_text()));
        (void)snprintf(report->why, sizeof report->why, "%s", saved ? "" : strerror(errno));
    }
    octo_plan_free(&renewed);
    free(scenario);
    return saved ? path : NULL;
}

static void minimize(const struct errand *errand, struct task_report *report)
{
    const struct task *const task = errand->task;
    const struct sim_arguments *const arguments = &errand->program->arguments;
    struct octo_sim_options options = arguments->options;
    struct octo_plan plan = {.count = 0};
    char output[PATH_MAX], html[PATH_MAX], renewed[PATH_MAX];
    const struct min_job job = {
        .depth = task->kind == TASK_RECORD    ? MIN_NOTHING
                 : task->kind == TASK_EXAMINE ? MIN_CLASSES
                                              : MIN_WHOLE,
        .plan = task->plan[0] != '\0' ? plan_renew(errand, &plan, renewed, report) : NULL,
        .options = &options,
        .omission = &task->omission,
        .scenario = arguments->scenario_name,
        .expect = task->signature,
        .suspects = task->suspects,
        .places = task->places[0] != '\0' ? task->places : NULL,
        .for_ns = task->for_ns,
        .no_checkpoints = arguments->no_checkpoints,
        .output = folder_work_path(errand->folder, task->worker, DEFECT_PLAN, output),
        .html = folder_work_path(errand->folder, task->worker, DEFECT_DIAGRAM, html),
        .home = DEFECT_PLAN,
        .other = report->other,
        .cause = &report->cause};

    octo_plan_free(&plan);
    if (task->plan[0] != '\0' && job.plan == NULL)
        return;
    octo_sim_options_seed(&options, task->seed);
    const struct min_outcome outcome = min_job_run(&job, errand->program->machine);
    report->finished = outcome.finished;
    if (outcome.status == SIM_EXIT_BROKEN)
        report->ending = TASK_PASSES;
    else if (outcome.status == SIM_EXIT_OK && plan_read(errand, output, &plan, report))
        report->ending = TASK_DONE;
    octo_plan_free(&plan);
}

static void known_read(const struct errand *errand, struct task_report *report)
{
    const struct sim_program *const program = errand->program;
    const struct run_survey survey = cause_survey(&report->cause);
    struct octo_plan plan = {.count = 0};
    static struct run_result result;

    if (plan_read(errand, errand->task->plan, &plan, report) &&
        run_make(&(struct run_request){program->machine, &plan, .survey = &survey}, &result)) {
        const struct plan_rate *const rate = plan_rate_of(&plan);
        cause_take(&report->cause, &result, plan.expect);
        cause_reduce(&report->cause, rate == NULL || rate->needs_losses);
        report->ending = TASK_DONE;
    }
    octo_plan_free(&plan);
}

/* ---- Fixes ----------------------------------------------------------------------------------- */

/* New seeds may have another cause with the plan's signature, so the search judges those. */
static void fix_verify(const struct errand *errand, const char *path, struct task_report *report)
{
    const struct sim_program *const program = errand->program;
    const struct test_command *const test = &program->arguments.test;
    const struct verify_request request = {
        .batch = {{.machine = program->machine, .environment = &program->arguments.environment},
                  .jobs = errand->task->jobs,
                  .no_checkpoints = program->arguments.no_checkpoints},
        .path = path,
        .command = test->words != NULL ? test : NULL,
        .no_search = true};
    static struct verification result;

    sim_plan_verify(&request, &result);
    if (result.answer == VERIFY_FAILS_DIFFERENTLY)
        memcpy(report->other, result.signature, sizeof report->other);
    report->status = result.answer == VERIFY_FIXED         ? DEFECT_FIXED
                     : result.answer == VERIFY_STILL_FAILS ? DEFECT_OPEN
                                                           : DEFECT_UNDECIDED;
    (void)snprintf(report->why, sizeof report->why, "%s: %.700s%s%s",
                   verify_answer_text(result.answer), result.summary,
                   result.answer == VERIFY_FAILS_DIFFERENTLY ? ": " : "",
                   result.answer == VERIFY_FAILS_DIFFERENTLY ? result.signature : "");
}

/* A command may name another binary each time, as Go's runner does. */
static bool programs_differ(const struct sim_arguments *arguments, const struct octo_plan *plan)
{
    const char *const own = scenario_entry_of(&plan->options)->text;
    const char *const given = scenario_entry_of(&arguments->options)->text;

    return programs_of(&plan->options)->changes != NULL ||
           (arguments->test.words != NULL &&
            (own == NULL || given == NULL || strcmp(own, given) != 0));
}

static void verify(const struct errand *errand, struct task_report *report)
{
    struct octo_plan plan = {.count = 0};
    char renewed[PATH_MAX];
    const char *const path = plan_renew(errand, &plan, renewed, report);

    report->status = DEFECT_UNDECIDED;
    report->verified = path != errand->task->plan || errand->task->verifies ||
                       programs_differ(&errand->program->arguments, &plan);
    if (path != NULL && report->verified)
        fix_verify(errand, path, report);
    report->ending = TASK_DONE;
    octo_plan_free(&plan);
}

/* ---- Processes ------------------------------------------------------------------------------- */

/* The minimizer ends with a few whole runs, whatever its limit says. */
static void death_schedule(uint64_t ends_ns)
{
    const uint64_t now = sim_clock_ns(), left_ns = ends_ns > now ? ends_ns - now : 1;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    const struct itimerspec time = {
        .it_value = {(time_t)(left_ns / OCTO_SECOND), (long)(left_ns % OCTO_SECOND)}};
    timer_t timer;

    if (ends_ns != 0 && timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
        (void)timer_settime(timer, 0, &time, NULL);
}

static void child_work(const void *context, void *data)
{
    const struct errand *const errand = context;
    char path[PATH_MAX];
    const int messages =
        open(folder_work_path(errand->folder, errand->task->worker, MESSAGES, path),
             O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);

    if (messages >= 0 && dup2(messages, STDERR_FILENO) >= 0)
        (void)close(messages);
    death_schedule(errand->task->ends_ns);
    (errand->task->kind == TASK_VERIFY  ? verify
     : errand->task->kind == TASK_KNOWN ? known_read
                                        : minimize)(errand, data);
}

static void failure_explain(const struct errand *errand, int status, struct task_report *report)
{
    char path[PATH_MAX];
    char *const messages =
        folder_read(folder_work_path(errand->folder, errand->task->worker, MESSAGES, path));
    const char *const text = messages != NULL && messages[0] != '\0' ? messages
                             : status < 0                            ? "no process could be started"
                             : WIFSIGNALED(status)                   ? strsignal(WTERMSIG(status))
                                                                     : "the simulator has failed";

    (void)snprintf(report->why, sizeof report->why, "%.*s", (int)strcspn(text, "\n"), text);
    free(messages);
}

bool task_perform(const struct sim_program *program, const struct findings_folder *folder,
                  const struct search_worker *worker, const struct task *task,
                  struct task_result *result)
{
    const struct errand errand = {program, folder, task};
    struct task_report *const report = &result->report;

    *report = (struct task_report){.ending = TASK_FAILED};
    if (task->kind == TASK_SEED) {
        const struct run_survey survey = cause_survey(&report->cause);
        struct octo_sim_options options = program->arguments.options;
        struct run_request request = sim_request(program);
        octo_sim_options_seed(&options, task->seed);
        request.options = &options;
        request.omission = &task->omission;
        request.survey = &survey;
        return search_make_seed(worker, request, &result->run);
    }
    const int status = run_in_child(child_work, &errand, report, sizeof *report);
    if (report->ending != TASK_DONE && task->ends_ns != 0 && sim_clock_ns() >= task->ends_ns)
        report->ending = TASK_OUT_OF_TIME;
    else if (report->ending != TASK_DONE && report->why[0] == '\0')
        failure_explain(&errand, status, report);
    return true;
}
