/* ONCE and AWAIT are prefixes. They note their arguments in client->remote, remove themselves from
 * the parsed command, and let the rest take its usual way.
 *
 * A session ID is "INDEX-CHECK". The index is that of the log entry which opened the session. The
 * connections' own sessions are numbered in the same way, and a restored cluster uses the numbers
 * again. The check covers the index and the cluster's ID, so that a mistyped or outdated session ID
 * cannot name the session of someone else. It is not a secret. */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#include <stdio.h>

#define HEX_DIGITS 16u
#define ID_BYTES   (20u + 1u + HEX_DIGITS + 1u)

#define SESSION_GONE \
    "SESSIONGONE the session is unknown, closed or expired; this attempt was not executed"

/* ---- Session IDs and tags -------------------------------------------------------------------- */

static void id_format(const struct octo_resp *client, octo_client_id session, char text[ID_BYTES])
{
    uint8_t bytes[8];

    octo_put_u64(bytes, session);
    (void)snprintf(text, ID_BYTES, "%llu-%016llx",
                   (unsigned long long)(session - OCTO_CLIENT_OPENED),
                   (unsigned long long)octo_hash(bytes, sizeof bytes, client->server->cluster_id));
}

/* Returns 0 unless this cluster could have issued the ID. */
static octo_client_id id_parse(const struct octo_resp *client, struct octo_kv_argument word)
{
    char text[ID_BYTES];
    int64_t index = 0;

    if (word.size <= 1 + HEX_DIGITS ||
        !resp_integer(word.bytes, word.size - 1 - HEX_DIGITS, &index) || index < 1)
        return 0;
    id_format(client, OCTO_CLIENT_OPENED + (uint64_t)index, text);
    return resp_word_is(word, text) ? OCTO_CLIENT_OPENED + (uint64_t)index : 0;
}

uint64_t octo_resp_tag(const uint8_t *result, uint32_t size)
{
    return octo_max_u64(octo_hash(result, size, 0), 1);
}

static bool tag_parse(struct octo_kv_argument word, uint64_t *tag)
{
    static const char digits[] = "0123456789abcdef";

    *tag = 0;
    for (uint32_t i = 0; i < word.size && i < HEX_DIGITS; i++) {
        const char *digit = memchr(digits, word.bytes[i], sizeof digits - 1);
        if (digit == NULL)
            return false;
        *tag = *tag << 4 | (uint64_t)(digit - digits);
    }
    return word.size >= 1 && word.size <= HEX_DIGITS;
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* The command takes the place of one call, so that the connection waits for its reply. */
static void command_gather(struct octo_resp *client)
{
    octo_assert(!client->multi.queueing);
    client->gathered.to = client->command.size;
    client->gathered.calls = 1;
}

static const struct octo_kv_call_info *call_named(const struct octo_resp *client,
                                                  struct octo_kv_argument name)
{
    return client->server->own.machine ? NULL : octo_kv_call_named(name.bytes, name.size);
}

/* Executes the command `name`, whose arguments are the remaining words, in place of its prefix. */
static void inner_run(struct octo_resp *client, struct octo_kv_argument name,
                      const struct resp_words *words, const struct resp_remote *prefix)
{
    struct resp_block *command = &client->command;
    uint8_t *first = command->bytes + client->gathered.to + RESP_CALL_HEADER;
    const size_t size = (size_t)(command->bytes + command->size - words->at);

    octo_assert(words->at > first);
    octo_assert(words->at <= command->bytes + command->size);
    octo_assert(name.size <= RESP_NAME_MAX);
    memcpy(client->parser.name, name.bytes, name.size);
    client->parser.name_size = name.size;
    client->parser.arguments = words->left;
    memmove(first, words->at, size);
    command->size = (size_t)(first - command->bytes) + size;
    client->remote = *prefix;
    client->remote.kind = RESP_REMOTE_CALLS;
    const bool taken = resp_flow_command(client);
    octo_assert(taken); /* No earlier command waits, or the prefix would have waited. */
    if (client->gathered.calls == 0 || client->multi.queueing) /* It was answered at once. */
        client->remote = (struct resp_remote){.kind = RESP_REMOTE_NONE};
}

void resp_session(struct octo_resp *client, struct resp_words *words)
{
    if (resp_multi_forbids(client, "SESSION"))
        return;
    if (words->left == 0) {
        client->remote.kind = RESP_REMOTE_OPEN;
        command_gather(client);
        return;
    }
    if (words->left != 2 || !resp_word_is(resp_words_next(words), "close")) {
        resp_put_error(client, "ERR syntax error: use SESSION or SESSION CLOSE <session>");
        return;
    }
    client->remote.session = id_parse(client, resp_words_next(words));
    if (client->remote.session == 0) {
        resp_put_error(client, SESSION_GONE);
        return;
    }
    client->remote.kind = RESP_REMOTE_CLOSE;
    command_gather(client);
}

void resp_once(struct octo_resp *client, struct resp_words *words)
{
    const octo_client_id session = id_parse(client, resp_words_next(words));
    const struct octo_kv_argument number = resp_words_next(words);
    const struct octo_kv_argument name = resp_words_next(words);
    const bool own = client->server->own.machine;
    const bool executes = !own && resp_word_is(name, "exec");
    int64_t sequence = 0;

    if (!executes && resp_multi_forbids(client, "ONCE, except for ONCE ... EXEC,"))
        return;
    if (!resp_integer(number.bytes, number.size, &sequence) || sequence < 1) {
        resp_put_error(client, "ERR the sequence number is not a positive integer");
    } else if (own && !resp_word_is(name, "propose")) {
        resp_put_error(client, "ERR ONCE takes PROPOSE");
    } else if (!own && !executes && call_named(client, name) == NULL) {
        resp_put_error(client, "ERR ONCE takes a command that concerns keys, or EXEC");
    } else if (resp_word_is(name, "watch")) {
        resp_put_error(client, "ERR ONCE does not take WATCH, which is safe to repeat");
    } else if (session == 0) {
        resp_put_error(client, SESSION_GONE);
    } else {
        inner_run(client, name, words,
                  &(struct resp_remote){.session = session, .sequence = (uint64_t)sequence});
        return;
    }
    if (client->multi.queueing) { /* As with EXEC alone, the transaction is over. */
        resp_multi_over(client);
        resp_flow_clear(client);
    }
}

void resp_await(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_kv_argument tag = resp_words_next(words);
    const struct octo_kv_argument timeout = resp_words_next(words);
    const struct octo_kv_argument name = resp_words_next(words);
    const struct octo_kv_call_info *call = call_named(client, name);
    const bool own = client->server->own.machine;
    struct resp_remote prefix = {.awaits = true};
    int64_t wait_ms = 0;

    if (resp_multi_forbids(client, "AWAIT"))
        return;
    if (!tag_parse(tag, &prefix.tag)) {
        resp_put_error(client, "ERR the tag is neither 0 nor one that AWAIT has returned");
    } else if (!resp_integer(timeout.bytes, timeout.size, &wait_ms) || wait_ms < 0 ||
               wait_ms > OCTO_RESP_WAIT_MS_MAX) {
        resp_put_errorf(client, "ERR the timeout is not within 0 .. %u milliseconds",
                        OCTO_RESP_WAIT_MS_MAX);
    } else if (own && !resp_word_is(name, "query")) {
        resp_put_error(client, "ERR AWAIT takes QUERY");
    } else if (own && !client->server->own.queries) {
        resp_put_error(client, "ERR AWAIT needs a state machine that has a query function");
    } else if (!own && (call == NULL || (call->flags & OCTO_KV_READ) == 0)) {
        resp_put_error(client, "ERR AWAIT takes a command that only reads keys");
    } else {
        prefix.wait_ms = (uint32_t)wait_ms;
        inner_run(client, name, words, &prefix);
    }
}

/* Returns false after an error, which it has written. */
static bool payload_accept(struct octo_resp *client, struct octo_kv_argument payload)
{
    const uint32_t bytes_max = client->server->own.command_bytes_max;

    if (!client->server->own.machine)
        resp_put_error(client, "ERR PROPOSE and QUERY are for a service with its own state "
                               "machine; this is the key-value store");
    else if (payload.size == 0)
        resp_put_error(client, "ERR the command is empty");
    else if (payload.size > bytes_max)
        resp_put_errorf(client, "TOOLARGE the command is longer than %u bytes", bytes_max);
    else
        return true;
    return false;
}

void resp_propose(struct octo_resp *client, struct resp_words *words)
{
    if (!payload_accept(client, resp_words_next(words)))
        return;
    const bool frees = words->left > 0;
    if (frees && (words->left > 1 || !resp_word_is(resp_words_next(words), "frees"))) {
        resp_put_error(client, "ERR syntax error: use PROPOSE <command> [FREES]");
        return;
    }
    client->remote.kind = RESP_REMOTE_PROPOSE;
    client->remote.frees = frees;
    command_gather(client);
}

void resp_query(struct octo_resp *client, struct resp_words *words)
{
    if (!payload_accept(client, resp_words_next(words)))
        return;
    /* As in the library, the queries of a state machine without `query` go through the log. */
    client->remote.kind = client->server->own.queries ? RESP_REMOTE_QUERY : RESP_REMOTE_PROPOSE;
    command_gather(client);
}

/* ---- Requests and replies -------------------------------------------------------------------- */

static void payload_request(struct octo_resp *client, struct octo_resp_request *request)
{
    uint8_t *size = client->command.bytes + client->sent.from + RESP_CALL_HEADER;

    request->command = size + 4;
    request->size = octo_get_u32(size);
    octo_assert(RESP_CALL_HEADER + 4 + (size_t)request->size <=
                client->sent.to - client->sent.from);
    request->frees = client->remote.frees;
    request->reads = client->remote.kind == RESP_REMOTE_QUERY;
    if (request->reads) { /* The request is taken once, so its size is not needed again. */
        size[3] = 0;
        request->command--;
        request->size++;
    }
}

void resp_remote_request(struct octo_resp *client, struct octo_resp_request *request)
{
    const struct resp_remote *remote = &client->remote;

    octo_assert(remote->kind != RESP_REMOTE_OPEN || remote->session == 0);
    octo_assert(!remote->awaits || remote->session == 0);
    octo_assert(remote->sequence == 0 || remote->session != 0);
    if (remote->kind == RESP_REMOTE_PROPOSE || remote->kind == RESP_REMOTE_QUERY)
        payload_request(client, request);
    else if (remote->kind != RESP_REMOTE_CALLS)
        *request = (struct octo_resp_request){.position = request->position};
    request->opens = remote->kind == RESP_REMOTE_OPEN;
    request->session = remote->session;
    request->sequence = remote->sequence;
    request->awaits = remote->awaits;
    request->wait_ms = remote->wait_ms;
    request->tag = remote->tag;
    /* A read with a request ID goes through the log, which keeps its first reply. A wait never
     * does. */
    request->reads = (request->reads && remote->session == 0) || remote->awaits;
    request->stale = request->reads && client->stale && !remote->awaits;
}

/* A client that uses a request ID for two commands gets the result of the first for both. */
static bool result_fits(const struct octo_resp *client, const uint8_t *result, uint32_t size)
{
    struct octo_kv_replies replies;

    return octo_kv_replies_read(result, size, &replies) != OCTO_ERR_OK ||
           replies.status != OCTO_KV_OK || replies.done == client->sent.calls ||
           (replies.done == 0 && client->multi.executing);
}

static bool result_put(struct octo_resp *client, const uint8_t *result, uint32_t size)
{
    char text[ID_BYTES];

    if (client->remote.awaits) {
        (void)snprintf(text, sizeof text, "%016llx",
                       (unsigned long long)octo_resp_tag(result, size));
        resp_put_array(client, 2);
        resp_put_text(client, text);
    }
    switch (client->remote.kind) {
    case RESP_REMOTE_NONE:
    case RESP_REMOTE_CALLS:
        if (client->remote.session == 0 || result_fits(client, result, size))
            return false;
        resp_put_error(client, "ERR this sequence number was used for another command");
        break;
    case RESP_REMOTE_PROPOSE:
    case RESP_REMOTE_QUERY:
        resp_put_bulk(client, result, size);
        break;
    case RESP_REMOTE_OPEN:
        octo_assert(size == 8);
        id_format(client, octo_get_u64(result), text);
        resp_put_text(client, text);
        break;
    case RESP_REMOTE_CLOSE:
        resp_put_ok(client);
        break;
    }
    return true;
}

bool resp_remote_reply(struct octo_resp *client, enum octo_resp_outcome fate, const uint8_t *result,
                       uint32_t size)
{
    if (fate == OCTO_RESP_DONE)
        return result_put(client, result, size);
    if (fate == OCTO_RESP_SESSION_GONE)
        resp_put_error(client, SESSION_GONE);
    else
        resp_put_error(client, resp_outcome_text(fate));
    return true;
}
