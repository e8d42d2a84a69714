/* QUIC as the preferred transport to each peer, with TCP as the fallback. Private to server/.
 *
 * A server always runs the transport over TCP. While QUIC carries the messages to a peer, that
 * transport stands by: it does not dial the peer, but still accepts it. A cluster can therefore
 * change its transport node by node, and survives a network that blocks UDP.
 */
#ifndef OCTO_SERVER_PEERS_QUIC_H
#define OCTO_SERVER_PEERS_QUIC_H

#include "server/server.h"
#include "server/transport/duplicates.h"

/* Sets and arrays are indexed by slot. */
struct server_quic {
    struct octo_quic_endpoint *endpoint; /* NULL if the server uses only TCP */
    octo_time_ns redial_ns, silence_ns;
    uint32_t listed;
    uint32_t carried; /* QUIC carries the messages to these peers. */
    uint32_t waiting; /* QUIC has until tcp_at to reach these, before TCP dials them. */
    octo_time_ns tcp_at[OCTO_NODES_MAX + 1];
    uint32_t dials[OCTO_NODES_MAX + 1]; /* selects among the addresses of a name */
    struct quic_carrier {
        struct octo_udp_address remote;
        bool foreign; /* That is not the address at which the peer is dialled. */
        bool turned;  /* The peer's other address has been tried; see server/peers/table.h. */
        bool logged;
        struct transport_contest contest; /* Messages of the peer arrive over TCP as well. */
    } carriers[OCTO_NODES_MAX + 1];       /* These are valid for the peers in `carried`. */
};

/* server_quic_create does nothing unless the options select QUIC. Its errors are those of `create`.
 */
enum octo_err server_quic_create(struct octo_server *server,
                                 struct octo_transport_config *config) OCTO_MUST_USE;
/* server_quic_unverified returns the peers whose connections are foreign, as a set of members. */
uint32_t server_quic_unverified(const struct server_quic *quic);
/* server_quic_close tells the peers that the server is shutting down. */
void server_quic_close(struct octo_server *server);
void server_quic_free(struct octo_server *server);

void server_quic_allow(struct octo_server *server, const struct octo_transport_peer *peers,
                       uint32_t count);
/* server_quic_resolved reports that the look-up of a peer's name has ended. */
void server_quic_resolved(struct octo_server *server, uint32_t slot);
/* server_quic_leave ends the dials of these peers, and their connections at replaced addresses. */
void server_quic_leave(struct octo_server *server, uint32_t slots);
/* server_quic_bypassed reports that a message from a peer has arrived over TCP, from the process at
 * `sender`. It returns true if that connection has to be closed, and the message dropped. */
bool server_quic_bypassed(struct octo_server *server, uint32_t slot,
                          const char *sender) OCTO_MUST_USE;

void server_quic_received(struct octo_server *server, const struct octo_datagram *datagram);
void server_quic_iteration(struct octo_server *server);
octo_time_ns server_quic_deadline(const struct octo_server *server);

void server_quic_metrics(const struct octo_server *server, struct octo_buffer *out);

static inline bool server_quic_carries(const struct server_quic *quic, uint32_t slot)
{
    return (quic->carried >> slot & 1) != 0;
}

#endif
