#include "sim/run/search/pool.h"

#include "common/text/text.h"
#include "sim/base/host_memory.h"
#include "sim/coverage/coverage.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static_assert(SEARCH_JOBS_MAX <= SIM_WORKERS_MAX, "each job has a worker");

/* A worker sends this when it has written a result. */
struct receipt {
    uint64_t cpu_ns; /* of its process so far */
    char note[CHECKPOINT_NOTE_BYTES];
};

static size_t results_bytes(const struct search_settings *settings)
{
    return ((size_t)settings->jobs * settings->queue + 1) * settings->result_bytes;
}

/* Returns the place for the result that follows `completed` others of a worker's process. */
static void *result_of(const struct pool *pool, uint32_t number, uint32_t completed)
{
    const struct search_settings *const settings = &pool->settings;

    return pool->results + ((size_t)number * settings->queue + completed % settings->queue) *
                               settings->result_bytes;
}

static bool task_perform(const struct pool *pool, const struct search_worker *worker,
                         const void *task, void *result, char note[CHECKPOINT_NOTE_BYTES])
{
    const bool made = pool->settings.work(pool->settings.context, worker, task, result);
    const char *const text = checkpoints_note(worker->cache);

    (void)snprintf(note, CHECKPOINT_NOTE_BYTES, "%s", text != NULL ? text : "");
    return made;
}

/* ---- In a worker ----------------------------------------------------------------------------- */

struct life {
    const struct pool *pool;
    uint32_t number;
    int socket;
};

static void tasks_perform(void *context)
{
    const struct life *const life = context;
    const struct search_settings *const settings = &life->pool->settings;
    const struct checkpoint_settings cache = {
        .memory_bytes = settings->no_checkpoints ? 0 : checkpoints_memory(settings->jobs),
        .starts = settings->starts,
        .runner = &life->pool->runners[life->number]};
    struct sim_block own;
    const struct search_worker worker = {.number = life->number,
                                         .block = settings->block != NULL ? settings->block : &own,
                                         .cache = checkpoints_create(&cache)};
    void *const task = malloc(settings->task_bytes);
    struct receipt receipt = {.cpu_ns = 0};

    if (task == NULL || worker.cache == NULL ||
        (settings->block == NULL && !sim_block_map(&own, settings->largest, settings->lines, NULL)))
        _exit(SIM_EXIT_HARNESS);
    for (uint32_t i = 0; sim_worker_receive(life->socket, task, settings->task_bytes); i++) {
        if (life->pool->watched != nullptr)
            trap_set(&life->pool->watched[life->number].traps[i % settings->queue]);
        if (!task_perform(life->pool, &worker, task, result_of(life->pool, life->number, i),
                          receipt.note))
            _exit(SIM_EXIT_HARNESS);
        receipt.cpu_ns = cpus_used_ns(0);
        sim_worker_send(life->socket, &receipt, sizeof receipt);
    }
    checkpoints_destroy(worker.cache);
    free(task);
}

static void worker_main(void *context, uint32_t number, int socket)
{
    static struct sim_crash_cause own; /* The supervisor's is for the caller's process alone. */
    struct life life = {context, number, socket};
    const struct search_settings *const settings = &life.pool->settings;

    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    if (!settings->speaks)
        sim_child_silence();
    coverage_images_renew();
    if (settings->falls_back || life.pool->watched != nullptr) {
        sim_crash_cause_watch(settings->falls_back ? &own : &life.pool->watched[number].death,
                              NULL);
        sim_crash_cause_limit(settings->callback_ns != 0 ? settings->callback_ns
                                                         : life.pool->isolation.limit_ns,
                              false);
    }
    sim_isolate_call(tasks_perform, &life);
}

/* ---- Queues ---------------------------------------------------------------------------------- */

/* Starts to measure the first task of the queue. `cpu_ns` is the worker's CPU time so far. */
static void meter_reset(struct pool *pool, uint32_t number, uint64_t cpu_ns)
{
    struct worker *const worker = &pool->workers[number];

    worker->begin_ns = sim_clock_ns();
    worker->used_ns = worker->carried_ns = 0;
    worker->meter = child_meter_start(pool->processes.processes[number], cpu_ns);
}

/* A host that has refused one process would refuse the others too. */
static bool worker_start(struct pool *pool, uint32_t number)
{
    const struct search_settings *const settings = &pool->settings;

    pool->runners[number] = 0;
    if (pool->watched != nullptr)
        pool->watched[number].death = (struct sim_crash_cause){};
    if (sim_worker_start(&pool->processes, number))
        return true;
    pool->present = 0;
    for (uint32_t i = 0; i < settings->jobs; i++) {
        pool->workers[i].absent = pool->processes.processes[i] == 0;
        pool->present += !pool->workers[i].absent;
    }
    if (settings->excuses != NULL)
        (void)settings->excuses(settings->context, number, -1, false);
    if (settings->name != NULL)
        octo_complain_as(settings->name, "note: only %u of %u jobs have started: %s", pool->present,
                         settings->jobs, strerror(errno));
    return false;
}

void search_pool_give(struct pool *pool, uint32_t number, struct job *job)
{
    struct worker *const worker = &pool->workers[number];

    octo_assert(worker->length < pool->settings.queue);
    if (pool->processes.processes[number] == 0 && !worker_start(pool, number))
        return;
    if (worker->length == 0)
        meter_reset(pool, number, worker->meter.begin_cpu_ns);
    if (pool->watched != nullptr)
        pool->watched[number].traps[(worker->completed + worker->length) % pool->settings.queue] =
            job->traps;
    worker->queue[worker->length++] = job;
    job->worker = number;
    job->given = true;
    sim_worker_send(pool->processes.sockets[number], job->task, pool->settings.task_bytes);
}

static void queue_return(struct worker *worker)
{
    for (uint32_t i = 0; i < worker->length; i++)
        worker->queue[i]->given = false;
    *worker = (struct worker){.absent = worker->absent};
}

static void receipt_take(struct pool *pool, uint32_t number, const struct receipt *receipt)
{
    struct worker *const worker = &pool->workers[number];
    struct job *const job = worker->queue[0];
    const size_t size = pool->settings.result_bytes;

    job->given = false;
    job->run.ending = SEARCH_DONE;
    job->run.result = result_of(pool, number, worker->completed++);
    if (pool->settings.ordered) {
        host_memory_require((job->copy = malloc(size)) != NULL);
        octo_assert(job->copy != NULL);
        job->run.result = memcpy(job->copy, job->run.result, size);
    }
    memcpy(job->note, receipt->note, sizeof job->note);
    worker->late = worker->killed_for != 0;
    worker->length--;
    for (uint32_t i = 0; i < worker->length; i++)
        worker->queue[i] = worker->queue[i + 1];
    meter_reset(pool, number, receipt->cpu_ns);
}

/* ---- Workers that die or hang ---------------------------------------------------------------- */

/* A scheduler that cancels a job signals its processes one by one, and may reach a worker first.
 * That says nothing about the run, unless it happens again. */
static bool deserves_retry(const struct worker *worker, int status)
{
    const int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

    return !worker->queue[0]->retried && worker->killed_for == 0 &&
           (number == SIGKILL || number == SIGTERM || number == SIGHUP);
}

static bool gets_trap(const struct pool *pool, uint32_t number, int status)
{
    const struct worker *const worker = &pool->workers[number];

    return pool->watched != nullptr && worker->killed_for == 0 &&
           ++worker->queue[0]->deaths < SIM_ISOLATE_ATTEMPTS &&
           sim_isolate_learn(&pool->watched[number].death, status, &worker->queue[0]->traps);
}

static void death_take(struct pool *pool, uint32_t number)
{
    const struct search_settings *const settings = &pool->settings;
    struct worker *const worker = &pool->workers[number];
    struct job *const job = worker->queue[0];
    const int status = sim_worker_collect(&pool->processes, number);
    const bool excused =
        settings->excuses != NULL &&
        settings->excuses(settings->context, number, status, worker->killed_for != 0);

    if (worker->length > 0 && !worker->late && !excused && !gets_trap(pool, number, status) &&
        !(job->retried = deserves_retry(worker, status))) {
        job->run.ending = worker->killed_for != 0 ? worker->killed_for : SEARCH_DIED;
        job->run.status = status;
        job->run.wall_ns = sim_clock_ns() - worker->begin_ns;
        job->run.asleep_ns = worker->meter.asleep_ns;
    }
    queue_return(worker);
}

/* Kills a worker that uses too much time or memory. Its socket then shows its death. */
static void worker_watch(struct pool *pool, uint32_t number)
{
    struct worker *const worker = &pool->workers[number];
    const pid_t process = pool->processes.processes[number];
    const pid_t copy = pool->runners[number], runner = copy != 0 ? copy : process;
    const uint64_t budget_ns = worker->length > 0 ? worker->queue[0]->order.budget_ns : 0;
    const uint64_t memory_bytes = pool->settings.memory_bytes;

    if (worker->length == 0 || worker->killed_for != 0)
        return;
    if (runner != worker->meter.process) {
        worker->carried_ns = worker->used_ns;
        worker->meter = child_meter_start(runner, copy != 0 ? 0 : cpus_used_ns(process));
    }
    if (budget_ns != 0)
        worker->used_ns = worker->carried_ns + child_meter_read(&worker->meter);
    if (worker->used_ns > budget_ns)
        worker->killed_for = SEARCH_TOO_LONG;
    else if (memory_bytes != 0 && child_is_too_large(runner, memory_bytes))
        worker->killed_for = SEARCH_TOO_LARGE;
    if (worker->killed_for != 0)
        (void)kill(process, SIGKILL);
}

void search_pool_wait(struct pool *pool)
{
    const uint32_t jobs = pool->settings.jobs;
    struct pollfd polled[SEARCH_JOBS_MAX];
    struct receipt receipt;

    for (uint32_t i = 0; i < jobs; i++)
        polled[i] = (struct pollfd){
            .fd = pool->processes.processes[i] != 0 ? pool->processes.sockets[i] : -1,
            .events = POLLIN};
    (void)poll(polled, jobs, SEARCH_LOOK_MS);
    for (uint32_t i = 0; i < jobs; i++) {
        for (bool ready = polled[i].revents != 0; ready;) {
            ready = sim_worker_receive(polled[i].fd, &receipt, sizeof receipt);
            if (!ready)
                death_take(pool, i);
            else if (pool->workers[i].length > 0)
                receipt_take(pool, i, &receipt);
            ready = ready && sim_worker_is_ready(polled[i].fd, 0);
        }
    }
    if (sim_clock_ns() - pool->looked_ns < SEARCH_LOOK_MS * OCTO_MS)
        return;
    pool->looked_ns = sim_clock_ns();
    for (uint32_t i = 0; i < jobs; i++)
        worker_watch(pool, i);
}

/* ---- The whole pool -------------------------------------------------------------------------- */

void search_pool_pause(struct pool *pool)
{
    for (uint32_t i = 0; i < pool->settings.jobs; i++) {
        (void)sim_worker_end(&pool->processes, i);
        queue_return(&pool->workers[i]);
    }
}

void search_pool_work_here(struct pool *pool, struct job *job)
{
    search_pool_pause(pool);
    job->run.here = true;
    job->run.result = result_of(pool, pool->settings.jobs, 0);
    job->run.ending = task_perform(pool, &pool->here, job->task, job->run.result, job->note)
                          ? SEARCH_DONE
                          : SEARCH_NOT_MADE;
}

/* Checkpoints are children, so the caller's process keeps some only if it has no workers. */
bool search_pool_open(struct pool *pool, const struct search_settings *settings)
{
    const struct checkpoint_settings cache = {
        .memory_bytes = settings->no_checkpoints || settings->jobs > 0 ? 0 : checkpoints_memory(1),
        .starts = settings->starts};
    char error[SIM_ISOLATE_ERROR_BYTES];

    pool->settings = *settings;
    pool->settings.queue = settings->queue != 0 ? settings->queue : 1;
    pool->processes.work = worker_main;
    pool->processes.context = pool;
    pool->present = settings->jobs;
    pool->here = (struct search_worker){
        .here = true, .block = settings->block, .cache = checkpoints_create(&cache)};
    pool->results = sim_shared_map(results_bytes(&pool->settings));
    pool->runners = sim_shared_map(SEARCH_JOBS_MAX * sizeof *pool->runners);
    if (settings->machine != nullptr &&
        sim_isolation_read(&pool->isolation, settings->machine, error) && pool->isolation.wanted &&
        !settings->falls_back &&
        (pool->watched = sim_shared_map(settings->jobs * sizeof *pool->watched)) == nullptr)
        return false;
    return pool->here.cache != NULL && pool->results != NULL && pool->runners != NULL;
}

/* An idle worker ends by itself once it has reaped its checkpoints, so their CPU time is counted.
 */
void search_pool_close(struct pool *pool)
{
    for (uint32_t i = 0; i < pool->settings.jobs; i++) {
        if (pool->processes.processes[i] != 0 && pool->workers[i].length == 0 &&
            shutdown(pool->processes.sockets[i], SHUT_WR) == 0)
            (void)sim_worker_collect(&pool->processes, i);
    }
    search_pool_pause(pool);
    checkpoints_destroy(pool->here.cache);
    sim_shared_unmap(pool->results, results_bytes(&pool->settings));
    sim_shared_unmap(pool->watched, pool->settings.jobs * sizeof *pool->watched);
    sim_shared_unmap(pool->runners, SEARCH_JOBS_MAX * sizeof *pool->runners);
}
