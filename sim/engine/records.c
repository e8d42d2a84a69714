/* The record log: records become durable in order, and a crash keeps a prefix of the others. */
#include "sim/engine/disk.h"

#include <inttypes.h>

#define RECORDS_PATH   "records"
#define CAPACITY_LEAST 64u

static struct record *slot_of(const struct record_log *log, uint64_t number)
{
    return &log->records[number & (log->capacity - 1)];
}

uint64_t octo_record_first(struct octo_at *at)
{
    return disk_of(at, __func__)->log.first;
}

uint64_t octo_record_end(struct octo_at *at)
{
    return disk_of(at, __func__)->log.end;
}

const void *octo_record_read(struct octo_at *at, uint64_t number, size_t *size)
{
    const struct record_log *const log = &disk_of(at, __func__)->log;
    const bool exists = number >= log->first && number < log->end;

    *size = exists ? slot_of(log, number)->size : 0;
    return exists ? slot_of(log, number)->bytes : NULL;
}

static void record_free(struct disk *disk, uint64_t number)
{
    const struct record *const record = slot_of(&disk->log, number);

    pool_give(disk->volume.fs.pool, record->bytes, record->size);
}

static bool reserve(struct record_log *log, struct block_pool *pool)
{
    struct record_log larger = *log;

    if (log->end - log->first < log->capacity)
        return true;
    larger.capacity = octo_max_u64(2 * log->capacity, CAPACITY_LEAST);
    larger.records = pool_try(pool, larger.capacity * sizeof *log->records);
    if (larger.records == NULL)
        return false;
    for (uint64_t number = log->first; number < log->end; number++)
        *slot_of(&larger, number) = *slot_of(log, number);
    pool_give(pool, log->records, log->capacity * sizeof *log->records);
    *log = larger;
    return true;
}

static void append(struct disk *disk, const void *bytes, size_t size, const char *what)
{
    struct octo_world *const world = disk->at->world;
    struct record_log *const log = &disk->log;
    uint8_t *const copy =
        reserve(log, disk->volume.fs.pool) ? pool_try(disk->volume.fs.pool, size) : NULL;

    if (copy == NULL)
        octo_at_exhausted(disk->at);
    if (size > 0)
        memcpy(copy, bytes, size);
    *slot_of(log, log->end) = (struct record){copy, size};
    world->hash = record_chain(world->hash, RECORD_EFFECT | log->end, octo_hash(copy, size, 0));
    if (text_watched(world)) {
        struct text_line line = {.event = {.operation = "record", .file = simfs_tag(RECORDS_PATH)}};
        text_add(&line, "record %" PRIu64 " length=%zu", log->end, size);
        text_operation(world, disk->at->id, what, &line);
    }
    log->end++;
}

/* This does not return if the power fails. */
static void append_or_crash(struct disk *disk, const void *bytes, size_t size, const char *what)
{
    struct fs_crash crash;
    const bool crashes = simfs_crashes(&disk->volume, FS_DETAIL_RECORD, RECORDS_PATH, &crash);

    if (!crashes || crash.after)
        append(disk, bytes, size, what);
    if (crashes)
        octo_at_crash(disk->at, OCTO_FAULT_CRASH_AT_IO, crash.down);
}

uint64_t octo_record_append(struct octo_at *at, const void *bytes, size_t size)
{
    struct disk *const disk = disk_of(at, __func__);

    append_or_crash(disk, bytes, size, "  file");
    disk->log.durable = disk->log.end;
    return disk->log.end - 1;
}

uint64_t octo_record_submit(struct octo_at *at, const void *bytes, size_t size, uint64_t token)
{
    struct disk *const disk = disk_of(at, __func__);
    struct record_log *const log = &disk->log;

    append_or_crash(disk, bytes, size, "  submit");
    const octo_time_ns latency = simfs_latency(&disk->volume, OCTO_DISK_WRITE, RECORDS_PATH);
    log->busy_until = octo_max_u64(log->busy_until, at->world->now + latency);
    struct disk_task *const task = simfs_task_add(disk, token, log->busy_until);
    task->record = true;
    task->result = (int64_t)log->end - 1;
    return log->end - 1;
}

void octo_record_drop(struct octo_at *at, uint64_t before)
{
    struct disk *const disk = disk_of(at, __func__);
    struct record_log *const log = &disk->log;

    before = octo_min_u64(before, log->durable);
    if (before <= log->first)
        return;
    text_request(disk->at->world, disk->at->id, "  file", "drop records below %" PRIu64, before);
    while (log->first < before)
        record_free(disk, log->first++);
}

void simfs_records_lose(struct disk *disk)
{
    struct octo_world *const world = disk->at->world;
    struct record_log *const log = &disk->log;

    while (log->end > log->durable) {
        const struct octo_key key =
            simfs_key(&disk->volume, OCTO_DECIDE_FILE_KEPT, FS_DETAIL_RECORD, RECORDS_PATH);
        /* Each prefix is equally likely. */
        const uint32_t ppm = (uint32_t)(1000000 / (log->end - log->durable + 1));
        struct text_line line = {.size = 0};
        uint64_t bits;
        if (world->options.tuning.kinds[OCTO_FAULT_DISK_SECTOR_LOST] == OCTO_SIM_KIND_OFF ||
            world_chance(world, &key, ppm, false, &bits)) {
            text_request(world, disk->at->id, "  kept", "record %" PRIu64, log->end - 1);
            break;
        }
        record_free(disk, --log->end);
        text_add(&line, "record %" PRIu64, log->end);
        simfs_fault(&disk->volume, OCTO_FAULT_DISK_SECTOR_LOST, line.text);
    }
}
