/* This is the model of a file system behind sim/files.h. It is private to sim/, and knows nothing
 * of worlds, time or faults.
 *
 * Every file and every name has two states: the cached one, which calls see, and the durable one.
 * A list holds the changes that lie between the two, oldest first. A sync applies some of them to
 * the durable state. A power loss asks for the outcome of each, applies those that survive, and
 * resets the cached state. A profile says which earlier changes a surviving change depends on, and
 * how a write can be damaged.
 *
 * All state is in an arena, and none of it is a function pointer, so a world can be copied. A sync
 * and a power loss allocate nothing.
 */
#ifndef OCTO_SIM_FILES_FS_H
#define OCTO_SIM_FILES_FS_H

#include "sim/files.h"

/* ---- Memory (pool.c) ------------------------------------------------------------------------- */

#define FS_POOL_CLASSES 32u

/* A pool takes blocks whose sizes are powers of two from an arena, and reuses them. */
struct fs_pool {
    struct octo_arena *arena;
    size_t left; /* It may take this many more bytes. */
    void *free_blocks[FS_POOL_CLASSES];
};

/* simfs_pool_size returns the size of the block that holds `size` bytes. simfs_pool_get returns
 * NULL if memory is exhausted. simfs_pool_put accepts NULL. */
size_t simfs_pool_size(size_t size);
void *simfs_pool_get(struct fs_pool *pool, size_t size) OCTO_MUST_USE;
void simfs_pool_put(struct fs_pool *pool, void *block, size_t size);

/* ---- State ----------------------------------------------------------------------------------- */

/* Beyond either limit, the oldest changes become durable, as they do by a kernel's writeback. */
#define FS_CHANGES_MAX     1024u
#define FS_DIRTY_BYTES_MAX (8u << 20)

struct fs_content {
    uint8_t *bytes;
    uint64_t size;
};

struct fs_inode {
    struct fs_inode *next;
    struct fs_content cached, durable;
    size_t capacity; /* This applies to both contents. */
    bool directory;
    bool modified;  /* The content has changed since the last power loss. */
    bool reachable; /* This is valid only in simfs_collect. */
    /* In the pass with this number, all earlier changes of the file or directory are required. */
    uint64_t flush_pass;
    /* In the pass with this number, a surviving change relies on the file up to needed_size. */
    uint64_t needed_pass, needed_size;
    char path[OCTO_FS_PATH_BYTES]; /* This is its latest name, for the trace. */
};

/* An entry is a name in a directory. It refers to NULL while the name is unused. */
struct fs_entry {
    struct fs_entry *next; /* All entries are in one list, sorted by name. */
    struct fs_inode *directory, *cached, *durable;
    uint64_t needed_pass; /* In this pass, all earlier changes of the entry are required. */
    uint32_t changes;     /* This many unsynced changes refer to the entry. */
    uint32_t name_at;     /* The name is the end of the path, from here on. */
    char path[OCTO_FS_PATH_BYTES];
};

/* These are in the order of the words of `how=` in a plan, after FS_LOST. */
enum fs_outcome {
    FS_LOST = 0,
    FS_WHOLE,
    FS_TORN,    /* A part of the write survives. */
    FS_ZEROS,   /* The file grows, but the data is missing. */
    FS_GARBAGE, /* Some of the bytes are neither old nor new. */
};

struct fs_change {
    struct fs_change *older, *newer;
    uint64_t sequence;
    enum octo_fs_op op; /* OCTO_FS_OPEN is the creation of a file. */
    struct fs_inode *inode;
    struct fs_entry *from, *to; /* A change of names has one or both. */
    bool replaces;              /* The rename took the name of another file. */
    uint64_t offset, size;      /* A write has these, and its data follows the struct. */
    uint64_t old_size, new_size;
    enum fs_outcome outcome;
    uint64_t bits; /* These place the damage. */
};

struct fs {
    struct fs_pool *pool;
    enum octo_fs_profile profile;
    struct fs_inode root, *inodes;
    struct fs_entry *entries;
    struct fs_change *oldest, *newest;
    uint32_t change_count;
    uint64_t dirty_bytes;
    uint64_t sequence; /* The next change gets this number. */
    uint64_t pass;
    bool garbage; /* Something may have become unreachable. */
    struct fs_inode *open[OCTO_FS_OPEN_MAX];
};

static inline const char *simfs_change_path(const struct fs_change *change)
{
    if (change->from != NULL)
        return change->from->path;
    return change->to != NULL ? change->to->path : change->inode->path;
}

/* ---- Calls (calls.c) ------------------------------------------------------------------------- */

/* simfs_init creates an empty file system, which must not move. */
void simfs_init(struct fs *fs, struct fs_pool *pool, enum octo_fs_profile profile);

/* simfs_execute performs a request and returns its result. A sync covers the changes whose sequence
 * is below `horizon`. The result -ENOMEM means that the pool is exhausted. */
int64_t simfs_execute(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon);

/* simfs_file returns the file of a descriptor, or NULL. */
struct fs_inode *simfs_file(const struct fs *fs, int fd);

/* simfs_kill closes all descriptors. Unsynced changes stay unsynced. */
void simfs_kill(struct fs *fs);

/* simfs_collect frees the files and entries that nothing can reach any more. */
void simfs_collect(struct fs *fs);

/* ---- Durability (durability.c) --------------------------------------------------------------- */

/* simfs_resize sets the size of a content that has the capacity. New bytes are zero. */
void simfs_resize(struct fs_content *content, uint64_t size);

/* simfs_append adds a change to the list, which then owns it. */
void simfs_append(struct fs *fs, struct fs_change *change);

/* simfs_sync makes the changes of a file or directory durable, with all that they depend on. */
void simfs_sync(struct fs *fs, struct fs_inode *inode, uint64_t horizon);

/* simfs_forget_writes is a sync that fails as on Linux: no later sync makes the unsynced writes
 * durable. They stay readable, unless their pages are evicted from the cache. */
void simfs_forget_writes(struct fs *fs, struct fs_inode *inode, bool evict);

struct fs_judge {
    void *context;
    /* ask sets change->outcome and change->bits. It is called for each change, newest first.
     * `outcomes` has bit n set if the profile allows outcome n for this change; any other one
     * counts as FS_WHOLE. So does the outcome of a change that a surviving change depends on. */
    void (*ask)(void *context, struct fs_change *change, uint32_t outcomes);
    /* report is called for each change, oldest first, with its final outcome. */
    void (*report)(void *context, const struct fs_change *change);
};
void simfs_power_loss(struct fs *fs, const struct fs_judge *judge);

#endif
