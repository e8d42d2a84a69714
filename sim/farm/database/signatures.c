#include "sim/farm/database/signatures.h"

#include "oracle/verdict/verdict.h"
#include "sim/farm/database/known.h"
#include "sim/farm/database/rows.h"
#include "sim/main/run/confirm.h"
#include "sim/run/isolation/isolate.h"

/* A confirmation may take this many times --budget: a crash needs two runs, and the computer may be
 * busy. */
#define BUDGETS 4u

/* Its arguments are the columns signature, scenario and faults. A former name has no scenario. */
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
    const unsigned char *const scenario = sqlite3_value_text(values[1]);
    const struct sim_known_run run =
        farm_known_run(scenario, sqlite3_value_text(values[2]), counts);
    sqlite3_result_int(context, sim_known_lists(&store->known_of->known, signature,
                                                scenario != NULL ? &run : NULL));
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

int farm_signatures_define(struct farm_store *store)
{
    const int code =
        sqlite3_create_function(store->db, "is_known", 3, SQLITE_UTF8, store, is_known, NULL, NULL);

    return code != SQLITE_OK ? code
                             : sqlite3_create_function(store->db, "plain", 1, SQLITE_UTF8, NULL,
                                                       plain, NULL, NULL);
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

static void former_put(struct farm_store *store, const char *signature, const char *name)
{
    if (strcmp(signature, name) != 0)
        execute(store,
                sqlite3_mprintf("INSERT OR IGNORE INTO former VALUES(%Q, %Q)", signature, name));
}

void farm_signatures_put(struct farm_store *store, const struct farm_result *result)
{
    struct verdict_finding finding = verdict_finding(&result->outcome.sim.verdict);
    char name[SIM_SIGNAL_BYTES], oldest[OCTO_SIGNATURE_BYTES], bare[OCTO_SIGNATURE_BYTES];

    /* Earlier releases explained only the signals that they caught. */
    if (finding.signature[0] != '\0' && result->signal != 0 &&
        sim_crash_cause_text(SIM_CAUSE_SIGNAL, result->signal) == NULL)
        (void)snprintf(finding.former, sizeof finding.former, "crash: %s",
                       sim_signal_text(result->signal, name));
    sim_signature_bare(finding.signature, bare);
    former_put(store, finding.signature, bare);
    sim_signature_bare(finding.former, bare); /* That of a failed test may have a description. */
    former_put(store, finding.signature, bare);
    sim_signature_oldest(finding.former, oldest);
    former_put(store, finding.signature, finding.former);
    former_put(store, finding.signature, oldest);
}

bool farm_signatures_merge(struct farm_store *store)
{
    return farm_store_has_table(store, "other", "former")
               ? farm_store_execute(store,
                                    "INSERT OR IGNORE INTO main.former SELECT * FROM other.former")
               : !store->failed;
}

/* Runs that exceeded a limit of the farm have no verdict to repeat. Neither does a crash that no
 * callback explains, but a replay command that passes still deserves a warning in that case. */
void farm_signatures_confirm(struct farm_store *store, const struct farm_arguments *arguments,
                             int64_t since_ms, const volatile sig_atomic_t *interrupted)
{
    sqlite3_stmt *const rows = farm_store_prepare(
        store, "SELECT * FROM (SELECT signature, replay, scenario, min(seed), verdict='broken',"
               " verdict='crash', ended_ms FROM run WHERE signature IS NOT NULL GROUP BY signature)"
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
