/* This relates the faults that an engine claims to survive to the world's kinds of fault, and
 * refuses options that do not fit the engine. */
#include "sim/engine/node.h"

#include <stdarg.h>
#include <stdio.h>

#define PERMANENT_ORDER(name, bit) \
    static_assert(OCTO_FAULT_##name == OCTO_FAULT_NODE_DEAF + (bit), "both have one order");
OCTO_PERMANENT_FAULTS(PERMANENT_ORDER)
#undef PERMANENT_ORDER

uint32_t user_cause_of(enum octo_fault fault)
{
    static const uint32_t causes[OCTO_FAULT_COUNT] = {
        [OCTO_FAULT_MESSAGE_LOST] = OCTO_SURVIVES_LOSS,
        [OCTO_FAULT_MESSAGE_DUPLICATED] = OCTO_SURVIVES_DUPLICATION,
        [OCTO_FAULT_MESSAGE_DELAYED] = OCTO_SURVIVES_DELAY,
        [OCTO_FAULT_MESSAGE_CORRUPTED] = OCTO_SURVIVES_CORRUPTION,
        [OCTO_FAULT_POWER_LOSS] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_CRASH_AT_IO] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_DISK_SECTOR_LOST] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_DISK_SECTOR_TORN] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_DISK_SECTOR_GARBAGE] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_DISK_ENTRY_LOST] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_DISK_SIZE_WRONG] = OCTO_SURVIVES_POWER_LOSSES,
        [OCTO_FAULT_KILL] = OCTO_SURVIVES_KILLS,
        [OCTO_FAULT_TERMINATE] = OCTO_SURVIVES_RESTARTS,
        [OCTO_FAULT_PAUSE] = OCTO_SURVIVES_PAUSES,
        [OCTO_FAULT_CLOCK_OFFSET] = OCTO_SURVIVES_CLOCK_JUMPS,
        [OCTO_FAULT_CLOCK_DRIFT] = OCTO_SURVIVES_CLOCK_DRIFT,
        [OCTO_FAULT_DISK_STALL] = OCTO_SURVIVES_SLOW_DISKS,
        [OCTO_FAULT_DISK_SLOW] = OCTO_SURVIVES_SLOW_DISKS,
        [OCTO_FAULT_DISK_READ_ERROR] = OCTO_SURVIVES_DISK_ERRORS,
        [OCTO_FAULT_DISK_WRITE_ERROR] = OCTO_SURVIVES_DISK_ERRORS,
        [OCTO_FAULT_DISK_SYNC_ERROR] = OCTO_SURVIVES_DISK_ERRORS,
        [OCTO_FAULT_DISK_SHORT_READ] = OCTO_SURVIVES_DISK_ERRORS,
        [OCTO_FAULT_DISK_FULL] = OCTO_SURVIVES_FULL_DISKS,
        [OCTO_FAULT_DISK_NO_SPACE] = OCTO_SURVIVES_FULL_DISKS,
        [OCTO_FAULT_DISK_ROT] = OCTO_SURVIVES_BIT_ROT,
        [OCTO_FAULT_DISK_UNREADABLE] = OCTO_SURVIVES_BAD_SECTORS,
        [OCTO_FAULT_ALLOCATION_FAILED] = OCTO_SURVIVES_NO_MEMORY,
        [OCTO_FAULT_CLIENT_DUPLICATE] = OCTO_SURVIVES_RETRIES,
    };

    if (fault >= OCTO_FAULT_PARTITION_SYMMETRIC && fault <= OCTO_FAULT_PARTITION_CLIENTS)
        return OCTO_SURVIVES_PARTITIONS;
    return fault_is_permanent(fault) ? 1u << CAUSE_PERMANENT : causes[fault];
}

bool user_survives(enum octo_fault fault)
{
    const struct octo_engine *const engine = user_engine();
    const bool crashes =
        (engine->survives & (OCTO_SURVIVES_KILLS | OCTO_SURVIVES_POWER_LOSSES)) != 0;

    if (fault_is_permanent(fault))
        return (user_claim()->faults >> (fault - OCTO_FAULT_NODE_DEAF) & 1) != 0;
    if (fault == OCTO_FAULT_CRASH_IN_RECOVERY)
        return crashes;
    if (fault == OCTO_FAULT_MAJORITY_CRASH)
        return crashes && engine->down_max == 0;
    if (fault == OCTO_FAULT_CLIENT_DUPLICATE && engine->request == NULL)
        return false;
    return (engine->survives & user_cause_of(fault)) != 0;
}

const char *user_causes_text(uint32_t causes, char text[CAUSES_TEXT_BYTES])
{
    static const char *const faults[CAUSE_ACTIONS] = {[CAUSE_PERMANENT] = "permanent-fault",
#define SURVIVAL_TEXT(name, bit, words) [bit] = (words),
                                                      OCTO_SURVIVALS(SURVIVAL_TEXT)
#undef SURVIVAL_TEXT
    };
    size_t used = 0;

    memcpy(text, "none", sizeof "none");
    for (uint32_t bit = 0; bit < 32; bit++) {
        const char *const name =
            bit < CAUSE_ACTIONS ? faults[bit] : user_engine()->actions[bit - CAUSE_ACTIONS];
        if ((causes >> bit & 1) != 0 && name != NULL)
            used += (size_t)snprintf(text + used, CAUSES_TEXT_BYTES - used, "%s%s",
                                     used > 0 ? ", " : "", name);
    }
    return text;
}

/* ---- Options --------------------------------------------------------------------------------- */

__attribute__((format(printf, 2, 3))) static bool refuse(char *error, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    (void)vsnprintf(error, OCTO_SCENARIO_ERROR_BYTES, format, list);
    va_end(list);
    return false;
}

/* Returns the fault that a step injects, or COUNT if it has none. */
static enum octo_fault step_fault(enum octo_sim_action action)
{
    switch (action) {
    case OCTO_SIM_STOP:
    case OCTO_SIM_RESTART:
        return OCTO_FAULT_KILL;
    case OCTO_SIM_POWER_LOSS:
        return OCTO_FAULT_POWER_LOSS;
    case OCTO_SIM_PAUSE:
        return OCTO_FAULT_PAUSE;
    case OCTO_SIM_CUT:
    case OCTO_SIM_MUTE:
        return OCTO_FAULT_PARTITION_SYMMETRIC;
    case OCTO_SIM_FILL:
        return OCTO_FAULT_DISK_FULL;
    case OCTO_SIM_HANG:
    case OCTO_SIM_SLOW:
        return OCTO_FAULT_DISK_SLOW;
    case OCTO_SIM_FAIL:
        return OCTO_FAULT_DISK_WRITE_ERROR;
    case OCTO_SIM_CLOCK:
        return OCTO_FAULT_CLOCK_OFFSET;
    case OCTO_SIM_UPGRADE:
        return OCTO_FAULT_OPERATOR_RESTART;
    case OCTO_SIM_ERASE_LOG:
        return OCTO_FAULT_DISK_WIPE;
    case OCTO_SIM_START:
    case OCTO_SIM_HEAL:
    case OCTO_SIM_TERMINATE:
    case OCTO_SIM_ROLL_BACK:
    case OCTO_SIM_RUN:
    case OCTO_SIM_DAMAGE:
    case OCTO_SIM_NETWORK:
    case OCTO_SIM_ACTION_COUNT:
        break;
    }
    return OCTO_FAULT_COUNT;
}

static bool is_wanted(const struct octo_sim_options *options, enum octo_fault fault)
{
    const struct octo_sim_tuning *const tuning = &options->tuning;

    for (uint32_t i = 0; i < tuning->step_count; i++) {
        if (step_fault((enum octo_sim_action)tuning->steps[i].action) == fault)
            return true;
    }
    for (uint32_t a = 0; fault == OCTO_FAULT_MESSAGE_LOST && a <= OCTO_SIM_NODES_MAX; a++) {
        for (uint32_t b = 0; b <= OCTO_SIM_NODES_MAX; b++) {
            if (tuning->links[a][b].loss_ppm > 0)
                return true;
        }
    }
    return tuning->kinds[fault] == OCTO_SIM_KIND_ON || tuning->required_faults[fault] > 0 ||
           (fault == OCTO_FAULT_DISK_WRITE_ERROR && options->io_error_ppm > 0) ||
           (fault == OCTO_FAULT_POWER_LOSS && options->crash_cycles > 0);
}

/* Returns a setting that means something only to Octo's own nodes, or NULL. */
static const char *octo_setting(const struct octo_sim_options *options)
{
    static const char *const keys[OCTO_TUNE_COUNT][2] = {
#define TUNE_KEY(name, section, key, unit, least, most) [OCTO_TUNE_##name] = {(section), (key)},
        OCTO_TUNES(TUNE_KEY)
#undef TUNE_KEY
    };
    const struct octo_sim_tuning *const tuning = &options->tuning;

    for (enum octo_tune tune = 0; tune < OCTO_TUNE_COUNT; tune++) {
        if (tuning_has(tuning, tune) &&
            (strstr("workload storage consensus", keys[tune][0]) != NULL ||
             tune == OCTO_TUNE_READ_BACK_ROT || tune == OCTO_TUNE_FOLLOWER_READS))
            return keys[tune][1];
    }
    for (enum octo_mark probe = 0; probe < OCTO_MARK_COUNT; probe++) {
        if (tuning->required_marks[probe] > 0)
            return octo_mark_text(probe);
    }
    if (tuning->pre_vote != 0 || tuning->check_quorum != 0)
        return "consensus";
    if (options->host == OCTO_SIM_HOST_SERVER)
        return "host";
    return options->unbounded ? "unbounded" : options->transport ? "transport" : NULL;
}

bool user_options_fit(const struct octo_sim_options *options, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const struct octo_engine *const engine = user_engine();
    const uint32_t allowed = (2u << engine->nodes_max) - (1u << engine->nodes_min);
    const char *const setting = octo_setting(options);

    if (setting != NULL)
        return refuse(error, "'%s' applies to Octo's own nodes, not to the engine '%s'", setting,
                      engine->name);
    if (((options->tuning.node_counts | 1u << options->node_count) & ~allowed) != 0)
        return refuse(error, "the engine '%s' runs on %u to %u nodes", engine->name,
                      engine->nodes_min, engine->nodes_max);
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (is_wanted(options, fault) && !user_survives(fault))
            return refuse(error, "the engine '%s' does not claim to survive %s%s", engine->name,
                          octo_fault_text(fault),
                          fault_is_permanent(fault) ? "; see octo_engine_availability" : "");
        if (is_wanted(options, fault) && fault_is_permanent(fault) && claim_lacks_nodes(options))
            return refuse(error, "%s needs at least three nodes", octo_fault_text(fault));
    }
    return true;
}
