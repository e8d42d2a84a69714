/* This header provides bulk data transfer between nodes. A transfer, called a shipment, arrives
 * completely or not at all.
 *
 * An octo_ship is one node's endpoint for transfers to and from all other nodes. The sender offers
 * a shipment with a size and a name. The receiver either refuses it, or accepts it and reports how
 * many bytes it already has. The data then travels in pieces, within the receiver's window. The
 * shipment is complete when the receiver's BLAKE2b hash of the data equals the sender's. After a
 * broken connection or a restart of either process, the transfer resumes where it stopped.
 *
 * Like the kernel, this code is pure and uses no socket, file, clock or heap. The host carries the
 * frames, performs the reads and writes at its own pace, and supplies the time from any monotonic
 * clock. After each call such as octo_ship_offer, octo_ship_accept, octo_ship_received or
 * octo_ship_up, the host runs this loop:
 *
 *     while (octo_ship_next(ship, now, &event))
 *         ...handle SEND, READ, WRITE, KEEP, OFFERED, ENDED...
 *     ...arm a timer for octo_ship_deadline(ship), which runs the same loop...
 *
 * Frames may be lost, duplicated, reordered or corrupted. This layer neither encrypts nor
 * authenticates them; the transport must do both.
 */
#ifndef OCTO_KERNEL_SHIP_SHIP_H
#define OCTO_KERNEL_SHIP_SHIP_H

#include "kernel/base.h"

OCTO_C_BEGIN

#define OCTO_SHIP_PIECE_MIN    256u
#define OCTO_SHIP_PIECE_MAX    (1u << 20)
#define OCTO_SHIP_WINDOW_MAX   64u
#define OCTO_SHIP_TABLE_MAX    64u /* This limits the concurrent shipments in each direction. */
#define OCTO_SHIP_NAME_MAX     255u
#define OCTO_SHIP_SIZE_MAX     (1ull << 62)
/* A frame is at most this much longer than a piece, or is shorter than 400 bytes. */
#define OCTO_SHIP_FRAME_EXTRA  128u
#define OCTO_SHIP_FRAME_MIN    400u
#define OCTO_SHIP_DIGEST_BYTES 32u

/* The table lists the outcomes of a shipment as (name, word, text). */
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

/* These functions return the word (such as "given-up") and the text of an outcome. The strings are
 * static, and are "" for NONE. */
const char *octo_ship_end_word(enum octo_ship_end end);
const char *octo_ship_end_text(enum octo_ship_end end);

struct octo_ship_options {
    uint64_t start; /* This is a nonzero random number that differs at each start of the node. */
    /* This limits the concurrent outgoing shipments (1 .. OCTO_SHIP_TABLE_MAX). */
    uint32_t sending_max;
    /* This limits the concurrent incoming shipments (at most OCTO_SHIP_TABLE_MAX). With 0, offers
     * are answered with NOBODY. */
    uint32_t receiving_max;
    /* This is the size of a piece (OCTO_SHIP_PIECE_MIN .. OCTO_SHIP_PIECE_MAX). Two nodes use the
     * smaller of their values. */
    uint32_t piece_bytes;
    /* This is the receive window of one shipment, in pieces (1 .. OCTO_SHIP_WINDOW_MAX). The block
     * holds one window for each of the receiving_max shipments. */
    uint32_t window_pieces;
    /* This limits the total send rate, in bytes per second. 0 means no limit. */
    uint64_t rate_bytes;
    /* A node sends a probe after this much silence, and then backs off to at most 8 times this
     * interval. The minimum is 1 ms. */
    octo_time_ns probe_ns;
    /* A shipment ends when the other node has been silent for this long. The value must exceed 16 *
     * probe_ns. */
    octo_time_ns silence_ns;
};

/* An offer describes the data to transfer. Two offers from a node that are equal in all fields
 * denote the same content, so one can resume from the partial data of the other. */
struct octo_ship_offer {
    octo_node_id node;   /* This is the receiver or, on the receiving node, the sender. */
    uint32_t name_bytes; /* The range is 0 .. OCTO_SHIP_NAME_MAX. */
    const uint8_t *name; /* The name may contain any bytes. */
    uint64_t size;       /* The size is 0 .. OCTO_SHIP_SIZE_MAX bytes. */
    uint64_t version;    /* This must change whenever the content under this name changes. */
    uint64_t tag;        /* The application defines this value. */
};

/* This identifies a shipment on the local node. IDs are never reused, and 0 means "none". */
typedef uint64_t octo_shipment;

/* octo_ship_place returns a small index for the host's tables, which is unique among the current
 * shipments. Outgoing shipments have indexes below sending_max, and incoming ones have indexes from
 * sending_max on. */
static inline uint32_t octo_ship_place(octo_shipment shipment)
{
    return (uint32_t)(shipment & 0xff);
}

enum octo_ship_event_kind {
    /* Pass `bytes` to the transport for `node`, and call octo_ship_sent before any other
     * function. */
    OCTO_SHIP_SEND = 1,
    /* Read `size` bytes of the shipment at `offset` into `room`. The source is the data being sent,
     * or the partial data that was reported to octo_ship_accept. */
    OCTO_SHIP_READ = 2,
    /* Write `size` bytes of the shipment at `offset`. Each byte is written once, in order. If the
     * existing partial data turns out to belong to other content, writing restarts at offset 0. */
    OCTO_SHIP_WRITE = 3,
    /* All data is written, and the hash matches. Make the data durable. The sender is notified
     * afterwards. */
    OCTO_SHIP_KEEP = 4,
    /* A shipment is offered. Call octo_ship_accept or octo_ship_refuse, now or later. */
    OCTO_SHIP_OFFERED = 5,
    /* The shipment has ended, and no later event refers to it. All of its reads and writes have
     * been reported. */
    OCTO_SHIP_ENDED = 6,
};

struct octo_ship_event {
    enum octo_ship_event_kind kind;
    octo_node_id node; /* This is the other node. */
    octo_shipment shipment;
    uint32_t job; /* For READ, WRITE and KEEP, pass this to octo_ship_done. */
    uint32_t size;
    uint64_t offset;
    /* The bytes are valid until octo_ship_sent for SEND, and until octo_ship_done for WRITE. */
    const uint8_t *bytes;
    uint8_t *room; /* This is the destination of a READ. It is valid until octo_ship_done. */
    struct octo_ship_offer offer; /* This is set for OFFERED. The name is valid until ENDED. */
    enum octo_ship_end end;       /* This is set for ENDED. */
    /* For ENDED with COMPLETE, this is the BLAKE2b-256 hash of the data, and is valid until the
     * next call. It is NULL on a sender that restarted when the receiver already had all data. */
    const uint8_t *digest;
};

struct octo_ship;

/* octo_ship_bytes returns the required size of the block, or 0 if an option is out of range. */
size_t octo_ship_bytes(const struct octo_ship_options *options);

/* octo_ship_init creates an endpoint in `block`, with no node connected. The caller owns the block,
 * which must be aligned to 64 bytes, may have any contents, and must not move. The endpoint keeps
 * no pointers to memory outside the block. The function returns RANGE if an option is out of range,
 * and FULL if `size` is less than octo_ship_bytes. */
enum octo_err octo_ship_init(void *block, size_t size, const struct octo_ship_options *options,
                             octo_time_ns now, struct octo_ship **ship) OCTO_MUST_USE;

/* octo_ship_offer starts a shipment and copies *offer, including the name. The data must not change
 * until the shipment has ended. The function returns RANGE if a field of the offer is out of range,
 * and FULL if sending_max shipments are in progress. */
enum octo_err octo_ship_offer(struct octo_ship *ship, octo_time_ns now,
                              const struct octo_ship_offer *offer,
                              octo_shipment *shipment) OCTO_MUST_USE;

/* octo_ship_accept accepts an OFFERED shipment. `part` is the number of leading bytes that the
 * receiver already has, or 0. They are read back to compute the hash. The call has no effect if the
 * shipment has ended or was already accepted. */
void octo_ship_accept(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment,
                      uint64_t part);
/* octo_ship_refuse refuses an OFFERED shipment, and an ENDED event follows. The call has no effect
 * if the shipment has ended or was already accepted. */
void octo_ship_refuse(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment);
/* octo_ship_cancel cancels an outgoing or incoming shipment, and an ENDED event follows. The other
 * node may have completed the shipment just before. The call has no effect if the shipment has
 * ended or has reached its KEEP stage. */
void octo_ship_cancel(struct octo_ship *ship, octo_time_ns now, octo_shipment shipment);

/* octo_ship_taken returns the number of leading bytes of a shipment that the receiver has, or 0 if
 * the shipment has ended. */
uint64_t octo_ship_taken(const struct octo_ship *ship, octo_shipment shipment);

/* octo_ship_up reports that frames can be sent to a node. octo_ship_down reports that they cannot,
 * and that recent frames may have been lost. Both also mark any previous node in the same slot
 * (octo_slot) as down. */
void octo_ship_up(struct octo_ship *ship, octo_time_ns now, octo_node_id node);
void octo_ship_down(struct octo_ship *ship, octo_node_id node);

/* octo_ship_received processes a frame from a node. Invalid frames are dropped. */
void octo_ship_received(struct octo_ship *ship, octo_time_ns now, octo_node_id from,
                        const uint8_t *bytes, uint32_t size);

/* octo_ship_sent completes a SEND event. Set `taken` to false if the transport's queue was full;
 * the frame is then retried shortly afterwards. */
void octo_ship_sent(struct octo_ship *ship, octo_time_ns now, bool taken);

/* octo_ship_done completes a READ, WRITE or KEEP job. Jobs may complete in any order. Set `good` to
 * false if the job failed, which ends the shipment. The exception is a failed read of existing
 * partial data, which only discards that data. */
void octo_ship_done(struct octo_ship *ship, octo_time_ns now, uint32_t job, bool good);

/* octo_ship_next returns the next event for the host, or false if there is none now. Each call
 * hashes at most a few pieces. A host with other work may stop after some calls and continue in its
 * next event-loop iteration. */
bool octo_ship_next(struct octo_ship *ship, octo_time_ns now, struct octo_ship_event *event);

/* octo_ship_deadline returns the latest time at which octo_ship_next must be called. OCTO_NEVER
 * means that this is needed only after another call. */
octo_time_ns octo_ship_deadline(const struct octo_ship *ship);

OCTO_C_END

#endif
