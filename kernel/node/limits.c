/* Raising the limits. A leader whose capacity exceeds the limits polls the other nodes, and appends
 * the limits that all of them can support. A restart may have changed a node's capacity in either
 * direction, so only answers to a round begun for this purpose count.
 *
 * Every client waits for the first limits of a new log, so nodes that do not answer in time are
 * ignored. If such a node has less capacity, it halts and reports which setting is too small. */
#include "kernel/node/state.h"

#define ASK_AGAIN 30u /* heartbeats */

static void memory_lower(struct octo_limits *limits, uint64_t most)
{
    if (octo_limits_memory(limits) > most) /* A peer may report 0. */
        octo_limits_memory_set(limits, octo_max_u64(most, 1));
}

static struct octo_limits limits_least(struct octo_limits a, const struct octo_confirm_response *b)
{
    a.sessions_max = (uint32_t)octo_min_u64(a.sessions_max, b->sessions_max);
    a.result_bytes_max = (uint32_t)octo_min_u64(a.result_bytes_max, b->result_bytes_max);
    memory_lower(&a, octo_raft_told_memory(b));
    a.session_idle_ns = octo_min_u64(a.session_idle_ns, b->session_idle_ms * OCTO_MS);
    return a;
}

/* Returns the limits that would follow from the nodes' capacity. */
static struct octo_limits limits_raised(const struct octo_limits *present,
                                        const struct octo_limits *space)
{
    struct octo_limits raised = {
        .sessions_max = (uint32_t)octo_max_u64(present->sessions_max, space->sessions_max),
        .result_bytes_max =
            (uint32_t)octo_max_u64(present->result_bytes_max, space->result_bytes_max),
        .session_idle_ns = space->session_idle_ns,
    };

    octo_limits_memory_set(&raised,
                           octo_max_u64(octo_limits_memory(present), octo_limits_memory(space)));
    return raised;
}

/* Lowers *room to the capacities that members have reported. With `all`, returns false until every
 * member has reported. */
static bool limits_told(const struct octo_node *node, bool all, struct octo_limits *space)
{
    const uint32_t members = octo_members_all(&node->raft.members);

    for (uint32_t slot = 1; slot <= octo_config_slots(&node->config); slot++) {
        const struct octo_confirm_response *told = &node->raft.peers[slot - 1].told;
        if (slot == node->raft.slot || (members & octo_members_bit(slot)) == 0)
            continue;
        const bool said = told->formats != 0 && told->round >= node->limits_round;
        if (!said && all)
            return false;
        if (said)
            *space = limits_least(*space, told);
    }
    return true;
}

static void limits_append(struct octo_node *node, struct octo_step *step,
                          const struct octo_limits *limits)
{
    uint8_t bytes[OCTO_LIMITS_BYTES];
    const struct octo_entry entry = {
        .kind = OCTO_ENTRY_LIMITS,
        .command = bytes,
        .size = sizeof bytes,
    };

    octo_limits_encode(bytes, limits);
    if (octo_raft_propose(&node->raft, step, &entry, false) == OCTO_ERR_OK)
        node->limits_index = octo_wal_last(node->wal);
    else
        node->limits_after =
            octo_max_u64(node->limits_after, step->now + node->config.heartbeat_ns);
}

void octo_node_limits_consider(struct octo_node *node, struct octo_step *step)
{
    const struct octo_limits *present = octo_sessions_limits(node->sessions);
    struct octo_limits space = octo_limits_of(&node->config);

    if (octo_limits_equal(&space, present)) /* nearly always */
        return;
    /* An older release would ignore larger limits and diverge. It cannot pass a VERSION entry. */
    if (!node->version.recorded)
        memory_lower(&space, OCTO_LIMITS_MEMORY_NARROW);
    struct octo_limits raised = limits_raised(present, &space);
    if (octo_limits_equal(&raised, present))
        return;
    /* Any earlier entry that changes the limits must be applied first. */
    if (node->raft.role != OCTO_ROLE_LEADER || node->raft.commit < node->raft.term_first ||
        node->applied < octo_max_u64(node->raft.term_first, node->limits_index) ||
        octo_snapshots_restoring(node->snapshots)) {
        node->limits_round = 0;
        if (node->raft.role != OCTO_ROLE_LEADER)
            node->limits_index = 0;
        return;
    }
    if (step->now < node->limits_after) {
        octo_step_deadline(step, node->limits_after);
        return;
    }
    /* A member that was restarting has missed the round, and nothing else may begin another. */
    const octo_time_ns again = ASK_AGAIN * node->config.heartbeat_ns;
    const bool first = octo_limits_none(present, &node->config);
    if (node->limits_round == 0 || (!first && step->now >= node->limits_asked + again)) {
        node->limits_round = octo_raft_confirm(&node->raft);
        node->limits_asked = step->now;
    }
    const octo_time_ns end =
        first ? node->limits_asked + node->config.election_timeout_ns : OCTO_NEVER;
    /* The first limits admit the clients, whose commands should find the newest version. */
    const bool held = end != OCTO_NEVER && step->now < end && node->upgrade.awaited;
    if (held || !limits_told(node, step->now < end, &space)) {
        octo_step_deadline(step, end);
        return;
    }
    node->limits_round = 0;
    node->limits_after =
        step->now + (end == OCTO_NEVER ? ASK_AGAIN * node->config.heartbeat_ns : 0);
    raised = limits_raised(present, &space);
    if (!octo_limits_equal(&raised, present))
        limits_append(node, step, &raised);
}
