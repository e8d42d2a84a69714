#include "sim/defects/turns.h"

enum turn turn_next(const uint64_t costs[TURNS], const bool possible[TURNS])
{
    if (possible[TURN_STEP] && costs[TURN_STEP] < costs[TURN_SEED] + costs[TURN_CHEAP])
        return TURN_STEP;
    return possible[TURN_CHEAP] && 2 * costs[TURN_CHEAP] < costs[TURN_SEED] ? TURN_CHEAP
                                                                            : TURN_SEED;
}
