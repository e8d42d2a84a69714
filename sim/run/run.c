#include "sim/run/run.h"

#include "sim/decisions/table.h"
#include "sim/engine/registry.h"
#include "sim/faults/exempt.h"
#include "sim/plan/folder.h"
#include "sim/results/cost.h"
#include "sim/results/signatures.h"
#include "sim/run/failed_tests.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/run/known/known.h"
#include "sim/run/pairs.h"
#include "sim/run/stale.h"
#include "sim/workload/malformed.h"
#include "sim/world/inspector.h"
#include "sim/world/survey.h"
#include "sim/world/trap.h"
#include "sim/world/vacuous.h"

static void hooks_remove(struct run *run)
{
    octo_plan_record(NULL);
    if (run->request.watch != NULL && run->world != NULL)
        octo_world_watch(run->world, NULL);
    run->request.watch = NULL;
}

/* A search for the doubt of a plan has to judge its seeds as that plan is judged. */
static enum doubts_rule doubts_of(const struct run_request *request)
{
    return request->plan == nullptr && request->sought != nullptr &&
                   sim_signature_is_doubt(request->sought->expect)
               ? DOUBTS_END_RUN
               : request->doubts;
}

bool run_open(struct run *run, const struct run_request *request)
{
    static const struct octo_watch without_text = {.line = NULL};
    const struct octo_plan *const plan = request->plan;
    const struct octo_sim_options *const options = plan != NULL ? &plan->options : request->options;
    const struct sim_block *const block = request->block != NULL ? request->block : &run->own_block;
    const struct world_hooks hooks = {
        request->survey != NULL && request->survey->sees_start ? request->survey : NULL,
        request->cost,
        request->diagnostics,
        failed_tests_sought(request),
        request->omission,
        doubts_of(request)};

    *run = (struct run){
        .request = *request, .began_ns = sim_clock_ns(), .began_cpu_ns = cost_total_ns()};
    run->request.options = options;
    if (request->watch == NULL && request->survey != NULL && request->survey->traced != NULL)
        run->request.watch = &without_text;
    if (request->block == NULL &&
        !sim_block_map(&run->own_block, options, plan != NULL ? plan->count : 0, NULL))
        return false;
    octo_plan_record(request->recording);
    run->world = world_create(block->base, block->size, engine_of(options), options, plan,
                              request->machine, &hooks);
    if (run->world == NULL) {
        run_close(run);
        return false;
    }
    vacuous_leave_to_search(run->world);
    if (run->request.watch != NULL)
        octo_world_watch(run->world, run->request.watch);
    return true;
}

static void known_look_up(const struct run_request *request, struct run_result *result)
{
    const struct sim_known *const known = request->known;
    const struct scenario_entry *const entry = scenario_entry_of(request->options);
    const char *const scenario = request->plan != NULL ? plan_scenario_name(request->plan)
                                 : entry != NULL       ? entry->name
                                                       : "";
    const struct verdict_finding finding = verdict_finding(&result->sim.verdict);
    const struct sim_known_run run = {scenario, result->sim.faults};

    result->known = sim_known_lists(known, finding.signature, &run);
}

/* On the calm base, all clocks agree unless a line says otherwise. */
static bool clocks_agree(const struct octo_plan *plan)
{
    bool agree = plan != nullptr && plan->base == OCTO_BASE_CALM;

    for (uint32_t i = 0; agree && i < plan->count; i++)
        agree = plan->lines[i].key.purpose != OCTO_DECIDE_CLOCK;
    return agree;
}

static void linked_faults_count(const struct octo_plan *plan, struct run_result *result)
{
    const bool agree = clocks_agree(plan);

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        const struct fault_row *const row = fault_row_of(kind);
        if (result->sim.faults[kind] == 0 || (row->is_per_start && agree))
            continue;
        kind_set_add(&result->kinds, kind);
        if (!row->is_detail && !row->is_loss)
            result->faults.of[fault_linked_class(kind)] += (uint32_t)result->sim.faults[kind];
    }
    result->faults.of[FAULT_CLASS_ACTION] = result->sim.engine_causes >> CAUSE_ACTIONS != 0;
}

/* Any command may be the first to show that a restored replica differs. */
static void culprit_name(const struct octo_world *world, struct run_result *result)
{
    if (result->sim.symptom == 0 || trap_text_reached(world))
        return;
    const struct verdict_finding finding = verdict_finding(&result->sim.verdict);
    if (malformed_hidden(world, world->culprit.bytes, world->culprit.size))
        (void)snprintf(result->command, sizeof result->command, "malformed");
    else if (strstr(finding.signature, "restore") == nullptr)
        kind_of_command(nullptr, world->culprit, result->command);
}

static void world_read(const struct octo_world *world, const struct octo_plan *plan,
                       struct run_result *result)
{
    result->stopped = !octo_world_over(world);
    octo_world_result(world, &result->sim);
    result->cases = cases_so_far(world);
    doubts_uncount(&result->sim.verdict, &result->cases);
    memcpy(result->excuses, world->excuses, sizeof result->excuses);
    if (world->options.host != OCTO_SIM_HOST_PROGRAMS) {
        linked_faults_count(plan, result);
        culprit_name(world, result);
        return;
    }
    result->memory_hash = world->memory_hash;
    result->faults = world->had;
    programs_support()->observe(world, &result->observations);
    programs_support()->failure(world, &result->failure);
    verdict_text_clean(result->failure.evidence);
}

void run_end(struct run *run, struct run_result *result)
{
    const struct run_request *const request = &run->request;
    const struct octo_world *const world = run->world;

    hooks_remove(run);
    run_result_clear(result);
    result->options = *request->options;
    result->wall_ns = sim_clock_ns() - run->began_ns;
    const uint64_t cpu_ns = cost_total_ns(); /* A fork begins at 0 again. */
    result->cpu_ns = cpu_ns - octo_min_u64(cpu_ns, run->began_cpu_ns);
    world_read(world, request->plan, result);
    if (request->supervised)
        result->signal = sim_crash_settle(result);
    if (world->options.host == OCTO_SIM_HOST_PROGRAMS)
        failed_tests_name(request, result);
    if (request->recording != NULL && !request->records_only_lines) {
        octo_plan_record_end(request->recording, world);
        if (result->failure.tests.failed_count > 0)
            octo_sim_signature(&result->sim.verdict, request->recording->expect);
    }
    if (request->known != NULL && result->sim.verdict.property != OCTO_PROPERTY_NONE)
        known_look_up(request, result);
    if (request->plan == NULL) {
        result->is_suspected =
            doubts_of(request) == DOUBTS_USUAL && !result->known &&
            sim_signature_is_suspicion(verdict_finding(&result->sim.verdict).signature);
        return;
    }
    result->replay.unmatched = octo_world_unmatched(world, &result->replay.first_unmatched);
    result->replay.missed_wait = world->plan->course.missed != 0;
    result->replay.exceeded = world->plan->course.exceeded;
    if (request->compares)
        stale_find(request, world, result);
}

/* A survey begins only here, because a run from a checkpoint was opened for another request. */
void run_finish(struct run *run, struct run_result *result)
{
    const struct run_request *const request = &run->request;
    const bool seeks_failure = request->until != NULL && request->until->kind == UNTIL_FAILURE;
    bool reached = true;

    run->world->hooks.survey = request->survey;
    if (request->survey != NULL && request->survey->begins != NULL)
        request->survey->begins(request->survey->context, run->world);
    if (request->until != NULL)
        reached = until_run(run->world, request->until);
    else if (request->pairs != NULL)
        sim_pairs_run(request->pairs, run->world);
    else
        octo_world_run(run->world, request->limited ? request->max_events : UINT64_MAX);
    /* The files and the state of a world that has passed its stop are not those of the stop. */
    const bool overshot = seeks_failure && request->until->kind == UNTIL_LINE;
    if (overshot)
        run->world->hooks.diagnostics.keep = NULL;
    if (overshot || !request->keeps_world)
        octo_world_destroy(run->world);
    run->world->hooks.survey = NULL;
    run_end(run, result);
    result->missed_stop = !reached;
    if (request->survey != NULL && request->survey->ends != NULL)
        request->survey->ends(request->survey->context, run->world, result);
}

void run_close(struct run *run)
{
    hooks_remove(run);
    if (run->world != NULL)
        octo_world_destroy(run->world);
    run->world = NULL;
    sim_block_unmap(&run->own_block);
}

bool run_make(const struct run_request *request, struct run_result *result)
{
    struct run run;

    if (!run_open(&run, request))
        return false;
    run_finish(&run, result);
    run_close(&run);
    return true;
}
