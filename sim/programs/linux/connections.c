/* Connections, on the world's links.
 *
 * Each direction is a queue of segments that arrive in order. A lost segment is sent again, and
 * delays those behind it. Segments wait while their link is cut. Within one computer they arrive at
 * once. The kernel of a paused node still takes them. */
#include "sim/programs/linux/sockets.h"
#include "sim/world/network.h"

#define RETRANSMIT_NS (200 * OCTO_MS)
#define SPLIT_GAP_NS  (2 * OCTO_MS)

enum segment_kind { SEGMENT_DATA, SEGMENT_CONNECT, SEGMENT_ACCEPT, SEGMENT_FINISH, SEGMENT_RESET };
static const char *const segment_names[] = {"data", "connect", "accept", "finish", "reset"};

struct connection_end {
    struct connection *connection;
    struct connection_end *other;
    struct computer *computer;
    struct endpoint *socket;  /* NULL: closed, or not made yet */
    struct byte_queue flight; /* towards this end */
    uint64_t writes;
    bool queued; /* An item refers to this end. */
};

struct connection {
    struct connection *next;
    struct connection_end ends[2]; /* The first has dialled. */
    struct address from, to;
    uint32_t incarnation,
        number; /* of the computer that dialled, and among its connections to the other */
    bool reset;
};

static struct octo_key end_key(const struct connection_end *from, enum octo_decision purpose)
{
    const struct connection *const connection = from->connection;

    return (struct octo_key){.purpose = (uint8_t)purpose,
                             .detail = from == connection->ends ? OCTO_STREAM_DIALED
                                                                : OCTO_STREAM_ACCEPTED,
                             .actor = from->computer->actor,
                             .target = from->other->computer->actor,
                             .incarnation = connection->incarnation,
                             .identity = {connection->number, from->writes}};
}

octo_time_ns transit_ns(const struct computer *from, const struct octo_key *key)
{
    return network_latency_of(from->model->world, key,
                              model_draw(from, DRAW_TRANSIT, octo_key_hash(0, key), 0));
}

void traffic_trace(const struct computer *here, const struct computer *there, bool arrives,
                   const char *what, size_t size)
{
    if (here->node != 0)
        text_request(here->model->world, here->node, arrives ? "message" : "  send",
                     "%s %s size=%zu", there->name, what, size);
}

/* ---- Sending --------------------------------------------------------------------------------- */

static void segment_arrive(struct connection_end *end, struct chunk *segment);

static void end_queue(struct connection_end *end, octo_time_ns time)
{
    const struct octo_key key = end_key(end, OCTO_DECIDE_STREAM);

    end->queued = true;
    world_at_named(end->computer->model->world, time, ITEM_SEGMENT, 0, (uintptr_t)end,
                   octo_key_hash(0, &key) | 1);
}

static void segment_send(struct connection_end *from, enum segment_kind kind, struct chunk *segment,
                         octo_time_ns takes)
{
    struct connection_end *const to = from->other;
    const octo_time_ns now = from->computer->model->world->now;

    segment->kind = (uint8_t)kind;
    if (to->computer == from->computer) {
        segment_arrive(to, segment);
        return;
    }
    traffic_trace(from->computer, to->computer, false, segment_names[kind], segment->size);
    segment->arrives =
        octo_max_u64(now + takes, to->flight.first != NULL ? to->flight.last->arrives : 0);
    byte_queue_add(&to->flight, segment);
    if (!to->queued && to->flight.first == segment)
        end_queue(to, segment->arrives);
}

static void control_send(struct connection_end *from, enum segment_kind kind)
{
    const struct octo_key key = end_key(from, OCTO_DECIDE_MESSAGE_LATENCY);

    segment_send(from, kind, chunk_create(from->computer->model, NULL, 0),
                 transit_ns(from->computer, &key));
}

/* Something on the path resets both ends. The bytes arrive before that, or a prefix of them does.
 */
static bool reset_occurs(struct connection_end *from, const uint8_t *bytes, size_t size)
{
    struct linux_model *const model = from->computer->model;
    struct octo_key key = end_key(from, OCTO_DECIDE_CONNECTION_RESET);
    uint64_t bits;

    if (!network_fault_occurs(model->world, &key, OCTO_DECIDE_CONNECTION_RESET,
                              model->world->swarm.reset_ppm, &bits))
        return false;
    record_fault(model->world, OCTO_FAULT_CONNECTION_RESET, key.actor, key.target,
                 from->connection->number);
    const size_t prefix = octo_min_u64(octo_range(octo_mix(bits), 2 * size), size);
    if (prefix > 0)
        segment_send(from, SEGMENT_DATA, chunk_create(model, bytes, prefix),
                     transit_ns(from->computer, &key));
    control_send(from, SEGMENT_RESET);
    control_send(from->other, SEGMENT_RESET);
    return from->connection->reset = true;
}

static octo_time_ns data_takes(const struct connection_end *from, size_t size)
{
    struct octo_world *const world = from->computer->model->world;
    struct octo_key key = end_key(from, OCTO_DECIDE_MESSAGE_LATENCY);
    const octo_time_ns usual = transit_ns(from->computer, &key);
    const octo_time_ns late = network_late(world, &key, (uint32_t)size);
    uint64_t bits;

    if (!network_fault_occurs(world, &key, OCTO_DECIDE_MESSAGE_LOST, network_loss(world, &key),
                              &bits))
        return usual + late;
    record_fault(world, OCTO_FAULT_MESSAGE_LOST, key.actor, key.target, size);
    return 3 * usual + late + RETRANSMIT_NS;
}

void connection_send(struct endpoint *socket, struct transfer *transfer, size_t size)
{
    const uint8_t *const bytes = transfer->bytes;
    struct connection_end *const from = socket->end;
    struct linux_model *const model = from->computer->model;
    const bool remote = from->other->computer != from->computer;

    if (from->connection->reset || (remote && reset_occurs(from, bytes, size)))
        return;
    const struct octo_key key = end_key(from, OCTO_DECIDE_STREAM);
    const uint64_t bits = model_draw(from->computer, DRAW_SPLIT, octo_key_hash(0, &key), 0);
    const size_t first = remote && size > 1 && octo_strikes(bits, model->split_ppm)
                             ? 1 + octo_range(octo_mix(bits), size - 1)
                             : size;
    const octo_time_ns takes = remote ? data_takes(from, size) : 0;
    struct chunk *const segment = chunk_create(model, bytes, first);
    segment->rights = transfer->rights;
    transfer->rights = NULL;
    from->writes++;
    segment_send(from, SEGMENT_DATA, segment, takes);
    if (first < size)
        segment_send(from, SEGMENT_DATA, chunk_create(model, bytes + first, size - first),
                     takes + octo_range(octo_mix(~bits), SPLIT_GAP_NS));
}

size_t connection_unsent(const struct endpoint *socket)
{
    return socket->end != NULL ? socket->end->other->flight.size : 0;
}

size_t connection_space(const struct endpoint *socket)
{
    const struct endpoint *const peer = socket->end->other->socket;
    const size_t capacity =
        socket->send_bytes + (peer != NULL && peer->domain == AF_INET ? peer->receive_bytes : 0);

    return capacity - octo_min_u64(capacity, connection_unsent(socket) +
                                                 (peer != NULL ? peer->received.size : 0));
}

void connection_consumed(struct endpoint *socket)
{
    struct endpoint *const writer = socket->end != NULL ? socket->end->other->socket : NULL;

    if (writer == NULL || !writer->starved || connection_space(writer) == 0)
        return;
    writer->starved = false;
    file_changed(&writer->file, POLLOUT);
}

/* ---- Opening and closing --------------------------------------------------------------------- */

static struct connection *connection_create(struct endpoint *socket, struct computer *to)
{
    struct computer *const from = socket->file.computer;
    struct connection *const connection = model_alloc(from->model, sizeof *connection);
    struct connection_end *const ends = connection->ends;

    ends[0] = (struct connection_end){
        .connection = connection, .other = &ends[1], .computer = from, .socket = socket};
    ends[1] = (struct connection_end){.connection = connection, .other = &ends[0], .computer = to};
    connection->incarnation = from->incarnation;
    connection->number = from->dialed[to->number]++;
    connection->next = from->model->connections;
    socket->end = ends;
    return from->model->connections = connection;
}

static void connection_free_maybe(struct connection *connection)
{
    struct linux_model *const model = connection->ends[0].computer->model;
    struct connection **link = &model->connections;

    for (const struct connection_end *end = connection->ends; end < connection->ends + 2; end++) {
        if (end->socket != NULL || end->queued || end->flight.first != NULL)
            return;
    }
    while (*link != connection)
        link = &(*link)->next;
    *link = connection->next;
    model_free(model, connection);
}

void connection_dial(struct endpoint *socket, struct computer *to)
{
    struct connection *const connection = connection_create(socket, to);

    connection->from = socket->local;
    connection->to = socket->remote;
    control_send(connection->ends, SEGMENT_CONNECT);
}

void connection_join(struct endpoint *a, struct endpoint *b)
{
    b->end = &connection_create(a, b->file.computer)->ends[1];
    b->end->socket = b;
    a->state = b->state = SOCKET_CONNECTED;
    a->confirmed = b->confirmed = true;
    a->remote = b->local;
    b->remote = a->local;
    a->peer_process = b->process;
    b->peer_process = a->process;
}

struct endpoint *endpoint_queue(struct endpoint *listener, const struct address *local,
                                const struct address *remote)
{
    struct endpoint *const socket =
        endpoint_create(listener->file.computer, listener->domain, listener->type, 0);
    struct endpoint **link = &listener->backlog;

    socket->file.references = 1;
    socket->file.receive_timeout_ns = listener->file.receive_timeout_ns;
    socket->file.send_timeout_ns = listener->file.send_timeout_ns;
    socket->state = SOCKET_CONNECTED;
    socket->confirmed = true;
    socket->local = *local;
    socket->remote = *remote;
    socket->process = listener->process;
    socket->linger = listener->linger;
    socket->send_bytes = listener->send_bytes;
    socket->receive_bytes = listener->receive_bytes;
    socket->options_set = listener->options_set;
    memcpy(socket->options, listener->options, sizeof socket->options);
    while (*link != NULL)
        link = &(*link)->next_waiting;
    *link = socket;
    file_changed(&listener->file, POLLIN);
    return socket;
}

void connection_shutdown(struct endpoint *socket)
{
    if (socket->end != NULL && !socket->end->connection->reset)
        control_send(socket->end, SEGMENT_FINISH);
}

/* The peer of a Unix socket learns at once that it cannot write any more. */
static void unix_close(const struct endpoint *socket, struct endpoint *peer)
{
    peer->input_ended = peer->type != SOCK_DGRAM;
    peer->output_ended = true;
    peer->error = socket->received.first != NULL && peer->type != SOCK_DGRAM ? ECONNRESET : 0;
    file_changed(&peer->file, POLLIN | POLLOUT);
}

void connection_close(struct endpoint *socket)
{
    struct connection_end *const end = socket->end;

    if (end == NULL)
        return;
    const bool aborts = socket->received.first != NULL ||
                        (socket->linger.l_onoff != 0 && socket->linger.l_linger == 0);
    end->socket = NULL;
    socket->end = NULL;
    if (socket->domain == AF_UNIX && end->other->socket != NULL) {
        unix_close(socket, end->other->socket);
    } else if (socket->state == SOCKET_CONNECTING) {
        byte_queue_clear(end->computer->model, &end->other->flight); /* It is not sent again. */
    } else if (socket->domain == AF_INET && socket->state == SOCKET_CONNECTED &&
               !end->connection->reset && (aborts || !socket->output_ended)) {
        control_send(end, aborts ? SEGMENT_RESET : SEGMENT_FINISH);
    }
    connection_free_maybe(end->connection);
}

/* ---- Arrival --------------------------------------------------------------------------------- */

static void connect_arrive(struct connection_end *end)
{
    const struct connection *const connection = end->connection;
    struct endpoint *const listener =
        endpoint_at(end->computer, SOCK_STREAM, &connection->to, &connection->from);

    if (listener != NULL) {
        end->socket = endpoint_queue(listener, &connection->to, &connection->from);
        end->socket->end = end;
    }
    control_send(end, listener != NULL ? SEGMENT_ACCEPT : SEGMENT_RESET);
}

static void segment_arrive(struct connection_end *end, struct chunk *segment)
{
    struct endpoint *const socket = end->socket;
    const enum segment_kind kind = (enum segment_kind)segment->kind;
    const bool open = socket != NULL && socket->state != SOCKET_RESET;

    if (kind == SEGMENT_DATA && open) {
        byte_queue_add(&socket->received, segment);
        file_changed(&socket->file, POLLIN);
        return;
    }
    chunk_free(end->computer->model, segment);
    if (kind == SEGMENT_CONNECT)
        connect_arrive(end);
    else if (!open && (kind == SEGMENT_DATA || kind == SEGMENT_ACCEPT))
        control_send(end, SEGMENT_RESET);
    if (!open)
        return;
    if (kind == SEGMENT_RESET) {
        socket->error = socket->state == SOCKET_CONNECTING ? ECONNREFUSED
                        : socket->input_ended              ? EPIPE
                                                           : ECONNRESET;
        socket->output_ended = true;
    }
    socket->state = kind == SEGMENT_RESET ? SOCKET_RESET : SOCKET_CONNECTED;
    socket->input_ended |= kind != SEGMENT_ACCEPT;
    file_changed(&socket->file, POLLIN | POLLOUT);
}

static bool is_cut_off(const struct connection_end *end)
{
    return network_is_cut(end->computer->model->world, end->other->computer->node,
                          end->computer->node);
}

void connection_item(struct linux_model *model, const struct octo_item *item)
{
    struct connection_end *const end = (struct connection_end *)(uintptr_t)item->token;
    struct octo_world *const world = model->world;

    while (end->flight.first != NULL && end->flight.first->arrives <= world->now &&
           !is_cut_off(end)) {
        struct chunk *const segment = byte_queue_pop(&end->flight);
        world->events++;
        world->deliveries += segment->kind == SEGMENT_DATA;
        world->streamed += segment->kind == SEGMENT_DATA;
        traffic_trace(end->computer, end->other->computer, true, segment_names[segment->kind],
                      segment->size);
        if (segment->kind == SEGMENT_DATA && end->socket != NULL)
            model->settings.observer->received(world, end->computer->number,
                                               end->other->computer->number);
        segment_arrive(end, segment);
    }
    end->queued = false;
    if (end->flight.first != NULL && !is_cut_off(end))
        end_queue(end, end->flight.first->arrives);
    connection_free_maybe(end->connection);
}

void linux_link_changed(struct linux_model *model)
{
    for (struct connection *connection = model->connections; connection != NULL;
         connection = connection->next) {
        for (struct connection_end *end = connection->ends; end < connection->ends + 2; end++) {
            if (end->flight.first == NULL || end->queued || is_cut_off(end))
                continue;
            const struct octo_key key = end_key(end->other, OCTO_DECIDE_MESSAGE_LATENCY);
            end_queue(end, model->world->now + transit_ns(end->other->computer, &key));
        }
    }
}
