#include "fuzz/quic_network.h"

#include "server/quic/endpoint.h"
#include "server/transport/transport.h"

#include <dlfcn.h>
#include <stdlib.h>

#define PORT 7000u

/* ---- Misbehaviour. These two functions take the place of those in the libraries. ------------- */

static struct net_node *acting;

int ngtcp2_crypto_encrypt_cb(uint8_t *dest, const ngtcp2_crypto_aead *aead,
                             const ngtcp2_crypto_aead_ctx *aead_ctx, const uint8_t *plaintext,
                             size_t plaintextlen, const uint8_t *nonce, size_t noncelen,
                             const uint8_t *aad, size_t aadlen)
{
    static ngtcp2_encrypt real;
    uint8_t frames[OCTO_DATAGRAM_BYTES_MAX] = {0};

    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, __func__);
    if (acting != NULL && acting->forged != NULL && plaintextlen >= acting->forged_space) {
        plaintext = memcpy(frames, acting->forged, octo_min_u64(acting->forged_size, plaintextlen));
        acting->forged = NULL;
    }
    return real(dest, aead, aead_ctx, plaintext, plaintextlen, nonce, noncelen, aad, aadlen);
}

int gnutls_session_ext_register(gnutls_session_t session, const char *name, int type,
                                gnutls_ext_parse_type_t parse_point, gnutls_ext_recv_func recv_func,
                                gnutls_ext_send_func send_func,
                                gnutls_ext_deinit_data_func deinit_func,
                                gnutls_ext_pack_func pack_func, gnutls_ext_unpack_func unpack_func,
                                unsigned flags)
{
    __typeof__(gnutls_session_ext_register) *real;

    *(void **)&real = dlsym(RTLD_NEXT, __func__);
    return real(session, name, type, parse_point, recv_func,
                acting != NULL && acting->without_parameters ? NULL : send_func, deinit_func,
                pack_func, unpack_func, flags);
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

struct net *net_create(uint32_t count)
{
    struct net *net = calloc(1, sizeof *net);

    octo_assert(net != NULL);
    net->quic = octo_quic_transport();
    net->now = OCTO_SECOND;
    for (octo_node_id id = 1; id <= count; id++) {
        struct net_node *node = &net->nodes[id];
        struct octo_transport_peer self = {.node_id = id};
        const uint8_t random[32] = {0, (uint8_t)id};
        node->config = (struct octo_transport_config){
            .cluster_id = 7,
            .node_id = id,
            .peers = node->peers,
            .peer_count = count,
            .message_bytes_max = NET_MESSAGE_BYTES,
            .lanes = 1u << OCTO_LANE_RPC | 1u << OCTO_LANE_SHIP,
            .random = {(uint8_t)id},
        };
        octo_key_make(random, node->config.secret, self.key);
        for (octo_node_id other = 1; other <= count; other++)
            net->nodes[other].peers[id - 1] = self;
    }
    return net;
}

void net_start(struct net *net, octo_node_id id)
{
    struct net_node *node = &net->nodes[id];

    if (node->endpoint != NULL)
        net->quic->destroy(node->endpoint);
    node->config.random[1]++;
    const enum octo_err err = net->quic->create(&node->config, net->now, &node->endpoint);
    octo_assert(err == OCTO_ERR_OK);
}

void net_free(struct net *net)
{
    for (octo_node_id id = 1; id <= NET_NODES; id++) {
        if (net->nodes[id].endpoint != NULL)
            net->quic->destroy(net->nodes[id].endpoint);
    }
    acting = NULL;
    free(net);
}

struct octo_udp_address net_address(octo_node_id node)
{
    return (struct octo_udp_address){.ip = {[0] = 0xfd, [15] = (uint8_t)node}, .port = PORT};
}

const struct octo_quic_counts *net_counts(const struct net *net, octo_node_id node)
{
    return net->quic->counts(net->nodes[node].endpoint);
}

static void events(struct net *net, struct net_node *node)
{
    struct octo_quic_event event;
    const struct octo_transport_event *common = &event.transport;

    while (net->quic->next(node->endpoint, net->now, &event)) {
        const struct octo_udp_address address = net_address(common->node);
        node->ups += common->kind == OCTO_TRANSPORT_UP && common->lane == OCTO_LANE_KERNEL;
        node->downs += common->kind == OCTO_TRANSPORT_DOWN && common->lane == OCTO_LANE_KERNEL;
        node->dials += common->kind == OCTO_TRANSPORT_CONNECT;
        node->receiving += common->kind == OCTO_TRANSPORT_RECEIVING;
        if (common->kind == OCTO_TRANSPORT_CONNECT && !node->passive)
            net->quic->dial(node->endpoint, net->now, common->node, &address);
        if (common->kind == OCTO_TRANSPORT_REFUSED)
            node->refusal = event;
        if (common->kind != OCTO_TRANSPORT_MESSAGE)
            continue;
        node->messages[common->lane]++;
        node->received[common->lane] =
            octo_hash(common->bytes, common->size, node->received[common->lane]);
    }
}

enum octo_err net_send(struct net *net, octo_node_id from, octo_node_id to, enum octo_lane lane,
                       uint32_t size)
{
    static uint8_t bytes[NET_MESSAGE_BYTES + 1];
    struct net_node *node = &net->nodes[from];

    octo_assert(size <= sizeof bytes);
    for (uint32_t at = 0; at + 8 <= size; at += 8)
        octo_put_u64(bytes + at, octo_mix(node->sent[lane] + at));
    const enum octo_err err = net->quic->send(node->endpoint, net->now, to, lane, bytes, size);
    if (err == OCTO_ERR_OK)
        node->sent[lane] = octo_hash(bytes, size, node->sent[lane]);
    return err;
}

/* ---- The network ----------------------------------------------------------------------------- */

static void carry(struct net *net, octo_node_id from, const struct octo_datagram *datagram)
{
    struct net_packet packet = {from, datagram->remote.ip[15], datagram->size, {0}};

    for (octo_node_id id = 1; id < sizeof net->nodes / sizeof *net->nodes; id++)
        if (net->nodes[id].behind != 0 && datagram->remote.port == PORT + id)
            packet.to = id;
    memcpy(packet.bytes, datagram->bytes, datagram->size);
    if ((net->passes == NULL || net->passes(net, &packet)) && net->count < NET_QUEUE)
        net->queue[(net->first + net->count++) % NET_QUEUE] = packet;
}

uint32_t net_receive(struct net *net, octo_node_id to, const struct octo_datagram *datagram)
{
    struct octo_datagram reply = {.size = 0};

    if (to > NET_NODES || net->nodes[to].endpoint == NULL)
        return 0;
    acting = &net->nodes[to];
    if (net->quic->receive(acting->endpoint, net->now, datagram, &reply)) {
        octo_assert(reply.size < datagram->size);
        carry(net, to, &reply);
    }
    events(net, acting);
    return reply.size;
}

void net_step(struct net *net)
{
    struct octo_datagram datagram;

    for (octo_node_id id = 1; id <= NET_NODES; id++) {
        acting = &net->nodes[id];
        if (acting->endpoint == NULL)
            continue;
        net->quic->tick(acting->endpoint, net->now);
        events(net, acting);
        while (net->quic->output(acting->endpoint, net->now, &datagram))
            carry(net, id, &datagram);
    }
    net->now += OCTO_MS;
    for (uint32_t left = net->count; left > 0; left--) {
        const struct net_packet packet = net->queue[net->first];
        net->first = (net->first + 1) % NET_QUEUE;
        net->count--;
        datagram = (struct octo_datagram){net_address(packet.from), packet.bytes, packet.size};
        if (net->nodes[packet.from].behind != 0) {
            datagram.remote = net_address(net->nodes[packet.from].behind);
            datagram.remote.port = (uint16_t)(PORT + packet.from);
        }
        (void)net_receive(net, packet.to, &datagram);
    }
}

void net_run(struct net *net, octo_time_ns time)
{
    for (const octo_time_ns end = net->now + time; net->now < end;) {
        octo_time_ns due = end;
        net_step(net);
        for (octo_node_id id = 1; id <= NET_NODES; id++) {
            if (net->nodes[id].endpoint != NULL)
                due = octo_min_u64(due, net->quic->deadline(net->nodes[id].endpoint));
        }
        if (net->count == 0)
            net->now = octo_max_u64(net->now, due);
    }
}
