#include "vfs/peek/peek.h"

#include "vfs/simdisk.h"

#define RUN_SECTORS 64u

static_assert(SIMDISK_PEEK_FILES_MAX == SIMDISK_FILES_MAX, "a caller has space for all files");

uint32_t simdisk_peek_files(const struct octo_simdisk *disk, uint8_t kind,
                            uint32_t numbers[SIMDISK_PEEK_FILES_MAX])
{
    return simdisk_directory_numbers(disk, disk->names, kind, numbers);
}

uint32_t simdisk_peek(const struct octo_simdisk *disk, struct octo_file file, uint64_t offset,
                      uint8_t *bytes, uint32_t size)
{
    const uint32_t index = simdisk_find(disk, simdisk_name_of(file));

    return index == SIMDISK_FILE_NONE ? 0 : simdisk_cache_read(disk, index, offset, bytes, size);
}

/* Most of a log is holes and padding, so adjacent sectors of zeros are cleared at once. */
void simdisk_peek_durable(const struct octo_simdisk *disk, struct octo_file file, uint64_t offset,
                          uint8_t *bytes, uint32_t size)
{
    const uint64_t end = offset + size;
    uint64_t stored = offset;

    for (uint64_t first = offset / SIMDISK_SLOT_BYTES; first * SIMDISK_SLOT_BYTES < end;
         first += RUN_SECTORS) {
        const uint32_t count =
            (uint32_t)octo_min_u64((end - 1) / SIMDISK_SLOT_BYTES + 1 - first, RUN_SECTORS);
        const uint8_t *sectors[RUN_SECTORS];
        octo_simdisk_durable_sectors(disk, file, first, count, sectors);
        for (uint32_t i = 0; i < count; i++) {
            if (sectors[i] == NULL || sectors[i] == simdisk_zeros)
                continue;
            const uint64_t start = (first + i) * SIMDISK_SLOT_BYTES;
            const uint64_t from = octo_max_u64(start, offset);
            memset(bytes + (stored - offset), 0, from - stored);
            stored = octo_min_u64(start + SIMDISK_SLOT_BYTES, end);
            memcpy(bytes + (from - offset), sectors[i] + (from - start), stored - from);
        }
    }
    memset(bytes + (stored - offset), 0, end - stored);
}
