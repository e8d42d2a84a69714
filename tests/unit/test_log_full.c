/* A follower whose memory is full of entries that are not committed. Its leader's no-op stands
 * behind them, and nothing is committed before that is here too. */
#include <criterion/criterion.h>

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
Test(log_full, keeps_room_for_its_own_noop)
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
