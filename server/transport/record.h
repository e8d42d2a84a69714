/* Records on a byte stream: a 16-bit length, big-endian as the Noise specification recommends,
 * followed by that many bytes. Private to server/transport/. */
#ifndef OCTO_SERVER_TRANSPORT_RECORD_H
#define OCTO_SERVER_TRANSPORT_RECORD_H

#include "kernel/kernel.h"

#define RECORD_HEADER_BYTES 2u

/* Collects a record that arrives in pieces. */
struct record_reader {
    uint8_t *bytes;    /* owned by the caller */
    uint32_t capacity; /* size of the longest accepted record, header included */
    uint32_t used;     /* header included */
};

enum record_found {
    RECORD_NONE,      /* all bytes were consumed, and the record is incomplete */
    RECORD_WHOLE,     /* `body` points into `bytes` or the reader's buffer, until the next call */
    RECORD_OVERSIZED, /* longer than the capacity */
};

struct record {
    const uint8_t *body;
    uint32_t size;
};

/* record_read consumes bytes, at most up to the end of one record, and stores their number in
 * *taken. */
enum record_found record_read(struct record_reader *reader, const uint8_t *bytes, uint32_t size,
                              uint32_t *taken, struct record *record);

/* record_header writes the length of a record. */
void record_header(uint8_t *out, uint32_t size);

#endif
