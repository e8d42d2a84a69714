/* Leases, what they bind, and reads at followers: one node on the bench. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

#define DRIFT 1000u /* ppm */

static void read_ask(struct bench *bench, uint64_t id)
{
    struct octo_event event = {.kind = OCTO_EVENT_READ, .read = {.id = id, .anywhere = true}};

    bench_step(bench, &event);
}

/* How many reads were answered since bench_forget; the last one so. */
static uint32_t reads(const struct bench *bench, enum octo_err *status, uint64_t *id)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < bench->all_count; i++) {
        if (bench->all[i].kind != OCTO_EFFECT_READ)
            continue;
        *status = bench->all[i].read.status;
        *id = bench->all[i].read.id;
        count++;
    }
    return count;
}

static bool read_served(const struct bench *bench, uint64_t id)
{
    enum octo_err status = OCTO_ERR_NOT_READY;
    uint64_t last = 0;

    return reads(bench, &status, &last) == 1 && status == OCTO_ERR_OK && last == id;
}

static struct bench *open_with(octo_node_id id, uint32_t drift)
{
    struct bench *bench = bench_new(id, 3);

    bench->config.lease_drift_ppm = drift;
    bench_boot(bench);
    bench_settle(bench);
    bench_forget(bench);
    return bench;
}

/* ---- The leader ------------------------------------------------------------------------------ */

/* n2's clock begins at 5 s, and shows so much more for each million of ours. */
struct other {
    int64_t fast_ppm;
    octo_time_ns since;
};

static octo_time_ns clock_of(const struct other *other, octo_time_ns now)
{
    const int64_t passed = (int64_t)(now - other->since);

    return 5 * OCTO_SECOND + (octo_time_ns)(passed + passed / 1000 * other->fast_ppm / 1000);
}

/* Leads for so long; n2 promises at each heartbeat, and answers as fast as can be. */
static void lead_on(struct bench *bench, const struct other *other, octo_time_ns time)
{
    const octo_time_ns until = bench->now + time;

    while (bench->now < until && bench_view(bench).role == OCTO_ROLE_LEADER) {
        struct octo_message request;
        bench_forget(bench);
        bench_timer(bench);
        bench_settle(bench);
        bench_ack(bench, 2, 1, bench_view(bench).last);
        if (bench_sent(bench, OCTO_MESSAGE_LEASE_REQUEST, 2, &request) == 0)
            continue;
        bench_tell(bench, (struct octo_message){
                              .type = OCTO_MESSAGE_LEASE_RESPONSE,
                              .from = 2,
                              .term = 1,
                              .lease_response = {.round = request.lease_request.round,
                                                 .clock = clock_of(other, bench->now),
                                                 .promise = bench->config.election_timeout_ns}});
    }
    bench_forget(bench);
}

static void confirm_by(struct bench *bench, octo_node_id from, uint64_t round)
{
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                                            .from = from,
                                            .term = 1,
                                            .confirm_response = {.round = round, .formats = 1}});
}

static void confirm(struct bench *bench, uint64_t round)
{
    confirm_by(bench, 2, round);
}

static struct bench *leader(uint32_t drift)
{
    struct bench *bench = open_with(1, drift);

    bench_lead(bench);
    bench_ack(bench, 2, 1, bench_view(bench).last);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    confirm(bench, 1);
    bench_forget(bench);
    return bench;
}

Test(lease, reads_cost_no_question_while_it_lasts)
{
    struct bench *bench = leader(DRIFT);
    const octo_time_ns timeout = bench->config.election_timeout_ns;
    const struct other other = {0, bench->now};

    read_ask(bench, 1);
    cr_assert_not(read_served(bench, 1), "nothing is promised yet");
    confirm(bench, 2);
    cr_assert(read_served(bench, 1));
    lead_on(bench, &other, 3 * timeout);
    const octo_time_ns promised = bench->now;
    read_ask(bench, 2);
    cr_assert(read_served(bench, 2));
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 0), 0);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_READ_LEASED), 1);
    /* Two clocks that differ as much as they may: the promise ends a little early. */
    bench->now = promised + timeout - timeout / 1000000 * 2 * DRIFT - 2;
    bench_forget(bench);
    read_ask(bench, 3);
    cr_assert(read_served(bench, 3));
    bench->now += 2;
    bench_forget(bench);
    read_ask(bench, 4);
    cr_assert_not(read_served(bench, 4), "it has ended");
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2), 1, "a majority is asked");
    bench_free(bench);
}

Test(lease, none_from_a_clock_that_breaks_its_bound)
{
    static const struct {
        int64_t fast_ppm;
        bool leased;
    } rows[] = {{0, true},      {1900, true},   {-1900, true},  {2100, false},
                {-2100, false}, {50000, false}, {-50000, false}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = leader(DRIFT);
        const struct other other = {rows[i].fast_ppm, bench->now};
        lead_on(bench, &other, 20 * bench->config.election_timeout_ns);
        read_ask(bench, 2);
        cr_assert_eq(read_served(bench, 2), rows[i].leased, "%d ppm", (int)rows[i].fast_ppm);
        cr_assert_eq(bench_probe(bench, OCTO_MARK_LEASE_DOUBTED) == 0, rows[i].leased);
        bench_free(bench);
    }
}

Test(lease, ends_at_once_when_the_other_clock_jumps)
{
    for (int64_t sign = -1; sign <= 1; sign += 2) {
        struct bench *bench = leader(DRIFT);
        struct other other = {0, bench->now};
        lead_on(bench, &other, 3 * bench->config.election_timeout_ns);
        read_ask(bench, 2);
        cr_assert(read_served(bench, 2));
        other.since += (octo_time_ns)(sign * 100) * OCTO_MS;
        lead_on(bench, &other, bench->config.heartbeat_ns);
        cr_assert_eq(bench_probe(bench, OCTO_MARK_LEASE_DOUBTED), 1);
        read_ask(bench, 3);
        cr_assert_not(read_served(bench, 3), "its earlier promises count no longer");
        bench_free(bench);
    }
}

Test(lease, off_unless_configured)
{
    struct bench *bench = leader(0);
    const struct other other = {0, bench->now};

    lead_on(bench, &other, 3 * bench->config.election_timeout_ns);
    read_ask(bench, 2);
    cr_assert_not(read_served(bench, 2));
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2), 1);
    bench->config.lease_drift_ppm = OCTO_LEASE_DRIFT_MAX + 1;
    cr_assert_eq(octo_config_check(&bench->config), OCTO_ERR_RANGE);
    bench_free(bench);
}

Test(lease, ends_before_the_lead_is_handed_over)
{
    struct bench *bench = leader(DRIFT);
    const octo_time_ns timeout = bench->config.election_timeout_ns;
    const struct other other = {0, bench->now};
    struct octo_event event = {.kind = OCTO_EVENT_TRANSFER, .lead = {.id = 9, .to = 2}};

    lead_on(bench, &other, 3 * timeout);
    bench_step(bench, &event);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_TIMEOUT_NOW, 2), 1);
    read_ask(bench, 2);
    cr_assert_not(read_served(bench, 2));
    lead_on(bench, &other, 5 * timeout);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER, "nothing came of it");
    read_ask(bench, 3);
    cr_assert_not(read_served(bench, 3), "but the request to stand may still be on its way");
    bench_free(bench);
}

/* ---- Who has promised ------------------------------------------------------------------------ */

static void lease_request(struct bench *bench, octo_node_id from, octo_term term)
{
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_LEASE_REQUEST,
                                            .from = from,
                                            .term = term,
                                            .lease_request = {.round = 1}});
}

Test(lease, who_has_promised_votes_for_nobody_and_keeps_its_term)
{
    struct bench *bench = open_with(1, DRIFT);
    const octo_time_ns timeout = bench->config.election_timeout_ns;
    struct octo_message response;

    lease_request(bench, 3, 1);
    bench_settle(bench);
    lease_request(bench, 3, 1); /* the first one found a term that was not saved */
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_LEASE_RESPONSE, 3, &response), 1);
    cr_assert_eq(response.lease_response.promise, timeout);
    cr_assert_eq(response.lease_response.clock, bench->now);
    bench->now += timeout - 1;
    bench_vote_request(bench, 2, 5, 0, 0);
    bench_pre_vote_request(bench, 2, 6, 0, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).term, 1);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_VOTE_REFUSED_LEASE), 1);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_PRE_VOTE_REFUSED), 1);
    bench->now += 1;
    bench_vote_request(bench, 2, 5, 0, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).vote, 2);
    bench_free(bench);
}

Test(lease, an_election_that_the_leader_wants_is_no_breach)
{
    struct bench *bench = open_with(1, DRIFT);

    lease_request(bench, 3, 1);
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_TRANSFER_VOTE_REQUEST, .from = 2, .term = 2});
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).vote, 2);
    bench_free(bench);
}

Test(lease, a_booted_node_is_bound_by_what_it_may_have_promised)
{
    struct bench *bench = open_with(1, DRIFT);

    bench->now += 3 * bench->config.election_timeout_ns;
    bench_crash(bench);
    bench_vote_request(bench, 2, 5, 0, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).vote, 0);
    bench->now += bench->config.election_timeout_ns;
    bench_vote_request(bench, 2, 5, 0, 0);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).vote, 2);
    bench_free(bench);
}

/* ---- Reads at a follower --------------------------------------------------------------------- */

static void index_is(struct bench *bench, uint64_t number, octo_index index)
{
    bench_tell(bench,
               (struct octo_message){.type = OCTO_MESSAGE_READ_INDEX_RESPONSE,
                                     .from = 3,
                                     .term = 1,
                                     .read_index_response = {.number = number, .index = index}});
}

static uint64_t asked(const struct bench *bench, uint32_t times)
{
    struct octo_message request = {.read_index_request = {.number = 0}};

    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_READ_INDEX_REQUEST, 3, &request), times);
    return request.read_index_request.number;
}

Test(read_index, a_follower_answers_when_it_holds_what_the_leader_says)
{
    struct bench *bench = open_with(1, 0);

    bench_append(bench, &(struct bench_append){.from = 3, .term = 1, .terms = "11", .commit = 1});
    bench_settle(bench);
    bench_forget(bench);
    read_ask(bench, 7);
    const uint64_t number = asked(bench, 1);
    read_ask(bench, 8);
    cr_assert_eq(asked(bench, 1), number, "one question at a time");
    index_is(bench, number - 1, 1); /* to a question of long ago */
    index_is(bench, number, 2);
    cr_assert_eq(asked(bench, 2), number + 1, "the second read came after the first question");
    enum octo_err status;
    uint64_t id;
    cr_assert_eq(reads(bench, &status, &id), 0, "not applied yet");
    bench_append(bench, &(struct bench_append){
                            .from = 3, .term = 1, .prev_index = 2, .prev_term = 1, .commit = 2});
    cr_assert(read_served(bench, 7));
    index_is(bench, number + 1, 2);
    cr_assert_eq(reads(bench, &status, &id), 2);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_READ_FOLLOWED), 2);
    bench_free(bench);
}

/* As one of a release that does not know the question. */
Test(read_index, a_leader_that_does_not_answer_is_named_instead)
{
    struct bench *bench = open_with(1, 0);
    enum octo_err status = OCTO_ERR_OK;
    uint64_t id = 0;

    bench_append(bench, &(struct bench_append){.from = 3, .term = 1, .terms = "1", .commit = 1});
    bench_settle(bench);
    bench_forget(bench);
    read_ask(bench, 7);
    const octo_time_ns begun = bench->now;
    while (reads(bench, &status, &id) == 0) {
        bench_append(bench,
                     &(struct bench_append){.from = 3, .term = 1, .prev_index = 1, .prev_term = 1});
        bench_timer(bench);
    }
    cr_assert_eq(status, OCTO_ERR_NOT_LEADER);
    cr_assert(bench->now <= begun + 2 * bench->config.election_timeout_ns);
    const uint32_t sent = bench_count(bench, OCTO_MESSAGE_READ_INDEX_REQUEST, 3);
    cr_assert(sent >= 4, "asked again with each heartbeat, which is %u times", sent);
    bench_forget(bench);
    read_ask(bench, 8);
    cr_assert_eq(reads(bench, &status, &id), 1, "the next one is told at once");
    cr_assert_eq(status, OCTO_ERR_NOT_LEADER);
    bench_free(bench);
}

Test(read_index, the_question_confirms_a_leader_of_three)
{
    struct bench *bench = leader(0);
    struct octo_message response;

    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_READ_INDEX_REQUEST,
                                            .from = 3,
                                            .term = 1,
                                            .read_index_request = {.number = 77}});
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_READ_INDEX_RESPONSE, 3, &response), 1);
    cr_assert_eq(response.read_index_response.index, 1);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2), 0);
    bench_free(bench);
}

Test(read_index, a_leader_of_four_answers_when_its_lead_is_confirmed)
{
    struct bench *bench = bench_new(1, 4);
    struct octo_message response;

    bench_boot(bench);
    bench_settle(bench);
    bench_lead(bench);
    for (octo_node_id id = 2; id <= 3; id++) {
        bench_ack(bench, id, 1, 1);
        confirm_by(bench, id, 1);
    }
    bench_forget(bench);
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_READ_INDEX_REQUEST,
                                            .from = 3,
                                            .term = 1,
                                            .read_index_request = {.number = 77}});
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_READ_INDEX_RESPONSE, 3), 0);
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_READ_INDEX_REQUEST,
                                            .from = 3,
                                            .term = 1,
                                            .read_index_request = {.number = 77}});
    confirm(bench, 2); /* the round of the first time will do */
    confirm_by(bench, 4, 2);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_READ_INDEX_RESPONSE, 3, &response), 1);
    cr_assert_eq(response.read_index_response.number, 77);
    cr_assert_eq(response.read_index_response.index, 1);
    bench_free(bench);
}
