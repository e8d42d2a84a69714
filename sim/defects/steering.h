/* What seeds leave out, so that the open defects do not hide others. This is pure. Private to
 * sim/. */
#ifndef OCTO_SIM_DEFECTS_STEERING_H
#define OCTO_SIM_DEFECTS_STEERING_H

#include "sim/defects/list.h"

/* list_steer is for a seed of the search. The other two are for the seeds that verify a defect, and
 * never leave out what that needs: the first goes around the open defects, and the second also
 * leaves out nearly all else. */
struct steering list_steer(const struct defect_list *list, uint64_t seed);
struct steering list_steer_around(const struct defect_list *list, const struct defect *subject);
struct steering list_steer_at(const struct defect_list *list, const struct defect *subject);

/* list_has_rival says whether an open defect may fail, with the subject's symptom, a run that has
 * only the subject's faults. */
bool list_has_rival(const struct defect_list *list, const struct defect *subject);

/* list_left_out says what the search leaves out for one defect, or returns NULL if nothing. */
const char *list_left_out(const struct defect_list *list, const struct defect *defect,
                          char text[CAUSE_TEXT_BYTES]);

/* list_omission looks the rules of a steering up. */
void list_omission(const struct defect_list *list, struct steering steering, struct omission *out);

#endif
