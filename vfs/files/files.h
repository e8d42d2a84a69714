/* This is the model of a file system behind sim/files.h. It is not installed. It knows nothing of
 * worlds or faults; sim/files/volume.h adds those.
 *
 * Every file and every name has two states: the cached one, which calls see, and the durable one.
 * A list holds the changes that lie between the two, oldest first. A sync applies some of them to
 * the durable state. A power loss asks for the outcome of each, applies those that survive, and
 * resets the cached state. A profile says which earlier changes a surviving change depends on, and
 * how a write can be damaged.
 *
 * Names are addressed by the inode of their directory (names.c). paths.c resolves the paths of
 * sim/files.h to those. The model of Linux resolves its own, and has no other tree than this.
 *
 * All state is in an arena, and none of it is a function pointer, so a world can be copied. A sync
 * and a power loss allocate nothing.
 */
#ifndef OCTO_VFS_FILES_FILES_H
#define OCTO_VFS_FILES_FILES_H

#include "vfs/files/content.h"

/* ---- Profiles (profiles.c) ------------------------------------------------------------------- */

struct fs_rules {
    /* This many aligned bytes always have a content that they once had in the cache. With 0, a
     * write is torn at any byte, may leave garbage, and may overtake a truncation of its file. */
    uint32_t atomic_bytes;
    bool harms_neighbours; /* Garbage covers whole sectors, even beyond the written bytes. */
    bool in_order;         /* All changes persist in order. */
    /* Space is allocated and pages are written in blocks. So a size ends at a block or at the end
     * of a write, and the sizes of a file persist in order. */
    bool blocks;
    bool zeros;              /* The size of an append may persist without its data. */
    bool size_follows_data;  /* That needs later data that has survived, and no truncation. */
    bool journal;            /* Names and truncations persist in order, and before later sizes. */
    bool parents;            /* A name persists after that of its directory. */
    bool safe_file;          /* A sync of a file covers its names. */
    bool lean_datasync;      /* Of those, a datasync covers only the creation. */
    bool sized_replacement;  /* A file that replaces another by a rename has its size. */
    bool flushes_empty;      /* simfs_emptying also counts for a file that is empty already. */
    bool splits_moves;       /* A sync of the directory that a file moved to leaves its old name. */
    bool logs_new_names;     /* A deletion rarely overtakes a new name of a synced file. */
    bool copy_on_write;      /* An overwrite needs space, and checksums make rot unreadable. */
    bool size_needs_a_write; /* A size persists only when some write of its file completes. */
    uint32_t commit_seconds; /* A change of a name of this age is durable. 0: no age makes it so. */
    uint32_t write_back_seconds; /* A change of this age is durable. 0: no age makes it so. */
};

/* simfs_rules returns the rules of any profile but OCTO_FS_DEFAULT and OCTO_FS_ANY. */
struct fs_rules simfs_rules(enum octo_fs_profile profile);

/* ---- State ----------------------------------------------------------------------------------- */

/* A group is a set of unsynced changes. A change depends on the earlier members of some groups. */
struct fs_group {
    uint64_t pass;  /* The pass with this number has marked the group. */
    uint64_t since; /* No member has a lower sequence. */
    uint64_t count;
};

enum fs_kind { FS_FILE, FS_DIRECTORY, FS_SYMLINK };

struct fs_inode {
    struct fs_inode *previous, *next, *next_suspect;
    bool suspect; /* It may be garbage, and is in the list of those. */
    enum fs_kind kind;
    uint64_t number;      /* No other one has had it. */
    uint32_t links[2];    /* This many names refer to it, by enum fs_side. */
    uint32_t descriptors; /* And this many descriptors. */

    /* The host may keep a pointer to the inode here. It becomes NULL when the inode is freed. */
    struct fs_inode **holder;
    struct fs_entry *entry; /* This is its latest cached name, or NULL if that is gone. */

    struct fs_content content;         /* A file has this. */
    struct fs_entry *first, *last;     /* A directory has these, sorted by name. */
    struct fs_entry *index;            /* They also form a treap. */
    uint32_t children, subdirectories; /* These count its cached names. */
    struct fs_inode *parent;           /* A directory is in this one, in the cached state. */
    char *text;                        /* A symbolic link has this. */

    struct fs_group inside;  /* These change its content, or the names in it. */
    struct fs_group names;   /* These change its own names. */
    struct fs_group cuts;    /* These truncate, allocate or punch. */
    struct fs_group sizes;   /* These are appends, for a change that needs only their sizes. */
    struct fs_group appends; /* These are the same, for one that needs their data. */
    uint64_t lowest_cut;     /* No member of `cuts` leaves a smaller size. */
    uint64_t unsynced_bytes; /* The members of `inside` take this much memory. */
    /* In this pass, a sync covers the bytes from .. to - 1, and a truncation to `cut`. */
    struct {
        uint64_t pass, from, to, cut;
    } synced;

    uint64_t last_sync;               /* the latest pass that has synced a change of it, or 0 */
    uint64_t errors, errors_reported; /* These count failed syncs. */
    uint64_t renamed, renamed_at;     /* These are `sequence` and `made` of a durable rename. */
    uint64_t replaced, replaced_at;   /* The same, of its latest rename over another file. */
    uint64_t emptied; /* fs.sequence at its simfs_emptying since the last simfs_release, or 0 */
    char path[OCTO_FS_PATH_BYTES]; /* This is its latest name, for the trace. */
};

/* An entry is a name in a directory. It refers to NULL while the name is unused. */
struct fs_entry {
    struct fs_entry *previous, *next, *below[2];
    struct fs_inode *directory, *inodes[2];
    struct fs_group changes;
    uint64_t hash;                 /* of the name */
    char path[OCTO_FS_PATH_BYTES]; /* This is for the trace. */
    char name[];
};

/* This is a name in a directory, which need not be in use. `path` is its text for the trace, and is
 * shorter than OCTO_FS_PATH_BYTES. */
struct fs_name {
    struct fs_inode *directory;
    const char *name, *path;
};

/* These are in the order of the words of `how=` in a plan, after FS_LOST. */
enum fs_outcome {
    FS_LOST = 0,
    FS_WHOLE,
    FS_TORN,    /* A part of the write survives. */
    FS_ZEROS,   /* The file grows, but data is missing. */
    FS_GARBAGE, /* Some of the bytes are neither old nor new. */
};

/* With one of these in its `bits`, a write is torn only between such units, if it has several. A
 * checksum for each block finds any finer tear, but not that one. */
#define FS_TEAR_BLOCKS  (1ull << 32)
#define FS_TEAR_SECTORS (1ull << 33)

enum fs_cause {
    FS_BY_DEFAULT = 0,
    FS_CHOSEN,  /* The judge has picked the outcome of this very change. */
    FS_IMPLIED, /* The outcome of another change has forced it. */
};

struct fs_change {
    struct fs_change *older, *newer;
    uint64_t sequence;
    enum octo_fs_op op; /* OCTO_FS_OPEN is the creation of a file. */
    struct fs_inode *inode;

    struct fs_entry *from, *to; /* A change of names has one or both. */
    struct fs_inode *emptied;   /* The rename took the name of this directory. */
    bool replaces;              /* The rename took the name of another file. */
    bool nested;                /* It moves a directory below one whose own move is unsynced. */

    uint64_t offset, size; /* A write and a punch have these. */
    uint64_t old_size, new_size;
    uint8_t *data;
    size_t data_bytes, cost; /* `cost` is all the memory that the change has taken. */
    struct fs_range *range;  /* It reserves or releases this space. */
    bool appends;            /* The write has made its file larger. */
    bool exposed;            /* It reaches beyond a size that the file may have on the disk. */
    bool alone; /* It is exposed but no append, and brings its own size: up to its last block. */
    bool sized; /* Its new size is certain, but its data is not. */
    bool last;  /* With `size_follows_data`: after a power loss, this append gives the size. */
    bool overruled; /* A power loss has changed its outcome for `logs_new_names`. */
    bool flushed;   /* simfs_release has started to write it back, at `flushed_at`. */
    uint64_t flushed_at;

    enum fs_outcome outcome;
    enum fs_cause cause;
    uint64_t bits; /* These place the damage. */

    uint64_t made; /* This was fs.now. The other two are for the host, and are 0 at first. */
    uint64_t acknowledged_at;
    uint8_t acknowledged;
    /* Its age counts from this long before `made`; see simfs_backdate. */
    uint32_t backdated_ms;
};

struct fs_descriptor {
    struct fs_inode *inode;
    unsigned flags;
    uint64_t errors_seen;
};

/* This is a request with the files that it refers to. */
struct fs_operation {
    struct octo_fs_request request;
    struct fs_descriptor *descriptor; /* It replaces request.fd, and is NULL if that is not open. */
    /* If this is set, the request's paths only go to the trace. The operation then syncs this
     * directory, or takes the name `from` from this inode and gives it the name `to`, as in
     * simfs_name_change. */
    struct fs_inode *inode;
    const struct fs_name *from, *to;
};

struct fs {
    struct block_pool *pool;
    bool in_memory; /* It has only names, and no durable state. */
    struct fs_rules rules;
    struct fs_inode root; /* The list of all inodes begins here. */
    struct fs_inode *suspects;
    struct fs_change *oldest, *newest;
    struct fs_group all, journal;
    struct fs_group moves; /* These move a directory to another one. */
    uint64_t sequence;     /* The next change gets this number. They start at 1. */
    uint64_t pass, inodes_made;
    uint64_t now; /* the time of simfs_advance, in nanoseconds */
    /* If the changes take more memory than the limit, some become durable, as by a kernel's
     * writeback. That can hide a missing sync, so the host must report a count above 0. */
    uint64_t unsynced_bytes, unsynced_bytes_max, written_back;
    struct fs_descriptor open[OCTO_FS_OPEN_MAX];
};

static inline bool simfs_changes_name(const struct fs_change *change)
{
    return change->from != NULL || change->to != NULL;
}

/* simfs_may_be_alone says whether `alone` may be set, and simfs_own_size returns the size then. */
static inline bool simfs_may_be_alone(const struct fs_rules *rules, const struct fs_change *change)
{
    return rules->blocks && change->op == OCTO_FS_WRITE && change->exposed && !change->appends;
}

static inline uint64_t simfs_own_size(const struct fs_change *write)
{
    return octo_min_u64((write->offset + write->size + FS_BLOCK - 1) / FS_BLOCK * FS_BLOCK,
                        write->new_size);
}

static inline const char *simfs_change_path(const struct fs_change *change)
{
    if (change->from != NULL)
        return change->from->path;
    return change->to != NULL ? change->to->path : change->inode->path;
}

/* ---- Calls (calls.c) ------------------------------------------------------------------------- */

/* simfs_init creates an empty file system, which must not move. Its unsynced changes may take a
 * quarter of what is left in the pool. */
void simfs_init(struct fs *fs, struct block_pool *pool, enum octo_fs_profile profile);

/* simfs_apply performs an operation and returns its result, and simfs_execute does so for a
 * request. A sync covers the changes whose sequence is below `horizon`. The result -ENOMEM means
 * that the pool is exhausted.
 *
 * A sync with FS_SYNC_RANGE in its flags covers only `size` bytes at `offset`. A write does not
 * sync itself, so that the host can cut the power in between: simfs_sync_after returns whether a
 * write that has returned `done` needs a sync, and sets *sync to that. */
#define FS_SYNC_RANGE (1u << 31)
struct fs_operation simfs_operation(struct fs *fs, const struct octo_fs_request *request);
int64_t simfs_apply(struct fs *fs, const struct fs_operation *operation, uint64_t horizon);
int64_t simfs_execute(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon);
bool simfs_sync_after(const struct fs *fs, const struct octo_fs_request *write, int64_t done,
                      struct octo_fs_request *sync);

/* simfs_has_descriptor says whether an operation names its file by `fd`, and not by `path`.
 * simfs_file returns the file of a descriptor, or NULL. simfs_offset returns where an operation
 * reads or writes, which for a write in append mode is not its `offset`. */
bool simfs_has_descriptor(enum octo_fs_op op);
struct fs_inode *simfs_file(const struct fs *fs, int fd);
uint64_t simfs_offset(const struct fs_operation *operation);

/* simfs_needs_space says whether an operation takes space on the disk. It sets *fits to the number
 * of bytes that a write could write without any. */
bool simfs_needs_space(struct fs *fs, const struct fs_operation *operation, uint64_t *fits);

/* simfs_error_take returns -EIO once for each descriptor after a failed sync, and otherwise 0. A
 * descriptor that is opened later gets the error only if no other one has. */
int simfs_error_take(struct fs_descriptor *descriptor);

/* simfs_emptying precedes the truncation of an existing file to 0. simfs_release tells that an open
 * file is closed. After the former, Linux then starts to write the new content back, which the next
 * commit makes durable. */
void simfs_emptying(struct fs *fs, struct fs_inode *inode);
void simfs_release(struct fs *fs, struct fs_inode *inode);

/* simfs_kill closes all descriptors. Unsynced changes stay unsynced. */
void simfs_kill(struct fs *fs);

/* ---- Paths (paths.c) ------------------------------------------------------------------------- */

/* simfs_look_up sets *inode to what a path names, and returns 0 or the error. */
int simfs_look_up(struct fs *fs, const char *path, bool follow, struct fs_inode **inode);

/* simfs_open_path finds or creates the file for OCTO_FS_OPEN. simfs_on_path performs the other
 * operations that have a path. */
int simfs_open_path(struct fs *fs, const char *path, unsigned flags, struct fs_inode **inode);
int64_t simfs_on_path(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon);

/* ---- Names (names.c) ------------------------------------------------------------------------- */

/* simfs_inode_create returns an inode without a name, or NULL if the pool is exhausted. The next
 * simfs_collect frees it, unless it has got a name or a descriptor. simfs_close drops one of those
 * descriptors. */
struct fs_inode *simfs_inode_create(struct fs *fs, enum fs_kind kind);
void simfs_close(struct fs *fs, struct fs_inode *inode);

/* simfs_find returns the inode that a name has in the cache, or NULL. */
struct fs_inode *simfs_find(const struct fs_inode *directory, const char *name);

/* simfs_name_change takes the name `from` from an inode, gives it the name `to`, or does both. The
 * other one is NULL. Only a rename may take a name that is in use, by a file or by an empty
 * directory. It returns 0 or -ENOMEM. */
int simfs_name_change(struct fs *fs, enum octo_fs_op op, struct fs_inode *inode,
                      const struct fs_name *from, const struct fs_name *to);

/* simfs_graft gives an inode a name as if it had always had it: that is durable, and no change. Any
 * other inode loses the name. It returns 0 or -ENOMEM. */
int simfs_graft(struct fs *fs, const struct fs_name *name, struct fs_inode *inode);

/* simfs_path_text writes the path of a name for the trace, or that of the directory if the name is
 * NULL. A long one loses its beginning. */
const char *simfs_path_text(const struct fs_inode *directory, const char *name,
                            char text[OCTO_FS_PATH_BYTES]);

/* simfs_walk returns the cached name below `top` that follows `entry`, depth first and in the order
 * of names. It begins and ends with NULL. After a power loss it needs simfs_repair, which does what
 * fsck would: a directory that a torn move has left with two names keeps the first. */
struct fs_entry *simfs_walk(const struct fs_inode *top, const struct fs_entry *entry);
void simfs_repair(struct fs *fs);

/* simfs_entry_set makes a name refer to an inode or to NULL. simfs_entry_release frees an entry if
 * nothing uses it. simfs_suspect notes that an inode has lost a reference, and simfs_collect frees
 * those that have none left. */
void simfs_entry_set(struct fs *fs, struct fs_entry *entry, enum fs_side side,
                     struct fs_inode *inode);
void simfs_entry_release(struct fs *fs, struct fs_entry *entry);
void simfs_suspect(struct fs *fs, struct fs_inode *inode);
void simfs_collect(struct fs *fs);

/* ---- Changes and their dependencies (changes.c) ---------------------------------------------- */

/* simfs_append adds a change to the list, which then owns it. simfs_remove frees it. simfs_persist
 * applies all of it to the durable state. */
void simfs_append(struct fs *fs, struct fs_change *change);
void simfs_remove(struct fs *fs, struct fs_change *change);
void simfs_persist(struct fs *fs, const struct fs_change *change);

/* These surround an edit of a change that alters its groups. */
void simfs_groups_leave(struct fs *fs, const struct fs_change *change);
void simfs_groups_join(struct fs *fs, const struct fs_change *change);

/* simfs_member_of lists the groups that a change is in, and simfs_depends_on those whose earlier
 * members persist before it. */
#define FS_GROUPS_MAX 8u
struct fs_groups {
    struct fs_group *list[FS_GROUPS_MAX];
    uint32_t count;
};
struct fs_groups simfs_member_of(struct fs *fs, const struct fs_change *change);
struct fs_groups simfs_depends_on(struct fs *fs, const struct fs_change *change);

/* A pass over the changes begins by incrementing fs->pass. simfs_mark marks groups in it, and
 * returns the lowest sequence that one of their members may have. simfs_marked says whether any of
 * the groups is marked. */
uint64_t simfs_mark(const struct fs *fs, struct fs_groups groups);
bool simfs_marked(const struct fs *fs, struct fs_groups groups);

/* simfs_needs_only_size says whether the marks leave the data of a required change open. */
bool simfs_needs_only_size(const struct fs *fs, const struct fs_change *change);

/* ---- Syncs (sync.c) -------------------------------------------------------------------------- */

/* simfs_sync makes the changes of a file or directory durable, with all that they depend on. The
 * request is one of the three syncs. */
void simfs_sync(struct fs *fs, struct fs_inode *inode, const struct octo_fs_request *request,
                uint64_t horizon);

/* simfs_sync_fails is a sync of a file that fails as on Linux: no later sync makes the pages that
 * failed durable, but they stay readable. All pages fail, or else those that `bits` selects, while
 * the rest of the sync succeeds. It returns false, and does nothing, if the file has no unsynced
 * write. simfs_evict drops the failed pages from the cache. */
bool simfs_sync_fails(struct fs *fs, struct fs_inode *inode, bool all, uint64_t bits);
void simfs_evict(struct fs *fs, struct fs_inode *inode);

/* simfs_write_back enforces fs->unsynced_bytes_max. */
void simfs_write_back(struct fs *fs);

/* simfs_advance sets the time, which never falls, and makes the changes durable that have reached
 * the profile's age. It frees no inode. */
void simfs_advance(struct fs *fs, uint64_t now);
/* simfs_backdate lets the age of every later change count from `time`, because the newest ones may
 * have been made that early. */
void simfs_backdate(struct fs *fs, uint64_t time);

/* ---- Power losses (landing.c) ---------------------------------------------------------------- */

struct fs_judge {
    void *context;
    /* ask sets the outcome, cause and bits of a change. It is called for each, newest first.
     * `outcomes` has bit n set if the profile allows outcome n for this change; any other one
     * counts as FS_WHOLE. If a change is chosen to be lost or torn, those that depend on it are
     * lost, unless they are chosen too. What a surviving change depends on survives. */
    void (*ask)(void *context, struct fs_change *change, uint32_t outcomes);
    /* report is called for each change, oldest first, with its final outcome. */
    void (*report)(void *context, const struct fs_change *change);
};
void simfs_power_loss(struct fs *fs, const struct fs_judge *judge);

/* simfs_is_withdrawn says whether `size_needs_a_write` or `commit_seconds` excludes an outcome.
 * Earlier releases allowed those. */
bool simfs_is_withdrawn(const struct fs *fs, const struct fs_change *change,
                        enum fs_outcome outcome);

#endif
