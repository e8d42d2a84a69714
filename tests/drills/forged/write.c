/* This writes the files of a node as docs/internals/formats.md specifies them. */
#include "tests/drills/forged/state.h"

#define BATCH_BYTES_MAX (3u * GRAIN)
#define COMMAND_MAX     200u /* Five such commands fit in a batch. */
#define VOTE_TERM       100u /* No log has a later term. */

void forge_seal(uint8_t *item, uint32_t size, uint64_t seed)
{
    octo_put_u64(item + 8, octo_hash(item + 16, size - 16, seed));
}

uint64_t forge_seed(const struct forgery *forgery, uint8_t kind, uint64_t place)
{
    return octo_format_seed(forgery->config.cluster_id, forgery->config.node_id, kind, place);
}

uint8_t *forge_identity(struct forgery *forgery, struct flaw flaw)
{
    struct forged_file *const file = forged_file(forgery, OCTO_FILE_IDENTITY, 0);
    const struct octo_limits limits = octo_limits_of(&forgery->config);
    uint8_t *const at = file->bytes;

    file->size = GRAIN;
    octo_put_u64(at, OCTO_IDENTITY_MAGIC | (uint64_t)OCTO_IDENTITY_VERSION << 32);
    octo_put_u64(at + 16, forgery->config.cluster_id);
    octo_put_u32(at + 24, forgery->config.node_id);
    octo_put_u32(at + 28, forgery->config.node_count);
    octo_put_u64(at + 32, GRAIN);
    octo_limits_encode(at + 40, &limits);
    flaw_put(at, flaw);
    const bool old = at[4] == OCTO_IDENTITY_OLD;
    memset(at + 40, 0, old ? OCTO_LIMITS_BYTES : 0);
    forge_seal(
        at, old ? OCTO_IDENTITY_OLD_BYTES : OCTO_IDENTITY_BYTES,
        octo_format_seed(octo_get_u64(at + 16), octo_get_u32(at + 24), OCTO_FILE_IDENTITY, 0));
    return at;
}

/* The vote follows from the term, so that it shows which slot a node has read. */
uint8_t *forge_vote(struct forgery *forgery, uint32_t slot, uint64_t generation, octo_term term,
                    struct flaw flaw)
{
    struct forged_file *const file = forged_file(forgery, OCTO_FILE_VOTE, 0);
    uint8_t *const at = memset(file->bytes + slot * GRAIN, 0, GRAIN);

    file->size = OCTO_VOTE_SLOTS * GRAIN;
    octo_put_u32(at, OCTO_VOTE_MAGIC);
    at[4] = OCTO_VOTE_VERSION;
    at[5] = (uint8_t)(slot % 2);
    octo_put_u64(at + 16, generation);
    octo_put_u64(at + 24, term);
    octo_put_u32(at + 32, (uint32_t)(term % 4));
    flaw_put(at, flaw);
    forge_seal(at, OCTO_VOTE_BYTES, forge_seed(forgery, OCTO_FILE_VOTE, slot * GRAIN));
    return at;
}

static void segment_begin(struct forgery *forgery)
{
    forgery->segment += 1 + drill_draw(forgery->drill, 2);
    forgery->offset = 0;
    forged_file(forgery, OCTO_FILE_MAIN, forgery->segment)->size = FILE_BYTES;
    forged_file(forgery, OCTO_FILE_RECOVERY, forgery->segment)->size = FILE_BYTES;
}

/* A window of the scan is a few sectors, so that many records straddle two. One node in four has
 * larger sectors than its directory. */
void forge_begin(struct forgery *forgery, const char *what, uint32_t row)
{
    struct octo_config *const config = &forgery->config;

    forgery->drill->what = what;
    forgery->drill->row = row;
    memset(config, 0, offsetof(struct forgery, files) - offsetof(struct forgery, config));
    for (uint32_t i = 0; i < FILES_MAX; i++)
        forgery->files[i].name.kind = OCTO_FILE_NONE;
    octo_config_small(config, forgery->drill->bits | 1ull << 40, 2, 3, 0);
    config->sector_bytes = drill_draw(forgery->drill, 4) == 0 ? 2 * GRAIN : GRAIN;
    config->command_bytes_max = config->result_bytes_max = 256;
    config->flush_bytes_max = 3 * config->sector_bytes;
    config->read_bytes = 4 * config->sector_bytes;
    config->segment_bytes = config->snapshot_reserve_bytes = FILE_BYTES;
    config->snapshot_chunk_bytes = GRAIN;
    config->snapshot_sync_bytes = drill_draw(forgery->drill, 2) * FILE_BYTES;
    config->log_entries_max = RECORDS_MAX;
    config->log_bytes_max = RECORDS_MAX * COMMAND_MAX;
    config->machine_memory_bytes = FILE_BYTES;
    config->members_max = config->sessions_max = 4;
    (void)forge_identity(forgery, (struct flaw){0});
    for (uint32_t slot = 0; slot < OCTO_VOTE_SLOTS; slot++)
        (void)forge_vote(forgery, slot, 2 + slot / 2, VOTE_TERM, (struct flaw){0});
    forgery->segment = drill_draw(forgery->drill, 3);
    segment_begin(forgery);
}

/* ---- The log --------------------------------------------------------------------------------- */

static void record_put(struct forgery *forgery, uint8_t *at, struct forged_position position,
                       struct flaw flaw)
{
    const uint32_t size = OCTO_RECORD_HEADER_BYTES + octo_get_u32(at + 64);
    const uint64_t place = octo_segment_place(forgery->segment, forgery->offset);

    octo_put_u32(at, OCTO_RECORD_MAGIC);
    at[4] = OCTO_RECORD_VERSION;
    flaw_put(at, flaw);
    forge_seal(at, size, forge_seed(forgery, OCTO_FILE_MAIN, place) ^ octo_get_u64(at));
    for (uint32_t kind = OCTO_FILE_MAIN; kind <= OCTO_FILE_RECOVERY; kind++)
        memcpy(forged_file(forgery, kind, forgery->segment)->bytes + forgery->offset, at, size);
    octo_assert(forgery->record_count < RECORDS_MAX);
    forgery->records[forgery->record_count++] =
        (struct forged_record){forgery->segment, forgery->offset, size, position};
    forgery->offset += (uint32_t)octo_align_up(size, 8);
}

void forge_head(struct forgery *forgery, uint8_t type, octo_sequence sequence)
{
    uint8_t at[OCTO_RECORD_HEADER_BYTES] = {[5] = type};

    octo_put_u64(at + 16, sequence);
    octo_put_u64(at + 24, forgery->end.index);
    octo_put_u64(at + 32, forgery->end.term);
    octo_put_u64(at + 40, forgery->end.chain);
    record_put(forgery, at, (struct forged_position){0}, (struct flaw){0});
}

void forge_batch(struct forgery *forgery)
{
    forgery->offset = (uint32_t)octo_align_up(forgery->offset, GRAIN);
    if (forgery->offset + BATCH_BYTES_MAX > FILE_BYTES ||
        (forgery->offset > FILE_BYTES / 4 && drill_draw(forgery->drill, 6) == 0))
        segment_begin(forgery);
    forge_head(forgery, OCTO_RECORD_MARKER, forgery->sequence);
}

void forge_entry(struct forgery *forgery, enum octo_entry_kind kind, const uint8_t *payload,
                 uint32_t size, struct flaw flaw)
{
    struct forged_position *const end = &forgery->end;
    uint8_t at[OCTO_RECORD_HEADER_BYTES + COMMAND_MAX] = {[5] = OCTO_RECORD_ENTRY, (uint8_t)kind};
    uint8_t chained[32 + COMMAND_MAX];

    end->index++;
    end->term += end->term == 0 || drill_draw(forgery->drill, 8) == 0;
    octo_put_u64(at + 16, ++forgery->sequence);
    octo_put_u64(at + 24, end->index);
    octo_put_u64(at + 32, end->term);
    octo_put_u64(at + 40, end->chain);
    octo_put_u64(at + 48, kind == OCTO_ENTRY_COMMAND);
    octo_put_u64(at + 56, kind == OCTO_ENTRY_COMMAND ? end->index : 0);
    octo_put_u32(at + 64, size);
    for (uint32_t i = 0; i < size; i++)
        at[OCTO_RECORD_HEADER_BYTES + i] =
            (uint8_t)(payload != NULL ? payload[i] : forgery->drill->bits >> i % 56 | 1);
    octo_put_u64(chained, end->term);
    octo_put_u64(chained + 8, kind);
    memcpy(chained + 16, at + 48, 16);
    memcpy(chained + 32, at + OCTO_RECORD_HEADER_BYTES, size);
    end->chain = octo_hash(chained, 32 + size, end->chain);
    forgery->longest = (uint32_t)octo_max_u64(forgery->longest, payload == NULL ? size : 0);
    record_put(forgery, at, *end, flaw);
}

void forge_batches(struct forgery *forgery, uint32_t count)
{
    for (; count > 0; count--) {
        forge_batch(forgery);
        for (uint64_t left = 1 + drill_draw(forgery->drill, 5); left > 0; left--)
            forge_entry(forgery, OCTO_ENTRY_COMMAND, NULL,
                        1 + drill_draw(forgery->drill, COMMAND_MAX), (struct flaw){0});
    }
}

const struct forged_record *forge_pick(struct forgery *forgery, octo_index index)
{
    for (;;) {
        const struct forged_record *record =
            &forgery->records[drill_draw(forgery->drill, forgery->record_count)];
        if (record->position.index > index)
            return record;
    }
}
