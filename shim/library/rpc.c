/* Requests between nodes, as the program's threads see them. */
#include "shim/library/rpc_loop.h"

#include "shim/system/clock.h"

#include <stdlib.h>

#define TIMEOUT_MS_MAX 3600000u

/* ---- Posts ----------------------------------------------------------------------------------- */

void post_add(struct posts *posts, struct post *post)
{
    post->next = NULL;
    if (posts->first == NULL)
        posts->first = post;
    else
        posts->last->next = post;
    posts->last = post;
    posts->count++;
}

struct post *post_take(struct posts *posts)
{
    struct post *post = posts->first;

    if (post != NULL) {
        posts->first = post->next;
        posts->count--;
    }
    return post;
}

void post_free(struct post *post)
{
    free(post->bytes);
    free(post);
}

struct post *post_make(const struct post *like, const uint8_t *bytes, uint32_t size)
{
    struct post *post = malloc(sizeof *post);

    if (post == NULL)
        return NULL;
    *post = *like;
    post->size = size;
    post->bytes = size > 0 ? malloc(size) : NULL;
    if (size > 0 && post->bytes == NULL) {
        free(post);
        return NULL;
    }
    if (size > 0)
        memcpy(post->bytes, bytes, size);
    return post;
}

/* ---- From any thread ------------------------------------------------------------------------- */

static struct octo_rpc_endpoint *endpoint_of(const struct octo_service *service)
{
    return octo_service_lane_handler(service, OCTO_LANE_RPC);
}

/* Returns OK if another post may be queued. The caller holds the lock. */
static enum octo_err post_allowed(const struct octo_rpc_endpoint *endpoint, enum post_kind kind)
{
    if (endpoint->ended || (endpoint->stopped && kind != POST_ANSWER))
        return OCTO_ERR_NOT_READY;
    if (kind == POST_ASK)
        return endpoint->requests < endpoint->options.requests_max ? OCTO_ERR_OK : OCTO_ERR_FULL;
    /* Each task is answered once, so the limit on requests also bounds the answers. */
    return endpoint->waiting.count <
                   2 * (endpoint->options.requests_max + endpoint->options.tasks_max)
               ? OCTO_ERR_OK
               : OCTO_ERR_FULL;
}

static enum octo_err post_send(struct octo_rpc_endpoint *endpoint, const struct post *like,
                               const uint8_t *bytes, uint32_t size)
{
    struct post *post = post_make(like, bytes, size);

    if (post == NULL)
        return OCTO_ERR_FULL;
    pthread_mutex_lock(&endpoint->lock);
    const enum octo_err err = post_allowed(endpoint, like->kind);
    if (err == OCTO_ERR_OK) {
        post_add(&endpoint->waiting, post);
        endpoint->requests += like->kind == POST_ASK;
    }
    pthread_mutex_unlock(&endpoint->lock);
    if (err == OCTO_ERR_OK)
        octo_service_wake(endpoint->service);
    else
        post_free(post);
    return err;
}

static bool can_be(const struct octo_rpc_endpoint *endpoint, octo_node_id to, uint32_t handler,
                   uint32_t size)
{
    return octo_host_knows(endpoint->host, to) && handler < OCTO_RPC_HANDLERS_MAX &&
           size <= endpoint->host->options.request_bytes_max;
}

enum octo_err octo_service_ask_node(struct octo_service *service, octo_node_id to, uint32_t handler,
                                    const uint8_t *bytes, uint32_t size, uint32_t timeout_ms,
                                    octo_rpc_done *done, void *context)
{
    struct octo_rpc_endpoint *endpoint = endpoint_of(service);
    const struct post post = {.kind = POST_ASK,
                              .to = to,
                              .handler = handler,
                              .deadline = octo_clock() + timeout_ms * OCTO_MS,
                              .done = done,
                              .context = context};

    if (endpoint == NULL)
        return OCTO_ERR_NOT_READY;
    if (!can_be(endpoint, to, handler, size) || timeout_ms < 1 || timeout_ms > TIMEOUT_MS_MAX)
        return OCTO_ERR_RANGE;
    return post_send(endpoint, &post, bytes, size);
}

enum octo_err octo_service_tell_node(struct octo_service *service, octo_node_id to,
                                     uint32_t handler, const uint8_t *bytes, uint32_t size)
{
    struct octo_rpc_endpoint *endpoint = endpoint_of(service);
    const struct post post = {.kind = POST_TELL, .to = to, .handler = handler};

    if (endpoint == NULL)
        return OCTO_ERR_NOT_READY;
    return can_be(endpoint, to, handler, size) ? post_send(endpoint, &post, bytes, size)
                                               : OCTO_ERR_RANGE;
}

enum octo_err octo_service_answer_node(struct octo_service *service, uint64_t task,
                                       const uint8_t *bytes, uint32_t size)
{
    struct octo_rpc_endpoint *endpoint = endpoint_of(service);
    const struct post post = {.kind = POST_ANSWER, .task = task};

    if (endpoint == NULL)
        return OCTO_ERR_NOT_READY;
    return size <= endpoint->host->options.request_bytes_max
               ? post_send(endpoint, &post, bytes, size)
               : OCTO_ERR_RANGE;
}

bool octo_service_reaches(struct octo_service *service, octo_node_id node)
{
    struct octo_rpc_endpoint *endpoint = endpoint_of(service);

    if (endpoint == NULL || !octo_host_knows(endpoint->host, node))
        return false;
    pthread_mutex_lock(&endpoint->lock);
    const bool reached = (endpoint->reached >> octo_slot(node) & 1) != 0;
    pthread_mutex_unlock(&endpoint->lock);
    return reached;
}

void octo_service_rpc_counts(struct octo_service *service, struct octo_rpc_counts *counts)
{
    struct octo_rpc_endpoint *endpoint = endpoint_of(service);

    *counts = (struct octo_rpc_counts){.waiting = 0};
    if (endpoint == NULL)
        return;
    pthread_mutex_lock(&endpoint->lock);
    *counts = endpoint->counts;
    pthread_mutex_unlock(&endpoint->lock);
}

/* ---- Waiting for the end --------------------------------------------------------------------- */

struct call {
    pthread_mutex_t lock;
    pthread_cond_t told;
    enum octo_rpc_end end; /* NONE: not yet */
    struct octo_buffer *answer;
};

static void on_called(void *context, enum octo_rpc_end end, const uint8_t *bytes, uint32_t size)
{
    struct call *call = context;

    pthread_mutex_lock(&call->lock);
    if (call->answer != NULL) {
        call->answer->size = size;
        const size_t fits = octo_min_u64(size, call->answer->capacity);
        if (fits > 0)
            memcpy(call->answer->bytes, bytes, fits);
    }
    call->end = end;
    pthread_cond_signal(&call->told);
    pthread_mutex_unlock(&call->lock);
}

enum octo_rpc_end octo_service_call_node(struct octo_service *service, octo_node_id to,
                                         uint32_t handler, const uint8_t *bytes, uint32_t size,
                                         uint32_t timeout_ms, struct octo_buffer *answer)
{
    struct call call = {.answer = answer};

    if (answer != NULL)
        answer->size = 0;
    if (!octo_service_may_wait(service, "octo_service_ask_node"))
        return OCTO_RPC_STOPPED;
    (void)pthread_mutex_init(&call.lock, NULL);
    (void)pthread_cond_init(&call.told, NULL);
    const enum octo_err err =
        octo_service_ask_node(service, to, handler, bytes, size, timeout_ms, on_called, &call);
    if (err != OCTO_ERR_OK)
        call.end = err == OCTO_ERR_RANGE  ? OCTO_RPC_TOO_LARGE
                   : err == OCTO_ERR_FULL ? OCTO_RPC_FULL
                                          : OCTO_RPC_STOPPED;
    pthread_mutex_lock(&call.lock);
    while (call.end == OCTO_RPC_NONE)
        pthread_cond_wait(&call.told, &call.lock);
    pthread_mutex_unlock(&call.lock);
    pthread_cond_destroy(&call.told);
    pthread_mutex_destroy(&call.lock);
    return call.end;
}
