/* The host's clocks. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_CLOCK_H
#define OCTO_SHIM_SYSTEM_CLOCK_H

#include "kernel/kernel.h"

/* octo_clock is monotonic. It is the node's clock, and that of all deadlines here. octo_clock_wall
 * returns ns since 1970. */
octo_time_ns octo_clock(void);
octo_time_ns octo_clock_wall(void);

/* octo_stopwatch reads a monotonic clock that is cheap enough to be read for every entry. It is
 * exact to a few milliseconds. The context is unused. */
octo_time_ns octo_stopwatch(void *context);

#endif
