/* What the user says of a defect. This is pure. Private to sim/.
 *
 *     known       excuses the defect until it is fixed
 *     duplicate   excuses it until its original is fixed
 *     fixed       stands for the verifier until the plan fails
 *     open        takes a mark back, or overrules the verifier until the programs change */
#ifndef OCTO_SIM_DEFECTS_MARKS_H
#define OCTO_SIM_DEFECTS_MARKS_H

#include "sim/defects/list.h"

#define MARK_WANTS "N=known, N=fixed, N=open, or N=M if the defect N is a duplicate of M"

/* mark_parse takes the value of --mark, and leaves the triage without a reason. */
[[nodiscard]] bool mark_parse(const char *text, uint64_t *number, struct triage *triage);

/* mark_set returns NULL, or else why the list is unchanged. It ignores triage->revision. */
[[nodiscard]] const char *mark_set(struct defect_list *list, uint64_t number,
                                   const struct triage *triage);

/* mark_end removes a mark that has lost its subject. That is no revision: a merge decides by the
 * joined state whether the mark still holds. */
void mark_end(struct defect *defect);

/* marks_excuse sets each `is_known`. marks_apply first ends the marks that the states have
 * outdated.
 */
void marks_excuse(struct defect_list *list);
void marks_apply(struct defect_list *list);

/* mark_holds says whether a mark names the defect, which therefore keeps its entry and its cause.
 */
bool mark_holds(const struct defect_list *list, const struct defect *defect);

#endif
