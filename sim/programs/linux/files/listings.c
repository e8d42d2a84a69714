/* Reading directories. As on ext4, the entries come in the order of a hash of their names, and a
 * position is such a hash. So a reader sees each name that stays exactly once, and may or may not
 * see one that comes or goes meanwhile. The hash differs between seeds and between nodes. */
#include "sim/programs/linux/calls.h"

#include <dirent.h>
#include <stdlib.h>

#define POSITION_END ((uint64_t)INT64_MAX)

struct listing {
    uint64_t additions; /* of its directory, when it was taken */
    uint64_t position;  /* of the file, when it is to get the entry `next` */
    uint32_t count, next;
    struct listed {
        uint64_t position;
        char *name;
    } entries[];
};

static void listing_free(struct file *file)
{
    for (uint32_t i = 0; file->listing != NULL && i < file->listing->count; i++)
        model_free(file->computer->model, file->listing->entries[i].name);
    model_free(file->computer->model, file->listing);
    file->listing = NULL;
}

const struct file_kind directory_kind = {
    .name = "directory", .type = S_IFDIR, .release = listing_free};

static void listing_add(struct file *file, const char *name)
{
    struct linux_model *const model = file->computer->model;
    const uint64_t seed = octo_mix(octo_mix(model->world->start.seed) + file->computer->node);
    uint64_t position = octo_hash(name, strlen(name), seed) >> 2;

    if (file->inode->proc.entry != NULL && (name_is_dots(name) || proc_number(name) >= 0))
        position = name_is_dots(name) ? strlen(name) : 3 + (uint64_t)proc_number(name);
    if (position >= file->position)
        file->listing->entries[file->listing->count++] =
            (struct listed){position, model_string(model, name)};
}

static int listed_compare(const void *left, const void *right)
{
    const struct listed *const a = left, *const b = right;

    if (a->position != b->position)
        return a->position < b->position ? -1 : 1;
    return strcmp(a->name, b->name);
}

/* Takes the names from the file's position on. */
static int listing_take(struct file *file)
{
    struct linux_model *const model = file->computer->model;
    struct inode *const directory = file->inode;
    const int error = directory_complete(model, directory);
    int *numbers = NULL;
    char name[16];

    if (error != 0)
        return error;
    inode_report_own(model, directory);
    const uint32_t count =
        directory->proc.entry != NULL ? proc_list(file->computer, directory, &numbers) : 0;
    listing_free(file);
    file->listing =
        model_alloc(model, sizeof *file->listing + (2 + (size_t)directory->node->children + count) *
                                                       sizeof(struct listed));
    file->listing->additions = directory->additions;
    listing_add(file, ".");
    listing_add(file, "..");
    for (const struct fs_entry *entry = directory->node->first; entry != NULL;
         entry = entry->next) {
        if (entry->inodes[FS_CACHED] != NULL && !inode_of(entry->inodes[FS_CACHED])->hidden)
            listing_add(file, entry->name);
    }
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(name, sizeof name, "%d", numbers[i]);
        listing_add(file, name);
    }
    model_free(model, numbers);
    qsort(file->listing->entries, file->listing->count, sizeof(struct listed), listed_compare);
    return 0;
}

/* Fills in the inode and the type of a name. False: it has been removed. */
static bool record_fill(const struct file *file, const char *name, struct dirent64 *record)
{
    struct inode *const directory = file->inode;
    const struct inode *inode = NULL;

    if (name_is_dots(name)) {
        inode = name[1] == '.' ? inode_parent(directory) : directory;
    } else if (directory->proc.entry != NULL && proc_number(name) >= 0) {
        record->d_ino = 1 + (uint64_t)proc_number(name);
        record->d_type = (uint8_t)IFTODT(proc_numbered_mode(directory));
        return true;
    } else if ((inode = directory_find(file->computer->model, directory, name)) == NULL) {
        return false;
    }
    record->d_ino = inode->number;
    record->d_type = (uint8_t)IFTODT(inode->mode);
    return true;
}

/* Writes records from the file's position on, and returns their size. */
static size_t records_write(struct file *file, uint8_t *bytes, size_t capacity)
{
    struct listing *const listing = file->listing;
    size_t size = 0;

    for (; listing->next < listing->count; listing->next++) {
        const struct listed *const entry = &listing->entries[listing->next];
        const uint64_t next = listing->next + 1 < listing->count ? entry[1].position : POSITION_END;
        const size_t length =
            octo_align_up(offsetof(struct dirent64, d_name) + strlen(entry->name) + 1, 8);
        struct dirent64 record;
        memset(&record, 0, sizeof record);
        if (record_fill(file, entry->name, &record)) {
            if (size + length > capacity)
                break;
            record.d_off = (off64_t)next;
            record.d_reclen = (unsigned short)length;
            memcpy(record.d_name, entry->name, strlen(entry->name));
            memcpy(bytes + size, &record, length);
            size += length;
        }
        file->position = next;
    }
    listing->position = file->position;
    return size;
}

int64_t call_getdents64(struct thread *thread, int descriptor, guest_ptr buffer, uint32_t capacity)
{
    struct file *const file = descriptor_usable(thread->process, descriptor);
    uint8_t *const bytes = model_of(thread)->scratch;

    if (file == NULL)
        return -EBADF;
    if (file->kind != &directory_kind)
        return -ENOTDIR;
    if (directory_is_removed(file->inode))
        return -ENOENT;
    if (file->position == POSITION_END)
        return 0;
    if (file->listing == NULL || file->listing->position != file->position ||
        file->listing->additions != file->inode->additions) {
        const int error = listing_take(file);
        if (error != 0)
            return error;
    }
    const size_t size = records_write(file, bytes, octo_min_u64(capacity, SCRATCH_BYTES));
    if (size == 0 && file->listing->next < file->listing->count)
        return -EINVAL;
    if ((file->flags & O_NOATIME) == 0)
        inode_accessed(thread->computer, file->inode);
    notify_use(thread->computer, file->inode, IN_ACCESS);
    return guest_write(thread, buffer, bytes, size) != 0 ? -EFAULT : (int64_t)size;
}
