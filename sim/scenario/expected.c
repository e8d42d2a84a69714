#include "sim/scenario/expected.h"

#include "sim/scenario/programs.h"

bool fault_has_computers(const struct octo_sim_options *options, uint32_t nodes,
                         enum octo_fault fault)
{
    const struct programs *const programs = programs_of(options);
    const bool clients = programs == NULL || test_kind_of(programs)->has_clients;

    if (fault == OCTO_FAULT_PARTITION_CLIENTS)
        return clients;
    if (fault == OCTO_FAULT_PARTITION_MINORITY || fault == OCTO_FAULT_PARTITION_BRIDGE ||
        fault == OCTO_FAULT_MAJORITY_CRASH)
        return nodes >= 3;
    if (fault >= OCTO_FAULT_PARTITION_SYMMETRIC && fault < OCTO_FAULT_PARTITION_CLIENTS)
        return nodes >= 2;
    if (fault < OCTO_FAULT_PARTITION_SYMMETRIC || fault == OCTO_FAULT_CONNECTION_RESET)
        return nodes >= 2 || clients;
    return true;
}

bool fault_is_expected(const struct octo_sim_options *options, enum octo_fault fault)
{
    return programs_enable(options, fault) &&
           (programs_claim(options, fault) ||
            fault_has_computers(options, options->node_count, fault));
}
