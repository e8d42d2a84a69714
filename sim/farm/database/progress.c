/* How much of the planned work a database contains, and what is missing. */
#include <inttypes.h>
#include <stdlib.h>

#include "common/text/text.h"
#include "sim/farm/database/summary.h"
#include "sim/scenario/shard.h"

#define RANGES_SHOWN 4u

#define add(summary, ...) octo_append((summary)->progress, sizeof(summary)->progress, __VA_ARGS__)

/* ---- The shards of a merged database (see merge.c) ------------------------------------------- */

/* shard(i, n, ended) lists the shards I/N. If farms with different N were merged, it lists those
 * of the N that is closest to being finished. */
#define WITH_SHARDS                                                                             \
    "WITH merged AS (SELECT CAST(substr(key, 8) AS INTEGER) AS i,"                              \
    " CAST(substr(key, instr(key, '/') + 1) AS INTEGER) AS n, value='yes' AS ended FROM meta"   \
    " WHERE key LIKE 'merged %'), shard AS (SELECT * FROM merged WHERE n=(SELECT n FROM merged" \
    " GROUP BY n ORDER BY sum(ended) * 1000000 / n DESC, n LIMIT 1)) "

/* Each of these selects ranges of shard numbers: first, last. */
static const char present_ranges[] =
    WITH_SHARDS "SELECT min(i), max(i) FROM (SELECT i, i - row_number() OVER (ORDER BY i) AS span"
                " FROM shard) GROUP BY span ORDER BY 1";
static const char stopped_ranges[] =
    WITH_SHARDS "SELECT min(i), max(i) FROM (SELECT i, i - row_number() OVER (ORDER BY i) AS span"
                " FROM shard WHERE NOT ended) GROUP BY span ORDER BY 1";
static const char missing_ranges[] =
    WITH_SHARDS "SELECT * FROM (SELECT lag(i, 1, 0) OVER (ORDER BY i) + 1 AS low, i - 1 AS high"
                " FROM (SELECT i FROM shard UNION SELECT n + 1 FROM shard)) WHERE low <= high";

/* Appends the label and "1-3,7", or nothing if the query selects no range. */
static void add_ranges(struct farm_summary *summary, struct farm_store *store, const char *label,
                       const char *query)
{
    sqlite3_stmt *rows = farm_store_prepare(store, query);
    for (uint32_t count = 0; count <= RANGES_SHOWN && farm_store_step(store, rows); count++) {
        const long long first = sqlite3_column_int64(rows, 0), last = sqlite3_column_int64(rows, 1);
        add(summary, "%s", count == 0 ? label : ",");
        if (count == RANGES_SHOWN)
            add(summary, "...");
        else if (first == last)
            add(summary, "%lld", first);
        else
            add(summary, "%lld-%lld", first, last);
    }
    (void)sqlite3_finalize(rows);
}

static void add_shards(struct farm_summary *summary, struct farm_store *store)
{
    add(summary, ": shards are missing, or were stopped");
    add_ranges(summary, store, "; present: ", present_ranges);
    add_ranges(summary, store, "; stopped: ", stopped_ranges);
    add_ranges(summary, store, "; missing: ", missing_ranges);
}

/* ---- Progress -------------------------------------------------------------------------------- */

/* Whether the farm, or all shards of a merged one, ran to the end. Release 0.1.0 did not list the
 * shards of a merged database, so only its key 'ended' is available. */
static bool has_ended(struct farm_store *store)
{
    char ended[8];
    if (farm_store_count(store, WITH_SHARDS "SELECT count(*) FROM shard") != 0)
        return farm_store_count(store, WITH_SHARDS "SELECT sum(ended)=max(n) FROM shard") != 0;
    farm_store_says(store, "ended", ended, sizeof ended);
    return strcmp(ended, "yes") == 0;
}

/* With --for, the number of runs is not known in advance, so a farm is complete if it has used its
 * time. */
static void judge_time(struct farm_summary *summary, struct farm_store *store, uint32_t shards)
{
    static const char stopped[] = "stopped before its time was over, or still running";
    summary->lacking = !has_ended(store);
    summary->finished = !summary->lacking && shards <= 1;
    add(summary, "%" PRIu64 " runs", summary->total.runs);
    if (shards > 1)
        add(summary, ": shard %s, %s", summary->shard, summary->lacking ? stopped : "complete");
    else if (summary->lacking && shards == 1)
        add(summary, ": %s", stopped);
    else if (summary->lacking)
        add_shards(summary, store);
}

/* Earlier releases dealt out single seeds, and have no key for that. */
static uint64_t share_of(const struct farm_summary *summary, struct farm_store *store,
                         struct shard shard)
{
    const struct farm_scenario *const scenario = &summary->scenarios[shard.scenario];
    char key[OCTO_SCENARIO_NAME_BYTES + 16], block[8];

    (void)snprintf(key, sizeof key, FARM_BLOCK_KEY, scenario->name);
    farm_store_says(store, key, block, sizeof block);
    shard.block = (uint32_t)octo_max_u64(strtoul(block, NULL, 10), 1);
    shard.first = strstr(summary->seeds, "..") != NULL ? strtoull(summary->seeds, NULL, 10) : 1;
    return shard_share(&shard, scenario->planned);
}

static void judge_seeds(struct farm_summary *summary, struct farm_store *store, uint32_t shard,
                        uint32_t shards)
{
    /* Merged farms may have run one seed with different omissions. */
    const uint64_t runs = farm_store_count(
        store, "SELECT count(*) FROM (SELECT DISTINCT build, scenario, seed FROM run)");
    uint64_t share = 0;
    for (uint32_t i = 0; i < summary->scenario_count && shards != 0; i++)
        share += share_of(summary, store,
                          (struct shard){.number = shard, .count = shards, .scenario = i});
    summary->finished = runs >= summary->planned;
    summary->lacking = runs < (shards == 0 ? summary->planned : share);
    if (summary->finished) {
        add(summary, "%" PRIu64 " runs", runs);
        return;
    }
    add(summary, "%" PRIu64 " of %" PRIu64 " runs", runs, summary->planned);
    if (shards == 0)
        add_shards(summary, store);
    else if (shards == 1)
        add(summary, ": stopped, or still running");
    else if (!summary->lacking)
        add(summary, ": shard %s, complete", summary->shard);
    else
        add(summary, ": shard %s, of whose %" PRIu64 " runs some are missing", summary->shard,
            share);
}

void farm_progress_judge(struct farm_summary *summary, struct farm_store *store)
{
    unsigned shard = 0, shards = 0;
    if (sscanf(summary->shard, "%u/%u", &shard, &shards) != 2)
        shards = 0; /* merged */
    if (summary->planned == 0)
        judge_time(summary, store, shards);
    else
        judge_seeds(summary, store, shard, shards);
    for (uint32_t i = 0; i < summary->scenario_count; i++)
        summary->skipped += summary->scenarios[i].tally.runs == 0;
    summary->complete = summary->finished && summary->skipped == 0;
    if (summary->skipped != 0)
        add(summary, "; %u of %u scenarios had no run", summary->skipped, summary->scenario_count);
}
