/* Tells the routine output of programs from the rest. Private to sim/view/. */
#ifndef OCTO_SIM_VIEW_ROUTINE_H
#define OCTO_SIM_VIEW_ROUTINE_H

#include "sim/view/model.h"

/* routine_kind hashes the words of a line that a program has printed. */
uint32_t routine_kind(const char *output);

/* routine_has says whether the trace lists a kind as routine. During view_routine_learn, it also
 * adds the kinds of that set to the list, while there is space. */
bool routine_has(struct view *view, uint32_t kind);

#endif
