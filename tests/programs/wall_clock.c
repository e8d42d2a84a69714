/* Watches the wall clock, for test_clock_steps.py. At each step, it prints by how many seconds the
 * clocks and a new file's time are ahead of the start, and which timers of an hour have expired.
 * With FRAGILE, it breaks an assertion if the clock goes back by more than two minutes. */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static long seconds(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return now.tv_sec;
}

static int timer_make(int flags, long due)
{
    const int timer = timerfd_create(CLOCK_REALTIME, 0);

    if (timerfd_settime(timer, flags, &(struct itimerspec){.it_value.tv_sec = due}, NULL) != 0)
        abort();
    return timer;
}

static int is_expired(int timer)
{
    return poll(&(struct pollfd){timer, POLLIN, 0}, 1, 1);
}

static long file_time(void)
{
    struct stat status;
    const int file = open("/tmp", O_TMPFILE | O_WRONLY, 0600);

    if (fstat(file, &status) != 0)
        abort();
    close(file);
    return status.st_mtime;
}

int main(void)
{
    const long wall = seconds(CLOCK_REALTIME), monotonic = seconds(CLOCK_MONOTONIC);
    const int absolute = timer_make(TFD_TIMER_ABSTIME, wall + 3600), relative = timer_make(0, 3600);

    setlinebuf(stdout);
    printf("starts at %ld\n", wall);
    for (;;) {
        const long before = seconds(CLOCK_REALTIME);
        const int watch = timer_make(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, wall + 100000000);
        (void)poll(&(struct pollfd){watch, POLLIN, 0}, 1, -1);
        close(watch);
        printf("wall=%ld monotonic=%ld file=%ld absolute=%d relative=%d\n",
               seconds(CLOCK_REALTIME) - wall, seconds(CLOCK_MONOTONIC) - monotonic,
               file_time() - wall, is_expired(absolute), is_expired(relative));
        if (getenv("FRAGILE") != NULL && seconds(CLOCK_REALTIME) < before - 120)
            puts("octo: violated time-goes-on");
    }
}
