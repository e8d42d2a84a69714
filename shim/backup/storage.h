/* Real files and clocks for the commands of server/backup/. Private to shim/. */
#ifndef OCTO_SHIM_BACKUP_STORAGE_H
#define OCTO_SHIM_BACKUP_STORAGE_H

#include "server/backup/backup.h"
#include "vfs/vfs.h"

#include <sys/stat.h>

struct octo_system_storage {
    struct octo_storage storage;
    struct octo_posixdisk *disk;
    uint32_t disk_busy;
    int lock;
    struct stat created; /* This describes the file of the latest `create`, or is all 0. */
    char error[OCTO_SHIM_WHY_BYTES];
};

/* octo_system_storage initializes `system`, which holds no resources between commands. */
const struct octo_storage *octo_system_storage(struct octo_system_storage *system, char *why,
                                               size_t why_bytes);

/* The following functions call the octo_directory_* functions of server/backup/ on real files. */
bool octo_owner_of(const char *directory, struct octo_owner *owner) OCTO_MUST_USE;
bool octo_commit_file_of(const char *directory,
                         uint8_t bytes[OCTO_COMMIT_FILE_BYTES]) OCTO_MUST_USE;
uint64_t octo_cluster_of(const char *directory, uint64_t cluster_id);
bool octo_restore_ended(const char *directory, char *why, size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_claim_check(const char *directory, const struct octo_machine *machine,
                               bool claim, char *why, size_t why_bytes) OCTO_MUST_USE;

#endif
