#include "vfs/posixdisk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum presence { IN_PLACE, ABSENT, REPLACED };

/* This asks for no timestamps. Once they have been read, recent versions of Linux update them at
 * the next write, which makes that write and its sync much slower. Some sandboxes refuse statx. */
static bool inode_at(int directory, const char *path, int flags, struct posixdisk_inode *inode)
{
    struct statx extended;
    struct stat status;

    if (statx(directory, path, flags, STATX_INO, &extended) == 0) {
        inode->device = makedev(extended.stx_dev_major, extended.stx_dev_minor);
        inode->number = extended.stx_ino;
        return true;
    }
    if (errno != EPERM || fstatat(directory, path, &status, flags) != 0)
        return false;
    *inode = (struct posixdisk_inode){.device = status.st_dev, .number = status.st_ino};
    return true;
}

bool posixdisk_inode_of(int descriptor, struct posixdisk_inode *inode)
{
    return inode_at(descriptor, "", AT_EMPTY_PATH, inode);
}

/* An inode's number is not reused while it is open. Other errors, such as that of a failing device
 * or of a process that has dropped its privileges, say nothing about the name. */
static enum presence presence_of(int directory, const char *path,
                                 const struct posixdisk_inode *inode)
{
    struct posixdisk_inode found;

    if (!inode_at(directory, path, 0, &found))
        return errno == ENOENT || errno == ENOTDIR || errno == ESTALE ? ABSENT : IN_PLACE;
    return found.device == inode->device && found.number == inode->number ? IN_PLACE : REPLACED;
}

bool posixdisk_watch_begin(struct octo_posixdisk *disk, const char *path)
{
    struct posixdisk_watch *watch = &disk->watch;
    const size_t size = strlen(path) + sizeof "/" POSIXDISK_LOCK_NAME;

    watch->path = strdup(path);
    watch->lock_path = malloc(size);
    if (watch->path == NULL || watch->lock_path == NULL)
        return false;
    (void)snprintf(watch->lock_path, size, "%s/" POSIXDISK_LOCK_NAME, path);
    /* The program may change its working directory later. */
    if (path[0] != '/' && (watch->origin = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC)) < 0)
        return false;
    return posixdisk_inode_of(disk->directory, &watch->directory) &&
           posixdisk_inode_of(disk->lock, &watch->lock);
}

void posixdisk_watch_end(struct octo_posixdisk *disk)
{
    if (disk->watch.origin >= 0)
        close(disk->watch.origin);
    free(disk->watch.path);
    free(disk->watch.lock_path);
}

/* The caller holds files_lock. */
static void note(struct posixdisk_watch *watch, const char *file, enum presence presence)
{
    if (presence == IN_PLACE || atomic_load(&watch->failed))
        return;
    (void)snprintf(watch->found.file, sizeof watch->found.file, "%s", file);
    watch->found.replaced = presence == REPLACED;
    atomic_store(&watch->failed, true);
}

/* One look-up of the lock's whole path also covers the directory and its mount. */
static void lock_check(struct octo_posixdisk *disk)
{
    struct posixdisk_watch *watch = &disk->watch;
    const enum presence lock = presence_of(watch->origin, watch->lock_path, &watch->lock);

    if (lock == IN_PLACE)
        return;
    const enum presence directory = presence_of(watch->origin, watch->path, &watch->directory);
    pthread_mutex_lock(&disk->files_lock);
    note(watch, "", directory);
    note(watch, POSIXDISK_LOCK_NAME, lock);
    pthread_mutex_unlock(&disk->files_lock);
}

static enum presence file_presence(const struct octo_posixdisk *disk,
                                   const struct posixdisk_file *file, struct octo_file name,
                                   char text[POSIXDISK_NAME_BYTES])
{
    if (name.kind == OCTO_FILE_NONE) /* The disk has removed it. */
        return IN_PLACE;
    posixdisk_name(name, text);
    return presence_of(disk->directory, text, &file->inode);
}

/* The caller holds files_lock, so the disk itself changes no name meanwhile. */
static void file_check(struct octo_posixdisk *disk, const struct posixdisk_file *file)
{
    char text[POSIXDISK_NAME_BYTES] = "";
    const enum presence presence = file_presence(disk, file, file->name, text);

    note(&disk->watch, text, presence);
}

/* The first look-up is made without the lock, which the writes to both log copies need. */
bool posixdisk_in_place(struct octo_posixdisk *disk, const struct posixdisk_file *file)
{
    char text[POSIXDISK_NAME_BYTES];

    lock_check(disk);
    pthread_mutex_lock(&disk->files_lock);
    const struct octo_file name = file->name;
    pthread_mutex_unlock(&disk->files_lock);
    if (file_presence(disk, file, name, text) != IN_PLACE) {
        pthread_mutex_lock(&disk->files_lock);
        file_check(disk, file);
        pthread_mutex_unlock(&disk->files_lock);
    }
    return !atomic_load(&disk->watch.failed);
}

void posixdisk_watch_all(struct octo_posixdisk *disk)
{
    lock_check(disk);
    pthread_mutex_lock(&disk->files_lock);
    for (const struct posixdisk_file *file = disk->files; file != NULL; file = file->next)
        file_check(disk, file);
    pthread_mutex_unlock(&disk->files_lock);
}

void octo_watch_request(struct octo_posixdisk *disk)
{
    pthread_mutex_lock(&disk->queue_lock);
    disk->watch.requested = true;
    pthread_mutex_unlock(&disk->queue_lock);
    pthread_cond_signal(&disk->submitted);
}

const struct octo_displacement *octo_watch_result(struct octo_posixdisk *disk)
{
    return atomic_load(&disk->watch.failed) ? &disk->watch.found : NULL;
}
