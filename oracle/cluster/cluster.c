#include "oracle/oracle_state.h"

/* Of the past, the tables hold only its last entry, as a no-op. */
bool octo_oracles_begin_after(struct octo_oracles *oracles, const struct octo_past *past)
{
    if (past->index == 0)
        return true;
    const octo_index skipped = past->index - 1;

    octo_assert(oracles->committed_count == 0);
    oracles->past = *past;
    oracles->committed.first = oracles->positions.first = skipped;
    oracles->scratch.merged.log.slots.first = skipped;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        struct oracle_node *node = &oracles->nodes[id];
        node->log.slots.first = skipped;
        node->image.log_copies[0].log.slots.first = skipped;
        node->image.log_copies[1].log.slots.first = skipped;
    }
    if (!oracle_table_reserve(oracles, &oracles->committed, past->index) ||
        !oracle_table_reserve(oracles, &oracles->positions, past->index))
        return false;
    *oracle_committed_at(oracles, past->index) =
        (struct oracle_committed){.term = past->term,
                                  .chain = past->chain,
                                  .kind = OCTO_ENTRY_NOOP,
                                  .version = oracle_version_at(oracles, 0)};
    *(struct oracle_position *)oracle_table_at(&oracles->positions, skipped) =
        (struct oracle_position){.term = past->term, .chain = past->chain};
    oracles->inherited = oracles->committed_count = oracles->position_count = past->index;
    oracles->stood = past->term;
    return true;
}

uint64_t octo_oracles_committed_in_run(const struct octo_oracles *oracles)
{
    return oracles->committed_count - oracles->past.index;
}

const struct octo_limits *octo_oracles_limits_committed(const struct octo_oracles *oracles)
{
    return &oracles->limits_committed;
}

void octo_oracles_election_timeout(struct octo_oracles *oracles, octo_node_id node,
                                   octo_time_ns timeout_ns)
{
    octo_assert(timeout_ns <= oracles->config.election_ns);
    oracles->nodes[node].election_ns = timeout_ns;
}
