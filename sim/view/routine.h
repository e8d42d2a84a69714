/* Tells the routine output of programs from the rest. Private to sim/view/. */
#ifndef OCTO_SIM_VIEW_ROUTINE_H
#define OCTO_SIM_VIEW_ROUTINE_H

#include "sim/view/model.h"

/* routine_kind hashes the words of a line that a program has printed. */
uint64_t routine_kind(struct text output);
bool routine_has(const struct view_routine *routine, uint64_t kind);

#endif
