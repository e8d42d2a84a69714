/* One node sends requests to another over a link that takes no time. A model of kernel/rpc/rpc.h
 * predicts every error, event, deadline and counter. */
#include "tests/drills/drills.h"

#define CLUSTER   0x1234u
#define BYTES_MAX 24u
#define HEADER    40u
#define CALLS     120u

/* These describe a frame (kernel/rpc/frame.h). */
enum { HELLO = 1, TICKET, ASK, TELL, END, VOID };
enum { AT_VERSION = 8, AT_KIND, AT_CODE, AT_TICKET = 16, AT_NUMBER = 24, AT_EXTRA = 32 };

static const uint8_t PAYLOAD[BYTES_MAX + 2] = "abcdefghijklmnopqrstuvwxy";

struct packet {
    uint32_t size;
    uint8_t bytes[OCTO_RPC_HEADER_BYTES + BYTES_MAX];
};

struct side {
    struct octo_rpc_config config;
    struct octo_rpc *rpc;
    struct octo_rpc_link link;
    struct octo_rpc_counts counts; /* These are the model's. */
    octo_node_id peer;
    enum octo_err refusal; /* The link returns this. */
    struct packet sent;
};

struct call {
    octo_time_ns deadline;
    uint64_t task;
    bool waits, open;
};

struct pair {
    struct drill *drill;
    struct side asker, server;
    octo_time_ns now;
    uint32_t served, count;
    struct octo_rpc_event event;
    struct call calls[CALLS]; /* A request's label is its index. */
};

static enum octo_err frame_keep(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct side *const side = context;

    EXPECT(to == side->peer && size <= sizeof side->sent.bytes && side->sent.size == 0);
    side->sent.size = side->refusal == OCTO_ERR_OK ? size : 0;
    memcpy(side->sent.bytes, bytes, size);
    return side->refusal;
}

static struct packet sent_take(struct side *side)
{
    const struct packet packet = side->sent;

    EXPECT(packet.size >= HEADER);
    side->sent.size = 0;
    return packet;
}

static bool next(struct pair *pair, struct side *side)
{
    return octo_rpc_next(side->rpc, &side->link, pair->now, &pair->event);
}

static void deliver(struct pair *pair, struct side *to, const struct packet *packet)
{
    octo_rpc_received(to->rpc, &to->link, pair->now, to->peer, packet->bytes, packet->size);
}

/* A copy with one defect precedes the frame. It has no effect, even with a valid checksum. */
static void carry(struct pair *pair, struct side *to, const struct packet *intact)
{
    struct packet packet = *intact;
    struct drill *const drill = pair->drill;
    const uint32_t how = drill_draw(drill, 10), kind = packet.bytes[AT_KIND];
    const bool request = kind == ASK || kind == TELL;
    octo_node_id from = to->peer;
    uint64_t cluster = CLUSTER;

    if (how == 0)
        from = (octo_node_id)drill_among(drill, 0, OCTO_NODE_ID_MAX + 1);
    else if (how == 1)
        packet.bytes[AT_VERSION]++;
    else if (how == 2)
        packet.bytes[AT_KIND] = (uint8_t)drill_among(drill, 0, VOID + 1);
    else if (how == 3)
        packet.size = HEADER - 1;
    else if (how == 4 || (how == 5 && kind != HELLO))
        drill_put(packet.bytes + (how == 4 ? AT_TICKET : AT_NUMBER), 8, 0);
    else if (how == 6 && (kind == ASK || kind == TICKET))
        drill_put(packet.bytes + AT_EXTRA, 8, 0);
    else if (how == 7 && (request || kind == END))
        drill_put(packet.bytes + AT_CODE, 2, request ? OCTO_RPC_HANDLERS_MAX : OCTO_RPC_EXPIRED);
    else if (how == 8 && !request && packet.bytes[AT_CODE] != OCTO_RPC_ANSWERED)
        packet.size++;
    else
        cluster++;
    octo_put_u64(packet.bytes, octo_hash(packet.bytes + 8, packet.size - 8, cluster));
    octo_rpc_received(to->rpc, &to->link, pair->now, from, packet.bytes, packet.size);
    EXPECT(octo_rpc_counts(to->rpc)->refused == ++to->counts.refused && to->sent.size == 0);
    deliver(pair, to, intact);
}

static bool brings(const struct octo_rpc_event *event, uint32_t size)
{
    return event->size == size && (size == 0 || memcmp(event->bytes, PAYLOAD, size) == 0);
}

static struct call *end_take(struct pair *pair, enum octo_rpc_end end)
{
    const struct octo_rpc_event *const event = &pair->event;

    EXPECT(next(pair, &pair->asker) && event->kind == OCTO_RPC_EVENT_END && event->end == end);
    EXPECT(event->node == pair->server.config.node_id && event->label < pair->count);
    EXPECT(pair->calls[event->label].waits && octo_rpc_end_text(end)[0] != '\0');
    pair->calls[event->label].waits = false;
    pair->asker.counts.waiting--;
    pair->asker.counts.ends[end]++;
    return &pair->calls[event->label];
}

static void reply_carry(struct pair *pair, struct call *call, enum octo_rpc_end end, uint32_t size)
{
    const struct packet reply = sent_take(&pair->server);

    carry(pair, &pair->asker, &reply);
    EXPECT(end_take(pair, end) == call && brings(&pair->event, size));
    deliver(pair, &pair->asker, &reply);
    pair->asker.counts.late++;
}

static void side_start(struct pair *pair, struct side *side)
{
    struct octo_rpc_config bad[7];
    const size_t bytes = octo_rpc_bytes(&side->config);
    void *const block = memset(drill_alloc(pair->drill, bytes), 0xa5, bytes);

    for (uint32_t i = 0; i < LENGTH(bad); i++)
        bad[i] = side->config;
    bad[0].node_id = bad[1].requests_max = bad[2].tasks_max = 0;
    bad[3].node_id = OCTO_NODE_ID_MAX + 1;
    bad[4].requests_max = bad[5].tasks_max = OCTO_RPC_AT_ONCE_MAX + 1;
    bad[6].bytes_max = OCTO_RPC_BYTES_MAX + 1;
    for (uint32_t i = 0; i < LENGTH(bad); i++)
        EXPECT(octo_rpc_init(block, bytes, &bad[i], &side->rpc) == OCTO_ERR_RANGE);
    bad[6].bytes_max--;
    bad[6].requests_max = bad[6].tasks_max = OCTO_RPC_AT_ONCE_MAX;
    EXPECT(octo_rpc_init(block, octo_rpc_bytes(&bad[6]) - 1, &bad[6], &side->rpc) == OCTO_ERR_FULL);
    side->config.seed++;
    EXPECT(octo_rpc_init(block, bytes, &side->config, &side->rpc) == OCTO_ERR_OK);
    EXPECT(octo_rpc_serve(side->rpc, OCTO_RPC_HANDLERS_MAX) == OCTO_ERR_RANGE);
    EXPECT(octo_rpc_serve(side->rpc, pair->served) == OCTO_ERR_OK);
    side->link = (struct octo_rpc_link){side, frame_keep};
    memset(&side->counts, 0, sizeof side->counts);
}

/* The asker gets a ticket. If the server has restarted, that ends all requests. */
static void greet(struct pair *pair, bool restarted)
{
    struct side *const asker = &pair->asker;
    const struct octo_rpc_request request = {.to = asker->peer};

    EXPECT(octo_rpc_tell(asker->rpc, &asker->link, &request) == OCTO_ERR_NOT_READY);
    EXPECT(octo_rpc_deadline(asker->rpc) <= pair->now && !next(pair, asker));
    const struct packet hello = sent_take(asker);
    EXPECT(octo_rpc_deadline(asker->rpc) > pair->now);
    carry(pair, &pair->server, &hello);
    const struct packet ticket = sent_take(&pair->server);
    carry(pair, asker, &ticket);
    while (restarted && asker->counts.waiting != 0)
        (void)end_take(pair, OCTO_RPC_LOST);
    EXPECT(octo_rpc_reached(asker->rpc, asker->peer));
}

/* Draws a size and a state of the link, and returns the error that these cause. */
static enum octo_err send_draw(struct pair *pair, struct side *side, uint32_t *size)
{
    const uint32_t most =
        (uint32_t)octo_min_u64(pair->asker.config.bytes_max, pair->server.config.bytes_max);

    *size = (uint32_t)drill_among(pair->drill, 0, most / 2, most, most, most + 1);
    side->refusal = drill_draw(pair->drill, 8) == 0 ? OCTO_ERR_FULL : OCTO_ERR_OK;
    return *size > most ? OCTO_ERR_RANGE : side->refusal;
}

static void request_carry(struct pair *pair, const struct octo_rpc_request *request,
                          struct call *call)
{
    struct side *const server = &pair->server;
    const struct octo_rpc_event *const event = &pair->event;
    const struct packet packet = sent_take(&pair->asker);

    carry(pair, server, &packet);
    if (request->handler != pair->served && call == NULL) {
        server->counts.refused++;
    } else if (request->handler != pair->served) {
        reply_carry(pair, call, OCTO_RPC_NO_HANDLER, 0);
    } else if (call != NULL && server->counts.tasks == server->config.tasks_max) {
        reply_carry(pair, call, OCTO_RPC_BUSY, 0);
    } else {
        EXPECT(next(pair, server) && event->node == server->peer && event->handler == pair->served);
        EXPECT(event->kind == (call != NULL ? OCTO_RPC_EVENT_TASK : OCTO_RPC_EVENT_TOLD) &&
               brings(event, request->size));
        if (call != NULL) {
            EXPECT(event->task != 0 && event->deadline == call->deadline);
            call->task = event->task;
            call->open = true;
            server->counts.tasks++;
            server->counts.tasks_taken++;
        }
    }
    deliver(pair, server, &packet);
    server->counts.doubled++;
}

static void request_send(struct pair *pair, bool asks)
{
    struct drill *const drill = pair->drill;
    struct side *const asker = &pair->asker;
    struct octo_rpc_request request = {
        .to = asker->peer, .handler = pair->served, .bytes = PAYLOAD, .label = pair->count};
    enum octo_err err = send_draw(pair, asker, &request.size);
    const uint32_t how = drill_draw(drill, 24);

    request.deadline = how == 0 ? pair->now : pair->now + 1 + drill_draw(drill, 1000);
    if (how == 1)
        request.to = (octo_node_id)drill_among(drill, 0, OCTO_NODE_ID_MAX + 1);
    else if (how == 2)
        request.handler = OCTO_RPC_HANDLERS_MAX;
    else if (how < 6)
        request.handler ^= 1u << drill_draw(drill, 10);
    if ((how == 0 && asks) || how == 1 || how == 2)
        err = OCTO_ERR_RANGE;
    else if (err == OCTO_ERR_OK && asks && asker->counts.waiting == asker->config.requests_max)
        err = OCTO_ERR_FULL;
    EXPECT(err == (asks ? octo_rpc_ask(asker->rpc, &asker->link, pair->now, &request)
                        : octo_rpc_tell(asker->rpc, &asker->link, &request)));
    if (err != OCTO_ERR_OK)
        return;
    asker->counts.asked += asks;
    asker->counts.waiting += asks;
    asker->counts.told += !asks;
    pair->calls[pair->count] = (struct call){.deadline = request.deadline, .waits = asks};
    pair->count += asks;
    request_carry(pair, &request, asks ? &pair->calls[request.label] : NULL);
}

static void answer_send(struct pair *pair, struct call *call)
{
    struct side *const server = &pair->server;
    uint32_t size;
    const enum octo_err err = send_draw(pair, server, &size);

    EXPECT(octo_rpc_answer(server->rpc, &server->link, pair->now, call->task, PAYLOAD, size) ==
           (call->open ? err : OCTO_ERR_STALE));
    if (!call->open || err != OCTO_ERR_OK)
        return;
    call->open = false;
    server->counts.tasks--;
    server->counts.tasks_answered++;
    reply_carry(pair, call, OCTO_RPC_ANSWERED, size);
}

/* Between calls, each request that waits has an open task with the same deadline. */
static void expire(struct pair *pair)
{
    struct side *const asker = &pair->asker, *const server = &pair->server;
    octo_time_ns due = OCTO_NEVER;

    for (uint32_t i = 0; i < pair->count; i++)
        due = pair->calls[i].waits ? octo_min_u64(due, pair->calls[i].deadline) : due;
    EXPECT(octo_rpc_deadline(asker->rpc) == due && octo_rpc_deadline(server->rpc) == due);
    if (due == OCTO_NEVER)
        return;
    pair->now = due - 1;
    EXPECT(!next(pair, asker) && !next(pair, server));
    pair->now = due;
    while (octo_rpc_deadline(asker->rpc) <= due) {
        struct call *const call = end_take(pair, OCTO_RPC_EXPIRED);
        EXPECT(call->deadline == due);
        call->open = false;
        answer_send(pair, call);
        server->counts.tasks--;
        server->counts.tasks_expired++;
    }
}

/* The link comes back, perhaps to a restarted server, or a request finds that one out. */
static void reconnect(struct pair *pair)
{
    struct side *const asker = &pair->asker;
    const struct octo_rpc_request request = {
        .to = asker->peer, .deadline = OCTO_NEVER, .label = pair->count};
    const uint32_t how = drill_draw(pair->drill, 4);

    if (how != 0)
        side_start(pair, &pair->server);
    for (uint32_t i = 0; how != 0 && i < pair->count; i++)
        pair->calls[i] = (struct call){.waits = pair->calls[i].waits};
    if (how == 1 && octo_rpc_ask(asker->rpc, &asker->link, pair->now, &request) == OCTO_ERR_OK) {
        const struct packet packet = sent_take(asker);
        pair->calls[pair->count++] = (struct call){.waits = true};
        asker->counts.asked++;
        asker->counts.waiting++;
        pair->server.counts.outdated++;
        carry(pair, &pair->server, &packet);
        reply_carry(pair, &pair->calls[request.label], OCTO_RPC_LOST, 0);
    } else {
        const octo_node_id other = asker->peer > OCTO_NODES_MAX ? asker->peer - OCTO_NODES_MAX
                                                                : asker->peer + OCTO_NODES_MAX;
        octo_rpc_up(asker->rpc, pair->now, how == 2 ? other : asker->peer, false);
        while (how == 2 && asker->counts.waiting != 0)
            (void)end_take(pair, OCTO_RPC_LOST);
        EXPECT(!next(pair, asker) && asker->sent.size == 0 &&
               octo_rpc_deadline(asker->rpc) > pair->now);
        octo_rpc_up(asker->rpc, pair->now, asker->peer, true);
    }
    greet(pair, how != 0);
}

static void side_judge(struct pair *pair, struct side *side)
{
    side->refusal = OCTO_ERR_OK;
    EXPECT(!next(pair, side) && side->sent.size == 0);
    EXPECT(memcmp(octo_rpc_counts(side->rpc), &side->counts, sizeof side->counts) == 0);
}

void drill_of_rpc(struct drill *drill)
{
    struct pair pair = {.drill = drill, .now = OCTO_SECOND};
    struct side *const sides[] = {&pair.asker, &pair.server};

    pair.served = (uint32_t)drill_among(drill, 0, 63, 64, OCTO_RPC_HANDLERS_MAX - 1);
    pair.asker.peer = (octo_node_id)drill_among(drill, 1, OCTO_NODES_MAX, OCTO_NODE_ID_MAX);
    pair.server.peer = pair.asker.peer == 1 ? OCTO_NODE_ID_MAX : 1;
    for (uint32_t at = 0; at < 2; at++) {
        struct octo_rpc_config *const config = &sides[at]->config;
        *config = (struct octo_rpc_config){
            .cluster_id = CLUSTER, .node_id = sides[!at]->peer, .seed = 1000 * at};
        config->requests_max = (uint32_t)drill_among(drill, 1, 9, 20);
        config->tasks_max = (uint32_t)drill_among(drill, 1, 9, 20);
        config->bytes_max = (uint32_t)drill_among(drill, 0, 7, BYTES_MAX, BYTES_MAX);
        side_start(&pair, sides[at]);
    }
    octo_rpc_up(pair.asker.rpc, pair.now, pair.asker.peer, true);
    greet(&pair, false);
    for (uint32_t i = 0; i < CALLS; i++) {
        const uint32_t how = drill_draw(drill, 24);
        if (how == 0)
            reconnect(&pair);
        else if (how < 4)
            expire(&pair);
        else if (how < 11 && pair.count != 0)
            answer_send(
                &pair,
                &pair.calls[pair.count - 1 - drill_draw(drill, octo_min_u64(pair.count, 6))]);
        else
            request_send(&pair, how < 21);
        side_judge(&pair, &pair.asker);
        side_judge(&pair, &pair.server);
    }
}
