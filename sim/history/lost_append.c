#include "sim/history/lost_append.h"
#include "sim/base/arrays.h"

#include <stdlib.h>
#include <string.h>

#define NONE UINT32_MAX

struct bytes {
    const char *at;
    size_t size;
};

struct timed {
    uint64_t invoked;
    uint32_t number;
};

struct search {
    const struct history *history;
    const struct history_judgement *judgement;
    struct timed *reads; /* by the time of their invocation */
    uint32_t read_count;
    uint64_t
        *overwritten; /* for each operation: the latest return of an overwrite up to it, or 0 */
};

/* A value as the file writes it, without the quotes of a string. */
static struct bytes value_of(const struct history *history, uint32_t number)
{
    const struct history_slice slice = history->sources[number].value;
    const struct octo_history_operation *const operation = &history->operations[number];
    const char *const at = history->text + slice.at;

    if (operation->value.size == OCTO_HISTORY_ABSENT || operation->value.size == 0 ||
        (operation->outcomes & OCTO_OUTCOME_OK) == 0)
        return (struct bytes){at, 0};
    return history->format != HISTORY_FORMAT_OCTO && slice.size >= 2 && at[0] == '"'
               ? (struct bytes){at + 1, slice.size - 2}
               : (struct bytes){at, slice.size};
}

static bool has(const struct history *history, uint32_t read, uint32_t append)
{
    const struct bytes whole = value_of(history, read), part = value_of(history, append);

    return memmem(whole.at, whole.size, part.at, part.size) != NULL;
}

static int by_invocation(const void *a, const void *b)
{
    const struct timed *const one = a, *const other = b;

    return one->invoked != other->invoked ? (one->invoked < other->invoked ? -1 : 1)
                                          : (one->number < other->number ? -1 : 1);
}

static uint32_t read_after(const struct search *search, uint64_t time)
{
    uint32_t at = 0;

    BINARY_SEARCH(at, search->read_count, search->reads[at].invoked > time);
    return at < search->read_count ? search->reads[at].number : NONE;
}

static bool may_be_overwritten(const struct search *search, uint32_t witness, uint32_t read)
{
    const struct octo_history_operation *const all = search->history->operations;
    uint32_t begun = 0;

    BINARY_SEARCH(begun, search->judgement->count,
                  all[search->judgement->operations[begun]].invoked >= all[read].returned);
    return begun > 0 && search->overwritten[begun - 1] > all[witness].invoked;
}

/* Returns an append that the witness proves and the read lacks, or NONE. */
static uint32_t missing(const struct search *search, uint32_t witness, uint32_t read)
{
    const struct history *const history = search->history;
    const struct bytes before = value_of(history, witness), after = value_of(history, read);

    if (history->operations[witness].kind == OCTO_HISTORY_APPEND)
        return has(history, read, witness) || may_be_overwritten(search, witness, read) ? NONE
                                                                                        : witness;
    if ((before.size <= after.size && memcmp(before.at, after.at, before.size) == 0) ||
        may_be_overwritten(search, witness, read))
        return NONE;
    for (uint32_t i = 0; i < search->judgement->count; i++) {
        const uint32_t number = search->judgement->operations[i];
        if (history->operations[number].kind == OCTO_HISTORY_APPEND &&
            has(history, witness, number) && !has(history, read, number))
            return number;
    }
    return NONE;
}

static void search_run(const struct search *search, struct lost_append *lost)
{
    const struct octo_history_operation *const all = search->history->operations;

    for (uint32_t i = 0; i < search->judgement->count; i++) {
        const uint32_t witness = search->judgement->operations[i];
        const bool reads = all[witness].kind == OCTO_HISTORY_READ;
        const uint32_t read = read_after(search, all[witness].returned);
        if ((!reads && all[witness].kind != OCTO_HISTORY_APPEND) || read == NONE)
            continue;
        if (lost->read != NONE &&
            (all[read].invoked > all[lost->read].invoked || (read == lost->read && !reads)))
            continue;
        const uint32_t append = missing(search, witness, read);
        if (append != NONE)
            *lost = (struct lost_append){append, witness, read};
    }
}

bool lost_append_find(const struct history *history, const struct history_judgement *judgement,
                      struct lost_append *lost)
{
    const size_t capacity = judgement->count + (size_t)1;
    struct search search = {history, judgement, malloc(capacity * sizeof *search.reads), 0,
                            malloc(capacity * sizeof *search.overwritten)};
    const bool has_memory = search.reads != nullptr && search.overwritten != nullptr;
    uint64_t overwritten = 0;
    bool appends = false;

    *lost = (struct lost_append){NONE, NONE, NONE};
    for (uint32_t i = 0; i < judgement->count && has_memory; i++) {
        const uint32_t number = judgement->operations[i];
        const struct octo_history_operation *const operation = &history->operations[number];
        appends |= operation->kind == OCTO_HISTORY_APPEND;
        if (operation->kind != OCTO_HISTORY_READ && operation->kind != OCTO_HISTORY_APPEND)
            overwritten = octo_max_u64(overwritten, operation->returned);
        search.overwritten[i] = overwritten;
        if (operation->kind == OCTO_HISTORY_READ && operation->returned != OCTO_NEVER)
            search.reads[search.read_count++] = (struct timed){operation->invoked, number};
    }
    if (appends && judgement->verdict == OCTO_NOT_LINEARIZABLE) {
        qsort(search.reads, search.read_count, sizeof *search.reads, by_invocation);
        search_run(&search, lost);
    }
    free(search.reads);
    free(search.overwritten);
    return lost->read != NONE;
}
