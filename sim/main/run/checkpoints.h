/* Checkpoints: a cache of runs that have been stopped on their way (docs/programs/checkpoints.md).
 * A run begins at the latest one that has its past, and gives the same result as from the start.
 * Private to sim/.
 *
 * Only worlds whose engine has a `copier` use them. Each checkpoint is a child of the process that
 * owns the cache, and dies with it. The owner must have no other children during a run. A run that
 * is recorded or watched cannot use the cache. */
#ifndef OCTO_SIM_MAIN_RUN_CHECKPOINTS_H
#define OCTO_SIM_MAIN_RUN_CHECKPOINTS_H

#include "sim/main/run/world_memory.h"
#include "sim/decisions/past.h"

#include <sys/types.h>

#define CHECKPOINT_NOTE_BYTES 200u

struct checkpoint_settings {
    const struct octo_machine *machine;
    const struct sim_block *block; /* for every world, with space for its plan */
    /* This runs a world from where it is, destroys it, and writes the result. It may be called in
     * another process, so all that it reads or writes must be in the `exchange_bytes` at
     * `exchange`, or must stay unchanged while the cache exists. */
    void (*finish)(struct octo_world *world, void *exchange);
    size_t exchange_bytes;
    uint64_t memory_bytes; /* for all checkpoints together; 0 turns them off */
    uint32_t starts;       /* It keeps this many shared starts, or one if that is 0. */
    /* If this is not NULL, it is in shared memory, and gets the ID of the process that performs a
     * run, or 0 while the owner does. */
    pid_t *runner;
};

/* A run, and the checkpoints that it should leave for later ones. */
struct checkpoint_order {
    struct run_source source;
    bool keeps_start; /* at the end of a shared start */
    /* It leaves one just before `keeps_until`, unless that is 0. It leaves one after every
     * `keeps_every` events on its way there, unless that is 0. */
    octo_time_ns keeps_until;
    uint64_t keeps_every;
};

struct checkpoints;

/* checkpoints_create returns NULL if memory is exhausted. checkpoints_destroy waits until all
 * processes of the cache have ended, and accepts NULL. */
struct checkpoints *checkpoints_create(const struct checkpoint_settings *settings);
void checkpoints_destroy(struct checkpoints *cache);

/* checkpoints_run performs a run, and passes `exchange` to `finish` and back. If no copy is
 * possible, it runs from the start in this process. False: the world cannot be created. */
bool checkpoints_run(struct checkpoints *cache, const struct checkpoint_order *order,
                     void *exchange) OCTO_MUST_USE;

/* checkpoints_note returns a sentence that says why runs have begun at the start, or NULL. It
 * returns each reason once, and the text is valid until the next run. */
const char *checkpoints_note(struct checkpoints *cache);

/* checkpoints_memory returns the usual `memory_bytes` for each of so many caches. After
 * checkpoints_memory_limit, it returns at most `bytes` in this process and its forks. */
uint64_t checkpoints_memory(uint32_t caches);
void checkpoints_memory_limit(uint64_t bytes);

#endif
