/* Where the processor cannot trap cpuid, some code cannot be patched safely: code that a program
 * generates, and pages with a doubtful site. Such a range is *watched*. It loses the right to
 * execute, and a thread that enters it is stepped, so that a cpuid is found when it is about to
 * run.
 *
 * Steps are slow, so a process has a budget for them. Programs ask for the processor's features
 * first; a JVM generates code for that. When the budget is spent, a range runs unwatched. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <sys/mman.h>
#include <sys/syscall.h>

#define ENTRY_STEPS 3u /* A fault and two changes of rights cost as much. */

static void rights_set(struct tracee *tracee, struct watch *watch, bool armed)
{
    const struct code_range *const range = &watch->range;
    const uint64_t rights =
        armed ? (range->rights & ~(uint64_t)PROT_EXEC) | PROT_READ : range->rights;

    if (watch->armed != armed)
        (void)tracee_call(tracee, SYS_mprotect,
                          (const uint64_t[6]){range->from, range->to - range->from, rights});
    watch->armed = armed;
}

static void watch_remove(struct tracee *tracee, struct watch *watch)
{
    struct watches *const watches = &tracee->process->watches;

    octo_assert(watch >= watches->items && watch < watches->items + watches->count);
    rights_set(tracee, watch, false);
    *watch = watches->items[--watches->count];
}

static struct watch *watch_within(struct watches *watches, uint64_t from, uint64_t to)
{
    for (uint32_t i = 0; i < watches->count; i++) {
        if (watches->items[i].range.from < to && from < watches->items[i].range.to)
            return &watches->items[i];
    }
    return NULL;
}

static void gap_note(struct watches *watches, uint64_t address)
{
    if (watches->first_gap == 0)
        watches->first_gap = address;
}

void watch_add(struct traced_process *process, enum watch_kind kind, const struct code_range *range)
{
    struct watches *const watches = &process->watches;

    octo_assert((range->rights & PROT_EXEC) != 0);
    if (process->traps_cpuid || watch_within(watches, range->from, range->to) != NULL)
        return;
    if (watches->count == WATCHES_MAX || watches->steps[kind] >= TRACER_WATCHED_STEPS)
        gap_note(watches, range->from);
    else
        watches->items[watches->count++] = (struct watch){.range = *range, .kind = kind};
}

void watches_drop(struct tracee *tracee, uint64_t from, uint64_t size)
{
    struct traced_process *const process = tracee->process;
    const uint64_t to = from + octo_align_up(size, PAGE_BYTES);

    if (from % PAGE_BYTES != 0 || to <= from)
        return;
    for (struct watch *watch; (watch = watch_within(&process->watches, from, to)) != NULL;) {
        const struct watch old = *watch;
        watch_remove(tracee, watch);
        if (old.range.from < from)
            watch_add(process, old.kind,
                      &(struct code_range){old.range.from, from, old.range.rights});
        if (to < old.range.to)
            watch_add(process, old.kind, &(struct code_range){to, old.range.to, old.range.rights});
    }
}

void watches_arm(struct tracee *tracee)
{
    struct watches *const watches = &tracee->process->watches;

    for (uint32_t i = 0; i < watches->count; i++)
        rights_set(tracee, &watches->items[i], true);
}

/* False: the instruction faults or enters the kernel, which it does again when the thread runs. */
static bool watched_step(struct tracee *tracee)
{
    struct instruction instruction;
    uint8_t opcode;

    if (processor_fetch(tracee, &instruction, &opcode) && instruction.query == QUERY_CPUID)
        return processor_answer(tracee, &instruction);
    return tracee_step(tracee);
}

bool watch_step(struct tracee *tracee)
{
    struct watches *const watches = &tracee->process->watches;
    const uint64_t address = tracee->registers.rip;

    for (struct watch *watch = watches->items; watch < watches->items + watches->count; watch++) {
        if (watch->range.from < address + INSTRUCTION_BYTES_MAX && address < watch->range.to)
            rights_set(tracee, watch, false);
    }
    return watches->count > 0 ? watched_step(tracee) : tracee_step(tracee);
}

/* A JVM spends most of its budget in this loop, which flushes new code from the caches. A smaller
 * budget would miss its last cpuid. The flushes change nothing, so this skips turns as far as
 * `steps_left` pays for them, except the last. It returns their steps. */
static uint32_t flushes_skip(struct tracee *tracee, uint32_t steps_left)
{
    /* 1: clflush (%rdi); add $64, %rdi; dec %esi; jnz 1b */
    static const uint8_t loop[] = {0x0f, 0xae, 0x3f, 0x48, 0x83, 0xc7,
                                   0x40, 0xff, 0xce, 0x75, 0xf5};
    const uint32_t turn_steps = 4, turns = (uint32_t)tracee->registers.rsi;
    uint8_t code[sizeof loop];

    if (turns < 2 || !tracer_read(tracee, tracee->registers.rip, code, sizeof code) ||
        memcmp(code, loop, sizeof loop) != 0)
        return 0;
    const uint32_t skipped = (uint32_t)octo_min_u64(turns - 1, steps_left / turn_steps);
    tracee->registers.rdi += (uint64_t)skipped * TRACER_LINE_BYTES;
    tracee->registers.rsi = turns - skipped;
    tracee->changed = true;
    return skipped * turn_steps;
}

bool watch_enter(struct tracee *tracee, const siginfo_t *fault)
{
    struct watches *const watches = &tracee->process->watches;
    const uint64_t address = (uintptr_t)fault->si_addr;
    struct watch *const watch = watch_within(watches, address, address + 1);

    if (watch == NULL || !watch->armed || fault->si_signo != SIGSEGV ||
        fault->si_code != SEGV_ACCERR || address - tracee->registers.rip >= INSTRUCTION_BYTES_MAX)
        return false;
    uint32_t *const steps = &watches->steps[watch->kind];
    const uint64_t from = watch->range.from - (INSTRUCTION_BYTES_MAX - 1);
    rights_set(tracee, watch, false);
    for (*steps += ENTRY_STEPS; *steps < TRACER_WATCHED_STEPS; ++*steps) {
        if (tracee->registers.rip < from || tracee->registers.rip >= watch->range.to) {
            watches_arm(tracee);
            return true;
        }
        *steps += flushes_skip(tracee, TRACER_WATCHED_STEPS - 1 - *steps);
        if (!watched_step(tracee))
            return true;
    }
    gap_note(watches, tracee->registers.rip);
    watch_remove(tracee, watch);
    return true;
}

uint64_t tracer_unwatched(struct tracee *tracee)
{
    struct watches *const watches = &tracee->process->watches;

    if (watches->gap_told || watches->first_gap == 0)
        return 0;
    watches->gap_told = true;
    return watches->first_gap;
}
