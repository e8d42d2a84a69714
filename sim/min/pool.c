/* Processes that replay plans. Each worker shares memory with the parent, which puts a candidate's
 * lines there, and has a socket for requests and replies. A worker that dies in a user's callback
 * is replaced, and the candidate is replayed with a trap that gives it a verdict
 * (sim/world/trap.h). Any other death counts as a candidate that does not have the same failure. So
 * does a replay that takes far more CPU time than the original run. The load on the computer does
 * not affect the result. */
#include "sim/min/replay.h"

#include "sim/base/panic.h"
#include "sim/plan/tries.h"
#include "sim/run/isolation/isolate.h"
#include "sim/run/checkpoints.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>

#define JOBS_MAX    64u
#define CACHE_SLOTS (1u << 16)
#define LOOK_MS     100 /* interval at which min_stop is checked while waiting for a replay */
#define TRIAL_S     20u /* a replay's CPU limit is this many seconds, */
#define TRIAL_TIMES 10u /* plus this multiple of the recording's CPU time */

#define CHECKPOINTS   6u /* at equal distances in a run of programs, besides those before changes */
#define CREATE_EVENTS 300u     /* Creating a world takes about as long as this many events. */
#define DEATH_EVENTS  2000u    /* So does replacing a worker, */
#define LOOP_EVENTS   20000u   /* waiting for a callback that loops, */
#define TRIAL_EVENTS  2000000u /* and waiting for the limit of a replay. */

volatile sig_atomic_t min_stop;

struct order {
    struct octo_plan plan; /* its lines follow */
    uint64_t events;
    struct checkpoint_order keeps;
    char note[CHECKPOINT_NOTE_BYTES]; /* of the worker's cache, or "" */
    struct traps traps;
    struct sim_crash_cause death;
    struct octo_plan_line lines[MIN_LINES_MAX];
    uint8_t data[MIN_DATA_MAX];
};

struct cached {
    uint64_t name;   /* 0: free */
    uint64_t events; /* the bound */
    struct min_replay replay;
    bool charged; /* to the effort */
};

struct min_pool {
    uint32_t jobs;
    struct sim_workers workers;
    struct order *orders[JOBS_MAX];
    struct journal *journals[JOBS_MAX]; /* of their latest runs; NULL: there are no checkpoints */
    struct journal *taken;              /* of the last candidate that was taken, */
    uint64_t taken_name;                /* which has this whole_name */
    uint64_t taken_events;
    const struct octo_machine *machine;
    size_t block_bytes;
    uint32_t trial_s; /* limit on a replay's CPU time, in seconds */
    bool failed;      /* no process can be started any more */
    uint64_t symptom, culprit, missing;
    struct cached *cache;
    uint64_t replays, hits;
    uint64_t work, work_ends;     /* events */
    const struct octo_plan *best; /* NULL: the plans are not for programs */
    const struct min_cost *cost;
    const struct min_citations *cited;
    uint64_t effort;
    char note[CHECKPOINT_NOTE_BYTES];
    bool note_is_new;
    char internal_error[OCTO_SIGNATURE_BYTES];
};

static struct min_pool *following; /* It follows a plan of programs. */

/* ---- Workers --------------------------------------------------------------------------------- */

/* Makes the process die after this much more CPU time. 0 removes the limit. */
static void trial_limit(uint32_t seconds)
{
    const struct itimerval limit = {.it_value = {.tv_sec = (time_t)seconds}};
    (void)setitimer(ITIMER_PROF, &limit, NULL);
}

struct work {
    const struct min_pool *pool;
    struct order *order;
    struct journal *journal;
    int socket;
};

static void work_loop(void *context)
{
    const struct work *work = context;
    const struct min_pool *pool = work->pool;
    struct order *order = work->order;
    const struct sim_block block = {min_block_map(pool->block_bytes), pool->block_bytes};
    struct checkpoints *const cache = checkpoints_create(&(struct checkpoint_settings){
        .memory_bytes = checkpoints_memory(pool->jobs), .journal = work->journal});
    static struct run_result result;
    char go;

    while (block.base != NULL && cache != NULL && sim_worker_receive(work->socket, &go, 1)) {
        struct min_replay replay = {.symptom = 0};
        struct octo_plan plan = order->plan;
        plan.lines = order->lines;
        plan.data = order->data;
        const struct run_request request = {.machine = pool->machine,
                                            .plan = &plan,
                                            .block = &block,
                                            .limited = true,
                                            .max_events = order->events};
        trap_set(&order->traps);
        trial_limit(pool->trial_s);
        if (checkpoints_run(cache, &request, &order->keeps, &result))
            min_replay_take(&result, &replay);
        trial_limit(0);
        const char *const note = checkpoints_note(cache);
        (void)snprintf(order->note, sizeof order->note, "%s", note != NULL ? note : "");
        sim_worker_send(work->socket, &replay, sizeof replay);
    }
    checkpoints_destroy(cache);
}

static void work(void *context, uint32_t job, int socket)
{
    const struct min_pool *pool = context;
    struct order *order = pool->orders[job];

    (void)signal(SIGPROF, SIG_DFL); /* ends a replay that takes too long */
    sim_child_silence();
    sim_crash_cause_watch(&order->death, NULL);
    sim_crash_cause_limit(min_callback_limit_ns(), false);
    sim_isolate_call(work_loop, &(struct work){pool, order, pool->journals[job], socket});
}

struct min_pool *min_pool_create(uint32_t jobs, const struct octo_sim_options *largest,
                                 const struct octo_machine *machine, uint64_t usual_ns)
{
    struct min_pool *pool = calloc(1, sizeof *pool);
    if (pool == NULL)
        return NULL;
    pool->jobs = jobs < 1 ? 1 : jobs > JOBS_MAX ? JOBS_MAX : jobs;
    pool->workers.work = work;
    pool->workers.context = pool;
    pool->machine = machine;
    pool->work_ends = UINT64_MAX;
    pool->trial_s = TRIAL_S + (uint32_t)(TRIAL_TIMES * usual_ns / OCTO_SECOND);
    pool->block_bytes = octo_world_bytes(largest) + octo_plan_room(MIN_LINES_MAX);
    pool->cache = calloc(CACHE_SLOTS, sizeof *pool->cache);
    const bool has_journals =
        largest->host == OCTO_SIM_HOST_PROGRAMS && checkpoints_memory(pool->jobs) != 0;
    pool->taken = has_journals ? journal_create() : nullptr;
    bool made = pool->cache != NULL && (!has_journals || pool->taken != nullptr);
    (void)signal(SIGPIPE, SIG_IGN);
    for (uint32_t i = 0; i < pool->jobs && made; i++) {
        void *order = mmap(NULL, sizeof(struct order), PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        pool->orders[i] = order != MAP_FAILED ? order : NULL;
        pool->journals[i] = has_journals ? journal_create() : nullptr;
        made = order != MAP_FAILED && (!has_journals || pool->journals[i] != nullptr) &&
               sim_worker_start(&pool->workers, i);
    }
    if (made)
        return pool;
    min_pool_destroy(pool);
    return NULL;
}

void min_pool_destroy(struct min_pool *pool)
{
    if (pool == NULL)
        return;
    for (uint32_t i = 0; i < pool->jobs; i++) {
        /* An idle worker ends by itself, once it has reaped its checkpoints. */
        if (pool->best != NULL && pool->workers.processes[i] != 0)
            (void)sim_worker_collect(&pool->workers, i);
        (void)sim_worker_end(&pool->workers, i);
        if (pool->orders[i] != NULL)
            (void)munmap(pool->orders[i], sizeof(struct order));
        journal_destroy(pool->journals[i]);
    }
    following = nullptr;
    journal_destroy(pool->taken);
    free(pool->cache);
    free(pool);
}

void min_pool_follow(struct min_pool *pool, const struct octo_plan *best,
                     const struct min_cost *cost, const struct min_citations *cited)
{
    following = pool;
    pool->cited = cited;
    pool->best = best;
    pool->cost = cost;
}

const char *min_pool_note(struct min_pool *pool)
{
    const bool is_new = pool->note_is_new;

    pool->note_is_new = false;
    return is_new ? pool->note : NULL;
}

const char *min_pool_internal_error(const struct min_pool *pool)
{
    return pool->internal_error[0] != '\0' ? pool->internal_error : NULL;
}

uint64_t min_pool_effort(const struct min_pool *pool)
{
    return pool->effort;
}

void min_pool_require(struct min_pool *pool, uint64_t symptom, uint64_t culprit)
{
    pool->symptom = symptom;
    pool->culprit = culprit;
}

void min_pool_admit(struct min_pool *pool, uint64_t missing)
{
    pool->missing = missing;
}

void min_pool_budget(struct min_pool *pool, uint64_t events)
{
    pool->work_ends = pool->work + octo_min_u64(events, UINT64_MAX - pool->work);
}

uint64_t min_pool_work(const struct min_pool *pool)
{
    return pool->work;
}

uint64_t min_pool_replays(const struct min_pool *pool)
{
    return pool->replays;
}

uint64_t min_pool_cached(const struct min_pool *pool)
{
    return pool->hits;
}

/* ---- Verdicts that are known ----------------------------------------------------------------- */

static struct cached *cache_slot(struct min_pool *pool, uint64_t name)
{
    return &pool->cache[(name >> 32) % CACHE_SLOTS];
}

/* A replay of programs is worth using again under any bound that it has not reached. */
static uint64_t name_of(const struct min_pool *pool, const struct octo_plan *plan, uint64_t events)
{
    return min_plan_name(plan, pool->best != NULL ? 0 : events);
}

/* This also covers what only a recording and a result depend on. */
static uint64_t whole_name(const struct octo_plan *plan)
{
    const uint64_t name = min_plan_name(plan, plan->stage_ns);

    return octo_hash(plan->expect, strlen(plan->expect),
                     octo_hash(&plan->options, sizeof plan->options, name));
}

/* ---- A list of candidates -------------------------------------------------------------------- */

/* The run leaves checkpoints up to `until`. With 0, it leaves its start for those that share it. */
static struct checkpoint_order keeps_of(const struct min_pool *pool, const struct octo_plan *plan,
                                        octo_time_ns until)
{
    const octo_time_ns start_end = plan_start_end(plan);

    if (until == 0)
        return (struct checkpoint_order){.keeps_until = start_end, .keeps_from = start_end};
    return (struct checkpoint_order){.keeps_until = until,
                                     .keeps_every = pool->cost->events / CHECKPOINTS,
                                     .keeps_from = start_end <= until ? start_end : 0};
}

static void order_send(struct min_pool *pool, uint32_t job, const struct octo_plan *plan,
                       uint64_t events)
{
    struct order *order = pool->orders[job];

    octo_assert(plan->count <= MIN_LINES_MAX);
    order->plan = *plan;
    order->events = events;
    order->traps = (struct traps){.call.number = 0};
    if (plan->count > 0)
        memcpy(order->lines, plan->lines, plan->count * sizeof *plan->lines);
    octo_assert(plan->data_size <= MIN_DATA_MAX);
    if (plan->data_size > 0)
        memcpy(order->data, plan->data, plan->data_size);
    if (pool->journals[job] != nullptr)
        journal_clear(pool->journals[job]);
    sim_worker_send(pool->workers.sockets[job], "g", 1);
}

/* Replaces a worker that has died or has to be stopped. */
static void worker_replace(struct min_pool *pool, uint32_t job)
{
    (void)sim_worker_end(&pool->workers, job);
    pool->orders[job]->death = (struct sim_crash_cause){.cause = 0};
    if (sim_worker_start(&pool->workers, job))
        return;
    perror("octo-min: cannot start a process; what was found so far is the result");
    pool->failed = true;
}

/* Waits for a worker's result. If the search is stopped first, and the replay is a candidate's, it
 * aborts that and returns false. */
static bool answer_take(struct min_pool *pool, uint32_t job, bool is_candidate,
                        struct min_replay *replay)
{
    struct order *order = pool->orders[job];
    uint64_t overhead = 0;

    *replay = (struct min_replay){0};
    for (uint32_t attempt = 1;; attempt++) {
        while (!sim_worker_is_ready(pool->workers.sockets[job], LOOK_MS)) {
            if (min_stop && is_candidate) {
                worker_replace(pool, job);
                return false;
            }
        }
        if (sim_worker_receive(pool->workers.sockets[job], replay, sizeof *replay)) {
            if (order->note[0] != '\0' && strcmp(order->note, pool->note) != 0) {
                memcpy(pool->note, order->note, sizeof pool->note);
                pool->note_is_new = true;
            }
            replay->overhead = overhead;
            return true;
        }
        const int status = sim_worker_end(&pool->workers, job);
        const bool trapped = sim_isolate_learn(&order->death, status, &order->traps);
        const bool slow = !trapped && WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF;
        overhead += slow ? TRIAL_EVENTS : order->traps.call.loops ? LOOP_EVENTS : DEATH_EVENTS;
        replay->overhead = overhead;
        if (pool->best != NULL && WIFEXITED(status) && WEXITSTATUS(status) == PANIC_EXIT_STATUS) {
            replay->internal_error = true;
            (void)snprintf(replay->signature, sizeof replay->signature, PANIC_INTERNAL_ERROR);
        }
        worker_replace(pool, job);
        if (!trapped || pool->failed || attempt == SIM_ISOLATE_ATTEMPTS)
            return true;
        sim_worker_send(pool->workers.sockets[job], "g", 1);
    }
}

struct trial {
    struct octo_plan plan;
    struct min_replay replay;
    octo_time_ns change; /* It differs from the best plan from then on. */
    uint32_t worker;     /* UINT32_MAX: `replay` already holds the result */
    bool exists;
};

static void trial_begin(struct min_pool *pool, struct trial *trial, uint32_t job, uint64_t events,
                        min_candidate candidate, void *context, uint32_t number)
{
    *trial = (struct trial){.worker = UINT32_MAX};
    trial->exists = !pool->failed && candidate(context, number, &trial->plan);
    if (!trial->exists)
        return;
    if (pool->best != NULL)
        trial->change = octo_min_u64(min_first_change(&trial->plan, pool->best), pool->cost->ns);
    const uint64_t name = name_of(pool, &trial->plan, events);
    const struct cached *known = cache_slot(pool, name);
    if (known->name == name && (known->events == events ||
                                known->replay.cost.events < octo_min_u64(known->events, events))) {
        trial->replay = known->replay;
        pool->hits++;
        return;
    }
    trial->worker = job;
    pool->orders[job]->keeps = keeps_of(pool, &trial->plan, trial->change);
    pool->replays++;
    order_send(pool, job, &trial->plan, events);
}

static void trial_end(struct min_pool *pool, struct trial *trial, uint64_t events)
{
    if (!trial->exists || trial->worker == UINT32_MAX)
        return;
    if (answer_take(pool, trial->worker, true, &trial->replay)) {
        const uint64_t name = name_of(pool, &trial->plan, events);
        *cache_slot(pool, name) = (struct cached){name, events, trial->replay, false};
    }
    trial->worker = UINT32_MAX;
}

/* The events after the start are taken to be evenly spread over the time. A candidate that the
 * search has asked for before costs nothing. One that only ran ahead does, so that the sum is the
 * same for any number of processes. */
static uint64_t trial_effort(struct min_pool *pool, const struct trial *trial, uint64_t events)
{
    const struct min_cost cost = trial->replay.cost;

    if (pool->best == NULL || cost.ns <= trial->change)
        return 0;
    struct cached *const known = cache_slot(pool, name_of(pool, &trial->plan, events));
    const bool charged = known->charged;
    known->charged = true;
    if (charged || trial->change < pool->cited->serves)
        return charged ? 0 : cost.events;
    const uint64_t later =
        cost.events - octo_min_u64(cost.events * 2 / 3, pool->cited->start_events);
    return (uint64_t)((octo_u128)later * (cost.ns - trial->change) /
                      (cost.ns - pool->cited->serves));
}

static bool has_failure(const struct min_pool *pool, const char *signature,
                        const struct min_replay *replay)
{
    return (strcmp(replay->signature, signature) == 0 ||
            (pool->missing != 0 && replay->missing == pool->missing &&
             strcmp(replay->signature, MIN_LOST) == 0)) &&
           !replay->missed && replay->symptom == pool->symptom &&
           (pool->culprit == 0 || replay->culprit == pool->culprit);
}

uint32_t min_pool_first(struct min_pool *pool, const char *signature, struct min_cost bound,
                        min_candidate candidate, void *context, struct octo_plan *plan,
                        struct min_replay *replay)
{
    struct trial trials[JOBS_MAX];
    uint32_t found = UINT32_MAX;

    /* Candidate i runs on process i modulo jobs. The results are collected in order. */
    for (uint32_t i = 0; i < pool->jobs; i++)
        trial_begin(pool, &trials[i], i, bound.events, candidate, context, i);
    for (uint32_t number = 0; found == UINT32_MAX && !min_stop; number++) {
        struct trial *trial = &trials[number % pool->jobs];
        if (!trial->exists)
            break;
        const uint32_t worker = trial->worker;
        trial_end(pool, trial, bound.events);
        const uint64_t effort = trial_effort(pool, trial, bound.events);
        pool->effort += effort;
        pool->work +=
            CREATE_EVENTS +
            (pool->best != NULL ? effort : trial->replay.cost.events + trial->replay.overhead);
        if (pool->work >= pool->work_ends)
            min_stop = 1;
        if (trial->replay.internal_error)
            memcpy(pool->internal_error, trial->replay.signature, sizeof pool->internal_error);
        if (has_failure(pool, signature, &trial->replay) &&
            trial->replay.cost.deliveries <= bound.deliveries) {
            found = number;
            if (pool->taken != nullptr && worker != UINT32_MAX &&
                trial->replay.cost.events < bound.events) {
                journal_copy(pool->taken, pool->journals[worker]);
                pool->taken_name = whole_name(&trial->plan);
                pool->taken_events = trial->replay.cost.events;
            }
            *plan = trial->plan;
            *replay = trial->replay;
            trial->plan = (struct octo_plan){0};
            break;
        }
        octo_plan_free(&trial->plan);
        trial_begin(pool, trial, number % pool->jobs, bound.events, candidate, context,
                    number + pool->jobs);
    }
    for (uint32_t i = 0; i < pool->jobs; i++) {
        trial_end(pool, &trials[i], bound.events);
        octo_plan_free(&trials[i].plan);
    }
    return found;
}

/* ---- Runs that are recorded or surveyed ------------------------------------------------------ */

/* The first worker has the most useful checkpoints, because each list of candidates begins there.
 * Later changes mostly precede the end of the faults. */
bool min_pool_recall(const struct run_request *request, struct run_result *result)
{
    struct min_pool *const pool = following;
    const struct octo_plan *const plan = request->plan;
    const uint64_t events = request->limited ? request->max_events : UINT64_MAX;
    struct journal_extras extras;
    struct min_replay replay;

    if (pool == nullptr || pool->taken == nullptr || pool->failed ||
        !journal_suits(request, &extras) || plan->count > MIN_LINES_MAX ||
        plan->data_size > MIN_DATA_MAX)
        return false;
    if (!extras.trace && !extras.losses && pool->taken_name == whole_name(plan) &&
        pool->taken_events < events)
        return journal_tell(pool->taken, request, result);
    struct checkpoint_order *const keeps = &pool->orders[0]->keeps;
    *keeps = extras.losses ? (struct checkpoint_order){}
                           : keeps_of(pool, plan, extras.trace ? 0 : plan->quiet_ns);
    keeps->extras = extras;
    order_send(pool, 0, plan, events);
    /* A worker that has died leaves no result. */
    return answer_take(pool, 0, false, &replay) && replay.cost.events > 0 &&
           journal_tell(pool->journals[0], request, result);
}
