#include "sim/defects/merge.h"

#include "sim/defects/state.h"

struct defect_list *list_copy(const struct defect_list *list)
{
    struct defect_list *const copy = calloc(1, sizeof *copy);
    char *const text = state_text(list), error[STATE_ERROR_BYTES];

    octo_assert(copy != nullptr);
    const bool read = state_read(copy, text, error);
    octo_assert(read);
    free(text);
    return copy;
}

uint64_t list_digest(const struct defect_list *list)
{
    char *const text = state_text(list);
    const uint64_t digest = octo_hash(text, strlen(text), 0) | 1;

    free(text);
    return digest;
}

/* The seeds of a shard, and the mixed ones, are not in the order of their places. A list of
 * version 1 has no `seed_end`. */
uint64_t list_seeds_end(const struct defect_list *list)
{
    if (list->shard.count != 0)
        return octo_max_u64(list->seed_end, list->shard.first);
    return octo_max_u64(octo_max_u64(list->seed_end, list->next_seed),
                        list->seed_end == 0 ? list->first_seed + list->mixed : 0);
}

void list_shard_end(struct defect_list *list)
{
    if (list->shard.count == 0)
        return;
    list->next_seed = list_seeds_end(list);
    list->mixed = 0;
    list->shard = (struct shard){};
}

/* The sample of a defect's runs begins anew, because the programs may have another mistake now. */
void list_fork(struct defect_list *list, bool shares)
{
    const struct defect_list *const baseline = list->baseline;

    if (shares)
        list_shard_end(list);
    keys_clear(&list->fork.inherited);
    list->fork = (struct fork){true, shares ? list_digest(baseline) : 0, baseline->runs,
                               baseline->undecided, .inherited = {}};
    list_ids_add(baseline, &list->fork.inherited);
    for (size_t i = 0; i < list->waiting_count; i++)
        list->waiting[i].is_inherited =
            keys_have(&list->fork.inherited, failure_id(&list->waiting[i]));
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        const struct defect *const old = list_find(baseline, defect->number);
        defect->origin = old != nullptr && old->id == defect->id
                             ? (struct origin){old->id, old->runs, old->proof.programs, old->state,
                                               .is_tried = false}
                             : (struct origin){};
        defect->samples = 0;
    }
    list_begin(list);
}

uint64_t list_shard_id(const struct defect_list *one, uint32_t number)
{
    return octo_mix(octo_mix(one->fork.baseline + one->shard.count) + number);
}
