/* Nodes of several releases in one cluster. config-safety: no leader writes an entry that a member
 * cannot read, because that member would drop out of the cluster without having been removed. */
#include "oracle/oracle_state.h"

const struct octo_release octo_release_present = {
    .entry_last = OCTO_ENTRY_VERSION,
    .bytes = octo_node_bytes,
    .init = octo_node_init,
    .step = octo_node_step,
    .look = octo_node_look,
    .entry = octo_node_entry,
    .digest = octo_node_digest,
    .marks = octo_node_marks,
    .check = octo_node_check,
};

void octo_oracles_release(struct octo_oracles *oracles, octo_node_id node,
                          const struct octo_release *release)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    oracles->nodes[node].release = release;
    oracles->mixed = oracles->mixed || release != &octo_release_present;
}

void octo_oracles_machine(struct octo_oracles *oracles, octo_node_id node,
                          const struct octo_machine *machine)
{
    oracles->nodes[node].machine = machine;
}

uint32_t octo_oracles_version(const struct octo_oracles *oracles, octo_index index)
{
    octo_assert(index <= oracles->committed_count);
    return oracle_version_at(oracles, index);
}

octo_index octo_oracles_versioned(const struct octo_oracles *oracles)
{
    for (octo_index index = oracles->past.index + 1; index <= oracles->committed_count; index++) {
        const uint32_t kind = oracle_committed_at(oracles, index)->kind;
        if (kind == OCTO_ENTRY_VERSION)
            return index;
        if (oracle_entry_commands(kind))
            break;
    }
    return 0;
}

void oracle_release_reads(struct octo_oracles *oracles, const struct oracle_node *node,
                          const struct octo_entry *entry)
{
    const struct oracle_members *members = oracle_members_of(oracles, &node->log);

    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        if (((members->voters | members->learners) >> id & 1) != 0 &&
            entry->kind > oracles->nodes[id].release->entry_last)
            oracle_break(oracles, OCTO_PROPERTY_CONFIG_SAFETY,
                         ABOUT_READ SAY_NODE " appends entry " SAY_ENTRY " (%s), which " SAY_NODE
                                             " cannot read: that is of an earlier release",
                         node->id, entry->index, octo_entry_kind_text(entry->kind), id);
    }
}
