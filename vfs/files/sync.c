/* What a sync makes durable, and what a failed one leaves behind.
 *
 * A pass visits the changes from the newest to the oldest. Each one that the sync covers marks the
 * groups that it depends on. It ends where no marked group has a member left. */
#include "vfs/files/files.h"

/* In a pass, a change is covered in whole, in part or not at all. */
#define IN_PART FS_TORN
#define NOT     FS_LOST

struct pass {
    struct fs *fs;
    uint64_t floor, horizon;     /* It visits the sequences from the one up to the other. */
    const struct fs_inode *born; /* It covers the creation of this file. */
    /* It does not write one page of this file, nor with `many` about half of the others. */
    const struct fs_inode *failing;
    uint64_t failing_page, bits;
    bool many;
};

static struct pass pass_begin(struct fs *fs, uint64_t horizon)
{
    fs->pass++;
    return (struct pass){.fs = fs, .floor = UINT64_MAX, .horizon = horizon};
}

static void visit(struct pass *pass, const struct fs_group *group)
{
    if (group->count > 0)
        pass->floor = octo_min_u64(pass->floor, group->since);
}

static void require(struct pass *pass, struct fs_group *group)
{
    group->pass = pass->fs->pass;
    visit(pass, group);
}

/* ---- Contents -------------------------------------------------------------------------------- */

/* An earlier change of a file must not stay behind, and land on top of one that is covered. */
static void synced_begin(struct pass *pass, struct fs_inode *inode)
{
    if (inode->synced.pass == pass->fs->pass)
        return;
    inode->synced.pass = pass->fs->pass;
    inode->synced.from = inode->synced.cut = UINT64_MAX;
    inode->synced.to = 0;
    visit(pass, &inode->inside);
}

static void synced_extend(struct pass *pass, struct fs_inode *inode, uint64_t offset, uint64_t size)
{
    const uint64_t unit = pass->fs->rules.blocks ? FS_BLOCK : FS_SECTOR;

    synced_begin(pass, inode);
    inode->synced.from = octo_min_u64(inode->synced.from, offset / unit * unit);
    inode->synced.to = octo_max_u64(inode->synced.to, (offset + size + unit - 1) / unit * unit);
}

static bool has_bytes(const struct pass *pass, const struct fs_change *change)
{
    return (change->op == OCTO_FS_WRITE || change->op == OCTO_FS_PUNCH) &&
           change->inode->synced.pass == pass->fs->pass;
}

/* Returns false if a durable truncation has left nothing of a change that stays unsynced. */
static bool clip(const struct pass *pass, struct fs_change *change)
{
    if (!has_bytes(pass, change))
        return true;
    const uint64_t cut = change->inode->synced.cut;
    if (change->offset >= cut)
        return false;
    change->size = octo_min_u64(change->size, cut - change->offset);
    change->old_size = octo_min_u64(change->old_size, cut);
    change->new_size = octo_min_u64(change->new_size, cut);
    return true;
}

/* ---- The pass -------------------------------------------------------------------------------- */

/* Whether only the new name of a file that has moved to another directory is required. */
static bool needs_only_new_name(const struct fs *fs, const struct fs_change *change)
{
    return fs->rules.splits_moves && change->op == OCTO_FS_RENAME &&
           change->inode->kind != FS_DIRECTORY && change->inode->names.pass != fs->pass &&
           change->from->directory != change->to->directory &&
           change->from->changes.pass != fs->pass &&
           change->from->directory->inside.pass != fs->pass;
}

static enum fs_outcome coverage(const struct pass *pass, const struct fs_change *change)
{
    const struct fs_inode *const inode = change->inode;

    octo_assert(inode != NULL);
    if (change->sequence >= pass->horizon)
        return NOT;
    if ((inode == pass->born && change->op == OCTO_FS_OPEN) ||
        (has_bytes(pass, change) && change->offset < inode->synced.to &&
         change->offset + change->size > inode->synced.from))
        return FS_WHOLE;
    if (!simfs_marked(pass->fs, simfs_member_of(pass->fs, change)))
        return NOT;
    return simfs_needs_only_size(pass->fs, change) || needs_only_new_name(pass->fs, change)
               ? IN_PART
               : FS_WHOLE;
}

static void cover(struct pass *pass, struct fs_change *change)
{
    struct fs_inode *const inode = change->inode;

    change->alone = simfs_may_be_alone(&pass->fs->rules, change);
    pass->floor =
        octo_min_u64(pass->floor, simfs_mark(pass->fs, simfs_depends_on(pass->fs, change)));
    if (change->op == OCTO_FS_TRUNCATE) {
        synced_begin(pass, inode);
        inode->synced.cut = octo_min_u64(inode->synced.cut, change->new_size);
    } else if (change->outcome == FS_WHOLE &&
               (change->op == OCTO_FS_WRITE || change->op == OCTO_FS_PUNCH)) {
        synced_extend(pass, inode, change->offset, change->size);
    }
}

/* The rest of the change stays unsynced: the data of an append, or the removal of an old name. */
static void persist_part(struct fs *fs, struct fs_change *change)
{
    struct fs_entry *const to = change->to;

    simfs_groups_leave(fs, change);
    if (to != NULL) {
        simfs_entry_set(fs, to, FS_DURABLE, change->inode);
        change->inode->renamed = change->sequence;
        change->inode->renamed_at = change->made;
        change->op = OCTO_FS_UNLINK;
        change->to = NULL;
    } else {
        simfs_grow(&change->inode->content, FS_DURABLE, change->offset + change->size);
        change->sized = true;
    }
    simfs_groups_join(fs, change);
}

static void persist_failing(const struct pass *pass, const struct fs_change *write)
{
    struct fs_content *const content = &write->inode->content;
    const uint64_t end = write->offset + write->size;

    for (uint64_t at = write->offset, next; at < end; at = next) {
        const uint64_t number = at / FS_BLOCK;
        struct fs_page *const page = simfs_page(content, number);
        next = octo_min_u64((number + 1) * FS_BLOCK, end);
        if (number == pass->failing_page || (pass->many && octo_mix(pass->bits + number) % 2 == 0))
            simfs_page_fail(content, page, page->used[FS_CACHED]);
        else
            simfs_put(content, FS_DURABLE, at, write->data + (at - write->offset), next - at);
    }
    simfs_grow(content, FS_DURABLE, end);
}

static void pass_run(struct pass *pass)
{
    struct fs *const fs = pass->fs;
    struct fs_change *first = NULL;

    for (struct fs_change *change = fs->newest, *older;
         change != NULL && change->sequence >= pass->floor; change = older) {
        older = change->older;
        change->outcome = coverage(pass, change);
        if (change->outcome != NOT)
            cover(pass, change);
        if (change->outcome == FS_WHOLE || clip(pass, change))
            first = change;
        else
            simfs_remove(fs, change);
    }
    for (struct fs_change *change = first, *newer; change != NULL; change = newer) {
        newer = change->newer;
        if (change->outcome == IN_PART)
            persist_part(fs, change);
        if (change->outcome != FS_WHOLE)
            continue;
        if (change->op == OCTO_FS_WRITE && change->inode == pass->failing)
            persist_failing(pass, change);
        else
            simfs_persist(fs, change);
        simfs_remove(fs, change);
    }
}

void simfs_sync(struct fs *fs, struct fs_inode *inode, const struct octo_fs_request *request,
                uint64_t horizon)
{
    struct pass pass = pass_begin(fs, horizon);

    if (inode->inside.count + inode->names.count > 0)
        inode->last_sync = fs->pass;
    if ((request->flags & FS_SYNC_RANGE) != 0 && !fs->rules.in_order) {
        synced_extend(&pass, inode, request->offset, request->size);
        require(&pass, &inode->cuts);
    } else {
        require(&pass, &inode->inside);
    }
    if (fs->rules.lean_datasync && request->op == OCTO_FS_DATASYNC) {
        pass.born = inode;
        visit(&pass, &inode->names);
    } else if (fs->rules.safe_file) {
        require(&pass, &inode->names);
    }
    pass_run(&pass);
}

/* ---- Failed syncs ---------------------------------------------------------------------------- */

/* Returns the next older write of a file, or NULL. With NULL, it returns the newest. */
static struct fs_change *write_before(const struct fs *fs, const struct fs_inode *inode,
                                      const struct fs_change *later)
{
    for (struct fs_change *change = later != NULL ? later->older : fs->newest;
         change != NULL && inode->inside.count > 0 && change->sequence >= inode->inside.since;
         change = change->older) {
        if (change->inode == inode && change->op == OCTO_FS_WRITE)
            return change;
    }
    return NULL;
}

static void writes_forget(struct fs *fs, struct fs_inode *inode)
{
    for (struct fs_change *write = write_before(fs, inode, NULL), *older; write != NULL;
         write = older) {
        older = write_before(fs, inode, write);
        for (uint64_t number = write->offset / FS_BLOCK;
             number * FS_BLOCK < write->offset + write->size; number++) {
            struct fs_page *const page = simfs_page(&inode->content, number);
            simfs_page_fail(&inode->content, page, page->used[FS_CACHED]);
        }
        simfs_remove(fs, write);
    }
}

bool simfs_sync_fails(struct fs *fs, struct fs_inode *inode, bool all, uint64_t bits)
{
    const struct fs_change *victim = NULL;
    uint64_t count = 0;

    for (const struct fs_change *write = NULL; (write = write_before(fs, inode, write)) != NULL;) {
        if (octo_mix(bits + count) % (count + 1) == 0)
            victim = write;
        count++;
    }
    if (victim == NULL)
        return false;
    inode->errors++;
    if (all) {
        writes_forget(fs, inode);
        return true;
    }
    struct pass pass = pass_begin(fs, UINT64_MAX);
    pass.failing = inode;
    pass.bits = octo_mix(~bits);
    pass.failing_page = (victim->offset + pass.bits / 2 % victim->size) / FS_BLOCK;
    pass.many = pass.bits % 2 == 0;
    require(&pass, &inode->inside);
    if (fs->rules.safe_file)
        require(&pass, &inode->names);
    pass_run(&pass);
    return true;
}

/* What an unsynced truncation or punch has removed does not come back from the disk. */
static void cuts_repeat(const struct fs *fs, struct fs_inode *inode, uint64_t from, uint64_t to)
{
    for (const struct fs_change *change = fs->newest;
         change != NULL && inode->cuts.count > 0 && change->sequence >= inode->cuts.since;
         change = change->older) {
        if (change->inode == inode && change->op == OCTO_FS_TRUNCATE)
            simfs_clear(&inode->content, FS_CACHED, octo_max_u64(from, change->new_size), to);
        if (change->inode == inode && change->op == OCTO_FS_PUNCH)
            simfs_clear(&inode->content, FS_CACHED, octo_max_u64(from, change->offset),
                        octo_min_u64(to, change->offset + change->size));
    }
}

void simfs_evict(struct fs *fs, struct fs_inode *inode)
{
    struct fs_content *const content = &inode->content;
    struct fs_page *page;

    for (uint64_t number = 0;
         content->failed_pages > 0 && (page = simfs_page_next(content, &number)) != NULL;
         number++) {
        if (!page->failed)
            continue;
        simfs_page_reset(content, page);
        cuts_repeat(fs, inode, number * FS_BLOCK, (number + 1) * FS_BLOCK);
    }
}

/* ---- Writeback ------------------------------------------------------------------------------- */

/* No power loss can bring back a file that has lost its names for good. */
static bool is_gone(const struct fs_inode *inode)
{
    return inode->links[FS_CACHED] + inode->links[FS_DURABLE] + inode->descriptors == 0 &&
           inode->names.count == 0;
}

/* The data of a large file goes first, so that names and small files stay unsynced if they can. */
void simfs_write_back(struct fs *fs)
{
    const uint64_t enough = fs->unsynced_bytes_max / 4 * 3;
    struct fs_inode *largest = &fs->root;

    if (fs->unsynced_bytes <= fs->unsynced_bytes_max)
        return;
    for (struct fs_change *change = fs->oldest, *newer; change != NULL; change = newer) {
        newer = change->newer;
        if (!simfs_changes_name(change) && is_gone(change->inode))
            simfs_remove(fs, change);
    }
    if (fs->unsynced_bytes <= enough)
        return;
    const uint64_t count = fs->all.count;
    for (struct fs_inode *inode = &fs->root; inode != NULL; inode = inode->next)
        largest = inode->unsynced_bytes > largest->unsynced_bytes ? inode : largest;
    if (largest != &fs->root) {
        struct pass pass = pass_begin(fs, UINT64_MAX);
        require(&pass, &largest->inside);
        pass_run(&pass);
    }
    /* No change depends on a later one, so every profile allows the oldest to persist. */
    while (fs->unsynced_bytes > enough) {
        simfs_persist(fs, fs->oldest);
        simfs_remove(fs, fs->oldest);
    }
    fs->written_back += count - fs->all.count;
}

static uint64_t dirty_since(const struct fs_change *change)
{
    return change->made - change->backdated_ms * OCTO_MS;
}

void simfs_advance(struct fs *fs, uint64_t now)
{
    const uint64_t age = fs->rules.write_back_seconds * OCTO_SECOND;

    fs->now = now;
    while (age != 0 && fs->oldest != NULL && dirty_since(fs->oldest) + age <= now) {
        simfs_persist(fs, fs->oldest);
        simfs_remove(fs, fs->oldest);
    }
}

void simfs_backdate(struct fs *fs, uint64_t time)
{
    for (struct fs_change *change = fs->newest;
         change != NULL && dirty_since(change) >= time + OCTO_MS; change = change->older)
        change->backdated_ms = (uint32_t)octo_min_u64((change->made - time) / OCTO_MS, UINT32_MAX);
}
