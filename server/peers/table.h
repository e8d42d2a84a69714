/* Whom a node talks to: the address and the key of each. Pure; private to server/.
 *
 * Three sources say so, each of which yields to those before it:
 *
 *   settings       of this node: one machine may reach another by a way of its own
 *   introductions  of other nodes: the voters by which they count. A node that was away while its
 *                  next leader joined would else refuse the only one that brings it the log
 *   the log        the `about` of each member (docs/formats.md, "Members")
 *
 * An entry that adds a learner may be truncated, and its number given to another machine. What is
 * said of a voter is committed, since one change is made at a time, and never changes: so
 * introductions need no order. Of two nodes with one slot the later one counts, whoever names it:
 * the other has left for good.
 */
#ifndef OCTO_SERVER_PEERS_TABLE_H
#define OCTO_SERVER_PEERS_TABLE_H

#include "server/options.h"

/* Sets of nodes are bits, 1 << slot. It points into itself, and stays where it is. */
struct octo_peer_table {
    uint32_t present;                            /* who is talked to, and this node */
    struct octo_shim_node nodes[OCTO_NODES_MAX]; /* [slot - 1], of those */

    /* Its own. */
    octo_node_id self;
    uint32_t configured, introduced, logged; /* by source */
    octo_node_id gone[OCTO_NODES_MAX];       /* [slot - 1]: this one has left, and all before it */
    char texts[OCTO_NODES_MAX][OCTO_SHIM_ADDRESSES_MAX + 1];
};

/* octo_peer_table_at: who is present in a slot; 0: nobody. */
static inline octo_node_id octo_peer_table_at(const struct octo_peer_table *peer_table,
                                              uint32_t slot)
{
    return (peer_table->present & octo_members_bit(slot)) != 0 ? peer_table->nodes[slot - 1].id : 0;
}

static inline bool octo_peer_table_has(const struct octo_peer_table *peer_table, octo_node_id id)
{
    return id != 0 && octo_peer_table_at(peer_table, octo_slot(id)) == id;
}

/* octo_peer_table_init begins with the nodes of options, whose strings outlive the peer table. */
void octo_peer_table_init(struct octo_peer_table *peer_table,
                          const struct octo_shim_options *options);

/* octo_peer_table_log takes the members of this node's log, octo_peer_table_introduce those of
 * another's. octo_peer_table_remove: that node is no member any more, for good. */
void octo_peer_table_log(struct octo_peer_table *peer_table, const struct octo_members *members);
void octo_peer_table_introduce(struct octo_peer_table *peer_table,
                               const struct octo_members *members);
void octo_peer_table_remove(struct octo_peer_table *peer_table, octo_node_id id);

/* octo_peer_table_rekey takes a peer's key from new settings, and returns true if it has changed.
 * It ignores a node that is no peer, and a key that another node has. */
bool octo_peer_table_rekey(struct octo_peer_table *peer_table, const struct octo_shim_node *node);

/* octo_peer_table_duplicate: the node of `among` that has the key or the address of `node`; 0:
 * none. */
octo_node_id octo_peer_table_duplicate(const struct octo_peer_table *peer_table, uint32_t among,
                                       const struct octo_shim_node *node);

/* octo_about_encode writes key and addresses of a node into member's `about`. False, and it is
 * empty: there is no key, an address is none, or they are longer than OCTO_SHIM_ADDRESSES_MAX. */
bool octo_about_encode(const struct octo_shim_node *node, struct octo_member *member);

/* octo_about_decode reads them; the node's strings lie in `text` then, and its id is 0. False: it
 * is nothing that octo_about_encode writes. */
bool octo_about_decode(const struct octo_member *member, struct octo_shim_node *node,
                       char text[OCTO_SHIM_ADDRESSES_MAX + 1]) OCTO_MUST_USE;

#endif
