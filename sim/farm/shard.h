/* Which seeds of a scenario belong to a shard. Private to sim/farm/.
 *
 * The shards take blocks of seeds in turn. A block is a start group if the seeds share their
 * starts, so that only one shard pays for each. Otherwise it is one seed. Seeds are at most 2^63.
 */
#ifndef OCTO_SIM_FARM_SHARD_H
#define OCTO_SIM_FARM_SHARD_H

#include "sim/sim.h"

/* With a scenario's name, this is the key of its `block` in the table meta. The default is 1. */
#define FARM_BLOCK_KEY "shard block %s"

struct farm_shard {
    uint32_t number, count; /* 1 <= number <= count */
    uint32_t scenario;      /* its place in the order of the names */
    uint32_t block;         /* as farm_shard_block returns it */
    uint64_t first;         /* the first seed of the whole farm */
};

uint32_t farm_shard_block(const struct octo_sim_options *scenario);

/* farm_shard_share returns how many of the farm's first `whole` seeds are the shard's.
 * farm_shard_seed returns the shard's seed at an index from 0. farm_shard_owns also accepts a seed
 * below the first. */
uint64_t farm_shard_share(const struct farm_shard *shard, uint64_t whole);
uint64_t farm_shard_seed(const struct farm_shard *shard, uint64_t index);
bool farm_shard_owns(const struct farm_shard *shard, uint64_t seed);

#endif
