/* A node's snapshot store by itself, on a disk of tests (snapshot_disk.h): what applies entries,
 * takes snapshots and boots, one operation after the other.
 */
#ifndef OCTO_TESTS_SNAPSHOT_NODE_H
#define OCTO_TESTS_SNAPSHOT_NODE_H

#include "kernel/snapshot/queries.h"
#include "snapshot_disk.h"

#include <criterion/criterion.h>

#define ENTRIES 64u
#define ROUNDS  3u
#define STEPS   20000u /* more than anything takes */

struct node {
    struct octo_config config;
    struct octo_limits limits;
    struct octo_limits wanted;
    struct octo_members members;
    struct octo_version_state version;
    struct octo_machine_context machine;
    uint8_t *memory;
    struct octo_sessions *sessions;
    struct octo_snapshots *snapshots;
    octo_index applied;
    void *block;
    uint32_t probes[OCTO_MARK_COUNT];
    uint32_t disk_errors, no_spaces; /* as traced */
    uint64_t next_op;
    struct octo_effects effects;
    struct octo_effect items[64];
    octo_time_ns now;
    struct octo_disk_op pending[16];
    uint32_t pending_count;
    struct snapdisk *disk;
    octo_index saved;        /* of the newest that counted */
    uint32_t reads_received; /* chunks for peers */
    struct octo_snapshot_chunk chunk;
    uint8_t chunk_bytes[512];
    bool chunk_there;
};

static uint64_t digests[ENTRIES + 1]; /* of the state as of each index */

static inline struct octo_position position_of(octo_index index)
{
    return (struct octo_position){.index = index, .term = 1 + index / 10, .chain = octo_mix(index)};
}

static inline uint64_t state_digest(const struct node *node)
{
    return octo_mix(octo_machine_kv.digest(&node->machine)) ^ octo_sessions_digest(node->sessions);
}

static inline struct node *node_new(struct snapdisk *disk)
{
    struct node *node = calloc(1, sizeof *node);
    struct octo_config *config = &node->config;

    octo_config_small(config, 5, 1, 3, 100);
    config->snapshot_chunk_bytes = 512;
    config->snapshot_reserve_bytes = 2048;
    config->machine_memory_bytes = 32768;
    config->sessions_max = 8;
    config->result_bytes_max = 300;
    const size_t bytes =
        octo_snapshots_bytes(config) + octo_sessions_bytes(config) + config->machine_memory_bytes;
    struct octo_arena arena;
    node->block = aligned_alloc(64, octo_align_up(bytes, 64));
    memset(node->block, 0xa5, bytes);
    octo_arena_init(&arena, node->block, octo_align_up(bytes, 64));
    node->sessions = octo_sessions_init(config, &arena);
    node->memory = octo_arena_alloc(&arena, config->machine_memory_bytes);
    const struct octo_snapshot_content content = {
        .machine = &node->machine,
        .machine_memory = node->memory,
        .sessions = node->sessions,
        .applied = &node->applied,
        .limits = &node->limits,
        .wanted = &node->wanted,
        .members = &node->members,
        .version = &node->version,
    };
    node->limits = octo_limits_of(config);
    node->snapshots = octo_snapshots_init(config, &content, &arena);
    cr_assert_leq(arena.used, bytes);
    node->disk = disk;
    node->next_op = 1;
    node->effects =
        (struct octo_effects){.items = node->items, .capacity = 64, .machine = &octo_machine_kv};
    return node;
}

static inline void node_free(struct node *node)
{
    free(node->block);
    free(node);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static inline struct octo_step step_begin(struct node *node)
{
    node->effects.count = 0;
    node->effects.deadline = OCTO_NEVER;
    return (struct octo_step){.config = &node->config,
                              .effects = &node->effects,
                              .now = node->now,
                              .probes = node->probes,
                              .next_op = &node->next_op};
}

static inline void step_end(struct node *node, struct octo_step *step)
{
    const struct octo_snapshot_chunk *chunk = octo_snapshots_chunk(node->snapshots);

    node->chunk_there = chunk != NULL;
    if (chunk != NULL) {
        node->chunk = *chunk;
        memcpy(node->chunk_bytes, chunk->bytes, chunk->size);
        node->chunk.bytes = node->chunk_bytes;
    }
    octo_snapshots_drive(node->snapshots, step);
    octo_snapshots_check(node->snapshots);
    octo_sessions_check(node->sessions);
    switch (octo_snapshots_news(node->snapshots)) {
    case OCTO_SNAPSHOT_NO_NEWS:
        break;
    case OCTO_SNAPSHOT_INSTALLED:
        node->applied = octo_snapshots_newest(node->snapshots)->position.index;
        cr_assert_eq(state_digest(node), digests[node->applied]);
        /* fall through */
    case OCTO_SNAPSHOT_SAVED:
        cr_assert_gt(octo_snapshots_newest(node->snapshots)->position.index, node->saved);
        node->saved = octo_snapshots_newest(node->snapshots)->position.index;
        break;
    }
    for (uint32_t i = 0; i < node->effects.count; i++) {
        if (node->items[i].kind == OCTO_EFFECT_DISK)
            node->pending[node->pending_count++] = node->items[i].disk;
        if (node->items[i].kind == OCTO_EFFECT_TRACE) {
            node->disk_errors += node->items[i].trace.kind == OCTO_TRACE_DISK_ERROR;
            node->no_spaces += node->items[i].trace.kind == OCTO_TRACE_NO_SPACE;
        }
    }
}

/* One operation comes back, or time passes. False: nothing is left to do. */
static inline bool node_turn(struct node *node)
{
    struct octo_event event = {.kind = OCTO_EVENT_DISK};
    struct octo_step step = step_begin(node);

    if (node->pending_count == 0) {
        octo_snapshots_drive(node->snapshots, &step);
        const octo_time_ns deadline = node->effects.deadline;
        if (node->effects.count == 0 && deadline == OCTO_NEVER)
            return false;
        for (uint32_t i = 0; i < node->effects.count; i++) {
            if (node->items[i].kind == OCTO_EFFECT_DISK)
                node->pending[node->pending_count++] = node->items[i].disk;
        }
        if (deadline != OCTO_NEVER && deadline > node->now)
            node->now = deadline;
        return true;
    }
    const struct octo_disk_op op = node->pending[0];
    node->pending_count--;
    memmove(&node->pending[0], &node->pending[1], node->pending_count * sizeof op);
    event.now = ++node->now;
    step.now = node->now;
    event.disk.id = op.id;
    event.disk.result = snapdisk_do(node->disk, &op, &event);
    cr_assert(octo_snapshots_completion(node->snapshots, &step, &event));
    step_end(node, &step);
    return true;
}

static inline void node_boot(struct node *node)
{
    struct octo_step step = step_begin(node);
    octo_snapshots_boot(node->snapshots, &step);
    step_end(node, &step);
}

static inline bool node_ready(struct node *node)
{
    for (uint32_t i = 0;
         i < STEPS && octo_snapshots_stage(node->snapshots) == OCTO_SNAPSHOTS_BOOTING; i++)
        node_turn(node);
    if (octo_snapshots_stage(node->snapshots) != OCTO_SNAPSHOTS_READY)
        return false;
    node->applied = node->saved = octo_snapshots_newest(node->snapshots)->position.index;
    return true;
}

/* The entry at an index is a function of the index. Every third result is long. */
static inline void node_apply(struct node *node)
{
    uint8_t bytes[512];
    uint8_t result_bytes[300];
    uint8_t key[2];
    uint8_t value[200];
    const octo_index index = ++node->applied;
    uint64_t random = index;
    struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};
    struct octo_buffer result = {.bytes = result_bytes, .capacity = sizeof result_bytes};

    draw_bytes(&random, value, sizeof value);
    key[0] = (uint8_t)(index % 23);
    key[1] = 0;
    const struct octo_kv_command command = {.op = index % 5 == 0 ? OCTO_KV_DEL : OCTO_KV_SET,
                                            .key = key,
                                            .key_size = sizeof key,
                                            .value = value,
                                            .value_size =
                                                index % 5 == 0 ? 0 : 1 + index * 37 % 200};
    cr_assert_eq(octo_kv_encode(&command, &out), OCTO_ERR_OK);
    octo_machine_kv.apply(&node->machine, bytes, out.size, &result);
    if (index % 3 == 0)
        octo_sessions_record(node->sessions,
                             octo_sessions_find(node->sessions, 1 + index % 7, false), index, bytes,
                             out.size);
    else
        octo_sessions_record(node->sessions,
                             octo_sessions_find(node->sessions, 1 + index % 7, false), index,
                             result.bytes, result.size);
}

static inline void reference_make(void)
{
    struct snapdisk *disk = snapdisk_make();
    struct node *node = node_new(disk);

    node_boot(node);
    cr_assert(node_ready(node));
    digests[0] = state_digest(node);
    while (node->applied < ENTRIES) {
        node_apply(node);
        digests[node->applied] = state_digest(node);
    }
    node_free(node);
    snapdisk_free(disk);
}

/* ---- Taking under faults --------------------------------------------------------------------- */

#define NO_LIMIT UINT64_MAX

static inline bool lit(const struct node *node, uint64_t limit)
{
    return node->disk->operations < limit;
}

/* Applies and takes, every tenth entry, until ROUNDS snapshots were saved or `limit` operations are
 * done. Entries go on while the file is on its way, and never while it is being filled. */
static inline void node_work(struct node *node, uint64_t limit)
{
    for (uint32_t i = 0; i < STEPS && lit(node, limit); i++) {
        if (octo_snapshots_stage(node->snapshots) == OCTO_SNAPSHOTS_FAILED)
            return;
        if (node->saved >= 10 * ROUNDS)
            return;
        if (!octo_snapshots_holds(node->snapshots) && node->applied < ENTRIES &&
            node->applied < node->saved + 12)
            node_apply(node);
        if (node->applied >= node->saved + 10 && octo_snapshots_idle(node->snapshots, node->now)) {
            struct octo_step step = step_begin(node);
            const struct octo_position position = position_of(node->applied);
            octo_snapshots_take(node->snapshots, &step, &position);
            step_end(node, &step);
        }
        node_turn(node);
    }
}

/* What a boot on a disk without faults finds: at least what counted, and equal to the reference. */
static inline void reboot_check(struct snapdisk *disk, octo_index saved, const char *when,
                                uint64_t at, uint32_t fault)
{
    disk->fail_at = 0;
    disk->full = false;
    for (uint32_t again = 0; again < 2; again++) { /* it changes nothing for the next one */
        struct node *node = node_new(disk);
        node_boot(node);
        cr_assert(node_ready(node), "%s %lu fault %u", when, (unsigned long)at, fault);
        cr_assert_geq(node->applied, saved, "%s %lu fault %u", when, (unsigned long)at, fault);
        cr_assert_eq(state_digest(node), digests[node->applied], "%s %lu fault %u", when,
                     (unsigned long)at, fault);
        const struct octo_position position = position_of(node->applied);
        if (node->applied > 0)
            cr_assert_eq(octo_snapshots_newest(node->snapshots)->position.chain, position.chain);
        while (node_turn(node))
            ;
        const struct octo_disk_op all = {.file = {.kind = OCTO_FILE_SNAPSHOT}, .length = 100};
        const uint32_t bytes = snapdisk_list(disk, &all); /* the spare, and the one that counts */
        cr_assert_eq(bytes, node->applied > 0 ? 8 : 4, "%s %lu fault %u", when, (unsigned long)at,
                     fault);
        cr_assert_eq(octo_get_u32(disk->answer), OCTO_SNAPSHOT_SPARE);
        saved = node->applied;
        node_free(node);
    }
}

#endif
