/* What the files of kernel/snapshot/ share. Private to them. */
#ifndef OCTO_KERNEL_SNAPSHOT_STATE_H
#define OCTO_KERNEL_SNAPSHOT_STATE_H

#include "kernel/base/disk_probe.h"
#include "kernel/base/hash.h"
#include "kernel/snapshot/codec.h"
#include "kernel/snapshot/snapshot.h"

#define OCTO_SNAPSHOT_FILES_MAX 64u  /* in the directory; this code leaves four at most */
#define OCTO_SNAPSHOT_FAILURES  100u /* in a row, of what a node cannot go on without */

/* What the operation in flight, or the next one, is for. At boot: */
enum octo_snapshot_boot {
    OCTO_SNAPSHOT_LIST = 1,
    OCTO_SNAPSHOT_CHOOSE,    /* of several: verifying each, for what it is of */
    OCTO_SNAPSHOT_LOAD,      /* reading the newest file that may be valid, restoring it */
    OCTO_SNAPSHOT_KEEP,      /* its name may never have been durable: it gets another */
    OCTO_SNAPSHOT_KEEP_SYNC, /* and counts when that one is */
    OCTO_SNAPSHOT_TIDY,      /* the others become the spare, or are removed */
};

/* And later. */
enum octo_snapshot_work {
    OCTO_SNAPSHOT_REST = 0,
    OCTO_SNAPSHOT_CREATE, /* the spare; also when there is no snapshot to write */
    OCTO_SNAPSHOT_ALLOCATE,
    OCTO_SNAPSHOT_WRITE,
    OCTO_SNAPSHOT_SYNC_PART, /* of what has been written so far */
    OCTO_SNAPSHOT_SYNC,
    OCTO_SNAPSHOT_VERIFY,
    OCTO_SNAPSHOT_RENAME,
    OCTO_SNAPSHOT_RENAME_SYNC,
    OCTO_SNAPSHOT_RESTORE,
    OCTO_SNAPSHOT_RECYCLE, /* the one before becomes the spare */
    OCTO_SNAPSHOT_DISCARD, /* a file that is suspect is removed */
};

/* The raw bytes of a snapshot come from these places in turn, and go there when it is restored. */
enum octo_snapshot_part {
    OCTO_SNAPSHOT_PART_SIZE = 0, /* of limits and session table */
    OCTO_SNAPSHOT_PART_LIMITS,
    OCTO_SNAPSHOT_PART_MEMBERS, /* version 3 only */
    OCTO_SNAPSHOT_PART_SESSIONS,
    OCTO_SNAPSHOT_PART_MACHINE,
    OCTO_SNAPSHOT_PART_END,
};

/* The part MEMBERS: index of their entry, size of what follows, and that. */
#define OCTO_SNAPSHOT_MEMBERS_HEAD      16u
#define OCTO_SNAPSHOT_MEMBERS_BYTES_MAX (OCTO_SNAPSHOT_MEMBERS_HEAD + OCTO_MEMBERS_BYTES_MAX)

struct octo_snapshot_stream {
    uint32_t part;                                 /* enum octo_snapshot_part */
    uint32_t have;                                 /* restore: bytes of head */
    uint64_t cursor;                               /* writing: of the part */
    uint64_t left;                                 /* restore: bytes of the session table to come */
    uint32_t members;                              /* restore: size of the part */
    uint8_t head[OCTO_SNAPSHOT_MEMBERS_BYTES_MAX]; /* the size, then the limits, then the members */
};

enum octo_scan_verdict {
    OCTO_SCAN_GOES_ON = 1,
    OCTO_SCAN_WHOLE = 2,   /* valid; scan.offset is its size */
    OCTO_SCAN_DAMAGED = 3, /* or not there, or not to be read */
    OCTO_SCAN_REFUSED = 4, /* intact, but this node cannot have it: *err */
};

/* A file that is being read from its beginning, verified, and restored if that is wanted. */
struct octo_snapshot_scan {
    uint32_t number;
    bool restores;
    bool preloads;     /* The bytes are in `incoming`, and cannot be read again. */
    bool headed;       /* the header was read */
    bool reread;       /* the block that comes next was damaged when it was first read */
    bool probing;      /* the present operation asks whether the disk answers at all */
    uint32_t asked;    /* bytes, by the present one */
    uint32_t enough;   /* this many gave the last step all its work; 0: it could take more */
    uint32_t failures; /* of reads, in a row */
    struct octo_probes probes;
    bool waiting; /* `stored` has bytes that are taken once the next read has been submitted */
    /* If this is not 0, taking them made that read useless, and its completion reports these. */
    enum octo_scan_verdict verdict;
    enum octo_err err;
    uint32_t have;   /* bytes in `stored` */
    uint32_t block;  /* number of the next one */
    uint64_t offset; /* in the file, of the first byte in `stored` */
    uint64_t seed;
    uint64_t content; /* of octo_snapshot_file, as far as it was read */
    uint64_t raw_bytes;
    struct octo_snapshot_header header;
};

/* Bytes of a file, from `begin` to before `end`. */
struct octo_snapshot_piece {
    uint64_t begin;
    uint64_t end;
};

#define OCTO_SNAPSHOT_PIECES_MAX 16u

/* What has come of a snapshot that is received: all before `held`, and pieces behind the first gap.
 * `stored` is a ring then: byte n of the file lies at n modulo its size, from `offset` of the job
 * on. */
struct octo_snapshot_reception {
    uint64_t content;    /* of octo_snapshot_file; 0: its leader does not say */
    uint64_t file_bytes; /* 0: not known yet */
    uint64_t held;
    uint32_t piece_count;
    struct octo_snapshot_piece pieces[OCTO_SNAPSHOT_PIECES_MAX]; /* apart, in order */
    octo_time_ns heard_at;                                       /* a chunk last came */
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
    octo_node_id leader; /* who sends it; 0: it is this node's own */
    bool active;
    bool complete;    /* own: all blocks are made; received: all of it is here */
    uint32_t number;  /* that it will have */
    uint32_t block;   /* own: number of the next one */
    uint32_t pending; /* bytes in `stored` that are being written */
    uint64_t offset;  /* bytes written */
    uint64_t synced;  /* of these */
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
    uint32_t number;       /* of the file */
    uint32_t failures;     /* in a row */
    octo_time_ns again_at; /* after one: no sooner */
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
    uint32_t failures;     /* in a row */
    struct octo_snapshot_file newest;
    struct octo_snapshot_file kept; /* an older one that is still being sent; number 0: none */
    bool kept_over;                 /* it is to go */
    uint32_t number_max;            /* that any file has, or had */
    uint32_t doubted;               /* the number of one that a peer has refused; 0: none */
    uint32_t old;     /* the file that `newest` has replaced, and is not recycled yet; 0: none */
    uint32_t discard; /* number of the file that is suspect */
    bool spare;       /* file 0 is there */
    bool spare_allocated;
    uint64_t spare_grown; /* bytes reserved beyond snapshot_reserve_bytes */
    octo_time_ns grow_at; /* after a failure: no sooner */
    uint32_t candidate;   /* boot: files[candidate - 1] is looked at */
    uint32_t file_count;  /* boot: files found, but the spare; the one that counts most is last */
    uint32_t files[OCTO_SNAPSHOT_FILES_MAX];
    octo_index of[OCTO_SNAPSHOT_FILES_MAX]; /* what each is of; 0: damaged; NEVER: not known yet */
    struct octo_snapshot_stream stream;
    struct octo_snapshot_scan scan;
    struct octo_snapshot_job job;
    struct octo_snapshot_preload preload;
    struct octo_snapshot_frozen frozen;
    octo_time_ns busy_until;                         /* clients count as active until then */
    struct octo_snapshot_send sends[OCTO_NODES_MAX]; /* [slot - 1] */
    octo_time_ns sent_at;                            /* a chunk was last read for somebody */
    octo_time_ns needed_until; /* A follower catches up from the newest snapshot until then. */
    bool sent;                 /* ever */
    bool chunk_read;           /* in this step */
    struct octo_snapshot_chunk chunk;
    uint8_t *work_memory; /* lz4's */
    uint8_t *raw;         /* OCTO_BLOCK_RAW_MAX */
    uint8_t *stored;      /* octo_snapshot_buffer_bytes: what is written, or was read */
    uint8_t *incoming;    /* octo_snapshot_preload_bytes */
};

/* A whole header and block, or what a read adds to one that is not whole. */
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

static inline struct octo_file octo_snapshot_name(uint32_t number)
{
    return (struct octo_file){.kind = OCTO_FILE_SNAPSHOT, .number = number};
}

/* snapshots.c: octo_snapshot_submit emits the one operation of the present work. */
void octo_snapshot_submit(struct octo_snapshots *snapshots, struct octo_step *step,
                          struct octo_disk_op op);
/* octo_snapshot_retry has the present work tried again after a pause; false: it failed too often,
 * and that is counted afresh. */
bool octo_snapshot_retry(struct octo_snapshots *snapshots, struct octo_step *step);
void octo_snapshot_refused(struct octo_step *step, enum octo_err err, enum octo_disk_kind kind);
void octo_snapshot_fail(struct octo_snapshots *snapshots, enum octo_err reason);
/* octo_snapshot_work_set goes on to something else. */
void octo_snapshot_work_set(struct octo_snapshots *snapshots, enum octo_snapshot_work work);
void octo_snapshot_boot_set(struct octo_snapshots *snapshots, enum octo_snapshot_boot boot);

/* content.c: the raw bytes. octo_snapshot_stream_read fills raw with the next ones (*size of them,
 * at most capacity) and returns true with the last. octo_snapshot_stream_write takes the next ones
 * of a snapshot that is restored, after octo_snapshot_state_clear; size 0 with last. */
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

/* scan.c: reading. octo_snapshot_scan_completion says how it stands. octo_snapshot_scan_overlap
 * takes the bytes of the previous read, if they wait, while the next read is in flight. */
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

/* preload.c. `begin` follows the start of a reception, and `add` each write of it. `drive` loads
 * what was added, and returns true if some of that is left. `end` follows when the file counts, and
 * returns true if the state is that of the file. */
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
void octo_snapshot_prepare(struct octo_snapshots *snapshots); /* a spare, if there is none */
/* octo_snapshot_job_begin begins one of this node (leader 0), or one that a leader sends. */
void octo_snapshot_job_begin(struct octo_snapshots *snapshots, struct octo_step *step,
                             const struct octo_position *position, octo_node_id leader);
/* octo_snapshot_kept_goes begins to remove the one that was kept for a peer, if that is due. REST
 * only. */
bool octo_snapshot_kept_goes(struct octo_snapshots *snapshots);
/* octo_snapshot_spare_grows likewise begins to reserve more space, if the state has outgrown it. */
bool octo_snapshot_spare_grows(struct octo_snapshots *snapshots, octo_time_ns now);
void octo_snapshot_write_drive(struct octo_snapshots *snapshots, struct octo_step *step);
void octo_snapshot_write_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                    const struct octo_event *event);

/* receive.c. octo_snapshot_reception_stale: nobody goes on with it, and it must not keep others
 * waiting. octo_snapshot_reception_next: what is to be written next; false: it has not come yet. */
bool octo_snapshot_reception_stale(const struct octo_snapshots *snapshots, octo_time_ns now);
bool octo_snapshot_reception_next(struct octo_snapshots *snapshots, struct octo_step *step,
                                  struct octo_disk_op *op);

/* send.c */
bool octo_snapshot_send_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                   const struct octo_event *event);
/* octo_snapshot_being_read: whether a chunk of this file is on its way from the disk. */
bool octo_snapshot_being_read(const struct octo_snapshots *snapshots, uint32_t number);

#endif
