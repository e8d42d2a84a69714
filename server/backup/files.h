/* Paths, error messages and the files of a node's directory. Private to server/backup/. */
#ifndef OCTO_SERVER_BACKUP_FILES_H
#define OCTO_SERVER_BACKUP_FILES_H

#include "server/backup/backup.h"

#define OCTO_PATH_BYTES_MAX 4096u /* The system refuses longer paths. */

#define OCTO_NAME_LOCK      "lock"
#define OCTO_NAME_MACHINE   "machine"   /* It names the state machine, unless that is octod's. */
#define OCTO_NAME_RESTORING "restoring" /* It exists while a restore is incomplete. */
#define OCTO_NAME_SNAPSHOT  "snapshot-" /* A number of ten digits follows. */
#define OCTO_NAME_SPARE     OCTO_NAME_SNAPSHOT "0000000000"

/* The capacity exceeds the system's limit, so a path that was cut short names no other file. */
struct octo_path {
    char text[OCTO_PATH_BYTES_MAX + 64];
};

/* These functions write "directory/name", or "file" followed by a suffix, and return the text. */
const char *octo_path_in(struct octo_path *path, const char *directory, const char *name);
const char *octo_path_beside(struct octo_path *path, const char *file, const char *suffix);

bool octo_path_exists(const struct octo_storage *storage, const char *path);
bool octo_path_is_directory(const struct octo_storage *storage, const char *path);

/* octo_path_create makes a new, private file, which is to become `file`. It removes a leftover one,
 * whose owner, mode and open descriptors would give others the data. It describes an error. */
enum octo_err octo_path_create(const struct octo_storage *storage, const char *path,
                               const char *file) OCTO_MUST_USE;

/* octo_path_publish durably renames a file that has been synced. It describes an error. */
enum octo_err octo_path_publish(const struct octo_storage *storage, const char *from,
                                const char *to) OCTO_MUST_USE;

/* octo_storage_fail writes the error message and returns `err`. */
__attribute__((format(printf, 3, 4))) enum octo_err octo_storage_fail(
    const struct octo_storage *storage, enum octo_err err, const char *format, ...);

/* octo_storage_check returns `err`, which a host function has just returned. If that is an error,
 * the function first writes the host's description of it after the path. */
enum octo_err octo_storage_check(const struct octo_storage *storage, const char *path,
                                 enum octo_err err) OCTO_MUST_USE;

/* octo_name_reserved returns true if a node, or a command on its directory, may use a file of this
 * name there. */
bool octo_name_reserved(const char *name);

/* The following functions work on the files that a kernel keeps in a directory. They describe their
 * errors, except for octo_node_files_remove, which also cleans up after other errors. */
enum octo_err octo_node_files_count(const struct octo_storage *storage, const char *directory,
                                    uint32_t *count) OCTO_MUST_USE;
enum octo_err octo_node_files_copy(const struct octo_storage *storage, const char *from,
                                   const char *to) OCTO_MUST_USE;
enum octo_err octo_node_files_remove(const struct octo_storage *storage,
                                     const char *directory) OCTO_MUST_USE;

/* octo_restored_cluster returns the identity of a cluster that is restored under `cluster_id`.
 * `origin` stands for the backup and the founders. */
uint64_t octo_restored_cluster(uint64_t cluster_id, uint64_t origin);

/* octo_cluster_matches returns true if settings with `cluster_id` fit a node of `cluster`. */
bool octo_cluster_matches(uint64_t cluster, uint64_t cluster_id);

/* octo_directory_known returns VERSION, and describes it, if a later release has used the
 * directory. */
enum octo_err octo_directory_known(const struct octo_storage *storage,
                                   const char *directory) OCTO_MUST_USE;

#endif
