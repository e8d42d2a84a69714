/* The functions that the host of a server's client port needs in addition to server/server.h. */
#ifndef OCTO_SERVER_CLIENTS_CLIENTS_H
#define OCTO_SERVER_CLIENTS_CLIENTS_H

#include "server/server.h"

/* octo_server_admits returns true if the host may now read from a connection that has bytes
 * waiting. Otherwise the host leaves them in the socket, steps a TURN, and asks again. The time
 * until the next call counts as work for that connection, so it includes the host's own, such as a
 * TLS handshake. Clients thus cannot keep the loop from its heartbeats. Connections to other ports
 * are always admitted. `now` is the clock of the events. */
bool octo_server_admits(struct octo_server *server, octo_connection connection,
                        octo_time_ns now) OCTO_MUST_USE;

/* octo_server_needs_user returns true if the server would now admit a client by its user, which the
 * host then has to report with ACCEPTED. */
bool octo_server_needs_user(const struct octo_server *server);

/* octo_server_query_is_stale tells `kernel_query` of struct octo_server_setup, by the result that
 * it was given, whether the query is for a stale read or a wait, and not for a linearizable read.
 */
bool octo_server_query_is_stale(const struct octo_server *server, const struct octo_buffer *result);

/* octo_server_sentinel_port makes the server play only a Sentinel's part for the client connections
 * whose local end has this port. Call it before the first ACCEPTED. */
void octo_server_sentinel_port(struct octo_server *server, uint16_t port);

/* octo_server_clients_check asserts the invariants of all that serves clients and operators. It is
 * for simulations, after an iteration. */
void octo_server_clients_check(const struct octo_server *server);

#endif
