/* Before the first run, this tries what the tracer needs of the host. A program's own calls never
 * reach a filter of the host, but those do that the simulator makes for it. */
#include "sim/base/host_limits.h"
#include "sim/programs/tracer/memo.h"
#include "sim/programs/tracer/state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define TEXT_BYTES 216u

struct call {
    uint64_t number, arguments[6];
};

const char *call_refusal(uint64_t number, int error)
{
    static char text[TEXT_BYTES];

    if (error == ENOMEM)
        return sim_limit_of_memory();
    if (error == EAGAIN)
        return "the host limits processes or signals; raise ulimit -u, ulimit -i or the cgroup's "
               "pids.max";
    if (error == EMFILE || error == ENFILE)
        return "the host limits open files; raise ulimit -n";
    (void)snprintf(text, sizeof text,
                   "this system forbids %s (%s); allow it in the seccomp filter or the security "
                   "policy, as Docker's defaults do",
                   tracer_call_name(number), strerrorname_np(error));
    return text;
}

const char *refusal_text(enum refusal refusal)
{
    switch (refusal) {
    case REFUSED_PTRACE:
        if (sim_host_setting("kernel/yama/ptrace_scope") == 2)
            return "Yama forbids ptrace, because the sysctl kernel.yama.ptrace_scope is 2; set it "
                   "to 1, or run with CAP_SYS_PTRACE";
        if (sim_host_setting("kernel/yama/ptrace_scope") == 3)
            return "Yama forbids ptrace, because the sysctl kernel.yama.ptrace_scope is 3; restart "
                   "the host with 1";
        return "this system forbids ptrace, or a debugger traces the simulator's children; run "
               "without strace -f, or allow ptrace in the security policy";
    case REFUSED_STACK:
        return "the hard limit of the stack is below 8 MiB; raise ulimit -Hs";
    case REFUSED_FILTER:
        return call_refusal(SYS_seccomp, EPERM);
    case REFUSED_COUNTER:
        return "this system cannot trap the time-stamp counter (PR_SET_TSC); use a real Linux "
               "kernel, and allow prctl";
    case REFUSED_OTHER:
        break;
    }
    return "a program in memory cannot be started; set the sysctl vm.memfd_noexec below 2, and "
           "allow execveat and memory that is both writable and executable";
}

/* No thread has the ID 0. An emulator also hides seccomp, which a filter has no reason to do. */
static const char *host_try(void)
{
    struct rlimit size;

    if (ptrace(PTRACE_SYSEMU, 0, NULL, NULL) != 0 && errno != ESRCH) {
        const int error = errno;
        if (error == ENOSYS && prctl(PR_GET_SECCOMP) < 0)
            return "this process runs in an emulator without ptrace, such as qemu-user; use an "
                   "x86-64 host, or emulate a whole computer with qemu-system-x86_64";
        return call_refusal(SYS_ptrace, error);
    }
    if (getrlimit(RLIMIT_FSIZE, &size) == 0 && size.rlim_cur < AREA_BYTES)
        return sim_limit_of_signal(SIGXFSZ);
    char self[16] = "";
    if (readlink("/proc/self", self, sizeof self - 1) < 0 || strtol(self, NULL, 10) != getpid())
        return "/proc is missing, or is that of another PID namespace; mount it";
    return NULL;
}

static const char *own_calls_try(void)
{
    const int file = memfd_create("octo-trial", MFD_CLOEXEC);
    const char *why = NULL;
    char byte = 0;

    if (file < 0)
        return call_refusal(SYS_memfd_create, errno);
    const struct iovec part = {&byte, 1};
    const uint64_t self = (uint64_t)getpid(), handle = (uint64_t)file, at = (uintptr_t)&part;
    const struct call calls[] = {
        {SYS_process_vm_readv, {self, at, 1, at, 1}},
        {SYS_process_vm_writev, {self, at, 1, at, 1}},
        {SYS_tgkill, {self, self}},
        {SYS_kill, {self}},
        {SYS_ftruncate, {handle, PAGE_BYTES}},
        {SYS_pwrite64, {handle, (uintptr_t)&byte, 1}},
        {SYS_pread64, {handle, (uintptr_t)&byte, 1}},
        {SYS_lseek, {handle, 0, SEEK_DATA}},
        {SYS_fallocate, {handle, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, PAGE_BYTES}}};
    for (size_t i = 0; why == NULL && i < sizeof calls / sizeof calls[0]; i++) {
        const uint64_t *const given = calls[i].arguments;
        if (syscall((long)calls[i].number, given[0], given[1], given[2], given[3], given[4], 0L) <
            0)
            why = call_refusal(calls[i].number, errno);
    }
    (void)close(file);
    return why;
}

static const char *traced_calls_try(struct tracee *tracee)
{
    const uint64_t page = TRACER_STACK_END - PAGE_BYTES;
    const struct call calls[] = {{SYS_tkill, {(uint64_t)tracee->tid}},
                                 {SYS_rt_sigaction, {SIGUSR1, 0, 0, 8}},
                                 {SYS_madvise, {page, PAGE_BYTES, MADV_DONTNEED}},
                                 {SYS_mprotect, {page, PAGE_BYTES, PROT_READ | PROT_EXEC}},
                                 {SYS_mremap, {page, PAGE_BYTES, PAGE_BYTES}},
                                 {SYS_munmap, {page, PAGE_BYTES}}};

    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        const int64_t result = tracee_call(tracee, calls[i].number, calls[i].arguments);
        if (result < 0)
            return tracee->lost ? tracer_loss(tracee) : call_refusal(calls[i].number, (int)-result);
    }
    return NULL;
}

static const char *trial(void)
{
    static const uint8_t random[TRACER_RANDOM_BYTES];
    char *const words[] = {"trial", NULL};
    const char *why = host_try();

    if (why != NULL || (why = own_calls_try()) != NULL)
        return why;
    struct tracer *const tracer = tracer_create(false);
    if (tracer == NULL)
        return call_refusal(SYS_timer_create, errno);
    struct shared_clock *const clock = tracer_clock(tracer);
    if (clock == NULL) {
        why = call_refusal(SYS_mmap, errno);
    } else {
        struct tracee *const tracee = tracer_spawn(tracer, clock, words, words + 1, random);
        why = tracee != NULL ? traced_calls_try(tracee) : tracer_refusal(tracer);
    }
    tracer_destroy(tracer);
    return why;
}

const char *tracer_unsupported(void)
{
    static char text[TEXT_BYTES];
    static bool tried;
    const char *const way = getenv(CPUID_VARIABLE);

    if (way != NULL && way[0] != '\0' && strcmp(way, "patch") != 0)
        return CPUID_VARIABLE " must be 'patch', or empty";
    const char *const why = tried ? NULL : trial();
    tried = true;
    memo_share(); /* A command asks this before it starts its workers. */
    if (why != NULL)
        (void)snprintf(text, sizeof text, "%s", why);
    return text[0] != '\0' ? text : NULL;
}
