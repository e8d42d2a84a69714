/* Declarations shared by the files of the boot-time log scan. Private to kernel/wal/. */
#ifndef OCTO_KERNEL_WAL_SCAN_H
#define OCTO_KERNEL_WAL_SCAN_H

#include "kernel/wal/wal_state.h"

/* ---- window.c -------------------------------------------------------------------------------- */

/* The segment that the scan is in. */
static inline struct wal_segment *wal_segment_now(const struct octo_wal *wal)
{
    return &wal->segments.items[wal->scan.segment];
}

/* octo_wal_window_first starts reading the first window of the current segment.
 * octo_wal_window_next starts the next window at the sector that contains scan->at. A record that
 * straddled the end of the old window then fits, since no batch is longer than a window.
 * octo_wal_window_again rereads the same window, and remembers which sectors were unreadable. */
void octo_wal_window_first(struct octo_wal *wal);
void octo_wal_window_next(struct octo_wal *wal);
void octo_wal_window_again(struct octo_wal *wal);

/* octo_wal_window_widen fills the rest of the window with zeros, for a record that extends past the
 * ends of the files. It returns false if the window was already full. */
bool octo_wal_window_widen(struct octo_wal *wal);

/* octo_wal_window_take prepares the data just read for scanning. Bytes past the end of a file count
 * as zeros. */
void octo_wal_window_take(struct octo_wal *wal);

/* ---- look.c ---------------------------------------------------------------------------------- */

/* The result of examining the bytes at scan->at. */
struct wal_look {
    uint32_t log_copies; /* log copies that hold the record; 0 if none does */
    bool more;           /* no record found, perhaps because the window ends too early */
    bool unknown;        /* a copy has a record of a later release there */
    bool damaged;        /* no record found, and the copies differ: one may be damaged */
    uint64_t stray_end;  /* end of the last record that begins later in the sector; 0: none */
    octo_sequence stray; /* highest entry sequence among those records; 0: none */
};

/* octo_wal_look fills *record with the record at scan->at, if either log copy has it. */
struct wal_look octo_wal_look(const struct octo_wal *wal, struct octo_record *record);

/* ---- scan.c ---------------------------------------------------------------------------------- */

void octo_wal_scan_start(struct octo_wal *wal);

/* octo_wal_scan_read processes the data from both readers. It returns true when the scan is over.
 * It may fail the log instead. */
bool octo_wal_scan_read(struct octo_wal *wal, struct octo_step *step);

/* ---- end.c ----------------------------------------------------------------------------------- */

/* octo_wal_end_advance checks the data from its readers, and rereads the next location that the
 * scan has passed. It returns whether a read is in flight. */
bool octo_wal_end_advance(struct octo_wal *wal);

/* octo_wal_end_refuted returns true, once, if the scan has missed a record and must restart. */
bool octo_wal_end_refuted(struct octo_wal *wal);

/* ---- repair.c -------------------------------------------------------------------------------- */

#define WAL_SECTOR_NOT_COVERED 4u /* flag in scan.lacking, beside the log copies' bits */

/* The end of the longer log copy's file; OCTO_NEVER while that is unknown. */
static inline uint64_t wal_copies_end(const struct wal_scan *scan)
{
    return octo_max_u64(scan->ends[WAL_MAIN], scan->ends[WAL_RECOVERY]);
}

/* octo_wal_repair_goes_on starts the next repair operation for this window, or for the end of this
 * segment. It returns false if none is left. */
bool octo_wal_repair_goes_on(struct octo_wal *wal, bool segment_over);

/* octo_wal_repair_waits returns true while a repair operation is unfinished. */
bool octo_wal_repair_waits(const struct octo_wal *wal);
void octo_wal_repair_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_repair_completion(struct octo_wal *wal, struct octo_step *step,
                                const struct octo_event *event);

/* ---- recovery.c ------------------------------------------------------------------------------ */

void octo_wal_recovery_start(struct octo_wal *wal);

/* octo_wal_recovery_record processes a verified record found at `place` in the copies
 * `log_copies`. */
void octo_wal_recovery_record(struct octo_wal *wal, const struct octo_record *record,
                              uint64_t place, uint32_t log_copies);

/* octo_wal_recovery_stranded notes an entry record that no preceding record leads to. */
void octo_wal_recovery_stranded(struct octo_wal *wal, octo_sequence sequence, uint64_t place);

/* octo_wal_recovery_end completes the log in memory, and sets up flush to make its tail durable. */
void octo_wal_recovery_end(struct octo_wal *wal, struct octo_step *step);

#endif
