/* The attributes of files and of file systems. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <unistd.h>
#include <utime.h>

#define TERMINAL_MAJOR 136u /* of pseudo-terminals, by which the C library knows a terminal */
#define DISK_BLOCKS    (1u << 24)
#define FLAGS_VALID    0x20 /* in f_flags */
#define LOOKUP_FLAGS   ((uint32_t)(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH))
#define STATUS_FLAGS   (LOOKUP_FLAGS | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE)
/* ext4 has this range of times. */
#define SECONDS_LEAST  ((time_t)INT32_MIN)
#define SECONDS_MOST   ((time_t)15032385535)

/* Makes the place of a descriptor. `opened` excludes those of O_PATH. */
static int descriptor_place(const struct thread *thread, int descriptor, bool opened,
                            struct place *place)
{
    struct file *const file = descriptor_file(thread->process, (uint32_t)descriptor);

    if (file == NULL || (opened && file->kind == &path_kind))
        return -EBADF;
    *place = (struct place){.inode = file->inode, .file = file};
    return 0;
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* A count of 1 tells programs that they cannot infer the subdirectories from it. */
static nlink_t links_count(const struct inode *inode)
{
    if (!inode->writable)
        return 1;
    if (!S_ISDIR(inode->mode))
        return inode_links(inode);
    if (directory_is_removed(inode))
        return 0;
    return inode->input != NULL ? 1 : 2 + inode->node->subdirectories;
}

static dev_t device_number(const struct file_kind *kind)
{
    if (kind == &terminal_kind)
        return makedev(TERMINAL_MAJOR, 0);
    if (kind == &pty_master_kind)
        return makedev(5, 2);
    if (kind == &null_kind)
        return makedev(1, 3);
    if (kind == &full_kind)
        return makedev(1, 7);
    return makedev(1, kind == &zero_kind ? 5 : 9);
}

static void place_status(const struct thread *thread, const struct place *place,
                         struct stat *status)
{
    const struct timespec start = timespec_of(model_of(thread)->settings.date_ns);
    const struct inode nameless = {.owner = thread->user.uid.files,
                                   .group = thread->user.gid.files,
                                   .accessed = start,
                                   .modified = start,
                                   .changed = start};
    const struct inode *const inode = place->inode != NULL ? place->inode : &nameless;
    const struct file_kind *const kind = place->inode != NULL ? inode->device : place->file->kind;

    memset(status, 0, sizeof *status);
    status->st_dev = inode_device(place->inode);
    status->st_mode = place->inode != NULL ? inode->mode : kind->type | 0600;
    status->st_ino = place->inode != NULL ? inode->number : place->file->number;
    status->st_nlink = links_count(inode);
    status->st_uid = inode->owner;
    status->st_gid = inode->group;
    if (S_ISCHR(status->st_mode))
        status->st_rdev = inode->device_number != 0 ? inode->device_number : device_number(kind);
    status->st_size = (off_t)(S_ISDIR(inode->mode) ? PAGE_BYTES : inode->size);
    status->st_blksize = PAGE_BYTES;
    status->st_blocks = (blkcnt_t)(octo_align_up((uint64_t)status->st_size, PAGE_BYTES) / 512);
    status->st_atim = inode->accessed;
    status->st_mtim = inode->modified;
    status->st_ctim = inode->changed;
}

static int status_write(struct thread *thread, const struct place *place, guest_ptr buffer)
{
    struct stat status;

    place_status(thread, place, &status);
    return guest_write(thread, buffer, &status, sizeof status);
}

int64_t call_newfstatat(struct thread *thread, int base, guest_ptr path, guest_ptr buffer,
                        uint32_t flags)
{
    struct place place;

    if ((flags & ~STATUS_FLAGS) != 0)
        return -EINVAL;
    const int error = path_existing(thread, base, path, resolve_how(flags), &place);
    return error != 0 ? error : status_write(thread, &place, buffer);
}

int64_t call_fstat(struct thread *thread, int descriptor, guest_ptr buffer)
{
    struct place place;
    const int error = descriptor_place(thread, descriptor, false, &place);

    return error != 0 ? error : status_write(thread, &place, buffer);
}

static struct statx_timestamp timestamp_of(struct timespec time)
{
    return (struct statx_timestamp){.tv_sec = time.tv_sec, .tv_nsec = (uint32_t)time.tv_nsec};
}

int64_t call_statx(struct thread *thread, int base, guest_ptr path, uint32_t flags, uint32_t mask,
                   guest_ptr buffer)
{
    struct place place;
    struct stat status;

    if ((flags & ~STATUS_FLAGS) != 0 || (flags & AT_STATX_SYNC_TYPE) == AT_STATX_SYNC_TYPE ||
        (mask & STATX__RESERVED) != 0)
        return -EINVAL;
    const int error = path_existing(thread, base, path, resolve_how(flags), &place);
    if (error != 0)
        return error;
    place_status(thread, &place, &status);
    const struct statx extended = {.stx_mask = STATX_BASIC_STATS,
                                   .stx_blksize = PAGE_BYTES,
                                   .stx_nlink = (uint32_t)status.st_nlink,
                                   .stx_uid = status.st_uid,
                                   .stx_gid = status.st_gid,
                                   .stx_mode = (uint16_t)status.st_mode,
                                   .stx_ino = status.st_ino,
                                   .stx_size = (uint64_t)status.st_size,
                                   .stx_blocks = (uint64_t)status.st_blocks,
                                   .stx_atime = timestamp_of(status.st_atim),
                                   .stx_mtime = timestamp_of(status.st_mtim),
                                   .stx_ctime = timestamp_of(status.st_ctim),
                                   .stx_rdev_major = major(status.st_rdev),
                                   .stx_rdev_minor = minor(status.st_rdev),
                                   .stx_dev_minor = minor(status.st_dev)};
    return guest_write(thread, buffer, &extended, sizeof extended);
}

int64_t call_faccessat2(struct thread *thread, int base, guest_ptr path, uint32_t wanted,
                        uint32_t flags)
{
    struct place place;

    if (wanted > (R_OK | W_OK | X_OK) || (flags & ~(LOOKUP_FLAGS | AT_EACCESS)) != 0)
        return -EINVAL;
    const int error = path_existing(thread, base, path, resolve_how(flags), &place);
    if (error != 0)
        return error;
    if (place.inode == NULL)
        return (wanted & X_OK) != 0 ? -EACCES : 0;
    if ((wanted & W_OK) != 0 && inode_is_read_only(place.inode))
        return -EROFS;
    const struct credentials user =
        (flags & AT_EACCESS) != 0 ? thread->user : credentials_real(&thread->user);
    return inode_permits(&user, place.inode, wanted) ? 0 : -EACCES;
}

/* ---- File systems ---------------------------------------------------------------------------- */

static long file_system_type(const struct computer *computer, const struct place *place)
{
    if (place->inode != NULL)
        return device_type(computer, inode_device(place->inode));
    if (place->file->kind->type == S_IFIFO)
        return PIPEFS_MAGIC;
    return place->file->kind->type == S_IFSOCK ? SOCKFS_MAGIC : ANON_INODE_FS_MAGIC;
}

/* A program that finds its disk full may give up, as after an error. */
static int file_system_write(struct thread *thread, const struct place *place, guest_ptr buffer)
{
    const struct inode *const top = place->inode != NULL ? place->inode->top : NULL;
    const bool full = top != NULL && top->disk != NULL && disk_is_full(thread->computer);
    const uint64_t used = DISK_BLOCKS / 16 + (top != NULL ? top->stored / PAGE_BYTES : 0);
    const uint32_t device = inode_device(place->inode);
    const bool read_only =
        top != NULL ? inode_mount(place->inode)->read_only : device == DEVICE_ROOT;
    const uint64_t blocks = device < DEVICE_PROC ? DISK_BLOCKS : 0;
    const uint64_t unused = full || blocks == 0 ? 0 : blocks - used;
    const struct statfs facts = {.f_type = file_system_type(thread->computer, place),
                                 .f_bsize = PAGE_BYTES,
                                 .f_blocks = blocks,
                                 .f_bfree = unused,
                                 .f_bavail = unused,
                                 .f_files = blocks / 4,
                                 .f_ffree = blocks / 8,
                                 .f_namelen = 255,
                                 .f_frsize = PAGE_BYTES,
                                 .f_flags = FLAGS_VALID | (read_only ? ST_RDONLY : ST_RELATIME)};

    octo_assert(used < DISK_BLOCKS);
    thread->computer->disk_failed |= full;
    return guest_write(thread, buffer, &facts, sizeof facts);
}

int64_t call_statfs(struct thread *thread, guest_ptr path, guest_ptr buffer)
{
    struct place place;
    const int error = path_existing(thread, AT_FDCWD, path, RESOLVE_FOLLOW, &place);

    return error != 0 ? error : file_system_write(thread, &place, buffer);
}

int64_t call_fstatfs(struct thread *thread, int descriptor, guest_ptr buffer)
{
    struct place place;
    const int error = descriptor_place(thread, descriptor, false, &place);

    return error != 0 ? error : file_system_write(thread, &place, buffer);
}

/* ---- Modes and owners ------------------------------------------------------------------------ */

/* Returns 0, or the negative errno of a change that only the owner may make. A pipe or a socket has
 * no inode, and forgets such changes. */
static int owner_check(const struct thread *thread, const struct inode *inode)
{
    if (inode == NULL)
        return 0;
    if (inode->proc.entry != NULL)
        return -EPERM;
    if (inode_is_read_only(inode))
        return -EROFS;
    return user_owns(&thread->user, inode) ? 0 : -EPERM;
}

static void mode_change(struct thread *thread, struct inode *inode, uint32_t mode)
{
    inode->mode = (inode->mode & S_IFMT) | (mode & 07777);
    inode->changed = timespec_of(computer_wall(thread->computer));
    notify_use(thread->computer, inode, IN_ATTRIB);
}

static int mode_set(struct thread *thread, struct inode *inode, uint32_t mode)
{
    const int error = owner_check(thread, inode);

    if (error != 0 || inode == NULL)
        return error;
    if (!user_is_in(&thread->user, inode->group) && !user_can(&thread->user, CAP_FSETID))
        mode &= ~(uint32_t)S_ISGID;
    mode_change(thread, inode, mode);
    return 0;
}

int64_t call_fchmodat(struct thread *thread, int base, guest_ptr path, uint32_t mode)
{
    struct place place;
    const int error = path_existing(thread, base, path, RESOLVE_FOLLOW, &place);

    if (error != 0)
        return error;
    if (place.inode != NULL && S_ISLNK(place.inode->mode)) /* by a descriptor of O_PATH */
        return -EOPNOTSUPP;
    return mode_set(thread, place.inode, mode);
}

int64_t call_fchmod(struct thread *thread, int descriptor, uint32_t mode)
{
    struct place place;
    const int error = descriptor_place(thread, descriptor, true, &place);

    return error != 0 ? error : mode_set(thread, place.inode, mode);
}

/* Without the capability, an owner can only choose among its own groups. */
static bool may_give(const struct credentials *own, const struct inode *inode, uint32_t user,
                     uint32_t group)
{
    if (user_can(own, CAP_CHOWN))
        return true;
    return (inode == NULL || inode->owner == own->uid.files) &&
           (user == NO_ID || user == own->uid.files) &&
           (group == NO_ID || user_is_in(own, group) || (inode != NULL && group == inode->group));
}

static int owner_set(struct thread *thread, struct inode *inode, int user, int group)
{
    if (inode != NULL && owner_check(thread, inode) == -EROFS)
        return -EROFS;
    if ((inode != NULL && inode->proc.entry != NULL) ||
        !may_give(&thread->user, inode, (uint32_t)user, (uint32_t)group))
        return user == -1 && group == -1 ? 0 : -EPERM;
    if (inode == NULL)
        return 0;
    inode->owner = user != -1 ? (uint32_t)user : inode->owner;
    inode->group = group != -1 ? (uint32_t)group : inode->group;
    mode_change(thread, inode, S_ISDIR(inode->mode) ? inode->mode : mode_unprivileged(inode->mode));
    return 0;
}

int64_t call_fchownat(struct thread *thread, int base, guest_ptr path, int user, int group,
                      uint32_t flags)
{
    struct place place;

    if ((flags & ~LOOKUP_FLAGS) != 0)
        return -EINVAL;
    const int error = path_existing(thread, base, path, resolve_how(flags), &place);
    return error != 0 ? error : owner_set(thread, place.inode, user, group);
}

int64_t call_fchown(struct thread *thread, int descriptor, int user, int group)
{
    struct place place;
    const int error = descriptor_place(thread, descriptor, true, &place);

    return error != 0 ? error : owner_set(thread, place.inode, user, group);
}

int64_t call_umask(struct thread *thread, uint32_t mask)
{
    const uint32_t old = thread->process->umask;

    thread->process->umask = mask & 0777;
    return old;
}

/* ---- Times ----------------------------------------------------------------------------------- */

static bool time_is_valid(struct timespec time)
{
    return time.tv_nsec == UTIME_NOW || time.tv_nsec == UTIME_OMIT ||
           (time.tv_nsec >= 0 && time.tv_nsec < (long)OCTO_SECOND);
}

static void time_set(struct timespec *time, struct timespec wanted, struct timespec now)
{
    if (wanted.tv_nsec == UTIME_OMIT)
        return;
    *time = wanted.tv_nsec == UTIME_NOW ? now : wanted;
    if (time->tv_sec <= SECONDS_LEAST || time->tv_sec >= SECONDS_MOST)
        *time = (struct timespec){time->tv_sec < 0 ? SECONDS_LEAST : SECONDS_MOST, 0};
}

static uint32_t times_event(const struct timespec times[2])
{
    if (times[0].tv_nsec == UTIME_OMIT)
        return IN_MODIFY;
    return times[1].tv_nsec == UTIME_OMIT ? IN_ACCESS : IN_ATTRIB;
}

/* Without a path, `base` is the file itself. Whoever may write a file may give it the present time.
 */
static int times_set(struct thread *thread, int base, guest_ptr path, uint32_t flags,
                     const struct timespec times[2])
{
    const bool by_descriptor = path == 0 && base != AT_FDCWD;
    struct place place;

    if ((flags & ~(by_descriptor ? 0 : LOOKUP_FLAGS)) != 0)
        return -EINVAL;
    int error = by_descriptor ? descriptor_place(thread, base, true, &place)
                              : path_existing(thread, base, path, resolve_how(flags), &place);
    if (error != 0)
        return error;
    if (!time_is_valid(times[0]) || !time_is_valid(times[1]))
        return -EINVAL;
    error = owner_check(thread, place.inode);
    if (error == -EPERM && times[0].tv_nsec == UTIME_NOW && times[1].tv_nsec == UTIME_NOW)
        error = inode_permits(&thread->user, place.inode, W_OK) ? 0 : -EACCES;
    if (error != 0 || place.inode == NULL || !place.inode->writable)
        return error;
    place.inode->changed = timespec_of(computer_wall(thread->computer));
    time_set(&place.inode->accessed, times[0], place.inode->changed);
    time_set(&place.inode->modified, times[1], place.inode->changed);
    notify_use(thread->computer, place.inode, times_event(times));
    return 0;
}

int64_t call_utimensat(struct thread *thread, int base, guest_ptr path, guest_ptr times,
                       uint32_t flags)
{
    struct timespec given[2] = {{.tv_nsec = UTIME_NOW}, {.tv_nsec = UTIME_NOW}};

    if (times != 0 && guest_read(thread, times, given, sizeof given) != 0)
        return -EFAULT;
    if (given[0].tv_nsec == UTIME_OMIT && given[1].tv_nsec == UTIME_OMIT)
        return 0;
    return times_set(thread, base, path, flags, given);
}

int64_t call_futimesat(struct thread *thread, int base, guest_ptr path, guest_ptr times)
{
    struct timeval given[2];
    struct timespec exact[2];

    if (times == 0)
        return call_utimensat(thread, base, path, 0, 0);
    if (guest_read(thread, times, given, sizeof given) != 0)
        return -EFAULT;
    for (size_t i = 0; i < 2; i++) {
        if ((uint64_t)given[i].tv_usec >= OCTO_SECOND / US)
            return -EINVAL;
        exact[i] = (struct timespec){given[i].tv_sec, given[i].tv_usec * (long)US};
    }
    return times_set(thread, base, path, 0, exact);
}

int64_t call_utime(struct thread *thread, guest_ptr path, guest_ptr times)
{
    struct utimbuf given;

    if (times == 0)
        return call_utimensat(thread, AT_FDCWD, path, 0, 0);
    if (guest_read(thread, times, &given, sizeof given) != 0)
        return -EFAULT;
    return times_set(thread, AT_FDCWD, path, 0,
                     (const struct timespec[]){{given.actime, 0}, {given.modtime, 0}});
}

/* ---- The older forms ------------------------------------------------------------------------- */

int64_t call_utimes(struct thread *thread, guest_ptr path, guest_ptr times)
{
    return call_futimesat(thread, AT_FDCWD, path, times);
}

int64_t call_stat(struct thread *thread, guest_ptr path, guest_ptr buffer)
{
    return call_newfstatat(thread, AT_FDCWD, path, buffer, 0);
}

int64_t call_lstat(struct thread *thread, guest_ptr path, guest_ptr buffer)
{
    return call_newfstatat(thread, AT_FDCWD, path, buffer, AT_SYMLINK_NOFOLLOW);
}

int64_t call_access(struct thread *thread, guest_ptr path, uint32_t wanted)
{
    return call_faccessat2(thread, AT_FDCWD, path, wanted, 0);
}

int64_t call_faccessat(struct thread *thread, int base, guest_ptr path, uint32_t wanted)
{
    return call_faccessat2(thread, base, path, wanted, 0);
}

int64_t call_chmod(struct thread *thread, guest_ptr path, uint32_t mode)
{
    return call_fchmodat(thread, AT_FDCWD, path, mode);
}

int64_t call_chown(struct thread *thread, guest_ptr path, int user, int group)
{
    return call_fchownat(thread, AT_FDCWD, path, user, group, 0);
}

int64_t call_lchown(struct thread *thread, guest_ptr path, int user, int group)
{
    return call_fchownat(thread, AT_FDCWD, path, user, group, AT_SYMLINK_NOFOLLOW);
}
