/* APPEND_REQUEST at the follower: the consistency check, and appending the entries (section 5.3).
 * replicate.c sends it. */
#include "kernel/raft/parts.h"

static bool entry_present(const struct octo_raft *raft, const struct octo_entry *entry)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (entry->index <= log->base.index)
        return true; /* it is committed and in a snapshot, so it matches */
    return entry->index <= log->last && octo_log_term(log, entry->index) == entry->term;
}

/* This node could not replicate a longer entry to others. */
static bool entry_fits(const struct octo_raft *raft, const struct octo_entry *entry)
{
    return (entry->size <= raft->config->command_bytes_max || entry->kind == OCTO_ENTRY_LIMITS) &&
           octo_raft_members_fit(raft, entry);
}

/* Returns true if an entry after `commit`, and up to `last`, has limits that allow a command of
 * this size and that exceed this node's capacity. The node would halt when it applies them. But if
 * the majority needs it, a new leader commits nothing while it refuses that command. */
__attribute__((cold, noinline)) static bool limits_ahead_exceed(const struct octo_raft *raft,
                                                                octo_index commit, octo_index last,
                                                                uint32_t size)
{
    struct octo_entry entry;
    struct octo_limits limits;

    if (size <= raft->config->result_bytes_max)
        return false;
    for (; last > commit && octo_log_entry(octo_raft_log(raft), last, &entry); last--) {
        if (entry.kind == OCTO_ENTRY_LIMITS && entry.size == OCTO_LIMITS_BYTES &&
            octo_limits_decode(entry.command, &limits) == OCTO_ERR_OK)
            return limits.result_bytes_max >= size;
    }
    return false;
}

/* Returns true if the entry would take a log slot that is reserved for no-ops, although compacting
 * committed entries would free another. This node needs the reserve if it leads next. */
static bool entry_encroaches(const struct octo_log *log, const struct octo_entry *entry,
                             octo_index commit)
{
    return entry->index - log->base.index > octo_log_entries_limit(log) &&
           entry->kind != OCTO_ENTRY_NOOP && commit > log->base.index;
}

/* Appends an entry that the log lacks, replacing any entries at and after its index. `commit` is
 * the leader's commit index. */
static enum octo_err entry_put(struct octo_raft *raft, struct octo_step *step,
                               const struct octo_entry *entry, octo_index commit)
{
    const struct octo_log *log = octo_raft_log(raft);
    const octo_index last = log->last;

    if (entry->index <= raft->commit)
        return OCTO_ERR_MALFORMED; /* no correct leader replaces a committed entry */
    const enum octo_err err =
        entry_encroaches(log, entry, commit) ? OCTO_ERR_FULL : octo_wal_append(raft->wal, entry);
    raft->crowded = err != OCTO_ERR_OK;
    if (err != OCTO_ERR_OK) {
        octo_step_probe(step, OCTO_MARK_LOG_FULL);
        return err;
    }
    if (entry->index <= last) {
        octo_step_probe(step, OCTO_MARK_LOG_TRUNCATED);
        octo_step_trace(step, OCTO_TRACE_TRUNCATE, entry->index, last, octo_raft_term(raft), 0);
        /* No correct leader replaces verified entries, but our state must stay consistent even if
         * one does. */
        raft->verified = octo_min_u64(raft->verified, entry->index - 1);
        raft->acked = octo_min_u64(raft->acked, entry->index - 1);
        raft->told = octo_min_u64(raft->told, entry->index - 1);
    }
    return OCTO_ERR_OK;
}

static void append_trace(const struct octo_raft *raft, struct octo_step *step, octo_index first)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (first != 0)
        octo_step_trace(step, OCTO_TRACE_APPEND, first, log->last, octo_log_term(log, log->last),
                        octo_log_sequence(log, log->last));
}

/* Appends the entries, and returns the last index that is then known to match the leader's log. If
 * an entry is invalid (*err), the entries before it still take effect. The leader resends entries
 * that do not fit. */
OCTO_FLAT static octo_index entries_take(struct octo_raft *raft, struct octo_step *step,
                                         const struct octo_message *message, enum octo_err *err)
{
    octo_index index = message->append_request.prev_index;
    octo_index first = 0; /* first appended index */
    uint32_t at = 0;

    for (uint32_t i = 0; i < message->append_request.entry_count; i++) {
        struct octo_entry entry;
        const uint32_t used = octo_entry_view(message->entries + at, &entry);
        if (!entry_fits(raft, &entry)) {
            if (limits_ahead_exceed(raft, message->append_request.commit, index, entry.size))
                raft->fatal = OCTO_ERR_ROOM_RESULTS;
            *err = OCTO_ERR_RANGE;
            break;
        }
        entry.index = index + 1;
        /* Only a *conflicting* entry truncates the log. An old, overlapping message must not remove
         * later entries (section 5.3). */
        if (entry_present(raft, &entry)) {
            octo_step_probe(step, OCTO_MARK_APPEND_OVERLAPPED);
        } else {
            const enum octo_err put = entry_put(raft, step, &entry, message->append_request.commit);
            if (put == OCTO_ERR_MALFORMED)
                *err = put;
            if (put != OCTO_ERR_OK)
                break;
            first = first == 0 ? entry.index : first;
        }
        index++;
        at += used;
    }
    append_trace(raft, step, first);
    return index;
}

/* The consistency check of section 5.3: the log up to prev_index equals the leader's. */
static bool prev_matches(const struct octo_raft *raft, const struct octo_append_request *request)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (request->prev_index < log->base.index)
        return true; /* it is committed, so every leader has the same entry */
    return request->prev_index <= log->last &&
           octo_log_term(log, request->prev_index) == request->prev_term;
}

enum octo_err octo_raft_leader_hear(struct octo_raft *raft, struct octo_step *step,
                                    octo_node_id from, uint64_t round)
{
    if (raft->leader != 0 && raft->leader != from)
        return OCTO_ERR_MALFORMED; /* a second leader in this term breaks the protocol */
    octo_raft_follow(raft, step, from);
    octo_raft_election_reset(raft, step);
    raft->leader_heard = step->now;
    raft->yields = 0;
    if (raft->declines_for > 0 && round > raft->round)
        raft->declines_for--;
    raft->round = octo_max_u64(raft->round, round);
    octo_wal_fetched_drop(raft->wal); /* the leader's entries take precedence */
    return OCTO_ERR_OK;
}

enum octo_err octo_raft_append_request(struct octo_raft *raft, struct octo_step *step,
                                       const struct octo_message *message)
{
    const struct octo_append_request *request = &message->append_request;

    if (message->term < octo_raft_term(raft)) { /* its sender learns our term and steps down */
        octo_raft_append_refuse(raft, step, message);
        return OCTO_ERR_OK;
    }
    enum octo_err err = octo_raft_leader_hear(raft, step, message->from, request->round);
    if (err != OCTO_ERR_OK)
        return err;
    if (octo_snapshots_restoring(raft->snapshots))
        octo_step_probe(step, OCTO_MARK_APPEND_WHILE_LOADING);
    if (!prev_matches(raft, request)) {
        octo_step_probe(step, OCTO_MARK_APPEND_REJECTED);
        octo_raft_append_refuse(raft, step, message);
        return OCTO_ERR_OK;
    }

    const octo_index index = entries_take(raft, step, message, &err);
    raft->verified = octo_max_u64(raft->verified, index);
    /* The commit index never falls, and rises only as far as this message has verified the log. */
    octo_raft_commit_raise(raft, step, octo_min_u64(request->commit, index));
    octo_wal_behind(raft->wal, request->commit > index);
    /* A heartbeat is answered at once, with the current durable index. Entries are acknowledged
     * once they are durable. */
    if (request->entry_count == 0 || index <= octo_wal_durable(raft->wal))
        raft->ack_due = true;
    return err;
}
