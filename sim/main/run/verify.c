/* Makes the runs that verify one plan, stage by stage (enum verify_stage), and saves one that
 * fails. verify_answer.c decides what they show. */
#include "sim/main/run/verify_stages.h"

#include "sim/base/child.h"
#include "sim/base/clock.h"
#include "sim/base/host_memory.h"
#include "sim/base/panic.h"
#include "sim/plan/folder.h"
#include "sim/plan/stalls.h"
#include "sim/run/tries/moved_operation.h"
#include "sim/run/tries/needs.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

#define SHORT_RUN_EVENTS 8000u
#define FACTOR_MOST      4u

/* The tries of linked code are cheap, and a change may have made its failure rarer. */
constexpr uint32_t SEEDED_TRIES_LEAST = 200;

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

bool verifier_goes_on(const struct verifier *verifier)
{
    return !verifier->evidence->closed && !verifier->stopped;
}

/* Saves the plan of a run that has failed. That of a seed has only the options so far. A seed means
 * the same only with its scenario's file and the same --known, so it is recorded. */
static bool failure_save(const struct verifier *verifier, struct octo_plan *plan,
                         const struct verify_run *run, const char *signature, const char *path)
{
    struct verification *const result = verifier->result;
    struct octo_sim_options options = plan->options;
    struct run_request request = verifier->request->batch.run;
    static struct run_result recorded;

    if (run->stage >= STAGE_OWN_SEED) {
        octo_sim_options_seed(&options, run->number);
        request.options = &options;
        request.recording = plan;
        if (!run_isolated(&request, &recorded))
            return false;
    }
    memcpy(plan->expect, signature, sizeof plan->expect);
    if (run->variant != nullptr || verifier->evidence->replaced) /* Its rate was not measured. */
        plan->options.tuning.engine_values[PLAN_RATE_NUMBER] = 0;
    if (sim_plan_save(plan, path))
        return true;
    (void)snprintf(result->note, sizeof result->note, "cannot write '%.400s': %s", path,
                   strerror(errno));
    return false;
}

const char *verify_other_path(const char *saves, uint32_t index, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%.*s.%u", PATH_MAX - 16, saves, index + 1);
    return path;
}

/* Returns false, with an answer, if the failure could not be kept. */
static bool other_add(struct verifier *verifier, const struct verify_run *run,
                      const struct try_report *report, const struct octo_plan *plan)
{
    struct verification *const result = verifier->result;
    struct verify_other *const other = &result->others[result->other_count];
    struct octo_plan failing;
    char path[PATH_MAX];

    *other = (struct verify_other){.stage = run->stage,
                                   .seed = run->stage >= STAGE_OWN_SEED ? run->number
                                                                        : plan->options.seed};
    octo_sim_signature(&report->verdict, other->signature);
    memcpy(other->why, report->why, sizeof other->why);
    memcpy(other->command, report->command, sizeof other->command);
    /* An open defect fails many tries of linked code, and only those like the plan's say more. */
    for (const struct verify_other *at = result->others;
         at < other && !run->same && verifier->evidence->is_seeded; at++) {
        if (strcmp(at->signature, other->signature) == 0 &&
            strcmp(at->command, other->command) == 0)
            return true;
    }
    host_memory_require(plan_try_make(&failing, plan, report->try));
    const bool saved =
        failure_save(verifier, &failing, run, other->signature,
                     verify_other_path(verifier->request->saves, result->other_count, path));
    octo_plan_free(&failing);
    result->other_count += saved;
    verifier->stopped = !saved || result->other_count == VERIFY_OTHERS_MAX;
    return saved ||
           verifier_answer(result, VERIFY_NO_VERDICT,
                           "the plan of a run that fails could not be saved: %s", other->signature);
}

static void entry_write(struct verification *result, const struct try_report *report)
{
    FILE *const out = fmemopen(result->entry, sizeof result->entry - 1, "w");

    host_memory_require(out != NULL);
    sim_offer_print(out, &report->offer, result->signature, result->scenario);
    (void)fclose(out);
}

/* Without a search, the plan's own commands have to do. */
static void needs_take(const struct verifier *verifier, const struct verify_run *run,
                       const struct try_report *report)
{
    struct verify_evidence *const evidence = verifier->evidence;
    const struct plan_rate *const rate = plan_rate_of(&verifier->plan);

    if (evidence->unmet == 0 || rate == nullptr)
        return;
    const bool generates = !evidence->searches || run->stage >= STAGE_OWN_SEED ||
                           (run->stage == STAGE_TRY &&
                            plan_try_form(&verifier->plan, report->try.number) >= TRY_UNDER_LOAD);
    evidence->unmet &= ~needs_met(rate, verifier->request->batch.run.machine, report, generates);
    needs_describe(rate, evidence->unmet, evidence->lack);
}

/* Another release of Octo may word a failure differently. So the plan of an earlier one still fails
 * if its own run breaks the same property with the same programs. */
static bool is_renamed(const struct verifier *verifier, const char *signature)
{
    const struct verify_request *const request = verifier->request;
    const struct octo_plan *const plan = &verifier->plan;
    const struct programs *const programs = programs_of(&plan->options);

    return programs != nullptr && programs_rules(&plan->options) < PROGRAMS_NEWEST_RULES &&
           programs->changes == nullptr && request->command == nullptr &&
           request->scenario == nullptr && signature[0] != '\0' &&
           test_of_signature(signature) == nullptr &&
           strncmp(plan->expect, signature, strcspn(signature, ":") + 1) == 0;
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
    run.same = try_fails_with(report, &verifier->plan) ||
               (run.stage == STAGE_OWN_RUN && is_renamed(verifier, signature));
    run.known = report->known && report->ending == TRY_FAILS;
    run.exceeded = report->exceeded;
    run.events = report->events;
    run.why = run.known ? signature : report->why;
    result->runs++;
    needs_take(verifier, &run, report);
    for (uint32_t i = 0; i < report->warnings.count; i++)
        try_warnings_add(&result->warnings, &report->warnings.items[i]);
    if (verify_hands_over(verifier->evidence, &run) && !other_add(verifier, &run, report, plan))
        return false;
    if (verify_evidence_add(verifier->evidence, &run)) {
        memcpy(result->signature, signature, sizeof signature);
        memcpy(result->why, report->why, sizeof result->why);
        result->entry[0] = '\0';
        if (run.ending == TRY_FAILS && !run.same)
            entry_write(result, report);
        octo_plan_free(&verifier->failing);
        host_memory_require(plan_try_make(&verifier->failing, plan, report->try));
    }
    if (verifier->evidence->finding.stage == 0) /* A later part has to meet that run again. */
        verify_resume_write(verifier->evidence, verifier->key, result->resume);
    if (request->progress != NULL)
        request->progress(request->context, verifier->evidence);
    return verifier_goes_on(verifier);
}

void verifier_scout(const struct verifier *verifier, const struct octo_plan *plan,
                    const struct run_survey *survey, struct try_report *report)
{
    struct run_request request = verifier->request->batch.run;
    static struct run_result result;

    request.plan = plan;
    request.survey = survey;
    if (!run_isolated(&request, &result))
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

    while (verifier_goes_on(verifier) &&
           (batch.count = verify_tries_wanted(verifier->evidence)) > 0) {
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
    if (programs_of(&plan->options) == nullptr)
        return "the plan has no rate that holds for its lines; minimize it again, with the code "
               "that fails";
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
    evidence->hands_over = request->hands_over;
    evidence->is_seeded = programs_of(&verifier->plan.options) == nullptr;
    evidence->has_rival = request->has_rival;
    evidence->races = plan_longest_stall(&verifier->plan) != 0;
    for (uint32_t i = 0; i < verifier->plan.count; i++)
        evidence->races |= verifier->plan.lines[i].key.purpose == OCTO_DECIDE_PREEMPTION;
    evidence->unmet = rate != nullptr ? needs_all(rate) : 0;
    verify_resume_read(evidence, verifier->key, verifier->result->resume);
    if (rate == NULL)
        return;
    evidence->failed_before = rate->failed;
    evidence->tries_before = rate->tries;
    evidence->needed = rate->failed > 0 ? plan_rate_needs(rate) : 0;
    if (evidence->is_seeded && evidence->needed != 0)
        evidence->needed = (uint32_t)octo_max_u64(evidence->needed, SEEDED_TRIES_LEAST);
    evidence->binding = rate->searches;
}

/* `changed` is the scenario's file if it differs from the plan's copy, or NULL. */
static bool scenario_choose(struct verifier *verifier, const char *changed)
{
    struct verification *const result = verifier->result;
    char error[OCTO_PLAN_ERROR_BYTES];

    host_memory_require(octo_plan_copy(&verifier->given, &verifier->plan));
    verifier->evidence->is_today |= changed != NULL || verifier->request->command != NULL;
    if (changed == NULL)
        return true;
    if (verifier->request->scenario != nullptr) {
        octo_plan_free(&verifier->plan);
        return plan_reread(&verifier->plan, &verifier->given, changed, PLAN_WHOLE, error) ||
               verifier_answer(result, VERIFY_INVALID, "the plan does not fit today's scenario: %s",
                               error + strspn(error, "0123456789: "));
    }
    (void)snprintf(result->hint, sizeof result->hint,
                   "the plan ran its own copy of the scenario, which differs from %.300s; if your "
                   "fix is in that file, make it in the plan's lines that begin with '|' too",
                   changed);
    return true;
}

/* Another build of Octo may make other variants. */
static uint64_t key_of(const struct verifier *verifier)
{
    const struct plan_rate *const rate = plan_rate_of(&verifier->plan);

    return octo_hash(sim_build_text(), strlen(sim_build_text()),
                     (rate != NULL ? rate->digest : 0) + verifier->request->hands_over);
}

/* The caller frees the result. */
static struct moved_operation *own_run(const struct verifier *verifier, struct try_report *report)
{
    struct run_survey survey = try_watch(NULL, &report);
    struct moved_operation *const moved = moved_operation_create(&verifier->plan, &survey);

    verifier_scout(verifier, &verifier->plan, &survey, report);
    return moved;
}

/* The tries of linked code vary its faults, so it needs no variants. */
static void linked_stages_run(struct verifier *verifier, const char *changed)
{
    struct try_report own, *report = &own;
    const struct run_survey survey = try_watch(nullptr, &report);

    verifier_scout(verifier, &verifier->plan, &survey, report);
    (void)verifier_take(verifier, (struct verify_run){.stage = STAGE_OWN_RUN}, report,
                        &verifier->plan);
    verifier->stopped = verifier->request->replays_only;
    host_memory_require(octo_plan_copy(&verifier->tried, &verifier->plan));
    tries_make(verifier);
    if (verifier_goes_on(verifier) && verifier->evidence->searches)
        verifier_search(verifier, changed);
}

static void stages_run(struct verifier *verifier, const char *changed)
{
    struct try_report report;

    struct moved_operation *moved = own_run(verifier, &report);
    verifier->factor =
        (uint32_t)octo_min_u64(1 + SHORT_RUN_EVENTS / (report.events + 1), FACTOR_MOST);
    (void)verifier_take(verifier, (struct verify_run){.stage = STAGE_OWN_RUN}, &report,
                        &verifier->plan);
    verifier->stopped = verifier->request->replays_only;
    if (verifier_goes_on(verifier) && report.stale_line != 0 &&
        verifier_replacements_follow(verifier)) {
        moved_operation_free(moved);
        moved = own_run(verifier, &report);
    }
    host_memory_require(octo_plan_copy(&verifier->tried, &verifier->plan));
    if (verifier_goes_on(verifier))
        verifier_refusals_excuse(verifier, &report);
    tries_make(verifier);
    if (verifier_goes_on(verifier))
        verifier_vary(verifier, moved);
    if (verifier_goes_on(verifier) && verifier->evidence->searches)
        verifier_search(verifier, changed);
    moved_operation_free(moved);
    verifier_replacements_drop(verifier);
}

/* ---- The result ------------------------------------------------------------------------------ */

static void conclude(struct verifier *verifier)
{
    struct verification *const result = verifier->result;

    if (verifier->stopped && !verifier->evidence->closed)
        return;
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
        result->saved = verifier->request->saves != NULL &&
                        failure_save(verifier, &verifier->failing, &verifier->evidence->finding,
                                     result->signature, verifier->request->saves);
    }
}

static bool expects(const struct octo_plan *plan, const char *signature)
{
    return sim_signature_covers(plan->expect, signature) ||
           sim_signature_covers(signature, plan->expect);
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
    sim_child_end_at(request->ends_ns);
    const bool loaded = plan_load_for(plan, request->path, request->scenario,
                                      request->batch.run.environment, error);
    if (request->signature != NULL && !expects(plan, request->signature)) {
        result->answer = VERIFY_SKIPPED;
    } else if (loaded && programs_of(&plan->options) == NULL && request->command != nullptr) {
        (void)verifier_answer(result, VERIFY_INVALID,
                              "a plan of linked code takes no command after --");
    } else if (!loaded || !plan_unbundle(plan, request->path, error) ||
               !octo_plan_fits(plan, request->batch.run.machine, error)) {
        (void)verifier_answer(result, VERIFY_INVALID, "%s", error);
    } else if (programs_of(&plan->options) == nullptr || verifier_test_prepare(&verifier)) {
        char *const changed = request->command != NULL
                                  ? NULL
                                  : plan_scenario_changed(plan, &result->evidence.is_today);
        if (request->scenario == nullptr && plan_folder_note(plan) != NULL)
            (void)snprintf(result->note, sizeof result->note, "%s", plan_folder_note(plan));
        (void)snprintf(result->scenario, sizeof result->scenario, "%s", plan_scenario_name(plan));
        request->batch.run.sought = plan;
        if (scenario_choose(&verifier, changed)) {
            verifier.key = key_of(&verifier);
            evidence_begin(&verifier);
            (result->evidence.is_seeded ? linked_stages_run : stages_run)(&verifier, changed);
            conclude(&verifier);
        }
        free(changed);
    }
    if (!result->saved && result->other_count == 0)
        test_command_drop(&verifier.built);
    octo_plan_free(&verifier.failing);
    octo_plan_free(&verifier.tried);
    octo_plan_free(&verifier.given);
    octo_plan_free(plan);
}

void sim_plan_verify(const struct verify_request *request, struct verification *result)
{
    const struct verify_evidence *const evidence = &result->evidence;
    char resume[VERIFY_RESUME_BYTES] = ""; /* The request may point into the result. */

    octo_assert(request->hands_over == 0 ||
                (request->hands_over > STAGE_TRY && request->saves != nullptr));
    (void)snprintf(resume, sizeof resume, "%s", request->resume != nullptr ? request->resume : "");
    *result = (struct verification){.answer = VERIFY_UNFINISHED};
    memcpy(result->resume, resume, sizeof resume);
    const int status = run_in_child(child_verify, request, result, sizeof *result);
    const bool is_late = request->ends_ns != 0 && sim_clock_ns() >= request->ends_ns;
    if (status < 0)
        (void)verifier_answer(result, VERIFY_NO_VERDICT, "%s", strerror(errno));
    else if (result->answer != VERIFY_UNFINISHED)
        return;
    else if (status != 0 && !is_late)
        (void)verifier_answer(result, VERIFY_NO_VERDICT, "a try ended the simulator's process");
    else if (evidence->finding.stage != 0 && !verify_finding_is_note(evidence))
        result->answer = verify_conclude(evidence, result->summary);
    else if (result->runs == 0)
        (void)verifier_answer(result, VERIFY_UNFINISHED, "the plan was not replayed");
    else
        (void)verifier_answer(result, VERIFY_UNFINISHED,
                              "so far, the plan has survived %u of %u tries, and %u variants and "
                              "%u seeds have passed",
                              evidence->survived, evidence->tries,
                              evidence->variants + evidence->loads, evidence->seeds_passed);
}
