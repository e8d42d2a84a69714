#include "sim/farm/database/listings.h"
#include "sim/base/texts.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>

/* These are the digests of INPUT_ENTRY. A merge keeps the greater one. */
enum entry_kind { ENTRY_NONE, ENTRY_INPUT, ENTRY_OUTPUT };

static_assert(INPUT_CONTENTS == 2 && INPUT_LISTING == 3 && INPUT_ENTRY == 4 && ENTRY_INPUT == 1,
              "the queries have these numbers");

/* In SQL, this selects the rows of the scenario ?1 for the names in the directory ?2. */
#define IN_DIRECTORY                                     \
    "scenario=?1 AND path>?2||'/' AND path<?2||'0' AND " \
    "NOT instr(substr(path, length(?2)+2), '/')"

struct directory {
    struct farm_store *store;
    const char *scenario, *key;
};

/* The caller finalizes the statement. */
static sqlite3_stmt *directory_query(const struct directory *directory, const char *text)
{
    sqlite3_stmt *const statement = farm_store_prepare(directory->store, text);

    (void)sqlite3_bind_text(statement, 1, directory->scenario, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(statement, 2, directory->key, -1, SQLITE_STATIC);
    return statement;
}

/* Copies the next name of a listing, and moves on. False: there is none. */
static bool name_next(const char **at, char name[NAME_MAX + 1])
{
    const size_t size = strcspn(*at + 1, "/");

    (void)snprintf(name, NAME_MAX + 1, "%.*s", (int)size, *at + 1);
    *at += size > 0 ? size + 1 : 0;
    return size > 0;
}

/* ---- Logs ------------------------------------------------------------------------------------ */

/* A name such as "20-errors" is that of a numbered part of a configuration. */
static bool is_log(const char *name)
{
    return fnmatch("+([0-9])*([!.])", name, FNM_EXTMATCH) != 0 &&
           (fnmatch("?(*[-_.])@(log?(s)|?(std)out|output|?(std)err|errors)*([-_.0-9])?(txt|gz)",
                    name, FNM_EXTMATCH) == 0 ||
            fnmatch("*.@(db|sqlite|sqlite3)?(-journal|-wal|-shm)", name, FNM_EXTMATCH) == 0);
}

/* Says whether the programs of a database have opened a log with the suffix of this one. */
static bool log_is_input(const struct directory *directory, const char *database, const char *name)
{
    const char *const suffix = strrchr(name, '.');
    char query[256];
    bool found = false;

    if (suffix == NULL)
        return false;
    (void)snprintf(query, sizeof query,
                   "SELECT path FROM %s.input WHERE aspect=2 AND " IN_DIRECTORY, database);
    sqlite3_stmt *const rows = directory_query(directory, query);
    while (!found && farm_store_step(directory->store, rows)) {
        const char *const opened = last_name((const char *)sqlite3_column_text(rows, 0));
        const char *const dot = strrchr(opened, '.');
        found = dot != NULL && strcmp(dot, suffix) == 0 && is_log(opened);
    }
    (void)sqlite3_finalize(rows);
    return found;
}

/* Says whether a name may come and go. Editors and NFS leave files anywhere. The folders below the
 * scenario's are for its programs, so nothing there is taken for a log. */
static bool is_exempt(const struct directory *directory, const char *database, const char *name)
{
    static const char below[] = "/octo/files/";

    return fnmatch("@(.*.sw?|.#*|#*#|*~|.nfs*)", name, FNM_EXTMATCH) == 0 ||
           (strncmp(directory->key, below, sizeof below - 1) != 0 && is_log(name) &&
            !log_is_input(directory, database, name));
}

/* ---- One database ---------------------------------------------------------------------------- */

static void entries_put(const struct directory *directory, const char *names, enum entry_kind entry)
{
    sqlite3_stmt *const put =
        directory_query(directory, "INSERT OR REPLACE INTO input VALUES(?1, ?2||'/'||?3, 4, ?4)");

    for (char name[NAME_MAX + 1]; name_next(&names, name); (void)sqlite3_reset(put)) {
        (void)sqlite3_bind_text(put, 3, name, -1, SQLITE_STATIC);
        (void)sqlite3_bind_int(put, 4, (int)entry);
        (void)farm_store_step(directory->store, put);
    }
    (void)sqlite3_finalize(put);
}

static void first_listing_put(const struct directory *directory, const char *names)
{
    sqlite3_stmt *const put =
        directory_query(directory, "INSERT OR IGNORE INTO input VALUES(?1, ?2, 3, 1) RETURNING 1");
    const bool is_first = farm_store_step(directory->store, put);

    (void)sqlite3_finalize(put);
    if (is_first)
        entries_put(directory, names, ENTRY_INPUT);
}

static bool new_name_find(const struct directory *directory, const char *names,
                          char name[NAME_MAX + 1])
{
    sqlite3_stmt *const get = directory_query(
        directory, "SELECT digest FROM input WHERE scenario=?1 AND path=?2||'/'||?3 AND aspect=4");
    bool found = false;

    while (!found && name_next(&names, name)) {
        (void)sqlite3_bind_text(get, 3, name, -1, SQLITE_STATIC);
        const int entry =
            farm_store_step(directory->store, get) ? sqlite3_column_int(get, 0) : ENTRY_NONE;
        (void)sqlite3_reset(get);
        found = entry != ENTRY_INPUT && !is_exempt(directory, "main", name) &&
                (entry == ENTRY_NONE || (is_log(name) && log_is_input(directory, "main", name)));
    }
    (void)sqlite3_finalize(get);
    return found;
}

static bool missing_name_find(const struct directory *directory, const char *names,
                              char name[NAME_MAX + 1])
{
    sqlite3_stmt *const rows = directory_query(
        directory, "SELECT path FROM input WHERE aspect=4 AND digest=1 AND " IN_DIRECTORY);
    char enclosed[NAME_MAX + 3];
    bool found = false;

    while (!found && farm_store_step(directory->store, rows)) {
        (void)snprintf(name, NAME_MAX + 1, "%s",
                       last_name((const char *)sqlite3_column_text(rows, 0)));
        (void)snprintf(enclosed, sizeof enclosed, "/%s/", name);
        found = strstr(names, enclosed) == NULL && !is_exempt(directory, "main", name);
    }
    (void)sqlite3_finalize(rows);
    return found;
}

/* A redirected stream is an output only while its command runs, so the database remembers it. The
 * list of --known is usually written after the first failure. */
static void outputs_put(const struct directory *directory, const char *outputs, const char *known)
{
    char enclosed[NAME_MAX + 3];

    entries_put(directory, outputs, ENTRY_OUTPUT);
    (void)snprintf(enclosed, sizeof enclosed, "/%s/", known != NULL ? last_name(known) : "");
    entries_put(directory, enclosed, ENTRY_OUTPUT);
}

bool farm_listing_differs(struct farm_store *store, const struct farm_arguments *arguments,
                          const char *scenario, const struct input_fact *fact,
                          char how[FARM_CHANGE_BYTES])
{
    const struct directory directory = {store, scenario, fact->key};
    struct input_listing present;
    const bool exists = programs_support()->fact_digest(&(struct input_fact){
                            fact->programs, INPUT_LISTING, fact->key, 0, &present}) != 0;
    const char *const names = fact->listing != NULL ? fact->listing->names : present.names;
    char name[NAME_MAX + 1];

    how[0] = '\0';
    first_listing_put(&directory, names);
    outputs_put(&directory, present.outputs, arguments->known_path);
    if (!exists)
        (void)snprintf(how, FARM_CHANGE_BYTES, "is missing");
    else if (new_name_find(&directory, names, name))
        (void)snprintf(how, FARM_CHANGE_BYTES, "has changed: %s is new", name);
    else if (missing_name_find(&directory, names, name))
        (void)snprintf(how, FARM_CHANGE_BYTES, "has changed: %s is missing", name);
    free(present.names);
    free(present.outputs);
    return how[0] != '\0';
}

/* ---- Two databases --------------------------------------------------------------------------- */

/* This selects the names of one database that the other lacks, although it has their directory. */
#define ONLY_IN(one, other)                                                                      \
    "SELECT scenario, rtrim(rtrim(path, replace(path, '/', '')), '/') AS folder, path FROM " one \
    ".input WHERE aspect=4 AND digest=1"                                                         \
    " AND (scenario, path) NOT IN (SELECT scenario, path FROM " other ".input WHERE aspect=4)"   \
    " AND (scenario, folder) IN (SELECT scenario, path FROM " other ".input WHERE aspect=3)"

bool farm_listings_conflict(struct farm_store *store, char path[FARM_CHANGE_BYTES])
{
    sqlite3_stmt *const rows =
        farm_store_prepare(store, ONLY_IN("other", "main") " UNION ALL " ONLY_IN("main", "other"));
    bool found = false;

    while (!found && farm_store_step(store, rows)) {
        const struct directory directory = {store, (const char *)sqlite3_column_text(rows, 0),
                                            (const char *)sqlite3_column_text(rows, 1)};
        const char *const entry = (const char *)sqlite3_column_text(rows, 2);
        const char *const name = last_name(entry);
        found = !is_exempt(&directory, "main", name) || !is_exempt(&directory, "other", name);
        (void)snprintf(path, FARM_CHANGE_BYTES, "%s", entry);
    }
    (void)sqlite3_finalize(rows);
    return found;
}
