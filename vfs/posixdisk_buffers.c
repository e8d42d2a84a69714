/* Reuses the buffers of READs and LISTs.
 *
 * A fresh buffer of a few MiB costs a page fault for every 4 KiB, which doubled the time of reads
 * from the page cache. Recovery reads both log copies in windows of equal size, two at a time, and
 * each window goes to the caller before the next is requested. Two buffers are therefore enough.
 * Only the owner's thread calls these functions. */
#include "vfs/posixdisk.h"

#include <stdlib.h>

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define BUFFERS_PASS 1
#endif
#endif
#if defined(__SANITIZE_ADDRESS__)
#define BUFFERS_PASS 1
#endif
#ifndef BUFFERS_PASS
#define BUFFERS_PASS 0 /* 1: keep no buffers, so that the sanitizer detects late uses */
#endif

struct posixdisk_buffer posixdisk_buffer_take(struct octo_posixdisk *disk, uint32_t size)
{
    for (uint32_t i = 0; i < POSIXDISK_BUFFERS; i++) {
        const struct posixdisk_buffer kept = disk->kept[i];
        if (kept.size >= size && kept.size / 2 <= size) {
            disk->kept[i] = (struct posixdisk_buffer){0};
            return kept;
        }
    }
    return (struct posixdisk_buffer){.bytes = malloc(size), .size = size};
}

void posixdisk_buffer_give(struct octo_posixdisk *disk, struct posixdisk_buffer buffer)
{
    struct posixdisk_buffer *least = &disk->kept[0];

    if (BUFFERS_PASS || buffer.size < POSIXDISK_BUFFER_LEAST) {
        free(buffer.bytes);
        return;
    }
    for (uint32_t i = 1; i < POSIXDISK_BUFFERS; i++) {
        if (disk->kept[i].size < least->size)
            least = &disk->kept[i];
    }
    free(least->bytes);
    *least = buffer;
}

void posixdisk_buffers_free(struct octo_posixdisk *disk)
{
    for (uint32_t i = 0; i < POSIXDISK_BUFFERS; i++)
        free(disk->kept[i].bytes);
}
