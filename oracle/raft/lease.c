/* linearizable: both sides of a lease (thesis 6.4.1). A broken lease rarely causes a stale read, so
 * the rules are checked directly. Each uses one node's own clock, and holds under any drift.
 *
 * - A node gives no vote or pre-vote before its promise ends. It cannot know for how long it was
 *   down, so the promise begins again at each boot, whatever its settings are then, until one
 *   incarnation has outlasted it.
 * - The exception is a candidate to which the leader of the term before has sent TIMEOUT_NOW. No
 *   other candidate may claim that.
 * - A leader reads by lease only within the promises of a majority, counted from its
 *   requests, and never after it has told another node to take over.
 */
#include "oracle/oracle_state.h"

/* These fields of LEASE_REQUEST and LEASE_RESPONSE are in kernel/wire/messages.h. */
#define AT_ROUND   ORACLE_MESSAGE_FIELDS
#define AT_PROMISE (ORACLE_MESSAGE_FIELDS + 16u)

#define PPM 1000000u

void octo_oracles_lease_drift(struct octo_oracles *oracles, uint32_t drift_ppm)
{
    oracles->lease_drift_ppm = drift_ppm;
}

static bool took(const struct oracle_step *step, enum octo_message_type type)
{
    const struct octo_event *input = step->seen->input;

    return input->kind == OCTO_EVENT_MESSAGE && step->refused == 0 &&
           input->message.size > ORACLE_MESSAGE_FIELDS &&
           input->message.bytes[ORACLE_MESSAGE_TYPE] == type;
}

struct octo_lease_cases octo_oracles_lease_cases(struct octo_oracles *oracles)
{
    const struct octo_lease_cases cases = oracles->lease_cases;

    oracles->lease_cases = (struct octo_lease_cases){.judged = 0};
    return cases;
}

/* Returns true if the leader of the term before has told this candidate to take over. */
static bool handed_over(struct octo_oracles *oracles, octo_term term, octo_node_id candidate)
{
    const struct oracle_term *before = oracle_term_of(oracles, term - 1);

    return before != NULL && (before->successors >> candidate & 1) != 0;
}

static bool bound(const struct oracle_step *step)
{
    return step->node->ready && step->seen->input->now < step->node->lease_promise.until;
}

static void promise_broken(struct octo_oracles *oracles, const struct oracle_step *step,
                           const char *verb, octo_node_id candidate, octo_term term)
{
    const struct oracle_promise *promise = &step->node->lease_promise;

    oracle_break(
        oracles, OCTO_PROPERTY_LINEARIZABLE,
        ABOUT_ELECTION SAY_NODE
        " %s for " SAY_NODE " in term %" PRIu64 ", %" PRIu64
        " ns before the end of the lease that it granted at event " SAY_EVENT SAY_NOTE("%s"),
        step->node->id, verb, candidate, term, promise->until - step->seen->input->now,
        promise->event, promise->restarted ? ", counted from its restart" : "");
}

static void promise_judge(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct octo_node_view *view = &step->view;
    struct oracle_node *node = step->node;
    struct oracle_promise *promise = &node->lease_promise;

    if (step->seen->input->kind == OCTO_EVENT_BOOT) {
        promise->until = step->seen->input->now + promise->length_ns;
        promise->restarted = true;
    }
    if (promise->restarted && step->seen->input->now >= promise->until)
        promise->length_ns = 0;
    if (!bound(step))
        return;
    const bool votes = view->vote != 0 && (view->vote != node->voted || view->term != node->term);
    if (votes && handed_over(oracles, view->term, view->vote)) {
        oracles->lease_cases.handed_over++;
        if (view->term != promise->term) /* Otherwise the promise was made to the successor. */
            promise->until = 0;
        return;
    }
    if (votes || took(step, OCTO_MESSAGE_VOTE_REQUEST) || took(step, OCTO_MESSAGE_PRE_VOTE_REQUEST))
        *(promise->restarted ? &oracles->lease_cases.restarted : &oracles->lease_cases.judged) += 1;
    if (votes)
        promise_broken(oracles, step, "votes", view->vote, view->term);
}

static void promise_receive(const struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_lease *lease = &step->node->lease;
    const uint8_t *bytes = step->seen->input->message.bytes;
    const octo_node_id from = octo_oracles_node(oracles, octo_get_u32(bytes + ORACLE_MESSAGE_FROM));

    if (step->seen->input->message.size < AT_PROMISE + sizeof(uint64_t) ||
        octo_get_u64(bytes + ORACLE_MESSAGE_TERM) != lease->term)
        return;
    const octo_time_ns asked =
        lease->asked_at[octo_get_u64(bytes + AT_ROUND) % ORACLE_LEASE_ROUNDS];
    /* The follower's clock may be fast by the configured bound, and the leader's slow. */
    const uint64_t drift = oracles->lease_drift_ppm;
    const octo_time_ns lasts = octo_get_u64(bytes + AT_PROMISE) * (PPM - drift) / (PPM + drift);
    lease->until[from] = octo_max_u64(lease->until[from], asked + lasts);
}

static void read_judge(struct octo_oracles *oracles, const struct oracle_step *step,
                       const struct oracle_members *members)
{
    const struct oracle_lease *lease = &step->node->lease;
    uint32_t promised = 1u << step->node->id;

    oracles->lease_cases.judged++;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++)
        promised |= step->seen->input->now < lease->until[id] ? 1u << id : 0;
    if (lease->handed_over || !oracle_majority(members, promised))
        oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                     ABOUT_READ SAY_NODE " answers a read by lease in term %" PRIu64 " %s",
                     step->node->id, lease->term,
                     lease->handed_over ? "after it has told another node to take over"
                                        : "without current promises of a majority");
}

static void leader_follow(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    struct oracle_lease *lease = &node->lease;
    const uint32_t reads = octo_node_marks(step->seen->node)[OCTO_MARK_READ_LEASED];

    if (lease->term != step->view.term)
        *lease = (struct oracle_lease){.term = step->view.term, .reads = reads};
    if (took(step, OCTO_MESSAGE_LEASE_RESPONSE))
        promise_receive(oracles, step);
    /* node->log is the log before this step. If the step has appended, the membership may
     * differ. */
    if (reads != lease->reads && step->view.last == node->log.last)
        read_judge(oracles, step, oracle_members_of(oracles, &node->log));
    lease->reads = reads;
}

static void message_follow(struct octo_oracles *oracles, const struct oracle_step *step,
                           const struct octo_effect *effect)
{
    struct oracle_node *node = step->node;
    const uint8_t *bytes = effect->send.bytes;
    const octo_time_ns now = step->seen->input->now;
    const octo_term term = octo_get_u64(bytes + ORACLE_MESSAGE_TERM);
    const uint8_t type = bytes[ORACLE_MESSAGE_TYPE];

    if (type == OCTO_MESSAGE_LEASE_REQUEST) {
        node->lease.asked_at[octo_get_u64(bytes + AT_ROUND) % ORACLE_LEASE_ROUNDS] = now;
    } else if (type == OCTO_MESSAGE_TIMEOUT_NOW) {
        struct oracle_term *led = oracle_term_of(oracles, term);
        node->lease.handed_over = true;
        if (led != NULL && led->leader == node->id)
            led->successors |= 1u << effect->send.to;
    } else if (type == OCTO_MESSAGE_LEASE_RESPONSE) {
        const octo_time_ns length = octo_get_u64(bytes + AT_PROMISE);
        node->lease_promise.term = term;
        if (now + length >= node->lease_promise.until)
            node->lease_promise = (struct oracle_promise){.length_ns = length,
                                                          .until = now + length,
                                                          .term = term,
                                                          .event = step->seen->event};
    } else if (type == OCTO_MESSAGE_PRE_VOTE_RESPONSE) {
        if (bytes[ORACLE_RESPONSE_GRANTED] != 0 && bound(step))
            promise_broken(oracles, step, "would vote", effect->send.to, term);
    } else if (type == OCTO_MESSAGE_TRANSFER_VOTE_REQUEST &&
               !handed_over(oracles, term, node->id)) {
        oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                     ABOUT_ELECTION SAY_NODE " claims a transfer in term %" PRIu64
                                             ", but the leader before has not handed over to it",
                     node->id, term);
    }
}

void oracle_lease_follow(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct octo_effects *effects = step->seen->effects;

    promise_judge(oracles, step);
    if (step->view.role == OCTO_ROLE_LEADER)
        leader_follow(oracles, step);
    for (uint32_t i = 0; i < effects->count && !oracles->stopped; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_SEND && effect->send.size > ORACLE_MESSAGE_FIELDS)
            message_follow(oracles, step, effect);
    }
}
