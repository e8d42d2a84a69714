/* A journal's state. Private to shim/journal/.
 *
 *     journal.c  the calls of journal.h, and the log's host
 *     start.c    where the log begins: a file for it
 */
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
    octo_term term; /* of records to come */

    /* Files that say where the log begins: numbers start_kept .. start. */
    uint32_t start_kept, start;
};

/* octo_journal_operation has the disk do op, and returns when it is done, with what became of it in
 * *event. Bytes that were read are valid until the next call of anything. */
enum octo_err octo_journal_operation(struct octo_journal *journal, struct octo_disk_op op,
                                     struct octo_event *event) OCTO_MUST_USE;

/* octo_journal_start_load finds out where the log begins; all 0: at its first record. */
enum octo_err octo_journal_start_load(struct octo_journal *journal,
                                      struct octo_position *start) OCTO_MUST_USE;

/* octo_journal_start_save has it begin after `start`, and returns when that is durable. On an error
 * it begins where it did, or there. */
enum octo_err octo_journal_start_save(struct octo_journal *journal,
                                      const struct octo_position *start) OCTO_MUST_USE;

#endif
