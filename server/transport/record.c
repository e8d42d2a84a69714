#include "server/transport/record.h"

static uint32_t length(const uint8_t *header)
{
    return (uint32_t)header[0] << 8 | header[1];
}

void record_header(uint8_t *out, uint32_t size)
{
    octo_assert(size <= UINT16_MAX);
    out[0] = (uint8_t)(size >> 8);
    out[1] = (uint8_t)size;
}

/* Moves bytes to the reader until it holds `wanted`. Returns true if it does. */
static bool collect(struct record_reader *reader, uint32_t wanted, const uint8_t *bytes,
                    uint32_t size, uint32_t *taken)
{
    octo_assert(reader->used <= wanted);
    octo_assert(wanted <= reader->capacity);
    octo_assert(*taken <= size);
    const uint32_t part = (uint32_t)octo_min_u64(wanted - reader->used, size - *taken);
    memcpy(reader->bytes + reader->used, bytes + *taken, part);
    reader->used += part;
    *taken += part;
    return reader->used == wanted;
}

enum record_found record_read(struct record_reader *reader, const uint8_t *bytes, uint32_t size,
                              uint32_t *taken, struct record *record)
{
    *taken = 0;
    /* Usually the input contains the whole record, which is then not copied. */
    if (reader->used == 0 && size >= RECORD_HEADER_BYTES) {
        const uint32_t body = length(bytes);
        if (body + RECORD_HEADER_BYTES > reader->capacity)
            return RECORD_OVERSIZED;
        if (size - RECORD_HEADER_BYTES >= body) {
            *taken = RECORD_HEADER_BYTES + body;
            *record = (struct record){.body = bytes + RECORD_HEADER_BYTES, .size = body};
            return RECORD_WHOLE;
        }
    }
    if (reader->used < RECORD_HEADER_BYTES &&
        !collect(reader, RECORD_HEADER_BYTES, bytes, size, taken))
        return RECORD_NONE;
    const uint32_t body = length(reader->bytes);
    if (body + RECORD_HEADER_BYTES > reader->capacity)
        return RECORD_OVERSIZED;
    if (!collect(reader, RECORD_HEADER_BYTES + body, bytes, size, taken))
        return RECORD_NONE;
    *record = (struct record){.body = reader->bytes + RECORD_HEADER_BYTES, .size = body};
    reader->used = 0;
    return RECORD_WHOLE;
}
