/* Proposals through three nodes in one thread: requests, log, messages with their checksums, and
 * answers; no disk, no network and no state machine behind them. */
#include "bench/bench.h"

#include "bench/memory_cluster.h"

#include <stdio.h>
#include <stdlib.h>

#define NODES       3u
#define CLUSTER_ID  7u
#define EVENTS_MOST 10000u /* until there is a leader, or a batch is answered */

struct cluster {
    struct memory_cluster memory;
    octo_time_ns now;
    uint64_t answered;
};

/* ---- A machine that does nothing ----------------------------------------------------------------
 */

static enum octo_err nothing_init(struct octo_machine_context *context)
{
    (void)context;
    return OCTO_ERR_OK;
}

static void nothing_apply(struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    (void)context, (void)command, (void)size;
    result->size = 0;
}

static uint64_t nothing_digest(const struct octo_machine_context *context)
{
    (void)context;
    return 0;
}

static const struct octo_machine nothing = {
    .name = "nothing",
    .version = 1,
    .init = nothing_init,
    .apply = nothing_apply,
    .digest = nothing_digest,
};

/* ---- The cluster --------------------------------------------------------------------------------
 */

static void step(struct cluster *cluster, octo_node_id id, struct octo_event *event)
{
    const struct octo_effects *effects = &cluster->memory.nodes[id].effects;

    event->now = ++cluster->now;
    memory_step(&cluster->memory, id, event);
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        cluster->answered +=
            effect->kind == OCTO_EFFECT_REPLY && effect->reply.status == OCTO_ERR_OK;
    }
}

/* All that has come, then the timer if it is due, as a host's loop does. False: all is at rest. */
static bool turn(struct cluster *cluster)
{
    const octo_time_ns began = cluster->now; /* Every step advances the time. */
    struct octo_event event;

    for (uint32_t count = cluster->memory.count; count > 0; count--)
        step(cluster, memory_take(&cluster->memory, 0, &event), &event);
    for (octo_node_id id = 1; id <= NODES; id++) {
        struct memory_node *node = &cluster->memory.nodes[id];
        for (uint32_t count = node->op_count; count > 0; count--) {
            const struct octo_disk_op op = memory_node_take_op(node);
            event = bench_completion(&op);
            step(cluster, id, &event);
        }
        if (node->effects.deadline <= cluster->now) {
            event = (struct octo_event){.kind = OCTO_EVENT_TIMER};
            step(cluster, id, &event);
        }
    }
    return cluster->now != began;
}

static void node_make(struct memory_node *node, octo_node_id id, uint32_t batches)
{
    octo_config_small(&node->config, CLUSTER_ID, id, NODES, batches * BENCH_BATCH + 1024);
    node->config.snapshot_entries = 0;
    node->config.segment_bytes = 1u << 20;
    node->config.segments_max = 64 + batches / 32;
    node->config.result_bytes_max = 16;
    node->config.apply_max = 2 * BENCH_BATCH;
    node->config.gathers = true;
    memory_node_init(node, &nothing);
}

/* Boots all nodes and returns the leader, or 0 if none is elected. */
static octo_node_id leader_make(struct cluster *cluster)
{
    for (octo_node_id id = 1; id <= NODES; id++) {
        struct octo_event boot = {.kind = OCTO_EVENT_BOOT,
                                  .boot = {.seed = id - 1, .format = true}};
        step(cluster, id, &boot);
    }
    for (uint32_t i = 0; i < EVENTS_MOST; i++) {
        octo_time_ns next = OCTO_NEVER;
        if (turn(cluster))
            continue;
        for (octo_node_id id = 1; id <= NODES; id++) {
            struct octo_node_view view;
            octo_node_look(cluster->memory.nodes[id].node, &view);
            if (view.role == OCTO_ROLE_LEADER && view.commit > 0)
                return id;
            next = octo_min_u64(next, cluster->memory.nodes[id].effects.deadline);
        }
        cluster->now = octo_max_u64(cluster->now, next);
    }
    return 0;
}

static bool batch_run(struct cluster *cluster, octo_node_id leader, uint64_t batch)
{
    static const uint8_t command[BENCH_APPEND_BYTES] = "a command of sixty-four bytes";
    const uint64_t wanted = cluster->answered + BENCH_BATCH;

    for (uint32_t client = 1; client <= BENCH_BATCH; client++) {
        struct octo_event event = {.kind = OCTO_EVENT_REQUEST,
                                   .request = {.client = client,
                                               .sequence = batch + 1,
                                               .command = command,
                                               .size = sizeof command}};
        step(cluster, leader, &event);
    }
    for (uint32_t i = 0; cluster->answered < wanted; i++) {
        if (i == EVENTS_MOST || !turn(cluster))
            return false;
    }
    return true;
}

bool bench_proposals_run(uint32_t batches, uint64_t *samples, uint64_t *batch_ns)
{
    struct cluster *cluster = calloc(1, sizeof *cluster);

    if (cluster == NULL)
        return false;
    for (octo_node_id id = 1; id <= NODES; id++)
        node_make(&cluster->memory.nodes[id], id, batches);
    const octo_node_id leader = leader_make(cluster);
    bool good = leader != 0;
    for (uint32_t i = 0; good && i < batches; i++) {
        const uint64_t begin = bench_clock_ns();
        good = batch_run(cluster, leader, i);
        samples[i] = bench_clock_ns() - begin;
    }
    if (good)
        *batch_ns = bench_median(samples, batches);
    memory_cluster_free(&cluster->memory);
    free(cluster);
    return good;
}
