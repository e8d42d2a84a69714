/* The files of a folder or of a tar file. Of the latter, only the headers are read. */
#include "kernel/kernel.h"
#include "sim/base/texts.h"
#include "sim/programs/inputs/images/image.h"
#include "sim/programs/tracer/storage.h"

#include <archive.h>
#include <archive_entry.h>
#include <stdlib.h>
#include <sys/stat.h>

#define MEMBERS_MAX 65536u
#define BLOCK_BYTES 4096u

struct member {
    struct member *older;
    char *name;
    char *target; /* of a link, or NULL. `docker save` stores equal layers so. */
    uint64_t offset, size;
};

struct store {
    char *folder; /* NULL: it is a tar file */
    int handle;
    struct member *members;
};

bool name_normalize(char *name)
{
    size_t used = 0, size;

    for (const char *at = name; *(at += strspn(at, "/")) != '\0'; at += size) {
        size = strcspn(at, "/");
        if (size == 2 && strncmp(at, "..", 2) == 0) {
            if (used == 0)
                return false;
            while (used > 0 && name[--used] != '/')
                continue;
        } else if (size > 1 || at[0] != '.') {
            if (used > 0)
                name[used++] = '/';
            memmove(name + used, at, size);
            used += size;
        }
    }
    name[used] = '\0';
    return true;
}

/* Returns "" for a name that leaves the store. */
static char *name_make(const char *first, const char *between, const char *last)
{
    char *name;
    const int size = asprintf(&name, "%s%s%s", first, between, last);

    octo_assert(size >= 0);
    if (!name_normalize(name))
        name[0] = '\0';
    return name;
}

static void member_add(struct store *store, struct archive_entry *entry, uint64_t offset)
{
    struct member *const member = malloc(sizeof *member);

    octo_assert(member != NULL);
    *member = (struct member){store->members, name_make(archive_entry_pathname(entry), "", ""),
                              NULL, offset, (uint64_t)archive_entry_size(entry)};
    if (archive_entry_hardlink(entry) != NULL)
        member->target = name_make(archive_entry_hardlink(entry), "", "");
    else if (archive_entry_symlink(entry) != NULL)
        member->target = name_make(member->name, "/../", archive_entry_symlink(entry));
    store->members = member;
}

static bool members_read(struct store *store, struct archive *tar, uint64_t size, char *error)
{
    int status = archive_read_open_fd(tar, store->handle, BLOCK_BYTES);
    struct archive_entry *entry;

    if (status != ARCHIVE_OK)
        return image_fail(error, "it is neither a tar file nor a folder");
    for (uint32_t count = 0; (status = archive_read_next_header(tar, &entry)) != ARCHIVE_EOF;
         count++) {
        if (archive_filter_code(tar, 0) != ARCHIVE_FILTER_NONE)
            return image_fail(error, "it is compressed: unpack it with `%s -d`",
                              archive_filter_name(tar, 0));
        if ((status != ARCHIVE_OK && status != ARCHIVE_WARN) ||
            archive_entry_pathname(entry) == NULL)
            return image_fail(error, "its tar file is damaged or cut off");
        if (count == MEMBERS_MAX)
            return image_fail(error, "its tar file has more than %u files", MEMBERS_MAX);
        member_add(store, entry, (uint64_t)archive_filter_bytes(tar, 0));
        if (store->members->size > size - store->members->offset)
            return image_fail(error, "its tar file is cut off");
    }
    return true;
}

struct store *store_open(const char *path, char error[IMAGE_ERROR_BYTES])
{
    const int handle = storage_open(path);
    struct storage_facts facts;

    if (handle < 0) {
        (void)image_fail(error, "%s", strerror(-handle));
        return NULL;
    }
    struct store *const store = calloc(1, sizeof *store);
    octo_assert(store != NULL);
    store->handle = handle;
    if (storage_examine_open(handle, &facts) == 0 && S_ISDIR(facts.mode)) {
        store->folder = text_copy(path);
        return store;
    }
    struct archive *const tar = archive_read_new();
    octo_assert(tar != NULL);
    (void)archive_read_support_format_tar(tar);
    (void)archive_read_support_filter_gzip(tar);
    (void)archive_read_support_filter_zstd(tar);
    const bool read = S_ISREG(facts.mode)
                          ? members_read(store, tar, facts.size, error)
                          : image_fail(error, "it is neither a tar file nor a folder");
    (void)archive_read_free(tar);
    if (read)
        return store;
    store_close(store);
    return NULL;
}

void store_close(struct store *store)
{
    for (struct member *member; (member = store->members) != NULL; free(member)) {
        store->members = member->older;
        free(member->name);
        free(member->target);
    }
    storage_close(store->handle);
    free(store->folder);
    free(store);
}

static const struct member *member_find(const struct store *store, const char *name)
{
    const struct member *member = name[0] != '\0' ? store->members : NULL;

    while (member != NULL && strcmp(member->name, name) != 0)
        member = member->older;
    return member;
}

bool store_find(const struct store *store, const char *name, struct blob *blob)
{
    char *const normal = name_make(name, "", "");
    const struct member *member = member_find(store, normal);
    struct storage_facts facts;
    char path[PATH_MAX];

    *blob = (struct blob){.handle = -1};
    if (member != NULL && member->target != NULL)
        member = member_find(store, member->target);
    if (member != NULL)
        *blob = (struct blob){storage_share(store->handle), member->offset, member->size};
    else if (store->folder != NULL &&
             (size_t)snprintf(path, sizeof path, "%s/%s", store->folder, normal) < sizeof path &&
             storage_examine(path, true, &facts) == 0 && S_ISREG(facts.mode))
        *blob = (struct blob){storage_open(path), 0, facts.size};
    free(normal);
    return blob->handle >= 0;
}
