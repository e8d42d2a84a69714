/* The list-append checker on generated histories: small ones against a search over all orders of
 * their transactions, and long ones from simulated stores. */
#include "bench/append_store.h"

#include "append_rig.h"
#include "draw.h"

#include <criterion/criterion.h>
#include <stdio.h>

#ifndef SMALL_HISTORIES
#define SMALL_HISTORIES 12000u
#endif
#define OPS_MAX       6u
#define MICRO_OPS_MAX 3u
#define KEYS_MAX      4u
#define LIST_MAX      (OPS_MAX * MICRO_OPS_MAX + 1)

/* ---- Small histories ------------------------------------------------------------------------- */

struct small {
    struct octo_ops history;
    struct octo_op ops[OPS_MAX];
    struct octo_micro_op micro_ops[OPS_MAX][MICRO_OPS_MAX];
    int64_t lists[OPS_MAX][MICRO_OPS_MAX][LIST_MAX];
};

/* Adds the appends to `key` among the first `count` micro-operations, and returns the new length.
 */
static uint32_t appends_add(const struct octo_op *op, uint32_t count, int64_t key, int64_t *list,
                            uint32_t length)
{
    for (uint32_t i = 0; i < count; i++)
        if (op->micro_ops[i].appends && op->micro_ops[i].key == key)
            list[length++] = op->micro_ops[i].value;
    return length;
}

static void transactions_draw(struct small *small, uint64_t *random)
{
    const uint32_t count = 2 + draw_below(random, OPS_MAX - 1);
    const uint32_t keys = 1 + draw_below(random, KEYS_MAX), span = 1 + draw_below(random, 8);
    int64_t value = 0;

    small->history = (struct octo_ops){small->ops, count};
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t chance = draw_below(random, 12);
        small->ops[i] = (struct octo_op){
            .function = OCTO_OP_TXN,
            .outcome = chance == 0   ? OCTO_OP_FAIL
                       : chance == 1 ? OCTO_OP_INFO
                                     : OCTO_OP_OK,
            .final = chance == 2,
            .invoked = 10 * i,
            .completed = chance == 1 ? OCTO_OP_NEVER : 10 * (i + draw_below(random, span)) + i + 1,
            .micro_ops = small->micro_ops[i],
            .count = 1 + draw_below(random, MICRO_OPS_MAX),
        };
        for (uint32_t m = 0; m < small->ops[i].count; m++)
            small->micro_ops[i][m] = (struct octo_micro_op){
                .appends = draw(random) % 2, .key = draw_below(random, keys), .value = ++value};
    }
}

static uint32_t list_damage(int64_t *list, uint32_t length, uint64_t *random)
{
    const uint32_t kind = draw_below(random, 3);

    if (length == 0 || kind == 0) {
        list[length] = 1 + draw_below(random, 8);
        return length + 1;
    }
    const uint32_t at = draw_below(random, length);
    const int64_t moved = list[at];
    list[at] = list[length - 1];
    list[length - 1] = moved;
    return kind == 1 ? length : length - 1;
}

/* The transactions get an order. Most reads see some prefix of it, and a few are damaged. */
static void small_draw(struct small *small, uint64_t seed)
{
    uint64_t random = octo_mix(seed);
    uint32_t order[OPS_MAX] = {0};

    transactions_draw(small, &random);
    const uint32_t count = small->history.count, style = draw_below(&random, 8);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t other = style % 2 == 0 ? i : draw_below(&random, i + 1);
        order[i] = order[other];
        order[other] = i;
    }
    for (uint32_t place = 0; place < count; place++) {
        const struct octo_op *op = &small->ops[order[place]];
        uint32_t seen = place - draw_below(&random, place + 1);
        for (uint32_t m = 0; m < op->count && op->outcome == OCTO_OP_OK; m++) {
            struct octo_micro_op *read = &small->micro_ops[order[place]][m];
            int64_t *list = small->lists[order[place]][m];
            if (read->appends)
                continue;
            if (style >= 3)
                seen = draw_below(&random, style >= 6 ? count + 1 : place + 1);
            for (uint32_t i = 0; i < seen; i++) {
                const struct octo_op *writer = &small->ops[order[i]];
                if (writer != op && writer->outcome != OCTO_OP_FAIL)
                    read->count = appends_add(writer, writer->count, read->key, list, read->count);
            }
            read->count = appends_add(op, m, read->key, list, read->count);
            if (draw_below(&random, 16) == 0)
                read->count = list_damage(list, read->count, &random);
            read->list = list;
        }
    }
}

/* ---- The definition of each level, as an execution ------------------------------------------- */

/* Transactions commit one after another. This is the state after each commit. */
struct execution {
    const struct octo_ops *history;
    enum octo_isolation isolation;
    int64_t lists[KEYS_MAX][LIST_MAX];
    uint32_t lengths[OPS_MAX + 1][KEYS_MAX];
};

static bool read_sees(const struct execution *run, const struct octo_op *op, uint32_t m,
                      uint32_t state)
{
    const struct octo_micro_op *read = &op->micro_ops[m];
    int64_t list[LIST_MAX];

    memcpy(list, run->lists[read->key], sizeof list);
    const uint32_t length = appends_add(op, m, read->key, list, run->lengths[state][read->key]);
    return length == read->count && memcmp(list, read->list, length * sizeof *list) == 0;
}

/* All reads see the snapshot, and no key that is appended to has changed since then. */
static bool fits_snapshot(const struct execution *run, const struct octo_op *op, uint32_t snapshot,
                          uint32_t now)
{
    for (uint32_t m = 0; m < op->count; m++) {
        const int64_t key = op->micro_ops[m].key;
        if (op->micro_ops[m].appends ? run->lengths[snapshot][key] != run->lengths[now][key]
                                     : !read_sees(run, op, m, snapshot))
            return false;
    }
    return true;
}

/* Each read sees some committed state; after an own append, the one that the append extends. */
static bool fits_read_committed(const struct execution *run, const struct octo_op *op, uint32_t now)
{
    for (uint32_t m = 0; m < op->count; m++) {
        int64_t own[MICRO_OPS_MAX];
        bool fits = op->micro_ops[m].appends;
        uint32_t state = appends_add(op, m, op->micro_ops[m].key, own, 0) > 0 ? now : 0;
        for (; !fits && state <= now; state++)
            fits = read_sees(run, op, m, state);
        if (!fits)
            return false;
    }
    return true;
}

static bool may_commit(const struct execution *run, const struct octo_op *op, uint32_t done,
                       uint32_t now)
{
    for (uint32_t i = 0; i < run->history->count; i++)
        if (run->isolation == OCTO_STRICT_SERIALIZABLE && (done >> i & 1) == 0 &&
            run->history->ops[i].outcome == OCTO_OP_OK &&
            run->history->ops[i].completed < op->invoked)
            return false;
    if (op->outcome != OCTO_OP_OK)
        return op->outcome == OCTO_OP_INFO;
    if (run->isolation == OCTO_READ_COMMITTED)
        return fits_read_committed(run, op, now);
    for (uint32_t state = run->isolation == OCTO_SNAPSHOT_ISOLATION ? 0 : now; state <= now;
         state++)
        if (fits_snapshot(run, op, state, now))
            return true;
    return false;
}

/* `done` has a bit for each of the `now` transactions that have committed. */
static bool can_finish(struct execution *run, uint32_t done, uint32_t now)
{
    bool finished = true;

    for (uint32_t i = 0; i < run->history->count; i++) {
        const struct octo_op *op = &run->history->ops[i];
        if (done >> i & 1)
            continue;
        finished &= op->outcome != OCTO_OP_OK;
        if (!may_commit(run, op, done, now))
            continue;
        for (uint32_t key = 0; key < KEYS_MAX; key++)
            run->lengths[now + 1][key] =
                appends_add(op, op->count, key, run->lists[key], run->lengths[now][key]);
        if (can_finish(run, done | 1u << i, now + 1))
            return true;
    }
    return finished;
}

static bool misses_append(const struct octo_op *reader, const struct octo_op *writer)
{
    for (uint32_t r = 0; r < reader->count; r++) {
        for (uint32_t w = 0; w < writer->count; w++) {
            const struct octo_micro_op *read = &reader->micro_ops[r],
                                       *append = &writer->micro_ops[w];
            if (!read->appends && append->appends && read->key == append->key &&
                !read_has(read, append->value))
                return true;
        }
    }
    return false;
}

/* Says whether the last final read of the key began after this read, and lacks one of its elements.
 */
static bool is_forgotten(const struct octo_ops *history, const struct octo_op *reader,
                         const struct octo_micro_op *read)
{
    const struct octo_micro_op *last = NULL;

    for (const struct octo_op *op = history->ops; op < history->ops + history->count; op++)
        for (uint32_t m = 0; op->final && op->invoked > reader->completed && m < op->count; m++)
            if (!op->micro_ops[m].appends && op->micro_ops[m].key == read->key)
                last = &op->micro_ops[m];
    for (uint32_t i = 0; last != NULL && i < read->count; i++)
        if (!read_has(last, read->list[i]))
            return true;
    return false;
}

static bool is_legal(const struct octo_ops *history, enum octo_isolation isolation)
{
    const struct octo_op *end = history->ops + history->count;

    for (const struct octo_op *reader = history->ops; reader < end; reader++)
        for (const struct octo_op *writer = history->ops; reader->final && writer < end; writer++)
            if (writer->outcome == OCTO_OP_OK && writer->completed < reader->invoked &&
                misses_append(reader, writer))
                return false;
    for (const struct octo_op *reader = history->ops; reader < end; reader++)
        for (uint32_t m = 0; m < reader->count; m++)
            if (is_forgotten(history, reader, &reader->micro_ops[m]))
                return false;
    return can_finish(&(struct execution){.history = history, .isolation = isolation}, 0, 0);
}

/* ---- Tests ----------------------------------------------------------------------------------- */

/* Returns the weakest level that forbids the anomaly. */
static enum octo_isolation level_of(const char *anomaly)
{
    if (strstr(anomaly, "-realtime") != NULL)
        return OCTO_STRICT_SERIALIZABLE;
    if (strcmp(anomaly, "G2-item") == 0)
        return OCTO_SERIALIZABLE;
    if (strncmp(anomaly, "G-", 2) == 0 || strcmp(anomaly, "lost-update") == 0 ||
        strcmp(anomaly, "non-repeatable-read") == 0)
        return OCTO_SNAPSHOT_ISOLATION;
    return OCTO_READ_COMMITTED;
}

/* The checker is exact, except that snapshot isolation can fail for every order of appends that no
 * read shows, without any one cycle that all those orders have. */
Test(list_append_random, the_checker_agrees_with_a_search_over_orders)
{
    uint32_t illegal[OCTO_STRICT_SERIALIZABLE + 1] = {0}, missed = 0;
    struct small small;

    for (uint64_t seed = 1; seed <= SMALL_HISTORIES; seed++) {
        const char *first = NULL;
        small_draw(&small, seed);
        for (enum octo_isolation level = 1; level <= OCTO_STRICT_SERIALIZABLE; level++) {
            const struct octo_ops_finding finding = judge(&small.history, level);
            const bool legal = is_legal(&small.history, level);
            const bool passes = finding.verdict == OCTO_OPS_VALID;
            illegal[level] += !legal;
            if (passes && !legal && level == OCTO_SNAPSHOT_ISOLATION)
                missed++;
            else if (passes != legal)
                cr_assert_fail("seed %lu, level %d: legal %d, but \"%s\"", (unsigned long)seed,
                               level, legal, finding.why);
            /* The name belongs to the weakest level that fails, and stays the same above it. */
            if (!passes && (first == NULL ? level_of(finding.anomaly) != level
                                          : strcmp(finding.anomaly, first) != 0))
                cr_assert_fail("seed %lu, level %d: %s", (unsigned long)seed, level,
                               finding.anomaly);
            first = finding.anomaly;
        }
    }
    printf("of %u histories, %u, %u, %u and %u are illegal at the four levels; %u missed\n",
           SMALL_HISTORIES, illegal[1], illegal[2], illegal[3], illegal[4], missed);
    for (enum octo_isolation level = 1; level <= OCTO_STRICT_SERIALIZABLE; level++)
        cr_assert_gt(illegal[level], illegal[level - 1] + SMALL_HISTORIES / 200);
    cr_assert_lt(illegal[OCTO_STRICT_SERIALIZABLE], SMALL_HISTORIES * 3 / 4);
    cr_assert_leq(missed, illegal[OCTO_SNAPSHOT_ISOLATION] / 200);
}

Test(list_append_random, a_store_passes_at_its_level_and_fails_above_it)
{
    for (uint64_t seed = 0; seed < 32; seed++) {
        const enum octo_isolation provided = 1 + seed % 4;
        struct store store = store_run((struct store_options){
            .isolation = provided,
            .transactions = 2000,
            .clients = 4u << (seed / 4 % 4),
            .keys = 6,
            .key_appends = seed < 16 ? 8 : 64,
            .seed = octo_mix(seed),
        });
        for (enum octo_isolation level = 1; level <= OCTO_STRICT_SERIALIZABLE; level++) {
            const struct octo_ops_finding finding = judge(&store.history, level);
            cr_assert_eq(finding.verdict, level <= provided ? OCTO_OPS_VALID : OCTO_OPS_VIOLATED,
                         "seed %lu, level %d: \"%s\"", (unsigned long)seed, level, finding.why);
            cr_assert_gt(finding.checked, 200);
            if (level <= provided)
                continue;
            cr_assert_eq(level_of(finding.anomaly), provided + 1);
            cr_assert_leq(finding.citation_count, 4);
        }
        store_release(&store);
    }
}
