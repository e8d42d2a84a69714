/* A connection of Redis clients. It knows which reply each command must get, and compares. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/redis_results.h"
#include "sim/octo/server/clients/remote.h"

#include <stdio.h>

#define SHOWN_BYTES 48u

/* These are the errors of docs/kernel/commands.md. Every other reply is a result of the state
 * machine. */
static const struct {
    const char *prefix;
    enum octo_fate outcome;
} ERRORS[] = {
    {"-UNKNOWN ", OCTO_FATE_UNKNOWN},
    {"-FORGOTTEN ", OCTO_FATE_FORGOTTEN},
    {"-CLUSTERDOWN ", OCTO_FATE_NO_LEADER},
    {"-TRYAGAIN ", OCTO_FATE_BUSY},
    {"-SESSIONSFULL ", OCTO_FATE_SESSIONS_FULL},
    {"-TOOLARGE ", OCTO_FATE_TOO_LARGE},
    {"-DISKFULL ", OCTO_FATE_NO_SPACE},
    {"-LOADING ", OCTO_FATE_NOT_READY},
    {"-CLOCKSKEW ", OCTO_FATE_NOT_READY},
    {"-SUPERSEDED ", OCTO_FATE_UNKNOWN},
};

static void printable(struct reply reply, char text[SHOWN_BYTES + 1])
{
    const uint32_t size = (uint32_t)octo_min_u64(reply.size, SHOWN_BYTES);

    for (uint32_t i = 0; i < size; i++)
        text[i] = (char)(reply.bytes[i] >= ' ' && reply.bytes[i] < 127 ? reply.bytes[i] : ' ');
    text[size] = '\0';
}

static void reply_wrong(struct octo_world *world, const struct redis_connection *connection,
                        struct reply reply, const char *why)
{
    char text[SHOWN_BYTES + 1];

    printable(reply, text);
    world_break(world, OCTO_PROPERTY_OUTCOME,
                SAY_NODE " sends a reply on connection %u %s: " SAY_DATA("\"%s\""),
                connection->machine, connection->number, why, text);
    world->over = true;
}

/* ---- Expected replies ------------------------------------------------------------------------ */

static void wait_begin(struct octo_world *world, struct redis_connection *connection)
{
    connection->waits_since = world->now;
    if (!connection->paused)
        timer_set(world, &connection->timer,
                  connection->first == NULL
                      ? OCTO_NEVER
                      : world->now + cause_limit_ns(world, connection->machine));
}

struct expected *redis_expect(struct octo_world *world, struct redis_connection *connection,
                              const char *text)
{
    struct expected *expected = pool_take(&server_clients_of(world)->pool, sizeof *expected);
    const size_t size = strlen(text);

    *expected = (struct expected){
        .kind = EXPECT_TEXT, .protocol = connection->model.protocol, .muted = connection->muted};
    octo_assert(size < sizeof expected->text);
    memcpy(expected->text, text, size);
    connection->muted = 0;
    if (connection->first == NULL) {
        connection->first = expected;
        wait_begin(world, connection);
    } else {
        connection->last->next = expected;
    }
    connection->last = expected;
    return expected;
}

/* Removes the first expected reply. If it is that of a command, its client learns the outcome. */
static void expected_end(struct octo_world *world, struct redis_connection *connection,
                         enum octo_fate outcome, const struct octo_buffer *result)
{
    struct block_pool *pool = &server_clients_of(world)->pool;
    struct expected *expected = connection->first;

    connection->first = expected->next;
    expected->sent.tried_reserve = connection->freed_at >= expected->sent.at;
    if (expected->kind == EXPECT_COMMAND || expected->kind == EXPECT_EXEC)
        outcome_told(world, &expected->sent, outcome, result != NULL ? result->bytes : NULL,
                     result != NULL ? result->size : 0);
    connection->reply_bytes -= expected->reply_bytes;
    if (expected->pattern_bytes != 0)
        pool_give(pool, (void *)(uintptr_t)expected->pattern, expected->pattern_bytes);
    pool_give(pool, expected, sizeof *expected);
}

/* ---- The end --------------------------------------------------------------------------------- */

static uint32_t group_of(const struct octo_world *world, uint32_t number)
{
    return number / server_clients_of(world)->sharing;
}

void redis_retire(struct octo_world *world, struct redis_connection *connection)
{
    if (!connection->ends)
        server_clients_of(world)->current[group_of(world, connection->opener)] = NULL;
    connection->ends = true;
}

/* Returns the next client from `number` on that waits to send on the connection, or NO_CLIENT. */
static uint32_t queued_next(const struct octo_world *world,
                            const struct redis_connection *connection, uint32_t number)
{
    const struct server_clients *clients = server_clients_of(world);
    const uint32_t group = group_of(world, connection->opener);

    for (number = (uint32_t)octo_max_u64(number, group * (uint64_t)clients->sharing);
         number < world->clients->count && group_of(world, number) == group; number++) {
        if (clients->clients[number].connection == connection &&
            clients->clients[number].commands == 0)
            return number;
    }
    return NO_CLIENT;
}

static void connection_release(struct octo_world *world, struct redis_connection *connection)
{
    struct server_clients *clients = server_clients_of(world);

    connection->socket = NULL;
    timer_set(world, &connection->timer, OCTO_NEVER);
    redis_retire(world, connection);
    *(connection->previous != NULL ? &connection->previous->next : &clients->open) =
        connection->next;
    if (connection->next != NULL)
        connection->next->previous = connection->previous;
    if (connection->input.bytes != NULL)
        pool_give(&clients->pool, connection->input.bytes, connection->input.capacity);
    for (uint32_t number = queued_next(world, connection, 0); number != NO_CLIENT;
         number = queued_next(world, connection, number + 1))
        client_postpone(world, number);
    while (connection->first != NULL)
        expected_end(world, connection, OCTO_FATE_NONE, NULL);
}

void redis_close(struct octo_world *world, struct redis_connection *connection,
                 enum socket_ending ending)
{
    socket_close(world, connection->socket, ending);
    connection_release(world, connection);
}

static void on_closed(struct octo_world *world, void *context)
{
    connection_release(world, context);
}

static bool process_has_ended(const struct octo_world *world,
                              const struct redis_connection *connection)
{
    return server_clients_of(world)->troubles[connection->machine].ended >= connection->opened_at;
}

static void stream_ended(struct octo_world *world, struct redis_connection *connection)
{
    const bool awaited = connection->first != NULL && connection->first->kind == EXPECT_END &&
                         connection->input.size == 0;

    if (!awaited && !connection->may_drop && !process_has_ended(world, connection) &&
        !failover_explains_close(world, connection)) {
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    SAY_NODE " closes connection %u without a cause%s", connection->machine,
                    connection->number,
                    connection->first != NULL ? ", before it has sent all replies" : "");
        world->over = true;
    }
    redis_close(world, connection, SOCKET_CLOSE);
}

/* ---- Replies --------------------------------------------------------------------------------- */

static enum octo_fate outcome_of(struct reply reply)
{
    for (uint32_t i = 0; reply.bytes[0] == '-' && i < sizeof ERRORS / sizeof ERRORS[0]; i++) {
        if (begins_with(reply, ERRORS[i].prefix))
            return ERRORS[i].outcome;
    }
    return OCTO_FATE_DONE;
}

static void text_judge(struct octo_world *world, struct redis_connection *connection,
                       struct reply reply)
{
    const struct expected *expected = connection->first;
    const char *wanted = expected->pattern != NULL ? expected->pattern : expected->text;
    char shown[SHOWN_BYTES + 1];
    char why[2 * SHOWN_BYTES];

    if (expected->pattern != NULL ? reply_matches(world, reply, expected->protocol, wanted)
                                  : begins_with(reply, wanted)) {
        expected_end(world, connection, OCTO_FATE_NONE, NULL);
        return;
    }
    printable((struct reply){(const uint8_t *)wanted, (uint32_t)strcspn(wanted, "\r")}, shown);
    (void)snprintf(why, sizeof why, "where \"%s\" is due", shown);
    reply_wrong(world, connection, reply, why);
}

/* The server has not accepted the connection, so it must not execute any of its commands. */
static void crowded_out(struct octo_world *world, struct redis_connection *connection)
{
    while (connection->first != NULL) {
        connection->first->sent.turned_away = true;
        expected_end(world, connection, OCTO_FATE_BUSY, NULL);
    }
    redis_close(world, connection, SOCKET_CLOSE);
}

static void reply_judge(struct octo_world *world, struct redis_connection *connection,
                        struct reply reply)
{
    struct octo_buffer *result = &server_clients_of(world)->result;
    struct expected *expected = connection->first;
    enum octo_fate outcome = outcome_of(reply);

    if (expected != NULL && expected->sent.remote == REMOTE_ONCE &&
        begins_with(reply, "-SESSIONGONE ")) {
        expected->sent.session_gone = true;
        outcome = OCTO_FATE_NONE;
    }
    if (expected != NULL && expected->kind != EXPECT_TEXT && expected->kind != EXPECT_END)
        failover_replied(world, connection, outcome);
    if (expected == NULL && connection->subscribes) {
        expected = redis_expect(world, connection, "");
        expected->pattern = "(message +switch-master mymaster * # * #)";
    }
    if (!connection->replied && begins_with(reply, REDIS_CROWDED))
        crowded_out(world, connection);
    else if (expected == NULL || expected->kind == EXPECT_END)
        reply_wrong(world, connection, reply, "that belongs to no command");
    else if (expected->kind == EXPECT_TEXT)
        text_judge(world, connection, reply);
    else if (watch_refused(world, connection, reply))
        expected_end(world, connection, OCTO_FATE_NONE, NULL);
    else if (outcome != OCTO_FATE_DONE)
        expected_end(world, connection, outcome, NULL);
    else if (result_take(world, connection, reply))
        expected_end(world, connection, outcome, result);
    else
        reply_wrong(world, connection, reply, "that does not fit its command");
    connection->replied = true;
}

/* Judges the complete replies, and returns what is left. */
static struct reply replies_judge(struct octo_world *world, struct redis_connection *connection,
                                  struct reply input)
{
    while (input.size > 0 && connection->socket != NULL && !world->over) {
        const uint32_t protocol =
            connection->first != NULL ? connection->first->protocol : connection->model.protocol;
        struct reply reply = {.bytes = input.bytes};
        const enum octo_reply_scan scan =
            octo_reply_scan(input.bytes, input.size, protocol, &reply.size);
        if (scan == OCTO_REPLY_MALFORMED)
            reply_wrong(world, connection, input,
                        protocol == 2 ? "that is not RESP2" : "that is not RESP3");
        if (scan != OCTO_REPLY_COMPLETE)
            break;
        reply_judge(world, connection, reply);
        input.bytes += reply.size;
        input.size -= reply.size;
    }
    return input;
}

/* Appends bytes to the incomplete reply. They may lie in the same buffer. */
static void input_keep(struct octo_world *world, struct octo_buffer *input, struct reply more)
{
    struct block_pool *pool = &server_clients_of(world)->pool;
    const struct octo_buffer old = *input;

    if (more.size > old.capacity - old.size) {
        input->capacity = 2 * (old.size + more.size);
        input->bytes = pool_take(pool, input->capacity);
        if (old.bytes != NULL) {
            memcpy(input->bytes, old.bytes, old.size);
            pool_give(pool, old.bytes, old.capacity);
        }
    }
    if (more.size > 0)
        memmove(input->bytes + input->size, more.bytes, more.size);
    input->size += more.size;
}

static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    struct redis_connection *connection = context;
    struct reply input = {bytes, size};

    if (size == 0) {
        stream_ended(world, connection);
        return;
    }
    if (connection->input.size > 0) {
        input_keep(world, &connection->input, input);
        input = (struct reply){connection->input.bytes, connection->input.size};
        connection->input.size = 0;
    }
    input = replies_judge(world, connection, input);
    if (connection->socket == NULL)
        return;
    input_keep(world, &connection->input, input);
    if (connection->ends && connection->first == NULL && !connection->subscribes)
        redis_close(world, connection, SOCKET_CLOSE);
    else
        wait_begin(world, connection);
}

/* ---- Timeouts -------------------------------------------------------------------------------- */

void redis_pause(struct octo_world *world, struct redis_connection *connection, octo_time_ns span)
{
    connection->paused = true;
    socket_pause(world, connection->socket, true);
    timer_set(world, &connection->timer, world->now + span);
}

/* A half has its own timeout. A single command cannot be halved, so the wait has an end. */
void server_clients_halved(struct octo_world *world, octo_node_id machine, octo_connection id,
                           uint32_t position)
{
    struct redis_connection *const connection = cluster_connection_context(world, machine, id);

    if (position != connection->halved_position)
        connection->halvings = 0;
    connection->halved_position = position;
    if ((connection->position - position) >> connection->halvings > 1) {
        connection->halvings++;
        connection->halved_at = world->now;
    }
}

/* Each command without a reply may take a request timeout as well. After a refusal for lack of
 * space, the server sends a part of a pipeline again. */
static octo_time_ns reply_limit_ns(struct octo_world *world,
                                   const struct redis_connection *connection)
{
    const octo_time_ns limit = cause_limit_ns(world, connection->machine);
    const octo_time_ns refused = server_clients_of(world)->refusals.no_space;
    const bool again = refused != 0 && refused + limit >= connection->waits_since;

    return limit * (1u + connection->first->muted) * (again ? 2 : 1) + connection->wait_ns;
}

static void reply_overdue(struct octo_world *world, struct redis_connection *connection)
{
    const octo_time_ns limit = reply_limit_ns(world, connection);
    const octo_time_ns began = octo_max_u64(connection->waits_since, connection->halved_at);
    const octo_time_ns waited = world->now - began;
    const octo_time_ns since =
        octo_max_u64(octo_max_u64(began, socket_idle_since(connection->socket)),
                     cause_undisturbed_since(world, connection->machine));

    if (process_has_ended(world, connection) ||
        waited >= (since == OCTO_NEVER ? limit + limit / 4 : 3 * limit)) {
        redis_close(world, connection, SOCKET_RESET);
    } else if (host_is_paused(world, connection->machine) && waited >= limit &&
               connection->first->kind == EXPECT_COMMAND && !connection->first->sent.reads) {
        redis_close(world, connection, SOCKET_CLOSE); /* The write stays in the server's socket. */
    } else if (since == OCTO_NEVER) {
        timer_set(world, &connection->timer, world->now + limit / 4);
    } else if (world->now < since + limit) {
        timer_set(world, &connection->timer, since + limit);
    } else {
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    connection->first->kind == EXPECT_END
                        ? SAY_NODE " does not close connection %u after its last reply"
                        : SAY_NODE " sends no reply on connection %u within its request timeout",
                    connection->machine, connection->number);
        world->over = true;
    }
}

static void on_timer(struct octo_world *world, void *context)
{
    struct redis_connection *connection = context;

    if (!connection->connected) {
        redis_close(world, connection, SOCKET_RESET);
    } else if (connection->paused) {
        connection->paused = false;
        socket_pause(world, connection->socket, false);
        wait_begin(world, connection);
    } else {
        reply_overdue(world, connection);
    }
}

/* ---- Sending --------------------------------------------------------------------------------- */

static void operation_write(struct octo_world *world, struct redis_connection *connection,
                            uint32_t number)
{
    watch_write(world, connection, number);
    if (!remote_write(world, connection, number))
        redis_write(world, connection, number);
    watch_write_last(world, connection, number);
}

static void on_connected(struct octo_world *world, void *context)
{
    struct redis_connection *connection = context;

    connection->connected = true;
    wait_begin(world, connection);
    if (!connection->watches)
        redis_greet(world, connection);
    for (uint32_t number = queued_next(world, connection, 0); number != NO_CLIENT;
         number = queued_next(world, connection, number + 1)) {
        if (connection->ends)
            client_postpone(world, number);
        else
            operation_write(world, connection, number);
    }
    if (connection->ends && connection->first == NULL)
        redis_close(world, connection, SOCKET_CLOSE);
}

static struct redis_connection *connection_open(struct octo_world *world, uint32_t number,
                                                octo_node_id machine)
{
    static const struct socket_handler handler = {on_connected, on_received, on_closed};
    struct server_clients *clients = server_clients_of(world);
    const struct octo_swarm *swarm = &world->swarm;
    struct redis_connection *connection = pool_take(&clients->pool, sizeof *connection);

    *connection = (struct redis_connection){
        .next = clients->open,
        .number = octo_outcome_connection(replicas_of(world)->oracles),
        .opener = number,
        .machine = machine,
        .user = OCTO_USER_OWN,
        .was_fresh = true,
        .opened_at = world->now,
        .served_at = world->now,
        .model = {.protocol = 2},
    };
    if (clients->open != NULL)
        clients->open->previous = connection;
    clients->open = connection;
    connection->socket =
        cluster_connect(world, (uint8_t)(OCTO_ACTOR_CLIENT + number), connection->machine,
                        OCTO_PORT_CLIENT, &handler, connection);
    timer_init(&connection->timer, on_timer, connection, ~(uint64_t)number);
    timer_set(world, &connection->timer,
              world->now + swarm->timeout_ns + 4 * swarm->latency_base_ns);
    return connection;
}

struct redis_connection *redis_open(struct octo_world *world, uint32_t number)
{
    return connection_open(world, number, world->clients->clients[number].target);
}

struct redis_connection *redis_knock(struct octo_world *world, octo_node_id machine)
{
    struct redis_connection *connection = connection_open(world, 0, machine);

    connection->ends = connection->watches = true;
    return connection;
}

struct redis_connection *redis_visit(struct octo_world *world, octo_node_id machine)
{
    struct redis_connection *connection = redis_knock(world, machine);
    const char *password = cluster_settings(world, machine)->options.password;
    char command[64];

    if (password != NULL) {
        (void)snprintf(command, sizeof command, "AUTH %s", password);
        remote_say(world, connection, command, NULL);
        (void)redis_expect(world, connection, "+OK\r\n");
    }
    return connection;
}

bool redis_has_space(struct octo_world *world, octo_node_id machine)
{
    const struct octo_shim_options *options = &cluster_settings(world, machine)->options;

    return cluster_server(world, machine) != NULL &&
           options->clients_max >= 4 * world->clients->count + 16 &&
           cluster_sizes(world)->client_memory_bytes >= 32 * options->output_bytes_max;
}

void redis_send(struct octo_world *world, uint32_t number)
{
    struct server_clients *clients = server_clients_of(world);
    struct redis_connection **current = &clients->current[group_of(world, number)];

    if (*current == NULL && client_machine_choose(world, number))
        *current = redis_open(world, number);
    if (*current == NULL) {
        client_postpone(world, number);
        return;
    }
    clients->clients[number].connection = *current;
    world->clients->clients[number].target = (*current)->machine;
    if ((*current)->connected)
        operation_write(world, *current, number);
}

void redis_create(struct octo_world *world)
{
    struct server_clients *clients = server_clients_of(world);
    struct octo_redis_setup *setup = &clients->setup;
    struct octo_buffer *buffers[] = {&setup->request, &setup->queue, &setup->patterns};
    const uint32_t bytes = clients->command.capacity;

    if (!cluster_listens(world))
        return;
    setup->keys = cluster_speaks_redis(world);
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        *buffers[i] = (struct octo_buffer){.bytes = pool_take(&clients->pool, 4 * bytes),
                                           .capacity = 4 * bytes};
    /* Each argument of a call takes at least four bytes. */
    clients->words = pool_take(&clients->pool, bytes / 4 * sizeof *clients->words);
    if (setup->keys && world->options.operations > 0)
        check_relied_on(world, CHECK_REPLY);
}
