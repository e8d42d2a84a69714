/* These are the heaps of the nodes (sim/world/heap.h). A report of their misuse names the function
 * that allocated the block, or that made the call. */
#include "sim/engine/node.h"
#include "sim/base/crash_site.h"

#include <execinfo.h>

#define FRESH_BYTE    0xabu
#define ALIGNMENT_MAX 4096u
#define SITES_MAX     256u
#define FRAMES_MAX    16
#define HEAP_CALL     __attribute__((noinline)) /* Its return address is the site. */

struct heap {
    struct heap_store store;
    void *sites[SITES_MAX]; /* These calls have allocated blocks. The first is NULL. */
    uint16_t site_count;
};

struct heap *user_heap_create(struct octo_world *world)
{
    struct heap *const heap = octo_arena_alloc(&world->arena, sizeof *heap);

    if (heap != NULL)
        *heap = (struct heap){
            .store = {.world = world, .fresh_byte = FRESH_BYTE, .pattern_bytes = UINT32_MAX}};
    return heap;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

bool octo_heap_poisoned(const void *bytes, size_t size)
{
    return heap_bytes_are_freed(bytes, size);
}

struct site {
    char text[SIM_SITE_BYTES];
};

/* The frames are return addresses, and each is moved back into its call. */
static struct site site_of(void **frames, int count)
{
    struct site site;

    for (int i = 0; i < count; i++)
        frames[i] = frames[i] != NULL ? (char *)frames[i] - 1 : NULL;
    octo_wrap_suspended = true;
    sim_site(frames, (size_t)count, SIM_SITE_HEAP, site.text);
    octo_wrap_suspended = false;
    return site;
}

/* Names the function that called the heap. `caller` is the return address of that call. */
static struct site call_site(void *caller)
{
    void *frames[FRAMES_MAX];
    const int count = backtrace(frames, FRAMES_MAX);
    int from = 0;

    while (from < count && frames[from] != caller)
        from++;
    return from < count ? site_of(frames + from, count - from) : site_of(&caller, 1);
}

#define ALLOCATED          "%s%s"
#define ALLOCATED_AT(site) (site).text[0] != '\0' ? ", allocated" : "", (site).text

static struct site allocation_site(const struct octo_world *world, const struct heap_block *block)
{
    void *frame = user_of(world)->heap->sites[block->site % SITES_MAX];

    return site_of(&frame, 1);
}

static void freed_write_report(struct octo_world *world, const struct heap_block *block)
{
    if (!heap_block_is(block, HEAP_FREED)) {
        world_break(world, OCTO_PROPERTY_HEAP,
                    "a node has written to freed memory; the bytes before a block are damaged");
        return;
    }
    const struct site site = allocation_site(world, block);
    world_break(world, OCTO_PROPERTY_HEAP,
                "a node has written to freed memory" ALLOCATED "; " SAY_NODE
                " freed the block of %u bytes in event " SAY_EVENT,
                ALLOCATED_AT(site), block->node, block->size, (uint64_t)block->event);
}

static bool live_intact(struct octo_at *at, struct heap_block *block)
{
    if (!heap_block_is(block, HEAP_LIVE)) {
        world_break(
            at->world, OCTO_PROPERTY_HEAP,
            "a node has written outside a block, before its start; the block is one of " SAY_NODE,
            at->id);
        return false;
    }
    if (!heap_block_is_overrun(block))
        return true;
    const struct site site = allocation_site(at->world, block);
    world_break(at->world, OCTO_PROPERTY_HEAP,
                "a node has written outside a block" ALLOCATED "; " SAY_NODE
                " allocated its %u bytes in event " SAY_EVENT,
                ALLOCATED_AT(site), at->id, block->size, (uint64_t)block->event);
    return false;
}

/* Checks the blocks of a node. Their links are followed only from intact headers. */
static bool blocks_intact(struct octo_at *at)
{
    for (struct heap_block *block = at->heap.newest; block != NULL; block = block->next) {
        if (!live_intact(at, block))
            return false;
    }
    return true;
}

bool user_heap_check(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);
    const struct heap_block *const damaged = heap_store_check(&user->heap->store);

    if (damaged != NULL) {
        freed_write_report(world, damaged);
        return false;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!blocks_intact(&user->nodes[id]))
            return false;
    }
    return true;
}

bool user_heap_check_leaks(struct octo_at *at)
{
    const struct heap_block *oldest = NULL;
    uint32_t count = 0;

    user_judged(at->world, CHECK_LEAKS, 1);
    if (!blocks_intact(at))
        return false;
    for (const struct heap_block *block = at->heap.newest; block != NULL;
         block = block->next, count++)
        oldest = block;
    if (oldest == NULL)
        return true;
    const struct site site = allocation_site(at->world, oldest);
    world_break(at->world, OCTO_PROPERTY_HEAP,
                SAY_NODE " leaks memory" ALLOCATED "; it stops with %" PRIu64
                         " bytes in %u blocks, the oldest of which has %u bytes and was allocated "
                         "in event " SAY_EVENT,
                at->id, ALLOCATED_AT(site), at->heap.bytes, count, oldest->size,
                (uint64_t)oldest->event);
    return false;
}

/* Returns the live block of this node that the user's pointer refers to. */
static struct heap_block *block_of(struct octo_at *at, const void *bytes, const char *verb,
                                   void *caller)
{
    const struct octo_arena *const arena = &at->world->arena;
    const uintptr_t offset = (uintptr_t)bytes - (uintptr_t)arena->base;
    const bool inside = offset >= sizeof *at->world && offset < arena->used &&
                        offset % sizeof(struct heap_block) == 0;
    struct heap_block *const block =
        inside ? (struct heap_block *)(arena->base + offset) - 1 : NULL;

    if (block != NULL && heap_block_is(block, HEAP_LIVE) && block->node == at->id)
        return block;
    if (block != NULL && heap_block_is(block, HEAP_FREED))
        octo_at_break(at, OCTO_PROPERTY_HEAP,
                      SAY_NODE " %s a block that is already free%s; " SAY_NODE
                               " freed its %u bytes in event " SAY_EVENT,
                      at->id, verb, call_site(caller).text, block->node, block->size,
                      (uint64_t)block->event);
    if (!blocks_intact(at))
        octo_at_abandon();
    octo_at_break(at, OCTO_PROPERTY_HEAP,
                  SAY_NODE " %s something that is not a block of its heap%s", at->id, verb,
                  call_site(caller).text);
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

    if (world->swarm.allocation_ppm == 0 || world_faults_off(world) ||
        !world_chance(world, &key, world->swarm.allocation_ppm, false, &bits))
        return false;
    record_fault(world, OCTO_FAULT_ALLOCATION_FAILED, at->id, 0, key.identity[0]);
    return true;
}

static uint16_t site_number(struct heap *heap, void *caller)
{
    for (uint16_t i = 1; i <= heap->site_count; i++) {
        if (heap->sites[i] == caller)
            return i;
    }
    if (heap->site_count + 1u == SITES_MAX)
        return 0;
    heap->sites[++heap->site_count] = caller;
    return heap->site_count;
}

static void *allocate(struct octo_at *at, size_t alignment, size_t size, void *caller)
{
    struct heap *const heap = user_of(at->world)->heap;
    struct heap_block *damaged;

    if (alignment == 0 || alignment > ALIGNMENT_MAX || (alignment & (alignment - 1)) != 0)
        octo_at_break(at, OCTO_PROPERTY_ASSERT, SAY_NODE " asks for an alignment of %zu", at->id,
                      alignment);
    if (size > user_of(at->world)->table->heap_bytes_max - at->heap.bytes)
        octo_at_break(at, OCTO_PROPERTY_BOUNDED,
                      SAY_NODE " exceeds `heap_bytes_max`; it holds %" PRIu64
                               " bytes and asks for %zu",
                      at->id, at->heap.bytes, size);
    if (allocation_fails(at))
        return NULL;
    const struct heap_request request = {size, alignment, at->id, site_number(heap, caller)};
    struct heap_block *const block = heap_block_take(&heap->store, &at->heap, request, &damaged);
    if (block != NULL)
        return block + 1;
    if (damaged == NULL)
        octo_at_exhausted(at);
    freed_write_report(at->world, damaged);
    octo_at_abandon();
}

HEAP_CALL void *octo_heap_aligned(struct octo_at *at, size_t alignment, size_t size)
{
    octo_at_check(at, __func__);
    return allocate(at, alignment, size, __builtin_return_address(0));
}

HEAP_CALL void *octo_heap_alloc(struct octo_at *at, size_t size)
{
    octo_at_check(at, __func__);
    return allocate(at, 1, size, __builtin_return_address(0));
}

HEAP_CALL void octo_heap_free(struct octo_at *at, void *bytes)
{
    octo_at_check(at, __func__);
    if (bytes == NULL)
        return;
    struct heap_block *const block = block_of(at, bytes, "frees", __builtin_return_address(0));
    if (!live_intact(at, block))
        octo_at_abandon();
    heap_block_give(&user_of(at->world)->heap->store, &at->heap, block);
}

HEAP_CALL size_t octo_heap_size(struct octo_at *at, const void *bytes)
{
    octo_at_check(at, __func__);
    return bytes != NULL ? block_of(at, bytes, "uses", __builtin_return_address(0))->size : 0;
}

/* A block always moves, which exposes stale pointers to it. */
HEAP_CALL void *octo_heap_realloc(struct octo_at *at, void *old, size_t size)
{
    void *const caller = __builtin_return_address(0);

    octo_at_check(at, __func__);
    const size_t kept =
        old != NULL ? octo_min_u64(block_of(at, old, "uses", caller)->size, size) : 0;
    void *const bytes = allocate(at, 1, size, caller);
    if (bytes == NULL || old == NULL)
        return bytes;
    memcpy(bytes, old, kept);
    octo_heap_free(at, old);
    return bytes;
}

void user_heap_discard(struct octo_at *at)
{
    while (at->heap.newest != NULL && live_intact(at, at->heap.newest))
        heap_block_give(&user_of(at->world)->heap->store, &at->heap, at->heap.newest);
    at->allocations = 0;
}
