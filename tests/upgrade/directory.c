/* A host's disk as a real directory, one operation at a time. Written against the first release. */
#include "directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define NAME_BYTES 32u

static uint8_t answer[1 << 20];

static const char *name_of(struct octo_file file, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%u-%010u", file.kind, file.number);
    return name;
}

static uint32_t list(const struct octo_disk_op *op)
{
    struct dirent **entries;
    const int count = scandir(".", &entries, NULL, alphasort);
    uint32_t size = 0;

    octo_assert(count >= 0);
    for (int i = 0; i < count; i++) {
        char *end;
        const unsigned long kind = strtoul(entries[i]->d_name, &end, 10);
        const unsigned long number = *end == '-' ? strtoul(end + 1, NULL, 10) : 0;
        if (kind == op->file.kind && number >= op->offset && size + 4 <= op->length) {
            octo_put_u32(answer + size, (uint32_t)number);
            size += 4;
        }
        free(entries[i]);
    }
    free(entries);
    return size;
}

/* How many bytes were moved; -1: errno says why not. */
static ssize_t on_file(int file, const struct octo_disk_op *op)
{
    if (op->kind == OCTO_DISK_READ)
        return pread(file, answer, op->length, (off_t)op->offset);
    if (op->kind == OCTO_DISK_WRITE)
        return pwrite(file, op->data, op->length, (off_t)op->offset);
    if (op->kind == OCTO_DISK_ALLOCATE)
        return (errno = posix_fallocate(file, (off_t)op->offset, op->length)) == 0 ? 0 : -1;
    return op->kind == OCTO_DISK_CREATE ? 0 : fsync(file);
}

static ssize_t execute(const struct octo_disk_op *op)
{
    char name[NAME_BYTES];
    char target[NAME_BYTES];

    if (op->kind == OCTO_DISK_LIST)
        return list(op);
    if (op->kind == OCTO_DISK_UNLINK)
        return unlink(name_of(op->file, name));
    if (op->kind == OCTO_DISK_RENAME)
        return rename(name_of(op->file, name), name_of(op->target, target));
    const int file = op->kind == OCTO_DISK_DIR_SYNC
                         ? open(".", O_RDONLY)
                         : open(name_of(op->file, name),
                                O_RDWR | (op->kind == OCTO_DISK_CREATE ? O_CREAT : 0), 0600);
    if (file < 0)
        return -1;
    const ssize_t size = on_file(file, op);
    const int error = errno;
    close(file);
    errno = error;
    return size;
}

void directory_execute(const struct octo_disk_op *op, struct octo_event *event)
{
    octo_assert((op->kind != OCTO_DISK_READ && op->kind != OCTO_DISK_LIST) ||
                op->length <= sizeof answer);
    const ssize_t size = execute(op);

    if (size < 0)
        event->disk.result = errno == ENOENT ? OCTO_ERR_NOT_FOUND : OCTO_ERR_IO;
    else
        event->disk.length = (uint32_t)size;
    event->disk.data = answer;
}
