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

enum octo_err octo_transport_send(const struct octo_transport *transport,
                                  struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                                  const uint8_t *message, uint32_t size)
{
    if (octo_message_begins(message, size, OCTO_MESSAGE_CHUNK_REQUEST) &&
        transport->up(endpoint, to, OCTO_LANE_SHIP) &&
        transport->send(endpoint, now, to, OCTO_LANE_SHIP, message, size) == OCTO_ERR_OK)
        return OCTO_ERR_OK;
    return transport->send(endpoint, now, to, octo_lane_of(message, size), message, size);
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
