/* These are the heaps of the nodes. They share one pool in the world's arena, so that a block of a
 * node that has crashed stays poisoned as long as any other freed block.
 *
 *     padding for alignment | struct heap_block | the user's bytes | red zone
 */
#include "sim/engine/node.h"
#include "sim/world/poison.h"

#include <inttypes.h>

#define FRESH_BYTE       0xabu
#define FREED_BYTE       0xddu
#define RED_ZONE         0xfdfdfdfdfdfdfdfdull
#define QUARANTINE_BYTES (256u << 10)
#define ALIGNMENT_MAX    4096u
#define LIVE             0xa110u
#define FREED            0xf4eeu

/* Capacities are multiples of 64 up to 1024, and powers of two above that. */
#define STEP_BYTES    64u
#define SMALL_CLASSES 16u
#define CLASSES       (SMALL_CLASSES + 22u)

struct heap_block {
    struct heap_block *next; /* This links the blocks of a node, or the free ones of a class. */
    union {
        struct heap_block *previous; /* while it is live */
        uint64_t freed_at;           /* heap.freed_bytes when it was freed */
    };
    uint32_t size;
    uint32_t event;   /* It was allocated or freed in this event. */
    uint16_t padding; /* This many bytes of the capacity precede the struct. */
    uint8_t size_class, node;
    uint16_t state;
};
_Static_assert(sizeof(struct heap_block) == 32, "the user's bytes are aligned to 32");

struct heap {
    struct heap_block *oldest[CLASSES], *newest[CLASSES]; /* These are free. */
    uint64_t freed_bytes;
};

struct heap *user_heap_create(struct octo_arena *arena)
{
    struct heap *const heap = octo_arena_alloc(arena, sizeof *heap);

    return heap != NULL ? memset(heap, 0, sizeof *heap) : NULL;
}

static uint8_t *bytes_of(struct heap_block *block)
{
    return (uint8_t *)(block + 1);
}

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

__attribute__((no_sanitize("address"))) bool octo_heap_poisoned(const void *bytes, size_t size)
{
    const uint8_t *const at = bytes;
    uint64_t differs = 0;
    size_t i = 0;

    for (uint64_t word; i + sizeof word <= size; i += sizeof word) {
        __builtin_memcpy(&word, at + i, sizeof word);
        differs |= word ^ 0x0101010101010101ull * FREED_BYTE;
    }
    for (; i < size; i++)
        differs |= at[i] ^ FREED_BYTE;
    return differs == 0;
}

static bool freed_intact(struct octo_world *world, struct heap_block *block)
{
    if (block->state == FREED && octo_heap_poisoned(bytes_of(block), block->size))
        return true;
    world_break(world, OCTO_PROPERTY_HEAP,
                "a node has written to freed memory; n%u freed the block of %u bytes in event %u",
                block->node, block->size, block->event);
    return false;
}

static bool live_intact(struct octo_world *world, struct heap_block *block)
{
    uint64_t zone = 0;

    if (block->state == LIVE) {
        UNPOISON(bytes_of(block), block->size + sizeof zone);
        memcpy(&zone, bytes_of(block) + block->size, sizeof zone);
        POISON(bytes_of(block) + block->size, sizeof zone);
    }
    if (zone == RED_ZONE)
        return true;
    world_break(world, OCTO_PROPERTY_HEAP,
                "a node has written outside a block; n%u allocated its %u bytes in event %u",
                block->node, block->size, block->event);
    return false;
}

bool user_heap_check(struct octo_world *world)
{
    const struct user_engine *const user = user_of(world);

    for (uint32_t i = 0; i < CLASSES; i++) {
        for (struct heap_block *block = user->heap->oldest[i]; block != NULL; block = block->next) {
            if (!freed_intact(world, block))
                return false;
        }
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        for (struct heap_block *block = user->nodes[id].blocks; block != NULL;
             block = block->next) {
            if (!live_intact(world, block))
                return false;
        }
    }
    return true;
}

bool user_heap_check_leaks(struct octo_at *at)
{
    const struct heap_block *oldest = NULL;
    uint32_t count = 0;

    user_of(at->world)->checks |= 1u << CHECK_LEAKS;
    for (const struct heap_block *block = at->blocks; block != NULL; block = block->next, count++)
        oldest = block;
    if (oldest != NULL)
        world_break(at->world, OCTO_PROPERTY_HEAP,
                    "n%u leaks memory; it stops with %" PRIu64 " bytes in %u blocks, the oldest of "
                    "which has %u bytes and was allocated in event %u",
                    at->id, at->heap_bytes, count, oldest->size, oldest->event);
    return oldest == NULL;
}

/* Returns the live block of this node that the user's pointer refers to. */
static struct heap_block *block_of(struct octo_at *at, const void *bytes, const char *verb)
{
    const struct octo_arena *const arena = &at->world->arena;
    const uintptr_t offset = (uintptr_t)bytes - (uintptr_t)arena->base;
    const bool inside = offset >= sizeof *at->world && offset < arena->used &&
                        offset % sizeof(struct heap_block) == 0;
    struct heap_block *const block =
        inside ? (struct heap_block *)(arena->base + offset) - 1 : NULL;

    if (block != NULL && block->state == FREED)
        octo_at_break(at, OCTO_PROPERTY_HEAP,
                      "n%u %s a block that is already free; n%u freed its %u bytes in event %u",
                      at->id, verb, block->node, block->size, block->event);
    if (block == NULL || block->state != LIVE || block->node != at->id)
        octo_at_break(at, OCTO_PROPERTY_HEAP, "n%u %s something that is not a block of its heap",
                      at->id, verb);
    return block;
}

/* ---- Allocation ------------------------------------------------------------------------------ */

static bool allocation_fails(struct octo_at *at)
{
    struct octo_world *const world = at->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_ALLOCATION,
                                 .actor = (uint8_t)at->id,
                                 .incarnation = at->host->incarnation,
                                 .identity = {at->allocations++}};
    uint64_t bits;

    if (world->drawing.allocation_ppm == 0 || world_calm(world) ||
        !world_chance(world, &key, world->drawing.allocation_ppm, false, &bits))
        return false;
    record_fault(world, OCTO_FAULT_ALLOCATION_FAILED, at->id, 0, key.identity[0]);
    return true;
}

static uint8_t *capacity_take(struct octo_at *at, uint32_t size_class)
{
    struct heap *const heap = user_of(at->world)->heap;
    struct heap_block *const oldest = heap->oldest[size_class];

    if (oldest == NULL || heap->freed_bytes - oldest->freed_at < QUARANTINE_BYTES) {
        uint8_t *const fresh = octo_arena_alloc(&at->world->arena, capacity_of(size_class));
        if (fresh == NULL)
            octo_at_exhausted(at);
        return fresh;
    }
    if (!freed_intact(at->world, oldest))
        octo_at_abandon();
    heap->oldest[size_class] = oldest->next;
    uint8_t *const reused = (uint8_t *)oldest - oldest->padding;
    UNPOISON(reused, capacity_of(size_class));
    return reused;
}

void *octo_heap_aligned(struct octo_at *at, size_t alignment, size_t size)
{
    const uint64_t zone = RED_ZONE;

    octo_at_check(at, __func__);
    if (alignment == 0 || alignment > ALIGNMENT_MAX || (alignment & (alignment - 1)) != 0)
        octo_at_break(at, OCTO_PROPERTY_ASSERT, "n%u asks for an alignment of %zu", at->id,
                      alignment);
    if (size > user_of(at->world)->table->heap_bytes_max - at->heap_bytes)
        octo_at_break(at, OCTO_PROPERTY_BOUNDED,
                      "n%u exceeds `heap_bytes_max`; it holds %" PRIu64 " bytes and asks for %zu",
                      at->id, at->heap_bytes, size);
    if (allocation_fails(at))
        return NULL;
    const size_t before = octo_max_u64(alignment, sizeof(struct heap_block));
    const uint32_t size_class = class_of(before + size + sizeof zone);
    uint8_t *const capacity = capacity_take(at, size_class);
    const size_t padding = -((uintptr_t)capacity + sizeof(struct heap_block)) & (before - 1);
    struct heap_block *const block = (struct heap_block *)(void *)(capacity + padding);

    *block = (struct heap_block){.next = at->blocks,
                                 .size = (uint32_t)size,
                                 .event = (uint32_t)at->world->events,
                                 .padding = (uint16_t)padding,
                                 .size_class = (uint8_t)size_class,
                                 .node = (uint8_t)at->id,
                                 .state = LIVE};
    if (at->blocks != NULL)
        at->blocks->previous = block;
    at->blocks = block;
    at->heap_bytes += size;
    memcpy(bytes_of(block) + size, &zone, sizeof zone);
    POISON(bytes_of(block) + size, sizeof zone);
    return memset(bytes_of(block), FRESH_BYTE, size);
}

void *octo_heap_alloc(struct octo_at *at, size_t size)
{
    return octo_heap_aligned(at, 1, size);
}

static void block_free(struct octo_at *at, struct heap_block *block)
{
    struct heap *const heap = user_of(at->world)->heap;
    const uint32_t size_class = block->size_class;

    *(block->previous != NULL ? &block->previous->next : &at->blocks) = block->next;
    if (block->next != NULL)
        block->next->previous = block->previous;
    at->heap_bytes -= block->size;
    memset(bytes_of(block), FREED_BYTE, block->size);
    POISON(bytes_of(block), block->size);
    heap->freed_bytes += capacity_of(size_class);
    block->next = NULL;
    block->freed_at = heap->freed_bytes;
    block->event = (uint32_t)at->world->events;
    block->state = FREED;
    *(heap->oldest[size_class] != NULL ? &heap->newest[size_class]->next
                                       : &heap->oldest[size_class]) = block;
    heap->newest[size_class] = block;
}

void octo_heap_free(struct octo_at *at, void *bytes)
{
    octo_at_check(at, __func__);
    if (bytes == NULL)
        return;
    struct heap_block *const block = block_of(at, bytes, "frees");
    if (!live_intact(at->world, block))
        octo_at_abandon();
    block_free(at, block);
}

size_t octo_heap_size(struct octo_at *at, const void *bytes)
{
    octo_at_check(at, __func__);
    return bytes != NULL ? block_of(at, bytes, "uses")->size : 0;
}

/* A block always moves, which exposes stale pointers to it. */
void *octo_heap_realloc(struct octo_at *at, void *old, size_t size)
{
    const size_t kept = octo_min_u64(octo_heap_size(at, old), size);
    void *const bytes = octo_heap_alloc(at, size);

    if (bytes == NULL || old == NULL)
        return bytes;
    memcpy(bytes, old, kept);
    octo_heap_free(at, old);
    return bytes;
}

void user_heap_discard(struct octo_at *at)
{
    while (at->blocks != NULL && live_intact(at->world, at->blocks))
        block_free(at, at->blocks);
    at->allocations = 0;
}
