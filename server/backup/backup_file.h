/* The file of a backup: a header and a snapshot (docs/internals/formats.md, "Backup"). Private to
 * server/backup/. All functions describe their errors. */
#ifndef OCTO_SERVER_BACKUP_BACKUP_FILE_H
#define OCTO_SERVER_BACKUP_BACKUP_FILE_H

#include "server/backup/files.h"

/* This is a verified backup, which is in memory while it is open. */
struct octo_backup_file {
    struct octo_shim_backup told;
    struct octo_snapshot_facts facts;
    uint64_t name; /* This random number distinguishes the backup from all others. */
    /* If the members had never changed, they are the nodes 1 .. founder_count. This is 0 if they
     * had, and in a backup of an earlier release. */
    uint32_t founder_count;
    const uint8_t *snapshot; /* The snapshot has told.bytes bytes. */
    void *work;              /* This is the scratch buffer for kernel/adopt.h. */

    const uint8_t *bytes;
    uint64_t size;
};

/* octo_backup_file_open returns the errors of a damaged file that shim/shim.h lists for a restore.
 * After an error, nothing needs to be closed. */
enum octo_err octo_backup_file_open(const struct octo_storage *storage, const char *file,
                                    struct octo_backup_file *backup) OCTO_MUST_USE;
void octo_backup_file_close(const struct octo_storage *storage, struct octo_backup_file *backup);

/* octo_backup_file_write makes `file` from the newest snapshot in a directory, whose node may be
 * running. It returns NOT_FOUND if no snapshot reaches the index `least`. */
enum octo_err octo_backup_file_write(const struct octo_storage *storage, const char *directory,
                                     octo_index least, const char *file,
                                     struct octo_shim_backup *told) OCTO_MUST_USE;

/* octo_backup_is_ahead orders two states of one cluster. */
bool octo_backup_is_ahead(const struct octo_shim_backup *a, const struct octo_shim_backup *b);

/* octo_backup_publish durably renames the backup that `told` describes to `file`. It returns STALE
 * if that is a newer backup of the same cluster, unless the storage accepts that. */
enum octo_err octo_backup_publish(const struct octo_storage *storage, const char *from,
                                  const char *file,
                                  const struct octo_shim_backup *told) OCTO_MUST_USE;

/* octo_backup_name_check returns RANGE, and describes it, if a backup under this name could harm
 * the node in whose directory it would lie. */
enum octo_err octo_backup_name_check(const struct octo_storage *storage,
                                     const char *file) OCTO_MUST_USE;

#endif
