/* What a search prints when SIGTERM, SIGINT or SIGHUP ends it. A run may take minutes, so the
 * handler does not wait for its end: it writes a report that was prepared before the run, and the
 * process then dies of the signal. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_INTERRUPTION_H
#define OCTO_SIM_MAIN_RUN_INTERRUPTION_H

#include "sim/main/arguments.h"

/* sim_interruption_watch handles those of the signals that have their default action, until
 * sim_interruption_unwatch. */
void sim_interruption_watch(const struct sim_program *program);
void sim_interruption_unwatch(void);

/* sim_interruption_prepare replaces the report by what `print` writes to the program that it gets,
 * or by nothing if that is NULL. A child of the process that watches may call it. */
void sim_interruption_prepare(const struct sim_program *program,
                              void (*print)(const struct sim_program *program, void *context),
                              void *context);

#endif
