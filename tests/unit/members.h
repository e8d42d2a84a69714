/* A cluster of whole nodes over disks in memory, one thing at a time: for tests of what nodes do
 * together. */
#ifndef OCTO_TESTS_MEMBERS_H
#define OCTO_TESTS_MEMBERS_H

#include "kernel/kernel.h"
#include "snapshot_disk.h"

#include <criterion/criterion.h>

#ifndef NODES
#define NODES 3u
#endif
#define PACKETS 4096u
#define OPS     64u
#define TURNS   200000u

struct packet {
    octo_node_id from;
    octo_node_id to;
    uint32_t size;
    uint8_t *bytes;
};

struct member {
    struct octo_config config;
    void *block;
    struct octo_node *node;
    struct octo_effects effects;
    struct snapdisk *disk;
    struct octo_disk_op ops[OPS];
    uint32_t op_count;
    octo_time_ns deadline;
    bool up;
    bool away;     /* nothing reaches it, nothing comes from it */
    uint64_t dies; /* after so many operations of its disk; 0: never */
    bool may_halt;
    enum octo_err halted; /* why it did */
};

struct world {
    struct member members[NODES + 1];
    struct packet packets[PACKETS];
    uint32_t first;
    uint32_t count;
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
    struct member *member = &world->members[id];
    const size_t bytes = octo_node_bytes(&member->config);
    struct octo_event event = {.kind = OCTO_EVENT_BOOT, .boot = {.seed = id, .format = format}};

    free(member->block); /* what it remembers is on its disk */
    free(member->effects.items);
    free(member->effects.bytes);
    octo_effects_limits(&member->config, &member->effects.capacity,
                        &member->effects.bytes_capacity);
    member->effects.items = calloc(member->effects.capacity, sizeof *member->effects.items);
    member->effects.bytes = malloc(member->effects.bytes_capacity);
    member->block = aligned_alloc(64, bytes);
    memset(member->block, 0xa5, bytes);
    cr_assert_eq(octo_node_init(member->block, bytes, &member->config, &member->node), OCTO_ERR_OK);
    member->op_count = 0;
    member->up = true;
    member_step(world, id, &event);
}

static struct world *world_make(uint32_t chunk_bytes)
{
    struct world *world = calloc(1, sizeof *world);

    world->now = OCTO_SECOND;
    for (octo_node_id id = 1; id <= NODES; id++) {
        struct member *member = &world->members[id];
        struct octo_config *config = &member->config;
        octo_config_small(config, 3, id, NODES, 200);
        config->segment_bytes = 16384;
        config->snapshot_entries = 20;
        config->log_keep_entries = 4;
        config->snapshot_chunk_bytes = chunk_bytes;
        config->snapshot_reserve_bytes = 4096;
        config->machine_memory_bytes = 32768;
        config->sessions_max = 8;
        member->disk = snapdisk_make();
        member->effects.machine = &octo_machine_kv;
        member->deadline = OCTO_NEVER;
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
    for (uint32_t i = 0; i < world->count; i++)
        free(world->packets[(world->first + i) % PACKETS].bytes);
    for (octo_node_id id = 1; id <= NODES; id++) {
        struct member *member = &world->members[id];
        free(member->block);
        free(member->effects.items);
        free(member->effects.bytes);
        snapdisk_free(member->disk);
    }
    free(world);
}

static void packet_send(struct world *world, octo_node_id from, const struct octo_effect *effect)
{
    const octo_node_id to = octo_slot(effect->send.to);

    if (world->count == PACKETS || world->members[from].away || world->members[to].away)
        return;
    struct packet *packet = &world->packets[(world->first + world->count++) % PACKETS];
    *packet = (struct packet){from, to, effect->send.size, malloc(effect->send.size)};
    memcpy(packet->bytes, effect->send.bytes, effect->send.size);
}

static void member_step(struct world *world, octo_node_id id, struct octo_event *event)
{
    struct member *member = &world->members[id];

    if (!member->up)
        return;
    event->now = world->now;
    event->wall = world->wall != 0 ? world->wall + world->now : 0;
    octo_node_step(member->node, event, &member->effects);
    octo_node_check(member->node);
    member->deadline = member->effects.deadline;
    for (uint32_t i = 0; i < member->effects.count; i++) {
        const struct octo_effect *effect = &member->effects.items[i];
        if (effect->kind == OCTO_EFFECT_HALT) {
            cr_assert(member->may_halt, "node %u halts: %s", id,
                      octo_err_text(effect->halt.reason));
            member->halted = effect->halt.reason;
            member->up = false;
            member->op_count = 0;
            return;
        }
        if (effect->kind == OCTO_EFFECT_SEND)
            packet_send(world, id, effect);
        if (effect->kind == OCTO_EFFECT_DISK)
            member->ops[member->op_count++] = effect->disk;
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
    const struct octo_disk_op op = member->ops[0];

    member->op_count--;
    memmove(&member->ops[0], &member->ops[1], member->op_count * sizeof op);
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
    struct packet packet = world->packets[world->first];
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE};

    world->first = (world->first + 1) % PACKETS;
    world->count--;
    event.message.bytes = packet.bytes;
    event.message.size = packet.size;
    if (!world->members[packet.to].away)
        member_step(world, packet.to, &event);
    free(packet.bytes);
}

/* One thing happens: an operation or a packet if there is any, else the next deadline comes. */
static void world_turn(struct world *world)
{
    octo_time_ns next = OCTO_NEVER;
    octo_node_id who = 0;

    world->now += 1000;
    for (octo_node_id id = 1; id <= NODES; id++) {
        const struct member *member = &world->members[id];
        if (member->deadline < next) {
            next = member->deadline;
            who = id;
        }
    }
    if (next <= world->now) { /* time does not wait for a busy network */
        struct octo_event event = {.kind = OCTO_EVENT_TIMER};
        member_step(world, who, &event);
        return;
    }
    for (octo_node_id id = 1; id <= NODES; id++) {
        if (world->members[id].op_count > 0) {
            disk_turn(world, id);
            return;
        }
    }
    if (world->count > 0)
        packet_turn(world);
    else
        world->now = next;
}

static struct octo_node_view view_of(const struct world *world, octo_node_id id)
{
    struct octo_node_view view;

    octo_node_look(world->members[id].node, &view);
    return view;
}

static octo_node_id leader_of(const struct world *world)
{
    octo_node_id leader = 0;
    octo_term term = 0;

    for (octo_node_id id = 1; id <= NODES; id++) {
        const struct octo_node_view view = view_of(world, id);
        if (world->members[id].up && !world->members[id].away && view.role == OCTO_ROLE_LEADER &&
            view.term > term) {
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

static void caught_up_await(struct world *world)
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
    const struct octo_node *first = world->members[1].node;
    for (octo_node_id id = 2; id <= NODES; id++) {
        cr_assert_eq(view_of(world, id).applied, view_of(world, 1).applied, "node %u", id);
        cr_assert_eq(octo_node_digest(world->members[id].node, &octo_machine_kv),
                     octo_node_digest(first, &octo_machine_kv));
    }
}

#endif
