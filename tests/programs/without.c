/* usage: without WHAT COMMAND [ARGUMENT]...
 * Runs a command under a seccomp filter, as some containers do. WHAT names rows of the table. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SET_CPUID 0x1012 /* the first argument of arch_prctl */
#ifndef SYS_arch_prctl
#define SYS_arch_prctl ~0u
#endif

/* clang-format off */
#define FAILS(error) (SECCOMP_RET_ERRNO | (error))
#define CALL(name)   {#name, SYS_##name, FAILS(EPERM), 0, 0}
#define DOCKER(name) {"privileges", SYS_##name, FAILS(EPERM), 0, 0}
static const struct row {
    const char *what;
    unsigned number, action;
    unsigned argument, value; /* The row is only for this value, unless that is 0. */
} rows[] = {
    CALL(ptrace), CALL(process_vm_readv), CALL(mremap), CALL(fallocate), CALL(memfd_create),
    CALL(seccomp), CALL(execveat), CALL(tkill),
    {"cpuid_fault", SYS_arch_prctl, FAILS(ENODEV), 0, SET_CPUID},
    {"debug-registers", SYS_ptrace, FAILS(ENOSPC), 0, PTRACE_POKEUSER},
    {"working-debug-registers", SYS_ptrace, FAILS(0), 0, PTRACE_POKEUSER},
    {"advice", SYS_madvise, FAILS(EPERM), 2, MADV_DONTFORK},
    {"advice-or-trap", SYS_madvise, SECCOMP_RET_TRAP, 2, MADV_DONTFORK},
    {"advice-or-death", SYS_madvise, SECCOMP_RET_KILL_PROCESS, 2, MADV_DONTFORK},
    /* Docker's default profile denies these, and calls that need a capability anyway. */
    {"privileges", SYS_clone3, FAILS(ENOSYS), 0, 0},
    DOCKER(personality), DOCKER(unshare), DOCKER(setns), DOCKER(mount), DOCKER(umount2),
    DOCKER(pivot_root), DOCKER(bpf), DOCKER(perf_event_open), DOCKER(userfaultfd), DOCKER(kcmp),
    DOCKER(pidfd_getfd), DOCKER(process_madvise), DOCKER(io_uring_setup), DOCKER(io_uring_enter),
    DOCKER(io_uring_register), DOCKER(keyctl), DOCKER(add_key), DOCKER(request_key), DOCKER(mbind),
    DOCKER(get_mempolicy), DOCKER(set_mempolicy), DOCKER(move_pages), DOCKER(migrate_pages),
    DOCKER(fanotify_init), DOCKER(open_by_handle_at), DOCKER(quotactl), DOCKER(syslog),
    DOCKER(sethostname), DOCKER(clock_settime), DOCKER(settimeofday), DOCKER(acct),
};
/* clang-format on */
#define ROWS (sizeof rows / sizeof rows[0])

int main(int count, char **words)
{
    struct sock_filter rules[5 * ROWS + 1];
    unsigned short used = 0;

    for (const struct row *row = rows; count > 2 && row < rows + ROWS; row++) {
        const struct sock_filter part[] = {
            BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
            BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, row->number, 0, 3),
            BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                     offsetof(struct seccomp_data, args) + 8 * row->argument),
            BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, row->value, 0, row->value != 0),
            BPF_STMT(BPF_RET | BPF_K, row->action)};
        if (strcmp(row->what, words[1]) == 0) {
            memcpy(rules + used, part, sizeof part);
            used += 5;
        }
    }
    rules[used++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    if (used > 1 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){used, rules}) == 0)
        execvp(words[2], words + 2);
    return 127;
}
