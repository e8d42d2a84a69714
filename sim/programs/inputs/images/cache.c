/* The cache has a folder for each layer, named by the digest of its tar:
 *
 *     0, 1, 2, ...   the contents of its files
 *     index          its entries and their hash. It is written last, so it marks a whole layer.
 *     checked-HASH   a certain file of the host, as it was then, has been found to hold the layer
 *
 * Whoever reads the index or changes the folder holds a lock on it. */
#include "kernel/kernel.h"
#include "sim/base/cache.h"
#include "sim/programs/inputs/images/image.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#define LAYERS     "layers-1" /* The number is that of the format. */
#define MARK_BYTES 32u

static char *folder_name(const char *digest)
{
    char name[PATH_MAX], path[PATH_MAX];

    (void)snprintf(name, sizeof name, LAYERS "/%s/", digest);
    return cache_path(name, path, sizeof path) ? strdup(path) : NULL;
}

/* Returns a descriptor that holds the lock, or -1. */
static int folder_lock(char *path)
{
    if (!cache_folders_make(path))
        return -1;
    const int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    while (folder >= 0 && flock(folder, LOCK_EX) != 0 && errno == EINTR)
        continue;
    return folder;
}

static void file_remove(void *folder, const char *name)
{
    (void)unlinkat(*(const int *)folder, name, 0);
}

static bool file_write(int folder, const char *name, const void *bytes, size_t size)
{
    const int file = openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0444);
    const bool written = file >= 0 && write(file, bytes, size) == (ssize_t)size;

    return file >= 0 && close(file) == 0 && written;
}

static bool index_read(int folder, struct layer *layer)
{
    const int file = openat(folder, "index", O_RDONLY | O_CLOEXEC);
    struct storage_facts facts;
    uint64_t hash;

    if (file < 0)
        return false;
    bool whole = storage_examine_open(file, &facts) == 0 && facts.size >= sizeof hash &&
                 (layer->index = malloc(facts.size)) != NULL &&
                 storage_read(file, 0, layer->index, facts.size) == (int64_t)facts.size;
    (void)close(file);
    if (whole) {
        layer->index_bytes = facts.size - sizeof hash;
        memcpy(&hash, layer->index + layer->index_bytes, sizeof hash);
        whole = hash == octo_hash(layer->index, layer->index_bytes, 0);
    }
    return whole;
}

static bool unpack(const struct blob *blob, const struct layer_name *name, int folder,
                   struct layer *layer, char *error)
{
    size_t size;

    free(layer->index);
    FILE *const index = open_memstream(&layer->index, &size);
    octo_assert(index != NULL);
    (void)storage_list(layer->folder, file_remove, &folder);
    const bool read = layer_read(blob, name, &(struct layer_output){index, folder}, error);
    (void)fflush(index);
    layer->index_bytes = size;
    (void)fwrite(&(uint64_t){octo_hash(layer->index, size, 0)}, sizeof(uint64_t), 1, index);
    const bool whole = ferror(index) == 0;
    if (fclose(index) == 0 && whole && read && file_write(folder, "0", "", 0) &&
        file_write(folder, "index", layer->index, size))
        return true;
    (void)image_fail(error, "cannot be written to the cache (OCTO_CACHE): %s", strerror(errno));
    (void)storage_list(layer->folder, file_remove, &folder);
    return false;
}

static void mark_name(const struct blob *blob, const struct layer_name *name, char mark[MARK_BYTES])
{
    struct storage_facts facts;

    (void)storage_examine_open(blob->handle, &facts);
    const uint64_t words[] = {facts.device, facts.number, facts.changed_ns, blob->offset,
                              blob->size};
    (void)snprintf(
        mark, MARK_BYTES, "checked-%016" PRIx64,
        octo_hash(name->packed, strlen(name->packed), octo_hash(words, sizeof words, 0)));
}

bool cache_get(const struct blob *blob, const struct layer_name *name, struct layer *layer,
               char error[IMAGE_ERROR_BYTES])
{
    char mark[MARK_BYTES];
    bool good;

    if ((layer->folder = folder_name(name->plain)) == NULL)
        return image_fail(error, "needs a cache: set OCTO_CACHE to a folder");
    const int folder = folder_lock(layer->folder);
    if (folder < 0)
        return image_fail(error, "needs a cache: set OCTO_CACHE to a writable folder (%s: %.*s)",
                          strerror(errno), (int)(strlen(layer->folder) - DIGEST_HEX_BYTES),
                          layer->folder);
    mark_name(blob, name, mark);
    if (index_read(folder, layer))
        good = faccessat(folder, mark, F_OK, 0) == 0 || layer_read(blob, name, NULL, error);
    else
        good = unpack(blob, name, folder, layer, error);
    if (good)
        (void)file_write(folder, mark, "", 0);
    (void)close(folder);
    return good;
}
