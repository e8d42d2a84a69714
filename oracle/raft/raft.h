/* The simulator's interface to the Raft oracles, in addition to oracle/oracle.h. It is not
 * installed. */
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

/* octo_oracles_cases returns how many cases of a property the oracles have judged. */
uint64_t octo_oracles_cases(const struct octo_oracles *oracles, enum octo_property property);

/* octo_oracles_lease_cases returns the cases since the previous call. */
struct octo_lease_cases octo_oracles_lease_cases(struct octo_oracles *oracles);

/* octo_oracles_sound_end declares that the majority of octo_oracles_sound meets faults again, so
 * that the number of leaders has no limit any more. */
void octo_oracles_sound_end(struct octo_oracles *oracles);

/* This is what a node's files hold, apart from the log that they amount to. The counts include
 * duplicates and void records, so they are upper bounds of what a boot has to keep. */
struct octo_disk_survey {
    bool vote_known;      /* Each pair of vote copies has a valid one. */
    uint32_t segments;    /* The larger log copy has this many. */
    uint32_t truncations; /* Both log copies together have this many truncation records. */
    octo_index entries;   /* The highest entry lies this far beyond the snapshot. */
    uint64_t entry_bytes; /* The records of the entries beyond it have this size, in one copy. */
};

/* octo_oracles_survey reads all files of a node anew, and changes nothing that the oracles know. */
struct octo_disk_survey octo_oracles_survey(struct octo_oracles *oracles, octo_node_id node,
                                            const struct octo_images *images);

#endif
