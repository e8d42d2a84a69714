/* A preloaded library (LD_PRELOAD) that injects faults into a node's disk and wall clock. The
 * faults are in the file that OCTO_FAULTS names, and the test changes them while the node runs.
 * The library replaces what octod calls, which is the C library's 64-bit functions. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define RANGES_MAX 16

/* Bytes of a file that cannot be read, or that the page cache has wrong. */
struct range {
    _Atomic int64_t stale; /* 0: reads fail with EIO; 1: buffered reads return other bytes */
    _Atomic int64_t inode; /* 0: all files */
    _Atomic int64_t from, to;
};

/* The file, in this order: 64 bits each, of the machine's byte order (Machine in
 * tests/cluster/rig.py). */
struct faults {
    _Atomic int64_t wall_ns;     /* the wall clock is so much ahead */
    _Atomic int64_t fail_one_in; /* of the writes and syncs fails with EIO; 0: none */
    _Atomic int64_t cut_one_in;  /* of the writes is short; 0: none */
    _Atomic int64_t full;        /* what needs new space fails with ENOSPC */
    _Atomic int64_t stall_us;    /* each sync takes so much longer */
    _Atomic int64_t hangs;       /* writes and syncs do not return */
    _Atomic int64_t system;      /* the type of the file system; 0: the real one */
    _Atomic int64_t calls;       /* counted here: writes and syncs */
    _Atomic int64_t affected;    /* and those of them that were not let through as they were */
    _Atomic int64_t bad_reads;   /* and reads that met a range */
    _Atomic int64_t range_count;
    struct range ranges[RANGES_MAX];
};

static struct faults none;
static struct faults *faults = &none;
static atomic_bool dropped[RANGES_MAX]; /* the page cache has dropped the pages of a stale range */

/* Declares `real`, the C library's own function. Another constructor may call before ours. */
#define REAL(name)                                              \
    static _Atomic(__typeof__(&(name))) known;                  \
    if (known == NULL)                                          \
        known = __extension__(__typeof__(&(name))) find(#name); \
    __typeof__(&(name)) const real = known

static void *find(const char *name)
{
    void *found = dlsym(RTLD_NEXT, name);
    if (found == NULL)
        abort();
    return found;
}

__attribute__((constructor)) static void begin(void)
{
    const char *path = getenv("OCTO_FAULTS");
    const int file = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (file < 0)
        return;
    void *map = mmap(NULL, sizeof *faults, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (map != MAP_FAILED)
        faults = map;
    (void)close(file);
}

static bool injects(int64_t one_in, int64_t call)
{
    if (one_in == 0 || call % one_in != 0)
        return false;
    atomic_fetch_add(&faults->affected, 1);
    return true;
}

static int fail(int error)
{
    errno = error;
    return -1;
}

/* What a write of direct access leaves undone begins on a block, as after the system's own. */
static size_t half(int file, size_t size)
{
    const size_t unit = (fcntl(file, F_GETFL) & O_DIRECT) != 0 ? 4096 : 1;
    const size_t part = size / 2 / unit * unit;
    return part == 0 ? size : part;
}

static bool grows(int file, off_t end)
{
    struct stat status;
    return fstat(file, &status) == 0 && end > status.st_size;
}

static bool meets(const struct range *range, int file, off_t from, off_t to)
{
    struct stat status;

    if (fstat(file, &status) != 0)
        abort();
    return (range->inode == 0 || range->inode == (int64_t)status.st_ino) && range->from < to &&
           from < range->to;
}

/* Changes the bytes of stale ranges, differently for each range. */
static void spoil(int file, uint8_t *bytes, off_t from, off_t to)
{
    for (int i = 0; i < faults->range_count; i++) {
        const struct range *range = &faults->ranges[i];
        if (range->stale == 0 || dropped[i] || !meets(range, file, from, to) ||
            (fcntl(file, F_GETFL) & O_DIRECT) != 0)
            continue;
        faults->bad_reads++;
        for (off_t at = from > range->from ? from : range->from; at < to && at < range->to; at++)
            bytes[at - from] ^= (uint8_t)(i + 1);
    }
}

/* Returns the number of this write or sync, once the disk does not hang. */
static int64_t call_begin(void)
{
    while (faults->hangs != 0)
        (void)nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    return ++faults->calls;
}

/* ---- In the C library's place ---------------------------------------------------------------- */

int clock_gettime(clockid_t clock, struct timespec *time)
{
    REAL(clock_gettime);
    const int result = real(clock, time);
    if (result == 0 && clock == CLOCK_REALTIME) {
        const int64_t second = 1000000000;
        const int64_t wall = time->tv_sec * second + time->tv_nsec + faults->wall_ns;
        time->tv_sec = wall / second;
        time->tv_nsec = wall % second;
    }
    return result;
}

/* A write that fails has done half of its work. */
ssize_t pwrite64(int file, const void *bytes, size_t size, off_t offset)
{
    REAL(pwrite64);
    const int64_t call = call_begin();

    if (faults->full != 0 && grows(file, offset + (off_t)size) && injects(1, call))
        return fail(ENOSPC);
    if (injects(faults->fail_one_in, call)) {
        (void)real(file, bytes, half(file, size), offset);
        return fail(EIO);
    }
    return real(file, bytes, injects(faults->cut_one_in, call) ? half(file, size) : size, offset);
}

int fdatasync(int file)
{
    REAL(fdatasync);
    const int64_t call = call_begin();

    if (faults->stall_us != 0) {
        const struct timespec pause = {.tv_sec = faults->stall_us / 1000000,
                                       .tv_nsec = faults->stall_us % 1000000 * 1000};
        (void)nanosleep(&pause, NULL);
        (void)injects(1, call);
    }
    return injects(faults->fail_one_in, call) ? fail(EIO) : real(file);
}

int fallocate64(int file, int mode, off_t offset, off_t size)
{
    REAL(fallocate64);

    if (faults->full != 0 && grows(file, offset + size) && injects(1, 1))
        return fail(ENOSPC);
    return real(file, mode, offset, size);
}

/* A read ends before an unreadable range, and fails if it begins there. */
ssize_t pread64(int file, void *bytes, size_t size, off_t offset)
{
    REAL(pread64);

    for (int i = 0; i < faults->range_count; i++) {
        const struct range *range = &faults->ranges[i];
        if (range->stale != 0 || !meets(range, file, offset, offset + (off_t)size))
            continue;
        faults->bad_reads++;
        if (range->from <= offset)
            return fail(EIO);
        size = (size_t)(range->from - offset);
    }
    const ssize_t result = real(file, bytes, size, offset);
    if (result > 0)
        spoil(file, bytes, offset, offset + result);
    return result;
}

int posix_fadvise64(int file, off_t offset, off_t size, int advice)
{
    REAL(posix_fadvise64);

    for (int i = 0; advice == POSIX_FADV_DONTNEED && i < faults->range_count; i++)
        if (meets(&faults->ranges[i], file, offset, offset + size))
            dropped[i] = true;
    return real(file, offset, size, advice);
}

int fstatfs64(int file, struct statfs64 *about)
{
    REAL(fstatfs64);
    const int result = real(file, about);

    if (result == 0 && faults->system != 0)
        about->f_type = (__typeof__(about->f_type))faults->system;
    return result;
}
