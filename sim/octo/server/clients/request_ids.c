/* Clients that hold a session, and send an operation again until they know its outcome.
 *
 * To the oracles, all attempts of an operation are one command. It takes effect at most once, and
 * its result is that of the log entry. A refusal is final only if no attempt was left in doubt.
 */
#include "sim/octo/server/clients/remote.h"

#include <stdio.h>
#include <stdlib.h>

#define ID_BYTES     40u
#define TEXT_BYTES   96u
#define ATTEMPTS_MAX 4u
#define TROUBLE_PPM  250000u

struct request_ids {
    struct timer impatience;
    uint32_t number;
    char id[ID_BYTES];      /* This is empty while the client has no session. */
    octo_client_id session; /* This is 0 if the ID is from before a restore. */
    uint64_t sequence;
    bool opening, closing, closed;

    /* These describe the latest operation that had a request ID. */
    struct sent sent;
    bool pending;     /* The operation has no final outcome yet. */
    bool doubt;       /* An earlier attempt may have taken effect. */
    bool loses_reply; /* The client will not get the result of this attempt. */
    bool must_fail;   /* The session was closed before the first attempt. */
};

static struct request_ids *ids_of(const struct octo_world *world, uint32_t number)
{
    return &server_clients_of(world)->request_ids[number];
}

bool once_repeats(const struct octo_world *world, uint32_t number)
{
    const struct request_ids *ids = ids_of(world, number);
    const struct client *client = &world->clients->clients[number];

    return ids->pending && ids->sent.operation == client->operation &&
           (client->state == CLIENT_WAITING || client->state == CLIENT_PAUSING);
}

/* ---- Sessions -------------------------------------------------------------------------------- */

static void session_ask(struct octo_world *world, struct redis_connection *connection,
                        const struct request_ids *ids, bool opens)
{
    char text[TEXT_BYTES];

    (void)snprintf(text, sizeof text, "SESSION%s%s", opens ? "" : " CLOSE ", opens ? "" : ids->id);
    remote_say(world, connection, text, NULL);
    struct expected *expected = redis_expect(world, connection, opens ? "" : "+OK\r\n");
    expected->kind = EXPECT_COMMAND;
    expected->bulk = true;
    expected->sent = (struct sent){
        .remote = opens ? REMOTE_OPEN : REMOTE_CLOSE,
        .client = ids->number,
        .operation = world->clients->clients[ids->number].operation,
        .machine = connection->machine,
        .at = world->now,
        .committed = octo_oracles_committed(replicas_of(world)->oracles),
        .session = ids->session,
    };
}

/* The sessions next to the client's belong to others, such as the servers' own connections. */
static void session_mistype(struct octo_world *world, struct redis_connection *connection,
                            const struct request_ids *ids, uint64_t bits)
{
    char text[TEXT_BYTES];

    (void)snprintf(text, sizeof text, "ONCE %llu%s 1000000 %s",
                   (unsigned long long)(ids->session - OCTO_CLIENT_OPENED + 1 + bits % 8),
                   strchr(ids->id, '-'),
                   cluster_speaks_redis(world) ? "SET key0 no" : "PROPOSE no");
    remote_say(world, connection, text, NULL);
    (void)redis_expect(world, connection, "-SESSIONGONE ");
}

static void session_opened(struct octo_world *world, const struct sent *sent, const uint8_t *id,
                           uint32_t size)
{
    struct request_ids *ids = ids_of(world, sent->client);

    if (size >= ID_BYTES || size == 0 || memchr(id, '-', size) == NULL) {
        BREACH(machine_of(world, sent->machine), OUTCOME,
               SAY_NODE " returns a malformed session ID", sent->machine);
        return;
    }
    memcpy(ids->id, id, size);
    ids->id[size] = '\0';
    ids->session = OCTO_CLIENT_OPENED + strtoull(ids->id, NULL, 10);
    ids->sequence = 0;
    ids->closing = ids->closed = false;
}

void once_closes(struct octo_world *world, octo_node_id machine, octo_client_id session)
{
    for (uint32_t number = 0; number < world->clients->count; number++) {
        const struct request_ids *ids = ids_of(world, number);
        if (ids->session == session && ids->id[0] != '\0' && !ids->closing)
            BREACH(machine_of(world, machine), OUTCOME,
                   SAY_NODE " is asked to close the session that c%u holds", machine, number);
    }
}

/* ---- Attempts -------------------------------------------------------------------------------- */

static void attempt_write(struct octo_world *world, struct redis_connection *connection,
                          struct request_ids *ids, const struct octo_buffer *command)
{
    struct octo_key key = client_key(world, ids->number, OCTO_DECIDE_CLIENT_CONNECTION);
    char prefix[TEXT_BYTES];
    uint64_t bits;

    ids->sent.machine = connection->machine;
    ids->sent.at = world->now;
    ids->sent.committed = octo_oracles_committed(replicas_of(world)->oracles);
    ids->sent.attempt++;
    server_clients_of(world)->clients[ids->number].commands = 1;
    (void)snprintf(prefix, sizeof prefix, "ONCE %s %llu", ids->id,
                   (unsigned long long)ids->sequence);
    remote_send(world, connection, prefix, command, &ids->sent);

    key.detail = CONNECTION_REPEAT;
    key.attempt = ids->sent.attempt;
    ids->loses_reply = false;
    if (ids->sent.attempt == ATTEMPTS_MAX || world_healed(world) ||
        !world_chance(world, &key, TROUBLE_PPM, false, &bits))
        return;
    bits = octo_mix(bits);
    ids->loses_reply = bits % 2 == 0;
    const octo_time_ns patience = replicas_of(world)->config.election_timeout_ns >> (bits / 2 % 8);
    if (!ids->loses_reply)
        timer_set(world, &ids->impatience, world->now + patience);
}

static void request_begin(struct octo_world *world, const struct redis_connection *connection,
                          struct request_ids *ids, const struct octo_buffer *command)
{
    const bool frees =
        cluster_speaks_redis(world) &&
        octo_kv_calls_only(command->bytes, command->size, OCTO_KV_READ | OCTO_KV_FREES) &&
        !octo_kv_calls_only(command->bytes, command->size, OCTO_KV_READ);

    ids->sent = outcome_sent(world, ids->number,
                             &(struct octo_outcome_command){.node = connection->machine,
                                                            .frees = frees,
                                                            .bytes = command->bytes,
                                                            .size = command->size});
    ids->sent.remote = REMOTE_ONCE;
    ids->sent.session = ids->session;
    ids->sent.sequence = ids->sequence;
    ids->pending = true;
    ids->doubt = false;
    ids->must_fail = ids->closed;
}

bool once_write(struct octo_world *world, struct redis_connection *connection, uint32_t number,
                const struct octo_buffer *command)
{
    struct request_ids *ids = ids_of(world, number);
    uint64_t bits;

    if (once_repeats(world, number)) {
        attempt_write(world, connection, ids, command);
        return true;
    }
    /* These sessions outlive their connections, and must not fill a small table. */
    if (number >= replicas_of(world)->config.sessions_max / 4 ||
        !client_decides(world, number, CONNECTION_ONCE, server_clients_of(world)->once_ppm, &bits))
        return false;
    if (ids->id[0] == '\0') {
        if (!ids->opening)
            session_ask(world, connection, ids, true);
        ids->opening = true;
        return false;
    }
    if (ids->session != 0 && bits % 32 == 0)
        session_mistype(world, connection, ids, bits / 32);
    if (ids->session != 0 && bits % 64 == 1) {
        ids->closing = true; /* The client goes on with the session, until that is refused. */
        session_ask(world, connection, ids, false);
    }
    ids->sequence += bits % 16 == 2 ? 1 + (bits >> 32) : 1;
    request_begin(world, connection, ids, command);
    attempt_write(world, connection, ids, command);
    return true;
}

static void repeat(struct octo_world *world, struct request_ids *ids)
{
    struct server_client *state = &server_clients_of(world)->clients[ids->number];

    ids->doubt = true;
    state->commands = 0;
    redis_retire(world, state->connection);
    client_postpone(world, ids->number);
}

/* The first attempt goes on, so two servers may carry the same request at once. */
static void on_impatience(struct octo_world *world, void *context)
{
    struct request_ids *ids = context;

    if (once_repeats(world, ids->number) &&
        server_clients_of(world)->clients[ids->number].commands == 1)
        repeat(world, ids);
}

/* ---- Outcomes -------------------------------------------------------------------------------- */

static bool attempt_told(struct octo_world *world, struct request_ids *ids, const struct sent *sent,
                         enum octo_fate *outcome)
{
    const bool executed = *outcome == OCTO_FATE_DONE || *outcome == OCTO_FATE_FORGOTTEN;
    const bool unknown =
        !sent->session_gone && (*outcome == OCTO_FATE_NONE || *outcome == OCTO_FATE_UNKNOWN);
    const bool transient = *outcome == OCTO_FATE_NO_LEADER || *outcome == OCTO_FATE_NOT_READY ||
                           *outcome == OCTO_FATE_BUSY;

    timer_set(world, &ids->impatience, OCTO_NEVER);
    if (executed && ids->must_fail)
        BREACH(machine_of(world, sent->machine), OUTCOME,
               SAY_NODE " executes operation " SAY_OPERATION " in a session that was closed",
               sent->machine, sent->operation);
    if (executed && ids->loses_reply)
        availability_answered(world, ids->number);
    if (executed ? ids->loses_reply
                 : (unknown || (transient && ids->doubt)) && sent->attempt < ATTEMPTS_MAX) {
        repeat(world, ids);
        return false;
    }
    ids->pending = false;
    if (sent->session_gone) {
        ids->id[0] = '\0';
        *outcome = OCTO_FATE_SESSIONS_FULL; /* This is the refusal that is most like it. */
    }
    if (!executed && ids->doubt) {
        if (!unknown && !transient)
            availability_answered(world, ids->number);
        *outcome = OCTO_FATE_NONE;
    }
    return true;
}

bool once_told(struct octo_world *world, const struct sent *sent, enum octo_fate *outcome,
               const uint8_t *result, uint32_t size)
{
    struct request_ids *ids = ids_of(world, sent->client);

    if (sent->session_gone && sent->session != 0 && (sent->refusals & REFUSED_SESSION_GONE) == 0)
        BREACH(machine_of(world, sent->machine), OUTCOME,
               SAY_NODE " refuses the session of operation " SAY_OPERATION ", and no kernel has",
               sent->machine, sent->operation);
    if (sent->remote == REMOTE_OPEN) {
        ids->opening = false;
        if (*outcome == OCTO_FATE_DONE)
            session_opened(world, sent, result, size);
    } else if (sent->remote == REMOTE_CLOSE) {
        ids->closed = ids->closed || (*outcome == OCTO_FATE_DONE && sent->session == ids->session);
    } else if (once_repeats(world, ids->number) && sent->number == ids->sent.number &&
               sent->attempt == ids->sent.attempt &&
               server_clients_of(world)->clients[ids->number].commands == 1) {
        return attempt_told(world, ids, sent, outcome);
    }
    return false; /* The client no longer waits for this attempt. */
}

/* ---- Creation -------------------------------------------------------------------------------- */

void once_restart(struct octo_world *world)
{
    for (uint32_t number = 0; number < world->clients->count; number++) {
        struct request_ids *ids = ids_of(world, number);
        if (once_repeats(world, number))
            client_refused(world, number, OCTO_FATE_NONE);
        ids->pending = false;
        ids->session = 0;
    }
}

void once_create(struct octo_world *world)
{
    struct server_clients *clients = server_clients_of(world);

    clients->request_ids =
        pool_take(&clients->pool, world->clients->count * sizeof *clients->request_ids);
    for (uint32_t number = 0; number < world->clients->count; number++) {
        struct request_ids *ids = ids_of(world, number);
        *ids = (struct request_ids){.number = number};
        timer_init(&ids->impatience, on_impatience, ids, 0x1000u + number);
    }
}
