#include "sim/defects/list.h"

#include "sim/base/arrays.h"
#include "sim/base/texts.h"
#include "sim/results/tests.h"

#include <ctype.h>
#include <inttypes.h>

constexpr uint32_t REFUSALS_MOST = 3; /* An entry gives up after so many of the minimizer. */
constexpr uint32_t KEPT_MOST = 8;     /* It then keeps no more failures, so the state is bounded. */
constexpr uint32_t DOUBTS_MOST = 16;  /* of an open defect, in one command */
constexpr uint32_t SLUG_BYTES = 40;

/* ---- Entries --------------------------------------------------------------------------------- */

struct defect *list_find(const struct defect_list *list, uint64_t number)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->number == number)
            return list->defects[i];
    }
    return NULL;
}

struct defect *list_add(struct defect_list *list, uint64_t number)
{
    struct defect *const defect = calloc(1, sizeof *defect);
    size_t at = 0;

    octo_assert(defect != NULL);
    defect->number = number != 0 ? number : 1;
    for (; at < list->count && list->defects[at]->number <= defect->number; at++)
        defect->number += list->defects[at]->number == defect->number;
    list->defects = array_grown(list->defects, list->count, sizeof(struct defect *));
    memmove(list->defects + at + 1, list->defects + at,
            (list->count++ - at) * sizeof(struct defect *));
    return list->defects[at] = defect;
}

void list_remove(struct defect_list *list, struct defect *defect)
{
    size_t kept = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i] != defect)
            list->defects[kept++] = list->defects[i];
    }
    list->count = kept;
    free(defect->story);
    free(defect->work.told_plan);
    free(defect);
}

void list_free(struct defect_list *list)
{
    while (list->count > 0)
        list_remove(list, list->defects[0]);
    free(list->defects);
    free(list->waiting);
    *list = (struct defect_list){.count = 0};
}

void list_wait(struct defect_list *list, const struct failure *failure)
{
    list->waiting = array_grown(list->waiting, list->waiting_count, sizeof *list->waiting);
    list->waiting[list->waiting_count++] = *failure;
}

void list_unwait(struct defect_list *list, struct failure *failure)
{
    const size_t later = (size_t)(list->waiting + --list->waiting_count - failure);

    memmove(failure, failure + 1, later * sizeof *failure);
}

void list_dismiss(struct defect_list *list, struct defect *defect)
{
    for (size_t i = list->waiting_count; i-- > 0 && defect->stage == DEFECT_WAITING;) {
        if (strcmp(list->waiting[i].run.symptom, defect->cause.symptom) == 0)
            list_unwait(list, &list->waiting[i]);
    }
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->defects[i]->cause.symptom, defect->cause.symptom) == 0)
            list->defects[i]->proof = (struct proof){};
    }
    list_remove(list, defect);
}

uint64_t list_last_free(const struct defect_list *list)
{
    uint64_t number = DEFECT_RULES_MAX - 1;

    while (number > 0 && list_find(list, number) != NULL)
        number--;
    return number;
}

struct defect *list_open(struct defect_list *list, const char *symptom)
{
    struct defect *const defect = list_add(list, 0);
    char title[CAUSE_TEXT_BYTES];
    char *const name = defect->folder;
    size_t used = (size_t)snprintf(name, DEFECT_FOLDER_BYTES, "%" PRIu64, defect->number);

    (void)snprintf(defect->cause.symptom, sizeof defect->cause.symptom, "%s", symptom);
    defect->is_news = true;
    for (const char *at = cause_title(&defect->cause, title); *at != '\0';) {
        size_t size = 0;
        while (isascii(at[size]) && isalnum(at[size]))
            size++;
        if (used + size >= SLUG_BYTES && strchr(name, '-') != NULL)
            break;
        if (size > 0)
            name[used++] = '-';
        for (size_t i = 0; i < size && used < SLUG_BYTES; i++)
            name[used++] = (char)tolower(at[i]);
        at += size > 0 ? size : 1;
    }
    return defect;
}

/* ---- Failures -------------------------------------------------------------------------------- */

/* A rule that has let its own defect through once is not followed any more. */
static bool seems_to_explain(const struct defect *defect, const struct failure *failure)
{
    const bool was_avoided = defect->number < DEFECT_RULES_MAX && defect->strays == 0 &&
                             (failure->steering.rules >> defect->number & 1) != 0;

    return defect_is_understood(defect) && !was_avoided &&
           cause_explains(&defect->cause, &failure->run,
                          defect_is_wide(defect) && cause_is_specific(&defect->cause));
}

/* Of several defects, one whose faults are as harsh as the run's is the likeliest, and then the one
 * with the most needs. */
struct defect *list_suspect(const struct defect_list *list, const struct failure *failure)
{
    struct defect *best = nullptr;
    uint32_t highest = 0;

    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (!seems_to_explain(defect, failure))
            continue;
        const uint32_t score =
            1 + cause_need_count(&defect->cause) +
            (cause_is_harsher(&failure->run, &defect->cause) ? 0 : FAULT_CLASS_COUNT);
        if (score > highest) {
            best = defect;
            highest = score;
        }
    }
    return best;
}

bool list_is_contested(const struct defect_list *list, const struct failure *failure)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        if ((defect->state == DEFECT_UNTRIED || defect->state == DEFECT_PASSED ||
             defect->state == DEFECT_VERIFIED) &&
            cause_explains(&defect->cause, &failure->run, true))
            return true;
    }
    return false;
}

/* An open defect fails the command anyway, so after many doubts its samples have to do. */
static struct defect *explainer_of(const struct defect_list *list, const struct failure *failure)
{
    struct defect *const defect = list_suspect(list, failure);

    if (defect == nullptr || list_is_contested(list, failure))
        return nullptr;
    return !cause_is_harsher(&failure->run, &defect->cause) ||
                   (!defect->is_known && defect->work.doubts >= DOUBTS_MOST)
               ? defect
               : nullptr;
}

/* The sample grows with the logarithm of the runs. A failed test is its own cause. */
static bool wants_sample(const struct defect *defect)
{
    const uint64_t steps = cause_is_specific(&defect->cause) ? 2 : 1;

    return test_of_signature(defect->cause.symptom) == nullptr &&
           defect->runs >> octo_min_u64(steps * (defect->samples + 1), 63) != 0;
}

static void run_count(struct defect *defect, const struct failure *failure)
{
    struct defect_work *const work = &defect->work;

    defect->runs++;
    work->is_unlisted |= !failure->is_old;
    work->shared = (work->shared != 0 ? work->shared : ~work->shared) & failure->run.classes;
    if (failure->is_old)
        return;
    if (!work->has_spare || cause_is_milder(&failure->run, &work->spare.run)) {
        work->spare = *failure;
        work->has_spare = true;
    }
    if (wants_sample(defect)) {
        work->sample = *failure;
        work->has_sample = true;
    }
}

static struct defect *entry_find(const struct defect_list *list, const char *symptom)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const entry = list->defects[i];
        if (entry->stage == DEFECT_WAITING && strcmp(entry->cause.symptom, symptom) == 0)
            return entry;
    }
    return NULL;
}

static void entry_count(struct defect_list *list, const struct failure *failure)
{
    struct defect *entry = entry_find(list, failure->run.symptom);

    if (entry == NULL) {
        entry = list_open(list, failure->run.symptom);
        memcpy(entry->signature, failure->signature, sizeof entry->signature);
        entry->seed = failure->seed;
        const int size = asprintf(&entry->story, "  Failure: %s\n", failure->why);
        octo_assert(size >= 0);
    }
    if (entry->state != DEFECT_OPEN) {
        defect_step(&entry->state, DEFECT_FAILS);
        entry->runs = entry->unkept = entry->has_plan = entry->has_story = 0;
        entry->is_news = true;
        entry->note[0] = '\0';
    }
    entry->runs++;
}

void list_take(struct defect_list *list, const struct failure *failure)
{
    struct defect *const defect = explainer_of(list, failure);
    struct defect *const entry = entry_find(list, failure->run.symptom);

    if (defect != NULL) {
        run_count(defect, failure);
        return;
    }
    if (entry != NULL && entry->state == DEFECT_OPEN && !entry->is_known &&
        !list_is_contested(list, failure) &&
        (entry->work.is_spent || list_mildest(list, entry, false) == NULL) &&
        entry->runs - entry->unkept >= KEPT_MOST)
        entry->unkept++;
    else
        list_wait(list, failure);
    entry_count(list, failure);
}

/* A failure stays while its entry is busy, because a worker may be examining it. */
static void failures_settle(struct defect_list *list)
{
    size_t kept = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->stage == DEFECT_WAITING && list->defects[i]->state == DEFECT_OPEN)
            list->defects[i]->runs = list->defects[i]->unkept;
    }
    for (size_t i = 0; i < list->waiting_count; i++) {
        const struct failure failure = list->waiting[i];
        const struct defect *const entry = entry_find(list, failure.run.symptom);
        struct defect *const defect =
            entry != NULL && entry->work.is_busy ? NULL : explainer_of(list, &failure);
        if (defect != NULL) {
            run_count(defect, &failure);
        } else {
            entry_count(list, &failure);
            list->waiting[kept++] = failure;
        }
    }
    list->waiting_count = kept;
}

struct failure *list_mildest(const struct defect_list *list, const struct defect *entry, bool any)
{
    struct failure *mildest = NULL;
    uint32_t refused = 0;

    for (size_t i = 0; i < list->waiting_count; i++) {
        struct failure *const failure = &list->waiting[i];
        if (strcmp(failure->run.symptom, entry->cause.symptom) != 0)
            continue;
        refused += failure->is_refused;
        if ((any || !failure->is_refused) &&
            (mildest == NULL || cause_is_milder(&failure->run, &mildest->run)))
            mildest = failure;
    }
    return any || refused < REFUSALS_MOST ? mildest : NULL;
}

fault_set list_shared(const struct defect_list *list, const struct defect *entry)
{
    fault_set shared = ~(fault_set)0;

    for (size_t i = 0; i < list->waiting_count; i++) {
        if (strcmp(list->waiting[i].run.symptom, entry->cause.symptom) == 0)
            shared &= list->waiting[i].run.classes;
    }
    return shared;
}

/* ---- Causes ---------------------------------------------------------------------------------- */

struct defect *list_twin(const struct defect_list *list, const struct defect *defect,
                         const struct cause *cause)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const other = list->defects[i];
        if (other != defect && defect_is_understood(other) && cause_is_same(&other->cause, cause))
            return other;
    }
    return nullptr;
}

/* ---- Fixes ----------------------------------------------------------------------------------- */

/* An entry that waits has no plan to verify. */
void list_begin(struct defect_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        defect_step(&defect->state, DEFECT_COMMAND_BEGINS);
        if (defect->stage == DEFECT_WAITING && defect->state != DEFECT_OPEN)
            defect_step(&defect->state, DEFECT_CANNOT_TELL);
    }
}

bool defect_awaits_replay(const struct defect *defect)
{
    return defect->stage != DEFECT_WAITING && !defect->is_foreign && !defect->work.is_replayed;
}

/* A plan that has all the faults of another defect may have reached its own only through that one.
 * This matters if one change has made both pass, which is clear once all have been replayed. */
static void dependences_note(struct defect_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (defect_awaits_replay(list->defects[i]))
            return;
    }
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        for (size_t k = 0; k < list->count && defect->has_stopped; k++) {
            const struct defect *const other = list->defects[k];
            if (k != i && other->has_stopped && cause_need_count(&other->cause) > 0 &&
                cause_is_met(&other->cause, &defect->cause, false))
                defect->through = other->number;
        }
    }
    for (size_t i = 0; i < list->count; i++)
        list->defects[i]->has_stopped = false;
}

bool defect_owes_seeds(const struct defect *defect)
{
    return defect->state == DEFECT_VERIFIED && defect->through != 0 &&
           defect->proof.aimed < DEFECT_AIMED_SEEDS;
}

/* Says whether a failure that may have the defect's cause has yet to be examined, or has a plan
 * whose further faults may be spare. */
static bool has_contest(const struct defect_list *list, const struct defect *defect)
{
    for (size_t i = 0; i < list->waiting_count; i++) {
        if (cause_explains(&defect->cause, &list->waiting[i].run, true))
            return true;
    }
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        if (other->stage == DEFECT_EXAMINED && other->state == DEFECT_OPEN && !other->is_known &&
            !other->work.is_spent && cause_explains(&defect->cause, &other->cause, false))
            return true;
    }
    return false;
}

static void fix_settle(const struct defect_list *list, struct defect *defect)
{
    const struct defect *const twin = list_twin(list, defect, &defect->cause);
    const bool recurs = twin != nullptr && !twin->is_known;

    if (recurs && defect_may(defect->state, DEFECT_TWIN_FAILS)) {
        defect_step(&defect->state, DEFECT_TWIN_FAILS);
        defect->proof = (struct proof){.programs = defect->proof.programs};
        defect->has_passed = defect->is_news = true;
        (void)snprintf(defect->note, sizeof defect->note,
                       "its plan passes, but that of defect %" PRIu64 " fails with the same cause",
                       twin->number);
    } else if (!recurs && defect->state == DEFECT_RECURS) {
        defect_step(&defect->state, DEFECT_TWIN_GOES);
        defect->note[0] = '\0';
    } else if (defect->state == DEFECT_VERIFIED && !defect->has_stopped &&
               !defect_owes_seeds(defect) && !has_contest(list, defect)) {
        defect_step(&defect->state, DEFECT_IS_CLEARED);
        defect->through = 0;
        defect->is_news = true;
    }
}

/* A defect that recurs no longer contests failures, so those are settled again. */
void list_settle(struct defect_list *list)
{
    bool replays = false;

    dependences_note(list);
    failures_settle(list);
    for (size_t i = 0; i < list->count; i++)
        replays |= defect_awaits_replay(list->defects[i]);
    for (size_t i = 0; i < list->count && !replays; i++) {
        if (!list->defects[i]->work.is_busy)
            fix_settle(list, list->defects[i]);
    }
    failures_settle(list);
}

enum defect_status defect_status(const struct defect *defect)
{
    return defect_state_status(defect->state, defect->is_known);
}

size_t list_count(const struct defect_list *list, enum defect_status status)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++)
        count += !list->defects[i]->is_foreign && defect_status(list->defects[i]) == status;
    return count;
}
