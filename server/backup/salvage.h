/* The backup of a node that may have lost entries. Private to server/backup/. */
#ifndef OCTO_SERVER_BACKUP_SALVAGE_H
#define OCTO_SERVER_BACKUP_SALVAGE_H

#include "server/backup/backup.h"

/* octo_backup_salvage is octo_backup_take, unless a stopped node has lost acknowledged entries. It
 * then fills *loss, which it otherwise leaves unchanged, and saves the newest intact snapshot with
 * the entries that connect to it. If nothing is left, it writes no file, and told->index is 0.
 * With NULL for `loss`, such a node is refused. */
enum octo_err octo_backup_salvage(const struct octo_storage *storage, const char *directory,
                                  const char *file, struct octo_shim_backup *told,
                                  struct octo_loss *loss) OCTO_MUST_USE;

#endif
