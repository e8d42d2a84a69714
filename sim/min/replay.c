/* Replays in the minimizer's own process. A user's callback may crash or loop, so a child first
 * finds the traps under which a replay survives (sim/world/trap.h). */
#include "sim/min/replay.h"

#include "sim/main/isolation/isolate.h"
#include "sim/main/run/world_memory.h"

#include <stdlib.h>
#include <sys/mman.h>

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
    name = octo_hash(options->tuning.engine_values, sizeof options->tuning.engine_values, name);
    return octo_mix(name ^ plan_hash(plan)) | 1;
}

void *min_block_map(size_t bytes)
{
    void *block = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return block == MAP_FAILED ? NULL : block;
}

static void block_unmap(void *block, size_t bytes)
{
    sim_block_unmap(&(struct sim_block){block, bytes});
}

void min_replay_take(const struct octo_sim_result *result, struct min_replay *replay)
{
    unsigned long long value;
    char verb;

    *replay = (struct min_replay){
        .cost = {result->events, result->deliveries, result->virtual_ns},
        .symptom = result->symptom,
        .culprit = result->culprit,
    };
    octo_sim_signature(&result->verdict, replay->signature);
    if (result->verdict.property == OCTO_PROPERTY_CONSISTENCY &&
        sscanf(result->verdict.why, "%*[a-z]; %llu was %c", &value, &verb) == 2)
        replay->missing = value + 1;
}

static bool replay_in(void *block, size_t bytes, const struct octo_plan *plan, uint64_t events,
                      const struct octo_machine *machine, const struct octo_watch *watch,
                      struct octo_sim_result *result)
{
    struct octo_world *world = octo_world_create_planned(block, bytes, plan, machine);
    if (world == NULL)
        return false;
    octo_world_watch(world, watch);
    octo_world_run(world, events);
    octo_world_destroy(world);
    octo_world_watch(world, NULL);
    octo_world_result(world, result);
    return true;
}

struct probe {
    const struct octo_plan *plan;
    const struct octo_machine *machine;
    uint64_t events;
    bool watched;
    void *block;
    size_t bytes;
    struct octo_plan *recording; /* Recording makes additional calls of `text`. */
};

static void line_ignore(void *context, uint64_t event, const char *text)
{
    (void)context;
    (void)event;
    (void)text;
}

static void probe_run(void *context)
{
    const struct probe *probe = context;
    const struct octo_watch watch = {.line = line_ignore};
    struct octo_sim_result result;

    if (probe->recording != NULL)
        octo_plan_record(probe->recording);
    (void)replay_in(probe->block, probe->bytes, probe->plan, probe->events, probe->machine,
                    probe->watched ? &watch : NULL, &result);
}

static bool is_loop(const struct trap *trap)
{
    return trap->loops;
}

/* Sets the traps under which this process survives a replay. The first replay is the original run,
 * and has the full limit. */
static void traps_find(struct probe *probe)
{
    const bool first = !isolation.known;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (first && !sim_isolation_read(&isolation.settings, probe->machine, error)) {
        fprintf(stderr, "%s min: %s\n", min_simulator, error);
        exit(EXIT_USAGE);
    }
    if (first)
        isolation.limit_ns = isolation.settings.limit_ns;
    isolation.known = true;
    trap_set(NULL);
    if (!isolation.settings.wanted)
        return;
    const uint64_t longest_ns = sim_isolate_probe(probe_run, probe, isolation.limit_ns);
    if (first && is_loop(&trap_get()->call))
        isolation.limit_ns = octo_min_u64(isolation.limit_ns, LOOP_NS + LOOP_TIMES * longest_ns);
}

bool min_run(const struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
             const struct octo_watch *watch, struct octo_sim_result *result)
{
    const size_t bytes = octo_world_bytes(&plan->options) + octo_plan_room(plan->count);
    void *block = min_block_map(bytes);
    if (block == NULL)
        return false;
    traps_find(&(struct probe){plan, machine, events, watch != NULL, block, bytes, NULL});
    const bool ran = replay_in(block, bytes, plan, events, machine, watch, result);
    block_unmap(block, bytes);
    return ran;
}

bool min_record(const struct octo_plan *from, const struct octo_machine *machine,
                struct octo_plan *plan, struct min_replay *replay)
{
    return min_record_watched(from, machine, NULL, plan, replay);
}

bool min_record_watched(const struct octo_plan *from, const struct octo_machine *machine,
                        const struct octo_watch *watch, struct octo_plan *plan,
                        struct min_replay *replay)
{
    const size_t bytes = octo_world_bytes(&from->options) + octo_plan_room(from->count);
    void *block = min_block_map(bytes);
    if (block == NULL)
        return false;
    traps_find(&(struct probe){from, machine, UINT64_MAX, watch != NULL, block, bytes, plan});
    octo_plan_record(plan);
    struct octo_world *world = octo_world_create_planned(block, bytes, from, machine);
    if (world != NULL) {
        octo_world_watch(world, watch);
        octo_world_run(world, UINT64_MAX);
        octo_world_destroy(world);
        octo_world_watch(world, NULL);
        octo_plan_record_end(plan, world);
        struct octo_sim_result result;
        octo_world_result(world, &result);
        min_replay_take(&result, replay);
    }
    octo_plan_record(NULL);
    block_unmap(block, bytes);
    return world != NULL;
}

bool min_normalize(struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
                   struct min_replay *replay)
{
    struct octo_plan asked = {.form = OCTO_PLAN_BITS};
    struct octo_sim_result result;

    octo_plan_record(&asked);
    const bool ran = min_run(plan, machine, events, NULL, &result);
    octo_plan_record(NULL);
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
