/* An outgoing shipment. */
#include "kernel/ship/state.h"

static struct frame_name name_of(const struct octo_ship *ship, const struct sending *sending)
{
    return (struct frame_name){.start = ship->options.start,
                               .generation = sending->generation,
                               .place = (uint8_t)(sending - ship->sendings)};
}

static uint64_t piece_end(const struct sending *sending, uint64_t index)
{
    return octo_min_u64(sending->offer.size, (index + 1) * sending->piece_bytes);
}

static uint64_t *order_of(struct sending *sending, uint64_t index)
{
    return &sending->orders[index % OCTO_SHIP_WINDOW_MAX];
}

/* Whether the receiver lacks this piece. */
static bool is_missing(const struct sending *sending, uint64_t index)
{
    return index >= sending->base && (index - sending->base >= OCTO_SHIP_WINDOW_MAX ||
                                      (sending->got >> (index - sending->base) & 1) == 0);
}

/* ---- The end --------------------------------------------------------------------------------- */

static void end_as(struct sending *sending, enum octo_ship_end end)
{
    octo_assert(end != OCTO_SHIP_END_NONE);
    if (sending->end == OCTO_SHIP_END_NONE)
        sending->end = end;
    for (uint32_t i = 0; i < SLOTS; i++) {
        if (sending->slots[i].state != SLOT_READING)
            sending->slots[i].state = SLOT_FREE;
    }
}

void ship_sending_stop(struct octo_ship *ship, struct sending *sending, enum octo_ship_end end)
{
    const struct frame_name name = name_of(ship, sending);

    ship_answer(ship, sending->offer.node, FRAME_STOP, &name, ship_end_there(end));
    end_as(sending, end);
}

static bool is_reading(const struct sending *sending)
{
    for (uint32_t i = 0; i < SLOTS; i++) {
        if (sending->slots[i].state == SLOT_READING)
            return true;
    }
    return false;
}

/* ---- What the receiver says ------------------------------------------------------------------ */

/* Adopts a new epoch of the receiver. */
static void begin(struct sending *sending, const struct frame *frame)
{
    sending->epoch = frame->epoch;
    sending->epoch_asked = frame->asked;
    sending->piece_bytes = frame->piece_bytes;
    sending->base = frame->base;
    sending->limit = frame->limit;
    sending->got = frame->got;
    memset(sending->orders, 0, sizeof sending->orders);
}

/* Applies a STATE of the current epoch. Returns false if it reports no progress. */
static bool go_on(struct sending *sending, const struct frame *frame)
{
    const uint64_t gained = frame->base - sending->base;
    const uint64_t got = frame->got | (gained == 0 ? sending->got : 0);
    const bool news = gained > 0 || got != sending->got || frame->limit > sending->limit;

    for (uint64_t i = 0; i < gained && i < OCTO_SHIP_WINDOW_MAX; i++)
        *order_of(sending, sending->base + i) = ORDER_TO_SEND;
    sending->base = frame->base;
    sending->got = got;
    sending->limit = octo_max_u64(sending->limit, frame->limit);
    return news;
}

/* A piece is lost if it was sent before the query and is missing in the answer. */
static void find_lost(struct sending *sending)
{
    for (uint64_t i = sending->base; i < sending->limit; i++) {
        uint64_t *const order = order_of(sending, i);
        if (is_missing(sending, i) && *order <= sending->asked_order)
            *order = ORDER_TO_SEND;
    }
}

static void state(const struct octo_ship *ship, octo_time_ns now, struct sending *sending,
                  const struct frame *frame)
{
    bool news = true;

    sending->heard = now;
    if (frame->epoch == 0 || frame->asked > sending->asked)
        return;
    if (frame->piece_bytes > ship->options.piece_bytes)
        return;
    if (frame->epoch != sending->epoch) {
        /* Ignore a delayed STATE from an earlier epoch. It cannot answer a query that was sent
         * after this epoch began. */
        if (frame->asked <= sending->epoch_asked)
            return;
        begin(sending, frame);
    } else if (frame->base < sending->base) {
        return; /* out of date */
    } else {
        news = go_on(sending, frame);
    }
    if (frame->asked == sending->asked)
        find_lost(sending);
    if (news) {
        sending->pause = ship->options.probe_ns;
        sending->ask_at = now + sending->pause;
    }
}

void ship_sending_frame(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                        const struct frame *frame)
{
    if (frame->name.start != ship->options.start || frame->name.place >= ship->options.sending_max)
        return; /* for an earlier incarnation; the receiver awaits the same offer from this one */
    struct sending *const sending = &ship->sendings[frame->name.place];
    const bool last = sending->generation == frame->name.generation && sending->offer.node == from;
    if (!last || sending->end != OCTO_SHIP_END_NONE) {
        /* The receiver missed the end of this shipment. */
        if (frame->kind == FRAME_STATE)
            ship_answer(ship, from, FRAME_STOP, &frame->name,
                        last ? ship_end_there(sending->end) : OCTO_SHIP_GIVEN_UP);
    } else if (frame->kind == FRAME_STATE) {
        state(ship, now, sending, frame);
    } else {
        end_as(sending, frame->end);
    }
}

/* ---- Reading and hashing --------------------------------------------------------------------- */

/* Hashes the pieces that were read, in order, and releases them for sending. */
static void hash_read(struct sending *sending)
{
    for (uint32_t i = 0; i < SLOTS; i++) {
        struct slot *const slot = &sending->slots[i];
        if (slot->state != SLOT_READ || slot->offset > sending->hashed)
            continue;
        const uint64_t end = slot->offset + slot->size;
        if (end > sending->hashed) {
            const uint8_t *const bytes = slot->frame + FRAME_PIECE_BYTES;
            (void)crypto_generichash_update(
                &sending->hash, bytes + (sending->hashed - slot->offset), end - sending->hashed);
            sending->hashed = end;
            i = UINT32_MAX; /* restart: an earlier slot may be next */
        }
        slot->state = slot->send ? SLOT_READY : SLOT_FREE;
    }
    if (sending->hashed == sending->offer.size && !sending->digested) {
        (void)crypto_generichash_final(&sending->hash, sending->digest, sizeof sending->digest);
        sending->digested = true;
        sending->ask = true; /* send the hash to the receiver */
    }
}

static bool read_piece(struct sending *sending, struct slot *slot, uint64_t from, uint64_t index,
                       bool send)
{
    slot->state = SLOT_READING;
    slot->epoch = sending->epoch;
    slot->offset = from;
    slot->size = (uint32_t)(piece_end(sending, index) - from);
    slot->index = index;
    slot->send = send;
    if (is_missing(sending, index))
        *order_of(sending, index) = send ? ORDER_ON_ITS_WAY : ORDER_TO_SEND;
    return true;
}

/* Reads lost pieces first, and then new ones within the receive window. Returns false if there are
 * none. */
static bool read_next(struct sending *sending, struct slot *slot)
{
    for (uint64_t i = sending->base; i < sending->limit; i++) {
        if (i * sending->piece_bytes >= sending->read || piece_end(sending, i) > sending->read)
            break;
        if (is_missing(sending, i) && *order_of(sending, i) == ORDER_TO_SEND)
            return read_piece(sending, slot, i * sending->piece_bytes, i, true);
    }
    if (sending->read == sending->offer.size)
        return false;
    const uint64_t index = sending->read / sending->piece_bytes;
    const bool missing = is_missing(sending, index);
    if (missing && index >= sending->limit)
        return false;
    /* `read` lies inside a piece only after the receiver has changed the piece size. That piece is
     * then read again for sending. */
    const bool whole = sending->read == index * sending->piece_bytes;
    const uint64_t from = sending->read;
    sending->read = piece_end(sending, index);
    return read_piece(sending, slot, from, index, missing && whole);
}

void ship_sending_done(struct octo_ship *ship, uint32_t job, bool good)
{
    struct sending *const sending = &ship->sendings[job / SLOTS];
    struct slot *const slot = &sending->slots[job % SLOTS];

    octo_assert(slot->state == SLOT_READING);
    slot->state = sending->end == OCTO_SHIP_END_NONE && good ? SLOT_READ : SLOT_FREE;
    if (!good && sending->end == OCTO_SHIP_END_NONE)
        ship_sending_stop(ship, sending, OCTO_SHIP_UNREADABLE);
}

/* ---- What there is to do --------------------------------------------------------------------- */

static void ask(struct octo_ship *ship, struct sending *sending, struct octo_ship_event *event)
{
    struct frame frame = {.kind = FRAME_OFFER,
                          .name = name_of(ship, sending),
                          .offer = sending->offer,
                          .piece_bytes = ship->options.piece_bytes,
                          .asked = sending->asked + 1,
                          .hashed = sending->digested};

    memcpy(frame.digest, sending->digest, sizeof frame.digest);
    ship_send(ship, event, SENT_QUESTION, sending->offer.node, ship->frame,
              ship_frame_encode(&frame, ship->frame));
}

/* Returns the slot of a piece that is ready and still needed, or SLOTS. */
static uint32_t ready(struct sending *sending)
{
    for (uint32_t i = 0; i < SLOTS; i++) {
        struct slot *const slot = &sending->slots[i];
        if (slot->state != SLOT_READY)
            continue;
        if (slot->epoch == sending->epoch && is_missing(sending, slot->index))
            return i;
        slot->state = SLOT_FREE;
    }
    return SLOTS;
}

static void send_piece(struct octo_ship *ship, struct sending *sending, uint32_t number,
                       struct octo_ship_event *event)
{
    const struct slot *const slot = &sending->slots[number];
    const struct frame frame = {.kind = FRAME_PIECE,
                                .name = name_of(ship, sending),
                                .piece_bytes = sending->piece_bytes,
                                .index = slot->index,
                                .size = slot->size};

    ship->sent_slot = number;
    ship_send(ship, event, SENT_PIECE, sending->offer.node, slot->frame,
              ship_frame_encode(&frame, slot->frame));
}

void ship_sending_sent(struct octo_ship *ship, octo_time_ns now)
{
    struct sending *const sending = &ship->sendings[ship->sent_place];

    if (ship->sent == SENT_QUESTION) {
        sending->ask = false;
        sending->asked++;
        sending->asked_order = sending->order;
        sending->ask_at = now + sending->pause;
        sending->pause = octo_min_u64(2 * sending->pause, PROBE_DOUBLES * ship->options.probe_ns);
    } else {
        struct slot *const slot = &sending->slots[ship->sent_slot];
        slot->state = SLOT_FREE;
        *order_of(sending, slot->index) = ++sending->order;
    }
}

static bool read_more(struct sending *sending, uint32_t place, struct octo_ship_event *event)
{
    uint32_t free = 0;

    while (free < SLOTS && sending->slots[free].state != SLOT_FREE)
        free++;
    if (free == SLOTS || sending->epoch == 0 || !read_next(sending, &sending->slots[free]))
        return false;
    event->kind = OCTO_SHIP_READ;
    event->job = place * SLOTS + free;
    event->offset = sending->slots[free].offset;
    event->size = sending->slots[free].size;
    event->room = sending->slots[free].frame + FRAME_PIECE_BYTES;
    return true;
}

static bool end_tell(struct sending *sending, struct octo_ship_event *event)
{
    if (is_reading(sending))
        return false;
    event->kind = OCTO_SHIP_ENDED;
    event->end = sending->end;
    event->digest = sending->digested ? sending->digest : NULL;
    sending->used = false;
    return true;
}

bool ship_sending_next(struct octo_ship *ship, uint32_t place, octo_time_ns now,
                       struct octo_ship_event *event)
{
    struct sending *const sending = &ship->sendings[place];

    if (!sending->used)
        return false;
    event->node = sending->offer.node;
    if (sending->end == OCTO_SHIP_END_NONE && now >= sending->heard + ship->options.silence_ns)
        ship_sending_stop(ship, sending, OCTO_SHIP_SILENT);
    if (sending->end != OCTO_SHIP_END_NONE)
        return end_tell(sending, event);
    hash_read(sending);
    const bool sends = ship_sends(ship, now, sending->offer.node);
    if (sends && (sending->ask || now >= sending->ask_at)) {
        ask(ship, sending, event);
        return true;
    }
    const uint32_t piece = ready(sending);
    if (piece < SLOTS && sends && now >= ship->rate_at) {
        send_piece(ship, sending, piece, event);
        return true;
    }
    return read_more(sending, place, event);
}

octo_time_ns ship_sending_due(const struct octo_ship *ship, const struct sending *sending)
{
    const octo_node_id node = sending->offer.node;
    octo_time_ns due = sending->heard + ship->options.silence_ns;

    if (sending->end != OCTO_SHIP_END_NONE)
        return OCTO_NEVER; /* the host is still reading */
    if (!ship_up(ship, node))
        return due;
    due = octo_min_u64(due, sending->ask
                                ? ship->retry_at[octo_slot(node)]
                                : octo_max_u64(sending->ask_at, ship->retry_at[octo_slot(node)]));
    for (uint32_t i = 0; i < SLOTS; i++) {
        if (sending->slots[i].state == SLOT_READY)
            due = octo_min_u64(due, octo_max_u64(ship->retry_at[octo_slot(node)], ship->rate_at));
    }
    return due;
}
