/* Two endpoints with random options ship data over a link that takes no time. Each shipment has one
 * mishap, so its outcome, its duration and the number of its frames are known (kernel/ship/ship.h).
 */
#include "kernel/ship/ship.h"
#include "kernel/check/check.h"
#include "tests/drills/drills.h"

#include <sodium.h>

#define SHIPMENTS  36u
#define FRAMES     400u
#define DATA_BYTES 3000u
#define JOBS_MAX   (OCTO_SHIP_WINDOW_MAX + 8u)
#define EVENTS_MAX 2000u
#define RATE_BYTES 100000u

#define KIND_AT 9u /* This is the offset of the kind in a frame. */
enum { FRAME_OFFER = 1, FRAME_PIECE, FRAME_STOP, FRAME_STATE, FRAME_OVER };

enum { SENDER, RECEIVER };

enum mishap {
    NONE,
    RESUMED,    /* The receiver has a part already. */
    WRONG_PART, /* That part is of other data, */
    LOST_PART,  /* or cannot be read. */
    QUEUE_FULL,
    PIECE_LOST,
    RECONNECT, /* The link goes down, and loses a frame. */
    RESTART,   /* The sender restarts, and offers the same again. */
    PAUSED,    /* Both processes pause for longer than a silence may last. */
    REFUSED,   /* From here on, a shipment fails. */
    SENDER_CANCELS,
    RECEIVER_CANCELS,
    UNREADABLE,
    UNWRITABLE,
    NOT_KEPT,
    CUT,
    MISHAPS,
};

static const enum octo_ship_end ENDS[MISHAPS][2] = {
    [REFUSED] = {OCTO_SHIP_REFUSED, OCTO_SHIP_REFUSED},
    [SENDER_CANCELS] = {OCTO_SHIP_CANCELLED, OCTO_SHIP_GIVEN_UP},
    [RECEIVER_CANCELS] = {OCTO_SHIP_GIVEN_UP, OCTO_SHIP_CANCELLED},
    [UNREADABLE] = {OCTO_SHIP_UNREADABLE, OCTO_SHIP_UNREADABLE},
    [UNWRITABLE] = {OCTO_SHIP_UNWRITABLE, OCTO_SHIP_UNWRITABLE},
    [NOT_KEPT] = {OCTO_SHIP_UNWRITABLE, OCTO_SHIP_UNWRITABLE},
    [CUT] = {OCTO_SHIP_SILENT, OCTO_SHIP_SILENT},
};

struct side {
    struct octo_ship_options options;
    struct octo_ship *ship;
    void *block;
    octo_node_id id;
    octo_shipment shipment;
    enum octo_ship_end end;
    struct octo_ship_event jobs[JOBS_MAX];
    uint32_t job_count;
    octo_time_ns sent_at, heard_at, full_at;
};

struct pair {
    struct drill *drill;
    struct side sides[2];
    octo_time_ns now;
    enum mishap mishap;
    bool struck, down;
    struct octo_ship_offer offer;
    uint32_t part, written, pieces, probes, events;
    uint8_t data[DATA_BYTES], file[DATA_BYTES], digest[OCTO_SHIP_DIGEST_BYTES];
};

static bool strikes(struct pair *pair, enum mishap mishap)
{
    const bool now = pair->mishap == mishap && !pair->struck;

    pair->struck = pair->struck || now;
    return now;
}

/* Each option is refused just beyond its range. */
static void options_judge(const struct side *side)
{
    struct octo_ship_options bad[11];
    struct octo_ship *ship;

    for (uint32_t i = 0; i < 11; i++)
        bad[i] = side->options;
    bad[0].start = bad[1].sending_max = bad[2].window_pieces = 0;
    bad[3].sending_max = bad[4].receiving_max = OCTO_SHIP_TABLE_MAX + 1;
    bad[5].piece_bytes = OCTO_SHIP_PIECE_MIN - 1;
    bad[6].piece_bytes = OCTO_SHIP_PIECE_MAX + 1;
    bad[7].window_pieces = OCTO_SHIP_WINDOW_MAX + 1;
    bad[8].probe_ns = OCTO_MS - 1;
    bad[9].silence_ns = 16 * bad[9].probe_ns;
    bad[10].silence_ns = OCTO_NEVER;
    for (uint32_t i = 0; i < 11; i++)
        EXPECT(octo_ship_bytes(&bad[i]) == 0 &&
               octo_ship_init(side->block, 0, &bad[i], 0, &ship) == OCTO_ERR_RANGE);
    bad[3].sending_max = bad[3].receiving_max = OCTO_SHIP_TABLE_MAX;
    bad[3].piece_bytes = OCTO_SHIP_PIECE_MAX;
    EXPECT(octo_ship_init(side->block, octo_ship_bytes(&bad[3]) - 1, &bad[3], 0, &ship) ==
           OCTO_ERR_FULL);
}

/* This is a frame as kernel/ship/frames.h describes it, with at most one defect. */
struct draft {
    struct drill *drill;
    uint32_t size;
    bool spoilt;
    uint8_t bytes[OCTO_SHIP_FRAME_MIN];
};

static bool spoils(struct draft *draft)
{
    const bool now = !draft->spoilt && drill_draw(draft->drill, 12) == 0;

    draft->spoilt = draft->spoilt || now;
    return now;
}

/* Adds and returns a value at a limit of its range, or just beyond. */
static uint64_t field(struct draft *draft, uint32_t width, uint64_t least, uint64_t most)
{
    uint64_t value = drill_among(draft->drill, least, most);

    if (least > 0 && spoils(draft))
        value = least - 1;
    else if (most < UINT64_MAX >> (64 - 8 * width) && spoils(draft))
        value = most + 1;
    drill_put(draft->bytes + draft->size, width, value);
    draft->size += width;
    return value;
}

static void body_add(struct draft *draft, uint64_t kind)
{
    if (kind == FRAME_OFFER) {
        field(draft, 8, 0, OCTO_SHIP_SIZE_MAX);
        field(draft, 8, 0, UINT64_MAX);
        field(draft, 8, 0, UINT64_MAX);
        field(draft, 4, OCTO_SHIP_PIECE_MIN, OCTO_SHIP_PIECE_MAX);
        field(draft, 4, 1, UINT32_MAX);
        const bool hashed = field(draft, 1, 0, 1) != 0;
        const uint32_t name_bytes = (uint32_t)field(draft, 1, 0, OCTO_SHIP_NAME_MAX);
        field(draft, 2, 0, 0);
        for (uint32_t i = 0; i < OCTO_SHIP_DIGEST_BYTES; i += 8)
            field(draft, 8, 0, hashed ? UINT64_MAX : 0);
        memset(draft->bytes + draft->size, 'n', name_bytes);
        draft->size += name_bytes;
    } else if (kind == FRAME_PIECE) {
        field(draft, 8, 0, OCTO_SHIP_SIZE_MAX);
        const uint64_t piece = field(draft, 4, OCTO_SHIP_PIECE_MIN, OCTO_SHIP_PIECE_MAX);
        field(draft, 4, 0, 0);
        draft->size +=
            piece == OCTO_SHIP_PIECE_MIN ? OCTO_SHIP_PIECE_MIN + spoils(draft) : 1u - spoils(draft);
        return;
    } else if (kind == FRAME_STATE) {
        const uint64_t begun = field(draft, 8, 0, UINT64_MAX); /* This serves as a mask. */
        field(draft, 4, 1, UINT32_MAX);
        field(draft, 4, begun & OCTO_SHIP_PIECE_MIN, begun & OCTO_SHIP_PIECE_MAX);
        const uint64_t base = field(draft, 8, 0, OCTO_SHIP_SIZE_MAX);
        field(draft, 8, base, base + OCTO_SHIP_WINDOW_MAX);
        field(draft, 8, 0, UINT64_MAX);
    }
    if (spoils(draft))
        draft->size = (uint32_t)drill_among(draft->drill, draft->size - 1, draft->size + 1);
}

static void frame_judge(struct drill *drill)
{
    struct draft draft = {.drill = drill, .size = 8};
    const uint64_t kind = FRAME_OFFER + drill_draw(drill, FRAME_OVER);
    const bool ends = kind == FRAME_STOP || kind == FRAME_OVER;
    uint8_t again[sizeof draft.bytes];

    memset(draft.bytes, 0xa5, sizeof draft.bytes);
    memset(again, 0xa5, sizeof again);
    field(&draft, 1, 1, 1);
    draft.bytes[draft.size++] =
        (uint8_t)(spoils(&draft) ? drill_among(drill, 0, FRAME_OVER + 1) : kind);
    field(&draft, 1, 0, OCTO_SHIP_TABLE_MAX - 1);
    field(&draft, 1, ends, ends ? OCTO_SHIP_END_COUNT - 1 : 0);
    field(&draft, 4, 1, UINT32_MAX);
    field(&draft, 8, 1, UINT64_MAX);
    body_add(&draft, kind);
    octo_put_u64(draft.bytes, octo_hash(draft.bytes + 8, draft.size - 8, 0) + spoils(&draft));
    EXPECT(octo_ship_frame_recode(draft.bytes, draft.size, again) ==
           (draft.spoilt ? 0 : draft.size));
    EXPECT(draft.spoilt || memcmp(again, draft.bytes, draft.size) == 0);
}

static void side_start(struct pair *pair, uint32_t at)
{
    struct side *const side = &pair->sides[at];
    const size_t bytes = octo_ship_bytes(&side->options);

    side->options.start++;
    side->job_count = 0;
    memset(side->block, 0xa5, bytes);
    const enum octo_err err =
        octo_ship_init(side->block, bytes, &side->options, pair->now, &side->ship);
    octo_assert(err == OCTO_ERR_OK);
    octo_ship_up(side->ship, pair->now, pair->sides[!at].id);
}

static void offer(struct pair *pair)
{
    struct drill *const drill = pair->drill;
    struct side *const sender = &pair->sides[SENDER];
    struct octo_ship_offer other = pair->offer;
    octo_shipment none = 1;

    EXPECT(octo_ship_offer(sender->ship, pair->now, &other, &sender->shipment) == OCTO_ERR_OK);
    const uint32_t how = drill_draw(drill, 5);
    other.node = how == 0 ? 0 : how == 1 ? OCTO_NODE_ID_MAX + 1 : other.node;
    other.size = OCTO_SHIP_SIZE_MAX + (how == 2);
    other.name_bytes = OCTO_SHIP_NAME_MAX + (how == 3);
    EXPECT(octo_ship_offer(sender->ship, pair->now, &other, &none) ==
               (how == 4 ? OCTO_ERR_FULL : OCTO_ERR_RANGE) &&
           none == 0);
}

static void frame_carry(struct pair *pair, uint32_t at, const struct octo_ship_event *event)
{
    struct drill *const drill = pair->drill;
    struct side *const side = &pair->sides[at], *const other = &pair->sides[!at];
    const bool piece = event->bytes[KIND_AT] == FRAME_PIECE;
    const bool full = pair->mishap == QUEUE_FULL && drill_draw(drill, 3) == 0;
    const bool lost = piece && (strikes(pair, PIECE_LOST) || strikes(pair, RECONNECT));
    const bool cut = pair->mishap == CUT && (pair->struck || (piece && strikes(pair, CUT)));

    EXPECT(event->node == other->id && !pair->down && pair->now != side->full_at);
    side->full_at = full ? pair->now : 0;
    pair->pieces += piece && !full;
    if (cut && event->bytes[KIND_AT] == (at == SENDER ? FRAME_OFFER : FRAME_STATE) &&
        pair->now > side->sent_at) {
        EXPECT(pair->now - side->sent_at <= 8 * side->options.probe_ns);
        pair->probes++;
    }
    side->sent_at = pair->now;
    if (!full && !lost && !cut) {
        octo_ship_received(other->ship, pair->now, side->id, event->bytes, event->size);
        other->heard_at = pair->now;
    }
    octo_ship_sent(side->ship, pair->now, !full);
    pair->down = lost && pair->mishap == RECONNECT;
    for (uint32_t i = 0; pair->down && i < 2; i++)
        octo_ship_down(pair->sides[i].ship, pair->sides[!i].id);
}

static void offered(struct pair *pair, const struct octo_ship_event *event)
{
    struct side *const side = &pair->sides[RECEIVER];
    const struct octo_ship_offer *const got = &event->offer, *const sent = &pair->offer;

    EXPECT(side->shipment == 0 && got->node == pair->sides[SENDER].id && got->size == sent->size &&
           got->version == sent->version && got->tag == sent->tag &&
           got->name_bytes == sent->name_bytes &&
           memcmp(got->name, sent->name, sent->name_bytes) == 0);
    side->shipment = event->shipment;
    if (pair->mishap == REFUSED)
        octo_ship_refuse(side->ship, pair->now, side->shipment);
    octo_ship_accept(side->ship, pair->now, side->shipment, pair->part);
    octo_ship_accept(side->ship, pair->now, side->shipment, 0); /* These two come too late. */
    octo_ship_refuse(side->ship, pair->now, side->shipment);
}

static void event_take(struct pair *pair, uint32_t at, const struct octo_ship_event *event)
{
    struct side *const side = &pair->sides[at];

    if (event->kind == OCTO_SHIP_SEND) {
        frame_carry(pair, at, event);
        return;
    }
    if (event->kind == OCTO_SHIP_OFFERED)
        offered(pair, event);
    EXPECT(event->shipment == side->shipment && event->node == pair->sides[!at].id &&
           side->end == OCTO_SHIP_END_NONE);
    if (event->kind == OCTO_SHIP_ENDED) {
        side->end = event->end;
        EXPECT(side->job_count == 0 && octo_ship_taken(side->ship, side->shipment) == 0);
        if (event->end == OCTO_SHIP_COMPLETE && (event->digest != NULL || pair->mishap != RESTART))
            EXPECT(event->digest != NULL &&
                   memcmp(event->digest, pair->digest, sizeof pair->digest) == 0);
        if (event->end == OCTO_SHIP_SILENT)
            EXPECT(pair->now == side->heard_at + side->options.silence_ns);
    } else if (event->kind != OCTO_SHIP_OFFERED) {
        EXPECT(side->job_count < JOBS_MAX && event->offset + event->size <= pair->offer.size);
        side->jobs[side->job_count++] = *event;
    }
}

/* The bytes move only now, so a buffer that is reused too early shows. */
static void job_finish(struct pair *pair, uint32_t at)
{
    struct drill *const drill = pair->drill;
    struct side *const side = &pair->sides[at];
    const uint32_t chosen = drill_draw(drill, side->job_count);
    const struct octo_ship_event job = side->jobs[chosen];
    enum mishap failure = NOT_KEPT;

    side->jobs[chosen] = side->jobs[--side->job_count];
    if (job.kind == OCTO_SHIP_READ) {
        memcpy(job.room, (at == SENDER ? pair->data : pair->file) + job.offset, job.size);
        failure = at == SENDER ? UNREADABLE : LOST_PART;
    } else if (job.kind == OCTO_SHIP_WRITE) {
        memcpy(pair->file + job.offset, job.bytes, job.size);
        pair->written += job.size;
        failure = UNWRITABLE;
    } else {
        octo_ship_cancel(side->ship, pair->now, side->shipment); /* This comes too late. */
        EXPECT(octo_ship_taken(side->ship, side->shipment) == pair->offer.size);
    }
    if (job.kind != OCTO_SHIP_KEEP &&
        strikes(pair, at == SENDER ? SENDER_CANCELS : RECEIVER_CANCELS))
        octo_ship_cancel(side->ship, pair->now, side->shipment);
    octo_ship_done(side->ship, pair->now, job.job, !strikes(pair, failure));
    if (job.kind == OCTO_SHIP_WRITE && strikes(pair, PAUSED))
        pair->now += 2 * side->options.silence_ns;
    if (job.kind == OCTO_SHIP_WRITE && strikes(pair, RESTART)) {
        side_start(pair, SENDER);
        offer(pair);
    }
}

static bool events_take(struct pair *pair)
{
    struct octo_ship_event event;
    const uint32_t before = pair->events;

    for (uint32_t at = 0; at < 2; at++) {
        while (pair->events < EVENTS_MAX &&
               octo_ship_next(pair->sides[at].ship, pair->now, &event)) {
            pair->events++;
            event_take(pair, at, &event);
        }
    }
    return pair->events != before;
}

/* Time passes only when there is nothing else to do, and nothing happens before a deadline. */
static void pair_run(struct pair *pair)
{
    struct drill *const drill = pair->drill;
    struct side *const sides = pair->sides;

    for (;;) {
        EXPECT(pair->events++ < EVENTS_MAX);
        if (events_take(pair))
            continue;
        const uint32_t jobs = sides[SENDER].job_count + sides[RECEIVER].job_count;
        const octo_time_ns due = octo_min_u64(octo_ship_deadline(sides[SENDER].ship),
                                              octo_ship_deadline(sides[RECEIVER].ship));
        EXPECT(due > pair->now);
        if (jobs == 0 && due == OCTO_NEVER)
            return;
        if (jobs != 0) {
            job_finish(pair, drill_draw(drill, jobs) >= sides[SENDER].job_count);
        } else if (pair->down) {
            pair->down = false;
            for (uint32_t at = 0; at < 2; at++)
                octo_ship_up(sides[at].ship, pair->now, sides[!at].id);
        } else {
            pair->now = due - 1;
            EXPECT(!events_take(pair));
            pair->now = due;
        }
    }
}

static void shipment_judge(struct pair *pair, octo_time_ns took, uint32_t piece)
{
    const struct octo_ship_options *const options = &pair->sides[SENDER].options;
    const enum mishap mishap = pair->mishap;
    const uint32_t size = (uint32_t)pair->offer.size;
    const uint32_t kept = mishap != RESUMED    ? 0
                          : pair->part == size ? size
                                               : pair->part / piece * piece;
    const uint32_t pieces = (size - kept + piece - 1) / piece;

    for (uint32_t at = 0; at < 2; at++)
        EXPECT(pair->sides[at].end == (mishap < REFUSED ? OCTO_SHIP_COMPLETE : ENDS[mishap][at]));
    if (mishap == CUT) /* Each side doubles its pause three times. */
        EXPECT(pair->probes <= 2 * (4 + options->silence_ns / (8 * options->probe_ns)));
    if (mishap >= REFUSED)
        return;
    EXPECT(memcmp(pair->file, pair->data, size) == 0);
    if (mishap == WRONG_PART || mishap == LOST_PART || mishap == RESTART)
        return;
    EXPECT(pair->written == size - kept);
    EXPECT(pair->pieces == pieces + (mishap == PIECE_LOST || mishap == RECONNECT));
    if (mishap == QUEUE_FULL || mishap == PAUSED)
        return;
    const octo_time_ns waits = mishap == PIECE_LOST ? 2 * options->probe_ns : 0;
    if (options->rate_bytes == 0) {
        EXPECT(took <= waits);
        return;
    }
    EXPECT(took <= waits + (pair->pieces + 1ull) * (piece + OCTO_SHIP_FRAME_EXTRA) * OCTO_SECOND /
                               RATE_BYTES);
    EXPECT(pieces < 2 || took + 10 * OCTO_MS >= (pieces - 2ull) * piece * OCTO_SECOND / RATE_BYTES);
}

static void shipment_run(struct pair *pair)
{
    struct drill *const drill = pair->drill;
    const uint32_t piece = (uint32_t)octo_min_u64(pair->sides[SENDER].options.piece_bytes,
                                                  pair->sides[RECEIVER].options.piece_bytes);
    const octo_time_ns began = pair->now;

    pair->mishap = drill_draw(drill, MISHAPS);
    const uint32_t least = pair->mishap <= RESUMED ? 0 : piece;
    const uint32_t some = least + drill_draw(drill, DATA_BYTES - least);
    const uint32_t size = (uint32_t)drill_among(drill, least, some, some, some / piece * piece);
    pair->offer = (struct octo_ship_offer){.node = pair->sides[RECEIVER].id,
                                           .name = pair->data,
                                           .size = size,
                                           .version = drill->bits,
                                           .tag = ~drill->bits};
    pair->offer.name_bytes = (uint32_t)drill_among(drill, 0, 1, OCTO_SHIP_NAME_MAX);
    pair->part = pair->mishap == NONE || pair->mishap > LOST_PART
                     ? 0
                     : (uint32_t)drill_among(drill, size, least + (size - least) / 2);
    memset(pair->file, 0, sizeof pair->file);
    memcpy(pair->file, pair->data, pair->part);
    pair->file[0] ^= pair->mishap == WRONG_PART;
    (void)crypto_generichash(pair->digest, sizeof pair->digest, pair->data, size, NULL, 0);
    pair->struck = false;
    pair->written = pair->pieces = pair->probes = pair->events = 0;
    pair->sides[RECEIVER].shipment = 0;
    pair->sides[SENDER].end = pair->sides[RECEIVER].end = OCTO_SHIP_END_NONE;
    offer(pair);
    pair_run(pair);
    shipment_judge(pair, pair->now - began, piece);
    if (pair->mishap == QUEUE_FULL) /* The pause after a full queue outlasts its shipment. */
        pair->now += OCTO_MS;
}

void drill_of_shipping(struct drill *drill)
{
    struct pair pair = {.drill = drill, .now = 1000 * OCTO_SECOND};
    const octo_time_ns probe_ns = drill_among(drill, OCTO_MS, 40 * OCTO_MS);

    for (uint32_t i = 0; i < DATA_BYTES; i += 8)
        octo_put_u64(pair.data + i, octo_mix(drill->bits + i));
    pair.sides[SENDER].id = (octo_node_id)drill_among(drill, 1, OCTO_NODE_ID_MAX);
    pair.sides[RECEIVER].id = pair.sides[SENDER].id == 1 ? OCTO_NODE_ID_MAX : 1;
    for (uint32_t at = 0; at < 2; at++) {
        struct side *const side = &pair.sides[at];
        side->options = (struct octo_ship_options){.start = 1 + at,
                                                   .sending_max = 1,
                                                   .receiving_max = 2 * at,
                                                   .probe_ns = probe_ns,
                                                   .silence_ns = 41 * probe_ns};
        side->options.piece_bytes = (uint32_t)drill_among(drill, OCTO_SHIP_PIECE_MIN, 300, 512);
        side->options.window_pieces = (uint32_t)drill_among(drill, 1, 3, 8, OCTO_SHIP_WINDOW_MAX);
        side->options.rate_bytes = probe_ns > OCTO_MS ? drill_among(drill, 0, RATE_BYTES) : 0;
        side->block = drill_alloc(drill, octo_ship_bytes(&side->options));
        side_start(&pair, at);
    }
    options_judge(&pair.sides[RECEIVER]);
    for (uint32_t i = 0; i < FRAMES; i++)
        frame_judge(drill);
    for (uint32_t i = 0; i < SHIPMENTS; i++)
        shipment_run(&pair);
}
