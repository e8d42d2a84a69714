/* Flaws of the log: docs/internals/formats.md, "Record" and "What the records mean". */
#include "tests/drills/forged/state.h"

#define REPEATS      6u
#define UNKNOWN_FROM (1ull << 60) /* A higher mark says that the extent of a loss is unknown. */

static const struct flaw SOUND;

/* A node finds this log and this high-water mark, and so does its next incarnation. That one
 * may doubt the mark, because it cannot tell the loss from a second one. */
static void recovery_expect(struct forgery *forgery, octo_index last, struct forged_position floor)
{
    const struct octo_node_view *view = &forgery->view;

    for (uint32_t boots = 0; boots < 2; boots++) {
        EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
        EXPECT(view->last == last && view->durable == last);
        if (boots > 0 && floor.index != 0 && view->floor_index >= UNKNOWN_FROM)
            return;
        EXPECT(octo_min_u64(view->floor_index, UNKNOWN_FROM) == floor.index);
        EXPECT(view->floor_term == (floor.index == UNKNOWN_FROM ? view->term : floor.term));
    }
}

static void whole_expect(struct forgery *forgery)
{
    recovery_expect(forgery, forgery->end.index, (struct forged_position){0});
}

static void bit_flip(struct forgery *forgery, uint8_t kind, const struct forged_record *record)
{
    const uint64_t at = record->offset + drill_draw(forgery->drill, record->size);

    forged_file(forgery, kind, record->segment)->bytes[at] ^=
        (uint8_t)(1u << forgery->drill->bits % 8);
}

static void record_lose(struct forgery *forgery, const struct forged_record *record)
{
    bit_flip(forgery, OCTO_FILE_MAIN, record);
    bit_flip(forgery, OCTO_FILE_RECOVERY, record);
}

/* ---- Damage to one copy ---------------------------------------------------------------------- */

static void copy_damage(struct forgery *forgery, struct forged_file *file,
                        const struct forged_record *record)
{
    const uint32_t grain = record->offset / GRAIN;
    const uint64_t way = drill_draw(forgery->drill, 8);

    if (way < 4)
        bit_flip(forgery, file->name.kind, record);
    else if (way < 6)
        memset(file->bytes + grain * GRAIN, way == 4 ? 0 : 0x5a, GRAIN);
    else if (way == 6)
        file->unreadable |= 1u << grain;
    else
        file->size = (uint32_t)octo_min_u64(file->size, record->offset);
    /* That flip may have undone the one of padding_damage, which has to stay damage. */
    const struct forged_file *const other = forged_file(
        forgery, OCTO_FILE_MAIN + OCTO_FILE_RECOVERY - file->name.kind, record->segment);
    if (way < 4 &&
        memcmp(file->bytes + record->offset, other->bytes + record->offset, record->size) == 0)
        file->bytes[record->offset + record->size - 1] ^= 1;
    memset(file->bytes + file->size, 0, FILE_BYTES - file->size);
}

/* Puts garbage behind a batch of a segment, and damages the batch in the other copy. Returns the
 * sector if the garbage looks like the beginning of a record. */
static uint32_t padding_damage(struct forgery *forgery, struct forged_file *file)
{
    for (const struct forged_record *record = forgery->records;
         record + 1 < forgery->records + forgery->record_count; record++) {
        const uint32_t end = record->offset + (uint32_t)octo_align_up(record->size, 8);
        if (record->segment == file->name.number && record[1].offset > end &&
            drill_draw(forgery->drill, 3) == 0) {
            const bool begins = forgery->drill->bits / 3 % 2 == 0;
            octo_put_u32(file->bytes + end, begins ? OCTO_RECORD_MAGIC : 1);
            bit_flip(forgery, OCTO_FILE_MAIN + OCTO_FILE_RECOVERY - file->name.kind, record);
            return begins ? end / forgery->config.sector_bytes : UINT32_MAX;
        }
    }
    return UINT32_MAX;
}

/* A boot restores a sector from the other copy, unless that has a damaged record too or one that no
 * commit marker covers. It never writes to the intact copy. */
static void repair_try(struct forgery *forgery)
{
    const uint32_t sector = forgery->config.sector_bytes;
    const uint8_t kind = (uint8_t)(OCTO_FILE_MAIN + drill_draw(forgery->drill, 2));

    forge_batches(forgery, 6);
    const octo_index marked = forgery->end.index;
    if (drill_draw(forgery->drill, 2) == 0)
        forge_batch(forgery);
    else
        forge_batches(forgery, 1);
    const uint32_t segment = forge_pick(forgery, 0)->segment;
    struct forged_file *const file = forged_file(forgery, kind, segment);
    struct forged_file *const other =
        forged_file(forgery, OCTO_FILE_MAIN + OCTO_FILE_RECOVERY - kind, segment);
    uint32_t left = 0, used = 0; /* These are sets of sectors. */
    const uint32_t doubly =
        drill_draw(forgery->drill, 3) == 0 ? padding_damage(forgery, other) : ~0u;

    for (const struct forged_record *record = forgery->records;
         record < forgery->records + forgery->record_count; record++) {
        if (record->segment != segment)
            continue;
        const uint32_t sectors =
            (2u << (record->offset + record->size - 1) / sector) - (1u << record->offset / sector);
        used |= sectors;
        left |= record->position.index > marked ? sectors : 0;
        if (drill_draw(forgery->drill, 5) == 0)
            copy_damage(forgery, file, record);
    }
    const bool missing = drill_draw(forgery->drill, 6) == 0;
    if (missing)
        *file = (struct forged_file){.name.kind = OCTO_FILE_NONE};
    const struct forged_file damaged = *file, spared = *other;
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
    for (uint32_t i = 0; used >> i != 0; i++) {
        const uint8_t *expected =
            (left >> i & 1) != 0 || i == doubly ? damaged.bytes : spared.bytes;
        const uint8_t *repaired = forged_file(forgery, kind, segment)->bytes;
        EXPECT(memcmp(repaired + i * sector, expected + i * sector, sector) == 0);
        EXPECT(memcmp(other->bytes + i * sector, spared.bytes + i * sector, sector) == 0);
    }
    EXPECT(forgery->view.last == forgery->end.index && forgery->view.floor_index == 0);
}

/* ---- Damage to both copies ------------------------------------------------------------------- */

/* The loss of an entry that a marker covers is known, and that of the tail is none. */
static void loss_try(struct forgery *forgery)
{
    forge_batches(forgery, 4);
    const octo_index marked = forgery->end.index;
    forge_batches(forgery, 1);
    const struct forged_record *lost =
        forge_pick(forgery, forgery->drill->row % 2 == 0 ? 0 : marked);
    record_lose(forgery, lost);
    recovery_expect(forgery, lost->position.index - 1,
                    lost->position.index <= marked ? forgery->end : (struct forged_position){0});
}

/* Two unreadable sectors after the log may have held entries and their marker. */
static void dark_try(struct forgery *forgery)
{
    const uint32_t sector = forgery->config.sector_bytes;
    const uint32_t count = 1 + forgery->drill->row % 2;

    forge_batches(forgery, 2);
    for (uint32_t kind = OCTO_FILE_MAIN; kind <= OCTO_FILE_RECOVERY; kind++)
        forged_file(forgery, kind, forgery->segment)->unreadable =
            ((1u << count * sector / GRAIN) - 1) << octo_align_up(forgery->offset, sector) / GRAIN;
    recovery_expect(forgery, forgery->end.index,
                    (struct forged_position){.index = count == 2 ? UNKNOWN_FROM : 0});
}

/* Failed and misdirected reads lose nothing. If the scan never sees what a second read of the log's
 * end does, the boot ends nevertheless. */
static void misreads_try(struct forgery *forgery)
{
    forge_batches(forgery, 3);
    forgery->misreads = (enum misreads)(forgery->drill->row % 4);
    forgery->failing = OCTO_FILE_MAIN;
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
    const uint32_t *probes = octo_node_marks(forgery->node);
    EXPECT(probes[OCTO_MARK_SECTOR_UNREADABLE] + probes[OCTO_MARK_RECORD_REWRITTEN] == 0);
    EXPECT(forgery->misreads != READS_SOUND || forgery->rereads == 0);
    EXPECT(forgery->misreads == READS_BLIND ? forgery->view.floor_index >= UNKNOWN_FROM
                                            : forgery->view.last == forgery->end.index);
}

/* ---- Records that do not count --------------------------------------------------------------- */

/* A batch has failed, perhaps halfway, and was written again. That is no torn tail. */
static void retry_try(struct forgery *forgery)
{
    forge_batches(forgery, 2);
    const struct forged_position end = forgery->end;
    const octo_sequence sequence = forgery->sequence;
    forge_batch(forgery);
    const uint64_t bits = forgery->drill->bits;
    for (uint32_t attempt = 0; attempt < 2; attempt++) {
        forgery->end = end;
        forgery->sequence = sequence;
        forge_batch(forgery);
        forgery->drill->bits = bits;
        for (uint32_t i = 0; i < 4; i++)
            forge_entry(forgery, OCTO_ENTRY_COMMAND, NULL, 100, SOUND);
        if (attempt == 0 && forgery->drill->row % 2 == 0)
            record_lose(forgery, forge_pick(forgery, end.index));
    }
    forgery->config.marker_lazy = true; /* A torn tail would then count as a loss. */
    whole_expect(forgery);
}

/* Records reappear that a boot has skipped, or a later leader has replaced them. */
static void void_try(struct forgery *forgery)
{
    forge_batches(forgery, 2);
    const struct forged_position end = forgery->end;
    const octo_sequence sequence = forgery->sequence;
    forge_batches(forgery, 2);
    const octo_sequence seen = forgery->sequence;
    const octo_term term = forgery->end.term;
    if (forgery->drill->row % 3 == 2) {
        forge_batch(forgery);
        forgery->end = (struct forged_position){end.index, term + 1, end.chain};
        forge_entry(forgery, OCTO_ENTRY_NOOP, NULL, 0, SOUND);
    } else {
        forgery->end = end;
        forgery->sequence = sequence;
        forge_batch(forgery);
        forge_head(forgery, OCTO_RECORD_CUT, sequence);
        forgery->sequence = forgery->drill->row % 3 == 0 ? sequence : seen;
        if (forgery->drill->row % 3 == 1)
            forge_entry(forgery, OCTO_ENTRY_NOOP, NULL, 0, SOUND);
    }
    whole_expect(forgery);
}

/* The log continued from a snapshot that is gone. */
static void unfounded_try(struct forgery *forgery)
{
    forge_batches(forgery, 1);
    forge_batch(forgery);
    forgery->end = (struct forged_position){forgery->end.index + 9, forgery->end.term + 1, 7};
    forge_head(forgery, OCTO_RECORD_BASE, ++forgery->sequence);
    forge_batches(forgery, forgery->drill->row % 3);
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
    EXPECT(forgery->assigned > forgery->sequence);
    recovery_expect(forgery, 0, forgery->end);
}

/* The highest limit counts, unless its entry was replaced. */
static void limits_try(struct forgery *forgery)
{
    struct octo_limits limits = octo_limits_of(&forgery->config);
    uint8_t payload[OCTO_LOG_TIME_BYTES + OCTO_LIMITS_BYTES] = {0};
    struct forged_position before = {0};

    forge_batches(forgery, 2);
    for (uint32_t i = 0; i < 2 + forgery->drill->row % 2; i++) {
        before = i < 2 ? forgery->end : before;
        limits.result_bytes_max = i < 2 ? 100 + 100 * i : 150;
        octo_limits_encode(payload + OCTO_LOG_TIME_BYTES, &limits);
        forge_batch(forgery);
        forge_entry(forgery, OCTO_ENTRY_LIMITS, payload, sizeof payload, SOUND);
    }
    if (forgery->drill->row % 3 == 0) {
        forge_batch(forgery);
        forgery->end = before;
        forge_entry(forgery, OCTO_ENTRY_NOOP, NULL, 0, SOUND);
    }
    const struct octo_inspection found = forged_inspect(forgery, (struct octo_unknown_format){0});
    EXPECT(found.limit_bytes == (forgery->drill->row % 3 == 0 ? 100 : 200));
    EXPECT(found.command_bytes == octo_max_u64(forgery->longest, OCTO_LIMITS_BYTES));
}

/* ---- Fields ---------------------------------------------------------------------------------- */

#define EXTENSION "extension of record version", OCTO_RECORD_VERSION

/* The last record has a valid checksum. It is of a later release if `field` is set. Otherwise it is
 * damaged if it has a flaw. */
static const struct {
    enum octo_entry_kind kind;
    uint32_t size;
    struct flaw flaw;
    const char *field;
    uint32_t value;
} RECORDS[] = {
    {OCTO_ENTRY_NOOP, 0, {4, 1, 3}, "record version", 3},
    {OCTO_ENTRY_NOOP, 0, {5, 2, 0}, "record type", 0},
    {OCTO_ENTRY_NOOP, 0, {5, 2, 5}, "record type", 5},
    {OCTO_ENTRY_NOOP, 0, {6, 1, 0}, "entry kind", 0},
    {OCTO_ENTRY_NOOP, 0, {6, 1, 11}, "entry kind", 11},
    {OCTO_ENTRY_NOOP, 0, {7, 1, 1}, EXTENSION},
    {OCTO_ENTRY_NOOP, 0, {68, 4, 1}, EXTENSION},
    {OCTO_ENTRY_NOOP, 0, {5, 1, OCTO_RECORD_CUT}, EXTENSION},
    {OCTO_ENTRY_NOOP, 8, {5, 2, OCTO_RECORD_MARKER}, EXTENSION},
    {OCTO_ENTRY_NOOP, 8, {0}, EXTENSION},
    {OCTO_ENTRY_CALL, 7, {0}, EXTENSION},
    {OCTO_ENTRY_TICK, 9, {0}, EXTENSION},
    {OCTO_ENTRY_LIMITS, 31, {0}, EXTENSION},
    {OCTO_ENTRY_MEMBERS, 9, {0}, EXTENSION},
    {OCTO_ENTRY_VERSION, 13, {0}, EXTENSION},
    {OCTO_ENTRY_NOOP, 0, {0, 4, OCTO_VOTE_MAGIC}, NULL, 0},
    {OCTO_ENTRY_NOOP, 0, {16, 8, TOO_HIGH}, NULL, 0},
    {OCTO_ENTRY_NOOP, 0, {32, 8, TOO_HIGH}, NULL, 0},
    {OCTO_ENTRY_TICK, 8, {72, 8, TOO_HIGH}, NULL, 0},
    {OCTO_ENTRY_TIMED, 8, {0}, NULL, 0},
};

static void record_try(struct forgery *forgery, uint32_t row)
{
    uint8_t payload[32] = {0};

    octo_put_u64(payload, OCTO_FORMAT_NUMBER_MAX);
    forge_batches(forgery, 1);
    forge_batch(forgery);
    const struct octo_unknown_format unknown = {RECORDS[row].field,
                                                RECORDS[row].value,
                                                {OCTO_FILE_MAIN, forgery->segment},
                                                forgery->offset};
    forge_entry(forgery, RECORDS[row].kind, payload, RECORDS[row].size, RECORDS[row].flaw);
    (void)forged_inspect(forgery, unknown);
    const enum octo_err err = forged_boot(forgery, false);
    EXPECT(err == (unknown.field != NULL ? OCTO_ERR_VERSION : OCTO_ERR_OK));
    if (err == OCTO_ERR_OK)
        EXPECT(forgery->view.last == forgery->end.index - (RECORDS[row].flaw.width != 0));
}

void forged_logs(struct forgery *forgery)
{
    static const struct {
        const char *what;
        void (*attempt)(struct forgery *forgery);
        uint32_t count;
    } KINDS[] = {
        {"damage to one log copy", repair_try, 4 * REPEATS},
        {"damage to both log copies", loss_try, REPEATS},
        {"unreadable sectors", dark_try, 2},
        {"bad reads of the log", misreads_try, 4},
        {"a repeated batch", retry_try, 4},
        {"void records", void_try, REPEATS},
        {"a missing snapshot", unfounded_try, 3},
        {"limits in the log", limits_try, REPEATS},
    };

    for (size_t i = 0; i < LENGTH(KINDS); i++) {
        for (uint32_t row = 0; row < KINDS[i].count; row++) {
            forge_begin(forgery, KINDS[i].what, row);
            KINDS[i].attempt(forgery);
        }
    }
    for (uint32_t row = 0; row < LENGTH(RECORDS); row++) {
        forge_begin(forgery, "a field of a record", row);
        record_try(forgery, row);
    }
}
