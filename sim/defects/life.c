#include "sim/defects/life.h"

#include "kernel/kernel.h"

const char *const defect_states[] = {"open",      "untried", "passed", "verified",
                                     "undecided", "recurs",  "fixed",  nullptr};
const char *const defect_statuses[] = {"open", "unverified", "suspected", "known", "fixed"};

/* clang-format off */
#define ROW(state, status, ...) [DEFECT_##state] = {STATUS_##status, {__VA_ARGS__, MARKS}}
#define MARKS                   ON(IS_MARKED_FIXED, FIXED), ON(IS_MARKED_OPEN, OPEN)
#define ON(event, next)         [DEFECT_##event] = {true, DEFECT_##next}
static const struct {
    enum defect_status status;
    struct {
        bool exists;
        enum defect_state next;
    } on[DEFECT_EVENTS];
} life[DEFECT_STATES] = {
    ROW(OPEN,      OPEN,       ON(COMMAND_BEGINS, OPEN),    ON(FAILS, OPEN), ON(PASSES, PASSED),
                               ON(CANNOT_TELL, UNDECIDED)),
    ROW(UNTRIED,   UNVERIFIED, ON(COMMAND_BEGINS, UNTRIED), ON(FAILS, OPEN), ON(PASSES, PASSED),
                               ON(CANNOT_TELL, UNDECIDED)),
    ROW(PASSED,    UNVERIFIED, ON(COMMAND_BEGINS, UNTRIED), ON(FAILS, OPEN), ON(IS_VERIFIED, VERIFIED),
                               ON(CANNOT_TELL, UNDECIDED),  ON(TWIN_FAILS, RECURS)),
    ROW(VERIFIED,  UNVERIFIED, ON(COMMAND_BEGINS, UNTRIED), ON(IS_CLEARED, FIXED),
                               ON(CANNOT_TELL, UNDECIDED),  ON(TWIN_FAILS, RECURS)),
    ROW(UNDECIDED, UNVERIFIED, ON(COMMAND_BEGINS, UNTRIED), ON(FAILS, OPEN)),
    ROW(RECURS,    OPEN,       ON(COMMAND_BEGINS, UNTRIED), ON(TWIN_GOES, PASSED)),
    ROW(FIXED,     FIXED,      ON(COMMAND_BEGINS, UNTRIED), ON(TWIN_FAILS, RECURS), ON(IS_CONTESTED, VERIFIED)),
};
/* clang-format on */

bool defect_may(enum defect_state state, enum defect_event event)
{
    return life[state].on[event].exists;
}

void defect_step(enum defect_state *state, enum defect_event event)
{
    octo_assert(defect_may(*state, event));
    *state = life[*state].on[event].next;
}

enum defect_status defect_state_status(enum defect_state state, enum defect_status excuse)
{
    return excuse != STATUS_OPEN && state != DEFECT_FIXED ? excuse : life[state].status;
}
