/* `--sweep`: a power loss at each file operation of programs in turn. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_SWEEP_H
#define OCTO_SIM_MAIN_RUN_SWEEP_H

#include "sim/main/run/outcome.h"

/* sim_sweep sweeps the run of each seed, and writes a plan for each signature of a failure. */
enum sim_exit sim_sweep(const struct sim_program *program);

/* sim_sweep_faults returns the errors and kills that a sweep of programs tries, as bits of enum
 * io_fault. */
uint32_t sim_sweep_faults(const struct octo_sim_options *options);

#endif
