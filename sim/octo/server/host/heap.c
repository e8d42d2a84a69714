/* The heap of a server (sim/world/heap.h). Overruns, double frees, wrong sizes and writes to freed
 * memory fail an assertion. */
#include "sim/octo/server/host/heap.h"

#include "sim/machine/states.h"
#include "sim/octo/server/state.h"
#include "sim/world/poison.h"

#define PAGE_BYTES    4096u
#define PATTERN_BYTES 1024u /* A pattern covers at most this much of a block. */
#define FRESH         0xcdu
#define FAILURES_MOST 4u /* A shortage fails up to this many allocations in a row. */

struct heap_region {
    struct heap_region *next;
    uint8_t *bytes;
    size_t size;
    bool used;
};

struct heap_store heaps_store(struct octo_world *world)
{
    return (struct heap_store){.world = world, .fresh_byte = FRESH, .pattern_bytes = PATTERN_BYTES};
}

static void freed_judge(const struct heap_block *damaged)
{
    const bool freed_block_is_intact = damaged == NULL;

    octo_assert(freed_block_is_intact);
}

void heaps_check(const struct octo_world *world)
{
    freed_judge(heap_store_check(&servers_of(world)->heaps));
}

/* A process first allocates its struct octo_server. The key names that by a fixed size, so that a
 * new member of the struct changes no seed and no plan. */
#define SERVER_KEY_BYTES 163248u

static bool allocation_fails(struct heap *heap, size_t size)
{
    struct octo_world *const world = heap->host->world;
    const uint32_t ppm = world->swarm.allocation_ppm;
    const uint64_t named = heap->allocations == 0 ? SERVER_KEY_BYTES : size;
    const struct octo_key key = {.purpose = OCTO_DECIDE_ALLOCATION,
                                 .actor = (uint8_t)heap->host->id,
                                 .incarnation = heap->host->incarnation,
                                 .identity = {named, heap->allocations++}};
    uint64_t bits;

    if (ppm == 0 || heap->reliable || world_faults_off(world)) {
        heap->failing = 0;
        return false;
    }
    if (heap->failing > 0)
        heap->failing--;
    else if (!world_chance(world, &key, ppm, false, &bits))
        return false;
    else if (octo_strikes(octo_mix(bits), 250000))
        heap->failing = (uint32_t)octo_range(octo_mix(~bits), FAILURES_MOST);
    record_fault(world, OCTO_FAULT_ALLOCATION_FAILED, heap->host->id, 0, size);
    OBSERVERS_NOTIFY(world, allocation_failed, heap->host->id);
    return true;
}

/* ---- Blocks ---------------------------------------------------------------------------------- */

static void *block_take(struct heap *heap, size_t size)
{
    struct heap_block *damaged;
    struct heap_block *const block =
        heap_block_take(&servers_of(heap->host->world)->heaps, &heap->blocks,
                        (struct heap_request){.size = size}, &damaged);

    freed_judge(damaged);
    octo_assert(block != NULL);
    return block + 1;
}

static void block_give(struct heap *heap, struct heap_block *block)
{
    heap_block_give(&servers_of(heap->host->world)->heaps, &heap->blocks, block);
}

static struct heap_block *block_of(void *bytes, size_t size)
{
    struct heap_block *const block = (struct heap_block *)bytes - 1;
    const bool block_is_allocated = heap_block_is(block, HEAP_LIVE);

    octo_assert(block_is_allocated);
    octo_assert(block->size == size);
    const bool block_is_not_overrun = !heap_block_is_overrun(block);
    octo_assert(block_is_not_overrun);
    return block;
}

/* The third allocation of a process is its gateway. The key of its failure names a fixed size, so
 * that a new member of that struct changes no seed and no plan. */
#define GATEWAY_ALLOCATION 2u
#define GATEWAY_KEY_BYTES  1408u

/* A block always moves, so that a pointer into the old one is never valid by schedule seed. */
static void *resize(void *context, void *old, size_t old_size, size_t size)
{
    struct heap *const heap = context;
    struct heap_block *const block = old != NULL ? block_of(old, old_size) : NULL;

    if (size > 0 &&
        allocation_fails(heap, heap->allocations == GATEWAY_ALLOCATION ? GATEWAY_KEY_BYTES : size))
        return NULL;
    void *const bytes = size > 0 ? block_take(heap, size) : NULL;
    if (block == NULL)
        return bytes;
    if (bytes != NULL)
        memcpy(bytes, old, octo_min_u64(size, old_size));
    block_give(heap, block);
    return bytes;
}

/* ---- Large blocks ---------------------------------------------------------------------------- */

static struct heap_region *region_create(struct heap *heap, size_t size)
{
    struct octo_world *const world = heap->host->world;
    struct heap_region *const region = pool_take(&servers_of(world)->pool, sizeof *region);
    uint8_t *const bytes = octo_arena_alloc(&world->arena, size + PAGE_BYTES);

    octo_assert(bytes != NULL);
    *region = (struct heap_region){
        .next = heap->regions,
        .bytes = bytes + (PAGE_BYTES - (uintptr_t)bytes % PAGE_BYTES) % PAGE_BYTES,
        .size = size,
    };
    heap->regions = region;
    return region;
}

static void region_give(struct heap_region *region)
{
    region->used = false;
    octo_memory_unpoison(region->bytes, region->size);
    memset(region->bytes, HEAP_FREED_BYTE, octo_min_u64(region->size, PATTERN_BYTES));
    POISON(region->bytes, region->size);
}

static void *reserve(void *context, size_t size, bool dense)
{
    struct heap *const heap = context;
    struct heap_region *region = heap->regions;

    (void)dense;
    if (allocation_fails(heap, size))
        return NULL;
    while (region != NULL && (region->used || region->size != size))
        region = region->next;
    if (region == NULL)
        region = region_create(heap, size);
    region->used = true;
    octo_memory_unpoison(region->bytes, size);
    return region->bytes;
}

static void release(void *context, void *block, size_t size)
{
    const struct heap *const heap = context;
    struct heap_region *region = heap->regions;

    while (region != NULL && region->bytes != block)
        region = region->next;
    const bool block_is_reserved = region != NULL && region->used;
    octo_assert(block_is_reserved);
    octo_assert(region->size == size);
    const bool state_is_destroyed = states_discard(heap->host->world, block, size) == 0;
    octo_assert(state_is_destroyed);
    region_give(region);
}

static void forget(void *context, void *part, size_t size)
{
    (void)context;
    memset(part, HEAP_FREED_BYTE, size);
}

struct octo_heap heap_interface(struct heap *heap)
{
    return (struct octo_heap){heap, resize, reserve, release, forget};
}

size_t heap_discard(struct heap *heap)
{
    size_t bytes = heap->blocks.bytes;

    while (heap->blocks.newest != NULL)
        block_give(heap, block_of(heap->blocks.newest + 1, heap->blocks.newest->size));
    for (struct heap_region *region = heap->regions; region != NULL; region = region->next) {
        if (!region->used)
            continue;
        bytes += region->size;
        (void)states_discard(heap->host->world, region->bytes, region->size);
        region_give(region);
    }
    heap->allocations = 0;
    heap->failing = 0;
    return bytes;
}
