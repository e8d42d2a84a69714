/* The order in which reports list defects. This is pure, apart from its heap. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_RANK_H
#define OCTO_SIM_DEFECTS_RANK_H

#include "sim/defects/list.h"

/* What a defect does, from the worst. A check is the user's own, so Octo cannot tell what it is
 * about: an assertion that is declared to Octo, a command `check`, or a test. */
enum harm { HARM_DATA, HARM_CHECK, HARM_CRASH, HARM_STALL, HARMS };
extern const char *const harm_names[HARMS];

/* harm_of takes any symptom or signature. */
enum harm harm_of(const char *symptom);

/* list_ranked returns the defects that are shown, up to NULL, in an array that the caller frees.
 * Those that need work come first, then the accepted ones, and then the fixed ones. Each of these
 * parts is ordered by harm, and then by number. With `new_first`, new defects precede them all. */
[[nodiscard]] const struct defect **list_ranked(const struct defect_list *list, bool new_first);

#endif
