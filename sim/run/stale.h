/* Compares a replay with what its plan says. Private to sim/run/. */
#ifndef OCTO_SIM_RUN_STALE_H
#define OCTO_SIM_RUN_STALE_H

#include "sim/run/run.h"

/* stale_find fills the texts of result->replay, once the rest of the result is final.
 * stale_note_take fills only its note, which needs no run. */
void stale_find(const struct run_request *request, const struct octo_world *world,
                struct run_result *result);
void stale_note_take(const struct octo_plan *plan, struct run_result *result);

#endif
