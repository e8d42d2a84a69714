/* What the files of kernel/snapshot/ share. Private to them, and to queries.h. */
#ifndef OCTO_KERNEL_SNAPSHOT_STATE_H
#define OCTO_KERNEL_SNAPSHOT_STATE_H

#include "kernel/base/disk_probe.h"
#include "kernel/base/hash.h"
#include "kernel/snapshot/codec.h"
#include "kernel/snapshot/snapshot.h"

#define OCTO_SNAPSHOT_FILES_MAX 64u  /* in the directory; this code leaves four at most */
#define OCTO_SNAPSHOT_FAILURES  100u /* consecutive failures of an essential operation */

/* The purpose of the operation in flight, or of the next one, during boot. */
enum octo_snapshot_boot {
    OCTO_SNAPSHOT_LIST = 1,
    OCTO_SNAPSHOT_CHOOSE,    /* verify each of several files, to learn its index */
    OCTO_SNAPSHOT_LOAD,      /* read and restore the newest file that may be valid */
    OCTO_SNAPSHOT_KEEP,      /* rename it, since its name may never have been durable */
    OCTO_SNAPSHOT_KEEP_SYNC, /* sync the new name, which makes it current */
    OCTO_SNAPSHOT_TIDY,      /* the others become the spare, or are removed */
};

/* The same after boot. */
enum octo_snapshot_work {
    OCTO_SNAPSHOT_REST = 0,
    OCTO_SNAPSHOT_CREATE, /* create the spare, even with no snapshot to write */
    OCTO_SNAPSHOT_ALLOCATE,
    OCTO_SNAPSHOT_WRITE,
    OCTO_SNAPSHOT_SYNC_PART, /* of what has been written so far */
    OCTO_SNAPSHOT_SYNC,
    OCTO_SNAPSHOT_VERIFY,
    OCTO_SNAPSHOT_RENAME,
    OCTO_SNAPSHOT_RENAME_SYNC,
    OCTO_SNAPSHOT_RESTORE,
    OCTO_SNAPSHOT_RECYCLE, /* the previous snapshot becomes the spare */
    OCTO_SNAPSHOT_DISCARD, /* a file that is suspect is removed */
};

/* The parts of a snapshot's uncompressed content, in order. */
enum octo_snapshot_part {
    OCTO_SNAPSHOT_PART_SIZE = 0, /* size of the limits, members and session table */
    OCTO_SNAPSHOT_PART_LIMITS,
    OCTO_SNAPSHOT_PART_MEMBERS, /* version 3 only */
    OCTO_SNAPSHOT_PART_SESSIONS,
    OCTO_SNAPSHOT_PART_MACHINE,
    OCTO_SNAPSHOT_PART_END,
};

/* The part MEMBERS: the index of their entry, the size of the encoded members, and those bytes. */
#define OCTO_SNAPSHOT_MEMBERS_HEAD      16u
#define OCTO_SNAPSHOT_MEMBERS_BYTES_MAX (OCTO_SNAPSHOT_MEMBERS_HEAD + OCTO_MEMBERS_BYTES_MAX)

struct octo_snapshot_stream {
    uint32_t part;                                 /* enum octo_snapshot_part */
    uint32_t have;                                 /* restore: bytes of head */
    uint64_t cursor;                               /* writing: position in the part */
    uint64_t left;                                 /* restore: bytes of the session table to come */
    uint32_t members;                              /* restore: size of the part */
    uint8_t head[OCTO_SNAPSHOT_MEMBERS_BYTES_MAX]; /* the size, then the limits, then the members */
};

enum octo_scan_verdict {
    OCTO_SCAN_GOES_ON = 1,
    OCTO_SCAN_WHOLE = 2,   /* valid; scan.offset is its size */
    OCTO_SCAN_DAMAGED = 3, /* damaged, missing or unreadable */
    OCTO_SCAN_REFUSED = 4, /* intact, but this node cannot use it; see *err */
};

/* A file that is being read from its beginning, verified, and restored if that is wanted. */
struct octo_snapshot_scan {
    uint32_t number;
    bool restores;
    bool preloads;     /* The bytes are in `incoming`, and cannot be read again. */
    bool headed;       /* the header was read */
    bool reread;       /* the block that comes next was damaged when it was first read */
    bool probing;      /* the current operation tests whether the disk responds at all */
    uint32_t asked;    /* bytes requested by the current operation */
    uint32_t enough;   /* read size that filled the last step's work budget; 0: none did */
    uint32_t failures; /* consecutive read failures */
    struct octo_probes probes;
    bool waiting; /* `stored` has bytes that are taken once the next read has been submitted */
    /* If this is not 0, taking them made that read useless, and its completion reports these. */
    enum octo_scan_verdict verdict;
    enum octo_err err;
    uint32_t have;   /* bytes in `stored` */
    uint32_t block;  /* number of the next block */
    uint64_t offset; /* in the file, of the first byte in `stored` */
    uint64_t seed;
    uint64_t content; /* octo_snapshot_file.content over the blocks read so far */
    uint64_t raw_bytes;
    struct octo_snapshot_header header;
};

/* Bytes of a file, from `begin` to before `end`. */
struct octo_snapshot_piece {
    uint64_t begin;
    uint64_t end;
};

#define OCTO_SNAPSHOT_PIECES_MAX 16u

/* The received parts of a snapshot: all bytes before `held`, and pieces after the first gap.
 * `stored` is then a ring that holds byte n of the file at n modulo its size, from the job's
 * `offset` on. */
struct octo_snapshot_reception {
    uint64_t content;    /* as in octo_snapshot_file; 0: the leader does not send it */
    uint64_t file_bytes; /* 0: not known yet */
    uint64_t held;
    uint32_t piece_count;
    struct octo_snapshot_piece pieces[OCTO_SNAPSHOT_PIECES_MAX]; /* disjoint, in order */
    octo_time_ns heard_at;                                       /* when the last chunk arrived */
};

enum octo_preload_stage {
    OCTO_PRELOAD_NONE = 0,
    OCTO_PRELOAD_LOADING,
    OCTO_PRELOAD_LOADED,
};

/* This is how far the state holds the snapshot that is being received (preload.c). */
struct octo_snapshot_preload {
    enum octo_preload_stage stage;
    bool waiting;     /* `incoming` has bytes that must be loaded before the next operation. */
    uint64_t content; /* LOADED: of octo_snapshot_file */
};

/* The snapshot that is being written. */
struct octo_snapshot_job {
    octo_node_id leader; /* the sender; 0: this node is taking it */
    bool active;
    bool complete;    /* taken: all blocks are made; received: all bytes have arrived */
    uint32_t number;  /* the file number that it will get */
    uint32_t block;   /* taken: number of the next block */
    uint32_t pending; /* bytes in `stored` that are being written */
    uint64_t offset;  /* bytes written */
    uint64_t synced;  /* bytes synced */
    uint64_t logged;  /* bytes of the entries that were applied meanwhile */
    uint64_t seed;
    uint64_t raw_bytes;
    struct octo_position position;
    struct octo_snapshot_reception reception;
};

/* The state machine's frozen version. It exists while content.machine->frozen is set. */
struct octo_snapshot_frozen {
    struct octo_machine_context context; /* This is the copy that `snapshot` receives. */
    struct octo_arena arena, stale;
    uint64_t reserve_bytes;
};

/* A chunk that is being read for a peer. */
struct octo_snapshot_send {
    uint64_t op; /* 0: none */
    uint64_t offset;
    uint32_t length;
    uint32_t number;       /* file number */
    uint32_t failures;     /* consecutive */
    octo_time_ns again_at; /* earliest retry after a failure */
};

struct octo_snapshots {
    struct octo_hash_stream hash; /* of the raw bytes written or read */
    const struct octo_config *config;
    struct octo_snapshot_content content;
    bool state_exists; /* init has succeeded, and destroy has not been called */
    enum octo_snapshots_stage stage;
    enum octo_err reason;
    enum octo_snapshot_news news;
    enum octo_snapshot_boot boot; /* while BOOTING */
    enum octo_snapshot_work work; /* while READY */
    uint64_t op;                  /* in flight, 0: none */
    octo_time_ns retry_at;
    uint64_t awaited_turn; /* The RENAME waits for this turn of the directory to end, or it is 0. */
    octo_time_ns again_at; /* after a failed attempt: when the next one may begin */
    uint32_t failures;     /* consecutive */
    struct octo_snapshot_file newest;
    struct octo_snapshot_file kept; /* an older one that is still being sent; number 0: none */
    bool kept_over;                 /* it is to be removed */
    uint32_t number_max;            /* highest number that any file has had */
    uint32_t doubted;               /* the number of one that a peer has refused; 0: none */
    uint32_t old;     /* the file that `newest` has replaced, and is not recycled yet; 0: none */
    uint32_t discard; /* number of the file that is suspect */
    bool spare;       /* file 0 is there */
    bool spare_allocated;
    uint64_t spare_grown; /* bytes reserved beyond snapshot_reserve_bytes */
    octo_time_ns grow_at; /* earliest retry after a failure */
    uint32_t candidate;   /* boot: files[candidate - 1] is being examined */
    uint32_t file_count;  /* boot: files found, except the spare; the best is last */
    uint32_t files[OCTO_SNAPSHOT_FILES_MAX];
    /* each file's index; 0: damaged; NEVER: not known yet */
    octo_index of[OCTO_SNAPSHOT_FILES_MAX];
    struct octo_snapshot_stream stream;
    struct octo_snapshot_scan scan;
    struct octo_snapshot_job job;
    struct octo_snapshot_preload preload;
    struct octo_snapshot_frozen frozen;
    octo_time_ns busy_until;                         /* clients count as active until then */
    struct octo_snapshot_send sends[OCTO_NODES_MAX]; /* [slot - 1] */
    octo_time_ns sent_at;                            /* when a chunk was last read for a peer */
    octo_time_ns needed_until; /* A follower catches up from the newest snapshot until then. */
    bool sent;                 /* a chunk has been read at some time */
    bool chunk_read;           /* in this step */
    struct octo_snapshot_chunk chunk;
    uint8_t *work_memory; /* lz4's */
    uint8_t *raw;         /* OCTO_BLOCK_RAW_MAX */
    uint8_t *stored;      /* octo_snapshot_buffer_bytes: the buffer for writes and reads */
    uint8_t *incoming;    /* octo_snapshot_preload_bytes */
};

/* Space for the file header and one block, plus the bytes that a read adds to an incomplete
 * block. */
static inline uint32_t octo_snapshot_stored_bytes(const struct octo_config *config)
{
    return OCTO_SNAPSHOT_HEADER_BYTES + OCTO_BLOCK_BYTES_MAX + config->snapshot_chunk_bytes;
}

#define OCTO_SNAPSHOT_WINDOW_CHUNKS 4u

static inline uint32_t octo_snapshot_buffer_bytes(const struct octo_config *config)
{
    const uint64_t least =
        octo_max_u64(octo_snapshot_stored_bytes(config), config->snapshot_write_bytes);
    const uint64_t window =
        config->snapshot_window_bytes != 0
            ? config->snapshot_window_bytes
            : OCTO_SNAPSHOT_WINDOW_CHUNKS * (uint64_t)config->snapshot_chunk_bytes;

    return (uint32_t)octo_min_u64(octo_max_u64(least, window), UINT32_MAX / 2);
}

/* A received snapshot is written in pieces of at most this size. */
static inline uint32_t octo_snapshot_piece_bytes(const struct octo_config *config)
{
    return (uint32_t)octo_max_u64(config->snapshot_chunk_bytes, config->snapshot_write_bytes);
}

/* This is space for an incomplete block and a piece. Only a node that bounds the work of a step
 * preloads. */
static inline size_t octo_snapshot_preload_bytes(const struct octo_config *config)
{
    return config->snapshot_sync_bytes == 0
               ? 0
               : octo_align_up(OCTO_BLOCK_BYTES_MAX + (size_t)octo_snapshot_piece_bytes(config),
                               64);
}

static inline bool octo_snapshot_machine_failed(const struct octo_snapshots *snapshots)
{
    return snapshots->content.machine->failure != OCTO_ERR_OK;
}

static inline struct octo_file octo_snapshot_name(uint32_t number)
{
    return (struct octo_file){.kind = OCTO_FILE_SNAPSHOT, .number = number};
}

/* snapshots.c: octo_snapshot_submit emits the one operation of the present work. */
void octo_snapshot_submit(struct octo_snapshots *snapshots, struct octo_step *step,
                          struct octo_disk_op op);
/* octo_snapshot_retry schedules a retry of the current work after a delay. It returns false, and
 * resets the count, after too many failures. */
bool octo_snapshot_retry(struct octo_snapshots *snapshots, struct octo_step *step);
void octo_snapshot_refused(struct octo_step *step, enum octo_err err, enum octo_disk_kind kind);
void octo_snapshot_fail(struct octo_snapshots *snapshots, enum octo_err reason);
/* octo_snapshot_work_set switches to other work. */
void octo_snapshot_work_set(struct octo_snapshots *snapshots, enum octo_snapshot_work work);
void octo_snapshot_boot_set(struct octo_snapshots *snapshots, enum octo_snapshot_boot boot);

/* content.c: the uncompressed bytes. octo_snapshot_stream_read fills raw with the next *size bytes,
 * at most capacity, and returns true at the end, or stops at a failure of the state machine.
 * octo_snapshot_stream_write restores the next bytes of a snapshot, after
 * octo_snapshot_state_clear; size is 0 when `last` is set. */
void octo_snapshot_stream_begin(struct octo_snapshots *snapshots);
bool octo_snapshot_stream_read(struct octo_snapshots *snapshots, const struct octo_step *step,
                               uint8_t *raw, uint32_t capacity, uint32_t *size);
enum octo_err octo_snapshot_stream_write(struct octo_snapshots *snapshots,
                                         const struct octo_step *step, const uint8_t *raw,
                                         uint32_t size, bool last) OCTO_MUST_USE;
/* octo_snapshot_version_written returns the version in which the machine writes a snapshot now.
 * octo_snapshot_version_judge returns OLD_MACHINE if a snapshot is newer than the machine's code.
 * Without config.versions, it returns VERSION unless the code can run as that version. */
uint32_t octo_snapshot_version_written(const struct octo_snapshots *snapshots,
                                       const struct octo_step *step);
enum octo_err octo_snapshot_version_judge(const struct octo_snapshots *snapshots,
                                          const struct octo_step *step,
                                          const struct octo_snapshot_header *header) OCTO_MUST_USE;

/* octo_snapshot_state_clear makes machine and sessions empty. */
enum octo_err octo_snapshot_state_clear(struct octo_snapshots *snapshots,
                                        const struct octo_step *step) OCTO_MUST_USE;

/* pace.c. octo_snapshot_freeze freezes the state machine, and returns false if that cannot be done.
 * octo_snapshot_thaw ends the frozen version, if there is one. */
bool octo_snapshot_freeze(struct octo_snapshots *snapshots, const struct octo_step *step);
void octo_snapshot_thaw(struct octo_snapshots *snapshots, const struct octo_machine *machine);
/* octo_snapshot_step_bytes returns how many raw bytes a step may work on; UINT32_MAX: any number.
 * octo_snapshot_pause delays the next operation, if clients come first. */
uint32_t octo_snapshot_step_bytes(const struct octo_snapshots *snapshots, octo_time_ns now);
bool octo_snapshot_sync_due(const struct octo_snapshots *snapshots, octo_time_ns now);
void octo_snapshot_pause(struct octo_snapshots *snapshots, struct octo_step *step);

/* scan.c: reading. octo_snapshot_scan_completion returns the verdict so far.
 * octo_snapshot_scan_overlap processes any waiting bytes of the previous read while the next read
 * is in flight. */
void octo_snapshot_scan_overlap(struct octo_snapshots *snapshots, struct octo_step *step);
enum octo_err octo_snapshot_scan_begin(struct octo_snapshots *snapshots, struct octo_step *step,
                                       uint32_t number, bool restores) OCTO_MUST_USE;
void octo_snapshot_scan_drive(struct octo_snapshots *snapshots, struct octo_step *step);
enum octo_scan_verdict octo_snapshot_scan_completion(struct octo_snapshots *snapshots,
                                                     struct octo_step *step,
                                                     const struct octo_event *event,
                                                     enum octo_err *err);
/* octo_snapshot_scan_blocks takes the whole blocks that the scan has, up to the limit of a step. */
enum octo_scan_verdict octo_snapshot_scan_blocks(struct octo_snapshots *snapshots,
                                                 struct octo_step *step, enum octo_err *err);

/* preload.c. `begin` follows the start of a reception, and `add` each of its writes. `drive` loads
 * the added bytes, and returns true if some are left. `end` runs when the file becomes current, and
 * returns true if the loaded state matches it. */
void octo_snapshot_preload_begin(struct octo_snapshots *snapshots, struct octo_step *step);
void octo_snapshot_preload_add(struct octo_snapshots *snapshots, struct octo_step *step,
                               const uint8_t *bytes, uint32_t size);
bool octo_snapshot_preload_drive(struct octo_snapshots *snapshots, struct octo_step *step);
bool octo_snapshot_preload_end(struct octo_snapshots *snapshots, struct octo_step *step);

/* boot.c */
void octo_snapshot_boot_drive(struct octo_snapshots *snapshots, struct octo_step *step);
void octo_snapshot_boot_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                   const struct octo_event *event);

/* write.c */
void octo_snapshot_prepare(struct octo_snapshots *snapshots); /* creates the spare if needed */
/* octo_snapshot_job_begin begins a snapshot that this node takes (leader 0) or receives. */
void octo_snapshot_job_begin(struct octo_snapshots *snapshots, struct octo_step *step,
                             const struct octo_position *position, octo_node_id leader);
/* octo_snapshot_kept_goes begins to remove the snapshot that was kept for a peer, if that is due.
 * REST only. */
bool octo_snapshot_kept_goes(struct octo_snapshots *snapshots);
/* octo_snapshot_spare_grows likewise begins to reserve more space, if the state has outgrown it. */
bool octo_snapshot_spare_grows(struct octo_snapshots *snapshots, octo_time_ns now);
void octo_snapshot_write_drive(struct octo_snapshots *snapshots, struct octo_step *step);
void octo_snapshot_write_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                    const struct octo_event *event);

/* receive.c. octo_snapshot_reception_stale returns true if the reception has stalled, and must not
 * block other work. octo_snapshot_reception_next sets up the next write, or returns false if its
 * bytes have not arrived. */
bool octo_snapshot_reception_stale(const struct octo_snapshots *snapshots, octo_time_ns now);
bool octo_snapshot_reception_next(struct octo_snapshots *snapshots, struct octo_step *step,
                                  struct octo_disk_op *op);

/* send.c */
bool octo_snapshot_send_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                   const struct octo_event *event);
/* octo_snapshot_being_read returns whether a read of a chunk of this file is in flight. */
bool octo_snapshot_being_read(const struct octo_snapshots *snapshots, uint32_t number);

#endif
