/* Requests between nodes: the part that runs in the event loop. */
#include "shim/library/rpc_loop.h"
#include "shim/system/clock.h"

#include <stdlib.h>

#define RETRY_NS (5 * OCTO_MS) /* delay before retrying an unsent answer */

/* ---- The loop: frames ------------------------------------------------------------------------ */

static enum octo_err frame_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct octo_rpc_endpoint *endpoint = context;
    const struct post frame = {.kind = POST_FRAME};

    if (to != endpoint->host->options.node_id)
        return octo_server_send(endpoint->host->server, octo_clock(), to, OCTO_LANE_RPC, bytes,
                                size);
    struct post *post =
        endpoint->to_self.count < 2 * (endpoint->options.requests_max + endpoint->options.tasks_max)
            ? post_make(&frame, bytes, size)
            : NULL;
    if (post == NULL)
        return OCTO_ERR_FULL;
    post_add(&endpoint->to_self, post);
    return OCTO_ERR_OK;
}

static struct octo_rpc_link link_of(struct octo_rpc_endpoint *endpoint)
{
    return (struct octo_rpc_link){.context = endpoint, .send = frame_send};
}

/* ---- The loop: requests ---------------------------------------------------------------------- */

static void asked_add(struct octo_rpc_endpoint *endpoint, struct post *post)
{
    post->before = NULL;
    post->next = endpoint->asked;
    if (post->next != NULL)
        post->next->before = post;
    endpoint->asked = post;
}

static void asked_remove(struct octo_rpc_endpoint *endpoint, struct post *post)
{
    if (post->before != NULL)
        post->before->next = post->next;
    else
        endpoint->asked = post->next;
    if (post->next != NULL)
        post->next->before = post->before;
}

/* The request's capacity is released before the callback, which may start another request. */
static void settle(struct octo_rpc_endpoint *endpoint, struct post *post, enum octo_rpc_end end,
                   const uint8_t *bytes, uint32_t size)
{
    octo_rpc_done *done = post->done;
    void *context = post->context;

    post_free(post);
    pthread_mutex_lock(&endpoint->lock);
    endpoint->requests--;
    pthread_mutex_unlock(&endpoint->lock);
    if (done != NULL)
        done(context, end, bytes, size);
}

static void ask(struct octo_rpc_endpoint *endpoint, octo_time_ns now, struct post *post)
{
    const struct octo_rpc_link link = link_of(endpoint);
    const struct octo_rpc_request request = {.to = post->to,
                                             .handler = post->handler,
                                             .bytes = post->bytes,
                                             .size = post->size,
                                             .deadline = post->deadline,
                                             .label = (uint64_t)(uintptr_t)post};

    if (post->deadline <= now) {
        settle(endpoint, post, OCTO_RPC_EXPIRED, NULL, 0);
        return;
    }
    const enum octo_err err = octo_rpc_ask(endpoint->rpc, &link, now, &request);
    if (err != OCTO_ERR_OK) {
        settle(endpoint, post,
               err == OCTO_ERR_FULL    ? OCTO_RPC_FULL
               : err == OCTO_ERR_RANGE ? OCTO_RPC_TOO_LARGE
                                       : OCTO_RPC_NOT_REACHED,
               NULL, 0);
        return;
    }
    free(post->bytes);
    post->bytes = NULL;
    asked_add(endpoint, post);
}

static void tell(struct octo_rpc_endpoint *endpoint, struct post *post)
{
    const struct octo_rpc_link link = link_of(endpoint);
    const struct octo_rpc_request request = {
        .to = post->to, .handler = post->handler, .bytes = post->bytes, .size = post->size};

    const enum octo_err err = octo_rpc_tell(endpoint->rpc, &link, &request);
    (void)err; /* a one-way message may be lost */
    post_free(post);
}

/* Returns false if the connection cannot take the answer now. */
static bool answer(struct octo_rpc_endpoint *endpoint, octo_time_ns now, uint64_t task,
                   const uint8_t *bytes, uint32_t size)
{
    const struct octo_rpc_link link = link_of(endpoint);
    const enum octo_err err = octo_rpc_answer(endpoint->rpc, &link, now, task, bytes, size);

    return err != OCTO_ERR_FULL && err != OCTO_ERR_NOT_READY;
}

static void answer_later(struct octo_rpc_endpoint *endpoint, octo_time_ns now, struct post *post)
{
    post_add(&endpoint->unsent, post);
    endpoint->retry_at = octo_min_u64(endpoint->retry_at, now + RETRY_NS);
}

static void run_handler(struct octo_rpc_endpoint *endpoint, octo_time_ns now,
                        const struct octo_rpc_event *event)
{
    const struct octo_rpc_served *served = &endpoint->handlers[event->handler];
    const struct post like = {.kind = POST_ANSWER, .task = event->task};

    endpoint->answer.size = 0;
    const bool answers = served->run(served->context, event, &endpoint->answer);
    octo_assert(endpoint->answer.size <= endpoint->answer.capacity);
    if (!answers || event->kind == OCTO_RPC_EVENT_TOLD ||
        answer(endpoint, now, event->task, endpoint->answer.bytes, endpoint->answer.size))
        return;
    struct post *post = post_make(&like, endpoint->answer.bytes, endpoint->answer.size);
    if (post != NULL) /* otherwise the request expires */
        answer_later(endpoint, now, post);
}

static void drain(struct octo_rpc_endpoint *endpoint, octo_time_ns now)
{
    const struct octo_rpc_link link = link_of(endpoint);
    struct octo_rpc_event event;

    while (octo_rpc_next(endpoint->rpc, &link, now, &event)) {
        if (event.kind == OCTO_RPC_EVENT_END) {
            struct post *post = (struct post *)(uintptr_t)event.label;
            asked_remove(endpoint, post);
            settle(endpoint, post, event.end, event.bytes, event.size);
        } else {
            run_handler(endpoint, now, &event);
        }
    }
}

static void posts_go(struct octo_rpc_endpoint *endpoint, octo_time_ns now, struct posts *posts)
{
    struct post *post;

    while ((post = post_take(posts)) != NULL) {
        if (post->kind == POST_ASK)
            ask(endpoint, now, post);
        else if (post->kind == POST_TELL)
            tell(endpoint, post);
        else if (answer(endpoint, now, post->task, post->bytes, post->size))
            post_free(post);
        else
            answer_later(endpoint, now, post);
    }
}

static void to_self_go(struct octo_rpc_endpoint *endpoint, octo_time_ns now)
{
    const struct octo_rpc_link link = link_of(endpoint);
    struct post *post;

    /* Frames that these cause wait for the next iteration, so that other work is not starved. */
    for (uint32_t left = endpoint->to_self.count; left > 0; left--) {
        post = post_take(&endpoint->to_self);
        octo_rpc_received(endpoint->rpc, &link, now, endpoint->host->options.node_id, post->bytes,
                          post->size);
        drain(endpoint, now);
        post_free(post);
    }
}

static void tell_counts(struct octo_rpc_endpoint *endpoint)
{
    uint32_t reached = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id node = octo_server_peer(endpoint->host->server, slot);
        reached |= (uint32_t)octo_rpc_reached(endpoint->rpc, node) << slot;
    }
    pthread_mutex_lock(&endpoint->lock);
    endpoint->reached = reached;
    endpoint->counts = *octo_rpc_counts(endpoint->rpc);
    pthread_mutex_unlock(&endpoint->lock);
}

/* ---- The handler ----------------------------------------------------------------------------- */

static void on_message(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                       uint32_t size)
{
    struct octo_rpc_endpoint *endpoint = context;
    const struct octo_rpc_link link = link_of(endpoint);

    octo_rpc_received(endpoint->rpc, &link, now, from, bytes, size);
    drain(endpoint, now);
}

static void on_up(void *context, octo_time_ns now, octo_node_id node, bool up)
{
    struct octo_rpc_endpoint *endpoint = context;

    octo_rpc_up(endpoint->rpc, now, node, up);
}

static void on_iteration(void *context, octo_time_ns now)
{
    struct octo_rpc_endpoint *endpoint = context;

    pthread_mutex_lock(&endpoint->lock);
    struct posts posts = endpoint->waiting;
    endpoint->waiting = (struct posts){.count = 0};
    pthread_mutex_unlock(&endpoint->lock);
    posts_go(endpoint, now, &posts);
    if (now >= endpoint->retry_at) {
        posts = endpoint->unsent;
        endpoint->unsent = (struct posts){.count = 0};
        endpoint->retry_at = OCTO_NEVER;
        posts_go(endpoint, now, &posts);
    }
    drain(endpoint, now);
    to_self_go(endpoint, now);
    tell_counts(endpoint);
}

static octo_time_ns on_deadline(const void *context)
{
    const struct octo_rpc_endpoint *endpoint = context;

    if (endpoint->to_self.count > 0)
        return 0;
    return octo_min_u64(endpoint->retry_at, octo_rpc_deadline(endpoint->rpc));
}

static void on_stop(void *context)
{
    struct octo_rpc_endpoint *endpoint = context;

    pthread_mutex_lock(&endpoint->lock);
    endpoint->stopped = true;
    pthread_mutex_unlock(&endpoint->lock);
}

static bool on_quiet(void *context)
{
    struct octo_rpc_endpoint *endpoint = context;

    pthread_mutex_lock(&endpoint->lock);
    const bool quiet = endpoint->requests == 0 && endpoint->waiting.count == 0;
    pthread_mutex_unlock(&endpoint->lock);
    return quiet && endpoint->unsent.count == 0;
}

static void posts_end(struct octo_rpc_endpoint *endpoint, struct posts *posts)
{
    struct post *post;

    while ((post = post_take(posts)) != NULL) {
        if (post->kind == POST_ASK)
            settle(endpoint, post, OCTO_RPC_STOPPED, NULL, 0);
        else
            post_free(post);
    }
}

static void on_end(void *context)
{
    struct octo_rpc_endpoint *endpoint = context;

    pthread_mutex_lock(&endpoint->lock);
    endpoint->stopped = endpoint->ended = true;
    endpoint->reached = 0;
    struct posts posts = endpoint->waiting;
    endpoint->waiting = (struct posts){.count = 0};
    pthread_mutex_unlock(&endpoint->lock);
    while (endpoint->asked != NULL) {
        struct post *post = endpoint->asked;
        asked_remove(endpoint, post);
        settle(endpoint, post, OCTO_RPC_STOPPED, NULL, 0);
    }
    posts_end(endpoint, &posts);
    posts_end(endpoint, &endpoint->unsent);
    posts_end(endpoint, &endpoint->to_self);
}

static void on_free(void *context)
{
    struct octo_rpc_endpoint *endpoint = context;

    posts_end(endpoint, &endpoint->to_self);
    pthread_mutex_destroy(&endpoint->lock);
    free(endpoint->answer.bytes);
    free(endpoint->rpc);
    free(endpoint);
}

struct octo_lane_handler octo_rpc_lane_handler(struct octo_rpc_endpoint *endpoint)
{
    return (struct octo_lane_handler){.context = endpoint,
                                      .message = on_message,
                                      .up = on_up,
                                      .iteration = on_iteration,
                                      .deadline = on_deadline,
                                      .stop = on_stop,
                                      .quiet = on_quiet,
                                      .end = on_end,
                                      .free = on_free};
}
