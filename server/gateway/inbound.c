/* The server half of the gateway, which passes the requests of all nodes' clients through this
 * node's kernel.
 *
 * A request's key is its session and sequence number, or an equivalent. A retry replaces the
 * earlier request with that key and goes to the kernel again, which deduplicates commands. The
 * kernel does not deduplicate an OPEN or a CLOSE, and each OPEN creates a session. A retry of those
 * therefore waits for the one that the kernel already has. A new session that no client waits for
 * any more, or that its client cannot be told of, is closed. */
#include "server/gateway/state.h"

#define SWEEP_NS          (100 * OCTO_MS)
#define CLOSE_PATIENCE_MS 1000u

struct key {
    uint64_t first, second;
};

static struct key key_of(const struct request_frame *request_frame, octo_node_id from)
{
    if (request_frame->kind == REQUEST_READ) /* no session's sequence number is this high */
        return (struct key){request_frame->id, ~(uint64_t)from};
    return (struct key){request_frame->session, request_frame->sequence};
}

static uint32_t *bucket_of(const struct octo_gateway *gateway, struct key key)
{
    const uint64_t hash = octo_mix(octo_mix(key.first) + key.second);

    return &gateway->buckets[hash & gateway->buckets_mask];
}

static uint32_t find(const struct octo_gateway *gateway, struct key key)
{
    uint32_t at = *bucket_of(gateway, key);

    while (at != 0) {
        const struct key other =
            key_of(&gateway->inbound[at].request_frame, gateway->inbound[at].from);
        if (other.first == key.first && other.second == key.second)
            break;
        at = gateway->inbound[at].bucket;
    }
    return at;
}

static void command_free(struct octo_gateway *gateway, struct inbound_request *request_frame)
{
    octo_assert(request_frame->owned == NULL ||
                gateway->owned_bytes >= request_frame->request_frame.size);
    if (request_frame->owned != NULL)
        gateway->owned_bytes -= request_frame->request_frame.size;
    octo_deallocate(&gateway->host.heap, request_frame->owned, request_frame->request_frame.size);
    request_frame->owned = NULL;
    request_frame->request_frame.command = NULL;
}

static void forget(struct octo_gateway *gateway, uint32_t number)
{
    struct inbound_request *request_frame = &gateway->inbound[number];
    uint32_t *link = bucket_of(gateway, key_of(&request_frame->request_frame, request_frame->from));

    octo_assert(lists_in(&gateway->inbound_lists, number) != LIST_FREE);
    octo_assert(*link != 0);
    octo_assert(gateway->counts.waiting > 0);
    while (*link != number)
        link = &gateway->inbound[*link].bucket;
    *link = request_frame->bucket;
    command_free(gateway, request_frame);
    lists_move(&gateway->inbound_lists, number, LIST_FREE);
    gateway->counts.waiting--;
    octo_assert(gateway->counts.waiting > 0 || gateway->owned_bytes == 0);
}

/* ---- Answers --------------------------------------------------------------------------------- */

/* Sends an answer to a client. The result may already be in gateway->frame, after the header.
 * Returns false if the answer cannot be sent. It is then dropped, and the client retries. */
static bool tell(struct octo_gateway *gateway, octo_time_ns now, octo_node_id to,
                 const struct answer *answer)
{
    uint8_t *body = gateway->frame + ANSWER_HEADER_BYTES;

    if (to == gateway->options.node_id) {
        gateway_clients_answer(gateway, now, answer);
        return true;
    }
    octo_assert(answer->size <= gateway->frame_bytes - ANSWER_HEADER_BYTES);
    if (answer->size > 0 && answer->result != body)
        memcpy(body, answer->result, answer->size);
    answer_encode(answer, gateway->frame);
    return gateway->host.send(gateway->host.context, to, gateway->frame,
                              ANSWER_HEADER_BYTES + answer->size);
}

/* Answers a request. It is removed first, because its client may send a new one at once. */
static bool settle(struct octo_gateway *gateway, octo_time_ns now, uint32_t number,
                   struct answer answer)
{
    const octo_node_id from = gateway->inbound[number].from;

    answer.id = gateway->inbound[number].request_frame.id;
    answer.attempt = gateway->inbound[number].request_frame.attempt;
    forget(gateway, number);
    return tell(gateway, now, from, &answer);
}

static void refuse(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                   const struct request_frame *request_frame)
{
    const struct answer answer = {
        .status = OCTO_ERR_FULL, .id = request_frame->id, .attempt = request_frame->attempt};

    gateway->counts.inbound_refused++;
    tell(gateway, now, from, &answer);
}

/* ---- Asks ------------------------------------------------------------------------------------ */

/* Copies the command of another node's request. Returns false if there is no space. */
static bool command_keep(struct octo_gateway *gateway, struct inbound_request *kept)
{
    const uint32_t size = kept->request_frame.size;

    if (size == 0)
        return true;
    if (gateway->owned_bytes + size > gateway->options.inbound_bytes_max)
        return false;
    kept->owned = octo_allocate_raw(&gateway->host.heap, size);
    if (kept->owned == NULL)
        return false;
    memcpy(kept->owned, kept->request_frame.command, size);
    kept->request_frame.command = kept->owned;
    gateway->owned_bytes += size;
    return true;
}

void inbound_request(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                     const struct request_frame *request_frame)
{
    const struct key key = key_of(request_frame, from);
    const uint32_t former = find(gateway, key);

    gateway->counts.inbound++;
    if (former != 0 &&
        (request_frame->kind == REQUEST_OPEN || request_frame->kind == REQUEST_CLOSE) &&
        lists_in(&gateway->inbound_lists, former) == INBOUND_KERNEL) {
        octo_assert(gateway->inbound[former].owned == NULL);
        gateway->inbound[former].request_frame = *request_frame;
        gateway->inbound[former].from = from;
        gateway->inbound[former].expires = now + request_frame->patience_ms * OCTO_MS;
        return;
    }
    /* A client has repeated its request on another connection. The first connection may still be
     * waiting, and is told to retry. */
    if (former != 0 && request_frame->kind == REQUEST_COMMAND &&
        (gateway->inbound[former].from != from ||
         gateway->inbound[former].request_frame.id != request_frame->id))
        settle(gateway, now, former, (struct answer){.status = OCTO_ERR_FULL, .doubt = true});
    else if (former != 0)
        forget(gateway, former);
    const uint32_t number =
        lists_take(&gateway->inbound_lists,
                   request_frame->kind == REQUEST_READ ? INBOUND_GATHERED : INBOUND_READY);
    if (number == 0) {
        refuse(gateway, now, from, request_frame);
        return;
    }
    struct inbound_request *kept = &gateway->inbound[number];
    *kept = (struct inbound_request){.request_frame = *request_frame,
                                     .from = from,
                                     .expires = now + request_frame->patience_ms * OCTO_MS};
    if (from != gateway->options.node_id && !command_keep(gateway, kept)) {
        lists_move(&gateway->inbound_lists, number, LIST_FREE);
        refuse(gateway, now, from, request_frame);
        return;
    }
    uint32_t *bucket = bucket_of(gateway, key);
    kept->bucket = *bucket;
    *bucket = number;
    gateway->counts.waiting++;
    octo_assert(gateway->counts.waiting ==
                gateway->inbound_lists.touched - gateway->inbound_lists.heads[LIST_FREE].count);
}

void inbound_forget(struct octo_gateway *gateway, const struct request_frame *request_frame)
{
    const uint32_t number = find(gateway, key_of(request_frame, gateway->options.node_id));

    if (number != 0 && gateway->inbound[number].from == gateway->options.node_id &&
        gateway->inbound[number].request_frame.id == request_frame->id)
        forget(gateway, number);
}

/* Drops all requests of the node `from` or, if that is 0, all expired ones. Returns their
 * number. */
static uint32_t forget_if(struct octo_gateway *gateway, octo_node_id from, octo_time_ns now)
{
    uint32_t forgotten = 0;

    for (uint32_t list = INBOUND_READY; list < INBOUND_ROUNDS + ROUNDS_MAX; list++) {
        uint32_t next = 0;
        for (uint32_t at = gateway->inbound_lists.heads[list].first; at != 0; at = next) {
            const struct inbound_request *request_frame = &gateway->inbound[at];
            next = gateway->inbound_lists.links[at].next;
            if (from == 0 ? request_frame->expires > now : request_frame->from != from)
                continue;
            forget(gateway, at);
            forgotten++;
        }
    }
    return forgotten;
}

void inbound_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    if (now < gateway->swept + SWEEP_NS)
        return;
    gateway->swept = now;
    gateway->counts.inbound_expired += forget_if(gateway, 0, now);
}

void inbound_lost(struct octo_gateway *gateway, octo_node_id node)
{
    (void)forget_if(gateway, node, 0);
}

/* ---- The kernel ------------------------------------------------------------------------------ */

/* One round for all reads that have come since the last one began. */
static bool round_begin(struct octo_gateway *gateway, struct octo_event *event)
{
    const uint64_t round = gateway->last_round + 1;
    const uint32_t at = (uint32_t)(round % ROUNDS_MAX);

    if (gateway->inbound_lists.heads[INBOUND_GATHERED].count == 0 || gateway->rounds[at] != 0)
        return false;
    /* A read must not share a round that began before it arrived. */
    octo_assert(gateway->inbound_lists.heads[INBOUND_ROUNDS + at].count == 0);
    while (gateway->inbound_lists.heads[INBOUND_GATHERED].first != 0)
        lists_move(&gateway->inbound_lists, gateway->inbound_lists.heads[INBOUND_GATHERED].first,
                   INBOUND_ROUNDS + at);
    gateway->last_round = round;
    gateway->rounds[at] = round;
    *event = (struct octo_event){.kind = OCTO_EVENT_READ,
                                 .read = {.id = round, .anywhere = gateway->options.reads_here}};
    return true;
}

/* The newest commands go first, because their clients will wait the longest for an answer. */
static void held_release(struct octo_gateway *gateway, octo_time_ns now)
{
    uint32_t previous;

    gateway->counts.inbound_expired += forget_if(gateway, 0, now);
    for (uint32_t at = gateway->inbound_lists.heads[INBOUND_READY].last; at != 0; at = previous) {
        previous = gateway->inbound_lists.links[at].previous;
        lists_move(&gateway->inbound_lists, at, INBOUND_READY);
    }
}

/* The waiting commands are released between two waits, even if the kernel has added entries. */
static void gather_follow(struct octo_gateway *gateway, octo_time_ns now, octo_index last,
                          octo_index applied)
{
    if (gateway->gather.awaited != 0) {
        if (applied >= gateway->gather.awaited || last < gateway->gather.awaited ||
            now >= gateway->gather.until)
            gateway->gather.awaited = 0;
    } else if (last > gateway->gather.last && last >= applied + gateway->options.gather_entries &&
               gateway->options.gather_ns != 0) {
        gateway->gather.awaited = last;
        gateway->gather.until = now + gateway->options.gather_ns;
    }
    gateway->gather.last = last;
}

octo_time_ns octo_gateway_gathers_until(const struct octo_gateway *gateway)
{
    return gateway->gather.awaited != 0 && gateway->inbound_lists.heads[INBOUND_READY].first != 0
               ? gateway->gather.until
               : OCTO_NEVER;
}

void octo_gateway_backlog(struct octo_gateway *gateway, octo_time_ns now, octo_index last,
                          octo_index applied)
{
    gather_follow(gateway, now, last, applied);
    /* The log is shorter than before if this node has stopped leading. */
    if (applied >= gateway->backlog.index || last < gateway->backlog.index) {
        if (gateway->backlog.draining)
            held_release(gateway, now);
        gateway->backlog.draining = false;
        gateway->backlog.index = last;
        gateway->backlog.since = now;
    } else if (!gateway->backlog.draining &&
               now >= gateway->backlog.since + gateway->options.timeout_ns) {
        gateway->backlog.draining = true;
        gateway->backlog.index = last;
    }
}

/* The kernel copies a command, so its bytes are freed at the next event and not at the answer. */
static void command_give(struct octo_gateway *gateway, struct inbound_request *request_frame)
{
    octo_assert(gateway->given == NULL);
    octo_assert(
        (request_frame->owned != NULL) ==
        (request_frame->from != gateway->options.node_id && request_frame->request_frame.size > 0));
    octo_assert(request_frame->owned == NULL ||
                gateway->owned_bytes >= request_frame->request_frame.size);
    gateway->given = request_frame->owned;
    gateway->given_bytes = request_frame->request_frame.size;
    if (request_frame->owned != NULL)
        gateway->owned_bytes -= request_frame->request_frame.size;
    request_frame->owned = NULL;
    request_frame->request_frame.command = NULL;
}

bool octo_gateway_event(struct octo_gateway *gateway, struct octo_event *event)
{
    const uint32_t number = gateway->inbound_lists.heads[INBOUND_READY].first;

    octo_deallocate(&gateway->host.heap, gateway->given, gateway->given_bytes);
    gateway->given = NULL;
    if (number == 0 || gateway->backlog.draining || gateway->gather.awaited != 0)
        return round_begin(gateway, event);
    const struct request_frame *request_frame = &gateway->inbound[number].request_frame;
    octo_assert(request_frame->kind != REQUEST_READ);
    lists_move(&gateway->inbound_lists, number, INBOUND_KERNEL);
    if (request_frame->kind == REQUEST_COMMAND)
        *event = (struct octo_event){.kind = OCTO_EVENT_REQUEST,
                                     .request = {.client = request_frame->session,
                                                 .sequence = request_frame->sequence,
                                                 .command = request_frame->command,
                                                 .size = request_frame->size,
                                                 .frees = request_frame->frees,
                                                 .opened = true}};
    else if (request_frame->kind == REQUEST_OPEN)
        *event = (struct octo_event){
            .kind = OCTO_EVENT_SESSION,
            .session = {.token = request_frame->session,
                        .frees = (request_frame->session & TOKEN_NEEDS_SPACE) == 0}};
    else
        *event = (struct octo_event){.kind = OCTO_EVENT_SESSION,
                                     .session = {.close = request_frame->session}};
    command_give(gateway, &gateway->inbound[number]);
    return true;
}

/* Returns false if no request waits for this reply, or if it cannot be sent. */
static bool reply(struct octo_gateway *gateway, octo_time_ns now, struct key key,
                  const struct answer *answer)
{
    const uint32_t number = find(gateway, key);

    if (number == 0 || lists_in(&gateway->inbound_lists, number) != INBOUND_KERNEL)
        return false;
    return settle(gateway, now, number, *answer);
}

/* SUPERSEDED travels as STALE with doubt, which ends the request at a node of any release. */
static void command_reply(struct octo_gateway *gateway, octo_time_ns now,
                          const struct octo_effect *effect)
{
    const bool superseded = effect->reply.status == OCTO_ERR_SUPERSEDED;

    (void)reply(gateway, now, (struct key){effect->reply.client, effect->reply.sequence},
                &(struct answer){.status = superseded ? OCTO_ERR_STALE : effect->reply.status,
                                 .doubt = superseded,
                                 .leader = effect->reply.leader,
                                 .result = effect->reply.result,
                                 .size = effect->reply.size});
}

static void session_reply(struct octo_gateway *gateway, octo_time_ns now,
                          const struct octo_effect *effect)
{
    const bool opened = effect->session.token != 0;
    const struct key key = {opened ? effect->session.token : effect->session.client, 0};
    const struct answer answer = {.status = effect->session.status,
                                  .leader = effect->session.leader,
                                  .session = opened ? effect->session.client : 0};

    if (reply(gateway, now, key, &answer) || !opened || answer.status != OCTO_ERR_OK)
        return;
    const struct request_frame close = {
        .kind = REQUEST_CLOSE, .session = answer.session, .patience_ms = CLOSE_PATIENCE_MS};
    inbound_request(gateway, now, gateway->options.node_id, &close);
}

static octo_time_ns stopwatch_read(const struct octo_gateway *gateway)
{
    const struct octo_gateway_host *host = &gateway->host;

    return host->stopwatch != NULL ? host->stopwatch(host->stopwatch_context) : 0;
}

/* Returns false if the reads of this iteration have used up their time. */
static bool read_answer(struct octo_gateway *gateway, octo_time_ns now, uint32_t number)
{
    const struct request_frame *request_frame = &gateway->inbound[number].request_frame;
    struct octo_buffer result = {.bytes = gateway->frame + ANSWER_HEADER_BYTES,
                                 .capacity = gateway->options.result_bytes_max};

    octo_assert(lists_in(&gateway->inbound_lists, number) >= INBOUND_CONFIRMED);
    octo_assert(request_frame->kind == REQUEST_READ);
    if (now != gateway->query_at)
        gateway->query_ns = 0;
    gateway->query_at = now;
    if (gateway->query_ns > gateway->options.query_ns_max)
        return false;
    const octo_time_ns began = stopwatch_read(gateway);
    gateway->host.query(gateway->host.context, request_frame->command, request_frame->size,
                        &result);
    settle(gateway, now, number, (struct answer){.result = result.bytes, .size = result.size});
    gateway->query_ns += stopwatch_read(gateway) - began;
    return true;
}

bool octo_gateway_reads_wait(const struct octo_gateway *gateway)
{
    return gateway->inbound_lists.heads[INBOUND_CONFIRMED].count != 0;
}

/* Any later state may answer a confirmed read. After a restart, the kernel's state may be an
 * earlier one. */
void octo_gateway_reads(struct octo_gateway *gateway, octo_time_ns now, bool readable)
{
    while (octo_gateway_reads_wait(gateway)) {
        const uint32_t number = gateway->inbound_lists.heads[INBOUND_CONFIRMED].first;
        if (!readable || gateway->applied < gateway->confirmed)
            lists_move(&gateway->inbound_lists, number, INBOUND_GATHERED);
        else if (!read_answer(gateway, now, number))
            return;
    }
}

/* The state now has all entries that this round's reads must see. That holds before the node's next
 * step. */
static void round_end(struct octo_gateway *gateway, octo_time_ns now,
                      const struct octo_effect *effect)
{
    const uint32_t at = (uint32_t)(effect->read.id % ROUNDS_MAX);
    const uint32_t list = INBOUND_ROUNDS + at;

    if (gateway->rounds[at] != effect->read.id)
        return;
    while (gateway->inbound_lists.heads[list].first != 0) {
        const uint32_t number = gateway->inbound_lists.heads[list].first;
        if (effect->read.status != OCTO_ERR_OK) {
            settle(gateway, now, number,
                   (struct answer){.status = effect->read.status, .leader = effect->read.leader});
        } else if (octo_gateway_reads_wait(gateway) || !read_answer(gateway, now, number)) {
            lists_move(&gateway->inbound_lists, number, INBOUND_CONFIRMED);
            gateway->confirmed = octo_max_u64(gateway->confirmed, gateway->applied);
        }
    }
    gateway->rounds[at] = 0;
}

/* The kernel will not answer the requests that it had, so their outcomes are indeterminate. */
static void abandoned(struct octo_gateway *gateway, octo_time_ns now)
{
    const struct answer answer = {
        .status = OCTO_ERR_NOT_LEADER, .doubt = true, .leader = gateway->leader};

    while (gateway->inbound_lists.heads[INBOUND_KERNEL].first != 0)
        settle(gateway, now, gateway->inbound_lists.heads[INBOUND_KERNEL].first, answer);
}

void octo_gateway_effect(struct octo_gateway *gateway, octo_time_ns now,
                         const struct octo_effect *effect)
{
    switch (effect->kind) {
    case OCTO_EFFECT_REPLY:
        command_reply(gateway, now, effect);
        break;
    case OCTO_EFFECT_SESSION:
        session_reply(gateway, now, effect);
        break;
    case OCTO_EFFECT_READ:
        round_end(gateway, now, effect);
        break;
    case OCTO_EFFECT_ABANDONED:
        abandoned(gateway, now);
        break;
    case OCTO_EFFECT_SEND:
    case OCTO_EFFECT_DISK:
    case OCTO_EFFECT_TRACE:
    case OCTO_EFFECT_HALT:
    case OCTO_EFFECT_MEMBERS:
    case OCTO_EFFECT_LEAD:
        break;
    }
}
