/* ALLOCATE on a POSIX disk: space that can be written without any change of metadata.
 *
 * fallocate reserves space in extents that are marked as unwritten. The first write to one has to
 * clear the mark, and the fdatasync after it waits for the file system's journal. So zeros are
 * really written. Measured on ext4 over a virtual disk, a write and its fdatasync after fallocate
 * alone take 1.5 times (4 KiB) and 1.7 times (64 KiB) as long as after zeros, and 2 times or more
 * with 1 MiB. The zeros cost about 1 ms a MiB, once, off the path of a commit.
 *
 * Only what holds nothing is written: beyond the end, and in holes (lseek says so of unwritten
 * extents too). A file that is used again under a new name costs nothing. A snapshot's space is
 * only reserved: it is written in large pieces, no commit waits for it, and as many zeros as a
 * state may be large would be written after each snapshot. So is a segment's while the log's writes
 * are large: such a load is limited by bandwidth, and zeros would double what it writes.
 */
#include "vfs/posixdisk.h"

#include <errno.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* After each piece of zeros, while commits go on: until the log has grown by this part of it, so
 * that the next segment is there long before the present one is full; at most so many pauses. */
#define PAUSE_NS 100000
#define PAUSES   100u
#define LOG_PART 4u

#define LARGE_WRITE_BYTES (40u << 10)

/* Nobody waits for zeros, and they would take the disk from those who wait for a commit. A log that
 * rests is in nobody's way. */
static void make_way(struct octo_posixdisk *disk, uint64_t before, uint64_t piece)
{
    const struct timespec pause = {.tv_nsec = PAUSE_NS};

    if (atomic_load(&disk->log_written) == before)
        return;
    for (uint32_t i = 0; i < PAUSES && atomic_load(&disk->log_written) - before < piece / LOG_PART;
         i++)
        (void)nanosleep(&pause, NULL);
}

/* O_DIRECT, whatever the option says: a segment of dirty pages, flushed at once by its sync, is in
 * the way of the log's own syncs. While 64 MiB files were allocated and synced one after another,
 * the commits beside them (4 KiB to two files) took 1.3 ms at their 90th and 12 ms at their 99th
 * percentile, and 5 to 26 ms and 30 ms when the zeros went through the page cache. */
static int write_zeros(struct octo_posixdisk *disk, struct posixdisk_file *file, uint64_t from,
                       uint64_t to)
{
    int error = 0;
    while (from < to && error == 0) {
        /* Up to a multiple of the buffer's size, so that what follows is aligned. */
        const uint64_t room = POSIXDISK_ZEROS_BYTES - from % POSIXDISK_ZEROS_BYTES;
        const int direct = posixdisk_file_direct(disk, file);
        const uint64_t before = atomic_load(&disk->log_written);
        const uint64_t piece = posixdisk_write(disk, file->descriptor, direct, disk->zeros,
                                               octo_min_u64(room, to - from), from, &error);
        from += piece;
        make_way(disk, before, piece);
    }
    return error;
}

/* The first byte at or after `from` that is data, or that is none; `end` if there is none before. A
 * file system that cannot tell says that all is data. */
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
        error = 0; /* then the zeros alone take the space */
    const bool reserved = !unsupported && (op->file.kind == OCTO_FILE_SNAPSHOT ||
                                           atomic_load(&disk->log_write_mean) >= LARGE_WRITE_BYTES);
    if (error == 0 && !reserved)
        error = fill_holes(disk, file, offset, octo_min_u64(end, octo_max_u64(size, offset)));
    if (error == 0 && !reserved)
        error = write_zeros(disk, file, octo_max_u64(size, offset), end);
    /* What was taken before it failed is given back: a full disk has use for it. */
    if (error != 0)
        posixdisk_file_cut(disk, file, size, changes);
    return posixdisk_error(error);
}
