#include "tools/load/link.h"

#include "common/command/command.h"

#include <stdlib.h>
#include <string.h>

#define REST_KEPT 16384u /* bytes of memory that an idle link keeps */

struct link {
    uv_tcp_t tcp;
    uv_connect_t connect;
    const struct link_events *events;
    void *owner;
    bool closed;
    /* The received part of an incomplete answer. */
    uint8_t *rest;
    size_t rest_size, rest_capacity;
};

/* Bytes that the system has not taken yet. */
struct unsent {
    uv_write_t request;
    uint8_t bytes[];
};

/* One buffer is enough, because there is one thread, and it handles input at once. */
static uint8_t input[65536];

static void on_closed(uv_handle_t *handle)
{
    struct link *link = handle->data;

    free(link->rest);
    free(link);
}

void link_close(struct link *link)
{
    link->closed = true;
    uv_close((uv_handle_t *)&link->tcp, on_closed);
}

static void lose(struct link *link, const char *why)
{
    link_close(link);
    link->events->lost(link->owner, why);
}

/* ---- In -------------------------------------------------------------------------------------- */

static void on_space(uv_handle_t *handle, size_t wanted, uv_buf_t *buffer)
{
    (void)handle;
    (void)wanted;
    *buffer = uv_buf_init((char *)input, sizeof input);
}

static void refuse(struct link *link, const uint8_t *bytes, size_t size)
{
    char begin[40];
    char quoted[48];
    char why[128];

    (void)snprintf(begin, sizeof begin, "%.*s", (int)(size < 32 ? size : 32), (const char *)bytes);
    (void)snprintf(why, sizeof why, "it does not speak the Redis protocol: '%s'",
                   command_quote(begin, quoted, sizeof quoted));
    lose(link, why);
}

/* Delivers the complete answers, and returns the number of bytes consumed. The link may be closed
 * afterwards. */
static size_t answers_tell(struct link *link, const uint8_t *bytes, size_t size, uint64_t now)
{
    struct answer answer;
    size_t used = 0;

    while (!link->closed) {
        const size_t took = answer_read(bytes + used, size - used, &answer);
        if (answer.kind == ANSWER_MORE)
            break;
        if (answer.kind == ANSWER_NONSENSE) {
            refuse(link, bytes + used, size - used);
            break;
        }
        used += took;
        link->events->answered(link->owner, &answer, now);
    }
    return used;
}

static bool rest_add(struct link *link, const uint8_t *bytes, size_t size)
{
    if (link->rest_capacity - link->rest_size < size) {
        const size_t capacity = 2 * (link->rest_size + size);
        uint8_t *moved = realloc(link->rest, capacity);
        if (moved == NULL)
            return false;
        link->rest = moved;
        link->rest_capacity = capacity;
    }
    memcpy(link->rest + link->rest_size, bytes, size);
    link->rest_size += size;
    return true;
}

static void rest_drop(struct link *link, size_t used)
{
    link->rest_size -= used;
    memmove(link->rest, link->rest + used, link->rest_size);
    if (link->rest_size == 0 && link->rest_capacity > REST_KEPT) {
        free(link->rest);
        link->rest = NULL;
        link->rest_capacity = 0;
    }
}

static void on_read(uv_stream_t *stream, ssize_t got, const uv_buf_t *buffer)
{
    struct link *link = stream->data;
    const uint8_t *bytes = (const uint8_t *)buffer->base;
    const uint64_t now = uv_hrtime();

    if (got == 0)
        return;
    if (got < 0) {
        lose(link, got == UV_EOF ? "it closed the connection" : uv_strerror((int)got));
        return;
    }
    size_t size = (size_t)got;
    bool kept = true;
    if (link->rest_size == 0) {
        const size_t used = answers_tell(link, bytes, size, now);
        if (!link->closed && used < size)
            kept = rest_add(link, bytes + used, size - used);
    } else if ((kept = rest_add(link, bytes, size))) {
        const size_t used = answers_tell(link, link->rest, link->rest_size, now);
        if (!link->closed && used > 0)
            rest_drop(link, used);
    }
    if (!kept)
        lose(link, "no memory for its answer");
    else if (!link->closed)
        link->events->settled(link->owner, now);
}

/* ---- Out ------------------------------------------------------------------------------------- */

/* A failed write is detected when the next read fails. */
static void on_written(uv_write_t *request, int status)
{
    (void)status;
    free(request->data);
}

bool link_write(struct link *link, const uint8_t *bytes, size_t size)
{
    uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)bytes, (unsigned)size);
    const int written = uv_try_write((uv_stream_t *)&link->tcp, &buffer, 1);

    if (written == (int)size)
        return true;
    if (written < 0 && written != UV_EAGAIN)
        return false;
    const size_t left = size - (written > 0 ? (size_t)written : 0);
    struct unsent *unsent = malloc(sizeof *unsent + left);
    if (unsent == NULL)
        return false;
    memcpy(unsent->bytes, bytes + (size - left), left);
    unsent->request.data = unsent;
    buffer = uv_buf_init((char *)unsent->bytes, (unsigned)left);
    if (uv_write(&unsent->request, (uv_stream_t *)&link->tcp, &buffer, 1, on_written) == 0)
        return true;
    free(unsent);
    return false;
}

/* ---- Its beginning --------------------------------------------------------------------------- */

static void on_connected(uv_connect_t *request, int status)
{
    struct link *link = request->data;

    if (link->closed)
        return;
    if (status == 0)
        status = uv_read_start((uv_stream_t *)&link->tcp, on_space, on_read);
    if (status != 0) {
        lose(link, uv_strerror(status));
        return;
    }
    (void)uv_tcp_nodelay(&link->tcp, 1);
    link->events->opened(link->owner);
}

struct link *link_open(uv_loop_t *loop, const struct sockaddr_storage *address,
                       const struct link_events *events, void *owner, const char **why)
{
    struct link *link = calloc(1, sizeof *link);

    if (link == NULL || uv_tcp_init(loop, &link->tcp) != 0) {
        free(link);
        *why = "no memory for a connection";
        return NULL;
    }
    link->events = events;
    link->owner = owner;
    link->tcp.data = link;
    link->connect.data = link;
    const int error =
        uv_tcp_connect(&link->connect, &link->tcp, (const struct sockaddr *)address, on_connected);
    if (error == 0)
        return link;
    link_close(link);
    *why = uv_strerror(error);
    return NULL;
}
