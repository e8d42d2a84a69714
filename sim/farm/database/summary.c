#include "sim/farm/database/summary.h"

#include "sim/farm/database/signatures.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <xxhash.h>

#include "sim/base/panic.h"
#include "sim/farm/database/baseline.h"
#include "sim/farm/database/counts.h"
#include "sim/farm/database/known.h"
#include "sim/farm/database/rows.h"

const enum farm_kind farm_kind_order[FARM_KIND_COUNT] = {FARM_OWN_PROBES, FARM_FAULTS, FARM_PROBES,
                                                         FARM_EXCUSES};

const char *farm_kind_text(enum farm_kind kind)
{
    static const char *const texts[FARM_KIND_COUNT] = {"faults", "marks", "own_marks", "excuses"};
    octo_assert(kind < FARM_KIND_COUNT);
    return texts[kind];
}

uint64_t farm_tally_failed(const struct farm_tally *tally)
{
    return tally->broken + tally->crash + tally->hang + tally->memory;
}

static void copy(char *out, size_t capacity, sqlite3_stmt *statement, int column)
{
    const char *text = (const char *)sqlite3_column_text(statement, column);
    (void)snprintf(out, capacity, "%s", text == NULL ? "" : text);
}

/* ---- Scenarios --------------------------------------------------------------------------------
 */

/* Whether `count` of `runs` significantly exceeds the ceiling: a farm whose true rate is the
 * ceiling would reach that count less than once in a hundred times (Poisson). A single run is not
 * enough evidence, unless the ceiling is 0. */
static bool above(uint64_t count, uint64_t runs, uint64_t ceiling_ppm)
{
    const double expected = (double)runs * (double)ceiling_ppm / 1e6;
    double term = exp(-expected);
    double fewer = 0;

    if (count * 1000000 <= runs * ceiling_ppm || ceiling_ppm == 0)
        return count > 0 && ceiling_ppm == 0;
    for (uint64_t i = 0; i < count; i++) {
        fewer += term;
        term *= expected / (double)(i + 1);
    }
    return count > 1 && 1 - fewer < 0.01;
}

static void take_scenario(struct farm_scenario *scenario, sqlite3_stmt *row)
{
    copy(scenario->name, sizeof scenario->name, row, 0);
    copy(scenario->summary, sizeof scenario->summary, row, 1);
    scenario->planned = number_at(row, 2);
    scenario->excused_max_ppm = number_at(row, 3);
    scenario->undecided_max_ppm = number_at(row, 4);
    scenario->tally = (struct farm_tally){
        .runs = number_at(row, 5),
        .ok = number_at(row, 6),
        .broken = number_at(row, 7),
        .undecided = number_at(row, 8),
        .crash = number_at(row, 9),
        .hang = number_at(row, 10),
        .memory = number_at(row, 11),
        .excused = number_at(row, 12),
        .events = number_at(row, 13),
        .wall_ns = number_at(row, 14),
        .known = number_at(row, 15),
        .suspected = number_at(row, 16),
    };
    const struct farm_tally *tally = &scenario->tally;
    scenario->too_excused = above(tally->excused, tally->runs, scenario->excused_max_ppm);
    scenario->too_undecided = above(tally->undecided, tally->runs, scenario->undecided_max_ppm);
}

static void add_tally(struct farm_tally *sum, const struct farm_tally *tally)
{
    sum->runs += tally->runs;
    sum->ok += tally->ok;
    sum->broken += tally->broken;
    sum->undecided += tally->undecided;
    sum->excused += tally->excused;
    sum->crash += tally->crash;
    sum->hang += tally->hang;
    sum->memory += tally->memory;
    sum->known += tally->known;
    sum->suspected += tally->suspected;
    sum->events += tally->events;
    sum->wall_ns += tally->wall_ns;
}

static void read_scenarios(struct farm_summary *summary, struct farm_store *store)
{
    sqlite3_stmt *rows = farm_store_prepare(
        store,
        "SELECT s.name, s.summary, s.planned, s.excused_max_ppm, s.undecided_max_ppm, r.*"
        " FROM scenario s LEFT JOIN (SELECT count(*), sum(verdict='ok'), sum(verdict='broken'),"
        " sum(verdict='undecided'), sum(verdict='crash'), sum(verdict='hang'),"
        " sum(verdict='memory'), sum(rtrim(excuses, ' 0')<>''), sum(events), sum(wall_ns),"
        " sum(verdict NOT IN ('ok', 'undecided') AND " FARM_IS_KNOWN "),"
        " sum(" FARM_IS_SUSPECTED "),"
        " scenario FROM run r GROUP BY scenario) r ON r.scenario=s.name ORDER BY s.name");
    while (summary->scenario_count < FARM_SCENARIOS_MAX && farm_store_step(store, rows)) {
        struct farm_scenario *scenario = &summary->scenarios[summary->scenario_count++];
        take_scenario(scenario, rows);
        add_tally(&summary->total, &scenario->tally);
        summary->planned += scenario->planned;
        bool *const found = summary->search.found;
        found[FOUND_UNDECIDED] |= scenario->too_undecided;
        found[FOUND_FAILURE] |= farm_tally_failed(&scenario->tally) > scenario->tally.known;
        found[FOUND_UNMET] |= scenario->too_excused;
    }
    (void)sqlite3_finalize(rows);
}

/* Every run must belong to a scenario and have a known verdict. Otherwise another program has
 * written to the database. */
static void check_runs(const struct farm_summary *summary, struct farm_store *store)
{
    const struct farm_tally *total = &summary->total;
    sqlite3_stmt *row = farm_store_prepare(store, "SELECT count(*) FROM run");
    const bool counted = farm_store_step(store, row);
    if (counted && (number_at(row, 0) != total->runs ||
                    total->runs != total->ok + total->undecided + farm_tally_failed(total)))
        farm_store_damaged(store, "a run has an unknown scenario or verdict");
    (void)sqlite3_finalize(row);
}

static void read_internal_error(struct farm_summary *summary, struct farm_store *store)
{
    sqlite3_stmt *row = farm_store_prepare(
        store, "SELECT scenario || ', seed ' || seed || ': ' || why FROM run"
               " WHERE verdict='undecided' AND why GLOB '" PANIC_INTERNAL_ERROR "*'"
               " ORDER BY scenario, seed LIMIT 1");
    if (farm_store_step(store, row)) {
        copy(summary->cases.internal_error, sizeof summary->cases.internal_error, row, 0);
        summary->search.found[FOUND_INTERNAL_ERROR] = true;
    }
    (void)sqlite3_finalize(row);
}

/* ---- Names, times, digest ---------------------------------------------------------------------
 */

static void read_names(struct farm_names *names, struct farm_store *store, const char *key)
{
    const size_t capacity = 1 << 14;
    char *save = NULL;
    names->text = malloc(capacity);
    if (names->text == NULL) {
        farm_complain("no memory left");
        store->failed = true;
        return;
    }
    farm_store_says(store, key, names->text, capacity);
    for (char *word = strtok_r(names->text, " ", &save);
         word != NULL && names->count < FARM_NAMES_MAX; word = strtok_r(NULL, " ", &save)) {
        farm_name_swap(word);
        names->name[names->count++] = word;
    }
}

/* Octo's own state machine, probes and features mean nothing to programs. Databases of earlier
 * releases do not say which faults are possible. */
static void read_programs(struct farm_summary *summary, struct farm_store *store)
{
    struct farm_names *const faults = &summary->names[FARM_FAULTS];
    char possible[FARM_NAMES_MAX * 32], word[64];

    summary->programs =
        summary->scenario_count > 0 &&
        farm_store_count(store, "SELECT count(*) FROM scenario WHERE instr(options, ' --ops ')") ==
            0;
    if (!summary->programs)
        return;
    (void)snprintf(summary->machine, sizeof summary->machine, "programs");
    farm_store_says(store, "possible faults", possible, sizeof possible);
    for (uint32_t i = 0; i < FARM_NAMES_MAX; i++) {
        (void)snprintf(word, sizeof word, " %s ", i < faults->count ? faults->name[i] : "");
        faults->foreign[i] = strstr(possible, word) == NULL;
        summary->names[FARM_PROBES].foreign[i] = summary->names[FARM_EXCUSES].foreign[i] = true;
        summary->features.foreign[i] = true;
    }
}

bool farm_kind_applies(const struct farm_summary *summary, enum farm_kind kind)
{
    return summary->names[kind].count > 0 &&
           (!summary->programs || kind == FARM_FAULTS || kind == FARM_OWN_PROBES);
}

static void read_times(struct farm_summary *summary, struct farm_store *store)
{
    sqlite3_stmt *row = farm_store_prepare(
        store, "SELECT min(ended_ms - wall_ns / 1000000), max(ended_ms) FROM run");
    if (farm_store_step(store, row)) {
        summary->begin_ms = sqlite3_column_int64(row, 0);
        summary->end_ms = sqlite3_column_int64(row, 1);
    }
    (void)sqlite3_finalize(row);
}

static void read_digest(struct farm_summary *summary, struct farm_store *store)
{
    sqlite3_stmt *rows =
        farm_store_prepare(store, "SELECT scenario || ' ' || seed || ' ' || verdict || ' ' ||"
                                  " ifnull(signature, '') || ' ' || ifnull(hash, '') FROM run"
                                  " ORDER BY build, scenario, seed");
    while (farm_store_step(store, rows)) {
        const char *text = (const char *)sqlite3_column_text(rows, 0);
        if (text != NULL)
            summary->digest = XXH64(text, strlen(text), summary->digest);
    }
    (void)sqlite3_finalize(rows);
}

const char *farm_seeds_text(const struct farm_summary *summary, char text[FARM_SEEDS_TEXT_BYTES])
{
    (void)snprintf(text, FARM_SEEDS_TEXT_BYTES,
                   "all nights together have covered %" PRIu64 " distinct seeds, %" PRIu64
                   " of them new",
                   summary->seeds_earlier + summary->seeds_new, summary->seeds_new);
    return text;
}

void farm_summary_read(struct farm_summary *summary, struct farm_store *store)
{
    *summary = (struct farm_summary){.search.command = JUDGE_FARM};
    farm_store_says(store, "build", summary->build, sizeof summary->build);
    farm_store_says(store, "machine", summary->machine, sizeof summary->machine);
    farm_store_says(store, "seeds", summary->seeds, sizeof summary->seeds);
    farm_store_says(store, "limits", summary->limits, sizeof summary->limits);
    farm_store_says(store, "shard", summary->shard, sizeof summary->shard);
    for (enum farm_kind kind = 0; kind < FARM_KIND_COUNT; kind++)
        read_names(&summary->names[kind], store, farm_kind_text(kind));
    read_names(&summary->features, store, "features");
    read_names(&summary->checks, store, "checks");
    read_scenarios(summary, store);
    read_programs(summary, store);
    check_runs(summary, store);
    read_internal_error(summary, store);
    farm_progress_judge(summary, store);
    read_times(summary, store);
    read_digest(summary, store);
    farm_known_read(summary, store);
    farm_baseline_count(store, &summary->seeds_earlier, &summary->seeds_new);
}

void farm_summary_free(struct farm_summary *summary)
{
    for (enum farm_kind kind = 0; kind < FARM_KIND_COUNT; kind++)
        free(summary->names[kind].text);
    free(summary->features.text);
    free(summary->checks.text);
}

/* ---- Coverage ---------------------------------------------------------------------------------
 */

static void add_counts(struct farm_counts *one, struct farm_counts *all, const char *text)
{
    uint64_t values[FARM_NAMES_MAX];
    const uint32_t count = farm_counts_split(text, values);
    for (uint32_t i = 0; i < count; i++) {
        one->sums[i] += values[i];
        all->sums[i] += values[i];
        one->runs[i] += values[i] != 0;
        all->runs[i] += values[i] != 0;
    }
}

struct farm_coverage *farm_coverage_read(const struct farm_summary *summary,
                                         struct farm_store *store)
{
    struct farm_coverage *coverage = calloc(1, sizeof *coverage);
    struct farm_rows rows;
    struct farm_run run;
    uint32_t scenario = 0;
    if (coverage == NULL) {
        farm_complain("no memory left");
        store->failed = true;
        return NULL;
    }
    farm_rows_open(&rows, store, FARM_IN_ORDER);
    while (farm_rows_next(&rows, &run)) {
        while (scenario < summary->scenario_count &&
               strcmp(summary->scenarios[scenario].name, run.scenario) != 0)
            scenario++;
        if (scenario == summary->scenario_count) {
            farm_store_damaged(store, "runs are out of order");
            farm_rows_close(&rows);
            break;
        }
        for (enum farm_kind kind = 0; kind < FARM_KIND_COUNT && run.ended; kind++)
            add_counts(&coverage->of[scenario][kind], &coverage->of[summary->scenario_count][kind],
                       run.counts[kind]);
    }
    return coverage;
}
