/* This is the codec for messages between nodes. It is generated from kernel/wire/messages.h. */
#ifndef OCTO_KERNEL_WIRE_WIRE_H
#define OCTO_KERNEL_WIRE_WIRE_H

#include "kernel/base.h"
#include "kernel/node.h"
#include "kernel/wire/messages.h"

OCTO_C_BEGIN

#define OCTO_MESSAGE_HEADER_BYTES 40u
#define OCTO_WIRE_VERSION         1u
/* This is the size of an entry's header: term 8, client 8, sequence 8, size 4, kind 1 and 3 zero
 * bytes. */
#define OCTO_WIRE_ENTRY_BYTES     32u

typedef uint8_t octo_wire_u8;
typedef uint32_t octo_wire_u32;
typedef uint64_t octo_wire_u64;

enum octo_message_type {
    OCTO_MESSAGE_NONE = 0,
#define OCTO_MESSAGE_ENUM(NAME, name, code) OCTO_MESSAGE_##NAME = (code),
    OCTO_MESSAGES(OCTO_MESSAGE_ENUM)
#undef OCTO_MESSAGE_ENUM
};

#define OCTO_MESSAGE_FIELD(type, field, minimum, maximum) octo_wire_##type field;
#define OCTO_MESSAGE_STRUCT(NAME, name, code)            \
    struct octo_##name {                                 \
        OCTO_MESSAGE_##NAME##_FIELDS(OCTO_MESSAGE_FIELD) \
    };
OCTO_MESSAGES(OCTO_MESSAGE_STRUCT)
#undef OCTO_MESSAGE_STRUCT
#undef OCTO_MESSAGE_FIELD

struct octo_message {
    enum octo_message_type type;
    octo_node_id from;
    octo_node_id to;
    octo_term term;
    union {
#define OCTO_MESSAGE_MEMBER(NAME, name, code) struct octo_##name name;
        OCTO_MESSAGES(OCTO_MESSAGE_MEMBER)
#undef OCTO_MESSAGE_MEMBER
    };
    /* This is the tail. It holds entry_count encoded entries for APPEND_REQUEST and FETCH_RESPONSE,
     * and bytes of the snapshot file for SNAPSHOT_REQUEST and CHUNK_REQUEST. It is NULL for other
     * messages. */
    union {
        const uint8_t *entries;
        const uint8_t *bytes;
    };
    union {
        uint32_t entries_bytes;
        uint32_t bytes_size;
    };
};

/* octo_message_encode writes the message to `out` and returns its size, or 0 if `capacity` is too
 * small. To avoid a copy, the caller may build the tail (entries from octo_entry_encode, or
 * snapshot bytes) at out + octo_message_entries_offset(type) and point message->entries there. */
uint32_t octo_message_encode(const struct octo_message *message, uint64_t cluster_id, uint8_t *out,
                             uint32_t capacity);
/* octo_message_entries_offset returns the offset of the tail in an encoded message of this type. */
uint32_t octo_message_entries_offset(enum octo_message_type type);

/* octo_message_decode parses and validates a message. It validates all entries too, so
 * octo_entry_decode cannot fail on message->entries, which points into `bytes`. The errors are
 * CHECKSUM, VERSION, WRONG_TYPE, TRUNCATED, TRAILING, RANGE and MALFORMED (kernel/base.h). */
enum octo_err octo_message_decode(const uint8_t *bytes, uint32_t size, uint64_t cluster_id,
                                  struct octo_message *message) OCTO_MUST_USE;

/* octo_entry_encode writes one entry to `out` and returns its size, or 0 if it does not fit. */
uint32_t octo_entry_encode(const struct octo_entry *entry, uint8_t *out, uint32_t capacity);

/* octo_entry_decode parses the entry at `bytes` and sets *used to its size. It sets `index` and
 * `chain` to 0, and the caller fills them in. entry->command points into `bytes`. If the function
 * returns TRUNCATED or MALFORMED, *used is 0 and *entry is undefined. */
enum octo_err octo_entry_decode(const uint8_t *bytes, uint32_t size, struct octo_entry *entry,
                                uint32_t *used) OCTO_MUST_USE;

/* octo_entry_view works like octo_entry_decode for an entry of a message that octo_message_decode
 * has accepted. It cannot fail, and it returns the size of the entry. */
uint32_t octo_entry_view(const uint8_t *bytes, struct octo_entry *entry);

/* Hosts and tools identify a message by these fields. `index` is the main index of the message
 * (last_index, prev_index, index or round), or 0 if it has none. */
struct octo_message_name {
    enum octo_message_type type;
    octo_node_id from;
    octo_node_id to;
    octo_term term;
    octo_index index;
    uint64_t checksum; /* This is the checksum from the header, which identifies the content. */
};
/* octo_message_peek fills *name without verifying the checksum, so it is meant for messages that
 * the local node produced. It returns false if the message is too short or its type is unknown. */
bool octo_message_peek(const uint8_t *bytes, uint32_t size, struct octo_message_name *name);

/* octo_message_begins returns true if `bytes` holds a complete header whose first eight bytes are
 * those of a message of this type. */
bool octo_message_begins(const uint8_t *bytes, uint32_t size, enum octo_message_type type);

/* octo_message_text writes the type and all fields to `out`, as in "append-request prev_index=4
 * ...". The text is NUL-terminated and truncated to `capacity`. The function returns its length
 * without the NUL. */
uint32_t octo_message_text(const struct octo_message *message, char *out, uint32_t capacity);
/* octo_message_type_text returns the name of a message type, as a static string. */
const char *octo_message_type_text(enum octo_message_type type);

OCTO_C_END

#endif
