#include "sim/farm/run/pool.h"

#include "oracle/verdict/verdict.h"
#include "sim/coverage/coverage.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/run/isolation/isolate.h"
#include "sim/run/checkpoints.h"
#include "sim/farm/run/backlog.h"
#include "sim/run/search/cpus.h"
#include "sim/base/host_limits.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define QUEUE_LENGTH 4u /* tasks a worker holds, so that it never waits for the next one */

_Static_assert(FARM_JOBS_MAX <= SIM_WORKERS_MAX, "each job has a worker");

struct worker {
    uint32_t number;
    uint64_t begin_ns;        /* when the first task of the queue began, at the latest */
    struct child_meter meter; /* of that task, for the process that runs it now */
    uint64_t used_ns;         /* by that task, at the last reading of the meter */
    uint64_t carried_ns;      /* of that, by earlier processes */
    bool retried;             /* that task has already been killed once from outside */
    uint32_t length;
    struct farm_task queue[QUEUE_LENGTH];
    enum farm_ending killed_for; /* 0: the farm has not killed it */
    struct farm_worker_exit {
        enum farm_ending ending;
        int signal;
        uint64_t wall_ns;
    } death;   /* in the first task of the queue, while that is being explained */
    bool late; /* It was killed after the run in question had ended, so no run is blamed. */
};

struct pool {
    const struct farm_arguments *arguments;
    const struct octo_machine *machine;
    const struct farm_owner *owner;
    struct sim_workers children;
    struct worker workers[FARM_JOBS_MAX];
    struct pollfd polled[FARM_JOBS_MAX];
    struct farm_result result;
    struct command_kinds *kinds; /* of each worker, in shared memory */
    pid_t *runners;              /* likewise; see struct checkpoint_settings */
    struct farm_backlog backlog;
};

/* ---- In the worker --------------------------------------------------------------------------- */

static bool map_largest(const struct farm_arguments *arguments, struct sim_block *block)
{
    const struct octo_sim_options *largest = &arguments->scenarios[0].options;
    for (uint32_t i = 1; i < arguments->scenario_count; i++) {
        const struct octo_sim_options *options = &arguments->scenarios[i].options;
        if (octo_world_bytes(options) > octo_world_bytes(largest))
            largest = options;
    }
    return sim_block_map(block, largest, 0, NULL);
}

static enum farm_ending ending_of(const struct run_result *outcome)
{
    const enum sim_exit status = run_status(outcome);
    if (status == SIM_EXIT_OK)
        return FARM_OK;
    return status == SIM_EXIT_UNDECIDED ? FARM_UNDECIDED : FARM_BROKEN;
}

/* Programs have their own processes, so all that a worker of theirs uses is the simulator's. */
static void memory_excuse(struct farm_result *result)
{
    if (result->ending != FARM_MEMORY || programs_of(&result->outcome.options) == NULL)
        return;
    result->ending = FARM_UNDECIDED;
    verdict_undecided(&result->outcome.sim.verdict,
                      "the simulator needs more memory than --memory allows");
}

/* Gives a run that exceeded its memory limit the same result whether it finished or was killed
 * first, which depends on when the farm checked. The pages are released, so that they do not count
 * against the next run. */
static void too_large(struct farm_result *result, const struct sim_block *block)
{
    result->ending = FARM_MEMORY;
    result->outcome =
        (struct run_result){.options = result->outcome.options, .wall_ns = result->outcome.wall_ns};
    memory_excuse(result);
    (void)madvise(block->base, block->size, MADV_DONTNEED);
}

/* To explain a worker's death, the run is repeated as in octo-sim: with a trap in place of the
 * fatal call. The verdict is empty if there was no such call. */
static bool run_explained(struct run_request request, struct run_result *outcome)
{
    kinds_watch(NULL);
    sim_crash_probe(request.machine, request.options);
    *outcome = (struct run_result){.options = *request.options};
    request.supervised = true;
    return (trap_get()->call.number == 0 && trap_get()->text.number == 0) ||
           run_make(&request, outcome);
}

static bool run_task(const struct pool *pool, const struct sim_block *block,
                     struct checkpoints *cache, struct command_kinds *kinds,
                     struct farm_result *result)
{
    struct octo_sim_options options = pool->arguments->scenarios[result->task.scenario].options;
    struct run_request request = {.machine = pool->machine, .options = &options, .block = block};

    octo_sim_options_seed(&options, result->task.seed);
    if (result->task.explain)
        return run_explained(request, &result->outcome);
    const struct checkpoint_order order = {.keeps_start = programs_start_is_shared(&options)};
    request.pairs = &result->pairs;
    request.known = pool->arguments->known_path != NULL ? &pool->arguments->known : NULL;
    kinds_watch(kinds);
    do {
        if (!checkpoints_run(cache, &request, &order, &result->outcome))
            return false;
    } while (kinds_broke_run(kinds));
    const char *const note = checkpoints_note(cache);
    if (note != NULL && !pool->arguments->quiet)
        farm_complain("note: %s", note);
    result->kinds = *kinds;
    return true;
}

/* Runs the tasks that arrive on the socket, until the farm closes it. */
static void work(void *context, uint32_t number, int socket)
{
    const struct pool *pool = context;
    static struct farm_result result;
    struct sim_block block;
    const struct rlimit none = {0, 0};
    struct checkpoints *const cache = checkpoints_create(
        &(struct checkpoint_settings){.memory_bytes = checkpoints_memory(pool->arguments->jobs),
                                      .starts = pool->arguments->scenario_count,
                                      .runner = &pool->runners[number]});
    (void)setrlimit(RLIMIT_CORE, &none);
    coverage_images_renew();
    if (cache == NULL || !map_largest(pool->arguments, &block))
        _exit(SIM_EXIT_HARNESS);
    while (sim_worker_receive(socket, &result.task, sizeof result.task)) {
        if (!run_task(pool, &block, cache, &pool->kinds[number], &result))
            _exit(SIM_EXIT_HARNESS);
        result.ending = ending_of(&result.outcome);
        if (result.outcome.sim.used_bytes > pool->arguments->memory_bytes)
            too_large(&result, &block);
        result.worker_cpu_ns = cpus_used_ns(0);
        sim_worker_send(socket, &result, sizeof result);
    }
    checkpoints_destroy(cache);
}

/* ---- In the farm ----------------------------------------------------------------------------- */

/* Starts timing the first task of the queue. `cpu_ns` is the worker's CPU time so far. */
static void begin_task(const struct pool *pool, struct worker *worker, uint64_t cpu_ns)
{
    worker->begin_ns = sim_clock_ns();
    worker->used_ns = worker->carried_ns = 0;
    worker->meter = child_meter_start(pool->children.processes[worker->number], cpu_ns);
}

static bool start(struct pool *pool, struct worker *worker)
{
    worker->killed_for = 0;
    worker->late = false;
    pool->runners[worker->number] = 0;
    if (!sim_worker_start(&pool->children, worker->number)) {
        farm_complain("cannot start a worker: %s", strerror(errno));
        return false;
    }
    begin_task(pool, worker, 0);
    return true;
}

static void send_task(const struct pool *pool, const struct worker *worker, uint32_t place)
{
    sim_worker_send(pool->children.sockets[worker->number], &worker->queue[place],
                    sizeof worker->queue[0]);
}

/* Fills the worker's queue. Tasks that cannot be sent are sent again to the worker's
 * replacement. */
static void feed(struct pool *pool, struct worker *worker)
{
    /* Queued runs are still performed after the time of --for is over, so the queue is short with
     * --for. */
    const uint32_t length = pool->arguments->for_ns != 0 ? 2 : QUEUE_LENGTH;
    for (struct farm_task task;
         worker->length < length && farm_backlog_next(&pool->backlog, worker->number, &task);) {
        if (worker->length == 0)
            begin_task(pool, worker, worker->meter.begin_cpu_ns);
        worker->queue[worker->length++] = task;
        send_task(pool, worker, worker->length - 1);
    }
}

static void shift(struct worker *worker)
{
    worker->late = worker->killed_for != 0;
    worker->length--;
    memmove(worker->queue, worker->queue + 1, worker->length * sizeof worker->queue[0]);
    worker->retried = false;
}

/* Reports the result of the run in which a worker died. */
static void blame(struct pool *pool, const struct worker *worker, struct octo_verdict verdict)
{
    struct farm_result *result = &pool->result;
    *result = (struct farm_result){
        .task = worker->queue[0], .ending = worker->death.ending, .signal = worker->death.signal};
    result->outcome.options = pool->arguments->scenarios[result->task.scenario].options;
    octo_sim_options_seed(&result->outcome.options, result->task.seed);
    result->outcome.wall_ns = worker->death.wall_ns;
    result->outcome.sim.verdict = verdict;
    memory_excuse(result);
    pool->owner->result(pool->owner->context, result);
}

/* Only a crash or a loop in a user's callback has an explanation. */
static bool deserves_explanation(const struct pool *pool, const struct worker *worker)
{
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (!sim_isolation_read(&isolation, pool->machine, error) || !isolation.wanted)
        return false;
    return worker->death.ending == FARM_CRASH ||
           (worker->death.ending == FARM_HANG &&
            worker->meter.asleep_ns < pool->arguments->budget_ns / 2 &&
            2 * isolation.limit_ns < pool->arguments->budget_ns);
}

/* A worker has died in the first task of its queue. */
static void died(struct pool *pool, struct worker *worker, int status)
{
    if (!worker->queue[0].explain) {
        const bool killed = worker->killed_for != 0;
        worker->death = (struct farm_worker_exit){
            .ending = killed ? worker->killed_for : FARM_CRASH,
            .signal = !killed && WIFSIGNALED(status) ? WTERMSIG(status) : 0,
            .wall_ns = sim_clock_ns() - worker->begin_ns};
        worker->queue[0].explain = deserves_explanation(pool, worker);
        if (worker->queue[0].explain)
            return;
    }
    blame(pool, worker, (struct octo_verdict){.property = OCTO_PROPERTY_NONE});
    shift(worker);
}

/* A scheduler that cancels a job signals its processes one by one, and may reach a worker first.
 * That says nothing about the run, unless it happens again. */
static bool deserves_retry(const struct worker *worker, int status)
{
    const int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    return !worker->retried && worker->killed_for == 0 &&
           (number == SIGKILL || number == SIGTERM || number == SIGHUP);
}

/* Handles a worker that has died. Its current run, if any, gets a result, and a new worker takes
 * over the rest of its queue. */
static bool replace(struct pool *pool, struct worker *worker)
{
    const int status = sim_worker_collect(&pool->children, worker->number);
    if (WIFEXITED(status) && WEXITSTATUS(status) == SIM_EXIT_HARNESS) {
        farm_complain("a worker cannot make worlds: %s", sim_limit_of_memory());
        return false;
    }
    const char *const limit = WIFSIGNALED(status) ? sim_limit_of_signal(WTERMSIG(status)) : NULL;
    if (limit != NULL && worker->killed_for == 0)
        farm_complain("a worker was killed: %s", limit);
    if (limit != NULL && WTERMSIG(status) == SIGXFSZ) /* That says nothing about the run. */
        return false;
    if (worker->length != 0 && !worker->late && !kinds_broke_run(&pool->kinds[worker->number])) {
        worker->retried = deserves_retry(worker, status);
        if (!worker->retried)
            died(pool, worker, status);
    }
    if (!start(pool, worker))
        return false;
    for (uint32_t i = 0; i < worker->length; i++)
        send_task(pool, worker, i);
    return true;
}

static bool hear(struct pool *pool, struct worker *worker)
{
    const int socket = pool->children.sockets[worker->number];

    while (sim_worker_is_ready(socket, 0)) {
        if (!sim_worker_receive(socket, &pool->result, sizeof pool->result))
            return replace(pool, worker);
        const uint64_t cpu_ns = pool->result.worker_cpu_ns;
        if (pool->result.task.explain)
            blame(pool, worker, pool->result.outcome.sim.verdict);
        else
            pool->owner->result(pool->owner->context, &pool->result);
        shift(worker);
        begin_task(pool, worker, cpu_ns);
    }
    return true;
}

/* Kills a worker that uses too much time or memory. hear() then detects its death. */
static void watch(struct pool *pool, struct worker *worker)
{
    const pid_t process = pool->children.processes[worker->number];
    const pid_t copy = pool->runners[worker->number], runner = copy != 0 ? copy : process;

    if (worker->length == 0 || worker->killed_for != 0)
        return;
    if (runner != worker->meter.process) {
        worker->carried_ns = worker->used_ns;
        worker->meter = child_meter_start(runner, copy != 0 ? 0 : cpus_used_ns(process));
    }
    worker->used_ns = worker->carried_ns + child_meter_read(&worker->meter);
    if (worker->used_ns >
        farm_budget_ns(pool->arguments,
                       pool->arguments->scenarios[worker->queue[0].scenario].options.host))
        worker->killed_for = FARM_HANG;
    else if (child_is_too_large(runner, pool->arguments->memory_bytes))
        worker->killed_for = FARM_MEMORY;
    if (worker->killed_for != 0)
        (void)kill(process, SIGKILL);
}

static bool serve(struct pool *pool)
{
    const uint32_t jobs = pool->arguments->jobs;
    uint64_t looked_ns = sim_clock_ns();
    for (;;) {
        uint32_t busy = 0;
        for (uint32_t i = 0; i < jobs; i++) {
            feed(pool, &pool->workers[i]);
            busy += pool->workers[i].length != 0;
            pool->polled[i] = (struct pollfd){.fd = pool->children.sockets[i], .events = POLLIN};
        }
        if (busy == 0 || pool->owner->request(pool->owner->context) == FARM_STOP)
            return true;
        if (poll(pool->polled, jobs, SEARCH_LOOK_MS) < 0 && errno != EINTR)
            return false;
        for (uint32_t i = 0; i < jobs; i++) {
            if (!hear(pool, &pool->workers[i]))
                return false;
        }
        if (sim_clock_ns() - looked_ns < SEARCH_LOOK_MS * OCTO_MS)
            continue;
        looked_ns = sim_clock_ns();
        for (uint32_t i = 0; i < jobs; i++)
            watch(pool, &pool->workers[i]);
    }
}

bool farm_pool_run(const struct farm_arguments *arguments, const struct octo_machine *machine,
                   const struct farm_owner *owner)
{
    static struct pool pool;
    bool good = true;
    pool = (struct pool){
        .arguments = arguments,
        .machine = machine,
        .owner = owner,
        .children = {.work = work, .context = &pool},
        .backlog = {.arguments = arguments, .owner = owner, .begin_ns = sim_clock_ns()}};
    pool.kinds = sim_shared_map(arguments->jobs * sizeof *pool.kinds);
    pool.runners = sim_shared_map(arguments->jobs * sizeof *pool.runners);
    if (pool.kinds == NULL || pool.runners == NULL) {
        farm_complain("cannot map shared memory: %s", strerror(errno));
        return false;
    }
    for (uint32_t i = 0; i < arguments->jobs; i++)
        pool.workers[i].number = i;
    for (uint32_t i = 0; i < arguments->jobs && good; i++)
        good = start(&pool, &pool.workers[i]);
    good = good && serve(&pool);
    /* An idle worker ends by itself, once it has reaped its checkpoints. */
    for (uint32_t i = 0; i < arguments->jobs; i++) {
        if (pool.backlog.claim_count > 0 && pool.workers[i].length == 0 &&
            pool.children.processes[i] != 0)
            (void)sim_worker_collect(&pool.children, i);
        (void)sim_worker_end(&pool.children, i);
    }
    sim_shared_unmap(pool.runners, arguments->jobs * sizeof *pool.runners);
    sim_shared_unmap(pool.kinds, arguments->jobs * sizeof *pool.kinds);
    return good;
}
