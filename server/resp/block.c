#include "server/resp/block.h"

#define SMALLEST 512u
#define KEPT_MAX 16384u /* what an idle connection may hold on to */

bool resp_block_reserve(const struct octo_resp_memory *memory, struct resp_block *block,
                        size_t more)
{
    octo_assert(block->size <= block->capacity);
    if (more <= block->capacity - block->size)
        return true;
    const size_t needed = block->size + more;
    const size_t doubled = block->capacity * 2;
    size_t capacity = needed > doubled ? needed : doubled;
    if (capacity < SMALLEST)
        capacity = SMALLEST;
    uint8_t *bytes = memory->resize(memory->context, block->bytes, block->capacity, capacity);
    if (bytes == NULL)
        return false;
    block->bytes = bytes;
    block->capacity = capacity;
    return true;
}

struct resp_piece resp_block_piece(const struct resp_block *block, size_t from)
{
    octo_assert(from <= block->size);
    if (block->size == from)
        return (struct resp_piece){block->bytes, 0};
    return (struct resp_piece){block->bytes + from, block->size - from};
}

void resp_block_empty(const struct octo_resp_memory *memory, struct resp_block *block)
{
    block->size = 0;
    if (block->capacity > KEPT_MAX)
        resp_block_free(memory, block);
}

void resp_block_free(const struct octo_resp_memory *memory, struct resp_block *block)
{
    octo_assert((block->bytes == NULL) == (block->capacity == 0));
    if (block->bytes != NULL)
        memory->resize(memory->context, block->bytes, block->capacity, 0);
    *block = (struct resp_block){0};
}
