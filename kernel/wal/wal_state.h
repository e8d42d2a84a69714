/* The durable log's state, and what its files know of each other. Private to kernel/wal/.
 * Those of the scan have theirs in scan.h.
 *
 *     wal.c       the calls of wal.h: append, vote, completion, check
 *     boot.c      identity, formatting, the order of recovery up to READY
 *     reader.c    reads that come back short or fail
 *     window.c    the same range of both topics, read into memory
 *     scan.c      the two topics, window by window: records, damage
 *     look.c      what stands at a place of them
 *     end.c       where the log would go on is read a second time
 *     repair.c    what one topic lacks is copied from the other
 *     recovery.c  from records to the log in memory; what was lost
 *     segments.c  the files of the topics: prepared ahead, recycled, removed
 *     flush.c     group commit: batches on their way, markers, retries
 *     fill.c      what goes into a batch
 *     vote.c      term and vote
 *     identity.c  the identity's bytes
 *     record.c    one record's bytes
 *     log.c       the log in memory
 *     past.c      entries that it has dropped, read back from the segments
 *
 * Completions only change state; every operation leaves through the *_drive functions, at the end
 * of a step. READY and FAILED are reached in a completion, never while driving, so that the node
 * sees them in the same step.
 */
#ifndef OCTO_KERNEL_WAL_WAL_STATE_H
#define OCTO_KERNEL_WAL_WAL_STATE_H

#include "kernel/base/disk_probe.h"
#include "kernel/format.h"
#include "kernel/wal/record.h"
#include "kernel/wal/wal.h"

enum { WAL_MAIN = 0, WAL_RECOVERY = 1, WAL_TOPICS = 2 };

#define WAL_BOTH        (1u << WAL_MAIN | 1u << WAL_RECOVERY)
#define WAL_BATCHES_MAX 8u
#define WAL_CUTS_MAX    256u /* boots of a log whose cuts make records void that can be read */
#define WAL_OTHER_MAX   64u
#define WAL_SPARES      3u /* segments kept prepared; entries leave the last one alone */

/* The log as of a sequence: what a marker says. Sequence 0: before the first record. */
struct wal_position {
    octo_sequence sequence;
    struct octo_position at;
};

#define WAL_UNREAD_BEFORE 4u

/* ---- Reading (reader.c) ---------------------------------------------------------------------- */

struct wal_reader {
    struct octo_file file;
    bool active;    /* bytes are still missing */
    bool ended;     /* the file ends at offset + have */
    bool missing;   /* there is no such file */
    bool list;      /* LIST instead of READ */
    bool again;     /* past the memory of the first read */
    bool probing;   /* the present operation asks whether the disk answers at all */
    bool behind;    /* the sector before could not be read */
    uint32_t given; /* sectors that cannot be read: given as zeros */
    uint32_t want;
    uint32_t have;
    uint32_t asked;    /* bytes, by the operation that is outstanding */
    uint32_t failures; /* in a row */
    struct octo_probes probes;
    uint64_t offset;
    uint64_t op; /* outstanding, 0 if none */
    octo_time_ns retry_at;
    uint8_t *buffer; /* the reader's owner gives it: want bytes */
    uint8_t *unread; /* a byte for each sector of the buffer, or NULL: which ones those are */
    uint8_t mark;    /* the bit of them that is set; WAL_UNREAD_BEFORE times it: so it was when the
                        window was read before, and one failure is enough now */
};

/* ---- Segments (segments.c) ------------------------------------------------------------------- */

struct wal_segment {
    uint32_t number;
    uint32_t bytes;         /* of its files: where the shorter one ends */
    uint32_t topics;        /* at boot: in which of them there is a file, 1u << WAL_MAIN ... */
    bool blind;             /* at boot: it has a sector that cannot be read */
    octo_sequence sequence; /* no record in it or before has a higher one; set when it is left */
};

enum wal_prepare_mode {
    WAL_PREPARE_NONE = 0,
    WAL_PREPARE_FRESH = 1,   /* a new file */
    WAL_PREPARE_RECYCLE = 2, /* an old segment's file under a new name */
    WAL_PREPARE_AGAIN = 3,   /* after a failure: whatever stands there goes, durably or not */
    WAL_PREPARE_EXTEND = 4,  /* the first spare is too short for a batch */
    WAL_PREPARE_REMOVE = 5,  /* an old segment goes */
};

/* One segment at a time is prepared or removed, one operation at a time. */
struct wal_prepare {
    uint8_t mode; /* enum wal_prepare_mode */
    uint8_t step;
    uint32_t number;
    uint32_t from; /* RECYCLE: the old number */
    uint32_t bytes;
    uint64_t op;
    octo_time_ns not_before;
};

struct wal_segments {
    octo_sequence reclaimed; /* records up to this one may have gone with their segments */
    struct wal_segment
        *items; /* wal_files_max: live ones, rising; the last of them is written to */
    uint32_t live;
    uint32_t count; /* live ones, then the spares */
    uint32_t *old;  /* wal_files_max: numbers of files that nothing needs any more */
    uint32_t old_count;
    uint32_t next_number;
    uint32_t need_bytes; /* a batch waits for a segment that is this long; 0: none does */
    bool no_space;       /* the last attempt to prepare one found none */
    bool kept;           /* the one that is written to was not begun for entries */
    struct wal_prepare prepare;
};

/* ---- Recovery (scan.c, recovery.c) ----------------------------------------------------------- */

struct wal_cut {
    uint64_t place;
    octo_sequence sequence;
};

/* Sectors that one topic lacks and the other has are written over from the scan's buffers. */
struct wal_repair {
    bool busy;
    uint32_t topic;
    uint32_t sector; /* of the window: where to go on looking */
    uint32_t count;  /* sectors being written */
    uint64_t op;
    uint32_t touched;     /* topics that wait for a sync of this segment */
    uint32_t topics_made; /* topics in which the present segment's file was made anew */
    uint32_t failures;    /* in this segment */
};

struct wal_scan {
    uint8_t *buffers[WAL_TOPICS]; /* read_bytes each: the same range of both topics */
    uint8_t *lacking;          /* a byte for each sector of a window: topics that lack a record */
    uint8_t *unread;           /* likewise: topics in which it cannot be read */
    uint32_t segment;          /* position in wal_segments.items */
    uint64_t ends[WAL_TOPICS]; /* bytes in the file; OCTO_NEVER while unknown */
    uint64_t base;             /* file offset of the buffers, a multiple of the sector */
    uint64_t at;               /* file offset of what is looked at next */
    uint64_t window_at;        /* where looking began in this window */
    uint8_t window_lacking;    /* of its first sector, from the window before */
    uint32_t
        filled;  /* bytes of the window that are there: to the end of the longer topic, at least */
    bool copies; /* the window is the same in both topics */
    bool suspicious;      /* something in this window is damaged or looks like it */
    uint64_t taken;       /* up to here records were taken, from this reading or one before */
    uint64_t doubted;     /* where both topics looked damaged; OCTO_NEVER: nowhere */
    uint32_t rereads;     /* of this window */
    uint64_t differences; /* stands for those between its topics, if it was read again */
    bool confirmed;       /* they were the same the time before */
    bool window_over;     /* its records are taken; what it repairs may be under way */

    octo_sequence lacked; /* the lowest of a record that was in one topic only; OCTO_NEVER: none */
    bool repairing;       /* all is read a second time, and repaired up to */
    octo_sequence repair_limit;    /* this sequence, that of the marker that counts */
    struct octo_position snapshot; /* where the log begins */
    octo_sequence accepted;        /* the highest one */
    octo_sequence seen;          /* the highest one of any record, void ones and strays included */
    octo_sequence base_sequence; /* of the last base record that was taken, or entry at or below the
                                    base; 0 if none */
    bool marked;                 /* a marker was found */
    struct wal_position marker;  /* the one that counts */
    struct octo_position floor;  /* that it carries; index 0: none */
    uint32_t marker_topics;      /* where it stands */
    uint32_t used_segment;       /* the last one with a record, one that does not count included */
    uint64_t used_end;           /* where its last record ends */
    bool used;                   /* any record was found */
    uint64_t edge;               /* place up to which records, or dark sectors, follow each other */
    uint32_t dark;               /* sectors that neither topic gives, there, behind the marker */
    bool unfounded;              /* the log went on from a snapshot that is not there */
    uint64_t other[WAL_OTHER_MAX]; /* chains, by index, of a log that the snapshot replaced */
    octo_index other_last;         /* its end; 0: there is none */
    bool lost;                     /* what the marker covers is not all there */
    octo_sequence stranded;        /* the highest one of an entry that the log does not reach */
    struct wal_position unreached; /* the newest entry that did not connect to the log */
    octo_sequence passed;          /* If this is above `accepted`, the records up to it, */
    octo_index spared;             /* lost or not, have replaced no entry up to this index. */
    bool torn;                     /* damage after the last accepted record */
    bool rescan;                   /* a cut contradicts what was accepted: read on, then again */
    struct wal_cut cuts[WAL_CUTS_MAX];
    uint32_t cut_count;
    struct wal_repair repair;
};

/* The second reading of the places where the log would go on (end.c). */
struct wal_end {
    struct wal_reader readers[WAL_TOPICS];
    uint64_t behind;  /* the place behind the last record that it began at; 0: it has not */
    uint32_t segment; /* position of the one that is read now, or next */
    uint32_t from;    /* offset in that */
    bool reading;
    bool found;           /* a record stands where the scan saw none */
    uint32_t refutations; /* how often the scan began anew for that */
};

/* ---- Writing the log (flush.c, fill.c) ------------------------------------------------------- */

enum wal_batch_stage {
    WAL_BATCH_FILLED = 1, /* waits to be written, at not_before */
    WAL_BATCH_WRITING = 2,
};

struct wal_batch {
    uint8_t stage;   /* enum wal_batch_stage */
    bool placed;     /* its checksums are for `place`, which is its own */
    uint8_t written; /* topics whose write has returned */
    uint8_t synced;  /* topics in which a sync has covered that */
    bool has_marker;
    uint32_t used;  /* bytes of records in the buffer */
    uint32_t bytes; /* used, rounded up to a sector */
    uint64_t place; /* that its checksums are for */
    uint64_t ops[WAL_TOPICS];
    uint8_t *buffer;            /* flush_bytes_max; unchanged while writes are outstanding */
    octo_sequence marker;       /* covered by the batch's marker */
    struct octo_position floor; /* that the marker carries */
    struct wal_position last;   /* of the batch's last entry or base; sequence 0 if it has none */
};

struct wal_sync {
    uint64_t op;    /* outstanding, 0 if none */
    uint32_t cover; /* batches (1u << place in the ring) whose writes had returned by then */
};

struct wal_flush {
    struct wal_batch batches[WAL_BATCHES_MAX]; /* a ring */
    uint32_t places;                           /* batches_max of the configuration */
    uint32_t first;
    uint32_t count;
    struct wal_sync syncs[WAL_TOPICS];
    uint32_t unsynced[WAL_TOPICS]; /* batches (1u << place) that are written there, and no more */
    bool failed; /* an operation did; the others are waited for, then all is written anew */
    octo_time_ns not_before; /* for what is written anew */

    uint32_t append_offset;       /* in the last live segment: past everything ever submitted */
    octo_sequence submitted;      /* highest one ever given out */
    octo_index submitted_index;   /* last index of the log in memory that was put into a batch */
    struct wal_position due;      /* durable in both topics */
    bool marker_sent;             /* a batch has had a marker with the present floor */
    octo_sequence marker_last;    /* the newest of those */
    octo_sequence marked;         /* covered by a marker that is durable in both topics */
    uint32_t marked_in;           /* the segment of that marker: those before it may go */
    octo_index stored;            /* last index of the log in memory that is covered by `due` */
    octo_index durable;           /* last index of the log in memory that may be acknowledged */
    octo_time_ns due_at;          /* when `due` last rose */
    octo_index committed;         /* as far as octo_wal_committed was told */
    bool unhurried;               /* and that was before this node had marked it */
    bool behind;                  /* as octo_wal_behind was told */
    octo_index replaced;          /* entries that were put into batches were truncated from here on,
                                     which is not durable yet; 0: none */
    octo_sequence replaced_first; /* the lowest sequence of those */
    octo_sequence base_awaited; /* of the base record of an installed snapshot, until it is durable;
                                   OCTO_NEVER: it has none yet; 0: none is awaited */
    octo_sequence cut_at;       /* what the cut leaves */
    bool cut_due;               /* the next batch begins with a cut */
    bool base_due;              /* and then says that the log is empty after its base */
    struct octo_position base_at; /* and what it says */
};

/* ---- Term and vote (vote.c) ------------------------------------------------------------------ */

struct wal_ballot {
    uint64_t generation;
    octo_term term;
    octo_node_id vote;
};

enum wal_vote_stage {
    WAL_VOTE_IDLE = 0,
    WAL_VOTE_REPAIR = 1, /* second copy := first copy, which is durable */
    WAL_VOTE_FIRST = 2,
    WAL_VOTE_SECOND = 3,
};

struct wal_votes {
    bool enabled;               /* after formatting or reading; nothing is written before */
    bool saved;                 /* newest_saved is meaningful */
    bool syncing;               /* the present stage's WRITE is done */
    bool damaged;               /* some copy could not be read */
    uint32_t spacing;           /* bytes from one slot to the next */
    uint8_t stage;              /* enum wal_vote_stage */
    bool good[OCTO_VOTE_SLOTS]; /* known to be durable and valid: vote.c's argument */
    octo_term term;
    octo_node_id vote;
    uint64_t newest_read; /* generation, 0 if none */
    uint64_t next_generation;
    struct wal_ballot writing;
    struct wal_ballot newest_saved; /* durable in both copies */
    struct wal_ballot first[2];     /* in the first copy of each pair, if that is good */
    uint64_t op;
    octo_time_ns not_before;
    uint8_t *buffer; /* OCTO_VOTE_SLOTS sectors */
};

/* ---- Boot (boot.c) --------------------------------------------------------------------------- */

enum wal_boot_stage {
    WAL_BOOT_IDLE = 0,
    WAL_BOOT_READ_IDENTITY = 1,
    WAL_BOOT_READ_VOTE = 2,
    WAL_BOOT_FORMAT = 3,
    WAL_BOOT_WAIT = 4, /* for octo_wal_found */
    WAL_BOOT_LIST = 5,
    WAL_BOOT_SCAN = 6,
    WAL_BOOT_TAIL = 7, /* the tail and a fresh marker become durable */
    WAL_BOOT_VOTE = 8, /* and, where no marker was there before, the vote only then */
    WAL_BOOT_DONE = 9,
};

/* What an identity says beside whose it is. */
struct octo_identity {
    uint32_t sector;           /* that the directory was formatted with */
    bool migrated;             /* from version 2, which had no limits */
    struct octo_limits limits; /* in force before the first entry */
};

struct wal_boot {
    uint8_t stage;         /* enum wal_boot_stage */
    bool format;           /* asked for by the host */
    bool identified;       /* the directory carries this node's identity */
    bool in_use;           /* a node was ready with it once: there must be a marker */
    bool again;            /* a file that looked damaged is being read a second time */
    uint32_t format_first; /* where the steps of formatting begin, and begin again */
    uint32_t format_step;
    uint64_t op;
    octo_time_ns not_before;
    uint8_t *identity;        /* one sector */
    struct octo_identity own; /* what it says */
};

/* ---- What memory has dropped (past.c) -------------------------------------------------------- */

/* The retained entries may be of this many terms. Leaders that keep crashing add dozens. */
#define WAL_RUNS_MAX 256u

/* Committed entries of one term, from `first` on. */
struct wal_run {
    octo_index first;
    octo_term term;
};

/* Where an entry is looked for. */
struct wal_place {
    octo_index next; /* 0: nowhere */
    uint64_t chain;  /* before it */
    uint32_t segment;
    uint64_t at; /* in the segment */
};

struct wal_past {
    bool kept;                  /* segments stay, from `first` on */
    bool over;                  /* but not for long */
    octo_sequence first;        /* no entry after `after` has a lower one */
    struct octo_position after; /* entries up to there are not wanted */
    octo_index known;           /* the runs go up to there */
    octo_time_ns used_at;
    octo_time_ns needed_at; /* A follower that will need the entries last answered at this time. */
    octo_node_id reader;    /* who was served last; 0: nobody */
    octo_time_ns served_at; /* It got the first entry of its turn at this time; 0: none yet. */
    octo_node_id waiter;    /* This other reader was the first to ask during the turn; 0: none. */
    uint32_t topic;         /* that is read */
    bool missed;            /* the other one lacks the next entry */
    bool rescued;           /* an entry came from the other copy: for the coverage probe */
    bool lost;              /* neither copy has an entry: likewise */
    struct wal_place now;
    struct wal_place sought; /* where looking for the next entry began */
    struct wal_place from;   /* what is before is there: reading begins anew here after a loss */
    struct wal_place later;  /* and here when all before this one is */
    struct wal_place parked[OCTO_NODES_MAX]; /* `from` of each slot, when its last turn ended */
    uint32_t window_segment;                 /* 0: there is no window */
    uint64_t window_base;
    octo_index window_known; /* `known` when it was read */
    uint32_t run_count;
    struct wal_run runs[WAL_RUNS_MAX];
};

/* ---- Progress (health.c) --------------------------------------------------------------------- */

struct wal_health {
    octo_time_ns looked;      /* of the last look */
    octo_time_ns stalled_ns;  /* for so long something has waited and nothing has become durable */
    octo_time_ns refusing_ns; /* for so long there has been no room for another command */
    uint64_t progress;
    bool refusing; /* at the last look */
};

struct octo_wal {
    struct octo_config config;
    uint32_t grain; /* batches begin on a multiple: the sector that the directory was formatted
                       with, the configuration's or a smaller one */
    enum octo_wal_stage stage;
    enum octo_err reason;
    struct octo_log log;
    struct octo_position floor; /* index 0: none */
    octo_index snapshot;        /* of the newest durable one */
    octo_index keep;            /* entries up to here leave memory once they are durable */
    octo_index unproven;        /* entries from here on came from a peer and may be others than the
                                   lost ones; 0: none */
    struct wal_boot boot;
    struct wal_reader readers[WAL_TOPICS];
    struct wal_segments segments;
    struct wal_scan scan;
    struct wal_end end;
    struct wal_flush flush;
    struct wal_votes votes;
    struct wal_health health;
    struct wal_past past;
};

/* ---- health.c -------------------------------------------------------------------------------- */

/* octo_wal_health_look follows what the disk does; at the end of every step of a READY log. */
void octo_wal_health_look(struct octo_wal *wal, octo_time_ns now);

/* octo_wal_health_pass is the same where a batch is on its way, and nothing but time has passed. */
void octo_wal_health_pass(struct octo_wal *wal, octo_time_ns now);

/* ---- past.c ---------------------------------------------------------------------------------- */

/* octo_wal_past_note: memory is about to drop all up to index. */
void octo_wal_past_note(struct octo_wal *wal, octo_index index);

/* octo_wal_past_drive reads on, at the end of every step of a READY log. True: segments are no
 * longer kept for it. */
bool octo_wal_past_drive(struct octo_wal *wal, struct octo_step *step);

/* ---- wal.c ----------------------------------------------------------------------------------- */

/* octo_wal_refused traces a failed operation. */
void octo_wal_refused(struct octo_step *step, enum octo_err err, enum octo_disk_kind operation,
                      enum octo_file_kind file);

/* octo_wal_reclaim gives up the segments that a durable snapshot makes superfluous; returns how
 * many. */
uint32_t octo_wal_reclaim(struct octo_wal *wal);

/* octo_wal_result is the result of a WRITE of length bytes, a short one being OCTO_ERR_IO. */
enum octo_err octo_wal_result(const struct octo_event *event, uint32_t length);

/* octo_wal_fail ends in FAILED; the first reason stays. */
void octo_wal_fail(struct octo_wal *wal, enum octo_err reason);

static inline struct octo_file wal_topic_file(uint32_t topic, uint32_t segment)
{
    return (struct octo_file){.kind = topic == WAL_MAIN ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY,
                              .number = segment};
}

static inline uint64_t wal_record_seed(const struct octo_wal *wal, uint64_t place)
{
    return octo_format_seed(wal->config.cluster_id, wal->config.node_id, OCTO_FILE_MAIN, place);
}

/* ---- reader.c -------------------------------------------------------------------------------- */

/* octo_wal_reader_start wants bytes [offset, offset + want) of file in buffer. When `active` is
 * false again, `have` of them are there; fewer than want only if the file ended. What a disk that
 * answers otherwise never gives is zeros, and counted in `given`. */
void octo_wal_reader_start(struct wal_reader *reader, struct octo_file file, uint64_t offset,
                           uint8_t *buffer, uint32_t want);

/* octo_wal_reader_list wants the numbers of the files of a kind, from number `from` on, `want`
 * bytes of them at most. */
void octo_wal_reader_list(struct wal_reader *reader, enum octo_file_kind kind, uint32_t from,
                          uint8_t *buffer, uint32_t want);
void octo_wal_reader_drive(struct octo_step *step, struct wal_reader *reader);
void octo_wal_reader_completion(struct octo_step *step, struct wal_reader *reader,
                                const struct octo_event *event);

/* ---- segments.c ------------------------------------------------------------------------------ */

/* Numbers that a boot may find. Beside the segments there are old files, which wait for their
 * removal, and crashes that leave one segment under two numbers, in one topic each. */
static inline uint32_t wal_files_max(const struct octo_config *config)
{
    return 2 * config->segments_max + 16;
}

static inline struct wal_segment *wal_segment_current(struct octo_wal *wal)
{
    return &wal->segments.items[wal->segments.live - 1];
}

/* octo_wal_segments_listed takes the page of a topic's list that its reader has brought. It returns
 * the number that the next page begins at, 0 if there is none; it may fail the log instead. */
uint32_t octo_wal_segments_listed(struct octo_wal *wal, uint32_t topic);

/* octo_wal_segments_begin ends recovery: the segments up to position `last` of the list live on, of
 * which the last is written to if it is whole in both topics; the others are old files. */
void octo_wal_segments_begin(struct octo_wal *wal, uint32_t last, bool whole);

/* octo_wal_segments_roll makes the first spare the segment that is written to, if it has `bytes`
 * bytes; else it sees to it that there will be one, and returns false. Entries leave the last spare
 * alone (`reserve`): markers and the writes of a boot must always find room. */
bool octo_wal_segments_roll(struct octo_wal *wal, struct octo_step *step, uint32_t bytes,
                            bool reserve);

/* octo_wal_segments_kept: there are more segments than entries may have, and the one that is
 * written to was begun for a marker, or by a boot. Entries leave its rest alone: else they and
 * their markers would take one after the other, until there are so many that no boot finds room.
 * Likewise the last segment of a full disk, from its second quarter on. There is a live one. */
bool octo_wal_segments_kept(const struct octo_wal *wal);

/* octo_wal_segments_reclaim gives up the segments at the front that hold no record above sequence,
 * and lie before the marker that counts; returns how many. */
uint32_t octo_wal_segments_reclaim(struct octo_wal *wal, octo_sequence sequence);

/* octo_wal_segments_covered: how many that would be. */
uint32_t octo_wal_segments_covered(const struct octo_wal *wal, octo_sequence sequence);

void octo_wal_segments_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_segments_completion(struct octo_wal *wal, struct octo_step *step,
                                  const struct octo_event *event);

/* octo_wal_segments_room: bytes that entries can still be written to without a new segment. */
uint64_t octo_wal_segments_room(const struct octo_wal *wal);

/* ---- Sectors --------------------------------------------------------------------------------- */

/* Which sector of the window a byte of it is in. Sectors are powers of two, and this is asked for
 * every record. */
static inline uint64_t wal_sector_of(const struct octo_wal *wal, uint64_t in)
{
    return in >> __builtin_ctz(wal->config.sector_bytes);
}

static inline uint64_t wal_sector_start(const struct octo_wal *wal, uint64_t offset)
{
    return offset & ~(uint64_t)(wal->config.sector_bytes - 1);
}

/* The next place behind offset where a batch may begin. */
static inline uint64_t wal_grain_end(const struct octo_wal *wal, uint64_t offset)
{
    return (offset | (wal->grain - 1)) + 1;
}

/* ---- flush.c, fill.c ------------------------------------------------------------------------- */

void octo_wal_flush_drive(struct octo_wal *wal, struct octo_step *step);

/* octo_wal_flush_completion: false if the operation is none of the flush's. */
bool octo_wal_flush_completion(struct octo_wal *wal, struct octo_step *step,
                               const struct octo_event *event);

/* octo_wal_flush_settled says whether nothing is left to write or to mark. */
bool octo_wal_flush_settled(const struct octo_wal *wal);

/* octo_wal_flush_truncate forgets the entries from `from` on, which the log is about to drop. */
void octo_wal_flush_truncate(struct octo_wal *wal, octo_index from);

void octo_wal_flush_check(const struct octo_wal *wal);

/* octo_wal_fill_waits: whether a batch would hold anything; octo_wal_fill_marker: whether that is a
 * marker and nothing else. */
bool octo_wal_fill_waits(const struct octo_wal *wal);
bool octo_wal_fill_marker(const struct octo_wal *wal);

/* octo_wal_fill fills batch for the present end of the log on disk; false if there is no room yet.
 */
bool octo_wal_fill(struct octo_wal *wal, struct octo_step *step, struct wal_batch *batch);

/* octo_wal_fill_move gives a filled batch another place, further on; false if there is no room yet.
 * `alone`: nothing before it is on its way. */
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

/* octo_wal_votes_respace puts what was read into the buffer as a file with a sector of the
 * configuration for each slot. */
void octo_wal_votes_respace(struct octo_wal *wal);

/* octo_wal_votes_newest is the newest generation that was read, 0 if none. */
uint64_t octo_wal_votes_newest(const struct octo_wal *wal);

void octo_wal_votes_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_votes_completion(struct octo_wal *wal, struct octo_step *step,
                               const struct octo_event *event);
bool octo_wal_votes_are_saved(const struct octo_wal *wal);
void octo_wal_votes_check(const struct octo_wal *wal);

/* ---- identity.c ------------------------------------------------------------------------------ */

/* octo_identity_encode fills sector_bytes at `at`. */
void octo_identity_encode(uint8_t *at, const struct octo_config *config,
                          const struct octo_identity *identity);

/* octo_identity_valid returns OK for an intact identity, and else UNFORMATTED or VERSION. */
enum octo_err octo_identity_valid(const uint8_t *at, uint32_t size) OCTO_MUST_USE;

/* octo_identity_check judges the size bytes of an identity file.
 *   UNFORMATTED  there is no valid identity
 *   VERSION      one of a version that this code does not know
 *   CLUSTER, IDENTITY  it belongs to another cluster, another node
 *   RANGE        its number of nodes is not the configuration's, or its sectors are larger
 *   ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY  the configuration has no room for its limits
 * *identity is what it says, where it says nothing what the configuration does. */
enum octo_err octo_identity_check(const uint8_t *at, uint32_t size,
                                  const struct octo_config *config,
                                  struct octo_identity *identity) OCTO_MUST_USE;

/* ---- boot.c ---------------------------------------------------------------------------------- */

void octo_wal_boot_drive(struct octo_wal *wal, struct octo_step *step);
void octo_wal_boot_completion(struct octo_wal *wal, struct octo_step *step,
                              const struct octo_event *event);

/* octo_wal_boot_advance goes on to whatever the last completion has made possible. */
void octo_wal_boot_advance(struct octo_wal *wal, struct octo_step *step);

#endif
