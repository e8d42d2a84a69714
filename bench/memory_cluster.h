/* Bare kernels in one thread, with a queue of messages and a queue of disk operations per node.
 *
 * Nothing happens by itself: the user decides when a message is delivered, when a disk operation
 * completes, and what time it is. The unit tests (tests/unit/members.h), the golden traces and the
 * benchmarks of the kernel are built on this.
 */
#ifndef OCTO_BENCH_MEMORY_CLUSTER_H
#define OCTO_BENCH_MEMORY_CLUSTER_H

#include "kernel/kernel.h"

#include <stdlib.h>

#define MEMORY_NODES_MAX    5u
#define MEMORY_PACKETS_MAX  4096u
#define MEMORY_DISK_OPS_MAX 64u

struct memory_packet {
    uint32_t from, to; /* These are slots. */
    uint32_t size, capacity;
    uint8_t *bytes; /* The buffer is reused for later packets. */
};

struct memory_node {
    struct octo_config config;
    void *block;
    struct octo_node *node;
    struct octo_effects effects;                  /* These are the effects of the last step. */
    struct octo_disk_op ops[MEMORY_DISK_OPS_MAX]; /* These have not completed, oldest first. */
    uint32_t op_count;
    bool up;
    bool away; /* The node can neither send nor receive. */
};

/* A zeroed cluster is empty. */
struct memory_cluster {
    struct memory_node nodes[MEMORY_NODES_MAX + 1];   /* The index is the slot. */
    struct memory_packet packets[MEMORY_PACKETS_MAX]; /* This is a ring. */
    uint32_t first, count;
};

static inline void *memory_must(void *allocated)
{
    octo_assert(allocated != NULL);
    return allocated;
}

static inline void memory_node_free(struct memory_node *node)
{
    free(node->block);
    free(node->effects.items);
    free(node->effects.bytes);
}

/* memory_node_init makes a new kernel from node->config, which then needs its BOOT event. */
static inline void memory_node_init(struct memory_node *node, const struct octo_machine *machine)
{
    struct octo_effects *effects = &node->effects;
    const size_t size = octo_node_bytes(&node->config);

    memory_node_free(node);
    *effects = (struct octo_effects){.machine = machine, .deadline = OCTO_NEVER};
    octo_effects_limits(&node->config, &effects->capacity, &effects->bytes_capacity);
    effects->items = memory_must(calloc(effects->capacity, sizeof *effects->items));
    effects->bytes = memory_must(malloc(effects->bytes_capacity));
    node->block = memory_must(aligned_alloc(64, size));
    /* The contents must not matter to the kernel, and a benchmark must not measure page faults. */
    memset(node->block, 0xa5, size);
    const enum octo_err err = octo_node_init(node->block, size, &node->config, &node->node);
    octo_assert(err == OCTO_ERR_OK);
    node->op_count = 0;
    node->up = true;
}

/* memory_node_step steps the kernel and queues its disk operations. */
static inline void memory_node_step(struct memory_node *node, struct octo_event *event)
{
    octo_node_step(node->node, event, &node->effects);
    for (uint32_t i = 0; i < node->effects.count; i++) {
        if (node->effects.items[i].kind != OCTO_EFFECT_DISK)
            continue;
        octo_assert(node->op_count < MEMORY_DISK_OPS_MAX);
        node->ops[node->op_count++] = node->effects.items[i].disk;
    }
}

/* memory_node_take_op removes the oldest disk operation, which the caller then completes. */
static inline struct octo_disk_op memory_node_take_op(struct memory_node *node)
{
    octo_assert(node->op_count > 0);
    const struct octo_disk_op op = node->ops[0];
    memmove(node->ops, node->ops + 1, --node->op_count * sizeof op);
    return op;
}

/* memory_packet_at returns a packet in flight. The oldest one is at position 0. */
static inline struct memory_packet *memory_packet_at(struct memory_cluster *cluster, uint32_t at)
{
    return &cluster->packets[(cluster->first + at) % MEMORY_PACKETS_MAX];
}

/* A message is lost if the queue is full. One place stays free for the packet being delivered. */
static inline void memory_send(struct memory_cluster *cluster, uint32_t from,
                               const struct octo_effect *effect)
{
    const uint32_t to = octo_slot(effect->send.to);

    if (cluster->count == MEMORY_PACKETS_MAX - 1 || cluster->nodes[from].away ||
        cluster->nodes[to].away)
        return;
    struct memory_packet *packet = memory_packet_at(cluster, cluster->count++);
    if (packet->capacity < effect->send.size) {
        packet->capacity = effect->send.size;
        packet->bytes = memory_must(realloc(packet->bytes, packet->capacity));
    }
    packet->from = from;
    packet->to = to;
    packet->size = effect->send.size;
    memcpy(packet->bytes, effect->send.bytes, packet->size);
}

/* memory_step steps a node, and queues its disk operations and its messages. */
static inline void memory_step(struct memory_cluster *cluster, uint32_t slot,
                               struct octo_event *event)
{
    struct memory_node *node = &cluster->nodes[slot];

    memory_node_step(node, event);
    for (uint32_t i = 0; i < node->effects.count; i++) {
        if (node->effects.items[i].kind == OCTO_EFFECT_SEND)
            memory_send(cluster, slot, &node->effects.items[i]);
    }
}

/* memory_take removes a packet from the queue, and returns the slot of its receiver, or 0 if that
 * node is down or away. The message in `event` stays valid until the next call. */
static inline uint32_t memory_take(struct memory_cluster *cluster, uint32_t at,
                                   struct octo_event *event)
{
    octo_assert(at < cluster->count);
    const struct memory_packet packet = *memory_packet_at(cluster, at);
    const struct memory_node *receiver = &cluster->nodes[packet.to];

    for (; at > 0; at--)
        *memory_packet_at(cluster, at) = *memory_packet_at(cluster, at - 1);
    /* The buffer of the packet taken before this one is used next, while it is in the cache. */
    struct memory_packet *previous = memory_packet_at(cluster, MEMORY_PACKETS_MAX - 1);
    struct memory_packet *next = memory_packet_at(cluster, cluster->count);
    *memory_packet_at(cluster, 0) = packet;
    const struct memory_packet reused = *previous;
    *previous = *next;
    *next = reused;
    cluster->first = (cluster->first + 1) % MEMORY_PACKETS_MAX;
    cluster->count--;
    *event = (struct octo_event){.kind = OCTO_EVENT_MESSAGE,
                                 .message = {.bytes = packet.bytes, .size = packet.size}};
    return receiver->up && !receiver->away ? packet.to : 0;
}

static inline void memory_cluster_free(struct memory_cluster *cluster)
{
    for (uint32_t i = 0; i < MEMORY_PACKETS_MAX; i++)
        free(cluster->packets[i].bytes);
    for (uint32_t slot = 1; slot <= MEMORY_NODES_MAX; slot++)
        memory_node_free(&cluster->nodes[slot]);
}

#endif
