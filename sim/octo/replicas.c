/* This creates what Octo's engines share, and answers questions about their kernels. */
#include "sim/octo/replicas.h"

#include "oracle/backup/backup.h"
#include "sim/faults/doubts.h"
#include "sim/machine/guard.h"
#include "sim/machine/models.h"
#include "sim/machine/states.h"
#include "sim/workload/clients.h"

#define CLUSTER_SALT 0x6f63746f2d73696dull /* "octo-sim" */

#define SECTOR_BYTES_MAX 4096u
#define MODELS_MAX       4u /* The oracles hold this many state machines at a time. */

#define LOG_ENTRIES_MAX 512u
#define LOG_BYTES_MAX   (112u << 10)

#define INDEXES_BASE 4096u /* This many entries are allowed for retries and no-ops. */

/* ---- Creation -------------------------------------------------------------------------------- */

static void config_make(const struct octo_sim_options *options, struct octo_config *config)
{
    const uint64_t cluster_id = octo_mix(options->seed ^ CLUSTER_SALT) | 1;
    octo_config_small(config, cluster_id, 1, options->node_count, options->operations);
    octo_assert(config->sector_bytes == OCTO_SIMDISK_SECTOR_BYTES);
    /* A short log, so that snapshots matter. */
    config->log_entries_max = LOG_ENTRIES_MAX;
    config->log_bytes_max = LOG_BYTES_MAX;
    config->all_upgraded = true;
    if (tuning_has(&options->tuning, OCTO_TUNE_SESSIONS))
        config->sessions_max = (uint32_t)options->tuning.values[OCTO_TUNE_SESSIONS];
    if (tuning_has(&options->tuning, OCTO_TUNE_MACHINE_MEMORY)) /* half of it at first: limits.c */
        config->machine_memory_bytes =
            2 * (uint32_t)octo_align_up(options->tuning.values[OCTO_TUNE_MACHINE_MEMORY], 64);
    else if (octo_machine_tests() != NULL && octo_machine_tests()->memory_bytes != 0)
        config->machine_memory_bytes =
            2 * (uint32_t)octo_align_up(octo_machine_tests()->memory_bytes, 64);
}

/* Somebody has said how much the machine needs: it may be more than all worlds have room for. */
static bool memory_given(const struct octo_sim_options *options)
{
    return tuning_has(&options->tuning, OCTO_TUNE_MACHINE_MEMORY) ||
           tuning_has(&options->tuning, OCTO_TUNE_SESSIONS) ||
           (octo_machine_tests() != NULL && octo_machine_tests()->memory_bytes != 0);
}

void replicas_config_largest(const struct octo_sim_options *options, struct octo_config *config)
{
    config_make(options, config);
    config->sector_bytes = SECTOR_BYTES_MAX; /* A node has buffers of several sectors. */
}

size_t replicas_bytes(const struct octo_sim_options *options)
{
    struct octo_config config;

    replicas_config_largest(options, &config);
    const size_t models = memory_given(options) ? MODELS_MAX * (size_t)config.machine_memory_bytes +
                                                      models_bytes(&config)
                                                : 0;
    return options->node_count * octo_node_bytes(&config) + models + states_bytes(options, &config);
}

bool replicas_configure(struct octo_world *world)
{
    struct octo_replicas *const replicas = octo_arena_alloc(&world->arena, sizeof *replicas);

    if (replicas == NULL)
        return false;
    memset(replicas, 0, sizeof *replicas);
    world->engine_state = replicas;
    config_make(&world->options, &replicas->config);
    replicas_draw(world);
    replicas->apply_ns = world->options.tuning.values[OCTO_TUNE_APPLY_TIME];
    if (churn_on(world))
        replicas->config.members_max = world->options.node_count;
    return true;
}

static bool oracles_make(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_config *const config = &replicas->config;
    const struct octo_oracles_config oracles = {
        .cluster_id = config->cluster_id,
        .node_count = config->node_count,
        .sector_bytes = config->sector_bytes,
        .log_entries_max = config->log_entries_max * (uint32_t)octo_max_u64(config->log_growth, 1),
        .index_max = world->options.operations + world->options.operations / 2 + INDEXES_BASE,
        .operations_max = world->options.operations + PROBES_MAX,
        .machine = guard_machine(world),
        .machine_memory_bytes = config->machine_memory_bytes,
        .sessions_max = config->sessions_max,
        .result_bytes_max = config->result_bytes_max,
        .unjudged = world->options.tuning.unjudged | replicas_unjudged(world),
        .reads_max = config->reads_max,
        .election_ns = config->election_timeout_ns,
        .previous = replicas->rollout.on ? &replicas->rollout.previous : NULL,
    };
    replicas->oracles = octo_oracles_create(&world->arena, &oracles);
    if (replicas->oracles == NULL)
        return false;
    octo_oracles_drift(replicas->oracles, world->swarm.clock_drift_ppm);
    if (config->versions)
        octo_oracles_carry_time(replicas->oracles);
    octo_oracles_lease_drift(replicas->oracles, replicas->config.lease_drift_ppm);
    octo_oracles_limits(replicas->oracles, &replicas->limits);
    octo_oracles_members(replicas->oracles, churn_voters(world));
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        octo_oracles_id(replicas->oracles, id, replicas->ids[id]);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        octo_oracles_impaired(replicas->oracles, id, budget_allows_loss(world, id));
    return true;
}

static bool effects_make(struct octo_world *world)
{
    struct octo_effects *const effects = &replicas_of(world)->effects;

    octo_effects_limits(&replicas_of(world)->config, &effects->capacity, &effects->bytes_capacity);
    effects->items =
        octo_arena_alloc(&world->arena, effects->capacity * sizeof(struct octo_effect));
    effects->bytes = octo_arena_alloc(&world->arena, effects->bytes_capacity);
    effects->machine = guard_machine(world);
    return effects->items != NULL && effects->bytes != NULL;
}

bool replicas_create(struct octo_world *world)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_config *const config = &replicas->config;

    world->swarm.election_ns = config->election_timeout_ns;
    replicas->images = replicas_images(world);
    replicas_rely(world);
    doubts_allow(world, world->options.tuning.unjudged | replicas_unjudged(world));
    promises_create(world);
    return guard_create(world) && effects_make(world) &&
           host_reads_reserve(world, config->read_bytes) && oracles_make(world) &&
           old_cluster_create(world) &&
           clients_create(world, config->command_bytes_max, config->result_bytes_max);
}

void replica_replace(struct octo_world *world, octo_node_id host, octo_node_id id)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct octo_host_node *const computer = &world->hosts[host];
    const uint32_t others = ~(1u << host);

    octo_assert(!computer->up);
    octo_simdisk_wipe(computer->disk, &computer->disk_host);
    computer->formatted = computer->ready_seen = computer->halted = false;
    world->budget.impaired &= others;
    world->budget.out &= others;
    world->budget.rolled_back &= others;
    world->schedule.lived[host] = 0;
    replicas->nodes[host].transfer = (struct transfer){0};
    replicas->transfers &= others;
    replicas->ids[host] = id;
    replicas->successors = true;
    octo_oracles_replace(replicas->oracles, host, id);
}

/* ---- Queries --------------------------------------------------------------------------------- */

const struct octo_machine *replica_machine(const struct octo_world *world, octo_node_id id)
{
    const struct rollout *rollout = &replicas_of(world)->rollout;

    if (!rollout->on)
        return guard_machine(world);
    return (rollout->running >> id & 1) != 0 ? &rollout->next : &rollout->previous;
}

bool replica_look(const struct octo_world *world, octo_node_id id, struct octo_node_view *view)
{
    const struct replica *const replica = &replicas_of(world)->nodes[id];

    if (replica->node == NULL) {
        *view = (struct octo_node_view){0};
        return false;
    }
    octo_node_look(replica->node, view);
    return true;
}

void replicas_running(const struct octo_world *world,
                      const struct octo_node *nodes[OCTO_SIM_NODES_MAX])
{
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++)
        nodes[id - 1] = replicas_of(world)->nodes[id].node;
}

octo_node_id replicas_leader(const struct octo_world *world)
{
    octo_node_id leader = 0;
    octo_term term = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct octo_node_view view;
        if (replica_look(world, id, &view) && view.role == OCTO_ROLE_LEADER && view.term > term) {
            leader = id;
            term = view.term;
        }
    }
    return leader;
}

uint64_t replica_term(const struct octo_world *world, octo_node_id id)
{
    struct octo_node_view view;

    (void)replica_look(world, id, &view);
    return view.term;
}
