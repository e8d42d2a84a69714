/* The frames of signal handlers, and the alternate stack. The real kernel's frames have the size of
 * the host's vector state, so this builds those of a Linux on the simulated processor. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/state.h"

#include <elf.h>
#include <errno.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/ucontext.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define RED_ZONE_BYTES    128u
#define STACK_BYTES_LEAST 2048u
#define RESTORER_GIVEN    0x04000000u
#define AUTODISARM        (1u << 31)
#define CONTEXT_FLAGS     7u /* UC_FP_XSTATE, UC_SIGCONTEXT_SS, UC_STRICT_RESTORE_SS */
#define DIRECTION_FLAG    0x400u
#define RESTORED_FLAGS    0x50dd5u
#define PAGE_FAULT        14
#define PAGE_WAS_PRESENT  1 /* in the error code of a page fault */

/* This is the kernel's struct rt_sigframe. The vector state lies above it. */
struct frame {
    uint64_t restorer;
    struct context {
        uint64_t flags, link;
        struct alternate_stack stack;
        uint64_t registers[NGREG];
        uint64_t vectors, reserved[8];
        uint64_t mask;
    } context;
    siginfo_t signal;
};
static_assert(sizeof(struct frame) == 440 &&
                  offsetof(struct context, mask) == offsetof(ucontext_t, uc_sigmask),
              "programs know this layout");

/* ---- The vector state ------------------------------------------------------------------------ */

/* These are offsets in the area of xsave. */
#define LAST_INSTRUCTION 6u /* of the x87, with its operand: 18 bytes that only some hosts keep */
#define MXCSR_MASK       28u
#define UNUSED           416u
#define DESCRIPTION      464u
#define HEADER           512u /* Its first word has a bit for each component that is in use. */

#define MAGIC_FIRST 0x46505853u
#define MAGIC_LAST  0x46505845u /* follows the state */
#define AVX         4u

struct description {
    uint32_t magic, size_with_magic;
    uint64_t components;
    uint32_t size;
};

void vectors_load(const struct tracee *tracee, struct vectors *vectors)
{
    struct iovec part = {vectors->bytes, sizeof vectors->bytes};

    vectors->kind = NT_X86_XSTATE;
    if (ptrace(PTRACE_GETREGSET, tracee->tid, vectors->kind, &part) != 0) {
        memset(vectors->bytes, 0, sizeof vectors->bytes);
        vectors->kind = NT_PRFPREG; /* The host has no xsave. */
        part.iov_len = HEADER;
        (void)ptrace(PTRACE_GETREGSET, tracee->tid, vectors->kind, &part);
    }
    vectors->size = part.iov_len;
    if (vectors->size < VECTOR_BYTES)
        memset(vectors->bytes + vectors->size, 0, VECTOR_BYTES - vectors->size);
}

/* Whether the host counts the registers of a new program as in use differs from run to run. Every
 * handler starts with this state, and a program's xsave would show the difference. */
void vectors_load_first(const struct tracee *tracee, struct vectors *vectors)
{
    vectors_load(tracee, vectors);
    vectors->bytes[HEADER] = (uint8_t)((vectors->bytes[HEADER] | VECTOR_COMPONENTS) & ~AVX);
}

bool vectors_store(const struct tracee *tracee, const struct vectors *vectors)
{
    struct iovec part = {(void *)vectors->bytes, vectors->size};

    return ptrace(PTRACE_SETREGSET, tracee->tid, vectors->kind, &part) == 0;
}

/* Whether the host counts a component of zeros as in use depends on its context switches. */
size_t vectors_normalize(const struct tracer *tracer, struct vectors *vectors)
{
    static const uint8_t zeros[VECTOR_BYTES - VECTOR_AVX_OFFSET];
    uint8_t *const bytes = vectors->bytes;
    const bool beyond = vectors->size > VECTOR_BYTES &&
                        memcmp(bytes + VECTOR_BYTES, tracer->first_vectors.bytes + VECTOR_BYTES,
                               vectors->size - VECTOR_BYTES) != 0;
    uint64_t used = 0;

    if (beyond)
        memcpy(&used, bytes + HEADER, sizeof used);
    used |= VECTOR_COMPONENTS;
    if (memcmp(bytes + VECTOR_AVX_OFFSET, zeros, sizeof zeros) == 0)
        used &= ~(uint64_t)AVX;
    memset(bytes + LAST_INSTRUCTION, 0, 18);
    memcpy(bytes + MXCSR_MASK, &(uint32_t){0xffff}, 4);
    memset(bytes + UNUSED, 0, VECTOR_AVX_OFFSET - UNUSED);
    memcpy(bytes + HEADER, &used, sizeof used);
    return beyond ? vectors->size : VECTOR_BYTES;
}

/* Returns the size of the state for a frame. It has the host's size only if the program uses
 * registers that the model lacks, which the handler must not destroy. */
static size_t vectors_for_frame(const struct tracee *tracee, struct vectors *vectors)
{
    vectors_load(tracee, vectors);
    const uint32_t size = (uint32_t)vectors_normalize(tracee->process->tracer, vectors);
    struct description description;

    octo_assert(size + 4 <= sizeof vectors->bytes);
    memset(&description, 0, sizeof description);
    memcpy(&description.components, vectors->bytes + HEADER, 8);
    description.components |= VECTOR_COMPONENTS;
    description.magic = MAGIC_FIRST;
    description.size = size;
    description.size_with_magic = size + 4;
    memcpy(vectors->bytes + DESCRIPTION, &description, sizeof description);
    memcpy(vectors->bytes + size, &(uint32_t){MAGIC_LAST}, 4);
    return size + 4;
}

/* A frame without a valid description has only the x87 and SSE, and one without a state resets it.
 */
static bool vectors_restore(const struct tracee *tracee, uint64_t address)
{
    const struct vectors *const first = &tracee->process->tracer->first_vectors;
    struct vectors vectors = *first;
    struct description description;
    uint64_t used = VECTOR_COMPONENTS & ~AVX, always;

    if (address != 0 && !tracer_read(tracee, address, vectors.bytes, HEADER))
        return false;
    memcpy(&description, vectors.bytes + DESCRIPTION, sizeof description);
    if (address != 0 && description.magic == MAGIC_FIRST && description.size >= VECTOR_AVX_OFFSET &&
        description.size <= octo_max_u64(vectors.size, VECTOR_BYTES)) {
        if (!tracer_read(tracee, address + HEADER, vectors.bytes + HEADER,
                         description.size - HEADER))
            return false;
        memcpy(&used, vectors.bytes + HEADER, sizeof used);
    }
    memcpy(&always, first->bytes + HEADER, sizeof always); /* the protection keys */
    used |= always & ~(uint64_t)VECTOR_COMPONENTS;
    memcpy(vectors.bytes + HEADER, &used, sizeof used);
    return vectors_store(tracee, &vectors);
}

/* ---- The alternate stack --------------------------------------------------------------------- */

static bool stack_holds(const struct alternate_stack *stack, uint64_t pointer)
{
    return pointer > stack->base && pointer - stack->base <= stack->size;
}

static bool runs_on_stack(const struct tracee *tracee, uint64_t pointer)
{
    return (tracee->stack.flags & AUTODISARM) == 0 && stack_holds(&tracee->stack, pointer);
}

struct alternate_stack tracer_stack(const struct tracee *tracee)
{
    struct alternate_stack stack = tracee->stack;

    stack.flags &= AUTODISARM;
    if (stack.size == 0)
        stack.flags |= SS_DISABLE;
    else if (runs_on_stack(tracee, tracee->registers.rsp))
        stack.flags |= SS_ONSTACK;
    return stack;
}

int tracer_stack_set(struct tracee *tracee, const struct alternate_stack *stack)
{
    const uint32_t mode = stack->flags & ~AUTODISARM;

    if (runs_on_stack(tracee, tracee->registers.rsp))
        return -EPERM;
    if (mode != 0 && mode != SS_ONSTACK && mode != SS_DISABLE)
        return -EINVAL;
    if (mode != SS_DISABLE && stack->size < STACK_BYTES_LEAST)
        return -ENOMEM;
    tracee->stack = (struct alternate_stack){.flags = stack->flags};
    if (mode != SS_DISABLE) {
        tracee->stack.base = stack->base;
        tracee->stack.size = stack->size;
    }
    return 0;
}

/* ---- Frames ---------------------------------------------------------------------------------- */

/* clang-format off */
#define REGISTERS(X)                                                                               \
    X(R8, r8) X(R9, r9) X(R10, r10) X(R11, r11) X(R12, r12) X(R13, r13) X(R14, r14) X(R15, r15)    \
    X(RDI, rdi) X(RSI, rsi) X(RBP, rbp) X(RBX, rbx) X(RDX, rdx) X(RAX, rax) X(RCX, rcx)            \
    X(RSP, rsp) X(RIP, rip)
/* clang-format on */

/* The real kernel tells the number and the error code of a thread's last trap only in a frame. So
 * this has it build one in the scratch space, for a handler that never runs. */
static void trap_describe(struct tracee *tracee, const siginfo_t *signal, uint64_t *registers)
{
    struct traced_process *const process = tracee->process;
    const struct signal_action action = {vdso_native(), RESTORER_GIVEN | SA_SIGINFO | SA_NODEFER,
                                         vdso_native(), 0};
    const struct user_regs_struct saved = tracee->registers;
    struct context real = {0};

    if (!process->has_handler) {
        memcpy(process->area->bytes + AREA_SCRATCH, &action, sizeof action);
        process->has_handler =
            tracee_call(tracee, SYS_rt_sigaction,
                        (const uint64_t[6]){SIGUSR1, AREA_ADDRESS + AREA_SCRATCH, 0, 8}) == 0;
    }
    tracee->registers.rsp = AREA_ADDRESS + AREA_BYTES;
    tracee->changed = true;
    (void)syscall(SYS_tgkill, process->pid, tracee->tid, SIGUSR1);
    while (WSTOPSIG(tracee_resume(tracee, PTRACE_SYSEMU, 0)) != SIGUSR1 && !tracee->lost) {
    }
    (void)tracee_resume(tracee, PTRACE_SYSEMU_SINGLESTEP, SIGUSR1);
    tracee_load(tracee);
    (void)tracer_read(tracee, tracee->registers.rdx, &real, sizeof real);
    tracee->registers = saved;
    tracee->changed = true;
    registers[REG_TRAPNO] = real.registers[REG_TRAPNO];
    registers[REG_ERR] = real.registers[REG_ERR];
    if (registers[REG_TRAPNO] != PAGE_FAULT)
        return;
    /* The host chooses which pages are resident. */
    registers[REG_ERR] &= ~(uint64_t)PAGE_WAS_PRESENT;
    if (signal->si_signo == SIGSEGV && signal->si_code == SEGV_ACCERR)
        registers[REG_ERR] |= PAGE_WAS_PRESENT;
    registers[REG_CR2] = (uintptr_t)signal->si_addr;
}

static void context_fill(const struct tracee *tracee, struct context *context)
{
    const struct user_regs_struct *const registers = &tracee->registers;

    context->flags = CONTEXT_FLAGS;
    context->stack = tracee->stack;
    if (context->stack.size == 0)
        context->stack.flags |= SS_DISABLE;
#define SAVE(NAME, name) context->registers[REG_##NAME] = registers->name;
    REGISTERS(SAVE)
    context->registers[REG_EFL] = registers->eflags & ~(uint64_t)RESUME_FLAG;
    context->registers[REG_CSGSFS] = registers->cs | registers->ss << 48;
    context->registers[REG_OLDMASK] = context->mask;
}

bool tracer_handle(struct tracee *tracee, const siginfo_t *signal, bool trapped,
                   const struct signal_action *action, uint64_t mask)
{
    struct user_regs_struct *const registers = &tracee->registers;
    struct frame frame = {.restorer = action->restorer, .context.mask = mask, .signal = *signal};
    struct vectors vectors;
    uint64_t top = registers->rsp - RED_ZONE_BYTES;
    const bool nested = runs_on_stack(tracee, registers->rsp);
    const bool switches =
        (action->flags & SA_ONSTACK) != 0 && tracee->stack.size != 0 && !runs_on_stack(tracee, top);

    if (switches)
        top = tracee->stack.base + tracee->stack.size;
    const size_t size = vectors_for_frame(tracee, &vectors);
    frame.context.vectors = (top - size) & ~63ull;
    const uint64_t address = ((frame.context.vectors - sizeof frame) & ~15ull) - 8;
    if ((action->flags & RESTORER_GIVEN) == 0 ||
        ((nested || switches) && !stack_holds(&tracee->stack, address)))
        return false;
    context_fill(tracee, &frame.context);
    if (trapped)
        trap_describe(tracee, signal, frame.context.registers);
    if (!tracer_write(tracee, frame.context.vectors, vectors.bytes, size) ||
        !tracer_write(tracee, address, &frame, sizeof frame) ||
        !vectors_store(tracee, &tracee->process->tracer->first_vectors))
        return tracee->lost; /* The next run reports a lost thread. */
    if ((tracee->stack.flags & AUTODISARM) != 0)
        tracee->stack = (struct alternate_stack){.flags = SS_DISABLE};
    registers->rip = action->handler;
    registers->rsp = address;
    registers->rdi = (uint32_t)signal->si_signo;
    registers->rsi = address + offsetof(struct frame, signal);
    registers->rdx = address + offsetof(struct frame, context);
    registers->eflags &= ~(uint64_t)(DIRECTION_FLAG | RESUME_FLAG | TRAP_FLAG);
    tracer_return(tracee, 0);
    return true;
}

bool tracer_leave_handler(struct tracee *tracee, uint64_t *mask)
{
    struct user_regs_struct *const registers = &tracee->registers;
    struct context context;

    tracee->changed = true;
    if (!tracer_read(tracee, registers->rsp, &context, sizeof context) ||
        !vectors_restore(tracee, context.vectors)) {
        tracer_return(tracee, 0);
        return tracee->lost;
    }
#define RESTORE(NAME, name) registers->name = context.registers[REG_##NAME];
    REGISTERS(RESTORE)
    registers->eflags = (registers->eflags & ~(uint64_t)RESTORED_FLAGS) |
                        (context.registers[REG_EFL] & RESTORED_FLAGS);
    (void)tracer_stack_set(tracee, &context.stack);
    *mask = context.mask;
    return true;
}
