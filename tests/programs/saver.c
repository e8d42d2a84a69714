/* usage: saver PROTOCOL [check]
 *
 * This saves rising numbers in a file, and prints each one after the protocol has run. `check`
 * fails if the file holds less than the last number on the standard input. */
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define SAVES 10

static const char *protocol;

static int has(const char *word)
{
    return strstr(protocol, word) != NULL;
}

static int must(long result)
{
    if (result < 0 && !has("careless")) {
        perror("saver");
        exit(3);
    }
    return (int)result;
}

static uint64_t load(void)
{
    const int file = open("state", O_RDONLY);
    uint64_t number = 0;

    return read(file, &number, sizeof number) == sizeof number ? number : 0;
}

static void replace(uint64_t number)
{
    const int unnamed = has("tmpfile");
    const int file = must(unnamed ? open(".", O_TMPFILE | O_WRONLY, 0600)
                                  : open("new", O_CREAT | O_TRUNC | O_WRONLY, 0600));
    char path[32];

    if (write(file, &number, sizeof number) != sizeof number)
        must(-1);
    if (has("fsync"))
        must(fsync(file));
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    if (unnamed) {
        (void)unlink("new");
        must(linkat(AT_FDCWD, path, AT_FDCWD, "new", AT_SYMLINK_FOLLOW));
    }
    must(close(file));
    must(rename("new", "state"));
    if (has("directory"))
        must(fsync(open(".", O_RDONLY)));
}

static void overwrite(uint64_t number)
{
    const int file = must(open("state", O_RDWR | (has("dsync") ? O_DSYNC : 0)));

    if (has("map")) {
        const int both = PROT_READ | PROT_WRITE;
        uint64_t *map = mmap(NULL, 4096, both, MAP_SHARED, file, 0);
        *map = number;
        if (has("moved"))
            map = mremap(map, 4096, 4096, MREMAP_MAYMOVE | MREMAP_FIXED,
                         mmap(NULL, 4096, both, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
        if (has("covered"))
            map = mmap(map, 4096, both, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
        if (has("beside"))
            map = mmap(NULL, 4096, both, MAP_SHARED, file, 4096);
        if (has("msync"))
            must(msync(map, sizeof *map, MS_SYNC));
        must(munmap(map, 4096));
    } else {
        must(pwrite(file, &number, sizeof number, 0));
    }
    if (has("fsync"))
        must(fdatasync(file));
    if (has("all"))
        sync();
    must(close(file));
}

static void bus_error(int signal)
{
    _exit(write(1, "SIGBUS\n", 7) == 7 ? 3 : signal);
}

/* The first page of a map has been written, and the second is a hole. */
static void sparse_store(void)
{
    const int file = must(open("sparse", O_RDWR | O_CREAT, 0600));

    must(write(file, "a", 1));
    must(ftruncate(file, 8192));
    volatile char *const map = mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    (void)signal(SIGBUS, bus_error);
    sleep(1);
    map[0] = 'b';
    printf("%c%d\n", map[0], map[4096]);
    sleep(has("late") ? 2 : 0);
    map[4096] = 'c';
    puts("stored");
    pause();
}

int main(int count, char **words)
{
    const uint64_t saved = load();
    char line[64];

    protocol = words[1];
    if (has("sparse"))
        sparse_store();
    while (count > 2 && fgets(line, sizeof line, stdin) != NULL) {
        if (strtoull(line, NULL, 10) > saved) {
            printf("lost %s", line);
            return 1;
        }
    }
    for (uint64_t number = saved + 1; count == 2 && number <= saved + SAVES; number++) {
        (has("replace") ? replace : overwrite)(number);
        printf("%llu\n", (unsigned long long)number);
    }
    return 0;
}
