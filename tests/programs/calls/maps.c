/* Memory maps, and the limits on them. */
#include "tests/programs/calls/calls.h"

#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/shm.h>

#define PAGE    4096L
#define MIB     (1L << 20)
#define BOTH    (PROT_READ | PROT_WRITE)
#define PRIVATE (MAP_PRIVATE | MAP_ANONYMOUS)

/* MADE prints whether a call has returned an address, or its error. */
#define MADE(expression) show(#expression, (expression) == MAP_FAILED ? -1 : 0)

static char *pages(long count, int protection, int flags, int file)
{
    return mmap(NULL, (size_t)(count * PAGE), protection, flags, file, 0);
}

static int file_of(const char *name, long count)
{
    const int file = open(name, O_RDWR | O_CREAT, 0600);

    return ftruncate(file, count * PAGE) == 0 ? file : -1;
}

/* Returns the signal that a child gets for a store, or 0. */
static int store(volatile char *address)
{
    const pid_t child = fork();

    if (child == 0) {
        signal(SIGSEGV, _exit);
        signal(SIGBUS, _exit);
        *address = 'x';
        _exit(0);
    }
    return ended(child) >> 8;
}

static void bad_arguments(void)
{
    char *const map = pages(3, BOTH, PRIVATE, -1);
    const int file = file_of("bad", 1);
    int ends[2];

    SHOW(pipe(ends));
    MADE(pages(0, BOTH, PRIVATE, -1));
    MADE(pages(1, BOTH, MAP_ANONYMOUS, -1));
    MADE(pages(1L << 40, PROT_NONE, PRIVATE, -1));
    MADE(pages(1, PROT_READ, MAP_PRIVATE, ends[0]));
    MADE(pages(1, PROT_READ, MAP_PRIVATE, open("bad", O_WRONLY)));
    MADE(pages(1, PROT_READ, MAP_PRIVATE, open("bad", O_PATH)));
    MADE(pages(1, PROT_READ, MAP_PRIVATE, open(".", O_RDONLY)));
    MADE(pages(1, BOTH, MAP_SHARED_VALIDATE | MAP_SYNC, file));
    MADE(mmap(map + 1, PAGE, BOTH, PRIVATE | MAP_FIXED, -1, 0));
    MADE(mmap(map, PAGE, BOTH, PRIVATE | MAP_FIXED_NOREPLACE, -1, 0));
    SHOW(munmap(map + 1, PAGE));
    SHOW(munmap(map, 0));
    SHOW(mprotect(map + 1, PAGE, PROT_READ));
    SHOW(mprotect(map, PAGE, 0x100));
    SHOW(mprotect(pages(1, PROT_READ, MAP_SHARED, open("bad", O_RDONLY)), PAGE, BOTH));
    SHOW(msync(map + 1, PAGE, MS_SYNC));
    SHOW(msync(map, PAGE, MS_SYNC | MS_ASYNC));
    SHOW(msync(map, PAGE, 0x100));
    SHOW(madvise(map, PAGE, 77));
    MADE(mremap(map, PAGE, 0, 0));
    MADE(mremap(map, 0, PAGE, MREMAP_MAYMOVE));
    MADE(mremap(map, PAGE, PAGE, MREMAP_FIXED, map + 2 * PAGE));
    MADE(mremap(map, 2 * PAGE, 2 * PAGE, MREMAP_FIXED | MREMAP_MAYMOVE, map + PAGE));
}

static void holes(void)
{
    char *const map = pages(3, BOTH, MAP_SHARED, file_of("holes", 3));
    unsigned char resident[3];

    SHOW(munmap(map + PAGE, 1));
    SHOW(munmap(map + PAGE, PAGE));
    SHOW(msync(map, PAGE, MS_SYNC));
    SHOW(msync(map, PAGE + 1, MS_SYNC));
    SHOW(msync(map, 3 * PAGE, MS_ASYNC));
    SHOW(msync(map + PAGE, 0, MS_SYNC));
    SHOW(mincore(map, 3 * PAGE, resident));
    SHOW(madvise(map, 3 * PAGE, MADV_RANDOM));
    SHOW(mlock(map + PAGE, 1));
    MADE(mremap(map + PAGE, PAGE, 2 * PAGE, MREMAP_MAYMOVE));
    MADE(mremap(map, 3 * PAGE, 4 * PAGE, MREMAP_MAYMOVE));
    SHOW(mprotect(map, 3 * PAGE, PROT_READ));
    SHOW(store(map));
    SHOW(store(map + PAGE));
    SHOW(store(map + 2 * PAGE));
    SHOW(mmap(map + PAGE, PAGE, BOTH, PRIVATE, -1, 0) == map + PAGE);
    SHOW(msync(map, 3 * PAGE, MS_SYNC));
}

static void moves(void)
{
    const int file = file_of("moved", 3);
    char *const place = pages(4, PROT_NONE, PRIVATE, -1);
    char *map = mmap(place, PAGE, BOTH, MAP_SHARED | MAP_FIXED, file, PAGE);
    char byte = 0;

    map[0] = 'a';
    MADE(mremap(map, PAGE, 2 * PAGE, 0));
    SHOW(munmap(place + PAGE, PAGE));
    SHOW(mremap(map, PAGE, 2 * PAGE, 0) == map);
    map[PAGE] = 'b';
    MADE(map = mremap(map, 2 * PAGE, 3 * PAGE, MREMAP_MAYMOVE));
    SHOW(msync(place, PAGE, MS_SYNC));
    SHOW(msync(map, 3 * PAGE, MS_SYNC));
    SHOW(map[0] + 256 * map[PAGE]);
    SHOW(store(map + 2 * PAGE));
    SHOW(ftruncate(file, 3 * PAGE + 1));
    SHOW(store(map + 3 * PAGE - 1));
    SHOW(ftruncate(file, 2 * PAGE));
    SHOW(store(map + PAGE));
    char *const twin = mremap(map, 0, PAGE, MREMAP_MAYMOVE);
    twin[0] = 'c';
    SHOW(map[0]);
    SHOW(mremap(map, 3 * PAGE, PAGE, 0) == map);
    SHOW(msync(map + PAGE, PAGE, MS_SYNC));
    SHOW(mremap(map, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, place + 3 * PAGE) ==
         place + 3 * PAGE);
    SHOW(place[3 * PAGE]++);
    SHOW(munmap(place + 3 * PAGE, PAGE) + munmap(twin, PAGE));
    SHOW(pread(file, &byte, 1, PAGE) == 1 ? byte : 0);
}

/* A map keeps its file open, and so its lock. */
static void closed_files(void)
{
    const int file = file_of("closed", 1), other = open("closed", O_RDONLY);
    char *const map = pages(1, BOTH, MAP_SHARED, file);

    SHOW(flock(file, LOCK_EX) || close(file) || unlink("closed"));
    SHOW(flock(other, LOCK_EX | LOCK_NB));
    memcpy(map, "kept", 4);
    SHOW(msync(map, PAGE, MS_SYNC) || munmap(map, PAGE));
    SHOW(flock(other, LOCK_EX | LOCK_NB));
    READ(other, 4);
}

static void advice(void)
{
    const int file = file_of("advised", 2);
    char *const shared = pages(2, BOTH, MAP_SHARED, file), *const own = pages(3, BOTH, PRIVATE, -1);
    char *const copy = pages(1, BOTH, MAP_PRIVATE, file);

    shared[0] = shared[PAGE] = own[0] = own[PAGE] = own[2 * PAGE] = 1;
    copy[0] = 2;
    SHOW(madvise(own + PAGE, PAGE, MADV_WIPEONFORK));
    SHOW(madvise(own + 2 * PAGE, PAGE, MADV_DONTFORK));
    SHOW(madvise(shared, PAGE, MADV_WIPEONFORK));
    const pid_t child = fork();
    if (child == 0) {
        SHOW(own[0] + 2 * own[PAGE]);
        SHOW(msync(own + 2 * PAGE, PAGE, MS_SYNC));
        _exit(0);
    }
    SHOW(ended(child));
    SHOW(madvise(own, 3 * PAGE, MADV_DOFORK));
    SHOW(store(own + 2 * PAGE));
    SHOW(madvise(own, PAGE, MADV_DONTNEED) + madvise(copy, PAGE, MADV_DONTNEED));
    SHOW(madvise(shared, PAGE, MADV_DONTNEED));
    printf("%d %d %d\n", own[0], copy[0], shared[0]);
    SHOW(madvise(own, PAGE, MADV_FREE));
    SHOW(madvise(shared, PAGE, MADV_FREE));
    SHOW(madvise(own, PAGE, MADV_REMOVE));
    SHOW(madvise(copy, PAGE, MADV_REMOVE));
    SHOW(madvise(shared + PAGE, PAGE, MADV_REMOVE));
    printf("%d %d\n", shared[0], shared[PAGE]);
    SHOW(mlock(own, 1));
    SHOW(madvise(own, PAGE, MADV_DONTNEED));
    SHOW(msync(own, PAGE, MS_INVALIDATE));
    SHOW(munlock(own, 1) || madvise(own, PAGE, MADV_DONTNEED));
}

static void segments(void)
{
    const int segment = shmget(IPC_PRIVATE, 3 * PAGE, 0600);
    char *const first = shmat(segment, NULL, 0), *const second = shmat(segment, NULL, SHM_RDONLY);
    struct shmid_ds about;

    SHOW(shmctl(segment, IPC_RMID, NULL));
    SHOW(mprotect(second, PAGE, BOTH));
    MADE(shmat(segment, first, 0));
    MADE(shmat(segment, first + 1, SHM_REMAP));
    SHOW(shmat(segment, first + 1, SHM_REMAP | SHM_RND) == first);
    SHOW(munmap(first + PAGE, PAGE));
    SHOW(shmctl(segment, IPC_STAT, &about));
    printf("%o %d\n", about.shm_perm.mode, (int)about.shm_nattch);
    SHOW(shmdt(first + PAGE));
    SHOW(shmdt(pages(1, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1)));
    SHOW(shmdt(first));
    SHOW(msync(first + 2 * PAGE, PAGE, MS_SYNC));
    SHOW(munmap(second, 3 * PAGE));
    SHOW(shmctl(segment, IPC_STAT, &about));
}

static void limits(void)
{
    SHOW(setrlimit(RLIMIT_DATA, &(struct rlimit){64 * MIB, 64 * MIB}));
    char *const reserved = pages(100 * MIB / PAGE, PROT_NONE, PRIVATE, -1);
    MADE(pages(100 * MIB / PAGE, BOTH, PRIVATE, -1));
    MADE(pages(100 * MIB / PAGE, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1));
    SHOW(mprotect(reserved, 100 * MIB, BOTH));
    SHOW(mprotect(reserved, 10 * MIB, BOTH));
    MADE(mremap(reserved, 10 * MIB, 100 * MIB, MREMAP_MAYMOVE));
    MADE(sbrk(100 * MIB));
    MADE(sbrk(MIB));
    SHOW(setrlimit(RLIMIT_AS, &(struct rlimit){280 * MIB, 280 * MIB}));
    MADE(pages(100 * MIB / PAGE, PROT_NONE, PRIVATE, -1));
    MADE(mmap(reserved, 100 * MIB, PROT_NONE, PRIVATE | MAP_FIXED, -1, 0));
    SHOW(munmap(reserved, 100 * MIB));
    MADE(pages(100 * MIB / PAGE, PROT_NONE, PRIVATE, -1));
}

/* Root may lock any amount. */
static void locks(void)
{
    char *const map = pages(8, BOTH, PRIVATE, -1);

    if (geteuid() == 0 && setuid(65534) != 0)
        return;
    SHOW(setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){4 * PAGE, 4 * PAGE}));
    SHOW(syscall(SYS_mlock, map + 1, 4 * PAGE));
    SHOW(syscall(SYS_mlock, map, 3 * PAGE) || syscall(SYS_mlock, map, 4 * PAGE));
    MADE(pages(1, BOTH, PRIVATE | MAP_LOCKED, -1));
    SHOW(syscall(SYS_mlockall, MCL_CURRENT));
    SHOW(syscall(SYS_mlockall, 0));
    SHOW(munmap(map, 2 * PAGE) || syscall(SYS_mlockall, MCL_FUTURE));
    MADE(pages(2, BOTH, PRIVATE, -1));
    MADE(pages(1, BOTH, PRIVATE, -1));
    SHOW(syscall(SYS_munlockall));
    MADE(pages(8, BOTH, PRIVATE, -1));
}

static void in_child(void (*run)(void))
{
    const pid_t child = fork();

    if (child == 0) {
        run();
        _exit(0);
    }
    SHOW(ended(child));
}

void test_maps(void)
{
    bad_arguments();
    holes();
    moves();
    closed_files();
    advice();
    segments();
    in_child(limits);
    in_child(locks);
}
