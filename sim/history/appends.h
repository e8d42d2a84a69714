/* Infers the positions of appends from reads. Private to sim/history/. */
#ifndef OCTO_SIM_HISTORY_APPENDS_H
#define OCTO_SIM_HISTORY_APPENDS_H

#include "sim/history/read.h"

/* appends_place infers what the key held before each append that a read or a CAS has observed. For
 * example, a read returns "ab", "a" and "b" were each written once, and no other value begins with
 * either. Their order is then known, and the search need not try others. For a value that was
 * written more than once, it lists the positions where the value appears. If one value is a prefix
 * of another, it infers nothing. It returns false if memory runs out. */
bool appends_place(struct history *history);

#endif
