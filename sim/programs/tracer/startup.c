/* The real kernel has loaded a program. Before its first instruction, this removes what the host
 * has left in the process: its vDSO, its auxiliary vector, and the way to its processor. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/state.h"

#include <asm/prctl.h>
#include <elf.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SIGNAL_STACK_BYTES 1776u /* that a frame needs, as Linux counts on such a processor */
#define TICKS_PER_SECOND   100u
#define TYPES              32u /* The kernel's values that are kept have lower types. */
#define ENTRIES_MAX        64u
#ifndef AT_MINSIGSTKSZ
#define AT_MINSIGSTKSZ 51
#endif

/* The thread is stopped at the end of execve, which will set rax to 0. It has no vDSO yet through
 * which it could make a call, so its first instructions are replaced for a moment. */
static bool area_map(struct tracee *tracee)
{
    const uint64_t code = 0x050f050f09b0; /* mov $SYS_mmap, %al; syscall; syscall */
    const struct user_regs_struct first = tracee->registers;
    const long text = ptrace(PTRACE_PEEKTEXT, tracee->tid, first.rip, NULL);

    (void)ptrace(PTRACE_POKETEXT, tracee->tid, first.rip, code);
    tracee_prepare(tracee, 0,
                   (const uint64_t[6]){AREA_ADDRESS, AREA_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
                                       MAP_SHARED | MAP_FIXED, AREA_DESCRIPTOR, 0});
    tracee->registers.rip = first.rip;
    (void)tracee_resume(tracee, PTRACE_CONT, 0);
    tracee_load(tracee);
    const bool mapped = !tracee->lost && tracee->registers.orig_rax == AREA_ADDRESS;
    (void)ptrace(PTRACE_POKETEXT, tracee->tid, first.rip, text);
    tracee->registers = first;
    tracer_return(tracee, 0);
    return mapped;
}

/* ---- The auxiliary vector -------------------------------------------------------------------- */

/* The new stack has the number of arguments, their addresses, those of the environment, and the
 * vector. Above it are the random bytes and the strings, at addresses that no host changes. */
struct first_stack {
    uint64_t *words;
    size_t count, lists;    /* of all words, and of those before the vector */
    uint64_t values[TYPES]; /* of the kernel's vector */
};

static bool stack_read(const struct tracee *tracee, uint64_t top, struct first_stack *stack)
{
    const size_t count = (top - tracee->registers.rsp) / 8;
    uint64_t *const words = stack->words = calloc(count + 2 * ENTRIES_MAX, 8);

    octo_assert(words != NULL);
    if (!tracer_read(tracee, tracee->registers.rsp, words, 8 * count) || words[0] + 2 >= count)
        return false;
    size_t at = words[0] + 2;
    while (words[at] != 0)
        at++;
    for (stack->lists = ++at; words[at] != AT_NULL; at += 2) {
        if (words[at] < TYPES)
            stack->values[words[at]] = words[at + 1];
    }
    stack->count = at + 2;
    octo_assert(stack->count <= count);
    return true;
}

static bool stack_rewrite(struct tracee *tracee, const struct first_stack *stack,
                          const uint8_t *random)
{
    static const uint64_t zeros[2 * ENTRIES_MAX];
    const uint64_t *const given = stack->values;
    /* clang-format off */
    const uint64_t vector[][2] = {
        {AT_SYSINFO_EHDR, AREA_ADDRESS},     {AT_MINSIGSTKSZ, SIGNAL_STACK_BYTES},
        {AT_HWCAP, processor_capabilities()}, {AT_PAGESZ, PAGE_BYTES},
        {AT_CLKTCK, TICKS_PER_SECOND},       {AT_PHDR, given[AT_PHDR]},
        {AT_PHENT, given[AT_PHENT]},         {AT_PHNUM, given[AT_PHNUM]},
        {AT_BASE, given[AT_BASE]},           {AT_FLAGS, 0},
        {AT_ENTRY, given[AT_ENTRY]},         {AT_UID, TRACER_USER},
        {AT_EUID, TRACER_USER},              {AT_GID, TRACER_USER},
        {AT_EGID, TRACER_USER},              {AT_SECURE, 0},
        {AT_RANDOM, given[AT_RANDOM]},       {AT_HWCAP2, 0},
        {AT_EXECFN, given[AT_EXECFN]},       {AT_PLATFORM, given[AT_PLATFORM]},
        {AT_NULL, 0}};
    /* clang-format on */
    const uint64_t old = tracee->registers.rsp, size = 8 * stack->lists + sizeof vector;
    const uint64_t address = (given[AT_RANDOM] - size) & ~15ull;
    const uint64_t end = address + size;

    octo_assert(old + 8 * stack->count <= given[AT_RANDOM]);
    memcpy(stack->words + stack->lists, vector, sizeof vector);
    tracee->registers.rsp = address;
    tracee->changed = true;
    return tracer_write(tracee, old, zeros,
                        address > old ? octo_min_u64(address - old, sizeof zeros) : 0) &&
           tracer_write(tracee, address, stack->words, size) &&
           tracer_write(tracee, end, zeros, given[AT_RANDOM] - end) &&
           tracer_write(tracee, given[AT_RANDOM], random, TRACER_RANDOM_BYTES);
}

/* ---- The kernel's maps ----------------------------------------------------------------------- */

#define CODE_REGIONS_MAX 16u

struct layout {
    uint64_t stack_top;
    uint64_t vdso_from, vdso_to; /* with its pages of data */
    struct code_region {
        struct code_range range;
        uint64_t offset;
        char *path;
    } code[CODE_REGIONS_MAX];
    uint32_t code_count;
};

static void layout_read(const struct tracee *tracee, struct layout *layout)
{
    struct memory memory = memory_open(tracee->tid, false);

    for (struct region region; region_next(&memory, &region);) {
        if (strcmp(region.name, "[stack]") == 0) {
            layout->stack_top = region.to;
        } else if (strcmp(region.name, "[vdso]") == 0 || strncmp(region.name, "[vvar", 5) == 0) {
            layout->vdso_from = layout->vdso_from != 0 ? layout->vdso_from : region.from;
            layout->vdso_to = region.to;
        } else if (region.of_file && region.rights[2] == 'x' && region.rights[3] == 'p' &&
                   layout->code_count < CODE_REGIONS_MAX) {
            const uint64_t rights = PROT_EXEC | (region.rights[0] == 'r' ? PROT_READ : 0) |
                                    (region.rights[1] == 'w' ? PROT_WRITE : 0);
            layout->code[layout->code_count++] = (struct code_region){
                {region.from, region.to, rights}, region.offset, strdup(region.name)};
        }
    }
    memory_close(&memory);
}

/* The program may be a file in memory, which has no path. Its interpreter lies above it. */
static void code_patch(struct tracee *tracee, const struct code_region *code, uint64_t interpreter)
{
    octo_assert(code->path != NULL);
    const int handle = interpreter != 0 && code->range.from >= interpreter
                           ? open(code->path, O_RDONLY | O_CLOEXEC)
                           : proc_open(tracee->tid, "exe");

    patches_apply(tracee, &code->range, handle, code->offset);
    if (handle >= 0)
        (void)close(handle);
}

/* Only a thread's own access makes its stack grow, so the tracer could not write below it. */
static void layout_fix(struct tracee *tracee, const struct layout *layout)
{
    const uint64_t bottom = layout->stack_top - TRACER_STACK_BYTES;

    if (layout->vdso_from != 0)
        (void)tracee_call(
            tracee, SYS_munmap,
            (const uint64_t[6]){layout->vdso_from, layout->vdso_to - layout->vdso_from});
    (void)tracee_call(tracee, SYS_rt_sigprocmask, (const uint64_t[6]){SIG_BLOCK, 0, bottom, 8});
}

/* ---- All together ---------------------------------------------------------------------------- */

static void process_reset(struct tracee *tracee, const uint8_t *random)
{
    struct traced_process *const process = tracee->process;
    struct tracer *const tracer = process->tracer;

    tracee->stack = (struct alternate_stack){0};
    process->has_handler = false;
    process->watches = (struct watches){.count = 0};
    process->random = octo_hash(random, TRACER_RANDOM_BYTES, 0);
    process->traps_cpuid =
        !tracer->never_traps &&
        tracee_call(tracee, SYS_arch_prctl, (const uint64_t[6]){ARCH_SET_CPUID, 0}) == 0;
    if (tracer->first_vectors.size == 0)
        vectors_load(tracee, &tracer->first_vectors);
}

bool program_begin(struct tracee *tracee, const uint8_t *random)
{
    struct layout layout = {0};
    struct first_stack stack = {0};

    tracee_load(tracee);
    if (!area_map(tracee))
        return false;
    process_reset(tracee, random);
    layout_read(tracee, &layout);
    const bool begun = layout.stack_top > tracee->registers.rsp &&
                       stack_read(tracee, layout.stack_top, &stack) &&
                       stack_rewrite(tracee, &stack, random);
    if (begun)
        layout_fix(tracee, &layout);
    for (uint32_t i = 0; i < layout.code_count; i++) {
        if (begun)
            code_patch(tracee, &layout.code[i], stack.values[AT_BASE]);
        free(layout.code[i].path);
    }
    free(stack.words);
    return begun;
}
