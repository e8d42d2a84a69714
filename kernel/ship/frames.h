/* What two ends of a shipping lane say to each other. Private to kernel/ship/.
 *
 *   frame = checksum u64 | version u8 = 1 | kind u8 | place u8 | end u8 | generation u32 | start
 * u64 | ...
 *
 *   OFFER = ... size u64 | version u64 | tag u64 | piece u32 | asked u32 | hashed u8 | name size u8
 *           | zero u16 | digest 32, zeros until `hashed` | name
 *   PIECE = ... index u64 | piece u32 | zero u32 | bytes
 *   STOP  = ...
 *   STATE = ... epoch u64 | asked u32 | piece u32 | base u64 | limit u64 | got u64
 *   OVER  = ...
 *
 * The sender says OFFER, PIECE, STOP; the receiver STATE, OVER. `start`, `place` and `generation`
 * are the sender's name of the shipment. Integers are little-endian; the checksum is octo_hash of
 * all that follows it.
 *
 * An OFFER that is repeated asks how far the receiver is, and STATE says which question it answers.
 */
#ifndef OCTO_KERNEL_SHIP_FRAMES_H
#define OCTO_KERNEL_SHIP_FRAMES_H

#include "kernel/ship/ship.h"

enum frame_kind {
    FRAME_OFFER = 1,
    FRAME_PIECE = 2,
    FRAME_STOP = 3,
    FRAME_STATE = 4,
    FRAME_OVER = 5,
};

#define FRAME_HEADER_BYTES 24u
#define FRAME_OFFER_BYTES  (FRAME_HEADER_BYTES + 68u) /* plus the name */
#define FRAME_PIECE_BYTES  (FRAME_HEADER_BYTES + 16u) /* plus the piece */
#define FRAME_STATE_BYTES  (FRAME_HEADER_BYTES + 40u)

/* The sender's ID for a shipment, unique across its restarts. */
struct frame_name {
    uint64_t start;
    uint32_t generation;
    uint8_t place;
};

struct frame {
    enum frame_kind kind;
    struct frame_name name;
    enum octo_ship_end end; /* STOP, OVER */
    uint32_t piece_bytes;   /* OFFER: the maximum; STATE, PIECE: the receiver's choice */

    struct octo_ship_offer offer; /* OFFER: its name points into the frame; node is 0 */
    bool hashed;                  /* OFFER: digest is known */
    uint8_t digest[OCTO_SHIP_DIGEST_BYTES];

    uint32_t asked; /* OFFER, STATE: number of the status query, from 1 */

    /* STATE: changes whenever the receiver starts over. 0: it has not started, and the following
     * fields are 0. */
    uint64_t epoch;
    uint64_t base;  /* number of leading pieces that the receiver has */
    uint64_t limit; /* end of the receive window, as a piece index */
    uint64_t got;   /* bit i: it has piece base + i, too */

    uint64_t index; /* PIECE */
    const uint8_t *bytes;
    uint32_t size;
};

/* ship_frame_encode writes a frame to out and returns its size. A piece's bytes must already be
 * there, at FRAME_PIECE_BYTES. */
uint32_t ship_frame_encode(const struct frame *frame, uint8_t *out);

/* ship_frame_decode reads a frame and checks the range of every field. Returns false if it is
 * invalid. */
bool ship_frame_decode(const uint8_t *bytes, uint32_t size, struct frame *frame) OCTO_MUST_USE;

#endif
