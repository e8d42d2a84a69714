/* Stores where the log begins after records were dropped. The position is saved as an empty
 * snapshot in the format of nodes, so that octo-wal understands the directory. There are two
 * copies, because no other node could supply it.
 *
 *     WRITE 0, SYNC, RENAME to the next number ── twice ──> DIR_SYNC ──> remove the older files */
#include "kernel/snapshot/snapshot.h"
#include "shim/journal/state.h"

#include <stdlib.h>

#define COPIES     2u
#define FILES_MAX  64u  /* failed saves leave files behind, until one succeeds */
#define FILE_BYTES 512u /* one sector; an empty snapshot takes half of it */

#define SIZE_BYTES     8u /* kernel/snapshot/adopt.c has the same content */
#define SESSIONS_BYTES 32u
#define CONTENT_BYTES  (SIZE_BYTES + OCTO_LIMITS_BYTES + SESSIONS_BYTES)

static struct octo_file file_of(uint32_t number)
{
    return (struct octo_file){.kind = OCTO_FILE_SNAPSHOT, .number = number};
}

static enum octo_err operation(struct octo_journal *journal, enum octo_disk_kind kind,
                               struct octo_file file, struct octo_file target)
{
    struct octo_event event;

    return octo_journal_operation(
        journal, (struct octo_disk_op){.kind = (uint8_t)kind, .file = file, .target = target},
        &event);
}

/* A name that a killed process left behind may exist only in the page cache. The next name is
 * durable. */
static enum octo_err publish(struct octo_journal *journal, uint32_t number)
{
    const enum octo_err err =
        operation(journal, OCTO_DISK_RENAME, file_of(number), file_of(journal->start + 1));

    if (err == OCTO_ERR_OK)
        journal->start++;
    return err;
}

/* ---- Loading --------------------------------------------------------------------------------- */

static enum octo_err read_one(struct octo_journal *journal, uint32_t number,
                              struct octo_position *position)
{
    const struct octo_disk_op op = {
        .kind = OCTO_DISK_READ, .file = file_of(number), .length = FILE_BYTES};
    struct octo_snapshot_header header;
    struct octo_event event;
    const enum octo_err err = octo_journal_operation(journal, op, &event);

    *position = (struct octo_position){0};
    if (err != OCTO_ERR_OK)
        return err;
    if (event.disk.length >= OCTO_SNAPSHOT_HEADER_BYTES &&
        octo_snapshot_header_decode(event.disk.data, journal->config.cluster_id, &header) ==
            OCTO_ERR_OK)
        *position = header.position;
    return OCTO_ERR_OK;
}

/* A file's number, and the index that it holds. */
struct start_file {
    uint32_t number;
    octo_index index; /* 0: none */
};

/* Lists the files in the order of their numbers, and finds the latest start that they hold. */
static enum octo_err look(struct octo_journal *journal, struct start_file files[FILES_MAX],
                          uint32_t *count, struct octo_position *start)
{
    const struct octo_disk_op list = {
        .kind = OCTO_DISK_LIST, .file = file_of(1), .offset = 1, .length = FILES_MAX * 4};
    struct octo_event event;
    enum octo_err err = octo_journal_operation(journal, list, &event);

    *count = err == OCTO_ERR_OK ? event.disk.length / 4 : 0;
    for (uint32_t i = 0; i < *count; i++)
        files[i].number = octo_get_u32(event.disk.data + (size_t)4 * i);
    for (uint32_t i = 0; i < *count; i++) {
        struct octo_position position;
        const enum octo_err unread = read_one(journal, files[i].number, &position);
        err = unread != OCTO_ERR_OK ? unread : err;
        files[i].index = position.index;
        if (position.index > start->index)
            *start = position;
    }
    return start->index != 0 ? OCTO_ERR_OK : err; /* one readable copy is enough */
}

enum octo_err octo_journal_start_load(struct octo_journal *journal, struct octo_position *start)
{
    struct start_file files[FILES_MAX];
    uint32_t count;
    uint32_t copies = 0;

    *start = (struct octo_position){0};
    enum octo_err err = look(journal, files, &count, start);
    journal->start = count > 0 ? files[count - 1].number : 0;
    journal->start_kept = journal->start + 1;
    if (err != OCTO_ERR_OK || start->index == 0)
        return err;
    for (uint32_t i = 0; i < count && err == OCTO_ERR_OK; i++) {
        if (files[i].index != start->index)
            continue;
        err = publish(journal, files[i].number);
        copies++;
    }
    if (err == OCTO_ERR_OK)
        err = operation(journal, OCTO_DISK_DIR_SYNC, file_of(0), file_of(0));
    for (uint32_t i = 0; i < count && err == OCTO_ERR_OK; i++)
        if (files[i].index != start->index)
            err = operation(journal, OCTO_DISK_UNLINK, file_of(files[i].number), file_of(0));
    if (err == OCTO_ERR_OK && copies < COPIES) {
        const enum octo_err second = octo_journal_start_save(journal, start);
        (void)second; /* the disk may be full, and one copy will do */
    }
    return err;
}

/* ---- Saving ---------------------------------------------------------------------------------- */

static bool encode(const struct octo_journal *journal, const struct octo_position *start,
                   uint8_t bytes[FILE_BYTES])
{
    const struct octo_snapshot_header header = {.position = *start, .machine_version = 1};
    uint8_t content[CONTENT_BYTES] = {0};
    void *work = aligned_alloc(64, octo_align_up(octo_block_work_bytes(), 64));
    uint32_t used = OCTO_SNAPSHOT_HEADER_BYTES;

    if (work == NULL)
        return false;
    memset(bytes, 0, FILE_BYTES);
    octo_snapshot_header_encode(bytes, journal->config.cluster_id, &header);
    octo_put_u64(content, CONTENT_BYTES - SIZE_BYTES);
    octo_limits_encode(content + SIZE_BYTES, octo_wal_limits(journal->wal));
    const uint64_t seed = octo_snapshot_seed(bytes);
    used += octo_block_encode(bytes + used, 0, content, sizeof content, seed, work);
    used += octo_block_encode_last(bytes + used, 1, sizeof content,
                                   octo_hash(content, sizeof content, 0), seed);
    octo_assert(used <= FILE_BYTES);
    free(work);
    return true;
}

static enum octo_err write_one(struct octo_journal *journal, const uint8_t bytes[FILE_BYTES])
{
    const struct octo_disk_op op = {
        .kind = OCTO_DISK_WRITE, .file = file_of(0), .length = FILE_BYTES, .data = bytes};
    struct octo_event event;
    enum octo_err err = operation(journal, OCTO_DISK_CREATE, file_of(0), file_of(0));

    if (err == OCTO_ERR_OK)
        err = octo_journal_operation(journal, op, &event);
    if (err == OCTO_ERR_OK && event.disk.length != FILE_BYTES)
        err = OCTO_ERR_IO;
    if (err == OCTO_ERR_OK)
        err = operation(journal, OCTO_DISK_SYNC, file_of(0), file_of(0));
    return err == OCTO_ERR_OK ? publish(journal, 0) : err;
}

enum octo_err octo_journal_start_save(struct octo_journal *journal,
                                      const struct octo_position *start)
{
    const uint32_t before = journal->start;
    enum octo_err err = OCTO_ERR_OK;
    uint8_t bytes[FILE_BYTES];

    if (before + 2 * COPIES > journal->start_kept + FILES_MAX)
        return OCTO_ERR_IO; /* after so many failures, an open would not list all files */
    if (!encode(journal, start, bytes))
        return OCTO_ERR_FULL;
    for (uint32_t copy = 0; copy < COPIES && err == OCTO_ERR_OK; copy++)
        err = write_one(journal, bytes);
    if (err == OCTO_ERR_OK)
        err = operation(journal, OCTO_DISK_DIR_SYNC, file_of(0), file_of(0));
    if (err != OCTO_ERR_OK)
        return err;
    for (; journal->start_kept <= before; journal->start_kept++)
        (void)operation(journal, OCTO_DISK_UNLINK, file_of(journal->start_kept), file_of(0));
    return OCTO_ERR_OK;
}
