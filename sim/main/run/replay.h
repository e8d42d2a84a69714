/* Reports how a replay differs from its plan. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_REPLAY_H
#define OCTO_SIM_MAIN_RUN_REPLAY_H

#include "sim/main/run/outcome.h"

/* sim_verify_advise prints a line with a label and the command that verifies a plan. */
void sim_verify_advise(const struct sim_program *program, const char *label, const char *path);

/* sim_replay_warn prints the caveat, before the report. sim_replay_notes follows the report, and
 * names what has changed since the plan was made. */
void sim_replay_warn(const struct sim_program *program, const struct run_result *outcome);
void sim_replay_notes(const struct sim_program *program, const struct octo_plan *plan);

#endif
