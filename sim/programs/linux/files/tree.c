/* Inodes and directories. Their names are in the file systems of vfs/files/, and nowhere else: in
 * that of a node's disk, or else in one without a durable state.
 *
 * Outside of a computer's own directories, the tree shows the inputs, which are read-only. An input
 * gets an inode when a program first looks at its name. Inode numbers, owners, link counts and the
 * times of directories never come from the host. */
#include "sim/programs/linux/containers/container.h"
#include "sim/base/texts.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/linux/disk/disk_calls.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>
#include <unistd.h>

#define HOST_NUMBER (1ull << 40) /* plus a hash of the name */
#define ARENA_BYTES (64u << 10)
#define SPARE_BYTES 8192u /* An inode and a change of names take less. */
#define DAY_SECONDS 86400

/* This holds the names that are on no disk. */
struct tree {
    struct fs fs;
    struct block_pool pool;
    struct octo_arena arena;
};

/* Returns the file system in memory, with space for one more operation. */
static struct fs *memory_fs(struct linux_model *model)
{
    if (model->tree == NULL) {
        model->tree = model_alloc(model, sizeof *model->tree);
        model->tree->pool = pool_unlimited(&model->tree->arena);
        simfs_init(&model->tree->fs, &model->tree->pool, OCTO_FS_POSIX);
        model->tree->fs.in_memory = true;
    }
    struct tree *const tree = model->tree;
    if (tree->arena.size - tree->arena.used < SPARE_BYTES) {
        uint8_t *const bytes = model_alloc(model, ARENA_BYTES + 64);
        octo_arena_init(&tree->arena, bytes + -(uintptr_t)bytes % 64, ARENA_BYTES);
    }
    return &tree->fs;
}

/* ---- Inodes ---------------------------------------------------------------------------------- */

struct inode *inode_create(struct linux_model *model, uint32_t mode)
{
    struct inode *const inode = model_alloc(model, sizeof *inode);
    const struct timespec start = timespec_of(model->settings.date_ns);

    *inode = (struct inode){.next = model->inodes,
                            .mode = mode,
                            .accessed = start,
                            .modified = start,
                            .changed = start,
                            .handle = NO_HANDLE};
    return model->inodes = inode;
}

struct inode *inode_beside(struct linux_model *model, const struct inode *beside, uint32_t mode)
{
    struct inode *const inode = inode_create(model, mode);

    octo_assert(beside->writable);
    inode->writable = true;
    inode->mount = beside->mount;
    inode->top = beside->top;
    inode->disk = beside->disk;
    return inode;
}

struct inode *inode_own(struct computer *computer, const struct inode *beside, uint32_t mode)
{
    struct inode *const inode = inode_beside(computer->model, beside, mode);

    inode->number = ++computer->model->own_inodes;
    inode->owner = inode->group = TRACER_USER;
    inode_touch(computer, inode);
    inode->accessed = inode->modified;
    return inode;
}

struct inode *inode_new(const struct thread *thread, const struct inode *beside, uint32_t mode)
{
    struct inode *const inode = inode_own(thread->computer, beside, mode);

    inode->owner = thread->user.uid.files;
    inode->group = (beside->mode & S_ISGID) != 0 ? beside->group : thread->user.gid.files;
    return inode;
}

struct fs *inode_fs(struct linux_model *model, const struct inode *inode)
{
    return inode->disk != NULL ? disk_fs(inode->disk) : memory_fs(model);
}

int inode_attach(struct linux_model *model, struct inode *inode)
{
    if (inode->node != NULL)
        return 0;
    const enum fs_kind kind = S_ISDIR(inode->mode) ? FS_DIRECTORY : FS_FILE;
    inode->node = simfs_inode_create(inode_fs(model, inode), kind);
    if (inode->node == NULL)
        return disk_exhausted(inode->disk);
    inode->node->holder = &inode->node;
    return 0;
}

void directory_keep(struct linux_model *model, struct inode *directory)
{
    const int error = inode_attach(model, directory);

    octo_assert(error == 0);
    directory->node->descriptors++;
}

void inode_touch(struct computer *computer, struct inode *inode)
{
    inode->modified = inode->changed = timespec_of(computer_wall(computer));
}

static bool is_later(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec > b.tv_sec : a.tv_nsec > b.tv_nsec;
}

void inode_accessed(struct computer *computer, struct inode *inode)
{
    if (!inode->writable || inode->uncopied)
        return;
    const struct timespec now = timespec_of(computer_wall(computer));
    if (!is_later(inode->accessed, inode->modified) || !is_later(inode->accessed, inode->changed) ||
        now.tv_sec - inode->accessed.tv_sec >= DAY_SECONDS)
        inode->accessed = now;
}

/* The host decides who may read its files, and it is asked when they are opened. */
bool inode_permits(const struct credentials *user, const struct inode *inode, uint32_t wanted)
{
    if ((!inode->writable && inode->proc.entry == NULL) || user_can(user, CAP_DAC_OVERRIDE))
        return (wanted & X_OK) == 0 || S_ISDIR(inode->mode) || (inode->mode & 0111) != 0;
    if (inode->owner == user->uid.files)
        return (wanted & ~(inode->mode >> 6)) == 0;
    return (wanted & ~(inode->mode >> (user_is_in(user, inode->group) ? 3 : 0))) == 0;
}

/* Returns the inode whose name an inode has. */
static const struct inode *uncovered(const struct inode *inode)
{
    while (inode->covers != NULL)
        inode = inode->covers;
    return inode;
}

struct inode *inode_parent(const struct inode *inode)
{
    inode = uncovered(inode);
    return inode->above != inode && inode->node != NULL && inode->node->entry != NULL
               ? inode_of(inode->node->entry->directory)
               : inode->above;
}

bool inode_path(const struct inode *inode, char path[PATH_BYTES])
{
    size_t at = PATH_BYTES - 1;

    path[at] = '\0';
    for (; inode->above != inode; inode = inode_parent(inode)) {
        const struct fs_inode *const node = uncovered(inode)->node;
        if (node == NULL || node->entry == NULL || strlen(node->entry->name) >= at)
            return false;
        at -= strlen(node->entry->name);
        memcpy(path + at, node->entry->name, strlen(node->entry->name));
        path[--at] = '/';
    }
    if (path[at] == '\0')
        path[--at] = '/';
    memmove(path, path + at, PATH_BYTES - at);
    return true;
}

void inode_report(struct linux_model *model, struct inode *inode)
{
    if (inode->input != NULL && !inode->reported)
        model->settings.observer->input(model->world, inode->input);
    inode->reported = true;
}

void inode_report_own(struct linux_model *model, struct inode *inode)
{
    if (inode->users || (inode->input != NULL && !inode->reported &&
                         programs_project_has(model->settings.inputs, inode->input)))
        inode_report(model, inode);
}

uint64_t input_number(const struct inode *directory, const void *name, size_t size)
{
    return HOST_NUMBER | (octo_hash(name, size, directory->number) & (HOST_NUMBER - 1));
}

/* ---- Contents -------------------------------------------------------------------------------- */

void inode_stored_set(struct linux_model *model, struct inode *inode, uint64_t bytes)
{
    if (inode->top == NULL)
        return;
    octo_assert(inode->top->stored >= inode->stored);
    model->stored_bytes += bytes - inode->stored;
    inode->top->stored += bytes - inode->stored;
    inode->stored = bytes;
}

/* A bind mount still shows a file that another container has replaced. */
static void contents_release(struct linux_model *model, struct inode *inode)
{
    if (inode->opened > 0 || inode->handle == NO_HANDLE ||
        (inode->writable && !inode->uncopied && (inode_links(inode) > 0 || inode->nested)))
        return;
    disk_store(inode); /* The file may come back after a power loss. */
    storage_close(inode->handle);
    inode->handle = NO_HANDLE;
    inode_stored_set(model, inode, 0);
}

int64_t inode_open(const struct thread *thread, struct inode *inode)
{
    const bool own = inode->writable && !inode->uncopied;
    int handle = inode->handle;

    if (handle == NO_HANDLE && own && inode->size > 0) /* by /proc/self/exe */
        return model_undecided(thread, "opens a program that was removed, which is not simulated");
    if (inode->disk != NULL && inode_attach(model_of(thread), inode) != 0)
        return CALL_SETTLED;
    if (handle == NO_HANDLE)
        handle = own ? storage_create() : input_open(model_of(thread), inode->input);
    if (handle == -EMFILE || handle == -ENFILE || handle == -ENOMEM)
        return model_undecided(
            thread, "needs more files than the host lets the simulator open (ulimit -Hn)");
    if (handle < 0)
        return handle;
    inode->handle = handle;
    if (inode->opened++ == 0 && inode->disk != NULL)
        inode->node->descriptors++;
    inode_report_own(model_of(thread), inode);
    return 0;
}

void inode_close(struct linux_model *model, struct inode *inode)
{
    octo_assert(inode->opened > 0);
    inode->opened--;
    contents_release(model, inode);
    if (inode->opened == 0 && inode->disk != NULL)
        simfs_close(disk_fs(inode->disk), inode->node);
}

void inode_map(struct inode *inode, bool stores)
{
    octo_assert(inode->opened > 0);
    inode->opened++;
    inode->storing_maps += stores;
    inode->mapped |= stores;
}

void inode_unmap(struct computer *computer, struct inode *inode, bool stores)
{
    octo_assert(inode->storing_maps >= stores);
    inode->storing_maps -= stores;
    inode_close(computer->model, inode);
    notify_release(computer, inode);
}

/* ---- Names ----------------------------------------------------------------------------------- */

int name_change(struct linux_model *model, enum octo_fs_op op, struct inode *inode,
                const struct place *from, const struct place *to)
{
    const struct place *const place = to != NULL ? to : from;
    struct inode *const loser = to != NULL ? to->inode : inode;
    struct fs_name names[2] = {{.path = ""}, {.path = ""}};
    const struct fs_name *const old = from != NULL ? &names[0] : NULL;
    const struct fs_name *const new = to != NULL ? &names[1] : NULL;

    octo_assert(inode->disk == place->directory->disk);
    octo_assert(to == NULL || to->inode != inode);
    if (loser != NULL)
        disk_store(loser);
    int error = inode_attach(model, inode);
    if (error != 0)
        return error;
    if (from != NULL)
        names[0] = (struct fs_name){from->directory->node, from->name, ""};
    if (to != NULL)
        names[1] = (struct fs_name){to->directory->node, to->name, ""};
    if (inode->disk != NULL) {
        error = disk_name(inode, op, old, new);
    } else {
        error = simfs_name_change(memory_fs(model), op, inode->node, old, new);
        octo_assert(error == 0);
        simfs_collect(memory_fs(model));
    }
    if (error == 0 && to != NULL)
        to->directory->additions++;
    if (error == 0 && loser != NULL) {
        loser->above = place->directory;
        contents_release(model, loser);
    }
    return error;
}

int name_create(struct linux_model *model, struct inode *inode, const struct place *place)
{
    enum octo_fs_op op = S_ISDIR(inode->mode) ? OCTO_FS_MKDIR : OCTO_FS_OPEN;

    octo_assert(place->inode == NULL);
    if (S_ISLNK(inode->mode))
        op = OCTO_FS_SYMLINK;
    return name_change(model, op, inode, NULL, place);
}

static struct place place_in(struct inode *directory, const char *name)
{
    struct place place = {.directory = directory};

    octo_assert(directory->disk == NULL && strlen(name) < sizeof place.name);
    memcpy(place.name, name, strlen(name) + 1);
    return place;
}

void directory_add(struct linux_model *model, struct inode *directory, const char *name,
                   struct inode *inode)
{
    const struct place place = place_in(directory, name);

    (void)name_create(model, inode, &place);
    if (inode->number == 0)
        inode->number = input_number(directory, name, strlen(name));
}

void directory_remove(struct linux_model *model, struct inode *directory, const char *name)
{
    const struct place place = place_in(directory, name);

    (void)name_change(model, OCTO_FS_UNLINK, directory_find(model, directory, name), &place, NULL);
}

/* What is below a removed name goes with it. */
void directory_empty(struct linux_model *model, struct inode *directory)
{
    while (directory->node->first != NULL)
        directory_remove(model, directory, directory->node->first->name);
}

void inodes_release(struct linux_model *model)
{
    for (struct inode *inode = model->inodes; inode != NULL; inode = inode->next) {
        if (inode->writable)
            contents_release(model, inode);
    }
}

/* ---- Inputs ---------------------------------------------------------------------------------- */

static struct inode *input_add(struct linux_model *model, struct inode *directory, const char *key,
                               const struct input_facts *facts)
{
    struct inode *const inode = inode_create(model, facts->mode);

    inode->input = model_string(model, key);
    inode->target = S_ISLNK(facts->mode) ? model_string(model, facts->target) : NULL;
    inode->users = directory->users;
    inode->owner = inode->group = directory->users ? TRACER_USER : 0;
    inode->size = facts->size;
    inode->hidden = true;
    if (S_ISREG(facts->mode) && !directory->users)
        inode->accessed = inode->modified = inode->changed = timespec_of(facts->modified_ns);
    directory_add(model, directory, strrchr(key, '/') + 1, inode);
    return inode;
}

/* The host's byte code must not decide a run, but Python would otherwise compile the user's modules
 * at every start. So each folder of the user's has a cache that begins empty, is in no listing, and
 * lasts for the run. The computers share it as they do the folder. */
static struct inode *cache_add(struct linux_model *model, struct inode *directory)
{
    struct inode *const cache = inode_create(model, S_IFDIR | 0777);

    cache->owner = cache->group = TRACER_USER;
    cache->writable = cache->hidden = cache->is_cache = true;
    cache->mount = MOUNT_SHM;
    cache->top = cache;
    directory_add(model, directory, INPUTS_PYTHON_CACHE, cache);
    return cache;
}

struct inode *directory_find(struct linux_model *model, struct inode *directory, const char *name)
{
    struct fs_inode *const node =
        directory->node != NULL ? simfs_find(directory->node, name) : NULL;
    struct input_facts facts;

    if (node != NULL)
        return inode_of(node);
    if (directory->input == NULL || (directory->writable && directory->listed))
        return NULL;
    if (directory->users && !directory->writable && strcmp(name, INPUTS_PYTHON_CACHE) == 0)
        return cache_add(model, directory);
    const size_t size = strlen(directory->input) + strlen(name) + 2;
    char *const key = model_alloc(model, size);
    (void)snprintf(key, size, "%s/%s", directory->input, name);
    model_free(model, key);
    const bool exists = input_examine(model, key, &facts);
    if (directory->writable)
        input_look_note(
            model, directory->input, name,
            &(struct input_name){exists ? facts.mode : 0, exists ? facts.target : NULL});
    if (!exists && !directory->users) /* A new file there would change the run. */
        inode_report_own(model, directory);
    if (!exists)
        return NULL;
    return directory->writable ? overlay_input(model, directory, key, &facts)
                               : input_add(model, directory, key, &facts);
}

/* The faults of a disk depend on the order of its inodes, which must not be that of the host. */
int directory_complete(struct linux_model *model, struct inode *directory)
{
    char **names;
    size_t count;

    if (directory->input == NULL || directory->listed)
        return 0;
    const int error = input_list(model, directory->input, &names, &count);
    if (directory->writable && count > 0)
        qsort(names, count, sizeof *names, text_compare);
    for (size_t i = 0; i < count; i++) {
        if (directory->users && strcmp(names[i], INPUTS_PYTHON_CACHE) == 0)
            continue;
        struct inode *const inode = directory_find(model, directory, names[i]);
        if (inode != NULL)
            inode->hidden = false;
    }
    if (error == 0)
        inputs_note_listing(model->settings.inputs, directory->input, names, count);
    directory->listed = error == 0;
    return error;
}
