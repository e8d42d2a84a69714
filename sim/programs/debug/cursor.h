/* How a runner counts hits, and recognises a position. Private to sim/programs/debug/. */
#ifndef OCTO_SIM_PROGRAMS_DEBUG_CURSOR_H
#define OCTO_SIM_PROGRAMS_DEBUG_CURSOR_H

#include "sim/programs/debug/travel.h"

/* In these functions, a sighting of 0 means a mark. */

struct counter {
    struct leg leg; /* It counts the hits since counter_of, or since the latest mark. */
    uint64_t value;
};

struct counter counter_of(struct travel_point point);
bool counter_hit(struct counter *counter, enum sighting sighting);

/* It begins as zeros, with a position. */
struct cursor {
    const struct position *position;
    bool in_stretch, reached;
    uint32_t leg;
    struct counter counter;
};

/* cursor_reaches returns true once. Real time decides how long a thread spins, so a stretch may end
 * before the last leg does. Its end counts as the position then. */
bool cursor_reaches(struct cursor *cursor, enum sighting sighting);

/* After each sighting, sightings_begin chooses the function for the next, and the others add what
 * it needs to see. */
void sightings_begin(void (*see)(enum sighting sighting), enum sighting sighting);
void sightings_add(const struct counter *counters, uint32_t count);
void sightings_add_cursor(const struct cursor *cursor);

/* process_runs says whether the thread of the mark belongs to the journey's process. */
bool process_runs(void);
/* is_interrupted asks the debugger now and then. */
bool is_interrupted(void);

void position_set(struct position *position, const struct mark *mark);
void position_copy(struct position *to, const struct position *from);
void position_extend(struct position *position, struct leg leg);

/* backward_prepare is a part of travel_prepare. */
void backward_prepare(void);

#endif
