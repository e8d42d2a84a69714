/* The heap of a simulated process. It lies in the world's arena, and checks how it is used. */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_HEAP_H
#define OCTO_SIM_OCTO_SERVER_HOST_HEAP_H

#include "sim/octo/server/cluster.h"
#include "sim/world/heap.h"

/* A heap begins with its host, and zeroes otherwise. */
struct heap {
    struct octo_host_node *host;
    struct heap_blocks blocks;
    struct heap_region *regions; /* This lists all large blocks, in use or not. */
    uint64_t allocations;        /* These two count since the process started. */
    uint32_t failing;            /* This many further allocations fail. */
    bool reliable;               /* If this is set, no allocation fails. */
};

/* heaps_store returns the empty store for all heaps of a world. heaps_check asserts that nothing
 * has written to the freed blocks in it. */
struct heap_store heaps_store(struct octo_world *world);
void heaps_check(const struct octo_world *world);

/* heap_interface returns the heap as a server uses it. */
struct octo_heap heap_interface(struct heap *heap);

/* heap_discard frees everything, as the end of a process does. It returns the number of bytes that
 * were still allocated. */
size_t heap_discard(struct heap *heap);

#endif
