/* A leader serves a follower whose next entry it no longer has in its log. */
#include <criterion/criterion.h>

#include "tests/unit/raft_bench.h"

/* The leader commits a command with node 2 alone. */
static void command_commit(struct bench *bench, uint64_t sequence)
{
    bench_request(bench, 1, sequence, 8);
    bench_settle(bench);
    bench_ack(bench, 2, 1, bench_view(bench).last);
    bench_settle(bench);
}

/* A leader whose log begins after 10. Node 3 has acknowledged nothing. */
static struct bench *compacted(void)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.log_entries_max = 64;
    bench->config.snapshot_entries = 10;
    bench->config.log_keep_entries = 0;
    bench_boot(bench);
    bench_settle(bench);
    bench_lead(bench);
    for (uint64_t sequence = 1; sequence <= 15; sequence++)
        command_commit(bench, sequence);
    cr_assert_eq(bench_view(bench).base, 10);
    return bench;
}

/* Only what precedes the base is taken on trust: the term of the base itself is known. */
Test(left_behind, the_consistency_check_reaches_back_to_the_base)
{
    for (octo_index prev = 9; prev <= 11; prev++) {
        for (octo_term term = 1; term <= 2; term++) {
            struct bench *bench = compacted();
            bench_append(bench, &(struct bench_append){
                                    .from = 2, .term = 2, .prev_index = prev, .prev_term = term});
            bench_settle(bench);
            cr_assert_eq(bench_probe(bench, OCTO_MARK_APPEND_REJECTED), prev >= 10 && term != 1,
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

Test(left_behind, a_gap_in_a_snapshot_is_sent_again_at_once_and_then_once_a_round)
{
    struct bench *bench = compacted();
    struct octo_message request;

    bench_formats(bench, 3, 1, OCTO_FORMATS_VERSIONS);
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

/* Node 2 is not heard, so nothing commits. Node 3 alternates between two reports. */
Test(left_behind, a_transfer_that_keeps_failing_does_not_keep_a_stuck_leader_speaking)
{
    static const struct {
        const char *what;
        uint64_t offsets[2];
        uint32_t spaces[2];
        bool falls_silent;
    } rows[] = {
        {"it is slow", {16, 16}, {65536, 0}, false},
        {"it is not ready yet", {0, 0}, {0, 0}, false},
        {"it cannot create the file", {0, 0}, {65536, 0}, true},
        {"it cannot complete the file", {0, 16}, {65536, 65536}, true},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = compacted();
        const octo_time_ns timeout = bench->config.election_timeout_ns, began = bench->now;
        struct octo_message request;
        octo_time_ns heard = began;
        uint32_t answers = 0;

        bench_formats(bench, 3, 1, OCTO_FORMATS_VERSIONS);
        bench_request(bench, 1, 16, 8);
        while (bench->now < began + 10 * timeout && bench->now < heard + timeout) {
            bench_settle(bench);
            const bool sent = bench_sent(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3, &request) > 0;
            bench_forget(bench);
            if (sent) {
                heard = bench->now;
                bench_tell(bench, (struct octo_message){
                                      .type = OCTO_MESSAGE_CHUNK_RESPONSE,
                                      .from = 3,
                                      .term = 1,
                                      .chunk_response = {.index = request.chunk_request.index,
                                                         .content = request.chunk_request.content,
                                                         .offset = rows[i].offsets[answers % 2],
                                                         .ahead = rows[i].offsets[answers % 2],
                                                         .room = rows[i].spaces[answers % 2],
                                                         .round = request.chunk_request.round}});
                answers++;
            }
            bench_timer(bench);
        }
        cr_assert_gt(answers, 2, "%s", rows[i].what);
        cr_assert_eq(bench->now >= heard + timeout, rows[i].falls_silent, "%s", rows[i].what);
        bench_free(bench);
    }
}

/* A new transfer would be of a newer snapshot, and the log after this one would be dropped. */
Test(left_behind, an_old_installation_does_not_restart_a_transfer)
{
    struct bench *bench = compacted();

    bench_formats(bench, 3, 1, OCTO_FORMATS_CHUNKS);
    bench_settle(bench);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3), 1);
    bench_forget(bench);
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
                                            .from = 3,
                                            .term = 1,
                                            .snapshot_response = {.index = 5, .installed = 1}});
    bench_settle(bench);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3), 0);
    bench_free(bench);
}

/* Node 3 gets the whole file in one chunk, and reports it. */
static struct bench *file_sent(struct octo_message *request)
{
    struct bench *bench = compacted();

    bench_formats(bench, 3, 1, OCTO_FORMATS_CHUNKS);
    bench_settle(bench);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3, request), 1);
    cr_assert_eq(chunks_after(bench, request, 0, 0), 1);
    cr_assert_eq(request->bytes_size, request->chunk_request.file_bytes);
    struct octo_message next = *request;
    (void)chunks_after(bench, &next, request->bytes_size, request->bytes_size);
    return bench;
}

Test(left_behind, only_a_later_round_shows_that_a_follower_has_rejected_the_file)
{
    for (uint64_t later = 0; later <= 1; later++) {
        struct octo_message request;
        struct bench *bench = file_sent(&request);

        request.chunk_request.round += later;
        struct octo_message next = request;
        (void)chunks_after(bench, &next, 0, 0);
        (void)chunks_after(bench, &request, request.bytes_size, request.bytes_size);
        cr_assert_eq(bench_probe(bench, OCTO_MARK_SNAPSHOT_DOUBTED), later);
        bench_free(bench);
    }
}

/* A leader of release 0.8.0 attaches bytes if the follower's report is late. */
Test(left_behind, a_snapshot_request_is_a_heartbeat_whatever_it_carries)
{
    struct bench *bench = compacted();
    struct octo_message response;

    for (uint32_t size = 0; size <= 4; size += 4) {
        bench_forget(bench);
        bench_tell(bench, (struct octo_message){
                              .type = OCTO_MESSAGE_SNAPSHOT_REQUEST,
                              .from = 2,
                              .term = 2,
                              .snapshot_request = {.index = 50, .snapshot_term = 2, .round = size},
                              .bytes = (const uint8_t *)"OCTS",
                              .bytes_size = size});
        bench_settle(bench);
        cr_assert_eq(bench_view(bench).leader, 2);
        cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_SNAPSHOT_RESPONSE, 2, &response), 1);
        cr_assert_eq(response.snapshot_response.round, size);
        cr_assert_eq(response.snapshot_response.offset + response.snapshot_response.installed, 0);
    }
    bench_free(bench);
}

/* Node 3 installs a snapshot whose successors are only in segments by then, and falls silent. */
Test(left_behind, entries_are_read_back_only_for_a_follower_that_answers)
{
    struct octo_message request;
    struct bench *bench = file_sent(&request);

    for (uint64_t sequence = 16; sequence <= 55; sequence++)
        command_commit(bench, sequence);
    cr_assert_gt(bench_view(bench).base, 11);
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_SNAPSHOT_RESPONSE,
                                            .from = 3,
                                            .term = 1,
                                            .snapshot_response = {.index = 10, .installed = 1}});
    bench->now += bench->config.election_timeout_ns + 1;
    bench_ack(bench, 2, 1, bench_view(bench).last);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_ENTRIES_READ_BACK), 0);

    bench_forget(bench);
    bench_ack(bench, 3, 1, 10);
    bench_settle(bench);
    cr_assert_gt(bench_probe(bench, OCTO_MARK_ENTRIES_READ_BACK), 0);
    cr_assert_gt(bench_sent(bench, OCTO_MESSAGE_APPEND_REQUEST, 3, &request), 0);
    cr_assert_gt(request.append_request.entry_count, 0);
    bench_free(bench);
}

/* An append response overtakes the response to the snapshot. Node 3 then answers, but is slow. */
Test(left_behind, the_log_after_a_snapshot_is_kept_whichever_response_comes_first)
{
    struct octo_message request;
    struct bench *bench = file_sent(&request);
    const octo_time_ns until = bench->now + 10 * bench->config.election_timeout_ns;

    while (bench->now < until) {
        bench_forget(bench);
        bench_ack(bench, 3, 1, 10);
        bench_ack(bench, 2, 1, bench_view(bench).last);
        bench_timer(bench);
    }
    for (uint64_t sequence = 16; sequence <= 55; sequence++) {
        bench_forget(bench);
        bench_ack(bench, 3, 1, 10);
        command_commit(bench, sequence);
        cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CHUNK_REQUEST, 3), 0);
    }
    cr_assert_gt(bench_view(bench).base, 40);
    bench_free(bench);
}
