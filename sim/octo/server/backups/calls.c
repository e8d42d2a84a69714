/* The host functions of server/backup/backup.h, and the faults that they inject. */
#include "sim/octo/server/backups/state.h"

#include <stdio.h>

#define CHUNK 4096u

/* ---- Faults ---------------------------------------------------------------------------------- */

/* A power loss may come before any change. An error only occurs where `may_fail` is set. */
static bool call_fails(struct backups *backups, bool may_fail)
{
    if (backups->fault == COMMAND_SOUND || backups->faulted ||
        (backups->fault == COMMAND_ERROR && !may_fail) || backups->countdown-- > 0)
        return false;
    backups->faulted = true;
    if (backups->fault == COMMAND_POWER_LOSS)
        longjmp(*backups->power_lost, 1);
    return true;
}

static void *heap_resize(void *context, void *block, size_t old_size, size_t size)
{
    struct backups *backups = context;
    const struct octo_heap heap = heap_interface(&backups->heap);

    if (size > 0 && call_fails(backups, true))
        return NULL;
    return heap.resize(heap.context, block, old_size, size);
}

static void *heap_reserve(void *context, size_t size, bool dense)
{
    struct backups *backups = context;
    const struct octo_heap heap = heap_interface(&backups->heap);

    return call_fails(backups, true) ? NULL : heap.reserve(heap.context, size, dense);
}

static void heap_release(void *context, void *block, size_t size)
{
    const struct octo_heap heap = heap_interface(&((struct backups *)context)->heap);

    heap.release(heap.context, block, size);
}

struct octo_heap files_heap(struct backups *backups)
{
    return (struct octo_heap){backups, heap_resize, heap_reserve, heap_release, NULL};
}

/* ---- The calls ------------------------------------------------------------------------------- */

static const char *on_error(void *context)
{
    return ((const struct backups *)context)->faulted ? "injected error" : "error";
}

static enum octo_err read_at(struct backups *backups, const char *path, uint64_t offset,
                             uint8_t *bytes, uint32_t *size)
{
    const struct place place = files_place(backups, path);

    if (lost_files_hide(backups, &place))
        return OCTO_ERR_NOT_FOUND;
    if (place.file.kind != OCTO_FILE_NONE) {
        const enum octo_err err = files_read(backups, &place, offset, bytes, size);
        if (err == OCTO_ERR_OK)
            *size = lost_files_apply(backups, &place, offset, bytes, *size);
        return err;
    }
    const struct plain_file *file = files_find(backups, path);
    if (file == NULL)
        return OCTO_ERR_NOT_FOUND;
    *size = (uint32_t)octo_min_u64(*size, file->size - octo_min_u64(file->size, offset));
    if (*size > 0)
        memcpy(bytes, file->bytes + offset, *size);
    return OCTO_ERR_OK;
}

static enum octo_err write_at(struct backups *backups, const char *path, uint64_t offset,
                              const uint8_t *bytes, uint32_t size)
{
    const struct place place = files_place(backups, path);

    if (place.file.kind == OCTO_FILE_NONE) {
        struct plain_file *file = files_create(backups, path);
        files_resize(backups, file, octo_max_u64(file->size, offset + size));
        if (size > 0)
            memcpy(file->bytes + offset, bytes, size);
        return OCTO_ERR_OK;
    }
    const enum octo_err err = files_execute_kind(backups, &place, OCTO_DISK_CREATE);
    if (err != OCTO_ERR_OK || size == 0)
        return err;
    /* Most of a log segment is zeros, which take no memory if they are only allocated. */
    const bool zeros = bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0;
    struct octo_disk_op op = {.kind = zeros ? OCTO_DISK_ALLOCATE : OCTO_DISK_WRITE,
                              .offset = offset,
                              .length = size,
                              .data = bytes};
    return files_execute(backups, &place, &op, NULL);
}

static enum octo_err on_kind(void *context, const char *path, enum octo_path_kind *kind)
{
    const struct place place = files_place(context, path);
    const struct plain_file *file = files_find(context, path);
    uint8_t byte;
    uint32_t size = 1;

    *kind = place.top || (file != NULL && file->directory) ? OCTO_PATH_DIRECTORY : OCTO_PATH_FILE;
    if (place.top && place.machine != 0)
        return OCTO_ERR_OK;
    return read_at(context, path, 0, &byte, &size) == OCTO_ERR_NOT_FOUND ? OCTO_ERR_NOT_FOUND
                                                                         : OCTO_ERR_OK;
}

/* The order of the names varies, as it does on real file systems. */
static enum octo_err on_list(void *context, const char *directory,
                             void (*visit)(void *visitor, const char *name), void *visitor)
{
    struct backups *backups = context;
    struct place place = files_place(backups, directory);
    uint32_t numbers[LISTED_MAX];
    char name[PATH_BYTES];

    for (uint32_t i = 0; place.disk != NULL && i < OCTO_FILE_COMMIT; i++) {
        place.file.kind = (uint8_t)(1 + (backups->bits % OCTO_FILE_COMMIT + i) % OCTO_FILE_COMMIT);
        const uint32_t count = files_list(backups, &place, numbers);
        for (uint32_t at = 0; at < count; at++) {
            place.file.number = numbers[backups->bits % 2 == 0 ? at : count - 1 - at];
            files_name(name, place.file);
            if (!lost_files_hide(backups, &place))
                visit(visitor, name);
        }
    }
    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX; file++)
        if (file->exists && files_name_in(file, directory) != NULL)
            visit(visitor, files_name_in(file, directory));
    return OCTO_ERR_OK;
}

static enum octo_err on_read(void *context, const char *path, struct octo_buffer *out)
{
    enum octo_err err = OCTO_ERR_OK;

    for (uint32_t size = 1, offset = 0; err == OCTO_ERR_OK && size > 0; offset += size) {
        size = out->capacity - out->size;
        if (size > 0)
            err = read_at(context, path, offset, out->bytes + out->size, &size);
        out->size += err == OCTO_ERR_OK ? size : 0;
    }
    return err;
}

static enum octo_err on_map(void *context, const char *path, const uint8_t **bytes, uint64_t *size)
{
    struct backups *backups = context;
    const struct plain_file *file = files_find(backups, path);

    if (file == NULL)
        return OCTO_ERR_NOT_FOUND;
    *bytes = file->bytes;
    *size = file->size;
    backups->held += file->size > 0;
    return OCTO_ERR_OK;
}

static void on_unmap(void *context, const uint8_t *bytes, uint64_t size)
{
    (void)bytes;
    (void)size;
    ((struct backups *)context)->held--;
}

static enum octo_err on_resize(void *context, const char *path, uint64_t size)
{
    octo_assert(files_place(context, path).file.kind == OCTO_FILE_NONE);
    if (call_fails(context, true))
        return OCTO_ERR_NO_SPACE;
    files_resize(context, files_create(context, path), size);
    return OCTO_ERR_OK;
}

static bool on_in_memory(void *context, const char *)
{
    return ((const struct backups *)context)->in_memory;
}

static enum octo_err on_create(void *context, const char *path)
{
    return files_find(context, path) != NULL ? OCTO_ERR_IO : on_resize(context, path, 0);
}

static enum octo_err on_write(void *context, const char *path, uint64_t offset,
                              const uint8_t *bytes, uint32_t size)
{
    return call_fails(context, true) ? OCTO_ERR_NO_SPACE
                                     : write_at(context, path, offset, bytes, size);
}

static enum octo_err on_copy(void *context, const char *from, const char *to, uint64_t offset)
{
    enum octo_err err = call_fails(context, true) ? OCTO_ERR_NO_SPACE : OCTO_ERR_OK;
    uint8_t bytes[CHUNK];
    uint32_t size = CHUNK;

    for (uint64_t at = 0; err == OCTO_ERR_OK && size > 0; at += size) {
        size = CHUNK;
        err = read_at(context, from, at, bytes, &size);
        if (err == OCTO_ERR_OK)
            err = write_at(context, to, offset + at, bytes, size);
    }
    return err;
}

static enum octo_err on_sync(void *context, const char *path)
{
    const struct place place = files_place(context, path);
    struct plain_file *file = files_find(context, path);

    if (call_fails(context, true))
        return OCTO_ERR_IO;
    if (place.file.kind != OCTO_FILE_NONE)
        return files_execute_kind(context, &place, OCTO_DISK_SYNC);
    if (file != NULL)
        file->bytes_synced = true;
    files_names_sync(context, path);
    return place.top ? files_execute_kind(context, &place, OCTO_DISK_DIR_SYNC) : OCTO_ERR_OK;
}

static enum octo_err on_rename(void *context, const char *from, const char *to)
{
    const struct place place = files_place(context, from);
    struct plain_file *source = files_find(context, from);
    struct octo_disk_op op = {.kind = OCTO_DISK_RENAME, .target = files_place(context, to).file};

    if (call_fails(context, true))
        return OCTO_ERR_IO;
    if (place.file.kind != OCTO_FILE_NONE)
        return files_execute(context, &place, &op, NULL);
    if (source == NULL)
        return OCTO_ERR_NOT_FOUND;
    struct plain_file *target = files_create(context, to);
    const struct plain_file old = *target;
    target->bytes = source->bytes;
    target->size = source->size;
    target->capacity = source->capacity;
    target->bytes_synced = source->bytes_synced;
    target->shared = source->shared;
    source->bytes = old.bytes;
    source->capacity = old.capacity;
    source->size = 0;
    source->exists = source->name_synced = target->name_synced = false;
    return OCTO_ERR_OK;
}

static enum octo_err on_remove(void *context, const char *path)
{
    const struct place place = files_place(context, path);
    struct plain_file *file = files_find(context, path);

    (void)call_fails(context, false);
    if (place.file.kind != OCTO_FILE_NONE)
        return files_execute_kind(context, &place, OCTO_DISK_UNLINK);
    if (file == NULL)
        return OCTO_ERR_NOT_FOUND;
    file->exists = file->name_synced = false;
    file->existed = file->existed && place.machine != 0; /* Only machines lose power. */
    return OCTO_ERR_OK;
}

static enum octo_err on_make_directory(void *context, const char *path)
{
    struct backups *backups = context;
    const struct place place = files_place(backups, path);

    if (call_fails(backups, true) || files_find(backups, path) != NULL)
        return OCTO_ERR_IO;
    octo_simdisk_wipe(place.disk, &place.host);
    files_create(backups, path)->directory = true;
    return OCTO_ERR_OK;
}

static enum octo_err on_lock(void *context, const char *directory)
{
    struct backups *backups = context;
    const struct place place = files_place(backups, directory);

    if (files_in_use(backups, &place))
        return OCTO_ERR_LOCKED;
    backups->locked = place.machine;
    backups->held++;
    return OCTO_ERR_OK;
}

static void on_unlock(void *context)
{
    ((struct backups *)context)->held--;
}

static enum octo_err on_disk_open(void *context, const char *directory, bool create)
{
    struct backups *backups = context;

    (void)create;
    if (call_fails(backups, true))
        return OCTO_ERR_IO;
    (void)snprintf(backups->open, sizeof backups->open, "%s", directory);
    backups->queued = backups->completed = 0;
    backups->held++;
    return OCTO_ERR_OK;
}

static enum octo_err on_disk_submit(void *context, const struct octo_disk_op *op)
{
    struct backups *backups = context;
    const struct place place = files_place(backups, backups->open);

    (void)call_fails(backups, false);
    octo_assert(backups->queued - backups->completed < DISK_QUEUE_MAX);
    const octo_time_ns latency = octo_simdisk_submit(
        place.disk, op, &place.host, &backups->queue[backups->queued++ % DISK_QUEUE_MAX]);
    octo_assert(latency != 0);
    if (op->kind == OCTO_DISK_DIR_SYNC)
        files_names_sync(backups, backups->open);
    return OCTO_ERR_OK;
}

static bool on_disk_wait(void *context, octo_time_ns timeout_ns, struct octo_event *event)
{
    struct backups *backups = context;
    const struct place place = files_place(backups, backups->open);
    const bool idle = backups->completed == backups->queued;

    backups->now += idle ? timeout_ns : LATENCY_NS;
    if (!idle)
        octo_simdisk_complete(place.disk, backups->queue[backups->completed++ % DISK_QUEUE_MAX],
                              &place.host, backups->world->scratch, backups->world->scratch_bytes,
                              event);
    return !idle;
}

static void on_disk_close(void *context)
{
    struct backups *backups = context;

    octo_simdisk_kill(files_place(backups, backups->open).disk);
    backups->held--;
}

static enum octo_err on_snapshot(void *context, const char *directory, octo_index *index)
{
    (void)directory;
    *index = ((const struct backups *)context)->snapshot;
    return *index != 0 ? OCTO_ERR_OK : OCTO_ERR_NOT_FOUND;
}

static octo_time_ns on_now(void *context)
{
    return ((const struct backups *)context)->now;
}

static octo_time_ns on_wall(void *context)
{
    const struct octo_world *world = ((const struct backups *)context)->world;

    return world->swarm.clockless ? 0 : WALL_START_NS + world->now;
}

static uint64_t on_random(void *context)
{
    struct backups *backups = context;

    return octo_mix(backups->bits ^ octo_mix(++backups->draws));
}

static void on_stepped(void *context, const struct octo_node *node)
{
    struct backups *backups = context;
    struct octo_node_view view;

    octo_node_look(node, &view);
    if (files_place(backups, backups->open).machine == 0 && backups->trials != TRIALS_RUNNING) {
        octo_prefix_follow(replicas_of(backups->world)->oracles, &backups->logs[backups->locked],
                           node);
        backups->recovering |= (uint32_t)(view.floor_index != 0) << backups->locked;
        return;
    }
    octo_node_members(node, &backups->members);
    octo_node_limits(node, &backups->limits);
    if (view.applied == view.snapshot)
        backups->time = view.time;
}

const struct octo_storage_calls files_calls = {
    .error = on_error,
    .kind = on_kind,
    .list = on_list,
    .read = on_read,
    .map = on_map,
    .unmap = on_unmap,
    .in_memory = on_in_memory,
    .create = on_create,
    .resize = on_resize,
    .write = on_write,
    .copy = on_copy,
    .sync = on_sync,
    .rename = on_rename,
    .remove = on_remove,
    .make_directory = on_make_directory,
    .lock = on_lock,
    .unlock = on_unlock,
    .disk_open = on_disk_open,
    .disk_submit = on_disk_submit,
    .disk_wait = on_disk_wait,
    .disk_close = on_disk_close,
    .snapshot = on_snapshot,
    .now = on_now,
    .wall = on_wall,
    .random = on_random,
    .stepped = on_stepped,
};
