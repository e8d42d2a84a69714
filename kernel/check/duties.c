/* These are the rules for a node's work besides consensus: limits, versions, requests of the
 * operator, snapshots and memory. */
#include "kernel/check/seen.h"

/* A leader raises no limit above a member's capacity. Only the first limits may ignore a member,
 * after an election timeout. */
static void limits_entry_check(const struct seen *seen, const struct octo_limits *present,
                               bool late)
{
    const struct octo_raft *const raft = seen->raft;
    struct octo_entry entry;
    struct octo_limits limits;

    if (late || !octo_node_entry(seen->node, seen->node->limits_index, &entry))
        return;
    const bool valid = entry.kind == OCTO_ENTRY_LIMITS &&
                       octo_limits_decode(entry.command, &limits) == OCTO_ERR_OK;
    RULE(valid && !octo_limits_equal(&limits, present));
    for (uint32_t set = octo_members_all(&raft->members) & ~octo_raft_bit(raft->slot);
         valid && set != 0; set &= set - 1) {
        const struct octo_confirm_response *const told = &raft->peers[__builtin_ctz(set) - 1].told;
        RULE(told->formats != 0);
        RULE(limits.sessions_max <= octo_max_u64(present->sessions_max, told->sessions_max));
        RULE(limits.result_bytes_max <=
             octo_max_u64(present->result_bytes_max, told->result_bytes_max));
        RULE(octo_limits_memory(&limits) <=
             octo_max_u64(octo_limits_memory(present), octo_raft_told_memory(told)));
    }
}

static void limits_check(const struct seen *seen)
{
    const struct octo_node *const node = seen->node;
    const struct octo_limits *const present = octo_sessions_limits(node->sessions);
    const bool first = octo_limits_none(present, &node->config);
    const octo_time_ns end = node->limits_asked + seen->timeout;

    if (EVENT(DISK) || octo_snapshots_restoring(node->snapshots))
        return; /* A snapshot may have brought other limits at the end of the step. */
    if (!seen->leads) {
        if (!seen->led && present->sessions_max < node->config.sessions_max)
            RULE(node->limits_round == 0 && node->limits_index == 0);
        return;
    }
    if (node->limits_index != 0 && node->limits_index != seen->before.limits_index) {
        RULE(node->limits_round == 0 && node->limits_asked != 0);
        limits_entry_check(seen, present, first && seen->now >= end);
    }
    if (node->limits_round != 0 && node->limits_round != seen->before.limits_round)
        RULE(node->limits_asked == seen->now);
    if (node->limits_round != 0 && first)
        RULE(seen->now < end && seen->effects->deadline <= end);
}

/* The first limits, and requests for an upgrade, depend on who has answered a poll. */
static void poll_check(const struct seen *seen)
{
    const struct octo_raft *const raft = seen->raft;
    const uint32_t own = seen->effects->machine->version;
    const struct octo_poll_result poll = octo_raft_poll_result(raft, own);

    RULE(poll.lowest <= own && own <= poll.highest && (poll.silent & poll.unversioned) == 0);
    RULE((octo_raft_others(raft) & ~(raft->poll.answered | poll.silent | poll.unversioned)) == 0);
    RULE((SENT(VERSION_REQUEST) & ~raft->poll.asked) == 0);
    for (uint32_t set = poll.unversioned; set != 0; set &= set - 1)
        RULE(raft->peers[__builtin_ctz(set) - 1].told.formats < OCTO_FORMATS_VERSIONS);
}

static void requests_check(const struct seen *seen)
{
    const struct octo_node *const node = seen->node;
    const struct octo_change_probe *const probe = &node->probe;
    const octo_time_ns deadline = seen->effects->deadline;

    if (!seen->led && !seen->leads)
        RULE(node->change_token == 0 && probe->token == 0 && !node->upgrade.requested &&
             !node->upgrade.awaited);
    if (probe->token != 0)
        RULE(seen->now < probe->until && seen->now - probe->asked_at < seen->heartbeat &&
             deadline <= probe->until && deadline <= probe->asked_at + seen->heartbeat);
    if (node->handover.id != 0)
        RULE(deadline <= node->handover.until &&
             (seen->leads ? seen->raft->transfer.to != 0 : seen->raft->leader == 0));
    RULE(node->led == (seen->leads ? seen->term : 0));
}

/* A snapshot begins when it is due. During a transfer it waits, unless space is running out. */
static void snapshot_check(const struct seen *seen)
{
    const struct octo_node *const node = seen->node;
    const struct octo_config *const config = &node->config;
    const struct before *const before = &seen->before;
    const struct octo_log *const log = octo_raft_log(seen->raft);
    const octo_index newest = octo_snapshots_newest(node->snapshots)->position.index;
    const bool sending = octo_snapshots_sending(node->snapshots, seen->now);

    if (config->snapshot_entries == 0 || seen->effects->machine->snapshot == NULL ||
        seen->effects->machine->restore == NULL || !before->idle || EVENT(DISK) ||
        GOT(CHUNK_REQUEST) || GOT(SNAPSHOT_REQUEST) || log->base.index != before->base ||
        node->crash.index != 0 || seen->was->crowded != seen->raft->crowded || seen->raft->crowded)
        return;
    if (!TRACED(SNAPSHOT_BEGUN) && octo_snapshots_idle(node->snapshots, seen->now)) {
        RULE(!octo_snapshots_doubted(node->snapshots));
        RULE(sending || node->snapshot_asked <= newest);
        RULE(sending || config->snapshot_log_bytes != 0 ||
             node->applied - newest < 2ull * config->snapshot_entries);
    } else if (TRACED(SNAPSHOT_BEGUN) && seen->led && seen->leads) {
        const bool pressed = before->pressed || octo_wal_pressed(node->wal, node->applied) ||
                             3 * (log->last - log->base.index) > log->entries_max ||
                             3 * (uint64_t)octo_log_used(log) > log->bytes_max;
        const bool waited =
            before->snapshot_waits_until != 0 && seen->now >= before->snapshot_waits_until;
        RULE(node->snapshot_waits_until == 0);
        RULE(!before->sending || pressed || waited ||
             node->probes[OCTO_MARK_SNAPSHOT_DOUBTED] != 0);
    }
}

void octo_duties_check(const struct seen *seen)
{
    const struct octo_node *const node = seen->node;
    const struct octo_effects *const effects = seen->effects;
    const volatile struct octo_apply_record *const record = node->crash.record;
    struct octo_node_view view;

    limits_check(seen);
    if (seen->leads && seen->raft->poll.term == seen->term && !node->version.recorded)
        poll_check(seen);
    requests_check(seen);
    snapshot_check(seen);
    if (record != NULL)
        RULE(record->applying.index == 0 && record->crashed.index == node->crash.index &&
             (record->crashes == 0) == (node->crash.index == 0));
    RULE((effects->unused_bytes != 0) ==
         (node->probes[OCTO_MARK_MEMORY_RELEASED] != seen->before.released));
    RULE(effects->unused_bytes <= node->config.release_bytes);
    memset(&view, 0xff, sizeof view);
    octo_node_look(node, &view);
    RULE(octo_wal_has_lost(node->wal) || (view.floor_term | view.floor_index) == 0);
    RULE(view.base_term == octo_raft_log(seen->raft)->base.term && view.due == node->machine.due);
}
