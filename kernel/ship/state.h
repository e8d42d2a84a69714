/* The internal state of an octo_ship. Private to kernel/ship/.
 *
 * Files: frames.c (encoding), sending.c and receiving.c (one shipment in each direction), ship.c
 * (the tables, scheduling, and replies that outlive their shipment). */
#ifndef OCTO_KERNEL_SHIP_STATE_H
#define OCTO_KERNEL_SHIP_STATE_H

#include "kernel/ship/frames.h"

#include <sodium.h>

#define SLOTS            4u /* pieces that are read for one shipment at a time */
#define ANSWERS          64u
#define PROBE_DOUBLES    8u /* longest pause between status queries, in probe_ns */
#define ORDER_TO_SEND    0u
#define ORDER_ON_ITS_WAY UINT64_MAX /* it is being read */

/* ---- What is sent ---------------------------------------------------------------------------- */

enum slot_state {
    SLOT_FREE = 0,
    SLOT_READING, /* the host is reading it */
    SLOT_READ,    /* it waits for earlier pieces to be hashed */
    SLOT_READY,   /* it waits to be sent */
};

struct slot {
    enum slot_state state;
    bool send;      /* false: it is read only for the hash */
    uint64_t epoch; /* the receiver's epoch when the read began */
    uint64_t index, offset;
    uint32_t size;
    uint8_t *frame; /* the piece's bytes are at FRAME_PIECE_BYTES */
};

struct sending {
    bool used;
    enum octo_ship_end end; /* NONE: in progress */
    uint32_t generation;    /* number of shipments that have used this table entry */
    struct octo_ship_offer offer;
    uint8_t name[OCTO_SHIP_NAME_MAX];

    bool ask;             /* a status query is due */
    uint32_t asked;       /* number of status queries sent */
    uint64_t asked_order; /* `order` of the last piece sent before the last query */
    octo_time_ns ask_at, pause, heard;

    /* The state that the receiver has reported. */
    uint64_t epoch; /* 0: no report yet */
    uint32_t epoch_asked;
    uint32_t piece_bytes;
    uint64_t base, limit, got;

    uint64_t order;                        /* pieces sent so far, which numbers each send */
    uint64_t orders[OCTO_SHIP_WINDOW_MAX]; /* send number of piece i >= base, at i % WINDOW_MAX */

    /* All data is read once, in order, for the hash, regardless of rereads for retransmission. */
    uint64_t read, hashed; /* byte counts; `read` includes reads in flight */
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
    RECEIVING_KEEPS, /* the host is making it durable */
};

struct receiving {
    enum receiving_state state;
    enum octo_ship_end end;
    bool told;  /* the host has received OFFERED */
    bool tell;  /* a STATE frame is due */
    bool again; /* the partial data is unusable: start over when all jobs are done */
    bool keeps; /* a KEEP job is outstanding */
    uint32_t generation;
    struct octo_ship_offer offer;
    uint8_t name[OCTO_SHIP_NAME_MAX];
    struct frame_name sender;
    uint32_t asked;
    octo_time_ns tell_at, pause, heard;

    uint64_t epoch;
    uint32_t piece_bytes; /* an upper bound until it is accepted */
    uint64_t count;       /* total number of pieces */
    uint64_t part;        /* pieces that the receiver already had */
    uint64_t fetched;     /* of those, the number read back or being read */
    uint64_t base;        /* pieces hashed */
    uint64_t oldest;      /* all earlier pieces are written */
    uint64_t told_limit;
    uint64_t here,
        /* Bit i % window_pieces of `here`: piece i is in its buffer; of `busy`: the host is using
         * that buffer. */
        busy;
    uint8_t *buffers;

    bool digested;
    uint8_t digest[OCTO_SHIP_DIGEST_BYTES];
    crypto_generichash_state hash;
};

/* ---- All of it ------------------------------------------------------------------------------- */

/* The outcome of the last shipment from one entry of a sender's table, which the sender may have
 * missed. */
struct ended {
    uint64_t start;
    uint32_t generation;
    uint8_t end;
};

/* A queued frame that needs no active shipment. If the queue is full it is dropped, and the peer
 * asks again. */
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
    uint32_t turn;                             /* the table entry to serve first, round-robin */
    octo_node_id up[OCTO_NODES_MAX + 1];       /* by slot: the connected node; 0: none */
    uint64_t epochs;                           /* number of epochs begun */
    octo_time_ns retry_at[OCTO_NODES_MAX + 1]; /* by slot: retry time after a full queue */
    octo_time_ns rate_at;                      /* earliest time for the next piece */
    octo_time_ns seen;                         /* time of the last octo_ship_next */
    struct ended ended[OCTO_NODES_MAX + 1]
                      [OCTO_SHIP_TABLE_MAX]; /* by the sender's slot and table entry */
    struct answer answers[ANSWERS];
    uint32_t answer_first, answer_count;
    enum sent sent;
    octo_node_id sent_to;
    uint32_t sent_place, sent_slot, sent_size;
    uint8_t frame[OCTO_SHIP_FRAME_MIN];
};

/* Job numbers: first reads for outgoing shipments, then reads and writes for incoming ones, then
 * KEEP. */
#define JOB_RECEIVING (OCTO_SHIP_TABLE_MAX * SLOTS)
#define JOB_KEEP      (JOB_RECEIVING + OCTO_SHIP_TABLE_MAX * OCTO_SHIP_WINDOW_MAX)
#define JOB_END       (JOB_KEEP + OCTO_SHIP_TABLE_MAX)

static inline bool ship_up(const struct octo_ship *ship, octo_node_id node)
{
    return ship->up[octo_slot(node)] == node;
}

/* ---- Calls between the files ----------------------------------------------------------------- */

/* ship.c.
 * - ship_send fills a SEND event for the frame at `bytes`.
 * - ship_sends returns whether frames can be sent to the node now.
 * - ship_answer queues a STATE, STOP or OVER frame.
 * - ship_copy copies an offer, and stores its name in `name`.
 * - ship_end_there returns an outcome as the other side sees it. */
void ship_send(struct octo_ship *ship, struct octo_ship_event *event, enum sent sent,
               octo_node_id to, const uint8_t *bytes, uint32_t size);
bool ship_sends(const struct octo_ship *ship, octo_time_ns now, octo_node_id to);
void ship_answer(struct octo_ship *ship, octo_node_id to, enum frame_kind kind,
                 const struct frame_name *name, enum octo_ship_end end);
void ship_copy(struct octo_ship_offer *offer, uint8_t name[OCTO_SHIP_NAME_MAX],
               const struct octo_ship_offer *from);
enum octo_ship_end ship_end_there(enum octo_ship_end end);
octo_shipment ship_number(const struct octo_ship *ship, uint32_t place);

/* sending.c, receiving.c.
 * - _next returns the host's next event for this shipment.
 * - _frame handles a frame from the other side.
 * - ship_sending_stop and ship_receiving_end end it locally; ENDED follows.
 * - _due returns its next deadline. */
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
