/* Pseudo-terminals. Linux passes their bytes on in the background, so each read is for all of them.
 */
#include "tests/programs/calls/calls.h"

#include <termios.h>

static void expect(int descriptor, size_t size)
{
    char bytes[64];

    for (size_t have = 0; have < size;) {
        const ssize_t count = read(descriptor, bytes + have, size - have);
        if (count <= 0)
            abort();
        have += (size_t)count;
    }
    for (size_t i = 0; i < size; i++)
        printf("%02x%c", bytes[i], i + 1 < size ? ' ' : '\n');
}

static void discipline(int master, int slave)
{
    struct termios settings;
    struct winsize window;

    SHOW(write(master, "ab\177c\rnext\n\4", 11));
    READ(slave, 2);
    READ(slave, 100);
    READ(slave, 100);
    READ(slave, 100);
    expect(master, 14);
    SHOW(write(slave, "x\n", 2));
    expect(master, 3);
    SHOW(ioctl(master, TIOCSWINSZ, &(struct winsize){24, 80, 0, 0}));
    SHOW(ioctl(slave, TIOCGWINSZ, &window) + window.ws_col);
    SHOW(tcgetattr(slave, &settings) + (long)settings.c_lflag);
    const struct termios usual = settings;
    cfmakeraw(&settings);
    SHOW(tcsetattr(slave, TCSAFLUSH, &settings));
    SHOW(write(master, "\3\r\4", 3));
    expect(slave, 3);
    SHOW(events(master, POLLIN | POLLOUT, 0));
    SHOW(tcsetattr(slave, TCSANOW, &usual));
    SHOW(lseek(slave, 0, SEEK_SET));
    SHOW(tcgetpgrp(slave));
}

static void lead(const char *name)
{
    int status;

    SHOW(setsid() == getpid());
    const int slave = open(name, O_RDWR);
    SHOW(tcgetpgrp(open("/dev/tty", O_RDWR)) == getpid());
    const pid_t job = fork();
    if (job == 0)
        _exit(setpgid(0, 0) + (int)read(slave, &status, 1));
    SHOW(waitpid(job, &status, WUNTRACED) == job ? WSTOPSIG(status) : -2);
    SHOW(tcsetpgrp(slave, job) + kill(job, SIGCONT));
    if (write(slave, "!", 1) == 1)
        SHOW(ended(job));
    if (write(slave, "?", 1) == 1)
        pause();
    _exit(1);
}

/* No shell can continue an orphaned group, so it does not stop, and does not stay stopped. */
static void orphans(void)
{
    int ends[2], status;

    SHOW(pipe(ends));
    const pid_t leader = fork();
    if (leader == 0) {
        SHOW(setsid() == getpid() && raise(SIGTSTP) == 0);
        const pid_t job = fork();
        if (job == 0 && setpgid(0, 0) == 0 && raise(SIGSTOP) == 0)
            pause();
        _exit(waitpid(job, &status, WUNTRACED) != job);
    }
    SHOW(close(ends[1]) + ended(leader));
    READ(ends[0], 1);
}

void test_ptys(void)
{
    const int master = posix_openpt(O_RDWR | O_NOCTTY);
    const char *const name = ptsname(master);

    signal(SIGINT, SIG_DFL);
    signal(SIGHUP, SIG_DFL);
    signal(SIGTTIN, SIG_DFL);
    orphans();
    SHOW(open(name, O_RDWR | O_NOCTTY));
    SHOW(grantpt(master) + unlockpt(master));
    int slave = open(name, O_RDWR | O_NOCTTY);
    SHOW(strcmp(ttyname(slave), name));
    terminal_speeds(slave);
    discipline(master, slave);
    close(slave);
    READ(master, 1);
    SHOW(events(master, POLLIN, 0));
    slave = open(name, O_RDWR | O_NOCTTY);
    const pid_t leader = fork();
    if (leader == 0 && close(master) == 0)
        lead(name);
    expect(master, 1);
    if (write(master, "\3", 1) == 1) {
        for (char byte = 0; byte != '?' && read(master, &byte, 1) == 1;) {
        }
    }
    close(master);
    SHOW(ended(leader));
    READ(slave, 1);
    SHOW(write(slave, "x", 1));
}
