/* The decisions of a power loss. An unsynced change is lost unless a FILE_KEPT decision says
 * otherwise, so a minimized plan lists only the changes that have to survive. Changes are numbered
 * from the newest, so their keys stay the same when earlier operations are removed. */
#include "sim/files/disk.h"
#include "sim/files/words.h"

#include <inttypes.h>

#define PPM 1000000u

struct judge {
    struct disk *disk;
    uint32_t keep_ppm;
    uint32_t damage_ppm; /* This share of the surviving writes is damaged. */
};

static enum octo_fault fault_of(const struct fs_change *change, enum fs_outcome outcome)
{
    if (outcome == FS_TORN)
        return OCTO_FAULT_DISK_SECTOR_TORN;
    if (outcome == FS_GARBAGE)
        return OCTO_FAULT_DISK_SECTOR_GARBAGE;
    if (outcome == FS_ZEROS || change->op == OCTO_FS_TRUNCATE)
        return OCTO_FAULT_DISK_SIZE_WRONG;
    return change->op == OCTO_FS_WRITE ? OCTO_FAULT_DISK_SECTOR_LOST : OCTO_FAULT_DISK_ENTRY_LOST;
}

static void ask(void *context, struct fs_change *change, uint32_t outcomes)
{
    static const enum fs_outcome damages[] = {FS_TORN, FS_TORN, FS_ZEROS, FS_GARBAGE};
    const struct judge *const judge = context;
    struct octo_world *const world = judge->disk->at->world;
    const struct octo_key key = simfs_key(judge->disk, OCTO_DECIDE_FILE_KEPT,
                                          FS_DETAIL + change->op, simfs_change_path(change));
    enum fs_outcome outcome = FS_LOST;
    uint64_t bits;

    if (world_chance(world, &key, judge->keep_ppm, false, &bits)) {
        const enum fs_outcome damage = damages[bits % 4];
        const bool damaged = bits != 0 && (outcomes >> damage & 1) != 0 &&
                             octo_strikes(octo_mix(bits), judge->damage_ppm);
        const uint64_t how = world_value(world, VALUE_HOW, damaged ? damage - FS_WHOLE : 0);
        outcome = (enum fs_outcome)(FS_WHOLE + how);
        if (outcome == FS_TORN || outcome == FS_GARBAGE)
            change->bits = world_value(world, VALUE_SEED, bits >> 2 & UINT32_MAX);
    }
    const bool off = world->options.tuning.kinds[fault_of(change, outcome)] == OCTO_SIM_KIND_OFF;
    change->outcome = off ? FS_WHOLE : outcome;
}

void simfs_fault(struct disk *disk, enum octo_fault fault, const char *text)
{
    struct octo_world *const world = disk->at->world;

    world->faults[fault]++;
    world->hash = record_chain(world->hash, RECORD_FAULT | fault, disk->at->id);
    text_request(world, disk->at->id, "fault", "%s %s", octo_fault_text(fault), text);
}

static void report(void *context, const struct fs_change *change)
{
    struct disk *const disk = ((const struct judge *)context)->disk;
    struct text_line line = {.size = 0};

    if (text_watched(disk->at->world)) {
        text_add(&line, "%s %s",
                 change->op == OCTO_FS_OPEN ? "create" : simfs_detail_text(FS_DETAIL + change->op),
                 simfs_change_path(change));
        if (change->op == OCTO_FS_WRITE)
            text_add(&line, " offset=%" PRIu64 " length=%" PRIu64, change->offset, change->size);
        if (change->op == OCTO_FS_TRUNCATE)
            text_add(&line, " size=%" PRIu64, change->new_size);
        if (change->op == OCTO_FS_RENAME)
            text_add(&line, " to %s", change->to->path);
    }
    if (change->outcome != FS_WHOLE)
        simfs_fault(disk, fault_of(change, change->outcome), line.text);
    else
        text_request(disk->at->world, disk->at->id, "  kept", "%s", line.text);
}

/* Bugs need different mixtures: one survivor, one loss, or many of both. So each power loss has
 * rates of its own. They are no decisions, because a plan gives the outcomes themselves. */
void simfs_files_lose(struct disk *disk)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_FILE_KEPT,
                                 .actor = (uint8_t)disk->at->id,
                                 .incarnation = disk->at->host->incarnation};
    const uint64_t bits = octo_base_seeded(disk->at->world->options.seed, &key);
    const uint32_t one = PPM / (disk->fs.change_count + 1);
    const uint32_t keep_ppm[] = {one, PPM / 2, PPM - one, PPM - one};
    const uint32_t damage_ppm[] = {0, PPM / 16, PPM / 2, PPM};
    struct judge judge = {disk, keep_ppm[bits % 4], damage_ppm[bits / 4 % 4]};

    simfs_power_loss(&disk->fs, &(struct fs_judge){&judge, ask, report});
}
