/* The journal's functions, and the host of its log, which executes disk operations on a real
 * directory. */
#include "shim/backup/storage.h"
#include "shim/system/clock.h"
#include "shim/journal/state.h"
#include "shim/system/formats.h"

#include <stdio.h>
#include <stdlib.h>

#define KIB 1024u
#define MIB (1024u * KIB)
#define GIB (1024u * MIB)

#define CLUSTER        0x6a6f75726e616cu /* distinguishes a journal's directory from a node's */
#define SECTOR_BYTES   4096u
#define SEGMENT_BYTES  (4 * MIB)
#define SEGMENTS_SPARE 8u
#define READ_BYTES     (4 * MIB)
#define RECORD_MAX     (64 * MIB)
#define RECORDS_MAX    (1u << 24)
#define PATIENCE       (5 * OCTO_SECOND) /* timeout for a disk that makes no progress */
#define MESSAGE_EXTRA  512u              /* kernel/config.h */
#define OPERATIONS_MAX 1024u

/* The directory is claimed for this state machine, which no node runs. */
static const struct octo_machine journal_machine = {.name = "journal"};

/* ---- Steps ----------------------------------------------------------------------------------- */

static struct octo_step step_begin(struct octo_journal *journal)
{
    journal->effects.count = 0;
    journal->effects.deadline = OCTO_NEVER;
    return (struct octo_step){
        .config = &journal->config,
        .effects = &journal->effects,
        .now = octo_clock(),
        .probes = journal->probes,
        .next_op = &journal->next_op,
    };
}

static void step_end(struct octo_journal *journal, struct octo_step *step)
{
    octo_wal_flush(journal->wal, step);
    journal->deadline = journal->effects.deadline;
    for (uint32_t i = 0; i < journal->effects.count; i++) {
        const struct octo_effect *effect = &journal->effects.items[i];
        if (effect->kind != OCTO_EFFECT_DISK)
            continue;
        const enum octo_err err = octo_posixdisk_submit(journal->disk, &effect->disk);
        octo_assert(err == OCTO_ERR_OK); /* the queue holds more than a log can have in flight */
    }
}

/* Waits for a disk completion, for the log's next retry, or for its periodic check of the disk.
 * Returns true if a completion has arrived in *event. */
static bool iteration(struct octo_journal *journal, struct octo_event *event)
{
    const octo_time_ns now = octo_clock();
    const octo_time_ns until = octo_min_u64(journal->deadline, now + journal->config.heartbeat_ns);

    *event = (struct octo_event){.kind = OCTO_EVENT_DISK};
    const bool came = octo_posixdisk_wait(journal->disk, until > now ? until - now : 0, event);
    struct octo_step step = step_begin(journal);
    event->now = step.now;
    if (came)
        /* false: the operation is not the log's */
        (void)octo_wal_completion(journal->wal, &step, event);
    step_end(journal, &step);
    return came;
}

enum octo_err octo_journal_operation(struct octo_journal *journal, struct octo_disk_op op,
                                     struct octo_event *event)
{
    struct octo_step step = step_begin(journal);
    const uint64_t id = octo_step_disk(&step, &op);

    step_end(journal, &step);
    do {
        event->disk.id = iteration(journal, event) ? event->disk.id : 0;
    } while (event->disk.id != id);
    return event->disk.result;
}

/* The file `commit` names a durable record of the newest segment, which shows the loss of that. */
static enum octo_err end_note(struct octo_journal *journal)
{
    const struct octo_position end =
        octo_log_position(octo_wal_log(journal->wal), octo_wal_durable(journal->wal));
    const uint32_t segment = journal->wal->flush.marked_in;
    static const uint8_t kinds[] = {OCTO_DISK_CREATE, OCTO_DISK_WRITE, OCTO_DISK_SYNC};
    uint8_t bytes[OCTO_COMMIT_FILE_BYTES];
    struct octo_event event;
    enum octo_err err = OCTO_ERR_OK;

    commit_file_encode(&journal->config,
                       &(struct octo_commit_record){.index = end.index, .chain = end.chain}, bytes);
    for (size_t i = 0; i < sizeof kinds && err == OCTO_ERR_OK; i++) {
        const bool writes = kinds[i] == OCTO_DISK_WRITE;
        err = octo_journal_operation(journal,
                                     (struct octo_disk_op){.kind = kinds[i],
                                                           .file.kind = OCTO_FILE_COMMIT,
                                                           .data = writes ? bytes : NULL,
                                                           .length = writes ? sizeof bytes : 0},
                                     &event);
    }
    journal->noted_in = segment;
    return err;
}

/* ---- Open ------------------------------------------------------------------------------------ */

static enum octo_err configure(const struct octo_journal_options *options,
                               struct octo_config *config)
{
    const uint32_t record = options->record_bytes_max != 0 ? options->record_bytes_max : MIB;
    const uint64_t least = octo_max_u64(64 * MIB, 4ull * record);
    const uint64_t memory = options->memory_bytes != 0 ? options->memory_bytes : least;
    const uint32_t records = options->records_max != 0 ? options->records_max : 65536;

    if (record > RECORD_MAX || memory < 4ull * record || memory > GIB || records > RECORDS_MAX)
        return OCTO_ERR_RANGE;
    octo_config_small(config, CLUSTER, 1, 1, 0);
    config->election_timeout_ns = PATIENCE;
    config->heartbeat_ns = PATIENCE / 10;
    config->disk_retry_ns = 100 * OCTO_MS;
    config->command_bytes_max = record;
    config->message_bytes_max = (uint32_t)octo_max_u64(record, MIB) + MESSAGE_EXTRA;
    config->log_entries_max = records;
    config->log_bytes_max = (uint32_t)memory;
    config->log_keep_entries = 0;
    config->sector_bytes = SECTOR_BYTES;
    config->flush_bytes_max = (uint32_t)octo_align_up(record, SECTOR_BYTES) + MIB;
    config->read_bytes = (uint32_t)octo_max_u64(config->flush_bytes_max, READ_BYTES);
    config->segment_bytes = SEGMENT_BYTES;
    config->detects_rollback = true; /* for files that were cut short */
    /* Records that are synced one by one take two sectors in addition to their own bytes. */
    const uint64_t most = memory + 2ull * SECTOR_BYTES * records;
    config->segments_max = (uint32_t)(most / SEGMENT_BYTES) + SEGMENTS_SPARE;
    return octo_config_check(config);
}

static enum octo_err memory_take(struct octo_journal *journal)
{
    const size_t size = octo_align_up(octo_wal_bytes(&journal->config), 64);
    struct octo_arena arena;
    uint32_t bytes;

    octo_effects_limits(&journal->config, &journal->effects.capacity, &bytes);
    journal->effects.items = calloc(journal->effects.capacity, sizeof(struct octo_effect));
    journal->block = aligned_alloc(64, size);
    if (journal->effects.items == NULL || journal->block == NULL)
        return OCTO_ERR_FULL;
    octo_arena_init(&arena, journal->block, size);
    journal->wal = octo_wal_init(&journal->config, &arena);
    return OCTO_ERR_OK;
}

/* Records have a term, as a node's entries do. The vote file records that term before any record is
 * written. If no commit marker can be read, it is the only evidence that there were records. After
 * a loss, the next term is above that of the acknowledged records. */
static enum octo_err term_begin(struct octo_journal *journal, bool after_loss)
{
    const struct octo_log *log = octo_wal_log(journal->wal);
    struct octo_position watermark;
    struct octo_event event;

    journal->term = octo_max_u64(octo_log_term(log, log->last), 1);
    if (octo_wal_watermark(journal->wal, &watermark)) {
        if (!after_loss)
            return OCTO_ERR_DAMAGED;
        journal->term = octo_max_u64(journal->term, watermark.term) + 1;
        if (end_note(journal) != OCTO_ERR_OK) /* It must not name a record that is given up. */
            return OCTO_ERR_IO;
    }
    if (octo_wal_term(journal->wal) < journal->term)
        octo_wal_set_vote(journal->wal, journal->term, 0);
    while (!octo_wal_vote_saved(journal->wal)) {
        if (octo_wal_disk_state(journal->wal) == OCTO_DISK_STATE_FAILED)
            return OCTO_ERR_IO;
        (void)iteration(journal, &event);
    }
    return OCTO_ERR_OK;
}

static enum octo_err boot(struct octo_journal *journal, const char *directory, bool after_loss)
{
    uint8_t bytes[OCTO_COMMIT_FILE_BYTES];
    const struct octo_commit_record noted =
        commit_file_decode(&journal->config, octo_commit_file_of(directory, bytes) ? bytes : NULL);
    struct octo_position start;
    struct octo_event event;
    struct octo_step step = step_begin(journal);

    octo_wal_boot(journal->wal, &step, true);
    step_end(journal, &step);
    while (octo_wal_stage(journal->wal) == OCTO_WAL_OPENING)
        (void)iteration(journal, &event);
    if (octo_wal_stage(journal->wal) == OCTO_WAL_WAITING) {
        const enum octo_err err = octo_journal_start_load(journal, &start);
        if (err != OCTO_ERR_OK)
            return err;
        step = step_begin(journal);
        octo_wal_recall(journal->wal, noted.index, noted.chain);
        octo_wal_found(journal->wal, &step, &start);
        step_end(journal, &step);
    }
    while (octo_wal_stage(journal->wal) == OCTO_WAL_RECOVERING)
        (void)iteration(journal, &event);
    if (octo_wal_stage(journal->wal) == OCTO_WAL_FAILED)
        return octo_wal_reason(journal->wal);
    return term_begin(journal, after_loss);
}

static const char *complaint(enum octo_err err)
{
    switch ((int)err) {
    case OCTO_ERR_RANGE:
        return "an option of the journal is out of range (shim/journal/journal.h)";
    case OCTO_ERR_FULL:
        return "its records need more memory than memory_bytes and records_max give, or there is";
    case OCTO_ERR_DAMAGED:
        return "the disk has lost records that had been synced: octo-wal explain DIR says which; "
               "after_loss goes on without them";
    default:
        return octo_err_text(err);
    }
}

static enum octo_err formats_check(const char *directory, struct octo_config *config, char *why,
                                   size_t why_bytes)
{
    const struct octo_formats found = octo_formats_inspect(directory);
    const struct octo_unknown_format unknown = found.unknown;

    octo_inspect_buffers_fit(config, found.command_bytes); /* record_bytes_max may have fallen. */
    if (unknown.field == NULL)
        return OCTO_ERR_OK;
    (void)snprintf(why, why_bytes, "%s: %s (unknown %s %u)", directory, complaint(OCTO_ERR_VERSION),
                   unknown.field, unknown.value);
    return OCTO_ERR_VERSION;
}

enum octo_err octo_journal_open(const char *directory, const struct octo_journal_options *options,
                                struct octo_journal **journal, char *why, size_t why_bytes)
{
    static const struct octo_journal_options usual = {0};
    const struct octo_posixdisk_options disk = {
        .create = true, .pending_max = OPERATIONS_MAX, .log_synced = true};
    struct octo_journal *made = calloc(1, sizeof *made);
    struct octo_system_storage system;

    *journal = NULL;
    options = options != NULL ? options : &usual;
    enum octo_err err = made != NULL ? configure(options, &made->config) : OCTO_ERR_FULL;
    why[0] = '\0';
    if (err == OCTO_ERR_OK)
        err = octo_directory_lasts(octo_system_storage(&system, why, why_bytes), directory,
                                   options->allow_tmpfs);
    if (err == OCTO_ERR_OK)
        err = octo_posixdisk_open(directory, &disk, &made->disk, why, why_bytes);
    if (err == OCTO_ERR_OK)
        err = formats_check(directory, &made->config, why, why_bytes);
    if (err == OCTO_ERR_OK)
        err = octo_claim_check(directory, &journal_machine, true, why, why_bytes);
    if (err == OCTO_ERR_OK)
        err = memory_take(made);
    if (err == OCTO_ERR_OK)
        err = boot(made, directory, options->after_loss);
    if (err == OCTO_ERR_OK) {
        *journal = made;
        return OCTO_ERR_OK;
    }
    if (why[0] == '\0')
        (void)snprintf(why, why_bytes, "%s: %s", directory, complaint(err));
    octo_journal_close(made);
    return err;
}

void octo_journal_close(struct octo_journal *journal)
{
    if (journal == NULL)
        return;
    octo_posixdisk_close(journal->disk);
    free(journal->effects.items);
    free(journal->block);
    free(journal);
}

/* ---- Records --------------------------------------------------------------------------------- */

enum octo_err octo_journal_append(struct octo_journal *journal, const void *bytes, uint32_t size)
{
    const octo_index number = octo_journal_last(journal) + 1;
    const struct octo_entry entry = {
        .index = number,
        .term = journal->term,
        .kind = OCTO_ENTRY_COMMAND,
        .client = 1,
        .sequence = number,
        .command = bytes,
        .size = size,
    };

    if (size == 0 || size > journal->config.command_bytes_max)
        return OCTO_ERR_RANGE;
    if (!octo_wal_space(journal->wal, size, false))
        return OCTO_ERR_NO_SPACE;
    return octo_wal_append(journal->wal, &entry);
}

enum octo_err octo_journal_sync(struct octo_journal *journal)
{
    struct octo_step step = step_begin(journal);
    struct octo_event event;

    step_end(journal, &step);
    while (octo_wal_durable(journal->wal) < octo_journal_last(journal)) {
        if (octo_wal_disk_state(journal->wal) == OCTO_DISK_STATE_FAILED)
            return octo_wal_space(journal->wal, 0, false) ? OCTO_ERR_IO : OCTO_ERR_NO_SPACE;
        (void)iteration(journal, &event);
    }
    if (journal->noted_in != journal->wal->flush.marked_in)
        (void)end_note(journal); /* The records are durable without it. */
    return OCTO_ERR_OK;
}

uint64_t octo_journal_first(const struct octo_journal *journal)
{
    return octo_wal_log(journal->wal)->base.index + 1;
}

uint64_t octo_journal_last(const struct octo_journal *journal)
{
    return octo_wal_last(journal->wal);
}

bool octo_journal_read(const struct octo_journal *journal, uint64_t number,
                       struct octo_journal_record *record)
{
    struct octo_entry entry;

    *record = (struct octo_journal_record){0};
    if (number > octo_journal_last(journal) ||
        !octo_log_entry(octo_wal_log(journal->wal), number, &entry))
        return false;
    *record = (struct octo_journal_record){.bytes = entry.command, .size = entry.size};
    return true;
}

enum octo_err octo_journal_drop(struct octo_journal *journal, uint64_t number)
{
    const struct octo_log *log = octo_wal_log(journal->wal);

    if (number <= log->base.index)
        return OCTO_ERR_OK;
    if (number > octo_wal_durable(journal->wal))
        return OCTO_ERR_RANGE;
    const struct octo_position start = octo_log_position(log, number);
    const enum octo_err err = octo_journal_start_save(journal, &start);
    if (err != OCTO_ERR_OK)
        return err;
    struct octo_step step = step_begin(journal);
    octo_wal_compact(journal->wal, &step, number, number);
    step_end(journal, &step);
    return OCTO_ERR_OK;
}
