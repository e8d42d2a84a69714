/* Old static programs read the time by a jump to the vsyscall page. Some hosts answer that without
 * a stop, unless a seccomp filter objects, and on others it is a fault. This makes it an ordinary
 * system call on all of them. */
#include "sim/programs/tracer/state.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE_ADDRESS 0xffffffffff600000ull
#define ENTRY_BYTES  0x400u

bool vsyscall_close(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, instruction_pointer) + 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PAGE_ADDRESS >> 32, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRAP), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const struct sock_fprog program = {sizeof rules / sizeof rules[0], rules};

    return prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
           syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                   &program) == 0;
}

bool vsyscall_redirect(struct tracee *tracee, int status)
{
    static const int numbers[] = {SYS_gettimeofday, SYS_time, SYS_getcpu};
    siginfo_t signal;

    if (WSTOPSIG(status) == SIGSYS && ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &signal) == 0 &&
        signal.si_code > 0) { /* The kernel has already returned to the caller. */
        tracee->registers.rsp -= 8;
        tracer_jump(tracee, (uintptr_t)signal.si_call_addr);
    }
    const uint64_t offset = tracee->registers.rip - PAGE_ADDRESS;
    if (offset % ENTRY_BYTES != 0 || offset / ENTRY_BYTES >= sizeof numbers / sizeof numbers[0])
        return false;
    tracer_jump(tracee, vdso_call());
    tracer_return(tracee, numbers[offset / ENTRY_BYTES]);
    return true;
}
