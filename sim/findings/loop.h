/* The unattended loop, for a command that brings its own seeds. Private to sim/.
 *
 *     feed ──► seeds ──► workers ──► feed
 *                ▲          ▲  └───► the list of the seed's scenario
 *                └──────────┴─────── what to leave out; plans to verify and to minimize */
#ifndef OCTO_SIM_FINDINGS_LOOP_H
#define OCTO_SIM_FINDINGS_LOOP_H

#include "sim/findings/session.h"

constexpr size_t LOOP_TASK_BYTES = 64;

/* A seed, as the feed chooses it. */
struct loop_seed {
    uint32_t list; /* its place among the lists, if there are any */
    uint64_t seed;
    bool is_plain; /* It leaves nothing out. */
    struct search_order order;
};

/* A run that has ended, as the feed has understood it. `run` is NULL if it has no verdict. */
struct loop_outcome {
    const struct run_result *run;
    const struct cause *cause;         /* as cause_survey has left it */
    const struct command_kinds *kinds; /* of the worker's runs so far */
};

struct loop_feed {
    struct findings *const *lists; /* Their folders are open. There may be none. */
    uint32_t list_count;
    const struct sim_known *known; /* has the lines `avoid` */
    const volatile sig_atomic_t *stop;

    /* These are for the feed's own tasks, of at most LOOP_TASK_BYTES. The loop replaces `work` and
     * `take` by the two below, and keeps no queue for a worker if there are lists. */
    struct search_settings search;
    /* This fills a task, or returns false if there are no more. NULL: there are no seeds. */
    bool (*next)(void *context, void *task, struct loop_seed *seed);
    /* `omission` is NULL if the seed leaves nothing out. */
    bool (*work)(void *context, const struct search_worker *worker, const void *task,
                 const struct omission *omission, void *result);
    enum search_answer (*take)(void *context, const struct search_run *run,
                               const struct omission *omission, struct loop_outcome *outcome);

    /* Unless `minimizer_ns` is 0, a task of a list minimizes for so long, and fails after
     * `task_ns`. None begins after `last_ns`, a time of sim_clock_ns. */
    uint64_t minimizer_ns, task_ns, last_ns;
    bool wants_only_causes; /* A failure is examined, but its pass does not go on to a rate. */
};

/* loop_feed_run works until neither the feed nor a list has a task, or until it is stopped. It
 * returns false, with errno set, if there is no memory for the workers. */
[[nodiscard]] bool loop_feed_run(const struct loop_feed *feed);

#endif
