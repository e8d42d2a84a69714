/* This says which kinds of fault a scenario of programs has. */
#include "sim/scenario/programs.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/test_kinds.h"
#include "sim/scenario/values.h"

bool programs_kind_is_error(enum octo_fault fault)
{
    return fault == OCTO_FAULT_DISK_WRITE_ERROR || fault == OCTO_FAULT_DISK_SYNC_ERROR ||
           fault == OCTO_FAULT_DISK_FULL || fault == OCTO_FAULT_DISK_READ_ERROR ||
           fault == OCTO_FAULT_OPEN_FAILED || fault == OCTO_FAULT_ALLOCATION_FAILED;
}

/* Few programs claim to survive these, so no seed draws them unasked. */
static bool is_error(enum octo_fault fault)
{
    return programs_kind_is_error(fault) || fault == OCTO_FAULT_DISK_NO_SPACE ||
           fault == OCTO_FAULT_DISK_ROT || fault == OCTO_FAULT_DISK_UNREADABLE ||
           fault == OCTO_FAULT_DISK_DEAD || fault == OCTO_FAULT_DISK_STAYS_FULL;
}

/* These occur only if the scenario names them. */
bool kind_is_on_request(enum octo_fault fault)
{
    return is_error(fault) || fault_is_permanent(fault) || fault == OCTO_FAULT_LOOK_UP_FAILED ||
           fault == OCTO_FAULT_CLIENT_CRASH || fault == OCTO_FAULT_DISK_WIPE;
}

static bool is_of_power(enum octo_fault fault)
{
    return fault_row_of(fault)->in_class == FAULT_CLASS_POWER_LOSS || fault == OCTO_FAULT_DISK_SLOW;
}

bool kind_is_asked(const struct octo_sim_tuning *tuning, enum octo_fault fault)
{
    return tuning->kinds[fault] == OCTO_SIM_KIND_ON || tuning->required_faults[fault] > 0;
}

static bool asks_for(const struct octo_sim_tuning *tuning, bool (*is)(enum octo_fault fault),
                     enum octo_sim_action first, enum octo_sim_action second)
{
    bool asks = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        asks |= is(fault) && kind_is_asked(tuning, fault);
    for (uint32_t i = 0; i < tuning->step_count; i++)
        asks |= tuning->steps[i].action == first || tuning->steps[i].action == second;
    return asks;
}

bool programs_disks_fail(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    bool claimed = false;

    for (enum octo_fault fault = 0; programs != NULL && fault < OCTO_FAULT_COUNT; fault++)
        claimed |= programs->survives[fault] && is_error(fault);
    return options->io_error_ppm > 0 || claimed || (programs != NULL && programs->disk_errors) ||
           asks_for(&options->tuning, is_error, OCTO_SIM_FILL, OCTO_SIM_FAIL);
}

bool programs_have_disks(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    return options->faults == OCTO_SIM_FAULTS_DISK ||
           options->tuning.file_system != OCTO_FS_DEFAULT ||
           (programs != NULL && (programs_any(programs, PROGRAMS_CHECK_NODE) ||
                                 programs->power_losses || test_kind_of(programs)->needs_disks)) ||
           (programs != NULL && (programs_survive(options, OCTO_FAULT_DISK_HUNG) ||
                                 programs_survive(options, OCTO_FAULT_DISK_CRAWLS))) ||
           asks_for(&options->tuning, is_of_power, OCTO_SIM_POWER_LOSS, OCTO_SIM_SLOW) ||
           programs_steps_have(options, OCTO_SIM_DAMAGE) || programs_disks_fail(options);
}

bool programs_claim(const struct octo_sim_options *options, enum octo_fault fault)
{
    return kind_is_asked(&options->tuning, fault) || programs_of(options)->survives[fault];
}

/* `power-loss: off` also turns off the power losses at file operations that a key has brought. */
bool programs_enable(const struct octo_sim_options *options, enum octo_fault fault)
{
    const struct programs *const programs = programs_of(options);
    const uint8_t *const kinds = options->tuning.kinds;

    if (kinds[fault] == OCTO_SIM_KIND_OFF || !programs_survive(options, fault))
        return false;
    if (kind_is_on_request(fault) || programs_claim(options, fault))
        return true;
    if ((fault == OCTO_FAULT_POWER_LOSS || fault == OCTO_FAULT_CRASH_AT_IO) &&
        programs->texts[PROGRAMS_POWER_LOSSES] != NULL)
        return programs->power_losses && kinds[OCTO_FAULT_POWER_LOSS] != OCTO_SIM_KIND_OFF;
    return options->faults != OCTO_SIM_FAULTS_NONE;
}

bool programs_survive(const struct octo_sim_options *options, enum octo_fault fault)
{
    if (options->io_error_ppm > 0 &&
        (fault == OCTO_FAULT_DISK_WRITE_ERROR || fault == OCTO_FAULT_DISK_SYNC_ERROR))
        return true;
    if (kind_is_on_request(fault))
        return programs_claim(options, fault) ||
               (programs_of(options)->disk_errors && programs_kind_is_error(fault));
    if (is_of_power(fault))
        return programs_have_disks(options);
    return (fault <= OCTO_FAULT_PARTITION_CLIENTS && fault != OCTO_FAULT_MESSAGE_CORRUPTED) ||
           fault == OCTO_FAULT_KILL || fault == OCTO_FAULT_MAJORITY_CRASH ||
           fault == OCTO_FAULT_PAUSE || fault == OCTO_FAULT_CLOCK_OFFSET ||
           fault == OCTO_FAULT_CLOCK_DRIFT || fault == OCTO_FAULT_CONNECTION_RESET ||
           fault == OCTO_FAULT_TERMINATE;
}
