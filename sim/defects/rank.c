#include "sim/defects/rank.h"

#include "sim/base/texts.h"
#include "sim/results/tests.h"

#include <stdlib.h>

const char *const harm_names[HARMS] = {"data", "check", "crash", "stall"};

static enum octo_property property_of(const char *symptom)
{
    for (enum octo_property property = 1; property < OCTO_PROPERTY_COUNT; property++) {
        const char *const name = octo_property_text(property);
        if (begins_with(symptom, name) && symptom[strlen(name)] == ':')
            return property;
    }
    return OCTO_PROPERTY_NONE;
}

/* Every property that is not named here is one of safety. */
enum harm harm_of(const char *symptom)
{
    static const enum harm harms[OCTO_PROPERTY_COUNT] = {
        [OCTO_PROPERTY_ALWAYS] = HARM_CHECK,       [OCTO_PROPERTY_MACHINE] = HARM_CHECK,
        [OCTO_PROPERTY_NONE] = HARM_CRASH,         [OCTO_PROPERTY_CRASH] = HARM_CRASH,
        [OCTO_PROPERTY_ASSERT] = HARM_CRASH,       [OCTO_PROPERTY_HEAP] = HARM_CRASH,
        [OCTO_PROPERTY_BOUNDED] = HARM_CRASH,      [OCTO_PROPERTY_LIVENESS] = HARM_STALL,
        [OCTO_PROPERTY_AVAILABILITY] = HARM_STALL, [OCTO_PROPERTY_STEADY_LEAD] = HARM_STALL,
        [OCTO_PROPERTY_NON_VACUOUS] = HARM_STALL};
    const enum octo_property property = property_of(symptom);

    if (test_of_signature(symptom) != nullptr)
        return HARM_CHECK;
    /* Linked code that dies or loops breaks one of these two. */
    if (property != OCTO_PROPERTY_CRASH && property != OCTO_PROPERTY_MACHINE)
        return harms[property];
    if (strstr(symptom, " exits") == nullptr &&
        strstr(symptom, " does not return from ") != nullptr)
        return HARM_STALL;
    return strstr(symptom, " crashes (") != nullptr ? HARM_CRASH : harms[property];
}

static uint32_t rank_of(const struct defect *defect, bool new_first)
{
    const enum defect_status status = defect_status(defect);
    const uint32_t part = new_first && defect->is_new                            ? 0
                          : status == STATUS_OPEN || status == STATUS_UNVERIFIED ? 1
                          : status != STATUS_FIXED                               ? 2
                                                                                 : 3;

    return part * HARMS + harm_of(defect->cause.symptom);
}

static int ranks_compare(const void *left, const void *right, void *new_first)
{
    const struct defect *const a = *(const struct defect *const *)left;
    const struct defect *const b = *(const struct defect *const *)right;
    const uint32_t first = rank_of(a, *(bool *)new_first), second = rank_of(b, *(bool *)new_first);

    return first != second ? (first > second) - (first < second)
                           : (a->number > b->number) - (a->number < b->number);
}

const struct defect **list_ranked(const struct defect_list *list, bool new_first)
{
    const struct defect **const ranked = calloc(list->count + 1, sizeof(struct defect *));
    size_t count = 0;

    octo_assert(ranked != nullptr);
    for (size_t i = 0; i < list->count; i++) {
        if (!list->defects[i]->is_foreign)
            ranked[count++] = list->defects[i];
    }
    qsort_r(ranked, count, sizeof(struct defect *), ranks_compare, &new_first);
    return ranked;
}
