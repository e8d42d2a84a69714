/* The tables of shipments, round-robin scheduling, and replies that need no active shipment. */
#include "kernel/ship/state.h"

#define RETRY_NS    OCTO_MS        /* delay before a frame is retried after a full queue */
#define BURST_NS    (10 * OCTO_MS) /* unused rate allowance carries over this long */
#define LOOKS       4u             /* wake-ups per silence_ns, to detect a pause of this process */
#define PLACE_BITS  8u
#define OPTIONS_MAX (OCTO_NEVER / 4)

/* ---- Names ----------------------------------------------------------------------------------- */

const char *octo_ship_end_word(enum octo_ship_end end)
{
    switch (end) {
    case OCTO_SHIP_END_NONE:
    case OCTO_SHIP_END_COUNT:
        break;
#define END_WORD(name, word, text) \
    case OCTO_SHIP_##name:         \
        return word;
        OCTO_SHIP_ENDS(END_WORD)
#undef END_WORD
    }
    return "";
}

const char *octo_ship_end_text(enum octo_ship_end end)
{
    switch (end) {
    case OCTO_SHIP_END_NONE:
    case OCTO_SHIP_END_COUNT:
        break;
#define END_TEXT(name, word, text) \
    case OCTO_SHIP_##name:         \
        return text;
        OCTO_SHIP_ENDS(END_TEXT)
#undef END_TEXT
    }
    return "";
}

enum octo_ship_end ship_end_there(enum octo_ship_end end)
{
    return end == OCTO_SHIP_CANCELLED ? OCTO_SHIP_GIVEN_UP : end;
}

/* ---- Memory ---------------------------------------------------------------------------------- */

static bool options_ok(const struct octo_ship_options *options)
{
    return options->start != 0 && options->sending_max >= 1 &&
           options->sending_max <= OCTO_SHIP_TABLE_MAX &&
           options->receiving_max <= OCTO_SHIP_TABLE_MAX &&
           options->piece_bytes >= OCTO_SHIP_PIECE_MIN &&
           options->piece_bytes <= OCTO_SHIP_PIECE_MAX && options->window_pieces >= 1 &&
           options->window_pieces <= OCTO_SHIP_WINDOW_MAX && options->probe_ns >= OCTO_MS &&
           options->silence_ns < OPTIONS_MAX && options->probe_ns < options->silence_ns / 16;
}

static size_t take(uint8_t *block, size_t *used, size_t size, uint8_t **at)
{
    if (block != NULL)
        *at = block + *used;
    *used += octo_align_up(size, 64);
    return *used;
}

/* Returns the block's size. Unless block is NULL, it also lays out the block. */
static size_t layout(uint8_t *block, const struct octo_ship_options *options)
{
    const size_t frame = FRAME_PIECE_BYTES + (size_t)options->piece_bytes;
    uint8_t *at = NULL;
    size_t used = 0;

    (void)take(block, &used, sizeof(struct octo_ship), &at);
    struct octo_ship *const ship = (struct octo_ship *)(void *)at;
    (void)take(block, &used, options->sending_max * sizeof(struct sending), &at);
    struct sending *const sendings = (struct sending *)(void *)at;
    (void)take(block, &used, options->receiving_max * sizeof(struct receiving), &at);
    struct receiving *const receivings = (struct receiving *)(void *)at;
    if (ship != NULL) {
        memset(block, 0, used);
        ship->sendings = sendings;
        ship->receivings = receivings;
    }
    for (uint32_t i = 0; i < options->sending_max * SLOTS; i++) {
        (void)take(block, &used, frame, &at);
        if (ship != NULL)
            sendings[i / SLOTS].slots[i % SLOTS].frame = at;
    }
    for (uint32_t i = 0; i < options->receiving_max; i++) {
        (void)take(block, &used, (size_t)options->window_pieces * options->piece_bytes, &at);
        if (ship != NULL)
            receivings[i].buffers = at;
    }
    return used;
}

size_t octo_ship_bytes(const struct octo_ship_options *options)
{
    return options_ok(options) ? layout(NULL, options) : 0;
}

enum octo_err octo_ship_init(void *block, size_t size, const struct octo_ship_options *options,
                             octo_time_ns now, struct octo_ship **ship)
{
    octo_assert((uintptr_t)block % 64 == 0);
    if (!options_ok(options))
        return OCTO_ERR_RANGE;
    if (size < layout(NULL, options))
        return OCTO_ERR_FULL;
    (void)layout(block, options);
    *ship = block;
    (*ship)->options = *options;
    (*ship)->seen = now;
    return OCTO_ERR_OK;
}

/* ---- Shipments ------------------------------------------------------------------------------- */

static uint32_t places(const struct octo_ship *ship)
{
    return ship->options.sending_max + ship->options.receiving_max;
}

octo_shipment ship_number(const struct octo_ship *ship, uint32_t place)
{
    const uint32_t sending_max = ship->options.sending_max;
    const uint32_t generation = place < sending_max
                                    ? ship->sendings[place].generation
                                    : ship->receivings[place - sending_max].generation;

    return (octo_shipment)generation << PLACE_BITS | place;
}

static struct sending *sending_of(const struct octo_ship *ship, octo_shipment shipment)
{
    const uint32_t place = shipment & ((1u << PLACE_BITS) - 1);

    if (place >= ship->options.sending_max || !ship->sendings[place].used ||
        ship_number(ship, place) != shipment)
        return NULL;
    return &ship->sendings[place];
}

static struct receiving *receiving_of(const struct octo_ship *ship, octo_shipment shipment)
{
    const uint32_t place = shipment & ((1u << PLACE_BITS) - 1);

    if (place < ship->options.sending_max || place >= places(ship) ||
        ship_number(ship, place) != shipment)
        return NULL;
    struct receiving *const receiving = &ship->receivings[place - ship->options.sending_max];
    return receiving->state == RECEIVING_FREE ? NULL : receiving;
}

void ship_copy(struct octo_ship_offer *offer, uint8_t name[OCTO_SHIP_NAME_MAX],
               const struct octo_ship_offer *from)
{
    *offer = *from;
    offer->name = name;
    if (from->name_bytes > 0)
        memcpy(name, from->name, from->name_bytes);
}

enum octo_err octo_ship_offer(struct octo_ship *ship, octo_time_ns now,
                              const struct octo_ship_offer *offer, octo_shipment *shipment)
{
    uint32_t place = 0;

    *shipment = 0;
    if (offer->node < 1 || offer->node > OCTO_NODE_ID_MAX || offer->size > OCTO_SHIP_SIZE_MAX ||
        offer->name_bytes > OCTO_SHIP_NAME_MAX)
        return OCTO_ERR_RANGE;
    while (place < ship->options.sending_max && ship->sendings[place].used)
        place++;
    if (place == ship->options.sending_max)
        return OCTO_ERR_FULL;
    struct sending *const sending = &ship->sendings[place];
    uint8_t *frames[SLOTS];
    for (uint32_t i = 0; i < SLOTS; i++)
        frames[i] = sending->slots[i].frame;
    *sending = (struct sending){.used = true,
                                .generation = sending->generation + 1,
                                .ask = true,
                                .heard = now,
                                .pause = ship->options.probe_ns,
                                .ask_at = now + ship->options.probe_ns};
    for (uint32_t i = 0; i < SLOTS; i++)
        sending->slots[i].frame = frames[i];
    ship_copy(&sending->offer, sending->name, offer);
    (void)crypto_generichash_init(&sending->hash, NULL, 0, OCTO_SHIP_DIGEST_BYTES);
    *shipment = ship_number(ship, place);
    return OCTO_ERR_OK;
}

void octo_ship_accept(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment,
                      uint64_t part)
{
    struct receiving *const receiving = receiving_of(ship, shipment);

    (void)now;
    if (receiving != NULL)
        ship_receiving_accept(ship, receiving, part);
}

void octo_ship_refuse(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment)
{
    struct receiving *const receiving = receiving_of(ship, shipment);

    (void)now;
    if (receiving != NULL && receiving->state == RECEIVING_OFFERED)
        ship_receiving_end(ship, receiving, OCTO_SHIP_REFUSED);
}

void octo_ship_cancel(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment)
{
    struct receiving *const receiving = receiving_of(ship, shipment);
    struct sending *const sending = sending_of(ship, shipment);

    (void)now;
    if (sending != NULL)
        ship_sending_stop(ship, sending, OCTO_SHIP_CANCELLED);
    else if (receiving != NULL && receiving->state != RECEIVING_KEEPS)
        ship_receiving_end(ship, receiving, OCTO_SHIP_CANCELLED);
}

uint64_t octo_ship_taken(const struct octo_ship *ship, octo_shipment shipment)
{
    const struct receiving *const receiving = receiving_of(ship, shipment);
    const struct sending *const sending = sending_of(ship, shipment);

    if (sending != NULL)
        return octo_min_u64(sending->base * sending->piece_bytes, sending->offer.size);
    if (receiving != NULL)
        return octo_min_u64(receiving->oldest * receiving->piece_bytes, receiving->offer.size);
    return 0;
}

/* ---- The network ----------------------------------------------------------------------------- */

void octo_ship_up(struct octo_ship *ship, octo_time_ns now, octo_node_id node)
{
    octo_assert(node >= 1 && node <= OCTO_NODE_ID_MAX);
    ship->up[octo_slot(node)] = node;
    ship->retry_at[octo_slot(node)] = now;
    for (uint32_t i = 0; i < ship->options.sending_max; i++) {
        if (ship->sendings[i].used && ship->sendings[i].offer.node == node)
            ship->sendings[i].ask = true; /* frames in flight may have been lost */
    }
}

void octo_ship_down(struct octo_ship *ship, octo_node_id node)
{
    octo_assert(node >= 1 && node <= OCTO_NODE_ID_MAX);
    ship->up[octo_slot(node)] = 0;
}

void octo_ship_received(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                        const uint8_t *bytes, uint32_t size)
{
    struct frame frame;

    if (from < 1 || from > OCTO_NODE_ID_MAX || !ship_frame_decode(bytes, size, &frame))
        return;
    if (frame.kind == FRAME_STATE || frame.kind == FRAME_OVER)
        ship_sending_frame(ship, now, from, &frame);
    else
        ship_receiving_frame(ship, now, from, &frame);
}

bool ship_sends(const struct octo_ship *ship, octo_time_ns now, octo_node_id to)
{
    return ship_up(ship, to) && now >= ship->retry_at[octo_slot(to)];
}

void ship_send(struct octo_ship *ship, struct octo_ship_event *event, enum sent sent,
               octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    ship->sent = sent;
    ship->sent_to = to;
    ship->sent_size = size;
    event->kind = OCTO_SHIP_SEND;
    event->node = to;
    event->bytes = bytes;
    event->size = size;
}

void octo_ship_sent(struct octo_ship *ship, octo_time_ns now, bool taken)
{
    octo_assert(ship->sent != SENT_NOTHING);
    if (!taken) {
        ship->retry_at[octo_slot(ship->sent_to)] = now + RETRY_NS;
    } else if (ship->sent == SENT_ANSWER) {
        ship->answer_first = (ship->answer_first + 1) % ANSWERS;
        ship->answer_count--;
    } else if (ship->sent == SENT_STATE) {
        ship_receiving_sent(ship, now);
    } else {
        ship_sending_sent(ship, now);
    }
    if (taken && ship->sent == SENT_PIECE && ship->options.rate_bytes != 0) {
        const octo_time_ns earliest = now > BURST_NS ? now - BURST_NS : 0;
        ship->rate_at = octo_max_u64(ship->rate_at, earliest) +
                        ship->sent_size * OCTO_SECOND / ship->options.rate_bytes;
    }
    ship->sent = SENT_NOTHING;
}

/* ---- Answers --------------------------------------------------------------------------------- */

void ship_answer(struct octo_ship *ship, octo_node_id to, enum frame_kind kind,
                 const struct frame_name *name, enum octo_ship_end end)
{
    if (ship->answer_count == ANSWERS)
        return;
    ship->answers[(ship->answer_first + ship->answer_count++) % ANSWERS] =
        (struct answer){.to = to, .frame = {.kind = kind, .name = *name, .end = end, .asked = 1}};
}

/* Sends the next queued reply. Replies to disconnected nodes are dropped. */
static bool answer_next(struct octo_ship *ship, octo_time_ns now, struct octo_ship_event *event)
{
    while (ship->answer_count > 0) {
        const struct answer *const answer = &ship->answers[ship->answer_first];
        if (ship_sends(ship, now, answer->to)) {
            ship_send(ship, event, SENT_ANSWER, answer->to, ship->frame,
                      ship_frame_encode(&answer->frame, ship->frame));
            return true;
        }
        if (ship_up(ship, answer->to))
            return false;
        ship->answer_first = (ship->answer_first + 1) % ANSWERS;
        ship->answer_count--;
    }
    return false;
}

/* ---- What there is to do --------------------------------------------------------------------- */

/* A process that was paused sees its timers before the frames that arrived meanwhile. Its own pause
 * must not count as a peer's silence. */
static void forgive(struct octo_ship *ship, octo_time_ns now)
{
    const octo_time_ns slept = now - ship->seen;

    ship->seen = now;
    if (slept <= 2 * ship->options.silence_ns / LOOKS)
        return;
    for (uint32_t i = 0; i < ship->options.sending_max; i++)
        ship->sendings[i].heard = octo_min_u64(ship->sendings[i].heard + slept, now);
    for (uint32_t i = 0; i < ship->options.receiving_max; i++)
        ship->receivings[i].heard = octo_min_u64(ship->receivings[i].heard + slept, now);
}

bool octo_ship_next(struct octo_ship *ship, octo_time_ns now, struct octo_ship_event *event)
{
    octo_assert(ship->sent == SENT_NOTHING); /* octo_ship_sent was called */
    *event = (struct octo_ship_event){.kind = 0};
    forgive(ship, now);
    if (answer_next(ship, now, event))
        return true;
    for (uint32_t i = 0; i < places(ship); i++) {
        const uint32_t place = (ship->turn + i) % places(ship);
        const octo_shipment shipment = ship_number(ship, place);
        const bool found =
            place < ship->options.sending_max
                ? ship_sending_next(ship, place, now, event)
                : ship_receiving_next(ship, place - ship->options.sending_max, now, event);
        if (!found)
            continue;
        event->shipment = shipment;
        ship->sent_place = place;
        ship->turn = place + 1;
        return true;
    }
    return false;
}

void octo_ship_done(struct octo_ship *ship, octo_time_ns now, uint32_t job, bool good)
{
    (void)now;
    octo_assert(job < JOB_END);
    if (job < JOB_RECEIVING)
        ship_sending_done(ship, job, good);
    else
        ship_receiving_done(ship, job, good);
}

octo_time_ns octo_ship_deadline(const struct octo_ship *ship)
{
    octo_time_ns due = OCTO_NEVER;

    for (uint32_t i = 0; i < ship->options.sending_max; i++) {
        if (ship->sendings[i].used)
            due = octo_min_u64(due, ship_sending_due(ship, &ship->sendings[i]));
    }
    for (uint32_t i = 0; i < ship->options.receiving_max; i++) {
        if (ship->receivings[i].state != RECEIVING_FREE)
            due = octo_min_u64(due, ship_receiving_due(ship, &ship->receivings[i]));
    }
    if (ship->answer_count > 0)
        due = octo_min_u64(due, ship->retry_at[octo_slot(ship->answers[ship->answer_first].to)]);
    return due == OCTO_NEVER ? due
                             : octo_min_u64(due, ship->seen + ship->options.silence_ns / LOOKS);
}
