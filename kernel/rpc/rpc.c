#include "kernel/rpc/state.h"

const char *octo_rpc_end_text(enum octo_rpc_end end)
{
    switch (end) {
    case OCTO_RPC_NONE:
    case OCTO_RPC_END_COUNT:
        break;
#define END_TEXT(name, text) \
    case OCTO_RPC_##name:    \
        return text;
        OCTO_RPC_ENDS(END_TEXT)
#undef END_TEXT
    }
    return "";
}

/* ---- Memory ---------------------------------------------------------------------------------- */

static size_t part(size_t size)
{
    return octo_align_up(size, 64);
}

size_t octo_rpc_bytes(const struct octo_rpc_config *config)
{
    if (config->node_id < 1 || config->node_id > OCTO_NODE_ID_MAX || config->requests_max < 1 ||
        config->requests_max > OCTO_RPC_AT_ONCE_MAX || config->tasks_max < 1 ||
        config->tasks_max > OCTO_RPC_AT_ONCE_MAX || config->bytes_max > OCTO_RPC_BYTES_MAX)
        return 0;
    return part(sizeof(struct octo_rpc)) + places_bytes(config->requests_max) +
           places_bytes(config->tasks_max) + part(config->requests_max * sizeof(struct request)) +
           part(config->tasks_max * sizeof(struct task)) +
           part(FRAME_HEADER_BYTES + config->bytes_max);
}

enum octo_err octo_rpc_init(void *block, size_t size, const struct octo_rpc_config *config,
                            struct octo_rpc **rpc)
{
    const size_t bytes = octo_rpc_bytes(config);
    struct octo_arena arena;
    if (bytes == 0)
        return OCTO_ERR_RANGE;
    if (size < bytes)
        return OCTO_ERR_FULL;
    octo_arena_init(&arena, block, size);
    struct octo_rpc *const made = octo_arena_alloc(&arena, sizeof *made);
    octo_assert(made != NULL);
    memset(made, 0, sizeof *made);
    made->config = *config;
    made->incarnation = octo_mix(config->seed) | 1;
    places_init(&made->request_places, config->requests_max, &arena);
    places_init(&made->task_places, config->tasks_max, &arena);
    made->requests = octo_arena_alloc(&arena, config->requests_max * sizeof *made->requests);
    made->tasks = octo_arena_alloc(&arena, config->tasks_max * sizeof *made->tasks);
    made->frame = octo_arena_alloc(&arena, FRAME_HEADER_BYTES + config->bytes_max);
    octo_assert(made->requests != NULL);
    octo_assert(made->tasks != NULL);
    octo_assert(made->frame != NULL);
    *rpc = made;
    return OCTO_ERR_OK;
}

enum octo_err octo_rpc_serve(struct octo_rpc *rpc, uint32_t handler)
{
    if (handler >= OCTO_RPC_HANDLERS_MAX)
        return OCTO_ERR_RANGE;
    rpc->handlers[handler / 64] |= 1ull << (handler % 64);
    return OCTO_ERR_OK;
}

static bool served(const struct octo_rpc *rpc, uint32_t handler)
{
    return (rpc->handlers[handler / 64] >> (handler % 64) & 1) != 0;
}

const struct octo_rpc_counts *octo_rpc_counts(const struct octo_rpc *rpc)
{
    return &rpc->counts;
}

enum octo_err rpc_send(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id to,
                       const struct frame *frame)
{
    const uint32_t size = rpc_frame_encode(frame, rpc->config.cluster_id, rpc->frame);
    return link->send(link->context, to, rpc->frame, size);
}

/* ---- Asking ---------------------------------------------------------------------------------- */

static enum octo_err request_check(const struct octo_rpc *rpc,
                                   const struct octo_rpc_request *request)
{
    if (request->to < 1 || request->to > OCTO_NODE_ID_MAX ||
        request->handler >= OCTO_RPC_HANDLERS_MAX || request->size > rpc->config.bytes_max)
        return OCTO_ERR_RANGE;
    const struct peer *const peer = &rpc->peers[octo_slot(request->to)];
    if (!octo_rpc_reached(rpc, request->to))
        return OCTO_ERR_NOT_READY;
    return request->size > peer->bytes_max ? OCTO_ERR_RANGE : OCTO_ERR_OK;
}

/* A request number is reused if its frame was not sent. */
static enum octo_err request_send(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                                  const struct octo_rpc_request *request, struct frame *frame)
{
    struct peer *const peer = &rpc->peers[octo_slot(request->to)];
    frame->code = request->handler;
    frame->ticket = peer->ticket;
    frame->number = peer->number + 1;
    frame->bytes = request->bytes;
    frame->size = request->size;
    const enum octo_err err = rpc_send(rpc, link, request->to, frame);
    peer->number += err == OCTO_ERR_OK;
    return err;
}

enum octo_err octo_rpc_ask(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                           const struct octo_rpc_request *request)
{
    enum octo_err err = request_check(rpc, request);
    if (err == OCTO_ERR_OK && request->deadline <= now)
        err = OCTO_ERR_RANGE;
    if (err != OCTO_ERR_OK)
        return err;
    const uint32_t place = places_take(&rpc->request_places, request->deadline);
    if (place == PLACE_NONE)
        return OCTO_ERR_FULL;
    struct frame frame = {.kind = FRAME_ASK, .place = place, .extra = request->deadline - now};
    err = request_send(rpc, link, request, &frame);
    if (err != OCTO_ERR_OK) {
        places_give(&rpc->request_places, place);
        return err;
    }
    rpc->requests[place] = (struct request){
        .to = request->to,
        .end = OCTO_RPC_EXPIRED,
        .ticket = frame.ticket,
        .number = frame.number,
        .label = request->label,
    };
    rpc->counts.asked++;
    rpc->counts.waiting++;
    return OCTO_ERR_OK;
}

enum octo_err octo_rpc_tell(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                            const struct octo_rpc_request *request)
{
    struct frame frame = {.kind = FRAME_TELL, .place = PLACE_NONE};
    enum octo_err err = request_check(rpc, request);
    if (err == OCTO_ERR_OK)
        err = request_send(rpc, link, request, &frame);
    rpc->counts.told += err == OCTO_ERR_OK;
    return err;
}

void rpc_lost(struct octo_rpc *rpc, octo_node_id node)
{
    for (uint32_t place = 0; place < rpc->config.requests_max; place++) {
        if (!rpc->request_places.all[place].taken || rpc->requests[place].to != node)
            continue;
        rpc->requests[place].end = OCTO_RPC_LOST;
        places_hurry(&rpc->request_places, place, 0);
    }
}

static void request_end(struct octo_rpc *rpc, uint32_t place, enum octo_rpc_end end,
                        struct octo_rpc_event *event)
{
    const struct request *const request = &rpc->requests[place];
    *event = (struct octo_rpc_event){
        .kind = OCTO_RPC_EVENT_END, .node = request->to, .label = request->label, .end = end};
    places_give(&rpc->request_places, place);
    rpc->counts.ends[end]++;
    rpc->counts.waiting--;
}

/* ---- Answering ------------------------------------------------------------------------------- */

static enum octo_err end_send(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                              const struct task *task, enum octo_rpc_end end, const uint8_t *bytes,
                              uint32_t size)
{
    const struct frame frame = {
        .kind = FRAME_END,
        .code = end,
        .place = task->place,
        .ticket = task->ticket,
        .number = task->number,
        .bytes = bytes,
        .size = size,
    };
    return rpc_send(rpc, link, task->from, &frame);
}

static void task_end(struct octo_rpc *rpc, uint32_t place)
{
    rpc->tasks[place].name = 0;
    places_give(&rpc->task_places, place);
    rpc->counts.tasks--;
}

enum octo_err octo_rpc_answer(struct octo_rpc *rpc, const struct octo_rpc_link *link,
                              octo_time_ns now, uint64_t task, const uint8_t *bytes, uint32_t size)
{
    const uint32_t place = (uint32_t)(task % OCTO_RPC_AT_ONCE_MAX);
    if (place >= rpc->config.tasks_max || !rpc->task_places.all[place].taken ||
        rpc->tasks[place].name != task || rpc->task_places.all[place].due <= now)
        return OCTO_ERR_STALE;
    if (size > rpc->config.bytes_max ||
        size > rpc->peers[octo_slot(rpc->tasks[place].from)].bytes_max)
        return OCTO_ERR_RANGE;
    const enum octo_err err =
        end_send(rpc, link, &rpc->tasks[place], OCTO_RPC_ANSWERED, bytes, size);
    if (err != OCTO_ERR_OK)
        return err;
    task_end(rpc, place);
    rpc->counts.tasks_answered++;
    return OCTO_ERR_OK;
}

/* ---- What comes ------------------------------------------------------------------------------ */

/* Returns true if the request is new and its ticket is valid. An invalid ticket is answered with
 * VOID. */
static bool admitted(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_node_id from,
                     const struct frame *frame)
{
    const struct frame void_frame = {.kind = FRAME_VOID,
                                     .place = frame->place,
                                     .ticket = frame->ticket,
                                     .number = frame->number};
    switch (tickets_admit(rpc, from, frame)) {
    case ADMIT_NEW:
        return true;
    case ADMIT_DOUBLED:
        rpc->counts.doubled++;
        return false;
    case ADMIT_VOID:
        break;
    }
    rpc->counts.outdated++;
    (void)rpc_send(rpc, link, from, &void_frame); /* if lost, the request expires */
    return false;
}

static void take_ask(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                     octo_node_id from, const struct frame *frame)
{
    const octo_time_ns due = frame->extra < OCTO_NEVER - now ? now + frame->extra : OCTO_NEVER;
    struct task task = {
        .from = from, .place = frame->place, .ticket = frame->ticket, .number = frame->number};
    if (!served(rpc, frame->code)) {
        (void)end_send(rpc, link, &task, OCTO_RPC_NO_HANDLER, NULL, 0);
        return;
    }
    const uint32_t place = places_take(&rpc->task_places, due);
    if (place == PLACE_NONE) {
        (void)end_send(rpc, link, &task, OCTO_RPC_BUSY, NULL, 0);
        return;
    }
    task.name = ++rpc->task_name * OCTO_RPC_AT_ONCE_MAX + place;
    rpc->tasks[place] = task;
    rpc->counts.tasks++;
    rpc->counts.tasks_taken++;
    rpc->event = (struct octo_rpc_event){
        .kind = OCTO_RPC_EVENT_TASK,
        .node = from,
        .handler = frame->code,
        .task = task.name,
        .deadline = due,
        .bytes = frame->bytes,
        .size = frame->size,
    };
}

static void take_tell(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame)
{
    if (!served(rpc, frame->code)) {
        rpc->counts.refused++;
        return;
    }
    rpc->event = (struct octo_rpc_event){
        .kind = OCTO_RPC_EVENT_TOLD,
        .node = from,
        .handler = frame->code,
        .bytes = frame->bytes,
        .size = frame->size,
    };
}

/* Ends a request with its response, or with the reason why there is none. */
static void take_end(struct octo_rpc *rpc, octo_node_id from, const struct frame *frame,
                     enum octo_rpc_end end)
{
    const uint32_t place = frame->place;
    const struct request *const request = &rpc->requests[place % rpc->config.requests_max];
    if (place >= rpc->config.requests_max || !rpc->request_places.all[place].taken ||
        request->to != from || request->ticket != frame->ticket ||
        request->number != frame->number) {
        rpc->counts.late++;
        return;
    }
    request_end(rpc, place, end, &rpc->event);
    rpc->event.bytes = frame->bytes;
    rpc->event.size = frame->size;
}

void octo_rpc_received(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                       octo_node_id from, const uint8_t *bytes, uint32_t size)
{
    struct frame frame;
    octo_assert(rpc->event.kind == 0); /* the host has drained octo_rpc_next */
    if (from < 1 || from > OCTO_NODE_ID_MAX ||
        !rpc_frame_decode(bytes, size, rpc->config.cluster_id, &frame)) {
        rpc->counts.refused++;
        return;
    }
    switch (frame.kind) {
    case FRAME_HELLO:
        rpc->peers[octo_slot(from)].bytes_max = frame.place;
        tickets_hello(rpc, link, from, &frame);
        return;
    case FRAME_TICKET:
        tickets_given(rpc, from, &frame);
        return;
    case FRAME_ASK:
        if (admitted(rpc, link, from, &frame))
            take_ask(rpc, link, now, from, &frame);
        return;
    case FRAME_TELL:
        if (admitted(rpc, link, from, &frame))
            take_tell(rpc, from, &frame);
        return;
    case FRAME_END:
        take_end(rpc, from, &frame, (enum octo_rpc_end)frame.code);
        return;
    case FRAME_VOID:
        tickets_void(rpc, now, from, frame.ticket);
        if (frame.place != PLACE_NONE)
            take_end(rpc, from, &frame, OCTO_RPC_LOST);
        return;
    case FRAME_KINDS:
        break;
    }
    octo_assert(false); /* rpc_frame_decode accepts no other kinds */
}

bool octo_rpc_next(struct octo_rpc *rpc, const struct octo_rpc_link *link, octo_time_ns now,
                   struct octo_rpc_event *event)
{
    if (rpc->event.kind != 0) {
        *event = rpc->event;
        rpc->event.kind = 0;
        return true;
    }
    while (places_due(&rpc->task_places) <= now) {
        task_end(rpc, places_first(&rpc->task_places));
        rpc->counts.tasks_expired++;
    }
    if (places_due(&rpc->request_places) <= now) {
        const uint32_t place = places_first(&rpc->request_places);
        request_end(rpc, place, rpc->requests[place].end, event);
        return true;
    }
    tickets_tick(rpc, link, now);
    return false;
}

octo_time_ns octo_rpc_deadline(const struct octo_rpc *rpc)
{
    const octo_time_ns due =
        octo_min_u64(places_due(&rpc->request_places), places_due(&rpc->task_places));
    return octo_min_u64(due, tickets_deadline(rpc));
}
