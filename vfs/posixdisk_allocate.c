/* ALLOCATE on a POSIX disk: it provides space that can be written without changing metadata.
 *
 * fallocate reserves extents that are flagged as unwritten. The first write to one must clear the
 * flag, and the following fdatasync waits for the file system's journal. We therefore write real
 * zeros. On ext4 over a virtual disk, a write and its fdatasync after fallocate alone take 1.5
 * times (4 KiB), 1.7 times (64 KiB) and 2 times or more (1 MiB) as long as after zeros. The zeros
 * cost about 1 ms per MiB, once, outside the commit path.
 *
 * Zeros go only beyond the end of the file and into holes; lseek also reports unwritten extents as
 * holes. Reusing a file under a new name therefore costs nothing.
 *
 * In two cases the space is only reserved:
 * - For a snapshot. It is written in large chunks, no commit waits for it, and the zeros would be
 *   as large as the state each time.
 * - For a segment, while the log's writes are large. Such a load is limited by bandwidth, and zeros
 *   would double the bytes written. */
#include "vfs/posixdisk.h"

#include <errno.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* While commits continue, each chunk of zeros is followed by at most PAUSES pauses, until the log
 * has grown by 1 / LOG_PART of the chunk. The next segment is still ready long before the current
 * one is full. */
#define PAUSE_NS 100000
#define PAUSES   100u
#define LOG_PART 4u

#define LARGE_WRITE_BYTES (40u << 10)

/* The zeros are not urgent, and would take disk time from commits. There is no pause while the log
 * is idle. */
static void make_way(struct octo_posixdisk *disk, uint64_t before, uint64_t piece)
{
    const struct timespec pause = {.tv_nsec = PAUSE_NS};

    if (atomic_load(&disk->log_written) == before)
        return;
    for (uint32_t i = 0; i < PAUSES && atomic_load(&disk->log_written) - before < piece / LOG_PART;
         i++)
        (void)nanosleep(&pause, NULL);
}

/* Zeros use O_DIRECT regardless of the option, because flushing a whole segment of dirty pages
 * delays the log's own syncs. While 64 MiB files were allocated and synced in sequence, concurrent
 * commits (4 KiB to two files) took 1.3 ms at the 90th and 12 ms at the 99th percentile. With zeros
 * through the page cache, they took 5 to 26 ms and 30 ms. */
static int write_zeros(struct octo_posixdisk *disk, struct posixdisk_file *file, uint64_t from,
                       uint64_t to)
{
    int error = 0;
    while (from < to && error == 0) {
        /* Stop at a multiple of the buffer's size, so that later writes are aligned. */
        const uint64_t space = POSIXDISK_ZEROS_BYTES - from % POSIXDISK_ZEROS_BYTES;
        const int direct = posixdisk_file_direct(disk, file);
        const uint64_t before = atomic_load(&disk->log_written);
        const uint64_t piece = posixdisk_write(disk, file->descriptor, direct, disk->zeros,
                                               octo_min_u64(space, to - from), from, &error);
        from += piece;
        make_way(disk, before, piece);
    }
    return error;
}

/* Returns the offset of the first data (SEEK_DATA) or hole (SEEK_HOLE) at or after `from`, at most
 * `end`. If the file system cannot tell, everything counts as data. */
static uint64_t seek(const struct posixdisk_file *file, uint64_t from, uint64_t end, int whence)
{
    const off_t found = lseek(file->descriptor, (off_t)from, whence);
    if (found >= 0)
        return octo_min_u64((uint64_t)found, end);
    return whence == SEEK_DATA && errno != ENXIO ? from : end;
}

static int fill_holes(struct octo_posixdisk *disk, struct posixdisk_file *file, uint64_t from,
                      uint64_t to)
{
    int error = 0;
    while (from < to && error == 0) {
        const uint64_t hole = seek(file, from, to, SEEK_HOLE);
        const uint64_t data = hole < to ? seek(file, hole, to, SEEK_DATA) : to;
        error = write_zeros(disk, file, hole, data);
        from = data;
    }
    return error;
}

static int size_of(const struct posixdisk_file *file, uint64_t *size)
{
    struct stat status;
    if (fstat(file->descriptor, &status) != 0)
        return errno;
    *size = (uint64_t)status.st_size;
    return 0;
}

enum octo_err posixdisk_allocate(struct octo_posixdisk *disk, struct posixdisk_file *file,
                                 const struct octo_disk_op *op)
{
    const uint64_t offset = op->offset;
    const uint64_t length = op->length;
    const uint64_t end = offset + length;
    const uint64_t changes = posixdisk_file_changes(disk, file);
    uint64_t size = 0;
    int error = size_of(file, &size);
    if (error != 0 || length == 0)
        return posixdisk_error(error);
    do {
        error = -disk->calls->allocate(file->descriptor, offset, length);
    } while (error == EINTR);
    const bool unsupported = error == EOPNOTSUPP || error == ENOSYS;
    if (unsupported)
        error = 0; /* the zeros alone then allocate the space */
    const bool reserved = !unsupported && (op->file.kind == OCTO_FILE_SNAPSHOT ||
                                           atomic_load(&disk->log_write_mean) >= LARGE_WRITE_BYTES);
    if (error == 0 && !reserved)
        error = fill_holes(disk, file, offset, octo_min_u64(end, octo_max_u64(size, offset)));
    if (error == 0 && !reserved)
        error = write_zeros(disk, file, octo_max_u64(size, offset), end);
    /* Release any space that was allocated before the failure, because a full disk needs it. */
    if (error != 0)
        posixdisk_file_cut(disk, file, size, changes);
    return posixdisk_error(error);
}
