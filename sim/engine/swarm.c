/* This draws the swarm configuration for a user's engine, and injects its restarts and actions.
 *
 * The world's draws suit a system with a timeout of 200 ms and runs of 1000 operations. Here their
 * times are scaled to the engine's timeout, and faults are denser because runs are shorter.
 */
#include "sim/engine/node.h"
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"

#include <inttypes.h>

#define WORLD_TIMEOUT_NS  (200 * OCTO_MS)
#define TICKS_PER_TIMEOUT 10u
#define HEAL_TIMEOUTS     100u
#define AT_LEADER_PPM     875000u

/* These are details of DRAWING decisions. */
enum {
    ITEM_TERMINATE = 200,
    ITEM_ALLOCATION,
    ITEM_CLIENTS,
    ITEM_PACE,
    ITEM_BURST,
    ITEM_PATIENCE,
    ITEM_TUNABLE,
    ITEM_ACTION_ON,
    ITEM_ACTION_RATE = ITEM_ACTION_ON + OCTO_ENGINE_ACTIONS_MAX,
    ITEM_CRASH_AT_IO_ON = ITEM_ACTION_RATE + OCTO_ENGINE_ACTIONS_MAX,
    ITEM_CRASH_AT_IO_RATE,
};

static bool setting_given(const struct octo_world *world, uint32_t setting, uint64_t *value)
{
    *value = world->options.tuning.engine_values[setting];
    return (world->options.tuning.engine_set >> setting & 1) != 0;
}

static octo_time_ns tick_ns(const struct octo_world *world)
{
    return user_of(world)->table->timeout_ns / TICKS_PER_TIMEOUT;
}

/* Each doubling of the distance from `least` is equally likely. */
static uint64_t tunable_draw(struct octo_world *world, const struct octo_tunable *tunable)
{
    const uint64_t bits = swarm_bits(world, ITEM_TUNABLE, (uint32_t)name_hash(tunable->name));
    const uint64_t count = tunable->most - tunable->least + 1;
    const uint64_t from = 1ull << octo_range(bits, 64 - (uint64_t)__builtin_clzll(count));
    const uint64_t width = octo_min_u64(from, count - from + 1);

    return tunable->least + from - 1 + octo_range(octo_mix(bits), width);
}

static void settings_draw(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);
    const struct octo_key key = {.purpose = OCTO_DECIDE_ENGINE, .detail = ENGINE_REORDERING};
    uint64_t value;

    for (uint32_t i = 0; i < OCTO_ENGINE_TUNABLES_MAX && user_setting(i) != NULL; i++) {
        const struct octo_tunable *const tunable = &user->table->tunables[i];
        if (!setting_given(world, i, &value))
            value = tunable_draw(world, tunable);
        user->tunables[i] = plan_setting(world, (uint8_t)(PLAN_SETTING_TUNABLE + i), value,
                                         tunable->least, tunable->most);
    }
    for (uint32_t i = 0; i < OCTO_ENGINE_ACTIONS_MAX && user->table->actions[i] != NULL; i++) {
        if (setting_given(world, SETTING_ACTIONS + i, &value))
            user->action_ppm[i] =
                value == 0 ? 0 : (uint32_t)octo_min_u64(tick_ns(world) * 1000000 / value, 1000000);
        else if (swarm_chance(world, (uint8_t)(ITEM_ACTION_ON + i), 500000))
            user->action_ppm[i] =
                (uint32_t)swarm_scaled(world, (uint8_t)(ITEM_ACTION_RATE + i), 20000, 300000);
    }
    uint32_t ppm = world->options.faults == OCTO_SIM_FAULTS_SWARM ? 500000 : 0;
    if (setting_given(world, SETTING_REORDERING, &value) ||
        (value = world->options.faults == OCTO_SIM_FAULTS_ALL) != 0)
        ppm = value != 0 ? 1000000 : 0;
    world->swarm.ordered =
        user_setting(SETTING_REORDERING) == NULL || !world_chance(world, &key, ppm, false, &value);
    user->causes = world->swarm.ordered ? 0 : OCTO_SURVIVES_REORDERING;
}

/* What a scenario has set is not scaled. */
static void times_scale(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const struct {
        enum octo_tune tune;
        octo_time_ns *time;
        uint64_t percent;
    } times[] = {
        {OCTO_TUNE_WINDOW, &swarm->window_ns, 50},
        {OCTO_TUNE_DOWN, &swarm->down_ns, 100},
        {OCTO_TUNE_CUT, &swarm->cut_ns, 100},
        {OCTO_TUNE_PAUSE, &swarm->pause_ns, 150},
        {OCTO_TUNE_DAMAGE, &swarm->damage_ns, 100},
        {OCTO_TUNE_LATENCY, &swarm->latency_base_ns, 100},
        {OCTO_TUNE_JITTER, &swarm->latency_jitter_ns, 100},
        {OCTO_TUNE_DELAY, &swarm->delay_ns, 25},
        {OCTO_TUNE_DISK_LATENCY, &swarm->disk_latency_ns, 300},
        {OCTO_TUNE_DISK_JITTER, &swarm->disk_jitter_ns, 300},
        {OCTO_TUNE_STALL, &swarm->disk_stall_ns, 200},
        {OCTO_TUNE_GIVE_UP, &swarm->give_up_ns, 50},
    };
    const uint64_t timeout_us = user_of(world)->table->timeout_ns / 1000;

    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++) {
        if (!tuning_has(&world->options.tuning, times[i].tune))
            *times[i].time = 1 + *times[i].time * times[i].percent / 100 * timeout_us /
                                     (WORLD_TIMEOUT_NS / 1000);
    }
    if (world->options.tuning.rates_ppm[OCTO_FAULT_DISK_STALL] == 0)
        swarm->disk_stall_ppm *= 10;
}

static void pace_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    const octo_time_ns timeout = user_of(world)->table->timeout_ns;
    const uint64_t operations = world->options.operations;
    octo_time_ns duration = operations * swarm_between(world, ITEM_PACE, timeout / 10, timeout / 4);

    swarm->client_count = (uint32_t)swarm_scaled(world, ITEM_CLIENTS, 2, 12);
    swarm->burst_operations = (uint32_t)swarm_between(world, ITEM_BURST, 0, 2);
    swarm->timeout_ns = swarm_between(world, ITEM_PATIENCE, timeout, 3 * timeout) +
                        8 * (swarm->latency_base_ns + swarm->disk_latency_ns);
    duration = octo_max_u64(duration, steps_end_ns(tuning) + (tuning->step_count > 0) * timeout);
    tune_small(tuning, OCTO_TUNE_CLIENTS, &swarm->client_count);
    tune_small(tuning, OCTO_TUNE_BURST, &swarm->burst_operations);
    tune_wide(tuning, OCTO_TUNE_TIMEOUT, &swarm->timeout_ns);
    tune_wide(tuning, OCTO_TUNE_DURATION, &duration);
    swarm->think_ns = 1 + duration * swarm->client_count / operations;
    swarm->burst_ns = swarm->think_ns * swarm->burst_operations;
    swarm->faults_end_ns = duration + duration / 2 + 5 * timeout;
    swarm->heal_ns = HEAL_TIMEOUTS * timeout +
                     100 * (swarm->latency_base_ns + swarm->disk_latency_ns) +
                     4 * (swarm->timeout_ns + swarm->delay_ns + swarm->disk_stall_ns) +
                     2 * (swarm->think_ns + swarm->burst_ns);
}

/* Most bugs of a store show only if the power fails between two of its calls. So nearly every run
 * with faults has that one, and at a higher rate than Octo's own nodes, which write far more. */
static void crashes_at_io_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    bool faulty = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        faulty |= swarm->on[fault];
    if (faulty && world->options.faults != OCTO_SIM_FAULTS_NONE &&
        !kind_set_has(swarm->off, OCTO_FAULT_CRASH_AT_IO) &&
        world->options.tuning.kinds[OCTO_FAULT_CRASH_AT_IO] == OCTO_SIM_KIND_DRAWN &&
        user_survives(OCTO_FAULT_CRASH_AT_IO) && swarm_chance(world, ITEM_CRASH_AT_IO_ON, 800000))
        swarm->on[OCTO_FAULT_CRASH_AT_IO] = true;
    swarm->crash_at_io_ppm = (uint32_t)swarm_scaled(world, ITEM_CRASH_AT_IO_RATE, 1000, 16000);
}

bool user_configure(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    struct user_engine *const user = octo_arena_alloc(&world->arena, sizeof *user);

    if (user == NULL)
        return false;
    world->engine_state = memset(user, 0, sizeof *user);
    user->table = user_engine();
    user_table_choose(world, false);
    swarm_draw_faults(world);
    /* The world gives these two a power loss as their means, which the engine may not survive. */
    if (!swarm->on[OCTO_FAULT_POWER_LOSS] && !swarm->on[OCTO_FAULT_KILL]) {
        swarm->on[OCTO_FAULT_CRASH_IN_RECOVERY] = false;
        swarm->on[OCTO_FAULT_MAJORITY_CRASH] = false;
    }
    crashes_at_io_draw(world);
    swarm->terminate_ppm = (uint32_t)swarm_scaled(world, ITEM_TERMINATE, 3000, 50000);
    swarm->allocation_ppm = (uint32_t)swarm_scaled(world, ITEM_ALLOCATION, 100, 20000);
    swarm_draw_load(world);
    times_scale(world);
    pace_draw(world);
    settings_draw(world);
    swarm->election_ns = user->table->timeout_ns;
    swarm->calls_ppm = 0;
    swarm->clockless = false;
    swarm->whole_pauses = true;
    if (claim_made(world))
        permanent_draw(world);
    else if (user_claim()->made)
        case_not_judged(world, CHECK_AVAILABILITY);
    if (tuning_has(&world->options.tuning, OCTO_TUNE_LULL))
        fault_free_draw(world);
    return true;
}

void user_settings_trace(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);
    struct text_line line;

    if (!user->announced && text_watched(world)) {
        text_begin(world, 0, "engine", &line);
        text_add(&line, "%s", user->table->name);
        for (uint32_t i = 0; i < OCTO_ENGINE_TUNABLES_MAX && user_setting(i) != NULL; i++)
            text_add(&line, " %s=%" PRIu64, user_setting(i), user->tunables[i]);
        text_end(world, &line);
    }
    user->announced = true;
}

/* ---- Restarts and actions -------------------------------------------------------------------- */

struct action {
    uint32_t number;
    uint64_t random;
};

static void action_body(struct octo_at *at, void *context)
{
    const struct action *const action = context;

    user_of(at->world)->table->act(at->node, action->number, action->random);
}

/* Decides whether something happens in this tick, and returns the node that it happens to. */
static struct octo_at *tick_fault_occurs(struct octo_world *world, uint8_t detail, uint64_t tick,
                                         uint32_t ppm, uint64_t *bits)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_ENGINE, .detail = detail, .identity = {tick}};

    if (world->over || (ppm == 0 && world->plan == NULL) ||
        !world_chance(world, &key, ppm, false, bits))
        return NULL;
    const uint64_t target = octo_mix(*bits + 1);
    octo_node_id id = host_leader(world);
    if (id == 0 || !octo_strikes(target, detail == ENGINE_RESTART ? 500000 : AT_LEADER_PPM))
        id = 1 + (octo_node_id)octo_range(octo_mix(target), world->options.node_count);
    struct octo_at *const at = &user_of(world)->nodes[id];
    return at->host->up && !at->stopping && !host_is_paused(world, id) ? at : NULL;
}

static void tick_inject(struct octo_world *world, uint64_t tick)
{
    struct user_engine *const user = user_of(world);
    uint64_t bits;

    for (uint32_t i = 0; i < OCTO_ENGINE_ACTIONS_MAX && user->table->actions[i] != NULL; i++) {
        struct octo_at *const at = tick_fault_occurs(world, (uint8_t)(ENGINE_ACTION + i), tick,
                                                     user->action_ppm[i], &bits);
        if (at == NULL)
            continue;
        user->causes |= 1u << (CAUSE_ACTIONS + i);
        octo_at_event(at, ITEM_TICK, bits);
        text_request(world, at->id, "action", "%s", user->table->actions[i]);
        octo_at_step(at, "'act'", action_body, &(struct action){i, octo_mix(bits + 2)});
    }
    if (!user_survives(OCTO_FAULT_TERMINATE))
        return;
    struct octo_at *const at =
        tick_fault_occurs(world, ENGINE_RESTART, tick, world->swarm.terminate_ppm, &bits);
    if (at != NULL && octo_at_may_crash(world, at->id)) {
        record_fault(world, OCTO_FAULT_TERMINATE, at->id, 0, at->host->incarnation);
        octo_at_stop(at, crash_down(world, octo_mix(bits + 2)));
    }
}

void user_ticks_begin(struct octo_world *world)
{
    if (user_of(world)->table->act != NULL || user_survives(OCTO_FAULT_TERMINATE))
        world_at(world, tick_ns(world), ITEM_TICK, 0, 1);
}

void user_ticks_item(struct octo_world *world, uint64_t tick)
{
    if (!world_faults_off(world))
        tick_inject(world, tick);
    if (!world->quiet)
        world_at(world, world->now + tick_ns(world), ITEM_TICK, 0, tick + 1);
}
