/* The records of links that are up: splitting and reassembling the lanes' messages, and PING and
 * PONG. */
#include "server/transport/endpoint.h"

uint8_t *lanes_text(const struct link *link)
{
    return link->out + link->out_used + RECORD_HEADER_BYTES + RECORD_KIND_BYTES;
}

/* Both sides count records in the same way, so a key change needs no announcement. */
static void rekey(struct noise_cipher *cipher)
{
    if ((cipher->nonce & (cipher->suite->rekey_messages - 1)) == 0)
        noise_rekey(cipher);
}

bool lanes_seal(struct link *link, uint8_t kind, uint32_t size)
{
    uint8_t *const record = link->out + link->out_used;
    uint8_t *const text = record + RECORD_HEADER_BYTES;
    octo_assert(link->out_used + RECORD_EXTRA + size <= link->out_capacity);
    octo_assert(link->sending.has_key); /* Without a key, the text would be sent in the clear. */
    text[0] = kind;
    if (noise_encrypt(&link->sending, NULL, 0, text, RECORD_KIND_BYTES + size, text) != OCTO_ERR_OK)
        return false;
    rekey(&link->sending);
    record_header(record, RECORD_KIND_BYTES + size + NOISE_TAG_BYTES);
    link->out_used += RECORD_EXTRA + size;
    return true;
}

enum octo_err lanes_open(struct octo_endpoint *endpoint, struct link *link,
                         const struct record *record, uint32_t *size)
{
    octo_assert(link->receiving.has_key); /* Without a key, any record would pass. */
    if (record->size < NOISE_TAG_BYTES + RECORD_KIND_BYTES)
        return OCTO_ERR_TRUNCATED;
    const enum octo_err err =
        noise_decrypt(&link->receiving, NULL, 0, record->body, record->size, endpoint->plain);
    if (err != OCTO_ERR_OK)
        return err;
    rekey(&link->receiving);
    *size = record->size - NOISE_TAG_BYTES;
    return OCTO_ERR_OK;
}

/* ---- What comes
 * ------------------------------------------------------------------------------
 */

/* Kernel messages name their sender and receiver, and are dropped if those do not match the
 * authenticated nodes. Requests name no nodes, so the event reports their sender. */
static bool vouched(octo_node_id self, const struct octo_transport_event *event)
{
    struct octo_message_name name;
    if (event->lane != OCTO_LANE_KERNEL && event->lane != OCTO_LANE_BULK)
        return true;
    return octo_message_peek(event->bytes, event->size, &name) &&
           octo_slot(name.from) == event->node && octo_slot(name.to) == self;
}

void transport_message_admit(octo_node_id self, struct octo_transport_event *event,
                             struct octo_transport_counts *counts)
{
    if (event->lane == OCTO_LANE_SHIP &&
        octo_message_begins(event->bytes, event->size, OCTO_MESSAGE_CHUNK_REQUEST))
        event->lane = OCTO_LANE_BULK; /* a frame of a shipment begins with its checksum */
    if (vouched(self, event)) {
        event->kind = OCTO_TRANSPORT_MESSAGE;
        counts->messages_received++;
        return;
    }
    event->kind = OCTO_TRANSPORT_REFUSED;
    event->refusal = OCTO_REFUSAL_SENDER;
    counts->refusals[OCTO_REFUSAL_SENDER]++;
}

static void deliver(struct octo_endpoint *endpoint, const struct link *link, enum octo_lane lane,
                    const uint8_t *bytes, uint32_t size)
{
    octo_assert(endpoint->message.kind == 0); /* The previous message has been fetched. */
    octo_assert(size <= endpoint->message_bytes_max);
    endpoint->message = (struct octo_transport_event){
        .stream = link_stream(endpoint, link),
        .node = link->node,
        .lane = lane,
        .bytes = bytes,
        .size = size,
        .tag = link->tag,
    };
    transport_message_admit(endpoint->node_id, &endpoint->message, &endpoint->counts);
}

/* Takes the next piece of a message. */
static void piece(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                  enum octo_lane lane, bool more, const uint8_t *bytes, uint32_t size)
{
    struct assembly *const assembly = &endpoint->peers[link->node].assemblies[lane - 1];
    octo_assert(endpoint->peers[link->node].accepted[link->kind] == link_stream(endpoint, link));
    octo_assert(assembly->used <= endpoint->message_bytes_max);
    if (size == 0) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_MALFORMED, 0);
    } else if (size > endpoint->message_bytes_max - assembly->used) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_OVERSIZED, 0);
    } else if (assembly->used == 0 && !more) {
        deliver(endpoint, link, lane, bytes, size); /* the usual case, without a copy */
    } else {
        memcpy(assembly->bytes + assembly->used, bytes, size);
        assembly->used += size;
        if (!more) {
            deliver(endpoint, link, lane, assembly->bytes, assembly->used);
            assembly->used = 0;
        }
    }
}

void lanes_record(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now,
                  const struct record *record)
{
    uint32_t size;
    if (lanes_open(endpoint, link, record, &size) != OCTO_ERR_OK) {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_ALTERED, 0);
        return;
    }
    const uint8_t kind = endpoint->plain[0];
    const enum octo_lane lane = (enum octo_lane)(kind & ~RECORD_MORE);
    const bool is_lane = lane >= OCTO_LANE_KERNEL && lane < OCTO_LANE_COUNT;
    if (link->dialed && kind == RECORD_PONG) {
        return;
    } else if (!link->dialed && kind == RECORD_PING) {
        link->pong = true;
        link_write(endpoint, link);
    } else if (!link->dialed && is_lane && lane_kind(lane) == link->kind) {
        piece(endpoint, link, now, lane, (kind & RECORD_MORE) != 0,
              endpoint->plain + RECORD_KIND_BYTES, size - RECORD_KIND_BYTES);
    } else {
        link_refuse(endpoint, link, now, OCTO_REFUSAL_MALFORMED, 0);
    }
}

static bool incomplete(const struct octo_endpoint *endpoint, const struct link *link)
{
    const struct assembly *const assemblies = endpoint->peers[link->node].assemblies;

    return link->in.used != 0 || assemblies[kind_lane(link->kind) - 1].used != 0 ||
           (link->kind == LINK_MESSAGES && assemblies[OCTO_LANE_REQUEST - 1].used != 0);
}

/* A backlog on a slow link holds up the sender's heartbeats and PINGs. Its bytes stand in for both.
 * Occasional small messages must not count, because a leader that wants to be replaced sends no
 * heartbeats but still answers requests. */
void lanes_progress(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    if (endpoint->receiving_ns == 0 || link->dialed)
        return;
    if (!incomplete(endpoint, link)) {
        link->receiving_at = 0;
        return;
    }
    if (link->receiving_at != 0 && now < link->receiving_at)
        return;
    if (link->receiving_at != 0) {
        link->pong = true;
        link_write(endpoint, link);
        if (link->kind == LINK_MESSAGES || link->kind == LINK_BULK)
            link_tell(endpoint, link, TELL_RECEIVING);
    }
    link->receiving_at = now + endpoint->receiving_ns;
}

/* ---- What goes
 * -------------------------------------------------------------------------------
 */

/* Returns the next lane to send from, or 0 if nothing is queued. Two lanes of one link alternate
 * record by record, so that neither waits for a long message of the other. */
static enum octo_lane lane_next(struct peer *peer, enum link_kind kind)
{
    if (kind != LINK_MESSAGES)
        return peer_queue(peer, kind_lane(kind))->messages > 0 ? kind_lane(kind) : 0;
    const enum octo_lane after =
        peer->turn == OCTO_LANE_KERNEL ? OCTO_LANE_REQUEST : OCTO_LANE_KERNEL;
    const enum octo_lane other = after == OCTO_LANE_KERNEL ? OCTO_LANE_REQUEST : OCTO_LANE_KERNEL;
    if (peer_queue(peer, after)->messages > 0)
        return after;
    return peer_queue(peer, other)->messages > 0 ? other : 0;
}

static bool space(const struct octo_endpoint *endpoint, const struct link *link)
{
    return link->out_capacity - link->out_used >= endpoint->record_bytes_max;
}

static bool signal(struct link *link, bool *wanted, enum record_kind kind)
{
    if (!*wanted || link->out_capacity - link->out_used < RECORD_EXTRA)
        return true;
    *wanted = false;
    return lanes_seal(link, (uint8_t)kind, 0);
}

void lanes_fill(struct octo_endpoint *endpoint, struct link *link, octo_time_ns now)
{
    octo_assert(link->state == LINK_UP);
    octo_assert(!(link->dialed ? link->pong : link->ping)); /* Only the dialler sends PING. */
    bool good = signal(link, &link->ping, RECORD_PING) && signal(link, &link->pong, RECORD_PONG);
    struct peer *const peer = &endpoint->peers[link->node];
    while (good && link->dialed && space(endpoint, link)) {
        const enum octo_lane lane = lane_next(peer, link->kind);
        if (lane == 0)
            break;
        bool last;
        const uint32_t size = queue_take(peer_queue(peer, lane), lanes_text(link),
                                         endpoint->record_bytes_max - RECORD_EXTRA, &last);
        good = lanes_seal(link, (uint8_t)(lane | (last ? 0 : RECORD_MORE)), size);
        peer->turn = (uint8_t)lane;
        endpoint->counts.messages_sent += last ? 1 : 0;
    }
    if (!good) /* the key's nonces are used up; a new connection has new ones */
        link_refuse(endpoint, link, now, OCTO_REFUSAL_NONE, 0);
}
