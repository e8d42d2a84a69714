/* Writable trees that begin as inputs; see container.h. */
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/linux/disk/disk_calls.h"
#include "sim/scenario/programs.h"

/* ---- Names ----------------------------------------------------------------------------------- */

struct inode *overlay_graft(struct linux_model *model, struct inode *directory, const char *name,
                            struct inode *inode)
{
    char path[OCTO_FS_PATH_BYTES];
    const struct fs_name place = {directory->node, name,
                                  simfs_path_text(directory->node, name, path)};

    octo_assert(directory->writable && inode->disk == directory->disk);
    if (inode_attach(model, inode) != 0)
        return NULL;
    if (simfs_graft(inode_fs(model, inode), &place, inode->node) != 0) {
        (void)disk_exhausted(inode->disk);
        return NULL;
    }
    directory->additions++;
    return inode;
}

struct inode *overlay_add(struct computer *computer, struct inode *directory, const char *name,
                          uint32_t mode)
{
    struct inode *const inode = inode_beside(computer->model, directory, mode);

    inode->number = ++computer->model->own_inodes;
    return overlay_graft(computer->model, directory, name, inode);
}

/* The host's owners would differ between hosts, so only an image has any. The user of a
 * test owns all files. */
void overlay_begin(struct linux_model *model, struct inode *inode, const char *key,
                   const struct input_facts *facts)
{
    const bool own = inode->users || model->settings.inputs->test.service.user != NULL;

    inode->input = model_string(model, key);
    inode->listed = false;
    inode->mode = facts->mode;
    inode->size = facts->size;
    inode->uncopied = S_ISREG(facts->mode);
    inode->target = S_ISLNK(facts->mode) ? model_string(model, facts->target) : NULL;
    inode->owner = own ? TRACER_USER : facts->identity.owner;
    inode->group = own ? TRACER_USER : facts->identity.group;
    if (!inode->users)
        inode->accessed = inode->modified = inode->changed = timespec_of(facts->modified_ns);
}

/* Returns the link to a file of this tree that still lacks names, or the end of that list. */
static struct inode **linked_find(struct inode *top, uint64_t number)
{
    struct inode **link = &top->next_linked;

    while (*link != NULL && (*link)->number != number)
        link = &(*link)->next_linked;
    return link;
}

/* A file keeps its node until all of its names have been grafted. */
struct inode *overlay_input(struct linux_model *model, struct inode *directory, const char *key,
                            const struct input_facts *facts)
{
    const struct input_identity *const identity = &facts->identity;
    const char *const name = strrchr(key, '/') + 1;
    const uint64_t number =
        identity->other_names > 0
            ? input_number(directory->top, &identity->number, sizeof identity->number)
            : input_number(directory, name, strlen(name));
    struct inode **const link =
        identity->other_names > 0 ? linked_find(directory->top, number) : NULL;
    struct inode *inode = link != NULL ? *link : NULL;

    if (inode != NULL) {
        if (--inode->ungrafted_links == 0) {
            *link = inode->next_linked;
            inode->node->descriptors--;
        }
        return overlay_graft(model, directory, name, inode);
    }
    inode = inode_beside(model, directory, facts->mode);
    inode->number = number;
    inode->users = directory->users;
    overlay_begin(model, inode, key, facts);
    if (overlay_graft(model, directory, name, inode) == NULL)
        return NULL;
    if (link != NULL) {
        *link = inode;
        inode->ungrafted_links = identity->other_names;
        inode->node->descriptors++;
    }
    return inode;
}

struct resolution {
    struct computer *computer;
    uint32_t links;
};

static struct inode *name_enter(struct computer *computer, struct inode *directory,
                                const char *name, uint32_t mode)
{
    if (name_is_dots(name))
        return name[1] == '.' ? inode_parent(directory) : directory;
    struct inode *const inode = directory_find(computer->model, directory, name);
    if (inode == NULL && mode != 0 && directory->writable)
        return overlay_add(computer, directory, name, mode);
    return mount_cross(computer, inode);
}

static struct inode *resolve(struct resolution *state, struct inode *at, const char *path,
                             uint32_t mode)
{
    char name[sizeof((struct place *)NULL)->name];

    at = path[0] == '/' ? state->computer->root : at;
    for (path += strspn(path, "/"); at != NULL && *path != '\0';) {
        struct inode *const directory = at;
        const size_t size = strcspn(path, "/");
        if (size >= sizeof name || !S_ISDIR(directory->mode))
            return NULL;
        (void)snprintf(name, sizeof name, "%.*s", (int)size, path);
        path += size + strspn(path + size, "/");
        const uint32_t own = *path == '\0' || mode == 0 ? mode : S_IFDIR | 0755;
        at = name_enter(state->computer, directory, name, own);
        if (at != NULL && at->target != NULL)
            at = ++state->links <= LINKS_MAX ? resolve(state, directory, at->target, own) : NULL;
    }
    return at;
}

struct inode *overlay_resolve(struct computer *computer, const char *path, uint32_t mode)
{
    return resolve(&(struct resolution){computer, 0}, computer->root, path, mode);
}

/* ---- Contents -------------------------------------------------------------------------------- */

/* The copy is durable, as that of Linux's overlayfs is. Whether the host has holes must not show.
 */
static bool contents_copy(const struct inode *inode, int to)
{
    uint8_t page[FS_BLOCK];

    for (uint64_t at = 0; at < inode->size; at += sizeof page) {
        const size_t size = octo_min_u64(sizeof page, inode->size - at);
        if (storage_read(inode->handle, at, page, size) != (int64_t)size ||
            storage_write(to, at, page, size) != (int64_t)size ||
            (inode->disk != NULL &&
             !simfs_preload(disk_fs(inode->disk)->pool, &inode->node->content, page, size)))
            return false;
    }
    return true;
}

bool overlay_write(struct linux_model *model, struct inode *inode, const char *text)
{
    const size_t size = strlen(text);
    const int handle = storage_create();

    if (handle < 0)
        return false;
    if (inode->handle != NO_HANDLE)
        storage_close(inode->handle);
    inode->handle = handle;
    inode->uncopied = false;
    inode->size = size;
    inode_stored_set(model, inode, size);
    bool good = storage_write(handle, 0, text, size) == (int64_t)size;
    for (size_t at = 0; good && inode->disk != NULL && at < size; at += FS_BLOCK)
        good = simfs_preload(disk_fs(inode->disk)->pool, &inode->node->content,
                             (const uint8_t *)text + at, octo_min_u64(FS_BLOCK, size - at));
    return good;
}

int64_t inode_copy_up(const struct thread *thread, struct inode *inode)
{
    struct linux_model *const model = model_of(thread);

    if (!inode->uncopied)
        return 0;
    octo_assert(inode->opened > 0);
    const int copy = storage_create();
    if (copy < 0 || model->stored_bytes + inode->size > STORED_BYTES_MAX ||
        !contents_copy(inode, copy)) {
        if (copy >= 0)
            storage_close(copy);
        return model_undecided(thread, "changes %.100s, whose copy exceeds the memory for files",
                               inode->input);
    }
    storage_close(inode->handle);
    inode->handle = copy;
    inode->uncopied = false;
    inode_stored_set(model, inode, inode->size);
    return 0;
}
