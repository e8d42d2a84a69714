/* RECEIVING: data that is still arriving counts as a sign of life.
 *
 * On a slow link, one large message can take longer than an election timeout, and heartbeats and
 * their answers wait behind it. The host therefore reports that bytes of a peer are arriving. A
 * follower then postpones its election, and tells the leader so in place of the answers to the
 * heartbeats that it has not seen yet. The leader counts both kinds of report toward its quorum,
 * and as progress of the entries that wait to be committed (yield.c).
 */
#include "kernel/raft/parts.h"

void octo_raft_receiving(struct octo_raft *raft, struct octo_step *step, octo_node_id from)
{
    if (from == 0 || from == raft->config->node_id || octo_raft_rollback_ignores(raft, from))
        return;
    if (raft->role == OCTO_ROLE_LEADER && from == octo_raft_id(raft, octo_slot(from))) {
        octo_step_probe(step, OCTO_MARK_RECEIVING);
        octo_raft_peer_heard(raft, step, from);
        raft->in_transit++;
    }
    if (raft->role != OCTO_ROLE_FOLLOWER || from != raft->leader)
        return;
    octo_step_probe(step, OCTO_MARK_RECEIVING);
    octo_raft_election_reset(raft, step);
    raft->leader_heard = step->now;
    if (step->now < raft->receiving_at || !octo_wal_vote_saved(raft->wal))
        return;
    octo_raft_confirm_answer(raft, step, from, 0);
    raft->receiving_at = step->now + raft->config->heartbeat_ns / 2;
}
