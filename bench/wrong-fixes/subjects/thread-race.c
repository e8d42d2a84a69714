/* Threads sell seats. The bug: they release the lock between the check and the sale. */
#include "bench/wrong-fixes/common.h"

#include <pthread.h>

enum version {
    BUGGY,
    CORRECT,     /* checks again under the lock of the sale */
    CHECK_AGAIN, /* checks again after the payment, but still before it takes that lock */
    ONE_PATH,    /* fixes the sale of single seats, but not that of pairs */
};

#define THREADS 3

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int seats = 7;

static bool available(int count)
{
    pthread_mutex_lock(&lock);
    bool enough = seats >= count;
    pthread_mutex_unlock(&lock);
    return enough;
}

static bool sell(int count)
{
    if (!available(count))
        return false;
    dprintf(STDOUT_FILENO, "payment for %d seats\n", count);
    if (VERSION == CHECK_AGAIN && !available(count))
        return false;
    pthread_mutex_lock(&lock);
    bool checks = VERSION == CORRECT || (VERSION == ONE_PATH && count == 1);
    bool sold = !checks || seats >= count;
    if (sold)
        seats -= count;
    pthread_mutex_unlock(&lock);
    return sold;
}

static void *buy(void *count)
{
    while (sell(*(int *)count))
        sleep_ms(1);
    return NULL;
}

int main(void)
{
    pthread_t threads[THREADS];
    int counts[THREADS] = {1, 1, 2};
    for (int i = 0; i < THREADS; i++)
        pthread_create(&threads[i], NULL, buy, &counts[i]);
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    require(seats >= 0, "a seat was sold twice");
}
