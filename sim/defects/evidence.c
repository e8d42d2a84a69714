#include "sim/defects/evidence.h"

const char *const evidence_kinds[] = {"action", "operation", "fault", "step",
                                      "limit",  "probe",     "file",  nullptr};

static int item_order(const struct evidence_item *a, const struct evidence_item *b)
{
    return a->kind != b->kind ? (int)a->kind - (int)b->kind : strcmp(a->name, b->name);
}

static size_t item_place(const struct evidence *evidence, const struct evidence_item *item)
{
    size_t at = 0;

    BINARY_SEARCH(at, evidence->count, item_order(&evidence->items[at], item) >= 0);
    return at;
}

static bool has_item(const struct evidence *evidence, const struct evidence_item *item)
{
    const size_t at = item_place(evidence, item);

    return at < evidence->count && item_order(&evidence->items[at], item) == 0;
}

void evidence_note(struct evidence *evidence, const struct evidence_item *item)
{
    const size_t at = item_place(evidence, item);

    if (!has_item(evidence, item)) {
        if (evidence->count == EVIDENCE_ITEMS_MAX)
            return;
        evidence->items = array_grown(evidence->items, evidence->count, sizeof *item);
        memmove(evidence->items + at + 1, evidence->items + at,
                (evidence->count++ - at) * sizeof *item);
        evidence->items[at] = *item;
        return;
    }
    struct evidence_item *const own = &evidence->items[at];
    if (item->kind == EVIDENCE_FILE) {
        own->done = octo_max_u64(own->done, item->done);
        own->weight = octo_min_u64(own->weight, item->weight);
    } else {
        own->due |= item->due;
        own->done |= item->done;
    }
}

void evidence_join(struct evidence *evidence, const struct evidence *more)
{
    static const struct evidence_item measured = {EVIDENCE_FILE, .name = EVIDENCE_MEASURED};
    const bool both = has_item(evidence, &measured) && has_item(more, &measured);
    size_t kept = 0;

    for (size_t i = 0; i < evidence->count; i++) {
        if (!both || evidence->items[i].kind != EVIDENCE_FILE ||
            has_item(more, &evidence->items[i]))
            evidence->items[kept++] = evidence->items[i];
    }
    evidence->count = kept;
    for (size_t i = 0; i < more->count; i++) {
        if (!both || more->items[i].kind != EVIDENCE_FILE || has_item(evidence, &more->items[i]))
            evidence_note(evidence, &more->items[i]);
    }
}

void evidence_clear(struct evidence *evidence)
{
    free(evidence->items);
    *evidence = (struct evidence){};
}

const struct evidence_item *evidence_lack(const struct evidence *evidence)
{
    for (size_t i = 0; i < evidence->count; i++) {
        const struct evidence_item *const item = &evidence->items[i];
        if (item->kind <= EVIDENCE_OPERATION && (item->due & EVIDENCE_FAILS_CALMLY) != 0 &&
            item->done == 0)
            return item;
    }
    return nullptr;
}

/* Each fault comes at all steps before the next one does. Programs that change every day may never
 * get all their step runs, so the order of equal steps changes with them. */
uint64_t evidence_next_step(const struct evidence *evidence, const struct shard *shard,
                            const struct keys *begun)
{
    uint64_t best = 0, highest = 0;

    for (enum step_fault fault = 0; fault < STEP_FAULTS && best == 0; fault++) {
        for (size_t i = 0; i < evidence->count; i++) {
            const struct evidence_item *const item = &evidence->items[i];
            if (item->kind != EVIDENCE_STEP || ((item->due & ~item->done) >> fault & 1) == 0)
                continue;
            const uint64_t id = step_run_id(item->name, fault);
            const uint64_t rank = item->weight << 32 | octo_mix(id ^ evidence->programs) >> 32;
            if (keys_have(begun, id) || rank < highest ||
                (shard->count != 0 && octo_mix(id) % shard->count != shard->number - 1))
                continue;
            best = id;
            highest = rank;
        }
    }
    return best;
}

void evidence_step_done(struct evidence *evidence, uint64_t id)
{
    for (size_t i = 0; i < evidence->count; i++) {
        struct evidence_item *const item = &evidence->items[i];
        for (enum step_fault fault = 0; fault < STEP_FAULTS && item->kind == EVIDENCE_STEP; fault++)
            item->done |= (uint64_t)(step_run_id(item->name, fault) == id) << fault;
    }
}
