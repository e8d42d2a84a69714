/* The declarations that the durable log's files share. Private to kernel/wal/. Its state is in
 * layout.h, and the scan's declarations are in scan.h.
 *
 * - wal.c: the calls of wal.h (append, vote, completion, check)
 * - boot.c: identity, formatting, the order of recovery up to READY
 * - reader.c: short and failed reads
 * - window.c: reads the same range of both log copies into memory
 * - scan.c: scans both copies, window by window, for records and damage
 * - look.c: examines one offset of the window
 * - end.c: rereads the locations where the log would continue
 * - repair.c: repairs one copy from the other
 * - recovery.c: builds the log in memory from records, and detects lost entries
 * - segments.c: prepares, recycles and removes segment files
 * - flush.c: group commit (batches in flight, markers, retries)
 * - fill.c: the contents of a batch
 * - vote.c: term and vote
 * - identity.c: the identity's encoding
 * - record.c: a record's encoding
 * - log.c: the log in memory
 * - past.c: reads entries dropped from memory back from the segments
 * - check.c: the deep invariants
 *
 * Completions only change state; the *_drive functions emit all operations, at the end of a step.
 * READY and FAILED are reached in a completion, never while driving, so that the node sees them in
 * the same step. */
#ifndef OCTO_KERNEL_WAL_WAL_STATE_H
#define OCTO_KERNEL_WAL_WAL_STATE_H

#include "kernel/wal/wal.h"

/* ---- health.c -------------------------------------------------------------------------------- */

/* octo_wal_health_look tracks the disk's progress, at the end of every step of a READY log. */
void octo_wal_health_look(struct octo_wal *wal, octo_time_ns now);

/* octo_wal_health_pass replaces it when a batch is in flight and only the time has changed. */
void octo_wal_health_pass(struct octo_wal *wal, octo_time_ns now);

/* ---- past.c ---------------------------------------------------------------------------------- */

/* octo_wal_past_note is called before the entries up to index are dropped from memory. */
void octo_wal_past_note(struct octo_wal *wal, octo_index index);

/* octo_wal_past_drive continues reading, at the end of every step of a READY log. It returns true
 * when the retention of segments ends. */
bool octo_wal_past_drive(struct octo_wal *wal, struct octo_step *step);

/* ---- wal.c ----------------------------------------------------------------------------------- */

/* octo_wal_refused traces a failed operation. */
void octo_wal_refused(struct octo_step *step, enum octo_err err, enum octo_disk_kind operation,
                      enum octo_file_kind file);

/* octo_wal_reclaim releases the segments that a durable snapshot covers, and returns how many. */
uint32_t octo_wal_reclaim(struct octo_wal *wal);

/* octo_wal_result is the result of a WRITE of length bytes, a short one being OCTO_ERR_IO. */
enum octo_err octo_wal_result(const struct octo_event *event, uint32_t length);

/* octo_wal_fail ends in FAILED; the first reason stays. */
void octo_wal_fail(struct octo_wal *wal, enum octo_err reason);

static inline struct octo_file wal_copy_file(uint32_t log_copy, uint32_t segment)
{
    return (struct octo_file){.kind = log_copy == WAL_MAIN ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY,
                              .number = segment};
}

static inline uint64_t wal_record_seed(const struct octo_wal *wal, uint64_t place)
{
    return octo_format_seed(wal->config.cluster_id, wal->config.node_id, OCTO_FILE_MAIN, place);
}

/* ---- reader.c -------------------------------------------------------------------------------- */

/* octo_wal_reader_start requests bytes [offset, offset + want) of file into buffer. When `active`
 * is false again, `have` bytes were read; fewer than want only if the file ended. Sectors that stay
 * unreadable on an otherwise responsive disk are returned as zeros, and counted in `given`. */
void octo_wal_reader_start(struct wal_reader *reader, struct octo_file file, uint64_t offset,
                           uint8_t *buffer, uint32_t want);

/* octo_wal_reader_list requests the numbers of the files of a kind, from number `from` on, up to
 * `want` bytes. */
void octo_wal_reader_list(struct wal_reader *reader, enum octo_file_kind kind, uint32_t from,
                          uint8_t *buffer, uint32_t want);
void octo_wal_reader_drive(struct octo_step *step, struct wal_reader *reader);
void octo_wal_reader_completion(struct octo_step *step, struct wal_reader *reader,
                                const struct octo_event *event);

/* ---- segments.c ------------------------------------------------------------------------------ */

/* The most segment numbers that a boot may find. Besides the segments there are old files that
 * await removal, and a crash can leave one segment under two numbers, one in each log copy. */
static inline uint32_t wal_files_max(const struct octo_config *config)
{
    return 2 * config->segments_max + 16;
}

static inline struct wal_segment *wal_segment_current(struct octo_wal *wal)
{
    return &wal->segments.items[wal->segments.live - 1];
}

/* octo_wal_segments_listed processes one page of a log copy's file listing. It returns the number
 * at which the next page begins, or 0 if there is none. It may fail the log instead. */
uint32_t octo_wal_segments_listed(struct octo_wal *wal, uint32_t log_copy);

/* octo_wal_segments_begin ends recovery. The segments up to list position `last` stay live, and the
 * others become old files. Writing continues in the last live one if it is intact in both
 * copies. */
void octo_wal_segments_begin(struct octo_wal *wal, uint32_t last, bool whole);

/* octo_wal_segments_roll makes the first spare the current segment, if it has `bytes` bytes.
 * Otherwise it requests such a spare and returns false. Entries (`reserve`) never use the last
 * spare, because markers and the writes of a boot must always find space. */
bool octo_wal_segments_roll(struct octo_wal *wal, struct octo_step *step, uint32_t bytes,
                            bool reserve);

/* octo_wal_segments_kept returns true if entries must not use the rest of the current segment. That
 * is so if there are more segments than entries may have, and this one was opened for a marker or
 * by a boot: otherwise entries and their markers would take segment after segment, until no boot
 * finds space. It is also so after the first quarter of a full disk's last segment. A live segment
 * must exist. */
bool octo_wal_segments_kept(const struct octo_wal *wal);

/* octo_wal_segments_reclaim releases the leading segments that hold no record above `sequence` and
 * precede the newest durable marker. It returns how many. */
uint32_t octo_wal_segments_reclaim(struct octo_wal *wal, octo_sequence sequence);

/* octo_wal_segments_covered returns how many it would release. */
uint32_t octo_wal_segments_covered(const struct octo_wal *wal, octo_sequence sequence);

void octo_wal_segments_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_segments_completion(struct octo_wal *wal, struct octo_step *step,
                                  const struct octo_event *event);

/* octo_wal_segments_space: bytes that entries can still be written to without a new segment. */
uint64_t octo_wal_segments_space(const struct octo_wal *wal);

/* ---- Sectors --------------------------------------------------------------------------------- */

/* Returns the sector of the window that contains byte `in`. This runs for every record, so it
 * shifts: sector sizes are powers of two. */
static inline uint64_t wal_sector_of(const struct octo_wal *wal, uint64_t in)
{
    return in >> __builtin_ctz(wal->config.sector_bytes);
}

static inline uint64_t wal_sector_start(const struct octo_wal *wal, uint64_t offset)
{
    return offset & ~(uint64_t)(wal->config.sector_bytes - 1);
}

/* The first offset after `offset` at which a batch may begin. */
static inline uint64_t wal_grain_end(const struct octo_wal *wal, uint64_t offset)
{
    return (offset | (wal->grain - 1)) + 1;
}

/* ---- flush.c, fill.c ------------------------------------------------------------------------- */

void octo_wal_flush_drive(struct octo_wal *wal, struct octo_step *step);

/* octo_wal_flush_completion returns false if the operation does not belong to the flush. */
bool octo_wal_flush_completion(struct octo_wal *wal, struct octo_step *step,
                               const struct octo_event *event);

/* octo_wal_flush_settled says whether nothing is left to write or to mark. */
bool octo_wal_flush_settled(const struct octo_wal *wal);

/* octo_wal_flush_truncate forgets the entries from `from` on, which the log is about to drop. */
void octo_wal_flush_truncate(struct octo_wal *wal, octo_index from);

void octo_wal_flush_check(const struct octo_wal *wal);

/* octo_wal_fill_waits returns whether a new batch would hold anything, and octo_wal_fill_marker
 * whether it would hold only a marker. */
bool octo_wal_fill_waits(const struct octo_wal *wal);
bool octo_wal_fill_marker(const struct octo_wal *wal);

/* octo_wal_fill fills batch for the current end of the log on disk; false if there is no space
 * yet. */
bool octo_wal_fill(struct octo_wal *wal, struct octo_step *step, struct wal_batch *batch);

/* octo_wal_fill_move moves a filled batch to a later location; false if there is no space yet.
 * `alone`: no earlier batch is in flight. */
bool octo_wal_fill_move(struct octo_wal *wal, struct octo_step *step, struct wal_batch *batch,
                        bool alone);

/* ---- vote.c ---------------------------------------------------------------------------------- */

/* octo_wal_votes_format puts the four slots of a new directory into the buffer. */
void octo_wal_votes_format(struct octo_wal *wal);

/* octo_wal_votes_read takes `size` bytes of the vote file, in the buffer. VOTE_UNKNOWN if both
 * copies of a pair are damaged; the newest valid generation, if any, is known even then. VERSION if
 * a later release has written a pair. */
enum octo_err octo_wal_votes_read(struct octo_wal *wal, struct octo_step *step,
                                  uint32_t size) OCTO_MUST_USE;

struct wal_vote_pair {
    const uint8_t *copies[2]; /* Each has OCTO_VOTE_BYTES. */
    uint64_t seeds[2];        /* These are the format seeds of their places. */
};

/* octo_vote_pair_unknown returns a copy that a later release has written, or NULL. */
const uint8_t *octo_vote_pair_unknown(const struct wal_vote_pair *pair);

/* octo_wal_votes_respace encodes the vote that was read into the buffer, with one sector of the
 * configured size for each slot. */
void octo_wal_votes_respace(struct octo_wal *wal);

/* octo_wal_votes_newest is the newest generation that was read, 0 if none. */
uint64_t octo_wal_votes_newest(const struct octo_wal *wal);

void octo_wal_votes_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_votes_completion(struct octo_wal *wal, struct octo_step *step,
                               const struct octo_event *event);
void octo_wal_votes_check(const struct octo_wal *wal);

/* ---- identity.c ------------------------------------------------------------------------------ */

/* octo_identity_encode fills sector_bytes at `at`. */
void octo_identity_encode(uint8_t *at, const struct octo_config *config,
                          const struct octo_identity *identity);

/* octo_identity_valid returns OK for an intact identity, and else UNFORMATTED or VERSION. */
enum octo_err octo_identity_valid(const uint8_t *at, uint32_t size) OCTO_MUST_USE;

/* octo_identity_check validates the `size` bytes of an identity file.
 * - UNFORMATTED: there is no valid identity.
 * - VERSION: its version is unknown.
 * - CLUSTER, IDENTITY: it belongs to another cluster, or another node.
 * - RANGE: its node count differs from the configuration's, or its sectors are larger.
 * - ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY: its limits exceed the configured capacity.
 * *identity receives its contents; values that it lacks come from the configuration. */
enum octo_err octo_identity_check(const uint8_t *at, uint32_t size,
                                  const struct octo_config *config,
                                  struct octo_identity *identity) OCTO_MUST_USE;

/* ---- boot.c ---------------------------------------------------------------------------------- */

void octo_wal_boot_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_boot_completion(struct octo_wal *wal, struct octo_step *step,
                              const struct octo_event *event);

/* octo_wal_boot_advance moves the boot on as far as the last completion allows. */
void octo_wal_boot_advance(struct octo_wal *wal, struct octo_step *step);

#endif
