/* Encodes and decodes one record: docs/internals/formats.md, "Record". */
#include "kernel/wal/record.h"

enum {
    AT_MAGIC = 0,
    AT_VERSION = 4,
    AT_TYPE = 5,
    AT_KIND = 6,
    AT_ZERO = 7,
    AT_CHECKSUM = 8,
    AT_SEQUENCE = 16, /* the checksum covers from here to the end of the command */
    AT_INDEX = 24,
    AT_TERM = 32,
    AT_CHAIN = 40,
    AT_CLIENT = 48,
    AT_CLIENT_SEQUENCE = 56,
    AT_SIZE = 64,
    AT_ZERO_TOO = 68,
    AT_PAYLOAD = 72, /* log time, if the kind carries one; then the command */
};
static_assert(AT_PAYLOAD == OCTO_RECORD_HEADER_BYTES, "the header of docs/internals/formats.md");

/* The eight bytes before the checksum are part of the seed. Without them a record whose first bytes
 * were torn off at a sector boundary, and replaced by those of another record, would verify as one
 * of another type or kind. */
static uint64_t checksum(const uint8_t *at, uint32_t size, uint64_t seed)
{
    return octo_hash(at + AT_SEQUENCE, (size_t)(AT_PAYLOAD - AT_SEQUENCE) + size,
                     seed ^ octo_get_u64(at));
}

uint32_t octo_record_encode(uint8_t *at, const struct octo_record *record, uint64_t seed)
{
    const uint32_t size = octo_entry_payload(record->kind, record->size);
    const uint32_t bytes = (uint32_t)octo_record_bytes(size);
    uint8_t *end = at + AT_PAYLOAD;

    octo_assert(record->type >= OCTO_RECORD_ENTRY && record->type <= OCTO_RECORD_CUT);
    octo_assert(record->type == OCTO_RECORD_ENTRY || size == 0);
    octo_put_u64(at + bytes - 8, 0); /* zeroes the padding; the rest is overwritten */
    /* Store whole words: the checksum loads them right away, and would stall on partial stores. */
    octo_put_u64(at + AT_MAGIC,
                 OCTO_RECORD_MAGIC | (uint64_t)OCTO_RECORD_VERSION << 8 * AT_VERSION |
                     (uint64_t)record->type << 8 * AT_TYPE | (uint64_t)record->kind << 8 * AT_KIND);
    octo_put_u64(at + AT_SEQUENCE, record->sequence);
    octo_put_u64(at + AT_INDEX, record->index);
    octo_put_u64(at + AT_TERM, record->term);
    octo_put_u64(at + AT_CHAIN, record->chain);
    octo_put_u64(at + AT_CLIENT, record->client);
    octo_put_u64(at + AT_CLIENT_SEQUENCE, record->client_sequence);
    octo_put_u64(at + AT_SIZE, size); /* and AT_ZERO_TOO */
    if (octo_entry_dated(record->kind)) {
        octo_put_u64(end, record->time);
        end += OCTO_LOG_TIME_BYTES;
    }
    if (record->size > 0)
        memcpy(end, record->command, record->size);
    octo_put_u64(at + AT_CHECKSUM, checksum(at, size, seed));
    return bytes;
}

void octo_record_stamp(uint8_t *at, uint64_t seed)
{
    octo_put_u64(at + AT_CHECKSUM, checksum(at, octo_get_u32(at + AT_SIZE), seed));
}

void octo_record_view(const uint8_t *at, struct octo_record *record)
{
    const uint32_t time_bytes = octo_entry_payload((enum octo_entry_kind)at[AT_KIND], 0);

    *record = (struct octo_record){
        .type = at[AT_TYPE],
        .sequence = octo_get_u64(at + AT_SEQUENCE),
        .index = octo_get_u64(at + AT_INDEX),
        .term = octo_get_u64(at + AT_TERM),
        .chain = octo_get_u64(at + AT_CHAIN),
        .kind = (enum octo_entry_kind)at[AT_KIND],
        .client = octo_get_u64(at + AT_CLIENT),
        .client_sequence = octo_get_u64(at + AT_CLIENT_SEQUENCE),
        .command = at + AT_PAYLOAD + time_bytes,
        .size = octo_get_u32(at + AT_SIZE) - time_bytes,
        .time = time_bytes > 0 ? octo_get_u64(at + AT_PAYLOAD) : 0,
    };
}

/* Whether an entry of this kind can have a payload of size bytes. */
static bool payload_ok(uint8_t kind, uint32_t size)
{
    switch ((enum octo_entry_kind)kind) {
    case OCTO_ENTRY_NOOP:
        return size == 0;
    case OCTO_ENTRY_COMMAND:
        return true;
    case OCTO_ENTRY_TIMED:
    case OCTO_ENTRY_CALL:
        return size >= OCTO_LOG_TIME_BYTES;
    case OCTO_ENTRY_OPEN:
    case OCTO_ENTRY_CLOSE:
    case OCTO_ENTRY_TICK:
        return size == OCTO_LOG_TIME_BYTES;
    case OCTO_ENTRY_LIMITS:
        return size == OCTO_LOG_TIME_BYTES + OCTO_LIMITS_BYTES;
    case OCTO_ENTRY_MEMBERS:
        return size >= OCTO_LOG_TIME_BYTES + OCTO_MEMBERS_HEADER_BYTES;
    case OCTO_ENTRY_VERSION:
        return size == OCTO_LOG_TIME_BYTES + OCTO_VERSION_ENTRY_BYTES;
    }
    return false;
}

static bool numbers_ok(const uint8_t *at)
{
    return octo_get_u64(at + AT_SEQUENCE) <= OCTO_FORMAT_NUMBER_MAX &&
           octo_get_u64(at + AT_INDEX) <= OCTO_FORMAT_NUMBER_MAX &&
           octo_get_u64(at + AT_TERM) <= OCTO_FORMAT_NUMBER_MAX;
}

/* Whether this code writes records with such a header. */
static bool layout_known(const uint8_t *at)
{
    const uint32_t size = octo_get_u32(at + AT_SIZE);

    if (at[AT_VERSION] != OCTO_RECORD_VERSION)
        return false;
    if (at[AT_ZERO] != 0 || octo_get_u32(at + AT_ZERO_TOO) != 0)
        return false;
    if (at[AT_TYPE] < OCTO_RECORD_ENTRY || at[AT_TYPE] > OCTO_RECORD_CUT)
        return false;
    if (at[AT_TYPE] != OCTO_RECORD_ENTRY)
        return at[AT_KIND] == 0 && size == 0;
    return payload_ok(at[AT_KIND], size);
}

const char *octo_record_unknown_field(const uint8_t *at, uint32_t *value)
{
    *value = at[AT_VERSION];
    if (*value != OCTO_RECORD_VERSION)
        return "record version";
    *value = at[AT_TYPE];
    if (*value < OCTO_RECORD_ENTRY || *value > OCTO_RECORD_CUT)
        return "record type";
    *value = at[AT_KIND];
    if (at[AT_TYPE] == OCTO_RECORD_ENTRY &&
        (*value < OCTO_ENTRY_NOOP || *value > OCTO_ENTRY_VERSION))
        return "entry kind";
    return NULL;
}

/* Only the checksum tells a later release's record from a damaged one. Every version keeps it and
 * the size where they are. A size that does not suit a known kind is not worth another read. */
__attribute__((noinline)) static enum octo_err unknown_parse(const uint8_t *at, uint64_t available,
                                                             uint64_t seed, uint64_t *needed)
{
    const uint32_t size = octo_get_u32(at + AT_SIZE);
    uint32_t value;

    *needed = (uint64_t)OCTO_RECORD_HEADER_BYTES + size;
    if (*needed > available)
        return octo_record_unknown_field(at, &value) != NULL ? OCTO_ERR_TRUNCATED
                                                             : OCTO_ERR_MALFORMED;
    return octo_get_u64(at + AT_CHECKSUM) == checksum(at, size, seed) ? OCTO_ERR_VERSION
                                                                      : OCTO_ERR_MALFORMED;
}

enum octo_err octo_record_parse(const uint8_t *at, uint64_t available, uint64_t seed,
                                struct octo_record *record, uint64_t *needed)
{
    *needed = OCTO_RECORD_HEADER_BYTES;
    /* Most calls look at padding: four bytes decide. */
    if (available >= 4 && octo_get_u32(at) != OCTO_RECORD_MAGIC)
        return OCTO_ERR_MALFORMED;
    if (available < OCTO_RECORD_HEADER_BYTES)
        return OCTO_ERR_TRUNCATED;
    if (!layout_known(at))
        return unknown_parse(at, available, seed, needed);
    if (!numbers_ok(at))
        return OCTO_ERR_MALFORMED;

    const uint32_t size = octo_get_u32(at + AT_SIZE);
    *needed = (uint64_t)OCTO_RECORD_HEADER_BYTES + size;
    if (*needed > available)
        return OCTO_ERR_TRUNCATED;
    if (octo_get_u64(at + AT_CHECKSUM) != checksum(at, size, seed))
        return OCTO_ERR_CHECKSUM;
    octo_record_view(at, record);
    return record->time <= OCTO_FORMAT_NUMBER_MAX ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

struct octo_entry octo_record_entry(const struct octo_record *record)
{
    octo_assert(record->type == OCTO_RECORD_ENTRY);
    return (struct octo_entry){
        .index = record->index,
        .term = record->term,
        .kind = record->kind,
        .client = record->client,
        .sequence = record->client_sequence,
        .command = record->command,
        .size = record->size,
        .time = record->time,
    };
}
