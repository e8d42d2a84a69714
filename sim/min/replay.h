/* What the pool's workers share with the replays in the minimizer's own process. */
#ifndef OCTO_SIM_MIN_REPLAY_H
#define OCTO_SIM_MIN_REPLAY_H

#include "sim/min/min.h"
#include "sim/run/run.h"

/* min_block_map reserves address space for a world, or returns NULL. */
void *min_block_map(size_t bytes);
/* min_replay_make is run_make, for a plan whose callbacks may crash or loop. It first tries
 * min_pool_recall. That serves a request from a journal, if a pool follows a plan of programs: from
 * that of the last candidate that was taken, or else from a run that uses and leaves checkpoints.
 */
[[nodiscard]] bool min_pool_recall(const struct run_request *request, struct run_result *result);
bool min_replay_make(struct run_request request, struct run_result *result) OCTO_MUST_USE;
void min_replay_take(const struct run_result *result, struct min_replay *replay);

/* min_plan_name hashes a plan and a bound on its events. The result is not 0. */
uint64_t min_plan_name(const struct octo_plan *plan, uint64_t events);

/* min_callback_limit_ns returns the limit on a callback's CPU time during the search. */
uint64_t min_callback_limit_ns(void);

#endif
