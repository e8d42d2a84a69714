#include "server/clients/clients.h"
#include "server/process/state.h"

#define SWEEP_NS        OCTO_SECOND
#define LINGER_NS       (5 * OCTO_SECOND) /* A closing client has this long to read its replies. */
#define WRITE_BYTES_MAX (1u << 30)
#define TURN_WORK       (1u << 20) /* about 10 ms of commands that need no cluster */

static octo_connection connection_of(const struct octo_server *server,
                                     const struct redis_client *client)
{
    return octo_connection_of(OCTO_PORT_CLIENT, (uint32_t)(client - server->redis.slots));
}

static void mark_dirty(struct octo_server *server, struct redis_client *client)
{
    if (client->dirty)
        return;
    client->dirty = true;
    client->next_dirty = server->redis.dirty;
    server->redis.dirty = client;
}

static void sweep_schedule(struct octo_server *server)
{
    server->redis.sweep_at = octo_min_u64(server->redis.sweep_at, server->now + SWEEP_NS);
}

static void client_release(struct octo_server *server, struct redis_client *client)
{
    octo_assert(client->resp != NULL);
    octo_assert(server->redis.count > 0);
    server_wait_cancel(server, &client->wait);
    octo_gateway_detach(server->gateway, client->gateway_client, server->now);
    octo_resp_release(client->resp);
    client->resp = NULL;
    client->next_free = server->redis.free;
    server->redis.free = client;
    server->redis.count--;
}

static void client_close(struct octo_server *server, struct redis_client *client)
{
    server_command(server, OCTO_SERVER_CLOSE, connection_of(server, client));
    client_release(server, client);
}

/* ---- Requests -------------------------------------------------------------------------------- */

static enum octo_resp_outcome resp_outcome(enum octo_fate fate, enum octo_err reason)
{
    if (reason == OCTO_ERR_SUPERSEDED)
        return OCTO_RESP_SUPERSEDED;
    if (reason == OCTO_ERR_CLOCK_SKEW && fate != OCTO_FATE_UNKNOWN)
        return OCTO_RESP_CLOCK_SKEW;
    switch (fate) {
    case OCTO_FATE_DONE:
        return OCTO_RESP_DONE;
    case OCTO_FATE_FORGOTTEN:
        return OCTO_RESP_FORGOTTEN;
    case OCTO_GATEWAY_SESSION_GONE:
        return OCTO_RESP_SESSION_GONE;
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

/* Starts the client's next request. Returns false if there is none. */
static bool requests_begin(struct octo_server *server, struct redis_client *client)
{
    struct octo_resp_request request;
    struct octo_buffer result;
    bool any = false;

    while (!client->waiting && octo_resp_take(client->resp, &request)) {
        const bool stale = request.reads && request.stale;
        octo_assert(client->wait.client == NULL);
        any = true;
        if (server->lifecycle.stopping ||
            (stale && !server_read_stale(server, request.command, request.size, &result))) {
            octo_resp_answer(client->resp, OCTO_RESP_NOT_READY, NULL, 0);
        } else if (stale) {
            octo_resp_answer(client->resp, OCTO_RESP_DONE, result.bytes, result.size);
        } else if (client->abandoned && !request.reads) {
            octo_resp_answer(client->resp, OCTO_RESP_ABANDONED, NULL, 0);
        } else if (request.awaits) {
            client->waiting = true;
            client->position = request.position;
            if (client->ended)
                request.wait_ms = 0;
            server_wait_begin(server, &client->wait, client, client->gateway_client, &request);
        } else {
            client->waiting = true;
            client->position = request.position;
            octo_gateway_begin(server->gateway, client->gateway_client, server->now,
                               &(struct octo_gateway_request){.command = request.command,
                                                              .size = request.size,
                                                              .reads = request.reads,
                                                              .frees = request.frees,
                                                              .opens = request.opens,
                                                              .session = request.session,
                                                              .sequence = request.sequence});
        }
    }
    if (octo_resp_deferred(client->resp))
        server->redis.sweep_at = server->now;
    return any;
}

void server_redis_done(struct octo_server *server, struct redis_client *client, enum octo_fate fate,
                       const uint8_t *result, uint32_t size)
{
    const uint32_t position = client->position;
    const enum octo_resp_outcome outcome =
        resp_outcome(fate, octo_gateway_reason(server->gateway, client->gateway_client));

    octo_assert(client->resp != NULL);
    octo_assert(client->waiting);
    if (server_wait_parks(server, &client->wait, fate, result, size))
        return;
    client->waiting = false;
    client->heard = server->now;
    octo_resp_answer(client->resp, outcome, result, size);
    if ((fate == OCTO_FATE_NO_LEADER || fate == OCTO_FATE_UNKNOWN) && failover_stranded(server))
        octo_resp_dismiss(client->resp, true);
    (void)requests_begin(server, client);
    mark_dirty(server, client);
    if (octo_resp_halves(outcome) && client->waiting && client->position == position &&
        server->setup.halved != NULL)
        server->setup.halved(server->setup.kernel_context, connection_of(server, client), position);
}

void server_redis_identify(const struct octo_server *server, const struct redis_client *client,
                           struct octo_server_attempt *attempt)
{
    octo_assert(client->waiting);
    attempt->connection = connection_of(server, client);
    attempt->position = client->position;
}

/* ---- Replies and back-pressure --------------------------------------------------------------- */

static void replies_write(const struct octo_server *server, struct redis_client *client)
{
    const uint8_t *bytes;

    if (client->writing)
        return;
    const size_t size = octo_resp_output(client->resp, &bytes);
    if (size == 0)
        return;
    client->writing = true;
    server_write(server, connection_of(server, client), bytes,
                 (uint32_t)octo_min_u64(size, WRITE_BYTES_MAX));
}

static void reading_adjust(const struct octo_server *server, struct redis_client *client)
{
    const bool pause = client->linger_until != OCTO_NEVER || !octo_resp_reading(client->resp);

    if (client->ended || pause == client->paused)
        return;
    client->paused = pause;
    server_command(server, pause ? OCTO_SERVER_READ_PAUSE : OCTO_SERVER_READ_RESUME,
                   connection_of(server, client));
}

static bool is_served(const struct redis_client *client)
{
    return client->waiting || octo_resp_deferred(client->resp);
}

static void client_advance(struct octo_server *server, struct redis_client *client)
{
    const enum octo_resp_closing closing = octo_resp_closing(client->resp);

    if (closing == OCTO_RESP_CLOSING_MEMORY || closing == OCTO_RESP_CLOSING_SLOW) {
        server_log(server, OCTO_SHIM_WARNING, "client-closed", "why=\"%s\"",
                   octo_resp_closing_text(closing));
        client_close(server, client);
        return;
    }
    replies_write(server, client);
    if (requests_begin(server, client)) { /* Unread replies may have held a request back. */
        mark_dirty(server, client);
        return;
    }
    const bool over = closing != OCTO_RESP_OPEN || (client->ended && !is_served(client));
    if (over && !client->writing) {
        client_close(server, client);
        return;
    }
    if (over && client->linger_until == OCTO_NEVER) {
        client->linger_until = server->now + LINGER_NS;
        sweep_schedule(server);
    }
    reading_adjust(server, client);
}

static void client_sweep(struct octo_server *server, struct redis_client *client)
{
    struct server_redis *redis = &server->redis;
    const octo_time_ns idle = server->options.idle_timeout_ms * OCTO_MS;
    /* If the process has been paused, a reply from before that may still wait for this
     * iteration. */
    const bool silent = idle != 0 && !is_served(client) && !client->dirty &&
                        !octo_resp_subscribed(client->resp) && server->now - client->heard > idle;
    const bool anonymous = octo_resp_anonymous(client->resp);

    if (silent || server->now > client->linger_until ||
        (anonymous && server->now - client->opened > server->sizes.authentication_ns)) {
        client_close(server, client);
        return;
    }
    if (idle != 0 || client->linger_until != OCTO_NEVER || anonymous)
        sweep_schedule(server);
    if (!octo_resp_deferred(client->resp))
        return;
    if (redis->protocol.work < redis->protocol.limits.work_max) {
        redis->sweep_from = (uint32_t)(client - redis->slots) + 1;
        client->heard = server->now;
        octo_resp_resume(client->resp);
        (void)requests_begin(server, client);
        mark_dirty(server, client);
    } else {
        redis->sweep_at = server->now;
    }
}

static void sweep(struct octo_server *server)
{
    struct server_redis *redis = &server->redis;
    const struct failover_actions actions = failover_actions(server);
    const uint32_t from = redis->sweep_from;

    octo_assert(from <= redis->used);
    redis->sweep_at = OCTO_NEVER;
    for (uint32_t i = 0; i < redis->used; i++) {
        struct redis_client *client = &redis->slots[(from + i) % redis->used];
        if (client->resp == NULL)
            continue;
        if (actions.lost != NULL)
            octo_resp_announce(client->resp, actions.lost);
        if (actions.dismiss)
            octo_resp_dismiss(client->resp, false);
        if (actions.lost != NULL || actions.dismiss)
            mark_dirty(server, client);
        client_sweep(server, client);
    }
}

void server_redis_iteration(struct octo_server *server)
{
    struct server_redis *redis = &server->redis;

    octo_assert((redis->free == NULL) == (redis->count == redis->used));
    redis->protocol.work = 0;
    client_share_iteration(&redis->shares[false]);
    client_share_iteration(&redis->shares[true]);
    failover_observe(server);
    server_info_refresh(server);
    server_waits_iteration(server);
    if (server->now >= redis->sweep_at)
        sweep(server);
    redis->sweep_at = octo_min_u64(redis->sweep_at, failover_deadline(server));
    while (redis->dirty != NULL) {
        struct redis_client *client = redis->dirty;
        octo_assert(client->dirty);
        redis->dirty = client->next_dirty;
        client->dirty = false;
        if (client->resp != NULL)
            client_advance(server, client);
    }
}

bool server_redis_idle(const struct octo_server *server)
{
    for (uint32_t i = 0; i < server->redis.used; i++) {
        const struct redis_client *client = &server->redis.slots[i];
        if (client->resp != NULL && (is_served(client) || client->writing || client->dirty))
            return false;
    }
    return true;
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* Tells the client why, as Redis does, if the socket takes the text at once. */
static void turn_away(struct octo_server *server, const char *reply)
{
    const octo_connection spare = octo_connection_of(OCTO_PORT_CLIENT, server->setup.clients_max);

    server->redis.protocol.facts.connections_refused++;
    server_command(server, OCTO_SERVER_ADOPT, spare);
    server_write(server, spare, (const uint8_t *)reply, (uint32_t)strlen(reply));
    server_command(server, OCTO_SERVER_CLOSE, spare);
}

static void refuse(struct octo_server *server)
{
    server_log(server, OCTO_SHIM_WARNING, "client-refused", "why=\"there are %u connections\"",
               server->redis.count);
    turn_away(server, "-ERR max number of clients reached\r\n");
}

bool octo_server_needs_user(const struct octo_server *server)
{
    return !server->redis.protocol.password && !server->options.trust_local_users;
}

/* Without a password, the port is as private as the directory. */
static bool user_admit(struct octo_server *server, const struct octo_server_event *event)
{
    const enum octo_user user = event->accepted.user;

    if (!octo_server_needs_user(server) || user == OCTO_USER_OWN || user == OCTO_USER_ROOT)
        return true;
    server_log(server, OCTO_SHIM_WARNING, "client-denied",
               "address=%s why=\"%s\" do=\"Set password-file, or trust-local-users.\"",
               event->accepted.remote,
               user == OCTO_USER_OTHER
                   ? "the client belongs to another user"
                   : "sock_diag(7) does not name its user; a sandbox must allow AF_NETLINK");
    turn_away(server, "-DENIED this node has no password, and admits only clients that it knows "
                      "to be of its own user or root; set password-file or trust-local-users\r\n");
    return false;
}

static bool client_open(struct octo_server *server, const struct octo_server_event *event)
{
    struct server_redis *redis = &server->redis;

    if (server->lifecycle.stopping || redis->count == server->setup.clients_max)
        return false;
    if (redis->free == NULL) {
        octo_assert(redis->used < server->setup.clients_max);
        redis->free = &redis->slots[redis->used++];
        *redis->free = (struct redis_client){.resp = NULL};
    }
    struct redis_client *client = redis->free;
    octo_assert(client->resp == NULL);
    octo_assert(!client->wait.parked);
    const octo_gateway_client gateway_client = octo_gateway_attach(server->gateway, client);
    if (gateway_client == 0)
        return false;
    struct octo_resp *resp =
        octo_resp_open(&redis->protocol, event->accepted.remote, event->accepted.local);
    if (resp == NULL) {
        octo_gateway_detach(server->gateway, gateway_client, server->now);
        return false;
    }
    redis->free = client->next_free;
    redis->count++;
    *client = (struct redis_client){.resp = resp,
                                    .next_dirty = client->next_dirty,
                                    .gateway_client = gateway_client,
                                    .opened = server->now,
                                    .heard = server->now,
                                    .linger_until = OCTO_NEVER,
                                    .dirty = client->dirty};
    if (server->options.idle_timeout_ms != 0 || octo_resp_anonymous(resp))
        sweep_schedule(server);
    server_info_refresh(server);
    server_command(server, OCTO_SERVER_ADOPT, connection_of(server, client));
    server_stalls_examine(server, client);
    return true;
}

static void received(struct octo_server *server, struct redis_client *client,
                     const struct octo_server_event *event)
{
    if (event->received.size == 0) {
        client->ended = true;
        server_wait_shorten(server, &client->wait); /* Most likely, the client is gone. */
    } else {
        client->heard = server->now;
        client->established = true;
        octo_resp_receive(client->resp, event->received.bytes, event->received.size);
        (void)requests_begin(server, client);
    }
    mark_dirty(server, client);
}

void server_redis_event(struct octo_server *server, const struct octo_server_event *event)
{
    octo_assert(server->setup.redis);
    server->redis.protocol.facts.now = server->now;
    if (event->kind == OCTO_SERVER_ACCEPTED) {
        /* Health checks connect and close, so this is no refusal that needs a warning. */
        if (event->accepted.user == OCTO_USER_GONE && octo_server_needs_user(server))
            return;
        server->redis.protocol.facts.connections_total++;
        /* A Sentinel that knows no master closes the connection, so that any library asks the next
         * one. */
        if (octo_resp_is_sentinel(&server->redis.protocol, event->accepted.local) &&
            !failover_ready(server))
            return;
        if (user_admit(server, event) && !client_open(server, event))
            refuse(server);
        return;
    }
    const uint32_t index = server_connection_index(event->connection);
    octo_assert(index < server->redis.used);
    struct redis_client *client = &server->redis.slots[index];
    octo_assert(client->resp != NULL);
    if (event->kind == OCTO_SERVER_RECEIVED) {
        received(server, client, event);
    } else if (event->kind == OCTO_SERVER_WRITTEN) {
        octo_assert(client->writing);
        client->writing = false;
        client->heard = server->now;
        octo_resp_written(client->resp, event->written.size);
        client_advance(server, client);
    } else {
        octo_assert(event->kind == OCTO_SERVER_CLOSED);
        client_release(server, client);
    }
}

bool octo_server_admits(struct octo_server *server, octo_connection connection, octo_time_ns now)
{
    struct server_redis *redis = &server->redis;
    const uint32_t index = server_connection_index(connection);

    client_share_pause(&redis->shares[false], now);
    client_share_pause(&redis->shares[true], now);
    if (octo_connection_port(connection) != OCTO_PORT_CLIENT || index >= redis->used)
        return true;
    struct redis_client *client = &redis->slots[index];
    return client_share_admits(&redis->shares[client->established], &client->round, now);
}

bool octo_server_query_is_stale(const struct octo_server *server, const struct octo_buffer *result)
{
    return result->bytes == server->stale_result;
}

/* ---- Creation -------------------------------------------------------------------------------- */

/* All connections share one budget. One that needs more than is left gets disconnected. */
static void *buffer_resize(void *context, void *block, size_t old_size, size_t size)
{
    struct octo_server *server = context;
    const struct octo_heap *heap = &server->setup.allocator;
    const uint64_t total = server->redis.buffer_bytes - old_size + size;

    if (size > old_size && total > server->sizes.client_memory_bytes)
        return NULL;
    if (size == 0) {
        octo_deallocate(heap, block, old_size);
        server->redis.buffer_bytes = total;
        return NULL;
    }
    void *moved = heap->resize(heap->context, block, old_size, size);
    if (moved != NULL)
        server->redis.buffer_bytes = total;
    return moved;
}

static void passwords_set(struct octo_server *server, const struct octo_shim_options *options)
{
    struct octo_resp_server *protocol = &server->redis.protocol;
    uint8_t salt[OCTO_RESP_SALT_BYTES];

    /* Connections remember their password by its hash, so a reload keeps the salt. */
    memcpy(salt, protocol->password_salt, sizeof salt);
    if (!protocol->password && options->password != NULL)
        server_random(server, salt, sizeof salt);
    protocol->password = false;
    if (options->password == NULL)
        return;
    octo_resp_server_password(protocol, salt, options->password, strlen(options->password));
    if (options->second_password != NULL)
        octo_resp_server_second_password(protocol, options->second_password,
                                         strlen(options->second_password));
}

void server_redis_passwords(struct octo_server *server, const struct octo_shim_options *options)
{
    struct server_redis *redis = &server->redis;
    uint32_t revoked = 0;

    passwords_set(server, options);
    for (struct redis_client *client = redis->slots; client != redis->slots + redis->used;
         client++) {
        if (client->resp != NULL && octo_resp_revoke(client->resp)) {
            mark_dirty(server, client);
            revoked++;
        }
    }
    if (revoked != 0)
        server_log(server, OCTO_SHIM_INFO, "clients-revoked", "connections=%u", revoked);
}

bool server_redis_create(struct octo_server *server)
{
    struct server_redis *redis = &server->redis;

    redis->sweep_at = OCTO_NEVER;
    redis->protocol.memory = (struct octo_resp_memory){.context = server, .resize = buffer_resize};
    redis->protocol.limits =
        (struct octo_resp_limits){.command_bytes_max = server->sizes.client_command_bytes,
                                  .calls_max = server->sizes.pipeline_max,
                                  .waiting_bytes = server->sizes.client_input_bytes,
                                  .output_bytes_max = server->options.output_bytes_max};
    /* A simulation shrinks this together with the input. */
    redis->protocol.limits.work_max = server->sizes.client_input_bytes != 0
                                          ? 16ull * server->sizes.client_input_bytes
                                          : TURN_WORK;
    client_share_init(&redis->shares[false], server->kernel.config.election_timeout_ns / 20);
    client_share_init(&redis->shares[true], server->kernel.config.election_timeout_ns / 10);
    failover_init(&redis->failover);
    redis->protocol.complete_facts = server_info_complete;
    redis->protocol.cluster_id = server->options.cluster_id;
    redis->protocol.own.machine = !server_has_kv(server);
    redis->protocol.own.queries = server->machine->query != NULL;
    redis->protocol.own.command_bytes_max = server->options.request_bytes_max;
    passwords_set(server, &server->options);
    server_info_peers(server);
    redis->slots = octo_allocate_raw(&server->setup.allocator,
                                     server->setup.clients_max * sizeof *redis->slots);
    return redis->slots != NULL;
}

void octo_server_sentinel_port(struct octo_server *server, uint16_t port)
{
    server->redis.protocol.facts.sentinel_port = port;
}

void server_redis_free(struct octo_server *server)
{
    struct server_redis *redis = &server->redis;

    for (uint32_t i = 0; i < redis->used; i++) {
        if (redis->slots[i].resp != NULL)
            octo_resp_release(redis->slots[i].resp);
    }
    octo_assert(redis->buffer_bytes == 0);
    octo_deallocate(&server->setup.allocator, redis->slots,
                    server->setup.clients_max * sizeof *redis->slots);
}
