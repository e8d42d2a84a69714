/* Keeps each of the numbers 1 .. capacity in one of a few lists. Private to server/gateway/.
 *
 * The memory for a number is not touched until the number is first taken. */
#ifndef OCTO_SERVER_GATEWAY_LISTS_H
#define OCTO_SERVER_GATEWAY_LISTS_H

#include "kernel/kernel.h"

#define LISTS_MAX 16u
#define LIST_FREE 0u

struct link {
    uint32_t next, previous; /* 0: none */
    uint32_t list;
};

struct lists {
    struct link *links; /* capacity + 1 of them */
    uint32_t capacity;
    uint32_t touched; /* numbers above it were never taken */
    struct {
        uint32_t first, last, count;
    } heads[LISTS_MAX];
};

/* lists_move puts number at the end of list. */
void lists_move(struct lists *lists, uint32_t number, uint32_t list);

/* lists_insert puts number, which is in another list, before `next`, or at the end if that is 0. */
void lists_insert(struct lists *lists, uint32_t number, uint32_t list, uint32_t next);

/* lists_take appends a free number to `list` and returns it, or returns 0 if none is free. */
uint32_t lists_take(struct lists *lists, uint32_t list);

/* lists_in returns the list that holds a number, or LIST_FREE if the number is not in use. */
static inline uint32_t lists_in(const struct lists *lists, uint32_t number)
{
    return number == 0 || number > lists->touched ? LIST_FREE : lists->links[number].list;
}

#endif
