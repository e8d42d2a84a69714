/* The disk under a node's working directory. Its file system has the names, and knows what is
 * durable. It may fail any change, or cut the power at it.
 *
 * The handle of an inode is the page cache, which programs read and map. A change of contents is
 * made there after the file system has taken it. Stores to a shared map go the other way, and pass
 * unseen: they become writes when the file is synced, loses a name, or the power fails. With a
 * profile that writes back, that also happens at the end of each period, and their age counts from
 * its start. */
#include "sim/faults/claim.h"
#include "sim/files/volume.h"
#include "sim/programs/linux/callers.h"
#include "sim/programs/linux/disk/disk.h"
#include "sim/programs/tracer/storage.h"
#include "sim/world/disk.h"

#define SLOW_TIMES 20u
#define PERIODS    3u /* in the age at which a change is written back */

struct fs *disk_fs(struct disk *disk)
{
    return &disk->volume.fs;
}

bool disk_is_full(const struct computer *computer)
{
    return computer->disk != NULL && !computer->spared &&
           host_disk_is_full(computer->model->world, computer->node);
}

/* ---- Operations ------------------------------------------------------------------------------ */

static int limit_reached(const struct disk *disk, const char *limit)
{
    struct octo_world *const world = disk->volume.world;
    char why[OCTO_WHY_BYTES];

    (void)snprintf(why, sizeof why, "the disk of %s exceeds the limit of %s", disk->computer->name,
                   limit);
    world->engine->checks->undecided(world, why);
    return -EIO;
}

int disk_exhausted(const struct disk *disk)
{
    return limit_reached(disk, "the simulator's memory for files or for unsynced changes");
}

static int64_t limits_check(const struct disk *disk, int64_t result)
{
    return result == -ENOMEM || disk->volume.fs.written_back != 0 ? disk_exhausted(disk) : result;
}

/* Returns true if the power fails at an operation, or has failed. *result is then -ESHUTDOWN, or
 * that of the operation if it came first. */
static bool power_fails(struct disk *disk, const struct fs_operation *operation, int64_t *result)
{
    struct fs_crash crash;

    *result = -ESHUTDOWN;
    if (disk->computer->powerless)
        return true;
    if (!simfs_crashes_at(&disk->volume, operation, &crash))
        return false;
    if (crash.after)
        *result = limits_check(disk, crash.result);
    power_cut(disk->computer, &crash);
    return true;
}

static int64_t operation_finish(struct disk *disk, const struct fs_operation *operation,
                                uint64_t horizon)
{
    const struct octo_fs_request *const request = &operation->request;
    const int64_t result = disk->computer->spared
                               ? simfs_apply(&disk->volume.fs, operation, horizon)
                               : disk_perform(disk, operation, horizon);

    disk->computer->disk_failed |=
        result == -EIO || result == -ENOSPC ||
        (request->op == OCTO_FS_WRITE && result >= 0 && result < (int64_t)request->size);
    return limits_check(disk, result);
}

static int64_t operation_make(struct disk *disk, const struct fs_operation *operation)
{
    int64_t result;

    if (!disk->computer->spared)
        caller_trace(disk->computer);
    return power_fails(disk, operation, &result) ? result
                                                 : operation_finish(disk, operation, UINT64_MAX);
}

/* A socket, a named pipe or a symbolic link is an empty file on the disk. */
int disk_name(struct inode *inode, enum octo_fs_op op, const struct fs_name *from,
              const struct fs_name *to)
{
    char texts[3][OCTO_FS_PATH_BYTES];
    struct fs_name names[2];
    struct fs_operation operation = {
        .request = {.op = op, .flags = OCTO_FS_O_CREATE | OCTO_FS_O_EXCLUSIVE},
        .inode = inode->node};

    if (to != NULL) {
        names[1] = *to;
        names[1].path = simfs_path_text(to->directory, to->name, texts[1]);
        operation.to = &names[1];
        operation.request.path = operation.request.target = names[1].path;
    }
    if (from != NULL) {
        names[0] = *from;
        names[0].path = simfs_path_text(from->directory, from->name, texts[0]);
        operation.from = &names[0];
        operation.request.path = names[0].path;
    }
    if (op == OCTO_FS_LINK)
        operation.request.path = memcpy(texts[0], inode->node->path, sizeof texts[0]);
    if (op == OCTO_FS_SYMLINK)
        operation.request.target =
            simfs_path_text(&inode->disk->volume.fs.root, inode->target, texts[2]);
    return (int)operation_make(inode->disk, &operation);
}

/* ---- Contents -------------------------------------------------------------------------------- */

/* Reads a page of the cache, and returns how many bytes at *from the file system lacks of it. */
static size_t page_compare(const struct inode *inode, uint64_t at, uint8_t seen[FS_BLOCK],
                           size_t *from)
{
    const struct fs_content *const content = &inode->node->content;
    uint8_t stored[FS_BLOCK] = {0};
    size_t to = octo_min_u64(FS_BLOCK, inode->size - at);

    octo_assert(at % FS_BLOCK == 0 && at < inode->size);
    *from = 0;
    if (storage_read(inode->handle, at, seen, to) != (int64_t)to)
        return 0;
    if (at < content->size[FS_CACHED])
        simfs_get(content, at, stored, octo_min_u64(to, content->size[FS_CACHED] - at));
    if (memcmp(seen, stored, to) == 0)
        return 0;
    while (seen[*from] == stored[*from])
        ++*from;
    while (seen[to - 1] == stored[to - 1])
        to--;
    return to - *from;
}

void disk_store(struct inode *inode)
{
    struct disk *const disk = inode->disk;
    uint8_t seen[FS_BLOCK];

    if (disk == NULL || !inode->mapped || inode->node == NULL)
        return;
    octo_assert(inode->handle != NO_HANDLE);
    struct fs_descriptor descriptor = {.inode = inode->node};
    const uint64_t first = disk->volume.fs.sequence;
    inode->mapped = inode->storing_maps > 0;
    simfs_advance(&disk->volume.fs, disk->volume.world->now);
    for (uint64_t at = 0; (at = storage_data(inode->handle, at)) < inode->size; at += FS_BLOCK) {
        size_t from;
        const size_t size = page_compare(inode, at, seen, &from);
        const struct fs_operation write = {.request = {.op = OCTO_FS_WRITE,
                                                       .data = seen + from,
                                                       .size = size,
                                                       .offset = at + from},
                                           .descriptor = &descriptor};
        if (size == 0)
            continue;
        (void)limits_check(disk, simfs_apply(&disk->volume.fs, &write, 0));
        simfs_backdate(&disk->volume.fs, disk->period_began);
    }
    if (!disk->computer->spared)
        simfs_changes_tell(&disk->volume, first);
}

/* Calls `visit` for each inode of a disk. That may free any of the others. */
static void inodes_visit(struct disk *disk, void (*visit)(struct inode *inode, uint64_t horizon),
                         uint64_t horizon)
{
    struct fs *const fs = &disk->volume.fs;

    for (struct fs_inode *node = &fs->root; node != NULL; node = node->next) {
        node->descriptors++;
        visit(inode_of(node), horizon);
        simfs_close(fs, node);
    }
    simfs_collect(fs);
}

static void stores_take(struct inode *inode, uint64_t horizon)
{
    (void)horizon;
    disk_store(inode);
}

void disk_advance(struct computer *computer)
{
    FOR_DISKS (disk, computer) {
        const octo_time_ns now = disk->volume.world->now;
        const uint64_t period = disk->volume.fs.rules.write_back_seconds * OCTO_SECOND / PERIODS;
        if (period != 0 && now >= disk->period_began + period) {
            inodes_visit(disk, stores_take, 0);
            disk->period_began = now;
        }
        simfs_advance(&disk->volume.fs, now);
    }
}

/* Fills the page cache from the file system. */
static void contents_load(struct inode *inode)
{
    const struct fs_content *const content = &inode->node->content;
    const struct fs_page *page;
    uint64_t bytes = 0;

    if (inode->uncopied)
        return;
    inode->size = content->size[FS_CACHED];
    if (inode->handle == NO_HANDLE && inode->size == 0)
        return;
    const int handle = inode->handle != NO_HANDLE ? inode->handle : storage_create();
    bool done = handle >= 0 && (inode->size == 0 || storage_clear(handle, 0, inode->size) == 0);
    inode->handle = handle >= 0 ? handle : NO_HANDLE;
    for (uint64_t number = 0; done && (page = simfs_page_next(content, &number)) != NULL;
         number++) {
        if (!page->used[FS_CACHED])
            continue;
        bytes += FS_BLOCK;
        done = storage_write(handle, number * FS_BLOCK, page->bytes[FS_CACHED], FS_BLOCK) ==
               (int64_t)FS_BLOCK;
    }
    inode_stored_set(inode->disk->computer->model, inode, octo_min_u64(bytes, inode->size));
    if (!done || storage_resize(handle, inode->size) != 0)
        (void)limit_reached(inode->disk, "the host's memory or open files");
}

/* An error may leave a part of a write, and pages that a sync has failed to write may be evicted.
 */
int64_t disk_change(struct inode *inode, struct octo_fs_request request)
{
    if (inode->disk == NULL)
        return request.op == OCTO_FS_WRITE ? (int64_t)request.size : 0;
    octo_assert(inode->node != NULL);
    const bool evicts = inode->node->content.failed_pages > 0;
    if (evicts || inode->disk->computer->model->settings.disks_fail)
        disk_store(inode);
    const int64_t result = operation_make(
        inode->disk,
        &(struct fs_operation){.request = request,
                               .descriptor = &(struct fs_descriptor){.inode = inode->node}});
    if (evicts || result == -EIO)
        contents_load(inode);
    return result;
}

void disk_evict(struct inode *inode)
{
    if (inode->disk == NULL || inode->node->content.failed_pages == 0)
        return;
    disk_store(inode);
    simfs_evict(&inode->disk->volume.fs, inode->node);
    contents_load(inode);
}

bool disk_page_needs_space(struct inode *inode, uint64_t offset)
{
    uint8_t seen[FS_BLOCK];
    uint64_t fits;
    size_t from;

    if (inode->disk == NULL || offset >= inode->size)
        return false;
    const struct fs_operation write = {
        .request = {.op = OCTO_FS_WRITE, .offset = offset, .size = 1},
        .descriptor = &(struct fs_descriptor){.inode = inode->node}};
    return simfs_needs_space(&inode->disk->volume.fs, &write, &fits) &&
           page_compare(inode, offset, seen, &from) == 0;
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

/* Performs a sync, or only lets the power fail at it if `horizon` is 0. */
static int sync_perform(const struct sync *sync, struct fs_descriptor *descriptor, uint64_t horizon)
{
    struct inode *const inode = sync->inode;
    struct disk *const disk = inode->disk;
    char path[OCTO_FS_PATH_BYTES];
    struct fs_operation operation = {.request = {.op = sync->data ? OCTO_FS_DATASYNC : OCTO_FS_SYNC,
                                                 .flags = sync->size != 0 ? FS_SYNC_RANGE : 0,
                                                 .offset = sync->offset,
                                                 .size = sync->size},
                                     .descriptor = descriptor};
    int64_t result;

    if (S_ISDIR(inode->mode))
        operation =
            (struct fs_operation){.request = {.op = OCTO_FS_SYNC_DIRECTORY,
                                              .path = simfs_path_text(inode->node, NULL, path)},
                                  .inode = inode->node};
    if (horizon == 0 || disk->computer->model->settings.disks_fail)
        disk_store(inode);
    if (!disk->computer->spared)
        caller_trace(disk->computer);
    if (horizon == 0)
        return power_fails(disk, &operation, &result) ? -ESHUTDOWN : 0;
    result = operation_finish(disk, &operation, horizon);
    disk->failed_syncs += result == -EIO;
    if (result == -EIO && S_ISREG(inode->mode) && inode->handle != NO_HANDLE)
        contents_load(inode);
    return (int)result;
}

/* A directory that has been removed may have no inode on the disk any more. */
static int file_sync(const struct sync *sync, uint64_t horizon)
{
    struct fs_inode *const node = sync->inode->node;

    if (sync->inode->disk == NULL || node == NULL)
        return 0;
    struct fs_descriptor descriptor = {.inode = node,
                                       .errors_seen = sync->file != NULL ? sync->file->errors_seen
                                                                         : node->errors_reported};
    const int error = sync_perform(sync, &descriptor, horizon);
    if (sync->file != NULL)
        sync->file->errors_seen = descriptor.errors_seen;
    return error;
}

/* A sync of the whole disk may fail for each file, and leaves the error to the file's next sync. */
static void changes_sync(struct inode *inode, uint64_t horizon)
{
    struct fs_inode *const node = inode->node;
    const uint64_t reported = node->errors_reported;

    if (node->inside.count == 0)
        return;
    (void)sync_perform(&(struct sync){.inode = inode},
                       &(struct fs_descriptor){.inode = node, .errors_seen = node->errors},
                       horizon);
    node->errors_reported = reported;
}

void linux_sync(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];

    FOR_DISKS (disk, computer) {
        inodes_visit(disk, stores_take, 0);
        inodes_visit(disk, changes_sync, UINT64_MAX);
        octo_assert(disk->volume.fs.oldest == NULL);
    }
    computer->spared = false;
}

/* The sequences of a computer's disks skip ahead, so that one horizon serves for all. */
static uint64_t horizon_take(struct computer *computer)
{
    uint64_t horizon = 0;

    FOR_DISKS (disk, computer)
        horizon = octo_max_u64(horizon, disk->volume.fs.sequence);
    FOR_DISKS (disk, computer)
        disk->volume.fs.sequence = horizon;
    return horizon;
}

int disk_sync_begin(struct computer *computer, const struct sync *sync, uint64_t *horizon)
{
    if (computer->disk == NULL || computer->hidden_work != NULL)
        return 0;
    FOR_DISKS (disk, computer) {
        if (sync->inode == NULL)
            inodes_visit(disk, stores_take, 0);
    }
    const int error = file_sync(
        sync->inode != NULL ? sync : &(struct sync){.inode = computer->mounts[MOUNT_WORK]}, 0);
    *horizon = horizon_take(computer);
    return error;
}

int disk_sync_end(struct computer *computer, const struct sync *sync, uint64_t horizon)
{
    if (computer->disk == NULL || computer->hidden_work != NULL)
        return 0;
    if (sync->inode != NULL)
        return file_sync(sync, horizon);
    FOR_DISKS (disk, computer)
        inodes_visit(disk, changes_sync, horizon);
    if (sync->file == NULL || sync->file->disk_errors_seen == sync->file->inode->disk->failed_syncs)
        return 0;
    sync->file->disk_errors_seen = sync->file->inode->disk->failed_syncs;
    return -EIO;
}

void disk_open(struct file *file)
{
    const struct inode *const inode = file->inode;

    if (inode->disk == NULL || inode->node == NULL)
        return;
    file->errors_seen = inode->node->errors_reported;
    file->disk_errors_seen = inode->disk->failed_syncs;
}

void disk_close(const struct file *file)
{
    const struct inode *const inode = file->inode;

    if (inode->disk == NULL || inode->node == NULL)
        return;
    simfs_advance(&inode->disk->volume.fs, inode->disk->volume.world->now);
    simfs_release(&inode->disk->volume.fs, inode->node);
}

int disk_error_take(struct file *file)
{
    if (file->inode->disk == NULL || file->inode->node == NULL)
        return 0;
    struct fs_descriptor descriptor = {.inode = file->inode->node,
                                       .errors_seen = file->errors_seen};
    const int error = simfs_error_take(&descriptor);
    file->errors_seen = descriptor.errors_seen;
    return error;
}

/* ---- Rot ------------------------------------------------------------------------------------- */

struct fs_volume *linux_volume(const struct linux_model *model, uint32_t node)
{
    return &model->computers[node]->disk->volume;
}

/* Unseen stores are unsynced changes, so they protect a file. */
static bool file_truncate(struct disk *disk, struct fs_inode *node,
                          const struct octo_plan_line *line)
{
    disk_store(inode_of(node));
    if (node->inside.count > 0)
        return false;
    simfs_rot_apply(&disk->volume, node, line);
    contents_load(inode_of(node));
    return true;
}

/* A sector with unseen stores is dirty, so it stays in the cache and hides what the disk holds. */
bool linux_rot(struct linux_model *model, const struct octo_plan_line *line)
{
    struct computer *const computer = model->computers[line->key.actor];
    struct disk *const disk = computer->disk;
    struct fs_inode *const node = simfs_rot_victim(&disk->volume, line);
    uint8_t seen[FS_SECTOR], cached[FS_SECTOR];

    if (node == NULL || computer->spared)
        return false;
    if (plan_line_has(line, VALUE_HOW) && plan_line_value(line, VALUE_HOW) == ROT_TRUNCATE)
        return file_truncate(disk, node, line);
    const int handle = inode_of(node)->handle;
    const uint64_t at = line->key.identity[1] * FS_SECTOR;
    const size_t size = octo_min_u64(FS_SECTOR, node->content.size[FS_CACHED] - at);
    simfs_get(&node->content, at, cached, size);
    const bool clean =
        storage_read(handle, at, seen, size) == (int64_t)size && memcmp(seen, cached, size) == 0;
    simfs_rot_apply(&disk->volume, node, line);
    simfs_get(&node->content, at, cached, size);
    if (clean && storage_write(handle, at, cached, size) != (int64_t)size)
        (void)limit_reached(disk, "the host's memory or open files");
    disk->rotten = true;
    return true;
}

uint64_t disk_readable(const struct inode *inode, uint64_t at, uint64_t size)
{
    if (inode->disk == NULL || !inode->disk->rotten || at >= inode->size)
        return size;
    const uint64_t end = at + octo_min_u64(size, inode->size - at);
    return simfs_readable(&inode->node->content, at, end) - at;
}

/* ---- Power losses ---------------------------------------------------------------------------- */

static void cache_refill(struct inode *inode, uint64_t horizon)
{
    (void)horizon;
    if (S_ISREG(inode->mode))
        contents_load(inode);
}

/* A power loss may have undone the rename that gave a file its name in the trace. */
static void paths_renew(struct fs *fs)
{
    for (struct fs_inode *node = &fs->root; node != NULL; node = node->next) {
        if (node->entry != NULL && node->links[FS_CACHED] == 1)
            (void)simfs_path_text(node->entry->directory, node->entry->name, node->path);
    }
}

void disks_lose(struct disk *const *disks, uint32_t count)
{
    struct fs_volume *volumes[DISKS_MAX] = {NULL};

    for (uint32_t i = 0; i < count; i++) {
        inodes_visit(disks[i], stores_take, 0);
        volumes[i] = &disks[i]->volume;
    }
    simfs_volumes_lose(volumes, count);
    for (uint32_t i = 0; i < count; i++) {
        simfs_repair(&disks[i]->volume.fs);
        paths_renew(&disks[i]->volume.fs);
        inodes_release(disks[i]->computer->model);
        inodes_visit(disks[i], cache_refill, 0);
    }
}
