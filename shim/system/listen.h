/* Listening sockets, and who connects to them. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_LISTEN_H
#define OCTO_SHIM_SYSTEM_LISTEN_H

#include "server/base/address.h"

#include <uv.h>

#define OCTO_END_BYTES 80u /* of a numeric address with its port, its end included */

/* octo_numeric fills socket from an address whose host is a number; false: it is a name. */
bool octo_numeric(const struct octo_address *address, struct sockaddr_storage *socket);

/* octo_listen makes tcp listen at address, HOST:PORT or PORT on loopback. It may look a name up,
 * and wait for that. False: `why` says what went wrong, naming the address; tcp is a handle all the
 * same, to be closed. */
bool octo_listen(uv_loop_t *loop, uv_tcp_t *tcp, const char *address, uv_connection_cb connected,
                 char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_end_text writes one end of a connection: HOST:PORT in numbers; "?" if it has none. */
void octo_end_text(const uv_tcp_t *tcp, bool peer, char text[OCTO_END_BYTES]);

#endif
