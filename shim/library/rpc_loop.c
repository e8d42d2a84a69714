/* Requests between nodes, as the loop carries them. */
#include "shim/library/rpc_loop.h"
#include "shim/system/clock.h"

#include <stdlib.h>

#define RETRY_NS (5 * OCTO_MS) /* an answer that its connection did not take */

/* ---- The loop: frames ------------------------------------------------------------------------ */

static enum octo_err frame_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct octo_rpc_desk *desk = context;
    const struct post frame = {.kind = POST_FRAME};

    if (to != desk->host->options.node_id)
        return octo_server_send(desk->host->server, octo_clock(), to, OCTO_LANE_RPC, bytes, size);
    struct post *post =
        desk->to_self.count < 2 * (desk->options.requests_max + desk->options.tasks_max)
            ? post_make(&frame, bytes, size)
            : NULL;
    if (post == NULL)
        return OCTO_ERR_FULL;
    post_add(&desk->to_self, post);
    return OCTO_ERR_OK;
}

static struct octo_rpc_link link_of(struct octo_rpc_desk *desk)
{
    return (struct octo_rpc_link){.context = desk, .send = frame_send};
}

/* ---- The loop: requests ---------------------------------------------------------------------- */

static void asked_add(struct octo_rpc_desk *desk, struct post *post)
{
    post->before = NULL;
    post->next = desk->asked;
    if (post->next != NULL)
        post->next->before = post;
    desk->asked = post;
}

static void asked_remove(struct octo_rpc_desk *desk, struct post *post)
{
    if (post->before != NULL)
        post->before->next = post->next;
    else
        desk->asked = post->next;
    if (post->next != NULL)
        post->next->before = post->before;
}

/* The place is free before the callback, which may want it. */
static void settle(struct octo_rpc_desk *desk, struct post *post, enum octo_rpc_end end,
                   const uint8_t *bytes, uint32_t size)
{
    octo_rpc_done *done = post->done;
    void *context = post->context;

    post_free(post);
    pthread_mutex_lock(&desk->lock);
    desk->requests--;
    pthread_mutex_unlock(&desk->lock);
    if (done != NULL)
        done(context, end, bytes, size);
}

static void ask(struct octo_rpc_desk *desk, octo_time_ns now, struct post *post)
{
    const struct octo_rpc_link link = link_of(desk);
    const struct octo_rpc_request request = {.to = post->to,
                                             .handler = post->handler,
                                             .bytes = post->bytes,
                                             .size = post->size,
                                             .deadline = post->deadline,
                                             .label = (uint64_t)(uintptr_t)post};

    if (post->deadline <= now) {
        settle(desk, post, OCTO_RPC_EXPIRED, NULL, 0);
        return;
    }
    const enum octo_err err = octo_rpc_ask(desk->rpc, &link, now, &request);
    if (err != OCTO_ERR_OK) {
        settle(desk, post,
               err == OCTO_ERR_FULL    ? OCTO_RPC_FULL
               : err == OCTO_ERR_RANGE ? OCTO_RPC_TOO_LARGE
                                       : OCTO_RPC_NOT_REACHED,
               NULL, 0);
        return;
    }
    free(post->bytes);
    post->bytes = NULL;
    asked_add(desk, post);
}

static void tell(struct octo_rpc_desk *desk, struct post *post)
{
    const struct octo_rpc_link link = link_of(desk);
    const struct octo_rpc_request request = {
        .to = post->to, .handler = post->handler, .bytes = post->bytes, .size = post->size};

    const enum octo_err err = octo_rpc_tell(desk->rpc, &link, &request);
    (void)err; /* it may not arrive */
    post_free(post);
}

/* False: its connection does not take it now. */
static bool answer(struct octo_rpc_desk *desk, octo_time_ns now, uint64_t task,
                   const uint8_t *bytes, uint32_t size)
{
    const struct octo_rpc_link link = link_of(desk);
    const enum octo_err err = octo_rpc_answer(desk->rpc, &link, now, task, bytes, size);

    return err != OCTO_ERR_FULL && err != OCTO_ERR_NOT_READY;
}

static void answer_later(struct octo_rpc_desk *desk, octo_time_ns now, struct post *post)
{
    post_add(&desk->unsent, post);
    desk->retry_at = octo_min_u64(desk->retry_at, now + RETRY_NS);
}

static void run_handler(struct octo_rpc_desk *desk, octo_time_ns now,
                        const struct octo_rpc_event *event)
{
    const struct octo_rpc_served *served = &desk->handlers[event->handler];
    const struct post like = {.kind = POST_ANSWER, .task = event->task};

    desk->answer.size = 0;
    const bool answers = served->run(served->context, event, &desk->answer);
    octo_assert(desk->answer.size <= desk->answer.capacity);
    if (!answers || event->kind == OCTO_RPC_EVENT_TOLD ||
        answer(desk, now, event->task, desk->answer.bytes, desk->answer.size))
        return;
    struct post *post = post_make(&like, desk->answer.bytes, desk->answer.size);
    if (post != NULL) /* else it expires */
        answer_later(desk, now, post);
}

static void drain(struct octo_rpc_desk *desk, octo_time_ns now)
{
    const struct octo_rpc_link link = link_of(desk);
    struct octo_rpc_event event;

    while (octo_rpc_next(desk->rpc, &link, now, &event)) {
        if (event.kind == OCTO_RPC_EVENT_END) {
            struct post *post = (struct post *)(uintptr_t)event.label;
            asked_remove(desk, post);
            settle(desk, post, event.end, event.bytes, event.size);
        } else {
            run_handler(desk, now, &event);
        }
    }
}

static void posts_go(struct octo_rpc_desk *desk, octo_time_ns now, struct posts *posts)
{
    struct post *post;

    while ((post = post_take(posts)) != NULL) {
        if (post->kind == POST_ASK)
            ask(desk, now, post);
        else if (post->kind == POST_TELL)
            tell(desk, post);
        else if (answer(desk, now, post->task, post->bytes, post->size))
            post_free(post);
        else
            answer_later(desk, now, post);
    }
}

static void to_self_go(struct octo_rpc_desk *desk, octo_time_ns now)
{
    const struct octo_rpc_link link = link_of(desk);
    struct post *post;

    /* What comes of these waits for the next turn: others have theirs. */
    for (uint32_t left = desk->to_self.count; left > 0; left--) {
        post = post_take(&desk->to_self);
        octo_rpc_received(desk->rpc, &link, now, desk->host->options.node_id, post->bytes,
                          post->size);
        drain(desk, now);
        post_free(post);
    }
}

static void tell_counts(struct octo_rpc_desk *desk)
{
    uint32_t reached = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id node = octo_server_peer(desk->host->server, slot);
        reached |= (uint32_t)octo_rpc_reached(desk->rpc, node) << slot;
    }
    pthread_mutex_lock(&desk->lock);
    desk->reached = reached;
    desk->counts = *octo_rpc_counts(desk->rpc);
    pthread_mutex_unlock(&desk->lock);
}

/* ---- The tenant ------------------------------------------------------------------------------ */

static void on_message(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                       uint32_t size)
{
    struct octo_rpc_desk *desk = context;
    const struct octo_rpc_link link = link_of(desk);

    octo_rpc_received(desk->rpc, &link, now, from, bytes, size);
    drain(desk, now);
}

static void on_up(void *context, octo_time_ns now, octo_node_id node, bool up)
{
    struct octo_rpc_desk *desk = context;

    octo_rpc_up(desk->rpc, now, node, up);
}

static void on_turn(void *context, octo_time_ns now)
{
    struct octo_rpc_desk *desk = context;

    pthread_mutex_lock(&desk->lock);
    struct posts posts = desk->waiting;
    desk->waiting = (struct posts){.count = 0};
    pthread_mutex_unlock(&desk->lock);
    posts_go(desk, now, &posts);
    if (now >= desk->retry_at) {
        posts = desk->unsent;
        desk->unsent = (struct posts){.count = 0};
        desk->retry_at = OCTO_NEVER;
        posts_go(desk, now, &posts);
    }
    drain(desk, now);
    to_self_go(desk, now);
    tell_counts(desk);
}

static octo_time_ns on_deadline(const void *context)
{
    const struct octo_rpc_desk *desk = context;

    if (desk->to_self.count > 0)
        return 0;
    return octo_min_u64(desk->retry_at, octo_rpc_deadline(desk->rpc));
}

static void on_stop(void *context)
{
    struct octo_rpc_desk *desk = context;

    pthread_mutex_lock(&desk->lock);
    desk->stopped = true;
    pthread_mutex_unlock(&desk->lock);
}

static bool on_quiet(void *context)
{
    struct octo_rpc_desk *desk = context;

    pthread_mutex_lock(&desk->lock);
    const bool quiet = desk->requests == 0 && desk->waiting.count == 0;
    pthread_mutex_unlock(&desk->lock);
    return quiet && desk->unsent.count == 0;
}

static void posts_end(struct octo_rpc_desk *desk, struct posts *posts)
{
    struct post *post;

    while ((post = post_take(posts)) != NULL) {
        if (post->kind == POST_ASK)
            settle(desk, post, OCTO_RPC_STOPPED, NULL, 0);
        else
            post_free(post);
    }
}

static void on_end(void *context)
{
    struct octo_rpc_desk *desk = context;

    pthread_mutex_lock(&desk->lock);
    desk->stopped = desk->ended = true;
    desk->reached = 0;
    struct posts posts = desk->waiting;
    desk->waiting = (struct posts){.count = 0};
    pthread_mutex_unlock(&desk->lock);
    while (desk->asked != NULL) {
        struct post *post = desk->asked;
        asked_remove(desk, post);
        settle(desk, post, OCTO_RPC_STOPPED, NULL, 0);
    }
    posts_end(desk, &posts);
    posts_end(desk, &desk->unsent);
    posts_end(desk, &desk->to_self);
}

static void on_free(void *context)
{
    struct octo_rpc_desk *desk = context;

    posts_end(desk, &desk->to_self);
    pthread_mutex_destroy(&desk->lock);
    free(desk->answer.bytes);
    free(desk->rpc);
    free(desk);
}

struct octo_tenant octo_rpc_desk_tenant(struct octo_rpc_desk *desk)
{
    return (struct octo_tenant){.context = desk,
                                .message = on_message,
                                .up = on_up,
                                .turn = on_turn,
                                .deadline = on_deadline,
                                .stop = on_stop,
                                .quiet = on_quiet,
                                .end = on_end,
                                .free = on_free};
}
