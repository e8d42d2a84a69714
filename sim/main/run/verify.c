/* Makes the runs that verify one plan, stage by stage (enum verify_stage), and saves one that
 * fails. verify_answer.c decides what they show. */
#include "sim/main/run/verify_stages.h"

#include "sim/base/host_memory.h"
#include "sim/base/panic.h"
#include "sim/plan/folder.h"
#include "sim/run/tries/moved_operation.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

#define SHORT_RUN_EVENTS 8000u
#define FACTOR_MOST      4u

bool verifier_answer(struct verification *result, enum verify_answer given, const char *format, ...)
{
    va_list values;

    result->answer = given;
    va_start(values, format);
    (void)vsnprintf(result->summary, sizeof result->summary, format, values);
    va_end(values);
    return false;
}

/* ---- Runs ------------------------------------------------------------------------------------ */

static void entry_write(struct verification *result, const struct try_report *report)
{
    FILE *const out = fmemopen(result->entry, sizeof result->entry - 1, "w");

    host_memory_require(out != NULL);
    sim_offer_print(out, &report->offer, result->signature, result->scenario);
    (void)fclose(out);
}

bool verifier_take(struct verifier *verifier, struct verify_run run,
                   const struct try_report *report, const struct octo_plan *plan)
{
    const struct verify_request *const request = verifier->request;
    struct verification *const result = verifier->result;
    char signature[OCTO_SIGNATURE_BYTES] = "";

    if (report->ending == TRY_FAILS)
        octo_sim_signature(&report->verdict, signature);
    run.ending = report->ending;
    run.same = try_fails_with(report, verifier->plan.expect);
    run.known = report->known && report->ending == TRY_FAILS;
    run.exceeded = report->exceeded;
    run.events = report->events;
    run.why = run.known ? signature : report->why;
    result->runs++;
    for (uint32_t i = 0; i < report->warnings.count; i++)
        try_warnings_add(&result->warnings, &report->warnings.items[i]);
    if (verify_evidence_add(verifier->evidence, &run)) {
        memcpy(result->signature, signature, sizeof signature);
        memcpy(result->why, report->why, sizeof result->why);
        result->entry[0] = '\0';
        if (run.ending == TRY_FAILS && !run.same)
            entry_write(result, report);
        octo_plan_free(&verifier->failing);
        host_memory_require(plan_try_make(&verifier->failing, plan, report->try));
    }
    if (request->progress != NULL)
        request->progress(request->context, verifier->evidence);
    return !verifier->evidence->closed;
}

void verifier_scout(const struct verifier *verifier, const struct octo_plan *plan,
                    const struct run_survey *survey, struct try_report *report)
{
    struct run_request request = verifier->request->batch.run;
    static struct run_result result;

    request.plan = plan;
    request.survey = survey;
    if (!run_make(&request, &result))
        *report = (struct try_report){.ending = TRY_NOT_MADE};
}

static bool try_take(void *context, uint32_t index, const struct try_report *report)
{
    struct verifier *const verifier = context;

    (void)index;
    return verifier_take(verifier, (struct verify_run){STAGE_TRY, .number = report->try.number},
                         report, &verifier->tried);
}

static void tries_make(struct verifier *verifier)
{
    const struct plan_rate *const rate = plan_rate_of(&verifier->plan);
    struct batch batch = {BATCH_TRIES, &verifier->tried,
                          .own_starts = rate != NULL && rate->own_starts, .take = try_take,
                          .context = verifier};

    while ((batch.count = verify_tries_wanted(verifier->evidence)) > 0) {
        batch.first = verifier->evidence->tries + 1;
        batch_run(&verifier->request->batch, &batch);
    }
}

/* ---- The stages ------------------------------------------------------------------------------ */

static const char *unrated_text(const struct octo_plan *plan)
{
    if (plan->expect[0] == '\0')
        return "the plan records no failure";
    if (plan_rate_of(plan) != NULL)
        return "the plan failed in none of its tries before either";
    return plan_rate_is_outdated(plan)
               ? "the plan was edited after its rate was measured; run 'octo-min PLAN' with the "
                 "programs that fail"
               : "the plan has no rate; 'octo-min PLAN' adds one, with the programs that fail";
}

static void evidence_begin(const struct verifier *verifier)
{
    const struct verify_request *const request = verifier->request;
    const struct plan_rate *const rate = plan_rate_of(&verifier->plan);
    struct verify_evidence *const evidence = verifier->evidence;

    evidence->unrated = unrated_text(&verifier->plan);
    evidence->fixed_tries = request->tries;
    evidence->searches = request->tries == 0 && !request->no_search;
    if (rate == NULL)
        return;
    evidence->failed_before = rate->failed;
    evidence->tries_before = rate->tries;
    evidence->needed = rate->failed > 0 ? plan_rate_needs(rate) : 0;
    evidence->binding = rate->searches;
}

static void stages_run(struct verifier *verifier)
{
    struct verification *const result = verifier->result;
    struct try_report report, *own = &report;
    struct run_survey survey = try_watch(NULL, &own);
    struct moved_operation *const moved = moved_operation_create(&verifier->plan, &survey);
    char *const changed =
        verifier->request->command != NULL
            ? NULL
            : plan_scenario_changed(&verifier->plan, &verifier->evidence->is_today);

    evidence_begin(verifier);
    verifier->evidence->is_today |= changed != NULL || verifier->request->command != NULL;
    if (changed != NULL)
        (void)snprintf(
            result->hint, sizeof result->hint,
            "the plan ran its own copy of the scenario, which differs from %.300s; if your "
            "fix is in that file, make it in the plan's lines that begin with '|' too",
            changed);
    verifier_scout(verifier, &verifier->plan, &survey, &report);
    verifier->factor =
        (uint32_t)octo_min_u64(1 + SHORT_RUN_EVENTS / (report.events + 1), FACTOR_MOST);
    (void)verifier_take(verifier, (struct verify_run){.stage = STAGE_OWN_RUN}, &report,
                        &verifier->plan);
    host_memory_require(octo_plan_copy(&verifier->tried, &verifier->plan));
    if (!verifier->evidence->closed)
        verifier_refusals_excuse(verifier, &report);
    tries_make(verifier);
    if (!verifier->evidence->closed)
        verifier_vary(verifier, moved);
    if (!verifier->evidence->closed && verifier->evidence->searches)
        verifier_search(verifier, changed);
    moved_operation_free(moved);
    free(changed);
}

/* ---- The result ------------------------------------------------------------------------------ */

/* A seed means the same only with its scenario's file and the same --known, so it is recorded. */
static bool seed_record(struct verifier *verifier)
{
    struct octo_sim_options options = verifier->failing.options;
    struct run_request request = verifier->request->batch.run;
    static struct run_result result;

    octo_sim_options_seed(&options, verifier->evidence->finding.number);
    request.options = &options;
    request.recording = &verifier->failing;
    return run_make(&request, &result);
}

static void failure_save(struct verifier *verifier)
{
    struct verification *const result = verifier->result;
    const char *const path = verifier->request->saves;

    if (path == NULL ||
        (verifier->evidence->finding.stage >= STAGE_OWN_SEED && !seed_record(verifier)))
        return;
    memcpy(verifier->failing.expect, result->signature, sizeof verifier->failing.expect);
    result->saved = sim_plan_save(&verifier->failing, path);
    if (!result->saved)
        (void)snprintf(result->note, sizeof result->note, "cannot write '%.400s': %s", path,
                       strerror(errno));
}

static void conclude(struct verifier *verifier)
{
    struct verification *const result = verifier->result;

    result->answer = verify_conclude(verifier->evidence, result->summary);
    if (result->answer == VERIFY_NO_VERDICT &&
        strncmp(result->why, PANIC_INTERNAL_ERROR, strlen(PANIC_INTERNAL_ERROR)) == 0) {
        (void)snprintf(result->summary, sizeof result->summary, "%.*s", (int)OCTO_WHY_BYTES,
                       result->why);
    } else if (verify_finding_is_note(verifier->evidence)) {
        (void)snprintf(result->note, sizeof result->note,
                       "the search also found another failure: %s", result->signature);
        result->signature[0] = result->entry[0] = '\0';
    } else if (result->signature[0] != '\0' && result->answer != VERIFY_KNOWN) {
        failure_save(verifier);
    }
}

/* The databases of earlier releases name an exit without its message. */
static bool expects(const struct octo_plan *plan, const char *signature)
{
    const size_t size = strlen(signature);

    return sim_signature_covers(plan->expect, signature) ||
           sim_signature_covers(signature, plan->expect) ||
           (strncmp(signature, "crash: ", 7) == 0 && strncmp(plan->expect, signature, size) == 0 &&
            (strncmp(plan->expect + size, " after ", 7) == 0 ||
             strcmp(plan->expect + size, " without a message") == 0));
}

static void child_verify(const void *context, void *data)
{
    struct verify_request own = *(const struct verify_request *)context, *const request = &own;
    struct verification *const result = data;
    struct verifier verifier = {request, result, .evidence = &result->evidence};
    struct octo_plan *const plan = &verifier.plan;
    char error[OCTO_PLAN_ERROR_BYTES];

    (void)signal(SIGINT, SIG_DFL);
    (void)signal(SIGTERM, SIG_DFL);
    const bool loaded = plan_load_with(plan, request->path, request->batch.run.environment, error);
    if (request->signature != NULL && !expects(plan, request->signature)) {
        result->answer = VERIFY_SKIPPED;
    } else if (loaded && programs_of(&plan->options) == NULL) {
        (void)verifier_answer(
            result, VERIFY_INVALID,
            "--verify is for plans of programs; test others with --replay and --strict");
    } else if (!loaded || !plan_unbundle(plan, request->path, error) ||
               !octo_plan_fits(plan, request->batch.run.machine, error)) {
        (void)verifier_answer(result, VERIFY_INVALID, "%s", error);
    } else if (verifier_test_prepare(&verifier)) {
        if (plan_folder_note(plan) != NULL)
            (void)snprintf(result->note, sizeof result->note, "%s", plan_folder_note(plan));
        (void)snprintf(result->scenario, sizeof result->scenario, "%s", plan_scenario_name(plan));
        request->batch.run.sought = plan;
        stages_run(&verifier);
        conclude(&verifier);
    }
    if (!result->saved)
        test_command_drop(&verifier.built);
    octo_plan_free(&verifier.failing);
    octo_plan_free(&verifier.tried);
    octo_plan_free(plan);
}

void sim_plan_verify(const struct verify_request *request, struct verification *result)
{
    *result = (struct verification){.saved = false};
    (void)verifier_answer(result, VERIFY_NO_VERDICT, "a try ended the simulator's process");
    if (run_in_child(child_verify, request, result, sizeof *result) < 0)
        (void)verifier_answer(result, VERIFY_NO_VERDICT, "%s", strerror(errno));
}
