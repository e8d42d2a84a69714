/* commit-monotone, state-machine-safety, and the conditions for committing an entry. Raft, sections
 * 5.3 and 5.4.
 *
 * The committed sequence consists of the entries that leaders were first seen committing. Every
 * node's commits and applies are compared with it by chain hash, in O(1) for any number of
 * entries. */
#include "oracle/oracle_state.h"

octo_index oracle_committed_common(const struct octo_oracles *oracles, const struct oracle_log *log)
{
    octo_index low = log->base.index;
    octo_index high = octo_min_u64(log->last, oracles->committed_count);

    if (high <= low || oracle_log_chain(log, high) == oracle_committed_at(oracles, high)->chain)
        return high;
    while (low < high) {
        const octo_index middle = high - (high - low) / 2;
        if (oracle_log_chain(log, middle) == oracle_committed_at(oracles, middle)->chain)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

/* ---- Clients' newest commands ---------------------------------------------------------------- */

/* Returns the client's item, or the free slot where it belongs. */
static struct oracle_client *client_at(const struct oracle_clients *clients, octo_client_id client)
{
    uint64_t at = octo_mix(client) & (clients->capacity - 1);

    while (clients->items[at].client != 0 && clients->items[at].client != client)
        at = (at + 1) & (clients->capacity - 1);
    return &clients->items[at];
}

static bool clients_grow(struct octo_oracles *oracles)
{
    const struct oracle_clients before = oracles->clients;
    struct oracle_clients *clients = &oracles->clients;

    clients->capacity = before.capacity == 0 ? 64 : 2 * before.capacity;
    clients->items = octo_arena_alloc(oracles->arena, clients->capacity * sizeof *clients->items);
    if (clients->items == NULL) {
        *clients = before;
        oracle_memory_full(oracles);
        return false;
    }
    memset(clients->items, 0, clients->capacity * sizeof *clients->items);
    for (uint32_t i = 0; i < before.capacity; i++) {
        if (before.items[i].client != 0)
            *client_at(clients, before.items[i].client) = before.items[i];
    }
    return true;
}

static void client_committed(struct octo_oracles *oracles, octo_client_id client, uint64_t sequence)
{
    struct oracle_clients *clients = &oracles->clients;

    if (2 * clients->count >= clients->capacity && !clients_grow(oracles))
        return;
    struct oracle_client *item = client_at(clients, client);
    clients->count += item->client == 0;
    item->client = client;
    item->sequence = octo_max_u64(item->sequence, sequence);
}

void oracle_reply(struct octo_oracles *oracles, const struct oracle_step *step,
                  octo_client_id client, uint64_t sequence)
{
    const struct oracle_clients *clients = &oracles->clients;

    if (clients->capacity != 0 && client_at(clients, client)->sequence >= sequence)
        return;
    oracle_break(oracles, OCTO_PROPERTY_NO_LOST_WRITE,
                 SAY_NODE " answers command " SAY_SEQUENCE " of client " SAY_CLIENT
                          " as done, which nobody has committed",
                 step->node->id, sequence, client);
}

/* ---- What being committed rests on ----------------------------------------------------------- */

/* Returns true if `voter`, after a power loss, would vote for a node with the log `candidate`. */
static bool would_vote(const struct oracle_log *candidate, const struct oracle_node *voter)
{
    const struct oracle_point own = oracle_watermark_durable(voter);

    /* Its next boot finds the log gone, and it then votes for no log that ends in its term. */
    if (voter->log_erased)
        return false;
    return oracle_position_reaches(oracle_log_term(candidate, candidate->last), candidate->last,
                                   own.term, own.index);
}

/* Returns true if a node with this log could win an election, at the latest after all nodes lose
 * power. If the log lacks a committed entry, that leader would overwrite the entry, which the rules
 * forbid. This is the harm described in section 5.4.2 (figure 8). */
static bool could_lead(const struct octo_oracles *oracles, const struct oracle_log *log)
{
    const struct oracle_members *members = oracle_members_of(oracles, log);
    uint32_t votes = 0;

    for (octo_node_id id = 1; id <= oracles->config.node_count; id++)
        votes |= !oracles->nodes[id].wiped && would_vote(log, &oracles->nodes[id]) ? 1u << id : 0;
    return oracle_majority(members, votes);
}

static bool lacks(const struct oracle_log *log, octo_index index, uint64_t chain)
{
    return index > log->base.index && !oracle_log_has(log, index, chain);
}

/* Returns a node that lacks the committed entry, on disk or in memory, and could be elected; 0 if
 * there is none. A node that lost acknowledged entries does not campaign until it has them
 * again. */
static octo_node_id eraser_find(const struct octo_oracles *oracles, octo_index index,
                                uint64_t chain)
{
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        const struct oracle_node *node = &oracles->nodes[id];
        const struct oracle_log *image = oracle_image_log(node);
        const bool on_disk = lacks(image, index, chain);
        const bool in_memory = node->ready && lacks(&node->log, index, chain);
        if ((!on_disk && !in_memory) || node->wiped || oracle_watermark_ahead(node, image))
            continue;
        if ((on_disk && could_lead(oracles, image)) ||
            (in_memory && could_lead(oracles, &node->log)))
            return id;
    }
    return 0;
}

/* These nodes also count as holders of an entry that they acknowledged:
 * - A node that lost the entry still votes as if it held it.
 * - A node that lost its disk no longer votes, which protects the entry just as well.
 * - A node whose disk has corrupted data may hold it in only one log copy, until it restarts. */
static bool counts_as_holder(const struct octo_oracles *oracles, const struct oracle_step *step,
                             const struct oracle_node *node, octo_index index, uint64_t chain)
{
    const octo_term term = oracle_log_term(&step->node->log, index);

    if (node->wiped)
        return index <= node->acked && term <= node->acked_term;
    if (oracle_image_holds(oracles, node, index, chain))
        return true;
    /* oracle_durable checks the leader's own report from this step later, after the commit. */
    if (node->lied && node == step->node && index <= step->view.durable)
        return true;
    if (!node->lied && !(node->impaired && oracle_watermark_ahead(node, oracle_image_log(node))))
        return false;
    return (index <= node->owed_index && term <= node->owed_term) ||
           (index <= node->acked && term <= node->acked_term);
}

/* Whether the holder would notice if its disk lost the entry. */
static bool would_miss(const struct octo_oracles *oracles, const struct oracle_node *holder,
                       octo_index index, uint64_t chain)
{
    return !oracle_image_holds(oracles, holder, index, chain) ||
           oracle_image_marked(oracles, holder, index);
}

/* Checks that a majority holds the committed entry durably, and that this is enough to preserve it.
 * Either a majority would notice its loss, or all nodes with healthy disks hold it. */
static void committed_held(struct octo_oracles *oracles, const struct oracle_step *step,
                           octo_index index)
{
    const uint64_t chain = oracle_log_chain(&step->node->log, index);
    const octo_term term = oracle_log_term(&step->node->log, index);
    const struct oracle_members *members = oracle_members_of(oracles, &step->node->log);
    const uint32_t voters = oracle_voters(members);
    uint32_t holders = 0; /* bit mask */
    uint32_t sure = 0;
    octo_node_id without = 0;

    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        struct oracle_node *node = &oracles->nodes[id];
        if (!node->wiped)
            oracle_image_refresh(oracles, node, step->images);
        if (counts_as_holder(oracles, step, node, index, chain)) {
            holders |= 1u << id;
            sure |= would_miss(oracles, node, index, chain) ? 1u << id : 0;
        } else if (!node->lied && !node->wiped && (voters & 1u << id) != 0) {
            without = id;
        }
    }
    if (!oracle_majority(members, sure) && without != 0) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " commits entry " SAY_ENTRY " (term %" PRIu64
                              "), which only %u of %u nodes have marked, and " SAY_NODE
                              " does not hold",
                     step->node->id, index, term, oracle_count(sure & voters), oracle_count(voters),
                     without);
        return;
    }
    if (!oracle_majority(members, holders)) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " commits entry " SAY_ENTRY " (term %" PRIu64
                              "), which only %u of %u nodes hold durably",
                     step->node->id, index, term, oracle_count(holders & voters),
                     oracle_count(voters));
        return;
    }
    const octo_node_id eraser = eraser_find(oracles, index, chain);
    if (eraser != 0)
        oracle_break(oracles, OCTO_PROPERTY_LEADER_COMPLETENESS,
                     ABOUT_ELECTION SAY_NODE
                     " commits entry " SAY_ENTRY " (term %" PRIu64 ") in term %" PRIu64
                     ", but " SAY_NODE
                     " lacks it and could still be elected by a majority (figure 8)",
                     step->node->id, index, term, step->view.term, eraser);
}

/* ---- Commit ---------------------------------------------------------------------------------- */

static bool agrees(struct octo_oracles *oracles, const struct oracle_step *step, octo_index commit)
{
    const struct oracle_log *log = &step->node->log;
    const octo_index shared = octo_min_u64(commit, oracles->committed_count);

    if (shared <= log->base.index ||
        oracle_log_chain(log, shared) == oracle_committed_at(oracles, shared)->chain)
        return true;
    const octo_index at = oracle_committed_common(oracles, log) + 1;
    const struct oracle_committed *committed = oracle_committed_at(oracles, at);
    oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                 SAY_NODE " commits another entry " SAY_ENTRY " (term %" PRIu64 ") than " SAY_NODE
                          " (term %" PRIu64 ") at event " SAY_EVENT,
                 step->node->id, at, oracle_log_term(log, at), committed->node, committed->term,
                 committed->event);
    return false;
}

static bool committed_add(struct octo_oracles *oracles, const struct oracle_step *step,
                          octo_index index)
{
    const struct oracle_slot *slot = oracle_slot(&step->node->log, index);
    struct octo_entry entry;

    if (!oracle_table_reserve(oracles, &oracles->committed, index))
        return false;
    const bool found = octo_node_entry(step->seen->node, index, &entry);
    octo_assert(found); /* the log was read in this step, or has not changed since */
    const uint8_t *command = NULL;
    if (entry.size > 0) {
        command = oracle_keep(oracles, entry.command, entry.size);
        if (command == NULL)
            return false;
    }
    *oracle_committed_at(oracles, index) = (struct oracle_committed){
        .term = slot->term,
        .chain = slot->chain,
        .commit_term = step->view.term,
        .event = oracles->event,
        .node = step->node->id,
        .kind = entry.kind,
        .client = entry.client,
        .sequence = entry.sequence,
        .command = command,
        .size = entry.size,
        .time = entry.time,
    };
    oracles->committed_count = index;
    oracle_version_set(oracles, index);
    oracle_time_committed(oracles, index, &entry);
    if (oracle_entry_commands(entry.kind))
        client_committed(oracles, entry.client, entry.sequence);
    return !oracles->stopped;
}

__attribute__((noinline)) static void leader_commits(struct octo_oracles *oracles,
                                                     const struct oracle_step *step,
                                                     octo_index commit)
{
    if (commit <= oracles->committed_count)
        return;
    while (oracles->committed_count < commit) {
        if (!committed_add(oracles, step, oracles->committed_count + 1))
            return;
    }
    committed_held(oracles, step, commit);
    if (!oracles->stopped)
        oracle_leaders_complete(oracles, step->view.term, commit);
}

static void follower_commits(struct octo_oracles *oracles, const struct oracle_step *step,
                             octo_index commit, bool ready)
{
    const struct oracle_node *node = step->node;

    if (commit > oracles->committed_count) {
        oracle_break(oracles, OCTO_PROPERTY_COMMIT_MONOTONE,
                     ABOUT_ELECTION SAY_NODE ", not a leader, commits index " SAY_ENTRY
                                             "; leaders have committed " SAY_ENTRY,
                     node->id, commit, oracles->committed_count);
        return;
    }
    const octo_index verified = node->verified_term == step->view.term ? node->verified : 0;
    if (commit > verified && !ready)
        oracle_break(oracles, OCTO_PROPERTY_COMMIT_MONOTONE,
                     SAY_NODE " commits index " SAY_ENTRY ", but the leader of term %" PRIu64
                              " has verified its log up to " SAY_ENTRY " only",
                     node->id, commit, step->view.term, verified);
}

void oracle_commit(struct octo_oracles *oracles, const struct oracle_step *step, bool ready)
{
    struct oracle_node *node = step->node;
    const octo_index commit = step->view.commit;

    if (commit < node->log.base.index) {
        oracle_break(oracles, OCTO_PROPERTY_COMMIT_MONOTONE,
                     SAY_NODE "'s commit index is %" PRIu64 ", but its log begins after " SAY_ENTRY,
                     node->id, commit, node->log.base.index);
        return;
    }
    if (commit == node->commit)
        return;
    oracles->cases[OCTO_PROPERTY_COMMIT_MONOTONE]++;
    if (commit < node->commit) {
        oracle_break(oracles, OCTO_PROPERTY_COMMIT_MONOTONE,
                     SAY_NODE "'s commit index goes back from " SAY_ENTRY " to " SAY_ENTRY,
                     node->id, node->commit, commit);
        return;
    }
    if (commit > node->log.last) {
        oracle_break(oracles, OCTO_PROPERTY_COMMIT_MONOTONE,
                     SAY_NODE " commits index " SAY_ENTRY ", but its log ends at " SAY_ENTRY,
                     node->id, commit, node->log.last);
        return;
    }
    node->commit = commit;
    if (!agrees(oracles, step, commit))
        return;
    /* A leader may have committed and been deposed in one step. */
    if (step->view.role == OCTO_ROLE_LEADER || node->leading)
        leader_commits(oracles, step, commit);
    else
        follower_commits(oracles, step, commit, ready);
}

void oracle_verify(const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const uint8_t *bytes = step->seen->input->message.bytes;
    const octo_term term = octo_get_u64(bytes + ORACLE_MESSAGE_TERM);
    const octo_index prev = octo_get_u64(bytes + ORACLE_REQUEST_PREV_INDEX);

    if (step->refused != 0 && step->refused != (uint64_t)-OCTO_ERR_RANGE &&
        step->refused != (uint64_t)-OCTO_ERR_MALFORMED)
        return; /* it was refused unread; a range error may arise partway through it */
    if (term != step->view.term ||
        (step->view.role != OCTO_ROLE_FOLLOWER && step->view.role != OCTO_ROLE_HALTED))
        return; /* a node that halts because of a message has processed it first */
    /* All entries below the base are committed, so every leader has them. */
    if (prev > node->log.last ||
        (prev >= node->log.base.index &&
         oracle_log_term(&node->log, prev) != octo_get_u64(bytes + ORACLE_REQUEST_PREV_TERM)))
        return;
    const octo_index end = prev + octo_get_u32(bytes + ORACLE_REQUEST_ENTRY_COUNT);
    oracle_verified(node, term, octo_min_u64(end, node->log.last));
}

void oracle_verified(struct oracle_node *node, octo_term term, octo_index index)
{
    if (node->verified_term != term) {
        node->verified_term = term;
        node->verified = 0;
    }
    node->verified = octo_max_u64(node->verified, index);
}

/* ---- Apply ----------------------------------------------------------------------------------- */

void oracle_apply(struct octo_oracles *oracles, const struct oracle_step *step,
                  const struct octo_trace *trace)
{
    struct oracle_node *node = step->node;
    const octo_index index = trace->words[0];

    if (index != node->applied + 1) {
        oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                     ABOUT_STATE SAY_NODE " applies entry " SAY_ENTRY " after entry " SAY_ENTRY,
                     node->id, index, node->applied);
        return;
    }
    if (index > node->commit || index > oracles->committed_count) {
        oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                     ABOUT_STATE SAY_NODE " applies entry " SAY_ENTRY
                                          " and has committed " SAY_ENTRY " only",
                     node->id, index, node->commit);
        return;
    }
    node->applied = index;
    const struct oracle_committed *committed = oracle_committed_at(oracles, index);
    if (trace->words[1] != committed->term || trace->words[2] != committed->client ||
        trace->words[3] != committed->sequence)
        oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                     ABOUT_STATE SAY_NODE " applies command " SAY_SEQUENCE " of client " SAY_CLIENT
                                          " (term %" PRIu64 ") as entry " SAY_ENTRY
                                          "; committed is command " SAY_SEQUENCE
                                          " of client " SAY_CLIENT " (term %" PRIu64 ")",
                     node->id, trace->words[3], trace->words[2], trace->words[1], index,
                     committed->sequence, committed->client, committed->term);
}

void oracle_applied(struct octo_oracles *oracles, const struct oracle_step *step)
{
    if (step->view.applied != step->node->applied)
        oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                     ABOUT_STATE SAY_NODE " says that it applied up to entry " SAY_ENTRY
                                          "; it did up to " SAY_ENTRY,
                     step->node->id, step->view.applied, step->node->applied);
}
