/* These are the profiles, limits and requests of a simulated file system. Programs include
 * sim/files.h, which describes the calls. */
#ifndef OCTO_VFS_FILES_REQUESTS_H
#define OCTO_VFS_FILES_REQUESTS_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* A profile says what a power loss may do to changes that have not been synced.
 * docs/linked/reference.md has all rules, with their sources. */
enum octo_fs_profile {
    OCTO_FS_DEFAULT = 0, /* This selects OCTO_FS_POSIX. */
    /* Changes persist in any order. A write may be torn at any byte, and may leave garbage in all
     * sectors that it touches. A new name needs a sync of its directory. */
    OCTO_FS_POSIX = 1,
    /* This is what SQLite assumes: the same, but a write harms no byte outside its range. */
    OCTO_FS_SQLITE = 2,
    /* This is ext4 with data=ordered. Sectors are atomic, names and truncations persist in order,
     * and a sync of a file covers its name. An append may leave zeros, but no garbage. */
    OCTO_FS_EXT4 = 3,
    /* All changes persist in order, and the last one may end at a sector boundary. */
    OCTO_FS_PREFIX = 4,
    /* This is like OCTO_FS_EXT4, but the size of a file follows its data, and a rename does not. */
    OCTO_FS_XFS = 5,
    /* Blocks are atomic, and a sync of a file covers its name. Names persist in any order. */
    OCTO_FS_BTRFS = 6,
    /* This is what most careful programs assume: OCTO_FS_POSIX on a disk with atomic sectors. */
    OCTO_FS_ATOMIC_SECTORS = 7,
    OCTO_FS_ANY = 8, /* Each seed draws ext4, xfs or btrfs. */
    OCTO_FS_PROFILE_COUNT,
};

#define OCTO_FS_SECTOR_BYTES   512u
#define OCTO_FS_BLOCK_BYTES    4096u
#define OCTO_FS_PATH_BYTES     192u         /* A path is shorter than this. */
#define OCTO_FS_OPEN_MAX       256u         /* A node can have this many open files. */
#define OCTO_FS_FILE_BYTES_MAX (1ull << 40) /* Holes count, but take no memory. */

/* These are the flags of octo_fs_open. */
#define OCTO_FS_O_CREATE    (1u << 0) /* Create the file if it does not exist. */
#define OCTO_FS_O_EXCLUSIVE (1u << 1) /* Fail with EEXIST if it exists. */
#define OCTO_FS_O_TRUNCATE  (1u << 2) /* Set its size to 0. */
#define OCTO_FS_O_APPEND    (1u << 3) /* Each write goes to the end, whatever its offset is. */
/* With these, a write returns when its own bytes are durable. OCTO_FS_O_SYNC then works like
 * octo_fs_sync, and OCTO_FS_O_DSYNC like octo_fs_datasync, but not on other parts of the file. */
#define OCTO_FS_O_SYNC      (1u << 4)
#define OCTO_FS_O_DSYNC     (1u << 5)

#define OCTO_FS_KEEP_SIZE (1u << 0) /* This is the flag of octo_fs_allocate. */

/* Each comment lists the members of a request that the operation uses. */
enum octo_fs_op {
    OCTO_FS_OPEN = 1,       /* path, flags */
    OCTO_FS_CLOSE,          /* fd */
    OCTO_FS_READ,           /* fd, buffer, size, offset */
    OCTO_FS_WRITE,          /* fd, data, size, offset */
    OCTO_FS_TRUNCATE,       /* fd, and the new size in offset */
    OCTO_FS_SIZE,           /* fd */
    OCTO_FS_STAT,           /* path */
    OCTO_FS_SYNC,           /* fd */
    OCTO_FS_SYNC_DIRECTORY, /* path */
    OCTO_FS_RENAME,         /* path, target */
    OCTO_FS_UNLINK,         /* path */
    OCTO_FS_MKDIR,          /* path */
    OCTO_FS_RMDIR,          /* path */
    OCTO_FS_LIST,           /* path, buffer, size */
    OCTO_FS_DATASYNC,       /* fd */
    OCTO_FS_ALLOCATE,       /* fd, offset, size, flags */
    OCTO_FS_PUNCH,          /* fd, offset, size */
    OCTO_FS_LINK,           /* path, target */
    OCTO_FS_SYMLINK,        /* path, and the text in target */
    OCTO_FS_READLINK,       /* path, buffer, size */
};

struct octo_fs_request {
    enum octo_fs_op op;
    int fd;
    unsigned flags;
    const char *path, *target;
    void *buffer;
    const void *data;
    size_t size;
    uint64_t offset;
};

OCTO_C_END

#endif
