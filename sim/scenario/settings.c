#include "sim/scenario/settings.h"

bool tuning_has(const struct octo_sim_tuning *tuning, enum octo_tune tune)
{
    return (tuning->set >> tune & 1) != 0;
}

bool tuning_targets(const struct octo_sim_tuning *tuning, enum octo_sim_target target)
{
    return tuning->crash_target == target || tuning->disk_target == target ||
           tuning->partition_target == target;
}

bool claim_lacks_nodes(const struct octo_sim_options *options)
{
    return ((options->tuning.node_counts | 1u << options->node_count) &
            ((1u << CLAIM_NODES_MIN) - 1)) != 0;
}
