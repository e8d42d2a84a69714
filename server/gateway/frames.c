#include "server/gateway/frames.h"

#define FRAME_REQUEST 1
#define FRAME_ANSWER  2

void request_frame_encode(const struct request_frame *request_frame, uint8_t *at)
{
    at[0] = FRAME_REQUEST;
    at[1] = (uint8_t)request_frame->kind;
    at[2] = request_frame->frees;
    octo_put_u32(at + 3, request_frame->attempt);
    octo_put_u64(at + 7, request_frame->id);
    octo_put_u32(at + 15, request_frame->patience_ms);
    octo_put_u64(at + 19, request_frame->session);
    octo_put_u64(at + 27, request_frame->sequence);
}

void answer_encode(const struct answer *answer, uint8_t *at)
{
    at[0] = FRAME_ANSWER;
    at[1] = (uint8_t)-answer->status;
    at[2] = answer->doubt;
    at[3] = answer->leader <= UINT8_MAX ? (uint8_t)answer->leader : 0;
    octo_put_u32(at + 4, answer->attempt);
    octo_put_u64(at + 8, answer->id);
    octo_put_u64(at + 16, answer->session);
}

static bool request_frame_decode(const uint8_t *at, uint32_t size,
                                 struct request_frame *request_frame)
{
    if (size < REQUEST_FRAME_HEADER_BYTES || at[1] < REQUEST_COMMAND || at[1] > REQUEST_CLOSE ||
        at[2] > 1)
        return false;
    *request_frame = (struct request_frame){
        .kind = (enum request_kind)at[1],
        .frees = at[2] == 1,
        .attempt = octo_get_u32(at + 3),
        .id = octo_get_u64(at + 7),
        .patience_ms = octo_get_u32(at + 15),
        .session = octo_get_u64(at + 19),
        .sequence = octo_get_u64(at + 27),
        .command = at + REQUEST_FRAME_HEADER_BYTES,
        .size = size - REQUEST_FRAME_HEADER_BYTES,
    };
    const bool named = request_frame->session != 0;
    const bool numbered = request_frame->sequence != 0;
    const bool filled = request_frame->size != 0;
    switch (request_frame->kind) {
    case REQUEST_COMMAND:
        return named && numbered && filled;
    case REQUEST_READ:
        return filled && !named && !numbered && !request_frame->frees;
    case REQUEST_OPEN:
    case REQUEST_CLOSE:
        return named && !numbered && !filled && !request_frame->frees;
    }
    return false;
}

static bool answer_decode(const uint8_t *at, uint32_t size, struct answer *answer)
{
    if (size < ANSWER_HEADER_BYTES || at[2] > 1)
        return false;
    *answer = (struct answer){
        .status = (enum octo_err) - (int)at[1],
        .doubt = at[2] == 1,
        .leader = at[3],
        .attempt = octo_get_u32(at + 4),
        .id = octo_get_u64(at + 8),
        .session = octo_get_u64(at + 16),
        .result = at + ANSWER_HEADER_BYTES,
        .size = size - ANSWER_HEADER_BYTES,
    };
    return true;
}

int frame_decode(const uint8_t *bytes, uint32_t size, struct request_frame *request_frame,
                 struct answer *answer)
{
    if (size > 0 && bytes[0] == FRAME_REQUEST && request_frame_decode(bytes, size, request_frame))
        return FRAME_REQUEST;
    if (size > 0 && bytes[0] == FRAME_ANSWER && answer_decode(bytes, size, answer))
        return FRAME_ANSWER;
    return 0;
}
