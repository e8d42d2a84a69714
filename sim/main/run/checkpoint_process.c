/* The runners and holders of a cache of checkpoints. */
#include "sim/main/run/checkpoint_board.h"
#include "sim/world/world.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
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

static void why_tell(const char *why)
{
    (void)snprintf(own.board->why, sizeof own.board->why, "%s", why);
}

/* Ends a copy that cannot go on as its original would. The owner then repeats the run from the
 * start. */
static void checkpoint_abandon(const char *why)
{
    why_tell(why);
    _exit(1);
}

static void runner_announce(void)
{
    if (own.settings->runner != NULL)
        *own.settings->runner = getpid();
}

/* ---- Holding --------------------------------------------------------------------------------- */

/* The copies of a program's process are children of the simulator that has started it. */
static void children_reap(void)
{
    while (waitpid(-1, NULL, WNOHANG | __WALL) > 0) {
    }
}

static _Noreturn void holder_end(void)
{
    octo_world_destroy(own.world);
    children_reap();
    _exit(0);
}

/* The new process is a child of the owner, so that any holder can end before any other. */
static bool copy_make(void)
{
    const struct world_copier *const copier = own.world->engine->copier;
    const char *why = copier->split(own.world, own.board->owner);
    const long child = why != NULL
                           ? -1
                           : syscall(SYS_clone, CLONE_PARENT | CLONE_PARENT_SETTID | SIGCHLD, NULL,
                                     &own.board->runner, NULL, NULL);

    if (child < 0) {
        why_tell(why != NULL ? why : "the host lacks processes or memory");
        holder_end();
    }
    if (child > 0)
        return false;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != own.board->owner)
        _exit(1);
    runner_announce();
    if ((why = copier->adopt(own.world, own.board->core, checkpoint_abandon)) != NULL)
        checkpoint_abandon(why);
    return true;
}

/* This returns only in a copy: true in all but the first, which goes on with the same run. */
static bool hold(void)
{
    sigset_t awaited, before;
    bool later = false;

    (void)sigemptyset(&awaited);
    (void)sigaddset(&awaited, HOLDER_COPY);
    (void)sigaddset(&awaited, HOLDER_END);
    (void)sigaddset(&awaited, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &awaited, &before);
    for (int signal = HOLDER_COPY; signal != HOLDER_COPY || !copy_make(); later = true) {
        siginfo_t sender;
        children_reap();
        signal = sigwaitinfo(&awaited, &sender);
        signal = signal > 0 && sender.si_pid == own.board->owner ? signal : 0;
        if (signal == HOLDER_END)
            holder_end();
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return later;
}

/* ---- Running --------------------------------------------------------------------------------- */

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
        why_tell(why);
    if (why != NULL)
        return false;
    board->why[0] = '\0';
    past_take(&holder->past, world, board->order.source);
    holder->events = own.first_event = world->events;
    holder->bytes = board->last_bytes;
    holder->used = board->runs;
    holder->pid = getpid();
    if (hold() && !past_continue(world, board->order.source))
        checkpoint_abandon("the plan does not fit into the memory of the copy");
    return true;
}

static bool checkpoint_is_due(const struct checkpoint_order *order, octo_time_ns next)
{
    const struct octo_world *const world = own.world;
    const uint64_t events = world->events - own.first_event;

    if (next == world->now || events < EVENTS_LEAST)
        return false;
    if (order->keeps_start && world->start.shared && next >= world->start.ends_ns)
        return true;
    return world->now < order->keeps_until &&
           (next >= order->keeps_until ||
            (order->keeps_every != 0 && events >= order->keeps_every));
}

struct octo_world *checkpoint_world(const struct checkpoint_settings *settings,
                                    struct run_source source)
{
    const struct sim_block *const block = settings->block;

    return source.plan != NULL
               ? octo_world_create_planned(block->base, block->size, source.plan, settings->machine)
               : octo_world_create(block->base, block->size, source.options, settings->machine);
}

_Noreturn void checkpoint_runner(const struct checkpoint_settings *settings,
                                 struct checkpoint_board *board)
{
    const struct checkpoint_order *const order = &board->order;

    own.settings = settings;
    own.board = board;
    runner_announce();
    past_watch();
    struct octo_world *const world = own.world = checkpoint_world(settings, order->source);
    if (world == NULL)
        _exit(1);
    own.may_keep = world->engine->copier != NULL;
    while (own.may_keep && !world->over &&
           ((order->keeps_start && world->start.shared) || world->now < order->keeps_until)) {
        if (!checkpoint_is_due(order, queue_next_time(world->queue)) || !checkpoint_leave())
            (void)octo_world_step(world);
    }
    settings->finish(world, board->exchange);
    children_reap();
    board->done = true;
    _exit(0);
}
