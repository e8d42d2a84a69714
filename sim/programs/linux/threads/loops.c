/* A thread may wait in a loop that changes its state, such as `while not stop: turns += 1`. Alone
 * it never ends, which real time discovers. The thread is then put back to the start of its
 * stretch, and the loop gets a breakpoint. A thread that keeps passing that is *examined*, which
 * gives the registers by which the loop is *recognized* from then on, and its turns are counted. So
 * real time chooses neither where the thread stops nor what counts as its loop.
 *
 * A computation that is only long would never end at that pace. So it runs on, up to a far higher
 * limit (tracer_run). Beyond that it counts as a loop too, and a run in which it has not ended is
 * undecided.
 *
 * A discovery costs seconds, and a repetition of the run. So a loop that only waits is *shared*:
 * all processes with its code get the breakpoint, and are examined without a discovery.
 * If that thread does other work, as in an interpreter, the loop is shared no longer. */
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/programs/tracer/storage.h"
#include "sim/results/patience.h"
#include "sim/scenario/programs.h"

#define LOOPS_MAX       16u /* Each costs seconds. */
#define TURNS           16u /* of a loop in one stretch */
/* A stretch may pass the address of a loop so often. Then it is examined, or runs unwatched. */
#define MISSES          64u
/* Other work may precede a new loop. Each examination that fails doubles the misses, so often. */
#define FAILURES_MOST   11u
#define RECOGNIZED_KEPT 64u
#define CODE_BYTES      256u /* by which the code of a loop is known in another process */

struct known_loop {
    struct loop loop;
    uint64_t space; /* its ID */
    uint64_t event; /* The stretch after this event of the world has shown it. */
    uint64_t code;  /* as code_hash gives it */
};

struct recognized_loop {
    struct loop loop;
    uint64_t space;
    uint32_t item;
};

struct loops {
    struct known_loop items[LOOPS_MAX];
    uint32_t count, known; /* A run that repeats another has the loops before it knows them. */
    bool repeats;
    struct loop examined[LOOPS_MAX]; /* each item, as it was first recognized */
    uint32_t turns, misses_left;     /* in the present stretch */
    /* These are sets of items, as bits. */
    uint32_t shared;
    uint32_t sought;   /* the latest, until it has been recognized */
    uint32_t resumed;  /* The present thread's last stretch has ended in it. */
    uint32_t failures; /* of the examinations since the latest has been found */
    struct recognized_loop recognized[RECOGNIZED_KEPT]; /* a ring */
    uint32_t recognized_count;
};

static struct loops *loops_of(struct linux_model *model)
{
    if (model->loops == NULL)
        model->loops = model_alloc(model, sizeof *model->loops);
    return model->loops;
}

void linux_repeats(struct linux_model *model, const struct linux_model *original)
{
    struct loops *const loops = loops_of(model);

    *loops = (struct loops){.count = original->loops->count, .repeats = true};
    memcpy(loops->items, original->loops->items, sizeof loops->items);
    model->answers = original->answers;
}

/* ---- Shared loops ---------------------------------------------------------------------------- */

/* Returns 0 unless the address is in the code of a file. Unlike memory, that has no breakpoints. */
static uint64_t code_hash(const struct address_space *space, uint64_t address)
{
    const struct map *const map = maps_find(space, address);
    uint8_t code[CODE_BYTES] = {0};

    if (map == NULL || map->inode == NULL || map->shared ||
        (map->protection & (PROT_EXEC | PROT_WRITE)) != PROT_EXEC)
        return 0;
    const uint64_t offset = map->offset + (address - map->start);
    return storage_read(map->inode->handle, offset, code, sizeof code) > 0
               ? octo_hash(code, sizeof code, offset)
               : 0;
}

static bool is_shared(const struct loops *loops, uint32_t number)
{
    return (loops->shared >> number & 1) != 0;
}

static void shared_arm(const struct thread *thread, const struct known_loop *known)
{
    struct address_space *const space = thread->process->space;
    const struct breakpoint *const armed = breakpoint_find(space, known->loop.address);

    if ((armed == NULL || (armed->owners & FOR_LOOP) == 0) && loop_may_wait(thread) &&
        code_hash(space, known->loop.address) == known->code)
        breakpoint_arm(thread, breakpoint_add(space, known->loop.address), FOR_LOOP);
}

/* ---- Examinations ---------------------------------------------------------------------------- */

static bool is_sought(const struct thread *thread, const struct loops *loops)
{
    return loops->sought != 0 && loops->failures < FAILURES_MOST &&
           loops->items[loops->known - 1].space == thread->process->space->id;
}

/* A loop that the thread is known to have is `own`. Any other has to be a mere wait. */
static void item_examine(struct thread *thread, struct loops *loops, uint32_t item, bool own)
{
    struct recognized_loop found = {.space = thread->process->space->id, .item = item};
    const uint32_t bit = 1u << item;
    struct loop known = loops->examined[item];

    if ((loops->sought & bit) != 0) {
        known = loops->items[item].loop;
        known.path = 0; /* It may have depended on how far a counter had got in real time. */
    }
    const bool same = tracer_loop_recognize(thread->tracee, &known, &found.loop);
    const bool waits = same && tracer_loop_only_counts(thread->tracee, &found.loop);

    if (!waits)
        loops->shared &= ~bit;
    else if ((loops->sought & bit) != 0 && loops->items[item].code != 0)
        loops->shared |= bit;
    if (!waits && !(same && own))
        return;
    if ((loops->sought & bit) != 0)
        loops->examined[item] = found.loop;
    loops->sought &= ~bit;
    struct recognized_loop *const kept =
        &loops->recognized[loops->recognized_count++ % RECOGNIZED_KEPT];
    *kept = found;
    thread->loop = &kept->loop;
}

/* Returns false if there is no reason to examine the thread. Otherwise its stretch ends, because a
 * rewind would not undo what this has learnt. The registers of a loop change with its phases, so a
 * thread that was in it a moment ago is examined again. */
static bool thread_examine(struct thread *thread, struct loops *loops)
{
    const bool seeks = is_sought(thread, loops);
    const uint32_t own = (seeks ? loops->sought : 0) | loops->resumed;
    uint32_t here = 0;

    for (uint32_t i = 0; i < loops->known; i++)
        here |= (uint32_t)(loops->items[i].loop.address == tracer_address(thread->tracee)) << i;
    const uint32_t items = here & ((here & own) != 0 ? own : loops->shared);
    if (items == 0 && !seeks)
        return false;
    sites_forget(thread);
    if (items != 0)
        item_examine(thread, loops, 31 - (uint32_t)__builtin_clz(items), (items & own) != 0);
    loops->failures += seeks && thread->loop == nullptr;
    thread->call.address = tracer_address(thread->tracee);
    thread->is_examined = true;
    return true;
}

/* ---- Stretches ------------------------------------------------------------------------------- */

/* Generated code cannot hold a breakpoint, because the program may write it at any time. There the
 * processor watches the latest loop, while its code is there or is about to be generated. */
static void loops_arm(const struct thread *thread, const struct loops *loops)
{
    struct address_space *const space = thread->process->space;

    for (const struct known_loop *known = loops->items; known < loops->items + loops->known;
         known++) {
        const struct loop *const loop = &known->loop;
        const struct map *const map = maps_find(space, loop->address);
        uint8_t code[sizeof loop->code];
        if (is_shared(loops, (uint32_t)(known - loops->items)))
            shared_arm(thread, known);
        if (known->space != space->id || map == NULL)
            continue;
        if (map->inode != NULL && !map->shared)
            breakpoint_arm(thread, breakpoint_add(space, loop->address), FOR_LOOP);
        else if ((is_sought(thread, loops) && known == &loops->items[loops->known - 1]) ||
                 (guest_read(thread, loop->address, code, sizeof code) == 0 &&
                  memcmp(code, loop->code, sizeof code) == 0))
            tracer_watch(thread->tracee, WATCH_OF_LOOPS, loop->address);
    }
}

static void loops_disarm(const struct thread *thread, bool shared_too)
{
    const struct loops *const loops = model_of(thread)->loops;

    tracer_watch(thread->tracee, WATCH_OF_LOOPS, 0);
    for (uint32_t i = 0; loops != NULL && i < loops->known; i++) {
        struct breakpoint *const breakpoint =
            breakpoint_find(thread->process->space, loops->items[i].loop.address);
        if (breakpoint != NULL && (shared_too || !is_shared(loops, i)))
            breakpoint_disarm(thread, breakpoint, FOR_LOOP);
    }
}

void loops_end(struct thread *thread)
{
    loops_disarm(thread, false);
}

/* A run that repeats another goes on only if that has found one more loop. */
static void next_loop_await(const struct thread *thread, struct loops *loops)
{
    struct known_loop next;

    tracer_hand_over(thread->tracee, model_of(thread)->world->hash, &next, sizeof next);
    octo_assert(loops->count < LOOPS_MAX);
    loops->items[loops->count++] = next;
}

void loops_begin(struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    struct loops *const loops = model->loops;
    const struct recognized_loop *const last = (const struct recognized_loop *)thread->loop;

    thread->loop = NULL;
    thread->is_examined = false;
    if (loops == NULL)
        return;
    loops->turns = 0;
    loops->resumed = last != nullptr ? 1u << last->item : 0;
    if (loops->known < loops->count && loops->items[loops->known].event == model->world->events) {
        loops->sought = 1u << loops->known;
        loops->resumed = loops->failures = 0;
        sites_forget(thread);
        if (++loops->known == loops->count && loops->repeats)
            next_loop_await(thread, loops);
    }
    loops->misses_left = MISSES << (is_sought(thread, loops) ? loops->failures : 0);
    loops_arm(thread, loops);
}

bool loop_may_wait(const struct thread *thread)
{
    const struct process *const process = thread->process;

    return process->threads->next != NULL || process->space->storing_count > 0;
}

bool loop_reached(struct thread *thread)
{
    struct loops *const loops = model_of(thread)->loops;

    for (uint32_t i = 0; i < octo_min_u64(loops->recognized_count, RECOGNIZED_KEPT); i++) {
        const struct recognized_loop *const known = &loops->recognized[i];
        if (known->space != thread->process->space->id ||
            !tracer_in_loop(thread->tracee, &known->loop))
            continue;
        thread->loop = ++loops->turns > TURNS ? &known->loop : nullptr;
        return thread->loop != nullptr;
    }
    if (--loops->misses_left != 0)
        return false;
    loops_disarm(thread, true);
    return thread_examine(thread, loops);
}

static void repeat(void *context)
{
    const struct linux_model *const model = context;

    model->settings.observer->repeat(model->world);
}

static void rewind_report(const struct thread *thread)
{
    const char *const changed = input_changed(model_of(thread));
    char place[PLACE_BYTES];

    (void)model_undecided(thread,
                          "computes without a system call in %s, and the run cannot be repeated up "
                          "to that loop: %.160s%s",
                          place_name(thread->process, thread->call.loop.address, place),
                          changed != NULL ? changed : "",
                          changed != NULL ? " has changed meanwhile; run it again"
                                          : "the host lacks resources, the program has a "
                                            "sanitizer, or the run is not deterministic");
}

/* Another discovery would not help with a loop that no examination has recognized. */
static bool is_unrecognized(const struct loops *loops, const struct loop *loop)
{
    return loops->sought != 0 && loops->failures == FAILURES_MOST &&
           loops->items[loops->known - 1].loop.address == loop->address;
}

bool loop_learn(struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    struct loops *const loops = loops_of(model);
    const uint64_t event = model->world->events;

    if (thread->call.loop.address == 0 || loops->repeats || loops->count == LOOPS_MAX ||
        (loops->count > 0 && loops->items[loops->count - 1].event == event) ||
        is_unrecognized(loops, &thread->call.loop))
        return false;
    loops_end(thread);
    sites_forget(thread);
    struct known_loop *const found = &loops->items[loops->count++];
    *found = (struct known_loop){thread->call.loop, thread->process->space->id, event,
                                 code_hash(thread->process->space, thread->call.loop.address)};
    if (!tracer_rewind(thread->tracee,
                       &(struct rewind){model->world->hash, repeat, model, found, sizeof *found})) {
        rewind_report(thread);
        return false;
    }
    loops_begin(thread);
    return true;
}

/* ---- Verdicts -------------------------------------------------------------------------------- */

void loop_report(const struct thread *thread, const struct loop *loop)
{
    const uint64_t address = loop->address != 0 ? loop->address : thread->call.address;
    char place[PLACE_BYTES];

    (void)model_undecided(thread,
                          "computes without a system call in %s, and nothing ends that; "
                          "the limit is %u s, so "
                          "give it less work, or let the loop sleep or call sched_yield%s",
                          place_name(thread->process, address, place), tracer_endless_seconds(),
                          loop->is_early ? PATIENCE_CLAUSE : "");
}

void loops_judge(const struct process *process, bool all)
{
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        if (thread->loop != NULL && (all || !thread->loop->only_waits))
            loop_report(thread, thread->loop);
    }
}

void linux_loops_judge(const struct linux_model *model, bool all)
{
    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        for (const struct process *process =
                 model->computers[i] != NULL ? model->computers[i]->processes : NULL;
             process != NULL; process = process->next) {
            spins_judge(process);
            loops_judge(process, all);
        }
    }
}
