/* Boot: checks the directory's owner, recovers its promises, and makes the writes that must precede
 * any new promise.
 *
 * Formatting writes the identity last, once the files, the vote slots and the empty log copies are
 * durable, so a readable identity proves that they are. For the same reason it is removed first,
 * durably, when a failed formatting starts over. It does not prove its own durability: a killed
 * process may have left it only in the page cache. A vote of generation 2 or more proves that,
 * because no boot writes one before the identity and the first marker are durable. Below that
 * generation the node was never READY, nothing can be lost, and the identity is simply recreated.
 * After that it is never overwritten, because a crash could destroy the only copy.
 *
 * A directory formatted for smaller sectors than the configuration's keeps its identity and its
 * log. New batches begin on the larger sectors, and the scan searches on the smaller ones. One
 * larger sector could hold all four vote slots, so each gets its own in a new file that is renamed
 * over the old one. Every boot repeats this, whichever file it found, because a killed process may
 * have left the rename only in the page cache (K8).
 *
 * A version 2 identity has no limits. The limits at the first start of this code apply from then
 * on, and are stored in a new file that is renamed over the old one. Every boot repeats this too. A
 * failure (the disk may be full) does not stop the node, and the next boot tries again.
 *
 * A directory that has a vote of generation 2 or more but no identity is never reformatted, even on
 * request, because it held promises.
 *
 * A failed sequence restarts with fresh files, and with directory operations that really change the
 * directory (CREATE before UNLINK), so that no sync is retried for the same data (K8). */
#include "kernel/wal/scan.h"

#define GENERATION_IN_USE 2u /* the first one that is written after formatting */

#define VOTE_FRESH     1u /* number of a new vote file until it is renamed into place */
#define IDENTITY_FRESH 1u /* the same for a new identity file */

struct format_step {
    enum octo_disk_kind operation;
    enum octo_file_kind file;
    uint32_t number;
};

static const struct format_step format_steps[] = {
    {OCTO_DISK_CREATE, OCTO_FILE_IDENTITY, 0}, /* FORMAT_ALL: for a new directory */
    {OCTO_DISK_UNLINK, OCTO_FILE_IDENTITY, 0},
    {OCTO_DISK_DIR_SYNC, OCTO_FILE_NONE, 0},
    {OCTO_DISK_UNLINK, OCTO_FILE_VOTE, 0},
    {OCTO_DISK_UNLINK, OCTO_FILE_MAIN, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_UNLINK, OCTO_FILE_RECOVERY, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_CREATE, OCTO_FILE_VOTE, 0},
    {OCTO_DISK_CREATE, OCTO_FILE_MAIN, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_CREATE, OCTO_FILE_RECOVERY, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_ALLOCATE, OCTO_FILE_MAIN, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_ALLOCATE, OCTO_FILE_RECOVERY, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_DIR_SYNC, OCTO_FILE_NONE, 0},
    {OCTO_DISK_WRITE, OCTO_FILE_VOTE, 0},
    {OCTO_DISK_SYNC, OCTO_FILE_VOTE, 0},
    {OCTO_DISK_SYNC, OCTO_FILE_MAIN, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_SYNC, OCTO_FILE_RECOVERY, OCTO_SEGMENT_FIRST},
    {OCTO_DISK_UNLINK, OCTO_FILE_IDENTITY, 0}, /* FORMAT_IDENTITY: it may not be durable */
    {OCTO_DISK_CREATE, OCTO_FILE_IDENTITY, 0},
    {OCTO_DISK_WRITE, OCTO_FILE_IDENTITY, 0},
    {OCTO_DISK_SYNC, OCTO_FILE_IDENTITY, 0},
    {OCTO_DISK_DIR_SYNC, OCTO_FILE_NONE, 0},
    {OCTO_DISK_UNLINK, OCTO_FILE_VOTE, VOTE_FRESH}, /* FORMAT_VOTE: a sector for each slot */
    {OCTO_DISK_CREATE, OCTO_FILE_VOTE, VOTE_FRESH},
    {OCTO_DISK_WRITE, OCTO_FILE_VOTE, VOTE_FRESH},
    {OCTO_DISK_SYNC, OCTO_FILE_VOTE, VOTE_FRESH},
    {OCTO_DISK_RENAME, OCTO_FILE_VOTE, VOTE_FRESH},
    {OCTO_DISK_DIR_SYNC, OCTO_FILE_NONE, 0},
    {OCTO_DISK_UNLINK, OCTO_FILE_IDENTITY, IDENTITY_FRESH}, /* FORMAT_LIMITS: adds the limits */
    {OCTO_DISK_CREATE, OCTO_FILE_IDENTITY, IDENTITY_FRESH},
    {OCTO_DISK_WRITE, OCTO_FILE_IDENTITY, IDENTITY_FRESH},
    {OCTO_DISK_SYNC, OCTO_FILE_IDENTITY, IDENTITY_FRESH},
    {OCTO_DISK_RENAME, OCTO_FILE_IDENTITY, IDENTITY_FRESH},
    {OCTO_DISK_DIR_SYNC, OCTO_FILE_NONE, 0},
};

enum {
    FORMAT_ALL = 0,
    FORMAT_IDENTITY = 16,
    FORMAT_VOTE = 21,
    FORMAT_LIMITS = 27,
    FORMAT_STEPS = sizeof format_steps / sizeof format_steps[0],
};

static void identity_want(struct octo_wal *wal)
{
    wal->boot.stage = WAL_BOOT_READ_IDENTITY;
    octo_wal_reader_start(&wal->readers[0], (struct octo_file){.kind = OCTO_FILE_IDENTITY}, 0,
                          wal->boot.identity, wal->config.sector_bytes);
    wal->readers[0].again = wal->boot.again;
}

static void vote_want(struct octo_wal *wal)
{
    wal->boot.stage = WAL_BOOT_READ_VOTE;
    octo_wal_reader_start(&wal->readers[0], (struct octo_file){.kind = OCTO_FILE_VOTE}, 0,
                          wal->votes.buffer, OCTO_VOTE_SLOTS * wal->config.sector_bytes);
    wal->readers[0].again = wal->boot.again;
}

void octo_wal_boot(struct octo_wal *wal, struct octo_step *step, bool format)
{
    (void)step;
    octo_assert(wal->stage == OCTO_WAL_IDLE);
    wal->stage = OCTO_WAL_OPENING;
    wal->boot.format = format;
    identity_want(wal);
}

/* ---- Formatting ------------------------------------------------------------------------------ */

/* Returns the end of the step sequence that begins at `first`. */
static uint32_t format_end(uint32_t first)
{
    if (first == FORMAT_LIMITS)
        return FORMAT_STEPS;
    return first == FORMAT_VOTE ? FORMAT_LIMITS : FORMAT_VOTE;
}

static void format_start(struct octo_wal *wal, uint32_t first)
{
    wal->boot.stage = WAL_BOOT_FORMAT;
    wal->boot.format_first = first;
    wal->boot.format_step = first;
    if (first == FORMAT_VOTE) {
        octo_wal_votes_respace(wal);
        return;
    }
    if (first != FORMAT_LIMITS) {
        wal->grain = wal->config.sector_bytes;
        wal->boot.own.migrated = false;
    }
    wal->boot.own.sector = wal->grain;
    if (!wal->boot.identified)
        wal->boot.own.limits = octo_limits_first(&wal->config);
    octo_identity_encode(wal->boot.identity, &wal->config, &wal->boot.own);
    if (first == FORMAT_ALL)
        octo_wal_votes_format(wal);
}

static struct octo_disk_op format_op(const struct octo_wal *wal)
{
    const struct format_step *present = &format_steps[wal->boot.format_step];
    const bool vote = present->file == OCTO_FILE_VOTE;
    struct octo_disk_op op = {
        .kind = (uint8_t)present->operation,
        .file = {.kind = (uint8_t)present->file, .number = present->number},
    };

    if (present->operation == OCTO_DISK_RENAME)
        op.target = (struct octo_file){.kind = op.file.kind};
    if (present->operation == OCTO_DISK_ALLOCATE)
        op.length = wal->config.segment_bytes;
    if (present->operation == OCTO_DISK_WRITE) {
        op.data = vote ? wal->votes.buffer : wal->boot.identity;
        op.length = vote ? OCTO_VOTE_SLOTS * wal->config.sector_bytes : wal->config.sector_bytes;
    }
    return op;
}

void octo_wal_boot_drive(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_boot *boot = &wal->boot;

    if (boot->stage != WAL_BOOT_FORMAT || boot->op != 0)
        return;
    if (step->now < boot->not_before) {
        octo_step_deadline(step, boot->not_before);
        return;
    }
    const struct octo_disk_op op = format_op(wal);
    boot->op = octo_step_disk(step, &op);
}

static enum octo_err format_result(const struct octo_wal *wal, const struct octo_event *event)
{
    const struct octo_disk_op op = format_op(wal);

    if (op.kind == OCTO_DISK_WRITE)
        return octo_wal_result(event, op.length);
    if (op.kind == OCTO_DISK_UNLINK && event->disk.result == OCTO_ERR_NOT_FOUND)
        return OCTO_ERR_OK; /* the file is already gone */
    return event->disk.result;
}

/* The directory belongs to this node. If it was in use before, the vote is rewritten now, whatever
 * its value. Otherwise that waits until the first marker is durable, since such a vote implies
 * one. */
static void opened(struct octo_wal *wal)
{
    wal->boot.stage = WAL_BOOT_WAIT;
    wal->stage = OCTO_WAL_WAITING;
    wal->votes.enabled = wal->boot.in_use;
}

void octo_wal_boot_completion(struct octo_wal *wal, struct octo_step *step,
                              const struct octo_event *event)
{
    struct wal_boot *boot = &wal->boot;
    const struct format_step *present = &format_steps[boot->format_step];
    const enum octo_err err = format_result(wal, event);

    boot->op = 0;
    if (err != OCTO_ERR_OK) {
        octo_wal_refused(step, err, present->operation, present->file);
        if (boot->format_first == FORMAT_LIMITS) {
            opened(wal);
            return;
        }
        boot->format_step = boot->format_first;
        boot->not_before = step->now + wal->config.disk_retry_ns;
        return;
    }
    boot->format_step++;
    if (boot->format_step != format_end(boot->format_first))
        return;
    if (boot->format_first == FORMAT_ALL || boot->format_first == FORMAT_VOTE) {
        const uint32_t size = OCTO_VOTE_SLOTS * wal->config.sector_bytes;
        const enum octo_err own = octo_wal_votes_read(wal, step, size);
        octo_assert(own == OCTO_ERR_OK);
    }
    if (boot->format_first == FORMAT_VOTE && boot->own.migrated)
        format_start(wal, FORMAT_LIMITS);
    else
        opened(wal);
}

/* ---- The way to READY ------------------------------------------------------------------------ */

/* Data that looks damaged is read a second time, in case the read was misdirected. Unreadable
 * sectors have already been retried enough, unless the boot `needs_others` beside them. */
static bool read_again(struct octo_wal *wal, struct octo_step *step, bool damaged,
                       bool needs_others)
{
    const struct wal_reader *reader = &wal->readers[0];
    const bool again =
        damaged && !wal->boot.again && reader->have > 0 && (reader->given == 0 || needs_others);

    if (wal->boot.again && !damaged)
        octo_step_probe(step, OCTO_MARK_DAMAGE_REREAD);
    wal->boot.again = again;
    return again;
}

static void identity_read(struct octo_wal *wal, struct octo_step *step)
{
    const enum octo_err err =
        octo_identity_check(wal->boot.identity, wal->readers[0].have, &wal->config, &wal->boot.own);

    if (read_again(wal, step, err != OCTO_ERR_OK, false)) {
        identity_want(wal);
        return;
    }
    if (err != OCTO_ERR_OK && wal->readers[0].given > 0) { /* it has no second copy */
        octo_wal_fail(wal, OCTO_ERR_IO);
        return;
    }
    if (err != OCTO_ERR_OK && err != OCTO_ERR_UNFORMATTED) {
        octo_wal_fail(wal, err);
        return;
    }
    wal->boot.identified = err == OCTO_ERR_OK;
    wal->grain = wal->boot.own.sector;
    vote_want(wal);
}

static void vote_read(struct octo_wal *wal, struct octo_step *step)
{
    const enum octo_err err = octo_wal_votes_read(wal, step, wal->readers[0].have);

    /* The second read may show less than the first. */
    wal->boot.in_use |= octo_wal_votes_newest(wal) >= GENERATION_IN_USE;
    if (read_again(wal, step, wal->votes.damaged, err != OCTO_ERR_OK)) {
        vote_want(wal);
        return;
    }
    if (err == OCTO_ERR_VERSION) {
        octo_wal_fail(wal, err);
        return;
    }
    if (!wal->boot.identified) {
        if (!wal->boot.format || wal->boot.in_use)
            octo_wal_fail(wal, OCTO_ERR_UNFORMATTED);
        else
            format_start(wal, FORMAT_ALL);
    } else if (err != OCTO_ERR_OK) {
        octo_wal_fail(wal, err);
    } else if (!wal->boot.in_use) {
        format_start(wal, wal->grain < wal->config.sector_bytes ? FORMAT_ALL : FORMAT_IDENTITY);
    } else if (wal->grain < wal->config.sector_bytes) {
        format_start(wal, FORMAT_VOTE);
    } else if (wal->boot.own.migrated) {
        format_start(wal, FORMAT_LIMITS);
    } else {
        opened(wal);
    }
}

/* A listing that does not fit into one window is read page by page. */
static void list_want(struct octo_wal *wal, uint32_t log_copy, uint32_t from)
{
    octo_wal_reader_list(&wal->readers[log_copy],
                         (enum octo_file_kind)wal_copy_file(log_copy, 0).kind, from,
                         wal->scan.buffers[log_copy], wal->config.read_bytes);
}

void octo_wal_recall(struct octo_wal *wal, octo_index index, uint64_t chain)
{
    wal->scan.recalled = index;
    wal->scan.recalled_chain = chain;
}

void octo_wal_found(struct octo_wal *wal, struct octo_step *step,
                    const struct octo_position *snapshot)
{
    (void)step;
    octo_assert(wal->stage == OCTO_WAL_WAITING);
    wal->stage = OCTO_WAL_RECOVERING;
    wal->boot.stage = WAL_BOOT_LIST;
    wal->scan.snapshot = *snapshot;
    wal->segments.count = 0;
    wal->segments.next_number = 1;
    for (uint32_t log_copy = 0; log_copy < WAL_COPIES; log_copy++)
        list_want(wal, log_copy, 0);
}

/* Processes a page of each listing, or of the longer one once the other has ended. */
static void listed(struct octo_wal *wal)
{
    bool over = true;

    for (uint32_t log_copy = 0; log_copy < WAL_COPIES && wal->stage != OCTO_WAL_FAILED;
         log_copy++) {
        const uint32_t next = octo_wal_segments_listed(wal, log_copy);
        if (next != 0)
            list_want(wal, log_copy, next);
        over = over && next == 0;
    }
    if (wal->stage == OCTO_WAL_FAILED || !over)
        return;
    wal->boot.stage = WAL_BOOT_SCAN;
    octo_wal_scan_start(wal);
}

/* The whole log is durable in both copies and covered by a marker; term and vote are saved. */
static void ready(struct octo_wal *wal)
{
    octo_assert(wal->flush.durable == wal->log.last);
    wal->boot.stage = WAL_BOOT_DONE;
    wal->stage = OCTO_WAL_READY;
    wal->snapshot = wal->scan.snapshot.index;
    (void)octo_wal_reclaim(wal); /* a crash may have interrupted reclaiming */
}

void octo_wal_boot_advance(struct octo_wal *wal, struct octo_step *step)
{
    struct wal_boot *boot = &wal->boot;
    const bool reading = wal->readers[WAL_MAIN].active || wal->readers[WAL_RECOVERY].active;

    if (boot->stage == WAL_BOOT_READ_IDENTITY && !reading)
        identity_read(wal, step);
    else if (boot->stage == WAL_BOOT_READ_VOTE && !reading)
        vote_read(wal, step);
    else if (boot->stage == WAL_BOOT_LIST && !reading)
        listed(wal);
    /* With no segment at all there is nothing to read, and no completion to wait for. */
    if (wal->stage != OCTO_WAL_FAILED && boot->stage == WAL_BOOT_SCAN &&
        !wal->readers[WAL_MAIN].active && !wal->readers[WAL_RECOVERY].active &&
        !octo_wal_repair_waits(wal) && octo_wal_scan_read(wal, step))
        boot->stage = WAL_BOOT_TAIL;
    if (wal->stage == OCTO_WAL_FAILED)
        return;
    if (boot->stage == WAL_BOOT_SCAN)
        (void)octo_wal_end_advance(wal);
    if (boot->stage == WAL_BOOT_TAIL && octo_wal_flush_settled(wal)) {
        wal->votes.enabled = true;
        boot->stage = WAL_BOOT_VOTE;
    }
    if (boot->stage == WAL_BOOT_VOTE && octo_wal_vote_saved(wal))
        ready(wal);
}
