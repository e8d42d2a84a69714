/* The structs of the durable log's state. Only kernel/wal/ may access their members. wal.h includes
 * this header so that its queries, of which a step makes dozens, can be inline. */
#ifndef OCTO_KERNEL_WAL_LAYOUT_H
#define OCTO_KERNEL_WAL_LAYOUT_H

#include "kernel/base/disk_probe.h"
#include "kernel/format.h"
#include "kernel/limits.h"
#include "kernel/wal/log.h"
#include "kernel/wal/record.h"
#include "kernel/wire/messages.h"

enum octo_wal_stage {
    OCTO_WAL_IDLE = 0,
    OCTO_WAL_OPENING = 1,    /* formatting, or reading identity and vote */
    OCTO_WAL_WAITING = 2,    /* the directory is this node's; octo_wal_found is awaited */
    OCTO_WAL_RECOVERING = 3, /* reading the log copies, or making the recovered tail durable */
    OCTO_WAL_READY = 4,
    OCTO_WAL_FAILED = 5, /* octo_wal_reason says why; the node must halt */
};

enum { WAL_MAIN = 0, WAL_RECOVERY = 1, WAL_COPIES = 2 };

#define WAL_BOTH        (1u << WAL_MAIN | 1u << WAL_RECOVERY)
#define WAL_BATCHES_MAX 8u
#define WAL_CUTS_MAX    256u /* most truncation records that void readable records */
#define WAL_OTHER_MAX   64u
#define WAL_SPARES      3u /* segments kept prepared; entries never use the last one */

/* The log position at a sequence, as a marker records it. Sequence 0: before the first record. */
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
    bool again;     /* a reread, which bypasses caches */
    bool probing;   /* the current operation tests whether the disk responds at all */
    bool behind;    /* the previous sector was unreadable */
    uint32_t given; /* number of unreadable sectors, returned as zeros */
    uint32_t want;
    uint32_t have;
    uint32_t asked;    /* bytes requested by the outstanding operation */
    uint32_t failures; /* in a row */
    struct octo_probes probes;
    uint64_t offset;
    uint64_t op; /* outstanding, 0 if none */
    octo_time_ns retry_at;
    uint8_t *buffer; /* `want` bytes, provided by the reader's owner */
    uint8_t *unread; /* a byte per sector of the buffer that flags unreadable ones, or NULL */
    /* The bit to set in `unread`. This bit times WAL_UNREAD_BEFORE means that the sector was
     * unreadable in the previous read of the window, so one failure is enough now. */
    uint8_t mark;
};

/* ---- Segments (segments.c) ------------------------------------------------------------------- */

struct wal_segment {
    uint32_t number;
    uint32_t bytes;         /* size of the shorter of its two files */
    uint32_t log_copies;    /* at boot: log copies that have a file, 1u << WAL_MAIN ... */
    bool blind;             /* at boot: it has a sector that cannot be read */
    octo_sequence sequence; /* upper bound for its records and earlier ones; set on leaving it */
};

enum wal_prepare_mode {
    WAL_PREPARE_NONE = 0,
    WAL_PREPARE_FRESH = 1,   /* a new file */
    WAL_PREPARE_RECYCLE = 2, /* an old segment's file under a new name */
    WAL_PREPARE_AGAIN = 3,   /* after a failure: remove any leftovers, durable or not */
    WAL_PREPARE_EXTEND = 4,  /* the first spare is too short for a batch */
    WAL_PREPARE_REMOVE = 5,  /* remove an old segment */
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
    octo_sequence reclaimed;   /* records up to this one may be in reclaimed segments */
    struct wal_segment *items; /* wal_files_max; live ones ascending, the last being written */
    uint32_t live;
    uint32_t count; /* live ones, then the spares */
    uint32_t *old;  /* wal_files_max: numbers of files that are no longer needed */
    uint32_t old_count;
    uint32_t next_number;
    uint32_t need_bytes; /* segment size that a waiting batch needs; 0: none waits */
    bool no_space;       /* the last attempt to prepare a segment found no space */
    bool kept; /* the current segment was opened for a marker or a boot, not for entries */
    struct wal_prepare prepare;
};

/* ---- Recovery (scan.c, recovery.c) ----------------------------------------------------------- */

struct wal_cut {
    uint64_t place;
    octo_sequence sequence;
};

/* Sectors that only one log copy has are copied to the other from the scan's buffers. */
struct wal_repair {
    bool busy;
    uint32_t log_copy;
    uint32_t sector; /* sector of the window at which the search resumes */
    uint32_t count;  /* sectors being written */
    uint64_t op;
    uint32_t touched;     /* log copies that need a sync of this segment */
    uint32_t copies_made; /* log copies in which this segment's file was recreated */
    uint32_t failures;    /* in this segment */
};

struct wal_scan {
    uint8_t *buffers[WAL_COPIES]; /* read_bytes each: the same range of both log copies */
    uint8_t *lacking;             /* a byte per sector of the window: copies that lack a record */
    uint8_t *unread;              /* a byte per sector: copies in which it is unreadable */
    uint32_t segment;             /* position in wal_segments.items */
    uint64_t ends[WAL_COPIES];    /* bytes in the file; OCTO_NEVER while unknown */
    uint64_t base;                /* file offset of the buffers, a multiple of the sector */
    uint64_t at;                  /* file offset to examine next */
    uint64_t window_at;           /* file offset at which scanning of this window began */
    uint8_t window_lacking;       /* `lacking` of the first sector, from the previous window */
    uint32_t filled;              /* valid bytes in the window; covers at least the longer copy */
    bool copies;                  /* the window is identical in both log copies */
    bool suspicious;              /* this window has real or apparent damage */
    uint64_t taken;       /* records up to here were processed, in this or an earlier read */
    uint64_t doubted;     /* where both copies looked damaged; OCTO_NEVER: nowhere */
    uint32_t rereads;     /* of this window */
    uint64_t differences; /* hash of the differences between the copies, after a reread */
    bool confirmed;       /* the previous read showed the same differences */
    bool window_over;     /* its records are processed; its repair may be in progress */

    octo_sequence lacked;          /* lowest sequence found in only one copy; OCTO_NEVER: none */
    bool repairing;                /* this is the second pass, which repairs records */
    octo_sequence repair_limit;    /* repair up to this sequence, the newest marker's */
    struct octo_position snapshot; /* where the log begins */
    octo_sequence accepted;        /* highest accepted sequence */
    octo_sequence seen; /* highest sequence of any record, including void and stray ones */
    /* sequence of the last accepted base record, or entry at or below the base; 0 if none */
    octo_sequence base_sequence;
    bool marked;                    /* a marker was found */
    struct wal_position marker;     /* the newest valid marker */
    struct octo_position watermark; /* that marker's high-water mark; index 0: none */
    uint32_t marker_copies;         /* log copies that hold that marker */
    uint32_t used_segment;          /* last segment with any record, even a rejected one */
    uint64_t used_end;              /* where its last record ends */
    bool used;                      /* any record was found */
    uint64_t edge;                  /* end of the contiguous run of records and dark sectors */
    uint32_t dark;  /* sectors in that run, after the marker, unreadable in both copies */
    bool unfounded; /* the log continued from a snapshot that is missing */
    uint64_t other[WAL_OTHER_MAX]; /* chains, by index, of a log that the snapshot replaced */
    octo_index other_last;         /* its end; 0: there is none */
    bool lost;                     /* some records that the marker covers are missing */
    octo_sequence stranded;        /* highest sequence of an entry not connected to the log */
    struct wal_position unreached; /* the newest entry that did not connect to the log */
    octo_sequence passed;          /* If this is above `accepted`, the records up to it, */
    octo_index spared;             /* lost or not, have replaced no entry up to this index. */
    bool torn;                     /* damage after the last accepted record */
    bool shortened;                /* both files of `used_segment` have lost their ends */
    octo_index recalled;           /* The log has held this committed entry; 0: none is known. */
    uint64_t recalled_chain;       /* This is its chain. */
    bool rescan;                   /* a cut contradicts what was accepted: read on, then again */
    struct wal_cut cuts[WAL_CUTS_MAX];
    uint32_t cut_count;
    struct wal_repair repair;
};

/* State for rereading the locations where the log would continue (end.c). */
struct wal_end {
    struct wal_reader readers[WAL_COPIES];
    uint64_t behind;  /* end of the last record when rereading began; 0: not begun */
    uint32_t segment; /* position of the segment being read, or to be read next */
    uint32_t from;    /* offset in that segment */
    bool reading;
    bool found;           /* a record was found where the scan saw none */
    uint32_t refutations; /* number of times that this restarted the scan */
};

/* ---- Writing the log (flush.c, fill.c) ------------------------------------------------------- */

enum wal_batch_stage {
    WAL_BATCH_FILLED = 1, /* waits to be written, at not_before */
    WAL_BATCH_WRITING = 2,
};

struct wal_batch {
    uint8_t stage;   /* enum wal_batch_stage */
    bool placed;     /* `place` is reserved for it, and its checksums match it */
    uint8_t written; /* log copies whose write has completed */
    uint8_t synced;  /* log copies in which a sync has covered the write */
    bool has_marker;
    uint32_t used;  /* bytes of records in the buffer */
    uint32_t bytes; /* used, rounded up to a sector */
    uint64_t place; /* segment and offset that its checksums were computed for */
    uint64_t ops[WAL_COPIES];
    uint8_t *buffer;                /* flush_bytes_max; unchanged while writes are outstanding */
    octo_sequence marker;           /* covered by the batch's marker */
    struct octo_position watermark; /* high-water mark in that marker */
    struct wal_position last; /* of the batch's last entry or base; sequence 0 if it has none */
};

struct wal_sync {
    uint64_t op;    /* outstanding, 0 if none */
    uint32_t cover; /* batches (1u << ring position) written before the sync was submitted */
};

struct wal_flush {
    struct wal_batch batches[WAL_BATCHES_MAX]; /* a ring */
    uint32_t places;                           /* batches_max of the configuration */
    uint32_t first;
    uint32_t count;
    struct wal_sync syncs[WAL_COPIES];
    uint32_t unsynced[WAL_COPIES]; /* batches (1u << ring position) written, not yet synced */
    bool failed; /* an operation failed: wait for the others, then rewrite all batches */
    octo_time_ns not_before; /* earliest time for the rewrite */

    uint32_t append_offset;     /* in the last live segment: past everything ever submitted */
    octo_sequence submitted;    /* highest sequence ever assigned */
    octo_index submitted_index; /* last index of the log in memory that was put into a batch */
    struct wal_position due;    /* durable in both log copies, and so due a marker */
    bool marker_sent;           /* a marker with the current high-water mark was put into a batch */
    octo_sequence marker_last;  /* sequence of the newest such marker */
    octo_sequence marked;       /* covered by a marker that is durable in both log copies */
    uint32_t marked_in;         /* that marker's segment; earlier ones may be reclaimed */
    octo_index stored;          /* last index of the log in memory that is covered by `due` */
    octo_index durable;         /* last index of the log in memory that may be acknowledged */
    octo_time_ns due_at;        /* when `due` last rose */
    octo_index committed;       /* last index passed to octo_wal_committed */
    bool unhurried;             /* entries committed before this node's marker covered them */
    bool behind;                /* last value passed to octo_wal_behind */
    /* Batched entries were truncated from this index on, and the truncation is not durable yet. 0:
     * none. */
    octo_index replaced;
    octo_sequence replaced_first; /* lowest sequence of those entries */
    /* Sequence of an installed snapshot's base record, until that is durable. OCTO_NEVER: not
     * assigned yet; 0: none is awaited. */
    octo_sequence base_awaited;
    octo_sequence cut_at;         /* last sequence that the truncation record keeps */
    bool cut_due;                 /* the next batch begins with a truncation record */
    bool base_due;                /* the next batch has a base record: the log is empty after it */
    struct octo_position base_at; /* position in that base record */
};

/* ---- Term and vote (vote.c) ------------------------------------------------------------------ */

struct wal_ballot {
    uint64_t generation;
    octo_term term;
    octo_node_id vote;
    octo_time_ns promise_ns;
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
    bool damaged;               /* a copy could not be read */
    uint32_t spacing;           /* bytes from one slot to the next */
    uint8_t stage;              /* enum wal_vote_stage */
    bool good[OCTO_VOTE_SLOTS]; /* known to be durable and valid; see V1 in vote.c */
    octo_term term;
    octo_node_id vote;
    octo_time_ns promise_ns;  /* to be saved with them */
    octo_time_ns promised_ns; /* the promise that the boot has read */
    uint64_t newest_read;     /* generation, 0 if none */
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
    WAL_BOOT_VOTE = 8, /* the vote becomes durable; in a new directory, after the marker */
    WAL_BOOT_DONE = 9,
};

/* The contents of an identity file, other than its owner. */
struct octo_identity {
    uint32_t sector;           /* sector size that the directory was formatted with */
    bool migrated;             /* from version 2, which had no limits */
    struct octo_limits limits; /* in force before the first entry */
};

struct wal_boot {
    uint8_t stage;         /* enum wal_boot_stage */
    bool format;           /* asked for by the host */
    bool identified;       /* the directory carries this node's identity */
    bool in_use;           /* a node has been READY with this directory, so a marker must exist */
    bool again;            /* a file that looked damaged is being read a second time */
    uint32_t format_first; /* first formatting step; a retry starts there too */
    uint32_t format_step;
    uint64_t op;
    octo_time_ns not_before;
    uint8_t *identity;        /* one sector */
    struct octo_identity own; /* the decoded identity */
};

/* ---- What memory has dropped (past.c) -------------------------------------------------------- */

/* The retained entries may be of this many terms. Leaders that keep crashing add dozens. */
#define WAL_RUNS_MAX 256u

/* Committed entries of one term, from `first` on. */
struct wal_run {
    octo_index first;
    octo_term term;
};

/* A cursor for the search of an entry in the segments. */
struct wal_place {
    octo_index next; /* index of the entry; 0: the cursor is unset */
    uint64_t chain;  /* chain of the preceding entry */
    uint32_t segment;
    uint64_t at; /* offset in the segment */
};

struct wal_past {
    bool kept;                  /* segments are retained, from sequence `first` on */
    bool over;                  /* the retention is about to end */
    octo_sequence first;        /* no entry after `after` has a lower sequence */
    struct octo_position after; /* entries up to this position are not needed */
    octo_index known;           /* last index that `runs` covers */
    octo_time_ns used_at;
    octo_time_ns needed_at; /* A follower that will need the entries last answered at this time. */
    octo_node_id reader;    /* the node that was served last; 0: none */
    octo_time_ns served_at; /* when it got the first entry of its time slice; 0: not yet */
    octo_node_id waiter;    /* first other reader to ask during the time slice; 0: none */
    uint32_t log_copy;      /* the log copy being read */
    bool missed;            /* the other copy lacks the next entry */
    bool rescued;           /* an entry came from the other copy: for the coverage probe */
    bool lost;              /* neither copy has an entry: for the coverage probe */
    struct wal_place now;
    struct wal_place sought; /* where the search for the next entry began */
    struct wal_place from;   /* the reader has all earlier entries; a resend restarts here */
    struct wal_place later;  /* replaces `from` once the reader has all entries before it */
    struct wal_place parked[OCTO_NODES_MAX]; /* each slot's `from` when its last time slice ended */
    uint32_t window_segment;                 /* 0: there is no window */
    uint64_t window_base;
    octo_index window_known; /* `known` when it was read */
    uint32_t run_count;
    struct wal_run runs[WAL_RUNS_MAX];
};

/* ---- Progress (health.c) --------------------------------------------------------------------- */

struct wal_health {
    octo_time_ns looked;      /* time of the last check */
    octo_time_ns stalled_ns;  /* how long writes have waited with none becoming durable */
    octo_time_ns refusing_ns; /* how long there has been no space for another command */
    uint64_t progress;
    bool refusing; /* commands were refused at the last check */
};

struct octo_wal {
    struct octo_config config;
    /* Batch alignment: the sector size that the directory was formatted with, which is at most the
     * configuration's. */
    uint32_t grain;
    enum octo_wal_stage stage;
    enum octo_err reason;
    struct octo_log log;
    struct octo_position watermark; /* acknowledged high-water mark; index 0: none */
    octo_index snapshot;            /* index of the newest durable snapshot */
    octo_index keep;                /* entries up to here leave memory once they are durable */
    /* Entries from this index on were fetched from a peer, and may differ from the lost ones. 0:
     * none. */
    octo_index unproven;
    struct wal_boot boot;
    struct wal_reader readers[WAL_COPIES];
    struct wal_segments segments;
    struct wal_scan scan;
    struct wal_end end;
    struct wal_flush flush;
    struct wal_votes votes;
    struct wal_health health;
    struct wal_past past;
};

#endif
