/* The file of a snapshot outside of its node: looked through, and made the first one of another
 * cluster. For backups. Bytes in, bytes out; nothing here trusts them (K5).
 */
#ifndef OCTO_KERNEL_ADOPT_H
#define OCTO_KERNEL_ADOPT_H

#include "kernel/limits.h"

OCTO_C_BEGIN

/* What a snapshot says of itself. */
struct octo_snapshot_facts {
    uint64_t cluster;
    octo_index index; /* of the last entry applied, and its term */
    octo_term term;
    octo_time_ns time;         /* log time then, 0 if there was none */
    uint64_t bytes;            /* of the file that mean something */
    struct octo_limits limits; /* in force then: a node of the new cluster needs that much room */
};

/* octo_adopt_bytes is what both calls need to work in: so many bytes, aligned to 64. */
size_t octo_adopt_bytes(void);

/* octo_snapshot_look verifies a whole file of `size` bytes, which may go on behind the snapshot.
 * TRUNCATED, CHECKSUM, MALFORMED: it is damaged, or no snapshot. VERSION: of a format that this
 * code does not know, or version 1, which has no limits: a node writes it while its cluster's log
 * has neither time nor limits. */
enum octo_err octo_snapshot_look(const uint8_t *file, uint64_t size, void *room,
                                 struct octo_snapshot_facts *facts) OCTO_MUST_USE;

struct octo_adoption {
    uint64_t cluster; /* the new one; not 0 */
    void *context;
    /* Takes the next bytes of the new file; false ends it all. */
    bool (*write)(void *context, const uint8_t *bytes, uint32_t size);
};

/* octo_snapshot_adopt writes the snapshot as the new cluster's. It has the index, the term, the log
 * time, the limits and the machine's state of the old one, but none of its sessions, and another
 * chain: no entry of the old log follows on it. The same file and cluster give the same bytes. As
 * octo_snapshot_look, and IO if `write` gave up. */
enum octo_err octo_snapshot_adopt(const uint8_t *file, uint64_t size, void *room,
                                  const struct octo_adoption *adoption) OCTO_MUST_USE;

OCTO_C_END

#endif
