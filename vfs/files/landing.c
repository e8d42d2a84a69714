/* What a power loss leaves of the unsynced changes. */
#include "vfs/files/files.h"

static uint64_t end_of(const struct fs_change *write)
{
    return write->offset + write->size;
}

/* Returns how many aligned units of this size a write touches. */
static uint64_t units_of(const struct fs_change *write, uint64_t unit)
{
    return (end_of(write) - 1) / unit - write->offset / unit + 1;
}

static bool grows(const struct fs_change *write)
{
    return write->new_size > write->old_size;
}

/* An append may end at so many boundaries of blocks before its own end. */
static uint64_t boundaries_of(const struct fs_change *write)
{
    return (end_of(write) - 1) / FS_BLOCK - octo_max_u64(write->offset, write->old_size) / FS_BLOCK;
}

/* A write beyond the last block first fills that with zeros, which the size may follow alone. */
static bool pads(const struct fs_rules *rules, const struct fs_change *write)
{
    return !rules->copy_on_write && write->old_size % FS_BLOCK != 0 &&
           write->old_size / FS_BLOCK < write->offset / FS_BLOCK;
}

static uint32_t outcomes_of(const struct fs_rules *rules, const struct fs_change *change)
{
    uint32_t outcomes = (change->sized ? 0 : 1u << FS_LOST) | 1u << FS_WHOLE;

    /* A truncation clears the rest of its last block, which may reach the disk before the size. */
    if (simfs_may_be_alone(rules, change) ||
        (change->op == OCTO_FS_TRUNCATE && rules->blocks && !rules->copy_on_write &&
         change->new_size < change->old_size && change->new_size % FS_BLOCK != 0))
        return outcomes | 1u << FS_TORN;
    if (change->op != OCTO_FS_WRITE)
        return outcomes;
    if (rules->zeros && grows(change))
        outcomes |= 1u << FS_ZEROS;
    if (rules->atomic_bytes == 0)
        return outcomes | 1u << FS_GARBAGE | (change->size > 1 ? 1u << FS_TORN : 0);
    const bool divisible = units_of(change, rules->atomic_bytes) > 1;
    const bool tears =
        rules->blocks && grows(change)
            ? boundaries_of(change) > 0 || change->offset < change->old_size || pads(rules, change)
            : divisible;
    return outcomes | (tears && !change->sized ? 1u << FS_TORN : 0);
}

static bool is_lone(const struct fs_rules *rules, const struct fs_change *write)
{
    return rules->size_needs_a_write && write->inode->inside.count == 1;
}

static bool is_committed(const struct fs *fs, uint64_t made)
{
    return fs->rules.commit_seconds != 0 &&
           fs->now - made >= fs->rules.commit_seconds * OCTO_SECOND;
}

bool simfs_is_withdrawn(const struct fs *fs, const struct fs_change *change,
                        enum fs_outcome outcome)
{
    const struct fs_inode *const inode = change->inode;

    if (simfs_changes_name(change))
        return outcome == FS_LOST && is_committed(fs, change->made);
    if (change->flushed && is_committed(fs, change->flushed_at))
        return outcome != FS_WHOLE;
    /* Linux: ext4_rename starts to write the appends of a file that replaces another. */
    if (fs->rules.sized_replacement && change->appends && change->sequence < inode->replaced &&
        is_committed(fs, inode->replaced_at))
        return outcome != FS_WHOLE;
    return outcome == FS_ZEROS && is_lone(&fs->rules, change) && units_of(change, FS_BLOCK) == 1;
}

/* ---- Damage ---------------------------------------------------------------------------------- */

/* Returns a number below `bound`. Each `part` is independent of the others. */
static uint64_t draw(const struct fs_change *change, uint64_t part, uint64_t bound)
{
    return octo_mix(octo_mix(change->bits) + part + 1) % bound;
}

enum { PART_SHAPE, PART_CUT, PART_LENGTH, PART_SIZE, PART_SECTORS };

/* Whether unit `i` of a torn write survives. At least one does, and at least one does not. */
static bool unit_survives(const struct fs_change *write, uint64_t unit, uint64_t i, bool prefix)
{
    const uint64_t cut = 1 + draw(write, PART_CUT, units_of(write, unit) - 1);

    if (prefix)
        return i < cut;
    if (i == cut || i == cut - 1)
        return (i == cut) == (draw(write, PART_LENGTH, 2) == 0);
    return draw(write, PART_SECTORS + i, 2) == 0;
}

/* Writes the bytes of a write that lie in [from, to) of the file. */
static void write_part(const struct fs_change *write, uint64_t from, uint64_t to)
{
    from = octo_max_u64(from, write->offset);
    to = octo_min_u64(to, end_of(write));
    if (from < to)
        simfs_put(&write->inode->content, FS_DURABLE, from, write->data + (from - write->offset),
                  to - from);
}

/* Returns the unit in which a write is torn: the one that its bits ask for, or else `least`. */
static uint64_t tear_unit(const struct fs_change *write, uint64_t least)
{
    if ((write->bits & FS_TEAR_BLOCKS) != 0 && units_of(write, FS_BLOCK) > 1)
        return FS_BLOCK;
    return (write->bits & FS_TEAR_SECTORS) != 0 && units_of(write, FS_SECTOR) > 1
               ? octo_max_u64(least, FS_SECTOR)
               : least;
}

static void land_torn(const struct fs_change *write)
{
    const uint64_t shape = draw(write, PART_SHAPE, units_of(write, FS_SECTOR) > 1 ? 4 : 2);
    const uint64_t unit = tear_unit(write, shape < 2 ? 1 : FS_SECTOR), first = write->offset / unit;
    const uint64_t cut = (first + 1 + draw(write, PART_CUT, units_of(write, unit) - 1)) * unit;

    if (draw(write, PART_SIZE, 2) == 0)
        simfs_grow(&write->inode->content, FS_DURABLE, end_of(write));
    if (shape < 2) {
        write_part(write, shape == 0 ? 0 : cut, shape == 0 ? cut : UINT64_MAX);
        return;
    }
    for (uint64_t i = 0; i < units_of(write, unit); i++) {
        if (unit_survives(write, unit, i, false))
            write_part(write, (first + i) * unit, (first + i + 1) * unit);
    }
}

static void land_garbage(const struct fs_rules *rules, const struct fs_change *write)
{
    struct fs_content *const content = &write->inode->content;
    const uint64_t sectors = units_of(write, FS_SECTOR);
    const uint64_t first = draw(write, PART_CUT, sectors);
    uint64_t from = (write->offset / FS_SECTOR + first) * FS_SECTOR;
    uint64_t to = from + (1 + draw(write, PART_LENGTH, sectors - first)) * FS_SECTOR;
    uint8_t bytes[FS_SECTOR];

    write_part(write, 0, UINT64_MAX);
    from = rules->harms_neighbours ? from : octo_max_u64(from, write->offset);
    to = octo_min_u64(to, rules->harms_neighbours ? content->size[FS_DURABLE] : end_of(write));
    for (uint64_t size; from < to; from += size) {
        size = octo_min_u64(to - from, sizeof bytes);
        for (uint64_t i = 0; i < size; i++)
            bytes[i] = (uint8_t)draw(write, PART_SECTORS + from + i, 256);
        simfs_put(content, FS_DURABLE, from, bytes, size);
    }
}

/* ---- Atomic sectors and blocks --------------------------------------------------------------- */

/* Returns up to where a damaged append reaches: a boundary of blocks, or its end. If it has also
 * overwritten something, then that alone may survive. */
static uint64_t append_reach(const struct fs_rules *rules, const struct fs_change *write)
{
    const uint64_t boundaries = boundaries_of(write);
    const uint64_t others = write->outcome == FS_ZEROS        ? 1
                            : write->offset < write->old_size ? 2
                                                              : 0;
    const bool padded = write->outcome == FS_TORN && pads(rules, write);
    const uint64_t choice = draw(write, PART_SIZE, boundaries + others + padded);

    if (padded && choice == boundaries)
        return (write->old_size / FS_BLOCK + 1) * FS_BLOCK;
    if (write->sized || choice == boundaries || (write->outcome == FS_ZEROS && write->bits == 0))
        return end_of(write);
    return choice > boundaries ? write->old_size
                               : ((end_of(write) - 1) / FS_BLOCK - choice) * FS_BLOCK;
}

/* Whether the unit at `from` of a damaged append that ends at `reach` has reached the disk. */
static bool append_lands(const struct fs_rules *rules, const struct fs_change *write, uint64_t from,
                         uint64_t reach)
{
    const uint64_t shape = write->bits == 0 ? 0 : draw(write, PART_SHAPE, 4);
    const uint64_t part = PART_SECTORS + from / (shape == 3 ? FS_SECTOR : FS_BLOCK);

    if (write->outcome == FS_TORN)
        return (reach > write->old_size && from + rules->atomic_bytes > write->old_size) ||
               shape < 2 || draw(write, part, 2) == 0;
    if (is_lone(rules, write) && from <= write->offset)
        return true;
    if (rules->size_follows_data && !write->sized && from / FS_BLOCK == (reach - 1) / FS_BLOCK)
        return true;
    return shape >= 2 && draw(write, part, 2) == 0;
}

/* The cached content is replayed meanwhile, so that a unit that reaches the disk carries all
 * earlier writes to it. */
static void land_units(const struct fs_rules *rules, const struct fs_change *write)
{
    struct fs_content *const content = &write->inode->content;
    const uint64_t unit = rules->atomic_bytes, torn = tear_unit(write, unit);
    const bool append =
        write->outcome == FS_ZEROS || (write->outcome == FS_TORN && rules->blocks && grows(write));
    const bool prefix = rules->in_order || (grows(write) && draw(write, PART_SHAPE, 2) == 0);
    const uint64_t reach = append ? append_reach(rules, write) : end_of(write);

    if (append)
        simfs_grow(content, FS_DURABLE, reach);
    for (uint64_t from = write->offset / unit * unit; from < reach; from += unit) {
        const uint64_t i = from / torn - write->offset / torn;
        if (append ? !append_lands(rules, write, from, reach)
                   : write->outcome == FS_TORN && !unit_survives(write, torn, i, prefix))
            continue;
        simfs_grow(content, FS_DURABLE, octo_min_u64(from + unit, reach));
        simfs_put(content, FS_DURABLE, from,
                  simfs_page(content, from / FS_BLOCK)->bytes[FS_CACHED] + from % FS_BLOCK,
                  octo_min_u64(unit, content->size[FS_DURABLE] - from));
    }
    /* The size has waited for the whole last block, including the sectors of earlier writes. */
    if (write->last && reach == content->size[FS_DURABLE] &&
        reach > octo_max_u64(write->old_size, write->offset)) {
        const uint64_t block = (reach - 1) / FS_BLOCK;
        simfs_put(content, FS_DURABLE, block * FS_BLOCK,
                  simfs_page(content, block)->bytes[FS_CACHED], reach - block * FS_BLOCK);
    }
}

/* A write inside an unsynced append may reach the disk without that: as whole blocks, or only as
 * far as the file already goes, and then also in part. */
static void land_alone(const struct fs_rules *rules, const struct fs_change *write)
{
    struct fs_content *const content = &write->inode->content;
    const uint64_t shape = draw(write, PART_SHAPE, 4),
                   unit = shape < 2 ? FS_BLOCK : rules->atomic_bytes;

    if (shape < 2)
        simfs_grow(content, FS_DURABLE, simfs_own_size(write));
    const uint64_t size = content->size[FS_DURABLE];
    for (uint64_t from = write->offset / unit * unit; from < octo_min_u64(end_of(write), size);
         from += unit) {
        if (shape < 3 || draw(write, PART_SECTORS + from / unit, 2) == 0)
            simfs_put(content, FS_DURABLE, from,
                      simfs_page(content, from / FS_BLOCK)->bytes[FS_CACHED] + from % FS_BLOCK,
                      octo_min_u64(unit, size - from));
    }
}

static void land_atomic(struct fs *fs, const struct fs_change *change)
{
    struct fs_content *const content = &change->inode->content;

    if (change->op == OCTO_FS_WRITE)
        simfs_put(content, FS_CACHED, change->offset, change->data, change->size);
    if (change->outcome == FS_LOST)
        return;
    if (change->op == OCTO_FS_TRUNCATE && change->outcome == FS_TORN) {
        const uint64_t end = (change->new_size / FS_BLOCK + 1) * FS_BLOCK;
        simfs_clear(content, FS_CACHED, change->new_size, end);
        simfs_clear(content, FS_DURABLE, change->new_size, end);
        return;
    }
    if (change->op == OCTO_FS_TRUNCATE)
        simfs_resize(content, FS_CACHED, change->new_size);
    if (change->op == OCTO_FS_PUNCH)
        simfs_clear(content, FS_CACHED, change->offset, end_of(change));
    if (change->alone)
        land_alone(&fs->rules, change);
    else if (change->op == OCTO_FS_WRITE)
        land_units(&fs->rules, change);
    else
        simfs_persist(fs, change);
}

static void land(struct fs *fs, const struct fs_change *change)
{
    if (fs->rules.atomic_bytes != 0)
        land_atomic(fs, change);
    else if (change->outcome == FS_TORN)
        land_torn(change);
    else if (change->outcome == FS_ZEROS)
        simfs_grow(&change->inode->content, FS_DURABLE, end_of(change));
    else if (change->outcome == FS_GARBAGE)
        land_garbage(&fs->rules, change);
    else if (change->outcome == FS_WHOLE)
        simfs_persist(fs, change);
}

/* ---- Outcomes -------------------------------------------------------------------------------- */

static void imply(struct fs_change *change, enum fs_outcome outcome)
{
    if (change->outcome != outcome)
        change->cause = FS_IMPLIED;
    change->outcome = outcome;
}

/* On btrfs, a change of a name persists with the next commit of the transaction, or earlier through
 * the log that any sync writes. A rename, a link or a deletion enters that log if its file has been
 * synced in the running transaction. A commit may come at any time, so a deletion can overtake the
 * new name of a synced file only if the deleted file was synced later than that one.
 *
 * Returns the sync that has put a new name into the log, or 0. */
static uint64_t logging_sync(const struct fs *fs, const struct fs_change *change)
{
    const bool renames = change->op == OCTO_FS_RENAME || change->op == OCTO_FS_LINK;

    return fs->rules.logs_new_names && renames ? change->inode->last_sync : 0;
}

/* A deletion persists after the earlier new names whose logging_sync is at least this. */
static uint64_t awaited_sync(const struct fs_change *change)
{
    const bool deletes = change->op == OCTO_FS_UNLINK || change->op == OCTO_FS_RMDIR;

    return deletes ? octo_max_u64(change->inode->last_sync, 1) : UINT64_MAX;
}

static void losses_spread(struct fs *fs)
{
    uint64_t lost_sync = 0;

    fs->pass++;
    for (struct fs_change *change = fs->oldest; change != NULL; change = change->newer) {
        const bool depends = simfs_marked(fs, simfs_depends_on(fs, change));
        const bool follows = change->cause != FS_CHOSEN && !change->sized &&
                             (depends || awaited_sync(change) <= lost_sync);
        change->overruled = follows && !depends && change->outcome != FS_LOST;
        if (follows)
            imply(change, FS_LOST);
        if (follows || (change->cause == FS_CHOSEN &&
                        (change->outcome == FS_LOST || change->outcome == FS_TORN))) {
            (void)simfs_mark(fs, simfs_member_of(fs, change));
            lost_sync = octo_max_u64(lost_sync, logging_sync(fs, change));
        }
    }
}

static void survivals_spread(struct fs *fs)
{
    uint64_t awaited = UINT64_MAX;

    fs->pass++;
    for (struct fs_change *change = fs->newest; change != NULL; change = change->older) {
        const bool needed = simfs_marked(fs, simfs_member_of(fs, change));
        const bool required = needed || logging_sync(fs, change) >= awaited;
        change->overruled |= required && !needed && change->outcome == FS_LOST;
        if (required && change->outcome == FS_ZEROS && simfs_needs_only_size(fs, change)) {
            simfs_groups_leave(fs, change);
            change->sized = true;
            simfs_groups_join(fs, change);
        } else if (required || (change->outcome == FS_ZEROS && fs->rules.size_follows_data &&
                                !change->sized && boundaries_of(change) == 0)) {
            imply(change, FS_WHOLE);
        }
        change->alone = change->outcome == FS_TORN && simfs_may_be_alone(&fs->rules, change);
        if (change->outcome == FS_LOST)
            continue;
        (void)simfs_mark(fs, simfs_depends_on(fs, change));
        awaited = octo_min_u64(awaited, awaited_sync(change));
    }
}

static void last_appends_mark(struct fs *fs)
{
    fs->pass++;
    for (struct fs_change *change = fs->newest; change != NULL; change = change->older) {
        struct fs_group *const sizes = &change->inode->sizes;
        if (change->outcome == FS_LOST || simfs_changes_name(change))
            continue;
        change->last = change->appends && !change->sized && sizes->pass != fs->pass;
        if (change->appends || change->alone || change->op != OCTO_FS_WRITE)
            sizes->pass = fs->pass;
    }
}

static void cache_reset(struct fs *fs, bool names)
{
    for (struct fs_inode *inode = &fs->root; inode != NULL; inode = inode->next) {
        simfs_content_reset(&inode->content);
        inode->errors_reported = inode->errors;
        simfs_suspect(fs, inode);
        for (struct fs_entry *entry = inode->first; names && entry != NULL; entry = entry->next)
            simfs_entry_set(fs, entry, FS_CACHED, entry->inodes[FS_DURABLE]);
    }
}

void simfs_power_loss(struct fs *fs, const struct fs_judge *judge)
{
    for (struct fs_change *change = fs->newest; change != NULL; change = change->older) {
        const uint32_t outcomes = outcomes_of(&fs->rules, change);
        judge->ask(judge->context, change, outcomes);
        if ((outcomes >> change->outcome & 1) == 0)
            imply(change, FS_WHOLE);
        if (simfs_is_withdrawn(fs, change, change->outcome) ||
            simfs_is_withdrawn(fs, change, FS_LOST)) {
            change->outcome = FS_WHOLE;
            change->cause = FS_CHOSEN;
        }
    }
    losses_spread(fs);
    survivals_spread(fs);
    if (fs->rules.size_follows_data)
        last_appends_mark(fs);
    if (fs->rules.atomic_bytes != 0)
        cache_reset(fs, false);
    for (const struct fs_change *change = fs->oldest; change != NULL; change = change->newer)
        land(fs, change);
    cache_reset(fs, true);
    while (fs->oldest != NULL) {
        judge->report(judge->context, fs->oldest);
        simfs_remove(fs, fs->oldest);
    }
    simfs_kill(fs);
}
