/* Endpoints of some nodes, and wires between them in memory: every byte passes `meddle` first. */
#ifndef OCTO_TESTS_UNIT_TRANSPORT_RIG_H
#define OCTO_TESTS_UNIT_TRANSPORT_RIG_H

#include "draw.h"
#include "server/transport/transport.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define RIG_NODES   4u
#define RIG_WIRES   256u
#define RIG_CLUSTER 77u

struct rig_end {
    octo_node_id node; /* 0: the test itself */
    octo_stream stream;
};

struct rig_wire {
    bool open;
    struct rig_end ends[2]; /* who dialed, who accepted */
    uint64_t moved[2];      /* bytes that left that end */
};

struct rig;

/* May change bytes on their way from ends[side], and how many they are (at most as many again);
 * false: the wire is cut after them. */
typedef bool rig_meddle(struct rig *rig, struct rig_wire *wire, int side, uint8_t *bytes,
                        uint32_t *size);

struct rig {
    octo_time_ns now;
    uint32_t node_count;
    uint32_t message_bytes_max;
    uint32_t piece; /* bytes that arrive at a time; 0: as written */
    uint8_t secrets[RIG_NODES + 1][OCTO_KEY_BYTES];
    struct octo_transport_peer peers[RIG_NODES];
    struct octo_transport_config configs[RIG_NODES + 1];
    void *blocks[RIG_NODES + 1];
    struct octo_endpoint *endpoints[RIG_NODES + 1];
    struct rig_wire wires[RIG_WIRES];
    uint32_t wires_made;
    bool unreachable[RIG_NODES + 1];
    bool one_source; /* All connections come from one address, as behind a NAT. */
    rig_meddle *meddle;
    uint64_t chance;

    /* What was told. */
    uint32_t received[RIG_NODES + 1], refused[RIG_NODES + 1], up[RIG_NODES + 1],
        down[RIG_NODES + 1], receiving[RIG_NODES + 1];
    struct octo_transport_event last_refusal[RIG_NODES + 1];
    void (*message)(struct rig *rig, octo_node_id at, const struct octo_transport_event *event);
    void *context;
};

static const struct octo_transport *const noise = &octo_transport_noise;

static inline const struct octo_transport_counts *rig_counts(const struct rig *rig, octo_node_id id)
{
    return noise->counts(rig->endpoints[id]);
}

static inline uint64_t rig_refusals(const struct rig *rig, octo_node_id id)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < OCTO_REFUSAL_COUNT; i++)
        sum += rig_counts(rig, id)->refusals[i];
    return sum;
}

static inline void rig_start(struct rig *rig, octo_node_id id)
{
    const size_t size = noise->bytes(&rig->configs[id]);
    cr_assert(size > 0);
    free(rig->blocks[id]);
    rig->blocks[id] = aligned_alloc(64, octo_align_up(size, 64));
    memset(rig->blocks[id], 0xa5, size);
    const enum octo_err err =
        noise->init(rig->blocks[id], size, &rig->configs[id], rig->now, &rig->endpoints[id]);
    cr_assert_eq(err, OCTO_ERR_OK, "%s", octo_err_text(err));
}

/* A rig whose nodes are not started: change configs first. */
static inline struct rig *rig_make(uint32_t node_count, uint32_t message_bytes_max)
{
    struct rig *const rig = calloc(1, sizeof *rig);
    rig->now = OCTO_SECOND;
    rig->node_count = node_count;
    rig->message_bytes_max = message_bytes_max;
    for (octo_node_id id = 1; id <= node_count; id++) {
        uint8_t random[32];
        draw_bytes(&rig->chance, random, sizeof random);
        rig->peers[id - 1].node_id = id;
        octo_key_make(random, rig->secrets[id], rig->peers[id - 1].key);
    }
    for (octo_node_id id = 1; id <= node_count; id++) {
        struct octo_transport_config *const config = &rig->configs[id];
        config->cluster_id = RIG_CLUSTER;
        config->node_id = id;
        memcpy(config->secret, rig->secrets[id], OCTO_KEY_BYTES);
        draw_bytes(&rig->chance, config->random, sizeof config->random);
        config->peers = rig->peers;
        config->peer_count = node_count;
        config->message_bytes_max = message_bytes_max;
    }
    return rig;
}

static inline void rig_free(struct rig *rig)
{
    for (octo_node_id id = 1; id <= rig->node_count; id++)
        free(rig->blocks[id]);
    free(rig);
}

static inline struct rig_wire *rig_wire_of(struct rig *rig, octo_node_id id, octo_stream stream,
                                           int *side)
{
    for (uint32_t i = 0; i < RIG_WIRES; i++) {
        for (*side = 0; *side < 2; (*side)++) {
            const struct rig_end *const end = &rig->wires[i].ends[*side];
            if (rig->wires[i].open && end->node == id && end->stream == stream)
                return &rig->wires[i];
        }
    }
    return NULL;
}

static inline struct rig_wire *rig_wire_free(struct rig *rig)
{
    for (uint32_t i = 0; i < RIG_WIRES; i++) {
        if (!rig->wires[i].open)
            return &rig->wires[i];
    }
    cr_assert(false, "too many wires");
    return NULL;
}

static void rig_event(struct rig *rig, octo_node_id id, const struct octo_transport_event *event);

static inline bool rig_drain(struct rig *rig, octo_node_id id)
{
    struct octo_transport_event event;
    bool any = false;
    while (noise->next(rig->endpoints[id], rig->now, &event)) {
        any = true;
        rig_event(rig, id, &event);
    }
    return any;
}

/* Bytes arrive at a node. */
static inline void rig_arrive(struct rig *rig, struct rig_wire *wire, int side,
                              const uint8_t *bytes, uint32_t size)
{
    const struct rig_end to = wire->ends[side];
    while (size > 0 && wire->open && to.node != 0) {
        const uint32_t piece = rig->piece > 0 && rig->piece < size ? rig->piece : size;
        const uint32_t used =
            noise->receive(rig->endpoints[to.node], rig->now, to.stream, bytes, piece);
        cr_assert(used <= piece);
        bytes += used;
        size -= used;
        const bool told = rig_drain(rig, to.node);
        cr_assert(used > 0 || told, "it neither takes bytes nor says why");
    }
}

/* The wire ends, and whoever did not end it is told. */
static inline void rig_cut(struct rig *rig, struct rig_wire *wire)
{
    if (!wire->open)
        return;
    wire->open = false;
    for (int side = 0; side < 2; side++) {
        const struct rig_end end = wire->ends[side];
        if (end.node != 0 && end.stream != OCTO_STREAM_NONE)
            noise->closed(rig->endpoints[end.node], rig->now, end.stream);
    }
}

static inline void rig_connect(struct rig *rig, octo_node_id from, octo_stream stream,
                               octo_node_id to)
{
    if (rig->unreachable[to] || rig->unreachable[from] || rig->endpoints[to] == NULL) {
        noise->closed(rig->endpoints[from], rig->now, stream);
        return;
    }
    const octo_stream accepted =
        noise->accept(rig->endpoints[to], rig->now, rig->one_source ? 1 : from);
    cr_assert_neq(accepted, OCTO_STREAM_NONE);
    struct rig_wire *const wire = rig_wire_free(rig);
    *wire = (struct rig_wire){.open = true, .ends = {{from, stream}, {to, accepted}}};
    rig->wires_made++;
    noise->connected(rig->endpoints[from], rig->now, stream);
}

static inline void rig_write(struct rig *rig, octo_node_id id, octo_stream stream)
{
    const uint8_t *output;
    uint32_t size;
    while ((size = noise->output(rig->endpoints[id], rig->now, stream, &output)) > 0) {
        int side;
        struct rig_wire *const wire = rig_wire_of(rig, id, stream, &side);
        uint8_t *const bytes =
            malloc(2 * (size_t)size); /* its own: AddressSanitizer sees the end */
        cr_assert_not_null(wire);
        memcpy(bytes, output, size);
        noise->sent(rig->endpoints[id], rig->now, stream, size);
        const bool whole = rig->meddle == NULL || rig->meddle(rig, wire, side, bytes, &size);
        wire->moved[side] += size;
        rig_arrive(rig, wire, 1 - side, bytes, size);
        free(bytes);
        if (!whole)
            rig_cut(rig, wire);
    }
}

static void rig_event(struct rig *rig, octo_node_id id, const struct octo_transport_event *event)
{
    int side;
    struct rig_wire *wire;
    switch (event->kind) {
    case OCTO_TRANSPORT_CONNECT:
        rig_connect(rig, id, event->stream, event->node);
        return;
    case OCTO_TRANSPORT_CLOSE:
        if (event->refusal != OCTO_REFUSAL_NONE) {
            rig->refused[id]++;
            rig->last_refusal[id] = *event;
        }
        wire = rig_wire_of(rig, id, event->stream, &side);
        if (wire != NULL) {
            wire->ends[side].stream = OCTO_STREAM_NONE;
            rig_cut(rig, wire);
        }
        return;
    case OCTO_TRANSPORT_WRITE:
        rig_write(rig, id, event->stream);
        return;
    case OCTO_TRANSPORT_UP:
        rig->up[id]++;
        return;
    case OCTO_TRANSPORT_DOWN:
        rig->down[id]++;
        return;
    case OCTO_TRANSPORT_MESSAGE:
        rig->received[id]++;
        if (rig->message != NULL)
            rig->message(rig, id, event);
        return;
    case OCTO_TRANSPORT_REFUSED:
        rig->refused[id]++;
        rig->last_refusal[id] = *event;
        return;
    case OCTO_TRANSPORT_RECEIVING:
        rig->receiving[id]++;
        return;
    }
    cr_assert(false, "an event of no kind");
}

/* All that can happen now. */
static inline void rig_settle(struct rig *rig)
{
    bool any = true;
    for (uint32_t rounds = 0; any; rounds++) {
        cr_assert(rounds < 10000, "it does not settle");
        any = false;
        for (octo_node_id id = 1; id <= rig->node_count; id++)
            any = (rig->endpoints[id] != NULL && rig_drain(rig, id)) || any;
    }
}

static inline octo_time_ns rig_deadline(const struct rig *rig)
{
    octo_time_ns first = OCTO_NEVER;
    for (octo_node_id id = 1; id <= rig->node_count; id++) {
        if (rig->endpoints[id] != NULL)
            first = octo_min_u64(first, noise->deadline(rig->endpoints[id]));
    }
    return first;
}

/* Time passes, and every deadline is kept. */
static inline void rig_pass(struct rig *rig, octo_time_ns time)
{
    const octo_time_ns end = rig->now + time;
    rig_settle(rig);
    while (rig_deadline(rig) <= end) {
        cr_assert(rig_deadline(rig) > rig->now, "a deadline that has passed");
        rig->now = rig_deadline(rig);
        rig_settle(rig);
    }
    rig->now = end;
    rig_settle(rig);
}

static inline struct rig *rig_cluster(uint32_t node_count, uint32_t message_bytes_max)
{
    struct rig *const rig = rig_make(node_count, message_bytes_max);
    for (octo_node_id id = 1; id <= node_count; id++)
        rig_start(rig, id);
    return rig;
}

/* A message of the kernel with an append request's header. */
static inline uint32_t rig_message(uint8_t *out, octo_node_id from, octo_node_id to,
                                   uint64_t number)
{
    const struct octo_message message = {.type = OCTO_MESSAGE_VOTE_RESPONSE,
                                         .from = from,
                                         .to = to,
                                         .term = number + 1,
                                         .vote_response = {.granted = 1}};
    return octo_message_encode(&message, RIG_CLUSTER, out, 128);
}

static inline enum octo_err rig_say(struct rig *rig, octo_node_id from, octo_node_id to,
                                    uint64_t number)
{
    uint8_t bytes[128];
    const uint32_t size = rig_message(bytes, from, to, number);
    return noise->send(rig->endpoints[from], rig->now, to, OCTO_LANE_KERNEL, bytes, size);
}

static inline void rig_all_up(const struct rig *rig)
{
    for (octo_node_id a = 1; a <= rig->node_count; a++) {
        for (octo_node_id b = 1; b <= rig->node_count; b++) {
            cr_assert_eq(noise->up(rig->endpoints[a], b, OCTO_LANE_KERNEL), a != b, "%u-%u", a, b);
            cr_assert_eq(noise->up(rig->endpoints[a], b, OCTO_LANE_BULK), a != b, "%u-%u", a, b);
        }
    }
}

#endif
