/* usage: linux-processor model | code | generated | late | wide | loop | zeros | handler
 * This prints what a program can learn of the processor, and asks for it in awkward ways. */
#ifdef __x86_64__
#include <cpuid.h>
#include <elf.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <ucontext.h>
#include <unistd.h>

static void on_signal(int signal, siginfo_t *info, void *data)
{
    const ucontext_t *const context = data;
    const uint32_t *const words = (const void *)context->uc_mcontext.fpregs;

    (void)signal;
    printf("frame %td state %u components %u\n", (const char *)words - (const char *)info,
           words[120], words[118]);
}

static void mark_print(int signal)
{
    _Alignas(64) uint8_t state[1024];

    (void)signal;
    __asm__ volatile("xsave %0" : "=m"(state) : "a"(2), "d"(0));
    printf("SSE in use %u\n", state[512] & 2u);
}

/* This loads registers of zeros that are marked as in use. Some AMD processors drop that mark. */
static void zeros(void)
{
    _Alignas(64) uint8_t state[1024] = {[24] = 0x80, [25] = 0x1f, [512] = 2};

    __asm__ volatile("xrstor %0; xsave %0" : "+m"(state) : "a"(2), "d"(0));
    printf("SSE in use %u\n", state[512] & 2u);
}

static void model(char **environment)
{
    unsigned a, b, c, d;
    uint64_t value;

    for (unsigned leaf = 0; leaf < 0x20; leaf++) {
        __cpuid_count(leaf < 0x10 ? leaf : leaf - 0x10 + 0x80000000, 0, a, b, c, d);
        printf("leaf %x %08x %08x %08x %08x\n", leaf, a, b, c, d);
    }
    printf("caches %ld %ld %ld\n", sysconf(_SC_LEVEL1_DCACHE_SIZE), sysconf(_SC_LEVEL2_CACHE_SIZE),
           sysconf(_SC_LEVEL3_CACHE_SIZE));
    if (__builtin_cpu_supports("avx")) {
        __asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
        printf("xgetbv %x\n", a);
    }
    __asm__ volatile("rdpid %%r9; mov %%r9, %0" : "=r"(value) : : "r9");
    printf("rdpid %lu\n", value);
    __asm__ volatile("1: rdrand %0; jnc 1b; 2: rdseed %1; jnc 2b" : "=r"(value), "=r"(a) : : "cc");
    printf("random %lx %x\n", value, a);
    printf("arch_prctl %ld\n", syscall(SYS_arch_prctl, 0x1012 /* ARCH_SET_CPUID */, 1));
    while (*environment++ != NULL) {
    }
    printf("vector");
    for (const Elf64_auxv_t *entry = (void *)environment; entry->a_type != AT_NULL; entry++)
        printf(" %lu", entry->a_type);
    printf("\nstack %lu %lu\n", getauxval(51 /* AT_MINSIGSTKSZ */), getauxval(AT_HWCAP2));
    sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO},
              NULL);
    raise(SIGUSR1);
}

/* Each function but the first returns the signature of the processor. */
#define ASK      "push %rbx; mov $1, %eax; cpuid; pop %rbx; ret\n"
#define BEGIN(f) ".globl " #f "; .type " #f ", @function; " #f ": .cfi_startproc\n"
#define END(f)   ".cfi_endproc; .size " #f ", . - " #f "\n"
/* clang-format off */
__asm__(".pushsection .text\n"
        BEGIN(constant) "mov $0x90a20f90, %eax; ret\n" END(constant)
        BEGIN(over_data) "jmp 1f\n.globl inside; inside: .byte 0x0f, 0xa2, 0x0f, 0x01, 0xd0\n"
            "1:" ASK END(over_data)
        BEGIN(with_address) "lea 1f(%rip), %rax; jmp *%rax; 1:" ASK END(with_address)
        BEGIN(in_a_case) "jmp *%rdi\n.globl the_case; the_case:" ASK END(in_a_case)
        ".balign 4096; .skip 4091, 0x90\n"
        ".globl unlisted; unlisted:" ASK /* Its second instruction lies in two pages. */
        ".globl between; between: .byte 0x0f, 0xa2, 0x0f, 0xc7, 0xf0\n"
        ".balign 4096, 0xcc; .popsection\n");
/* clang-format on */
unsigned constant(void), over_data(void), with_address(void), in_a_case(const void *),
    unlisted(void);
extern const unsigned char inside[5], between[5], the_case[];

static void code(void)
{
    printf("constant %x\n", constant());
    printf("signatures %x %x %x %x\n", over_data(), with_address(), in_a_case(the_case),
           unlisted());
    printf("data");
    for (int i = 0; i < 5; i++)
        printf(" %02x %02x", inside[i], between[i]);
    puts("");
}

/* pushf; popf; pushf; pop %rax; and $0x100, %eax; ret, which shows a step; then the code of ASK */
static const unsigned char stubs[] = {0x9c, 0x9d, 0x9c, 0x58, 0x25, 0, 1,    0,    0,    0xc3,
                                      0x53, 0xb8, 1,    0,    0,    0, 0x0f, 0xa2, 0x5b, 0xc3};
#define STUB_ASK 10

static unsigned call(const unsigned char *address)
{
    unsigned (*function)(void);

    memcpy(&function, &address, sizeof function);
    return function();
}

static unsigned char *stubs_map(int rights)
{
    return memcpy(mmap(NULL, 8192, rights, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), stubs,
                  sizeof stubs);
}

static void generated(void)
{
    unsigned char *const open = stubs_map(PROT_READ | PROT_WRITE | PROT_EXEC);
    unsigned char *const sealed = stubs_map(PROT_READ | PROT_WRITE);
    int status;

    printf("flag %x\n", call(open));
    mprotect(open + 4096, 4096, PROT_NONE);
    mprotect(sealed, 4096, PROT_READ | PROT_EXEC);
    printf("signatures %x %x\n", call(open + STUB_ASK), call(sealed + STUB_ASK));
    printf("unchanged %d\n", memcmp(open, stubs, sizeof stubs) == 0);
    fflush(stdout);
    if (fork() == 0) {
        printf("child %x\n", call(open + STUB_ASK));
        fflush(stdout);
        mprotect(sealed, 4096, PROT_READ);
        signal(SIGSEGV, _exit);
        _exit((int)call(sealed));
    }
    wait(&status);
    printf("not executable %d\n", WEXITSTATUS(status));
}

/* Generated code runs for longer than it can be watched. */
static void late(void)
{
    const unsigned char *const open = stubs_map(PROT_READ | PROT_WRITE | PROT_EXEC);

    for (int i = 0; i < 100000; i++)
        call(open);
    printf("signature %x\n", call(open + STUB_ASK));
}

/* A JVM flushes the code that it has generated in this way, and asks afterwards. */
static void flushing(void)
{
    /* 1: clflush (%rdi); add $64, %rdi; dec %esi; jnz 1b; mov %rdi, %rax; ret */
    static const unsigned char loop[] = {0x0f, 0xae, 0x3f, 0x48, 0x83, 0xc7, 0x40, 0xff,
                                         0xce, 0x75, 0xf5, 0x48, 0x89, 0xf8, 0xc3};
    static char lines[3000 * 64];
    unsigned char *const open = stubs_map(PROT_READ | PROT_WRITE | PROT_EXEC);
    const void *const start = memcpy(open + 2048, loop, sizeof loop);
    char *(*flush)(char *, int);

    memcpy(&flush, &start, sizeof flush);
    printf("%td\n", (flush(lines, 1900) - lines) / 64);
    printf("%x\n", call(open + STUB_ASK));
    printf("%td\n", (flush(lines, 3000) - lines) / 64); /* The watch ends within this one. */
}

static void on_wide(int signal)
{
    (void)signal;
    __asm__ volatile("vpternlogd $0x55, %zmm20, %zmm20, %zmm20");
}

/* A program that uses AVX-512 without asking keeps those registers in a handler. */
static void wide(void)
{
    uint32_t words[16];

    signal(SIGTRAP, on_wide);
    __asm__ volatile("vpbroadcastd %1, %%zmm20; int3; vmovdqu32 %%zmm20, %0"
                     : "=m"(words)
                     : "r"(7));
    printf("%u\n", words[15]);
}

int main(int count, char **words, char **environment)
{
    const char *const what = count > 1 ? words[1] : "";

    if (strcmp(what, "model") == 0)
        model(environment);
    else if (strcmp(what, "code") == 0)
        code();
    else if (strcmp(what, "generated") == 0)
        generated();
    else if (strcmp(what, "late") == 0)
        late();
    else if (strcmp(what, "flushing") == 0)
        flushing();
    else if (strcmp(what, "wide") == 0)
        wide();
    else if (strcmp(what, "zeros") == 0)
        zeros();
    else if (strcmp(what, "handler") == 0 && signal(SIGUSR1, mark_print) != SIG_ERR)
        raise(SIGUSR1);
    while (strcmp(what, "loop") == 0)
        over_data();
    return 0;
}
#else
int main(void)
{
    return 0;
}
#endif
