/* Encodes and decodes one log record. The byte table is in docs/internals/formats.md.
 *
 * Private to kernel/wal/. `seed` is always octo_format_seed of the record's location, so the same
 * bytes do not verify at another offset, in another segment, or in the files of another node or
 * cluster. */
#ifndef OCTO_KERNEL_WAL_RECORD_H
#define OCTO_KERNEL_WAL_RECORD_H

#include "kernel/format.h"
#include "kernel/wal/log.h"

struct octo_record {
    uint8_t type;           /* OCTO_RECORD_ENTRY, _MARKER, _BASE or _CUT */
    octo_sequence sequence; /* entry, base: its own; marker: last one covered; cut: last one kept */
    octo_index index;
    octo_term term;
    uint64_t chain;           /* entry: its predecessor's chain; others: the chain at `index` */
    octo_client_id client;    /* in a marker: the high-water mark's term */
    uint64_t client_sequence; /* in a marker: the high-water mark's index */
    /* Entries only. */
    enum octo_entry_kind kind;
    const uint8_t *command;
    uint32_t size;     /* bytes of the command */
    octo_time_ns time; /* log time, if the kind carries one */
};

/* octo_record_bytes returns the length on disk of a record with this payload size
 * (octo_entry_payload). */
static inline uint64_t octo_record_bytes(uint32_t payload)
{
    return octo_align_up((uint64_t)OCTO_RECORD_HEADER_BYTES + payload, 8);
}

static inline uint64_t octo_record_length(const struct octo_record *record)
{
    return octo_record_bytes(octo_entry_payload(record->kind, record->size));
}

/* octo_record_encode writes record to at: octo_record_length(record) bytes, the padding included.
 * Returns that number. */
uint32_t octo_record_encode(uint8_t *at, const struct octo_record *record, uint64_t seed);

/* octo_record_stamp recomputes the checksum of an encoded record that moves to another offset. */
void octo_record_stamp(uint8_t *at, uint64_t seed);

/* octo_record_view reads the fields of a record that octo_record_encode wrote, unverified; its
 * command points into at. */
void octo_record_view(const uint8_t *at, struct octo_record *record);

/* octo_record_parse verifies the record at `at`, of which available bytes can be seen, and fills
 * record; its command points into at. Untrusted input. The padding need not be in sight.
 *   MALFORMED  no record begins here, or a field is not as the format says
 *   VERSION    the checksum matches, but this code does not know the version, kind or layout
 *   TRUNCATED  may be valid, but does not end within available; *needed is the length to show
 *   CHECKSUM   looks like a record and is damaged */
enum octo_err octo_record_parse(const uint8_t *at, uint64_t available, uint64_t seed,
                                struct octo_record *record, uint64_t *needed) OCTO_MUST_USE;

/* octo_record_unknown_field names the version, type or entry kind in a record's header if this code
 * does not know it, and stores its value. Otherwise it returns NULL. */
const char *octo_record_unknown_field(const uint8_t *at, uint32_t *value);

/* octo_record_entry is the log entry that an ENTRY record holds; its chain is left to
 * octo_log_append. */
struct octo_entry octo_record_entry(const struct octo_record *record);

#endif
