/* A library for test_engine_disks.py. It knows nothing of the simulator. */
#include "tests/cli/foreign_library.h"

#include <malloc.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/time.h>
#include <threads.h>
#include <time.h>
#include <unistd.h>

static unsigned calls = FOREIGN_FIRST_CALL;
static char *name; /* It is allocated at the first call. */

unsigned foreign_count(const char *caller)
{
    if (name == NULL)
        name = strdup(caller);
    return strcmp(name, caller) == 0 ? calls++ : 0;
}

void foreign_close(void)
{
    free(name);
    name = NULL;
}

bool foreign_allocate(void *blocks[FOREIGN_BLOCKS])
{
    static const char zeros[40];
    char *text = NULL;

    blocks[0] = malloc(40);
    blocks[1] = calloc(5, 8);
    blocks[2] = realloc(strdup("kept"), 40);
    blocks[3] = reallocarray(NULL, 5, 8);
    blocks[4] = strndup("0123456789012345678901234567890123456789 and more", 39);
    blocks[5] = aligned_alloc(8, 40);
    blocks[6] = memalign(128, 40);
    if (posix_memalign(&blocks[7], 256, 40) != 0 || asprintf(&text, "from the C library") < 0)
        return false;
    free(realloc(text, 100));
    return memcmp(blocks[1], zeros, 40) == 0 && strcmp(blocks[2], "kept") == 0 &&
           strlen(blocks[4]) == 39 && (uintptr_t)blocks[6] % 128 == 0 &&
           (uintptr_t)blocks[7] % 256 == 0 && malloc_usable_size(blocks[0]) >= 40;
}

uint64_t foreign_random(void)
{
    uint64_t words[2] = {0, 0};

    if (getrandom(&words[0], 8, 0) != 8 || getentropy(&words[1], 8) != 0)
        abort();
    uint64_t sum = words[0] + words[1] + (uint64_t)rand();
    sum += (uint64_t)random();
    sum += (uint64_t)lrand48();
    return sum + (uint64_t)(drand48() * 1e9);
}

void foreign_times(uint64_t times[FOREIGN_TIMES])
{
    struct timespec monotonic, wall, utc;
    struct timeval day;

    if (clock_gettime(CLOCK_MONOTONIC, &monotonic) != 0 ||
        clock_gettime(CLOCK_REALTIME, &wall) != 0 || timespec_get(&utc, TIME_UTC) == 0 ||
        gettimeofday(&day, NULL) != 0)
        abort();
    times[0] = (uint64_t)(monotonic.tv_sec * 1000000000 + monotonic.tv_nsec);
    times[1] = (uint64_t)(wall.tv_sec * 1000000000 + wall.tv_nsec);
    times[2] = (uint64_t)(utc.tv_sec * 1000000000 + utc.tv_nsec);
    times[3] = (uint64_t)(day.tv_sec * 1000000 + day.tv_usec);
    times[4] = (uint64_t)time(NULL);
}

static void *work(void *argument)
{
    return argument;
}

static int work_c11(void *argument)
{
    return argument != NULL;
}

bool foreign_thread(bool c11)
{
    pthread_t thread;
    thrd_t other;

    if (c11)
        return thrd_create(&other, work_c11, NULL) == thrd_success &&
               thrd_join(other, NULL) == thrd_success;
    return pthread_create(&thread, NULL, work, NULL) == 0 && pthread_join(thread, NULL) == 0;
}

uint64_t foreign_process(void)
{
    return (uint64_t)getpid();
}
