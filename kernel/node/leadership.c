/* Handles an operator's requests for a leadership change, and reports their outcomes. */
#include "kernel/node/state.h"

static enum octo_err refusal(const struct octo_node *node, const struct octo_event *event)
{
    if (event->lead.id == 0)
        return OCTO_ERR_RANGE;
    return node->raft.role == OCTO_ROLE_STARTING ? OCTO_ERR_NOT_READY : OCTO_ERR_OK;
}

void octo_node_transfer(struct octo_node *node, struct octo_step *step,
                        const struct octo_event *event)
{
    enum octo_err err = refusal(node, event);

    if (err == OCTO_ERR_OK && node->raft.role != OCTO_ROLE_LEADER)
        err = OCTO_ERR_NOT_LEADER;
    if (err == OCTO_ERR_OK && node->handover.id != 0)
        err = OCTO_ERR_FULL;
    if (err == OCTO_ERR_OK)
        err = octo_raft_transfer(&node->raft, step, event->lead.to);
    if (err != OCTO_ERR_OK) {
        octo_step_lead(step, event->lead.id, err,
                       err == OCTO_ERR_NOT_LEADER ? node->raft.leader : 0);
        return;
    }
    node->handover = (struct octo_handover){
        .id = event->lead.id,
        .to = event->lead.to,
        .term = octo_wal_term(node->wal),
        .until = step->now + 2 * node->config.election_timeout_ns,
    };
}

void octo_node_campaign(struct octo_node *node, struct octo_step *step,
                        const struct octo_event *event)
{
    enum octo_err err = refusal(node, event);

    if (err == OCTO_ERR_OK && node->raft.role != OCTO_ROLE_LEADER)
        err = octo_raft_stand(&node->raft, step);
    octo_step_lead(step, event->lead.id, err, node->raft.leader);
}

/* Returns NOT_READY while the transfer is in progress. */
static enum octo_err outcome(const struct octo_node *node, const struct octo_step *step)
{
    const struct octo_handover *handover = &node->handover;
    const struct octo_raft *raft = &node->raft;

    if (raft->role == OCTO_ROLE_LEADER && octo_wal_term(node->wal) == handover->term)
        return raft->transfer.to != 0 ? OCTO_ERR_NOT_READY : raft->transfer.failed;
    if (raft->leader != 0)
        return handover->to == 0 || handover->to == raft->leader ? OCTO_ERR_OK
                                                                 : OCTO_ERR_NOT_LEADER;
    return step->now >= handover->until || raft->role == OCTO_ROLE_HALTED ? OCTO_ERR_TIMED_OUT
                                                                          : OCTO_ERR_NOT_READY;
}

void octo_node_lead_follow(struct octo_node *node, struct octo_step *step)
{
    struct octo_handover *handover = &node->handover;

    if (handover->id == 0)
        return;
    const enum octo_err status = outcome(node, step);
    if (status == OCTO_ERR_NOT_READY) {
        octo_step_deadline(step, handover->until);
        return;
    }
    if (status == OCTO_ERR_OK)
        octo_step_probe(step, OCTO_MARK_TRANSFER_MADE);
    octo_step_lead(step, handover->id, status, node->raft.leader);
    handover->id = 0;
}
