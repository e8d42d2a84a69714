/* The simulated processor: an Intel Haswell with two cores, without RDRAND and TSX. This answers
 * the instructions that would show the host's.
 *
 * glibc asks for each property of each cache in every new process. Leaf 2 therefore describes the
 * caches directly, which spares a walk through leaf 4 each time. XSAVEC would cost 30 more. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <asm/prctl.h>
#include <cpuid.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LEAF_LAST          0xdu
#define LEAF_EXTENDED      0x80000000u
#define LEAF_EXTENDED_LAST 0x80000008u
#define CARRY_FLAG         1u
#define ARITHMETIC_FLAGS   0x8d5u

/* Programs reserve this much for xsave. It is more than the model's state needs, because the
 * instruction also writes the host's AVX-512 and protection keys if its mask asks for them. */
#define XSAVE_RESERVED_BYTES 2696u

static_assert(TRACER_CORES == 2, "the topology has this number");

enum word { EAX, EBX, ECX, EDX };

struct answer {
    uint32_t words[4];
};

/* A feature that needs no instruction of the host is always there. Any other is missing from the
 * model if the host lacks it. */
/* clang-format off */
static const struct feature {
    uint32_t leaf;
    enum word word;
    uint8_t bit;
    bool always;
    const char *name; /* in /proc/cpuinfo, or NULL */
} features[] = {
    {1, EDX, 0, true, "fpu"},      {1, EDX, 4, true, "tsc"},      {1, EDX, 8, true, "cx8"},
    {1, EDX, 15, true, "cmov"},    {1, EDX, 19, true, "clflush"}, {1, EDX, 23, true, "mmx"},
    {1, EDX, 24, true, "fxsr"},    {1, EDX, 25, true, "sse"},     {1, EDX, 26, true, "sse2"},
    {1, EDX, 28, true, "ht"},
    {0x80000001, EDX, 11, true, "syscall"},     {0x80000001, EDX, 20, true, "nx"},
    {0x80000001, EDX, 27, false, "rdtscp"},     {0x80000001, EDX, 29, true, "lm"},
    {0x80000007, EDX, 8, true, "constant_tsc nonstop_tsc"},
    {1, ECX, 0, false, "pni"},     {1, ECX, 1, false, "pclmulqdq"}, {1, ECX, 9, false, "ssse3"},
    {1, ECX, 12, false, "fma"},    {1, ECX, 13, false, "cx16"},     {1, ECX, 19, false, "sse4_1"},
    {1, ECX, 20, false, "sse4_2"}, {1, ECX, 22, false, "movbe"},    {1, ECX, 23, false, "popcnt"},
    {1, ECX, 25, false, "aes"},    {1, ECX, 26, false, "xsave"},    {1, ECX, 27, false, NULL},
    {1, ECX, 28, false, "avx"},    {1, ECX, 29, false, "f16c"},
    {0x80000001, ECX, 0, false, "lahf_lm"},     {0x80000001, ECX, 5, false, "abm"},
    {7, EBX, 3, false, "bmi1"},    {7, EBX, 5, false, "avx2"},      {7, EBX, 8, false, "bmi2"},
    {7, EBX, 9, true, "erms"},
};
/* clang-format on */
#define FEATURES (sizeof features / sizeof features[0])

const struct tracer_cache tracer_caches[TRACER_CACHES] = {
    {.level = 1, .type = CACHE_DATA, .kib = 32, .ways = 8, .cores = 1},
    {.level = 1, .type = CACHE_INSTRUCTION, .kib = 32, .ways = 8, .cores = 1},
    {.level = 2, .type = CACHE_UNIFIED, .kib = 256, .ways = 8, .cores = 1},
    {.level = 3, .type = CACHE_UNIFIED, .kib = 8192, .ways = 16, .cores = TRACER_CORES},
};
#define CACHE_DESCRIPTORS 0x2c3021e4u /* the same four, in the codes of leaf 2 */

static struct {
    bool known;
    bool has[FEATURES];
    uint32_t components; /* of the vector state, as xgetbv gives them */
} host;

static void host_examine(void)
{
    struct answer answer;
    uint32_t leaf = 0, high;

    if (host.known)
        return;
    for (size_t i = 0; i < FEATURES; i++) {
        if (features[i].leaf != leaf) {
            leaf = features[i].leaf;
            answer = (struct answer){{0}};
            (void)__get_cpuid_count(leaf, 0, &answer.words[EAX], &answer.words[EBX],
                                    &answer.words[ECX], &answer.words[EDX]);
        }
        host.has[i] = features[i].always || (answer.words[features[i].word] >> features[i].bit & 1);
        if (leaf == 1 && features[i].word == ECX && 1u << features[i].bit == bit_OSXSAVE &&
            host.has[i])
            __asm__ volatile("xgetbv" : "=a"(host.components), "=d"(high) : "c"(0));
    }
    host.components &= VECTOR_COMPONENTS;
    host.known = true;
}

/* ---- The tracer's own traps ------------------------------------------------------------------ */

/* The kernel writes a register of the processor whenever it switches between a thread that traps
 * cpuid or rdtsc and one that does not. In a virtual machine, either makes a stop a fifth slower.
 * So the tracer traps them too, and stops doing so at its first fault of any kind. */
static struct {
    volatile sig_atomic_t on;
    bool ends_at_fork;
    struct sigaction before;
} own_trap;

void processor_release(void)
{
    if (!own_trap.on)
        return;
    own_trap.on = false;
    (void)syscall(SYS_arch_prctl, ARCH_SET_CPUID, 1);
    (void)prctl(PR_SET_TSC, (long)PR_TSC_ENABLE);
    (void)sigaction(SIGSEGV, &own_trap.before, NULL);
}

/* The instruction runs again. If it was not trapped, the former handler gets the fault. */
static void own_fault(int signal, siginfo_t *info, void *context)
{
    const int saved = errno;

    (void)context;
    processor_release();
    errno = saved;
    if (info->si_code <= 0)
        (void)raise(signal);
}

void processor_claim(bool cpuid_too)
{
    const struct sigaction action = {.sa_sigaction = own_fault,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigset_t blocked;

    if (own_trap.on)
        return;
    host_examine();
    /* The mask is inherited, and a fault that is blocked ends the process. */
    if (sigprocmask(SIG_BLOCK, NULL, &blocked) != 0 || sigismember(&blocked, SIGSEGV) != 0)
        return;
    if (!own_trap.ends_at_fork) /* The trap of rdtsc would outlast execve. */
        own_trap.ends_at_fork = pthread_atfork(NULL, NULL, processor_release) == 0;
    own_trap.on = own_trap.ends_at_fork && sigaction(SIGSEGV, &action, &own_trap.before) == 0;
    if (own_trap.on && cpuid_too)
        (void)syscall(SYS_arch_prctl, ARCH_SET_CPUID, 0);
    if (own_trap.on)
        (void)prctl(PR_SET_TSC, (long)PR_TSC_SIGSEGV);
}

/* ---- cpuid ----------------------------------------------------------------------------------- */

static struct answer cache_answer(uint32_t index)
{
    if (index >= TRACER_CACHES)
        return (struct answer){{0}};
    const struct tracer_cache *const cache = &tracer_caches[index];
    const uint32_t self_initializing = 1u << 8;
    return (struct answer){{(TRACER_CORES - 1) << 26 | (cache->cores - 1) << 14 |
                                self_initializing | cache->level << 5 | cache->type,
                            (cache->ways - 1) << 22 | (TRACER_LINE_BYTES - 1),
                            cache->kib * 1024 / TRACER_LINE_BYTES / cache->ways - 1, 0}};
}

/* Each core has one thread. Every program seems to run on the first. */
static struct answer topology_answer(uint32_t level)
{
    if (level == 0)
        return (struct answer){{0, 1, 0x100, 0}};
    if (level == 1)
        return (struct answer){{1, TRACER_CORES, 0x201, 0}};
    return (struct answer){{0, 0, level & 0xff, 0}};
}

static struct answer state_answer(uint32_t component)
{
    if (component == 0 && host.components != 0)
        return (struct answer){{host.components, XSAVE_RESERVED_BYTES, XSAVE_RESERVED_BYTES, 0}};
    if (component == 2 && host.components == VECTOR_COMPONENTS)
        return (struct answer){{VECTOR_BYTES - VECTOR_AVX_OFFSET, VECTOR_AVX_OFFSET, 0, 0}};
    return (struct answer){{0}};
}

static struct answer name_answer(size_t part)
{
    static const char name[3 * sizeof(struct answer)] = TRACER_PROCESSOR_NAME;
    struct answer answer;

    memcpy(&answer, name + part * sizeof answer, sizeof answer);
    return answer;
}

static struct answer answer_without_features(uint32_t leaf, uint32_t subleaf)
{
    switch (leaf) {
    case 0:
        return (struct answer){
            {LEAF_LAST, signature_INTEL_ebx, signature_INTEL_ecx, signature_INTEL_edx}};
    case 1: /* family 6, model 63, stepping 2 */
        return (struct answer){{0x306f2, TRACER_CORES << 16 | TRACER_LINE_BYTES / 8 << 8, 0, 0}};
    case 2:
        return (struct answer){{1, 0, 0, CACHE_DESCRIPTORS}};
    case 4:
        return cache_answer(subleaf);
    case 0xb:
        return topology_answer(subleaf);
    case 0xd:
        return state_answer(subleaf);
    case LEAF_EXTENDED:
        return (struct answer){{LEAF_EXTENDED_LAST, 0, 0, 0}};
    case 0x80000002:
    case 0x80000003:
    case 0x80000004:
        return name_answer(leaf - 0x80000002);
    case 0x80000006: /* the second level of cache; 6 stands for 8 ways */
        return (struct answer){{0, 0, tracer_caches[2].kib << 16 | 6 << 12 | TRACER_LINE_BYTES, 0}};
    case 0x80000008: /* the bits of a virtual and of a physical address */
        return (struct answer){{48 << 8 | 46, 0, 0, 0}};
    default:
        return (struct answer){{0}};
    }
}

static struct answer answer_of(uint32_t leaf, uint32_t subleaf)
{
    host_examine();
    struct answer answer = answer_without_features(leaf, subleaf);
    for (size_t i = 0; i < FEATURES; i++) {
        if (features[i].leaf == leaf && host.has[i] && (leaf != 7 || subleaf == 0))
            answer.words[features[i].word] |= 1u << features[i].bit;
    }
    return answer;
}

uint32_t processor_capabilities(void)
{
    return answer_of(1, 0).words[EDX];
}

const char *tracer_features(void)
{
    static char text[512];
    size_t size = 0;

    host_examine();
    for (size_t i = 0; i < FEATURES; i++) {
        if (host.has[i] && features[i].name != NULL)
            size += (size_t)snprintf(text + size, sizeof text - size, " %s", features[i].name);
        octo_assert(size < sizeof text);
    }
    return text + 1;
}

uint64_t tracer_processor(void)
{
    uint64_t hash = 0;

    for (uint32_t leaf = 0; leaf <= LEAF_LAST; leaf++) {
        const struct answer answers[] = {answer_of(leaf, 0), answer_of(LEAF_EXTENDED + leaf, 0)};
        hash = octo_hash(answers, sizeof answers, hash);
    }
    return hash;
}

/* ---- Instructions ---------------------------------------------------------------------------- */

static void operand_set(struct tracee *tracee, const struct instruction *instruction,
                        uint64_t value)
{
    struct user_regs_struct *const all = &tracee->registers;
    unsigned long long *const numbered[] = {
        &all->rax, &all->rcx, &all->rdx, &all->rbx, &all->rsp, &all->rbp, &all->rsi, &all->rdi,
        &all->r8,  &all->r9,  &all->r10, &all->r11, &all->r12, &all->r13, &all->r14, &all->r15};
    unsigned long long *const operand = numbered[instruction->operand];

    if (instruction->operand_bytes == 2)
        *operand = (*operand & ~0xffffull) | (uint16_t)value;
    else
        *operand = instruction->operand_bytes == 4 ? (uint32_t)value : value;
}

bool processor_fetch(const struct tracee *tracee, struct instruction *instruction, uint8_t *opcode)
{
    const uint64_t address = tracee->registers.rip;
    uint8_t code[INSTRUCTION_BYTES_MAX];
    size_t size = sizeof code;

    if (!tracer_read(tracee, address, code, size)) {
        size = octo_min_u64(size, PAGE_BYTES - address % PAGE_BYTES);
        if (!tracer_read(tracee, address, code, size))
            return false;
    }
    if (!instruction_decode(code, size, instruction))
        return false;
    *opcode = code[instruction->prefixes];
    if (*opcode != OPCODE_HALT)
        return true;
    struct instruction patched;
    code[instruction->prefixes] = OPCODE_ESCAPE;
    if (instruction_decode(code, size, &patched) && patched.query != QUERY_NONE &&
        patched.query < QUERY_RDTSC)
        *instruction = patched;
    return true;
}

bool processor_answer(struct tracee *tracee, const struct instruction *instruction)
{
    struct user_regs_struct *const registers = &tracee->registers;

    if (instruction->query == QUERY_CPUID) {
        const struct answer answer = answer_of((uint32_t)registers->rax, (uint32_t)registers->rcx);
        registers->rax = answer.words[EAX];
        registers->rbx = answer.words[EBX];
        registers->rcx = answer.words[ECX];
        registers->rdx = answer.words[EDX];
    } else if (instruction->query == QUERY_XGETBV && (uint32_t)registers->rcx == 0) {
        host_examine();
        registers->rax = host.components;
        registers->rdx = 0;
    } else if (instruction->query == QUERY_RANDOM) {
        operand_set(tracee, instruction, processor_random(tracee->process));
        registers->eflags = (registers->eflags & ~(uint64_t)ARITHMETIC_FLAGS) | CARRY_FLAG;
    } else if (instruction->query == QUERY_RDPID) {
        operand_set(tracee, instruction, 0);
    } else {
        return false;
    }
    registers->rip += instruction->length;
    registers->eflags &= ~(uint64_t)RESUME_FLAG;
    tracee->changed = true;
    return true;
}

uint64_t processor_random(struct traced_process *process)
{
    return octo_mix(++process->random);
}
