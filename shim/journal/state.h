/* A journal's state. Private to shim/journal/.
 *
 *     journal.c  the functions of journal.h, and the log's host
 *     start.c    the files that store where the log begins */
#ifndef OCTO_SHIM_JOURNAL_STATE_H
#define OCTO_SHIM_JOURNAL_STATE_H

#include "kernel/wal/wal.h"
#include "shim/journal/journal.h"
#include "vfs/vfs.h"

struct octo_journal {
    struct octo_config config;
    struct octo_posixdisk *disk;
    void *block;
    struct octo_wal *wal;
    struct octo_effects effects;
    uint32_t probes[OCTO_MARK_COUNT];
    uint64_t next_op;
    octo_time_ns deadline;
    octo_term term;    /* the term of new records */
    uint32_t noted_in; /* The file `commit` names a record of this segment; 0: it is not known. */

    /* The files that store where the log begins have the numbers start_kept .. start. */
    uint32_t start_kept, start;
};

/* octo_journal_operation executes a disk operation, waits for it, and stores its completion in
 * *event. Bytes that were read are valid until the next call of any journal function. */
enum octo_err octo_journal_operation(struct octo_journal *journal, struct octo_disk_op op,
                                     struct octo_event *event) OCTO_MUST_USE;

/* octo_journal_start_load reads where the log begins. All zeros mean that it begins at its first
 * record. */
enum octo_err octo_journal_start_load(struct octo_journal *journal,
                                      struct octo_position *start) OCTO_MUST_USE;

/* octo_journal_start_save makes the log begin after `start`, and returns when that is durable.
 * After an error, the log begins at either the old or the new position. */
enum octo_err octo_journal_start_save(struct octo_journal *journal,
                                      const struct octo_position *start) OCTO_MUST_USE;

#endif
