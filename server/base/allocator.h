/* The memory that a host gives to a server. Every allocation may fail. */
#ifndef OCTO_SERVER_BASE_ALLOCATOR_H
#define OCTO_SERVER_BASE_ALLOCATOR_H

#include "kernel/kernel.h"

struct octo_heap {
    void *context;
    /* resize works like realloc, for a block of old_size bytes (0 for NULL). A size of 0 frees the
     * block. If memory is exhausted, it returns NULL and the block stays valid. */
    void *(*resize)(void *context, void *block, size_t old_size, size_t size);
    /* reserve returns a large block with any contents that is aligned to 4096 bytes, or NULL. The
     * server may never touch most of it, unless `dense` is set. release gives it back. */
    void *(*reserve)(void *context, size_t size, bool dense);
    void (*release)(void *context, void *block, size_t size);
    /* forget says that the contents of a part of a reserved block are no longer needed. The part
     * stays usable. This may be NULL. */
    void (*forget)(void *context, void *part, size_t size);
};

/* octo_allocate_raw returns `size` bytes with any contents, or NULL. */
static inline void *octo_allocate_raw(const struct octo_heap *allocator, size_t size)
{
    return allocator->resize(allocator->context, NULL, 0, size);
}

/* octo_allocate returns `size` zeroed bytes, or NULL. */
static inline void *octo_allocate(const struct octo_heap *allocator, size_t size)
{
    void *block = octo_allocate_raw(allocator, size);

    return block == NULL ? NULL : memset(block, 0, size);
}

/* octo_deallocate frees a block of `size` bytes. `block` may be NULL. */
static inline void octo_deallocate(const struct octo_heap *allocator, void *block, size_t size)
{
    if (block != NULL)
        (void)allocator->resize(allocator->context, block, size, 0);
}

/* octo_release_block releases a reserved block of `size` bytes. `block` may be NULL. */
static inline void octo_release_block(const struct octo_heap *allocator, void *block, size_t size)
{
    if (block != NULL)
        allocator->release(allocator->context, block, size);
}

#endif
