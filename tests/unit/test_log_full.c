/* A follower whose memory is full of entries that are not committed. Its leader's no-op stands
 * behind them, and nothing is committed before that is here too. */
#include <criterion/criterion.h>

#include "kernel/wal/wal.h"
#include "tests/unit/raft_bench.h"

#define ENTRIES 64u
#define LIMIT   60u /* of them commands may take */

static struct bench *follower(uint32_t snapshot_entries, uint32_t keep)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.log_entries_max = ENTRIES;
    bench->config.snapshot_entries = snapshot_entries;
    bench->config.log_keep_entries = keep;
    bench_boot(bench);
    bench_settle(bench);
    return bench;
}

/* Node 2 sends the commands of term 1 up to `last`, and repeats a few times what is not taken. */
static void offer(struct bench *bench, octo_index last, octo_index commit)
{
    for (uint32_t refused = 0; refused < 4 && bench_view(bench).last < last;) {
        const octo_index before = bench_view(bench).last;
        bench_forget(bench);
        bench_append(bench, &(struct bench_append){2, 1, before, before > 0, commit, "1"});
        bench_settle(bench);
        refused = bench_view(bench).last == before ? refused + 1 : 0;
    }
}

/* Whatever the leader can hold: it has dropped no more than is committed. */
Test(log_full, takes_all_that_the_leader_holds)
{
    for (octo_index commit = 1; commit <= 45; commit++) {
        for (uint32_t keep = 0; keep <= 16; keep += 8) {
            struct bench *bench = follower(20, keep);
            offer(bench, commit + LIMIT, commit);
            cr_assert_eq(bench_view(bench).last, commit + LIMIT, "commit %lu, keep %u", commit,
                         keep);
            bench_free(bench);
        }
    }
}

/* It forgets what is committed when it restarts, before its snapshot counts; and is elected. */
Test(log_full, keeps_space_for_its_own_noop)
{
    struct bench *bench = follower(1000, 0);

    offer(bench, LIMIT, 0);
    for (octo_index last = LIMIT; last < ENTRIES; last++) {
        bench_append(bench, &(struct bench_append){2, 1, last, 1, 4, "1"});
        while (bench_disk(bench, OCTO_FILE_MAIN) || bench_disk(bench, OCTO_FILE_RECOVERY))
            continue;
    }
    bench_crash(bench);
    const octo_index last = bench_view(bench).last;
    bench_lead(bench);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    cr_assert_eq(bench_view(bench).last, last + 1);
    bench_free(bench);
}

/* ---- A pile of no-ops ------------------------------------------------------------------------ */

static void noops(struct bench *bench, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        bench_next_term(bench, (struct octo_entry){.kind = OCTO_ENTRY_NOOP});
}

static struct bench *stuck_leader(bool all_upgraded)
{
    struct bench *bench = follower(1000, 0);

    offer(bench, LIMIT, 0);
    noops(bench, ENTRIES - LIMIT);
    bench->config.all_upgraded = all_upgraded;
    bench->config.versions = !all_upgraded;
    bench->config.members_max = all_upgraded ? 0 : 3;
    bench_crash(bench);
    bench_lead(bench);
    return bench;
}

/* A member of an earlier release might campaign after losing the pile. */
Test(log_full, a_pile_waits_for_the_upgrade)
{
    for (uint32_t formats = OCTO_FORMATS_VERSIONS; formats <= OCTO_FORMATS_PILES; formats++) {
        struct bench *bench = stuck_leader(false);
        bench_ack(bench, 2, bench_view(bench).term, ENTRIES);
        bench_ack(bench, 3, bench_view(bench).term, ENTRIES);
        bench_formats(bench, 2, 1, OCTO_FORMATS_PILES);
        bench_formats(bench, 2, 2, OCTO_FORMATS_PILES);
        cr_assert_eq(bench_view(bench).commit, 0);
        bench_formats(bench, 3, 2, formats);
        cr_assert_eq(bench_view(bench).commit, formats == OCTO_FORMATS_PILES ? ENTRIES : 0);
        bench_free(bench);
    }
}

/* Node 3 reports the rule, and is downgraded before it takes the pile. */
Test(log_full, a_pile_needs_reports_from_after_its_acknowledgements)
{
    struct bench *bench = stuck_leader(false);

    bench_formats(bench, 2, 1, OCTO_FORMATS_PILES);
    bench_formats(bench, 3, 1, OCTO_FORMATS_PILES);
    bench_forget(bench);
    bench_ack(bench, 2, bench_view(bench).term, ENTRIES);
    bench_ack(bench, 3, bench_view(bench).term, ENTRIES);
    cr_assert_eq(bench_view(bench).commit, 0);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 3), 1);
    bench_formats(bench, 2, 2, OCTO_FORMATS_PILES);
    bench_formats(bench, 3, 2, OCTO_FORMATS_VERSIONS);
    cr_assert_eq(bench_view(bench).commit, 0);
    bench_free(bench);
}

/* Node 2 may be downgraded while the leader waits for node 3. */
Test(log_full, a_report_for_a_pile_expires)
{
    struct bench *bench = stuck_leader(false);

    bench_formats(bench, 2, 1, OCTO_FORMATS_PILES);
    bench_ack(bench, 2, bench_view(bench).term, ENTRIES);
    bench_ack(bench, 3, bench_view(bench).term, ENTRIES);
    bench_formats(bench, 2, 2, OCTO_FORMATS_PILES);
    bench->now += bench->config.election_timeout_ns + 1;
    bench_formats(bench, 3, 2, OCTO_FORMATS_PILES);
    bench_formats(bench, 3, 3, OCTO_FORMATS_PILES);
    cr_assert_eq(bench_view(bench).commit, 0);
    bench_formats(bench, 2, 3, OCTO_FORMATS_PILES);
    cr_assert_eq(bench_view(bench).commit, ENTRIES);
    bench_free(bench);
}

/* Node 3 may hold other entries of a later term, so a majority is not enough (figure 8). */
Test(log_full, commits_a_pile_that_all_members_hold)
{
    struct bench *bench = stuck_leader(true);
    const octo_term term = bench_view(bench).term;

    bench_ack(bench, 2, term, ENTRIES);
    cr_assert_eq(bench_view(bench).commit, 0);

    /* Its log is no bound for a node that has lost an unknown part of its own. */
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_FETCH_REQUEST,
                                            .from = 3,
                                            .term = term,
                                            .fetch_request = {.index = OCTO_WATERMARK_UNKNOWN}});
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_LOG_END, 3), 0);

    bench_ack(bench, 3, term, ENTRIES);
    cr_assert_eq(bench_view(bench).commit, ENTRIES);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).last, ENTRIES + 1);
    bench_ack(bench, 2, term, ENTRIES + 1);
    cr_assert_eq(bench_view(bench).commit, ENTRIES + 1);
    bench_free(bench);
}

/* A leader may have committed the pile without the node that the log removes. */
Test(log_full, a_pile_shuts_out_a_removed_node)
{
    for (uint32_t count = ENTRIES - LIMIT - 1; count <= ENTRIES - LIMIT; count++) {
        const struct octo_members_change removal = {.kind = OCTO_MEMBERS_REMOVE, .id = 3};
        struct bench *bench = bench_new(1, 3);
        struct octo_members first, joint, last;

        bench->config.log_entries_max = ENTRIES;
        bench->config.log_keep_entries = 0;
        bench->config.members_max = 3;
        bench_boot(bench);
        bench_settle(bench);
        octo_members_first(&first, 3);
        cr_assert_eq(octo_members_change(&first, &removal, 3, &joint), OCTO_ERR_OK);
        octo_members_finish(&joint, &last);
        bench_members(bench, &last);
        noops(bench, count);
        bench_vote_request(bench, 3, 100, 1, 99);
        cr_assert_eq(bench_view(bench).vote, count < ENTRIES - LIMIT ? 3 : 0);
        bench_free(bench);
    }
}
