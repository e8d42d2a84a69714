/* What the calls on files ask of the disk under them. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_DISK_CALLS_H
#define OCTO_SIM_PROGRAMS_LINUX_DISK_CALLS_H

#include "sim/programs/linux/files/files.h"

/* ---- disk.c ---- */

/* disk_create puts an empty disk under the working directory of a node, if the run has disks. */
void disk_create(struct computer *computer);
/* disk_share lets a node use the disk under `base` until it loses power. The first node makes it.
 */
void disk_share(struct computer *computer, struct inode *base);
struct fs *disk_fs(struct disk *disk);
/* disk_exhausted makes the run undecided for lack of memory, and returns -EIO. */
int disk_exhausted(const struct disk *disk);
bool disk_is_full(const struct computer *computer);
/* disk_name is the part of name_change for an inode on a disk. It fills in the paths. */
int disk_name(struct inode *inode, enum octo_fs_op op, const struct fs_name *from,
              const struct fs_name *to);

/* The following also take files that are on no disk, for which nothing fails. */

/* disk_change precedes a change of the contents, which must not be made if it returns a negative
 * errno. It returns how much of a write is to be made. */
int64_t disk_change(struct inode *inode, struct octo_fs_request request);
/* disk_store turns the stores through shared maps into unsynced writes. */
void disk_store(struct inode *inode);
/* disk_advance writes back what is old enough, before a thread runs. */
void disk_advance(struct computer *computer);
/* disk_evict drops the pages that a sync has failed to write from the cache of an open file. */
void disk_evict(struct inode *inode);
/* disk_readable returns how many of `size` bytes at `at` precede the first unreadable sector. */
uint64_t disk_readable(const struct inode *inode, uint64_t at, uint64_t size);
/* disk_page_needs_space says whether a store to this page of an open file fails on a full disk. */
bool disk_page_needs_space(struct inode *inode, uint64_t offset);
/* disk_open follows the opening of a file. disk_error_take returns -EIO once after each failed sync
 * since then, and otherwise 0. */
void disk_open(struct file *file);
int disk_error_take(struct file *file);
/* disk_close precedes the release of a regular file; see simfs_release. */
void disk_close(const struct file *file);

struct sync {
    struct inode *inode;   /* NULL: the whole disk */
    struct file *file;     /* It is told of each failed sync once. May be NULL. */
    bool data;             /* as fdatasync */
    uint64_t offset, size; /* A size of 0 is the whole file. */
};

/* A sync takes disk_latency, and covers the changes that were made before it began. */
uint64_t disk_latency(const struct thread *thread);
int disk_sync_begin(struct computer *computer, const struct sync *sync, uint64_t *horizon);
int disk_sync_end(struct computer *computer, const struct sync *sync, uint64_t horizon);

/* sync_wait is the part of a call that makes these syncs and waits for them. Each attempt of the
 * call passes the same ones. It uses thread->progress. */
int64_t sync_wait(struct thread *thread, const struct sync *syncs, size_t count);

/* sync_at_once makes a sync now, and lets the thread wait for the disk after its call. */
int sync_at_once(struct thread *thread, const struct sync *sync);

/* disk_acknowledge follows a write to any file, which may tell others that work is done. */
void disk_acknowledge(const struct file *file);

/* ---- files/aio.c ---- */

/* aio_promise follows a transfer that has printed `size` bytes with the end of a line. */
void aio_promise(const struct transfer *transfer, size_t size);

/* ---- disk_faults.c ---- */

/* These precede the use of any inode, and return 0 or the negative errno of an injected error. */
int disk_read_error(const struct inode *inode);
int disk_open_error(const struct inode *inode);
int disk_map_error(const struct inode *inode);

/* disk_faults_end gives a computer sound disks for its next command. */
void disk_faults_end(struct computer *computer);

#endif
