/* A bank: transfers move money between accounts, so every read has the same total.
 *
 * A lost or repeated transfer keeps the total. If the opening balances are known, each balance of a
 * final read therefore has to lie between two bounds. The lower one has the credits that were
 * acknowledged before the read began, and all debits that may have preceded its end. The upper one
 * has the reverse. */
#include "oracle/history/checker.h"

#define JEPSEN_TOTAL 100
#define SUSPECTS_MAX (CHECKER_CITATIONS_MAX - 2u) /* Two reads are cited with them. */

struct account {
    int64_t credits, debits;           /* of the acknowledged transfers */
    int64_t most_credits, most_debits; /* of those that have begun, and do not fail */
    int64_t balance;
    uint32_t read; /* 1 + the read that has given `balance` */
};

struct bounds {
    int64_t low, high;
};

struct bank {
    struct checker checker;
    const struct octo_opening *opening;
    int64_t total;
    struct account *accounts; /* those of the opening */
    struct bounds **bounds;   /* by operation; a final read has them for each of those accounts */
    struct timeline ends;     /* of the operations that are OK */
};

static struct account *account_of(const struct bank *bank, int64_t name)
{
    return name >= 0 && name < bank->opening->count ? &bank->accounts[name] : NULL;
}

/* A sum beyond the range of balances is cut off. */
static int64_t total_of(const struct octo_op *read)
{
    const int64_t most = OCTO_OP_NAMED - 1;
    __extension__ __int128 sum = 0;

    for (size_t i = 0; i < read->count; i++)
        sum += read->list[2 * i + 1] != OCTO_OP_NIL ? read->list[2 * i + 1] : 0;
    return sum > most ? most : sum < -most ? -most : (int64_t)sum;
}

static uint64_t distance(int64_t a, int64_t b)
{
    return a > b ? (uint64_t)a - (uint64_t)b : (uint64_t)b - (uint64_t)a;
}

/* ---- Counterexamples ------------------------------------------------------------------------- */

/* Amounts are not unique, so a history only suggests which transfers have gone wrong. */
struct suspicion {
    uint32_t read;
    uint32_t since;  /* Transfers that ended before this position are not suspects. */
    int64_t account; /* OCTO_OP_NIL: any */
    uint64_t error;  /* The read is wrong by so much; 0: not known. */
};

static bool touches(const struct octo_op *transfer, int64_t account)
{
    return transfer->list[0] == account || transfer->list[1] == account;
}

static bool is_suspect(const struct bank *bank, const struct suspicion *suspicion,
                       const struct octo_op *op)
{
    return op->function == OCTO_OP_TRANSFER && op->completed > suspicion->since &&
           op->invoked < bank->checker.ops[suspicion->read].completed &&
           (suspicion->account == OCTO_OP_NIL || touches(op, suspicion->account));
}

static bool conflicts(const struct octo_op *one, const struct octo_op *other)
{
    return one->invoked < other->completed && other->invoked < one->completed &&
           (touches(one, other->list[0]) || touches(one, other->list[1]));
}

/* Returns the latest suspect whose amount is the error, if possible one that is OK, or NULL. */
static const struct octo_op *match_find(const struct bank *bank, const struct suspicion *suspicion)
{
    const struct octo_op *match = NULL;

    for (uint32_t i = 0; i < bank->checker.count && suspicion->error != 0; i++) {
        const struct octo_op *const op = &bank->checker.ops[i];
        if (is_suspect(bank, suspicion, op) && (uint64_t)op->value == suspicion->error &&
            (match == NULL || match->outcome != OCTO_OP_OK || op->outcome == OCTO_OP_OK))
            match = op;
    }
    return match;
}

/* Cites that match and the transfers that conflict with it, or else the latest suspects. */
static void suspects_cite(struct bank *bank, const struct suspicion *suspicion)
{
    struct checker *const checker = &bank->checker;
    const struct octo_op *const match = match_find(bank, suspicion);
    uint32_t cited[SUSPECTS_MAX], count = 0;

    for (uint32_t i = checker->count; i-- > 0 && count < SUSPECTS_MAX - (match != NULL);) {
        const struct octo_op *const op = &checker->ops[i];
        if (op != match && op->outcome != OCTO_OP_FAIL && is_suspect(bank, suspicion, op) &&
            (match == NULL || conflicts(op, match)))
            cited[count++] = i;
    }
    if (match != NULL)
        octo_checker_cite(checker, (uint32_t)(match - checker->ops),
                          "moves %" PRId64 ", which is the difference", match->value);
    while (count > 0)
        octo_checker_cite(checker, cited[--count], "%s",
                          match != NULL ? "overlaps that transfer, and shares an account with it"
                          : suspicion->account != OCTO_OP_NIL
                              ? "is among the last transfers of that account"
                              : "is among the last transfers");
}

/* Reads are checked as they end, so one that ended before the wrong one began was right. */
static void changes_cite(struct bank *bank, struct suspicion suspicion)
{
    struct checker *const checker = &bank->checker;

    for (uint32_t i = suspicion.read; i-- > 0;) {
        if (op_succeeded(&checker->ops[i], OCTO_OP_READ) &&
            checker->ops[i].completed < checker->ops[suspicion.read].invoked) {
            octo_checker_cite(checker, i, "has the total %" PRId64, bank->total);
            suspicion.since = checker->ops[i].invoked;
            break;
        }
    }
    suspects_cite(bank, &suspicion);
}

/* ---- Reads ----------------------------------------------------------------------------------- */

static bool accounts_check(struct bank *bank, uint32_t read)
{
    struct checker *const checker = &bank->checker;
    const struct octo_op *const op = &checker->ops[read];

    for (size_t i = 0; i < op->count; i++) {
        const int64_t name = op->list[2 * i], balance = op->list[2 * i + 1];
        struct account *const account = account_of(bank, name);
        if (account != NULL ? account->read == read + 1 : bank->opening->count > 0) {
            octo_checker_cite(checker, read, "has account %" PRId64, name);
            return octo_checker_report(checker, "unexpected-account",
                                       "a read has account %" PRId64 "%s", name,
                                       account != NULL ? " twice" : ", which was never opened");
        }
        if (balance == OCTO_OP_NIL) {
            octo_checker_cite(checker, read, "has nil for account %" PRId64, name);
            return octo_checker_report(checker, "nil-balance",
                                       "a read has no balance for account %" PRId64, name);
        }
        if (account != NULL) {
            account->balance = balance;
            account->read = read + 1;
        }
    }
    return true;
}

static bool total_check(struct bank *bank, uint32_t read)
{
    const int64_t total = total_of(&bank->checker.ops[read]);
    const uint64_t error = distance(total, bank->total);

    if (error == 0)
        return true;
    changes_cite(bank, (struct suspicion){.read = read, .account = OCTO_OP_NIL, .error = error});
    octo_checker_cite(&bank->checker, read, "has %" PRIu64 " too %s", error,
                      total > bank->total ? "much" : "little");
    return octo_checker_report(&bank->checker, "wrong-total",
                               "the balances of a read add up to %" PRId64 " instead of %" PRId64,
                               total, bank->total);
}

static bool overdrafts_check(struct bank *bank, uint32_t read)
{
    const struct octo_op *const op = &bank->checker.ops[read];

    for (size_t i = 0; i < op->count; i++) {
        const int64_t name = op->list[2 * i], balance = op->list[2 * i + 1];
        if (balance >= 0)
            continue;
        changes_cite(bank, (struct suspicion){.read = read, .account = name});
        octo_checker_cite(&bank->checker, read, "has %" PRId64 " in account %" PRId64, balance,
                          name);
        return octo_checker_report(&bank->checker, "negative-balance",
                                   "account %" PRId64 " is overdrawn by %" PRId64, name, -balance);
    }
    return true;
}

/* This follows accounts_check. Some stores delete an empty account, so one that is absent has 0. */
static bool bounds_check(struct bank *bank, uint32_t read)
{
    bool exact = true;

    for (uint32_t name = 0; name < bank->opening->count; name++) {
        const struct account *const account = &bank->accounts[name];
        const int64_t balance = account->read == read + 1 ? account->balance : 0;
        const int64_t low = bank->bounds[read][name].low - account->most_debits;
        const int64_t high = bank->bounds[read][name].high + account->most_credits;
        exact &= balance == bank->opening->balances[name] + account->credits - account->debits;
        if (balance >= low && balance <= high)
            continue;
        const int64_t bound = balance < low ? low : high;
        suspects_cite(bank, &(struct suspicion){read, 0, name, distance(balance, bound)});
        octo_checker_cite(&bank->checker, read, "is final, and has %" PRId64 " in account %u",
                          balance, name);
        return octo_checker_report(
            &bank->checker, "wrong-balance",
            "account %u ends with %" PRId64 ", but its transfers leave %s%" PRId64, name, balance,
            low == high     ? ""
            : balance < low ? "at least "
                            : "at most ",
            bound);
    }
    bank->checker.finding->excused += !exact;
    return true;
}

/* ---- The history in order -------------------------------------------------------------------- */

static void transfer_book(struct bank *bank, const struct octo_op *op, bool acknowledged)
{
    struct account *const from = account_of(bank, op->list[0]);
    struct account *const to = account_of(bank, op->list[1]);

    if (from == to)
        return;
    if (from != NULL)
        *(acknowledged ? &from->debits : &from->most_debits) += op->value;
    if (to != NULL)
        *(acknowledged ? &to->credits : &to->most_credits) += op->value;
}

static bool invocation_take(struct bank *bank, uint32_t number)
{
    const struct octo_op *const op = &bank->checker.ops[number];
    const struct octo_opening *const opening = bank->opening;

    if (op->function == OCTO_OP_TRANSFER && op->outcome != OCTO_OP_FAIL)
        transfer_book(bank, op, false);
    if (!op_succeeded(op, OCTO_OP_READ) || !op->final)
        return true;
    struct bounds *const bounds =
        octo_checker_alloc(&bank->checker, opening->count, sizeof *bounds);
    for (uint32_t i = 0; bounds != NULL && i < opening->count; i++)
        bounds[i] = (struct bounds){opening->balances[i] + bank->accounts[i].credits,
                                    opening->balances[i] - bank->accounts[i].debits};
    bank->bounds[number] = bounds;
    return bounds != NULL;
}

static bool events_check(struct bank *bank, bool overdrafts)
{
    const struct checker *const checker = &bank->checker;

    for (uint32_t i = 0, begun = 0; i < bank->ends.count; i++) {
        const uint32_t number = bank->ends.entries[i].op;
        const struct octo_op *const op = &checker->ops[number];
        for (; begun < checker->count && checker->ops[begun].invoked < op->completed; begun++) {
            if (!invocation_take(bank, begun))
                return false;
        }
        if (op->function == OCTO_OP_TRANSFER)
            transfer_book(bank, op, true);
        else if (!accounts_check(bank, number) || !total_check(bank, number) ||
                 (!overdrafts && !overdrafts_check(bank, number)) ||
                 (op->final && !bounds_check(bank, number)))
            return false;
    }
    return true;
}

/* If the total is not given, and no read has Jepsen's, the reads can only contradict each other. */
static int64_t total_expect(const struct bank *bank)
{
    int64_t total = OCTO_OP_NIL;

    if (bank->opening->given)
        return bank->opening->total;
    for (uint32_t i = 0; i < bank->ends.count; i++) {
        const struct octo_op *const op = &bank->checker.ops[bank->ends.entries[i].op];
        if (op->function == OCTO_OP_READ && (total == OCTO_OP_NIL || total_of(op) == JEPSEN_TOTAL))
            total = total_of(op);
    }
    return total;
}

static void evidence_check(struct bank *bank)
{
    struct checker *const checker = &bank->checker;
    uint32_t transferred = OCTO_OP_NEVER;
    bool read = false, read_after = false;

    for (uint32_t i = 0; i < bank->ends.count; i++) {
        const struct octo_op *const op = &checker->ops[bank->ends.entries[i].op];
        if (op->function == OCTO_OP_TRANSFER && transferred == OCTO_OP_NEVER)
            transferred = op->completed;
        read |= op->function == OCTO_OP_READ;
        read_after |= op->function == OCTO_OP_READ && op->completed > transferred;
    }
    if (!read || (transferred != OCTO_OP_NEVER && !read_after))
        (void)octo_checker_report(checker, NULL,
                                  "no read succeeded%s, so a wrong total would go unnoticed",
                                  read ? " after a transfer" : "");
    else if (!bank->opening->given && bank->total != JEPSEN_TOTAL)
        (void)octo_checker_report(checker, NULL,
                                  "every read has the total %" PRId64 ", but the default is %d; if "
                                  "the bank began with that, give it as --initial or 'initial'",
                                  bank->total, JEPSEN_TOTAL);
    else if (read_after)
        octo_checker_count_evidence(checker);
}

void octo_check_bank(const struct octo_ops *history, const struct octo_ops_options *options,
                     struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct bank bank = {.opening = &options->opening};
    struct checker *const checker = &bank.checker;

    if (!octo_checker_begin(checker, history, scratch, finding) ||
        !octo_timeline_init(checker, &bank.ends))
        return;
    bank.accounts = octo_checker_alloc(checker, bank.opening->count, sizeof *bank.accounts);
    bank.bounds = octo_checker_alloc(checker, history->count, sizeof(struct bounds *));
    if (bank.accounts == NULL || bank.bounds == NULL)
        return;
    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_op *const op = &history->ops[i];
        if (op->outcome == OCTO_OP_OK)
            timeline_add(&bank.ends, op->completed, i, op->completed);
    }
    octo_timeline_seal(&bank.ends);
    bank.total = total_expect(&bank);
    if (events_check(&bank, options->negative_balances))
        evidence_check(&bank);
}
