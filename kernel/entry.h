/* Entries by their kind: docs/formats.md, "Entries". Private to kernel/. */
#ifndef OCTO_KERNEL_ENTRY_H
#define OCTO_KERNEL_ENTRY_H

#include "kernel/format.h"
#include "kernel/limits.h"
#include "kernel/members.h"
#include "kernel/node.h"

/* octo_entry_ok: whether the fields but for index, term and chain are as docs/formats.md says of
 * the entry's kind. */
bool octo_entry_ok(const struct octo_entry *entry);

/* octo_entry_payload is the size of an entry's payload on disk and wire: of its log time, if it
 * carries one, and of its command. */
static inline uint32_t octo_entry_payload(enum octo_entry_kind kind, uint32_t size)
{
    return octo_entry_dated(kind) ? size + OCTO_LOG_TIME_BYTES : size;
}

#endif
