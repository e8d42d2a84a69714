/* Records on a byte stream: a length of 16 bits, big-endian as the
 * specification of Noise recommends, and so many bytes. Private to
 * shim/transport/.
 */
#ifndef OCTO_SERVER_TRANSPORT_RECORD_H
#define OCTO_SERVER_TRANSPORT_RECORD_H

#include "kernel/kernel.h"

#define RECORD_HEADER_BYTES 2u

/* Collects a record that comes in pieces. */
struct record_reader {
    uint8_t *bytes;    /* the caller's */
    uint32_t capacity; /* of the longest record that is taken, header included */
    uint32_t used;     /* header included */
};

enum record_found {
    RECORD_NONE,      /* all bytes were taken, and it is not whole yet */
    RECORD_WHOLE,     /* *body is its content, in `bytes` or the reader's buffer until
                         the next call */
    RECORD_OVERSIZED, /* longer than the capacity */
};

struct record {
    const uint8_t *body;
    uint32_t size;
};

/* record_read takes bytes up to the end of one record at most; *taken says how
 * many. */
enum record_found record_read(struct record_reader *reader, const uint8_t *bytes, uint32_t size,
                              uint32_t *taken, struct record *record);

/* record_header writes the length of a record. */
void record_header(uint8_t *out, uint32_t size);

#endif
