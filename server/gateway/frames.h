/* The frames between gateways: a request (`request_frame`) and its `answer`. Private to
 * server/gateway/.
 *
 *   request = 1 u8 | kind u8 | frees u8 | attempt u32 | id u64 | patience u32, ms | session u64
 *            | sequence u64 | command
 *   answer = 2 u8 | status u8, negated | doubt u8 | leader u8 | attempt u32 | id u64 | session u64
 *            | result
 *
 * The leader is a hint. It is omitted if it does not fit, because the requesting node soon learns
 * the leader itself. Integers are little-endian. The transport identifies the sender, and delivers
 * the bytes intact. Frames that begin with 3 or more are not the gateway's. */
#ifndef OCTO_SERVER_GATEWAY_FRAMES_H
#define OCTO_SERVER_GATEWAY_FRAMES_H

#include "kernel/kernel.h"

enum request_kind {
    REQUEST_COMMAND = 1,
    REQUEST_READ = 2,
    REQUEST_OPEN = 3,  /* session is the token */
    REQUEST_CLOSE = 4, /* sequence is 0 */
};

/* This bit of a token says that the session is for an ordinary command. Without it, the command
 * only frees space. */
#define TOKEN_NEEDS_SPACE 1u

struct request_frame {
    enum request_kind kind;
    bool frees; /* REQUEST_COMMAND: the command only frees space */
    uint32_t attempt;
    uint64_t id;          /* identifies the client */
    uint32_t patience_ms; /* how long the client will wait for the answer */
    uint64_t session;
    uint64_t sequence;
    const uint8_t *command;
    uint32_t size;
};

struct answer {
    enum octo_err status;
    bool doubt; /* indeterminate: the request may take or have taken effect */
    octo_node_id leader;
    uint32_t attempt;
    uint64_t id;
    uint64_t session; /* for REQUEST_OPEN: the new session */
    const uint8_t *result;
    uint32_t size;
};

#define REQUEST_FRAME_HEADER_BYTES 35u
#define ANSWER_HEADER_BYTES        24u

/* These encode only the header. The command or the result follows it. */
void request_frame_encode(const struct request_frame *request_frame, uint8_t *at);
void answer_encode(const struct answer *answer, uint8_t *at);

/* frame_decode returns 1 and fills *ask, returns 2 and fills *answer, or returns 0 for an invalid
 * frame. Pointers in the result point into `bytes`. */
int frame_decode(const uint8_t *bytes, uint32_t size, struct request_frame *request_frame,
                 struct answer *answer);

#endif
