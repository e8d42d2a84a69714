/* The page cache of one file: writes, reads and syncs, sector by sector. */
#include "vfs/simdisk.h"

#if defined(__x86_64__)
#include <immintrin.h>
#endif

/* ---- Lists of sectors ------------------------------------------------------------------------ */

/* Searches from the end, so that an append, the usual case, takes one step. */
static inline void list_insert(struct octo_simdisk *disk, uint32_t index, struct simdisk_list *list,
                               uint32_t number, struct simdisk_sector *sector)
{
    const struct simdisk_file *file = &disk->files[index];
    uint32_t previous = list->last;
    uint32_t next = SIMDISK_SECTOR_NONE;
    struct simdisk_sector *before = NULL;
    struct simdisk_sector *after = NULL;
    while (previous != SIMDISK_SECTOR_NONE) {
        octo_assert(previous != number);
        before = simdisk_tree_find(&disk->pool, file, previous);
        if (previous < number)
            break;
        next = previous;
        after = before;
        previous = before->previous;
        before = NULL;
    }
    sector->previous = previous;
    sector->next = next;
    if (before != NULL)
        before->next = number;
    else
        list->first = number;
    if (after != NULL)
        after->previous = number;
    else
        list->last = number;
}

static inline void list_remove(struct octo_simdisk *disk, uint32_t index, struct simdisk_list *list,
                               const struct simdisk_sector *sector)
{
    const struct simdisk_file *file = &disk->files[index];
    if (sector->previous != SIMDISK_SECTOR_NONE)
        simdisk_tree_find(&disk->pool, file, sector->previous)->next = sector->next;
    else
        list->first = sector->next;
    if (sector->next != SIMDISK_SECTOR_NONE)
        simdisk_tree_find(&disk->pool, file, sector->next)->previous = sector->previous;
    else
        list->last = sector->previous;
}

/* ---- Reports --------------------------------------------------------------------------------- */

void simdisk_report_flush(struct simdisk_report *report, const struct octo_simdisk *disk,
                          uint32_t index, const struct octo_disk_host *host)
{
    const simdisk_name name = disk->durable_names[index];
    if (report->count > 0 && name != 0 && host->durable != NULL)
        host->durable(host->context, simdisk_file_of(name),
                      (uint64_t)report->first * SIMDISK_SLOT_BYTES,
                      (uint64_t)report->count * SIMDISK_SLOT_BYTES);
    report->count = 0;
}

void simdisk_report_add(struct simdisk_report *report, const struct octo_simdisk *disk,
                        uint32_t index, uint32_t number, const struct octo_disk_host *host)
{
    if (report->count > 0 && report->first + report->count != number)
        simdisk_report_flush(report, disk, index, host);
    if (report->count == 0)
        report->first = number;
    report->count++;
}

/* ---- A sector's contents --------------------------------------------------------------------- */

/* Extends the durable size to the end of this sector, but not beyond the file's size. */
static void durable_reaches(struct simdisk_file *file, uint32_t number)
{
    const uint64_t end = ((uint64_t)number + 1) * SIMDISK_SLOT_BYTES;
    file->durable_size = octo_max_u64(file->durable_size, octo_min_u64(end, file->size));
}

__attribute__((noinline, cold)) static void overlay_end(struct octo_simdisk *disk, uint32_t index,
                                                        uint32_t number,
                                                        struct simdisk_sector *sector)
{
    struct simdisk_file *file = &disk->files[index];
    if (sector->older != SIMDISK_SLOT_NONE)
        simdisk_pool_give(&disk->pool, sector->older);
    sector->older = SIMDISK_SLOT_NONE;
    sector->flags &= (uint16_t)~SIMDISK_MIXED;
    simdisk_lie_forsaken(disk, index, number, sector, true);
    octo_assert(file->overlaid > 0);
    file->overlaid--;
}

static inline void drop_older(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                              struct simdisk_sector *sector)
{
    if (sector->older != SIMDISK_SLOT_NONE || (sector->flags & SIMDISK_MIXED) != 0)
        overlay_end(disk, index, number, sector);
}

/* Makes a dirty or lost sector clean. The caller decides which content it keeps. */
static void sector_clean(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                         struct simdisk_sector *sector)
{
    struct simdisk_file *file = &disk->files[index];
    octo_assert(sector->cache != sector->durable);
    drop_older(disk, index, number, sector);
    const bool lost = (sector->flags & SIMDISK_LOST) != 0;
    list_remove(disk, index, lost ? &file->lost : &file->dirty, sector);
    sector->flags &= SIMDISK_LIE;
}

void simdisk_cache_settle(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                          struct simdisk_sector *sector)
{
    sector_clean(disk, index, number, sector);
    simdisk_lie_durable(disk, index, number, sector, sector->cache);
    durable_reaches(&disk->files[index], number);
}

void simdisk_cache_revert(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                          struct simdisk_sector *sector)
{
    sector_clean(disk, index, number, sector);
    simdisk_pool_give(&disk->pool, sector->cache);
    simdisk_lie_forsaken(disk, index, number, sector, false);
    const struct simdisk_lie *lie = simdisk_lie_find(disk, index, number, sector);
    sector->cache = lie != NULL ? lie->slot : sector->durable;
}

#if defined(__x86_64__)
__attribute__((target("avx2"))) static inline void slot_copy_avx2(void *to, const void *from)
{
#pragma GCC unroll 16
    for (size_t i = 0; i < SIMDISK_SLOT_BYTES / sizeof(__m256i); i++)
        _mm256_storeu_si256((__m256i_u *)to + i, _mm256_loadu_si256((const __m256i_u *)from + i));
}
#endif

/* simdisk_slot_copy, with AVX2 where available. */
static void slot_write(void *to, const void *from)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) {
        slot_copy_avx2(to, from);
        return;
    }
#endif
    simdisk_slot_copy(to, from);
}

/* ---- Writes ---------------------------------------------------------------------------------- */

/* Returns a slot for new cached content. It starts as a copy of `present`, unless the whole sector
 * is overwritten. */
static uint32_t copy_for_write(struct octo_simdisk *disk, uint32_t present, bool whole)
{
    const uint32_t slot = simdisk_pool_take(&disk->pool);
    if (!whole)
        simdisk_slot_copy(simdisk_slot(&disk->pool, slot), simdisk_content(&disk->pool, present));
    return slot;
}

/* Handles a write over completed but unsynced content. If a sync in flight covers that content, it
 * must be durable when the sync succeeds, so it becomes durable now. Otherwise it is kept while the
 * new write is in flight, for a sync that may be submitted meanwhile. Returns true if the sector is
 * now clean. */
__attribute__((noinline)) static bool overlay(struct octo_simdisk *disk, uint32_t index,
                                              uint32_t number, struct simdisk_sector *sector,
                                              bool whole, const struct octo_disk_host *host)
{
    struct simdisk_file *file = &disk->files[index];
    octo_assert(sector->older == SIMDISK_SLOT_NONE);
    if (file->syncs > 0 && sector->stamp < file->sync_stamp) {
        struct simdisk_report report = {0};
        simdisk_cache_settle(disk, index, number, sector);
        simdisk_report_add(&report, disk, index, number, host);
        simdisk_report_flush(&report, disk, index, host);
        return true;
    }
    simdisk_lie_covered(disk, index, number, sector, true);
    sector->older = sector->cache;
    sector->cache = copy_for_write(disk, sector->older, whole);
    file->overlaid++;
    return false;
}

/* Makes the sector dirty, and its cached content writable. */
static void sector_open(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                        struct simdisk_sector *sector, bool whole,
                        const struct octo_disk_host *host)
{
    struct simdisk_file *file = &disk->files[index];
    if ((sector->flags & SIMDISK_LOST) != 0) {
        list_remove(disk, index, &file->lost, sector);
        list_insert(disk, index, &file->dirty, number, sector);
        sector->flags = SIMDISK_DIRTY | (sector->flags & SIMDISK_LIE);
        return;
    }
    if ((sector->flags & SIMDISK_DIRTY) != 0 && sector->inflight > 0) {
        if ((sector->flags & SIMDISK_MIXED) == 0 && sector->older == SIMDISK_SLOT_NONE)
            file->overlaid++;
        sector->flags |= SIMDISK_MIXED;
        simdisk_lie_covered(disk, index, number, sector, false);
        return;
    }
    if ((sector->flags & SIMDISK_DIRTY) != 0 && !overlay(disk, index, number, sector, whole, host))
        return;
    octo_assert(sector->cache == sector->durable || sector->flags == SIMDISK_LIE);
    sector->cache = copy_for_write(disk, sector->durable, whole);
    sector->flags |= SIMDISK_DIRTY;
    list_insert(disk, index, &file->dirty, number, sector);
}

__attribute__((noinline)) void simdisk_cache_write(struct octo_simdisk *disk, uint32_t index,
                                                   uint64_t offset, const uint8_t *data,
                                                   uint32_t size, const struct octo_disk_host *host)
{
    struct simdisk_file *file = &disk->files[index];
    uint64_t at = offset;
    uint32_t left = size;
    while (left > 0) {
        const uint32_t number = (uint32_t)(at / SIMDISK_SLOT_BYTES);
        const uint32_t from = (uint32_t)(at % SIMDISK_SLOT_BYTES);
        const uint32_t piece = (uint32_t)octo_min_u64(left, SIMDISK_SLOT_BYTES - from);
        const bool whole = piece == SIMDISK_SLOT_BYTES;
        struct simdisk_sector *sector = simdisk_tree_get(&disk->pool, file, number);
        sector_open(disk, index, number, sector, whole, host);
        octo_assert(sector->inflight < UINT16_MAX);
        sector->inflight++;
        if (!whole) {
            memcpy(simdisk_content_edit(&disk->pool, &sector->cache) + from, data, piece);
        } else if (octo_get_u64(data) == 0 && memcmp(data, simdisk_zeros, piece) == 0) {
            sector->cache |= SIMDISK_SLOT_BLANK;
        } else {
            sector->cache &= ~SIMDISK_SLOT_BLANK;
            slot_write(simdisk_slot(&disk->pool, sector->cache), data);
        }
        data += piece;
        at += piece;
        left -= piece;
    }
    /* The size grows last, because content that sector_open made durable predates the new end. */
    if (size > 0)
        file->size = octo_max_u64(file->size, at);
}

void simdisk_cache_written(struct octo_simdisk *disk, uint32_t index, uint32_t sector_first,
                           uint32_t sector_count)
{
    struct simdisk_file *file = &disk->files[index];
    for (uint32_t number = sector_first; number - sector_first < sector_count; number++) {
        struct simdisk_sector *sector = simdisk_tree_find(&disk->pool, file, number);
        octo_assert(sector != NULL);
        octo_assert(sector->inflight > 0);
        sector->inflight--;
        if (sector->inflight > 0)
            continue;
        sector->stamp = disk->stamp;
        drop_older(disk, index, number, sector);
    }
}

bool simdisk_cache_has_space(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                             uint32_t size)
{
    const struct simdisk_file *file = &disk->files[index];
    if (size == 0 || (offset >= file->allocated.first && offset + size <= file->allocated.end))
        return true;
    /* Search from the end, where an append would lack space. */
    uint64_t number = (offset + size - 1) / SIMDISK_SLOT_BYTES + 1;
    while (number-- > offset / SIMDISK_SLOT_BYTES) {
        const uint64_t start = number * SIMDISK_SLOT_BYTES;
        if (start >= file->allocated.first && start + SIMDISK_SLOT_BYTES <= file->allocated.end)
            continue;
        const struct simdisk_sector *sector =
            simdisk_tree_find(&disk->pool, file, (uint32_t)number);
        if (sector == NULL ||
            (sector->cache == SIMDISK_SLOT_NONE && sector->durable == SIMDISK_SLOT_NONE))
            return false;
    }
    return true;
}

/* ---- Reads ----------------------------------------------------------------------------------- */

/* Copies bytes from `at` on that lie in one sector. */
static void piece_read(const struct octo_simdisk *disk, const struct simdisk_file *file,
                       uint64_t at, uint8_t *to, uint32_t size)
{
    const struct simdisk_sector *sector =
        simdisk_tree_find(&disk->pool, file, (uint32_t)(at / SIMDISK_SLOT_BYTES));
    const uint32_t slot = sector == NULL ? SIMDISK_SLOT_NONE : sector->cache;

    memmove(to, simdisk_content(&disk->pool, slot) + at % SIMDISK_SLOT_BYTES, size);
}

typedef void sector_copier(void *to, const void *from);

/* Copies whole sectors of one leaf, whose entries are adjacent. `sector` is NULL if there is no
 * leaf. */
static inline void leaf_copy(const struct octo_simdisk *disk, const struct simdisk_sector *sector,
                             uint8_t *to, uint32_t count, sector_copier *copy)
{
    if (sector == NULL) {
        for (uint32_t i = 0; i < count; i++)
            copy(to + (size_t)i * SIMDISK_SLOT_BYTES, simdisk_zeros);
        return;
    }
    for (uint32_t i = 1; i < count; i++) {
        if (sector[i].cache != SIMDISK_SLOT_NONE && sector[i].cache < SIMDISK_SLOT_BLANK)
            simdisk_slot_fetch(simdisk_slot(&disk->pool, sector[i].cache));
    }
    for (uint32_t i = 0; i < count; i++)
        copy(to + (size_t)i * SIMDISK_SLOT_BYTES, simdisk_content(&disk->pool, sector[i].cache));
}

#if defined(__x86_64__)
__attribute__((target("avx2"))) OCTO_FLAT static void leaf_copy_avx2(
    const struct octo_simdisk *disk, const struct simdisk_sector *sector, uint8_t *to,
    uint32_t count)
{
    leaf_copy(disk, sector, to, count, slot_copy_avx2);
}
#endif

/* leaf_copy, with AVX2 where available. Every boot reads both log copies in full. */
static void leaf_read(const struct octo_simdisk *disk, const struct simdisk_sector *sector,
                      uint8_t *to, uint32_t count)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) {
        leaf_copy_avx2(disk, sector, to, count);
        return;
    }
#endif
    leaf_copy(disk, sector, to, count, simdisk_slot_copy);
}

uint32_t simdisk_cache_read(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                            uint8_t *to, uint32_t size)
{
    const struct simdisk_file *file = &disk->files[index];
    if (offset >= file->size)
        return 0;
    const uint32_t total = (uint32_t)octo_min_u64(size, file->size - offset);
    for (uint32_t done = 0; done < total;) {
        const uint64_t at = offset + done;
        const uint32_t number = (uint32_t)(at / SIMDISK_SLOT_BYTES);
        const uint32_t piece =
            (uint32_t)octo_min_u64(total - done, SIMDISK_SLOT_BYTES - at % SIMDISK_SLOT_BYTES);
        if (piece < SIMDISK_SLOT_BYTES) {
            piece_read(disk, file, at, to + done, piece);
            done += piece;
            continue;
        }
        const uint32_t count =
            (uint32_t)octo_min_u64((total - done) / SIMDISK_SLOT_BYTES,
                                   SIMDISK_LEAF_SECTORS - number % SIMDISK_LEAF_SECTORS);
        simdisk_leaf_fetch_next(&disk->pool, file, number);
        leaf_read(disk, simdisk_tree_find(&disk->pool, file, number), to + done, count);
        done += count * SIMDISK_SLOT_BYTES;
    }
    return total;
}

/* ---- Syncs ----------------------------------------------------------------------------------- */

/* Handles a sync that is submitted while a write is in flight over completed content. The sync
 * covers that content, but not the write. */
static void settle_older(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                         struct simdisk_sector *sector)
{
    struct simdisk_file *file = &disk->files[index];
    simdisk_lie_durable(disk, index, number, sector, sector->older);
    sector->older = SIMDISK_SLOT_NONE;
    octo_assert(file->overlaid > 0);
    file->overlaid--;
    durable_reaches(file, number);
}

uint64_t simdisk_cache_sync_begin(struct octo_simdisk *disk, uint32_t index,
                                  const struct octo_disk_host *host)
{
    struct simdisk_file *file = &disk->files[index];
    struct simdisk_report report = {0};
    uint32_t next;
    for (uint32_t number = file->overlaid > 0 ? file->dirty.first : SIMDISK_SECTOR_NONE;
         number != SIMDISK_SECTOR_NONE; number = next) {
        struct simdisk_sector *sector = simdisk_tree_find(&disk->pool, file, number);
        next = sector->next;
        if ((sector->flags & SIMDISK_MIXED) != 0)
            simdisk_cache_settle(disk, index, number, sector);
        else if (sector->older != SIMDISK_SLOT_NONE)
            settle_older(disk, index, number, sector);
        else
            continue;
        simdisk_report_add(&report, disk, index, number, host);
    }
    simdisk_report_flush(&report, disk, index, host);
    octo_assert(file->overlaid == 0);
    file->syncs++;
    file->sync_stamp = ++disk->stamp;
    return disk->stamp;
}

static bool covered(const struct simdisk_sector *sector, uint64_t stamp)
{
    return sector->inflight == 0 && sector->stamp < stamp;
}

OCTO_FLAT void simdisk_cache_sync_end(struct octo_simdisk *disk, uint32_t index, uint64_t stamp,
                                      uint64_t fault, const struct octo_disk_host *host)
{
    struct simdisk_file *file = &disk->files[index];
    struct simdisk_report report = {0};
    octo_assert(file->syncs > 0);
    file->syncs--;
    uint32_t next;
    for (uint32_t number = file->dirty.first; number != SIMDISK_SECTOR_NONE; number = next) {
        struct simdisk_sector *sector = simdisk_tree_find(&disk->pool, file, number);
        next = sector->next;
        if (!covered(sector, stamp))
            continue;
        if (fault == 0) {
            simdisk_cache_settle(disk, index, number, sector);
            simdisk_report_add(&report, disk, index, number, host);
        } else if (fault == 1) {
            simdisk_cache_revert(disk, index, number, sector);
        } else {
            list_remove(disk, index, &file->dirty, sector);
            list_insert(disk, index, &file->lost, number, sector);
            sector->flags = SIMDISK_LOST | (sector->flags & SIMDISK_LIE);
            simdisk_lie_forsaken(disk, index, number, sector, false);
        }
    }
    simdisk_report_flush(&report, disk, index, host);
}
