/* Flaws of the small files: docs/internals/formats.md, "identity", "vote" and "commit". */
#include "tests/drills/forged/state.h"

#define VOTE_CASES 24u
#define TERM       200u

static const struct flaw SOUND;

static const struct {
    struct flaw flaw;
    enum octo_err err;
} IDENTITIES[] = {
    {{0, 4, OCTO_VOTE_MAGIC}, OCTO_ERR_UNFORMATTED},
    {{4, 1, 0}, OCTO_ERR_UNFORMATTED},
    {{4, 1, OCTO_IDENTITY_OLD}, OCTO_ERR_OK},
    {{4, 1, 4}, OCTO_ERR_VERSION},
    {{5, 1, 1}, OCTO_ERR_UNFORMATTED},
    {{7, 1, 1}, OCTO_ERR_UNFORMATTED},
    {{16, 8, 1}, OCTO_ERR_CLUSTER},
    {{24, 4, 1}, OCTO_ERR_IDENTITY},
    {{28, 4, 2}, OCTO_ERR_RANGE},
    {{32, 4, GRAIN / 2}, OCTO_ERR_RANGE},
    {{32, 4, GRAIN + GRAIN / 2}, OCTO_ERR_RANGE},
    {{32, 4, 4 * GRAIN}, OCTO_ERR_RANGE},
    {{36, 4, 1}, OCTO_ERR_OK},
    {{36, 4, 2}, OCTO_ERR_UNFORMATTED},
    {{40, 4, 0}, OCTO_ERR_UNFORMATTED},
    {{40, 4, 5}, OCTO_ERR_ROOM_SESSIONS},
    {{44, 4, 257}, OCTO_ERR_ROOM_RESULTS},
    {{48, 4, 2 * FILE_BYTES}, OCTO_ERR_ROOM_MEMORY},
};

/* A directory that has been in use is never formatted, even on request. */
static void refusal_expect(struct forgery *forgery, enum octo_err err)
{
    EXPECT(forged_boot(forgery, drill_draw(forgery->drill, 2) == 0) == err);
    EXPECT(forgery->changes == 0);
}

static void identity_try(struct forgery *forgery, struct flaw flaw, enum octo_err err)
{
    uint8_t migrated[GRAIN];

    forge_batches(forgery, 1);
    memcpy(migrated, forge_identity(forgery, (struct flaw){36, 4, 1}), sizeof migrated);
    (void)forge_identity(forgery, flaw);
    (void)forged_inspect(
        forgery, (struct octo_unknown_format){err == OCTO_ERR_VERSION ? "identity version" : NULL,
                                              (uint32_t)flaw.value,
                                              {OCTO_FILE_IDENTITY, 0},
                                              0});
    if (err != OCTO_ERR_OK) {
        refusal_expect(forgery, err);
        return;
    }
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK && forgery->view.last != 0);
    const uint8_t *identity = forged_file(forgery, OCTO_FILE_IDENTITY, 0)->bytes;
    EXPECT(memcmp(identity, migrated, sizeof migrated) == 0);
}

static void identity_damage_try(struct forgery *forgery)
{
    struct forged_file *const file = forged_file(forgery, OCTO_FILE_IDENTITY, 0);

    if (forgery->drill->row == 0)
        file->unreadable = 1;
    else if (forgery->drill->row == 1)
        file->bytes[8 + drill_draw(forgery->drill, OCTO_IDENTITY_BYTES - 8)] ^= 1;
    else
        file->size = drill_draw(forgery->drill, OCTO_IDENTITY_BYTES);
    refusal_expect(forgery, forgery->drill->row == 0 ? OCTO_ERR_IO : OCTO_ERR_UNFORMATTED);
}

/* A node that was never ready writes its identity again, and formats no other file. */
static void unused_try(struct forgery *forgery)
{
    forgery->config.sector_bytes = GRAIN;
    for (uint32_t slot = 0; slot < OCTO_VOTE_SLOTS; slot++)
        (void)forge_vote(forgery, slot, slot / 2, 0, SOUND);
    forged_file(forgery, OCTO_FILE_VOTE, 0)->bytes[FILE_BYTES - 1] = 1;
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK && forgery->view.floor_index == 0);
    EXPECT(forged_file(forgery, OCTO_FILE_VOTE, 0)->bytes[FILE_BYTES - 1] == 1);
}

/* ---- The vote -------------------------------------------------------------------------------- */

/* An invalid slot has the highest generation, so it would show if it were read. */
static void slot_invalidate(struct forgery *forgery, uint32_t slot)
{
    const uint64_t generation = 100 + slot / 2;
    const struct flaw flaws[] = {{0, 4, OCTO_RECORD_MAGIC}, {5, 1, 1 - slot % 2},
                                 {16, 8, generation + 1},   {16, 8, TOO_HIGH + slot / 2},
                                 {24, 8, TOO_HIGH},         {0},
                                 {4, 1, 2 + slot},          {6, 2, 1}};
    /* The last flaw in two slots would mean a later release. */
    const struct flaw flaw = flaws[drill_draw(forgery->drill, LENGTH(flaws) - (slot != 0))];

    forge_vote(forgery, slot, generation, 2 * TERM, flaw)[32] ^= flaw.width == 0;
}

/* The newest valid slot counts, if each pair has a valid one. The first write spares the only valid
 * copy of a pair (V1), and the newest value unless the other pair has it too (V2). */
static void vote_try(struct forgery *forgery)
{
    const uint64_t newest = 4 + drill_draw(forgery->drill, 2);
    const bool same = drill_draw(forgery->drill, 2) == 0;
    octo_term terms[2] = {0}, term = 0; /* These are the newest of each pair, and of all. */
    uint64_t generation = 0;
    uint32_t valid = 0;

    forge_batches(forgery, 1);
    for (uint32_t slot = 0; slot < OCTO_VOTE_SLOTS; slot++) {
        const bool interrupted = slot == 2 * (newest % 2) + 1 && drill_draw(forgery->drill, 3) == 0;
        const uint64_t own = slot / 2 != newest % 2 ? newest - 1 : newest - (interrupted ? 2 : 0);
        const octo_term own_term = TERM + own - (same && own == newest);
        if (drill_draw(forgery->drill, 4) == 0) {
            slot_invalidate(forgery, slot);
            continue;
        }
        (void)forge_vote(forgery, slot, own, own_term, SOUND);
        valid |= 1u << slot;
        terms[slot / 2] = octo_max_u64(terms[slot / 2], own_term);
        generation = octo_max_u64(generation, own);
        term = octo_max_u64(term, own_term);
    }
    (void)forged_inspect(forgery, (struct octo_unknown_format){0});
    if (terms[0] == 0 || terms[1] == 0) {
        refusal_expect(forgery, OCTO_ERR_VOTE_UNKNOWN);
        return;
    }
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK);
    EXPECT(forgery->view.term == term && forgery->view.vote == term % 4);
    const uint32_t first = forgery->vote_written;
    if (forgery->config.sector_bytes == GRAIN) {
        EXPECT((valid >> (first ^ 1) & 1) != 0);
        EXPECT(first / 2 != generation % 2 || terms[0] == terms[1]);
    }
    EXPECT(forged_boot(forgery, false) == OCTO_ERR_OK && forgery->view.term == term);
}

static void later_vote_try(struct forgery *forgery)
{
    static const struct flaw flaws[] = {{4, 1, 7}, {4, 1, 7}, {6, 2, 1}, {36, 4, 1}, {40, 8, 1}};
    const struct flaw flaw = flaws[forgery->drill->row];
    const uint32_t slot =
        drill_draw(forgery->drill, OCTO_VOTE_SLOTS) & (forgery->drill->row == 0 ? 2 : 3);
    uint8_t *const at = forge_vote(forgery, slot, 2 + slot / 2, TERM, flaw);

    if (forgery->drill->row == 0)
        (void)forge_vote(forgery, slot + 1, 2 + slot / 2, TERM, flaw);
    else if (flaw.at < 8)
        forge_seal(at, OCTO_VOTE_BYTES,
                   forge_seed(forgery, OCTO_FILE_VOTE, slot * GRAIN) ^ octo_get_u64(at));
    (void)forged_inspect(forgery, (struct octo_unknown_format){
                                      flaw.at == 4 ? "vote version" : "extension of vote version",
                                      at[4],
                                      {OCTO_FILE_VOTE, 0},
                                      slot * GRAIN});
    refusal_expect(forgery, OCTO_ERR_VERSION);
}

/* ---- The file `commit` ----------------------------------------------------------------------- */

static const struct {
    struct flaw flaw;
    const char *field;
} COMMITS[] = {
    {{0}, NULL},
    {{40, 4, -OCTO_ERR_ROLLED_BACK}, NULL},
    {{40, 4, -OCTO_ERR_COMMIT_CONFLICT}, NULL},
    {{40, 4, -OCTO_ERR_DIVERGED}, NULL},
    {{0, 8, OCTO_VOTE_MAGIC}, NULL},
    {{4, 4, 2}, "commit file version"},
    {{40, 4, 999}, "kind of halt"},
};

static void commit_try(struct forgery *forgery, struct flaw flaw, const char *field)
{
    struct forged_file *const file = forged_file(forgery, OCTO_FILE_COMMIT, 0);

    file->size = OCTO_COMMIT_FILE_BYTES;
    octo_put_u64(file->bytes, OCTO_COMMIT_FILE_MAGIC | (uint64_t)OCTO_COMMIT_FILE_VERSION << 32);
    flaw_put(file->bytes, flaw);
    forge_seal(file->bytes, file->size,
               forge_seed(forgery, OCTO_FILE_COMMIT, 0) ^ octo_get_u64(file->bytes));
    (void)forged_inspect(forgery,
                         (struct octo_unknown_format){field, (uint32_t)flaw.value, file->name, 0});
    file->bytes[16] ^= 1;
    (void)forged_inspect(forgery, (struct octo_unknown_format){0});
}

void forged_headers(struct forgery *forgery)
{
    for (uint32_t row = 0; row < LENGTH(IDENTITIES); row++) {
        forge_begin(forgery, "a field of the identity", row);
        identity_try(forgery, IDENTITIES[row].flaw, IDENTITIES[row].err);
    }
    for (uint32_t row = 0; row < 4; row++) {
        forge_begin(forgery, "a damaged identity", row);
        identity_damage_try(forgery);
    }
    forge_begin(forgery, "an unused directory", 0);
    unused_try(forgery);
    for (uint32_t row = 0; row < VOTE_CASES; row++) {
        forge_begin(forgery, "a damaged vote", row);
        vote_try(forgery);
    }
    for (uint32_t row = 0; row < 5; row++) {
        forge_begin(forgery, "a later release's vote", row);
        later_vote_try(forgery);
    }
    for (uint32_t row = 0; row < LENGTH(COMMITS); row++) {
        forge_begin(forgery, "a field of the file commit", row);
        commit_try(forgery, COMMITS[row].flaw, COMMITS[row].field);
    }
}
