/* The peer table: the address and key of each node that this node talks to. Pure; private to
 * server/.
 *
 * It has three sources, in order of precedence:
 *
 * 1. This node's settings, because a host may need its own address to reach another.
 * 2. Introductions, in which other nodes list their voters. Without them, a node that was down
 *    while its next leader joined would refuse the only node that can send it the log.
 * 3. The log, in each member's `about` field (docs/internals/formats.md, "Members").
 *
 * An entry that adds a learner may be truncated, and its ID given to another host. A voter's
 * details are committed, because only one change is made at a time, and only a move changes them.
 * Introductions therefore need no order. If two nodes have the same slot, the newer one counts,
 * whatever the source: the older one has left permanently.
 *
 * A move overrides all three sources, but the settings only where they have a replaced address.
 * Like a membership, it counts before it is committed, because the nodes may need each other to
 * commit it. Of the move in the log and an introduced one, the later counts.
 *
 * Stale settings look like a move back, and a copy of the node may run at a replaced address. So
 * only two things bring such an address back:
 *
 * - The operator gives it to this process. It then overrides everything until a later move.
 * - The cluster is restored. Copies belong to the old cluster, and the new one may be at either
 *   site, so the listed address and the backup's take turns until the node has answered. */
#ifndef OCTO_SERVER_PEERS_TABLE_H
#define OCTO_SERVER_PEERS_TABLE_H

#include "server/peers/about.h"

/* This is what the table knows of the moves of the node in one slot. */
struct octo_peer_moves {
    struct octo_member logged, introduced; /* An ID of 0 stands for no move. */
    /* The source has given these addresses. `listed` is the node's ID if that was the settings. */
    const char *address, *client_address;
    octo_node_id listed;
    uint64_t hash;               /* This identifies the move that counts, or is 0 without one. */
    struct octo_shim_node moved; /* That move has these addresses, which point into `text`. */
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];
    bool overflowed; /* Its record is incomplete, so every listed address counts as replaced. */

    /* The operator has given this address to the node `given_to`, unless that is 0, while the move
     * `overruled` counted. */
    char given[OCTO_SHIM_ADDRESSES_MAX + 1];
    octo_node_id given_to;
    struct octo_member overruled;

    bool doubtful;     /* A move from before a restore has replaced the listed address. */
    bool tries_backup; /* It is then the turn of that move's address. */
    bool found;        /* The node has answered, so the turns are over. */
};

/* Sets of nodes have the bit 1 << slot. The struct points into itself, so it must not move. */
struct octo_peer_table {
    uint32_t present;                            /* the peers, and this node */
    struct octo_shim_node nodes[OCTO_NODES_MAX]; /* [slot - 1], for the slots in `present` */
    uint32_t news;        /* A move has begun to count for these nodes. The owner clears the set. */
    uint32_t unconfirmed; /* These have an introduced move. */
    struct octo_peer_moves moves[OCTO_NODES_MAX];

    /* Private fields. */
    octo_node_id self;
    uint32_t configured, introduced, logged; /* by source */
    octo_node_id gone[OCTO_NODES_MAX];       /* [slot - 1]: this ID and all lower ones have left */
    char texts[OCTO_NODES_MAX][OCTO_SHIM_ADDRESSES_MAX + 1];
};

/* octo_peer_table_at returns the node that is present in a slot, or 0. */
static inline octo_node_id octo_peer_table_at(const struct octo_peer_table *peer_table,
                                              uint32_t slot)
{
    return (peer_table->present & octo_members_bit(slot)) != 0 ? peer_table->nodes[slot - 1].id : 0;
}

static inline bool octo_peer_table_has(const struct octo_peer_table *peer_table, octo_node_id id)
{
    return id != 0 && octo_peer_table_at(peer_table, octo_slot(id)) == id;
}

/* octo_peer_table_init fills the table from the options, whose strings must outlive it. */
void octo_peer_table_init(struct octo_peer_table *peer_table,
                          const struct octo_shim_options *options);

/* octo_peer_table_log takes the members from this node's log, and octo_peer_table_introduce those
 * from another node's. octo_peer_table_remove records that a node has left permanently. */
void octo_peer_table_log(struct octo_peer_table *peer_table, const struct octo_members *members);
void octo_peer_table_introduce(struct octo_peer_table *peer_table,
                               const struct octo_members *members);
void octo_peer_table_remove(struct octo_peer_table *peer_table, octo_node_id id);

/* octo_peer_table_confirm reports that this node has committed an entry of `term`. Its log then has
 * every earlier move that will ever commit, so introduced ones are dropped. If it returns true,
 * call octo_peer_table_log. */
bool octo_peer_table_confirm(struct octo_peer_table *peer_table, octo_term term) OCTO_MUST_USE;

/* octo_peer_table_rekey takes a peer's key from new settings, and returns true if it has changed.
 * It ignores a node that is not a peer, and a key that another node has. */
bool octo_peer_table_rekey(struct octo_peer_table *peer_table, const struct octo_shim_node *node);

/* octo_peer_table_give overrides the address of a peer, with one of at most OCTO_SHIM_ADDRESSES_MAX
 * bytes. */
void octo_peer_table_give(struct octo_peer_table *peer_table, octo_node_id id, const char *address);

/* octo_peer_table_missed reports that a peer has not answered at its address, and returns true if
 * that has changed as a result. octo_peer_table_found reports that it has answered. */
bool octo_peer_table_missed(struct octo_peer_table *peer_table, octo_node_id id);
void octo_peer_table_found(struct octo_peer_table *peer_table, octo_node_id id);

/* octo_peer_table_replaced returns true if a move of this cluster has taken a peer from that
 * address, which may be NULL, and nothing has brought it back. */
bool octo_peer_table_replaced(const struct octo_peer_table *peer_table, octo_node_id id,
                              const char *address);

/* octo_peer_table_duplicate returns the node in `among` that has the key or the address of `node`,
 * or 0. */
octo_node_id octo_peer_table_duplicate(const struct octo_peer_table *peer_table, uint32_t among,
                                       const struct octo_shim_node *node);

#endif
