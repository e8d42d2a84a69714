/* A journal is a node's write-ahead log as a standalone library, for programs that need no
 * replication.
 *
 *     struct octo_journal *journal;
 *     if (octo_journal_open("data", NULL, &journal, why, sizeof why) != OCTO_ERR_OK)
 *         ...report why...
 *     for (n = octo_journal_first(journal); octo_journal_read(journal, n, &record); n++)
 *         ...replay the record...
 *     octo_journal_append(journal, bytes, size);
 *     octo_journal_sync(journal);     ...the record now survives a power loss...
 *     octo_journal_close(journal);
 *
 * Records are byte strings, numbered 1, 2, 3, ... After a crash, all synced records are intact and
 * in order, and some of the records appended later may also be present. Each record is stored
 * twice, and damage in one copy is repaired from the other (docs/kernel/guarantees.md).
 *
 * All records that have not been dropped are also kept in memory. Only one thread at a time may use
 * a journal, and only one process may open its directory. octo-wal(1) shows its contents.
 */
#ifndef OCTO_SHIM_JOURNAL_JOURNAL_H
#define OCTO_SHIM_JOURNAL_JOURNAL_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

struct octo_journal;

/* Any member may be 0, which selects its default. */
struct octo_journal_options {
    /* This limits the size of a new record. The maximum is 64 MiB, and the default is 1 MiB. */
    uint32_t record_bytes_max;
    /* This limits the total size of all records. It must hold at least four records of the maximum
     * size, and is at most 1 GiB. The default is 64 MiB, or four such records if that is more. */
    uint32_t memory_bytes;
    /* This limits the number of records. The maximum is 16777216, and the default is 65536. */
    uint32_t records_max;
    bool after_loss;  /* This opens the journal even if synced records were lost. */
    bool allow_tmpfs; /* A new journal may be on a file system in memory, which a reboot empties. */
};

/* octo_journal_open locks the directory, creating it if necessary, and reads the records. `options`
 * may be NULL. On an error, *journal is NULL, no data is lost, and `why` describes the problem; 512
 * bytes are enough for it. The errors are:
 * - RANGE: an option is out of range, or a new journal would be in memory. See allow_tmpfs.
 * - DAMAGED: both copies of some synced records are lost, and with them all later records. See
 *   after_loss.
 * - FULL: memory is exhausted, or the records exceed the limits in the options.
 * - IDENTITY: the directory holds something other than a journal.
 * - LOCKED: another process has the directory open.
 * - NOT_FOUND, IO, NO_SPACE: the file system reported an error.
 * - VERSION: the format version is unknown. */
enum octo_err octo_journal_open(const char *directory, const struct octo_journal_options *options,
                                struct octo_journal **journal, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* octo_journal_append copies a record of 1 .. record_bytes_max bytes to the end of the journal.
 * octo_journal_last then returns its number. The record is not written until octo_journal_sync.
 * After an error, nothing has changed. The errors are:
 * - RANGE: the size is out of range.
 * - FULL: the journal is at its limits, so records must be dropped first.
 * - NO_SPACE: the disk is full. */
enum octo_err octo_journal_append(struct octo_journal *journal, const void *bytes,
                                  uint32_t size) OCTO_MUST_USE;

/* octo_journal_sync blocks until all records are durable, and syncs them together (group commit).
 * It returns IO or NO_SPACE if the disk makes no progress for 5 s. The records are then kept, but
 * it is unknown which of them are durable. Call the function again, or drop some records. */
enum octo_err octo_journal_sync(struct octo_journal *journal) OCTO_MUST_USE;

/* These functions return the numbers of the first and the last record. If the journal is empty,
 * last is first - 1. */
uint64_t octo_journal_first(const struct octo_journal *journal);
uint64_t octo_journal_last(const struct octo_journal *journal);

struct octo_journal_record {
    /* The journal owns the bytes, which are valid until the record is dropped. */
    const uint8_t *bytes;
    uint32_t size;
};

/* octo_journal_read fills *record. It returns false if there is no record with this number. */
bool octo_journal_read(const struct octo_journal *journal, uint64_t number,
                       struct octo_journal_record *record);

/* octo_journal_drop discards all records up to and including `number`, and reuses their space. Call
 * it once their effects are durable elsewhere. It returns RANGE if the record does not exist or is
 * not synced yet, and IO or NO_SPACE if the disk fails or is full. After an error, nothing is
 * dropped. */
enum octo_err octo_journal_drop(struct octo_journal *journal, uint64_t number) OCTO_MUST_USE;

/* octo_journal_close unlocks the directory and frees the journal. It does not sync. `journal` may
 * be NULL. */
void octo_journal_close(struct octo_journal *journal);

OCTO_C_END

#endif
