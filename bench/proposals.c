/* Proposals through three nodes in one thread: requests, log, messages with their checksums, and
 * answers; no disk, no network and no state machine behind them. */
#include "bench/bench.h"

#include <stdio.h>
#include <stdlib.h>

#define NODES         3u
#define CLUSTER_ID    7u
#define QUEUE_MAX     64u
#define MESSAGE_BYTES 16384u
#define EVENTS_MOST   10000u /* until there is a leader, or a batch is answered */

struct node {
    struct octo_config config;
    struct octo_node *node;
    void *block;
    struct octo_effects effects;
    octo_time_ns deadline;
    struct octo_disk_op disk[QUEUE_MAX]; /* that have not returned */
    uint32_t disk_count;
};

struct message {
    octo_node_id to;
    uint32_t size;
    uint8_t bytes[MESSAGE_BYTES];
};

struct cluster {
    struct node nodes[NODES];
    struct message queue[QUEUE_MAX]; /* a ring */
    uint32_t first, count;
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

static void message_queue(struct cluster *cluster, const struct octo_effect *effect)
{
    octo_assert(cluster->count < QUEUE_MAX);
    octo_assert(effect->send.size <= MESSAGE_BYTES);
    struct message *message = &cluster->queue[(cluster->first + cluster->count) % QUEUE_MAX];
    cluster->count++;
    message->to = effect->send.to;
    message->size = effect->send.size;
    memcpy(message->bytes, effect->send.bytes, effect->send.size);
}

static void step(struct cluster *cluster, struct node *node, struct octo_event *event)
{
    event->now = ++cluster->now;
    octo_node_step(node->node, event, &node->effects);
    node->deadline = node->effects.deadline;
    for (uint32_t i = 0; i < node->effects.count; i++) {
        const struct octo_effect *effect = &node->effects.items[i];
        if (effect->kind == OCTO_EFFECT_SEND) {
            message_queue(cluster, effect);
        } else if (effect->kind == OCTO_EFFECT_DISK) {
            octo_assert(node->disk_count < QUEUE_MAX);
            node->disk[node->disk_count++] = effect->disk;
        } else if (effect->kind == OCTO_EFFECT_REPLY) {
            cluster->answered += effect->reply.status == OCTO_ERR_OK;
        }
    }
}

/* All that has come, then the timer if it is due, as a host's loop does. False: all is at rest. */
static bool turn(struct cluster *cluster)
{
    bool busy = false;

    for (uint32_t count = cluster->count; count > 0; count--) {
        const struct message *message = &cluster->queue[cluster->first];
        struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                                   .message = {.bytes = message->bytes, .size = message->size}};
        step(cluster, &cluster->nodes[message->to - 1], &event);
        cluster->first = (cluster->first + 1) % QUEUE_MAX;
        cluster->count--;
        busy = true;
    }
    for (uint32_t i = 0; i < NODES; i++) {
        struct node *node = &cluster->nodes[i];
        struct octo_disk_op done[QUEUE_MAX];
        const uint32_t count = node->disk_count;
        memcpy(done, node->disk, count * sizeof done[0]);
        node->disk_count = 0;
        for (uint32_t at = 0; at < count; at++) {
            struct octo_event event = bench_completion(&done[at]);
            step(cluster, node, &event);
            busy = true;
        }
        if (node->deadline <= cluster->now) {
            struct octo_event event = {.kind = OCTO_EVENT_TIMER};
            step(cluster, node, &event);
            busy = true;
        }
    }
    return busy;
}

static bool node_make(struct node *node, octo_node_id id, uint32_t batches)
{
    uint32_t items, bytes;

    octo_config_small(&node->config, CLUSTER_ID, id, NODES, batches * BENCH_BATCH + 1024);
    node->config.snapshot_entries = 0;
    node->config.segment_bytes = 1u << 20;
    node->config.segments_max = 64 + batches / 32;
    node->config.result_bytes_max = 16;
    node->config.apply_max = 2 * BENCH_BATCH;
    node->config.gathers = true;
    octo_effects_limits(&node->config, &items, &bytes);
    const size_t size = octo_node_bytes(&node->config);
    node->block = aligned_alloc(64, size);
    node->effects = (struct octo_effects){.items = calloc(items, sizeof(struct octo_effect)),
                                          .capacity = items,
                                          .bytes = malloc(bytes),
                                          .bytes_capacity = bytes,
                                          .machine = &nothing};
    if (node->block == NULL || node->effects.items == NULL || node->effects.bytes == NULL)
        return false;
    memset(node->block, 1, size); /* no page fault is to be measured */
    return octo_node_init(node->block, size, &node->config, &node->node) == OCTO_ERR_OK;
}

/* Boots all and returns the leader; NULL: there is none. */
static struct node *leader_make(struct cluster *cluster)
{
    for (uint32_t i = 0; i < NODES; i++) {
        struct octo_event boot = {.kind = OCTO_EVENT_BOOT, .boot = {.seed = i, .format = true}};
        step(cluster, &cluster->nodes[i], &boot);
    }
    for (uint32_t i = 0; i < EVENTS_MOST; i++) {
        struct octo_node_view view;
        if (turn(cluster))
            continue;
        for (uint32_t at = 0; at < NODES; at++) {
            octo_node_look(cluster->nodes[at].node, &view);
            if (view.role == OCTO_ROLE_LEADER && view.commit > 0)
                return &cluster->nodes[at];
        }
        octo_time_ns next = OCTO_NEVER;
        for (uint32_t at = 0; at < NODES; at++)
            next = octo_min_u64(next, cluster->nodes[at].deadline);
        cluster->now = octo_max_u64(cluster->now, next);
    }
    return NULL;
}

static bool batch_run(struct cluster *cluster, struct node *leader, uint64_t batch)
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
    bool good = cluster != NULL;

    for (uint32_t i = 0; good && i < NODES; i++)
        good = node_make(&cluster->nodes[i], i + 1, batches);
    struct node *leader = good ? leader_make(cluster) : NULL;
    good = leader != NULL;
    for (uint32_t i = 0; good && i < batches; i++) {
        const uint64_t begin = bench_clock_ns();
        good = batch_run(cluster, leader, i);
        samples[i] = bench_clock_ns() - begin;
    }
    if (good)
        *batch_ns = bench_median(samples, batches);
    for (uint32_t i = 0; cluster != NULL && i < NODES; i++) {
        free(cluster->nodes[i].block);
        free(cluster->nodes[i].effects.items);
        free(cluster->nodes[i].effects.bytes);
    }
    free(cluster);
    return good;
}
