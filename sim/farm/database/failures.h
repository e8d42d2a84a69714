/* The failed runs of a database, as a list of defects needs them. Private to sim/farm/.
 *
 * The table `cause` has what each had. The temporary table `member` says to which of
 * store->defects it belongs, if any, and whether it is known. */
#ifndef OCTO_SIM_FARM_DATABASE_FAILURES_H
#define OCTO_SIM_FARM_DATABASE_FAILURES_H

#include "sim/defects/list.h"
#include "sim/farm/database/rows.h"

#define FARM_FAILURES_SCHEMA                                                       \
    "CREATE TABLE IF NOT EXISTS cause(scenario TEXT, seed INTEGER, left_out TEXT," \
    " classes TEXT NOT NULL, fault_count INTEGER NOT NULL, places TEXT NOT NULL,"  \
    " PRIMARY KEY(scenario, seed, left_out)) STRICT, WITHOUT ROWID;"

#define FARM_FAILURES_TEMPORARY_SCHEMA                                                     \
    "CREATE TEMP TABLE member(scenario TEXT, seed INTEGER, left_out TEXT, defect INTEGER," \
    " is_excused INTEGER, PRIMARY KEY(scenario, seed, left_out)) WITHOUT ROWID;"

/* farm_left_out_text returns the column `left_out` of a run. Free it with sqlite3_free. */
char *farm_left_out_text(const struct omission *omission);

/* farm_cause_put needs a transaction. farm_causes_merge adds those of the database `other`. */
void farm_cause_put(struct farm_store *store, const char *scenario, const char *left_out,
                    const struct farm_result *result);
[[nodiscard]] bool farm_causes_merge(struct farm_store *store);

/* The strings are valid until the next row is read. */
struct farm_failure {
    struct failure failure;
    bool has_cause; /* Otherwise, as in earlier releases, only its symptom is known. */
    const char *left_out, *verdict;
    uint64_t turn;   /* among the scenario's runs with its symptom, from 1 */
    bool is_listed;  /* by a line of --known that is no `avoid` */
    bool is_avoided; /* Only a line `avoid` lists it, so its cause decides. */
};

/* These read the failures of a scenario by their seeds, like runs. `plain` has the lines of --known
 * that are no `avoid`. */
void farm_failures_open(struct farm_rows *rows, struct farm_store *store, const char *scenario);
bool farm_failures_next(struct farm_rows *rows, const struct sim_known *plain,
                        struct farm_failure *out);

/* `defect` is an index of store->defects, or -1. */
void farm_member_put(struct farm_store *store, const char *scenario,
                     const struct farm_failure *failure, int64_t defect, bool is_known);

#endif
