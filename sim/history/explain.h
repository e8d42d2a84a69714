/* Explains why a history is not valid, as text, JSON or a diagram. */
#ifndef OCTO_SIM_HISTORY_EXPLAIN_H
#define OCTO_SIM_HISTORY_EXPLAIN_H

#include "common/json/json.h"
#include "sim/history/judge.h"
#include "sim/view/view.h"

#define EXPLAIN_TEXT_BYTES 256u

/* explain_operation writes and returns a text such as "cas 2 3 -> refused" or "get -> x". */
const char *explain_operation(const struct history *history,
                              const struct octo_history_operation *operation,
                              const struct history_source *source, char out[EXPLAIN_TEXT_BYTES]);

/* What the blocked operation of a judgement needs, and what its key holds after the order. */
struct explain_need {
    char needs[EXPLAIN_TEXT_BYTES], holds[EXPLAIN_TEXT_BYTES];
};
void explain_need(const struct history *history, const struct history_judgement *judgement,
                  struct explain_need *need);

/* explain_text writes a few lines. explain_json adds the members key, key_operations, order (lines
 * of the file), holds, operation, client, called_line, answered_line and needs. The verdict must be
 * not linearizable or undecided. */
void explain_text(FILE *out, const struct history *history,
                  const struct history_judgement *judgement);
void explain_json(struct octo_json *object, const struct history *history,
                  const struct history_judgement *judgement);

/* explain_picture adds operations to a view: those of the key that the judgement is about, or else
 * all of them. It returns false if memory runs out. */
bool explain_picture(struct view *view, const struct history *history,
                     const struct history_judgement *judgement) OCTO_MUST_USE;

/* The same for a finding (finding.h). The members are anomaly, why, cycle and citations. The view
 * gets the operations of the cited key, or of the first one, with the citations numbered. */
void explain_finding_json(struct octo_json *object, const struct history *history,
                          const struct octo_ops_finding *finding);
bool explain_finding_picture(struct view *view, const struct history *history,
                             const struct octo_ops_finding *finding) OCTO_MUST_USE;

#endif
