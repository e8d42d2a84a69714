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

/* The allocator divides a region into blocks whose sizes are powers of two, and keeps one free list
 * per size. This struct is stored at the start of the region. A zeroed free list is empty. Links
 * are offsets from the allocator, so the region can be saved and restored by copying. */
struct octo_allocator {
    uint32_t size;   /* This is the size of the region in bytes, including this header. */
    uint32_t used;   /* This is the high-water mark in bytes, including this header. */
    uint32_t in_use; /* This many bytes are allocated and not yet freed. */
    /* Each element is the offset of the first free block of one size, or 0 if there is none. */
    uint32_t free_list[OCTO_ALLOCATOR_CLASSES];
};

/* octo_allocator_init creates an allocator over `size` bytes at `region` and returns it. The result
 * has the same address as `region`, which must be aligned to 16 bytes. `size` must be at least
 * sizeof(struct octo_allocator) and less than 2 GiB. */
struct octo_allocator *octo_allocator_init(void *region, uint32_t size);

#define OCTO_SPARSE_FACTOR    4u
#define OCTO_SPARSE_BYTES_MAX (16u << 20)

/* octo_allocator_init_sparse works like octo_allocator_init, but leaves gaps between the blocks, so
 * that a memory checker sees every overflow. The same allocations succeed, and the members have the
 * same values. The region must have OCTO_SPARSE_FACTOR bytes for each byte of `size`, which must
 * never exceed OCTO_SPARSE_BYTES_MAX. */
struct octo_allocator *octo_allocator_init_sparse(void *region, uint32_t size);

/* A sparse allocator is too small for blocks of the last size, so that list holds a mark. */
#define OCTO_SPARSE_MARK 1u

/* octo_allocator_span returns the offset from the allocator below which all its blocks lie. */
static inline size_t octo_allocator_span(const struct octo_allocator *allocator)
{
    const bool sparse = allocator->free_list[OCTO_ALLOCATOR_CLASSES - 1] == OCTO_SPARSE_MARK;

    return (size_t)allocator->used * (sparse ? OCTO_SPARSE_FACTOR : 1);
}

/* octo_allocator_grow extends the region in place to `size` bytes. The caller must own that memory,
 * and `size` must not be less than the current size. */
void octo_allocator_grow(struct octo_allocator *allocator, uint32_t size);

/* octo_alloc returns `size` uninitialized bytes, aligned to 16, or NULL if memory is exhausted.
 * `size` must be at least 1. */
void *octo_alloc(struct octo_allocator *allocator, uint32_t size) OCTO_MUST_USE;

/* octo_free frees a block from octo_alloc. `size` must be the size with which it was allocated. */
void octo_free(struct octo_allocator *allocator, void *block, uint32_t size);

/* octo_memory_checked returns true if the program runs under AddressSanitizer or memcheck. */
bool octo_memory_checked(void);

/* octo_memory_unpoison tells these tools that `size` bytes at `at` may be accessed. */
void octo_memory_unpoison(const void *at, size_t size);

OCTO_C_END

#endif
