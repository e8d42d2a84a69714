/* Two threads book entries. One entry lands beyond its array, in the limit, and an assertion
 * notices that much later. With an argument, there is no such entry, and the program lives on.
 * With two, it also fills an array. The tests find lines by the words in their comments. */
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#define SLOTS 8

static struct {
    long entries[SLOTS];
    long limit;
} ledger = {.limit = 1000};
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long stray = 37, booked, received;
static long pages[4000000];
static int step;

static long book(long *entries, long turn)
{
    const long slot = turn == stray ? SLOTS : turn % SLOTS; /* first */

    entries[slot] = -turn; /* guilty */
    return ++booked;       /* last */
}

static void *clerk(void *first)
{
    pthread_setname_np(pthread_self(), "<clerk>");
    for (long turn = *(long *)first; turn < 200; turn += 2) {
        pthread_mutex_lock(&lock);
        book(ledger.entries, turn); /* call */
        pthread_mutex_unlock(&lock);
        usleep(2000);
    }
    return NULL;
}

__attribute__((always_inline)) static inline void announce(const char *text)
{
    step++;
    puts(text); /* print */
}

int main(int argc, char **argv)
{
    long firsts[] = {0, 1};
    pthread_t clerks[2];
    int ends[2];

    (void)argv;
    stray = argc > 1 ? -1 : stray;
    announce("opening");
    announce("opened the ledger"); /* opened */
    announce("serving");
    if (pipe(ends) != 0 || write(ends[1], "*", 1) != 1)
        return 1;
    if (read(ends[0], &received, 1) != 1) /* receive */
        return 1;
    for (int i = 0; i < 2; i++)
        pthread_create(&clerks[i], NULL, clerk, &firsts[i]);
    for (int i = 0; i < 2; i++)
        pthread_join(clerks[i], NULL);
    for (int i = 0; i < 8000; i++) /* There are checkpoints after the mistake. */
        (void)getuid();
    for (long i = 0; argc > 2 && i < 4000000; i++)
        pages[i] = i;             /* fill */
    assert(ledger.limit == 1000); /* check */
    return pause();
}
