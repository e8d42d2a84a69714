/* The order in which events happened. Private to sim/history/. */
#ifndef OCTO_SIM_HISTORY_ORDER_H
#define OCTO_SIM_HISTORY_ORDER_H

#include "sim/history/events.h"

/* events_order sorts the events by :index if all have one. Otherwise they keep their order in the
 * text, unless the calls go back in :time by more than 1% of the whole duration, as in files that
 * were concatenated client by client. They are then sorted by :time. It returns false if an index
 * occurs twice. */
bool events_order(struct history *history, struct events *events);

#endif
