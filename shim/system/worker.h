/* A thread that runs tasks which would block the event loop, one at a time. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_WORKER_H
#define OCTO_SHIM_SYSTEM_WORKER_H

#include "kernel/kernel.h"

struct octo_worker;

/* The header with which every task begins. */
struct octo_task {
    struct octo_task *next;
    void (*run)(struct octo_task *task); /* called on the worker thread */
};

/* octo_worker_start starts the thread, which calls `wake` whenever a task is done. It returns NULL
 * if it gets no thread or no memory. */
struct octo_worker *octo_worker_start(void (*wake)(void *context), void *context) OCTO_MUST_USE;

/* octo_worker_give submits a task. octo_worker_back returns the finished tasks as a list, oldest
 * first, or NULL if there are none. */
void octo_worker_give(struct octo_worker *worker, struct octo_task *task);
struct octo_task *octo_worker_back(struct octo_worker *worker);

/* octo_worker_stop waits for all tasks, and ends the thread. octo_worker_back then returns the last
 * ones. It returns false if they take longer than patience_ns, as on a hung disk. Nothing that they
 * use may then be freed, including the worker. Call octo_worker_free only after a result of true.
 * NULL is ignored. */
bool octo_worker_stop(struct octo_worker *worker, octo_time_ns patience_ns) OCTO_MUST_USE;
void octo_worker_free(struct octo_worker *worker);

#endif
