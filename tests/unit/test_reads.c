/* Reads by read index, confirm rounds, and the end of a lead: one node on the bench. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

static void read_ask(struct bench *bench, uint64_t id)
{
    struct octo_event event = {.kind = OCTO_EVENT_READ, .read = {.id = id}};

    bench_step(bench, &event);
}

/* The last effect of a kind since bench_forget, and how many there were. */
static uint32_t effects_of(const struct bench *bench, enum octo_effect_kind kind,
                           struct octo_effect *last)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < bench->all_count; i++) {
        if (bench->all[i].kind != kind)
            continue;
        *last = bench->all[i];
        count++;
    }
    return count;
}

static uint32_t reads_answered(const struct bench *bench)
{
    struct octo_effect read;

    return effects_of(bench, OCTO_EFFECT_READ, &read);
}

/* One read was answered, so. */
static void read_is(const struct bench *bench, uint64_t id, enum octo_err status, uint64_t detail)
{
    struct octo_effect effect = {0};

    cr_assert_eq(effects_of(bench, OCTO_EFFECT_READ, &effect), 1);
    cr_assert_eq(effect.read.id, id);
    cr_assert_eq(effect.read.status, status, "%s", octo_err_text(effect.read.status));
    cr_assert_eq(status == OCTO_ERR_OK ? effect.read.index : effect.read.leader, detail);
}

static void confirm(struct bench *bench, octo_node_id from, octo_term term, uint64_t round)
{
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                                            .from = from,
                                            .term = term,
                                            .confirm_response = {.round = round, .formats = 1}});
}

static void confirm_ask(struct bench *bench, octo_node_id from, octo_term term, uint64_t round)
{
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_CONFIRM_REQUEST,
                                            .from = from,
                                            .term = term,
                                            .confirm_request = {.round = round}});
}

/* The number of the last round that peer 2 was asked in. */
static uint64_t round_asked(const struct bench *bench)
{
    struct octo_message request = {.confirm_request = {.round = 0}};

    (void)bench_sent(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2, &request);
    return request.confirm_request.round;
}

/* Leader n1 of three in term 1; entry 1 is committed and round 1 confirmed. */
static struct bench *leader(void)
{
    struct bench *bench = bench_open(1, 3);

    bench_lead(bench);
    cr_assert_eq(round_asked(bench), 1, "a new leader asks at once");
    bench_ack(bench, 2, 1, 1);
    confirm(bench, 2, 1, 1);
    bench_forget(bench);
    return bench;
}

/* ---- Who answers ----------------------------------------------------------------------------- */

Test(reads, the_only_node_answers_at_once)
{
    struct bench *bench = bench_open(1, 1);
    uint8_t bytes[16];
    struct octo_buffer result = {.bytes = bytes, .capacity = sizeof bytes};

    bench_timer(bench);
    bench_settle(bench);
    bench_request(bench, 7, 1, 10);
    bench_settle(bench);
    bench_forget(bench);
    read_ask(bench, 7);
    read_is(bench, 7, OCTO_ERR_OK, 2);
    cr_assert_eq(bench_view(bench).last, 2, "without a log entry");
    cr_assert(octo_node_readable(bench->node));
    octo_node_query(bench->node, &raft_machine, NULL, 0, &result);
    cr_assert_eq(result.size, 8);
    cr_assert_eq(octo_get_u64(bytes), 1);
    bench_free(bench);
}

Test(reads, refused_where_there_is_no_leader)
{
    struct bench *bench = bench_new(1, 3);

    bench_boot(bench);
    bench_forget(bench);
    read_ask(bench, 7);
    read_is(bench, 7, OCTO_ERR_NOT_READY, 0);
    cr_assert_not(octo_node_readable(bench->node));
    bench_settle(bench);
    bench_forget(bench);
    read_ask(bench, 8);
    read_is(bench, 8, OCTO_ERR_NOT_LEADER, 0);
    bench_append(bench, &(struct bench_append){.from = 3, .term = 1});
    bench_forget(bench);
    read_ask(bench, 9);
    read_is(bench, 9, OCTO_ERR_NOT_LEADER, 3);
    bench_forget(bench);
    read_ask(bench, 0);
    read_is(bench, 0, OCTO_ERR_RANGE, 0);
    bench_free(bench);
}

Test(reads, no_more_wait_than_may)
{
    struct bench *bench = leader();

    for (uint64_t id = 1; id <= OCTO_READS_USUAL; id++)
        read_ask(bench, id);
    cr_assert_eq(reads_answered(bench), 0);
    read_ask(bench, 99);
    read_is(bench, 99, OCTO_ERR_FULL, 0);
    bench_forget(bench);
    confirm(bench, 3, 1, 2); /* the first one's */
    cr_assert_eq(reads_answered(bench), 1);
    cr_assert_eq(round_asked(bench), 3, "one round for all others");
    confirm(bench, 3, 1, 3);
    cr_assert_eq(reads_answered(bench), OCTO_READS_USUAL);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 2), 1);
    bench_free(bench);
}

/* ---- What confirms --------------------------------------------------------------------------- */

Test(reads, only_answers_to_a_question_that_came_after)
{
    struct bench *bench = leader();

    read_ask(bench, 7);
    cr_assert_eq(round_asked(bench), 2);
    read_ask(bench, 8);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_REQUEST, 0), 2, "one round at a time");
    confirm(bench, 3, 1, 1); /* late */
    confirm(bench, 2, 1, 1); /* twice */
    confirm(bench, 3, 1, 0); /* to a question of an older term */
    cr_assert_eq(reads_answered(bench), 0);
    confirm(bench, 2, 1, 2);
    read_is(bench, 7, OCTO_ERR_OK, 1);
    cr_assert_eq(round_asked(bench), 3);
    bench_forget(bench);
    confirm(bench, 3, 1, 2); /* of the question before the second read */
    cr_assert_eq(reads_answered(bench), 0);
    confirm(bench, 3, 1, 4); /* nobody asked */
    cr_assert_eq(bench_probe(bench, OCTO_MARK_MESSAGE_REFUSED), 1);
    confirm(bench, 3, 1, 3);
    read_is(bench, 8, OCTO_ERR_OK, 1);
    bench_free(bench);
}

Test(reads, a_lost_question_is_asked_again_under_a_new_number)
{
    struct bench *bench = leader();

    read_ask(bench, 7);
    cr_assert_eq(round_asked(bench), 2);
    for (uint64_t round = 3; round <= 5; round++) {
        const octo_time_ns before = bench->now;
        while (round_asked(bench) < round)
            bench_timer(bench);
        cr_assert_leq(bench->now, before + 2 * bench->config.heartbeat_ns);
    }
    bench_forget(bench);
    confirm(bench, 2, 1, 3); /* slow, but it came after the read */
    read_is(bench, 7, OCTO_ERR_OK, 1);
    bench_free(bench);
}

Test(reads, a_majority_confirms)
{
    struct bench *bench = bench_open(1, 5);

    bench_lead(bench);
    bench_ack(bench, 2, 1, 1);
    bench_ack(bench, 3, 1, 1);
    read_ask(bench, 7);
    confirm(bench, 4, 1, 1);
    confirm(bench, 5, 1, 1);
    cr_assert_eq(round_asked(bench), 2);
    confirm(bench, 4, 1, 2);
    confirm(bench, 4, 1, 2);
    cr_assert_eq(reads_answered(bench), 0);
    confirm(bench, 2, 1, 2);
    read_is(bench, 7, OCTO_ERR_OK, 1);
    bench_free(bench);
}

/* ---- What the state must hold ---------------------------------------------------------------- */

Test(reads, wait_for_an_entry_of_the_leader_s_own_term)
{
    struct bench *bench = bench_open(1, 3);

    bench_append(bench, &(struct bench_append){.from = 2, .term = 1, .commit = 1, .terms = "111"});
    bench_settle(bench);
    bench_lead(bench);
    cr_assert_eq(bench_view(bench).commit, 1, "that 2 and 3 are committed only n2 may know");
    read_ask(bench, 7);
    confirm(bench, 3, 2, 1);
    confirm(bench, 3, 2, 2);
    cr_assert_eq(reads_answered(bench), 0);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_READ_WAITED_TERM), 1);
    bench_ack(bench, 3, 2, 3);
    cr_assert_eq(reads_answered(bench), 0);
    bench_ack(bench, 3, 2, 4);
    read_is(bench, 7, OCTO_ERR_OK, 4);
    bench_free(bench);
}

/* ---- The end of a lead ----------------------------------------------------------------------- */

Test(reads, who_leads_no_more_says_so)
{
    struct bench *bench = leader();
    struct octo_effect effect = {0};

    bench_request(bench, 7, 1, 10);
    read_ask(bench, 7);
    read_ask(bench, 8);
    bench_forget(bench);
    confirm(bench, 3, 2, 2); /* it follows somebody in term 2 */
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_FOLLOWER);
    cr_assert_eq(effects_of(bench, OCTO_EFFECT_READ, &effect), 2);
    cr_assert_eq(effect.read.status, OCTO_ERR_NOT_LEADER);
    cr_assert_eq(effects_of(bench, OCTO_EFFECT_ABANDONED, &effect), 1);
    cr_assert_eq(effect.abandoned.term, 1);
    bench_settle(bench);
    bench_timer(bench);
    cr_assert_eq(effects_of(bench, OCTO_EFFECT_ABANDONED, &effect), 1, "once");
    bench_free(bench);
}

/* ---- Followers ------------------------------------------------------------------------------- */

Test(reads, a_follower_confirms_in_a_saved_term)
{
    struct bench *bench = bench_open(1, 3);
    struct octo_message answer;

    confirm_ask(bench, 2, 5, 1);
    cr_assert_eq(bench_view(bench).term, 5);
    cr_assert_eq(bench_view(bench).leader, 2);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_CONFIRM_RESPONSE, 0), 0, "K3");
    confirm_ask(bench, 2, 5, 2);
    bench_settle(bench);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_CONFIRM_RESPONSE, 2, &answer), 1);
    cr_assert_eq(answer.term, 5);
    cr_assert_eq(answer.confirm_response.round, 2);
    cr_assert_eq(answer.confirm_response.sessions_max, bench->config.sessions_max);
    cr_assert_eq(answer.confirm_response.machine_memory_bytes, bench->config.machine_memory_bytes);
    bench_forget(bench);
    confirm_ask(bench, 3, 4, 9); /* an old leader learns the term */
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_CONFIRM_RESPONSE, 3, &answer), 1);
    cr_assert_eq(answer.term, 5);
    cr_assert_eq(answer.confirm_response.round, 0, "a leader of both terms counts anew in each");
    cr_assert_eq(bench_view(bench).leader, 2);
    confirm_ask(bench, 3, 5, 1); /* a second leader in one term: no correct node is */
    cr_assert_eq(bench_probe(bench, OCTO_MARK_MESSAGE_REFUSED), 1);
    bench_free(bench);
}
