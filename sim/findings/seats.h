/* The state of the loop, and its choice of runs. Private to loop.c and choice.c. */
#ifndef OCTO_SIM_FINDINGS_SEATS_H
#define OCTO_SIM_FINDINGS_SEATS_H

#include "sim/findings/loop.h"

/* A worker takes the seeds of one group, because they share their start. Seats, the loop and the
 * list count the seeds by their places, which order_seed maps. */
struct seat {
    struct assignment assignment; /* The kind of its task is 0 while the worker is idle. */
    uint32_t list;
    uint64_t began_ns;
    uint64_t place; /* of the task's seed */
    uint64_t next_seed, seeds_left;
    struct timespec saved; /* when the task has last saved its plan */
};

struct loop {
    const struct loop_feed *feed;
    struct findings *findings; /* the list at hand; see list_select */
    struct defect_store store;
    uint32_t list;
    struct search *search;
    struct verify_seeds *verified; /* The verifications share their search. */
    struct seat *seats;
    struct command_kinds *kinds; /* of each worker's seeds, in shared memory */
    uint32_t jobs;
    uint64_t ends_ns;               /* 0: there is no limit */
    uint64_t next_seed, seeds_left; /* that no worker has taken */
    bool is_feeding;                /* The feed may have more seeds. */
    uint64_t looked_ns, published_ns;
    uint32_t published; /* the list that was saved last */
};

/* run_choose gives a seat the next run of the search. False: the seeds of a new list wait for the
 * reference run, so that its failure is the first entry. */
bool run_choose(struct loop *loop, struct seat *seat);
bool seeds_remain(const struct loop *loop);

/* seeds_note makes the next command begin with the lowest seed that has not ended. */
void seeds_note(struct loop *loop);

#endif
