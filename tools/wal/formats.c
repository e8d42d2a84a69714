/* Data of a later release. A node decides by the same inspection whether it may start. */
#include "tools/wal/tool.h"

#include <fcntl.h>
#include <unistd.h>

#define RECORD_BYTES_MAX (65u << 20) /* No configuration allows a longer log record. */

static uint32_t on_read(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                        uint32_t size)
{
    const int *directory = context;
    char name[NAME_BYTES];

    file_name(file.kind, file.number, name);
    const int descriptor = openat(*directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (descriptor < 0)
        return 0;
    const ssize_t got = pread(descriptor, bytes, size, (off_t)offset);
    close(descriptor);
    return got > 0 ? (uint32_t)got : 0;
}

struct octo_unknown_format formats_inspect(const struct directory *directory)
{
    int descriptor = directory->descriptor;
    uint64_t longest = 0;

    for (uint32_t i = 0; i < directory->count; i++)
        longest = octo_max_u64(longest, directory->entries[i].bytes);
    struct octo_inspection inspection = {
        .context = &descriptor,
        .read = on_read,
        .buffer_bytes = OCTO_INSPECT_BYTES_MIN + (uint32_t)octo_min_u64(longest, RECORD_BYTES_MAX)};
    inspection.buffer = tool_grow(NULL, inspection.buffer_bytes, 1);
    for (uint32_t i = 0; i < directory->count; i++) /* The identity is the first entry. */
        octo_inspect_file(&inspection, (struct octo_file){directory->entries[i].kind,
                                                          directory->entries[i].number});
    octo_inspect_file(&inspection, (struct octo_file){.kind = OCTO_FILE_COMMIT});
    tool_free(inspection.buffer);
    return inspection.unknown;
}
