#include "sim/findings/task.h"

#include "sim/base/save.h"
#include "sim/base/texts.h"
#include "sim/main/run/verify.h"
#include "sim/min/job.h"
#include "sim/plan/folder.h"
#include "sim/plan/parse.h"
#include "sim/plan/portable.h"
#include "sim/run/known/known.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define TELLER "octo-min: "

struct errand {
    const struct sim_program *program;
    const struct findings_folder *folder;
    const struct defect_list *list; /* as it was when the worker started */
    const struct task *task;
    int messages; /* gets the child's standard error; it is in memory, because the disk may be full
                   */
};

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
    if (rule == AVOID_LOSS)
        loss_widen(&report->rule);
    else if (rate == NULL || (rule != AVOID_WINDOW && rule != AVOID_OPERATION))
        report->rule = (struct avoidance){.rule = 0};
    return true;
}

/* A fix may be a setting in the scenario, so a plan gets today's in place of its own copy. Returns
 * the path of the task's plan or of that new one, or NULL with `why`. */
static const char *plan_renew(const struct errand *errand, struct octo_plan *plan,
                              char path[PATH_MAX], struct task_report *report)
{
    struct octo_plan renewed = {.count = 0};
    char error[OCTO_PLAN_ERROR_BYTES];
    bool is_current, saved = false;
    struct save save;

    if (!plan_read(errand, errand->task->plan, plan, report))
        return NULL;
    char *const scenario = plan_scenario_changed(plan, &is_current);
    if (scenario == NULL)
        return errand->task->plan;
    (void)folder_work_path(errand->folder, errand->task->worker, "renewed.plan", path);
    if (!plan_reread(&renewed, plan, scenario, PLAN_WHOLE, error)) {
        (void)snprintf(report->why, sizeof report->why,
                       "its plan does not fit today's scenario: %s",
                       error + strspn(error, "0123456789: "));
    } else {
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

/* Each other test that fails has its own entry or known line, and says nothing about this one. */
static const struct sim_known *other_tests(const struct errand *errand)
{
    static struct sim_known known;

    if (test_of_signature(errand->task->signature) == NULL)
        return NULL;
    if (errand->program->known != NULL)
        known = *errand->program->known;
    for (size_t i = 0; i < errand->list->count; i++) {
        const char *const signature = errand->list->defects[i]->signature;
        const size_t size = strlen(signature) + 1;
        if (test_of_signature(signature) == NULL || size > sizeof known.text - known.size)
            continue;
        memcpy(known.text + known.size, signature, size);
        known.size += (uint32_t)size;
    }
    return &known;
}

/* Another text may wrap the defect's error now. On the other hand, a try may meet another defect
 * with its signature, and then lacks its file operations. */
static bool is_own(const struct errand *errand, const struct verification *verification,
                   const char *saved)
{
    const struct defect *const defect = list_find(errand->list, errand->task->defect);
    struct cause wanted = defect->cause, had;
    const struct run_survey survey = cause_survey(&had);
    struct octo_plan plan = {.count = 0};
    char error[OCTO_PLAN_ERROR_BYTES];
    static struct run_result result;

    wanted.classes = 0;
    if (wanted.places[0] != '\0' && verification->saved &&
        plan_load_with(&plan, saved, &errand->program->arguments.environment, error) &&
        run_make(&(struct run_request){errand->program->machine, &plan, .survey = &survey},
                 &result)) {
        cause_take(&had, &result, verification->signature);
    } else {
        wanted.places[0] = '\0';
        cause_symptom(verification->signature, had.symptom);
    }
    octo_plan_free(&plan);
    return cause_explains(&wanted, &had, false) ||
           (wanted.places[0] == '\0' && verification->answer == VERIFY_STILL_FAILS);
}

/* New seeds may have another cause with the plan's signature, so the search judges those. */
static void fix_verify(const struct errand *errand, const char *path, struct task_report *report)
{
    const struct sim_program *const program = errand->program;
    const struct test_command *const test = &program->arguments.test;
    char saves[PATH_MAX];
    const struct verify_request request = {
        .batch = {{.machine = program->machine,
                   .environment = &program->arguments.environment,
                   .known = other_tests(errand)},
                  .jobs = errand->task->jobs,
                  .no_checkpoints = program->arguments.no_checkpoints},
        .path = path,
        .command = test->words != NULL ? test : NULL,
        .saves = folder_work_path(errand->folder, errand->task->worker, "failing.plan", saves),
        .no_search = true};
    static struct verification result;

    sim_plan_verify(&request, &result);
    const bool fails = result.answer == VERIFY_KNOWN || result.answer == VERIFY_FAILS_DIFFERENTLY ||
                       result.answer == VERIFY_STILL_FAILS;
    if (fails && is_own(errand, &result, request.saves))
        result.answer = VERIFY_STILL_FAILS;
    else if (result.answer == VERIFY_STILL_FAILS)
        result.answer = VERIFY_FAILS_DIFFERENTLY;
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

/* A command may name another binary each time, as Go's runner does. A fix may be a value of --env.
 */
static bool programs_differ(const struct sim_arguments *arguments, const struct octo_plan *plan)
{
    const char *const own = scenario_entry_of(&plan->options)->text;
    const char *const given = scenario_entry_of(&arguments->options)->text;

    return programs_of(&plan->options)->changes != NULL || arguments->environment.count > 0 ||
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

    if (errand->messages >= 0 && dup2(errand->messages, STDERR_FILENO) >= 0)
        (void)close(errand->messages);
    death_schedule(errand->task->ends_ns);
    (errand->task->kind == TASK_VERIFY  ? verify
     : errand->task->kind == TASK_KNOWN ? known_read
                                        : minimize)(errand, data);
}

static void failure_explain(const struct errand *errand, int status, struct task_report *report)
{
    char messages[DEFECT_NOTE_BYTES] = "";
    const bool has_said = pread(errand->messages, messages, sizeof messages - 1, 0) > 0;
    const char *const text = has_said
                                 ? messages + (begins_with(messages, TELLER) ? strlen(TELLER) : 0)
                             : status < 0          ? "no process could be started"
                             : WIFSIGNALED(status) ? strsignal(WTERMSIG(status))
                                                   : "the simulator has failed";

    (void)snprintf(report->why, sizeof report->why, "%.*s", (int)strcspn(text, "\n"), text);
}

bool task_perform(const struct sim_program *program, const struct findings_folder *folder,
                  const struct defect_list *list, const struct search_worker *worker,
                  const struct task *task, struct task_result *result)
{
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
    const struct errand errand = {program, folder, list, task,
                                  memfd_create("messages", MFD_CLOEXEC)};
    const int status = run_in_child(child_work, &errand, report, sizeof *report);
    if (report->ending != TASK_DONE && task->ends_ns != 0 && sim_clock_ns() >= task->ends_ns)
        report->ending = TASK_OUT_OF_TIME;
    else if (report->ending != TASK_DONE && report->why[0] == '\0')
        failure_explain(&errand, status, report);
    if (errand.messages >= 0)
        (void)close(errand.messages);
    return true;
}
