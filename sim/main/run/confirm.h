/* Confirms that a failure repeats: its replay command runs in a new process, exactly as it is
 * printed, but with the limits of the search (sim/results/patience.h). Private to sim/main/,
 * sim/farm/ and sim/min/. */
#ifndef OCTO_SIM_MAIN_RUN_CONFIRM_H
#define OCTO_SIM_MAIN_RUN_CONFIRM_H

#include "sim/run/result.h"

/* sim_confirm runs a shell command without input or output, and compares its verdict with a
 * signature. It kills the command after limit_ns of wall time, unless that is 0. */
enum sim_repeats sim_confirm(const char *command, const char *signature, uint64_t limit_ns);

/* sim_repeats_warning returns what a report must say about such a result, or NULL. */
const char *sim_repeats_warning(enum sim_repeats repeats);

/* sim_confirm_asked says whether sim_confirm started this process. If so, sim_confirm_answer sends
 * it the verdict, if the run has one, and ends the process. Otherwise it does nothing. */
bool sim_confirm_asked(void);
void sim_confirm_answer(const struct octo_verdict *verdict);

#endif
