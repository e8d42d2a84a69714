/* The few operations that make a history of registers not linearizable, and a sentence about them.
 * octo-check and the simulator both print this. */
#ifndef OCTO_SIM_HISTORY_CONFLICT_H
#define OCTO_SIM_HISTORY_CONFLICT_H

#include "sim/history/finding.h"
#include "sim/history/judge.h"

#define CONFLICT_CITED_MAX  6u
#define CONFLICT_ROLE_BYTES 200u
#define CONFLICT_WHY_BYTES  440u

/* The pointers are into the history. */
struct conflict {
    char why[CONFLICT_WHY_BYTES];
    /* The last one is the wrong operation. The others are its witnesses, in the order of their
     * invocations. */
    struct conflict_citation {
        const struct octo_history_operation *operation;
        const struct history_source *source;
        char role[CONFLICT_ROLE_BYTES];
    } cited[CONFLICT_CITED_MAX];
    uint32_t count;
    bool is_lost_append;
    /* In the longest order, `origin` has written what the blocked operation found, and `newer` has
     * written or read another value since, before that operation began. Either may be NULL. */
    const struct history_source *origin, *newer;
};

/* conflict_find needs a judgement that is not linearizable, and has something to show. */
void conflict_find(const struct history *history, const struct history_judgement *judgement,
                   const struct history_voice *voice, struct conflict *conflict);

/* conflict_print writes the cited operations as history_finding_print does. */
void conflict_print(FILE *out, const struct history *history, const struct conflict *conflict,
                    int indent, const struct history_voice *voice);

#endif
