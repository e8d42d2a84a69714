/* The connections of a process: what the system does for the effects ADOPT .. CLOSE. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/old_computer.h"
#include "sim/octo/server/clients/state.h"

#include <stdio.h>

#define LOOK_UP_NS      (OCTO_MS / 2)
#define LOOK_UP_SLOW_NS (2 * OCTO_SECOND)
#define WRITE_SLOW_NS   (2 * OCTO_MS)

#define HALF_SENT_PPM    200000u /* Writes get stuck in this share of the runs with resets. */
#define STUCK_SHORT_PPM  1000u   /* This share of the short writes then does, */
#define STUCK_LONG_PPM   20000u  /* and this share of the others. */
#define STUCK_LONG_BYTES 256u

static void on_timer(struct octo_world *world, void *context);

/* ---- The table ------------------------------------------------------------------------------- */

static void table_grow(struct machine *machine, octo_connection number)
{
    const size_t before = machine->connection_capacity * sizeof(struct connection *);
    const size_t size = 2 * (number + (size_t)1) * sizeof(struct connection *);
    uint8_t *const table = pool_take(&servers_of(machine->world)->pool, size);

    if (before > 0)
        memcpy(table, machine->connections, before);
    memset(table + before, 0, size - before);
    machine->connections = (struct connection **)(void *)table;
    machine->connection_capacity = 2 * (number + 1);
}

/* A connection keeps its memory for the next one with that number, because it has a timer. */
static struct connection *connection_open(struct machine *machine, octo_connection number)
{
    if (number >= machine->connection_capacity)
        table_grow(machine, number);
    struct connection *connection = machine->connections[number];
    if (connection == NULL) {
        connection = pool_take(&servers_of(machine->world)->pool, sizeof *connection);
        *connection = (struct connection){.machine = machine};
        timer_init(&connection->timer, on_timer, connection, (uint64_t)number << 8 | machine->id);
        machine->connections[number] = connection;
    }
    const bool number_is_unused = connection->socket == NULL && connection->timer.due == OCTO_NEVER;
    octo_assert(number_is_unused);
    connection->number = number;
    connection->owed = false;
    connection->abandoned = false;
    connection->stuck_until = 0;
    return connection;
}

static void connection_forget(struct connection *connection)
{
    if (connection->socket != NULL)
        monitor_stream_left(connection->machine->world, connection->socket->stream);
    connection->socket = NULL;
    connection->size = connection->written = 0;
    connection->blocked = connection->owed = false;
    monitor_closed(connection->machine, connection->number);
    timer_set(connection->machine->world, &connection->timer, OCTO_NEVER);
}

static void connection_close(struct connection *connection, enum socket_ending ending)
{
    if (connection->socket != NULL)
        socket_close(connection->machine->world, connection->socket, ending);
    connection_forget(connection);
}

void connections_end(struct machine *machine, bool power_loss)
{
    if (machine->process.accepted != NULL)
        socket_close(machine->world, machine->process.accepted, SOCKET_RESET);
    machine->process.accepted = NULL;
    for (uint32_t i = 0; i < machine->connection_capacity; i++) {
        if (machine->connections[i] == NULL)
            continue;
        connection_close(machine->connections[i], power_loss ? SOCKET_VANISH : SOCKET_CLOSE);
        machine->connections[i]->listed = false;
    }
}

struct socket *cluster_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum octo_port port, const struct socket_handler *handler,
                               void *context)
{
    static const enum stream_path paths[] = {[OCTO_PORT_CLIENT] = STREAM_CLIENT,
                                             [OCTO_PORT_PEER] = STREAM_PEER,
                                             [OCTO_PORT_ADMIN] = STREAM_LOCAL};
    struct socket *const socket =
        sockets_connect(world, actor, machine, paths[port], handler, context);

    socket->stream->port = (uint8_t)port;
    monitor_opened(world, socket->stream);
    return socket;
}

void *cluster_connection_context(const struct octo_world *world, octo_node_id machine,
                                 octo_connection number)
{
    const struct connection *const connection = connection_find(machine_of(world, machine), number);
    const struct socket *const socket = connection != NULL ? connection->socket : NULL;

    return socket != NULL ? socket->other->context : NULL;
}

/* ---- Writes ---------------------------------------------------------------------------------- */

/* The system takes what fits into the buffers. The event WRITTEN follows after the step. */
static void write_try(struct connection *connection)
{
    struct octo_world *const world = connection->machine->world;
    struct process *const process = &connection->machine->process;
    const uint32_t buffer = connection->socket->stream->port == OCTO_PORT_PEER
                                ? servers_of(world)->peer_buffer_bytes
                                : servers_of(world)->client_buffer_bytes;
    const uint64_t space = buffer - octo_min_u64(connection->socket->other->queued_bytes, buffer);

    connection->written = (uint32_t)octo_min_u64(connection->size, space);
    connection->blocked = connection->written == 0;
    socket_write(world, connection->socket, connection->bytes, connection->written);
    if (connection->blocked || connection->listed)
        return;
    if (process->writes == NULL)
        process->writes_end = &process->writes;
    connection->listed = true;
    connection->next = NULL;
    *process->writes_end = connection;
    process->writes_end = &connection->next;
}

bool connections_half_send(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_CLIENT_CONNECTION,
                                 .detail = CONNECTION_HALF_SENT};
    uint64_t bits;

    return churn_usual(&world->options) && world->swarm.reset_ppm > 0 &&
           world_chance(world, &key, HALF_SENT_PPM, false, &bits);
}

/* The system takes the first part of the bytes, which arrives, and no more until the connection is
 * reset. Both ends are then left with half of a message. Returns false if that does not happen. */
static bool write_gets_stuck(struct connection *connection)
{
    struct octo_world *const world = connection->machine->world;
    struct socket *const socket = connection->socket;
    struct octo_key key = socket_key(socket, OCTO_DECIDE_CONNECTION_RESET);
    const uint32_t ppm = connection->size >= STUCK_LONG_BYTES ? STUCK_LONG_PPM : STUCK_SHORT_PPM;
    uint64_t bits;

    key.attempt = 1;
    if (connection->size == 1 || socket->writes == 0 || socket->shut ||
        socket->stream->path == STREAM_LOCAL || world_faults_off(world) ||
        !world_chance(world, &key, ppm, false, &bits))
        return false;
    connection->size = 1 + (uint32_t)octo_range(octo_mix(bits), connection->size - 1);
    write_try(connection);
    const octo_time_ns longest = replicas_of(world)->config.election_timeout_ns / 2;
    connection->stuck_until = socket_break(world, socket, octo_range(octo_mix(~bits), longest)) + 1;
    return true;
}

/* Now and then the system takes only a part of the bytes, or takes them later. It always takes
 * the first write of a connection at once. */
static void write_begin(struct connection *connection, const struct octo_server_effect *effect)
{
    struct octo_world *const world = connection->machine->world;
    const uint32_t ppm = servers_of(world)->partial_ppm;
    struct octo_key key = socket_key(connection->socket, OCTO_DECIDE_STREAM);
    const bool no_write_is_in_flight = connection->size == 0;
    uint64_t bits;

    octo_assert(no_write_is_in_flight);
    octo_assert(effect->write.size > 0);
    monitor_written(connection->machine, connection->number);
    connection->owed = false;
    connection->bytes = effect->write.bytes;
    connection->size = effect->write.size;
    if (world->now < connection->stuck_until) {
        timer_set(world, &connection->timer, connection->stuck_until);
        return;
    }
    if (servers_of(world)->half_sent && write_gets_stuck(connection))
        return;
    key.attempt = 1;
    if (ppm > 0 && connection->socket->writes > 0 && !connection->socket->shut &&
        world_chance(world, &key, ppm, false, &bits)) {
        if ((bits & 1) != 0)
            connection->size = 1 + (uint32_t)octo_range(octo_mix(bits), connection->size);
        if ((bits & 2) != 0) {
            timer_set(world, &connection->timer,
                      world->now + octo_range(octo_mix(~bits), WRITE_SLOW_NS));
            return;
        }
    }
    write_try(connection);
}

static void on_writable(struct octo_world *world, void *context)
{
    struct connection *const connection = context;

    if (connection->blocked)
        timer_set(world, &connection->timer, world->now);
    connection->blocked = false;
}

bool connections_write(struct machine *machine)
{
    struct process *const process = &machine->process;

    while (process->writes != NULL) {
        struct connection *const connection = process->writes;
        process->writes = connection->next;
        connection->listed = false;
        const uint32_t size = connection->written;
        if (size == 0)
            continue; /* It was closed meanwhile. */
        connection->size = connection->written = 0;
        struct octo_server_event event = {
            .kind = OCTO_SERVER_WRITTEN, .connection = connection->number, .written = {size}};
        if (!process_step(machine, &event))
            return false;
    }
    return true;
}

/* ---- What the sockets report ----------------------------------------------------------------- */

static void on_connected(struct octo_world *world, void *context)
{
    const struct connection *const connection = context;
    struct octo_server_event event = {.kind = OCTO_SERVER_CONNECTED,
                                      .connection = connection->number};

    (void)world;
    process_deliver(connection->machine, &event);
}

static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    const struct connection *const connection = context;
    struct octo_server_event event = {
        .kind = OCTO_SERVER_RECEIVED, .connection = connection->number, .received = {bytes, size}};

    (void)world;
    process_deliver(connection->machine, &event);
}

static void on_closed(struct octo_world *world, void *context)
{
    struct connection *const connection = context;
    struct octo_server_event event = {.kind = OCTO_SERVER_CLOSED, .connection = connection->number};

    (void)world;
    connection_forget(connection);
    process_deliver(connection->machine, &event);
}

static const struct socket_handler handler = {on_connected, on_received, on_closed};

static void connection_attach(struct connection *connection, struct socket *socket)
{
    connection->socket = socket;
    socket->context = connection;
    socket->writable = on_writable;
}

/* If no machine has the address, the dialling machine itself refuses the connection. */
static void connection_dial(struct connection *connection, uint8_t address)
{
    const struct machine *const machine = connection->machine;
    const octo_node_id target = machine_at(machine->world, address);

    connection_attach(connection, cluster_connect(machine->world, (uint8_t)machine->id,
                                                  target != 0 ? target : machine->id,
                                                  OCTO_PORT_PEER, &handler, connection));
    connection->socket->stream->address = address;
}

void connection_accept(struct octo_world *world, struct socket *socket)
{
    static const char *const local[] = {[OCTO_PORT_CLIENT] = "0.0.0.0:7001",
                                        [OCTO_PORT_PEER] = "0.0.0.0:7000",
                                        [OCTO_PORT_ADMIN] = "local:0"};
    struct machine *const machine = machine_of(world, socket->machine);
    const enum octo_port port = (enum octo_port)socket->stream->port;
    char remote[32];
    struct octo_server_event event = {.kind = OCTO_SERVER_ACCEPTED,
                                      .accepted = {port, remote, .local = local[port]}};

    if (old_computer_has(world, socket)) {
        old_computer_accept(world, socket);
        return;
    }
    (void)snprintf(remote, sizeof remote, "10.0.0.%u:%u", socket->other->actor,
                   32768 + socket->stream->number % 32768);
    if (port == OCTO_PORT_CLIENT)
        event.accepted.user = ((const struct redis_connection *)socket->other->context)->user;
    socket->handler = &handler;
    machine->process.accepted = socket;
    if (!contract_waited(machine) || !process_step(machine, &event))
        return;
    if (machine->process.accepted != NULL)
        socket_close(world, socket, SOCKET_CLOSE);
    machine->process.accepted = NULL;
    process_continue(machine);
}

/* ---- Name look-ups --------------------------------------------------------------------------- */

/* In the order of the words of `how=` in a plan. */
enum look_up_fault { LOOK_UP_FAILS, LOOK_UP_SLOW, LOOK_UP_STALE, LOOK_UP_FAILOVER };

octo_time_ns look_up_failover_ns(const struct octo_world *world)
{
    return servers_of(world)->sizes.handshake_ns / 10 * 11;
}

static void look_up_begin(struct connection *connection, const struct octo_address *address)
{
    struct machine *const machine = connection->machine;
    struct octo_world *const world = machine->world;
    const uint32_t ppm = world->swarm.look_up_ppm;
    struct octo_key key = {.purpose = OCTO_DECIDE_LOOK_UP,
                           .actor = (uint8_t)machine->id,
                           .incarnation = machine->host->incarnation,
                           .identity = {address_number(address)}};
    octo_time_ns due = world->now + LOOK_UP_NS;
    uint64_t bits;

    connection->address = (uint8_t)key.identity[0];
    connection->stale = servers_of(world)->obsolete_addresses;
    key.attempt = world_attempt(world, &key);
    if (ppm > 0 && !world_faults_off(world) && world_chance(world, &key, ppm, false, &bits)) {
        const uint64_t drawn = octo_range(octo_mix(bits), 16 * LOOK_UP_FAILOVER + 1) / 16;
        const uint64_t how = world_value(world, VALUE_HOW, drawn);
        if (how == LOOK_UP_FAILS)
            connection->address = 0;
        else if (how == LOOK_UP_SLOW)
            due += world_value(world, VALUE_DELAY, octo_range(octo_mix(~bits), LOOK_UP_SLOW_NS));
        else if (how == LOOK_UP_STALE)
            connection->stale = true;
        else
            servers_of(world)->name_server_lost = true;
        record_fault(world, OCTO_FAULT_LOOK_UP_FAILED, machine->id, 0, how);
        harms_add(world, machine->id, HARM_LINK, due);
    }
    if (servers_of(world)->name_server_lost) {
        due += look_up_failover_ns(world);
        harms_add(world, machine->id, HARM_LINK, due);
    }
    timer_set(world, &connection->timer, due);
}

static void look_up_end(const struct connection *connection)
{
    struct octo_address found[2];
    struct octo_server_event event = {.kind = OCTO_SERVER_LOOKED_UP,
                                      .connection = connection->number,
                                      .looked_up = {.found = found, .why = "no such host"}};

    if (connection->stale && connection->address != 0)
        address_numeric(connection->address, true, &found[event.looked_up.count++]);
    if (connection->address != 0)
        address_numeric(connection->address, false, &found[event.looked_up.count++]);
    process_deliver(connection->machine, &event);
}

static void on_timer(struct octo_world *world, void *context)
{
    struct connection *const connection = context;

    (void)world;
    if (machine_defers(connection->machine, &connection->timer))
        return;
    if (connection->socket == NULL) {
        look_up_end(connection);
        return;
    }
    write_try(connection);
    process_continue(connection->machine);
}

/* ---- Effects --------------------------------------------------------------------------------- */

static void connection_use(struct connection *connection, const struct octo_server_effect *effect)
{
    const bool connection_is_open = connection != NULL && connection->socket != NULL;

    octo_assert(connection_is_open);
    if (effect->kind == OCTO_SERVER_WRITE)
        write_begin(connection, effect);
    else
        socket_pause(connection->machine->world, connection->socket,
                     effect->kind == OCTO_SERVER_READ_PAUSE);
}

void connection_execute(struct machine *machine, const struct octo_server_effect *effect)
{
    struct connection *const connection = connection_find(machine, effect->connection);

    if (effect->kind == OCTO_SERVER_ADOPT) {
        octo_assert(machine->process.accepted != NULL);
        connection_attach(connection_open(machine, effect->connection), machine->process.accepted);
        machine->process.accepted = NULL;
    } else if (effect->kind == OCTO_SERVER_LOOK_UP) {
        look_up_begin(connection_open(machine, effect->connection), effect->dial.address);
    } else if (effect->kind == OCTO_SERVER_CONNECT) {
        connection_dial(connection_open(machine, effect->connection),
                        address_number(effect->dial.address));
    } else if (effect->kind != OCTO_SERVER_CLOSE) {
        connection_use(connection, effect);
    } else if (connection != NULL) {
        connection_close(connection, SOCKET_CLOSE);
    }
}
