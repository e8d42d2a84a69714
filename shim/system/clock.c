#include "shim/system/clock.h"

#include <time.h>

static octo_time_ns clock_read(clockid_t clock)
{
    struct timespec time;

    clock_gettime(clock, &time);
    return (octo_time_ns)time.tv_sec * OCTO_SECOND + (octo_time_ns)time.tv_nsec;
}

octo_time_ns octo_clock(void)
{
    return clock_read(CLOCK_BOOTTIME); /* not CLOCK_MONOTONIC, which stops during suspend */
}

octo_time_ns octo_clock_wall(void)
{
    return clock_read(CLOCK_REALTIME);
}

octo_time_ns octo_stopwatch(void *context)
{
    (void)context;
    return clock_read(CLOCK_MONOTONIC_COARSE);
}
