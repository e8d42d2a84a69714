/* A SQLite database in memory as a state machine, for test_heaps.py. A command is a statement, its
 * result is the first value, and a snapshot is the pages of the database. */
#include "sim/sim.h"
#include "sim/farm/farm.h"

#include <sqlite3.h>
#include <stdio.h>

#define OWNED (SQLITE_DESERIALIZE_RESIZEABLE | SQLITE_DESERIALIZE_FREEONCLOSE)

struct database {
    sqlite3 *handle;
    uint8_t *pages; /* of a restore that has not finished */
    uint32_t size;
};

static enum octo_err sql_init(struct octo_machine_context *context)
{
    struct database *database = context->state = octo_alloc(context->allocator, sizeof *database);

    *database = (struct database){.handle = NULL};
    if (sqlite3_open(":memory:", &database->handle) == SQLITE_OK &&
        sqlite3_deserialize(database->handle, "main", NULL, 0, 0, OWNED) == SQLITE_OK &&
        sqlite3_exec(database->handle,
                     "PRAGMA page_size = 512; CREATE TABLE t(k INTEGER PRIMARY KEY, v)", NULL, NULL,
                     NULL) == SQLITE_OK)
        return OCTO_ERR_OK;
    (void)sqlite3_close(database->handle);
    return OCTO_ERR_FULL;
}

static void sql_destroy(struct octo_machine_context *context)
{
    struct database *database = context->state;

    sqlite3_free(database->pages);
    (void)sqlite3_close(database->handle);
}

static void sql_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    const struct database *database = context->state;
    sqlite3_stmt *statement = NULL;

    result->size = 0;
    if (sqlite3_prepare_v2(database->handle, (const char *)command, (int)size, &statement, NULL) ==
            SQLITE_OK &&
        statement != NULL && sqlite3_step(statement) == SQLITE_ROW) {
        octo_put_u64(result->bytes, (uint64_t)sqlite3_column_int64(statement, 0));
        result->size = 8;
    }
    (void)sqlite3_finalize(statement);
}

static const uint8_t *pages_of(const struct octo_machine_context *context, uint64_t *size)
{
    const struct database *database = context->state;
    sqlite3_int64 bytes;
    const uint8_t *pages =
        sqlite3_serialize(database->handle, "main", &bytes, SQLITE_SERIALIZE_NOCOPY);

    *size = (uint64_t)bytes;
    return pages;
}

static bool sql_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                         struct octo_buffer *out)
{
    uint64_t size;
    const uint8_t *pages = pages_of(context, &size);

    out->size = (uint32_t)octo_min_u64(out->capacity, size - *cursor);
    memcpy(out->bytes, pages + *cursor, out->size);
    *cursor += out->size;
    return *cursor == size;
}

static enum octo_err sql_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                 uint32_t size, bool last)
{
    struct database *database = context->state;
    uint8_t *pages = sqlite3_realloc64(database->pages, database->size + size + 1);

    if (pages == NULL)
        return OCTO_ERR_FULL;
    if (size > 0)
        memcpy(pages + database->size, bytes, size);
    database->size += size;
    database->pages = last ? NULL : pages;
    return !last || sqlite3_deserialize(database->handle, "main", pages, database->size,
                                        database->size, OWNED) == SQLITE_OK
               ? OCTO_ERR_OK
               : OCTO_ERR_MALFORMED;
}

static uint64_t sql_digest(const struct octo_machine_context *context)
{
    uint64_t size;
    const uint8_t *pages = pages_of(context, &size);

    return octo_hash(pages, size, 0);
}

static void sql_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                       struct octo_buffer *command)
{
    static const char *const statements[] = {
        "SELECT sum(v) FROM t WHERE k < (", "DELETE FROM t WHERE k = (",
        "REPLACE INTO t VALUES(7, ", "REPLACE INTO t(k) VALUES("};

    (void)workload;
    command->size = (uint32_t)snprintf((char *)command->bytes, command->capacity, "%s%u)",
                                       statements[random % 4], (unsigned)(choice % 50));
}

int main(int argc, char **argv)
{
    static const struct octo_machine sql = {.name = "sql",
                                            .version = 1,
                                            .init = sql_init,
                                            .destroy = sql_destroy,
                                            .apply = sql_apply,
                                            .snapshot = sql_snapshot,
                                            .restore = sql_restore,
                                            .digest = sql_digest,
                                            .sample = sql_sample};

    octo_farm_use();
    const int status = octo_sim_main(argc, argv, &sql);
    fprintf(stderr, "SQLite holds %lld bytes\n", sqlite3_memory_used());
    return status;
}
