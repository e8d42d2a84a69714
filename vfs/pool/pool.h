/* A pool takes blocks whose sizes are powers of two from an arena, and reuses them. */
#ifndef OCTO_VFS_POOL_POOL_H
#define OCTO_VFS_POOL_POOL_H

#include "kernel/kernel.h"

#define POOL_CLASSES 26u /* The sizes are 64 bytes .. 2 GiB. */

struct block_pool {
    struct octo_arena *arena;
    size_t left; /* It may take this many more bytes from the arena. */
    void *free[POOL_CLASSES];
};

/* pool_unlimited returns an empty pool that only its arena limits. */
static inline struct block_pool pool_unlimited(struct octo_arena *arena)
{
    return (struct block_pool){.arena = arena, .left = SIZE_MAX};
}

static inline uint32_t pool_class(size_t size)
{
    return size <= 64 ? 0 : 58u - (uint32_t)__builtin_clzll(size - 1);
}

/* pool_block_bytes returns the size of the block that holds `size` bytes. */
static inline size_t pool_block_bytes(size_t size)
{
    return (size_t)64 << pool_class(size);
}

/* pool_try returns at least `size` bytes with any contents, or NULL if memory is exhausted. */
OCTO_MUST_USE static inline void *pool_try(struct block_pool *pool, size_t size)
{
    const uint32_t class = pool_class(size);

    if (class >= POOL_CLASSES)
        return NULL;
    void *const block = pool->free[class];
    if (block != NULL) {
        memcpy(&pool->free[class], block, sizeof block);
        return block;
    }
    if (pool_block_bytes(size) > pool->left)
        return NULL;
    pool->left -= pool_block_bytes(size);
    return octo_arena_alloc(pool->arena, pool_block_bytes(size));
}

/* pool_take is pool_try for a caller that cannot go on without the block. */
static inline void *pool_take(struct block_pool *pool, size_t size)
{
    void *const block = pool_try(pool, size);

    octo_assert(block != NULL);
    return block;
}

/* pool_give takes back a block of `size` bytes, or NULL. It overwrites only the first word. */
static inline void pool_give(struct block_pool *pool, void *block, size_t size)
{
    if (block == NULL)
        return;
    memcpy(block, &pool->free[pool_class(size)], sizeof block);
    pool->free[pool_class(size)] = block;
}

#endif
