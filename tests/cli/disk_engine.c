/* Small stores for test_engine_disks.py. The variable STORE selects one, and its mistake:
 *
 *     records    a counter in the record log; records-early promises before the wake
 *     replace    a counter in a file that is replaced asynchronously. replace-unsynced omits the
 *                sync of the file, replace-hasty does not wait for the write before that sync, and
 *                replace-retry repeats a sync that has failed. replace-late is right, but claims
 *                to survive errors that are reported late
 *     probe-...  these assume something of the disk, or show how a run is reported
 */
#include "sim/engine.h"

#include <errno.h>
#include <stdlib.h>

#define PERIOD_NS (20 * OCTO_MS)
#define WORDS     100u

enum token { TIMER = 1, RECORD, IGNORED, OPENED, WRITTEN, SYNCED, RENAMED, DIRECTORY_SYNCED };

struct node {
    struct octo_at *at;
    uint64_t count, durable;
    int fd;
    uint64_t words[WORDS]; /* Each is the count. */
};

static const char *store;

static bool is(const char *name)
{
    return strcmp(store, name) == 0;
}

static struct node *node_create(struct octo_at *at)
{
    struct node *const node = octo_heap_alloc(at, sizeof *node);

    *node = (struct node){.at = at};
    octo_after(at, PERIOD_NS, TIMER);
    return node;
}

/* ---- Records --------------------------------------------------------------------------------- */

static void *records_start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *const node = node_create(at);
    size_t size = 0;

    (void)id, (void)nodes;
    node->count = node->durable = octo_record_end(at);
    for (uint64_t number = octo_record_first(at); number < node->count; number++) {
        const uint64_t *const record = octo_record_read(at, number, &size);
        octo_always(at, size == number % 3 * 8 && (size == 0 || *record == number), "intact");
    }
    octo_always(at, octo_record_read(at, node->count, &size) == NULL, "ends");
    octo_always(at, octo_record_read(at, octo_record_first(at) - 1, &size) == NULL, "begins");
    octo_recovered(at, "records", node->count);
    octo_promise(at, "records", node->count);
    return node;
}

static void records_wake(void *context, uint64_t token, int64_t result)
{
    struct node *const node = context;
    struct octo_at *const at = node->at;

    if (token == RECORD) {
        octo_always(at, (uint64_t)result == node->durable++, "in-order");
        octo_promise(at, "records", node->durable);
        if (node->durable % 100 == 0)
            octo_record_drop(at, UINT64_MAX);
        octo_always(at, octo_record_first(at) <= node->durable, "drops-only-durable");
        return;
    }
    for (uint32_t i = 0; i < 4; i++, node->count++) {
        const uint64_t record[2] = {node->count, node->count};
        const size_t size = node->count % 3 * 8;
        if (i == 0 && node->durable == node->count)
            octo_promise(at, "records", node->durable = 1 + octo_record_append(at, record, size));
        else
            octo_always(at, octo_record_submit(at, record, size, RECORD) == node->count,
                        "numbered");
    }
    if (is("records-early"))
        octo_promise(at, "records", node->count);
    octo_after(at, PERIOD_NS, TIMER);
}

/* ---- A file that is replaced ----------------------------------------------------------------- */

/* Every error ends the process, and what it has not synced is then in doubt. */
static int64_t checked(struct node *node, int64_t result)
{
    octo_sometimes(node->at, result == -EIO, "eio");
    octo_sometimes(node->at, result == -ENOSPC, "enospc");
    if (result == -EIO || result == -ENOSPC)
        octo_exit(node->at, "the disk fails");
    octo_always(node->at, result >= 0, "succeeds");
    return result;
}

static void *replace_start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *const node = node_create(at);
    const int fd = octo_fs_open(at, "data/count", 0);
    char names[16];

    (void)id, (void)nodes;
    if (fd == -ENOENT && octo_fs_list(at, ".", names, sizeof names) == 0)
        (void)checked(node, octo_fs_mkdir(at, "data"));
    (void)checked(node, octo_fs_sync_directory(at, "."));
    if (fd != -ENOENT) {
        octo_always(at, octo_fs_size(at, fd) == sizeof node->words, "intact");
        for (size_t got = 0; got < sizeof node->words;)
            got += (size_t)checked(node, octo_fs_read(at, fd, (char *)node->words + got,
                                                      sizeof node->words - got, got));
        node->count = node->words[0];
        octo_always(at, node->count > 0 && node->words[WORDS - 1] == node->count, "intact");
        (void)checked(node, octo_fs_close(at, fd));
    }
    octo_recovered(at, "count", node->count);
    return node;
}

static void submit(struct node *node, enum octo_fs_op op, enum token token)
{
    const struct octo_fs_request request = {.op = op,
                                            .fd = node->fd,
                                            .flags = OCTO_FS_O_CREATE | OCTO_FS_O_TRUNCATE,
                                            .path =
                                                op == OCTO_FS_SYNC_DIRECTORY ? "data" : "data/new",
                                            .target = "data/count",
                                            .data = node->words,
                                            .size = sizeof node->words};

    octo_fs_submit(node->at, &request, token);
}

static void replace_wake(void *context, uint64_t token, int64_t result)
{
    struct node *const node = context;

    if (token == SYNCED && result == -EIO && is("replace-retry"))
        token = WRITTEN, result = sizeof node->words;
    (void)checked(node, result);
    if (token == TIMER) {
        node->count++;
        for (uint32_t i = 0; i < WORDS; i++)
            node->words[i] = node->count;
        submit(node, OCTO_FS_OPEN, OPENED);
    } else if (token == OPENED) {
        node->fd = (int)result;
        submit(node, OCTO_FS_WRITE, WRITTEN);
        if (is("replace-hasty"))
            submit(node, OCTO_FS_SYNC, IGNORED);
    } else if (token == WRITTEN) {
        if (result != sizeof node->words)
            octo_exit(node->at, "a write is short");
        /* ext4 saves a file only if it replaces another one. */
        const bool omitted = (is("replace-unsynced") || is("replace-hasty")) && node->count > 1;
        submit(node, omitted ? OCTO_FS_SIZE : OCTO_FS_SYNC, SYNCED);
    } else if (token == SYNCED) {
        submit(node, OCTO_FS_RENAME, RENAMED);
    } else if (token == RENAMED) {
        submit(node, OCTO_FS_SYNC_DIRECTORY, DIRECTORY_SYNCED);
    } else if (token == DIRECTORY_SYNCED) {
        (void)checked(node, octo_fs_close(node->at, node->fd));
        octo_promise(node->at, "count", node->count);
        octo_after(node->at, PERIOD_NS, TIMER);
    }
}

/* ---- Probes ---------------------------------------------------------------------------------- */

static const char megabyte[1u << 20] = "data";

static void *probe_start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *const node = node_create(at);

    (void)nodes;
    node->fd = octo_fs_open(at, "file", OCTO_FS_O_CREATE);
    for (uint32_t i = 0; is("probe-large") && id == 1 && i < 20; i++)
        (void)octo_fs_write(at, node->fd, megabyte, sizeof megabyte, 0);
    if (is("probe-names")) {
        octo_always(at, octo_fs_mkdir(at, "d") == 0, "created");
        octo_always(at, octo_fs_rename(at, "file", "d/file") == 0, "moved-in");
        octo_always(at, octo_fs_rmdir(at, "d") == -ENOTEMPTY, "not-empty");
        octo_always(at, octo_fs_rename(at, "d/file", "file") == 0, "moved-out");
        octo_always(at, octo_fs_rmdir(at, "d") == 0, "removed");
        octo_always(at, octo_fs_stat(at, "d") == -ENOENT, "gone");
    }
    if (is("probe-failing")) {
        (void)octo_fs_rename(at, "missing", "other");
        (void)octo_fs_mkdir(at, "file");
        octo_always(at, false, "ends");
    }
    return node;
}

/* Of two blocks that a failed sync has covered, the cache later shows one old and one new. */
static void pages_probe(struct node *node)
{
    uint64_t words[2] = {0, 0};

    for (uint64_t i = 0; i < 2; i++)
        (void)octo_fs_write(node->at, node->fd, &node->count, 8, i * OCTO_FS_BLOCK_BYTES);
    if (octo_fs_sync(node->at, node->fd) == 0)
        return;
    for (uint32_t round = 0; round < 8; round++) {
        for (uint64_t i = 0; i < 2; i++)
            (void)octo_fs_read(node->at, node->fd, &words[i], 8, i * OCTO_FS_BLOCK_BYTES);
        if (round == 0 && words[0] != words[1])
            return;
        octo_always(node->at, words[0] == node->count || words[1] != node->count,
                    "not-evicted-later");
    }
}

static void probe_wake(void *context, uint64_t token, int64_t result)
{
    struct node *const node = context;
    struct octo_at *const at = node->at;
    const int64_t length = 3 * OCTO_FS_BLOCK_BYTES + 1;
    const uint64_t offset = (uint64_t)octo_fs_size(at, node->fd);

    (void)token, (void)result;
    if (is("probe-hole"))
        (void)octo_fs_truncate(at, node->fd, offset + (uint64_t)length);
    if (is("probe-reserved") && octo_fs_allocate(at, node->fd, offset, (size_t)length, 0) != 0)
        octo_sometimes(at, true, "enospc");
    else if (is("probe-hole") || is("probe-reserved"))
        octo_always(at, octo_fs_write(at, node->fd, megabyte, (size_t)length, offset) == length,
                    "has-space");
    if (is("probe-append")) {
        const int64_t done = octo_fs_write(at, node->fd, megabyte, (size_t)length, offset);
        octo_always(at, done == length || done == -ENOSPC, "all-or-nothing");
    }
    if (++node->count < 20 && is("probe-pages"))
        pages_probe(node);
    if (node->count < 20)
        octo_after(at, PERIOD_NS, TIMER);
}

int main(int argc, char **argv)
{
    store = getenv("STORE") != NULL ? getenv("STORE") : "records";
    const bool records = strncmp(store, "records", 7) == 0;
    const bool probe = strncmp(store, "probe", 5) == 0;
    const bool errors =
        is("replace") || is("replace-retry") || is("replace-late") || records || probe;
    const struct octo_engine engine = {
        .size = sizeof engine,
        .name = "store",
        .survives = OCTO_SURVIVES_POWER_LOSSES | OCTO_SURVIVES_KILLS | OCTO_SURVIVES_PAUSES |
                    OCTO_SURVIVES_SLOW_DISKS |
                    (errors ? OCTO_SURVIVES_DISK_ERRORS | OCTO_SURVIVES_FULL_DISKS : 0) |
                    (is("replace-late") ? OCTO_SURVIVES_LATE_ERRORS : 0),
        .nodes = 2,
        .start = records ? records_start
                 : probe ? probe_start
                         : replace_start,
        .wake = records ? records_wake
                : probe ? probe_wake
                        : replace_wake,
        .sometimes = {"eio", "enospc"},
    };

    return octo_engine_main(argc, argv, &engine);
}
