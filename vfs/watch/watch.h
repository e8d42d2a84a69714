/* The POSIX disk keeps its files open, so it could go on writing after they have lost their names.
 * It therefore watches that the path of the directory still leads to its lock, and that each name
 * still leads to its open file.
 *
 * Each sync checks the lock and its own file afterwards. Once a check has failed, every sync fails
 * with IO, so nothing is acknowledged that the next start would not find.
 */
#ifndef OCTO_VFS_WATCH_WATCH_H
#define OCTO_VFS_WATCH_WATCH_H

#include "vfs/vfs.h"

struct octo_displacement {
    char file[32]; /* This is the name in the directory, or "" for the directory itself. */
    bool replaced; /* Something else is at that path now. Otherwise nothing is. */
};

/* octo_watch_request has a thread of the disk check all open files. It does not wait. */
void octo_watch_request(struct octo_posixdisk *disk);

/* octo_watch_result returns what the first failed check has found, or NULL. The disk owns it. */
const struct octo_displacement *octo_watch_result(struct octo_posixdisk *disk);

#endif
