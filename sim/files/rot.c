/* Sectors that rot or become unreadable long after they were synced. */
#include "sim/files/volume.h"

#include "sim/faults/schedule.h"

#include <inttypes.h>

#define SECTORS (FS_BLOCK / FS_SECTOR)

/* These are in the order of the words of `how=` in a plan. */
enum rot_how { ROT_FLIP, ROT_GARBAGE, ROT_ZERO, ROT_HOW_COUNT };

/* Returns the size that a named file has both in the cache and on the disk. */
static uint64_t settled_size(const struct fs_inode *inode)
{
    return inode->links[FS_CACHED] == 0
               ? 0
               : octo_min_u64(inode->content.size[FS_CACHED], inode->content.size[FS_DURABLE]);
}

/* Only a clean sector can leave the cache, and show what the disk has made of it. */
static bool is_clean(const struct fs_inode *inode, const struct fs_page *page, uint64_t sector)
{
    const uint64_t at = sector % SECTORS * FS_SECTOR;

    return page != NULL && page->used[FS_CACHED] && page->used[FS_DURABLE] &&
           sector < (settled_size(inode) + FS_SECTOR - 1) / FS_SECTOR &&
           memcmp(page->bytes[FS_CACHED] + at, page->bytes[FS_DURABLE] + at, FS_SECTOR) == 0;
}

static bool may_rot(const struct fs_volume *volume)
{
    if (!volume->rots || schedule_disk_spared(volume->world, volume->host->id))
        return false;
    for (const struct fs_inode *inode = &volume->fs.root; inode != NULL; inode = inode->next) {
        const struct fs_page *page;
        for (uint64_t number = 0; (page = simfs_page_next(&inode->content, &number)) != NULL;
             number++) {
            if (is_clean(inode, page, number * SECTORS))
                return true;
        }
    }
    return false;
}

bool simfs_has_data(const struct octo_world *world, octo_node_id id, fs_volume_of *volume_of)
{
    return (!world->swarm.on[OCTO_FAULT_DISK_ROT] &&
            !world->swarm.on[OCTO_FAULT_DISK_UNREADABLE]) ||
           may_rot(volume_of(world, id));
}

/* Returns one of the clean sectors of a file, each with the same chance, or UINT64_MAX. */
static uint64_t sector_draw(const struct fs_inode *inode, uint64_t bits)
{
    const struct fs_page *page;
    uint64_t found = UINT64_MAX, count = 0;

    for (uint64_t number = 0; (page = simfs_page_next(&inode->content, &number)) != NULL;
         number++) {
        for (uint64_t sector = number * SECTORS; sector < (number + 1) * SECTORS; sector++) {
            if (is_clean(inode, page, sector) && octo_mix(bits + sector) % ++count == 0)
                found = sector;
        }
    }
    return found;
}

/* All files have the same chance, because a small one often matters most. */
static void volume_rot(struct fs_volume *volume, enum octo_fault fault, uint64_t bits)
{
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, fault, volume->host->id);
    uint64_t count = 0;

    for (const struct fs_inode *inode = &volume->fs.root; inode != NULL; inode = inode->next) {
        const uint64_t own = octo_mix(bits + inode->number), sector = sector_draw(inode, own);
        if (sector == UINT64_MAX || own % ++count != 0)
            continue;
        line.key.identity[0] = simfs_tag(inode->path);
        line.key.identity[1] = sector;
    }
    if (fault == OCTO_FAULT_DISK_ROT) {
        plan_line_set(&line, VALUE_HOW, octo_mix(bits) % ROT_HOW_COUNT);
        plan_line_set(&line, VALUE_SEED, bits >> 32);
    }
    if (count > 0)
        volume->world->engine->storage->rot_inject(volume->world, &line);
}

void simfs_rot(struct octo_world *world, enum octo_fault fault, uint64_t bits,
               fs_volume_of *volume_of)
{
    const uint32_t nodes = world->options.node_count;

    for (uint32_t i = 0; i < nodes; i++) {
        struct fs_volume *const volume = volume_of(world, 1 + (bits % nodes + i) % nodes);
        if (may_rot(volume)) {
            volume_rot(volume, fault, octo_mix(bits));
            return;
        }
    }
}

static void bytes_rot(uint8_t *bytes, uint64_t size, const struct octo_plan_line *line)
{
    const uint64_t how =
        plan_line_has(line, VALUE_HOW) ? plan_line_value(line, VALUE_HOW) : ROT_FLIP;
    const uint64_t bits =
        octo_mix(plan_line_has(line, VALUE_SEED) ? plan_line_value(line, VALUE_SEED) : 0);

    if (how == ROT_FLIP)
        bytes[bits / 8 % size] ^= (uint8_t)(1u << bits % 8);
    for (uint64_t i = 0; how != ROT_FLIP && i < size; i++)
        bytes[i] = how == ROT_GARBAGE ? (uint8_t)octo_mix(bits + i) : 0;
}

struct fs_inode *simfs_rot_victim(struct fs_volume *volume, const struct octo_plan_line *line)
{
    const uint64_t sector = line->key.identity[1];
    struct fs_inode *inode = &volume->fs.root;

    while (inode != NULL &&
           (simfs_tag(inode->path) != line->key.identity[0] ||
            !is_clean(inode, simfs_page(&inode->content, sector / SECTORS), sector)))
        inode = inode->next;
    return inode;
}

void simfs_rot_inject(struct fs_volume *volume, const struct octo_plan_line *line)
{
    const uint64_t sector = line->key.identity[1], at = sector % SECTORS * FS_SECTOR;
    struct fs_inode *const inode = simfs_rot_victim(volume, line);
    struct text_line text = {.size = 0};

    if (inode == NULL)
        return;
    struct fs_page *const page = simfs_page(&inode->content, sector / SECTORS);
    plan_injected(volume->world, line);
    plan_note_affected(volume->world, volume->host->id);
    if (line->fault == OCTO_FAULT_DISK_UNREADABLE || volume->fs.rules.copy_on_write) {
        page->unreadable[FS_CACHED] |= (uint8_t)(1u << sector % SECTORS);
        page->unreadable[FS_DURABLE] |= (uint8_t)(1u << sector % SECTORS);
    } else {
        const uint64_t size = octo_min_u64(FS_SECTOR, settled_size(inode) - sector * FS_SECTOR);
        bytes_rot(page->bytes[FS_DURABLE] + at, size, line);
        memcpy(page->bytes[FS_CACHED] + at, page->bytes[FS_DURABLE] + at, size);
    }
    text_add(&text, "sector %s offset=%" PRIu64, inode->path, sector * FS_SECTOR);
    simfs_fault(volume, (enum octo_fault)line->fault, text.text);
}
