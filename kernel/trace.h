/* A node reports on itself through trace records, for users and oracles, and through coverage
 * probes ("marks"), which count how often rare code paths are taken.
 *
 * A trace record is an ordinary effect, so the oracles see nothing that the trace file does not
 * show.
 */
#ifndef OCTO_KERNEL_TRACE_H
#define OCTO_KERNEL_TRACE_H

#include "kernel/base.h"

OCTO_C_BEGIN

/* The table lists each trace record as (name, text, and the meanings of its four words). */
#define OCTO_TRACES(T)                                                              \
    T(READY, "ready", "term", "vote", "last", "sequence")                           \
    T(ROLE, "role", "from", "to", "term", "leader")                                 \
    T(TERM, "term", "from", "to", "vote", "")                                       \
    T(VOTE_SAVED, "vote-saved", "term", "vote", "generation", "")                   \
    T(VOTE_RECEIVED, "vote-from", "voter", "term", "granted", "pre")                \
    T(APPEND, "append", "first", "last", "term", "sequence")                        \
    T(TRUNCATE, "truncate", "from", "last", "term", "")                             \
    T(DURABLE, "durable", "index", "sequence", "", "")                              \
    T(COMMIT, "commit", "from", "to", "term", "")                                   \
    T(APPLY, "apply", "index", "term", "client", "sequence")                        \
    T(REFUSE, "refuse", "error", "event", "", "")                                   \
    T(DISK_ERROR, "disk-error", "error", "operation", "file", "")                   \
    T(HALT, "halt", "reason", "", "", "")                                           \
    T(RECOVERING, "recovering", "lost-from", "floor-term", "floor-index", "")       \
    T(RECOVERED, "recovered", "last", "term", "", "")                               \
    T(SEGMENT, "segment", "number", "bytes", "recycled", "")                        \
    T(NO_SPACE, "no-space", "file", "", "", "")                                     \
    T(COMPACT, "compact", "base", "term", "segments", "")                           \
    T(SNAPSHOT_BEGUN, "snapshot-begun", "index", "term", "number", "")              \
    T(SNAPSHOT_SAVED, "snapshot-saved", "index", "term", "number", "bytes")         \
    T(SNAPSHOT_FAILED, "snapshot-failed", "index", "error", "number", "")           \
    T(SNAPSHOT_INSTALLED, "snapshot-installed", "index", "term", "number", "bytes") \
    T(CONFIRMED, "confirmed", "round", "term", "", "")                              \
    T(LIMITS, "limits", "sessions", "result-bytes", "machine-bytes", "idle")        \
    T(MEMBERS, "members", "index", "voters", "outgoing", "learners")                \
    T(SLOW_APPLY, "slow-apply", "index", "nanoseconds", "bytes", "")                \
    T(ROLLED_BACK, "rolled-back", "node", "acknowledged", "has", "term")            \
    T(COMMIT_CONFLICT, "commit-conflict", "leader", "index", "commit", "term")      \
    T(APPLY_CRASHED, "apply-crashed", "index", "term", "bytes", "times")            \
    T(APPLY_SAVED, "apply-saved", "index", "snapshot", "", "")                      \
    T(APPLY_RETRY, "apply-retry", "index", "", "", "")                              \
    T(APPLY_FAILED, "apply-failed", "index", "error", "", "")                       \
    T(COMPACT_FAILED, "compact-failed", "index", "error", "", "")                   \
    T(SLOW_COMPACT, "slow-compact", "index", "nanoseconds", "", "")

enum octo_trace_kind {
    OCTO_TRACE_NONE = 0,
#define OCTO_TRACE_ENUM(name, text, a, b, c, d) OCTO_TRACE_##name,
    OCTO_TRACES(OCTO_TRACE_ENUM)
#undef OCTO_TRACE_ENUM
        OCTO_TRACE_COUNT,
};
/* A word whose name is "" is 0. Some records need more explanation:
 * - REFUSE: `error` is the negated enum octo_err, and `event` is the enum octo_event_kind that was
 *   rejected.
 * - TERM: `vote` is the vote in the new term.
 * - APPEND: `sequence` is 0 if the write of the entries has not been submitted yet.
 * - RECOVERING: the entries from `lost-from` up to the acknowledged high-water mark (floor) are
 *   known to have existed, but are unreadable.
 * - SNAPSHOT_SAVED: the snapshot is durable and verified, and is now the current one.
 * - SNAPSHOT_INSTALLED: the same holds for a snapshot from a leader, which has also replaced the
 *   state.
 * - MEMBERS: each set of nodes is a bit set, with the bit 1 << slot for each node.
 * - ROLLED_BACK: `node` has acknowledged an index to the leader of `term`, but its log matches only
 *   up to `has` at most. The leader and the node both trace this.
 * - COMMIT_CONFLICT: the leader's log differs at `index`, which is not above `commit`.
 * - APPLY_CRASHED: a process died while it applied the entry, `times` times in a row (struct
 *   octo_apply_record). `term` and `bytes` are 0 if the log lacks the entry.
 * - APPLY_SAVED: the newest snapshot holds the state that precedes that entry.
 * - APPLY_RETRY: the next step applies that entry again.
 * - APPLY_FAILED: the state machine has reported a local failure, so the entry of the preceding
 *   APPLY does not count as applied. The node halts.
 * - SLOW_APPLY: the entry, whose command has `bytes` bytes, took at least config.apply_ns_max.
 * - COMPACT_FAILED, SLOW_COMPACT: the same for the state machine's `compact` after that entry. */

struct octo_trace {
    uint32_t kind; /* enum octo_trace_kind */
    uint32_t reserved;
    uint64_t words[4];
};

/* The table lists the coverage probes ("sometimes" assertions) as (name, text). Each probe counts
 * how often a rare path was taken. In the names, "topic" means a log copy and "marker" means a
 * commit marker. */
#define OCTO_MARKS(M)                                                                              \
    M(ELECTION_STARTED, "election-started")                                                        \
    M(ELECTION_WON, "election-won")                                                                \
    M(ELECTION_CONTESTED, "election-contested") /* the node had already voted in this term */      \
    M(VOTE_REFUSED_LOG, "vote-refused-log")     /* the candidate's log is behind */                \
    M(PRE_VOTE_REFUSED, "pre-vote-refused")                                                        \
    M(STEPPED_DOWN_TERM, "stepped-down-term")     /* a leader saw a higher term */                 \
    M(STEPPED_DOWN_QUORUM, "stepped-down-quorum") /* a leader lost contact with the majority */    \
    /* A leader's disk made no progress, while the disks of a majority did. */                     \
    M(STEPPED_DOWN_DISK, "stepped-down-disk")                                                      \
    M(LOG_TRUNCATED, "log-truncated")                                                              \
    M(APPEND_REJECTED, "append-rejected")                                                          \
    M(APPEND_OVERLAPPED, "append-overlapped") /* entries in the log were received again */         \
    M(PROBE_AFTER_REJECT, "probe-after-reject")                                                    \
    M(WINDOW_FULL, "window-full")               /* back-pressure limited pipelining */             \
    M(COMMIT_WAITED_TERM, "commit-waited-term") /* an older term's entry reached a quorum */       \
    M(STALE_MESSAGE, "stale-message")           /* a message had an older term */                  \
    M(STALE_COMPLETION, "stale-completion")     /* the synced entries were already truncated */    \
    M(DUPLICATE_COMMAND, "duplicate-command")   /* the session supplied the cached result */       \
    M(STALE_COMMAND, "stale-command")                                                              \
    M(MESSAGE_REFUSED, "message-refused") /* a message failed to decode */                         \
    M(REQUEST_REFUSED, "request-refused")                                                          \
    M(LOG_FULL, "log-full")                                                                        \
    M(APPLY_PAGED, "apply-paged")   /* the backlog exceeded one step's limit */                    \
    M(GROUP_COMMIT, "group-commit") /* a flush contained more than one entry */                    \
    M(FLUSH_FAILED, "flush-failed") /* the data is rewritten to fresh space */                     \
    M(VOTE_WRITE_FAILED, "vote-write-failed")                                                      \
    M(READ_FAILED, "read-failed")                                                                  \
    M(TAIL_TORN, "tail-torn") /* recovery discarded damaged records */                             \
    M(TAIL_KEPT, "tail-kept") /* recovery kept intact records that no commit marker covers */      \
    M(TOPIC_REPAIRED, "topic-repaired")     /* a record was intact in only one log copy */         \
    M(MARKER_ONE_TOPIC, "marker-one-topic") /* one copy lacked the newest commit marker */         \
    M(VOTE_COPY_TORN, "vote-copy-torn")                                                            \
    M(RECORD_REWRITTEN, "record-rewritten") /* a record was repaired from the other copy */        \
    M(DAMAGE_REREAD, "damage-reread")       /* a second read found no damage */                    \
    M(CUT_OBEYED, "cut-obeyed")             /* a truncation record voided old records */           \
    M(RECOVERING, "recovering")     /* a node booted with entries lost in both log copies */       \
    M(FETCHED, "fetched-from-peer") /* lost entries came from a peer other than the leader */      \
    M(RECOVERED, "recovered")                                                                      \
    M(SERVED_BELOW_MATCH, "served-below-match")                                                    \
    M(SEGMENT_ROLLED, "segment-rolled")                                                            \
    M(SEGMENT_RECYCLED, "segment-recycled")                                                        \
    M(SEGMENT_REMOVED, "segment-removed")                                                          \
    M(PIPELINED, "pipelined") /* a batch was written while another was in flight */                \
    M(NO_SPACE, "no-space")                                                                        \
    M(SPACE_RETURNED, "space-returned")                                                            \
    M(SNAPSHOT_SAVED, "snapshot-saved")                                                            \
    M(SNAPSHOT_FAILED, "snapshot-failed")                                                          \
    M(SNAPSHOT_SENT, "snapshot-sent") /* the last chunk of a snapshot was sent */                  \
    M(SNAPSHOT_INSTALLED, "snapshot-installed")                                                    \
    M(SNAPSHOT_OVER_LONGER, "snapshot-over-longer-log")                                            \
    /* Boot found a damaged snapshot and needs an older one or a peer's. */                        \
    M(SNAPSHOT_DAMAGED, "snapshot-damaged")                                                        \
    /* A snapshot that was sent proved to be invalid, so a new one is taken. */                    \
    M(SNAPSHOT_DOUBTED, "snapshot-doubted")                                                        \
    M(SNAPSHOT_RESTORED, "snapshot-restored")                                                      \
    M(LEAD_CONFIRMED, "lead-confirmed") /* a majority answered a confirmation round */             \
    /* A sector was treated as damaged, because the disk can read others. */                       \
    M(SECTOR_UNREADABLE, "sector-unreadable")                                                      \
    M(MACHINE_DUE, "machine-due") /* the state machine's timer expired */                          \
    M(READ_SERVED, "read-served")                                                                  \
    M(READ_REFUSED, "read-refused")                                                                \
    M(READ_WAITED_TERM, "read-waited-term")   /* the leader's term had no commit yet */            \
    M(READ_WAITED_APPLY, "read-waited-apply") /* a confirmed read waited for apply */              \
    M(READS_SHARED, "reads-shared")           /* a read arrived while others were waiting */       \
    M(SESSION_OPENED, "session-opened")                                                            \
    M(SESSION_GONE, "session-gone")       /* apply rejected a command of an ended session */       \
    M(SESSIONS_FULL, "sessions-full")     /* apply found the session table full */                 \
    M(SESSION_EXPIRED, "session-expired") /* the session's slot is free again */                   \
    M(LIMITS_RAISED, "limits-raised")                                                              \
    M(SNAPSHOT_ASKED, "snapshot-asked") /* a snapshot was taken on an operator's request */        \
    M(SNAPSHOT_KEPT, "snapshot-kept")   /* a snapshot was superseded while being sent */           \
    /* Entries were evicted from memory and were sent from segment files. */                       \
    M(ENTRIES_READ_BACK, "entries-read-back")                                                      \
    M(TRANSFER_BEGUN, "transfer-begun")                                                            \
    M(TRANSFER_MADE, "transfer-made")     /* the old leader knows that the target leads */         \
    M(TRANSFER_FAILED, "transfer-failed") /* the transfer was aborted; the leader continues */     \
    M(TRANSFER_REFUSED, "transfer-refused")                                                        \
    M(TRANSFER_PREFERRED, "transfer-preferred")   /* the target is the better leader */            \
    M(CAMPAIGN_ASKED, "campaign-asked")           /* a requested election was started */           \
    M(MEMBERS_CHANGED, "members-changed")         /* a new membership took effect */               \
    M(NOT_A_MEMBER, "not-a-member")               /* a message from a non-member was dropped */    \
    M(CHANGE_REFUSED, "change-refused")           /* a membership change was rejected */           \
    M(STEPPED_DOWN_MEMBER, "stepped-down-member") /* a leader removed itself */                    \
    M(READ_LEASED, "read-leased")                 /* a read was served under the leader's lease */ \
    M(READ_FOLLOWED, "read-followed")             /* a follower served a read */                   \
    M(LEASE_DOUBTED, "lease-doubted")             /* a clock drifted too far to trust the lease */ \
    M(VOTE_REFUSED_LEASE, "vote-refused-lease")   /* the node had granted a lease to a leader */   \
    /* A chunk was resent because a later chunk arrived first or a reply did not cover it. */      \
    M(CHUNK_RESENT, "chunk-resent")                                                                \
    M(SNAPSHOT_RESUMED, "snapshot-resumed") /* a previous leader had sent the first part */        \
    M(SLOT_TAKEN_OVER,                                                                             \
      "slot-taken-over") /* a new member reused the slot of one that this leader removed */        \
    M(READ_BACK_OTHER_COPY, "read-back-other-copy") /* read-back used the other log copy */        \
    M(READ_BACK_FAILED, "read-back-failed")         /* neither log copy had the entry */           \
    M(CHANGE_UNSAFE, "change-unsafe")   /* the resulting voters lacked a majority or a leader */   \
    M(FLOOR_LEARNED, "floor-learned")   /* the leader bounded a loss of unknown extent */          \
    M(RECEIVING, "receiving")           /* a partly received message counted as a sign of life */  \
    M(APPLY_LIMITED, "apply-limited")   /* bytes, keys or time ended the applying in a step */     \
    M(APPLY_SLOW, "apply-slow")         /* one entry took longer than apply_ns_max */              \
    M(VERSION_RAISED, "version-raised") /* the state machine's version in force rose */            \
    M(VERSION_BLOCKED, "version-blocked") /* a member's older code kept the version down */        \
    M(VERSION_ASKED, "version-asked")     /* an operator's request ended a deferral */             \
    M(VERSION_YIELDED, "version-yielded") /* a leader handed over to a member with older code */   \
    M(SNAPSHOT_OLDER, "snapshot-older")   /* newer code restored a snapshot of an older version */ \
    M(FROZEN_APPLIED, "frozen-applied")   /* an entry was applied during a snapshot */             \
    M(FROZEN_EXPIRED, "frozen-expired")   /* the state machine's timer fired meanwhile */          \
    M(FROZEN_FULL, "frozen-full")         /* the frozen version used up its reserve */             \
    M(FROZEN_ABANDONED, "frozen-abandoned") /* a snapshot failed while its version was frozen */   \
    M(FROZEN_OFFERED, "frozen-offered")     /* the leader sent a snapshot meanwhile */             \
    M(SNAPSHOT_PACED, "snapshot-paced")     /* a snapshot paused for the clients */                \
    M(SNAPSHOT_PART_SYNCED, "snapshot-part-synced")                                                \
    M(SNAPSHOT_DEFERRED, "snapshot-deferred") /* the log was still small beside the state */       \
    M(SPARE_GROWN, "spare-grown")             /* more disk space was reserved for a snapshot */    \
    M(MEMORY_RELEASED, "memory-released")                                                          \
    M(SNAPSHOT_LOADING, "snapshot-loading")                                                        \
    M(APPEND_WHILE_LOADING, "append-while-loading")                                                \
    M(READ_BACK_OLD_TERM, "read-back-old-term")                                                    \
    M(SNAPSHOT_PRELOADED, "snapshot-preloaded") /* it was loaded while it was received */          \
    M(PRELOAD_DROPPED, "preload-dropped")                                                          \
    M(READ_VOUCHED, "read-vouched") /* the asking follower and the leader were a majority */

enum octo_mark {
#define OCTO_MARK_ENUM(name, text) OCTO_MARK_##name,
    OCTO_MARKS(OCTO_MARK_ENUM)
#undef OCTO_MARK_ENUM
        OCTO_MARK_COUNT,
};

/* octo_mark_text and octo_trace_text return the texts from the tables. octo_trace_word_text returns
 * the name of a word (0 .. 3), or "" if the word is unused. The strings are static and never
 * NULL. */
const char *octo_mark_text(enum octo_mark mark);
const char *octo_trace_text(enum octo_trace_kind kind);
const char *octo_trace_word_text(enum octo_trace_kind kind, uint32_t word);

OCTO_C_END

#endif
