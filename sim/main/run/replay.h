/* Compares a replay with what its plan says. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_REPLAY_H
#define OCTO_SIM_MAIN_RUN_REPLAY_H

#include "sim/main/run/outcome.h"

/* sim_replay_judge sets outcome->stale if the replay did not do what the plan says, and
 * outcome->caveat if it has lost a failure of programs. */
void sim_replay_judge(const struct sim_program *program, const struct octo_world *world,
                      const struct octo_plan *plan, struct sim_outcome *outcome);

/* sim_replay_warn prints that caveat, before the report. sim_replay_notes follows the report, and
 * names what has changed since the plan was made. */
void sim_replay_warn(const struct sim_program *program, const struct sim_outcome *outcome);
void sim_replay_notes(const struct sim_program *program, const struct octo_plan *plan);

#endif
