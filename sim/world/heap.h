/* These are the checked heaps of simulated processes. This is private to sim/. The engine decides
 * which allocations fail, and how damage is reported.
 *
 *     padding for alignment | struct heap_block | the caller's bytes | red zone
 *
 * New and freed bytes are filled with patterns, so a program that reads them goes wrong in the same
 * way in every run. All heaps of a world share one store, in which a freed block stays unused until
 * 256 KiB more have been freed. A write to it is found when it is reused, or by heap_store_check.
 */
#ifndef OCTO_SIM_WORLD_HEAP_H
#define OCTO_SIM_WORLD_HEAP_H

#include "sim/world/world.h"

#define HEAP_FREED_BYTE 0xddu
#define HEAP_CLASSES    38u

enum heap_state { HEAP_LIVE = 0xa110, HEAP_FREED = 0xf4ee };

struct heap_block {
    struct heap_block *next; /* next block of the heap, or of the size class's free list */
    union {
        struct heap_block *previous; /* while it is live */
        uint64_t freed_at;           /* the store's freed_bytes when it was freed */
    };
    uint32_t size;
    uint32_t event;   /* It was allocated or freed in this event. */
    uint16_t padding; /* This many bytes of the capacity precede the struct. */
    uint8_t size_class, node;
    uint16_t site;  /* defined by the engine */
    uint16_t state; /* enum heap_state, XORed with a hash of the members from `size` on */
};
static_assert(sizeof(struct heap_block) == 32, "the caller's bytes are aligned to 32");

/* The engine sets the first three members, and zeroes the others. */
struct heap_store {
    struct octo_world *world;
    uint8_t fresh_byte;
    uint32_t pattern_bytes; /* A pattern covers at most this much of a block. */
    uint64_t freed_bytes;
    struct heap_block *oldest[HEAP_CLASSES], *newest[HEAP_CLASSES]; /* the free lists */
};

/* These are the live blocks of one process. A zeroed struct is empty. */
struct heap_blocks {
    struct heap_block *newest;
    uint64_t bytes;
};

struct heap_request {
    size_t size, alignment; /* The alignment is a power of two up to 4096, or 0. */
    octo_node_id node;
    uint16_t site;
};

/* heap_block_take allocates a block. It returns NULL if the arena is full, or if the block that it
 * would reuse was written to. *damaged is then that block, and otherwise NULL. */
struct heap_block *heap_block_take(struct heap_store *store, struct heap_blocks *heap,
                                   struct heap_request request, struct heap_block **damaged);
void heap_block_give(struct heap_store *store, struct heap_blocks *heap, struct heap_block *block);

/* A damaged header matches neither state, and none of its fields can be trusted.
 * heap_block_is_overrun needs a live block. */
bool heap_block_is(const struct heap_block *block, enum heap_state state);
bool heap_block_is_overrun(const struct heap_block *block);

/* heap_store_check returns a freed block that was written to, or NULL. heap_bytes_are_freed returns
 * true if all of these bytes have the pattern of freed memory. */
struct heap_block *heap_store_check(const struct heap_store *store);
bool heap_bytes_are_freed(const void *bytes, size_t size);

#endif
