/* This observes a step. Its traces must tell every change, and each request gets one answer. */
#include "kernel/check/check.h"
#include "kernel/check/seen.h"
#include "kernel/ship/frames.h"

/* The node has not acted on a message that any of these probes counts. */
#define DROPPED(node)                                                                     \
    ((node)->probes[OCTO_MARK_MESSAGE_REFUSED] + (node)->probes[OCTO_MARK_NOT_A_MEMBER] + \
     (node)->probes[OCTO_MARK_VOTE_REFUSED_LEASE])
#define CHANGES(node) ((uint32_t)((node)->probe.token != 0) + ((node)->change_token != 0))

/* This is the state that follows from the traces. */
struct story {
    uint64_t role, term, commit, last;
};

static void trace_check(const struct seen *seen, const struct octo_trace *trace,
                        struct story *story)
{
    const uint64_t *const words = trace->words;

    if (trace->kind == OCTO_TRACE_ROLE) {
        RULE(words[0] == story->role && words[1] != words[0] && words[2] == story->term);
        story->role = words[1];
    } else if (trace->kind == OCTO_TRACE_TERM) {
        RULE(words[0] == story->term && (words[1] > words[0] || words[2] != 0));
        story->term = words[1];
    } else if (trace->kind == OCTO_TRACE_COMMIT) {
        RULE(words[0] == story->commit && words[1] > words[0] && words[2] == story->term);
        story->commit = words[1];
    } else if (trace->kind == OCTO_TRACE_TRUNCATE) {
        RULE(words[0] <= words[1] && words[2] == story->term);
        story->last = words[0] - 1;
    } else if (trace->kind == OCTO_TRACE_APPEND) {
        RULE(words[0] <= words[1]);
        RULE(words[0] == story->last + 1 ||
             octo_raft_log(seen->raft)->base.index != seen->before.base);
        story->last = words[1];
    }
}

/* A refusal names the leader if and only if it says NOT_LEADER. */
static void hint_check(const struct seen *seen, enum octo_err status, octo_node_id leader)
{
    RULE(status == OCTO_ERR_NOT_LEADER || leader == 0);
    RULE(status != OCTO_ERR_NOT_LEADER || leader == seen->raft->leader ||
         seen->raft->leader != seen->was->leader);
}

static void effects_check(const struct seen *seen)
{
    const struct octo_node *const node = seen->node;
    const struct before *const before = &seen->before;
    struct story story = {seen->was->role, before->term, seen->was->commit, before->last};
    uint32_t counts[OCTO_EFFECT_MEMBERS + 1] = {0};
    uint32_t applies = 0;

    for (uint32_t i = 0; i < seen->effects->count; i++) {
        const struct octo_effect *const effect = &seen->effects->items[i];
        counts[effect->kind]++;
        if (effect->kind == OCTO_EFFECT_TRACE) {
            trace_check(seen, &effect->trace, &story);
            applies += effect->trace.kind == OCTO_TRACE_APPLY;
        } else if (effect->kind == OCTO_EFFECT_REPLY) {
            hint_check(seen, effect->reply.status, effect->reply.leader);
        } else if (effect->kind == OCTO_EFFECT_READ) {
            hint_check(seen, effect->read.status, effect->read.leader);
        } else if (effect->kind == OCTO_EFFECT_SESSION) {
            hint_check(seen, effect->session.status, effect->session.leader);
        } else if (effect->kind == OCTO_EFFECT_MEMBERS) {
            hint_check(seen, effect->members.status, effect->members.leader);
        }
    }
    RULE(story.role == seen->raft->role && story.term == seen->term);
    RULE(story.commit == seen->raft->commit && applies <= node->config.apply_max);
    RULE(story.last == octo_wal_last(node->wal) ||
         octo_raft_log(seen->raft)->base.index != before->base);
    RULE(TRACED(DURABLE) == (seen->raft->durable > seen->was->durable));
    RULE(TRACED(RECOVERED) == (before->lost && !octo_wal_has_lost(node->wal)));
    RULE(before->reads + EVENT(READ) == node->reads_count + counts[OCTO_EFFECT_READ]);
    RULE((uint32_t)before->handover + EVENT(TRANSFER) + EVENT(CAMPAIGN) ==
         (node->handover.id != 0) + counts[OCTO_EFFECT_LEAD]);
    RULE(!seen->led || !seen->leads ||
         before->changes + EVENT(MEMBERS) == CHANGES(node) + counts[OCTO_EFFECT_MEMBERS]);
    RULE(counts[OCTO_EFFECT_HALT] == (seen->raft->role == OCTO_ROLE_HALTED));
}

/* Completes what is seen with the messages and the traces, and applies the rules. */
static void step_check(const struct octo_node *node, struct seen *seen)
{
    const struct octo_event *const event = seen->event;
    const struct octo_effects *const effects = seen->effects;
    struct octo_message out;

    seen->term = octo_wal_term(node->wal);
    seen->led = seen->was->role == OCTO_ROLE_LEADER && seen->before.term == seen->term;
    seen->leads = node->raft.role == OCTO_ROLE_LEADER;
    if (!EVENT(MESSAGE) || DROPPED(node) != seen->before.dropped ||
        octo_message_decode(event->message.bytes, event->message.size, node->config.cluster_id,
                            &seen->in) != OCTO_ERR_OK ||
        octo_raft_rollback_ignores(seen->was, seen->in.from) ||
        octo_raft_rollback_ignores(seen->raft, seen->in.from))
        seen->in.type = OCTO_MESSAGE_NONE;
    for (uint32_t i = 0; i < effects->count; i++) {
        if (effects->items[i].kind == OCTO_EFFECT_TRACE)
            seen->traced |= 1ull << effects->items[i].trace.kind;
    }
    effects_check(seen);
    if (node->raft.role == OCTO_ROLE_HALTED) {
        RULE(effects->deadline == OCTO_NEVER && TRACED(HALT));
        RULE(node->reads_count == 0 && node->handover.id == 0);
        return;
    }
    /* An installed snapshot replaces the log and the members after the event has been handled. */
    if (octo_raft_log(seen->raft)->base.index > seen->before.applied)
        return;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind != OCTO_EFFECT_SEND)
            continue;
        const enum octo_err err = octo_message_decode(effect->send.bytes, effect->send.size,
                                                      node->config.cluster_id, &out);
        RULE(err == OCTO_ERR_OK && out.from == node->config.node_id && out.to == effect->send.to);
        if (err != OCTO_ERR_OK)
            return;
        seen->sent[out.type] |= octo_raft_bit(octo_slot(out.to));
        octo_sent_check(seen, &out);
    }
    seen->whole = EVENT(DISK) ? TRACED(DURABLE) || TRACED(ROLE) || TRACED(COMMIT)
                              : !EVENT(REQUEST) || !node->config.gathers;
    seen->sends = seen->whole && (!node->config.gathers || EVENT(TIMER));
    if (!seen->whole)
        return;
    RULE(seen->sends || effects->deadline <= seen->now || EVENT(DISK));
    octo_consensus_check(seen);
    if (seen->leads)
        octo_leader_check(seen);
    octo_duties_check(seen);
}

/* Only a small part of the state is copied, and the rest of `was` stays uninitialised. */
static void raft_copy(struct octo_raft *was, const struct octo_raft *raft)
{
    const size_t from = offsetof(struct octo_raft, stands);

    memcpy((uint8_t *)was + from, (const uint8_t *)raft + from,
           offsetof(struct octo_raft, lease.peers) - from);
    if (raft->role == OCTO_ROLE_LEADER)
        memcpy(was->peers, raft->peers, octo_config_slots(raft->config) * sizeof *raft->peers);
}

const char *octo_node_step_checked(struct octo_node *node, const struct octo_event *event,
                                   struct octo_effects *effects)
{
    const char *broken = NULL;
    struct octo_raft was;

    if (node->raft.role == OCTO_ROLE_STARTING || node->raft.role == OCTO_ROLE_HALTED) {
        octo_node_step(node, event, effects);
        return NULL;
    }
    struct seen seen = {
        .node = node,
        .raft = &node->raft,
        .was = &was,
        .before = {.term = octo_wal_term(node->wal),
                   .base = octo_wal_log(node->wal)->base.index,
                   .last = octo_wal_last(node->wal),
                   .applied = node->applied,
                   .limits_index = node->limits_index,
                   .limits_round = node->limits_round,
                   .snapshot_waits_until = node->snapshot_waits_until,
                   .disk = octo_wal_disk_state(node->wal),
                   .dropped = DROPPED(node),
                   .released = node->probes[OCTO_MARK_MEMORY_RELEASED],
                   .reads = node->reads_count,
                   .changes = CHANGES(node),
                   .handover = node->handover.id != 0,
                   .upgrade = node->upgrade.requested,
                   .idle = octo_snapshots_idle(node->snapshots, event->now),
                   .sending = octo_snapshots_sending(node->snapshots, event->now),
                   .lost = octo_wal_has_lost(node->wal),
                   .pressed = octo_wal_pressed(node->wal, node->applied)},
        .event = event,
        .effects = effects,
        .now = event->now,
        .timeout = node->config.election_timeout_ns,
        .heartbeat = node->config.heartbeat_ns,
        .broken = &broken,
    };
    raft_copy(&was, &node->raft);
    octo_node_step(node, event, effects);
    step_check(node, &seen);
    return broken;
}

uint32_t octo_ship_frame_recode(const uint8_t *bytes, uint32_t size, uint8_t *out)
{
    struct frame frame;

    return ship_frame_decode(bytes, size, &frame) ? ship_frame_encode(&frame, out) : 0;
}
