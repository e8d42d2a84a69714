/* Redis clients that use WATCH, and the other commands of version 2 of the key-value store.
 *
 * These commands precede an operation, and use keys of their own. A watch lasts for several
 * operations of its connection, so writes of other connections, expiry, snapshots and changes of
 * leader come between WATCH and EXEC. oracle/outcome/watch.c judges the outcome. */
#include "sim/machine/kv_text.h"
#include "sim/octo/server/clients/remote.h"

#include <stdio.h>

#define KEYS       3u
#define LINE_BYTES 128u
#define OUTDATED   "-ERR not executed: the cluster takes this command once"
#define UNWATCHED  "-EXECABORT Transaction discarded because WATCH failed"

struct step {
    struct octo_world *world;
    struct redis_connection *connection;
    uint32_t client;
    uint64_t bits;
};

static uint32_t draw(struct step *step, uint32_t bound)
{
    step->bits = octo_mix(step->bits + 1);
    return (uint32_t)octo_range(step->bits, bound);
}

static void say(struct octo_world *world, struct redis_connection *connection, const char *command,
                const char *reply)
{
    remote_say(world, connection, command, NULL);
    (void)redis_expect(world, connection, reply);
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* Appends a call to the scratch command. In `form`, each '#' stands for the digit of a key, and
 * '@' for a short lifetime in milliseconds. */
static void call_add(struct step *step, const char *form)
{
    struct server_clients *clients = server_clients_of(step->world);
    struct octo_buffer *command = &clients->calls;
    struct octo_buffer *parsed = &clients->command;
    char line[LINE_BYTES] = "redis ";
    uint32_t size = (uint32_t)strlen(line);

    for (; *form != '\0'; form++) {
        if (*form == '#' || *form == '@')
            size += (uint32_t)snprintf(line + size, sizeof line - size, "%u",
                                       *form == '#' ? draw(step, KEYS) : 1u << draw(step, 9));
        else
            line[size++] = *form;
    }
    const bool valid = kv_parse((struct plan_bytes){(const uint8_t *)line, size}, parsed);
    octo_assert(valid);
    size = parsed->size - OCTO_KV_CALLS_HEADER_BYTES;
    memcpy(command->bytes + command->size, parsed->bytes + OCTO_KV_CALLS_HEADER_BYTES, size);
    command->size += size;
    octo_put_u16(command->bytes + 2, (uint16_t)(octo_get_u16(command->bytes + 2) + 1));
}

static void any_call_add(struct step *step)
{
    static const char *const forms[] = {
        "set w# 1",
        "set w# 1",
        "set w# 2 px @",
        "set w# 2 px @",
        "incr w#",
        "unlink w# w#",
        "msetnx w# 1 w# 2",
        "delex w# ifeq 1",
        "delex w# ifne 1",
        "getex w# px @",
        "getex w# persist",
        "expireat w# 1",
        "pexpireat w# 99999999999999 nx",
        "type w#",
        "expiretime w#",
        "pexpiretime w#",
        "get w#",
        "mget w# w#",
    };

    if (server_clients_of(step->world)->flushes && draw(step, 8) == 0) {
        replicas_of(step->world)->locks.flushed = true;
        call_add(step, "flushdb");
    } else {
        call_add(step, forms[draw(step, sizeof forms / sizeof forms[0])]);
    }
}

static void command_begin(const struct step *step, uint32_t flags)
{
    const enum octo_err err = octo_kv_calls_begin(&server_clients_of(step->world)->calls, flags);

    octo_assert(err == OCTO_ERR_OK);
}

/* Sends the scratch command, and returns its expected reply. If `watch` is not 0, the first call is
 * the one that the server must add. */
static struct expected *command_send(const struct step *step, uint32_t watch)
{
    struct octo_world *world = step->world;
    struct redis_connection *connection = step->connection;
    const struct octo_buffer *command = &server_clients_of(world)->calls;
    const bool reads = octo_kv_calls_only(command->bytes, command->size, OCTO_KV_READ);
    struct octo_kv_calls calls;
    const enum octo_err err = octo_kv_calls_open(command->bytes, command->size, &calls);

    octo_assert(err == OCTO_ERR_OK);
    const bool transaction = calls.flags != 0;
    if (watch != 0)
        (void)octo_kv_calls_next(&calls);
    if (transaction)
        say(world, connection, "MULTI", "+OK\r\n");
    while (transaction && calls.calls > 0) {
        remote_say(world, connection, "", &calls);
        (void)redis_expect(world, connection, "+QUEUED\r\n");
    }
    remote_say(world, connection, transaction ? "EXEC" : "", transaction ? NULL : &calls);
    const struct sent sent =
        outcome_sent(world, step->client,
                     &(struct octo_outcome_command){
                         .node = connection->machine,
                         .connection = connection->number,
                         .position = connection->position - 1,
                         .reads = reads,
                         .stale = reads && connection->stale,
                         .frees = octo_kv_calls_only(command->bytes, command->size,
                                                     OCTO_KV_READ | OCTO_KV_FREES),
                         .bytes = command->bytes,
                         .size = command->size,
                         .watch = watch,
                     });
    struct expected *expected = redis_expect(world, connection, "");
    expected->kind = transaction ? EXPECT_EXEC : EXPECT_COMMAND;
    expected->role = watch != 0 ? ROLE_GUARDED : ROLE_RECENT;
    expected->sent = sent;
    expected->sent.client = NO_CLIENT;
    return expected;
}

static void watch_begin(struct step *step)
{
    struct redis_connection *connection = step->connection;
    const uint32_t first = draw(step, KEYS);
    char form[LINE_BYTES];

    connection->watched_first = (uint8_t)first;
    connection->watched_count = draw(step, 4) == 0 ? 2 : 1;
    (void)snprintf(form, sizeof form, "watch w%u w%u", first, (first + 1) % KEYS);
    form[sizeof "watch" - 1 + 3u * connection->watched_count] = '\0';
    command_begin(step, 0);
    call_add(step, form);
    struct expected *expected = command_send(step, 0);
    expected->role = ROLE_WATCH;
    connection->watch = expected->sent.number + 1;
}

static void transaction_send(struct step *step)
{
    static const uint8_t unknown[OCTO_KV_REVISION_BYTES];
    struct redis_connection *connection = step->connection;
    const uint32_t watch = connection->watch;
    struct octo_kv_argument pairs[4];
    uint8_t keys[2][2];

    command_begin(step, OCTO_KV_CALLS_ALL);
    for (size_t i = 0; watch != 0 && i < connection->watched_count; i++) {
        keys[i][0] = 'w';
        keys[i][1] = (uint8_t)('0' + (connection->watched_first + i) % KEYS);
        pairs[2 * i] = (struct octo_kv_argument){keys[i], sizeof keys[i]};
        pairs[2 * i + 1] = (struct octo_kv_argument){unknown, sizeof unknown};
    }
    if (watch != 0) {
        const enum octo_err err =
            octo_kv_calls_add(&server_clients_of(step->world)->calls, OCTO_KV_CALL_WATCH, pairs,
                              2u * connection->watched_count);
        octo_assert(err == OCTO_ERR_OK);
    }
    for (uint32_t calls = (watch == 0) + draw(step, 3); calls > 0; calls--)
        any_call_add(step);
    connection->watch = 0;
    (void)command_send(step, watch);
}

void watch_write(struct octo_world *world, struct redis_connection *connection, uint32_t number)
{
    struct step step = {world, connection, number, 0};

    if (!client_decides(world, number, CONNECTION_WATCHES, server_clients_of(world)->watches_ppm,
                        &step.bits))
        return;
    const uint32_t what = draw(&step, 20);

    if (what < 9 && connection->watch == 0) {
        watch_begin(&step);
    } else if (what < 11) {
        transaction_send(&step);
    } else if (what == 11) {
        watch_cancel(world, connection);
    } else {
        command_begin(&step, 0);
        any_call_add(&step);
        (void)command_send(&step, 0);
    }
}

void watch_write_last(struct octo_world *world, struct redis_connection *connection,
                      uint32_t number)
{
    struct step step = {world, connection, number, 0};

    if (connection->socket != NULL && !connection->ends && connection->watch == 0 &&
        client_decides(world, number, CONNECTION_WATCH_LAST,
                       server_clients_of(world)->watches_ppm / 4, &step.bits))
        watch_begin(&step);
}

void watch_cancel(struct octo_world *world, struct redis_connection *connection)
{
    if (connection->watch != 0)
        say(world, connection, "UNWATCH", "+OK\r\n");
    connection->watch = 0;
}

/* ---- Replies --------------------------------------------------------------------------------- */

static bool begins_with(const uint8_t *reply, uint32_t size, const char *prefix)
{
    return size >= strlen(prefix) && memcmp(reply, prefix, strlen(prefix)) == 0;
}

bool watch_refused(struct octo_world *world, struct redis_connection *connection,
                   const uint8_t *reply, uint32_t size)
{
    const struct expected *expected = connection->first;
    const bool unwatched = expected->role == ROLE_GUARDED && connection->watch_failed;

    if (expected->role == ROLE_WATCH)
        connection->watch_failed = reply[0] != '+';
    if (expected->role == ROLE_WATCH && connection->watch_failed) {
        connection->may_drop = true;
        /* A pool would now hand the connection to another user. */
        if (expected->next == NULL && connection->muted == 0) {
            connection->must_close = "its WATCH has failed";
            connection->must_close_at = world->now;
        }
    }
    if (expected->role == ROLE_NONE ||
        !begins_with(reply, size, unwatched ? UNWATCHED : OUTDATED)) {
        if (unwatched)
            world_break(world, OCTO_PROPERTY_OUTCOME,
                        SAY_NODE
                        " does not discard a transaction on connection %u whose WATCH has failed",
                        connection->machine, connection->number);
        world->over = world->over || unwatched;
        return false;
    }
    /* The replay shows that the state machine has indeed not executed the command. */
    octo_outcome_told(replicas_of(world)->oracles, world->events, expected->sent.number,
                      OCTO_OUTCOME_REFUSED, NULL, 0);
    return true;
}
