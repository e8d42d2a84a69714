/* What Redis clients send: their operations, and now and then the other things that real clients
 * do. Each command is written together with the reply that it must get.
 *
 * The oracles learn only of the commands that may be executed. If the server passes on any other,
 * such as one of a discarded transaction, that is a violation.
 */
#include "sim/octo/server/clients/state.h"

#include <stdio.h>

#define GREETING_PPM  600000u
#define DIALOG_PPM    100000u
#define PAUSE_MOST_NS (400 * OCTO_MS)
#define LONG_KEY      "long"        /* The workload's own keys keep their short values. */
#define FORBIDDEN     "SET key0 no" /* This stands where no command may be executed. */
#define SET_OVERHEAD  (OCTO_KV_CALLS_HEADER_BYTES + 5u + 2u * 4u + sizeof LONG_KEY - 1u)

struct writer {
    struct octo_world *world;
    struct server_clients *clients;
    struct redis_connection *connection;
    uint32_t client;
    uint64_t bits;
};

static uint32_t draw(struct writer *writer, uint32_t bound)
{
    writer->bits = octo_mix(writer->bits + 1);
    return (uint32_t)octo_range(writer->bits, bound);
}

static uint32_t command_limit(const struct writer *writer)
{
    return cluster_sizes(writer->world)->kernel.command_bytes_max;
}

/* ---- Encoding -------------------------------------------------------------------------------- */

static void flush(struct writer *writer)
{
    struct octo_buffer *output = &writer->clients->output;

    socket_write(writer->world, writer->connection->socket, output->bytes, output->size);
    output->size = 0;
}

static void put(struct writer *writer, const void *bytes, size_t size)
{
    struct octo_buffer *output = &writer->clients->output;

    if (size > output->capacity - output->size)
        flush(writer);
    if (size > 0)
        memcpy(output->bytes + output->size, bytes, size);
    output->size += (uint32_t)size;
}

static void put_length(struct writer *writer, char type, uint32_t length)
{
    char text[16];
    char *at = text + sizeof text - 2;

    memcpy(at, "\r\n", 2);
    do {
        *--at = (char)('0' + length % 10);
        length /= 10;
    } while (length > 0);
    *--at = type;
    put(writer, at, (size_t)(text + sizeof text - at));
}

static bool is_plain(uint8_t byte)
{
    return byte > ' ' && byte < 127 && byte != '"' && byte != '\'' && byte != '\\';
}

static void put_escaped(struct writer *writer, uint8_t byte)
{
    static const char digits[] = "0123456789abcdef";
    static const char named[] = "\n\r\t\b\a\\\"'", names[] = "nrtba\\\"'";
    const char *const found = memchr(named, byte, sizeof named - 1);
    char escape[] = {'\\', 'x', digits[byte >> 4], digits[byte & 15]};

    if (found != NULL)
        escape[1] = names[found - named];
    put(writer, escape, found != NULL ? 2 : sizeof escape);
}

/* A word is quoted if it has to be, and also if its size is a multiple of four. */
static void put_typed(struct writer *writer, const uint8_t *bytes, uint32_t size)
{
    uint32_t plain = 0;

    while (plain < size && is_plain(bytes[plain]))
        plain++;
    if (plain == size) {
        const char *quote = size % 4 != 0 ? "" : size % 8 == 0 ? "'" : "\"";
        put(writer, quote, strlen(quote));
        put(writer, bytes, size);
        put(writer, quote, strlen(quote));
        return;
    }
    const bool single = size % 2 == 0 && memchr(bytes, '\'', size) != NULL &&
                        memchr(bytes, '\\', size) == NULL && memchr(bytes, '\n', size) == NULL &&
                        memchr(bytes, '\0', size) == NULL;
    put(writer, single ? "'" : "\"", 1);
    for (uint32_t i = 0; i < size; i++) {
        if (single ? bytes[i] != '\'' : is_plain(bytes[i]))
            put(writer, &bytes[i], 1);
        else
            put_escaped(writer, bytes[i]);
    }
    put(writer, single ? "'" : "\"", 1);
}

static void put_word(struct writer *writer, const void *bytes, uint32_t size, bool last)
{
    if (writer->connection->inlined) {
        put_typed(writer, bytes, size);
        put(writer, last ? "\r\n" : " ", last ? 2 : 1);
        return;
    }
    put_length(writer, '$', size);
    put(writer, bytes, size);
    put(writer, "\r\n", 2);
}

static void command_begin(struct writer *writer, uint32_t words)
{
    writer->connection->position++;
    if (!writer->connection->inlined)
        put_length(writer, '*', words);
}

/* Writes a command whose words are separated by spaces. A reply of NULL means that none is due. */
static void say(struct writer *writer, const char *command, const char *reply)
{
    uint32_t words = 1;

    if (writer->connection->watch != 0 && strcmp(command, "MULTI") == 0) {
        flush(writer);
        watch_cancel(writer->world, writer->connection);
    }
    for (const char *at = command; *at != '\0'; at++)
        words += *at == ' ';
    command_begin(writer, words);
    for (; words > 0; words--) {
        const size_t size = strcspn(command, " ");
        put_word(writer, command, (uint32_t)size, words == 1);
        command += size + 1;
    }
    if (reply != NULL)
        (void)redis_expect(writer->world, writer->connection, reply);
}

static void put_call(struct writer *writer, const struct octo_kv_call_info *info,
                     struct octo_kv_calls *calls)
{
    command_begin(writer, 1 + calls->arguments);
    put_word(writer, info->name, (uint32_t)strlen(info->name), calls->arguments == 0);
    while (calls->arguments > 0) {
        const struct octo_kv_argument argument = octo_kv_argument_next(calls);
        put_word(writer, argument.bytes, argument.size, calls->arguments == 0);
    }
}

/* ---- Commands of the state machine ----------------------------------------------------------- */

enum use { FOR_OPERATION = 1, FOR_NOBODY, MUTED };

/* Announces the command that was written last. It returns NULL if no reply is due. */
static struct expected *announce(struct writer *writer, const uint8_t *bytes, uint32_t size,
                                 enum use use)
{
    struct redis_connection *connection = writer->connection;
    const bool reads = octo_kv_calls_only(bytes, size, OCTO_KV_READ);
    struct sent sent = outcome_sent(
        writer->world, writer->client,
        &(struct octo_outcome_command){
            .node = connection->machine,
            .connection = connection->number,
            .position = connection->position - 1,
            .reads = reads,
            .stale = reads && connection->stale,
            .frees = reads || octo_kv_calls_only(bytes, size, OCTO_KV_READ | OCTO_KV_FREES),
            .bytes = bytes,
            .size = size,
        });

    if (use == MUTED) {
        connection->muted++;
        connection->has_muted = true;
        connection->in_request = false;
        return NULL;
    }
    if (use == FOR_OPERATION)
        writer->clients->clients[writer->client].commands++;
    else
        sent.client = NO_CLIENT;
    struct expected *expected = redis_expect(writer->world, connection, "");
    expected->kind = EXPECT_COMMAND;
    expected->sent = sent;
    return expected;
}

static struct octo_kv_calls calls_of(const struct octo_buffer *command)
{
    struct octo_kv_calls calls;
    const enum octo_err err = octo_kv_calls_open(command->bytes, command->size, &calls);

    octo_assert(err == OCTO_ERR_OK);
    return calls;
}

/* Each call is a command of its own. */
static void pipeline_write(struct writer *writer, const struct octo_buffer *command, enum use use)
{
    static const uint8_t header[OCTO_KV_CALLS_HEADER_BYTES] = {OCTO_KV_CALLS, 0, 1, 0};
    uint8_t *single = writer->clients->command.bytes;
    struct octo_kv_calls calls = calls_of(command);

    memcpy(single, header, sizeof header);
    while (calls.calls > 0) {
        const uint8_t *begin = calls.at;
        put_call(writer, octo_kv_calls_next(&calls), &calls);
        const uint32_t size = (uint32_t)(calls.at - begin);
        memcpy(single + sizeof header, begin, size);
        (void)announce(writer, single, (uint32_t)sizeof header + size, use);
    }
}

/* The server answers an ECHO itself, and has to put its reply between those of the state machine.
 */
static void transaction_write(struct writer *writer, const struct octo_buffer *command,
                              enum use use)
{
    struct octo_kv_calls calls = calls_of(command);
    const uint32_t count = calls.calls;
    const bool echoes = writer->bits != 0 && command->size + 64 < command_limit(writer);
    const uint32_t echo_at = echoes ? draw(writer, count + 1) : UINT32_MAX;

    say(writer, "MULTI", "+OK\r\n");
    for (uint32_t i = 0; i <= count; i++) {
        if (i == echo_at)
            say(writer, "ECHO inside", "+QUEUED\r\n");
        if (i == count)
            break;
        put_call(writer, octo_kv_calls_next(&calls), &calls);
        (void)redis_expect(writer->world, writer->connection, "+QUEUED\r\n");
    }
    say(writer, "EXEC", NULL);
    struct expected *expected = announce(writer, command->bytes, command->size, use);
    expected->kind = EXPECT_EXEC;
    expected->echo_at = echo_at;
    if (echoes)
        (void)snprintf(expected->text, sizeof expected->text, "$6\r\ninside\r\n");
}

static const struct octo_buffer *call_make(struct writer *writer, uint32_t flags,
                                           enum octo_kv_call call,
                                           const struct octo_kv_argument *arguments, uint32_t count)
{
    struct octo_buffer *calls = &writer->clients->calls;
    const bool fits = octo_kv_calls_begin(calls, flags) == OCTO_ERR_OK &&
                      octo_kv_calls_add(calls, call, arguments, count) == OCTO_ERR_OK;

    octo_assert(fits);
    return calls;
}

/* Returns the operation as Redis commands, or an empty buffer if a plan has given something else.
 */
static struct octo_buffer operation_translate(struct writer *writer,
                                              const struct octo_buffer *command)
{
    const struct octo_buffer none = {.size = 0};
    struct octo_kv_calls calls;
    struct octo_kv_command kv;

    if (octo_kv_calls_open(command->bytes, command->size, &calls) == OCTO_ERR_OK) {
        while (calls.calls > 0) {
            const struct octo_kv_call_info *info = octo_kv_calls_next(&calls);
            if (!octo_kv_call_arity_ok(info, calls.arguments))
                return none;
        }
        return *command;
    }
    if (octo_kv_decode(command->bytes, command->size, &kv) != OCTO_ERR_OK)
        return none;
    const struct octo_kv_argument arguments[] = {{kv.key, kv.key_size},
                                                 {kv.value, kv.value_size},
                                                 {(const uint8_t *)"IFEQ", 4},
                                                 {kv.expected, kv.expected_size}};
    switch (kv.op) {
    case OCTO_KV_GET:
        return *call_make(writer, 0, OCTO_KV_CALL_GET, arguments, 1);
    case OCTO_KV_DEL:
        return *call_make(writer, 0, OCTO_KV_CALL_DEL, arguments, 1);
    case OCTO_KV_SET:
        return *call_make(writer, 0, OCTO_KV_CALL_SET, arguments, 2);
    case OCTO_KV_APPEND:
        return *call_make(writer, 0, OCTO_KV_CALL_APPEND, arguments, 2);
    case OCTO_KV_CAS:
        return *call_make(writer, 0, OCTO_KV_CALL_SET, arguments, 4);
    }
    return none;
}

struct octo_buffer redis_translate(struct octo_world *world, const struct octo_buffer *command)
{
    return operation_translate(&(struct writer){.clients = server_clients_of(world)}, command);
}

/* ---- The state of a connection --------------------------------------------------------------- */

static const char *password_of(const struct writer *writer)
{
    return cluster_settings(writer->world, writer->connection->machine)->options.password;
}

static void hello(struct writer *writer, uint8_t protocol, const char *password)
{
    char command[128];

    (void)snprintf(command, sizeof command, "HELLO %u%s%s", protocol,
                   password != NULL ? " AUTH default " : "", password != NULL ? password : "");
    writer->connection->protocol = protocol;
    say(writer, command, protocol == 3 ? "%7\r\n" : "*14\r\n");
}

/* Nothing but the right password lets a client in. */
static void intrude(struct writer *writer, const char *password)
{
    static const char *const refused[] = {FORBIDDEN, "GET key0", "MULTI", "HELLO 3", "PING"};
    const uint32_t how = draw(writer, 6);
    char command[128];

    if (how == 0)
        (void)snprintf(command, sizeof command, "AUTH %sx", password);
    else if (how == 1)
        (void)snprintf(command, sizeof command, "AUTH %.1s", password);
    else if (how == 2)
        (void)snprintf(command, sizeof command, "AUTH nobody %s", password);
    else
        (void)snprintf(command, sizeof command, "HELLO 3 AUTH default x%s", password);
    if (how <= 3)
        say(writer, command, "-WRONGPASS ");
    const char *denied = refused[draw(writer, sizeof refused / sizeof refused[0])];
    say(writer, cluster_speaks_redis(writer->world) ? denied : "PROPOSE no", "-NOAUTH ");
}

static void authenticate(struct writer *writer)
{
    const char *password = password_of(writer);
    char command[128];

    if (password == NULL)
        return;
    if (writer->bits != 0 && draw(writer, 2) == 0) {
        intrude(writer, password);
    }
    (void)snprintf(command, sizeof command, "AUTH %s", password);
    if (writer->bits != 0 && draw(writer, 2) == 0)
        hello(writer, writer->connection->protocol, password);
    else
        say(writer, command, "+OK\r\n");
}

static void staleness_switch(struct writer *writer)
{
    writer->connection->stale = !writer->connection->stale;
    writer->connection->was_stale = true;
    writer->connection->was_fresh = writer->connection->was_fresh || !writer->connection->stale;
    say(writer, writer->connection->stale ? "READONLY" : "READWRITE", "+OK\r\n");
}

static void protocol_switch(struct writer *writer)
{
    hello(writer, writer->connection->protocol == 2 ? 3 : 2, NULL);
}

void redis_greet(struct octo_world *world, struct redis_connection *connection)
{
    struct writer writer = {world, server_clients_of(world), connection, connection->opener, 0};
    struct octo_key key = client_key(world, connection->opener, OCTO_DECIDE_CLIENT_CONNECTION);
    uint64_t bits;

    key.detail = CONNECTION_GREETING;
    key.attempt = world->clients->clients[connection->opener].attempt;
    if (world_chance(world, &key, GREETING_PPM, false, &bits))
        writer.bits = octo_mix(bits) | 1;
    connection->inlined = writer.bits != 0 && draw(&writer, 3) == 0;
    authenticate(&writer);
    if (writer.bits != 0 && draw(&writer, 2) == 0)
        protocol_switch(&writer);
    if (writer.bits != 0 && draw(&writer, 6) == 0)
        staleness_switch(&writer);
    connection->was_fresh = !connection->stale;
    flush(&writer);
}

/* ---- Other commands -------------------------------------------------------------------------- */

static void local_command(struct writer *writer)
{
    static const char *const commands[][2] = {
        {"PING", "+PONG\r\n"},
        {"echo between", "$7\r\nbetween\r\n"},
        {"SELECT 0", "+OK\r\n"},
        {"SET key0", "-ERR wrong number"},
        {"FLUSHALL key0", "-ERR unknown command"},
        {"EXEC", "-ERR EXEC without"},
        {"DISCARD", "-ERR DISCARD without"},
        {"EVAL return 0", "-ERR unknown command"},
        {"COMMAND COUNT", ":"},
        {"CLIENT GETNAME", ""},
        {"CLIENT INFO", ""},
        {"CONFIG GET save", ""},
    };
    const uint32_t which = draw(writer, sizeof commands / sizeof commands[0]);

    say(writer, commands[which][0], commands[which][1]);
}

static void dialog_write(struct writer *writer)
{
    const struct exchange *dialog = dialog_pick(octo_mix(writer->bits));

    for (uint32_t i = 0; i < DIALOG_EXCHANGES && dialog[i].command != NULL; i++) {
        say(writer, dialog[i].command, "");
        writer->connection->last->pattern = dialog[i].pattern;
    }
}

/* Returns a SET of the long key that is a request of `size` bytes. */
static const struct octo_buffer *long_set(struct writer *writer, uint32_t flags, uint32_t size)
{
    uint8_t *value = writer->clients->command.bytes;
    const uint32_t value_size = size - (uint32_t)SET_OVERHEAD;
    const struct octo_kv_argument arguments[] = {{(const uint8_t *)LONG_KEY, sizeof LONG_KEY - 1},
                                                 {value, value_size}};

    memset(value, 'a' + (int)draw(writer, 26), value_size);
    return call_make(writer, flags, OCTO_KV_CALL_SET, arguments, 2);
}

static void long_get(struct writer *writer, uint32_t count)
{
    const struct octo_kv_argument key = {(const uint8_t *)LONG_KEY, sizeof LONG_KEY - 1};

    writer->connection->may_drop = true;
    for (; count > 0; count--)
        pipeline_write(writer, call_make(writer, 0, OCTO_KV_CALL_GET, &key, 1), FOR_NOBODY);
}

static void count_up(struct writer *writer, enum use use)
{
    const struct octo_kv_argument key = {(const uint8_t *)"count", 5};

    pipeline_write(writer, call_make(writer, 0, OCTO_KV_CALL_INCR, &key, 1), use);
}

/* This short write returns the long value and leaves it as it is. A few such results displace those
 * that the sessions keep, so that a request which is retried has lost its result. */
static void long_result(struct writer *writer)
{
    const struct octo_kv_argument arguments[] = {{(const uint8_t *)LONG_KEY, sizeof LONG_KEY - 1},
                                                 {(const uint8_t *)"short", 5},
                                                 {(const uint8_t *)"NX", 2},
                                                 {(const uint8_t *)"GET", 3}};

    writer->connection->may_drop = true;
    if (draw(writer, 32) == 0)
        pipeline_write(writer, long_set(writer, 0, command_limit(writer) / 4 * 3), FOR_NOBODY);
    pipeline_write(writer, call_make(writer, 0, OCTO_KV_CALL_SET, arguments, 4), FOR_NOBODY);
}

/* The replies do not fit in one result, so the state machine executes only a part of the request.
 */
static void long_replies(struct writer *writer)
{
    const uint32_t limit = command_limit(writer);

    if (draw(writer, 3) == 0)
        pipeline_write(writer, long_set(writer, 0, limit / 4 + draw(writer, limit / 2)),
                       FOR_NOBODY);
    count_up(writer, FOR_NOBODY);
    long_get(writer, 2 + draw(writer, 3));
    count_up(writer, FOR_NOBODY);
}

/* A command or a transaction is just too large, or just small enough. */
static void size_limit(struct writer *writer)
{
    const uint32_t limit = command_limit(writer);

    if (draw(writer, 3) == 0)
        transaction_write(writer, long_set(writer, OCTO_KV_CALLS_ALL, limit - draw(writer, 8)),
                          FOR_NOBODY);
    else
        pipeline_write(writer, long_set(writer, 0, limit - 1 + draw(writer, 6)), FOR_NOBODY);
}

static void transaction_fails(struct writer *writer)
{
    const uint32_t how = draw(writer, 6);

    say(writer, "MULTI", "+OK\r\n");
    if (how == 0) {
        say(writer, "EXEC", "*0\r\n");
        return;
    }
    say(writer, FORBIDDEN, "+QUEUED\r\n");
    if (draw(writer, 2) == 0)
        say(writer, "PING", "+QUEUED\r\n");
    if (how == 1) {
        say(writer, "MULTI", "-ERR MULTI calls");
        say(writer, "DISCARD", "+OK\r\n");
        return;
    }
    if (how == 2) {
        writer->connection->protocol = 2;
        writer->connection->stale = false;
        writer->connection->was_fresh = true;
        say(writer, "RESET", "+RESET\r\n");
        authenticate(writer);
        return;
    }
    if (how == 3) {
        struct octo_kv_calls calls = calls_of(long_set(writer, 0, command_limit(writer)));
        put_call(writer, octo_kv_calls_next(&calls), &calls);
        (void)redis_expect(writer->world, writer->connection, "-TOOLARGE ");
    } else {
        say(writer, how == 4 ? "GET" : "FLUSHALL", "-ERR ");
    }
    say(writer, FORBIDDEN, "+QUEUED\r\n");
    say(writer, "EXEC", "-EXECABORT ");
}

static void without_replies(struct writer *writer)
{
    const bool once = draw(writer, 2) == 0;

    say(writer, once ? "CLIENT REPLY SKIP" : "CLIENT REPLY OFF", NULL);
    count_up(writer, MUTED);
    if (once)
        return;
    say(writer, "PING", NULL);
    count_up(writer, MUTED);
    say(writer, "CLIENT REPLY ON", "+OK\r\n");
}

static void reading_stops(struct writer *writer)
{
    redis_pause(writer->world, writer->connection, 1 + draw(writer, PAUSE_MOST_NS));
    long_get(writer, draw(writer, 16));
}

static void extra_write(struct writer *writer)
{
    static void (*const extras[])(struct writer *) = {
        local_command,     local_command,   local_command,    local_command, transaction_fails,
        transaction_fails, protocol_switch, staleness_switch, long_replies,  long_replies,
        size_limit,        without_replies, reading_stops,
    };

    extras[draw(writer, sizeof extras / sizeof extras[0])](writer);
}

/* ---- Endings --------------------------------------------------------------------------------- */

/* The server must still send all earlier replies, and must execute nothing that follows. */
static void ending_write(struct writer *writer)
{
    static const char broken[] = "*2\r\n$3\r\nDEL\r\n$2\r\nkey0\r\n";
    static const char incomplete[] = "*2\r\n$3\r\nDEL\r\n$4\r\nkey0\r\n";
    const uint32_t how = draw(writer, 8);

    redis_retire(writer->world, writer->connection);
    if (how == 0) {
        say(writer, "QUIT", "+OK\r\n");
    } else if (how == 1) {
        put(writer, broken, sizeof broken - 1);
        (void)redis_expect(writer->world, writer->connection, "-ERR Protocol error");
    } else if (how == 2) {
        put(writer, incomplete, 1 + draw(writer, sizeof incomplete - 2));
    } else if (how == 3) {
        say(writer, "MULTI", "+OK\r\n");
        say(writer, FORBIDDEN, "+QUEUED\r\n");
    } else if (how > 4) {
        return; /* The client closes the connection once it has its replies. */
    }
    if (how <= 1)
        say(writer, FORBIDDEN, NULL);
    flush(writer);
    if (how > 1)
        socket_shutdown(writer->world, writer->connection->socket);
    redis_expect(writer->world, writer->connection, "")->kind = EXPECT_END;
}

void redis_write(struct octo_world *world, struct redis_connection *connection, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];
    struct writer writer = {world, server_clients_of(world), connection, number, 0};

    if (feature_on(world, FEATURE_DIALOGS) &&
        client_decides(world, number, CONNECTION_DIALOG, DIALOG_PPM, &writer.bits))
        dialog_write(&writer);
    if (client_decides(world, number, CONNECTION_LONG, writer.clients->long_ppm, &writer.bits))
        long_result(&writer);
    if (client_decides(world, number, CONNECTION_EXTRA, writer.clients->extra_ppm, &writer.bits))
        extra_write(&writer);
    else
        writer.bits = 0;
    const struct octo_buffer generated =
        clients_command(world, client->operation, client->random, client->choice);
    const struct octo_buffer command = operation_translate(&writer, &generated);
    if (command.size == 0) {
        flush(&writer);
        client_refused(world, number, OCTO_FATE_TOO_LARGE);
        return;
    }
    if ((calls_of(&command).flags & OCTO_KV_CALLS_ALL) != 0)
        transaction_write(&writer, &command, FOR_OPERATION);
    else
        pipeline_write(&writer, &command, FOR_OPERATION);
    if (client_decides(world, number, CONNECTION_ENDING, writer.clients->ending_ppm, &writer.bits))
        ending_write(&writer);
    flush(&writer);
}
