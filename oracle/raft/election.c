/* election-safety and vote-once: the votes and the leader of each term. Raft, section 5.2.
 *
 * A vote counts as a promise from the moment the voter sends it. It is recorded forever, so a voter
 * that forgets it, for example in a restart, is caught when it votes again. */
#include "oracle/oracle_state.h"

#define TERMS_MIN 32u

static bool terms_grow(struct octo_oracles *oracles)
{
    struct oracle_terms *terms = &oracles->terms;
    const uint32_t capacity = terms->capacity == 0 ? TERMS_MIN : 2 * terms->capacity;
    struct oracle_term *items = octo_arena_alloc(oracles->arena, capacity * sizeof *items);

    if (items == NULL) {
        oracle_memory_full(oracles);
        return false;
    }
    if (terms->count > 0)
        memcpy(items, terms->items, terms->count * sizeof *items);
    terms->items = items;
    terms->capacity = capacity;
    return true;
}

/* The search starts at the end, because terms nearly always rise. */
struct oracle_term *oracle_term_of(struct octo_oracles *oracles, octo_term term)
{
    struct oracle_terms *terms = &oracles->terms;
    uint32_t at = terms->count;

    while (at > 0 && terms->items[at - 1].term >= term)
        at--;
    if (at < terms->count && terms->items[at].term == term)
        return &terms->items[at];
    if (terms->count == terms->capacity && !terms_grow(oracles))
        return NULL;
    struct oracle_term *item = &terms->items[at];
    memmove(item + 1, item, (terms->count - at) * sizeof *item);
    terms->count++;
    *item = (struct oracle_term){.term = term};
    return item;
}

void oracle_voted(struct octo_oracles *oracles, octo_node_id voter, octo_node_id candidate,
                  octo_term term)
{
    struct oracle_term *item = oracle_term_of(oracles, term);

    if (item == NULL)
        return;
    const octo_node_id before = item->votes[voter];
    if (before == candidate)
        return;
    oracles->cases[OCTO_PROPERTY_VOTE_ONCE]++;
    if (before != 0) {
        oracle_break(oracles, OCTO_PROPERTY_VOTE_ONCE,
                     SAY_NODE " votes for " SAY_NODE " in term %" PRIu64
                              ", having voted for " SAY_NODE " at event " SAY_EVENT,
                     voter, candidate, term, before, item->vote_events[voter]);
        return;
    }
    item->votes[voter] = (uint8_t)candidate;
    item->vote_events[voter] = oracles->event;
}

/* Returns the bit mask of the nodes that have voted for the candidate. */
static uint32_t votes_for(const struct octo_oracles *oracles, const struct oracle_term *item,
                          octo_node_id candidate)
{
    uint32_t set = 0;

    for (octo_node_id voter = 1; voter <= oracles->config.node_count; voter++)
        set |= item->votes[voter] == candidate ? 1u << voter : 0;
    return set;
}

void oracle_elected(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const octo_node_id leader = step->node->id;
    const octo_term term = step->view.term;

    if (!oracle_vote_own(oracles, step)) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_ELECTION SAY_NODE
                     " leads term %" PRIu64
                     " without its own vote being durable (durable is term %" PRIu64
                     ", vote " SAY_NODE ")",
                     leader, term, step->node->image.ballot.term, step->node->image.ballot.vote);
        return;
    }
    oracle_voted(oracles, leader, leader, term);
    struct oracle_term *item = oracle_term_of(oracles, term);
    if (oracles->stopped || item == NULL)
        return;
    if (item->leader != 0 && item->leader != leader) {
        oracle_break(oracles, OCTO_PROPERTY_ELECTION_SAFETY,
                     SAY_NODE " and " SAY_NODE " are both leaders of term %" PRIu64
                              " (since events " SAY_EVENT " and " SAY_EVENT ")",
                     item->leader, leader, term, item->leader_event, oracles->event);
        return;
    }
    const uint32_t votes = votes_for(oracles, item, leader);
    const struct oracle_members *members = oracle_members_of(oracles, &step->node->log);
    if (!oracle_majority(members, votes)) {
        const uint32_t voters = oracle_voters(members);
        oracle_break(oracles, OCTO_PROPERTY_ELECTION_SAFETY,
                     SAY_NODE " leads term %" PRIu64 " with %u of %u votes", leader, term,
                     oracle_count(votes & voters), oracle_count(voters));
        return;
    }
    item->leader = leader;
    item->leader_event = oracles->event;
    oracle_lead_begins(oracles, step);
    if (term <= oracles->led)
        return;
    oracles->led = term;
    oracle_time_elected(oracles);
}
