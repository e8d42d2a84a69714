/* The disk of a node of a user's engine: its calls, and when asynchronous operations complete. */
#include "sim/engine/disk.h"

#include <errno.h>
#include <inttypes.h>

#define HUNG_NS    (50 * OCTO_MS) /* A hung disk is checked again after this long. */
#define POOL_BYTES (1ull << 30)   /* The disks of all nodes share this much address space. */
#define CRASH_TASK 0u             /* Other tasks are numbered from 1. */

/* ---- Blocking calls -------------------------------------------------------------------------- */

/* The power may fail just before or just after an operation. This does not return then. */
static void crash_maybe(struct disk *disk, const struct octo_fs_request *request)
{
    const struct fs_operation operation = simfs_operation(&disk->volume.fs, request);
    struct fs_crash crash;

    if (simfs_crashes_at(&disk->volume, &operation, &crash))
        octo_at_crash(disk->at, OCTO_FAULT_CRASH_AT_IO, crash.down);
}

/* The power can fail between a write with OCTO_FS_O_SYNC and its sync, too. */
static int64_t perform(struct disk *disk, const struct octo_fs_request *request, uint64_t horizon)
{
    struct fs_operation operation = simfs_operation(&disk->volume.fs, request);
    const int64_t result = simfs_perform(&disk->volume, &operation, horizon);
    struct octo_fs_request sync;

    if (result == -ENOMEM)
        octo_at_exhausted(disk->at);
    if (!simfs_sync_after(&disk->volume.fs, request, result, &sync))
        return result;
    crash_maybe(disk, &sync);
    operation = simfs_operation(&disk->volume.fs, &sync);
    const int64_t synced = simfs_perform(&disk->volume, &operation, UINT64_MAX);
    return synced < 0 ? synced : result;
}

/* The members that an operation does not use may hold anything. */
static struct octo_fs_request request_of(const struct octo_fs_request *given)
{
    struct octo_fs_request request = *given;

    if (request.op == OCTO_FS_SYNC || request.op == OCTO_FS_DATASYNC)
        request.flags = 0;
    return request;
}

int64_t octo_fs_call(struct octo_at *at, const struct octo_fs_request *request)
{
    struct disk *const disk = disk_of(at, "a function of sim/files.h");
    const struct octo_fs_request own = request_of(request);

    crash_maybe(disk, &own);
    return perform(disk, &own, UINT64_MAX);
}

/* The callback ends first, because its caller does not expect a power loss here. */
void user_disk_acknowledge(struct octo_at *at, bool promise)
{
    struct disk *const disk = at->parts[PART_DISK];
    struct fs_crash crash;

    if (simfs_acknowledge(&disk->volume, promise ? FS_PROMISE : FS_REPLY,
                          disk->log.end > disk->log.durable, &crash) &&
        disk->doomed_ns == 0) {
        disk->doomed_ns = octo_max_u64(crash.down, 1);
        octo_at_part_at(at, PART_DISK, at->world->now, CRASH_TASK);
    }
}

static void crash_body(struct octo_at *at, void *context)
{
    struct disk *const disk = context;
    const octo_time_ns down = disk->doomed_ns;

    disk->doomed_ns = 0;
    if (world_faults_off(at->world) || !octo_at_may_crash(at->world, at->id))
        return;
    text_request(at->world, at->id, "  file", "acknowledged");
    octo_at_crash(at, OCTO_FAULT_CRASH_AT_IO, down);
}

/* ---- Asynchronous operations ----------------------------------------------------------------- */

static void task_queue(struct disk *disk, const struct disk_task *task, octo_time_ns time)
{
    disk->at->host->disk_until = octo_max_u64(disk->at->host->disk_until, time);
    octo_at_part_at(disk->at, PART_DISK, time, task->number);
}

struct disk_task *simfs_task_add(struct disk *disk, uint64_t token, octo_time_ns time)
{
    struct disk_task *const task = pool_try(disk->volume.fs.pool, sizeof *task);
    struct disk_task **link = &disk->tasks;

    if (task == NULL)
        octo_at_exhausted(disk->at);
    *task = (struct disk_task){.number = ++disk->task_count, .token = token};
    while (*link != NULL)
        link = &(*link)->next;
    *link = task;
    task_queue(disk, task, time);
    return task;
}

/* A path that is too long stays too long. */
static const char *path_copy(char copy[OCTO_FS_PATH_BYTES + 1], const char *path)
{
    return path != NULL ? memcpy(copy, path, strnlen(path, OCTO_FS_PATH_BYTES)) : NULL;
}

/* The operation takes effect after half of its latency. So a crash can leave the effect of an
 * operation that has not completed, and a sync can miss a write that was submitted before it. */
void octo_fs_submit(struct octo_at *at, const struct octo_fs_request *request, uint64_t token)
{
    struct disk *const disk = disk_of(at, __func__);
    struct octo_world *const world = at->world;
    struct text_line line;
    const struct octo_fs_request own = request_of(request);
    const struct fs_operation operation = simfs_operation(&disk->volume.fs, &own);
    const enum octo_fs_op op = request->op;

    crash_maybe(disk, &own);
    const octo_time_ns latency =
        simfs_latency(&disk->volume, simfs_disk_op(request), simfs_path(&operation));
    struct disk_task *const task = simfs_task_add(disk, token, world->now + latency / 2);
    task->due = world->now + latency;
    task->horizon = disk->volume.fs.sequence;
    task->request = own;
    task->request.path = path_copy(task->path, simfs_has_descriptor(op) ? NULL : request->path);
    task->request.target =
        path_copy(task->target, op == OCTO_FS_RENAME || op == OCTO_FS_LINK || op == OCTO_FS_SYMLINK
                                    ? request->target
                                    : NULL);
    if (text_watched(world)) {
        simfs_describe(&operation, &line);
        text_request(world, disk->at->id, "  submit", "%s", line.text);
    }
}

/* Records complete in order, even if their items were put off. */
static struct disk_task **task_find(struct disk *disk, uint64_t number)
{
    struct disk_task **link = &disk->tasks;

    while (*link != NULL && (*link)->number != number)
        link = &(*link)->next;
    octo_assert(*link != NULL);
    if (!(*link)->record)
        return link;
    struct disk_task **oldest = &disk->tasks;
    while (!(*oldest)->record)
        oldest = &(*oldest)->next;
    (*link)->number = (*oldest)->number;
    return oldest;
}

/* This counts as a callback, because the buffer may be one of the node's globals, or invalid. */
static void task_perform(struct octo_at *at, void *context)
{
    struct disk_task *const task = context;

    task->performed = true;
    task->result = perform(at->parts[PART_DISK], &task->request, task->horizon);
}

static void due(struct octo_at *at, uint64_t number)
{
    struct octo_world *const world = at->world;
    struct disk *const disk = at->parts[PART_DISK];
    struct text_line line = {.size = 0};

    if (number == CRASH_TASK) {
        (void)octo_at_call(at, "a power loss", crash_body, disk);
        return;
    }
    if (steps_affect(world, at->id, OCTO_SIM_HANG) ||
        permanent_fault_on(world, at->id, OCTO_FAULT_DISK_HUNG)) {
        octo_at_part_at(at, PART_DISK, world->now + HUNG_NS, number);
        return;
    }
    struct disk_task **const link = task_find(disk, number);
    struct disk_task *const task = *link;
    if (!task->record && !task->performed) {
        if (octo_at_call(at, "an asynchronous file operation", task_perform, task))
            task_queue(disk, task, octo_max_u64(task->due, world->now));
        return;
    }
    const uint64_t token = task->token;
    const int64_t result = task->result;
    if (task->record)
        disk->log.durable = octo_max_u64(disk->log.durable, (uint64_t)result + 1);
    if (text_watched(world) && task->record) {
        text_add(&line, "record %" PRId64, result);
    } else if (text_watched(world)) {
        const struct fs_operation operation = simfs_operation(&disk->volume.fs, &task->request);
        simfs_describe(&operation, &line);
    }
    if (text_watched(world) && result < 0)
        text_add(&line, " error=%s", simfs_error_text(result));
    *link = task->next;
    pool_give(disk->volume.fs.pool, task, sizeof *task);
    octo_at_wake(at, token, result, line.text);
}

/* ---- The part of a node ---------------------------------------------------------------------- */

static size_t bytes(const struct octo_sim_options *options)
{
    return POOL_BYTES + options->node_count * octo_align_up(sizeof(struct disk), 64);
}

static bool create(struct octo_at *at)
{
    struct octo_world *const world = at->world;
    struct disk *const disk = octo_arena_alloc(&world->arena, sizeof *disk);
    enum octo_fs_profile profile = world->options.tuning.file_system;

    if (disk == NULL)
        return false;
    *disk = (struct disk){.at = at, .pool = {.arena = &world->arena, .left = POOL_BYTES}};
    at->parts[PART_DISK] = disk;
    if (profile == OCTO_FS_DEFAULT)
        profile = user_of(world)->table->file_system;
    struct disk *const first = user_of(world)->nodes[1].parts[PART_DISK];
    const enum octo_fs_profile drawn =
        simfs_profile_draw(world, profile != OCTO_FS_DEFAULT ? profile : OCTO_FS_POSIX);
    if (profile == OCTO_FS_ANY)
        user_notice(world, drawn == OCTO_FS_EXT4  ? NOTICE_EXT4
                           : drawn == OCTO_FS_XFS ? NOTICE_XFS
                                                  : NOTICE_BTRFS);
    simfs_volume_init(&disk->volume, at->host, &first->pool, drawn);
    disk->volume.fs.unsynced_bytes_max /= world->options.node_count;
    disk->volume.late_errors = (user_of(world)->table->survives & OCTO_SURVIVES_LATE_ERRORS) != 0;
    return true;
}

static void stop(struct octo_at *at, bool power_loss)
{
    struct disk *const disk = at->parts[PART_DISK];

    while (disk->tasks != NULL) {
        struct disk_task *const task = disk->tasks;
        disk->tasks = task->next;
        pool_give(disk->volume.fs.pool, task, sizeof *task);
    }
    if (power_loss) {
        simfs_records_lose(disk);
        simfs_files_lose(&disk->volume);
    }
    simfs_advance(&disk->volume.fs, disk->volume.world->now);
    simfs_kill(&disk->volume.fs);
    disk->log.durable = disk->log.end;
    disk->log.busy_until = disk->doomed_ns = 0;
}

static void leave(struct octo_at *at)
{
    if (((const struct disk *)at->parts[PART_DISK])->volume.fs.written_back > 0)
        user_notice(at->world, NOTICE_WRITTEN_BACK);
}

const struct node_part user_disk_part = {
    .bytes = bytes, .create = create, .stop = stop, .leave = leave, .due = due};

/* ---- Rot ------------------------------------------------------------------------------------- */

static struct fs_volume *volume_of(const struct octo_world *world, uint64_t id)
{
    return &((struct disk *)user_of(world)->nodes[id].parts[PART_DISK])->volume;
}

static bool has_data(const struct octo_world *world, octo_node_id id)
{
    return simfs_has_data(world, id, volume_of);
}

static void rot(struct octo_world *world, enum octo_fault fault, uint64_t bits)
{
    simfs_rot(world, fault, bits, volume_of);
}

static void rot_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    if (line->key.actor <= world->options.node_count && user_survives((enum octo_fault)line->fault))
        simfs_rot_inject(volume_of(world, line->key.actor), line);
}

const struct octo_engine_storage user_disk_storage = {
    .rot = rot, .rot_inject = rot_inject, .has_data = has_data};
