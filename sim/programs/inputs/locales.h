/* The host's archive of locales, shown as folders. host.c asks it about what the host's folders
 * lack. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_INPUTS_LOCALES_H
#define OCTO_SIM_PROGRAMS_INPUTS_LOCALES_H

#include "sim/programs/inputs/inputs.h"

/* locales_examine returns whether the archive has the key. locales_list names what it has in a
 * directory, and returns whether that is a locale of its own. */
bool locales_examine(const struct programs *programs, const char *key, struct input_facts *facts);
bool locales_list(const struct programs *programs, const char *key, input_visitor *visit,
                  void *context);
int locales_open(const struct programs *programs, const char *key);

#endif
