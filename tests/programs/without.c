/* usage: without ptrace | process_vm_readv | cpuid_fault COMMAND [ARGUMENT]...
 * Runs a command for which that fails, as it does in some containers or on some processors. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SET_CPUID 0x1012 /* the first argument of arch_prctl */
#ifndef SYS_arch_prctl
#define SYS_arch_prctl ~0u
#endif

int main(int count, char **words)
{
    if (count < 3)
        return 127;
    const int cpuid = strcmp(words[1], "cpuid_fault") == 0;
    const unsigned call = strcmp(words[1], "ptrace") == 0 ? SYS_ptrace : SYS_process_vm_readv;
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, cpuid ? SYS_arch_prctl : call, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SET_CPUID, 0, cpuid ? 1 : 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (cpuid ? ENODEV : EPERM)),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};

    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){6, rules}) == 0)
        execv(words[2], words + 2);
    return 127;
}
