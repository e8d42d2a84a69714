/* What Redis clients send: their operations, and now and then commands of the grammar. The model of
 * the connection takes each command, and says which reply it must get.
 *
 * The oracles learn only of the commands that may be executed. If the server passes on any other,
 * such as one of a discarded transaction, that is a violation.
 */
#include "sim/octo/server/clients/state.h"

#include <stdio.h>

#define GREETING_PPM  600000u
#define DIALOG_PPM    100000u
#define PAUSE_MOST_NS (400 * OCTO_MS)
#define LONG_KEY      "long" /* The workload's own keys keep their short values. */
#define SET_OVERHEAD  (OCTO_KV_CALLS_HEADER_BYTES + 5u + 2u * 4u + sizeof LONG_KEY - 1u)
#define DIALOG_MOST                                                               \
    8u /* A dialog has this many commands, and as many more to end a transaction. \
        */
/* Each request may take a request timeout, for which the operation behind it has to wait. */
#define DIALOG_REQUESTS   2u
/* A report is no longer than this. A lengthy one may also have a line for each client. */
#define REPORT_BYTES      1536u
#define LENGTHY_BYTES     (32u * 1024u)
#define CLIENT_LINE_BYTES 256u

struct writer {
    struct octo_world *world;
    struct server_clients *clients;
    struct redis_connection *connection;
    uint32_t client;
    uint64_t bits;
    uint32_t requests; /* The grammar may cause this many more requests to the cluster. */
    bool greets;
};

static struct writer writer_of(struct octo_world *world, struct redis_connection *connection,
                               uint32_t client)
{
    return (struct writer){.world = world,
                           .clients = server_clients_of(world),
                           .connection = connection,
                           .client = client};
}

static uint32_t draw(struct writer *writer, uint32_t bound)
{
    writer->bits = octo_mix(writer->bits + 1);
    return (uint32_t)octo_range(writer->bits, bound);
}

static uint32_t command_limit(const struct writer *writer)
{
    return machine_of(writer->world, writer->connection->machine)->sizes.client_command_bytes;
}

/* ---- Commands and their replies -------------------------------------------------------------- */

enum use { FOR_OPERATION = 1, FOR_NOBODY, GENERATED };

static const char *password_of(const struct writer *writer)
{
    return cluster_settings(writer->world, writer->connection->machine)->options.password;
}

static struct octo_kv_calls calls_of(const struct octo_buffer *command)
{
    struct octo_kv_calls calls;
    const enum octo_err err = octo_kv_calls_open(command->bytes, command->size, &calls);

    octo_assert(err == OCTO_ERR_OK);
    return calls;
}

/* Expects a reply that has these patterns. */
static struct expected *expect(struct writer *writer, const struct octo_redis_due *due,
                               const char *patterns, uint32_t size)
{
    struct redis_connection *connection = writer->connection;
    struct expected *expected = redis_expect(writer->world, connection, "");

    if (size == 0)
        return expected;
    expected->pattern = memcpy(pool_take(&writer->clients->pool, size), patterns, size);
    expected->pattern_bytes = size;
    expected->reply_bytes =
        size + due->lengthy * (LENGTHY_BYTES + CLIENT_LINE_BYTES * writer->world->clients->count);
    for (uint32_t at = 0; at < size; at += (uint32_t)strlen(patterns + at) + 1)
        expected->reply_bytes += strchr(patterns + at, '*') != NULL ? REPORT_BYTES : 0;
    connection->reply_bytes += expected->reply_bytes;
    if (connection->reply_bytes >
        cluster_settings(writer->world, connection->machine)->options.output_bytes_max)
        connection->may_drop = true;
    return expected;
}

/* Announces the request of the command that was written last. */
static void announce(struct writer *writer, const struct octo_redis_due *due, bool stale,
                     enum use use)
{
    struct redis_connection *connection = writer->connection;
    const struct octo_buffer *request = &due->request;
    const bool reads = octo_kv_calls_only(request->bytes, request->size, OCTO_KV_READ);
    const bool executes = due->route == OCTO_REDIS_EXEC;
    struct sent sent =
        outcome_sent(writer->world, writer->client,
                     &(struct octo_outcome_command){
                         .node = connection->machine,
                         .connection = connection->number,
                         .position = connection->position - 1,
                         .reads = reads,
                         .stale = reads && stale,
                         .frees = reads || octo_kv_calls_only(request->bytes, request->size,
                                                              OCTO_KV_READ | OCTO_KV_FREES),
                         .bytes = request->bytes,
                         .size = request->size,
                         .guarded = executes && due->watch != 0,
                     });
    bool recent = false;

    for (struct octo_kv_calls calls = calls_of(request); use == GENERATED && calls.calls > 0;) {
        const uint8_t call = octo_kv_calls_next(&calls)->call;
        recent = recent || octo_kv_call_version(call) > 1;
        if (call == OCTO_KV_CALL_FLUSHDB)
            replicas_of(writer->world)->locks.flushed = true;
    }
    if (due->muted) {
        connection->muted++;
        connection->has_muted = true;
        connection->in_request = false;
        return;
    }
    if (use == FOR_OPERATION)
        writer->clients->clients[writer->client].commands++;
    else
        sent.client = NO_CLIENT;
    struct expected *expected = expect(writer, due, due->patterns, due->size);
    expected->kind = executes ? EXPECT_EXEC : EXPECT_COMMAND;
    expected->elements = due->count;
    expected->sent = sent;
    expected->role = due->watch != 0 ? (executes ? ROLE_GUARDED : ROLE_WATCH)
                     : recent        ? ROLE_RECENT
                                     : ROLE_NONE;
    expected->position = connection->position - 1;
    expected->watch = due->watch;
    expected->watch_muted = due->watch_muted;
}

/* Returns false, and writes nothing, if the model cannot tell what the command does, or if the
 * grammar has caused enough requests. */
static bool command_write(struct writer *writer, const struct octo_kv_argument *words,
                          uint32_t count, enum use use)
{
    struct redis_connection *connection = writer->connection;
    struct octo_redis_model model = connection->model;
    const bool stale = model.stale;

    writer->clients->setup.command_bytes_max = command_limit(writer);
    writer->clients->setup.password = password_of(writer);
    const struct octo_redis_due due =
        octo_redis_model_step(&model, &writer->clients->setup, connection->position, words, count);
    const bool local = due.route == OCTO_REDIS_LOCAL;
    if (due.route == OCTO_REDIS_UNSPECIFIED ||
        (use == GENERATED && !local && writer->requests == 0))
        return false;
    writer->requests -= use == GENERATED && !local;
    connection->model = model;
    connection->was_stale = connection->was_stale || model.stale;
    /* A node sends away only a connection that has used keys or has subscribed. */
    if ((!model.stale || model.stale_unsure) &&
        (!writer->greets || (model.subscribed[0] | model.subscribed[1]) != 0))
        connection->was_fresh = true;
    redis_put_command(writer->world, connection, words, count,
                      connection->inlined != (use == GENERATED && draw(writer, 8) == 0));
    if (!local)
        announce(writer, &due, stale, use);
    for (uint32_t at = 0, size = 0; local && !due.muted && at < due.size; at += size) {
        size = (uint32_t)strlen(due.patterns + at) + 1;
        (void)expect(writer, &due, due.patterns + at, size);
    }
    return true;
}

static bool say_as(struct writer *writer, const char *command, enum use use)
{
    struct sentence sentence;

    sentence_split(&sentence, command);
    return command_write(writer, sentence.words, sentence.count, use);
}

static void say(struct writer *writer, const char *command)
{
    const bool written = say_as(writer, command, FOR_NOBODY);

    octo_assert(written);
}

void redis_say(struct octo_world *world, struct redis_connection *connection, const char *command)
{
    struct writer writer = writer_of(world, connection, connection->opener);

    say(&writer, command);
    redis_flush(world, connection);
}

/* ---- Commands of the state machine ----------------------------------------------------------- */

static void call_write(struct writer *writer, struct octo_kv_calls *calls, enum use use)
{
    struct octo_kv_argument *words = writer->clients->words;
    const char *name = octo_kv_calls_next(calls)->name;
    uint32_t count = 1;

    words[0] = (struct octo_kv_argument){(const uint8_t *)name, (uint32_t)strlen(name)};
    while (calls->arguments > 0)
        words[count++] = octo_kv_argument_next(calls);
    (void)command_write(writer, words, count, use);
}

/* Each call is a command of its own. */
static void pipeline_write(struct writer *writer, const struct octo_buffer *command, enum use use)
{
    for (struct octo_kv_calls calls = calls_of(command); calls.calls > 0;)
        call_write(writer, &calls, use);
}

/* The server answers an ECHO itself, and has to put its reply between those of the state machine.
 */
static void transaction_write(struct writer *writer, const struct octo_buffer *command,
                              enum use use)
{
    struct octo_kv_calls calls = calls_of(command);
    const uint32_t echo_at = writer->bits != 0 ? draw(writer, calls.calls + 1) : UINT32_MAX;

    if (writer->connection->model.watched_count > 0)
        say(writer, "UNWATCH");
    say(writer, "MULTI");
    for (uint32_t i = 0; i == echo_at || calls.calls > 0; i++) {
        if (i != echo_at)
            call_write(writer, &calls, use);
        else if (command->size + 64 < command_limit(writer))
            (void)say_as(writer, "ECHO inside", use);
    }
    if (!say_as(writer, "EXEC", use))
        say(writer, "DISCARD");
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

/* ---- Dialogs --------------------------------------------------------------------------------- */

static void generate(struct writer *writer, const char *start)
{
    struct sentence sentence;

    writer->bits = octo_mix(writer->bits + 1);
    grammar_draw(writer->world, start, password_of(writer), ~writer->bits, &sentence);
    for (uint32_t i = 1; i < sentence.count; i++) {
        struct octo_kv_argument *word = &sentence.words[i];
        if (word->size == strlen(GRAMMAR_LONG_WORD) &&
            memcmp(word->bytes, GRAMMAR_LONG_WORD, word->size) == 0)
            *word = (struct octo_kv_argument){
                memset(writer->clients->command.bytes, 'l', command_limit(writer)),
                command_limit(writer)};
    }
    (void)command_write(writer, sentence.words, sentence.count, GENERATED);
}

/* Writes up to `most` commands of the grammar, which may leave the connection in any state. */
static void dialog_begin(struct writer *writer, const char *start, uint32_t most, uint32_t requests)
{
    writer->requests = requests;
    for (uint32_t left = 1 + draw(writer, most); left > 0; left--)
        generate(writer, writer->connection->model.queueing ? "<queued>" : start);
}

/* Leads the connection to a state in which it takes an operation. Watches, names and the protocol
 * stay as they are. */
static void dialog_end(struct writer *writer, bool was_stale)
{
    const struct octo_redis_model *model = &writer->connection->model;
    const char *password = password_of(writer);
    char command[128];

    for (uint32_t left = DIALOG_MOST; model->queueing && left > 0; left--)
        generate(writer, "<queued>");
    if (model->queueing)
        say(writer, "DISCARD");
    if (password != NULL && !model->authenticated) {
        if (writer->bits != 0 && draw(writer, 2) == 0)
            (void)snprintf(command, sizeof command, "HELLO %u AUTH default %s", model->protocol,
                           password);
        else
            (void)snprintf(command, sizeof command, "AUTH %s", password);
        say(writer, command);
    }
    if (model->replies != OCTO_REPLIES_ON || writer->connection->muted > 0)
        say(writer, "CLIENT REPLY ON");
    if (model->subscribed[0] != 0)
        say(writer, "UNSUBSCRIBE");
    if (model->subscribed[1] != 0)
        say(writer, "PUNSUBSCRIBE");
    /* Stale reads are not checked for linearizability, so few dialogs leave them switched on. */
    if (model->stale_unsure || (model->stale && !was_stale && draw(writer, 4) != 0))
        say(writer, "READWRITE");
}

static void dialog_write(struct writer *writer, const char *start, uint32_t most, uint32_t requests)
{
    const bool was_stale = writer->connection->model.stale;

    dialog_begin(writer, start, most, requests);
    dialog_end(writer, was_stale);
}

static void any_dialog(struct writer *writer)
{
    dialog_write(writer, "<command>", DIALOG_MOST, DIALOG_REQUESTS);
}

static void staleness_switch(struct writer *writer)
{
    say(writer, writer->connection->model.stale ? "READWRITE" : "READONLY");
}

static void protocol_switch(struct writer *writer)
{
    say(writer, writer->connection->model.protocol == 2 ? "HELLO 3" : "HELLO 2");
}

void redis_greet(struct octo_world *world, struct redis_connection *connection)
{
    struct writer writer = writer_of(world, connection, connection->opener);
    struct octo_key key = client_key(world, connection->opener, OCTO_DECIDE_CLIENT_CONNECTION);
    uint64_t bits;

    key.detail = CONNECTION_GREETING;
    key.attempt = world->clients->clients[connection->opener].attempt;
    if (!world->strict && world_chance(world, &key, GREETING_PPM, false, &bits))
        writer.bits = octo_mix(bits) | 1;
    writer.greets = true;
    connection->was_fresh = false;
    connection->inlined = writer.bits != 0 && draw(&writer, 3) == 0;
    /* A run that measures throughput has no bandwidth to spare for reports. */
    if (writer.bits != 0 && !feature_on(world, FEATURE_OVERLOAD) && draw(&writer, 2) == 0)
        dialog_begin(&writer, "<greeting>", DIALOG_MOST / 2, 0);
    dialog_end(&writer, false);
    if (writer.bits != 0 && draw(&writer, 2) == 0)
        protocol_switch(&writer);
    if (writer.bits != 0 && draw(&writer, 6) == 0)
        staleness_switch(&writer);
    connection->was_fresh = connection->was_fresh || !connection->model.stale;
    redis_flush(world, connection);
}

void watch_write(struct octo_world *world, struct redis_connection *connection, uint32_t number)
{
    struct writer writer = writer_of(world, connection, number);

    if (!client_decides(world, number, CONNECTION_WATCHES, writer.clients->watches_ppm,
                        &writer.bits))
        return;
    dialog_write(&writer, "<watching>", 1, 1);
    redis_flush(world, connection);
}

void watch_write_last(struct octo_world *world, struct redis_connection *connection,
                      uint32_t number)
{
    struct writer writer = writer_of(world, connection, number);

    if (connection->socket == NULL || connection->ends ||
        !client_decides(world, number, CONNECTION_WATCH_LAST, writer.clients->watches_ppm / 4,
                        &writer.bits))
        return;
    /* Most transactions should have few watches, or nearly all would be aborted. */
    if (connection->model.watched_count == 0 || draw(&writer, 4) == 0)
        dialog_write(&writer, "<watch>", 1, 1);
    redis_flush(world, connection);
}

void watch_cancel(struct octo_world *world, struct redis_connection *connection)
{
    if (connection->model.watched_count > 0)
        redis_say(world, connection, "UNWATCH");
}

/* ---- Long commands and replies --------------------------------------------------------------- */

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
    say(writer, "INCR count");
    long_get(writer, 2 + draw(writer, 3));
    say(writer, "INCR count");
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

static void reading_stops(struct writer *writer)
{
    redis_pause(writer->world, writer->connection, 1 + draw(writer, PAUSE_MOST_NS));
    long_get(writer, draw(writer, 16));
}

static void extra_write(struct writer *writer)
{
    static void (*const extras[])(struct writer *) = {
        any_dialog, any_dialog,      any_dialog,       any_dialog,   any_dialog,
        any_dialog, protocol_switch, staleness_switch, long_replies, long_replies,
        size_limit, any_dialog,      reading_stops,
    };

    extras[draw(writer, sizeof extras / sizeof extras[0])](writer);
}

/* ---- Endings --------------------------------------------------------------------------------- */

/* The server must still send all earlier replies, and must execute nothing that follows. */
static void ending_write(struct writer *writer)
{
    static const char *const broken[] = {"*2\r\n$3\r\nDEL\r\n$2\r\nkey0\r\n",
                                         "*2\r\n$3\r\nDEL\r\n$-1\r\n",
                                         "*2\r\n$3\r\nDEL\r\n+key0\r\n",
                                         "*x\r\n",
                                         "*9999999\r\n",
                                         "DEL \"key0\r\n",
                                         "DEL 'key0'x\r\n"};
    static const char incomplete[] = "*2\r\n$3\r\nDEL\r\n$4\r\nkey0\r\n";
    const uint32_t how = draw(writer, 8);

    redis_retire(writer->world, writer->connection);
    if (how > 4)
        return; /* The client closes the connection once it has its replies. */
    if (how == 3 || draw(writer, 2) == 0)
        dialog_begin(writer, "<transaction>|<command>", DIALOG_MOST / 2, 1);
    if (how == 0) {
        say(writer, "QUIT");
    } else if (how == 1) {
        dialog_end(writer, true);
        const char *bytes = broken[draw(writer, sizeof broken / sizeof *broken)];
        redis_put(writer->world, writer->connection, bytes, strlen(bytes));
        (void)redis_expect(writer->world, writer->connection, "-ERR Protocol error");
        writer->connection->model.closed = true;
    } else if (how == 2) {
        redis_put(writer->world, writer->connection, incomplete,
                  1 + draw(writer, sizeof incomplete - 2));
    }
    if (how <= 1)
        say(writer, "SET key0 no");
    redis_flush(writer->world, writer->connection);
    if (how > 1)
        socket_shutdown(writer->world, writer->connection->socket);
    redis_expect(writer->world, writer->connection, "")->kind = EXPECT_END;
}

void redis_write(struct octo_world *world, struct redis_connection *connection, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];
    struct writer writer = writer_of(world, connection, number);

    if (feature_on(world, FEATURE_DIALOGS) &&
        client_decides(world, number, CONNECTION_DIALOG, DIALOG_PPM, &writer.bits))
        any_dialog(&writer);
    if (client_decides(world, number, CONNECTION_LONG, writer.clients->long_ppm, &writer.bits))
        long_result(&writer);
    if (client_decides(world, number, CONNECTION_EXTRA, writer.clients->extra_ppm, &writer.bits))
        extra_write(&writer);
    else
        writer.bits = 0;
    const struct octo_buffer generated =
        clients_command(world, client->operation, client->random, client->choice);
    const struct octo_buffer command = operation_translate(&writer, &generated);
    if (command.size > 0 && (calls_of(&command).flags & OCTO_KV_CALLS_ALL) != 0)
        transaction_write(&writer, &command, FOR_OPERATION);
    else if (command.size > 0)
        pipeline_write(&writer, &command, FOR_OPERATION);
    if (writer.clients->clients[number].commands == 0) {
        redis_flush(world, connection);
        client_refused(world, number, OCTO_FATE_TOO_LARGE);
        return;
    }
    if (client_decides(world, number, CONNECTION_ENDING, writer.clients->ending_ppm, &writer.bits))
        ending_write(&writer);
    redis_flush(world, connection);
}
