/* This chooses how a seed of programs starts (docs/programs/speed.md). */
#include "sim/scenario/programs.h"
#include "sim/scenario/settings.h"
#include "sim/scenario/test_kinds.h"

#define CLIENTS_WITH_RESERVE 24u

bool programs_start_is_ordered(const struct programs *programs)
{
    bool ordered = programs->texts[PROGRAMS_SETUP_CLUSTER] != NULL;

    for (uint32_t i = 0; i < programs->cluster.role_count; i++) {
        const struct service *const service = &programs->cluster.roles[i].service;
        ordered |= service->job ||
                   (service->awaited[SERVICE_STARTED] | service->awaited[SERVICE_HEALTHY]) != 0 ||
                   (service->health.command != NULL && service->health.command[0] != NULL);
    }
    return ordered;
}

bool programs_start_is_calm(const struct programs *programs)
{
    bool calm = programs_start_is_ordered(programs);

    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        calm |= programs->cluster.roles[i].service.container;
    return calm;
}

/* A start is shared only if the scenario shows that its test comes later. Programs that work alone,
 * such as tests of threads, do all that matters as soon as they run. */
static bool has_warm_phase(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    const struct octo_sim_tuning *const tuning = &options->tuning;
    bool faults = options->faults != OCTO_SIM_FAULTS_NONE, steps = false;

    if (test_kind_of(programs)->drives_node)
        return false;
    if (test_kind_of(programs)->generates_operations || programs->texts[PROGRAMS_READY] != NULL ||
        programs_start_is_ordered(programs))
        return true;
    if ((tuning->set >> OCTO_TUNE_FAULTS_FROM & 1) != 0 &&
        tuning->values[OCTO_TUNE_FAULTS_FROM] == 0)
        return false;
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        faults |= tuning->kinds[fault] == OCTO_SIM_KIND_ON;
    for (uint32_t i = 0; i < tuning->step_count; i++)
        steps |= tuning->steps[i].at > 0;
    if (test_kind_of(programs)->has_clients)
        return faults || steps;
    return steps && !programs_any(programs, PROGRAMS_CHECK_NODE);
}

/* With `mix: none`, only what the scenario states may occur. A test of storage has sweeps. */
bool programs_have_reference(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    return programs != nullptr && options->faults != OCTO_SIM_FAULTS_NONE &&
           !test_kind_of(programs)->tests_storage && !test_kind_of(programs)->ends_with_command;
}

bool programs_are_reference(const struct octo_sim_options *options)
{
    constexpr uint64_t REFERENCE_RULES = 7; /* In an older plan, seed 0 is like any other. */

    return options->seed == 0 && programs_have_reference(options) &&
           programs_rules(options) >= REFERENCE_RULES;
}

/* The last seed of a group starts alone, so that faults can hit the start too. */
void programs_start_choose(struct octo_sim_options *options)
{
    if (programs_of(options) == NULL)
        return;
    const bool last = options->seed % PROGRAMS_GROUP_SEEDS == 0 && options->seed != 0 &&
                      !programs_start_is_calm(programs_of(options));
    options->tuning.engine_values[PROGRAMS_RULES] = PROGRAMS_NEWEST_RULES - 1;
    options->tuning.engine_values[PROGRAMS_START] = !has_warm_phase(options) ? PROGRAMS_START_OWN
                                                    : last                   ? PROGRAMS_START_FAULTY
                                                           : PROGRAMS_START_SHARED;
}

bool programs_start_is_shared(const struct octo_sim_options *options)
{
    return options->host == OCTO_SIM_HOST_PROGRAMS &&
           options->tuning.engine_values[PROGRAMS_START] == PROGRAMS_START_SHARED;
}

uint64_t programs_start_seed(const struct octo_sim_options *options)
{
    return programs_start_is_shared(options)
               ? programs_start_group(options->seed) * PROGRAMS_GROUP_SEEDS + 1
               : options->seed;
}

bool programs_aim(const struct octo_sim_options *options)
{
    return programs_of(options)->aims;
}

/* A group has one profile, so groups take them in turn. btrfs allows nearly all states of the other
 * two, and gets half of the groups. */
enum octo_fs_profile programs_profile(const struct octo_sim_options *options)
{
    static const enum octo_fs_profile turns[] = {OCTO_FS_BTRFS, OCTO_FS_EXT4, OCTO_FS_BTRFS,
                                                 OCTO_FS_XFS};
    const enum octo_fs_profile stated = options->tuning.file_system;

    if (stated != OCTO_FS_DEFAULT && stated != OCTO_FS_ANY)
        return stated;
    if (!programs_start_is_shared(options) || !programs_aim(options))
        return OCTO_FS_ANY;
    return turns[vary_turn(options, 4)];
}

/* The waits of aimed operations would count for `availability`. */
bool programs_have_episodes(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    const uint32_t serving = programs_serving(options);

    return programs_aim(options) && test_kind_of(programs)->generates_operations &&
           (serving & (serving - 1)) != 0 && programs->client_recovery == CLIENTS_ARE_REPLACED &&
           options->tuning.engine_values[PROGRAMS_AVAILABILITY] == 0;
}

bool programs_vary_conditions(const struct octo_sim_options *options)
{
    return programs_of(options)->conditions_vary && programs_have_episodes(options) &&
           !programs_of(options)->is_trial;
}

/* Each unknown outcome weakens the check of a bank, a queue or a lock. Steps name their clients. */
uint32_t programs_client_count(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    const uint64_t count = options->tuning.engine_values[PROGRAMS_CLIENTS];
    const bool reserves = programs_vary_conditions(options) && !programs->clients_are_stated &&
                          options->tuning.step_count == 0 && programs->workload != GENERATED_BANK &&
                          programs->workload != GENERATED_QUEUE &&
                          programs->workload != GENERATED_LOCK;

    return (uint32_t)octo_max_u64(count, reserves ? CLIENTS_WITH_RESERVE : 0);
}
