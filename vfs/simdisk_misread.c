/* Misdirected reads. The page cache keeps the wrong bytes, and later reads return them until a read
 * bypasses the cache, the sectors are written, or the power fails. A kill changes nothing. */
#include "vfs/simdisk.h"

void simdisk_misread_keep(struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                          uint64_t length, uint32_t shift)
{
    const uint64_t first = octo_align_up(offset, SIMDISK_SLOT_BYTES) / SIMDISK_SLOT_BYTES;
    const uint64_t end = (offset + length) / SIMDISK_SLOT_BYTES;

    if (first >= end)
        return;
    simdisk_misread_drop(disk, index, offset, length);
    struct simdisk_misread *misread = &disk->misreads[disk->misread_next];
    disk->misread_next = (disk->misread_next + 1) % SIMDISK_MISREADS_MAX;
    disk->misread_count += misread->count == 0;
    *misread = (struct simdisk_misread){
        .file = index, .first = (uint32_t)first, .count = (uint32_t)(end - first), .shift = shift};
}

/* Copies one sector's wrong cached bytes into the result, within [offset, offset + length). */
static void sector_apply(const struct octo_simdisk *disk, const struct simdisk_misread *misread,
                         uint32_t number, uint64_t offset, uint8_t *bytes, uint64_t length)
{
    const uint64_t start = (uint64_t)number * SIMDISK_SLOT_BYTES;
    const uint64_t from = octo_max_u64(start, offset);
    const uint64_t end = octo_min_u64(start + SIMDISK_SLOT_BYTES, offset + length);
    const struct simdisk_sector *sector =
        simdisk_tree_find(&disk->pool, &disk->files[misread->file], number);

    if (sector != NULL && (sector->flags & ~SIMDISK_LIE) != 0)
        return;
    const uint32_t got = simdisk_cache_read(disk, misread->file,
                                            from + (uint64_t)misread->shift * SIMDISK_SLOT_BYTES,
                                            bytes + (from - offset), (uint32_t)(end - from));
    memset(bytes + (from - offset) + got, 0, end - from - got);
}

void simdisk_misread_apply(const struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                           uint8_t *bytes, uint64_t length)
{
    for (uint32_t i = 0; i < SIMDISK_MISREADS_MAX && disk->misread_count > 0 && length > 0; i++) {
        const struct simdisk_misread *misread = &disk->misreads[i];
        if (misread->count == 0 || misread->file != index)
            continue;
        const uint64_t first = octo_max_u64(misread->first, offset / SIMDISK_SLOT_BYTES);
        const uint64_t last = (offset + length - 1) / SIMDISK_SLOT_BYTES;
        for (uint64_t number = first; number <= last && number - misread->first < misread->count;
             number++)
            sector_apply(disk, misread, (uint32_t)number, offset, bytes, length);
    }
}

void simdisk_misread_drop(struct octo_simdisk *disk, uint32_t index, uint64_t offset,
                          uint64_t length)
{
    for (uint32_t i = 0; i < SIMDISK_MISREADS_MAX && disk->misread_count > 0; i++) {
        struct simdisk_misread *misread = &disk->misreads[i];
        const uint64_t start = (uint64_t)misread->first * SIMDISK_SLOT_BYTES;
        const uint64_t end = start + (uint64_t)misread->count * SIMDISK_SLOT_BYTES;
        if (misread->count == 0 || misread->file != index || offset >= end ||
            offset + length <= start)
            continue;
        misread->count = 0;
        disk->misread_count--;
    }
}

void simdisk_misread_forget(struct octo_simdisk *disk, uint32_t index)
{
    for (uint32_t i = 0; i < SIMDISK_MISREADS_MAX && disk->misread_count > 0; i++) {
        struct simdisk_misread *misread = &disk->misreads[i];
        if (misread->count == 0 || (index != SIMDISK_FILE_NONE && misread->file != index))
            continue;
        misread->count = 0;
        disk->misread_count--;
    }
}
