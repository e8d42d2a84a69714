/* A table of slots ("places") for items that wait until a deadline, ordered by deadline. Private to
 * kernel/rpc/.
 *
 * The slots in use form a binary heap, and the others a free list. The caller provides the memory
 * for both. */
#ifndef OCTO_KERNEL_RPC_PLACES_H
#define OCTO_KERNEL_RPC_PLACES_H

#include "kernel/memory.h"

#define PLACE_NONE UINT32_MAX

struct place {
    octo_time_ns due;
    uint32_t at; /* in use: position in `heap`; free: the next free slot */
    bool taken;
};

struct places {
    struct place *all;
    uint32_t *heap; /* heap[0 .. taken - 1]: slots, none due before its parent */
    uint32_t max, taken, free;
};

size_t places_bytes(uint32_t max);
void places_init(struct places *places, uint32_t max, struct octo_arena *arena);

/* places_take allocates a slot with this deadline. It returns PLACE_NONE if all are in use. */
uint32_t places_take(struct places *places, octo_time_ns due) OCTO_MUST_USE;

/* places_hurry moves a slot's deadline to an earlier time. */
void places_hurry(struct places *places, uint32_t place, octo_time_ns due);

void places_give(struct places *places, uint32_t place);

/* places_first returns the slot that is due first, or PLACE_NONE if none is in use. places_due
 * returns its deadline. */
uint32_t places_first(const struct places *places);
octo_time_ns places_due(const struct places *places);

#endif
