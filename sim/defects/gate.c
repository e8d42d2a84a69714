/* What a list means for the exit status, beside its baseline and the other shards. */
#include "sim/defects/list.h"

#include <string.h>

static bool is_accepted(const struct defect *old)
{
    return defect_status(old) == STATUS_OPEN || defect_status(old) == STATUS_KNOWN;
}

static bool is_run_of_another(const struct defect_list *list, const struct defect *defect,
                              const struct failure *failure)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        if (other != defect && other->stage != DEFECT_WAITING && other->seed == failure->seed &&
            cause_explains(&other->cause, &failure->run, true))
            return true;
    }
    return false;
}

/* A failure stands for each cause that its faults could reach, until it is examined. If an open
 * defect seems to explain it, only its harsher faults were in doubt. A milder cause that its run
 * has now may have come with the change. */
static bool may_have_waited(const struct defect_list *list, const struct defect *defect)
{
    const struct defect_list *const baseline = list->baseline;

    for (size_t i = 0; i < baseline->waiting_count; i++) {
        const struct failure *const failure = &baseline->waiting[i];
        if (!cause_explains(&defect->cause, &failure->run, true))
            continue;
        const struct defect *const suspect = list_suspect(baseline, failure);
        const bool is_own = failure->seed == defect->seed;
        if (suspect == nullptr ? is_own || !is_run_of_another(list, defect, failure)
                               : is_own && (cause_is_harsher(&defect->cause, &suspect->cause) ||
                                            cause_explains(&suspect->cause, &defect->cause, true)))
            return true;
    }
    return false;
}

/* A partly minimized defect may need only some of its faults. If another one explains it, it more
 * likely repeats that. */
static bool may_shrink_to(const struct defect_list *baseline, const struct defect *old,
                          const struct cause *cause)
{
    bool may = old->stage == DEFECT_EXAMINED && cause_needs(cause) != 0 &&
               (cause_needs(cause) & ~cause_needs(&old->cause)) == 0 &&
               cause_explains(cause, &old->cause, false);

    for (size_t i = 0; i < baseline->count && may; i++) {
        const struct defect *const other = baseline->defects[i];
        may = other == old || !defect_is_understood(other) ||
              !cause_explains(&other->cause, &old->cause, false);
    }
    return may;
}

/* An entry that waits is old whatever its status, because nothing can verify it. A crash with its
 * own message mostly has one cause. */
bool defect_is_old(const struct defect_list *list, const struct defect *defect)
{
    const struct defect_list *const baseline = list->baseline;
    const bool waits = defect->stage == DEFECT_WAITING;
    bool has_twin = false;

    if (baseline == nullptr)
        return false;
    for (size_t i = 0; i < baseline->count; i++) {
        const struct defect *const old = baseline->defects[i];
        if (strcmp(old->cause.symptom, defect->cause.symptom) != 0 && old->id != defect->id)
            continue;
        if (old->stage == DEFECT_WAITING)
            has_twin |= waits || (is_accepted(old) && cause_is_specific(&old->cause));
        else if (old->id == defect->id)
            return is_accepted(old) || (defect_status(old) == STATUS_UNVERIFIED &&
                                        list_twin(baseline, old, &old->cause) != nullptr);
        else
            has_twin |= !waits && is_accepted(old) &&
                        (cause_is_same(&old->cause, &defect->cause) ||
                         may_shrink_to(baseline, old, &defect->cause));
    }
    return has_twin || (!waits && may_have_waited(list, defect));
}

static bool is_inherited(const struct defect *defect)
{
    return defect->origin.id != 0 && defect->origin.id == defect->id;
}

bool symptom_is_old(const struct defect_list *list, const char *symptom)
{
    for (size_t i = 0; list->baseline != nullptr && i < list->baseline->count; i++) {
        const struct defect *const old = list->baseline->defects[i];
        if (is_accepted(old) && strcmp(old->cause.symptom, symptom) == 0)
            return true;
    }
    return false;
}

static bool is_surely_new(const struct defect_list *list, const struct defect *defect)
{
    return defect->is_new && (defect->stage == DEFECT_MINIMIZED || defect->work.is_spent ||
                              is_inherited(defect) || !symptom_is_old(list, defect->cause.symptom));
}

bool gate_hangs_on(const struct defect_list *list, const struct defect *defect)
{
    bool hangs = defect->stage == DEFECT_EXAMINED && defect->is_new;

    if (!list->only_new)
        return false;
    for (size_t i = 0; i < list->waiting_count && defect->stage == DEFECT_WAITING; i++) {
        const struct failure *const failure = &list->waiting[i];
        hangs |= strcmp(failure->run.symptom, defect->cause.symptom) == 0 &&
                 (!failure->is_inherited || list_is_contested(list, failure));
    }
    for (size_t i = 0; i < list->count && hangs; i++)
        hangs = !is_surely_new(list, list->defects[i]);
    return hangs;
}

static bool is_of_other_shard(const struct defect_list *list, uint64_t key)
{
    return list->shard.count > 1 && list->fork.baseline != 0 &&
           key % list->shard.count + 1 != list->shard.number;
}

bool list_shares(const struct defect_list *list, const struct defect *defect)
{
    return is_inherited(defect) && is_of_other_shard(list, defect->number - 1);
}

/* One shard has all failures of a symptom, so that it can tell when none fails any more. */
bool list_shares_failure(const struct defect_list *list, const struct failure *failure)
{
    return failure->is_inherited &&
           is_of_other_shard(list,
                             octo_hash(failure->run.symptom, strlen(failure->run.symptom), 0)) &&
           !list_is_contested(list, failure);
}

bool list_leaves(const struct defect_list *list, const struct defect *defect)
{
    return list_shares(list, defect) || (list->only_new && is_inherited(defect));
}

/* Only a plan with a rate can show a fix, so no change could verify such a defect. */
static bool stays_unverified(const struct defect_list *list, const struct defect *defect)
{
    const struct defect *const old = list_find(list->baseline, defect->number);

    return old != nullptr && old->id == defect->id && defect_status(old) == STATUS_UNVERIFIED &&
           old->failed == 0 && old->triage.mark != MARK_FIXED &&
           defect_status(defect) == STATUS_UNVERIFIED && defect->work.is_replayed;
}

bool gate_ignores(const struct defect_list *list, const struct defect *defect)
{
    return list->only_new && !(defect->work.fails_anew && defect->state == DEFECT_PASSED) &&
           (defect_is_old(list, defect) || stays_unverified(list, defect));
}

enum gate defect_gate(const struct defect_list *list, const struct defect *defect)
{
    const enum defect_status status = defect_status(defect);

    if (defect->is_foreign || (status != STATUS_OPEN && status != STATUS_UNVERIFIED) ||
        gate_ignores(list, defect))
        return defect->work.is_owed ? GATE_UNVERIFIED : GATE_PASSES;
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
