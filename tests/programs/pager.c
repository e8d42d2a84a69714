/* usage: pager grow|shrink synced|unsynced COMMIT
 *        pager check
 *
 * This commits pages to a file whose header states its size. The given commit changes that size,
 * and needs a sync between the change and the header. `check` fails if the file is too short. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COMMITS    12
#define PAGE_BYTES ((off_t)4096)
#define NEW_PAGES  20

static int file;

static void must(bool done)
{
    if (!done) {
        perror("pager");
        exit(3);
    }
}

static void page_write(off_t offset, off_t value)
{
    must(pwrite(file, &value, sizeof value, offset) == sizeof value);
}

static off_t grow(off_t size, bool syncs)
{
    const off_t grown = size + NEW_PAGES * PAGE_BYTES;

    must(ftruncate(file, grown) == 0);
    must(!syncs || fdatasync(file) == 0);
    for (off_t offset = size; offset < grown; offset += PAGE_BYTES)
        page_write(offset, 1);
    page_write(0, grown);
    return grown;
}

static off_t shrink(off_t size, bool syncs)
{
    page_write(0, size - PAGE_BYTES);
    must(!syncs || fdatasync(file) == 0);
    must(ftruncate(file, size - PAGE_BYTES) == 0);
    return size - PAGE_BYTES;
}

int main(int count, char **words)
{
    off_t stated = 0;

    file = open("pages", O_RDWR);
    must(file >= 0 && read(file, &stated, sizeof stated) == sizeof stated);
    off_t size = lseek(file, 0, SEEK_END);
    if (size < stated) {
        puts("too short");
        return 1;
    }
    for (int commit = 1; count == 4 && commit <= COMMITS; commit++) {
        const bool syncs = strcmp(words[2], "synced") == 0;
        page_write(PAGE_BYTES, commit);
        if (commit != strtol(words[3], NULL, 10))
            page_write(0, size);
        else if (strcmp(words[1], "shrink") == 0)
            size = shrink(size, syncs);
        else
            size = grow(size, syncs);
        must(fdatasync(file) == 0);
        must(dprintf(STDOUT_FILENO, "%d\n", commit) > 0);
    }
    return 0;
}
