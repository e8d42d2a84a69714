/* The checker of stores, against a simulated store with concurrent callers and crashes, and against
 * a search over all orders. */
#include "oracle/history/operations.h"

#include "draw.h"

#include <criterion/criterion.h>
#include <stdalign.h>

#define OPS_MAX   120u
#define SMALL_OPS 8u
#define CALLERS   4u
#define KEYS      3u
#define PARTS     3u
#define EMPTY     1 /* Many writes have this value. */

enum defect {
    CORRECT,
    NOISE,          /* A read returns the value of any write. */
    SPLITS_BATCHES, /* Other callers run between the parts of a batch. */
    SYNCS_EARLY,    /* A sync covers only what the one before it should have. */
    REORDERS_LOG,   /* Two concurrent writes reach the log in the other order. */
    FIRST_PART_WINS,
    DEFECTS,
};

struct shape {
    enum defect defect;
    uint32_t ops, callers;
    bool is_plain; /* It has only puts of distinct values and gets, in one process. */
    struct octo_ops_options options;
};

static struct model {
    struct shape shape;
    uint64_t random;
    struct octo_op ops[OPS_MAX];
    int64_t lists[OPS_MAX][2 * PARTS];
    uint32_t count, position;
    int64_t last_value;

    int64_t values[KEYS], disk[KEYS]; /* The disk has what earlier processes have left. */
    uint32_t log[OPS_MAX], log_count; /* the changes of this process, in their order */
    uint32_t synced;                  /* The last sync of this process began here. */
    uint32_t applied[OPS_MAX];        /* parts of each operation */
    uint32_t running[CALLERS];        /* 1 + an operation, or 0 */
    uint32_t late;                    /* likewise, for a write that has timed out */
} model;

static uint32_t below(uint32_t limit)
{
    return draw_below(&model.random, limit);
}

static struct octo_op *op_add(enum octo_op_function function)
{
    struct octo_op *const op = &model.ops[model.count];

    *op = (struct octo_op){.function = function,
                           .outcome = OCTO_OP_INFO,
                           .invoked = model.position++,
                           .completed = OCTO_OP_NEVER,
                           .answered = OCTO_OP_NEVER,
                           .list = model.lists[model.count++]};
    return op;
}

static void op_answer(struct octo_op *op, enum octo_op_outcome outcome)
{
    op->outcome = outcome;
    op->answered = model.position++;
    op->completed = outcome != OCTO_OP_INFO ? op->answered : OCTO_OP_NEVER;
}

static void op_begin(void)
{
    static const enum octo_op_function functions[] = {OCTO_OP_CHANGE, OCTO_OP_GET, OCTO_OP_CHANGE,
                                                      OCTO_OP_SCAN, OCTO_OP_SYNC};
    const bool is_plain = model.shape.is_plain;
    int64_t *const list = model.lists[model.count];
    struct octo_op *const op =
        op_add(functions[below(is_plain ? 2 : 4 + model.shape.options.needs_sync)]);

    op->count = op->function == OCTO_OP_CHANGE ? 1 + (is_plain ? 0 : below(PARTS))
                                               : op->function == OCTO_OP_GET;
    for (size_t i = 0; i < op->count; i++) {
        const uint32_t kind = is_plain ? 2 : below(6);
        list[2 * i] = below(is_plain ? 2 : KEYS);
        list[2 * i + 1] = kind == 0 ? OCTO_OP_NIL : kind == 1 ? EMPTY : ++model.last_value;
    }
}

static void parts_apply(const struct octo_op *op, uint32_t from, uint32_t to, int64_t *values)
{
    for (uint32_t i = from; i < to; i++) {
        const size_t part = model.shape.defect == FIRST_PART_WINS ? op->count - 1 - i : i;
        values[op->list[2 * part]] = op->list[2 * part + 1];
    }
}

static int64_t value_read(int64_t key)
{
    const struct octo_op *const other = &model.ops[below(model.count)];

    if (model.shape.defect != NOISE || below(2) == 0)
        return model.values[key];
    return other->function == OCTO_OP_CHANGE && other->list[0] == key ? other->list[1]
                                                                      : OCTO_OP_NIL;
}

static bool is_applied(uint32_t number)
{
    const struct octo_op *const op = &model.ops[number];

    return model.applied[number] == (op->function == OCTO_OP_CHANGE ? op->count : 1);
}

static void op_apply(uint32_t number)
{
    struct octo_op *const op = &model.ops[number];
    int64_t *const list = model.lists[number];
    const uint32_t from = model.applied[number]++;

    if (op->function == OCTO_OP_GET)
        list[1] = value_read(list[0]);
    for (int64_t key = 0; op->function == OCTO_OP_SCAN && key < KEYS; key++) {
        list[2 * (size_t)op->count] = key;
        list[2 * (size_t)op->count + 1] = value_read(key);
        op->count += list[2 * (size_t)op->count + 1] != OCTO_OP_NIL;
    }
    if (op->function != OCTO_OP_CHANGE)
        return;
    if (model.shape.defect != SPLITS_BATCHES)
        model.applied[number] = op->count;
    parts_apply(op, from, model.applied[number], model.values);
    if (from > 0)
        return;
    uint32_t *const entry = &model.log[model.log_count++];
    *entry = number;
    if (model.shape.defect == REORDERS_LOG && entry > model.log &&
        model.ops[entry[-1]].answered == OCTO_OP_NEVER) {
        *entry = entry[-1];
        entry[-1] = number;
    }
}

/* Any change that is not durable may be lost, whatever becomes of the others. */
static void crash(void)
{
    for (uint32_t i = 0; i < model.log_count; i++) {
        const struct octo_op *const op = &model.ops[model.log[i]];
        if (below(2) == 0 || (op->outcome == OCTO_OP_OK &&
                              (!model.shape.options.needs_sync || op->completed < model.synced)))
            parts_apply(op, 0, op->count, model.disk);
    }
    memcpy(model.values, model.disk, sizeof model.values);
    memset(model.running, 0, sizeof model.running);
    model.log_count = model.synced = model.late = 0;
    op_answer(op_add(OCTO_OP_OPEN), OCTO_OP_OK);
}

static void caller_step(uint32_t *running)
{
    if (*running == 0) {
        if (model.count < model.shape.ops) {
            op_begin();
            *running = model.count;
        }
        return;
    }
    const uint32_t number = *running - 1;
    struct octo_op *const op = &model.ops[number];
    if (!model.shape.is_plain && model.applied[number] == 0 && below(10) == 0) {
        op_answer(op, below(3) == 0 ? OCTO_OP_FAIL : OCTO_OP_INFO);
        if (op->outcome == OCTO_OP_INFO && model.shape.options.deadlines)
            model.late = *running;
    } else if (!is_applied(number)) {
        op_apply(number);
        return;
    } else {
        op_answer(op, !model.shape.is_plain && below(10) == 0 ? OCTO_OP_INFO : OCTO_OP_OK);
    }
    if (op->function == OCTO_OP_SYNC && op->outcome == OCTO_OP_OK && op->invoked > model.synced)
        model.synced = op->invoked - (model.shape.defect == SYNCS_EARLY ? op->invoked % 8 : 0);
    *running = 0;
}

static void simulate(struct shape shape, uint64_t seed)
{
    model = (struct model){.shape = shape, .random = seed, .last_value = EMPTY};
    for (uint32_t key = 0; key < KEYS; key++)
        model.values[key] = model.disk[key] = OCTO_OP_NIL;
    for (uint32_t step = 0; step < 6 * shape.ops; step++) {
        if (!shape.is_plain && model.count < shape.ops && below(30) == 0)
            crash();
        else if (model.late != 0 && !is_applied(model.late - 1) && below(8) == 0)
            op_apply(model.late - 1);
        else
            caller_step(&model.running[below(shape.callers)]);
    }
}

static struct octo_ops_finding check(size_t memory_bytes)
{
    static alignas(64) uint8_t memory[1u << 18];
    struct octo_ops_finding finding;
    struct octo_arena scratch;

    octo_arena_init(&scratch, memory, memory_bytes != 0 ? memory_bytes : sizeof memory);
    octo_check_store(&(struct octo_ops){model.ops, model.count}, &model.shape.options, scratch,
                     &finding);
    octo_assert(finding.verdict != OCTO_OPS_VIOLATED || finding.citation_count > 0);
    return finding;
}

/* ---- A search over all orders, for the history of one process -------------------------------- */

static bool read_fits(const struct octo_op *op, const int64_t values[KEYS])
{
    uint32_t present = 0;

    for (uint32_t key = 0; key < KEYS; key++)
        present += values[key] != OCTO_OP_NIL;
    for (size_t i = 0; i < op->count; i++) {
        if (values[op->list[2 * i]] != op->list[2 * i + 1])
            return false;
    }
    return op->function != OCTO_OP_SCAN || op->count == present;
}

/* The depth is at most SMALL_OPS. */
static bool has_order(uint32_t done, const int64_t values[KEYS])
{
    uint32_t due = OCTO_OP_NEVER; /* Whatever begins after this has to wait. */

    for (uint32_t i = 0; i < model.count; i++) {
        if ((done >> i & 1) == 0 && model.ops[i].outcome == OCTO_OP_OK)
            due = (uint32_t)octo_min_u64(due, model.ops[i].completed);
    }
    for (uint32_t i = 0; due != OCTO_OP_NEVER && i < model.count; i++) {
        const struct octo_op *const op = &model.ops[i];
        int64_t next[KEYS];
        if ((done >> i & 1) != 0 || op->invoked > due || op->outcome == OCTO_OP_FAIL ||
            (op->function != OCTO_OP_CHANGE && !read_fits(op, values)))
            continue;
        memcpy(next, values, sizeof next);
        parts_apply(op, 0, op->function == OCTO_OP_CHANGE ? op->count : 0, next);
        if (has_order(done | 1u << i, next))
            return true;
    }
    return due == OCTO_OP_NEVER;
}

static bool is_linearizable(void)
{
    return has_order(0, (const int64_t[KEYS]){OCTO_OP_NIL, OCTO_OP_NIL, OCTO_OP_NIL});
}

static bool has_restart(void)
{
    bool found = false;

    for (uint32_t i = 0; i < model.count; i++)
        found |= model.ops[i].function == OCTO_OP_OPEN;
    return found;
}

/* ---- Tests ----------------------------------------------------------------------------------- */

static struct shape shape_of(enum defect defect, uint64_t seed)
{
    return (struct shape){.defect = defect,
                          .ops = OPS_MAX,
                          .callers = 1 + seed / 4 % CALLERS,
                          .options = {.needs_sync = seed % 2 != 0, .deadlines = seed % 4 >= 2}};
}

Test(history_store, a_correct_store_is_never_accused)
{
    for (uint64_t seed = 1; seed <= 8000; seed++) {
        simulate(shape_of(CORRECT, seed), seed);
        const struct octo_ops_finding finding = check(0);
        cr_assert(finding.verdict == OCTO_OPS_VALID && finding.checked > 0, "seed %lu: %s", seed,
                  finding.why);
    }
}

Test(history_store, distinct_values_are_valid_exactly_if_they_are_linearizable)
{
    uint32_t violations = 0;

    for (uint64_t seed = 1; seed <= 30000; seed++) {
        simulate((struct shape){NOISE, SMALL_OPS, 1 + seed % CALLERS, .is_plain = true}, seed);
        const bool violated = check(0).verdict == OCTO_OPS_VIOLATED;
        if (violated == is_linearizable())
            cr_assert_fail("seed %lu: %s", seed, violated ? "a false alarm" : "a miss");
        violations += violated;
    }
    cr_assert(violations > 3000 && violations < 27000, "%u", violations);
}

Test(history_store, batches_deletes_and_repeated_values_give_no_false_alarm_and_few_misses)
{
    uint32_t wrong = 0, missed = 0;

    for (uint64_t seed = 1; seed <= 60000; seed++) {
        simulate((struct shape){seed % 2 == 0 ? NOISE : SPLITS_BATCHES, SMALL_OPS, CALLERS,
                                .options = {.deadlines = true}},
                 seed);
        if (has_restart())
            continue;
        const bool violated = check(0).verdict == OCTO_OPS_VIOLATED, valid = is_linearizable();
        if (violated && valid)
            cr_assert_fail("seed %lu: %s", seed, check(0).why);
        wrong += !valid;
        missed += !valid && !violated;
    }
    cr_assert(wrong > 2000 && missed < wrong / 8, "%u of %u are missed", missed, wrong);
}

Test(history_store, each_defect_is_found)
{
    for (enum defect defect = NOISE; defect < DEFECTS; defect++) {
        uint32_t found = 0;
        for (uint64_t seed = 1; seed <= 400; seed++) {
            struct shape shape = shape_of(defect, seed);
            shape.callers = CALLERS;
            shape.options.needs_sync = defect == SYNCS_EARLY;
            simulate(shape, seed);
            found += check(0).verdict == OCTO_OPS_VIOLATED;
        }
        cr_assert(found >= 20, "the defect %u is found in %u seeds", defect, found);
    }
}

Test(history_store, a_write_outlasts_its_answer_only_with_deadlines)
{
    uint32_t found = 0;

    for (uint64_t seed = 1; seed <= 400; seed++) {
        struct shape shape = shape_of(CORRECT, seed);
        shape.options.deadlines = true;
        simulate(shape, seed);
        model.shape.options.deadlines = false;
        found += check(0).verdict == OCTO_OPS_VIOLATED;
    }
    cr_assert(found >= 20, "%u", found);
}

Test(history_store, a_lost_write_follows_an_error_only_if_that_was_answered_first)
{
    for (uint32_t errs_first = 0; errs_first < 2; errs_first++) {
        model = (struct model){.count = 0};
        struct octo_op *const read = op_add(OCTO_OP_SCAN), *const put = op_add(OCTO_OP_CHANGE);
        put->count = 1;
        op_answer(errs_first ? read : put, errs_first ? OCTO_OP_INFO : OCTO_OP_OK);
        op_answer(errs_first ? put : read, errs_first ? OCTO_OP_OK : OCTO_OP_INFO);
        op_answer(op_add(OCTO_OP_SCAN), OCTO_OP_OK);
        const struct octo_ops_finding finding = check(0);
        cr_assert(finding.verdict == OCTO_OPS_VIOLATED);
        cr_assert((strstr(finding.why, "after an error") != NULL) == errs_first, "%s", finding.why);
    }
}

Test(history_store, too_little_memory_is_undecided)
{
    simulate(shape_of(CORRECT, 1), 1);
    for (size_t bytes = 64; check(bytes).verdict != OCTO_OPS_VALID; bytes += 512)
        cr_assert(check(bytes).verdict == OCTO_OPS_UNDECIDED && bytes < 200000, "%zu", bytes);
}
