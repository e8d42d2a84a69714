/* The real kernel executes only a stub, which empties the address space and puts the arguments on
 * a new stack. This removes what the host has left in the process: its vDSO, its auxiliary vector,
 * and the way to its processor. The model then maps the program. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/state.h"

#include <asm/prctl.h>
#include <elf.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SIGNAL_STACK_BYTES 1776u /* that a frame needs, as Linux counts on such a processor */
#define TICKS_PER_SECOND   100u
#define ENTRIES_MAX        64u /* of the kernel's vector */
#ifndef AT_MINSIGSTKSZ
#define AT_MINSIGSTKSZ 51
#endif
#ifndef MFD_EXEC
#define MFD_EXEC 0x10u
#endif

/* ---- The stub -------------------------------------------------------------------------------- */

/* Its one page lies where the area belongs. Its two instructions map the area over it, so the next
 * ones are those that follow the call at vdso_native(). */
int stub_create(void)
{
    static const uint8_t code[] = {0xb0, SYS_mmap, 0x0f, 0x05}; /* mov $SYS_mmap, %al; syscall */
    const uint64_t entry = vdso_native() - 2;
    const struct {
        Elf64_Ehdr header;
        Elf64_Phdr segments[2];
    } head = {{.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
               .e_type = ET_EXEC,
               .e_machine = EM_X86_64,
               .e_version = EV_CURRENT,
               .e_entry = entry,
               .e_phoff = sizeof(Elf64_Ehdr),
               .e_ehsize = sizeof(Elf64_Ehdr),
               .e_phentsize = sizeof(Elf64_Phdr),
               .e_phnum = 2},
              {{PT_LOAD, PF_R | PF_X, 0, AREA_ADDRESS, 0, PAGE_BYTES, PAGE_BYTES, PAGE_BYTES},
               {.p_type = PT_GNU_STACK, .p_flags = PF_R | PF_W}}};
    uint8_t page[PAGE_BYTES] = {0};
    int stub = memfd_create("octo-program", MFD_EXEC);

    if (stub < 0 && errno == EINVAL) /* before Linux 6.3 */
        stub = memfd_create("octo-program", 0);
    octo_assert(entry - AREA_ADDRESS >= sizeof head);
    memcpy(page, &head, sizeof head);
    memcpy(page + (entry - AREA_ADDRESS), code, sizeof code);
    return stub >= 0 && write(stub, page, sizeof page) == sizeof page ? stub : -1;
}

/* The thread is stopped at the end of execve, which will set rax to 0. */
static bool stub_run(struct tracee *tracee)
{
    const struct user_regs_struct first = tracee->registers;

    tracee_prepare(tracee, 0,
                   (const uint64_t[6]){AREA_ADDRESS, AREA_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
                                       MAP_SHARED | MAP_FIXED, AREA_DESCRIPTOR, 0});
    tracee->registers.rip = first.rip;
    (void)tracee_resume(tracee, PTRACE_CONT, 0);
    tracee_load(tracee);
    const bool mapped = !tracee->lost && tracee->registers.rdi == AREA_ADDRESS;
    tracee->registers = first;
    tracer_return(tracee, 0);
    return mapped;
}

/* ---- The auxiliary vector -------------------------------------------------------------------- */

/* The new stack has the number of arguments, their addresses, those of the environment, and the
 * vector. Above it are the random bytes and the strings, at addresses that no host changes. */
struct first_stack {
    uint64_t *words;
    size_t count, lists;       /* of all words, and of those before the vector */
    uint64_t random, platform; /* These three are addresses from the kernel's vector. */
    uint64_t name;
};

static bool stack_read(const struct tracee *tracee, struct first_stack *stack)
{
    const size_t count = (TRACER_STACK_END - tracee->registers.rsp) / 8;

    if (count > TRACER_STACK_BYTES / 8)
        return false;
    uint64_t *const words = stack->words = calloc(count + 2 * ENTRIES_MAX, 8);
    octo_assert(words != NULL);
    if (!tracer_read(tracee, tracee->registers.rsp, words, 8 * count) || words[0] + 2 >= count)
        return false;
    size_t at = words[0] + 2;
    while (words[at] != 0)
        at++;
    for (stack->lists = ++at; words[at] != AT_NULL; at += 2) {
        if (words[at] == AT_RANDOM)
            stack->random = words[at + 1];
        else if (words[at] == AT_PLATFORM)
            stack->platform = words[at + 1];
        else if (words[at] == AT_EXECFN)
            stack->name = words[at + 1];
    }
    stack->count = at + 2;
    octo_assert(stack->count <= count);
    return true;
}

/* The strings end where the name of the program begins. */
static struct stack_layout layout_of(const struct first_stack *stack, uint64_t address,
                                     uint64_t end)
{
    const uint64_t *const words = stack->words;
    const uint64_t environment = words[words[0] + 2] != 0 ? words[words[0] + 2] : stack->name;

    return (struct stack_layout){.stack = address,
                                 .vector = address + 8 * stack->lists,
                                 .vector_end = end,
                                 .arguments = words[0] > 0 ? words[1] : environment,
                                 .environment = environment,
                                 .end = stack->name};
}

static bool stack_rewrite(struct tracee *tracee, const struct first_stack *stack,
                          const struct program_start *start, struct stack_layout *layout)
{
    static const uint64_t zeros[2 * ENTRIES_MAX];
    struct traced_process *const process = tracee->process;
    /* clang-format off */
    const uint64_t vector[][2] = {
        {AT_SYSINFO_EHDR, AREA_ADDRESS},     {AT_MINSIGSTKSZ, SIGNAL_STACK_BYTES},
        {AT_HWCAP, processor_capabilities()}, {AT_PAGESZ, PAGE_BYTES},
        {AT_CLKTCK, TICKS_PER_SECOND},       {AT_PHDR, start->headers},
        {AT_PHENT, sizeof(Elf64_Phdr)},      {AT_PHNUM, start->header_count},
        {AT_BASE, start->interpreter},       {AT_FLAGS, 0},
        {AT_ENTRY, start->entry},            {AT_UID, TRACER_USER},
        {AT_EUID, TRACER_USER},              {AT_GID, TRACER_USER},
        {AT_EGID, TRACER_USER},              {AT_SECURE, 0},
        {AT_RANDOM, stack->random},          {AT_HWCAP2, 0},
        {AT_EXECFN, stack->name},            {AT_PLATFORM, stack->platform},
        {AT_NULL, 0}};
    /* clang-format on */
    const uint64_t old = tracee->registers.rsp, size = 8 * stack->lists + sizeof vector;
    const uint64_t address = (stack->random - size) & ~15ull;
    const uint64_t end = address + size;

    _Static_assert(sizeof vector == sizeof process->auxiliary, "core files have a copy");
    octo_assert(old + 8 * stack->count <= stack->random);
    memcpy(process->auxiliary, vector, sizeof vector);
    memcpy(stack->words + stack->lists, vector, sizeof vector);
    *layout = layout_of(stack, address, end);
    tracee->registers.rsp = address;
    return tracer_write(tracee, old, zeros,
                        address > old ? octo_min_u64(address - old, sizeof zeros) : 0) &&
           tracer_write(tracee, address, stack->words, size) &&
           tracer_write(tracee, end, zeros, stack->random - end) &&
           tracer_write(tracee, stack->random, process->first_random, TRACER_RANDOM_BYTES);
}

bool tracer_enter(struct tracee *tracee, const struct program_start *start,
                  struct stack_layout *layout)
{
    struct first_stack stack = {0};
    const bool entered = stack_read(tracee, &stack) && stack_rewrite(tracee, &stack, start, layout);

    tracee->registers.rip = start->first;
    tracee->changed = true;
    free(stack.words);
    return entered;
}

/* ---- A new address space --------------------------------------------------------------------- */

static void process_reset(struct tracee *tracee, const uint8_t *random)
{
    struct traced_process *const process = tracee->process;
    struct tracer *const tracer = process->tracer;

    tracee->stack = (struct alternate_stack){0};
    process->has_handler = false;
    memset(process->cycles, 0, sizeof process->cycles);
    process->pauses = (struct pauses){.budget = 0};
    process->watches = (struct watches){.count = 0};
    memcpy(process->first_random, random, TRACER_RANDOM_BYTES);
    process->random = octo_hash(random, TRACER_RANDOM_BYTES, 0);
    process->traps_cpuid =
        !tracer->never_traps &&
        tracee_call(tracee, SYS_arch_prctl, (const uint64_t[6]){ARCH_SET_CPUID, 0}) == 0;
    if (tracer->first_vectors.size == 0)
        vectors_load_first(tracee, &tracer->first_vectors);
}

/* The host's vDSO lies below the area. A kernel that seals it leaves it there, above all other
 * maps. Only a thread's own access makes its stack grow, so the tracer could not write below it. */
bool program_begin(struct tracee *tracee, const uint8_t *random)
{
    tracee_load(tracee);
    if (!stub_run(tracee))
        return false;
    process_reset(tracee, random);
    (void)tracee_call(tracee, SYS_munmap, (const uint64_t[6]){0, AREA_ADDRESS});
    return tracee_call(
               tracee, SYS_rt_sigprocmask,
               (const uint64_t[6]){SIG_BLOCK, 0, TRACER_STACK_END - TRACER_STACK_BYTES, 8}) == 0;
}
