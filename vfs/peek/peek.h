/* What a process would read from a simulated disk now, with the unsynced changes in its page cache.
 * These calls take no time, and change nothing. This is not installed. */
#ifndef OCTO_VFS_PEEK_PEEK_H
#define OCTO_VFS_PEEK_PEEK_H

#include "vfs/vfs.h"

#define SIMDISK_PEEK_FILES_MAX 256u

/* simdisk_peek_files writes the numbers of the files of `kind`, and returns their count. */
uint32_t simdisk_peek_files(const struct octo_simdisk *disk, uint8_t kind,
                            uint32_t numbers[SIMDISK_PEEK_FILES_MAX]);

/* simdisk_peek returns how many bytes it has stored: fewer than `size` at the end of the file, and
 * 0 if there is no such file. */
uint32_t simdisk_peek(const struct octo_simdisk *disk, struct octo_file file, uint64_t offset,
                      uint8_t *bytes, uint32_t size);

/* simdisk_peek_durable stores `size` durable bytes instead, as octo_simdisk_durable_sector has
 * them. */
void simdisk_peek_durable(const struct octo_simdisk *disk, struct octo_file file, uint64_t offset,
                          uint8_t *bytes, uint32_t size);

#endif
