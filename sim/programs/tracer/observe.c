#include "sim/programs/tracer/observe.h"

#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#define DEBUG_STATUS  6u
#define DEBUG_CONTROL 7u
#define WATCHES_WORD  9u    /* in DEBUG_CONTROL: writes to 8 bytes */
#define OWN_STOP      (-1)  /* in place of a wait status */
#define STOPS_NOTICED 4096u /* So many take enough CPU time to matter for the limits. */
#define DECODINGS     16u

static struct {
    const struct tracee *tracee;
    const struct thread_observer *observer;
    uint64_t announced;           /* The observer has seen the thread before this instruction. */
    uint64_t stops, stops_before; /* in all, and before tracer_observe */
} own;

void tracer_observe(const struct tracee *tracee, const struct thread_observer *observer)
{
    own.tracee = tracee;
    own.observer = observer;
    own.announced = 0;
    own.stops_before = own.stops;
}

bool tracee_is_observed(const struct tracee *tracee)
{
    return tracee == own.tracee;
}

bool observed_is_slowed(const struct tracee *tracee)
{
    return tracee == own.tracee && own.stops - own.stops_before >= STOPS_NOTICED;
}

/* ---- Debug registers ------------------------------------------------------------------------- */

static uint64_t control_of_model(const struct tracee *tracee)
{
    uint64_t control = 0;

    for (uint32_t i = 0; i < TRACER_WATCHES; i++)
        control |= (uint64_t)(tracee->watched[i] != 0) << 2 * i;
    return control;
}

/* Adds the registers that it uses to *taken, as bits. False: they do not suffice. */
static bool ranges_arm(struct tracee *tracee, uint64_t *taken)
{
    uint64_t control = control_of_model(tracee), words[TRACER_WATCHES] = {0};

    if (own.observer->range_count > 0 && !debug_registers_work(tracee))
        return false;
    for (uint32_t i = 0; i < own.observer->range_count; i++) {
        const struct observed_range *const range = &own.observer->ranges[i];
        for (uint64_t word = range->address & ~7ull; word < range->address + range->size;
             word += 8) {
            uint32_t number = 0;
            while (number < TRACER_WATCHES &&
                   (tracee->watched[number] != 0 || (words[number] != 0 && words[number] != word)))
                number++;
            if (number == TRACER_WATCHES || !debug_register_set(tracee, number, word))
                return false;
            words[number] = word;
            *taken |= 1u << number;
            control |= 1u << 2 * number | WATCHES_WORD << (16 + 4 * number);
        }
    }
    return *taken == 0 || debug_register_set(tracee, DEBUG_CONTROL, control);
}

/* ---- Running --------------------------------------------------------------------------------- */

/* Returns si_code if the stop is a SIGTRAP, and otherwise 0. */
static int trap_code(const struct tracee *tracee, int status)
{
    siginfo_t signal = {.si_code = 0};

    if (status_is(status, 0) && WSTOPSIG(status) == SIGTRAP)
        (void)ptrace(PTRACE_GETSIGINFO, tracee->tid, NULL, &signal);
    return signal.si_code;
}

/* At a breakpoint of the model, the thread may still be preempted before the instruction. */
static void announce(const struct tracee *tracee, uint8_t opcode)
{
    if (own.announced == tracee->registers.rip || opcode == OPCODE_BREAKPOINT ||
        tracee_is_at_watch(tracee))
        return;
    own.announced = tracee->registers.rip;
    own.observer->see(SIGHT_BEFORE);
}

int observed_step(struct tracee *tracee, uint8_t opcode)
{
    if (tracee != own.tracee)
        return tracee_step_once(tracee, opcode);
    announce(tracee, opcode);
    const int status = tracee_step_once(tracee, opcode);
    if (!tracee->lost && own.observer->range_count > 0)
        own.observer->see(SIGHT_AFTER);
    return status;
}

static int run_freely(struct tracee *tracee, const uint64_t *addresses, uint32_t count,
                      uint64_t registers)
{
    uint8_t before[OBSERVED_MAX];
    bool placed[OBSERVED_MAX], hit = false;

    for (uint32_t i = 0; i < count; i++)
        placed[i] = tracer_breakpoint_set(tracee, addresses[i], &before[i]);
    const int status = tracee_resume(tracee, PTRACE_SYSEMU, 0), code = trap_code(tracee, status);
    if (code != 0)
        tracee_load(tracee);
    for (uint32_t i = 0; i < count; i++) {
        if (placed[i])
            tracer_breakpoint_clear(tracee, addresses[i], before[i]);
        hit |= placed[i] && code == SI_KERNEL && tracee->registers.rip == addresses[i] + 1;
    }
    const bool wrote = code == TRAP_HWBKPT &&
                       ((uint64_t)ptrace(PTRACE_PEEKUSER, tracee->tid,
                                         offsetof(struct user, u_debugreg[DEBUG_STATUS]), NULL) &
                        registers) != 0;
    if (registers != 0)
        (void)debug_register_set(tracee, DEBUG_CONTROL, control_of_model(tracee));
    if (hit)
        tracer_jump(tracee, tracee->registers.rip - 1);
    if (wrote)
        own.observer->see(SIGHT_AFTER);
    return hit || wrote ? OWN_STOP : status;
}

static bool is_observed(uint64_t address)
{
    bool found = own.observer->steps;

    for (uint32_t i = 0; i < own.observer->address_count; i++)
        found |= own.observer->addresses[i] == address;
    return found;
}

/* `rep movs` and `rep stos` would take a step for each element. */
static bool is_string_store(const struct instruction *instruction, uint8_t opcode)
{
    return instruction->prefixes > 0 && ((opcode | 1) == 0xa5 || (opcode | 1) == 0xab);
}

static int advance(struct tracee *tracee)
{
    struct instruction instruction;
    uint8_t opcode = 0;
    uint64_t registers = 0;
    const bool known = processor_fetch(tracee, &instruction, &opcode);

    announce(tracee, opcode);
    if ((known && instruction.flow == FLOW_KERNEL) || tracee_is_at_watch(tracee))
        return tracee_resume(tracee, PTRACE_SYSEMU, 0);
    const bool steps = is_observed(tracee->registers.rip);
    if (!steps && ranges_arm(tracee, &registers)) {
        own.announced = 0;
        return run_freely(tracee, own.observer->addresses, own.observer->address_count, registers);
    }
    if (steps && known && is_string_store(&instruction, opcode) && ranges_arm(tracee, &registers))
        return run_freely(tracee, &(uint64_t){tracee->registers.rip + instruction.length}, 1,
                          registers);
    const int status = observed_step(tracee, opcode);
    return trap_code(tracee, status) != 0 ? OWN_STOP : status;
}

int observed_resume(struct tracee *tracee)
{
    int status = tracee == own.tracee ? OWN_STOP : tracee_resume(tracee, PTRACE_SYSEMU, 0);

    if (status == OWN_STOP) /* An observer is to see only the program's own code. */
        counters_lift(tracee, 0, UINT64_MAX);
    while (status == OWN_STOP) {
        status = advance(tracee);
        if (status == OWN_STOP && ++own.stops % STOPS_NOTICED == 0)
            tracee->process->marked_cpu_ns = process_cpu_ns(tracee->process->pid);
    }
    /* The caller loads the registers, and must not find the trap flag of a step. */
    if (tracee->changed)
        (void)ptrace(PTRACE_SETREGS, tracee->tid, NULL, &tracee->registers);
    return status;
}

/* ---- Reading --------------------------------------------------------------------------------- */

const struct user_regs_struct *tracer_registers(const struct tracee *tracee)
{
    return &tracee->registers;
}

void tracer_floats(const struct tracee *tracee, struct user_fpregs_struct *floats)
{
    memset(floats, 0, sizeof *floats);
    (void)ptrace(PTRACE_GETFPREGS, tracee->tid, NULL, floats);
}

const void *tracer_auxiliary(const struct tracee *tracee, size_t *size)
{
    *size = sizeof tracee->process->auxiliary;
    return tracee->process->auxiliary;
}

/* One of the first bytes begins an instruction, so the true length is among those that are found.
 */
size_t tracer_last_length(const uint8_t code[TRACER_LOOK_BACK_BYTES])
{
    size_t length = 0;

    for (size_t first = 0; first < DECODINGS; first++) {
        struct instruction instruction = {.length = 0};
        size_t at = first;
        while (at < TRACER_LOOK_BACK_BYTES &&
               instruction_decode(code + at, TRACER_LOOK_BACK_BYTES - at, &instruction))
            at += instruction.length;
        if (at != TRACER_LOOK_BACK_BYTES)
            continue;
        if (length != 0 && length != instruction.length)
            return 0;
        length = instruction.length;
    }
    return length;
}
