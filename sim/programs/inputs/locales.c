/* The host's archive of locales, shown as folders.
 *
 * glibc maps the whole archive before it looks for any locale, so each run would depend on which
 * others the host has. Programs therefore see no archive (strays.c). glibc then looks for the files
 * /usr/lib/locale/NAME/LC_*, and each of those is a range of the archive. */
#include "sim/programs/inputs/locales.h"

#include "sim/base/texts.h"
#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#define ARCHIVE_MAGIC 0xde020109u
#define SLOTS_MAX     65536u /* An archive of all locales has about a thousand. */

static const char *const categories[] = {
    "LC_CTYPE",         "LC_NUMERIC",  "LC_TIME",      "LC_COLLATE",
    "LC_MONETARY",      "LC_MESSAGES", NULL,           "LC_PAPER",
    "LC_NAME",          "LC_ADDRESS",  "LC_TELEPHONE", "LC_MEASUREMENT",
    "LC_IDENTIFICATION"};
#define CATEGORIES (sizeof categories / sizeof categories[0])

/* These are parts of the file. Their offsets count bytes from its start. */
struct archive_head {
    uint32_t magic, serial, slots_offset, used_count, slot_count;
};
struct archive_slot {
    uint32_t hash, name_offset, record_offset; /* An unused slot has no record. */
};
struct archive_record {
    uint32_t references;
    struct archive_range {
        uint32_t offset, bytes;
    } ranges[CATEGORIES];
};

struct archive {
    int handle;
    struct archive_slot *slots;
    uint32_t slot_count;
};

static bool part_read(int handle, uint64_t offset, void *part, size_t size)
{
    return storage_read(handle, offset, part, size) == (int64_t)size;
}

/* An archive that is missing or damaged has no slots. */
static struct archive archive_open(void)
{
    struct archive archive = {.handle = storage_open(INPUTS_LOCALES "/locale-archive")};
    struct archive_head head;

    if (archive.handle < 0 || !part_read(archive.handle, 0, &head, sizeof head) ||
        head.magic != ARCHIVE_MAGIC || head.slot_count == 0 || head.slot_count > SLOTS_MAX)
        return archive;
    archive.slots = calloc(head.slot_count, sizeof *archive.slots);
    octo_assert(archive.slots != NULL);
    if (part_read(archive.handle, head.slots_offset, archive.slots,
                  head.slot_count * sizeof *archive.slots))
        archive.slot_count = head.slot_count;
    return archive;
}

static void archive_close(const struct archive *archive)
{
    if (archive->handle >= 0)
        storage_close(archive->handle);
    free(archive->slots);
}

static bool name_read(const struct archive *archive, uint32_t slot, char name[NAME_MAX + 1])
{
    const int64_t size =
        archive->slots[slot].record_offset != 0
            ? storage_read(archive->handle, archive->slots[slot].name_offset, name, NAME_MAX + 1)
            : 0;

    return size > 0 && memchr(name, '\0', (size_t)size) != NULL && name[0] != '\0' &&
           name[0] != '.' && strchr(name, '/') == NULL;
}

/* Returns the type of a key in the archive, or 0. For a file, it sets *range. */
static uint32_t archive_find(const struct archive *archive, const char *key,
                             struct archive_range *range)
{
    const char *const rest = key + sizeof INPUTS_LOCALES;
    const size_t size = strcspn(rest, "/");
    struct archive_record record;
    char name[NAME_MAX + 1];

    for (uint32_t slot = 0; slot < archive->slot_count; slot++) {
        if (!name_read(archive, slot, name) || strlen(name) != size || !begins_with(rest, name) ||
            !part_read(archive->handle, archive->slots[slot].record_offset, &record, sizeof record))
            continue;
        if (rest[size] == '\0')
            return S_IFDIR;
        for (size_t i = 0; i < CATEGORIES; i++) {
            *range = record.ranges[i];
            if (categories[i] != NULL && strcmp(rest + size + 1, categories[i]) == 0)
                return S_IFREG;
        }
    }
    return 0;
}

static bool is_in_locales(const struct programs *programs, const char *key)
{
    return programs_root(programs, 0) == NULL && begins_with(key, INPUTS_LOCALES "/");
}

bool locales_examine(const struct programs *programs, const char *key, struct input_facts *facts)
{
    struct archive_range range = {0};

    if (!is_in_locales(programs, key))
        return false;
    const struct archive archive = archive_open();
    const uint32_t type = archive_find(&archive, key, &range);
    archive_close(&archive);
    *facts = (struct input_facts){.mode = type | (S_ISDIR(type) ? 0755 : 0644),
                                  .size = S_ISREG(type) ? range.bytes : 0,
                                  .archived = true};
    return type != 0;
}

int locales_open(const struct programs *programs, const char *key)
{
    struct archive_range range;

    if (!is_in_locales(programs, key))
        return -ENOENT;
    const struct archive archive = archive_open();
    const int handle = archive_find(&archive, key, &range) == S_IFREG
                           ? storage_extract(archive.handle, range.offset, range.bytes)
                           : -ENOENT;
    archive_close(&archive);
    return handle;
}

bool locales_list(const struct programs *programs, const char *key, input_visitor *visit,
                  void *context)
{
    const bool is_top = programs_root(programs, 0) == NULL && strcmp(key, INPUTS_LOCALES) == 0;
    struct archive_range range;
    char name[NAME_MAX + 1];

    if (!is_top && !is_in_locales(programs, key))
        return false;
    const struct archive archive = archive_open();
    const bool is_locale = !is_top && archive_find(&archive, key, &range) == S_IFDIR;
    for (uint32_t slot = 0; is_top && slot < archive.slot_count; slot++) {
        if (name_read(&archive, slot, name))
            visit(context, name);
    }
    for (size_t i = 0; is_locale && i < CATEGORIES; i++) {
        if (categories[i] != NULL)
            visit(context, categories[i]);
    }
    archive_close(&archive);
    return is_locale;
}
