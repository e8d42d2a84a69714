/* The list of unsynced changes, and which of them must persist before which. */
#include "vfs/files/files.h"

/* ---- Dependencies ---------------------------------------------------------------------------- */

static void add(struct fs_groups *groups, bool wanted, struct fs_group *group)
{
    octo_assert(!wanted || groups->count < FS_GROUPS_MAX);
    if (wanted)
        groups->list[groups->count++] = group;
}

static bool moves_directory(const struct fs_change *change)
{
    return change->inode->kind == FS_DIRECTORY && change->from != NULL && change->to != NULL &&
           change->from->directory != change->to->directory;
}

struct fs_groups simfs_member_of(struct fs *fs, const struct fs_change *change)
{
    struct fs_inode *const inode = change->inode;
    struct fs_entry *const entries[] = {change->from, change->to};
    const bool name = simfs_changes_name(change);
    struct fs_groups groups = {{&fs->all, name ? &inode->names : &inode->inside}, 2};

    for (size_t i = 0; i < 2; i++) {
        if (entries[i] == NULL)
            continue;
        add(&groups, true, &entries[i]->changes);
        add(&groups, true, &entries[i]->directory->inside);
    }
    add(&groups, change->op != OCTO_FS_WRITE, &fs->journal);
    add(&groups, moves_directory(change), &fs->moves);
    add(&groups, !name && change->op != OCTO_FS_WRITE, &inode->cuts);
    add(&groups, change->appends && !change->sized, &inode->sizes);
    add(&groups, change->appends, &inode->appends);
    return groups;
}

static void name_depends_on(struct fs *fs, const struct fs_change *change, struct fs_groups *groups)
{
    struct fs_inode *const inode = change->inode;

    /* The changes of one name persist in order, so that a rename stays atomic. */
    if (change->from != NULL)
        add(groups, true, &change->from->changes);
    if (change->to != NULL) {
        add(groups, true, &change->to->changes);
        add(groups, fs->rules.parents, &change->to->directory->names);
    }
    /* A directory is empty when it disappears, and never ends up inside itself. */
    add(groups, change->op == OCTO_FS_RMDIR, &inode->inside);
    if (change->emptied != NULL)
        add(groups, true, &change->emptied->inside);
    add(groups, change->nested, &fs->moves);
    add(groups, change->replaces && fs->rules.sized_replacement, &inode->sizes);
}

struct fs_groups simfs_depends_on(struct fs *fs, const struct fs_change *change)
{
    const struct fs_rules *const rules = &fs->rules;
    struct fs_inode *const inode = change->inode;
    struct fs_groups groups = {.count = 0};

    add(&groups, rules->in_order, &fs->all);
    add(&groups,
        rules->journal && (change->op != OCTO_FS_WRITE || change->appends || change->alone),
        &fs->journal);
    if (simfs_changes_name(change)) {
        name_depends_on(fs, change, &groups);
    } else if (change->op == OCTO_FS_WRITE) {
        add(&groups, change->exposed && rules->atomic_bytes != 0, &inode->cuts);
        add(&groups, change->exposed && !change->alone && rules->blocks, &inode->sizes);
    } else {
        add(&groups, rules->atomic_bytes != 0, &inode->cuts);
        add(&groups,
            rules->size_follows_data && (change->exposed || change->old_size != change->new_size),
            &inode->appends);
    }
    return groups;
}

uint64_t simfs_mark(const struct fs *fs, struct fs_groups groups)
{
    uint64_t since = UINT64_MAX;

    for (uint32_t i = 0; i < groups.count; i++) {
        groups.list[i]->pass = fs->pass;
        if (groups.list[i]->count > 0)
            since = octo_min_u64(since, groups.list[i]->since);
    }
    return since;
}

bool simfs_marked(const struct fs *fs, struct fs_groups groups)
{
    for (uint32_t i = 0; i < groups.count; i++) {
        if (groups.list[i]->pass == fs->pass)
            return true;
    }
    return false;
}

bool simfs_needs_only_size(const struct fs *fs, const struct fs_change *change)
{
    return change->appends && fs->all.pass != fs->pass && change->inode->inside.pass != fs->pass &&
           change->inode->appends.pass != fs->pass;
}

/* ---- The list -------------------------------------------------------------------------------- */

void simfs_groups_join(struct fs *fs, const struct fs_change *change)
{
    const struct fs_groups groups = simfs_member_of(fs, change);

    for (uint32_t i = 0; i < groups.count; i++) {
        struct fs_group *const group = groups.list[i];
        if (group->count++ == 0 || change->sequence < group->since)
            group->since = change->sequence;
    }
}

void simfs_groups_leave(struct fs *fs, const struct fs_change *change)
{
    const struct fs_groups groups = simfs_member_of(fs, change);

    for (uint32_t i = 0; i < groups.count; i++)
        groups.list[i]->count--;
    simfs_suspect(fs, change->inode);
    if (change->from != NULL)
        simfs_suspect(fs, change->from->directory);
    if (change->to != NULL)
        simfs_suspect(fs, change->to->directory);
}

void simfs_append(struct fs *fs, struct fs_change *change)
{
    change->sequence = fs->sequence++;
    change->made = fs->now;
    change->older = fs->newest;
    *(fs->newest != NULL ? &fs->newest->newer : &fs->oldest) = change;
    fs->newest = change;
    change->cost += pool_block_bytes(sizeof *change);
    fs->unsynced_bytes += change->cost;
    if (!simfs_changes_name(change))
        change->inode->unsynced_bytes += change->cost;
    simfs_groups_join(fs, change);
}

void simfs_remove(struct fs *fs, struct fs_change *change)
{
    *(change->older != NULL ? &change->older->newer : &fs->oldest) = change->newer;
    *(change->newer != NULL ? &change->newer->older : &fs->newest) = change->older;
    fs->unsynced_bytes -= change->cost;
    if (!simfs_changes_name(change))
        change->inode->unsynced_bytes -= change->cost;
    simfs_groups_leave(fs, change);
    simfs_entry_release(fs, change->from);
    simfs_entry_release(fs, change->to);
    pool_give(fs->pool, change->data, change->data_bytes);
    pool_give(fs->pool, change, sizeof *change);
}

void simfs_persist(struct fs *fs, const struct fs_change *change)
{
    struct fs_inode *const inode = change->inode;

    if (change->op == OCTO_FS_WRITE)
        simfs_put(&inode->content, FS_DURABLE, change->offset, change->data, change->size);
    if (change->alone)
        simfs_grow(&inode->content, FS_DURABLE, simfs_own_size(change));
    if (change->op == OCTO_FS_TRUNCATE)
        simfs_resize(&inode->content, FS_DURABLE, change->new_size);
    if (change->op == OCTO_FS_ALLOCATE && change->exposed)
        simfs_grow(&inode->content, FS_DURABLE, change->offset + change->size);
    if (change->op == OCTO_FS_PUNCH)
        simfs_clear(&inode->content, FS_DURABLE, change->offset, change->offset + change->size);
    if (change->range != NULL)
        change->range->durable = true;
    if (change->from != NULL)
        simfs_entry_set(fs, change->from, FS_DURABLE, NULL);
    if (change->to != NULL)
        simfs_entry_set(fs, change->to, FS_DURABLE, inode);
    if (change->op == OCTO_FS_RENAME) {
        inode->renamed = change->sequence;
        inode->renamed_at = change->made;
    }
}
