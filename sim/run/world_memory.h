/* The memory in which a world is created. Private to sim/. */
#ifndef OCTO_SIM_RUN_WORLD_MEMORY_H
#define OCTO_SIM_RUN_WORLD_MEMORY_H

#include "sim/sim.h"
#include "sim/base/clock.h"

/* Reserved address space. Only the pages that are touched use memory. */
struct sim_block {
    void *base; /* page aligned */
    size_t size;
};

/* sim_block_map reserves space for a world with these options and a plan of `lines` lines, at any
 * address other than `apart` (NULL: anywhere). It returns false if the mapping fails. */
bool sim_block_map(struct sim_block *block, const struct octo_sim_options *options, uint32_t lines,
                   const void *apart) OCTO_MUST_USE;
void sim_block_unmap(struct sim_block *block);

/* sim_block_fill overwrites the first `bytes` bytes of the block, or at most all of it, with
 * `pattern`. */
void sim_block_fill(const struct sim_block *block, uint8_t pattern, size_t bytes);

/* sim_shared_map returns zeroed memory that forked processes share, or NULL with errno set.
 * sim_shared_unmap accepts NULL. */
void *sim_shared_map(size_t size);
void sim_shared_unmap(void *memory, size_t size);

/* sim_resident_bytes returns the private memory that this process has in use, or 0 if that is not
 * known. */
uint64_t sim_resident_bytes(void);

/* sim_stack_fill writes pattern over the stack below the caller, where later calls will have their
 * variables. */
void sim_stack_fill(uint8_t pattern);

#endif
