/* This writes the report of the pairs that never met. It takes the traits from the database, which
 * may be of another build. */
#include "sim/farm/report/formats.h"
#include "sim/farm/database/rows.h"

#include <inttypes.h>
#include <stdlib.h>

#define FEATURES_MAX 64u
#define TRAITS_MAX   (FEATURES_MAX + 3 * FARM_NAMES_MAX)
#define NAME_BYTES   96u

struct gap {
    uint32_t a, b;
    double expected; /* This many runs would have both traits if they were independent. */
};

struct table {
    uint32_t count;
    uint64_t runs;
    char names[TRAITS_MAX][NAME_BYTES];
    bool foreign[TRAITS_MAX];
    uint64_t both[TRAITS_MAX][TRAITS_MAX]; /* For a <= b, this many runs had both traits. */
    bool met[TRAITS_MAX][TRAITS_MAX];
    struct gap gaps[TRAITS_MAX * TRAITS_MAX / 2];
};

static void names_add(struct table *table, const char *kind, const struct farm_names *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        table->foreign[table->count] = names->foreign[i];
        (void)snprintf(table->names[table->count++], NAME_BYTES, "%s:%s", kind, names->name[i]);
    }
}

static void run_add(struct table *table, const struct farm_summary *summary,
                    const struct farm_run *run, uint64_t features)
{
    uint32_t present[TRAITS_MAX];
    uint32_t count = 0, trait = 0;

    for (; trait < summary->features.count; trait++, features >>= 1) {
        if ((features & 1) != 0)
            present[count++] = trait;
    }
    for (enum farm_kind kind = FARM_FAULTS; kind <= FARM_OWN_PROBES; kind++) {
        uint64_t values[FARM_NAMES_MAX];
        const uint32_t known = farm_counts_split(run->counts[kind], values);
        for (uint32_t i = 0; i < summary->names[kind].count; i++, trait++) {
            if (i < known && values[i] != 0)
                present[count++] = trait;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t j = i; j < count; j++)
            table->both[present[i]][present[j]]++;
    }
    table->runs++;
}

static void runs_read(struct table *table, const struct farm_summary *summary,
                      struct farm_store *store)
{
    sqlite3_stmt *const get = farm_store_prepare(
        store, "SELECT features FROM run_features WHERE scenario=?1 AND seed=?2");
    struct farm_rows rows;
    struct farm_run run;

    if (get == NULL)
        return;
    farm_rows_open(&rows, store, FARM_IN_ORDER);
    while (farm_rows_next(&rows, &run)) {
        if (!run.ended)
            continue;
        (void)sqlite3_bind_text(get, 1, run.scenario, -1, SQLITE_TRANSIENT);
        (void)sqlite3_bind_int64(get, 2, (sqlite3_int64)run.seed);
        if (farm_store_step(store, get))
            run_add(table, summary, &run, (uint64_t)sqlite3_column_int64(get, 0));
        else
            farm_store_damaged(store, "the features of a run are missing");
        (void)sqlite3_reset(get);
    }
    (void)sqlite3_finalize(get);
}

static void pairs_read(struct table *table, struct farm_store *store)
{
    sqlite3_stmt *const rows = farm_store_prepare(store, "SELECT a, b FROM pair");

    while (farm_store_step(store, rows)) {
        const int64_t a = sqlite3_column_int64(rows, 0), b = sqlite3_column_int64(rows, 1);
        if (a < 0 || a >= b || b >= TRAITS_MAX)
            farm_store_damaged(store, "a pair is out of range");
        else
            table->met[a][b] = true;
    }
    (void)sqlite3_finalize(rows);
}

static int gap_compare(const void *left, const void *right)
{
    const struct gap *const x = left, *const y = right;

    if (x->expected != y->expected)
        return x->expected > y->expected ? -1 : 1;
    return x->a != y->a ? (int)x->a - (int)y->a : (int)x->b - (int)y->b;
}

static void table_print(FILE *out, struct table *table)
{
    uint32_t pairs = 0, gaps = 0;

    for (uint32_t a = 0; a < table->count; a++) {
        for (uint32_t b = a + 1; b < table->count; b++) {
            const double product = (double)table->both[a][a] * (double)table->both[b][b];
            pairs += product > 0;
            if (product > 0 && !table->met[a][b])
                table->gaps[gaps++] = (struct gap){a, b, product / (double)table->runs};
        }
    }
    qsort(table->gaps, gaps, sizeof table->gaps[0], gap_compare);
    fprintf(out, "# %u of %u pairs never met in %" PRIu64 " finished runs\n", gaps, pairs,
            table->runs);
    fprintf(out, "# %8s %8s  pair\n", "expected", "both");
    for (const struct gap *gap = table->gaps; gap < table->gaps + gaps; gap++)
        fprintf(out, "%10.1f %8" PRIu64 "  %-32s %s\n", gap->expected, table->both[gap->a][gap->b],
                table->names[gap->a], table->names[gap->b]);
    for (uint32_t a = 0; a < table->count; a++) {
        if (table->both[a][a] == 0 && !table->foreign[a])
            fprintf(out, "# never occurred: %s\n", table->names[a]);
    }
}

void farm_pairs_write(FILE *out, const struct farm_summary *summary, struct farm_store *store)
{
    if (!summary->complete)
        fprintf(out, "# %s\n", summary->progress);
    if (summary->features.count == 0) {
        fputs("# the release that made these runs did not record pairs\n", out);
        return;
    }
    if (summary->features.count > FEATURES_MAX) {
        farm_store_damaged(store, "it has too many features");
        return;
    }
    struct table *const table = calloc(1, sizeof *table);
    if (table == NULL) {
        farm_complain("no memory left");
        store->failed = true;
        return;
    }
    names_add(table, "feature", &summary->features);
    names_add(table, "fault", &summary->names[FARM_FAULTS]);
    names_add(table, "mark", &summary->names[FARM_PROBES]);
    names_add(table, "own-mark", &summary->names[FARM_OWN_PROBES]);
    runs_read(table, summary, store);
    pairs_read(table, store);
    if (!store->failed)
        table_print(out, table);
    free(table);
}
