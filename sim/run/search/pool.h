/* The worker processes of a search. This is the one place that notices that a worker has died or
 * hangs. Private to sim/run/search/. */
#ifndef OCTO_SIM_RUN_SEARCH_POOL_H
#define OCTO_SIM_RUN_SEARCH_POOL_H

#include "sim/run/isolation/isolate.h"
#include "sim/run/search/search.h"

#include <sys/queue.h>

#define ANY_WORKER UINT32_MAX

/* A task, from search_add until the sink has had it. It has ended once `run.ending` is set. */
struct job {
    TAILQ_ENTRY(job) link;
    struct search_run run;
    struct search_order order;
    uint32_t worker;    /* that has it or should get it, or ANY_WORKER */
    bool given;         /* It is in that worker's queue. */
    bool retried;       /* Its worker has been killed from outside before. */
    void *copy;         /* of the result, while that waits for its turn; or NULL */
    uint32_t deaths;    /* of its workers in a callback, */
    struct traps traps; /* and what avoids them */
    char note[CHECKPOINT_NOTE_BYTES];
    _Alignas(max_align_t) uint8_t task[];
};

struct worker {
    struct job *queue[SEARCH_QUEUE_MAX]; /* The first one is running. */
    uint32_t length;
    uint32_t completed; /* tasks of this process */
    bool absent;        /* It could not start, and is not tried again. */
    /* These measure the first task, and `carried_ns` its time in earlier processes. */
    struct child_meter meter;
    uint64_t begin_ns, used_ns, carried_ns;
    enum search_ending killed_for; /* 0: the pool has not killed it */
    bool late;                     /* It was killed for a task that had already ended. */
};

struct pool {
    struct search_settings settings;
    struct sim_workers processes;
    uint8_t *results; /* shared: `queue` for each worker, and one for the caller's process */
    pid_t *runners;   /* shared: one for each worker; see struct checkpoint_settings */
    /* shared: one for each worker, or NULL if the search has no user's callbacks */
    struct watched {
        struct sim_crash_cause death;
        struct traps traps[SEARCH_QUEUE_MAX]; /* of its tasks, in the order of their results */
    } *watched;
    struct sim_isolation isolation;
    struct search_worker here;
    uint32_t present; /* workers that are not absent */
    uint64_t looked_ns;
    struct worker workers[SEARCH_JOBS_MAX];
};

/* search_pool_open needs a zeroed pool, and returns false if there is no memory. search_pool_close
 * may follow it either way. */
bool search_pool_open(struct pool *pool, const struct search_settings *settings) OCTO_MUST_USE;
void search_pool_close(struct pool *pool);

/* search_pool_give queues a job for a worker. One that cannot start becomes absent instead. */
void search_pool_give(struct pool *pool, uint32_t number, struct job *job);

/* search_pool_wait waits up to SEARCH_LOOK_MS for jobs to end. Unless the search is ordered, their
 * results are valid only until the next search_pool_give. The other jobs of a dead worker are no
 * longer given. */
void search_pool_wait(struct pool *pool);

/* search_pool_pause kills all workers. search_pool_work_here does too, and performs a job in this
 * process. */
void search_pool_pause(struct pool *pool);
void search_pool_work_here(struct pool *pool, struct job *job);

#endif
