/* A node's number passes to a new node. The former ID then has no number, so its late messages and
 * the votes for it count as those of an unknown node. */
#include "oracle/backup/backup.h"
#include "oracle/oracle_state.h"

/* The former node still counts towards the size of each set that it was in. */
static void set_retire(uint32_t *set, octo_node_id number)
{
    if ((*set >> number & 1) != 0)
        *set = (*set & ~(1u << number)) | 1u << (ORACLE_RETIRED + number);
}

static void members_retire(struct oracle_members *members, octo_node_id number)
{
    set_retire(&members->voters, number);
    set_retire(&members->outgoing, number);
    set_retire(&members->learners, number);
}

static void vote_retire(octo_node_id *vote, octo_node_id number)
{
    if (*vote == number)
        *vote = 0;
}

static void votes_retire(struct octo_oracles *oracles, octo_node_id number)
{
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        struct oracle_node *node = &oracles->nodes[id];
        vote_retire(&node->voted, number);
        vote_retire(&node->vote, number);
        vote_retire(&node->image.ballot.vote, number);
        vote_retire(&node->predicted.ballot.vote, number);
        for (uint32_t i = 0; i < oracles->terms.count; i++) {
            uint8_t *vote = &oracles->terms.items[i].votes[id];
            if (id == number || *vote == number)
                *vote = 0;
        }
    }
}

/* The new node has the memory of the former one, and the same code and wall clock. */
static void node_renew(struct oracle_node *node)
{
    const struct oracle_node former = *node;

    *node = (struct oracle_node){
        .machine = former.machine,
        .id = former.id,
        .log.slots = former.log.slots,
        .asked = former.asked,
        .wall = former.wall,
        .wall_at = former.wall_at,
        .wall_high = former.wall_high,
        .wall_low = former.wall_low,
        .image.verified = former.image.verified,
    };
    for (uint32_t i = 0; i < ORACLE_COPIES; i++)
        node->image.log_copies[i].log.slots = former.image.log_copies[i].log.slots;
    oracle_verified_clear(node->image.verified);
}

void octo_oracles_replace(struct octo_oracles *oracles, octo_node_id node, octo_node_id id)
{
    octo_oracles_id(oracles, node, 0);
    octo_assert(octo_oracles_node(oracles, id) == 0);
    members_retire(&oracles->members.first, node);
    for (uint32_t i = 0; i < oracles->members.count; i++)
        members_retire(&oracles->members.items[i], node);
    votes_retire(oracles, node);
    node_renew(&oracles->nodes[node]);
    octo_oracles_id(oracles, node, id);
}
