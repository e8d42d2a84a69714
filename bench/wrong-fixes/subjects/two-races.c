/* One test hands out tickets and counts visits. The bug: neither holds its lock from the read to
 * the write. */
#include "bench/wrong-fixes/common.h"

#include <pthread.h>

enum version {
    BUGGY,
    CORRECT,      /* holds the lock for both */
    ONLY_TICKETS, /* fixes the first race */
    ONLY_VISITS,  /* fixes the second */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int tickets, visits;

[[gnu::noinline]] static void take_ticket(void)
{
    pthread_mutex_lock(&lock);
    int seen = tickets;
    if (VERSION != CORRECT && VERSION != ONLY_TICKETS) {
        pthread_mutex_unlock(&lock);
        pthread_mutex_lock(&lock);
    }
    tickets = seen + 1;
    pthread_mutex_unlock(&lock);
}

[[gnu::noinline]] static void count_visit(void)
{
    pthread_mutex_lock(&lock);
    int seen = visits;
    if (VERSION != CORRECT && VERSION != ONLY_VISITS) {
        pthread_mutex_unlock(&lock);
        pthread_mutex_lock(&lock);
    }
    visits = seen + 1;
    pthread_mutex_unlock(&lock);
}

static void *visit(void *)
{
    take_ticket();
    sleep_ms(1);
    count_visit();
    return nullptr;
}

int main(void)
{
    pthread_t threads[2];
    dprintf(STDOUT_FILENO, "[ RUN      ] Museum.Counts\n");
    for (int i = 0; i < 2; i++)
        pthread_create(&threads[i], nullptr, visit, nullptr);
    for (int i = 0; i < 2; i++)
        pthread_join(threads[i], nullptr);
    bool passes = tickets == 2 && visits == 2;
    dprintf(STDOUT_FILENO, "[ %s ] Museum.Counts (1 ms)\n", passes ? "      OK" : " FAILED ");
    return !passes;
}
