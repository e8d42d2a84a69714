#include "sim/results/input_log.h"

#include "kernel/kernel.h"

#include <stdatomic.h>
#include <sys/mman.h>

#define SLOTS      (2 * (uint64_t)INPUT_LOG_FACTS_MAX)
#define TEXT_BYTES (200 * (uint64_t)INPUT_LOG_FACTS_MAX)

struct record {
    struct input_fact fact;
    struct input_listing listing;
    struct record *next;
};

static struct {
    _Atomic uint64_t count, text_used;
    struct record *_Atomic untaken;
    _Atomic uint64_t seen[SLOTS]; /* hashes, with linear probing; 0: free */
    struct record records[INPUT_LOG_FACTS_MAX];
    char text[TEXT_BYTES];
} * shared;

bool input_log_open(void)
{
    void *const memory = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    shared = memory != MAP_FAILED ? memory : NULL;
    return shared != NULL;
}

void input_log_close(void)
{
    if (shared != NULL)
        (void)munmap(shared, sizeof *shared);
    shared = NULL;
}

bool input_log_is_open(void)
{
    return shared != NULL;
}

static uint64_t hash_of(const struct input_fact *fact, uint64_t version)
{
    const uint64_t words[] = {(uintptr_t)fact->programs, fact->aspect, version};

    return octo_hash(fact->key, strlen(fact->key), octo_hash(words, sizeof words, 0)) | 1ull << 63;
}

static _Atomic uint64_t *slot_of(uint64_t hash)
{
    uint64_t at = hash % SLOTS;

    while (shared->seen[at] != 0 && shared->seen[at] != hash)
        at = (at + 1) % SLOTS;
    return &shared->seen[at];
}

static bool is_whole(void)
{
    return shared->count <= INPUT_LOG_FACTS_MAX && shared->text_used <= TEXT_BYTES;
}

bool input_log_has(const struct input_fact *fact, uint64_t version)
{
    const uint64_t hash = hash_of(fact, version);

    return shared == NULL || !is_whole() || *slot_of(hash) == hash;
}

/* A fact counts as seen only after it is in the list. If two processes take the same slot, one of
 * their facts is merely added again. */
void input_log_add(const struct input_fact *fact, uint64_t version)
{
    if (shared == NULL || input_log_has(fact, version))
        return;
    const uint64_t size = strlen(fact->key) + 1, hash = hash_of(fact, version);
    const uint64_t names_size = fact->listing != NULL ? strlen(fact->listing->names) + 1 : 0;
    const uint64_t number = atomic_fetch_add(&shared->count, 1);
    const uint64_t at = atomic_fetch_add(&shared->text_used, size + names_size);
    if (!is_whole())
        return;
    struct record *const record = &shared->records[number];
    *record = (struct record){.fact = *fact, .next = shared->untaken};
    record->fact.key = memcpy(shared->text + at, fact->key, size);
    if (fact->listing != NULL) {
        record->listing.names = memcpy(shared->text + at + size, fact->listing->names, names_size);
        record->fact.listing = &record->listing;
    }
    while (!atomic_compare_exchange_weak(&shared->untaken, &record->next, record)) {
    }
    *slot_of(hash) = hash;
}

bool input_log_take(input_fact_visitor *visit, void *context)
{
    for (const struct record *record = atomic_exchange(&shared->untaken, NULL); record != NULL;
         record = record->next)
        visit(context, &record->fact);
    return is_whole();
}
