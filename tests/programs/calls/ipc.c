/* Descriptors of processes, and System V semaphores. */
#include "tests/programs/calls/calls.h"

#include <linux/sched.h>
#include <sys/epoll.h>
#include <sys/sem.h>

#define BY_PIDFD ((idtype_t)3)

static pid_t clone_with(struct clone_args arguments)
{
    const long child = syscall(SYS_clone3, &arguments, sizeof arguments);

    if (child == 0)
        _exit(pause());
    return (pid_t)child;
}

void test_pidfds(void)
{
    const int set = epoll_create1(0);
    struct epoll_event event = {.events = EPOLLIN | EPOLLET};
    siginfo_t info;
    int own = -1;
    const pid_t child = (pid_t)syscall(SYS_clone, CLONE_PIDFD | SIGCHLD, 0, &own, 0, 0);

    if (child == 0)
        _exit(pause());
    const int hurried = (int)syscall(SYS_pidfd_open, child, O_NONBLOCK);
    SHOW(fcntl(own, F_GETFD) + fcntl(hurried, F_GETFD));
    SHOW(syscall(SYS_pidfd_open, -1, 0));
    SHOW(syscall(SYS_pidfd_open, child, 1));
    SHOW(events(own, POLLIN, 0));
    SHOW(waitid(BY_PIDFD, (id_t)hurried, &info, WEXITED));
    SHOW(waitid(BY_PIDFD, (id_t)set, &info, WEXITED));
    SHOW(syscall(SYS_pidfd_send_signal, set, 0, NULL, 0));
    SHOW(epoll_ctl(set, EPOLL_CTL_ADD, hurried, &event));
    SHOW(syscall(SYS_pidfd_send_signal, own, SIGTERM, NULL, 0));
    SHOW(epoll_wait(set, &event, 1, -1));
    SHOW(waitid(BY_PIDFD, (id_t)own, &info, WEXITED));
    SHOW(info.si_pid == child && info.si_status == SIGTERM);
    SHOW(events(own, POLLIN, 0) & POLLIN);
    SHOW(syscall(SYS_pidfd_send_signal, own, 0, NULL, 0));
    SHOW(waitid(BY_PIDFD, (id_t)own, &info, WEXITED));
    SHOW(syscall(SYS_pidfd_open, child, 0));

    /* A container may hide clone3, and then this is true as well. */
    const pid_t third = clone_with((struct clone_args){
        .flags = CLONE_PIDFD, .pidfd = (uintptr_t)&own, .exit_signal = SIGCHLD});
    SHOW(third < 0 ? errno == ENOSYS
                   : syscall(SYS_pidfd_send_signal, own, SIGKILL, NULL, 0) == 0 &&
                         ended(third) == SIGKILL);
}

static int change(int set, int number, int amount, int flags)
{
    return semop(set, &(struct sembuf){(unsigned short)number, (short)amount, (short)flags}, 1);
}

/* Starts a child that exits with the errno of one operation, and waits until it is blocked. */
static pid_t blocked(int set, int amount, int flags)
{
    const int count = amount == 0 ? GETZCNT : GETNCNT, before = semctl(set, 0, count);
    const pid_t child = fork();

    if (child == 0)
        _exit(change(set, 0, amount, flags) == 0 ? 0 : errno);
    while (semctl(set, 0, count) == before)
        nap(1);
    return child;
}

static void waiters(int set)
{
    SHOW(semctl(set, 0, SETVAL, 1));
    pid_t child = blocked(set, 0, 0);
    SHOW(change(set, 0, -1, 0) + change(set, 0, 1, 0)); /* It sees the zero in between. */
    SHOW(ended(child));
    child = blocked(set, -2, SEM_UNDO);
    const pid_t second = blocked(set, -2, 0), third = blocked(set, -5, 0);
    const pid_t killed = blocked(set, -9, 0);
    SHOW(kill(killed, SIGKILL) + ended(killed));
    SHOW(semctl(set, 0, GETNCNT));
    SHOW(change(set, 0, 1, 0));
    SHOW(change(set, 0, -3, IPC_NOWAIT));
    SHOW(ended(child) + ended(second)); /* The end of the first lets the second go on. */
    SHOW(semctl(set, 0, GETVAL));
    SHOW(semctl(set, 0, IPC_RMID));
    SHOW(ended(third) >> 8);
    SHOW(change(set, 0, 1, 0));
}

void test_semaphores(void)
{
    const int set = semget(IPC_PRIVATE, 2, 0600);
    unsigned short values[2] = {3, 0};
    struct sembuf both[] = {{0, -1, 0}, {1, -1, 0}};
    struct semid_ds facts;

    SHOW(semget(IPC_PRIVATE, 0, 0600));
    SHOW(semctl(set, 0, IPC_STAT, &facts));
    SHOW(facts.sem_nsems * 1000 + facts.sem_perm.mode + (size_t)facts.sem_otime);
    SHOW(semctl(set, 0, SETALL, values));
    SHOW(semtimedop(set, both, 2, &(struct timespec){0, 1000000}));
    SHOW(semctl(set, 0, GETVAL));
    SHOW(change(set, 1, 4, 0) + semop(set, both, 2) + semctl(set, 0, GETALL, values));
    SHOW(values[0] * 10 + values[1]);
    SHOW(semctl(set, 1, GETPID) == getpid());
    SHOW(change(set, 2, 1, 0));
    SHOW(change(set, 1, 32767, 0));
    SHOW(change(set, 1, 30000, SEM_UNDO) + change(set, 1, -30000, 0));
    SHOW(change(set, 1, 30000, SEM_UNDO));
    SHOW(semctl(set, 1, SETVAL, -1));
    SHOW(semctl(set, 2, GETVAL));
    SHOW(semctl(set, 0, 999));
    SHOW(semop(set, both, 0));
    waiters(set);
}
