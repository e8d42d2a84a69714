#include "sim/farm/database/signatures.h"

#include "sim/defects/rank.h"
#include "sim/farm/database/known.h"
#include "sim/farm/database/rows.h"
#include "sim/main/run/confirm.h"

/* A confirmation may take this many times --budget: a crash needs two runs, and the computer may be
 * busy. */
#define BUDGETS 4u

/* Its arguments are the columns signature, scenario and faults. */
static void is_known(sqlite3_context *context, int count, sqlite3_value **values)
{
    const struct farm_store *const store = sqlite3_user_data(context);
    const char *const signature = (const char *)sqlite3_value_text(values[0]);
    uint64_t counts[FARM_NAMES_MAX];

    octo_assert(count == 3);
    if (signature == NULL || store->known_of == NULL) {
        sqlite3_result_int(context, false);
        return;
    }
    const struct sim_known_run run =
        farm_known_run(sqlite3_value_text(values[1]), sqlite3_value_text(values[2]), counts);
    sqlite3_result_int(context, sim_known_lists(&store->known_of->known, signature, &run));
}

static void is_suspicion(sqlite3_context *context, int, sqlite3_value **values)
{
    const char *const signature = (const char *)sqlite3_value_text(values[0]);

    sqlite3_result_int(context, signature != nullptr && sim_signature_is_suspicion(signature));
}

static void plain(sqlite3_context *context, int count, sqlite3_value **values)
{
    const char *const signature = (const char *)sqlite3_value_text(values[count - 1]);
    char text[SIM_PLAIN_BYTES];

    if (signature == NULL)
        return;
    sim_signature_plain(signature, text);
    sqlite3_result_text(context, text, -1, SQLITE_TRANSIENT);
}

static void bare(sqlite3_context *context, int count, sqlite3_value **values)
{
    const char *const signature = (const char *)sqlite3_value_text(values[count - 1]);
    char head[OCTO_SIGNATURE_BYTES], text[SIM_PLAIN_BYTES];

    if (signature == NULL)
        return;
    sim_signature_bare(signature, head);
    sim_signature_plain(head, text);
    sqlite3_result_text(context, text, -1, SQLITE_TRANSIENT);
}

static void symptom(sqlite3_context *context, int, sqlite3_value **values)
{
    const char *const signature = (const char *)sqlite3_value_text(values[0]);
    char text[OCTO_SIGNATURE_BYTES];

    if (signature == NULL)
        return;
    cause_symptom(signature, text);
    sqlite3_result_text(context, text, -1, SQLITE_TRANSIENT);
}

static void harm(sqlite3_context *context, int, sqlite3_value **values)
{
    const char *const signature = (const char *)sqlite3_value_text(values[0]);

    if (signature != NULL)
        sqlite3_result_int(context, (int)harm_of(signature));
}

int farm_signatures_define(struct farm_store *store)
{
    sqlite3 *const db = store->db;
    int code = sqlite3_create_function(db, "is_known", 3, SQLITE_UTF8, store, is_known, NULL, NULL);

    if (code == SQLITE_OK)
        code = sqlite3_create_function(db, "is_suspicion", 1, SQLITE_UTF8, NULL, is_suspicion, NULL,
                                       NULL);
    if (code == SQLITE_OK)
        code = sqlite3_create_function(db, "plain", 1, SQLITE_UTF8, NULL, plain, NULL, NULL);
    if (code == SQLITE_OK)
        code = sqlite3_create_function(db, "bare", 1, SQLITE_UTF8, NULL, bare, NULL, NULL);
    if (code == SQLITE_OK)
        code = sqlite3_create_function(db, "symptom", 1, SQLITE_UTF8, NULL, symptom, NULL, NULL);
    if (code == SQLITE_OK)
        code = sqlite3_create_function(db, "harm", 1, SQLITE_UTF8, NULL, harm, NULL, NULL);
    return code;
}

static void execute(struct farm_store *store, char *statement)
{
    if (statement == NULL) {
        farm_complain("no memory left");
        store->failed = true;
    } else {
        store->failed |= !farm_store_execute(store, statement);
    }
    sqlite3_free(statement);
}

/* Runs that exceeded a limit of the farm have no verdict to repeat. Neither does a crash that no
 * callback explains, but a replay command that passes still deserves a warning in that case. */
void farm_signatures_confirm(struct farm_store *store, const struct farm_arguments *arguments,
                             int64_t since_ms, const volatile sig_atomic_t *interrupted)
{
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT * FROM (SELECT signature, replay, scenario, min(seed), verdict='broken',"
               " verdict='crash', ended_ms FROM run WHERE signature IS NOT NULL AND left_out=''"
               " GROUP BY signature)"
               " WHERE ended_ms>=?1");
    sqlite3_str *const updates = sqlite3_str_new(store->db);

    (void)sqlite3_bind_int64(rows, 1, since_ms);
    while (!*interrupted && farm_store_step(store, rows)) {
        const bool broken = sqlite3_column_int(rows, 4) != 0;
        if (!broken && sqlite3_column_int(rows, 5) == 0)
            continue;
        const char *const replay = (const char *)sqlite3_column_text(rows, 1);
        const enum sim_repeats repeats =
            sim_confirm(replay, (const char *)sqlite3_column_text(rows, 0),
                        BUDGETS * farm_budget_ns(arguments, farm_replay_host(replay)));
        if (!*interrupted && sim_repeats_warning(repeats) != NULL &&
            (broken || repeats == SIM_REPEATS_PASSES))
            sqlite3_str_appendf(
                updates, "UPDATE run SET why=why || '; ' || %Q WHERE scenario=%Q AND seed=%lld;",
                sim_repeats_warning(repeats), sqlite3_column_text(rows, 2),
                sqlite3_column_int64(rows, 3));
    }
    (void)sqlite3_finalize(rows);
    if (sqlite3_str_length(updates) > 0)
        execute(store, sqlite3_str_finish(updates));
    else
        sqlite3_free(sqlite3_str_finish(updates));
}
