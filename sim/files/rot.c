/* Sectors that rot or become unreadable, and files that lose their end, long after they were
 * synced. */
#include "sim/files/volume.h"

#include "sim/scenario/trigger.h"

#include <inttypes.h>

#define SECTORS     (FS_BLOCK / FS_SECTOR)
#define USUAL_KINDS (1u << ROT_FLIP | 1u << ROT_GARBAGE | 1u << ROT_ZERO)
#define SEPARATORS  ", \t\n"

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

static bool is_matched(const struct fs_inode *inode, const char *patterns)
{
    char text[OCTO_FS_PATH_BYTES], pattern[OCTO_FS_PATH_BYTES];
    const char *const path =
        inode->entry != NULL ? simfs_path_text(inode->entry->directory, inode->entry->name, text)
                             : inode->path;

    for (size_t size; *(patterns += strspn(patterns, SEPARATORS)) != '\0'; patterns += size) {
        size = strcspn(patterns, SEPARATORS);
        (void)snprintf(pattern, sizeof pattern, "%.*s", (int)size, patterns);
        if (trigger_path_matches(pattern, path))
            return true;
    }
    return false;
}

/* Returns the kinds that can hit a file now. Only one without unsynced changes is truncated. */
static uint32_t kinds_for(const struct fs_inode *inode, struct rot_aim aim, enum octo_fault fault)
{
    const uint32_t kinds = aim.kinds != 0 && fault == OCTO_FAULT_DISK_ROT ? aim.kinds : USUAL_KINDS;

    if (inode->kind != FS_FILE || (aim.files != NULL && !is_matched(inode, aim.files)))
        return 0;
    return inode->inside.count == 0 ? kinds : kinds & ~(1u << ROT_TRUNCATE);
}

static bool may_rot(const struct fs_volume *volume, enum octo_fault fault)
{
    if (!volume->rots || schedule_disk_spared(volume->world, volume->host->id))
        return false;
    for (const struct fs_inode *inode = &volume->fs.root; inode != NULL; inode = inode->next) {
        const struct fs_page *page;
        if (kinds_for(inode, volume->rot_aim, fault) == 0)
            continue;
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
           may_rot(volume_of(world, id), world->swarm.on[OCTO_FAULT_DISK_ROT]
                                             ? OCTO_FAULT_DISK_ROT
                                             : OCTO_FAULT_DISK_UNREADABLE);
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

/* A quarter of all truncations empty the file, and another quarter cut its last sector. */
static void line_complete(struct octo_plan_line *line, const struct fs_inode *inode,
                          uint64_t sector, uint32_t kinds, uint64_t bits)
{
    line->key.identity[0] = simfs_tag(inode->path);
    line->key.identity[1] = sector;
    if (line->fault != OCTO_FAULT_DISK_ROT)
        return;
    for (uint64_t skipped = octo_mix(bits) % (uint32_t)__builtin_popcount(kinds); skipped > 0;
         skipped--)
        kinds &= kinds - 1;
    const enum rot_how how = (enum rot_how)__builtin_ctz(kinds);
    const bool empties = how == ROT_TRUNCATE && bits % 4 == 0;
    if (empties || (how == ROT_TRUNCATE && bits % 4 == 1))
        line->key.identity[1] = empties ? 0 : (settled_size(inode) - 1) / FS_SECTOR;
    plan_line_set(line, VALUE_HOW, how);
    plan_line_set(line, VALUE_SEED, empties ? 0 : bits >> 32);
}

bool simfs_rot_draw(const struct fs_inode *inode, struct rot_aim aim, uint64_t bits,
                    struct octo_plan_line *line)
{
    const uint32_t kinds = kinds_for(inode, aim, (enum octo_fault)line->fault);
    const uint64_t sector = kinds != 0 ? sector_draw(inode, bits) : UINT64_MAX;

    if (sector != UINT64_MAX)
        line_complete(line, inode, sector, kinds, octo_mix(bits));
    return sector != UINT64_MAX;
}

/* All files have the same chance, because a small one often matters most. */
static void volume_rot(struct fs_volume *volume, enum octo_fault fault, uint64_t bits)
{
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, fault, volume->host->id);
    uint64_t count = 0;

    for (const struct fs_inode *inode = &volume->fs.root; inode != NULL; inode = inode->next) {
        const uint32_t kinds = kinds_for(inode, volume->rot_aim, fault);
        const uint64_t own = octo_mix(bits + inode->number);
        const uint64_t sector = kinds != 0 ? sector_draw(inode, own) : UINT64_MAX;
        if (sector != UINT64_MAX && own % ++count == 0)
            line_complete(&line, inode, sector, kinds, bits);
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
        if (may_rot(volume, fault)) {
            volume_rot(volume, fault, octo_mix(bits));
            return;
        }
    }
}

static enum rot_how how_of(const struct octo_plan_line *line)
{
    return plan_line_has(line, VALUE_HOW) ? (enum rot_how)plan_line_value(line, VALUE_HOW)
                                          : ROT_FLIP;
}

static uint64_t seed_of(const struct octo_plan_line *line)
{
    return plan_line_has(line, VALUE_SEED) ? plan_line_value(line, VALUE_SEED) : 0;
}

static void bytes_rot(uint8_t *bytes, uint64_t size, const struct octo_plan_line *line)
{
    const enum rot_how how = how_of(line);
    const uint64_t bits = octo_mix(seed_of(line));

    if (how == ROT_FLIP)
        bytes[bits / 8 % size] ^= (uint8_t)(1u << bits % 8);
    for (uint64_t i = 0; how != ROT_FLIP && i < size; i++)
        bytes[i] = how == ROT_GARBAGE ? (uint8_t)octo_mix(bits + i) : 0;
}

static bool is_victim(const struct fs_inode *inode, const struct octo_plan_line *line)
{
    const uint64_t sector = line->key.identity[1];

    if (simfs_tag(inode->path) != line->key.identity[0])
        return false;
    if (how_of(line) == ROT_TRUNCATE)
        return inode->inside.count == 0 &&
               sector < (settled_size(inode) + FS_SECTOR - 1) / FS_SECTOR;
    return is_clean(inode, simfs_page(&inode->content, sector / SECTORS), sector);
}

struct fs_inode *simfs_rot_victim(struct fs_volume *volume, const struct octo_plan_line *line)
{
    struct fs_inode *inode = &volume->fs.root;

    while (inode != NULL && !is_victim(inode, line))
        inode = inode->next;
    return inode;
}

void simfs_rot_apply(struct fs_volume *volume, struct fs_inode *inode,
                     const struct octo_plan_line *line)
{
    const uint64_t sector = line->key.identity[1], at = sector % SECTORS * FS_SECTOR;
    const uint64_t before = settled_size(inode);
    const uint64_t size = octo_min_u64(FS_SECTOR, before - sector * FS_SECTOR);
    struct fs_page *const page = simfs_page(&inode->content, sector / SECTORS);
    struct text_line text = {.size = 0};

    octo_assert(is_victim(inode, line));
    if (how_of(line) == ROT_TRUNCATE) {
        const uint64_t after = sector * FS_SECTOR + seed_of(line) % size;
        simfs_resize(&inode->content, FS_CACHED, after);
        simfs_resize(&inode->content, FS_DURABLE, after);
        simfs_content_settle(volume->fs.pool, &inode->content);
        text_add(&text, "truncated %s size=%" PRIu64 " was=%" PRIu64, inode->path, after, before);
    } else if (line->fault == OCTO_FAULT_DISK_UNREADABLE || volume->fs.rules.copy_on_write) {
        page->unreadable[FS_CACHED] |= (uint8_t)(1u << sector % SECTORS);
        page->unreadable[FS_DURABLE] |= (uint8_t)(1u << sector % SECTORS);
    } else {
        bytes_rot(page->bytes[FS_DURABLE] + at, size, line);
        memcpy(page->bytes[FS_CACHED] + at, page->bytes[FS_DURABLE] + at, size);
    }
    if (text.size == 0)
        text_add(&text, "sector %s offset=%" PRIu64, inode->path, sector * FS_SECTOR);
    if (volume->harmed != NULL)
        volume->harmed(volume, (enum octo_fault)line->fault, inode->path);
    simfs_fault(volume, (enum octo_fault)line->fault, text.text);
}

void simfs_rot_inject(struct fs_volume *volume, const struct octo_plan_line *line)
{
    struct fs_inode *const inode = simfs_rot_victim(volume, line);

    if (inode == NULL)
        return;
    plan_injected(volume->world, line);
    plan_note_affected(volume->world, volume->host->id);
    simfs_rot_apply(volume, inode, line);
}
