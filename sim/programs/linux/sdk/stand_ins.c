#include "sim/programs/linux/sdk/stand_ins.h"

#include "sim/base/texts.h"
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/linux/memory/maps.h"

#define CACHE_NAME  "ld.so.cache"
#define CACHE_BYTES (64ull << 20) /* Most caches have less than a hundredth of that. */

/* The loaders of glibc and musl use these flags. That of glibc makes its calls itself, so a call
 * from glibc's C library is the program's. */
static bool is_loader(const struct thread *thread, int flags)
{
    const struct map *const caller = maps_find(thread->process->space, thread->call.address);
    char path[PATH_BYTES];

    if ((flags & (O_ACCMODE | O_CLOEXEC | O_TRUNC)) != (O_RDONLY | O_CLOEXEC))
        return false;
    return caller == NULL || caller->inode == NULL || !inode_path(caller->inode, path) ||
           strcmp(last_name(path), "libc.so.6") != 0;
}

static struct inode *stand_in_create(struct linux_model *model, struct inode *original,
                                     struct timespec changed)
{
    struct inode *const inode = inode_create(model, original->mode);

    inode->changed = changed;
    inode->number = input_number(original, &changed, sizeof changed);
    inode->covers = original;
    return original->stand_in = inode;
}

/* A program may overwrite the library, so its stand-in has the time of its last change. */
static int64_t library_replace(struct thread *thread, struct inode **inode)
{
    struct linux_model *const model = model_of(thread);
    struct inode *const original = *inode;
    uint64_t size;
    int handle;

    if (original->stand_in != NULL &&
        memcmp(&original->stand_in->changed, &original->changed, sizeof original->changed) == 0) {
        *inode = original->stand_in;
        return 0;
    }
    int64_t error = inode_open(thread, original);
    if (error != 0)
        return error;
    error = sdk_library_hook(thread, original, &handle, &size);
    inode_close(model, original);
    if (error != 0 || handle == NO_HANDLE)
        return error;
    inode_report(model, original);
    *inode = stand_in_create(model, original, original->changed);
    (*inode)->handle = handle;
    (*inode)->size = size;
    (*inode)->opened = 1;
    return 0;
}

/* The loader maps its whole cache, and puts the libraries below that. So it is told a fixed size
 * and time. It never reads beyond the real end, because the cache has its own counts. */
static struct inode *cache_replace(struct linux_model *model, struct inode *original)
{
    if (original->stand_in != NULL && original->stand_in->padded)
        return original->stand_in;
    struct inode *const inode =
        stand_in_create(model, original, timespec_of(model->settings.date_ns));
    inode->input = original->input;
    inode->size = octo_align_up(original->size, CACHE_BYTES);
    inode->padded = true;
    return inode;
}

/* A program that reads the cache itself, as `ldconfig -p` does, depends on all of its entries. */
static int64_t cache_note(const struct thread *thread, struct inode *cache)
{
    struct linux_model *const model = model_of(thread);
    const int64_t error = inode_open(thread, cache);

    if (error != 0)
        return error;
    inputs_note_contents(model->settings.inputs, cache->input, cache->handle);
    inode_report(model, cache);
    inode_close(model, cache);
    return 0;
}

int64_t stand_in_find(struct thread *thread, const char *path, int flags, struct inode **inode)
{
    struct linux_model *const model = model_of(thread);
    const char *const name = last_name(path);

    if (!S_ISREG((*inode)->mode) || (flags & O_PATH) != 0)
        return 0;
    if (strncmp(name, SDK_LIBRARY, strlen(SDK_LIBRARY)) == 0 && is_loader(thread, flags))
        return library_replace(thread, inode);
    if (strcmp(name, CACHE_NAME) != 0 || (*inode)->input == NULL ||
        ((*inode)->writable && !(*inode)->uncopied))
        return 0;
    if (!is_loader(thread, flags))
        return cache_note(thread, *inode);
    *inode = cache_replace(model, *inode);
    return 0;
}
