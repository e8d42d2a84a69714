#include "sim/main/run_flags.h"

_Static_assert(OCTO_SIM_NODES_MAX == 15, "the row of --nodes names the limit");

bool sim_host_take(void *host, const char *value)
{
    return octo_sim_host_parse(value, host);
}

bool sim_nodes_take(void *member, const char *value)
{
    struct octo_sim_options *options = member;
    uint64_t count;

    if (!command_number(value, 1, OCTO_SIM_NODES_MAX, &count))
        return false;
    options->node_count = (uint32_t)count;
    options->tuning.node_counts = 0; /* The seed no longer chooses from a scenario's list. */
    return true;
}

bool sim_ops_take(void *member, const char *value)
{
    struct octo_sim_options *options = member;
    uint64_t count;

    if (!command_number(value, 1, 100000, &count))
        return false;
    options->operations = (uint32_t)count;
    memset(options->tuning.operation_counts, 0, sizeof options->tuning.operation_counts);
    return true;
}

bool sim_faults_take(void *faults, const char *value)
{
    return octo_sim_faults_parse(value, faults);
}

bool sim_machine_memory_take(void *member, const char *value)
{
    struct octo_sim_tuning *tuning = member;
    uint64_t *const bytes = &tuning->values[OCTO_TUNE_MACHINE_MEMORY];

    tuning->set |= 1ull << OCTO_TUNE_MACHINE_MEMORY;
    return command_measure(value, COMMAND_BYTES, bytes) && *bytes >= 65536 && *bytes <= 268435456;
}

bool sim_file_system_take(void *profile, const char *value)
{
    return octo_fs_profile_parse(value, profile);
}
