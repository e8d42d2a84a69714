/* This is one step of a running node, as the rules see it. Private to kernel/check/. */
#ifndef OCTO_KERNEL_CHECK_SEEN_H
#define OCTO_KERNEL_CHECK_SEEN_H

#include "kernel/node/state.h"
#include "kernel/raft/parts.h"

/* This is the state before the step, besides that of consensus. */
struct before {
    octo_term term;
    octo_index base, last, applied, limits_index;
    uint64_t limits_round;
    octo_time_ns snapshot_waits_until;
    enum octo_disk_state disk;
    uint32_t dropped, released; /* These are sums of coverage probes. */
    uint32_t reads, changes;    /* These requests await their answers. */
    bool handover, upgrade;     /* So may these. */
    bool idle, sending, pressed, lost;
};

struct seen {
    const struct octo_node *node;
    const struct octo_raft *raft;
    /* This has the fields from `stands` to lease.ended, and a leader's peers. */
    const struct octo_raft *was;
    struct before before;
    const struct octo_event *event;
    const struct octo_effects *effects;
    octo_time_ns now, timeout, heartbeat;
    octo_term term;

    struct octo_message in; /* The type is NONE unless the node has taken a message. */
    uint32_t sent[32];      /* A message of each type went to these slots. */
    uint64_t traced;        /* This is a set of enum octo_trace_kind. */
    bool whole;             /* The step took no shortcut (kernel/node/node.c). */
    bool sends;             /* It also did not leave its messages to the next TIMER. */
    bool led, leads;        /* The node led the present term before the step, and leads now. */
    const char **broken;
};

#define RULE_TEXT(line, text) __FILE__ ":" #line ": " text
#define RULE_AT(line, text)   RULE_TEXT(line, text)
#define RULE(condition)                                    \
    do {                                                   \
        if (!(condition) && *seen->broken == NULL)         \
            *seen->broken = RULE_AT(__LINE__, #condition); \
    } while (0)

#define SENT(type)   (seen->sent[OCTO_MESSAGE_##type])
#define GOT(kind)    (seen->in.type == OCTO_MESSAGE_##kind)
#define TRACED(kind) ((seen->traced >> OCTO_TRACE_##kind & 1) != 0)
#define EVENT(name)  (seen->event->kind == OCTO_EVENT_##name)

/* consensus.c. octo_sent_check judges one message of the step. */
void octo_sent_check(const struct seen *seen, const struct octo_message *message);
void octo_consensus_check(const struct seen *seen);
/* leader.c */
void octo_leader_check(const struct seen *seen);
/* duties.c */
void octo_duties_check(const struct seen *seen);

#endif
