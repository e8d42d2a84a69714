/* The shipping lane: bulk data from one node to another, whole or not at all.
 *
 * An octo_ship is a node's half of it, for all other nodes. A sender *offers* a shipment, which has
 * a size and a name; the receiver accepts it, says how much of it is there already, or refuses. It
 * then travels in *pieces*, no more at a time than the receiver has room for, and counts as
 * complete when the BLAKE2b of all of it is the sender's. What breaks in between, a connection or
 * either process, is gone on with where it was.
 *
 * Pure, as the kernel is: it has no socket, file, clock or heap. Its host carries frames, reads and
 * writes, as slowly as it likes, and says what time it is (on any clock that never goes back):
 *
 *     octo_ship_offer / _accept / _received / _up ...            something happened
 *     while (octo_ship_next(ship, now, &event))                  then:
 *         ...SEND, READ, WRITE, KEEP, OFFERED, ENDED...
 *     arm a timer for octo_ship_deadline(ship), which runs the same loop again
 *
 * Frames may be lost, doubled, overtaken and damaged. What they carry is not secret here: whoever
 * carries them encrypts, and proves from whom they are.
 */
#ifndef OCTO_KERNEL_SHIP_SHIP_H
#define OCTO_KERNEL_SHIP_SHIP_H

#include "kernel/base.h"

OCTO_C_BEGIN

#define OCTO_SHIP_PIECE_MIN  256u
#define OCTO_SHIP_PIECE_MAX  (1u << 20)
#define OCTO_SHIP_WINDOW_MAX 64u
#define OCTO_SHIP_TABLE_MAX  64u /* shipments of a direction at a time */
#define OCTO_SHIP_NAME_MAX   255u
#define OCTO_SHIP_SIZE_MAX   (1ull << 62)
#define OCTO_SHIP_FRAME_EXTRA                                           \
    128u /* a frame is a piece and at most so much, or shorter than 400 \
          */
#define OCTO_SHIP_FRAME_MIN    400u
#define OCTO_SHIP_DIGEST_BYTES 32u

/* How a shipment ends. */
#define OCTO_SHIP_ENDS(E)                                                                        \
    E(COMPLETE, "complete", "all of it is there, and its hash is right")                         \
    E(REFUSED, "refused", "the receiver does not want it")                                       \
    E(CANCELLED, "cancelled", "cancelled on this side")                                          \
    E(GIVEN_UP, "given-up", "cancelled on the other side")                                       \
    E(ALTERED, "altered", "what has arrived is not what was sent: the source changed meanwhile") \
    E(SILENT, "silent", "the other side said nothing for too long")                              \
    E(UNREADABLE, "unreadable", "the sender cannot read it")                                     \
    E(UNWRITABLE, "unwritable", "the receiver cannot write it")                                  \
    E(NOBODY, "nobody", "the other node takes no shipments")

enum octo_ship_end {
    OCTO_SHIP_END_NONE = 0,
#define OCTO_SHIP_END_ENUM(name, word, text) OCTO_SHIP_##name,
    OCTO_SHIP_ENDS(OCTO_SHIP_END_ENUM)
#undef OCTO_SHIP_END_ENUM
        OCTO_SHIP_END_COUNT,
};

/* octo_ship_end_word: "given-up"; octo_ship_end_text: the sentence. Static; "" for NONE. */
const char *octo_ship_end_word(enum octo_ship_end end);
const char *octo_ship_end_text(enum octo_ship_end end);

struct octo_ship_options {
    uint64_t start;          /* another number at each start of the node: a random one, not 0 */
    uint32_t sending_max;    /* shipments at a time, 1 .. OCTO_SHIP_TABLE_MAX */
    uint32_t receiving_max;  /* likewise; 0: offers are answered with NOBODY */
    uint32_t piece_bytes;    /* OCTO_SHIP_PIECE_MIN .. _MAX; of two nodes the lesser counts */
    uint32_t window_pieces;  /* 1 .. OCTO_SHIP_WINDOW_MAX: of one shipment on their way here. The
                                block has room for them, of each of receiving_max */
    uint64_t rate_bytes;     /* sent a second, all shipments together; 0: no limit */
    octo_time_ns probe_ns;   /* who hears nothing asks after this, then at ever longer intervals, up
                                to 8 times this; 1 ms or more */
    octo_time_ns silence_ns; /* a shipment ends when its other side said nothing for so long; more
                                than 16 probe_ns */
};

/* What is shipped. Two offers of a node that are equal in all of this are the same content: a part
 * of one is gone on with for the other. */
struct octo_ship_offer {
    octo_node_id node;   /* to whom it goes; for the receiver: from whom it comes */
    uint32_t name_bytes; /* 0 .. OCTO_SHIP_NAME_MAX */
    const uint8_t *name; /* any bytes */
    uint64_t size;       /* bytes, 0 .. OCTO_SHIP_SIZE_MAX */
    uint64_t version;    /* of what the name stands for: another one if the content is another */
    uint64_t tag;        /* the user's */
};

typedef uint64_t octo_shipment; /* names one, on its own node; never used again; 0: none */

/* octo_ship_place is a small number for tables of the host's, which no other shipment has at the
 * same time: below sending_max for what is sent, from there on for what comes. */
static inline uint32_t octo_ship_place(octo_shipment shipment)
{
    return (uint32_t)(shipment & 0xff);
}

enum octo_ship_event_kind {
    /* Give `bytes` to whatever carries frames to `node`, and call octo_ship_sent before all else.
     */
    OCTO_SHIP_SEND = 1,
    /* Read `size` bytes of the shipment at `offset` to `room`: of what is sent, or of the part that
     * octo_ship_accept told of. */
    OCTO_SHIP_READ = 2,
    /* Write `size` bytes of it at `offset`: each byte once, in order, unless it turns out that the
     * part that was there is another content's: then all comes again from 0. */
    OCTO_SHIP_WRITE = 3,
    /* All is written, and the hash is right: make it last. The sender hears of it afterwards. */
    OCTO_SHIP_KEEP = 4,
    /* A shipment is offered: octo_ship_accept or octo_ship_refuse, now or later. */
    OCTO_SHIP_OFFERED = 5,
    /* It has ended; no event names it any more. What was to be read or written has been told of. */
    OCTO_SHIP_ENDED = 6,
};

struct octo_ship_event {
    enum octo_ship_event_kind kind;
    octo_node_id node; /* the other one */
    octo_shipment shipment;
    uint32_t job; /* READ, WRITE, KEEP: for octo_ship_done */
    uint32_t size;
    uint64_t offset;
    const uint8_t *bytes;         /* SEND: until octo_ship_sent; WRITE: until octo_ship_done */
    uint8_t *room;                /* READ: until octo_ship_done */
    struct octo_ship_offer offer; /* OFFERED; its name stays until ENDED */
    enum octo_ship_end end;       /* ENDED */
    /* ENDED, COMPLETE: BLAKE2b-256 of all of it, until the next call; NULL: this sender has started
     * anew, and its receiver had all of it by then. */
    const uint8_t *digest;
};

struct octo_ship;

/* octo_ship_bytes is how large the block has to be; 0: an option is out of range. */
size_t octo_ship_bytes(const struct octo_ship_options *options);

/* octo_ship_init makes one in block (aligned to 64, the caller's, any content), where it stays; it
 * holds no pointer out of the block. RANGE: an option. FULL: size is below octo_ship_bytes. No node
 * is connected yet. */
enum octo_err octo_ship_init(void *block, size_t size, const struct octo_ship_options *options,
                             octo_time_ns now, struct octo_ship **ship) OCTO_MUST_USE;

/* octo_ship_offer begins a shipment; all of *offer is copied. Its bytes must not change until it
 * has ended. RANGE: a number in the offer; FULL: sending_max are on their way. */
enum octo_err octo_ship_offer(struct octo_ship *ship, octo_time_ns now,
                              const struct octo_ship_offer *offer,
                              octo_shipment *shipment) OCTO_MUST_USE;

/* octo_ship_accept takes what was OFFERED. The first `part` bytes of it are there already, 0: none;
 * they are read back for the hash. octo_ship_refuse does not. octo_ship_cancel ends a shipment of
 * either direction; the other side may have ended it as complete just before. All three do nothing
 * to one that has ended, or was accepted before; an ENDED follows refusals and cancellations, too.
 */
void octo_ship_accept(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment,
                      uint64_t part);
void octo_ship_refuse(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment);
void octo_ship_cancel(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment);

/* octo_ship_taken: how many bytes of a shipment the receiver has, from its beginning; 0 for one
 * that has ended. */
uint64_t octo_ship_taken(const struct octo_ship *ship, octo_shipment shipment);

/* octo_ship_up says that frames to a node can go; octo_ship_down that they cannot, and that those
 * sent lately may be lost. Either way the node that had its slot (octo_slot) before is down. */
void octo_ship_up(struct octo_ship *ship, octo_time_ns now, octo_node_id node);
void octo_ship_down(struct octo_ship *ship, octo_node_id node);

/* octo_ship_received takes a frame from a node. What makes no sense is dropped. */
void octo_ship_received(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                        const uint8_t *bytes, uint32_t size);

/* octo_ship_sent answers SEND. False: there was no room; it comes again a little later. */
void octo_ship_sent(struct octo_ship *ship, octo_time_ns now, bool taken);

/* octo_ship_done answers READ, WRITE or KEEP, in any order. False: it failed, and the shipment
 * ends; but for a part that cannot be read, which is forgotten. */
void octo_ship_done(struct octo_ship *ship, octo_time_ns now, uint32_t job, bool good);

/* octo_ship_next is what the host has to do next; false: nothing now. Each call hashes a few pieces
 * at most: a host that has more to do than this stops after some, and goes on in its next turn. */
bool octo_ship_next(struct octo_ship *ship, octo_time_ns now, struct octo_ship_event *event);

/* octo_ship_deadline is when octo_ship_next has to be called at the latest; OCTO_NEVER: only after
 * another call. */
octo_time_ns octo_ship_deadline(const struct octo_ship *ship);

OCTO_C_END

#endif
