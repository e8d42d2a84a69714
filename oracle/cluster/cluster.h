/* The simulator tells the oracles here how old a cluster is, and how its nodes are set. This header
 * is not installed. */
#ifndef OCTO_ORACLE_CLUSTER_CLUSTER_H
#define OCTO_ORACLE_CLUSTER_CLUSTER_H

#include "oracle/oracle.h"

/* The entries up to this position were committed before the run. They have left the initial state,
 * limits and members, and no session. */
struct octo_past {
    octo_index index; /* This is 0 in a new cluster. */
    octo_term term;
    uint64_t chain;
    uint64_t result_bytes; /* This is `stream` of the session table (docs/internals/formats.md). */
};

/* octo_oracles_begin_after gives new oracles a past. It returns false if the arena is full. */
bool octo_oracles_begin_after(struct octo_oracles *oracles,
                              const struct octo_past *past) OCTO_MUST_USE;

/* octo_oracles_committed_in_run counts the committed entries after the past. */
uint64_t octo_oracles_committed_in_run(const struct octo_oracles *oracles);

/* octo_oracles_limits_committed returns the limits of the last committed LIMITS entry, or zeros. */
const struct octo_limits *octo_oracles_limits_committed(const struct octo_oracles *oracles);

/* octo_oracles_election_timeout declares that a node starts with this timeout, which is at most
 * election_ns of the configuration. */
void octo_oracles_election_timeout(struct octo_oracles *oracles, octo_node_id node,
                                   octo_time_ns timeout_ns);

#endif
