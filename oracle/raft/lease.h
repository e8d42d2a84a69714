/* What the oracles know of one node's leases. Private to oracle/. */
#ifndef OCTO_ORACLE_RAFT_LEASE_H
#define OCTO_ORACLE_RAFT_LEASE_H

#include "oracle/raft/raft.h"

#define ORACLE_LEASE_ROUNDS 8u

/* A node's latest promise not to vote. It outlives the incarnation. */
struct oracle_promise {
    octo_time_ns length_ns; /* 0 if there is no promise */
    octo_time_ns until;     /* on the clock of the current incarnation */
    octo_term term;
    uint64_t event;
    bool restarted; /* An earlier incarnation gave it. */
};

/* The promises that a leader has received. All times are on its own clock. */
struct oracle_lease {
    octo_term term;
    uint32_t reads; /* number of reads that it has answered by lease */
    bool handed_over;
    /* A later round replaces an earlier one, which can only make a lease seem longer. */
    octo_time_ns asked_at[ORACLE_LEASE_ROUNDS];
    octo_time_ns until[OCTO_NODES_MAX + 1];
};

struct oracle_step;

/* oracle_lease_follow checks a step, before the oracles record the node's new log, term and
 * vote. */
void oracle_lease_follow(struct octo_oracles *oracles, const struct oracle_step *step);

#endif
