#include "sim/results/assertions.h"

#include "sim/base/texts.h"
#include "sim/sim.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* This is a hash table without a lock, because a process may be killed at any time. Whoever finds a
 * name incomplete writes it, with the same bytes. Place 0 is that of ASSERTION_OTHERS. */
static struct table {
    atomic_uint count;
    _Atomic uint64_t hashes[ASSERTION_PLACES]; /* 0: the place is free */
    atomic_bool complete[ASSERTION_PLACES];
    char names[ASSERTION_PLACES][ASSERTION_NAME_BYTES];
} * table;

bool assertions_prepare(void)
{
    if (table != NULL)
        return true;
    void *const memory = mmap(NULL, sizeof *table, PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED)
        return false;
    table = memory;
    memcpy(table->names[0], ASSERTION_OTHERS, sizeof ASSERTION_OTHERS);
    return true;
}

static uint32_t place_claim(uint64_t hash)
{
    for (uint32_t i = 0; i < ASSERTION_PLACES; i++) {
        const uint32_t place = 1 + (uint32_t)((hash / 2 + i) % (ASSERTION_PLACES - 1));
        uint64_t found = atomic_load(&table->hashes[place]);
        if (found == 0 && atomic_load(&table->count) >= ASSERTION_NAMES_MAX)
            return 0;
        if (found == 0 && atomic_compare_exchange_strong(&table->hashes[place], &found, hash)) {
            atomic_fetch_add(&table->count, 1);
            return place;
        }
        if (found == hash)
            return place;
    }
    return 0;
}

uint64_t assertion_hash(const char *name)
{
    return octo_hash(name, strnlen(name, ASSERTION_NAME_BYTES - 1), 0) | 1;
}

void assertions_add(struct assertion_sets *sets, const char *name, bool held)
{
    const size_t size = strnlen(name, ASSERTION_NAME_BYTES - 1);

    octo_assert(table != NULL);
    const uint32_t place =
        strcmp(name, ASSERTION_OTHERS) == 0 ? 0 : place_claim(assertion_hash(name));
    if (place != 0 && !atomic_load(&table->complete[place])) {
        memcpy(table->names[place], name, size);
        atomic_store(&table->complete[place], true);
    }
    sets->seen[place / 64] |= 1ull << place % 64;
    sets->held[place / 64] |= (uint64_t)(held && place != 0) << place % 64;
}

void assertions_merge(struct assertion_sets *sets, const struct assertion_sets *more)
{
    for (uint32_t i = 0; table != NULL && i < ASSERTION_PLACES / 64; i++) {
        sets->seen[i] |= more->seen[i];
        sets->held[i] |= more->held[i];
    }
}

static void names_collect(struct assertion_list *list, const struct assertion_sets *sets, bool held)
{
    const uint32_t first = list->count;

    for (uint32_t i = 0; table != NULL && i < ASSERTION_PLACES / 64; i++) {
        for (uint64_t bits = sets->seen[i] & (held ? sets->held[i] : ~sets->held[i]); bits != 0;
             bits &= bits - 1)
            list->names[list->count++] = table->names[64 * i + (uint32_t)__builtin_ctzll(bits)];
    }
    qsort((void *)(list->names + first), list->count - first, sizeof *list->names, text_compare);
}

const struct assertion_list *assertions_list(const struct assertion_sets *sets)
{
    static struct assertion_list list;

    list.count = 0;
    names_collect(&list, sets, false);
    list.unheld = list.count;
    names_collect(&list, sets, true);
    return &list;
}
