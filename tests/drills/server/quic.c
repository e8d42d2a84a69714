/* QUIC endpoints on a link in memory keep the promises of server/quic/quic.h and of
 * docs/kernel/transport.md. No check depends on the bytes of a datagram, which GnuTLS draws, or on
 * how a version of ngtcp2 fills its packets. */
#include "server/transport/transport.h"
#include "tests/drills/server/bench.h"
#include "server/quic/quic.h"

#include <stdio.h>

#define MESSAGE_BYTES 9000u
#define LINK_PACKETS  256u
#define CONNECT_NS    (100 * OCTO_MS) /* This is enough for both connections of a pair. */
#define ALL_LANES     (1u << OCTO_LANE_RPC | 1u << OCTO_LANE_SHIP)

/* These are the details of the refusal IDENTITY. */
#define PEER_IS_COPY (1ull << 32)
#define SELF_IS_COPY (1ull << 33)

/* This runs the link until a condition holds, which must be within a time. */
#define AWAIT(link, span, condition)                                       \
    for (const octo_time_ns limit = (link)->now + (span); !(condition);) { \
        drill_require((link)->now < limit, #condition);                    \
        link_step(link, limit);                                            \
    }

struct packet {
    struct octo_udp_address from, to;
    uint32_t size;
    uint8_t bytes[OCTO_DATAGRAM_BYTES_MAX];
};

struct process {
    struct octo_transport_config config;
    struct octo_transport_peer listed; /* This is the only entry of its allow-list. */
    struct octo_udp_address address;
    const struct process *peer;
    bool passive; /* It does not answer CONNECT. */
    struct octo_quic_endpoint *endpoint;
    struct seen {
        struct octo_transport_counts counts;
        uint32_t lanes, ups, downs;
        uint64_t sent[OCTO_LANE_COUNT], received[OCTO_LANE_COUNT]; /* These hash the messages. */
        struct octo_quic_event change, refusal;                    /* These are the latest. */
    } seen;
};

/* A datagram takes one millisecond. `a` and `b` are peers, and `copy` has the key of `b`. */
struct link {
    struct drill *drill;
    const struct octo_quic *quic;
    octo_time_ns now;
    struct process processes[3], *a, *b, *copy;
    struct bench *bench; /* Unless it is NULL, its server takes the place of `a`. */
    bool lossy;
    uint32_t mtu, first, count;
    struct packet queue[LINK_PACKETS];
};

/* ---- The host -------------------------------------------------------------------------------- */

static bool same(const struct octo_udp_address *a, const struct octo_udp_address *b)
{
    return a->port == b->port && memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

static bool is_up(const struct link *link, const struct process *process, enum octo_lane lane)
{
    return link->quic->up(process->endpoint, process->listed.node_id, lane);
}

static void event_take(struct link *link, struct process *process, const struct octo_quic_event *it)
{
    const struct octo_transport_event *const event = &it->transport;
    struct seen *const seen = &process->seen;

    if (event->kind == OCTO_TRANSPORT_REFUSED) {
        seen->counts.refusals[event->refusal]++;
        seen->refusal = *it;
        return;
    }
    EXPECT(event->node == process->listed.node_id);
    if (event->kind == OCTO_TRANSPORT_CONNECT) {
        EXPECT(!is_up(link, process, OCTO_LANE_KERNEL) && process->config.peer_count > 0);
        if (!process->passive)
            link->quic->dial(process->endpoint, link->now, event->node, &process->peer->address);
    } else if (event->kind == OCTO_TRANSPORT_MESSAGE) {
        EXPECT(link->bench != NULL || event->tag == process->peer->config.tag);
        seen->counts.messages_received++;
        seen->received[event->lane] =
            octo_hash(event->bytes, event->size, seen->received[event->lane]);
    } else {
        const bool up = event->kind == OCTO_TRANSPORT_UP;
        EXPECT(up || event->kind == OCTO_TRANSPORT_DOWN);
        EXPECT((seen->lanes >> event->lane & 1) != up);
        seen->lanes ^= 1u << event->lane;
        *(up ? &seen->ups : &seen->downs) += event->lane == OCTO_LANE_KERNEL;
        seen->change = *it;
    }
}

/* Afterwards, the queries and counters agree with what the host has seen. */
static bool events_take(struct link *link, struct process *process)
{
    const struct octo_quic_counts *const counts = link->quic->counts(process->endpoint);
    const struct octo_transport_counts *const seen = &process->seen.counts;
    struct octo_quic_event event;
    bool any = false;

    for (; link->quic->next(process->endpoint, link->now, &event); any = true)
        event_take(link, process, &event);
    for (enum octo_lane lane = 1; lane < OCTO_LANE_COUNT; lane++) {
        const enum octo_lane told = lane == OCTO_LANE_REQUEST ? OCTO_LANE_KERNEL : lane;
        EXPECT(lane == OCTO_LANE_BULK ||
               is_up(link, process, lane) == (process->seen.lanes >> told & 1));
    }
    EXPECT(memcmp(counts->transport.refusals, seen->refusals, sizeof seen->refusals) == 0);
    EXPECT(counts->transport.messages_received == seen->messages_received);
    EXPECT(counts->transport.bytes_sent == seen->bytes_sent);
    EXPECT(counts->transport.bytes_received == seen->bytes_received);
    return any;
}

/* A lossy link alters only the end of a long packet, which leaves its header readable. */
static void carry(struct link *link, struct process *from, const struct octo_datagram *datagram)
{
    const uint32_t fault = link->lossy ? drill_draw(link->drill, 24) : UINT32_MAX;
    struct packet packet = {from->address, datagram->remote, datagram->size, {0}};

    EXPECT(datagram->size > 0 && datagram->size <= sizeof packet.bytes);
    from->seen.counts.bytes_sent += datagram->size;
    memcpy(packet.bytes, datagram->bytes, datagram->size);
    packet.bytes[packet.size - 1] ^= fault == 0 && packet.size > 100;
    for (uint32_t copies = fault == 1 ? 0 : fault == 2 ? 2 : 1; copies > 0; copies--) {
        if (packet.size <= link->mtu && link->count < LINK_PACKETS)
            link->queue[(link->first + link->count++) % LINK_PACKETS] = packet;
    }
}

static void deliver(struct link *link, const struct packet *packet)
{
    const struct octo_datagram datagram = {packet->from, packet->bytes, packet->size};
    struct octo_datagram reply = {.size = 0};

    if (link->bench != NULL && same(&packet->to, &link->a->address))
        bench_deliver(link->bench, (struct octo_server_event){.kind = OCTO_SERVER_DATAGRAM,
                                                              .datagram = &datagram});
    for (struct process *to = link->a; to <= link->copy; to++) {
        if (to->endpoint == NULL || !same(&packet->to, &to->address))
            continue;
        to->seen.counts.bytes_received += packet->size;
        if (link->quic->receive(to->endpoint, link->now, &datagram, &reply)) {
            EXPECT(10 * reply.size < packet->size && same(&reply.remote, &packet->from));
            carry(link, to, &reply);
        }
        (void)events_take(link, to);
    }
}

/* Runs each process once, and lets time pass until one has work, but not far beyond `limit`. */
static void link_step(struct link *link, octo_time_ns limit)
{
    struct octo_datagram datagram;

    for (struct process *process = link->a; process <= link->copy; process++) {
        if (process->endpoint == NULL)
            continue;
        const bool is_due = link->quic->deadline(process->endpoint) <= link->now;
        link->quic->tick(process->endpoint, link->now);
        EXPECT(!events_take(link, process) || is_due);
        while (link->quic->output(process->endpoint, link->now, &datagram)) {
            EXPECT(is_due);
            carry(link, process, &datagram);
        }
        limit = octo_min_u64(limit, link->quic->deadline(process->endpoint));
    }
    if (link->bench != NULL)
        limit = octo_min_u64(limit, link->bench->deadline);
    link->now = octo_max_u64(link->now + OCTO_MS, link->count == 0 ? limit : 0);
    if (link->bench != NULL)
        bench_pass(link->bench, link->now - link->bench->now);
    for (uint32_t left = link->count; left > 0; left--) {
        const struct packet packet = link->queue[link->first++ % LINK_PACKETS];
        link->count--;
        deliver(link, &packet);
    }
}

static void link_run(struct link *link, octo_time_ns span)
{
    for (const octo_time_ns end = link->now + span; link->now < end;)
        link_step(link, end);
}

static void stop(struct link *link, struct process *process)
{
    if (process->endpoint != NULL)
        link->quic->destroy(process->endpoint);
    process->endpoint = NULL;
}

static void start(struct link *link, struct process *process)
{
    stop(link, process);
    process->seen = (struct seen){.lanes = 0};
    drill_draw_bytes(link->drill, process->config.random, sizeof process->config.random);
    EXPECT(link->quic->create(&process->config, link->now, &process->endpoint) == OCTO_ERR_OK);
    link->quic->dial(process->endpoint, link->now, process->config.node_id, &process->address);
}

/* Both ends have the same two connections, and exactly the lanes that both enable. */
static void expect_connected(struct link *link, const struct process *other)
{
    const struct process *const a = link->a;
    const uint32_t lanes = ~ALL_LANES | (a->config.lanes & other->config.lanes);
    struct octo_quic_path here, there;
    uint64_t consensus = 0;

    link_run(link, CONNECT_NS);
    for (enum octo_lane lane = 1; lane < OCTO_LANE_COUNT; lane++) {
        const bool up = (lanes >> lane & 1) != 0;
        EXPECT(link->quic->path(a->endpoint, a->listed.node_id, lane, &here) == up);
        EXPECT(link->quic->path(other->endpoint, other->listed.node_id, lane, &there) == up);
        consensus = lane == OCTO_LANE_KERNEL ? here.id : consensus;
        EXPECT(here.id == there.id && (here.id == consensus) == (lane <= OCTO_LANE_REQUEST));
        EXPECT(here.since <= link->now && here.rtt_ns > 0 && here.packets_sent > 0);
        EXPECT(here.datagram_bytes >= 1200 && here.window_bytes > here.datagram_bytes);
    }
}

static void pair_connect(struct link *link)
{
    start(link, link->a);
    start(link, link->b);
    expect_connected(link, link->b);
}

static enum octo_err message_send(struct link *link, struct process *from, enum octo_lane lane,
                                  uint32_t size)
{
    uint8_t bytes[MESSAGE_BYTES + 8];
    const uint64_t bits = drill_draw(link->drill, UINT32_MAX);

    /* With the high bits set, it does not pass for a message of the kernel. */
    for (uint32_t at = 0; at < size; at += 8)
        octo_put_u64(bytes + at, octo_mix(bits + at) | 0x8080808080808080u);
    const enum octo_err err =
        link->quic->send(from->endpoint, link->now, from->listed.node_id, lane, bytes, size);
    if (err == OCTO_ERR_OK)
        from->seen.sent[lane] = octo_hash(bytes, size, from->seen.sent[lane]);
    from->seen.counts.messages_sent += err == OCTO_ERR_OK;
    from->seen.counts.messages_dropped += err == OCTO_ERR_FULL || err == OCTO_ERR_NOT_READY;
    return err;
}

static bool all_arrived(const struct process *from, const struct process *to)
{
    return memcmp(from->seen.sent, to->seen.received, sizeof from->seen.sent) == 0;
}

static bool has_refused(const struct process *process, enum octo_refusal refusal, uint64_t detail)
{
    return process->seen.refusal.transport.refusal == refusal &&
           process->seen.refusal.transport.detail == detail;
}

static struct link *link_create(struct drill *drill, struct bench *bench)
{
    struct link *const link = memset(drill_alloc(drill, sizeof *link), 0, sizeof *link);
    const uint32_t first = bench != NULL ? bench->self - 1 : drill_draw(drill, OCTO_NODES_MAX);
    const uint32_t slots[] = {
        first, bench != NULL ? bench->peer - 1 : first + 1 + drill_draw(drill, OCTO_NODES_MAX - 1)};
    const uint64_t cluster = bench != NULL ? bench->options.cluster_id : drill->bits | 1;

    link->drill = drill;
    link->quic = octo_quic_transport();
    link->bench = bench;
    link->now = bench != NULL ? bench->now : OCTO_SECOND + drill_draw(drill, UINT32_MAX);
    link->mtu = UINT32_MAX;
    link->a = &link->processes[0];
    link->b = &link->processes[1];
    link->copy = &link->processes[2];
    for (uint32_t i = 0; i < 2; i++) {
        struct process *const process = &link->processes[i], *const peer = &link->processes[1 - i];
        process->config = (struct octo_transport_config){.cluster_id = cluster,
                                                         .node_id = 1 + slots[i] % OCTO_NODES_MAX,
                                                         .peers = &process->listed,
                                                         .peer_count = 1,
                                                         .message_bytes_max = MESSAGE_BYTES,
                                                         .lanes = ALL_LANES,
                                                         .tag = (uint8_t)(BENCH_TAG + 1 - i)};
        process->address = (struct octo_udp_address){
            {[10] = 0xff, 0xff, 10, 0, 0, (uint8_t)process->config.node_id}, BENCH_PORT};
        process->peer = peer;
        peer->listed.node_id = process->config.node_id;
        drill_draw_bytes(drill, process->config.secret, OCTO_KEY_BYTES);
        if (bench != NULL)
            memcpy(process->config.secret, bench->secrets[slots[i]], OCTO_KEY_BYTES);
        octo_key_public(process->config.secret, peer->listed.key);
    }
    *link->copy = *link->b;
    link->copy->address.ip[15] = 99;
    return link;
}

/* ---- Scripts --------------------------------------------------------------------------------- */

/* Dials cross, and messages then arrive whole and in order despite losses. */
static void traffic(struct link *link)
{
    struct process *const a = link->a, *const b = link->b;
    struct drill *const drill = link->drill;

    a->config.queue_bytes = 2 * MESSAGE_BYTES;
    b->passive = true;
    start(link, a);
    start(link, b);
    EXPECT(message_send(link, a, OCTO_LANE_REQUEST, 1) == OCTO_ERR_NOT_READY);
    link_run(link, (1 + drill_draw(drill, 10)) * OCTO_MS);
    link->quic->dial(b->endpoint, link->now, b->listed.node_id, &a->address);
    expect_connected(link, b);
    EXPECT(same(&a->seen.change.remote, &b->address) && a->seen.change.transport.detail == 0);
    link->lossy = true;
    for (uint32_t i = 0; i < 160; i++) {
        const uint64_t lane = drill_among(drill, OCTO_LANE_REQUEST, OCTO_LANE_RPC, OCTO_LANE_SHIP);
        const uint32_t any = 1 + drill_draw(drill, 3000);
        const uint64_t size = drill_among(drill, 1, any, any, MESSAGE_BYTES);
        const enum octo_err err =
            message_send(link, i % 2 == 0 ? a : b, (enum octo_lane)lane, (uint32_t)size);
        EXPECT(err == OCTO_ERR_OK || err == OCTO_ERR_FULL);
        if (i % 8 == 0)
            link_step(link, 0);
    }
    link->lossy = false;
    AWAIT(link, SILENCE_NS, all_arrived(a, b) && all_arrived(b, a));
    link_run(link, 5 * SILENCE_NS);
    for (const struct process *process = a; process <= b; process++) {
        const struct octo_quic_counts *const counts = link->quic->counts(process->endpoint);
        EXPECT(counts->transport.messages_sent == process->seen.counts.messages_sent);
        EXPECT(counts->transport.messages_dropped == process->seen.counts.messages_dropped);
        EXPECT(counts->transport.handshakes == 2 && counts->unproven == 0);
        EXPECT(process->seen.ups == 1);
    }
    for (uint32_t i = 0; i < 2; i++)
        EXPECT(message_send(link, b, i == 0 ? OCTO_LANE_KERNEL : OCTO_LANE_BULK, 64) ==
               OCTO_ERR_OK);
    AWAIT(link, CONNECT_NS, a->seen.counts.refusals[OCTO_REFUSAL_SENDER] == 2);
}

/* Connections end for each of the ordinary reasons, and return. */
static void breaks(struct link *link)
{
    struct process *const a = link->a, *const b = link->b;

    b->config.lanes = (uint32_t)drill_among(link->drill, 0, 1u << OCTO_LANE_RPC, ALL_LANES);
    b->config.message_bytes_max = MESSAGE_BYTES - 1;
    pair_connect(link);
    EXPECT(message_send(link, a, OCTO_LANE_REQUEST, MESSAGE_BYTES) == OCTO_ERR_RANGE);
    link->now += 10 * SILENCE_NS; /* A pause of both is not silence. */
    link_run(link, REDIAL_NS);
    EXPECT(a->seen.downs == 0 && message_send(link, a, OCTO_LANE_REQUEST, 10) == OCTO_ERR_OK);
    start(link, b);
    expect_connected(link, b);
    link_run(link, REDIAL_NS);
    const struct octo_transport_counts *const counts = &link->quic->counts(a->endpoint)->transport;
    EXPECT(a->seen.downs == 1 && message_send(link, a, OCTO_LANE_REQUEST, 10) == OCTO_ERR_OK);
    link->quic->disconnect(a->endpoint, link->now, a->listed.node_id);
    expect_connected(link, b);
    EXPECT(b->seen.downs == 1 && counts->messages_dropped == 1);

    /* Only small datagrams pass, so the connection is alive and makes no progress. */
    link->mtu = 600;
    EXPECT(message_send(link, a, OCTO_LANE_REQUEST, 5000) == OCTO_ERR_OK);
    link_run(link, SILENCE_NS - CONNECT_NS);
    EXPECT(a->seen.downs == 2);
    link->mtu = 0;
    AWAIT(link, 2 * CONNECT_NS, a->seen.downs == 3 && has_refused(a, OCTO_REFUSAL_SILENT, 0));
    link->mtu = UINT32_MAX;
    AWAIT(link, HANDSHAKE_NS + REDIAL_NS, a->seen.ups == 4);
    expect_connected(link, b);

    a->config.peer_count = 0;
    EXPECT(link->quic->allow(a->endpoint, link->now, NULL, 0) == OCTO_ERR_OK);
    AWAIT(link, CONNECT_NS, a->seen.lanes == 0 && b->seen.lanes == 0);
    EXPECT(message_send(link, a, OCTO_LANE_REQUEST, 1) == OCTO_ERR_RANGE);
}

static bool copy_is_named(const struct link *link)
{
    return has_refused(link->a, OCTO_REFUSAL_IDENTITY, PEER_IS_COPY) &&
           has_refused(link->copy, OCTO_REFUSAL_IDENTITY, SELF_IS_COPY) &&
           same(&link->a->seen.refusal.remote, &link->copy->address);
}

/* A copy is named, and does not take the place of a node that has been at its address. A node
 * behind a NAT, which still listens where it did, does. */
static void copies(struct link *link)
{
    struct process *const a = link->a, *const b = link->b, *const copy = link->copy;
    const uint32_t how = drill_draw(link->drill, 4);

    pair_connect(link);
    if (how > 0)
        stop(link, b);
    copy->address.ip[15] = how > 1 ? b->address.ip[15] : copy->address.ip[15];
    copy->address.port = how > 1 ? BENCH_PORT + 1 : BENCH_PORT;
    start(link, copy);
    if (how % 2 == 1)
        link->quic->dial(copy->endpoint, link->now, copy->config.node_id, &b->address);
    if (how == 3) {
        AWAIT(link, SILENCE_NS + 2 * REDIAL_NS, copy->seen.ups == 1);
        EXPECT(same(&a->seen.change.remote, &copy->address) &&
               a->seen.change.transport.detail == 1);
        expect_connected(link, copy);
    } else {
        AWAIT(link, how == 0 ? SILENCE_NS : 3 * HANDSHAKE_NS, copy_is_named(link));
        EXPECT(copy->seen.ups == 0 && a->seen.downs == (how > 0));
    }
    start(link, b);
    expect_connected(link, b);
}

void link_send(struct link *link, const struct octo_datagram *datagram)
{
    link->bench->written_bytes += datagram->size;
    carry(link, link->a, datagram);
}

/* A server gives QUIC a head start, and uses TCP only for peers without a QUIC connection. */
static void server(struct bench *bench)
{
    struct link *const link = bench->link = link_create(bench->drill, bench);
    struct process *const peer = drill_draw(bench->drill, 3) == 0 ? link->copy : link->b;
    const octo_node_id id = bench->peer;
    char page[OCTO_ADMIN_ANSWER_BYTES], line[128];

    bench->options.transport = OCTO_SHIM_QUIC;
    bench_start(bench);
    peer->passive = peer == link->b;
    start(link, peer);
    link_run(link, REDIAL_NS / 4 - CONNECT_NS);
    EXPECT(wire_dialled(bench, bench->third) == NULL);
    link_run(link, 2 * CONNECT_NS);
    EXPECT(wire_dialled(bench, bench->third) != NULL);
    AWAIT(link, SILENCE_NS, bench_saw(bench, "lane %d to %u is up", OCTO_LANE_RPC, id));
    EXPECT(bench_saw(bench, "info node-up node=%u transport=quic", id));
    EXPECT(peer == link->b ||
           bench_saw(bench, "warning node-unverified node=%u address=10.0.0.99:7000", id));
    link_run(link, 2 * REDIAL_NS);
    EXPECT(wire_dialled(bench, id) == NULL &&
           message_send(link, peer, OCTO_LANE_RPC, 77) == OCTO_ERR_OK);
    EXPECT(octo_server_send(bench->server, bench->now, id, OCTO_LANE_RPC, (const uint8_t *)"ab",
                            2) == OCTO_ERR_OK);
    AWAIT(link, CONNECT_NS, bench_saw(bench, "lane %d from %u has 77.", OCTO_LANE_RPC, id));
    AWAIT(link, CONNECT_NS, peer->seen.received[OCTO_LANE_RPC] == octo_hash("ab", 2, 0));
    octo_server_metrics_page(
        bench->server, &(struct octo_buffer){.bytes = (uint8_t *)page, .capacity = sizeof page});
    (void)snprintf(line, sizeof line, "\nocto_peer_quic{peer=\"%u\"} 1\n", id);
    EXPECT(strstr(page, line) != NULL && strstr(page, "\nocto_quic_handshakes 0\n") != NULL);
    (void)snprintf(line, sizeof line, "_seconds{peer=\"%u\",connection=\"bulk\"} 0.0", id);
    EXPECT(strstr(page, line) != NULL);

    /* The peer leaves, or shows with a message over TCP that it has restarted without QUIC. */
    if (drill_draw(bench->drill, 2) == 0) {
        EXPECT(link->quic->allow(peer->endpoint, link->now, NULL, 0) == OCTO_ERR_OK);
        link_step(link, 0);
    } else {
        const struct hello hello = hello_of(bench, 0, 1);
        say(bench, peer_dials(bench, id, &hello), OCTO_LANE_REQUEST, (const uint8_t *)"\xff", 1);
    }
    stop(link, peer);
    EXPECT(bench_saw(bench, "warning node-down node=%u", id) && wire_dialled(bench, id) == NULL);
    EXPECT(bench_saw(bench, "lane %d to %u is down", OCTO_LANE_RPC, id));
    AWAIT(link, REDIAL_NS + CONNECT_NS, wire_dialled(bench, id) != NULL);
}

void drill_of_quic(struct drill *drill)
{
    static void (*const scripts[])(struct link *) = {traffic, breaks, copies};

    if (octo_quic_transport() == NULL)
        return;
    drill->what = "a script";
    drill->row = drill_draw(drill, LENGTH(scripts) + 1);
    if (drill->row == LENGTH(scripts)) {
        bench_run(drill, server);
        return;
    }
    struct link *const link = link_create(drill, NULL);
    scripts[drill->row](link);
    for (struct process *process = link->a; process <= link->copy; process++)
        stop(link, process);
}
