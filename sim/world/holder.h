/* The processes behind checkpoints. Private to sim/.
 *
 * A *runner* performs a run, and exits. To leave a checkpoint, it stops for good and becomes a
 * *holder*, and a copy of it is the next runner. A holder makes another runner at each HOLDER_COPY.
 * All are children of the *owner*. Only one of them works at a time, and the owner waits until the
 * runner has exited. */
#ifndef OCTO_SIM_WORLD_HOLDER_H
#define OCTO_SIM_WORLD_HOLDER_H

#include <signal.h>
#include <sys/types.h>

/* A holder takes these signals from the owner and from the runner. */
#define HOLDER_COPY SIGUSR1
#define HOLDER_END  SIGUSR2

struct octo_world;

/* This is in memory that they all share. */
struct holder_family {
    pid_t owner;
    pid_t runner;     /* The kernel writes it before a new one runs. */
    pid_t *announced; /* A new runner writes its ID here too, unless this is NULL. */
    int core;         /* on which the owner has last run */
    char why[100];    /* a checkpoint or a copy has failed, or "" */
};

/* holder_become follows a successful `freeze` of the world's copier. It returns only in a copy:
 * false in the first, which goes on with the same run, and true in the later ones. */
bool holder_become(struct octo_world *world, struct holder_family *family);

/* holder_abandon ends a copy that cannot go on as its original would. */
void holder_abandon(const char *why);

/* holder_runner_start has a holder make the next runner, or with 0 forks one from the owner. It
 * returns true only in that fork. If there is no runner, family->runner is 0. */
bool holder_runner_start(struct holder_family *family, pid_t holder);

/* holder_children_reap collects the children that have ended. The copies of a program's process are
 * children of the simulator that has started it. */
void holder_children_reap(void);

#endif
