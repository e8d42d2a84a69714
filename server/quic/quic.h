/* This is the interface of the QUIC transport between nodes (docs/kernel/transport.md).
 *
 * It carries the same lanes as struct octo_transport (kernel/transport.h) and keeps the same
 * promises, but its host moves datagrams instead of byte streams. An endpoint uses no socket and no
 * clock. Unlike the rest of server/, it allocates from the process's heap, and GnuTLS draws its own
 * randomness from the system. That randomness changes the bytes of datagrams, but not their sizes
 * or times. One thread at a time may use an endpoint.
 *
 * The host runs this loop:
 *
 *     for each datagram that has arrived:
 *         quic->receive(endpoint, now, &datagram, &reply);       // send the reply, if there is one
 *         while (quic->next(endpoint, now, &event)) handle(&event);
 *     quic->tick(endpoint, now);
 *     while (quic->next(endpoint, now, &event)) handle(&event);
 *     while (quic->output(endpoint, now, &datagram)) send(&datagram);
 *     wait for a datagram, or until quic->deadline(endpoint);
 *
 * Nodes are identified by their slots. `now` must never decrease.
 */
#ifndef OCTO_SERVER_QUIC_QUIC_H
#define OCTO_SERVER_QUIC_QUIC_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

#define OCTO_DATAGRAM_BYTES_MAX 1452u /* An endpoint sends no larger datagram. */

struct octo_udp_address {
    uint8_t ip[16]; /* An IPv4 address has the form ::ffff:a.b.c.d. */
    uint16_t port;  /* This is in the byte order of the host. */
};

struct octo_datagram {
    struct octo_udp_address remote;
    const uint8_t *bytes;
    uint32_t size;
};

/* The table lists the reasons for dropping a datagram, as (name, word). */
#define OCTO_QUIC_DROPS(D)                                                           \
    D(GARBAGE, "garbage") /* It is not a QUIC packet. */                             \
    D(VERSION, "version") /* It is not of QUIC version 1. */                         \
    D(UNKNOWN, "unknown") /* It belongs to no connection, and does not begin one. */ \
    D(TOKEN, "token")     /* Its Retry token is forged, expired or another's. */     \
    D(FLOOD, "flood")     /* Its source begins handshakes too often. */              \
    D(ALTERED, "altered") /* It fails authentication. */                             \
    D(REPLAY, "replay")   /* It has arrived before, or is very late. */

enum octo_quic_drop {
#define OCTO_QUIC_DROP_ENUM(name, word) OCTO_QUIC_DROP_##name,
    OCTO_QUIC_DROPS(OCTO_QUIC_DROP_ENUM)
#undef OCTO_QUIC_DROP_ENUM
        OCTO_QUIC_DROP_COUNT,
};

/* These counters start when the endpoint is created. */
struct octo_quic_counts {
    struct octo_transport_counts transport;
    uint64_t drops[OCTO_QUIC_DROP_COUNT];
    uint32_t unproven; /* This many accepted connections are not authenticated now. */
};

/* This describes the connection that carries a lane. */
struct octo_quic_path {
    uint64_t id; /* Both ends have the same value, and other connections have others. */
    octo_time_ns since, rtt_ns; /* The round-trip time is smoothed. */
    uint64_t window_bytes;      /* This is the congestion window. */
    uint32_t datagram_bytes;    /* Datagrams of this size are known to pass. */
    /* These two include earlier connections to the peer. Only packets with messages count as lost.
     */
    uint64_t packets_sent, packets_lost;
};

struct octo_quic_event {
    /* The kind is CONNECT, UP, DOWN, MESSAGE, REFUSED or RECEIVING, and `stream` is not used. The
     * host answers CONNECT with `dial`. Except for SENDER, REFUSED reports a closed connection. */
    struct octo_transport_event transport;
    struct octo_udp_address remote; /* For REFUSED; and UP, whose `detail` is odd if foreign. */
};

struct octo_quic_endpoint;

struct octo_quic {
    /* create makes an endpoint, and keeps no pointer into `config`. The errors are RANGE, for an
     * invalid configuration, FULL, if memory is exhausted, and IO, if GnuTLS fails. */
    enum octo_err (*create)(const struct octo_transport_config *config, octo_time_ns now,
                            struct octo_quic_endpoint **endpoint);
    /* destroy frees an endpoint without telling its peers. To tell them, first call `allow` with an
     * empty list, and send the output. */
    void (*destroy)(struct octo_quic_endpoint *endpoint);

    /* dial supplies the address for the latest CONNECT. It may be called late or never, and does
     * nothing unless the endpoint still waits for an address of that node. For the endpoint's own
     * node, it sets the address at which that listens, which lets peers tell it from a copy. */
    void (*dial)(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node,
                 const struct octo_udp_address *address);
    /* disconnect closes a node's connections, bars them if they are foreign, and dials again. */
    void (*disconnect)(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id node);

    /* receive processes a datagram of any size and content. It returns true if the host should send
     * *reply, which is always smaller than the datagram. The bytes of a reply, an output or a
     * message are valid until the next call of `receive`, `output` or `next`. */
    bool (*receive)(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                    const struct octo_datagram *datagram, struct octo_datagram *reply);
    /* tick processes the timers that are due. */
    void (*tick)(struct octo_quic_endpoint *endpoint, octo_time_ns now);
    /* next returns the next event, and output the next datagram, or false if there is none now. */
    bool (*next)(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                 struct octo_quic_event *event);
    bool (*output)(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                   struct octo_datagram *datagram);
    /* deadline returns the latest time for the next tick. It is 0 while events or output wait. */
    octo_time_ns (*deadline)(const struct octo_quic_endpoint *endpoint);

    /* These three are as in struct octo_transport. A message stays in its queue until the peer has
     * acknowledged it. `allow` takes any node, and its only error is RANGE. */
    enum octo_err (*send)(struct octo_quic_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                          enum octo_lane lane, const uint8_t *bytes, uint32_t size);
    bool (*up)(const struct octo_quic_endpoint *endpoint, octo_node_id node, enum octo_lane lane);
    enum octo_err (*allow)(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                           const struct octo_transport_peer *peers, uint32_t peer_count);

    /* path returns false, and leaves *path unchanged, if the lane is not up. */
    bool (*path)(const struct octo_quic_endpoint *endpoint, octo_node_id node, enum octo_lane lane,
                 struct octo_quic_path *path);
    const struct octo_quic_counts *(*counts)(const struct octo_quic_endpoint *endpoint);
};

/* octo_quic_transport returns the implementation, or NULL if Octo was built without QUIC. */
const struct octo_quic *octo_quic_transport(void);

/* octo_quic_library_version returns the version of ngtcp2 that the program has loaded, such as
 * 0x010b00 for 1.11.0, or 0 if Octo was built without QUIC. */
uint32_t octo_quic_library_version(void);

OCTO_C_END

#endif
