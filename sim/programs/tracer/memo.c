#include "sim/programs/tracer/memo.h"

#include "kernel/kernel.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define UNITS (1u << 20) /* of the shared memory */

struct entry {
    struct entry *next;
    uint64_t key;
    max_align_t result[];
};

/* Several processes may add entries at once, and any may be killed meanwhile, so there is no lock.
 */
static struct area {
    _Atomic(struct entry *) entries;
    atomic_size_t used;
    max_align_t units[UNITS];
} * shared;

static struct entry *own_entries; /* for which the shared memory had no space */

void memo_share(void)
{
    if (shared == nullptr)
        shared = mmap(nullptr, sizeof *shared, PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
}

/* Once this has used the heap, it always does. So no shared entry points there. */
static void *allocate(size_t size, bool *is_shared)
{
    const size_t units = size / sizeof(max_align_t) + 1;

    memo_share();
    const size_t at = shared != MAP_FAILED ? atomic_fetch_add(&shared->used, units) : UNITS;
    *is_shared = at + units <= UNITS;
    void *const memory = *is_shared ? shared->units + at : malloc(units * sizeof(max_align_t));
    octo_assert(memory != NULL);
    return memory;
}

static const void *find_in(const struct entry *entry, uint64_t key)
{
    while (entry != NULL && entry->key != key)
        entry = entry->next;
    return entry != NULL ? entry->result : NULL;
}

const void *memo_find(uint64_t key)
{
    const void *const result =
        shared != NULL && shared != MAP_FAILED ? find_in(atomic_load(&shared->entries), key) : NULL;

    return result != NULL ? result : find_in(own_entries, key);
}

const void *memo_keep(uint64_t key, const void *result, size_t size)
{
    bool is_shared;
    struct entry *const entry = allocate(sizeof *entry + size, &is_shared);

    entry->key = key;
    memcpy(entry->result, result, size);
    entry->next = is_shared ? NULL : own_entries;
    if (!is_shared)
        own_entries = entry;
    while (is_shared && !atomic_compare_exchange_weak(&shared->entries, &entry->next, entry)) {
    }
    return entry->result;
}

void *memo_move(void *bytes, size_t size)
{
    bool is_shared;
    void *const copy = allocate(size, &is_shared);

    if (size > 0)
        memcpy(copy, bytes, size);
    free(bytes);
    return copy;
}
