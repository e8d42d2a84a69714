/* The adapter of examples/programs/stores/sqlite_store.py, in C. A sweep starts it three times
 * for each run, so Python would triple its cost. SQLite itself reads and writes the JSON. */
#define _POSIX_C_SOURCE 200809L
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHANGES                                                      \
    "json_each(iif(?1 ->> 'f' = 'batch', ?1 -> 'value', json_array(" \
    "json_array(?1 ->> 'key', ?1 ->> 'value'))))"
#define ANSWER(value) "SELECT json_object('type', 'ok', 'value', " value ")"

static sqlite3 *db;

/* Runs statements with the operation as their parameter, and prints their rows. */
static void perform(const char *sql, const char *op)
{
    while (*sql != '\0') {
        sqlite3_stmt *statement;
        int status = sqlite3_prepare_v2(db, sql, -1, &statement, &sql);
        if (status == SQLITE_OK) {
            (void)sqlite3_bind_text(statement, 1, op, -1, SQLITE_STATIC);
            while ((status = sqlite3_step(statement)) == SQLITE_ROW) {
                if (op != NULL)
                    puts((const char *)sqlite3_column_text(statement, 0));
            }
        }
        if (status != SQLITE_DONE) {
            if (op != NULL)
                printf("{\"type\":\"info\",\"error\":\"%s\"}\n", sqlite3_errstr(status));
            exit(1);
        }
        (void)sqlite3_finalize(statement);
    }
}

static const char *sql_of(const char *op)
{
    if (strstr(op, "\"f\":\"get\"") != NULL)
        return ANSWER("(SELECT value FROM items WHERE key = ?1 ->> 'key')");
    if (strstr(op, "\"f\":\"scan\"") != NULL)
        return ANSWER("json_group_array(json_array(key, value))") " FROM items";
    if (strstr(op, "\"f\":\"compact\"") != NULL)
        return "VACUUM;" ANSWER("NULL");
    return "BEGIN; DELETE FROM items WHERE key IN (SELECT value ->> 0 FROM " CHANGES ");"
           "INSERT INTO items SELECT value ->> 0, value ->> 1 FROM " CHANGES
           " WHERE value ->> 1 IS NOT NULL; COMMIT;" ANSWER("NULL");
}

int main(void)
{
    static char answer[1 << 20];
    char *op = NULL;
    size_t capacity = 0;

    if (setvbuf(stdout, answer, _IOFBF, sizeof answer) != 0 ||
        sqlite3_open("store.db", &db) != SQLITE_OK)
        return 1;
    perform("PRAGMA synchronous = FULL; PRAGMA journal_mode = TRUNCATE;"
            "PRAGMA locking_mode = EXCLUSIVE;"
            "CREATE TABLE IF NOT EXISTS items (key PRIMARY KEY, value)",
            NULL);
    while (getline(&op, &capacity, stdin) > 0) {
        perform(sql_of(op), op);
        (void)fflush(stdout);
    }
    free(op);
    return sqlite3_close(db) != SQLITE_OK;
}
