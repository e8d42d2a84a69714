/* This draws the swarm configuration for programs. Real systems take seconds to notice a failure,
 * so faults last longer and are further apart than for Octo's own nodes. */
#include "sim/faults/claim.h"
#include "sim/programs/faults/avoid.h"
#include "sim/programs/phases/phases.h"

#define US             1000ull
#define FAULTS_FROM_NS (2 * OCTO_SECOND) /* Most programs have started by then. */
#define OUTAGE_WINDOWS 12u /* An outage begins early, and leaves windows for the other kinds. */

/* The seeds with these places in their group get power losses and disk errors. A third has neither,
 * so that one defect at a restart does not end every run. A test of storage has more errors. */
#define POWER_PLACES         0xb4aau
#define ERROR_PLACES         0x5222u
#define STORAGE_ERROR_PLACES 0x7776u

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
    ITEM_ERROR_KINDS,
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
    if (run_of(world)->policies->strategy.outages != OUTAGES_NONE)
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

/* ---- Kinds ---- */

static bool is_drawn(const struct octo_world *world, enum octo_fault kind)
{
    return world->options.tuning.kinds[kind] == OCTO_SIM_KIND_DRAWN &&
           programs_enable(&world->options, kind);
}

static bool place_is_in(const struct octo_world *world, uint32_t places)
{
    return (places >> strategy_place(world) & 1) != 0;
}

/* Each kind comes in half of these seeds, and one of those that hit most programs in all of them.
 */
static void error_kinds_draw(struct octo_world *world)
{
    static const enum octo_fault common[] = {OCTO_FAULT_DISK_WRITE_ERROR, OCTO_FAULT_DISK_FULL,
                                             OCTO_FAULT_DISK_SYNC_ERROR};
    const bool has_errors =
        place_is_in(world, kind_of_run(world)->tests_storage ? STORAGE_ERROR_PLACES : ERROR_PLACES);
    const uint64_t bits = swarm_bits(world, ITEM_ERROR_KINDS, 0);

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        if (!programs_kind_is_error(kind) || !is_drawn(world, kind))
            continue;
        if (has_errors)
            world->swarm.on[kind] = octo_mix(bits + kind) % 2 == 0;
        else if (!programs_claim(&world->options, kind) && world->options.io_error_ppm == 0)
            world->swarm.on[kind] = false;
    }
    for (uint64_t i = 0; has_errors && i < 3; i++) {
        const enum octo_fault kind = common[(bits % 3 + i) % 3];
        if (is_drawn(world, kind)) {
            world->swarm.on[kind] = true;
            break;
        }
    }
}

static void kinds_share(struct octo_world *world)
{
    bool *const on = world->swarm.on;

    if (world->options.faults != OCTO_SIM_FAULTS_SWARM)
        return;
    if (programs_disks_fail(&world->options) && world->options.io_error_ppm == 0)
        error_kinds_draw(world);
    if (!run_of(world)->programs->power_losses || kind_of_run(world)->tests_storage)
        return;
    if (is_drawn(world, OCTO_FAULT_POWER_LOSS))
        on[OCTO_FAULT_POWER_LOSS] = place_is_in(world, POWER_PLACES);
    if (is_drawn(world, OCTO_FAULT_CRASH_AT_IO))
        on[OCTO_FAULT_CRASH_AT_IO] &= place_is_in(world, POWER_PLACES);
}

/* `power-losses: off` wins over whatever else has brought simulated disks. */
static void kinds_limit(struct octo_world *world)
{
    if (run_of(world)->programs->texts[PROGRAMS_POWER_LOSSES] == NULL)
        return;
    world->swarm.on[OCTO_FAULT_POWER_LOSS] &=
        programs_enable(&world->options, OCTO_FAULT_POWER_LOSS);
    world->swarm.on[OCTO_FAULT_CRASH_AT_IO] &=
        programs_enable(&world->options, OCTO_FAULT_CRASH_AT_IO);
}

/* ---- The whole ---- */

void programs_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    struct programs_run *const run = run_of(world);

    world->is_reference = programs_are_reference(&world->options);
    world->draws_no_fault = world->is_reference && !plan_calm(world);
    avoid_begin(world);
    swarm_draw_faults(world);
    kinds_share(world);
    kinds_limit(world);
    cluster_draw(world);
    /* Without kills, the world crashes a majority by power losses. */
    if (!swarm->on[OCTO_FAULT_POWER_LOSS]) {
        swarm->on[OCTO_FAULT_KILL] |= tuning->kinds[OCTO_FAULT_MAJORITY_CRASH] == OCTO_SIM_KIND_ON;
        swarm->on[OCTO_FAULT_MAJORITY_CRASH] &= swarm->on[OCTO_FAULT_KILL];
    }
    swarm_draw_load(world);
    const octo_time_ns time = run->time_ns =
        tuning->engine_values[PROGRAMS_TIME] + strategy_draw(world);
    rates_draw(world);
    strategy_rates(world);
    swarm->faults_from_ns = octo_min_u64(
        FAULTS_FROM_NS, (world->is_reference ? time - REFERENCE_OVERTIME_NS : time) / 4);
    swarm->faults_to_ns = time;
    if (programs_have_disks(&world->options))
        disks_draw(world, kind_of_run(world)->tests_storage);
    KIND_CALL(draw, world);
    kinds_limit(world);
    tuning_apply(world);
    swarm_rates_off(swarm);
    swarm->faults_to_ns = octo_min_u64(swarm->faults_to_ns, time);
    swarm->faults_from_ns = octo_min_u64(swarm->faults_from_ns, swarm->faults_to_ns - 1);
    if (!tuning_has(tuning, OCTO_TUNE_WINDOW) && !run->kind->ends_with_operations)
        swarm->window_ns = octo_min_u64(
            swarm_scaled(world, ITEM_WINDOW, OCTO_SECOND, 4 * OCTO_SECOND), window_most(world));
    swarm->faults_end_ns = time;
    swarm->heal_ns = OCTO_NEVER / 2; /* phases.c has the limits. */
    swarm->client_count = claim_made(world) ? run->client_count : 1;
    swarm->clockless = false;
    swarm->whole_pauses = true;
    swarm->aimed_lines = true;
    swarm->timed_clients = true;
    if (world->is_reference)
        reference_draw(world);
    else if (claim_made(world) && !world->start.shared)
        permanent_draw(world);
    serving_configure(world);
}
