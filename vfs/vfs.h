/* This is the public interface of the disks, which execute a node's disk operations. There is a
 * simulated disk and a POSIX disk.
 *
 * Every disk follows this contract (invariant K4):
 * - Operations are asynchronous and may complete in any order.
 * - A SYNC covers exactly the writes to its file whose completions were returned before the SYNC
 *   was submitted. A DIR_SYNC covers creates, renames and unlinks in the same way.
 * - The caller must not have overlapping operations in flight at the same time.
 * - After a failed SYNC, the state of all bytes that it should have covered is unknown.
 * - ALLOCATE reserves space for a range, so that writes to the range never fail for lack of space.
 *   Like the content, the new size is durable once a SYNC has covered the ALLOCATE.
 * - LIST returns the current directory, including changes that have not been synced.
 */
#ifndef OCTO_VFS_VFS_H
#define OCTO_VFS_VFS_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

#define OCTO_SIMDISK_SECTOR_BYTES 512u

/* ---- The simulated disk ----
 *
 * Each node has one simulated disk. A file has two images, which share identical sectors: the page
 * cache, which reads see, and the durable image, which survives a power loss. The disk takes its
 * memory in chunks from the arena of a world and reuses it. It stores no function pointers, so a
 * world can be copied. It has no randomness of its own: for each random choice it asks the host one
 * keyed question.
 */
struct octo_simdisk;

/* The table lists the questions that a disk asks, and the meaning of the answers. Unless stated
 * otherwise, 0 means that no fault is injected. */
#define OCTO_DISK_CHANCES(C)                                                                     \
    /* The answer is the time until completion in nanoseconds, at least 1. */                    \
    C(LATENCY, "disk-latency")                                                                   \
    /* 1: The read fails with EIO. */                                                            \
    C(READ_ERROR, "disk-read-error")                                                             \
    /* 1: The write fails with EIO, and nothing is written.                                      \
     * 2: The write fails with EIO after a part was written.                                     \
     * 3: The write is short and is reported as short.                                           \
     * For CREATE, UNLINK and RENAME, any nonzero answer causes EIO and changes nothing. */      \
    C(WRITE_ERROR, "disk-write-error")                                                           \
    /* 1: The sync fails with EIO and drops the dirty pages, so reads return the old bytes.      \
     * 2: The sync fails with EIO. The pages stay readable, but no later sync makes them durable \
     * until they are rewritten. */                                                              \
    C(SYNC_ERROR, "disk-sync-error")                                                             \
    /* A power loss asks this for each unsynced sector.                                          \
     * 0: The sector is lost.                                                                    \
     * 1: The sector is kept.                                                                    \
     * 2 .. 64: The sector is torn. The first (n - 1) * 8 bytes are new, and the rest are old.   \
     * 65 or more: The sector holds garbage that is derived from the answer. */                  \
    C(CRASH_SECTOR, "disk-crash-sector")                                                         \
    /* A power loss asks this for each unsynced directory change. 0 loses it, and 1 keeps it. */ \
    C(CRASH_ENTRY, "disk-crash-entry")                                                           \
    /* A power loss asks this for each file whose size is not synced.                            \
     * 0: The file ends where its durable content ends.                                          \
     * 1: The new size is persisted without the data, so the file is padded with zeros.          \
     * 2: The old size remains, even if content beyond it was persisted. */                      \
    C(CRASH_SIZE, "disk-crash-size")                                                             \
    /* 1: The READ returns about half of the available bytes. */                                 \
    C(SHORT_READ, "disk-short-read")                                                             \
    /* 1: The operation fails with NO_SPACE and changes nothing. This applies to the CREATE of a \
     * new file, and to an ALLOCATE or WRITE that needs unallocated space. */                    \
    C(NO_SPACE, "disk-no-space")                                                                 \
    /* 1: The WRITE is reported as successful and is readable while it stays in the page cache.  \
     * The sectors on disk keep their old content, even after a successful sync. */              \
    C(LOST_WRITE, "disk-lost-write")                                                             \
    /* n: The WRITE reaches the disk n sectors later in the same file, within the file's size.   \
     * The intended sectors keep their old content, as in a lost write. */                       \
    C(MISDIRECTED_WRITE, "disk-misdirected-write")                                               \
    /* n: The READ returns the bytes from n sectors later in the same file. The page cache keeps \
     * the wrong bytes. */                                                                       \
    C(MISDIRECTED_READ, "disk-misdirected-read")

enum octo_disk_chance_kind {
    OCTO_CHANCE_NONE = 0,
#define OCTO_CHANCE_ENUM(name, text) OCTO_CHANCE_##name,
    OCTO_DISK_CHANCES(OCTO_CHANCE_ENUM)
#undef OCTO_CHANCE_ENUM
        OCTO_CHANCE_COUNT,
};

/* The disk asks a question only where the fault could occur, and asks each kind at most once per
 * operation. An operation on a missing file asks only LATENCY. Otherwise the order is:
 * - The error question for the kind of operation comes first. If its answer is not 0, only LATENCY
 *   follows.
 * - NO_SPACE is asked if the operation needs space that was neither allocated nor written.
 * - A nonempty WRITE then asks LOST_WRITE and, if the answer is 0, MISDIRECTED_WRITE.
 * - A nonempty READ asks SHORT_READ (if it has more than one byte) and MISDIRECTED_READ.
 * - LATENCY comes last.
 *
 * A lost or misdirected write affects the last content that was written before the sector reaches
 * the disk. If another write overwrites the sector first, the fault has no effect. A power loss
 * before the sync leaves the previous content in place, as it would on a correct disk. The disk
 * tracks at most 250 corrupted sectors and does not inject a fault that would need more. A
 * misdirected read occurs only if the other sectors begin within the file, and it returns zeros
 * beyond the end of the file.
 */

/* This identifies one question. The same question is never asked twice in an incarnation. */
struct octo_disk_question {
    enum octo_disk_chance_kind kind;
    struct octo_file file;
    uint8_t op; /* enum octo_disk_kind, or 0 for the CRASH_* questions */
    /* This numbers the operations with the same (file, op) since the node started. For CRASH_SECTOR
     * it is the sector number, and for CRASH_SIZE it is 0. For CRASH_ENTRY it numbers the unsynced
     * changes of the directory entry from 0, oldest first. A rename counts as a change of its
     * target. */
    uint64_t occurrence;
    /* This identifies a file of sim/files.h, in place of `file`. The simulated disk leaves it 0. */
    uint64_t path;
};

/* These are the callbacks from a disk to its host. The struct is passed with each call and is never
 * stored. */
struct octo_disk_host {
    void *context;
    uint64_t (*ask)(void *context, const struct octo_disk_question *question);
    /* durable reports that [offset, offset + length) of the file has new durable content. It is
     * called after the image has changed. The range consists of one or more whole sectors, and
     * covers the whole file when its durable directory entry appears or disappears. Unsynced
     * content may become durable at any time, so octo_simdisk_submit may also call it. The callback
     * may inspect the durable image and nothing else. It may be NULL. */
    void (*durable)(void *context, struct octo_file file, uint64_t offset, uint64_t length);
};

/* ---- Silent corruption ("lies") ----
 *
 * Lost writes, misdirected writes and octo_simdisk_damage cause silent corruption, which the names
 * in this interface call a lie: a sector holds something other than what was written to it. The
 * disk keeps the correct content beside the corrupted one. octo_simdisk_durable_sector returns the
 * correct content, so an oracle can distinguish what a node failed to write from what the disk
 * corrupted.
 *
 * Corruption becomes visible when the page cache stops hiding it. Damage is visible immediately,
 * because the cached copy of a clean sector is dropped. Lost and misdirected writes become visible
 * after a power loss, or to a READ with the flag `again`, which bypasses clean pages in the cache.
 * The wrong bytes of a misdirected read stay in the page cache until the same events. Rewriting and
 * syncing a sector repairs it.
 */

enum octo_disk_damage {
    OCTO_DAMAGE_FLIP = 1,    /* One bit of each sector is flipped. */
    OCTO_DAMAGE_GARBAGE = 2, /* The whole sector is replaced with garbage. */
    OCTO_DAMAGE_ZERO = 3,
    /* The sector reverts to its content before the last durable write, or to zeros if the disk has
     * not kept that content. */
    OCTO_DAMAGE_OLD = 4,
    /* A READ stops short of the sector. A READ that starts at the sector always fails with EIO. */
    OCTO_DAMAGE_UNREADABLE = 5,
};

/* These counters record the injected faults by kind, and the work done. */
struct octo_simdisk_stats {
    uint64_t faults[OCTO_CHANCE_COUNT]; /* nonzero answers, except for LATENCY */
    /* These four counters record what power losses did to unsynced sectors. */
    uint64_t sectors_lost, sectors_kept, sectors_torn;
    uint64_t sectors_garbage;
    uint64_t sizes_wrong;  /* nonzero answers to CRASH_SIZE */
    uint64_t entries_lost; /* directory changes that were lost */
    /* These count the sectors that were corrupted, and those of them that were rewritten. */
    uint64_t lies_told, lies_ended;
    uint64_t reads, writes, syncs, bytes_written, bytes_read;
    uint64_t lies_changed; /* corrupted sectors that were corrupted again */
};

/* octo_simdisk_create creates a disk without files. It allocates from `arena`, which must outlive
 * the disk. At most `pending_max` operations may be in flight. The function returns NULL if the
 * arena is full. */
struct octo_simdisk *octo_simdisk_create(struct octo_arena *arena,
                                         uint32_t pending_max) OCTO_MUST_USE;

/* octo_simdisk_submit starts the operation and returns its latency in nanoseconds. *slot identifies
 * the operation for octo_simdisk_complete. The data of a WRITE is copied, so op->data may change
 * after the call. The function returns 0 if the disk has no free slot or no memory for the data,
 * which indicates a configuration error. */
octo_time_ns octo_simdisk_submit(struct octo_simdisk *disk, const struct octo_disk_op *op,
                                 const struct octo_disk_host *host, uint32_t *slot) OCTO_MUST_USE;

/* This callback is a fast path with which a host answers all questions of a fault-free operation at
 * once. `latency` is the LATENCY question. `kinds` has the bit 1 << kind set for each other
 * question that the operation may ask, except NO_SPACE. If all of those answers are 0, the callback
 * returns the latency, and the disk does not ask them. Otherwise it returns 0 without side effects,
 * and the disk asks the questions one by one. */
typedef uint64_t octo_disk_usual(void *context, const struct octo_disk_question *latency,
                                 uint32_t kinds);

/* octo_simdisk_submit_usual works like octo_simdisk_submit, but first calls `usual` with the host's
 * context. `usual` may be NULL. */
octo_time_ns octo_simdisk_submit_usual(struct octo_simdisk *disk, const struct octo_disk_op *op,
                                       const struct octo_disk_host *host, octo_disk_usual *usual,
                                       uint32_t *slot) OCTO_MUST_USE;

/* octo_simdisk_complete completes the operation in `slot` and sets event->kind and event->disk. It
 * does not change event->now. The data of a READ is placed in the caller's `scratch` buffer, and
 * scratch_bytes must be at least the length of the operation. */
void octo_simdisk_complete(struct octo_simdisk *disk, uint32_t slot,
                           const struct octo_disk_host *host, uint8_t *scratch,
                           uint32_t scratch_bytes, struct octo_event *event);

/* octo_simdisk_into returns the `into` buffer of the READ in `slot`. Passing it as `scratch` saves
 * the node a copy. The result is NULL if the READ has no such buffer or the operation is not a
 * READ. */
uint8_t *octo_simdisk_into(const struct octo_simdisk *disk, uint32_t slot);

/* octo_simdisk_kill simulates a process crash while the host keeps running. Operations in flight
 * never complete, but writes among them have reached the page cache. The page cache is kept. */
void octo_simdisk_kill(struct octo_simdisk *disk);

/* octo_simdisk_power_loss drops the operations in flight and asks the host for the outcome of every
 * unsynced sector and directory change. Afterwards the page cache equals the durable image. */
void octo_simdisk_power_loss(struct octo_simdisk *disk, const struct octo_disk_host *host);

/* octo_simdisk_damage corrupts the sectors that overlap [offset, offset + length) of the file.
 * `bits` supplies the randomness for the damage. Sectors that are dirty, were never written or lie
 * beyond the end of the file are skipped. The function returns the number of damaged sectors. */
uint32_t octo_simdisk_damage(struct octo_simdisk *disk, struct octo_file file, uint64_t offset,
                             uint64_t length, enum octo_disk_damage damage, uint64_t bits);

/* octo_simdisk_lies returns the number of sectors in [offset, offset + length) of the file that are
 * corrupted, or will be once the written data reaches the disk. */
uint32_t octo_simdisk_lies(const struct octo_simdisk *disk, struct octo_file file, uint64_t offset,
                           uint64_t length);

/* octo_simdisk_rotten iterates over the sectors whose corruption is visible to reads. Set *at to 0
 * before the first call. The function fills *rot, or returns false if no sector is left. */
struct octo_simdisk_rot {
    struct octo_file file;
    uint64_t sector; /* The sectors of a file have 512 bytes and are numbered from 0. */
    /* Reads return these bytes. The pointer is NULL if they return nothing, and is valid until the
     * disk changes. */
    const uint8_t *bytes;
    /* The page cache hid the corruption until a READ with the flag `again` since the last kill or
     * power loss. Earlier reads of the running process may have returned the correct bytes. */
    bool revealed;
};
bool octo_simdisk_rotten(const struct octo_simdisk *disk, uint32_t *at,
                         struct octo_simdisk_rot *rot);

/* octo_simdisk_heal restores the correct content of every corrupted sector. */
void octo_simdisk_heal(struct octo_simdisk *disk);

/* octo_simdisk_wipe durably removes every file, as if the disk had been replaced. No operation may
 * be in flight. */
void octo_simdisk_wipe(struct octo_simdisk *disk, const struct octo_disk_host *host);

/* octo_simdisk_remove durably removes one file, if it exists. Call it after a power loss, before
 * any further operation. */
void octo_simdisk_remove(struct octo_simdisk *disk, struct octo_file file,
                         const struct octo_disk_host *host);

/* octo_simdisk_files lists the files of `kind` that have a durable directory entry. It writes at
 * most `count` file numbers, in ascending order, and returns the total number of such files. */
uint32_t octo_simdisk_files(const struct octo_simdisk *disk, uint8_t kind, uint32_t *numbers,
                            uint32_t count);

/* octo_simdisk_listed returns how many files of `kind` a LIST would show, durable or not. */
uint32_t octo_simdisk_listed(const struct octo_simdisk *disk, uint8_t kind);

/* octo_simdisk_durable_sector returns the 512 durable bytes of a sector, without silent corruption.
 * It returns NULL if the sector is a hole, which reads as zeros, or if the file does not durably
 * exist. */
const uint8_t *octo_simdisk_durable_sector(const struct octo_simdisk *disk, struct octo_file file,
                                           uint64_t sector);

/* octo_simdisk_durable_sectors stores the result of octo_simdisk_durable_sector for `count`
 * sectors, starting at `first`, in bytes[0 .. count - 1]. The disk owns the sectors, and the
 * pointers are valid until it changes. */
void octo_simdisk_durable_sectors(const struct octo_simdisk *disk, struct octo_file file,
                                  uint64_t first, uint32_t count, const uint8_t **bytes);

/* octo_simdisk_durable_next returns the first sector at or after `sector` that exists in the
 * durable image, or UINT64_MAX if there is none. */
uint64_t octo_simdisk_durable_next(const struct octo_simdisk *disk, struct octo_file file,
                                   uint64_t sector);

/* octo_simdisk_durable_size sets *size to the size of the file in the durable image, in bytes. It
 * returns false if the file or its directory entry is not durable. */
bool octo_simdisk_durable_size(const struct octo_simdisk *disk, struct octo_file file,
                               uint64_t *size);

/* octo_simdisk_stats returns the disk's counters, which start at its creation. */
const struct octo_simdisk_stats *octo_simdisk_stats(const struct octo_simdisk *disk);

/* octo_simdisk_used returns the bytes that the files with a name have written or allocated. */
uint64_t octo_simdisk_used(const struct octo_simdisk *disk);

/* octo_simdisk_check asserts the internal invariants: every sector has one owner or is free. */
void octo_simdisk_check(const struct octo_simdisk *disk);

/* These functions return the name of a question, an operation or a kind of file, as a static
 * string. */
const char *octo_disk_chance_text(enum octo_disk_chance_kind kind);
const char *octo_disk_kind_text(enum octo_disk_kind kind);
const char *octo_file_kind_text(enum octo_file_kind kind);

/* ---- The POSIX disk ----
 *
 * The POSIX disk implements the same contract on a real directory, which only one process may use
 * at a time. A small thread pool executes the operations, so operations on different files run in
 * parallel. The threads access nothing but the disk. All calls must come from the one thread that
 * owns the disk. The POSIX disk requires Linux and the library `posixdisk`.
 */
struct octo_posixdisk;

/* A test can replace these system calls. Each returns the result of the call (a byte count or 0),
 * or -errno. The disk's threads call them concurrently. */
struct octo_posix_calls {
    int64_t (*read_at)(int file, uint8_t *bytes, uint64_t size, uint64_t offset);
    int64_t (*write_at)(int file, const uint8_t *bytes, uint64_t size, uint64_t offset);
    int (*sync_data)(int file);           /* fdatasync */
    int (*sync_directory)(int directory); /* fsync */
    /* fallocate, which extends the file */
    int (*allocate)(int file, uint64_t offset, uint64_t size);
};

/* octo_posix_calls contains the real system calls. */
extern const struct octo_posix_calls octo_posix_calls;

/* With the option `direct`, a WRITE bypasses the page cache if its data address, offset and length
 * are multiples of this value. Other writes use the page cache. */
#define OCTO_POSIXDISK_ALIGNMENT 4096u

struct octo_posixdisk_options {
    bool create;      /* Create the directory if it is missing. Its parent must exist. */
    bool direct;      /* Aligned WRITEs use O_DIRECT where the system supports it. */
    uint32_t threads; /* size of the thread pool; 0 selects 8 */
    /* This limits the operations that are submitted and not yet returned. 0 selects 256. */
    uint32_t pending_max;
    /* NULL selects the real system calls. The struct must outlive the disk. */
    const struct octo_posix_calls *calls;
    /* If this is set, the thread that executes a WRITE to the log or the vote also syncs it, and
     * the WRITE completes when it is durable. The SYNC that the node submits next has nothing to
     * do. Its completion is available immediately and does not make the descriptor readable. */
    bool log_synced;
};

/* octo_posixdisk_open locks the directory for this process and starts the threads. The only file
 * that it creates is `lock`. Release the disk with octo_posixdisk_close. On an error, *disk is
 * NULL, and `why` receives a message that names the directory and has at most why_bytes bytes,
 * including the terminator. The errors are:
 * - OCTO_ERR_NOT_FOUND: the directory does not exist.
 * - OCTO_ERR_LOCKED: another process has locked the directory.
 * - OCTO_ERR_IO: the path is not a directory, permission is denied, or another system error
 *   occurred.
 * - OCTO_ERR_FULL: memory or threads are exhausted. */
enum octo_err octo_posixdisk_open(const char *directory,
                                  const struct octo_posixdisk_options *options,
                                  struct octo_posixdisk **disk, char *why,
                                  size_t why_bytes) OCTO_MUST_USE;

/* This describes the file system of the directory, so that a host can log it at startup. On file
 * systems that allow it (btrfs), opening the disk disables copy-on-write for new files in the
 * directory. */
struct octo_posixdisk_place {
    const char *system; /* a name such as "ext4" or "btrfs", or "unknown" */
    /* This explains which guarantees the file system lacks and what to do about it. It is "" if
     * there is no problem. */
    const char *advice;
};

/* octo_posixdisk_place describes the file system of the disk. The strings are static. */
struct octo_posixdisk_place octo_posixdisk_place(const struct octo_posixdisk *disk);

/* octo_posixdisk_submit starts the operation. The data of a WRITE is not copied and must stay
 * unchanged until the completion has been returned. The function returns OCTO_ERR_FULL and starts
 * nothing if pending_max operations are in flight, or if there is no memory for the data of a READ
 * or LIST. */
enum octo_err octo_posixdisk_submit(struct octo_posixdisk *disk,
                                    const struct octo_disk_op *op) OCTO_MUST_USE;

/* octo_posixdisk_wait returns the next completion in event->kind and event->disk. It does not
 * change event->now. It waits for at most timeout_ns: 0 polls, and OCTO_NEVER waits indefinitely.
 * It returns false on a timeout, or if no operation is in flight.
 *
 * The disk owns the data of a READ, which is valid until the next call of octo_posixdisk_wait or
 * octo_posixdisk_close. A WRITE that runs out of space fails with NO_SPACE, even if it has written
 * a part. After another error, it completes as a successful short write, or has the error as its
 * result if no byte is written.
 */
bool octo_posixdisk_wait(struct octo_posixdisk *disk, octo_time_ns timeout_ns,
                         struct octo_event *event) OCTO_MUST_USE;

/* octo_posixdisk_descriptor returns a file descriptor for an event loop. It is readable while a
 * completion is available. Only the disk may read or close it. With `log_synced`, it becomes
 * readable when the writes to both log copies have completed. */
int octo_posixdisk_descriptor(const struct octo_posixdisk *disk);

/* octo_posixdisk_close waits for the operations that have started, and drops the other operations
 * and all completions. It then unlocks the directory and frees the disk. `disk` may be NULL. */
void octo_posixdisk_close(struct octo_posixdisk *disk);

OCTO_C_END

#endif
