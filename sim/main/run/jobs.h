/* --jobs: workers run the seeds of a range ahead of the search, which takes their results in order.
 * Private to sim/main/.
 *
 * A worker is silent, and explains no crash. If one dies, the search runs that seed itself, so that
 * it reports what it would with one job. */
#ifndef OCTO_SIM_MAIN_RUN_JOBS_H
#define OCTO_SIM_MAIN_RUN_JOBS_H

#include "sim/main/run/outcome.h"
#include "sim/workload/kinds.h"

struct sim_jobs;

/* sim_jobs_create returns NULL, with errno set, if there is no memory. Each worker makes its worlds
 * in its own copy of `block`. sim_jobs_destroy ends the workers, and accepts NULL. */
struct sim_jobs *sim_jobs_create(const struct sim_program *program, const struct sim_block *block);
void sim_jobs_destroy(struct sim_jobs *jobs);

/* sim_jobs_take waits for the result of a seed, and adds its commands to *kinds. Each call must ask
 * for the seed after that of the previous one. If it returns false, no worker is left, and the
 * caller has to make this run. */
bool sim_jobs_take(struct sim_jobs *jobs, uint64_t seed, struct run_result *result,
                   struct command_kinds *kinds) OCTO_MUST_USE;

/* sim_jobs_have_begun says whether a worker has got the seed that is to be taken next. None gets a
 * new one when the time of --for is over. It accepts NULL. */
bool sim_jobs_have_begun(const struct sim_jobs *jobs, uint64_t seed);

/* sim_jobs_pause ends the workers until the next sim_jobs_take, so that the caller can make runs
 * of programs. It accepts NULL. */
void sim_jobs_pause(struct sim_jobs *jobs);

/* sim_jobs_note is checkpoints_note for the run that was taken last. */
const char *sim_jobs_note(struct sim_jobs *jobs);

#endif
