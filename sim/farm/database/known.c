#include "sim/farm/database/known.h"

#include "common/text/text.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/database/signatures.h"

#include <math.h>
#include <stdlib.h>

#define RISE_FACTOR 3.0  /* A failure has risen if its share of runs has grown this much, */
#define RISE_CHANCE 0.01 /* and equal rates would give such a sample less often than this. */

static_assert(OCTO_FAULT_COUNT <= FARM_NAMES_MAX, "the counts have every kind");

struct sim_known_run farm_known_run(const unsigned char *scenario, const unsigned char *faults,
                                    uint64_t counts[FARM_NAMES_MAX])
{
    memset(counts, 0, OCTO_FAULT_COUNT * sizeof *counts);
    if (faults != NULL)
        (void)farm_counts_split((const char *)faults, counts);
    return (struct sim_known_run){scenario != NULL ? (const char *)scenario : "",
                                  faults != NULL ? counts : NULL};
}

char *farm_known_offer(struct farm_store *store, const char *signature)
{
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT scenario, faults FROM run r WHERE signature=?1 AND NOT " FARM_IS_KNOWN
               " ORDER BY build, scenario");
    sqlite3_str *const scenarios = sqlite3_str_new(NULL);
    char last[OCTO_SCENARIO_NAME_BYTES] = "", *text = NULL;
    struct sim_offer offer = {.lacking = 0};
    uint64_t counts[FARM_NAMES_MAX];
    size_t size;

    (void)sqlite3_bind_text(rows, 1, signature, -1, SQLITE_TRANSIENT);
    while (farm_store_step(store, rows)) {
        const struct sim_known_run run =
            farm_known_run(sqlite3_column_text(rows, 0), sqlite3_column_text(rows, 1), counts);
        sim_offer_add(&offer, run.faults);
        if (strcmp(last, run.scenario) != 0)
            sqlite3_str_appendf(scenarios, "%s%s", last[0] != '\0' ? ", " : "", run.scenario);
        (void)snprintf(last, sizeof last, "%s", run.scenario);
    }
    (void)sqlite3_finalize(rows);
    char *const names = sqlite3_str_finish(scenarios);
    FILE *const out = names != NULL ? open_memstream(&text, &size) : NULL;
    if (out != NULL) {
        sim_offer_print(out, &offer, signature, names);
        (void)fclose(out);
    }
    sqlite3_free(names);
    return text;
}

/* ---- Failures that have become more frequent ------------------------------------------------- */

struct sample {
    int64_t failed, runs;
};

static double log_choose(int64_t all, int64_t some)
{
    return lgamma((double)(all + 1)) - lgamma((double)(some + 1)) -
           lgamma((double)(all - some + 1));
}

/* This is the one-sided form of Fisher's exact test. */
static bool has_risen(struct sample now, struct sample before)
{
    const int64_t failed = now.failed + before.failed;
    double chance = 0;

    if (before.runs == 0 || (double)now.failed * (double)before.runs <
                                RISE_FACTOR * (double)before.failed * (double)now.runs)
        return false;
    for (int64_t here = now.failed; here <= failed && here <= now.runs; here++)
        chance += exp(log_choose(now.runs, here) + log_choose(before.runs, failed - here) -
                      log_choose(now.runs + before.runs, failed));
    return chance < RISE_CHANCE;
}

/* A farm with --for repeats the failures of its baseline, so those runs are no sample. Neither are
 * those that avoid. */
static void risen_read(struct farm_summary *summary, struct farm_store *store)
{
    sqlite3_stmt *const rows = farm_store_prepare(
        store,
        "WITH sample AS NOT MATERIALIZED (SELECT * FROM run WHERE " FARM_AVOIDS_NOTHING
        " AND (NOT ?1 OR (scenario, seed) NOT IN (SELECT scenario, seed FROM temp.baseline)))"
        "SELECT signature, scenario, failed, runs, (SELECT sum(b.runs) FROM temp.baseline_count b"
        " WHERE b.scenario=g.scenario AND plain(b.signature) IN"
        " (plain(g.signature), bare(g.signature))),"
        " (SELECT sum(b.runs) FROM temp.baseline_count b WHERE b.scenario=g.scenario)"
        " FROM (SELECT signature, scenario, count(*) AS failed FROM sample r"
        " WHERE signature IS NOT NULL AND " FARM_IS_KNOWN " GROUP BY 1, 2) g"
        " JOIN (SELECT scenario, count(*) AS runs FROM sample GROUP BY 1) USING(scenario)"
        " ORDER BY failed DESC, 1, 2");

    (void)sqlite3_bind_int(rows, 1, strstr(summary->seeds, "for a time") != NULL);
    while (farm_store_step(store, rows)) {
        const struct sample now = {sqlite3_column_int64(rows, 2), sqlite3_column_int64(rows, 3)};
        const struct sample before = {sqlite3_column_int64(rows, 4), sqlite3_column_int64(rows, 5)};
        if (has_risen(now, before))
            octo_append(summary->risen, sizeof summary->risen,
                        "%sa known failure is far more frequent than in the baseline, with %lld "
                        "of %lld runs of %s against %lld of %lld: %s",
                        summary->risen[0] != '\0' ? ". Also, " : "", (long long)now.failed,
                        (long long)now.runs, sqlite3_column_text(rows, 1), (long long)before.failed,
                        (long long)before.runs, sqlite3_column_text(rows, 0));
    }
    (void)sqlite3_finalize(rows);
}

void farm_known_read(struct farm_summary *summary, struct farm_store *store)
{
    uint64_t counts[FARM_NAMES_MAX];

    if (store->known_of == NULL)
        return;
    summary->known_path = store->known_of->known_path;
    summary->known = store->known_of->known;
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT signature, scenario, faults FROM run WHERE signature IS NOT NULL");
    while (farm_store_step(store, rows)) {
        const struct sim_known_run run =
            farm_known_run(sqlite3_column_text(rows, 1), sqlite3_column_text(rows, 2), counts);
        (void)sim_known_use(&summary->known, (const char *)sqlite3_column_text(rows, 0), &run);
    }
    (void)sqlite3_finalize(rows);
    if (store->has_baseline)
        risen_read(summary, store);
}
