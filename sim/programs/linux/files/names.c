/* The calls that make, move and remove names, and the working directory. They check their arguments
 * in the order of Linux, which decides between several errors. */
#include "sim/programs/linux/calls.h"

#include <unistd.h>

int directory_changeable(const struct thread *thread, const struct inode *directory)
{
    if (inode_is_read_only(directory))
        return -EROFS;
    if (directory_is_removed(directory))
        return -ENOENT;
    return inode_permits(&thread->user, directory, W_OK | X_OK) ? 0 : -EACCES;
}

/* Returns 0, or the negative errno of an attempt to give something the name of a place. */
static int addition_check(const struct thread *thread, const struct place *place, bool directory)
{
    if (place->inode != NULL || place->file != NULL)
        return -EEXIST;
    if (place->slash && !directory)
        return -ENOENT;
    return directory_changeable(thread, place->directory);
}

/* Returns 0, or the negative errno of an attempt to remove a name that is expected to be that of a
 * directory, or not. */
static int removal_check(const struct thread *thread, const struct place *place, bool directory)
{
    const int error = directory_changeable(thread, place->directory);

    if (error != 0)
        return error;
    if ((place->directory->mode & S_ISVTX) != 0 && !user_owns(&thread->user, place->directory) &&
        !user_owns(&thread->user, place->inode))
        return -EPERM;
    if (directory != S_ISDIR(place->inode->mode))
        return directory ? -ENOTDIR : -EISDIR;
    if (place->inode->top != place->directory->top || place->inode->mounts > 0)
        return -EBUSY;
    /* Otherwise the input would come back. */
    return place->inode->input != NULL ? directory_complete(model_of(thread), place->directory) : 0;
}

/* Returns 0 for a file or an empty directory, and otherwise a negative errno. */
static int emptiness_check(const struct thread *thread, struct inode *inode)
{
    const int error = S_ISDIR(inode->mode) ? directory_complete(model_of(thread), inode) : 0;

    return inode->node->children > 0 ? -ENOTEMPTY : error;
}

/* This is name_change with its effect on the times. */
static int names_change(struct thread *thread, enum octo_fs_op op, struct inode *inode,
                        const struct place *from, const struct place *to)
{
    const struct file_event event = {from == NULL ? EVENT_CREATE
                                     : to == NULL ? EVENT_DELETE
                                                  : EVENT_RENAME,
                                     NULL, from != NULL ? from : to, to};
    const int error = file_event_begin(thread, &event)
                          ? name_change(model_of(thread), op, inode, from, to)
                          : -EINTR;

    if (error != 0)
        return error;
    inode->changed = timespec_of(computer_wall(thread->computer));
    if (from != NULL)
        inode_touch(thread->computer, from->directory);
    if (to != NULL)
        inode_touch(thread->computer, to->directory);
    if (to != NULL && to->inode != NULL)
        to->inode->changed = inode->changed;
    notify_names(thread->computer, inode, from, to);
    file_event_end(thread, &event);
    return 0;
}

/* ---- New names ------------------------------------------------------------------------------- */

int place_create(struct thread *thread, struct place *place, uint32_t mode, const char *target)
{
    int error = addition_check(thread, place, S_ISDIR(mode));

    octo_assert(S_ISLNK(mode) == (target != NULL));
    if (error != 0)
        return error;
    const struct file_event event = {.kind = EVENT_CREATE, .place = place};
    if (!file_event_begin(thread, &event))
        return -EINTR;
    struct inode *const inode =
        inode_new(thread, place->directory, S_ISLNK(mode) ? mode : mode & ~thread->process->umask);
    if (S_ISDIR(mode))
        inode->mode |= place->directory->mode & S_ISGID;
    if (target != NULL) {
        inode->target = model_string(model_of(thread), target);
        inode->size = strlen(target);
    }
    if ((error = name_create(model_of(thread), inode, place)) != 0)
        return error;
    inode_touch(thread->computer, place->directory);
    notify_names(thread->computer, inode, NULL, place);
    place->inode = inode;
    file_event_end(thread, &event);
    return 0;
}

static int path_create(struct thread *thread, int base, guest_ptr path, uint32_t mode,
                       const char *target)
{
    struct place place;
    const int error = path_read(thread, base, path, RESOLVE_NAME, &place);

    return error != 0 ? error : place_create(thread, &place, mode, target);
}

int64_t call_mkdirat(struct thread *thread, int base, guest_ptr path, uint32_t mode)
{
    return path_create(thread, base, path, S_IFDIR | (mode & 01777), NULL);
}

int64_t call_mknodat(struct thread *thread, int base, guest_ptr path, uint32_t mode)
{
    const uint32_t type = (mode & S_IFMT) != 0 ? mode & S_IFMT : S_IFREG;

    if ((type == S_IFCHR || type == S_IFBLK) && user_can(&thread->user, CAP_MKNOD))
        return model_refuse(thread, EPERM, "mknod of a device");
    if (type == S_IFCHR || type == S_IFBLK || type == S_IFDIR)
        return -EPERM;
    if (type != S_IFREG && type != S_IFIFO && type != S_IFSOCK)
        return -EINVAL;
    return path_create(thread, base, path, type | (mode & 07777), NULL);
}

int64_t call_symlinkat(struct thread *thread, guest_ptr target, int base, guest_ptr path)
{
    char text[PATH_BYTES];
    const int error = guest_string(thread, target, text, sizeof text);

    if (error != 0)
        return error;
    return text[0] == '\0' ? -ENOENT : path_create(thread, base, path, S_IFLNK | 0777, text);
}

int64_t call_linkat(struct thread *thread, int old_base, guest_ptr old_path, int new_base,
                    guest_ptr new_path, uint32_t flags)
{
    const int how = ((flags & AT_SYMLINK_FOLLOW) != 0 ? RESOLVE_FOLLOW : 0) |
                    ((flags & AT_EMPTY_PATH) != 0 ? RESOLVE_EMPTY : 0);
    struct place from, to;

    if ((flags & ~(uint32_t)(AT_SYMLINK_FOLLOW | AT_EMPTY_PATH)) != 0)
        return -EINVAL;
    int error = path_existing(thread, old_base, old_path, how, &from);
    if (error == 0)
        error = path_read(thread, new_base, new_path, RESOLVE_NAME, &to);
    if (error != 0 || (error = addition_check(thread, &to, false)) != 0)
        return error;
    if (from.inode == NULL || from.inode->top != to.directory->top)
        return -EXDEV;
    if (S_ISDIR(from.inode->mode))
        return -EPERM;
    if (inode_links(from.inode) == 0 && !from.inode->linkable)
        return -ENOENT;
    error = names_change(thread, OCTO_FS_LINK, from.inode, NULL, &to);
    from.inode->linkable &= error != 0;
    return error;
}

/* ---- Removals and renames -------------------------------------------------------------------- */

int64_t call_unlinkat(struct thread *thread, int base, guest_ptr path, uint32_t flags)
{
    const bool directory = flags == AT_REMOVEDIR;
    struct place place;

    if (flags != 0 && !directory)
        return -EINVAL;
    int error = path_read(thread, base, path, RESOLVE_NAME, &place);
    if (error != 0)
        return error;
    if (name_is_dots(place.name) && !directory)
        return -EISDIR;
    if (strcmp(place.name, "..") == 0)
        return -ENOTEMPTY;
    if (strcmp(place.name, ".") == 0)
        return place.inode == thread->computer->root ? -EBUSY : -EINVAL;
    if (place.inode == NULL)
        return -ENOENT;
    if (place.slash && !directory)
        return S_ISDIR(place.inode->mode) ? -EISDIR : -ENOTDIR;
    if ((error = removal_check(thread, &place, directory)) != 0 ||
        (error = emptiness_check(thread, place.inode)) != 0)
        return error;
    return names_change(thread, directory ? OCTO_FS_RMDIR : OCTO_FS_UNLINK, place.inode, &place,
                        NULL);
}

static bool contains(const struct inode *ancestor, const struct inode *directory)
{
    while (directory != ancestor && directory != directory->top)
        directory = inode_parent(directory);
    return directory == ancestor;
}

/* These are the errors of a rename that come before one of a file to itself succeeds. */
static int rename_paths_check(const struct place *from, const struct place *to, bool replaces)
{
    if (from->directory->top != to->directory->top)
        return -EXDEV;
    if (name_is_dots(from->name))
        return -EBUSY;
    if (name_is_dots(to->name))
        return replaces ? -EBUSY : -EEXIST;
    if (inode_is_read_only(from->directory))
        return -EROFS;
    if (from->inode == NULL)
        return -ENOENT;
    if (to->inode != NULL && !replaces)
        return -EEXIST;
    if (!S_ISDIR(from->inode->mode) && (from->slash || to->slash))
        return -ENOTDIR;
    if (S_ISDIR(from->inode->mode) && contains(from->inode, to->directory))
        return -EINVAL;
    return to->inode != NULL && contains(to->inode, from->directory) ? -ENOTEMPTY : 0;
}

static int rename_check(const struct thread *thread, const struct place *from,
                        const struct place *to)
{
    const bool directory = S_ISDIR(from->inode->mode);
    int error = removal_check(thread, from, directory);

    if (error == 0)
        error = to->inode != NULL ? removal_check(thread, to, directory)
                                  : directory_changeable(thread, to->directory);
    if (error != 0)
        return error;
    if (directory && from->directory != to->directory &&
        !inode_permits(&thread->user, from->inode, W_OK))
        return -EACCES; /* Its ".." would change. */
    return to->inode != NULL ? emptiness_check(thread, to->inode) : 0;
}

int64_t call_renameat2(struct thread *thread, int old_base, guest_ptr old_path, int new_base,
                       guest_ptr new_path, uint32_t flags)
{
    struct place from, to;

    if (flags == RENAME_EXCHANGE)
        return model_refuse(thread, EINVAL, "RENAME_EXCHANGE");
    if ((flags & ~(uint32_t)RENAME_NOREPLACE) != 0)
        return -EINVAL;
    int error = path_read(thread, old_base, old_path, RESOLVE_NAME, &from);
    if (error == 0)
        error = path_read(thread, new_base, new_path, RESOLVE_NAME, &to);
    if (error == 0)
        error = rename_paths_check(&from, &to, flags == 0);
    if (error != 0 || from.inode == to.inode)
        return error;
    error = rename_check(thread, &from, &to);
    return error != 0 ? error : names_change(thread, OCTO_FS_RENAME, from.inode, &from, &to);
}

/* ---- Symbolic links -------------------------------------------------------------------------- */

static int link_text(const struct thread *thread, const struct inode *inode, char text[PATH_BYTES])
{
    if (inode == NULL || !S_ISLNK(inode->mode))
        return -EINVAL;
    return inode->target != NULL ? snprintf(text, PATH_BYTES, "%s", inode->target)
                                 : proc_link_read(thread, inode, text);
}

int64_t call_readlinkat(struct thread *thread, int base, guest_ptr path, guest_ptr buffer,
                        int capacity)
{
    char text[PATH_BYTES];
    struct place place;

    if (capacity <= 0)
        return -EINVAL;
    const int error =
        path == 0 ? -EFAULT : path_existing(thread, base, path, RESOLVE_EMPTY, &place);
    if (error != 0)
        return error;
    if (place.directory == NULL && (place.inode == NULL || !S_ISLNK(place.inode->mode)))
        return -ENOENT; /* The path is empty. */
    int size = link_text(thread, place.inode, text);
    if (size < 0)
        return size;
    inode_accessed(thread->computer, place.inode);
    size = size < capacity ? size : capacity;
    return guest_write(thread, buffer, text, (size_t)size) != 0 ? -EFAULT : size;
}

/* ---- The working directory ------------------------------------------------------------------- */

/* After ENAMETOOLONG, the C library finds the path by itself. */
int64_t call_getcwd(struct thread *thread, guest_ptr buffer, size_t capacity)
{
    char path[PATH_BYTES];

    if (directory_is_removed(thread->process->directory))
        return -ENOENT;
    if (!inode_path(thread->process->directory, path))
        return -ENAMETOOLONG;
    const size_t size = strlen(path) + 1;
    if (size > capacity)
        return -ERANGE;
    return guest_write(thread, buffer, path, size) != 0 ? -EFAULT : (int64_t)size;
}

static int directory_enter(struct thread *thread, struct inode *inode)
{
    if (inode == NULL || !S_ISDIR(inode->mode))
        return -ENOTDIR;
    if (!inode_permits(&thread->user, inode, X_OK))
        return -EACCES;
    thread->process->directory = inode;
    return 0;
}

int64_t call_chdir(struct thread *thread, guest_ptr path)
{
    struct place place;
    const int error = path_existing(thread, AT_FDCWD, path, RESOLVE_FOLLOW, &place);

    return error != 0 ? error : directory_enter(thread, place.inode);
}

int64_t call_fchdir(struct thread *thread, int descriptor)
{
    const struct file *const file = descriptor_file(thread->process, (uint32_t)descriptor);

    return file == NULL ? -EBADF : directory_enter(thread, file->inode);
}

/* ---- The older forms ------------------------------------------------------------------------- */

int64_t call_mkdir(struct thread *thread, guest_ptr path, uint32_t mode)
{
    return call_mkdirat(thread, AT_FDCWD, path, mode);
}

int64_t call_mknod(struct thread *thread, guest_ptr path, uint32_t mode)
{
    return call_mknodat(thread, AT_FDCWD, path, mode);
}

int64_t call_symlink(struct thread *thread, guest_ptr target, guest_ptr path)
{
    return call_symlinkat(thread, target, AT_FDCWD, path);
}

int64_t call_link(struct thread *thread, guest_ptr old_path, guest_ptr new_path)
{
    return call_linkat(thread, AT_FDCWD, old_path, AT_FDCWD, new_path, 0);
}

int64_t call_unlink(struct thread *thread, guest_ptr path)
{
    return call_unlinkat(thread, AT_FDCWD, path, 0);
}

int64_t call_rmdir(struct thread *thread, guest_ptr path)
{
    return call_unlinkat(thread, AT_FDCWD, path, AT_REMOVEDIR);
}

int64_t call_rename(struct thread *thread, guest_ptr old_path, guest_ptr new_path)
{
    return call_renameat2(thread, AT_FDCWD, old_path, AT_FDCWD, new_path, 0);
}

int64_t call_renameat(struct thread *thread, int old_base, guest_ptr old_path, int new_base,
                      guest_ptr new_path)
{
    return call_renameat2(thread, old_base, old_path, new_base, new_path, 0);
}

int64_t call_readlink(struct thread *thread, guest_ptr path, guest_ptr buffer, int capacity)
{
    return call_readlinkat(thread, AT_FDCWD, path, buffer, capacity);
}
