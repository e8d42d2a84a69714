/* Who is to lead: a transfer, a campaign on request, priorities; one node on the bench. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

static void lead_ask(struct bench *bench, enum octo_event_kind kind, uint64_t id, octo_node_id to)
{
    struct octo_event event = {.kind = kind, .lead = {.id = id, .to = to}};

    bench_step(bench, &event);
}

static uint32_t answers(const struct bench *bench, struct octo_effect *last)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < bench->all_count; i++) {
        if (bench->all[i].kind != OCTO_EFFECT_LEAD)
            continue;
        *last = bench->all[i];
        count++;
    }
    return count;
}

/* One question was answered since bench_forget, so. */
static void answer_is(const struct bench *bench, uint64_t id, enum octo_err status,
                      octo_node_id leader)
{
    struct octo_effect effect = {0};

    cr_assert_eq(answers(bench, &effect), 1);
    cr_assert_eq(effect.lead.id, id);
    cr_assert_eq(effect.lead.status, status, "%s", octo_err_text(effect.lead.status));
    cr_assert_eq(effect.lead.leader, leader);
}

static void standing(struct bench *bench, octo_node_id from, uint32_t priority, bool able)
{
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_STANDING,
                                            .from = from,
                                            .term = bench_view(bench).term,
                                            .standing = {.priority = priority, .able = able}});
}

/* Leader n1 of three in term 1: n2 has the whole log, n3 has voted and answers no more. */
static struct bench *leader(void)
{
    struct bench *bench = bench_open(1, 3);

    bench_campaign(bench);
    bench_vote(bench, 2, 1, true);
    bench_settle(bench);
    bench_ack(bench, 2, 1, bench_view(bench).last);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    bench_forget(bench);
    return bench;
}

Test(transfer, the_other_one_leads_and_the_asker_hears_of_it)
{
    struct bench *bench = leader();
    struct octo_message message;

    lead_ask(bench, OCTO_EVENT_TRANSFER, 5, 2);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2, &message), 1);
    cr_assert_eq(message.timeout_now.last_index, bench_view(bench).last);
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(bench_status(bench), OCTO_ERR_NOT_READY, "nothing is appended meanwhile");
    bench_vote_request(bench, 2, 2, 1, 1);
    bench_settle(bench);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_VOTE_RESPONSE, 2), 1);
    struct octo_effect effect;
    cr_assert_eq(answers(bench, &effect), 0, "nobody leads yet");
    bench_append(bench, &(struct bench_append){.from = 2, .term = 2});
    answer_is(bench, 5, OCTO_ERR_OK, 2);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_MADE), 1);
    bench_free(bench);
}

Test(transfer, clients_are_served_until_the_target_has_caught_up)
{
    struct bench *bench = leader();

    bench_request(bench, 7, 1, 10);
    bench_settle(bench);
    const octo_index behind = bench_view(bench).last;
    lead_ask(bench, OCTO_EVENT_TRANSFER, 5, 2);
    bench_request(bench, 7, 2, 10);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).last, behind + 1, "it goes on");
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2), 0);
    bench_ack(bench, 2, 1, behind);
    bench_forget(bench);
    bench_request(bench, 7, 3, 10);
    cr_assert_eq(bench_status(bench), OCTO_ERR_NOT_READY);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2), 0, "one entry is missing");
    bench_ack(bench, 2, 1, behind + 1);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2), 1);
    bench_free(bench);
}

/* As with a node of a release that does not know TIMEOUT_NOW: it takes entries, and nothing comes
 * of the transfer. */
Test(transfer, given_up_after_a_time_out)
{
    struct bench *bench = leader();
    const octo_time_ns begun = bench->now;
    struct octo_effect effect;

    lead_ask(bench, OCTO_EVENT_TRANSFER, 5, 2);
    while (answers(bench, &effect) == 0) {
        bench_ack(bench, 2, 1, bench_view(bench).last);
        bench_timer(bench);
    }
    answer_is(bench, 5, OCTO_ERR_TIMED_OUT, 1);
    cr_assert_eq(bench->now, begun + bench->config.election_timeout_ns);
    const uint32_t sent = bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2);
    cr_assert(sent > 1 && sent <= 6, "again with each heartbeat, which is %u times", sent);
    bench_forget(bench);
    bench_request(bench, 7, 1, 10);
    bench_settle(bench);
    bench_ack(bench, 2, 1, bench_view(bench).last);
    cr_assert_eq(bench_status(bench), OCTO_ERR_OK, "and the leader serves on");
    lead_ask(bench, OCTO_EVENT_TRANSFER, 6, 2);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2), 1, "and may try again");
    bench_free(bench);
}

Test(transfer, refused_at_once)
{
    struct bench *bench = leader();
    static const struct {
        octo_node_id to;
        enum octo_err err;
    } rows[] = {{1, OCTO_ERR_RANGE}, {4, OCTO_ERR_NOT_FOUND}, {3, OCTO_ERR_NOT_CONNECTED}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bench_forget(bench);
        lead_ask(bench, OCTO_EVENT_TRANSFER, 5, rows[i].to);
        answer_is(bench, 5, rows[i].err, 0);
    }
    standing(bench, 2, 0, false);
    for (octo_node_id to = 0; to <= 2; to += 2) {
        bench_forget(bench);
        lead_ask(bench, OCTO_EVENT_TRANSFER, 5, to);
        answer_is(bench, 5, OCTO_ERR_CANNOT_LEAD, 0);
    }
    standing(bench, 2, 0, true);
    lead_ask(bench, OCTO_EVENT_TRANSFER, 6, 0);
    for (octo_node_id to = 0; to <= 4; to++) { /* One is in progress, so no target is examined. */
        bench_forget(bench);
        lead_ask(bench, OCTO_EVENT_TRANSFER, 7, to);
        answer_is(bench, 7, OCTO_ERR_FULL, 0);
    }
    bench_forget(bench);
    standing(bench, 2, 0, false);
    answer_is(bench, 6, OCTO_ERR_CANNOT_LEAD, 1);
    bench_forget(bench);
    lead_ask(bench, OCTO_EVENT_TRANSFER, 0, 2);
    answer_is(bench, 0, OCTO_ERR_RANGE, 0);
    bench_free(bench);
}

Test(transfer, a_follower_names_the_leader)
{
    struct bench *bench = bench_open(1, 3);

    bench_append(bench, &(struct bench_append){.from = 3, .term = 1});
    lead_ask(bench, OCTO_EVENT_TRANSFER, 5, 2);
    answer_is(bench, 5, OCTO_ERR_NOT_LEADER, 3);
    bench_free(bench);
}

/* ---- The target ------------------------------------------------------------------------------ */

static void timeout_now(struct bench *bench, octo_node_id from, octo_term term, octo_index last)
{
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_TIMEOUT_NOW,
                                            .from = from,
                                            .term = term,
                                            .timeout_now = {.last_index = last}});
}

Test(transfer, who_is_told_to_stands_at_once)
{
    struct bench *bench = bench_open(1, 3);

    bench_append(bench, &(struct bench_append){.from = 3, .term = 1, .terms = "11"});
    bench_settle(bench);
    bench_forget(bench);
    timeout_now(bench, 3, 1, 3);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_FOLLOWER, "not without the whole log");
    timeout_now(bench, 3, 1, 2);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_CANDIDATE);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TRANSFER_VOTE_REQUEST, 0), 0, "K3");
    bench_settle(bench);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_PRE_VOTE_REQUEST, 0), 0);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TRANSFER_VOTE_REQUEST, 0), 2);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_VOTE_REQUEST, 0), 2,
                 "for nodes that know no other");
    timeout_now(bench, 3, 1, 2);
    cr_assert_eq(bench_view(bench).term, 2, "it comes twice");
    bench_vote(bench, 3, 2, true);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    bench_free(bench);
}

/* n3 leads a new term, and hands over. Returns whether n1 campaigns. */
static bool takes_over(struct bench *bench)
{
    const octo_term term = bench_view(bench).term + 1;

    bench_append(bench, &(struct bench_append){.from = 3, .term = term, .terms = "1"});
    bench_settle(bench);
    bench_forget(bench);
    timeout_now(bench, 3, term, 1);
    bench_settle(bench);
    return bench_view(bench).role == OCTO_ROLE_CANDIDATE;
}

Test(transfer, declined_for_a_while_after_four_that_committed_nothing)
{
    struct bench *bench = bench_open(1, 3);
    struct octo_message message;

    for (uint32_t i = 0; i < 4; i++)
        cr_assert(takes_over(bench));
    cr_assert_not(takes_over(bench));
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_STANDING, 3, &message), 1);
    cr_assert_eq(message.standing.able, 0);
    bench->now += 4 * bench->config.election_timeout_ns;
    cr_assert(takes_over(bench));
    bench_vote(bench, 3, bench_view(bench).term, true);
    bench_settle(bench);
    bench_ack(bench, 3, bench_view(bench).term, bench_view(bench).last);
    cr_assert_eq(bench_view(bench).commit, 2);
    cr_assert(takes_over(bench), "a commit as the leader ends the backoff");
    bench_free(bench);
}

/* The eighth transfer makes it decline for 256 timeouts of a clock that may no longer be fast. */
Test(transfer, declined_for_at_most_32_timeouts_of_the_leader)
{
    struct bench *bench = bench_open(1, 3);
    const uint64_t rounds = 32 * bench->config.election_timeout_ns / bench->config.heartbeat_ns;

    for (uint32_t i = 0; i < 8; i++) {
        bench->now += 256 * bench->config.election_timeout_ns;
        cr_assert(takes_over(bench));
    }
    for (uint64_t round = 1; round <= rounds; round++) {
        cr_assert(round != rounds - 2 || !takes_over(bench));
        bench_forget(bench);
        bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_APPEND_REQUEST,
                                                .from = 3,
                                                .term = bench_view(bench).term,
                                                .append_request = {.round = round}});
    }
    cr_assert(takes_over(bench));
    bench_free(bench);
}

Test(transfer, both_ways_to_ask_get_one_vote)
{
    struct bench *bench = bench_open(1, 3);

    bench_append(bench, &(struct bench_append){.from = 3, .term = 1});
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_TRANSFER_VOTE_REQUEST, .from = 2, .term = 2});
    bench_vote_request(bench, 2, 2, 0, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).vote, 2);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_VOTE_RESPONSE, 2), 1);
    bench_free(bench);
}

/* ---- Never, and on request ------------------------------------------------------------------- */

static struct bench *never_leads(void)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.never_leads = true;
    bench_boot(bench);
    bench_settle(bench);
    bench_forget(bench);
    return bench;
}

Test(never_leads, votes_but_does_not_stand)
{
    struct bench *bench = never_leads();
    struct octo_message message;

    for (uint32_t i = 0; i < 10; i++) {
        bench_timer(bench);
        cr_assert_eq(bench_view(bench).role, OCTO_ROLE_FOLLOWER);
    }
    lead_ask(bench, OCTO_EVENT_CAMPAIGN, 5, 0);
    answer_is(bench, 5, OCTO_ERR_CANNOT_LEAD, 0);
    bench_vote_request(bench, 2, 1, 0, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).vote, 2);
    bench_append(bench, &(struct bench_append){.from = 2, .term = 1, .terms = "1"});
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_STANDING, 2, &message), 1);
    cr_assert_eq(message.standing.able, 0, "and says so");
    bench_settle(bench);
    bench_forget(bench);
    timeout_now(bench, 2, 1, 1);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_FOLLOWER);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_STANDING, 2, &message), 1, "at once when asked");
    bench->config.node_count = 1;
    cr_assert_eq(octo_config_check(&bench->config), OCTO_ERR_RANGE, "somebody has to lead");
    bench_free(bench);
}

/* The other voters may not know that they vote, and then nobody else stands. */
Test(never_leads, stands_after_twelve_timeouts_without_a_leader)
{
    struct bench *bench = never_leads();

    for (uint32_t round = 0; round < 2; round++) {
        bench_append(bench, &(struct bench_append){.from = 2, .term = 1});
        bench_settle(bench);
        for (uint32_t i = 0; i < 12; i++) {
            bench->now += 2 * bench->config.election_timeout_ns;
            bench_timer(bench);
            cr_assert_eq(bench_view(bench).role, OCTO_ROLE_FOLLOWER);
        }
    }
    bench_timer(bench);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_PRE_CANDIDATE);
    bench_free(bench);
}

/* A stuck leader is heard between its silences, and must not make the node forget its refusals. */
Test(never_leads, stands_after_four_refusals_unless_something_commits)
{
    static const struct {
        uint32_t refusals;
        octo_index commit;
        bool stands;
    } rows[] = {{3, 0, false}, {4, 0, true}, {4, 1, false}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = never_leads();

        bench_append(bench, &(struct bench_append){.from = 2, .term = 1, .terms = "1"});
        bench_settle(bench);
        for (uint32_t n = 0; n < rows[i].refusals; n++)
            bench_tell(bench, (struct octo_message){
                                  .type = OCTO_MESSAGE_PRE_VOTE_REQUEST, .from = 3, .term = 2});
        bench_append(bench, &(struct bench_append){2, 1, 1, 1, rows[i].commit, ""});
        bench_settle(bench);
        for (uint32_t n = 0; n < 10; n++)
            bench_timer(bench);
        cr_assert_eq(bench_view(bench).role != OCTO_ROLE_FOLLOWER, rows[i].stands, "row %zu", i);
        bench_free(bench);
    }
}

Test(campaign, on_request_when_no_leader_is_heard)
{
    struct bench *bench = bench_open(1, 3);

    bench_append(bench, &(struct bench_append){.from = 3, .term = 1});
    lead_ask(bench, OCTO_EVENT_CAMPAIGN, 5, 0);
    answer_is(bench, 5, OCTO_ERR_NOT_LEADER, 3);
    bench->now += bench->config.election_timeout_ns;
    cr_assert(bench->now < bench->deadline, "nobody would stand by itself yet");
    bench_forget(bench);
    lead_ask(bench, OCTO_EVENT_CAMPAIGN, 6, 0);
    answer_is(bench, 6, OCTO_ERR_OK, 0);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_PRE_CANDIDATE);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_PRE_VOTE_REQUEST, 0), 2);
    bench_free(bench);
}

/* ---- Priorities ------------------------------------------------------------------------------ */

/* Leads until then; n2 answers all, and repeats its priority. When it hands over, if it does. */
static octo_time_ns hands_over(struct bench *bench, uint32_t priority, octo_time_ns until)
{
    bench_forget(bench);
    while (bench->now < until && bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2) == 0) {
        bench_forget(bench);
        if (priority != 0)
            standing(bench, 2, priority, true);
        bench_ack(bench, 2, 1, bench_view(bench).last);
        bench_timer(bench);
        bench_settle(bench);
    }
    return bench->now;
}

Test(priority, the_higher_one_leads_after_ten_time_outs_in_a_row)
{
    struct bench *bench = leader();
    const octo_time_ns timeout = bench->config.election_timeout_ns;

    cr_assert(hands_over(bench, 0, bench->now + 30 * timeout) != 0);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2), 0, "equals stay");
    standing(bench, 2, 1, true);
    octo_time_ns since = bench->now;
    (void)hands_over(bench, 1, since + 6 * timeout);
    standing(bench, 2, 1, false); /* it cannot for a moment: the time begins anew */
    bench_timer(bench);
    standing(bench, 2, 1, true);
    since = bench->now;
    const octo_time_ns then = hands_over(bench, 1, since + 30 * timeout);
    cr_assert(then >= since + 10 * timeout, "after %u ms", (uint32_t)((then - since) / OCTO_MS));
    cr_assert(then <= since + 11 * timeout, "after %u ms", (uint32_t)((then - since) / OCTO_MS));
    cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_PREFERRED), 1);
    bench_free(bench);
}

/* Node 2 has a higher priority, and answers every confirm round with this state of its disk, until
 * it is handed the lead. Returns the number of rounds. */
static uint32_t reports_disk(struct bench *bench, enum octo_disk_state disk, uint32_t timeouts)
{
    const octo_time_ns until = bench->now + timeouts * bench->config.election_timeout_ns;
    struct octo_message request;
    uint32_t rounds = 0;

    while (bench->now < until && bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2) == 0) {
        (void)hands_over(bench, 1, bench->now + 1);
        if (bench_sent(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2, &request) == 0)
            continue;
        rounds++;
        bench_tell(bench, (struct octo_message){
                              .type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                              .from = 2,
                              .term = 1,
                              .confirm_response = {.round = request.confirm_request.round,
                                                   .formats = OCTO_FORMATS_CHUNKS,
                                                   .disk = (uint8_t)disk}});
    }
    return rounds;
}

Test(priority, a_disk_that_has_recovered_is_noticed_without_a_read)
{
    static const enum octo_disk_state bad[] = {OCTO_DISK_STATE_FAILED, OCTO_DISK_STATE_FULL};

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct bench *bench = leader();
        cr_assert_leq(reports_disk(bench, bad[i], 20), 21, "it asks once in a timeout");
        cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_PREFERRED), 0);
        const uint32_t rounds = reports_disk(bench, OCTO_DISK_STATE_GOOD, 13);
        cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_PREFERRED), 1);
        cr_assert_eq(rounds, 1, "a good report ends the questions");
        bench_free(bench);
    }
}

/* Node 2 is restarted with the usual settings, and so has nothing to tell any more. */
Test(priority, what_a_follower_no_longer_repeats_is_forgotten)
{
    struct bench *bench = leader();
    const octo_time_ns timeout = bench->config.election_timeout_ns;

    standing(bench, 2, 1, true);
    (void)hands_over(bench, 0, bench->now + 30 * timeout);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_PREFERRED), 0);
    standing(bench, 2, 0, false);
    (void)hands_over(bench, 0, bench->now + 3 * timeout);
    lead_ask(bench, OCTO_EVENT_TRANSFER, 5, 2);
    answer_is(bench, 5, OCTO_ERR_CANNOT_LEAD, 0);
    (void)hands_over(bench, 0, bench->now + 2 * timeout);
    lead_ask(bench, OCTO_EVENT_TRANSFER, 6, 2);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_TRANSFER_BEGUN), 1);
    bench_free(bench);
}
