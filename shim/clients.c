#include "shim/system/clock.h"
#include "shim/clients.h"
#include "shim/backup/core.h"
#include "shim/system/listen.h"
#include "shim/system/log.h"
#include "shim/transport/transport.h"

#include <stdio.h>
#include <stdlib.h>

#define READ_BYTES      65536u
#define KEEPALIVE_S     300u
#define PART_NS         (5 * OCTO_SECOND) /* for a client to read the last replies */
#define ACCEPTS_REFUSED "-ERR max number of clients reached\r\n"

struct client {
    struct octo_clients *clients;
    struct client *next, *previous;
    struct client *next_full;
    uv_tcp_t tcp;
    uv_write_t write;
    size_t writing; /* bytes that the system did not take at once */
    struct octo_resp *resp;
    octo_caller caller;
    octo_time_ns heard;
    octo_time_ns parting; /* when it began to close; 0: it does not */
    bool asking;          /* a request is on its way */
    bool reading;
    bool ended; /* the client sends nothing any more */
    bool full;  /* in the list of those who may have something to write */
    bool closed;
};

struct octo_clients {
    const struct octo_shim_options *options;
    struct octo_gateway *gateway;
    struct octo_clients_host host;
    struct octo_resp_server server;
    uv_tcp_t listener;
    uint32_t clients_max;
    uint32_t count;
    bool stopping;
    struct client *first;
    struct client *full;
    uint64_t memory, memory_max; /* of all connections' buffers */
    uint8_t *result;             /* of stale reads */
    uint32_t result_bytes;
    uint8_t bytes[READ_BYTES];
};

/* ---- Memory ---------------------------------------------------------------------------------- */

/* realloc within a bound for all connections together: who asks beyond it is disconnected. */
static void *resize(void *context, void *block, size_t old_size, size_t size)
{
    struct octo_clients *clients = context;

    if (size == 0) {
        free(block);
        clients->memory -= old_size;
        return NULL;
    }
    if (size > old_size && clients->memory + (size - old_size) > clients->memory_max)
        return NULL;
    void *moved = realloc(block, size);
    if (moved != NULL)
        clients->memory += size - old_size;
    return moved;
}

/* ---- One connection -------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void client_close(struct client *client)
{
    struct octo_clients *clients = client->clients;

    if (client->closed)
        return;
    client->closed = true;
    if (client->next != NULL)
        client->next->previous = client->previous;
    if (client->previous != NULL)
        client->previous->next = client->next;
    else
        clients->first = client->next;
    for (struct client **at = &clients->full; client->full; at = &(*at)->next_full) {
        if (*at != client)
            continue;
        *at = client->next_full;
        break;
    }
    clients->count--;
    octo_gateway_detach(clients->gateway, client->caller, octo_clock());
    uv_close((uv_handle_t *)&client->tcp, on_closed); /* also ends a write under way */
    octo_resp_release(client->resp);
}

/* Something may be there to be written, or to be closed: when the turn is over. */
static void client_full(struct client *client)
{
    if (client->full)
        return;
    client->full = true;
    client->next_full = client->clients->full;
    client->clients->full = client;
}

static enum octo_resp_fate fate_told(enum octo_fate fate)
{
    switch (fate) {
    case OCTO_FATE_DONE:
        return OCTO_RESP_DONE;
    case OCTO_FATE_FORGOTTEN:
        return OCTO_RESP_FORGOTTEN;
    case OCTO_FATE_NONE:
    case OCTO_FATE_UNKNOWN:
        return OCTO_RESP_UNKNOWN;
    case OCTO_FATE_NO_LEADER:
        return OCTO_RESP_NO_LEADER;
    case OCTO_FATE_BUSY:
        return OCTO_RESP_BUSY;
    case OCTO_FATE_SESSIONS_FULL:
        return OCTO_RESP_SESSIONS_FULL;
    case OCTO_FATE_TOO_LARGE:
        return OCTO_RESP_TOO_LARGE;
    case OCTO_FATE_NO_SPACE:
        return OCTO_RESP_DISK_FULL;
    case OCTO_FATE_NOT_READY:
        return OCTO_RESP_NOT_READY;
    }
    return OCTO_RESP_UNKNOWN;
}

static void stale_read(struct client *client, const struct octo_resp_request *request)
{
    struct octo_clients *clients = client->clients;
    struct octo_buffer result = {.bytes = clients->result, .capacity = clients->result_bytes};

    if (clients->host.query(clients->host.context, request->command, request->size, &result))
        octo_resp_answer(client->resp, OCTO_RESP_DONE, result.bytes, result.size);
    else
        octo_resp_answer(client->resp, OCTO_RESP_NOT_READY, NULL, 0);
}

/* Carries on what the client asked for. False: there is nothing. */
static bool client_ask(struct client *client)
{
    struct octo_clients *clients = client->clients;
    struct octo_resp_request request;
    bool any = false;

    while (!client->asking && octo_resp_take(client->resp, &request)) {
        any = true;
        if (clients->stopping) {
            octo_resp_answer(client->resp, OCTO_RESP_NOT_READY, NULL, 0);
        } else if (request.reads && request.stale) {
            stale_read(client, &request);
        } else {
            client->asking = true;
            octo_gateway_begin(clients->gateway, client->caller, octo_clock(),
                               &(struct octo_gateway_request){.command = request.command,
                                                              .size = request.size,
                                                              .reads = request.reads,
                                                              .frees = request.frees});
        }
    }
    return any;
}

void octo_clients_done(void *context, void *connection, enum octo_fate fate, const uint8_t *result,
                       uint32_t size)
{
    struct client *client = connection;

    (void)context;
    client->asking = false;
    octo_resp_answer(client->resp, fate_told(fate), result, size);
    (void)client_ask(client);
    client_full(client);
}

/* ---- Bytes in -------------------------------------------------------------------------------- */

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct client *client = handle->data;

    (void)suggested;
    *buffer = uv_buf_init((char *)client->clients->bytes, READ_BYTES);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct client *client = stream->data;

    if (size == UV_EOF) { /* it may still wait for replies */
        client->ended = true;
        client->reading = false;
        (void)uv_read_stop(stream);
        client_full(client);
    } else if (size < 0) {
        client_close(client);
    } else if (size > 0) {
        client->heard = octo_clock();
        octo_resp_receive(client->resp, (const uint8_t *)buffer->base, (size_t)size);
        (void)client_ask(client);
        client_full(client);
    }
}

/* Reads on, or leaves what comes in the socket: the client then has to wait. */
static void reading_adjust(struct client *client)
{
    const bool wanted = !client->ended && client->parting == 0 && octo_resp_reading(client->resp);

    if (wanted == client->reading)
        return;
    client->reading = wanted;
    if (wanted)
        (void)uv_read_start((uv_stream_t *)&client->tcp, on_room, on_read);
    else
        (void)uv_read_stop((uv_stream_t *)&client->tcp);
}

/* ---- Bytes out ------------------------------------------------------------------------------- */

static void on_written(uv_write_t *request, int status)
{
    struct client *client = request->data;

    if (client->closed)
        return;
    const size_t size = client->writing;
    client->writing = 0;
    if (status != 0) {
        client_close(client);
        return;
    }
    octo_resp_written(client->resp, size);
    client_full(client);
}

/* Writes what the system takes now, the rest in the background. False: the connection broke. */
static bool client_write(struct client *client)
{
    while (client->writing == 0) {
        const uint8_t *bytes;
        const size_t size = octo_resp_output(client->resp, &bytes);
        const uv_buf_t buffer = {.base = (char *)(uintptr_t)bytes, .len = size};
        if (size == 0)
            return true;
        const int written = uv_try_write((uv_stream_t *)&client->tcp, &buffer, 1);
        if (written > 0) {
            octo_resp_written(client->resp, (size_t)written);
            continue;
        }
        client->write.data = client;
        if (written != UV_EAGAIN ||
            uv_write(&client->write, (uv_stream_t *)&client->tcp, &buffer, 1, on_written) != 0)
            return false;
        client->writing = size;
    }
    return true;
}

/* After each turn in which something happened to it. */
static void client_settle(struct client *client)
{
    const enum octo_resp_closing closing = octo_resp_closing(client->resp);

    if (closing == OCTO_RESP_CLOSING_MEMORY || closing == OCTO_RESP_CLOSING_SLOW) {
        octo_log(OCTO_SHIM_WARNING, "client-closed", "why=\"%s\"", octo_resp_closing_text(closing));
        client_close(client);
        return;
    }
    if (!client_write(client)) {
        client_close(client);
        return;
    }
    if (client_ask(client)) { /* who has read may ask for more */
        client_full(client);
        return;
    }
    const bool over = closing != OCTO_RESP_OPEN || (client->ended && !client->asking);
    if (over && client->writing == 0) {
        client_close(client);
        return;
    }
    if (over && client->parting == 0)
        client->parting = octo_clock();
    reading_adjust(client);
}

void octo_clients_turn(struct octo_clients *clients)
{
    while (clients->full != NULL) {
        struct client *client = clients->full;
        clients->full = client->next_full;
        client->full = false;
        client_settle(client);
    }
}

void octo_clients_tick(struct octo_clients *clients)
{
    const octo_time_ns now = octo_clock();
    const octo_time_ns idle = clients->options->idle_timeout_ms * OCTO_MS;
    struct client *next = NULL;

    for (struct client *client = clients->first; client != NULL; client = next) {
        next = client->next;
        const bool silent = idle != 0 && !client->asking && now - client->heard > idle;
        if (silent || (client->parting != 0 && now - client->parting > PART_NS))
            client_close(client);
    }
}

/* ---- Who connects ---------------------------------------------------------------------------- */

/* Tells why, as Redis does, and closes. */
static void refuse(struct octo_clients *clients, struct client *client)
{
    const uv_buf_t text = {.base = (char *)(uintptr_t)ACCEPTS_REFUSED,
                           .len = sizeof ACCEPTS_REFUSED - 1};

    clients->server.facts.connections_refused++;
    octo_log(OCTO_SHIM_WARNING, "client-refused", "why=\"there are %u connections\"",
             clients->count);
    (void)uv_try_write((uv_stream_t *)&client->tcp, &text, 1);
    uv_close((uv_handle_t *)&client->tcp, on_closed);
}

static bool client_open(struct octo_clients *clients, struct client *client)
{
    char peer[OCTO_END_BYTES];
    char local[OCTO_END_BYTES];

    if (clients->count >= clients->clients_max)
        return false;
    client->caller = octo_gateway_attach(clients->gateway, client);
    if (client->caller == 0)
        return false;
    octo_end_text(&client->tcp, true, peer);
    octo_end_text(&client->tcp, false, local);
    client->resp = octo_resp_open(&clients->server, peer, local);
    if (client->resp != NULL)
        return true;
    octo_gateway_detach(clients->gateway, client->caller, octo_clock());
    return false;
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct octo_clients *clients = listener->data;
    struct client *client = status == 0 ? calloc(1, sizeof *client) : NULL;

    if (client == NULL) {
        octo_log(OCTO_SHIM_WARNING, "client-not-accepted", "why=\"%s\"",
                 status == 0 ? "no memory" : uv_strerror(status));
        return;
    }
    client->clients = clients;
    const int error = uv_tcp_init(listener->loop, &client->tcp);
    octo_assert(error == 0);
    client->tcp.data = client;
    if (uv_accept(listener, (uv_stream_t *)&client->tcp) != 0) {
        uv_close((uv_handle_t *)&client->tcp, on_closed);
        return;
    }
    clients->server.facts.connections_total++;
    if (clients->stopping || !client_open(clients, client)) {
        refuse(clients, client);
        return;
    }
    (void)uv_tcp_nodelay(&client->tcp, 1);
    (void)uv_tcp_keepalive(&client->tcp, 1, KEEPALIVE_S); /* finds who is gone without a word */
    client->heard = octo_clock();
    client->next = clients->first;
    if (client->next != NULL)
        client->next->previous = client;
    clients->first = client;
    clients->count++;
    reading_adjust(client);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void server_make(struct octo_clients *clients, const struct octo_config *config)
{
    const char *password = clients->options->password;
    uint8_t salt[OCTO_RESP_SALT_BYTES];

    clients->server.memory = (struct octo_resp_memory){.context = clients, .resize = resize};
    clients->server.limits = (struct octo_resp_limits){
        .command_bytes_max = config->command_bytes_max,
        .output_bytes_max = clients->options->output_bytes_max,
    };
    clients->server.facts.clients_max = clients->clients_max;
    if (password == NULL)
        return;
    octo_key_random(salt, sizeof salt);
    octo_resp_server_password(&clients->server, salt, password, strlen(password));
}

struct octo_clients *octo_clients_open(uv_loop_t *loop, const struct octo_shim_options *options,
                                       const struct octo_config *config, uint32_t clients_max,
                                       struct octo_gateway *gateway,
                                       const struct octo_clients_host *host, char *why,
                                       size_t why_bytes)
{
    struct octo_clients *clients = calloc(1, sizeof *clients);
    uint8_t *result = malloc(config->result_bytes_max);

    if (clients == NULL || result == NULL) {
        (void)snprintf(why, why_bytes, "no memory for clients");
        free(clients);
        free(result);
        return NULL;
    }
    clients->options = options;
    clients->gateway = gateway;
    clients->host = *host;
    clients->clients_max = clients_max;
    clients->result = result;
    clients->result_bytes = config->result_bytes_max;
    clients->memory_max = octo_max_u64(options->memory_bytes, 4 * options->output_bytes_max);
    server_make(clients, config);
    clients->listener.data = clients;
    if (octo_listen(loop, &clients->listener, options->client_listen, on_connection, why,
                    why_bytes))
        return clients;
    octo_clients_close(clients);
    (void)uv_run(loop, UV_RUN_NOWAIT);
    octo_clients_free(clients);
    return NULL;
}

struct octo_resp_facts *octo_clients_facts(struct octo_clients *clients)
{
    return &clients->server.facts;
}

void octo_clients_stop(struct octo_clients *clients)
{
    clients->stopping = true;
    if (!uv_is_closing((uv_handle_t *)&clients->listener))
        uv_close((uv_handle_t *)&clients->listener, NULL);
}

bool octo_clients_quiet(const struct octo_clients *clients)
{
    for (const struct client *client = clients->first; client != NULL; client = client->next)
        if (client->asking || client->writing > 0)
            return false;
    return true;
}

void octo_clients_close(struct octo_clients *clients)
{
    octo_clients_stop(clients);
    while (clients->first != NULL)
        client_close(clients->first);
}

void octo_clients_free(struct octo_clients *clients)
{
    if (clients != NULL)
        free(clients->result);
    free(clients);
}
