/* This is for engines (sim/engine.h) that implement Raft. A node reports facts about itself, and
 * the oracles check Raft's safety properties on them. A node without storage of its own can use the
 * simulated store below. examples/engines/libraft.c uses both.
 *
 * Report a fact when it happens. Entries are numbered from 1, and index 0 with term 0 is the end of
 * an empty log. A call that finds a violation ends the run, and does not return.
 */
#ifndef OCTO_SIM_ENGINE_RAFT_H
#define OCTO_SIM_ENGINE_RAFT_H

#include "sim/engine.h"

OCTO_C_BEGIN

/* ---- Facts ---- */

/* octo_raft_state reports the node's term, whether it leads, and its commit index. It includes
 * octo_role. Call it at the end of every callback. It checks `election-safety`. If the log is
 * reported too, it checks `leader-completeness`, `state-machine-safety` and `commit-monotone`. */
void octo_raft_state(struct octo_at *at, uint64_t term, bool leads, uint64_t commit);

/* octo_raft_voted reports a vote for a node, and checks `vote-once`. */
void octo_raft_voted(struct octo_at *at, uint64_t term, uint32_t candidate);

/* octo_raft_appended reports that the log now ends with this entry, which replaces any from `index`
 * on. `hash` covers its contents. It checks `log-matching`. */
void octo_raft_appended(struct octo_at *at, uint64_t index, uint64_t term, uint64_t hash);

/* octo_raft_log_ends reports that the log, or the snapshot before an empty log, now ends at an
 * entry that some node has appended. Call it after a start, a truncation and the installation of a
 * snapshot. */
void octo_raft_log_ends(struct octo_at *at, uint64_t index, uint64_t term);

/* octo_raft_synced reports that the log on the node's disk now ends at this entry. octo_raft_voters
 * reports the voters of the node's current configuration, with bit n for node n. With both, a
 * leader that commits an entry which is not on the disks of a majority breaks `durable-ack`. The
 * majority may also be one of the voters at the previous octo_raft_state. */
void octo_raft_synced(struct octo_at *at, uint64_t index, uint64_t term);
void octo_raft_voters(struct octo_at *at, uint32_t voters);

/* ---- A simulated store ----
 *
 * It holds a term, a vote, a log and a snapshot, and reports all facts except octo_raft_state and
 * octo_raft_voters. It copies what it is given, and what it returns stays valid until the end of
 * the run. Its operations never fail.
 *
 * Appends, truncations and snapshots go through one queue. Each takes the time of a disk operation,
 * and is durable when `wake` gets its token. Token 0 causes no `wake`. At a crash, a prefix of the
 * queue survives.
 */

struct octo_raft_entry {
    uint64_t term;
    uint32_t type; /* The store gives this no meaning. */
    const void *bytes;
    size_t size;
};

struct octo_raft_snapshot {
    uint64_t index, term; /* This is the last entry that it covers. */
    const void *bytes;
    size_t size;
};

/* These put entries into a message. octo_raft_pack returns the size of the encoding, and
 * writes it if it fits. octo_raft_unpack returns the number of whole entries that it has
 * found, at most `capacity`. They point into `bytes`. */
size_t octo_raft_pack(const struct octo_raft_entry *entries, size_t count, void *bytes,
                      size_t capacity);
size_t octo_raft_unpack(const void *bytes, size_t size, struct octo_raft_entry *entries,
                        size_t capacity);

/* This is the durable state. */
struct octo_raft_stored {
    uint64_t term;
    uint32_t vote;                         /* This is 0 if there is none. */
    uint64_t first, count;                 /* The log has `count` entries from index `first` on. */
    const struct octo_raft_entry *entries; /* The array is valid until the callback returns. */
    struct octo_raft_snapshot snapshot;    /* Its index is 0 if there is none. */
};

struct octo_raft_stored octo_raft_store_read(struct octo_at *at);

/* octo_raft_store_vote writes the term and the vote. They are durable when it returns. */
void octo_raft_store_vote(struct octo_at *at, uint64_t term, uint32_t vote);

/* octo_raft_store_append adds entries to the log as it will be after the queued operations.
 * octo_raft_store_truncate removes those from index `from` on, which is at least 1. */
void octo_raft_store_append(struct octo_at *at, const struct octo_raft_entry *entries,
                            uint32_t count, uint64_t token);
void octo_raft_store_truncate(struct octo_at *at, uint64_t from, uint64_t token);

/* octo_raft_store_snapshot saves the node's own snapshot, and drops all but `keep` of the entries
 * that it covers. octo_raft_store_install saves a leader's snapshot, and drops the whole log. */
void octo_raft_store_snapshot(struct octo_at *at, const struct octo_raft_snapshot *snapshot,
                              uint64_t keep, uint64_t token);
void octo_raft_store_install(struct octo_at *at, const struct octo_raft_snapshot *snapshot,
                             uint64_t token);

/* octo_raft_store_flush makes all queued operations durable at once, as a blocking write would.
 * Their wakes still come later. */
void octo_raft_store_flush(struct octo_at *at);

OCTO_C_END

#endif
