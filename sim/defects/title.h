/* The titles of defects. This is pure. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_TITLE_H
#define OCTO_SIM_DEFECTS_TITLE_H

#include "sim/defects/list.h"

/* defect_title writes and returns a title that no other defect of the list has. It is that of
 * cause_title, with the defect's faults if others share the symptom. Failures that wait come and
 * go, so they change no other title. */
const char *defect_title(const struct defect_list *list, const struct defect *defect,
                         char text[CAUSE_TEXT_BYTES]);

#endif
