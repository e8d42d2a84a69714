/* What comes to an endpoint over the network.
 *
 * The first byte says who speaks, the rest is what is said:
 *
 * 0 a stranger        pieces of bytes to a connection that the endpoint accepted
 * 1 a node, dialing   HELLO's 24 bytes, then records that are authentic and say anything
 * 2 a node, called    such records, the first of them its WELCOME
 * 3 two endpoints     a script of messages, altered and lost bytes, cuts and time
 *
 * Pieces and records begin with their size, 16 bits. Whatever comes, the endpoint takes it, or
 * closes the connection and says why; two endpoints deliver nothing but what was sent, in its
 * order.
 */
#include "fuzz/replay.h"
#include "server/transport/endpoint.h"

#include <stdlib.h>

#define MESSAGE_MAX  400u
#define CLUSTER      5u
#define ROUNDS_MAX   10000u
#define MESSAGES_MAX 4096u

static const struct octo_transport *const noise = &octo_transport_noise;
static const uint8_t greeting[] = {'o', 'c', 't', 'o', 'n', 'e', 't', 1};

struct input {
    const uint8_t *bytes;
    size_t size;
};

static uint8_t take(struct input *input)
{
    if (input->size == 0)
        return 0;
    input->size--;
    return *input->bytes++;
}

/* The next piece: as long as it says, or as there are bytes. */
static struct input piece(struct input *input)
{
    const size_t wanted = (size_t)take(input) << 8 | take(input);
    const struct input piece = {input->bytes, wanted < input->size ? wanted : input->size};
    input->bytes += piece.size;
    input->size -= piece.size;
    return piece;
}

/* ---- Endpoints of nodes 1 and 2, and the wires between them ---------------------------------- */

struct wire {
    octo_stream streams[2]; /* of node 1, of node 2; NONE: closed */
};

struct run {
    octo_time_ns now;
    void *blocks[2];
    struct octo_endpoint *endpoints[2];
    struct wire wires[16];
    uint8_t alter; /* XORed to the next byte that travels */
    bool cut;      /* the next bytes break their wire */
    /* Messages from 1 to 2: numbers sent in each lane, and the last that came. */
    uint32_t sent[LANES + 1], came[LANES + 1];
    uint32_t closed; /* connections that node 1 closed */
};

/* Made once: that is most of the work of a run. */
static void key_of(octo_node_id id, uint8_t secret[OCTO_KEY_BYTES], uint8_t key[OCTO_KEY_BYTES])
{
    static uint8_t pairs[3][2][OCTO_KEY_BYTES];
    if (pairs[id][0][0] == 0) {
        const uint8_t random[32] = {77, (uint8_t)id};
        octo_key_make(random, pairs[id][0], pairs[id][1]);
    }
    memcpy(secret, pairs[id][0], OCTO_KEY_BYTES);
    memcpy(key, pairs[id][1], OCTO_KEY_BYTES);
}

static void start(struct run *run, octo_node_id id)
{
    struct octo_transport_peer peers[2] = {{.node_id = 1}, {.node_id = 2}};
    struct octo_transport_config config = {.cluster_id = CLUSTER,
                                           .node_id = id,
                                           .random = {(uint8_t)id},
                                           .peers = peers,
                                           .peer_count = 2,
                                           .message_bytes_max = MESSAGE_MAX,
                                           .unproven_max = 2};
    uint8_t secret[OCTO_KEY_BYTES];
    key_of(1, secret, peers[0].key);
    key_of(2, secret, peers[1].key);
    key_of(id, config.secret, peers[id - 1].key);
    const size_t size = noise->bytes(&config);
    run->blocks[id - 1] = aligned_alloc(64, octo_align_up(size, 64));
    const enum octo_err err =
        noise->init(run->blocks[id - 1], size, &config, run->now, &run->endpoints[id - 1]);
    octo_assert(err == OCTO_ERR_OK);
}

static struct wire *wire_of(struct run *run, int node, octo_stream stream)
{
    for (uint32_t i = 0; i < 16; i++) {
        if (run->wires[i].streams[node] == stream)
            return &run->wires[i];
    }
    return NULL;
}

static void wire_end(struct run *run, struct wire *wire)
{
    for (int node = 0; node < 2; node++) {
        const octo_stream stream = wire->streams[node];
        wire->streams[node] = OCTO_STREAM_NONE;
        if (stream != OCTO_STREAM_NONE)
            noise->closed(run->endpoints[node], run->now, stream);
    }
}

static void connect_to(struct run *run, int node, octo_stream stream)
{
    struct wire *wire = run->wires;
    while (wire < run->wires + 16 && (wire->streams[0] & wire->streams[1]) != OCTO_STREAM_NONE)
        wire++;
    const octo_stream other = run->endpoints[1 - node] == NULL || wire == run->wires + 16
                                  ? OCTO_STREAM_NONE
                                  : noise->accept(run->endpoints[1 - node], run->now, 0);
    if (other == OCTO_STREAM_NONE) {
        noise->closed(run->endpoints[node], run->now, stream);
        return;
    }
    wire->streams[node] = stream;
    wire->streams[1 - node] = other;
    noise->connected(run->endpoints[node], run->now, stream);
}

/* A message says its lane and number, and is as long as those say. */
static uint32_t message_make(uint8_t out[MESSAGE_MAX], uint32_t lane, uint32_t number)
{
    const struct octo_message message = {.type = OCTO_MESSAGE_VOTE_RESPONSE,
                                         .from = 1,
                                         .to = 2,
                                         .term = number,
                                         .vote_response = {.granted = 1}};
    const uint32_t size = 64 + (number * 37 + lane) % (MESSAGE_MAX - 63);
    memset(out, (int)(number + lane), size);
    (void)octo_message_encode(&message, CLUSTER, out, size);
    return size;
}

static void came(struct run *run, int node, const struct octo_transport_event *event)
{
    uint8_t wanted[MESSAGE_MAX];
    octo_assert(event->size >= 1 && event->size <= MESSAGE_MAX);
    if (run->sent[0] == 0) /* not two endpoints */
        return;
    struct octo_message_name name;
    octo_assert(node == 1 && octo_message_peek(event->bytes, event->size, &name));
    octo_assert(name.term > run->came[event->lane] && name.term <= run->sent[event->lane]);
    run->came[event->lane] = (uint32_t)name.term;
    octo_assert(event->size == message_make(wanted, event->lane, (uint32_t)name.term));
    octo_assert(memcmp(event->bytes, wanted, event->size) == 0);
}

static bool drain(struct run *run, int node);

static void carry(struct run *run, int node, octo_stream stream)
{
    const uint8_t *output;
    uint32_t size;
    while ((size = noise->output(run->endpoints[node], run->now, stream, &output)) > 0) {
        struct wire *const wire = wire_of(run, node, stream);
        octo_assert(wire != NULL);
        uint8_t *const bytes = malloc(size);
        memcpy(bytes, output, size);
        noise->sent(run->endpoints[node], run->now, stream, size);
        bytes[size / 2] ^= run->alter;
        run->alter = 0;
        if (run->cut)
            wire_end(run, wire);
        run->cut = false;
        const octo_stream to = wire->streams[1 - node];
        for (uint32_t used = 0; used < size && to != OCTO_STREAM_NONE &&
                                wire->streams[1 - node] == to &&
                                run->endpoints[1 - node] != NULL;) {
            used +=
                noise->receive(run->endpoints[1 - node], run->now, to, bytes + used, size - used);
            (void)drain(run, 1 - node);
        }
        free(bytes);
    }
}

static void handle(struct run *run, int node, const struct octo_transport_event *event)
{
    struct wire *const wire = wire_of(run, node, event->stream);
    switch (event->kind) {
    case OCTO_TRANSPORT_CONNECT:
        connect_to(run, node, event->stream);
        return;
    case OCTO_TRANSPORT_CLOSE:
        run->closed += node == 0;
        if (wire != NULL) {
            wire->streams[node] = OCTO_STREAM_NONE;
            wire_end(run, wire);
        }
        return;
    case OCTO_TRANSPORT_WRITE:
        if (wire != NULL)
            carry(run, node, event->stream);
        return;
    case OCTO_TRANSPORT_MESSAGE:
        came(run, node, event);
        return;
    case OCTO_TRANSPORT_UP:
    case OCTO_TRANSPORT_DOWN:
    case OCTO_TRANSPORT_REFUSED:
    case OCTO_TRANSPORT_RECEIVING:
        return;
    }
}

static bool drain(struct run *run, int node)
{
    struct octo_transport_event event;
    bool any = false;
    while (run->endpoints[node] != NULL && noise->next(run->endpoints[node], run->now, &event)) {
        handle(run, node, &event);
        any = true;
    }
    return any;
}

static void settle(struct run *run)
{
    for (uint32_t rounds = 0; (int)drain(run, 0) + (int)drain(run, 1) > 0; rounds++)
        octo_assert(rounds < ROUNDS_MAX);
}

static void pass(struct run *run, octo_time_ns time)
{
    const octo_time_ns end = run->now + time;
    for (uint32_t rounds = 0; run->now < end; rounds++) {
        octo_time_ns next = end;
        for (int node = 0; node < 2; node++) {
            if (run->endpoints[node] != NULL)
                next = octo_min_u64(next, noise->deadline(run->endpoints[node]));
        }
        octo_assert(rounds < ROUNDS_MAX);
        run->now = octo_max_u64(run->now, next);
        settle(run);
    }
}

/* ---- Who speaks ------------------------------------------------------------------------------ */

/* Bytes to a stream of node 1, until it closes that. */
static void tell(struct run *run, octo_stream stream, const uint8_t *bytes, uint32_t size)
{
    uint8_t *const copy = malloc(size + 1); /* its own: AddressSanitizer sees its end */
    if (size > 0)
        memcpy(copy, bytes, size);
    const uint32_t closed = run->closed;
    for (uint32_t used = 0; used < size && run->closed == closed;) {
        const uint32_t now =
            noise->receive(run->endpoints[0], run->now, stream, copy + used, size - used);
        octo_assert(now <= size - used);
        used += now;
        octo_assert(drain(run, 0) || now > 0);
    }
    free(copy);
}

static void stranger(struct run *run, struct input *input)
{
    const octo_stream stream = noise->accept(run->endpoints[0], run->now, 9);
    while (input->size > 0 && run->closed == 0) {
        const struct input part = piece(input);
        tell(run, stream, part.bytes, (uint32_t)part.size);
    }
}

static void tell_record(struct run *run, octo_stream stream, const uint8_t *before, size_t extra,
                        const uint8_t *body, size_t size)
{
    uint8_t record[RECORD_HEADER_BYTES + NOISE_MESSAGE_BYTES];
    record_header(record, (uint32_t)(extra + size));
    if (extra > 0)
        memcpy(record + RECORD_HEADER_BYTES, before, extra);
    memcpy(record + RECORD_HEADER_BYTES + extra, body, size);
    tell(run, stream, record, (uint32_t)(RECORD_HEADER_BYTES + extra + size));
}

/* What node 1 wrote to the stream: the body of its first record. */
static size_t hear(struct run *run, octo_stream stream, uint8_t *body, size_t capacity)
{
    const uint8_t *output;
    const uint32_t size = noise->output(run->endpoints[0], run->now, stream, &output);
    octo_assert(size > RECORD_HEADER_BYTES && size <= capacity);
    memcpy(body, output + RECORD_HEADER_BYTES, size - RECORD_HEADER_BYTES);
    noise->sent(run->endpoints[0], run->now, stream, size);
    return size - RECORD_HEADER_BYTES;
}

static void records(struct run *run, octo_stream stream, struct noise_cipher *sending,
                    struct input *input)
{
    static uint8_t sealed[NOISE_MESSAGE_BYTES + 64];
    const uint32_t closed = run->closed;
    while (input->size > 0 && run->closed == closed) {
        struct input part = piece(input);
        part.size = octo_min_u64(part.size, NOISE_MESSAGE_BYTES - NOISE_TAG_BYTES);
        const enum octo_err err = noise_encrypt(sending, NULL, 0, part.bytes, part.size, sealed);
        octo_assert(err == OCTO_ERR_OK);
        tell_record(run, stream, NULL, 0, sealed, part.size + NOISE_TAG_BYTES);
    }
}

static void node_dials(struct run *run, struct input *input)
{
    struct noise_handshake side;
    struct noise_cipher sending, receiving;
    uint8_t secret[OCTO_KEY_BYTES], key[OCTO_KEY_BYTES], message[256], body[256], hello[24];
    const uint8_t ephemeral[NOISE_KEY_BYTES] = {3};
    size_t size;
    key_of(2, secret, key);
    noise_begin(&side, &noise_suite_sodium, true, greeting, sizeof greeting, secret, ephemeral);
    const octo_stream stream = noise->accept(run->endpoints[0], run->now, 2);
    size = noise_write(&side, NULL, 0, message);
    tell_record(run, stream, greeting, sizeof greeting, message, size);
    size = hear(run, stream, body, sizeof body);
    const enum octo_err err = noise_read(&side, body, size, message, &size);
    octo_assert(err == OCTO_ERR_OK);
    for (uint32_t i = 0; i < sizeof hello; i++)
        hello[i] = take(input);
    size = noise_write(&side, hello, sizeof hello, message);
    tell_record(run, stream, NULL, 0, message, size);
    noise_split(&side, &sending, &receiving);
    records(run, stream, &sending, input);
}

static void node_is_called(struct run *run, struct input *input)
{
    struct octo_transport_event event = {.kind = 0};
    struct noise_handshake side;
    struct noise_cipher sending, receiving;
    uint8_t secret[OCTO_KEY_BYTES], key[OCTO_KEY_BYTES], message[256], body[256];
    const uint8_t ephemeral[NOISE_KEY_BYTES] = {3};
    size_t size;
    key_of(2, secret, key);
    while (event.kind != OCTO_TRANSPORT_CONNECT) {
        const bool more = noise->next(run->endpoints[0], run->now, &event);
        octo_assert(more);
    }
    noise->connected(run->endpoints[0], run->now, event.stream);
    noise_begin(&side, &noise_suite_sodium, false, greeting, sizeof greeting, secret, ephemeral);
    size = hear(run, event.stream, body, sizeof body);
    enum octo_err err =
        noise_read(&side, body + sizeof greeting, size - sizeof greeting, message, &size);
    octo_assert(err == OCTO_ERR_OK);
    size = noise_write(&side, NULL, 0, message);
    tell_record(run, event.stream, NULL, 0, message, size);
    size = hear(run, event.stream, body, sizeof body);
    err = noise_read(&side, body, size, message, &size);
    octo_assert(err == OCTO_ERR_OK);
    noise_split(&side, &sending, &receiving);
    records(run, event.stream, &sending, input);
}

static void two_endpoints(struct run *run, struct input *input)
{
    uint8_t bytes[MESSAGE_MAX];
    start(run, 2);
    run->sent[0] = 1;
    settle(run);
    while (input->size > 0) {
        const uint8_t word = take(input);
        const uint32_t lane = 1 + word % LANES;
        switch (word >> 5) {
        case 0:
            settle(run);
            break;
        case 1:
            run->alter = take(input);
            break;
        case 2:
            run->cut = true;
            break;
        case 3:
            pass(run, (octo_time_ns)(word & 31) * 100 * OCTO_MS);
            break;
        case 4: /* a sleep */
            run->now += (octo_time_ns)(word & 31) * OCTO_SECOND;
            break;
        default:
            if (run->sent[lane] < MESSAGES_MAX) {
                const uint32_t size = message_make(bytes, lane, run->sent[lane] + 1);
                run->sent[lane]++;
                (void)noise->send(run->endpoints[0], run->now, 2, (enum octo_lane)lane, bytes,
                                  size);
            }
            break;
        }
    }
    run->alter = 0;
    run->cut = false;
    pass(run, 30 * OCTO_SECOND); /* whatever happened, they find each other again */
    octo_assert(noise->up(run->endpoints[0], 2, OCTO_LANE_KERNEL));
    octo_assert(noise->up(run->endpoints[0], 2, OCTO_LANE_BULK));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run run = {.now = OCTO_SECOND};
    struct input input = {data, size};
    memset(run.wires, 0xff, sizeof run.wires);
    start(&run, 1);
    switch (take(&input) % 4) {
    case 0:
        stranger(&run, &input);
        break;
    case 1:
        node_dials(&run, &input);
        break;
    case 2:
        node_is_called(&run, &input);
        break;
    default:
        two_endpoints(&run, &input);
        break;
    }
    free(run.blocks[0]);
    free(run.blocks[1]);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    static const uint8_t http[] = "\0\0\x12GET / HTTP/1.1\r\n\r\n";
    static const uint8_t first[] = "\0\0\x2a\0\x28octonet\1yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy\0\3abc";
    static const uint8_t dials[] = {
        1, CLUSTER, 0,    0, 0, 0, 0,   0,   0, 2, 0,    0,   0,   1, 0, 0, 0,
        0, 0,       0,    0, 0, 0, 0,   0, /* a PING, a request, one in two pieces */
        0, 1,       0x11, 0, 3, 2, 'h', 'i', 0, 3, 0x82, 'h', 'i', 0, 2, 2, '!'};
    static const uint8_t called[] = {2, 0, 25, 0x10, 1, 0, 0, 0, 0, 1, 0, 0, CLUSTER, 0, 0,   0,
                                     0, 0, 0,  0,    2, 0, 0, 0, 0, 0, 0, 0, 0,       1, 0x12};
    static const uint8_t script[] = {3,   160, 161, 162, 163, 164, 0,  32,  1,
                                     170, 171, 0,   100, 192, 193, 64, 194, 0,
                                     110, 130, 200, 201, 202, 203, 0,  97,  250};
    seed_put(directory, "http", http, sizeof http - 1);
    seed_put(directory, "first-message", first, sizeof first - 1);
    seed_put(directory, "node-dials", dials, sizeof dials);
    seed_put(directory, "node-is-called", called, sizeof called);
    seed_put(directory, "two-endpoints", script, sizeof script);
}
