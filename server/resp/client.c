#include "server/resp/client.h"

#include <stdio.h>

#define DEFAULT_COMMAND_BYTES  (1u << 20)
#define DEFAULT_CALLS          4096u
#define DEFAULT_ARGUMENTS      (1u << 20)
#define DEFAULT_ARGUMENT_BYTES (512u << 20)
#define DEFAULT_WAITING_BYTES  (64u << 10)
#define DEFAULT_OUTPUT_BYTES   (32ull << 20)

/* ---- Beginning and end ----------------------------------------------------------------------- */

static uint32_t or_else(uint32_t value, uint32_t otherwise)
{
    return value != 0 ? value : otherwise;
}

static struct octo_resp_limits limits_of(const struct octo_resp_limits *told)
{
    return (struct octo_resp_limits){
        .command_bytes_max = or_else(told->command_bytes_max, DEFAULT_COMMAND_BYTES),
        .calls_max =
            (uint32_t)octo_min_u64(or_else(told->calls_max, DEFAULT_CALLS), OCTO_KV_CALLS_MAX),
        .arguments_max = or_else(told->arguments_max, DEFAULT_ARGUMENTS),
        .argument_bytes_max = or_else(told->argument_bytes_max, DEFAULT_ARGUMENT_BYTES),
        .waiting_bytes = or_else(told->waiting_bytes, DEFAULT_WAITING_BYTES),
        .output_bytes_max =
            told->output_bytes_max != 0 ? told->output_bytes_max : DEFAULT_OUTPUT_BYTES,
        .work_max = told->work_max != 0 ? told->work_max : UINT64_MAX,
    };
}

static void server_enter(struct octo_resp_server *server, struct octo_resp *client)
{
    octo_assert((server->first == NULL) == (server->clients == 0));
    client->server = server;
    client->next = server->first;
    if (server->first != NULL)
        server->first->previous = client;
    server->first = client;
    server->clients++;
    client->id = ++server->last_id;
}

static void server_leave(struct octo_resp *client)
{
    octo_assert(client->server->clients > 0);
    octo_assert((client->previous != NULL ? client->previous->next : client->server->first) ==
                client);
    octo_assert(client->next == NULL || client->next->previous == client);
    if (client->previous != NULL)
        client->previous->next = client->next;
    else
        client->server->first = client->next;
    if (client->next != NULL)
        client->next->previous = client->previous;
    client->server->clients--;
}

struct octo_resp *octo_resp_open(struct octo_resp_server *server, const char *peer,
                                 const char *local)
{
    struct octo_resp *client =
        server->memory.resize(server->memory.context, NULL, 0, sizeof *client);
    if (client == NULL)
        return NULL;
    memset(client, 0, sizeof *client);
    server_enter(server, client);
    client->limits = limits_of(&server->limits);
    client->parser.arguments_max = client->limits.arguments_max;
    client->parser.argument_max = client->limits.argument_bytes_max;
    client->protocol = 2;
    client->last = "NULL"; /* as Redis has it */
    client->opened = client->heard = server->facts.now;
    snprintf(client->peer, sizeof client->peer, "%s", peer);
    snprintf(client->local, sizeof client->local, "%s", local);
    client->sentinel = octo_resp_is_sentinel(server, local);
    client->access = server->password ? RESP_ACCESS_ANONYMOUS : RESP_ACCESS_FREE;
    resp_client_known(client, !server->password);
    return client;
}

void octo_resp_release(struct octo_resp *client)
{
    const struct octo_resp_memory memory = client->server->memory;

    server_leave(client);
    resp_block_free(&memory, &client->parser.line);
    resp_block_free(&memory, &client->command);
    resp_block_free(&memory, &client->multi.here);
    resp_block_free(&memory, &client->watch.pairs);
    resp_block_free(&memory, &client->rest);
    resp_block_free(&memory, &client->output);
    resp_block_free(&memory, &client->writing);
    memory.resize(memory.context, client, sizeof *client, 0);
}

void resp_client_close(struct octo_resp *client, enum octo_resp_closing closing)
{
    if (client->closing == OCTO_RESP_OPEN)
        client->closing = closing;
}

void octo_resp_dismiss(struct octo_resp *client, bool failed)
{
    /* A library that reconnects by itself would continue a transaction without its WATCH. */
    const bool busy = client->flight != RESP_FLIGHT_NONE || client->deferred ||
                      client->multi.queueing || client->watch.keys > 0 || client->watch.failed;
    const bool stranded = client->requested || client->sentinel || client->subscriptions != 0;

    if (!client->stale && (failed || (stranded && !busy)))
        resp_client_close(client, OCTO_RESP_CLOSING_LEADERLESS);
}

bool resp_client_uses(const struct octo_resp *client, const char *library)
{
    const size_t size = strlen(library);

    return memcmp(client->library, library, size) == 0;
}

void resp_client_known(struct octo_resp *client, bool known)
{
    client->known = known;
    client->parser.stranger = !known;
}

enum octo_resp_closing octo_resp_closing(const struct octo_resp *client)
{
    return client->closing;
}

const char *octo_resp_closing_text(enum octo_resp_closing closing)
{
    switch (closing) {
    case OCTO_RESP_OPEN:
        break;
#define CLOSING_CASE(name, value, text) \
    case OCTO_RESP_CLOSING_##name:      \
        return text;
        OCTO_RESP_CLOSINGS(CLOSING_CASE)
#undef CLOSING_CASE
    }
    return "open";
}

/* ---- Bytes in and out ------------------------------------------------------------------------ */

/* For later: a request is on its way. */
static void rest_keep(struct octo_resp *client, const struct resp_piece *piece)
{
    struct resp_block *rest = &client->rest;

    if (piece->left == 0 || client->closing != OCTO_RESP_OPEN)
        return;
    if (client->rest_used > 0) {
        octo_assert(client->rest_used < rest->size);
        rest->size -= client->rest_used;
        memmove(rest->bytes, rest->bytes + client->rest_used, rest->size);
        client->rest_used = 0;
    }
    if (!resp_block_reserve(&client->server->memory, rest, piece->left)) {
        resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
        return;
    }
    memcpy(rest->bytes + rest->size, piece->at, piece->left);
    rest->size += piece->left;
}

void octo_resp_receive(struct octo_resp *client, const uint8_t *bytes, size_t size)
{
    struct resp_piece piece = {bytes, size};

    client->heard = client->server->facts.now;
    if (client->flight == RESP_FLIGHT_NONE && !client->deferred) {
        /* These bytes must not overtake any that were kept for later. */
        octo_assert(client->rest.size == 0 || client->closing != OCTO_RESP_OPEN);
        resp_flow_read(client, &piece);
    }
    rest_keep(client, &piece);
}

size_t resp_client_unread(const struct octo_resp *client)
{
    octo_assert(client->written <= client->writing.size);
    return client->output.size + client->writing.size - client->written;
}

/* What a client may leave unread before it is held back: a quarter of the limit. It may be sending,
 * and read only after that: so as much again is taken from it before it is served all the same. */
static size_t ease(const struct octo_resp *client)
{
    return (size_t)(client->limits.output_bytes_max / 4);
}

static bool is_full(const struct octo_resp *client)
{
    const size_t waiting = client->rest.size - client->rest_used;
    return waiting >= client->limits.waiting_bytes &&
           (resp_client_unread(client) <= ease(client) || waiting >= ease(client));
}

bool resp_client_held(const struct octo_resp *client)
{
    return resp_client_unread(client) > ease(client) && !is_full(client);
}

bool octo_resp_reading(const struct octo_resp *client)
{
    return client->closing == OCTO_RESP_OPEN && !is_full(client);
}

size_t octo_resp_output(struct octo_resp *client, const uint8_t **bytes)
{
    if (client->writing.size == 0) {
        const struct resp_block empty = client->writing;
        client->writing = client->output;
        client->output = empty;
    }
    const struct resp_piece piece = resp_block_piece(&client->writing, client->written);
    *bytes = piece.at;
    return piece.left;
}

void octo_resp_written(struct octo_resp *client, size_t size)
{
    octo_assert(size <= client->writing.size - client->written);
    client->written += size;
    if (client->written < client->writing.size)
        return;
    resp_block_empty(&client->server->memory, &client->writing);
    client->written = 0;
}
