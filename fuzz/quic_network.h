/* QUIC endpoints on a network in memory, for the fuzzer and for tests. A node can be made to send
 * packets that are authentic and wrong, as any stranger could. */
#ifndef OCTO_FUZZ_QUIC_NETWORK_H
#define OCTO_FUZZ_QUIC_NETWORK_H

#include "server/quic/quic.h"

#define NET_NODES         3u
#define NET_MESSAGE_BYTES 20000u
#define NET_QUEUE         1024u

struct net_packet {
    octo_node_id from, to;
    uint32_t size;
    uint8_t bytes[OCTO_DATAGRAM_BYTES_MAX];
};

struct net_node {
    struct octo_transport_config config; /* It may be changed before net_start. */
    struct octo_transport_peer peers[NET_NODES];
    struct octo_quic_endpoint *endpoint;
    bool passive;        /* The node does not dial. */
    octo_node_id behind; /* Its datagrams come from another port of this node's host, unless 0. */
    bool without_parameters; /* Its TLS sessions omit the transport parameters. */
    /* These bytes replace the frames of its next packet that has at least `forged_space` bytes. */
    const uint8_t *forged;
    size_t forged_size, forged_space;

    uint32_t ups, downs; /* These count the events of the lane KERNEL. */
    uint32_t dials, receiving;
    uint32_t messages[OCTO_LANE_COUNT];
    uint64_t received[OCTO_LANE_COUNT], sent[OCTO_LANE_COUNT]; /* These hash the messages. */
    struct octo_quic_event refusal;                            /* This is the latest. */
};

struct net {
    const struct octo_quic *quic;
    octo_time_ns now;
    struct net_node nodes[NET_NODES + 1];
    /* If this is set, it sees each packet that is sent, and returns false to lose it. */
    bool (*passes)(struct net *net, struct net_packet *packet);
    struct net_packet queue[NET_QUEUE];
    uint32_t first, count;
};

/* net_create configures `count` nodes that know each other. No endpoint exists before net_start,
 * which also restarts a node. */
struct net *net_create(uint32_t count);
void net_start(struct net *net, octo_node_id node);
void net_free(struct net *net);

struct octo_udp_address net_address(octo_node_id node);

/* net_receive gives a datagram to a node at once, and returns the size of its reply. */
uint32_t net_receive(struct net *net, octo_node_id to, const struct octo_datagram *datagram);
/* net_step lets all nodes send, and delivers all of that a millisecond later. net_run repeats that
 * for a time, and skips the steps in which nothing would happen. */
void net_step(struct net *net);
void net_run(struct net *net, octo_time_ns time);

/* net_send sends a message of `size` bytes, at least 8, that differs from all earlier ones. */
enum octo_err net_send(struct net *net, octo_node_id from, octo_node_id to, enum octo_lane lane,
                       uint32_t size);

const struct octo_quic_counts *net_counts(const struct net *net, octo_node_id node);

#endif
