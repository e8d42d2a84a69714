/* Replays in the minimizer's own process. A user's callback may crash or loop, so a child first
 * finds the traps under which a replay survives (sim/world/trap.h). */
#include "sim/min/replay.h"

#include "sim/run/isolation/isolate.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* If the failure is an endless loop, most candidates loop too, so the search cannot wait for the
 * full limit on a callback's CPU time. It waits LOOP_NS, plus LOOP_TIMES times the longest call
 * that returned. */
#define LOOP_NS    (20 * OCTO_MS)
#define LOOP_TIMES 10u
#define EXIT_USAGE 2

static struct {
    bool known;
    struct sim_isolation settings;
    uint64_t limit_ns; /* limit on a callback's CPU time during the search */
    uint64_t original; /* hash of the recording of the original run; 0: not yet known */
} isolation;

uint64_t min_callback_limit_ns(void)
{
    return isolation.limit_ns;
}

uint64_t min_plan_name(const struct octo_plan *plan, uint64_t events)
{
    const struct octo_sim_options *options = &plan->options;
    const uint64_t words[] = {
        options->seed,        events,     (uint64_t)options->node_count << 32 | options->operations,
        (uint64_t)plan->base, plan->luck, plan->quiet_ns,
    };
    uint64_t name = 0;

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        name = octo_mix(name ^ words[i]); /* mix each word separately, since XORs can collide */
    name = octo_hash(options->tuning.engine_values, PLAN_RATE_NUMBER * sizeof(uint64_t), name);
    return octo_mix(name ^ plan_hash(plan)) | 1;
}

void *min_block_map(size_t bytes)
{
    void *block = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return block == MAP_FAILED ? NULL : block;
}

void min_replay_take(const struct run_result *result, struct min_replay *replay)
{
    const struct octo_sim_result *const sim = &result->sim;

    *replay = (struct min_replay){
        .cost = {sim->events, sim->deliveries, sim->virtual_ns},
        .property = sim->verdict.property,
        .symptom = sim->symptom,
        .culprit = sim->culprit,
        .missing = result->failure.missing,
        .missed = result->replay.missed_wait,
        .internal_error = judge_is_internal_error(&sim->verdict),
    };
    octo_sim_signature(&sim->verdict, replay->signature);
    if (replay->internal_error)
        (void)snprintf(replay->signature, sizeof replay->signature, "%.*s",
                       (int)sizeof replay->signature - 1, sim->verdict.undecided_why);
}

/* Watching and recording make additional calls of `text`, so the probe does both too. */
static void probe_run(void *context)
{
    struct run_request request = *(const struct run_request *)context;
    const struct octo_watch watch = {.line = NULL};
    struct run_result result;

    request.watch = request.watch != NULL ? &watch : NULL;
    if (!run_make(&request, &result))
        _exit(EXIT_FAILURE); /* The real run reports it. */
}

static bool is_loop(const struct trap *trap)
{
    return trap->loops;
}

/* Sets the traps under which this process survives a replay. The first replay is the original run,
 * and has the full limit. */
static void traps_find(struct run_request *request)
{
    const bool first = !isolation.known;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (first && !sim_isolation_read(&isolation.settings, request->machine, error)) {
        fprintf(stderr, "%s min: %s\n", min_simulator, error);
        exit(EXIT_USAGE);
    }
    if (first)
        isolation.limit_ns = isolation.settings.limit_ns;
    isolation.known = true;
    trap_set(NULL);
    if (!isolation.settings.wanted)
        return;
    const uint64_t longest_ns = sim_isolate_probe(probe_run, request, isolation.limit_ns);
    if (first && is_loop(&trap_get()->call))
        isolation.limit_ns = octo_min_u64(isolation.limit_ns, LOOP_NS + LOOP_TIMES * longest_ns);
}

bool min_replay_make(struct run_request request, struct run_result *result)
{
    const struct octo_plan *const plan = request.plan != NULL ? request.plan : request.sought;
    const size_t bytes = octo_world_bytes(&plan->options) + octo_plan_room(plan->count);

    if (min_pool_recall(&request, result))
        return true;
    struct sim_block block = {min_block_map(bytes), bytes};
    if (block.base == NULL)
        return false;
    request.block = &block;
    traps_find(&request);
    const bool ran = run_make(&request, result);
    sim_block_unmap(&block);
    return ran;
}

bool min_run(const struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
             const struct run_survey *survey, struct octo_sim_result *result)
{
    const struct run_request request = {
        .machine = machine, .plan = plan, .limited = true, .max_events = events, .survey = survey};
    struct run_result whole;

    if (!min_replay_make(request, &whole))
        return false;
    *result = whole.sim;
    return true;
}

bool min_survey(const struct min_search *search, struct run_survey survey)
{
    struct octo_sim_result result;

    return min_run(&search->best, search->machine, UINT64_MAX, &survey, &result);
}

bool min_record(const struct octo_plan *from, const struct octo_machine *machine,
                const struct omission *omission, struct octo_plan *plan, struct min_replay *replay)
{
    const struct run_request request = {machine,        omission == nullptr ? from : nullptr,
                                        &from->options, omission,
                                        .sought = from, .recording = plan};
    struct run_result result;

    if (!min_replay_make(request, &result))
        return false;
    min_replay_take(&result, replay);
    return true;
}

bool min_normalize(struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
                   struct min_replay *replay)
{
    struct octo_plan asked = {.form = OCTO_PLAN_BITS};
    const struct run_request request = {.machine = machine,
                                        .plan = plan,
                                        .limited = true,
                                        .max_events = events,
                                        .recording = &asked,
                                        .records_only_lines = true};
    struct run_result result;

    const bool ran = min_replay_make(request, &result);
    if (ran)
        min_replay_take(&result, replay);
    if (!ran || asked.count > plan->count) {
        octo_plan_free(&asked);
        return ran;
    }
    min_plan_header(&asked, plan);
    octo_plan_free(plan);
    *plan = asked;
    min_plan_arrange(plan);
    if (isolation.original == 0)
        isolation.original = min_plan_name(plan, 0);
    return true;
}

bool min_confirm(const struct octo_plan *plan, const struct octo_machine *machine)
{
    const uint64_t limit_ns = isolation.limit_ns;
    struct octo_sim_result result;

    if (limit_ns == isolation.settings.limit_ns || min_plan_name(plan, 0) == isolation.original)
        return true;
    isolation.limit_ns = isolation.settings.limit_ns;
    const bool ran = min_run(plan, machine, UINT64_MAX, NULL, &result);
    isolation.limit_ns = limit_ns;
    return ran && is_loop(&trap_get()->call);
}
