/* What the files of a boot's scan know of each other. Private to kernel/wal/. */
#ifndef OCTO_KERNEL_WAL_SCAN_H
#define OCTO_KERNEL_WAL_SCAN_H

#include "kernel/wal/wal_state.h"

/* ---- window.c ------------------------------------------------------------------------------ */

/* The segment that the scan is in. */
static inline struct wal_segment *wal_segment_now(const struct octo_wal *wal)
{
    return &wal->segments.items[wal->scan.segment];
}

/* octo_wal_window_first has the readers fetch the first window of the scan's segment.
 * octo_wal_window_next goes on from the sector that scan->at lies in: a record that straddled the
 * end of the window is then inside, since no batch is longer than it. octo_wal_window_again fetches
 * the same one once more; what could not be read is remembered. */
void octo_wal_window_first(struct octo_wal *wal);
void octo_wal_window_next(struct octo_wal *wal);
void octo_wal_window_again(struct octo_wal *wal);

/* octo_wal_window_widen: all of the window is filled, with zeros behind the files' ends, for a
 * record that goes on there. False if it was. */
bool octo_wal_window_widen(struct octo_wal *wal);

/* octo_wal_window_take makes what the readers brought good to look at: beyond its end a file counts
 * as zeros. */
void octo_wal_window_take(struct octo_wal *wal);

/* ---- look.c -------------------------------------------------------------------------------- */

/* What lies at scan->at. */
struct wal_look {
    uint32_t topics;     /* that hold the record; 0 if none does */
    bool more;           /* none does, perhaps because the window ends too early */
    bool unknown;        /* a copy has a record of a later release there */
    bool damaged;        /* none does, and the topics differ: a record may have come to harm */
    uint64_t stray_end;  /* of the last record that begins further on in the sector; 0: none does */
    octo_sequence stray; /* the highest one of an entry among those; 0: none is */
};

/* octo_wal_look fills *record with the record at scan->at, if either topic has it. */
struct wal_look octo_wal_look(const struct octo_wal *wal, struct octo_record *record);

/* ---- scan.c -------------------------------------------------------------------------------- */

void octo_wal_scan_start(struct octo_wal *wal);

/* octo_wal_scan_read takes what both readers have brought. It returns true when the scan is over.
 * It may fail the log instead. */
bool octo_wal_scan_read(struct octo_wal *wal, struct octo_step *step);

/* ---- end.c --------------------------------------------------------------------------------- */

/* octo_wal_end_advance looks at what its readers have brought, and reads the next place that the
 * scan has passed. It returns whether a read is under way. */
bool octo_wal_end_advance(struct octo_wal *wal);

/* octo_wal_end_refuted says, once, that the scan has missed a record and has to begin anew. */
bool octo_wal_end_refuted(struct octo_wal *wal);

/* ---- repair.c ------------------------------------------------------------------------------ */

#define WAL_SECTOR_NOT_COVERED 4u /* in scan.lacking, beside the topics that lack something */

/* The end of the longer topic's file; OCTO_NEVER while that is unknown. */
static inline uint64_t wal_topics_end(const struct wal_scan *scan)
{
    return octo_max_u64(scan->ends[WAL_MAIN], scan->ends[WAL_RECOVERY]);
}

/* octo_wal_repair_goes_on says whether there is still something to be written of this window, or at
 * the end of this segment, and begins with it. */
bool octo_wal_repair_goes_on(struct octo_wal *wal, bool segment_over);

/* octo_wal_repair_waits: its writes are not over. */
bool octo_wal_repair_waits(const struct octo_wal *wal);
void octo_wal_repair_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_repair_completion(struct octo_wal *wal, struct octo_step *step,
                                const struct octo_event *event);

/* ---- recovery.c ---------------------------------------------------------------------------- */

void octo_wal_recovery_start(struct octo_wal *wal);

/* octo_wal_recovery_record takes a verified record at a place, found in `topics`. */
void octo_wal_recovery_record(struct octo_wal *wal, const struct octo_record *record,
                              uint64_t place, uint32_t topics);

/* octo_wal_recovery_stranded takes note of an entry at a place that nothing leads to. */
void octo_wal_recovery_stranded(struct octo_wal *wal, octo_sequence sequence, uint64_t place);

/* octo_wal_recovery_end: the log is in memory, and flush is ready to make its tail durable. */
void octo_wal_recovery_end(struct octo_wal *wal, struct octo_step *step);

#endif
