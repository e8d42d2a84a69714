/* The POSIX disk's directory: opening it, locking it, and naming its files. */
#include "vfs/posixdisk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <linux/fs.h>

/* ---- Names ----------------------------------------------------------------------------------- */

/* Returns true if there are many files of this kind, distinguished by their numbers. For the other
 * kinds, a file with a number is about to replace the one without. */
static bool is_numbered(uint8_t kind)
{
    switch ((enum octo_file_kind)kind) {
    case OCTO_FILE_IDENTITY:
    case OCTO_FILE_VOTE:
    case OCTO_FILE_COMMIT:
        return false;
    case OCTO_FILE_MAIN:
    case OCTO_FILE_RECOVERY:
    case OCTO_FILE_SNAPSHOT:
        return true;
    case OCTO_FILE_NONE:
        break;
    }
    octo_assert_failed("a kind of file", __FILE__, __LINE__);
}

void posixdisk_name(struct octo_file file, char name[POSIXDISK_NAME_BYTES])
{
    const char *kind = octo_file_kind_text((enum octo_file_kind)file.kind);
    int length = 0;
    if (is_numbered(file.kind) || file.number != 0) {
        length = snprintf(name, POSIXDISK_NAME_BYTES, "%s-%010" PRIu32, kind, file.number);
    } else {
        length = snprintf(name, POSIXDISK_NAME_BYTES, "%s", kind);
    }
    octo_assert(length > 0 && length < (int)POSIXDISK_NAME_BYTES);
}

/* The name is valid only if formatting the parsed number gives exactly the same name. */
bool posixdisk_name_parse(const char *name, uint8_t kind, uint32_t *number)
{
    const char *dash = strrchr(name, '-');
    char expected[POSIXDISK_NAME_BYTES];
    *number = dash != NULL ? (uint32_t)strtoull(dash + 1, NULL, 10) : 0;
    posixdisk_name((struct octo_file){.kind = kind, .number = *number}, expected);
    return strcmp(name, expected) == 0;
}

/* ---- File systems ---------------------------------------------------------------------------- */

#define BTRFS   0x9123683e
#define ZFS     0x2fc12fc1
#define BCACHE  0xca451a4e
#define XFS     0x58465342
#define EXT4    0xef53
#define F2FS    0xf2f52010
#define TMPFS   0x01021994
#define RAMFS   0x858458f6
#define NFS     0x6969
#define CIFS    0xff534d42
#define SMB2    0xfe534d42
#define FUSE    0x65735546
#define OVERLAY 0x794c7630

static const struct {
    uint32_t magic;
    const char *name;
    const char *advice; /* "" if there is no problem */
} systems[] = {
    {EXT4, "ext4", ""},
    {XFS, "xfs", ""},
    {F2FS, "f2fs", ""},
    {BTRFS, "btrfs",
     "it is copy-on-write, so a full disk can refuse a write to preallocated space: stop "
     "the node, move its files into a new directory with `chattr +C`, by copying them"},
    {ZFS, "zfs",
     "it is copy-on-write, so a full disk can refuse a write to preallocated space: give "
     "the node a dataset of its own with a reservation"},
    {BCACHE, "bcachefs",
     "it is copy-on-write, so a full disk can refuse a write to preallocated space: use "
     "its option `nocow`, or another file system"},
    {TMPFS, "tmpfs", "it is in memory: everything is lost when the computer stops"},
    {RAMFS, "ramfs", "it is in memory: everything is lost when the computer stops"},
    {NFS, "nfs", "the server decides what a sync means: use a local disk"},
    {CIFS, "cifs", "the server decides what a sync means: use a local disk"},
    {SMB2, "smb2", "the server decides what a sync means: use a local disk"},
    {FUSE, "fuse", "a program decides what a sync means: use a local disk"},
    {OVERLAY, "overlay",
     "it is deleted with its container: mount a volume for the node's directory"},
};

/* Disables copy-on-write for new files in the directory, if the file system allows that. Existing
 * files are not affected. */
static bool write_in_place(int directory)
{
    int flags = 0;
    if (ioctl(directory, FS_IOC_GETFLAGS, &flags) != 0)
        return false;
    if ((flags & FS_NOCOW_FL) != 0)
        return true;
    flags |= FS_NOCOW_FL;
    return ioctl(directory, FS_IOC_SETFLAGS, &flags) == 0;
}

/* Returns true if the directory's existing files also have copy-on-write disabled. */
static bool old_in_place(const struct octo_posixdisk *disk)
{
    int flags = 0;
    const int identity = openat(disk->directory, "identity", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (identity < 0)
        return errno == ENOENT; /* a new directory */
    const bool in_place = ioctl(identity, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_NOCOW_FL);
    close(identity);
    return in_place;
}

static void place_find(struct octo_posixdisk *disk)
{
    struct statfs about;
    struct octo_posixdisk_place *place = &disk->place;
    *place = (struct octo_posixdisk_place){.system = "unknown", .advice = ""};
    if (fstatfs(disk->directory, &about) != 0)
        return;
    for (size_t i = 0; i < sizeof systems / sizeof systems[0]; i++) {
        if (systems[i].magic == (uint32_t)about.f_type) {
            place->system = systems[i].name;
            place->advice = systems[i].advice;
        }
    }
    if ((uint32_t)about.f_type == BTRFS && write_in_place(disk->directory) && old_in_place(disk))
        place->advice = "";
}

struct octo_posixdisk_place octo_posixdisk_place(const struct octo_posixdisk *disk)
{
    return disk->place;
}

/* ---- Opening --------------------------------------------------------------------------------- */

static enum octo_err refuse(const char *path, const char *what, int error, char *why,
                            size_t why_bytes)
{
    snprintf(why, why_bytes, "%s: %s%s", path, what, strerror(error));
    return error == ENOENT ? OCTO_ERR_NOT_FOUND : OCTO_ERR_IO;
}

/* A new directory's entry must be durable before any file in it can be. */
static int sync_parent(const struct octo_posixdisk *disk)
{
    const int parent = openat(disk->directory, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0)
        return -errno;
    const int result = disk->calls->sync_directory(parent);
    close(parent);
    return result;
}

static enum octo_err refuse_locked(int lock, const char *path, char *why, size_t why_bytes)
{
    char text[32] = "";
    const ssize_t length = pread(lock, text, sizeof text - 1, 0);
    const long holder = length > 0 ? strtol(text, NULL, 10) : 0;
    if (holder > 0)
        snprintf(why, why_bytes, "%s: in use by process %ld", path, holder);
    else
        snprintf(why, why_bytes, "%s: in use by another process", path);
    return OCTO_ERR_LOCKED;
}

/* The lock is an flock, so it ends with the process. The PID in the file is only informational. The
 * file is never removed, because two processes could then lock different files of that name. */
static enum octo_err lock_take(struct octo_posixdisk *disk, const char *path, char *why,
                               size_t why_bytes)
{
    disk->lock = openat(disk->directory, POSIXDISK_LOCK_NAME,
                        O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (disk->lock < 0)
        return refuse(path, "cannot open its file `" POSIXDISK_LOCK_NAME "`: ", errno, why,
                      why_bytes);
    while (flock(disk->lock, LOCK_EX | LOCK_NB) != 0) {
        if (errno == EWOULDBLOCK)
            return refuse_locked(disk->lock, path, why, why_bytes);
        if (errno != EINTR)
            return refuse(path, "cannot lock it: ", errno, why, why_bytes);
    }
    disk->locked = true;
    char text[32];
    const int length = snprintf(text, sizeof text, "%ld\n", (long)getpid());
    /* A full disk may refuse this write, and the node does not need it. */
    if (ftruncate(disk->lock, 0) == 0 && pwrite(disk->lock, text, (size_t)length, 0) != length)
        errno = 0;
    return OCTO_ERR_OK;
}

void posixdisk_unlock(struct octo_posixdisk *disk)
{
    if (disk->lock < 0)
        return;
    if (disk->locked && ftruncate(disk->lock, 0) != 0)
        errno = 0; /* a stale PID does no harm */
    close(disk->lock);
}

enum octo_err posixdisk_directory_open(struct octo_posixdisk *disk, const char *path, bool create,
                                       char *why, size_t why_bytes)
{
    const bool made = create && mkdir(path, 0700) == 0;
    if (create && !made && errno != EEXIST)
        return refuse(path, "cannot make the directory: ", errno, why, why_bytes);
    disk->directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (disk->directory < 0)
        return refuse(path, "cannot open the directory: ", errno, why, why_bytes);
    if (made) {
        const int result = sync_parent(disk);
        if (result < 0)
            return refuse(path, "cannot sync its parent: ", -result, why, why_bytes);
    }
    const enum octo_err err = lock_take(disk, path, why, why_bytes);
    if (err == OCTO_ERR_OK)
        place_find(disk);
    return err;
}
