/* The rule that commits a pile of no-ops (kernel/raft/noop.c) is outside Raft's proof. This is a
 * breadth-first search of all states of a small abstract model of it. It shares no code with the
 * kernel.
 *
 * An election and the exchange of one entry are atomic steps. A leader keeps the acknowledgements
 * that it has got, whatever the follower loses afterwards, and a deposed leader goes on until it
 * meets a later term. One no-op is a pile. A leader may apply the rule at any time, and commits as
 * early as it can. The property is that no node which lacks a committed entry can be elected.
 *
 * With OCTO_PILE_MODEL=large, the logs of the sound models are longer, and each node in turn is the
 * one that loses data. */
#include <criterion/criterion.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES_MAX   4u
#define ENTRIES_MAX 3u
#define CHANGE      8u /* An entry is its term, 1 to 7, with this bit for a change of members. */
#define UNKNOWN     0x8000u /* With a term, this is the high-water mark after a loss of any size. */

/* Each of these removes a part of the rule. */
enum weakness {
    SOUND,
    NO_RULE,          /* Only ordinary commits happen, for comparison. */
    BY_MAJORITY,      /* A majority is enough. */
    WITHOUT_LEARNERS, /* All voters are enough. */
    VOTES_FOR_REMOVED,
    KEEPS_UNCOVERED, /* A node whose loss uncovers replaced entries keeps them. */
    KEEPS_WATERMARK, /* A second loss of entries of an earlier term leaves the mark as it is. */
};

/* Sets have bit n for node n. A joint membership has two sets of voters. */
struct membership {
    uint8_t voters, outgoing, learners;
};

struct model {
    uint32_t nodes, terms, entries;
    /* The first membership is committed. Each change in a log leads to the next one. */
    const struct membership *memberships;
    uint32_t changes;
    uint8_t lossy;   /* These nodes may lose the end of their log, also while they recover. */
    bool late;       /* They do so only after the commit of a no-op, which gives fewer states. */
    bool undetected; /* They do not notice it. An ordinary commit then waits for all members. */
    enum weakness weakness;
};

/* A log has an entry in each nibble, from the lowest on. */
struct node {
    uint16_t log;
    uint16_t replaced;  /* This was the log before its last truncation, if a loss can matter. */
    uint16_t watermark; /* A recovering node has acknowledged this log. */
    uint8_t term : 3, leads : 1, commit : 4;
    uint8_t match; /* A leader has two bits for each node. */
};

struct state {
    struct node nodes[NODES_MAX];
    uint16_t committed;
};

struct search {
    const struct model *model;
    struct state *states; /* This is the queue, and keeps all states that were found. */
    uint32_t *table;      /* This hash table has their positions plus one. */
    uint32_t *parents;    /* Each state was first reached from the one at this position. */
    uint32_t count, capacity, expanding;
    uint32_t pile_commits;
    bool violated;
};

/* ---- Logs ------------------------------------------------------------------------------------ */

static uint32_t length(uint16_t log)
{
    return log == 0 ? 0 : (35 - __builtin_clz(log)) / 4;
}

static uint16_t prefix(uint16_t log, uint32_t count)
{
    return log & ((1u << 4 * count) - 1);
}

static uint32_t entry_at(uint16_t log, uint32_t index)
{
    return index == 0 ? 0 : log >> 4 * (index - 1) & 15;
}

static uint32_t term_at(uint16_t log, uint32_t index)
{
    return entry_at(log, index) % CHANGE;
}

static bool holds(uint16_t log, uint16_t part)
{
    return prefix(log, length(part)) == part;
}

/* A greater number is a more recent log (section 5.4.1). */
static uint32_t recency(uint16_t log)
{
    if ((log & UNKNOWN) != 0)
        return 8 * (log - UNKNOWN) + 7;
    return 8 * term_at(log, length(log)) + length(log);
}

static uint32_t changes_in(uint16_t log)
{
    return __builtin_popcount(log & 0x888);
}

static uint32_t last_change(uint16_t log)
{
    return length(log & 0x888);
}

static bool most_of(uint32_t voters, uint32_t set)
{
    return voters == 0 || 2 * __builtin_popcount(voters & set) > __builtin_popcount(voters);
}

static bool majority(const struct membership *members, uint32_t set)
{
    return most_of(members->voters, set) && most_of(members->outgoing, set);
}

static uint32_t all_of(const struct membership *members)
{
    return members->voters | members->outgoing | members->learners;
}

static const struct membership *members_of(const struct model *model, uint16_t log)
{
    return &model->memberships[changes_in(log)];
}

/* ---- The set of states ----------------------------------------------------------------------- */

static uint32_t *table_find(const struct search *search, const struct state *state)
{
    const uint32_t mask = 2 * search->capacity - 1;
    uint64_t hash = state->committed;

    static_assert(sizeof *state == NODES_MAX * 8 + 2, "states have no padding");
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        uint64_t word;
        memcpy(&word, &state->nodes[i], sizeof word);
        hash = (hash ^ word) * 0x9e3779b97f4a7c15ull;
        hash ^= hash >> 29;
    }
    uint32_t at = hash >> 20 & mask;
    while (search->table[at] != 0 &&
           memcmp(&search->states[search->table[at] - 1], state, sizeof *state) != 0)
        at = (at + 1) & mask;
    return &search->table[at];
}

static void search_grow(struct search *search)
{
    search->capacity = search->capacity == 0 ? 1024 : 2 * search->capacity;
    search->states = realloc(search->states, search->capacity * sizeof *search->states);
    search->parents = realloc(search->parents, search->capacity * sizeof *search->parents);
    free(search->table);
    search->table = calloc(2 * (size_t)search->capacity, sizeof *search->table);
    cr_assert(search->states != NULL && search->parents != NULL && search->table != NULL);
    for (uint32_t i = 0; i < search->count; i++)
        *table_find(search, &search->states[i]) = i + 1;
}

static void reach(struct search *search, const struct state *state)
{
    if (search->count == search->capacity)
        search_grow(search);
    uint32_t *const place = table_find(search, state);
    if (*place != 0)
        return;
    search->parents[search->count] = search->expanding;
    search->states[search->count++] = *state;
    *place = search->count;
}

/* ---- Elections ------------------------------------------------------------------------------- */

static void follow(struct node *node, uint32_t term)
{
    node->term = term;
    node->leads = node->commit = node->match = 0;
}

static bool grants(const struct model *model, const struct node *voter, uint32_t candidate,
                   uint16_t log)
{
    const bool removed = (all_of(members_of(model, voter->log)) >> candidate & 1) == 0;

    if (removed && length(voter->log) > last_change(voter->log) &&
        model->weakness != VOTES_FOR_REMOVED)
        return false;
    return recency(log) >= recency(voter->log) && recency(log) >= recency(voter->watermark);
}

/* Any node stands that is not recovering, also a learner and one that its own log removes. */
static uint32_t supporters(const struct model *model, const struct state *state, uint32_t candidate)
{
    uint32_t set = 1u << candidate;

    if (state->nodes[candidate].watermark != 0)
        return 0;
    for (uint32_t i = 0; i < model->nodes; i++)
        set |= grants(model, &state->nodes[i], candidate, state->nodes[candidate].log) << i;
    return set;
}

static void elect(struct search *search, const struct state *state, uint32_t candidate)
{
    const struct model *const model = search->model;
    const struct membership *const members = members_of(model, state->nodes[candidate].log);
    const uint32_t willing = supporters(model, state, candidate);

    if (majority(members, willing) && !holds(state->nodes[candidate].log, state->committed))
        search->violated = true;
    for (uint32_t votes = willing; votes != 0; votes = (votes - 1) & willing) {
        if ((votes >> candidate & 1) == 0 || !majority(members, votes))
            continue;
        struct state next = *state;
        uint32_t term = 0;
        for (uint32_t i = 0; i < model->nodes; i++) {
            if ((votes >> i & 1) != 0 && state->nodes[i].term >= term)
                term = state->nodes[i].term + 1;
        }
        if (term > model->terms)
            continue;
        for (uint32_t i = 0; i < NODES_MAX; i++) {
            if ((votes >> i & 1) != 0)
                follow(&next.nodes[i], term);
        }
        next.nodes[candidate].leads = true;
        reach(search, &next);
    }
}

/* ---- Commits --------------------------------------------------------------------------------- */

static bool rule_applies(const struct model *model, const struct node *leader, uint32_t index,
                         uint32_t holders)
{
    const struct membership *const members = members_of(model, leader->log);
    const uint32_t spared = model->weakness == WITHOUT_LEARNERS ? members->learners : 0;

    if (model->weakness == NO_RULE || index <= last_change(leader->log))
        return false;
    return model->weakness == BY_MAJORITY ? majority(members, holders)
                                          : (all_of(members) & ~holders & ~spared) == 0;
}

static void commit(struct search *search, struct state *state, struct node *leader, uint32_t index)
{
    const uint16_t entries = prefix(leader->log, index);

    leader->commit = index;
    if (holds(state->committed, entries))
        return;
    search->violated |= !holds(entries, state->committed);
    state->committed = entries;
    for (uint32_t i = 0; i < search->model->nodes; i++) {
        const struct node *const other = &state->nodes[i];
        search->violated |=
            other->leads && other->term > leader->term && !holds(other->log, entries);
    }
}

/* Commits what the leader can, and adds the state. */
static void settle(struct search *search, struct state *state, uint32_t id)
{
    const struct model *const model = search->model;
    struct node *const leader = &state->nodes[id];
    const struct membership *const members = members_of(model, leader->log);

    for (uint32_t index = length(leader->log); index > leader->commit; index--) {
        uint32_t holders = 1u << id;
        for (uint32_t i = 0; i < model->nodes; i++)
            holders |= ((leader->match >> 2 * i & 3u) >= index) << i;
        const bool ordinary =
            term_at(leader->log, index) == leader->term &&
            (model->undetected ? (all_of(members) & ~holders) == 0 : majority(members, holders));
        if (ordinary || rule_applies(model, leader, index, holders)) {
            search->pile_commits += !ordinary;
            commit(search, state, leader, index);
        }
    }
    for (uint32_t i = 0; i < model->nodes; i++) { /* These acknowledgements no longer matter. */
        if ((leader->match >> 2 * i & 3u) <= leader->commit)
            leader->match &= ~(3u << 2 * i);
    }
    reach(search, state);
}

/* ---- Replication ----------------------------------------------------------------------------- */

/* The leader of term 1 has committed its no-op before the model begins. A change needs that of its
 * own leader, and the end of a joint membership needs only that the membership is committed. */
static void append(struct search *search, const struct state *state, uint32_t id)
{
    const struct model *const model = search->model;
    const struct node *const leader = &state->nodes[id];
    const uint32_t last = length(leader->log);
    const bool opened = leader->term == 1 || term_at(leader->log, last) == leader->term;
    const bool joint = members_of(model, leader->log)->outgoing != 0;
    const bool may_change =
        changes_in(leader->log) < model->changes && leader->commit >= last_change(leader->log) &&
        (joint || leader->term == 1 || term_at(leader->log, leader->commit) == leader->term);
    struct state next = *state;

    if (last == model->entries || (opened && !may_change))
        return;
    next.nodes[id].log |= (leader->term | (opened ? CHANGE : 0)) << 4 * last;
    settle(search, &next, id);
}

static void log_take(const struct model *model, struct state *state, uint32_t id, uint16_t log)
{
    struct node *const node = &state->nodes[id];
    const bool uncovers = model->undetected || model->weakness == KEEPS_UNCOVERED;

    if (uncovers && (model->lossy >> id & 1) != 0 && !holds(log, node->log))
        node->replaced = node->log;
    node->log = log;
    if (recency(log) >= recency(node->watermark))
        node->watermark = 0;
}

/* The follower acknowledges what the two logs share, or takes one more entry first. */
static void replicate(struct search *search, const struct state *state, uint32_t from, uint32_t to)
{
    const struct node *const leader = &state->nodes[from];
    uint32_t shared = length(leader->log);

    if (state->nodes[to].term > leader->term)
        return;
    search->violated |= state->nodes[to].leads && state->nodes[to].term == leader->term;
    while (!holds(state->nodes[to].log, prefix(leader->log, shared)))
        shared--;
    for (uint32_t end = shared; end <= shared + 1 && end <= length(leader->log); end++) {
        struct state next = *state;
        follow(&next.nodes[to], leader->term);
        if (next.nodes[to].watermark == (UNKNOWN | leader->term) &&
            recency(leader->log) / 8 == leader->term)
            next.nodes[to].watermark = leader->log; /* The leader bounds the loss. */
        if (end > shared)
            log_take(search->model, &next, to, prefix(leader->log, end));
        if (end > (leader->match >> 2 * to & 3u))
            next.nodes[from].match = (leader->match & ~(3u << 2 * to)) | end << 2 * to;
        settle(search, &next, from);
    }
}

/* ---- Losses ---------------------------------------------------------------------------------- */

static void restart_with(struct search *search, const struct state *state, uint32_t id,
                         uint16_t log)
{
    struct state next = *state;
    struct node *const node = &next.nodes[id];
    const uint32_t floor_term = recency(node->watermark) / 8;

    follow(node, node->term);
    if (!search->model->undetected && recency(node->log) > recency(node->watermark))
        node->watermark = node->log;
    else if (recency(node->log) / 8 < floor_term && floor_term < node->term &&
             search->model->weakness != KEEPS_WATERMARK)
        node->watermark = UNKNOWN | node->term;
    node->replaced = node->log = 0;
    log_take(search->model, &next, id, log);
    reach(search, &next);
}

static void lose(struct search *search, const struct state *state, uint32_t id)
{
    const struct node *const node = &state->nodes[id];

    if (search->model->late && length(state->committed) == last_change(state->committed))
        return;
    for (uint32_t kept = 0; kept < length(node->log); kept++)
        restart_with(search, state, id, prefix(node->log, kept));
    if (node->replaced != 0)
        restart_with(search, state, id, node->replaced);
}

/* A recovering node may fetch the lost entries from any peer, if they continue its log. */
static void fetch(struct search *search, const struct state *state, uint32_t from, uint32_t to)
{
    const uint16_t watermark = state->nodes[to].watermark;
    struct state next = *state;

    if (watermark == 0 || (watermark & UNKNOWN) != 0 || !holds(watermark, state->nodes[to].log) ||
        !holds(state->nodes[from].log, watermark))
        return;
    log_take(search->model, &next, to, watermark);
    reach(search, &next);
}

/* ---- The search ------------------------------------------------------------------------------ */

static void expand(struct search *search, const struct state *state)
{
    const struct model *const model = search->model;

    for (uint32_t id = 0; id < model->nodes; id++) {
        elect(search, state, id);
        if (state->nodes[id].leads)
            append(search, state, id);
        if ((model->lossy >> id & 1) != 0)
            lose(search, state, id);
        for (uint32_t to = 0; to < model->nodes; to++) {
            if (to != id && state->nodes[id].leads)
                replicate(search, state, id, to);
            fetch(search, state, id, to);
        }
    }
}

/* With --verbose, this shows the way to a violation. A log's first entry is its last digit. */
static void path_log(const struct search *search, uint32_t at)
{
    const struct state *const state = &search->states[at];
    char line[256];
    int used = 0;

    if (at != 0)
        path_log(search, search->parents[at]);
    for (uint32_t id = 0; id < search->model->nodes; id++) {
        const struct node *const node = &state->nodes[id];
        used += snprintf(line + used, sizeof line - used, "%c%u log %3x floor %3x | ",
                         node->leads ? 'L' : 'f', node->term, node->log, node->watermark);
    }
    cr_log_info("%scommitted %x", line, state->committed);
}

/* Returns true if the property holds in every state. Node 0 leads term 1 at first. */
static bool is_safe(struct model model)
{
    struct search search = {.model = &model};
    struct state state;

    cr_assert(model.nodes <= NODES_MAX && model.entries <= ENTRIES_MAX && model.terms < CHANGE);
    memset(&state, 0, sizeof state);
    for (uint32_t id = 0; id < model.nodes; id++)
        state.nodes[id].term = 1;
    state.nodes[0].leads = true;
    reach(&search, &state);
    for (uint32_t at = 0; at < search.count && !search.violated; at++) {
        state = search.states[at];
        search.expanding = at;
        expand(&search, &state);
    }
    cr_log_info("%u nodes, %u terms, %u entries, lossy %#x, weakness %d: %u states, %s",
                model.nodes, model.terms, model.entries, model.lossy, model.weakness, search.count,
                search.violated ? "violated" : "safe");
    if (search.violated)
        path_log(&search, search.expanding);
    cr_assert(model.weakness == NO_RULE || search.pile_commits > 0, "the rule never applied");
    free(search.states);
    free(search.parents);
    free(search.table);
    return !search.violated;
}

/* ---- Models ---------------------------------------------------------------------------------- */

static const struct membership THREE[] = {{.voters = 7}};
/* Node 3 is removed, and the joint membership is already committed. */
static const struct membership REMOVAL[] = {{.voters = 7, .outgoing = 15}, {.voters = 7}};
/* Node 3 is promoted. */
static const struct membership PROMOTION[] = {
    {.voters = 7, .learners = 8}, {.voters = 15, .outgoing = 7}, {.voters = 15}};

static const struct model FIXED = {.nodes = 3, .terms = 5, .entries = 2, .memberships = THREE};
static const struct model SHRINKING = {
    .nodes = 4, .terms = 4, .entries = 2, .memberships = REMOVAL, .changes = 1};
static const struct model GROWING = {
    .nodes = 4, .terms = 4, .entries = 1, .memberships = PROMOTION, .changes = 2};

static struct model with(struct model model, uint8_t lossy, enum weakness weakness)
{
    model.lossy = lossy;
    model.weakness = weakness;
    return model;
}

static void safe_with_one_lossy_node(struct model model, uint32_t large_entries)
{
    const char *const size = getenv("OCTO_PILE_MODEL");
    const bool large = size != NULL && strcmp(size, "large") == 0;
    const uint32_t lossy = large ? 0xb : 0x2; /* Nodes 1 and 2 are alike. */

    model.entries = large ? large_entries : model.entries;
    for (uint32_t id = 0; id < model.nodes; id++) {
        if ((lossy >> id & 1) != 0)
            cr_assert(is_safe(with(model, 1u << id, SOUND)), "node %u loses data", id);
    }
}

Test(pile_model, safe_with_fixed_members)
{
    safe_with_one_lossy_node(FIXED, 3);
}

Test(pile_model, safe_during_a_removal)
{
    safe_with_one_lossy_node(SHRINKING, 3);
}

Test(pile_model, safe_during_a_promotion)
{
    safe_with_one_lossy_node(GROWING, 2);
}

Test(pile_model, every_part_of_the_rule_is_needed)
{
    cr_assert(!is_safe(with(FIXED, 0, BY_MAJORITY)));
    cr_assert(!is_safe(with(FIXED, 2, KEEPS_UNCOVERED)));
    cr_assert(!is_safe(with(SHRINKING, 0, VOTES_FOR_REMOVED)));
    cr_assert(!is_safe(with(GROWING, 0, WITHOUT_LEARNERS)));
    cr_assert(!is_safe(with(GROWING, 1, KEEPS_WATERMARK)));
    cr_assert(is_safe(with(GROWING, 1, SOUND)));
}

/* The recovering nodes have forgotten the removal, and the removed node's log ends in a later term
 * than their high-water marks. */
Test(pile_model, weaker_after_a_detected_loss_on_a_majority)
{
    struct model model = SHRINKING;

    model.late = true;
    cr_assert(is_safe(with(model, 6, NO_RULE)));
    cr_assert(!is_safe(with(model, 6, SOUND)));
}

/* The loss uncovers an entry of a later term than the pile's. */
Test(pile_model, weaker_after_one_undetected_loss)
{
    struct model model = FIXED;

    model.undetected = true;
    cr_assert(is_safe(with(model, 2, NO_RULE)));
    cr_assert(!is_safe(with(model, 2, SOUND)));
}
