/* Internals of the simulated disk. Private to vfs/; the public header is vfs/vfs.h.
 *
 * Sectors. A file is an array of 512-byte sectors. A sector has durable content and cached content,
 * each in a slot of the pool. A clean sector uses one slot for both, and slot 0 is a hole (zeros).
 * The first write to a clean sector takes a second slot, and a sync that covers the write makes
 * that slot the durable one. Neither step copies any bytes.
 *
 *                  write                      sync succeeds (covered)
 *        CLEAN ------------------> DIRTY ------------------------------> CLEAN, new content
 *   durable == cache         durable != cache --- sync error 1 --------> CLEAN, old content
 *                                  ^  '---------- sync error 2 ----> LOST: readable, never durable
 *                                  '------------- rewritten ----------'
 *
 * Syncs. A sync covers a sector if all writes to it completed before the sync was submitted. The
 * disk's logical time is `stamp`, which advances whenever a SYNC or DIR_SYNC is submitted. A
 * completing write gives its sectors the current stamp, and a sync covers the sectors whose stamp
 * is below its own.
 *
 * Unsynced content may reach a disk at any time. The model uses that freedom so that a sector never
 * needs a third version for long:
 * - Content that a sync in flight covers becomes durable when it is overwritten.
 * - Completed content that a write in flight has overwritten ("older") becomes durable when a sync
 *   is submitted.
 * - A sector that several writes in flight share ("mixed") becomes durable as a whole at that time.
 *
 * Covered content is therefore durable when the sync succeeds, and other content stays at risk.
 *
 * Silent corruption. A "lie" is a corrupted sector, and has an entry in a separate table. `durable`
 * always holds the correct content, and the lie has its own slot with the bytes that are really on
 * the disk. A clean sector's `cache` is the correct slot while the page cache hides the corruption,
 * and the lie's slot once it is visible.
 *
 * A lost or misdirected write (`astray`) creates an entry when it is submitted. The corruption
 * takes effect (`told`) when that content becomes durable. Content that is overwritten, reverted or
 * lost before then corrupts nothing. A power loss also drops the unsynced content of such a write
 * from the correct image, wherever it lands. There are two simplifications:
 * - A partial write to a visibly corrupted sector is merged with the correct bytes, so the correct
 *   content never contains corrupted ones.
 * - If a sector's corruption is visible, a second corruption of it is visible at once.
 *
 * Allocation. ALLOCATE grows the file when it is submitted. A SYNC records, at its submission, the
 * hull of the ranges whose ALLOCATE has completed. If it succeeds, that hull and a size that
 * reaches its end become durable. If it fails and nothing has been added since, the hull is
 * withdrawn: the size stays visible, but is not durable until the range is allocated again.
 *
 * Directory. The directory has two maps from names to files, durable and cached, and a list of the
 * unsynced changes between them. Each change binds a name to a file or to nothing. A file has at
 * most one name in each map, and loses a durable name only by being unlinked or replaced. If an
 * entry becomes durable without the rename that freed its name, the displaced file takes its cached
 * name. A file exists while a name, a change or an operation in flight refers to it. A failed
 * DIR_SYNC drops the changes that it covered from the list, so they stay visible but never become
 * durable. A CREATE of such a name writes the entry again.
 *
 * Files:
 * - simdisk.c: the public interface
 * - simdisk_pool.c: slots and sector trees
 * - simdisk_cache.c: reads, writes and syncs
 * - simdisk_lies.c: silent corruption and damage
 * - simdisk_misread.c: misdirected reads in the page cache
 * - simdisk_directory.c: file names
 * - simdisk_crash.c: kill and power loss
 * - simdisk_check.c: invariants
 * - names.c: texts */
#ifndef OCTO_VFS_SIMDISK_H
#define OCTO_VFS_SIMDISK_H

#include "vfs/simdisk_pool.h"
#include "vfs/vfs.h"

#define SIMDISK_FILES_MAX   256u /* per disk, including unlinked files in use */
/* unsynced directory changes; beyond this, the oldest become durable */
#define SIMDISK_CHANGES_MAX 64u
#define SIMDISK_FILE_NONE   SIMDISK_FILES_MAX
#define SIMDISK_SECTOR_NONE UINT32_MAX /* ends a list; no sector has this number */

/* ---- Files: trees of sectors ----------------------------------------------------------------- */

#define SIMDISK_DIRTY 1u /* on the file's dirty list */
#define SIMDISK_LOST  2u /* on the file's lost list: a sync failed, readable but never durable */
#define SIMDISK_MIXED 4u /* dirty, and several writes in flight shared it */
#define SIMDISK_LIE   8u /* in the table of lies; the other flags do not depend on it */

struct simdisk_sector {
    uint32_t durable; /* slot; SIMDISK_SLOT_NONE is a hole */
    uint32_t cache;   /* slot; equals durable while clean, or is a visible lie's slot */
    /* slot of completed, unsynced content that a write in flight overwrote, if any */
    uint32_t older;
    uint32_t next; /* in the dirty or lost list, by sector number */
    uint32_t previous;
    uint16_t inflight; /* writes submitted and not completed */
    uint16_t flags;
    uint64_t stamp; /* of the last completion; valid while dirty with no write in flight */
};

#define SIMDISK_LEAF_SECTORS  16u
#define SIMDISK_PAGE_BITS     7u
#define SIMDISK_PAGE_CHILDREN (1u << SIMDISK_PAGE_BITS)
#define SIMDISK_HEIGHT_MAX    4u /* 128^4 leaves of 16 sectors: every 32-bit sector number */

struct simdisk_leaf {
    struct simdisk_sector sectors[SIMDISK_LEAF_SECTORS];
};

struct simdisk_page {
    uint32_t children[SIMDISK_PAGE_CHILDREN]; /* slots of pages, or of leaves on the lowest level */
};

static_assert(sizeof(struct simdisk_leaf) == SIMDISK_SLOT_BYTES, "a leaf is a slot");
static_assert(sizeof(struct simdisk_page) == SIMDISK_SLOT_BYTES, "a page is a slot");

/* A list of sectors in rising order. */
struct simdisk_list {
    uint32_t first; /* SIMDISK_SECTOR_NONE if empty */
    uint32_t last;
};

/* A range of bytes; zeroed is empty. */
struct simdisk_extent {
    uint64_t first;
    uint64_t end;
};

static inline struct simdisk_extent simdisk_hull(struct simdisk_extent a, struct simdisk_extent b)
{
    if (a.first == a.end)
        return b;
    if (b.first == b.end)
        return a;
    return (struct simdisk_extent){octo_min_u64(a.first, b.first), octo_max_u64(a.end, b.end)};
}

struct simdisk_file {
    /* The struct has 128 bytes, so indexing needs only a shift and it fills two cache lines. */
    alignas(64) uint64_t size; /* bytes, as reads see it */
    uint64_t durable_size; /* bytes; where the highest durable content ends, or the durable hull */
    uint32_t root;         /* slot: a leaf if height is 0, else a page */
    uint32_t height;
    struct simdisk_sector *leaf; /* cache of the most recently used leaf */
    uint32_t leaf_last;          /* its last sector; 0 if there is none */
    struct simdisk_list dirty;
    struct simdisk_list lost;
    uint64_t sync_stamp; /* of the SYNC submitted last */
    uint32_t syncs;      /* SYNCs in flight */
    uint32_t overlaid;   /* sectors that have older content or are mixed */
    uint32_t users;      /* operations in flight */
    uint32_t changes;    /* unsynced directory changes that name this file */
    /* The hull of the allocated ranges. Writes inside it need no space. A gap between two ranges
     * also counts as allocated, which only means that writes to it never fail for lack of space. */
    struct simdisk_extent allocated;
    struct simdisk_extent allocated_done; /* the completed part, which the next SYNC covers */
    struct simdisk_extent allocated_durable;
};

static inline struct simdisk_sector *simdisk_leaf_sector(const struct simdisk_pool *pool,
                                                         uint32_t leaf, uint32_t number)
{
    struct simdisk_leaf *at = simdisk_slot(pool, leaf);
    return &at->sectors[number % SIMDISK_LEAF_SECTORS];
}

/* simdisk_tree_find returns a sector's entry, or NULL if it was never written. It has fast paths
 * for the most recently used leaf and for a tree of one page. simdisk_tree_descend is the slow
 * path. */
struct simdisk_sector *simdisk_tree_descend(const struct simdisk_pool *pool,
                                            const struct simdisk_file *file, uint32_t number);
static inline struct simdisk_sector *simdisk_tree_find(const struct simdisk_pool *pool,
                                                       const struct simdisk_file *file,
                                                       uint32_t number)
{
    if (file->leaf_last == (number | (SIMDISK_LEAF_SECTORS - 1)))
        return &file->leaf[number % SIMDISK_LEAF_SECTORS];
    if (file->height != 1 || file->root == SIMDISK_SLOT_NONE ||
        number / SIMDISK_LEAF_SECTORS >= SIMDISK_PAGE_CHILDREN)
        return simdisk_tree_descend(pool, file, number);
    const struct simdisk_page *page = simdisk_slot(pool, file->root);
    const uint32_t leaf = page->children[number / SIMDISK_LEAF_SECTORS];
    return leaf == SIMDISK_SLOT_NONE ? NULL : simdisk_leaf_sector(pool, leaf, number);
}

/* A log is read long after it was written, and its slots are scattered. simdisk_slot_fetch
 * prefetches a slot, and simdisk_leaf_fetch_next the leaf after that of a sector. */
static inline void simdisk_slot_fetch(const void *slot)
{
#pragma GCC unroll 8
    for (size_t at = 0; at < SIMDISK_SLOT_BYTES; at += SIMDISK_SLOT_UNIT)
        __builtin_prefetch((const uint8_t *)slot + at);
}

void simdisk_leaf_fetch_next(const struct simdisk_pool *pool, const struct simdisk_file *file,
                             uint32_t number);

/* simdisk_tree_get returns a sector's entry, and creates it as a clean hole (zeroed) if necessary.
 * Entries never move. simdisk_tree_slots returns an upper bound on the slots that `sectors`
 * adjacent entries need. */
struct simdisk_sector *simdisk_tree_get(struct simdisk_pool *pool, struct simdisk_file *file,
                                        uint32_t number);
uint32_t simdisk_tree_slots(uint32_t sectors);

/* simdisk_tree_free gives back every slot of the file. */
void simdisk_tree_free(struct simdisk_pool *pool, struct simdisk_file *file);

/* ---- The disk -------------------------------------------------------------------------------- */

/* A file's name as one number, never 0 for a real one. */
typedef uint64_t simdisk_name;

static inline simdisk_name simdisk_name_of(struct octo_file file)
{
    return (uint64_t)file.kind << 32 | file.number;
}

static inline struct octo_file simdisk_file_of(simdisk_name name)
{
    return (struct octo_file){.kind = (uint8_t)(name >> 32), .number = (uint32_t)name};
}

/* An unsynced directory change, which binds `name` to `file` or to SIMDISK_FILE_NONE. */
struct simdisk_change {
    simdisk_name name;
    uint64_t serial; /* identifies the change while its operation is in flight */
    uint64_t stamp;  /* of its completion */
    uint32_t file;
    bool inflight;
};

/* An operation in flight, or a free entry for one. */
struct simdisk_pending {
    uint64_t id;
    uint64_t stamp; /* SYNC and DIR_SYNC: it covers all smaller stamps */
    struct simdisk_extent
        extent;            /* ALLOCATE: its range; SYNC: the allocated range that it covers */
    uint64_t offset;       /* READ: bytes; LIST: the least number */
    uint8_t *into;         /* READ: the operation's */
    uint64_t change;       /* serial of the directory change, 0 if there is none */
    uint32_t length;       /* READ, LIST: bytes asked for; WRITE: bytes to report */
    uint32_t sector_first; /* WRITE: the sectors that it is changing */
    uint32_t sector_count;
    uint32_t file; /* the file that it uses, or SIMDISK_FILE_NONE */
    uint32_t next_free;
    enum octo_err result;
    uint32_t shift; /* READ: misdirected by this many sectors */
    uint8_t kind;   /* enum octo_disk_kind; OCTO_DISK_NONE while free */
    uint8_t list;   /* LIST: the kind of file */
    uint8_t fault;  /* READ, LIST, SYNC, DIR_SYNC: answer to the error question */
    bool halved;    /* READ: short read */
    bool again;     /* READ: bypasses the page cache */
};

#define SIMDISK_COUNTED           10u /* kinds of operations, the unused 0 included */
#define SIMDISK_COUNTERS_PER_PAGE 10u

/* The number of operations of each kind on one name in this incarnation. */
struct simdisk_counter {
    simdisk_name name;
    uint32_t counts[SIMDISK_COUNTED]; /* by enum octo_disk_kind */
};

struct simdisk_counter_page {
    uint32_t next; /* slot */
    uint32_t count;
    struct simdisk_counter items[SIMDISK_COUNTERS_PER_PAGE];
};

static_assert(sizeof(struct simdisk_counter_page) <= SIMDISK_SLOT_BYTES, "counters fit a slot");
static_assert(OCTO_DISK_LIST < SIMDISK_COUNTED, "every kind of operation has a counter");

#define SIMDISK_LIES_PER_PAGE 25u
#define SIMDISK_LIE_PAGES     10u
#define SIMDISK_LIES_MAX      (SIMDISK_LIES_PER_PAGE * SIMDISK_LIE_PAGES)
#define SIMDISK_NOWHERE       UINT32_MAX /* value of `astray` for a lost write */

/* A sector whose content on the disk differs, or will differ, from the data written to it. */
struct simdisk_lie {
    uint32_t sector;
    uint32_t slot; /* if told: the real content; SIMDISK_SLOT_NONE is zeros */
    /* Where the dirty content lands when it becomes durable: in its own sector (0),
     * SIMDISK_NOWHERE, or this many sectors further on. */
    uint32_t astray;
    uint32_t older_astray; /* likewise for the older content */
    uint16_t file;
    bool told : 1;       /* the disk now differs from the `durable` content */
    bool unreadable : 1; /* if told: reads of it fail */
    bool revealed : 1;   /* if told: see struct octo_simdisk_rot */
};

struct simdisk_lie_page {
    struct simdisk_lie items[SIMDISK_LIES_PER_PAGE];
};

static_assert(sizeof(struct simdisk_lie_page) <= SIMDISK_SLOT_BYTES, "lies fit a slot");

#define SIMDISK_FORMERS_MAX 16u

/* A sector's durable content before its last durable write, for OCTO_DAMAGE_OLD. */
struct simdisk_former {
    uint32_t sector;
    uint32_t slot; /* SIMDISK_SLOT_NONE: unused entry */
    uint32_t file;
};

#define SIMDISK_MISREADS_MAX 8u

/* Sectors for which a misdirected read has left other sectors' bytes in the page cache. */
struct simdisk_misread {
    uint32_t file;
    uint32_t first;
    uint32_t count; /* 0: unused entry */
    uint32_t shift; /* the bytes come from this many sectors further on */
};

#define SIMDISK_FOUND_PLACES 128u

/* Returns a name's index in the lookup caches `counted` and `found`. */
static inline uint32_t simdisk_place_of(simdisk_name name)
{
    return (uint32_t)(name >> 32 ^ name << 3) % SIMDISK_FOUND_PLACES;
}

struct octo_simdisk {
    struct simdisk_pool pool;
    uint64_t stamp;  /* the disk's time: SYNCs and DIR_SYNCs submitted */
    uint64_t serial; /* of the directory change made last */
    struct simdisk_pending *pending;
    uint32_t pending_max;
    uint32_t pending_used; /* entries ever in use: the ones beyond are not initialised */
    uint32_t pending_free; /* first free entry below pending_used, or pending_max */
    uint32_t change_count;
    uint32_t counters;                                     /* slot of the first counter page */
    struct simdisk_counter *counted[SIMDISK_FOUND_PLACES]; /* lookup cache, by name */
    uint32_t lie_count;
    uint32_t lie_pages[SIMDISK_LIE_PAGES]; /* slots; just enough for lie_count lies */
    uint32_t former_next;                  /* next entry to use in the ring */
    struct simdisk_former formers[SIMDISK_FORMERS_MAX];
    uint32_t misread_next;  /* next entry to use */
    uint32_t misread_count; /* entries in use */
    struct simdisk_misread misreads[SIMDISK_MISREADS_MAX];
    uint8_t found[SIMDISK_FOUND_PLACES];           /* lookup cache of files, by name */
    uint32_t file_high;                            /* files at and beyond this were never used */
    simdisk_name names[SIMDISK_FILES_MAX];         /* the cached directory; 0: no name */
    simdisk_name durable_names[SIMDISK_FILES_MAX]; /* the directory that survives a power loss */
    struct simdisk_change changes[SIMDISK_CHANGES_MAX]; /* oldest first */
    struct octo_simdisk_stats stats;
    struct simdisk_file files[SIMDISK_FILES_MAX]; /* not initialised from file_high on */
};

/* simdisk.c */

/* simdisk_ask asks the host for one random decision. */
uint64_t simdisk_ask(const struct octo_disk_host *host, enum octo_disk_chance_kind kind,
                     struct octo_file file, uint8_t op, uint64_t occurrence);

/* simdisk_fault_occurs counts a fault. */
void simdisk_fault_occurs(struct octo_simdisk *disk, enum octo_disk_chance_kind kind);

/* simdisk_pending_drop ends every operation in flight without a completion: writes and directory
 * changes count as completed, syncs as never submitted. */
void simdisk_pending_drop(struct octo_simdisk *disk);

/* simdisk_counters_restart resets the occurrence counters for a new incarnation. */
void simdisk_counters_restart(struct octo_simdisk *disk);

/* simdisk_cache.c. `index` is a file of the disk. */

/* simdisk_cache_write puts size bytes (reserved by simdisk_cache_write_slots) into the page cache.
 * The sectors touched count as in flight until simdisk_cache_written. */
void simdisk_cache_write(struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                         const uint8_t *data, uint32_t size, const struct octo_disk_host *host);
void simdisk_cache_written(struct octo_simdisk *disk, uint32_t index, uint32_t sector_first,
                           uint32_t sector_count);

/* simdisk_cache_read returns how many bytes of [offset, offset + size) the file has, copied to
 * `to`. */
uint32_t simdisk_cache_read(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                            uint8_t *to, uint32_t size);

/* simdisk_cache_sync_begin returns the stamp of a SYNC that is submitted now;
 * simdisk_cache_sync_end completes it: fault 0 succeeds, 1 loses the pages, 2 and more makes them
 * never durable. */
uint64_t simdisk_cache_sync_begin(struct octo_simdisk *disk, uint32_t index,
                                  const struct octo_disk_host *host);
void simdisk_cache_sync_end(struct octo_simdisk *disk, uint32_t index, uint64_t stamp,
                            uint64_t fault, const struct octo_disk_host *host);

/* simdisk_cache_settle makes the cached content of a dirty or lost sector durable; the caller
 * reports. */
void simdisk_cache_settle(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                          struct simdisk_sector *sector);

/* simdisk_cache_revert discards the cached content of a dirty or lost sector, so reads return the
 * content on the disk again. */
void simdisk_cache_revert(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                          struct simdisk_sector *sector);

/* simdisk_cache_has_space returns whether a write to [offset, offset + size) needs no more space:
 * all of it was allocated or written before. */
bool simdisk_cache_has_space(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                             uint32_t size);

/* Adjacent sectors whose durable content changed, batched into one report. Zeroed is empty. */
struct simdisk_report {
    uint32_t first;
    uint32_t count;
};

/* simdisk_report_add adds a sector; the numbers must ascend. simdisk_report_flush reports the
 * remaining sectors. A file without a durable name is not reported, because it is not in the
 * durable image. */
void simdisk_report_add(struct simdisk_report *report, const struct octo_simdisk *disk,
                        uint32_t index, uint32_t number, const struct octo_disk_host *host);
void simdisk_report_flush(struct simdisk_report *report, const struct octo_simdisk *disk,
                          uint32_t index, const struct octo_disk_host *host);

/* simdisk_lies.c */

/* simdisk_lie_at returns the i-th lie. simdisk_lie_find returns a sector's lie, or NULL. The
 * pointers are valid until a lie is removed. */
struct simdisk_lie *simdisk_lie_at(const struct octo_simdisk *disk, uint32_t i);
struct simdisk_lie *simdisk_lie_find(const struct octo_simdisk *disk, uint32_t index,
                                     uint32_t number, const struct simdisk_sector *sector);

/* simdisk_lie_space reserves entries for `sectors` more sectors, and `slots` further slots. It
 * returns false if there is no capacity. */
bool simdisk_lie_space(struct octo_simdisk *disk, uint32_t sectors, uint32_t slots) OCTO_MUST_USE;

/* simdisk_lie_astray makes the cached content of these dirty sectors get lost or misdirected when
 * it becomes durable. The entries must be reserved. */
void simdisk_lie_astray(struct octo_simdisk *disk, uint32_t index, uint32_t sector_first,
                        uint32_t sector_count, uint32_t astray);

/* simdisk_lie_covered records that a write overwrites the cached content. If `kept` is true, that
 * content becomes the older one. */
void simdisk_lie_covered(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                         struct simdisk_sector *sector, bool kept);

/* simdisk_lie_forsaken records that the cached content, or only the older one, will not become
 * durable. */
void simdisk_lie_forsaken(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                          struct simdisk_sector *sector, bool only_older);

/* simdisk_lie_durable makes `content` (the cached or the older slot) the sector's durable content.
 * It also reaches the disk, unless its write is lost or misdirected. The function disposes of the
 * previous durable slot. */
void simdisk_lie_durable(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                         struct simdisk_sector *sector, uint32_t content);

/* simdisk_lie_land writes misdirected cached content to its wrong destination, if it has one. */
void simdisk_lie_land(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                      const struct simdisk_sector *sector);

/* simdisk_lie_torn writes the first `bytes` of the cached content over a corrupted sector. It
 * returns true if the sector stays corrupted. */
bool simdisk_lie_torn(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                      const struct simdisk_sector *sector, uint32_t bytes);

/* simdisk_lies_show makes all lies visible after the page cache is lost. No sector may be dirty. */
void simdisk_lies_show(struct octo_simdisk *disk);

/* simdisk_lies_restart clears `revealed` in every entry, because the process has ended. */
void simdisk_lies_restart(struct octo_simdisk *disk);

/* simdisk_lies_forget removes a file's lies and former contents, and restores the correct
 * content. */
void simdisk_lies_forget(struct octo_simdisk *disk, uint32_t index);

/* simdisk_lies_readable returns how many bytes of the range precede the first unreadable sector.
 * simdisk_lies_reveal makes the lies in a range visible, for a read that bypasses the page
 * cache. */
uint64_t simdisk_lies_readable(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                               uint64_t length);
void simdisk_lies_reveal(struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                         uint64_t length);

/* simdisk_misread.c */

/* Misdirected reads:
 * - simdisk_misread_keep records that the page cache has other sectors' bytes for this range.
 * - simdisk_misread_apply puts those bytes into a read's result, except in sectors written since.
 * - simdisk_misread_drop removes the records that overlap a range.
 * - simdisk_misread_forget removes all records of a file, or of all files (SIMDISK_FILE_NONE). */
void simdisk_misread_keep(struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                          uint64_t length, uint32_t shift);
void simdisk_misread_apply(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                           uint8_t *bytes, uint64_t length);
void simdisk_misread_drop(struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                          uint64_t length);
void simdisk_misread_forget(struct octo_simdisk *disk, uint32_t index);

/* simdisk_garbage fills a slot with bytes derived from `bits`. simdisk_cut zeroes the part of a
 * sector that lies at or beyond the file offset `end`. */
void simdisk_garbage(uint8_t *to, uint64_t bits);
void simdisk_cut(uint8_t *content, uint32_t number, uint64_t end);

/* simdisk_directory.c */

/* simdisk_find and simdisk_find_durable return the file with this name, or SIMDISK_FILE_NONE.
 * simdisk_lookup is simdisk_find with a cache. */
uint32_t simdisk_lookup(struct octo_simdisk *disk, simdisk_name name);
uint32_t simdisk_find(const struct octo_simdisk *disk, simdisk_name name);
uint32_t simdisk_find_durable(const struct octo_simdisk *disk, simdisk_name name);

/* simdisk_directory_space makes space for one more change and, for a CREATE, one more file. If
 * necessary, it makes the oldest changes durable. It returns false if that is not enough. */
bool simdisk_directory_space(struct octo_simdisk *disk, const struct octo_disk_op *op,
                             const struct octo_disk_host *host) OCTO_MUST_USE;

/* simdisk_directory_change does CREATE, UNLINK or RENAME in the cached directory. *change is the
 * serial of the change in flight, 0 if there was nothing to do. OK or NOT_FOUND. */
enum octo_err simdisk_directory_change(struct octo_simdisk *disk, const struct octo_disk_op *op,
                                       uint64_t *change) OCTO_MUST_USE;
void simdisk_directory_changed(struct octo_simdisk *disk, uint64_t change);

/* simdisk_directory_sync_end completes a DIR_SYNC: with any fault the changes are never durable. */
void simdisk_directory_sync_end(struct octo_simdisk *disk, uint64_t stamp, uint64_t fault,
                                const struct octo_disk_host *host);

/* simdisk_directory_numbers writes the numbers of the files of a kind, rising, as names (the cached
 * or the durable ones) say; numbers has SIMDISK_FILES_MAX places. Returns how many. */
uint32_t simdisk_directory_numbers(const struct octo_simdisk *disk, const simdisk_name *names,
                                   uint8_t kind, uint32_t *numbers);

/* simdisk_directory_apply makes one change durable; it stays in the list. */
void simdisk_directory_apply(struct octo_simdisk *disk, const struct simdisk_change *change,
                             const struct octo_disk_host *host);

/* simdisk_file_release frees a file if nothing refers to it any more. */
void simdisk_file_release(struct octo_simdisk *disk, uint32_t index);

#endif
