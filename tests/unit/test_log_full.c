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

/* ---- A pile of no-ops ------------------------------------------------------------------------ */

/* Node 2 leads the next term, and appends this entry without committing anything. */
static void next_term(struct bench *bench, struct octo_entry entry)
{
    const struct octo_node_view view = bench_view(bench);
    uint8_t bytes[256];
    struct octo_entry last = {.term = 0};

    (void)octo_node_entry(bench->node, view.last, &last);
    entry.term = view.term + 1;
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_APPEND_REQUEST,
                          .from = 2,
                          .term = entry.term,
                          .append_request = {view.last, last.term, .entry_count = 1},
                          .entries = bytes,
                          .entries_bytes = octo_entry_encode(&entry, bytes, sizeof bytes)});
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).last, view.last + 1);
}

static void members_append(struct bench *bench, const struct octo_members *members)
{
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX];

    next_term(bench, (struct octo_entry){.kind = OCTO_ENTRY_MEMBERS,
                                         .command = bytes,
                                         .size = octo_members_encode(members, bytes)});
}

static void noops(struct bench *bench, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        next_term(bench, (struct octo_entry){.kind = OCTO_ENTRY_NOOP});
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

static void formats_report(struct bench *bench, octo_node_id from, uint64_t round, uint32_t formats)
{
    bench_tell(bench,
               (struct octo_message){.type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                                     .from = from,
                                     .term = bench_view(bench).term,
                                     .confirm_response = {.round = round, .formats = formats}});
}

/* A member of an earlier release might campaign after losing the pile. */
Test(log_full, a_pile_waits_for_the_upgrade)
{
    for (uint32_t formats = OCTO_FORMATS_VERSIONS; formats <= OCTO_FORMATS_PILES; formats++) {
        struct bench *bench = stuck_leader(false);
        bench_ack(bench, 2, bench_view(bench).term, ENTRIES);
        bench_ack(bench, 3, bench_view(bench).term, ENTRIES);
        formats_report(bench, 2, 1, OCTO_FORMATS_PILES);
        cr_assert_eq(bench_view(bench).commit, 0);
        formats_report(bench, 3, 1, formats);
        cr_assert_eq(bench_view(bench).commit, formats == OCTO_FORMATS_PILES ? ENTRIES : 0);
        bench_free(bench);
    }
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
                                            .fetch_request = {.index = OCTO_FLOOR_UNKNOWN}});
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
        members_append(bench, &last);
        noops(bench, count);
        bench_vote_request(bench, 3, 100, 1, 99);
        cr_assert_eq(bench_view(bench).vote, count < ENTRIES - LIMIT ? 3 : 0);
        bench_free(bench);
    }
}

/* Node 1 does not know that its removal is committed, and is elected while node 3 is being removed.
 * It cannot append before it has learned the clocks. */
Test(log_full, a_leader_that_is_in_neither_half_does_not_wait_to_end_the_change)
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
    members_append(bench, &joint);
    octo_members_finish(&joint, &members);
    members_append(bench, &members);
    removal.id = 3;
    cr_assert_eq(octo_members_change(&members, &removal, 3, &joint), OCTO_ERR_OK);
    members_append(bench, &joint);
    bench_lead(bench);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    for (octo_node_id id = 2; id <= 3; id++)
        bench_ack(bench, id, bench_view(bench).term, 4);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).applied, 4);
    cr_assert_eq(bench_mark(bench, OCTO_MARK_TRANSFER_BEGUN), 1);
    bench_free(bench);
}

/* Node 3 holds a promotion of node 1 that a later leader has replaced, and needs its vote. */
Test(log_full, a_learner_stands_if_its_log_keeps_blocking_a_candidate)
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
        members_append(bench, &joint);
        octo_members_finish(&joint, &members);
        members_append(bench, &members);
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

/* ---- A follower that the log has left behind ------------------------------------------------- */

/* A leader whose log begins after 10. Node 3 has acknowledged nothing. */
static struct bench *compacted(void)
{
    struct bench *bench = follower(10, 0);

    bench_lead(bench);
    for (uint64_t sequence = 1; sequence <= 15; sequence++) {
        bench_request(bench, 1, sequence, 8);
        bench_settle(bench);
        bench_ack(bench, 2, 1, bench_view(bench).last);
        bench_settle(bench);
    }
    cr_assert_eq(bench_view(bench).base, 10);
    return bench;
}

/* Only what precedes the base is taken on trust: the term of the base itself is known. */
Test(log_full, the_consistency_check_reaches_back_to_the_base)
{
    for (octo_index prev = 9; prev <= 11; prev++) {
        for (octo_term term = 1; term <= 2; term++) {
            struct bench *bench = compacted();
            bench_append(bench, &(struct bench_append){
                                    .from = 2, .term = 2, .prev_index = prev, .prev_term = term});
            bench_settle(bench);
            cr_assert_eq(bench_mark(bench, OCTO_MARK_APPEND_REJECTED), prev >= 10 && term != 1,
                         "index %lu, term %lu", prev, term);
            bench_free(bench);
        }
    }
}

/* Node 3 answers `request`, and the result is the number of chunks that it is sent then. */
static uint32_t chunks_after(struct bench *bench, struct octo_message *request, uint64_t offset,
                             uint64_t ahead)
{
    bench_forget(bench);
    bench_tell(bench,
               (struct octo_message){.type = OCTO_MESSAGE_CHUNK_RESPONSE,
                                     .from = 3,
                                     .term = 1,
                                     .chunk_response = {.index = request->chunk_request.index,
                                                        .content = request->chunk_request.content,
                                                        .offset = offset,
                                                        .ahead = ahead,
                                                        .room = 65536,
                                                        .round = request->chunk_request.round}});
    bench_settle(bench);
    return bench_sent(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3, request);
}

Test(log_full, a_gap_in_a_snapshot_is_sent_again_at_once_and_then_once_a_round)
{
    struct bench *bench = compacted();
    struct octo_message request;

    formats_report(bench, 3, 1, OCTO_FORMATS_VERSIONS);
    bench_settle(bench);
    cr_assert_gt(bench_sent(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3, &request), 0);
    cr_assert_eq(chunks_after(bench, &request, 0, 0), 1);
    (void)chunks_after(bench, &request, 16, 16);
    for (uint32_t round = 0; round < 2; round++) {
        cr_assert_eq(chunks_after(bench, &request, 16, 48), 1);
        cr_assert_eq(request.chunk_request.offset, 16);
        cr_assert_eq(request.bytes_size, 32);
        cr_assert_eq(chunks_after(bench, &request, 16, 48), 0);
        while (bench_sent(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3, &request) == 0)
            bench_timer(bench);
    }
    bench_free(bench);
}

/* A new transfer would be of a newer snapshot, and the log after this one would be dropped. */
Test(log_full, an_old_installation_does_not_restart_a_transfer)
{
    struct bench *bench = compacted();

    formats_report(bench, 3, 1, 1);
    bench_settle(bench);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_SNAPSHOT_REQUEST, 3), 1);
    bench_forget(bench);
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
                                            .from = 3,
                                            .term = 1,
                                            .snapshot_response = {.index = 5, .installed = 1}});
    bench_settle(bench);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_SNAPSHOT_REQUEST, 3), 0);
    bench_free(bench);
}

/* Node 3 reports that it has the snapshot up to `offset`, as nodes of the first release do. */
static void offset_report(struct bench *bench, uint64_t round, uint64_t offset)
{
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
                          .from = 3,
                          .term = 1,
                          .snapshot_response = {.index = 10, .offset = offset, .round = round}});
    bench_settle(bench);
}

/* Node 3 gets the whole file in one snapshot request, and reports it. */
static struct bench *file_sent(struct octo_message *request)
{
    struct bench *bench = compacted();

    formats_report(bench, 3, 1, 1);
    bench_settle(bench);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_SNAPSHOT_REQUEST, 3, request), 1);
    cr_assert(request->snapshot_request.last);
    offset_report(bench, request->snapshot_request.round, request->bytes_size);
    return bench;
}

Test(log_full, only_a_later_round_shows_that_a_follower_has_rejected_the_file)
{
    for (uint64_t later = 0; later <= 1; later++) {
        struct octo_message request;
        struct bench *bench = file_sent(&request);

        offset_report(bench, request.snapshot_request.round + later, 0);
        offset_report(bench, request.snapshot_request.round + later, request.bytes_size);
        cr_assert_eq(bench_mark(bench, OCTO_MARK_SNAPSHOT_DOUBTED), later);
        bench_free(bench);
    }
}

Test(log_full, a_file_that_is_reported_in_both_protocols_was_received_once)
{
    struct octo_message request;

    bench_free(file_sent(&request));
    const uint64_t bytes = request.bytes_size;
    struct bench *bench = compacted(); /* Node 3 has not reported its formats yet. */
    offset_report(bench, request.snapshot_request.round, bytes);
    formats_report(bench, 3, 1, OCTO_FORMATS_VERSIONS);
    bench_settle(bench);
    cr_assert_gt(bench_sent(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3, &request), 0);
    (void)chunks_after(bench, &request, 0, 0);
    (void)chunks_after(bench, &request, bytes, bytes);
    cr_assert_eq(bench_mark(bench, OCTO_MARK_SNAPSHOT_DOUBTED), 0);
    bench_free(bench);
}
