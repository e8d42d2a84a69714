/* A lock. A process certainly holds it from the completion of its acquire to the invocation of its
 * release. One with an indeterminate outcome in between certainly held it only for an instant of
 * its acquire. The history is linearizable unless two such intervals overlap, or one contains such
 * an acquire (as for the zones in Gibbons and Korach, "Testing shared memories", 1997). */
#include "oracle/history/checker.h"

/* The hold that an acquire begins. */
struct hold {
    enum { HOLD_NONE, HOLD_CERTAIN, HOLD_INDETERMINATE } kind;
    uint32_t release; /* OCTO_OP_NEVER: the process never released the lock */
};

struct process {
    bool holds;
    uint32_t acquire; /* that began its hold */
    uint32_t credits; /* releases that it may still make although it does not certainly hold */
};

struct lock {
    struct checker checker;
    struct hold *holds;         /* by operation */
    struct timeline ends;       /* where each certain hold ends, from where it begins */
    struct timeline foreigners; /* where each release by a process that never acquired completes */
    struct timeline tokens;
};

static void process_step(struct lock *lock, struct process *process, uint32_t number)
{
    const struct octo_op *const ops = lock->checker.ops, *const op = &ops[number];

    if (op->outcome == OCTO_OP_INFO) {
        if (process->holds)
            lock->holds[process->acquire].kind = HOLD_INDETERMINATE;
        process->credits += process->holds || op->function == OCTO_OP_ACQUIRE;
        process->holds = false;
    } else if (op_succeeded(op, OCTO_OP_ACQUIRE)) {
        /* A reentrant acquire continues the hold, unless it has a new token. */
        process->credits += process->holds;
        if (process->holds && op->result == ops[process->acquire].result)
            return;
        lock->holds[number] = (struct hold){HOLD_CERTAIN, OCTO_OP_NEVER};
        if (process->holds)
            lock->holds[process->acquire].kind = HOLD_INDETERMINATE;
        process->holds = true;
        process->acquire = number;
    } else if (op->outcome == OCTO_OP_OK) {
        if (process->holds)
            lock->holds[process->acquire].release = number;
        else if (process->credits > 0)
            process->credits--;
        else
            timeline_add(&lock->foreigners, op->invoked, number, op->completed);
        process->holds = false;
    }
}

static bool holds_collect(struct lock *lock)
{
    struct checker *const checker = &lock->checker;
    struct process *const processes =
        octo_checker_alloc(checker, checker->count, sizeof *processes);
    struct numbering numbers;

    lock->holds = octo_checker_alloc(checker, checker->count, sizeof *lock->holds);
    if (processes == NULL || lock->holds == NULL ||
        !octo_numbering_init(checker, &numbers, checker->count) ||
        !octo_timeline_init(checker, &lock->ends) || !octo_timeline_init(checker, &lock->tokens) ||
        !octo_timeline_init(checker, &lock->foreigners))
        return false;
    for (uint32_t i = 0; i < checker->count; i++)
        process_step(lock, &processes[octo_numbering_add(&numbers, checker->ops[i].process)], i);
    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        const struct hold *const hold = &lock->holds[i];
        if (hold->kind != HOLD_NONE && op->result != OCTO_OP_NIL)
            timeline_add(&lock->tokens, op->completed, i, op->result);
        else if (hold->kind == HOLD_CERTAIN)
            timeline_add(&lock->ends, op->completed, i,
                         hold->release == OCTO_OP_NEVER ? OCTO_OP_NEVER
                                                        : checker->ops[hold->release].invoked);
        else
            checker->finding->excused += hold->kind != HOLD_NONE;
    }
    octo_timeline_seal(&lock->ends);
    octo_timeline_seal(&lock->tokens);
    octo_timeline_seal(&lock->foreigners);
    return true;
}

/* With fencing tokens, holds may overlap: the resource rejects the holder with the lower token. */
static bool tokens_check(struct lock *lock)
{
    struct checker *const checker = &lock->checker;
    uint32_t *const owners = octo_checker_alloc(checker, lock->tokens.count, sizeof *owners);
    struct numbering tokens;

    if (owners == NULL || !octo_numbering_init(checker, &tokens, lock->tokens.count))
        return false;
    for (uint32_t i = 0; i < checker->count; i++) {
        const struct octo_op *const op = &checker->ops[i];
        const uint32_t known = tokens.count;
        if (lock->holds[i].kind == HOLD_NONE || op->result == OCTO_OP_NIL)
            continue;
        const uint32_t number = octo_numbering_add(&tokens, op->result);
        if (number < known) {
            octo_checker_cite(checker, owners[number], "gets token %" PRId64, op->result);
            octo_checker_cite(checker, i, "gets the same token");
            return octo_checker_report(checker, "token-out-of-order",
                                       "token %" PRId64 " was granted twice", op->result);
        }
        owners[number] = i;
        const struct timeline_entry earlier = octo_timeline_highest(&lock->tokens, op->invoked);
        if (earlier.value <= op->result)
            continue;
        octo_checker_cite(checker, earlier.op, "gets token %" PRId64, earlier.value);
        octo_checker_cite(checker, i, "begins after that, and gets token %" PRId64, op->result);
        return octo_checker_report(checker, "token-out-of-order",
                                   "token %" PRId64 " was granted after token %" PRId64, op->result,
                                   earlier.value);
    }
    return true;
}

/* `foreigner` is a release by a third process, or OCTO_OP_NEVER. Some locks have no owner, and any
 * process may release them. The history does not say whether this is one. */
static void overlap_report(struct lock *lock, uint32_t first, uint32_t second, uint32_t foreigner)
{
    struct checker *const checker = &lock->checker;
    const uint32_t release = lock->holds[first].release;

    octo_checker_cite(checker, first, "acquires the lock%s",
                      release == OCTO_OP_NEVER ? ", and no release by its process succeeds" : "");
    octo_checker_cite(checker, foreigner, "succeeds, although its process does not hold the lock");
    octo_checker_cite(checker, second, "acquires the lock too");
    octo_checker_cite(checker, release, "is the first holder's release, and begins after that");
    if (foreigner == OCTO_OP_NEVER)
        (void)octo_checker_report(checker, "two-holders",
                                  "a process acquired the lock while another one held it");
    else
        (void)octo_checker_report(checker, NULL,
                                  "two processes held the lock, unless it was released by a "
                                  "process that had not acquired it");
}

static void exclusion_check(struct lock *lock)
{
    const struct octo_op *const ops = lock->checker.ops;
    uint32_t first = OCTO_OP_NEVER, second = OCTO_OP_NEVER, foreigner = OCTO_OP_NEVER;

    for (uint32_t i = 0; i < lock->checker.count; i++) {
        if (lock->holds[i].kind == HOLD_NONE || ops[i].result != OCTO_OP_NIL)
            continue;
        const struct timeline_entry holder = octo_timeline_highest(
            &lock->ends, lock->holds[i].kind == HOLD_CERTAIN ? ops[i].completed : ops[i].invoked);
        if (holder.value < ops[i].completed)
            continue;
        const struct timeline_entry release =
            octo_timeline_highest(&lock->foreigners, ops[i].completed);
        first = holder.op;
        second = i;
        foreigner = release.value > (int64_t)octo_min_u64(ops[first].invoked, ops[i].invoked)
                        ? release.op
                        : OCTO_OP_NEVER;
        if (foreigner == OCTO_OP_NEVER)
            break;
    }
    if (second != OCTO_OP_NEVER)
        overlap_report(lock, first, second, foreigner);
}

void octo_check_lock(const struct octo_ops *history, const struct octo_ops_options *options,
                     struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct lock lock;

    (void)options;
    if (!octo_checker_begin(&lock.checker, history, scratch, finding) || !holds_collect(&lock))
        return;
    for (uint32_t i = 0; i < history->count && finding->checked == 0; i++) {
        if (lock.holds[i].kind != HOLD_NONE)
            octo_checker_count_evidence(&lock.checker);
    }
    if (tokens_check(&lock))
        exclusion_check(&lock);
}
