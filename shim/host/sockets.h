/* The sockets of a server: its ports and its connections. Private to shim/. */
#ifndef OCTO_SHIM_HOST_SOCKETS_H
#define OCTO_SHIM_HOST_SOCKETS_H

#include "server/server.h"
#include "shim/host/certificate.h"
#include "shim/system/listen.h"

#include <uv.h>

#define OCTO_SOCKET_READ_BYTES (256u * 1024u)

struct octo_host;
struct octo_socket;

struct octo_sockets {
    struct octo_listener clients, sentinel, peers;
    struct octo_socket *control; /* This is NULL unless the control socket is open. */
    struct octo_socket **table;  /* The index is the connection's number. */
    uint32_t table_count;
    struct octo_socket *accepted; /* This waits for ADOPT during an ACCEPTED. */
    /* These have a completion that the server has not seen yet, oldest first. */
    struct octo_socket *first, *last;
    int directory; /* The control socket is in this open directory. It is -1 if there is none. */
    uint8_t bytes[OCTO_SOCKET_READ_BYTES];
};

/* octo_sockets_listen opens a port, and returns 0 or an error of libuv. The control socket needs no
 * address. The port for clients includes the Sentinel port, if the host has one. */
int octo_sockets_listen(struct octo_host *host, enum octo_port port, const char *address, char *why,
                        size_t why_bytes) OCTO_MUST_USE;

/* octo_sockets_execute executes one of the effects UNLISTEN .. CLOSE, except LOOK_UP. */
void octo_sockets_execute(struct octo_host *host, const struct octo_server_effect *effect);

/* octo_sockets_completion returns the event for the next effect that finished at once. */
bool octo_sockets_completion(struct octo_host *host, struct octo_server_event *event);

/* octo_sockets_hung_up is `hung_up` of struct octo_server_setup. Its context is the sockets. */
bool octo_sockets_hung_up(void *context, octo_connection connection);

/* octo_sockets_close closes everything. The loop must run before octo_sockets_free. */
void octo_sockets_close(struct octo_host *host);
void octo_sockets_free(struct octo_host *host);

#endif
