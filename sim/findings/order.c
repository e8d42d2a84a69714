/* The order in which --findings takes the seeds.
 *
 * A group has one file system and one value of each variable, and a costly server may get no more
 * runs. So a new search begins with a part of each of its first groups. Those parts have all
 * strategies in their usual order.
 *
 * The places of a shard count only its own seeds, from the first seed of all shards. */
#include "sim/findings/session.h"

#include "sim/defects/merge.h"

#define MIXED_GROUPS 4u
#define MIXED_PART   (PROGRAMS_GROUP_SEEDS / MIXED_GROUPS)
#define MIXED_SEEDS  (PROGRAMS_GROUP_SEEDS * MIXED_GROUPS)

static uint64_t mixed_place(const struct defect_list *list, uint64_t place)
{
    const uint64_t at = place - list->first_seed, rest = PROGRAMS_GROUP_SEEDS - MIXED_PART;

    if (at >= list->mixed)
        return place;
    if (at < PROGRAMS_GROUP_SEEDS)
        return place + at / MIXED_PART * PROGRAMS_GROUP_SEEDS;
    const uint64_t group = (at - PROGRAMS_GROUP_SEEDS) / rest;
    const uint64_t nth = (at - PROGRAMS_GROUP_SEEDS) % rest;
    return list->first_seed + group * PROGRAMS_GROUP_SEEDS + nth +
           (nth >= group * MIXED_PART ? MIXED_PART : 0);
}

uint64_t order_seed(const struct defect_list *list, uint64_t place)
{
    const uint64_t mixed = mixed_place(list, place);

    return list->shard.count != 0 ? shard_seed(&list->shard, mixed - list->shard.first) : mixed;
}

uint64_t order_group(const struct defect_list *list, uint64_t place)
{
    return programs_start_group(order_seed(list, place));
}

static bool range_may_mix(const struct sim_arguments *arguments)
{
    return arguments->last - arguments->first >= MIXED_SEEDS - 1 && !sim_runs_test(arguments);
}

/* A range that lacks some of the mixed seeds is searched in ascending order. */
static void whole_begin(struct defect_list *list, struct sim_arguments *arguments)
{
    const bool may_mix = range_may_mix(arguments);
    if (list->mixed != MIXED_SEEDS || list->next_seed - list->first_seed >= MIXED_SEEDS) {
        list->mixed = 0;
    } else if (!may_mix || arguments->first != list->first_seed) {
        list->next_seed = octo_min_u64(list->next_seed, list->first_seed + MIXED_PART);
        list->mixed = 0;
    }
    if (arguments->first < list->first_seed || arguments->first > list->next_seed ||
        list->runs == 0) {
        list->first_seed = list->next_seed = arguments->first;
        list->mixed = may_mix ? MIXED_SEEDS : 0;
    } else if (list->next_seed <= arguments->last) {
        arguments->first = list->next_seed;
    }
}

/* All shards of a baseline choose the same. Each needs a seed, and gets whole groups if it can. */
static void shard_choose(struct defect_list *list, const struct sim_arguments *arguments)
{
    const uint64_t end = list_seeds_end(list), block = shard_block(&arguments->options);
    const bool goes_on = list->runs > 0 && arguments->first >= list->first_seed &&
                         arguments->first <= end && end <= arguments->last &&
                         arguments->last - end >= arguments->shards - 1;
    const uint64_t first = goes_on ? end : arguments->first;
    const bool has_groups = arguments->last - first >= block * arguments->shards - 1;

    list->shard = (struct shard){arguments->shard, arguments->shards,
                                 .block = has_groups ? (uint32_t)block : 1, .first = first};
    list->first_seed = goes_on ? list->first_seed : first;
    list->next_seed = first;
    list->mixed = list->runs == 0 ? MIXED_SEEDS : 0;
}

static bool shard_goes_on(const struct shard *shard, const struct sim_arguments *arguments)
{
    return shard->count == arguments->shards && shard->number == arguments->shard &&
           arguments->first <= shard->first && shard->first <= arguments->last &&
           shard_seed(shard, 0) <= arguments->last;
}

static void shard_begin(struct defect_list *list, struct sim_arguments *arguments)
{
    if (list->shard.count == 0)
        shard_choose(list, arguments);
    const uint64_t whole = octo_min_u64(arguments->last - list->shard.first, INT64_MAX / 2) + 1;
    arguments->first = list->shard.first;
    arguments->last = list->shard.first + shard_share(&list->shard, whole) - 1;
    if (!range_may_mix(arguments) || list->mixed != MIXED_SEEDS)
        list->mixed = 0;
    if (list->next_seed >= arguments->first && list->next_seed <= arguments->last)
        arguments->first = list->next_seed;
}

void order_begin(struct defect_list *list, struct sim_arguments *arguments)
{
    if (list->shard.count != 0 && !shard_goes_on(&list->shard, arguments))
        list_shard_end(list);
    (arguments->shards != 0 ? shard_begin : whole_begin)(list, arguments);
}
