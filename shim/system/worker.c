#include "shim/system/worker.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

struct tasks {
    struct octo_task *first, **last;
};

struct octo_worker {
    pthread_t thread;
    void (*wake)(void *context);
    void *context;

    pthread_mutex_t lock;
    pthread_cond_t given;
    struct tasks waiting, done;
    bool to_end;
};

static void tasks_add(struct tasks *tasks, struct octo_task *task)
{
    task->next = NULL;
    *tasks->last = task;
    tasks->last = &task->next;
}

static struct octo_task *tasks_take(struct tasks *tasks)
{
    struct octo_task *const task = tasks->first;

    tasks->first = task->next;
    if (tasks->first == NULL)
        tasks->last = &tasks->first;
    return task;
}

static void *run(void *context)
{
    struct octo_worker *const worker = context;

    pthread_mutex_lock(&worker->lock);
    while (worker->waiting.first != NULL || !worker->to_end) {
        if (worker->waiting.first == NULL) {
            pthread_cond_wait(&worker->given, &worker->lock);
            continue;
        }
        struct octo_task *const task = tasks_take(&worker->waiting);
        pthread_mutex_unlock(&worker->lock);
        task->run(task);
        pthread_mutex_lock(&worker->lock);
        const bool was_empty = worker->done.first == NULL;
        tasks_add(&worker->done, task);
        if (was_empty && !worker->to_end)
            worker->wake(worker->context);
    }
    pthread_mutex_unlock(&worker->lock);
    return NULL;
}

struct octo_worker *octo_worker_start(void (*wake)(void *context), void *context)
{
    struct octo_worker *const worker = calloc(1, sizeof *worker);

    if (worker == NULL)
        return NULL;
    worker->wake = wake;
    worker->context = context;
    worker->waiting.last = &worker->waiting.first;
    worker->done.last = &worker->done.first;
    (void)pthread_mutex_init(&worker->lock, NULL);
    (void)pthread_cond_init(&worker->given, NULL);
    if (pthread_create(&worker->thread, NULL, run, worker) == 0)
        return worker;
    octo_worker_free(worker);
    return NULL;
}

void octo_worker_give(struct octo_worker *worker, struct octo_task *task)
{
    pthread_mutex_lock(&worker->lock);
    tasks_add(&worker->waiting, task);
    pthread_cond_signal(&worker->given);
    pthread_mutex_unlock(&worker->lock);
}

struct octo_task *octo_worker_back(struct octo_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    struct octo_task *const first = worker->done.first;
    worker->done.first = NULL;
    worker->done.last = &worker->done.first;
    pthread_mutex_unlock(&worker->lock);
    return first;
}

bool octo_worker_stop(struct octo_worker *worker, octo_time_ns patience_ns)
{
    struct timespec until;

    if (worker == NULL)
        return true;
    pthread_mutex_lock(&worker->lock);
    worker->to_end = true;
    pthread_cond_signal(&worker->given);
    pthread_mutex_unlock(&worker->lock);
    (void)clock_gettime(CLOCK_REALTIME, &until); /* the clock of pthread_timedjoin_np */
    until.tv_sec += (time_t)(patience_ns / OCTO_SECOND);
    if (pthread_timedjoin_np(worker->thread, NULL, &until) == 0)
        return true;
    (void)pthread_detach(worker->thread);
    return false;
}

void octo_worker_free(struct octo_worker *worker)
{
    if (worker == NULL)
        return;
    pthread_cond_destroy(&worker->given);
    pthread_mutex_destroy(&worker->lock);
    free(worker);
}
