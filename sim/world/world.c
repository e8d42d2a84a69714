/* This creates a world in one block, steps it item by item, and copies it. */
#include "sim/faults/exempt.h"
#include "sim/base/host_memory.h"
#include "sim/world/guard.h"
#include "sim/scenario/programs.h"
#include "sim/world/trace_ends.h"
#include "sim/world/sampler.h"

#include <stdarg.h>
#include <stdio.h>
#include <time.h>

#define WORLD_ALIGNMENT 4096u
#define OPERATIONS_MAX  100000u

#define NODES_SALT  0x6e6f6465636f756eull /* "nodecoun" */
#define LENGTH_SALT 0x6c656e67746873ull

/* Address space: a base amount for every world, and an amount that grows with the run (sectors,
 * history). */
#define WORLD_BYTES_BASE          (256ull << 20)
#define WORLD_BYTES_PER_OPERATION 4096ull /* and the same again for each node */

/* typical number of keys whose attempts are counted; mostly messages */
#define KEYS_PER_OPERATION 8u

/* The number of queue items after which a run counts as endless. */
#define ITEMS_BASE          2000000ull
#define ITEMS_PER_OPERATION 100ull  /* and 40 for each node */
#define ITEMS_PER_SECOND    5000ull /* while faults last, for each node */

void octo_sim_options_seed(struct octo_sim_options *options, uint64_t seed)
{
    uint32_t counts[OCTO_SIM_NODES_MAX];
    uint32_t count = 0;

    options->seed = seed;
    for (uint32_t nodes = 1; nodes <= OCTO_SIM_NODES_MAX; nodes++) {
        if ((options->tuning.node_counts & 1u << nodes) != 0)
            counts[count++] = nodes;
    }
    if (count > 0)
        options->node_count = counts[octo_range(octo_mix(seed ^ NODES_SALT), count)];
    const uint32_t *const lengths = options->tuning.operation_counts;
    for (count = 0; count < OCTO_SIM_LENGTHS_MAX && lengths[count] != 0;)
        count++;
    if (count > 0)
        options->operations = lengths[octo_range(octo_mix(seed ^ LENGTH_SALT), count)];
    options->host = octo_sim_host_of(options);
    programs_start_choose(options);
}

static bool options_ok(const struct octo_sim_options *options)
{
    return options->node_count >= 1 && options->node_count <= OCTO_SIM_NODES_MAX &&
           options->operations >= 1 && options->operations <= OPERATIONS_MAX &&
           tuning_ok(&options->tuning);
}

size_t world_bytes(const struct world_engine *engine, const struct octo_sim_options *options)
{
    if (engine == NULL || !options_ok(options))
        return 0;
    const size_t growing =
        options->operations * WORLD_BYTES_PER_OPERATION * (options->node_count + 1);
    return octo_align_up(WORLD_BYTES_BASE + growing + engine->bytes(options), WORLD_ALIGNMENT);
}

/* ---- Creation -------------------------------------------------------------------------------- */

static bool parts_make(struct octo_world *world)
{
    struct octo_arena *const arena = &world->arena;
    world->queue = queue_create(world);
    world->attempts =
        attempts_create(arena, KEYS_PER_OPERATION * (uint64_t)world->options.operations);
    world->network = network_create(arena);
    world->harms = harms_create(arena);
    world->before_strict = octo_arena_alloc(arena, sizeof *world->before_strict);
    if (world->queue == NULL || world->attempts == NULL || world->network == NULL ||
        world->harms == NULL || world->before_strict == NULL || !world->engine->configure(world))
        return false;
    world_faults_update(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!host_create(world, id))
            return false;
        world_at(world, 0, OCTO_ITEM_START, id, 0);
    }
    return world->engine->create(world);
}

struct octo_world *world_create(void *block, size_t size, const struct world_engine *engine,
                                const struct octo_sim_options *options,
                                const struct octo_plan *plan, const struct octo_machine *machine,
                                const struct world_hooks *hooks)
{
    octo_assert((uintptr_t)block % WORLD_ALIGNMENT == 0);
    const size_t bytes = world_bytes(engine, options);
    if (bytes == 0)
        return NULL;
    struct octo_arena arena;
    octo_arena_init(&arena, block, size);
    struct octo_world *const world = octo_arena_alloc(&arena, sizeof *world);
    if (world == NULL)
        return NULL;
    memset(world, 0, sizeof *world);
    world->arena = arena;
    world->options = *options;
    world->options.host = octo_sim_host_of(options);
    world->engine = engine;
    if (hooks != NULL)
        world->hooks = *hooks;
    world->machine = world->program_machine = machine;
    world->start = (struct world_start){programs_start_seed(options), options->seed,
                                        programs_start_is_shared(options), OCTO_NEVER};
    world->options.seed = world->start.seed;
    world->hash = octo_mix(world->start.seed);
    world->items_max =
        ITEMS_BASE + options->operations * (ITEMS_PER_OPERATION + 40ull * options->node_count);
    const size_t before_plan = world->arena.used;
    if (plan != NULL && !plan_install(world, plan))
        return NULL;
    /* The point at which a run exhausts its memory must depend on neither the size of its block nor
     * the length of its plan. */
    world->arena.size = octo_min_u64(world->arena.size, bytes + (world->arena.used - before_plan));
    plan_enter(world);
    if (!parts_make(world))
        return NULL;
    schedule_begin(world);
    steps_begin(world);
    return world;
}

struct octo_world *octo_world_create(void *block, size_t size,
                                     const struct octo_sim_options *options,
                                     const struct octo_machine *machine)
{
    return world_create(block, size, engine_of(options), options, NULL, machine, NULL);
}

struct octo_world *octo_world_create_planned(void *block, size_t size, const struct octo_plan *plan,
                                             const struct octo_machine *machine)
{
    return world_create(block, size, engine_of(&plan->options), &plan->options, plan, machine,
                        NULL);
}

void world_start_end(struct octo_world *world, void (*draw)(struct octo_world *world))
{
    octo_assert(world->start.shared);
    schedule_timed_drop(world);
    world->start.shared = false;
    world->options.seed = world->start.own_seed;
    world->hash = record_chain(world->hash, world->options.seed, 0);
    draw(world);
    world_faults_update(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        host_clock_begin(world, id);
    schedule_timed_queue(world);
    schedule_windows_begin(world);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

/* Handles an item that starts, resumes or crashes a node. */
static void lifecycle_dispatch(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    const struct octo_host_node *const host = &world->hosts[id];
    const bool meant = host->incarnation == item->token;

    if (item->kind == OCTO_ITEM_START) {
        if (!host->up && meant && !steps_affect(world, id, OCTO_SIM_STOP) &&
            !crash_outlasts(world, item))
            host_start(world, id);
    } else if (item->kind == OCTO_ITEM_RESUME) {
        if (host->up && host->paused && !host_is_paused(world, id))
            host_resume(world, id);
    } else if (host->up && meant && !world_faults_off(world) && host_may_crash(world, id)) {
        host_stop(world, id, true);
    }
}

static void fault_dispatch(struct octo_world *world, const struct octo_item *item)
{
    if (world->engine->injector != NULL)
        world->engine->injector->item(world, item);
    else if (item->kind == OCTO_ITEM_SCHEDULE)
        schedule_item(world, item->subject, item->token);
    else if (item->kind == OCTO_ITEM_STEP)
        steps_item(world, item->subject, item->token);
    else
        lifecycle_dispatch(world, item);
}

static void world_dispatch(struct octo_world *world, const struct octo_item *item)
{
    switch (item->kind) {
    case OCTO_ITEM_TIMER:
        host_timer(world, item);
        return;
    case OCTO_ITEM_MESSAGE:
        network_arrive(world, item);
        return;
    case OCTO_ITEM_DISK:
        host_disk(world, item);
        return;
    case OCTO_ITEM_RESUME:
    case OCTO_ITEM_CRASH:
        lifecycle_dispatch(world, item);
        return;
    case OCTO_ITEM_START:
    case OCTO_ITEM_SCHEDULE:
    case OCTO_ITEM_STEP:
        fault_dispatch(world, item);
        return;
    case OCTO_ITEM_FINISH:
        finish_look(world);
        return;
    default:
        world->engine->item(world, item);
    }
}

void world_break(struct octo_world *world, enum octo_property property, const char *format, ...)
{
    char why[VERDICT_REPORT_BYTES];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(why, sizeof why, format, arguments);
    va_end(arguments);
    world->engine->checks->violated(world, property, why);
}

/* Raises the limit on items. Faults may continue for hours, and timers fire meanwhile, so each
 * second earns more items until the healing phase has begun and the earlier disk operations have
 * completed. Returns false if those items are used up as well. */
__attribute__((noinline)) static bool items_add(struct octo_world *world)
{
    const octo_time_ns healed = octo_max_u64(world->quiet_since, world->catching_up.disks_until);
    const uint64_t seconds =
        (world->quiet ? octo_min_u64(world->now, healed) : world->now) / OCTO_SECOND;

    world->items_max +=
        (seconds - world->items_seconds) * ITEMS_PER_SECOND * world->options.node_count;
    world->items_seconds = seconds;
    return world->items <= world->items_max;
}

static void world_advance(struct octo_world *world)
{
    struct octo_item item;
    if (!queue_pop(world->queue, &item)) {
        finish_stuck(world, "nothing is left to happen, and the run is not over");
        return;
    }
    if (++world->items > world->items_max - STALL_TALLY_ITEMS) {
        stall_count(world, &item);
        if (world->items > world->items_max && !items_add(world)) {
            finish_endless(world);
            return;
        }
    }
    octo_assert(item.time >= world->now);
    if (text_watched(world))
        trace_expiries_write(world, item.time);
    sampler_advance(world, item.time);
    world->now = item.time;
    world->events_before = world->events;
    if (world->plan != NULL)
        plan_time_reached(world);
    world_dispatch(world, &item);
    if (text_watched(world) && !world->over)
        trace_ends_write(world);
}

/* Steps until the run is over, event `until` has been reached, or `items` items have been handled.
 * It is not inlined, because a function that calls setjmp keeps almost nothing in registers. */
__attribute__((noinline)) static void world_go(struct octo_world *world, uint64_t until,
                                               uint64_t items)
{
    const uint64_t items_end =
        items > UINT64_MAX - world->items ? UINT64_MAX : world->items + items;

    while (!world->over && world->events < until && world->items < items_end)
        world_advance(world);
}

/* Calls world_go, and turns a failed assertion into a verdict. */
static void world_guarded(struct octo_world *world, uint64_t until, uint64_t items)
{
    jmp_buf jump;
    if (setjmp(jump) != 0) {
        char why[VERDICT_REPORT_BYTES];
        const bool machine = guard_blames(panic_text(), why);
        world->over = true;
        world->culprit = (struct plan_bytes){guard_place()->command, guard_place()->size};
        if (host_memory_ran_out())
            world->engine->checks->undecided(
                world, "the simulator lacks memory for the plan, which is incomplete");
        else
            world_break(world, machine ? OCTO_PROPERTY_MACHINE : OCTO_PROPERTY_ASSERT, "%s",
                        machine ? why : panic_text());
        text_interrupted(world, guard_place()->node);
        guard_enter(NULL);
        return;
    }
    guard_enter(world);
    plan_enter(world);
    panic_arm(&jump);
    world_share(world, OCTO_SHARE_OTHER);
    world_go(world, until, items);
    world_share(world, OCTO_SHARE_COUNT);
    panic_arm(NULL);
    guard_enter(NULL);
}

bool octo_world_step(struct octo_world *world)
{
    world_guarded(world, UINT64_MAX, 1);
    return !world->over;
}

void octo_world_run(struct octo_world *world, uint64_t until)
{
    world_guarded(world, until, UINT64_MAX);
}

bool octo_world_over(const struct octo_world *world)
{
    return world->over;
}

uint64_t octo_world_hash(const struct octo_world *world)
{
    return world->hash;
}

uint64_t octo_world_events(const struct octo_world *world)
{
    return world->events;
}

/* This clock measures the simulator itself, and nothing in a world depends on it. Time under
 * OCTO_SHARE_COUNT is not charged to any share. */
enum octo_sim_share world_share_slow(struct octo_world *world, enum octo_sim_share share)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    const uint64_t now = (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_nsec;
    const enum octo_sim_share before = world->share_current;
    if (before < OCTO_SHARE_COUNT && world->share_since_ns != 0)
        world->share_ns[before] += now - world->share_since_ns;
    world->share_current = share;
    world->share_since_ns = now;
    return before;
}

/* ---- Copies ---------------------------------------------------------------------------------- */

size_t octo_world_used(const struct octo_world *world)
{
    return world->arena.used;
}

void octo_world_save(const struct octo_world *world, void *copy)
{
    octo_memory_unpoison(world, world->arena.used);
    memcpy(copy, world, world->arena.used);
}

void octo_world_restore(struct octo_world *world, const void *copy, size_t used)
{
    octo_memory_unpoison(world, used); /* The arena unpoisons the rest when it hands that out. */
    memcpy(world, copy, used);
    octo_assert(world->arena.base == (uint8_t *)world);
    octo_assert(world->arena.used == used);
}
