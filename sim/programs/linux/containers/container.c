/* This gives a container its root and its mounts at each start; see container.h. */
#include "sim/programs/linux/containers/container.h"

#include "common/text/text.h"
#include "sim/programs/tracer/storage.h"
#include "sim/scenario/programs.h"

#include <stdarg.h>
#include <stdlib.h>

#define ROOT_NAME       ""
#define DOCKER_RESOLVER "nameserver 127.0.0.11\noptions ndots:0\n"

bool container_fails(const struct computer *computer, const char *format, ...)
{
    struct octo_world *const world = computer->model->world;
    char why[OCTO_WHY_BYTES];
    struct octo_text text = {why, sizeof why, 0};
    va_list list;

    octo_text_add(&text, "%s cannot start: ", computer->name);
    va_start(list, format);
    octo_text_add_list(&text, format, list);
    va_end(list);
    world->engine->checks->undecided(world, why);
    return false;
}

/* ---- Tops ------------------------------------------------------------------------------------ */

struct inode *base_create(struct linux_model *model, enum mount like)
{
    struct inode *const base = inode_create(model, S_IFDIR);

    base->writable = true;
    base->mount = (uint8_t)like;
    return base;
}

struct inode *top_add(const struct container_start *start, struct inode *base, const char *name,
                      uint32_t mode)
{
    struct inode *const top = overlay_add(start->computer, base, name, mode);

    if (top != NULL) {
        top->top = top;
        top->hidden = true;
    }
    return top;
}

static void mount_show(const struct container_mount *mount)
{
    mount->top->covers = mount->aliased ? NULL : mount->point;
    mount->top->read_only = mount->read_only;
    mount->top->inner = mount->inner;
}

/* For other computers, the root of an inner mount is an ordinary file or directory. */
static void inner_mounts_hide(const struct linux_model *model)
{
    for (octo_node_id id = 1; id <= model->world->options.node_count; id++) {
        const struct container *const container = model->computers[id]->container;
        for (uint32_t i = 0; container != NULL && i < container->mount_count; i++) {
            if (container->mounts[i].inner)
                mount_show(&(struct container_mount){.top = container->mounts[i].top});
        }
    }
}

const struct inode *inode_mount(const struct inode *inode)
{
    while (inode->top->nested && !inode->inner && inode != inode->top && inode->node != NULL &&
           inode->node->entry != NULL)
        inode = inode_of(inode->node->entry->directory);
    return inode->inner ? inode : inode->top;
}

bool inode_is_read_only(const struct inode *inode)
{
    return inode->writable ? inode_mount(inode)->read_only : inode->device == NULL;
}

bool inode_is_below(const struct inode *inode, const struct inode *other)
{
    while (inode != inode->top && inode->node != NULL && inode->node->entry != NULL) {
        inode = inode_of(inode->node->entry->directory);
        if (inode == other)
            return true;
    }
    return false;
}

bool path_passes(const struct inode *inode, const struct inode *top)
{
    for (; inode->above != inode; inode = inode_parent(inode)) {
        if (inode == top || inode->covers == top)
            return true;
    }
    return false;
}

bool mount_add(const struct container_start *start, struct container_mount mount)
{
    struct container *const container = start->container;

    if (mount.point == NULL || mount.top == NULL)
        return false;
    /* What a container sees at two paths is writable at both if it is at one. */
    for (uint32_t i = 0; i < container->mount_count; i++) {
        struct container_mount *const earlier = &container->mounts[i];
        mount.read_only &= earlier->top != mount.top || earlier->read_only;
        if (earlier->inner && inode_is_below(earlier->top, mount.top)) {
            earlier->aliased |= !path_passes(mount.point, earlier->top);
            earlier->read_only &= mount.read_only;
            mount_show(earlier);
        }
    }
    if (mount.aliased && mount.point != mount.top)
        mount.read_only &= inode_is_read_only(mount.top);
    octo_assert(container->mount_count < CONTAINER_MOUNTS_MAX);
    container->mounts[container->mount_count++] = mount;
    mount.point->mounts++;
    mount_show(&mount);
    return true;
}

/* ---- The root -------------------------------------------------------------------------------- */

/* Plans and bundles get the configuration, which has the digests of all layers. */
static void image_report(const struct container_start *start, const char *top)
{
    char key[INPUTS_TOP_BYTES + sizeof INPUTS_CONFIG];
    uint64_t digest;

    (void)snprintf(key, sizeof key, "%s" INPUTS_CONFIG, top);
    (void)inputs_digest(start->programs, key, &digest);
    start->model->settings.observer->input(start->model->world, key);
}

/* Returns the inode of a name that hides any input. */
static struct inode *name_reserve(const struct container_start *start, const char *folder,
                                  const char *name, uint32_t mode)
{
    struct inode *const directory = overlay_resolve(start->computer, folder, S_IFDIR | 0755);

    if (directory == NULL || !S_ISDIR(directory->mode) || !directory->writable)
        return NULL;
    const struct fs_inode *const node = simfs_find(directory->node, name);
    return node != NULL ? inode_of(node) : overlay_add(start->computer, directory, name, mode);
}

/* Each of these is empty at first. A test also finds there what its folder, command and variables
 * name, or everything if that is its folder. */
static bool temporary_make(const struct container_start *start, const char *path, uint32_t mode)
{
    const char *const name = strrchr(path, '/') + 1;
    char key[PATH_BYTES];
    struct input_facts facts;

    (void)snprintf(key, sizeof key, "%.*s", (int)(name - path), path);
    struct inode *const folder = name_reserve(start, key, name, S_IFDIR | mode);
    if (folder == NULL || !test_kind_of(start->programs)->runs_in_place || folder->input != NULL)
        return folder != NULL;
    if (strcmp(start->container->service->folder, path) == 0)
        folder->input = model_string(start->model, path);
    for (const char *at = start->model->settings.shown; *(at += strspn(at, "/")) != '\0';) {
        const int size = (int)strcspn(at, "/");
        (void)snprintf(key, sizeof key, "%s/%.*s", path, size, at);
        at += size;
        if (simfs_find(folder->node, strrchr(key, '/') + 1) == NULL &&
            input_examine(start->model, key, &facts) &&
            overlay_input(start->model, folder, key, &facts) == NULL)
            return false;
    }
    return true;
}

static bool root_make(const struct container_start *start, struct inode *base)
{
    struct inode *const root = top_add(start, base, ROOT_NAME, S_IFDIR | 0755);
    const uint32_t node = start->computer->node;
    char key[INPUTS_TOP_BYTES];

    if (root == NULL)
        return false;
    for (int upgraded = 0; upgraded < 2 && inputs_image(start->programs, node, upgraded, key);
         upgraded++)
        image_report(start, key);
    if (!inputs_image(start->programs, node, start->container->upgraded, key))
        inputs_root(start->programs, node, key);
    root->input = model_string(start->model, key);
    root->read_only = start->container->service->read_only;
    start->computer->root = root->above = root;
    start->container->root_is_upgraded = start->container->upgraded;
    base->mode = S_IFDIR | 0777; /* Any user may have to write to /octo/work. */
    struct inode *const table = name_reserve(start, "/etc", "mtab", S_IFLNK | 0777);
    if (table == NULL)
        return container_fails(start->computer, "its /etc is no directory");
    table->target = model_string(start->model, "/proc/mounts");
    table->size = strlen(table->target);
    return !start->on_host ||
           (temporary_make(start, "/tmp", 01777) && temporary_make(start, "/run", 0755) &&
            temporary_make(start, "/var/tmp", 01777));
}

/* An upgrade replaces the container. A wipe has already replaced the whole disk. */
static bool root_renew(struct container_start *start)
{
    struct inode *const base = start->computer->mounts[MOUNT_WORK];
    const struct inode *const old = directory_find(start->model, base, ROOT_NAME);

    start->fresh = old == NULL || start->container->root_is_upgraded != start->container->upgraded;
    return !start->fresh || root_make(start, base);
}

/* ---- What a runtime mounts ------------------------------------------------------------------- */

static struct inode *text_copy(const struct container_start *start, const char *name,
                               const struct inode *text)
{
    struct inode *const copy = top_add(start, start->container->transient, name, text->mode);
    const int handle = storage_create();

    octo_assert(copy != NULL);
    copy->handle = handle >= 0 ? handle : NO_HANDLE;
    copy->size = text->size;
    if (start->container->service->networks != NULL && strcmp(name, "resolv.conf") == 0)
        return overlay_write(start->model, copy, DOCKER_RESOLVER) ? copy : NULL;
    return handle >= 0 && storage_copy(text->handle, handle) == 0 ? copy : NULL;
}

/* The host's users and time zone stay hidden, as they do from any other computer. */
static bool etc_mount(const struct container_start *start)
{
    const struct inode *const etc = directory_find(start->model, start->container->system, "etc");

    for (const struct fs_entry *entry = etc->node->first; entry != NULL; entry = entry->next) {
        struct inode *const own = inode_of(entry->inodes[FS_CACHED]);
        struct inode *const file = mount_cross(start->computer, own);
        const bool copied = own->mount_point || strcmp(entry->name, "resolv.conf") == 0;
        if (!copied && !start->on_host)
            continue;
        /* This order gives the inodes the numbers that they have in released bundles. */
        struct container_mount mount = {.top = copied ? text_copy(start, entry->name, file) : file,
                                        .read_only = start->container->service->read_only};
        mount.point = name_reserve(start, "/etc", entry->name, S_IFREG | 0644);
        if (!mount_add(start, mount))
            return container_fails(start->computer, "/etc/%s cannot be mounted", entry->name);
    }
    return true;
}

static bool system_mount(const struct container_start *start)
{
    static const char *const names[] = {"dev", "proc", "sys", "octo"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct container_mount mount = {
            .top = directory_find(start->model, start->container->system, names[i])};
        mount.point = name_reserve(start, "/", names[i], S_IFDIR | 0755);
        if (!mount_add(start, mount))
            return false;
    }
    return etc_mount(start);
}

/* ---- Containers ------------------------------------------------------------------------------ */

void container_create(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    struct container *const container = model_alloc(model, sizeof *container);

    container->service = programs_service(model->settings.inputs, computer->node);
    container->system = container->folder = computer->root;
    container->transient = base_create(model, MOUNT_SHM);
    directory_keep(model, container->transient);
    computer->container = container;
}

/* What was in its memory ends with a container. */
static void transients_drop(const struct container_start *start)
{
    struct container *const container = start->container;
    struct fs *const fs = inode_fs(start->model, container->transient);

    inner_mounts_hide(start->model);
    while (container->mount_count > 0)
        container->mounts[--container->mount_count].point->mounts--;
    for (struct fs_entry *entry; (entry = container->transient->node->first) != NULL;) {
        simfs_entry_set(fs, entry, FS_CACHED, NULL);
        simfs_entry_release(fs, entry);
    }
    simfs_collect(fs);
    directory_empty(start->model, start->computer->mounts[MOUNT_SHM]);
    segments_drop(start->computer);
    semaphores_drop(start->computer);
}

static bool user_and_folder_find(const struct container_start *start)
{
    struct container *const container = start->container;
    const char *user = container->service->user, *folder = container->service->folder;

    if (user == NULL)
        user = start->config != NULL && start->config->user != NULL ? start->config->user : "0";
    if (folder == NULL && start->config != NULL)
        folder = start->config->folder != NULL ? start->config->folder : "/";
    const uint32_t made = test_kind_of(start->programs)->runs_in_place ? 0 : S_IFDIR | 0755;
    struct inode *const found = folder != NULL ? overlay_resolve(start->computer, folder, made)
                                               : start->computer->mounts[MOUNT_WORK];
    if (folder != NULL && (found == NULL || !S_ISDIR(found->mode)))
        return container_fails(start->computer, "its folder %.120s is no directory", folder);
    container->folder = found;
    return account_find(start->computer, user);
}

bool container_start(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    struct container_start start = {.computer = computer,
                                    .container = computer->container,
                                    .model = model,
                                    .programs = model->settings.inputs};

    if (start.container == NULL)
        return true;
    start.config = inputs_image_config(start.programs, computer->node, start.container->upgraded);
    start.on_host = start.config == NULL && programs_root(start.programs, computer->node) == NULL;
    if (start.config == NULL && start.container->service->image != NULL)
        return container_fails(computer, "its image cannot be read");
    transients_drop(&start);
    if (!root_renew(&start))
        return false;
    simfs_collect(inode_fs(model, computer->root));
    inodes_release(model);
    return system_mount(&start) && volumes_mount(&start) && files_provide(&start) &&
           user_and_folder_find(&start);
}

void container_enter(struct computer *computer)
{
    const struct container *const container = computer->container;
    const uint32_t count = container != NULL ? container->mount_count : 0;
    bool nests = false;

    for (uint32_t i = 0; i < count; i++)
        nests |= container->mounts[i].top->nested;
    if (nests)
        inner_mounts_hide(computer->model);
    for (uint32_t i = 0; i < count; i++)
        mount_show(&container->mounts[i]);
}

void container_admit(struct process *process)
{
    struct computer *const computer = process->computer;
    const struct container *const container = computer->container;

    container_enter(computer);
    process->user =
        container != NULL ? container->user : credentials_of(TRACER_USER, TRACER_USER, 0);
    process->directory = container != NULL ? container->folder : computer->mounts[MOUNT_WORK];
}

const char *container_home(const struct computer *computer)
{
    return computer->container->home != NULL ? computer->container->home : "/";
}

void linux_upgrade(struct linux_model *model, uint32_t node, bool upgraded)
{
    if (model->computers[node]->container != NULL)
        model->computers[node]->container->upgraded = upgraded;
}

struct inode *mount_cross(const struct computer *computer, struct inode *inode)
{
    const struct container *const container = computer->container;

    if (inode != NULL && inode->mount_point)
        inode = computer->mounts[inode->mount];
    for (uint32_t i = 0; inode != NULL && inode->mounts > 0 && i < container->mount_count; i++)
        inode = container->mounts[i].point == inode ? container->mounts[i].top : inode;
    return inode;
}

bool computer_mounts(const struct computer *computer, const struct inode *top)
{
    for (uint32_t i = 0; computer->container != NULL && i < computer->container->mount_count; i++) {
        const struct container_mount *const mount = &computer->container->mounts[i];
        if ((mount->inner ? mount->top->top : mount->top) == top)
            return true;
    }
    return top == computer->root || top == computer->mounts[top->mount];
}
