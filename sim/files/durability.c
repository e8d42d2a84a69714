/* What a sync makes durable, and what a power loss leaves. docs/engine-disks.md states the rules of
 * each profile. */
#include "sim/files/fs.h"

#define SECTOR OCTO_FS_SECTOR_BYTES

static const struct rules {
    bool harms_neighbours; /* Garbage covers whole sectors, even beyond the written bytes. */
    bool atomic_sectors;   /* A sector has a content that it once had in the cache. */
    /* Names and sizes go through a journal. They persist in order, and after the data that they
     * expose. A sync of a file also covers its name. */
    bool journal;
    bool in_order; /* All changes persist in order. */
} profiles[OCTO_FS_PROFILE_COUNT] = {
    [OCTO_FS_POSIX] = {.harms_neighbours = true},
    [OCTO_FS_SQLITE] = {.harms_neighbours = false},
    [OCTO_FS_EXT4] = {.atomic_sectors = true, .journal = true},
    [OCTO_FS_PREFIX] = {.atomic_sectors = true, .journal = true, .in_order = true},
};

static bool changes_name(const struct fs_change *change)
{
    return change->from != NULL || change->to != NULL;
}

static uint64_t end_of(const struct fs_change *write)
{
    return write->offset + write->size;
}

static uint64_t sectors_of(const struct fs_change *write)
{
    return (end_of(write) - 1) / SECTOR - write->offset / SECTOR + 1;
}

/* ---- The list of changes --------------------------------------------------------------------- */

void simfs_resize(struct fs_content *content, uint64_t size)
{
    if (size > content->size)
        memset(content->bytes + content->size, 0, size - content->size);
    content->size = size;
}

static void grow(struct fs_content *content, uint64_t size)
{
    simfs_resize(content, octo_max_u64(content->size, size));
}

/* Writes the bytes of a write that lie in [from, to) of the file. */
static void write_part(struct fs_content *content, const struct fs_change *write, uint64_t from,
                       uint64_t to)
{
    from = octo_max_u64(from, write->offset);
    to = octo_min_u64(to, end_of(write));
    if (from >= to)
        return;
    grow(content, to);
    memcpy(content->bytes + from, (const uint8_t *)(write + 1) + (from - write->offset), to - from);
}

static void persist(const struct fs_change *change)
{
    if (change->op == OCTO_FS_WRITE)
        write_part(&change->inode->durable, change, 0, UINT64_MAX);
    if (change->op == OCTO_FS_TRUNCATE)
        simfs_resize(&change->inode->durable, change->new_size);
    if (change->from != NULL)
        change->from->durable = NULL;
    if (change->to != NULL)
        change->to->durable = change->inode;
}

static void change_remove(struct fs *fs, struct fs_change *change)
{
    *(change->older != NULL ? &change->older->newer : &fs->oldest) = change->newer;
    *(change->newer != NULL ? &change->newer->older : &fs->newest) = change->older;
    fs->change_count--;
    fs->dirty_bytes -= change->size;
    if (change->from != NULL)
        change->from->changes--;
    if (change->to != NULL)
        change->to->changes--;
    fs->garbage |= changes_name(change);
    simfs_pool_put(fs->pool, change, sizeof *change + change->size);
}

void simfs_append(struct fs *fs, struct fs_change *change)
{
    /* No change depends on a later one, so every profile allows the oldest to persist. */
    while (fs->change_count >= FS_CHANGES_MAX || fs->dirty_bytes >= FS_DIRTY_BYTES_MAX) {
        persist(fs->oldest);
        change_remove(fs, fs->oldest);
    }
    change->sequence = fs->sequence++;
    change->older = fs->newest;
    *(fs->newest != NULL ? &fs->newest->newer : &fs->oldest) = change;
    fs->newest = change;
    fs->change_count++;
    fs->dirty_bytes += change->size;
    if (change->from != NULL)
        change->from->changes++;
    if (change->to != NULL)
        change->to->changes++;
}

/* ---- Dependencies ---------------------------------------------------------------------------- */

/* A pass visits the changes from the newest to the oldest. Each one that persists leaves marks for
 * the earlier changes that it depends on. */
struct pass {
    const struct rules *rules;
    uint64_t number;
    bool names, truncations, everything; /* All earlier changes of this kind are required. */
};

static struct pass pass_begin(struct fs *fs)
{
    return (struct pass){.rules = &profiles[fs->profile], .number = ++fs->pass};
}

static bool entry_required(const struct pass *pass, const struct fs_entry *entry)
{
    return entry != NULL &&
           (entry->needed_pass == pass->number || entry->directory->flush_pass == pass->number);
}

static bool required(const struct pass *pass, const struct fs_change *change)
{
    const struct fs_inode *const inode = change->inode;

    if (pass->everything)
        return true;
    if (changes_name(change))
        return pass->names || entry_required(pass, change->from) ||
               entry_required(pass, change->to);
    if (inode->flush_pass == pass->number || (pass->truncations && change->op == OCTO_FS_TRUNCATE))
        return true;
    return inode->needed_pass == pass->number && change->old_size != change->new_size &&
           octo_min_u64(change->old_size, change->new_size) < inode->needed_size;
}

static void name_persists(struct pass *pass, const struct fs_change *change)
{
    /* The changes of one name persist in order, so that a rename stays atomic. */
    if (change->from != NULL)
        change->from->needed_pass = pass->number;
    if (change->to != NULL)
        change->to->needed_pass = pass->number;
    /* A directory is empty when it disappears, and never ends up inside itself. */
    if (change->op == OCTO_FS_RMDIR)
        change->inode->flush_pass = pass->number;
    pass->names |= change->op == OCTO_FS_RENAME && change->inode->directory;
    /* This is ext4's auto_da_alloc. */
    if (change->replaces && pass->rules->journal)
        change->inode->flush_pass = pass->number;
}

static void persists(struct pass *pass, const struct fs_change *change)
{
    struct fs_inode *const inode = change->inode;

    pass->everything |= pass->rules->in_order;
    if (changes_name(change))
        name_persists(pass, change);
    if (!pass->rules->journal)
        return;
    if (changes_name(change) || change->old_size != change->new_size)
        pass->names = pass->truncations = true;
    if (changes_name(change))
        return;
    const uint64_t before = inode->needed_pass == pass->number ? inode->needed_size : 0;
    inode->needed_pass = pass->number;
    inode->needed_size =
        change->op == OCTO_FS_TRUNCATE ? change->new_size : octo_max_u64(before, end_of(change));
}

/* ---- Syncs ----------------------------------------------------------------------------------- */

void simfs_sync(struct fs *fs, struct fs_inode *inode, uint64_t horizon)
{
    struct pass pass = pass_begin(fs);

    inode->flush_pass = pass.number;
    for (struct fs_change *change = fs->newest; change != NULL; change = change->older) {
        const bool covered =
            required(&pass, change) || (pass.rules->journal && change->inode == inode);
        change->outcome = covered && change->sequence < horizon ? FS_WHOLE : FS_LOST;
        if (change->outcome == FS_LOST)
            continue;
        persists(&pass, change);
        /* An earlier change of the content must not stay behind, and land on top of this one. */
        if (!changes_name(change))
            change->inode->flush_pass = pass.number;
    }
    for (struct fs_change *change = fs->oldest, *next; change != NULL; change = next) {
        next = change->newer;
        if (change->outcome == FS_LOST)
            continue;
        persist(change);
        change_remove(fs, change);
    }
}

void simfs_forget_writes(struct fs *fs, struct fs_inode *inode, bool evict)
{
    for (struct fs_change *change = fs->oldest, *next; change != NULL; change = next) {
        next = change->newer;
        if (change->inode != inode || change->op != OCTO_FS_WRITE)
            continue;
        const uint64_t end = evict ? octo_min_u64(end_of(change), inode->cached.size) : 0;
        for (uint64_t at = change->offset; at < end; at++)
            inode->cached.bytes[at] = at < inode->durable.size ? inode->durable.bytes[at] : 0;
        change_remove(fs, change);
    }
}

/* ---- Power losses ---------------------------------------------------------------------------- */

static uint32_t outcomes_of(const struct rules *rules, const struct fs_change *change)
{
    uint32_t outcomes = 1u << FS_LOST | 1u << FS_WHOLE;

    if (change->op != OCTO_FS_WRITE)
        return outcomes;
    if (rules->atomic_sectors ? sectors_of(change) > 1 : change->size > 1)
        outcomes |= 1u << FS_TORN;
    if (rules->atomic_sectors)
        return outcomes;
    return outcomes | 1u << FS_GARBAGE | (change->new_size > change->old_size ? 1u << FS_ZEROS : 0);
}

/* Returns a number below `bound`. Each `part` is independent of the others. */
static uint64_t draw(const struct fs_change *change, uint64_t part, uint64_t bound)
{
    return octo_mix(octo_mix(change->bits) + part + 1) % bound;
}

enum { PART_SHAPE, PART_CUT, PART_LENGTH, PART_SIZE, PART_SECTORS };

/* Whether sector `i` of a torn write survives. At least one does, and at least one does not. */
static bool sector_survives(const struct fs_change *write, uint64_t i, bool prefix)
{
    const uint64_t cut = 1 + draw(write, PART_CUT, sectors_of(write) - 1);

    if (prefix)
        return i < cut;
    if (i == cut || i == cut - 1)
        return (i == cut) == (draw(write, PART_LENGTH, 2) == 0);
    return draw(write, PART_SECTORS + i, 2) == 0;
}

/* The cached content is replayed meanwhile, so that a sector that reaches the disk carries all
 * earlier writes to it. */
static void land_sectors(const struct rules *rules, const struct fs_change *write)
{
    struct fs_content *const durable = &write->inode->durable;
    const bool prefix = rules->in_order || write->new_size > write->old_size;

    for (uint64_t i = 0; i < sectors_of(write); i++) {
        if (write->outcome == FS_TORN && !sector_survives(write, i, prefix))
            continue;
        const uint64_t from = (write->offset / SECTOR + i) * SECTOR;
        grow(durable, octo_min_u64(from + SECTOR, end_of(write)));
        const uint64_t to = octo_min_u64(from + SECTOR, durable->size);
        memcpy(durable->bytes + from, write->inode->cached.bytes + from, to - from);
    }
}

static void land_torn(const struct fs_change *write)
{
    struct fs_content *const durable = &write->inode->durable;
    const uint64_t shape = draw(write, PART_SHAPE, sectors_of(write) > 1 ? 4 : 2);
    const uint64_t cut = write->offset + 1 + draw(write, PART_CUT, write->size - 1);

    if (draw(write, PART_SIZE, 2) == 0)
        grow(durable, end_of(write));
    if (shape < 2) {
        write_part(durable, write, shape == 0 ? 0 : cut, shape == 0 ? cut : UINT64_MAX);
        return;
    }
    for (uint64_t i = 0; i < sectors_of(write); i++) {
        const uint64_t from = (write->offset / SECTOR + i) * SECTOR;
        if (sector_survives(write, i, false))
            write_part(durable, write, from, from + SECTOR);
    }
}

static void land_garbage(const struct rules *rules, const struct fs_change *write)
{
    struct fs_content *const durable = &write->inode->durable;
    const uint64_t first = draw(write, PART_CUT, sectors_of(write));
    uint64_t from = (write->offset / SECTOR + first) * SECTOR;
    uint64_t to = from + (1 + draw(write, PART_LENGTH, sectors_of(write) - first)) * SECTOR;

    persist(write);
    from = rules->harms_neighbours ? from : octo_max_u64(from, write->offset);
    to = octo_min_u64(to, rules->harms_neighbours ? durable->size : end_of(write));
    for (uint64_t at = from; at < to; at++)
        durable->bytes[at] = (uint8_t)draw(write, PART_SECTORS + at, 256);
}

static void land(const struct rules *rules, const struct fs_change *change)
{
    struct fs_inode *const inode = change->inode;

    if (rules->atomic_sectors && change->op == OCTO_FS_WRITE)
        write_part(&inode->cached, change, 0, UINT64_MAX);
    if (change->outcome == FS_LOST)
        return;
    if (rules->atomic_sectors && change->op == OCTO_FS_TRUNCATE)
        simfs_resize(&inode->cached, change->new_size);
    if (rules->atomic_sectors && change->op == OCTO_FS_WRITE)
        land_sectors(rules, change);
    else if (change->outcome == FS_TORN)
        land_torn(change);
    else if (change->outcome == FS_ZEROS)
        grow(&inode->durable, end_of(change));
    else if (change->outcome == FS_GARBAGE)
        land_garbage(rules, change);
    else
        persist(change);
}

static void cache_reset(struct fs *fs)
{
    for (struct fs_inode *inode = fs->inodes; inode != NULL; inode = inode->next) {
        inode->cached.size = inode->durable.size;
        if (inode->modified && inode->durable.size > 0)
            memcpy(inode->cached.bytes, inode->durable.bytes, inode->durable.size);
    }
}

void simfs_power_loss(struct fs *fs, const struct fs_judge *judge)
{
    struct pass pass = pass_begin(fs);

    for (struct fs_change *change = fs->newest; change != NULL; change = change->older) {
        const uint32_t outcomes = outcomes_of(pass.rules, change);
        judge->ask(judge->context, change, outcomes);
        if (required(&pass, change) || (outcomes >> change->outcome & 1) == 0)
            change->outcome = FS_WHOLE;
        if (change->outcome != FS_LOST)
            persists(&pass, change);
    }
    if (pass.rules->atomic_sectors)
        cache_reset(fs);
    while (fs->oldest != NULL) {
        land(pass.rules, fs->oldest);
        judge->report(judge->context, fs->oldest);
        change_remove(fs, fs->oldest);
    }
    cache_reset(fs);
    for (struct fs_inode *inode = fs->inodes; inode != NULL; inode = inode->next)
        inode->modified = false;
    for (struct fs_entry *entry = fs->entries; entry != NULL; entry = entry->next)
        entry->cached = entry->durable;
    simfs_kill(fs);
    simfs_collect(fs);
}
