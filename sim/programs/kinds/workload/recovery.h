/* After the faults, a generated workload has to show that the cluster has recovered
 * (docs/programs/checks.md). Private to sim/programs/.
 *
 *     ready -> read everything -> sample -> write a new value -> read it back -> compare -> restart
 *       ^                                          ^-----------------'                         |
 *       |                                            if nobody has returned it                 |
 *       '--------------------------------------------------------------------------------------'
 *
 * The first stage needs `ready-again`, and the last two `local` and `last-restart`. The sample
 * needs `local` and a disk error; see comparison.h.
 *
 * Each stage has `recovery` for its attempts. The reads come first, because a write may repair a
 * replica, or reuse the offset of a lost record. This chooses the operations and their nodes, and
 * driver.c performs them. The checkers say what is lost; this judges only liveness. */
#ifndef OCTO_SIM_PROGRAMS_KINDS_WORKLOAD_RECOVERY_H
#define OCTO_SIM_PROGRAMS_KINDS_WORKLOAD_RECOVERY_H

#include "sim/programs/kinds/workload/comparison.h"
#include "sim/sim.h"
#include "sim/workload/generated/final_reads.h"

enum recovery_stage {
    STAGE_RELEASE = 1, /* `ready` needs the computer of a client, which may hold a lock. */
    STAGE_READY,
    STAGE_READ,
    STAGE_SAMPLE,
    STAGE_WRITE,
    STAGE_READ_BACK,
    STAGE_COMPARE,
    STAGE_RESTART,
};

/* The attempts on one node, in this stage. */
struct recovery_node {
    int64_t position;
    octo_time_ns due;
    uint32_t setbacks;
    bool busy, ended;
    bool repeats;  /* Another node has revealed an element, so this one is read again. */
    bool retried;  /* Its last attempt had no outcome, and it has got one more. */
    bool has_read; /* It has read `expected`, for a compare-and-set. */
    int64_t expected;
    bool has_lacked;  /* An answer has lacked something, so what it gains later was a backlog. */
    uint32_t lacking; /* 1 + the history's event of its latest `ok`, if that lacked something */
};

/* A set of nodes has bit n for node n. */
struct recovery {
    enum recovery_stage stage;
    octo_time_ns since; /* The stage began then. */
    uint32_t rounds;    /* of STAGE_WRITE */
    uint32_t answered;  /* These nodes have answered `ok` in this stage, */
    uint32_t complete;  /* and these have done all that it asks for. */
    uint32_t replied;   /* These have replied to a client in this stage, if only with an error. */
    uint32_t read;      /* These have completed STAGE_READ. */
    uint32_t gains;     /* So many answers have shown a backlog shrink in this stage, */
    octo_time_ns gained_at; /* and the last of them then. */
    bool dropped;           /* An answer has lacked what its node had returned before. */
    bool is_excused; /* The latest has come at the end of the stage, but what it lacks may still
                        come. */
    octo_time_ns round_since; /* The latest round of STAGE_COMPARE was due then, */
    uint32_t round_count;     /* and so many came before it. */
    struct comparison comparison;
    struct final_reads reads;
    struct recovery_node nodes[OCTO_SIM_NODES_MAX + 1];
};

/* recovery_begin begins the first stage. recovery_advance is called when the clients have nothing
 * left to do. It returns true if it has begun another stage. Otherwise it writes why liveness is
 * violated, or "". It may also end the run. */
void recovery_begin(struct octo_world *world);
bool recovery_advance(struct octo_world *world, char why[OCTO_WHY_BYTES]);

/* recovery_target returns the node that a client should ask next, at its `due`, or 0. It prefers
 * `own`, and leaves the other nodes of `taken` to other clients. */
octo_node_id recovery_target(const struct octo_world *world, octo_node_id own, uint32_t taken);
/* recovery_goes_on says whether the stage has nodes and time left. */
bool recovery_goes_on(const struct octo_world *world);

/* recovery_next returns the operation that begins now. recovery_take takes its answer, which has to
 * be the next event of the history, and returns whether it is final. It may reorder the numbers.
 * recovery_taken follows that event. */
struct generated_op recovery_next(struct octo_world *world, octo_node_id id);
bool recovery_take(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                   struct answer *answer);
void recovery_taken(struct octo_world *world);

/* survivals.c. survivals_release keeps the final reads from waiting for writes that may be lost.
 * survivals_take follows an `ok`, which is the last event of the history. `source` is the node
 * that the client has heard from, or 0. */
void survivals_release(struct octo_world *world);
void survivals_take(struct octo_world *world, const struct generated_op *op,
                    const struct answer *answer, octo_node_id source, bool is_final);

#endif
