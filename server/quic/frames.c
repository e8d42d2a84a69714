/* This filters the frames of each decrypted packet before ngtcp2 parses them.
 *
 * Anybody can complete a TLS handshake, and then reach all of ngtcp2's frame handlers. Version
 * 0.12.1 aborts if a NEW_CONNECTION_ID frame repeats an ID that an earlier one has retired. Nodes
 * never force each other to retire an ID, reset a stream or probe a path, so such frames are
 * refused with every version.
 */
#include "server/quic/endpoint.h"

#define FRAME_STREAM        0x08u /* The low three bits are flags. */
#define FRAME_STREAM_LENGTH 0x02u
#define FRAME_STREAM_OFFSET 0x04u

/* These are the fields of the allowed frames (RFC 9000, section 19), one letter each:
 *
 *     i   an integer                 b   an integer, and that many bytes
 *     0   an integer that is zero    r   a count, an integer, and that many pairs of integers
 *     c   a connection ID with its length, and a stateless reset token
 *     *   the rest of the packet
 */
static const char *const layouts[] = {
    [0x00] = "",       /* PADDING */
    [0x01] = "",       /* PING */
    [0x02] = "iir",    /* ACK */
    [0x03] = "iiriii", /* ACK with ECN counts */
    [0x06] = "ib",     /* CRYPTO */
    [0x07] = "b",      /* NEW_TOKEN */
    [0x10] = "i",      /* MAX_DATA */
    [0x11] = "ii",     /* MAX_STREAM_DATA */
    [0x12] = "i",      /* MAX_STREAMS, bidirectional */
    [0x13] = "i",      /* MAX_STREAMS, unidirectional */
    [0x14] = "i",      /* DATA_BLOCKED */
    [0x15] = "ii",     /* STREAM_DATA_BLOCKED */
    [0x16] = "i",      /* STREAMS_BLOCKED, bidirectional */
    [0x17] = "i",      /* STREAMS_BLOCKED, unidirectional */
    [0x18] = "i0c",    /* NEW_CONNECTION_ID, whose second field is Retire Prior To */
    [0x19] = "i",      /* RETIRE_CONNECTION_ID */
    [0x1c] = "iib",    /* CONNECTION_CLOSE of QUIC */
    [0x1d] = "ib",     /* CONNECTION_CLOSE of the application */
    [0x1e] = "",       /* HANDSHAKE_DONE */
};

struct reader {
    const uint8_t *bytes;
    size_t left;
    bool failed;
};

static void skip(struct reader *reader, uint64_t size)
{
    if (size > reader->left) {
        reader->failed = true;
        size = reader->left;
    }
    reader->bytes += size;
    reader->left -= size;
}

static uint8_t byte(struct reader *reader)
{
    const uint8_t value = reader->left > 0 ? reader->bytes[0] : 0;

    skip(reader, 1);
    return value;
}

static uint64_t integer(struct reader *reader)
{
    const uint8_t first = byte(reader);
    uint64_t value = first & 0x3fu;

    for (uint32_t i = 1; i < 1u << (first >> 6); i++)
        value = value << 8 | byte(reader);
    return value;
}

static void field_skip(struct reader *reader, char field)
{
    if (field == '*') {
        skip(reader, reader->left);
        return;
    }
    if (field == 'c') {
        skip(reader, (uint64_t)byte(reader) + NGTCP2_STATELESS_RESET_TOKENLEN);
        return;
    }
    const uint64_t value = integer(reader);
    if (field == 'b')
        skip(reader, value);
    else if (field == '0' && value != 0)
        reader->failed = true;
    for (uint64_t i = 0; field == 'r' && i <= 2 * value && !reader->failed; i++)
        (void)integer(reader);
}

static const char *layout_of(uint8_t type)
{
    if ((type & ~7u) != FRAME_STREAM)
        return type < sizeof layouts / sizeof *layouts ? layouts[type] : NULL;
    const char *layout = (type & FRAME_STREAM_LENGTH) != 0 ? "iib" : "ii*";
    return (type & FRAME_STREAM_OFFSET) != 0 ? layout : layout + 1;
}

bool quic_frames_allowed(const uint8_t *bytes, size_t size)
{
    struct reader reader = {.bytes = bytes, .left = size};

    while (reader.left > 0 && !reader.failed) {
        const char *layout = layout_of(byte(&reader));
        if (layout == NULL)
            return false;
        for (; *layout != 0; layout++)
            field_skip(&reader, *layout);
    }
    return !reader.failed;
}
