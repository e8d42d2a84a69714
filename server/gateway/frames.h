/* What gateways say to each other: an *ask*, and the *answer* to it. Private to server/gateway/.
 *
 *   ask    = 1 u8 | kind u8 | frees u8 | attempt u32 | id u64 | patience u32, ms | session u64
 *            | sequence u64 | command
 *   answer = 2 u8 | status u8, negated | doubt u8 | leader u8 | attempt u32 | id u64 | session u64
 *            | result
 *
 * The leader is a hint, left out if it does not fit: the asker's own node soon knows who leads.
 * Integers are little-endian. The transport says who sent a frame, and keeps its bytes. Frames
 * that begin with 3 are not the gateway's.
 */
#ifndef OCTO_SERVER_GATEWAY_FRAMES_H
#define OCTO_SERVER_GATEWAY_FRAMES_H

#include "kernel/kernel.h"

enum ask_kind {
    ASK_COMMAND = 1,
    ASK_READ = 2,
    ASK_OPEN = 3,  /* session is the token */
    ASK_CLOSE = 4, /* sequence is 0 */
};

/* This bit of a token says that the session is for an ordinary command. Without it, the command
 * only frees space. Earlier releases always set the bit, and accept any token. */
#define TOKEN_NEEDS_SPACE 1u

struct ask {
    enum ask_kind kind;
    bool frees; /* ASK_COMMAND: it only frees space */
    uint32_t attempt;
    uint64_t id;          /* the caller's */
    uint32_t patience_ms; /* afterwards nobody waits for the answer */
    uint64_t session;
    uint64_t sequence;
    const uint8_t *command;
    uint32_t size;
};

struct answer {
    enum octo_err status;
    bool doubt; /* not refused: it may take effect, or have done so */
    octo_node_id leader;
    uint32_t attempt;
    uint64_t id;
    uint64_t session; /* to ASK_OPEN: the session */
    const uint8_t *result;
    uint32_t size;
};

#define ASK_HEADER_BYTES    35u
#define ANSWER_HEADER_BYTES 24u

/* Headers only: the command or the result goes behind them. */
void ask_encode(const struct ask *ask, uint8_t *at);
void answer_encode(const struct answer *answer, uint8_t *at);

/* frame_decode reads a frame of either kind, the other one's pointer left alone: 1: *ask, 2:
 * *answer, 0: neither. Pointers point into bytes. */
int frame_decode(const uint8_t *bytes, uint32_t size, struct ask *ask, struct answer *answer);

#endif
