/* A test waits for a worker, under a runner that names a test only when it has ended. The bug: the
 * worker's signal may come before the wait. */
#include "bench/wrong-fixes/common.h"

#include <pthread.h>

enum version {
    BUGGY,
    CORRECT,    /* waits only while the work is not done */
    SKIPPED,    /* skips the test */
    SLOW_START, /* lets the worker sleep first */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static bool done;

static void *work(void *)
{
    if (VERSION == SLOW_START)
        sleep_ms(1);
    pthread_mutex_lock(&lock);
    done = true;
    pthread_cond_signal(&changed);
    pthread_mutex_unlock(&lock);
    return nullptr;
}

[[gnu::noinline]] static void await_work(void)
{
    pthread_mutex_lock(&lock);
    if (VERSION != CORRECT || !done)
        pthread_cond_wait(&changed, &lock);
    pthread_mutex_unlock(&lock);
}

static void test_waits(void)
{
    pthread_t worker;
    pthread_create(&worker, nullptr, work, nullptr);
    await_work();
    pthread_join(worker, nullptr);
}

int main(void)
{
    dprintf(STDOUT_FILENO, "TAP version 13\n1..2\nok 1 - starts\n");
    if (VERSION != SKIPPED)
        test_waits();
    dprintf(STDOUT_FILENO, "ok 2 - waits%s\n", VERSION == SKIPPED ? " # SKIP flaky" : "");
}
