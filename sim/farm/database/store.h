/* The database of results. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_DATABASE_STORE_H
#define OCTO_SIM_FARM_DATABASE_STORE_H

#include "sim/farm/run/tasks.h"

#include <sqlite3.h>
#include <sys/types.h>

/* With a scenario's name, this is the key of its shards' `block` in the table meta. */
#define FARM_BLOCK_KEY "shard block %s"

/* This ends the replay command of a run whose seed has left out what a list of --findings says. */
#define FARM_STEERED " # may differ, because this run left something out"

/* In SQL, this says of a row with a column `replay` that its seed has avoided no known defect. */
#define FARM_AVOIDS_NOTHING \
    "(replay NOT GLOB '" SIM_REPLAY_AVOIDS "' AND replay NOT GLOB '*" FARM_STEERED "')"

/* A defect among the failures, as farm_defects_find has found it. The store owns the strings, each
 * of which may be NULL, and which are those of struct farm_notes. */
struct farm_defect {
    struct cause cause;
    char scenario[OCTO_SCENARIO_NAME_BYTES]; /* "" for linked code */
    bool is_known;
    bool is_leftover; /* It stands for the runs of a symptom that no list has placed. */
    char *needs, *plan, *picture, *reason, *kept, *text;
    const struct findings *findings; /* the list of --findings, and its entry; or NULL */
    const struct defect *defect;
};

struct farm_store {
    sqlite3 *db;
    sqlite3_stmt *has, *put, *put_features, *put_pair, *put_kind;
    struct sim_pairs stored; /* the pairs that this process has already written */
    const char *path;
    ino_t inode; /* of the file that a farm writes; 0: none */
    bool open;   /* a transaction is open */
    bool failed;
    bool outdated;                         /* An input has changed, so it takes no more results. */
    bool has_baseline;                     /* see baseline.h */
    const struct farm_arguments *known_of; /* NULL: there is no --known */
    struct findings *lists[FARM_SCENARIOS_MAX]; /* of --findings, in the order of the scenarios */
    uint32_t list_count;
    struct farm_defect *defects;
    size_t defect_count;
};

/* farm_store_create opens or creates the database for a farm with these arguments. It refuses one
 * from another build, other inputs, another state machine or other flags. farm_store_read opens an
 * existing database, or a migrated copy of an old one, which it leaves unchanged. On failure, both
 * print an error, close the store and return false. */
bool farm_store_create(struct farm_store *store, const struct farm_arguments *arguments,
                       const struct octo_machine *machine) OCTO_MUST_USE;
bool farm_store_read(struct farm_store *store, const char *path) OCTO_MUST_USE;

/* farm_store_create_empty creates a database that has only the tables. It returns false after
 * printing an error. Close the store in either case. */
bool farm_store_create_empty(struct farm_store *store, const char *path) OCTO_MUST_USE;

/* farm_store_defect checks a whole file. It returns NULL if the file is an intact database that a
 * farm has written to, and otherwise a constant text that says what is wrong. */
const char *farm_store_defect(const char *path);

/* farm_store_know makes the SQL function is_known follow the arguments' --known. Until
 * then it is false. The arguments must outlive the store. */
void farm_store_know(struct farm_store *store, const struct farm_arguments *arguments);

/* farm_store_attach attaches what farm_store_read would open, under the name `other`. Call it
 * outside of a transaction, and detach it with SQL. */
bool farm_store_attach(struct farm_store *store, const char *path) OCTO_MUST_USE;

bool farm_store_has(struct farm_store *store, const char *scenario, uint64_t seed);

/* farm_store_put adds a row. farm_store_commit makes all rows so far durable, and waits for other
 * processes that are reading the database. farm_store_try_commit does not wait, and leaves the rows
 * to the next commit instead. Errors stick in store->failed. */
void farm_store_put(struct farm_store *store, const struct farm_arguments *arguments,
                    const struct octo_machine *machine, const struct farm_result *result);
void farm_store_commit(struct farm_store *store);
void farm_store_try_commit(struct farm_store *store);

/* farm_store_end records that the farm ran to completion. */
void farm_store_end(struct farm_store *store);

/* farm_store_close commits and closes the database. It returns false if anything was not stored. */
bool farm_store_close(struct farm_store *store);

/* Wrappers of SQLite that print only the first error, and record it in store->failed.
 * farm_store_prepare returns a statement that the caller finalizes, or NULL on an error.
 * farm_store_step returns true if there is a row; a NULL statement is an error. */
bool farm_store_execute(struct farm_store *store, const char *text);
sqlite3_stmt *farm_store_prepare(struct farm_store *store, const char *text) OCTO_MUST_USE;
bool farm_store_step(struct farm_store *store, sqlite3_stmt *statement);

/* farm_store_fail treats SQLite's latest error in the same way, and returns false. */
bool farm_store_fail(struct farm_store *store);

/* farm_store_count returns the number that a query selects, or 0 after an error. */
uint64_t farm_store_count(struct farm_store *store, const char *text);

/* farm_store_says copies the value of a key in the table meta, or "" if there is none.
 * farm_store_agree writes a value if the key has none yet, and returns false if it has a different
 * one. */
void farm_store_says(struct farm_store *store, const char *key, char *out, size_t capacity);
bool farm_store_agree(struct farm_store *store, const char *key, const char *value) OCTO_MUST_USE;

/* farm_store_damaged reports content that no farm could have written, unless an error has been
 * reported already, and sets store->failed. */
void farm_store_damaged(struct farm_store *store, const char *what);

#endif
