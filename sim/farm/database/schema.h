/* The tables of a farm's database, and the migration of older ones. Private to sim/farm/.
 *
 * After farm_schema_make or farm_schema_read, a store has every table, the temporary ones too. The
 * functions return false after printing an error. */
#ifndef OCTO_SIM_FARM_DATABASE_SCHEMA_H
#define OCTO_SIM_FARM_DATABASE_SCHEMA_H

#include "sim/farm/database/store.h"

/* farm_schema_make creates or migrates the tables in place, in a transaction that it leaves open.
 */
[[nodiscard]] bool farm_schema_make(struct farm_store *store);

/* farm_schema_read never writes to the file, which may be read-only or a shard of an older farm. If
 * that lacks a table, the store turns to a migrated temporary copy. */
[[nodiscard]] bool farm_schema_read(struct farm_store *store);

/* farm_schema_copy replaces the store's database of this name with the main one of `from`. */
[[nodiscard]] bool farm_schema_copy(struct farm_store *store, const char *name, sqlite3 *from);

#endif
