/* A set. Its elements that nobody removes only grow in number. A read is complete if it has as many
 * of those that were known at its invocation as there are, so the time is linear in the size of the
 * reads. set_removals.c judges the other elements. */
#include "oracle/history/set_removals.h"

#include <stdlib.h>

/* Why an element must be in a read. */
enum evidence {
    ACKNOWLEDGED, /* its add is OK */
    KNOWN,        /* that, or a read has returned it */
    EVIDENCE_KINDS,
};

struct member {
    uint32_t since[EVIDENCE_KINDS]; /* the first such operation to complete, or OCTO_OP_NEVER */
    uint32_t last_read;             /* the last read to be invoked that has it */
    uint32_t stamp;                 /* equals set.stamp if the read that was loaded last has it */
};

struct read {
    uint32_t op;
    uint32_t size;   /* distinct elements that nobody removes */
    uint32_t newest; /* the last add to be invoked among its elements, or the read itself */
};

struct set {
    struct checker checker;
    struct elements elements;
    struct removals removals;
    struct member *members;
    struct timeline timelines[EVIDENCE_KINDS];
    struct read *reads; /* those that are OK */
    uint32_t read_count;
    uint32_t stamp;
};

static bool is_before(const struct set *set, uint32_t op, uint32_t position)
{
    return op != OCTO_OP_NEVER && set->checker.ops[op].completed < position;
}

static bool read_add(struct set *set, uint32_t number)
{
    const struct octo_op *const op = &set->checker.ops[number];
    struct read read = {.op = number, .newest = number};

    for (uint32_t i = 0, element; i < op->count; i++) {
        if (!octo_elements_observe(&set->checker, &set->elements, number, op->list[i], &element))
            return false;
        struct member *const member = &set->members[element];
        read.newest = (uint32_t)octo_max_u64(read.newest, set->elements.items[element].first);
        if (set->removals.is_removed[element])
            continue;
        read.size += member->last_read != number;
        member->last_read = number;
        if (!is_before(set, member->since[KNOWN], op->completed))
            member->since[KNOWN] = number;
    }
    set->reads[set->read_count++] = read;
    return true;
}

static bool reads_collect(struct set *set)
{
    struct checker *const checker = &set->checker;
    const uint32_t count = set->elements.numbering.count;

    set->members = octo_checker_alloc(checker, count, sizeof *set->members);
    set->reads = octo_checker_alloc(checker, checker->count, sizeof *set->reads);
    if (set->members == NULL || set->reads == NULL)
        return false;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t add =
            set->removals.is_removed[i] ? OCTO_OP_NEVER : set->elements.items[i].acknowledged;
        set->members[i] = (struct member){.since = {add, add}, .last_read = OCTO_OP_NEVER};
    }
    for (uint32_t i = 0; i < checker->count; i++) {
        if (op_succeeded(&checker->ops[i], OCTO_OP_READ) && !read_add(set, i))
            return false;
    }
    for (int kind = 0; kind < EVIDENCE_KINDS; kind++) {
        if (!octo_timeline_init(checker, &set->timelines[kind]))
            return false;
        for (uint32_t i = 0; i < count; i++) {
            const uint32_t op = set->members[i].since[kind];
            if (op != OCTO_OP_NEVER)
                timeline_add(&set->timelines[kind], checker->ops[op].completed, op, 0);
        }
        octo_timeline_seal(&set->timelines[kind]);
    }
    return true;
}

/* Stamps the elements of a read, and returns how many of those with evidence before the position
 * it lacks. */
static uint32_t read_load(struct set *set, uint32_t number, enum evidence kind, uint32_t position)
{
    const struct octo_op *const op = &set->checker.ops[number];
    uint32_t missing = octo_timeline_count(&set->timelines[kind], position);

    set->stamp++;
    for (uint32_t i = 0; i < op->count; i++) {
        struct member *const member =
            &set->members[octo_numbering_find(&set->elements.numbering, op->list[i])];
        missing -= member->stamp != set->stamp && is_before(set, member->since[kind], position);
        member->stamp = set->stamp;
    }
    return missing;
}

/* The first element that read_load has counted as missing. */
static uint32_t first_missing(const struct set *set, enum evidence kind, uint32_t position)
{
    for (uint32_t i = 0;; i++) {
        octo_assert(i < set->elements.numbering.count);
        if (set->members[i].stamp != set->stamp &&
            is_before(set, set->members[i].since[kind], position))
            return i;
    }
}

/* A remove that says `fail` although it has taken effect looks like a loss. */
static void failed_remove_cite(struct checker *checker, int64_t value, uint32_t read)
{
    while (read-- > 0) {
        if (checker->ops[read].function == OCTO_OP_REMOVE && checker->ops[read].value == value) {
            octo_checker_cite(checker, read, "fails, so it had no effect");
            return;
        }
    }
}

static bool loss_report(struct set *set, uint32_t read, bool final, uint32_t missing)
{
    struct checker *const checker = &set->checker;
    const uint32_t element = first_missing(set, ACKNOWLEDGED, checker->ops[read].invoked);
    const int64_t value = set->elements.items[element].value;
    const uint32_t add = set->members[element].since[ACKNOWLEDGED];
    const uint32_t had = set->members[element].last_read;
    uint32_t lacked = had == OCTO_OP_NEVER ? 0 : had + 1;

    while (lacked < read && !(op_succeeded(&checker->ops[lacked], OCTO_OP_READ) &&
                              is_before(set, add, checker->ops[lacked].invoked)))
        lacked++;
    octo_checker_cite(checker, add, "acknowledges %" PRId64, value);
    octo_checker_cite(checker, had, "is the last read that has %" PRId64, value);
    failed_remove_cite(checker, value, read);
    if (lacked < read)
        octo_checker_cite(checker, lacked, "is the first read after that without %" PRId64, value);
    octo_checker_cite(checker, read, "is %s read, and lacks %" PRId64,
                      final ? "a final" : "the last successful", value);
    if (!final)
        return octo_checker_report(checker, NULL,
                                   "the last successful read lacks %" PRId64
                                   ", but it may be stale, and no final read succeeded",
                                   value);
    checker->finding->missing = (uint64_t)value + 1;
    return octo_checker_report(
        checker, "lost",
        "%" PRId64 " was acknowledged, but a final read lacks it (%u of %u elements lost)", value,
        missing, octo_timeline_count(&set->timelines[ACKNOWLEDGED], checker->ops[read].invoked));
}

static bool losses_check(struct set *set, struct last_read last)
{
    for (uint32_t i = 0; i < set->read_count; i++) {
        const uint32_t read = set->reads[i].op;
        const struct octo_op *const op = &set->checker.ops[read];
        if (!op->final && read != last.op)
            continue;
        const uint32_t missing = read_load(set, read, ACKNOWLEDGED, op->invoked);
        if (missing > 0)
            return loss_report(set, read, last.final, missing);
    }
    return octo_removals_check(&set->removals, set->removals.final, last.final);
}

/* An add with an unknown outcome has taken effect once a read has returned its element. */
static void sightings_check(struct set *set, uint32_t last)
{
    struct checker *const checker = &set->checker;
    const uint32_t invoked = checker->ops[last].invoked;
    const uint32_t missing = read_load(set, last, KNOWN, invoked);

    if (missing == 0)
        return;
    const uint32_t element = first_missing(set, KNOWN, invoked);
    const int64_t value = set->elements.items[element].value;
    octo_checker_cite(checker, set->elements.items[element].first, "adds %" PRId64, value);
    octo_checker_cite(checker, set->members[element].since[KNOWN], "returns %" PRId64, value);
    failed_remove_cite(checker, value, last);
    octo_checker_cite(checker, last, "is the last final read, and lacks %" PRId64, value);
    checker->finding->missing = (uint64_t)value + 1;
    (void)octo_checker_report(
        checker, "lost",
        "%" PRId64 " was read, but the last final read lacks it (%u of %u elements lost)", value,
        missing, octo_timeline_count(&set->timelines[KNOWN], invoked));
}

static void stale_reads_count(struct set *set)
{
    for (uint32_t i = 0; i < set->read_count; i++) {
        const uint32_t read = set->reads[i].op;
        set->checker.finding->stale_reads +=
            set->removals.is_stale[read] ||
            read_load(set, read, KNOWN, set->checker.ops[read].invoked) > 0;
    }
}

/* ---- Linearizability ------------------------------------------------------------------------- */

/* A read takes effect after its own invocation, and after those of the adds that it shows. */
static bool recency_check(struct set *set, const struct read *read)
{
    struct checker *const checker = &set->checker;
    const struct octo_op *const newest = &checker->ops[read->newest];

    if (read_load(set, read->op, KNOWN, newest->invoked) == 0)
        return true;
    const uint32_t element = first_missing(set, KNOWN, newest->invoked);
    const int64_t value = set->elements.items[element].value;
    const uint32_t known = set->members[element].since[KNOWN];
    const bool added = checker->ops[known].function == OCTO_OP_ADD;
    octo_checker_cite(checker, known, "%s %" PRId64, added ? "acknowledges" : "returns", value);
    if (read->newest == read->op) {
        octo_checker_cite(checker, read->op, "begins after that, and lacks %" PRId64, value);
    } else {
        octo_checker_cite(checker, read->newest, "begins after that");
        octo_checker_cite(checker, read->op, "has %" PRId64 ", but lacks %" PRId64, newest->value,
                          value);
    }
    return octo_checker_report(checker, "stale-read", "a read lacks %" PRId64 ", which %s before",
                               value, added ? "was acknowledged" : "another read returned");
}

static int by_size(const void *a, const void *b)
{
    const struct read *one = a, *other = b;

    if (one->size != other->size)
        return one->size < other->size ? -1 : 1;
    return (one->op > other->op) - (one->op < other->op);
}

static bool subset_check(struct set *set, uint32_t smaller, uint32_t larger)
{
    struct checker *const checker = &set->checker;
    const struct octo_op *const op = &checker->ops[smaller];

    (void)read_load(set, larger, KNOWN, 0);
    for (uint32_t i = 0; i < op->count; i++) {
        const int64_t value = op->list[i];
        const uint32_t element = octo_numbering_find(&set->elements.numbering, value);
        if (set->members[element].stamp == set->stamp || set->removals.is_removed[element])
            continue;
        octo_checker_cite(checker, smaller, "has %" PRId64, value);
        octo_checker_cite(checker, larger, "lacks %" PRId64 ", but is not smaller", value);
        return octo_checker_report(checker, "incompatible-reads",
                                   "each of two reads has an element that the other lacks");
    }
    return true;
}

/* Without removes, the history is linearizable if every read is recent, and the reads form a chain
 * of subsets. */
static bool linearizability_check(struct set *set)
{
    for (uint32_t i = 0; i < set->read_count; i++) {
        if (!recency_check(set, &set->reads[i]))
            return false;
    }
    if (!octo_removals_check(&set->removals, set->removals.first, false))
        return false;
    qsort(set->reads, set->read_count, sizeof *set->reads, by_size);
    for (uint32_t i = 1; i < set->read_count; i++) {
        if (!subset_check(set, set->reads[i - 1].op, set->reads[i].op))
            return false;
    }
    return true;
}

void octo_check_set(const struct octo_ops *history, const struct octo_ops_options *options,
                    struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct set set = {.elements = {.participle = "added",
                                   .unwritten = "never-added",
                                   .aborted = "failed-but-present"}};
    struct last_read last;

    set.removals = (struct removals){
        .checker = &set.checker, .elements = &set.elements, .linearizable = options->linearizable};
    if (!octo_checker_begin(&set.checker, history, scratch, finding) ||
        !octo_checker_last_read(&set.checker, OCTO_OP_READ, &last) ||
        !octo_elements_collect(&set.checker, &set.elements, OCTO_OP_ADD) ||
        !octo_removals_collect(&set.removals) || !reads_collect(&set) ||
        !octo_removals_follow(&set.removals, last))
        return;
    stale_reads_count(&set);
    if (set.removals.is_evidence ||
        octo_timeline_count(&set.timelines[KNOWN], history->ops[last.op].completed + 1) > 0)
        octo_checker_count_evidence(&set.checker);
    /* A stale read that is no final read gives a violation here, and only "undecided" as a loss. */
    if (last.final && !losses_check(&set, last))
        return;
    if (options->linearizable && !linearizability_check(&set))
        return;
    if (last.final)
        sightings_check(&set, last.op);
    else
        (void)losses_check(&set, last);
}
