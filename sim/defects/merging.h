/* The state of one merge. Private to merge.c and merge_groups.c.
 *
 * A *view* is an entry of one of the lists. The views with one id, or those that wait with one
 * symptom, are a *group*, which becomes one entry. A group that the list lacks joins another one
 * with its cause. That relation is not transitive, so the lists and the groups are sorted first. */
#ifndef OCTO_SIM_DEFECTS_MERGING_H
#define OCTO_SIM_DEFECTS_MERGING_H

#include "sim/defects/merge.h"

struct source {
    const struct defect_list *list;
    uint64_t digest;
    struct group **groups; /* that of each of its entries, or NULL */
};

struct view {
    const struct defect *defect;
    const struct source *source;
    struct group **group; /* in its source */
};

struct group {
    const struct view *views, *end;
    const struct view *own;                   /* that of the list itself, or NULL */
    const struct view *plan, *state, *triage; /* These give those parts to the entry. */
    bool is_inherited;                        /* A baseline has given it its number. */
    struct group *leader;                     /* that it has joined, or itself */
    struct defect *entry;                     /* of a leader */
};

struct waiter {
    struct failure failure;
    const struct source *source;
    uint64_t id;
    bool is_recorded; /* It is the run of its entry's plan. */
};

struct merge {
    struct defect_list *list;
    struct source *sources; /* The first is the list as it was. */
    size_t source_count;
    struct keys gone; /* A fork has inherited these ids, and has finished with them. */
    struct view *views;
    struct group *groups, **sorted;
    struct waiter *waiters;
    size_t view_count, group_count, waiter_count;
    struct merge_copies copies;
};

static inline int order(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static inline int first_order(const int *orders, size_t count)
{
    size_t at = 0;

    while (at + 1 < count && orders[at] == 0)
        at++;
    return orders[at];
}

/* The first of the orders that is not 0 decides. */
#define ORDER_BY(...) \
    first_order((const int[]){__VA_ARGS__}, sizeof((const int[]){__VA_ARGS__}) / sizeof(int))

static inline void *array_of(size_t count, size_t item_bytes)
{
    void *const items = calloc(count + 1, item_bytes);

    octo_assert(items != nullptr);
    return items;
}

static inline bool waits(const struct view *view)
{
    return view->defect->stage == DEFECT_WAITING;
}

static inline bool is_fork(const struct merge *merge, const struct source *source)
{
    return source != merge->sources && source->list->fork.exists;
}

static inline bool is_open(const struct group *group)
{
    return group->state->defect->state == DEFECT_OPEN;
}

/* merge_group fills `views`, `groups` and `sorted`, the last in the order of seniority. It needs
 * the waiters, sorted by their symptoms. */
void merge_group(struct merge *merge);

/* view_is_outdated says whether a view is of a fork that has not tried the defect, or of a list
 * that has not changed since a fork began which has. Nothing else orders the programs of two lists.
 * With `by_any_fork`, that fork need not have tried it. */
bool view_is_outdated(const struct merge *merge, const struct group *group, const struct view *view,
                      bool by_any_fork);

/* view_counts says whether the state of a view is evidence for that of its group. */
bool view_counts(const struct merge *merge, const struct group *group, const struct view *view);

#endif
