/* What nodes say to each other about requests: one header for all. Private to kernel/rpc/.
 *
 *   0 u64  XXH3-64 of all that follows, seeded with the cluster
 *   8 u8   version, 1
 *   9 u8   kind
 *  10 u16  ASK, TELL: the handler; END: enum octo_rpc_end
 *  12 u32  ASK: the asker's place for it, which END brings back; HELLO, TICKET: bytes_max
 *  16 u64  ASK, TELL, END: the ticket; HELLO: the asker's life; TICKET: that life again
 *  24 u64  ASK, TELL, END: the number under that ticket, from 1; TICKET: the ticket
 *  32 u64  ASK: ns until its deadline; TICKET: the life of who gives it
 *  40      ASK, TELL, END: what is carried; else nothing
 *
 * Integers are little-endian. What a kind does not use is 0.
 */
#ifndef OCTO_KERNEL_RPC_FRAME_H
#define OCTO_KERNEL_RPC_FRAME_H

#include "kernel/rpc/rpc.h"

#define FRAME_HEADER_BYTES 40u
static_assert(FRAME_HEADER_BYTES <= OCTO_RPC_HEADER_BYTES, "hosts leave room for it");

enum frame_kind {
    FRAME_HELLO = 1,  /* requests a ticket */
    FRAME_TICKET = 2, /* issues a ticket */
    FRAME_ASK = 3,
    FRAME_TELL = 4,
    FRAME_END = 5,
    FRAME_VOID = 6, /* the ticket is outdated or unknown; echoes place and number */
    FRAME_KINDS = 7,
};

struct frame {
    enum frame_kind kind;
    uint32_t code;
    uint32_t place;
    uint64_t ticket, number, extra;
    const uint8_t *bytes;
    uint32_t size;
};

/* rpc_frame_encode writes a frame and returns its size. The payload may already be in place in
 * `out`. */
uint32_t rpc_frame_encode(const struct frame *frame, uint64_t cluster_id, uint8_t *out);

/* rpc_frame_decode reads a frame; frame->bytes points into bytes. Returns false if it is
 * invalid. */
bool rpc_frame_decode(const uint8_t *bytes, uint32_t size, uint64_t cluster_id,
                      struct frame *frame) OCTO_MUST_USE;

#endif
