#include "server/gateway/frames.h"

#define FRAME_ASK    1
#define FRAME_ANSWER 2

void ask_encode(const struct ask *ask, uint8_t *at)
{
    at[0] = FRAME_ASK;
    at[1] = (uint8_t)ask->kind;
    at[2] = ask->frees;
    octo_put_u32(at + 3, ask->attempt);
    octo_put_u64(at + 7, ask->id);
    octo_put_u32(at + 15, ask->patience_ms);
    octo_put_u64(at + 19, ask->session);
    octo_put_u64(at + 27, ask->sequence);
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

static bool ask_decode(const uint8_t *at, uint32_t size, struct ask *ask)
{
    if (size < ASK_HEADER_BYTES || at[1] < ASK_COMMAND || at[1] > ASK_CLOSE || at[2] > 1)
        return false;
    *ask = (struct ask){
        .kind = (enum ask_kind)at[1],
        .frees = at[2] == 1,
        .attempt = octo_get_u32(at + 3),
        .id = octo_get_u64(at + 7),
        .patience_ms = octo_get_u32(at + 15),
        .session = octo_get_u64(at + 19),
        .sequence = octo_get_u64(at + 27),
        .command = at + ASK_HEADER_BYTES,
        .size = size - ASK_HEADER_BYTES,
    };
    const bool named = ask->session != 0;
    const bool numbered = ask->sequence != 0;
    const bool filled = ask->size != 0;
    switch (ask->kind) {
    case ASK_COMMAND:
        return named && numbered && filled;
    case ASK_READ:
        return filled && !named && !numbered && !ask->frees;
    case ASK_OPEN:
    case ASK_CLOSE:
        return named && !numbered && !filled && !ask->frees;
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

int frame_decode(const uint8_t *bytes, uint32_t size, struct ask *ask, struct answer *answer)
{
    if (size > 0 && bytes[0] == FRAME_ASK && ask_decode(bytes, size, ask))
        return FRAME_ASK;
    if (size > 0 && bytes[0] == FRAME_ANSWER && answer_decode(bytes, size, answer))
        return FRAME_ANSWER;
    return 0;
}
