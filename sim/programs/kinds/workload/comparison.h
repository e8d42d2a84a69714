/* With the function `local`, the replicas of each role have to agree after the faults
 * (docs/programs/checks.md). Private to sim/programs/.
 *
 * A round asks each node once, and recovery.c repeats it while a role is open. Only answers of one
 * round are compared, because an idle cluster may still change. They are not in the history.
 *
 * A node whose disk has returned EIO may stop applying writes, and still pass reads on. But if it
 * goes on, it has to agree. So the nodes are sampled before the new write, and such a node is
 * excused only if it gives that same answer until the last round. */
#ifndef OCTO_SIM_PROGRAMS_KINDS_WORKLOAD_COMPARISON_H
#define OCTO_SIM_PROGRAMS_KINDS_WORKLOAD_COMPARISON_H

#include "sim/sim.h"
#include "sim/workload/generated/answer.h"
#include "sim/workload/generated/local_state.h"

/* A set of nodes has bit n for node n. A zeroed comparison is empty. */
struct comparison {
    uint32_t open;     /* the nodes of the roles that need another round */
    uint32_t excused;  /* These may differ, or stay silent. */
    uint32_t failing;  /* So may these, unless they have changed. */
    uint32_t sampled;  /* These have a `first` answer, */
    uint32_t changed;  /* and these have given another one since. */
    uint32_t answered; /* in this round */
    uint32_t agreed;   /* in the latest round of their role that had two answers */
    uint32_t
        disputed;  /* These took part in a round that differed, and have not all agreed since. */
    bool has_data; /* The final reads have returned data, so no replica is rightly empty. */
    struct compared_node {
        struct local_state first, answer, disputed;
        octo_time_ns disputed_at;
        octo_node_id source;           /* The client has last heard from this node for it, or 0. */
        char error[ANSWER_TEXT_BYTES]; /* of its latest attempt, or "" */
    } nodes[OCTO_SIM_NODES_MAX + 1];
};

/* comparison_sample returns the nodes to ask before the new write: none without a disk error. */
uint32_t comparison_sample(const struct octo_world *world);
/* comparison_begin opens the roles that have replicas. The nodes of `read` have completed the final
 * reads. comparison_take takes an answer, and comparison_round_end closes the roles that agree.
 * comparison_hear notes from which node the client has got an `ok` for the node `id`, or 0. */
void comparison_begin(struct octo_world *world, struct comparison *comparison, uint32_t read,
                      bool has_data);
void comparison_hear(struct comparison *comparison, octo_node_id id, octo_node_id source);
void comparison_take(struct octo_world *world, struct comparison *comparison, octo_node_id id,
                     const struct answer *answer);
void comparison_round_end(struct octo_world *world, struct comparison *comparison, bool is_last);
/* comparison_judge judges the roles that are still open after the last round, and may end the run.
 * The first round began at `since`. */
void comparison_judge(struct octo_world *world, struct comparison *comparison, octo_time_ns since);
void comparison_free(struct comparison *comparison);

#endif
