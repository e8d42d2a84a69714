/* This runs one thread from stop to stop. PTRACE_SYSEMU stops each system call before a seccomp
 * filter of the host can see it, and the kernel then skips the call. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/observe.h"
#include "sim/programs/tracer/state.h"
#include "sim/base/host_limits.h"

#include <asm/prctl.h>
#include <errno.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define NO_CALL         UINT64_MAX /* in orig_rax: the kernel restarts no call, and keeps rax */
#define RESTART_RESULT  (-512)     /* ERESTARTSYS; the others are lower */
#define CALL_BYTES      2u         /* of the instruction `syscall` */
#define CODE_SEGMENT    0x33u      /* of 64-bit programs */
#define CODE_SEGMENT_32 0x23u      /* which a far jump or sysenter can load */
#define PUSH_FLAGS      0x9cu      /* the opcode of pushf */

int tracee_wait(pid_t tid)
{
    int status = 0;

    while (waitpid(tid, &status, __WALL) < 0 && errno == EINTR) {
    }
    return status;
}

bool status_is(int status, int event)
{
    return WIFSTOPPED(status) && status >> 16 == event;
}

static bool status_is_call(int status)
{
    return WIFSTOPPED(status) && WSTOPSIG(status) == (SIGTRAP | 0x80);
}

void tracee_abandon(struct tracee *tracee, const char *why)
{
    if (tracee->lost)
        return;
    (void)kill(tracee->tid, SIGKILL); /* Linux takes the ID of any thread. */
    tracee->lost = true;
    tracee->loss = why;
}

const char *tracer_loss(const struct tracee *tracee)
{
    if (!tracee->lost || tracee->loss != NULL)
        return tracee->loss;
    const char *const limit =
        sim_limit_of_signal(tracee->fatal_signal != 0 ? tracee->fatal_signal : SIGKILL);
    return limit != NULL ? limit : "it was killed from outside the simulator";
}

/* A host without debug registers may refuse or ignore PTRACE_POKEUSER. So the first use is checked,
 * with a result other than the one that the kernel has put there. */
static bool result_store(const struct tracee *tracee, int64_t result)
{
    static bool works;
    const size_t offset = offsetof(struct user, regs.rax);
    struct user_regs_struct stored = {.rax = 0};

    if (ptrace(PTRACE_POKEUSER, tracee->tid, offset, result) != 0)
        return false;
    if (!works && result != -ENOSYS && ptrace(PTRACE_GETREGS, tracee->tid, NULL, &stored) == 0)
        works = stored.rax == (uint64_t)result;
    return works;
}

/* Most calls change only rax, and one register is much faster to store than all. The call's number
 * then stays in orig_rax, which matters only with a result that makes the kernel restart it. */
static void registers_store(struct tracee *tracee)
{
    struct user_regs_struct *const registers = &tracee->registers;
    const int64_t result = (int64_t)registers->rax;

    tracee->call_registers.rax = registers->rax;
    const bool only_returns = tracee->call_tid == tracee->tid && result > RESTART_RESULT &&
                              memcmp(registers, &tracee->call_registers, sizeof *registers) == 0;
    registers->orig_rax = NO_CALL;
    if (!only_returns || !result_store(tracee, result))
        (void)ptrace(PTRACE_SETREGS, tracee->tid, NULL, registers);
}

int tracee_resume(struct tracee *tracee, int request, int signal)
{
    if (tracee->lost)
        return 0;
    if (tracee->changed)
        registers_store(tracee);
    tracee->call_tid = 0;
    tracee->changed = false;
    (void)ptrace((enum __ptrace_request)request, tracee->tid, NULL, (long)signal);
    int status = tracee_wait(tracee->tid);
    while (traps_pass(tracee, status)) {
        (void)ptrace((enum __ptrace_request)request, tracee->tid, NULL, 0L);
        status = tracee_wait(tracee->tid);
    }
    tracee->lost = !WIFSTOPPED(status) || status_is(status, PTRACE_EVENT_EXIT);
    if (tracee->lost) {
        long end = status;
        (void)ptrace(PTRACE_GETEVENTMSG, tracee->tid, NULL, &end);
        tracee->fatal_signal = WIFSIGNALED((int)end) ? WTERMSIG((int)end) : 0;
    }
    return status;
}

void tracee_load(struct tracee *tracee)
{
    (void)ptrace(PTRACE_GETREGS, tracee->tid, NULL, &tracee->registers);
}

void tracee_prepare(struct tracee *tracee, uint64_t number, const uint64_t arguments[6])
{
    struct user_regs_struct *const registers = &tracee->registers;

    vdso_native_restore(tracee->process->area->bytes);
    registers->cs = CODE_SEGMENT;
    registers->rip = vdso_native();
    registers->rax = number;
    registers->rdi = arguments[0];
    registers->rsi = arguments[1];
    registers->rdx = arguments[2];
    registers->r10 = arguments[3];
    registers->r8 = arguments[4];
    registers->r9 = arguments[5];
    /* The thread then stops itself. int3 would replace what the kernel knows of its last trap. */
    registers->r12 = SYS_tkill;
    registers->rbx = (uint32_t)tracee->tid;
    registers->rbp = SIGTRAP;
    registers->eflags &= ~(uint64_t)TRAP_FLAG;
    tracee->changed = true;
}

int64_t tracee_call(struct tracee *tracee, uint64_t number, const uint64_t arguments[6])
{
    const struct user_regs_struct saved = tracee->registers;

    tracee_prepare(tracee, number, arguments);
    while (!tracee->lost && tracee->registers.rip != vdso_native() + NATIVE_BYTES) {
        if (WSTOPSIG(tracee_resume(tracee, PTRACE_CONT, 0)) == SIGSYS)
            tracee_abandon(tracee, call_refusal(number, EPERM));
        tracee_load(tracee);
    }
    const int64_t result = tracee->lost ? -ESRCH : (int64_t)tracee->registers.r12;
    tracee->registers = saved;
    tracee->changed = true;
    return result;
}

/* ---- Stops ----------------------------------------------------------------------------------- */

void tracer_return(struct tracee *tracee, int64_t result)
{
    tracee->registers.rax = (uint64_t)result;
    tracee->changed = true;
}

void tracer_repeat(struct tracee *tracee, uint64_t number)
{
    tracee->registers.rip -= CALL_BYTES;
    tracer_return(tracee, (int64_t)number);
}

uint64_t tracer_address(const struct tracee *tracee)
{
    return tracee->registers.rip;
}

void tracer_jump(struct tracee *tracee, uint64_t address)
{
    tracee->registers.rip = address;
    tracee->registers.eflags &= ~(uint64_t)RESUME_FLAG;
    tracee->changed = true;
}

bool debug_register_set(const struct tracee *tracee, uint32_t number, uint64_t value)
{
    return ptrace(PTRACE_POKEUSER, tracee->tid,
                  offsetof(struct user, u_debugreg) + number * sizeof value, value) == 0;
}

/* Some hypervisors accept an address, and never stop there. So the first use is a trial. */
bool debug_registers_work(struct tracee *tracee)
{
    static bool work;
    const struct user_regs_struct saved = tracee->registers;

    if (work || !debug_register_set(tracee, 0, vdso_call()) || !debug_register_set(tracee, 7, 1))
        return work;
    tracer_jump(tracee, vdso_call());
    for (int status = 0; !work && !status_is_call(status) && !tracee->lost;) {
        status = tracee_resume(tracee, PTRACE_SYSEMU, 0);
        work = !tracee->lost && WSTOPSIG(status) == SIGTRAP;
    }
    tracee->registers = saved;
    tracee->changed = true;
    return debug_register_set(tracee, 7, 0) && work;
}

void tracer_watch(struct tracee *tracee, uint32_t number, uint64_t address)
{
    octo_assert(number < TRACER_WATCHES);
    const uint64_t before = tracee->watched[number];
    uint64_t enabled = 0;

    if (address == before)
        return;
    tracee->watched[number] = address;
    for (uint32_t i = 0; i < TRACER_WATCHES; i++)
        enabled |= (uint64_t)(tracee->watched[i] != 0) << 2 * i;
    errno = 0;
    bool set = address == 0 ||
               (debug_registers_work(tracee) && debug_register_set(tracee, number, address));
    if (set && (address == 0 || before == 0))
        set = debug_register_set(tracee, 7, enabled);
    if (!set && errno != ESRCH)
        tracee_abandon(tracee, "this host has no free debug registers, which stop threads in "
                               "generated code; use another host, or set 'preemption: off' and let "
                               "loops sleep while they wait");
}

uint64_t tracer_watched(const struct tracee *tracee, uint32_t number)
{
    return tracee->watched[number];
}

bool tracee_is_at_watch(const struct tracee *tracee)
{
    bool is_at = false;

    for (uint32_t i = 0; i < TRACER_WATCHES; i++)
        is_at |= tracee->registers.rip == tracee->watched[i];
    return is_at && (tracee->registers.eflags & RESUME_FLAG) == 0;
}

/* A trapped or patched instruction causes a general protection fault. */
static bool is_protection_fault(const siginfo_t *signal)
{
    return signal->si_signo == SIGSEGV && signal->si_code == SI_KERNEL;
}

/* False: the tracer has dealt with the signal. */
static bool signal_describe(struct tracee *tracee, struct stop *stop)
{
    const int signal = stop->signal.si_signo;
    const struct counter_site *const hot = counter_site_of(tracee);
    struct instruction instruction;
    uint8_t opcode;

    if (hot != NULL && is_protection_fault(&stop->signal)) {
        stop->kind = STOP_COUNTER;
        return counter_trap(tracee, hot);
    }
    stop->kind = STOP_FAULT;
    if (is_protection_fault(&stop->signal) && processor_fetch(tracee, &instruction, &opcode)) {
        if (opcode == PAUSE_PATCH && pause_answer(tracee, !tracee_is_observed(tracee)))
            return false;
        if (instruction.query != QUERY_RDTSC && instruction.query != QUERY_RDTSCP)
            return !processor_answer(tracee, &instruction);
        stop->kind = STOP_COUNTER;
        tracee->length = instruction.length;
        tracee->asks_core = instruction.query == QUERY_RDTSCP;
        return true;
    }
    const bool own = stop->signal.si_code > 0; /* Signals from outside are dropped. */
    return own &&
           (signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE ||
            signal == SIGTRAP) &&
           !watch_enter(tracee, &stop->signal);
}

/* Of arch_prctl, the simulated Linux has only the bases of FS and GS. */
static int64_t base_control(struct tracee *tracee, uint32_t request, uint64_t address)
{
    struct user_regs_struct *const registers = &tracee->registers;
    unsigned long long *const base = request == ARCH_SET_FS || request == ARCH_GET_FS
                                         ? &registers->fs_base
                                         : &registers->gs_base;

    if (request == ARCH_GET_FS || request == ARCH_GET_GS)
        return tracer_write(tracee, address, base, sizeof *base) ? 0 : -EFAULT;
    if (request != ARCH_SET_FS && request != ARCH_SET_GS)
        return -EINVAL;
    if (address >= TRACER_STACK_END)
        return -EPERM;
    *base = address;
    return 0;
}

static bool loss_describe(struct tracee *tracee, struct stop *stop, const char *why)
{
    tracee_abandon(tracee, why);
    stop->kind = STOP_LOST;
    return true;
}

/* False: the tracer has answered the call. Only `syscall` leaves its return address in rcx. */
static bool call_describe(struct tracee *tracee, struct stop *stop)
{
    const struct user_regs_struct *const registers = &tracee->registers;
    const uint64_t arguments[] = {registers->rdi, registers->rsi, registers->rdx,
                                  registers->r10, registers->r8,  registers->r9};

    if (registers->rcx != registers->rip)
        return loss_describe(tracee, stop, "it made a 32-bit system call, which is not simulated");
    if (registers->orig_rax == SYS_arch_prctl) {
        tracer_return(tracee, base_control(tracee, (uint32_t)arguments[0], arguments[1]));
        return false;
    }
    tracee->call_tid = tracee->tid;
    tracee->call_registers = *registers;
    stop->kind = STOP_CALL;
    stop->number = registers->orig_rax;
    memcpy(stop->arguments, arguments, sizeof arguments);
    return true;
}

bool stop_describe(struct tracee *tracee, int status, struct stop *stop)
{
    if (tracee->registers.cs == CODE_SEGMENT_32)
        return loss_describe(tracee, stop, "it runs 32-bit code, which is not simulated");
    if (status_is_call(status))
        return call_describe(tracee, stop);
    return !vsyscall_redirect(tracee, status) &&
           ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &stop->signal) == 0 &&
           signal_describe(tracee, stop);
}

int tracee_step_once(struct tracee *tracee, uint8_t opcode)
{
    const int status = tracee_resume(tracee, PTRACE_SYSEMU_SINGLESTEP, 0);
    uint16_t flags;

    tracee_load(tracee);
    /* After a step through popf, the kernel takes the flag of later steps for the program's. */
    if ((tracee->registers.eflags & TRAP_FLAG) != 0) {
        tracee->registers.eflags &= ~(uint64_t)TRAP_FLAG;
        tracee->changed = true;
    }
    if (opcode == PUSH_FLAGS && WSTOPSIG(status) == SIGTRAP &&
        tracer_read(tracee, tracee->registers.rsp, &flags, sizeof flags)) {
        flags &= (uint16_t)~TRAP_FLAG; /* The step has set it. */
        (void)tracer_write(tracee, tracee->registers.rsp, &flags, sizeof flags);
    }
    return status;
}

/* A fault is dropped, and occurs again when the thread runs on. */
bool tracee_step(struct tracee *tracee)
{
    struct instruction instruction;
    uint8_t opcode = 0;
    siginfo_t signal;
    const bool known = processor_fetch(tracee, &instruction, &opcode);

    if ((known && instruction.flow == FLOW_KERNEL) || tracee_is_at_watch(tracee))
        return false;
    if (opcode == PAUSE_PATCH && pause_answer(tracee, false))
        return true;
    const struct counter_site *const hot = counter_site_of(tracee);
    if (hot != NULL) /* The reading is one step, with or without its jump. */
        counters_lift(tracee, hot->address, hot->address + 1);
    const int status = observed_step(tracee, opcode);
    if (tracee->lost)
        return false;
    if (status_is_call(status)) { /* in code that cannot be read */
        tracer_repeat(tracee, tracee->registers.orig_rax);
        return false;
    }
    if (vsyscall_redirect(tracee, status))
        return true;
    if (WSTOPSIG(status) != SIGTRAP)
        return known && ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &signal) == 0 &&
               is_protection_fault(&signal) &&
               (hot != NULL ? counter_step(tracee, hot) : processor_answer(tracee, &instruction));
    return true;
}

bool tracer_step(struct tracee *tracee)
{
    if (!watch_step(tracee))
        return false;
    if ((tracee->registers.eflags & RESUME_FLAG) != 0)
        tracer_jump(tracee, tracee->registers.rip);
    return true;
}

/* The thread's descriptor in glibc has words that it changes atomically, and that are no locks. */
struct memory_access tracer_access(const struct tracee *tracee)
{
    constexpr uint64_t DESCRIPTOR_BYTES = 2304;
    const struct user_regs_struct *const r = &tracee->registers;
    const uint64_t values[NO_REGISTER + 1] = {r->rax, r->rcx, r->rdx, r->rbx, r->rsp, r->rbp,
                                              r->rsi, r->rdi, r->r8,  r->r9,  r->r10, r->r11,
                                              r->r12, r->r13, r->r14, r->r15};
    struct instruction instruction;
    uint8_t opcode;

    if (!processor_fetch(tracee, &instruction, &opcode))
        return (struct memory_access){};
    const struct memory_operand *const operand = &instruction.memory;
    const uint64_t address =
        (instruction.refers ? (uint64_t)r->rip + instruction.length : values[operand->base]) +
        (values[operand->index] << operand->shift) + (uint64_t)(int64_t)operand->offset;
    return (struct memory_access){
        .stores = instruction.stores,
        .address = instruction.is_atomic && address - r->fs_base >= DESCRIPTOR_BYTES ? address : 0,
        .exchanges = instruction.source != NO_REGISTER,
        .compares = instruction.compares,
        .stored = (uint8_t)values[instruction.source],
        .expected = (uint8_t)r->rax};
}

void race_undo(struct tracee *tracee, int status)
{
    if (status_is_call(status)) {
        tracer_repeat(tracee, tracee->registers.orig_rax);
    } else if (WSTOPSIG(status) == SIGTRAP) {
        siginfo_t signal = {.si_code = 0};
        (void)ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &signal);
        tracer_jump(tracee, tracee->registers.rip - (signal.si_code != TRAP_HWBKPT)); /* int3 */
    } else {
        (void)vsyscall_redirect(tracee, status);
    }
    (void)tracee_resume(tracee, PTRACE_SYSEMU, 0);
    tracee_load(tracee);
}

/* ---- Memory ---------------------------------------------------------------------------------- */

bool tracer_read(const struct tracee *tracee, uint64_t address, void *bytes, size_t size)
{
    const struct iovec here = {bytes, size}, there = {(void *)address, size};

    if (size > 0 && process_vm_readv(tracee->tid, &here, 1, &there, 1, 0) != (ssize_t)size)
        return false;
    traps_hide(tracee->process, address, bytes, size);
    return true;
}

bool tracer_write(const struct tracee *tracee, uint64_t address, const void *bytes, size_t size)
{
    const struct iovec here = {(void *)bytes, size}, there = {(void *)address, size};

    return size == 0 || process_vm_writev(tracee->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}
