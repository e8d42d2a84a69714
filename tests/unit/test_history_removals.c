/* The checker of sets with removes, against a linearizable set, replicas of an observed-remove set,
 * and a search through all orders. */
#include "ops_random.h"

#include <string.h>

#define OPS      24u
#define REPLICAS 3u

static const struct octo_ops_options EVENTUAL = {.linearizable = false};
static const struct octo_ops_options LINEARIZABLE = {.linearizable = true};

static struct octo_op ops[STEPS_MAX];
static int64_t lists[STEPS_MAX][32];

/* A set has a bit for each element. */
static void read_fill(struct octo_op *op, uint32_t set)
{
    int64_t *const list = lists[op->process];

    op->function = OCTO_OP_READ;
    op->list = list;
    op->count = 0;
    for (; set != 0 && op->outcome == OCTO_OP_OK; set &= set - 1)
        list[op->count++] = __builtin_ctz(set);
}

/* Ends a history of `count` operations, and returns its size. */
static uint32_t final_read_add(uint32_t count, uint32_t set)
{
    ops[count] = op_at(count + 2 * OVERLAP, OCTO_OP_OK);
    ops[count].final = true;
    read_fill(&ops[count], set);
    ops_sort(ops, count + 1);
    return count + 1;
}

static const char *anomaly_of(uint32_t count, const struct octo_ops_options *options)
{
    const struct octo_ops_finding finding = ops_check(octo_check_set, ops, count, options);

    cr_assert_neq(finding.verdict, OCTO_OPS_UNDECIDED, "%s", finding.why);
    return finding.verdict == OCTO_OPS_VALID ? "" : finding.anomaly;
}

/* ---- One copy -------------------------------------------------------------------------------- */

static uint32_t write_apply(uint32_t set, const struct octo_op *op)
{
    return op->function == OCTO_OP_ADD ? set | 1u << op->value : set & ~(1u << op->value);
}

/* Elements are added and removed again and again, and indeterminate writes land late. Returns the
 * set at the end. */
static uint32_t copy_run(uint32_t count, uint32_t elements)
{
    uint32_t set = 0, late = 0;

    for (uint32_t i = 0; i < count; i++) {
        const uint32_t landing = draw(count);
        if ((late >> landing & 1) != 0)
            set = write_apply(set, &ops[landing]);
        late &= ~(1u << landing);
        ops[i] = op_around(i);
        if (draw(3) == 0) {
            read_fill(&ops[i], set);
            continue;
        }
        ops[i].function = draw(2) == 0 ? OCTO_OP_ADD : OCTO_OP_REMOVE;
        ops[i].value = draw(elements);
        if (takes_effect(&ops[i]))
            set = write_apply(set, &ops[i]);
        else
            late |= (uint32_t)(ops[i].outcome == OCTO_OP_INFO) << i;
    }
    return set;
}

Test(history_removals, a_linearizable_set_is_valid)
{
    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        random_state = seed;
        const uint32_t count = final_read_add(OPS, copy_run(OPS, 1 + seed % 6));
        cr_assert_str_eq(anomaly_of(count, &LINEARIZABLE), "", "seed %u", seed);
        cr_assert_str_eq(anomaly_of(count, &EVENTUAL), "", "seed %u", seed);
    }
}

/* The depth is the number of operations. */
static bool has_order(uint32_t count, uint32_t placed, uint32_t set)
{
    uint32_t deadline = OCTO_OP_NEVER;

    for (uint32_t i = 0; i < count; i++) {
        if ((placed >> i & 1) == 0 && ops[i].outcome == OCTO_OP_OK)
            deadline = (uint32_t)octo_min_u64(deadline, ops[i].completed);
    }
    for (uint32_t i = 0; i < count && deadline != OCTO_OP_NEVER; i++) {
        const bool reads = ops[i].function == OCTO_OP_READ;
        if ((placed >> i & 1) != 0 || ops[i].invoked > deadline || ops[i].outcome == OCTO_OP_FAIL ||
            (reads && (ops[i].outcome != OCTO_OP_OK || ops[i].count != set)))
            continue;
        if (has_order(count, placed | 1u << i, reads ? set : write_apply(set, &ops[i])))
            return true;
    }
    return deadline == OCTO_OP_NEVER;
}

/* For an element with one add and one remove, the check is exact. */
Test(history_removals, the_verdict_is_that_of_a_search)
{
    enum { COUNT = 9 };
    uint32_t valid = 0;

    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        random_state = seed;
        const uint32_t add = draw(COUNT / 2), remove = (add + 1 + draw(COUNT - 1)) % COUNT;
        for (uint32_t i = 0; i < COUNT; i++) {
            ops[i] = op_around(i);
            if (i == add || i == remove)
                ops[i].function = i == add ? OCTO_OP_ADD : OCTO_OP_REMOVE;
            else
                read_fill(&ops[i], (add < i && i < remove) != (draw(6) == 0));
        }
        const uint32_t count = final_read_add(COUNT, draw(3) == 0);
        const bool is_valid = has_order(count, 0, 0);
        cr_assert_eq(anomaly_of(count, &LINEARIZABLE)[0] == '\0', is_valid, "seed %u", seed);
        valid += is_valid;
    }
    cr_assert(valid > SEEDS / 10 && valid < SEEDS - SEEDS / 10);
}

/* With more writes the check may miss a violation, but it reports none that has an order. */
Test(history_removals, no_anomaly_has_an_order)
{
    enum { COUNT = 9 };
    uint32_t found = 0;

    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        random_state = seed;
        for (uint32_t i = 0; i < COUNT; i++) {
            ops[i] = op_around(i);
            if (i == 0 || draw(3) == 0)
                ops[i].function = i == 0 || draw(2) == 0 ? OCTO_OP_ADD : OCTO_OP_REMOVE;
            else
                read_fill(&ops[i], draw(2));
        }
        const uint32_t count = final_read_add(COUNT, draw(2));
        const bool is_found = anomaly_of(count, &LINEARIZABLE)[0] != '\0';
        cr_assert(is_found || anomaly_of(count, &EVENTUAL)[0] == '\0', "seed %u", seed);
        cr_assert(!is_found || !has_order(count, 0, 0), "seed %u", seed);
        found += is_found;
    }
    cr_assert(found > SEEDS / 10);
}

/* ---- Replicas -------------------------------------------------------------------------------- */

/* Each add has its step as a tag. A remove cancels the tags that its replica has seen. */
struct replica {
    uint32_t tags, cancelled;
    uint32_t returned; /* the elements of its latest read */
};

struct cluster {
    struct replica replicas[REPLICAS];
    uint32_t tags_of[OPS];           /* by element */
    uint32_t added, removed, doubts; /* elements, as the clients know them */
};

static uint32_t elements_of(const struct cluster *cluster, const struct replica *replica)
{
    uint32_t set = 0;

    for (uint32_t i = 0; i < OPS; i++)
        set |= (uint32_t)((cluster->tags_of[i] & replica->tags & ~replica->cancelled) != 0) << i;
    return set;
}

static void replica_merge(struct replica *replica, const struct replica *other)
{
    replica->tags |= other->tags;
    replica->cancelled |= other->cancelled;
}

/* With `repeats`, elements are added more than once. */
static void cluster_step(struct cluster *cluster, uint32_t step, bool repeats)
{
    struct replica *const replica = &cluster->replicas[draw(REPLICAS)];
    struct octo_op *const op = &ops[step];
    const uint32_t choice = draw(3), removable = replica->returned >> draw(1 + step / 2);

    if (draw(3) == 0)
        replica_merge(replica, &cluster->replicas[draw(REPLICAS)]);
    *op = op_around(step);
    const bool ok = op->outcome == OCTO_OP_OK, info = op->outcome == OCTO_OP_INFO;
    if (choice == 0) {
        read_fill(op, replica->returned = elements_of(cluster, replica));
    } else if (choice == 1 && removable != 0) {
        op->function = OCTO_OP_REMOVE;
        op->value =
            __builtin_ctz(removable) + __builtin_clz(removable) - __builtin_clz(replica->returned);
        replica->cancelled |= takes_effect(op) ? cluster->tags_of[op->value] & replica->tags : 0;
        cluster->removed |= (uint32_t)(ok && op->value + 2 * OVERLAP <= step) << op->value;
        cluster->doubts |= (uint32_t)(ok || info) << op->value;
    } else {
        op->function = OCTO_OP_ADD;
        op->value = repeats ? draw(3) : step;
        cluster->tags_of[op->value] |= 1u << step;
        replica->tags |= (uint32_t)takes_effect(op) << step;
        cluster->added |= (uint32_t)ok << op->value;
    }
}

/* Returns the set on which the replicas converge. */
static uint32_t cluster_run(struct cluster *cluster, bool repeats)
{
    *cluster = (struct cluster){.added = 0};
    for (uint32_t step = 0; step < OPS; step++)
        cluster_step(cluster, step, repeats);
    for (uint32_t i = 1; i < REPLICAS; i++)
        replica_merge(&cluster->replicas[0], &cluster->replicas[i]);
    return elements_of(cluster, &cluster->replicas[0]);
}

Test(history_removals, replicas_that_converge_are_valid)
{
    struct cluster cluster;

    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        random_state = seed;
        const uint32_t count = final_read_add(OPS, cluster_run(&cluster, seed % 2 != 0));
        cr_assert_str_eq(anomaly_of(count, &EVENTUAL), "", "seed %u", seed);
    }
}

Test(history_removals, a_final_read_with_one_wrong_element_is_found)
{
    uint32_t seen[2] = {0};
    struct cluster cluster;

    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        random_state = seed;
        const uint32_t set = cluster_run(&cluster, false);
        const bool returns = seed % 2 != 0;
        const uint32_t wrong = cluster.added & (returns ? cluster.removed : ~cluster.doubts);
        if (wrong == 0)
            continue;
        const int element = __builtin_ctz(wrong);
        const struct octo_ops_finding finding =
            ops_check(octo_check_set, ops, final_read_add(OPS, set ^ 1u << element), &EVENTUAL);
        cr_assert_eq(finding.verdict, OCTO_OPS_VIOLATED, "seed %u", seed);
        cr_assert_str_eq(finding.anomaly, returns ? "resurrected" : "lost", "seed %u", seed);
        cr_assert_eq(atoi(finding.why), element, "seed %u: %s", seed, finding.why);
        cr_assert_eq(ops[finding.citations[0].op].function, OCTO_OP_ADD, "seed %u", seed);
        cr_assert(ops[finding.citations[finding.citation_count - 1].op].final, "seed %u", seed);
        seen[returns]++;
    }
    cr_assert(seen[0] > SEEDS / 10 && seen[1] > SEEDS / 10);
}
