/* snapshot-equals-prefix: on every node, a snapshot equals the applied prefix, byte for byte.
 * durable-ack: a node's disk holds the snapshots that the node reports.
 *
 * Snapshots at the same index are compared with each other when they are reported durable, and with
 * the replay of the committed sequence at the end of the run. */
#include "oracle/oracle_state.h"

/* Returns the item for `index`, which it adds with `node` 0 if necessary, or NULL if memory is
 * full. */
static struct oracle_saved *saved_at(struct octo_oracles *oracles, octo_index index)
{
    uint32_t at = oracles->saved_count;

    while (at > 0 && oracles->saved[at - 1].snapshot.at.index >= index)
        at--;
    if (at < oracles->saved_count && oracles->saved[at].snapshot.at.index == index)
        return &oracles->saved[at];
    if (!oracle_space(oracles, &oracles->saved, &oracles->saved_capacity,
                      (uint64_t)oracles->saved_count + 1, sizeof *oracles->saved))
        return NULL;
    struct oracle_saved *item = &oracles->saved[at];
    memmove(item + 1, item, (oracles->saved_count - at) * sizeof *item);
    oracles->saved_count++;
    *item = (struct oracle_saved){.node = 0};
    return item;
}

static bool snapshots_equal(const struct oracle_snapshot *a, const struct oracle_snapshot *b)
{
    return a->sessions_bytes == b->sessions_bytes && a->sessions_hash == b->sessions_hash &&
           (a->machine_version != b->machine_version ||
            (a->machine_bytes == b->machine_bytes && a->machine_hash == b->machine_hash));
}

/* Checks a node's durable snapshot against the committed sequence and the snapshots of other
 * nodes. */
static void snapshot_judge(struct octo_oracles *oracles, const struct oracle_node *node)
{
    const struct oracle_snapshot *snapshot = &node->image.snapshot;
    const octo_index index = snapshot->at.index;

    oracles->cases[OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX]++;
    if (index == 0 || !oracle_committed_is(oracles, index, snapshot->at.chain) ||
        oracle_committed_at(oracles, index)->term != snapshot->at.term ||
        snapshot->in_force != oracle_version_at(oracles, index)) {
        oracle_break(oracles, OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX,
                     ABOUT_SNAPSHOT SAY_NODE
                     "'s snapshot %u says that it is of index " SAY_ENTRY " (term %" PRIu64
                     ", machine version %u), which is not what the cluster committed",
                     node->id, snapshot->number, index, snapshot->at.term, snapshot->in_force);
        return;
    }
    struct oracle_saved *saved = saved_at(oracles, index);
    if (saved == NULL)
        return;
    if (saved->node == 0) {
        *saved =
            (struct oracle_saved){.snapshot = *snapshot, .event = oracles->event, .node = node->id};
        return;
    }
    if (snapshots_equal(snapshot, &saved->snapshot))
        return;
    const bool sessions = snapshot->sessions_bytes != saved->snapshot.sessions_bytes ||
                          snapshot->sessions_hash != saved->snapshot.sessions_hash;
    oracle_break(oracles, OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX,
                 ABOUT_SNAPSHOT SAY_NODE "'s snapshot at index " SAY_ENTRY
                                         " has other %s than " SAY_NODE "'s of event " SAY_EVENT,
                 node->id, index, sessions ? "sessions" : "state", saved->node, saved->event);
}

static bool snapshot_durable(struct octo_oracles *oracles, const struct oracle_step *step,
                             octo_index index, uint64_t number, const char *how)
{
    struct oracle_node *node = step->node;
    const struct oracle_snapshot *snapshot = &node->image.snapshot;

    oracle_image_refresh(oracles, node, step->images);
    if (oracles->stopped)
        return false;
    if (snapshot->at.index == index && (number == 0 || snapshot->number == number))
        return true;
    /* A snapshot that the node abandoned may be durable at this or a higher index: its name
     * survived a failed sync, or its removal did not. The next boot may load it, so it covers what
     * the node reports. */
    if (snapshot->at.index >= index &&
        oracle_snapshot_durable(oracles, node->id, index, number, step->images))
        return true;
    if (oracles->stopped)
        return false;
    oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                 ABOUT_SNAPSHOT SAY_NODE " %s a snapshot at index " SAY_ENTRY " (number %" PRIu64
                                         "), but durable is number %u, index " SAY_ENTRY,
                 node->id, how, index, number, snapshot->number, snapshot->at.index);
    return false;
}

/* A snapshot from the leader is durable for a while before the node reports that it is installed.
 */
octo_index octo_oracles_saved(struct octo_oracles *oracles, octo_node_id id,
                              const struct octo_images *images)
{
    struct oracle_node *node = &oracles->nodes[id];

    oracle_image_refresh(oracles, node, images);
    return octo_max_u64(node->saved, node->image.snapshot.at.index);
}

void oracle_snapshot_saved(struct octo_oracles *oracles, const struct oracle_step *step,
                           const struct octo_trace *trace)
{
    const octo_index index = trace->words[0];

    if (!snapshot_durable(oracles, step, index, trace->words[2], "has saved"))
        return;
    step->node->saved = index;
    snapshot_judge(oracles, step->node);
}

/* Checks that the log which the snapshot replaced is gone from both log copies: each must continue
 * from a base record or from the snapshot's last entry. The copies are read as the next boot would
 * read them, from the highest durable snapshot, which may be one that the node abandoned. */
static void base_judge(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;

    oracle_image_refresh(oracles, node, step->images);
    const octo_index index = node->image.snapshot.at.index;
    const uint64_t chain = node->image.snapshot.at.chain;
    for (uint32_t i = 0; i < ORACLE_COPIES && !oracles->stopped; i++) {
        const struct oracle_log *log = &node->image.log_copies[i].log;
        if ((log->base.index != index || log->base.chain != chain) &&
            !oracle_log_has(log, index, chain))
            oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                         ABOUT_SNAPSHOT SAY_NODE
                         " stands on a snapshot at index " SAY_ENTRY
                         ", and its %s topic does not go on from there: base %" PRIu64
                         ", last %" PRIu64,
                         node->id, index, i == 0 ? "main" : "recovery", log->base.index, log->last);
    }
}

void oracle_snapshot_installed(struct octo_oracles *oracles, const struct oracle_step *step,
                               const struct octo_trace *trace)
{
    struct oracle_node *node = step->node;
    const octo_index index = trace->words[0];

    if (!snapshot_durable(oracles, step, index, trace->words[2], "has installed"))
        return;
    node->saved = index;
    snapshot_judge(oracles, node);
    if (oracles->stopped)
        return;
    if (index <= node->applied) {
        oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                     ABOUT_SNAPSHOT ABOUT_STATE SAY_NODE " installs a snapshot at index " SAY_ENTRY
                                                         ", having applied " SAY_ENTRY,
                     node->id, index, node->applied);
        return;
    }
    node->applied = index;
    /* A node that lost a later snapshot has a log that continues from there, until it reports
     * otherwise. */
    if (!oracle_may_lose(node))
        base_judge(oracles, step);
}

/* The node has read back a snapshot that it wrote, and found it invalid. Either a disk has
 * corrupted it, here or at its source, or it was assembled from parts that do not belong
 * together. */
void oracle_snapshot_failed(struct octo_oracles *oracles, const struct oracle_step *step,
                            const struct octo_trace *trace)
{
    if (trace->words[1] != (uint64_t) - (int64_t)OCTO_ERR_CHECKSUM)
        return;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        if (oracles->nodes[id].lied)
            return;
    }
    oracle_break(oracles, OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX,
                 ABOUT_SNAPSHOT ABOUT_DISK SAY_NODE " has written a snapshot at index " SAY_ENTRY
                                                    " that is damaged, and no disk has ever lied",
                 step->node->id, trace->words[0]);
}

void oracle_snapshot_restored(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const octo_index index = step->view.snapshot;

    if (index == 0) /* a lost snapshot is detected by the missing entries */
        return;
    const bool lost = oracle_may_lose(node);
    if (!lost && !snapshot_durable(oracles, step, index, 0, "starts from"))
        return;
    if (!lost && index < node->saved) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_SNAPSHOT SAY_NODE " starts from a snapshot at index " SAY_ENTRY
                                             ", but has said that it has one at " SAY_ENTRY,
                     node->id, index, node->saved);
        return;
    }
    node->saved = index;
    node->applied = index;
    if (!lost)
        snapshot_judge(oracles, node);
    if (!lost && !oracles->stopped && node->image.snapshot.at.index == index)
        base_judge(oracles, step);
}

/* ---- The end --------------------------------------------------------------------------------- */

/* Has the state machine write its whole snapshot to `out`. Returns false if it does not fit. */
static bool machine_snapshot(const struct octo_machine *machine,
                             const struct octo_machine_context *context, struct octo_buffer *out)
{
    uint64_t cursor = 0;
    bool done = false;

    out->size = 0;
    while (!done && out->size < out->capacity) {
        struct octo_buffer piece = {
            .bytes = out->bytes + out->size,
            .capacity = out->capacity - out->size,
        };
        done = machine->snapshot(context, &cursor, &piece);
        if (piece.size == 0 && !done)
            return false;
        out->size += piece.size;
    }
    return done;
}

static void replayed_judge(struct octo_oracles *oracles, const struct octo_machine_context *context,
                           const struct oracle_saved *saved, struct octo_arena scratch)
{
    const struct oracle_snapshot *snapshot = &saved->snapshot;
    /* Even for the last piece, the state machine gets as much space as a node would give it. */
    struct octo_buffer out = {.capacity = (uint32_t)snapshot->machine_bytes + OCTO_BLOCK_RAW_MAX};

    out.bytes = octo_arena_alloc(&scratch, out.capacity);
    if (out.bytes == NULL) {
        oracle_undecided(oracles, "no memory for the machine's snapshot at index %" PRIu64,
                         snapshot->at.index);
        return;
    }
    struct octo_machine_context written = *context;
    written.version = snapshot->machine_version;
    if (machine_snapshot(oracles->config.machine, &written, &out) &&
        out.size == snapshot->machine_bytes &&
        oracle_hash(out.bytes, out.size, 0) == snapshot->machine_hash)
        return;
    oracle_break(oracles, OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX,
                 ABOUT_SNAPSHOT SAY_NODE "'s snapshot at index " SAY_ENTRY " (event " SAY_EVENT
                                         ") is not the state after the entries up to there",
                 saved->node, snapshot->at.index, saved->event);
}

void oracle_snapshot_replayed(struct octo_oracles *oracles,
                              const struct octo_machine_context *context, octo_index index,
                              uint32_t *next, struct octo_arena scratch)
{
    while (*next < oracles->saved_count && oracles->saved[*next].snapshot.at.index < index)
        ++*next;
    if (*next == oracles->saved_count || oracles->saved[*next].snapshot.at.index != index)
        return;
    replayed_judge(oracles, context, &oracles->saved[*next], scratch);
}
