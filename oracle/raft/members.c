/* config-safety: the membership changes in such a way that any two majorities overlap.
 *
 * Memberships are decoded here from the entries in the nodes' logs, following
 * docs/internals/formats.md. Every check that counts nodes uses the membership of the log in
 * question: its newest MEMBERS entry, committed or not. */
#include "oracle/oracle_state.h"

#define MEMBERS_MIN 16u

/* Offsets in the command of a MEMBERS entry. */
enum { AT_VOTERS = 0, AT_OUTGOING = 2, AT_LEARNERS = 4, AT_MEMBERS = 16 };
enum { MEMBER_ABOUT_SIZE = 8, MEMBER_ABOUT = 12 };

void octo_oracles_members(struct octo_oracles *oracles, uint32_t node_count)
{
    oracles->members.first.voters = (2u << node_count) - 2;
}

void octo_oracles_id(struct octo_oracles *oracles, octo_node_id node, octo_node_id id)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    oracles->nodes[node].name = id;
    oracles->renamed = oracles->renamed || id != node;
}

octo_node_id octo_oracles_node(const struct octo_oracles *oracles, octo_node_id id)
{
    if (!oracles->renamed)
        return id <= oracles->config.node_count ? id : 0;
    for (octo_node_id node = 1; id != 0 && node <= oracles->config.node_count; node++) {
        if (oracles->nodes[node].name == id)
            return node;
    }
    return 0;
}

void octo_oracles_membership(const struct octo_oracles *oracles, octo_index index,
                             struct octo_members *members)
{
    octo_index newest = 0;

    octo_assert(index <= oracles->committed_count);
    for (uint32_t i = 0; i < oracles->members.count; i++) {
        const struct oracle_members *change = &oracles->members.items[i];
        if (change->index > newest && change->index <= index &&
            oracle_committed_at(oracles, change->index)->term == change->term)
            newest = change->index;
    }
    if (newest == 0 && oracles->members.first.index != 0) {
        *members = oracles->members.founders;
        return;
    }
    if (newest == 0) {
        octo_members_first(members, oracle_count(oracles->members.first.voters));
        return;
    }
    const struct oracle_committed *entry = oracle_committed_at(oracles, newest);
    const enum octo_err err = octo_members_decode(entry->command, entry->size, members);
    octo_assert(err == OCTO_ERR_OK);
    members->index = newest;
}

uint32_t oracle_count(uint32_t set)
{
    uint32_t count = 0;

    for (; set != 0; set &= set - 1)
        count++;
    return count;
}

bool oracle_majority(const struct oracle_members *members, uint32_t set)
{
    return 2 * oracle_count(members->voters & set) > oracle_count(members->voters) &&
           (members->outgoing == 0 ||
            2 * oracle_count(members->outgoing & set) > oracle_count(members->outgoing));
}

uint32_t oracle_voters(const struct oracle_members *members)
{
    return members->voters | members->outgoing;
}

/* ---- Of a log ------------------------------------------------------------------------------ */

static bool has_entry(const struct octo_oracles *oracles, const struct oracle_log *log,
                      const struct oracle_members *members)
{
    if (members->index > log->last)
        return false;
    if (members->index > log->base.index)
        return oracle_log_term(log, members->index) == members->term;
    return members->index <= oracles->committed_count &&
           oracle_committed_at(oracles, members->index)->term == members->term;
}

const struct oracle_members *oracle_members_at(const struct octo_oracles *oracles,
                                               const struct oracle_log *log, octo_index index)
{
    const struct oracle_members *newest = &oracles->members.first;

    /* The last item is usually the answer, and the others then need no look-up in the log. */
    for (uint32_t i = oracles->members.count; i-- > 0;) {
        const struct oracle_members *members = &oracles->members.items[i];
        if (members->index > newest->index && members->index <= index &&
            has_entry(oracles, log, members))
            newest = members;
    }
    return newest;
}

const struct oracle_members *oracle_members_of(const struct octo_oracles *oracles,
                                               const struct oracle_log *log)
{
    return oracle_members_at(oracles, log, log->last);
}

static uint32_t quorum_add(const struct oracle_members *members, uint16_t *voters, uint32_t *count)
{
    voters[(*count)++] = (uint16_t)members->voters;
    if (members->outgoing != 0)
        voters[(*count)++] = (uint16_t)members->outgoing;
    return oracle_voters(members) | members->learners;
}

uint32_t octo_oracles_quorums(const struct octo_oracles *oracles, uint16_t voters[OCTO_QUORUMS_MAX])
{
    const struct oracle_changes *changes = &oracles->members;
    const struct oracle_members *committed = &changes->first;
    uint32_t count = 0;
    bool pending = false;

    for (uint32_t i = 0; i < changes->count; i++) {
        const struct oracle_members *change = &changes->items[i];
        if (change->index > oracles->committed_count)
            pending = true;
        else if (change->index > committed->index &&
                 oracle_committed_at(oracles, change->index)->term == change->term)
            committed = change;
    }
    uint32_t members = quorum_add(committed, voters, &count);
    for (octo_node_id id = 1; pending && id <= oracles->config.node_count; id++) {
        const struct oracle_members *own = oracle_members_of(oracles, &oracles->nodes[id].log);
        if (own->index > oracles->committed_count)
            members &= quorum_add(own, voters, &count);
    }
    if (count < OCTO_QUORUMS_MAX)
        voters[count] = 0;
    return members;
}

/* ---- What a leader appends ----------------------------------------------------------------- */

/* Returns true if a majority of `a` and a majority of `b` can be disjoint. */
static bool miss_each_other(const struct oracle_members *a, const struct oracle_members *b)
{
    const uint32_t all = oracle_voters(a) | oracle_voters(b);

    for (uint32_t set = all; set != 0; set = (set - 1) & all) {
        if (oracle_majority(a, set) && oracle_majority(b, all & ~set))
            return true;
    }
    return false;
}

static void change_judge(struct octo_oracles *oracles, const struct oracle_step *step,
                         const struct oracle_members *members)
{
    const struct oracle_members *before =
        oracle_members_at(oracles, &step->node->log, members->index - 1);
    const octo_index committed = oracles->committed_count;

    if (before->index > committed ||
        (before->index != 0 && oracle_committed_at(oracles, before->index)->term != before->term))
        oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                     SAY_NODE " changes the members at index " SAY_ENTRY
                              ", and the change before, at index " SAY_ENTRY ", is not committed",
                     step->node->id, members->index, before->index);
    else if (committed == 0 || oracle_committed_at(oracles, committed)->term < members->term)
        oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                     SAY_NODE " changes the members at index " SAY_ENTRY
                              ", and nothing of its own term %" PRIu64
                              " is committed: another change may still be",
                     step->node->id, members->index, members->term);
    else if (miss_each_other(before, members))
        oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                     SAY_NODE
                     " changes the members at index " SAY_ENTRY
                     ", and a majority of those before and one of those after need not meet",
                     step->node->id, members->index);
    else if (members->outgoing != 0)
        oracle_change_available(oracles, step, members);
}

static bool known(const struct octo_oracles *oracles, const struct octo_entry *entry)
{
    for (uint32_t i = 0; i < oracles->members.count; i++) {
        const struct oracle_members *members = &oracles->members.items[i];
        if (members->index == entry->index && members->term == entry->term)
            return true;
    }
    return false;
}

static struct oracle_members *item_add(struct octo_oracles *oracles)
{
    struct oracle_changes *changes = &oracles->members;

    if (changes->count == changes->capacity) {
        const uint32_t capacity = changes->capacity == 0 ? MEMBERS_MIN : 2 * changes->capacity;
        struct oracle_members *items = octo_arena_alloc(oracles->arena, capacity * sizeof *items);
        if (items == NULL) {
            oracle_memory_full(oracles);
            return NULL;
        }
        if (changes->count > 0)
            memcpy(items, changes->items, changes->count * sizeof *items);
        changes->items = items;
        changes->capacity = capacity;
    }
    return &changes->items[changes->count++];
}

/* Returns the nodes in a set of slots. A learner that was added but never set up has no node. */
static uint32_t nodes_of(const struct octo_oracles *oracles, const struct octo_member *items,
                         uint32_t slots)
{
    uint32_t nodes = 0;

    for (uint32_t slot = 1; slots >> slot != 0; slot++)
        nodes |= (slots >> slot & 1) << octo_oracles_node(oracles, items[slot - 1].id);
    return nodes & ~1u;
}

void oracle_members_read(struct octo_oracles *oracles, const struct octo_entry *entry)
{
    const uint32_t voters = octo_get_u16(entry->command + AT_VOTERS);
    const uint32_t outgoing = octo_get_u16(entry->command + AT_OUTGOING);
    const uint32_t learners = octo_get_u16(entry->command + AT_LEARNERS);
    const uint8_t *at = entry->command + AT_MEMBERS;
    struct octo_member items[OCTO_NODES_MAX];

    if (known(oracles, entry))
        return;
    struct oracle_members *members = item_add(oracles);
    if (members == NULL)
        return;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        items[slot - 1].id = 0;
        if (((voters | outgoing | learners) >> slot & 1) == 0)
            continue;
        items[slot - 1].id = octo_get_u32(at);
        at += MEMBER_ABOUT + octo_get_u32(at + MEMBER_ABOUT_SIZE);
    }
    *members = (struct oracle_members){
        .index = entry->index,
        .term = entry->term,
        .voters = nodes_of(oracles, items, voters),
        .outgoing = nodes_of(oracles, items, outgoing),
        .learners = nodes_of(oracles, items, learners),
    };
}

/* ---- What a node goes by ------------------------------------------------------------------- */

/* Returns true if the node is a voter in any membership in its log. It may not know that a later
 * change is committed. */
static bool has_voted(const struct octo_oracles *oracles, const struct oracle_node *node)
{
    uint32_t voters = oracles->members.first.voters;

    for (uint32_t i = 0; i < oracles->members.count; i++) {
        if (has_entry(oracles, &node->log, &oracles->members.items[i]))
            voters |= oracle_voters(&oracles->members.items[i]);
    }
    return (voters >> node->id & 1) != 0 || node->stray;
}

/* A learner that a candidate counts as a voter may be the only node that can win. */
static void solicitation_follow(const struct oracle_step *step)
{
    const struct octo_event *const input = step->seen->input;
    const uint8_t type =
        input->kind == OCTO_EVENT_MESSAGE && input->message.size > ORACLE_MESSAGE_FIELDS
            ? input->message.bytes[ORACLE_MESSAGE_TYPE]
            : 0;

    if (type == OCTO_MESSAGE_PRE_VOTE_REQUEST || type == OCTO_MESSAGE_VOTE_REQUEST)
        step->node->solicited = true;
    else if (type == OCTO_MESSAGE_APPEND_REQUEST && step->refused == 0 && step->view.leader != 0 &&
             octo_get_u64(input->message.bytes + ORACLE_MESSAGE_TERM) == step->view.term)
        step->node->solicited = false;
}

/* A leader that has applied the loss of its vote may try one transfer, which takes at most an
 * election timeout, and must then step down (thesis 4.2.2). A transfer to a node with older code
 * begins that time again. Only timer events count, because a node may defer work until one. */
static void leaving_judge(struct octo_oracles *oracles, const struct oracle_step *step,
                          const struct oracle_members *members)
{
    struct oracle_node *node = step->node;
    struct oracle_leaving *leaving = &node->leaving;
    const octo_time_ns now = step->seen->input->now;

    if (step->seen->input->kind != OCTO_EVENT_TIMER || members->index > step->view.applied ||
        oracles->config.election_ns == 0)
        return;
    const uint32_t yields = octo_node_marks(step->seen->node)[OCTO_MARK_VERSION_YIELDED];
    if (leaving->term != step->view.term || leaving->members != members->index ||
        leaving->yields != yields)
        *leaving = (struct oracle_leaving){step->view.term, members->index, yields, now};
    else if (now - leaving->since >= oracles->config.election_ns)
        oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                     ABOUT_ELECTION ABOUT_STATE SAY_NODE
                     " still leads term %" PRIu64
                     " an election timeout after it applied entry " SAY_ENTRY
                     ", by which it is no voter",
                     node->id, leaving->term, members->index);
}

void oracle_members_followed(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct oracle_members *members = oracle_members_of(oracles, &step->node->log);
    struct oracle_changes *changes = &oracles->members;
    struct octo_members own;

    /* Entries that this step has committed count as committed. */
    for (; changes->judged < changes->count && !oracles->stopped; changes->judged++)
        change_judge(oracles, step, &changes->items[changes->judged]);
    solicitation_follow(step);
    if ((step->view.role == OCTO_ROLE_PRE_CANDIDATE || step->view.role == OCTO_ROLE_CANDIDATE) &&
        !has_voted(oracles, step->node) && !step->node->solicited)
        oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                     ABOUT_ELECTION SAY_NODE
                     " stands for election, and nothing in its log has made it a voter",
                     step->node->id);
    if (oracles->stopped || members->index <= oracles->inherited)
        return; /* a node that joined does not know the earlier members */
    if (step->view.role == OCTO_ROLE_HALTED)
        return; /* It may have halted between an append and adopting the members in it. */
    octo_node_members(step->seen->node, &own);
    const uint32_t present = (1u << ORACLE_RETIRED) - 1;
    if (nodes_of(oracles, own.items, own.voters) != (members->voters & present) ||
        nodes_of(oracles, own.items, own.outgoing) != (members->outgoing & present))
        oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                     SAY_NODE " counts by the members of index " SAY_ENTRY
                              "; the newest that its log brings are those of index " SAY_ENTRY,
                     step->node->id, own.index, members->index);
    if (step->view.role == OCTO_ROLE_LEADER && (oracle_voters(members) >> step->node->id & 1) == 0)
        leaving_judge(oracles, step, members);
}
