/* The disk under a node's working directory. The tree and its contents are what programs see, like
 * a page cache. Each change is made in the simulated file system first, which may fail it or cut
 * the power, and which knows what is durable. After a power loss the tree is rebuilt from there.
 *
 * Stores to a shared map pass unseen. They become writes when the file is synced or the power
 * fails. */
#include "sim/faults/claim.h"
#include "sim/files/volume.h"
#include "sim/programs/linux/files.h"
#include "sim/programs/tracer/storage.h"

#define WORK_PATH  "/octo/work"
#define DESCRIPTOR 1 /* One descriptor of the file system stands for each file in turn. */
#define SLOW_TIMES 20u

struct disk {
    struct fs_volume volume;
    struct inode **inodes; /* by the number that the file system has given them */
    uint64_t capacity;
    bool rotten; /* Some sector may be unreadable. */
};

static struct disk *disk_under(const struct computer *computer, const struct inode *inode)
{
    return inode->top == computer->mounts[MOUNT_WORK] && inode->links > 0 ? computer->disk : NULL;
}

static void inode_bind(struct computer *computer, struct inode *inode, struct fs_inode *stored)
{
    struct disk *const disk = computer->disk;

    if (stored->number >= disk->capacity) {
        struct inode **const more = model_alloc(computer->model, 2 * stored->number * sizeof *more);
        if (disk->inodes != NULL)
            memcpy(more, disk->inodes, disk->capacity * sizeof *more);
        model_free(computer->model, disk->inodes);
        disk->inodes = more;
        disk->capacity = 2 * stored->number;
    }
    disk->inodes[stored->number] = inode;
    inode->on_disk = stored;
}

void disk_create(struct computer *computer)
{
    struct linux_model *const model = computer->model;

    if (computer->node == 0 || model->settings.pool == NULL)
        return;
    computer->disk = model_alloc(model, sizeof *computer->disk);
    simfs_volume_init(&computer->disk->volume, &model->world->hosts[computer->node],
                      model->settings.pool, model->settings.file_system);
    inode_bind(computer, computer->mounts[MOUNT_WORK], &computer->disk->volume.fs.root);
}

/* ---- Requests -------------------------------------------------------------------------------- */

static int limit_reached(const struct computer *computer, const char *limit)
{
    struct octo_world *const world = computer->model->world;
    char why[OCTO_WHY_BYTES];

    (void)snprintf(why, sizeof why, "the disk of %s exceeds the limit of %s", computer->name,
                   limit);
    world->engine->checks->undecided(world, why);
    return -EIO;
}

static int64_t limits_check(const struct computer *computer, int64_t result)
{
    if (result == -ENAMETOOLONG)
        return limit_reached(computer, "191 bytes in a path or a symbolic link");
    if (result == -ENOMEM || computer->disk->volume.fs.written_back != 0)
        return limit_reached(computer, "the simulator's memory for files or for unsynced changes");
    return result;
}

/* No thread of the computer runs again, so none sees the error. */
static int power_cut(struct computer *computer, const struct fs_crash *crash)
{
    computer->powerless = true;
    computer->model->settings.observer->power_fails(computer->model->world, computer->node,
                                                    crash->down);
    return -ESHUTDOWN;
}

static int crash_maybe(struct computer *computer, const struct octo_fs_request *request)
{
    struct fs_crash crash;

    if (computer->powerless)
        return -ESHUTDOWN;
    return simfs_crashes_at(&computer->disk->volume, request, &crash) ? power_cut(computer, &crash)
                                                                      : 0;
}

static int64_t request_finish(struct computer *computer, const struct octo_fs_request *request,
                              uint64_t horizon)
{
    struct fs_volume *const volume = &computer->disk->volume;
    const int64_t result = computer->spared ? simfs_execute(&volume->fs, request, horizon)
                                            : simfs_perform(volume, request, horizon);

    computer->disk_failed |= result == -EIO || result == -ENOSPC ||
                             (request->op == OCTO_FS_WRITE && result < (int64_t)request->size);
    return limits_check(computer, result);
}

static int64_t request_make(struct computer *computer, const struct octo_fs_request *request)
{
    const int error = crash_maybe(computer, request);

    return error != 0 ? error : request_finish(computer, request, UINT64_MAX);
}

/* A file that has a name needs no descriptor to keep it. */
static struct fs_descriptor *descriptor_lend(struct disk *disk, const struct inode *inode)
{
    struct fs_descriptor *const descriptor = &disk->volume.fs.open[DESCRIPTOR - 1];

    octo_assert(inode->on_disk != NULL);
    *descriptor = (struct fs_descriptor){inode->on_disk, 0, inode->on_disk->errors_reported};
    return descriptor;
}

/* ---- Contents -------------------------------------------------------------------------------- */

/* Writes what the disk lacks of one page. */
static void page_store(struct computer *computer, const struct inode *inode, uint64_t at)
{
    const struct fs_content *const content = &inode->on_disk->content;
    uint8_t seen[FS_BLOCK], stored[FS_BLOCK] = {0};
    size_t from = 0, to = octo_min_u64(FS_BLOCK, inode->size - at);

    if (storage_read(inode->handle, at, seen, to) != (int64_t)to)
        return;
    if (at < content->size[FS_CACHED])
        simfs_get(content, at, stored, octo_min_u64(to, content->size[FS_CACHED] - at));
    if (memcmp(seen, stored, to) == 0)
        return;
    while (seen[from] == stored[from])
        from++;
    while (seen[to - 1] == stored[to - 1])
        to--;
    const struct octo_fs_request write = {.op = OCTO_FS_WRITE,
                                          .fd = DESCRIPTOR,
                                          .data = seen + from,
                                          .size = to - from,
                                          .offset = at + from};
    (void)limits_check(computer, simfs_execute(&computer->disk->volume.fs, &write, 0));
}

static void contents_store(struct computer *computer, const struct inode *inode)
{
    struct fs_descriptor *const descriptor = descriptor_lend(computer->disk, inode);

    computer->disk->volume.fs.now = computer->model->world->now;
    for (uint64_t at = 0;
         inode->handle != NO_HANDLE && (at = storage_data(inode->handle, at)) < inode->size;
         at += FS_BLOCK)
        page_store(computer, inode, at);
    descriptor->inode = NULL;
}

/* Returns the next file that may hold unseen stores, from *number on, or NULL. */
static const struct inode *mapped_next(const struct disk *disk, uint64_t *number)
{
    while (*number < disk->capacity) {
        const struct inode *const inode = disk->inodes[(*number)++];
        if (inode != NULL && inode->mapped && inode->links > 0)
            return inode;
    }
    return NULL;
}

static void maps_store(struct computer *computer)
{
    const struct inode *inode;

    for (uint64_t number = 0; (inode = mapped_next(computer->disk, &number)) != NULL;)
        contents_store(computer, inode);
}

static void contents_load(struct computer *computer, struct inode *inode)
{
    const struct fs_content *const content = &inode->on_disk->content;
    const struct fs_page *page;

    inode->size = content->size[FS_CACHED];
    if (inode->handle == NO_HANDLE && inode->size == 0)
        return;
    const int handle = inode->handle != NO_HANDLE ? inode->handle : storage_create();
    bool done = handle >= 0 && storage_resize(handle, 0) == 0;
    inode->handle = handle >= 0 ? handle : NO_HANDLE;
    for (uint64_t number = 0; done && (page = simfs_page_next(content, &number)) != NULL; number++)
        done = !page->used[FS_CACHED] ||
               storage_write(handle, number * FS_BLOCK, page->bytes[FS_CACHED], FS_BLOCK) ==
                   (int64_t)FS_BLOCK;
    if (!done || storage_resize(handle, inode->size) != 0)
        (void)limit_reached(computer, "the host's memory or open files");
}

/* An error may leave a part of a write, and pages that a sync has failed to write may be evicted.
 */
int64_t disk_change(struct computer *computer, struct inode *inode, struct octo_fs_request request)
{
    struct disk *const disk = disk_under(computer, inode);

    if (disk == NULL)
        return request.op == OCTO_FS_WRITE ? (int64_t)request.size : 0;
    const bool evicts = inode->on_disk->content.failed_pages > 0;
    if (inode->mapped && (evicts || computer->model->settings.disks_fail))
        contents_store(computer, inode);
    struct fs_descriptor *const descriptor = descriptor_lend(disk, inode);
    request.fd = DESCRIPTOR;
    const int64_t result = request_make(computer, &request);
    descriptor->inode = NULL;
    if (evicts || result == -EIO)
        contents_load(computer, inode);
    return result;
}

/* ---- Names ----------------------------------------------------------------------------------- */

/* Returns a path within the working directory, or NULL if it is too long. */
static const char *path_of(const struct inode *directory, const char *name, char path[PATH_BYTES])
{
    if (!inode_path(directory, path) || strlen(path) + strlen(name) + 2 > PATH_BYTES)
        return NULL;
    (void)snprintf(path + strlen(path), PATH_BYTES - strlen(path), "/%s", name);
    return path + sizeof WORK_PATH;
}

int disk_name(struct computer *computer, enum octo_fs_op op, const struct place *from,
              const struct place *to)
{
    char paths[2][PATH_BYTES];
    struct octo_fs_request request = {.op = op};

    if (disk_under(computer, from->directory) == NULL)
        return 0;
    if ((request.path = path_of(from->directory, from->name, paths[0])) == NULL ||
        (to != NULL && (request.target = path_of(to->directory, to->name, paths[1])) == NULL))
        return (int)limits_check(computer, -ENAMETOOLONG);
    /* The file may come back after a power loss. */
    const struct inode *const loser = to != NULL ? to->inode : from->inode;
    if (loser != NULL && loser->mapped)
        contents_store(computer, loser);
    return (int)request_make(computer, &request);
}

/* A socket or a named pipe is an empty file on the disk. */
int disk_add(struct computer *computer, const struct place *place, struct inode *inode)
{
    struct disk *const disk = disk_under(computer, place->directory);
    char path[PATH_BYTES];
    struct fs_inode *stored;

    if (disk == NULL)
        return 0;
    const struct octo_fs_request request = {.op = S_ISDIR(inode->mode)   ? OCTO_FS_MKDIR
                                                  : S_ISLNK(inode->mode) ? OCTO_FS_SYMLINK
                                                                         : OCTO_FS_OPEN,
                                            .path = path_of(place->directory, place->name, path),
                                            .target = inode->target,
                                            .flags = OCTO_FS_O_CREATE | OCTO_FS_O_EXCLUSIVE};
    if (request.path == NULL)
        return (int)limits_check(computer, -ENAMETOOLONG);
    const int64_t result = request_make(computer, &request);
    simfs_kill(&disk->volume.fs);
    if (simfs_look_up(&disk->volume.fs, request.path, false, &stored) == 0)
        inode_bind(computer, inode, stored); /* even if the power has failed just after it */
    return result < 0 ? (int)result : 0;
}

/* A file of O_TMPFILE gets to the disk with its first name. */
int disk_link(struct computer *computer, const struct place *from, const struct place *to)
{
    struct inode *const inode = from->inode;
    char paths[2][PATH_BYTES];

    if (disk_under(computer, to->directory) == NULL)
        return 0;
    if (inode->links > 0) {
        const struct octo_fs_request link = {.op = OCTO_FS_LINK,
                                             .path = paths[0] + sizeof WORK_PATH,
                                             .target = path_of(to->directory, to->name, paths[1])};
        return link.target != NULL && inode_path(inode, paths[0])
                   ? (int)request_make(computer, &link)
                   : limit_reached(computer, "linking a file after its latest name was removed");
    }
    const int error = inode->on_disk == NULL ? disk_add(computer, to, inode) : -ENOENT;
    if (error != 0)
        return error;
    struct fs *const fs = &computer->disk->volume.fs;
    contents_store(computer, inode);
    struct fs_descriptor *const descriptor = descriptor_lend(computer->disk, inode);
    (void)simfs_execute(
        fs,
        &(struct octo_fs_request){.op = OCTO_FS_TRUNCATE, .fd = DESCRIPTOR, .offset = inode->size},
        0);
    if (inode->synced)
        (void)simfs_execute(fs, &(struct octo_fs_request){.op = OCTO_FS_DATASYNC, .fd = DESCRIPTOR},
                            UINT64_MAX);
    descriptor->inode = NULL;
    return 0;
}

/* ---- Syncs ----------------------------------------------------------------------------------- */

/* A sync on a disk that hangs lasts until the permanent-fault phase is due to end. */
static uint64_t hung_ns(const struct octo_world *world, octo_node_id node)
{
    if (!permanent_fault_on(world, node, OCTO_FAULT_DISK_HUNG))
        return 0;
    const octo_time_ns end = permanent_timed_end(world);
    return end > world->now ? end - world->now : availability_bound(world);
}

uint64_t disk_latency(const struct thread *thread)
{
    const struct octo_world *const world = model_of(thread)->world;
    const octo_node_id node = thread->computer->node;
    const uint64_t bits =
        model_draw(thread->computer, DRAW_SYNC, (uint64_t)thread->id, thread->steps);
    const bool slow =
        node != 0 && ((!world_healed(world) && world->now < world->budget.slow_until[node]) ||
                      steps_affect(world, node, OCTO_SIM_SLOW));

    return (world->swarm.disk_latency_ns + octo_range(bits, world->swarm.disk_jitter_ns + 1)) *
               (slow ? SLOW_TIMES : 1) +
           permanent_disk_delay(world, node, bits) + hung_ns(world, node);
}

static void all_sync(struct fs *fs, uint64_t horizon)
{
    for (struct fs_inode *stored = &fs->root; stored != NULL; stored = stored->next)
        simfs_sync(fs, stored,
                   &(struct octo_fs_request){
                       .op = stored->kind == FS_DIRECTORY ? OCTO_FS_SYNC_DIRECTORY : OCTO_FS_SYNC},
                   horizon);
    simfs_collect(fs);
}

void linux_sync(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];

    computer->spared = false;
    if (computer->disk == NULL)
        return;
    maps_store(computer);
    all_sync(&computer->disk->volume.fs, UINT64_MAX);
}

/* Makes the request of a sync, or only lets the power fail at it if `horizon` is 0. */
static int sync_request(struct computer *computer, const struct sync *sync, uint64_t horizon)
{
    struct inode *const inode = sync->inode;
    char path[PATH_BYTES];
    struct octo_fs_request request = {.op = sync->data ? OCTO_FS_DATASYNC : OCTO_FS_SYNC,
                                      .fd = DESCRIPTOR,
                                      .flags = sync->size != 0 ? FS_SYNC_RANGE : 0,
                                      .offset = sync->offset,
                                      .size = sync->size};

    if (S_ISDIR(inode->mode)) {
        if (!inode_path(inode, path))
            return (int)limits_check(computer, -ENAMETOOLONG);
        request =
            (struct octo_fs_request){.op = OCTO_FS_SYNC_DIRECTORY,
                                     .path = inode == inode->top ? "." : path + sizeof WORK_PATH};
        return horizon == 0 ? crash_maybe(computer, &request)
                            : (int)request_finish(computer, &request, horizon);
    }
    if (inode->mapped && (horizon == 0 || computer->model->settings.disks_fail))
        contents_store(computer, inode);
    struct fs_descriptor *const descriptor = descriptor_lend(computer->disk, inode);
    if (sync->file != NULL)
        descriptor->errors_seen = sync->file->errors_seen;
    const int error = horizon == 0 ? crash_maybe(computer, &request)
                                   : (int)request_finish(computer, &request, horizon);
    if (sync->file != NULL)
        sync->file->errors_seen = descriptor->errors_seen;
    descriptor->inode = NULL;
    if (error == -EIO)
        contents_load(computer, inode);
    return error;
}

int disk_sync_begin(struct computer *computer, const struct sync *sync, uint64_t *horizon)
{
    int error = 0;

    if (sync->inode != NULL)
        sync->inode->synced = true;
    if (computer->disk == NULL)
        return 0;
    if (sync->inode == NULL) {
        maps_store(computer);
        error = sync_request(computer, &(struct sync){.inode = computer->mounts[MOUNT_WORK]}, 0);
    } else if (disk_under(computer, sync->inode) != NULL) {
        error = sync_request(computer, sync, 0);
    }
    *horizon = computer->disk->volume.fs.sequence;
    return error;
}

int disk_sync_end(struct computer *computer, const struct sync *sync, uint64_t horizon)
{
    if (computer->disk != NULL && sync->inode == NULL)
        all_sync(&computer->disk->volume.fs, horizon);
    return sync->inode != NULL && disk_under(computer, sync->inode) != NULL
               ? sync_request(computer, sync, horizon)
               : 0;
}

void disk_open(struct file *file)
{
    if (disk_under(file->computer, file->inode) != NULL)
        file->errors_seen = file->inode->on_disk->errors_reported;
}

/* ---- Rot ------------------------------------------------------------------------------------- */

struct fs_volume *linux_volume(const struct linux_model *model, uint32_t node)
{
    return &model->computers[node]->disk->volume;
}

/* A sector with unseen stores is dirty, so it stays in the cache and hides what the disk holds. */
bool linux_rot(struct linux_model *model, const struct octo_plan_line *line)
{
    struct computer *const computer = model->computers[line->key.actor];
    struct disk *const disk = computer->disk;
    const struct fs_inode *const stored = simfs_rot_victim(&disk->volume, line);
    uint8_t seen[FS_SECTOR], cached[FS_SECTOR];

    if (stored == NULL || computer->spared)
        return false;
    const int handle = disk->inodes[stored->number]->handle;
    const uint64_t at = line->key.identity[1] * FS_SECTOR;
    const size_t size = octo_min_u64(FS_SECTOR, stored->content.size[FS_CACHED] - at);
    simfs_get(&stored->content, at, cached, size);
    const bool clean =
        storage_read(handle, at, seen, size) == (int64_t)size && memcmp(seen, cached, size) == 0;
    simfs_rot_inject(&disk->volume, line);
    simfs_get(&stored->content, at, cached, size);
    if (clean && storage_write(handle, at, cached, size) != (int64_t)size)
        (void)limit_reached(computer, "the host's memory or open files");
    disk->rotten = true;
    return true;
}

uint64_t disk_readable(const struct computer *computer, const struct inode *inode, uint64_t at,
                       uint64_t size)
{
    const struct disk *const disk = disk_under(computer, inode);

    if (disk == NULL || !disk->rotten || at >= inode->size)
        return size;
    const uint64_t end = at + octo_min_u64(size, inode->size - at);
    return simfs_readable(&inode->on_disk->content, at, end) - at;
}

/* ---- Power losses ---------------------------------------------------------------------------- */

void disk_acknowledge(const struct file *file)
{
    struct computer *const computer = file->computer;
    const bool promises = file->kind == &terminal_kind && computer->model->settings.keeps_output;
    struct fs_crash crash;

    if (computer->disk == NULL || computer->powerless ||
        (!promises && file->kind->type != S_IFSOCK))
        return;
    const bool maps = promises && mapped_next(computer->disk, &(uint64_t){0}) != NULL;
    if (simfs_acknowledge(&computer->disk->volume, promises ? FS_PROMISE : FS_REPLY, maps, &crash))
        (void)power_cut(computer, &crash);
}

static void directory_empty(struct linux_model *model, struct inode *directory)
{
    while (directory->entry_count > 0) {
        const struct named_inode last = directory->entries[directory->entry_count - 1];
        directory_empty(model, last.inode);
        directory_remove(model, directory, last.name);
    }
}

/* A directory that a torn move has left with two names keeps the first, as fsck would see to. */
static void directory_load(struct computer *computer, struct inode *directory)
{
    for (const struct fs_entry *entry = directory->on_disk->first; entry != NULL;
         entry = entry->next) {
        const struct fs_inode *const stored = entry->inodes[FS_CACHED];
        struct inode *const inode = stored != NULL ? computer->disk->inodes[stored->number] : NULL;
        if (inode == NULL || (S_ISDIR(inode->mode) && inode->links > 0))
            continue;
        directory_add(computer->model, directory, entry->path + entry->name_at, inode);
        inode->mapped = false;
        if (S_ISDIR(inode->mode))
            directory_load(computer, inode);
        else if (S_ISREG(inode->mode) && inode->links == 1)
            contents_load(computer, inode);
    }
}

void linux_power_off(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];

    octo_assert(computer->processes == NULL && computer->disk != NULL);
    maps_store(computer);
    simfs_files_lose(&computer->disk->volume);
    for (enum mount mount = 0; mount < MOUNT_HOST_NAME; mount++)
        directory_empty(model, computer->mounts[mount]);
    directory_load(computer, computer->mounts[MOUNT_WORK]);
    segments_drop(computer);
    computer->powerless = false;
}

bool linux_disk_failed(const struct linux_model *model, uint32_t computer)
{
    return model->computers[computer]->disk_failed;
}
