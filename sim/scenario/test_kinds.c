#include "sim/scenario/test_kinds.h"
#include "sim/scenario/programs.h"

static const struct test_kind KINDS[KIND_COUNT] = {
    [KIND_EXISTING] = {.id = KIND_EXISTING,
                       .has_one_node = true,
                       .has_stalls = true,
                       .ends_with_command = true,
                       .runs_in_place = true,
                       .reports_tests = true},
    [KIND_STORE] = {.id = KIND_STORE,
                    .has_one_node = true,
                    .generates_operations = true,
                    .drives_node = true,
                    .needs_disks = true,
                    .tests_storage = true,
                    .tears_writes = true,
                    .ends_with_operations = true},
    [KIND_WORKLOAD] = {.id = KIND_WORKLOAD,
                       .has_clients = true,
                       .generates_operations = true,
                       .drives_clients = true},
    [KIND_CLIENTS] = {.id = KIND_CLIENTS, .has_clients = true},
    [KIND_CRASH] = {.id = KIND_CRASH, .needs_disks = true, .tests_storage = true},
    [KIND_SERVICES] = {.id = KIND_SERVICES},
};

const struct test_kind *test_kind_of(const struct programs *programs)
{
    if (programs == NULL)
        return &KINDS[KIND_NONE];
    if (programs->texts[PROGRAMS_TEST] != NULL)
        return &KINDS[KIND_EXISTING];
    if (programs->workload != GENERATED_NONE)
        return &KINDS[programs->workload == GENERATED_STORE ? KIND_STORE : KIND_WORKLOAD];
    if (programs->texts[PROGRAMS_CLIENT] != NULL)
        return &KINDS[KIND_CLIENTS];
    return &KINDS[programs_any(programs, PROGRAMS_CHECK_NODE) ? KIND_CRASH : KIND_SERVICES];
}

const struct test_kind *options_kind(const struct octo_sim_options *options)
{
    return test_kind_of(programs_of(options));
}
