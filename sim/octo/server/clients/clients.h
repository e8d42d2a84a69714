/* The clients of a world of whole servers, as the server engine sees them. */
#ifndef OCTO_SIM_OCTO_SERVER_CLIENTS_CLIENTS_H
#define OCTO_SIM_OCTO_SERVER_CLIENTS_CLIENTS_H

#include "sim/octo/server/cluster.h"

/* server_clients_create requires world->clients and the machines' settings. It returns false if the
 * arena is full. */
bool server_clients_create(struct octo_world *world) OCTO_MUST_USE;

/* server_clients_crowd_leader returns true if the clients may fill a leader's table of requests. */
bool server_clients_crowd_leader(const struct octo_world *world);

/* A restore begins a new history with new oracles. server_clients_restart must be called after they
 * are created, while no process runs. Operations in progress end with an unknown outcome. */
bool server_clients_restart(struct octo_world *world) OCTO_MUST_USE;

/* crowds_hold_up is asked before a process reads from a socket. It returns true if the bytes must
 * wait, and has then set the socket's timer. */
bool crowds_hold_up(struct octo_world *world, struct socket *socket);

/* These are `attempted`, `halved` and `kernel_query` of struct octo_server_setup. */
void server_clients_attempted(struct octo_world *world, octo_node_id machine,
                              const struct octo_server_attempt *attempt);
void server_clients_halved(struct octo_world *world, octo_node_id machine, octo_connection id,
                           uint32_t position);
void server_clients_query(struct octo_world *world, octo_node_id machine,
                          const struct octo_node *node, const uint8_t *command, uint32_t size,
                          struct octo_buffer *result);

/* server_clients_leave resets all connections of clients. */
void server_clients_leave(struct octo_world *world);

/* server_clients_recalled returns what the machine's kernel knew to be committed when it booted. */
octo_index server_clients_recalled(const struct octo_world *world, octo_node_id machine);

#endif
