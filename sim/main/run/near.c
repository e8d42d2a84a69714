#include "sim/main/run/near.h"

#include "common/json/json.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/plan/bundle.h"

#include <inttypes.h>

#define OTHERS_MAX 8u

struct tries {
    uint64_t alike, otherwise, passed, undecided;
    uint64_t incomplete; /* Of those that passed, so many lacked a fault of the plan. */
    uint64_t first_luck;
    bool internal_error;
    char others[OTHERS_MAX][OCTO_SIGNATURE_BYTES];
    uint32_t other_count;
    char undecided_why[OCTO_WHY_BYTES]; /* of the first, or of an internal error */
};

static const char *flaw(const struct octo_plan *plan)
{
    if (plan->options.host != OCTO_SIM_HOST_PROGRAMS)
        return "--near is for plans of programs; --branch varies the schedule of other plans";
    if (plan->expect[0] == '\0')
        return "--near needs a plan that records a failure, in its line 'expect'";
    if (plan->base != OCTO_BASE_CALM)
        return "--near needs a plan that lists its faults; --record writes one";
    return NULL;
}

static void other_add(struct tries *tries, const struct octo_verdict *verdict)
{
    char signature[OCTO_SIGNATURE_BYTES];
    uint32_t i = 0;

    tries->otherwise++;
    octo_sim_signature(verdict, signature);
    while (i < tries->other_count && strcmp(tries->others[i], signature) != 0)
        i++;
    if (i == tries->other_count && i < OTHERS_MAX)
        memcpy(tries->others[tries->other_count++], signature, sizeof signature);
}

static bool try_make(const struct sim_program *program, const struct sim_block *block,
                     const struct octo_plan *plan, struct tries *tries)
{
    struct run_request request = sim_request(program);
    struct run_result result;

    request.plan = plan;
    request.block = block;
    request.compares = true;
    if (!run_make(&request, &result))
        return false;
    if (result.sim.verdict.property != OCTO_PROPERTY_NONE) {
        if (!sim_crash_expected(&result.sim.verdict, plan->expect))
            other_add(tries, &result.sim.verdict);
        else if (tries->alike++ == 0)
            tries->first_luck = plan->luck;
    } else if (!result.sim.verdict.undecided) {
        tries->passed++;
        tries->incomplete += result.replay.stale[0] != '\0';
    } else if (tries->undecided++ == 0 || judge_is_internal_error(&result.sim.verdict)) {
        tries->internal_error = judge_is_internal_error(&result.sim.verdict);
        (void)snprintf(tries->undecided_why, OCTO_WHY_BYTES, "%s",
                       result.sim.verdict.undecided_why);
    }
    return true;
}

static void json_print(const struct sim_program *program, const struct octo_plan *plan,
                       const struct tries *tries)
{
    struct octo_json object = octo_json_to(program->out);

    octo_json_bool(&object, "summary", true);
    octo_json_text(&object, "expect", plan->expect);
    octo_json_number(&object, "tries", program->arguments.near);
    octo_json_number(&object, "showed", tries->alike);
    octo_json_number(&object, "failed_otherwise", tries->otherwise);
    octo_json_number(&object, "passed", tries->passed);
    octo_json_number(&object, "incomplete", tries->incomplete);
    octo_json_number(&object, "undecided", tries->undecided);
    if (tries->alike > 0)
        octo_json_number(&object, "luck", tries->first_luck);
    else
        octo_json_text(&object, "luck", NULL);
    octo_json_line(&object);
}

static void text_print(const struct sim_program *program, const struct octo_plan *plan,
                       const struct tries *tries)
{
    FILE *const out = program->out;

    fprintf(out,
            "%" PRIu64 " of %" PRIu32 " tries showed the failure; %" PRIu64
            " failed otherwise, %" PRIu64 " passed, %" PRIu64 " undecided\n",
            tries->alike, program->arguments.near, tries->otherwise, tries->passed,
            tries->undecided);
    fprintf(out, "  failure   %s\n", plan->expect);
    if (tries->alike > 0)
        fprintf(out, "  first     luck %" PRIu64 "; --record PLAN or --pack FILE saves that try\n",
                tries->first_luck);
    for (uint32_t i = 0; i < tries->other_count; i++)
        fprintf(out, "  other     %s\n", tries->others[i]);
    if (tries->undecided > 0)
        fprintf(out, "  undecided %s\n", tries->undecided_why);
    if (tries->incomplete > 0)
        fprintf(out,
                "  warning   in %" PRIu64 " of the tries that passed, a fault of the plan did not "
                "occur; search the scenario's seeds too\n",
                tries->incomplete);
}

enum sim_exit sim_near(const struct sim_program *program, const struct sim_block *block,
                       struct octo_plan *plan, bool *found)
{
    const bool packs = program->arguments.pack != NULL;
    struct judge_search search = sim_search(program, JUDGE_NEAR);
    struct tries tries = {.alike = 0};

    if (flaw(plan) != NULL) {
        sim_complain(program, "%s", flaw(plan));
        return SIM_EXIT_USAGE;
    }
    for (uint32_t i = 0; i < program->arguments.near; i++) {
        plan->luck++;
        if (!try_make(program, block, plan, &tries)) {
            sim_complain(program, "cannot create a world of %u nodes", plan->options.node_count);
            return SIM_EXIT_HARNESS;
        }
        if (packs) /* The first try has run `setup-once`, whose inputs a bundle needs. */
            (void)plan_watch(false);
    }
    if (packs)
        (void)plan_watch(true);
    (program->arguments.json ? json_print : text_print)(program, plan, &tries);
    plan->luck = tries.first_luck;
    *found = tries.alike > 0;
    search.found[FOUND_FAILURE] = tries.alike + tries.otherwise > 0;
    search.found[FOUND_INTERNAL_ERROR] = tries.internal_error;
    search.found[FOUND_UNDECIDED] = tries.undecided > 0;
    search.found[FOUND_STALE] = search.found[FOUND_WARNING] = tries.incomplete > 0;
    return sim_judge(program, &search);
}
