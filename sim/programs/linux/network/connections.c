/* TCP sockets, on the world's streams. Those carry the bytes, and have the faults and the timers.
 * This adds Linux's calls and errors. The context of a stream's end is its binding. */
#include "sim/programs/linux/callers.h"
#include "sim/programs/linux/clues.h"
#include "sim/world/socket.h"
#include "sim/world/trace_ends.h"

#include <netinet/tcp.h>

#define NEIGHBOUR_NS (3 * OCTO_SECOND) /* ARP looks this long for a host. */

static struct octo_world *world_of(const struct endpoint *socket)
{
    return socket->file.computer->model->world;
}

static struct socket *stream_of(const struct endpoint *socket)
{
    return socket->binding != NULL ? socket->binding->stream : NULL;
}

static struct computer *computer_of(const struct octo_world *world, const struct socket *end)
{
    const uint32_t client = LINUX_CLIENT + 1u + end->actor - OCTO_ACTOR_CLIENT;
    const struct linux_model *const model = sockets_owner(world);

    return model->computers[end->machine != 0 ? end->machine : client];
}

void traffic_trace(const struct computer *here, const struct computer *there, bool arrives,
                   const char *what, size_t size)
{
    const struct octo_world *const world = here->model->world;
    struct text_line line;

    if (here->node == 0 || !text_watched(world))
        return;
    text_begin(world, here->node, arrives ? "message" : "  send", &line);
    text_add(&line, "%s %s size=%zu", there->label, what, size);
    if (arrives)
        trace_arrival_add(world, &line);
    text_end(world, &line);
}

/* ---- State ----------------------------------------------------------------------------------- */

int connection_state(const struct binding *binding)
{
    static const int states[] = {
        [TCP_PHASE_SYN_SENT] = TCP_SYN_SENT,     [TCP_PHASE_ESTABLISHED] = TCP_ESTABLISHED,
        [TCP_PHASE_FIN_WAIT_1] = TCP_FIN_WAIT1,  [TCP_PHASE_FIN_WAIT_2] = TCP_FIN_WAIT2,
        [TCP_PHASE_CLOSING] = TCP_CLOSING,       [TCP_PHASE_TIME_WAIT] = TCP_TIME_WAIT,
        [TCP_PHASE_CLOSE_WAIT] = TCP_CLOSE_WAIT, [TCP_PHASE_LAST_ACK] = TCP_LAST_ACK,
        [TCP_PHASE_CLOSED] = TCP_CLOSE};

    if (binding->stream != NULL)
        return states[socket_tcp_phase(binding->stream)];
    octo_assert(binding->socket != NULL);
    if (binding->socket->state == SOCKET_CONNECTED) /* The model itself is its peer. */
        return TCP_ESTABLISHED;
    return binding->socket->state == SOCKET_LISTENING ? TCP_LISTEN : TCP_CLOSE;
}

int endpoint_tcp_state(const struct endpoint *socket)
{
    const int state = socket->binding != NULL ? connection_state(socket->binding) : TCP_CLOSE;

    return state == TCP_TIME_WAIT ? TCP_CLOSE : state;
}

size_t connection_unsent(const struct endpoint *socket)
{
    return stream_of(socket) != NULL ? stream_of(socket)->other->queued_bytes : 0;
}

bool linux_may_deliver(const struct linux_model *model, uint32_t computer, octo_time_ns since,
                       bool connects)
{
    const struct computer *const sender = model->computers[computer];

    return sender->datagrams_in_transit > 0 ||
           sockets_may_deliver(model->world, sender->actor, since, connects);
}

static size_t space_of(const struct endpoint *socket)
{
    return socket->send_bytes - octo_min_u64(socket->send_bytes, connection_unsent(socket));
}

/* As on Linux, a third of the buffer has to be free. */
static bool is_writable(const struct endpoint *socket)
{
    return space_of(socket) >= connection_unsent(socket) / 2;
}

static void writer_wake(struct endpoint *socket)
{
    if (!socket->starved || !is_writable(socket))
        return;
    socket->starved = false;
    file_changed(&socket->file, POLLOUT);
}

void connection_tune(struct endpoint *socket)
{
    const int *const options = socket->options;
    struct socket *const stream = stream_of(socket);
    struct tcp_limits limits = {
        .keep_interval_ns = (uint32_t)options[OPTION_TCP_KEEPINTVL] * OCTO_SECOND,
        .user_timeout_ns = (uint32_t)options[OPTION_TCP_USER_TIMEOUT] * OCTO_MS,
        .keep_probes = (uint32_t)options[OPTION_TCP_KEEPCNT],
        .syn_retries = (uint32_t)options[OPTION_TCP_SYNCNT]};

    if (stream == NULL)
        return;
    if (options[OPTION_SO_KEEPALIVE] != 0)
        limits.keep_idle_ns = (uint32_t)options[OPTION_TCP_KEEPIDLE] * OCTO_SECOND;
    if (options[OPTION_TCP_LINGER2] > 0)
        limits.fin_wait_ns = (uint32_t)options[OPTION_TCP_LINGER2] * OCTO_SECOND;
    if (socket->binding->unroutable && limits.user_timeout_ns - 1 >= NEIGHBOUR_NS)
        limits.user_timeout_ns = NEIGHBOUR_NS;
    socket_tcp_limit(world_of(socket), stream, &limits);
    if (socket->received.size < socket->receive_bytes)
        socket_tcp_window_opened(world_of(socket), stream);
    writer_wake(socket);
}

/* ---- What the stream reports ----------------------------------------------------------------- */

/* Follows the end of the stream. The socket keeps its addresses, but only a port that it has asked
 * for. */
static void connection_end(struct binding *binding, int error)
{
    struct endpoint *const socket = binding->socket;

    binding->stream = NULL;
    binding->remote = (struct inet){0, 0};
    if (socket == NULL || socket->asked.port == 0)
        binding_free(binding);
    if (socket == NULL)
        return;
    socket->state = SOCKET_ENDED;
    socket->error = error;
    socket->input_ended = socket->output_ended = true;
    file_changed(&socket->file, POLLIN | POLLOUT);
}

static void connection_abort(struct binding *binding, enum socket_ending ending, int error)
{
    socket_close(binding->computer->model->world, binding->stream, ending);
    connection_end(binding, error);
}

static void on_connected(struct octo_world *world, void *context)
{
    struct endpoint *const socket = ((struct binding *)context)->socket;

    (void)world;
    octo_assert(socket->state == SOCKET_CONNECTING);
    socket->state = SOCKET_CONNECTED;
    clue_address(socket->file.computer, CLUE_CONNECTS, socket->binding->remote);
    file_changed(&socket->file, POLLIN | POLLOUT);
}

static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    struct binding *const binding = context;
    struct endpoint *const socket = binding->socket;
    struct linux_model *const model = binding->computer->model;
    const struct computer *const sender = computer_of(world, binding->stream->other);

    if (size > 0 && (socket == NULL || (socket->input_ended && socket->output_ended))) {
        connection_abort(binding, SOCKET_RESET, ECONNRESET); /* Nobody will read it. */
    } else if (size > 0) {
        if (sender != binding->computer)
            model->settings.observer->received(world, binding->computer->number, sender->number);
        byte_queue_add(&socket->received, chunk_create(model, bytes, size));
        file_changed(&socket->file, POLLIN);
    } else if (socket != NULL) {
        socket->input_ended = socket->finished = true;
        file_changed(&socket->file, POLLIN | POLLOUT);
    }
}

static void on_reset(struct octo_world *world, void *context)
{
    struct binding *const binding = context;
    const struct endpoint *const socket = binding->socket;

    (void)world;
    if (socket != NULL && socket->state == SOCKET_CONNECTING)
        connection_end(binding, ECONNREFUSED);
    else
        connection_end(binding, socket != NULL && socket->finished ? EPIPE : ECONNRESET);
}

static void on_ended(struct octo_world *world, void *context, bool timed_out)
{
    struct binding *const binding = context;

    (void)world;
    if (binding->unroutable)
        connection_end(binding, EHOSTUNREACH);
    else
        connection_end(binding, timed_out ? ETIMEDOUT : 0);
}

static void on_sent(struct octo_world *world, void *context)
{
    struct endpoint *const socket = ((struct binding *)context)->socket;

    (void)world;
    if (socket == NULL)
        return;
    writer_wake(socket);
    if (socket->output_ended) /* close may linger. */
        computer_wake(socket->file.computer, &socket->file);
}

static const struct socket_handler handler = {on_connected, on_received, on_reset};

static void stream_attach(struct endpoint *socket, struct socket *stream)
{
    stream->handler = &handler;
    stream->context = socket->binding;
    stream->writable = on_sent;
    socket->binding->stream = stream;
    connection_tune(socket);
}

/* A stream whose SYN arrives has an open socket at its other end. */
static struct endpoint *listener_of(const struct octo_world *world, const struct socket *end)
{
    const struct binding *const dialer = end->other->context;

    octo_assert(end->other->handler != NULL);
    return endpoint_at(computer_of(world, end), SOCK_STREAM, dialer->remote, dialer->local);
}

static bool listens(const struct octo_world *world, const struct socket *end)
{
    return listener_of(world, end) != NULL;
}

static bool overflows(const struct octo_world *world, const struct socket *end)
{
    const struct endpoint *const listener = listener_of(world, end);

    return listener != NULL && backlog_is_full(listener);
}

static void on_accept(struct octo_world *world, struct socket *end)
{
    const struct binding *const dialer = end->other->context;
    struct endpoint *const socket = endpoint_queue(listener_of(world, end));

    port_accept(socket, dialer->remote, dialer->local);
    stream_attach(socket, end);
    dialer->computer->model->settings.observer->event(
        world, &(struct node_event){.kind = EVENT_CONNECTION,
                                    .node = computer_of(world, end)->number,
                                    .peer = dialer->computer->number,
                                    .port = dialer->remote.port});
}

static uint32_t window(const struct socket *end)
{
    const struct endpoint *const socket = ((const struct binding *)end->context)->socket;

    if (socket == NULL)
        return UINT32_MAX;
    return (uint32_t)(socket->receive_bytes -
                      octo_min_u64(socket->receive_bytes, socket->received.size));
}

static uint64_t draw(const struct octo_world *world, const struct socket *end,
                     const struct octo_key *key)
{
    return model_draw(computer_of(world, end),
                      key->purpose == OCTO_DECIDE_STREAM ? DRAW_SPLIT : DRAW_TRANSIT,
                      octo_key_hash(0, key), 0);
}

static void traced(struct octo_world *world, const struct socket *end, bool arrives,
                   const char *kind, uint32_t size)
{
    world->events += arrives;
    traffic_trace(computer_of(world, end), computer_of(world, end->other), arrives, kind, size);
}

static void severed(struct octo_world *world, const struct socket *end, uint32_t size)
{
    const struct computer *const computer = computer_of(world, end);

    computer->model->settings.observer->severed(world, computer->number,
                                                computer_of(world, end->other)->number, size);
}

bool connections_create(struct linux_model *model)
{
    static const struct socket_kernel kernel = {.overflows = overflows,
                                                .window = window,
                                                .ended = on_ended,
                                                .draw = draw,
                                                .traced = traced,
                                                .severed = severed};

    return sockets_create(model->world, (struct socket_rules){.kernel = &kernel,
                                                              .owner = model,
                                                              .listens = listens,
                                                              .accept = on_accept,
                                                              .split_ppm = model->split_ppm,
                                                              .counts_packets = true,
                                                              .holds_acks = true});
}

void linux_unplug(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];

    computer->powerless = true;
    for (struct binding *binding = binding_next(computer, NULL), *next; binding != NULL;
         binding = next) {
        next = binding_next(computer, binding);
        if (binding->stream != NULL)
            connection_abort(binding, SOCKET_VANISH, ECONNRESET);
    }
}

void connection_call(struct endpoint *socket, enum connection_call call)
{
    struct socket *const end = socket->state == SOCKET_CONNECTED ? stream_of(socket) : NULL;

    if (end == NULL ||
        !socket->file.computer->model->settings.observer->resets(world_of(socket), end, call))
        return;
    caller_trace(socket->file.computer);
    socket_reset_now(world_of(socket), end);
}

/* ---- Connecting ------------------------------------------------------------------------------ */

static int64_t memory_check(const struct thread *thread)
{
    if (sockets_bytes(model_of(thread)->world) < (size_t)LINUX_STREAMS_MIB << 20)
        return 0;
    return model_undecided(thread, "finds %u MiB of connections and unsent bytes in the run",
                           LINUX_STREAMS_MIB);
}

static int64_t dial(struct thread *thread, struct endpoint *socket, const struct address *address)
{
    struct computer *const from = socket->file.computer;
    struct inet remote = inet_of(address);
    uint64_t source;
    int64_t error = inet_check(socket, address, false);

    if (error != 0)
        return error;
    clue_address(from, CLUE_DIALS, remote);
    if ((error = route_find(socket, &remote.host, &source)) != 0 ||
        (error = memory_check(thread)) != 0)
        return error;
    if (!port_choose(socket, &remote))
        return -EADDRNOTAVAIL;
    port_connect(socket, source, remote);
    if (dns_is_at(from, remote)) {
        dns_connect(socket, remote);
        return 0;
    }
    const struct computer *const target = computer_at(from, remote.host);
    const struct computer *const to = target != NULL ? target : from;
    const struct octo_key key = {.purpose = OCTO_DECIDE_STREAM,
                                 .actor = from->actor,
                                 .target = to->actor,
                                 .incarnation = from->incarnation,
                                 .attempt = from->dialed[to->number]++};
    struct socket *const stream = sockets_dial(
        world_of(socket), &key, to == from ? STREAM_LOCAL : STREAM_HOSTS, &handler, NULL);
    stream->stream->lost = socket->binding->unroutable = target == NULL;
    socket->state = SOCKET_CONNECTING;
    stream_attach(socket, stream);
    socket_tcp_settle(world_of(socket), stream->stream);
    return 0;
}

/* Ends a connection at once. What it has not sent yet is lost. */
static void connection_reset(struct endpoint *socket)
{
    struct socket *const end = stream_of(socket);

    if (end == NULL)
        return;
    struct stream *const stream = end->stream;
    connection_abort(socket->binding,
                     socket->state == SOCKET_CONNECTING ? SOCKET_VANISH : SOCKET_RESET, ECONNRESET);
    socket_tcp_settle(world_of(socket), stream);
}

/* Afterwards the socket can be connected again. */
static void disconnect(struct endpoint *socket)
{
    connection_reset(socket);
    dns_close(socket);
    socket->state = SOCKET_NEW;
    backlog_drop(socket);
    byte_queue_clear(socket->file.computer->model, &socket->received);
    port_disconnect(socket);
    socket->input_ended = socket->output_ended = socket->finished = socket->confirmed = false;
}

static int64_t tcp_connect(struct thread *thread, struct endpoint *socket, struct address *address)
{
    const bool begins = socket->state == SOCKET_NEW && !thread->retry;

    if (address->as.family == AF_UNSPEC) {
        disconnect(socket);
        return 0;
    }
    if (socket->state == SOCKET_LISTENING || socket->confirmed)
        return -EISCONN;
    if (begins) {
        socket->error = 0;
        const int64_t error = dial(thread, socket, address);
        if (error != 0)
            return error;
        if ((socket->file.flags & O_NONBLOCK) != 0)
            return -EINPROGRESS;
    }
    if (socket->state == SOCKET_CONNECTING)
        return endpoint_wait(thread, socket, WAIT_FILE, socket->file.send_timeout_ns,
                             begins || thread->retry ? -EINPROGRESS : -EALREADY);
    connection_call(socket, CONNECTION_CONNECT);
    socket->confirmed = socket->state == SOCKET_CONNECTED;
    if (socket->confirmed)
        return 0;
    const int error = endpoint_error(socket);
    disconnect(socket);
    return error != 0 ? error : -ECONNABORTED;
}

static int tcp_listen(struct endpoint *socket)
{
    if (!port_choose(socket, NULL) || port_is_shared_wrongly(socket))
        return -EADDRINUSE;
    clue_address(socket->file.computer, CLUE_LISTENS, socket->binding->local);
    return 0;
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

static size_t low_water(const struct endpoint *socket)
{
    return octo_min_u64((uint32_t)socket->options[OPTION_SO_RCVLOWAT], socket->receive_bytes / 2);
}

/* A call that has moved some bytes leaves an error to the next. */
static int64_t tcp_read(struct endpoint *socket, struct transfer *transfer)
{
    if (socket->received.first != NULL) {
        const bool peeks_all = (~transfer->flags & (MSG_WAITALL | MSG_PEEK)) == 0;
        const size_t least = peeks_all ? socket->receive_bytes / 2 : low_water(socket);
        if (socket->received.size < octo_min_u64(least, transfer->size) && !socket->input_ended &&
            endpoint_blocks(socket, transfer) && thread_time_left(transfer->thread) != 0)
            return -EAGAIN;
        const int64_t size = byte_queue_read(&socket->received, transfer, false);
        struct socket *const stream = stream_of(socket);
        if (stream != NULL && socket->received.size <= socket->receive_bytes / 2) {
            socket_tcp_window_opened(world_of(socket), stream);
            socket_tcp_settle(world_of(socket), stream->stream);
        }
        return size;
    }
    if (socket->finished || (socket->error != 0 && transfer->thread->progress > 0))
        return 0;
    if (socket->error != 0)
        return endpoint_error(socket);
    if (socket->input_ended)
        return 0;
    if (socket->state == SOCKET_NEW || socket->state == SOCKET_LISTENING)
        return -ENOTCONN;
    return transfer->size == 0 ? 0 : -EAGAIN;
}

static int64_t tcp_write(struct endpoint *socket, struct transfer *transfer)
{
    struct socket *const stream = stream_of(socket);

    if (socket->output_ended && transfer->thread->progress > 0)
        return 0;
    if (socket->error != 0)
        return endpoint_error(socket);
    if (socket->state == SOCKET_CONNECTING)
        return -EAGAIN;
    if (socket->output_ended || socket->state != SOCKET_CONNECTED)
        return -EPIPE;
    const size_t size = octo_min_u64(space_of(socket), transfer->size);
    if (socket->dns != NULL) {
        dns_write(socket, transfer->bytes, size);
        return (int64_t)size;
    }
    if (memory_check(transfer->thread) != 0)
        return CALL_SETTLED;
    socket_write(world_of(socket), stream, transfer->bytes, (uint32_t)size);
    socket_tcp_settle(world_of(socket), stream->stream);
    socket->starved = !is_writable(socket);
    return size == 0 && transfer->size > 0 ? -EAGAIN : (int64_t)size;
}

static uint32_t tcp_ready(struct endpoint *socket)
{
    uint32_t events = endpoint_events(socket);

    if (socket->state == SOCKET_CONNECTING)
        return 0;
    if (socket->received.size < low_water(socket) && !socket->input_ended)
        events &= ~(uint32_t)POLLIN;
    if (socket->output_ended || is_writable(socket))
        events |= POLLOUT;
    else
        socket->starved = true;
    return events | (socket->state == SOCKET_NEW ? POLLHUP : 0u);
}

/* ---- Closing --------------------------------------------------------------------------------- */

static int tcp_shutdown(struct endpoint *socket, bool input, bool output)
{
    struct socket *const stream = stream_of(socket);

    if (socket->state == SOCKET_LISTENING || socket->state == SOCKET_CONNECTING) {
        if (input || socket->state == SOCKET_CONNECTING)
            disconnect(socket);
        return 0;
    }
    if (endpoint_tcp_state(socket) == TCP_CLOSE)
        return -ENOTCONN;
    socket->input_ended |= input;
    socket->output_ended |= output;
    dns_shutdown(socket);
    if (output && stream != NULL) {
        socket_shutdown(world_of(socket), stream);
        socket_tcp_settle(world_of(socket), stream->stream);
    }
    return 0;
}

static bool close_resets(const struct endpoint *socket)
{
    if (endpoint_tcp_state(socket) == TCP_CLOSE)
        return false;
    return socket->state == SOCKET_CONNECTING || socket->received.first != NULL ||
           socket->abandoned || (socket->linger.l_onoff != 0 && socket->linger.l_linger == 0);
}

void socket_before_close(struct file *file)
{
    if (file->kind == &endpoint_kind)
        connection_call((struct endpoint *)file, CONNECTION_CLOSE);
}

bool socket_lingers(const struct file *file)
{
    const struct endpoint *const socket = (const struct endpoint *)file;

    return file->kind == &endpoint_kind && socket->protocol == &tcp_protocol &&
           socket->linger.l_onoff != 0 && stream_of(socket) != NULL && !close_resets(socket);
}

/* As on Linux, close succeeds even if the time runs out or a signal interrupts it. */
int64_t socket_linger(struct thread *thread)
{
    struct endpoint *const socket = (struct endpoint *)thread->file;

    if (socket->file.references > 1)
        return 0;
    if (!thread->retry)
        (void)tcp_shutdown(socket, true, true);
    const int state = endpoint_tcp_state(socket);
    if (state == TCP_CLOSE || state == TCP_FIN_WAIT2)
        return 0;
    thread_timeout(thread, (uint32_t)socket->linger.l_linger * OCTO_SECOND);
    return thread_wait(thread, WAIT_FILE, INTERRUPT_FAILS, 0) == CALL_WAITS ? CALL_WAITS : 0;
}

static void tcp_release(struct endpoint *socket)
{
    dns_close(socket);
    if (close_resets(socket))
        connection_reset(socket);
    struct binding *const binding = socket->binding;
    if (binding == NULL)
        return;
    if (binding->stream == NULL) {
        binding_free(binding);
        return;
    }
    socket->binding = NULL;
    binding->socket = NULL;
    socket_tcp_orphan(world_of(socket), binding->stream);
    socket_tcp_settle(world_of(socket), binding->stream->stream);
}

const struct protocol tcp_protocol = {port_bind, tcp_connect, tcp_listen, tcp_shutdown,
                                      tcp_read,  tcp_write,   tcp_ready,  tcp_release};
