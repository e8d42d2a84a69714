/* For LD_PRELOAD: the wall clock is ahead by the seconds that are the target of the symbolic link
 * $CLOCK_AHEAD_LINK, which a test can replace at any time. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
[[gnu::visibility("default")]] int clock_gettime(clockid_t clock, struct timespec *time)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, time);
    const char *link = clock == CLOCK_REALTIME ? getenv("CLOCK_AHEAD_LINK") : nullptr;
    char seconds[24] = "";

    if (result == 0 && link != nullptr && readlink(link, seconds, sizeof seconds - 1) > 0)
        time->tv_sec += strtol(seconds, nullptr, 10);
    return result;
}
