/* The point of no return in a view. Private to sim/view/. */
#ifndef OCTO_SIM_VIEW_NO_RETURN_H
#define OCTO_SIM_VIEW_NO_RETURN_H

#include "sim/view/story.h"

/* no_return_take handles the trace's line `noreturn`. It returns false if memory is exhausted. */
bool no_return_take(struct view *view, const struct parts *parts, uint32_t line);

/* no_return_time returns the time of the point, or 0 if it is unknown or at the start. */
double no_return_time(const struct view *view);

/* no_return_tell adds the point of no return, if the trace has one, to a finished story of at most
 * `most` sentences. */
void no_return_tell(struct story *story, uint32_t most);

#endif
