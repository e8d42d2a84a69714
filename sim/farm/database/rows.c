#include "sim/farm/database/rows.h"

#include "sim/farm/database/signatures.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

static const char *text(sqlite3_stmt *statement, int column)
{
    return (const char *)sqlite3_column_text(statement, column);
}

static const char *some_text(sqlite3_stmt *statement, int column)
{
    const char *found = text(statement, column);
    return found == NULL ? "" : found;
}

static bool next(struct farm_rows *rows)
{
    if (rows->statement != NULL && farm_store_step(rows->store, rows->statement))
        return true;
    farm_rows_close(rows);
    return false;
}

void farm_rows_close(struct farm_rows *rows)
{
    (void)sqlite3_finalize(rows->statement);
    rows->statement = NULL;
}

/* The columns of struct farm_notes, for a row `r` of the table run, and a list of its defects. */
#define NOTES_COLUMNS(defects)                                                              \
    ", " FARM_IN_BASELINE " AS earlier, " FARM_IS_KNOWN " AS known, " FARM_IS_SUSPECTED "," \
    " " defects
#define NOTES_JOIN " LEFT JOIN temp.member USING(scenario, seed, left_out) "

static const char *first_of(const char *old, const char *new)
{
    return old != NULL ? old : new;
}

static struct farm_notes notes_at(const struct farm_rows *rows, int column)
{
    struct farm_notes notes = {.known = number_at(rows->statement, column + 1) != 0,
                               .suspected = number_at(rows->statement, column + 2) != 0};
    uint64_t numbers[FARM_NAMES_MAX];
    const uint32_t count = farm_counts_split(some_text(rows->statement, column + 3), numbers);

    for (uint32_t i = 0, plans = 0; i < count; i++) {
        const struct farm_defect *const own = &rows->store->defects[numbers[i]];
        if (count == 1) {
            notes.needs = own->needs;
            notes.findings = own->findings;
            notes.defect = own->defect;
        }
        notes.plan = first_of(notes.plan, own->plan);
        notes.picture = first_of(notes.picture, own->picture);
        notes.no_plan = first_of(notes.no_plan, own->reason);
        if (own->text != NULL && plans < FARM_PLANS_MAX)
            notes.plans[plans++] = (struct farm_plan){own->kept, own->text};
    }
    const bool earlier = number_at(rows->statement, column) != 0;
    /* A list also knows the runs of earlier farms. */
    if (notes.suspected && notes.defect != NULL && defect_status(notes.defect) == STATUS_OPEN)
        notes.suspected = notes.known = false;
    if (notes.suspected)
        notes.status = "suspected";
    else if (notes.defect != NULL && !notes.defect->is_foreign)
        notes.status = notes.known ? "known" : notes.defect->is_new ? "new" : "open";
    else if (rows->store->known_of != NULL)
        notes.status = notes.known ? "known" : earlier ? "open" : "new";
    else if (rows->store->has_baseline)
        notes.status = earlier ? "known" : "new";
    return notes;
}

/* ---- Runs ------------------------------------------------------------------------------------
 */

#define NUMBER_COLUMN(name) ", r." #name
#define RUN_COLUMNS                                                                              \
    "SELECT r.build, r.scenario, s.fault_mix, r.verdict, r.replay, r.property, r.signature,"     \
    " r.why, r.seed, s.nodes, s.ops, r.wall_ns, r.ended_ms, r.event, r.hash, r.faults, r.marks," \
    " r.excuses" FARM_NUMBERS(NUMBER_COLUMN) ", left_out" NOTES_COLUMNS(                         \
        "defect") " FROM run r JOIN scenario s ON s.name=r.scenario" NOTES_JOIN

void farm_rows_open(struct farm_rows *rows, struct farm_store *store, enum farm_order order)
{
    static const char *const queries[] = {
        [FARM_IN_ORDER] = RUN_COLUMNS "ORDER BY r.build, r.scenario, r.seed",
        [FARM_SLOWEST] = RUN_COLUMNS "ORDER BY r.wall_ns DESC, r.scenario, r.seed",
    };
    *rows = (struct farm_rows){store, farm_store_prepare(store, queries[order])};
}

/* Returns the numbers after the '|' of a column: see farm_counts_bind. */
static const char *second_part(const char *counts)
{
    const char *at = strchr(counts, '|');
    return at == NULL ? "" : at + 1;
}

/* The replay command says which host ran, so databases of earlier releases need no new column. */
enum octo_sim_host farm_replay_host(const char *replay)
{
    const char *const comment = strstr(replay, FARM_STEERED);
    const size_t size = comment != NULL ? (size_t)(comment - replay) : strlen(replay),
                 end = strlen(SIM_REPLAY_SERVER);

    if (strstr(replay, " --nodes ") != NULL && strstr(replay, " --ops ") == NULL)
        return OCTO_SIM_HOST_PROGRAMS;
    return size >= end && strncmp(replay + size - end, SIM_REPLAY_SERVER, end) == 0
               ? OCTO_SIM_HOST_SERVER
               : OCTO_SIM_HOST_KERNEL;
}

/* Returns the end of a word that sim_shell_word has written. `out` gets its text, or is NULL. */
static const char *word_read(const char *at, sqlite3_str *out)
{
    for (bool quoted = false; *at != '\0' && (quoted || *at != ' '); at++) {
        const bool escapes = *at == '\\' && !quoted && at[1] != '\0';
        quoted ^= *at == '\'';
        if (out != NULL && *at != '\'')
            sqlite3_str_appendchar(out, 1, at[escapes]);
        at += escapes;
    }
    return at;
}

char *farm_replay_value(const char *replay, const char *flag)
{
    const char *found = NULL;

    for (const char *at = word_read(replay, NULL); *at != '\0' && strcmp(at, FARM_STEERED) != 0;
         at = word_read(at + 1, NULL)) {
        if (fnmatch(" --@(scenario|known|seed|nodes|ops|host) *", at, FNM_EXTMATCH) != 0)
            return NULL;
        const bool wanted = strncmp(at + 1, flag, strlen(flag)) == 0;
        at = strchr(at + 1, ' ');
        found = wanted ? at + 1 : found;
    }
    sqlite3_str *const value = sqlite3_str_new(NULL);
    (void)word_read(found != NULL ? found : "", value);
    return sqlite3_str_finish(value);
}

/* The replay command also has the sizes that the seed drew. `usual` is the scenario's size, which
 * is the highest. */
static uint64_t size_of(const char *replay, const char *flag, uint64_t usual)
{
    for (const char *at = replay; (at = strstr(at, flag)) != NULL; at++)
        usual = strtoull(at + strlen(flag), NULL, 10); /* The last one is not part of a path. */
    return usual;
}

bool farm_rows_next(struct farm_rows *rows, struct farm_run *run)
{
    sqlite3_stmt *row = rows->statement;
    int column = 18;
    if (!next(rows))
        return false;
    *run = (struct farm_run){
        .build = some_text(row, 0),
        .scenario = some_text(row, 1),
        .host = octo_sim_host_text(farm_replay_host(some_text(row, 4))),
        .fault_mix = some_text(row, 2),
        .verdict = some_text(row, 3),
        .replay = some_text(row, 4),
        .property = text(row, 5),
        .signature = text(row, 6),
        .why = text(row, 7),
        .seed = number_at(row, 8),
        .nodes = size_of(some_text(row, 4), " --nodes ", number_at(row, 9)),
        .ops = size_of(some_text(row, 4), " --ops ", number_at(row, 10)),
        .wall_ns = number_at(row, 11),
        .ended_ms = sqlite3_column_int64(row, 12),
        .broke = sqlite3_column_type(row, 13) != SQLITE_NULL,
        .event = number_at(row, 13),
        .ended = sqlite3_column_type(row, 14) != SQLITE_NULL,
        .hash = text(row, 14),
        .counts = {some_text(row, 15), some_text(row, 16), second_part(some_text(row, 16)),
                   some_text(row, 17)},
        .availability = second_part(some_text(row, 15)),
        .cases = second_part(second_part(some_text(row, 15))),
    };
#define NUMBER_TAKE(name) run->name = number_at(row, column++);
    FARM_NUMBERS(NUMBER_TAKE)
#undef NUMBER_TAKE
    run->left_out = some_text(row, column++);
    if (run->signature != NULL)
        run->notes = notes_at(rows, column);
    return true;
}

uint32_t farm_counts_split(const char *at, uint64_t values[FARM_NAMES_MAX])
{
    uint32_t count = 0;
    for (char *end; count < FARM_NAMES_MAX; at = end) {
        values[count] = strtoull(at, &end, 10);
        if (end == at)
            break;
        count++;
    }
    return count;
}

void farm_run_properties(const struct farm_run *run, struct sim_properties *all)
{
    uint64_t values[FARM_NAMES_MAX] = {0};
    enum octo_property broken = OCTO_PROPERTY_NONE;

    (void)farm_counts_split(second_part(run->cases), values);
    struct case_counts counts = {.properties = values[0]};
    memcpy(counts.of_property, values + 1, sizeof counts.of_property);
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT && run->property != NULL; i++) {
        if (strcmp(run->property, octo_property_text(i)) == 0)
            broken = i;
    }
    sim_properties_add(all, &counts, broken);
}

bool farm_run_cases(const struct farm_run *run, struct farm_run_cases *cases)
{
    uint64_t values[FARM_NAMES_MAX];
    const uint32_t count = farm_counts_split(run->cases, values);

    if (count < 2)
        return false;
    cases->relied_on = values[0];
    cases->failover_permille = values[1];
    cases->count = 0;
    for (uint32_t at = 2; at + 3 <= count && cases->count < FARM_CHECKS_MAX; at += 3)
        cases->of[cases->count++] = (struct sim_cases){values[at], values[at + 1], values[at + 2]};
    return true;
}

/* ---- Failures ---------------------------------------------------------------------------------
 */

/* Each min() is the only one in its SELECT, so SQLite takes the other
 * columns from the row that has the minimum. A run that --known does not list stands for its group.
 */
#define GROUPS(key)                                                                               \
    "WITH placed AS (SELECT *, row_number() OVER (ORDER BY ended_ms, scenario, seed) AS place "   \
    "FROM"                                                                                        \
    " (SELECT scenario, seed, left_out, signature, ended_ms FROM run)),"                          \
    " first AS (SELECT " key " AS name, min(place) AS place, ended_ms FROM placed" NOTES_JOIN     \
    " WHERE signature IS NOT NULL GROUP BY 1)"                                                    \
    "SELECT count(*), count(DISTINCT scenario), signature, property, verdict, scenario, why,"     \
    " replay, seed, first.place, first.ended_ms" NOTES_COLUMNS(                                   \
        "replace(group_concat(DISTINCT defect), ',', ' ')") ", "                                  \
                                                            "min(printf('%d%d%020d',"             \
                                                            " " FARM_IS_KNOWN                     \
                                                            ", left_out<>'', seed))"              \
                                                            " FROM run r" NOTES_JOIN              \
                                                            "JOIN first ON first.name=" key       \
                                                            " WHERE signature IS NOT NULL"        \
                                                            " GROUP BY first.name"                \
                                                            " ORDER BY known, earlier, property " \
                                                            "IS NOT 'machine', harm(signature), " \
                                                            "count(*) DESC, "                     \
                                                            "signature, seed"

void farm_groups_open(struct farm_rows *rows, struct farm_store *store)
{
    static const char query[] = GROUPS("ifnull(defect, symptom(signature))");
    *rows = (struct farm_rows){store, farm_store_prepare(store, query)};
}

void farm_signatures_open(struct farm_rows *rows, struct farm_store *store)
{
    static const char query[] = GROUPS("signature");
    *rows = (struct farm_rows){store, farm_store_prepare(store, query)};
}

bool farm_groups_next(struct farm_rows *rows, struct farm_group *group)
{
    sqlite3_stmt *row = rows->statement;
    if (!next(rows))
        return false;
    *group = (struct farm_group){
        .runs = number_at(row, 0),
        .scenarios = number_at(row, 1),
        .signature = some_text(row, 2),
        .property = text(row, 3),
        .verdict = some_text(row, 4),
        .scenario = some_text(row, 5),
        .why = some_text(row, 6),
        .replay = some_text(row, 7),
        .seed = number_at(row, 8),
        .place = number_at(row, 9),
        .first_ms = sqlite3_column_int64(row, 10),
        .notes = notes_at(rows, 11),
    };
    return true;
}

void farm_former_groups_open(struct farm_rows *rows, struct farm_store *store)
{
    static const char query[] =
        "SELECT signature, replay, count(*), sum((scenario, seed) IN"
        " (SELECT scenario, seed FROM run WHERE verdict='ok' AND " FARM_AVOIDS_NOTHING
        ")), min(seed), status, answer"
        " FROM temp.baseline LEFT JOIN temp.verified USING(signature)"
        " WHERE plain(signature) NOT IN (SELECT plain(signature) FROM run WHERE signature NOTNULL"
        " UNION SELECT bare(signature) FROM run WHERE signature NOTNULL)"
        " AND symptom(signature) NOT IN (SELECT symptom(signature) FROM run WHERE signature "
        "NOTNULL)"
        " GROUP BY signature ORDER BY count(*) DESC, signature";
    *rows = (struct farm_rows){store, farm_store_prepare(store, query)};
}

bool farm_former_groups_next(struct farm_rows *rows, struct farm_former_group *group)
{
    sqlite3_stmt *row = rows->statement;
    if (!next(rows))
        return false;
    *group = (struct farm_former_group){
        .signature = some_text(row, 0),
        .replay = some_text(row, 1),
        .runs = number_at(row, 2),
        .passed = number_at(row, 3),
        .status = number_at(row, 3) != 0 ? "fixed" : "unconfirmed",
    };
    const bool verified = text(row, 5) != NULL;
    if (!verified && farm_replay_host(group->replay) != OCTO_SIM_HOST_PROGRAMS)
        return true;
    group->status = verified ? text(row, 5) : "unconfirmed";
    group->answer = verified ? some_text(row, 6)
                             : "only a plan in the folder of --plans can show a fix of programs";
    return true;
}

void farm_causes_open(struct farm_rows *rows, struct farm_store *store)
{
    static const char query[] =
        "SELECT ifnull(property, verdict), count(*) FROM run"
        " WHERE signature IS NOT NULL GROUP BY 1 ORDER BY property IS NOT 'machine', 2 DESC, 1";
    *rows = (struct farm_rows){store, farm_store_prepare(store, query)};
}

bool farm_causes_next(struct farm_rows *rows, struct farm_cause *cause)
{
    sqlite3_stmt *row = rows->statement;
    if (!next(rows))
        return false;
    *cause = (struct farm_cause){some_text(row, 0), number_at(row, 1)};
    return true;
}

/* ---- Time ------------------------------------------------------------------------------------
 */

void farm_spans_read(const struct farm_summary *summary, struct farm_store *store,
                     struct farm_span *spans, uint32_t count)
{
    sqlite3_stmt *row =
        farm_store_prepare(store, "SELECT (ended_ms - ?1) * ?3 / (?2 - ?1 + 1), count(*),"
                                  " sum(signature IS NOT NULL) FROM run GROUP BY 1");
    memset(spans, 0, count * sizeof *spans);
    if (row == NULL)
        return;
    (void)sqlite3_bind_int64(row, 1, summary->begin_ms);
    (void)sqlite3_bind_int64(row, 2, summary->end_ms);
    (void)sqlite3_bind_int64(row, 3, count);
    while (farm_store_step(store, row)) {
        const uint64_t at = number_at(row, 0);
        if (at < count)
            spans[at] = (struct farm_span){number_at(row, 1), number_at(row, 2)};
    }
    (void)sqlite3_finalize(row);
}
