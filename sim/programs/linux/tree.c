/* The tree of names, which is in memory. A computer's own directories exist only here. The rest
 * shows the host's files, read-only, and gets an inode when a program first looks at a name. Inode
 * numbers, link counts and the times of directories never come from the host. */
#include "sim/programs/linux/files.h"
#include "sim/programs/tracer/storage.h"

#include <stdlib.h>

#define LINKS_MAX   40u
#define HOST_NUMBER (1ull << 40) /* plus a hash of the name */

struct inode *inode_create(struct linux_model *model, uint32_t mode)
{
    struct inode *const inode = model_alloc(model, sizeof *inode);

    *inode = (struct inode){.next = model->inodes,
                            .mode = mode,
                            .modified_ns = WALL_START_NS,
                            .changed_ns = WALL_START_NS,
                            .handle = NO_HANDLE};
    return model->inodes = inode;
}

struct inode *inode_own(struct computer *computer, const struct inode *beside, uint32_t mode)
{
    struct inode *const inode = inode_create(computer->model, mode);

    inode->number = ++computer->model->own_inodes;
    inode->owner = TRACER_USER;
    inode->writable = true;
    inode->mount = beside->mount;
    inode->top = beside->top;
    inode_touch(computer, inode);
    return inode;
}

void inode_touch(struct computer *computer, struct inode *inode)
{
    inode->modified_ns = inode->changed_ns = computer_wall(computer);
}

int64_t inode_open(const struct thread *thread, struct inode *inode)
{
    const int handle = inode->handle != NO_HANDLE ? inode->handle
                       : inode->writable          ? storage_create()
                                                  : storage_open(inode->host_path);

    if (handle == -EMFILE || handle == -ENFILE || handle == -ENOMEM)
        return model_undecided(
            thread, "needs more files than the host lets the simulator open (ulimit -Hn)");
    if (handle < 0)
        return handle;
    inode->handle = handle;
    inode->opened++;
    if (inode->users)
        inode_report(model_of(thread), inode);
    return 0;
}

static void contents_release(struct linux_model *model, struct inode *inode)
{
    if (inode->opened > 0 || inode->handle == NO_HANDLE || (inode->writable && inode->links > 0))
        return;
    storage_close(inode->handle);
    inode->handle = NO_HANDLE;
    model->stored_bytes -= inode->stored;
    inode->stored = 0;
}

void inode_close(struct linux_model *model, struct inode *inode)
{
    inode->opened--;
    contents_release(model, inode);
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
}

void inode_report(struct linux_model *model, struct inode *inode)
{
    char path[PATH_BYTES];

    if (inode->host_path != NULL && !inode->reported && inode_path(inode, path))
        model->settings.observer->input(model->world, path);
    inode->reported = true;
}

bool inode_path(const struct inode *inode, char path[PATH_BYTES])
{
    size_t at = PATH_BYTES - 1;

    path[at] = '\0';
    for (; inode->parent != inode; inode = inode->parent) {
        const struct inode *const parent = inode->parent;
        const char *name = NULL;
        for (uint32_t i = 0; parent != NULL && i < parent->entry_count && name == NULL; i++) {
            const struct inode *const entry = parent->entries[i].inode;
            if (entry == inode || (entry->magic == MAGIC_MOUNT && inode->top == inode &&
                                   entry->mount == inode->mount))
                name = parent->entries[i].name;
        }
        if (name == NULL || strlen(name) >= at)
            return false;
        at -= strlen(name);
        memcpy(path + at, name, strlen(name));
        path[--at] = '/';
    }
    if (path[at] == '\0')
        path[--at] = '/';
    memmove(path, path + at, PATH_BYTES - at);
    return true;
}

/* ---- Directories ----------------------------------------------------------------------------- */

/* Returns the index of the first entry that is not before the name. */
static uint32_t entry_index(const struct inode *directory, const char *name)
{
    uint32_t low = 0, high = directory->entry_count;

    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (strcmp(directory->entries[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void directory_add(struct linux_model *model, struct inode *directory, const char *name,
                   struct inode *inode)
{
    const uint32_t at = entry_index(directory, name);

    if (directory->entry_count == directory->entry_capacity) {
        directory->entry_capacity = 2 * directory->entry_capacity + 8;
        struct named_inode *const entries =
            model_alloc(model, directory->entry_capacity * sizeof *entries);
        if (directory->entries != NULL)
            memcpy(entries, directory->entries, directory->entry_count * sizeof *entries);
        model_free(model, directory->entries);
        directory->entries = entries;
    }
    memmove(directory->entries + at + 1, directory->entries + at,
            (directory->entry_count++ - at) * sizeof *directory->entries);
    directory->entries[at] = (struct named_inode){model_string(model, name), inode};
    inode->links++;
    inode->parent = directory;
    if (inode->number == 0)
        inode->number =
            HOST_NUMBER | (octo_hash(name, strlen(name), directory->number) & (HOST_NUMBER - 1));
}

void directory_remove(struct linux_model *model, struct inode *directory, const char *name)
{
    struct named_inode *const entry = &directory->entries[entry_index(directory, name)];
    struct inode *const inode = entry->inode;

    model_free(model, entry->name);
    directory->entry_count--;
    memmove(entry, entry + 1,
            (size_t)(directory->entries + directory->entry_count - entry) * sizeof *entry);
    inode->links--;
    contents_release(model, inode);
}

/* In a folder of the user's, a link that would lead elsewhere for programs is followed on the host.
 * Files there have the same owner and times on every host. */
static struct inode *host_inode(struct linux_model *model, const struct inode *directory,
                                const char *name)
{
    char path[PATH_BYTES], target[PATH_BYTES] = "";
    struct storage_facts facts;

    if ((size_t)snprintf(path, sizeof path, "%s/%s", directory->host_path, name) >= sizeof path ||
        storage_examine(path, false, &facts) != 0 ||
        (S_ISLNK(facts.mode) && storage_link(path, target, sizeof target) < 0))
        return NULL;
    if (directory->users && S_ISLNK(facts.mode) &&
        (target[0] != '/' || strstr(target, "/tmp/") != NULL) &&
        storage_examine(path, true, &facts) != 0)
        return NULL;
    if (!S_ISREG(facts.mode) && !S_ISDIR(facts.mode) && !S_ISLNK(facts.mode))
        return NULL;
    const uint32_t usual = (facts.mode & S_IFMT) | ((facts.mode & 0111) != 0 ? 0755 : 0644);
    struct inode *const inode =
        inode_create(model, directory->users ? usual : facts.mode & ~(uint32_t)(S_ISUID | S_ISGID));
    inode->host_path = model_string(model, path);
    inode->target = S_ISLNK(facts.mode) ? model_string(model, target) : NULL;
    inode->users = directory->users;
    inode->owner = directory->users ? TRACER_USER : 0;
    inode->size = S_ISDIR(facts.mode) ? 0 : facts.size;
    if (S_ISREG(facts.mode) && !directory->users) /* Python compares it with that in its cache. */
        inode->modified_ns = inode->changed_ns = facts.modified_ns;
    return inode;
}

struct inode *directory_find(struct linux_model *model, struct inode *directory, const char *name)
{
    const uint32_t at = entry_index(directory, name);

    if (at < directory->entry_count && strcmp(directory->entries[at].name, name) == 0)
        return directory->entries[at].inode;
    /* Python would find its cache stale or not, depending on what the user has run before. */
    if (directory->host_path == NULL || (directory->users && !linux_lists(name, false)))
        return NULL;
    struct inode *const inode = host_inode(model, directory, name);
    if (inode != NULL)
        directory_add(model, directory, name, inode);
    return inode;
}

struct completion {
    struct linux_model *model;
    struct inode *directory;
};

static void entry_visit(void *context, const char *name)
{
    const struct completion *const completion = context;

    (void)directory_find(completion->model, completion->directory, name);
}

void directory_complete(struct linux_model *model, struct inode *directory)
{
    if (directory->host_path != NULL && !directory->listed)
        (void)storage_list(directory == model->root ? "/" : directory->host_path, entry_visit,
                           &(struct completion){model, directory});
    directory->listed = true;
}

/* ---- Paths ----------------------------------------------------------------------------------- */

/* A computer's own /tmp hides the host's, but for some names. A listing does not have those. */
static struct inode *shown_find(struct linux_model *model, const char *name)
{
    char enclosed[260];

    (void)snprintf(enclosed, sizeof enclosed, "/%s/", name);
    return strstr(model->settings.shown, enclosed) != NULL
               ? directory_find(model, model->mount_points[MOUNT_TMP], name)
               : NULL;
}

/* Looks up place->name in place->directory. The descriptors and the program of a process lead
 * straight to their files if they are followed. */
static void place_look(const struct thread *thread, struct place *place, bool follow)
{
    const struct process *const process = thread->process;
    struct inode *const directory = place->directory;
    char *end;
    const unsigned long number = strtoul(place->name, &end, 10);

    place->file = NULL;
    if (strcmp(place->name, ".") == 0 || strcmp(place->name, "..") == 0) {
        place->inode = place->name[1] == '.' ? directory->parent : directory;
    } else if (directory->magic == MAGIC_DESCRIPTORS) {
        place->file =
            *end == '\0' && number < DESCRIPTORS_MAX ? descriptor_file(process, number) : NULL;
        place->inode = place->file != NULL && follow ? place->file->inode : NULL;
    } else {
        const bool self = directory->magic == MAGIC_PROCESSES && *end == '\0' &&
                          number == (unsigned long)process->id;
        place->inode = directory_find(model_of(thread), directory, self ? "self" : place->name);
        if (place->inode == NULL && directory == thread->computer->mounts[MOUNT_TMP])
            place->inode = shown_find(model_of(thread), place->name);
    }
    const enum inode_magic magic = place->inode != NULL ? place->inode->magic : MAGIC_NONE;
    if (magic == MAGIC_MOUNT)
        place->inode = thread->computer->mounts[place->inode->mount];
    else if (follow && (magic == MAGIC_PROGRAM || magic == MAGIC_DIRECTORY))
        place->inode = magic == MAGIC_PROGRAM ? process->program : process->directory;
}

/* This is one path that is being resolved, with the symbolic links that it has led through. */
struct walk {
    const struct thread *thread;
    struct place *place;
    uint32_t links;
};

static int walk(struct walk *state, struct inode *start, const char *path, bool follow_last)
{
    struct place *const place = state->place;

    place->inode = place->directory = path[0] == '/' ? model_of(state->thread)->root : start;
    memcpy(place->name, ".", sizeof ".");
    for (path += strspn(path, "/"); *path != '\0'; path += strspn(path, "/")) {
        const size_t size = strcspn(path, "/");
        if (place->inode == NULL || !S_ISDIR(place->inode->mode))
            return place->inode == NULL && place->file == NULL ? -ENOENT : -ENOTDIR;
        if (size >= sizeof place->name)
            return -ENAMETOOLONG;
        place->directory = place->inode;
        memcpy(place->name, path, size);
        place->name[size] = '\0';
        path += size;
        const bool follow = follow_last || *path == '/';
        place_look(state->thread, place, follow);
        if (follow && place->inode != NULL && place->inode->target != NULL && place->file == NULL) {
            const int error = ++state->links > LINKS_MAX
                                  ? -ELOOP
                                  : walk(state, place->directory, place->inode->target, true);
            if (error != 0)
                return error;
        }
        place->slash = *path == '/';
    }
    return place->slash && place->inode != NULL && !S_ISDIR(place->inode->mode) ? -ENOTDIR : 0;
}

int path_resolve(const struct thread *thread, uint64_t base, const char *path, int how,
                 struct place *place)
{
    const bool relative = path[0] != '/' && (int)base != AT_FDCWD;
    struct file *const file = relative ? descriptor_file(thread->process, base) : NULL;
    struct inode *const start = file != NULL ? file->inode : thread->process->directory;

    *place = (struct place){.inode = start, .file = path[0] == '\0' ? file : NULL};
    if (path[0] == '\0' && (how & RESOLVE_EMPTY) == 0)
        return -ENOENT;
    if (relative && file == NULL)
        return -EBADF;
    if (path[0] == '\0')
        return 0;
    if (start == NULL)
        return -ENOTDIR;
    return walk(&(struct walk){thread, place, 0}, start, path, (how & RESOLVE_FOLLOW) != 0);
}

int path_read(const struct thread *thread, uint64_t base, uint64_t address, int how,
              struct place *place)
{
    char *const path = model_of(thread)->path;
    const int error = address == 0 && (how & RESOLVE_EMPTY) != 0
                          ? *path = '\0'
                          : guest_string(thread, address, path, PATH_BYTES);

    return error != 0 ? error : path_resolve(thread, base, path, how, place);
}

int path_existing(const struct thread *thread, uint64_t base, uint64_t address, int how,
                  struct place *place)
{
    const int error = path_read(thread, base, address, how, place);

    return error == 0 && place->inode == NULL && place->file == NULL ? -ENOENT : error;
}

int place_create(struct thread *thread, struct place *place, uint32_t mode, const char *target)
{
    int error = place->inode != NULL || place->file != NULL
                    ? -EEXIST
                    : directory_changeable(place->directory);

    if (error != 0)
        return error;
    place->inode = inode_own(thread->computer, place->directory,
                             S_ISLNK(mode) ? mode : mode & ~thread->process->umask);
    if (target != NULL) {
        place->inode->target = model_string(model_of(thread), target);
        place->inode->size = strlen(target);
    }
    if ((error = disk_add(thread->computer, place, place->inode)) != 0)
        return error;
    directory_add(model_of(thread), place->directory, place->name, place->inode);
    inode_touch(thread->computer, place->directory);
    return 0;
}

int directory_changeable(const struct inode *directory)
{
    return !directory->writable               ? -EROFS
           : directory->links == 0            ? -ENOENT
           : (directory->mode & S_IWUSR) == 0 ? -EACCES
                                              : 0;
}
