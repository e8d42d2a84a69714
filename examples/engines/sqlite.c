/* SQLite on a simulated disk, through its VFS. docs/engine-disks.md explains this program.
 *
 *     cc -r -nostdlib -T $(pkg-config --variable=globals octo-wrap) -o sqlite3.o \
 *         -Wl,--whole-archive $(cc -print-file-name=libsqlite3.a)
 *     cc -o sqlite sqlite.c sqlite3.o $(pkg-config --cflags --libs octo-wrap)
 *
 * The first command gives each node its own copy of SQLite's globals. The second one sends SQLite's
 * calls of malloc to the node's heap. With -DSYNCHRONOUS=OFF, the program loses commits.
 */
#include "sim/engine.h"

#include <errno.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#ifndef SYNCHRONOUS
#define SYNCHRONOUS FULL
#endif
#ifndef JOURNAL_MODE
#define JOURNAL_MODE WAL
#endif
#define QUOTE(word) #word
#define TEXT(word)  QUOTE(word)

/* ---- Files. These make the same system calls as SQLite's VFS for Unix. ------------------------
 */

#define REGIONS_MAX 8

struct file {
    sqlite3_file base;
    int fd;
    bool new_journal;           /* Its first sync also syncs the directory. */
    void *regions[REGIONS_MAX]; /* The WAL index is shared memory, which a crash discards. */
};

static int fd_of(sqlite3_file *file)
{
    return ((struct file *)file)->fd;
}

static int file_close(sqlite3_file *file)
{
    return octo_fs_close(octo_here(), fd_of(file)) == 0 ? SQLITE_OK : SQLITE_IOERR_CLOSE;
}

static int file_read(sqlite3_file *file, void *buffer, int size, sqlite3_int64 offset)
{
    const int64_t got =
        octo_fs_read(octo_here(), fd_of(file), buffer, (size_t)size, (uint64_t)offset);

    if (got < 0)
        return SQLITE_IOERR_READ;
    memset((char *)buffer + got, 0, (size_t)(size - got));
    return got == size ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

static int file_write(sqlite3_file *file, const void *data, int size, sqlite3_int64 offset)
{
    const int64_t put =
        octo_fs_write(octo_here(), fd_of(file), data, (size_t)size, (uint64_t)offset);

    return put == size ? SQLITE_OK : SQLITE_IOERR_WRITE;
}

static int file_truncate(sqlite3_file *file, sqlite3_int64 size)
{
    return octo_fs_truncate(octo_here(), fd_of(file), (uint64_t)size) == 0 ? SQLITE_OK
                                                                           : SQLITE_IOERR_TRUNCATE;
}

static int file_sync(sqlite3_file *base, int flags)
{
    struct file *const file = (struct file *)base;

    (void)flags;
    if (octo_fs_sync(octo_here(), file->fd) != 0)
        return SQLITE_IOERR_FSYNC;
    if (file->new_journal && octo_fs_sync_directory(octo_here(), ".") != 0)
        return SQLITE_IOERR_DIR_FSYNC;
    file->new_journal = false;
    return SQLITE_OK;
}

static int file_size(sqlite3_file *file, sqlite3_int64 *size)
{
    *size = octo_fs_size(octo_here(), fd_of(file));
    return *size >= 0 ? SQLITE_OK : SQLITE_IOERR_FSTAT;
}

/* There is one connection, so every lock is granted. */
static int file_lock(sqlite3_file *file, int level)
{
    (void)file, (void)level;
    return SQLITE_OK;
}

static int file_reserved(sqlite3_file *file, int *reserved)
{
    (void)file;
    *reserved = 0;
    return SQLITE_OK;
}

static int file_control(sqlite3_file *file, int operation, void *argument)
{
    (void)file, (void)operation, (void)argument;
    return SQLITE_NOTFOUND;
}

static int file_sector_size(sqlite3_file *file)
{
    (void)file;
    return OCTO_FS_SECTOR_BYTES;
}

/* This is SQLite's default, and the one promise that the profile `posix` does not make. */
static int file_promises(sqlite3_file *file)
{
    (void)file;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static int shared_map(sqlite3_file *base, int number, int size, int extend, volatile void **region)
{
    struct file *const file = (struct file *)base;

    if (number >= REGIONS_MAX)
        return SQLITE_IOERR_SHMMAP;
    if (file->regions[number] == NULL && extend)
        file->regions[number] = calloc(1, (size_t)size);
    *region = file->regions[number];
    return SQLITE_OK;
}

static int shared_lock(sqlite3_file *file, int first, int count, int flags)
{
    (void)file, (void)first, (void)count, (void)flags;
    return SQLITE_OK;
}

static void shared_barrier(sqlite3_file *file)
{
    (void)file;
}

static int shared_unmap(sqlite3_file *base, int remove)
{
    struct file *const file = (struct file *)base;

    (void)remove;
    for (int i = 0; i < REGIONS_MAX; i++) {
        free(file->regions[i]);
        file->regions[i] = NULL;
    }
    return SQLITE_OK;
}

static const sqlite3_io_methods methods = {
    .iVersion = 2,
    .xClose = file_close,
    .xRead = file_read,
    .xWrite = file_write,
    .xTruncate = file_truncate,
    .xSync = file_sync,
    .xFileSize = file_size,
    .xLock = file_lock,
    .xUnlock = file_lock,
    .xCheckReservedLock = file_reserved,
    .xFileControl = file_control,
    .xSectorSize = file_sector_size,
    .xDeviceCharacteristics = file_promises,
    .xShmMap = shared_map,
    .xShmLock = shared_lock,
    .xShmBarrier = shared_barrier,
    .xShmUnmap = shared_unmap,
};

/* ---- The VFS --------------------------------------------------------------------------------- */

/* Temporary files are kept in memory, so every file has a name. */
static int vfs_open(sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags, int *granted)
{
    const bool creates = (flags & SQLITE_OPEN_CREATE) != 0;
    const int fd = octo_fs_open(octo_here(), path, creates ? OCTO_FS_O_CREATE : 0);

    (void)vfs;
    *(struct file *)file = (struct file){
        .base.pMethods = fd > 0 ? &methods : NULL,
        .fd = fd,
        .new_journal = creates && (flags & (SQLITE_OPEN_MAIN_JOURNAL | SQLITE_OPEN_WAL)) != 0};
    if (granted != NULL)
        *granted = flags;
    return fd > 0 ? SQLITE_OK : SQLITE_CANTOPEN;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *path, int sync)
{
    const int error = octo_fs_unlink(octo_here(), path);

    (void)vfs;
    if (error != 0)
        return error == -ENOENT ? SQLITE_IOERR_DELETE_NOENT : SQLITE_IOERR_DELETE;
    return !sync || octo_fs_sync_directory(octo_here(), ".") == 0 ? SQLITE_OK
                                                                  : SQLITE_IOERR_DIR_FSYNC;
}

/* An empty file counts as missing. */
static int vfs_access(sqlite3_vfs *vfs, const char *path, int flags, int *result)
{
    (void)vfs;
    *result = octo_fs_stat(octo_here(), path) >= (flags == SQLITE_ACCESS_EXISTS);
    return SQLITE_OK;
}

static int vfs_full_path(sqlite3_vfs *vfs, const char *path, int size, char *full)
{
    (void)vfs;
    (void)snprintf(full, (size_t)size, "%s", path);
    return SQLITE_OK;
}

static int vfs_random(sqlite3_vfs *vfs, int size, char *bytes)
{
    const uint64_t seed = octo_random(octo_here(), "sqlite");

    (void)vfs;
    for (int i = 0; i < size; i++)
        bytes[i] = (char)octo_mix(seed + (uint64_t)i);
    return size;
}

/* ---- The node -------------------------------------------------------------------------------- */

struct node {
    struct octo_at *at;
    sqlite3_vfs vfs;
    sqlite3 *db;
};

static void check(struct node *node, bool succeeded)
{
    if (!succeeded)
        octo_fail(node->at, "sqlite-succeeds", "%s", sqlite3_errmsg(node->db));
}

/* Runs statements with the parameters ?1 and ?2. Returns the first number of the last row, or 0. */
static uint64_t run(struct node *node, const char *sql, uint64_t first, uint64_t second)
{
    uint64_t result = 0;

    while (*sql != '\0') {
        sqlite3_stmt *statement = NULL;
        int status;
        check(node, sqlite3_prepare_v2(node->db, sql, -1, &statement, &sql) == SQLITE_OK);
        for (int i = 1; i <= sqlite3_bind_parameter_count(statement); i++)
            (void)sqlite3_bind_int64(statement, i, (sqlite3_int64)(i == 1 ? first : second));
        while ((status = sqlite3_step(statement)) == SQLITE_ROW)
            result = (uint64_t)sqlite3_column_int64(statement, 0);
        check(node, status == SQLITE_DONE);
        (void)sqlite3_finalize(statement);
    }
    return result;
}

static void configure(struct node *node)
{
    char sql[256];

    (void)snprintf(sql, sizeof sql,
                   "PRAGMA synchronous = %s; PRAGMA temp_store = MEMORY; PRAGMA page_size = %u;"
                   "PRAGMA journal_mode = %s; PRAGMA wal_autocheckpoint = %" PRIu64 ";"
                   "PRAGMA cache_size = %" PRIu64,
                   TEXT(SYNCHRONOUS), 512u << octo_tunable(node->at, "page-shift"),
                   TEXT(JOURNAL_MODE), octo_tunable(node->at, "checkpoint-pages"),
                   octo_tunable(node->at, "cache-pages"));
    (void)run(node, sql, 0, 0);
}

/* Each transaction changes a number, counts that, and adds a row to the history. The rows have
 * fillers of various sizes, so that a transaction touches several pages. */
static const char schema[] =
    "BEGIN;"
    "CREATE TABLE IF NOT EXISTS numbers(key INTEGER PRIMARY KEY, value, writes);"
    "CREATE TABLE IF NOT EXISTS history(id INTEGER PRIMARY KEY, value, filler);"
    "CREATE INDEX IF NOT EXISTS by_value ON history(value);"
    "COMMIT";

static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *const node = malloc(sizeof *node);

    (void)id, (void)nodes;
    *node = (struct node){.at = at,
                          .vfs = {.iVersion = 1,
                                  .szOsFile = sizeof(struct file),
                                  .mxPathname = 64,
                                  .zName = "octo",
                                  .xOpen = vfs_open,
                                  .xDelete = vfs_delete,
                                  .xAccess = vfs_access,
                                  .xFullPathname = vfs_full_path,
                                  .xRandomness = vfs_random}};
    check(node, sqlite3_config(SQLITE_CONFIG_SINGLETHREAD) == SQLITE_OK &&
                    sqlite3_vfs_register(&node->vfs, 1) == SQLITE_OK &&
                    sqlite3_open("db", &node->db) == SQLITE_OK);
    configure(node);
    (void)run(node, schema, 0, 0);

    octo_always(at,
                run(node, "SELECT min(integrity_check = 'ok') FROM pragma_integrity_check", 0, 0),
                "database-intact");
    const uint64_t commits = run(node, "SELECT max(id) FROM history", 0, 0);
    octo_always(at, commits == run(node, "SELECT sum(writes) FROM numbers", 0, 0),
                "transactions-atomic");
    octo_always(at,
                run(node,
                    "SELECT count(*) FROM history WHERE filler != printf('%.*c', length(filler),"
                    "char(65 + id % 26))",
                    0, 0) == 0,
                "rows-intact");
    octo_note(at, "finds %" PRIu64 " commits in the database", commits);
    octo_recovered(at, "commits", commits);
    return node;
}

static void set(struct node *node, uint32_t key, uint64_t value)
{
    (void)run(node,
              "BEGIN; INSERT INTO numbers VALUES(?1, ?2, 1)"
              "ON CONFLICT DO UPDATE SET value = ?2, writes = writes + 1",
              key, value);
    const uint64_t commit = run(node, "SELECT sum(writes) FROM numbers", 0, 0);
    (void)run(node,
              "INSERT INTO history VALUES(?1, random(), printf('%.*c', ?2, char(65 + ?1 % 26)))",
              commit, 1 + octo_mix(value) % octo_tunable(node->at, "filler-bytes"));
    (void)run(node, "DELETE FROM history WHERE id <= ?1 - ?2; COMMIT", commit,
              octo_tunable(node->at, "history-rows"));
    octo_note(node->at, "returns from commit %" PRIu64, commit);
    octo_promise(node->at, "commits", commit);
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *const node = context;
    struct octo_numbers_command command;
    char result[OCTO_NUMBERS_TEXT_BYTES] = "ok";

    if (!octo_numbers_decode(operation->command, operation->size, &command) || command.verb == 'a')
        octo_fail(node->at, "command-known", "it is neither `get` nor `set`");
    if (command.verb == 's')
        set(node, command.key, command.value);
    else
        (void)snprintf(result, sizeof result, "%" PRIu64,
                       run(node, "SELECT value FROM numbers WHERE key = ?1", command.key, 0));
    octo_reply(node->at, operation->id, result, strlen(result));
}

static void act(void *node, uint32_t action, uint64_t random)
{
    static const char *const checkpoints[] = {"PRAGMA wal_checkpoint(PASSIVE)",
                                              "PRAGMA wal_checkpoint(RESTART)",
                                              "PRAGMA wal_checkpoint(TRUNCATE)"};

    (void)run(node, action == 0 ? checkpoints[random % 3] : "VACUUM", 0, 0);
}

static bool stop(void *context)
{
    struct node *const node = context;

    check(node, sqlite3_close(node->db) == SQLITE_OK);
    (void)sqlite3_shutdown();
    free(node);
    return true;
}

int main(int argc, char **argv)
{
    static const struct octo_engine engine = {
        .size = sizeof engine,
        .name = "sqlite",
        .survives = OCTO_SURVIVES_POWER_LOSSES | OCTO_SURVIVES_KILLS | OCTO_SURVIVES_RESTARTS,
        .file_system = OCTO_FS_SQLITE,
        .nodes = 1,
        .nodes_max = 1,
        .start = start,
        .request = request,
        .act = act,
        .stop = stop,
        .model = &octo_model_registers,
        .actions = {"checkpoint", "vacuum"},
        .tunables = {{"page-shift", 0, 3},
                     {"checkpoint-pages", 4, 200},
                     {"cache-pages", 2, 100},
                     {"filler-bytes", 16, 8000},
                     {"history-rows", 4, 60}},
    };

    return octo_engine_main(argc, argv, &engine);
}
