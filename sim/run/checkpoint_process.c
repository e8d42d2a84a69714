/* The runners of a cache of checkpoints. */
#include "sim/decisions/table.h"
#include "sim/results/cost.h"
#include "sim/run/checkpoint_board.h"
#include "sim/world/world.h"

#include <unistd.h>

/* A copy costs about as much as this many events, so no checkpoint follows another sooner. */
#define EVENTS_LEAST 400u

static struct {
    const struct checkpoint_settings *settings;
    struct checkpoint_board *board; /* NULL: this process belongs to no cache. */
    struct octo_world *world;
    uint64_t first_event; /* of this runner */
    bool may_keep;
} own;

static struct holder *slot_find(uint64_t *bytes_left)
{
    struct holder *free_slot = NULL;

    *bytes_left =
        own.settings->memory_bytes - octo_min_u64(own.settings->memory_bytes, sim_resident_bytes());
    for (struct holder *holder = own.board->holders; holder < own.board->holders + HOLDERS_MAX;
         holder++) {
        if (holder->pid == 0)
            free_slot = holder;
        else
            *bytes_left -= octo_min_u64(*bytes_left, holder->bytes);
    }
    return free_slot;
}

/* Returns false if no checkpoint is possible now. */
static bool checkpoint_leave(void)
{
    struct checkpoint_board *const board = own.board;
    struct octo_world *const world = own.world;
    uint64_t bytes;
    struct holder *const holder = slot_find(&bytes);
    const uint64_t bytes_left = bytes;

    own.may_keep = holder != NULL;
    if (holder == NULL)
        return false;
    const char *const why = world->engine->copier->freeze(world, &bytes);
    own.may_keep = bytes <= bytes_left;
    if (why == NULL || !own.may_keep)
        board->last_bytes = bytes + sim_resident_bytes();
    /* It is no news that the cache is full, or that a later moment has to do. */
    if (why != NULL && (own.may_keep ? world->start.shared && board->order.keeps_start
                                     : board->last_bytes > own.settings->memory_bytes))
        (void)snprintf(board->family.why, sizeof board->family.why, "%s", why);
    if (why != NULL)
        return false;
    board->family.why[0] = '\0';
    past_take(&holder->past, world, request_source(&board->request));
    holder->events = own.first_event = world->events;
    holder->bytes = board->last_bytes;
    holder->used = board->runs;
    holder->extras = journal_possible();
    holder->pid = getpid();
    *cost_unwaited_ns() += cost_total_ns();
    if (!holder_become(world, &board->family))
        return true;
    *cost_unwaited_ns() = 0; /* This is another run. */
    world->hooks.omission = board->request.omission;
    if (!past_continue(world, request_source(&board->request)))
        holder_abandon("the plan does not fit into the memory of the copy");
    return true;
}

static bool is_ahead(octo_time_ns time)
{
    return (own.world->plan != NULL ? plan_clock(own.world) : own.world->now) < time;
}

static bool is_just_before(octo_time_ns time, octo_time_ns next)
{
    const struct octo_world *const world = own.world;
    const octo_time_ns due = world->plan != NULL ? plan_shifted(world->plan, time) : time;

    return is_ahead(time) && world->now < due && next >= due;
}

static bool checkpoint_is_due(const struct checkpoint_order *order, octo_time_ns next)
{
    const struct octo_world *const world = own.world;
    const uint64_t events = world->events - own.first_event;

    if (next == world->now || events < EVENTS_LEAST)
        return false;
    if (order->keeps_start && world->start.shared && next >= world->start.ends_ns)
        return true;
    if (is_ahead(order->keeps_from))
        return is_just_before(order->keeps_from, next);
    return is_just_before(order->keeps_until, next) ||
           (is_ahead(order->keeps_until) && order->keeps_every != 0 &&
            events >= order->keeps_every);
}

/* A trace costs time, so only the start has one in any case. */
static struct journal_extras extras_of(const struct checkpoint_order *order, bool is_starting)
{
    return (struct journal_extras){order->extras.trace || is_starting, order->extras.losses};
}

[[noreturn]] void checkpoint_runner(const struct checkpoint_settings *settings,
                                    struct checkpoint_board *board)
{
    const struct checkpoint_order *const order = &board->order;
    struct journal *const journal = settings->journal;
    struct run run;

    own.settings = settings;
    own.board = board;
    *cost_unwaited_ns() = 0;
    past_watch();
    if (journal != nullptr
            ? !journal_open(&run, &board->request, extras_of(order, order->keeps_from != 0))
            : !run_open(&run, &board->request))
        _exit(1);
    struct octo_world *const world = own.world = run.world;
    own.may_keep = world->engine->copier != NULL;
    while (own.may_keep && !world->over &&
           ((order->keeps_start && world->start.shared) || is_ahead(order->keeps_until))) {
        if (journal != nullptr)
            journal_extras_set(world, extras_of(order, is_ahead(order->keeps_from)));
        if (!checkpoint_is_due(order, queue_next_time(world->queue)) || !checkpoint_leave())
            (void)octo_world_step(world);
    }
    run.request = board->request; /* A copy goes on with a later one. */
    if (journal != nullptr) {
        journal_extras_set(world, order->extras);
        journal_finish(&run, &board->result, journal);
    } else {
        run_finish(&run, &board->result);
    }
    holder_children_reap();
    board->result.cpu_ns = *cost_unwaited_ns(); /* The owner adds that of this process. */
    board->done = true;
    _exit(0);
}
