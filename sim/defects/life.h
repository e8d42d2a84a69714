/* The life cycle of a defect: its states, and the table of their transitions. This is pure. Private
 * to sim/.
 *
 *     open ──► passed ──► verified ──► fixed
 *                ▲                       │
 *                └────── untried ◄───────┘   with each new command
 *
 * In a search, the only way to `fixed` leads through a replay by the present command. */
#ifndef OCTO_SIM_DEFECTS_LIFE_H
#define OCTO_SIM_DEFECTS_LIFE_H

#include <stdint.h>

enum defect_state : uint8_t {
    DEFECT_OPEN,      /* Its plan has failed when it was last tried. */
    DEFECT_UNTRIED,   /* It was not open, and this command has not replayed its plan yet. */
    DEFECT_PASSED,    /* That replay has not shown it, so it waits for the verifier. */
    DEFECT_VERIFIED,  /* It waits for aimed seeds, or for failures that may have its cause. */
    DEFECT_UNDECIDED, /* The verifier cannot tell, or has no plan. */
    DEFECT_RECURS,    /* Its plan passes, but an open defect has the same cause. */
    DEFECT_FIXED,
    DEFECT_STATES
};
extern const char *const defect_states[]; /* their names in state.txt, up to NULL */

enum defect_event {
    DEFECT_COMMAND_BEGINS,
    DEFECT_FAILS,       /* A run of its plan shows it. */
    DEFECT_PASSES,      /* The replay does not. */
    DEFECT_IS_VERIFIED, /* The verifier has answered "fixed", with today's programs. */
    DEFECT_CANNOT_TELL,
    DEFECT_IS_CLEARED, /* No failure is left that may have its cause. */
    DEFECT_TWIN_FAILS,
    DEFECT_TWIN_GOES,
    DEFECT_IS_CONTESTED, /* Another list has a failure that may have its cause. */
    DEFECT_IS_MARKED_FIXED,
    DEFECT_IS_MARKED_OPEN,
    DEFECT_EVENTS
};

/* defect_may says whether the table has a transition. defect_step makes one, which must exist. */
bool defect_may(enum defect_state state, enum defect_event event);
void defect_step(enum defect_state *state, enum defect_event event);

/* This is what the user sees. The first gives the exit status 1, and the second 4. */
enum defect_status {
    STATUS_OPEN,
    STATUS_UNVERIFIED,
    STATUS_SUSPECTED,
    STATUS_KNOWN,
    STATUS_FIXED,
    DEFECT_STATUSES
};
extern const char *const defect_statuses[DEFECT_STATUSES];

/* The user may accept a defect in any state, and take that back, so this is no transition. Nor is
 * the end of a suspicion. `excuse` is STATUS_KNOWN, STATUS_SUSPECTED, or STATUS_OPEN for none. */
enum defect_status defect_state_status(enum defect_state state, enum defect_status excuse);

#endif
