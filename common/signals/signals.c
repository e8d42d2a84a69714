#include "common/signals/signals.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

void command_signal_end(int number)
{
    if (syscall(SYS_getpid) == 1) /* The simulator replaces getpid in a state machine. */
        _exit(128 + number);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

void command_signals_heed(void)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
    const struct sigaction action = {.sa_handler = command_signal_end};
    struct sigaction before;

    if (getpid() != 1)
        return;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL)
            (void)sigaction(numbers[i], &action, NULL);
    }
}
