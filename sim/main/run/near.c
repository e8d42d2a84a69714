#include "sim/main/run/near.h"

#include "common/json/json.h"
#include "sim/base/host_memory.h"
#include "sim/plan/bundle.h"
#include "sim/run/search/groups.h"

#include <inttypes.h>

#define OTHERS_MAX 8u

struct tries {
    const struct sim_program *program;
    struct octo_plan *plan;
    uint64_t alike, otherwise, passed, undecided;
    uint64_t incomplete; /* Of those that passed, so many lacked a fault of the plan. */
    uint64_t first_luck;
    bool internal_error;
    struct sim_groups others;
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

/* A task is the luck of a try. */
static bool try_work(void *context, const struct search_worker *worker, const void *luck,
                     void *result)
{
    const struct tries *const tries = context;
    struct run_request request = sim_request(tries->program);

    tries->plan->luck = *(const uint64_t *)luck;
    request.plan = tries->plan;
    request.block = worker->block;
    request.compares = true;
    return run_make(&request, result);
}

static enum search_answer try_take(void *context, const struct search_run *run)
{
    struct tries *const tries = context;
    const struct run_result *const result = run->result;
    char signature[OCTO_SIGNATURE_BYTES];

    if (run->ending != SEARCH_DONE)
        return SEARCH_STOP;
    const struct octo_verdict *const verdict = &result->sim.verdict;
    if (verdict->property != OCTO_PROPERTY_NONE) {
        if (!sim_crash_expected(verdict, tries->plan->expect)) {
            tries->otherwise++;
            octo_sim_signature(verdict, signature);
            (void)sim_groups_add_one(&tries->others, result, signature);
        } else if (tries->alike++ == 0) {
            tries->first_luck = *(const uint64_t *)run->task;
        }
    } else if (!verdict->undecided) {
        tries->passed++;
        tries->incomplete += result->replay.stale[0] != '\0';
    } else if (tries->undecided++ == 0 || judge_is_internal_error(verdict)) {
        tries->internal_error = judge_is_internal_error(verdict);
        (void)snprintf(tries->undecided_why, OCTO_WHY_BYTES, "%s", verdict->undecided_why);
    }
    return SEARCH_GO_ON;
}

/* Returns false if a world cannot be created. A bundle needs the inputs of `setup-once`, so this
 * process then makes the first try, and logs only that one. */
static bool tries_make(struct tries *tries, const struct sim_block *block)
{
    const struct sim_arguments *const arguments = &tries->program->arguments;
    const bool packs = arguments->pack != NULL;
    struct search_settings settings = sim_search_settings(tries->program, block);
    uint64_t luck = tries->plan->luck;

    settings.context = tries;
    settings.task_bytes = sizeof luck;
    settings.result_bytes = sizeof(struct run_result);
    settings.work = try_work;
    settings.take = try_take;
    struct search *const search = search_open(&settings);
    host_memory_require(search != NULL);
    for (uint32_t i = 0; i < arguments->near && search_wants(search); i++) {
        luck++;
        search_add(search, &luck, (struct search_order){.here = packs && i == 0});
        if (packs && i == 0 && search_finish(search))
            (void)plan_watch(false);
    }
    const bool made = search_finish(search);
    search_close(search);
    if (packs)
        (void)plan_watch(true);
    return made;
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
    for (uint32_t i = 0; i < tries->others.symptom_count && i < OTHERS_MAX; i++) {
        const struct sim_group other = sim_groups_sum(&tries->others, i);
        fprintf(out, "  other     %s\n", other.signature);
    }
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
    struct judge_search search = sim_search(program, JUDGE_NEAR);
    static struct tries tries;

    if (flaw(plan) != NULL) {
        sim_complain(program, "%s", flaw(plan));
        return SIM_EXIT_USAGE;
    }
    memset(&tries, 0, sizeof tries);
    tries.program = program;
    tries.plan = plan;
    if (!tries_make(&tries, block)) {
        sim_complain(program, "cannot create a world of %u nodes", plan->options.node_count);
        return SIM_EXIT_HARNESS;
    }
    (program->arguments.json ? json_print : text_print)(program, plan, &tries);
    plan->luck = tries.first_luck;
    *found = tries.alike > 0;
    search.found[FOUND_FAILURE] = tries.alike + tries.otherwise > 0;
    search.found[FOUND_INTERNAL_ERROR] = tries.internal_error;
    search.found[FOUND_UNDECIDED] = tries.undecided > 0;
    search.found[FOUND_STALE] = search.found[FOUND_WARNING] = tries.incomplete > 0;
    return sim_judge(program, &search);
}
