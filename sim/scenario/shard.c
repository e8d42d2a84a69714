/* A position counts seeds from the beginning of the block that has the first seed. */
#include "sim/scenario/shard.h"

#include "common/command/command.h"
#include "sim/scenario/programs.h"

bool shard_parse(const char *text, uint32_t *number, uint32_t *count)
{
    uint64_t nth, all;
    const char *const rest = command_digits(text, &nth);

    if (rest == nullptr || *rest != '/' || nth == 0 ||
        !command_number(rest + 1, nth, SHARDS_MAX, &all))
        return false;
    *number = (uint32_t)nth;
    *count = (uint32_t)all;
    return true;
}

uint32_t shard_block(const struct octo_sim_options *scenario)
{
    struct octo_sim_options options = *scenario;

    octo_sim_options_seed(&options, 1);
    return programs_start_is_shared(&options) ? PROGRAMS_GROUP_SEEDS : 1;
}

/* A scenario may have only one group, so the scenarios begin at different shards. */
static uint64_t turn_of(const struct shard *shard)
{
    return (shard->number - 1 + (shard->block > 1 ? shard->scenario : 0)) % shard->count;
}

static uint64_t first_position(const struct shard *shard)
{
    return (shard->first + shard->block - 1) % shard->block;
}

/* Counts the shard's positions below this one. */
static uint64_t owned_below(const struct shard *shard, uint64_t position)
{
    const uint64_t round = (uint64_t)shard->block * shard->count;
    const uint64_t begin = turn_of(shard) * shard->block;

    return position / round * shard->block +
           octo_min_u64(octo_max_u64(position % round, begin) - begin, shard->block);
}

uint64_t shard_share(const struct shard *shard, uint64_t whole)
{
    return owned_below(shard, first_position(shard) + whole) -
           owned_below(shard, first_position(shard));
}

uint64_t shard_seed(const struct shard *shard, uint64_t index)
{
    const uint64_t owned = owned_below(shard, first_position(shard)) + index;
    const uint64_t block = owned / shard->block * shard->count + turn_of(shard);

    return shard->first + (block * shard->block + owned % shard->block - first_position(shard));
}

bool shard_owns(const struct shard *shard, uint64_t seed)
{
    const uint64_t first = (shard->first + shard->block - 1) / shard->block;

    return (seed + shard->block - 1) / shard->block % shard->count ==
           (first + turn_of(shard)) % shard->count;
}
