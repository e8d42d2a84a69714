#include "kernel/node_state.h"
#include "kernel/wire/wire.h"

void octo_node_tell(const struct octo_node *node, const struct octo_machine *machine,
                    struct octo_node_report *report)
{
    memset(report, 0, sizeof *report);
    if (node->raft.role == OCTO_ROLE_STARTING || node->raft.role == OCTO_ROLE_HALTED)
        return;
    if (machine->usage != NULL && octo_node_readable(node))
        machine->usage(&node->machine, &report->things, &report->things_bytes);
    report->sessions = octo_sessions_count(node->sessions);
    report->disk = (uint8_t)octo_wal_disk_state(node->wal);
    if (node->raft.role != OCTO_ROLE_LEADER)
        return;
    for (octo_node_id id = 1; id <= octo_config_slots(&node->config); id++) {
        if (id == node->config.node_id)
            continue;
        report->nodes[id - 1].match = node->raft.peers[id - 1].match;
        report->nodes[id - 1].disk = node->raft.peers[id - 1].told.disk;
        report->nodes[id - 1].caught_up = octo_raft_caught_up(&node->raft, id, node->now);
        report->nodes[id - 1].inflight = node->raft.peers[id - 1].inflight_count;
    }
}

uint32_t octo_node_removed(const struct octo_node *node)
{
    return node->raft.settled.used & ~octo_members_all(&node->raft.settled);
}

enum octo_cause octo_node_cause(const struct octo_node *node)
{
    return node->raft.cause;
}

const char *octo_cause_text(enum octo_cause cause)
{
    switch (cause) {
#define CAUSE_TEXT(name, text) \
    case OCTO_CAUSE_##name:    \
        return text;
        OCTO_CAUSES(CAUSE_TEXT)
#undef CAUSE_TEXT
    case OCTO_CAUSE_COUNT:
        break;
    }
    return "unknown";
}
