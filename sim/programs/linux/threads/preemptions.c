/* A thread is preempted at a site (sites.c), at the start of a stretch, or a few instructions after
 * either. So is a process after an operation on files that it shares. Each preemption is a
 * decision.
 *
 * As in PCT (Burckhardt and others, 2010), threads keep their order except at a few points, where
 * one drops to the lowest priority: the others then run for as long as they can, up to a delay. The
 * length of a run is not known beforehand, so the chance of a point falls with the number of
 * earlier ones, and with how often the thread has been at the same place. */
#include "sim/faults/exempt.h"
#include "sim/faults/roles.h"
#include "sim/plan/preemptions.h"
#include "sim/programs/linux/callers.h"
#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/programs/linux/files/files.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>

#define DELAY_MOST_NS  PREEMPTION_MOST_NS /* A longer one is a fault. */
#define LATE_WAKES     16u
#define STALL_EVERY_NS (4 * OCTO_SECOND) /* on one node, at most */
#define STORE_STEPS    64u               /* in search of the next store */
#define YOUNG_STOPS    6u         /* The first stretches of a thread lead into its own function. */
#define HEAT           16u        /* of one preemption */
#define HALF_HEAT      (8 * HEAT) /* This much leaves a quarter of the chance. */
#define TEST_COOLING   8u /* A program that is tested alone bears so many times as much at sites. */
#define CALM_SEEDS     12u             /* One seed in so many preempts nothing. */
#define DELAYS_FREE_NS (200 * OCTO_MS) /* A process may lose this, and an eighth of its time. */
#define CERTAIN_PPM    1000000u
#define CALLER_WORDS   8u
#define SYSCALL_BYTES  2u

struct preemption {
    enum preemption_how how;
    uint64_t steps;
    octo_time_ns delay;
};

void preemptions_style(struct linux_model *model, uint64_t bits)
{
    static const uint32_t firsts[] = {40000,  100000, 200000, 200000,
                                      330000, 500000, 750000, 750000},
                          leasts[] = {1000, 5000, 5000, 30000};

    model->preempts_first_ppm = bits / 128 % CALM_SEEDS == 0 ? 0 : firsts[bits % 8];
    model->preempts_least_ppm = leasts[bits / 8 % 4];
    model->yields_in_four = (uint32_t)(bits / 32 % 4);
}

bool preemptions_are_drawn(const struct linux_model *model)
{
    return model->settings.preempts &&
           (model->preempts_first_ppm != 0 || locks_are_aimed_at(model)) &&
           (!plan_calm(model->world) || plan_branched(model->world));
}

/* Returns the chance at the nth visit of a place. A shared start only finds the sites, so that a
 * plan can lose all its preemptions and still have the same start. */
static uint32_t chance_ppm(const struct linux_model *model, uint64_t nth, uint64_t heat)
{
    const uint64_t ppm = octo_max_u64(model->preempts_first_ppm / nth, model->preempts_least_ppm);

    if (!preemptions_are_drawn(model) || model->world->start.shared)
        return 0;
    return (uint32_t)(ppm * HALF_HEAT / (HALF_HEAT + heat) * HALF_HEAT / (HALF_HEAT + heat));
}

/* ---- What happens ---------------------------------------------------------------------------- */

/* Returns a number from `least` to least << doublings, each doubling with the same chance. */
static uint64_t scale_draw(uint64_t bits, uint64_t least, uint32_t doublings)
{
    const uint64_t base = least << octo_range(bits, doublings);

    return base + octo_range(octo_mix(bits), base);
}

/* Returns the time by which a stall that is a fault must end, which is now if there can be none. */
static octo_time_ns stall_limit(const struct computer *computer)
{
    const struct octo_world *const world = computer->model->world;

    if ((computer->node == 0 ? !client_may_stall(computer) : computer->spared) ||
        world_faults_off(world))
        return world->now;
    return plan_calm(world) ? octo_min_u64(world->faults_until, plan_quiet_ns(world))
                            : world->faults_until;
}

static octo_time_ns delay_draw(const struct computer *computer, uint64_t bits)
{
    const struct octo_world *const world = computer->model->world;
    const octo_time_ns limit = stall_limit(computer);
    const uint64_t rest = octo_mix(bits);

    if (bits % 16 == 0 && computer->node != 0 && limit > world->now + DELAY_MOST_NS &&
        world->swarm.on[OCTO_FAULT_PAUSE] &&
        (roles_allowed(world, TARGET_PAUSE) >> computer->node & 1) != 0 &&
        world->now >= computer->stalls_from)
        return octo_min_u64(scale_draw(rest, DELAY_MOST_NS, 9) / US * US, limit - world->now);
    return bits % 4 == 1 ? scale_draw(rest, 4, 11) * US
                         : (1 + octo_range(rest, DELAY_MOST_NS / US)) * US;
}

/* A program must not miss its timeouts just because its delays add up. Beyond an allowance they
 * are much shorter, which still changes the order of threads. Generated code has its own allowance,
 * because a JVM spends the other before it runs the program. */
static octo_time_ns delay_allow(const struct thread *thread, enum point point,
                                const struct preemption *drawn)
{
    octo_time_ns *const delayed_ns =
        &thread->process->space->threads.delayed_ns[point == POINT_GENERATED];
    const uint64_t age = computer_clock(thread->computer) - thread->process->started_ns;

    if (drawn->delay > DELAY_MOST_NS)
        return drawn->delay;
    const octo_time_ns delay =
        *delayed_ns < DELAYS_FREE_NS + age / 8 ? drawn->delay : drawn->delay / US / 32 * US;
    *delayed_ns += delay * (drawn->how == HOW_LATE ? LATE_WAKES : 1);
    return delay;
}

/* A stalled goroutine keeps one of Go's two processors. While the other is free, a stall lets all
 * other goroutines run, and is exact. Once it is taken, only a yield lets them. */
static bool goroutine_yields(const struct thread *thread, uint64_t bits)
{
    bool is_second = false;

    for (const struct thread *other = thread->process->threads; other != NULL; other = other->next)
        is_second |= other != thread && other->call.kind == STOP_PREEMPTED &&
                     tracer_goroutine(other->tracee) != 0;
    return bits % 16 < model_of(thread)->yields_in_four * (is_second ? 4 : 1) &&
           tracer_goroutine(thread->tracee) != 0;
}

/* An atomic instruction is preempted most often just before or just after it. */
static struct preemption preemption_draw(const struct thread *thread, enum point point,
                                         bool before_call, uint64_t bits)
{
    const bool at_site = point != POINT_START;
    const uint64_t how = octo_mix(bits + 1), where = octo_mix(bits + 2), far = octo_mix(where);
    struct preemption drawn = {HOW_STALL, 0, delay_draw(thread->computer, octo_mix(bits + 3))};

    /* Only its calls matter to other processes. */
    if (thread->process->threads->next == NULL || before_call)
        drawn.steps = 0;
    else if (at_site && thread->process->space->threads.is_go && goroutine_yields(thread, how >> 8))
        drawn = (struct preemption){HOW_YIELD, 0, 0};
    else if (!at_site && how % 8 == 0)
        drawn = (struct preemption){HOW_LATE, 0, scale_draw(far, 31, 6) * US};
    else if (at_site && thread->process->space->threads.is_go) /* Its calls are sites too. */
        drawn.steps = where % 8 < 4 ? 0 : where % 8 < 6 ? 1 : scale_draw(far, 2, 6);
    else if (at_site)
        drawn.steps = where % 8 < 3 ? 0 : where % 8 < 5 ? 1 : scale_draw(far, 2, 6);
    else if (!thread->process->space->threads.is_go) /* Its calls are deep in its runtime. */
        drawn.steps = where % 8 == 0 ? 0 : scale_draw(far, 16, 5);
    /* A plain race ends with a store. Only a test may go into debt for the search. */
    if (drawn.steps > 1 && how / 8 % 4 != 0 &&
        (thread->computer->credit > 0 || model_of(thread)->settings.tests_threads))
        drawn.how = HOW_STORE;
    const bool is_client = client_may_stall(thread->computer);
    const octo_time_ns stall_ns = is_client ? client_stall_draw(thread, octo_mix(bits + 4))
                                            : stall_draw(thread, point, octo_mix(bits + 4));
    if (stall_ns != 0)
        drawn = (struct preemption){drawn.how == HOW_STORE ? HOW_STORE : HOW_STALL, drawn.steps,
                                    stall_ns};
    if (stall_ns != 0 &&
        (is_client ? octo_mix(bits + 5) % 2 == 0 : stall_takes_process(thread, octo_mix(bits + 5))))
        drawn = (struct preemption){HOW_PROCESS, 0, stall_ns};
    drawn.delay = delay_allow(thread, point, &drawn);
    return drawn;
}

/* The line of a plan replaces what was drawn. */
static struct preemption preemption_settle(const struct thread *thread, struct preemption drawn)
{
    struct octo_world *const world = model_of(thread)->world;

    drawn.how = (enum preemption_how)world_value(world, VALUE_HOW, drawn.how);
    drawn.steps =
        world_value(world, VALUE_STEPS, sites_afford_steps(thread->computer, drawn.steps));
    drawn.delay = world_value(world, VALUE_DELAY, drawn.delay);
    return drawn;
}

/* Returns the delay, as far as the faults allow it. */
static octo_time_ns stall_record(struct computer *computer, octo_time_ns delay)
{
    struct octo_world *const world = computer->model->world;
    const octo_time_ns until = octo_min_u64(world->now + delay, stall_limit(computer));

    if (test_kind_of(computer->model->settings.inputs)
            ->has_stalls) { /* Its stalls last as it does. */
        world->faults[OCTO_FAULT_PAUSE] += delay > DELAY_MOST_NS;
        return delay;
    }
    if (until <= world->now + DELAY_MOST_NS)
        return octo_min_u64(delay, DELAY_MOST_NS);
    world->faults[OCTO_FAULT_PAUSE] += computer->node == 0;
    if (computer->node != 0) {
        harms_add(world, computer->node, HARM_PAUSE, until);
        computer->stalls_from = until + STALL_EVERY_NS;
    }
    return until - world->now;
}

octo_time_ns linux_stalled_until(const struct linux_model *model, uint32_t node)
{
    return octo_max_u64(model->computers[node]->stalls_from, STALL_EVERY_NS) - STALL_EVERY_NS;
}

static void preemption_trace(const struct thread *thread, const struct preemption *preemption)
{
    const struct computer *const computer = thread->computer;
    char what[96] = "lets other goroutines run first", where[2 * PLACE_BYTES + 16];

    if (!text_watched(computer->model->world))
        return;
    if (preemption->how != HOW_YIELD)
        (void)snprintf(what, sizeof what, "%s %" PRIu64 ".%03" PRIu64 " ms",
                       preemption->how == HOW_LATE      ? "gets a low priority, and runs late by"
                       : preemption->how == HOW_PROCESS ? "is stalled with its process for"
                                                        : "is preempted for",
                       (uint64_t)(preemption->delay / OCTO_MS),
                       (uint64_t)(preemption->delay / US % 1000));
    thread_place(thread, where, sizeof where);
    thread_callers_trace(thread, "delay");
    text_request(computer->model->world, computer->node,
                 preemption->delay > DELAY_MOST_NS ? "stall" : "preempt",
                 "%s%sthread %d (%s) %s in %s", computer->node != 0 ? "" : computer->name,
                 computer->node != 0 ? "" : " ", thread->id, thread->name, what, where);
}

/* To name a place reads symbols, which only the replay of a test has the time for. */
static void preemption_tell(const struct thread *thread, const struct preemption *preemption)
{
    const struct octo_world *const world = thread->computer->model->world;
    char text[CALLERS_TEXT_BYTES] = "", place[PLACE_BYTES];

    if (world->plan != NULL && world->hooks.diagnostics.output != NULL) {
        (void)snprintf(text, sizeof text, "%s was %s",
                       preemption->how == HOW_YIELD     ? "a goroutine"
                       : preemption->how == HOW_PROCESS ? "a process"
                                                        : "a thread",
                       preemption->delay > DELAY_MOST_NS ? "stalled" : "delayed");
        if (!thread_callers_append(thread, "delay", 1, text))
            (void)snprintf(text + strlen(text), sizeof text - strlen(text), " in %.120s",
                           thread_own_place(thread, place));
        else if (strstr(text, " at ") != NULL && strrchr(text, ':') != NULL)
            *strrchr(text, ':') = '\0'; /* The lines of one function count as one place. */
    }
    clue_tell(thread->computer, CLUE_DELAYED, text);
}

static void store_approach(struct thread *thread)
{
    for (uint32_t i = 0; i < STORE_STEPS && !thread_access(thread).stores && thread_execute(thread);
         i++)
        thread->computer->credit -= STEP_COST;
}

static void thread_preempt(struct thread *thread, struct preemption preemption)
{
    for (uint64_t i = 0; i < preemption.steps && thread_execute(thread); i++) {
    }
    if (preemption.how == HOW_STORE)
        store_approach(thread);
    if (preemption.how == HOW_YIELD) {
        tracer_goroutine_yield(thread->tracee);
        preemption.delay = 0;
    } else if (preemption.how == HOW_LATE) {
        thread->late_ns = preemption.delay = octo_min_u64(preemption.delay, DELAY_MOST_NS);
        thread->late_wakes = LATE_WAKES;
    } else {
        preemption.delay = stall_record(thread->computer, preemption.delay);
    }
    if (preemption.how == HOW_PROCESS)
        thread->process->held_until = model_of(thread)->world->now + preemption.delay;
    preemption_trace(thread, &preemption);
    preemption_tell(thread, &preemption);
    if (preemption.delay != 0)
        thread_delay(thread, preemption.delay);
    thread->call.kind = STOP_PREEMPTED;
    thread->call.address = tracer_address(thread->tracee);
}

static void preempt_as(struct thread *thread, const struct octo_key *key, struct preemption drawn)
{
    const struct preemption preemption = preemption_settle(thread, drawn);

    if (named_follow_begins(thread, key)) {
        thread_preempt(thread, (struct preemption){HOW_STALL, preemption.steps, 0});
        return;
    }
    named_place_tell(thread, key);
    thread_preempt(thread, preemption);
    named_place_tell(thread, key);
}

static void preempt_by_key(struct thread *thread, enum point point, const struct octo_key *key,
                           uint64_t bits)
{
    const struct preemption drawn =
        preemption_draw(thread, point, key->detail == PLAN_PREEMPTION_BEFORE_SYSCALL, bits);

    thread->process->space->threads.heat[point] += HEAT;
    preempt_as(thread, key, drawn);
}

static bool preempt_by_name(struct thread *thread, struct breakpoint *site)
{
    struct preemption given = {HOW_STALL, 0, 0};
    const struct octo_plan_line *const line = named_site_hit(thread, site, &given.delay);

    if (line == NULL)
        return false;
    if (plan_line_has(line, VALUE_HOW))
        given.how = (enum preemption_how)plan_line_value(line, VALUE_HOW);
    if (plan_line_has(line, VALUE_STEPS))
        given.steps = plan_line_value(line, VALUE_STEPS);
    thread->held_at = site->address;
    model_of(thread)->world->had.of[FAULT_CLASS_THREAD]++;
    thread_preempt(thread, given);
    return true;
}

/* ---- Where it happens ------------------------------------------------------------------------ */

static struct octo_key stretch_key(const struct thread *thread, uint8_t detail)
{
    return (struct octo_key){.purpose = OCTO_DECIDE_PREEMPTION,
                             .detail = detail,
                             .actor = thread->computer->actor,
                             .incarnation = thread->computer->incarnation,
                             .identity = {(uint64_t)thread->id, thread->steps}};
}

void linux_stall_caller(struct linux_model *model, uint32_t node, octo_time_ns length_ns)
{
    struct thread *const thread = caller_find(model->computers[node]);

    if (thread != nullptr)
        thread->forced_ns = length_ns;
}

bool preemption_at_start(struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    uint32_t *const heat = thread->process->space->threads.heat;
    const struct octo_key key = stretch_key(thread, 0);
    uint64_t bits;

    const bool alone = thread->process->threads->next == NULL;
    const bool shares = file_use_is_shared(thread);
    const bool stalls =
        test_kind_of(model->settings.inputs)->has_stalls || client_may_stall(thread->computer);
    if (alone && !shares && !stalls && !model->world->is_reference)
        return false;
    if (alone && stalls)
        named_sites_arm_alone(thread);
    const bool began = !alone && sites_prepare(thread);
    for (uint32_t i = 0; began && i < POINTS; i++)
        heat[i] -= model->settings.tests_threads ? heat[i] / 2 : heat[i] / 16;
    const bool is_young = thread->steps < YOUNG_STOPS && !thread->process->space->threads.is_go;
    const uint32_t ppm = shares     ? chance_ppm(model, 1 + thread->process->uses++ / 4, 0)
                         : alone    ? 0
                         : is_young ? chance_ppm(model, 1, heat[POINT_START] / 8)
                                    : chance_ppm(model, 2 + thread->steps / 2, heat[POINT_START]);
    /* A reading of the counter also takes the chances of those that will be no stops. */
    const uint64_t chances =
        1 + (thread->call.kind == STOP_COUNTER ? thread->computer->clock->free_readings : 0);
    const uint64_t all_ppm = ppm * chances + stalls_chance_ppm(thread) + client_stall_ppm(thread);
    const octo_time_ns forced_ns = thread->forced_ns;
    thread->forced_ns = 0;
    if (!world_chance(model->world, &key, (uint32_t)octo_min_u64(all_ppm, CERTAIN_PPM),
                      forced_ns != 0, &bits))
        return false;
    if (forced_ns != 0)
        preempt_as(thread, &key, (struct preemption){HOW_STALL, 0, forced_ns});
    else
        preempt_by_key(thread, POINT_START, &key, bits);
    return true;
}

void preemption_before_call(struct thread *thread, uint64_t from)
{
    uint64_t bits;

    if (!call_may_race(thread) || thread->call.address == from + SYSCALL_BYTES)
        return;
    const struct octo_key key = stretch_key(thread, PLAN_PREEMPTION_BEFORE_SYSCALL);
    if (!world_chance(model_of(thread)->world, &key, call_chance_ppm(thread), false, &bits))
        return;
    tracer_repeat(thread->tracee, thread->call.number);
    preempt_by_key(thread, POINT_START, &key, bits);
}

/* If the hit counted again, removing one line of a plan would renumber the later ones. */
void preemption_leave(struct thread *thread)
{
    if (thread->held_at == tracer_address(thread->tracee))
        (void)thread_execute(thread);
    thread->held_at = 0;
}

/* One site in the C library serves all locks, so the nearest return address tells them apart. */
static uint64_t caller_guess(const struct thread *thread)
{
    uint64_t words[CALLER_WORDS];

    if (guest_read(thread, tracer_frame(thread->tracee).stack, words, sizeof words) != 0)
        return 0;
    for (uint32_t i = 0; i < CALLER_WORDS; i++) {
        const struct map *const map = maps_find(thread->process->space, words[i]);
        if (map != NULL && (map->protection & PROT_EXEC) != 0)
            return words[i];
    }
    return 0;
}

bool preemption_at_site(struct thread *thread, struct breakpoint *site)
{
    struct space_threads *const threads = &thread->process->space->threads;
    const struct octo_key key = site_key(thread, site);
    const enum point point = site->is_generated ? POINT_GENERATED : POINT_FILE;
    struct lock_chance lock = {};
    uint64_t visitor = 0, bits;
    uint32_t ppm = 0;

    if ((site->owners & FOR_SCOUT) != 0) {
        site->weight = 1;
        breakpoint_disarm(thread, site, FOR_SCOUT);
    }
    if ((site->owners & FOR_NAME) != 0 && preempt_by_name(thread, site))
        return true;
    if ((site->owners & (FOR_SEED | FOR_PLAN)) == 0)
        return false;
    const bool aims = (site->owners & FOR_SEED) != 0 && locks_are_aimed_at(model_of(thread)) &&
                      !model_of(thread)->world->start.shared;
    if ((site->owners & FOR_SEED) != 0)
        visitor = threads->is_go ? tracer_goroutine(thread->tracee) : (uint64_t)thread->id;
    if (aims) {
        lock = lock_use(thread, visitor);
        ppm = lock.ppm;
    } else if ((site->owners & FOR_SEED) != 0) {
        uint8_t *const visits =
            &threads->contexts[octo_mix(octo_mix(site->address ^ visitor << 40) ^
                                        caller_guess(thread)) %
                               sizeof threads->contexts];
        *visits = (uint8_t)(*visits + (*visits < UINT8_MAX));
        ppm = chance_ppm(model_of(thread), *visits,
                         threads->heat[point] /
                             (model_of(thread)->settings.tests_threads ? TEST_COOLING : 1));
    }
    site_count(thread, site, visitor);
    if (thread->process->threads->next == NULL ||
        !world_chance(model_of(thread)->world, &key, ppm, false, &bits))
        return false;
    thread->held_at = site->address;
    if (lock.rank == 0) {
        preempt_by_key(thread, point, &key, bits);
        return true;
    }
    struct preemption after = {HOW_STALL, lock.steps, DELAY_MOST_NS};
    after.delay = delay_allow(thread, point, &after);
    lock_pause(thread, lock.rank, after.delay);
    preempt_as(thread, &key, after);
    return true;
}
