/* Snapshots: the applied state as one file, so that the log before it is no longer needed. Taken by
 * this node, sent to others, received from a leader.
 *
 * Private to kernel/. Everything is asynchronous: calls change memory, octo_snapshots_drive emits
 * disk operations, completions come back through octo_snapshots_completion. One piece of work goes
 * on at a time, with one operation in flight.
 *
 *     take ─── blocks ──┐
 *                       ├──> file 0, the spare ──> SYNC ──> read back ──> RENAME to the next number
 *     receive ─ chunks ─┘      it now counts <── DIR_SYNC <──────────────────────┘
 *                              the one before becomes the spare; a received one is restored
 *
 * The one that counts stays until the next one is durable under its own number and was read back
 * whole: a crash at any point leaves one or the other. Whatever fails on the way ends the attempt;
 * its file is removed, and the next attempt writes a new one (K8).
 *
 * A node with an empty state loads a snapshot while it receives it (preload.c).
 */
#ifndef OCTO_KERNEL_SNAPSHOT_SNAPSHOT_H
#define OCTO_KERNEL_SNAPSHOT_SNAPSHOT_H

#include "kernel/node/sessions.h"
#include "kernel/base/step.h"
#include "kernel/snapshot/codec.h"
#include "kernel/wal/log.h"

struct octo_snapshots; /* complete in kernel/snapshot/state.h */

/* This complements machine->version, the version in force. */
struct octo_version_state {
    bool recorded;   /* A VERSION entry has set it. */
    bool used;       /* The state has been restored, or a command has been applied. */
    uint32_t needed; /* This is the version that caused the error OLD_MACHINE. */
};

/* What a snapshot is of. The pointers are the node's, into its block (K2). */
struct octo_snapshot_content {
    struct octo_machine_context *machine;
    uint8_t *machine_memory; /* octo_config_memory bytes */
    struct octo_sessions *sessions;
    const octo_index *applied;        /* what the state is as of */
    const struct octo_limits *limits; /* in force before the first entry */
    struct octo_limits *wanted;       /* set when there is no room for them: what was needed */
    struct octo_members *members;     /* as of `applied`, like the state */
    bool *newer; /* an entry was applied that the first release cannot read; likewise */
    struct octo_version_state *version;
};

size_t octo_snapshots_bytes(const struct octo_config *config);

/* octo_snapshots_init takes octo_snapshots_bytes from arena; config lives as long. */
struct octo_snapshots *octo_snapshots_init(const struct octo_config *config,
                                           const struct octo_snapshot_content *content,
                                           struct octo_arena *arena);

/* octo_snapshots_boot looks for the newest valid snapshot. When the stage is READY, machine and
 * sessions hold its state, or are empty if there is none. */
void octo_snapshots_boot(struct octo_snapshots *snapshots, struct octo_step *step);

enum octo_snapshots_stage {
    OCTO_SNAPSHOTS_IDLE = 0,
    OCTO_SNAPSHOTS_BOOTING = 1,
    OCTO_SNAPSHOTS_READY = 2,
    OCTO_SNAPSHOTS_FAILED = 3, /* octo_snapshots_reason says why; the node must halt */
};
enum octo_snapshots_stage octo_snapshots_stage(const struct octo_snapshots *snapshots);

/* octo_snapshots_reason: IO: the disk cannot be read. VERSION: of a format, or of a machine, that
 * this code does not know. OLD_MACHINE: see octo_snapshot_version_judge. ROOM_SESSIONS,
 * ROOM_RESULTS, ROOM_MEMORY: this node has less room than the limits in force. FULL, MALFORMED:
 * machine or sessions refuse what is intact. */
enum octo_err octo_snapshots_reason(const struct octo_snapshots *snapshots);

/* octo_snapshots_completion takes a DISK event; false if the operation is not of this module. */
bool octo_snapshots_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                               const struct octo_event *event);

/* octo_snapshots_drive emits what is due and lowers the step's deadline. Called once, at the end of
 * every step. */
void octo_snapshots_drive(struct octo_snapshots *snapshots, struct octo_step *step);

/* octo_snapshots_take_directory takes the directory if a snapshot waits for it and it is free. It
 * returns true if that snapshot has it. Call it before the log is flushed: a busy log would else
 * keep the directory until it runs out of segments, which only the snapshot can free. */
bool octo_snapshots_take_directory(struct octo_snapshots *snapshots, struct octo_step *step);

/* octo_snapshots_limits adds what one step can emit at most. */
void octo_snapshots_limits(const struct octo_config *config, uint64_t *items);

/* octo_snapshots_check asserts the invariants. */
void octo_snapshots_check(const struct octo_snapshots *snapshots);

/* The one that counts: durable, verified. number 0: there is none, all else is 0. */
struct octo_snapshot_file {
    uint32_t number;
    struct octo_position position;
    uint64_t bytes;   /* through its last block */
    uint64_t content; /* stands for all its bytes, and is never 0: equal in files that are equal */
    uint64_t raw_bytes; /* This is its size before compression. */
    bool versioned;     /* Only a node with OCTO_FORMATS_VERSIONS can read it. */
};
const struct octo_snapshot_file *octo_snapshots_newest(const struct octo_snapshots *snapshots);

/* What has happened since the last call. Followed by octo_snapshots_newest. */
enum octo_snapshot_news {
    OCTO_SNAPSHOT_NO_NEWS = 0,
    OCTO_SNAPSHOT_SAVED = 1,     /* the newest one is another */
    OCTO_SNAPSHOT_INSTALLED = 2, /* likewise; a leader sent it, and the state is its now */
};
enum octo_snapshot_news octo_snapshots_news(struct octo_snapshots *snapshots);

/* ---- Taking -------------------------------------------------------------------------------- */

/* octo_snapshots_idle says whether octo_snapshots_take would begin: READY, nothing else going on,
 * no pause after a failure. */
bool octo_snapshots_idle(const struct octo_snapshots *snapshots, octo_time_ns now);

/* octo_snapshots_take begins a snapshot of the state, which is as of `position`. Only when idle
 * (asserted). The machine must be able to (snapshot and restore are not NULL). */
void octo_snapshots_take(struct octo_snapshots *snapshots, struct octo_step *step,
                         const struct octo_position *position);

/* octo_snapshots_concurrent returns true if the node can apply while it writes the state machine.
 */
bool octo_snapshots_concurrent(const struct octo_snapshots *snapshots,
                               const struct octo_step *step);

/* octo_snapshots_frozen returns true while the state machine keeps a frozen version. */
bool octo_snapshots_frozen(const struct octo_snapshots *snapshots);

/* octo_snapshots_state_bytes estimates the size of the state. */
uint64_t octo_snapshots_state_bytes(const struct octo_snapshots *snapshots);

/* octo_snapshots_busy reports that a client is being served. octo_snapshots_applied also reports an
 * applied entry of this size, and returns false if the next one has to wait. */
void octo_snapshots_busy(struct octo_snapshots *snapshots, octo_time_ns now);
bool octo_snapshots_applied(struct octo_snapshots *snapshots, struct octo_step *step,
                            uint32_t size);

/* octo_snapshots_stale returns the memory that earlier frozen versions have touched. The caller
 * lowers `used` as it releases that memory. */
struct octo_arena *octo_snapshots_stale(struct octo_snapshots *snapshots);

/* octo_snapshots_holds returns true while no entry may be applied: the state is being restored, or
 * is being written without a frozen version that has reserve left. Only restoring stops reads. */
bool octo_snapshots_holds(const struct octo_snapshots *snapshots);
bool octo_snapshots_restoring(const struct octo_snapshots *snapshots);

/* ---- Receiving ----------------------------------------------------------------------------- */

/* One piece of the file of the snapshot at `position`. */
struct octo_snapshot_chunk {
    octo_node_id peer; /* receiving: who sends it; sending: the slot that it is for */
    struct octo_position position;
    uint64_t offset;
    const uint8_t *bytes;
    uint32_t size;
    bool last;
    uint64_t content;    /* of the file; 0: of a leader that sends it chunk by chunk, in order */
    uint64_t file_bytes; /* likewise */
};

/* octo_snapshots_receive takes a chunk into file 0 if there is room for it and nothing is in the
 * way; a first chunk (offset 0) of another snapshot begins anew. What was not taken is to be sent
 * again. A snapshot that reaches no further than what is applied when it is complete counts, but is
 * not restored. MALFORMED, CHECKSUM, VERSION: no such chunk is ever sent by a node like this. */
enum octo_err octo_snapshots_receive(struct octo_snapshots *snapshots, struct octo_step *step,
                                     const struct octo_snapshot_chunk *chunk) OCTO_MUST_USE;

/* octo_snapshots_preload_drop makes the state empty again, if it was being loaded from a snapshot
 * that is still being received. The reception goes on. */
void octo_snapshots_preload_drop(struct octo_snapshots *snapshots, struct octo_step *step);

/* octo_snapshots_wanted is the offset of the chunk of this snapshot that is wanted next, of a
 * leader that sends one at a time: all before it was written. 0 if it is not being received. */
uint64_t octo_snapshots_wanted(const struct octo_snapshots *snapshots, octo_node_id peer,
                               const struct octo_position *position);

/* How far a reception is. */
struct octo_snapshot_progress {
    octo_index index; /* of which snapshot */
    uint64_t content;
    uint64_t offset; /* of the first byte that has not come */
    uint64_t ahead;  /* where those begin that have come after it; offset: nowhere */
    uint32_t room;   /* so many bytes are taken from offset on; 0 also if something is in the way */
};

/* octo_snapshots_progress: of the one that is received in part, whoever sent that; if there is
 * none, of the one of index and content. */
struct octo_snapshot_progress octo_snapshots_progress(const struct octo_snapshots *snapshots,
                                                      octo_time_ns now, octo_index index,
                                                      uint64_t content);

/* ---- Sending ------------------------------------------------------------------------------- */

/* One that is being sent when a newer one is saved is kept, so that whoever is sent it comes to its
 * end: one at a time, until octo_snapshots_release, or until space runs out. octo_snapshots_kept:
 * its index, 0 if there is none. octo_snapshots_of: the file of index that can be sent; else the
 * newest. */
octo_index octo_snapshots_kept(const struct octo_snapshots *snapshots);
void octo_snapshots_release(struct octo_snapshots *snapshots);
const struct octo_snapshot_file *octo_snapshots_of(const struct octo_snapshots *snapshots,
                                                   octo_index index);

/* octo_snapshots_need makes the newest snapshot count as being sent until `until`, although no
 * chunk is read. Unlike the reading of chunks, this does not postpone the next snapshot. */
void octo_snapshots_need(struct octo_snapshots *snapshots, octo_time_ns until);

/* octo_snapshots_doubt: a peer has had this whole file from here, and refuses it: it may have
 * rotted since it was verified. Hits the mark snapshot-doubted. octo_snapshots_doubted: so is the
 * newest, or its header was seen to be damaged when it was to be sent. */
void octo_snapshots_doubt(struct octo_snapshots *snapshots, struct octo_step *step,
                          uint32_t number);
bool octo_snapshots_doubted(const struct octo_snapshots *snapshots);

/* octo_snapshots_find: the file of this index and content, if it can be sent; else NULL. */
const struct octo_snapshot_file *octo_snapshots_find(const struct octo_snapshots *snapshots,
                                                     octo_index index, uint64_t content);

/* octo_snapshots_fetch has the chunk at `offset` of octo_snapshots_of(index) read for the peer in
 * `slot`, `most` bytes of it at most, unless one is being read for it. The answer is
 * octo_snapshots_chunk of a later step, or never comes. */
void octo_snapshots_fetch(struct octo_snapshots *snapshots, struct octo_step *step, uint32_t slot,
                          octo_index index, uint64_t offset, uint64_t most);

/* octo_snapshots_chunk is the chunk that was read in this step, NULL if none was. Its bytes are
 * those of the event. */
const struct octo_snapshot_chunk *octo_snapshots_chunk(const struct octo_snapshots *snapshots);

/* octo_snapshots_sending says whether somebody was sent a chunk of late: a new snapshot would make
 * him begin anew. */
bool octo_snapshots_sending(const struct octo_snapshots *snapshots, octo_time_ns now);

/* octo_snapshots_state_destroy ends the state machine's state, if there is one. */
void octo_snapshots_state_destroy(struct octo_snapshots *snapshots,
                                  const struct octo_machine *machine);

#endif
