/* Listening sockets, and who connects to them. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_LISTEN_H
#define OCTO_SHIM_SYSTEM_LISTEN_H

#include "server/server.h"

#include <uv.h>

/* octo_numeric fills socket from an address whose host is a number; false: it is a name. */
bool octo_numeric(const struct octo_address *address, struct sockaddr_storage *socket);

/* octo_listen makes an initialized handle listen at HOST:PORT, or at PORT on loopback. It may wait
 * for a look-up. It returns 0 or an error of libuv, and then `why` names the address. */
int octo_listen(uv_tcp_t *tcp, const char *text, uv_connection_cb connected, char *why,
                size_t why_bytes) OCTO_MUST_USE;

/* octo_listen_resolves returns 0 or an error of libuv if the address is a name that does not
 * resolve. It waits for the look-up. */
int octo_listen_resolves(uv_loop_t *loop, const char *text);

/* octo_end_text writes one end of a connection: HOST:PORT in numbers; "?" if it has none. */
void octo_end_text(const uv_tcp_t *tcp, bool peer, char text[OCTO_END_BYTES]);

#endif
