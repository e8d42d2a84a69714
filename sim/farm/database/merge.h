/* Combines the databases of shards. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_MERGE_H
#define OCTO_SIM_FARM_DATABASE_MERGE_H

#include "sim/farm/database/store.h"

/* farm_merge creates the database files[0] from the other files, in any order, and prints which
 * shards it contains. The inputs must agree in everything but the shard, or nothing is created. An
 * input that is empty, damaged or absent is skipped with a warning. The exit status is 2 if nothing
 * was created or an input was absent. */
enum sim_exit farm_merge(const struct farm_arguments *arguments);

#endif
