/* The member :octo/check of an event, in which the simulator says how it has judged the history.
 * Private to sim/history/. */
#ifndef OCTO_SIM_HISTORY_SETTINGS_H
#define OCTO_SIM_HISTORY_SETTINGS_H

#include "sim/history/read.h"

/* history_settings_read reads that map into history->settings. False: the history's error says why.
 */
bool history_settings_read(struct history *history, struct history_slice map) OCTO_MUST_USE;

/* history_settings_merge returns the given options, with the history's in place of the defaults.
 * The result may point into the history. */
struct history_options history_settings_merge(const struct history *history,
                                              const struct history_options *given);

#endif
