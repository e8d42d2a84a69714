/* What the checkers of sets, logs, queues, locks and banks share. Private to oracle/history/.
 *
 * A function that returns bool returns false once the finding is complete: there is a violation,
 * or the verdict is undecided. So a checker is a chain of steps joined by &&. */
#ifndef OCTO_ORACLE_HISTORY_CHECKER_H
#define OCTO_ORACLE_HISTORY_CHECKER_H

#include "oracle/history/operations.h"

#include <inttypes.h>

#define CHECKER_CITATIONS_MAX 8u

struct checker {
    const struct octo_op *ops;
    uint32_t count;
    struct octo_arena scratch;
    struct octo_ops_finding *finding;
    struct octo_citation *citations;
};

/* octo_checker_begin starts with the verdict "valid". */
bool octo_checker_begin(struct checker *checker, const struct octo_ops *history,
                        struct octo_arena scratch, struct octo_ops_finding *finding);

/* octo_checker_alloc returns a zeroed array. If there is no memory, it returns NULL, and the
 * verdict is undecided. */
void *octo_checker_alloc(struct checker *checker, size_t count, size_t item_bytes);

/* octo_checker_cite adds a citation. It ignores the operation OCTO_OP_NEVER. */
void octo_checker_cite(struct checker *checker, uint32_t op, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* octo_checker_report sets the verdict, which is undecided if `anomaly` is NULL; returns false. */
bool octo_checker_report(struct checker *checker, const char *anomaly, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* octo_checker_count_evidence counts the operations that are OK as evidence. */
void octo_checker_count_evidence(struct checker *checker);

static inline bool op_succeeded(const struct octo_op *op, enum octo_op_function function)
{
    return op->function == function && op->outcome == OCTO_OP_OK;
}

/* ---- Numbering ------------------------------------------------------------------------------- */

/* A hash table that numbers values from 0, in the order in which they are added. */
struct numbering {
    struct numbering_slot {
        int64_t value;
        uint32_t number; /* plus 1; 0: the slot is free */
    } * slots;
    size_t mask;
    uint32_t count;
};

bool octo_numbering_init(struct checker *checker, struct numbering *numbering, size_t capacity);
uint32_t octo_numbering_add(struct numbering *numbering, int64_t value);

/* octo_numbering_find returns OCTO_OP_NEVER for a value that was not added. */
uint32_t octo_numbering_find(const struct numbering *numbering, int64_t value);

/* ---- Timelines ------------------------------------------------------------------------------- */

/* Values that become known at positions in the history. Add at most one for each operation, call
 * octo_timeline_seal, and then query. */
struct timeline {
    struct timeline_entry {
        uint32_t at;
        uint32_t op;
        int64_t value;
    } * entries;
    uint32_t count;
};

bool octo_timeline_init(struct checker *checker, struct timeline *timeline);
void octo_timeline_seal(struct timeline *timeline);

static inline void timeline_add(struct timeline *timeline, uint32_t at, uint32_t op, int64_t value)
{
    timeline->entries[timeline->count++] = (struct timeline_entry){at, op, value};
}

/* octo_timeline_count returns the number of entries before a position. octo_timeline_highest
 * returns the `op` and `value` of the highest of them, or OCTO_OP_NEVER and OCTO_OP_NIL. */
uint32_t octo_timeline_count(const struct timeline *timeline, uint32_t before);
struct timeline_entry octo_timeline_highest(const struct timeline *timeline, uint32_t before);

/* ---- Elements -------------------------------------------------------------------------------- */

/* The operations that add, send or enqueue one value. A missing one is OCTO_OP_NEVER. */
struct element {
    int64_t value;
    uint32_t attempts;     /* the number of those that did not fail */
    uint32_t first;        /* the first of those to be invoked */
    uint32_t acknowledged; /* the first one to complete as OK */
    uint32_t failed;
    bool may_be_lost; /* as one of them */
};

struct elements {
    struct numbering numbering;
    struct element *items;
    const char *participle; /* "added", "sent" or "enqueued" */
    const char *unwritten;  /* the anomaly of a value that nobody has written */
    const char *aborted;    /* the anomaly of a value whose writes all failed */
};

/* octo_elements_collect fills in `numbering` and `items` from the operations of a function. */
bool octo_elements_collect(struct checker *checker, struct elements *elements,
                           enum octo_op_function function);

/* octo_elements_observe gives the number of a value that the operation `read` returned. It reports
 * a violation if no write explains that. */
bool octo_elements_observe(struct checker *checker, const struct elements *elements, uint32_t read,
                           int64_t value, uint32_t *number);

/* ---- Final reads ----------------------------------------------------------------------------- */

struct last_read {
    uint32_t op; /* the last final read that is OK; without one, the last read that is OK */
    bool final;  /* If it is not final, what it lacks is neither lost nor known to be safe. */
};

/* octo_checker_last_read finds the last read, poll or dequeue. In a history without final reads,
 * that one is final, unless a later one failed, a later read has an unknown outcome, or it is a
 * poll or a dequeue that is not empty. If none is OK, the verdict is undecided. */
bool octo_checker_last_read(struct checker *checker, enum octo_op_function function,
                            struct last_read *last);

#endif
