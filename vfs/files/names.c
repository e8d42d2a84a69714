/* Inodes and their names, and how long they live. */
#include "vfs/files/files.h"

#include <errno.h>

/* A new name counts as this much unsynced memory. Runs depend on the number. */
#define NAME_COST 816u

/* ---- The entries of a directory -------------------------------------------------------------- */

/* Returns the entry of a name, or else NULL and the entry that would precede it. */
static struct fs_entry *entry_find(const struct fs_inode *directory, const char *name,
                                   struct fs_entry **before)
{
    struct fs_entry *entry = directory->index;

    *before = NULL;
    for (int order; entry != NULL && (order = strcmp(name, entry->name)) != 0;) {
        *before = order > 0 ? entry : *before;
        entry = entry->below[order > 0];
    }
    return entry;
}

struct fs_inode *simfs_find(const struct fs_inode *directory, const char *name)
{
    struct fs_entry *before;
    const struct fs_entry *const entry = entry_find(directory, name, &before);

    return entry != NULL ? entry->inodes[FS_CACHED] : NULL;
}

/* The treap is ordered by name, and no entry has a higher hash than the one above it. */
static void index_add(struct fs_entry *entry)
{
    struct fs_entry **link = &entry->directory->index;
    struct fs_entry **ends[2] = {&entry->below[0], &entry->below[1]};

    while (*link != NULL && (*link)->hash >= entry->hash)
        link = &(*link)->below[strcmp(entry->name, (*link)->name) > 0];
    for (struct fs_entry *rest = *link; rest != NULL;) {
        const bool after = strcmp(rest->name, entry->name) > 0;
        *ends[after] = rest;
        ends[after] = &rest->below[!after];
        rest = rest->below[!after];
    }
    *ends[0] = *ends[1] = NULL;
    *link = entry;
}

static void index_remove(const struct fs_entry *entry)
{
    struct fs_entry **link = &entry->directory->index;
    struct fs_entry *sides[2] = {entry->below[0], entry->below[1]};

    while (*link != entry)
        link = &(*link)->below[strcmp(entry->name, (*link)->name) > 0];
    while (sides[0] != NULL && sides[1] != NULL) {
        const bool after = sides[1]->hash > sides[0]->hash;
        *link = sides[after];
        link = &sides[after]->below[!after];
        sides[after] = *link;
    }
    *link = sides[sides[0] == NULL];
}

static size_t entry_bytes(const char *name)
{
    return sizeof(struct fs_entry) + strlen(name) + 1;
}

/* Returns the entry of a name, which is created if necessary, or NULL without memory. */
static struct fs_entry *entry_of(struct fs *fs, const struct fs_name *name)
{
    struct fs_inode *const directory = name->directory;
    struct fs_entry *before;

    octo_assert(directory != NULL && directory->kind == FS_DIRECTORY);
    octo_assert(strlen(name->path) < OCTO_FS_PATH_BYTES);
    struct fs_entry *entry = entry_find(directory, name->name, &before);
    if (entry == NULL) {
        if ((entry = pool_try(fs->pool, entry_bytes(name->name))) == NULL)
            return NULL;
        struct fs_entry **const link = before != NULL ? &before->next : &directory->first;
        *entry = (struct fs_entry){.previous = before,
                                   .next = *link,
                                   .directory = directory,
                                   .hash = octo_hash(name->name, strlen(name->name), 0)};
        memcpy(entry->name, name->name, strlen(name->name) + 1);
        *(*link != NULL ? &(*link)->previous : &directory->last) = entry;
        *link = entry;
        index_add(entry);
    }
    /* A directory above it may have been renamed. */
    memcpy(entry->path, name->path, strlen(name->path) + 1);
    return entry;
}

/* ---- Lifetimes ------------------------------------------------------------------------------- */

void simfs_suspect(struct fs *fs, struct fs_inode *inode)
{
    if (inode->suspect || inode == &fs->root)
        return;
    inode->suspect = true;
    inode->next_suspect = fs->suspects;
    fs->suspects = inode;
}

struct fs_inode *simfs_inode_create(struct fs *fs, enum fs_kind kind)
{
    struct fs_inode *const inode = pool_try(fs->pool, sizeof *inode);

    if (inode == NULL)
        return NULL;
    *inode = (struct fs_inode){
        .previous = &fs->root, .next = fs->root.next, .kind = kind, .number = ++fs->inodes_made};
    if (inode->next != NULL)
        inode->next->previous = inode;
    fs->root.next = inode;
    simfs_suspect(fs, inode);
    return inode;
}

void simfs_close(struct fs *fs, struct fs_inode *inode)
{
    octo_assert(inode->descriptors > 0);
    inode->descriptors--;
    simfs_suspect(fs, inode);
}

void simfs_entry_set(struct fs *fs, struct fs_entry *entry, enum fs_side side,
                     struct fs_inode *inode)
{
    struct fs_inode *const directory = entry->directory, *const old = entry->inodes[side];

    if (old != NULL) {
        old->links[side]--;
        simfs_suspect(fs, old);
    }
    if (old != NULL && side == FS_CACHED) {
        old->entry = old->entry == entry ? NULL : old->entry;
        directory->children--;
        directory->subdirectories -= old->kind == FS_DIRECTORY;
    }
    entry->inodes[side] = inode;
    if (inode != NULL)
        inode->links[side]++;
    if (inode != NULL && side == FS_CACHED) {
        inode->entry = entry;
        inode->parent = directory;
        directory->children++;
        directory->subdirectories += inode->kind == FS_DIRECTORY;
    }
}

void simfs_entry_release(struct fs *fs, struct fs_entry *entry)
{
    if (entry == NULL || entry->inodes[FS_CACHED] != NULL || entry->inodes[FS_DURABLE] != NULL ||
        entry->changes.count > 0)
        return;
    *(entry->previous != NULL ? &entry->previous->next : &entry->directory->first) = entry->next;
    *(entry->next != NULL ? &entry->next->previous : &entry->directory->last) = entry->previous;
    index_remove(entry);
    pool_give(fs->pool, entry, entry_bytes(entry->name));
}

static void inode_free(struct fs *fs, struct fs_inode *inode)
{
    while (inode->first != NULL) {
        simfs_entry_set(fs, inode->first, FS_CACHED, NULL);
        simfs_entry_set(fs, inode->first, FS_DURABLE, NULL);
        simfs_entry_release(fs, inode->first);
    }
    if (inode->holder != NULL)
        *inode->holder = NULL;
    inode->previous->next = inode->next;
    if (inode->next != NULL)
        inode->next->previous = inode->previous;
    simfs_content_free(fs->pool, &inode->content);
    pool_give(fs->pool, inode->text, OCTO_FS_PATH_BYTES);
    pool_give(fs->pool, inode, sizeof *inode);
}

void simfs_collect(struct fs *fs)
{
    for (struct fs_inode *inode; (inode = fs->suspects) != NULL;) {
        fs->suspects = inode->next_suspect;
        inode->suspect = false;
        if (inode->inside.count > 0)
            continue;
        if (inode->links[FS_CACHED] + inode->links[FS_DURABLE] + inode->descriptors == 0 &&
            inode->names.count == 0)
            inode_free(fs, inode);
        else
            simfs_content_settle(fs->pool, &inode->content);
    }
}

/* ---- Paths ----------------------------------------------------------------------------------- */

/* ---- Changes of names ------------------------------------------------------------------------ */

/* Whether a directory moves below one whose own name is unsynced. */
static bool nests(const struct fs_inode *inode, const struct fs_name *from,
                  const struct fs_name *to)
{
    if (inode->kind != FS_DIRECTORY || from == NULL || to == NULL ||
        from->directory == to->directory)
        return false;
    for (const struct fs_inode *above = to->directory; above != NULL; above = above->parent) {
        if (above->names.count > 0)
            return true;
    }
    return false;
}

int simfs_name_change(struct fs *fs, enum octo_fs_op op, struct fs_inode *inode,
                      const struct fs_name *from, const struct fs_name *to)
{
    struct fs_change *const change = pool_try(fs->pool, sizeof *change);
    struct fs_entry *const added = to != NULL && change != NULL ? entry_of(fs, to) : NULL;

    if (change == NULL || (to != NULL && added == NULL)) {
        pool_give(fs->pool, change, sizeof *change);
        return -ENOMEM;
    }
    struct fs_inode *const replaced = added != NULL ? added->inodes[FS_CACHED] : NULL;
    octo_assert(replaced == NULL || (op == OCTO_FS_RENAME && replaced->children == 0));
    *change = (struct fs_change){
        .op = op,
        .inode = inode,
        .from = from != NULL ? entry_of(fs, from) : NULL,
        .to = added,
        .emptied = replaced != NULL && replaced->kind == FS_DIRECTORY ? replaced : NULL,
        .replaces = replaced != NULL,
        .nested = nests(inode, from, to),
        .cost = from == NULL ? NAME_COST : 0};
    if (from != NULL) {
        octo_assert(change->from != NULL && change->from->inodes[FS_CACHED] == inode);
        simfs_entry_set(fs, change->from, FS_CACHED, NULL);
    }
    if (added != NULL) {
        simfs_entry_set(fs, added, FS_CACHED, inode);
        memcpy(inode->path, added->path, sizeof inode->path);
    }
    if (fs->in_memory) {
        simfs_entry_release(fs, change->from);
        pool_give(fs->pool, change, sizeof *change);
    } else {
        simfs_append(fs, change);
        if (change->replaces) {
            inode->replaced = change->sequence;
            inode->replaced_at = change->made;
        }
    }
    return 0;
}

int simfs_graft(struct fs *fs, const struct fs_name *name, struct fs_inode *inode)
{
    struct fs_entry *const entry = entry_of(fs, name);

    if (entry == NULL)
        return -ENOMEM;
    simfs_entry_set(fs, entry, FS_CACHED, inode);
    if (!fs->in_memory)
        simfs_entry_set(fs, entry, FS_DURABLE, inode);
    memcpy(inode->path, entry->path, sizeof inode->path);
    return 0;
}

/* ---- The whole tree -------------------------------------------------------------------------- */

const char *simfs_path_text(const struct fs_inode *directory, const char *name,
                            char text[OCTO_FS_PATH_BYTES])
{
    size_t at = OCTO_FS_PATH_BYTES - 1;

    text[at] = '\0';
    for (; at > 0 && (name != NULL || directory->entry != NULL); name = NULL) {
        if (name == NULL) {
            name = directory->entry->name;
            directory = directory->entry->directory;
        }
        if (at < OCTO_FS_PATH_BYTES - 1)
            text[--at] = '/';
        for (size_t i = strlen(name); i-- > 0 && at > 0;)
            text[--at] = (char)((unsigned char)name[i] < ' ' ? '?' : name[i]);
    }
    if (at == 0)
        memset(text, '.', 3);
    if (text[at] == '\0')
        text[--at] = '.';
    return memmove(text, text + at, OCTO_FS_PATH_BYTES - at);
}

struct fs_entry *simfs_walk(const struct fs_inode *top, const struct fs_entry *entry)
{
    const struct fs_inode *const inode = entry != NULL ? entry->inodes[FS_CACHED] : top;
    const bool descends = entry == NULL || (inode != NULL && inode->kind == FS_DIRECTORY);
    const struct fs_inode *directory = descends ? inode : entry->directory;

    for (struct fs_entry *next = descends ? inode->first : entry->next;; next = next->next) {
        for (; next == NULL && directory != top; directory = directory->entry->directory)
            next = directory->entry->next;
        if (next == NULL || next->inodes[FS_CACHED] != NULL)
            return next;
    }
}

void simfs_repair(struct fs *fs)
{
    struct fs_entry *unused = NULL;

    octo_assert(fs->oldest == NULL);
    for (struct fs_inode *inode = &fs->root; inode != NULL; inode = inode->next)
        inode->entry = NULL;
    for (struct fs_entry *entry = NULL; (entry = simfs_walk(&fs->root, entry)) != NULL;) {
        struct fs_inode *const inode = entry->inodes[FS_CACHED];
        simfs_entry_release(fs, unused);
        unused = inode->kind == FS_DIRECTORY && inode->entry != NULL ? entry : NULL;
        if (unused != NULL) {
            simfs_entry_set(fs, entry, FS_CACHED, NULL);
            simfs_entry_set(fs, entry, FS_DURABLE, NULL);
        } else {
            inode->entry = entry;
            inode->parent = entry->directory;
        }
    }
    simfs_entry_release(fs, unused);
    simfs_collect(fs);
}
