/* Backups: a node's state as one file, docs/formats.md, "Backup". Private to shim/. */
#ifndef OCTO_SHIM_BACKUP_BACKUP_H
#define OCTO_SHIM_BACKUP_BACKUP_H

#include "shim/shim.h"

/* A whole backup, in memory as long as it is open. */
struct octo_backup {
    struct octo_shim_backup told;
    struct octo_limits limits; /* that a node which is made from it needs room for */
    uint64_t name;             /* no other backup's */
    const uint8_t *snapshot;   /* told.bytes of them */
    void *room;                /* octo_adopt_bytes */

    void *map;
    size_t map_bytes;
};

/* octo_backup_open verifies all of a file. MALFORMED: it is no backup; VERSION: of a newer octoctl;
 * CHECKSUM: damaged, or not whole; NOT_FOUND, IO: what the system says; FULL: no memory. */
enum octo_err octo_backup_open(const char *file, struct octo_backup *backup, char *why,
                               size_t why_bytes) OCTO_MUST_USE;
void octo_backup_close(struct octo_backup *backup);

/* octo_backup_write makes `file` of the newest snapshot in a node's directory, beside it and
 * verified before it gets its name. The node may be running. NOT_FOUND: there is no snapshot of
 * `least` or above; else as octo_backup_open. */
enum octo_err octo_backup_write(const char *directory, octo_index least, const char *file,
                                struct octo_shim_backup *told, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* octo_backup_named: whether the name that the file was just given is durable; else errno. */
bool octo_backup_named(const char *file) OCTO_MUST_USE;

#endif
