/* This puts into words what the evidence of a list lacks. */
#include "common/text/text.h"
#include "sim/defects/evidence.h"

#include <inttypes.h>

constexpr size_t NAMES_MOST = 4; /* in one gap */
constexpr size_t FILES_MOST = 3;

/* A gap that names items: they are of a kind, have never been done, and have these bits. */
static const struct naming {
    enum evidence_kind kind;
    uint64_t due;
    const char *what, *advice;
} namings[] = {
    {EVIDENCE_ACTION, EVIDENCE_TRIED | EVIDENCE_FAILS_CALMLY,
     "actions that have never succeeded, and fail even without faults",
     "--try shows why; repair them, or list them under 'meant-to-fail'"},
    {EVIDENCE_OPERATION, EVIDENCE_TRIED | EVIDENCE_FAILS_CALMLY,
     "operations that have never succeeded, and fail even without faults",
     "--try shows why; repair them, or list them under 'meant-to-fail'"},
    {EVIDENCE_ACTION, EVIDENCE_TRIED, "actions that have never succeeded",
     "search longer, or see whether --try passes"},
    {EVIDENCE_OPERATION, EVIDENCE_TRIED, "operations that have never succeeded",
     "search longer, or see whether --try passes"},
    {EVIDENCE_OPERATION, 0, "commands that never succeeded in the latest search",
     "let the tests generate arguments that fit the state"},
    {EVIDENCE_ACTION, 0, "actions that have never run",
     "give them a target, and turn them on under 'faults'"},
    {EVIDENCE_FAULT, EVIDENCE_TRIED, "faults that have only come before the first write",
     "search longer, or let 'ready' wait until a write succeeds"},
    {EVIDENCE_PROBE, 0, "probes that the latest search never hit",
     "search longer, or add the commands and faults that lead there"},
};

static struct octo_text gap_begin(struct gaps *gaps)
{
    octo_assert(gaps->count < GAPS_MAX);
    return (struct octo_text){gaps->texts[gaps->count++], GAP_BYTES, 0};
}

static void names_add(const struct evidence *evidence, const struct naming *naming,
                      struct gaps *gaps)
{
    struct octo_text out = {};
    size_t count = 0;

    for (size_t i = 0; i < evidence->count; i++) {
        const struct evidence_item *const item = &evidence->items[i];
        if (item->kind != naming->kind || item->due != naming->due || item->done != 0)
            continue;
        if (count == 0) {
            out = gap_begin(gaps);
            octo_text_add(&out, "%s: ", naming->what);
        }
        if (count++ < NAMES_MOST)
            octo_text_add(&out, "%s%.64s", count > 1 ? ", " : "", item->name);
    }
    if (count > NAMES_MOST)
        octo_text_add(&out, " and %zu more", count - NAMES_MOST);
    if (count > 0)
        octo_text_add(&out, "; %s", naming->advice);
}

static void steps_add(const struct evidence *evidence, struct gaps *gaps)
{
    const struct evidence_item *example = nullptr;
    uint32_t steps = 0, all = 0, left = 0;

    for (size_t i = 0; i < evidence->count; i++) {
        const struct evidence_item *const item = &evidence->items[i];
        if (item->kind != EVIDENCE_STEP)
            continue;
        steps++;
        all += (uint32_t)__builtin_popcountll(item->due);
        left += (uint32_t)__builtin_popcountll(item->due & ~item->done);
        if ((item->due & ~item->done) != 0 &&
            (example == nullptr || item->weight > example->weight))
            example = item;
    }
    if (example == nullptr)
        return;
    struct octo_text out = gap_begin(gaps);
    octo_text_add(&out,
                  "%u of the %u faults at the programs' %u step%s, such as the %s; search longer",
                  left, all, steps, steps == 1 ? "" : "s", example->name);
}

static bool is_larger(const struct evidence_item *a, const struct evidence_item *b)
{
    return a->weight != b->weight ? a->weight > b->weight : a < b;
}

static void files_add(const struct evidence *evidence, struct gaps *gaps)
{
    const struct evidence_item *before = nullptr;
    struct octo_text out = {};

    for (size_t shown = 0; shown < FILES_MOST; shown++) {
        const struct evidence_item *next = nullptr;
        for (size_t i = 0; i < evidence->count; i++) {
            const struct evidence_item *const item = &evidence->items[i];
            if (item->kind == EVIDENCE_FILE && item->done < item->due &&
                (before == nullptr || is_larger(before, item)) &&
                (next == nullptr || is_larger(item, next)))
                next = item;
        }
        if (next == nullptr)
            break;
        if (shown == 0)
            out = gap_begin(gaps);
        octo_text_add(&out, "%s%.120s (%" PRIu64 " of %" PRIu64 " functions)",
                      shown == 0 ? "code that no measured run has reached, most of it in " : ", ",
                      next->name, next->due - next->done, next->due);
        before = next;
    }
    if (before != nullptr)
        octo_text_add(&out, "; add an operation or an action that uses it, or lower a threshold");
}

void evidence_gaps(const struct evidence *evidence, struct gaps *gaps)
{
    gaps->count = 0;
    if (evidence->count == 0 && evidence->programs == 0) {
        struct octo_text out = gap_begin(gaps);
        octo_text_add(&out, "unknown, because the list has no record of it yet; search again");
    }
    for (size_t i = 0; i < sizeof namings / sizeof namings[0]; i++)
        names_add(evidence, &namings[i], gaps);
    for (size_t i = 0; i < evidence->count && gaps->count < GAPS_MAX - 2; i++) {
        if (evidence->items[i].kind != EVIDENCE_LIMIT)
            continue;
        struct octo_text out = gap_begin(gaps);
        octo_text_add(&out, "%s", evidence->items[i].name);
    }
    steps_add(evidence, gaps);
    files_add(evidence, gaps);
}
