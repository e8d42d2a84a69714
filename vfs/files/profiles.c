/* The rules of each profile. docs/linked/file-systems.md lists the sources in full:
 *
 * - ALICE: Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014.
 * - Ferrite: the model of ext4 that belongs to Bornholt et al., ASPLOS 2016.
 * - seen: the program of this name in tests/files/litmus.txt, on a real image.
 * - Linux: the function or constant of this name in its source.
 *
 * A sector may have any content that it has had since the last sync. Linux may write a page several
 * times without a flush, and a disk's cache keeps no order (Linux's writeback_cache_control.rst).
 *
 * Dirty data expires after 30 s, and the flusher looks every 5 s. The commit that makes it
 * reachable follows within 5 s on ext4, and within 30 s on XFS and btrfs. `write_back_seconds` is
 * that sum with a margin, and tests/files/write_back.py measures it. A name waits only for the
 * commit.
 */
#include "vfs/files/files.h"

static const struct fs_rules profiles[OCTO_FS_ANY] = {
    /* fsync(2) promises the content of the file, and no name. For the rest, this is the default
     * model of ALICE, table 2, on a disk without SQLite's "powersafe overwrite". */
    [OCTO_FS_POSIX] = {.harms_neighbours = true, .zeros = true},
    /* SQLite assumes SQLITE_IOCAP_POWERSAFE_OVERWRITE by default. */
    [OCTO_FS_SQLITE] = {.zeros = true},
    /* ALICE, 2.2.1: all file systems in its study overwrite one sector atomically. */
    [OCTO_FS_ATOMIC_SECTORS] = {.atomic_bytes = OCTO_FS_SECTOR_BYTES, .zeros = true},
    [OCTO_FS_EXT4] =
        {
            .atomic_bytes = OCTO_FS_SECTOR_BYTES, /* ALICE, 2.2.1 */
            .blocks = true,                       /* ALICE, 2.2.1 and 2.2.2; Ferrite */
            .zeros = true,             /* Ferrite; seen: prefix-append, name-without-data */
            .journal = true,           /* ALICE, table 3 (d) */
            .safe_file = true,         /* ALICE, table 3 (d) */
            .lean_datasync = true,     /* fsync(2); seen: rename-then-datasync */
            .sized_replacement = true, /* ext4(5), auto_da_alloc; seen: replace-then-dirsync */
            .flushes_empty = true,     /* Linux: ext4_setattr */
            .commit_seconds = 10,      /* Linux: JBD2_DEFAULT_MAX_COMMIT_AGE */
            .write_back_seconds = 45,  /* Linux: dirty_expire_interval */
        },
    [OCTO_FS_XFS] =
        {
            .atomic_bytes = OCTO_FS_SECTOR_BYTES, /* ALICE, 2.2.1 */
            .blocks = true,                       /* ALICE, 2.2.1 and 2.2.2 */
            .zeros = true,                        /* seen: two-appends */
            .size_follows_data = true,            /* Linux: xfs_setfilesize; seen: prefix-append */
            .journal = true,                      /* ALICE, 2.2.2 */
            .safe_file = true,                    /* ALICE, 4.4.3; seen: safe-new-file */
            .commit_seconds = 40,                 /* Linux: xfs_syncd_centisecs */
            .write_back_seconds = 75,             /* Linux: dirty_expire_interval */
        },
    /* ALICE also has a safe rename, which Linux 3.17 has given up; seen: replace-then-dirsync. */
    [OCTO_FS_BTRFS] =
        {
            .atomic_bytes = OCTO_FS_BLOCK_BYTES, /* ALICE, 2.2.1 */
            .blocks = true,                      /* ALICE, 2.2.1 and 2.2.2 */
            .zeros = true,                       /* seen: two-appends, write-then-extend */
            .parents = true,            /* ALICE, 4.4.3; no other names are ordered: 2.2.2 */
            .safe_file = true,          /* ALICE, table 3 (d) */
            .splits_moves = true,       /* seen: move */
            .logs_new_names = true,     /* Linux: btrfs_log_new_name; seen: switch-then-unlink */
            .copy_on_write = true,      /* btrfs(5), datacow and datasum */
            .size_needs_a_write = true, /* Linux: btrfs_finish_one_ordered */
            .flushes_empty = true,      /* Linux: btrfs_setsize */
            .commit_seconds = 40,       /* Linux: BTRFS_DEFAULT_COMMIT_INTERVAL */
            .write_back_seconds = 75,   /* Linux: dirty_expire_interval */
        },
    /* This is ALICE's model of ext3 with data=journal, 3.2.2, in sectors instead of blocks. */
    [OCTO_FS_PREFIX] = {.atomic_bytes = OCTO_FS_SECTOR_BYTES, .in_order = true, .safe_file = true},
};

struct fs_rules simfs_rules(enum octo_fs_profile profile)
{
    octo_assert(profile > OCTO_FS_DEFAULT);
    octo_assert(profile < OCTO_FS_ANY);
    return profiles[profile];
}
