#include "sim/results/observations.h"

#include "oracle/verdict/verdict.h"
#include "sim/sim.h"

#include <stdio.h>
#include <string.h>

#define KIND_TEXTS(name, key, heading) {(key), (heading)},
static const char *const texts[OBSERVATION_KIND_COUNT][2] = {OBSERVATION_KINDS(KIND_TEXTS)};
#undef KIND_TEXTS

const char *observation_key(enum observation_kind kind)
{
    return texts[kind][0];
}

const char *observation_heading(enum observation_kind kind)
{
    return texts[kind][1];
}

static int compare(const struct observation *a, const struct observation *b)
{
    const size_t size = strlen(a->name), other = strlen(b->name);

    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->kind >= OBSERVED_FIRST_WARNING && size != other)
        return size < other ? -1 : 1;
    return strcmp(a->name, b->name);
}

const struct observation *observations_of(const struct observations *all,
                                          enum observation_kind kind, uint32_t *count)
{
    uint32_t first = 0;

    while (first < all->count && all->items[first].kind < kind)
        first++;
    for (*count = 0; first + *count < all->count && all->items[first + *count].kind == kind;)
        ++*count;
    return all->items + first;
}

bool observations_warn(const struct observations *all)
{
    return all->count > 0 && all->items[all->count - 1].kind >= OBSERVED_FIRST_WARNING;
}

/* Returns where an item is or belongs, and in *found which of the two. */
static uint32_t place_of(const struct observations *all, const struct observation *item,
                         bool *found)
{
    uint32_t at = 0;

    while (at < all->count && compare(&all->items[at], item) < 0)
        at++;
    *found = at < all->count && compare(&all->items[at], item) == 0;
    return at;
}

void observations_add(struct observations *all, enum observation_kind kind, const char *name,
                      uint64_t count)
{
    struct observation item = {.kind = kind};
    uint32_t names;
    bool found;

    (void)snprintf(item.name, sizeof item.name, "%s", name);
    verdict_text_clean(item.name);
    uint32_t at = place_of(all, &item, &found);
    (void)observations_of(all, kind, &names);
    if (!found &&
        names >= (kind < OBSERVED_FIRST_TABLE ? OBSERVED_FUNCTIONS_MAX : OBSERVED_NAMES_MAX)) {
        item = (struct observation){.kind = kind, .name = OBSERVED_OTHERS};
        at = place_of(all, &item, &found);
    }
    if (!found && all->count == OBSERVATIONS_MAX) /* only from a damaged database */
        return;
    if (!found) {
        memmove(all->items + at + 1, all->items + at, (all->count++ - at) * sizeof item);
        all->items[at] = item;
    }
    all->items[at].count += count;
}

void observations_merge(struct observations *all, const struct observations *more)
{
    for (uint32_t i = 0; i < more->count; i++)
        observations_add(all, more->items[i].kind, more->items[i].name, more->items[i].count);
    assertions_merge(&all->assertions, &more->assertions);
}

bool observations_unmet(const struct observations *all, uint64_t runs, char *why, size_t size)
{
    for (const struct observation *item = all->items; item < all->items + all->count; item++) {
        if ((item->kind != OBSERVED_MISSED_FAULT && item->kind != OBSERVED_MISSED_TRIGGER) ||
            item->count < runs)
            continue;
        (void)snprintf(why, size,
                       item->kind == OBSERVED_MISSED_FAULT
                           ? "the scenario turns %s on, but it never occurred in any run"
                           : "the trigger of %s never came in any run",
                       item->name);
        return true;
    }
    return false;
}
