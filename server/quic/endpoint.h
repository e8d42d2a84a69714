/* The state of a QUIC endpoint, and the calls between its files. Private to server/quic/.
 *
 *     endpoint.c     the functions of struct octo_quic, and its events
 *     peers.c        dialling, the choice between two connections to a peer, and timeouts
 *     listener.c     routing of datagrams, address validation, and limits on strangers
 *     connection.c   one connection of ngtcp2
 *     tls.c          the certificate and the TLS session
 *     frames.c       the filter for the frames of decrypted packets
 *     handshake.c    authentication with Noise
 *     lanes.c        messages on streams
 *
 * A callback of ngtcp2 only stores what it is given. Connections end outside of callbacks.
 */
#ifndef OCTO_SERVER_QUIC_ENDPOINT_H
#define OCTO_SERVER_QUIC_ENDPOINT_H

#include "server/quic/compat.h"
#include "server/quic/quic.h"
#include "server/transport/duplicates.h"
#include "server/transport/noise.h"

/* All IDs of a connection begin with the same random bytes, which route its datagrams. */
#define QUIC_ID_BYTES    10u
#define QUIC_ROUTE_BYTES 8u

#define QUIC_BINDING_BYTES   32u  /* This much is exported from TLS. */
#define QUIC_HANDSHAKE_BYTES 160u /* This holds all that one side sends on the first stream. */
#define QUIC_HEADER_BYTES    4u   /* The size of a message precedes it. */
#define QUIC_SOURCE_BUCKETS  16u
#define QUIC_ENDED_ROUTES    64u
#define QUIC_NOTICES         64u
#define QUIC_FAREWELLS       64u

/* Each kind has its own congestion window, so bulk data cannot use up that of consensus. */
enum quic_kind {
    QUIC_CONSENSUS = 0, /* This carries KERNEL and REQUEST. */
    QUIC_BULK = 1,      /* This carries BULK, RPC and SHIP. */
    QUIC_KINDS = 2,
};

enum quic_state {
    QUIC_TLS = 0,
    QUIC_FIRST,   /* The acceptor waits for Noise message 1. */
    QUIC_SECOND,  /* The dialler waits for message 2. */
    QUIC_THIRD,   /* The acceptor waits for message 3. */
    QUIC_WELCOME, /* The dialler waits for the verdict. */
    QUIC_PARTING, /* The acceptor has sent a negative verdict, and waits for the close. */
    QUIC_UP,
};

struct quic_connection {
    struct quic_connection *next;
    struct octo_quic_endpoint *endpoint;
    ngtcp2_conn *conn;
    gnutls_session_t session;
    ngtcp2_crypto_conn_ref reference;
    struct octo_udp_address remote;
    uint64_t route, id;
    uint16_t ids_issued;

    enum quic_state state;
    enum quic_kind kind;
    bool dialed;
    bool dirty;                /* It may have something to send. */
    octo_node_id node;         /* This node was dialled, or has proved its key. */
    enum octo_refusal refusal; /* A callback has failed for this reason. */

    octo_time_ns since; /* It began at this time, or came up if it is up. */
    octo_time_ns heard; /* The latest new packet arrived at this time. */
    octo_time_ns expiry;
    struct transport_contest contest;

    uint32_t packets;         /* This counts the authentic packets until the connection is up. */
    uint64_t highest, window; /* Bit n is set if the packet `highest - n` has arrived. */
    bool authentic, replayed; /* These describe the datagram that is being read. */

    struct noise_handshake noise;
    uint8_t in[QUIC_HANDSHAKE_BYTES], out[QUIC_HANDSHAKE_BYTES];
    uint32_t in_used, in_taken, out_used, out_sent;

    /* The peer has reported these. */
    uint8_t tag;
    bool current;     /* The peer has announced TRANSPORT_CURRENT. */
    uint8_t listener; /* See handshake.c. */
    uint32_t lanes, message_bytes_max;

    uint32_t burst_bytes; /* These were sent since the pacer was last told. */
    uint32_t streams;     /* This many of the streams for lanes are open. */
    uint32_t turn;        /* The lane with this position sends first. */
};

/* ngtcp2 refers to the bytes of a message until they are acknowledged. The offsets are those of the
 * stream, and the ring holds the offset `origin` at its start. */
struct quic_outgoing {
    uint8_t *ring;
    uint64_t origin, acked, sent, queued;
    uint64_t boundary; /* The messages before this offset have begun to leave. */
    uint32_t waiting;  /* This many have not. */
    octo_time_ns progress_at;
};

struct quic_incoming {
    uint8_t *bytes;
    uint32_t first, end;
    octo_time_ns receiving_at; /* Progress is reported then. It is 0 between messages. */
};

struct quic_link {
    struct quic_connection *up, *dialing;
    octo_time_ns redial_at, pause;
    uint64_t packets_sent, packets_lost;
};

struct quic_peer {
    bool known;
    bool wants_address;      /* A CONNECT was reported, and `dial` has not followed. */
    bool connect, receiving; /* These events are due. */
    uint32_t told, lost;     /* The host believes these lanes to be up, and these have broken. */
    uint32_t readable;       /* These lanes may hold a whole message. */
    struct quic_link links[QUIC_KINDS];
    /* The node was last dialled at `home`. A connection that comes from elsewhere is *foreign*. */
    struct octo_udp_address home, barred;
    octo_time_ns foreign_at;   /* No foreign connection is accepted earlier. */
    octo_time_ns barred_until; /* Nor is one from `barred`, which is the address of a duplicate. */
    /* The latest connection that was not foreign had these. The port is 0 if there was none. */
    struct octo_udp_address reached;
    uint8_t listener;
    struct transport_contest
        contest;     /* A copy has tried to connect while there was no connection. */
    uint8_t *memory; /* This holds the buffers of the lanes, from the first connection on. */
    struct quic_outgoing outgoing[OCTO_LANE_COUNT];
    struct quic_incoming incoming[OCTO_LANE_COUNT];
};

struct quic_farewell {
    struct octo_udp_address remote;
    uint32_t size;
    uint8_t bytes[OCTO_DATAGRAM_BYTES_MAX];
};

struct octo_quic_endpoint {
    struct octo_transport_config config; /* The defaults are filled in. */
    struct octo_transport_peer keys[OCTO_TRANSPORT_PEERS_MAX];
    uint8_t token_key[32];
    uint8_t listener;
    gnutls_certificate_credentials_t credentials;
    gnutls_priority_t priority;
    octo_time_ns now; /* This is for callbacks. */

    struct quic_connection *connections;
    struct quic_peer peers[OCTO_NODES_MAX + 1];
    uint32_t eventful; /* These slots may have an event. */

    octo_time_ns paid_until[QUIC_SOURCE_BUCKETS];
    uint64_t ended[QUIC_ENDED_ROUTES];
    uint32_t ended_count;

    /* Refusals and closing packets that do not fit are lost. */
    struct octo_quic_event notices[QUIC_NOTICES];
    uint32_t notice_first, notice_count;
    struct quic_farewell farewells[QUIC_FAREWELLS];
    uint32_t farewell_count;

    uint8_t datagram[OCTO_DATAGRAM_BYTES_MAX];
    struct octo_quic_counts counts;
};

static inline enum quic_kind quic_kind_of(enum octo_lane lane)
{
    return lane <= OCTO_LANE_REQUEST ? QUIC_CONSENSUS : QUIC_BULK;
}

/* The lanes of a kind are consecutive, and use its unidirectional streams in that order. */
static inline uint32_t quic_lane_count(enum quic_kind kind)
{
    return kind == QUIC_CONSENSUS ? 2 : 3;
}

static inline enum octo_lane quic_lane_at(enum quic_kind kind, uint32_t position)
{
    return (enum octo_lane)((kind == QUIC_CONSENSUS ? OCTO_LANE_KERNEL : OCTO_LANE_BULK) +
                            position);
}

static inline struct quic_peer *quic_peer_of(const struct quic_connection *connection)
{
    return &connection->endpoint->peers[connection->node];
}

/* ---- endpoint.c ------------------------------------------------------------------------------ */

/* quic_random fills at most 64 bytes with values that derive from the configuration's. */
void quic_random(struct octo_quic_endpoint *endpoint, void *bytes, size_t size);
/* quic_key_node returns the peer that has a key, or 0. */
octo_node_id quic_key_node(const struct octo_quic_endpoint *endpoint, const uint8_t *key);
/* quic_notice counts a refusal and reports it to the host. */
void quic_notice(const struct quic_connection *connection, enum octo_refusal refusal,
                 uint64_t detail);

/* ---- peers.c --------------------------------------------------------------------------------- */

void quic_dial(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node,
               const struct octo_udp_address *address);
void quic_disconnect(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node);
/* quic_dismiss is `disconnect`. It also bars the address of a foreign connection. */
void quic_dismiss(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node);
void quic_tick(struct octo_quic_endpoint *endpoint, octo_time_ns now);
octo_time_ns quic_timers(const struct octo_quic_endpoint *endpoint);
bool quic_foreign(const struct quic_connection *connection);
/* quic_claim judges an accepted connection that may come from a second process of its node. */
enum transport_claim quic_claim(const struct quic_connection *connection);
/* quic_wanted returns false if the peer already has, or is about to have, a better connection. */
bool quic_wanted(const struct quic_connection *connection);
/* quic_adopt makes an authenticated connection the peer's. It may end the connection instead, and
 * then returns false. */
bool quic_adopt(struct quic_connection *connection);
/* quic_end closes and frees a connection. A refusal other than NONE is counted and reported. */
void quic_end(struct quic_connection *connection, enum octo_refusal refusal, uint64_t detail);

/* ---- listener.c ------------------------------------------------------------------------------ */

bool quic_receive(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                  const struct octo_datagram *datagram, struct octo_datagram *reply);

/* ---- connection.c ---------------------------------------------------------------------------- */

/* These return NULL if memory is exhausted. `original` is the ID to which the client wrote first.
 */
struct quic_connection *quic_connection_dial(struct octo_quic_endpoint *endpoint,
                                             const struct octo_udp_address *remote,
                                             enum quic_kind kind);
struct quic_connection *quic_connection_accept(struct octo_quic_endpoint *endpoint,
                                               const struct octo_udp_address *remote,
                                               const ngtcp2_pkt_hd *header,
                                               const ngtcp2_cid *original);
/* quic_connection_close queues the packet that tells the peer. */
void quic_connection_close(struct quic_connection *connection, bool refused);
void quic_connection_free(struct quic_connection *connection);
/* These two may end the connection. quic_connection_write fills endpoint->datagram and returns the
 * size, or 0 if there is nothing to send now. */
void quic_connection_read(struct quic_connection *connection, const uint8_t *bytes, uint32_t size);
uint32_t quic_connection_write(struct quic_connection *connection);

/* ---- tls.c ----------------------------------------------------------------------------------- */

bool quic_tls_create(struct octo_quic_endpoint *endpoint) OCTO_MUST_USE;
void quic_tls_destroy(struct octo_quic_endpoint *endpoint);
bool quic_tls_begin(struct quic_connection *connection) OCTO_MUST_USE;
/* quic_tls_binding returns false if the session is not for Octo's protocol. */
bool quic_tls_binding(const struct quic_connection *connection,
                      uint8_t binding[QUIC_BINDING_BYTES]) OCTO_MUST_USE;
/* This is the callback recv_crypto_data. */
int quic_tls_received(ngtcp2_conn *conn, ngtcp2_encryption_level level, uint64_t offset,
                      const uint8_t *bytes, size_t size, void *context);

/* ---- frames.c -------------------------------------------------------------------------------- */

/* quic_frames_allowed returns true if ngtcp2 may see the frames of a decrypted packet. */
bool quic_frames_allowed(const uint8_t *bytes, size_t size);

/* ---- handshake.c ----------------------------------------------------------------------------- */

/* quic_handshake processes what has arrived on the first stream. It may end the connection. */
void quic_handshake(struct quic_connection *connection);

/* ---- lanes.c --------------------------------------------------------------------------------- */

/* quic_window_bytes returns the flow-control window of a lane. */
uint32_t quic_window_bytes(const struct octo_quic_endpoint *endpoint);
/* quic_lanes_reserve allocates a peer's buffers, unless it has them. */
bool quic_lanes_reserve(struct quic_connection *connection) OCTO_MUST_USE;
/* quic_lanes_clear drops the messages of a connection that was up. */
void quic_lanes_clear(struct quic_connection *connection);
uint64_t quic_lanes_lost(const struct quic_connection *connection);
int64_t quic_lane_stream(const struct quic_connection *connection, enum octo_lane lane);

bool quic_up(const struct octo_quic_endpoint *endpoint, octo_node_id node, enum octo_lane lane);
enum octo_err quic_send(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                        enum octo_lane lane, const uint8_t *bytes, uint32_t size);
/* quic_lanes_pending returns the lane that sends next and sets *bytes, or returns 0. It passes over
 * the lanes in the set `blocked`. */
enum octo_lane quic_lanes_pending(const struct quic_connection *connection, uint32_t blocked,
                                  ngtcp2_vec *bytes);
void quic_lane_sent(struct quic_connection *connection, enum octo_lane lane, uint64_t size);
void quic_lane_acked(struct quic_connection *connection, int64_t stream, uint64_t size);
/* quic_lanes_stalled_since returns when the bytes in flight last made progress, or OCTO_NEVER. */
octo_time_ns quic_lanes_stalled_since(const struct quic_connection *connection);

/* quic_lane_received returns false if the peer may not use the stream. */
bool quic_lane_received(struct quic_connection *connection, int64_t stream, const uint8_t *bytes,
                        size_t size) OCTO_MUST_USE;
/* quic_lane_message takes a whole message, if there is one. It may end the connection. */
bool quic_lane_message(struct quic_connection *connection, enum octo_lane lane,
                       struct octo_quic_event *event);

#endif
