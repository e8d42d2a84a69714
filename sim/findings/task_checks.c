/* The tasks that examine today's programs: the reference run, the replay and the verification of a
 * plan, and the look at a plan that --known avoids. */
#include "sim/findings/task.h"

#include "common/text/text.h"
#include "sim/base/host_memory.h"
#include "sim/base/texts.h"
#include "sim/main/report/observations.h"
#include "sim/min/cause_survey.h"
#include "sim/plan/bundle.h"
#include "sim/plan/folder.h"
#include "sim/plan/portable.h"

#include <fnmatch.h>
#include <stdlib.h>

static_assert(DEFECT_RESUME_BYTES == VERIFY_RESUME_BYTES);
static_assert(TASK_FAILURES_MAX > VERIFY_OTHERS_MAX);

constexpr uint32_t KNOWN_TRIES = 10;

/* Runs a plan, and describes the run. Its signature is "" if it has not failed. The result is valid
 * until the next call. NULL: the run could not be made. */
static const struct run_result *plan_survey(const struct errand *errand,
                                            const struct octo_plan *plan, struct cause *cause,
                                            char signature[OCTO_SIGNATURE_BYTES])
{
    const struct run_survey survey = cause_survey(cause);
    static struct run_result result;

    signature[0] = '\0';
    if (!run_isolated(&(struct run_request){errand->program->machine, plan, .survey = &survey},
                      &result))
        return nullptr;
    if (run_status(&result) == SIM_EXIT_BROKEN)
        octo_sim_signature(&result.sim.verdict, signature);
    cause_take(cause, &result, signature);
    return &result;
}

/* Describes a run that the verifier has saved, and has seen fail with this signature. */
static bool saved_survey(const struct errand *errand, const char *path, const char *signature,
                         struct cause *cause)
{
    struct octo_plan plan = {};
    char error[OCTO_PLAN_ERROR_BYTES], had[OCTO_SIGNATURE_BYTES];
    const bool ran = plan_load_with(&plan, path, &errand->program->arguments.environment, error) &&
                     plan_survey(errand, &plan, cause, had) != nullptr;

    octo_plan_free(&plan);
    cause_symptom(signature, cause->symptom);
    return ran;
}

/* ---- Replays --------------------------------------------------------------------------------- */

/* The text of a plan that has just run has its scenario, its variables, and a digest of each file
 * that the run has used. Another checkout has other times of modification, which end those of the
 * header `host-files`. */
static uint64_t plan_digest(const struct octo_plan *plan, uint64_t digest)
{
    char *text = nullptr;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    host_memory_require(out != nullptr && octo_plan_write(plan, out, sim_build_text()));
    host_memory_require(fclose(out) == 0);
    for (char *rest = text; rest != nullptr;) {
        char *line = strsep(&rest, "\n");
        const bool has_times = begins_with(line, "host-files ");
        if (begins_with(line, "processor ") || begins_with(line, "project "))
            continue;
        for (const char *word; (word = strsep(&line, " ")) != nullptr;) {
            const bool is_file = has_times && fnmatch("*=[cs]????????????", word, 0) == 0;
            digest = octo_hash(word, strlen(word) - (is_file ? 4 : 0), digest);
        }
    }
    free(text);
    return digest;
}

void task_replay(const struct errand *errand, struct task_report *report)
{
    const struct sim_known *const known = errand->program->known;
    struct octo_plan plan = {};
    const struct run_result *result = nullptr;

    (void)plan_watch(true);
    if (task_plan_load(errand, errand->assignment->plan, &plan, report))
        result = plan_survey(errand, &plan, &report->cause, report->other);
    uint64_t run = result != nullptr ? result->sim.hash : 0;
    if (result != nullptr && programs_of(&plan.options) == nullptr && !linked_digest(&run)) {
        (void)snprintf(report->why, sizeof report->why, "this program or a library cannot be read");
    } else if (result != nullptr) {
        run = known != nullptr ? octo_hash(known->text, known->size, run) : run;
        report->proof.programs = plan_digest(&plan, run) | 1;
        task_rule_derive(&errand->assignment->task.cause, report);
        report->ending = TASK_DONE;
    }
    octo_plan_free(&plan);
}

/* ---- The reference run ----------------------------------------------------------------------- */

/* The survey has one context, which is the cause in a task's result. */
static void step_take(void *cause, const struct program_step *step)
{
    struct task_result *const result =
        (void *)((char *)cause - offsetof(struct task_result, report.cause));
    struct step_listing *const steps = &result->steps;
    uint32_t at = 0;

    while (at < steps->count && strcmp(steps->items[at].name, step->name) != 0)
        at++;
    if (at < steps->count)
        steps->items[at].faults |= step->faults;
    else if (at < STEPS_MAX)
        steps->items[steps->count++] = *step;
    else
        steps->has_more = true;
}

void task_reference(const struct errand *errand, struct task_result *result)
{
    const struct sim_program *const program = errand->program;
    struct run_survey survey = cause_survey(&result->report.cause);
    struct octo_sim_options options = program->arguments.options;
    struct run_request request = sim_request(program);
    struct octo_plan recording = {.form = OCTO_PLAN_READABLE};

    (void)plan_watch(true);
    octo_sim_options_seed(&options, 0);
    survey.step = step_take;
    request.options = &options;
    request.survey = &survey;
    request.recording = &recording;
    if (run_make(&request, &result->run)) {
        const struct scenario_entry *const entry = scenario_entry_of(&options);
        const char *const text = entry != nullptr && entry->text != nullptr ? entry->text : "";
        recording.count = 0; /* The hash of the run stands for its lines. */
        result->report.proof.programs =
            plan_digest(&recording, octo_hash(text, strlen(text), result->run.sim.hash)) | 1;
        result->report.ending = TASK_DONE;
    }
    octo_plan_free(&recording);
}

/* ---- Verifications --------------------------------------------------------------------------- */

/* Each other test that fails has its own entry or known line, and says nothing about this one. */
static const struct sim_known *known_of(const struct errand *errand)
{
    const char *const own = errand->assignment->task.signature;
    static struct sim_known known;

    if (test_of_signature(own) == NULL)
        return errand->program->known;
    if (errand->program->known != NULL)
        known = *errand->program->known;
    for (size_t i = 0; i < errand->list->count; i++) {
        const char *const signature = errand->list->defects[i]->signature;
        const size_t size = strlen(signature) + 1;
        if (test_of_signature(signature) == NULL || strcmp(signature, own) == 0 ||
            size > sizeof known.text - known.size)
            continue;
        memcpy(known.text + known.size, signature, size);
        known.size += (uint32_t)size;
    }
    return &known;
}

static struct verify_request request_of(const struct errand *errand, char saves[PATH_MAX])
{
    const struct sim_arguments *const arguments = &errand->program->arguments;
    const struct assignment *const assignment = errand->assignment;
    const bool is_command = arguments->test.words != nullptr;

    return (struct verify_request){
        .batch = {{.machine = errand->program->machine, .environment = &arguments->environment},
                  .jobs = assignment->jobs,
                  .no_checkpoints = arguments->no_checkpoints},
        .path = assignment->plan,
        .command = is_command ? &arguments->test : nullptr,
        .scenario = is_command ? nullptr : task_scenario(errand),
        .saves = folder_work_path(errand->folder, assignment->worker, "failing.plan", saves)};
}

static void warnings_take(const struct verification *result, char text[DEFECT_NOTE_BYTES])
{
    static struct observations all;
    FILE *const out = fmemopen(text, DEFECT_NOTE_BYTES - 1, "w");

    host_memory_require(out != nullptr);
    for (uint32_t i = 0; i < result->warnings.count; i++) {
        const struct observation *const item = &result->warnings.items[i];
        observations_add(&all, item->kind, item->name, item->count);
    }
    for (uint32_t i = 0; i < all.count; i++) {
        if (i > 0 && all.items[i].kind == all.items[i - 1].kind)
            continue;
        fputs(i > 0 ? "; " : "", out);
        sim_observations_list(out, &all, all.items[i].kind, result->runs);
    }
    (void)fclose(out);
}

/* Hands the saved run of report->failures[failure_count] to the list. False: it would be lost. */
static bool failure_keep(const struct errand *errand, const char *path, struct task_report *report)
{
    struct failure *const failure = &report->failures[report->failure_count];

    failure->plan = folder_waiting_add(errand->folder, path);
    report->failure_count += failure->plan != 0;
    return failure->plan != 0;
}

static struct failure *failure_begin(struct task_report *report, uint64_t seed,
                                     const char *signature, const char *why)
{
    struct failure *const failure = &report->failures[report->failure_count];

    *failure = (struct failure){.seed = seed};
    (void)snprintf(failure->signature, sizeof failure->signature, "%s", signature);
    octo_append(failure->why, sizeof failure->why, "%s", why);
    return failure;
}

static bool others_keep(const struct errand *errand, const struct verify_request *request,
                        const struct verification *result, struct task_report *report)
{
    char path[PATH_MAX];

    for (uint32_t i = 0; i < result->other_count; i++) {
        const struct verify_other *const other = &result->others[i];
        struct failure *const failure =
            failure_begin(report, other->seed, other->signature, other->why);
        if (!saved_survey(errand, verify_other_path(request->saves, i, path), other->signature,
                          &failure->run) ||
            !failure_keep(errand, path, report))
            return false;
    }
    return true;
}

/* Judges a failure of the plan's own run or of a try. Another text may wrap the defect's error now.
 * On the other hand, a try may meet another defect with its signature, and then lacks its file
 * operations. */
static enum verify_answer finding_judge(const struct errand *errand, const char *saved,
                                        const struct verification *result,
                                        struct task_report *report)
{
    const struct task *const task = &errand->assignment->task;
    struct failure *const failure =
        failure_begin(report, task->seed, result->signature, result->why);
    const bool ran = result->saved && saved_survey(errand, saved, result->signature, &failure->run);

    cause_symptom(result->signature, failure->run.symptom);
    if ((result->answer == VERIFY_STILL_FAILS ||
         strcmp(failure->run.symptom, task->cause.symptom) == 0) &&
        (!ran || cause_has_places(&task->cause, &failure->run)))
        return VERIFY_STILL_FAILS;
    if (result->answer == VERIFY_KNOWN)
        return VERIFY_KNOWN;
    if (!ran || !failure_keep(errand, saved, report))
        memcpy(report->other, result->signature, sizeof report->other);
    return VERIFY_FAILS_DIFFERENTLY;
}

/* This is --verify, but the list judges the failures of its variants and of its search, because
 * those may have another cause with the plan's signature. */
void task_verify(const struct errand *errand, struct task_report *report)
{
    const struct assignment *const assignment = errand->assignment;
    char saves[PATH_MAX];
    struct verify_request request = request_of(errand, saves);
    static struct verification result;

    request.batch.run.known = known_of(errand);
    request.batch.run.omission = &assignment->omission;
    request.ends_ns = assignment->ends_ns;
    request.resume = assignment->task.resume;
    request.hands_over = STAGE_VARIANT;
    request.has_rival = assignment->task.has_rival;
    request.seeds = errand->verified;
    sim_plan_verify(&request, &result);
    if (result.answer == VERIFY_UNFINISHED && result.runs == 0) /* The time has ended. */
        return;
    if (!others_keep(errand, &request, &result, report)) {
        (void)snprintf(report->why, sizeof report->why, "a run that fails could not be kept");
        return;
    }
    const bool fails = result.answer == VERIFY_KNOWN || result.answer == VERIFY_FAILS_DIFFERENTLY ||
                       result.answer == VERIFY_STILL_FAILS;
    const enum verify_answer answer =
        fails ? finding_judge(errand, saves, &result, report) : result.answer;
    report->proof.answer = answer == VERIFY_FIXED         ? PROOF_FIXED
                           : answer == VERIFY_STILL_FAILS ? PROOF_FAILS
                           : answer == VERIFY_CANNOT_TELL ? PROOF_CANNOT_TELL
                                                          : PROOF_NONE;
    report->is_undecided = report->proof.answer == PROOF_NONE && answer != VERIFY_UNFINISHED;
    if (answer == VERIFY_UNFINISHED)
        memcpy(report->proof.resume, result.resume, sizeof result.resume);
    warnings_take(&result, report->proof.warnings);
    octo_append(report->why, sizeof report->why, "%s: %.700s", verify_answer_text(answer),
                result.summary);
    if (answer == VERIFY_FAILS_DIFFERENTLY)
        octo_append(report->why, sizeof report->why, ": %s", result.signature);
    report->ending = TASK_DONE;
}

/* ---- Known defects --------------------------------------------------------------------------- */

/* A harmless change may make the plan's own run pass, so that alone does not end the excuse. */
static bool try_survey(const struct errand *errand, struct cause *cause)
{
    char saves[PATH_MAX];
    struct verify_request request = request_of(errand, saves);
    static struct verification result;

    request.tries = KNOWN_TRIES;
    sim_plan_verify(&request, &result);
    return result.answer == VERIFY_STILL_FAILS && result.saved &&
           result.evidence.finding.stage <= STAGE_TRY &&
           saved_survey(errand, saves, result.signature, cause);
}

void task_known(const struct errand *errand, struct task_report *report)
{
    struct octo_plan plan = {};
    char signature[OCTO_SIGNATURE_BYTES], symptom[OCTO_SIGNATURE_BYTES];

    if (task_plan_load(errand, errand->assignment->plan, &plan, report) &&
        plan_survey(errand, &plan, &report->cause, signature) != nullptr) {
        const struct plan_rate *const rate = plan_rate_of(&plan);
        cause_symptom(plan.expect, symptom);
        if (strcmp(symptom, report->cause.symptom) == 0 ||
            sim_signature_covers(plan.expect, signature) || try_survey(errand, &report->cause))
            report->ending = TASK_DONE;
        else
            (void)snprintf(report->why, sizeof report->why, "it no longer shows its failure");
        cause_plan_take(&report->cause, &plan, errand->program->machine);
        cause_reduce(&report->cause, rate == nullptr || rate->needs_losses);
        task_rule_derive(&report->cause, report);
        (void)snprintf(report->rule.name, sizeof report->rule.name, "%.31s",
                       last_name(errand->assignment->plan));
    }
    octo_plan_free(&plan);
}
