/* The order in which --findings takes the seeds.
 *
 * A group has one file system and one value of each variable, and a costly server may get no more
 * runs. So a new search begins with a part of each of its first groups. Those parts have all
 * strategies in their usual order. */
#include "sim/findings/session.h"

#define MIXED_GROUPS 4u
#define MIXED_PART   (PROGRAMS_GROUP_SEEDS / MIXED_GROUPS)
#define MIXED_SEEDS  (PROGRAMS_GROUP_SEEDS * MIXED_GROUPS)

uint64_t order_seed(const struct defect_list *list, uint64_t place)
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

uint64_t order_group(const struct defect_list *list, uint64_t place)
{
    return programs_start_group(order_seed(list, place));
}

/* A range that lacks some of the mixed seeds is searched in ascending order. */
void order_begin(struct defect_list *list, struct sim_arguments *arguments)
{
    const bool may_mix =
        arguments->last - arguments->first >= MIXED_SEEDS - 1 && !sim_runs_test(arguments);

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
