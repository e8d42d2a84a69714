#include "server/base/text.h"
#include "server/process/state.h"

#include <stdio.h>

#define FORWARD_PREFIX "forward "

static octo_connection number_of(const struct octo_server *server,
                                 const struct admin_connection *connection)
{
    return octo_connection_of(OCTO_PORT_ADMIN, (uint32_t)(connection - server->admin.connections));
}

void admin_release(struct octo_server *server, struct admin_connection *connection)
{
    octo_assert(connection->state != ADMIN_FREE);
    octo_assert(server->admin.count > 0);
    if (connection->state == ADMIN_AWAITS_SNAPSHOT)
        admin_snapshots_cancel(&server->admin.snapshots, server->now, connection);
    octo_deallocate(&server->setup.allocator, connection->answer.bytes,
                    connection->answer.capacity);
    *connection = (struct admin_connection){.state = ADMIN_FREE};
    server->admin.count--;
}

static void connection_close(struct octo_server *server, struct admin_connection *connection)
{
    octo_assert(!connection->remote); /* A remote command has no socket. */
    server_command(server, OCTO_SERVER_CLOSE, number_of(server, connection));
    admin_release(server, connection);
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void answer_write(struct octo_server *server, struct admin_connection *connection)
{
    octo_assert(connection->state == ADMIN_WRITING);
    octo_assert(connection->written <= connection->answer.size);
    if (connection->written == connection->answer.size)
        connection_close(server, connection);
    else
        server_write(server, number_of(server, connection),
                     connection->answer.bytes + connection->written,
                     connection->answer.size - connection->written);
}

void admin_answer_send(struct octo_server *server, struct admin_connection *connection)
{
    /* A command is answered once. */
    octo_assert(connection->state != ADMIN_FREE);
    octo_assert(connection->state != ADMIN_WRITING);
    octo_assert(connection->answer.size > 0);
    if (connection->remote) {
        admin_forward_answer(server, connection);
        return;
    }
    octo_put(&connection->answer, "\n");
    connection->state = ADMIN_WRITING;
    answer_write(server, connection);
}

static void answer_error(struct octo_server *server, struct admin_connection *connection,
                         const char *why)
{
    octo_assert(connection->answer.size == 0);
    octo_put(&connection->answer, "{\"error\":\"%s\"}", why);
    admin_answer_send(server, connection);
}

void admin_put_refusal(struct octo_buffer *answer, enum octo_err status, octo_node_id leader,
                       const char *why)
{
    char text[OCTO_SHIM_WHY_BYTES];

    (void)snprintf(text, sizeof text, "%s", why);
    for (char *at = text; *at != '\0'; at++) { /* The text may contain a path. */
        if ((uint8_t)*at < ' ' || *at == '"' || *at == '\\')
            *at = '?';
    }
    octo_put(answer, "{\"leader\":%u,\"code\":%d,\"error\":\"%s\"}", leader, status, text);
}

void admin_refuse(struct octo_server *server, struct admin_connection *connection,
                  enum octo_err status, octo_node_id leader, const char *why)
{
    octo_assert(connection->answer.size == 0);
    admin_put_refusal(&connection->answer, status, leader, why);
    admin_answer_send(server, connection);
}

static void on_snapshot_take(void *server)
{
    struct octo_event event = {.kind = OCTO_EVENT_SNAPSHOT};

    server_kernel_step(server, &event);
}

static void on_snapshot_done(void *server, void *asker, octo_index index, const char *why)
{
    struct admin_connection *connection = asker;

    octo_assert(connection->state == ADMIN_AWAITS_SNAPSHOT);
    if (index == 0) {
        answer_error(server, connection, why);
        return;
    }
    octo_put(&connection->answer, "{\"snapshot\":%llu}", (unsigned long long)index);
    admin_answer_send(server, connection);
}

static void kernel_answer(struct octo_server *server, struct admin_connection *connection,
                          const struct octo_effect *effect)
{
    const bool lead = effect->kind == OCTO_EFFECT_LEAD;
    const enum octo_err status = lead ? effect->lead.status : effect->members.status;
    const octo_node_id leader = lead ? effect->lead.leader : effect->members.leader;
    struct octo_members members;

    octo_assert(connection->state == (lead ? ADMIN_AWAITS_LEADER : ADMIN_AWAITS_MEMBERS));
    if (status != OCTO_ERR_OK) {
        if (lead)
            admin_refuse(server, connection, status, leader, octo_err_text(status));
        else
            admin_change_refuse(server, connection, status, leader, effect->members.nodes);
        return;
    }
    octo_node_members(server->kernel.node, &members);
    if (lead)
        octo_put(&connection->answer, "{\"leader\":%u", leader);
    else
        octo_put(&connection->answer, "{\"last\":%llu", (unsigned long long)members.id_last);
    if (!lead && octo_admin_change_polls(&connection->change))
        octo_put(&connection->answer, ADMIN_LINKS_CHECKED);
    octo_put(&connection->answer, "}");
    admin_answer_send(server, connection);
}

static bool awaits_kernel(const struct admin_connection *connection)
{
    return connection->state == ADMIN_AWAITS_LEADER || connection->state == ADMIN_AWAITS_MEMBERS;
}

void server_admin_effect(struct octo_server *server, const struct octo_effect *effect)
{
    const uint64_t token =
        effect->kind == OCTO_EFFECT_LEAD ? effect->lead.id : effect->members.token;

    if (token == OCTO_SERVER_HAND_OVER)
        server_handed_over(server, effect->lead.status);
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        if (awaits_kernel(connection) && connection->token == token)
            kernel_answer(server, connection, effect);
    }
}

void server_admin_listening(struct octo_server *server, enum octo_err status, const char *why)
{
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        if (connection->state != ADMIN_AWAITS_PORT)
            continue;
        octo_assert(connection->change.kind == OCTO_MEMBERS_ADD);
        if (status == OCTO_ERR_OK)
            admin_change_begin(server, connection);
        else
            admin_refuse(server, connection, status, 0, why);
    }
}

/* A kernel that has halted answers nothing, and a former leader answers no membership change. The
 * outcome of such commands is indeterminate. */
void server_admin_iteration(struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;

    /* Each request for a snapshot belongs to a connection. */
    octo_assert(server->admin.snapshots.count <= server->admin.count);
    admin_readiness_iteration(server);
    admin_upgrade_iteration(server);
    if (server->admin.count == 0)
        return;
    admin_snapshots_iteration(&server->admin.snapshots, server->now, view);
    admin_forward_iteration(server);
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        const bool deposed =
            connection->state == ADMIN_AWAITS_MEMBERS && view->role != OCTO_ROLE_LEADER;
        if (deposed || (awaits_kernel(connection) && !server_kernel_runs(server)))
            admin_refuse(server, connection, OCTO_ERR_TIMED_OUT, view->leader,
                         octo_err_text(OCTO_ERR_TIMED_OUT));
    }
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* Parses "campaign", "transfer" and "transfer N". */
static bool lead_parse(const char *line, struct octo_event *event)
{
    const bool campaign = strcmp(line, "campaign") == 0;

    *event = (struct octo_event){.kind = campaign ? OCTO_EVENT_CAMPAIGN : OCTO_EVENT_TRANSFER};
    return campaign || strcmp(line, "transfer") == 0 ||
           octo_command_number(line, "transfer", &event->lead.to);
}

static void lead_begin(struct octo_server *server, struct admin_connection *connection,
                       struct octo_event *event)
{
    if (!server_kernel_runs(server) || server->lifecycle.stopping) {
        answer_error(server, connection, "the node is not running, or is stopping");
        return;
    }
    connection->state = ADMIN_AWAITS_LEADER;
    connection->token = ++server->admin.last_token;
    event->lead.id = connection->token;
    server_kernel_step(server, event);
}

static void snapshot_begin(struct octo_server *server, struct admin_connection *connection)
{
    if (!server->lifecycle.stopping &&
        admin_snapshots_begin(&server->admin.snapshots, server->now, connection))
        connection->state = ADMIN_AWAITS_SNAPSHOT;
    else
        answer_error(server, connection, "there are too many requests, or the node is stopping");
}

/* Executes the commands that only a leader can execute. Returns false if the line is not one of
 * them. */
static bool leader_command(struct octo_server *server, struct admin_connection *connection)
{
    struct octo_event event;

    if (lead_parse(connection->line, &event))
        lead_begin(server, connection, &event);
    else if (strcmp(connection->line, "upgrade") == 0)
        admin_upgrade_begin(server, connection);
    else if (admin_change_parse(connection))
        admin_change_begin(server, connection);
    else
        return false;
    return true;
}

static bool local_command(struct octo_server *server, struct admin_connection *connection)
{
    if (strcmp(connection->line, "status") == 0) {
        admin_status(server, &connection->answer);
        admin_answer_send(server, connection);
    } else if (strcmp(connection->line, "stop") == 0) {
        octo_put(&connection->answer, "{\"stopping\":true}");
        admin_answer_send(server, connection);
        server_stop(server, "asked by octoctl");
    } else if (strcmp(connection->line, "snapshot") == 0) {
        snapshot_begin(server, connection);
    } else {
        return admin_can_stop_begin(server, connection) || admin_dial_execute(server, connection);
    }
    return true;
}

bool admin_execute(struct octo_server *server, struct admin_connection *connection)
{
    const size_t prefix = sizeof FORWARD_PREFIX - 1;
    const bool forwards =
        !connection->remote && strncmp(connection->line, FORWARD_PREFIX, prefix) == 0;
    const bool local = !connection->remote && !forwards;
    struct octo_buffer *answer = &connection->answer;

    octo_assert(connection->state == ADMIN_READING);
    octo_assert(answer->bytes == NULL);
    answer->capacity = local && strcmp(connection->line, "status") == 0 ? OCTO_ADMIN_ANSWER_BYTES
                                                                        : ADMIN_SHORT_ANSWER_BYTES;
    answer->bytes = octo_allocate_raw(&server->setup.allocator, answer->capacity);
    if (answer->bytes == NULL)
        return false;
    if (forwards)
        memmove(connection->line, connection->line + prefix, sizeof connection->line - prefix);
    if ((forwards && admin_forward(server, connection)) ||
        (local && local_command(server, connection)) || leader_command(server, connection))
        return true;
    answer_error(server, connection,
                 "requests are: status, snapshot, stop, transfer, campaign, add, promote, demote, "
                 "remove, move, dial, upgrade, can-stop");
    return true;
}

/* ---- Connections ----------------------------------------------------------------------------- */

static void received(struct octo_server *server, struct admin_connection *connection,
                     const uint8_t *bytes, uint32_t size)
{
    const uint32_t space = (uint32_t)sizeof connection->line - 1 - connection->line_size;

    if (connection->state == ADMIN_WRITING)
        return;
    /* A client that hangs up, or sends more, cancels its pending command. */
    if (size == 0 || connection->state != ADMIN_READING) {
        connection_close(server, connection);
        return;
    }
    octo_assert(connection->line_size < sizeof connection->line - 1);
    const uint32_t taken = (uint32_t)octo_min_u64(size, space);
    memcpy(connection->line + connection->line_size, bytes, taken);
    connection->line_size += taken;
    char *end = memchr(connection->line, '\n', connection->line_size);
    if (end != NULL) {
        *end = '\0';
        if (!admin_execute(server, connection))
            connection_close(server, connection);
        /* The command is pending, or has been answered. */
        octo_assert(connection->state != ADMIN_READING);
    } else if (taken == space) {
        connection_close(server, connection);
    }
}

struct admin_connection *admin_open(struct octo_server *server)
{
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        struct admin_connection *connection = &server->admin.connections[i];
        if (connection->state != ADMIN_FREE)
            continue;
        octo_assert(server->admin.count < ADMIN_CONNECTIONS_MAX);
        octo_assert(connection->line_size == 0);
        octo_assert(connection->written == 0);
        octo_assert(!connection->remote);
        connection->state = ADMIN_READING;
        server->admin.count++;
        return connection;
    }
    octo_assert(server->admin.count == ADMIN_CONNECTIONS_MAX);
    return NULL;
}

static void accepted(struct octo_server *server)
{
    const struct admin_connection *connection = admin_open(server);

    if (connection != NULL)
        server_command(server, OCTO_SERVER_ADOPT, number_of(server, connection));
}

void server_admin_event(struct octo_server *server, const struct octo_server_event *event)
{
    if (event->kind == OCTO_SERVER_ACCEPTED) {
        accepted(server);
        return;
    }
    const uint32_t index = server_connection_index(event->connection);
    octo_assert(index < ADMIN_CONNECTIONS_MAX);
    struct admin_connection *connection = &server->admin.connections[index];
    octo_assert(connection->state != ADMIN_FREE);
    if (event->kind == OCTO_SERVER_RECEIVED) {
        received(server, connection, event->received.bytes, event->received.size);
    } else if (event->kind == OCTO_SERVER_WRITTEN) {
        connection->written += event->written.size;
        answer_write(server, connection);
    } else {
        octo_assert(event->kind == OCTO_SERVER_CLOSED);
        admin_release(server, connection);
    }
}

void server_admin_init(struct octo_server *server)
{
    server->admin.snapshots =
        (struct admin_snapshots){.gateway = server->gateway,
                                 .patience_ns = server_admin_timeout_ns(server),
                                 .context = server,
                                 .take = on_snapshot_take,
                                 .done = on_snapshot_done};
}

void server_admin_free(struct octo_server *server)
{
    for (uint32_t i = 0; i < ADMIN_CONNECTIONS_MAX; i++) {
        const struct octo_buffer *answer = &server->admin.connections[i].answer;
        octo_deallocate(&server->setup.allocator, answer->bytes, answer->capacity);
    }
}
