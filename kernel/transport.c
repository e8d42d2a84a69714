#include "kernel/transport.h"

#include "kernel/wire/wire.h"

enum octo_lane octo_lane_of(const uint8_t *message, uint32_t size)
{
    struct octo_message_name name;
    if (!octo_message_peek(message, size, &name))
        return OCTO_LANE_KERNEL;
    const bool bulk = name.type == OCTO_MESSAGE_SNAPSHOT_REQUEST ||
                      name.type == OCTO_MESSAGE_CHUNK_REQUEST ||
                      name.type == OCTO_MESSAGE_FETCH_RESPONSE;
    return bulk ? OCTO_LANE_BULK : OCTO_LANE_KERNEL;
}

const char *octo_refusal_word(enum octo_refusal refusal)
{
    switch (refusal) {
    case OCTO_REFUSAL_NONE:
    case OCTO_REFUSAL_COUNT:
        break;
#define REFUSAL_WORD(name, word, text) \
    case OCTO_REFUSAL_##name:          \
        return word;
        OCTO_REFUSALS(REFUSAL_WORD)
#undef REFUSAL_WORD
    }
    return "";
}

const char *octo_refusal_text(enum octo_refusal refusal)
{
    switch (refusal) {
    case OCTO_REFUSAL_NONE:
    case OCTO_REFUSAL_COUNT:
        break;
#define REFUSAL_TEXT(name, word, text) \
    case OCTO_REFUSAL_##name:          \
        return text;
        OCTO_REFUSALS(REFUSAL_TEXT)
#undef REFUSAL_TEXT
    }
    return "";
}
