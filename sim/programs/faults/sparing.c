/* The seeds of a cluster that stop no node. A restart would cure a defect that lives in memory. */
#include "sim/programs/faults/faults.h"

/* A program may exit after an error of its disk. */
static bool class_stops(enum fault_class which)
{
    return fault_set_has(FAULT_SET(KILL) | FAULT_SET(POWER_LOSS) | FAULT_SET(SIGTERM) |
                             FAULT_SET(FULL_DISK) | FAULT_SET(WIPE) | FAULT_SET(DAMAGE) |
                             FAULT_SET(RELEASE) | FAULT_SET(ADDRESS) | FAULT_SET(FAILED_WRITE) |
                             FAULT_SET(FAILED_SYNC) | FAULT_SET(DISK_ERROR),
                         which);
}

static bool kind_stops(enum octo_fault kind)
{
    return class_stops(fault_row_of(kind)->in_class) || fault_row_of(kind)->harshness == HARSH_STOP;
}

static bool own_kind_stops(enum programs_fault fault)
{
    return class_stops(fault_rows[programs_fault_kind(fault)].in_class);
}

static bool changes_members(const struct programs_action *action)
{
    return action->effect == ACTION_STARTS_BEFORE || action->effect == ACTION_STARTS_AFTER ||
           action->effect == ACTION_STOPS_AFTER;
}

static bool may_be_on(const struct octo_world *world, enum octo_fault kind)
{
    return world->options.tuning.kinds[kind] != OCTO_SIM_KIND_OFF &&
           roles_allowed(world, family_of(kind)) != 0;
}

/* A seed that could neither pause nor cut would be wasted. */
bool stops_may_be_spared(const struct octo_world *world)
{
    const struct octo_sim_options *const options = &world->options;
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    bool demanded = options->faults != OCTO_SIM_FAULTS_SWARM || options->crash_cycles > 0 ||
                    options->io_error_ppm > 0 || tuning_has(&options->tuning, OCTO_TUNE_CRASH_RATE);

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        demanded |= kind_stops(kind) && (options->tuning.kinds[kind] == OCTO_SIM_KIND_ON ||
                                         options->tuning.required_faults[kind] > 0);
    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++)
        demanded |= own_kind_stops(fault) && cluster->faults[fault].kind == OCTO_SIM_KIND_ON;
    for (uint32_t i = 0; i < cluster->action_count; i++)
        demanded |= changes_members(&cluster->actions[i]) &&
                    cluster->actions[i].request.kind == OCTO_SIM_KIND_ON;
    return !demanded && host_count(programs_serving(options)) > 1 &&
           programs_start_is_shared(options) &&
           (may_be_on(world, OCTO_FAULT_PAUSE) || may_be_on(world, OCTO_FAULT_PARTITION_SYMMETRIC));
}

/* A defect of clocks would end many of these runs, because no restart cures it. */
void stops_spare(struct octo_world *world)
{
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    struct cluster_run *const own = run_of(world)->cluster;
    const uint32_t *const required = world->options.tuning.required_faults;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        world->swarm.on[kind] &= !kind_stops(kind);
    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++)
        own->ppm[fault] = own_kind_stops(fault) ? 0 : own->ppm[fault];
    for (uint32_t i = 0; i < cluster->action_count; i++)
        own->actions[i].ppm = changes_members(&cluster->actions[i]) ? 0 : own->actions[i].ppm;
    if (cluster->faults[PROGRAMS_CLOCK_STEP].kind == OCTO_SIM_KIND_DRAWN)
        own->ppm[PROGRAMS_CLOCK_STEP] = 0;
    swarm_kind_set(world, OCTO_FAULT_CLOCK_OFFSET, required[OCTO_FAULT_CLOCK_OFFSET] > 0);
    swarm_kind_set(world, OCTO_FAULT_CLOCK_DRIFT, required[OCTO_FAULT_CLOCK_DRIFT] > 0);
    swarm_kind_set(world, OCTO_FAULT_PAUSE, true);
    swarm_kind_set(world, OCTO_FAULT_PARTITION_SYMMETRIC, true);
}
