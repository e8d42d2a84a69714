/* A thread for what would hold up the loop: tasks, one after the other. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_WORKER_H
#define OCTO_SHIM_SYSTEM_WORKER_H

#include "kernel/kernel.h"

struct octo_worker;

/* What tasks begin with. */
struct octo_task {
    struct octo_task *next;
    void (*run)(struct octo_task *task); /* by the worker */
};

/* octo_worker_start starts the thread, which calls `wake` whenever a task is done. NULL: the system
 * has no thread, or no memory. */
struct octo_worker *octo_worker_start(void (*wake)(void *context), void *context) OCTO_MUST_USE;

/* octo_worker_give hands over a task; octo_worker_back gives back those that are done, as a list,
 * the first one first; NULL: none. */
void octo_worker_give(struct octo_worker *worker, struct octo_task *task);
struct octo_task *octo_worker_back(struct octo_worker *worker);

/* octo_worker_stop waits for all tasks, and ends the thread; octo_worker_back then has the last
 * ones. False: they take longer than patience_ns, as on a disk that hangs. Then nothing that they
 * use may be freed, the worker included. octo_worker_free follows true. NULL: nothing happens. */
bool octo_worker_stop(struct octo_worker *worker, octo_time_ns patience_ns) OCTO_MUST_USE;
void octo_worker_free(struct octo_worker *worker);

#endif
