/* Arrays that grow, and sorted arrays. Private to sim/. */
#ifndef OCTO_SIM_BASE_ARRAYS_H
#define OCTO_SIM_BASE_ARRAYS_H

#include "kernel/kernel.h"

#include <stdlib.h>

/* array_grown makes space for one more item in an array of `count`, which it alone has grown. */
static inline void *array_grown(void *items, size_t count, size_t item_bytes)
{
    if ((count & (count - 1)) == 0)
        items = realloc(items, (count == 0 ? 1 : 2 * count) * item_bytes);
    octo_assert(items != NULL);
    return items;
}

/* BINARY_SEARCH advances the variable `at` to the first index before `end` for which `condition` is
 * true, or else to `end`. The condition reads `at`, and must be true for all later indices too. */
#define BINARY_SEARCH(at, end, condition)                       \
    do {                                                        \
        __typeof__(at) search_low = (at), search_high = (end);  \
        while (search_low < search_high) {                      \
            (at) = search_low + (search_high - search_low) / 2; \
            if (condition)                                      \
                search_high = (at);                             \
            else                                                \
                search_low = (at) + 1;                          \
        }                                                       \
        (at) = search_low;                                      \
    } while (0)

/* int64_compare is for qsort. */
static inline int int64_compare(const void *left, const void *right)
{
    const int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;

    return (a > b) - (a < b);
}

#endif
