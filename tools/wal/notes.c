/* What the last process left in the files `applying` and `commit` (docs/internals/formats.md). */
#include "tools/wal/tool.h"

#include <fcntl.h>
#include <unistd.h>

static bool start_read(const struct directory *directory, const char *name, void *bytes,
                       size_t size)
{
    const int file =
        openat(directory->descriptor, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

    if (file < 0)
        return false;
    const bool whole = pread(file, bytes, size, 0) == (ssize_t)size;
    close(file);
    return whole;
}

struct crash_note crash_note_read(const struct survey *survey)
{
    struct octo_apply_record record;

    if (!start_read(&survey->directory, OCTO_APPLY_FILE, &record, sizeof record) ||
        record.owner != octo_apply_owner(survey->owner.cluster, survey->owner.node))
        return (struct crash_note){.index = 0};
    if (survey->directory.locked) /* A running node is applying an entry, and has not died of it. */
        record.applying.index = 0;
    const uint64_t index = octo_apply_record_index(&record);
    if (index <= (survey->snapshot != NULL ? survey->snapshot->position.index : 0))
        return (struct crash_note){.index = 0};
    return (struct crash_note){
        .index = index,
        .times = (record.crashed.index == index ? record.crashes : 0) +
                 (record.applying.index != 0 ? 1 : 0),
    };
}

struct commit_note commit_note_read(const struct survey *survey)
{
    const uint64_t seed =
        octo_format_seed(survey->owner.cluster, survey->owner.node, OCTO_FILE_COMMIT, 0);
    uint8_t bytes[OCTO_COMMIT_FILE_BYTES];

    if (!start_read(&survey->directory, "commit", bytes, sizeof bytes) ||
        octo_get_u32(bytes) != OCTO_COMMIT_FILE_MAGIC ||
        octo_get_u64(bytes + 8) !=
            octo_hash(bytes + 16, sizeof bytes - 16, seed ^ octo_get_u64(bytes)))
        return (struct commit_note){};
    const bool has_diverged = octo_get_u64(bytes + 40) == (uint64_t)-OCTO_ERR_DIVERGED;
    return (struct commit_note){.index = octo_get_u64(bytes + 16),
                                .chain = octo_get_u64(bytes + 24),
                                .diverged_index = has_diverged ? octo_get_u64(bytes + 48) : 0};
}
