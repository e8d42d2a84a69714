/* A leader whose disk makes no progress, and who takes over. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

/* What nodes 2 and 3 say of their disks, in answer to the last confirm round. */
static void confirm(struct bench *bench, enum octo_disk_state second, enum octo_disk_state third)
{
    const enum octo_disk_state states[] = {second, third};
    struct octo_message request;

    for (octo_node_id peer = 2; peer <= 3; peer++) {
        if (bench_sent(bench, OCTO_MESSAGE_CONFIRM_REQUEST, peer, &request) == 0)
            continue;
        bench_tell(bench, (struct octo_message){
                              .type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                              .from = peer,
                              .term = bench_view(bench).term,
                              .confirm_response = {.round = request.confirm_request.round,
                                                   .formats = 1,
                                                   .disk = (uint8_t)states[peer - 2]}});
    }
}

struct row {
    const char *what;
    bool stands_still; /* the leader's disk */
    enum octo_disk_state second, third;
    bool stays;
};

/* The others take all that the leader sends, and commit it. Its own disk answers or does not. */
static void lead_on(struct bench *bench, const struct row *row, octo_time_ns until)
{
    while (bench_view(bench).role == OCTO_ROLE_LEADER && bench->now < until) {
        bench_forget(bench);
        bench_request(bench, 7, bench_view(bench).last + 1, 10);
        bench_ack(bench, 2, 1, bench_view(bench).last);
        bench_ack(bench, 3, 1, bench_view(bench).last);
        bench_timer(bench);
        confirm(bench, row->second, row->third);
        if (!row->stands_still)
            bench_settle(bench);
    }
}

Test(yield, a_leader_whose_disk_stands_still_gives_up_if_others_can_do_better)
{
    static const struct row rows[] = {
        {"its disk works", false, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_GOOD, true},
        {"it stands still", true, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_GOOD, false},
        {"another is full", true, OCTO_DISK_STATE_FULL, OCTO_DISK_STATE_GOOD, true},
        {"another fails", true, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_FAILED, true},
        {"nobody has said", true, OCTO_DISK_STATE_UNKNOWN, OCTO_DISK_STATE_GOOD, true},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct row *row = &rows[i];
        struct bench *bench = bench_open(1, 3);
        const octo_time_ns timeout = bench->config.election_timeout_ns;
        bench_lead(bench);
        const octo_time_ns began = bench->now;
        lead_on(bench, row, began + 10 * timeout);
        cr_assert_eq(bench_view(bench).role == OCTO_ROLE_LEADER, row->stays, "%s", row->what);
        cr_assert_eq(bench_probe(bench, OCTO_MARK_STEPPED_DOWN_DISK), row->stays ? 0 : 1);
        if (!row->stays)
            cr_assert_leq(bench->now, began + 2 * timeout, "within about an election time-out");
        bench_free(bench);
    }
}

/* It leaves elections to the others, but not for ever: nobody else may be able to win. When its
 * disk is good again it stands at once. */
Test(yield, it_does_not_stand_again_before_its_disk_makes_progress)
{
    static const struct row row = {"", true, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_GOOD, false};

    for (int mended = 0; mended <= 1; mended++) {
        struct bench *bench = bench_open(1, 3);
        bench_lead(bench);
        lead_on(bench, &row, OCTO_NEVER);
        if (mended == 1)
            bench_settle(bench);
        int elections = 0;
        for (; bench_view(bench).role == OCTO_ROLE_FOLLOWER; elections++)
            bench_timer(bench);
        cr_assert_eq(elections, mended == 1 ? 1 : 5);
        bench_free(bench);
    }
}

/* The others may lack what it has, so that none of them can be elected. */
Test(yield, a_new_leader_with_a_full_log_commits_it_first)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.log_entries_max = 16;
    bench->config.log_keep_entries = 0;
    bench->config.snapshot_entries = 0; /* so it stays full */
    bench_boot(bench);
    bench_settle(bench);
    bench_append(bench, &(struct bench_append){2, 1, 0, 0, 0, "111111111111111"});
    bench_settle(bench);
    bench_lead(bench);
    const octo_term term = bench_view(bench).term;
    const octo_time_ns until = bench->now + 2 * bench->config.election_timeout_ns;
    for (octo_index acked = 1; bench->now < until; acked = octo_min_u64(acked + 1, 15)) {
        bench_forget(bench);
        bench_ack(bench, 2, term, acked);
        bench_timer(bench);
        confirm(bench, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_GOOD);
        cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    }
    bench_ack(bench, 2, term, 16);
    cr_assert_eq(bench_view(bench).commit, 16);
    for (int i = 0; i < 4 && bench_view(bench).role == OCTO_ROLE_LEADER; i++) {
        bench_timer(bench);
        confirm(bench, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_GOOD);
    }
    cr_assert_eq(bench_probe(bench, OCTO_MARK_STEPPED_DOWN_DISK), 1);
    bench_free(bench);
}

/* A process that stood still for a minute has not seen its disk stand still. */
Test(yield, a_pause_is_not_the_disk)
{
    static const struct row row = {"", true, OCTO_DISK_STATE_GOOD, OCTO_DISK_STATE_GOOD, false};
    struct bench *bench = bench_open(1, 3);

    bench_lead(bench);
    lead_on(bench, &row, bench->now + bench->config.heartbeat_ns);
    bench->now += 60 * OCTO_SECOND;
    lead_on(bench, &row, bench->now + bench->config.heartbeat_ns);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    bench_free(bench);
}

/* ---- Silence: node 3 is not heard, and may be one of a majority that would do better -----------
 */

/* Heartbeats that pass without a word to node 2, in a row, at most. */
static uint32_t longest_silence(struct bench *bench, enum octo_disk_state second,
                                octo_time_ns until)
{
    struct octo_message request;
    uint32_t longest = 0;
    uint32_t silent = 0;

    while (bench->now < until) {
        bench_forget(bench);
        bench_request(bench, 7, bench_view(bench).last + 1, 10);
        bench_timer(bench);
        silent = bench_sent(bench, OCTO_MESSAGE_APPEND_REQUEST, 2, &request) > 0 ? 0 : silent + 1;
        longest = silent > longest ? silent : longest;
        bench_ack(bench, 2, 1, 1);
        if (bench_sent(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2, &request) > 0)
            bench_tell(bench, (struct octo_message){
                                  .type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                                  .from = 2,
                                  .term = bench_view(bench).term,
                                  .confirm_response = {.round = request.confirm_request.round,
                                                       .formats = 1,
                                                       .disk = (uint8_t)second}});
    }
    return longest;
}

Test(yield, a_leader_that_cannot_serve_falls_silent_if_others_may_do_better)
{
    for (int good = 0; good <= 1; good++) {
        struct bench *bench = bench_open(1, 3);
        const octo_time_ns timeout = bench->config.election_timeout_ns;
        bench_lead(bench);
        const uint32_t silence = longest_silence(
            bench, good ? OCTO_DISK_STATE_GOOD : OCTO_DISK_STATE_FULL, bench->now + 20 * timeout);
        cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER, "it still answers reads");
        if (good) {
            cr_assert_gt(silence, 2 * timeout / bench->config.heartbeat_ns, "all stand meanwhile");
            cr_assert_lt(silence, 6 * timeout / bench->config.heartbeat_ns, "and it goes on");
        } else {
            cr_assert_leq(silence, 2);
        }
        bench_free(bench);
    }
}

/* Node 2 acknowledges one old entry in each election timeout, and node 3 is down. */
Test(yield, a_new_leader_keeps_sending_while_its_majority_catches_up)
{
    for (int full = 0; full <= 1; full++) {
        struct bench *bench = bench_new(1, 3);
        const octo_time_ns timeout = bench->config.election_timeout_ns;
        struct octo_message request;

        bench->config.log_entries_max = full ? 16 : bench->config.log_entries_max;
        bench->config.log_keep_entries = 0;
        bench->config.snapshot_entries = 0;
        bench_boot(bench);
        bench_settle(bench);
        bench_append(bench, &(struct bench_append){2, 1, 0, 0, 0, "111111111111111"});
        bench_settle(bench);
        bench_lead(bench);
        const octo_time_ns began = bench->now;
        for (octo_time_ns heard = began; bench->now < began + 10 * timeout;) {
            bench_forget(bench);
            bench_ack(bench, 2, bench_view(bench).term, 1 + (bench->now - began) / timeout);
            bench_timer(bench);
            if (bench_sent(bench, OCTO_MESSAGE_APPEND_REQUEST, 2, &request) > 0)
                heard = bench->now;
            cr_assert_lt(bench->now - heard, timeout, "full: %d", full);
        }
        bench_free(bench);
    }
}

Test(yield, who_asks_for_votes_answers_a_silent_leader_and_goes_on)
{
    struct bench *bench = bench_open(2, 3);
    struct octo_message answer;
    const struct octo_message heartbeat = {
        .type = OCTO_MESSAGE_APPEND_REQUEST, .from = 1, .term = 1};
    const struct octo_message confirm_request = {.type = OCTO_MESSAGE_CONFIRM_REQUEST,
                                                 .from = 1,
                                                 .term = 1,
                                                 .confirm_request = {.round = 1}};

    bench_tell(bench, heartbeat);
    bench_settle(bench);
    while (bench_view(bench).role == OCTO_ROLE_FOLLOWER)
        bench_timer(bench);
    bench_forget(bench);
    bench_tell(bench, confirm_request);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_CONFIRM_RESPONSE, 1, &answer), 1);
    cr_assert_eq(answer.confirm_response.round, 1);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_PRE_CANDIDATE);
    bench_free(bench);
}
