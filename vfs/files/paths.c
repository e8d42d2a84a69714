/* The operations of sim/files.h that name their files by paths. */
#include "vfs/files/files.h"

#include <errno.h>

#define LINKS_MAX 40u

/* This is where a path leads. */
struct place {
    struct fs_inode *directory; /* This is NULL if the path ends at the root, or with "..". */
    struct fs_inode *inode;     /* This is NULL if the name is unused. */
    uint32_t name_at, used;
    char path[OCTO_FS_PATH_BYTES]; /* This has no symbolic link, empty component, "." or "..". */
};

static int place_enter(struct place *place, const char *name, size_t length)
{
    place->name_at = place->used + (place->used > 0);
    if (place->name_at + length >= OCTO_FS_PATH_BYTES)
        return -ENAMETOOLONG;
    place->path[place->used] = '/';
    memcpy(place->path + place->name_at, name, length);
    place->used = place->name_at + (uint32_t)length;
    place->path[place->used] = '\0';
    place->directory = place->inode;
    place->inode = simfs_find(place->directory, place->path + place->name_at);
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

/* ---- Operations ------------------------------------------------------------------------------ */

static struct fs_name name_of(const struct place *place)
{
    return (struct fs_name){place->directory, place->path + place->name_at, place->path};
}

static int name_add(struct fs *fs, enum octo_fs_op op, struct fs_inode *inode,
                    const struct place *place)
{
    const struct fs_name name = name_of(place);

    return simfs_name_change(fs, op, inode, NULL, &name);
}

static int create(struct fs *fs, enum octo_fs_op op, enum fs_kind kind, struct place *place)
{
    struct fs_inode *const inode = place->inode = simfs_inode_create(fs, kind);

    if (inode == NULL ||
        (kind == FS_SYMLINK && (inode->text = pool_try(fs->pool, OCTO_FS_PATH_BYTES)) == NULL))
        return -ENOMEM;
    return name_add(fs, op, inode, place);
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

    return error != 0 ? error : name_add(fs, OCTO_FS_LINK, inode, &to);
}

static int rename_path(struct fs *fs, const struct place *from, const char *target)
{
    const bool directory = from->inode->kind == FS_DIRECTORY;
    struct place to;

    if (from->directory == NULL)
        return -EINVAL;
    const int error = resolve(fs, target, false, &to);
    if (error != 0 || to.inode == from->inode)
        return error;
    for (const struct fs_inode *above = to.directory; directory && above != NULL;
         above = above->parent) {
        if (above == from->inode)
            return -EINVAL;
    }
    if (to.inode != NULL && (directory || to.inode->kind == FS_DIRECTORY))
        return directory ? -EEXIST : -EISDIR;
    const struct fs_name names[] = {name_of(from), name_of(&to)};
    return simfs_name_change(fs, OCTO_FS_RENAME, from->inode, &names[0], &names[1]);
}

static int64_t list(const struct fs_inode *directory, char *names, size_t size)
{
    size_t used = 0;

    for (const struct fs_entry *entry = directory->first; entry != NULL; entry = entry->next) {
        if (entry->inodes[FS_CACHED] == NULL)
            continue;
        const size_t bytes = strlen(entry->name) + 1;
        if (used + bytes <= size)
            memcpy(names + used, entry->name, bytes);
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
    if (op == OCTO_FS_RMDIR && place.inode->children > 0)
        return -ENOTEMPTY;
    const struct fs_name name = name_of(&place);
    return simfs_name_change(fs, op, place.inode, &name, NULL);
}
