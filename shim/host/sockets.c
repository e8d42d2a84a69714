#include "server/clients/clients.h"
#include "shim/control/socket.h"
#include "shim/host/host.h"
#include "shim/system/clock.h"
#include "shim/system/log.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define CLIENT_READ_BYTES 65536u
#define KEEPALIVE_S       300u /* This finds clients that vanished without closing. */
#define PEER_UNSENT_BYTES 131072
#define ADMIN_BACKLOG     8
#define WRITES_MAX        64u /* After this many writes in a row, a socket waits for the loop. */

struct octo_socket {
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    };
    enum octo_port port;
    octo_connection connection; /* This is 0 before ADOPT, and after the socket is closed. */
    struct octo_tls *tls;       /* This is NULL for a plain connection. */
    bool tls_writing;           /* The server waits for the session's output to drain. */
    uv_write_t write;
    uv_connect_t connect;
    uint32_t write_bytes;
    uint32_t writes; /* This counts the writes since the loop last called back. */
    int error;       /* This is why a connect failed at once. */
    /* This is WRITTEN or CLOSED while the socket is in the list of completions, and else 0. */
    enum octo_server_event_kind completion;
    struct octo_socket *next;
};

static struct octo_host *host_of(const struct octo_socket *socket)
{
    return socket->handle.loop->data;
}

/* ---- Lifetime -------------------------------------------------------------------------------- */

static struct octo_socket *socket_create(struct octo_host *host, enum octo_port port)
{
    struct octo_socket *socket = calloc(1, sizeof *socket);

    if (socket == NULL)
        return NULL;
    const int error = port == OCTO_PORT_ADMIN ? uv_pipe_init(&host->loop, &socket->pipe, 0)
                                              : uv_tcp_init(&host->loop, &socket->tcp);
    octo_assert(error == 0);
    socket->port = port;
    socket->handle.data = socket;
    return socket;
}

static void on_closed(uv_handle_t *handle)
{
    struct octo_socket *socket = handle->data;

    octo_tls_free(socket->tls);
    free(socket);
}

static void socket_close(struct octo_socket *socket)
{
    if (socket->connection != 0)
        host_of(socket)->sockets.table[socket->connection] = NULL;
    socket->connection = 0;
    if (socket->tls != NULL)
        octo_tls_end(socket->tls);
    uv_close(&socket->handle, on_closed); /* This also cancels a connect or a write. */
}

static bool table_cover(struct octo_sockets *sockets, octo_connection connection)
{
    if (connection < sockets->table_count)
        return true;
    const uint32_t count = 2 * connection + 64;
    struct octo_socket **table = realloc(sockets->table, count * sizeof(struct octo_socket *));
    if (table == NULL)
        return false;
    memset(table + sockets->table_count, 0,
           (count - sockets->table_count) * sizeof(struct octo_socket *));
    sockets->table = table;
    sockets->table_count = count;
    return true;
}

static void socket_number(struct octo_sockets *sockets, struct octo_socket *socket,
                          octo_connection connection)
{
    const bool covered = table_cover(sockets, connection);

    /* A process that cannot get these few bytes ends. The node recovers as after a crash. */
    octo_assert(covered);
    octo_assert(socket != NULL);
    octo_assert(sockets->table[connection] == NULL);
    sockets->table[connection] = socket;
    socket->connection = connection;
}

/* ---- Events ---------------------------------------------------------------------------------- */

/* Steps the server from a callback of the loop. */
static void socket_step(struct octo_socket *socket, struct octo_server_event event)
{
    event.connection = socket->connection;
    socket->writes = 0;
    if (event.connection == 0)
        return;
    if (event.kind == OCTO_SERVER_CLOSED)
        socket_close(socket);
    (void)octo_host_step(host_of(socket), &event);
}

static void socket_broken(struct octo_socket *socket, int error)
{
    socket_step(socket, (struct octo_server_event){.kind = OCTO_SERVER_CLOSED,
                                                   .closed = {.why = uv_strerror(error)}});
}

/* Notes a result within an effect, where the server cannot be stepped. The list is empty again
 * before the loop can free a closed socket. */
static void socket_complete(struct octo_socket *socket, enum octo_server_event_kind kind)
{
    struct octo_sockets *sockets = &host_of(socket)->sockets;
    const bool listed = socket->completion != 0;

    if (socket->completion != OCTO_SERVER_CLOSED)
        socket->completion = kind;
    if (listed)
        return;
    socket->next = NULL;
    *(sockets->first == NULL ? &sockets->first : &sockets->last->next) = socket;
    sockets->last = socket;
}

bool octo_sockets_completion(struct octo_host *host, struct octo_server_event *event)
{
    while (host->sockets.first != NULL) {
        struct octo_socket *socket = host->sockets.first;
        host->sockets.first = socket->next;
        *event = (struct octo_server_event){.kind = socket->completion,
                                            .connection = socket->connection,
                                            .written = {.size = socket->write_bytes}};
        socket->completion = 0;
        if (event->connection == 0)
            continue;
        if (event->kind == OCTO_SERVER_CLOSED) {
            event->closed.why = socket->error != 0 ? uv_strerror(socket->error) : NULL;
            socket_close(socket);
        }
        return true;
    }
    return false;
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

static void on_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    const struct octo_socket *socket = handle->data;
    struct octo_host *host = host_of(socket);

    (void)suggested;
    *buffer =
        uv_buf_init((char *)host->sockets.bytes,
                    socket->port == OCTO_PORT_PEER ? OCTO_SOCKET_READ_BYTES : CLIENT_READ_BYTES);
    /* Without a buffer, the bytes stay in the socket, and the next iteration reports it again. */
    if (!octo_server_admits(host->server, socket->connection, octo_clock()))
        buffer->len = 0;
}

static void socket_received(struct octo_socket *socket, const uint8_t *bytes, uint32_t size)
{
    socket_step(socket, (struct octo_server_event){.kind = OCTO_SERVER_RECEIVED,
                                                   .received = {.bytes = bytes, .size = size}});
}

static_assert(OCTO_SOCKET_READ_BYTES > 2 * CLIENT_READ_BYTES + OCTO_TLS_RECORD_BYTES,
              "decrypted bytes follow the encrypted ones in the read buffer");

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct octo_socket *socket = stream->data;
    uint8_t *bytes = (uint8_t *)buffer->base;
    struct octo_buffer plain = {.bytes = bytes, .size = size > 0 ? (uint32_t)size : 0};
    int error = size < 0 && size != UV_ENOBUFS ? (int)size : 0;

    if (size > 0 && socket->tls != NULL) {
        plain = (struct octo_buffer){.bytes = bytes + CLIENT_READ_BYTES,
                                     .capacity = OCTO_SOCKET_READ_BYTES - CLIENT_READ_BYTES};
        error = octo_tls_read(socket->tls, bytes, (uint32_t)size, &plain);
    }
    if (plain.size > 0)
        socket_received(socket, plain.bytes, plain.size);
    if (error == UV_EOF) {
        (void)uv_read_stop(stream);
        socket_received(socket, bytes, 0);
    } else if (error != 0) {
        socket_broken(socket, error);
    }
}

bool octo_sockets_hung_up(void *context, octo_connection connection)
{
    const struct octo_sockets *sockets = context;
    struct pollfd end = {.events = POLLRDHUP};

    /* A socket leaves the table just before the server gets its CLOSED. */
    return sockets->table[connection] == nullptr ||
           (uv_fileno(&sockets->table[connection]->handle, &end.fd) == 0 && poll(&end, 1, 0) == 1);
}

static bool read_start(struct octo_socket *socket)
{
    return uv_read_start(&socket->stream, on_buffer, on_read) == 0;
}

static void socket_written(struct octo_socket *socket, int status)
{
    if (status != 0)
        socket_broken(socket, status);
    else
        socket_step(socket, (struct octo_server_event){.kind = OCTO_SERVER_WRITTEN,
                                                       .written = {.size = socket->write_bytes}});
}

static void on_tls_drained(uv_stream_t *stream, int status)
{
    struct octo_socket *socket = stream->data;
    const bool awaited = socket->tls_writing;

    socket->tls_writing = false;
    if (awaited || status != 0)
        socket_written(socket, status);
}

/* Bytes that wait in the system can no longer be overtaken. On a slow link, megabytes of entries
 * would hold up the requests and answers that share their connection. */
static void unsent_limit(const struct octo_socket *socket)
{
    const int bytes = PEER_UNSENT_BYTES;
    uv_os_fd_t file;

    if (uv_fileno(&socket->handle, &file) == 0)
        (void)setsockopt(file, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

static bool connection_begin(struct octo_socket *socket)
{
    struct octo_tls_identity *identity = host_of(socket)->certificate.identity;

    if (socket->port == OCTO_PORT_CLIENT && identity != NULL) {
        socket->tls = octo_tls_accept(identity, &socket->stream, on_tls_drained);
        if (socket->tls == NULL)
            return false;
    }
    if (socket->port != OCTO_PORT_ADMIN)
        (void)uv_tcp_nodelay(&socket->tcp, 1);
    if (socket->port == OCTO_PORT_PEER)
        unsent_limit(socket);
    if (socket->port == OCTO_PORT_CLIENT)
        (void)uv_tcp_keepalive(&socket->tcp, 1, KEEPALIVE_S);
    return read_start(socket);
}

static void on_written(uv_write_t *request, int status)
{
    socket_written(request->handle->data, status);
}

static void socket_write_tls(struct octo_socket *socket, const uint8_t *bytes, uint32_t size)
{
    const int error = octo_tls_write(socket->tls, bytes, &size, ++socket->writes > WRITES_MAX);

    socket->write_bytes = size;
    socket->tls_writing = error == UV_EAGAIN;
    if (error != UV_EAGAIN)
        socket_complete(socket, error == 0 ? OCTO_SERVER_WRITTEN : OCTO_SERVER_CLOSED);
}

static void socket_write(struct octo_socket *socket, const uint8_t *bytes, uint32_t size)
{
    const uv_buf_t buffer = {.base = (char *)(uintptr_t)bytes, .len = size};
    const int written =
        ++socket->writes <= WRITES_MAX ? uv_try_write(&socket->stream, &buffer, 1) : UV_EAGAIN;

    socket->write_bytes = written > 0 ? (uint32_t)written : size;
    if (written > 0)
        socket_complete(socket, OCTO_SERVER_WRITTEN);
    else if (written != UV_EAGAIN ||
             uv_write(&socket->write, &socket->stream, &buffer, 1, on_written) != 0)
        socket_complete(socket, OCTO_SERVER_CLOSED);
}

/* ---- Outgoing connections -------------------------------------------------------------------- */

static void on_connected(uv_connect_t *request, int status)
{
    struct octo_socket *socket = request->handle->data;

    if (status == 0 && socket->connection != 0 && connection_begin(socket))
        socket_step(socket, (struct octo_server_event){.kind = OCTO_SERVER_CONNECTED});
    else
        socket_broken(socket, status != 0 ? status : UV_ENOTCONN);
}

static void socket_connect(struct octo_socket *socket, const struct octo_address *address)
{
    struct sockaddr_storage numeric = {0};

    socket->error = UV_EINVAL;
    if (octo_numeric(address, &numeric))
        socket->error = uv_tcp_connect(&socket->connect, &socket->tcp,
                                       (const struct sockaddr *)&numeric, on_connected);
    if (socket->error != 0)
        socket_complete(socket, OCTO_SERVER_CLOSED);
}

/* ---- Ports ----------------------------------------------------------------------------------- */

static void on_connection(uv_stream_t *stream, int status)
{
    struct octo_host *host = stream->loop->data;
    const enum octo_port port = stream->type == UV_NAMED_PIPE          ? OCTO_PORT_ADMIN
                                : stream->data == &host->sockets.peers ? OCTO_PORT_PEER
                                                                       : OCTO_PORT_CLIENT;
    struct octo_socket *socket = status == 0 ? socket_create(host, port) : NULL;
    char remote[OCTO_END_BYTES] = "";
    char local[OCTO_END_BYTES] = "";
    struct octo_server_event event = {.kind = OCTO_SERVER_ACCEPTED,
                                      .accepted = {port, remote, local, OCTO_USER_UNKNOWN}};

    if (socket == NULL) {
        octo_log(OCTO_SHIM_WARNING,
                 port == OCTO_PORT_PEER ? "node-not-accepted" : "client-not-accepted", "why=\"%s\"",
                 status == 0 ? "no memory" : uv_strerror(status));
        return;
    }
    if (uv_accept(stream, &socket->stream) != 0 || !connection_begin(socket)) {
        socket_close(socket);
        return;
    }
    if (socket->port != OCTO_PORT_ADMIN) {
        octo_end_text(&socket->tcp, true, remote);
        octo_end_text(&socket->tcp, false, local);
    }
    if (port == OCTO_PORT_CLIENT && octo_server_needs_user(host->server))
        event.accepted.user = octo_user_of(remote, local);
    host->sockets.accepted = socket;
    (void)octo_host_step(host, &event);
    if (host->sockets.accepted != NULL)
        socket_close(socket);
    host->sockets.accepted = NULL;
}

/* No client can connect between bind and listen, so the mode is set in time. */
static int control_listen(struct octo_host *host, struct octo_socket *listener, char *why,
                          size_t why_bytes)
{
    const int directory = host->sockets.directory >= 0
                              ? host->sockets.directory
                              : open(host->options.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char path[OCTO_ADMIN_PATH_BYTES];
    int error = directory < 0 ? -errno : 0;

    host->sockets.directory = directory;
    if (error == 0) {
        octo_admin_path(directory, path);
        (void)unlinkat(directory, OCTO_SHIM_SOCKET, 0); /* This process holds the lock. */
        error = uv_pipe_bind(&listener->pipe, path);
    }
    if (error == 0 && fchmodat(directory, OCTO_SHIM_SOCKET, 0600, 0) != 0)
        error = -errno;
    if (error == 0)
        error = uv_listen(&listener->stream, ADMIN_BACKLOG, on_connection);
    if (error != 0)
        (void)snprintf(why, why_bytes, "%s/" OCTO_SHIM_SOCKET ": %s", host->options.directory,
                       uv_strerror(error));
    return error;
}

static void unlisten(struct octo_sockets *sockets, enum octo_port port)
{
    if (port == OCTO_PORT_PEER) {
        octo_unlisten(&sockets->peers);
    } else if (port == OCTO_PORT_CLIENT) {
        octo_unlisten(&sockets->clients);
        octo_unlisten(&sockets->sentinel);
    } else if (sockets->control != NULL) {
        socket_close(sockets->control);
        sockets->control = NULL;
    }
}

static int tcp_listen(struct octo_host *host, struct octo_listener *listener, const char *address,
                      char *why, size_t why_bytes)
{
    listener->connected = on_connection;
    listener->context = listener;
    return octo_listen(listener, &host->loop, address, why, why_bytes);
}

int octo_sockets_listen(struct octo_host *host, enum octo_port port, const char *address, char *why,
                        size_t why_bytes)
{
    struct octo_sockets *sockets = &host->sockets;
    int error = UV_ENOMEM;

    if (port == OCTO_PORT_ADMIN) {
        octo_assert(sockets->control == NULL);
        sockets->control = socket_create(host, port);
        if (sockets->control == NULL)
            (void)snprintf(why, why_bytes, "no memory for a socket");
        else
            error = control_listen(host, sockets->control, why, why_bytes);
    } else {
        error = tcp_listen(host, port == OCTO_PORT_PEER ? &sockets->peers : &sockets->clients,
                           address, why, why_bytes);
    }
    if (error == 0 && port == OCTO_PORT_CLIENT && host->sentinel_listen != NULL)
        error = tcp_listen(host, &sockets->sentinel, host->sentinel_listen, why, why_bytes);
    if (error != 0)
        unlisten(sockets, port);
    return error;
}

/* ---- Effects --------------------------------------------------------------------------------- */

void octo_sockets_execute(struct octo_host *host, const struct octo_server_effect *effect)
{
    struct octo_sockets *sockets = &host->sockets;
    const octo_connection connection = effect->connection;

    if (effect->kind == OCTO_SERVER_UNLISTEN) {
        unlisten(sockets, effect->port);
        return;
    }
    if (effect->kind == OCTO_SERVER_ADOPT) {
        socket_number(sockets, sockets->accepted, connection);
        sockets->accepted = NULL;
        return;
    }
    if (connection >= sockets->table_count || sockets->table[connection] == NULL) {
        octo_assert(effect->kind == OCTO_SERVER_CONNECT);
        socket_number(sockets, socket_create(host, OCTO_PORT_PEER), connection);
    }
    struct octo_socket *socket = sockets->table[connection];
    if (effect->kind == OCTO_SERVER_WRITE && socket->tls != NULL)
        socket_write_tls(socket, effect->write.bytes, effect->write.size);
    else if (effect->kind == OCTO_SERVER_WRITE)
        socket_write(socket, effect->write.bytes, effect->write.size);
    else if (effect->kind == OCTO_SERVER_CONNECT)
        socket_connect(socket, effect->dial.address);
    else if (effect->kind == OCTO_SERVER_READ_PAUSE)
        (void)uv_read_stop(&socket->stream);
    else if (effect->kind == OCTO_SERVER_CLOSE)
        socket_close(socket);
    else if (!read_start(socket))
        socket_complete(socket, OCTO_SERVER_CLOSED);
}

void octo_sockets_close(struct octo_host *host)
{
    struct octo_sockets *sockets = &host->sockets;

    sockets->first = NULL;
    if (sockets->directory >= 0)
        (void)unlinkat(sockets->directory, OCTO_SHIM_SOCKET, 0);
    for (uint32_t port = 1; port < OCTO_PORT_COUNT; port++)
        unlisten(sockets, (enum octo_port)port);
    for (uint32_t i = 0; i < sockets->table_count; i++) {
        if (sockets->table[i] != NULL)
            socket_close(sockets->table[i]);
    }
}

void octo_sockets_free(struct octo_host *host)
{
    if (host->sockets.directory >= 0)
        close(host->sockets.directory);
    free(host->sockets.table);
}
