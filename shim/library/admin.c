#include "shim/library/admin.h"

#include "shim/host/host.h"

#include <signal.h>
#include <stdlib.h>

#define JOBS_MAX     4u /* The control socket keeps as many connections for octoctl. */
#define STATUS_BYTES (64u * 1024u)
#define STATUS_MS    10000u

struct octo_admin_job {
    struct octo_admin_job *next;
    struct octo_admin_jobs *jobs;
    pthread_t thread;
    atomic_bool finished;
    octo_service_admin_done *done;
    void *context;

    struct octo_service_admin_request request; /* Its pointers refer to the copies below. */
    struct octo_shim_node added;
    char *texts[3];

    struct octo_service_admin_result result;
    struct octo_shim_backup backup;
    char why[OCTO_SHIM_WHY_BYTES];
    uint8_t status[STATUS_BYTES];
};

/* ---- On the job's thread --------------------------------------------------------------------- */

static enum octo_err execute(struct octo_admin_job *job)
{
    const struct octo_service_admin_request *request = &job->request;
    struct octo_service_admin_result *result = &job->result;
    const char *directory = job->jobs->node->directory;
    struct octo_buffer status = {.bytes = job->status, .capacity = sizeof job->status};
    char *const why = job->why;
    const size_t bytes = sizeof job->why;

    switch (request->kind) {
    case OCTO_SERVICE_TRANSFER:
        return octo_shim_transfer_with(directory, request->node, request->flags, &result->node, why,
                                       bytes);
    case OCTO_SERVICE_CAMPAIGN:
        return octo_shim_campaign(directory, &result->node, why, bytes);
    case OCTO_SERVICE_ADD:
        return octo_shim_add_with(directory, request->added, request->flags, &result->node, why,
                                  bytes);
    case OCTO_SERVICE_CHANGE:
        return octo_shim_change_with(directory, request->change, request->node, request->flags, why,
                                     bytes);
    case OCTO_SERVICE_MOVE:
        return octo_shim_move(directory, request->added, request->flags, why, bytes);
    case OCTO_SERVICE_UPGRADE:
        return octo_shim_upgrade(directory, &result->version, why, bytes);
    case OCTO_SERVICE_SNAPSHOT:
        return octo_shim_snapshot(directory, &result->index, why, bytes);
    case OCTO_SERVICE_BACKUP:
        return octo_shim_backup(directory, request->file, &job->backup, why, bytes);
    case OCTO_SERVICE_STATUS:
        return octo_shim_ask(directory, "status", STATUS_MS, &status, why, bytes);
    }
    return OCTO_ERR_RANGE;
}

static void *run(void *context)
{
    struct octo_admin_job *job = context;
    struct octo_service_admin_result *result = &job->result;

    result->status = execute(job);
    const bool ok = result->status == OCTO_ERR_OK;
    result->why = ok ? "" : job->why;
    result->backup = ok && job->request.kind == OCTO_SERVICE_BACKUP ? &job->backup : NULL;
    result->json =
        ok && job->request.kind == OCTO_SERVICE_STATUS ? (const char *)job->status : NULL;
    atomic_store(&job->finished, true);
    octo_service_wake(job->jobs->service); /* The job is freed only after this thread has ended. */
    return NULL;
}

/* ---- From any thread ------------------------------------------------------------------------- */

static void job_free(struct octo_admin_job *job)
{
    for (size_t i = 0; i < sizeof job->texts / sizeof *job->texts; i++)
        free(job->texts[i]);
    free(job);
}

static bool text_keep(const char **text, char **copy)
{
    if (*text == NULL)
        return true;
    *text = *copy = strdup(*text);
    return *copy != NULL;
}

static bool has_node(const struct octo_service_admin_request *request)
{
    return request->kind == OCTO_SERVICE_ADD || request->kind == OCTO_SERVICE_MOVE;
}

static bool request_keep(struct octo_admin_job *job,
                         const struct octo_service_admin_request *request)
{
    job->request = *request;
    if (request->kind == OCTO_SERVICE_BACKUP)
        return text_keep(&job->request.file, &job->texts[0]);
    if (!has_node(request))
        return true;
    job->added = *request->added;
    job->request.added = &job->added;
    return text_keep(&job->added.address, &job->texts[1]) &&
           text_keep(&job->added.client_address, &job->texts[2]);
}

/* Signals are for the program's threads. */
static bool thread_start(struct octo_admin_job *job)
{
    sigset_t all, former;

    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &former);
    const bool started = pthread_create(&job->thread, NULL, run, job) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
    return started;
}

enum octo_err octo_admin_jobs_add(struct octo_admin_jobs *jobs,
                                  const struct octo_service_admin_request *request,
                                  octo_service_admin_done *done, void *context)
{
    if (request->kind < OCTO_SERVICE_TRANSFER || request->kind > OCTO_SERVICE_MOVE ||
        (has_node(request) && request->added == NULL) ||
        (request->kind == OCTO_SERVICE_BACKUP && request->file == NULL))
        return OCTO_ERR_RANGE;
    struct octo_admin_job *job = calloc(1, sizeof *job);
    if (job == NULL)
        return OCTO_ERR_FULL;
    job->jobs = jobs;
    job->done = done;
    job->context = context;
    enum octo_err err = request_keep(job, request) ? OCTO_ERR_OK : OCTO_ERR_FULL;

    pthread_mutex_lock(&jobs->lock);
    if (jobs->closed)
        err = OCTO_ERR_NOT_READY;
    /* The count rises first, because the job may wake the loop at once. */
    if (atomic_fetch_add(&jobs->count, 1) >= JOBS_MAX || (err == OCTO_ERR_OK && !thread_start(job)))
        err = err == OCTO_ERR_OK ? OCTO_ERR_FULL : err;
    if (err == OCTO_ERR_OK) {
        job->next = jobs->first;
        jobs->first = job;
    } else {
        atomic_fetch_sub(&jobs->count, 1);
    }
    pthread_mutex_unlock(&jobs->lock);
    if (err != OCTO_ERR_OK)
        job_free(job);
    return err;
}

/* ---- In the loop ----------------------------------------------------------------------------- */

void octo_admin_jobs_init(struct octo_admin_jobs *jobs, struct octo_service *service,
                          const struct octo_shim_options *node)
{
    *jobs = (struct octo_admin_jobs){
        .service = service, .node = node, .lock = PTHREAD_MUTEX_INITIALIZER};
}

/* This removes a job that has finished, or any job once the list is closed. */
static struct octo_admin_job *job_take(struct octo_admin_jobs *jobs)
{
    pthread_mutex_lock(&jobs->lock);
    struct octo_admin_job **link = &jobs->first;
    while (*link != NULL && !jobs->closed && !atomic_load(&(*link)->finished))
        link = &(*link)->next;
    struct octo_admin_job *job = *link;
    if (job != NULL) {
        *link = job->next;
        atomic_fetch_sub(&jobs->count, 1);
    }
    pthread_mutex_unlock(&jobs->lock);
    return job;
}

/* A callback may add a job that fails at once, so the number of callbacks is limited. */
void octo_admin_jobs_report(struct octo_admin_jobs *jobs)
{
    struct octo_admin_job *taken[JOBS_MAX];
    uint32_t count = 0;

    while (count < JOBS_MAX && atomic_load(&jobs->count) > 0 &&
           (taken[count] = job_take(jobs)) != NULL)
        count++;
    for (uint32_t i = 0; i < count; i++) {
        (void)pthread_join(taken[i]->thread, NULL);
        if (taken[i]->done != NULL)
            taken[i]->done(taken[i]->context, &taken[i]->result);
        job_free(taken[i]);
    }
}

void octo_admin_jobs_end(struct octo_admin_jobs *jobs)
{
    pthread_mutex_lock(&jobs->lock);
    jobs->closed = true;
    pthread_mutex_unlock(&jobs->lock);
    octo_admin_jobs_report(jobs);
    octo_assert(jobs->first == NULL);
}
