/* Internal interface between the files of the POSIX disk.
 *
 * The owner's thread submits operations and takes completions, and the disk's threads execute the
 * operations. There are two locks, which are never held together: `queue_lock` protects the lists
 * of operations, and `files_lock` the file names, in memory and in the directory. No data is read,
 * written or synced under either. */
#ifndef OCTO_VFS_POSIXDISK_H
#define OCTO_VFS_POSIXDISK_H

#include "vfs/watch/watch.h"

#include <pthread.h>
#include <stdatomic.h>

/* Files kept open beyond those in use or with unsynced content. */
#define POSIXDISK_OPEN_MAX 128u

/* Size of the buffer for writing zeros; a multiple of OCTO_POSIXDISK_ALIGNMENT. */
#define POSIXDISK_ZEROS_BYTES (256u * 1024u)

/* The number of READ buffers that are kept for reuse, and their minimum size. */
#define POSIXDISK_BUFFERS      2u
#define POSIXDISK_BUFFER_LEAST 65536u

/* Maximum size of a file's name, including the terminator. */
#define POSIXDISK_NAME_BYTES 32u

#define POSIXDISK_LOCK_NAME "lock"

struct posixdisk_inode {
    uint64_t device, number;
};

struct posixdisk_watch {
    char *path, *lock_path;
    int origin; /* Relative paths start at this directory. It is -1 for absolute ones. */
    struct posixdisk_inode directory, lock;
    bool requested;     /* queue_lock protects this. */
    atomic_bool failed; /* Once this is set, `found` does not change. */
    struct octo_displacement found;
};

/* An open file. It follows a rename, and stays valid for the operations that use it after its name
 * is gone. */
struct posixdisk_file {
    struct posixdisk_file *next; /* next less recently used file */
    struct octo_file name;       /* of kind OCTO_FILE_NONE once it has lost its name */
    struct posixdisk_inode inode;
    int descriptor;
    int direct;       /* descriptor with O_DIRECT; -1: not yet needed, or unavailable */
    uint32_t users;   /* operations that use it */
    uint64_t changes; /* finished WRITEs and ALLOCATEs */
    uint64_t synced;  /* how many of them a successful SYNC has covered */
};

struct posixdisk_buffer {
    uint8_t *bytes;
    uint32_t size;
};

/* Each write that is also synced uses its own open file description. Linux reports a failed
 * write-back once per description. If two concurrent syncs shared one, either could consume the
 * other's error, and the failure may affect the bytes of both. Some descriptions stay open for
 * reuse. */
#define POSIXDISK_WRITERS_MAX 16u

struct posixdisk_writer {
    struct posixdisk_file *file;
    int descriptor;
};

/* An operation between submit and the return of its completion. */
struct posixdisk_pending {
    struct posixdisk_pending *next; /* in whichever list it is */
    struct posixdisk_pending
        *other_copy; /* the same batch's write to the other log copy, if not done yet */
    struct octo_disk_op op;
    enum octo_err result;
    uint32_t length;
    struct posixdisk_buffer answer; /* READ, LIST: at least op.length bytes */
};

struct posixdisk_list {
    struct posixdisk_pending *first, *last;
};

struct octo_posixdisk {
    const struct octo_posix_calls *calls;
    struct octo_posixdisk_place place;
    int directory;
    int lock;
    bool locked;
    struct posixdisk_watch watch;
    int event;          /* eventfd: not 0 while `done` has completions for the owner */
    bool direct_writes; /* from the options, like log_synced */
    bool log_synced;
    atomic_bool direct_works; /* true until the system rejects O_DIRECT */
    uint8_t *zeros;           /* aligned, POSIXDISK_ZEROS_BYTES */
    /* bytes, with log_synced; writing zeros yields to these writes */
    atomic_uint_fast64_t log_written;
    atomic_uint log_write_mean; /* likewise: a moving average of the bytes in one write */

    pthread_mutex_t files_lock;
    struct posixdisk_file *files; /* most recently used first */
    uint32_t open_count;
    struct posixdisk_writer writers[POSIXDISK_WRITERS_MAX]; /* idle, most recently used last */
    uint32_t writer_count;

    pthread_mutex_t queue_lock;
    pthread_cond_t submitted;
    struct posixdisk_list free, todo, done;
    uint32_t in_flight;             /* submitted and not yet returned */
    struct posixdisk_pending *last; /* latest synced WRITE, if not done yet */
    bool raised;                    /* `event` is not 0 */
    bool closing;

    struct posixdisk_pending *pending; /* array of all operations */
    struct posixdisk_buffer returned;  /* buffer of the last completion */
    struct posixdisk_buffer kept[POSIXDISK_BUFFERS];
    pthread_t *threads;
    uint32_t thread_count;
};

/* posixdisk_directory_open opens and locks the directory, and sets disk->directory and disk->lock.
 * It reports errors as octo_posixdisk_open does. */
enum octo_err posixdisk_directory_open(struct octo_posixdisk *disk, const char *path, bool create,
                                       char *why, size_t why_bytes);

/* posixdisk_unlock releases the directory's lock, if it was taken. */
void posixdisk_unlock(struct octo_posixdisk *disk);

/* posixdisk_watch_begin follows posixdisk_directory_open, and returns false if memory or
 * descriptors are exhausted. posixdisk_watch_end releases them in either case. */
bool posixdisk_watch_begin(struct octo_posixdisk *disk, const char *path);
void posixdisk_watch_end(struct octo_posixdisk *disk);
bool posixdisk_inode_of(int descriptor, struct posixdisk_inode *inode);

/* posixdisk_in_place checks the lock and a file that is in use, and returns false if any check has
 * ever failed. posixdisk_watch_all checks the lock and all open files. */
bool posixdisk_in_place(struct octo_posixdisk *disk, const struct posixdisk_file *file);
void posixdisk_watch_all(struct octo_posixdisk *disk);

/* posixdisk_name writes a file's name in the directory. */
void posixdisk_name(struct octo_file file, char name[POSIXDISK_NAME_BYTES]);

/* posixdisk_name_parse returns true if `name` belongs to a file of `kind`, and sets *number. */
bool posixdisk_name_parse(const char *name, uint8_t kind, uint32_t *number);

/* posixdisk_error maps an errno to the result of an operation. */
enum octo_err posixdisk_error(int error);

/* posixdisk_file_use finds or opens the file, and keeps it open until posixdisk_file_release. The
 * errors are NOT_FOUND, IO and, only with `make`, NO_SPACE. */
enum octo_err posixdisk_file_use(struct octo_posixdisk *disk, struct octo_file name, bool make,
                                 struct posixdisk_file **file);

/* posixdisk_file_release ends that use. `changed` means that the content may have changed. */
void posixdisk_file_release(struct octo_posixdisk *disk, struct posixdisk_file *file, bool changed);

/* posixdisk_file_direct returns a descriptor with O_DIRECT, or -1 if that is unavailable. */
int posixdisk_file_direct(struct octo_posixdisk *disk, struct posixdisk_file *file);

/* posixdisk_writer_take returns a descriptor for one write and its sync, or -errno. */
int posixdisk_writer_take(struct octo_posixdisk *disk, struct posixdisk_file *file);

/* posixdisk_writer_give takes that descriptor back. If `good` is false, the content may have
 * changed and is not durable. The file's idle writers are then closed, so that they do not report
 * the same error again. */
void posixdisk_writer_give(struct octo_posixdisk *disk, struct posixdisk_file *file, int descriptor,
                           bool good);

/* posixdisk_durable returns true if the file has no unsynced changes. It returns false if it cannot
 * tell without waiting. */
bool posixdisk_durable(struct octo_posixdisk *disk, struct octo_file name);

/* Call posixdisk_file_changes before a sync. If the sync succeeds, pass the result to
 * posixdisk_file_synced. */
uint64_t posixdisk_file_changes(struct octo_posixdisk *disk, const struct posixdisk_file *file);
void posixdisk_file_synced(struct octo_posixdisk *disk, struct posixdisk_file *file,
                           uint64_t changes);

/* posixdisk_file_cut truncates the file back to `size`, unless another operation has used it since
 * posixdisk_file_changes returned `changes`. */
void posixdisk_file_cut(struct octo_posixdisk *disk, const struct posixdisk_file *file,
                        uint64_t size, uint64_t changes);

/* posixdisk_unlink and posixdisk_rename update both the directory and the list of open files. */
enum octo_err posixdisk_unlink(struct octo_posixdisk *disk, struct octo_file name);
enum octo_err posixdisk_rename(struct octo_posixdisk *disk, struct octo_file name,
                               struct octo_file target);

/* posixdisk_buffer_take returns a buffer of at least `size` bytes. Its `bytes` is NULL if there is
 * no memory. */
struct posixdisk_buffer posixdisk_buffer_take(struct octo_posixdisk *disk, uint32_t size);

/* posixdisk_buffer_give releases a buffer, whose `bytes` may be NULL. */
void posixdisk_buffer_give(struct octo_posixdisk *disk, struct posixdisk_buffer buffer);
void posixdisk_buffers_free(struct octo_posixdisk *disk);

/* posixdisk_files_close closes all files. None may be in use. */
void posixdisk_files_close(struct octo_posixdisk *disk);

/* posixdisk_log_write returns true if `op` is a WRITE that completes only once it is durable. */
static inline bool posixdisk_log_write(const struct octo_posixdisk *disk,
                                       const struct octo_disk_op *op)
{
    return disk->log_synced && op->kind == OCTO_DISK_WRITE &&
           (op->file.kind == OCTO_FILE_MAIN || op->file.kind == OCTO_FILE_RECOVERY ||
            op->file.kind == OCTO_FILE_VOTE);
}

/* posixdisk_execute does the operation and fills in result, length and the bytes. */
void posixdisk_execute(struct octo_posixdisk *disk, struct posixdisk_pending *pending);

/* posixdisk_allocate executes an ALLOCATE on an open file. */
enum octo_err posixdisk_allocate(struct octo_posixdisk *disk, struct posixdisk_file *file,
                                 const struct octo_disk_op *op);

/* posixdisk_write writes until it is done or fails, and returns the number of bytes written. *error
 * is an errno or 0. Aligned data goes to `direct`, from posixdisk_file_direct, unless that is
 * -1. */
uint64_t posixdisk_write(struct octo_posixdisk *disk, int descriptor, int direct,
                         const uint8_t *data, uint64_t length, uint64_t offset, int *error);

#endif
