/* Opening files. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/sdk/stand_ins.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <sys/mman.h>
#include <unistd.h>

#define LARGE_FILE 0100000 /* Linux sets this flag, which the C library defines as 0. */
#define NAMELESS   (O_TMPFILE & ~O_DIRECTORY)
#define PATH_FLAGS (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define KNOWN_FLAGS                                                                           \
    (PATH_FLAGS | O_ACCMODE | O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC | O_APPEND | O_NONBLOCK | \
     O_SYNC | O_ASYNC | O_DIRECT | O_NOATIME | O_TMPFILE)
#define MEMFD_NAME_BYTES 250u

/* This says whether a descriptor keeps the contents of its file. */
static bool holds_contents(const struct file_kind *kind, const struct inode *inode)
{
    return kind == &regular_kind || (kind == &path_kind && S_ISREG(inode->mode) && inode->writable);
}

static void path_release(struct file *file)
{
    if (holds_contents(&path_kind, file->inode))
        inode_close(file->computer->model, file->inode);
}

const struct file_kind path_kind = {.name = "path", .release = path_release};

static bool is_running(const struct computer *computer, const struct inode *inode)
{
    const struct process *process = computer->processes;

    while (process != NULL && (process->program != inode || process->threads == NULL))
        process = process->next;
    return process != NULL;
}

int open_check(const struct thread *thread, const struct inode *inode, int flags)
{
    const bool writes = (flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC) != 0;
    const uint32_t wanted = (writes ? W_OK : 0u) | ((flags & O_ACCMODE) != O_WRONLY ? R_OK : 0u);

    if ((flags & O_DIRECTORY) != 0 && !S_ISDIR(inode->mode))
        return -ENOTDIR;
    if ((flags & O_PATH) != 0)
        return 0;
    if (S_ISLNK(inode->mode))
        return -ELOOP;
    if (S_ISDIR(inode->mode) && (writes || (flags & O_CREAT) != 0))
        return -EISDIR;
    if (writes && inode_is_read_only(inode) && !S_ISFIFO(inode->mode))
        return -EROFS;
    if (!inode_permits(&thread->user, inode, wanted))
        return -EACCES;
    if ((flags & O_NOATIME) != 0 && !user_owns(&thread->user, inode))
        return -EPERM;
    if (S_ISSOCK(inode->mode))
        return -ENXIO;
    if (writes && is_running(thread->computer, inode))
        return -ETXTBSY;
    return (flags & O_DIRECT) != 0 && !S_ISREG(inode->mode) ? -EINVAL : 0;
}

static const struct file_kind *kind_of(const struct inode *inode, int flags)
{
    if ((flags & O_PATH) != 0)
        return &path_kind;
    if (inode->device != NULL)
        return inode->device;
    return S_ISDIR(inode->mode) ? &directory_kind : &regular_kind;
}

static int64_t descriptor_open(struct thread *thread, struct inode *inode, int flags)
{
    const struct file_kind *const kind = kind_of(inode, flags);
    int64_t error = 0;

    if (kind != &path_kind && pty_opens(thread->process, inode))
        return pty_open(thread, inode, flags);
    if (kind == &regular_kind && S_ISFIFO(inode->mode))
        return pipe_open(thread, inode, flags);
    if (kind == &regular_kind && (flags & O_TRUNC) != 0)
        error = inode_resize(thread, inode, 0);
    if (error == 0 && holds_contents(kind, inode))
        error = inode_open(thread, inode);
    if (error == 0 && kind == &regular_kind && (flags & O_ACCMODE) != O_RDONLY)
        error = inode_copy_up(thread, inode);
    if (error != 0)
        return error;
    struct file *const file = file_create(thread->computer, kind, sizeof *file, flags);
    file->inode = inode;
    inode->writers += kind == &regular_kind && file_allows(file, true);
    disk_open(file);
    sdk_file_open(file);
    if (kind != &path_kind)
        notify_use(thread->computer, inode, IN_OPEN);
    return descriptor_add(thread->process, file, flags);
}

/* On a disk, the file has the name that Linux shows for it, but only in the trace. */
static int64_t nameless_open(struct thread *thread, struct inode *directory, int flags,
                             uint32_t mode)
{
    char name[24];

    if (directory == NULL || !S_ISDIR(directory->mode))
        return -ENOTDIR;
    int error = directory_changeable(thread, directory);
    if (error != 0)
        return error;
    struct inode *const inode = inode_new(thread, directory, mode & ~thread->process->umask);
    inode->linkable = (flags & O_EXCL) == 0;
    if (inode->disk != NULL) {
        if ((error = inode_attach(model_of(thread), inode)) != 0)
            return error;
        (void)snprintf(name, sizeof name, "#%llu", (unsigned long long)inode->node->number);
        (void)simfs_path_text(directory->node, name, inode->node->path);
    }
    return descriptor_open(thread, inode, flags & ~O_TRUNC);
}

/* This opens a descriptor again, as /dev/stdout does, if its file has no inode. */
static int64_t descriptor_reopen(struct thread *thread, struct file *file, int flags)
{
    if ((flags & O_DIRECTORY) != 0)
        return -ENOTDIR;
    if (file->kind->type == S_IFIFO)
        return pipe_reopen(thread, file, flags);
    if (file->kind->type != S_IFCHR)
        return -ENXIO;
    return descriptor_add(thread->process, file, flags);
}

static bool flags_are_valid(int flags)
{
    if ((flags & (O_CREAT | O_DIRECTORY)) == (O_CREAT | O_DIRECTORY))
        return false;
    return (flags & NAMELESS) == 0 ||
           ((flags & O_DIRECTORY) != 0 && (flags & O_ACCMODE) != O_RDONLY);
}

int64_t call_openat(struct thread *thread, int base, guest_ptr path, int flags, uint32_t mode)
{
    flags = (flags & O_PATH) != 0 ? flags & PATH_FLAGS : (flags & KNOWN_FLAGS) | LARGE_FILE;
    mode = S_IFREG | (mode & 07777);
    const bool creates = (flags & O_CREAT) != 0, exclusive = creates && (flags & O_EXCL) != 0;
    const int how = ((flags & O_NOFOLLOW) != 0 || exclusive ? 0 : RESOLVE_FOLLOW) |
                    (creates ? RESOLVE_CREATE : 0);
    struct place place;

    if (thread->retry)
        return pipe_open(thread, NULL, flags);
    if (!flags_are_valid(flags))
        return -EINVAL;
    if (descriptors_exhausted(thread->process)) /* before anything is created or truncated */
        return -EMFILE;
    int error = (creates ? path_read : path_existing)(thread, base, path, how, &place);
    if (error != 0)
        return error;
    if ((flags & NAMELESS) != 0)
        return nameless_open(thread, place.inode, flags, mode);
    if (exclusive || (place.inode == NULL && place.file == NULL)) {
        error = place_create(thread, &place, mode, NULL);
        return error != 0 ? error : descriptor_open(thread, place.inode, flags & ~O_TRUNC);
    }
    if (place.inode == NULL)
        return descriptor_reopen(thread, place.file, flags);
    if ((error = open_check(thread, place.inode, flags)) != 0 ||
        ((flags & O_PATH) == 0 && (error = disk_open_error(place.inode)) != 0))
        return error;
    const int64_t failure = stand_in_find(thread, model_of(thread)->path, flags, &place.inode);
    return failure != 0 ? failure : descriptor_open(thread, place.inode, flags);
}

int64_t call_open(struct thread *thread, guest_ptr path, int flags, uint32_t mode)
{
    return call_openat(thread, AT_FDCWD, path, flags, mode);
}

int64_t call_creat(struct thread *thread, guest_ptr path, uint32_t mode)
{
    return call_openat(thread, AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

int64_t call_memfd_create(struct thread *thread, guest_ptr name, uint32_t flags)
{
    struct computer *const computer = thread->computer;
    char text[MEMFD_NAME_BYTES];

    if ((flags & MFD_HUGETLB) != 0)
        return model_refuse(thread, EINVAL, "MFD_HUGETLB");
    if ((flags & ~(MFD_CLOEXEC | MFD_ALLOW_SEALING)) != 0)
        return -EINVAL;
    const int error = guest_string(thread, name, text, sizeof text);
    if (error != 0)
        return error == -ENAMETOOLONG ? -EINVAL : error;
    return descriptor_open(thread, inode_new(thread, computer->mounts[MOUNT_SHM], S_IFREG | 0777),
                           O_RDWR | LARGE_FILE | ((flags & MFD_CLOEXEC) != 0 ? O_CLOEXEC : 0));
}
