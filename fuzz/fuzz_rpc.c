/* What other nodes send to one whose program asks them and is asked (kernel/rpc/).
 *
 * The input is a script of words, each followed by what it takes: bytes as they are, a frame with a
 * checksum that is right and fields that say anything, the last frame back as an answer or again,
 * time, a connection, a request of this node, an answer to a task. Whatever comes, it is taken or
 * counted; every request ends once, in time, and in the end nothing is left.
 */
#include "fuzz/replay.h"
#include "kernel/rpc/frame.h"

#include <stdlib.h>

#define SELF      1u
#define NODES     3u
#define CLUSTER   5u
#define BYTES_MAX 64u
#define AT_ONCE   4u
#define LABELS    4096u

enum word {
    WORD_BYTES = 0,
    WORD_FRAME,
    WORD_BACK,
    WORD_TIME,
    WORD_UP,
    WORD_ASK,
    WORD_TELL,
    WORD_ANSWER,
    WORD_COUNT,
};

struct input {
    const uint8_t *bytes;
    size_t size;
};

struct run {
    octo_time_ns now;
    struct octo_rpc *rpc;
    struct octo_rpc_link link;
    struct frame sent; /* the last one, without its bytes; kind 0: none */
    octo_node_id sent_to;
    octo_time_ns deadlines[LABELS]; /* of requests on their way; 0: it has ended */
    uint32_t labels;
    uint64_t task; /* the last one */
    uint64_t seen; /* so that all that is shown is looked at */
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
static uint8_t *piece(struct input *input, uint32_t before, uint32_t *size)
{
    *size = (uint32_t)octo_min_u64(octo_min_u64(take(input), BYTES_MAX), input->size);
    uint8_t *const copy = malloc(before + *size + 1);
    if (*size > 0)
        memcpy(copy + before, input->bytes, *size);
    input->bytes += *size;
    input->size -= *size;
    return copy;
}

static enum octo_err frame_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct run *const run = context;
    octo_assert(to >= 1 && to <= OCTO_NODE_ID_MAX);
    octo_assert(rpc_frame_decode(bytes, size, CLUSTER, &run->sent)); /* what it would take itself */
    run->sent.bytes = NULL;
    run->sent.size = 0;
    run->sent_to = to;
    return (enum octo_err)(run->now % 7 == 6 ? OCTO_ERR_FULL : OCTO_ERR_OK);
}

static void drain(struct run *run)
{
    struct octo_rpc_event event;
    while (octo_rpc_next(run->rpc, &run->link, run->now, &event)) {
        if (event.size > 0)
            run->seen ^= octo_hash(event.bytes, event.size, 0);
        if (event.kind == OCTO_RPC_EVENT_TASK)
            run->task = event.task;
        if (event.kind != OCTO_RPC_EVENT_END)
            continue;
        octo_assert(event.label < run->labels);
        octo_assert(run->deadlines[event.label] != 0); /* once */
        octo_assert(event.end != OCTO_RPC_EXPIRED || run->deadlines[event.label] <= run->now);
        run->deadlines[event.label] = 0;
    }
}

static void receive(struct run *run, octo_node_id from, const uint8_t *bytes, uint32_t size)
{
    uint8_t *const exact = malloc(size + (size == 0));
    struct frame frame;
    if (size > 0)
        memcpy(exact, bytes, size);
    if (rpc_frame_decode(exact, size, CLUSTER, &frame)) {
        uint8_t *const again = malloc(size);
        octo_assert(rpc_frame_encode(&frame, CLUSTER, again) == size);
        octo_assert(memcmp(again, exact, size) == 0);
        free(again);
    }
    octo_rpc_received(run->rpc, &run->link, run->now, from, exact, size);
    drain(run);
    free(exact);
}

static void bytes_come(struct run *run, struct input *input)
{
    const octo_node_id from = take(input) % (NODES + 1);
    uint32_t size;
    uint8_t *const bytes = piece(input, 0, &size);
    receive(run, from, bytes, size);
    free(bytes);
}

static void frame_comes(struct run *run, octo_node_id from, struct frame *frame,
                        struct input *input)
{
    uint8_t *const bytes = piece(input, FRAME_HEADER_BYTES, &frame->size);
    frame->bytes = bytes + FRAME_HEADER_BYTES;
    receive(run, from, bytes, rpc_frame_encode(frame, CLUSTER, bytes));
    free(bytes);
}

static void back(struct run *run, struct input *input)
{
    struct frame frame = run->sent;
    const uint8_t how = take(input);
    if (run->sent.kind == 0)
        return;
    frame.kind = (enum frame_kind)(how % FRAME_KINDS);
    frame.code = how / FRAME_KINDS;
    frame.number += take(input);
    frame.extra += frame.kind == FRAME_TICKET;
    frame_comes(run, run->sent_to, &frame, input);
}

static void ask(struct run *run, struct input *input, bool answered)
{
    struct octo_rpc_request request = {.to = take(input) % (NODES + 1),
                                       .handler = take(input),
                                       .deadline = run->now + take(input) * OCTO_MS,
                                       .label = run->labels};
    uint8_t *const bytes = piece(input, 0, &request.size);
    request.bytes = bytes;
    if (!answered) {
        (void)(octo_rpc_tell(run->rpc, &run->link, &request) == OCTO_ERR_OK);
    } else if (run->labels < LABELS &&
               octo_rpc_ask(run->rpc, &run->link, run->now, &request) == OCTO_ERR_OK) {
        run->deadlines[run->labels++] = request.deadline;
    }
    free(bytes);
}

static void step(struct run *run, struct input *input)
{
    struct frame frame = {0};
    octo_node_id node;
    switch ((enum word)(take(input) % WORD_COUNT)) {
    case WORD_BYTES:
        bytes_come(run, input);
        break;
    case WORD_FRAME:
        node = 1 + take(input) % NODES;
        frame.kind = (enum frame_kind)take(input);
        frame.code = take(input);
        frame.place = take(input);
        frame.ticket = take(input);
        frame.number = take(input);
        frame.extra = take(input) * OCTO_MS;
        frame_comes(run, node, &frame, input);
        break;
    case WORD_BACK:
        back(run, input);
        break;
    case WORD_TIME:
        run->now += (octo_time_ns)take(input) * OCTO_MS;
        break;
    case WORD_UP:
        node = take(input);
        octo_rpc_up(run->rpc, run->now, 1 + node % NODES, node / 128 == 0);
        break;
    case WORD_ASK:
        ask(run, input, true);
        break;
    case WORD_TELL:
        ask(run, input, false);
        break;
    case WORD_ANSWER:
        if (octo_rpc_answer(run->rpc, &run->link, run->now, run->task, run->link.context,
                            take(input) % BYTES_MAX) == OCTO_ERR_OK)
            octo_assert(octo_rpc_answer(run->rpc, &run->link, run->now, run->task, NULL, 0) ==
                        OCTO_ERR_STALE);
        break;
    case WORD_COUNT:
        break;
    }
    drain(run);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct run run;
    struct input input = {data, size};
    const struct octo_rpc_config config = {.cluster_id = CLUSTER,
                                           .node_id = SELF,
                                           .seed = 9,
                                           .requests_max = AT_ONCE,
                                           .tasks_max = AT_ONCE,
                                           .bytes_max = BYTES_MAX};
    const size_t bytes = octo_rpc_bytes(&config);
    void *const block = aligned_alloc(64, octo_align_up(bytes, 64));

    run = (struct run){.now = OCTO_SECOND, .link = {.context = &run, .send = frame_send}};
    octo_assert(octo_rpc_init(block, bytes, &config, &run.rpc) == OCTO_ERR_OK);
    octo_assert(octo_rpc_serve(run.rpc, 1) == OCTO_ERR_OK);
    while (input.size > 0)
        step(&run, &input);
    /* Tasks wait for as long as their askers say; requests of this node for 255 ms at most. */
    run.now += OCTO_SECOND;
    drain(&run);
    octo_assert(octo_rpc_counts(run.rpc)->waiting == 0);
    for (uint32_t i = 0; i < run.labels; i++)
        octo_assert(run.deadlines[i] == 0);
    run.now = OCTO_NEVER - 1;
    drain(&run);
    octo_assert(octo_rpc_counts(run.rpc)->tasks == 0);
    free(block);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    /* Node 2 gives a ticket, is asked and answers, twice; then nobody does, and time passes. */
    static const uint8_t asks[] = {WORD_UP,
                                   1,
                                   WORD_TIME,
                                   1,
                                   WORD_BACK,
                                   FRAME_TICKET,
                                   7,
                                   0,
                                   WORD_ASK,
                                   2,
                                   1,
                                   99,
                                   2,
                                   'h',
                                   'i',
                                   WORD_BACK,
                                   FRAME_END + FRAME_KINDS,
                                   0,
                                   2,
                                   'o',
                                   'k',
                                   WORD_BACK,
                                   FRAME_END + FRAME_KINDS,
                                   0,
                                   0,
                                   WORD_TELL,
                                   2,
                                   1,
                                   0,
                                   1,
                                   '!',
                                   WORD_ASK,
                                   2,
                                   1,
                                   50,
                                   0,
                                   WORD_TIME,
                                   200};
    /* Node 3 says hello, asks with the ticket that it gets, doubles that, and hears an answer. */
    static const uint8_t asked[] = {WORD_FRAME,
                                    2,
                                    FRAME_HELLO,
                                    0,
                                    64,
                                    77,
                                    0,
                                    0,
                                    0,
                                    WORD_BACK,
                                    FRAME_ASK + FRAME_KINDS,
                                    0,
                                    1,
                                    'x',
                                    WORD_ANSWER,
                                    3,
                                    WORD_BACK,
                                    FRAME_ASK + FRAME_KINDS,
                                    0,
                                    1,
                                    'x',
                                    WORD_TIME,
                                    255};
    static const uint8_t nonsense[] = {WORD_BYTES, 2, 9, 1,           2, 3,          4,  5, 6,
                                       7,          8, 9, WORD_FRAME,  1, FRAME_VOID, 1,  2, 3,
                                       4,          5, 0, WORD_ANSWER, 1, WORD_UP,    255};

    seed_put(directory, "asks", asks, sizeof asks);
    seed_put(directory, "asked", asked, sizeof asked);
    seed_put(directory, "nonsense", nonsense, sizeof nonsense);
}
