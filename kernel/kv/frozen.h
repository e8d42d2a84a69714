/* The frozen version of the store, from which a snapshot is written while commands are applied.
 * Private to kernel/kv/.
 *
 * Freezing copies only the root object. From then on, a cell is copied before its first change
 * (octo_kv_cell_edit), so the frozen version consists of these copies and the unchanged cells. It
 * needs no knowledge of commands or trees, and takes nothing from the allocator.
 *
 * A radix tree leads from the number of a cell to its copy. Its tables are made on demand, and take
 * less than an eighth of the memory that they cover.
 */
#ifndef OCTO_KERNEL_KV_FROZEN_H
#define OCTO_KERNEL_KV_FROZEN_H

#include "kernel/kv/store.h"

#define KV_LEAF_SLOTS   16u
#define KV_MIDDLE_SLOTS 256u

/* This stands at the start of the arena. A slot holds an offset from it in cells, or 0. */
struct kv_frozen {
    struct kv_store store;
    struct octo_arena *arena;
    uint32_t shift; /* This turns a kv_at into the number of its cell. */
    kv_at end;      /* The cells from here on had never been used. */
    uint32_t top[];
};

/* These are the state machine's freeze and thaw. */
void octo_kv_freeze(struct octo_machine_context *context);
void octo_kv_thaw(struct octo_machine_context *context);

/* A view reads the frozen version, or the present state if `frozen` is NULL. */
struct kv_view {
    const struct octo_allocator *allocator;
    const struct kv_store *store;
    const struct kv_frozen *frozen;
};

static inline const uint32_t *octo_kv_frozen_block(const struct kv_frozen *frozen, uint32_t slot)
{
    return (const void *)((const uint8_t *)frozen + (size_t)slot * KV_CELL_BYTES);
}

static inline const void *octo_kv_view_cell(const struct kv_view *view, kv_at at)
{
    const struct kv_frozen *frozen = view->frozen;

    if (frozen == NULL)
        return octo_kv_cell_at(view->allocator, at);
    octo_assert(at < frozen->end);
    const uint32_t number = at >> frozen->shift;
    uint32_t slot = frozen->top[number / KV_LEAF_SLOTS / KV_MIDDLE_SLOTS];
    if (slot != 0)
        slot = octo_kv_frozen_block(frozen, slot)[number / KV_LEAF_SLOTS % KV_MIDDLE_SLOTS];
    if (slot != 0)
        slot = octo_kv_frozen_block(frozen, slot)[number % KV_LEAF_SLOTS];
    return slot != 0 ? octo_kv_frozen_block(frozen, slot) : octo_kv_cell_at(view->allocator, at);
}

static inline uint32_t octo_kv_view_total(const struct kv_view *view, kv_at at)
{
    return at == 0 ? 0 : ((const struct kv_entry *)octo_kv_view_cell(view, at))->node.total;
}

/* A walk visits the entries of a view in order. */
struct kv_walk {
    const struct kv_view *view;
    uint32_t depth;
    kv_at waiting[KV_PATH_MAX];
};

/* octo_kv_walk_begin starts before the first entry whose `hash` is at least this one.
 * octo_kv_walk_next returns the next entry, or 0 after the last. */
void octo_kv_walk_begin(struct kv_walk *walk, const struct kv_view *view, uint32_t hash);
kv_at octo_kv_walk_next(struct kv_walk *walk);

#endif
