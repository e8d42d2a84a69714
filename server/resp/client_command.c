/* CLIENT: what the connections of this node say of themselves. */
#include "server/resp/here.h"
#include "server/resp/label.h"
#include "server/resp/reply.h"

#include <stdio.h>

#define LINE_BYTES 2048u /* of CLIENT LIST: five labels and a dozen numbers */

bool resp_label_set(struct octo_resp *client, char label[RESP_LABEL_BYTES],
                    struct octo_kv_argument text, const char *what)
{
    for (uint32_t i = 0; i < text.size; i++) {
        if (text.bytes[i] < '!' || text.bytes[i] > '~') {
            resp_put_errorf(client, "ERR %s cannot contain spaces, newlines or special characters.",
                            what);
            return false;
        }
    }
    if (text.size >= RESP_LABEL_BYTES) {
        resp_put_errorf(client, "ERR %s cannot be longer than %u bytes.", what,
                        RESP_LABEL_BYTES - 1);
        return false;
    }
    if (text.size > 0)
        memcpy(label, text.bytes, text.size);
    label[text.size] = 0;
    return true;
}

/* ---- Lines of CLIENT LIST -------------------------------------------------------------------- */

static uint64_t seconds_since(const struct octo_resp *client, octo_time_ns then)
{
    const octo_time_ns now = client->server->facts.now;
    return now > then ? (now - then) / OCTO_SECOND : 0;
}

static size_t line_write(const struct octo_resp *client, char line[LINE_BYTES])
{
    const struct resp_multi *multi = &client->multi;
    const int queued = (int)(client->gathered.calls + multi->here_count);
    const bool subscribed = octo_resp_subscribed(client);
    const int size = snprintf(
        line, LINE_BYTES,
        "id=%llu addr=%s laddr=%s name=%s age=%llu idle=%llu flags=%s%s%s%s db=0 sub=%u psub=%u "
        "ssub=0 multi=%d qbuf=%zu omem=%zu events=r cmd=%s user=default redir=-1 resp=%u "
        "lib-name=%s "
        "lib-ver=%s\n",
        (unsigned long long)client->id, client->peer, client->local, client->name,
        (unsigned long long)seconds_since(client, client->opened),
        (unsigned long long)seconds_since(client, client->heard), subscribed ? "P" : "",
        multi->queueing ? "x" : "", client->stale ? "r" : "",
        subscribed || multi->queueing || client->stale ? "" : "N",
        resp_subscription_count(client, false), resp_subscription_count(client, true),
        multi->queueing ? queued : -1, client->rest.size + client->command.size,
        resp_client_unread(client), client->last, client->protocol, client->library,
        client->library_version);
    octo_assert(size > 0 && size < (int)LINE_BYTES);
    return (size_t)size;
}

static void info(struct octo_resp *client, struct resp_words *words)
{
    char line[LINE_BYTES];
    (void)words;
    resp_put_page(client, line, line_write(client, line));
}

static bool page_add(struct octo_resp *client, struct resp_block *page,
                     const struct octo_resp *other)
{
    if (!resp_block_reserve(&client->server->memory, page, LINE_BYTES)) {
        resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
        return false;
    }
    page->size += line_write(other, (char *)page->bytes + page->size);
    return true;
}

static void everybody(struct octo_resp *client, struct resp_block *page)
{
    const struct octo_resp *other = client->server->first;

    while (other != NULL && page_add(client, page, other))
        other = other->next;
}

/* Those whose ids follow; false, and an error is written, if one is none. */
static bool chosen(struct octo_resp *client, struct resp_words *words, struct resp_block *page)
{
    if (!resp_words_few(client, *words))
        return false;
    client->server->work += (uint64_t)words->left * client->server->clients;
    while (words->left > 0) {
        const struct octo_kv_argument word = resp_words_next(words);
        const struct octo_resp *other = client->server->first;
        int64_t id = 0;
        if (!resp_integer(word.bytes, word.size, &id) || id <= 0) {
            resp_put_error(client, "ERR Invalid client ID");
            return false;
        }
        while (other != NULL && other->id != (uint64_t)id)
            other = other->next;
        if (other != NULL && !page_add(client, page, other))
            return false;
    }
    return true;
}

/* No client is a master or a replica. It returns false after an error, which it has written. */
static bool of_type(struct octo_resp *client, struct octo_kv_argument type, struct resp_block *page)
{
    const bool subscribers = resp_word_is(type, "pubsub");

    if (resp_word_is(type, "master") || resp_word_is(type, "replica") ||
        resp_word_is(type, "slave"))
        return true;
    if (!subscribers && !resp_word_is(type, "normal")) {
        resp_put_errorf(client, "ERR Unknown client type '%.*s'",
                        (int)octo_min_u64(type.size, RESP_NAME_MAX), (const char *)type.bytes);
        return false;
    }
    client->server->work += client->server->clients;
    for (const struct octo_resp *other = client->server->first; other != NULL;
         other = other->next) {
        if (octo_resp_subscribed(other) == subscribers && !page_add(client, page, other))
            return false;
    }
    return true;
}

/* LIST, LIST ID id ..., LIST TYPE type. */
static void list(struct octo_resp *client, struct resp_words *words)
{
    struct resp_block page = {0};
    bool good = true;

    if (words->left == 0) {
        everybody(client, &page);
    } else {
        const struct octo_kv_argument option = resp_words_next(words);
        if (resp_word_is(option, "id") && words->left > 0) {
            good = chosen(client, words, &page);
        } else if (resp_word_is(option, "type") && words->left == 1) {
            good = of_type(client, resp_words_next(words), &page);
        } else {
            resp_put_error(client, "ERR syntax error");
            good = false;
        }
    }
    if (good)
        resp_put_page(client, (const char *)page.bytes, page.size);
    resp_block_free(&client->server->memory, &page);
}

/* ---- The others ------------------------------------------------------------------------------ */

static void id(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    resp_put_integer(client, (int64_t)client->id);
}

static void getname(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    if (client->name[0] == 0)
        resp_put_null(client);
    else
        resp_put_text(client, client->name);
}

static void setname(struct octo_resp *client, struct resp_words *words)
{
    if (resp_label_set(client, client->name, resp_words_next(words), "Client names"))
        resp_put_ok(client);
}

static void setinfo(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_kv_argument what = resp_words_next(words);
    const struct octo_kv_argument text = resp_words_next(words);
    const bool library = resp_word_is(what, "lib-name");

    if (!library && !resp_word_is(what, "lib-ver"))
        resp_put_errorf(client, "ERR Unrecognized option '%.*s'",
                        (int)octo_min_u64(what.size, RESP_NAME_MAX), (const char *)what.bytes);
    else if (resp_label_set(client, library ? client->library : client->library_version, text,
                            library ? "lib-name" : "lib-ver"))
        resp_put_ok(client);
}

/* NO-EVICT and NO-TOUCH: nothing is evicted here, and no use of a key is remembered. */
static void on_or_off(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_kv_argument word = resp_words_next(words);

    if (resp_word_is(word, "on") || resp_word_is(word, "off"))
        resp_put_ok(client);
    else
        resp_put_error(client, "ERR syntax error");
}

static void reply(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_kv_argument word = resp_words_next(words);

    if (client->multi.here_count > 0) { /* The reply of EXEC would lack elements. */
        resp_put_error(client, "ERR CLIENT REPLY inside MULTI is not allowed");
    } else if (resp_word_is(word, "on")) {
        client->mute = RESP_MUTE_NONE;
        resp_put_ok(client);
    } else if (resp_word_is(word, "off")) {
        client->mute = RESP_MUTE_ALL;
    } else if (resp_word_is(word, "skip")) {
        if (client->mute != RESP_MUTE_ALL)
            client->mute = RESP_MUTE_NEXT;
    } else {
        resp_put_error(client, "ERR syntax error");
    }
}

static void help(struct octo_resp *client, struct resp_words *words)
{
    static const char *const lines[] = {
        "CLIENT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
        "GETNAME",
        "    Return the name of the current connection.",
        "ID",
        "    Return the ID of the current connection.",
        "INFO",
        "    Return information about the current client connection.",
        "LIST [TYPE (NORMAL|PUBSUB) | ID <client-id> [<client-id> ...]]",
        "    Return information about the client connections of this node.",
        "NO-EVICT (ON|OFF)",
        "    Accepted: no client is evicted.",
        "NO-TOUCH (ON|OFF)",
        "    Accepted: the use of a key is not remembered.",
        "REPLY (ON|OFF|SKIP)",
        "    Control the replies sent to the current connection.",
        "SETINFO (LIB-NAME|LIB-VER) <value>",
        "    Say which library the client is.",
        "SETNAME <name>",
        "    Assign the name <name> to the current connection.",
        "HELP",
        "    Print this help.",
        NULL,
    };
    (void)words;
    resp_help(client, lines);
}

void resp_client(struct octo_resp *client, struct resp_words *words)
{
    static const struct resp_here table[] = {
        {"client|getname", 2, 0, getname},
        {"client|help", 2, 0, help},
        {"client|id", 2, 0, id},
        {"client|info", 2, 0, info},
        {"client|list", -2, 0, list},
        {"client|no-evict", 3, 0, on_or_off},
        {"client|no-touch", 3, 0, on_or_off},
        {"client|reply", 3, 0, reply},
        {"client|setinfo", 4, 0, setinfo},
        {"client|setname", 3, 0, setname},
    };
    resp_here_sub(client, "client", table, sizeof table / sizeof *table, words);
}
