/* These are the Raft oracles for facts that nodes report (sim/engine_raft.h).
 *
 * By log matching, an index and a term identify an entry and all entries before it. So all entries
 * that were ever appended form a tree, and a log is a pointer to its last entry. Snapshots and
 * compaction then need no treatment: a log holds an entry if that is an ancestor of its end.
 */
#include "sim/engine/raft.h"

#include <inttypes.h>

/* The first word of a key in the map says what it is about. */
#define KEY_LEADER 1u               /* The second word is the term. */
#define KEY_VOTE   2u               /* The voter is added. The second word is the term. */
#define KEY_ENTRY  (KEY_VOTE + 16u) /* The index is added. The second word is the term. */
#define INDEX_MAX  (UINT64_MAX - KEY_ENTRY)

struct raft_link {
    struct raft_link *parent;
    uint64_t index, term, hash;
    bool committed;
    uint64_t committed_in; /* The node that committed it first was in this term. */
    octo_node_id by;       /* This node appended it first, and then committed it first. */
};

struct raft_facts {
    struct word_map map;
    struct raft_link root;
    struct raft_link *committed; /* This is the last one. */
    struct raft_node {
        uint32_t incarnation;  /* `end`, `commit` and the voters belong to this one. */
        struct raft_link *end; /* This is NULL until the node has reported its log. */
        uint64_t commit;
        uint32_t voters, voters_before;
        const struct raft_link *synced;
    } nodes[OCTO_SIM_NODES_MAX + 1];
    bool syncs; /* Some node has reported its disk. */
};

static struct raft_facts *facts_of(struct octo_at *at)
{
    struct user_engine *const user = user_of(at->world);

    if (user->raft == NULL) {
        user->raft = octo_at_memory(at, sizeof *user->raft);
        user->raft->root.committed = true;
        user->raft->committed = &user->raft->root;
    }
    return user->raft;
}

static struct raft_node *node_of(struct octo_at *at, const char *function)
{
    octo_at_check(at, function);
    struct raft_node *const node = &facts_of(at)->nodes[at->id];
    if (node->incarnation != at->host->incarnation)
        *node = (struct raft_node){.incarnation = at->host->incarnation, .synced = node->synced};
    return node;
}

static bool judged(const struct octo_at *at, enum octo_property property)
{
    return (at->world->options.tuning.unjudged >> property & 1) == 0;
}

static struct raft_link *ancestor(const struct raft_link *link, uint64_t index)
{
    while (link->index > index)
        link = link->parent;
    return (struct raft_link *)(uintptr_t)link;
}

/* ---- Logs ------------------------------------------------------------------------------------ */

static uint64_t *entry_slot(struct octo_at *at, uint64_t index, uint64_t term)
{
    if (index == 0 || index > INDEX_MAX)
        octo_at_break(at, OCTO_PROPERTY_ASSERT,
                      SAY_NODE " reports an entry with the index " SAY_ENTRY, at->id, index);
    return word_map_at(at, &facts_of(at)->map, KEY_ENTRY + index, term);
}

static struct raft_link *entry_known(struct octo_at *at, uint64_t index, uint64_t term)
{
    if (index == 0)
        return &facts_of(at)->root;
    const uint64_t address = *entry_slot(at, index, term);
    if (address == 0)
        octo_at_break(at, OCTO_PROPERTY_LOG_MATCHING,
                      "the log of " SAY_NODE " ends at entry " SAY_ENTRY " of term %" PRIu64
                      ", which no node has appended",
                      at->id, index, term);
    return (struct raft_link *)(uintptr_t)address;
}

void user_raft_append(struct octo_at *at, uint64_t index, uint64_t term, uint64_t hash)
{
    struct raft_node *const node = node_of(at, "octo_raft_appended");
    uint64_t *const slot = entry_slot(at, index, term);
    struct raft_link *const parent =
        ancestor(node->end != NULL ? node->end : &facts_of(at)->root, index - 1);

    user_judged(at->world, CHECK_RAFT_LOGS, 1);
    if (parent->index != index - 1)
        octo_at_break(at, OCTO_PROPERTY_LOG_MATCHING,
                      SAY_NODE " appends entry " SAY_ENTRY " to a log that ends at %" PRIu64,
                      at->id, index, parent->index);
    if (*slot == 0) {
        struct raft_link *const fresh = octo_at_memory(at, sizeof *fresh);
        *fresh = (struct raft_link){
            .parent = parent, .index = index, .term = term, .hash = hash, .by = at->id};
        *slot = (uintptr_t)fresh;
    }
    node->end = (struct raft_link *)(uintptr_t)*slot;
    if (node->end->hash != hash || node->end->parent != parent)
        octo_at_break(at, OCTO_PROPERTY_LOG_MATCHING,
                      SAY_NODE " appends entry " SAY_ENTRY " of term %" PRIu64
                               " with %s than " SAY_NODE " has",
                      at->id, index, term,
                      node->end->hash != hash ? "other contents" : "another predecessor",
                      node->end->by);
}

void octo_raft_appended(struct octo_at *at, uint64_t index, uint64_t term, uint64_t hash)
{
    octo_note(at, "appends entry %" PRIu64 " (term %" PRIu64 ")", index, term);
    user_raft_append(at, index, term, hash);
}

void octo_raft_log_ends(struct octo_at *at, uint64_t index, uint64_t term)
{
    struct raft_node *const node = node_of(at, __func__);

    node->end = entry_known(at, index, term);
}

const struct raft_link *user_raft_end(struct octo_at *at)
{
    return node_of(at, __func__)->end;
}

uint64_t user_raft_last(struct octo_at *at)
{
    return user_raft_end(at)->index;
}

void user_raft_truncate(struct octo_at *at, uint64_t last)
{
    struct raft_node *const node = node_of(at, __func__);

    node->end = ancestor(node->end, last);
}

void user_raft_sync(struct octo_at *at, const struct raft_link *end)
{
    user_of(at->world)->raft->nodes[at->id].synced = end;
    user_of(at->world)->raft->syncs = true;
}

void octo_raft_synced(struct octo_at *at, uint64_t index, uint64_t term)
{
    (void)node_of(at, __func__);
    user_raft_sync(at, entry_known(at, index, term));
}

/* ---- Elections ------------------------------------------------------------------------------- */

void octo_raft_voted(struct octo_at *at, uint64_t term, uint32_t candidate)
{
    octo_note(at, "votes for n%u in term %" PRIu64, candidate, term);
    uint64_t *const vote = word_map_at(at, &facts_of(at)->map, KEY_VOTE + at->id, term);
    user_of(at->world)->elections.campaigned = at->world->now;
    *(candidate == at->id ? &at->campaigned : &user_of(at->world)->elections.granted) =
        at->world->now;
    if (!judged(at, OCTO_PROPERTY_VOTE_ONCE))
        return;
    user_judged(at->world, CHECK_RAFT_VOTES, 1);
    if (*vote != 0 && *vote != candidate)
        octo_at_break(at, OCTO_PROPERTY_VOTE_ONCE,
                      SAY_NODE " votes for both n%" PRIu64 " and " SAY_NODE " in term %" PRIu64,
                      at->id, *vote, candidate, term);
    *vote = candidate;
}

static void leader_check(struct octo_at *at, const struct raft_node *node, uint64_t term)
{
    struct raft_facts *const facts = facts_of(at);
    uint64_t *const leader = word_map_at(at, &facts->map, KEY_LEADER, term);
    const struct raft_link *needed = facts->committed;

    if (leader[0] != 0 && leader[0] != at->id)
        octo_at_break(at, OCTO_PROPERTY_ELECTION_SAFETY,
                      "n%" PRIu64 " and " SAY_NODE " are both leaders of term %" PRIu64
                      "; the first was elected in event " SAY_EVENT,
                      leader[0], at->id, term, leader[1]);
    leader[0] = at->id;
    leader[1] = at->world->events;
    while (needed->index > 0 && needed->committed_in >= term)
        needed = needed->parent;
    property_judged(at->world, OCTO_PROPERTY_LEADER_COMPLETENESS, node->end != NULL);
    if (node->end != NULL && judged(at, OCTO_PROPERTY_LEADER_COMPLETENESS) &&
        ancestor(node->end, needed->index) != needed)
        octo_at_break(at, OCTO_PROPERTY_LEADER_COMPLETENESS,
                      SAY_NODE " leads term %" PRIu64 " without entry " SAY_ENTRY
                               " of term %" PRIu64 ", which " SAY_NODE " has committed%s",
                      at->id, term, needed->index, needed->term, needed->by,
                      needed->committed_in > needed->term ? " in a later term" : "");
}

/* ---- Commits --------------------------------------------------------------------------------- */

void octo_raft_voters(struct octo_at *at, uint32_t voters)
{
    node_of(at, __func__)->voters = voters;
}

uint16_t user_raft_voters(const struct octo_world *world, octo_node_id id)
{
    const struct raft_facts *const facts = user_of(world)->raft;
    const uint32_t all = (2u << world->options.node_count) - 2;

    return (uint16_t)(facts != NULL ? facts->nodes[id].voters & all : 0);
}

static void disks_check(struct octo_at *at, const struct raft_node *node,
                        const struct raft_link *entry)
{
    const struct raft_facts *const facts = facts_of(at);
    uint32_t holders = 0;

    if (!facts->syncs || node->voters == 0 || !judged(at, OCTO_PROPERTY_DURABLE_ACK))
        return;
    user_judged(at->world, CHECK_RAFT_DISKS, 1);
    for (octo_node_id id = 1; id <= at->world->options.node_count; id++) {
        if (facts->nodes[id].synced != NULL &&
            ancestor(facts->nodes[id].synced, entry->index) == entry)
            holders |= 1u << id;
    }
    if (2 * host_count(holders & node->voters) <= host_count(node->voters) &&
        2 * host_count(holders & node->voters_before) <= host_count(node->voters_before))
        octo_at_break(at, OCTO_PROPERTY_DURABLE_ACK,
                      SAY_NODE " commits entry " SAY_ENTRY " of term %" PRIu64
                               ", which %u of %u voters have on disk",
                      at->id, entry->index, entry->term, host_count(holders & node->voters),
                      host_count(node->voters));
}

static void commit_check(struct octo_at *at, const struct raft_node *node, uint64_t commit,
                         bool led)
{
    struct raft_facts *const facts = facts_of(at);
    struct raft_link *const entry = ancestor(node->end, commit);

    property_judged(at->world, OCTO_PROPERTY_COMMIT_MONOTONE, 1);
    if (entry->index != commit)
        octo_at_break(at, OCTO_PROPERTY_COMMIT_MONOTONE,
                      SAY_NODE " commits entry " SAY_ENTRY ", but its log ends at %" PRIu64, at->id,
                      commit, entry->index);
    if (entry->committed)
        return;
    const uint64_t common = octo_min_u64(commit, facts->committed->index);
    const struct raft_link *const theirs = ancestor(facts->committed, common);
    property_judged(at->world, OCTO_PROPERTY_STATE_MACHINE_SAFETY, 1);
    if (ancestor(entry, common) != theirs)
        octo_at_break(at, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                      SAY_NODE " commits entry " SAY_ENTRY " of term %" PRIu64 ", where " SAY_NODE
                               " has committed one of term %" PRIu64,
                      at->id, common, ancestor(entry, common)->term, theirs->by, theirs->term);
    if (led)
        disks_check(at, node, entry);
    for (struct raft_link *link = entry; !link->committed; link = link->parent) {
        link->committed = true;
        link->committed_in = at->epoch;
        link->by = at->id;
    }
    facts->committed = entry;
}

void octo_raft_state(struct octo_at *at, uint64_t term, bool leads, uint64_t commit)
{
    struct raft_node *const node = node_of(at, __func__);
    const bool elected = leads && (!at->leads || at->epoch != term);
    const bool led = leads || at->leads;

    user_judged(at->world, CHECK_RAFT_LEADERS, 1);
    octo_role(at, term, leads);
    if (elected)
        leader_check(at, node, term);
    if (commit > node->commit) {
        octo_note(at, "commits up to entry %" PRIu64, commit);
        if (node->end != NULL)
            commit_check(at, node, commit, led);
    }
    node->commit = commit;
    node->voters_before = node->voters;
}
