/* The client half of the gateway, which sends one request per connection to the current leader.
 *
 * Each attempt has the same session and sequence number, so the cluster executes a command once,
 * however many attempts arrive. An unanswered attempt leaves the outcome indeterminate (`doubt`). A
 * later refusal does not resolve that. Only an answer does, which may also come from the session's
 * record. */
#include "server/gateway/state.h"

#define PAUSE_MIN_NS (5 * OCTO_MS)
#define PAUSE_MAX_NS (100 * OCTO_MS)
#define HOPS_MAX     2u /* hints followed without a pause; two nodes may name each other */

#define LATE_REFUSALS 2u /* A tick that is late reports only this many refusals early. */

static uint64_t id_of(const struct octo_gateway *gateway, const struct client *client)
{
    return (uint64_t)client->generation << 32 | (uint64_t)(client - gateway->clients);
}

/* Returns a free client, or 0. One that was used before keeps its generation. The first generation
 * is random, because the leader may still answer the requests of this node's previous process. */
static uint32_t client_take(struct octo_gateway *gateway, enum client_list list)
{
    const uint32_t touched = gateway->client_lists.touched;
    const uint32_t number = lists_take(&gateway->client_lists, list);

    if (number > touched)
        gateway->clients[number] = (struct client){
            .phase = PHASE_NONE, .generation = (uint32_t)octo_mix(gateway->options.seed)};
    return number;
}

/* The client holds the session of this request, so the gateway neither replaces nor closes it. */
static bool is_foreign(const struct client *client)
{
    return client->request.opens || client->request.session != 0;
}

static struct request_frame request_frame_of(const struct octo_gateway *gateway,
                                             const struct client *client, octo_time_ns now)
{
    const octo_time_ns left = client->deadline > now ? client->deadline - now : 0;
    struct request_frame request_frame = {.attempt = client->attempt,
                                          .id = id_of(gateway, client),
                                          .patience_ms = (uint32_t)(left / OCTO_MS) + 1};

    switch (client->phase) {
    case PHASE_NONE:
        octo_assert(false);
        break;
    case PHASE_OPENING:
        request_frame.kind = REQUEST_OPEN;
        request_frame.session = client->token;
        break;
    case PHASE_ASKING:
        request_frame.kind = client->request.reads ? REQUEST_READ : REQUEST_COMMAND;
        request_frame.frees = client->request.frees && !client->request.reads;
        request_frame.session = client->request.reads ? 0 : client->session;
        request_frame.sequence = client->request.reads ? 0 : client->sequence;
        request_frame.command = client->request.command;
        request_frame.size = client->request.size;
        break;
    case PHASE_CLOSING:
        request_frame.kind = REQUEST_CLOSE;
        request_frame.session = client->session;
        break;
    }
    if (client->request.session != 0) {
        request_frame.session = client->request.session;
        request_frame.sequence = client->request.sequence;
    }
    return request_frame;
}

/* ---- Attempts -------------------------------------------------------------------------------- */

static void pause(struct client *client, octo_time_ns now)
{
    octo_assert(client->pause >= PAUSE_MIN_NS);
    client->asked = false;
    client->hops = 0;
    client->again = now + client->pause;
    client->pause = octo_min_u64(2 * client->pause, PAUSE_MAX_NS);
}

static bool request_send(struct octo_gateway *gateway, octo_node_id to,
                         const struct request_frame *request_frame)
{
    octo_assert(request_frame->size <= gateway->frame_bytes - REQUEST_FRAME_HEADER_BYTES);
    request_frame_encode(request_frame, gateway->frame);
    if (request_frame->size > 0)
        memcpy(gateway->frame + REQUEST_FRAME_HEADER_BYTES, request_frame->command,
               request_frame->size);
    return gateway->host.send(gateway->host.context, to, gateway->frame,
                              REQUEST_FRAME_HEADER_BYTES + request_frame->size);
}

static void fail(struct octo_gateway *gateway, struct client *client, enum octo_fate fate);

static void unsent(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                   uint32_t size)
{
    pause(client, now);
    if (gateway->host.too_long != NULL && gateway->host.too_long(gateway->host.context, size))
        fail(gateway, client, OCTO_FATE_TOO_LARGE);
}

static void attempt(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                    octo_node_id to)
{
    octo_assert(lists_in(&gateway->client_lists, (uint32_t)(client - gateway->clients)) ==
                CLIENTS_BUSY);
    octo_assert(!client->asked);
    octo_assert(client->hops <= HOPS_MAX);
    /* The bytes of a command belong to its connection. */
    octo_assert(client->phase != PHASE_ASKING || client->connection != NULL);
    client->attempt++;
    const struct request_frame request_frame = request_frame_of(gateway, client, now);

    octo_assert((request_frame.session == 0) == (request_frame.kind == REQUEST_READ));
    octo_assert(request_frame.kind != REQUEST_COMMAND || request_frame.sequence != 0);
    octo_assert(request_frame.kind != REQUEST_COMMAND || client->admitted);
    /* After a stall, the client may have given up and sent the command elsewhere. */
    if (request_frame.kind == REQUEST_COMMAND && now >= client->deadline)
        to = 0;
    if (gateway->host.attempted != NULL && client->connection != NULL)
        gateway->host.attempted(
            gateway->host.context, client->connection,
            &(struct octo_gateway_attempt){request_frame.command, request_frame.size,
                                           request_frame.session, request_frame.sequence,
                                           client->request.frees, to});
    if (to == 0) {
        pause(client, now);
        return;
    }
    gateway->counts.attempts++;
    client->asked = true;
    client->node = to;
    client->again = now + gateway->options.attempt_ns;
    if (to == gateway->options.node_id)
        inbound_request(gateway, now, to, &request_frame); /* may refuse the request at once */
    else if (!request_send(gateway, to, &request_frame))
        unsent(gateway, now, client, request_frame.size);
}

/* An attempt ends without an answer. */
static void give_up(struct client *client)
{
    client->doubt = client->doubt || client->asked;
    client->asked = false;
}

/* A token is neither 0 nor the ID of a session, which has the highest bit set. */
static uint64_t token_make(struct octo_gateway *gateway, bool frees)
{
    const uint64_t random = octo_mix(gateway->options.seed + ++gateway->tokens) >> 3;

    return random << 2 | 2 | (frees ? 0 : TOKEN_NEEDS_SPACE);
}

static void phase_begin(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                        enum client_phase phase)
{
    client->phase = phase;
    client->generation++;
    client->attempt = 0;
    client->hops = 0;
    client->asked = false;
    client->doubt = false;
    client->pause = PAUSE_MIN_NS;
    if (phase == PHASE_OPENING)
        client->token = token_make(gateway, client->request.frees);
    if (phase == PHASE_ASKING && !client->request.reads)
        client->sequence++;
    if (phase != PHASE_CLOSING && !admission_enter(gateway, now, client))
        return;
    const bool here = phase == PHASE_ASKING && client->request.reads && gateway->options.reads_here;
    attempt(gateway, now, client, here ? gateway->options.node_id : gateway->leader);
}

/* Sends the waiting requests, as far as the windows allow. A session may have expired while its
 * client was being refused. It is replaced first, or the command would be sent twice. */
static void waiting_send(struct octo_gateway *gateway, octo_time_ns now)
{
    struct client *client;

    while ((client = admission_next(gateway, now)) != NULL) {
        if (client->session == 0 || client->request.reads || is_foreign(client) ||
            now - client->session_at <= gateway->options.session_timeout_ns ||
            gateway->options.session_timeout_ns == 0) {
            attempt(gateway, now, client, gateway->leader);
            continue;
        }
        client->session = 0;
        phase_begin(gateway, now, client, PHASE_OPENING);
    }
}

/* ---- Ends ------------------------------------------------------------------------------------ */

/* Drops the current phase's request from the local server side, because the command's bytes are
 * about to be freed. */
static void inbound_clear(struct octo_gateway *gateway, const struct client *client)
{
    const struct request_frame request_frame = request_frame_of(gateway, client, 0);

    inbound_forget(gateway, &request_frame);
}

static void client_free(struct octo_gateway *gateway, struct client *client)
{
    octo_assert(client->connection == NULL);
    octo_assert(!client->admitted);
    client->phase = PHASE_NONE;
    client->session = 0;
    lists_move(&gateway->client_lists, (uint32_t)(client - gateway->clients), LIST_FREE);
}

static void finish(struct octo_gateway *gateway, struct client *client, enum octo_fate fate,
                   const struct answer *answer)
{
    void *connection = client->connection;

    admission_leave(gateway, 0, client, ENDING_OTHER, 0);
    inbound_clear(gateway, client);
    if (connection == NULL) { /* detached: the request was only to close a session */
        client_free(gateway, client);
        return;
    }
    client->phase = PHASE_NONE;
    client->request.command = NULL;
    lists_move(&gateway->client_lists, (uint32_t)(client - gateway->clients), CLIENTS_QUIET);
    octo_assert(gateway->counts.busy > 0);
    gateway->counts.busy--;
    gateway->counts.fates_unknown += fate == OCTO_FATE_UNKNOWN;
    const bool told = fate == OCTO_FATE_DONE && answer != NULL;
    gateway->host.done(gateway->host.context, connection, fate, told ? answer->result : NULL,
                       told ? answer->size : 0);
}

/* Ends a request that has timed out, or that no retry can help. */
static void fail(struct octo_gateway *gateway, struct client *client, enum octo_fate fate)
{
    const bool writes = client->phase != PHASE_OPENING && !client->request.reads;

    give_up(client);
    finish(gateway, client, writes && client->doubt ? OCTO_FATE_UNKNOWN : fate, NULL);
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void answered(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                     const struct answer *answer)
{
    if (!client->request.reads && !is_foreign(client))
        client->session_at = now;
    if (client->phase != PHASE_OPENING) {
        admission_leave(gateway, now, client, ENDING_ANSWERED, answer->size);
        gateway->counts.sessions_closed += client->phase == PHASE_CLOSING;
        finish(gateway, client, OCTO_FATE_DONE, answer);
        return;
    }
    gateway->counts.sessions_opened++;
    if (client->request.opens) {
        uint8_t id[8];
        octo_put_u64(id, answer->session);
        finish(gateway, client, OCTO_FATE_DONE, &(struct answer){.result = id, .size = sizeof id});
        return;
    }
    octo_assert(client->session == 0);
    client->session = answer->session;
    client->sequence = 0;
    phase_begin(gateway, now, client, client->connection == NULL ? PHASE_CLOSING : PHASE_ASKING);
}

/* The session was closed or has expired. This attempt was not applied, so the command can be
 * retried in a new session, unless an earlier attempt may have been applied. */
static void session_gone(struct octo_gateway *gateway, octo_time_ns now, struct client *client)
{
    if (client->phase == PHASE_CLOSING) {
        finish(gateway, client, OCTO_FATE_DONE, NULL);
        return;
    }
    if (is_foreign(client)) {
        fail(gateway, client, OCTO_GATEWAY_SESSION_GONE);
        return;
    }
    inbound_clear(gateway, client);
    client->session = 0;
    if (client->doubt)
        finish(gateway, client, OCTO_FATE_UNKNOWN, NULL);
    else
        phase_begin(gateway, now, client, PHASE_OPENING);
}

/* Retries at once at the hinted node, or otherwise after a pause. */
static void again(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                  octo_node_id hint)
{
    if (hint == 0 || hint == client->node || client->hops == HOPS_MAX) {
        pause(client, now);
        return;
    }
    client->hops++;
    attempt(gateway, now, client, hint);
}

static void refused(struct octo_gateway *gateway, octo_time_ns now, struct client *client,
                    const struct answer *answer)
{
    client->asked = false;
    client->doubt = client->doubt || answer->doubt;
    if (answer->status == OCTO_ERR_SESSION_GONE) {
        session_gone(gateway, now, client);
    } else if (answer->status == OCTO_ERR_STALE && answer->doubt) {
        client->reason = OCTO_ERR_SUPERSEDED;
        finish(gateway, client, OCTO_FATE_UNKNOWN, NULL);
    } else if (answer->status == OCTO_ERR_STALE) {
        finish(gateway, client, OCTO_FATE_FORGOTTEN, NULL);
    } else if (answer->status == OCTO_ERR_CLOCK_SKEW) {
        client->reason = OCTO_ERR_CLOCK_SKEW;
        fail(gateway, client, OCTO_FATE_NOT_READY);
    } else if (answer->status == OCTO_ERR_SESSIONS_FULL) {
        fail(gateway, client, OCTO_FATE_SESSIONS_FULL);
    } else if (answer->status == OCTO_ERR_RANGE) {
        fail(gateway, client, OCTO_FATE_TOO_LARGE);
    } else if (answer->status == OCTO_ERR_NO_SPACE && !client->doubt) {
        fail(gateway, client, OCTO_FATE_NO_SPACE);
    } else { /* NOT_LEADER, NOT_READY, FULL: retry later, or at another node */
        client->refusal = answer->status == OCTO_ERR_FULL ? OCTO_FATE_BUSY : OCTO_FATE_NO_LEADER;
        again(gateway, now, client, answer->leader);
    }
}

/* Closes a session that a late attempt has opened, after its client got another one or gave up. It
 * cannot be kept for the next connection, because its history is unknown here. */
static void unused_close(struct octo_gateway *gateway, octo_time_ns now, octo_client_id session)
{
    const uint32_t number = client_take(gateway, CLIENTS_BUSY);
    struct client *client = &gateway->clients[number];

    if (number == 0)
        return; /* it will expire */
    octo_assert(client->phase == PHASE_NONE);
    octo_assert(!is_foreign(client));
    client->connection = NULL;
    client->session = session;
    client->deadline = now + gateway->options.timeout_ns;
    phase_begin(gateway, now, client, PHASE_CLOSING);
}

void gateway_clients_answer(struct octo_gateway *gateway, octo_time_ns now,
                            const struct answer *answer)
{
    const uint32_t number = (uint32_t)answer->id;
    const uint32_t list = lists_in(&gateway->client_lists, number);
    struct client *client = &gateway->clients[list == LIST_FREE ? 0 : number];

    if (list != CLIENTS_BUSY || client->generation != answer->id >> 32) { /* late */
        if (answer->session != 0 && answer->session != client->session)
            unused_close(gateway, now, answer->session);
        return;
    }
    if (answer->status == OCTO_ERR_OK && client->phase == PHASE_OPENING && answer->session == 0)
        gateway->counts.frames_refused++; /* no correct server side sends this */
    else if (answer->status == OCTO_ERR_OK && !answer->doubt)
        answered(gateway, now, client, answer); /* an answer to any attempt counts */
    else if (client->asked && client->attempt == answer->attempt)
        refused(gateway, now, client, answer);
    waiting_send(gateway, now);
}

/* ---- What happens ---------------------------------------------------------------------------- */

octo_gateway_client octo_gateway_attach(struct octo_gateway *gateway, void *connection)
{
    uint32_t number = gateway->client_lists.heads[CLIENTS_SPARE].last;

    octo_assert(connection != NULL);
    if (gateway->counts.clients == gateway->options.clients_max)
        return 0;
    if (number != 0) {
        lists_move(&gateway->client_lists, number, CLIENTS_QUIET);
        gateway->counts.sessions_reused++;
    } else {
        number = client_take(gateway, CLIENTS_QUIET);
    }
    if (number == 0)
        return 0; /* too many sessions wait to be closed */
    octo_assert(gateway->clients[number].connection == NULL);
    octo_assert(gateway->counts.clients < gateway->options.clients_max);
    gateway->clients[number].connection = connection;
    gateway->clients[number].served_at = OCTO_NEVER;
    gateway->counts.clients++;
    return number;
}

void octo_gateway_detach(struct octo_gateway *gateway, octo_gateway_client number, octo_time_ns now)
{
    struct client *client = &gateway->clients[number];
    const uint32_t list = lists_in(&gateway->client_lists, number);

    octo_assert(list != LIST_FREE);
    octo_assert(client->connection != NULL);
    octo_assert((list == CLIENTS_QUIET) == (client->phase == PHASE_NONE));
    octo_assert(gateway->counts.clients > 0);
    admission_leave(gateway, now, client, ENDING_ABANDONED, 0);
    client->connection = NULL;
    gateway->counts.clients--;
    gateway->counts.busy -= list != CLIENTS_QUIET;
    octo_assert(gateway->counts.busy <= gateway->counts.clients);
    if (is_foreign(client)) {
        if (client->phase != PHASE_NONE)
            inbound_clear(gateway, client);
        client->phase = PHASE_NONE;
        client->request = (struct octo_gateway_request){.command = NULL};
    }
    if (client->phase == PHASE_OPENING && list == CLIENTS_BUSY)
        return; /* the session is closed as soon as it is open */
    if (client->phase == PHASE_ASKING)
        inbound_clear(gateway, client);
    client->phase = PHASE_NONE;
    client->request.command = NULL;
    if (client->session == 0) {
        client_free(gateway, client);
        return;
    }
    client->again = now + gateway->options.session_idle_ns;
    lists_move(&gateway->client_lists, number, CLIENTS_SPARE);
}

void octo_gateway_begin(struct octo_gateway *gateway, octo_gateway_client number, octo_time_ns now,
                        const struct octo_gateway_request *request)
{
    struct client *client = &gateway->clients[number];

    octo_assert(lists_in(&gateway->client_lists, number) == CLIENTS_QUIET);
    octo_assert(client->phase == PHASE_NONE);
    octo_assert(!client->admitted);
    octo_assert(gateway->counts.busy < gateway->counts.clients);
    lists_move(&gateway->client_lists, number, CLIENTS_BUSY);
    gateway->counts.busy++;
    gateway->counts.requests++;
    client->request = *request;
    client->deadline = now + gateway->options.timeout_ns;
    client->refusal = OCTO_FATE_NO_LEADER;
    client->reason = OCTO_ERR_OK;
    if (request->size > gateway->options.command_bytes_max) {
        client->phase = PHASE_ASKING;
        finish(gateway, client, OCTO_FATE_TOO_LARGE, NULL);
        return;
    }
    if (is_foreign(client)) {
        octo_assert(!request->reads);
        phase_begin(gateway, now, client,
                    request->opens           ? PHASE_OPENING
                    : request->sequence != 0 ? PHASE_ASKING
                                             : PHASE_CLOSING);
        return;
    }
    phase_begin(gateway, now, client,
                request->reads || client->session != 0 ? PHASE_ASKING : PHASE_OPENING);
}

enum octo_err octo_gateway_reason(const struct octo_gateway *gateway, octo_gateway_client number)
{
    return gateway->clients[number].reason;
}

void gateway_clients_leader(struct octo_gateway *gateway, octo_time_ns now)
{
    uint32_t left = gateway->client_lists.heads[CLIENTS_BUSY].count;

    while (left-- > 0 && gateway->client_lists.heads[CLIENTS_BUSY].first != 0) {
        const uint32_t number = gateway->client_lists.heads[CLIENTS_BUSY].first;
        struct client *client = &gateway->clients[number];
        lists_move(&gateway->client_lists, number,
                   CLIENTS_BUSY); /* move it to the end, as visited */
        if (client->asked && client->node == gateway->leader)
            continue;
        give_up(client);
        client->hops = 0;
        client->pause = PAUSE_MIN_NS;
        attempt(gateway, now, client, gateway->leader);
    }
}

void gateway_clients_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node)
{
    for (uint32_t at = gateway->client_lists.heads[CLIENTS_BUSY].first; at != 0;
         at = gateway->client_lists.links[at].next) {
        struct client *client = &gateway->clients[at];
        if (!client->asked || client->node != node)
            continue;
        give_up(client);
        client->pause = PAUSE_MIN_NS;
        pause(client, now);
    }
}

static void spares_close(struct octo_gateway *gateway, octo_time_ns now)
{
    for (;;) { /* the list is ordered by expiry */
        const uint32_t number = gateway->client_lists.heads[CLIENTS_SPARE].first;
        struct client *client = &gateway->clients[number];
        if (number == 0 || client->again > now)
            break;
        octo_assert(client->connection == NULL);
        octo_assert(client->session != 0);
        octo_assert(!is_foreign(client));
        lists_move(&gateway->client_lists, number, CLIENTS_BUSY);
        client->deadline = now + gateway->options.timeout_ns;
        phase_begin(gateway, now, client, PHASE_CLOSING);
    }
}

/* A client that learns of its refusal may retry and be refused again, and that refusal waits for
 * the next tick. If this tick is late, the processor is the bottleneck, and refusals and retries
 * would use it up. Most refusals are then reported later, at the latest by their deadlines. */
static void refusals_tell(struct octo_gateway *gateway, octo_time_ns now)
{
    const bool late = now - gateway->ticked_at > OCTO_GATEWAY_TICK_NS / 2 * 3;
    uint32_t allowed = late ? LATE_REFUSALS : UINT32_MAX;

    gateway->ticked_at = now;
    admission_tick(gateway, now);
    uint32_t left = gateway->client_lists.heads[CLIENTS_REFUSED].count;
    while (left-- > 0 && gateway->client_lists.heads[CLIENTS_REFUSED].first != 0) {
        const uint32_t number = gateway->client_lists.heads[CLIENTS_REFUSED].first;
        struct client *client = &gateway->clients[number];
        if (client->deadline <= now) {
            finish(gateway, client, gateway->leader == 0 ? OCTO_FATE_NO_LEADER : OCTO_FATE_BUSY,
                   NULL);
        } else if (allowed > 0) {
            allowed--;
            finish(gateway, client, OCTO_FATE_BUSY, NULL);
        } else {
            lists_move(&gateway->client_lists, number, CLIENTS_REFUSED);
        }
    }
}

void gateway_clients_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    uint32_t left = gateway->client_lists.heads[CLIENTS_BUSY].count;

    while (left-- > 0 && gateway->client_lists.heads[CLIENTS_BUSY].first != 0) {
        const uint32_t number = gateway->client_lists.heads[CLIENTS_BUSY].first;
        struct client *client = &gateway->clients[number];
        lists_move(&gateway->client_lists, number, CLIENTS_BUSY);
        if (client->deadline <= now) {
            admission_leave(gateway, now, client, ENDING_TIMED_OUT, 0);
            fail(gateway, client, client->refusal);
        } else if (client->again <= now && !admission_queued(gateway, now, client)) {
            give_up(client);
            attempt(gateway, now, client, gateway->leader);
        }
    }
    waiting_send(gateway, now);
    refusals_tell(gateway, now);
    spares_close(gateway, now);
}
