/* Keeps apart nodes that disagree about the directory of a member. Private to server/.
 *
 * A node's ID and key survive `init` and `restore`, but its votes and entries do not. Those
 * commands therefore give each directory a random number. Peers remember the numbers of the voters,
 * and tell each other all that they know when they connect. Two nodes that have different numbers
 * for one voter belong to different histories, and neither can tell which is the right one. */
#ifndef OCTO_SERVER_PEERS_DIRECTORIES_H
#define OCTO_SERVER_PEERS_DIRECTORIES_H

#include "server/process/directories_file.h"

enum peer_standing {
    PEER_UNCHECKED = 0, /* This process has not had its list yet. */
    PEER_ACCEPTED,      /* Its list agrees, or its release sends none. */
    PEER_FOREIGN,       /* Its list contradicts this node's. */
};

struct directories_peer {
    octo_node_id node;
    enum peer_standing standing;
    bool sends_lists; /* Its release has them, as of the last connection. */
    octo_time_ns log_at;
};

struct server_directories {
    struct octo_directories known;
    struct directories_file file;
    struct directories_peer peers[OCTO_NODES_MAX]; /* indexed by slot - 1 */
    uint32_t to_tell;                              /* slots that lack the current list */
    bool disowned;                                 /* A peer knew another directory of this node. */
};

/* server_directories_connected takes the event UP of a peer's lane KERNEL. */
void server_directories_connected(struct octo_server *server,
                                  const struct octo_transport_event *up);

/* server_directories_admit takes a peer's list. It returns false for that, and for any other
 * message that must be dropped. */
[[nodiscard]] bool server_directories_admit(struct octo_server *server,
                                            const struct octo_transport_event *message);

/* server_directories_accepted returns true if messages of this peer are admitted. */
bool server_directories_accepted(const struct octo_server *server, octo_node_id node);

/* server_directories_iteration sends and saves the list, and halts a node that was initialized
 * again. */
void server_directories_iteration(struct octo_server *server);

#endif
