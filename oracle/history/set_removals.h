/* The elements of a set that have a remove which did not fail, or an add that may be lost. set.c
 * judges the others. Private to oracle/history/. */
#ifndef OCTO_ORACLE_HISTORY_SET_REMOVALS_H
#define OCTO_ORACLE_HISTORY_SET_REMOVALS_H

#include "oracle/history/checker.h"

/* A read that has an element although it is known to be absent, or the reverse. */
struct mismatch {
    bool found;
    bool has;
    uint32_t read;
    uint32_t element;
    uint32_t proof; /* the operation that has shown the opposite */
};

/* The caller sets the first three members, and zeroes the others. */
struct removals {
    struct checker *checker;
    const struct elements *elements;
    bool linearizable;
    bool *is_removed;      /* by element */
    bool *is_stale;        /* by operation: a read with a mismatch */
    bool is_evidence;      /* The last read could have had a mismatch. */
    struct mismatch first; /* in any read */
    struct mismatch final; /* the first in a final read, or else in the last read */
};

/* octo_removals_collect fills in `is_removed`. octo_removals_follow then fills in the rest, and
 * counts the excused elements. Each value that a read returns must be an element by then. */
bool octo_removals_collect(struct removals *removals);
bool octo_removals_follow(struct removals *removals, struct last_read last);

/* octo_removals_check returns true if no mismatch was found, and otherwise reports it. That is a
 * violation in a `final` read or in a linearizable set, and else leaves the verdict undecided. */
bool octo_removals_check(const struct removals *removals, struct mismatch mismatch, bool final);

#endif
