/* Which seeds of a scenario belong to a shard. Private to sim/.
 *
 * The shards take blocks of seeds in turn. A block is a start group if the seeds share their
 * starts, so that only one shard pays for each. Otherwise it is one seed. Seeds are at most 2^63.
 */
#ifndef OCTO_SIM_SCENARIO_SHARD_H
#define OCTO_SIM_SCENARIO_SHARD_H

#include "sim/sim.h"

#define SHARD_WANTS "I/N with 1 <= I <= N, as in 2/4"

constexpr uint32_t SHARDS_MAX = 1000000;

struct shard {
    uint32_t number, count; /* 1 <= number <= count */
    uint32_t scenario;      /* its place in the order of the names */
    uint32_t block;         /* as shard_block returns it */
    uint64_t first;         /* the first seed of the whole search */
};

/* shard_parse takes the value of --shard. */
[[nodiscard]] bool shard_parse(const char *text, uint32_t *number, uint32_t *count);

uint32_t shard_block(const struct octo_sim_options *scenario);

/* shard_share returns how many of the first `whole` seeds are the shard's.
 * shard_seed returns the shard's seed at an index from 0. shard_owns also accepts a seed
 * below the first. */
uint64_t shard_share(const struct shard *shard, uint64_t whole);
uint64_t shard_seed(const struct shard *shard, uint64_t index);
bool shard_owns(const struct shard *shard, uint64_t seed);

#endif
