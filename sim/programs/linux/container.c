/* This gives a container its root, and mounts its volumes at each start; see container.h. */
#include "sim/programs/linux/container.h"

#include "sim/programs/tracer/storage.h"
#include "sim/scenario/programs.h"

#include <stdarg.h>
#include <stdlib.h>

#define ROOT_NAME ""

/* Several nodes mount this. Its top is the only entry of `base`. */
struct shared_volume {
    struct shared_volume *next;
    const struct service_volume *volume;
    struct inode *base;
};

/* This is a start of a container. */
struct start {
    struct computer *computer;
    struct container *container;
    struct linux_model *model;
    const struct programs *programs;
    const struct image_config *config; /* NULL: it has no image */
    bool on_host;                      /* Its root begins as the host's. */
    bool fresh;                        /* Its root is new. */
};

bool container_fails(const struct computer *computer, const char *format, ...)
{
    struct octo_world *const world = computer->model->world;
    char why[OCTO_WHY_BYTES];
    va_list list;
    const int used = snprintf(why, sizeof why, "%s cannot start: ", computer->name);

    va_start(list, format);
    (void)vsnprintf(why + used, sizeof why - (size_t)used, format, list);
    va_end(list);
    world->engine->checks->undecided(world, why);
    return false;
}

/* ---- Tops ------------------------------------------------------------------------------------ */

static struct inode *base_create(struct linux_model *model, enum mount like)
{
    struct inode *const base = inode_create(model, S_IFDIR);

    base->writable = true;
    base->mount = (uint8_t)like;
    return base;
}

static struct inode *top_add(const struct start *start, struct inode *base, const char *name,
                             uint32_t mode)
{
    struct inode *const top = overlay_add(start->computer, base, name, mode);

    if (top != NULL) {
        top->top = top;
        top->hidden = true;
    }
    return top;
}

static bool mount_add(const struct start *start, struct inode *point, struct inode *top,
                      bool read_only)
{
    struct container *const container = start->container;

    if (point == NULL || top == NULL)
        return false;
    /* A volume that is mounted twice has one top. */
    read_only &= !computer_mounts(start->computer, top) || top->read_only;
    octo_assert(container->mount_count < CONTAINER_MOUNTS_MAX);
    container->mounts[container->mount_count++] = (struct container_mount){point, top, read_only};
    point->mounts++;
    top->covers = point;
    top->read_only = read_only;
    return true;
}

/* ---- The root -------------------------------------------------------------------------------- */

/* Plans and bundles get the configuration, which has the digests of all layers. */
static void image_report(const struct start *start, const char *top)
{
    char key[INPUTS_TOP_BYTES + sizeof INPUTS_CONFIG];
    uint64_t digest;

    (void)snprintf(key, sizeof key, "%s" INPUTS_CONFIG, top);
    (void)inputs_digest(start->programs, key, &digest);
    start->model->settings.observer->input(start->model->world, key);
}

/* Returns the inode of a name that hides any input. */
static struct inode *name_reserve(const struct start *start, const char *folder, const char *name,
                                  uint32_t mode)
{
    struct inode *const directory = overlay_resolve(start->computer, folder, S_IFDIR | 0755);

    if (directory == NULL || !S_ISDIR(directory->mode) || !directory->writable)
        return NULL;
    const struct fs_inode *const node = simfs_find(directory->node, name);
    return node != NULL ? inode_of(node) : overlay_add(start->computer, directory, name, mode);
}

static bool root_make(const struct start *start, struct inode *base)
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
    return !start->on_host || (name_reserve(start, "/", "tmp", S_IFDIR | 01777) != NULL &&
                               name_reserve(start, "/", "run", S_IFDIR | 0755) != NULL &&
                               name_reserve(start, "/var", "tmp", S_IFDIR | 01777) != NULL);
}

/* An upgrade replaces the container. A wipe has already replaced the whole disk. */
static bool root_renew(struct start *start)
{
    struct inode *const base = start->computer->mounts[MOUNT_WORK];
    const struct inode *const old = directory_find(start->model, base, ROOT_NAME);

    start->fresh = old == NULL || start->container->root_is_upgraded != start->container->upgraded;
    return !start->fresh || root_make(start, base);
}

/* ---- What a runtime mounts ------------------------------------------------------------------- */

static struct inode *text_copy(const struct start *start, const char *name,
                               const struct inode *text)
{
    struct inode *const copy = top_add(start, start->container->transient, name, text->mode);
    const int handle = storage_create();

    octo_assert(copy != NULL);
    copy->handle = handle >= 0 ? handle : NO_HANDLE;
    copy->size = text->size;
    return handle >= 0 && storage_copy(text->handle, handle) == 0 ? copy : NULL;
}

/* The host's users and time zone stay hidden, as they do from any other computer. */
static bool etc_mount(const struct start *start)
{
    const struct inode *const etc = directory_find(start->model, start->container->system, "etc");

    for (const struct fs_entry *entry = etc->node->first; entry != NULL; entry = entry->next) {
        struct inode *const own = inode_of(entry->inodes[FS_CACHED]);
        struct inode *const file = mount_cross(start->computer, own);
        const bool copied = own->mount_point || strcmp(entry->name, "resolv.conf") == 0;
        if ((copied || start->on_host) &&
            !mount_add(start, name_reserve(start, "/etc", entry->name, S_IFREG | 0644),
                       copied ? text_copy(start, entry->name, file) : file,
                       start->container->service->read_only))
            return container_fails(start->computer, "/etc/%s cannot be mounted", entry->name);
    }
    return true;
}

static bool system_mount(const struct start *start)
{
    static const char *const names[] = {"dev", "proc", "sys", "octo"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (!mount_add(start, name_reserve(start, "/", names[i], S_IFDIR | 0755),
                       directory_find(start->model, start->container->system, names[i]), false))
            return false;
    }
    return etc_mount(start);
}

/* ---- Volumes --------------------------------------------------------------------------------- */

static bool are_one_volume(const struct service_volume *a, const struct service_volume *b)
{
    return a->kind == b->kind && a->source != NULL && strcmp(a->source, b->source) == 0;
}

/* A bind mount that no node can write needs no sharing. */
static bool is_shared(const struct start *start, const struct service_volume *volume)
{
    bool changes = volume->kind == VOLUME_NAMED, elsewhere = false;

    for (octo_node_id id = 1; id <= start->model->world->options.node_count; id++) {
        const struct service *const service = programs_service(start->programs, id);
        for (uint32_t i = 0; i < service->volume_count; i++) {
            if (!are_one_volume(volume, &service->volumes[i]))
                continue;
            changes |= !service->volumes[i].read_only;
            elsewhere |= id != start->computer->node;
        }
    }
    return changes && elsewhere;
}

static const struct shared_volume *shared_get(const struct start *start,
                                              const struct service_volume *volume)
{
    struct shared_volume **link = &start->model->shared_volumes;

    while (*link != NULL && !are_one_volume((*link)->volume, volume))
        link = &(*link)->next;
    if (*link == NULL) {
        *link = model_alloc(start->model, sizeof **link);
        **link = (struct shared_volume){NULL, volume, base_create(start->model, MOUNT_WORK)};
    }
    disk_share(start->computer, (*link)->base);
    directory_keep(start->model, (*link)->base);
    return *link;
}

/* As with Docker, a source that does not exist is an empty folder. */
static struct inode *bind_add(const struct start *start, struct inode *base, const char *name,
                              const struct service_volume *volume)
{
    char key[INPUTS_TOP_BYTES];
    struct input_facts facts;

    inputs_bind(start->programs, start->computer->node,
                (uint32_t)(volume - start->container->service->volumes), key);
    const bool exists = input_examine(start->model, key, &facts);
    struct inode *const top = top_add(start, base, name, exists ? facts.mode : S_IFDIR | 0755);
    if (top != NULL && exists) {
        top->users = true;
        overlay_begin(start->model, top, key, &facts);
    }
    return top;
}

/* A top has the name of its first mount. */
static struct inode *top_get(const struct start *start, const struct service_volume *volume)
{
    const struct service_volume *first = volume;
    struct inode *base = start->computer->mounts[MOUNT_WORK];

    if (volume->kind == VOLUME_TMPFS)
        return top_add(start, start->container->transient, volume->target, S_IFDIR | 01777);
    if (is_shared(start, volume)) {
        const struct shared_volume *const shared = shared_get(start, volume);
        base = shared->base;
        first = shared->volume;
    } else if (volume->source != NULL) {
        for (first = start->container->service->volumes; !are_one_volume(volume, first);)
            first++;
    }
    struct inode *const top = directory_find(start->model, base, first->target);
    if (top != NULL)
        return top;
    return volume->kind == VOLUME_BIND ? bind_add(start, base, first->target, volume)
                                       : top_add(start, base, first->target, S_IFDIR | 0755);
}

/* A new container gives an empty volume the files and the owner that its image has there. */
static void volume_fill(const struct start *start, struct inode *top, const struct inode *original)
{
    struct input_facts facts;

    if (original != NULL && original->input != NULL && S_ISDIR(original->mode) &&
        directory_complete(start->model, top) == 0 && top->node->first == NULL &&
        input_examine(start->model, original->input, &facts))
        overlay_begin(start->model, top, original->input, &facts);
}

/* `original` is what the root has at the target, or NULL. */
static bool volume_mount(const struct start *start, const struct service_volume *volume,
                         const struct inode *original)
{
    struct inode *const top = top_get(start, volume);

    if (top == NULL)
        return false;
    struct inode *const point =
        overlay_resolve(start->computer, volume->target, (top->mode & S_IFMT) | 0755);
    if (point == NULL || point == start->computer->root || point->proc.entry != NULL ||
        S_ISDIR(point->mode) != S_ISDIR(top->mode))
        return container_fails(start->computer, "a %s cannot be mounted at %.120s",
                               S_ISDIR(top->mode) ? "folder" : "file", volume->target);
    for (const struct inode *above = point; above->above != above; above = inode_parent(above)) {
        if (above == top || above->covers == top)
            return container_fails(start->computer, "%.120s is mounted in itself", volume->target);
    }
    if (start->fresh && !start->on_host && !volume->no_copy &&
        (volume->kind == VOLUME_OWN || volume->kind == VOLUME_NAMED))
        volume_fill(start, top, original);
    return mount_add(start, point, top, volume->read_only);
}

static int volume_compare(const void *a, const void *b)
{
    return strcmp((*(const struct service_volume *const *)a)->target,
                  (*(const struct service_volume *const *)b)->target);
}

/* Returns a VOLUME of the image, which lasts for the present item, or NULL if it is listed. */
static const struct service_volume *image_volume(const struct start *start, const char *path,
                                                 const struct service_volume *const *listed)
{
    struct service_volume *const volume =
        model_alloc(start->model, sizeof *volume + strlen(path) + 2);
    char *end = volume->target = (char *)(volume + 1);

    model_free(start->model, volume);
    volume->kind = VOLUME_OWN;
    for (size_t size; *(path += strspn(path, "/")) != '\0'; path += size) {
        size = strcspn(path, "/");
        *end++ = '/';
        end = mempcpy(end, path, size);
    }
    while (*listed != NULL && strcmp((*listed)->target, volume->target) != 0)
        listed++;
    return *listed == NULL && end != volume->target ? volume : NULL;
}

/* A volume may hide the target of another, so all are first looked up in the root. */
static bool volumes_mount(const struct start *start)
{
    const struct service *const service = start->container->service;
    const struct service_volume *volumes[SERVICE_VOLUMES_MAX + IMAGE_VOLUMES_MAX + 1] = {NULL};
    const struct inode *originals[SERVICE_VOLUMES_MAX + IMAGE_VOLUMES_MAX];
    uint32_t count = 0;

    for (; count < service->volume_count; count++)
        volumes[count] = &service->volumes[count];
    for (size_t i = 0; start->config != NULL && start->config->volumes[i] != NULL; i++) {
        volumes[count] = image_volume(start, start->config->volumes[i], volumes);
        count += volumes[count] != NULL;
    }
    qsort(volumes, count, sizeof *volumes, volume_compare);
    for (uint32_t i = 0; i < count; i++)
        originals[i] = overlay_resolve(start->computer, volumes[i]->target, 0);
    for (uint32_t i = 0; i < count; i++) {
        if (!volume_mount(start, volumes[i], originals[i]))
            return false;
    }
    return true;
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
static void transients_drop(const struct start *start)
{
    struct container *const container = start->container;
    struct fs *const fs = inode_fs(start->model, container->transient);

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

static bool user_and_folder_find(const struct start *start)
{
    struct container *const container = start->container;
    const char *user = container->service->user, *folder = container->service->folder;

    if (user == NULL)
        user = start->config != NULL && start->config->user != NULL ? start->config->user : "0";
    if (folder == NULL && start->config != NULL)
        folder = start->config->folder != NULL ? start->config->folder : "/";
    struct inode *const found = folder != NULL
                                    ? overlay_resolve(start->computer, folder, S_IFDIR | 0755)
                                    : start->computer->mounts[MOUNT_WORK];
    if (folder != NULL && (found == NULL || !S_ISDIR(found->mode)))
        return container_fails(start->computer, "its folder %.120s is no directory", folder);
    container->folder = found;
    return account_find(start->computer, user);
}

bool container_start(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    struct start start = {.computer = computer,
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
    return system_mount(&start) && volumes_mount(&start) && user_and_folder_find(&start);
}

void container_enter(struct computer *computer)
{
    const struct container *const container = computer->container;

    for (uint32_t i = 0; container != NULL && i < container->mount_count; i++) {
        const struct container_mount *const mount = &container->mounts[i];
        mount->top->covers = mount->point;
        mount->top->read_only = mount->read_only;
    }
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
        if (computer->container->mounts[i].top == top)
            return true;
    }
    return top == computer->root || top == computer->mounts[top->mount];
}
