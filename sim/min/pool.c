/* Processes that replay plans. Each worker shares memory with the parent, which puts a candidate's
 * lines there, and has a socket for requests and replies. A worker that dies in a user's callback
 * is replaced, and the candidate is replayed with a trap that gives it a verdict
 * (sim/world/trap.h). Any other death counts as a candidate that does not have the same failure. So
 * does a replay that takes far more CPU time than the original run. The load on the computer does
 * not affect the result. */
#include "sim/min/min.h"

#include "sim/main/isolation/isolate.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define JOBS_MAX    64u
#define CACHE_SLOTS (1u << 16)
#define LOOK_MS     100 /* interval at which min_stop is checked while waiting for a replay */
#define TRIAL_S     20u /* a replay's CPU limit is this many seconds, */
#define TRIAL_TIMES 10u /* plus this multiple of the recording's CPU time */

#define CREATE_EVENTS 300u /* Creating a world takes about as long as this many events. */

/* If the failure is an endless loop, most candidates loop too, so the search cannot wait for the
 * full limit on a callback's CPU time. It waits LOOP_NS, plus LOOP_TIMES times the longest call
 * that returned. */
#define LOOP_NS    (20 * OCTO_MS)
#define LOOP_TIMES 10u
#define EXIT_USAGE 2

volatile sig_atomic_t min_stop;

struct order {
    struct octo_plan plan; /* its lines follow */
    uint64_t events;
    struct traps traps;
    struct sim_crash_cause death;
    struct octo_plan_line lines[MIN_LINES_MAX];
    uint8_t data[MIN_DATA_MAX];
};

struct cached {
    uint64_t name; /* hash of the plan and the bound; 0: free */
    struct min_replay replay;
};

struct min_pool {
    uint32_t jobs;
    struct sim_workers workers;
    struct order *orders[JOBS_MAX];
    const struct octo_machine *machine;
    size_t block_bytes;
    uint32_t trial_s; /* limit on a replay's CPU time, in seconds */
    bool failed;      /* no process can be started any more */
    uint64_t symptom, culprit;
    struct cached *cache;
    uint64_t replays, hits;
    uint64_t budget; /* events */
};

static struct {
    bool known;
    struct sim_isolation settings;
    uint64_t limit_ns; /* limit on a callback's CPU time during the search */
    uint64_t original; /* hash of the recording of the original run; 0: not yet known */
} isolation;

static uint64_t plan_name(const struct octo_plan *plan, uint64_t events);

/* ---- Replays --------------------------------------------------------------------------------- */

static void *block_map(size_t bytes)
{
    void *block = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return block == MAP_FAILED ? NULL : block;
}

static void block_unmap(void *block, size_t bytes)
{
    octo_memory_unpoison(block, bytes);
    (void)munmap(block, bytes);
}

static void replay_take(const struct octo_sim_result *result, struct min_replay *replay)
{
    *replay = (struct min_replay){
        .cost = {result->events, result->deliveries, result->virtual_ns},
        .symptom = result->symptom,
        .culprit = result->culprit,
    };
    octo_sim_signature(&result->verdict, replay->signature);
}

static bool replay_in(void *block, size_t bytes, const struct octo_plan *plan, uint64_t events,
                      const struct octo_machine *machine, const struct octo_watch *watch,
                      struct octo_sim_result *result)
{
    struct octo_world *world = octo_world_create_planned(block, bytes, plan, machine);
    if (world == NULL)
        return false;
    octo_world_watch(world, watch);
    octo_world_run(world, events);
    octo_world_destroy(world);
    octo_world_watch(world, NULL);
    octo_world_result(world, result);
    return true;
}

struct probe {
    const struct octo_plan *plan;
    const struct octo_machine *machine;
    uint64_t events;
    bool watched;
    void *block;
    size_t bytes;
    struct octo_plan *recording; /* Recording makes additional calls of `text`. */
};

static void line_ignore(void *context, uint64_t event, const char *text)
{
    (void)context;
    (void)event;
    (void)text;
}

static void probe_run(void *context)
{
    const struct probe *probe = context;
    const struct octo_watch watch = {.line = line_ignore};
    struct octo_sim_result result;

    if (probe->recording != NULL)
        octo_plan_record(probe->recording);
    (void)replay_in(probe->block, probe->bytes, probe->plan, probe->events, probe->machine,
                    probe->watched ? &watch : NULL, &result);
}

static bool is_loop(const struct trap *trap)
{
    return trap->loops;
}

/* Sets the traps under which this process survives a replay. The first replay is the original run,
 * and has the full limit. */
static void traps_find(struct probe *probe)
{
    const bool first = !isolation.known;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (first && !sim_isolation_read(&isolation.settings, probe->machine, error)) {
        fprintf(stderr, "%s min: %s\n", min_simulator, error);
        exit(EXIT_USAGE);
    }
    if (first)
        isolation.limit_ns = isolation.settings.limit_ns;
    isolation.known = true;
    trap_set(NULL);
    if (!isolation.settings.wanted)
        return;
    const uint64_t longest_ns = sim_isolate_probe(probe_run, probe, isolation.limit_ns);
    if (first && is_loop(&trap_get()->call))
        isolation.limit_ns = octo_min_u64(isolation.limit_ns, LOOP_NS + LOOP_TIMES * longest_ns);
}

bool min_run(const struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
             const struct octo_watch *watch, struct octo_sim_result *result)
{
    const size_t bytes = octo_world_bytes(&plan->options) + octo_plan_room(plan->count);
    void *block = block_map(bytes);
    if (block == NULL)
        return false;
    traps_find(&(struct probe){plan, machine, events, watch != NULL, block, bytes, NULL});
    const bool ran = replay_in(block, bytes, plan, events, machine, watch, result);
    block_unmap(block, bytes);
    return ran;
}

bool min_record(const struct octo_plan *from, const struct octo_machine *machine,
                struct octo_plan *plan, struct min_replay *replay)
{
    const size_t bytes = octo_world_bytes(&from->options) + octo_plan_room(from->count);
    void *block = block_map(bytes);
    if (block == NULL)
        return false;
    traps_find(&(struct probe){from, machine, UINT64_MAX, false, block, bytes, plan});
    octo_plan_record(plan);
    struct octo_world *world = octo_world_create_planned(block, bytes, from, machine);
    if (world != NULL) {
        octo_world_run(world, UINT64_MAX);
        octo_world_destroy(world);
        octo_plan_record_end(plan, world);
        struct octo_sim_result result;
        octo_world_result(world, &result);
        replay_take(&result, replay);
    }
    octo_plan_record(NULL);
    block_unmap(block, bytes);
    return world != NULL;
}

bool min_normalize(struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
                   struct min_replay *replay)
{
    struct octo_plan asked = {.form = OCTO_PLAN_BITS};
    struct octo_sim_result result;

    octo_plan_record(&asked);
    const bool ran = min_run(plan, machine, events, NULL, &result);
    octo_plan_record(NULL);
    if (ran)
        replay_take(&result, replay);
    if (!ran || asked.count > plan->count) {
        octo_plan_free(&asked);
        return ran;
    }
    min_plan_header(&asked, plan);
    octo_plan_free(plan);
    *plan = asked;
    min_plan_arrange(plan);
    if (isolation.original == 0)
        isolation.original = plan_name(plan, 0);
    return true;
}

bool min_confirm(const struct octo_plan *plan, const struct octo_machine *machine)
{
    const uint64_t limit_ns = isolation.limit_ns;
    struct octo_sim_result result;

    if (limit_ns == isolation.settings.limit_ns || plan_name(plan, 0) == isolation.original)
        return true;
    isolation.limit_ns = isolation.settings.limit_ns;
    const bool ran = min_run(plan, machine, UINT64_MAX, NULL, &result);
    isolation.limit_ns = limit_ns;
    return ran && is_loop(&trap_get()->call);
}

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
    int socket;
};

static void work_loop(void *context)
{
    const struct work *work = context;
    const struct min_pool *pool = work->pool;
    const struct order *order = work->order;
    void *block = block_map(pool->block_bytes);
    char go;

    while (block != NULL && sim_worker_receive(work->socket, &go, 1)) {
        struct min_replay replay = {0};
        struct octo_sim_result result;
        struct octo_plan plan = order->plan;
        plan.lines = work->order->lines;
        plan.data = work->order->data;
        trap_set(&order->traps);
        trial_limit(pool->trial_s);
        if (replay_in(block, pool->block_bytes, &plan, order->events, pool->machine, NULL, &result))
            replay_take(&result, &replay);
        trial_limit(0);
        sim_worker_send(work->socket, &replay, sizeof replay);
    }
}

static void work(void *context, uint32_t job, int socket)
{
    const struct min_pool *pool = context;
    struct order *order = pool->orders[job];

    (void)signal(SIGPROF, SIG_DFL); /* ends a replay that takes too long */
    sim_child_silence();
    sim_crash_cause_watch(&order->death, NULL);
    sim_crash_cause_limit(isolation.limit_ns, false);
    sim_isolate_call(work_loop, &(struct work){pool, order, socket});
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
    pool->budget = UINT64_MAX;
    pool->trial_s = TRIAL_S + (uint32_t)(TRIAL_TIMES * usual_ns / OCTO_SECOND);
    pool->block_bytes = octo_world_bytes(largest) + octo_plan_room(MIN_LINES_MAX);
    pool->cache = calloc(CACHE_SLOTS, sizeof *pool->cache);
    bool made = pool->cache != NULL;
    (void)signal(SIGPIPE, SIG_IGN);
    for (uint32_t i = 0; i < pool->jobs && made; i++) {
        void *order = mmap(NULL, sizeof(struct order), PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        pool->orders[i] = order != MAP_FAILED ? order : NULL;
        made = order != MAP_FAILED && sim_worker_start(&pool->workers, i);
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
        (void)sim_worker_end(&pool->workers, i);
        if (pool->orders[i] != NULL)
            (void)munmap(pool->orders[i], sizeof(struct order));
    }
    free(pool->cache);
    free(pool);
}

void min_pool_require(struct min_pool *pool, uint64_t symptom, uint64_t culprit)
{
    pool->symptom = symptom;
    pool->culprit = culprit;
}

void min_pool_budget(struct min_pool *pool, uint64_t events)
{
    pool->budget = events;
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

static uint64_t plan_name(const struct octo_plan *plan, uint64_t events)
{
    const struct octo_sim_options *options = &plan->options;
    const uint64_t words[] = {
        options->seed,        events,     (uint64_t)options->node_count << 32 | options->operations,
        (uint64_t)plan->base, plan->luck, plan->quiet_ns,
    };
    uint64_t name = 0;

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        name = octo_mix(name ^ words[i]); /* mix each word separately, since XORs can collide */
    name = octo_hash(options->tuning.engine_values, sizeof options->tuning.engine_values, name);
    return octo_mix(name ^ plan_hash(plan)) | 1;
}

static struct cached *cache_slot(struct min_pool *pool, uint64_t name)
{
    return &pool->cache[(name >> 32) % CACHE_SLOTS];
}

/* ---- A list of candidates -------------------------------------------------------------------- */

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
    pool->replays++;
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

/* Waits for a worker's result. If the search is stopped first, it aborts the replay and returns
 * false. */
static bool answer_take(struct min_pool *pool, uint32_t job, struct min_replay *replay)
{
    struct order *order = pool->orders[job];

    *replay = (struct min_replay){0};
    for (uint32_t attempt = 1;; attempt++) {
        while (!sim_worker_is_ready(pool->workers.sockets[job], LOOK_MS)) {
            if (min_stop) {
                worker_replace(pool, job);
                return false;
            }
        }
        if (sim_worker_receive(pool->workers.sockets[job], replay, sizeof *replay))
            return true;
        const int status = sim_worker_end(&pool->workers, job);
        const bool trapped = sim_isolate_learn(&order->death, status, &order->traps);
        worker_replace(pool, job);
        if (!trapped || pool->failed || attempt == SIM_ISOLATE_ATTEMPTS)
            return true;
        sim_worker_send(pool->workers.sockets[job], "g", 1);
    }
}

struct trial {
    struct octo_plan plan;
    struct min_replay replay;
    uint32_t worker; /* UINT32_MAX: `replay` already holds the result */
    bool exists;
};

static void trial_begin(struct min_pool *pool, struct trial *trial, uint32_t job, uint64_t events,
                        min_candidate candidate, void *context, uint32_t number)
{
    *trial = (struct trial){.worker = UINT32_MAX};
    trial->exists = !pool->failed && candidate(context, number, &trial->plan);
    if (!trial->exists)
        return;
    const uint64_t name = plan_name(&trial->plan, events);
    const struct cached *known = cache_slot(pool, name);
    if (known->name == name) {
        trial->replay = known->replay;
        pool->hits++;
        return;
    }
    trial->worker = job;
    order_send(pool, job, &trial->plan, events);
}

static void trial_end(struct min_pool *pool, struct trial *trial, uint64_t events)
{
    if (!trial->exists || trial->worker == UINT32_MAX)
        return;
    if (answer_take(pool, trial->worker, &trial->replay)) {
        const uint64_t name = plan_name(&trial->plan, events);
        *cache_slot(pool, name) = (struct cached){name, trial->replay};
    }
    trial->worker = UINT32_MAX;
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
        trial_end(pool, trial, bound.events);
        pool->budget -= octo_min_u64(pool->budget, trial->replay.cost.events + CREATE_EVENTS);
        if (pool->budget == 0)
            min_stop = 1;
        if (strcmp(trial->replay.signature, signature) == 0 &&
            trial->replay.symptom == pool->symptom &&
            (pool->culprit == 0 || trial->replay.culprit == pool->culprit) &&
            trial->replay.cost.deliveries <= bound.deliveries) {
            found = number;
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
