#include "shim/admin.h"
#include "shim/system/log.h"
#include "shim/transport/transport.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONNECTIONS_MAX 8u
#define BACKLOG         8

struct admin_connection {
    struct octo_admin *admin;
    struct admin_connection *next;
    uv_pipe_t pipe;
    uv_write_t write;
    bool waits; /* for a snapshot, another leader, or other members */
    uint32_t size;
    char request[OCTO_ADMIN_REQUEST_BYTES];
    uint8_t *answer;
};

struct octo_admin {
    struct octo_admin_host host;
    int directory;
    uv_pipe_t listener;
    struct admin_connection *first;
    uint32_t count;
};

void octo_admin_path(int directory, char path[OCTO_ADMIN_PATH_BYTES])
{
    (void)snprintf(path, OCTO_ADMIN_PATH_BYTES, "/proc/self/fd/%d/" OCTO_SHIM_SOCKET, directory);
}

/* ---- One connection -------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    struct admin_connection *connection = handle->data;

    free(connection->answer);
    free(connection);
}

static void connection_close(struct admin_connection *connection)
{
    struct octo_admin *admin = connection->admin;

    if (uv_is_closing((uv_handle_t *)&connection->pipe))
        return;
    for (struct admin_connection **at = &admin->first; *at != NULL; at = &(*at)->next) {
        if (*at != connection)
            continue;
        *at = connection->next;
        break;
    }
    admin->count--;
    if (connection->waits)
        admin->host.forget(admin->host.context, connection);
    uv_close((uv_handle_t *)&connection->pipe, on_closed);
}

static void on_written(uv_write_t *request, int status)
{
    (void)status;
    connection_close(request->data);
}

/* Writes the line and closes. */
static void send_line(struct admin_connection *connection, uint32_t size)
{
    connection->answer[size] = '\n';
    const uv_buf_t buffer = {.base = (char *)connection->answer, .len = size + 1};
    connection->write.data = connection;
    if (uv_write(&connection->write, (uv_stream_t *)&connection->pipe, &buffer, 1, on_written) != 0)
        connection_close(connection);
}

__attribute__((format(printf, 2, 3))) static void send_text(struct admin_connection *connection,
                                                            const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const int size =
        vsnprintf((char *)connection->answer, OCTO_ADMIN_ANSWER_BYTES, format, arguments);
    va_end(arguments);
    octo_assert(size > 0 && size < (int)OCTO_ADMIN_ANSWER_BYTES);
    send_line(connection, (uint32_t)size);
}

void octo_admin_snapshot(void *asker, octo_index index, const char *why)
{
    struct admin_connection *connection = asker;

    connection->waits = false;
    if (index > 0)
        send_text(connection, "{\"snapshot\":%llu}", (unsigned long long)index);
    else
        send_text(connection, "{\"error\":\"%s\"}", why);
}

void octo_admin_leader(void *asker, enum octo_err status, octo_node_id leader)
{
    struct admin_connection *connection = asker;

    connection->waits = false;
    if (status == OCTO_ERR_OK)
        send_text(connection, "{\"leader\":%u}", leader);
    else
        send_text(connection, "{\"leader\":%u,\"code\":%d,\"error\":\"%s\"}", leader, status,
                  octo_err_text(status));
}

void octo_admin_changed(void *asker, enum octo_err status, octo_node_id leader, uint64_t last)
{
    struct admin_connection *connection = asker;

    connection->waits = false;
    if (status == OCTO_ERR_OK)
        send_text(connection, "{\"last\":%llu}", (unsigned long long)last);
    else
        send_text(connection, "{\"leader\":%u,\"code\":%d,\"error\":\"%s\"}", leader, status,
                  octo_err_text(status));
}

void octo_admin_refuse(void *asker, enum octo_err status, const char *why)
{
    struct admin_connection *connection = asker;
    char text[OCTO_SHIM_WHY_BYTES];

    (void)snprintf(text, sizeof text, "%s", why);
    for (char *at = text; *at != '\0'; at++) { /* a path may be among them */
        if ((uint8_t)*at < ' ' || *at == '"' || *at == '\\')
            *at = '?';
    }
    connection->waits = false;
    send_text(connection, "{\"leader\":0,\"code\":%d,\"error\":\"%s\"}", status, text);
}

/* "KEY ADDRESS", or "KEY ADDRESS CLIENT-ADDRESS"; the words are ended where they stand. */
static bool node_parse(char *words, struct octo_shim_node *node)
{
    const char *key = strsep(&words, " ");
    const char *error;

    node->address = strsep(&words, " ");
    node->client_address = words;
    return octo_key_parse(OCTO_KEY_PUBLIC, key, strlen(key), node->public_key, &error);
}

/* "add" and a node, or "promote N", "demote N", "remove N". */
static bool change_parse(char *request, struct octo_admin_change *change)
{
    static const struct {
        const char *format;
        enum octo_members_change_kind kind;
    } changes[] = {{"promote %9u%c", OCTO_MEMBERS_PROMOTE},
                   {"demote %9u%c", OCTO_MEMBERS_DEMOTE},
                   {"remove %9u%c", OCTO_MEMBERS_REMOVE}};
    char rest;

    *change = (struct octo_admin_change){.kind = OCTO_MEMBERS_ADD};
    if (strncmp(request, "add ", 4) == 0)
        return node_parse(request + 4, &change->node);
    for (uint32_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        change->kind = changes[i].kind;
        if (sscanf(request, changes[i].format, &change->node.id, &rest) == 1)
            return true;
    }
    return false;
}

static void change(struct admin_connection *connection, const struct octo_admin_change *wanted)
{
    const struct octo_admin_host *host = &connection->admin->host;

    connection->waits = true;
    if (!host->change(host->context, connection, wanted))
        octo_admin_refuse(connection, OCTO_ERR_NOT_READY, "the node does not run, or stops");
}

/* "campaign", "transfer", or "transfer N". */
static bool lead_parse(const char *request, enum octo_event_kind *kind, octo_node_id *to)
{
    char rest;

    *to = 0;
    *kind = OCTO_EVENT_CAMPAIGN;
    if (strcmp(request, "campaign") == 0)
        return true;
    *kind = OCTO_EVENT_TRANSFER;
    return strcmp(request, "transfer") == 0 || sscanf(request, "transfer %9u%c", to, &rest) == 1;
}

static void lead(struct admin_connection *connection, enum octo_event_kind kind, octo_node_id to)
{
    const struct octo_admin_host *host = &connection->admin->host;

    connection->waits = true;
    if (host->lead(host->context, connection, kind, to))
        return;
    connection->waits = false;
    send_text(connection, "{\"error\":\"the node does not run, or stops\"}");
}

/* Answers a line, at once or when what it asks for has come about. */
static void answer(struct admin_connection *connection)
{
    const struct octo_admin_host *host = &connection->admin->host;
    struct octo_buffer out = {.capacity = OCTO_ADMIN_ANSWER_BYTES};
    struct octo_admin_change wanted;
    enum octo_event_kind event;
    octo_node_id to;

    connection->answer = malloc(OCTO_ADMIN_ANSWER_BYTES + 1);
    if (connection->answer == NULL) {
        connection_close(connection);
        return;
    }
    out.bytes = connection->answer;
    if (strcmp(connection->request, "status") == 0) {
        host->status(host->context, &out);
        send_line(connection, out.size);
    } else if (strcmp(connection->request, "stop") == 0) {
        send_text(connection, "{\"stopping\":true}");
        host->stop(host->context);
    } else if (strcmp(connection->request, "snapshot") == 0) {
        connection->waits = host->snapshot(host->context, connection);
        if (!connection->waits)
            send_text(connection, "{\"error\":\"too many ask for one, or the node stops\"}");
    } else if (lead_parse(connection->request, &event, &to)) {
        lead(connection, event, to);
    } else if (change_parse(connection->request, &wanted)) {
        change(connection, &wanted);
    } else {
        send_text(connection,
                  "{\"error\":\"requests are: status, snapshot, stop, transfer, campaign, add, "
                  "promote, demote, remove\"}");
    }
}

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct admin_connection *connection = handle->data;

    (void)suggested;
    *buffer = uv_buf_init(connection->request + connection->size,
                          OCTO_ADMIN_REQUEST_BYTES - 1 - connection->size);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct admin_connection *connection = stream->data;

    (void)buffer;
    if (size < 0 || connection->waits) { /* no room left for the line, or gone */
        connection_close(connection);
        return;
    }
    connection->size += (uint32_t)size;
    char *end = memchr(connection->request, '\n', connection->size);
    if (end == NULL)
        return;
    *end = 0;
    answer(connection);
    if (!connection->waits) /* else it is of interest whether somebody still does */
        (void)uv_read_stop(stream);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct octo_admin *admin = listener->data;
    struct admin_connection *connection = status == 0 ? calloc(1, sizeof *connection) : NULL;

    if (connection == NULL)
        return;
    connection->admin = admin;
    connection->next = admin->first;
    admin->first = connection;
    admin->count++;
    const int error = uv_pipe_init(listener->loop, &connection->pipe, 0);
    octo_assert(error == 0);
    connection->pipe.data = connection;
    if (uv_accept(listener, (uv_stream_t *)&connection->pipe) != 0 ||
        admin->count > CONNECTIONS_MAX ||
        uv_read_start((uv_stream_t *)&connection->pipe, on_room, on_read) != 0)
        connection_close(connection);
}

/* ---- Life ------------------------------------------------------------------------------------ */

/* Between bind and listen nobody can connect: the mode is right before anybody can. */
static int listen_in(struct octo_admin *admin)
{
    char path[OCTO_ADMIN_PATH_BYTES];

    octo_admin_path(admin->directory, path);
    (void)unlinkat(admin->directory, OCTO_SHIM_SOCKET, 0); /* the directory's lock is ours */
    int error = uv_pipe_bind(&admin->listener, path);
    if (error == 0 && fchmodat(admin->directory, OCTO_SHIM_SOCKET, 0600, 0) != 0)
        error = -errno;
    if (error == 0)
        error = uv_listen((uv_stream_t *)&admin->listener, BACKLOG, on_connection);
    return error;
}

struct octo_admin *octo_admin_open(uv_loop_t *loop, const char *directory,
                                   const struct octo_admin_host *host, char *why, size_t why_bytes)
{
    struct octo_admin *admin = calloc(1, sizeof *admin);

    if (admin == NULL) {
        (void)snprintf(why, why_bytes, "no memory for the control socket");
        return NULL;
    }
    admin->host = *host;
    admin->directory = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = admin->directory < 0 ? -errno : uv_pipe_init(loop, &admin->listener, 0);
    octo_assert(admin->directory < 0 || error == 0);
    admin->listener.data = admin;
    if (admin->directory >= 0)
        error = listen_in(admin);
    if (error == 0)
        return admin;
    (void)snprintf(why, why_bytes, "%s/" OCTO_SHIM_SOCKET ": %s", directory, uv_strerror(error));
    octo_admin_close(admin);
    (void)uv_run(loop, UV_RUN_NOWAIT);
    octo_admin_free(admin);
    return NULL;
}

void octo_admin_close(struct octo_admin *admin)
{
    if (admin->directory < 0)
        return;
    (void)unlinkat(admin->directory, OCTO_SHIM_SOCKET, 0);
    uv_close((uv_handle_t *)&admin->listener, NULL);
    while (admin->first != NULL)
        connection_close(admin->first);
}

void octo_admin_free(struct octo_admin *admin)
{
    if (admin != NULL && admin->directory >= 0)
        close(admin->directory);
    free(admin);
}
