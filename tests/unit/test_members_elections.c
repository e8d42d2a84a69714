/* These are elections among nodes that disagree about the membership. */
#include <criterion/criterion.h>

#include "tests/unit/raft_bench.h"

/* Node 1 does not know that its removal is committed, and is elected while node 3 is being removed.
 * It cannot append before it has learned the clocks. */
Test(members_elections, a_leader_that_is_in_neither_half_does_not_wait_to_end_the_change)
{
    struct octo_members_change removal = {.kind = OCTO_MEMBERS_REMOVE, .id = 1};
    struct bench *bench = bench_new(1, 3);
    struct octo_members members, joint;

    bench->config.members_max = 3;
    bench->wall = OCTO_SECOND;
    bench_boot(bench);
    bench_settle(bench);
    octo_members_first(&members, 3);
    cr_assert_eq(octo_members_change(&members, &removal, 3, &joint), OCTO_ERR_OK);
    bench_members(bench, &joint);
    octo_members_finish(&joint, &members);
    bench_members(bench, &members);
    removal.id = 3;
    cr_assert_eq(octo_members_change(&members, &removal, 3, &joint), OCTO_ERR_OK);
    bench_members(bench, &joint);
    bench_lead(bench);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    for (octo_node_id id = 2; id <= 3; id++)
        bench_ack(bench, id, bench_view(bench).term, 4);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).applied, 4);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_BEGUN), 1);
    bench_free(bench);
}

/* Node 3 holds a promotion of node 1 that a later leader has replaced, and needs its vote. */
Test(members_elections, a_learner_stands_if_its_log_keeps_blocking_a_candidate)
{
    const struct octo_members_change demotion = {.kind = OCTO_MEMBERS_DEMOTE, .id = 1};

    for (uint32_t refusals = 3; refusals <= 4; refusals++) {
        struct bench *bench = bench_new(1, 3);
        struct octo_members members, joint;

        bench->config.members_max = 3;
        bench_boot(bench);
        bench_settle(bench);
        octo_members_first(&members, 3);
        cr_assert_eq(octo_members_change(&members, &demotion, 3, &joint), OCTO_ERR_OK);
        bench_members(bench, &joint);
        octo_members_finish(&joint, &members);
        bench_members(bench, &members);
        bench_append(bench, &(struct bench_append){2, 3, 2, 2, 2, "3"});
        bench_settle(bench);
        cr_assert_eq(bench_view(bench).applied, 2);
        for (uint32_t i = 0; i < refusals; i++) {
            bench_vote_request(bench, 3, 4 + i, 3, 2);
            bench_settle(bench);
        }
        bench_timer(bench);
        cr_assert_eq(bench_view(bench).role != OCTO_ROLE_FOLLOWER, refusals == 4);
        bench_free(bench);
    }
}
