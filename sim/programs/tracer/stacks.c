/* This reads the stack of a thread, and the goroutine that it runs. */
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/state.h"

#define GO_PREEMPT     0xfffffffffffffadeull /* stackPreempt */
#define GO_GUARD_BYTES 8192u                 /* at most, at the bottom of a stack */

constexpr size_t SAVED_BYTES = 56; /* a return address, and the registers that a callee saves */

struct stack_frame tracer_frame(const struct tracee *tracee)
{
    const struct user_regs_struct *const registers = &tracee->registers;

    return (struct stack_frame){registers->rip, registers->rsp, registers->rbp};
}

uint64_t tracer_thread_pointer(const struct tracee *tracee)
{
    return tracee->registers.fs_base;
}

bool tracer_unwind(const struct tracee *tracee, int handle, uint64_t offset,
                   struct stack_frame *frame)
{
    const struct file_view file = view_keep(handle);
    struct frame_rule rule;

    if (!elf_frame_rule_find(file.bytes, file.size, offset,
                             &rule)) /* It may have a frame pointer. */
        rule = (struct frame_rule){.from_rbp = true, .offset = 16, .rbp_offset = -(uint64_t)16};
    view_close(file);
    const uint64_t top = (rule.from_rbp ? frame->base : frame->stack) + rule.offset;
    if (rule.is_last || top <= frame->stack)
        return false;
    frame->stack = top;
    /* A function mostly saves rbp just below its return address, so one read gets both. */
    uint8_t saved[SAVED_BYTES];
    const uint64_t depth = -rule.rbp_offset;
    if (depth >= 16 && depth <= sizeof saved && tracer_read(tracee, top - depth, saved, depth)) {
        memcpy(&frame->base, saved, 8);
        memcpy(&frame->address, saved + depth - 8, 8);
        return true;
    }
    return tracer_read(tracee, top - 8, &frame->address, 8) &&
           (rule.rbp_offset == 0 || tracer_read(tracee, top + rule.rbp_offset, &frame->base, 8));
}

bool tracer_unwind_signal(const struct tracee *tracee, struct stack_frame *frame)
{
    /* mov $SYS_rt_sigreturn, %rax; syscall */
    static const uint8_t restorer[] = {0x48, 0xc7, 0xc0, 0x0f, 0, 0, 0, 0x0f, 0x05};
    uint8_t code[sizeof restorer];
    uint64_t saved[NGREG];

    if (!tracer_read(tracee, frame->address, code, sizeof code) ||
        memcmp(code, restorer, sizeof code) != 0 ||
        !tracer_read(tracee, frame->stack + offsetof(ucontext_t, uc_mcontext), saved, sizeof saved))
        return false;
    *frame = (struct stack_frame){saved[REG_RIP], saved[REG_RSP], saved[REG_RBP]};
    return true;
}

/* ---- Go -------------------------------------------------------------------------------------- */

/* This is the start of runtime.g, which compiled code knows too. Since Go 1.17, r14 points to it.
 */
struct goroutine {
    uint64_t stack_low, stack_high;
    uint64_t guard, c_guard; /* The latter is all ones, except for the runtime's own stacks. */
    uint64_t panic, defer, thread;
};

uint64_t tracer_goroutine(const struct tracee *tracee)
{
    const struct user_regs_struct *const registers = &tracee->registers;
    struct goroutine goroutine;
    uint64_t scheduler; /* the first member of runtime.m */

    return tracer_read(tracee, registers->r14, &goroutine, sizeof goroutine) &&
                   goroutine.c_guard == UINT64_MAX && goroutine.stack_low <= registers->rsp &&
                   registers->rsp < goroutine.stack_high &&
                   goroutine.guard - goroutine.stack_low < GO_GUARD_BYTES &&
                   tracer_read(tracee, goroutine.thread, &scheduler, sizeof scheduler) &&
                   scheduler != registers->r14
               ? registers->r14
               : 0;
}

/* The runtime's monitor does the same, at any moment. */
void tracer_goroutine_yield(const struct tracee *tracee)
{
    const uint64_t goroutine = tracer_goroutine(tracee);

    if (goroutine != 0)
        (void)tracer_write(tracee, goroutine + offsetof(struct goroutine, guard),
                           &(uint64_t){GO_PREEMPT}, sizeof(uint64_t));
}
