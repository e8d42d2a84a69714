/* Snapshots of the built-in key-value machine.
 *
 * 32 + n bytes, little-endian:
 *
 *    0  magic u32 "OCKV"     16  digest u64 of the state
 *    4  version u32 (2)      24  time u64 of the state, ms since 1970, 0 if it has seen none
 *    8  entries u32          32  the entries, ordered by their keys' hashes (kernel/kv/key.h): key
 *   12  n modulo 2^32 u32        size u16, value size u32; if the highest bit of that is set, when
 *                                it expires u64, ms since 1970; key, value
 *
 * Once WATCH has been used, the version is 3, and the entries are followed by the latest revision
 * u64 and the watches (kernel/kv/watch.h).
 *
 * Version 1 is read as well: without the time and what expires, ordered by the keys' bytes (a
 * prefix before what it begins).
 */
#include "kernel/kv_calls.h"
#include "kernel/kv/state.h"
#include "kernel/kv/watch.h"

#define MAGIC           0x564b434fu /* "OCKV" */
#define VERSION         2u
#define VERSION_1       1u
#define VERSION_WATCHES 3u
#define AT_TOTALS       8u
#define REVISION_MAX    (1ull << 62)

enum kv_restore_stage {
    RESTORE_HEADER = 0,
    RESTORE_ENTRY = 1, /* an entry's sizes */
    RESTORE_BYTES = 2, /* its key and value */
    RESTORE_FAILED = 3,
    RESTORE_TOTALS = 4,
    RESTORE_TIME = 5,
    RESTORE_REVISION = 6,
    RESTORE_WATCH = 7,
};

static uint64_t store_digest(const struct kv_store *store)
{
    uint64_t digest = octo_mix(octo_mix(store->digest) ^ store->count);
    if (store->revision != 0)
        digest = octo_mix(octo_mix(digest ^ store->revision) ^ store->watch_digest);
    return store->now == 0 ? digest : octo_mix(digest ^ store->now);
}

uint64_t octo_kv_digest(const struct octo_machine_context *context)
{
    return store_digest(&((const struct kv *)context->state)->store);
}

void octo_kv_due(struct octo_machine_context *context)
{
    const struct kv *kv = context->state;
    const uint64_t due = kv->store.due;
    context->due = due <= UINT64_MAX / OCTO_MS ? due * OCTO_MS : 0; /* in practice, never */
}

static void header_write(const struct kv_store *store, uint8_t header[KV_SNAPSHOT_HEADER_BYTES])
{
    octo_put_u32(header, MAGIC);
    octo_put_u32(header + 4, store->revision != 0 ? VERSION_WATCHES : VERSION);
    octo_put_u32(header + 8, store->count);
    octo_put_u32(header + 12, store->image_bytes);
    octo_put_u64(header + 16, store_digest(store));
    octo_put_u64(header + 24, store->now);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* A cursor names a part of the snapshot, and an offset in it. The part is the kv_at of an entry, or
 * one of these, which no cell has. */
enum { PART_HEADER = 0, PART_WATCHES = 1 };
#define OFFSET_BITS 24u

struct writer {
    struct octo_buffer out;
    kv_at part;
    uint32_t offset; /* This many bytes of the part have been written. */
    uint32_t skip; /* Of the bytes that are offered next, an earlier call has written this many. */
};

static void part_begin(struct writer *writer, kv_at part)
{
    octo_assert(writer->skip == 0);
    writer->part = part;
    writer->offset = 0;
}

/* Offers the next bytes of the part. Like its callers, it returns false if some did not fit. */
static inline bool put(struct writer *writer, const uint8_t *bytes, uint32_t size)
{
    struct octo_buffer *out = &writer->out;
    const uint32_t skipped = (uint32_t)octo_min_u64(writer->skip, size);
    const uint32_t run = (uint32_t)octo_min_u64(size - skipped, out->capacity - out->size);

    if (run > 0)
        octo_kv_bytes_copy(out->bytes + out->size, bytes + skipped, run);
    writer->skip -= skipped;
    writer->offset += run;
    out->size += run;
    return skipped + run == size;
}

static bool entry_put(const struct kv_view *view, struct writer *writer)
{
    const struct kv_entry *entry = octo_kv_view_cell(view, writer->part);
    const bool expires = entry->node.expires;
    uint8_t header[KV_ENTRY_HEADER_BYTES + KV_ENTRY_ALARM_BYTES];
    uint32_t left = entry->key_size + (uint32_t)entry->node.value_size;
    uint32_t run = (uint32_t)octo_min_u64(left, sizeof entry->bytes);
    kv_at next = entry->next;

    octo_put_u16(header, entry->key_size);
    octo_put_u32(header + 2, entry->node.value_size | (expires ? KV_ENTRY_EXPIRES : 0));
    if (expires) {
        const struct kv_alarm *alarm = octo_kv_view_cell(view, next);
        octo_put_u64(header + KV_ENTRY_HEADER_BYTES, alarm->when);
        next = alarm->next;
    }
    if (!put(writer, header, expires ? sizeof header : KV_ENTRY_HEADER_BYTES) ||
        !put(writer, entry->bytes, run))
        return false;
    for (left -= run; left > 0; left -= run) {
        const struct kv_cell *cell = octo_kv_view_cell(view, next);
        run = (uint32_t)octo_min_u64(left, sizeof cell->bytes);
        if (!put(writer, cell->bytes, run))
            return false;
        next = cell->next;
    }
    return true;
}

/* Finishes the header or the present entry, and writes the entries after it. */
static bool entries_put(const struct kv_view *view, struct writer *writer)
{
    struct kv_walk walk;

    if (writer->part == PART_HEADER) {
        uint8_t header[KV_SNAPSHOT_HEADER_BYTES];
        header_write(view->store, header);
        if (!put(writer, header, sizeof header))
            return false;
        octo_kv_walk_begin(&walk, view, 0);
    } else {
        const struct kv_entry *entry = octo_kv_view_cell(view, writer->part);
        if (!entry_put(view, writer))
            return false;
        octo_kv_walk_begin(&walk, view, entry->hash);
        while (octo_kv_walk_next(&walk) != writer->part) /* Others may have the same hash. */
            octo_assert(walk.depth > 0);
    }
    for (kv_at at = octo_kv_walk_next(&walk); at != 0; at = octo_kv_walk_next(&walk)) {
        part_begin(writer, at);
        if (!entry_put(view, writer))
            return false;
    }
    part_begin(writer, PART_WATCHES);
    return true;
}

static bool watches_put(const struct kv_view *view, struct writer *writer)
{
    const uint32_t watches = octo_kv_view_total(view, view->store->watches);
    uint8_t bytes[KV_WATCH_BYTES];

    if (view->store->revision == 0)
        return true;
    octo_put_u64(bytes, view->store->revision);
    if (!put(writer, bytes, OCTO_KV_REVISION_BYTES))
        return false;
    const uint32_t first = writer->skip / KV_WATCH_BYTES;
    writer->skip %= KV_WATCH_BYTES;
    for (uint32_t i = first; i < watches; i++) {
        octo_kv_watch_encode(view, i, bytes);
        if (!put(writer, bytes, sizeof bytes))
            return false;
    }
    return true;
}

OCTO_FLAT bool octo_kv_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                                struct octo_buffer *out)
{
    const struct kv *kv = context->state;
    const struct kv_frozen *frozen = context->allocator->frozen;
    const struct kv_view view = {context->allocator, frozen != NULL ? &frozen->store : &kv->store,
                                 frozen};
    const uint32_t offset = (uint32_t)(*cursor % (1u << OFFSET_BITS));
    struct writer writer = {.out = {.bytes = out->bytes, .capacity = out->capacity},
                            .part = (kv_at)(*cursor >> OFFSET_BITS),
                            .offset = offset,
                            .skip = offset};
    const bool done =
        (writer.part == PART_WATCHES || entries_put(&view, &writer)) && watches_put(&view, &writer);

    octo_assert(writer.offset < 1u << OFFSET_BITS);
    *cursor = (uint64_t)writer.part << OFFSET_BITS | writer.offset;
    out->size = writer.out.size;
    return done;
}

/* ---- Restore --------------------------------------------------------------------------------- */

/* The unread rest of a piece. */
struct piece {
    const uint8_t *at;
    uint32_t left;
    struct kv_path *edge; /* This leads towards the last entry. */
};

/* Copies from the piece until `target` holds `size` bytes. Returns true when it does. */
static inline bool piece_fill(struct piece *piece, uint8_t *target, uint32_t size, uint32_t *have)
{
    const uint32_t run = (uint32_t)octo_min_u64(size - *have, piece->left);
    if (run == size) /* The compiler knows this size. */
        memcpy(target, piece->at, size);
    else if (run > 0)
        memcpy(target + *have, piece->at, run);
    piece->at += run;
    piece->left -= run;
    *have += run;
    return *have == size;
}

static void restore_stage(struct kv_restore *restore, enum kv_restore_stage stage)
{
    restore->stage = (uint8_t)stage;
    restore->have = 0;
}

/* Returns true once the next field is complete, and then moves on to the stage `next`. */
static bool restore_field(struct kv_restore *restore, struct piece *piece, uint32_t size,
                          enum kv_restore_stage next)
{
    if (!piece_fill(piece, restore->field, size, &restore->have))
        return false;
    restore_stage(restore, next);
    return true;
}

bool octo_kv_snapshot_unknown(const uint8_t *head)
{
    const uint32_t version = octo_get_u32(head + 4);

    return octo_get_u32(head) == MAGIC && (version < VERSION_1 || version > VERSION_WATCHES);
}

static enum octo_err restore_header(struct kv_restore *restore, struct piece *piece)
{
    if (!restore_field(restore, piece, AT_TOTALS, RESTORE_TOTALS))
        return OCTO_ERR_OK;
    const uint32_t version = octo_get_u32(restore->field + 4);
    if (octo_get_u32(restore->field) != MAGIC || octo_kv_snapshot_unknown(restore->field))
        return OCTO_ERR_MALFORMED;
    restore->version = (uint8_t)version;
    return OCTO_ERR_OK;
}

/* Returns the size of the key and the value of the entry that is being read. */
static uint32_t draft_bytes(const struct octo_allocator *allocator,
                            const struct kv_restore *restore)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, restore->draft);
    return entry->key_size + (uint32_t)entry->node.value_size;
}

static enum octo_err restore_sizes(struct octo_allocator *allocator, struct kv *kv,
                                   struct piece *piece)
{
    struct kv_restore *restore = &kv->restore;
    uint64_t when = 0;
    if (restore->have < KV_ENTRY_HEADER_BYTES &&
        !piece_fill(piece, restore->field, KV_ENTRY_HEADER_BYTES, &restore->have))
        return OCTO_ERR_OK;
    const bool expires = (octo_get_u32(restore->field + 2) & KV_ENTRY_EXPIRES) != 0;
    if (expires) {
        if (!piece_fill(piece, restore->field, KV_ENTRY_HEADER_BYTES + KV_ENTRY_ALARM_BYTES,
                        &restore->have))
            return OCTO_ERR_OK;
        when = octo_get_u64(restore->field + KV_ENTRY_HEADER_BYTES);
    }
    const uint32_t key_size = octo_get_u16(restore->field);
    const uint32_t value_size = octo_get_u32(restore->field + 2) & ~KV_ENTRY_EXPIRES;
    if (key_size > OCTO_KV_CALL_KEY_MAX || value_size > OCTO_KV_CALL_VALUE_MAX)
        return OCTO_ERR_MALFORMED;
    if (expires && (when == 0 || restore->version == VERSION_1))
        return OCTO_ERR_MALFORMED;
    restore->draft = octo_kv_draft_new(allocator, &kv->store, key_size, value_size, when);
    if (restore->draft == 0)
        return OCTO_ERR_FULL;
    restore_stage(restore, RESTORE_BYTES);
    return OCTO_ERR_OK;
}

/* Returns true if the draft follows the previous entry, in the order of the snapshot's version. */
static bool restore_in_order(const struct octo_allocator *allocator,
                             const struct kv_restore *restore, const struct kv_key *key)
{
    if (restore->last == 0)
        return true;
    if (restore->version != VERSION_1)
        return octo_kv_key_order(allocator, restore->last, key) < 0;
    const uint32_t last_size = octo_kv_entry_at(allocator, restore->last)->key_size;
    const struct kv_bytes common = {key->bytes.at,
                                    (uint32_t)octo_min_u64(last_size, key->bytes.size)};
    const int order = octo_kv_chain_compare(allocator, restore->last, 0, common);
    return order < 0 || (order == 0 && last_size < key->bytes.size);
}

static enum octo_err restore_bytes(struct octo_allocator *allocator, struct kv *kv,
                                   struct piece *piece)
{
    struct kv_restore *restore = &kv->restore;
    const uint32_t missing = draft_bytes(allocator, restore) - restore->have;
    const uint32_t run = (uint32_t)octo_min_u64(missing, piece->left);
    octo_kv_draft_write(allocator, restore->draft, restore->have, piece->at, run);
    restore->have += run;
    piece->at += run;
    piece->left -= run;
    if (run < missing)
        return OCTO_ERR_OK;
    uint8_t copy[OCTO_KV_CALL_KEY_MAX];
    const struct kv_key key = octo_kv_key_of(allocator, restore->draft, copy);
    if (!restore_in_order(allocator, restore, &key))
        return OCTO_ERR_MALFORMED;
    if (restore->version != VERSION_1)
        octo_kv_draft_append(allocator, &kv->store, restore->draft, &key, piece->edge);
    else if (!octo_kv_draft_enter(allocator, &kv->store, restore->draft, &key))
        return OCTO_ERR_MALFORMED;
    restore->last = restore->draft;
    restore->draft = 0;
    restore_stage(restore, RESTORE_ENTRY);
    return OCTO_ERR_OK;
}

/* Feeds the piece to the current stage, until that stage ends or the piece is used up. */
static enum octo_err restore_some(struct octo_machine_context *context, struct piece *piece)
{
    struct kv *kv = context->state;
    struct kv_restore *restore = &kv->restore;

    switch ((enum kv_restore_stage)restore->stage) {
    case RESTORE_HEADER:
        return restore_header(restore, piece);
    case RESTORE_TOTALS:
        if (piece_fill(piece, restore->totals, sizeof restore->totals, &restore->have))
            restore_stage(restore, restore->version == VERSION_1 ? RESTORE_ENTRY : RESTORE_TIME);
        return OCTO_ERR_OK;
    case RESTORE_TIME:
        if (restore_field(restore, piece, sizeof kv->store.now, RESTORE_ENTRY))
            kv->store.now = octo_get_u64(restore->field);
        return OCTO_ERR_OK;
    case RESTORE_ENTRY:
        if (restore->version != VERSION_WATCHES || kv->store.count < octo_get_u32(restore->totals))
            return restore_sizes(context->allocator, kv, piece);
        restore_stage(restore, RESTORE_REVISION);
        return OCTO_ERR_OK;
    case RESTORE_BYTES:
        return restore_bytes(context->allocator, kv, piece);
    case RESTORE_REVISION:
        if (!restore_field(restore, piece, OCTO_KV_REVISION_BYTES, RESTORE_WATCH))
            return OCTO_ERR_OK;
        kv->store.revision = octo_get_u64(restore->field);
        return kv->store.revision - 1 < REVISION_MAX ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
    case RESTORE_WATCH:
        if (!restore_field(restore, piece, KV_WATCH_BYTES, RESTORE_WATCH))
            return OCTO_ERR_OK;
        return octo_kv_watch_restore(context->allocator, &kv->store, restore->field);
    case RESTORE_FAILED:
        break;
    }
    return OCTO_ERR_MALFORMED;
}

/* After the last piece, returns true if the snapshot is complete and matches its header. */
static bool restore_complete(const struct octo_machine_context *context)
{
    const struct kv *kv = context->state;
    const struct kv_restore *restore = &kv->restore;
    uint8_t header[KV_SNAPSHOT_HEADER_BYTES];

    if (restore->stage != (restore->version == VERSION_WATCHES ? RESTORE_WATCH : RESTORE_ENTRY) ||
        restore->have != 0)
        return false;
    header_write(&kv->store, header);
    return memcmp(header + AT_TOTALS, restore->totals, sizeof restore->totals) == 0;
}

enum octo_err octo_kv_restore(struct octo_machine_context *context, const uint8_t *bytes,
                              uint32_t size, bool last)
{
    struct kv *kv = context->state;
    struct kv_path edge;
    struct piece piece = {bytes, size, &edge};
    enum octo_err err = OCTO_ERR_OK;

    octo_kv_path_begin(&edge, &kv->store.root);
    octo_kv_pool_follow(&kv->store.pool, context->allocator);
    if (kv->restore.stage == RESTORE_FAILED)
        return OCTO_ERR_MALFORMED;
    /* An entry with an empty key and value is inserted even if the piece is used up. */
    while (err == OCTO_ERR_OK &&
           (piece.left > 0 || (kv->restore.stage == RESTORE_BYTES &&
                               draft_bytes(context->allocator, &kv->restore) == 0)))
        err = restore_some(context, &piece);
    if (err == OCTO_ERR_OK && last && !restore_complete(context))
        err = OCTO_ERR_MALFORMED;
    if (err != OCTO_ERR_OK) {
        kv->restore.stage = RESTORE_FAILED;
    } else if (last) {
        kv->restore = (struct kv_restore){.stage = RESTORE_HEADER};
        octo_kv_due(context);
    }
    return err;
}

void octo_kv_check(const struct octo_machine_context *context)
{
    const struct kv *kv = context->state;
    if (kv->restore.stage == RESTORE_HEADER && kv->restore.have == 0)
        octo_kv_store_check(context->allocator, &kv->store);
}
