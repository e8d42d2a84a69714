/* The backtracking search for one key: choose an operation that may come next, continue, and undo
 * the choice at a dead end.
 *
 * An operation may come next if it was called before the first return of any operation that is not
 * in the order yet. Seven techniques keep the search short:
 *
 * - An operation that changes nothing at any position (a matching read, a refusal) is always safe
 *   to take now, because it could be moved to the front of any order that continues from here. So
 *   no alternative is tried.
 * - Operations with unknown outcomes are tried last.
 * - Of several operations with the same effect, only the one that returns first is tried.
 * - A value that a remaining operation must observe is not overwritten, unless it can be produced
 *   again (requirements.c).
 * - Writes that would be overwritten at once are tried in only one order (pruning.c).
 * - Memoization: a set of operations and a register value that have failed once will fail again.
 *   Sets are stored as 128-bit hashes, so the chance of a collision in a run is negligible.
 * - When the search is stuck for long, it jumps back and tries a random other path (roam). */
#include "oracle/history/search.h"

#define MEMO_CAPACITY_MIN 16u
#define MAKERS_MAX        16u

/* The search starts to roam after STEPS_EACH steps per operation plus STEPS_FIRST. It then roams
 * for STEPS_ROAMING times as many steps, with STEPS_OF_LEAP between jumps. The first jump undoes
 * LEAP_MIN operations. */
#define STEPS_EACH    20u
#define STEPS_FIRST   1000u
#define STEPS_ROAMING 8u
#define STEPS_OF_LEAP 5000u
#define LEAP_MIN      16u
#define ODD_ONE_IN    4u         /* while roaming, one choice in this many is random */
#define ROAM_MEMO_MAX (1u << 16) /* roaming does not grow the memo beyond this */

/* Where to look for the next operation. */
struct cursor {
    uint32_t moment;
    uint32_t unknown; /* a moment of the second list */
    bool late;        /* the preferred operations have been tried already */
};

enum attempt { ATTEMPT_TAKEN = 1, ATTEMPT_PASSED = 2, ATTEMPT_NO_MEMORY = 3 };

/* ---- Registers ----------------------------------------------------------------------------- */

static bool values_equal(struct octo_history_value a, struct octo_history_value b)
{
    return a.hash == b.hash && a.size == b.size;
}

bool search_apply(const struct octo_history_operation *operation, struct octo_history_value *value)
{
    const bool absent = value->size == OCTO_HISTORY_ABSENT;
    uint32_t outcome = OCTO_OUTCOME_OK;
    struct octo_history_value after = *value;

    switch ((enum octo_history_kind)operation->kind) {
    case OCTO_HISTORY_READ:
        if (absent)
            outcome = OCTO_OUTCOME_MISSING;
        else if (!values_equal(*value, operation->value))
            return false;
        break;
    case OCTO_HISTORY_WRITE:
        after = operation->value;
        break;
    case OCTO_HISTORY_DELETE:
        if (absent)
            outcome = OCTO_OUTCOME_MISSING;
        after = octo_history_absent();
        break;
    case OCTO_HISTORY_CAS:
        if (absent && operation->expected.size != OCTO_HISTORY_ABSENT)
            outcome = OCTO_OUTCOME_MISSING;
        else if (!values_equal(*value, operation->expected))
            outcome = OCTO_OUTCOME_DIFFERENT;
        else
            after = operation->value;
        break;
    case OCTO_HISTORY_APPEND:
        if (operation->before == OCTO_APPEND_BEHIND && !values_equal(*value, operation->expected))
            return false;
        after = absent ? operation->value : octo_history_join(*value, operation->value);
        if (operation->length != 0 && operation->length != after.size)
            return false;
        break;
    }
    if ((operation->outcomes & outcome) == 0)
        return false;
    *value = after;
    return true;
}

bool search_looks_only(const struct octo_history_operation *operation)
{
    return operation->kind == OCTO_HISTORY_READ || (operation->outcomes & OCTO_OUTCOME_OK) == 0;
}

/* ---- Memo ---------------------------------------------------------------------------------- */

static uint64_t *memo_slot(const struct search_memo *memo, const uint64_t hash[2])
{
    uint64_t at = hash[0] & (memo->capacity - 1);

    while ((memo->items[at][0] != 0 || memo->items[at][1] != 0) &&
           (memo->items[at][0] != hash[0] || memo->items[at][1] != hash[1]))
        at = (at + 1) & (memo->capacity - 1);
    return memo->items[at];
}

static bool memo_grow(struct search *search)
{
    struct search_memo *memo = &search->memo;
    const struct search_memo before = *memo;
    const uint32_t capacity = before.capacity == 0 ? MEMO_CAPACITY_MIN : 2 * before.capacity;
    uint64_t(*items)[2] = octo_arena_alloc(search->scratch, capacity * sizeof *items);

    if (items == NULL || capacity == 0)
        return false;
    memset(items, 0, capacity * sizeof *items);
    memo->items = items;
    memo->capacity = capacity;
    for (uint32_t i = 0; i < before.capacity; i++) {
        if (before.items[i][0] != 0 || before.items[i][1] != 0)
            memcpy(memo_slot(memo, before.items[i]), before.items[i], sizeof *items);
    }
    return true;
}

static void memo_clear(struct search_memo *memo)
{
    if (memo->capacity > 0)
        memset(memo->items, 0, memo->capacity * sizeof *memo->items);
    memo->count = 0;
}

/* Returns a hash of what search_was_in_vain needs to know about the last operation, in addition to
 * the set and the register. */
static uint64_t memo_past(const struct search *search, const struct search_operation *operation,
                          uint32_t due)
{
    if (!search->prunes)
        return 0;
    if (operation->call == SEARCH_NONE)
        return octo_mix(search->value.hash ^ octo_mix(search->value.size)) | 1;
    return due == 0 ? 0 : 2 * due + (search->value.size == OCTO_HISTORY_ABSENT);
}

/* Records the current set plus `operation`, with the register's value after it. Returns PASSED if
 * the memo already has them. */
static enum attempt memo_add(struct search *search, const struct search_operation *operation,
                             uint32_t due, struct octo_history_value value)
{
    struct search_memo *memo = &search->memo;
    const uint64_t mark = octo_mix(value.hash ^ search->salt) ^ value.size ^
                          octo_mix(memo_past(search, operation, due));
    const uint64_t hash[2] = {
        octo_mix(search->set[0] ^ operation->power[0] ^ mark),
        octo_mix(search->set[1] ^ operation->power[1] ^ octo_mix(mark)) | 1,
    };

    if (search->salt != 0 && 2 * memo->count >= octo_max_u64(memo->capacity, ROAM_MEMO_MAX))
        memo_clear(memo);
    if (2 * memo->count >= memo->capacity && !memo_grow(search))
        return ATTEMPT_NO_MEMORY;
    uint64_t *slot = memo_slot(memo, hash);
    if (slot[1] != 0)
        return ATTEMPT_PASSED;
    slot[0] = hash[0];
    slot[1] = hash[1];
    memo->count++;
    return ATTEMPT_TAKEN;
}

/* ---- Taking and taking back ---------------------------------------------------------------- */

static void unlink_moment(struct search_moment *moments, uint32_t at)
{
    moments[moments[at].previous].next = moments[at].next;
    moments[moments[at].next].previous = moments[at].previous;
}

static void relink_moment(struct search_moment *moments, uint32_t at)
{
    moments[moments[at].previous].next = at;
    moments[moments[at].next].previous = at;
}

/* The head of the list of unknown operations. Each of them has one moment after it. */
static uint32_t unknown_head(const struct search *search)
{
    return 2 * search->known + 1;
}

static uint32_t unknown_moment(const struct search *search, uint32_t number)
{
    return unknown_head(search) + 1 + (number - search->known);
}

/* Links the call of an unknown operation at its place, which is somewhere after `previous`. */
static void unknown_link(struct search *search, uint32_t number, uint32_t previous)
{
    struct search_moment *const moments = search->moments;
    const uint32_t at = unknown_moment(search, number);

    while (moments[previous].next != unknown_head(search) && moments[previous].next < at)
        previous = moments[previous].next;
    moments[at] = (struct search_moment){.time = search->operations[number].history->invoked,
                                         .operation = number,
                                         .next = moments[previous].next,
                                         .previous = previous};
    relink_moment(moments, at);
}

static void unknowns_list(struct search *search)
{
    const uint32_t head = unknown_head(search);

    if (search->count > search->known)
        search->moments[head] = (struct search_moment){.next = head, .previous = head};
    for (uint32_t number = search->known; number < search->count; number++) {
        if (search_leads_twins(search, number))
            unknown_link(search, number, search->moments[head].previous);
    }
}

/* An unknown operation that enters the order hands the lead to its next twin. */
static void unknown_take(struct search *search, uint32_t number)
{
    const uint32_t at = unknown_moment(search, number);
    const uint32_t twin = search->operations[number].links[SEARCH_TWINS].next;

    unlink_moment(search->moments, at);
    if (twin != SEARCH_NONE)
        unknown_link(search, twin, search->moments[at].previous);
}

static void unknown_give_back(struct search *search, uint32_t number)
{
    const uint32_t twin = search->operations[number].links[SEARCH_TWINS].next;

    if (twin != SEARCH_NONE)
        unlink_moment(search->moments, unknown_moment(search, twin));
    relink_moment(search->moments, unknown_moment(search, number));
}

static void set_toggle(struct search *search, const struct search_operation *operation)
{
    search->set[0] ^= operation->power[0];
    search->set[1] ^= operation->power[1];
}

/* Tries to place an operation next in the order. */
static enum attempt operation_try(struct search *search, uint32_t number)
{
    struct search_operation *operation = &search->operations[number];
    const uint32_t moment = operation->call;
    struct octo_history_value value = search->value;

    search->steps++;
    if (!search_apply(operation->history, &value))
        return ATTEMPT_PASSED;
    struct search_held held = search->held;
    if (!values_equal(value, search->value))
        held = search_needs_of(search, &value);
    const bool changed = !values_equal(value, search->value);
    if (!changed && moment == SEARCH_NONE)
        return ATTEMPT_PASSED; /* it need not have happened */
    if (changed && search->prunes && !search_may_change(search, number, held))
        return ATTEMPT_PASSED;
    if (search_was_in_vain(search, operation->history, value))
        return ATTEMPT_PASSED;
    const bool forced = search_looks_only(operation->history);
    const uint32_t due =
        search->prunes && moment != SEARCH_NONE && operation->history->kind == OCTO_HISTORY_WRITE
            ? search_writes_due(search, number)
            : 0;
    if (!forced) {
        const enum attempt fresh = memo_add(search, operation, due, value);
        if (fresh != ATTEMPT_TAKEN)
            return fresh;
    }
    search->frames[search->depth] = (struct search_frame){.before = search->value,
                                                          .operation = number,
                                                          .moment = moment,
                                                          .held = search->held,
                                                          .due = due,
                                                          .forced = forced};
    search->depth++;
    search->value = value;
    search->held = held;
    search_needs_take(search, number);
    set_toggle(search, operation);
    if (moment != SEARCH_NONE) {
        unlink_moment(search->moments, moment);
        unlink_moment(search->moments, search->moments[moment].other);
    } else {
        unknown_take(search, number);
    }
    return ATTEMPT_TAKEN;
}

/* Undoes the last operation. */
static const struct search_frame *operation_undo(struct search *search)
{
    search->depth--;
    search->same = search->depth < search->same ? search->depth : search->same;
    const struct search_frame *frame = &search->frames[search->depth];
    struct search_operation *operation = &search->operations[frame->operation];

    search->value = frame->before;
    search->held = frame->held;
    search_needs_give_back(search, frame->operation);
    set_toggle(search, operation);
    if (frame->moment != SEARCH_NONE) {
        relink_moment(search->moments, search->moments[frame->moment].other);
        relink_moment(search->moments, frame->moment);
    } else {
        unknown_give_back(search, frame->operation);
    }
    return frame;
}

/* ---- The search ---------------------------------------------------------------------------- */

static struct cursor cursor_begin(const struct search *search)
{
    const uint32_t head = unknown_head(search);

    return (struct cursor){.moment = search->moments[0].next,
                           .unknown =
                               search->count > search->known ? search->moments[head].next : head};
}

static bool is_call(const struct search *search, uint32_t moment)
{
    return search->moments[moment].other != SEARCH_NONE;
}

static void order_keep(struct search *search)
{
    search->explained = search->depth;
    if (search->order == NULL)
        return;
    for (; search->same < search->depth; search->same++)
        search->order[search->same] = search->frames[search->same].operation;
}

/* Records the attempt that explained the most. The operation that blocked it is the one to
 * report. */
static void blocked(struct search *search, uint32_t operation)
{
    if (search->blocked != SEARCH_NONE && search->depth <= search->explained)
        return;
    order_keep(search);
    search->blocked = operation;
}

static uint32_t first_return(const struct search *search, uint32_t moment)
{
    while (is_call(search, moment))
        moment = search->moments[moment].next;
    return moment;
}

/* First tries the most urgent operation. If that requires another value in the register, tries the
 * operation that produces the value, and so on. This only changes the order of the attempts. It
 * avoids much backtracking in histories where many writes would otherwise be placed too early. */
static enum attempt choose_early(struct search *search, uint32_t number, uint64_t bound)
{
    for (uint32_t i = 0; i < MAKERS_MAX && number != SEARCH_NONE; i++) {
        if (!search_is_first(search, number, bound))
            return ATTEMPT_PASSED;
        const enum attempt attempt = operation_try(search, number);
        if (attempt == ATTEMPT_TAKEN)
            search->frames[search->depth - 1].early = true;
        if (attempt != ATTEMPT_PASSED)
            return attempt;
        number = search_maker_of(search, number, bound);
    }
    return ATTEMPT_PASSED;
}

/* Tries a random operation of those that may come next, or the one that produces the value it
 * requires. */
static enum attempt choose_any(struct search *search, uint64_t bound)
{
    uint32_t drawn = SEARCH_NONE;
    uint64_t least = UINT64_MAX;

    for (uint32_t moment = search->moments[0].next; is_call(search, moment);
         moment = search->moments[moment].next) {
        const uint32_t number = search->moments[moment].operation;
        const uint64_t draw = octo_mix(search->salt ^ ((uint64_t)search->depth << 32 | number));
        if (draw < least && search_is_first(search, number, bound)) {
            drawn = number;
            least = draw;
        }
    }
    return choose_early(search, drawn, bound);
}

/* Tries the most promising operation: one that need not wait, or else one that cannot wait. While
 * roaming, it sometimes tries a random one. */
static enum attempt choose_best(struct search *search, uint32_t last, uint64_t bound)
{
    const uint32_t finder = search_finder_here(search);
    enum attempt attempt;

    if (finder != SEARCH_NONE)
        attempt = operation_try(search, finder);
    else if (search->salt != 0 && octo_mix(search->salt + search->depth) % ODD_ONE_IN == 0)
        attempt = choose_any(search, bound);
    else
        attempt = choose_early(search, search_last_chance(search, bound), bound);
    return attempt == ATTEMPT_PASSED ? choose_early(search, last, bound) : attempt;
}

/* Places one more operation, searching from the cursor on. */
static enum attempt choose(struct search *search, struct cursor *cursor)
{
    const struct search_moment *last = &search->moments[first_return(search, cursor->moment)];
    const uint64_t bound = last->time;
    enum attempt attempt = ATTEMPT_PASSED;

    if (search->prunes && !cursor->late)
        attempt = choose_best(search, last->operation, bound);
    for (; attempt == ATTEMPT_PASSED && is_call(search, cursor->moment);
         cursor->moment = search->moments[cursor->moment].next) {
        const uint32_t number = search->moments[cursor->moment].operation;
        if (search_is_first(search, number, bound))
            attempt = operation_try(search, number);
    }
    if (attempt != ATTEMPT_PASSED)
        return attempt;
    blocked(search, last->operation);
    for (; cursor->unknown != unknown_head(search);
         cursor->unknown = search->moments[cursor->unknown].next) {
        const struct search_moment *call = &search->moments[cursor->unknown];
        if (call->time > bound)
            break;
        if (!search_is_first(search, call->operation, bound))
            continue;
        attempt = operation_try(search, call->operation);
        if (attempt != ATTEMPT_PASSED)
            return attempt;
    }
    return ATTEMPT_PASSED;
}

/* Backtracks to the last real choice, and sets the cursor after it. Returns false if there is
 * none. */
static bool back(struct search *search, struct cursor *cursor)
{
    while (search->depth > 0) {
        const struct search_frame *frame = operation_undo(search);
        if (frame->forced)
            continue;
        *cursor = cursor_begin(search);
        cursor->late = true;
        if (frame->early)
            return true; /* the others are now tried in their normal order */
        if (frame->moment != SEARCH_NONE) {
            cursor->moment = search->moments[frame->moment].next;
            return true;
        }
        while (is_call(search, cursor->moment))
            cursor->moment = search->moments[cursor->moment].next;
        cursor->unknown = search->moments[unknown_moment(search, frame->operation)].next;
        return true;
    }
    return false;
}

/* Searches until all operations are placed, nothing is left to try, or `steps` more steps are
 * done. */
static enum octo_linearizability go_on(struct search *search, uint64_t steps)
{
    const uint64_t until = octo_min_u64(search->steps + steps, search->steps_max);
    struct cursor cursor = cursor_begin(search);

    while (search->moments[0].next != 0) {
        if (search->steps > until)
            return OCTO_LINEARIZABLE_UNDECIDED;
        const enum attempt attempt = choose(search, &cursor);
        search->out_of_memory = attempt == ATTEMPT_NO_MEMORY;
        if (search->out_of_memory)
            return OCTO_LINEARIZABLE_UNDECIDED;
        if (attempt == ATTEMPT_TAKEN)
            cursor = cursor_begin(search);
        else if (!back(search, &cursor))
            return OCTO_NOT_LINEARIZABLE;
    }
    order_keep(search);
    return OCTO_LINEARIZABLE;
}

static bool is_over(const struct search *search)
{
    return search->out_of_memory || search->steps >= search->steps_max;
}

static void leap_back(struct search *search, uint32_t depth)
{
    while (search->depth > depth)
        (void)operation_undo(search);
}

/* A bad choice may be followed by more orders than can be tried. So this abandons them, jumps back
 * further each time, and continues on another path. It may find an order, but it cannot prove that
 * there is none. */
static bool roam(struct search *search, uint64_t steps)
{
    const uint64_t until = search->steps + steps;
    uint32_t deepest = 0;
    uint32_t leap = LEAP_MIN;

    while (search->steps < until && !is_over(search)) {
        leap_back(search, deepest > leap ? deepest - leap : 0);
        leap = leap < deepest ? leap + leap / 2 : LEAP_MIN;
        search->salt = octo_mix(search->steps + search->salt) | 1;
        if (go_on(search, STEPS_OF_LEAP) == OCTO_LINEARIZABLE)
            return true;
        if (search->depth > deepest) {
            deepest = search->depth;
            leap = LEAP_MIN;
        }
    }
    return false;
}

enum octo_linearizability search_run(struct search *search)
{
    uint64_t steps = STEPS_EACH * (uint64_t)search->count + STEPS_FIRST;

    unknowns_list(search);
    if (!search->prunes)
        return go_on(search, search->steps_max);
    for (;; steps *= 4) {
        const enum octo_linearizability found = go_on(search, steps);
        if (found != OCTO_LINEARIZABLE_UNDECIDED || is_over(search))
            return found;
        if (roam(search, STEPS_ROAMING * steps))
            return OCTO_LINEARIZABLE;
        leap_back(search, 0);
        memo_clear(&search->memo);
        search->salt = 0;
    }
}
