/* The simulated disk's pool of 512-byte slots. Private to vfs/; simdisk.h describes the model. */
#ifndef OCTO_VFS_SIMDISK_POOL_H
#define OCTO_VFS_SIMDISK_POOL_H

#include "vfs/vfs.h"

#define SIMDISK_SLOT_NONE   0u
#define SIMDISK_SLOT_BYTES  OCTO_SIMDISK_SECTOR_BYTES
#define SIMDISK_SLOT_UNIT   64u /* a slot's number is its arena offset in these units */
#define SIMDISK_CHUNK_SLOTS 64u /* slots taken from the arena at a time */

/* Sector contents, sector trees and counters all live in slots of one pool. */
struct simdisk_pool {
    struct octo_arena *arena;
    uint8_t *base;       /* the arena's */
    uint32_t free_first; /* the free slot that holds the top of the stack of recycled slots */
    uint32_t free_count;
    uint32_t fresh_first; /* slots of the newest chunk that were never used */
    uint32_t fresh_count;
    uint32_t slot_count; /* slots ever used; sum of octo_mix(slot) over them, for the check */
    uint64_t slot_sum;
};

/* The stack of recycled slots lives in some of those slots. The memory of the others is not
 * touched, which matters because most have left the CPU's caches, and many are only used blank. */
#define SIMDISK_STACK_SLOTS (SIMDISK_SLOT_BYTES / sizeof(uint32_t) - 2)

struct simdisk_stack {
    uint32_t below; /* slot of the next part, which is full */
    uint32_t count;
    uint32_t slots[SIMDISK_STACK_SLOTS];
};

static_assert(sizeof(struct simdisk_stack) == SIMDISK_SLOT_BYTES, "a part of the stack is a slot");

/* simdisk_pool_reserve ensures that `count` slots can be taken, and returns false if the arena is
 * full. simdisk_pool_grow is its slow path, which allocates from the arena. */
bool simdisk_pool_grow(struct simdisk_pool *pool, uint32_t count) OCTO_MUST_USE;
OCTO_MUST_USE static inline bool simdisk_pool_reserve(struct simdisk_pool *pool, uint32_t count)
{
    return pool->free_count + pool->fresh_count >= count || simdisk_pool_grow(pool, count);
}

/* simdisk_pool_take returns a slot, uncleared; it asserts that one was reserved. */
uint32_t simdisk_pool_take(struct simdisk_pool *pool) OCTO_MUST_USE;

void simdisk_pool_give(struct simdisk_pool *pool, uint32_t slot);

/* simdisk_slot points at the 512 bytes of a slot, aligned to 64, until it is given back. */
static inline void *simdisk_slot(const struct simdisk_pool *pool, uint32_t slot)
{
    return pool->base + (size_t)slot * SIMDISK_SLOT_UNIT;
}

/* Whole slots are copied and cleared in 64-byte lines. gcc 12 turns a memcpy of known size into
 * `rep movs`, whose startup costs as much as copying a sector. */
static inline void simdisk_slot_copy(void *to, const void *from)
{
#pragma GCC unroll 8
    for (size_t at = 0; at < SIMDISK_SLOT_BYTES; at += SIMDISK_SLOT_UNIT)
        memcpy((uint8_t *)to + at, (const uint8_t *)from + at, SIMDISK_SLOT_UNIT);
}

static inline void simdisk_slot_clear(void *to)
{
#pragma GCC unroll 8
    for (size_t at = 0; at < SIMDISK_SLOT_BYTES; at += SIMDISK_SLOT_UNIT)
        memset((uint8_t *)to + at, 0, SIMDISK_SLOT_UNIT);
}

/* Most of a log with large sectors is padding. All-zero content therefore has this bit in its slot
 * number, and the slot's memory stays untouched and out of the CPU's caches. The slot of a lie
 * never has the bit. */
#define SIMDISK_SLOT_BLANK (1u << 31)

extern const uint8_t simdisk_zeros[SIMDISK_SLOT_BYTES];

/* simdisk_content returns a sector's content for reading. The slot may be blank, or a hole. */
static inline const uint8_t *simdisk_content(const struct simdisk_pool *pool, uint32_t slot)
{
    return slot == SIMDISK_SLOT_NONE || slot >= SIMDISK_SLOT_BLANK ? simdisk_zeros
                                                                   : simdisk_slot(pool, slot);
}

/* simdisk_content_edit returns a sector's content for writing. It zeroes a blank slot, and clears
 * the bit in *slot. */
static inline uint8_t *simdisk_content_edit(const struct simdisk_pool *pool, uint32_t *slot)
{
    if (*slot >= SIMDISK_SLOT_BLANK) {
        *slot -= SIMDISK_SLOT_BLANK;
        simdisk_slot_clear(simdisk_slot(pool, *slot));
    }
    return simdisk_slot(pool, *slot);
}

#endif
