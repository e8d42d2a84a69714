/* Histories of transactions, sets, logs, queues, locks, banks and stores, and what a checker finds
 * in one. docs/histories.md defines the anomalies. Registers have their own form (linearizable.h).
 *
 * A checker is a pure function of a history. It takes its memory from `scratch`, and the arrays of
 * a finding stay valid as long as that memory does. If `scratch` runs out, the verdict is
 * undecided. */
#ifndef OCTO_ORACLE_HISTORY_OPERATIONS_H
#define OCTO_ORACLE_HISTORY_OPERATIONS_H

#include "kernel/kernel.h"

enum octo_op_function {
    OCTO_OP_TXN = 1,
    OCTO_OP_ADD,
    OCTO_OP_READ, /* of a set or a bank */
    OCTO_OP_SEND,
    OCTO_OP_POLL,
    OCTO_OP_ENQUEUE,
    OCTO_OP_DEQUEUE,
    OCTO_OP_ACQUIRE,
    OCTO_OP_RELEASE,
    OCTO_OP_TRANSFER,
    OCTO_OP_ABANDON, /* It receives an element of a queue, and never acknowledges it. */
    OCTO_OP_REMOVE,  /* from a set */
    /* These are of a store. The `list` of each but the last three has keys and values. */
    OCTO_OP_CHANGE, /* a put, a delete or a batch; the value OCTO_OP_NIL deletes */
    OCTO_OP_GET,
    OCTO_OP_SCAN,
    OCTO_OP_SYNC,
    OCTO_OP_COMPACT,
    OCTO_OP_OPEN, /* Another process has the store from here on. */
};

enum octo_op_outcome {
    OCTO_OP_OK = 1,
    OCTO_OP_FAIL, /* It certainly had no effect. */
    OCTO_OP_INFO, /* It may take effect at any time after its invocation, or never. */
};

#define OCTO_OP_NIL   INT64_MIN  /* no value */
#define OCTO_OP_NEVER UINT32_MAX /* no completion; no operation */

/* Keys and elements are only compared for equality. A reader numbers those that are not integers
 * from here on, and replaces these numbers in the texts of a finding. */
#define OCTO_OP_NAMED INT64_C(9000000000000000000)

#define OCTO_OP_AMOUNT_MAX INT64_C(1000000000) /* of a transfer, so that no sum overflows */

/* One part of a transaction. Only the reads of a transaction that is OK have a list. */
struct octo_micro_op {
    bool appends;
    int64_t key;
    int64_t value;       /* the appended value */
    const int64_t *list; /* what a read returned */
    uint32_t count;
};

struct octo_op {
    enum octo_op_function function;
    enum octo_op_outcome outcome;
    bool final; /* A final read must contain all that was acknowledged before its invocation. */
    bool
        drains; /* This dequeue repeats until the queue is empty. As INFO it may remove anything. */
    bool undelivered; /* No byte of this INFO dequeue can reach a node, so it excuses nothing. */
    bool may_be_lost; /* A crash may have undone this change of a set, a log or a queue. */
    uint32_t process; /* Processes are numbered from 0, without gaps. */
    uint32_t invoked, completed; /* distinct positions, in real-time order; INFO never completes */
    uint32_t answered;           /* `completed`, or the position of the answer INFO if it has one */
    int64_t value;  /* the element that is written or removed; a poll's offset; an amount */
    int64_t result; /* a send's offset, a dequeued element, a fencing token, a poll's `first` */
    const struct octo_micro_op *micro_ops; /* of a transaction */
    /* The elements of a set; the offsets and values of a poll, or the accounts and balances of a
     * bank, alternating; the source and the target of a transfer. */
    const int64_t *list;
    uint32_t count; /* of micro-operations, elements, records or balances */
};

/* The operations are sorted by `invoked`. */
struct octo_ops {
    const struct octo_op *ops;
    uint32_t count;
};

enum octo_isolation {
    OCTO_READ_COMMITTED = 1,
    OCTO_SNAPSHOT_ISOLATION,
    OCTO_SERIALIZABLE,
    OCTO_STRICT_SERIALIZABLE,
};

/* What a bank begins with. The total is from 0 to OCTO_OPENING_MAX, and so is each balance. */
#define OCTO_OPENING_MAX INT64_C(1000000000000000)
struct octo_opening {
    bool given;
    int64_t total;
    const int64_t *balances; /* of the accounts from 0 on */
    uint32_t count;          /* 0: only the total is known */
};

struct octo_ops_options {
    enum octo_isolation isolation; /* list-append */
    bool linearizable;             /* set: a stale read before the final ones is a violation */
    bool duplicates;               /* log, queue: at-least-once delivery is allowed */
    bool negative_balances;        /* bank: accounts may be overdrawn */
    struct octo_opening opening;   /* bank */
    bool needs_sync; /* store: a write is durable only at the next sync; implied by any sync */
    bool deadlines;  /* store: a write may still be under way after the answer INFO */
};

enum octo_ops_verdict { OCTO_OPS_VALID = 1, OCTO_OPS_VIOLATED, OCTO_OPS_UNDECIDED };

#define OCTO_CITATION_BYTES 320u

/* An operation that shows the anomaly. `text` is its role ("acknowledges 7"), or, in a cycle, the
 * reason for the edge to the next one, whose kind is `edge`: "ww", "wr", "rw" or "rt". Texts call
 * the cited transactions T1, T2 and so on. */
struct octo_citation {
    uint32_t op;
    const char *edge; /* NULL outside a cycle */
    char text[OCTO_CITATION_BYTES];
};

struct octo_ops_finding {
    enum octo_ops_verdict verdict;
    const char *anomaly;           /* a constant such as "G2-item" or "lost", or NULL if valid */
    char why[OCTO_CITATION_BYTES]; /* one sentence; also says why a verdict is undecided */
    const struct octo_citation *citations;
    uint32_t citation_count;
    bool cycle;           /* The last citation has an edge to the first. */
    uint32_t checked;     /* This many operations were evidence. 0: the verdict shows nothing. */
    uint32_t stale_reads; /* of a set, which are counted even where they are allowed */
    uint32_t redelivered; /* abandoned elements of a queue that were dequeued afterwards */
    /* Missing elements of a queue, compacted records of a log, holds of a lock with an unknown
     * end, elements of a set that may or may not be removed, or final reads of a bank that differ
     * from its acknowledged transfers. A valid history says nothing about these. */
    uint32_t excused;
    /* 1 more than the element of a set, a log or a queue that is lost or skipped, or else 0 */
    uint64_t missing;
};

typedef void octo_ops_checker(const struct octo_ops *history,
                              const struct octo_ops_options *options, struct octo_arena scratch,
                              struct octo_ops_finding *finding);

octo_ops_checker octo_check_list_append, octo_check_set, octo_check_log, octo_check_queue,
    octo_check_lock, octo_check_bank, octo_check_store;

#endif
