/* Which commands are answered here, and small ones. */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#define LENGTH(array) (sizeof(array) / sizeof(*(array)))

#define FEW_BYTES 4096u
#define WORD_WORK 1024u

/* ---- Words ----------------------------------------------------------------------------------- */

struct octo_kv_argument resp_words_next(struct resp_words *words)
{
    octo_assert(words->left > 0);
    const struct octo_kv_argument word = {words->at + 4, octo_get_u32(words->at)};
    words->at += 4 + word.size;
    words->left--;
    return word;
}

bool resp_words_few(struct octo_resp *client, struct resp_words words)
{
    const uint8_t *const first = words.at;
    const uint64_t count = words.left;

    while (words.left > 0)
        (void)resp_words_next(&words);
    if (words.at - first > FEW_BYTES) {
        resp_put_errorf(client, "TOOLARGE the arguments are longer than %u bytes", FEW_BYTES);
        return false;
    }
    client->server->work += count * WORD_WORK + (uint64_t)(words.at - first) * 16;
    return true;
}

static uint8_t lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte + 'a' - 'A') : byte;
}

bool resp_word_is(struct octo_kv_argument word, const char *text)
{
    uint32_t i = 0;

    while (i < word.size && text[i] != 0 && lower(word.bytes[i]) == lower((uint8_t)text[i]))
        i++;
    return i == word.size && text[i] == 0;
}

/* ---- Small commands -------------------------------------------------------------------------- */

static void ping(struct octo_resp *client, struct resp_words *words)
{
    const bool subscribed = client->subscriptions != 0 && client->protocol == 2;

    if (words->left > 1) {
        resp_put_error(client, "ERR wrong number of arguments for 'ping' command");
    } else if (words->left == 1 || subscribed) {
        const struct octo_kv_argument word =
            words->left == 1 ? resp_words_next(words) : (struct octo_kv_argument){words->at, 0};
        if (subscribed) {
            resp_put_array(client, 2);
            resp_put_text(client, "pong");
        }
        resp_put_bulk(client, word.bytes, word.size);
    } else {
        resp_put_status(client, "PONG");
    }
}

static void echo(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_kv_argument word = resp_words_next(words);
    resp_put_bulk(client, word.bytes, word.size);
}

static void select_database(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_kv_argument word = resp_words_next(words);
    int64_t number = 0;

    if (!resp_integer(word.bytes, word.size, &number))
        resp_put_error(client, "ERR value is not an integer or out of range");
    else if (number != 0)
        resp_put_error(client, "ERR DB index is out of range");
    else
        resp_put_ok(client);
}

static void quit(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    resp_put_ok(client);
    resp_client_close(client, OCTO_RESP_CLOSING_QUIT);
}

static void readonly(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    client->stale = true;
    resp_put_ok(client);
}

static void readwrite(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    client->stale = false;
    resp_put_ok(client);
}

/* ---- The table ------------------------------------------------------------------------------- */

static const struct resp_here TABLE[] = {
    {"auth", -2, RESP_HERE_STRANGER, resp_auth},
    {"await", -4, RESP_HERE_AT_ONCE, resp_await},
    {"client", -2, RESP_HERE_SUBCOMMANDS, resp_client},
    {"command", -1, RESP_HERE_SUBCOMMANDS, resp_command},
    {"config", -2, RESP_HERE_SUBCOMMANDS, resp_config},
    {"discard", 1, RESP_HERE_AT_ONCE | RESP_HERE_KV, resp_discard},
    {"echo", 2, 0, echo},
    {"exec", 1, RESP_HERE_AT_ONCE | RESP_HERE_KV, resp_exec},
    {"hello", -1, RESP_HERE_STRANGER, resp_hello},
    {"info", -1, 0, resp_info},
    {"multi", 1, RESP_HERE_AT_ONCE | RESP_HERE_KV, resp_multi},
    {"once", -4, RESP_HERE_AT_ONCE, resp_once},
    {"ping", -1, 0, ping},
    {"propose", -2, 0, resp_propose},
    {"psubscribe", -2, RESP_HERE_AT_ONCE, resp_psubscribe},
    {"punsubscribe", -1, RESP_HERE_AT_ONCE, resp_punsubscribe},
    {"query", 2, 0, resp_query},
    {"quit", -1, RESP_HERE_STRANGER | RESP_HERE_AT_ONCE, quit},
    {"readonly", 1, 0, readonly},
    {"readwrite", 1, 0, readwrite},
    {"reset", 1, RESP_HERE_STRANGER | RESP_HERE_AT_ONCE, resp_reset},
    {"role", 1, 0, resp_role},
    {"select", 2, 0, select_database},
    {"sentinel", -2, RESP_HERE_SUBCOMMANDS, resp_sentinel},
    {"session", -1, RESP_HERE_AT_ONCE, resp_session},
    {"subscribe", -2, RESP_HERE_AT_ONCE, resp_subscribe},
    {"unsubscribe", -1, RESP_HERE_AT_ONCE, resp_unsubscribe},
    {"unwatch", 1, RESP_HERE_KV, resp_unwatch},
};

const struct resp_here *resp_here_at(uint32_t position)
{
    return position < LENGTH(TABLE) ? &TABLE[position] : NULL;
}

bool resp_here_offered(const struct octo_resp *client, const struct resp_here *here)
{
    return !client->server->own.machine || (here->flags & RESP_HERE_KV) == 0;
}

static bool arity_ok(const struct resp_here *here, uint32_t words)
{
    return here->arity >= 0 ? words == (uint32_t)here->arity : words >= (uint32_t)-here->arity;
}

static bool is_script(struct octo_kv_argument name)
{
    static const char *const names[] = {"eval",  "evalsha",  "eval_ro",  "evalsha_ro",
                                        "fcall", "fcall_ro", "function", "script"};

    for (uint32_t i = 0; i < LENGTH(names); i++) {
        if (resp_word_is(name, names[i]))
            return true;
    }
    return false;
}

static void unknown(struct octo_resp *client, struct resp_words words)
{
    const struct resp_parser *parser = &client->parser;
    char list[RESP_NAME_MAX + 8] = "";
    size_t size = 0;

    if (is_script((struct octo_kv_argument){parser->name, parser->name_size})) {
        resp_put_errorf(client,
                        "ERR unknown command '%.*s': Octo runs no scripts. See the recipes for "
                        "locks, leader election and counters in its manual, clients.md",
                        (int)parser->name_size, (const char *)parser->name);
        return;
    }
    while (words.left > 0 && size < RESP_NAME_MAX) {
        const struct octo_kv_argument word = resp_words_next(&words);
        size_t run = octo_min_u64(word.size, RESP_NAME_MAX - size);
        const uint8_t *end = run > 0 ? memchr(word.bytes, 0, run) : NULL;
        if (end != NULL)
            run = (size_t)(end - word.bytes);
        octo_assert(size + run + 3 <= sizeof list);
        list[size++] = '\'';
        if (run > 0)
            memcpy(list + size, word.bytes, run);
        size += run;
        list[size++] = '\'';
        list[size++] = ' ';
    }
    resp_put_errorf(client, "ERR unknown command '%.*s', with args beginning with: %.*s",
                    (int)octo_min_u64(parser->name_size, RESP_NAME_MAX), (const char *)parser->name,
                    (int)size, list);
}

/* A browser that a web page sends here says these: nothing of it may be taken for a command. */
static bool is_http(struct octo_kv_argument name)
{
    return resp_word_is(name, "post") || resp_word_is(name, "host:");
}

static void run(struct octo_resp *client, const struct resp_here *here, struct resp_words *words)
{
    client->last = here->name;
    if (client->server->complete_facts != NULL)
        client->server->complete_facts(client->server->memory.context);
    here->run(client, words);
}

/* Says what is wrong with the command that the parser has read; false if nothing is. */
static bool refuse(struct octo_resp *client, const struct resp_here *here, struct resp_words words)
{
    const struct resp_parser *parser = &client->parser;

    if (here == NULL || !resp_here_offered(client, here))
        unknown(client, words);
    else if (here->run == resp_exec && parser->arguments > 0)
        resp_multi_abort(client, "EXECABORT Transaction discarded because of: wrong number of "
                                 "arguments for 'exec' command");
    else if (!arity_ok(here, parser->arguments + 1))
        resp_put_errorf(client, "ERR wrong number of arguments for '%s' command", here->name);
    else if (!client->known && (here->flags & RESP_HERE_STRANGER) == 0)
        resp_put_error(client, RESP_NOAUTH);
    /* A transaction may leave no space at all, and EXEC or DISCARD must still end it. */
    else if (parser->too_large && parser->arguments > 0)
        resp_put_errorf(client, "TOOLARGE the command is longer than %u bytes",
                        client->limits.command_bytes_max);
    else
        return false;
    return true;
}

void resp_here(struct octo_resp *client)
{
    const struct resp_parser *parser = &client->parser;
    const struct octo_kv_argument name = {parser->name, parser->name_size};
    struct resp_words words = {client->command.bytes + client->gathered.to + RESP_CALL_HEADER,
                               parser->too_large ? 0 : parser->arguments};
    uint32_t position = name.size > RESP_NAME_MAX ? LENGTH(TABLE) : 0;

    if (parser->http || (position == 0 && is_http(name))) {
        resp_client_close(client, OCTO_RESP_CLOSING_PROTOCOL);
        return;
    }
    while (position < LENGTH(TABLE) && !resp_word_is(name, TABLE[position].name))
        position++;
    const struct resp_here *here = resp_here_at(position);
    const uint32_t unqueued = RESP_HERE_AT_ONCE | (words.left > 0 ? RESP_HERE_SUBCOMMANDS : 0);
    if (refuse(client, here, words))
        resp_multi_refused(client);
    else if (client->multi.queueing && (here->flags & unqueued) == 0)
        resp_multi_queue(client, position);
    else
        run(client, here, &words);
}

static uint32_t position_of(const char *command)
{
    uint32_t position = 0;

    while (position + 1 < LENGTH(TABLE) && strcmp(TABLE[position].name, command) != 0)
        position++;
    return position;
}

void resp_here_sub(struct octo_resp *client, const char *command, const struct resp_here *table,
                   uint32_t count, struct resp_words *words)
{
    const uint32_t given = words->left + 1;
    const struct octo_kv_argument name = resp_words_next(words);
    const size_t prefix = strlen(command) + 1;

    for (uint32_t i = 0; i < count; i++) {
        if (!resp_word_is(name, table[i].name + prefix))
            continue;
        if (!arity_ok(&table[i], given)) {
            resp_put_errorf(client, "ERR wrong number of arguments for '%s' command",
                            table[i].name);
            resp_multi_refused(client);
        } else if (client->multi.queueing) {
            resp_multi_queue(client, position_of(command));
        } else {
            run(client, &table[i], words);
        }
        return;
    }
    resp_multi_refused(client);
    char upper[16] = "";
    for (size_t i = 0; i < prefix - 1 && i < sizeof upper - 1; i++)
        upper[i] = (char)(command[i] - 'a' + 'A');
    resp_put_errorf(client, "ERR unknown subcommand '%.*s'. Try %s HELP.",
                    (int)octo_min_u64(name.size, RESP_NAME_MAX), (const char *)name.bytes, upper);
}

void resp_help(struct octo_resp *client, const char *const *lines)
{
    uint32_t count = 0;

    while (lines[count] != NULL)
        count++;
    resp_put_array(client, count);
    for (uint32_t i = 0; i < count; i++)
        resp_put_status(client, lines[i]);
}
