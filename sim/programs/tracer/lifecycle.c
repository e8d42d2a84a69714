/* This starts, copies, replaces and ends traced processes.
 *
 * Every one is a direct child of the tracer, whichever process has forked it. So the real kernel
 * sends no SIGCHLD to a program, and keeps no zombies for it. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/borrowed.h"
#include "sim/programs/tracer/state.h"
#include "sim/programs/tracer/storage.h"
#include "sim/base/host_limits.h"
#include "sim/results/cost.h"
#include "sim/results/patience.h"

#include <asm/prctl.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_BYTES 0x8000u /* of the scratch space, before the array of arguments */

/* ---- The first program of a process tree ----------------------------------------------------- */

/* The kernel names a program without a path /dev/fd/N. On older ones, TOMOYO fails the call if that
 * does not exist. The path has a drawback: ps then shows each program as "2". */
static const char *stub_path(void)
{
    static const char *path;

    static_assert(STUB_DESCRIPTOR == 2, "the path has this number");
    if (path == NULL)
        path = access("/dev/fd", X_OK) == 0 ? "" : "/proc/self/fd/2";
    return path;
}

/* A host without memory is to kill a program, so that the simulator can still say why. */
static void victim_become(void)
{
    const int file = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    const ssize_t written = write(file, "1000", 4);

    (void)written;
    (void)close(file);
}

[[noreturn]] static void child_run(pid_t parent, const struct area *area, char *const *argv,
                                   char *const *environment)
{
    sigset_t none;

    /* Until the tracer has set PTRACE_O_EXITKILL, this ends the child with it. */
    if (prctl(PR_SET_PDEATHSIG, (long)SIGKILL) != 0 || getppid() != parent || setpgid(0, 0) != 0 ||
        dup2(area->descriptor, AREA_DESCRIPTOR) < 0 || fcntl(AREA_DESCRIPTOR, F_SETFD, 0) != 0)
        _exit(REFUSED_OTHER);
    if (syscall(SYS_close_range, FILE_DESCRIPTOR, ~0u, 0) != 0) {
        for (int descriptor = FILE_DESCRIPTOR; descriptor < 65536; descriptor++)
            (void)close(descriptor);
    }
    if (stub_create() != FILE_DESCRIPTOR || dup2(FILE_DESCRIPTOR, STUB_DESCRIPTOR) < 0 ||
        close(FILE_DESCRIPTOR) != 0)
        _exit(REFUSED_OTHER);
    for (int number = 1; number <= SIGNALS; number++)
        (void)signal(number, SIG_DFL);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    victim_become();
    (void)prctl(PR_SET_THP_DISABLE, 1L, 0L, 0L, 0L);
    if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) != 0)
        _exit(REFUSED_PTRACE);
    /* This keeps a sealed vDSO out of the way. Docker forbids it, and nothing else needs it. */
    (void)personality(ADDR_NO_RANDOMIZE);
    /* The kernel derives its limit on arguments from this one. */
    if (setrlimit(RLIMIT_STACK, &(struct rlimit){TRACER_STACK_BYTES, TRACER_STACK_BYTES}) != 0)
        _exit(REFUSED_STACK);
    (void)raise(SIGSTOP);
    if (!vsyscall_close())
        _exit(REFUSED_FILTER);
    if (prctl(PR_SET_TSC, (long)PR_TSC_SIGSEGV) != 0)
        _exit(REFUSED_COUNTER);
    (void)syscall(SYS_execveat, STUB_DESCRIPTOR, stub_path(), argv, environment, AT_EMPTY_PATH);
    (void)syscall(SYS_exit_group, REFUSED_OTHER);
    __builtin_unreachable();
}

static struct tracee *thread_add(struct traced_process *process, pid_t tid)
{
    struct tracee *const tracee = calloc(1, sizeof *tracee);

    octo_assert(tracee != NULL);
    *tracee = (struct tracee){.next = process->threads, .process = process, .tid = tid};
    return process->threads = tracee;
}

static struct tracee *process_add(const struct traced_process *like, pid_t pid)
{
    struct traced_process *const process = malloc(sizeof *process);

    octo_assert(process != NULL);
    *process = *like;
    process->pid = pid;
    process->threads = NULL;
    process->leader_parked = false;
    process->next = like->tracer->processes;
    like->tracer->processes = process;
    return thread_add(process, pid);
}

static struct tracee *spawn(struct tracer *tracer, struct area *area, char *const *argv,
                            char *const *environment, const uint8_t *random)
{
    const pid_t parent = getpid(), pid = fork();

    if (pid == 0)
        child_run(parent, area, argv, environment);
    if (pid < 0) {
        tracer->refusal = call_refusal(SYS_clone, errno);
        return NULL;
    }
    int status = tracee_wait(pid);
    (void)ptrace(PTRACE_SETOPTIONS, pid, NULL, (long)TRACE_OPTIONS);
    while (WIFSTOPPED(status) && !status_is(status, PTRACE_EVENT_EXEC)) {
        const bool fatal = WSTOPSIG(status) == SIGSYS || WSTOPSIG(status) == SIGSEGV;
        (void)ptrace(PTRACE_CONT, pid, NULL, fatal ? (long)WSTOPSIG(status) : 0L);
        status = tracee_wait(pid);
    }
    if (!WIFSTOPPED(status)) {
        tracer->refusal = WIFEXITED(status) ? refusal_text(WEXITSTATUS(status))
                                            : sim_limit_of_signal(WTERMSIG(status));
        return NULL;
    }
    struct tracee *const tracee =
        process_add(&(struct traced_process){.tracer = tracer, .area = area}, pid);
    program_begin(tracee, random);
    if (!tracee->lost)
        return tracee;
    tracer->refusal = tracer_loss(tracee);
    tracer_kill(tracee);
    return NULL;
}

struct tracee *tracer_spawn(struct tracer *tracer, struct shared_clock *clock, char *const *argv,
                            char *const *environment, const uint8_t *random)
{
    struct area *area = tracer->areas;

    while (area != NULL && area->bytes + AREA_CLOCK != (uint8_t *)clock)
        area = area->next;
    octo_assert(area != NULL);
    return spawn(tracer, area, argv, environment, random);
}

const char *tracer_refusal(const struct tracer *tracer)
{
    return tracer->refusal != NULL ? tracer->refusal : "it was killed from outside the simulator";
}

/* ---- Further threads, processes and programs ------------------------------------------------- */

struct tracee *tracer_clone(struct tracee *parent, uint64_t flags, uint64_t stack, uint64_t tls)
{
    const bool thread = (flags & CLONE_THREAD) != 0;
    const uint64_t real = thread ? CLONE_THREAD | CLONE_SIGHAND | CLONE_VM | CLONE_FS | CLONE_FILES
                                 : (flags & CLONE_VM) | CLONE_PARENT | SIGCHLD;

    if (!thread && (flags & CLONE_VM) != 0) /* Neither would learn of the other's changes. */
        counters_drop(parent, 0, UINT64_MAX);
    const int64_t tid = tracee_call(parent, SYS_clone, (const uint64_t[6]){real});

    if (tid <= 0 || !WIFSTOPPED(tracee_wait((pid_t)tid))) {
        parent->process->tracer->refusal =
            tid < 0 && !parent->lost ? call_refusal(SYS_clone, (int)-tid) : tracer_loss(parent);
        return NULL;
    }
    struct tracee *const child =
        thread ? thread_add(parent->process, (pid_t)tid) : process_add(parent->process, (pid_t)tid);
    child->registers = parent->registers;
    if ((flags & (CLONE_VM | CLONE_VFORK)) != CLONE_VM)
        child->stack = parent->stack;
    if (!thread)
        child->process->random = processor_random(parent->process);
    if (stack != 0)
        child->registers.rsp = stack;
    if ((flags & CLONE_SETTLS) != 0)
        child->registers.fs_base = tls;
    tracer_return(child, 0);
    return child;
}

/* This opens a file of the tracer as the process's FILE_DESCRIPTOR. */
static int64_t file_lend(struct tracee *tracee, const struct mapped_file *file)
{
    struct traced_process *const process = tracee->process;

    octo_assert(file->identity != 0);
    if (process->file.identity == file->identity && process->file.writable == file->writable)
        return 0;
    if (process->file.identity != 0)
        (void)tracee_call(tracee, SYS_close, (const uint64_t[6]){FILE_DESCRIPTOR});
    (void)snprintf((char *)process->area->bytes + AREA_SCRATCH, 64, "/proc/%d/fd/%d", getpid(),
                   file->handle);
    const int64_t opened = tracee_call(
        tracee, SYS_open,
        (const uint64_t[6]){AREA_ADDRESS + AREA_SCRATCH, file->writable ? O_RDWR : O_RDONLY});
    process->file = opened == FILE_DESCRIPTOR ? *file : (struct mapped_file){.identity = 0};
    if (opened < 0)
        tracee_abandon(tracee, call_refusal(SYS_open, (int)-opened));
    return opened < 0 ? opened : 0;
}

/* The model has checked the program's rights, so these errors come from a policy of the host. */
static void denial_check(struct tracee *tracee, uint64_t number, int64_t result)
{
    if (result == -EPERM || result == -ENOSYS || (result == -EACCES && number == SYS_mmap))
        tracee_abandon(tracee, call_refusal(number, (int)-result));
}

int64_t tracer_map(struct tracee *tracee, const uint64_t *arguments, const struct mapped_file *file)
{
    const uint64_t size = arguments[1], rights = arguments[2], flags = arguments[3],
                   offset = arguments[5];

    if (file != NULL && (flags & MAP_SHARED) != 0)
        borrowed_change(file->handle);
    const int64_t error = file != NULL ? file_lend(tracee, file) : 0;
    if (error != 0)
        return error;
    counters_drop(tracee, arguments[0], size);
    if ((flags & MAP_FIXED) != 0)
        watches_drop(tracee, arguments[0], size);
    const int64_t address = tracee_call(
        tracee, SYS_mmap,
        (const uint64_t[6]){arguments[0], size, rights, flags, FILE_DESCRIPTOR, offset});
    if (address == -EPERM && file != NULL && (rights & PROT_EXEC) != 0)
        tracee_abandon(tracee, "it runs code that the host forbids, as on a mount with noexec");
    denial_check(tracee, SYS_mmap, address);
    if (address >= 0)
        traps_unmap(tracee->process, (uint64_t)address, octo_align_up(size, PAGE_BYTES));
    if (address < 0 || (rights & PROT_EXEC) == 0)
        return address;
    const struct code_range code = {(uint64_t)address,
                                    (uint64_t)address + octo_align_up(size, PAGE_BYTES), rights};
    if (file != NULL && (flags & MAP_SHARED) == 0)
        patches_apply(tracee, &code, file->handle, offset);
    else
        watch_add(tracee->process, WATCH_GENERATED, &code);
    return address;
}

int64_t tracer_memory_call(struct tracee *tracee, uint64_t number, const uint64_t arguments[6])
{
    const uint64_t address = arguments[0], size = arguments[1];

    counters_drop(tracee, address, size);
    if (number == SYS_mremap)
        counters_drop(tracee, (arguments[3] & MREMAP_FIXED) != 0 ? arguments[4] : address,
                      arguments[2]);
    if (number == SYS_mprotect || number == SYS_munmap || number == SYS_mremap)
        watches_drop(tracee, address, size);
    if (number == SYS_mremap && (arguments[3] & MREMAP_FIXED) != 0)
        watches_drop(tracee, arguments[4], arguments[2]);
    const int64_t result = tracee_call(tracee, number, arguments);
    denial_check(tracee, number, result);
    if (number == SYS_munmap && result == 0)
        traps_unmap(tracee->process, address, octo_align_up(size, PAGE_BYTES));
    /* The real kernel merges fewer maps after a fork, and mremap works only within one. */
    if (number == SYS_mremap && result == -EFAULT)
        borrowed_give_up("a program moves memory that it has mapped before and after the copy");
    if (number == SYS_mprotect && result == 0 && size > 0 && (arguments[2] & PROT_EXEC) != 0)
        watch_add(
            tracee->process, WATCH_GENERATED,
            &(struct code_range){address, address + octo_align_up(size, PAGE_BYTES), arguments[2]});
    return result;
}

/* The scratch space gets the stub's path, the words, and the array of all arguments. */
static void arguments_write(const struct area *area, const struct exec *exec)
{
    uint64_t *array = (uint64_t *)(void *)(area->bytes + AREA_SCRATCH + WORDS_BYTES);
    size_t at = AREA_SCRATCH + strlen(stub_path()) + 1;

    octo_assert(exec->argument_count <= TRACER_ARGUMENTS_MAX);
    memcpy(area->bytes + AREA_SCRATCH, stub_path(), at - AREA_SCRATCH);
    for (uint32_t i = 0; i < exec->word_count; i++) {
        const size_t size = strlen(exec->words[i]) + 1;
        octo_assert(at + size <= AREA_SCRATCH + WORDS_BYTES);
        *array++ = AREA_ADDRESS + at;
        memcpy(area->bytes + at, exec->words[i], size);
        at += size;
    }
    for (uint32_t i = 0; i < exec->argument_count; i++)
        *array++ = exec->arguments[i];
    if (exec->word_count + exec->argument_count == 0) /* an empty one, as since Linux 5.18 */
        *array++ = AREA_ADDRESS + at - 1;
    *array = 0;
}

int64_t tracer_exec(struct tracee *tracee, const struct exec *exec)
{
    struct traced_process *const process = tracee->process;
    const uint64_t scratch = AREA_ADDRESS + AREA_SCRATCH;
    const struct user_regs_struct saved = tracee->registers;

    octo_assert(process->threads == tracee && tracee->next == NULL);
    arguments_write(process->area, exec);
    tracee_prepare(tracee, SYS_execveat,
                   (const uint64_t[6]){STUB_DESCRIPTOR, scratch, scratch + WORDS_BYTES,
                                       exec->environment, AT_EMPTY_PATH});
    tracee->registers.orig_rax = UINT64_MAX;
    tracee->changed = false;
    tracee->call_tid = 0;
    (void)ptrace(PTRACE_SETREGS, tracee->tid, NULL, &tracee->registers);
    (void)ptrace(PTRACE_CONT, tracee->tid, NULL, NULL);
    /* A parked first thread exits now, and this one takes its ID. */
    int status = tracee_wait(process->leader_parked ? -getpgid(process->pid) : tracee->tid);
    if (process->leader_parked && status_is(status, PTRACE_EVENT_EXIT)) {
        (void)ptrace(PTRACE_CONT, process->pid, NULL, NULL);
        status = tracee_wait(-getpgid(process->pid));
    }
    if (status_is(status, 0)) {
        tracee_load(tracee);
        const int64_t result = (int64_t)tracee->registers.r12;
        if (result != -E2BIG && result != -EFAULT)
            tracee_abandon(tracee, result < 0 ? call_refusal(SYS_execveat, (int)-result) : NULL);
        tracee->registers = saved;
        tracee->changed = true;
        return result;
    }
    tracee->tid = process->pid;
    memset(tracee->watched, 0, sizeof tracee->watched);
    process->leader_parked = false;
    tracee->lost = !status_is(status, PTRACE_EVENT_EXEC);
    program_begin(tracee, exec->random);
    return 0;
}

/* ---- Ends ------------------------------------------------------------------------------------ */

static void reap(pid_t tid)
{
    do
        (void)ptrace(PTRACE_CONT, tid, NULL, NULL);
    while (WIFSTOPPED(tracee_wait(tid)));
}

void tracer_exit(struct tracee *tracee)
{
    struct traced_process *const process = tracee->process;
    struct tracee **link = &process->threads;

    octo_assert(process->threads->next != NULL);
    /* The kernel reports the end of the first thread only after that of all others. */
    if (tracee->tid == process->pid) {
        process->leader_parked = true;
    } else {
        (void)tracee_call(tracee, SYS_exit, (const uint64_t[6]){0});
        tracee_abandon(tracee, NULL); /* if the host has refused that */
        reap(tracee->tid);
    }
    while (*link != tracee)
        link = &(*link)->next;
    *link = tracee->next;
    free(tracee);
}

static void process_reap(pid_t pid)
{
    int status = 0;

    do
        (void)ptrace(PTRACE_CONT, pid, NULL, NULL);
    while (TEMP_FAILURE_RETRY(cost_wait(pid, &status)) > 0 && WIFSTOPPED(status));
}

static void process_kill(struct traced_process **link)
{
    struct traced_process *const process = *link;

    (void)kill(process->pid, SIGKILL);
    for (struct tracee *tracee = process->threads, *next; tracee != NULL; tracee = next) {
        next = tracee->next;
        if (tracee->tid != process->pid)
            reap(tracee->tid);
        free(tracee);
    }
    process_reap(process->pid);
    *link = process->next;
    free(process->strings);
    free(process);
}

void tracer_kill(struct tracee *tracee)
{
    struct traced_process **link = &tracee->process->tracer->processes;

    patience_sufficed(PATIENCE_SECOND, tracee->process->used_ns);
    while (*link != tracee->process)
        link = &(*link)->next;
    process_kill(link);
}

/* ---- The tracer ------------------------------------------------------------------------------ */

static bool patches_cpuid(void)
{
    const char *const way = getenv(CPUID_VARIABLE);

    return way != NULL && strcmp(way, "patch") == 0;
}

/* Only a host that can turn the trap on accepts turning it off. */
bool tracer_traps_cpuid(void)
{
    return !patches_cpuid() && syscall(SYS_arch_prctl, ARCH_SET_CPUID, 1) == 0;
}

struct tracer *tracer_create(bool first_core)
{
    struct tracer *const tracer = calloc(1, sizeof *tracer);
    cpu_set_t one;
    int core = first_core ? 0 : sched_getcpu();

    if (tracer == NULL || !watchdog_start()) {
        free(tracer);
        return NULL;
    }
    sim_limits_watch();
    sim_file_limit_watch();
    tracer->never_traps = patches_cpuid();
    processor_claim(!tracer->never_traps);
    /* Every file of every node is a descriptor of this process. */
    storage_handles_raise();
    if (sched_getaffinity(0, sizeof tracer->cores, &tracer->cores) != 0 || core < 0)
        return tracer;
    while (core < CPU_SETSIZE && !CPU_ISSET((size_t)core, &tracer->cores))
        core++;
    CPU_ZERO(&one);
    CPU_SET((size_t)core, &one);
    (void)sched_setaffinity(0, sizeof one, &one);
    return tracer;
}

void tracer_destroy(struct tracer *tracer)
{
    rewinds_end();
    while (tracer->processes != NULL)
        process_kill(&tracer->processes);
    for (struct area *area = tracer->areas, *next; area != NULL; area = next) {
        next = area->next;
        (void)munmap(area->bytes, AREA_BYTES);
        (void)close(area->descriptor);
        free(area);
    }
    views_release();
    watchdog_stop();
    processor_release();
    (void)sched_setaffinity(0, sizeof tracer->cores, &tracer->cores);
    free(tracer);
}

struct shared_clock *tracer_clock(struct tracer *tracer)
{
    const int descriptor = memfd_create("octo-clock", MFD_CLOEXEC);
    struct area *const area = malloc(sizeof *area);
    void *bytes = MAP_FAILED;

    if (area != NULL && descriptor >= 0 && ftruncate(descriptor, AREA_BYTES) == 0)
        bytes = mmap(NULL, AREA_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0);
    if (bytes == MAP_FAILED) {
        if (descriptor >= 0)
            (void)close(descriptor);
        free(area);
        return NULL;
    }
    *area = (struct area){tracer->areas, descriptor, bytes};
    tracer->areas = area;
    vdso_write(area->bytes);
    return (struct shared_clock *)(void *)(area->bytes + AREA_CLOCK);
}
