#include "sim/world/heap.h"

#include "sim/world/poison.h"

#define QUARANTINE_BYTES (256u << 10)

/* Capacities are multiples of 64 up to 1024, and powers of two above that. */
#define STEP_BYTES    64u
#define SMALL_CLASSES 16u

static const uint64_t RED_ZONE = 0xfdfdfdfdfdfdfdfdull;

static uint32_t class_of(size_t bytes)
{
    if (bytes <= SMALL_CLASSES * STEP_BYTES)
        return (uint32_t)((bytes - 1) / STEP_BYTES);
    return SMALL_CLASSES + (uint32_t)(63 - __builtin_clzll(bytes - 1)) - 10;
}

static size_t capacity_of(uint32_t size_class)
{
    return size_class < SMALL_CLASSES ? (size_class + 1) * (size_t)STEP_BYTES
                                      : (size_t)2048 << (size_class - SMALL_CLASSES);
}

/* ---- Checks ---------------------------------------------------------------------------------- */

__attribute__((no_sanitize("address"))) bool heap_bytes_are_freed(const void *bytes, size_t size)
{
    const uint8_t *const at = bytes;
    uint64_t differs = 0;
    size_t i = 0;

    for (uint64_t word; i + sizeof word <= size; i += sizeof word) {
        __builtin_memcpy(&word, at + i, sizeof word);
        differs |= word ^ 0x0101010101010101ull * HEAP_FREED_BYTE;
    }
    for (; i < size; i++)
        differs |= at[i] ^ HEAP_FREED_BYTE;
    return differs == 0;
}

static uint16_t seal_of(const struct heap_block *block)
{
    const uint64_t small = (uint64_t)block->padding << 32 | (uint64_t)block->site << 16 |
                           (uint64_t)block->size_class << 8 | block->node;

    return (uint16_t)octo_mix(((uint64_t)block->size << 32 | block->event) ^
                              small * 0x9ddfea08eb382d69ull);
}

bool heap_block_is(const struct heap_block *block, enum heap_state state)
{
    return block->state == ((uint16_t)state ^ seal_of(block));
}

__attribute__((no_sanitize("address"))) bool heap_block_is_overrun(const struct heap_block *block)
{
    uint64_t zone;

    __builtin_memcpy(&zone, (const uint8_t *)(block + 1) + block->size, sizeof zone);
    return zone != RED_ZONE;
}

static bool freed_intact(const struct heap_store *store, const struct heap_block *block)
{
    return heap_block_is(block, HEAP_FREED) &&
           heap_bytes_are_freed(block + 1, octo_min_u64(block->size, store->pattern_bytes));
}

struct heap_block *heap_store_check(const struct heap_store *store)
{
    for (uint32_t i = 0; i < HEAP_CLASSES; i++) {
        for (struct heap_block *block = store->oldest[i]; block != NULL; block = block->next) {
            if (!freed_intact(store, block))
                return block;
        }
    }
    return NULL;
}

/* ---- Allocation ------------------------------------------------------------------------------ */

static uint8_t *capacity_take(struct heap_store *store, uint32_t size_class,
                              struct heap_block **damaged)
{
    struct heap_block *const oldest = store->oldest[size_class];

    if (oldest == NULL || store->freed_bytes - oldest->freed_at < QUARANTINE_BYTES)
        return octo_arena_alloc(&store->world->arena, capacity_of(size_class));
    if (!freed_intact(store, oldest)) {
        *damaged = oldest;
        return NULL;
    }
    store->oldest[size_class] = oldest->next;
    uint8_t *const reused = (uint8_t *)oldest - oldest->padding;
    UNPOISON(reused, capacity_of(size_class));
    return reused;
}

struct heap_block *heap_block_take(struct heap_store *store, struct heap_blocks *heap,
                                   struct heap_request request, struct heap_block **damaged)
{
    const size_t before = octo_max_u64(request.alignment, sizeof(struct heap_block));
    const uint32_t size_class = class_of(before + request.size + sizeof RED_ZONE);

    *damaged = NULL;
    uint8_t *const capacity =
        size_class < HEAP_CLASSES ? capacity_take(store, size_class, damaged) : NULL;
    if (capacity == NULL)
        return NULL;
    const size_t padding = -((uintptr_t)capacity + sizeof(struct heap_block)) & (before - 1);
    struct heap_block *const block = (struct heap_block *)(void *)(capacity + padding);
    uint8_t *const bytes = (uint8_t *)(block + 1);

    *block = (struct heap_block){.next = heap->newest,
                                 .size = (uint32_t)request.size,
                                 .event = (uint32_t)store->world->events,
                                 .padding = (uint16_t)padding,
                                 .size_class = (uint8_t)size_class,
                                 .node = (uint8_t)request.node,
                                 .site = request.site};
    block->state = HEAP_LIVE ^ seal_of(block);
    if (heap->newest != NULL)
        heap->newest->previous = block;
    heap->newest = block;
    heap->bytes += block->size;
    memset(bytes, store->fresh_byte, octo_min_u64(block->size, store->pattern_bytes));
    memcpy(bytes + block->size, &RED_ZONE, sizeof RED_ZONE);
    POISON(bytes + block->size, sizeof RED_ZONE);
    return block;
}

void heap_block_give(struct heap_store *store, struct heap_blocks *heap, struct heap_block *block)
{
    const uint32_t size_class = block->size_class;

    *(block->previous != NULL ? &block->previous->next : &heap->newest) = block->next;
    if (block->next != NULL)
        block->next->previous = block->previous;
    heap->bytes -= block->size;
    UNPOISON(block + 1, block->size); /* Its owner may have poisoned parts of it. */
    memset(block + 1, HEAP_FREED_BYTE, octo_min_u64(block->size, store->pattern_bytes));
    POISON(block + 1, block->size);
    store->freed_bytes += capacity_of(size_class);
    block->next = NULL;
    block->freed_at = store->freed_bytes;
    block->event = (uint32_t)store->world->events;
    block->state = HEAP_FREED ^ seal_of(block);
    *(store->oldest[size_class] != NULL ? &store->newest[size_class]->next
                                        : &store->oldest[size_class]) = block;
    store->newest[size_class] = block;
}
