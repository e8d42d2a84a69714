/* Entries that every node has stored are committed without a marker, and the marker takes its time.
 */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

/* `from` has all up to index in both log copies, and has marked up to `marked`. */
static void store(struct bench *bench, octo_node_id from, octo_index index, octo_index marked)
{
    bench_answer(bench, from, bench_view(bench).term,
                 (struct octo_append_response){
                     .granted = 1, .index = marked, .hint_index = index, .hint_term = index});
}

/* A command is written and synced here, and nothing more. */
static void store_here(struct bench *bench)
{
    bench_request(bench, 7, bench_view(bench).last + 1, 10);
    for (int operation = 0; operation < 2; operation++) {
        bench_disk(bench, OCTO_FILE_MAIN);
        bench_disk(bench, OCTO_FILE_RECOVERY);
    }
}

Test(stored, commits_when_all_have_it_and_not_before)
{
    struct bench *bench = bench_open(1, 5);

    bench_lead(bench);
    for (octo_node_id peer = 2; peer <= 5; peer++) {
        cr_assert_eq(bench_view(bench).commit, 0, "n%u may be the one that lacks it", peer);
        store(bench, peer, 1, 0);
    }
    cr_assert_eq(bench_view(bench).commit, 1);
    bench_free(bench);
}

/* Marked by some, and stored by all others: whoever has marked it has stored it. */
Test(stored, a_mark_counts_as_well)
{
    struct bench *bench = bench_open(1, 5);

    bench_lead(bench);
    bench_ack(bench, 2, 1, 1);
    for (octo_node_id peer = 3; peer <= 5; peer++) {
        cr_assert_eq(bench_view(bench).commit, 0);
        store(bench, peer, 1, 0);
    }
    cr_assert_eq(bench_view(bench).commit, 1);
    bench_free(bench);
}

/* Where commits do not wait for markers, a marker waits for the next entry and rides with it. Where
 * they do, it goes at once. */
Test(stored, markers_hurry_where_somebody_waits_for_them)
{
    struct bench *bench = bench_open(1, 3);

    bench_lead(bench);
    store(bench, 2, 1, 1);
    store_here(bench);
    cr_assert_gt(bench->disk->op_count, 0, "its marker");
    store(bench, 2, 2, 1);
    store(bench, 3, 2, 1);
    cr_assert_eq(bench_view(bench).commit, 2, "and nobody waited for that");
    bench_settle(bench);

    for (octo_index index = 3; index < 8; index++) {
        const octo_time_ns now = bench->now;
        store_here(bench);
        cr_assert_eq(bench->disk->op_count, 0);
        cr_assert_eq(bench_view(bench).durable, index - 1, "the marker rode with the entry");
        store(bench, 2, index, index - 1);
        store(bench, 3, index, index - 1);
        cr_assert_eq(bench_view(bench).commit, index);
        cr_assert_eq(bench->now, now);
    }

    /* Node 3 is gone. The first entry without it finds the marker put off, the next ones do not. */
    store_here(bench);
    cr_assert_eq(bench->disk->op_count, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).durable, 8);
    bench_ack(bench, 2, 1, 8);
    cr_assert_eq(bench_view(bench).commit, 8);
    store_here(bench);
    cr_assert_gt(bench->disk->op_count, 0);
    bench_free(bench);
}

/* A follower stores one entry. This returns true if it then writes the marker at once. */
static bool probes_at_once(struct bench *bench, octo_index commit)
{
    const octo_index last = bench_view(bench).last;

    bench_append(bench, &(struct bench_append){.from = 2,
                                               .term = 1,
                                               .prev_index = last,
                                               .prev_term = last != 0,
                                               .commit = commit,
                                               .terms = "1"});
    while (bench_disk(bench, OCTO_FILE_VOTE))
        continue;
    for (int operation = 0; operation < 2; operation++) {
        bench_disk(bench, OCTO_FILE_MAIN);
        bench_disk(bench, OCTO_FILE_RECOVERY);
    }
    const bool at_once = bench->disk->op_count > 0;
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).durable, last + 1);
    return at_once;
}

/* The leader's window holds one message, so the next entry waits for the acknowledgement. */
Test(stored, markers_hurry_while_a_follower_catches_up)
{
    struct bench *bench = bench_open(1, 3);

    (void)probes_at_once(bench, 1);
    cr_assert_not(probes_at_once(bench, 2), "the leader has no more committed entries");
    for (octo_index index = 3; index < 6; index++)
        cr_assert(probes_at_once(bench, 6));
    cr_assert_not(probes_at_once(bench, 6), "it has caught up");
    bench_free(bench);
}

/* A read at the follower may wait for the entries that the leader's full window holds back. */
Test(stored, a_heartbeat_that_shows_more_committed_entries_ends_the_delay)
{
    for (octo_index commit = 2; commit <= 3; commit++) {
        struct bench *bench = bench_open(1, 3);

        (void)probes_at_once(bench, 1);
        bench_append(bench, &(struct bench_append){2, 1, 1, 1, 2, "1"});
        for (int operation = 0; operation < 2; operation++) {
            bench_disk(bench, OCTO_FILE_MAIN);
            bench_disk(bench, OCTO_FILE_RECOVERY);
        }
        cr_assert_eq(bench->disk->op_count, 0);
        bench_append(bench, &(struct bench_append){2, 1, 2, 1, commit, ""});
        cr_assert_eq(bench->disk->op_count > 0, commit == 3);
        bench_free(bench);
    }
}

/* What was stored and not marked is there after a power loss. */
Test(stored, outlives_a_crash)
{
    struct bench *bench = bench_open(1, 3);
    struct octo_message response = {0};

    bench_append(bench, &(struct bench_append){.from = 2, .term = 1, .terms = "11"});
    while (bench_disk(bench, OCTO_FILE_VOTE))
        continue;
    while (response.append_response.hint_term < 2) {
        cr_assert_gt(bench->disk->op_count, 0);
        bench_disk(bench, OCTO_FILE_MAIN);
        bench_disk(bench, OCTO_FILE_RECOVERY);
        (void)bench_sent(bench, OCTO_MESSAGE_APPEND_RESPONSE, 2, &response);
    }
    cr_assert_eq(response.append_response.index, 0, "no marker yet");
    bench_crash(bench);
    cr_assert_eq(bench_view(bench).last, 2);
    bench_free(bench);
}
