/* How the runs of a search of programs share its time. This is pure. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_TURNS_H
#define OCTO_SIM_DEFECTS_TURNS_H

#include "sim/base/fault_sets.h"

enum turn {
    TURN_SEED,
    TURN_STEP,  /* a step run; see sim/results/steps.h */
    TURN_CHEAP, /* a seed without long outages and TURN_COSTLY */
    TURNS,
};

constexpr fault_set TURN_COSTLY =
    FAULT_SET(POWER_LOSS) | FAULT_SET(LAST_POWER_LOSS) | FAULT_SET(FULL_DISK) |
    FAULT_SET(SLOW_DISK) | FAULT_SET(WIPE) | FAULT_SET(DAMAGE) | FAULT_SET(FAILED_WRITE) |
    FAULT_SET(FAILED_SYNC) | FAULT_SET(DISK_ERROR) | FAULT_SET(ACTION);

/* turn_next returns which of the `possible` turns is furthest behind its share. `costs` has what
 * each has had so far, in any one unit. Step runs get half, and cheap seeds a third of the rest. */
enum turn turn_next(const uint64_t costs[TURNS], const bool possible[TURNS]);

#endif
