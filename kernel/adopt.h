/* These functions support backup and restore. They verify a snapshot file outside its node, and
 * convert it into the first snapshot of a new cluster. They perform no I/O and treat their input as
 * untrusted (invariant K5). */
#ifndef OCTO_KERNEL_ADOPT_H
#define OCTO_KERNEL_ADOPT_H

#include "kernel/limits.h"
#include "kernel/members.h"
#include "kernel/memory.h"

OCTO_C_BEGIN

/* This is the metadata of a snapshot. */
struct octo_snapshot_facts {
    uint64_t cluster;
    octo_index index; /* `index` and `term` identify the last applied entry. */
    octo_term term;
    octo_time_ns time; /* This is the log time at that entry, or 0 if there was none. */
    uint64_t bytes;    /* The snapshot occupies this many bytes at the start of the file. */
    /* These limits applied at that entry. A node of the new cluster needs at least this
     * capacity. */
    struct octo_limits limits;
    /* These are the members at that entry. All fields are 0 if the members had never changed. */
    struct octo_members members;
};

/* octo_adopt_bytes returns the size of the scratch buffer `room` that the two functions below need.
 * The caller owns the buffer and must align it to 64 bytes. */
size_t octo_adopt_bytes(void);

/* octo_snapshot_look verifies a whole snapshot file of `size` bytes and fills *facts. The file may
 * have extra bytes after the snapshot. The errors (OCTO_ERR_*) are:
 * - TRUNCATED, CHECKSUM, MALFORMED: the file is damaged or is not a snapshot.
 * - VERSION: the format is unknown, or is version 1, which records no limits. A node writes version
 *   1 while its cluster's log contains neither log time nor limits. */
enum octo_err octo_snapshot_look(const uint8_t *file, uint64_t size, void *room,
                                 struct octo_snapshot_facts *facts) OCTO_MUST_USE;

struct octo_adoption {
    uint64_t cluster; /* This is the ID of the new cluster. It must not be 0. */
    void *context;
    /* write receives the next bytes of the new file. It returns false to abort. */
    bool (*write)(void *context, const uint8_t *bytes, uint32_t size);
    /* These are the members of the new cluster, whose nodes are then formatted with a node_count of
     * 0. With NULL, the members are the nodes 1 .. node_count. `index` is ignored. */
    const struct octo_members *members;
};

/* octo_snapshot_adopt writes a copy of the snapshot that belongs to the new cluster. The copy keeps
 * the index, term, log time, limits and state machine state. It has no sessions, and it has a
 * different chain hash, so no entry of the old log can follow it. The same file and cluster ID
 * always give the same bytes. The function returns the errors of octo_snapshot_look, or OCTO_ERR_IO
 * if `write` returned false. */
enum octo_err octo_snapshot_adopt(const uint8_t *file, uint64_t size, void *room,
                                  const struct octo_adoption *adoption) OCTO_MUST_USE;

struct octo_rewind {
    octo_time_ns
        time; /* The copy has this log time, which must not be later than the original's. */
    /* For a snapshot of the key-value store, this is an empty allocator with the memory of its
     * limits. Each key then keeps its remaining lifetime. With NULL, the state is copied unchanged.
     */
    struct octo_allocator *store;
};

/* octo_snapshot_rewind is octo_snapshot_adopt with an earlier log time, unless `to` is NULL. It
 * also returns RANGE for a later time, and the errors of the key-value store's `restore`. */
enum octo_err octo_snapshot_rewind(const uint8_t *file, uint64_t size, void *room,
                                   const struct octo_adoption *adoption,
                                   const struct octo_rewind *to) OCTO_MUST_USE;

OCTO_C_END

#endif
