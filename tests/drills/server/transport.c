/* Peers that break the rules of docs/kernel/transport.md get the documented refusals, at the
 * documented times. */
#include "server/transport/transport.h"
#include "tests/drills/server/bench.h"

#include <stdio.h>

#define INCARNATION 0x123456u
#define FLOOD_MOST  32u

static const char *key_field(const uint8_t *secret, char field[8 + OCTO_KEY_TEXT_BYTES])
{
    uint8_t key[OCTO_KEY_BYTES];

    octo_key_public(secret, key);
    memcpy(field, " key=", sizeof " key=");
    octo_key_text(OCTO_KEY_PUBLIC, key, field + strlen(field));
    return field;
}

static bool hears(struct wire *wire, uint8_t type)
{
    uint8_t text[RECORD_BYTES];

    return hear(wire, text) == 1 && text[0] == type && wire->in_size == 0;
}

/* The wire closes exactly when this much time has passed. */
static void times_out(struct bench *bench, const struct wire *wire, octo_time_ns span)
{
    bench_pass(bench, span - 1);
    EXPECT(wire->open);
    bench_pass(bench, 1);
    EXPECT(!wire->open);
}

static struct wire *peer_enters(struct bench *bench, uint32_t host, const struct hello *hello)
{
    struct wire *const wire = peer_dials(bench, host, hello);
    const uint32_t last = welcome_hear(bench, wire, 1);

    EXPECT((last & 0xff) == (1u << OCTO_LANE_RPC | 1) && last >> 8 != 0);
    return wire;
}

/* ---- The server as the responder ------------------------------------------------------------- */

static void first_is_wrong(struct bench *bench)
{
    static const struct {
        uint32_t size, at, zeros; /* The record has this size, and these bytes are cleared. */
        enum octo_refusal refusal;
    } cases[] = {{39, 0, 0, OCTO_REFUSAL_GREETING},   {40, 6, 1, OCTO_REFUSAL_GREETING},
                 {127, 0, 0, OCTO_REFUSAL_GREETING},  {126, 0, 0, OCTO_REFUSAL_MALFORMED},
                 {40, 8, 32, OCTO_REFUSAL_MALFORMED}, {40, 0, 0, OCTO_REFUSAL_VERSION}};

    bench_start(bench);
    for (uint32_t i = 0; i < LENGTH(cases); i++) {
        struct wire *const wire = wire_accept(bench, 9);
        const bool later = cases[i].refusal == OCTO_REFUSAL_VERSION;
        uint8_t body[RECORD_BYTES] = "octonet\1\x09";
        memset(body + cases[i].at, 0, cases[i].zeros);
        body[7] += later;
        record_send(bench, wire, body, cases[i].size);
        bench_refused(bench, wire, cases[i].refusal, 0, later ? " says=2" : "");
        EXPECT(wire->in_size == 0);
    }
    const struct wire *const silent = wire_accept(bench, 9);
    times_out(bench, silent, HANDSHAKE_NS);
    bench_refused(bench, silent, OCTO_REFUSAL_SLOW, 0, "");
    EXPECT(bench_saw(bench, "warning disk-hangs operations="));
}

static void third_is_wrong(struct bench *bench)
{
    enum { ALTERED, SHORT, LONG, STRANGER, OWN_KEY, SIZE, NUMBER, LANE, CLUSTER, FROM, TO, COUNT };

    bench_start(bench);
    for (uint32_t how = drill_draw(bench->drill, 2); how < COUNT; how += 2) {
        struct wire *const wire = wire_accept(bench, 9);
        const octo_node_id owner = how == STRANGER  ? bench->third
                                   : how == OWN_KEY ? bench->self
                                                    : bench->peer;
        struct hello hello = hello_of(bench, how == NUMBER ? 4 : how == LANE ? 3 : 0, INCARNATION);
        uint8_t body[RECORD_BYTES] = {0};
        char detail[8 + OCTO_KEY_TEXT_BYTES];
        hello.cluster = how == CLUSTER ? 6 : hello.cluster;
        hello.from = how == FROM ? bench->third : hello.from;
        hello.to = how == TO ? bench->third : hello.to;
        record_send(bench, wire, body, speak_first(bench, wire, bench->secrets[owner - 1], body));
        const uint32_t size = speak_third(bench, wire, &hello, HELLO_BYTES + (how == SIZE), body);
        body[drill_draw(bench->drill, size)] ^= how == ALTERED;
        record_send(bench, wire, body, how == SHORT ? 63 : how == LONG ? 127 : size);
        (void)snprintf(detail, sizeof detail, " says=%u", how == CLUSTER ? 6 : hello.from);
        if (how <= LONG)
            bench_refused(bench, wire, how == LONG ? OCTO_REFUSAL_OVERSIZED : OCTO_REFUSAL_ALTERED,
                          0, "");
        else if (how <= OWN_KEY)
            bench_refused(bench, wire, OCTO_REFUSAL_STRANGER, 0, key_field(wire->s, detail));
        else if (how <= LANE)
            bench_refused(bench, wire, OCTO_REFUSAL_MALFORMED, owner, "");
        else
            bench_refused(bench, wire,
                          how == CLUSTER ? OCTO_REFUSAL_CLUSTER : OCTO_REFUSAL_IDENTITY, owner,
                          detail);
        if (how >= CLUSTER)
            EXPECT(welcome_hear(bench, wire, how == CLUSTER ? 2 : 3) == 0);
        EXPECT(wire->in_size == 0);
    }
}

/* Only a limited number of connections may be unauthenticated. */
static void flood(struct bench *bench)
{
    const struct hello hello = hello_of(bench, 0, INCARNATION);
    struct wire *wires[FLOOD_MOST + 3];
    uint32_t oldest = 2; /* The first two come from another address than the rest. */

    bench_start(bench);
    const struct wire *const member = peer_enters(bench, 9, &hello);
    for (uint32_t i = 0; i < LENGTH(wires); i++) {
        bench_pass(bench, OCTO_MS);
        wires[i] = wire_accept(bench, i < 2 ? 8 : 9);
        if (i >= FLOOD_MOST)
            bench_refused(bench, wires[oldest++], OCTO_REFUSAL_FLOOD, 0, "");
    }
    EXPECT(member->open);
}

/* A message arrives in pieces, and the end of an earlier connection leaves nothing of its own. */
static void message_arrives(struct bench *bench, struct wire *wire)
{
    const uint32_t size = 2 + drill_draw(bench->drill, 900), first = drill_draw(bench->drill, size);
    uint8_t text[RECORD_BYTES];

    drill_draw_bytes(bench->drill, text, size);
    if (first > 0)
        say(bench, wire, OCTO_LANE_RPC | TYPE_MORE, text, first);
    say(bench, wire, TYPE_PING, NULL, 0);
    EXPECT(hears(wire, TYPE_PONG));
    say(bench, wire, OCTO_LANE_RPC, text + first, size - first);
    EXPECT(bench_saw(bench, "lane %d from %u has %u.", OCTO_LANE_RPC, bench->peer, size));
    EXPECT(memcmp(bench->message, text, size) == 0);
}

static void record_is_wrong(struct bench *bench)
{
    enum { ALTERED, SHORT, PONG, LANE, NO_LANE, EMPTY, RECORD, MESSAGE, CUT, COUNT };
    static const uint8_t types[COUNT] = {[PONG] = TYPE_PONG, OCTO_LANE_BULK, OCTO_LANE_COUNT};
    static const uint8_t text[RECORD_BYTES - 32], longest[2] = {0xff, 0xff};
    const struct hello hello = hello_of(bench, 2, INCARNATION);

    bench_start(bench);
    for (uint32_t how = drill_draw(bench->drill, 2); how < COUNT; how += 2) {
        struct wire *const wire = peer_enters(bench, bench->peer, &hello);
        uint8_t body[RECORD_BYTES];
        message_arrives(bench, wire);
        EXPECT(bench_keeps(bench, wire->sending.key));
        say(bench, wire, OCTO_LANE_RPC | TYPE_MORE, text, 3);
        const uint32_t size =
            speak_sealed(wire, types[how] != 0 ? types[how] : OCTO_LANE_RPC | TYPE_MORE, text,
                         how != EMPTY, body);
        body[drill_draw(bench->drill, size)] ^= how == ALTERED;
        if (how == RECORD || how == CUT)
            wire_write(bench, wire, longest, how == CUT ? 1 : 2);
        else
            record_send(bench, wire, body, how == SHORT ? 16 : size);
        for (uint32_t i = 0; how == MESSAGE && wire->open && i < 100; i++)
            say(bench, wire, OCTO_LANE_RPC | TYPE_MORE, text, sizeof text);
        if (how == CUT) {
            wire_break(bench, wire);
            bench->refusals[OCTO_REFUSAL_TRUNCATED]++;
        } else {
            bench_refused(bench, wire,
                          how <= SHORT   ? OCTO_REFUSAL_ALTERED
                          : how <= EMPTY ? OCTO_REFUSAL_MALFORMED
                                         : OCTO_REFUSAL_OVERSIZED,
                          bench->peer, "");
        }
        EXPECT(!bench_keeps(bench, wire->sending.key) && !bench_keeps(bench, wire->receiving.key));
    }
}

/* A kernel message must name the nodes of its connection. Its progress is confirmed. */
static void sender_is_wrong(struct bench *bench)
{
    const uint8_t bulk = (uint8_t)drill_draw(bench->drill, 2);
    const uint8_t lane = bulk ? OCTO_LANE_BULK : OCTO_LANE_KERNEL;
    const struct hello hello = hello_of(bench, bulk, INCARNATION);
    uint8_t text[RECORD_BYTES];

    bench_start(bench);
    struct wire *const wire = peer_enters(bench, bench->peer, &hello);
    for (uint32_t how = 0; how < 4; how++) {
        const struct octo_message message = {.type = OCTO_MESSAGE_VOTE_RESPONSE,
                                             .from = how == 0 ? bench->third : bench->peer,
                                             .to = how == 1 ? bench->third : bench->self,
                                             .term = 1};
        const uint32_t size = octo_message_encode(&message, hello.cluster, text, sizeof text);
        say(bench, wire, lane | TYPE_MORE, text, 1);
        bench_pass(bench, 100 * OCTO_MS - 1); /* The heartbeat interval ends after this. */
        say(bench, wire, lane | TYPE_MORE, text + 1, 1);
        EXPECT(wire->in_size == 0);
        bench_pass(bench, 1);
        say(bench, wire, lane | TYPE_MORE, text + 2, 1);
        EXPECT(hears(wire, TYPE_PONG));
        say(bench, wire, lane, text + 3, how == 2 ? 1 : size - 3);
        if (how < 3)
            bench_refused(bench, wire, OCTO_REFUSAL_SENDER, bench->peer, "");
    }
    times_out(bench, wire, bulk ? 4 * SILENCE_NS : SILENCE_NS);
    bench_refused(bench, wire, OCTO_REFUSAL_SILENT, bench->peer, "");
}

/* ---- Duplicates ------------------------------------------------------------------------------ */

/* The holder is asked for a sign of life, and the newcomer is turned away. */
static void put_off(struct bench *bench, struct wire *holder, uint32_t host,
                    const struct hello *hello)
{
    EXPECT(welcome_hear(bench, peer_dials(bench, host, hello), 3) == 1);
    EXPECT(hears(holder, TYPE_PONG));
}

static void duplicates(struct bench *bench)
{
    const bool at_home = drill_draw(bench->drill, 2) == 0;
    const uint32_t differs = drill_draw(bench->drill, 3), host = differs == 0 ? 9 : bench->peer;
    const struct hello first = hello_of(bench, 0, INCARNATION);
    struct hello copy = hello_of(bench, 0, INCARNATION + 1);

    copy.port = differs == 1 ? BENCH_PORT + 1 : BENCH_PORT;
    copy.host = differs == 2 ? 2 : first.host;
    bench_start(bench);
    struct wire *const home = at_home ? peer_comes_up(bench, INCARNATION << 8) : NULL;
    struct wire *holder = peer_enters(bench, bench->peer, &first);
    put_off(bench, holder, host, &copy);
    bench_pass(bench, SILENCE_NS / 4);
    say(bench, holder, TYPE_PING, NULL, 0);
    EXPECT(hears(holder, TYPE_PONG));
    for (uint32_t i = 0; i < 2; i++) /* The second one is not logged. */
        EXPECT(welcome_hear(bench, peer_dials(bench, host, &copy), 3) == 2);
    EXPECT(bench_saw(bench, "error node-duplicate node=%u address=10.0.0.%u:%u serving=%s why=",
                     bench->peer, host, copy.port, bench->nodes[bench->peer - 1].address));
    bench->refusals[OCTO_REFUSAL_IDENTITY] += 2;

    /* A new holder begins with a clean record, and gives way once it has missed two PINGs. */
    wire_break(bench, holder);
    holder = peer_enters(bench, bench->peer, &first);
    put_off(bench, holder, host, &copy);
    bench_pass(bench, SILENCE_NS / 2);
    put_off(bench, holder, host, &copy);
    bench_pass(bench, 1);
    const struct wire *const winner = peer_enters(bench, host, &copy);
    EXPECT(!holder->open);

    /* The process at the listed address wins at once, and so does a restart. */
    copy.incarnation++;
    (void)peer_enters(bench, at_home ? bench->peer : host, at_home ? &first : &copy);
    EXPECT(!winner->open && (home == NULL || home->open));
}

/* A refusal is logged even if its verdict cannot be written, and the holder has left by then. */
static void verdict_is_stuck(struct bench *bench)
{
    const struct hello first = hello_of(bench, 0, INCARNATION);
    const struct hello copy = hello_of(bench, 0, INCARNATION + 1);
    uint8_t body[RECORD_BYTES];

    bench_start(bench);
    struct wire *const holder = peer_enters(bench, bench->peer, &first);
    put_off(bench, holder, 9, &copy);
    bench_pass(bench, SILENCE_NS / 4);
    say(bench, holder, TYPE_PING, NULL, 0);
    struct wire *const wire = wire_accept(bench, 9);
    record_send(bench, wire, body, speak_first(bench, wire, bench->secrets[bench->peer - 1], body));
    wire->stalled = true;
    record_send(bench, wire, body, speak_third(bench, wire, &copy, HELLO_BYTES, body));
    say(bench, wire, TYPE_PING, NULL, 0);
    wire_break(bench, holder);
    times_out(bench, wire, HANDSHAKE_NS);
    EXPECT(bench_saw(bench, "error node-duplicate node=%u address=10.0.0.9:%u serving=unknown ",
                     bench->peer, BENCH_PORT));
    bench->refusals[OCTO_REFUSAL_IDENTITY]++;
}

/* ---- The server as the initiator ------------------------------------------------------------- */

static void answer_is_wrong(struct bench *bench)
{
    enum { KEY, SECOND, CLOSED, WELCOME, UNKNOWN, CLUSTER, IDENTITY, UNTESTED, ALIVE, COUNT };
    static const uint32_t verdicts[COUNT] = {[WELCOME] = 1, 4, 2, 3, 3, 3};
    static const enum octo_refusal refusals[] = {
        OCTO_REFUSAL_WRONG_KEY, OCTO_REFUSAL_ALTERED, OCTO_REFUSAL_UNWELCOME, OCTO_REFUSAL_ALTERED,
        OCTO_REFUSAL_MALFORMED, OCTO_REFUSAL_CLUSTER, OCTO_REFUSAL_IDENTITY};
    octo_time_ns pause = 0;

    bench_start(bench);
    struct wire *const first = peer_comes_up(bench, INCARNATION << 8);
    for (uint32_t how = drill_draw(bench->drill, 2); how < COUNT;
         how += 1 + drill_draw(bench->drill, 2)) {
        uint8_t body[RECORD_BYTES];
        char detail[8 + OCTO_KEY_TEXT_BYTES];
        struct wire *const wire =
            how <= SECOND ? wire_dialled(bench, bench->peer) : peer_answers(bench, 1);
        (void)snprintf(detail, sizeof detail, " says=%u", how == CLUSTER ? 77 : bench->peer);
        if (how <= SECOND) {
            const octo_node_id owner = how == KEY ? bench->third : bench->peer;
            const uint32_t size = speak_second(bench, wire, bench->secrets[owner - 1], body);
            body[drill_draw(bench->drill, size)] ^= how == SECOND;
            record_send(bench, wire, body, size);
            EXPECT(wire->in_size == 0); /* It has not revealed itself. */
        } else if (how == CLOSED) {
            wire_break(bench, wire);
        } else {
            wire->sending.nonce += how == WELCOME;
            welcome_say(bench, wire, verdicts[how], how >= UNTESTED ? how - IDENTITY : 0);
        }
        if (how < UNTESTED)
            bench_refused(bench, wire, refusals[how], bench->peer,
                          how == KEY       ? key_field(wire->s, detail)
                          : how >= CLUSTER ? detail
                                           : "");
        if (how == ALIVE)
            EXPECT(bench_saw(
                bench, "error node-duplicate node=%u address=%s peer=%u peer_address=%s",
                bench->self, bench->nodes[bench->self - 1].address, bench->peer, wire->address));
        bench->refusals[OCTO_REFUSAL_IDENTITY] += how == ALIVE;
        if (pause > 0) {
            bench_pass(bench, pause - 1);
            EXPECT(wire_dialled(bench, bench->peer) == NULL);
            bench_pass(bench, 1);
        }
        pause = octo_min_u64(pause == 0 ? REDIAL_NS / 16 : 2 * pause, REDIAL_NS);
        say(bench, first, TYPE_PONG, NULL, 0);
    }
    EXPECT(wire_dialled(bench, bench->peer) != NULL && first->open);
}

static enum octo_err send_to(struct bench *bench, octo_node_id to, enum octo_lane lane,
                             const uint8_t *text, uint32_t size)
{
    const enum octo_err err = octo_server_send(bench->server, bench->now, to, lane, text, size);

    bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_ITERATION});
    return err;
}

/* An optional lane exists only if both nodes have it. A connection lasts while it is answered. */
static void lanes_come_and_go(struct bench *bench)
{
    const uint32_t lanes = 1u << OCTO_LANE_SHIP | drill_draw(bench->drill, 2) << OCTO_LANE_RPC;
    const octo_node_id peer = bench->peer;
    uint8_t text[RECORD_BYTES], heard[RECORD_BYTES];

    bench_start(bench);
    drill_draw_bytes(bench->drill, text, PEER_MESSAGE_BYTES + 1);
    struct wire *const wire = peer_comes_up(bench, lanes | INCARNATION << 8);
    struct wire *const bulk = peer_answers(bench, 1);
    welcome_say(bench, bulk, 1, INCARNATION << 8);
    EXPECT(send_to(bench, peer, OCTO_LANE_RPC, text, 1) == OCTO_ERR_NOT_READY);
    if ((lanes >> OCTO_LANE_RPC & 1) != 0) {
        struct wire *const rpc = peer_answers(bench, 2);
        welcome_say(bench, rpc, 1, INCARNATION << 8);
        EXPECT(bench_saw(bench, "lane %d to %u is up", OCTO_LANE_RPC, peer));
        EXPECT(send_to(bench, peer, OCTO_LANE_RPC, text, PEER_MESSAGE_BYTES + 1) == OCTO_ERR_RANGE);
        EXPECT(send_to(bench, peer, OCTO_LANE_RPC, text, PEER_MESSAGE_BYTES) == OCTO_ERR_OK);
        EXPECT(hear(rpc, heard) == 1 + PEER_MESSAGE_BYTES && heard[0] == OCTO_LANE_RPC);
        EXPECT(memcmp(heard + 1, text, PEER_MESSAGE_BYTES) == 0);
        say(bench, rpc, drill_draw(bench->drill, 2) == 0 ? TYPE_PING : OCTO_LANE_RPC, text, 1);
        bench_refused(bench, rpc, OCTO_REFUSAL_MALFORMED, peer, "");
        EXPECT(bench_saw(bench, "lane %d to %u is down", OCTO_LANE_RPC, peer));
    }
    EXPECT((wire_dialled(bench, peer) != NULL) == ((lanes >> OCTO_LANE_RPC & 1) != 0));
    EXPECT(send_to(bench, peer, OCTO_LANE_SHIP, text, 1) == OCTO_ERR_RANGE);
    EXPECT(send_to(bench, peer, OCTO_LANE_REQUEST, text, 0) == OCTO_ERR_RANGE);
    EXPECT(send_to(bench, peer + OCTO_NODES_MAX, OCTO_LANE_REQUEST, text, 1) == OCTO_ERR_RANGE);
    EXPECT(send_to(bench, bench->self, OCTO_LANE_REQUEST, text, 1) == OCTO_ERR_RANGE);
    EXPECT(send_to(bench, bench->third, OCTO_LANE_REQUEST, text, 1) == OCTO_ERR_NOT_READY);
    wire_break(bench, bulk);
    for (uint32_t i = 0; i < 2; i++) {
        bench_pass(bench, SILENCE_NS / 4 - 1);
        EXPECT(wire->in_size == 0);
        bench_pass(bench, 1);
        EXPECT(hears(wire, TYPE_PING));
        say(bench, wire, TYPE_PONG, NULL, 0);
    }
    if (drill_draw(bench->drill, 2) == 0) { /* The server's own pause is not the peer's silence. */
        bench->now += 2 * SILENCE_NS;
        bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_ITERATION});
        say(bench, wire, TYPE_PONG, NULL, 0);
    }
    times_out(bench, wire, SILENCE_NS);
    bench_refused(bench, wire, OCTO_REFUSAL_SILENT, peer, "");
    EXPECT(bench_saw(bench, "warning node-down node=%u", peer));
}

/* ---- Configurations -------------------------------------------------------------------------- */

static void limits_drill(struct drill *drill)
{
    const struct octo_transport *const transport = &octo_transport_noise;
    struct octo_transport_peer peers[OCTO_TRANSPORT_PEERS_MAX + 1];
    struct octo_transport_config configs[16];

    for (uint32_t i = 0; i < LENGTH(peers); i++) {
        peers[i].node_id = 1 + i % OCTO_NODES_MAX;
        drill_draw_bytes(drill, peers[i].key, sizeof peers[i].key);
    }
    for (uint32_t i = 0; i < LENGTH(configs); i++)
        configs[i] = (struct octo_transport_config){
            .cluster_id = 1, .node_id = 1, .peers = peers, .message_bytes_max = 64};
    configs[0].queue_bytes = 68;
    configs[1].node_id = OCTO_NODES_MAX;
    configs[2].message_bytes_max = 1u << 30;
    configs[3].peer_count = OCTO_TRANSPORT_PEERS_MAX;
    configs[4].cluster_id = 0; /* This and the following ones are invalid. */
    configs[5].node_id = 0;
    configs[6].node_id = OCTO_NODES_MAX + 1;
    configs[7].message_bytes_max = 63;
    configs[8].message_bytes_max = (1u << 30) + 1;
    configs[9].queue_bytes = 63;
    configs[10].peer_count = OCTO_TRANSPORT_PEERS_MAX + 1;
    configs[11].lanes = 1u << OCTO_LANE_COUNT;
    configs[12].later = 1;
    configs[13].handshake_ns = configs[14].silence_ns = configs[15].redial_ns = OCTO_NEVER;
    for (uint32_t i = 0; i < LENGTH(configs); i++)
        EXPECT((transport->bytes(&configs[i]) != 0) == (i < 4));
    const uint32_t at = 1 + drill_draw(drill, OCTO_TRANSPORT_PEERS_MAX - 1),
                   how = drill_draw(drill, 4);
    if (how < 2)
        peers[at].node_id = how * (OCTO_NODES_MAX + 1);
    else if (how == 2)
        memset(peers[at].key, 0, sizeof peers[at].key);
    else
        memcpy(peers[at].key, peers[drill_draw(drill, at)].key, sizeof peers[at].key);
    EXPECT(transport->bytes(&configs[3]) == 0);
}

void drill_of_transport(struct drill *drill)
{
    static void (*const scripts[])(struct bench *) = {
        first_is_wrong, third_is_wrong,   flood,           record_is_wrong,  sender_is_wrong,
        duplicates,     verdict_is_stuck, answer_is_wrong, lanes_come_and_go};

    for (uint32_t i = 0; i < LENGTH(scripts); i++)
        bench_run(drill, scripts[i]);
    limits_drill(drill);
}
