#include "sim/farm/database/inputs.h"

#include "sim/farm/database/listings.h"
#include "sim/scenario/shard.h"

#include <errno.h>
#include <link.h>
#include <xxhash.h>

/* ---- The simulator --------------------------------------------------------------------------- */

/* A user's state machine or engine may be in a shared library. */
static int object_digest(struct dl_phdr_info *object, size_t info_size, void *context)
{
    static uint8_t bytes[1 << 16];
    uint64_t *const digest = context;
    const char *const path = object->dlpi_name[0] != '\0' ? object->dlpi_name : "/proc/self/exe";
    const bool of_system = strncmp(path, "/lib", 4) == 0 || strncmp(path, "/usr/lib", 8) == 0;
    FILE *const file = of_system ? NULL : fopen(path, "rbe");

    (void)info_size;
    if (file == NULL)
        return 0;
    for (size_t size; (size = fread(bytes, 1, sizeof bytes, file)) != 0;)
        *digest = XXH64(bytes, size, *digest);
    (void)fclose(file);
    return 0;
}

const char *farm_build_text(void)
{
    static char text[128];
    uint64_t digest = 0;

    if (text[0] != '\0')
        return text;
    (void)dl_iterate_phdr(object_digest, &digest);
    (void)snprintf(text, sizeof text, "%s %016llx", sim_build_text(), (unsigned long long)digest);
    return text;
}

/* ---- What the seeds avoid -------------------------------------------------------------------- */

struct setting {
    char key[OCTO_SCENARIO_NAME_BYTES + 16], value[24];
};

/* Only the rules affect a run: neither their order, nor the names and comments of their plans. */
static struct setting avoided_of(const struct octo_scenario *scenario)
{
    const struct avoidances *const all = programs_of(&scenario->options)->avoided;
    char text[AVOIDANCE_TEXT_BYTES];
    struct setting setting;
    uint64_t digest = 0;

    for (uint32_t i = 0; all != NULL && i < all->count; i++)
        digest += XXH64(text, strlen(avoidance_text(&all->items[i], text)), 0);
    (void)snprintf(setting.key, sizeof setting.key, "avoided %s", scenario->name);
    (void)snprintf(setting.value, sizeof setting.value, "%016llx", (unsigned long long)digest);
    return setting;
}

bool farm_inputs_keep(struct farm_store *store, const struct octo_scenario *scenario)
{
    struct setting block;
    char date_key[sizeof block.key];

    if (programs_of(&scenario->options) == NULL)
        return true;
    const struct setting avoided = avoided_of(scenario);
    (void)snprintf(block.key, sizeof block.key, FARM_BLOCK_KEY, scenario->name);
    (void)snprintf(block.value, sizeof block.value, "%u", shard_block(&scenario->options));
    const char *const stated = programs_of(&scenario->options)->texts[PROGRAMS_DATE];
    (void)snprintf(date_key, sizeof date_key, "date %s", scenario->name);
    return farm_store_agree(store, avoided.key, avoided.value) &&
           farm_store_agree(store, block.key, block.value) &&
           (stated == NULL || farm_store_agree(store, date_key, stated));
}

/* Whatever is wrong with the file is reported when the farm opens it. */
bool farm_inputs_date(const char *path, uint64_t *date_ns)
{
    static const char query[] =
        "SELECT ifnull((SELECT value FROM meta WHERE key LIKE 'date %'), '" DATE_DEFAULT "')"
        " FROM meta WHERE key='scenarios'";
    sqlite3 *database = NULL;
    sqlite3_stmt *row = NULL;
    const bool found = sqlite3_open_v2(path, &database, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK &&
                       sqlite3_prepare_v2(database, query, -1, &row, NULL) == SQLITE_OK &&
                       sqlite3_step(row) == SQLITE_ROW && sqlite3_column_text(row, 0) != NULL &&
                       date_parse((const char *)sqlite3_column_text(row, 0), date_ns);

    (void)sqlite3_finalize(row);
    (void)sqlite3_close(database);
    return found;
}

/* ---- Resuming -------------------------------------------------------------------------------- */

/* Only scenarios of programs have no --ops. */
static bool are_unknown(struct farm_store *store, const char *database)
{
    char query[384];

    (void)snprintf(
        query, sizeof query,
        "SELECT count(*) FROM %s.scenario WHERE NOT instr(options, ' --ops ')"
        " AND name NOT IN (SELECT scenario FROM %s.input GROUP BY 1 HAVING min(aspect)>0)"
        " AND name IN (SELECT scenario FROM %s.run WHERE hash IS NOT NULL)",
        database, database, database);
    return farm_store_count(store, query) != 0;
}

static bool fact_differs(const struct input_fact *fact, char how[FARM_CHANGE_BYTES])
{
    const uint64_t digest = programs_support()->fact_digest(fact);

    (void)snprintf(how, FARM_CHANGE_BYTES, "%s",
                   digest == 0         ? "is missing"
                   : fact->digest == 0 ? "is new"
                                       : "has changed");
    return digest != fact->digest;
}

static void change_find(struct farm_store *store, const struct farm_arguments *arguments,
                        const struct octo_scenario *scenario, char change[FARM_CHANGE_BYTES])
{
    char how[FARM_CHANGE_BYTES];
    struct input_fact fact = {.programs = programs_of(&scenario->options)};

    if (fact.programs == NULL)
        return;
    const struct setting avoided = avoided_of(scenario);
    char stored[sizeof avoided.value];
    farm_store_says(store, avoided.key, stored, sizeof stored);
    if (stored[0] != '\0' && strcmp(stored, avoided.value) != 0)
        (void)snprintf(change, FARM_CHANGE_BYTES,
                       "other inputs (the lines 'avoid' of --known differ)");
    /* The sort reads all rows before a listing adds any, and names a file before its directory. */
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT ifnull(path, ''), aspect, digest FROM input"
               " WHERE scenario=?1 AND aspect BETWEEN ?2 AND ?3 ORDER BY aspect=?3, path");
    (void)sqlite3_bind_text(rows, 1, scenario->name, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int(rows, 2, INPUT_NAME);
    (void)sqlite3_bind_int(rows, 3, INPUT_LISTING);
    while (change[0] == '\0' && farm_store_step(store, rows)) {
        fact.key = (const char *)sqlite3_column_text(rows, 0);
        fact.aspect = (enum input_aspect)sqlite3_column_int(rows, 1);
        fact.digest = (uint64_t)sqlite3_column_int64(rows, 2);
        if (fact.aspect == INPUT_LISTING
                ? farm_listing_differs(store, arguments, scenario->name, &fact, how)
                : fact_differs(&fact, how))
            (void)snprintf(change, FARM_CHANGE_BYTES, "other inputs (%.300s %.190s)", fact.key,
                           how);
    }
    (void)sqlite3_finalize(rows);
}

bool farm_inputs_differ(struct farm_store *store, const struct farm_arguments *arguments,
                        char change[FARM_CHANGE_BYTES])
{
    char build[256];

    change[0] = '\0';
    farm_store_says(store, "build", build, sizeof build);
    if (build[0] != '\0' && strcmp(build, farm_build_text()) != 0)
        (void)snprintf(change, FARM_CHANGE_BYTES, "another build of this program ('%s')", build);
    else if (are_unknown(store, "main"))
        (void)snprintf(change, FARM_CHANGE_BYTES, "unknown inputs");
    for (uint32_t i = 0; i < arguments->scenario_count && change[0] == '\0'; i++)
        change_find(store, arguments, &arguments->scenarios[i], change);
    return change[0] != '\0';
}

/* ---- Running --------------------------------------------------------------------------------- */

bool farm_inputs_watch(const struct farm_arguments *arguments)
{
    bool wanted = false;

    for (uint32_t i = 0; i < arguments->scenario_count; i++)
        wanted |= programs_of(&arguments->scenarios[i].options) != NULL;
    if (!wanted || input_log_open())
        return true;
    farm_complain("cannot map shared memory: %s", strerror(errno));
    return false;
}

struct intake {
    struct farm_store *store;
    const struct farm_arguments *arguments;
    sqlite3_stmt *put;
    bool changed;
};

/* Stores a fact if it is new, and says whether the stored one differs. */
static bool digest_put(struct intake *intake, const char *scenario, const struct input_fact *fact)
{
    if (intake->put == NULL)
        intake->put = farm_store_prepare(
            intake->store, "INSERT INTO input VALUES(?1, ?2, ?3, ?4)"
                           " ON CONFLICT DO UPDATE SET digest=digest RETURNING digest<>?4");
    (void)sqlite3_bind_text(intake->put, 1, scenario, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(intake->put, 2, fact->key, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int(intake->put, 3, (int)fact->aspect);
    (void)sqlite3_bind_int64(intake->put, 4, (sqlite3_int64)fact->digest);
    const bool differs =
        farm_store_step(intake->store, intake->put) && sqlite3_column_int(intake->put, 0) != 0;
    (void)sqlite3_reset(intake->put);
    return differs;
}

static void fact_put(void *context, const struct input_fact *fact)
{
    struct intake *const intake = context;
    const struct octo_scenario *scenario = intake->arguments->scenarios;
    char how[FARM_CHANGE_BYTES] = "has changed";

    if (intake->changed || intake->store->failed)
        return;
    while (programs_of(&scenario->options) != fact->programs) {
        scenario++;
        octo_assert(scenario < intake->arguments->scenarios + intake->arguments->scenario_count);
    }
    intake->changed =
        fact->aspect == INPUT_LISTING
            ? farm_listing_differs(intake->store, intake->arguments, scenario->name, fact, how)
            : digest_put(intake, scenario->name, fact);
    if (intake->changed)
        farm_complain("stopped, because %s %s; the results so far are of its earlier state",
                      fact->key, how);
}

bool farm_inputs_put(struct farm_store *store, const struct farm_arguments *arguments)
{
    struct intake intake = {.store = store, .arguments = arguments};

    if (input_log_is_open() && !input_log_take(fact_put, &intake)) {
        farm_complain("warning: the programs use more than %u names and files, so these results "
                      "cannot be resumed or merged",
                      INPUT_LOG_FACTS_MAX);
        (void)farm_store_execute(store,
                                 "INSERT OR IGNORE INTO input SELECT name, '', 0, 0 FROM scenario");
        input_log_close();
    }
    (void)sqlite3_finalize(intake.put);
    return !intake.changed && !store->failed;
}

/* ---- Merging --------------------------------------------------------------------------------- */

static bool digests_conflict(struct farm_store *store, char path[FARM_CHANGE_BYTES])
{
    sqlite3_stmt *const row = farm_store_prepare(
        store, "SELECT path FROM other.input o JOIN main.input m USING(scenario, path, aspect)"
               " WHERE o.digest<>m.digest AND aspect<>?1");

    (void)sqlite3_bind_int(row, 1, INPUT_ENTRY);
    const bool found = farm_store_step(store, row);
    if (found)
        (void)snprintf(path, FARM_CHANGE_BYTES, "%s", sqlite3_column_text(row, 0));
    (void)sqlite3_finalize(row);
    return found;
}

/* Shards of an earlier release can still be merged with each other. They keep their build. */
bool farm_inputs_merge(struct farm_store *store, const char *from)
{
    char build[256], path[FARM_CHANGE_BYTES];

    farm_store_says(store, "build", build, sizeof build);
    if (are_unknown(store, "other")) {
        const bool refused = strcmp(build, farm_build_text()) == 0 ||
                             farm_store_count(store, "SELECT count(*) FROM other.input") != 0;
        farm_complain(refused ? "%s is of unknown inputs, so it can only be a baseline"
                              : "warning: %s does not say which programs gave its results",
                      from);
        return !refused && !store->failed;
    }
    if (digests_conflict(store, path) || farm_listings_conflict(store, path)) {
        farm_complain("%s is of other inputs than those before it: %s differs", from, path);
        return false;
    }
    return !store->failed &&
           farm_store_execute(store,
                              "INSERT INTO main.input SELECT * FROM other.input WHERE true"
                              " ON CONFLICT DO UPDATE SET digest=max(digest, excluded.digest)");
}
