#include "shim/system/formats.h"

#include "vfs/vfs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define RECORD_BYTES_MAX (65u << 20) /* No configuration allows a longer log record. */

static uint32_t on_read(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                        uint32_t size)
{
    const int *descriptor = context;
    uint32_t done = 0;

    (void)file;
    while (done < size) {
        const ssize_t got = pread(*descriptor, bytes + done, size - done, (off_t)(offset + done));
        if (got > 0)
            done += (uint32_t)got;
        else if (got == 0 || errno != EINTR)
            break;
    }
    return done;
}

/* Returns the kind NONE unless a node would give a file this name. */
static struct octo_file file_named(const char *name)
{
    const char *dash = strchr(name, '-');
    struct octo_file file = {.number = dash != NULL ? (uint32_t)strtoul(dash + 1, NULL, 10) : 0};
    char expected[32];

    for (file.kind = OCTO_FILE_IDENTITY; file.kind <= (uint8_t)OCTO_FILE_COMMIT; file.kind++) {
        (void)snprintf(expected, sizeof expected, file.number != 0 ? "%s-%010u" : "%s",
                       octo_file_kind_text((enum octo_file_kind)file.kind), file.number);
        if (strcmp(name, expected) == 0)
            return file;
    }
    return (struct octo_file){.kind = OCTO_FILE_NONE};
}

static void name_inspect(struct octo_inspection *inspection, int directory, const char *name)
{
    const struct octo_file file = file_named(name);

    if (file.kind == OCTO_FILE_NONE)
        return;
    int descriptor = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (descriptor < 0)
        return;
    inspection->context = &descriptor;
    octo_inspect_file(inspection, file);
    inspection->context = NULL;
    close(descriptor);
}

/* The numbers in names have a fixed width, so segments sort in ascending order. */
static int name_compare(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

struct octo_formats octo_formats_inspect(const char *directory)
{
    struct octo_inspection inspection = {.read = on_read,
                                         .buffer_bytes = OCTO_INSPECT_BYTES_MIN + RECORD_BYTES_MAX};
    struct dirent **names = NULL;
    const int count = scandir(directory, &names, NULL, name_compare);
    const int folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    inspection.buffer = malloc(inspection.buffer_bytes);
    if (folder >= 0 && inspection.buffer != NULL) {
        name_inspect(&inspection, folder, "identity");
        for (int i = 0; i < count; i++)
            name_inspect(&inspection, folder, names[i]->d_name);
    }
    if (folder >= 0)
        close(folder);
    for (int i = 0; i < count; i++)
        free(names[i]);
    free(names);
    free(inspection.buffer);
    return (struct octo_formats){inspection.unknown, inspection.command_bytes,
                                 inspection.limit_bytes};
}
