/* This plays the host of Redis connections. It goes through the dialogs in either protocol, with
 * their bytes split anywhere, and then once more while allocations fail. */
#include "oracle/outcome/outcome.h"
#include "server/resp/resp.h"
#include "tests/drills/clients/clients.h"
#include "vfs/pool/pool.h"

#include <stdio.h>
#include <stdlib.h>

#define TEXT_BYTES (128u * 1024u)
#define GLOBS      100u
#define HEAD_BYTES 6u /* The events of a line become an array, which has this header. */

struct host {
    struct drill *drill;
    struct block_pool pool;
    struct octo_resp_server server;
    struct octo_resp *client, *earlier;
    const char *local;
    uint32_t protocol;
    size_t allocated;
    bool fails, failed; /* Allocations may fail, and one has. */
    char session[24];
    struct octo_buffer input, pattern, events, flat;
};

static void *resize(void *context, void *block, size_t old_size, size_t size)
{
    struct host *const host = context;

    if (size > 0 && host->fails && host->client != NULL && drill_draw(host->drill, 4) == 0) {
        host->failed = true;
        return NULL;
    }
    void *const moved = size > 0 ? memset(pool_take(&host->pool, size), 0xdd, size) : NULL;
    if (moved != NULL && block != NULL)
        memcpy(moved, block, octo_min_u64(old_size, size));
    pool_give(&host->pool, block, old_size);
    host->allocated += size - old_size;
    return moved;
}

[[noreturn]] static void wrong(const char *input, const char *what)
{
    char text[320];

    (void)snprintf(text, sizeof text, "it answers '%.*s' with '%.200s'",
                   (int)octo_min_u64(strcspn(input, "\r\n"), 60), input, what);
    octo_assert_failed(text, __FILE__, __LINE__);
}

static void append(struct octo_buffer *buffer, const void *bytes, size_t size)
{
    octo_assert(size < buffer->capacity - buffer->size);
    memcpy(buffer->bytes + buffer->size, bytes, size);
    buffer->size += (uint32_t)size;
    buffer->bytes[buffer->size] = '\0';
}

static void expand(const struct host *host, const char *text, struct octo_buffer *out)
{
    out->size = 0;
    for (const char *open; (open = strchr(text, '{')) != NULL; text = strchr(open, '}') + 1) {
        char *part;
        const unsigned long times = strtoul(open + 1, &part, 10);
        append(out, text, (size_t)(open - text));
        if (times == 0)
            append(out, host->session, strlen(host->session));
        for (unsigned long i = 0; i < times; i++)
            append(out, part + 1, (size_t)(strchr(part, '}') - part - 1));
    }
    append(out, text, strlen(text));
}

/* ---- What a connection does ------------------------------------------------------------------ */

static void event_add(struct host *host, const char *text)
{
    append(&host->events, "+", 1);
    append(&host->events, text, strlen(text));
    append(&host->events, "\r\n", 2);
}

static void request_add(struct host *host, const struct octo_resp_request *request)
{
    struct octo_kv_calls calls = {.calls = 0};
    char text[256] = "ask";
    int size = 3;

    if (request->size > 0 &&
        octo_kv_calls_open(request->command, request->size, &calls) != OCTO_ERR_OK)
        size += snprintf(text + size, 32, "=%u", request->size);
    for (uint32_t i = 0; calls.calls > 0 && i < 8; i++)
        size +=
            snprintf(text + size, 16, "%c%s", i == 0 ? '=' : ',', octo_kv_calls_next(&calls)->name);
    size += snprintf(text + size, 8, "/%s%s%s%s%s", calls.flags != 0 ? "t" : "",
                     request->reads ? "r" : "", request->frees ? "f" : "",
                     request->stale ? "s" : "", request->opens ? "o" : "");
    if (request->session != 0)
        (void)snprintf(text + size, 48, "%u.%u", (uint32_t)request->session,
                       (uint32_t)request->sequence);
    if (request->awaits)
        (void)snprintf(text + size, 48, "%llx.%u", (unsigned long long)request->tag,
                       request->wait_ms);
    event_add(host, text);
}

static void events_collect(struct host *host, bool reads)
{
    struct octo_resp_request request;
    const uint8_t *bytes;

    for (size_t size; reads && (size = octo_resp_output(host->client, &bytes)) > 0;) {
        size = 1 + drill_draw(host->drill, size);
        append(&host->events, bytes, size);
        octo_resp_written(host->client, size);
    }
    if (octo_resp_take(host->client, &request))
        request_add(host, &request);
    if (octo_resp_closing(host->client) != OCTO_RESP_OPEN)
        event_add(host, octo_resp_closing_text(octo_resp_closing(host->client)));
    else if (!octo_resp_reading(host->client))
        event_add(host, "paused");
    if (octo_resp_deferred(host->client))
        event_add(host, "deferred");
}

static void events_judge(struct host *host, const char *input, const char *output)
{
    struct octo_buffer *const events = &host->events;
    uint32_t count = 0;
    char head[16];

    for (uint32_t at = HEAD_BYTES, size; at < events->size; at += size, count++) {
        if (octo_reply_scan(events->bytes + at, events->size - at, host->protocol, &size) !=
            OCTO_REPLY_COMPLETE)
            wrong(input, "a malformed reply");
    }
    (void)snprintf(head, sizeof head, "*%03u\r\n", count);
    memcpy(events->bytes, head, HEAD_BYTES);
    expand(host, output, &host->input);
    host->pattern.size = 0;
    append(&host->pattern, "(", 1);
    append(&host->pattern, host->input.bytes, host->input.size);
    append(&host->pattern, ")", 1);
    if (!octo_reply_matches(events->bytes, events->size, host->protocol,
                            (const char *)host->pattern.bytes, (char *)host->flat.bytes))
        wrong(input, (const char *)host->flat.bytes);
}

/* ---- What the host does ---------------------------------------------------------------------- */

static void connections_end(struct host *host)
{
    if (host->earlier != NULL)
        octo_resp_release(host->earlier);
    if (host->client != NULL)
        octo_resp_release(host->client);
    host->client = host->earlier = NULL;
    if (host->allocated != 0)
        wrong("its end", "a leak");
}

static void connection_open(struct host *host, uint32_t protocol)
{
    const bool fails = host->fails;

    host->earlier = host->client;
    host->fails = false;
    host->client = octo_resp_open(&host->server, "c:9", host->local);
    host->protocol = protocol;
    if (protocol == 3) {
        octo_resp_receive(host->client, (const uint8_t *)"HELLO 3\n", 8);
        events_collect(host, true);
    }
    host->events.size = HEAD_BYTES;
    host->fails = fails;
}

static void server_begin(struct host *host, const char *flags)
{
    struct octo_resp_server *const server = &host->server;

    connections_end(host);
    host->failed = false;
    *server = (struct octo_resp_server){
        .memory = {host, resize}, .limits = DIALOG_LIMITS, .facts = DIALOG_FACTS, .cluster_id = 5};
    server->own.machine = strpbrk(flags, "oq") != NULL;
    server->own.queries = strchr(flags, 'q') != NULL;
    server->own.command_bytes_max = 10;
    server->facts.ready = strchr(flags, 'u') == NULL;
    server->facts.leader = strchr(flags, 'l') != NULL ? server->facts.node : server->facts.ready;
    server->facts.machine_version = strchr(flags, '1') != NULL ? 1 : 2;
    server->facts.self.port = strchr(flags, 'a') != NULL ? 0 : server->facts.self.port;
    server->limits.work_max = strchr(flags, 'w') != NULL;
    host->local = strchr(flags, 's') != NULL ? "10.0.0.9:26379" : "10.0.0.9:6000";
    if (strchr(flags, 'p') != NULL) {
        octo_resp_server_password(server, (const uint8_t *)"0123456789abcdef", "first", 5);
        octo_resp_server_second_password(server, "second", 6);
    }
    connection_open(host, strpbrk(flags, "p2w") != NULL ? 2 : 2 + drill_draw(host->drill, 2));
}

static void answer(struct host *host, char how, uint8_t *rest, uint32_t size)
{
    uint8_t session[8];

    octo_put_u64(session, OCTO_CLIENT_OPENED + 7);
    if (how == 'S') {
        octo_resp_answer(host->client, OCTO_RESP_DONE, session, sizeof session);
        events_collect(host, true);
        if (!host->failed)
            (void)snprintf(host->session, sizeof host->session, "%.18s",
                           (const char *)host->events.bytes + HEAD_BYTES + strlen("$18\r\n"));
    } else if (how == 'R') {
        octo_resp_answer(host->client, OCTO_RESP_DONE, rest, size);
    } else if (how == 'F') {
        const long outcome = strtol((const char *)rest, NULL, 10);
        octo_resp_answer(host->client, (enum octo_resp_outcome)outcome, NULL, 0);
    } else {
        rest[-3] = OCTO_KV_OK;
        octo_put_u16(rest - 2, (uint16_t)(how - '0'));
        octo_resp_answer(host->client, OCTO_RESP_DONE, rest - 3, size + 3);
    }
}

static void action_take(struct host *host, char action, uint8_t *rest, uint32_t size)
{
    if (action == 'N') {
        server_begin(host, (const char *)rest);
    } else if (action == 'C') {
        connection_open(host, 2);
    } else if (action == 'T') {
        host->server.facts.now += (uint64_t)strtol((const char *)rest, NULL, 10) * OCTO_SECOND;
    } else if (action == 'D') {
        octo_resp_dismiss(host->client, size > 0);
    } else if (action == 'A') {
        octo_resp_announce(host->client, &host->server.facts.nodes[rest[0] - '0']);
    } else if (action == 'W') {
        host->server.work = 0;
        octo_resp_resume(host->client);
    } else if (action == 'U') {
        octo_resp_receive(host->client, rest, size);
    } else {
        answer(host, action, rest, size);
    }
}

/* Where bytes are split decides which calls share a request, and whether a WATCH was awaited. */
static void line_play(struct host *host, const struct dialog_line *line)
{
    struct octo_buffer *const input = &host->input;

    if (host->failed && strncmp(line->input, "@N", 2) != 0)
        return;
    host->events.size = HEAD_BYTES;
    expand(host, line->input, input);
    if (input->bytes[0] == '@')
        action_take(host, (char)input->bytes[1], input->bytes + 3, input->size - 3);
    for (uint32_t at = 0, size; line->input[0] != '@' && at < input->size; at += size) {
        size = input->size - at;
        size = strstr(line->output, "+ask") != NULL ? size : 1 + drill_draw(host->drill, size);
        octo_resp_receive(host->client, input->bytes + at, size);
    }
    events_collect(host, strncmp(line->input, "@U", 2) != 0);
    if (!host->failed)
        events_judge(host, line->input, line->output);
    else if (octo_resp_closing(host->client) == OCTO_RESP_OPEN)
        wrong(line->input, "an open connection, although an allocation has failed");
}

/* Each pattern is a part of a parameter's name, with some special characters. */
static void globs_play(struct host *host)
{
    static const char *const names[] = {"save", "port", "maxm*", "*only", "*-*d"};
    static const char *const specials[] = {"*",   "?",     "\\",    "[",     "]",
                                           "[^",  "[A-Z]", "[s-a]", "[o-p]", "[\\a-z]",
                                           "[e-", "[y-",   "-",     "[^p-t]"};
    struct octo_redis_setup setup = {.command_bytes_max = DIALOG_LIMITS.command_bytes_max,
                                     .request = drill_buffer(host->drill, 1024),
                                     .queue = drill_buffer(host->drill, 1024),
                                     .patterns = drill_buffer(host->drill, 2048)};
    struct octo_redis_model model = {.protocol = 2};

    server_begin(host, "");
    for (uint32_t i = 0; i < GLOBS; i++) {
        char glob[64] = "", line[96];
        int size = 0;
        for (const char *at = PICK(host->drill, names); *at != '\0'; at++) {
            const uint32_t how = drill_draw(host->drill, 8);
            size += snprintf(glob + size, 8, "%s%.*s", how < 3 ? PICK(host->drill, specials) : "",
                             how > 1, at);
        }
        if (i % 2 == 0) { /* It ends in the middle of a special element. */
            size -= size > 1;
            size += snprintf(glob + size, 8, "%s", PICK(host->drill, specials));
        }
        const struct octo_kv_argument words[] = {{(const uint8_t *)"config", 6},
                                                 {(const uint8_t *)"get", 3},
                                                 {(const uint8_t *)glob, (uint32_t)size}};
        (void)snprintf(line, sizeof line, "config get %s\n", glob);
        line_play(host, &(struct dialog_line){
                            line, octo_redis_model_step(&model, &setup, i, words, 3).patterns});
    }
}

void drill_of_protocol(struct drill *drill)
{
    struct host host = {.drill = drill, .pool = pool_unlimited(&drill->arena)};

    host.input = drill_buffer(drill, TEXT_BYTES);
    host.pattern = drill_buffer(drill, TEXT_BYTES);
    host.events = drill_buffer(drill, TEXT_BYTES);
    host.flat = drill_buffer(drill, TEXT_BYTES);
    globs_play(&host);
    for (uint32_t pass = 0; pass < 2; pass++, host.fails = true) {
        for (const struct dialog_line *line = DIALOGS; line->input != NULL; line++)
            line_play(&host, line);
    }
    connections_end(&host);
}
