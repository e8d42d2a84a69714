#include "sim/defects/list.h"

#include "sim/base/arrays.h"
#include "sim/base/texts.h"
#include "sim/defects/marks.h"
#include "sim/results/signatures.h"
#include "sim/results/tests.h"

#include <ctype.h>
#include <inttypes.h>

constexpr uint32_t REFUSALS_MOST = 3; /* An entry gives up after so many of the minimizer. */
constexpr uint32_t KEPT_MOST = 8;     /* It then keeps no more failures, so the state is bounded. */
constexpr uint32_t DOUBTS_MOST = 16;  /* of an open defect, in one command */
constexpr uint32_t SLUG_BYTES = 40;

/* ---- Entries --------------------------------------------------------------------------------- */

size_t list_place(const struct defect_list *list, uint64_t number)
{
    size_t at = 0;

    BINARY_SEARCH(at, list->count, list->defects[at]->number >= number);
    return at;
}

struct defect *list_find(const struct defect_list *list, uint64_t number)
{
    const size_t at = list_place(list, number);

    return at < list->count && list->defects[at]->number == number ? list->defects[at] : nullptr;
}

struct defect *list_add(struct defect_list *list, uint64_t number)
{
    struct defect *const defect = calloc(1, sizeof *defect);
    size_t at = list_place(list, number);

    octo_assert(defect != NULL);
    if (number == 0)
        BINARY_SEARCH(at, list->count, list->defects[at]->number > at + 1);
    defect->number = number != 0 ? number : at + 1;
    list->defects = array_grown(list->defects, list->count, sizeof(struct defect *));
    memmove(list->defects + at + 1, list->defects + at,
            (list->count++ - at) * sizeof(struct defect *));
    return list->defects[at] = defect;
}

static void defect_free(struct defect *defect)
{
    free(defect->story);
    free(defect);
}

/* Another defect may get its number. */
void list_remove(struct defect_list *list, struct defect *defect)
{
    size_t kept = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->triage.original == defect->number)
            mark_end(list->defects[i]);
        if (list->defects[i] != defect)
            list->defects[kept++] = list->defects[i];
    }
    list->count = kept;
    defect_free(defect);
}

void list_entries_clear(struct defect_list *list)
{
    while (list->count > 0)
        defect_free(list->defects[--list->count]);
    list->waiting_count = 0;
}

static void contents_free(struct defect_list *list)
{
    list_entries_clear(list);
    free(list->defects);
    free(list->waiting);
    keys_clear(&list->dismissed);
    keys_clear(&list->merged);
    keys_clear(&list->fork.inherited);
    evidence_clear(&list->evidence);
}

void list_baseline_set(struct defect_list *list, struct defect_list *baseline)
{
    octo_assert(baseline == nullptr || baseline->baseline == nullptr);
    if (list->baseline != nullptr)
        contents_free(list->baseline);
    free(list->baseline);
    list->baseline = baseline;
}

void list_free(struct defect_list *list)
{
    contents_free(list);
    list_baseline_set(list, nullptr);
    *list = (struct defect_list){.count = 0};
}

uint64_t failure_id(const struct failure *failure)
{
    const uint64_t parts[] = {failure->seed + failure->steering.step, failure->plan,
                              failure->run.fault_count};

    return octo_hash(failure->run.symptom, strlen(failure->run.symptom),
                     octo_hash(parts, sizeof parts, 0));
}

void list_identify(const struct defect_list *list, struct defect *defect, uint64_t digest)
{
    digest = octo_hash(defect->cause.symptom, strlen(defect->cause.symptom), digest);
    for (bool is_taken = true; is_taken; digest = octo_mix(digest + 1)) {
        defect->id = digest | 1;
        is_taken = keys_have(&list->dismissed, defect->id);
        for (size_t i = 0; i < list->count; i++)
            is_taken |= list->defects[i] != defect && list->defects[i]->id == defect->id;
    }
}

void list_ids_add(const struct defect_list *list, struct keys *ids)
{
    for (size_t i = 0; i < list->count; i++)
        (void)keys_add(ids, list->defects[i]->id);
    for (size_t i = 0; i < list->waiting_count; i++)
        (void)keys_add(ids, failure_id(&list->waiting[i]));
}

void list_see(const struct defect_list *list, struct defect *defect)
{
    defect->last_seen = list->today;
    defect->origin.is_tried = true;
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
        if (strcmp(list->waiting[i].run.symptom, defect->cause.symptom) != 0)
            continue;
        (void)keys_add(&list->dismissed, failure_id(&list->waiting[i]));
        list_unwait(list, &list->waiting[i]);
    }
    (void)keys_add(&list->dismissed, defect->id);
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const other = list->defects[i];
        if (strcmp(other->cause.symptom, defect->cause.symptom) != 0 ||
            other->triage.mark == MARK_FIXED || other->triage.mark == MARK_OPEN)
            continue;
        other->proof = (struct proof){};
        if (other->state == DEFECT_VERIFIED || other->state == DEFECT_FIXED)
            defect_step(&other->state, DEFECT_COMMAND_BEGINS);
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

void defect_folder_name(struct defect *defect)
{
    char title[CAUSE_TEXT_BYTES];
    char *const name = defect->folder;
    size_t used = (size_t)snprintf(name, DEFECT_FOLDER_BYTES, "%" PRIu64, defect->number);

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
    name[used] = '\0';
}

struct defect *list_open(struct defect_list *list, const char *symptom)
{
    struct defect *const defect = list_add(list, 0);

    (void)snprintf(defect->cause.symptom, sizeof defect->cause.symptom, "%s", symptom);
    defect_folder_name(defect);
    list_identify(list, defect, octo_mix(list->runs) + defect->number);
    defect->first_seen = defect->last_seen = list->today;
    defect->is_news = true;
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
            !list_shares(list, defect) && cause_explains(&defect->cause, &failure->run, true))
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
                   (!defect->is_known && !list->only_new && defect->work.doubts >= DOUBTS_MOST)
               ? defect
               : nullptr;
}

/* The sample grows with the logarithm of the runs that are not inherited. A failed test is its own
 * cause. */
static bool wants_sample(const struct defect *defect)
{
    const uint64_t steps = cause_is_specific(&defect->cause) ? 2 : 1;

    return test_of_signature(defect->cause.symptom) == nullptr &&
           (defect->runs - defect->origin.runs) >>
                   octo_min_u64(steps * (defect->samples + 1), 63) !=
               0;
}

static void run_count(const struct defect_list *list, struct defect *defect,
                      const struct failure *failure)
{
    struct defect_work *const work = &defect->work;

    defect->runs++;
    work->is_unlisted |= !failure->is_old;
    work->shared = (work->shared != 0 ? work->shared : ~work->shared) & failure->run.classes;
    if (failure->is_old)
        return;
    list_see(list, defect);
    work->plain_runs += failure->steering.classes == 0 && failure->steering.rules == 0;
    if (!work->has_spare || cause_is_milder(&failure->run, &work->spare.run)) {
        work->spare = *failure;
        work->has_spare = true;
    }
    if (wants_sample(defect)) {
        work->sample = *failure;
        work->has_sample = true;
    }
}

struct defect *list_entry(const struct defect_list *list, const char *symptom)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const entry = list->defects[i];
        if (entry->stage == DEFECT_WAITING && strcmp(entry->cause.symptom, symptom) == 0)
            return entry;
    }
    return NULL;
}

static struct defect *entry_count(struct defect_list *list, const struct failure *failure)
{
    struct defect *entry = list_entry(list, failure->run.symptom);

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
    return entry;
}

/* A suspicion does not recur if a later command only runs its seed again. */
static bool is_same_suspicion(const struct defect *defect, const struct failure *failure)
{
    return defect != nullptr && defect->state == DEFECT_OPEN && defect->runs == 1 &&
           defect->seed == failure->seed && sim_signature_is_suspicion(failure->signature);
}

void list_take(struct defect_list *list, const struct failure *failure)
{
    struct defect *const defect = explainer_of(list, failure);
    struct defect *const entry = list_entry(list, failure->run.symptom);

    if (is_same_suspicion(defect, failure) || is_same_suspicion(entry, failure))
        return;
    if (defect != NULL) {
        run_count(list, defect, failure);
        return;
    }
    if (entry != NULL && entry->state == DEFECT_OPEN && !entry->is_known &&
        !list_is_contested(list, failure) &&
        (entry->work.is_spent || (list_mildest(list, entry, false) == NULL &&
                                  list_mildest(list, entry, true) != nullptr)) &&
        entry->runs - entry->unkept >= KEPT_MOST)
        entry->unkept++;
    else
        list_wait(list, failure);
    struct defect *const counted = entry_count(list, failure);
    if (!failure->is_old)
        list_see(list, counted);
}

/* The user has marked the run of the entry's plan, which may have another cause than the rest. */
static bool is_marked(const struct defect *entry, const struct failure *failure)
{
    return entry->triage.mark != MARK_NONE && entry->seed == failure->seed;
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
        const struct defect *const entry = list_entry(list, failure.run.symptom);
        struct defect *const defect =
            entry != NULL && (entry->work.is_busy || is_marked(entry, &failure))
                ? NULL
                : explainer_of(list, &failure);
        if (defect != NULL) {
            run_count(list, defect, &failure);
        } else {
            (void)entry_count(list, &failure);
            list->waiting[kept++] = failure;
        }
    }
    list->waiting_count = kept;
}

bool failure_is_begun(const struct defect *entry, const struct failure *failure)
{
    return entry->is_begun && entry->has_plan && entry->seed == failure->seed &&
           strcmp(entry->signature, failure->signature) == 0;
}

/* With --only-new, the failures of the baseline show which causes are old. */
static bool goes_first(const struct defect_list *list, const struct defect *entry,
                       const struct failure *a, const struct failure *b)
{
    if (is_marked(entry, a) != is_marked(entry, b))
        return is_marked(entry, a);
    if (list->only_new && a->is_inherited != b->is_inherited)
        return a->is_inherited;
    if (failure_is_begun(entry, a) != failure_is_begun(entry, b))
        return failure_is_begun(entry, a);
    return cause_is_milder(&a->run, &b->run);
}

struct failure *list_mildest(const struct defect_list *list, const struct defect *entry, bool any)
{
    struct failure *mildest = NULL;
    uint32_t refused = 0;

    for (size_t i = 0; i < list->waiting_count; i++) {
        struct failure *const failure = &list->waiting[i];
        if (strcmp(failure->run.symptom, entry->cause.symptom) != 0 ||
            (list_shares_failure(list, failure) && !is_marked(entry, failure)))
            continue;
        refused += failure->is_refused;
        if ((any || !failure->is_refused) &&
            (mildest == NULL || goes_first(list, entry, failure, mildest)))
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
 * whose further faults may be spare. Once the defect is fixed, an open one may take its failures.
 */
static bool has_contest(const struct defect_list *list, const struct defect *defect)
{
    for (size_t i = 0; i < list->waiting_count; i++) {
        if (cause_explains(&defect->cause, &list->waiting[i].run, true) &&
            (defect->state != DEFECT_FIXED || list_suspect(list, &list->waiting[i]) == nullptr))
            return true;
    }
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        if (other->stage == DEFECT_EXAMINED && other->state == DEFECT_OPEN && !other->is_known &&
            !other->work.is_spent && !list_leaves(list, other) &&
            cause_explains(&defect->cause, &other->cause, false))
            return true;
    }
    return false;
}

static void fix_settle(const struct defect_list *list, struct defect *defect)
{
    const struct defect *const twin = list_twin(list, defect, &defect->cause);
    const bool recurs = twin != nullptr && !twin->is_listed;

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

/* Only the list that has verified a defect knows what it still waits for. */
void list_fixes_review(struct defect_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (defect->state != DEFECT_OPEN && defect->state != DEFECT_VERIFIED)
            fix_settle(list, defect);
        if (defect->state == DEFECT_FIXED && has_contest(list, defect))
            defect_step(&defect->state, DEFECT_IS_CONTESTED);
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
    const bool is_suspected = defect->runs <= 1 && defect->triage.mark != MARK_OPEN &&
                              sim_signature_is_suspicion(defect->cause.symptom);

    return defect_state_status(defect->state, defect->is_known ? STATUS_KNOWN
                                              : is_suspected   ? STATUS_SUSPECTED
                                                               : STATUS_OPEN);
}

size_t list_count(const struct defect_list *list, enum defect_status status)
{
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++)
        count += !list->defects[i]->is_foreign && defect_status(list->defects[i]) == status;
    return count;
}
