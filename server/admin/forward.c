/* Lets the leader execute a command that another node has received.
 *
 * A frame consists of its kind, a token of 8 bytes, and the text of the line or of the answer. */
#include "server/process/state.h"

#define REMOTE_MAX        (ADMIN_CONNECTIONS_MAX / 2) /* The other connections are for local commands. */
/* The leader may need this many election timeouts in addition to the time of a request. */
#define ELECTION_TIMEOUTS 4u

bool admin_frame_send(struct octo_server *server, octo_node_id to, enum server_frame kind,
                      uint64_t token, const void *text, size_t size)
{
    uint8_t frame[ADMIN_FRAME_HEADER_BYTES + ADMIN_SHORT_ANSWER_BYTES] = {(uint8_t)kind};

    octo_assert(size <= ADMIN_SHORT_ANSWER_BYTES);
    octo_put_u64(frame + 1, token);
    memcpy(frame + ADMIN_FRAME_HEADER_BYTES, text, size);
    return octo_server_send(server, server->now, to, OCTO_LANE_REQUEST, frame,
                            ADMIN_FRAME_HEADER_BYTES + (uint32_t)size) == OCTO_ERR_OK;
}

/* ---- The node that was asked ----------------------------------------------------------------- */

bool admin_forward(struct octo_server *server, struct admin_connection *connection)
{
    const octo_node_id leader = server->kernel.view.leader;

    octo_assert(!connection->remote); /* A command is forwarded at most once. */
    if (!server_kernel_runs(server) || server->lifecycle.stopping ||
        !server_peers_current(server, leader))
        return false;
    connection->token = ++server->admin.last_token;
    if (!admin_frame_send(server, leader, SERVER_FRAME_COMMAND, connection->token, connection->line,
                          strlen(connection->line)))
        return false;
    connection->state = ADMIN_AWAITS_FORWARD;
    connection->peer = leader;
    connection->deadline = server->now + server_admin_timeout_ns(server) +
                           ELECTION_TIMEOUTS * server->kernel.config.election_timeout_ns;
    return true;
}

static void answer_take(struct octo_server *server, octo_node_id from, uint64_t token,
                        const uint8_t *text, uint32_t size)
{
    if (admin_links_answered(server, from, token))
        return;
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        if (connection->state == ADMIN_AWAITS_POLL &&
            connection->token == admin_links_poll_of(token)) {
            admin_can_stop_answered(server, connection, from, text, size);
            return;
        }
        if (connection->state != ADMIN_AWAITS_FORWARD || connection->peer != from ||
            connection->token != token || size + 2 > connection->answer.capacity)
            continue;
        octo_assert(connection->answer.size == 0);
        memcpy(connection->answer.bytes, text, size);
        connection->answer.size = size;
        admin_answer_send(server, connection);
    }
}

/* The leader may have executed the command. */
static void give_up(struct octo_server *server, struct admin_connection *connection)
{
    admin_refuse(server, connection, OCTO_ERR_TIMED_OUT, server->kernel.view.leader,
                 octo_err_text(OCTO_ERR_TIMED_OUT));
}

/* A poll must not hold up a shutdown. */
static octo_time_ns deadline_of(const struct octo_server *server,
                                const struct admin_connection *connection)
{
    return connection->state == ADMIN_AWAITS_POLL && server->lifecycle.stopping
               ? server->now
               : connection->deadline;
}

void admin_forward_iteration(struct octo_server *server)
{
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        if (connection->state == ADMIN_AWAITS_FORWARD && server->now >= connection->deadline)
            give_up(server, connection);
        else if (connection->state == ADMIN_AWAITS_POLL &&
                 server->now >= deadline_of(server, connection))
            admin_can_stop_round(server, connection);
    }
}

octo_time_ns server_admin_forward_deadline(const struct octo_server *server)
{
    octo_time_ns due = OCTO_NEVER;

    for (uint32_t i = 0; server->admin.count > 0 && i < ADMIN_CONNECTIONS_MAX; i++) {
        const enum admin_state state = server->admin.connections[i].state;
        if (state == ADMIN_AWAITS_FORWARD || state == ADMIN_AWAITS_POLL)
            due = octo_min_u64(due, deadline_of(server, &server->admin.connections[i]));
    }
    return due;
}

void server_admin_lost(struct octo_server *server, octo_node_id node)
{
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        if (connection->state == ADMIN_FREE || connection->peer != node)
            continue;
        if (connection->remote) /* The peer may restart and use the token again. */
            admin_release(server, connection);
        else if (connection->state == ADMIN_AWAITS_FORWARD)
            give_up(server, connection);
    }
}

/* ---- The leader ------------------------------------------------------------------------------ */

void admin_forward_answer(struct octo_server *server, struct admin_connection *connection)
{
    /* If the answer is lost, the peer gives up at its deadline. */
    (void)admin_frame_send(server, connection->peer, SERVER_FRAME_ANSWER, connection->remote_token,
                           connection->answer.bytes, connection->answer.size);
    admin_release(server, connection);
}

static struct admin_connection *remote_open(struct octo_server *server)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++)
        count += server->admin.connections[i].remote ? 1 : 0;
    octo_assert(count <= REMOTE_MAX);
    return count < REMOTE_MAX ? admin_open(server) : NULL;
}

static void command_take(struct octo_server *server, octo_node_id from, uint64_t token,
                         const uint8_t *line, uint32_t size)
{
    if (admin_can_stop_asked(server, from, token, line, size))
        return;
    struct admin_connection *connection =
        size < OCTO_ADMIN_REQUEST_BYTES ? remote_open(server) : NULL;

    if (connection != NULL) {
        connection->remote = true;
        connection->peer = from;
        connection->remote_token = token;
        memcpy(connection->line, line, size);
        octo_assert(connection->line[size] == '\0'); /* A free connection is all zeros. */
        if (admin_execute(server, connection))
            return;
        admin_release(server, connection);
    }
    uint8_t text[128];
    struct octo_buffer answer = {.bytes = text, .capacity = sizeof text};
    admin_put_refusal(&answer, OCTO_ERR_FULL, 0, "the leader is busy with other commands");
    (void)admin_frame_send(server, from, SERVER_FRAME_ANSWER, token, answer.bytes, answer.size);
}

void server_admin_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                        uint32_t size)
{
    if (size <= ADMIN_FRAME_HEADER_BYTES)
        return;
    (bytes[0] == SERVER_FRAME_COMMAND ? command_take : answer_take)(
        server, from, octo_get_u64(bytes + 1), bytes + ADMIN_FRAME_HEADER_BYTES,
        size - ADMIN_FRAME_HEADER_BYTES);
}
