#include "vfs/peek/peek.h"

#include "vfs/simdisk.h"

_Static_assert(SIMDISK_PEEK_FILES_MAX == SIMDISK_FILES_MAX, "a caller has space for all files");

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
