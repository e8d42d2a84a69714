/* The rules of leadership: each is kept by correct nodes, and broken by one that errs once. A
 * step takes a millisecond. */
#include "oracle_logs.h"

#define ELECTION_MS 20u

/* n1 leads three nodes, and n2 has heard it. */
static void lead(void)
{
    rig_election_ns = ELECTION_MS * OCTO_MS;
    steady();
    rig.nodes[2].view.leader = 1;
    cr_assert(rig_step_append(2, 1, 4, 0));
}

static bool stand(octo_node_id id, enum octo_role role)
{
    rig.nodes[id].view.role = role;
    rig.nodes[id].view.leader = 0;
    return rig_step(id);
}

Test(oracles_lead, who_hears_its_leader_does_not_stand)
{
    lead();
    cr_assert_not(stand(2, OCTO_ROLE_PRE_CANDIDATE));
    rig_broke(STEADY_LEAD);

    lead();
    rig.event += ELECTION_MS;
    cr_assert(stand(2, OCTO_ROLE_PRE_CANDIDATE));
    is_right();
    rig_close();

    lead(); /* which has heard nobody */
    cr_assert(stand(3, OCTO_ROLE_PRE_CANDIDATE));
    is_right();
    rig_close();
}

static bool help(octo_node_id id)
{
    rig_send((struct octo_message){.type = OCTO_MESSAGE_PRE_VOTE_RESPONSE,
                                   .term = 2,
                                   .pre_vote_response = {.granted = 1}},
             id, 3);
    return rig_step(id);
}

Test(oracles_lead, who_hears_its_leader_helps_nobody_else)
{
    lead();
    cr_assert_not(help(2));
    rig_broke(STEADY_LEAD);

    lead();
    cr_assert_not(help(1)); /* it leads itself */
    rig_broke(STEADY_LEAD);

    lead();
    rig.event += ELECTION_MS;
    cr_assert(help(2));
    is_right();
    rig_close();
}

/* n1 takes an answer of n2, and gives up its lead some time later. */
static bool give_up(uint32_t after_ms)
{
    static uint8_t bytes[128];
    const struct octo_message message = {.type = OCTO_MESSAGE_APPEND_RESPONSE,
                                         .from = 2,
                                         .to = 1,
                                         .term = 1,
                                         .append_response = {.granted = 1, .index = 4}};
    const struct octo_event input = {
        .kind = OCTO_EVENT_MESSAGE,
        .message = {.bytes = bytes,
                    .size = octo_message_encode(&message, RIG_CLUSTER, bytes, sizeof bytes)},
    };

    cr_assert_gt(input.message.size, 0);
    cr_assert(rig_step_with(1, &input));
    rig.event += after_ms;
    rig.nodes[1].view.role = OCTO_ROLE_FOLLOWER;
    return rig_step(1);
}

Test(oracles_lead, who_is_answered_does_not_give_up)
{
    lead();
    cr_assert_not(give_up(ELECTION_MS / 2));
    rig_broke(STEADY_LEAD);

    lead();
    cr_assert(give_up(ELECTION_MS));
    is_right();
    rig_close();

    lead();
    rig.nodes[1].probes[OCTO_MARK_STEPPED_DOWN_DISK]++; /* it says why */
    cr_assert(give_up(1));
    is_right();
    rig_close();
}

Test(oracles_lead, nobody_takes_over_a_term_in_which_nobody_stood)
{
    lead();
    rig_vote(3, 1, 0);
    cr_assert(rig_step(3));
    rig_vote(3, 2, 0);
    cr_assert_not(rig_step(3));
    rig_broke(STEADY_LEAD);
}

Test(oracles_lead, a_sound_majority_keeps_its_leader)
{
    const struct octo_service service = {.node_count = 3, .election_ns = OCTO_MS};
    octo_term term = 1;

    lead();
    octo_oracles_sound(rig.oracles, &service, rig.event * OCTO_MS);
    do {
        rig.nodes[1].view.role = OCTO_ROLE_FOLLOWER;
        rig.event += ELECTION_MS;
        cr_assert_lt(term, 100);
    } while (rig_elect(1, ++term, N(2)));
    cr_assert_eq(term, 1 + 12 + 1, "%u", (unsigned)term);
    rig_broke(STEADY_LEAD);
}

/* ---- Leases ---------------------------------------------------------------------------------- */

static bool take(octo_node_id id, struct octo_message message)
{
    static uint8_t bytes[128];
    struct octo_event input = {.kind = OCTO_EVENT_MESSAGE, .message = {.bytes = bytes}};

    message.to = id;
    input.message.size = octo_message_encode(&message, RIG_CLUSTER, bytes, sizeof bytes);
    cr_assert_gt(input.message.size, 0);
    return rig_step_with(id, &input);
}

/* In three steps, n1 asks for a lease, n2 grants it, and n1 hears that. */
static void lease(void)
{
    const struct octo_message promise = {
        .type = OCTO_MESSAGE_LEASE_RESPONSE,
        .from = 2,
        .term = 1,
        .lease_response = {.round = 1, .promise = ELECTION_MS * OCTO_MS}};

    lead();
    rig_send((struct octo_message){.type = OCTO_MESSAGE_LEASE_REQUEST,
                                   .term = 1,
                                   .lease_request = {.round = 1}},
             1, 2);
    cr_assert(rig_step(1));
    rig_send(promise, 2, 1);
    cr_assert(rig_step(2));
    cr_assert(take(1, promise));
}

static bool vote_after_promise(uint32_t ms, bool restart)
{
    lease();
    uint64_t promised = rig.event - 1;
    if (restart) { /* The promise begins again with the first step of the boot. */
        cr_assert(rig_crash(2));
        promised = rig.event + 1;
        cr_assert(rig_boot(2));
    }
    rig.event = promised + ms - 1;
    rig_vote(2, 2, 2);
    return rig_step(2);
}

Test(oracles_lead, a_promise_binds_until_its_end_or_a_transfer)
{
    for (int restart = 0; restart < 2; restart++) {
        cr_assert_not(vote_after_promise(ELECTION_MS - 1, restart));
        rig_broke(LINEARIZABLE);
        cr_assert(vote_after_promise(ELECTION_MS, restart));
        rig_close();
    }
    const struct octo_message handover = {
        .type = OCTO_MESSAGE_TIMEOUT_NOW, .from = 1, .term = 1, .timeout_now = {.last_index = 4}};
    for (octo_node_id successor = 2; successor <= 3; successor++) {
        lease();
        rig_send(handover, 1, successor);
        cr_assert(rig_step(1));
        rig_vote(2, 2, 2);
        cr_assert_eq(take(2, handover), successor == 2);
        rig_close();
    }
}

Test(oracles_lead, a_lease_counts_from_the_request)
{
    lease();
    rig.event += ELECTION_MS - 4;
    rig.nodes[1].probes[OCTO_MARK_READ_LEASED]++;
    cr_assert(rig_step(1));
    rig.nodes[1].probes[OCTO_MARK_READ_LEASED]++;
    cr_assert_not(rig_step(1));
    rig_broke(LINEARIZABLE);
}

/* ---- Log time -------------------------------------------------------------------------------- */

static bool log_time_gains(uint32_t ms, int64_t gain_ns)
{
    rig.event += ms - 1;
    rig.nodes[1].view.clock += ms * OCTO_MS + gain_ns;
    return rig_step(1);
}

Test(oracles_lead, log_time_keeps_the_rate_of_the_leader)
{
    static const int64_t wrong[] = {-1, 1002}; /* A steady gain may be rounded up by 1 ns. */

    for (int i = 0; i < 2; i++) {
        lead();
        cr_assert(log_time_gains(1, 0));
        cr_assert(log_time_gains(ELECTION_MS - 1, OCTO_SECOND));
        cr_assert(log_time_gains(1, 1000));
        cr_assert_not(log_time_gains(1, wrong[i]));
        rig_broke(LOG_TIME);
    }
}
