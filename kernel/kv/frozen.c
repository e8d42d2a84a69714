#include "kernel/kv/frozen.h"

#include "kernel/kv/state.h"

/* ---- Copy on write --------------------------------------------------------------------------- */

void octo_kv_freeze(struct octo_machine_context *context)
{
    struct octo_allocator *allocator = context->allocator;
    const struct kv *kv = context->state;
    /* Both places of a cell in a sparse allocator have the same number. */
    const uint32_t shift = (uint32_t)__builtin_ctzll(octo_allocator_spread(allocator) *
                                                     KV_CELL_BYTES / OCTO_ALLOCATOR_UNIT);
    const kv_at end = (kv_at)(octo_allocator_span(allocator) / OCTO_ALLOCATOR_UNIT);
    const size_t top_bytes =
        ((end >> shift) / KV_LEAF_SLOTS / KV_MIDDLE_SLOTS + 1) * sizeof(uint32_t);

    octo_assert(allocator->frozen == NULL);
    octo_assert(!kv->store.saving);
    struct kv_frozen *frozen = octo_arena_alloc(context->frozen, sizeof *frozen + top_bytes);
    octo_assert(frozen != NULL);
    *frozen = (struct kv_frozen){
        .store = kv->store, .arena = context->frozen, .shift = shift, .end = end};
    memset(frozen->top, 0, top_bytes);
    allocator->frozen = frozen;
}

void octo_kv_thaw(struct octo_machine_context *context)
{
    octo_assert(context->allocator->frozen != NULL);
    context->allocator->frozen = NULL;
}

/* Returns the block that a slot refers to. An empty slot first gets a zeroed block. */
static void *slot_follow(struct kv_frozen *frozen, uint32_t *slot, size_t bytes)
{
    uint8_t *const base = (uint8_t *)frozen;

    if (*slot == 0) {
        uint8_t *block = octo_arena_alloc(frozen->arena, bytes);
        octo_assert(block != NULL); /* The arena has space for a copy of every cell. */
        memset(block, 0, bytes);
        *slot = (uint32_t)((size_t)(block - base) / KV_CELL_BYTES);
    }
    return base + (size_t)*slot * KV_CELL_BYTES;
}

void octo_kv_frozen_save(const struct octo_allocator *allocator, kv_at at)
{
    struct kv_frozen *frozen = allocator->frozen;
    const uint32_t number = at >> frozen->shift;

    if (at >= frozen->end)
        return;
    uint32_t *middle = slot_follow(frozen, &frozen->top[number / KV_LEAF_SLOTS / KV_MIDDLE_SLOTS],
                                   KV_MIDDLE_SLOTS * sizeof(uint32_t));
    uint32_t *leaf = slot_follow(frozen, &middle[number / KV_LEAF_SLOTS % KV_MIDDLE_SLOTS],
                                 KV_LEAF_SLOTS * sizeof(uint32_t));
    uint32_t *slot = &leaf[number % KV_LEAF_SLOTS];
    if (*slot == 0)
        memcpy(slot_follow(frozen, slot, KV_CELL_BYTES), octo_kv_cell_at(allocator, at),
               KV_CELL_BYTES);
}

/* ---- Walking --------------------------------------------------------------------------------- */

/* Entries lie all over the memory, so a walk spends most of its time on cache misses. */
static void prefetch(const struct kv_view *view, kv_at at)
{
    octo_kv_cells_prefetch(view->allocator, at, 3);
}

static void descend(struct kv_walk *walk, kv_at at, uint32_t hash)
{
    while (at != 0) {
        const struct kv_entry *entry = octo_kv_view_cell(walk->view, at);
        if (entry->hash < hash) {
            at = entry->node.right;
            continue;
        }
        prefetch(walk->view, entry->node.left);
        prefetch(walk->view, entry->node.right);
        octo_assert(walk->depth < KV_PATH_MAX);
        walk->waiting[walk->depth++] = at;
        at = entry->node.left;
    }
}

void octo_kv_walk_begin(struct kv_walk *walk, const struct kv_view *view, uint32_t hash)
{
    walk->view = view;
    walk->depth = 0;
    descend(walk, view->store->root, hash);
}

kv_at octo_kv_walk_next(struct kv_walk *walk)
{
    if (walk->depth == 0)
        return 0;
    const kv_at at = walk->waiting[--walk->depth];
    const struct kv_entry *entry = octo_kv_view_cell(walk->view, at);
    descend(walk, entry->node.right, 0);
    return at;
}
