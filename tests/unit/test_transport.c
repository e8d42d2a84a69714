/* Endpoints between themselves: messages, and whatever can befall the bytes between them. */
#include "transport_rig.h"

#include <criterion/criterion.h>

#define MESSAGE_MAX 3000u

Test(transport, every_node_reaches_every_other)
{
    struct rig *const rig = rig_cluster(3, MESSAGE_MAX);
    rig_settle(rig);
    rig_all_up(rig);
    for (octo_node_id id = 1; id <= 3; id++) {
        cr_assert_eq(rig->up[id], 2);
        cr_assert_eq(rig_refusals(rig, id), 0);
        cr_assert_eq(rig_counts(rig, id)->handshakes, 8);
    }
    cr_assert_eq(rig->wires_made, 12);
    cr_assert_eq(rig_say(rig, 1, 2, 0), OCTO_ERR_OK);
    cr_assert_eq(rig_say(rig, 3, 2, 1), OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(rig->received[2], 2);
    for (octo_node_id to = 0; to < 20; to++) { /* nobody, itself, and who is not in the list */
        const enum octo_err wanted = to == 2 || to == 3 ? OCTO_ERR_OK : OCTO_ERR_RANGE;
        cr_assert_eq(noise->send(rig->endpoints[1], rig->now, to, OCTO_LANE_REQUEST,
                                 (const uint8_t *)"?", 1),
                     wanted, "n%u", to);
    }
    rig_pass(rig, 60 * OCTO_SECOND); /* a quiet cluster stays connected */
    rig_all_up(rig);
    cr_assert_eq(rig->wires_made, 12);
    rig_free(rig);
}

Test(transport, a_handshake_may_be_longer_than_any_message)
{
    struct rig *const rig = rig_cluster(3, 64);

    rig_settle(rig);
    rig_all_up(rig);
    cr_assert_eq(rig_say(rig, 1, 2, 0), OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(rig->received[2], 1);
    rig_free(rig);
}

/* These are the bytes that node 1 has written to a slow connection, the first that it uses. */
struct backlog {
    struct rig_wire *wire;
    uint8_t bytes[2 * MESSAGE_MAX];
    uint32_t size;
};

static bool hold_back(struct rig *rig, struct rig_wire *wire, int side, uint8_t *bytes,
                      uint32_t *size)
{
    struct backlog *const backlog = rig->context;

    if (backlog->wire == NULL)
        backlog->wire = wire;
    if (wire == backlog->wire && side == 0) {
        memcpy(backlog->bytes + backlog->size, bytes, *size);
        backlog->size += *size;
        *size = 0;
    }
    return true;
}

/* The message takes 10 s, which is more than the idle timeout, and PINGs wait behind it. */
Test(transport, a_slow_message_is_reported_and_keeps_its_connection)
{
    static const uint8_t message[MESSAGE_MAX];
    struct rig *const rig = rig_make(2, MESSAGE_MAX);
    struct backlog backlog = {.wire = NULL};

    for (octo_node_id id = 1; id <= 2; id++) {
        rig->configs[id].receiving_ns = 100 * OCTO_MS;
        rig_start(rig, id);
    }
    rig->piece = 7;
    rig_pass(rig, 2500 * OCTO_MS);
    cr_assert_eq(rig->receiving[2], 0, "short records are no backlog, even if they are split");
    rig->context = &backlog;
    rig->meddle = hold_back;
    cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, OCTO_LANE_REQUEST, message, 3000),
                 OCTO_ERR_OK);
    rig_settle(rig);
    for (uint32_t at = 0; rig->received[2] == 0; at += 30) {
        cr_assert_lt(at, backlog.size);
        rig_arrive(rig, backlog.wire, 1, backlog.bytes + at, 30);
        rig_pass(rig, 100 * OCTO_MS);
    }
    cr_assert_geq(rig->receiving[2], 99);
    cr_assert_eq(rig->down[1] + rig->down[2], 0);
    rig_free(rig);
}

/* ---- Lanes ----------------------------------------------------------------------------------- */

struct lanes {
    uint64_t sent[4], taken[4]; /* seeds: message n of a lane is drawn from n */
};

static uint32_t lane_message(uint64_t seed, enum octo_lane lane, uint32_t longest, uint8_t *out)
{
    uint64_t state = octo_mix(seed) + lane;
    uint32_t size = 1 + draw_below(&state, longest);
    if (draw_below(&state, 4) == 0)
        size = longest - draw_below(&state, 3);
    if (lane != OCTO_LANE_REQUEST)
        size = size < 64 ? 64 : size;
    draw_bytes(&state, out, size < 300 ? size : 300); /* enough to tell them apart */
    memset(out + (size < 300 ? size : 300), (int)(seed & 0xff), size - (size < 300 ? size : 300));
    if (lane != OCTO_LANE_REQUEST)
        (void)rig_message(out, 1, 2, seed);
    return size;
}

static void lane_check(struct rig *rig, octo_node_id at, const struct octo_transport_event *event)
{
    struct lanes *const lanes = rig->context;
    uint8_t *const wanted = malloc(rig->message_bytes_max);
    const uint32_t size =
        lane_message(lanes->taken[event->lane]++, event->lane, rig->message_bytes_max, wanted);
    cr_assert_eq(at, 2);
    cr_assert_eq(event->node, 1);
    cr_assert_eq(event->size, size);
    cr_assert_eq(memcmp(event->bytes, wanted, size), 0);
    free(wanted);
}

/* In each lane the same messages come in the same order, however long they are and however the
 * bytes are cut; what was not sent is said to be so. */
Test(transport, lanes_keep_messages_and_their_order)
{
    static const uint32_t longest[] = {64, 100, MESSAGE_MAX, 65518, 65519, 65520, 200000};
    static const uint32_t pieces[] = {0, 1, 7, 1460};
    for (uint32_t i = 0; i < sizeof longest / sizeof *longest; i++) {
        for (uint32_t j = 0; j < sizeof pieces / sizeof *pieces; j++) {
            struct lanes lanes = {{0}, {0}};
            struct rig *const rig = rig_cluster(2, longest[i]);
            uint8_t *const bytes = malloc(longest[i]);
            uint32_t full = 0;
            uint64_t state = i + 10 * j;
            rig->message = lane_check;
            rig->context = &lanes;
            rig->piece = pieces[j];
            rig_settle(rig);
            for (uint32_t k = 0; k < 60; k++) {
                const enum octo_lane lane = (enum octo_lane)(1 + draw_below(&state, 3));
                const uint32_t size = lane_message(lanes.sent[lane], lane, longest[i], bytes);
                const enum octo_err err =
                    noise->send(rig->endpoints[1], rig->now, 2, lane, bytes, size);
                lanes.sent[lane] += err == OCTO_ERR_OK;
                full += err == OCTO_ERR_FULL;
                cr_assert(err == OCTO_ERR_OK || err == OCTO_ERR_FULL);
                if (draw_below(&state, 4) == 0)
                    rig_settle(rig);
            }
            rig_settle(rig);
            cr_assert_eq(memcmp(lanes.sent, lanes.taken, sizeof lanes.sent), 0);
            cr_assert_eq(rig_refusals(rig, 2), 0);
            cr_assert_eq(rig_counts(rig, 1)->messages_dropped, full);
            free(bytes);
            rig_free(rig);
        }
    }
}

struct order {
    enum octo_lane lanes[8];
    uint32_t count;
};

static void order_note(struct rig *rig, octo_node_id at, const struct octo_transport_event *event)
{
    struct order *const order = rig->context;
    (void)at;
    order->lanes[order->count++] = event->lane;
}

/* A heartbeat passes a long request that was there before it, and waits for no bulk at all. */
Test(transport, a_heartbeat_does_not_wait_for_a_long_request)
{
    struct order order = {.count = 0};
    struct rig *const rig = rig_cluster(2, 1u << 20);
    uint8_t *const bytes = calloc(1, 1u << 20);
    rig->message = order_note;
    rig->context = &order;
    rig_settle(rig);
    cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, OCTO_LANE_REQUEST, bytes, 1u << 20),
                 OCTO_ERR_OK);
    cr_assert_eq(rig_say(rig, 1, 2, 0), OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(order.count, 2);
    cr_assert_eq(order.lanes[0], OCTO_LANE_KERNEL);
    cr_assert_eq(order.lanes[1], OCTO_LANE_REQUEST);
    free(bytes);
    rig_free(rig);
}

Test(transport, a_new_key_after_many_records)
{
    struct rig *const rig = rig_cluster(2, 64);
    uint8_t bytes[64] = {0};
    rig_settle(rig);
    for (uint32_t i = 0; i < 2 * 65536 + 10; i++) {
        cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, OCTO_LANE_REQUEST, bytes, 1),
                     OCTO_ERR_OK);
        rig_settle(rig);
    }
    cr_assert_eq(rig->received[2], 2 * 65536 + 10);
    cr_assert_eq(rig->wires_made, 4);
    rig_free(rig);
}

/* ---- What befalls bytes ---------------------------------------------------------------------- */

struct injection {
    const struct rig_wire *wire; /* the next one that node 1 dials, once there is one */
    int side;                    /* whose bytes */
    uint64_t at;                 /* position in what the side sends */
    uint8_t flip;                /* 0: cut the wire there instead */
    bool affected;
};

static bool corrupt_byte(struct rig *rig, struct rig_wire *wire, int side, uint8_t *bytes,
                         uint32_t *size)
{
    struct injection *const injection = rig->context;
    if (injection->wire == NULL && wire->ends[0].node == 1)
        injection->wire = wire;
    if (injection->affected || wire != injection->wire || side != injection->side ||
        injection->at < wire->moved[side] || injection->at >= wire->moved[side] + *size)
        return true;
    injection->affected = true;
    if (injection->flip != 0) {
        bytes[injection->at - wire->moved[side]] ^= injection->flip;
        return true;
    }
    *size = (uint32_t)(injection->at - wire->moved[side]);
    return false;
}

/* Node 1 dials node 2 anew. */
static void dial_again(struct rig *rig)
{
    int side;
    struct rig_wire *const wire = rig_wire_of(rig, 1, 0, &side);
    cr_assert_eq(wire->ends[1].node, 2);
    rig_cut(rig, wire);
    rig_settle(rig);
}

/* One byte is changed, or the connection cut, at one place of a connection's life. Returns false if
 * it ended before. */
static bool affected(struct rig *rig, int side, uint64_t at, uint8_t flip)
{
    struct injection injection = {.side = side, .at = at, .flip = flip};
    const uint64_t refusals = rig_refusals(rig, 1) + rig_refusals(rig, 2);
    rig->meddle = corrupt_byte;
    rig->context = &injection;
    dial_again(rig);
    for (uint64_t i = 0; i < 3; i++) {
        (void)rig_say(rig, 1, 2, i);
        rig_settle(rig);
    }
    rig->meddle = NULL;
    rig_pass(rig, 10 * OCTO_SECOND);
    rig_all_up(rig);
    if (injection.affected && flip != 0)
        cr_assert_gt(rig_refusals(rig, 1) + rig_refusals(rig, 2), refusals);
    const uint32_t before = rig->received[2];
    cr_assert_eq(rig_say(rig, 1, 2, 9), OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(rig->received[2], before + 1);
    return injection.affected;
}

/* Only what node 1 said. */
static void in_order(struct rig *rig, octo_node_id at, const struct octo_transport_event *event)
{
    struct octo_message message;
    (void)rig;
    cr_assert_eq(at, 2);
    cr_assert_eq(octo_message_decode(event->bytes, event->size, RIG_CLUSTER, &message),
                 OCTO_ERR_OK);
}

/* At every place: nothing wrong is ever delivered, the nodes connect anew, and the third one
 * notices nothing. */
Test(transport, every_byte_altered_or_cut)
{
    static const uint8_t flips[] = {0, 1, 0x80};
    struct rig *const rig = rig_cluster(3, MESSAGE_MAX);
    rig->message = in_order;
    rig_settle(rig);
    for (uint32_t i = 0; i < sizeof flips; i++) {
        for (int side = 0; side < 2; side++) {
            uint64_t at = 0;
            while (affected(rig, side, at, flips[i]))
                at++;
            cr_assert_eq(at, side == 0 ? 42 + 90 + 3 * 60 : 98 + 43, "%llu",
                         (unsigned long long)at);
        }
    }
    cr_assert_eq(rig->down[3], 0);
    cr_assert_eq(rig_refusals(rig, 3), 0);
    cr_assert_eq(rig_counts(rig, 3)->handshakes, 8);
    rig_free(rig);
}

/* Whole records again, or in another order. */
static bool repeat_record(struct rig *rig, struct rig_wire *wire, int side, uint8_t *bytes,
                          uint32_t *size)
{
    uint32_t *const at = rig->context;
    if (*at == UINT32_MAX || wire != &rig->wires[0] || side != 0 || (*at)-- != 0)
        return true;
    memcpy(bytes + *size, bytes, *size);
    *size *= 2;
    return true;
}

Test(transport, a_repeated_record_is_refused)
{
    for (uint32_t i = 0; i < 6; i++) {
        uint32_t at = i;
        struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
        rig->meddle = repeat_record;
        rig->context = &at;
        for (uint64_t j = 0; j < 4; j++) {
            rig_settle(rig);
            (void)rig_say(rig, 1, 2, j);
        }
        rig_pass(rig, OCTO_SECOND);
        cr_assert_eq(at, UINT32_MAX, "%u", i);
        cr_assert_eq(rig_refusals(rig, 2), 1, "%u: %llu", i,
                     (unsigned long long)rig_refusals(rig, 2));
        cr_assert_leq(rig->received[2], 4);
        rig_all_up(rig);
        rig_free(rig);
    }
}

/* ---- Time ------------------------------------------------------------------------------------ */

static bool swallow(struct rig *rig, struct rig_wire *wire, int side, uint8_t *bytes,
                    uint32_t *size)
{
    const bool *const silent = rig->context;
    (void)wire, (void)side, (void)bytes;
    if (*silent)
        *size = 0;
    return true;
}

/* No byte arrives any more, and no connection ends: after the silence that is allowed each side
 * knows, and connects anew once it can. */
Test(transport, a_silent_connection_is_given_up)
{
    bool silent = false;
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    rig->meddle = swallow;
    rig->context = &silent;
    rig_pass(rig, 10 * OCTO_SECOND);
    silent = true;
    rig_pass(rig, 2 * OCTO_SECOND);
    cr_assert_eq(rig->down[1], 0);
    rig_pass(rig, 3 * OCTO_SECOND);
    cr_assert_eq(rig->down[1], 1);
    cr_assert_eq(rig_say(rig, 1, 2, 0), OCTO_ERR_NOT_READY);
    silent = false;
    rig_pass(rig, 20 * OCTO_SECOND);
    rig_all_up(rig);
    cr_assert_eq(rig->up[1], 2);
    rig_free(rig);
}

/* A process that was stopped for a minute breaks no connection when it goes on. */
Test(transport, a_sleep_is_no_silence)
{
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    rig_pass(rig, 10 * OCTO_SECOND);
    rig->now += 60 * OCTO_SECOND;
    rig_settle(rig);
    rig_pass(rig, 10 * OCTO_SECOND);
    rig_all_up(rig);
    cr_assert_eq(rig->wires_made, 4);
    rig_free(rig);
}

/* A node that cannot be reached is called again, ever less often, up to once a second. */
Test(transport, calls_again_at_a_pace)
{
    struct rig *const rig = rig_cluster(2, MESSAGE_MAX);
    rig_settle(rig);
    rig->unreachable[2] = true;
    for (uint32_t i = 0; i < RIG_WIRES; i++)
        rig_cut(rig, &rig->wires[i]);
    rig_settle(rig);
    cr_assert_eq(rig->down[1], 1);
    rig_pass(rig, 60 * OCTO_SECOND);
    rig->unreachable[2] = false;
    rig_pass(rig, OCTO_SECOND);
    rig_all_up(rig);
    rig_free(rig);
}

/* ---- Limits ---------------------------------------------------------------------------------- */

Test(transport, configurations_that_cannot_be)
{
    struct rig *const rig = rig_make(3, MESSAGE_MAX);
    const struct octo_transport_config good = rig->configs[1];
    struct octo_transport_peer peers[3];
    uint8_t *const block = aligned_alloc(64, octo_align_up(noise->bytes(&good), 64));
    struct octo_endpoint *endpoint;
    for (uint32_t i = 0; i < 12; i++) {
        struct octo_transport_config bad = good;
        enum octo_err wanted = OCTO_ERR_RANGE;
        memcpy(peers, good.peers, sizeof peers);
        bad.peers = peers;
        switch (i) {
        case 0:
            bad.cluster_id = 0;
            break;
        case 1:
            bad.node_id = 0;
            break;
        case 2:
            bad.node_id = 16;
            break;
        case 3:
            bad.message_bytes_max = 63;
            break;
        case 4:
            bad.message_bytes_max = (1u << 30) + 1;
            break;
        case 5:
            bad.queue_bytes = MESSAGE_MAX;
            break;
        case 6:
            peers[2].node_id = 0;
            break;
        case 7:
            peers[2] = peers[1];
            break;
        case 8:
            memset(peers[2].key, 0, OCTO_KEY_BYTES);
            break;
        case 9:
            bad.peer_count = OCTO_TRANSPORT_PEERS_MAX + 1;
            break;
        case 10:
            bad.secret[5] ^= 1;
            wanted = OCTO_ERR_IDENTITY;
            break;
        case 11:
            bad.node_id = 2;
            wanted = OCTO_ERR_IDENTITY;
            break;
        }
        cr_assert_eq(noise->bytes(&bad) == 0, wanted == OCTO_ERR_RANGE, "%u", i);
        cr_assert_eq(noise->init(block, noise->bytes(&good), &bad, 0, &endpoint), wanted, "%u", i);
    }
    cr_assert_eq(noise->init(block, noise->bytes(&good) - 1, &good, 0, &endpoint), OCTO_ERR_FULL);
    cr_assert_eq(noise->init(block, noise->bytes(&good), &good, 0, &endpoint), OCTO_ERR_OK);
    free(block);
    rig_free(rig);
}

/* Nodes with other limits agree on the shorter message. */
Test(transport, a_message_that_the_other_node_does_not_take)
{
    struct rig *const rig = rig_make(2, MESSAGE_MAX);
    uint8_t bytes[MESSAGE_MAX] = {0};
    rig->configs[2].message_bytes_max = 1000;
    rig_start(rig, 1);
    rig_start(rig, 2);
    rig_settle(rig);
    cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, OCTO_LANE_REQUEST, bytes, 1001),
                 OCTO_ERR_RANGE);
    cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, OCTO_LANE_REQUEST, bytes, 1000),
                 OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(rig->received[2], 1);
    rig_free(rig);
}

/* ---- Lanes that not every node has ----------------------------------------------------------- */

#define LANE_RPC  (1u << OCTO_LANE_RPC)
#define LANE_SHIP (1u << OCTO_LANE_SHIP)

static enum octo_err lane_say(struct rig *rig, octo_node_id from, octo_node_id to,
                              enum octo_lane lane)
{
    return noise->send(rig->endpoints[from], rig->now, to, lane, (const uint8_t *)"!", 1);
}

/* They go between those who want them. Whoever does not, as a node of an earlier release, is never
 * called for them, and keeps its other connections. */
Test(transport, wanted_lanes_go_where_both_nodes_want_them)
{
    static const uint32_t wants[] = {0, LANE_RPC | LANE_SHIP, LANE_RPC, 0};
    struct order order = {.count = 0};
    struct rig *const rig = rig_make(3, MESSAGE_MAX);
    for (octo_node_id id = 1; id <= 3; id++) {
        rig->configs[id].lanes = wants[id];
        rig_start(rig, id);
    }
    rig_pass(rig, 60 * OCTO_SECOND);
    rig_all_up(rig);
    cr_assert_eq(rig->wires_made, 12 + 2);
    for (octo_node_id id = 1; id <= 3; id++)
        cr_assert_eq(rig_refusals(rig, id), 0);
    cr_assert_eq(rig->up[1], 2 + 1);
    cr_assert_eq(rig->up[3], 2);
    rig->message = order_note;
    rig->context = &order;
    cr_assert_eq(lane_say(rig, 1, 2, OCTO_LANE_RPC), OCTO_ERR_OK);
    cr_assert_eq(lane_say(rig, 2, 1, OCTO_LANE_RPC), OCTO_ERR_OK);
    cr_assert_eq(lane_say(rig, 1, 3, OCTO_LANE_RPC), OCTO_ERR_NOT_READY);
    cr_assert_eq(lane_say(rig, 1, 2, OCTO_LANE_SHIP), OCTO_ERR_NOT_READY);
    cr_assert_eq(lane_say(rig, 2, 1, OCTO_LANE_SHIP), OCTO_ERR_RANGE);
    cr_assert_eq(lane_say(rig, 3, 1, OCTO_LANE_RPC), OCTO_ERR_RANGE);
    cr_assert_eq(lane_say(rig, 1, 2, (enum octo_lane)OCTO_LANE_COUNT), OCTO_ERR_RANGE);
    rig_settle(rig);
    cr_assert_eq(order.count, 2);
    cr_assert_eq(order.lanes[0], OCTO_LANE_RPC);
    rig_free(rig);
}

static enum octo_err chunk_say(struct rig *rig, octo_node_id from, octo_node_id to)
{
    const struct octo_message chunk = {
        .type = OCTO_MESSAGE_CHUNK_REQUEST,
        .from = from,
        .to = to,
        .term = 1,
        .chunk_request = {.index = 1, .snapshot_term = 1, .content = 1, .file_bytes = 1}};
    uint8_t bytes[128];
    const uint32_t size = octo_message_encode(&chunk, 1, bytes, sizeof bytes);
    return octo_transport_send(noise, rig->endpoints[1], rig->now, octo_slot(to), bytes, size);
}

/* Whether it was there shows by what it overtakes: each lane keeps its order. */
Test(transport, chunks_go_by_the_shipping_lane_while_it_has_space)
{
    struct order order = {.count = 0};
    struct rig *const rig = rig_make(3, MESSAGE_MAX);
    static const uint8_t filling[MESSAGE_MAX];
    rig->configs[1].lanes = rig->configs[2].lanes = LANE_SHIP;
    for (octo_node_id id = 1; id <= 3; id++)
        rig_start(rig, id);
    rig_pass(rig, 60 * OCTO_SECOND);
    rig->message = order_note;
    rig->context = &order;
    cr_assert_eq(lane_say(rig, 1, 2, OCTO_LANE_SHIP), OCTO_ERR_OK);
    cr_assert_eq(chunk_say(rig, 16, 17), OCTO_ERR_OK);
    cr_assert_eq(lane_say(rig, 1, 2, OCTO_LANE_SHIP), OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(order.count, 3);
    cr_assert(order.lanes[0] == OCTO_LANE_SHIP && order.lanes[1] == OCTO_LANE_BULK &&
              order.lanes[2] == OCTO_LANE_SHIP);

    cr_assert_eq(chunk_say(rig, 1, 3), OCTO_ERR_OK, "node 3 has no such lane");
    cr_assert_eq(chunk_say(rig, 3, 2), OCTO_ERR_OK);
    rig_settle(rig);
    cr_assert_eq(order.count, 4);
    cr_assert_eq(rig_counts(rig, 2)->refusals[OCTO_REFUSAL_SENDER], 1);

    for (uint32_t size = MESSAGE_MAX; size > 0; size /= 2) {
        while (noise->send(rig->endpoints[1], rig->now, 2, OCTO_LANE_SHIP, filling, size) ==
               OCTO_ERR_OK)
            continue;
    }
    cr_assert_eq(chunk_say(rig, 1, 2), OCTO_ERR_OK, "shipments keep no follower from catching up");
    rig_free(rig);
}

/* A node comes back without the lane, as after a step back to an earlier release, and then with it.
 */
Test(transport, a_wanted_lane_comes_and_goes_with_the_node)
{
    struct rig *const rig = rig_make(2, MESSAGE_MAX);
    rig->configs[1].lanes = rig->configs[2].lanes = LANE_RPC | LANE_SHIP;
    rig_start(rig, 1);
    rig_start(rig, 2);
    rig_pass(rig, OCTO_SECOND);
    cr_assert_eq(rig->wires_made, 8);
    for (uint32_t round = 0; round < 4; round++) {
        const bool has = round % 2 == 1;
        for (uint32_t i = 0; i < RIG_WIRES; i++) { /* the process is gone */
            if (!rig->wires[i].open)
                continue;
            const int there = rig->wires[i].ends[0].node == 1 ? 0 : 1;
            rig->wires[i].open = false;
            noise->closed(rig->endpoints[1], rig->now, rig->wires[i].ends[there].stream);
        }
        const uint32_t made = rig->wires_made;
        rig->configs[2].lanes = has ? LANE_RPC | LANE_SHIP : 0;
        rig_start(rig, 2);
        rig_pass(rig, 30 * OCTO_SECOND);
        rig_all_up(rig);
        for (enum octo_lane lane = OCTO_LANE_RPC; lane <= OCTO_LANE_SHIP; lane++)
            cr_assert_eq(lane_say(rig, 1, 2, lane), has ? OCTO_ERR_OK : OCTO_ERR_NOT_READY);
        cr_assert_leq(rig->wires_made - made, has ? 8 : 4 + 2); /* not again and again */
    }
    cr_assert_eq(rig->up[1] - rig->down[1], 3);
    rig_free(rig);
}

/* Much data on its way does not delay a heartbeat. */
Test(transport, a_heartbeat_does_not_wait_for_shipped_data)
{
    struct order order = {.count = 0};
    struct rig *const rig = rig_make(2, 1u << 20);
    uint8_t *const bytes = calloc(1, 1u << 20);
    rig->configs[1].lanes = rig->configs[2].lanes = LANE_RPC | LANE_SHIP;
    rig_start(rig, 1);
    rig_start(rig, 2);
    rig_settle(rig);
    rig->message = order_note;
    rig->context = &order;
    cr_assert_eq(rig_say(rig, 1, 2, 0), OCTO_ERR_OK);
    for (enum octo_lane lane = OCTO_LANE_RPC; lane <= OCTO_LANE_SHIP; lane++) {
        int side;
        const octo_stream stream = (octo_stream)(lane - OCTO_LANE_BULK + 1);
        const struct rig_wire *const wire = rig_wire_of(rig, 1, stream, &side);
        const uint64_t moved = wire->moved[0];
        cr_assert_eq(noise->send(rig->endpoints[1], rig->now, 2, lane, bytes, 1u << 20),
                     OCTO_ERR_OK);
        rig_settle(rig);
        cr_assert_gt(wire->moved[0], moved + (1u << 20), "it has a connection of its own");
    }
    cr_assert_eq(order.count, 3);
    free(bytes);
    rig_free(rig);
}
