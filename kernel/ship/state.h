/* An octo_ship from the inside. Private to kernel/ship/.
 *
 * Files: frames.c (bytes), sending.c and receiving.c (a shipment of either direction), ship.c (the
 * tables, whose turn it is, answers that belong to no shipment any more).
 */
#ifndef OCTO_KERNEL_SHIP_STATE_H
#define OCTO_KERNEL_SHIP_STATE_H

#include "kernel/ship/frames.h"

#include <sodium.h>

#define SLOTS            4u /* pieces that are read for one shipment at a time */
#define ANSWERS          64u
#define PROBE_DOUBLES    8u /* the longest pause between questions, in probe_ns */
#define ORDER_TO_SEND    0u
#define ORDER_ON_ITS_WAY UINT64_MAX /* it is being read */

/* ---- What is sent ---------------------------------------------------------------------------- */

enum slot_state {
    SLOT_FREE = 0,
    SLOT_READING, /* by the host */
    SLOT_READ,    /* it waits for its turn to be hashed */
    SLOT_READY,   /* it waits to be sent */
};

struct slot {
    enum slot_state state;
    bool send;      /* it is not read for the hash alone */
    uint64_t epoch; /* the receiver's, when it was begun */
    uint64_t index, offset;
    uint32_t size;
    uint8_t *frame; /* the piece's bytes are at FRAME_PIECE_BYTES */
};

struct sending {
    bool used;
    enum octo_ship_end end; /* NONE: it goes on */
    uint32_t generation;    /* how many shipments have had this place */
    struct octo_ship_offer offer;
    uint8_t name[OCTO_SHIP_NAME_MAX];

    bool ask;             /* how far the receiver is */
    uint32_t asked;       /* how often so far */
    uint64_t asked_order; /* of the last piece that was sent before the last question */
    octo_time_ns ask_at, pause, heard;

    /* What the receiver has said. */
    uint64_t epoch; /* 0: nothing */
    uint32_t epoch_asked;
    uint32_t piece_bytes;
    uint64_t base, limit, got;

    uint64_t order;                        /* pieces sent so far; the next one's is one more */
    uint64_t orders[OCTO_SHIP_WINDOW_MAX]; /* of piece i at i % WINDOW_MAX, i from base on */

    /* All of it is read once, in order, for the hash, whatever else is read again. */
    uint64_t read, hashed; /* so many bytes; read: or on their way here */
    bool digested;
    uint8_t digest[OCTO_SHIP_DIGEST_BYTES];
    crypto_generichash_state hash;
    struct slot slots[SLOTS];
};

/* ---- What comes ------------------------------------------------------------------------------ */

enum receiving_state {
    RECEIVING_FREE = 0,
    RECEIVING_OFFERED,
    RECEIVING_PIECES,
    RECEIVING_KEEPS, /* the host makes it last */
};

struct receiving {
    enum receiving_state state;
    enum octo_ship_end end;
    bool told;  /* the host knows of it */
    bool tell;  /* the sender has to hear how far it is */
    bool again; /* the part that was there is of no use: from nothing, when all jobs are done */
    bool keeps; /* KEEP was asked for, and not answered */
    uint32_t generation;
    struct octo_ship_offer offer;
    uint8_t name[OCTO_SHIP_NAME_MAX];
    struct frame_name sender;
    uint32_t asked;
    octo_time_ns tell_at, pause, heard;

    uint64_t epoch;
    uint32_t piece_bytes; /* most, until it is accepted */
    uint64_t count;       /* pieces */
    uint64_t part;        /* so many were there before */
    uint64_t fetched;     /* of them, read back or on their way here */
    uint64_t base;        /* hashed */
    uint64_t oldest;      /* all before are written */
    uint64_t told_limit;
    uint64_t here,
        busy; /* bit i % window_pieces: piece i is in its buffer; the host has the buffer */
    uint8_t *buffers;

    bool digested;
    uint8_t digest[OCTO_SHIP_DIGEST_BYTES];
    crypto_generichash_state hash;
};

/* ---- All of it ------------------------------------------------------------------------------- */

/* How the last shipment ended that a sender had at one of its places: it may not have heard of it.
 */
struct ended {
    uint64_t start;
    uint32_t generation;
    uint8_t end;
};

/* A frame that belongs to no shipment here. If there is no room for one it is left out: whoever it
 * is for asks again. */
struct answer {
    octo_node_id to;
    struct frame frame;
};

/* What the last SEND was. */
enum sent {
    SENT_NOTHING = 0,
    SENT_ANSWER,
    SENT_QUESTION,
    SENT_PIECE,
    SENT_STATE,
};

struct octo_ship {
    struct octo_ship_options options;
    struct sending *sendings;
    struct receiving *receivings;
    uint32_t turn;                             /* the place that is looked at first */
    octo_node_id up[OCTO_NODES_MAX + 1];       /* by slot: whom frames reach; 0: nobody */
    uint64_t epochs;                           /* so far */
    octo_time_ns retry_at[OCTO_NODES_MAX + 1]; /* by slot: there was no room for a frame */
    octo_time_ns rate_at;                      /* the next piece may go */
    octo_time_ns seen;                         /* octo_ship_next was called last */
    struct ended ended[OCTO_NODES_MAX + 1]
                      [OCTO_SHIP_TABLE_MAX]; /* by the sender's slot and place */
    struct answer answers[ANSWERS];
    uint32_t answer_first, answer_count;
    enum sent sent;
    octo_node_id sent_to;
    uint32_t sent_place, sent_slot, sent_size;
    uint8_t frame[OCTO_SHIP_FRAME_MIN];
};

/* Jobs are numbered: reads for what is sent, reads and writes of what comes, and KEEP. */
#define JOB_RECEIVING (OCTO_SHIP_TABLE_MAX * SLOTS)
#define JOB_KEEP      (JOB_RECEIVING + OCTO_SHIP_TABLE_MAX * OCTO_SHIP_WINDOW_MAX)
#define JOB_END       (JOB_KEEP + OCTO_SHIP_TABLE_MAX)

static inline bool ship_up(const struct octo_ship *ship, octo_node_id node)
{
    return ship->up[octo_slot(node)] == node;
}

/* ---- Calls between the files ----------------------------------------------------------------- */

/* ship.c. ship_send fills the event for a frame at `bytes`; ship_sends: frames to the node go now.
 * ship_answer keeps a frame for later: of kind STATE, STOP or OVER. ship_copy keeps an offer, its
 * name at `name`. ship_end_there is what the other side calls such an end. */
void ship_send(struct octo_ship *ship, struct octo_ship_event *event, enum sent sent,
               octo_node_id to, const uint8_t *bytes, uint32_t size);
bool ship_sends(const struct octo_ship *ship, octo_time_ns now, octo_node_id to);
void ship_answer(struct octo_ship *ship, octo_node_id to, enum frame_kind kind,
                 const struct frame_name *name, enum octo_ship_end end);
void ship_copy(struct octo_ship_offer *offer, uint8_t name[OCTO_SHIP_NAME_MAX],
               const struct octo_ship_offer *from);
enum octo_ship_end ship_end_there(enum octo_ship_end end);
octo_shipment ship_number(const struct octo_ship *ship, uint32_t place);

/* sending.c, receiving.c. _next: what the host has to do for this shipment; _frame: from the other
 * side; ship_sending_stop, ship_receiving_end: it ends here, with ENDED to follow; _due: when
 * something has to be done. */
bool ship_sending_next(struct octo_ship *ship, uint32_t place, octo_time_ns now,
                       struct octo_ship_event *event);
void ship_sending_frame(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                        const struct frame *frame);
void ship_sending_stop(struct octo_ship *ship, struct sending *sending, enum octo_ship_end end);
void ship_sending_done(struct octo_ship *ship, uint32_t job, bool good);
void ship_sending_sent(struct octo_ship *ship, octo_time_ns now);
octo_time_ns ship_sending_due(const struct octo_ship *ship, const struct sending *sending);

bool ship_receiving_next(struct octo_ship *ship, uint32_t place, octo_time_ns now,
                         struct octo_ship_event *event);
void ship_receiving_frame(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                          const struct frame *frame);
void ship_receiving_end(struct octo_ship *ship, struct receiving *receiving,
                        enum octo_ship_end end);
void ship_receiving_accept(struct octo_ship *ship, struct receiving *receiving, uint64_t part);
void ship_receiving_done(struct octo_ship *ship, uint32_t job, bool good);
void ship_receiving_sent(struct octo_ship *ship, octo_time_ns now);
octo_time_ns ship_receiving_due(const struct octo_ship *ship, const struct receiving *receiving);

#endif
