/* steady-lead: no node replaces a leader that it hears from, and no leader steps down without
 * cause. Raft thesis, sections 4.2.3, 6.2 and 9.6.
 *
 * Each rule concerns one node and its own clock, so it holds under any faults:
 *
 * - A node that has heard from its leader within an election timeout does not campaign, unless that
 *   leader transfers leadership to it.
 * - Such a node does not grant pre-votes, and neither does a leader.
 * - A leader that a majority has answered within an election timeout does not step down for lack of
 *   a majority.
 * - No node moves to a term that has had no candidate.
 *
 * Together, the rules limit the number of elections: as long as a majority and its leader hear each
 * other, there is no other leader. A healthy majority (availability.c) has a few rounds to elect a
 * leader, and must then keep it.
 *
 * These rules allow a leadership transfer, and a leader that steps down because of its disk. The
 * simulator knows whether there was a cause for those, and checks that (sim/octo/leaders.c). */
#include "oracle/oracle_state.h"
#include "oracle/raft/raft.h"

static bool within(const struct octo_oracles *oracles, const struct oracle_step *step,
                   octo_time_ns then)
{
    return then != 0 && step->seen->input->now < then + oracle_election_ns(oracles, step->node);
}

static uint64_t ms_since(const struct oracle_step *step, octo_time_ns then)
{
    return (step->seen->input->now - then) / OCTO_MS;
}

void oracle_lead_message(const struct octo_oracles *oracles, const struct oracle_step *step,
                         const uint8_t *bytes)
{
    struct oracle_node *node = step->node;
    const octo_node_id from = octo_oracles_node(oracles, octo_get_u32(bytes + ORACLE_MESSAGE_FROM));
    const uint8_t type = bytes[ORACLE_MESSAGE_TYPE];
    const octo_term term = octo_get_u64(bytes + ORACLE_MESSAGE_TERM);

    if (step->refused != 0 || from == 0)
        return;
    if (type == OCTO_MESSAGE_TIMEOUT_NOW && term >= node->term)
        node->heard = 0; /* the leader itself asks this node to campaign */
    if (term != step->view.term)
        return;
    if (type == OCTO_MESSAGE_APPEND_REQUEST || type == OCTO_MESSAGE_SNAPSHOT_REQUEST ||
        type == OCTO_MESSAGE_CHUNK_REQUEST) {
        if (step->view.leader == from)
            node->heard = step->seen->input->now;
    } else if (type == OCTO_MESSAGE_APPEND_RESPONSE || type == OCTO_MESSAGE_SNAPSHOT_RESPONSE ||
               type == OCTO_MESSAGE_CONFIRM_RESPONSE || type == OCTO_MESSAGE_CHUNK_RESPONSE) {
        if (node->leading && step->view.role == OCTO_ROLE_LEADER)
            node->answered[from] = step->seen->input->now;
    }
}

/* A message that is still arriving counts like one that has arrived. */
void oracle_lead_receiving(const struct octo_oracles *oracles, const struct oracle_step *step)
{
    const octo_node_id from = octo_oracles_node(oracles, step->seen->input->receiving.from);

    if (from == 0)
        return;
    if (step->view.role == OCTO_ROLE_LEADER)
        step->node->answered[from] = step->seen->input->now;
    else if (step->view.leader == from)
        step->node->heard = step->seen->input->now;
}

/* The node was the leader and is not any more, in the same term, so it chose to step down. */
static void lead_given_up(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const uint32_t yields = octo_node_marks(step->seen->node)[OCTO_MARK_STEPPED_DOWN_DISK];
    const bool disk = yields != node->yields;
    const struct oracle_members *members = oracle_members_of(oracles, &node->log);
    const uint32_t voters = oracle_voters(members);
    uint32_t heard = 1u << node->id;

    node->yields = yields;
    /* A leader ignores a node that it finds to be rolled back. */
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++)
        heard |=
            within(oracles, step, node->answered[id]) && !oracles->nodes[id].wiped ? 1u << id : 0;
    if ((members->voters & 1u << node->id) == 0)
        return; /* it has removed itself */
    if (!disk && oracle_majority(members, heard))
        oracle_break(oracles, OCTO_PROPERTY_STEADY_LEAD,
                     SAY_NODE
                     " gives up its lead of term %" PRIu64
                     ", although %u of %u nodes have answered it within an election time-out",
                     node->id, node->term, oracle_count(heard & voters), oracle_count(voters));
}

static bool role_stands(enum octo_role role)
{
    return role == OCTO_ROLE_PRE_CANDIDATE || role == OCTO_ROLE_CANDIDATE;
}

/* Only candidates create terms. Any other rise of the term deposes a leader needlessly. */
static void term_taken(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const octo_term term = step->view.term;

    if (step->view.vote == step->node->id)
        oracles->stood = octo_max_u64(oracles->stood, term);
    else if (term > oracles->stood)
        oracle_break(oracles, OCTO_PROPERTY_STEADY_LEAD,
                     SAY_NODE " goes from term %" PRIu64 " to term %" PRIu64
                              ", in which nobody has stood for election",
                     step->node->id, step->node->term, term);
}

void oracle_lead_follow(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const enum octo_role role = step->view.role;

    if (oracles->config.election_ns == 0)
        return;
    if (step->view.term != node->term)
        term_taken(oracles, step);
    if (role == node->role)
        return;
    if (role == OCTO_ROLE_LEADER)
        memset(node->answered, 0, sizeof node->answered);
    else if (node->leading && step->view.term == node->term && role != OCTO_ROLE_HALTED)
        lead_given_up(oracles, step);
    else if (role_stands(role) && !role_stands(node->role) && within(oracles, step, node->heard))
        oracle_break(oracles, OCTO_PROPERTY_STEADY_LEAD,
                     SAY_NODE " stands for election %" PRIu64
                              " ms after it heard its leader; the time-out is %" PRIu64 " ms",
                     node->id, ms_since(step, node->heard),
                     (uint64_t)(oracle_election_ns(oracles, node) / OCTO_MS));
    node->role = role;
}

void oracle_lead_helped(struct octo_oracles *oracles, const struct oracle_step *step,
                        octo_node_id candidate)
{
    const struct oracle_node *node = step->node;

    if (step->view.role == OCTO_ROLE_LEADER)
        oracle_break(oracles, OCTO_PROPERTY_STEADY_LEAD,
                     SAY_NODE " leads term %" PRIu64 ", and would vote for " SAY_NODE, node->id,
                     step->view.term, candidate);
    else if (step->view.leader != 0 && within(oracles, step, node->heard))
        oracle_break(oracles, OCTO_PROPERTY_STEADY_LEAD,
                     SAY_NODE " would vote for " SAY_NODE " %" PRIu64
                              " ms after it heard its leader, " SAY_NODE,
                     node->id, candidate, ms_since(step, node->heard), step->view.leader);
}

void octo_oracles_sound_end(struct octo_oracles *oracles)
{
    oracles->sound_leaders_max = UINT32_MAX;
}

void oracle_lead_begins(struct octo_oracles *oracles, const struct oracle_step *step)
{
    if (oracles->sound_leaders_max == 0 || step->seen->time < oracles->sound_since)
        return;
    oracles->sound_leaders++;
    if (oracles->sound_leaders > oracles->sound_leaders_max)
        oracle_break(oracles, OCTO_PROPERTY_STEADY_LEAD,
                     SAY_NODE " leads term %" PRIu64
                              ": the %uth leader beside a majority that has been sound for %" PRIu64
                              " ms",
                     step->node->id, step->view.term, oracles->sound_leaders,
                     (uint64_t)((step->seen->time - oracles->sound_since) / OCTO_MS));
}
