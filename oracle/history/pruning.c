/* What was taken in vain: the operation behind it would have done the same without it.
 *
 * Orders that differ only in that need not all be tried. That matters where values are told apart
 * by little, as by their sizes for appends: then each set of writes that nobody has read would be
 * tried in each order.
 *
 *   - An operation with an unknown outcome is never taken in vain: it need not have happened, or
 * not yet.
 *   - A write must have happened. But it may wait, until just before the write that returns first
 * of those that are left, which hides it as well. So in vain they are taken by return.
 *
 * That an order exists for which both hold: of all orders take one with the fewest unknown
 * operations; of those, one where they stand in front of as few operations that only look as can
 * be; of those, the one whose writes in vain stand last. What a rule forbids could be mended in it,
 * and the mended order would have been taken instead.
 */
#include "oracle/history/search.h"

static bool is_same(struct octo_history_value a, struct octo_history_value b)
{
    return a.hash == b.hash && a.size == b.size;
}

/* Whether next does the same from `before` as it does now, when it leaves `after`. */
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

/* Whether a write with others due is not to be hidden by next, which would leave `after`. */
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
