/* How the members change: one change at a time, each judged by a leader that knows all that was
 * committed before it.
 *
 *     MEMBERS event ──> an entry: learners ─────────────────────────────────────┐
 *                  └──> an entry, joint: committed ──> an entry, final: committed ┴─> applied:
 * answer
 *
 * Whoever leads finishes a joint state, whether it began it or not.
 *
 * A change takes effect when it is appended and cannot be taken back. If its voters lack a working
 * majority, nothing commits and no leader is elected again, so the leader checks that first.
 */
#include "kernel/node/state.h"

/* ---- Judging --------------------------------------------------------------------------------- */

/* Checks that the other nodes can read a MEMBERS entry. They can if there has been one before.
 * Otherwise a majority must have reported support, and no node the opposite. A node that is
 * permanently down must not block its own replacement. */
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

/* Returns why this node cannot begin a change now, or OK if it can. */
static enum octo_err turn_judge(const struct octo_node *node)
{
    const struct octo_raft *raft = &node->raft;

    if (node->config.members_max == 0)
        return OCTO_ERR_RANGE;
    if (raft->role == OCTO_ROLE_STARTING)
        return OCTO_ERR_NOT_READY;
    if (raft->role != OCTO_ROLE_LEADER)
        return OCTO_ERR_NOT_LEADER;
    /* Another leader may have begun a change that this one does not know of. Once an entry of this
     * term is committed, that change can no longer commit (Ongaro 2015, D1). */
    if (raft->commit < raft->term_first)
        return OCTO_ERR_NOT_READY;
    if (raft->members.outgoing != 0 || raft->members.index > raft->commit)
        return OCTO_ERR_CHANGING;
    /* A committed change is answered only when it has been applied. */
    if (node->probe.token != 0 || node->change_token != 0)
        return OCTO_ERR_CHANGING;
    return formats_judge(node);
}

/* Returns the learners that would become voters too early, and delay commits (thesis 4.2.1). */
static uint32_t learners_behind(const struct octo_node *node, const struct octo_members *next)
{
    const uint32_t promoted = next->voters & ~node->raft.members.voters;
    uint32_t behind = 0;

    for (uint32_t slot = 1; promoted >> slot != 0; slot++) {
        if ((promoted & octo_members_bit(slot)) != 0 &&
            !octo_raft_caught_up(&node->raft, slot, node->now))
            behind |= octo_members_bit(slot);
    }
    return behind;
}

/* A release that reports no version can read neither a VERSION entry nor the snapshots after it,
 * and so never catches up. */
static bool learners_outdated(const struct octo_node *node, uint32_t learners)
{
    for (uint32_t slot = 1; node->version.recorded && learners >> slot != 0; slot++) {
        const uint32_t formats = node->raft.peers[slot - 1].told.formats;
        if ((learners & octo_members_bit(slot)) != 0 && formats != 0 &&
            formats < OCTO_FORMATS_VERSIONS)
            return true;
    }
    return false;
}

/* Decides whether the cluster would work with the voters of `next`. After a refusal, *nodes is the
 * set of members that cause it. `round` is as for octo_raft_responsive. */
static enum octo_err voters_judge(const struct octo_node *node, const struct octo_members *next,
                                  uint64_t round, uint32_t *nodes)
{
    const struct octo_raft *raft = &node->raft;
    const uint32_t responsive = octo_raft_responsive(raft, node->now, round);
    const uint32_t promoted = next->voters & ~raft->members.voters;

    *nodes = learners_behind(node, next) | (promoted & ~responsive);
    if (*nodes != 0)
        return learners_outdated(node, *nodes) ? OCTO_ERR_OLD_RELEASE : OCTO_ERR_BEHIND;
    if (!octo_members_majority(next, responsive)) {
        *nodes = octo_members_voting(next) & ~responsive;
        return OCTO_ERR_NO_MAJORITY;
    }
    if ((next->voters & responsive & octo_raft_eligible(raft)) == 0) {
        *nodes = next->voters;
        return OCTO_ERR_NO_CANDIDATE;
    }
    return OCTO_ERR_OK;
}

/* Decides whether all members can follow the move that waits. A report from before the probe may be
 * that of a release that has since been replaced, so it counts only once the time is up. The member
 * that moves may be out of reach by then, and has no use for its own metadata.
 *
 * Voters that miss the move go on using the old address, where a copy of the member may boot. They
 * must be too few to form a majority with that copy. */
static enum octo_err move_judge(const struct octo_node *node, bool late, uint32_t *nodes)
{
    const struct octo_change_probe *probe = &node->probe;
    const uint32_t others = octo_members_all(&probe->next) & ~octo_members_bit(node->raft.slot);
    uint32_t old = 0, silent = 0, missing = 0;

    for (uint32_t set = others; set != 0; set &= set - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(set);
        const struct octo_confirm_response *told = &node->raft.peers[slot - 1].told;
        const bool able = told->formats >= OCTO_FORMATS_MOVES;
        const bool exempt = told->formats == 0 && probe->moved == octo_members_bit(slot);
        if (told->round >= probe->round)
            old |= able ? 0 : octo_members_bit(slot);
        else if (!late || !(able || exempt || probe->forced))
            silent |= octo_members_bit(slot);
        else if (!probe->forced)
            missing |= octo_members_bit(slot) & probe->next.voters & ~probe->moved;
    }
    if (octo_members_majority(&probe->next, missing | probe->moved))
        silent |= missing;
    *nodes = old != 0 ? old : silent;
    return old != 0 ? OCTO_ERR_OLD_RELEASE : silent != 0 ? OCTO_ERR_NOT_CONNECTED : OCTO_ERR_OK;
}

/* ---- Going on -------------------------------------------------------------------------------- */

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

static void change_refuse(const struct octo_node *node, struct octo_step *step, uint64_t token,
                          enum octo_err err, uint32_t nodes)
{
    const octo_node_id leader = err == OCTO_ERR_NOT_LEADER ? node->raft.leader : 0;

    octo_step_probe(step, OCTO_MARK_CHANGE_REFUSED);
    if (err == OCTO_ERR_NO_MAJORITY || err == OCTO_ERR_NO_CANDIDATE)
        octo_step_probe(step, OCTO_MARK_CHANGE_UNSAFE);
    octo_step_members_refuse(step, token, err, leader, nodes);
}

static void change_begin(struct octo_node *node, struct octo_step *step, uint64_t token,
                         const struct octo_members *next)
{
    const enum octo_err err = members_propose(node, step, next);

    if (err == OCTO_ERR_OK)
        node->change_token = token;
    else
        change_refuse(node, step, token, err, 0);
}

static void probe_begin(struct octo_node *node, uint64_t token, const struct octo_members *next)
{
    node->probe = (struct octo_change_probe){
        .token = token,
        .term = octo_wal_term(node->wal),
        .round = octo_raft_confirm(&node->raft),
        .asked_at = node->now,
        .until = node->now + node->config.election_timeout_ns,
        .next = *next,
    };
}

/* Begins the waiting change once enough members have answered, or refuses it when time is up. */
__attribute__((noinline)) static void probe_follow(struct octo_node *node, struct octo_step *step)
{
    struct octo_change_probe *probe = &node->probe;
    const uint64_t token = probe->token;
    const bool leads =
        node->raft.role == OCTO_ROLE_LEADER && octo_wal_term(node->wal) == probe->term;
    uint32_t nodes = 0;
    const enum octo_err err = !leads ? OCTO_ERR_NOT_LEADER
                              : probe->moved != 0
                                  ? move_judge(node, step->now >= probe->until, &nodes)
                                  : voters_judge(node, &probe->next, probe->round, &nodes);

    if (err != OCTO_ERR_OK && leads && step->now < probe->until) {
        if (step->now - probe->asked_at >= node->config.heartbeat_ns) { /* The probe may be lost. */
            (void)octo_raft_confirm(&node->raft);
            probe->asked_at = step->now;
        }
        octo_step_deadline(step,
                           octo_min_u64(probe->until, probe->asked_at + node->config.heartbeat_ns));
        return;
    }
    probe->token = 0;
    if (err == OCTO_ERR_OK)
        change_begin(node, step, token, &probe->next);
    else
        change_refuse(node, step, token, err, nodes);
}

void octo_node_change(struct octo_node *node, struct octo_step *step,
                      const struct octo_event *event)
{
    const uint64_t token = event->members.token;
    const enum octo_members_check check = event->members.change->check;
    struct octo_members next;
    uint32_t nodes = 0;
    enum octo_err err = turn_judge(node);

    if (err == OCTO_ERR_OK)
        err = octo_members_change(&node->raft.members, event->members.change,
                                  octo_config_slots(&node->config), &next);
    if (err == OCTO_ERR_OK && octo_raft_succeeded(&node->raft, &next))
        err = OCTO_ERR_CHANGING; /* it has removed itself, and keeps its slot until it hands over */
    if (err == OCTO_ERR_OK && event->members.change->kind == OCTO_MEMBERS_MOVE) {
        probe_begin(node, token, &next);
        node->probe.moved = octo_members_find(&next, event->members.change->id);
        node->probe.forced = check == OCTO_MEMBERS_CHECK_NONE;
        return;
    }
    /* The result is joint exactly if the voters change. */
    const bool checked =
        err == OCTO_ERR_OK && next.outgoing != 0 && check != OCTO_MEMBERS_CHECK_NONE;
    if (checked && check == OCTO_MEMBERS_CHECK_PROBE) {
        probe_begin(node, token, &next);
        return;
    }
    if (checked)
        err = voters_judge(node, &next, 0, &nodes);
    if (err == OCTO_ERR_OK)
        change_begin(node, step, token, &next);
    else
        change_refuse(node, step, token, err, nodes);
}

void octo_node_members_apply(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry)
{
    struct octo_members members;

    if (!octo_raft_members_entry(entry, &members))
        return; /* no leader writes this; every node ignores it */
    node->members = members;
    octo_raft_members_settle(&node->raft, step, &members);
}

/* Returns true if the entry that ends a joint configuration has been appended. */
static bool joint_finish(struct octo_node *node, struct octo_step *step)
{
    const struct octo_raft *raft = &node->raft;
    struct octo_members next;

    if (raft->commit < raft->term_first)
        return false;
    octo_members_finish(&raft->members, &next);
    if (members_propose(node, step, &next) == OCTO_ERR_OK)
        return true;
    octo_step_deadline(step, step->now + node->config.heartbeat_ns); /* retry when there is space */
    return false;
}

/* A leader has applied the newest change. */
__attribute__((noinline)) static void change_go_on(struct octo_node *node, struct octo_step *step)
{
    const struct octo_raft *raft = &node->raft;

    if (raft->members.outgoing != 0) {
        /* A node that was elected before it knew of an earlier change may be in neither half. */
        if (!joint_finish(node, step) &&
            (octo_members_voting(&raft->members) & octo_members_bit(raft->slot)) == 0)
            octo_raft_members_leave(&node->raft, step);
        return;
    }
    if (node->change_token != 0)
        octo_step_members(step, node->change_token, raft->members.index);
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
    if (node->probe.token != 0)
        probe_follow(node, step);
}
