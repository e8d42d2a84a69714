/* Applies committed entries, in log order and identically on every node. */
#include "kernel/node/state.h"

/* ---- Commands -------------------------------------------------------------------------------- */

/* A kept result is copied: another command of the same session may be recorded over it before the
 * host has read the reply. */
static const uint8_t *result_copy(struct octo_step *step, const uint8_t *result, uint32_t size)
{
    uint8_t *copy = octo_step_bytes(step, size);

    if (size > 0)
        memcpy(copy, result, size);
    return copy;
}

struct octo_outcome octo_node_kept(struct octo_step *step, enum octo_session_verdict verdict,
                                   const uint8_t *result, uint32_t size)
{
    switch (verdict) {
    case OCTO_SESSION_NEW:
        break;
    case OCTO_SESSION_DUPLICATE:
        octo_step_probe(step, OCTO_MARK_DUPLICATE_COMMAND);
        return (struct octo_outcome){.result = result_copy(step, result, size), .size = size};
    case OCTO_SESSION_STALE:
        octo_step_probe(step, OCTO_MARK_STALE_COMMAND);
        return (struct octo_outcome){.status = OCTO_ERR_STALE};
    case OCTO_SESSION_SUPERSEDED:
        octo_step_probe(step, OCTO_MARK_STALE_COMMAND);
        return (struct octo_outcome){.status = OCTO_ERR_SUPERSEDED};
    case OCTO_SESSION_FULL:
        octo_step_probe(step, OCTO_MARK_SESSIONS_FULL);
        return (struct octo_outcome){.status = OCTO_ERR_SESSIONS_FULL};
    case OCTO_SESSION_GONE:
        octo_step_probe(step, OCTO_MARK_SESSION_GONE);
        return (struct octo_outcome){.status = OCTO_ERR_SESSION_GONE};
    }
    octo_assert(false); /* a NEW command must be applied instead */
    return (struct octo_outcome){.status = OCTO_ERR_OK};
}

static struct octo_outcome command_execute(struct octo_node *node, struct octo_step *step,
                                           const struct octo_entry *entry,
                                           struct octo_session_found session)
{
    const uint32_t capacity = octo_sessions_limits(node->sessions)->result_bytes_max;
    struct octo_buffer result = {.bytes = octo_step_bytes(step, capacity), .capacity = capacity};

    step->effects->machine->apply(&node->machine, entry->command, entry->size, &result);
    if (node->machine.failure != OCTO_ERR_OK)
        return (struct octo_outcome){.status = OCTO_ERR_APPLY};
    octo_assert(result.size <= capacity);
    octo_sessions_record(node->sessions, session, entry->sequence, result.bytes, result.size);
    return (struct octo_outcome){.result = result.bytes, .size = result.size};
}

/* Applies a command at most once, however often the log holds it (thesis 6.3). A command whose
 * session is gone is never applied. */
static struct octo_outcome command_apply(struct octo_node *node, struct octo_step *step,
                                         const struct octo_entry *entry)
{
    const bool opened = entry->kind == OCTO_ENTRY_CALL;
    const struct octo_session_found session =
        octo_sessions_find(node->sessions, entry->client, opened);
    const uint8_t *result = NULL;
    uint32_t size = 0;

    if (opened && !octo_sessions_use(node->sessions, session))
        return octo_node_kept(step, OCTO_SESSION_GONE, NULL, 0);
    const enum octo_session_verdict verdict =
        octo_sessions_look(node->sessions, session, entry->sequence, &result, &size);
    if (verdict == OCTO_SESSION_NEW)
        return command_execute(node, step, entry, session);
    return octo_node_kept(step, verdict, result, size);
}

/* ---- Sessions and limits --------------------------------------------------------------------- */

static void session_apply(struct octo_node *node, struct octo_step *step,
                          const struct octo_entry *entry, bool awaited)
{
    const bool opens = entry->kind == OCTO_ENTRY_OPEN;
    const octo_client_id client = opens ? OCTO_CLIENT_OPENED + entry->index : entry->client;
    enum octo_err err = OCTO_ERR_OK;

    if (opens && !octo_sessions_open(node->sessions, client))
        err = OCTO_ERR_SESSIONS_FULL;
    else if (!opens && !octo_sessions_close(node->sessions, client))
        err = OCTO_ERR_SESSION_GONE;
    if (opens)
        octo_step_probe(step,
                        err == OCTO_ERR_OK ? OCTO_MARK_SESSION_OPENED : OCTO_MARK_SESSIONS_FULL);
    if (awaited)
        octo_step_session(step, opens ? entry->client : 0, err, 0,
                          err == OCTO_ERR_SESSIONS_FULL ? 0 : client);
}

/* Checks that this node has the capacity for the limits in an entry. */
static enum octo_err limits_judge(struct octo_node *node, const struct octo_entry *entry)
{
    struct octo_limits limits;

    if (octo_limits_decode(entry->command, &limits) != OCTO_ERR_OK)
        return OCTO_ERR_OK; /* no leader writes this; every node ignores it */
    const enum octo_err err = octo_limits_room(&limits, &node->config);
    if (err != OCTO_ERR_OK)
        node->wanted = limits;
    return err;
}

static void limits_apply(struct octo_node *node, struct octo_step *step,
                         const struct octo_entry *entry)
{
    struct octo_limits limits;

    if (octo_limits_decode(entry->command, &limits) != OCTO_ERR_OK)
        return;
    const enum octo_err err = octo_sessions_raise(node->sessions, &limits);
    octo_assert(err == OCTO_ERR_OK); /* checked by limits_judge */
    limits = *octo_sessions_limits(node->sessions);
    octo_allocator_grow(node->machine.allocator, octo_limits_memory(&limits));
    octo_step_probe(step, OCTO_MARK_LIMITS_RAISED);
    octo_step_trace(step, OCTO_TRACE_LIMITS, limits.sessions_max, limits.result_bytes_max,
                    octo_limits_memory(&limits), limits.session_idle_ns);
}

/* ---- The log --------------------------------------------------------------------------------- */

static void entry_apply(struct octo_node *node, struct octo_step *step,
                        const struct octo_entry *entry)
{
    /* Only the leader that appended the entry in this term has a client waiting. */
    const bool awaited =
        node->raft.role == OCTO_ROLE_LEADER && entry->term == octo_wal_term(node->wal);

    octo_step_trace(step, OCTO_TRACE_APPLY, entry->index, entry->term, entry->client,
                    entry->sequence);
    node->machine.index = entry->index;
    octo_node_time_apply(node, step, entry);
    if (node->machine.failure != OCTO_ERR_OK)
        return;
    /* A no-op has no time, and neither has a table that was just read from a snapshot. */
    step->probes[OCTO_MARK_SESSION_EXPIRED] +=
        octo_sessions_advance(node->sessions, node->machine.time);
    switch (entry->kind) {
    case OCTO_ENTRY_NOOP:
    case OCTO_ENTRY_TICK:
        break;
    case OCTO_ENTRY_COMMAND:
    case OCTO_ENTRY_TIMED:
    case OCTO_ENTRY_CALL: {
        const struct octo_outcome outcome = command_apply(node, step, entry);
        node->work.bytes += (uint64_t)entry->size + outcome.size;
        node->version.used = true;
        if (awaited && outcome.status != OCTO_ERR_APPLY)
            octo_step_reply(step, entry->client, entry->sequence, outcome.status, 0, outcome.result,
                            outcome.size);
        break;
    }
    case OCTO_ENTRY_OPEN:
    case OCTO_ENTRY_CLOSE:
        session_apply(node, step, entry, awaited);
        break;
    case OCTO_ENTRY_LIMITS:
        limits_apply(node, step, entry);
        break;
    case OCTO_ENTRY_MEMBERS:
        octo_node_members_apply(node, step, entry);
        break;
    case OCTO_ENTRY_VERSION:
        octo_node_version_apply(node, step, entry);
        break;
    }
}

static bool reached(uint64_t used, uint64_t limit)
{
    return limit != 0 && used >= limit;
}

/* A commit takes about this many iterations of the event loop, each of which may apply entries. */
#define STEP_PARTS 4u

/* Adds an entry that has just been applied to the work of this step. */
static void work_add(struct octo_node *node, struct octo_step *step, const struct octo_entry *entry,
                     octo_time_ns took_ns)
{
    const struct octo_config *config = &node->config;
    struct octo_apply_work *work = &node->work;

    if (reached(took_ns, config->apply_ns_max)) {
        octo_step_probe(step, OCTO_MARK_APPLY_SLOW);
        octo_step_trace(step, OCTO_TRACE_SLOW_APPLY, entry->index, took_ns, entry->size, 0);
    }
    work->took_ns += took_ns;
    work->keys += node->machine.keys;
    work->spent = reached(work->bytes, config->apply_bytes_max) ||
                  reached(work->keys, config->apply_keys_max) ||
                  reached(STEP_PARTS * work->took_ns, config->apply_ns_max);
    if (work->spent)
        octo_step_probe(step, OCTO_MARK_APPLY_LIMITED);
}

/* Returns the index at which this step stops applying, at the latest. */
static octo_index apply_end(struct octo_node *node, const struct octo_step *step)
{
    octo_index end = octo_min_u64(node->raft.commit, octo_node_snapshot_next(node, step));

    if (step->effects->apply_pause > node->applied)
        end = octo_min_u64(end, step->effects->apply_pause);
    if (node->crash.index > node->applied && node->crash.stage != OCTO_CRASH_STAGE_RETRYING)
        end = octo_min_u64(end, node->crash.index - 1);
    return end;
}

/* The index is stored last, because the process may die between any two stores. */
static void record_begin(const struct octo_node *node, const struct octo_entry *entry)
{
    volatile struct octo_apply_record *record = node->crash.record;

    if (record == NULL)
        return;
    record->applying.chain = entry->chain;
    record->applying.term = octo_wal_term(node->wal);
    record->applying.index = entry->index;
}

enum octo_err octo_node_apply(struct octo_node *node, struct octo_step *step)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    uint32_t count = 0;

    if (octo_snapshots_holds(node->snapshots))
        return OCTO_ERR_OK; /* until the snapshot has been serialized or restored */
    const octo_index end = apply_end(node, step);
    octo_time_ns clock = octo_node_stopwatch(node, step);
    while (node->applied < end && count < node->config.apply_max && !node->work.spent) {
        struct octo_entry entry;
        const bool found = octo_log_entry(log, node->applied + 1, &entry);
        octo_assert(found);
        const enum octo_err err = entry.kind == OCTO_ENTRY_LIMITS ? limits_judge(node, &entry)
                                  : entry.kind == OCTO_ENTRY_VERSION
                                      ? octo_node_version_judge(node, step, &entry)
                                      : OCTO_ERR_OK;
        if (err != OCTO_ERR_OK)
            return err;
        octo_assert(!octo_snapshots_holds(node->snapshots));
        const octo_time_ns before = clock;
        node->machine.keys = 0;
        record_begin(node, &entry);
        entry_apply(node, step, &entry);
        clock = octo_max_u64(octo_node_stopwatch(node, step), before);
        if (node->crash.record != NULL)
            node->crash.record->applying.index = 0;
        if (node->machine.failure != OCTO_ERR_OK) {
            octo_step_trace(step, OCTO_TRACE_APPLY_FAILED, entry.index,
                            (uint64_t) - (int64_t)node->machine.failure, 0, 0);
            return OCTO_ERR_APPLY;
        }
        work_add(node, step, &entry, clock - before);
        node->applied++;
        count++;
        if (!octo_snapshots_applied(node->snapshots, step, entry.size))
            return OCTO_ERR_OK;
    }
    if (node->applied < node->raft.commit) {
        octo_step_probe(step, OCTO_MARK_APPLY_PAGED);
        octo_step_deadline(step, octo_node_apply_at(node));
    }
    return OCTO_ERR_OK;
}
