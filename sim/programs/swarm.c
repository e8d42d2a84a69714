/* This draws the swarm configuration for programs. Real systems take seconds to notice a failure,
 * so faults last longer and are further apart than for Octo's own nodes. */
#include "sim/faults/claim.h"
#include "sim/programs/state.h"

#define US             1000ull
#define FAULTS_FROM_NS (2 * OCTO_SECOND) /* Most programs have started by then. */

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
};

/* A kind that the scenario turns on has to occur. Every second window forces one, and every window
 * forces a kind of damage to a disk. */
static octo_time_ns window_most(const struct octo_world *world)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    static const enum octo_fault damages[] = {OCTO_FAULT_DISK_FULL, OCTO_FAULT_DISK_SLOW,
                                              OCTO_FAULT_DISK_ROT, OCTO_FAULT_DISK_UNREADABLE};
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
    windows = octo_max_u64(windows, damage_windows);
    return (world->drawing.faults_to_ns - world->drawing.faults_from_ns) / windows + 1;
}

static void rates_draw(struct octo_world *world)
{
    struct octo_drawing *const drawing = &world->drawing;

    drawing->down_ns = swarm_scaled(world, ITEM_DOWN, 200 * OCTO_MS, 6 * OCTO_SECOND);
    drawing->cut_ns = swarm_scaled(world, ITEM_CUT, OCTO_SECOND, 8 * OCTO_SECOND);
    drawing->pause_ns = swarm_scaled(world, ITEM_PAUSE, 200 * OCTO_MS, 6 * OCTO_SECOND);
    drawing->crash_ppm = (uint32_t)swarm_scaled(world, ITEM_CRASH_RATE, 100000, 600000);
    drawing->partition_ppm = (uint32_t)swarm_scaled(world, ITEM_PARTITION_RATE, 100000, 600000);
    drawing->latency_base_ns = swarm_scaled(world, ITEM_LATENCY, 100 * US, 3 * OCTO_MS);
    drawing->latency_jitter_ns = swarm_scaled(world, ITEM_JITTER, 50 * US, 3 * OCTO_MS);
    drawing->loss_ppm = (uint32_t)swarm_scaled(world, ITEM_LOSS, 500, 16000);
    drawing->delay_ppm = (uint32_t)swarm_scaled(world, ITEM_DELAY_RATE, 250, 8000);
    drawing->reset_ppm = (uint32_t)swarm_scaled(world, ITEM_RESET, 250, 8000);
    drawing->terminate_ppm = (uint32_t)swarm_scaled(world, ITEM_TERMINATE, 4000, 32000);
}

/* A program that works alone ends soon, and nothing else has to notice its failures. */
static void disks_draw(struct octo_world *world, bool alone)
{
    struct octo_drawing *const drawing = &world->drawing;

    drawing->crash_at_io_ppm = (uint32_t)(alone ? swarm_scaled(world, ITEM_CRASH_AT_IO, 500, 16000)
                                                : swarm_scaled(world, ITEM_CRASH_AT_IO, 10, 320));
    drawing->disk_ppm[OCTO_CHANCE_WRITE_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_WRITE_ERROR, 500, 8000);
    drawing->disk_ppm[OCTO_CHANCE_SYNC_ERROR] =
        (uint32_t)swarm_scaled(world, ITEM_SYNC_ERROR, 1000, 16000);
    if (world->options.io_error_ppm > 0) {
        drawing->disk_ppm[OCTO_CHANCE_WRITE_ERROR] = world->options.io_error_ppm;
        drawing->disk_ppm[OCTO_CHANCE_SYNC_ERROR] = world->options.io_error_ppm;
    }
    drawing->damage_ns = swarm_scaled(world, ITEM_DAMAGE, 200 * OCTO_MS, 6 * OCTO_SECOND);
    if (!alone)
        return;
    drawing->down_ns = 100 * OCTO_MS;
    drawing->faults_from_ns = 0;
    if (world->options.faults != OCTO_SIM_FAULTS_NONE &&
        world->options.tuning.kinds[OCTO_FAULT_CRASH_AT_IO] == OCTO_SIM_KIND_DRAWN)
        drawing->on[OCTO_FAULT_CRASH_AT_IO] = true;
}

bool programs_configure(struct octo_world *world)
{
    struct octo_drawing *const drawing = &world->drawing;
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    const octo_time_ns time = tuning->engine_values[PROGRAMS_TIME];
    struct programs_run *const run = octo_arena_alloc(&world->arena, sizeof *run);

    if (run == NULL)
        return false;
    world->engine_state = memset(run, 0, sizeof *run);
    run->programs = programs_of(&world->options);
    run->clients = run->programs->texts[PROGRAMS_CLIENT] != NULL
                       ? (uint32_t)tuning->engine_values[PROGRAMS_CLIENTS]
                       : 1;
    swarm_draw_faults(world);
    /* Without kills, the world crashes a majority by power losses. */
    if (!drawing->on[OCTO_FAULT_POWER_LOSS]) {
        drawing->on[OCTO_FAULT_KILL] |=
            tuning->kinds[OCTO_FAULT_MAJORITY_CRASH] == OCTO_SIM_KIND_ON;
        drawing->on[OCTO_FAULT_MAJORITY_CRASH] &= drawing->on[OCTO_FAULT_KILL];
    }
    swarm_draw_load(world);
    rates_draw(world);
    drawing->faults_from_ns = octo_min_u64(FAULTS_FROM_NS, time / 4);
    drawing->faults_to_ns = time;
    if (programs_have_disks(&world->options))
        disks_draw(world, run->programs->texts[PROGRAMS_CHECK_NODE] != NULL &&
                              run->programs->texts[PROGRAMS_CLIENT] == NULL);
    tuning_apply(world);
    drawing_rates_off(drawing);
    drawing->faults_to_ns = octo_min_u64(drawing->faults_to_ns, time);
    drawing->faults_from_ns = octo_min_u64(drawing->faults_from_ns, drawing->faults_to_ns - 1);
    if (!tuning_has(tuning, OCTO_TUNE_WINDOW))
        drawing->window_ns = octo_min_u64(
            swarm_scaled(world, ITEM_WINDOW, OCTO_SECOND, 4 * OCTO_SECOND), window_most(world));
    drawing->faults_end_ns = time;
    drawing->heal_ns = OCTO_NEVER / 2; /* commands.c has the limits. */
    drawing->client_count = claim_made(world) ? run->clients : 1;
    drawing->clockless = false;
    drawing->whole_pauses = true;
    drawing->timed_clients = true;
    if (claim_made(world))
        stage_draw(world);
    return true;
}
