/* Each bare kernel has an endpoint of a real transport, and the endpoints are connected by the byte
 * streams of the world. The faults of the network affect whole writes. Unlike between servers,
 * one may also be duplicated or corrupted. */
#include "sim/octo/kernel/streams.h"

#include "sim/octo/kernel/rpc.h"
#include "sim/octo/message_list.h"
#include "sim/world/socket.h"

#define PACKET_BYTES 1440u
#define WINDOW       128u /* With this many packets in flight, more wait in the endpoint. */
#define LOST_NS      (200 * OCTO_MS)

/* Short, like the simulated election timeouts. */
#define HANDSHAKE_NS OCTO_SECOND
#define SILENCE_NS   OCTO_SECOND
#define REDIAL_NS    (100 * OCTO_MS)
#define UNPROVEN_MAX 16u

/* The detail of a key is DETAIL_STREAM, plus 1 for the bulk lane or DETAIL_LANE times the distance
 * of a later lane from that, plus DETAIL_ACCEPTED if the writer has accepted the connection. */
#define DETAIL_STREAM   64u
#define DETAIL_ACCEPTED 2u
#define DETAIL_LANE     4u

/* This is the state of one stream of an endpoint. */
struct end {
    struct socket *socket; /* NULL while it is closed */
    octo_node_id node;
    octo_stream stream;
    bool full; /* The endpoint may have more to write. */
    /* The keys of its writes consist of these. `name` counts the connections of the world. */
    uint8_t detail;
    uint64_t name, offset;
};

struct host_endpoint {
    struct octo_endpoint *endpoint; /* NULL: the node is down */
    void *block;
    size_t block_bytes;
    struct end *ends; /* by stream */
    uint32_t end_count;
    octo_time_ns timer_at; /* time of its queued timer item */
    uint64_t timer;        /* its generation */
};

struct octo_streams {
    const struct octo_transport *transport; /* a constant of the program, like the state machine */
    uint32_t lanes;                         /* in addition to the kernel's */
    struct octo_transport_peer peers[OCTO_SIM_NODES_MAX];
    uint8_t secrets[OCTO_SIM_NODES_MAX + 1][OCTO_TRANSPORT_KEY_BYTES];
    struct host_endpoint hosts[OCTO_SIM_NODES_MAX + 1];
    uint64_t dialed;        /* connections so far */
    struct block_pool pool; /* for the message_list that each stream keeps */
};

static void drain(struct octo_world *world, octo_node_id id);
static bool listens(const struct octo_world *world, const struct socket *socket);
static void answer(struct octo_world *world, struct socket *socket);

static struct host_endpoint *host_of(const struct octo_world *world, octo_node_id id)
{
    return &kernel_of(world)->streams->hosts[id];
}

static const struct octo_transport *transport_of(const struct octo_world *world)
{
    return kernel_of(world)->streams->transport;
}

/* ---- Endpoints ------------------------------------------------------------------------------- */

static void draw_bytes(uint64_t seed, uint8_t out[32])
{
    for (uint32_t i = 0; i < 4; i++)
        octo_put_u64(out + 8 * (size_t)i, octo_mix(seed + i * 0x9e3779b97f4a7c15ull));
}

/* The keys derive from the seed. */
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

size_t streams_bytes(const struct octo_sim_options *options, const struct octo_config *config)
{
    if (!options->transport || octo_sim_transport() == NULL)
        return 0;
    struct octo_streams streams = {.transport = octo_sim_transport(), .lanes = 1u << OCTO_LANE_RPC};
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
    streams->pool = pool_unlimited(&world->arena);
    streams->transport = octo_sim_transport();
    streams->lanes = replicas_of(world)->node_requests != 0 ? 1u << OCTO_LANE_RPC : 0;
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
    return sockets_create(
        world, (struct socket_rules){.listens = listens, .accept = answer, .needs_acks = true});
}

/* ---- Writing --------------------------------------------------------------------------------- */

static void launch(struct octo_world *world, struct end *end, const uint8_t *bytes, uint32_t size)
{
    struct octo_key key = {.detail = end->detail,
                           .actor = (uint8_t)end->node,
                           .target = end->socket->other->actor,
                           .incarnation = world->hosts[end->node].incarnation,
                           .identity = {end->name, end->offset}};
    const octo_time_ns arrives = world->now + socket_transit_ns(world, key, size, LOST_NS);
    uint64_t bits;

    end->offset += size;
    if (network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_DUPLICATED,
                             world->swarm.duplicate_ppm,
                             &bits)) /* The receiving system drops the copy. */
        record_fault(world, OCTO_FAULT_MESSAGE_DUPLICATED, key.actor, key.target, size);
    for (; size > PACKET_BYTES; bytes += PACKET_BYTES, size -= PACKET_BYTES)
        (void)socket_packet_send(world, end->socket, arrives, bytes, PACKET_BYTES);
    uint8_t *const last = socket_packet_send(world, end->socket, arrives, bytes, size);
    if (network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_CORRUPTED, world->swarm.corrupt_ppm,
                             &bits))
        network_corrupt(world, key.actor, key.target, last, size, bits);
}

static void write_out(struct octo_world *world, struct end *end)
{
    struct octo_endpoint *const endpoint = host_of(world, end->node)->endpoint;
    const uint8_t *bytes;

    end->full = false;
    while (end->socket->other->queued_count < WINDOW) {
        const uint32_t size =
            transport_of(world)->output(endpoint, world->now, end->stream, &bytes);
        if (size == 0)
            return;
        launch(world, end, bytes, size);
        transport_of(world)->sent(endpoint, world->now, end->stream, size);
    }
    end->full = true;
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* Messages travel from the end that has dialed to the one that has accepted. */
static void end_forget(struct octo_world *world, struct end *end)
{
    const struct stream *const stream = end->socket->stream;
    struct message_list *const list = stream->kept;

    while (stream->ends[1].handler == NULL && list->first != NULL)
        trace_stream_dropped(world, message_list_pop(&kernel_of(world)->streams->pool, list),
                             stream->ends[0].machine, stream->ends[1].machine);
    end->socket = NULL;
}

static void end_close(struct octo_world *world, struct end *end, enum socket_ending ending)
{
    if (end->socket == NULL)
        return;
    socket_close(world, end->socket, ending);
    end_forget(world, end);
}

static void on_writable(struct octo_world *world, void *context)
{
    struct end *const end = context;

    if (end->full)
        write_out(world, end);
}

static void on_connected(struct octo_world *world, void *context)
{
    const struct end *const end = context;

    transport_of(world)->connected(host_of(world, end->node)->endpoint, world->now, end->stream);
    drain(world, end->node);
}

static void on_closed(struct octo_world *world, void *context)
{
    struct end *const end = context;

    if (end->socket != NULL)
        end_forget(world, end);
    transport_of(world)->closed(host_of(world, end->node)->endpoint, world->now, end->stream);
    drain(world, end->node);
}

static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    struct end *const end = context;
    const uint64_t name = end->name;

    if (size == 0) {
        end_close(world, end, SOCKET_CLOSE);
        on_closed(world, end);
    }
    /* A message may end the connection, the node or the run. */
    for (uint32_t used = 0;
         used < size && end->socket != NULL && end->name == name && !world->over;) {
        used += transport_of(world)->receive(host_of(world, end->node)->endpoint, world->now,
                                             end->stream, bytes + used, size - used);
        drain(world, end->node);
    }
}

static const struct socket_handler handler = {on_connected, on_received, on_closed};

static void end_open(struct octo_world *world, struct socket *socket, octo_stream stream,
                     uint8_t detail, uint64_t name)
{
    struct end *const end = &host_of(world, socket->machine)->ends[stream];

    octo_assert(end->socket == NULL);
    *end = (struct end){.socket = socket,
                        .node = socket->machine,
                        .stream = stream,
                        .detail = detail,
                        .name = name};
    if (socket->stream->kept == NULL)
        socket->stream->kept =
            memset(pool_take(&kernel_of(world)->streams->pool, sizeof(struct message_list)), 0,
                   sizeof(struct message_list));
    socket->context = end;
    socket->writable = on_writable;
}

static void dial(struct octo_world *world, octo_node_id from,
                 const struct octo_transport_event *event)
{
    const uint32_t lane = event->lane <= OCTO_LANE_BULK
                              ? event->lane == OCTO_LANE_BULK
                              : DETAIL_LANE * (uint32_t)(event->lane - OCTO_LANE_BULK);

    end_open(world, sockets_connect(world, (uint8_t)from, event->node, STREAM_PEER, &handler, NULL),
             event->stream, (uint8_t)(DETAIL_STREAM + lane), ++kernel_of(world)->streams->dialed);
}

static bool listens(const struct octo_world *world, const struct socket *socket)
{
    return host_of(world, socket->machine)->endpoint != NULL;
}

static void answer(struct octo_world *world, struct socket *socket)
{
    const struct end *const dialer = socket->other->context;
    const octo_node_id id = socket->machine;
    const octo_stream stream =
        transport_of(world)->accept(host_of(world, id)->endpoint, world->now, dialer->node);

    socket->handler = &handler;
    if (stream == OCTO_STREAM_NONE) {
        socket_close(world, socket, SOCKET_RESET);
        return;
    }
    end_open(world, socket, stream, (uint8_t)(dialer->detail + DETAIL_ACCEPTED), dialer->name);
    drain(world, id);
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
    const struct socket *const socket = host_of(world, id)->ends[event->stream].socket;
    struct message_list *const list = socket != NULL ? socket->stream->kept : NULL;
    if (list != NULL && list->first != NULL)
        trace_arrives(world, message_list_pop(&kernel_of(world)->streams->pool, list));
    kernel_step(world, id, &arrival);
}

static void handle(struct octo_world *world, octo_node_id id,
                   const struct octo_transport_event *event)
{
    struct end *const ends = host_of(world, id)->ends;

    switch (event->kind) {
    case OCTO_TRANSPORT_CONNECT:
        dial(world, id, event);
        return;
    case OCTO_TRANSPORT_CLOSE:
        end_close(world, &ends[event->stream], SOCKET_CLOSE);
        return;
    case OCTO_TRANSPORT_WRITE:
        if (ends[event->stream].socket != NULL)
            write_out(world, &ends[event->stream]);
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
    struct host_endpoint *const host = host_of(world, id);
    const octo_time_ns due = transport_of(world)->deadline(host->endpoint);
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

void streams_timer(struct octo_world *world, const struct octo_item *item)
{
    struct host_endpoint *const host = host_of(world, item->subject);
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
    host->end_count = streams->transport->streams(host->endpoint);
    if (host->ends == NULL)
        host->ends = octo_arena_alloc(&world->arena, host->end_count * sizeof *host->ends);
    octo_assert(host->ends != NULL);
    memset(host->ends, 0, host->end_count * sizeof *host->ends);
    host->timer_at = OCTO_NEVER;
    drain(world, id);
}

void streams_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_streams *const streams = kernel_of(world)->streams;
    if (streams == NULL)
        return;
    streams->hosts[id].endpoint = NULL;
    for (uint32_t i = 0; i < streams->hosts[id].end_count; i++)
        end_close(world, &streams->hosts[id].ends[i], power_loss ? SOCKET_VANISH : SOCKET_CLOSE);
}

static void message_note(struct octo_world *world, octo_node_id from, octo_node_id to,
                         enum octo_lane lane, struct network_name name)
{
    const struct host_endpoint *const host = host_of(world, from);

    for (const struct end *end = host->ends; end < host->ends + host->end_count; end++) {
        if (end->socket == NULL || end->socket->other->machine != to ||
            end->detail != DETAIL_STREAM + (lane == OCTO_LANE_BULK))
            continue;
        message_list_add(&kernel_of(world)->streams->pool, end->socket->stream->kept, 0, name);
        trace_sent(world, name);
        return;
    }
}

__attribute__((noinline)) void streams_send(struct octo_world *world, octo_node_id from,
                                            octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    const struct octo_streams *const streams = kernel_of(world)->streams;
    const struct network_name name = network_name_take(world);

    /* A message that cannot be sent is lost, as the kernel expects of a network. */
    if (octo_transport_send(streams->transport, streams->hosts[from].endpoint, world->now, to,
                            bytes, size) == OCTO_ERR_OK)
        message_note(world, from, to, octo_lane_of(bytes, size), name);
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
