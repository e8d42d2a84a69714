/* With check-quorum, a leader that hears no majority steps down (Raft thesis, section 6.2).
 *
 * It looks at a timer, once in each election timeout. Its first look after the last majority may
 * still count that one, and the second cannot:
 *
 *     a majority has answered ── timeout ──> a timer ── timeout ──> a timer: it leads no more
 *
 * The times are on the leader's own clock, and a paused node gets no timer. No fault exempts this.
 */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

static bool most_of(uint32_t voters, uint32_t set)
{
    return voters == 0 || 2 * octo_members_count(voters & set) > octo_members_count(voters);
}

static bool majority_heard(const struct replica_quorum *quorum, octo_node_id self)
{
    const uint32_t heard = quorum->heard | 1u << octo_slot(self);

    return most_of(quorum->voters, heard) && most_of(quorum->outgoing, heard);
}

static void wait_begin(struct replica_quorum *quorum, octo_time_ns now)
{
    quorum->heard = 0;
    quorum->overdue = false;
    quorum->majority_at = now;
}

/* A new leader, and one with new members, has the whole time to hear them. */
__attribute__((noinline)) static void role_follow(struct octo_world *world, octo_node_id id,
                                                  octo_time_ns now)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica_quorum *const quorum = &replicas->nodes[id].quorum;
    struct octo_node_view view;
    struct octo_members members;

    (void)replica_look(world, id, &view);
    quorum->term = 0;
    if (view.role != OCTO_ROLE_LEADER || !replicas->config.check_quorum)
        return;
    if ((world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) != 0) {
        case_not_judged(world, CHECK_QUORUM);
        return;
    }
    replica_members(world, id, &members);
    *quorum = (struct replica_quorum){
        .term = view.term, .voters = members.voters, .outgoing = members.outgoing};
    wait_begin(quorum, now);
}

/* Returns the node whose answer the event brings, or 0. A request for a pre-vote is no answer. */
static octo_node_id answer_from(const struct octo_event *event, octo_term term)
{
    const uint64_t answers =
        1ull << OCTO_MESSAGE_APPEND_RESPONSE | 1ull << OCTO_MESSAGE_CONFIRM_RESPONSE |
        1ull << OCTO_MESSAGE_SNAPSHOT_RESPONSE | 1ull << OCTO_MESSAGE_CHUNK_RESPONSE;
    struct octo_message_name name;

    if (event->kind == OCTO_EVENT_RECEIVING)
        return event->receiving.from;
    if (event->kind != OCTO_EVENT_MESSAGE ||
        !octo_message_peek(event->message.bytes, event->message.size, &name))
        return 0;
    return (answers >> name.type & 1) != 0 && name.term == term ? name.from : 0;
}

static void timer_judge(struct octo_world *world, octo_node_id id, octo_time_ns now)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica_quorum *const quorum = &replicas->nodes[id].quorum;
    const octo_time_ns since = quorum->overdue ? quorum->overdue_at : quorum->majority_at;

    if (now - since < replicas->config.election_timeout_ns ||
        majority_heard(quorum, replicas->ids[id]))
        return;
    if (!quorum->overdue) {
        case_judged(world, CHECK_QUORUM);
        quorum->overdue = true;
        quorum->overdue_at = now;
        return;
    }
    check_broken(world, CHECK_QUORUM, OCTO_PROPERTY_LIVENESS,
                 ABOUT_ELECTION SAY_NODE
                 " still leads, although no majority has answered it for %" PRIu64 " ms",
                 id, (uint64_t)((now - quorum->majority_at) / OCTO_MS));
}

void quorum_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                   const struct octo_effects *effects)
{
    struct replica_quorum *const quorum = &replicas_of(world)->nodes[id].quorum;

    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_TRACE &&
            (effect->trace.kind == OCTO_TRACE_ROLE ||
             (effect->trace.kind == OCTO_TRACE_MEMBERS && quorum->term != 0)))
            role_follow(world, id, event->now);
    }
    if (quorum->term == 0)
        return;
    if (event->kind == OCTO_EVENT_TIMER)
        timer_judge(world, id, event->now);
    const octo_node_id from = answer_from(event, quorum->term);
    if (from == 0)
        return;
    quorum->heard |= 1u << octo_slot(from);
    if (majority_heard(quorum, replicas_of(world)->ids[id]))
        wait_begin(quorum, event->now);
}
