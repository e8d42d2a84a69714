#include "sim/farm/database/store.h"

#include "sim/farm/database/baseline.h"
#include "sim/farm/database/code_coverage.h"
#include "sim/farm/database/counts.h"
#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/database/failures.h"
#include "sim/farm/database/inputs.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/pairs.h"
#include "sim/farm/database/schema.h"
#include "sim/farm/database/signatures.h"
#include "sim/farm/database/summary.h"
#include "sim/farm/database/variation.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#define FORMAT "2"

#define LOCK_WAIT_MS   10000  /* for another process to finish its commit */
#define READER_WAIT_MS 100    /* for readers, in a commit that can be repeated later */
#define LAST_WAIT_MS   600000 /* for readers, in a commit that cannot */

/* Whether the file is still where the farm opened it. */
static bool is_there(struct farm_store *store)
{
    struct stat status;
    if (store->inode == 0)
        return true;
    if (stat(store->path, &status) == 0 && status.st_ino == store->inode)
        return true;
    if (!store->failed)
        farm_complain("%s was removed or replaced meanwhile: its results are lost", store->path);
    store->failed = true;
    return false;
}

bool farm_store_fail(struct farm_store *store)
{
    if (is_there(store) && !store->failed)
        farm_complain("%s: %s", store->path, sqlite3_errmsg(store->db));
    store->failed = true;
    return false;
}

bool farm_store_execute(struct farm_store *store, const char *text)
{
    return sqlite3_exec(store->db, text, NULL, NULL, NULL) == SQLITE_OK || farm_store_fail(store);
}

sqlite3_stmt *farm_store_prepare(struct farm_store *store, const char *text)
{
    sqlite3_stmt *statement = NULL;
    if (sqlite3_prepare_v2(store->db, text, -1, &statement, NULL) != SQLITE_OK)
        (void)farm_store_fail(store);
    return statement;
}

bool farm_store_step(struct farm_store *store, sqlite3_stmt *statement)
{
    const int code = statement == NULL ? SQLITE_MISUSE : sqlite3_step(statement);
    if (code != SQLITE_ROW && code != SQLITE_DONE)
        (void)farm_store_fail(store);
    return code == SQLITE_ROW;
}

void farm_store_damaged(struct farm_store *store, const char *what)
{
    if (!store->failed)
        farm_complain("%s is damaged: %s", store->path, what);
    store->failed = true;
}

/* Keeps SQLite from giving the path a special meaning (":memory:", "file:..."). sqlite3_free it. */
static char *file_name(const char *path)
{
    return sqlite3_mprintf("%s%s", path[0] == '/' ? "" : "./", path);
}

void farm_store_know(struct farm_store *store, const struct farm_arguments *arguments)
{
    store->known_of = arguments->known_path != NULL ? arguments : NULL;
}

/* A NULL path opens a database in memory. */
static bool open_file(struct farm_store *store, const char *path, int flags)
{
    *store = (struct farm_store){.path = path == NULL ? "the database" : path};
    char *file = path == NULL ? sqlite3_mprintf(":memory:") : file_name(path);
    int code = sqlite3_open_v2(file, &store->db, flags, NULL);
    sqlite3_free(file);
    if (code == SQLITE_OK)
        code = farm_signatures_define(store);
    if (code == SQLITE_OK) {
        (void)sqlite3_busy_timeout(store->db, LOCK_WAIT_MS);
        return true;
    }
    (void)farm_store_fail(store);
    (void)sqlite3_close(store->db);
    store->db = NULL;
    return false;
}

static void bind_text(sqlite3_stmt *put, int column, const char *text)
{
    (void)sqlite3_bind_text(put, column, text, -1, SQLITE_TRANSIENT);
}

void farm_store_says(struct farm_store *store, const char *key, char *out, size_t capacity)
{
    sqlite3_stmt *get = farm_store_prepare(store, "SELECT value FROM meta WHERE key=?1");
    out[0] = '\0';
    if (get == NULL)
        return;
    bind_text(get, 1, key);
    if (farm_store_step(store, get))
        (void)snprintf(out, capacity, "%s", (const char *)sqlite3_column_text(get, 0));
    (void)sqlite3_finalize(get);
}

bool farm_store_agree(struct farm_store *store, const char *key, const char *value)
{
    bool good = true;
    sqlite3_stmt *put = farm_store_prepare(store, "INSERT OR IGNORE INTO meta VALUES(?1, ?2)");
    sqlite3_stmt *get = farm_store_prepare(store, "SELECT value FROM meta WHERE key=?1");
    if (put != NULL && get != NULL) {
        (void)sqlite3_bind_text(put, 1, key, -1, SQLITE_TRANSIENT);
        (void)sqlite3_bind_text(put, 2, value, -1, SQLITE_TRANSIENT);
        (void)farm_store_step(store, put);
        (void)sqlite3_bind_text(get, 1, key, -1, SQLITE_TRANSIENT);
        if (farm_store_step(store, get)) {
            const char *found = (const char *)sqlite3_column_text(get, 0);
            good = strcmp(found, value) == 0;
            if (!good)
                farm_complain("%s is of another farm: its %s is '%s', expected '%s'", store->path,
                              key, found, value);
        }
    }
    (void)sqlite3_finalize(put);
    (void)sqlite3_finalize(get);
    return good && !store->failed;
}

static void scenario_text(const struct octo_scenario *scenario, const struct octo_machine *machine,
                          char out[SIM_REPLAY_BYTES])
{
    const struct sim_program program = {.path = "octo-sim", .name = "octo-sim", .machine = machine};
    sim_replay_text(&program, &scenario->options, out);
}

static bool agree_scenario(struct farm_store *store, const struct farm_arguments *arguments,
                           uint32_t number, const struct octo_machine *machine)
{
    const struct octo_scenario *scenario = &arguments->scenarios[number];
    const int64_t planned = (int64_t)farm_seeds_whole(arguments, number);
    char key[OCTO_SCENARIO_NAME_BYTES + 16], text[SIM_REPLAY_BYTES];
    char says[SIM_REPLAY_BYTES + 64]; /* the text that must match the database's */
    sqlite3_stmt *put = farm_store_prepare(
        store, "INSERT OR IGNORE INTO scenario VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)");
    scenario_text(scenario, machine, text);
    if (put == NULL)
        return false;
    bind_text(put, 1, scenario->name);
    bind_text(put, 2, text);
    bind_text(put, 3, scenario->summary);
    (void)sqlite3_bind_int64(put, 4, scenario->options.node_count);
    (void)sqlite3_bind_int64(put, 5, scenario->options.operations);
    bind_text(put, 6, octo_sim_faults_text(scenario->options.faults));
    (void)sqlite3_bind_int64(put, 7, planned);
    (void)sqlite3_bind_int64(put, 8, scenario->excused_max_ppm);
    (void)sqlite3_bind_int64(put, 9, scenario->undecided_max_ppm);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
    (void)snprintf(key, sizeof key, "scenario %s", scenario->name);
    (void)snprintf(says, sizeof says, "%s, %lld seeds, content %016llx", text, (long long)planned,
                   (unsigned long long)scenario->digest);
    return farm_store_agree(store, key, says);
}

/* Results of another build or of other inputs can only become the baseline. */
static bool build_agrees(struct farm_store *store, const struct farm_arguments *arguments)
{
    char change[FARM_CHANGE_BYTES];
    const bool differs = farm_inputs_differ(store, arguments, change);

    if (differs && !arguments->mended) {
        farm_complain(
            "%s is of %s: --mended reuses it, and repeats its runs with the failures first",
            store->path, change);
        return false;
    }
    return (!differs || farm_baseline_retire(store)) &&
           farm_store_agree(store, "build", farm_build_text());
}

static bool agree_all(struct farm_store *store, const struct farm_arguments *arguments,
                      const struct octo_machine *machine)
{
    static char text[1 << 14];
    bool good = farm_store_agree(store, "format", FORMAT) &&
                farm_store_agree(store, "machine", machine->name) && build_agrees(store, arguments);
    size_t used = 0;
    for (uint32_t i = 0; i < arguments->scenario_count; i++)
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", i == 0 ? "" : " ",
                                 arguments->scenarios[i].name);
    good = good && farm_store_agree(store, "scenarios", text);
    if (arguments->ranged)
        (void)snprintf(text, sizeof text, "%llu..%llu%s", (unsigned long long)arguments->first,
                       (unsigned long long)arguments->last,
                       arguments->for_ns != 0 ? ", for a time" : "");
    else
        (void)snprintf(text, sizeof text, "%s", arguments->for_ns != 0 ? "for a time" : "default");
    good = good && farm_store_agree(store, "seeds", text);
    good = good && farm_store_agree(store, "host",
                                    arguments->host_given ? octo_sim_host_text(arguments->host)
                                                          : "that of each scenario");
    (void)snprintf(text, sizeof text, "%u/%u", arguments->shard, arguments->shards);
    good = good && farm_store_agree(store, "shard", text);
    (void)snprintf(text, sizeof text, "%llu s, %llu MiB",
                   (unsigned long long)(arguments->budget_ns / OCTO_SECOND),
                   (unsigned long long)(arguments->memory_bytes >> 20));
    good = good && farm_store_agree(store, "limits", text);
    good = good && farm_store_agree(store, "findings", arguments->findings != NULL ? "yes" : "no");
    good = good && farm_counts_agree(store, arguments);
    for (uint32_t i = 0; i < arguments->scenario_count; i++)
        good = good && agree_scenario(store, arguments, i, machine) &&
               farm_inputs_keep(store, &arguments->scenarios[i]) &&
               farm_sums_keep(store, &arguments->scenarios[i]) &&
               farm_variables_keep(store, &arguments->scenarios[i]);
    return good;
}

/* Whether the open file is a farm's database in the current format. */
static bool is_readable(struct farm_store *store)
{
    sqlite3_stmt *get = farm_store_prepare(store, "SELECT value FROM meta WHERE key='format'");
    bool good = get != NULL && farm_store_step(store, get);
    if (good && strcmp((const char *)sqlite3_column_text(get, 0), FORMAT) != 0) {
        farm_complain("%s has format %s, of another version of octo-farm; this one reads format %s",
                      store->path, (const char *)sqlite3_column_text(get, 0), FORMAT);
        good = false;
    } else if (!good && !store->failed) {
        farm_complain("%s is not a farm database", store->path);
    }
    (void)sqlite3_finalize(get);
    return good;
}

uint64_t farm_store_count(struct farm_store *store, const char *text)
{
    sqlite3_stmt *statement = farm_store_prepare(store, text);
    const uint64_t count =
        farm_store_step(store, statement) ? (uint64_t)sqlite3_column_int64(statement, 0) : 0;
    (void)sqlite3_finalize(statement);
    return count;
}

static bool is_new(struct farm_store *store)
{
    return farm_store_count(store, "SELECT count(*) FROM sqlite_master WHERE name='meta'") == 0 ||
           farm_store_count(store, "SELECT count(*) FROM meta") == 0;
}

bool farm_store_create(struct farm_store *store, const struct farm_arguments *arguments,
                       const struct octo_machine *machine)
{
    struct stat status;
    if (!open_file(store, arguments->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE))
        return false;
    if ((is_new(store) || is_readable(store)) && farm_schema_make(store) &&
        agree_all(store, arguments, machine) &&
        farm_store_execute(store, "INSERT OR REPLACE INTO meta VALUES('ended', 'no')") &&
        farm_store_execute(store, "COMMIT")) {
        farm_pairs_prepare(store);
        store->has = farm_store_prepare(
            store, "SELECT 1 FROM run WHERE build=?1 AND scenario=?2 AND seed=?3");
        store->put = farm_store_prepare(
            store, "INSERT INTO run VALUES(?1,?2,?3,?29,?4,?5,?6,?7,?8,?9,?10,?11,?12,?13,?14,?15,"
                   "?16,?17,?18,?19,?20,?21,?22,?23,?24,?25,?26,?27,?28)");
    }
    if (arguments->db != NULL && stat(arguments->db, &status) == 0)
        store->inode = status.st_ino;
    if (store->put != NULL && !store->failed)
        return true;
    (void)farm_store_close(store);
    return false;
}

bool farm_store_create_empty(struct farm_store *store, const char *path)
{
    return open_file(store, path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE) &&
           farm_schema_make(store) && farm_store_execute(store, "COMMIT");
}

static void begin_writing(struct farm_store *store)
{
    if (!store->open)
        store->open = farm_store_execute(store, "BEGIN IMMEDIATE");
}

void farm_store_end(struct farm_store *store)
{
    if (store->failed)
        return;
    begin_writing(store);
    (void)farm_store_execute(store, "UPDATE meta SET value='yes' WHERE key='ended'");
}

bool farm_store_read(struct farm_store *store, const char *path)
{
    if (!open_file(store, path, SQLITE_OPEN_READWRITE))
        return false;
    if (is_readable(store) && farm_schema_read(store))
        return true;
    (void)farm_store_close(store);
    return false;
}

bool farm_store_attach(struct farm_store *store, const char *path)
{
    struct farm_store other;

    if (!farm_store_read(&other, path))
        return false;
    /* A migrated copy has no name, and "" attaches a new temporary database. */
    const char *const file = sqlite3_db_filename(other.db, "main");
    const bool named = file != NULL && file[0] != '\0';
    sqlite3_stmt *const attach = farm_store_prepare(store, "ATTACH ?1 AS other");
    bind_text(attach, 1, named ? file : "");
    (void)farm_store_step(store, attach);
    (void)sqlite3_finalize(attach);
    const bool good = !store->failed && (named || farm_schema_copy(store, "other", other.db));
    return farm_store_close(&other) && good;
}

const char *farm_store_defect(const char *path)
{
    struct farm_store store;
    sqlite3_stmt *check = NULL;
    const char *defect = NULL;

    if (!open_file(&store, path, SQLITE_OPEN_READWRITE))
        return "it cannot be opened";
    int code = sqlite3_prepare_v2(store.db, "PRAGMA integrity_check(1)", -1, &check, NULL);
    if (code == SQLITE_OK)
        code = sqlite3_step(check);
    if (code != SQLITE_ROW)
        defect = sqlite3_errstr(code);
    else if (strcmp((const char *)sqlite3_column_text(check, 0), "ok") != 0)
        defect = sqlite3_errstr(SQLITE_CORRUPT);
    else if (is_new(&store))
        defect = "it contains no results";
    (void)sqlite3_finalize(check);
    (void)farm_store_close(&store);
    return defect;
}

bool farm_store_has(struct farm_store *store, const char *scenario, uint64_t seed)
{
    (void)sqlite3_reset(store->has);
    (void)sqlite3_bind_text(store->has, 1, farm_build_text(), -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(store->has, 2, scenario, -1, SQLITE_TRANSIENT);
    (void)sqlite3_bind_int64(store->has, 3, (sqlite3_int64)seed);
    const bool found = farm_store_step(store, store->has);
    (void)sqlite3_reset(store->has);
    return found;
}

/* Binds the columns of a run that ended, from the hash on. */
static void bind_result(sqlite3_stmt *put, const struct run_result *outcome)
{
    const struct octo_sim_result *result = &outcome->sim;
    const uint64_t numbers[] = {result->events,     result->deliveries, result->acked,
                                result->failed,     result->unknown,    result->elections,
                                result->crashes,    result->restarts,   result->impaired,
                                result->used_bytes, result->lies_told,  result->lies_ended};
    char hash[17];
    (void)snprintf(hash, sizeof hash, "%016llx", (unsigned long long)result->hash);
    bind_text(put, 10, hash);
    for (int i = 0; i < (int)(sizeof numbers / sizeof numbers[0]); i++)
        (void)sqlite3_bind_int64(put, 11 + i, (sqlite3_int64)numbers[i]);
    farm_counts_bind(put, 23, outcome);
    (void)sqlite3_bind_int64(put, 26, (sqlite3_int64)result->virtual_ns);
}

/* Binds the replay command, which every run has. */
static void bind_replay(sqlite3_stmt *put, const struct farm_arguments *arguments,
                        const struct farm_result *result, const struct octo_machine *machine)
{
    const uint32_t number = result->task.scenario;
    struct sim_program program = {
        .path = arguments->simulator,
        .name = "octo-sim",
        .machine = machine,
        .arguments = {.scenario_name = arguments->given[number] == NULL
                                           ? arguments->scenarios[number].name
                                           : arguments->given[number],
                      .scenario = arguments->scenarios[number],
                      .known = arguments->known_anywhere},
    };
    char replay[SIM_REPLAY_BYTES + sizeof FARM_STEERED];
    /* The scenario's own host is not known here, so the line names the host of the run. */
    if (arguments->host_given)
        program.arguments.scenario.options.host = OCTO_SIM_HOST_SERVER;
    sim_replay_text(&program, &result->outcome.options, replay);
    if (result->omission != NULL)
        octo_append(replay, sizeof replay, FARM_STEERED);
    bind_text(put, 8, replay);
}

/* Binds the columns that describe a failure: property, signature and why. */
static void bind_failure(sqlite3_stmt *put, const struct farm_result *result)
{
    const struct octo_verdict *verdict = &result->outcome.sim.verdict;
    char signature[OCTO_SIGNATURE_BYTES];
    const char *abbreviation = sigabbrev_np(result->signal);
    switch (result->ending) {
    case FARM_BROKEN:
        octo_sim_signature(verdict, signature);
        bind_text(put, 5, octo_property_text(verdict->property));
        bind_text(put, 6, signature);
        bind_text(put, 7, verdict->why);
        (void)sqlite3_bind_int64(put, 9, (sqlite3_int64)verdict->event);
        return;
    case FARM_UNDECIDED:
        bind_text(put, 7, verdict->undecided_why);
        return;
    case FARM_CRASH:
        if (result->signal == 0)
            (void)snprintf(signature, sizeof signature, "crash: the process left");
        else
            (void)snprintf(signature, sizeof signature, "crash: SIG%s",
                           abbreviation == NULL ? "?" : abbreviation);
        break;
    case FARM_HANG:
        (void)snprintf(signature, sizeof signature, "hang: longer than the budget");
        break;
    case FARM_MEMORY:
        (void)snprintf(signature, sizeof signature, "memory: more than the limit");
        break;
    case FARM_OK:
    case FARM_ENDING_COUNT:
        return;
    }
    char why[OCTO_SIGNATURE_BYTES + OCTO_WHY_BYTES + 2];
    const bool explained = verdict->property != OCTO_PROPERTY_NONE; /* see struct farm_result */
    (void)snprintf(why, sizeof why, "%s%s%s", signature, explained ? "; " : "",
                   explained ? verdict->why : "");
    if (explained)
        octo_sim_signature(verdict, signature);
    bind_text(put, 6, signature);
    bind_text(put, 7, why);
}

void farm_store_put(struct farm_store *store, const struct farm_arguments *arguments,
                    const struct octo_machine *machine, const struct farm_result *result)
{
    static const char *const endings[FARM_ENDING_COUNT] = {"",      "ok",   "broken", "undecided",
                                                           "crash", "hang", "memory"};
    struct timespec now;
    sqlite3_stmt *put = store->put;
    if (store->failed || store->outdated)
        return;
    begin_writing(store);
    store->outdated = !farm_inputs_put(store, arguments);
    if (store->outdated)
        return;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    (void)sqlite3_clear_bindings(put);
    bind_text(put, 1, farm_build_text());
    bind_text(put, 2, arguments->scenarios[result->task.scenario].name);
    (void)sqlite3_bind_int64(put, 3, (sqlite3_int64)result->task.seed);
    bind_text(put, 4, endings[result->ending]);
    bind_replay(put, arguments, result, machine);
    bind_failure(put, result);
    if (result->ending <= FARM_UNDECIDED)
        bind_result(put, &result->outcome);
    (void)sqlite3_bind_int64(put, 27, (sqlite3_int64)result->outcome.wall_ns);
    (void)sqlite3_bind_int64(put, 28, now.tv_sec * 1000 + now.tv_nsec / 1000000);
    char *const left_out = farm_left_out_text(result->omission);
    bind_text(put, 29, left_out);
    if (result->has_cause)
        farm_cause_put(store, arguments->scenarios[result->task.scenario].name, left_out, result);
    sqlite3_free(left_out);
    const int code = sqlite3_step(put);
    if (code == SQLITE_CONSTRAINT) {
        farm_complain("%s: another farm writes the same runs into it", store->path);
        store->failed = true;
    } else if (code != SQLITE_DONE) {
        (void)farm_store_fail(store);
    }
    (void)sqlite3_reset(put);
    farm_code_put(store, &arguments->scenarios[result->task.scenario], result->task.seed);
    if (result->ending <= FARM_UNDECIDED && !store->failed)
        farm_pairs_put(store, arguments->scenarios[result->task.scenario].name, result);
    if (!store->failed)
        farm_kinds_put(store, result);
    if (result->ending <= FARM_UNDECIDED && !store->failed)
        farm_observations_put(store, arguments->scenarios[result->task.scenario].name, result);
    if (!store->failed)
        farm_variation_put(store, arguments->scenarios[result->task.scenario].name,
                           &result->outcome.options);
}

/* Readers block a commit. Returns false if they did so for wait_ms; the transaction is then still
 * open. */
static bool commit_within(struct farm_store *store, int wait_ms)
{
    if (store->open && !store->failed && is_there(store)) {
        (void)sqlite3_busy_timeout(store->db, wait_ms);
        const int code = sqlite3_exec(store->db, "COMMIT", NULL, NULL, NULL);
        if (code == SQLITE_BUSY)
            return false;
        if (code != SQLITE_OK)
            (void)farm_store_fail(store);
        (void)sqlite3_busy_timeout(store->db, LOCK_WAIT_MS);
    }
    store->open = false;
    return true;
}

void farm_store_try_commit(struct farm_store *store)
{
    (void)commit_within(store, READER_WAIT_MS);
}

void farm_store_commit(struct farm_store *store)
{
    if (commit_within(store, LOCK_WAIT_MS))
        return;
    farm_complain("waiting for another process to stop reading %s", store->path);
    if (!commit_within(store, LAST_WAIT_MS))
        (void)farm_store_fail(store);
}

bool farm_store_close(struct farm_store *store)
{
    farm_store_commit(store);
    while (store->defect_count > 0) {
        const struct farm_defect *const own = &store->defects[--store->defect_count];
        char *const texts[] = {own->needs,  own->plan, own->picture,
                               own->reason, own->kept, own->text};
        for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
            free(texts[i]);
    }
    free(store->defects);
    store->defects = NULL;
    (void)sqlite3_finalize(store->has);
    (void)sqlite3_finalize(store->put);
    (void)sqlite3_finalize(store->put_features);
    (void)sqlite3_finalize(store->put_pair);
    (void)sqlite3_finalize(store->put_kind);
    (void)sqlite3_close(store->db);
    store->db = NULL;
    return !store->failed;
}
