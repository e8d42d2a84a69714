/* Each worker is a fork, so it has the batch's plans, and sends back only reports. The runs are
 * dealt out in groups. The tries of a group share their start: the first one shows when the cluster
 * serves, and leaves a checkpoint there. */
#include "sim/run/tries/tries.h"

#include "sim/run/checkpoints.h"
#include "sim/run/isolation/isolate.h"

#include <sched.h>

#define GROUP_TRIES 4u
#define JOBS_MAX    64u
#define SPARE_LINES 64u /* A try or a variant has at most so many more than the first plan. */
#define LOOK_MS     100 /* the interval at which `stop` is read */

struct crew {
    const struct batch_settings *settings;
    const struct batch *batch;
    uint32_t jobs, group;
    struct sim_workers workers;
};

struct worker {
    const struct batch *batch;
    struct run_request request;
    struct checkpoints *cache;
    struct try_report *report; /* in memory that its checkpoints share */
};

static uint32_t worker_of(const struct crew *crew, uint32_t index)
{
    return index / crew->group % crew->jobs;
}

/* ---- Workers --------------------------------------------------------------------------------- */

static void worker_run(struct worker *worker, struct run_request request,
                       struct checkpoint_order order)
{
    const struct batch *const batch = worker->batch;
    struct run_survey survey = try_watch(
        batch->kind == BATCH_TRIES && !batch->any_counts ? batch->plans : NULL, &worker->report);
    static struct run_result result;

    survey.sees_start = true;
    request.survey = &survey;
    if (!checkpoints_run(worker->cache, &request, &order, &result))
        worker->report->ending = TRY_NOT_MADE;
}

static void seed_run(struct worker *worker, uint64_t seed)
{
    struct octo_sim_options options = worker->batch->plans->options;
    struct run_request request = worker->request;

    octo_sim_options_seed(&options, seed);
    request.options = &options;
    worker_run(worker, request,
               (struct checkpoint_order){.keeps_start = programs_start_is_shared(&options)});
}

static void plan_run(struct worker *worker, const struct octo_plan *plan)
{
    struct run_request request = worker->request;
    const octo_time_ns until = worker->batch->own_starts ? 0 : plan_start_end(plan);

    request.plan = plan;
    worker_run(worker, request, (struct checkpoint_order){.keeps_until = until});
}

static void try_run(struct worker *worker, struct plan_try which)
{
    struct octo_plan plan;

    if (!plan_try_make(&plan, worker->batch->plans, which))
        return;
    plan_run(worker, &plan);
    worker->report->try = which;
    octo_plan_free(&plan);
}

static void work(void *context, uint32_t job, int socket)
{
    const struct crew *const crew = context;
    const struct batch *const batch = crew->batch;
    const struct checkpoint_settings settings = {
        .memory_bytes = crew->settings->no_checkpoints ? 0 : checkpoints_memory(crew->jobs)};
    struct worker worker = {batch, crew->settings->run, checkpoints_create(&settings),
                            sim_shared_map(sizeof *worker.report)};
    struct plan_try which = {.number = 0};
    struct sim_block block;

    sim_child_silence();
    if (worker.cache == NULL || worker.report == NULL ||
        !sim_block_map(&block, &batch->plans->options, batch->plans->count + SPARE_LINES, NULL))
        return;
    worker.request.block = &block;
    for (uint32_t i = 0; i < batch->count; i++) {
        if (worker_of(crew, i) != job)
            continue;
        const octo_time_ns serves = worker.report->serves_ns;
        which.number = batch->first + i;
        if (i % crew->group == 0)
            which = (struct plan_try){which.number, .start = which.number};
        else if (i % crew->group == 1 && serves != OCTO_NEVER)
            which.shared_ns = serves;
        worker.report->ending = TRY_NOT_MADE;
        if (batch->kind == BATCH_TRIES)
            try_run(&worker, which);
        else if (batch->kind == BATCH_PLANS)
            plan_run(&worker, &batch->plans[i]);
        else
            seed_run(&worker, batch->seeds[i]);
        sim_worker_send(socket, worker.report, sizeof *worker.report);
    }
    checkpoints_destroy(worker.cache);
}

/* ---- The owner ------------------------------------------------------------------------------- */

static uint32_t cores_count(void)
{
    cpu_set_t cores;

    return sched_getaffinity(0, sizeof cores, &cores) == 0 ? (uint32_t)CPU_COUNT(&cores) : 1;
}

/* Returns false after a stop. */
static bool report_await(const struct crew *crew, uint32_t job, struct try_report *report)
{
    const volatile sig_atomic_t *const stop = crew->settings->stop;
    const int socket = crew->workers.sockets[job];

    while (socket >= 0 && (stop == NULL || !*stop) && !sim_worker_is_ready(socket, LOOK_MS)) {
    }
    if (stop != NULL && *stop)
        return false;
    if (socket < 0 || !sim_worker_receive(socket, report, sizeof *report))
        *report = (struct try_report){.ending = TRY_NOT_MADE};
    return true;
}

void batch_run(const struct batch_settings *settings, const struct batch *batch)
{
    struct crew crew = {.settings = settings,
                        .batch = batch,
                        .group = 1,
                        .workers = {.work = work, .context = &crew}};
    struct try_report report;
    uint32_t taken = 0;

    if (batch->kind == BATCH_TRIES && !batch->own_starts && plan_start_end(batch->plans) != 0)
        crew.group = GROUP_TRIES;
    crew.jobs = (uint32_t)octo_min_u64(
        octo_min_u64(settings->jobs != 0 ? settings->jobs : cores_count(), JOBS_MAX),
        (batch->count + crew.group - 1) / crew.group);
    for (uint32_t job = 0; job < crew.jobs; job++) {
        if (!sim_worker_start(&crew.workers, job))
            crew.workers.sockets[job] = -1;
    }
    for (bool more = true; more && taken < batch->count; taken += more)
        more = report_await(&crew, worker_of(&crew, taken), &report) &&
               batch->take(batch->context, taken, &report);
    for (uint32_t job = 0; job < crew.jobs; job++) {
        if (taken == batch->count && crew.workers.processes[job] != 0)
            (void)sim_worker_collect(&crew.workers, job); /* It reaps its checkpoints first. */
        (void)sim_worker_end(&crew.workers, job);
    }
}
