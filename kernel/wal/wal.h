/* The durable log of one node: two log copies (log copies) made of segments, commit markers, term
 * and vote, and identity.
 *
 * Private to kernel/. Everything is asynchronous: calls change memory and at most emit disk
 * operations; completions come back through octo_wal_completion. Callers must check durability
 * before they promise anything (K3): octo_wal_durable for entries, octo_wal_vote_saved for term and
 * vote. docs/kernel/guarantees.md has the argument.
 *
 * Appended entries are batched, written to both copies, and then synced in both. A commit marker
 * for them is then due, and goes into a later batch.
 * - stored (octo_wal_stored): durable in both copies
 * - acknowledged (octo_wal_durable): covered by a marker that is durable in both copies
 *
 * Up to batches_max batches are in flight at a time. Entries that arrive meanwhile go into the next
 * batch (group commit). */
#ifndef OCTO_KERNEL_WAL_WAL_H
#define OCTO_KERNEL_WAL_WAL_H

#include "kernel/limits.h"
#include "kernel/base/step.h"
#include "kernel/wal/layout.h"
#include "kernel/wal/log.h"
#include "kernel/wal/record.h"
#include "kernel/wire/messages.h"

size_t octo_wal_bytes(const struct octo_config *config);

/* octo_wal_init takes its memory from arena (octo_wal_bytes of it) and returns an idle log. */
struct octo_wal *octo_wal_init(const struct octo_config *config, struct octo_arena *arena);

/* octo_wal_boot begins recovery. With `format`, it first formats the directory for this node. */
void octo_wal_boot(struct octo_wal *wal, struct octo_step *step, bool format);

static inline enum octo_wal_stage octo_wal_stage(const struct octo_wal *wal)
{
    return wal->stage;
}

enum octo_err octo_wal_reason(const struct octo_wal *wal);

/* octo_wal_limits returns the limits in force before the first entry, as stored in the directory.
 * Valid in WAITING and later. After a failure with ROOM_SESSIONS, ROOM_RESULTS or ROOM_MEMORY, it
 * returns the limits that exceed this node's capacity. */
const struct octo_limits *octo_wal_limits(const struct octo_wal *wal);

/* octo_wal_recall names a committed entry that was durable in an earlier incarnation. If recovery
 * does not find it, the log has lost entries. Call it before octo_wal_found, if at all. */
void octo_wal_recall(struct octo_wal *wal, octo_index index, uint64_t chain);

/* octo_wal_found tells the log which snapshot it continues from (index 0: none). WAITING only.
 * Recovery then ends in FAILED, or in READY once the whole log in memory is durable in both copies
 * and covered by a commit marker. */
void octo_wal_found(struct octo_wal *wal, struct octo_step *step,
                    const struct octo_position *snapshot);

/* octo_wal_completion takes a DISK event; false if the operation is not the log's. */
bool octo_wal_completion(struct octo_wal *wal, struct octo_step *step,
                         const struct octo_event *event);

/* octo_wal_flush emits the disk operations that are due, including retries whose delay has passed,
 * and lowers the step's deadline for the others. Called once, at the end of every step. */
void octo_wal_flush(struct octo_wal *wal, struct octo_step *step);

/* octo_wal_flush_halfway is a fast path for octo_wal_flush. It applies if the step's event
 * completed a write or sync that neither finished a batch nor lets one begin, so that only the next
 * sync follows. Otherwise it does nothing and returns false. Call it only after a step that flushed
 * a READY log, and before that step's deadline. */
bool octo_wal_flush_halfway(struct octo_wal *wal, struct octo_step *step);

/* octo_wal_log is the log in memory. */
static inline const struct octo_log *octo_wal_log(const struct octo_wal *wal)
{
    return &wal->log;
}

/* octo_wal_append appends entry; if entry->index <= last, the log is truncated to entry->index - 1
 * first (only if the entry then fits). entry->index is base + 1 .. last + 1. READY only. FULL: the
 * log in memory is full, and nothing changed. */
enum octo_err octo_wal_append(struct octo_wal *wal, const struct octo_entry *entry) OCTO_MUST_USE;

/* octo_wal_space returns whether the disk has space for an entry with a payload of `size` bytes.
 * Without space a leader takes no new commands, and entries already in memory wait until space
 * returns. A command that `frees` space may use a reserve that other commands may not. */
bool octo_wal_space(const struct octo_wal *wal, uint32_t size, bool frees);

/* octo_wal_disk_state returns the health of this node's disk.
 * - FULL: there has been no space for new commands for an election timeout.
 * - FAILED: no pending write has become durable for that long.
 * - UNKNOWN: the node is starting. */
enum octo_disk_state octo_wal_disk_state(const struct octo_wal *wal);

/* octo_wal_pressed returns true if log space is running out, and a snapshot up to index (which the
 * log has) would free some. */
bool octo_wal_pressed(const struct octo_wal *wal, octo_index index);

/* octo_wal_frees returns true if a snapshot up to index (which the log has) would cover at least
 * this many more bytes of segments in each log copy than the present one. */
bool octo_wal_frees(const struct octo_wal *wal, octo_index index, uint64_t bytes);

/* octo_wal_durable returns the last index that this node may acknowledge: all entries up to it are
 * durable in both copies and covered by a durable marker, or are in the snapshot. This is tracked
 * by sequence, not by index, so an old completion never covers an entry that has since been
 * replaced. Truncation lowers it. After octo_wal_install it is 0 until the base record for the
 * snapshot is durable. */
octo_index octo_wal_durable(const struct octo_wal *wal);

/* octo_wal_stored returns the last index up to which the log is durable in both copies, with or
 * without a marker. It is at least octo_wal_durable, and survives a power loss just as well. But a
 * node whose disk loses such an entry cannot tell that it ever had it, so a decision based on this
 * index needs it from all nodes. */
octo_index octo_wal_stored(const struct octo_wal *wal);

/* octo_wal_committed reports the commit index. If entries commit before this node's markers cover
 * them, nothing is waiting for those markers. A marker with no entry to accompany it is then
 * deferred briefly, and usually shares a batch with the next entry. */
void octo_wal_committed(struct octo_wal *wal, octo_index index);

/* octo_wal_behind tells whether the leader's last message ended before its commit index. The leader
 * may then be waiting for an acknowledgement to send more, and that waits for the marker. */
void octo_wal_behind(struct octo_wal *wal, bool behind);

/* ---- Snapshots ------------------------------------------------------------------------------- */

/* octo_wal_compact reports that a snapshot up to `snapshot` (which the log has) is durable. Entries
 * up to `keep` (base .. snapshot) leave memory now, or as soon as they are durable. Segments that
 * the snapshot covers entirely are recycled or removed. READY only. */
void octo_wal_compact(struct octo_wal *wal, struct octo_step *step, octo_index snapshot,
                      octo_index keep);

/* octo_wal_install reports that a snapshot received from a leader is durable. If the log holds the
 * snapshot's last entry with the same chain, it keeps the later entries and drops the earlier ones
 * as octo_wal_compact does. Otherwise it is emptied. READY only. */
void octo_wal_install(struct octo_wal *wal, struct octo_step *step,
                      const struct octo_position *snapshot);

/* ---- What memory has dropped ----------------------------------------------------------------- */

/* octo_wal_retain keeps the segments of all entries after `after` (which the log has) for a lagging
 * follower, until they have been unused for a while or log space runs out. It does nothing if
 * segments are already retained, or if the first entry's segment is gone. Committed entries
 * only. */
void octo_wal_retain(struct octo_wal *wal, octo_index after, octo_time_ns now);
bool octo_wal_retains(const struct octo_wal *wal);
void octo_wal_past_touch(struct octo_wal *wal, octo_time_ns now); /* they are still wanted */
/* octo_wal_past_need also keeps them retained, but does not make another reader wait. */
void octo_wal_past_need(struct octo_wal *wal, octo_time_ns now);

/* octo_wal_past_has returns whether the segments have an entry that was dropped from memory.
 * octo_wal_past_term returns the term of such an entry, or of the entry just before the first. */
bool octo_wal_past_has(const struct octo_wal *wal, octo_index index);
octo_term octo_wal_past_term(const struct octo_wal *wal, octo_index index);

/* octo_wal_past_seek returns whether the entry at index (octo_wal_past_has) has been read. If not,
 * it starts the read, and must be called again after a completion. Nodes are served in rotation.
 * `reader` may request entries from `settled` on again, but rarely earlier ones.
 *
 * octo_wal_past_entry then returns that entry and the following ones, as far as they have been
 * read. The command is valid until the next call of either function. */
bool octo_wal_past_seek(struct octo_wal *wal, octo_node_id reader, octo_index index,
                        octo_index settled, octo_time_ns now);
bool octo_wal_past_entry(struct octo_wal *wal, octo_index index, struct octo_entry *entry);

/* ---- Loss ------------------------------------------------------------------------------------ */

/* octo_wal_watermark returns the acknowledged high-water mark (the watermark): the position up to
 * which lost entries are known to have been acknowledged. The node is *recovering* until its log
 * reaches it: it votes as if its log ended there, does not campaign, and fetches the missing
 * entries from any peer. Returns false if there is no such mark. chain is 0 if it is unknown. */
bool octo_wal_watermark(const struct octo_wal *wal, struct octo_position *watermark);
/* octo_wal_has_lost is a quicker test: if it returns false, so does octo_wal_watermark. */
static inline bool octo_wal_has_lost(const struct octo_wal *wal)
{
    return wal->watermark.index != 0;
}

/* octo_wal_fetched appends a lost entry, the one after the log's end, from a peer that need not be
 * the leader. Fetched entries are proven only when they reach the high-water mark and match its
 * chain. Until then octo_wal_log shows them, but nothing may rely on them, and octo_wal_last
 * excludes them. Errors: FULL; RANGE if the entry is beyond the mark, or if the chain differs, in
 * which case the fetched entries are dropped. */
enum octo_err octo_wal_fetched(struct octo_wal *wal, const struct octo_entry *entry) OCTO_MUST_USE;
void octo_wal_fetched_drop(struct octo_wal *wal);

static inline octo_index octo_wal_last(const struct octo_wal *wal)
{
    return wal->unproven != 0 ? wal->unproven - 1 : wal->log.last;
}

/* OCTO_WATERMARK_UNKNOWN: the high-water mark's index is unknown, for example because no marker
 * could be read. The node does not vote until its log holds an entry of a later term than
 * floor.term, or until it learns a bound. */
#define OCTO_WATERMARK_UNKNOWN (UINT64_MAX / 8)

/* octo_wal_watermark_learn replaces an unknown high-water mark with an upper bound on all that this
 * node has acknowledged. It schedules a marker, so that the bound survives a restart. */
void octo_wal_watermark_learn(struct octo_wal *wal, const struct octo_position *bound);

/* octo_wal_ahead returns whether a voter at position a would refuse a candidate whose log ends at b
 * (section 5.4.1). */
bool octo_wal_ahead(const struct octo_position *a, const struct octo_position *b);

/* octo_wal_vote_position returns the position that votes are based on: the log's end, or the
 * high-water mark if that is ahead. */
struct octo_position octo_wal_vote_position(const struct octo_wal *wal);

/* ---- Term and vote --------------------------------------------------------------------------- */

/* octo_wal_set_vote changes term and vote in memory and schedules their write. The term never
 * decreases, and within a term the vote changes only once, from 0. READY only. */
void octo_wal_set_vote(struct octo_wal *wal, octo_term term, octo_node_id vote);

static inline octo_term octo_wal_term(const struct octo_wal *wal)
{
    return wal->votes.term;
}

static inline octo_node_id octo_wal_vote(const struct octo_wal *wal)
{
    return wal->votes.vote;
}

/* octo_wal_promised returns the longest lease that an earlier incarnation may have granted, or 0.
 * Call octo_wal_promise_kept once that time has passed since the boot. Until then, the next
 * incarnation inherits the promise. READY only. */
octo_time_ns octo_wal_promised(const struct octo_wal *wal);
void octo_wal_promise_kept(struct octo_wal *wal);

/* octo_wal_vote_saved says whether exactly the present term and vote are durable in both copies. */
static inline bool octo_wal_vote_saved(const struct octo_wal *wal)
{
    const struct wal_votes *votes = &wal->votes;

    return votes->saved && votes->newest_saved.term == votes->term &&
           votes->newest_saved.vote == votes->vote;
}

/* octo_wal_check asserts the cheap invariants. octo_wal_deep_check asserts all, between steps. */
void octo_wal_check(const struct octo_wal *wal);
void octo_wal_deep_check(const struct octo_wal *wal);

/* octo_wal_directory_check asserts that a running log that holds the directory is using it. */
void octo_wal_directory_check(const struct octo_wal *wal, octo_time_ns now);

#endif
