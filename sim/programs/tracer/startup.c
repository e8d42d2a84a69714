/* The real kernel executes only a stub, which empties the address space and collects the arguments.
 * This removes what the host has left in the process: its vDSO, its stack, which may lie anywhere,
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
#include <sys/uio.h>
#include <unistd.h>

#define SIGNAL_STACK_BYTES 1776u /* that a frame needs, as Linux counts on such a processor */
#define TICKS_PER_SECOND   100u
#define STUB_ADDRESS       0x400000u
#define PLATFORM           "x86_64"
#ifndef AT_MINSIGSTKSZ
#define AT_MINSIGSTKSZ 51
#endif
#ifndef MFD_EXEC
#define MFD_EXEC 0x10u
#endif

/* ---- The stub -------------------------------------------------------------------------------- */

/* It maps the area, and goes on there as any call of tracee_prepare does. */
int stub_create(void)
{
    /* mov $SYS_mmap, %al; syscall; jmp *%r13 */
    static const uint8_t code[] = {0xb0, SYS_mmap, 0x0f, 0x05, 0x41, 0xff, 0xe5};
    const uint64_t entry = STUB_ADDRESS + PAGE_BYTES - sizeof code;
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
              {{PT_LOAD, PF_R | PF_X, 0, STUB_ADDRESS, 0, PAGE_BYTES, PAGE_BYTES, PAGE_BYTES},
               {.p_type = PT_GNU_STACK, .p_flags = PF_R | PF_W}}};
    uint8_t page[PAGE_BYTES] = {0};
    int stub = memfd_create("octo-program", MFD_EXEC);

    if (stub < 0 && errno == EINVAL) /* before Linux 6.3 */
        stub = memfd_create("octo-program", 0);
    memcpy(page, &head, sizeof head);
    memcpy(page + (entry - STUB_ADDRESS), code, sizeof code);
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
    tracee->registers.r13 = vdso_native() + 2;
    (void)tracee_resume(tracee, PTRACE_CONT, 0);
    tracee_load(tracee);
    const bool mapped = !tracee->lost && tracee->registers.r12 == AREA_ADDRESS;
    tracee->registers = first;
    tracer_return(tracee, 0);
    return mapped;
}

/* ---- The first stack ------------------------------------------------------------------------- */

/* A stack has, from its lowest address: the number of arguments, their addresses, those of the
 * environment, the auxiliary vector, the random bytes, the platform, the strings of both lists, the
 * program's path and 8 zeros. This is a copy of the host's. */
struct first_strings {
    uint64_t address;  /* of `words` on that stack */
    uint64_t from, to; /* the addresses of the strings there */
    size_t lists;      /* the number of words before the vector */
    uint64_t words[];
};

/* Returns NULL if the process has died. A read ends early at the top of the stack. */
static struct first_strings *strings_read(const struct tracee *tracee)
{
    struct first_strings *strings = NULL;
    size_t capacity = PAGE_BYTES;
    ssize_t size;

    do {
        capacity *= 4;
        free(strings);
        strings = calloc(1, sizeof *strings + capacity);
        octo_assert(strings != NULL);
        const struct iovec here = {strings->words, capacity};
        const struct iovec there = {(void *)tracee->registers.rsp, capacity};
        size = process_vm_readv(tracee->tid, &here, 1, &there, 1, 0);
    } while (size == (ssize_t)capacity);
    const uint64_t *const words = strings->words;
    const size_t count = size > 0 ? (size_t)size / 8 : 0;
    size_t at = words[0] + 2;
    while (at < count && words[at] != 0)
        at++;
    for (strings->lists = ++at; at + 1 < count && words[at] != AT_NULL; at += 2) {
        if (words[at] == AT_EXECFN)
            strings->to = words[at + 1];
    }
    strings->address = tracee->registers.rsp;
    strings->from = words[1];
    if (strings->to - strings->address < 8 * count)
        return strings;
    free(strings);
    return NULL;
}

struct first_stack {
    uint64_t random, platform, name; /* addresses */
};

static void vector_fill(struct traced_process *process, const struct first_stack *stack,
                        const struct program_start *start)
{
    const bool secure = start->users[0] != start->users[1] || start->groups[0] != start->groups[1];
    /* clang-format off */
    const uint64_t vector[][2] = {
        {AT_SYSINFO_EHDR, AREA_ADDRESS},     {AT_MINSIGSTKSZ, SIGNAL_STACK_BYTES},
        {AT_HWCAP, processor_capabilities()}, {AT_PAGESZ, PAGE_BYTES},
        {AT_CLKTCK, TICKS_PER_SECOND},       {AT_PHDR, start->headers},
        {AT_PHENT, sizeof(Elf64_Phdr)},      {AT_PHNUM, start->header_count},
        {AT_BASE, start->interpreter},       {AT_FLAGS, 0},
        {AT_ENTRY, start->entry},            {AT_UID, start->users[0]},
        {AT_EUID, start->users[1]},          {AT_GID, start->groups[0]},
        {AT_EGID, start->groups[1]},         {AT_SECURE, secure},
        {AT_RANDOM, stack->random},          {AT_HWCAP2, 0},
        {AT_EXECFN, stack->name},            {AT_PLATFORM, stack->platform},
        {AT_NULL, 0}};
    /* clang-format on */

    static_assert(sizeof vector == sizeof process->auxiliary, "core files have a copy");
    memcpy(process->auxiliary, vector, sizeof vector);
}

/* The addresses are those that Linux chooses without randomization. */
static bool stack_write(struct tracee *tracee, const struct program_start *start,
                        struct stack_layout *layout)
{
    struct traced_process *const process = tracee->process;
    struct first_strings *const strings = process->strings;
    uint64_t *const words = strings->words;
    const size_t path_bytes = strlen(start->path) + 1, list_bytes = 8 * strings->lists;
    struct first_stack stack = {.name = TRACER_STACK_END - 8 - path_bytes};

    for (size_t i = 1; i < strings->lists; i++)
        words[i] += words[i] != 0 ? stack.name - strings->to : 0;
    stack.platform = (words[1] & ~15ull) - sizeof PLATFORM;
    stack.random = stack.platform - TRACER_RANDOM_BYTES;
    vector_fill(process, &stack, start);
    const uint64_t base = (stack.random - sizeof process->auxiliary - list_bytes) & ~15ull;
    const uint64_t variable = words[words[0] + 2];
    *layout = (struct stack_layout){.stack = base,
                                    .vector = base + list_bytes,
                                    .vector_end = base + list_bytes + sizeof process->auxiliary,
                                    .arguments = words[1],
                                    .environment = variable != 0 ? variable : stack.name,
                                    .end = stack.name};
    return tracer_write(tracee, base, words, list_bytes) &&
           tracer_write(tracee, layout->vector, process->auxiliary, sizeof process->auxiliary) &&
           tracer_write(tracee, stack.random, process->first_random, TRACER_RANDOM_BYTES) &&
           tracer_write(tracee, stack.platform, PLATFORM, sizeof PLATFORM) &&
           tracer_write(tracee, words[1], (char *)words + (strings->from - strings->address),
                        strings->to - strings->from) &&
           tracer_write(tracee, stack.name, start->path, path_bytes);
}

bool tracer_enter(struct tracee *tracee, const struct program_start *start,
                  struct stack_layout *layout)
{
    const bool entered = !tracee->lost && stack_write(tracee, start, layout);

    tracee->registers.rsp = layout->stack;
    tracer_jump(tracee, start->first);
    free(tracee->process->strings);
    tracee->process->strings = NULL;
    return entered;
}

/* ---- A new address space --------------------------------------------------------------------- */

static void process_reset(struct tracee *tracee, const uint8_t *random)
{
    struct traced_process *const process = tracee->process;
    struct tracer *const tracer = process->tracer;

    tracee->stack = (struct alternate_stack){0};
    process->has_handler = false;
    process->traps.count = 0;
    memset(process->cycles, 0, sizeof process->cycles);
    process->pauses = (struct pauses){.budget = 0};
    process->counters = (struct counters){.count = 0};
    process->watches = (struct watches){.count = 0};
    memcpy(process->first_random, random, TRACER_RANDOM_BYTES);
    process->random = octo_hash(random, TRACER_RANDOM_BYTES, 0);
    process->traps_cpuid =
        !tracer->never_traps &&
        tracee_call(tracee, SYS_arch_prctl, (const uint64_t[6]){ARCH_SET_CPUID, 0}) == 0;
    if (tracer->first_vectors.size == 0)
        vectors_load_first(tracee, &tracer->first_vectors);
}

static bool unmap(struct tracee *tracee, uint64_t from, uint64_t to)
{
    return tracee_call(tracee, SYS_munmap, (const uint64_t[6]){from, to - from}) == 0;
}

/* A kernel that seals its vDSO refuses a range that has it. Then the maps go one by one. */
static void host_maps_remove(struct tracee *tracee)
{
    if (unmap(tracee, 0, AREA_ADDRESS) &&
        unmap(tracee, AREA_ADDRESS + AREA_BYTES, TRACER_STACK_END))
        return;
    struct memory memory = memory_open(tracee->tid, false);
    for (struct region region; region_next(&memory, &region);) {
        if (region.from != AREA_ADDRESS)
            (void)unmap(tracee, region.from, region.to);
    }
    memory_close(&memory);
}

/* The area may replace a part of the host's stack, so that is read first. */
void program_begin(struct tracee *tracee, const uint8_t *random)
{
    tracee_load(tracee);
    if (tracee->lost || (tracee->process->strings = strings_read(tracee)) == NULL)
        tracee_abandon(tracee, NULL);
    else if (!stub_run(tracee))
        tracee_abandon(tracee, refusal_text(REFUSED_OTHER));
    if (tracee->lost)
        return;
    process_reset(tracee, random);
    host_maps_remove(tracee);
    const int64_t stack =
        tracee_call(tracee, SYS_mmap,
                    (const uint64_t[6]){TRACER_STACK_END - TRACER_STACK_BYTES, TRACER_STACK_BYTES,
                                        PROT_READ | PROT_WRITE,
                                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE});
    if (stack < 0)
        tracee_abandon(tracee, call_refusal(SYS_mmap, (int)-stack));
}
