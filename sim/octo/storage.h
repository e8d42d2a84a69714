/* This is what the files about the disks of Octo's nodes share. It is private to sim/octo/. */
#ifndef OCTO_SIM_OCTO_STORAGE_H
#define OCTO_SIM_OCTO_STORAGE_H

#include "sim/octo/replicas.h"

/* budget_allows says whether the node's copy of a file may be corrupted now, and
 * budget_allows_double whether both log copies may. budget_allows_read says whether a read of the
 * file may be misdirected, and notes that it is. */
bool budget_allows(const struct octo_world *world, octo_node_id id, struct octo_file file);
bool budget_allows_double(const struct octo_world *world, octo_node_id id);
bool budget_allows_read(struct octo_world *world, octo_node_id id, struct octo_file file);

/* budget_spend records that a file of the node is being corrupted. budget_unspent returns true if
 * no file of the node is corrupt now. */
void budget_spend(struct octo_world *world, octo_node_id id, struct octo_file file);
bool budget_unspent(const struct octo_world *world, octo_node_id id);

/* These are `rot` and `rot_inject` of struct octo_engine_storage. */
void rot_inject_drawn(struct octo_world *world, enum octo_fault fault, uint64_t bits);
void rot_inject(struct octo_world *world, const struct octo_plan_line *line);

/* rot_read_back may corrupt a sector that a ready node is about to read. */
void rot_read_back(struct octo_world *world, octo_node_id id, const struct octo_disk_op *op);

#endif
