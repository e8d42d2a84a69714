/* The state of spins.c and rounds.c, whose functions are in threads.h. Private to
 * sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_THREADS_SPINS_H
#define OCTO_SIM_PROGRAMS_LINUX_THREADS_SPINS_H

#include "kernel/kernel.h"

#define SPIN_CALLS_KEPT   16u
#define ROUNDS_SEEN_WORDS 512u

/* The evidence that a thread repeats system calls that move data. */
struct rounds {
    uint64_t count, calls;     /* since its latest progress */
    uint64_t round_calls;      /* since the latest round has ended */
    uint64_t read;             /* the hash of the read that ends a round; 0: it has repeated none */
    uint64_t file;             /* the number of the open file of the latest round */
    const struct inode *inode; /* of those reads; it may have been freed */
    uint64_t seen[ROUNDS_SEEN_WORDS], seen_count; /* a bit for each hash of a read, path or text */
};

/* The evidence that a thread repeats system calls in vain. */
struct spin {
    uint64_t recent[SPIN_CALLS_KEPT], recent_count; /* a ring of the hashes of calls */
    uint64_t futile, dead_ends;                     /* counts of calls, which also fall */
    octo_time_ns worked_at, drained_at;             /* when each of the two has last fallen */
    uint64_t state, compared_call;                  /* hashes from the start of a round */
    uint32_t comparisons, failed_rounds;
    bool state_repeats;
    bool fails; /* The latest dead end was an error. */
    /* The rest is about the calls that have been delayed. */
    uint64_t paced, step; /* their count, and the thread's `steps` at the latest */
    octo_time_ns since, paced_until;
    uint64_t number; /* The call that reports name has this number and result. */
    int64_t result;
    bool at_dead_end;
    struct rounds rounds;
};

/* The latest events of a run, during which virtual time has hardly passed. */
struct burst {
    uint64_t events;
    uint64_t event; /* The latest look was at this event and time. */
    octo_time_ns at;
};

#endif
