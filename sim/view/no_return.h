/* The point of no return in a view. Private to sim/view/. */
#ifndef OCTO_SIM_VIEW_NO_RETURN_H
#define OCTO_SIM_VIEW_NO_RETURN_H

#include "sim/view/story.h"

/* no_return_take takes the trace's line `noreturn`. False: no memory. */
bool no_return_take(struct view *view, const struct parts *parts, uint32_t line);

/* no_return_tell adds the point, if the trace has one, to a finished story that may have `most`
 * sentences. */
void no_return_tell(struct story *story, uint32_t most);

#endif
