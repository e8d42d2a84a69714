/* usage: crashes DEFECT [HANDLER]. The program crashes in its second thread. */
#undef NDEBUG
#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int *volatile table;
static void (*volatile callback)(void);
static volatile int zero;
static const char *defect, *handler;

static void apply_v1(void)
{
    table[1] = 1;
}

static void apply_v2(void)
{
    table[2] = 2;
}

static void store_panic(void)
{
    abort();
}

static void on_signal(int number)
{
    (void)signal(number, SIG_DFL);
    if (strcmp(handler, "exit") == 0)
        _exit(1);
    if (strcmp(handler, "abort") == 0)
        abort();
    (void)kill(getpid(), number);
}

static void *serve(void *unused)
{
    if (strcmp(defect, "v1") == 0)
        apply_v1();
    if (strcmp(defect, "v2") == 0)
        apply_v2();
    if (strcmp(defect, "library") == 0)
        zero = (int)strlen((const char *)table);
    if (strcmp(defect, "pointer") == 0)
        callback();
    if (strcmp(defect, "helper") == 0)
        store_panic();
    if (strcmp(defect, "term") == 0)
        (void)raise(SIGTERM);
    assert(zero > 0);
    return unused;
}

int main(int count, char **words)
{
    pthread_t thread;

    defect = words[1];
    handler = words[count - 1];
    if (count > 2) {
        (void)signal(SIGSEGV, on_signal);
        (void)signal(SIGTERM, on_signal);
    }
    return pthread_create(&thread, NULL, serve, NULL) != 0 || pthread_join(thread, NULL) != 0;
}
