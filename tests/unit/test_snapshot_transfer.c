/* Snapshots from node to node, on disks that fail, with chunks that are lost, doubled or garbled.
 */
#include "snapshot_node.h"

struct pair {
    struct snapdisk *disks[2];
    struct node *leader;
    struct node *follower;
};

static struct pair pair_new(void)
{
    struct pair pair = {.disks = {snapdisk_make(), snapdisk_make()}};

    reference_make();
    pair.leader = node_new(pair.disks[0]);
    pair.follower = node_new(pair.disks[1]);
    node_boot(pair.leader);
    node_boot(pair.follower);
    cr_assert(node_ready(pair.leader));
    node_work(pair.leader, NO_LIMIT);
    while (node_turn(pair.leader))
        ;
    return pair;
}

static void pair_free(struct pair *pair)
{
    node_free(pair->leader);
    node_free(pair->follower);
    snapdisk_free(pair->disks[0]);
    snapdisk_free(pair->disks[1]);
}

/* How a leader sends. */
enum sends {
    SENDS_SINGLY = 0,  /* the first chunk that is missing */
    SENDS_GARBLED = 1, /* likewise, and some of the first ones are damaged */
    SENDS_FREELY = 2,  /* any of those that there is room for */
};

/* The leader reads a chunk at this offset, at most so many bytes. */
static void chunk_read(struct node *leader, uint64_t offset, uint64_t most)
{
    const struct octo_snapshot_file *newest = octo_snapshots_newest(leader->snapshots);
    struct octo_step step = step_begin(leader);

    octo_snapshots_fetch(leader->snapshots, &step, 2, newest->position.index, offset, most);
    step_end(leader, &step);
    while (node_turn(leader) && !leader->chunk_there)
        ;
}

static void chunk_ask(struct node *leader, const struct node *follower, enum sends sends,
                      uint64_t *random)
{
    const struct octo_snapshot_file *newest = octo_snapshots_newest(leader->snapshots);

    const struct octo_snapshot_progress progress = octo_snapshots_progress(
        follower->snapshots, follower->now, newest->position.index, newest->content);
    if (sends != SENDS_FREELY) {
        chunk_read(leader, progress.offset, UINT32_MAX);
        return;
    }
    const bool begun = progress.offset > 0;
    const uint64_t end = octo_min_u64(progress.offset + progress.space, newest->bytes);
    const uint64_t at =
        progress.offset +
        (begun && end > progress.offset ? draw_below(random, end - progress.offset) : 0);
    chunk_read(leader, at, begun ? 1 + draw_below(random, 600) : 600);
}

/* What the follower has room for arrives, now and then twice. */
static void transfer(struct node *leader, struct node *follower, uint64_t limit, enum sends sends)
{
    uint64_t random = 1;

    for (uint32_t i = 0; i < 6000 && lit(follower, limit) && follower->saved < leader->saved; i++) {
        chunk_ask(leader, follower, sends, &random);
        for (uint32_t copy = 0; leader->chunk_there && copy < 1 + draw_below(&random, 2); copy++) {
            struct octo_snapshot_chunk chunk = leader->chunk;
            chunk.peer = 1;
            if (sends == SENDS_GARBLED && i < 12 && draw_below(&random, 2) == 0 && chunk.offset > 0)
                leader->chunk_bytes[0] ^= 1;
            struct octo_step step = step_begin(follower);
            cr_assert_eq(octo_snapshots_receive(follower->snapshots, &step, &chunk), OCTO_ERR_OK);
            step_end(follower, &step);
        }
        for (uint32_t turn = 0; turn < 30 && node_turn(follower); turn++) {
            if (octo_snapshots_stage(follower->snapshots) == OCTO_SNAPSHOTS_FAILED)
                return;
            if (sends == SENDS_FREELY && draw_below(&random, 4) == 0)
                break; /* the next one is there before that is written */
        }
        follower->now += follower->config.disk_retry_ns;
    }
}

static void sent_and_installed(enum sends sends)
{
    struct pair pair = pair_new();

    cr_assert(node_ready(pair.follower));
    transfer(pair.leader, pair.follower, NO_LIMIT, sends);
    cr_assert_eq(pair.follower->saved, pair.leader->saved);
    cr_assert_eq(pair.follower->applied, pair.leader->saved);
    cr_assert_eq(pair.follower->probes[OCTO_MARK_SNAPSHOT_INSTALLED], 1);
    cr_assert_eq(pair.follower->probes[OCTO_MARK_SNAPSHOT_FAILED], 0);
    cr_assert_eq(octo_snapshots_newest(pair.follower->snapshots)->bytes,
                 octo_snapshots_newest(pair.leader->snapshots)->bytes);
    while (node_turn(pair.follower)) /* it makes a spare */
        ;
    /* And goes on, as the leader does: same entries, same bytes. */
    pair.leader->saved = pair.follower->saved = 20;
    for (uint32_t i = 0; i < 10; i++)
        node_apply(pair.follower);
    cr_assert_eq(state_digest(pair.follower), digests[pair.follower->applied]);
    pair_free(&pair);
}

Test(snapshot_transfer, one_chunk_at_a_time)
{
    sent_and_installed(SENDS_SINGLY);
}

Test(snapshot_transfer, in_any_order)
{
    sent_and_installed(SENDS_FREELY);
}

/* Half of it came from another leader, which had the same file, or one of another content. */
Test(snapshot_transfer, gone_on_with_by_another_leader)
{
    for (uint32_t other = 0; other < 2; other++) {
        struct pair pair = pair_new();
        cr_assert(node_ready(pair.follower));
        const struct octo_snapshot_file *newest = octo_snapshots_newest(pair.leader->snapshots);
        struct octo_snapshot_progress progress = {.offset = 0};
        while (progress.offset < newest->bytes / 2) {
            chunk_read(pair.leader, progress.offset, 512);
            struct octo_snapshot_chunk chunk = pair.leader->chunk;
            chunk.peer = 3;
            chunk.content += other;
            struct octo_step step = step_begin(pair.follower);
            cr_assert_eq(octo_snapshots_receive(pair.follower->snapshots, &step, &chunk),
                         OCTO_ERR_OK);
            step_end(pair.follower, &step);
            while (node_turn(pair.follower))
                ;
            progress = octo_snapshots_progress(pair.follower->snapshots, pair.follower->now,
                                               newest->position.index, newest->content);
        }
        cr_assert_eq(progress.content, newest->content + other);
        if (other == 1) { /* the first chunk of this one is the end of that one */
            chunk_read(pair.leader, 0, UINT32_MAX);
            struct octo_snapshot_chunk chunk = pair.leader->chunk;
            chunk.peer = 1;
            struct octo_step step = step_begin(pair.follower);
            cr_assert_eq(octo_snapshots_receive(pair.follower->snapshots, &step, &chunk),
                         OCTO_ERR_OK);
            step_end(pair.follower, &step);
            progress = octo_snapshots_progress(pair.follower->snapshots, pair.follower->now,
                                               newest->position.index, newest->content);
            cr_assert_eq(progress.content, newest->content);
            cr_assert_eq(progress.offset, chunk.size);
        }
        transfer(pair.leader, pair.follower, NO_LIMIT, SENDS_FREELY);
        cr_assert_eq(pair.follower->saved, pair.leader->saved);
        cr_assert_eq(pair.follower->probes[OCTO_MARK_SNAPSHOT_FAILED], 0);
        pair_free(&pair);
    }
}

Test(snapshot_transfer, not_restored_over_a_newer_state)
{
    struct pair pair = pair_new();

    cr_assert(node_ready(pair.follower));
    while (pair.follower->applied < ENTRIES)
        node_apply(pair.follower);
    transfer(pair.leader, pair.follower, NO_LIMIT, SENDS_FREELY);
    cr_assert_eq(pair.follower->saved, pair.leader->saved);
    cr_assert_eq(pair.follower->applied, ENTRIES);
    cr_assert_eq(state_digest(pair.follower), digests[ENTRIES]);
    cr_assert_eq(pair.follower->probes[OCTO_MARK_SNAPSHOT_INSTALLED], 0);
    pair_free(&pair);
}

Test(snapshot_transfer, garbled_chunks_are_not_installed)
{
    struct pair pair = pair_new();

    cr_assert(node_ready(pair.follower));
    transfer(pair.leader, pair.follower, NO_LIMIT, SENDS_GARBLED);
    cr_assert_eq(pair.follower->saved, pair.leader->saved);
    cr_assert_gt(pair.follower->probes[OCTO_MARK_SNAPSHOT_FAILED], 0);
    cr_assert_eq(state_digest(pair.follower), digests[pair.follower->applied]);
    pair_free(&pair);
}

/* Its leader is gone, and the next one has no need to send any: the node takes its own again. */
Test(snapshot_transfer, nobody_goes_on_with_one)
{
    struct pair pair = pair_new();
    struct node *node = pair.follower;

    cr_assert(node_ready(node));
    transfer(pair.leader, node, node->disk->operations + 6, false);
    while (node->pending_count > 0)
        node_turn(node);
    cr_assert_eq(node->saved, 0);
    cr_assert_not(octo_snapshots_idle(node->snapshots, node->now));
    node->now += 5 * node->config.election_timeout_ns;
    node_work(node, NO_LIMIT);
    cr_assert_geq(node->saved, 10 * ROUNDS);
    pair_free(&pair);
}

Test(snapshot_transfer, reception_under_every_failure_and_crash)
{
    for (uint64_t at = 1; at < 60; at++) {
        for (uint32_t fault = SNAPDISK_WORKS; fault < SNAPDISK_FAULTS; fault++) {
            struct pair pair = pair_new();
            uint64_t random = at;
            const bool dies = at % 2 == 0;
            pair.disks[1]->fail_at = at;
            pair.disks[1]->fault = (enum snapdisk_fault)fault;
            cr_assert(node_ready(pair.follower));
            transfer(pair.leader, pair.follower, dies ? at + fault : NO_LIMIT,
                     at % 3 == 0 ? SENDS_SINGLY : SENDS_FREELY);
            /* A lie told while it is restored is believed a second time by nobody. */
            if (!dies && octo_snapshots_stage(pair.follower->snapshots) == OCTO_SNAPSHOTS_READY)
                cr_assert_eq(pair.follower->saved, pair.leader->saved, "%lu %u", (unsigned long)at,
                             fault);
            const octo_index saved = pair.follower->saved;
            node_free(pair.follower);
            snapdisk_crash(pair.disks[1], &random);
            reboot_check(pair.disks[1], saved, "reception", at, fault);
            pair.follower = node_new(pair.disks[1]);
            pair_free(&pair);
        }
    }
}

Test(snapshot_transfer, hostile_chunks)
{
    struct pair pair = pair_new();
    struct node *node = pair.follower;
    uint8_t bytes[1024];
    uint64_t random = 9;

    cr_assert(node_ready(node));
    for (uint32_t i = 0; i < 500; i++) {
        struct octo_step step = step_begin(node);
        draw_bytes(&random, bytes, sizeof bytes);
        const struct octo_snapshot_header header = {.position =
                                                        position_of(1 + draw_below(&random, 3)),
                                                    .machine_version = draw_below(&random, 3)};
        if (draw_below(&random, 2) == 0)
            octo_snapshot_header_encode(bytes, node->config.cluster_id, &header);
        const struct octo_snapshot_chunk chunk = {.peer = draw_below(&random, 3),
                                                  .position = position_of(draw_below(&random, 4)),
                                                  .offset = draw_below(&random, 3) * 512,
                                                  .bytes = bytes,
                                                  .size = draw_below(&random, 1025),
                                                  .last = draw_below(&random, 4) == 0,
                                                  .content = draw_below(&random, 3),
                                                  .file_bytes = 512 + draw_below(&random, 3000)};
        const enum octo_err err = octo_snapshots_receive(node->snapshots, &step, &chunk);
        (void)err;
        step_end(node, &step);
        node_turn(node);
        cr_assert_eq(octo_snapshots_stage(node->snapshots), OCTO_SNAPSHOTS_READY);
        cr_assert_eq(state_digest(node), digests[0]);
    }
    cr_assert_eq(node->saved, 0);
    pair_free(&pair);
}
