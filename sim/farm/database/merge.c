/* A merged database has 'merged' as its shard. For each shard that it contains, the table meta has
 * the key 'merged I/N' with the value 'yes' if that shard ran to its end, and 'no' otherwise. */
#include "sim/farm/database/merge.h"

#include "sim/farm/database/assertions.h"
#include "sim/farm/database/baseline.h"
#include "sim/farm/database/code_coverage.h"
#include "sim/farm/database/coverage_gaps.h"
#include "sim/farm/database/failures.h"
#include "sim/farm/database/inputs.h"
#include "sim/farm/database/observations.h"
#include "sim/farm/database/pairs.h"
#include "sim/farm/database/variation.h"

#include <errno.h>
#include <unistd.h>

/* The rows of meta that must be equal in all shards. */
#define COMMON "key NOT IN ('shard', 'ended') AND key NOT LIKE 'merged %'"

static const char adopt_settings[] =
    "INSERT INTO main.meta SELECT key, value FROM other.meta WHERE " COMMON ";"
    "INSERT INTO main.meta VALUES('shard', 'merged'), ('ended', 'yes');"
    "INSERT INTO main.scenario SELECT * FROM other.scenario";

static const char count_other_settings[] =
    "SELECT count(*) FROM (SELECT key, value FROM other.meta WHERE " COMMON
    " EXCEPT SELECT key, value FROM main.meta)";

static const char count_other_avoided[] =
    "SELECT count(*) FROM other.meta o JOIN main.meta m USING(key)"
    " WHERE key LIKE 'avoided %' AND o.value<>m.value";

static const char count_other_results[] =
    "SELECT count(*) FROM other.run o JOIN main.run m USING(build, scenario, seed, left_out)"
    " WHERE o.hash IS NOT NULL AND m.hash IS NOT NULL AND (o.hash<>m.hash OR o.verdict<>m.verdict)";

/* Of two rows for one run, a finished run wins. Between two unfinished ones (crash, hang, memory),
 * the one that sorts first wins. The result therefore does not depend on the order of the files. */
static const char add_runs[] =
    "DELETE FROM main.run AS m WHERE m.hash IS NULL AND EXISTS (SELECT 1"
    " FROM other.run o WHERE o.build=m.build AND o.scenario=m.scenario AND"
    " o.seed=m.seed AND o.left_out=m.left_out AND (o.hash IS NOT NULL OR o.verdict<m.verdict OR"
    " (o.verdict=m.verdict AND o.signature<m.signature)));"
    "INSERT OR IGNORE INTO main.run SELECT * FROM other.run";

static const char add_shards[] =
    "INSERT INTO main.meta SELECT 'merged ' || s.value, e.value FROM other.meta s, other.meta e"
    " WHERE s.key='shard' AND s.value<>'merged' AND e.key='ended'"
    " UNION ALL SELECT key, value FROM other.meta WHERE key LIKE 'merged %'"
    " ON CONFLICT(key) DO UPDATE SET value=max(value, excluded.value);"
    "UPDATE main.meta SET value='no' WHERE key='ended' AND EXISTS"
    " (SELECT 1 FROM other.meta WHERE key='ended' AND value='no')";

/* Adds the database that is attached as `other`. */
static bool join(struct farm_store *store, const char *from)
{
    if (farm_store_count(store, "SELECT count(*) FROM main.meta") == 0 &&
        !farm_store_execute(store, adopt_settings))
        return false;
    if (farm_store_count(store, count_other_avoided) != 0) {
        farm_complain(
            "%s is of other inputs than those before it: the lines 'avoid' of --known differ",
            from);
        return false;
    }
    if (farm_store_count(store, count_other_settings) != 0) {
        farm_complain("%s is of another build or of other flags than those before it", from);
        return false;
    }
    if (!farm_inputs_merge(store, from))
        return false;
    if (farm_store_count(store, count_other_results) != 0) {
        farm_complain("%s has another result of the same run: the build is not deterministic",
                      from);
        return false;
    }
    return farm_store_execute(store, add_runs) && farm_store_execute(store, add_shards) &&
           farm_pairs_merge(store) && farm_baseline_merge(store) && farm_kinds_merge(store) &&
           farm_observations_merge(store) && farm_assertions_merge(store) &&
           farm_variation_merge(store) && farm_code_merge(store) && farm_causes_merge(store);
}

static bool join_file(struct farm_store *store, const char *from)
{
    if (!farm_store_attach(store, from))
        return false;
    /* Not IMMEDIATE, which would also wait for the write lock of a shard that is still running. */
    bool good = farm_store_execute(store, "BEGIN") && join(store, from);
    good = farm_store_execute(store, good ? "COMMIT" : "ROLLBACK") && good;
    return farm_store_execute(store, "DETACH other") && good;
}

/* Removes a database and the journal that SQLite may have left next to it. */
static void remove_database(const char *path)
{
    char *journal = sqlite3_mprintf("%s-journal", path);
    (void)remove(path);
    if (journal != NULL)
        (void)remove(journal);
    sqlite3_free(journal);
}

static void print_contents(struct farm_store *store, int merged,
                           const struct farm_arguments *arguments)
{
    static struct farm_summary summary;
    farm_summary_read(&summary, store);
    if (!store->failed && (!arguments->quiet || !summary.complete))
        printf("merged %d of %d databases into %s: %s\n", merged, arguments->file_count - 1,
               store->path, summary.progress);
    farm_summary_free(&summary);
}

enum sim_exit farm_merge(const struct farm_arguments *arguments)
{
    const char *const path = arguments->files[0];
    struct farm_store store;
    bool all_exist = true;
    int merged = 0;

    if (access(path, F_OK) == 0) {
        farm_complain("%s exists: merge makes a new database", path);
        return SIM_EXIT_USAGE;
    }
    bool good = farm_store_create_empty(&store, path);
    for (int i = 1; i < arguments->file_count && good; i++) {
        const char *const from = arguments->files[i];
        const bool exists = access(from, R_OK) == 0;
        const char *const defect = exists ? farm_store_defect(from) : strerror(errno);
        all_exist = all_exist && exists;
        if (defect != NULL) {
            farm_complain("skipping %s: %s", from, defect);
            continue;
        }
        good = join_file(&store, from);
        merged++;
    }
    if (good && merged == 0) {
        farm_complain("there is no usable database to merge");
        good = false;
    }
    if (good)
        print_contents(&store, merged, arguments);
    good = farm_store_close(&store) && good;
    if (!good)
        remove_database(path);
    return good && all_exist ? SIM_EXIT_OK : SIM_EXIT_USAGE;
}
