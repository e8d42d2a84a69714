#include "sim/findings/list.h"

#include "sim/base/arrays.h"
#include "sim/base/texts.h"

#include <ctype.h>
#include <inttypes.h>

#define PLAIN_EVERY   16u /* One seed in so many leaves out nothing. */
#define FREQUENT_RUNS 3u
#define WIDE_STRAYS   2u /* After so many, a cause is taken as `wide`. */
#define REFUSALS_MOST 3u /* An entry gives up after the minimizer has refused so many runs. */
#define KEPT_MOST \
    8u /* It then keeps no more failures than this, or the state would grow for ever. */
#define RETRIES_MOST 2u
#define SLUG_BYTES   40u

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
    free(defect->told_plan);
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

static bool is_understood(const struct defect *defect)
{
    return defect->stage != DEFECT_WAITING && defect->status == DEFECT_OPEN;
}

static fault_set preventer_of(const struct defect_list *list, const struct defect *defect,
                              bool *is_broad)
{
    return cause_preventer(&defect->cause, defect->strays >= WIDE_STRAYS, list->runs_with,
                           is_broad);
}

/* No seed can leave out a defect that needs no fault, so it would explain every run with its
 * symptom. A few of those are examined all the same. */
static bool wants_sample(const struct defect_list *list, const struct defect *defect)
{
    bool is_broad;

    return preventer_of(list, defect, &is_broad) == 0 &&
           test_of_signature(defect->cause.symptom) == NULL && !defect->is_known &&
           defect->runs >> 2 * octo_min_u64(defect->strays + 1, 31) != 0;
}

static bool explains(const struct defect *defect, const struct failure *failure)
{
    const bool was_avoided = defect->number < DEFECT_RULES_MAX && defect->strays == 0 &&
                             (failure->steering.rules >> defect->number & 1) != 0;

    return is_understood(defect) && !was_avoided &&
           cause_explains(&defect->cause, &failure->run, defect->strays >= WIDE_STRAYS);
}

/* Of several defects, the one with the most needs is the likeliest. */
static struct defect *explainer_of(const struct defect_list *list, const struct failure *failure)
{
    struct defect *best = NULL;

    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (explains(defect, failure) &&
            (best == NULL || cause_need_count(&defect->cause) > cause_need_count(&best->cause)))
            best = defect;
    }
    return best;
}

static void run_count(struct defect *defect, const struct failure *failure)
{
    defect->runs++;
    defect->is_unlisted |= !failure->is_old;
    defect->shared =
        (defect->shared != 0 ? defect->shared : ~defect->shared) & failure->run.classes;
    if (!failure->is_old &&
        (!defect->has_spare || cause_is_milder(&failure->run, &defect->spare.run))) {
        defect->spare = *failure;
        defect->has_spare = true;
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
    if (entry->status != DEFECT_OPEN) {
        entry->status = DEFECT_OPEN;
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

    if (defect != NULL && (!wants_sample(list, defect) || entry != NULL)) {
        run_count(defect, failure);
        return;
    }
    if (entry != NULL && entry->status == DEFECT_OPEN && !entry->is_known &&
        (entry->is_spent || list_mildest(list, entry, false) == NULL) &&
        entry->runs - entry->unkept >= KEPT_MOST)
        entry->unkept++;
    else
        list_wait(list, failure);
    entry_count(list, failure);
}

/* A failure stays while its entry is busy, because a worker may be examining it. */
void list_settle(struct defect_list *list)
{
    size_t kept = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (list->defects[i]->stage == DEFECT_WAITING && list->defects[i]->status == DEFECT_OPEN)
            list->defects[i]->runs = list->defects[i]->unkept;
    }
    for (size_t i = 0; i < list->waiting_count; i++) {
        const struct failure failure = list->waiting[i];
        const struct defect *const entry = entry_find(list, failure.run.symptom);
        struct defect *const defect =
            entry != NULL && entry->is_busy ? NULL : explainer_of(list, &failure);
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

static bool has_kin(const struct defect_list *list, const struct defect *entry)
{
    bool has = false;

    for (size_t i = 0; i < list->count; i++)
        has |= is_understood(list->defects[i]) &&
               strcmp(list->defects[i]->cause.symptom, entry->cause.symptom) == 0;
    return has;
}

/* ---- Causes ---------------------------------------------------------------------------------- */

struct defect *list_twin(const struct defect_list *list, const struct defect *defect,
                         const struct cause *cause)
{
    struct defect *twin = NULL;

    for (size_t i = 0; i < list->count && (twin == NULL || twin->status != DEFECT_OPEN); i++) {
        struct defect *const other = list->defects[i];
        if (other != defect && other->stage != DEFECT_WAITING &&
            cause_is_same(&other->cause, cause))
            twin = other;
    }
    return twin;
}

void list_absorb(struct defect *twin, const struct cause *cause, uint64_t runs)
{
    twin->runs += runs;
    twin->strays++;
    if (cause->places[0] != '\0' && strlen(cause->places) < strlen(twin->cause.places))
        memcpy(twin->cause.places, cause->places, sizeof cause->places);
}

/* A higher rank goes first. A frequent failure hides the most, and a new symptom tells the most.
 * Another run with a known crash message tells the least. A cause that includes another one may
 * have kept a fault by chance, so shrinking its plan can show that it is a duplicate. */
static uint64_t rank_of(const struct defect_list *list, const struct defect *defect)
{
    bool includes = false;

    if (defect->is_busy || defect->is_spent || defect->is_known || defect->status != DEFECT_OPEN)
        return 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        includes |= other != defect && is_understood(other) &&
                    cause_explains(&other->cause, &defect->cause, true);
    }
    if (defect->stage == DEFECT_WAITING) {
        const uint64_t weight = !has_kin(list, defect)              ? 8
                                : cause_is_specific(&defect->cause) ? 1
                                                                    : 4;
        return list_mildest(list, defect, false) == NULL ? 0 : 3 + defect->runs * weight;
    }
    if (defect->stage == DEFECT_EXAMINED)
        return includes ? 3 : 2;
    return 2 * defect->failed < defect->tries && defect->has_spare &&
           defect->retries < RETRIES_MOST;
}

struct defect *list_next(const struct defect_list *list)
{
    struct defect *best = NULL;
    uint64_t highest = 0;

    for (size_t i = 0; i < list->count; i++) {
        const uint64_t rank = rank_of(list, list->defects[i]);
        if (rank > highest ||
            (best != NULL && rank == highest && list->defects[i]->turns < best->turns)) {
            highest = rank;
            best = list->defects[i];
        }
    }
    return best;
}

/* ---- Steering -------------------------------------------------------------------------------- */

/* A rule that has let its own defect through is too narrow. */
static bool follows_rule(const struct defect *defect)
{
    return defect->rule.rule != 0 && defect->strays == 0 && defect->number < DEFECT_RULES_MAX;
}

/* Each rule and each set of classes draws by itself, so that some seeds allow one but not the
 * others. A draw for each defect would hardly ever allow what several need. */
struct steering list_steer(const struct defect_list *list, uint64_t seed)
{
    struct steering steering = {0, 0};

    for (size_t i = 0; i < list->count && octo_mix(seed) % PLAIN_EVERY != 0; i++) {
        const struct defect *const defect = list->defects[i];
        bool is_broad;
        const fault_set classes = preventer_of(list, defect, &is_broad);
        const uint64_t eighths = follows_rule(defect)           ? 7
                                 : defect->runs < FREQUENT_RUNS ? 5
                                 : is_broad                     ? 6
                                                                : 7;
        const uint64_t key = follows_rule(defect) ? defect->number : octo_mix(classes);
        if (!is_understood(defect) || octo_mix(octo_mix(seed) + key) % 8 >= eighths)
            continue;
        if (follows_rule(defect) && __builtin_popcountll(steering.rules) < (int)OMISSION_RULES_MAX)
            steering.rules |= UINT64_C(1) << defect->number;
        else
            steering.classes |= classes;
    }
    /* The last restart follows all other checks, so a seed gains nothing from having none. */
    if ((steering.classes & FAULT_SET_LAST) == FAULT_SET_LAST)
        steering.classes &= ~FAULT_SET(LAST_KILL);
    return steering;
}

const char *list_left_out(const struct defect_list *list, const struct defect *defect,
                          char text[CAUSE_TEXT_BYTES])
{
    char words[FAULT_SET_BYTES + AVOIDANCE_TEXT_BYTES];
    bool is_broad;
    const fault_set classes = preventer_of(list, defect, &is_broad);

    if (!is_understood(defect) || (classes == 0 && !follows_rule(defect)))
        return NULL;
    if (follows_rule(defect) && defect->rule.rule == AVOID_LOSS)
        (void)snprintf(text, CAUSE_TEXT_BYTES, "most seeds now leave out %s",
                       begins_with(defect->rule.files, "any ") ? "every loss at its files"
                                                               : "that loss");
    else if (follows_rule(defect))
        (void)snprintf(text, CAUSE_TEXT_BYTES, "most seeds now keep to a rule: %.700s",
                       avoidance_text(&defect->rule, words));
    else
        (void)snprintf(text, CAUSE_TEXT_BYTES, "most seeds now leave out %.700s",
                       cause_preventer_words(classes, words));
    return text;
}

void list_omission(const struct defect_list *list, struct steering steering, struct omission *out)
{
    out->classes = steering.classes;
    out->rule_count = 0;
    for (size_t i = 0; i < list->count && out->rule_count < OMISSION_RULES_MAX; i++) {
        const struct defect *const defect = list->defects[i];
        if (defect->number < DEFECT_RULES_MAX && (steering.rules >> defect->number & 1) != 0 &&
            defect->rule.rule != 0)
            out->rules[out->rule_count++] = defect->rule;
    }
}
