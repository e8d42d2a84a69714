/* The shards of a farm share its seeds. */
#include <criterion/criterion.h>

#include "sim/scenario/shard.h"

#define SEEDS      200u
#define SHARDS_MAX 5u

static bool shares_hold(struct shard shard)
{
    uint64_t taken[SHARDS_MAX + 1] = {0};
    uint32_t previous = 0;
    bool good = true;

    for (uint64_t i = 0; i < SEEDS; i++) {
        const uint64_t seed = shard.first + i;
        uint32_t owner = 0;
        for (shard.number = 1; shard.number <= shard.count; shard.number++) {
            good &= shard_share(&shard, i) == taken[shard.number];
            if (!shard_owns(&shard, seed))
                continue;
            good &= owner == 0 && shard_seed(&shard, taken[shard.number]++) == seed;
            owner = shard.number;
        }
        if (i == 0)
            good &= shard.block == 1 ? owner == 1 : owner != 0;
        else
            good &=
                owner == ((seed - 1) % shard.block == 0 ? previous % shard.count + 1 : previous);
        previous = owner;
    }
    return good;
}

Test(shard, each_block_has_one_owner_and_they_take_turns)
{
    static const uint64_t firsts[] = {0, 1, 2, 16, 17, 1000, INT64_MAX - SEEDS + 1};

    for (size_t i = 0; i < sizeof firsts / sizeof firsts[0]; i++) {
        for (uint32_t count = 1; count <= SHARDS_MAX; count++) {
            for (uint32_t scenario = 0; scenario < 3; scenario++) {
                cr_assert(shares_hold((struct shard){1, count, scenario, 1, firsts[i]}));
                cr_assert(shares_hold((struct shard){1, count, scenario, 16, firsts[i]}));
            }
        }
    }
}

Test(shard, scenarios_of_one_group_are_spread)
{
    for (uint32_t number = 1; number <= 3; number++) {
        uint64_t seeds = 0;
        for (uint32_t scenario = 0; scenario < 3; scenario++)
            seeds += shard_share(&(struct shard){number, 3, scenario, 16, 1}, 16);
        cr_assert_eq(seeds, 16);
    }
}
