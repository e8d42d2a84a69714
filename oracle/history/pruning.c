/* An operation in an order is redundant ("in vain") if the next operation would have done the same
 * without it.
 *
 * Orders that differ only in redundant operations need not all be tried. That matters when values
 * are hard to tell apart, for example only by their sizes for appends. Each set of unread writes
 * would then be tried in every order. There are two rules:
 *
 * - An operation with an unknown outcome is never placed where it is redundant. It need not have
 *   happened, or not yet.
 * - A write must have happened. But it can wait until just before the remaining write that returns
 *   first, which overwrites it as well. So redundant writes are placed in the order of their
 *   returns.
 *
 * If any valid order exists, one exists that obeys both rules. Among all valid orders, take those
 * with the fewest unknown operations. Among these, take those in which the unknown operations
 * precede the fewest read-only operations. Among these, take the one whose redundant writes come
 * last. If it broke a rule, that could be fixed, and the fixed order would have been chosen
 * instead. */
#include "oracle/history/search.h"

static bool is_same(struct octo_history_value a, struct octo_history_value b)
{
    return a.hash == b.hash && a.size == b.size;
}

/* Returns true if `next`, which now leaves `after`, would do the same from the value `before`. */
static bool does_the_same(const struct search *search, const struct octo_history_operation *next,
                          struct octo_history_value before, struct octo_history_value after)
{
    if (!search_apply(next, &before))
        return false;
    if (search_looks_only(next))
        return true;
    (void)search_needs_of(search, &before);
    return is_same(before, after);
}

uint32_t search_writes_due(const struct search *search, uint32_t operation)
{
    const uint64_t returned = search->operations[operation].history->returned;
    uint32_t count = 0;

    for (uint32_t at = search->moments[0].next; search->moments[at].time < returned && at != 0;
         at = search->moments[at].next) {
        const uint32_t other = search->moments[at].operation;
        const bool returns = search->moments[at].other == SEARCH_NONE;
        count += returns && search->operations[other].history->kind == OCTO_HISTORY_WRITE;
    }
    return count;
}

/* Returns true if `next`, which would leave `after`, must not overwrite this write yet, because
 * other writes return earlier. */
static bool is_too_early(const struct search *search, const struct search_frame *write,
                         const struct octo_history_operation *next, struct octo_history_value after)
{
    if (write->due == 0 || search_looks_only(next) || is_same(after, search->value))
        return false;
    return next->kind == OCTO_HISTORY_DELETE ||
           (next->kind == OCTO_HISTORY_WRITE &&
            next->returned > search->operations[write->operation].history->returned);
}

bool search_was_in_vain(const struct search *search, const struct octo_history_operation *next,
                        struct octo_history_value after)
{
    if (search->depth == 0 || !search->prunes)
        return false;
    const struct search_frame *last = &search->frames[search->depth - 1];
    return (last->moment == SEARCH_NONE || is_too_early(search, last, next, after)) &&
           does_the_same(search, next, last->before, after);
}
