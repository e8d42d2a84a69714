#include "sim/base/clock.h"

#include "kernel/kernel.h"

#include <time.h>

uint64_t sim_clock_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * OCTO_SECOND + (uint64_t)now.tv_nsec;
}
