/* The plan's own run comes first, then its tries, the wide ones, and last those that move a
 * crash. Any of them can show a failure. Only the ordinary tries can show a fix, because the rate
 * was measured with those. */
#include "sim/main/run/verify.h"

#include "sim/run/tries/moved_loss.h"
#include "sim/plan/folder.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

#define UNRATED_TRIES 10u
#define PATIENCE      4u /* It makes at most so many times the tries that have to count. */

/* A crash moves to so many moments as it is, and with each kind of wider loss. Short runs are
 * cheap, and get a multiple of both. */
#define MOMENTS          8u
#define WIDER_MOMENTS    2u
#define SHORT_RUN_EVENTS 4000u
#define SHORT_RUN_FACTOR 4u /* at most */

struct verifier {
    const struct verify_request *request;
    struct verification *result;
    struct octo_plan plan;
    const struct octo_plan *tried;  /* that plan, or one whose crash has been moved */
    const struct run_survey *scout; /* not NULL during a scouting run */
    uint32_t step;                  /* `tried` moves this step of the scenario, from 1, or 0 */
    uint8_t waived;                 /* The plan's own run exceeds these limits of the scenario. */
    bool crashes, moved;            /* The plan has a crash, and a try has moved it. */
    struct run_result latest;       /* of the latest try */
    char missed[TRY_WHY_BYTES];     /* the reason of the first try that did not count */
};

__attribute__((format(printf, 3, 4))) static void answer(struct verification *result,
                                                         enum verify_answer given,
                                                         const char *format, ...)
{
    va_list values;

    result->answer = given;
    va_start(values, format);
    (void)vsnprintf(result->summary, sizeof result->summary, format, values);
    va_end(values);
}

static void failure_save(const struct verifier *verifier, uint32_t number)
{
    struct verification *const result = verifier->result;
    const char *const path = verifier->request->saves;
    struct octo_plan plan;

    if (path == NULL || !plan_try_make(&plan, verifier->tried, number))
        return;
    memcpy(plan.expect, result->signature, sizeof plan.expect);
    FILE *const file = fopen(path, "we");
    const bool wrote = file != NULL && octo_plan_write(&plan, file, sim_build_text());
    result->saved = file != NULL && fclose(file) == 0 && wrote;
    if (!result->saved)
        (void)snprintf(result->note, sizeof result->note, "cannot write '%.400s': %s", path,
                       strerror(errno));
    octo_plan_free(&plan);
}

static void failure_take(const struct verifier *verifier, enum try_ending ending, uint32_t number,
                         bool known)
{
    struct verification *const result = verifier->result;
    const enum verify_answer given = known                 ? VERIFY_KNOWN
                                     : ending == TRY_FAILS ? VERIFY_STILL_FAILS
                                                           : VERIFY_FAILS_DIFFERENTLY;

    if (verifier->step != 0)
        answer(result, known ? VERIFY_KNOWN : VERIFY_CANNOT_TELL,
               "the failure returns if step %u comes at another moment than the scenario says",
               verifier->step);
    else if (verifier->scout != NULL)
        answer(result, given, "in a try without the last crash");
    else if (verifier->tried != &verifier->plan)
        answer(result, given, "in a try that moves the last crash");
    else if (number == 0)
        answer(result, given, "in the plan's own run");
    else if (number < PLAN_TRY_WIDE)
        answer(result, given, "in try %u", number);
    else
        answer(result, given, "in a try %s",
               number < PLAN_TRY_ANY_FILE   ? "with a wide shift"
               : number < PLAN_TRY_RENUMBER ? "that loses more changes"
               : number < PLAN_TRY_RECOUNT  ? "that loses other changes"
                                            : "that waits for another match");
    if (!known)
        failure_save(verifier, number);
}

/* A correct program may rely on the scenario's limits. It may rely on its steps too, so with a
 * moved one only the plan's own failure is worth a report. */
static bool is_excused(const struct verifier *verifier, enum try_ending ending, uint32_t number)
{
    if (verifier->step != 0)
        return ending != TRY_FAILS || verifier->scout != NULL;
    return (number >= PLAN_TRY_WIDE || verifier->tried != &verifier->plan) &&
           (verifier->latest.replay.exceeded & ~verifier->waived) != 0;
}

/* Returns false if the try has given the answer. */
static bool try_make(struct verifier *verifier, uint32_t number)
{
    const struct verify_request *const request = verifier->request;
    struct verification *const result = verifier->result;
    const bool ordinary = number > 0 && number < PLAN_TRY_WIDE;
    struct run_request run = request->run;
    char why[TRY_WHY_BYTES], signature[OCTO_SIGNATURE_BYTES];

    if (request->trying != NULL)
        request->trying(request->context, result);
    run.plan = verifier->tried;
    run.survey = verifier->scout;
    const enum try_ending ending = sim_try_run(&run, number, &verifier->latest, why);
    if (ending == TRY_NOT_MADE) {
        answer(result, VERIFY_NO_VERDICT, "cannot create its world");
        return false;
    }
    const bool known = verifier->latest.known && ending != TRY_MISSES;
    if (number == 0 && verifier->tried == &verifier->plan)
        verifier->waived = verifier->latest.replay.exceeded;
    if (is_excused(verifier, ending, number))
        return true;
    result->tries += ordinary;
    result->survived += ordinary && ending == TRY_SURVIVES;
    octo_sim_signature(&verifier->latest.sim.verdict, signature);
    if (ending == TRY_FAILS || (ending == TRY_FAILS_DIFFERENTLY && !known)) {
        memcpy(result->signature, signature, sizeof signature);
        memcpy(result->why, why, sizeof why);
        failure_take(verifier, ending, number, known);
        return false;
    }
    if (known)
        (void)snprintf(why, sizeof why, "a known failure ended the run: %s", signature);
    if (ordinary && verifier->missed[0] == '\0')
        memcpy(verifier->missed, why, sizeof why);
    return true;
}

/* Moves the crash of a try. Returns false if that has given the answer. */
static bool loss_move(struct verifier *verifier, uint32_t number, uint64_t moments)
{
    if (number >= PLAN_TRY_WIDE && !plan_try_applies(&verifier->plan, number))
        return true;
    struct moved_loss *const moved = moved_loss_create(&verifier->plan, number, verifier->waived);
    const struct verification *const result = verifier->result;
    struct run_survey survey;

    if (moved == NULL)
        return true;
    /* A moved step can only turn `fixed` into `cannot tell`. */
    if (moved_loss_step(moved) != 0 && (result->needed == 0 || result->survived < result->needed)) {
        moved_loss_free(moved);
        return true;
    }
    verifier->tried = moved_loss_scout(moved, &survey);
    verifier->scout = &survey;
    verifier->step = moved_loss_step(moved);
    verifier->crashes = true;
    bool open = try_make(verifier, 0);
    verifier->scout = NULL;
    moments *=
        octo_min_u64(1 + SHORT_RUN_EVENTS / (verifier->latest.sim.events + 1), SHORT_RUN_FACTOR);
    for (; open && moments > 0 && (verifier->tried = moved_loss_next(moved)) != NULL; moments--) {
        verifier->moved = true;
        open = try_make(verifier, 0);
    }
    verifier->step = 0;
    verifier->tried = &verifier->plan;
    moved_loss_free(moved);
    return open;
}

static bool wants_try(const struct verifier *verifier)
{
    const struct verification *const result = verifier->result;

    if (verifier->request->tries != 0)
        return result->tries < verifier->request->tries;
    if (result->needed == 0)
        return result->tries < UNRATED_TRIES;
    return result->survived < result->needed &&
           result->tries < result->needed * (result->survived > 0 ? PATIENCE : 1);
}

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

static void conclude(const struct verifier *verifier)
{
    struct verification *const result = verifier->result;

    if (result->survived == 0)
        answer(result, VERIFY_CANNOT_TELL, "%s; none of %u tries counted", verifier->missed,
               result->tries);
    else if (result->needed == 0)
        answer(result, VERIFY_CANNOT_TELL, "survived %u of %u tries, but %s", result->survived,
               result->tries, unrated_text(&verifier->plan));
    else if (result->survived < result->needed)
        answer(result, VERIFY_CANNOT_TELL, "%s%s%u of %u tries counted, and %u have to",
               verifier->missed, verifier->missed[0] != '\0' ? "; " : "", result->survived,
               result->tries, result->needed);
    else
        answer(result, VERIFY_FIXED, "failed %u of %u before, and survived %u of %u now%s%s",
               result->failed_before, result->tries_before, result->survived, result->tries,
               result->survived < result->tries ? "; the others did not count" : "",
               verifier->crashes && !verifier->moved
                   ? "; the last crash was tried at no other event"
                   : "");
}

static void tries_make(struct verifier *verifier)
{
    struct verification *const result = verifier->result;
    const struct plan_rate *const rate = plan_rate_of(&verifier->plan);

    if (rate != NULL) {
        result->failed_before = rate->failed;
        result->tries_before = rate->tries;
        result->needed = rate->failed > 0 ? plan_rate_needs(rate) : 0;
    }
    verifier->tried = &verifier->plan;
    bool open = try_make(verifier, 0);
    while (open && wants_try(verifier))
        open = try_make(verifier, result->tries + 1);
    for (uint32_t number = PLAN_TRY_WIDE; open && number < PLAN_TRY_END; number++)
        open = !plan_try_applies(&verifier->plan, number) || try_make(verifier, number);
    if (open && loss_move(verifier, 1, MOMENTS) &&
        loss_move(verifier, PLAN_TRY_ANY_FILE, WIDER_MOMENTS) &&
        loss_move(verifier, PLAN_TRY_ALL_LOST, WIDER_MOMENTS))
        conclude(verifier);
}

/* The databases of earlier releases name an exit without its message. */
static bool expects(const struct octo_plan *plan, const char *signature)
{
    const size_t size = strlen(signature);

    return sim_signatures_equal(plan->expect, signature) ||
           (strncmp(signature, "crash: ", 7) == 0 && strncmp(plan->expect, signature, size) == 0 &&
            (strncmp(plan->expect + size, " after ", 7) == 0 ||
             strcmp(plan->expect + size, " without a message") == 0));
}

static void scenario_compare(const struct octo_plan *plan, struct verification *result)
{
    char *const changed = plan_scenario_changed(plan);

    if (changed != NULL)
        (void)snprintf(
            result->hint, sizeof result->hint,
            "the plan ran its own copy of the scenario, which differs from %.300s; if your "
            "fix is in that file, make it in the plan's lines that begin with '|' too",
            changed);
    free(changed);
}

static void child_verify(const void *context, void *data)
{
    const struct verify_request *const request = context;
    struct verification *const result = data;
    struct verifier verifier = {.request = request, .result = result};
    struct octo_plan *const plan = &verifier.plan;
    char error[OCTO_PLAN_ERROR_BYTES];

    (void)signal(SIGINT, SIG_DFL);
    (void)signal(SIGTERM, SIG_DFL);
    const bool loaded = plan_load_with(plan, request->path, request->run.environment, error);
    if (request->signature != NULL && !expects(plan, request->signature)) {
        result->answer = VERIFY_SKIPPED;
    } else if (loaded && programs_of(&plan->options) == NULL) {
        answer(result, VERIFY_INVALID,
               "--verify is for plans of programs; test others with --replay and --strict");
    } else if (!loaded || !plan_unbundle(plan, request->path, error) ||
               !octo_plan_fits(plan, request->run.machine, error)) {
        answer(result, VERIFY_INVALID, "%s", error);
    } else {
        const char *const note = plan_folder_note(plan);
        (void)snprintf(result->note, sizeof result->note, "%s", note != NULL ? note : "");
        (void)snprintf(result->scenario, sizeof result->scenario, "%s", plan_scenario_name(plan));
        tries_make(&verifier);
        if (result->answer != VERIFY_FIXED)
            scenario_compare(plan, result);
    }
    octo_plan_free(plan);
}

void sim_plan_verify(const struct verify_request *request, struct verification *result)
{
    *result = (struct verification){.saved = false};
    answer(result, VERIFY_NO_VERDICT, "a try ended the simulator's process");
    if (run_in_child(child_verify, request, result, sizeof *result) < 0)
        answer(result, VERIFY_NO_VERDICT, "%s", strerror(errno));
}
