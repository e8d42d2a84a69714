/* Whether a backup fits in the node that is restored from it. Private to server/backup/. */
#ifndef OCTO_SERVER_BACKUP_CAPACITY_H
#define OCTO_SERVER_BACKUP_CAPACITY_H

#include "server/backup/backup_file.h"
#include "server/backup/runner.h"

/* octo_capacity_check checks that the runner's node has the capacity for `limits`, and that the
 * state fits in those that are lower than the backup's. It describes its errors:
 * - ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY: a setting is too low.
 * - FULL: the host has no memory to load the state.
 * - Any other error comes from octo_snapshot_measure. */
enum octo_err octo_capacity_check(const struct octo_runner *runner,
                                  const struct octo_backup_file *backup,
                                  const struct octo_limits *limits) OCTO_MUST_USE;

#endif
