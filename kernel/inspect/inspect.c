#include "kernel/inspect/inspect.h"

#include "kernel/kv/state.h"
#include "kernel/snapshot/codec.h"
#include "kernel/wal/wal_state.h"

#define READ_BYTES       (256u << 10)
#define SECTOR_BYTES_MAX 65536u
#define KV_HEAD_BYTES    8u /* These are the magic and the version. */

/* This is the part of a file that is in the buffer. */
struct window {
    struct octo_inspection *inspection;
    struct octo_file file;
    uint64_t base;
    uint32_t have;
    uint64_t end; /* The file cannot be read from here on. */
};

static uint32_t window_capacity(const struct window *window)
{
    return window->inspection->buffer_bytes - OCTO_BLOCK_RAW_MAX;
}

/* Returns `size` bytes at `offset`, which are valid until the next call, or NULL. */
static const uint8_t *window_at(struct window *window, uint64_t offset, uint64_t size)
{
    const struct octo_inspection *inspection = window->inspection;

    if (size > window_capacity(window) || offset + size > window->end)
        return NULL;
    if (offset < window->base || offset + size > window->base + window->have) {
        const uint32_t wanted =
            (uint32_t)octo_min_u64(octo_max_u64(size, READ_BYTES), window_capacity(window));
        window->base = offset;
        window->have =
            inspection->read(inspection->context, window->file, offset, inspection->buffer, wanted);
        octo_assert(window->have <= wanted);
        if (window->have < wanted)
            window->end = offset + window->have;
    }
    return offset + size <= window->end ? inspection->buffer + (offset - window->base) : NULL;
}

static void report(const struct window *window, uint64_t offset, const char *field, uint32_t value)
{
    window->inspection->unknown = (struct octo_unknown_format){
        .field = field, .value = value, .file = window->file, .offset = offset};
}

static uint64_t seed_of(const struct window *window, enum octo_file_kind kind, uint64_t place)
{
    return octo_format_seed(window->inspection->cluster, window->inspection->node, (uint8_t)kind,
                            place);
}

/* ---- The small files ------------------------------------------------------------------------- */

static void identity_inspect(struct window *window)
{
    const uint8_t *at = window_at(window, 0, OCTO_IDENTITY_BYTES);
    const enum octo_err err =
        at != NULL ? octo_identity_valid(at, OCTO_IDENTITY_BYTES) : OCTO_ERR_UNFORMATTED;

    if (err == OCTO_ERR_VERSION)
        report(window, 0, "identity version", at[4]);
    if (err != OCTO_ERR_OK)
        return;
    const uint32_t sector = octo_get_u32(at + 32);
    if (sector < OCTO_SECTOR_LEAST || sector > SECTOR_BYTES_MAX || (sector & (sector - 1)) != 0)
        return;
    window->inspection->cluster = octo_get_u64(at + 16);
    window->inspection->node = octo_get_u32(at + 24);
    window->inspection->sector_bytes = sector;
}

static void vote_pair_inspect(struct window *window, uint64_t offset, uint32_t spacing)
{
    uint8_t copies[2][OCTO_VOTE_BYTES] = {{0}};
    struct wal_vote_pair pair;

    for (uint32_t copy = 0; copy < 2; copy++) {
        const uint64_t place = offset + (uint64_t)copy * spacing;
        const uint8_t *at = window_at(window, place, OCTO_VOTE_BYTES);
        if (at != NULL)
            memcpy(copies[copy], at, OCTO_VOTE_BYTES);
        pair.copies[copy] = copies[copy];
        pair.seeds[copy] = seed_of(window, OCTO_FILE_VOTE, place);
    }
    const uint8_t *unknown = octo_vote_pair_unknown(&pair);
    if (unknown != NULL)
        report(window, offset + (unknown == copies[0] ? 0 : spacing),
               unknown[4] != OCTO_VOTE_VERSION ? "vote version" : "extension of vote version",
               unknown[4]);
}

/* The slots are as far apart as the sectors of the last boot were large. */
static void vote_inspect(struct window *window)
{
    for (uint32_t spacing = window->inspection->sector_bytes; spacing <= SECTOR_BYTES_MAX;
         spacing *= 2) {
        vote_pair_inspect(window, 0, spacing);
        vote_pair_inspect(window, 2ull * spacing, spacing);
    }
}

/* The file may record a halt that a restart must not clear. */
static void commit_inspect(struct window *window)
{
    const uint8_t *at = window_at(window, 0, OCTO_COMMIT_FILE_BYTES);

    if (at == NULL || octo_get_u32(at) != OCTO_COMMIT_FILE_MAGIC ||
        octo_get_u64(at + 8) != octo_hash(at + 16, OCTO_COMMIT_FILE_BYTES - 16,
                                          seed_of(window, OCTO_FILE_COMMIT, 0) ^ octo_get_u64(at)))
        return;
    const uint32_t halt = octo_get_u32(at + 40);
    if (octo_get_u32(at + 4) != OCTO_COMMIT_FILE_VERSION)
        report(window, 0, "commit file version", octo_get_u32(at + 4));
    else if (halt != 0 && halt != -OCTO_ERR_ROLLED_BACK && halt != -OCTO_ERR_COMMIT_CONFLICT &&
             halt != -OCTO_ERR_DIVERGED)
        report(window, 0, "kind of halt", halt);
}

/* ---- Segments -------------------------------------------------------------------------------- */

static void record_report(const struct window *window, uint64_t offset, const uint8_t *at)
{
    uint32_t value;
    const char *field = octo_record_unknown_field(at, &value);

    report(window, offset, field != NULL ? field : "extension of record version",
           field != NULL ? value : OCTO_RECORD_VERSION);
}

/* A leader appends limits only after it has applied the previous ones, so those are final. */
static void limit_follow(struct octo_inspection *inspection, const struct octo_record *record)
{
    struct octo_limits limits;

    if (record->type != OCTO_RECORD_ENTRY)
        return;
    if (record->index <= inspection->raise.index && record->sequence > inspection->raise.sequence) {
        inspection->limit_bytes = inspection->raise.without;
        inspection->raise.index = 0;
    }
    if (record->kind != OCTO_ENTRY_LIMITS || record->size != OCTO_LIMITS_BYTES ||
        octo_limits_decode(record->command, &limits) != OCTO_ERR_OK ||
        limits.result_bytes_max <= inspection->limit_bytes)
        return;
    inspection->raise.index = record->index;
    inspection->raise.sequence = record->sequence;
    inspection->raise.without = inspection->limit_bytes;
    inspection->limit_bytes = limits.result_bytes_max;
}

/* A record starts a sector or follows a valid record, so a client's value is never taken for one.
 * The old content of a recycled segment was checksummed for another place. */
static void segment_inspect(struct window *window)
{
    const uint8_t *at;

    for (uint64_t offset = 0;
         offset <= UINT32_MAX && (at = window_at(window, offset, OCTO_RECORD_HEADER_BYTES));) {
        const uint64_t size = OCTO_RECORD_HEADER_BYTES + (uint64_t)octo_get_u32(at + 64);
        enum octo_err err = OCTO_ERR_MALFORMED;
        if (octo_get_u32(at) == OCTO_RECORD_MAGIC && (at = window_at(window, offset, size))) {
            const uint64_t place = octo_segment_place(window->file.number, offset);
            struct octo_record record;
            uint64_t needed;
            err = octo_record_parse(at, size, seed_of(window, OCTO_FILE_MAIN, place), &record,
                                    &needed);
            if (err == OCTO_ERR_OK && record.size > window->inspection->command_bytes)
                window->inspection->command_bytes = record.size;
            if (err == OCTO_ERR_OK)
                limit_follow(window->inspection, &record);
        }
        if (err == OCTO_ERR_VERSION) {
            record_report(window, offset, at);
            return;
        }
        offset = err == OCTO_ERR_OK ? octo_align_up(offset + size, 8)
                                    : octo_align_up(offset + 1, window->inspection->sector_bytes);
    }
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

/* This follows the raw bytes up to the start of the state machine's part. */
struct machine_head {
    uint64_t seen;
    uint8_t kernel_bytes[8];
    uint8_t limits[OCTO_LIMITS_BYTES]; /* The kernel's part begins with these, from version 2 on. */
    uint8_t bytes[KV_HEAD_BYTES];
    bool complete;
};

static void head_follow(struct machine_head *head, const uint8_t *raw, uint32_t size)
{
    for (uint32_t i = 0; i < size && !head->complete; i++, head->seen++) {
        const uint64_t start = sizeof head->kernel_bytes + octo_get_u64(head->kernel_bytes);
        if (head->seen < sizeof head->kernel_bytes) {
            head->kernel_bytes[head->seen] = raw[i];
        } else if (head->seen >= start) {
            head->complete = head->seen - start >= KV_HEAD_BYTES - 1;
            head->bytes[(head->seen - start) % KV_HEAD_BYTES] = raw[i];
        } else if (head->seen < sizeof head->kernel_bytes + sizeof head->limits) {
            head->limits[head->seen - sizeof head->kernel_bytes] = raw[i];
        }
    }
}

static void limit_take(struct octo_inspection *inspection, const struct machine_head *head)
{
    struct octo_limits limits;

    if (octo_limits_decode(head->limits, &limits) != OCTO_ERR_OK)
        return;
    if (limits.result_bytes_max > inspection->limit_bytes)
        inspection->limit_bytes = limits.result_bytes_max;
    if (limits.result_bytes_max > inspection->raise.without)
        inspection->raise.without = limits.result_bytes_max;
}

/* After the start of the state machine's part, only a block with an unknown header is verified. */
static void blocks_inspect(struct window *window, uint64_t seed, bool has_limits)
{
    uint8_t *const raw = window->inspection->buffer + window_capacity(window);
    struct machine_head head = {.seen = 0};
    uint64_t offset = OCTO_SNAPSHOT_HEADER_BYTES;
    const uint8_t *at;

    for (uint32_t number = 0; (at = window_at(window, offset, OCTO_BLOCK_HEADER_BYTES)); number++) {
        const uint64_t size = OCTO_BLOCK_HEADER_BYTES + octo_align_up(octo_get_u32(at + 16), 8);
        const bool last = octo_get_u32(at + 20) == 0;
        if (!head.complete || !octo_block_known(at)) {
            struct octo_block block;
            if ((at = window_at(window, offset, size)) == NULL)
                return;
            const enum octo_err err =
                octo_block_decode(at, (uint32_t)size, number, seed, raw, &block);
            if (err == OCTO_ERR_VERSION)
                report(window, offset, "kind of snapshot block", octo_get_u32(at));
            if (err != OCTO_ERR_OK)
                return;
            head_follow(&head, raw, block.raw);
            if (has_limits && head.seen >= sizeof head.kernel_bytes + sizeof head.limits)
                limit_take(window->inspection, &head);
            if (head.complete && octo_kv_snapshot_unknown(head.bytes)) {
                report(window, offset, "key-value snapshot version", octo_get_u32(head.bytes + 4));
                return;
            }
        }
        if (last)
            return;
        offset += size;
    }
}

static void snapshot_inspect(struct window *window)
{
    const uint8_t *at = window_at(window, 0, OCTO_SNAPSHOT_HEADER_BYTES);
    struct octo_snapshot_header header;

    if (at == NULL)
        return;
    const enum octo_err err = octo_snapshot_header_decode(at, window->inspection->cluster, &header);
    if (err == OCTO_ERR_VERSION)
        report(window, 0, "snapshot version", octo_get_u32(at + 4));
    else if (err == OCTO_ERR_OK)
        blocks_inspect(window, octo_snapshot_seed(at), header.version != 1);
}

/* ---- Files ----------------------------------------------------------------------------------- */

static uint64_t file_rank(struct octo_file file)
{
    return (uint64_t)file.kind << 32 | file.number;
}

void octo_inspect_file(struct octo_inspection *inspection, struct octo_file file)
{
    struct window window = {.inspection = inspection, .file = file, .end = UINT64_MAX};
    const bool identified = inspection->sector_bytes != 0;

    octo_assert(inspection->buffer_bytes >= OCTO_INSPECT_BYTES_MIN);
    if (inspection->unknown.field != NULL && file_rank(inspection->unknown.file) < file_rank(file))
        return;
    if (file.kind == OCTO_FILE_IDENTITY && file.number == 0)
        identity_inspect(&window);
    else if (file.kind == OCTO_FILE_SNAPSHOT && file.number != OCTO_SNAPSHOT_SPARE)
        snapshot_inspect(&window);
    else if (identified && file.kind == OCTO_FILE_VOTE && file.number == 0)
        vote_inspect(&window);
    else if (identified && file.kind == OCTO_FILE_COMMIT && file.number == 0)
        commit_inspect(&window);
    else if (identified && (file.kind == OCTO_FILE_MAIN || file.kind == OCTO_FILE_RECOVERY))
        segment_inspect(&window);
}

void octo_inspect_buffers_fit(struct octo_config *config, uint32_t command_bytes)
{
    const uint64_t bytes =
        octo_align_up(command_bytes, config->sector_bytes) + 2 * config->sector_bytes;

    config->flush_bytes_max = (uint32_t)octo_max_u64(config->flush_bytes_max, bytes);
    config->read_bytes = (uint32_t)octo_max_u64(config->read_bytes, bytes);
}
