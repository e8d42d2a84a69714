#include "shim/host/metrics_http.h"
#include "shim/system/clock.h"
#include "shim/system/listen.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#define REQUEST_BYTES 8192u
#define HEAD_BYTES    256u
#define PATIENCE      (5 * OCTO_SECOND) /* longest lifetime of a connection */
#define PAGE_AGE      OCTO_SECOND       /* how long a page is cached */

/* One connection, which carries one request and its response. */
struct visitor {
    struct octo_metrics *metrics;
    struct visitor *next;
    octo_time_ns until;
    uv_tcp_t tcp;
    uv_write_t write;
    uint64_t source; /* This is a hash of the client's host. */
    bool pending;    /* Bytes are known to wait in the socket. */
    bool answered;
    uint8_t *answer; /* This is NULL again once it is written. */
    uint32_t size;
    char request[]; /* This has REQUEST_BYTES, which an idle client never touches. */
};

struct octo_metrics {
    struct octo_metrics_host host;
    struct octo_listener listener;
    struct visitor *first;
    uint32_t count;
    octo_time_ns page_at; /* when the page was generated; 0: never */
    uint32_t page_size;
    uint8_t page[OCTO_METRICS_PAGE_BYTES];
};

/* ---- One connection -------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle)
{
    struct visitor *visitor = handle->data;

    free(visitor->answer);
    free(visitor);
}

static void visitor_close(struct visitor *visitor)
{
    struct octo_metrics *metrics = visitor->metrics;

    if (uv_is_closing((uv_handle_t *)&visitor->tcp))
        return;
    for (struct visitor **at = &metrics->first; *at != NULL; at = &(*at)->next) {
        if (*at != visitor)
            continue;
        *at = visitor->next;
        break;
    }
    metrics->count--;
    uv_close((uv_handle_t *)&visitor->tcp, on_closed);
}

/* The response may still be in transit, so wait until the client closes or times out. */
static void on_shut(uv_shutdown_t *request, int status)
{
    struct visitor *visitor = request->data;

    free(request);
    if (status != 0)
        visitor_close(visitor);
}

static void on_written(uv_write_t *write, int status)
{
    struct visitor *visitor = write->data;
    uv_shutdown_t *request = status == 0 ? malloc(sizeof *request) : NULL;

    free(visitor->answer);
    visitor->answer = NULL;
    if (request != NULL) {
        request->data = visitor;
        if (uv_shutdown(request, (uv_stream_t *)&visitor->tcp, on_shut) == 0)
            return;
        free(request);
    }
    visitor_close(visitor);
}

static bool path_is(const char *request, const char *wanted)
{
    const char *path = strchr(request, ' ') + 1;
    const size_t size = strcspn(path, " ?\r\n");

    return size == strlen(wanted) && strncmp(path, wanted, size) == 0;
}

/* Copies the cached page. Generating one takes milliseconds when thousands of sockets are open. */
static void page_give(struct octo_metrics *metrics, struct octo_buffer *out)
{
    struct octo_buffer page = {.bytes = metrics->page, .capacity = sizeof metrics->page};
    const octo_time_ns now = octo_clock();

    if (metrics->page_at == 0 || now >= metrics->page_at + PAGE_AGE) {
        metrics->host.page(metrics->host.context, &page);
        metrics->page_size = page.size;
        metrics->page_at = now;
    }
    memcpy(out->bytes, metrics->page, metrics->page_size);
    out->size = metrics->page_size;
}

/* Writes the body for a GET or HEAD request, and returns the status. */
static const char *respond(struct octo_metrics *metrics, const char *request,
                           struct octo_buffer *body)
{
    const bool get = strncmp(request, "GET ", 4) == 0 || strncmp(request, "HEAD ", 5) == 0;
    const bool ready = get && path_is(request, "/ready");

    if (get && path_is(request, "/metrics")) {
        page_give(metrics, body);
        return "200 OK";
    }
    if (ready || (get && path_is(request, "/health"))) {
        const char *problem = metrics->host.problem(metrics->host.context, ready);
        octo_put(body, "%s\n", problem != NULL ? problem : "ok");
        return problem != NULL ? "503 Service Unavailable" : "200 OK";
    }
    octo_put(body, "GET /metrics, /health or /ready\n");
    return get ? "404 Not Found" : "405 Method Not Allowed";
}

static void answer(struct visitor *visitor)
{
    const bool head_only = strncmp(visitor->request, "HEAD ", 5) == 0;
    struct octo_buffer page = {.capacity = OCTO_METRICS_PAGE_BYTES};
    char head[HEAD_BYTES];

    visitor->answered = true;
    visitor->answer = malloc(HEAD_BYTES + OCTO_METRICS_PAGE_BYTES);
    if (visitor->answer == NULL) {
        visitor_close(visitor);
        return;
    }
    page.bytes = visitor->answer + HEAD_BYTES;
    const char *status = respond(visitor->metrics, visitor->request, &page);
    const int size = snprintf(head, sizeof head,
                              "HTTP/1.1 %s\r\nContent-Type: text/plain; version=0.0.4; "
                              "charset=utf-8\r\nContent-Length: %u\r\nConnection: close\r\n\r\n",
                              status, page.size);
    octo_assert(size > 0 && size < (int)HEAD_BYTES);
    uint8_t *begin = page.bytes - size;
    memcpy(begin, head, (size_t)size);
    const uv_buf_t buffer = {.base = (char *)begin,
                             .len = (size_t)size + (head_only ? 0 : page.size)};
    visitor->write.data = visitor;
    if (uv_write(&visitor->write, (uv_stream_t *)&visitor->tcp, &buffer, 1, on_written) != 0)
        visitor_close(visitor);
}

static void on_space(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct visitor *visitor = handle->data;

    (void)suggested;
    if (visitor->answered) /* any further input is read and discarded */
        visitor->size = 0;
    *buffer = uv_buf_init(visitor->request + visitor->size, REQUEST_BYTES - 1 - visitor->size);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct visitor *visitor = stream->data;

    (void)buffer;
    visitor->pending = false;
    if (size < 0) { /* closed, or the request is too long */
        visitor_close(visitor);
        return;
    }
    if (visitor->answered)
        return;
    visitor->size += (uint32_t)size;
    visitor->request[visitor->size] = '\0';
    if (strstr(visitor->request, "\r\n\r\n") != NULL || strstr(visitor->request, "\n\n") != NULL)
        answer(visitor);
}

static uint64_t source_of(const uv_tcp_t *tcp)
{
    struct sockaddr_storage address;
    char host[INET6_ADDRSTRLEN] = "";
    int size = sizeof address;

    if (uv_tcp_getpeername(tcp, (struct sockaddr *)&address, &size) == 0)
        (void)uv_ip_name((struct sockaddr *)&address, host, sizeof host);
    return octo_hash(host, strlen(host), 0);
}

/* The loop accepts a whole backlog before it reads from any of those connections. */
static bool has_unread_bytes(const struct visitor *visitor)
{
    uv_os_fd_t socket;
    char byte;

    return uv_fileno((const uv_handle_t *)&visitor->tcp, &socket) == 0 &&
           recv(socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0;
}

/* A connection that has its answer goes first. Then come those from the newcomer's own address, so
 * that a flood displaces itself. */
static uint32_t dispensability(const struct visitor *visitor, const struct visitor *newcomer)
{
    if (visitor->answered)
        return visitor->answer == NULL ? 4 : 1;
    if (visitor->pending)
        return 0;
    return visitor->source == newcomer->source ? 3 : 2;
}

/* Closes the oldest of the most dispensable connections. The list begins with the newcomer. */
static void one_close(struct octo_metrics *metrics)
{
    const struct visitor *const newcomer = metrics->first;

    for (;;) {
        struct visitor *victim = newcomer->next;
        for (struct visitor *at = victim; at != NULL; at = at->next) {
            if (dispensability(at, newcomer) >= dispensability(victim, newcomer))
                victim = at;
        }
        octo_assert(victim != NULL);
        if (victim->answered || victim->pending || !has_unread_bytes(victim)) {
            visitor_close(victim);
            return;
        }
        victim->pending = true;
    }
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct octo_metrics *metrics = listener->data;
    struct visitor *visitor = status == 0 ? malloc(sizeof *visitor + REQUEST_BYTES) : NULL;

    if (visitor == NULL)
        return;
    *visitor = (struct visitor){
        .metrics = metrics, .next = metrics->first, .until = octo_clock() + PATIENCE};
    metrics->first = visitor;
    metrics->count++;
    const int error = uv_tcp_init(listener->loop, &visitor->tcp);
    octo_assert(error == 0);
    visitor->tcp.data = visitor;
    if (uv_accept(listener, (uv_stream_t *)&visitor->tcp) != 0 ||
        uv_read_start((uv_stream_t *)&visitor->tcp, on_space, on_read) != 0) {
        visitor_close(visitor);
        return;
    }
    visitor->source = source_of(&visitor->tcp);
    if (metrics->count > metrics->host.connections_max)
        one_close(metrics);
}

/* ---- Life ------------------------------------------------------------------------------------ */

struct octo_metrics *octo_metrics_open(uv_loop_t *loop, const char *address,
                                       const struct octo_metrics_host *host, char *why,
                                       size_t why_bytes)
{
    struct octo_metrics *metrics = calloc(1, sizeof *metrics);

    if (metrics == NULL) {
        (void)snprintf(why, why_bytes, "no memory for the metrics");
        return NULL;
    }
    metrics->host = *host;
    metrics->listener = (struct octo_listener){.connected = on_connection, .context = metrics};
    if (octo_listen(&metrics->listener, loop, address, why, why_bytes) == 0)
        return metrics;
    octo_metrics_free(metrics);
    return NULL;
}

void octo_metrics_tick(struct octo_metrics *metrics)
{
    const octo_time_ns now = octo_clock();
    struct visitor *next = NULL;

    for (struct visitor *visitor = metrics->first; visitor != NULL; visitor = next) {
        next = visitor->next;
        if (now >= visitor->until)
            visitor_close(visitor);
    }
}

void octo_metrics_close(struct octo_metrics *metrics)
{
    octo_unlisten(&metrics->listener);
    while (metrics->first != NULL)
        visitor_close(metrics->first);
}

void octo_metrics_free(struct octo_metrics *metrics)
{
    free(metrics);
}
