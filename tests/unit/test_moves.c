/* A leader changes a member's metadata only if all members can follow. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

#define NEW OCTO_FORMATS_MOVES
#define OLD OCTO_FORMATS_PILES

/* Node 1 leads five nodes, of which 3 and 4 have reported these levels, or nothing for 0. */
static struct bench *leader(uint32_t third, uint32_t fourth)
{
    struct bench *bench = bench_new(1, 5);
    const uint32_t levels[] = {NEW, third, fourth, NEW};

    bench->config.members_max = 5;
    bench->config.versions = bench->config.defers_upgrade = true;
    bench_boot(bench);
    bench_settle(bench);
    bench_lead(bench);
    for (octo_node_id id = 2; id <= 5; id++) {
        if (levels[id - 2] == 0)
            continue;
        bench_formats(bench, id, 1, levels[id - 2]);
        bench_ack(bench, id, 1, bench_view(bench).last);
    }
    bench_settle(bench);
    bench_forget(bench);
    return bench;
}

/* Node 3 is moved, while nodes 2 to 5 answer with these levels. Returns the kernel's result. */
static struct octo_effect move(struct bench *bench, const uint32_t levels[4], bool force)
{
    const struct octo_members_change change = {.kind = OCTO_MEMBERS_MOVE,
                                               .id = 3,
                                               .about = (const uint8_t *)"there",
                                               .about_size = 5,
                                               .check = force ? OCTO_MEMBERS_CHECK_NONE
                                                              : OCTO_MEMBERS_CHECK_PROBE};
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS, .members = {9, &change}};
    struct octo_message request;

    bench_step(bench, &event);
    for (uint32_t turn = 0; turn < 30; turn++) {
        for (octo_node_id id = 2; id <= 5; id++) {
            if (levels[id - 2] == 0)
                continue;
            if (bench_sent(bench, OCTO_MESSAGE_CONFIRM_REQUEST, id, &request) > 0)
                bench_formats(bench, id, request.confirm_request.round, levels[id - 2]);
            bench_ack(bench, id, 1, bench_view(bench).last);
        }
        bench_timer(bench);
        bench_settle(bench);
    }
    for (uint32_t i = 0; i < bench->all_count; i++) {
        if (bench->all[i].kind == OCTO_EFFECT_MEMBERS)
            return bench->all[i];
    }
    cr_assert_fail("no result");
    return (struct octo_effect){.kind = OCTO_EFFECT_MEMBERS};
}

/* Two voters that miss the move are a majority of five with a copy of node 3. */
Test(moves, need_the_voters_that_could_join_a_copy)
{
    for (uint32_t force = 0; force <= 1; force++) {
        struct bench *bench = leader(NEW, NEW);
        const struct octo_effect result = move(bench, (uint32_t[]){NEW, NEW, 0, 0}, force);
        cr_assert_eq(result.members.status, force ? OCTO_ERR_OK : OCTO_ERR_NOT_CONNECTED);
        cr_assert_eq(result.members.nodes, force ? 0 : 1u << 4 | 1u << 5);
        bench_free(bench);
    }
}

Test(moves, wait_for_the_last_member)
{
    static const struct {
        uint32_t before[2], answers[2]; /* of nodes 3 and 4 */
        bool force;
        enum octo_err status;
        uint32_t nodes;
    } rows[] = {
        {{NEW, NEW}, {NEW, NEW}, false, OCTO_ERR_OK, 0},
        {{OLD, OLD}, {NEW, NEW}, false, OCTO_ERR_OK, 0},                /* They were upgraded. */
        {{NEW, NEW}, {NEW, OLD}, false, OCTO_ERR_OLD_RELEASE, 1u << 4}, /* It was rolled back. */
        {{NEW, NEW}, {NEW, OLD}, true, OCTO_ERR_OLD_RELEASE, 1u << 4},
        {{OLD, NEW}, {OLD, NEW}, false, OCTO_ERR_OLD_RELEASE, 1u << 3},
        {{NEW, NEW}, {0, 0}, false, OCTO_ERR_OK, 0},
        {{0, NEW}, {0, NEW}, false, OCTO_ERR_OK, 0}, /* It had left before this term. */
        {{OLD, NEW}, {0, NEW}, false, OCTO_ERR_NOT_CONNECTED, 1u << 3},
        {{NEW, 0}, {NEW, 0}, false, OCTO_ERR_NOT_CONNECTED, 1u << 4},
        {{NEW, 0}, {NEW, 0}, true, OCTO_ERR_OK, 0},
    };

    for (uint32_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bench *bench = leader(rows[i].before[0], rows[i].before[1]);
        const struct octo_effect result = move(
            bench, (uint32_t[]){NEW, rows[i].answers[0], rows[i].answers[1], NEW}, rows[i].force);
        struct octo_members members;
        cr_assert_eq(result.members.status, rows[i].status, "row %u: %s", i,
                     octo_err_text(result.members.status));
        cr_assert_eq(result.members.nodes, rows[i].nodes, "row %u", i);
        octo_node_members(bench->node, &members);
        cr_assert_eq(members.items[2].about_size, rows[i].status == OCTO_ERR_OK ? 5 : 0, "row %u",
                     i);
        cr_assert_eq(members.voters, 0x3e);
        bench_free(bench);
    }
}
