/* This says which system calls may end the start of a client, and which have (starts.h). */
#include "sim/programs/linux/processes/starts.h"
#include "sim/programs/linux/memory/maps.h"

#include <asm/ioctls.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#define JVM_COUNTERS "/tmp/hsperfdata_"

/* These affect only the processes of the command. */
/* clang-format off */
#define P(name) [SYS_##name] = true,
static const bool is_private[] = {
    P(clone) P(clone3) P(fork) P(vfork) P(execve) P(execveat) P(exit) P(exit_group) P(wait4)
    P(waitid) P(getpid) P(gettid) P(getppid) P(getpgrp) P(getpgid) P(getsid) P(setpgid) P(setsid)
    P(set_tid_address) P(set_robust_list) P(rseq) P(membarrier) P(arch_prctl) P(prctl) P(futex)
    P(rt_sigaction) P(rt_sigprocmask) P(rt_sigreturn) P(rt_sigsuspend) P(rt_sigtimedwait)
    P(sigaltstack) P(pause) P(tgkill)
    P(clock_gettime) P(clock_getres) P(gettimeofday) P(time) P(times) P(getrusage) P(nanosleep)
    P(clock_nanosleep) P(uname) P(sysinfo) P(getrandom) P(getcpu)
    P(getuid) P(getgid) P(geteuid) P(getegid) P(getgroups) P(getresuid) P(getresgid) P(capget)
    P(prlimit64) P(getrlimit) P(setrlimit) P(getpriority) P(setpriority) P(sched_yield)
    P(sched_getaffinity) P(sched_setaffinity) P(sched_getparam) P(sched_getscheduler)
    P(sched_get_priority_min) P(sched_get_priority_max)
    P(munmap) P(mremap) P(mprotect) P(brk) P(madvise) P(mincore)
    P(close) P(close_range) P(dup) P(dup2) P(dup3) P(pipe) P(pipe2) P(eventfd) P(eventfd2)
    P(epoll_create) P(epoll_create1) P(epoll_ctl) P(epoll_wait) P(epoll_pwait) P(epoll_pwait2)
    P(poll) P(ppoll) P(select) P(pselect6) P(getsockname) P(getpeername) P(getsockopt) P(setsockopt)
    P(pread64) P(preadv) P(lseek) P(fadvise64) P(getdents64) P(readlink) P(readlinkat) P(getcwd)
    P(chdir) P(fchdir) P(umask) P(stat) P(lstat) P(fstat) P(newfstatat) P(statx) P(statfs)
    P(fstatfs) P(access) P(faccessat) P(faccessat2)
};
#undef P
/* clang-format on */

static const struct file *first_file(const struct thread *thread)
{
    return descriptor_file(thread->process, thread->call.arguments[0]);
}

/* Each start finds an operation in its input, so a poll tells it nothing. */
bool call_reads_input(const struct thread *thread)
{
    return (thread->call.number == SYS_read || thread->call.number == SYS_readv) &&
           first_file(thread) != NULL && pipe_is_input(first_file(thread));
}

/* Runtimes print warnings to standard error. */
static bool write_is_private(const struct file *file)
{
    return file == NULL || file->errors || file->kind == &null_kind || file->kind == &proc_kind ||
           (file->kind->is_local && file->inode == NULL && !pipe_is_input(file));
}

bool call_is_point(const struct thread *thread)
{
    const uint64_t number = thread->call.number, *const arguments = thread->call.arguments;
    const uint32_t request = (uint32_t)arguments[1];
    const struct file *const file = first_file(thread);

    switch (number) {
    case SYS_read:
    case SYS_readv:
        return file != NULL && (pipe_is_input(file) || file->kind->type == S_IFSOCK);
    case SYS_write:
    case SYS_writev:
        return !write_is_private(file);
    case SYS_open:
    case SYS_openat:
        return (arguments[number == SYS_open ? 1 : 2] & (O_ACCMODE | O_CREAT | O_TRUNC)) != 0;
    case SYS_mmap:
        return (arguments[3] & MAP_SHARED) != 0 && (arguments[3] & MAP_ANONYMOUS) != 0;
    case SYS_fcntl:
        return request > F_SETFL && request != F_DUPFD_CLOEXEC;
    case SYS_ioctl:
        return request != TCGETS && request != TIOCGWINSZ && request != FIOCLEX &&
               request != FIONCLEX && request != FIONBIO;
    default:
        return number >= sizeof is_private / sizeof is_private[0] || !is_private[number];
    }
}

/* A JVM begins by mapping a file for jstat, and uses private memory if it cannot. */
bool call_shares_counters(const struct thread *thread)
{
    char path[sizeof JVM_COUNTERS - 1];

    return thread->call.number == SYS_mkdir &&
           guest_read(thread, thread->call.arguments[0], path, sizeof path) == 0 &&
           memcmp(path, JVM_COUNTERS, sizeof path) == 0;
}

/* Libraries try sockets and close them again, to find IPv6 or a cache of names. */
bool call_ended_start(const struct thread *thread, int64_t result)
{
    static const int refusals[] = {ENOENT, EEXIST, EROFS,  EACCES,       EPERM,        ENOSYS,
                                   ENXIO,  ENOTTY, EINVAL, EAFNOSUPPORT, EADDRNOTAVAIL};
    sa_family_t family;

    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (result == -refusals[i])
            return false;
    }
    if (result < 0)
        return true;
    switch (thread->call.number) {
    case SYS_socket:
    case SYS_socketpair:
        return false;
    case SYS_bind:
        return guest_read(thread, thread->call.arguments[1], &family, sizeof family) != 0 ||
               family == AF_UNIX;
    case SYS_ioctl:
        return first_file(thread)->kind != &terminal_kind;
    case SYS_open:
    case SYS_openat: {
        const struct inode *const inode = descriptor_file(thread->process, (uint64_t)result)->inode;
        return inode != NULL && inode->writable;
    }
    default:
        return true;
    }
}

/* ---- Whether a point can be the mark --------------------------------------------------------- */

static bool file_is_simple(const struct file *file)
{
    if (file == NULL)
        return true;
    if (file->kind->type == S_IFSOCK)
        return socket_is_idle_pair(file);
    if (file->kind == &regular_kind)
        return !file_allows(file, true) && !file->reports;
    return file->kind == &terminal_kind || file->kind == &null_kind || file->kind == &zero_kind ||
           file->kind == &random_kind || file->kind == &proc_kind ||
           (file->kind == &directory_kind && file->listing == NULL) ||
           (file->kind->is_local && file->inode == NULL);
}

static bool process_is_simple(const struct process *process)
{
    bool simple = process->owner == process->computer->number &&
                  process->threads->id == process->id && process->space->users <= 1 &&
                  process->vfork_parent == NULL && process->pending == NULL;

    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next)
        simple &= thread->pending == NULL && thread->call.kind != STOP_FAULT &&
                  file_is_simple(thread->file);
    FOR_MAPS (map, process->space, ALL_ADDRESSES)
        simple &= !map->stores;
    for (uint32_t i = 0; i < process->descriptor_count; i++)
        simple &= file_is_simple(process->descriptors[i].file);
    return simple;
}

bool processes_are_simple(const struct computer *computer)
{
    const struct process *process = computer->processes;

    while (process != NULL && (process->threads == NULL || process_is_simple(process)))
        process = process->next;
    return process == NULL;
}
