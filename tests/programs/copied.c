/* A node with every kind of state that a fork does not copy by itself (test_checkpoints.py). It
 * keeps changing that state and printing it, so the trace hash shows any difference in a copy.
 *
 * usage: copied [vfork | private | large]
 *
 * With `vfork`, a child shares its memory for a long time. With `private`, it changes a file that
 * it has mapped privately. With `large`, it keeps 80 MiB. */
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PAGE       4096
#define READ_WRITE (PROT_READ | PROT_WRITE)
#define PERIOD_US  100000

static uint64_t *anonymous, *mapped, *deleted, *segment, *wiped, *skipped, *copy;
static int written, remapped;
static _Thread_local uint64_t own;
static sigjmp_buf recovery;

static uint64_t *map(int flags, int file)
{
    uint64_t *const memory = mmap(NULL, PAGE, READ_WRITE, flags, file, 0);

    if (memory == MAP_FAILED)
        abort();
    return memory;
}

static int file_make(const char *name)
{
    const int file = open(name, O_RDWR | O_CREAT, 0600);

    if (file < 0 || ftruncate(file, PAGE) != 0)
        abort();
    return file;
}

static uint64_t random_byte(void)
{
    uint8_t byte = 0;

    return getrandom(&byte, 1, 0) == 1 ? byte : 0;
}

/* Adds to the first word of a file, and returns the sum. */
static uint64_t file_add(int file)
{
    uint64_t word = 0;

    if (pread(file, &word, sizeof word, 0) < 0)
        abort();
    word += random_byte();
    return pwrite(file, &word, sizeof word, 0) > 0 ? word : 0;
}

static void say(const char *what, uint64_t a, uint64_t b)
{
    dprintf(STDOUT_FILENO, "%s %llu %llu\n", what, (unsigned long long)a, (unsigned long long)b);
}

/* The value stays in a vector register while the thread sleeps. */
static void *vectors_keep(void *unused)
{
    for (own = random_byte();; own++) {
        const struct timespec pause = {.tv_nsec = 1000 * PERIOD_US};
        uint64_t kept = own;
#if defined(__x86_64__)
        long call = SYS_nanosleep;
        __asm__ volatile("movq %1, %%xmm9; syscall; movq %%xmm9, %1"
                         : "+a"(call), "+r"(kept)
                         : "D"(&pause), "S"(0L)
                         : "rcx", "r11", "xmm9", "memory");
#else
        nanosleep(&pause, NULL);
#endif
        say("thread", own, kept);
    }
    return unused;
}

static void on_fault(int signal)
{
    siglongjmp(recovery, signal);
}

/* A child must find one page empty, and another missing. */
static void advice_check(void)
{
    int status = 0;

    *wiped += 1;
    *skipped += 1;
    if (fork() == 0)
        _exit(sigsetjmp(recovery, 1) != 0 ? (int)*wiped : (int)*(volatile uint64_t *)skipped);
    wait(&status);
    say("advice", *wiped + *skipped, (uint64_t)status);
}

static void *work(void *unused)
{
    for (int round = 0;; round++) {
        usleep(PERIOD_US);
        *anonymous += random_byte();
        *segment += random_byte();
        *deleted += random_byte();
        say("files", file_add(written), *deleted);
        say("map", *mapped += random_byte(), file_add(open("mapped", O_RDWR)));
        uint64_t *const again = round > 8 ? map(MAP_SHARED, remapped) : NULL;
        say("later map", again != NULL ? *again += random_byte() : 0, copy != NULL ? *copy : 0);
        advice_check();
    }
    return unused;
}

static void memory_share(void)
{
    anonymous = map(MAP_SHARED | MAP_ANONYMOUS, -1);
    mapped = map(MAP_SHARED, file_make("mapped"));
    const int gone = file_make("deleted");
    deleted = map(MAP_SHARED, gone);
    unlink("deleted");
    close(gone);
    segment = shmat(shmget(IPC_PRIVATE, PAGE, 0600), NULL, 0);
    wiped = map(MAP_PRIVATE | MAP_ANONYMOUS, -1);
    skipped = map(MAP_PRIVATE | MAP_ANONYMOUS, -1);
    if (madvise(wiped, PAGE, MADV_WIPEONFORK) != 0 || madvise(skipped, PAGE, MADV_DONTFORK) != 0)
        abort();
}

int main(int argc, char **argv)
{
    const char *const mode = argc > 1 ? argv[1] : "";
    pthread_t thread;

    signal(SIGSEGV, on_fault);
    for (int i = 0; i < 500; i++) /* A shorter start is not worth a checkpoint. */
        getppid();
    written = file_make("written");
    remapped = file_make("remapped");
    memory_share();
    if (strcmp(mode, "private") == 0)
        copy = map(MAP_PRIVATE, written);
    if (strcmp(mode, "large") == 0)
        mapped[1] = (uintptr_t)memset(malloc(80 << 20), 1, 80 << 20);
    if (fork() == 0) {
        for (;; usleep(PERIOD_US))
            say("shared", *anonymous, *segment);
    }
    pthread_create(&thread, NULL, vectors_keep, NULL);
    pthread_create(&thread, NULL, work, NULL);
    if (strcmp(mode, "vfork") == 0 && vfork() == 0) { /* NOLINT: that is what is tested */
        sleep(1);                                     /* NOLINT */
        _exit(0);
    }
    syscall(SYS_exit, 0); /* The first thread ends, and the others go on. */
}
