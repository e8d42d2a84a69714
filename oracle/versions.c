/* The code of the state machine that each node runs, and the version in force. */
#include "oracle/oracle_state.h"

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
