#include "sim/octo/server/clients/redis_results.h"

#include "sim/faults/exempt.h"

#define ABORTED   "-EXECABORT Transaction discarded because of: "
#define OUTDATED  "-ERR not executed: the cluster takes this command once"
#define UNWATCHED "-EXECABORT Transaction discarded because WATCH failed"

/* Appends a well-formed reply in the state machine's protocol, which is RESP3. */
static bool result_add(struct octo_buffer *result, struct reply reply, uint32_t protocol)
{
    struct octo_reply_element element;

    if (reply.size > result->capacity - result->size)
        return false;
    for (uint32_t at = 0; at < reply.size; at += element.size) {
        (void)octo_reply_element(reply.bytes + at, reply.size - at, protocol, &element);
        if (element.type == '_' && reply.bytes[at] == '*')
            return false; /* Only EXEC may reply with a null array. */
        const uint32_t size = element.type == '_' ? 3 : element.size;
        memcpy(result->bytes + result->size,
               element.type == '_' ? (const uint8_t *)"_\r\n" : reply.bytes + at, size);
        result->size += size;
    }
    return true;
}

bool reply_matches(struct octo_world *world, struct reply reply, uint32_t protocol,
                   const char *pattern)
{
    struct block_pool *const pool = &server_clients_of(world)->pool;
    char *const flat = pool_take(pool, reply.size);
    const bool matches = octo_reply_matches(reply.bytes, reply.size, protocol, pattern, flat);

    pool_give(pool, flat, reply.size);
    case_judged(world, CHECK_REPLY);
    return matches;
}

/* Returns how many results of the state machine the reply of EXEC holds, or 0 if it is wrong. */
static uint32_t transaction_add(struct octo_world *world, const struct expected *expected,
                                struct reply reply)
{
    const char *pattern = expected->pattern;
    uint32_t results = expected->role == ROLE_GUARDED;
    struct octo_reply_element array;

    (void)octo_reply_element(reply.bytes, reply.size, expected->protocol, &array);
    if (array.type != '*' || (pattern != NULL && array.children != expected->elements))
        return 0;
    for (uint32_t i = 0, at = array.size; i < array.children; i++) {
        const bool result = pattern == NULL || strcmp(pattern, OCTO_REDIS_RESULT) == 0;
        struct reply item = {.bytes = reply.bytes + at};
        (void)octo_reply_scan(item.bytes, reply.size - at, expected->protocol, &item.size);
        if (result ? !result_add(&server_clients_of(world)->result, item, expected->protocol)
                   : !reply_matches(world, item, expected->protocol, pattern))
            return 0;
        results += result;
        at += item.size;
        if (pattern != NULL)
            pattern += strlen(pattern) + 1;
    }
    return results;
}

/* Restores the result that the state machine must have given for the reply to be right. */
static bool result_make(struct octo_world *world, const struct expected *expected,
                        struct reply reply)
{
    struct octo_buffer *result = &server_clients_of(world)->result;
    const bool changed = expected->role == ROLE_GUARDED &&
                         begins_with(reply, expected->protocol == 2 ? "*-1\r\n" : "_\r\n");
    const bool aborted = changed || (expected->kind == EXPECT_EXEC && begins_with(reply, ABORTED));
    uint32_t done = aborted ? 0 : 1;

    result->size = OCTO_KV_REPLIES_AT;
    if (changed)
        reply = (struct reply){(const uint8_t *)(expected->protocol == 2 ? "$-1\r\n" : "_\r\n"),
                               reply.size};
    else if (expected->role == ROLE_GUARDED && !aborted) /* The server omits this reply. */
        (void)result_add(result, (struct reply){(const uint8_t *)"+OK\r\n", 5}, 2);
    if (expected->kind == EXPECT_EXEC && !aborted)
        done = transaction_add(world, expected, reply);
    else if (!result_add(result, reply, expected->protocol))
        return false;
    result->bytes[0] = OCTO_KV_OK;
    octo_put_u16(result->bytes + 1, (uint16_t)done);
    return aborted || done > 0;
}

bool result_take(struct octo_world *world, struct redis_connection *connection, struct reply reply)
{
    struct octo_buffer *result = &server_clients_of(world)->result;
    static const char tagged[] = "*2\r\n$16\r\n";
    const uint32_t skipped = sizeof tagged - 1 + REDIS_TAG_BYTES + 2;
    const struct expected *expected = connection->first;

    if (expected->sent.remote == REMOTE_AWAIT) {
        if (!begins_with(reply, tagged))
            return false;
        memcpy(connection->tag, reply.bytes + sizeof tagged - 1, REDIS_TAG_BYTES);
        reply = (struct reply){reply.bytes + skipped, reply.size - skipped};
    }
    if (!expected->bulk)
        return result_make(world, expected, reply);
    result->size = 0;
    if (expected->text[0] != '\0')
        return begins_with(reply, expected->text);
    const uint8_t *body = (const uint8_t *)memchr(reply.bytes, '\n', reply.size) + 1;
    const uint32_t left = (uint32_t)(reply.bytes + reply.size - body);
    if (reply.bytes[0] != '$' || left < 2 || left - 2 > result->capacity)
        return false;
    result->size = left - 2;
    memcpy(result->bytes, body, result->size);
    return true;
}

/* ---- WATCH ----------------------------------------------------------------------------------- */

/* The model of a connection runs ahead of the replies, so it cannot know whether a WATCH will fail.
 * A watch lasts for several operations, so writes of other connections, expiry, snapshots and
 * changes of leader come between WATCH and EXEC. oracle/outcome/watch.c judges their effect. */

static void watch_replied(struct octo_world *world, struct redis_connection *connection,
                          bool failed)
{
    const struct expected *expected = connection->first;

    connection->watch_held = connection->watch_held || !failed;
    connection->watch_failed = connection->watch_failed || failed;
    if (connection->watch_held)
        return;
    connection->may_drop = true;
    /* A pool would now hand the connection to another user. */
    if (expected->position + 1 == connection->position && !expected->watch_muted) {
        connection->must_close = "its WATCH has failed";
        connection->must_close_at = world->now;
    }
}

bool watch_refused(struct octo_world *world, struct redis_connection *connection,
                   struct reply reply)
{
    const struct expected *expected = connection->first;
    const bool guarded = expected->role == ROLE_GUARDED;

    if (expected->watch != 0 && expected->watch != connection->watch) {
        connection->watch = expected->watch;
        connection->watch_held = connection->watch_failed = false;
    }
    if (expected->role == ROLE_WATCH)
        watch_replied(world, connection, reply.bytes[0] != '+');
    /* After a failed WATCH, EXEC returns a null if another one has succeeded, and else an error. */
    const bool null = begins_with(reply, expected->protocol == 2 ? "*-1\r\n" : "_\r\n");
    const bool discarded = guarded && (connection->watch_failed || expected->watch_muted) &&
                           (null ? connection->watch_held || expected->watch_muted
                                 : !connection->watch_held && begins_with(reply, UNWATCHED));

    if (guarded && connection->watch_failed && !discarded) {
        world_break(world, OCTO_PROPERTY_OUTCOME,
                    SAY_NODE
                    " does not discard a transaction on connection %u whose WATCH has failed",
                    connection->machine, connection->number);
        world->over = true;
    }
    if (!discarded && (expected->role == ROLE_NONE || !begins_with(reply, OUTDATED)))
        return false;
    case_judged(world, CHECK_REPLY);
    /* The replay shows that the state machine has indeed not executed the command. After a WATCH
     * without a reply, a null may also be the state machine's. */
    if (!null || connection->watch_failed)
        octo_outcome_told(replicas_of(world)->oracles, world->events, expected->sent.number,
                          OCTO_OUTCOME_REFUSED, NULL, 0);
    return true;
}
