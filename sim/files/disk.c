/* File operations in a world: when they complete, which of them fail, and during which of them the
 * power fails. Latencies and errors follow the same rules as on the disks of Octo's own nodes. */
#include "sim/files/disk.h"
#include "sim/files/words.h"

#include <errno.h>
#include <inttypes.h>

#define HUNG_NS     (50 * OCTO_MS) /* A hung disk is checked again after this long. */
#define POOL_BYTES  (512ull << 20) /* The disks of all nodes share this much address space. */
/* The power fails this many times as often at other changes and at syncs as at writes. */
#define RARE_WEIGHT 8u

/* ---- Decisions ------------------------------------------------------------------------------- */

struct octo_key simfs_key(struct disk *disk, enum octo_decision purpose, uint32_t detail,
                          const char *path)
{
    struct octo_key key = {.purpose = (uint8_t)purpose,
                           .detail = (uint8_t)detail,
                           .actor = (uint8_t)disk->at->id,
                           .incarnation = disk->at->host->incarnation,
                           .identity = {simfs_tag(path)}};

    key.identity[1] = 1 + world_attempt_often(disk->at->world, &key);
    return key;
}

static struct octo_disk_question question_of(struct disk *disk, enum octo_disk_chance_kind kind,
                                             uint8_t op, const char *path)
{
    const uint32_t counter = kind == OCTO_CHANCE_LATENCY ? op : FS_DETAIL + op;
    const struct octo_key key = simfs_key(disk, OCTO_DECIDE_DISK, counter, path);

    return (struct octo_disk_question){
        .kind = kind, .op = op, .occurrence = key.identity[1], .path = key.identity[0]};
}

static uint64_t ask(const struct disk *disk, struct octo_disk_question question,
                    enum octo_disk_chance_kind kind)
{
    question.kind = kind;
    return disk->at->host->disk_host.ask(disk->at->host, &question);
}

octo_time_ns simfs_latency(struct disk *disk, uint8_t op, const char *path)
{
    return ask(disk, question_of(disk, OCTO_CHANCE_LATENCY, op, path), OCTO_CHANCE_LATENCY);
}

bool simfs_crashes(struct disk *disk, uint32_t detail, const char *path, struct disk_crash *crash)
{
    struct octo_world *const world = disk->at->world;
    const uint32_t weight = detail == OCTO_DISK_WRITE ? 1 : RARE_WEIGHT;
    uint64_t bits;

    if (world->drawing.crash_at_io_ppm == 0 || world_calm(world) ||
        !octo_at_may_crash(world, disk->at->id))
        return false;
    const struct octo_key key = simfs_key(disk, OCTO_DECIDE_CRASH_AT_IO, detail, path);
    if (!world_chance(world, &key, world->drawing.crash_at_io_ppm * weight, false, &bits))
        return false;
    crash->after = world_value(world, VALUE_HOW, bits & 1) != 0;
    crash->down =
        world_value(world, VALUE_DOWN, 1 + octo_range(octo_mix(bits), world->drawing.down_ns + 1));
    return true;
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* Returns the kind of disk operation that a request amounts to, or NONE if it needs no disk. */
static uint8_t disk_op_of(const struct octo_fs_request *request)
{
    static const uint8_t ops[] = {
        [OCTO_FS_READ] = OCTO_DISK_READ,         [OCTO_FS_WRITE] = OCTO_DISK_WRITE,
        [OCTO_FS_TRUNCATE] = OCTO_DISK_ALLOCATE, [OCTO_FS_SYNC] = OCTO_DISK_SYNC,
        [OCTO_FS_RENAME] = OCTO_DISK_RENAME,     [OCTO_FS_SYNC_DIRECTORY] = OCTO_DISK_DIR_SYNC,
        [OCTO_FS_UNLINK] = OCTO_DISK_UNLINK,     [OCTO_FS_MKDIR] = OCTO_DISK_CREATE,
        [OCTO_FS_RMDIR] = OCTO_DISK_UNLINK,
    };

    if (request->op == OCTO_FS_OPEN && request->flags != 0)
        return OCTO_DISK_CREATE;
    return (size_t)request->op < sizeof ops ? ops[request->op] : OCTO_DISK_NONE;
}

static bool has_descriptor(const struct octo_fs_request *request)
{
    return (request->op >= OCTO_FS_CLOSE && request->op <= OCTO_FS_SIZE) ||
           request->op == OCTO_FS_SYNC;
}

/* Returns "" if the request names no file. */
static const char *path_of(const struct disk *disk, const struct octo_fs_request *request)
{
    const struct fs_inode *const file = simfs_file(&disk->fs, request->fd);

    if (has_descriptor(request))
        return file != NULL ? file->path : "";
    return request->path != NULL ? request->path : "";
}

static void describe(const struct disk *disk, const struct octo_fs_request *request,
                     struct text_line *line)
{
    const char *const op = simfs_detail_text(FS_DETAIL + request->op);

    line->size = 0;
    text_add(line, "%s %s", op != NULL ? op : "?", path_of(disk, request));
    if (request->op == OCTO_FS_READ || request->op == OCTO_FS_WRITE)
        text_add(line, " offset=%" PRIu64 " length=%zu", request->offset, request->size);
    if (request->op == OCTO_FS_TRUNCATE)
        text_add(line, " size=%" PRIu64, request->offset);
    if (request->op == OCTO_FS_RENAME && request->target != NULL)
        text_add(line, " to %s", request->target);
}

/* Returns the injected error, or 0. It may shorten the request, and may do a part of it. */
static int injected(struct disk *disk, struct octo_fs_request *request)
{
    const uint8_t op = disk_op_of(request);
    const struct fs_inode *const file = simfs_file(&disk->fs, request->fd);

    if (op == OCTO_DISK_NONE || (has_descriptor(request) && file == NULL))
        return 0;
    const struct octo_disk_question about =
        question_of(disk, OCTO_CHANCE_NONE, op, path_of(disk, request));
    if (op == OCTO_DISK_READ) {
        if (ask(disk, about, OCTO_CHANCE_READ_ERROR) != 0)
            return -EIO;
        if (request->size > 1 && ask(disk, about, OCTO_CHANCE_SHORT_READ) != 0)
            request->size /= 2;
        return 0;
    }
    if (op == OCTO_DISK_SYNC || op == OCTO_DISK_DIR_SYNC) {
        const uint64_t answer = ask(disk, about, OCTO_CHANCE_SYNC_ERROR);
        if (answer != 0 && op == OCTO_DISK_SYNC)
            simfs_forget_writes(&disk->fs, simfs_file(&disk->fs, request->fd), answer == 1);
        return answer != 0 ? -EIO : 0;
    }
    const uint64_t answer = ask(disk, about, OCTO_CHANCE_WRITE_ERROR);
    if (answer > 1 && op == OCTO_DISK_WRITE && request->size > 1) {
        request->size /= 2;
        if (answer == 3)
            return 0;
        (void)simfs_execute(&disk->fs, request, 0);
    }
    if (answer != 0)
        return -EIO;
    const struct octo_fs_request stat = {.op = OCTO_FS_STAT, .path = request->path};
    const bool grows = op == OCTO_DISK_CREATE
                           ? simfs_execute(&disk->fs, &stat, 0) == -ENOENT
                           : op == OCTO_DISK_WRITE && file != NULL &&
                                 request->offset + request->size > file->cached.size;
    return grows && ask(disk, about, OCTO_CHANCE_NO_SPACE) != 0 ? -ENOSPC : 0;
}

static const char *error_text(int64_t result)
{
    static const char *const names[] = {
        [ENOENT] = "ENOENT",
        [EIO] = "EIO",
        [EBADF] = "EBADF",
        [EEXIST] = "EEXIST",
        [ENOTDIR] = "ENOTDIR",
        [EISDIR] = "EISDIR",
        [EINVAL] = "EINVAL",
        [EMFILE] = "EMFILE",
        [EFBIG] = "EFBIG",
        [ENOSPC] = "ENOSPC",
        [ENAMETOOLONG] = "ENAMETOOLONG",
        [ENOTEMPTY] = "ENOTEMPTY",
    };

    octo_assert((uint64_t)-result < sizeof names / sizeof names[0]);
    return names[-result];
}

static int64_t perform(struct disk *disk, const struct octo_fs_request *asked, uint64_t horizon)
{
    struct octo_world *const world = disk->at->world;
    struct octo_fs_request request = *asked;
    struct text_line line;
    const bool watched = text_watched(world);

    if (watched)
        describe(disk, asked, &line);
    int64_t result = injected(disk, &request);
    if (result == 0)
        result = simfs_execute(&disk->fs, &request, horizon);
    if (result == -ENOMEM)
        octo_at_exhausted(disk->at);
    world->hash = record_chain(world->hash, RECORD_EFFECT | request.op, (uint64_t)result);
    if (request.op == OCTO_FS_WRITE && result > 0)
        world->hash =
            record_chain(world->hash, request.offset, octo_hash(request.data, request.size, 0));
    if (watched) {
        if (result < 0)
            text_add(&line, " error=%s", error_text(result));
        else if (request.op == OCTO_FS_SIZE || request.op == OCTO_FS_STAT)
            text_add(&line, " size=%" PRId64, result);
        else if ((request.op == OCTO_FS_READ || request.op == OCTO_FS_WRITE) &&
                 (uint64_t)result != asked->size)
            text_add(&line, " done=%" PRId64, result);
        text_request(world, disk->at->id, "  file", "%s", line.text);
    }
    return result;
}

/* The power may fail just before or just after an operation. This does not return then. */
static void crash_maybe(struct disk *disk, const struct octo_fs_request *request)
{
    const uint8_t op = disk_op_of(request);
    struct disk_crash crash;
    struct text_line line;

    if (op == OCTO_DISK_NONE || op == OCTO_DISK_READ)
        return;
    const uint8_t detail = simfs_crash_detail((uint8_t)(FS_DETAIL + request->op));
    if (!simfs_crashes(disk, detail, path_of(disk, request), &crash))
        return;
    if (crash.after) {
        (void)perform(disk, request, UINT64_MAX);
    } else {
        describe(disk, request, &line);
        text_request(disk->at->world, disk->at->id, "  file", "%s interrupted", line.text);
    }
    octo_at_crash(disk->at, OCTO_FAULT_CRASH_AT_IO, crash.down);
}

int64_t octo_fs_call(struct octo_at *at, const struct octo_fs_request *request)
{
    struct disk *const disk = disk_of(at, "a function of sim/files.h");

    crash_maybe(disk, request);
    return perform(disk, request, UINT64_MAX);
}

/* ---- Asynchronous operations ----------------------------------------------------------------- */

static void task_queue(struct disk *disk, const struct disk_task *task, octo_time_ns time)
{
    disk->at->host->disk_until = octo_max_u64(disk->at->host->disk_until, time);
    octo_at_part_at(disk->at, PART_DISK, time, task->number);
}

struct disk_task *simfs_task_add(struct disk *disk, uint64_t token, octo_time_ns time)
{
    struct disk_task *const task = simfs_pool_get(disk->fs.pool, sizeof *task);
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

    crash_maybe(disk, request);
    const octo_time_ns latency = simfs_latency(disk, disk_op_of(request), path_of(disk, request));
    struct disk_task *const task = simfs_task_add(disk, token, world->now + latency / 2);
    task->due = world->now + latency;
    task->horizon = disk->fs.sequence;
    task->request = *request;
    task->request.path = path_copy(task->path, has_descriptor(request) ? NULL : request->path);
    task->request.target =
        path_copy(task->target, request->op == OCTO_FS_RENAME ? request->target : NULL);
    if (text_watched(world)) {
        describe(disk, request, &line);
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

    if (steps_ail(world, at->id, OCTO_SIM_HANG)) {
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
    if (text_watched(world) && task->record)
        text_add(&line, "record %" PRId64, result);
    else if (text_watched(world))
        describe(disk, &task->request, &line);
    if (text_watched(world) && result < 0)
        text_add(&line, " error=%s", error_text(result));
    *link = task->next;
    simfs_pool_put(disk->fs.pool, task, sizeof *task);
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
    simfs_init(&disk->fs, &first->pool, profile != OCTO_FS_DEFAULT ? profile : OCTO_FS_POSIX);
    return true;
}

static void stop(struct octo_at *at, bool power_loss)
{
    struct disk *const disk = at->parts[PART_DISK];

    while (disk->tasks != NULL) {
        struct disk_task *const task = disk->tasks;
        disk->tasks = task->next;
        simfs_pool_put(disk->fs.pool, task, sizeof *task);
    }
    if (power_loss) {
        simfs_records_lose(disk);
        simfs_files_lose(disk);
    }
    simfs_kill(&disk->fs);
    disk->log.durable = disk->log.end;
    disk->log.busy_until = 0;
}

const struct node_part user_disk_part = {
    .bytes = bytes, .create = create, .stop = stop, .due = due};
