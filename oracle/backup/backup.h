/* This header is the simulator's interface to the property `backup`. It is not installed.
 *
 * A backup must hold the state after a prefix of a history. For a running node, that history is the
 * committed log. For a stopped node it is the node's own log, whose end may never be committed.
 *
 * A restore ends the work of one set of oracles, and creates their successors. These inherit the
 * prefix as committed entries, and know nothing else of the old cluster or of its clients.
 */
#ifndef OCTO_ORACLE_BACKUP_BACKUP_H
#define OCTO_ORACLE_BACKUP_BACKUP_H

#include "oracle/oracle.h"

/* A history consists of the first `shared` committed entries and a tail, which the oracles own. */
struct octo_history_prefix {
    octo_index shared;
    struct oracle_committed *tail;
    uint32_t count, capacity;
};

/* octo_prefix_follow makes `prefix` the log of a kernel that the oracles do not observe otherwise.
 * Call it after each step of that kernel, starting with its boot. */
void octo_prefix_follow(struct octo_oracles *oracles, struct octo_history_prefix *prefix,
                        const struct octo_node *node);

/* octo_prefix_members returns the members as of `index`. Their `index` is 0 if the members are
 * still the nodes 1 .. n with which the cluster began. */
void octo_prefix_members(const struct octo_oracles *oracles,
                         const struct octo_history_prefix *prefix, octo_index index,
                         struct octo_members *members);

/* octo_prefix_has_limits returns true if an entry has set the limits. */
bool octo_prefix_has_limits(const struct octo_oracles *oracles,
                            const struct octo_history_prefix *prefix);

/* This is a backup file, and what the command has reported about it. */
struct octo_backup_claim {
    octo_node_id node;
    octo_index index;
    octo_term term;
    const uint8_t *bytes;
    uint64_t size;
    struct octo_history_prefix prefix;
};

/* octo_backup_judge checks that the file holds the state after the entries up to its index. */
void octo_backup_judge(struct octo_oracles *oracles, uint64_t event,
                       const struct octo_backup_claim *backup);

/* octo_backup_covers checks that a backup is not behind anything that a stopped node has
 * acknowledged. */
void octo_backup_covers(struct octo_oracles *oracles, uint64_t event,
                        const struct octo_backup_claim *backup, octo_node_id id);

/* octo_backup_succeed creates the oracles of a cluster that was restored from a backup. Node n of
 * that cluster has the ID ids[n], or 0. The function returns NULL if the arena is full. Afterwards,
 * report each file of each node with octo_oracles_durable. */
struct octo_restored {
    uint64_t cluster;
    const struct octo_members *members;
    const octo_node_id *ids;
    octo_time_ns now; /* This is the virtual time. */
    /* These oracles have judged the backup. They are earlier ones if it was restored before. */
    const struct octo_oracles *origin;
};
struct octo_oracles *octo_backup_succeed(const struct octo_oracles *oracles,
                                         const struct octo_backup_claim *backup,
                                         const struct octo_restored *restored) OCTO_MUST_USE;

/* octo_backup_replay applies the entries that new oracles have inherited to a temporary state.
 * The state machine may take `reserve` bytes from the oracles' arena meanwhile. */
void octo_backup_replay(struct octo_oracles *heir, size_t reserve);

/* octo_backup_stray declares whether a node that the cluster has added was initialized as a
 * founder. Such a node may ask for pre-votes. */
void octo_backup_stray(struct octo_oracles *oracles, octo_node_id node, bool stray);

/* octo_oracles_replace declares that a node that is down, and whose removal is committed, has given
 * way to a new one with an empty disk. `id` is an ID that no node has had, or 0. */
void octo_oracles_replace(struct octo_oracles *oracles, octo_node_id node, octo_node_id id);

#endif
