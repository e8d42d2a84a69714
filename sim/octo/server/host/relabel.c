/* This writes what a later release might have written. It follows docs/internals/formats.md, and
 * shares no code with the kernel's readers. */
#include "sim/octo/server/state.h"
#include "vfs/peek/peek.h"

#include <stdio.h>

#define FILES_MAX 64u

/* This is something stored whose checksum is at byte 8, and covers the bytes from 16 to `size`. */
struct item {
    struct octo_file file;
    uint64_t offset, size;
    uint64_t seed;
    bool seeded_by_start; /* The first eight bytes are part of the seed. */
};

struct relabelling {
    struct machine *machine;
    struct octo_buffer *scratch;
    uint64_t bits;
    bool rotten;
    uint64_t cluster;
    octo_node_id node;
};

uint32_t relabel_read(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                      uint32_t size)
{
    const struct machine *machine = context;
    const struct directory_state *state = &machine->process.directory;
    uint64_t end;

    if (!octo_simdisk_durable_size(machine->host->disk, file, &end) || offset >= end)
        return 0;
    end = octo_min_u64(end, offset + size);
    simdisk_peek_durable(machine->host->disk, file, offset, bytes, (uint32_t)(end - offset));
    for (uint32_t i = 0; i < state->patch_count; i++) {
        const struct patch *patch = &state->patches[i];
        const uint64_t from = octo_max_u64(offset, patch->offset);
        const uint64_t to = octo_min_u64(end, patch->offset + PATCH_BYTES);
        if (patch->file.kind == file.kind && patch->file.number == file.number && from < to)
            memcpy(bytes + (from - offset), patch->bytes + (from - patch->offset), to - from);
    }
    return (uint32_t)(end - offset);
}

/* ---- Items ----------------------------------------------------------------------------------- */

static uint8_t *item_read(const struct relabelling *work, const struct item *item)
{
    uint8_t *const bytes = work->scratch->bytes;

    memset(bytes, 0, PATCH_BYTES);
    if (item->size > work->scratch->capacity - OCTO_BLOCK_RAW_MAX ||
        relabel_read(work->machine, item->file, item->offset, bytes, (uint32_t)item->size) <
            item->size)
        return NULL;
    return bytes;
}

static uint64_t item_checksum(const struct item *item, const uint8_t *bytes)
{
    return octo_hash(bytes + 16, item->size - 16,
                     item->seed ^ (item->seeded_by_start ? octo_get_u64(bytes) : 0));
}

/* Returns the bytes of an intact item, or NULL. */
static uint8_t *item_verify(const struct relabelling *work, const struct item *item, uint32_t magic)
{
    uint8_t *const bytes = item_read(work, item);

    return bytes != NULL && octo_get_u32(bytes) == magic &&
                   octo_get_u64(bytes + 8) == item_checksum(item, bytes)
               ? bytes
               : NULL;
}

/* Changes the byte at `at` of an item that has just been read. */
static void item_patch(const struct relabelling *work, const struct item *item, uint32_t at,
                       const char *field)
{
    struct directory_state *const state = &work->machine->process.directory;
    struct patch *const patch = &state->patches[state->patch_count++];
    uint8_t *const bytes = work->scratch->bytes;

    bytes[at] = (uint8_t)(100 + work->bits % 100);
    if (!work->rotten)
        octo_put_u64(bytes + 8, item_checksum(item, bytes));
    *patch = (struct patch){.file = item->file, .offset = item->offset};
    memcpy(patch->bytes, bytes, PATCH_BYTES);
    (void)snprintf(state->expected, sizeof state->expected, "%s %u ", field,
                   at == 0 ? octo_get_u32(bytes) : bytes[at]);
}

static bool file_pick(const struct relabelling *work, struct octo_file *file)
{
    uint32_t numbers[FILES_MAX];
    const uint64_t count = octo_min_u64(
        octo_simdisk_files(work->machine->host->disk, file->kind, numbers, FILES_MAX), FILES_MAX);

    if (count == 0)
        return false;
    file->number = numbers[octo_range(octo_mix(work->bits), count)];
    return file->number != 0;
}

/* ---- The formats ----------------------------------------------------------------------------- */

/* `at` is that of the version, the type or the entry kind. */
static bool record_relabel(const struct relabelling *work, uint32_t at, const char *field)
{
    const uint32_t sector = replicas_of(work->machine->world)->config.sector_bytes;
    struct item item = {.file.kind = work->bits >> 63 ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY,
                        .seeded_by_start = true};
    struct item chosen = {.size = 0};
    uint8_t header[OCTO_RECORD_HEADER_BYTES];

    if (!file_pick(work, &item.file))
        return false;
    for (uint64_t seen = 0; relabel_read(work->machine, item.file, item.offset, header,
                                         sizeof header) == sizeof header;) {
        item.size = sizeof header + (uint64_t)octo_get_u32(header + 64);
        item.seed = octo_format_seed(work->cluster, work->node, OCTO_FILE_MAIN,
                                     octo_segment_place(item.file.number, item.offset));
        const bool valid = octo_get_u32(header) == OCTO_RECORD_MAGIC &&
                           item_verify(work, &item, OCTO_RECORD_MAGIC) != NULL;
        if (valid && (at != 6 || header[5] == OCTO_RECORD_ENTRY) &&
            octo_range(octo_mix(work->bits + item.offset), ++seen) == 0)
            chosen = item;
        item.offset = valid ? octo_align_up(item.offset + item.size, 8)
                            : octo_align_up(item.offset + 1, sector);
    }
    if (chosen.size == 0 || item_read(work, &chosen) == NULL)
        return false;
    item_patch(work, &chosen, at, field);
    return true;
}

/* The checksum leaves out the version, so rot changes one copy and a later release both. */
static bool vote_relabel(const struct relabelling *work)
{
    const uint64_t sector = replicas_of(work->machine->world)->config.sector_bytes;

    for (uint32_t copy = 0; copy < (work->rotten ? 1u : 2u); copy++) {
        struct item item = {.file.kind = OCTO_FILE_VOTE,
                            .offset = (2 * (work->bits >> 63) + copy) * sector,
                            .size = OCTO_VOTE_BYTES};
        item.seed = octo_format_seed(work->cluster, work->node, OCTO_FILE_VOTE, item.offset);
        if (item_verify(work, &item, OCTO_VOTE_MAGIC) == NULL)
            return false;
        item_patch(work, &item, 4, "vote version");
    }
    return true;
}

static bool snapshot_relabel(const struct relabelling *work, bool block)
{
    struct item item = {.file.kind = OCTO_FILE_SNAPSHOT,
                        .size = OCTO_SNAPSHOT_HEADER_BYTES,
                        .seed = octo_mix(work->cluster),
                        .seeded_by_start = true};
    uint8_t header[OCTO_BLOCK_HEADER_BYTES] = {0};

    if (!file_pick(work, &item.file) || item_verify(work, &item, OCTO_SNAPSHOT_MAGIC) == NULL)
        return false;
    if (block) {
        item.seed = octo_get_u64(work->scratch->bytes + 8);
        item.offset = OCTO_SNAPSHOT_HEADER_BYTES;
        (void)relabel_read(work->machine, item.file, item.offset, header, sizeof header);
        item.size = sizeof header + octo_get_u32(header + 16);
        /* The padding has to be in the file too. */
        const struct item padded = {item.file, item.offset, octo_align_up(item.size, 8), 0, false};
        if (item_read(work, &padded) == NULL || item_verify(work, &item, OCTO_BLOCK_MAGIC) == NULL)
            return false;
    }
    item_patch(work, &item, block ? 0 : 4, block ? "snapshot block" : "snapshot version");
    return true;
}

static bool commit_relabel(const struct relabelling *work, uint32_t at, const char *field)
{
    const struct item item = {.file.kind = OCTO_FILE_COMMIT,
                              .size = OCTO_COMMIT_FILE_BYTES,
                              .seed =
                                  octo_format_seed(work->cluster, work->node, OCTO_FILE_COMMIT, 0),
                              .seeded_by_start = true};

    if (item_verify(work, &item, OCTO_COMMIT_FILE_MAGIC) == NULL)
        return false;
    item_patch(work, &item, at, field);
    return true;
}

static bool format_relabel(const struct relabelling *work, const struct item *identity)
{
    switch (octo_range(octo_mix(~work->bits), 12)) {
    case 0: /* Nothing tells a rotten version of the identity from a later one. */
        if (!work->rotten)
            item_patch(work, identity, 4, "identity version");
        return !work->rotten;
    case 1:
    case 2:
        return vote_relabel(work);
    case 3:
        return snapshot_relabel(work, false);
    case 4:
        return snapshot_relabel(work, true);
    case 5:
        return commit_relabel(work, 4, "commit file version");
    case 6:
        return commit_relabel(work, 40, "kind of halt");
    case 7:
        return record_relabel(work, 5, "record type");
    case 8:
    case 9:
        return record_relabel(work, 6, "entry kind");
    default:
        return record_relabel(work, 4, "record version");
    }
}

bool relabel(struct machine *machine, uint64_t bits, bool rotten, struct octo_buffer *scratch)
{
    struct relabelling work = {machine, scratch, bits, rotten, 0, 0};
    struct item identity = {.file.kind = OCTO_FILE_IDENTITY, .size = OCTO_IDENTITY_BYTES};

    if (item_read(&work, &identity) == NULL)
        return false;
    work.cluster = octo_get_u64(scratch->bytes + 16);
    work.node = octo_get_u32(scratch->bytes + 24);
    identity.seed = octo_format_seed(work.cluster, work.node, OCTO_FILE_IDENTITY, 0);
    if (item_verify(&work, &identity, OCTO_IDENTITY_MAGIC) != NULL &&
        format_relabel(&work, &identity))
        return true;
    machine->process.directory.patch_count = 0;
    return false;
}
