#include "sim/main/run/interruption.h"

#include "sim/run/world_memory.h"
#include "common/signals/signals.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

#define REPORT_BYTES (256u << 10)

static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
#define NUMBERS (sizeof numbers / sizeof numbers[0])

/* One report is whole while the other is written. */
static struct shared {
    atomic_uint current;
    size_t sizes[2];
    char reports[2][REPORT_BYTES];
} * shared;
static pid_t watcher;
static int descriptor;
static bool handled[NUMBERS];

static void on_signal(int number)
{
    const unsigned current = shared->current;
    const bool watches = syscall(SYS_getpid) == watcher; /* getpid is simulated in a callback. */

    for (size_t at = 0; watches && at < shared->sizes[current];) {
        const ssize_t wrote =
            write(descriptor, shared->reports[current] + at, shared->sizes[current] - at);
        if (wrote <= 0)
            break;
        at += (size_t)wrote;
    }
    if (watches) /* Another of the signals may be pending. */
        shared->sizes[current] = 0;
    command_signal_end(number);
}

void sim_interruption_watch(const struct sim_program *program)
{
    struct sigaction action = {.sa_handler = on_signal}, before;

    if ((shared = sim_shared_map(sizeof *shared)) == NULL)
        return;
    watcher = getpid();
    descriptor = fileno(program->out);
    (void)sigfillset(&action.sa_mask);
    for (size_t i = 0; i < NUMBERS; i++)
        handled[i] = sigaction(numbers[i], NULL, &before) == 0 &&
                     (before.sa_handler == SIG_DFL || before.sa_handler == command_signal_end) &&
                     sigaction(numbers[i], &action, NULL) == 0;
}

void sim_interruption_unwatch(void)
{
    if (shared == NULL)
        return;
    for (size_t i = 0; i < NUMBERS; i++) {
        if (handled[i])
            (void)signal(numbers[i], SIG_DFL);
    }
    command_signals_heed();
    sim_shared_unmap(shared, sizeof *shared);
    shared = NULL;
}

void sim_interruption_prepare(const struct sim_program *program,
                              void (*print)(const struct sim_program *program, void *context),
                              void *context)
{
    if (shared == NULL)
        return;
    const unsigned next = 1 - shared->current;
    struct sim_program copy = *program;
    shared->sizes[next] = 0;
    copy.out = print != NULL ? fmemopen(shared->reports[next], REPORT_BYTES, "w") : NULL;
    if (copy.out != NULL) {
        print(&copy, context);
        (void)fclose(copy.out);
        shared->sizes[next] = strnlen(shared->reports[next], REPORT_BYTES);
    }
    /* The report has to agree with what has been printed before it. */
    sigset_t held, before;
    (void)sigemptyset(&held);
    for (size_t i = 0; i < NUMBERS; i++)
        (void)sigaddset(&held, numbers[i]);
    (void)sigprocmask(SIG_BLOCK, &held, &before);
    (void)fflush(program->out);
    shared->current = next;
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
}
