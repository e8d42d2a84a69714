/* The checker of banks, against a concurrent store and against all choices of transfers. */
#include "ops_random.h"

#define ACCOUNTS 3
#define OPS      10u

static const int64_t opening[ACCOUNTS] = {5, 5, 0};
static int64_t lists[OPS][2 * ACCOUNTS];

/* A flawed store sometimes ignores a rule, or reports the wrong outcome. */
static void transfer_apply(struct octo_op *op, int64_t *list, int64_t *balances, bool flawed)
{
    list[0] = draw(ACCOUNTS);
    list[1] = draw(ACCOUNTS);
    op->function = OCTO_OP_TRANSFER;
    op->value = 1 + draw(4);
    if (op->outcome == OCTO_OP_OK && balances[list[0]] < op->value)
        op->outcome = OCTO_OP_FAIL;
    const bool applies = takes_effect(op) && balances[list[0]] >= op->value;
    if (applies == (flawed && draw(6) == 0))
        return;
    balances[list[0]] -= op->value;
    balances[list[1]] += flawed && draw(12) == 0 ? 0 : op->value;
}

static void history_make(struct octo_op *ops, bool flawed)
{
    int64_t balances[ACCOUNTS];

    memcpy(balances, opening, sizeof balances);
    for (uint32_t i = 0; i < OPS; i++) {
        ops[i] = op_around(i);
        ops[i].list = lists[i];
        if (draw(3) != 0) {
            transfer_apply(&ops[i], lists[i], balances, flawed);
            continue;
        }
        ops[i].function = OCTO_OP_READ;
        ops[i].final = draw(2) == 0;
        ops[i].count = ACCOUNTS;
        for (int64_t account = 0; account < ACCOUNTS; account++) {
            lists[i][2 * account] = account;
            lists[i][2 * account + 1] = balances[account];
        }
    }
    ops_sort(ops, OPS);
}

/* Says whether one choice of transfers leaves at least what a read has, and another at most. */
static bool is_bracketed(const struct octo_op *ops, const struct octo_op *read, int64_t account)
{
    uint32_t must = 0, may = 0;
    bool above = false, below = false;

    for (uint32_t i = 0; i < OPS; i++) {
        if (ops[i].function == OCTO_OP_TRANSFER && ops[i].outcome != OCTO_OP_FAIL &&
            ops[i].invoked < read->completed)
            *(ops[i].completed < read->invoked ? &must : &may) |= 1u << i;
    }
    for (uint32_t choice = may;; choice = (choice - 1) & may) {
        int64_t balance = opening[account];
        for (uint32_t i = 0; i < OPS; i++) {
            if (((must | choice) >> i & 1) != 0)
                balance +=
                    ops[i].value * ((ops[i].list[1] == account) - (ops[i].list[0] == account));
        }
        above |= balance >= read->list[2 * account + 1];
        below |= balance <= read->list[2 * account + 1];
        if (choice == 0)
            return above && below;
    }
}

static const char *const anomalies[] = {"", "wrong-total", "negative-balance", "wrong-balance"};

static uint32_t anomaly_of(const struct octo_op *ops, const struct octo_op *read)
{
    const int64_t *const list = read->list;

    if (list[1] + list[3] + list[5] != 10)
        return 1;
    if (list[1] < 0 || list[3] < 0 || list[5] < 0)
        return 2;
    for (int64_t account = 0; account < ACCOUNTS && read->final; account++) {
        if (!is_bracketed(ops, read, account))
            return 3;
    }
    return 0;
}

Test(history_bank, the_first_wrong_read_is_cited_and_a_pass_has_evidence)
{
    const struct octo_ops_options options = {.opening = {true, 10, opening, ACCOUNTS}};
    uint32_t seen[4] = {0};

    for (uint32_t seed = 0; seed < SEEDS; seed++) {
        struct octo_op ops[OPS];
        const struct octo_op *wrong = NULL;
        bool evidence = false;
        random_state = seed;
        history_make(ops, seed % 2 != 0);
        for (const struct octo_op *op = ops; op < ops + OPS; op++) {
            if (op->function != OCTO_OP_READ || op->outcome != OCTO_OP_OK)
                continue;
            if (anomaly_of(ops, op) != 0 && (wrong == NULL || op->completed < wrong->completed))
                wrong = op;
            for (uint32_t i = 0; i < OPS; i++)
                evidence |= ops[i].function == OCTO_OP_TRANSFER && ops[i].outcome == OCTO_OP_OK &&
                            ops[i].completed < op->completed;
        }
        const uint32_t expected = wrong != NULL ? anomaly_of(ops, wrong) : 0;
        const struct octo_ops_finding finding = ops_check(octo_check_bank, ops, OPS, &options);
        const bool passes = finding.verdict == OCTO_OPS_VALID && finding.checked > 0;
        if (strcmp(finding.anomaly != NULL ? finding.anomaly : "", anomalies[expected]) != 0 ||
            (wrong != NULL
                 ? seed % 2 == 0 || ops + finding.citations[finding.citation_count - 1].op != wrong
                 : passes != evidence))
            cr_assert_fail("seed %u: expected '%s': %s", seed, anomalies[expected], finding.why);
        seen[expected]++;
    }
    for (size_t i = 0; i < 4; i++)
        cr_assert(seen[i] > 100, "'%s' occurs %u times", anomalies[i], seen[i]);
}
