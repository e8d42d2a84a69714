/* Handles requests from clients and hosts: commands, and opening and closing sessions. */
#include "kernel/node/state.h"

void octo_node_refuse(struct octo_step *step, enum octo_err err, enum octo_event_kind event)
{
    octo_step_trace(step, OCTO_TRACE_REFUSE, (uint64_t) - (int64_t)err, event, 0, 0);
}

/* Returns why this node cannot take requests now, or OK if it can. */
static enum octo_err node_refusal(const struct octo_node *node)
{
    if (node->raft.role == OCTO_ROLE_STARTING)
        return OCTO_ERR_NOT_READY;
    if (octo_snapshots_restoring(node->snapshots)) /* the sessions are incomplete too */
        return OCTO_ERR_NOT_READY;
    if (node->raft.role != OCTO_ROLE_LEADER)
        return OCTO_ERR_NOT_LEADER;
    if (node->raft.withholds)
        return OCTO_ERR_NOT_READY;
    return octo_limits_none(octo_sessions_limits(node->sessions), &node->config)
               ? OCTO_ERR_NOT_READY
               : OCTO_ERR_OK;
}

/* ---- Proposals -----------------------------------------------------------------------------
 *
 * A retried command or OPEN is not appended again if it already awaits application in this leader's
 * log: it is answered when that entry is applied. Entries are found through hash chains, newest
 * first, and compared in the log itself. A chain ends at an entry that is applied or from another
 * term. A stale link from another term at worst leads into another chain, and always to a lower
 * index. */
struct octo_proposals {
    octo_index *newest; /* newest entry in each hash bucket */
    octo_index *before; /* previous entry in the bucket, by index % log_entries_max; 0: none */
};

static uint32_t hashes_count(const struct octo_config *config)
{
    return 1u << (31 - __builtin_clz(config->log_entries_max));
}

size_t octo_node_proposals_bytes(const struct octo_config *config)
{
    return octo_align_up(sizeof(struct octo_proposals), 64) +
           octo_align_up(hashes_count(config) * sizeof(octo_index), 64) +
           octo_align_up(config->log_entries_max * sizeof(octo_index), 64);
}

void octo_node_proposals_init(struct octo_node *node, struct octo_arena *arena)
{
    const size_t newest_bytes = hashes_count(&node->config) * sizeof(octo_index);
    const size_t before_bytes = node->config.log_entries_max * sizeof(octo_index);
    struct octo_proposals *proposals = octo_arena_alloc(arena, sizeof *proposals);

    octo_assert(proposals != NULL);
    proposals->newest = octo_arena_alloc(arena, newest_bytes);
    proposals->before = octo_arena_alloc(arena, before_bytes);
    octo_assert(proposals->newest != NULL);
    octo_assert(proposals->before != NULL);
    memset(proposals->newest, 0, newest_bytes);
    memset(proposals->before, 0, before_bytes);
    node->proposals = proposals;
}

/* A session's commands use adjacent buckets, because the table is larger than the CPU cache. */
static octo_index *proposal_newest(const struct octo_node *node, const struct octo_entry *entry)
{
    const uint64_t hash = octo_mix(entry->client) + entry->sequence;
    const uint32_t mask = hashes_count(&node->config) - 1;

    __builtin_prefetch(&node->proposals->newest[(hash + 1) & mask], 1); /* for its next command */
    return &node->proposals->newest[hash & mask];
}

static octo_index *proposal_before(const struct octo_node *node, octo_index index)
{
    return &node->proposals->before[index % node->config.log_entries_max];
}

/* Appending gives a command a log time and changes its kind, so only CALL and OPEN are compared. */
static bool same_proposal(const struct octo_entry *a, const struct octo_entry *b)
{
    return a->client == b->client && a->sequence == b->sequence &&
           (a->kind == OCTO_ENTRY_CALL) == (b->kind == OCTO_ENTRY_CALL) &&
           (a->kind == OCTO_ENTRY_OPEN) == (b->kind == OCTO_ENTRY_OPEN);
}

/* Whether the entry is in the hash chain that begins at index. */
static bool proposal_waits(const struct octo_node *node, const struct octo_entry *entry,
                           octo_index index)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    struct octo_entry there;

    while (index > node->applied && octo_log_entry(log, index, &there) &&
           there.term == octo_wal_term(node->wal)) {
        if (same_proposal(&there, entry))
            return true;
        const octo_index before = *proposal_before(node, index);
        index = before < index ? before : 0;
    }
    return false;
}

/* Appends the entry, unless it is already in the log. OK: it is answered when it is applied. */
static enum octo_err propose(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry, bool frees)
{
    octo_index *newest = proposal_newest(node, entry);

    if (proposal_waits(node, entry, *newest)) {
        octo_step_probe(step, OCTO_MARK_DUPLICATE_COMMAND);
        return OCTO_ERR_OK;
    }
    const enum octo_err err = octo_raft_propose(&node->raft, step, entry, frees);
    if (err != OCTO_ERR_OK)
        return err;
    const octo_index index = octo_wal_last(node->wal);
    *proposal_before(node, index) = *newest;
    *newest = index;
    return OCTO_ERR_OK;
}

/* ---- Commands -------------------------------------------------------------------------------- */

static bool request_valid(const struct octo_node *node, const struct octo_event *event)
{
    return event->request.client != 0 && event->request.sequence != 0 &&
           event->request.size <= node->config.command_bytes_max;
}

/* Refuses a command that this node could store, but another member perhaps not (kernel/limits.h). A
 * new leader may have yet to apply a higher limit. */
static enum octo_err size_refusal(const struct octo_node *node, uint32_t size)
{
    const struct octo_config *config = &node->config;

    if (size <= octo_sessions_limits(node->sessions)->result_bytes_max ||
        !config->limits_from_log || !config->versions ||
        config->command_bytes_max != config->result_bytes_max)
        return OCTO_ERR_OK;
    return node->applied < octo_max_u64(node->raft.term_first, node->limits_index)
               ? OCTO_ERR_NOT_READY
               : OCTO_ERR_RANGE;
}

/* Looks a request up in the sessions, which reflect only the applied entries. Only the loss of a
 * session is permanent. A verdict that a later entry may change is left to the command's own
 * entry. */
static enum octo_session_verdict request_look(const struct octo_node *node,
                                              const struct octo_event *event,
                                              const uint8_t **result, uint32_t *size)
{
    const octo_client_id client = event->request.client;
    const enum octo_session_verdict verdict = octo_sessions_look(
        node->sessions, octo_sessions_find(node->sessions, client, event->request.opened),
        event->request.sequence, result, size);

    if (verdict == OCTO_SESSION_GONE && client > OCTO_CLIENT_OPENED + node->applied)
        return OCTO_SESSION_NEW; /* its OPEN entry may be unapplied, or another leader's */
    if (verdict == OCTO_SESSION_FULL &&
        !octo_sessions_full(node->sessions, octo_raft_time(&node->raft, node->now)))
        return OCTO_SESSION_NEW; /* an expired session will free a slot */
    return verdict;
}

/* Returns a leader's answer to a valid request: either at once from the session, or OCTO_ERR_OK
 * with no result and *appended set, if the answer will come when the entry is applied. */
static struct octo_outcome request_judge(struct octo_node *node, struct octo_step *step,
                                         const struct octo_event *event, bool *appended)
{
    struct octo_outcome outcome = {.status = OCTO_ERR_OK};
    const enum octo_session_verdict verdict =
        request_look(node, event, &outcome.result, &outcome.size);

    if (verdict != OCTO_SESSION_NEW)
        return octo_node_kept(step, verdict, outcome.result, outcome.size);
    if (event->request.absolute)
        outcome.status = octo_raft_clock_judge(&node->raft, step);
    if (outcome.status != OCTO_ERR_OK)
        return outcome;
    const struct octo_entry command = {
        .kind = event->request.opened ? OCTO_ENTRY_CALL : OCTO_ENTRY_COMMAND,
        .client = event->request.client,
        .sequence = event->request.sequence,
        .command = event->request.command,
        .size = event->request.size,
    };
    outcome.status = propose(node, step, &command, event->request.frees);
    *appended = outcome.status == OCTO_ERR_OK;
    if (outcome.status == OCTO_ERR_FULL)
        octo_step_probe(step, OCTO_MARK_LOG_FULL);
    return outcome;
}

OCTO_FLAT void octo_node_request(struct octo_node *node, struct octo_step *step,
                                 const struct octo_event *event)
{
    struct octo_outcome outcome = {.status = OCTO_ERR_RANGE};
    bool appended = false;

    if (!request_valid(node, event))
        octo_node_refuse(step, outcome.status, OCTO_EVENT_REQUEST);
    else
        outcome.status = node_refusal(node);
    if (outcome.status == OCTO_ERR_OK)
        outcome.status = size_refusal(node, event->request.size);
    if (outcome.status == OCTO_ERR_OK)
        outcome = request_judge(node, step, event, &appended);
    if (appended)
        return;
    if (outcome.status != OCTO_ERR_OK)
        octo_step_probe(step, OCTO_MARK_REQUEST_REFUSED);
    const octo_node_id hint = outcome.status == OCTO_ERR_NOT_LEADER ? node->raft.leader : 0;
    octo_step_reply(step, event->request.client, event->request.sequence, outcome.status, hint,
                    outcome.result, outcome.size);
}

/* ---- Sessions -------------------------------------------------------------------------------- */

/* OK: the request is answered when its entry is applied. */
static enum octo_err session_judge(struct octo_node *node, struct octo_step *step,
                                   const struct octo_event *event)
{
    const bool opens = event->session.close == 0;
    const struct octo_entry entry = {
        .kind = opens ? OCTO_ENTRY_OPEN : OCTO_ENTRY_CLOSE,
        .client = opens ? event->session.token : event->session.close,
    };

    if (opens && octo_sessions_full(node->sessions, octo_raft_time(&node->raft, node->now)))
        return OCTO_ERR_SESSIONS_FULL;
    return opens ? propose(node, step, &entry, event->session.frees)
                 : octo_raft_propose(&node->raft, step, &entry, true);
}

void octo_node_session(struct octo_node *node, struct octo_step *step,
                       const struct octo_event *event)
{
    enum octo_err err = OCTO_ERR_RANGE;

    if ((event->session.token != 0) == (event->session.close != 0))
        octo_node_refuse(step, err, OCTO_EVENT_SESSION);
    else
        err = node_refusal(node);
    if (err == OCTO_ERR_OK)
        err = session_judge(node, step, event);
    if (err == OCTO_ERR_OK)
        return;
    octo_step_probe(step, OCTO_MARK_REQUEST_REFUSED);
    octo_step_session(step, event->session.token, err,
                      err == OCTO_ERR_NOT_LEADER ? node->raft.leader : 0, event->session.close);
}
