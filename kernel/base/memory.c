/* The arena and the recycling allocator.
 *
 * Under a memory checker, every byte of an allocator that is not handed out is poisoned. Whoever
 * copies or clears a block as a whole (world_save) unpoisons it first. What an arena or allocator
 * hands out is always unpoisoned again, so that a reused block begins clean.
 *
 * A sparse allocator keeps the same accounts as a dense one, but a block of n bytes at offset x has
 * the 4n bytes at 4x. It alternates between two places in them, each with a gap behind it:
 *
 *     4x               4x + n + 16
 *     | first place |  | second place |            |
 *
 * An overflow therefore never reaches a neighbour, and a pointer to a freed block stays invalid
 * when that block is allocated the next time. */
#include "kernel/memory.h"

#include "kernel/base/poison.h"

#define ARENA_ALIGNMENT 64u

#define BLOCK_BYTES_MIN OCTO_ALLOCATOR_UNIT
/* The first block begins on a cache line, as the region of a node does. */
#define ALLOCATOR_BYTES 128u

#define LAST_CLASS (OCTO_ALLOCATOR_CLASSES - 1)

static_assert(sizeof(struct octo_allocator) <= ALLOCATOR_BYTES, "the header fits");
static_assert(ALLOCATOR_BYTES % BLOCK_BYTES_MIN == 0, "blocks stay aligned");

static_assert(OCTO_SPARSE_BYTES_MAX < BLOCK_BYTES_MIN << LAST_CLASS, "the last list is unused");

bool octo_memory_checked(void)
{
    const uint8_t byte = 0;

    return __asan_poison_memory_region != NULL || memcheck(MEMCHECK_DEFINED, &byte, 1) != 0;
}

void octo_memory_unpoison(const void *at, size_t size)
{
    unpoison(at, size, MEMCHECK_DEFINED);
}

void octo_arena_init(struct octo_arena *arena, void *base, size_t size)
{
    octo_assert(base != NULL);
    octo_assert((uintptr_t)base % ARENA_ALIGNMENT == 0);
    arena->base = base;
    arena->size = size;
    arena->used = 0;
}

void *octo_arena_alloc(struct octo_arena *arena, size_t size)
{
    octo_assert(arena->used <= arena->size);
    octo_assert(arena->used % ARENA_ALIGNMENT == 0);
    const size_t space = arena->size - arena->used;
    if (size > space)
        return NULL;
    const size_t rounded = octo_align_up(size, ARENA_ALIGNMENT);
    if (rounded > space || rounded < size)
        return NULL;
    uint8_t *block = arena->base + arena->used;
    arena->used += rounded;
    octo_memory_unpoison(block, rounded);
    return block;
}

static uint32_t saturated(uint64_t bytes)
{
    return (uint32_t)octo_min_u64(bytes, UINT32_MAX);
}

static uint32_t units(uint64_t bytes)
{
    return (uint32_t)(bytes / OCTO_ALLOCATOR_UNIT);
}

static void in_use_set(struct octo_allocator *allocator, uint64_t bytes)
{
    allocator->in_use = saturated(bytes);
    allocator->in_use_units = units(bytes);
}

struct octo_allocator *octo_allocator_init(void *region, uint64_t size)
{
    octo_assert(region != NULL);
    octo_assert((uintptr_t)region % BLOCK_BYTES_MIN == 0);
    octo_assert(size >= sizeof(struct octo_allocator));
    octo_assert(size <= OCTO_ALLOCATOR_BYTES_MAX);
    struct octo_allocator *allocator = region;
    octo_memory_unpoison(region, sizeof *allocator);
    memset(allocator, 0, sizeof *allocator);
    allocator->size = saturated(size);
    allocator->size_units = units(size);
    allocator->used = (uint32_t)octo_min_u64(ALLOCATOR_BYTES, size);
    allocator->used_units = units(allocator->used);
    poison((uint8_t *)region + allocator->used, size - allocator->used);
    return allocator;
}

struct octo_allocator *octo_allocator_init_sparse(void *region, uint32_t size)
{
    octo_assert(size <= OCTO_SPARSE_BYTES_MAX);
    struct octo_allocator *allocator = octo_allocator_init(region, size);
    allocator->free_list[LAST_CLASS] = OCTO_SPARSE_MARK;
    poison((uint8_t *)region + size, (size_t)(OCTO_SPARSE_FACTOR - 1) * size);
    return allocator;
}

void octo_allocator_grow(struct octo_allocator *allocator, uint64_t size)
{
    const size_t spread = octo_allocator_spread(allocator);
    const uint64_t before = octo_allocator_size(allocator);

    octo_assert(size >= before);
    octo_assert(size <= OCTO_ALLOCATOR_BYTES_MAX);
    octo_assert(spread == 1 || size <= OCTO_SPARSE_BYTES_MAX);
    poison((uint8_t *)allocator + spread * before, spread * (size - before));
    allocator->size = saturated(size);
    allocator->size_units = units(size);
}

/* The class whose blocks hold size bytes; OCTO_ALLOCATOR_CLASSES if none does. */
static uint32_t class_of(uint32_t size)
{
    const uint32_t class =
        size <= BLOCK_BYTES_MIN ? 0 : 32 - (uint32_t)__builtin_clz((size - 1) / BLOCK_BYTES_MIN);

    return class < OCTO_ALLOCATOR_CLASSES ? class : OCTO_ALLOCATOR_CLASSES;
}

/* A free block holds the offset of the next one, and is poisoned except while that is accessed. */
static void link_copy(void *to, const void *from, const void *block)
{
    octo_memory_unpoison(block, sizeof(uint32_t));
    memcpy(to, from, sizeof(uint32_t));
    poison(block, BLOCK_BYTES_MIN);
}

/* Raises the high-water mark. Returns the offset of the new bytes, or 0 if they do not fit. */
static size_t unused_take(struct octo_allocator *allocator, uint64_t bytes)
{
    const size_t offset = octo_allocator_span(allocator);
    const uint64_t used = (uint64_t)allocator->used_units * OCTO_ALLOCATOR_UNIT + bytes;

    if (used > octo_allocator_size(allocator))
        return 0;
    allocator->used = saturated(used);
    allocator->used_units = units(used);
    return offset;
}

void *octo_alloc_adjacent(struct octo_allocator *allocator, uint32_t size, uint32_t count)
{
    const uint32_t class = class_of(size);
    const uint64_t bytes = (uint64_t)size * count;

    octo_assert(class < OCTO_ALLOCATOR_CLASSES);
    octo_assert(size == BLOCK_BYTES_MIN << class);
    if (allocator->free_list[class] != 0 || octo_allocator_spread(allocator) != 1)
        return NULL;
    const size_t offset = unused_take(allocator, bytes);
    if (offset == 0)
        return NULL;
    in_use_set(allocator, octo_allocator_in_use(allocator) + bytes);
    unpoison((uint8_t *)allocator + offset, bytes, MEMCHECK_UNDEFINED);
    return (uint8_t *)allocator + offset;
}

void *octo_alloc(struct octo_allocator *allocator, uint32_t size)
{
    octo_assert(size > 0);
    octo_assert(allocator->used <= allocator->size);
    const uint32_t class = class_of(size);
    if (class == OCTO_ALLOCATOR_CLASSES)
        return NULL;
    const uint32_t block_bytes = BLOCK_BYTES_MIN << class;
    uint8_t *const base = (uint8_t *)allocator;
    size_t offset = (size_t)allocator->free_list[class] * OCTO_ALLOCATOR_UNIT;
    if (allocator->free_list[class] == OCTO_SPARSE_MARK)
        return NULL;
    if (offset != 0) {
        link_copy(&allocator->free_list[class], base + offset, base + offset);
    } else {
        offset = unused_take(allocator, block_bytes);
        if (offset == 0)
            return NULL;
    }
    in_use_set(allocator, octo_allocator_in_use(allocator) + block_bytes);
    octo_assert(offset + block_bytes <= octo_allocator_span(allocator));
    unpoison(base + offset, size, MEMCHECK_UNDEFINED);
    return base + offset;
}

/* In a sparse allocator, only the first place of a block is a multiple of 64. */
static uint32_t other_place(uint32_t offset, uint32_t block_bytes)
{
    const uint32_t distance = block_bytes + BLOCK_BYTES_MIN;

    return offset % (OCTO_SPARSE_FACTOR * BLOCK_BYTES_MIN) == 0 ? offset + distance
                                                                : offset - distance;
}

void octo_free(struct octo_allocator *allocator, void *block, uint32_t size)
{
    octo_assert(block != NULL);
    octo_assert(size > 0);
    const uint32_t class = class_of(size);
    octo_assert(class < OCTO_ALLOCATOR_CLASSES);
    const uint32_t block_bytes = BLOCK_BYTES_MIN << class;
    octo_assert((uintptr_t)block > (uintptr_t)allocator);
    const uintptr_t distance = (uintptr_t)block - (uintptr_t)allocator;
    octo_assert(distance % BLOCK_BYTES_MIN == 0);
    octo_assert(distance < octo_allocator_span(allocator));
    octo_assert(block_bytes <= octo_allocator_span(allocator) - distance);
    octo_assert(block_bytes <= allocator->in_use);
    const bool block_is_not_freed_twice = !poisoned(block);
    octo_assert(block_is_not_freed_twice);
    poison(block, block_bytes);
    const size_t offset = octo_allocator_spread(allocator) == 1
                              ? distance
                              : other_place((uint32_t)distance, block_bytes);
    uint8_t *const place = (uint8_t *)allocator + offset;
    link_copy(place, &allocator->free_list[class], place);
    allocator->free_list[class] = units(offset);
    in_use_set(allocator, octo_allocator_in_use(allocator) - block_bytes);
}
