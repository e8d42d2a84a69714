/* Snapshots: the applied state as one file, so that the log before it is no longer needed. A node
 * takes them, sends them to peers, and receives them from a leader.
 *
 * Private to kernel/. Everything is asynchronous: calls change memory, octo_snapshots_drive emits
 * disk operations, completions come back through octo_snapshots_completion. One job runs at a time,
 * with one operation in flight. queries.h has the questions that every step asks.
 *
 * 1. The blocks (taken) or chunks (received) are written to file 0, the spare.
 * 2. SYNC, and the file is read back.
 * 3. RENAME to the next number, and DIR_SYNC. It is now the current snapshot.
 * 4. The previous one becomes the spare. A received snapshot is restored.
 *
 * The current snapshot stays until the next one is durable under its own number and was read back
 * intact, so a crash at any point leaves one or the other. Any failure ends the attempt; its file
 * is removed, and the next attempt writes a new one (K8).
 *
 * A node with an empty state loads a snapshot while it receives it (preload.c). */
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

/* The state that a snapshot contains. The pointers lead into the node's block (K2). */
struct octo_snapshot_content {
    struct octo_machine_context *machine;
    uint8_t *machine_memory; /* octo_config_memory bytes */
    struct octo_sessions *sessions;
    const octo_index *applied;        /* last index applied to the state */
    const struct octo_limits *limits; /* in force before the first entry */
    struct octo_limits *wanted;       /* receives the needed limits if they exceed the capacity */
    struct octo_members *members;     /* as of `applied`, like the state */
    struct octo_version_state *version;
};

size_t octo_snapshots_bytes(const struct octo_config *config);

/* octo_snapshots_init takes octo_snapshots_bytes from arena. config must outlive the result. */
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

/* octo_snapshots_reason returns the cause of FAILED.
 * - IO: the disk cannot be read.
 * - VERSION: the format or the state machine's version is unknown.
 * - OLD_MACHINE: see octo_snapshot_version_judge.
 * - ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY: the limits in force exceed this node's capacity.
 * - FULL, MALFORMED: the state machine or the sessions reject an intact file. */
enum octo_err octo_snapshots_reason(const struct octo_snapshots *snapshots);

/* octo_snapshots_completion takes a DISK event; false if the operation is not of this module. */
bool octo_snapshots_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                               const struct octo_event *event);

/* octo_snapshots_drive emits the disk operations that are due, and lowers the step's deadline.
 * Called once, at the end of every step. */
void octo_snapshots_drive(struct octo_snapshots *snapshots, struct octo_step *step);

/* octo_snapshots_take_directory takes the directory if a snapshot waits for it and it is free. It
 * returns true if that snapshot has it. Call it before the log is flushed: a busy log would else
 * keep the directory until it runs out of segments, which only the snapshot can free. */
bool octo_snapshots_take_directory(struct octo_snapshots *snapshots, struct octo_step *step);

/* octo_snapshots_limits adds the most effects that one step can emit. */
void octo_snapshots_limits(const struct octo_config *config, uint64_t *items);

/* octo_snapshots_check asserts the invariants. */
void octo_snapshots_check(const struct octo_snapshots *snapshots);

/* The current snapshot, which is durable and verified. If there is none, all fields are 0. */
struct octo_snapshot_file {
    uint32_t number;
    struct octo_position position;
    uint64_t bytes;     /* file size, to the end of its last block */
    uint64_t content;   /* hash of all its bytes; never 0 */
    uint64_t raw_bytes; /* This is its size before compression. */
    bool versioned;     /* Only a node with OCTO_FORMATS_VERSIONS can read it. */
};

enum octo_snapshot_news {
    OCTO_SNAPSHOT_NO_NEWS = 0,
    OCTO_SNAPSHOT_SAVED = 1,     /* there is a new current snapshot */
    OCTO_SNAPSHOT_INSTALLED = 2, /* there is one from a leader, and its state is restored */
};

/* ---- Taking ---------------------------------------------------------------------------------- */

/* octo_snapshots_idle returns whether octo_snapshots_take can begin: the stage is READY, no other
 * work is in progress, and no retry delay is running. */
bool octo_snapshots_idle(const struct octo_snapshots *snapshots, octo_time_ns now);

/* octo_snapshots_take begins a snapshot of the state, which is as of `position`. Only when idle
 * (asserted). The state machine's snapshot and restore functions must not be NULL. */
void octo_snapshots_take(struct octo_snapshots *snapshots, struct octo_step *step,
                         const struct octo_position *position);

/* octo_snapshots_concurrent returns true if the node can apply while it writes the state machine.
 */
bool octo_snapshots_concurrent(const struct octo_snapshots *snapshots,
                               const struct octo_step *step);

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

/* ---- Receiving ------------------------------------------------------------------------------- */

/* One piece of the file of the snapshot at `position`. */
struct octo_snapshot_chunk {
    octo_node_id peer; /* receiving: the sender; sending: the receiver's slot */
    struct octo_position position;
    uint64_t offset;
    const uint8_t *bytes;
    uint32_t size;
    bool last;
    uint64_t content;    /* the file's hash, never 0 */
    uint64_t file_bytes; /* the file's size */
};

/* octo_snapshots_receive writes a chunk to file 0, if it fits and no other work conflicts. A first
 * chunk (offset 0) of another snapshot restarts the reception. The leader must resend chunks that
 * were not accepted. A completed snapshot that is not ahead of the applied index becomes current,
 * but is not restored. MALFORMED, CHECKSUM, VERSION: a node with this code never sends such a
 * chunk. */
enum octo_err octo_snapshots_receive(struct octo_snapshots *snapshots, struct octo_step *step,
                                     const struct octo_snapshot_chunk *chunk) OCTO_MUST_USE;

/* octo_snapshots_preload_drop makes the state empty again, if it was being loaded from a snapshot
 * that is still being received. The reception goes on. */
void octo_snapshots_preload_drop(struct octo_snapshots *snapshots, struct octo_step *step);

/* The progress of a reception. */
struct octo_snapshot_progress {
    octo_index index; /* the snapshot's index */
    uint64_t content;
    uint64_t offset; /* first missing byte */
    uint64_t ahead;  /* first byte received after that gap; `offset` if there is none */
    uint32_t space;  /* receive window in bytes, from offset; 0 also if the node is busy */
};

/* octo_snapshots_progress reports on the partly received snapshot, from any sender. If there is
 * none, it reports on the one with this index and content. */
struct octo_snapshot_progress octo_snapshots_progress(const struct octo_snapshots *snapshots,
                                                      octo_time_ns now, octo_index index,
                                                      uint64_t content);

/* ---- Sending --------------------------------------------------------------------------------- */

/* A snapshot that is being sent when a newer one is saved is kept, so that the transfer can finish.
 * At most one is kept, until octo_snapshots_release or until space runs out. octo_snapshots_of
 * returns the file with this index if it can be sent, and otherwise the newest. */
void octo_snapshots_release(struct octo_snapshots *snapshots);
const struct octo_snapshot_file *octo_snapshots_of(const struct octo_snapshots *snapshots,
                                                   octo_index index);

/* octo_snapshots_need makes the newest snapshot count as being sent until `until`, although no
 * chunk is read. Unlike the reading of chunks, this does not postpone the next snapshot. */
void octo_snapshots_need(struct octo_snapshots *snapshots, octo_time_ns until);

/* octo_snapshots_doubt reports that a peer has received this whole file and rejects it, so it may
 * have been corrupted since it was verified. It hits the probe snapshot-doubted. */
void octo_snapshots_doubt(struct octo_snapshots *snapshots, struct octo_step *step,
                          uint32_t number);

/* octo_snapshots_find: the file of this index and content, if it can be sent; else NULL. */
const struct octo_snapshot_file *octo_snapshots_find(const struct octo_snapshots *snapshots,
                                                     octo_index index, uint64_t content);

/* octo_snapshots_fetch starts reading up to `most` bytes at `offset` of octo_snapshots_of(index)
 * for the peer in `slot`, unless a read for that peer is in flight. The result is
 * octo_snapshots_chunk in a later step, or never arrives. */
void octo_snapshots_fetch(struct octo_snapshots *snapshots, struct octo_step *step, uint32_t slot,
                          octo_index index, uint64_t offset, uint64_t most);

/* octo_snapshots_sending returns whether a peer was sent a chunk recently. A new snapshot would
 * restart that transfer. */
bool octo_snapshots_sending(const struct octo_snapshots *snapshots, octo_time_ns now);

/* octo_snapshots_state_destroy ends the state machine's state, if there is one. */
void octo_snapshots_state_destroy(struct octo_snapshots *snapshots,
                                  const struct octo_machine *machine);

#endif
