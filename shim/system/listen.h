/* Listening sockets, and the addresses of their connections. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_LISTEN_H
#define OCTO_SHIM_SYSTEM_LISTEN_H

#include "server/server.h"

#include <uv.h>

/* octo_numeric fills `socket` from an address with a numeric host. It returns false for a name. */
bool octo_numeric(const struct octo_address *address, struct sockaddr_storage *socket);

/* A port, with a socket for each of its addresses. Zero it, and set the first two members. */
struct octo_listener {
    uv_connection_cb connected;
    void *context; /* This is the `data` of the stream that `connected` gets. */
    struct octo_listening *first;
};

/* octo_listen listens at HOST:PORT, or at PORT on loopback. If HOST is a name, it waits for a
 * look-up, and listens at each of its addresses that this host has. It returns 0 or an error of
 * libuv. After an error nothing listens, and `why` names the address. */
int octo_listen(struct octo_listener *listener, uv_loop_t *loop, const char *text, char *why,
                size_t why_bytes) OCTO_MUST_USE;

/* octo_unlisten closes the sockets, if there are any. The loop frees them. */
void octo_unlisten(struct octo_listener *listener);

/* octo_listen_resolves returns 0 or an error of libuv if the address is a name that does not
 * resolve. It waits for the look-up. */
int octo_listen_resolves(uv_loop_t *loop, const char *text);

/* octo_end_text writes one end of a connection as a numeric HOST:PORT, or "?" if it has none. */
void octo_end_text(const uv_tcp_t *tcp, bool peer, char text[OCTO_END_BYTES]);

/* octo_user_of asks Linux whose socket is at the remote end of a TCP connection on loopback. */
enum octo_user octo_user_of(const char *remote, const char *local);

#endif
