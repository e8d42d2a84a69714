/* What other nodes' gateways send to one that has callers, and a kernel, of its own.
 *
 * The input is a script of words, each followed by what it takes: a frame of any bytes, an answer
 * to what this node asked last, time, a leader, a connection that breaks, a client's request, the
 * kernel's answer to what it was given. Whatever comes, the gateway takes it or counts it; no
 * request ends twice, and each has a fate in time.
 */
#include "fuzz/replay.h"
#include "server/gateway/frames.h"
#include "server/gateway/gateway.h"

#include <stdlib.h>

#define SELF        1u
#define NODES       3u
#define CLIENTS     4u
#define ASKS        16u
#define COMMAND_MAX 64u
#define RESULT_MAX  96u
#define TIMEOUT     (5 * OCTO_SECOND)

enum word {
    WORD_FRAME = 0,
    WORD_ANSWER,
    WORD_TIME,
    WORD_LEADER,
    WORD_LOST,
    WORD_BEGIN,
    WORD_DETACH,
    WORD_KERNEL,
    WORD_COUNT,
};

struct input {
    const uint8_t *bytes;
    size_t size;
};

struct client {
    octo_gateway_client gateway_client; /* 0: not attached */
    bool busy;
    uint8_t command[COMMAND_MAX];
};

struct run {
    octo_time_ns now;
    struct octo_gateway *gateway;
    struct client clients[CLIENTS];
    struct request_frame asked; /* of another node, the last; id 0: nothing yet */
    octo_node_id asked_node;
    struct octo_event events[ASKS]; /* that the kernel has not answered */
    uint32_t event_count;
    uint64_t seen; /* so that all that the gateway shows is looked at */
};

static uint8_t take(struct input *input)
{
    if (input->size == 0)
        return 0;
    input->size--;
    return *input->bytes++;
}

/* As many bytes as the next one says, or as there are: a copy, so that AddressSanitizer sees its
 * end. */
static uint8_t *piece(struct input *input, uint32_t most, uint32_t *size)
{
    *size = (uint32_t)octo_min_u64(octo_min_u64(take(input), most), input->size);
    uint8_t *const copy = malloc(*size + (*size == 0));

    if (*size > 0)
        memcpy(copy, input->bytes, *size);
    input->bytes += *size;
    input->size -= *size;
    return copy;
}

/* ---- The gateway's host ---------------------------------------------------------------------- */

static void *resize(void *context, void *block, size_t old_size, size_t size)
{
    (void)context;
    (void)old_size;
    if (size > 0)
        return realloc(block, size);
    free(block);
    return NULL;
}

static bool send_frame(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct run *run = context;
    struct answer answer;
    struct request_frame request_frame;

    octo_assert(to != SELF && to >= 1 && to <= NODES);
    const int kind = frame_decode(bytes, size, &request_frame, &answer);
    octo_assert(kind != 0); /* it sends nothing that it would not take */
    if (kind == 1) {
        octo_assert(request_frame.size <= COMMAND_MAX);
        run->asked = request_frame;
        run->asked_node = to;
    }
    return true;
}

static void done(void *context, void *connection, enum octo_fate fate, const uint8_t *result,
                 uint32_t size)
{
    struct client *client = connection;
    struct run *run = context;

    octo_assert(client->gateway_client != 0 && client->busy);
    octo_assert(fate != OCTO_FATE_NONE && octo_fate_text(fate) != NULL);
    octo_assert(fate == OCTO_FATE_DONE || size == 0);
    if (size > 0)
        run->seen ^= octo_hash(result, size, 0);
    client->busy = false;
}

static void query(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result)
{
    (void)context;
    octo_assert(size > 0 && result->capacity == RESULT_MAX);
    result->size = command[0] % (RESULT_MAX + 1);
    memset(result->bytes, command[size - 1], result->size);
}

/* ---- What happens ---------------------------------------------------------------------------- */

/* A frame that is taken for an ask or an answer is what that encodes to. */
static void frame(struct run *run, struct input *input)
{
    const octo_node_id from = 2 + take(input) % (NODES - 1);
    uint8_t header[REQUEST_FRAME_HEADER_BYTES];
    struct answer answer;
    struct request_frame request_frame;
    uint32_t size;
    uint8_t *const bytes = piece(input, UINT32_MAX, &size);

    const int kind = frame_decode(bytes, size, &request_frame, &answer);
    if (kind == 1)
        request_frame_encode(&request_frame, header);
    else if (kind == 2)
        answer_encode(&answer, header);
    octo_assert(
        kind == 0 ||
        memcmp(header, bytes, kind == 1 ? REQUEST_FRAME_HEADER_BYTES : ANSWER_HEADER_BYTES) == 0);
    octo_gateway_received(run->gateway, run->now, from, bytes, size);
    free(bytes);
}

static void answer_last(struct run *run, struct input *input)
{
    struct answer answer = {.status = (enum octo_err) - (int)take(input),
                            .id = run->asked.id,
                            .attempt = run->asked.attempt};
    const uint8_t rest = take(input);
    uint32_t size;

    answer.doubt = (rest & 1) != 0;
    answer.leader = rest >> 1 & 3;
    answer.session = rest >> 3;
    uint8_t *const result = piece(input, RESULT_MAX, &size);
    uint8_t *const bytes = malloc(ANSWER_HEADER_BYTES + size);
    answer_encode(&answer, bytes);
    memcpy(bytes + ANSWER_HEADER_BYTES, result, size);
    if (run->asked_node != 0)
        octo_gateway_received(run->gateway, run->now, run->asked_node, bytes,
                              ANSWER_HEADER_BYTES + size);
    free(bytes);
    free(result);
}

static void begin(struct run *run, struct input *input)
{
    const uint8_t what = take(input);
    struct client *client = &run->clients[what % CLIENTS];
    uint32_t size;

    if (client->busy)
        return;
    if (client->gateway_client == 0)
        client->gateway_client = octo_gateway_attach(run->gateway, client);
    if (client->gateway_client == 0)
        return; /* too many sessions wait to be closed */
    uint8_t *const command = piece(input, COMMAND_MAX, &size);
    memcpy(client->command, command, size);
    free(command);
    client->busy = true;
    octo_gateway_begin(run->gateway, client->gateway_client, run->now,
                       &(struct octo_gateway_request){.command = client->command,
                                                      .size = size + (size == 0),
                                                      .reads = (what & 0x80) != 0,
                                                      .frees = (what & 0xc0) == 0x40});
}

static void detach(struct run *run, struct input *input)
{
    struct client *client = &run->clients[take(input) % CLIENTS];

    if (client->gateway_client != 0)
        octo_gateway_detach(run->gateway, client->gateway_client, run->now);
    *client = (struct client){.gateway_client = 0};
}

/* What the kernel says to the oldest event, or that all of them are nobody's any more. */
static void kernel(struct run *run, struct input *input)
{
    const uint8_t status = take(input);
    const struct octo_event event = run->events[0];
    struct octo_effect effect = {.kind = OCTO_EFFECT_ABANDONED};

    if (run->event_count == 0 || status == 0xff) {
        run->event_count = 0;
        octo_gateway_effect(run->gateway, run->now, &effect);
        return;
    }
    run->event_count--;
    memmove(run->events, run->events + 1, run->event_count * sizeof run->events[0]);
    const enum octo_err err = (enum octo_err) - (int)(status % 32);
    if (event.kind == OCTO_EVENT_REQUEST) {
        static const uint8_t result[RESULT_MAX];
        effect.kind = OCTO_EFFECT_REPLY;
        effect.reply.client = event.request.client;
        effect.reply.sequence = event.request.sequence;
        effect.reply.status = err;
        effect.reply.result = result;
        effect.reply.size = err == OCTO_ERR_OK ? status % RESULT_MAX : 0;
    } else if (event.kind == OCTO_EVENT_SESSION) {
        effect.kind = OCTO_EFFECT_SESSION;
        effect.session.token = event.session.token;
        effect.session.client =
            event.session.token != 0 ? octo_mix(run->now) | 1 : event.session.close;
        effect.session.status = err;
    } else {
        effect.kind = OCTO_EFFECT_READ;
        effect.read.id = event.read.id;
        effect.read.status = err;
    }
    octo_gateway_effect(run->gateway, run->now, &effect);
}

/* Brings to the kernel what there is; of too much it forgets the oldest, as if it hung. */
static void events(struct run *run)
{
    struct octo_event event;

    while (octo_gateway_event(run->gateway, &event)) {
        if (event.kind == OCTO_EVENT_REQUEST) {
            octo_assert(event.request.client != 0 && event.request.sequence != 0);
            octo_assert(event.request.size > 0);
            run->seen ^= octo_hash(event.request.command, event.request.size, 0);
        } else if (event.kind == OCTO_EVENT_SESSION) {
            octo_assert((event.session.token != 0) != (event.session.close != 0));
        }
        if (run->event_count == ASKS)
            memmove(run->events, run->events + 1, --run->event_count * sizeof run->events[0]);
        run->events[run->event_count++] = event;
    }
}

static void step(struct run *run, struct input *input)
{
    switch ((enum word)(take(input) % WORD_COUNT)) {
    case WORD_FRAME:
        frame(run, input);
        break;
    case WORD_ANSWER:
        answer_last(run, input);
        break;
    case WORD_TIME:
        run->now += (octo_time_ns)take(input) * 10 * OCTO_MS;
        break;
    case WORD_LEADER:
        octo_gateway_leader(run->gateway, run->now, take(input) % (NODES + 1));
        break;
    case WORD_LOST:
        octo_gateway_lost(run->gateway, run->now, 2 + take(input) % (NODES - 1));
        break;
    case WORD_BEGIN:
        begin(run, input);
        break;
    case WORD_DETACH:
        detach(run, input);
        break;
    case WORD_KERNEL:
        kernel(run, input);
        break;
    case WORD_COUNT:
        break;
    }
    octo_gateway_tick(run->gateway, run->now);
    events(run);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run run = {.now = OCTO_SECOND};
    struct input input = {data, size};
    const struct octo_gateway_options options = {.node_id = SELF,
                                                 .seed = 7,
                                                 .clients_max = CLIENTS,
                                                 .inbound_max = ASKS,
                                                 .inbound_bytes_max = 4 * COMMAND_MAX,
                                                 .command_bytes_max = COMMAND_MAX,
                                                 .result_bytes_max = RESULT_MAX,
                                                 .timeout_ns = TIMEOUT,
                                                 .attempt_ns = OCTO_SECOND,
                                                 .session_idle_ns = OCTO_SECOND};
    const struct octo_gateway_host host = {.context = &run,
                                           .heap = {.resize = resize},
                                           .send = send_frame,
                                           .done = done,
                                           .query = query};

    run.gateway = octo_gateway_create(&options, &host);
    octo_assert(run.gateway != NULL);
    while (input.size > 0)
        step(&run, &input);
    /* Nobody answers any more: every request comes to its end all the same. */
    for (octo_time_ns end = run.now + TIMEOUT + OCTO_SECOND; run.now < end;
         run.now += 50 * OCTO_MS) {
        octo_gateway_tick(run.gateway, run.now);
        events(&run);
    }
    for (uint32_t i = 0; i < CLIENTS; i++)
        octo_assert(!run.clients[i].busy);
    octo_gateway_free(run.gateway);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    /* A command for node 2, which leads: a session first, then the answer. */
    static const uint8_t served[] = {
        WORD_LEADER, 2,   WORD_BEGIN, 0,           5,   'h',         'e',
        'l',         'l', 'o',        WORD_ANSWER, 0,   8 << 3,      0,
        WORD_ANSWER, 0,   0,          2,           'o', 'k',         WORD_BEGIN,
        0x80,        3,   'g',        'e',         't', WORD_ANSWER, 0,
        0,           1,   '!',        WORD_DETACH, 0,   WORD_TIME,   200};
    /* The leader refuses, points elsewhere, and goes; its word comes late. */
    static const uint8_t carried[] = {
        WORD_LEADER, 2,   WORD_BEGIN,  1, 1,           'x', WORD_ANSWER, 0, 2 << 3,    0,
        WORD_ANSWER, 7,   3 << 1,      0, WORD_ANSWER, 9,   5,           0, WORD_LOST, 1,
        WORD_TIME,   120, WORD_LEADER, 3, WORD_ANSWER, 0,   0,           0, WORD_TIME, 255};
    /* This node leads: its own callers' requests, and others', go to its kernel. */
    static const uint8_t leads[] = {WORD_LEADER,
                                    1,
                                    WORD_BEGIN,
                                    2,
                                    2,
                                    'a',
                                    'b',
                                    WORD_KERNEL,
                                    0,
                                    WORD_KERNEL,
                                    5,
                                    WORD_BEGIN,
                                    0x82,
                                    1,
                                    'q',
                                    WORD_KERNEL,
                                    0,
                                    WORD_BEGIN,
                                    0x43,
                                    1,
                                    'd',
                                    WORD_KERNEL,
                                    0,
                                    WORD_KERNEL,
                                    0xff,
                                    WORD_FRAME,
                                    0,
                                    38,
                                    1,
                                    REQUEST_COMMAND,
                                    0,
                                    1,
                                    0,
                                    0,
                                    0,
                                    9,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0xe8,
                                    3,
                                    0,
                                    0,
                                    77,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    1,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    's',
                                    'e',
                                    't',
                                    WORD_KERNEL,
                                    33,
                                    WORD_FRAME,
                                    1,
                                    37,
                                    1,
                                    REQUEST_READ,
                                    0,
                                    1,
                                    0,
                                    0,
                                    0,
                                    9,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0xe8,
                                    3,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    4,
                                    'r',
                                    WORD_KERNEL,
                                    0};
    static const uint8_t nonsense[] = {WORD_FRAME, 0,  1,  9,  WORD_FRAME, 1,  24, 2,  255, 1,  255,
                                       1,          2,  3,  4,  5,          6,  7,  8,  9,   10, 11,
                                       12,         13, 14, 15, 16,         17, 18, 19, 20};

    seed_put(directory, "served", served, sizeof served);
    seed_put(directory, "carried", carried, sizeof carried);
    seed_put(directory, "leads", leads, sizeof leads);
    seed_put(directory, "nonsense", nonsense, sizeof nonsense);
}
