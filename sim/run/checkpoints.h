/* Checkpoints: a cache of runs that have been stopped on their way (docs/programs/speed.md).
 * A run begins at the latest one that has its past, and gives the same result as from the start.
 * Private to sim/.
 *
 * Only worlds whose engine has a `copier` use them. Each checkpoint is a child of the process that
 * owns the cache, and dies with it. The owner must have no other children during a run. A run that
 * is recorded, watched or has an `until` does not use the cache, but a journal can stand in for a
 * recording and a survey. */
#ifndef OCTO_SIM_RUN_CHECKPOINTS_H
#define OCTO_SIM_RUN_CHECKPOINTS_H

#include "sim/run/journal.h"

#include <sys/types.h>

#define CHECKPOINT_NOTE_BYTES 200u

struct checkpoint_settings {
    uint64_t memory_bytes; /* for all checkpoints together; 0 turns them off */
    uint32_t starts;       /* It keeps this many shared starts, or one if that is 0. */
    /* If this is not NULL, it is in shared memory, and gets the ID of the process that performs a
     * run, or 0 while the owner does. */
    pid_t *runner;
    /* If this is not NULL, each run fills it. All requests are then plans of programs, without
     * hooks. */
    struct journal *journal;
};

/* The checkpoints that a run should leave for later ones. */
struct checkpoint_order {
    bool keeps_start; /* at the end of a shared start */
    /* It leaves one just before `keeps_until`, on the clock of its plan, unless that is 0. It
     * leaves one after every `keeps_every` events on its way there, unless that is 0. */
    octo_time_ns keeps_until;
    uint64_t keeps_every;
    /* Its start ends at this earlier time, unless that is 0. It leaves the first one just before,
     * with a trace in its journal. */
    octo_time_ns keeps_from;
    struct journal_extras extras; /* With `losses`, it must leave none. */
};

struct checkpoints;

/* checkpoints_create returns NULL if memory is exhausted. checkpoints_destroy waits until all
 * processes of the cache have ended, and accepts NULL. */
struct checkpoints *checkpoints_create(const struct checkpoint_settings *settings);
void checkpoints_destroy(struct checkpoints *cache);

/* checkpoints_run is run_make, which it falls back on if no copy is possible. All requests to one
 * cache must have the same machine, block, known failures, diagnostics and account. The block must
 * have space for every plan. */
bool checkpoints_run(struct checkpoints *cache, const struct run_request *request,
                     const struct checkpoint_order *order, struct run_result *result) OCTO_MUST_USE;

/* checkpoints_note returns a sentence that says why runs have begun at the start, or NULL. It
 * returns each reason once, and the text is valid until the next run. */
const char *checkpoints_note(struct checkpoints *cache);

/* checkpoints_memory returns the usual `memory_bytes` for each of so many caches. After
 * checkpoints_memory_limit, it returns at most `bytes` in this process and its forks. */
uint64_t checkpoints_memory(uint32_t caches);
void checkpoints_memory_limit(uint64_t bytes);

#endif
