/* The loop and the worker processes behind every command that makes many runs. Private to sim/.
 *
 *     source ──► tasks ──► workers ──► results ──► sink
 *
 * The source is the caller's own loop, which may end at any moment:
 *
 *     struct search *search = search_open(&settings);
 *     while (search_wants(search) && next_task(&task))
 *         search_add(search, &task, (struct search_order){.group = ...});
 *     search_finish(search);
 *     search_close(search);
 *
 * Tasks and results are bytes without pointers, of the caller's types. A worker is a fork that is
 * made when it gets its first task, or the first after a death or a pause. It has its own cache of
 * checkpoints, ignores Ctrl-C, and dies with its parent. A process may open many searches. */
#ifndef OCTO_SIM_RUN_SEARCH_SEARCH_H
#define OCTO_SIM_RUN_SEARCH_SEARCH_H

#include "sim/run/checkpoints.h"
#include "sim/run/search/cpus.h"

#define SEARCH_JOBS_MAX  1024u
#define SEARCH_QUEUE_MAX 4u

struct search;

/* The process in which `work` is called. */
struct search_worker {
    uint32_t number; /* below `jobs` */
    bool here;       /* It is the caller's own process; see `falls_back`. */
    const struct sim_block *block;
    struct checkpoints *cache;
};

/* A task that has ended. Its pointers are valid until the callback returns. */
struct search_run {
    enum search_ending {
        SEARCH_DONE = 1,  /* Only this ending has a result. */
        SEARCH_NOT_MADE,  /* No worker could start, or `work` has failed in the caller's process. */
        SEARCH_DIED,      /* Its worker has ended with the wait status `status`. */
        SEARCH_TOO_LONG,  /* It has exceeded `budget_ns`, so its worker was killed. */
        SEARCH_TOO_LARGE, /* likewise for `memory_bytes` */
    } ending;
    void *task, *result;
    bool here; /* It was made in the caller's process. */
    int status;
    uint64_t wall_ns, asleep_ns; /* until the death of its worker */
    uint64_t number;             /* if `ordered`: how many runs the sink gets before this one */
    const char *note;            /* a sentence of checkpoints_note that is new, or NULL */
};

enum search_answer {
    SEARCH_GO_ON = 1,
    SEARCH_REPEAT, /* The task, which the sink may have changed, runs again. Not if `ordered`. */
    SEARCH_STOP,   /* All other tasks are abandoned. */
};

struct search_settings {
    void *context; /* of all callbacks */
    size_t task_bytes, result_bytes;
    /* This performs a task. `result` has old bytes, and is shared with the worker's checkpoints.
     * False means that it lacks memory: a worker then exits with SIM_EXIT_HARNESS. */
    bool (*work)(void *context, const struct search_worker *worker, const void *task, void *result);
    /* The sink runs in the caller's process. Of this header, it may call only search_pause. */
    enum search_answer (*take)(void *context, const struct search_run *run);

    /* The other callbacks may be NULL. This one is called at least every SEARCH_LOOK_MS while
     * workers run, and returns false to abandon all tasks. */
    bool (*goes_on)(void *context);
    /* This gets each run that `leads`, in order and before the sink. The tasks that it gives to
     * search_add come directly after that run, and prefer its worker. */
    void (*follow)(void *context, const struct search_run *run);
    /* This hears of each death of a worker, with its wait status, or with -1 and errno if it could
     * not start. If it returns true, the worker's task is not to blame, and runs again. So does one
     * whose worker gets SIGKILL, SIGTERM or SIGHUP from outside, once. */
    bool (*excuses)(void *context, uint32_t worker, int status, bool exceeded);

    uint32_t jobs;  /* workers, up to SEARCH_JOBS_MAX; 0 needs `falls_back` */
    uint32_t queue; /* tasks that a worker holds, up to SEARCH_QUEUE_MAX; 0 means 1 */
    bool ordered;   /* The sink gets the runs in the order of their tasks, not as they end. */
    bool pinned;    /* An idle worker never takes over tasks of another's group. */
    bool speaks;    /* Workers keep standard output and standard error. */
    /* For an `ordered` search with a `block`: a task that no worker has completed is performed in
     * the caller's process, which then ends or reports as it would without workers. */
    bool falls_back;
    /* Unless this is NULL, its callbacks have a limit of time in workers. Without `falls_back`, a
     * task whose run dies in one of them runs again with a trap, and so gets its verdict. */
    const struct octo_machine *machine;
    uint64_t callback_ns; /* that limit; 0: the usual one */
    const char *name;     /* of the program, for a note if not all workers start; or NULL */

    /* Worlds are made in `block`. If that is NULL, each worker maps one; see sim_block_map. */
    const struct sim_block *block;
    const struct octo_sim_options *largest;
    uint32_t lines;
    bool no_checkpoints;
    uint32_t starts;       /* as in struct checkpoint_settings */
    uint64_t memory_bytes; /* of a world in a worker; 0: no limit */
    /* The source will end at this time of sim_clock_ns, unless it is 0. An `ordered` search asks
     * for fewer tasks in advance as it nears. Any other then drops those that wait in a group. */
    uint64_t ends_ns;
};

struct search_order {
    uint64_t group;     /* Tasks with one number go to one worker, for its checkpoints. 0: none. */
    uint64_t budget_ns; /* as struct child_meter counts; 0: no limit */
    bool leads;         /* for an `ordered` search; see `follow` */
    bool here;          /* No worker gets it; see `falls_back`. */
};

/* search_open copies the settings. It returns NULL, with errno set, if there is no memory.
 * search_close abandons all tasks, and returns when the workers have ended. It accepts NULL. */
struct search *search_open(const struct search_settings *settings);
void search_close(struct search *search);

/* search_wants runs the loop until a worker needs another task, and search_finish until the sink
 * has had all runs. More tasks may follow either. Both return false once a callback has stopped
 * the search. */
bool search_wants(struct search *search) OCTO_MUST_USE;
bool search_finish(struct search *search);

/* search_await runs the loop until the sink has had another run. It returns false if there is no
 * task, or a callback has stopped the search. */
bool search_await(struct search *search) OCTO_MUST_USE;

/* search_add copies a task, and never waits. It ends the process if memory is exhausted. */
void search_add(struct search *search, const void *task, struct search_order order);

/* search_pause kills the workers. Call it before a run of programs in this process, which may wait
 * for any child. Their tasks begin again when the loop goes on. */
void search_pause(struct search *search);

/* search_group returns the group of the seeds that share a start with that of `options`, or 0.
 * `scenario` tells the scenarios of one search apart. */
uint64_t search_group(const struct octo_sim_options *options, uint32_t scenario);

/* search_make is checkpoints_run with the worker's cache and block. search_make_seed also keeps the
 * start of the request's seed, if that is shared. */
bool search_make(const struct search_worker *worker, struct run_request request,
                 struct checkpoint_order order, struct run_result *result) OCTO_MUST_USE;
bool search_make_seed(const struct search_worker *worker, struct run_request request,
                      struct run_result *result) OCTO_MUST_USE;

#endif
