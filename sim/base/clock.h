/* The real time of this computer. Private to sim/. */
#ifndef OCTO_SIM_BASE_CLOCK_H
#define OCTO_SIM_BASE_CLOCK_H

#include <stdint.h>

/* sim_clock_ns reads the real monotonic clock. No run depends on it. */
uint64_t sim_clock_ns(void);

#endif
