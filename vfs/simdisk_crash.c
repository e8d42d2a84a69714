/* The effects of a kill and of a power loss. */
#include "vfs/simdisk.h"

#define TORN_MAX                                                                    \
    (SIMDISK_SLOT_BYTES / 8) /* highest answer that tears; higher ones give garbage \
                              */

void octo_simdisk_kill(struct octo_simdisk *disk)
{
    simdisk_pending_drop(disk);
    simdisk_counters_restart(disk);
    simdisk_lies_restart(disk);
}

/* ---- Directory ------------------------------------------------------------------------------- */

/* Counts the earlier unsynced changes of the same entry, which makes each question unique. */
static uint64_t change_ordinal(const struct octo_simdisk *disk, uint32_t number)
{
    uint64_t ordinal = 0;
    for (uint32_t i = 0; i < number; i++)
        ordinal += disk->changes[i].name == disk->changes[number].name;
    return ordinal;
}

/* Any subset of the changes may have reached the disk. The kept ones are applied in order, so that
 * a name has one file and a file has one name, whatever the answers. */
static void resolve_directory(struct octo_simdisk *disk, const struct octo_disk_host *host)
{
    for (uint32_t i = 0; i < disk->change_count; i++) {
        const struct simdisk_change *change = &disk->changes[i];
        if (simdisk_ask(host, OCTO_CHANCE_CRASH_ENTRY, simdisk_file_of(change->name),
                        OCTO_DISK_NONE, change_ordinal(disk, i)) != 0) {
            simdisk_fault_occurs(disk, OCTO_CHANCE_CRASH_ENTRY);
            simdisk_directory_apply(disk, change, host);
        } else {
            disk->stats.entries_lost++;
        }
    }
    disk->change_count = 0;
    for (uint32_t i = 0; i < disk->file_high; i++) {
        disk->files[i].changes = 0;
        disk->names[i] = disk->durable_names[i];
        simdisk_file_release(disk, i);
    }
}

/* ---- Sectors --------------------------------------------------------------------------------- */

/* Restores the old content from byte `from` on. */
static void tear(struct octo_simdisk *disk, const struct simdisk_sector *sector, uint32_t from)
{
    uint8_t *new = simdisk_slot(&disk->pool, sector->cache);
    memcpy(new + from, simdisk_content(&disk->pool, sector->durable) + from,
           SIMDISK_SLOT_BYTES - from);
}

/* The repair of a corrupted sector also rewrites the data beside it, unchanged. */
static bool is_rewritten(const struct octo_simdisk *disk, const struct simdisk_sector *sector)
{
    const uint8_t *const old = simdisk_content(&disk->pool, sector->durable);

    return memcmp(old, simdisk_content(&disk->pool, sector->cache), SIMDISK_SLOT_BYTES) == 0 &&
           memcmp(old, simdisk_content(&disk->pool, SIMDISK_SLOT_NONE), SIMDISK_SLOT_BYTES) != 0;
}

/* Decides the outcome of a dirty sector, and returns true if the durable content changed. Lost or
 * misdirected content lands elsewhere or nowhere, as a whole. In the correct image it counts as
 * lost, which a correct disk also allows. Keeping it would hold a node responsible for data that
 * was never reported durable and that it can never read. If the file `was_corrupted`, garbage over
 * rewritten data is a corruption too, so that the file does not count as repaired. */
static bool resolve_sector(struct octo_simdisk *disk, uint32_t index, uint32_t number,
                           struct simdisk_sector *sector, bool was_corrupted,
                           const struct octo_disk_host *host)
{
    const struct simdisk_lie *lie = simdisk_lie_find(disk, index, number, sector);
    const bool astray = lie != NULL && lie->astray != 0;
    const uint64_t answer =
        simdisk_ask(host, OCTO_CHANCE_CRASH_SECTOR, simdisk_file_of(disk->durable_names[index]),
                    OCTO_DISK_NONE, number);
    uint8_t *content = simdisk_content_edit(&disk->pool, &sector->cache);
    if (astray && answer == 1)
        simdisk_lie_land(disk, index, number, sector);
    if (astray || answer == 0) {
        disk->stats.sectors_lost++;
        simdisk_cache_revert(disk, index, number, sector);
        return false;
    }
    simdisk_fault_occurs(disk, OCTO_CHANCE_CRASH_SECTOR);
    if (answer > TORN_MAX && was_corrupted && lie == NULL && is_rewritten(disk, sector)) {
        disk->stats.sectors_garbage++;
        simdisk_cache_revert(disk, index, number, sector);
        (void)octo_simdisk_damage(disk, simdisk_file_of(disk->durable_names[index]),
                                  (uint64_t)number * SIMDISK_SLOT_BYTES, 1, OCTO_DAMAGE_GARBAGE,
                                  answer);
        return false;
    }
    if (answer > TORN_MAX)
        simdisk_garbage(content, answer);
    simdisk_cut(content, number, disk->files[index].size);
    if (answer == 1) {
        disk->stats.sectors_kept++;
    } else if (answer <= TORN_MAX) {
        const uint32_t bytes = (uint32_t)(answer - 1) * 8;
        disk->stats.sectors_torn++;
        (void)simdisk_lie_torn(disk, index, number, sector, bytes);
        tear(disk, sector, bytes);
    } else {
        disk->stats.sectors_garbage++;
        /* Garbage repairs no corrupted sector, so the correct image counts the write as lost. */
        if (simdisk_lie_torn(disk, index, number, sector, SIMDISK_SLOT_BYTES))
            tear(disk, sector, 0);
    }
    simdisk_cache_settle(disk, index, number, sector);
    return true;
}

/* Decides the outcome of a file's size, and returns the limit for its durable content. */
static uint64_t resolve_size(struct octo_simdisk *disk, uint32_t index, bool *grown,
                             const struct octo_disk_host *host)
{
    const struct simdisk_file *file = &disk->files[index];
    *grown = false;
    if (file->size == file->durable_size)
        return file->size;
    const uint64_t answer =
        simdisk_ask(host, OCTO_CHANCE_CRASH_SIZE, simdisk_file_of(disk->durable_names[index]),
                    OCTO_DISK_NONE, 0);
    if (answer == 0)
        return file->size;
    simdisk_fault_occurs(disk, OCTO_CHANCE_CRASH_SIZE);
    disk->stats.sizes_wrong++;
    *grown = answer == 1;
    return *grown ? file->size : file->durable_size;
}

static void resolve_file(struct octo_simdisk *disk, uint32_t index,
                         const struct octo_disk_host *host)
{
    struct simdisk_file *file = &disk->files[index];
    struct simdisk_report report = {0};
    bool grown, was_corrupted = false;
    for (uint32_t i = 0; i < disk->lie_count; i++)
        was_corrupted |= simdisk_lie_at(disk, i)->file == index && simdisk_lie_at(disk, i)->told;
    file->size = resolve_size(disk, index, &grown, host);
    while (file->lost.first != SIMDISK_SECTOR_NONE) {
        const uint32_t number = file->lost.first;
        disk->stats.sectors_lost++;
        simdisk_cache_revert(disk, index, number, simdisk_tree_find(&disk->pool, file, number));
    }
    while (file->dirty.first != SIMDISK_SECTOR_NONE) {
        const uint32_t number = file->dirty.first;
        struct simdisk_sector *sector = simdisk_tree_find(&disk->pool, file, number);
        if ((uint64_t)number * SIMDISK_SLOT_BYTES >= file->size) {
            disk->stats.sectors_lost++;
            simdisk_cache_revert(disk, index, number, sector);
        } else if (resolve_sector(disk, index, number, sector, was_corrupted, host)) {
            simdisk_report_add(&report, disk, index, number, host);
        }
    }
    octo_assert(file->overlaid == 0);
    if (grown)
        file->durable_size = file->size;
    file->size = file->durable_size;
    file->allocated = file->allocated_durable;
    file->allocated_done = file->allocated_durable;
    simdisk_report_flush(&report, disk, index, host);
}

void octo_simdisk_power_loss(struct octo_simdisk *disk, const struct octo_disk_host *host)
{
    octo_simdisk_kill(disk);
    resolve_directory(disk, host);
    for (uint32_t i = 0; i < disk->file_high; i++) {
        if (disk->durable_names[i] != 0)
            resolve_file(disk, i, host);
    }
    simdisk_lies_show(disk);
    simdisk_misread_forget(disk, SIMDISK_FILE_NONE);
}
