/* A cluster of whole nodes over disks in memory, one thing at a time: for tests of what nodes do
 * together. */
#ifndef OCTO_TESTS_MEMBERS_H
#define OCTO_TESTS_MEMBERS_H

#include "snapshot_disk.h"
#include "bench/memory_cluster.h"

#include <criterion/criterion.h>

#ifndef NODES
#define NODES 3u
#endif
#define TURNS 200000u

/* This is what a node has here besides its part in the cluster. */
struct member {
    struct snapdisk *disk;
    uint64_t dies; /* after so many operations of its disk; 0: never */
    bool may_halt;
    enum octo_err halted; /* why it did */
};

struct world {
    struct member members[NODES + 1];
    struct memory_cluster cluster;
    octo_time_ns now;
    uint64_t answered;
    uint64_t random;
    octo_time_ns wall;          /* of all hosts, when now was 0; 0: they have none */
    struct octo_effect reply;   /* the last one */
    struct octo_effect session; /* likewise */
    struct octo_effect change;  /* likewise, about members */
    uint32_t replies[2];        /* OK; others */
};

static void member_step(struct world *world, octo_node_id id, struct octo_event *event);

static void member_boot(struct world *world, octo_node_id id, bool format)
{
    struct octo_event event = {.kind = OCTO_EVENT_BOOT, .boot = {.seed = id, .format = format}};

    memory_node_init(&world->cluster.nodes[id], &octo_machine_kv);
    member_step(world, id, &event);
}

static struct world *world_make(uint32_t chunk_bytes)
{
    struct world *world = calloc(1, sizeof *world);

    world->now = OCTO_SECOND;
    for (octo_node_id id = 1; id <= NODES; id++) {
        struct octo_config *config = &world->cluster.nodes[id].config;
        octo_config_small(config, 3, id, NODES, 200);
        config->segment_bytes = 16384;
        config->snapshot_entries = 20;
        config->log_keep_entries = 4;
        config->snapshot_chunk_bytes = chunk_bytes;
        config->snapshot_reserve_bytes = 4096;
        config->machine_memory_bytes = 32768;
        config->sessions_max = 8;
        world->members[id].disk = snapdisk_make();
        world->cluster.nodes[id].effects.deadline = OCTO_NEVER;
    }
    return world;
}

static void world_start(struct world *world)
{
    for (octo_node_id id = 1; id <= NODES; id++)
        member_boot(world, id, true);
}

static void world_free(struct world *world)
{
    memory_cluster_free(&world->cluster);
    for (octo_node_id id = 1; id <= NODES; id++)
        snapdisk_free(world->members[id].disk);
    free(world);
}

static void member_step(struct world *world, octo_node_id id, struct octo_event *event)
{
    struct member *member = &world->members[id];
    struct memory_node *node = &world->cluster.nodes[id];

    if (!node->up)
        return;
    event->now = world->now;
    event->wall = world->wall != 0 ? world->wall + world->now : 0;
    memory_step(&world->cluster, id, event);
    octo_node_check(node->node);
    for (uint32_t i = 0; i < node->effects.count; i++) {
        const struct octo_effect *effect = &node->effects.items[i];
        if (effect->kind == OCTO_EFFECT_HALT) {
            cr_assert(member->may_halt, "node %u halts: %s", id,
                      octo_err_text(effect->halt.reason));
            member->halted = effect->halt.reason;
            node->up = false;
            node->op_count = 0;
            return;
        }
        if (effect->kind == OCTO_EFFECT_SESSION)
            world->session = *effect;
        if (effect->kind == OCTO_EFFECT_MEMBERS)
            world->change = *effect;
        if (effect->kind != OCTO_EFFECT_REPLY)
            continue;
        world->reply = *effect;
        world->replies[effect->reply.status != OCTO_ERR_OK]++;
        if (effect->reply.status == OCTO_ERR_OK)
            world->answered = effect->reply.sequence;
    }
}

static void disk_turn(struct world *world, octo_node_id id)
{
    struct member *member = &world->members[id];
    struct octo_event event = {.kind = OCTO_EVENT_DISK};
    const struct octo_disk_op op = memory_node_take_op(&world->cluster.nodes[id]);

    event.disk.id = op.id;
    event.disk.result = snapdisk_do(member->disk, &op, &event);
    if (member->dies != 0 && member->disk->operations >= member->dies) {
        member->dies = 0;
        snapdisk_crash(member->disk, &world->random);
        member_boot(world, id, false);
        return;
    }
    member_step(world, id, &event);
}

static void packet_turn(struct world *world)
{
    struct octo_event event;
    const uint32_t to = memory_take(&world->cluster, 0, &event);

    if (to != 0)
        member_step(world, to, &event);
}

/* One thing happens: an operation or a packet if there is any, else the next deadline comes. */
static void world_turn(struct world *world)
{
    octo_time_ns next = OCTO_NEVER;
    octo_node_id who = 0;

    world->now += 1000;
    for (octo_node_id id = 1; id <= NODES; id++) {
        const octo_time_ns deadline = world->cluster.nodes[id].effects.deadline;
        if (deadline < next) {
            next = deadline;
            who = id;
        }
    }
    if (next <= world->now) { /* time does not wait for a busy network */
        struct octo_event event = {.kind = OCTO_EVENT_TIMER};
        member_step(world, who, &event);
        return;
    }
    for (octo_node_id id = 1; id <= NODES; id++) {
        if (world->cluster.nodes[id].op_count > 0) {
            disk_turn(world, id);
            return;
        }
    }
    if (world->cluster.count > 0)
        packet_turn(world);
    else
        world->now = next;
}

static struct octo_node_view view_of(const struct world *world, octo_node_id id)
{
    struct octo_node_view view;

    octo_node_look(world->cluster.nodes[id].node, &view);
    return view;
}

static octo_node_id leader_of(const struct world *world)
{
    octo_node_id leader = 0;
    octo_term term = 0;

    for (octo_node_id id = 1; id <= NODES; id++) {
        const struct octo_node_view view = view_of(world, id);
        if (world->cluster.nodes[id].up && !world->cluster.nodes[id].away &&
            view.role == OCTO_ROLE_LEADER && view.term > term) {
            leader = id;
            term = view.term;
        }
    }
    return leader;
}

static void leader_await(struct world *world)
{
    for (uint32_t turn = 0; turn < TURNS && leader_of(world) == 0; turn++)
        world_turn(world);
    cr_assert_neq(leader_of(world), 0);
}

static inline void caught_up_await(struct world *world)
{
    for (uint32_t turn = 0; turn < TURNS; turn++) {
        const octo_node_id leader = leader_of(world);
        bool equal = leader != 0;
        for (octo_node_id id = 1; equal && id <= NODES; id++)
            equal = view_of(world, id).applied == view_of(world, leader).last;
        if (equal)
            break;
        world_turn(world);
    }
    const struct octo_node *first = world->cluster.nodes[1].node;
    for (octo_node_id id = 2; id <= NODES; id++) {
        cr_assert_eq(view_of(world, id).applied, view_of(world, 1).applied, "node %u", id);
        cr_assert_eq(octo_node_digest(world->cluster.nodes[id].node, &octo_machine_kv),
                     octo_node_digest(first, &octo_machine_kv));
    }
}

#endif
