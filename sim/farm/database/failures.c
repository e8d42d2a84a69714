#include "sim/farm/database/failures.h"

#include "sim/farm/database/known.h"
#include "sim/farm/database/signatures.h"

char *farm_left_out_text(const struct omission *omission)
{
    char classes[FAULT_SET_BYTES], rule[AVOIDANCE_TEXT_BYTES];

    if (omission == nullptr)
        return sqlite3_mprintf("");
    char *text = sqlite3_mprintf("%s", fault_set_text(omission->classes, classes));
    for (uint32_t i = 0; text != nullptr && i < omission->rule_count; i++)
        text = sqlite3_mprintf("%z%s%s", text, text[0] != '\0' ? "; " : "",
                               avoidance_text(&omission->rules[i], rule));
    return text;
}

static sqlite3_stmt *put_begin(struct farm_store *store, const char *statement,
                               const char *scenario, uint64_t seed, const char *left_out)
{
    sqlite3_stmt *const put = farm_store_prepare(store, statement);

    (void)sqlite3_bind_text(put, 1, scenario, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(put, 2, (sqlite3_int64)seed);
    (void)sqlite3_bind_text(put, 3, left_out, -1, SQLITE_STATIC);
    return put;
}

void farm_cause_put(struct farm_store *store, const char *scenario, const char *left_out,
                    const struct farm_result *result)
{
    const struct cause *const cause = &result->cause;
    char classes[FAULT_SET_BYTES], place[PLACE_TEXT_BYTES];
    char places[CAUSE_PLACES_MAX * PLACE_TEXT_BYTES] = "";
    sqlite3_stmt *const put =
        put_begin(store, "INSERT OR REPLACE INTO cause VALUES(?1, ?2, ?3, ?4, ?5, ?6)", scenario,
                  result->task.seed, left_out);

    for (uint32_t i = 0; i < cause->place_count; i++)
        octo_append(places, sizeof places, "%s\n", place_text(&cause->places[i], place));
    (void)sqlite3_bind_text(put, 4, fault_set_text(cause->classes, classes), -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(put, 5, (sqlite3_int64)cause->fault_count);
    (void)sqlite3_bind_text(put, 6, places, -1, SQLITE_STATIC);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}

bool farm_causes_merge(struct farm_store *store)
{
    return farm_store_execute(store, "INSERT OR IGNORE INTO main.cause SELECT * FROM other.cause");
}

void farm_failures_open(struct farm_rows *rows, struct farm_store *store, const char *scenario)
{
    static const char query[] =
        "SELECT seed, signature, ifnull(why, ''), left_out, verdict, scenario, faults, classes,"
        " fault_count, places, row_number() OVER (PARTITION BY symptom(signature) ORDER BY seed),"
        " " FARM_IS_LISTED " FROM run r LEFT JOIN cause USING(scenario, seed, left_out)"
        " WHERE scenario=?1 AND signature IS NOT NULL ORDER BY seed, left_out";

    *rows = (struct farm_rows){store, farm_store_prepare(store, query)};
    (void)sqlite3_bind_text(rows->statement, 1, scenario, -1, SQLITE_TRANSIENT);
}

static const char *text_at(sqlite3_stmt *row, int column)
{
    return (const char *)sqlite3_column_text(row, column);
}

static bool cause_read(sqlite3_stmt *row, struct cause *cause)
{
    char places[CAUSE_PLACES_MAX * PLACE_TEXT_BYTES];
    struct place place;

    if (text_at(row, 7) == nullptr || !fault_set_parse(text_at(row, 7), &cause->classes))
        return false;
    cause->fault_count = number_at(row, 8);
    (void)snprintf(places, sizeof places, "%s", text_at(row, 9));
    for (char *rest = places; rest != nullptr;) {
        if (place_read(strsep(&rest, "\n"), &place))
            cause_place_add(cause, &place);
    }
    return true;
}

bool farm_failures_next(struct farm_rows *rows, const struct sim_known *plain,
                        struct farm_failure *out)
{
    sqlite3_stmt *const row = rows->statement;
    struct failure *const failure = &out->failure;
    uint64_t counts[FARM_NAMES_MAX];

    if (!farm_store_step(rows->store, row)) {
        farm_rows_close(rows);
        return false;
    }
    *out = (struct farm_failure){.failure = {.seed = number_at(row, 0)},
                                 .left_out = text_at(row, 3),
                                 .verdict = text_at(row, 4),
                                 .turn = number_at(row, 10)};
    (void)snprintf(failure->signature, sizeof failure->signature, "%s", text_at(row, 1));
    (void)snprintf(failure->why, sizeof failure->why, "%s", text_at(row, 2));
    cause_symptom(failure->signature, failure->run.symptom);
    out->has_cause = cause_read(row, &failure->run);
    const struct sim_known_run run =
        farm_known_run(sqlite3_column_text(row, 5), sqlite3_column_text(row, 6), counts);
    out->is_listed = sim_known_lists(plain, text_at(row, 1), &run);
    out->is_avoided = !out->is_listed && number_at(row, 11) != 0;
    return true;
}

void farm_member_put(struct farm_store *store, const char *scenario,
                     const struct farm_failure *failure, int64_t defect, bool is_known)
{
    sqlite3_stmt *const put = put_begin(
        store, "INSERT OR REPLACE INTO temp.member VALUES(?1, ?2, ?3, nullif(?4, -1), ?5)",
        scenario, failure->failure.seed, failure->left_out);

    (void)sqlite3_bind_int64(put, 4, defect);
    (void)sqlite3_bind_int(put, 5, is_known);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}
