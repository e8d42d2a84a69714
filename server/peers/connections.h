/* The connections to peers: they carry the byte streams of the transport. Private to server/. */
#ifndef OCTO_SERVER_PEERS_CONNECTIONS_H
#define OCTO_SERVER_PEERS_CONNECTIONS_H

#include "server/peers/quic.h"
#include "server/peers/releases.h"

/* The first byte of a frame in the REQUEST lane gives its kind. The lower values are the gateway's.
 */
enum server_frame {
    SERVER_FRAME_INTRODUCTION = 3, /* The members follow, encoded as in a log entry. */
    SERVER_FRAME_REMOVED =
        16, /* The receiver's ID follows, in 4 bytes. Its removal is committed. */
    SERVER_FRAME_COMMAND = 17, /* server/admin/forward.c describes these two. */
    SERVER_FRAME_ANSWER = 18,
    SERVER_FRAME_DIGEST = 25,      /* server/process/digests.c describes this. */
    SERVER_FRAME_DIRECTORIES = 28, /* server/peers/directories.c describes this. */
};

struct peer_connection;

struct server_peers {
    /* This is NULL until the server listens for peers, and after it has closed the port. */
    struct octo_endpoint *endpoint;
    void *block;
    size_t block_bytes;
    struct peer_connection *connections; /* indexed by the transport's stream */
    uint32_t count;
    struct peer_connection *dirty; /* list of connections with bytes to write */
    bool lane_changed;
    uint32_t current; /* slots from which a message has come since they were last down */
    uint32_t foreign; /* slots of the peers that know other directories than this node */
    struct server_releases releases;
    /* The transport knows nodes by their slots. These arrays are indexed by slot. */
    octo_node_id ids[OCTO_NODES_MAX + 1];
    octo_time_ns log_at[OCTO_NODES_MAX + 1]; /* earliest time to log a failed connect again */
    octo_time_ns duplicate_log_at[OCTO_NODES_MAX + 1];
    struct server_quic quic;
};

/* server_peers_create starts the transport, which then dials the peers. The errors are IDENTITY, if
 * the key is not this node's, FULL and RANGE. */
enum octo_err server_peers_create(struct octo_server *server,
                                  const uint8_t secret[OCTO_TRANSPORT_KEY_BYTES]) OCTO_MUST_USE;
/* server_peers_close closes the port and all connections permanently. */
void server_peers_close(struct octo_server *server);
void server_peers_free(struct octo_server *server);

/* server_peers_renew updates the transports' allow-lists after a change of the peer table. */
void server_peers_renew(struct octo_server *server);
/* server_peers_leave ends the connections to addresses that the peers in `slots` no longer have. It
 * also ends the attempts to reach any peer at such an address. */
void server_peers_leave(struct octo_server *server, uint32_t slots);
void server_peers_event(struct octo_server *server, const struct octo_server_event *event);
/* server_peers_resolved takes the event LOOKED_UP for the name of a peer. */
void server_peers_resolved(struct octo_server *server, const struct octo_server_event *event);
/* server_peers_iteration returns true if a lane went up or down, which gives work to the other
 * parts. */
bool server_peers_iteration(struct octo_server *server);
octo_time_ns server_peers_deadline(const struct octo_server *server);

/* server_peers_send queues a kernel message. It may drop the message. */
void server_peers_send(struct octo_server *server, octo_node_id to, const uint8_t *message,
                       uint32_t size);

/* server_peers_know returns true if the transport has this node, and no other, in its slot. */
static inline bool server_peers_know(const struct server_peers *peers, octo_node_id node)
{
    return peers->endpoint != NULL && node != 0 && peers->ids[octo_slot(node)] == node;
}

/* server_peers_connected returns the slots that are up, or would be if they were not refused. */
uint32_t server_peers_connected(const struct server_peers *peers);
/* A node is up if the transport knows it, and its slot is in the set of server_peers_slots_up. */
uint32_t server_peers_slots_up(const struct server_peers *peers);
bool server_peers_up(const struct octo_server *server, octo_node_id node);
/* server_peers_current returns true if a peer is up and has sent a message since. */
bool server_peers_current(const struct octo_server *server, octo_node_id node);
/* server_peers_counts adds up the counters of both transports, and returns `sum`. There must be an
 * endpoint. */
const struct octo_transport_counts *server_peers_counts(const struct octo_server *server,
                                                        struct octo_transport_counts *sum);

/* server_peers_stream_events processes the events of the transport over TCP. */
void server_peers_stream_events(struct octo_server *server);

/* These take events of either transport, in which `node` is an ID and not a slot.
 * server_peers_report takes UP, DOWN, MESSAGE and RECEIVING. For a refusal, `serving` is the
 * address from which the node is connected. */
void server_peers_report(struct octo_server *server, const struct octo_transport_event *event);
void server_peers_refused(struct octo_server *server, const struct octo_transport_event *event,
                          const char *remote, const char *serving);

/* duplicates.c. These log that a peer, or this process, is refused as a duplicate.
 * server_listening_end returns the remote end of a connection with another port, unless that is 0.
 */
void server_duplicate_of_peer(struct octo_server *server, octo_node_id node, const char *refused,
                              const char *serving);
void server_duplicate_of_self(struct octo_server *server, octo_node_id peer, const char *remote);
const char *server_listening_end(const char *remote, uint16_t port, char text[OCTO_END_BYTES]);

#endif
