/* A pool recycles blocks of the world's arena, in sizes that are powers of two. */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_POOL_H
#define OCTO_SIM_OCTO_SERVER_HOST_POOL_H

#include "kernel/kernel.h"

#define POOL_CLASSES 26u /* The sizes are 64 bytes .. 2 GiB. */

struct pool {
    struct octo_arena *arena;
    struct pool_link {
        struct pool_link *next;
    } * free[POOL_CLASSES];
};

static inline uint32_t pool_class(size_t size)
{
    return 58u - (uint32_t)__builtin_clzll((size - 1) | 63);
}

/* pool_take returns at least `size` bytes with any contents. A full arena fails an assertion. */
static inline void *pool_take(struct pool *pool, size_t size)
{
    const uint32_t class = pool_class(size);

    octo_assert(class < POOL_CLASSES);
    struct pool_link *block = pool->free[class];
    if (block != NULL)
        pool->free[class] = block->next;
    else
        block = octo_arena_alloc(pool->arena, (size_t)64 << class);
    octo_assert(block != NULL);
    return block;
}

/* pool_give takes back a block of `size` bytes, and overwrites only its first word. */
static inline void pool_give(struct pool *pool, void *block, size_t size)
{
    struct pool_link **const first = &pool->free[pool_class(size)];
    struct pool_link *const link = block;

    link->next = *first;
    *first = link;
}

#endif
