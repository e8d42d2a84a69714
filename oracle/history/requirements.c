/* Tracks the values that operations must observe in the register, the operations that can produce
 * them, and the operations that are interchangeable.
 *
 * This cuts short most searches that would otherwise try every order of concurrent writes. The
 * register must not change while a remaining operation has to observe its value, unless another
 * operation can produce that value again before the first one returns. */
#include "oracle/history/search.h"

#define SLOTS_MIN 8u

/* ---- Needs ----------------------------------------------------------------------------------- */

static bool equal(struct octo_history_value a, struct octo_history_value b)
{
    return a.hash == b.hash && a.size == b.size;
}

/* Stands for any value of this size. An absent value has size 0. */
static struct octo_history_value any_of_size(uint64_t size)
{
    return (struct octo_history_value){.hash = SEARCH_SIZE,
                                       .size = size == OCTO_HISTORY_ABSENT ? 0 : size};
}

static uint32_t *slot_of(const struct search *search, struct octo_history_value value)
{
    uint32_t at = (uint32_t)octo_mix(value.hash ^ value.size) & (search->slot_count - 1);

    while (search->need_slots[at] != 0 &&
           !equal(search->needs[search->need_slots[at] - 1].value, value))
        at = (at + 1) & (search->slot_count - 1);
    return &search->need_slots[at];
}

/* Returns SEARCH_NONE, which equals 0 - 1, if no operation needs the value. */
static uint32_t need_find(const struct search *search, struct octo_history_value value)
{
    return *slot_of(search, value) - 1;
}

static uint32_t need_add(struct search *search, struct octo_history_value value)
{
    uint32_t *slot = slot_of(search, value);

    if (*slot == 0) {
        search->needs[search->need_count] =
            (struct search_need){.value = value, .finder = SEARCH_NONE, .maker = SEARCH_NONE};
        search->need_count++;
        *slot = search->need_count;
        search->needs_sizes = search->needs_sizes || value.hash == SEARCH_SIZE;
    }
    return *slot - 1;
}

struct search_held search_needs_of(const struct search *search, struct octo_history_value *value)
{
    const struct search_held held = {
        .value = need_find(search, *value),
        .size = search->needs_sizes ? need_find(search, any_of_size(value->size)) : SEARCH_NONE,
    };

    if (search->merges && held.value == SEARCH_NONE && value->size != OCTO_HISTORY_ABSENT)
        *value = (struct octo_history_value){.hash = SEARCH_UNKNOWN,
                                             .size = search->needs_sizes ? value->size : 1};
    return held;
}

/* ---- Lists ----------------------------------------------------------------------------------- */

static uint32_t *head_of(struct search *search, uint32_t owner, enum search_list list)
{
    if (list == SEARCH_TWINS)
        return &search->operations[owner].twin;
    return list == SEARCH_FINDS ? &search->needs[owner].finder : &search->needs[owner].maker;
}

static void list_remove(struct search *search, uint32_t operation, enum search_list list)
{
    const struct search_link *link = &search->operations[operation].links[list];

    if (link->owner == SEARCH_NONE)
        return;
    if (link->previous == SEARCH_NONE)
        *head_of(search, link->owner, list) = link->next;
    else
        search->operations[link->previous].links[list].next = link->next;
    if (link->next != SEARCH_NONE)
        search->operations[link->next].links[list].previous = link->previous;
}

static void list_restore(struct search *search, uint32_t operation, enum search_list list)
{
    const struct search_link *link = &search->operations[operation].links[list];

    if (link->owner == SEARCH_NONE)
        return;
    if (link->previous == SEARCH_NONE)
        *head_of(search, link->owner, list) = operation;
    else
        search->operations[link->previous].links[list].next = operation;
    if (link->next != SEARCH_NONE)
        search->operations[link->next].links[list].previous = operation;
}

/* Inserts an operation at the head of a list. Lists are built back to front. */
static void list_push(struct search *search, uint32_t operation, enum search_list list,
                      uint32_t owner)
{
    if (owner == SEARCH_NONE)
        return;
    search->operations[operation].links[list] = (struct search_link){
        .owner = owner, .next = *head_of(search, owner, list), .previous = SEARCH_NONE};
    list_restore(search, operation, list);
}

void search_needs_take(struct search *search, uint32_t operation)
{
    for (uint32_t list = 0; list < SEARCH_LISTS; list++)
        list_remove(search, operation, (enum search_list)list);
}

void search_needs_give_back(struct search *search, uint32_t operation)
{
    for (uint32_t list = 0; list < SEARCH_LISTS; list++)
        list_restore(search, operation, (enum search_list)list);
}

/* Returns the first to return of the known operations in a list that may come next, or SEARCH_NONE.
 * A list may have the rest of the history, so this walks the calls before the first return. */
static uint32_t open_first(const struct search *search, enum search_list list, uint32_t owner,
                           bool looks_only)
{
    const struct search_moment *const moments = search->moments;
    uint32_t first = SEARCH_NONE;
    uint64_t returned = OCTO_NEVER;

    for (uint32_t at = moments[0].next; moments[at].other != SEARCH_NONE; at = moments[at].next) {
        const struct search_operation *const operation = &search->operations[moments[at].operation];
        if (operation->links[list].owner == owner && operation->history->returned < returned &&
            (!looks_only || search_looks_only(operation->history))) {
            first = moments[at].operation;
            returned = operation->history->returned;
        }
    }
    return first;
}

/* ---- Who must find what ---------------------------------------------------------------------- */

/* Stores the value or size that an operation must observe. Returns false if several are
 * possible. */
static bool must_find(const struct octo_history_operation *operation,
                      struct octo_history_value *value)
{
    const bool absent = operation->outcomes == OCTO_OUTCOME_MISSING;
    const bool present = operation->outcomes == OCTO_OUTCOME_OK;

    *value = octo_history_absent();
    switch ((enum octo_history_kind)operation->kind) {
    case OCTO_HISTORY_READ:
        if (present)
            *value = operation->value;
        return absent || present;
    case OCTO_HISTORY_CAS:
        if (present)
            *value = operation->expected;
        return absent || present;
    case OCTO_HISTORY_DELETE:
        return absent;
    case OCTO_HISTORY_APPEND:
        *value = operation->before == OCTO_APPEND_BEHIND
                     ? operation->expected
                     : any_of_size(operation->length - operation->value.size);
        return operation->before == OCTO_APPEND_BEHIND ||
               (operation->length != 0 && operation->length >= operation->value.size);
    case OCTO_HISTORY_WRITE:
        return false;
    }
    return false;
}

static uint64_t among_count(const struct octo_history_operation *operation)
{
    return operation->before == OCTO_APPEND_AMONG ? operation->among.count : 0;
}

/* A value that a CAS expects is kept distinct from other values, whatever the outcome. So is a
 * value that an append may follow. */
static void finder_list(struct search *search, uint32_t number)
{
    const struct octo_history_operation *operation = search->operations[number].history;
    struct octo_history_value value;

    if (must_find(operation, &value))
        list_push(search, number, SEARCH_FINDS, need_add(search, value));
    if (operation->kind == OCTO_HISTORY_CAS)
        (void)need_add(search, operation->expected);
    for (uint64_t i = 0; i < among_count(operation); i++)
        (void)need_add(search, operation->among.values[i]);
}

/* Builds the lists in order of return. Among operations with unknown outcomes, only appends that
 * were observed require a value. */
static void finders_list(struct search *search, const uint32_t *returns)
{
    for (uint32_t i = search->known; i < search->count; i++)
        finder_list(search, i);
    for (uint32_t i = search->known; i > 0; i--)
        finder_list(search, returns[i - 1]);
}

/* ---- Who can make it ------------------------------------------------------------------------- */

static bool is_append(const struct octo_history_operation *operation)
{
    return operation->kind == OCTO_HISTORY_APPEND;
}

/* Returns the value that an operation leaves in the register, if it changes it. */
static struct octo_history_value made_by(const struct octo_history_operation *operation)
{
    if (operation->kind == OCTO_HISTORY_DELETE)
        return octo_history_absent();
    if (!is_append(operation) || operation->expected.size == OCTO_HISTORY_ABSENT)
        return operation->value;
    return octo_history_join(operation->expected, operation->value);
}

static void maker_list(struct search *search, uint32_t number)
{
    const struct octo_history_operation *operation = search->operations[number].history;

    if (operation->kind == OCTO_HISTORY_READ || (operation->outcomes & OCTO_OUTCOME_OK) == 0)
        return;
    if (!is_append(operation) || operation->before == OCTO_APPEND_BEHIND) {
        struct octo_history_value made = made_by(operation);
        const struct search_held held = search_needs_of(search, &made);
        list_push(search, number, SEARCH_MAKES, held.value);
        list_push(search, number, SEARCH_SIZES, held.size);
    } else if (operation->length != 0) {
        list_push(search, number, SEARCH_SIZES, need_find(search, any_of_size(operation->length)));
    }
}

/* Builds the lists in order of call, by merging the known and the unknown operations, which are
 * each sorted. */
static void makers_list(struct search *search)
{
    uint32_t known = search->known;
    uint32_t unknown = search->count;

    while (known > 0 || unknown > search->known) {
        const bool take_known = unknown == search->known ||
                                (known > 0 && search->operations[known - 1].history->invoked >
                                                  search->operations[unknown - 1].history->invoked);
        maker_list(search, take_known ? --known : --unknown);
    }
}

/* Records the value that an append produces at each of its possible positions. */
static void among_note(struct search *search, const struct octo_history_operation *operation)
{
    for (uint64_t i = 0; i < among_count(operation); i++) {
        const struct octo_history_value before = operation->among.values[i];
        const uint32_t need = need_find(search, before.size == OCTO_HISTORY_ABSENT
                                                    ? operation->value
                                                    : octo_history_join(before, operation->value));
        if (need != SEARCH_NONE)
            search->needs[need].from_anywhere = true;
    }
}

/* Records which needs an append with an unknown position may meet. Its result is at least as long
 * as its own value. */
static void appends_note(struct search *search)
{
    uint64_t least_value = OCTO_HISTORY_ABSENT;
    uint64_t least_size = OCTO_HISTORY_ABSENT;

    for (uint32_t i = 0; i < search->count; i++) {
        const struct octo_history_operation *operation = search->operations[i].history;
        if (!is_append(operation) || operation->before == OCTO_APPEND_BEHIND)
            continue;
        const uint64_t size = operation->length != 0 ? operation->length : operation->value.size;
        if (operation->before == OCTO_APPEND_ANYWHERE)
            least_value = octo_min_u64(least_value, size);
        if (operation->length == 0)
            least_size = octo_min_u64(least_size, size);
    }
    for (uint32_t i = 0; i < search->need_count; i++) {
        struct search_need *need = &search->needs[i];
        const uint64_t least = need->value.hash == SEARCH_SIZE ? least_size : least_value;
        need->from_anywhere = need->value.size != OCTO_HISTORY_ABSENT && need->value.size >= least;
    }
    for (uint32_t i = 0; i < search->count; i++)
        among_note(search, search->operations[i].history);
}

/* ---- Who does the same ------------------------------------------------------------------------
 */

/* Returns the form in which the search represents a value. */
static struct octo_history_value known_value(const struct search *search,
                                             struct octo_history_value value)
{
    (void)search_needs_of(search, &value);
    return value;
}

/* Returns an operation's effect and answer, as far as the search can distinguish them. */
static struct octo_history_operation effect_of(const struct search *search, uint32_t number)
{
    struct octo_history_operation effect = *search->operations[number].history;

    effect.invoked = 0;
    effect.returned = 0;
    if (effect.kind != OCTO_HISTORY_CAS && effect.before != OCTO_APPEND_BEHIND)
        effect.expected = octo_history_absent();
    if (effect.kind == OCTO_HISTORY_DELETE)
        effect.value = octo_history_absent();
    else if (effect.before != OCTO_APPEND_BEHIND && effect.before != OCTO_APPEND_AMONG)
        effect.value = known_value(search, effect.value);
    return effect;
}

static bool effects_equal(const struct octo_history_operation *a,
                          const struct octo_history_operation *b)
{
    return a->kind == b->kind && a->outcomes == b->outcomes && a->before == b->before &&
           a->length == b->length && equal(a->value, b->value) && equal(a->expected, b->expected);
}

static void twin_list(struct search *search, uint32_t number, uint32_t *slots)
{
    const struct octo_history_operation effect = effect_of(search, number);
    uint64_t at = octo_mix(effect.value.hash ^ octo_mix(effect.expected.hash ^ effect.value.size) ^
                           ((uint64_t)effect.kind << 8 | effect.outcomes));

    if (effect.kind == OCTO_HISTORY_READ)
        return;
    for (;; at++) {
        uint32_t *slot = &slots[at & (search->slot_count - 1)];
        if (*slot == 0)
            *slot = number + 1;
        const struct octo_history_operation other = effect_of(search, *slot - 1);
        if (!effects_equal(&effect, &other))
            continue;
        list_push(search, number, SEARCH_TWINS, *slot - 1);
        return;
    }
}

static bool twins_list(struct search *search, const uint32_t *returns)
{
    uint32_t *slots = octo_arena_alloc(search->scratch, search->slot_count * sizeof *slots);

    if (slots == NULL)
        return false;
    memset(slots, 0, search->slot_count * sizeof *slots);
    for (uint32_t i = search->count; i > search->known; i--)
        twin_list(search, i - 1, slots);
    for (uint32_t i = search->known; i > 0; i--)
        twin_list(search, returns[i - 1], slots);
    return true;
}

bool search_leads_twins(const struct search *search, uint32_t operation)
{
    const uint32_t previous = search->operations[operation].links[SEARCH_TWINS].previous;

    return previous == SEARCH_NONE || previous < search->known;
}

bool search_is_first(const struct search *search, uint32_t operation, uint64_t bound)
{
    const uint32_t owner = search->operations[operation].links[SEARCH_TWINS].owner;

    if (owner == SEARCH_NONE)
        return true;
    if (operation >= search->known)
        return search_leads_twins(search, operation) &&
               open_first(search, SEARCH_TWINS, owner, false) == SEARCH_NONE;
    for (uint32_t twin = search->operations[owner].twin; twin != operation;
         twin = search->operations[twin].links[SEARCH_TWINS].next) {
        if (search->operations[twin].history->invoked < bound)
            return false;
    }
    return true;
}

/* ---- Together -------------------------------------------------------------------------------- */

/* Returns an upper bound on the number of needs. It also sets `merges` if all values that must be
 * distinguished are known. */
static uint64_t needs_count(struct search *search)
{
    uint64_t count = 0;

    search->merges = true;
    for (uint32_t i = 0; i < search->count; i++) {
        const struct octo_history_operation *operation = search->operations[i].history;
        count += operation->kind == OCTO_HISTORY_CAS ? 2 : operation->kind != OCTO_HISTORY_WRITE;
        count += among_count(operation);
        if (is_append(operation) && operation->before == OCTO_APPEND_ANYWHERE)
            search->merges = false;
    }
    return count;
}

bool search_needs_make(struct search *search, const uint32_t *returns)
{
    const uint64_t most = needs_count(search);
    uint32_t slots = SLOTS_MIN;

    if (most > UINT32_MAX / 4)
        return false;
    while (slots < 2 * octo_max_u64(most, search->count))
        slots *= 2;
    search->need_count = 0;
    search->needs_sizes = false;
    search->slot_count = slots;
    search->needs = octo_arena_alloc(search->scratch, most * sizeof *search->needs);
    search->need_slots = octo_arena_alloc(search->scratch, slots * sizeof *search->need_slots);
    if (search->needs == NULL || search->need_slots == NULL)
        return false;
    memset(search->need_slots, 0, slots * sizeof *search->need_slots);
    finders_list(search, returns);
    makers_list(search);
    appends_note(search);
    return twins_list(search, returns);
}

/* Returns true if the register may stop meeting a need. */
static bool may_end(const struct search *search, uint32_t number, uint32_t operation)
{
    const struct search_need *need = &search->needs[number];
    const uint32_t finder = need->finder == operation
                                ? search->operations[operation].links[SEARCH_FINDS].next
                                : need->finder;

    return finder == SEARCH_NONE || need->from_anywhere ||
           (need->maker != SEARCH_NONE && search->operations[need->maker].history->invoked <
                                              search->operations[finder].history->returned);
}

bool search_may_change(const struct search *search, uint32_t operation, struct search_held after)
{
    const struct search_held held = search->held;

    return (held.value == SEARCH_NONE || held.value == after.value ||
            may_end(search, held.value, operation)) &&
           (held.size == SEARCH_NONE || held.size == after.size ||
            may_end(search, held.size, operation));
}

uint32_t search_finder_here(const struct search *search)
{
    const uint32_t need = search->held.value;

    return need == SEARCH_NONE || search->needs[need].finder == SEARCH_NONE
               ? SEARCH_NONE
               : open_first(search, SEARCH_FINDS, need, true);
}

uint32_t search_last_chance(const struct search *search, uint64_t bound)
{
    if (search->held.size == SEARCH_NONE)
        return SEARCH_NONE;
    const struct search_need *need = &search->needs[search->held.size];
    if (need->maker != SEARCH_NONE && search->operations[need->maker].history->invoked < bound)
        return SEARCH_NONE;
    return open_first(search, SEARCH_FINDS, search->held.size, false);
}

uint32_t search_maker_of(const struct search *search, uint32_t operation, uint64_t bound)
{
    const uint32_t need = search->operations[operation].links[SEARCH_FINDS].owner;
    const enum search_list list =
        need != SEARCH_NONE && search->needs[need].value.hash == SEARCH_SIZE ? SEARCH_SIZES
                                                                             : SEARCH_MAKES;

    if (need == SEARCH_NONE || need == search->held.value || need == search->held.size)
        return SEARCH_NONE;
    const uint32_t earliest = search->needs[need].maker;
    if (earliest == SEARCH_NONE || search->operations[earliest].history->invoked >= bound)
        return SEARCH_NONE;
    const uint32_t known = open_first(search, list, need, false);
    return known != SEARCH_NONE ? known : earliest;
}
