/* Follows each removed element through the history, in real-time order.
 *
 * Adds make an element present, and removes make it absent. A write is *open* from its invocation
 * until its `ok`; an indeterminate one stays open, because it may land at any time. An element's
 * only add also closes when a read returns the element, because it takes effect once.
 *
 * A write that succeeds *proves* its state if all writes of the other state had closed before it
 * began. The proof holds until another of those begins. A read that begins and ends while a proof
 * holds has to agree with it, unless it may be stale. In a linearizable set, so has one that
 * overlaps the proof, if all writes of the proven state had closed before the read began.
 *
 * Two rules depend on the level. Only in a linearizable set does a read prove what it returns. And
 * only there does a remove cancel several adds: a replica of an observed-remove set cancels just
 * those that it has seen.
 *
 * Once a write that may be lost has begun, nothing proves its state, and no read proves either. */
#include "oracle/history/set_removals.h"

enum state { ABSENT, PRESENT, STATES };

/* The writes so far that lead to one state of an element, and did not fail. */
struct writes {
    uint32_t count, open;
    uint32_t closed_at; /* the position at which the latest one closed */
    uint32_t proof;     /* or OCTO_OP_NEVER */
    bool may_be_lost;   /* as one of them */
};

struct course {
    struct writes to[STATES];
    bool first_add_is_closed;
    bool is_listed;   /* in `watched` */
    uint32_t read_by; /* 1 + the latest read that has it */
};

struct sweep {
    struct removals *removals;
    const struct octo_op *ops;
    struct last_read last;
    struct course *courses; /* by element */
    /* A read that lacks one of these elements may break a proof, or give one. Most of them are in
     * each read, so the time stays nearly linear. */
    uint32_t *watched;
    uint32_t watched_count;
};

/* Returns the element of an add or a remove that did not fail, or else OCTO_OP_NEVER. */
static uint32_t element_written(const struct removals *removals, const struct octo_op *op)
{
    return op->function == OCTO_OP_READ || op->outcome == OCTO_OP_FAIL
               ? OCTO_OP_NEVER
               : octo_numbering_find(&removals->elements->numbering, op->value);
}

bool octo_removals_collect(struct removals *removals)
{
    struct checker *const checker = removals->checker;

    removals->is_removed =
        octo_checker_alloc(checker, removals->elements->numbering.count, sizeof(bool));
    removals->is_stale = octo_checker_alloc(checker, checker->count, sizeof(bool));
    if (removals->is_removed == NULL || removals->is_stale == NULL)
        return false;
    for (const struct octo_op *op = checker->ops; op < checker->ops + checker->count; op++) {
        if ((op->function == OCTO_OP_REMOVE || op->may_be_lost) &&
            element_written(removals, op) != OCTO_OP_NEVER)
            removals->is_removed[element_written(removals, op)] = true;
    }
    return true;
}

/* ---- Proofs ---------------------------------------------------------------------------------- */

static enum state opposite(enum state state)
{
    return state == PRESENT ? ABSENT : PRESENT;
}

static enum state state_after(const struct octo_op *write)
{
    return write->function == OCTO_OP_ADD ? PRESENT : ABSENT;
}

static bool needs_watching(const struct sweep *sweep, const struct course *course)
{
    return course->to[PRESENT].proof != OCTO_OP_NEVER ||
           (sweep->removals->linearizable && course->to[PRESENT].open == 0 &&
            course->to[ABSENT].proof == OCTO_OP_NEVER);
}

/* The operation has just completed, and shows the element in this state. */
static void proof_offer(struct sweep *sweep, uint32_t element, enum state state, uint32_t op)
{
    struct course *const course = &sweep->courses[element];
    const struct writes *const others = &course->to[opposite(state)];
    const bool leaves_adds =
        !sweep->removals->linearizable && state == ABSENT && course->to[PRESENT].count > 1;
    const bool may_change = course->to[state].may_be_lost ||
                            (others->may_be_lost && sweep->ops[op].function == OCTO_OP_READ);
    /* A read that has the element takes effect after its first add has begun. */
    const uint32_t add = sweep->removals->elements->items[element].first;
    const uint64_t began =
        octo_max_u64(sweep->ops[op].invoked, state == PRESENT ? sweep->ops[add].invoked : 0);

    if (course->to[state].proof == OCTO_OP_NEVER && others->proof == OCTO_OP_NEVER &&
        others->open == 0 && others->closed_at < began && !leaves_adds && !may_change)
        course->to[state].proof = op;
    if (!course->is_listed && needs_watching(sweep, course)) {
        course->is_listed = true;
        sweep->watched[sweep->watched_count++] = element;
    }
}

/* ---- Writes ---------------------------------------------------------------------------------- */

static void write_open(struct course *course, const struct octo_op *write)
{
    const enum state state = state_after(write);

    course->to[state].may_be_lost |= write->may_be_lost;
    course->to[state].count++;
    course->to[state].open++;
    course->to[opposite(state)].proof = OCTO_OP_NEVER;
}

static void write_close(struct sweep *sweep, uint32_t element, uint32_t write, uint32_t position)
{
    struct course *const course = &sweep->courses[element];
    struct writes *const writes = &course->to[state_after(&sweep->ops[write])];
    const bool is_first_add = write == sweep->removals->elements->items[element].first;

    if (is_first_add && course->first_add_is_closed)
        return;
    course->first_add_is_closed |= is_first_add;
    octo_assert(writes->open > 0);
    writes->open--;
    writes->closed_at = position;
}

/* ---- Reads ----------------------------------------------------------------------------------- */

/* Takes the state of an element in a read. Returns false if that is a mismatch. */
static bool state_take(struct sweep *sweep, uint32_t element, enum state state, uint32_t read)
{
    struct removals *const removals = sweep->removals;
    const struct octo_op *const op = &sweep->ops[read];
    const struct writes *const others = &sweep->courses[element].to[opposite(state)];
    const uint32_t proof = others->proof;
    const bool is_settled =
        removals->linearizable && others->open == 0 && others->closed_at < op->invoked;
    const struct mismatch mismatch = {
        .found = true, .has = state == PRESENT, .read = read, .element = element, .proof = proof};

    if (proof == OCTO_OP_NEVER || (sweep->ops[proof].completed > op->invoked && !is_settled)) {
        if (removals->linearizable)
            proof_offer(sweep, element, state, read);
        return true;
    }
    removals->is_stale[read] = true;
    if (!removals->first.found)
        removals->first = mismatch;
    if (!removals->final.found && (op->final || read == sweep->last.op))
        removals->final = mismatch;
    return false;
}

static void read_take(struct sweep *sweep, uint32_t read)
{
    const struct elements *const elements = sweep->removals->elements;
    const struct octo_op *const op = &sweep->ops[read];

    for (uint32_t i = 0; i < op->count; i++) {
        const uint32_t element = octo_numbering_find(&elements->numbering, op->list[i]);
        if (!sweep->removals->is_removed[element])
            continue;
        sweep->courses[element].read_by = read + 1;
        if (sweep->courses[element].to[PRESENT].count == 1)
            write_close(sweep, element, elements->items[element].first, op->completed);
        (void)state_take(sweep, element, PRESENT, read);
    }
    for (uint32_t i = 0; i < sweep->watched_count;) {
        struct course *const course = &sweep->courses[sweep->watched[i]];
        if (course->read_by != read + 1 && !state_take(sweep, sweep->watched[i], ABSENT, read))
            return;
        course->is_listed = needs_watching(sweep, course);
        if (course->is_listed)
            i++;
        else
            sweep->watched[i] = sweep->watched[--sweep->watched_count];
    }
}

/* The last read says nothing about an element without a proof. */
static void excuses_count(const struct sweep *sweep)
{
    struct removals *const removals = sweep->removals;

    for (uint32_t i = 0; i < removals->elements->numbering.count; i++) {
        const struct course *const course = &sweep->courses[i];
        const uint32_t proof =
            (uint32_t)octo_min_u64(course->to[ABSENT].proof, course->to[PRESENT].proof);
        const bool is_proven = proof != OCTO_OP_NEVER &&
                               sweep->ops[proof].completed < sweep->ops[sweep->last.op].invoked;
        removals->is_evidence |= is_proven;
        removals->checker->finding->excused += !is_proven && course->to[ABSENT].count > 0;
    }
}

/* ---- The sweep ------------------------------------------------------------------------------- */

/* Returns the element that an operation writes, if it is one of ours, or else OCTO_OP_NEVER. */
static uint32_t element_followed(const struct sweep *sweep, uint32_t op)
{
    const uint32_t element = element_written(sweep->removals, &sweep->ops[op]);

    return element != OCTO_OP_NEVER && sweep->removals->is_removed[element] ? element
                                                                            : OCTO_OP_NEVER;
}

static void completion_take(struct sweep *sweep, uint32_t number)
{
    const struct octo_op *const op = &sweep->ops[number];
    const uint32_t element = element_followed(sweep, number);

    if (number == sweep->last.op)
        excuses_count(sweep);
    if (op->function == OCTO_OP_READ) {
        read_take(sweep, number);
    } else if (element != OCTO_OP_NEVER) {
        write_close(sweep, element, number, op->completed);
        proof_offer(sweep, element, state_after(op), number);
    }
}

bool octo_removals_follow(struct removals *removals, struct last_read last)
{
    struct checker *const checker = removals->checker;
    const uint32_t count = removals->elements->numbering.count;
    struct sweep sweep = {.removals = removals, .ops = checker->ops, .last = last};
    struct timeline successes;

    if (memchr(removals->is_removed, true, count) == NULL)
        return true;
    sweep.courses = octo_checker_alloc(checker, count, sizeof *sweep.courses);
    sweep.watched = octo_checker_alloc(checker, count, sizeof *sweep.watched);
    if (sweep.courses == NULL || sweep.watched == NULL || !octo_timeline_init(checker, &successes))
        return false;
    for (uint32_t i = 0; i < count; i++)
        sweep.courses[i].to[ABSENT].proof = sweep.courses[i].to[PRESENT].proof = OCTO_OP_NEVER;
    for (uint32_t i = 0; i < checker->count; i++) {
        if (sweep.ops[i].outcome == OCTO_OP_OK) /* Rising values keep their operations. */
            timeline_add(&successes, sweep.ops[i].completed, i, sweep.ops[i].completed);
    }
    octo_timeline_seal(&successes);
    for (uint32_t i = 0, next = 0; i < successes.count; i++) {
        for (; next < checker->count && sweep.ops[next].invoked < successes.entries[i].at; next++) {
            const uint32_t element = element_followed(&sweep, next);
            if (element != OCTO_OP_NEVER)
                write_open(&sweep.courses[element], &sweep.ops[next]);
        }
        completion_take(&sweep, successes.entries[i].op);
    }
    return true;
}

/* ---- Reports --------------------------------------------------------------------------------- */

static bool read_has(const struct octo_op *read, int64_t value)
{
    for (uint32_t i = 0; i < read->count; i++) {
        if (read->list[i] == value)
            return true;
    }
    return false;
}

/* Returns the last such write to begin before the proof has completed. */
static uint32_t write_before(const struct removals *removals, struct mismatch mismatch,
                             enum octo_op_function function)
{
    const struct octo_op *const ops = removals->checker->ops;
    uint32_t found = OCTO_OP_NEVER;

    if (ops[mismatch.proof].function == function)
        return mismatch.proof;
    for (uint32_t i = 0;
         i < removals->checker->count && ops[i].invoked < ops[mismatch.proof].completed; i++) {
        if (ops[i].function == function && element_written(removals, &ops[i]) == mismatch.element)
            found = i;
    }
    return found;
}

/* Returns the last read that has returned the element of a remove before that began. One of the
 * same process comes first, because it has probably asked the same node. */
static uint32_t sighting_before(const struct octo_op *ops, uint32_t remove)
{
    uint32_t found = OCTO_OP_NEVER;

    for (uint32_t i = remove; i-- > 0;) {
        const bool is_own = ops[i].process == ops[remove].process;
        if ((found != OCTO_OP_NEVER && !is_own) || !op_succeeded(&ops[i], OCTO_OP_READ) ||
            ops[i].completed > ops[remove].invoked || !read_has(&ops[i], ops[remove].value))
            continue;
        if (is_own)
            return i;
        found = i;
    }
    return found;
}

/* Returns the first read between a remove and a mismatch that lacks the element. */
static uint32_t absence_between(const struct octo_op *ops, uint32_t remove, uint32_t read)
{
    for (uint32_t i = remove; i < read; i++) {
        if (op_succeeded(&ops[i], OCTO_OP_READ) && ops[i].invoked > ops[remove].completed &&
            ops[i].completed < ops[read].invoked && !read_has(&ops[i], ops[remove].value))
            return i;
    }
    return OCTO_OP_NEVER;
}

static bool return_report(const struct removals *removals, struct mismatch mismatch, bool final)
{
    struct checker *const checker = removals->checker;
    const int64_t value = removals->elements->items[mismatch.element].value;
    const uint32_t remove = write_before(removals, mismatch, OCTO_OP_REMOVE);
    const bool is_proof = remove == mismatch.proof;

    octo_assert(remove != OCTO_OP_NEVER);
    const uint32_t sighting = sighting_before(checker->ops, remove);
    const uint32_t absence =
        is_proof ? absence_between(checker->ops, remove, mismatch.read) : mismatch.proof;
    octo_checker_cite(checker, write_before(removals, mismatch, OCTO_OP_ADD), "adds %" PRId64,
                      value);
    octo_checker_cite(checker, sighting, "returns %" PRId64, value);
    octo_checker_cite(checker, remove, "%s %" PRId64 ", and nobody adds it again",
                      is_proof ? "removes" : "tries to remove", value);
    octo_checker_cite(checker, absence, "lacks %" PRId64 "%s", value,
                      is_proof ? "" : ", so the remove has taken effect");
    octo_checker_cite(checker, mismatch.read, "%s, and has %" PRId64 "%s",
                      final ? "is a final read" : "begins after that", value,
                      absence != OCTO_OP_NEVER ? " again" : "");
    if (!final && !removals->linearizable)
        return octo_checker_report(checker, NULL,
                                   "the last successful read has the removed element %" PRId64
                                   ", but it may be stale, and no final read succeeded",
                                   value);
    return octo_checker_report(
        checker, "resurrected", "%" PRId64 " was removed, but a %s read has it%s", value,
        final ? "final" : "later",
        sighting == OCTO_OP_NEVER && !removals->linearizable
            ? "; note that no read had returned it before, and that a replica may ignore the "
              "removal of an element that it has not seen"
            : "");
}

static bool lack_report(const struct removals *removals, struct mismatch mismatch, bool final)
{
    struct checker *const checker = removals->checker;
    const int64_t value = removals->elements->items[mismatch.element].value;
    const uint32_t remove = write_before(removals, mismatch, OCTO_OP_REMOVE);
    const bool added = checker->ops[mismatch.proof].function == OCTO_OP_ADD;
    const char *const how = added ? "acknowledged" : "read";

    octo_checker_cite(checker, remove, "is the last remove of %" PRId64, value);
    octo_checker_cite(checker, mismatch.proof, "%s %" PRId64 "%s",
                      added ? "acknowledges" : "returns", value,
                      remove != OCTO_OP_NEVER ? " after that" : "");
    octo_checker_cite(checker, mismatch.read, "%s, and lacks %" PRId64,
                      final ? "is a final read" : "begins after that", value);
    if (!final && !removals->linearizable)
        return octo_checker_report(checker, NULL,
                                   "the last successful read lacks %" PRId64
                                   ", but it may be stale, and no final read succeeded",
                                   value);
    if (!final)
        return octo_checker_report(checker, "stale-read",
                                   "a read lacks %" PRId64 ", which was %s before", value, how);
    checker->finding->missing = (uint64_t)value + 1;
    return octo_checker_report(
        checker, "lost", "%" PRId64 " was %s and not removed since, but a final read lacks it",
        value, how);
}

static bool overlap_report(const struct removals *removals, struct mismatch mismatch)
{
    struct checker *const checker = removals->checker;
    const int64_t value = removals->elements->items[mismatch.element].value;

    octo_checker_cite(checker, write_before(removals, mismatch, OCTO_OP_ADD),
                      "is the last add of %" PRId64, value);
    octo_checker_cite(checker, write_before(removals, mismatch, OCTO_OP_REMOVE),
                      "is the last remove of %" PRId64, value);
    octo_checker_cite(checker, mismatch.proof, "%s %" PRId64, mismatch.has ? "lacks" : "has",
                      value);
    octo_checker_cite(checker, mismatch.read, "%s %" PRId64, mismatch.has ? "has" : "lacks", value);
    return octo_checker_report(
        checker, "incompatible-reads",
        "two reads disagree about %" PRId64 ", and no add or remove can lie between them", value);
}

bool octo_removals_check(const struct removals *removals, struct mismatch mismatch, bool final)
{
    const struct octo_op *const ops = removals->checker->ops;

    if (!mismatch.found)
        return true;
    if (ops[mismatch.proof].function == OCTO_OP_READ &&
        ops[mismatch.proof].completed > ops[mismatch.read].invoked)
        return overlap_report(removals, mismatch);
    return (mismatch.has ? return_report : lack_report)(removals, mismatch, final);
}
