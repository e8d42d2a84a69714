/* An incoming shipment. */
#include "kernel/ship/state.h"

static uint64_t buffer_bit(const struct octo_ship *ship, uint64_t index)
{
    return 1ull << (index % ship->options.window_pieces);
}

static uint8_t *buffer(const struct octo_ship *ship, const struct receiving *receiving,
                       uint64_t index)
{
    return receiving->buffers +
           (index % ship->options.window_pieces) * (size_t)ship->options.piece_bytes;
}

static uint32_t piece_size(const struct receiving *receiving, uint64_t index)
{
    const uint64_t from = index * receiving->piece_bytes;
    return (uint32_t)octo_min_u64(receiving->offer.size - from, receiving->piece_bytes);
}

/* Returns the end of the receive window, as a piece index. */
static uint64_t space_end(const struct octo_ship *ship, const struct receiving *receiving)
{
    return octo_min_u64(receiving->oldest + ship->options.window_pieces, receiving->count);
}

/* Starts a new epoch, from nothing or from `part` existing pieces. */
static void begin(struct octo_ship *ship, struct receiving *receiving, uint64_t part)
{
    receiving->epoch = octo_mix(octo_mix(ship->options.start) + ++ship->epochs) | 1;
    receiving->part = part;
    receiving->fetched = receiving->base = receiving->oldest = receiving->told_limit = 0;
    receiving->here = receiving->busy = 0;
    receiving->again = false;
    receiving->tell = true;
    (void)crypto_generichash_init(&receiving->hash, NULL, 0, OCTO_SHIP_DIGEST_BYTES);
}

/* ---- The end --------------------------------------------------------------------------------- */

static void remember(struct octo_ship *ship, const struct receiving *receiving,
                     enum octo_ship_end end)
{
    ship->ended[octo_slot(receiving->offer.node)][receiving->sender.place] =
        (struct ended){.start = receiving->sender.start,
                       .generation = receiving->sender.generation,
                       .end = (uint8_t)end};
}

void ship_receiving_end(struct octo_ship *ship, struct receiving *receiving, enum octo_ship_end end)
{
    octo_assert(end != OCTO_SHIP_END_NONE);
    if (receiving->end != OCTO_SHIP_END_NONE)
        return;
    receiving->end = end;
    remember(ship, receiving, ship_end_there(end));
    ship_answer(ship, receiving->offer.node, FRAME_OVER, &receiving->sender, ship_end_there(end));
}

void ship_receiving_accept(struct octo_ship *ship, struct receiving *receiving, uint64_t part)
{
    const uint64_t bytes = octo_min_u64(part, receiving->offer.size);

    if (receiving->state != RECEIVING_OFFERED || receiving->end != OCTO_SHIP_END_NONE)
        return;
    receiving->state = RECEIVING_PIECES;
    receiving->count =
        (receiving->offer.size + receiving->piece_bytes - 1) / receiving->piece_bytes;
    begin(ship, receiving,
          bytes == receiving->offer.size ? receiving->count : bytes / receiving->piece_bytes);
}

/* ---- What the sender says -------------------------------------------------------------------- */

static bool same_sender(const struct frame_name *a, const struct frame_name *b)
{
    return a->start == b->start && a->place == b->place && a->generation == b->generation;
}

static bool same_content(const struct octo_ship_offer *a, const struct octo_ship_offer *b)
{
    return a->size == b->size && a->version == b->version && a->tag == b->tag &&
           a->name_bytes == b->name_bytes &&
           (a->name_bytes == 0 || memcmp(a->name, b->name, a->name_bytes) == 0);
}

/* Returns the active shipment that a frame refers to, or NULL. An OFFER from a restarted sender
 * resumes its earlier shipment of the same content. */
static struct receiving *find(const struct octo_ship *ship, octo_node_id from,
                              const struct frame *frame)
{
    struct receiving *twin = NULL;

    for (uint32_t i = 0; i < ship->options.receiving_max; i++) {
        struct receiving *const receiving = &ship->receivings[i];
        if (receiving->state == RECEIVING_FREE || receiving->end != OCTO_SHIP_END_NONE ||
            receiving->offer.node != from)
            continue;
        if (same_sender(&receiving->sender, &frame->name))
            return receiving;
        if (frame->kind == FRAME_OFFER && receiving->sender.start != frame->name.start &&
            same_content(&receiving->offer, &frame->offer))
            twin = receiving;
    }
    if (twin != NULL) {
        twin->sender = frame->name;
        twin->asked = 0;
    }
    return twin;
}

/* The sender has reused this table entry, so it abandoned the old shipment and its STOP was
 * lost. */
static void find_left(struct octo_ship *ship, octo_node_id from, const struct frame_name *name)
{
    for (uint32_t i = 0; i < ship->options.receiving_max; i++) {
        struct receiving *const receiving = &ship->receivings[i];
        if (receiving->state != RECEIVING_FREE && receiving->offer.node == from &&
            receiving->sender.start == name->start && receiving->sender.place == name->place &&
            receiving->sender.generation < name->generation)
            ship_receiving_end(ship, receiving, OCTO_SHIP_GIVEN_UP);
    }
}

/* Returns true if the shipment has ended. The outcome of the latest one is resent, because the
 * sender missed it; frames for older ones are stale. */
static bool has_ended(struct octo_ship *ship, octo_node_id from, const struct frame_name *name)
{
    const struct ended *const ended = &ship->ended[octo_slot(from)][name->place];

    if (ended->start != name->start || name->generation > ended->generation)
        return false;
    if (name->generation == ended->generation)
        ship_answer(ship, from, FRAME_OVER, name, (enum octo_ship_end)ended->end);
    return true;
}

static void begin_offered(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                          const struct frame *frame)
{
    struct receiving *receiving = ship->receivings;
    const struct receiving *const end = receiving + ship->options.receiving_max;

    while (receiving < end && receiving->state != RECEIVING_FREE)
        receiving++;
    if (receiving == end) { /* the table is full; the sender will retry */
        ship_answer(ship, from, FRAME_STATE, &frame->name, OCTO_SHIP_END_NONE);
        return;
    }
    uint8_t *const buffers = receiving->buffers;
    *receiving = (struct receiving){
        .state = RECEIVING_OFFERED,
        .generation = receiving->generation + 1,
        .sender = frame->name,
        .piece_bytes = (uint32_t)octo_min_u64(frame->piece_bytes, ship->options.piece_bytes),
        .buffers = buffers,
    };
    ship_copy(&receiving->offer, receiving->name, &frame->offer);
    receiving->offer.node = from;
    receiving->heard = now;
    receiving->pause = ship->options.probe_ns;
    receiving->tell_at = now + receiving->pause;
}

static void offer(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                  const struct frame *frame)
{
    if (ship->options.receiving_max == 0) {
        ship_answer(ship, from, FRAME_OVER, &frame->name, OCTO_SHIP_NOBODY);
        return;
    }
    if (has_ended(ship, from, &frame->name))
        return;
    struct receiving *receiving = find(ship, from, frame);
    if (receiving == NULL) {
        find_left(ship, from, &frame->name);
        begin_offered(ship, now, from, frame);
        receiving = find(ship, from, frame);
    }
    if (receiving == NULL)
        return;
    receiving->asked = (uint32_t)octo_max_u64(receiving->asked, frame->asked);
    receiving->tell = true;
    if (frame->hashed) {
        receiving->digested = true;
        memcpy(receiving->digest, frame->digest, sizeof receiving->digest);
    }
}

static void piece(const struct octo_ship *ship, struct receiving *receiving,
                  const struct frame *frame)
{
    const uint64_t index = frame->index;

    if (receiving->state != RECEIVING_PIECES || receiving->again ||
        frame->piece_bytes != receiving->piece_bytes)
        return;
    receiving->tell = true;
    if (receiving->base < receiving->part || index < receiving->base ||
        index >= space_end(ship, receiving) || frame->size != piece_size(receiving, index) ||
        (receiving->here & buffer_bit(ship, index)) != 0)
        return;
    memcpy(buffer(ship, receiving, index), frame->bytes, frame->size);
    receiving->here |= buffer_bit(ship, index);
}

void ship_receiving_frame(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                          const struct frame *frame)
{
    if (frame->kind == FRAME_OFFER)
        offer(ship, now, from, frame);
    struct receiving *const receiving = find(ship, from, frame);
    if (receiving == NULL)
        return;
    receiving->heard = now;
    receiving->pause = ship->options.probe_ns;
    receiving->tell_at = now + receiving->pause;
    if (frame->kind == FRAME_PIECE)
        piece(ship, receiving, frame);
    else if (frame->kind == FRAME_STOP)
        ship_receiving_end(ship, receiving,
                           frame->end == OCTO_SHIP_COMPLETE ? OCTO_SHIP_GIVEN_UP : frame->end);
}

/* ---- What there is to do --------------------------------------------------------------------- */

static void tell(struct octo_ship *ship, struct receiving *receiving, struct octo_ship_event *event)
{
    struct frame frame = {
        .kind = FRAME_STATE, .name = receiving->sender, .asked = receiving->asked};

    if (receiving->epoch != 0) {
        frame.epoch = receiving->epoch;
        frame.piece_bytes = receiving->piece_bytes;
        frame.base = octo_max_u64(receiving->base, receiving->part);
        frame.limit =
            receiving->base < receiving->part ? receiving->part : space_end(ship, receiving);
        for (uint64_t i = frame.base; i < frame.limit; i++) {
            if ((receiving->here & buffer_bit(ship, i)) != 0)
                frame.got |= 1ull << (i - frame.base);
        }
        receiving->told_limit = frame.limit;
    }
    ship_send(ship, event, SENT_STATE, receiving->offer.node, ship->frame,
              ship_frame_encode(&frame, ship->frame));
}

void ship_receiving_sent(struct octo_ship *ship, octo_time_ns now)
{
    struct receiving *const receiving =
        &ship->receivings[ship->sent_place - ship->options.sending_max];

    receiving->tell = false;
    receiving->tell_at = now + receiving->pause;
    receiving->pause = octo_min_u64(2 * receiving->pause, PROBE_DOUBLES * ship->options.probe_ns);
}

static uint32_t job_of(const struct octo_ship *ship, const struct receiving *receiving,
                       uint64_t index)
{
    return JOB_RECEIVING + (uint32_t)(receiving - ship->receivings) * OCTO_SHIP_WINDOW_MAX +
           (uint32_t)(index % ship->options.window_pieces);
}

/* Hashes the next pieces in order, and writes each unless it belongs to the existing partial
 * data. */
static bool take_piece(const struct octo_ship *ship, struct receiving *receiving,
                       struct octo_ship_event *event)
{
    while (receiving->base < receiving->count &&
           (receiving->here & buffer_bit(ship, receiving->base)) != 0) {
        const uint64_t index = receiving->base++;
        const uint32_t size = piece_size(receiving, index);
        receiving->here &= ~buffer_bit(ship, index);
        (void)crypto_generichash_update(&receiving->hash, buffer(ship, receiving, index), size);
        if (index < receiving->part) {
            receiving->oldest = receiving->base;
            receiving->tell = receiving->tell || receiving->base == receiving->part;
            continue;
        }
        receiving->busy |= buffer_bit(ship, index);
        event->kind = OCTO_SHIP_WRITE;
        event->job = job_of(ship, receiving, index);
        event->offset = index * receiving->piece_bytes;
        event->size = size;
        event->bytes = buffer(ship, receiving, index);
        return true;
    }
    return false;
}

static bool fetch_piece(const struct octo_ship *ship, struct receiving *receiving,
                        struct octo_ship_event *event)
{
    const uint64_t index = receiving->fetched;

    if (index >= receiving->part || index >= space_end(ship, receiving))
        return false;
    receiving->fetched++;
    receiving->busy |= buffer_bit(ship, index);
    event->kind = OCTO_SHIP_READ;
    event->job = job_of(ship, receiving, index);
    event->offset = index * receiving->piece_bytes;
    event->size = piece_size(receiving, index);
    event->room = buffer(ship, receiving, index);
    return true;
}

/* Compares the hashes, once all data is written and the sender has sent its hash. */
static bool judge(struct octo_ship *ship, struct receiving *receiving,
                  struct octo_ship_event *event)
{
    uint8_t digest[OCTO_SHIP_DIGEST_BYTES];
    crypto_generichash_state hash = receiving->hash;

    (void)crypto_generichash_final(&hash, digest, sizeof digest);
    if (memcmp(digest, receiving->digest, sizeof digest) == 0) {
        receiving->state = RECEIVING_KEEPS;
        receiving->keeps = true;
        event->kind = OCTO_SHIP_KEEP;
        event->job = JOB_KEEP + (uint32_t)(receiving - ship->receivings);
        return true;
    }
    if (receiving->part > 0) /* the partial data was other content, or damaged */
        begin(ship, receiving, 0);
    else
        ship_receiving_end(ship, receiving, OCTO_SHIP_ALTERED);
    return false;
}

void ship_receiving_done(struct octo_ship *ship, uint32_t job, bool good)
{
    const bool keeps = job >= JOB_KEEP;
    const uint32_t place = keeps ? job - JOB_KEEP : (job - JOB_RECEIVING) / OCTO_SHIP_WINDOW_MAX;
    struct receiving *const receiving = &ship->receivings[place];

    if (keeps) {
        octo_assert(receiving->keeps);
        receiving->keeps = false;
        ship_receiving_end(ship, receiving, good ? OCTO_SHIP_COMPLETE : OCTO_SHIP_UNWRITABLE);
        return;
    }
    const uint64_t bit = 1ull << ((job - JOB_RECEIVING) % OCTO_SHIP_WINDOW_MAX);
    octo_assert((receiving->busy & bit) != 0);
    receiving->busy &= ~bit;
    if (receiving->base < receiving->part && good) {
        receiving->here |= bit;
    } else if (receiving->base < receiving->part) {
        receiving->again = true;
    } else if (!good) {
        ship_receiving_end(ship, receiving, OCTO_SHIP_UNWRITABLE);
    }
    while (receiving->oldest < receiving->base &&
           (receiving->busy & buffer_bit(ship, receiving->oldest)) == 0)
        receiving->oldest++;
    /* The sender may be waiting until a quarter of the window has opened, or all that is left. */
    const uint64_t quarter = receiving->told_limit + (ship->options.window_pieces + 3) / 4;
    const uint64_t end = space_end(ship, receiving);
    if (end >= quarter || (end == receiving->count && end > receiving->told_limit))
        receiving->tell = true;
}

static bool end_tell(struct receiving *receiving, struct octo_ship_event *event)
{
    if (receiving->busy != 0 || receiving->keeps)
        return false;
    receiving->state = RECEIVING_FREE;
    if (!receiving->told)
        return false;
    event->kind = OCTO_SHIP_ENDED;
    event->end = receiving->end;
    event->digest = receiving->digest;
    return true;
}

static bool pieces_next(struct octo_ship *ship, struct receiving *receiving,
                        struct octo_ship_event *event)
{
    if (receiving->again && receiving->busy == 0)
        begin(ship, receiving, 0);
    if (receiving->again)
        return false;
    if (take_piece(ship, receiving, event) || fetch_piece(ship, receiving, event))
        return true;
    return receiving->base == receiving->count && receiving->busy == 0 && receiving->digested &&
           judge(ship, receiving, event);
}

bool ship_receiving_next(struct octo_ship *ship, uint32_t place, octo_time_ns now,
                         struct octo_ship_event *event)
{
    struct receiving *const receiving = &ship->receivings[place];

    if (receiving->state == RECEIVING_FREE)
        return false;
    event->node = receiving->offer.node;
    if (now >= receiving->heard + ship->options.silence_ns && !receiving->keeps)
        ship_receiving_end(ship, receiving, OCTO_SHIP_SILENT);
    if (receiving->end != OCTO_SHIP_END_NONE)
        return end_tell(receiving, event);
    if (!receiving->told) {
        receiving->told = true;
        event->kind = OCTO_SHIP_OFFERED;
        event->offer = receiving->offer;
        return true;
    }
    if (receiving->state == RECEIVING_PIECES && pieces_next(ship, receiving, event))
        return true;
    if (receiving->end != OCTO_SHIP_END_NONE)
        return end_tell(receiving, event);
    if ((receiving->tell || now >= receiving->tell_at) &&
        ship_sends(ship, now, receiving->offer.node)) {
        tell(ship, receiving, event);
        return true;
    }
    return false;
}

octo_time_ns ship_receiving_due(const struct octo_ship *ship, const struct receiving *receiving)
{
    const octo_node_id node = receiving->offer.node;
    const octo_time_ns silent =
        receiving->keeps ? OCTO_NEVER : receiving->heard + ship->options.silence_ns;

    if (receiving->end != OCTO_SHIP_END_NONE)
        return OCTO_NEVER; /* the host is still reading or writing */
    if (!ship_up(ship, node))
        return silent;
    const octo_time_ns next = receiving->tell ? 0 : receiving->tell_at;
    return octo_min_u64(silent, octo_max_u64(next, ship->retry_at[octo_slot(node)]));
}
