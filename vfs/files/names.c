/* Paths, directories and links, and the lifetime of what they refer to. */
#include "vfs/files/files.h"

#include <errno.h>

#define LINKS_MAX 40u

/* ---- Lifetimes ------------------------------------------------------------------------------- */

void simfs_suspect(struct fs *fs, struct fs_inode *inode)
{
    if (inode->suspect || inode == &fs->root)
        return;
    inode->suspect = true;
    inode->next_suspect = fs->suspects;
    fs->suspects = inode;
}

void simfs_entry_set(struct fs *fs, struct fs_entry *entry, enum fs_side side,
                     struct fs_inode *inode)
{
    if (entry->inodes[side] != NULL) {
        entry->inodes[side]->links[side]--;
        simfs_suspect(fs, entry->inodes[side]);
    }
    entry->inodes[side] = inode;
    if (inode == NULL)
        return;
    inode->links[side]++;
    if (side == FS_CACHED)
        inode->parent = entry->directory;
}

void simfs_entry_release(struct fs *fs, struct fs_entry *entry)
{
    if (entry == NULL || entry->inodes[FS_CACHED] != NULL || entry->inodes[FS_DURABLE] != NULL ||
        entry->changes.count > 0)
        return;
    *(entry->previous != NULL ? &entry->previous->next : &entry->directory->first) = entry->next;
    *(entry->next != NULL ? &entry->next->previous : &entry->directory->last) = entry->previous;
    pool_give(fs->pool, entry, sizeof *entry);
}

static void inode_free(struct fs *fs, struct fs_inode *inode)
{
    while (inode->first != NULL) {
        simfs_entry_set(fs, inode->first, FS_CACHED, NULL);
        simfs_entry_set(fs, inode->first, FS_DURABLE, NULL);
        simfs_entry_release(fs, inode->first);
    }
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

/* This is where a path leads. */
struct place {
    struct fs_inode *directory; /* This is NULL if the path ends at the root, or with "..". */
    struct fs_entry *entry;     /* This is the name, or else the one before it, or NULL. */
    bool named;                 /* `entry` is the name itself. */
    struct fs_inode *inode;     /* This is NULL if the name is unused. */
    uint32_t name_at, used;
    char path[OCTO_FS_PATH_BYTES]; /* This has no symbolic link, empty component, "." or "..". */
};

/* Programs number their files upwards, and use the latest ones, so the search runs backwards. */
static int place_enter(struct place *place, const char *name, size_t length)
{
    int order = 1;

    place->name_at = place->used + (place->used > 0);
    if (place->name_at + length >= OCTO_FS_PATH_BYTES)
        return -ENAMETOOLONG;
    place->path[place->used] = '/';
    memcpy(place->path + place->name_at, name, length);
    place->used = place->name_at + (uint32_t)length;
    place->path[place->used] = '\0';
    place->directory = place->inode;
    struct fs_entry *entry = place->directory->last;
    while (entry != NULL &&
           (order = strcmp(entry->path + entry->name_at, place->path + place->name_at)) > 0)
        entry = entry->previous;
    place->entry = entry;
    place->named = order == 0;
    place->inode = entry != NULL && place->named ? entry->inodes[FS_CACHED] : NULL;
    return 0;
}

static void place_leave(struct place *place, struct fs_inode *directory)
{
    while (place->used > 0 && place->path[--place->used] != '/')
        continue;
    place->path[place->used] = '\0';
    place->inode = directory;
    place->directory = NULL;
}

/* The rest of the path is at the end of a buffer, and the text of a link goes before it. */
static int link_follow(struct fs *fs, struct place *place, const char *buffer, char **rest)
{
    const char *const text = place->inode->text;
    const size_t length = strlen(text);

    if ((size_t)(*rest - buffer) < length)
        return -ENAMETOOLONG;
    *rest = memcpy(*rest - length, text, length);
    if (text[0] == '/')
        *place = (struct place){.inode = &fs->root};
    else
        place_leave(place, place->directory);
    return 0;
}

static int resolve(struct fs *fs, const char *path, bool follow, struct place *place)
{
    char buffer[4 * OCTO_FS_PATH_BYTES];
    uint32_t links = 0;
    int error = 0;

    if (path == NULL)
        return -EINVAL;
    if (strlen(path) >= OCTO_FS_PATH_BYTES)
        return -ENAMETOOLONG;
    char *rest = memcpy(buffer + sizeof buffer - strlen(path) - 1, path, strlen(path) + 1);
    const char *given = rest; /* From here on, it is the caller's text. */
    *place = (struct place){.inode = &fs->root};
    while (error == 0 && *(rest += strspn(rest, "/")) != '\0') {
        const char *const name = rest;
        const size_t length = strcspn(name, "/");
        rest += length;
        given = name >= given ? name : given;
        if (length == 1 && name[0] == '.')
            continue;
        if (place->inode == NULL || place->inode->kind != FS_DIRECTORY)
            return place->inode == NULL ? -ENOENT : -ENOTDIR;
        if (length == 2 && memcmp(name, "..", 2) == 0) {
            error = name == given ? -EINVAL : 0;
            place_leave(place, place->inode == &fs->root ? &fs->root : place->inode->parent);
            continue;
        }
        error = place_enter(place, name, length);
        if (error != 0 || place->inode == NULL || place->inode->kind != FS_SYMLINK ||
            (!follow && *rest == '\0'))
            continue;
        given = rest > given ? rest : given;
        error = ++links > LINKS_MAX ? -ELOOP : link_follow(fs, place, buffer, &rest);
    }
    return error;
}

static int resolve_existing(struct fs *fs, const char *path, bool follow, struct place *place)
{
    const int error = resolve(fs, path, follow, place);

    return error == 0 && place->inode == NULL ? -ENOENT : error;
}

static int resolve_unused(struct fs *fs, const char *path, struct place *place)
{
    const int error = resolve(fs, path, false, place);

    return error == 0 && place->inode != NULL ? -EEXIST : error;
}

int simfs_look_up(struct fs *fs, const char *path, bool follow, struct fs_inode **inode)
{
    struct place place;
    const int error = resolve_existing(fs, path, follow, &place);

    *inode = error == 0 ? place.inode : NULL;
    return error;
}

/* Returns the entry of a place, which is created if necessary, or NULL without memory. */
static struct fs_entry *entry_of(struct fs *fs, const struct place *place)
{
    struct fs_inode *const directory = place->directory;
    struct fs_entry *entry = place->entry;

    octo_assert(directory != NULL);
    if (!place->named) {
        entry = pool_try(fs->pool, sizeof *entry);
        if (entry == NULL)
            return NULL;
        struct fs_entry **const link =
            place->entry != NULL ? &place->entry->next : &directory->first;
        *entry = (struct fs_entry){.previous = place->entry, .next = *link, .directory = directory};
        *(*link != NULL ? &(*link)->previous : &directory->last) = entry;
        *link = entry;
    }
    /* A directory above it may have been renamed. */
    entry->name_at = place->name_at;
    memcpy(entry->path, place->path, sizeof entry->path);
    return entry;
}

/* ---- Changes of names ------------------------------------------------------------------------ */

/* Takes a name from a file or directory, gives it one, or does both. */
static int name_change(struct fs *fs, enum octo_fs_op op, struct fs_inode *inode,
                       const struct place *from, const struct place *to)
{
    struct fs_change *const change = pool_try(fs->pool, sizeof *change);
    struct fs_entry *const new = to != NULL &&change != NULL ? entry_of(fs, to) : NULL;

    if (change == NULL || (to != NULL && new == NULL)) {
        pool_give(fs->pool, change, sizeof *change);
        return -ENOMEM;
    }
    *change = (struct fs_change){.op = op,
                                 .inode = inode,
                                 .from = from != NULL ? entry_of(fs, from) : NULL,
                                 .to = new,
                                 .cost = from == NULL ? sizeof *inode + sizeof *new : 0};
    if (change->from != NULL)
        simfs_entry_set(fs, change->from, FS_CACHED, NULL);
    if (new != NULL) {
        change->replaces = new->inodes[FS_CACHED] != NULL;
        simfs_entry_set(fs, new, FS_CACHED, inode);
        memcpy(inode->path, new->path, sizeof inode->path);
    }
    simfs_append(fs, change);
    return 0;
}

static int create(struct fs *fs, enum octo_fs_op op, enum fs_kind kind, struct place *place)
{
    struct fs_inode *const inode = pool_try(fs->pool, sizeof *inode);

    if (inode == NULL)
        return -ENOMEM;
    *inode = (struct fs_inode){
        .previous = &fs->root, .next = fs->root.next, .kind = kind, .number = ++fs->inodes_made};
    if (inode->next != NULL)
        inode->next->previous = inode;
    fs->root.next = place->inode = inode;
    simfs_suspect(fs, inode);
    if (kind == FS_SYMLINK && (inode->text = pool_try(fs->pool, OCTO_FS_PATH_BYTES)) == NULL)
        return -ENOMEM;
    return name_change(fs, op, inode, NULL, place);
}

int simfs_open_path(struct fs *fs, const char *path, unsigned flags, struct fs_inode **inode)
{
    struct place place;
    const bool exclusive = (flags & OCTO_FS_O_EXCLUSIVE) != 0;
    int error = resolve(fs, path, !exclusive, &place);

    if (error != 0)
        return error;
    if (place.inode == NULL)
        error =
            (flags & OCTO_FS_O_CREATE) != 0 ? create(fs, OCTO_FS_OPEN, FS_FILE, &place) : -ENOENT;
    else if (exclusive || place.inode->kind == FS_DIRECTORY)
        error = exclusive ? -EEXIST : -EISDIR;
    if (error != 0)
        return error;
    memcpy(place.inode->path, place.path, sizeof place.path);
    *inode = place.inode;
    return 0;
}

static int make(struct fs *fs, const struct octo_fs_request *request)
{
    const char *const text = request->target;
    struct place place;
    int error = resolve_unused(fs, request->path, &place);

    if (error != 0 || request->op == OCTO_FS_MKDIR)
        return error != 0 ? error : create(fs, OCTO_FS_MKDIR, FS_DIRECTORY, &place);
    if (text == NULL || text[0] == '\0')
        return text == NULL ? -EINVAL : -ENOENT;
    if (strlen(text) >= OCTO_FS_PATH_BYTES)
        return -ENAMETOOLONG;
    error = create(fs, OCTO_FS_SYMLINK, FS_SYMLINK, &place);
    if (error == 0)
        memcpy(place.inode->text, text, strlen(text) + 1);
    return error;
}

static int link_path(struct fs *fs, struct fs_inode *inode, const char *target)
{
    struct place to;
    const int error = inode->kind == FS_DIRECTORY ? -EPERM : resolve_unused(fs, target, &to);

    return error != 0 ? error : name_change(fs, OCTO_FS_LINK, inode, NULL, &to);
}

static int rename_path(struct fs *fs, const struct place *from, const char *target)
{
    const bool directory = from->inode->kind == FS_DIRECTORY;
    bool nested = false;
    struct place to;

    if (from->directory == NULL)
        return -EINVAL;
    int error = resolve(fs, target, false, &to);
    if (error != 0 || to.inode == from->inode)
        return error;
    for (const struct fs_inode *above = to.directory; directory && above != NULL;
         above = above->parent) {
        if (above == from->inode)
            return -EINVAL;
        nested |= above->names.count > 0 && from->directory != to.directory;
    }
    if (to.inode != NULL && (directory || to.inode->kind == FS_DIRECTORY))
        return directory ? -EEXIST : -EISDIR;
    error = name_change(fs, OCTO_FS_RENAME, from->inode, from, &to);
    if (error == 0)
        fs->newest->nested = nested;
    return error;
}

static int64_t list(const struct fs_inode *directory, char *names, size_t size)
{
    size_t used = 0;

    for (const struct fs_entry *entry = directory->first; entry != NULL; entry = entry->next) {
        if (entry->inodes[FS_CACHED] == NULL)
            continue;
        const size_t bytes = strlen(entry->path + entry->name_at) + 1;
        if (used + bytes <= size)
            memcpy(names + used, entry->path + entry->name_at, bytes);
        used += bytes;
    }
    return (int64_t)used;
}

static int64_t read_link(const struct fs_inode *inode, const struct octo_fs_request *request)
{
    if (inode->kind != FS_SYMLINK)
        return -EINVAL;
    const size_t size = octo_min_u64(strlen(inode->text), request->size);
    if (size > 0)
        memcpy(request->buffer, inode->text, size);
    return (int64_t)size;
}

int64_t simfs_on_path(struct fs *fs, const struct octo_fs_request *request, uint64_t horizon)
{
    const enum octo_fs_op op = request->op;
    const bool follow = op == OCTO_FS_STAT || op == OCTO_FS_LIST || op == OCTO_FS_SYNC_DIRECTORY;
    struct place place;

    if (op == OCTO_FS_MKDIR || op == OCTO_FS_SYMLINK)
        return make(fs, request);
    const int error = resolve_existing(fs, request->path, follow, &place);
    if (error != 0)
        return error;
    if (op == OCTO_FS_RENAME)
        return rename_path(fs, &place, request->target);
    if (op == OCTO_FS_LINK)
        return link_path(fs, place.inode, request->target);
    if (op == OCTO_FS_READLINK)
        return read_link(place.inode, request);
    const bool for_file = op == OCTO_FS_UNLINK || op == OCTO_FS_STAT;
    if ((place.inode->kind == FS_DIRECTORY) == for_file)
        return for_file ? -EISDIR : -ENOTDIR;
    if (op == OCTO_FS_STAT)
        return (int64_t)place.inode->content.size[FS_CACHED];
    if (op == OCTO_FS_LIST)
        return list(place.inode, request->buffer, request->size);
    if (op == OCTO_FS_SYNC_DIRECTORY) {
        simfs_sync(fs, place.inode, &(struct octo_fs_request){.op = op}, horizon);
        return 0;
    }
    if (place.directory == NULL)
        return -EINVAL;
    if (op == OCTO_FS_RMDIR && list(place.inode, NULL, 0) > 0)
        return -ENOTEMPTY;
    return name_change(fs, op, place.inode, &place, NULL);
}
