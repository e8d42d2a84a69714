/* The loop of a search: it decides which worker gets which task, and when the sink gets a run. */
#include "sim/run/search/pool.h"

#include "sim/base/host_memory.h"

#include <stdlib.h>

/* Each worker has at most a group of tasks that wait, and as many results that wait for their
 * turn. One slow run therefore does not stop the other workers at once. */
#define WAITING_EACH PROGRAMS_GROUP_SEEDS
#define JOBS_EACH    (2 * WAITING_EACH + SEARCH_QUEUE_MAX)

struct search {
    struct pool pool;
    TAILQ_HEAD(jobs, job) jobs; /* in the order of the sink */
    uint32_t count;
    bool stopped;
    uint32_t asker;         /* the worker that search_wants has spoken for */
    struct job *unnumbered; /* the first job that `follow` may still put others behind, or NULL */
    struct job *followed;   /* during `follow`: the job behind which the next one goes */
    uint64_t numbered, began_ns;
    char *notes;          /* that the sink has had, one for each line */
    uint64_t claim_count; /* The array has the latest groups. */
    struct claim {
        uint64_t group;
        uint32_t worker;
    } claims[SEARCH_JOBS_MAX];
};

/* ---- Tasks ----------------------------------------------------------------------------------- */

static uint32_t worker_of(struct search *search, uint64_t group)
{
    if (group == 0 || search->pool.settings.jobs == 0)
        return ANY_WORKER;
    for (uint64_t i = 0; i < octo_min_u64(search->claim_count, SEARCH_JOBS_MAX); i++) {
        if (search->claims[i].group == group)
            return search->claims[i].worker;
    }
    search->claims[search->claim_count++ % SEARCH_JOBS_MAX] = (struct claim){group, search->asker};
    return search->asker;
}

void search_add(struct search *search, const void *task, struct search_order order)
{
    const size_t size = search->pool.settings.task_bytes;
    struct job *const job = calloc(1, sizeof *job + size), *const before = search->followed;

    host_memory_require(job != NULL);
    octo_assert(job != NULL);
    job->run.task = memcpy(job->task, task, size);
    job->run.ending = order.here ? SEARCH_NOT_MADE : 0;
    job->order = order;
    job->worker = before != NULL ? before->worker : worker_of(search, order.group);
    search->count++;
    if (before != NULL) {
        TAILQ_INSERT_AFTER(&search->jobs, before, job, link);
        search->followed = job;
        return;
    }
    TAILQ_INSERT_TAIL(&search->jobs, job, link);
    if (search->unnumbered == NULL && search->pool.settings.ordered)
        search->unnumbered = job;
}

static void job_drop(struct search *search, struct job *job)
{
    TAILQ_REMOVE(&search->jobs, job, link);
    search->count--;
    free(job->copy);
    free(job);
}

static bool is_waiting(const struct job *job)
{
    return !job->given && job->run.ending == 0;
}

/* ---- From the source to the workers ---------------------------------------------------------- */

/* An ordered search has to finish every task, so it holds fewer as its time runs out. */
static bool has_capacity(const struct search *search)
{
    const struct search_settings *const settings = &search->pool.settings;
    uint64_t waiting = 0, most = (uint64_t)WAITING_EACH * settings->jobs;
    const struct job *job;

    if (settings->ordered && settings->ends_ns != 0) {
        const uint64_t now = sim_clock_ns(), taken = search->numbered - search->count;
        const uint64_t each_ns = taken > 0 ? 1 + (now - search->began_ns) / taken : UINT64_MAX;
        const uint64_t left_ns = settings->ends_ns - octo_min_u64(settings->ends_ns, now);
        most = octo_min_u64(most, 1 + left_ns / each_ns / 2);
    }
    TAILQ_FOREACH (job, &search->jobs, link)
        waiting += is_waiting(job);
    return waiting < most && search->count < JOBS_EACH * settings->jobs;
}

/* Returns the first task that waits for this worker or, if it `steals`, the last of any other. */
static struct job *job_choose(const struct search *search, uint32_t number, bool steals)
{
    struct job *job, *last = NULL;

    TAILQ_FOREACH (job, &search->jobs, link) {
        if (!is_waiting(job))
            continue;
        if (job->worker == number || job->worker == ANY_WORKER ||
            search->pool.workers[job->worker].absent)
            return job;
        last = job;
    }
    return steals ? last : NULL;
}

/* Fills the queues evenly. A worker takes its own tasks first, and then asks the source. Otherwise
 * it would be idle, so it pays for the start of another's group. Returns whether one asks. */
static bool workers_feed(struct search *search, bool may_ask)
{
    struct pool *const pool = &search->pool;

    for (uint32_t pass = 0; pass < 2 * pool->settings.queue; pass++) {
        const bool lacks_own = pass % 2 == 1;
        for (uint32_t i = 0; i < pool->settings.jobs; i++) {
            if (pool->workers[i].absent || pool->workers[i].length != pass / 2)
                continue;
            search->asker = i;
            if (lacks_own && may_ask && has_capacity(search))
                return true;
            struct job *const job = job_choose(search, i, lacks_own && !pool->settings.pinned);
            if (job == NULL)
                continue;
            job->order.group = 0; /* It is not dropped any more. */
            search_pool_give(pool, i, job);
        }
    }
    return may_ask && search->count == 0;
}

/* ---- From the workers to the sink ------------------------------------------------------------ */

static void job_deliver(struct search *search, struct job *job)
{
    const struct search_settings *const settings = &search->pool.settings;

    if (job->note[0] != '\0' && (search->notes == NULL || !strstr(search->notes, job->note))) {
        programs_add_line(&search->notes, job->note);
        job->run.note = job->note;
    }
    const enum search_answer answer = settings->take(settings->context, &job->run);
    search->stopped = answer == SEARCH_STOP;
    if (answer != SEARCH_REPEAT) {
        job_drop(search, job);
        return;
    }
    octo_assert(!settings->ordered);
    if (job->run.ending == SEARCH_DONE) /* The sink wants another run. */
        job->traps = (struct traps){};
    job->run = (struct search_run){.task = job->task};
}

/* A job gets its number once no other can be put before it. */
static void jobs_number(struct search *search)
{
    const struct search_settings *const settings = &search->pool.settings;

    for (struct job *job; (job = search->unnumbered) != NULL;) {
        const bool repeats = settings->falls_back && !job->run.here;
        if (job->order.leads && job->run.ending != SEARCH_DONE && (job->run.ending == 0 || repeats))
            return;
        job->run.number = search->numbered++;
        search->followed = job;
        if (job->order.leads)
            settings->follow(settings->context, &job->run);
        search->followed = NULL;
        search->unnumbered = TAILQ_NEXT(job, link);
    }
}

static bool goes_on(struct search *search)
{
    const struct search_settings *const settings = &search->pool.settings;

    if (!search->stopped && settings->goes_on != NULL)
        search->stopped = !settings->goes_on(settings->context);
    return !search->stopped;
}

static void jobs_deliver(struct search *search)
{
    const struct search_settings *const settings = &search->pool.settings;
    const bool drops =
        !settings->ordered && settings->ends_ns != 0 && sim_clock_ns() >= settings->ends_ns;

    jobs_number(search);
    for (struct job *job = TAILQ_FIRST(&search->jobs), *next; job != NULL && !search->stopped;
         job = next) {
        if (is_waiting(job) && search->pool.present == 0)
            job->run.ending = SEARCH_NOT_MADE;
        if (job->run.ending == 0 && settings->ordered)
            return;
        if (job->run.ending != SEARCH_DONE && settings->falls_back)
            search_pool_work_here(&search->pool, job);
        jobs_number(search);
        next = TAILQ_NEXT(job, link);
        if (job->run.ending != 0)
            job_deliver(search, job);
        else if (drops && job->order.group != 0)
            job_drop(search, job);
    }
}

/* ---- The loop -------------------------------------------------------------------------------- */

/* It also ends when only so many tasks are `left`. */
static bool loop(struct search *search, bool may_ask, uint32_t left)
{
    for (jobs_deliver(search); goes_on(search); jobs_deliver(search)) {
        if (workers_feed(search, may_ask) || search->count <= left)
            return true;
        if (search->pool.present > 0)
            search_pool_wait(&search->pool);
    }
    return false;
}

bool search_wants(struct search *search)
{
    return loop(search, true, 0);
}

bool search_finish(struct search *search)
{
    return loop(search, false, 0);
}

bool search_await(struct search *search)
{
    return search->count > 0 && loop(search, false, search->count - 1);
}

void search_pause(struct search *search)
{
    search_pool_pause(&search->pool);
}

struct search *search_open(const struct search_settings *settings)
{
    struct search *const search = calloc(1, sizeof *search);

    octo_assert(settings->jobs <= SEARCH_JOBS_MAX);
    octo_assert(settings->queue <= SEARCH_QUEUE_MAX);
    octo_assert(settings->falls_back ? settings->ordered && settings->block != NULL
                                     : settings->jobs > 0);
    if (search == NULL)
        return NULL;
    TAILQ_INIT(&search->jobs);
    search->began_ns = sim_clock_ns();
    if (search_pool_open(&search->pool, settings))
        return search;
    search_close(search);
    return NULL;
}

void search_close(struct search *search)
{
    if (search == NULL)
        return;
    search_pool_close(&search->pool);
    for (struct job *job = TAILQ_FIRST(&search->jobs), *next; job != NULL; job = next) {
        next = TAILQ_NEXT(job, link);
        job_drop(search, job);
    }
    free(search->notes);
    free(search);
}

/* ---- Runs in a worker ------------------------------------------------------------------------ */

uint64_t search_group(const struct octo_sim_options *options, uint32_t scenario)
{
    return programs_start_is_shared(options)
               ? octo_mix(octo_mix(programs_start_group(options->seed)) + scenario) | 1
               : 0;
}

bool search_make(const struct search_worker *worker, struct run_request request,
                 struct checkpoint_order order, struct run_result *result)
{
    request.block = worker->block;
    return checkpoints_run(worker->cache, &request, &order, result);
}

bool search_make_seed(const struct search_worker *worker, struct run_request request,
                      struct run_result *result)
{
    const bool shared = programs_start_is_shared(request.options);

    return search_make(worker, request, (struct checkpoint_order){.keeps_start = shared}, result);
}
