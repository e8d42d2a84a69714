#include "sim/defects/marks.h"

#include "common/command/command.h"

const char *const defect_marks[] = {"none", "known", "fixed", "open", "duplicate", nullptr};

bool mark_parse(const char *text, uint64_t *number, struct triage *triage)
{
    const char *const rest = command_digits(text, number);

    *triage = (struct triage){.mark = MARK_DUPLICATE};
    if (rest == nullptr || *rest != '=')
        return false;
    for (enum defect_mark mark = MARK_KNOWN; mark < MARK_DUPLICATE; mark++) {
        if (strcmp(rest + 1, defect_marks[mark]) == 0)
            triage->mark = mark;
    }
    return triage->mark != MARK_DUPLICATE ||
           command_number(rest + 1, 1, UINT64_MAX, &triage->original);
}

/* Returns the end of a chain of duplicates, or `stop` if that comes first. A merge may have closed
 * a circle, which has no end. */
static const struct defect *original_of(const struct defect_list *list, const struct defect *defect,
                                        const struct defect *stop)
{
    for (size_t steps = 0; steps < list->count && defect != nullptr; steps++) {
        if (defect == stop || defect->triage.mark != MARK_DUPLICATE)
            return defect;
        defect = list_find(list, defect->triage.original);
    }
    return nullptr;
}

void mark_end(struct defect *defect)
{
    defect->triage = (struct triage){.revision = defect->triage.revision};
}

static bool mark_excuses(const struct defect_list *list, const struct defect *defect)
{
    const struct defect *const original =
        defect->triage.mark == MARK_DUPLICATE ? original_of(list, defect, nullptr) : nullptr;

    return defect->triage.mark == MARK_KNOWN ||
           (original != nullptr && original->state != DEFECT_FIXED);
}

/* A defect gets a second entry if the plan of its first one passes. */
static void twins_excuse(const struct defect_list *list, const struct defect *marked)
{
    for (size_t i = 0; i < list->count && marked->stage != DEFECT_WAITING; i++) {
        struct defect *const twin = list->defects[i];
        twin->is_known |= twin->stage != DEFECT_WAITING && twin->triage.mark == MARK_NONE &&
                          cause_is_same(&marked->cause, &twin->cause);
    }
}

void marks_excuse(struct defect_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        list->defects[i]->is_known =
            list->defects[i]->is_listed || mark_excuses(list, list->defects[i]);
    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->triage.mark == MARK_KNOWN)
            twins_excuse(list, list->defects[i]);
    }
}

void marks_apply(struct defect_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        const enum defect_mark mark = defect->triage.mark;
        if (defect->state == (mark == MARK_FIXED ? DEFECT_OPEN : DEFECT_FIXED) &&
            mark != MARK_DUPLICATE)
            mark_end(defect);
    }
    marks_excuse(list);
}

bool mark_holds(const struct defect_list *list, const struct defect *defect)
{
    bool holds = defect->triage.mark != MARK_NONE;

    for (size_t i = 0; i < list->count; i++)
        holds |= list->defects[i]->triage.original == defect->number;
    return holds;
}

/* Only an examined entry is replayed. All faults of its run stand for the needs of this one. */
static void failures_close(struct defect_list *list, struct defect *entry)
{
    for (size_t i = list->waiting_count; i-- > 0;) {
        if (strcmp(list->waiting[i].run.symptom, entry->cause.symptom) != 0)
            continue;
        if (list->waiting[i].seed == entry->seed)
            entry->cause.classes = list->waiting[i].run.classes;
        (void)keys_add(&list->dismissed, failure_id(&list->waiting[i]));
        list_unwait(list, &list->waiting[i]);
    }
    entry->stage = DEFECT_EXAMINED;
}

/* A verification that has ended is repeated only with other programs, so it keeps its digest. */
static void state_overrule(struct defect_list *list, struct defect *defect, enum defect_mark mark)
{
    const bool reopens = mark == MARK_OPEN || (mark == MARK_KNOWN && defect->state == DEFECT_FIXED);

    if (mark == MARK_FIXED) {
        if (defect->stage == DEFECT_WAITING)
            failures_close(list, defect);
        defect_step(&defect->state, DEFECT_IS_MARKED_FIXED);
        defect->proof = (struct proof){};
        defect->has_passed = true;
    } else if (defect->stage != DEFECT_WAITING && reopens) {
        defect_step(&defect->state, DEFECT_IS_MARKED_OPEN);
        defect->proof = (struct proof){defect->proof.programs, .answer = PROOF_FAILS};
    } else if (defect->triage.mark == MARK_FIXED) {
        defect_step(&defect->state, DEFECT_COMMAND_BEGINS);
        defect->proof = (struct proof){};
    } else {
        return;
    }
    defect->through = 0;
    defect->has_stopped = false;
    defect->note[0] = '\0';
}

const char *mark_set(struct defect_list *list, uint64_t number, const struct triage *triage)
{
    struct defect *const defect = list_find(list, number);
    const struct defect *const original = list_find(list, triage->original);

    if (defect == nullptr || (triage->mark == MARK_DUPLICATE && original == nullptr))
        return "the list has no such defect";
    if (original != nullptr && original_of(list, original, defect) == defect)
        return "it would be a duplicate of itself";
    if (triage->mark == MARK_FIXED && !defect->has_plan)
        return "it has no plan that could show its return; to dismiss it, delete its folder";
    state_overrule(list, defect, triage->mark);
    const uint64_t revision = defect->triage.revision + 1;
    defect->triage = *triage;
    defect->triage.revision = revision;
    defect->is_new = false;
    marks_apply(list);
    return nullptr;
}
