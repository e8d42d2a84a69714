/* Flaws of snapshots and backups: docs/internals/formats.md, "snapshot" and "Backup". */
#include "tests/drills/forged/state.h"

#define RAW_BYTES_MAX       4096u
#define SESSIONS_BYTES      32u /* This is an empty session table. */
#define STATE_BYTES         400u
#define BACKUP_HEADER_BYTES 96u
#define RESULT_BYTES        200u /* This is the limit in a snapshot. */

enum part { HEADER, CONTENT, STATE, BLOCK, LAST_BLOCK };
enum outcome { USED, DAMAGED, HALTS };

/* The checksums cover the flaw. A flaw at byte 8 is in the checksum itself. */
static const struct snapshot_case {
    enum part part;
    struct flaw flaw;
    enum octo_err err;    /* octo_snapshot_look returns this. */
    enum outcome outcome; /* If a node halts, it has the same reason. */
    const char *field;
} SNAPSHOTS[] = {
    {HEADER, {0}, OCTO_ERR_OK, USED, NULL},
    {HEADER, {56, 8, OCTO_FORMAT_NUMBER_MAX}, OCTO_ERR_OK, USED, NULL},
    {HEADER, {4, 1, 5}, OCTO_ERR_OK, HALTS, NULL}, /* The version in force is too old. */
    {HEADER, {48, 4, 2}, OCTO_ERR_OK, HALTS, NULL},
    {HEADER, {0, 4, OCTO_BLOCK_MAGIC}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {HEADER, {8, 8, 1}, OCTO_ERR_CHECKSUM, DAMAGED, NULL},
    {HEADER, {4, 4, 0}, OCTO_ERR_VERSION, HALTS, "snapshot version"},
    {HEADER, {4, 4, 6}, OCTO_ERR_VERSION, HALTS, "snapshot version"},
    {HEADER, {4, 4, 3 + (1 << 24)}, OCTO_ERR_VERSION, HALTS, "snapshot version"},
    {HEADER, {24, 8, 0}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {HEADER, {32, 8, 0}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {HEADER, {52, 4, 1}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {HEADER, {56, 8, TOO_HIGH}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {CONTENT, {0, 8, OCTO_LIMITS_BYTES}, OCTO_ERR_MALFORMED, HALTS, NULL},
    {CONTENT, {0, 8, 60}, OCTO_ERR_MALFORMED, HALTS, NULL},
    {CONTENT, {8, 4, 0}, OCTO_ERR_MALFORMED, HALTS, NULL},
    {CONTENT, {32, 8, 0}, OCTO_ERR_MALFORMED, HALTS, NULL},
    {CONTENT, {32, 8, RECORDS_MAX}, OCTO_ERR_MALFORMED, HALTS, NULL},
    {CONTENT, {40, 8, 1ull << 32}, OCTO_ERR_MALFORMED, HALTS, NULL},
    {STATE, {4, 4, 9}, OCTO_ERR_OK, USED, "key-value snapshot version"},
    {BLOCK, {0, 4, 77}, OCTO_ERR_VERSION, HALTS, "kind of snapshot block"},
    {BLOCK, {4, 4, 999}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {BLOCK, {8, 8, 1}, OCTO_ERR_CHECKSUM, DAMAGED, NULL},
    {BLOCK, {20, 4, 1}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {BLOCK, {20, 4, OCTO_BLOCK_RAW_MAX + 1}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {BLOCK, {20, 4, OCTO_BLOCK_RAW_MAX}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {BLOCK, {20, 4, 0}, OCTO_ERR_MALFORMED, DAMAGED, NULL},
    {BLOCK, {39, 1, 1}, OCTO_ERR_MALFORMED, DAMAGED, NULL}, /* This is padding. */
    {LAST_BLOCK, {31, 1, 1}, OCTO_ERR_VERSION, HALTS, "kind of snapshot block"},
    {LAST_BLOCK, {32, 8, 1}, OCTO_ERR_CHECKSUM, DAMAGED, NULL},
    {LAST_BLOCK, {40, 8, 1}, OCTO_ERR_CHECKSUM, DAMAGED, NULL},
};

/* This is a snapshot that has been written. */
struct written {
    struct forged_file *file;
    uint64_t digest;
    struct octo_unknown_format unknown; /* A later release's data would be here. */
};

static void item_seal(uint8_t *item, uint32_t size, uint64_t seed, struct flaw flaw)
{
    flaw_put(item, flaw);
    if (flaw.at != 8)
        forge_seal(item, size, seed ^ octo_get_u64(item));
}

static struct flaw flaw_in(const struct snapshot_case *which, enum part part)
{
    return which->part == part ? which->flaw : (struct flaw){0};
}

/* Returns the size of the content, which ends with STATE_BYTES for the state machine. */
static uint32_t content_write(struct forgery *forgery, const struct snapshot_case *which,
                              octo_index index, uint8_t raw[RAW_BYTES_MAX])
{
    struct octo_limits limits = octo_limits_of(&forgery->config);
    struct octo_members members;

    limits.result_bytes_max = RESULT_BYTES;
    octo_limits_encode(raw + 8, &limits);
    octo_members_first(&members, forgery->config.node_count);
    octo_put_u64(raw + 32, index);
    octo_put_u64(raw + 40, octo_members_encode(&members, raw + 48));
    uint8_t *const state = raw + 48 + octo_get_u64(raw + 40) + SESSIONS_BYTES;
    octo_put_u64(raw, (uint64_t)(state - raw) - 8);
    octo_put_u64(state, 0x2564b434full); /* "OCKV", version 2 */
    for (uint32_t i = 8; i < STATE_BYTES; i++)
        state[i] = (uint8_t)(forgery->drill->bits >> i % 56);
    flaw_put(raw, flaw_in(which, CONTENT));
    flaw_put(state, flaw_in(which, STATE));
    return (uint32_t)(state - raw) + STATE_BYTES;
}

static uint8_t *block_append(struct forged_file *file, uint32_t number, const uint8_t *bytes,
                             uint32_t size, uint32_t raw, struct flaw flaw)
{
    uint8_t *const at = file->bytes + file->size;

    octo_put_u64(at, OCTO_BLOCK_MAGIC | (uint64_t)number << 32);
    octo_put_u64(at + 16, size | (uint64_t)raw << 32);
    memcpy(at + OCTO_BLOCK_HEADER_BYTES, bytes, size);
    item_seal(at, OCTO_BLOCK_HEADER_BYTES + size, octo_get_u64(file->bytes + 8), flaw);
    file->size += OCTO_BLOCK_HEADER_BYTES + (uint32_t)octo_align_up(size, 8);
    return at;
}

/* Blocks are short, so that every field of the content lies in two of them at times. */
static struct written snapshot_write(struct forgery *forgery, uint32_t number,
                                     struct forged_position position,
                                     const struct snapshot_case *which)
{
    struct forged_file *const file = forged_file(forgery, OCTO_FILE_SNAPSHOT, number);
    struct written written = {file, 0, {which->field, (uint32_t)which->flaw.value, file->name, 0}};
    uint8_t raw[RAW_BYTES_MAX] = {0};
    const uint32_t size = content_write(forgery, which, position.index, raw);
    uint32_t block = 0;

    octo_put_u64(file->bytes, OCTO_SNAPSHOT_MAGIC | (uint64_t)OCTO_SNAPSHOT_MEMBERS << 32);
    octo_put_u64(file->bytes + 16, forgery->config.cluster_id);
    octo_put_u64(file->bytes + 24, position.index);
    octo_put_u64(file->bytes + 32, position.term);
    octo_put_u64(file->bytes + 40, position.chain);
    octo_put_u32(file->bytes + 48, forged_machine.version);
    file->size = OCTO_SNAPSHOT_HEADER_BYTES;
    item_seal(file->bytes, file->size, octo_mix(forgery->config.cluster_id),
              flaw_in(which, HEADER));
    for (uint32_t at = 0, length; at < size; at += length, block++) {
        length = block == 0
                     ? 2 + drill_draw(forgery->drill, 6)
                     : (uint32_t)octo_min_u64(1 + drill_draw(forgery->drill, 20 + at), size - at);
        if (which->part == STATE ? at < size - STATE_BYTES + 8 : which->part == BLOCK && block == 0)
            written.unknown.offset = file->size;
        (void)block_append(file, block, raw + at, length, length,
                           block == 0 ? flaw_in(which, BLOCK) : (struct flaw){0});
    }
    for (uint32_t i = size - STATE_BYTES; i < size; i++)
        written.digest = octo_mix(written.digest + raw[i]);
    written.digest++;
    uint8_t totals[16];
    octo_put_u64(totals, size);
    octo_put_u64(totals + 8, octo_hash(raw, size, 0));
    const uint8_t *last =
        block_append(file, block, totals, sizeof totals, 0, flaw_in(which, LAST_BLOCK));
    if (which->part == LAST_BLOCK)
        written.unknown = (struct octo_unknown_format){which->field, OCTO_BLOCK_MAGIC, file->name,
                                                       (uint64_t)(last - file->bytes)};
    return written;
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

static bool write_counts_down(void *context, const uint8_t *bytes, uint32_t size)
{
    (void)bytes;
    (void)size;
    return --*(int32_t *)context != 0;
}

/* A copy for a new cluster ends at the first write that fails. */
static void look_expect(struct forgery *forgery, const struct forged_file *file,
                        struct forged_position position, enum octo_err err)
{
    int32_t left = 1 + (int32_t)drill_draw(forgery->drill, 12);
    const struct octo_adoption adoption = {1, &left, write_counts_down, NULL};
    struct octo_snapshot_facts facts;

    EXPECT(octo_snapshot_look(file->bytes, FILE_BYTES, forgery->scratch, &facts) == err);
    if (err != OCTO_ERR_OK)
        return;
    EXPECT(facts.index == position.index && facts.term == position.term);
    EXPECT(facts.bytes == file->size && facts.time == octo_get_u64(file->bytes + 56));
    EXPECT(facts.members.index == position.index && facts.members.voters != 0);
    EXPECT(facts.limits.result_bytes_max == RESULT_BYTES);
    EXPECT(octo_snapshot_look(file->bytes, drill_draw(forgery->drill, file->size), forgery->scratch,
                              &facts) == OCTO_ERR_TRUNCATED);
    err = octo_snapshot_adopt(file->bytes, file->size, forgery->scratch, &adoption);
    EXPECT(left > 0 ? err == OCTO_ERR_OK : left == 0 && err == OCTO_ERR_IO);
}

/* The valid snapshot with the highest index is used, whatever its number. */
static void snapshot_try(struct forgery *forgery, const struct snapshot_case *which)
{
    const uint32_t number = 1 + 2 * drill_draw(forgery->drill, 2);
    struct forged_position older = {0};
    struct written other = {.digest = 0};

    forge_batches(forgery, 1);
    if (drill_draw(forgery->drill, 2) == 0)
        other = snapshot_write(forgery, 2, older = forgery->end, SNAPSHOTS);
    forge_batches(forgery, 2);
    const struct forged_position position = forge_pick(forgery, older.index)->position;
    const struct written written = snapshot_write(forgery, number, position, which);
    look_expect(forgery, written.file, position, which->err);
    const uint32_t limit = forged_inspect(forgery, written.unknown).limit_bytes;
    EXPECT(limit == RESULT_BYTES || which->err != OCTO_ERR_OK);
    forgery->misreads = drill_draw(forgery->drill, 4) == 0 ? READS_OUTAGES : READS_SOUND;
    forgery->failing = OCTO_FILE_SNAPSHOT;
    const enum octo_err err = forged_boot(forgery, false);
    if (which->outcome == HALTS) {
        EXPECT(err == (which->err != OCTO_ERR_OK ? which->err : OCTO_ERR_VERSION));
    } else {
        const bool used = which->outcome == USED;
        EXPECT(err == OCTO_ERR_OK);
        EXPECT(forgery->view.snapshot == (used ? position.index : older.index));
        EXPECT(octo_node_digest(forgery->node, &forged_machine) ==
               (used ? written.digest : other.digest));
        EXPECT(forgery->view.last == forgery->end.index);
    }
}

/* A leader's snapshot has replaced the log, and the node has crashed before or after it wrote the
 * base record. Nothing is lost. */
static void replaced_try(struct forgery *forgery)
{
    forge_batches(forgery, 3);
    forge_batch(forgery);
    const struct forged_position position = {1 + drill_draw(forgery->drill, forgery->end.index + 2),
                                             90, 7};
    (void)snapshot_write(forgery, 1, position, SNAPSHOTS);
    forgery->end = position;
    if (forgery->drill->row % 2 == 0) {
        forge_head(forgery, OCTO_RECORD_BASE, ++forgery->sequence);
        forge_batches(forgery, forgery->drill->row % 3);
    }
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
    EXPECT(forgery->view.last == forgery->end.index && forgery->view.floor_index == 0);
    /* The log now vouches for the snapshot, whose loss is therefore noticed. */
    for (struct forged_file *file = forgery->files; file < forgery->files + FILES_MAX; file++)
        if (file->name.kind == OCTO_FILE_SNAPSHOT)
            file->size = 0;
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
    EXPECT(forgery->view.floor_index == forgery->end.index);
}

/* ---- Backups --------------------------------------------------------------------------------- */

#define LACKS_BYTE  (-1)
#define HAS_BYTE    1
#define ONLY(bytes) (2 + (int32_t)(bytes))

static const struct backup_case {
    struct flaw flaw;
    int32_t size; /* This changes the size of the file, unless it is 0. */
    enum octo_err err;
    const char *says;
} BACKUPS[] = {
    {{84, 4, OCTO_NODES_MAX}, 0, OCTO_ERR_OK, ""},
    {{84, 4, OCTO_NODES_MAX + 1}, 0, OCTO_ERR_MALFORMED, "members"},
    {{0}, ONLY(0), OCTO_ERR_MALFORMED, "empty"},
    {{0}, ONLY(BACKUP_HEADER_BYTES - 1), OCTO_ERR_MALFORMED, "not a backup"},
    {{0}, ONLY(BACKUP_HEADER_BYTES), OCTO_ERR_TRUNCATED, "incomplete"},
    {{0}, LACKS_BYTE, OCTO_ERR_TRUNCATED, "incomplete"},
    {{0}, HAS_BYTE, OCTO_ERR_TRAILING, "follows"},
    {{0, 4, OCTO_SNAPSHOT_MAGIC}, 0, OCTO_ERR_MALFORMED, "not a backup"},
    {{4, 1, 2}, 0, OCTO_ERR_VERSION, "backup version 2"},
    {{8, 8, 1}, 0, OCTO_ERR_CHECKSUM, "damaged"},
    {{16, 8, 1}, 0, OCTO_ERR_MALFORMED, "damaged"},
    {{24, 8, 1}, 0, OCTO_ERR_MALFORMED, "damaged"},
    {{72, 8, 1}, 0, OCTO_ERR_CHECKSUM, "damaged"},
};

static void *scratch_reserve(void *context, size_t size, bool dense)
{
    (void)dense;
    return size <= SCRATCH_BYTES ? context : NULL;
}

static void scratch_release(void *context, void *block, size_t size)
{
    octo_assert(block == context && size <= SCRATCH_BYTES);
}

static void backup_try(struct forgery *forgery, const struct backup_case *which,
                       const struct snapshot_case *inside)
{
    const struct forged_file *file =
        snapshot_write(forgery, 1, (struct forged_position){9, 3, 7}, inside).file;
    uint8_t bytes[BACKUP_HEADER_BYTES + FILE_BYTES] = {'O', 'C', 'T', 'K', 1};
    char why[256] = "";
    const struct octo_storage storage = {
        .heap = {forgery->scratch, .reserve = scratch_reserve, .release = scratch_release},
        .why = why,
        .why_bytes = sizeof why};
    struct octo_shim_backup told;

    memcpy(bytes + 16, file->bytes + 16, 24);
    octo_put_u64(bytes + 64, file->size);
    octo_put_u64(bytes + 72, octo_hash(file->bytes, file->size, 0));
    item_seal(bytes, BACKUP_HEADER_BYTES, 0, which->flaw);
    memcpy(bytes + BACKUP_HEADER_BYTES, file->bytes, file->size);
    const int64_t size = which->size >= ONLY(0)
                             ? which->size - ONLY(0)
                             : (int64_t)(BACKUP_HEADER_BYTES + file->size) + which->size;
    EXPECT(octo_backup_verify(&storage, "f", bytes, (uint64_t)size, &told) == which->err);
    EXPECT(strstr(why, which->says) != NULL);
    EXPECT(which->err == OCTO_ERR_OK ? told.index == 9 && told.bytes == file->size
                                     : strncmp(why, "f: ", 3) == 0);
}

void forged_snapshots(struct forgery *forgery)
{
    for (uint32_t row = 0; row < LENGTH(SNAPSHOTS); row++) {
        const struct snapshot_case *which = &SNAPSHOTS[row];
        forge_begin(forgery, "a field of a snapshot", row);
        snapshot_try(forgery, which);
        if (which->field == NULL && which->outcome != DAMAGED)
            continue;
        forge_begin(forgery, "the snapshot in a backup", row);
        backup_try(
            forgery,
            &(struct backup_case){.err = which->field != NULL ? OCTO_ERR_VERSION : which->err,
                                  .says = which->field != NULL ? which->field : "damaged"},
            which);
    }
    for (uint32_t row = 0; row < 6; row++) {
        forge_begin(forgery, "a replaced log", row);
        replaced_try(forgery);
    }
    for (uint32_t row = 0; row < LENGTH(BACKUPS); row++) {
        forge_begin(forgery, "a field of a backup", row);
        backup_try(forgery, &BACKUPS[row], SNAPSHOTS);
    }
}
