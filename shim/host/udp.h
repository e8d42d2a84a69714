/* The UDP socket for QUIC. It reads and writes datagrams in batches. Private to shim/. */
#ifndef OCTO_SHIM_HOST_UDP_H
#define OCTO_SHIM_HOST_UDP_H

#include "server/server.h"

struct octo_host;
struct octo_udp;

/* octo_udp_open binds host->udp to a numeric address, and returns 0 or an error of libuv. */
int octo_udp_open(struct octo_host *host, const struct octo_address *address, char *why,
                  size_t why_bytes) OCTO_MUST_USE;

/* octo_udp_send copies a datagram into the batch, which octo_udp_flush hands to the system. A
 * datagram that the system does not take is lost. `udp` may be NULL for octo_udp_flush. */
void octo_udp_send(struct octo_udp *udp, const struct octo_datagram *datagram);
void octo_udp_flush(struct octo_udp *udp);

/* octo_udp_close flushes and closes the socket, if it is open. The loop then frees it. */
void octo_udp_close(struct octo_host *host);

#endif
