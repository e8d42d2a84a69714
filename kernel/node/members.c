/* How the members change: one change at a time, each judged by a leader that knows all that was
 * committed before it.
 *
 *     MEMBERS event ──> an entry: learners ─────────────────────────────────────┐
 *                  └──> an entry, joint: committed ──> an entry, final: committed ┴─> applied:
 * answer
 *
 * Whoever leads finishes a joint state, whether it began it or not.
 */
#include "kernel/node/state.h"

/* ---- Judging ------------------------------------------------------------------------------- */

/* Whether the others can read such an entry. Once there was one they can. Before, a majority has to
 * have said so, and nobody the contrary: who is away for good must not keep itself from being
 * replaced. */
static enum octo_err formats_judge(const struct octo_node *node)
{
    uint32_t able = octo_members_bit(node->raft.slot);

    if (node->raft.members.index != 0)
        return OCTO_ERR_OK;
    for (uint32_t slot = 1; slot <= octo_config_slots(&node->config); slot++) {
        const uint32_t formats = node->raft.peers[slot - 1].told.formats;
        if (slot == node->raft.slot || formats == 0)
            continue;
        if (formats < OCTO_FORMATS_MEMBERS)
            return OCTO_ERR_OLD_RELEASE;
        able |= octo_members_bit(slot);
    }
    return octo_members_majority(&node->raft.members, able) ? OCTO_ERR_OK : OCTO_ERR_NOT_READY;
}

/* Why this node cannot begin any change now; OK if it can. */
static enum octo_err turn_judge(const struct octo_node *node)
{
    const struct octo_raft *raft = &node->raft;

    if (node->config.members_max == 0)
        return OCTO_ERR_RANGE;
    if (raft->role == OCTO_ROLE_STARTING)
        return OCTO_ERR_NOT_READY;
    if (raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_NOT_LEADER;
    /* Another leader may have begun a change that this one does not know of. When an entry of this
     * term is committed, it can no longer be (Ongaro 2015, D1). */
    if (raft->commit < raft->term_first)
        return OCTO_ERR_NOT_READY;
    if (raft->members.outgoing != 0 || raft->members.index > raft->commit)
        return OCTO_ERR_CHANGING;
    return formats_judge(node);
}

/* Who comes to vote must not keep the others waiting (thesis 4.2.1). */
static enum octo_err learners_judge(const struct octo_node *node, const struct octo_members *next)
{
    const uint32_t promoted = next->voters & ~node->raft.members.voters;

    for (uint32_t slot = 1; promoted >> slot != 0; slot++) {
        if ((promoted & octo_members_bit(slot)) != 0 &&
            !octo_raft_caught_up(&node->raft, slot, node->now))
            return OCTO_ERR_BEHIND;
    }
    return OCTO_ERR_OK;
}

/* ---- Going on ------------------------------------------------------------------------------ */

static enum octo_err members_propose(struct octo_node *node, struct octo_step *step,
                                     const struct octo_members *next)
{
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX];
    const struct octo_entry entry = {
        .kind = OCTO_ENTRY_MEMBERS,
        .command = bytes,
        .size = octo_members_encode(next, bytes),
    };

    if (entry.size > node->config.command_bytes_max)
        return OCTO_ERR_RANGE;
    const enum octo_err err = octo_raft_propose(&node->raft, step, &entry, true);
    if (err == OCTO_ERR_OK)
        octo_raft_members_follow(&node->raft, step);
    return err;
}

void octo_node_change(struct octo_node *node, struct octo_step *step,
                      const struct octo_event *event)
{
    const uint64_t token = event->members.token;
    struct octo_members next;
    enum octo_err err = turn_judge(node);

    if (err == OCTO_ERR_OK)
        err = octo_members_change(&node->raft.members, event->members.change,
                                  octo_config_slots(&node->config), &next);
    if (err == OCTO_ERR_OK && octo_raft_succeeded(&node->raft, &next))
        err = OCTO_ERR_CHANGING; /* it has removed itself, and has its slot until it hands over */
    if (err == OCTO_ERR_OK && (octo_node_outdated(node) & (next.voters | next.learners)) != 0)
        err = OCTO_ERR_OLD_RELEASE;
    if (err == OCTO_ERR_OK)
        err = learners_judge(node, &next);
    if (err == OCTO_ERR_OK)
        err = members_propose(node, step, &next);
    if (err == OCTO_ERR_OK) {
        node->change_token = token;
        return;
    }
    octo_step_mark(step, OCTO_MARK_CHANGE_REFUSED);
    octo_step_members(step, token, err, err == OCTO_ERR_NOT_LEADER ? node->raft.leader : 0, 0);
}

void octo_node_members_apply(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry)
{
    struct octo_members members;

    if (!octo_raft_members_entry(entry, &members))
        return; /* no leader writes it: without effect, everywhere alike */
    node->members = members;
    octo_raft_members_settle(&node->raft, step, &members);
}

/* A leader has applied the newest change. */
__attribute__((noinline)) static void change_go_on(struct octo_node *node, struct octo_step *step)
{
    const struct octo_raft *raft = &node->raft;
    struct octo_members next;

    if (raft->members.outgoing != 0) {
        if (raft->commit < raft->term_first)
            return;
        octo_members_finish(&raft->members, &next);
        if (members_propose(node, step, &next) != OCTO_ERR_OK) /* as soon as there is room */
            octo_step_deadline(step, step->now + node->config.heartbeat_ns);
        return;
    }
    if (node->change_token != 0)
        octo_step_members(step, node->change_token, OCTO_ERR_OK, 0, raft->members.index);
    node->change_token = 0;
    if ((raft->members.voters & octo_members_bit(raft->slot)) == 0)
        octo_raft_members_leave(&node->raft, step);
}

void octo_node_members_consider(struct octo_node *node, struct octo_step *step)
{
    const struct octo_raft *raft = &node->raft;

    if (raft->role != OCTO_ROLE_LEADER)
        node->change_token = 0;
    else if (raft->members.index != 0 && raft->settled.index == raft->members.index)
        change_go_on(node, step);
}
