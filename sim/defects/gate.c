/* What a list means for the exit status, beside its baseline and the other shards. */
#include "sim/defects/list.h"

#include <string.h>

static bool is_accepted(const struct defect *old)
{
    return defect_status(old) == STATUS_OPEN || defect_status(old) == STATUS_KNOWN;
}

/* A failure that an open defect seems to explain may have any cause, so it stands only for itself.
 */
static bool may_have_waited(const struct defect_list *baseline, const struct defect *defect)
{
    for (size_t i = 0; i < baseline->waiting_count; i++) {
        const struct failure *const failure = &baseline->waiting[i];
        if (cause_explains(&defect->cause, &failure->run, false) &&
            (failure->seed == defect->seed || list_suspect(baseline, failure) == nullptr))
            return true;
    }
    return false;
}

/* An entry that waits is old whatever its status, because nothing can verify it. */
bool defect_is_old(const struct defect_list *list, const struct defect *defect)
{
    const struct defect_list *const baseline = list->baseline;
    const bool waits = defect->stage == DEFECT_WAITING;
    bool has_twin = false;

    if (baseline == nullptr)
        return false;
    for (size_t i = 0; i < baseline->count; i++) {
        const struct defect *const old = baseline->defects[i];
        if (!waits && old->id == defect->id && old->stage != DEFECT_WAITING)
            return is_accepted(old);
        if (old->stage == DEFECT_WAITING)
            has_twin |= waits && strcmp(old->cause.symptom, defect->cause.symptom) == 0;
        else
            has_twin |= !waits && is_accepted(old) && cause_is_same(&old->cause, &defect->cause);
    }
    return has_twin || (!waits && may_have_waited(baseline, defect));
}

bool list_shares(const struct defect_list *list, const struct defect *defect)
{
    return list->shard.count > 1 && list->fork.baseline != 0 && defect->origin.id != 0 &&
           defect->origin.id == defect->id &&
           (defect->number - 1) % list->shard.count + 1 != list->shard.number;
}

enum gate defect_gate(const struct defect_list *list, const struct defect *defect)
{
    const enum defect_status status = defect_status(defect);

    if (defect->is_foreign || status == STATUS_KNOWN || status == STATUS_FIXED ||
        (list->only_new && defect_is_old(list, defect)))
        return GATE_PASSES;
    return status == STATUS_OPEN       ? GATE_FAILS
           : list_shares(list, defect) ? GATE_PASSES
                                       : GATE_UNVERIFIED;
}

size_t list_gate(const struct defect_list *list, enum gate gate)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++)
        count += defect_gate(list, list->defects[i]) == gate;
    return count;
}
