#include "kernel/node/state.h"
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
    for (uint32_t i = 0; i < octo_config_slots(&node->config); i++) {
        if (i + 1 == node->raft.slot)
            continue;
        report->nodes[i].match = node->raft.peers[i].match;
        report->nodes[i].disk = node->raft.peers[i].told.disk;
        report->nodes[i].caught_up = octo_raft_caught_up(&node->raft, i + 1, node->now);
        report->nodes[i].inflight = node->raft.peers[i].inflight_count;
        report->nodes[i].rolled_back = node->raft.peers[i].forgotten != 0;
    }
}

uint32_t octo_node_sessions_expired(const struct octo_node *node, octo_time_ns now)
{
    if (!octo_node_readable(node) || node->machine.time == 0)
        return 0;
    return octo_sessions_expired(
        node->sessions, node->machine.time + (octo_max_u64(now, node->now) - node->time_at));
}

uint32_t octo_node_machine_version(const struct octo_node *node)
{
    return node->machine.version;
}

bool octo_node_removed(const struct octo_node *node, octo_node_id id)
{
    return octo_raft_removed(&node->raft, id);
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
