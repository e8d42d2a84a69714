/* This remembers what has been acknowledged, chooses the operations that read everything from a
 * node after the faults, and says whether a node has it all. The checkers give the verdict; this
 * only decides when to stop asking. Private to sim/. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_FINAL_READS_H
#define OCTO_SIM_WORKLOAD_GENERATED_FINAL_READS_H

#include "sim/sim.h"
#include "sim/workload/generated/answer.h"

struct final_element {
    int64_t key, value;
    bool acknowledged; /* or abandoned. Otherwise it may or may not have been written. */
    bool returned;     /* by a read of a set or a list, or by a dequeue */
    bool may_be_lost;  /* so no final read waits for it */
    int64_t end;       /* In a log, this follows the highest offset at which it was seen. */
    uint16_t nodes;    /* These have returned it in their final reads. */
    uint16_t holders;  /* The latest read of a set on each of these nodes has returned it. */
    bool removed;      /* A remove has succeeded, so no final read may have it. */
    uint32_t removes;  /* those that have not failed; with any, a final read may lack it */
};

struct final_bank {
    /* The transfers so far have changed each balance by at least `low`, and at most `high`. */
    int64_t low[GENERATED_ACCOUNTS], high[GENERATED_ACCOUNTS];
    /* These are hashes of each node's latest balances, and of those before the new write. */
    uint64_t latest[OCTO_SIM_NODES_MAX + 1], former[OCTO_SIM_NODES_MAX + 1];
};

/* A zeroed one with its kind is empty. */
struct final_reads {
    enum generated_kind kind;
    struct final_element *elements; /* sorted by key and value */
    size_t count;
    int64_t
        log_end; /* This follows the highest offset that any client has seen, and that must stay. */
    uint64_t missing; /* acknowledged elements that have not been returned */
    uint64_t excused; /* The caller sets this: so many may be missing from a queue. */
    uint64_t drained; /* The final reads have dequeued this many. */
    int64_t fresh;    /* See final_reads_expect; 0 before that. */
    bool read_back;   /* An answer has had such a value. */
    struct final_bank bank;
};

/* final_reads_invoked takes each operation as it begins. final_reads_note takes the outcome of each
 * one that does not come from final_reads_next. */
void final_reads_invoked(struct final_reads *reads, const struct generated_op *op);
void final_reads_note(struct final_reads *reads, const struct generated_op *op,
                      const struct answer *answer);

/* final_reads_release ends the wait for a write of a value, or for its removal: it may be lost.
 * final_reads_demand takes that back, after a read has shown the change. */
void final_reads_release(struct final_reads *reads, int64_t value, bool removes);
void final_reads_demand(struct final_reads *reads, int64_t value, bool removes, bool acknowledged);
/* final_reads_precedes says whether a value has been seen in a log, and only before a poll's start.
 */
bool final_reads_precedes(const struct final_reads *reads, int64_t value,
                          const struct generated_op *poll);

/* final_reads_may_remove says whether the element of a remove is acknowledged, is not known to be
 * removed, and was in the latest read on the operation's node. */
bool final_reads_may_remove(const struct final_reads *reads, const struct generated_op *op);

/* final_reads_expect limits the reads to key 0, and makes them wait for a value of at least
 * `fresh`, or for new balances. Nodes begin again at position 0, except in a log. */
void final_reads_expect(struct final_reads *reads, int64_t fresh);

/* final_reads_next returns a node's next operation. Each node has a `position`, at first 0. */
struct generated_op final_reads_next(const struct final_reads *reads, int64_t position);

enum final_progress {
    FINAL_FAILED = 1, /* The node has not answered `ok`. */
    FINAL_LACKS,      /* It may yet catch up, so the operation is repeated later. */
    FINAL_CONTINUES,
    FINAL_COMPLETE,
};

struct final_step {
    enum final_progress progress;
    bool binds;   /* What the answer lacks is lost, and a removed element in it has come back. */
    bool gains;   /* It has a new element for this node's final reads, or has shed a removed one. */
    bool drops;   /* It lacks one that this node had. */
    bool reveals; /* It has an element that was not known, so other nodes have to be read again. */
};

/* final_reads_take takes the answer to that operation, and advances the position. If it is the
 * `last` attempt, the progress is never FINAL_LACKS. It may reorder the answer's numbers. */
struct final_step final_reads_take(struct final_reads *reads, int64_t *position,
                                   const struct generated_op *op, struct answer *answer, bool last);

/* final_reads_show_data says whether the final reads have returned data that is still stored. */
bool final_reads_show_data(const struct final_reads *reads);

void final_reads_free(struct final_reads *reads);

#endif
