/* Keeps the peer table and the connections in line with the cluster's members. Private to server/.
 */
#ifndef OCTO_SERVER_PEERS_MEMBERSHIP_H
#define OCTO_SERVER_PEERS_MEMBERSHIP_H

#include "server/peers/founders.h"
#include "server/peers/table.h"
#include "server/server.h"

/* A node that has been notified of its removal. It stays a peer until the time `until`. */
struct server_farewell {
    octo_node_id node;
    octo_time_ns until;
};

/* A node relays an introduction that is ahead of its log, if no leader sends it that log. */
struct server_relay {
    struct octo_members members; /* has no voters if there is nothing to relay */
    uint32_t due;                /* slots that have not been sent it */
    octo_time_ns at;             /* when to relay it if there is still no leader */
};

struct server_membership {
    struct server_farewell farewells[OCTO_NODES_MAX]; /* indexed by slot - 1 */
    octo_time_ns due;                                 /* when the next farewell or relay is due */
    octo_node_id removed_by; /* the peer that reported this node's removal */
    struct octo_peer_table table;
    struct server_founders founders;
    struct server_relay relay;
    /* By slot, this counts the dials for messages and the failed look-ups since the last answer. */
    uint32_t attempts[OCTO_NODES_MAX + 1];
    /* By slot - 1, this is the hash of the metadata that was last compared with the settings. */
    uint64_t compared[OCTO_NODES_MAX];
    bool to_compare;       /* The log has changed since that comparison. */
    bool log_changed;      /* The kernel may have another configuration. */
    bool changed_ever;     /* The log has had a membership change, so a peer may be removed. */
    bool table_changed;    /* The table may have changed. */
    bool was_ready;        /* This process has once been up to date with a leader. */
    uint32_t fresh;        /* These have connected since the leader last told its commit index. */
    uint32_t vetted;       /* These have not connected anew since this node was up to date. */
    uint32_t leaving;      /* These must not stay connected at an address that they have left. */
    uint32_t to_introduce; /* slots that need an introduction */
};

void server_membership_init(struct octo_server *server);

void server_membership_connected(struct octo_server *server, octo_node_id node);
/* server_introduction_decode returns false if a frame of the REQUEST lane is something else. */
bool server_introduction_decode(const uint8_t *bytes, uint32_t size, struct octo_members *members);
/* server_membership_frame takes a frame of the REQUEST lane. It returns false if the frame is for
 * the gateway. */
bool server_membership_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                             uint32_t size);

/* server_membership_ended returns true if this node's removal is committed, and it does not lead.
 */
bool server_membership_ended(const struct octo_server *server);
/* server_membership_reload takes the public keys of the peers from new settings. */
void server_membership_reload(struct octo_server *server, const struct octo_shim_options *options);

/* server_membership_follow_log updates the table from the kernel's members. The connections follow
 * in server_membership_iteration. */
void server_membership_follow_log(struct octo_server *server);
void server_membership_iteration(struct octo_server *server);

/* addresses.c. These report that the kernel has read its log, that the connection for messages to a
 * peer is about to be dialled, and that a second process with a peer's key has been refused. */
void server_membership_booted(struct octo_server *server);
void server_membership_dials(struct octo_server *server, octo_node_id node);
void server_membership_contested(struct octo_server *server, octo_node_id node);
/* server_membership_missed is octo_peer_table_missed for the server's table. */
bool server_membership_missed(struct octo_server *server, octo_node_id node);
/* server_membership_give executes the command `dial` for a peer. */
void server_membership_give(struct octo_server *server, octo_node_id node, const char *address);
/* server_addresses_follow logs the moves that are new in the table, and ends the connections that
 * they make obsolete. server_addresses_warn logs the replaced addresses of a node in settings. */
void server_addresses_follow(struct octo_server *server);
void server_addresses_warn(const struct octo_server *server, const struct octo_shim_node *listed);
/* server_addresses_compare logs the listed addresses that the log lacks, if the node is ready. */
void server_addresses_compare(struct octo_server *server);
/* server_addresses_vet notes the peers that are connected while this node is up to date. */
void server_addresses_vet(struct octo_server *server);

#endif
