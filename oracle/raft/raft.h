/* What the simulator asks of the oracles of Raft, beside oracle/oracle.h. It is not installed. */
#ifndef OCTO_ORACLE_RAFT_RAFT_H
#define OCTO_ORACLE_RAFT_RAFT_H

#include "oracle/oracle.h"

struct octo_lease_cases {
    /* These count the reads by lease, and the requests for a vote or pre-vote that have reached a
     * node during its promise. */
    uint32_t judged;
    uint32_t restarted;   /* These requests came during the promise of an earlier incarnation. */
    uint32_t handed_over; /* These votes were allowed because the leader had handed over. */
};

/* octo_oracles_lease_cases returns the cases since the previous call. */
struct octo_lease_cases octo_oracles_lease_cases(struct octo_oracles *oracles);

#endif
