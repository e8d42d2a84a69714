/* Messages between nodes through a real transport: each node has an endpoint, and what endpoints
 * write travels as byte streams, in order, as TCP would carry it.
 *
 * A connection has two ends; each sends a queue of segments that arrive one after the other. What
 * is lost is sent again after a while, and what cannot pass waits, until an endpoint loses
 * patience. A process that is killed closes its connections; one that loses power says nothing, and
 * whoever writes to it learns that it is gone when its machine is there again.
 */
#include "sim/world/network.h"
#include "sim/octo/kernel/streams.h"
#include "sim/octo/kernel/rpc.h"

#define CONNECTIONS_MAX 1024u
#define SEGMENT_BYTES   1440u
#define WINDOW          128u /* segments under way from one end; more wait in its endpoint */
#define RESEND_NS       (50 * OCTO_MS) /* what could not pass is tried again */
#define LOST_NS         (200 * OCTO_MS)

/* Short, as the simulated time-outs of elections are. */
#define HANDSHAKE_NS OCTO_SECOND
#define SILENCE_NS   OCTO_SECOND
#define REDIAL_NS    (100 * OCTO_MS)
#define UNPROVEN_MAX 16u

/* Details of keys, beyond the types of messages: bit 0: of a bulk connection, bit 1: by whom it was
 * accepted. */
#define DETAIL_STREAM 64u
#define DETAIL_LANE   4u /* times what comes after BULK: of a connection for that lane */

#define NONE UINT32_MAX

enum connection_state {
    CONNECTION_FREE = 0,
    CONNECTION_BEGUN, /* on its way to whom it is for */
    CONNECTION_OPEN,
};

struct segment {
    struct segment *next;
    octo_time_ns when; /* it arrives, if it can */
    uint32_t size;     /* 0: the end of the stream */
    uint8_t bytes[SEGMENT_BYTES];
};

struct end {
    octo_node_id node;
    octo_stream stream;
    bool open;
    bool armed;                   /* an item of the queue looks after what this end sends */
    bool full;                    /* its endpoint has more to write */
    struct segment *first, *last; /* under way */
    uint32_t count;
    octo_time_ns busy_until; /* nothing overtakes what was sent before */
    uint64_t offset;
};

struct connection {
    enum connection_state state;
    uint32_t generation;
    uint64_t name; /* stands for who dialed whom, and how often before */
    uint8_t detail;
    struct end ends[2]; /* who dialed, who accepted */
};

struct host_endpoint {
    struct octo_endpoint *endpoint; /* NULL: the node is down */
    void *block;
    size_t block_bytes;
    uint32_t *connections; /* by stream */
    octo_time_ns timer_at; /* an item comes then */
    uint64_t timer;        /* its generation */
    bool dark;             /* the machine lost power, and did not start again */
};

struct octo_streams {
    const struct octo_transport *transport; /* a constant of the program, as the machine is */
    uint32_t lanes;                         /* besides the kernel's */
    struct octo_transport_peer peers[OCTO_SIM_NODES_MAX];
    uint8_t secrets[OCTO_SIM_NODES_MAX + 1][OCTO_TRANSPORT_KEY_BYTES];
    struct host_endpoint hosts[OCTO_SIM_NODES_MAX + 1];
    uint64_t dialed; /* connections so far */
    struct connection connections[CONNECTIONS_MAX];
    struct segment *free_segments;
};

/* ---- Endpoints ------------------------------------------------------------------------------- */

static void draw_bytes(uint64_t seed, uint8_t out[32])
{
    for (uint32_t i = 0; i < 4; i++)
        octo_put_u64(out + 8 * (size_t)i, octo_mix(seed + i * 0x9e3779b97f4a7c15ull));
}

/* Keys are the seed's. */
static void keys_make(struct octo_streams *streams, uint64_t seed, uint32_t node_count)
{
    for (octo_node_id id = 1; id <= node_count; id++) {
        uint8_t random[32];
        draw_bytes(octo_mix(seed ^ 0x6b6579) + id, random);
        streams->peers[id - 1].node_id = id;
        streams->transport->key_make(random, streams->secrets[id], streams->peers[id - 1].key);
    }
}

static struct octo_transport_config endpoint_config(const struct octo_streams *streams,
                                                    const struct octo_config *config,
                                                    octo_node_id id)
{
    struct octo_transport_config wanted = {
        .cluster_id = config->cluster_id,
        .node_id = id,
        .peers = streams->peers,
        .peer_count = config->node_count,
        .message_bytes_max = config->message_bytes_max,
        .unproven_max = UNPROVEN_MAX,
        .handshake_ns = HANDSHAKE_NS,
        .silence_ns = SILENCE_NS,
        .redial_ns = REDIAL_NS,
        .lanes = streams->lanes,
    };
    memcpy(wanted.secret, streams->secrets[id], sizeof wanted.secret);
    return wanted;
}

static uint32_t lanes_of(const struct octo_sim_options *options)
{
    return tuning_has(&options->tuning, OCTO_TUNE_NODE_REQUESTS) ? 1u << OCTO_LANE_RPC : 0;
}

size_t streams_bytes(const struct octo_sim_options *options, const struct octo_config *config)
{
    if (!options->transport || octo_sim_transport() == NULL)
        return 0;
    struct octo_streams streams = {.transport = octo_sim_transport(), .lanes = lanes_of(options)};
    keys_make(&streams, options->seed, options->node_count);
    const struct octo_transport_config wanted = endpoint_config(&streams, config, 1);
    return sizeof streams + options->node_count * (octo_sim_transport()->bytes(&wanted) + 4096);
}

bool streams_create(struct octo_world *world)
{
    if (!world->options.transport)
        return true;
    struct octo_streams *const streams = octo_arena_alloc(&world->arena, sizeof *streams);
    if (streams == NULL || octo_sim_transport() == NULL)
        return false;
    memset(streams, 0, sizeof *streams);
    kernel_of(world)->streams = streams;
    streams->transport = octo_sim_transport();
    streams->lanes = lanes_of(&world->options);
    keys_make(streams, world->options.seed, world->options.node_count);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct host_endpoint *const host = &streams->hosts[id];
        const struct octo_transport_config wanted =
            endpoint_config(streams, &replicas_of(world)->config, id);
        host->block_bytes = octo_sim_transport()->bytes(&wanted);
        octo_assert(host->block_bytes > 0);
        host->block = octo_arena_alloc(&world->arena, host->block_bytes);
        if (host->block == NULL)
            return false;
    }
    return true;
}

/* ---- Segments -------------------------------------------------------------------------------- */

static struct segment *segment_take(struct octo_world *world)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    struct segment *segment = streams->free_segments;
    if (segment != NULL)
        streams->free_segments = segment->next;
    else
        segment = octo_arena_alloc(&world->arena, sizeof *segment);
    octo_assert(segment != NULL);
    return segment;
}

static void segment_append(struct octo_world *world, struct end *end, const uint8_t *bytes,
                           uint32_t size)
{
    struct segment *const segment = segment_take(world);
    segment->next = NULL;
    segment->when = end->busy_until;
    segment->size = size;
    if (size > 0)
        memcpy(segment->bytes, bytes, size);
    if (end->first == NULL)
        end->first = segment;
    else
        end->last->next = segment;
    end->last = segment;
    end->count++;
}

static void segment_drop(struct octo_streams *streams, struct end *end)
{
    struct segment *const segment = end->first;
    end->first = segment->next;
    end->count--;
    segment->next = streams->free_segments;
    streams->free_segments = segment;
}

/* ---- Connections ----------------------------------------------------------------------------- */

static uint32_t connection_number(const struct octo_streams *streams,
                                  const struct connection *connection)
{
    return (uint32_t)(connection - streams->connections);
}

/* An item that looks after what ends[side] sends. */
static void arm(struct octo_world *world, struct connection *connection, int side,
                octo_time_ns when)
{
    if (connection->ends[side].armed)
        return;
    connection->ends[side].armed = true;
    const uint32_t number = connection_number(kernel_of(world)->streams, connection);
    world_at_named(world, octo_max_u64(when, world->now), OCTO_ITEM_STREAM,
                   2 * number + (uint32_t)side, connection->generation,
                   connection->name + (uint32_t)side);
}

static void connection_free(struct octo_streams *streams, struct connection *connection)
{
    for (int side = 0; side < 2; side++) {
        while (connection->ends[side].first != NULL)
            segment_drop(streams, &connection->ends[side]);
    }
    *connection = (struct connection){.generation = connection->generation + 1};
}

/* An end is closed by its own side; the other one hears of it behind all that was sent. */
static void end_close(struct octo_world *world, struct connection *connection, int side, bool told)
{
    struct end *const end = &connection->ends[side];
    if (!end->open)
        return;
    end->open = false;
    if (connection->state != CONNECTION_OPEN || !connection->ends[1 - side].open) {
        connection_free(kernel_of(world)->streams, connection);
    } else if (told) {
        end->busy_until =
            octo_max_u64(end->busy_until, world->now + world->drawing.latency_base_ns);
        segment_append(world, end, NULL, 0);
        arm(world, connection, side, end->first->when);
    }
}

static void drain(struct octo_world *world, octo_node_id id);

/* The endpoint at an end hears that the connection is over. */
static void end_hear(struct octo_world *world, struct connection *connection, int side)
{
    const struct end end = connection->ends[side];
    connection_free(kernel_of(world)->streams, connection);
    if (!end.open)
        return;
    struct octo_endpoint *const endpoint = kernel_of(world)->streams->hosts[end.node].endpoint;
    kernel_of(world)->streams->transport->closed(endpoint, world->now, end.stream);
    drain(world, end.node);
}

static bool dial(struct octo_world *world, octo_node_id from,
                 const struct octo_transport_event *event)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    struct connection *connection = streams->connections;
    const struct connection *const end = connection + CONNECTIONS_MAX;
    while (connection < end && connection->state != CONNECTION_FREE)
        connection++;
    if (connection == end)
        return false;
    connection->state = CONNECTION_BEGUN;
    connection->detail =
        event->lane <= OCTO_LANE_BULK
            ? DETAIL_STREAM + (event->lane == OCTO_LANE_BULK)
            : (uint8_t)(DETAIL_STREAM + DETAIL_LANE * (uint32_t)(event->lane - OCTO_LANE_BULK));
    connection->name = ++streams->dialed;
    connection->ends[0] = (struct end){.node = from, .stream = event->stream, .open = true};
    connection->ends[1] = (struct end){.node = event->node};
    streams->hosts[from].connections[event->stream] = connection_number(streams, connection);
    arm(world, connection, 0, world->now + 2 * world->drawing.latency_base_ns);
    return true;
}

static void answer(struct octo_world *world, struct connection *connection)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    struct end *const ends = connection->ends;
    struct host_endpoint *const host = &streams->hosts[ends[1].node];
    if (host->dark) {
        arm(world, connection, 0, world->now + RESEND_NS);
        return;
    }
    if (host->endpoint != NULL)
        ends[1].stream = streams->transport->accept(host->endpoint, world->now, ends[0].node);
    if (host->endpoint == NULL || ends[1].stream == OCTO_STREAM_NONE) {
        end_hear(world, connection, 0);
        return;
    }
    const octo_node_id from = ends[0].node, to = ends[1].node;
    host->connections[ends[1].stream] = connection_number(streams, connection);
    ends[1].open = true;
    connection->state = CONNECTION_OPEN;
    streams->transport->connected(streams->hosts[from].endpoint, world->now, ends[0].stream);
    drain(world, to);
    drain(world, from);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* What the endpoint writes at a time is one packet to the network's faults. */
static void launch(struct octo_world *world, struct connection *connection, int side,
                   const uint8_t *bytes, uint32_t size)
{
    struct end *const end = &connection->ends[side];
    struct octo_key key = {
        .detail = connection->detail + (uint8_t)(2 * side),
        .actor = (uint8_t)end->node,
        .target = (uint8_t)connection->ends[1 - side].node,
        .incarnation = world->hosts[end->node].incarnation,
        .identity = {connection->name, end->offset},
    };
    uint64_t bits = 0;
    octo_time_ns late = network_late(world, &key, size);
    if (network_strikes(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key), &bits)) {
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, size);
        late += LOST_NS; /* it is sent again */
    }
    if (network_strikes(world, &key, OCTO_DECIDE_MESSAGE_DUPLICATED, world->drawing.duplicate_ppm,
                        &bits)) /* the receiving system drops the second */
        record_fault(world, OCTO_FAULT_MESSAGE_DUPLICATED, key.actor, key.target, size);
    const bool altered = network_strikes(world, &key, OCTO_DECIDE_MESSAGE_CORRUPTED,
                                         world->drawing.corrupt_ppm, &bits);
    key.purpose = OCTO_DECIDE_MESSAGE_LATENCY;
    end->busy_until =
        octo_max_u64(end->busy_until, world->now + late + network_latency(world, &key));
    for (uint32_t at = 0; at < size; at += SEGMENT_BYTES)
        segment_append(world, end, bytes + at, (uint32_t)octo_min_u64(size - at, SEGMENT_BYTES));
    if (altered)
        network_corrupt(world, key.actor, key.target, end->last->bytes, end->last->size, bits);
    end->offset += size;
    arm(world, connection, side, end->first->when);
}

static void write_out(struct octo_world *world, struct connection *connection, int side)
{
    const struct octo_transport *const transport = kernel_of(world)->streams->transport;
    struct end *const end = &connection->ends[side];
    struct octo_endpoint *const endpoint = kernel_of(world)->streams->hosts[end->node].endpoint;
    const uint8_t *bytes;
    end->full = end->count >= WINDOW;
    while (!end->full) {
        const uint32_t size = transport->output(endpoint, world->now, end->stream, &bytes);
        if (size == 0)
            return;
        launch(world, connection, side, bytes, size);
        transport->sent(endpoint, world->now, end->stream, size);
        end->full = end->count >= WINDOW;
    }
}

/* ---- What endpoints want --------------------------------------------------------------------- */

static void message(struct octo_world *world, octo_node_id id,
                    const struct octo_transport_event *event)
{
    world->deliveries++;
    if (event->lane == OCTO_LANE_RPC) {
        rpc_received(world, id, event->node, event->bytes, event->size);
        return;
    }
    struct octo_event arrival = {
        .kind = OCTO_EVENT_MESSAGE,
        .message = {.bytes = event->bytes, .size = event->size},
    };
    kernel_step(world, id, &arrival);
}

/* The connection of an endpoint's stream, and which end of it that is; NULL if it has none. */
static struct connection *stream_find(struct octo_streams *streams, octo_node_id id,
                                      octo_stream stream, int *side)
{
    const uint32_t number = streams->hosts[id].connections[stream];
    if (number == NONE)
        return NULL;
    struct connection *const connection = &streams->connections[number];
    for (*side = 0; *side < 2; (*side)++) {
        const struct end *const end = &connection->ends[*side];
        if (end->open && end->node == id && end->stream == stream)
            return connection;
    }
    return NULL;
}

static void handle(struct octo_world *world, octo_node_id id,
                   const struct octo_transport_event *event)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    struct connection *connection;
    int side = 0;
    switch (event->kind) {
    case OCTO_TRANSPORT_CONNECT:
        if (!dial(world, id, event))
            streams->transport->closed(streams->hosts[id].endpoint, world->now, event->stream);
        return;
    case OCTO_TRANSPORT_CLOSE:
        connection = stream_find(streams, id, event->stream, &side);
        if (connection != NULL)
            end_close(world, connection, side, true);
        return;
    case OCTO_TRANSPORT_WRITE:
        connection = stream_find(streams, id, event->stream, &side);
        if (connection != NULL)
            write_out(world, connection, side);
        return;
    case OCTO_TRANSPORT_MESSAGE:
        message(world, id, event);
        return;
    case OCTO_TRANSPORT_UP:
    case OCTO_TRANSPORT_DOWN:
        if (event->lane == OCTO_LANE_RPC)
            rpc_connected(world, id, event->node, event->kind == OCTO_TRANSPORT_UP);
        return;
    case OCTO_TRANSPORT_REFUSED:
    case OCTO_TRANSPORT_RECEIVING:
        return;
    }
}

static void timer_arm(struct octo_world *world, octo_node_id id)
{
    struct host_endpoint *const host = &kernel_of(world)->streams->hosts[id];
    const octo_time_ns due = kernel_of(world)->streams->transport->deadline(host->endpoint);
    if (due >= host->timer_at)
        return;
    host->timer_at = octo_max_u64(due, world->now);
    world_at(world, host->timer_at, OCTO_ITEM_ENDPOINT, id, ++host->timer);
}

static void drain(struct octo_world *world, octo_node_id id)
{
    const struct octo_streams *const streams = kernel_of(world)->streams;
    const struct host_endpoint *const host = &streams->hosts[id];
    struct octo_transport_event event;
    /* A message may end the node, or the run. */
    while (!world->over && host->endpoint != NULL &&
           streams->transport->next(host->endpoint, world->now, &event))
        handle(world, id, &event);
    if (host->endpoint != NULL)
        timer_arm(world, id);
}

/* ---- Items of the queue ---------------------------------------------------------------------- */

/* The first segment of ends[side] reaches the other end. False: the connection, or whoever was at
 * that end, is gone. */
static bool arrive(struct octo_world *world, struct connection *connection, int side)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    const uint32_t generation = connection->generation;
    const struct end to = connection->ends[1 - side];
    const struct host_endpoint *const host = &streams->hosts[to.node];
    static _Thread_local uint8_t bytes[SEGMENT_BYTES]; /* the segment may be used again meanwhile */
    const uint32_t size = connection->ends[side].first->size;
    memcpy(bytes, connection->ends[side].first->bytes, size);
    segment_drop(streams, &connection->ends[side]);
    if (size == 0) {
        end_hear(world, connection, 1 - side);
        return false;
    }
    for (uint32_t used = 0; used < size;) {
        used += streams->transport->receive(host->endpoint, world->now, to.stream, bytes + used,
                                            size - used);
        drain(world, to.node);
        if (world->over || host->endpoint == NULL || connection->generation != generation ||
            !connection->ends[1 - side].open)
            return false;
    }
    return true;
}

/* Nobody is at the other end any more. Who lost power cannot say so. */
static void arrive_nowhere(struct octo_world *world, struct connection *connection, int side)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    struct end *const other = &connection->ends[1 - side];
    if (streams->hosts[other->node].dark) {
        arm(world, connection, side, world->now + RESEND_NS);
    } else if (other->first != NULL) { /* its last words are on their way */
        while (connection->ends[side].first != NULL)
            segment_drop(streams, &connection->ends[side]);
    } else {
        end_hear(world, connection, side);
    }
}

void streams_item(struct octo_world *world, const struct octo_item *item)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    struct connection *const connection = &streams->connections[item->subject / 2];
    const int side = (int)(item->subject % 2);
    struct end *const ends = connection->ends;
    if (connection->generation != item->token)
        return;
    ends[side].armed = false;
    const octo_node_id to = ends[1 - side].node;
    const octo_node_id awaited =
        connection->state == CONNECTION_BEGUN && host_is_paused(world, ends[0].node) ? ends[0].node
                                                                                     : to;
    if (network_is_cut(world, ends[0].node, ends[1].node) ||
        network_is_cut(world, ends[1].node, ends[0].node)) {
        arm(world, connection, side, world->now + RESEND_NS);
    } else if (host_is_paused(world, awaited)) {
        arm(world, connection, side, world->hosts[awaited].paused_until);
    } else if (connection->state == CONNECTION_BEGUN) {
        answer(world, connection);
    } else if (!ends[1 - side].open) {
        arrive_nowhere(world, connection, side);
    } else {
        while (ends[side].first != NULL && ends[side].first->when <= world->now) {
            if (!arrive(world, connection, side))
                return;
        }
        if (ends[side].full && ends[side].open)
            write_out(world, connection, side);
        if (ends[side].first != NULL)
            arm(world, connection, side, ends[side].first->when);
    }
}

void streams_timer(struct octo_world *world, const struct octo_item *item)
{
    struct host_endpoint *const host = &kernel_of(world)->streams->hosts[item->subject];
    if (host->endpoint == NULL || host->timer != item->token)
        return;
    if (host_is_paused(world, item->subject)) {
        world_put_off(world, world->hosts[item->subject].paused_until, item);
        return;
    }
    host->timer_at = OCTO_NEVER;
    drain(world, item->subject);
}

/* ---- A node's life --------------------------------------------------------------------------- */

void streams_start(struct octo_world *world, octo_node_id id)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    if (streams == NULL)
        return;
    struct host_endpoint *const host = &streams->hosts[id];
    struct octo_transport_config config = endpoint_config(streams, &replicas_of(world)->config, id);
    draw_bytes(octo_mix(world->options.seed + id) + world->hosts[id].incarnation, config.random);
    const enum octo_err err = streams->transport->init(host->block, host->block_bytes, &config,
                                                       world->now, &host->endpoint);
    octo_assert(err == OCTO_ERR_OK);
    const uint32_t count = streams->transport->streams(host->endpoint);
    if (host->connections == NULL)
        host->connections = octo_arena_alloc(&world->arena, count * sizeof *host->connections);
    octo_assert(host->connections != NULL);
    for (uint32_t i = 0; i < count; i++)
        host->connections[i] = NONE;
    host->timer_at = OCTO_NEVER;
    host->dark = false;
    drain(world, id);
}

void streams_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    if (streams == NULL)
        return;
    streams->hosts[id].endpoint = NULL;
    streams->hosts[id].dark = power_loss;
    for (uint32_t i = 0; i < CONNECTIONS_MAX; i++) {
        struct connection *const connection = &streams->connections[i];
        const int side = connection->ends[0].node == id ? 0 : 1;
        if (connection->state != CONNECTION_FREE && connection->ends[side].node == id)
            end_close(world, connection, side, !power_loss);
    }
}

__attribute__((noinline)) void streams_send(struct octo_world *world, octo_node_id from,
                                            octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    const struct octo_streams *const streams = kernel_of(world)->streams;
    /* What is not sent is lost, as the kernel expects of a network. */
    (void)octo_transport_send(streams->transport, streams->hosts[from].endpoint, world->now, to,
                              bytes, size);
    drain(world, from);
}

enum octo_err streams_send_lane(struct octo_world *world, octo_node_id from, octo_node_id to,
                                enum octo_lane lane, const uint8_t *bytes, uint32_t size)
{
    const struct octo_streams *const streams = kernel_of(world)->streams;
    struct octo_endpoint *const endpoint = streams->hosts[from].endpoint;
    const enum octo_err err = streams->transport->send(endpoint, world->now, to, lane, bytes, size);
    drain(world, from);
    return err;
}
