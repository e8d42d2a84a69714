/* This mounts the volumes of a container, and adds the files that its role gives; see container.h.
 */
#include "sim/programs/linux/containers/container.h"

#include "sim/programs/linux/disk/disk_calls.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>

/* Several nodes mount this. Its top is the only entry of `base`. */
struct shared_volume {
    struct shared_volume *next;
    const struct service_volume *volume;
    struct inode *base;
};

/* This is a volume, and a node that has it. */
struct origin {
    octo_node_id node;
    const struct service_volume *volume;
};

/* ---- Volumes --------------------------------------------------------------------------------- */

static bool are_one_volume(const struct service_volume *a, const struct service_volume *b)
{
    return a->kind == b->kind && a->source != NULL && strcmp(a->source, b->source) == 0;
}

/* Returns the nodes that mount a volume or a part of it, or 0 if that never changes. A bind mount
 * that no node can write needs no sharing. */
static uint32_t sharers_of(const struct container_start *start, const struct service_volume *volume)
{
    bool changes = volume->kind == VOLUME_NAMED;
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= start->model->world->options.node_count; id++) {
        const struct service *const service = programs_service(start->programs, id);
        for (uint32_t i = 0; i < service->volume_count; i++) {
            if (volume_within(volume, &service->volumes[i]) == NULL)
                continue;
            changes |= !service->volumes[i].read_only;
            nodes |= 1u << id;
        }
    }
    return changes ? nodes : 0;
}

/* Returns the first of the mounts with the outermost source that contains that of a volume. */
static struct origin outermost_find(const struct container_start *start,
                                    const struct service_volume *volume)
{
    struct origin found = {start->computer->node, volume};

    for (octo_node_id id = start->model->world->options.node_count; id >= 1; id--) {
        const struct service *const service = programs_service(start->programs, id);
        for (uint32_t i = service->volume_count; i-- > 0;) {
            if (volume_within(&service->volumes[i], found.volume) != NULL)
                found = (struct origin){id, &service->volumes[i]};
        }
    }
    return found;
}

static const struct shared_volume *shared_get(const struct container_start *start,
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
static struct inode *bind_add(const struct container_start *start, struct inode *base,
                              const char *name, struct origin origin)
{
    char key[INPUTS_TOP_BYTES];
    struct input_facts facts;

    inputs_bind(start->programs, origin.node,
                (uint32_t)(origin.volume - programs_service(start->programs, origin.node)->volumes),
                key);
    const bool exists = input_examine(start->model, key, &facts);
    struct inode *const top = top_add(start, base, name, exists ? facts.mode : S_IFDIR | 0755);
    if (top != NULL && exists) {
        top->users = true;
        overlay_begin(start->model, top, key, &facts);
    }
    return top;
}

/* A top has the name of its first mount. */
static struct inode *top_get(const struct container_start *start, struct origin origin)
{
    const struct service_volume *const volume = origin.volume, *first = volume;
    struct inode *base = start->computer->mounts[MOUNT_WORK];

    if (volume->kind == VOLUME_TMPFS)
        return top_add(start, start->container->transient, volume->target, S_IFDIR | 01777);
    if (volume->kind == VOLUME_NULL) {
        struct inode *const device =
            top_add(start, start->container->transient, volume->target, S_IFCHR | 0666);
        device->device = &null_kind;
        return device;
    }
    if ((sharers_of(start, volume) & ~(1u << start->computer->node)) != 0) {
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
    return volume->kind == VOLUME_BIND ? bind_add(start, base, first->target, origin)
                                       : top_add(start, base, first->target, S_IFDIR | 0755);
}

/* Returns NULL if a link leads to the path, because the host may have that anywhere. */
static struct inode *inner_find(const struct container_start *start, struct inode *at,
                                const char *path)
{
    char name[sizeof((struct place *)NULL)->name];

    for (size_t size; at != NULL && *(path += strspn(path, "/")) != '\0'; path += size) {
        size = strcspn(path, "/");
        if (!S_ISDIR(at->mode) || size >= sizeof name)
            return NULL;
        (void)snprintf(name, sizeof name, "%.*s", (int)size, path);
        struct inode *const found =
            name_is_dots(name) ? at : directory_find(start->model, at, name);
        at = found != NULL ? found : overlay_add(start->computer, at, name, S_IFDIR | 0755);
    }
    return at != NULL && (S_ISDIR(at->mode) || S_ISREG(at->mode)) ? at : NULL;
}

/* Returns a mount without its point. */
static struct container_mount source_find(const struct container_start *start,
                                          const struct service_volume *volume)
{
    const struct container *const container = start->container;
    const struct origin outer = outermost_find(start, volume);
    struct container_mount mount = {.read_only = volume->read_only};

    if (outer.volume != volume && !are_one_volume(outer.volume, volume) &&
        sharers_of(start, outer.volume) != 0)
        mount.top = inner_find(start, top_get(start, outer), volume_within(outer.volume, volume));
    if (mount.top == NULL)
        mount.top = top_get(start, (struct origin){start->computer->node, volume});
    mount.inner = mount.top != NULL && mount.top != mount.top->top;
    if (mount.inner)
        mount.top->nested = mount.top->top->nested = true;
    for (uint32_t i = 0; mount.inner && i < container->mount_count; i++)
        mount.aliased |= inode_is_below(mount.top, container->mounts[i].top);
    return mount;
}

/* A new container gives an empty volume the files and the owner that its image has there. */
static void volume_fill(const struct container_start *start, struct inode *top,
                        const struct inode *original)
{
    struct input_facts facts;

    if (original != NULL && original->input != NULL && S_ISDIR(original->mode) &&
        directory_complete(start->model, top) == 0 && top->node->first == NULL &&
        input_examine(start->model, original->input, &facts))
        overlay_begin(start->model, top, original->input, &facts);
}

/* `original` is what the root has at the target, or NULL. */
static bool volume_mount(const struct container_start *start, const struct service_volume *volume,
                         const struct inode *original)
{
    struct container_mount mount = source_find(start, volume);
    struct inode *const top = mount.top;

    if (top == NULL)
        return false;
    struct inode *const point = mount.point = overlay_resolve(
        start->computer, volume->target, (S_ISDIR(top->mode) ? S_IFDIR : S_IFREG) | 0755);
    if (point == NULL || point == start->computer->root || point->proc.entry != NULL ||
        S_ISDIR(point->mode) != S_ISDIR(top->mode))
        return container_fails(start->computer, "a %s cannot be mounted at %.120s",
                               S_ISDIR(top->mode) ? "folder" : "file", volume->target);
    if (!mount.aliased && path_passes(point, top))
        return container_fails(start->computer, "%.120s is mounted in itself", volume->target);
    if (start->fresh && !start->on_host && !volume->no_copy &&
        (volume->kind == VOLUME_OWN || volume->kind == VOLUME_NAMED))
        volume_fill(start, top, original);
    return mount_add(start, mount);
}

static int volume_compare(const void *a, const void *b)
{
    return strcmp((*(const struct service_volume *const *)a)->target,
                  (*(const struct service_volume *const *)b)->target);
}

/* Returns a VOLUME of the image, which lasts for the present item, or NULL if it is listed. */
static const struct service_volume *image_volume(const struct container_start *start,
                                                 const char *path,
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
bool volumes_mount(const struct container_start *start)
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

/* ---- Files and permissions ------------------------------------------------------------------- */

/* Copies the path of PATH=VALUE, and returns the value. */
static const char *item_split(const char *item, char path[PATH_BYTES])
{
    const size_t size = strcspn(item, "=");

    (void)snprintf(path, PATH_BYTES, "%.*s", (int)size, item);
    return item + size + (item[size] == '=');
}

/* Only what is in memory is new at each start of a container. */
static bool is_new(const struct container_start *start, const struct inode *inode)
{
    return start->fresh || (inode != NULL && inode->writable && inode->mount == MOUNT_SHM);
}

/* A volume keeps the file that an earlier container has got. */
static bool file_provide(const struct container_start *start, const char *item)
{
    char path[PATH_BYTES], folder[PATH_BYTES];
    const char *const text = item_split(item, path);

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    if (!is_new(start, overlay_resolve(start->computer, folder, S_IFDIR | 0755)))
        return true;
    struct inode *const file = overlay_resolve(start->computer, path, S_IFREG | 0644);
    if (file != NULL && S_ISREG(file->mode) && file->writable &&
        (file->opened > 0 || (!file->uncopied && file->handle != NO_HANDLE) ||
         overlay_write(start->model, file, text)))
        return true;
    return container_fails(start->computer, "the file %.120s cannot be written", path);
}

static bool permission_apply(const struct container_start *start, const char *item)
{
    char path[PATH_BYTES], *owner;
    const uint32_t mode = (uint32_t)strtoul(item_split(item, path), &owner, 8);
    struct inode *const inode = overlay_resolve(start->computer, path, 0);

    if (!is_new(start, inode))
        return true;
    if (inode == NULL || !inode->writable)
        return container_fails(start->computer, "it has no %.120s for 'permissions'", path);
    inode->mode = (inode->mode & S_IFMT) | mode;
    return *owner == '\0' || owner_set(start->computer, inode, owner + 1);
}

bool files_provide(const struct container_start *start)
{
    const struct service *const service = start->container->service;
    bool good = true;

    for (char **item = service->files; good && item != NULL && *item != NULL; item++)
        good = file_provide(start, *item);
    for (char **item = service->permissions; good && item != NULL && *item != NULL; item++)
        good = permission_apply(start, *item);
    return good;
}
