/* Refuses peers of releases before 0.8.0. Private to server/.
 *
 * TCP's handshake refuses those up to 0.3.0, and both handshakes identify those from 0.9.0 on. Any
 * other peer is asked the question of `can-stop`, which only 0.8.0 answers in full. Until it has
 * answered, the kernel's format levels protect it.
 */
#ifndef OCTO_SERVER_PEERS_RELEASES_H
#define OCTO_SERVER_PEERS_RELEASES_H

#include "server/server.h"

struct server_releases {
    uint32_t asked;   /* These slots owe an answer. */
    uint32_t refused; /* These stay refused until a new connection shows another release. */
    octo_time_ns ask_at[OCTO_NODES_MAX + 1], log_at[OCTO_NODES_MAX + 1]; /* earliest, by slot */
};

/* server_releases_connected takes the event UP of the lane KERNEL. */
void server_releases_connected(struct octo_server *server, const struct octo_transport_event *up);

/* server_releases_admit returns false if a message from the transport must be dropped. */
bool server_releases_admit(struct octo_server *server, const struct octo_transport_event *message);

/* server_releases_log tells the operator what to do about a refused node, but not too often. */
void server_releases_log(struct octo_server *server, octo_node_id node);

#endif
