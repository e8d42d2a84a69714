#include "shim/host/apply_record.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

static const char *path_of(const char *directory, char path[PATH_MAX])
{
    return snprintf(path, PATH_MAX, "%s/" OCTO_APPLY_FILE, directory) < PATH_MAX ? path : "";
}

/* A store into a mapping raises SIGBUS if it needs a block and the disk is full. The block is
 * therefore written first, and Btrfs is told to overwrite it in place. */
static bool block_reserve(int file)
{
    struct octo_apply_record record = {.owner = 0};
    int flags = 0;

    if (ioctl(file, FS_IOC_GETFLAGS, &flags) == 0) {
        flags |= FS_NOCOW_FL;
        (void)ioctl(file, FS_IOC_SETFLAGS, &flags);
    }
    return pread(file, &record, sizeof record, 0) >= 0 &&
           pwrite(file, &record, sizeof record, 0) == (ssize_t)sizeof record;
}

struct octo_apply_record *octo_apply_record_map(const char *directory)
{
    char path[PATH_MAX];
    const int file =
        open(path_of(directory, path), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    void *mapped = MAP_FAILED;

    if (file < 0)
        return NULL;
    if (block_reserve(file))
        mapped = mmap(NULL, sizeof(struct octo_apply_record), PROT_READ | PROT_WRITE, MAP_SHARED,
                      file, 0);
    close(file);
    return mapped != MAP_FAILED ? mapped : NULL;
}

void octo_apply_record_unmap(const char *directory, struct octo_apply_record *record)
{
    char path[PATH_MAX];

    if (record == NULL)
        return;
    if (octo_apply_record_index(record) == 0)
        (void)unlink(path_of(directory, path));
    (void)munmap(record, sizeof *record);
}
