/* The commands of server/backup/ in a world of whole servers, and the property "backup".
 *
 * A command takes no virtual time. All of its choices derive from `bits`, including whether it is
 * first interrupted by an error or a power loss and then repeated. A violation ends the run.
 */
#ifndef OCTO_SIM_OCTO_SERVER_BACKUPS_BACKUPS_H
#define OCTO_SIM_OCTO_SERVER_BACKUPS_BACKUPS_H

#include "sim/octo/server/cluster.h"

/* backups_init is called before a process starts on an unformatted disk. It sometimes runs `init`.
 * Otherwise the process formats the disk itself, under the faults of the world. */
void backups_init(struct octo_world *world, octo_node_id machine);
/* backups_init_now runs the command in any case. */
void backups_init_now(struct octo_world *world, octo_node_id machine, uint64_t bits);

/* backups_while_down is called before a process starts on a formatted disk. The operator sometimes
 * backs that up first, in whatever state a crash has left it. */
void backups_while_down(struct octo_world *world, octo_node_id machine);

/* backups_erase empties the directory of a machine that is down. */
void backups_erase(struct octo_world *world, octo_node_id machine);

/* backups_copy_take copies the durable image of a machine's directory. backups_copy_end replaces
 * the directory of a machine that is down with that copy, unless `machine` is 0, and discards the
 * copy. No command may run in between. */
void backups_copy_take(struct octo_world *world, octo_node_id machine);
void backups_copy_end(struct octo_world *world, octo_node_id machine);

/* backups_take makes a backup of a machine. `least` is the node's answer to "snapshot", or 0 if the
 * node is stopped. backups_recover makes one from a set of stopped machines. They return false if
 * the command has failed, which it may do only if it has read damage that the node's other log copy
 * does not make up for, or if the node has lost entries or never had any. They may find the files
 * of a stopped node damaged, and then save what is left. */
bool backups_take(struct octo_world *world, octo_node_id machine, octo_index least, uint64_t bits);
bool backups_recover(struct octo_world *world, uint32_t survivors, uint64_t bits);

/* backups_exist returns true if there is a backup to restore, however old it is. */
bool backups_exist(const struct octo_world *world);

/* backups_restore restores the latest backup while all machines are stopped. It chooses the new
 * members, and changes the IDs, the settings and the oracles. All other machines become spare. It
 * returns false if there is no backup, and the old cluster may continue. */
bool backups_restore(struct octo_world *world, uint64_t bits);

#endif
