/* Copies of a working directory: an image for other runs of the same process, or one for the user.
 *
 * An image is one run of bytes. Each name is a record, after that of its directory. It is followed
 * by the name itself, and for a new inode by its extended attributes, and by the target of a link
 * or the pages of a file. The offset NO_PAGE ends a file, and a record without a mode ends the
 * image. */
#include "sim/programs/linux/files/files.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <stdlib.h>

#define NO_PAGE UINT64_MAX

struct record {
    uint32_t mode, name_size;
    uint64_t size, xattrs_size;
    uint64_t number, directory; /* Names of one file have the same number. The top has 0. */
};

struct image {
    struct computer *computer;
    int handle;
    uint64_t at;
    bool failed;
    struct inode **seen; /* by the number in the image */
};

/* ---- Saving ---------------------------------------------------------------------------------- */

static void put(struct image *image, const void *bytes, size_t size)
{
    image->failed |= storage_write(image->handle, image->at, bytes, size) != (int64_t)size;
    image->at += size;
}

static void pages_put(struct image *image, const struct inode *inode)
{
    for (uint64_t at = 0;
         inode->handle != NO_HANDLE && (at = storage_data(inode->handle, at)) < inode->size;
         at += PAGE_BYTES) {
        uint8_t page[PAGE_BYTES] = {0};
        image->failed |= storage_read(inode->handle, at, page, sizeof page) < 0;
        put(image, &at, sizeof at);
        put(image, page, sizeof page);
    }
    put(image, &(uint64_t){NO_PAGE}, sizeof(uint64_t));
}

static void entry_put(struct image *image, const struct fs_entry *entry)
{
    struct inode *const inode = inode_of(entry->inodes[FS_CACHED]);
    const struct inode *const directory = inode_of(entry->directory);
    const struct record record = {inode->mode,   (uint32_t)strlen(entry->name),
                                  inode->size,   inode->xattrs.size,
                                  inode->number, directory == inode->top ? 0 : directory->number};

    put(image, &record, sizeof record);
    put(image, entry->name, record.name_size);
    if (image->seen[inode->number] != NULL)
        return;
    image->seen[inode->number] = inode;
    if (record.xattrs_size > 0)
        put(image, inode->xattrs.bytes, record.xattrs_size);
    if (S_ISLNK(inode->mode))
        put(image, inode->target, inode->size);
    else if (S_ISREG(inode->mode))
        pages_put(image, inode);
}

bool linux_image_save(struct linux_model *model, uint32_t node, int handle, uint64_t at)
{
    const struct fs_inode *const top = model->computers[node]->mounts[MOUNT_WORK]->node;
    struct image image = {.handle = handle, .at = at};

    image.seen = model_alloc(model, (model->own_inodes + 1) * sizeof *image.seen);
    put(&image, &model->own_inodes, sizeof model->own_inodes);
    for (const struct fs_entry *entry = NULL; (entry = simfs_walk(top, entry)) != NULL;)
        entry_put(&image, entry);
    put(&image, &(struct record){.mode = 0}, sizeof(struct record));
    model_free(model, image.seen);
    return !image.failed;
}

/* ---- Loading --------------------------------------------------------------------------------- */

static bool get(struct image *image, void *bytes, size_t size)
{
    image->failed |= storage_read(image->handle, image->at, bytes, size) != (int64_t)size;
    image->at += size;
    return !image->failed;
}

static void pages_get(struct image *image, struct inode *inode, uint64_t size)
{
    uint8_t page[PAGE_BYTES];
    uint64_t at;

    if (size > 0) {
        const int handle = storage_create();
        inode->handle = handle >= 0 ? handle : NO_HANDLE;
        inode->size = size;
        image->failed |= handle < 0 || storage_resize(handle, size) != 0 ||
                         disk_change(inode, (struct octo_fs_request){.op = OCTO_FS_TRUNCATE,
                                                                     .offset = size}) != 0;
    }
    while (get(image, &at, sizeof at) && at != NO_PAGE && get(image, page, sizeof page)) {
        const struct octo_fs_request write = {.op = OCTO_FS_WRITE,
                                              .data = page,
                                              .size = octo_min_u64(sizeof page, size - at),
                                              .offset = at};
        inode_stored_set(image->computer->model, inode, inode->stored + write.size);
        image->failed |= disk_change(inode, write) != (int64_t)write.size ||
                         storage_write(inode->handle, at, page, write.size) != (int64_t)write.size;
    }
}

static void entry_get(struct image *image, const struct record *record)
{
    struct linux_model *const model = image->computer->model;
    struct place place = {.directory = image->seen[record->directory]};
    struct inode *inode = image->seen[record->number];

    if (!get(image, place.name, record->name_size))
        return;
    if (inode != NULL) {
        image->failed |= name_change(model, OCTO_FS_LINK, inode, NULL, &place) != 0;
        return;
    }
    inode = image->seen[record->number] = inode_own(image->computer, place.directory, record->mode);
    if (record->xattrs_size > 0 && get(image, model->scratch, record->xattrs_size))
        string_append(model, &inode->xattrs, model->scratch, record->xattrs_size);
    if (S_ISLNK(record->mode)) {
        inode->target = model_alloc(model, record->size + 1);
        inode->size = record->size;
        (void)get(image, inode->target, record->size);
    }
    image->failed |= name_create(model, inode, &place) != 0;
    if (S_ISREG(record->mode) && !image->failed)
        pages_get(image, inode, record->size);
}

bool linux_image_load(struct linux_model *model, uint32_t node, int handle, uint64_t at)
{
    struct image image = {.computer = model->computers[node], .handle = handle, .at = at};
    struct record record;
    uint64_t numbers;

    if (!get(&image, &numbers, sizeof numbers))
        return false;
    image.seen = model_alloc(model, (numbers + 1) * sizeof *image.seen);
    image.seen[0] = image.computer->mounts[MOUNT_WORK];
    while (get(&image, &record, sizeof record) && record.mode != 0)
        entry_get(&image, &record);
    model_free(model, image.seen);
    return !image.failed;
}

/* ---- A copy for the user --------------------------------------------------------------------- */

/* The path on the host may have any length. */
static int entry_save(const char *folder, const struct fs_entry *entry)
{
    const struct inode *const inode = inode_of(entry->inodes[FS_CACHED]);
    size_t size = strlen(folder) + 1;

    if (S_ISSOCK(inode->mode) || S_ISFIFO(inode->mode))
        return 0;
    for (const struct fs_entry *name = entry; name != NULL; name = name->directory->entry)
        size += 1 + strlen(name->name);
    char *const path = malloc(size);
    if (path == NULL)
        return ENOMEM;
    path[--size] = '\0';
    for (const struct fs_entry *name = entry; name != NULL; name = name->directory->entry) {
        size -= strlen(name->name);
        memcpy(path + size, name->name, strlen(name->name));
        path[--size] = '/';
    }
    memcpy(path, folder, size);
    const int error = -storage_save(path, inode->mode, inode->handle, inode->target);
    free(path);
    return error;
}

struct saving {
    struct computer *computer;
    char path[2 * PATH_BYTES];
    size_t made; /* The directory with this much of the path exists. */
};

static int parents_save(struct saving *saving)
{
    int error = 0;

    for (char *slash;
         error == 0 && (slash = strchr(saving->path + saving->made + 1, '/')) != NULL;) {
        *slash = '\0';
        error = -storage_save(saving->path, S_IFDIR | 0755, NO_HANDLE, NULL);
        *slash = '/';
        saving->made = (size_t)(slash - saving->path);
    }
    return error;
}

static bool is_written(const struct inode *inode)
{
    return (S_ISREG(inode->mode) ? !inode->uncopied
                                 : S_ISLNK(inode->mode) && inode->input == NULL) &&
           inode->writable && inode->mount == MOUNT_WORK;
}

/* Saves the files and links below a directory that a container has made or written on its disks. */
static int changes_save(struct saving *saving, const struct inode *directory)
{
    const size_t used = strlen(saving->path), left = sizeof saving->path - used;
    int error = 0;

    for (const struct fs_entry *entry = directory->node->first; entry != NULL && error == 0;
         entry = entry->next) {
        if (entry->inodes[FS_CACHED] == NULL || inode_of(entry->inodes[FS_CACHED])->hidden)
            continue;
        const struct inode *const inode =
            mount_cross(saving->computer, inode_of(entry->inodes[FS_CACHED]));
        if ((size_t)snprintf(saving->path + used, left, "/%s", entry->name) >= left)
            return ENAMETOOLONG;
        saving->made = octo_min_u64(saving->made, used);
        if (S_ISDIR(inode->mode)) /* Another container may have removed the source of a mount. */
            error = inode->node != NULL ? changes_save(saving, inode) : 0;
        else if (is_written(inode) && (error = parents_save(saving)) == 0)
            error = -storage_save(saving->path, inode->mode, inode->handle, inode->target);
    }
    return error;
}

int linux_save(const struct linux_model *model, uint32_t computer, const char *path)
{
    const struct inode *const hidden = model->computers[computer]->hidden_work;
    const struct inode *const top =
        hidden != NULL ? hidden : model->computers[computer]->mounts[MOUNT_WORK];
    int error = -storage_save(path, top->mode, NO_HANDLE, NULL);

    if (error == 0 && model->computers[computer]->container != NULL) {
        struct saving saving = {.computer = model->computers[computer]};
        saving.made =
            (size_t)snprintf(saving.path, sizeof saving.path, "%.*s", (int)PATH_BYTES, path);
        return changes_save(&saving, saving.computer->root);
    }
    for (const struct fs_entry *entry = NULL;
         error == 0 && (entry = simfs_walk(top->node, entry)) != NULL;)
        error = entry_save(path, entry);
    return error;
}

/* ---- Reading what a container has written ---------------------------------------------------- */

#define READ_DEPTH_MAX 64u          /* of folders */
#define READ_BYTES_MAX (256u << 20) /* of a file */

static void file_read(const struct inode *inode, const struct linux_file_reader *reader)
{
    const size_t most = inode->handle != NO_HANDLE ? octo_min_u64(inode->size, READ_BYTES_MAX) : 0;
    char *const text = calloc(1, most + 1);

    octo_assert(text != NULL);
    const int64_t size = most > 0 ? storage_read(inode->handle, 0, text, most) : 0;
    reader->take(reader->context, text, size > 0 ? (size_t)size : 0);
    free(text);
}

static void folder_read(struct computer *computer, const struct inode *directory, uint32_t depth,
                        const struct linux_file_reader *reader)
{
    for (const struct fs_entry *entry = directory->node->first; entry != NULL;
         entry = entry->next) {
        if (entry->inodes[FS_CACHED] == NULL || inode_of(entry->inodes[FS_CACHED])->hidden)
            continue;
        const struct inode *const inode = mount_cross(computer, inode_of(entry->inodes[FS_CACHED]));
        const char *const dot = strrchr(entry->name, '.');
        if (S_ISDIR(inode->mode) && inode->node != NULL && depth < READ_DEPTH_MAX)
            folder_read(computer, inode, depth + 1, reader);
        else if (S_ISREG(inode->mode) && is_written(inode) && dot != NULL &&
                 strcmp(dot, reader->extension) == 0)
            file_read(inode, reader);
    }
}

void linux_written_read(const struct linux_model *model, uint32_t computer,
                        const struct linux_file_reader *reader)
{
    if (model->computers[computer]->container != NULL)
        folder_read(model->computers[computer], model->computers[computer]->root, 0, reader);
}
