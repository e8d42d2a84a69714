/* This draws the swarm configuration for programs. Real systems take seconds to notice a failure,
 * so faults last longer and are further apart than for Octo's own nodes. */
#include "sim/faults/claim.h"
#include "sim/programs/state.h"
#include "sim/scenario/quirks.h"

#define US             1000ull
#define FAULTS_FROM_NS (2 * OCTO_SECOND) /* Most programs have started by then. */
#define OUTAGE_WINDOWS 12u /* An outage begins early, and leaves windows for the other kinds. */

/* These are details of DRAWING decisions. */
enum {
    ITEM_WINDOW = 200,
    ITEM_DOWN,
    ITEM_CUT,
    ITEM_PAUSE,
    ITEM_CRASH_RATE,
    ITEM_PARTITION_RATE,
    ITEM_LATENCY,
    ITEM_JITTER,
    ITEM_LOSS,
    ITEM_DELAY_RATE,
    ITEM_RESET,
    ITEM_TERMINATE,
    ITEM_CRASH_AT_IO,
    ITEM_WRITE_ERROR,
    ITEM_SYNC_ERROR,
    ITEM_DAMAGE,
    ITEM_LOOK_UP,
};

/* There are enough windows to try each kind that the scenario turns on. */
static octo_time_ns window_most(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    static const enum octo_fault damages[] = {OCTO_FAULT_DISK_FULL, OCTO_FAULT_DISK_SLOW,
                                              OCTO_FAULT_DISK_ROT, OCTO_FAULT_DISK_UNREADABLE,
                                              OCTO_FAULT_DISK_WIPE};
    uint64_t windows = 3, damage_windows = 3;

    for (enum octo_fault fault = OCTO_FAULT_PARTITION_SYMMETRIC; fault <= OCTO_FAULT_PAUSE;
         fault++) {
        if (tuning->kinds[fault] == OCTO_SIM_KIND_ON)
            windows += 2 * world_required(world, fault);
    }
    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        if (tuning->kinds[damages[i]] == OCTO_SIM_KIND_ON)
            damage_windows += world_required(world, damages[i]);
    }
    if (run_of(world)->policies.strategy.outages != OUTAGES_NONE)
        windows = octo_max_u64(2 * windows, OUTAGE_WINDOWS);
    windows = octo_max_u64(octo_max_u64(windows, damage_windows), cluster_windows(world));
    return (world->swarm.faults_to_ns - world->swarm.faults_from_ns) / windows + 1;
}

static void rates_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;

    swarm->down_ns = swarm_scaled(world, ITEM_DOWN, 200 * OCTO_MS, 6 * OCTO_SECOND);
    swarm->cut_ns = swarm_scaled(world, ITEM_CUT, OCTO_SECOND, 8 * OCTO_SECOND);
    swarm->pause_ns = swarm_scaled(world, ITEM_PAUSE, 200 * OCTO_MS, 6 * OCTO_SECOND);
    swarm->crash_ppm = (uint32_t)swarm_scaled(world, ITEM_CRASH_RATE, 100000, 600000);
    swarm->partition_ppm = (uint32_t)swarm_scaled(world, ITEM_PARTITION_RATE, 100000, 600000);
    swarm->latency_base_ns = swarm_scaled(world, ITEM_LATENCY, 100 * US, 3 * OCTO_MS);
    swarm->latency_jitter_ns = swarm_scaled(world, ITEM_JITTER, 50 * US, 3 * OCTO_MS);
    swarm->loss_ppm = (uint32_t)swarm_scaled(world, ITEM_LOSS, 500, 16000);
    swarm->delay_ppm = (uint32_t)swarm_scaled(world, ITEM_DELAY_RATE, 250, 8000);
    swarm->reset_ppm = (uint32_t)swarm_scaled(world, ITEM_RESET, 250, 8000);
    swarm->terminate_ppm = (uint32_t)swarm_scaled(world, ITEM_TERMINATE, 4000, 32000);
    swarm->look_up_ppm = (uint32_t)swarm_scaled(world, ITEM_LOOK_UP, 20000, 320000);
}

/* A program that works alone ends soon, and nothing else has to notice its failures. */
static void disks_draw(struct octo_world *world, bool alone)
{
    struct octo_swarm *const swarm = &world->swarm;

    swarm->crash_at_io_ppm = (uint32_t)(alone ? swarm_scaled(world, ITEM_CRASH_AT_IO, 500, 16000)
                                              : swarm_scaled(world, ITEM_CRASH_AT_IO, 10, 320));
    swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_WRITE_ERROR, 500, 8000);
    swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_SYNC_ERROR, 1000, 16000);
    if (world->options.io_error_ppm > 0) {
        swarm->disk_ppm[OCTO_CHANCE_WRITE_ERROR] = world->options.io_error_ppm;
        swarm->disk_ppm[OCTO_CHANCE_SYNC_ERROR] = world->options.io_error_ppm;
    }
    swarm->damage_ns = swarm_scaled(world, ITEM_DAMAGE, 200 * OCTO_MS, 6 * OCTO_SECOND);
    if (!alone)
        return;
    swarm->down_ns = 100 * OCTO_MS;
    swarm->faults_from_ns = 0;
    if (world->options.faults != OCTO_SIM_FAULTS_NONE &&
        world->options.tuning.kinds[OCTO_FAULT_CRASH_AT_IO] == OCTO_SIM_KIND_DRAWN)
        swarm->on[OCTO_FAULT_CRASH_AT_IO] = true;
}

void programs_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    struct programs_run *const run = run_of(world);

    swarm_draw_faults(world);
    cluster_draw(world);
    /* Without kills, the world crashes a majority by power losses. */
    if (!swarm->on[OCTO_FAULT_POWER_LOSS]) {
        swarm->on[OCTO_FAULT_KILL] |= tuning->kinds[OCTO_FAULT_MAJORITY_CRASH] == OCTO_SIM_KIND_ON;
        swarm->on[OCTO_FAULT_MAJORITY_CRASH] &= swarm->on[OCTO_FAULT_KILL];
    }
    swarm_draw_load(world);
    const octo_time_ns time = run->phases.time_ns =
        tuning->engine_values[PROGRAMS_TIME] + strategy_draw(world);
    rates_draw(world);
    strategy_rates(world);
    swarm->faults_from_ns = octo_min_u64(FAULTS_FROM_NS, time / 4);
    swarm->faults_to_ns = time;
    if (programs_have_disks(&world->options))
        disks_draw(world, has(world, PROGRAMS_CHECK_NODE) && !programs_have_clients(run->programs));
    tuning_apply(world);
    swarm_rates_off(swarm);
    swarm->faults_to_ns = octo_min_u64(swarm->faults_to_ns, time);
    swarm->faults_from_ns = octo_min_u64(swarm->faults_from_ns, swarm->faults_to_ns - 1);
    if (!tuning_has(tuning, OCTO_TUNE_WINDOW))
        swarm->window_ns = octo_min_u64(
            swarm_scaled(world, ITEM_WINDOW, OCTO_SECOND, 4 * OCTO_SECOND), window_most(world));
    swarm->faults_end_ns = time;
    swarm->heal_ns = OCTO_NEVER / 2; /* phases.c has the limits. */
    swarm->client_count = claim_made(world) ? run->clients.count : 1;
    swarm->clockless = false;
    swarm->whole_pauses = true;
    swarm->aimed_lines = !has_quirk(&world->options, QUIRK_LINES_ARE_NOT_AIMED);
    swarm->timed_clients = true;
    if (claim_made(world) && !world->start.shared)
        permanent_draw(world);
    serving_configure(world);
}

bool programs_configure(struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    struct programs_run *const run = octo_arena_alloc(&world->arena, sizeof *run);

    if (run == NULL)
        return false;
    world->engine_state = memset(run, 0, sizeof *run);
    run->programs = programs_of(&world->options);
    run->clients.count = programs_have_clients(run->programs)
                             ? (uint32_t)tuning->engine_values[PROGRAMS_CLIENTS]
                             : 1;
    cluster_create(world);
    programs_draw(world);
    return true;
}
