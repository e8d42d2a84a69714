#include "sim/plan/file_words.h"

#include "vfs/vfs.h"

#include <strings.h>

static const char *const profile_names[OCTO_FS_PROFILE_COUNT] = {
    [OCTO_FS_DEFAULT] = "default", [OCTO_FS_POSIX] = "posix",
    [OCTO_FS_SQLITE] = "sqlite",   [OCTO_FS_EXT4] = "ext4",
    [OCTO_FS_PREFIX] = "prefix",   [OCTO_FS_XFS] = "xfs",
    [OCTO_FS_BTRFS] = "btrfs",     [OCTO_FS_ATOMIC_SECTORS] = "atomic-sectors",
    [OCTO_FS_ANY] = "any",
};

const char *octo_fs_profile_text(enum octo_fs_profile profile)
{
    return (size_t)profile < OCTO_FS_PROFILE_COUNT ? profile_names[profile] : "unknown";
}

bool octo_fs_profile_parse(const char *word, enum octo_fs_profile *profile)
{
    for (enum octo_fs_profile i = OCTO_FS_POSIX; i < OCTO_FS_PROFILE_COUNT; i++) {
        if (strcasecmp(word, profile_names[i]) == 0) {
            *profile = i;
            return true;
        }
    }
    return false;
}

const char *simfs_detail_text(uint32_t detail)
{
    static const char *const names[] = {
        [OCTO_FS_OPEN] = "open",
        [OCTO_FS_CLOSE] = "close",
        [OCTO_FS_READ] = "read",
        [OCTO_FS_WRITE] = "write",
        [OCTO_FS_TRUNCATE] = "truncate",
        [OCTO_FS_SIZE] = "size",
        [OCTO_FS_STAT] = "stat",
        [OCTO_FS_SYNC] = "sync",
        [OCTO_FS_SYNC_DIRECTORY] = "dirsync",
        [OCTO_FS_RENAME] = "rename",
        [OCTO_FS_UNLINK] = "unlink",
        [OCTO_FS_MKDIR] = "mkdir",
        [OCTO_FS_RMDIR] = "rmdir",
        [OCTO_FS_LIST] = "list",
        [OCTO_FS_DATASYNC] = "datasync",
        [OCTO_FS_ALLOCATE] = "allocate",
        [OCTO_FS_PUNCH] = "punch",
        [OCTO_FS_LINK] = "link",
        [OCTO_FS_SYMLINK] = "symlink",
        [OCTO_FS_READLINK] = "readlink",
        [FS_DETAIL_RECORD - FS_DETAIL] = "record",
        [FS_DETAIL_OTHERS - FS_DETAIL] = "others",
        [FS_DETAIL_ACK - FS_DETAIL] = "ack",
        [FS_DETAIL_PARTIAL_SYNC - FS_DETAIL] = "partial-sync",
        [FS_DETAIL_LATE_ERROR - FS_DETAIL] = "late-error",
        [FS_DETAIL_EVICTION - FS_DETAIL] = "eviction",
        [FS_DETAIL_SHORT_WRITE - FS_DETAIL] = "short-write",
        [FS_DETAIL_NO_INODE - FS_DETAIL] = "no-inode",
        [FS_DETAIL_MAP - FS_DETAIL] = "map",
    };

    return detail - FS_DETAIL < sizeof names / sizeof names[0] ? names[detail - FS_DETAIL] : NULL;
}

enum octo_fault io_fault_kind(enum io_fault fault)
{
    static const enum octo_fault kinds[IO_FAULTS] = {
        [IO_WRITE_FAILED] = OCTO_FAULT_DISK_WRITE_ERROR,
        [IO_PARTLY_WRITTEN] = OCTO_FAULT_DISK_WRITE_ERROR,
        [IO_SHORT_WRITE] = OCTO_FAULT_DISK_WRITE_ERROR,
        [IO_NO_SPACE] = OCTO_FAULT_DISK_FULL,
        [IO_PAGES_DROPPED] = OCTO_FAULT_DISK_SYNC_ERROR,
        [IO_PAGES_NEVER_DURABLE] = OCTO_FAULT_DISK_SYNC_ERROR,
        [IO_READ_FAILED] = OCTO_FAULT_DISK_READ_ERROR,
        [IO_OPEN_FAILED] = OCTO_FAULT_OPEN_FAILED,
        [IO_MAP_FAILED] = OCTO_FAULT_ALLOCATION_FAILED,
        [IO_KILL] = OCTO_FAULT_KILL,
        [IO_TERMINATE] = OCTO_FAULT_TERMINATE,
    };

    octo_assert(fault < IO_FAULTS);
    return kinds[fault];
}

uint8_t simfs_crash_detail(uint8_t detail)
{
    const char *const word = simfs_detail_text(detail);

    for (uint8_t kind = 1; word != NULL && kind <= OCTO_DISK_LIST; kind++) {
        if (strcmp(word, octo_disk_kind_text((enum octo_disk_kind)kind)) == 0)
            return kind;
    }
    return detail;
}

/* A tag is a number whose digits are these, from 1. The last one stands for all others. */
static const char digits[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/?";
#define BASE (sizeof digits)

uint64_t simfs_tag(const char *path)
{
    const size_t length = strlen(path);
    uint64_t tag = 0;

    for (size_t i = length < FS_TAG_BYTES ? 0 : length - (FS_TAG_BYTES - 1); i < length; i++) {
        const char *const digit = strchr(digits, path[i]);
        tag = tag * BASE + (digit != NULL ? (size_t)(digit - digits) + 1 : BASE - 1);
    }
    return tag | FS_TAG_BIT;
}

const char *simfs_tag_text(uint64_t tag, char text[FS_TAG_BYTES])
{
    char *at = text + FS_TAG_BYTES - 1;

    *at = '\0';
    for (uint64_t rest = tag & ~FS_TAG_BIT; rest % BASE != 0 && at > text; rest /= BASE)
        *--at = digits[rest % BASE - 1];
    return simfs_tag(at) == tag ? at : NULL;
}
