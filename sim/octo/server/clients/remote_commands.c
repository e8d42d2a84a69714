/* Commands that are requests of their own, and the Redis clients of a user's state machine. */
#include "sim/machine/guard.h"
#include "sim/octo/server/clients/remote.h"

#include <stdio.h>

#define LINE_BYTES 96u

/* The server has not yet gone past this command of a connection. */
struct remote_command {
    struct remote_command *next;
    uint32_t position;
    struct sent sent;
};

void remote_create(struct octo_world *world)
{
    redis_create(world);
    once_create(world);
    watcher_create(world);
}

/* ---- Encoding -------------------------------------------------------------------------------- */

/* Writes the words of `text`, which may be empty, and then `name` and `count` more words. These
 * are in the clients' scratch words already, behind OCTO_REDIS_WORDS_MAX unused ones. */
static void command_write(struct octo_world *world, struct redis_connection *connection,
                          const char *text, const char *name, uint32_t count)
{
    struct octo_kv_argument *words = server_clients_of(world)->words + OCTO_REDIS_WORDS_MAX;
    struct sentence prefix = {.count = 0};

    if (*text != '\0')
        sentence_split(&prefix, text);
    if (name != NULL)
        prefix.words[prefix.count++] =
            (struct octo_kv_argument){(const uint8_t *)name, (uint32_t)strlen(name)};
    memcpy(words - prefix.count, prefix.words, prefix.count * sizeof *words);
    redis_put_command(world, connection, words - prefix.count, prefix.count + count, false);
    redis_flush(world, connection);
}

void remote_say(struct octo_world *world, struct redis_connection *connection, const char *text,
                struct octo_kv_calls *calls)
{
    const char *name = calls != NULL ? octo_kv_calls_next(calls)->name : NULL;
    uint32_t count = 0;

    while (calls != NULL && calls->arguments > 0)
        server_clients_of(world)->words[OCTO_REDIS_WORDS_MAX + count++] =
            octo_kv_argument_next(calls);
    command_write(world, connection, text, name, count);
}

static void own_write(struct octo_world *world, struct redis_connection *connection,
                      const char *prefix, const struct octo_buffer *command, bool reads)
{
    server_clients_of(world)->words[OCTO_REDIS_WORDS_MAX] =
        (struct octo_kv_argument){command->bytes, command->size};
    command_write(world, connection, prefix, reads ? "QUERY" : "PROPOSE", 1);
}

/* Returns true if the calls are a transaction. */
static bool calls_write(struct octo_world *world, struct redis_connection *connection,
                        const char *prefix, const struct octo_buffer *command)
{
    struct octo_kv_calls calls;
    char text[LINE_BYTES];
    const enum octo_err err = octo_kv_calls_open(command->bytes, command->size, &calls);

    octo_assert(err == OCTO_ERR_OK);
    if ((calls.flags & OCTO_KV_CALLS_ALL) == 0) {
        remote_say(world, connection, prefix, &calls);
        return false;
    }
    watch_cancel(world, connection);
    remote_say(world, connection, "MULTI", NULL);
    (void)redis_expect(world, connection, "+OK\r\n");
    while (calls.calls > 0) {
        remote_say(world, connection, "", &calls);
        (void)redis_expect(world, connection, "+QUEUED\r\n");
    }
    (void)snprintf(text, sizeof text, "%s EXEC", prefix);
    remote_say(world, connection, text, NULL);
    return true;
}

/* ---- Requests -------------------------------------------------------------------------------- */

void remote_send(struct octo_world *world, struct redis_connection *connection, const char *prefix,
                 const struct octo_buffer *command, const struct sent *sent)
{
    const bool own = !cluster_speaks_redis(world);
    const bool executes = !own && calls_write(world, connection, prefix, command);

    if (own)
        own_write(world, connection, prefix, command, sent->reads);
    struct expected *expected = redis_expect(world, connection, "");
    expected->kind = executes ? EXPECT_EXEC : EXPECT_COMMAND;
    expected->bulk = own;
    expected->sent = *sent;

    struct remote_command **end = &connection->remote;
    while (*end != NULL)
        end = &(*end)->next;
    *end = pool_take(&server_clients_of(world)->pool, sizeof **end);
    **end = (struct remote_command){.position = connection->position - 1, .sent = *sent};
}

void remote_attempted(struct octo_world *world, struct redis_connection *connection,
                      const struct octo_server_attempt *attempt, struct octo_outcome_attempt *seen)
{
    while (connection->remote != NULL && connection->remote->position < attempt->position) {
        struct remote_command *passed = connection->remote;
        connection->remote = passed->next;
        pool_give(&server_clients_of(world)->pool, passed, sizeof *passed);
    }
    if (connection->remote == NULL || connection->remote->position != attempt->position)
        return;
    const struct sent *sent = &connection->remote->sent;
    seen->connection = 0;
    seen->number = sent->number;
    watcher_attempted(world, connection);
    if (!cluster_speaks_redis(world))
        operation_identify(world, sent, attempt);
    if (sent->remote != REMOTE_ONCE ||
        (attempt->session == sent->session && attempt->sequence == sent->sequence))
        return;
    world_break(
        world, OCTO_PROPERTY_OUTCOME,
        sent->session == 0 ? SAY_NODE
            " accepts a session of the cluster before the restore, for operation " SAY_OPERATION
                           : SAY_NODE " does not send operation " SAY_OPERATION
                                      " under the request ID that it has",
        sent->machine, sent->operation);
    world->over = true;
}

/* ---- Operations ------------------------------------------------------------------------------ */

static void own_operation_write(struct octo_world *world, struct redis_connection *connection,
                                uint32_t number, const struct octo_buffer *command)
{
    const struct octo_machine_tests *tests = guard_tests(world);
    const bool reads = world->clients->clients[number].reads;
    uint64_t bits;

    /* A user's `ask` relies on the results that it is given. */
    if (connection->model.stale && tests != NULL && tests->ask != NULL)
        redis_say(world, connection, "READWRITE");
    const struct sent sent =
        outcome_sent(world, number,
                     &(struct octo_outcome_command){.node = connection->machine,
                                                    .reads = reads,
                                                    .stale = reads && connection->model.stale,
                                                    .bytes = command->bytes,
                                                    .size = command->size});
    server_clients_of(world)->clients[number].commands = 1;
    remote_send(world, connection, "", command, &sent);
    if (client_decides(world, number, CONNECTION_ENDING, server_clients_of(world)->ending_ppm,
                       &bits))
        redis_retire(world, connection);
}

bool remote_write(struct octo_world *world, struct redis_connection *connection, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];
    const bool own = !cluster_speaks_redis(world);
    struct octo_buffer command =
        clients_command(world, client->operation, client->random, client->choice);

    if (!own)
        command = redis_translate(world, &command);
    if (command.size == 0 ||
        command.size > cluster_settings(world, connection->machine)->options.request_bytes_max) {
        /* A request that another node has taken with an ID must not be repeated without it. */
        const bool refuses = own || once_repeats(world, number);
        if (refuses)
            client_refused(world, number, OCTO_FATE_TOO_LARGE);
        return refuses;
    }
    /* Several commands outside of a transaction are not one request. */
    const bool single = own || octo_get_u16(command.bytes + 2) == 1;
    const bool transaction = !own && (command.bytes[1] & OCTO_KV_CALLS_ALL) != 0;
    const bool reads =
        own ? client->reads : octo_kv_calls_only(command.bytes, command.size, OCTO_KV_READ);
    if (reads && single && !transaction && !once_repeats(world, number))
        watcher_consider(world, number, &command);
    if ((own ? !reads : single || transaction) && once_write(world, connection, number, &command))
        return true;
    if (own)
        own_operation_write(world, connection, number, &command);
    return own;
}
