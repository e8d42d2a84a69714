/* The checkers of sets, logs, queues and locks, against a search over all orders and against
 * simulated stores. */
#include "ops_store.h"

#include <criterion/criterion.h>
#include <stdalign.h>

#define SMALL_OPS   7u
#define SMALL_SEEDS 6000u
#define SMALL_MAX   16u

static struct store store;

static struct octo_ops_finding check(struct octo_ops_options options, size_t memory_bytes)
{
    static octo_ops_checker *const checkers[] = {octo_check_set, octo_check_log, octo_check_queue,
                                                 octo_check_lock, octo_check_lock};
    static alignas(64) uint8_t memory[1u << 20];
    struct octo_ops_finding finding;
    struct octo_arena scratch;

    octo_arena_init(&scratch, memory, memory_bytes != 0 ? memory_bytes : sizeof memory);
    checkers[store.workload](&(struct octo_ops){store.ops, store.count}, &options, scratch,
                             &finding);
    octo_assert((finding.verdict == OCTO_OPS_VIOLATED) == (finding.anomaly != NULL));
    octo_assert(finding.verdict != OCTO_OPS_VIOLATED || finding.citation_count > 0);
    return finding;
}

/* ---- A search over all orders ---------------------------------------------------------------- */

/* The state of a sequential object. */
struct state {
    uint32_t elements; /* a bit for each */
    int64_t records[SMALL_MAX][2];
    uint32_t size;
    uint32_t owner;
    int64_t last; /* offset or token */
};

static bool poll_fits(const struct state *state, const struct octo_op *op)
{
    uint32_t from = 0;

    while (from < state->size && state->records[from][0] < op->value)
        from++;
    return (op->final ? op->count == state->size - from : op->count <= state->size - from) &&
           memcmp(state->records[from], op->list, op->count * sizeof *state->records) == 0;
}

/* An indeterminate send that no poll shows need not have happened. */
static int64_t offset_of(const struct octo_op *send)
{
    for (uint32_t i = 0; i < store.count && send->outcome == OCTO_OP_INFO; i++) {
        const struct octo_op *const op = &store.ops[i];
        for (size_t k = 0; op->outcome == OCTO_OP_OK && k < op->count; k++) {
            if (op->list[2 * k + 1] == send->value)
                return op->list[2 * k];
        }
    }
    return send->result;
}

/* Whether the holder's process ends before it has released the lock. It may do so at once. */
static bool holder_ends(const struct octo_op *acquire)
{
    for (const struct octo_op *op = acquire + 1; op < store.ops + store.count; op++) {
        if (op->process == acquire->process && op->outcome != OCTO_OP_FAIL)
            return op->outcome == OCTO_OP_INFO;
    }
    return false;
}

static bool rises(struct state *state, int64_t number)
{
    const bool higher = number > state->last;

    state->last = number;
    return higher;
}

/* `choice` is the element that an indeterminate dequeue removes. */
static bool state_step(struct state *state, const struct octo_op *op, int64_t choice)
{
    uint32_t seen = 0;

    switch (op->function) {
    case OCTO_OP_ADD:
    case OCTO_OP_ENQUEUE:
        state->elements |= 1u << op->value;
        return true;
    case OCTO_OP_READ:
        for (uint32_t i = 0; i < op->count; i++)
            seen |= 1u << op->list[i];
        return seen == state->elements;
    case OCTO_OP_SEND:
        state->records[state->size][0] = offset_of(op);
        state->records[state->size++][1] = op->value;
        return rises(state, offset_of(op));
    case OCTO_OP_POLL:
        return poll_fits(state, op);
    case OCTO_OP_DEQUEUE:
        choice = op->outcome == OCTO_OP_OK ? op->result : choice;
        seen = choice == OCTO_OP_NIL ? 0 : 1u << choice;
        state->elements ^= seen;
        return (state->elements & seen) == 0 && (!op->final || state->elements == 0);
    case OCTO_OP_ACQUIRE:
        if (store.workload == FENCED_LOCK)
            return rises(state, op->result);
        seen = state->owner;
        state->owner = holder_ends(op) ? 0 : op->process + 1;
        return seen == 0;
    case OCTO_OP_RELEASE:
        state->owner = state->owner == op->process + 1 ? 0 : state->owner;
        return true;
    case OCTO_OP_TXN:
    case OCTO_OP_TRANSFER:
    case OCTO_OP_ABANDON:
    case OCTO_OP_REMOVE:
    case OCTO_OP_CHANGE:
    case OCTO_OP_GET:
    case OCTO_OP_SCAN:
    case OCTO_OP_SYNC:
    case OCTO_OP_COMPACT:
    case OCTO_OP_OPEN:
        break;
    }
    return false;
}

static bool has_order(const struct state *state, uint32_t placed)
{
    uint32_t deadline = OCTO_OP_NEVER;

    for (uint32_t i = 0; i < store.count; i++) {
        if ((placed >> i & 1) == 0 && store.ops[i].outcome == OCTO_OP_OK)
            deadline = (uint32_t)octo_min_u64(deadline, store.ops[i].completed);
    }
    if (deadline == OCTO_OP_NEVER)
        return true;
    for (uint32_t i = 0; i < store.count && store.ops[i].invoked < deadline; i++) {
        const struct octo_op *const op = &store.ops[i];
        const bool chooses = op->function == OCTO_OP_DEQUEUE && op->outcome == OCTO_OP_INFO;
        if ((placed >> i & 1) != 0 || op->outcome == OCTO_OP_FAIL)
            continue;
        for (int64_t choice = 1; choice <= (chooses ? SMALL_OPS : 1); choice++) {
            struct state next = *state;
            if (state_step(&next, op, choice) && has_order(&next, placed | 1u << i))
                return true;
        }
    }
    return false;
}

/* A final poll or dequeue need only have what was acknowledged before it, which is weaker than the
 * search demands. Without one, and for sets and locks, the two must agree. */
static void search_compare(enum workload workload, bool finals)
{
    const bool exact = !finals || workload == SET;
    uint32_t legal_count = 0, violations = 0;

    for (uint64_t seed = 1; seed <= SMALL_SEEDS; seed++) {
        store_run(&store, workload, seed % 4 == 0 && finals ? FORGETS : NOISE, SMALL_OPS, seed);
        if (finals)
            final_reads_make(&store);
        else if (workload == LOG || workload == QUEUE) /* It fails, so that none is final. */
            op_invoke(&store, &store.clients[0], true)->final = true;
        octo_assert(store.count < SMALL_MAX);
        const bool legal = has_order(&(struct state){.last = OCTO_OP_NIL}, 0);
        const struct octo_ops_finding weak =
            check((struct octo_ops_options){.duplicates = true}, 0);
        const struct octo_ops_finding strong =
            check((struct octo_ops_options){.linearizable = true}, 0);
        const bool violated = strong.verdict == OCTO_OPS_VIOLATED;
        if (legal ? violated || weak.verdict == OCTO_OPS_VIOLATED : exact && !violated)
            cr_assert_fail("workload %d, seed %d: legal is %d, but the findings are '%s' and '%s'",
                           workload, (int)seed, legal, strong.why, weak.why);
        legal_count += legal;
        violations += violated;
    }
    cr_assert(legal_count > SMALL_SEEDS / 20, "only %u histories are legal", legal_count);
    cr_assert(violations > SMALL_SEEDS / 20, "only %u histories are violations", violations);
}

Test(history_ops, checkers_agree_with_a_search_over_orders)
{
    for (enum workload workload = SET; workload <= FENCED_LOCK; workload++)
        search_compare(workload, false);
}

Test(history_ops, final_reads_raise_no_false_alarm)
{
    for (enum workload workload = SET; workload <= QUEUE; workload++)
        search_compare(workload, true);
}

/* ---- Simulated stores ------------------------------------------------------------------------ */

#define STORE_OPS   80u
#define STORE_SEEDS 200u

static void store_finish(enum workload workload, enum defect defect, uint64_t seed)
{
    store_run(&store, workload, defect, STORE_OPS, seed);
    if (workload < LOCK)
        final_reads_make(&store);
}

Test(history_ops, correct_stores_pass_and_defects_get_their_names)
{
    static const struct {
        enum workload workload;
        enum defect defect;
        const char *anomaly; /* NULL: every run must be valid */
        struct octo_ops_options options;
    } rows[] = {
        {SET, CORRECT, NULL, {.linearizable = true}},
        {SET, LAGS, NULL, {0}},
        {SET, LAGS, "stale-read", {.linearizable = true}},
        {SET, FORGETS, "lost", {0}},
        {SET, INVENTS, "never-added", {0}},
        {SET, DENIES, "failed-but-present", {0}},
        {LOG, CORRECT, NULL, {0}},
        {LOG, COMPACTS, NULL, {0}},
        {LOG, REPEATS, NULL, {.duplicates = true}},
        {LOG, REPEATS, "duplicated", {0}},
        {LOG, FORGETS, "lost", {.duplicates = true}},
        {LOG, INVENTS, "never-sent", {0}},
        {LOG, DENIES, "failed-but-present", {0}},
        {LOG, SKIPS, "skipped", {0}},
        {LOG, SWAPS, "reordered", {0}},
        {LOG, OVERWRITES, "two-values-at-one-offset", {0}},
        {QUEUE, CORRECT, NULL, {0}},
        {QUEUE, REPEATS, NULL, {.duplicates = true}},
        {QUEUE, REPEATS, "duplicated", {0}},
        {QUEUE, FORGETS, "lost", {0}},
        {QUEUE, INVENTS, "never-enqueued", {0}},
        {LOCK, CORRECT, NULL, {0}},
        {LOCK, EXPIRES, "two-holders", {0}},
        {FENCED_LOCK, EXPIRES, NULL, {0}},
        {FENCED_LOCK, REWINDS, "token-out-of-order", {0}},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint32_t caught = 0;
        for (uint64_t seed = 1; seed <= STORE_SEEDS; seed++) {
            store_finish(rows[i].workload, rows[i].defect, seed);
            const struct octo_ops_finding finding = check(rows[i].options, 0);
            const bool named = finding.anomaly != NULL && rows[i].anomaly != NULL &&
                               strcmp(finding.anomaly, rows[i].anomaly) == 0;
            if (!named && (finding.verdict != OCTO_OPS_VALID || finding.checked == 0))
                cr_assert_fail("row %zu, seed %d: %s", i, (int)seed, finding.why);
            caught += named;
        }
        cr_assert(rows[i].anomaly == NULL || caught > STORE_SEEDS / 2, "row %zu: %u", i, caught);
    }
}

Test(history_ops, a_checker_without_enough_memory_is_undecided)
{
    for (enum workload workload = SET; workload <= FENCED_LOCK; workload++) {
        size_t bytes = 64;
        store_finish(workload, CORRECT, 1);
        while (check((struct octo_ops_options){0}, bytes).verdict == OCTO_OPS_UNDECIDED)
            bytes += 64;
        const struct octo_ops_finding finding = check((struct octo_ops_options){0}, bytes);
        cr_assert(finding.verdict == OCTO_OPS_VALID && finding.checked > 0);
        cr_assert(bytes > 64 && bytes < 256 * store.count, "%zu bytes", bytes);
    }
}
