/* --check-determinism runs the same seed four times. Private to sim/main/.
 *
 * 1. In this process, with a recording.
 * 2. In another process, which is executed anew so that its code and stack are at other addresses.
 *    The block is at another address too, and memory and stack are filled with another pattern.
 * 3. In this process, with a third pattern. The world is saved midway and continues; then its block
 *    is overwritten, and it is restored and run to the end. If the state machine has state outside
 *    the world, it is not saved and restored.
 * 4. In this process, as a replay of the recording, after that has been written as text and read
 *    again.
 *
 * The first three are compared after every event, and the last one by its result and hash. */
#ifndef OCTO_SIM_MAIN_RUN_DETERMINISM_H
#define OCTO_SIM_MAIN_RUN_DETERMINISM_H

#include "sim/run/world_memory.h"
#include "sim/main/run/outcome.h"

#define SIM_LINE_BYTES 1024u

/* The first event after which two runs of one seed were not equal. */
struct sim_difference {
    bool found;
    const char *where; /* which run differed from the first one */
    uint64_t event;
    uint64_t first_hash, second_hash;
    char first[SIM_LINE_BYTES]; /* the trace lines, "" if there is none */
    char second[SIM_LINE_BYTES];
};

/* sim_determinism_check performs the four runs. All but the second use `block`. It fills `outcome`
 * from the first run. If the check itself cannot be performed, it prints an error and returns
 * false. */
bool sim_determinism_check(const struct sim_program *program,
                           const struct octo_sim_options *options, const struct sim_block *block,
                           struct run_result *outcome,
                           struct sim_difference *difference) OCTO_MUST_USE;

void sim_determinism_report(const struct sim_program *program, const struct run_result *outcome,
                            const struct sim_difference *difference);

/* If this process was started for the second run, sim_determinism_witness performs that run, sets
 * *status to its exit status, and returns true. Call it after the arguments have been parsed. */
bool sim_determinism_witness(struct sim_program *program, int *status) OCTO_MUST_USE;

#endif
