/* Linearizability of a history of registers, one per key. Private to oracle/, and to the programs
 * that check recorded histories.
 *
 * This is Wing and Gong's search (1993) with Lowe's memoization (2017). A history is linearizable
 * if its operations can be put into one order that respects real time and explains every answer.
 * Keys are independent (Herlihy and Wing 1990), so each is searched separately. */
#ifndef OCTO_ORACLE_HISTORY_LINEARIZABLE_H
#define OCTO_ORACLE_HISTORY_LINEARIZABLE_H

#include "kernel/kernel.h"

/* The value of a register, as a polynomial hash modulo 2^61 - 1 and a length, so that the value
 * after an APPEND can be computed. */
struct octo_history_value {
    uint64_t hash;
    uint64_t size; /* bytes; OCTO_HISTORY_ABSENT: there is no such key */
};

#define OCTO_HISTORY_ABSENT UINT64_MAX

/* octo_history_value returns the value of `size` bytes, and octo_history_absent that of a missing
 * key. */
struct octo_history_value octo_history_value(const void *bytes, uint64_t size);
static inline struct octo_history_value octo_history_absent(void)
{
    return (struct octo_history_value){.hash = 0, .size = OCTO_HISTORY_ABSENT};
}

/* octo_history_join returns the value of a's bytes followed by b's. Neither may be absent. */
struct octo_history_value octo_history_join(struct octo_history_value a,
                                            struct octo_history_value b);

enum octo_history_kind {
    OCTO_HISTORY_READ = 1,  /* `value` was read, if the outcome is OK */
    OCTO_HISTORY_WRITE = 2, /* writes `value` */
    OCTO_HISTORY_DELETE = 3,
    /* writes `value` if the register holds `expected`; either may be absent */
    OCTO_HISTORY_CAS = 4,
    OCTO_HISTORY_APPEND = 5, /* appends `value`; creates the register if it is absent */
};

/* The outcome of an operation is a set of these, because an answer may leave several possible. */
#define OCTO_OUTCOME_OK        1u
#define OCTO_OUTCOME_MISSING   2u /* READ, DELETE, CAS: the register is absent */
#define OCTO_OUTCOME_DIFFERENT 4u /* CAS: the register holds another value */
#define OCTO_OUTCOME_ANY       7u

/* What is known about the position of an APPEND. */
#define OCTO_APPEND_ANYWHERE 0u /* nothing */
#define OCTO_APPEND_BEHIND   1u /* it took effect when the register held `expected` */
#define OCTO_APPEND_UNSEEN   2u /* no READ saw its result, and no CAS expected that */
#define OCTO_APPEND_AMONG    3u /* as UNSEEN, unless the register held one of `among` */

/* One operation. The caller leaves out those that certainly had no effect and give no
 * information. */
struct octo_history_operation {
    uint64_t invoked; /* Logical time. Two calls may share a time, and so may two returns. */
    /* Never the time of a call. OCTO_NEVER: the outcome is unknown, so the operation may take
     * effect at any time, or never. */
    uint64_t returned;
    uint64_t key;
    struct octo_history_value value;
    union {
        struct octo_history_value expected; /* CAS, and APPEND if BEHIND */
        struct {
            const struct octo_history_value *values;
            uint64_t count;
        } among; /* APPEND if AMONG; the list holds for all appends of the same value */
    };
    uint8_t kind;     /* enum octo_history_kind */
    uint8_t outcomes; /* OCTO_OUTCOME_*; ANY if unknown */
    uint8_t before;   /* APPEND: OCTO_APPEND_* */
    uint32_t length;  /* APPEND: the resulting size in bytes; 0: unknown */
};

enum octo_linearizability {
    OCTO_LINEARIZABLE = 1,
    OCTO_NOT_LINEARIZABLE = 2,
    OCTO_LINEARIZABLE_UNDECIDED = 3, /* out of steps, or of scratch memory */
};

struct octo_linearizable_report {
    uint64_t key;       /* the key that the next two members refer to */
    uint32_t operation; /* if not linearizable: an operation that no order explains */
    uint32_t explained; /* how many of the key's operations the longest attempt placed before it */
    uint64_t steps;     /* total over all keys */
};

/* octo_linearizable checks `count` operations, sorted by `invoked`, on registers whose first value
 * is `initial`. `scratch` is passed by value, so its memory is free again afterwards. The search
 * takes at most `steps_max` steps. A history without unknown outcomes takes a few steps per
 * operation. */
enum octo_linearizability octo_linearizable(const struct octo_history_operation *operations,
                                            uint32_t count, struct octo_history_value initial,
                                            struct octo_arena scratch, uint64_t steps_max,
                                            struct octo_linearizable_report *report) OCTO_MUST_USE;

/* octo_linearizable_order does the same for the operations of a single key, and also returns an
 * order. order[], which has space for `count` items, receives the numbers of report->explained
 * operations. If the history is linearizable, these are all that must have taken effect. Otherwise
 * they are those of the longest attempt. */
enum octo_linearizability octo_linearizable_order(const struct octo_history_operation *operations,
                                                  uint32_t count, struct octo_history_value initial,
                                                  struct octo_arena scratch, uint64_t steps_max,
                                                  struct octo_linearizable_report *report,
                                                  uint32_t *order) OCTO_MUST_USE;

#endif
