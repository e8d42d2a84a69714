/* APPEND_REQUEST at the leader: each follower's progress, and the next messages to send it (section
 * 5.3; thesis 10.2.1 for the pipeline).
 *
 *     PROBE ─ entries taken ─> REPLICATE    match < next <= last + 1
 *       ^ next goes down           │
 *       └──────── refused ─────────┘
 *
 * Either mode changes to SNAPSHOT when the log no longer has the entry before `next`
 * (snapshot_request.c), and back to PROBE once the snapshot is installed. Entries that have left
 * memory may still be in segments. They are read back until `next` is in memory again. */
#include "kernel/raft/parts.h"

static octo_index *ring_of(const struct octo_raft *raft, const struct octo_peer *peer)
{
    return raft->inflight + (size_t)(peer - raft->peers) * raft->config->inflight_max;
}

void octo_raft_peer_mode_set(struct octo_peer *peer, enum octo_peer_mode mode)
{
    peer->mode = mode;
    peer->probe_sent = false;
    peer->inflight_first = 0;
    peer->inflight_count = 0;
    peer->snapshot = (struct octo_peer_snapshot){.index = 0};
    peer->probe_round = 0;
    peer->probe_last = 0;
}

void octo_raft_peer_snapshot_end(const struct octo_raft *raft, struct octo_peer *peer,
                                 enum octo_peer_mode mode)
{
    octo_raft_peer_mode_set(peer, mode);
    peer->installed_last = octo_raft_log(raft)->last;
}

void octo_raft_peer_reset(struct octo_raft *raft, const struct octo_step *step, uint32_t slot)
{
    raft->peers[slot - 1] = (struct octo_peer){
        .id = octo_raft_id(raft, slot),
        .next = octo_raft_log(raft)->last + 1,
        .sent_at = step->now,
        .mode = OCTO_PEER_PROBE,
    };
}

void octo_raft_peers_reset(struct octo_raft *raft, const struct octo_step *step)
{
    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++)
        octo_raft_peer_reset(raft, step, slot);
}

/* ---- Sending --------------------------------------------------------------------------------- */

/* Entries share a message only up to this size, which every server receives. A node whose longest
 * command needs more may have peers that are not set for that yet. */
#define SHARED_BYTES_MAX (1u << 20)

static uint32_t entry_space(uint32_t capacity, uint32_t used)
{
    const uint32_t most = used == 0 || capacity < SHARED_BYTES_MAX ? capacity : SHARED_BYTES_MAX;

    return used < most ? most - used : 0;
}

/* Encodes as many entries from `next` on as fit, at most `count`, and returns their number. It
 * writes directly into the message, so each byte is copied once. */
uint32_t octo_raft_entries_encode(const struct octo_raft *raft, octo_index next, uint32_t count,
                                  uint8_t *out, uint32_t capacity, uint32_t *bytes)
{
    const struct octo_log *log = octo_raft_log(raft);
    uint32_t encoded = 0;

    *bytes = 0;
    while (encoded < count) {
        struct octo_entry entry;
        if (!octo_log_entry(log, next + encoded, &entry))
            break;
        const uint32_t size =
            octo_entry_encode(&entry, out + *bytes, entry_space(capacity, *bytes));
        if (size == 0)
            break;
        *bytes += size;
        encoded++;
    }
    return encoded;
}

/* Whether the entry before next is in memory. */
static bool next_in_memory(const struct octo_raft *raft, const struct octo_peer *peer)
{
    return octo_log_has(octo_raft_log(raft), peer->next - 1);
}

/* Like octo_raft_entries_encode, for entries that were read back from segments. */
static uint32_t past_encode(const struct octo_raft *raft, octo_index next, uint32_t count,
                            uint8_t *out, uint32_t capacity, uint32_t *bytes)
{
    uint32_t encoded = 0;
    struct octo_entry entry;

    *bytes = 0;
    while (encoded < count && octo_wal_past_entry(raft->wal, next + encoded, &entry)) {
        const uint32_t size =
            octo_entry_encode(&entry, out + *bytes, entry_space(capacity, *bytes));
        if (size == 0)
            break;
        *bytes += size;
        encoded++;
    }
    return encoded;
}

static octo_term term_before(const struct octo_raft *raft, const struct octo_peer *peer)
{
    return next_in_memory(raft, peer) ? octo_log_term(octo_raft_log(raft), peer->next - 1)
                                      : octo_wal_past_term(raft->wal, peer->next - 1);
}

/* Sends up to `count` entries from `next` on, or a heartbeat if it is 0. Returns the number
 * sent. */
static uint32_t append_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
                            uint32_t count)
{
    const struct octo_config *config = raft->config;
    const uint32_t capacity = count == 0 ? OCTO_RAFT_SMALL_BYTES : config->message_bytes_max;
    const uint32_t offset = octo_message_entries_offset(OCTO_MESSAGE_APPEND_REQUEST);
    uint8_t *out = octo_step_bytes(step, capacity);
    struct octo_message message = {
        .type = OCTO_MESSAGE_APPEND_REQUEST,
        .from = config->node_id,
        .to = peer->id,
        .term = octo_raft_term(raft),
        .append_request = {.prev_index = peer->next - 1,
                           .prev_term = term_before(raft, peer),
                           .commit = raft->commit,
                           .round = raft->round},
    };

    if (count > 0) {
        struct octo_encoded *encoded = &step->encoded;
        const bool in_memory = next_in_memory(raft, peer);
        if (encoded->first != peer->next || !in_memory) {
            *encoded = (struct octo_encoded){.first = peer->next, .bytes = out + offset};
            encoded->count = (in_memory ? octo_raft_entries_encode : past_encode)(
                raft, peer->next, count, out + offset, capacity - offset, &encoded->size);
        }
        message.entries = encoded->bytes;
        message.entries_bytes = encoded->size;
        message.append_request.entry_count = encoded->count;
    }
    const uint32_t size = octo_message_encode(&message, config->cluster_id, out, capacity);
    octo_assert(size > 0);
    octo_step_send(step, message.to, out, size);
    peer->sent_at = step->now;
    peer->sent_commit = raft->commit;
    peer->heartbeat_due = false; /* any append request serves as a heartbeat */
    return message.append_request.entry_count;
}

static void window_push(const struct octo_raft *raft, struct octo_peer *peer, octo_index last)
{
    const uint32_t max = raft->config->inflight_max;

    octo_assert(peer->inflight_count < max);
    ring_of(raft, peer)[(peer->inflight_first + peer->inflight_count) % max] = last;
    peer->inflight_count++;
}

static void window_free(const struct octo_raft *raft, struct octo_peer *peer)
{
    const uint32_t max = raft->config->inflight_max;
    const octo_index *ring = ring_of(raft, peer);

    while (peer->inflight_count > 0 && ring[peer->inflight_first] <= peer->match) {
        peer->inflight_first = (peer->inflight_first + 1) % max;
        peer->inflight_count--;
    }
}

/* Returns true if the entry at `next` is in memory or has been read back from a segment. Only one
 * follower at a time is served by reading back, so an unresponsive one is skipped. */
static bool next_ready(struct octo_raft *raft, struct octo_step *step, const struct octo_peer *peer)
{
    if (next_in_memory(raft, peer))
        return true;
    if (!octo_wal_past_has(raft->wal, peer->next) ||
        !octo_raft_recent(raft, peer->heard_at, step->now) ||
        !octo_wal_past_seek(raft->wal, peer->id, peer->next, peer->match + 1, step->now))
        return false;
    octo_step_probe(step, OCTO_MARK_ENTRIES_READ_BACK);
    if (peer->next < raft->term_first)
        octo_step_probe(step, OCTO_MARK_READ_BACK_OLD_TERM);
    return true;
}

static void entries_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer)
{
    const octo_index last = octo_raft_log(raft)->last;

    for (uint32_t sent = 0; peer->next <= last && sent < OCTO_RAFT_SENDS_MAX; sent++) {
        if (peer->inflight_count == raft->config->inflight_max) {
            octo_step_probe(step, OCTO_MARK_WINDOW_FULL);
            return;
        }
        if (!next_ready(raft, step, peer))
            return;
        const uint32_t count = append_send(raft, step, peer, raft->config->append_entries_max);
        if (count == 0) { /* The log is from a configuration that allowed longer commands. */
            raft->fatal = OCTO_ERR_ROOM_RESULTS;
            octo_step_deadline(step, step->now);
            return;
        }
        peer->next += count;
        window_push(raft, peer, peer->next - 1);
    }
    if (peer->next <= last && peer->inflight_count < raft->config->inflight_max)
        octo_step_deadline(step, step->now);
}

static void probe_send(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer)
{
    const uint32_t count = append_send(raft, step, peer, raft->config->append_entries_max);

    peer->probe_sent = true;
    peer->probe_round = raft->round;
    peer->probe_last = peer->next - 1 + count;
}

/* A late grant can end a transfer whose chunks are all in flight. The follower may then have
 * installed the kept snapshot without having said so yet, and needs no newer one. */
static void snapshot_begin(const struct octo_raft *raft, const struct octo_step *step,
                           struct octo_peer *peer)
{
    const octo_index kept = octo_snapshots_kept(raft->snapshots);

    octo_raft_peer_mode_set(peer, OCTO_PEER_SNAPSHOT);
    if (peer->next <= kept && kept <= peer->installed_last &&
        octo_raft_recent(raft, peer->heard_at, step->now))
        peer->snapshot.index = kept;
}

void octo_raft_peers_send(struct octo_raft *raft, struct octo_step *step)
{
    const octo_index last = octo_raft_log(raft)->last;

    for (uint32_t others = octo_raft_others(raft); others != 0; others &= others - 1) {
        struct octo_peer *peer = &raft->peers[__builtin_ctz(others) - 1];
        if (peer->mode == OCTO_PEER_REPLICATE && peer->next > last && !peer->heartbeat_due)
            continue; /* common case: all entries have been sent */
        if (peer->forgotten != 0) {
            octo_raft_rollback_tell(raft, step, peer);
            continue;
        }
        if (!next_in_memory(raft, peer) && !octo_wal_past_has(raft->wal, peer->next)) {
            if (peer->mode != OCTO_PEER_SNAPSHOT)
                snapshot_begin(raft, step, peer);
            octo_raft_snapshot_send(raft, step, peer);
            continue;
        }
        if (peer->mode == OCTO_PEER_SNAPSHOT) /* the log can serve it again */
            octo_raft_peer_snapshot_end(raft, peer, OCTO_PEER_PROBE);
        if (peer->mode == OCTO_PEER_REPLICATE)
            entries_send(raft, step, peer);
        else if (!peer->probe_sent && next_ready(raft, step, peer))
            probe_send(raft, step, peer);
        /* The heartbeat uses next - 1, not match. If all messages of a full window were lost, only
         * its refusal would reveal that. */
        if (peer->heartbeat_due)
            append_send(raft, step, peer, 0);
    }
}

void octo_raft_heartbeat(struct octo_raft *raft, const struct octo_step *step)
{
    const octo_time_ns interval = raft->config->heartbeat_ns;

    octo_raft_confirm_heartbeat(raft, step);
    octo_raft_snapshot_retain(raft, step);
    raft->round++;
    raft->heartbeat_at = step->now + interval;
    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        struct octo_peer *peer = &raft->peers[i];
        /* Skip a responsive peer that was just sent entries. The heartbeat could overtake them, and
         * its refusal would needlessly stop the pipeline. */
        peer->heartbeat_due = !peer->heard || step->now - peer->sent_at >= interval / 2;
        peer->heard = false;
    }
}

/* ---- Answers --------------------------------------------------------------------------------- */

void octo_raft_peer_matched(struct octo_raft *raft, struct octo_peer *peer, octo_index index)
{
    if (index > peer->match) {
        peer->match = index;
        raft->count_due = true;
        window_free(raft, peer);
        peer->match_round = raft->round;
    }
    peer->next = octo_max_u64(peer->next, peer->match + 1);
}

/* A grant says where the logs match, not that the entries were appended: a follower with a full log
 * appends none and still grants. The window opens only if the follower has all entries of the
 * probe. Otherwise the next messages would be refused, the refusals would cause probes, and their
 * grants would cause more messages. Such a follower is probed again once per round, when it answers
 * a heartbeat that was sent after the probe. That also covers a lost probe. */
static void probe_granted(struct octo_peer *peer, const struct octo_append_response *grant)
{
    if (grant->hint_index >= peer->probe_last)
        octo_raft_peer_mode_set(peer, OCTO_PEER_REPLICATE);
    else if (grant->round > peer->probe_round)
        peer->probe_sent = false;
}

void octo_raft_peer_granted(struct octo_raft *raft, struct octo_peer *peer,
                            const struct octo_append_response *grant)
{
    octo_raft_peer_matched(raft, peer, grant->index);
    if (grant->hint_term > peer->stored) {
        peer->stored = grant->hint_term;
        raft->count_due = true;
    }
    /* What the follower has verified but not yet made durable need not be sent again. */
    peer->next = octo_max_u64(peer->next, grant->hint_index + 1);
    if (peer->mode == OCTO_PEER_PROBE)
        probe_granted(peer, grant);
    /* An old grant does not end the sending of a snapshot. */
    if (peer->mode == OCTO_PEER_SNAPSHOT && octo_log_has(octo_raft_log(raft), peer->next - 1))
        octo_raft_peer_snapshot_end(raft, peer, OCTO_PEER_REPLICATE);
}

void octo_raft_peer_refused(struct octo_raft *raft, struct octo_step *step, struct octo_peer *peer,
                            const struct octo_append_response *refusal)
{
    if (peer->mode == OCTO_PEER_SNAPSHOT)
        return; /* it refuses an earlier message */
    /* A refusal is stale if the follower has since matched that index, or if it is not for the
     * current probe. But a follower that has lost acknowledged entries is served below its match.
     * Commits that counted that match stay safe, because the follower votes by the position that it
     * acknowledged, even without the entries. */
    if (refusal->index <= peer->match && refusal->lost == 0)
        return;
    if (peer->mode == OCTO_PEER_PROBE && refusal->index != peer->next - 1)
        return;
    if (refusal->index <= peer->match)
        octo_step_probe(step, OCTO_MARK_SERVED_BELOW_MATCH);
    octo_step_probe(step, OCTO_MARK_PROBE_AFTER_REJECT);
    /* All our entries above this index have a higher term than the follower's entry at its hint. */
    const octo_index hint =
        octo_raft_log_term_search(raft, refusal->hint_index, refusal->hint_term);
    const octo_index next = octo_min_u64(refusal->index, hint + 1);
    octo_raft_peer_mode_set(peer, OCTO_PEER_PROBE);
    if (refusal->lost != 0) {
        peer->match = octo_min_u64(peer->match, octo_max_u64(next, 1) - 1);
        peer->stored = octo_min_u64(peer->stored, peer->match);
    }
    peer->next = octo_max_u64(next, peer->match + 1);
}

void octo_raft_peers_check(const struct octo_raft *raft)
{
    const octo_index last = octo_raft_log(raft)->last;
    const struct octo_peer *const self = &raft->peers[raft->slot - 1];
    const struct octo_peer *const end = raft->peers + octo_config_slots(raft->config);

    for (const struct octo_peer *peer = raft->peers; peer < end; peer++) {
        if (peer == self)
            continue;
        octo_assert(peer->match < peer->next);
        octo_assert(peer->next <= last + 1);
        octo_assert(peer->inflight_count <= raft->config->inflight_max);
        octo_assert(peer->mode == OCTO_PEER_REPLICATE || peer->inflight_count == 0);
    }
}
