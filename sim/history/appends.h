/* Where appends stand, as far as reads tell. Private to sim/history/. */
#ifndef OCTO_SIM_HISTORY_APPENDS_H
#define OCTO_SIM_HISTORY_APPENDS_H

#include "sim/history/read.h"

/* appends_place finds out what the key held before each append that a read, or the like, has seen.
 * Who reads "ab" and knows that "a" and "b" were written once each, and nothing else that begins
 * like one of them, knows their order: the search need not try others. Of a value that was written
 * more than once, it lists the places where it shows. Where one begins like another, nothing is
 * said. False: no memory. */
bool appends_place(struct history *history);

#endif
