/* These are the names of profiles, operations and paths in flags, plans and traces. This is private
 * to sim/ and to the minimizer. */
#ifndef OCTO_SIM_PLAN_FILE_WORDS_H
#define OCTO_SIM_PLAN_FILE_WORDS_H

#include "sim/files.h"
#include "sim/sim.h"

/* The detail of a decision about a named file is FS_DETAIL plus its enum octo_fs_op. */
#define FS_DETAIL        64u
#define FS_DETAIL_RECORD 96u /* The decision is about the record log. */
#define FS_DETAIL_OTHERS 97u /* A power loss keeps the changes that no decision names. */
#define FS_DETAIL_ACK    98u /* The power fails after an acknowledgement. */

/* These are the details of FILE_FAULT decisions. */
#define FS_DETAIL_PARTIAL_SYNC 99u  /* A failed sync writes some pages. */
#define FS_DETAIL_LATE_ERROR   100u /* It returns 0, and the next one reports the error. */
#define FS_DETAIL_EVICTION     101u /* Its failed pages leave the cache. */
#define FS_DETAIL_SHORT_WRITE  102u /* A full disk takes a part of a write. */
#define FS_DETAIL_NO_INODE     103u /* It refuses a new name too. */
#define FS_DETAIL_MAP          104u /* The operation of an IO_FAULT decision is mmap. */

/* What an IO_FAULT decision does to a file operation. The words of `how=` have the same order. */
enum io_fault {
    IO_WRITE_FAILED, /* Any change fails with EIO. */
    IO_PARTLY_WRITTEN,
    IO_SHORT_WRITE,
    IO_NO_SPACE,
    IO_PAGES_DROPPED,
    IO_PAGES_NEVER_DURABLE,
    IO_READ_FAILED,
    IO_OPEN_FAILED,
    IO_MAP_FAILED,
    IO_KILL,      /* The node is killed just before the operation. */
    IO_TERMINATE, /* It gets SIGTERM then, or during the operation if that cannot be repeated. */
    IO_FAULTS,
};
#define IO_FAULT_WORDS                                                \
    "write-failed partly-written short-write no-space pages-dropped " \
    "pages-never-durable read-failed open-failed map-failed kill terminate"
#define IO_FAULT_LASTS 100000u /* As `operations=`, this means "from then on". */

/* io_fault_kind returns the kind that a scenario has to enable for a fault. */
enum octo_fault io_fault_kind(enum io_fault fault);

/* These are the kinds of rot, in the order of the words of `how=` in a plan. Files treat OLD as
 * ZERO. TRUNCATE cuts a file within the sector, at byte `seed=` modulo the sector's size. */
enum rot_how { ROT_FLIP, ROT_GARBAGE, ROT_ZERO, ROT_OLD, ROT_TRUNCATE };

/* simfs_detail_text returns the name of an operation, or NULL if the detail is none. */
const char *simfs_detail_text(uint32_t detail);

/* A word in a plan stands for one detail. So a CRASH_AT_IO decision about an operation that Octo's
 * own disks have too uses their number, which simfs_crash_detail returns. */
uint8_t simfs_crash_detail(uint8_t detail);

/* A tag is the identity of a path in a decision's key. It holds the last ten characters, so a plan
 * can show them. Paths with the same tag share one count of their operations. */
#define FS_TAG_BIT   (1ull << 63) /* This is set in every tag. */
#define FS_TAG_BYTES 11u
uint64_t simfs_tag(const char *path);
/* simfs_tag_text returns NULL if the number is not a tag. */
const char *simfs_tag_text(uint64_t tag, char text[FS_TAG_BYTES]);

/* While this is set, a recording lists the changes that a power loss loses. */
extern _Thread_local bool simfs_record_losses;

#endif
