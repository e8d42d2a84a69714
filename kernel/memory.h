/* This header provides memory management without a heap: a bump arena over a block that the caller
 * owns, and a free-list allocator for the state machine.
 *
 * Neither clears memory or requests more from the system. Both return NULL when they are exhausted.
 *
 * If the program runs under AddressSanitizer or valgrind's memcheck, the bytes of an allocator that
 * are not allocated are poisoned, even if Octo was built without these tools. Call
 * octo_memory_unpoison before you copy, unmap or otherwise reuse a whole region.
 */
#ifndef OCTO_KERNEL_MEMORY_H
#define OCTO_KERNEL_MEMORY_H

#include "kernel/base.h"

OCTO_C_BEGIN

/* This is a bump arena. The caller owns the memory at `base`. `used` is the high-water mark, and
 * only octo_arena_init reduces it. */
struct octo_arena {
    uint8_t *base;
    size_t size; /* This is the capacity in bytes. */
    size_t used; /* This many bytes are allocated. */
};

/* octo_arena_init creates an arena over `size` bytes at `base`, which must be aligned to 64 bytes.
 * The caller still owns the memory, and it is not cleared. */
void octo_arena_init(struct octo_arena *arena, void *base, size_t size);

/* octo_arena_alloc returns `size` uninitialized bytes, aligned to 64, or NULL if the arena is
 * full. */
void *octo_arena_alloc(struct octo_arena *arena, size_t size) OCTO_MUST_USE;

#define OCTO_ALLOCATOR_CLASSES 24u /* Block sizes are the powers of two from 16 B to 128 MiB. */

#define OCTO_ALLOCATOR_UNIT      16u /* Every block is a multiple of this many bytes. */
#define OCTO_ALLOCATOR_BYTES_MAX ((uint64_t)32 << 30)

/* The allocator divides a region into blocks whose sizes are powers of two, and keeps one free list
 * per size. This struct is stored at the start of the region. A zeroed free list is empty. Links
 * are offsets from the allocator, so the region can be saved and restored by copying. */
struct octo_allocator {
    /* These three stop at UINT32_MAX. The functions below also work beyond 4 GiB. */
    uint32_t size;   /* This is the size of the region in bytes, including this header. */
    uint32_t used;   /* This is the high-water mark in bytes, including this header. */
    uint32_t in_use; /* This many bytes are allocated and not yet freed. */
    /* Each element is the offset in units of the first free block of one size, or 0. */
    uint32_t free_list[OCTO_ALLOCATOR_CLASSES];
    uint32_t size_units, used_units, in_use_units;
    /* A state machine may point this at its frozen version (kernel/machine.h), for code that is
     * given only the allocator. It starts as NULL. */
    void *frozen;
};

/* octo_allocator_size returns the size of the region, and octo_allocator_in_use the part of it that
 * is allocated and not yet freed. Both count bytes. */
static inline uint64_t octo_allocator_size(const struct octo_allocator *allocator)
{
    return allocator->size < UINT32_MAX ? allocator->size
                                        : (uint64_t)allocator->size_units * OCTO_ALLOCATOR_UNIT;
}

static inline uint64_t octo_allocator_in_use(const struct octo_allocator *allocator)
{
    return (uint64_t)allocator->in_use_units * OCTO_ALLOCATOR_UNIT;
}

/* octo_allocator_init creates an allocator over `size` bytes at `region` and returns it. The result
 * has the same address as `region`, which must be aligned to 16 bytes. `size` must be at least
 * sizeof(struct octo_allocator) and at most OCTO_ALLOCATOR_BYTES_MAX. Memory is not touched before
 * it is allocated. */
struct octo_allocator *octo_allocator_init(void *region, uint64_t size);

#define OCTO_SPARSE_FACTOR    4u
#define OCTO_SPARSE_BYTES_MAX (16u << 20)

/* octo_allocator_init_sparse works like octo_allocator_init, but leaves gaps between the blocks, so
 * that a memory checker sees every overflow. The same allocations succeed, and the members have the
 * same values. The region must have OCTO_SPARSE_FACTOR bytes for each byte of `size`, which must
 * never exceed OCTO_SPARSE_BYTES_MAX. */
struct octo_allocator *octo_allocator_init_sparse(void *region, uint32_t size);

/* A sparse allocator is too small for blocks of the last size, so that list holds a mark. */
#define OCTO_SPARSE_MARK 1u

/* octo_allocator_spread returns how many bytes of the region stand for one byte of its size. */
static inline size_t octo_allocator_spread(const struct octo_allocator *allocator)
{
    return allocator->free_list[OCTO_ALLOCATOR_CLASSES - 1] == OCTO_SPARSE_MARK ? OCTO_SPARSE_FACTOR
                                                                                : 1;
}

/* octo_allocator_span returns the offset from the allocator below which all its blocks lie. */
static inline size_t octo_allocator_span(const struct octo_allocator *allocator)
{
    return (size_t)allocator->used_units * OCTO_ALLOCATOR_UNIT * octo_allocator_spread(allocator);
}

/* octo_allocator_grow extends the region in place to `size` bytes. The caller must own that memory,
 * and `size` must not be less than the current size. */
void octo_allocator_grow(struct octo_allocator *allocator, uint64_t size);

/* octo_alloc returns `size` uninitialized bytes, aligned to 16, or NULL if memory is exhausted.
 * `size` must be at least 1. */
void *octo_alloc(struct octo_allocator *allocator, uint32_t size) OCTO_MUST_USE;

/* octo_alloc_adjacent does at once what `count` calls of octo_alloc would do, if these would take
 * adjacent blocks that have never been used. It returns the first block. Otherwise it does nothing,
 * and returns NULL. `size` is one of the block sizes. The blocks are freed one by one. */
void *octo_alloc_adjacent(struct octo_allocator *allocator, uint32_t size,
                          uint32_t count) OCTO_MUST_USE;

/* octo_free frees a block from octo_alloc. `size` must be the size with which it was allocated. */
void octo_free(struct octo_allocator *allocator, void *block, uint32_t size);

/* octo_memory_checked returns true if the program runs under AddressSanitizer or memcheck. */
bool octo_memory_checked(void);

/* octo_memory_unpoison tells these tools that `size` bytes at `at` may be accessed. */
void octo_memory_unpoison(const void *at, size_t size);

OCTO_C_END

#endif
