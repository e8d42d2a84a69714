/* This runs one thread from stop to stop. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define NO_CALL         UINT64_MAX /* in orig_rax: the kernel skips the call, and keeps rax */
#define CALL_BYTES      2u         /* of the instruction `syscall` */
#define PROBE_MOST_NS   320000000u /* The time between two probes doubles up to this. */
#define THOROUGH_NS     200000000u /* Until a program has spun, probes are short for this long. */
#define WAITING_SECONDS 2u         /* of CPU time, after which a loop that only waits is endless */
#define ENDLESS_SECONDS 30u        /* after which any computation is */
#define MEMORY_TICKS    8u         /* of the watchdog, between two looks at a process's size */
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

int tracee_resume(struct tracee *tracee, int request, int signal)
{
    if (tracee->lost)
        return 0;
    if (tracee->changed) {
        tracee->registers.orig_rax = NO_CALL;
        (void)ptrace(PTRACE_SETREGS, tracee->tid, NULL, &tracee->registers);
    }
    tracee->changed = false;
    (void)ptrace((enum __ptrace_request)request, tracee->tid, NULL, (long)signal);
    const int status = tracee_wait(tracee->tid);
    tracee->lost = !WIFSTOPPED(status) || status_is(status, PTRACE_EVENT_EXIT);
    return status;
}

void tracee_load(struct tracee *tracee)
{
    (void)ptrace(PTRACE_GETREGS, tracee->tid, NULL, &tracee->registers);
}

void tracee_prepare(struct tracee *tracee, uint64_t number, const uint64_t arguments[6])
{
    struct user_regs_struct *const registers = &tracee->registers;

    registers->rip = vdso_native();
    registers->rax = number;
    registers->rdi = arguments[0];
    registers->rsi = arguments[1];
    registers->rdx = arguments[2];
    registers->r10 = arguments[3];
    registers->r8 = arguments[4];
    registers->r9 = arguments[5];
    tracee->changed = true;
}

int64_t tracee_call(struct tracee *tracee, uint64_t number, const uint64_t arguments[6])
{
    const struct user_regs_struct saved = tracee->registers;

    tracee_prepare(tracee, number, arguments);
    while (!status_is(tracee_resume(tracee, PTRACE_CONT, 0), PTRACE_EVENT_SECCOMP) &&
           !tracee->lost) {
    }
    tracee_load(tracee);
    const int64_t result = tracee->lost ? -ESRCH : (int64_t)tracee->registers.rdi;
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

void tracer_counter(struct tracee *tracee, uint64_t ticks)
{
    octo_assert(tracee->length != 0);
    tracee->registers.rdx = ticks >> 32;
    if (tracee->asks_core)
        tracee->registers.rcx = 0;
    tracee->registers.rip += tracee->length;
    tracee->registers.eflags &= ~(uint64_t)RESUME_FLAG;
    tracee->length = 0;
    tracer_return(tracee, (uint32_t)ticks);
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

void tracer_watch(struct tracee *tracee, uint32_t number, uint64_t address)
{
    octo_assert(number < TRACER_WATCHES);
    const uint64_t before = tracee->watched[number];
    long enabled = 0;

    tracee->watched[number] = address;
    if (address != 0 && address != before)
        (void)ptrace(PTRACE_POKEUSER, tracee->tid,
                     offsetof(struct user, u_debugreg) + number * sizeof address, address);
    if ((address != 0) == (before != 0))
        return;
    for (uint32_t i = 0; i < TRACER_WATCHES; i++)
        enabled |= (long)(tracee->watched[i] != 0) << 2 * i;
    (void)ptrace(PTRACE_POKEUSER, tracee->tid, offsetof(struct user, u_debugreg[7]), enabled);
}

uint64_t tracer_watched(const struct tracee *tracee, uint32_t number)
{
    return tracee->watched[number];
}

static bool is_at_watch(const struct tracee *tracee)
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
    struct instruction instruction;
    uint8_t opcode;

    stop->kind = STOP_FAULT;
    if (is_protection_fault(&stop->signal) && processor_fetch(tracee, &instruction, &opcode)) {
        if (opcode == PAUSE_PATCH && pause_answer(tracee))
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

/* False: the model need not know of the stop. */
static bool stop_describe(struct tracee *tracee, int status, struct stop *stop)
{
    const struct user_regs_struct *const registers = &tracee->registers;

    if (status_is(status, PTRACE_EVENT_SECCOMP)) {
        const uint64_t arguments[] = {registers->rdi, registers->rsi, registers->rdx,
                                      registers->r10, registers->r8,  registers->r9};
        stop->kind = STOP_CALL;
        stop->number = registers->orig_rax;
        memcpy(stop->arguments, arguments, sizeof arguments);
        return true;
    }
    return ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &stop->signal) == 0 &&
           signal_describe(tracee, stop);
}

/* A fault is dropped, and occurs again when the thread runs on. */
bool tracee_step(struct tracee *tracee)
{
    struct instruction instruction;
    uint8_t opcode = 0;
    siginfo_t signal;
    const bool known = processor_fetch(tracee, &instruction, &opcode);

    if ((known && instruction.flow == FLOW_KERNEL) || is_at_watch(tracee))
        return false;
    if (opcode == PAUSE_PATCH && pause_answer(tracee))
        return true;
    const uint64_t address = tracee->registers.rip;
    const int status = tracee_resume(tracee, PTRACE_SINGLESTEP, 0);
    tracee_load(tracee);
    if (tracee->lost)
        return false;
    /* After a step through popf, the kernel takes the flag of later steps for the program's. */
    if ((tracee->registers.eflags & TRAP_FLAG) != 0) {
        tracee->registers.eflags &= ~(uint64_t)TRAP_FLAG;
        tracee->changed = true;
    }
    if (WSTOPSIG(status) != SIGTRAP)
        return known && ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &signal) == 0 &&
               is_protection_fault(&signal) && processor_answer(tracee, &instruction);
    uint16_t flags;
    /* The first step after a system call only leaves the kernel. */
    if (opcode == PUSH_FLAGS && tracee->registers.rip != address &&
        tracer_read(tracee, tracee->registers.rsp, &flags, sizeof flags)) {
        flags &= (uint16_t)~TRAP_FLAG; /* The step has set it. */
        (void)tracer_write(tracee, tracee->registers.rsp, &flags, sizeof flags);
    }
    return true;
}

/* The first step after a system call only leaves the kernel, and must not count. */
bool tracer_step(struct tracee *tracee)
{
    const struct user_regs_struct before = tracee->registers;

    if (!watch_step(tracee))
        return false;
    if (tracee->registers.rip == before.rip && tracee->registers.rcx == before.rcx &&
        !watch_step(tracee))
        return false;
    if ((tracee->registers.eflags & RESUME_FLAG) != 0)
        tracer_jump(tracee, tracee->registers.rip);
    return true;
}

bool tracer_stores(const struct tracee *tracee)
{
    struct instruction instruction;
    uint8_t opcode;

    return processor_fetch(tracee, &instruction, &opcode) && instruction.stores;
}

/* The watchdog's signal has raced with another stop. This undoes that stop, which will then occur
 * again, and takes the signal. */
static void race_undo(struct tracee *tracee, int status)
{
    if (status_is(status, PTRACE_EVENT_SECCOMP)) {
        tracer_repeat(tracee, tracee->registers.orig_rax);
    } else if (WSTOPSIG(status) == SIGTRAP) {
        siginfo_t signal = {.si_code = 0};
        (void)ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &signal);
        tracer_jump(tracee, tracee->registers.rip - (signal.si_code != TRAP_HWBKPT)); /* int3 */
    }
    (void)tracee_resume(tracee, PTRACE_CONT, 0);
    tracee_load(tracee);
}

static bool is_too_slow(struct traced_process *process)
{
    const uint64_t cpu_ns = process_cpu_ns(process->pid), now = clock_of(process)->monotonic_ns;

    if (now - process->marked_clock_ns >= OCTO_SECOND || cpu_ns < process->marked_cpu_ns) {
        process->marked_clock_ns = now;
        process->marked_cpu_ns = cpu_ns;
    }
    return cpu_ns - process->marked_cpu_ns > TRACER_SLOW_SECONDS * OCTO_SECOND;
}

static bool limit_is_met(const struct tracee *tracee, struct stop *stop)
{
    struct tracer *const tracer = tracee->process->tracer;
    const uint64_t tick = watchdog_ticks();

    stop->kind = STOP_LOST;
    if (tracee->lost || tick < tracer->memory_tick)
        return tracee->lost;
    tracer->memory_tick = tick + MEMORY_TICKS;
    const bool large = memory_resident(tracee->tid) > (uint64_t)TRACER_MEMORY_MIB << 20;
    stop->kind = large ? STOP_MEMORY : STOP_SLOW;
    return large || is_too_slow(tracee->process);
}

/* Runs a thread until it stops for the model, and returns 0, or until the watchdog stops it, and
 * returns the CPU time that it has used. */
static uint64_t run_watched(struct tracee *tracee, uint64_t limit_ns, struct stop *stop)
{
    for (watchdog_begin(tracee, limit_ns);; watchdog_continue(tracee)) {
        const int status = tracee_resume(tracee, PTRACE_CONT, 0);
        const uint64_t used_ns = watchdog_end();
        tracee_load(tracee);
        if (limit_is_met(tracee, stop))
            return 0;
        if (used_ns != 0 && WSTOPSIG(status) != SIGSTOP)
            race_undo(tracee, status);
        if (used_ns != 0 || stop_describe(tracee, status, stop))
            return used_ns;
    }
}

/* The thread may still reach another stop between two samples. Returns false if it is to compute
 * on, which it is not once it counts as `endless`. */
static bool run_sampled(struct tracee *tracee, bool endless, struct stop *stop)
{
    struct loop_samples *samples = NULL;
    uint32_t count = 0;

    for (uint32_t tries = 0; tries < 2 * LOOP_SAMPLES && count < LOOP_SAMPLES; tries++) {
        if (run_watched(tracee, watchdog_first_limit(), stop) == 0) {
            free(samples);
            return true;
        }
        count = loop_sample(tracee, &samples);
    }
    stop->kind = STOP_ENDLESS;
    stop->loop = (struct loop){.address = 0};
    if (count == LOOP_SAMPLES)
        loop_describe(tracee, samples, &stop->loop);
    const bool stops = endless || (stop->loop.only_waits && loop_only_counts(tracee, samples));
    free(samples);
    return stops;
}

/* A program that has spun will do so on its other nodes, after its restarts and in later runs. This
 * decides only how soon a loop is found, and never where it stops. */
static bool has_spun;

uint32_t tracer_endless_seconds(void)
{
    const char *const text = getenv("OCTO_COMPUTE_SECONDS");
    const uint64_t given = text != NULL ? strtoull(text, NULL, 10) : 0;

    return given >= WAITING_SECONDS && given < ENDLESS_SECONDS ? (uint32_t)given : ENDLESS_SECONDS;
}

/* Returns true if the thread spins, and otherwise describes its stop. */
static bool run_probed(struct tracee *tracee, bool may_wait, struct stop *stop)
{
    uint64_t limit_ns = watchdog_first_limit(), computed_ns = 0, peak_bytes = 0;

    for (uint64_t used_ns; (used_ns = run_watched(tracee, limit_ns, stop)) != 0;) {
        computed_ns = memory_grows(tracee->tid, &peak_bytes) ? 0 : computed_ns + used_ns;
        if (spin_probe(tracee, has_spun || computed_ns >= THOROUGH_NS))
            return true;
        const bool endless = computed_ns >= tracer_endless_seconds() * OCTO_SECOND;
        if (endless || (may_wait && computed_ns >= WAITING_SECONDS * OCTO_SECOND)) {
            if (run_sampled(tracee, endless, stop))
                break;
            may_wait = false;
        }
        limit_ns *= limit_ns < PROBE_MOST_NS ? 2 : 1;
    }
    return false;
}

void tracer_run(struct tracee *tracee, bool may_wait, struct stop *stop)
{
    octo_assert(tracee->length == 0);
    watches_arm(tracee);
    tracee->spins =
        (tracee->spins && spin_probe(tracee, false)) || run_probed(tracee, may_wait, stop);
    if (tracee->spins) {
        stop->kind = STOP_SPIN;
        has_spun = true;
    } else if (stop->kind == STOP_ENDLESS) { /* That time is undone, or ends the run. */
        tracee->process->marked_cpu_ns = process_cpu_ns(tracee->process->pid);
    }
    stop->address = tracee->registers.rip;
}

/* ---- Memory ---------------------------------------------------------------------------------- */

bool tracer_read(const struct tracee *tracee, uint64_t address, void *bytes, size_t size)
{
    const struct iovec here = {bytes, size}, there = {(void *)address, size};

    return size == 0 || process_vm_readv(tracee->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}

bool tracer_write(const struct tracee *tracee, uint64_t address, const void *bytes, size_t size)
{
    const struct iovec here = {(void *)bytes, size}, there = {(void *)address, size};

    return size == 0 || process_vm_writev(tracee->tid, &here, 1, &there, 1, 0) == (ssize_t)size;
}
