/* The flags --until, --exec, --stacks and --gdb. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_INSPECTION_H
#define OCTO_SIM_MAIN_RUN_INSPECTION_H

#include "sim/main/run/outcome.h"
#include "sim/world/inspector.h"

/* sim_inspection_read fills all but the callbacks, once the options of the run are known. It
 * reports errors like sim_arguments_parse. */
bool sim_inspection_read(const struct sim_program *program,
                         struct inspection *inspection) OCTO_MUST_USE;

/* sim_inspection_missed reports that a run has passed before its stop, and returns the exit status
 * that replaces `status`. */
enum sim_exit sim_inspection_missed(const struct sim_program *program, const struct until *until,
                                    enum sim_exit status);

/* sim_inspect makes the run, looks at its stop, and returns the exit status. */
enum sim_exit sim_inspect(const struct inspection *inspection);

#endif
