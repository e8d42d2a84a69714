/* Three processes increment a counter in a file. The bug: they take no lock. */
#include "bench/wrong-fixes/common.h"

#include <sys/file.h>
#include <sys/wait.h>

enum version {
    BUGGY,
    CORRECT,       /* locks a separate file */
    LOCK_REPLACED, /* locks the counter's own file, which each update replaces */
    COMPARE_FIRST, /* starts over if the counter has changed just before the rename */
};

#define PROCESSES  3
#define INCREMENTS 3

static void increment(const char *temporary)
{
    int lock = -1, old;
    if (VERSION == CORRECT || VERSION == LOCK_REPLACED) {
        lock = open(VERSION == CORRECT ? "lock" : "counter", O_RDWR | O_CREAT, 0644);
        flock(lock, LOCK_EX);
    }
    do {
        old = read_number("counter");
        close(write_number(temporary, old + 1));
    } while (VERSION == COMPARE_FIRST && read_number("counter") != old);
    require(rename(temporary, "counter") == 0, "cannot rename");
    if (lock >= 0)
        close(lock);
}

int main(void)
{
    close(write_number("counter", 0));
    for (int process = 0; process < PROCESSES; process++) {
        if (fork() != 0)
            continue;
        char temporary[32];
        snprintf(temporary, sizeof temporary, "counter.%d", process);
        for (int i = 0; i < INCREMENTS; i++) {
            sleep_ms(2);
            increment(temporary);
        }
        return 0;
    }
    while (wait(NULL) > 0)
        continue;
    require(read_number("counter") == PROCESSES * INCREMENTS, "an increment is lost");
}
