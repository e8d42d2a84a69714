/* replies: every reply of a node follows from the committed sequence, whether or not a client still
 * waits for it.
 *
 * A reply to a command is recorded when the node sends it, with the entry that the node had applied
 * last. Reads without a log entry are checked in the same way, by reads.c and replay.c if the
 * client accepted the answer, and here if the answer came too late. The replay at the end of the
 * run checks each reply when it has applied that same entry. */
#include "oracle/oracle_state.h"

struct oracle_reply {
    const struct oracle_reply *next; /* the previous reply after the same entry */
    octo_client_id client;
    uint64_t sequence;
    uint64_t event;
    uint64_t hash; /* of the result */
    octo_time_ns time;
    uint32_t size;
    uint32_t read; /* number of the operation + 1, if it is a read; 0: a command */
    int32_t status;
    octo_node_id node;
};

static_assert(sizeof(struct oracle_reply) <= 64, "one line of the arena each");

/* ---- Notes --------------------------------------------------------------------------------- */

static void reply_note(struct octo_oracles *oracles, octo_index index,
                       const struct oracle_reply *reply)
{
    struct oracle_reply *made = octo_arena_alloc(oracles->arena, sizeof *made);
    const struct oracle_reply **first =
        index == 0 ? &oracles->replies : &oracle_committed_at(oracles, index)->replies;

    if (made == NULL) {
        oracle_memory_full(oracles);
        return;
    }
    *made = *reply;
    made->next = *first;
    *first = made;
}

bool oracle_reply_says(enum octo_err status)
{
    return status == OCTO_ERR_OK || status == OCTO_ERR_STALE || status == OCTO_ERR_SESSIONS_FULL ||
           status == OCTO_ERR_SESSION_GONE || status == OCTO_ERR_SUPERSEDED;
}

void oracle_replied(struct octo_oracles *oracles, const struct oracle_step *step,
                    const struct octo_effect *effect)
{
    const struct oracle_reply reply = {
        .client = effect->reply.client,
        .sequence = effect->reply.sequence,
        .event = oracles->event,
        .hash = oracle_hash(effect->reply.result, effect->reply.size, 0),
        .size = effect->reply.size,
        .status = effect->reply.status,
        .node = step->node->id,
    };

    reply_note(oracles, step->node->applied, &reply);
}

bool octo_oracles_overheard(struct octo_oracles *oracles, uint32_t operation, uint64_t event,
                            octo_node_id node, const struct octo_read_state *state,
                            const uint8_t *result, uint32_t size)
{
    if (oracles->stopped)
        return oracles->verdict.property == OCTO_PROPERTY_NONE;
    oracles->event = event;
    octo_assert(operation < oracles->operation_count);
    octo_assert(oracle_operation_at(oracles, operation)->read != NULL);
    const struct oracle_reply reply = {
        .event = event,
        .hash = oracle_hash(result, size, 0),
        .size = size,
        .time = state->time,
        .read = operation + 1,
        .node = node,
    };
    reply_note(oracles, state->index, &reply);
    return true;
}

/* ---- Judgement ----------------------------------------------------------------------------- */

/* Returns what is wrong with a reply to a command, or NULL. */
static const char *command_judge(struct oracle_sessions *sessions, const struct oracle_reply *reply)
{
    struct oracle_session *session = oracle_sessions_find(sessions, reply->client);

    if (reply->status == OCTO_ERR_SESSIONS_FULL)
        return oracle_sessions_full(sessions) ? NULL : "it has no room for a session, and there is";
    if (reply->status == OCTO_ERR_SESSION_GONE)
        return session->client != 0 && oracle_session_gone(sessions, session)
                   ? NULL
                   : "its session is gone, and that is not so";
    if (reply->sequence > session->sequence)
        return "it took effect, and it did not";
    if (reply->status == OCTO_ERR_SUPERSEDED)
        return reply->sequence < session->sequence ? NULL : "it is superseded, and it is the last";
    if (reply->status == OCTO_ERR_STALE && reply->sequence < session->sequence)
        return "it took effect, which the session no longer knows";
    if (reply->status == OCTO_ERR_STALE)
        return oracle_session_dropped(sessions, session)
                   ? NULL
                   : "its result is forgotten, and by the rule it is kept";
    return reply->sequence == session->sequence && reply->size == session->result_size &&
                   reply->hash == session->result_hash
               ? NULL
               : "another result than the replay gives";
}

static bool read_fits(const struct octo_oracles *oracles,
                      const struct octo_machine_context *machine, const struct oracle_reply *reply,
                      struct octo_buffer *answer)
{
    const struct oracle_operation *operation = oracle_operation_at(oracles, reply->read - 1);

    oracle_read_answer(oracles, machine, operation, reply->time, answer);
    return answer->size == reply->size &&
           oracle_hash(answer->bytes, answer->size, 0) == reply->hash;
}

void oracle_replies_judge(const struct octo_oracles *oracles,
                          const struct octo_machine_context *machine,
                          struct oracle_sessions *sessions, octo_index index,
                          struct octo_buffer *answer, struct oracle_wrong *wrong)
{
    const struct oracle_reply *reply =
        index == 0 ? oracles->replies : oracle_committed_at(oracles, index)->replies;

    for (; reply != NULL && wrong->why == NULL; reply = reply->next) {
        if (reply->read == 0)
            wrong->why = command_judge(sessions, reply);
        else if (!read_fits(oracles, machine, reply, answer))
            wrong->why = "something else than the replay gives";
        wrong->reply = reply;
        wrong->index = index;
    }
}

void oracle_reply_broken(struct octo_oracles *oracles, const struct oracle_wrong *wrong)
{
    const struct oracle_reply *reply = wrong->reply;

    if (reply->read != 0)
        oracle_break(oracles, OCTO_PROPERTY_REPLIES,
                     ABOUT_READ SAY_NODE " answers operation " SAY_OPERATION
                                         ", a read, at index " SAY_ENTRY
                                         ": %s (it came late, at event " SAY_EVENT ")",
                     reply->node, reply->read - 1, wrong->index, wrong->why, reply->event);
    else
        oracle_break(oracles, OCTO_PROPERTY_REPLIES,
                     SAY_NODE " answers command " SAY_SEQUENCE " of client " SAY_CLIENT
                              " at event " SAY_EVENT ", having applied entry " SAY_ENTRY ": %s",
                     reply->node, reply->sequence, reply->client, reply->event, wrong->index,
                     wrong->why);
}
