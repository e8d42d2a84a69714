/* Entries by their kind: docs/internals/formats.md, "Entries". Private to kernel/. */
#ifndef OCTO_KERNEL_BASE_ENTRY_H
#define OCTO_KERNEL_BASE_ENTRY_H

#include "kernel/format.h"
#include "kernel/limits.h"
#include "kernel/members.h"
#include "kernel/node.h"

/* octo_entry_ok returns whether the fields other than index, term and chain are valid for the
 * entry's kind (docs/internals/formats.md). */
static inline bool octo_entry_ok(const struct octo_entry *entry)
{
    const bool client = entry->client != 0;
    const bool sequence = entry->sequence != 0;

    if (octo_entry_dated(entry->kind) ? entry->time > OCTO_FORMAT_NUMBER_MAX : entry->time != 0)
        return false;
    switch (entry->kind) {
    case OCTO_ENTRY_NOOP:
    case OCTO_ENTRY_TICK:
        return !client && !sequence && entry->size == 0;
    case OCTO_ENTRY_COMMAND:
    case OCTO_ENTRY_TIMED:
    case OCTO_ENTRY_CALL:
        return client && sequence;
    case OCTO_ENTRY_OPEN:
    case OCTO_ENTRY_CLOSE:
        return client && !sequence && entry->size == 0;
    case OCTO_ENTRY_LIMITS:
        return !client && !sequence && entry->size == OCTO_LIMITS_BYTES;
    case OCTO_ENTRY_MEMBERS:
        return !client && !sequence && entry->size >= OCTO_MEMBERS_HEADER_BYTES;
    case OCTO_ENTRY_VERSION:
        return !client && !sequence && entry->size == OCTO_VERSION_ENTRY_BYTES;
    }
    return false;
}

/* octo_entry_payload returns an entry's payload size on disk and on the wire: its log time, if it
 * has one, plus its command. */
static inline uint32_t octo_entry_payload(enum octo_entry_kind kind, uint32_t size)
{
    return octo_entry_dated(kind) ? size + OCTO_LOG_TIME_BYTES : size;
}

#endif
