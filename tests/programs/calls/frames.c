/* The frames of signal handlers, and the alternate stack. */
#include "tests/programs/calls/calls.h"

#include <sys/mman.h>
#include <ucontext.h>

#ifdef __x86_64__
#include <xmmintrin.h>

#define AUTODISARM    ((int)(1u << 31))
#define DEFAULT_MXCSR 0x1f80u
#define ROUND_DOWN    0x2000u

static char other_stack[65536];
static char *page;

static void handle(int signal, void (*handler)(int, siginfo_t *, void *), int flags)
{
    sigaction(signal, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags},
              NULL);
}

static int stack_flags(void)
{
    stack_t stack;

    return sigaltstack(NULL, &stack) == 0 ? stack.ss_flags : -1;
}

static int stack_set(int flags, size_t size)
{
    return sigaltstack(&(stack_t){.ss_sp = other_stack, .ss_flags = flags, .ss_size = size}, NULL);
}

static void on_stack(int signal, siginfo_t *info, void *data)
{
    const ucontext_t *const context = data;

    SHOW((uintptr_t)info - (uintptr_t)other_stack < sizeof other_stack);
    SHOW(stack_flags());
    SHOW(context->uc_stack.ss_size);
    SHOW(stack_set(SS_DISABLE, 0));
    if (signal == SIGUSR1)
        raise(SIGUSR2);
}

static void *thread_flags(void *unused)
{
    SHOW(stack_flags());
    return unused;
}

static void stacks(void)
{
    pthread_t thread;
    pid_t child;

    SHOW(stack_flags());
    SHOW(stack_set(0, 100));
    SHOW(stack_set(77, sizeof other_stack));
    SHOW(syscall(SYS_sigaltstack, 8, NULL));
    SHOW(stack_set(0, sizeof other_stack));
    handle(SIGUSR1, on_stack, SA_ONSTACK);
    handle(SIGUSR2, on_stack, SA_ONSTACK);
    raise(SIGUSR1);
    pthread_create(&thread, NULL, thread_flags, NULL);
    pthread_join(thread, NULL);
    if ((child = fork()) == 0)
        _exit(stack_flags());
    SHOW(ended(child));
    SHOW(stack_set(AUTODISARM, sizeof other_stack));
    raise(SIGUSR2);
    SHOW(stack_flags() == AUTODISARM);
    handle(SIGUSR2, on_stack, 0);
    raise(SIGUSR2);
}

static void on_vectors(int signal, siginfo_t *info, void *data)
{
    struct _libc_fpstate *const saved = ((ucontext_t *)data)->uc_mcontext.fpregs;

    (void)info;
    SHOW(signal);
    SHOW(_mm_getcsr());
    SHOW((uintptr_t)saved % 64);
    SHOW(saved->mxcsr);
    SHOW(saved->_xmm[7].element[0]);
    saved->_xmm[7].element[0] = 43;
    if (__builtin_cpu_supports("avx"))
        __asm__ volatile("vzeroall" ::: "xmm6", "xmm7");
}

/* A handler starts with a fresh state, and the thread goes on with the one in the frame. */
static void vectors(void)
{
    const uint32_t before[8] = {42, 1, 2, 3, 4, 5, 6, 7};
    uint32_t after[8] = {0};

    handle(SIGTRAP, on_vectors, 0);
    _mm_setcsr(DEFAULT_MXCSR | ROUND_DOWN);
    if (__builtin_cpu_supports("avx"))
        __asm__ volatile("vmovdqu %1, %%ymm7; int3; vmovdqu %%ymm7, %0; vzeroupper"
                         : "=m"(after)
                         : "m"(before)
                         : "xmm7");
    else
        __asm__ volatile("movdqu %1, %%xmm7; int3; movdqu %%xmm7, %0"
                         : "=m"(after)
                         : "m"(before)
                         : "xmm7");
    SHOW(after[0]);
    SHOW(after[7]);
    SHOW(_mm_getcsr());
    _mm_setcsr(DEFAULT_MXCSR);
}

static void on_fault(int signal, siginfo_t *info, void *data)
{
    greg_t *const registers = ((ucontext_t *)data)->uc_mcontext.gregs;

    SHOW(signal);
    SHOW(info->si_code);
    SHOW(registers[REG_TRAPNO]);
    SHOW(registers[REG_ERR] & ~1); /* without the bit of a resident page */
    if (info->si_addr == page)
        SHOW(registers[REG_CR2] == (greg_t)page);
    registers[REG_RIP] += 2;
    registers[REG_RAX] = signal;
}

/* Each instruction has two bytes. */
static void faults(void)
{
    long result = 0;

    page = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    handle(SIGSEGV, on_fault, 0);
    handle(SIGILL, on_fault, 0);
    handle(SIGFPE, on_fault, 0);
    __asm__ volatile("movl (%%rdx), %%eax" : "+a"(result) : "d"(page) : "memory");
    SHOW(result);
    __asm__ volatile("movl %%eax, (%%rdx)" : "+a"(result) : "d"(page) : "memory");
    __asm__ volatile("hlt; nop" : "+a"(result) : : "memory");
    __asm__ volatile("ud2" : "+a"(result) : : "memory");
    SHOW(result);
    __asm__ volatile("divl %%ecx" : "+a"(result) : "c"(0), "d"(0) : "memory", "cc");
    SHOW(result);
}

static void on_bad_frame(int signal, siginfo_t *info, void *data)
{
    (void)data;
    SHOW(signal);
    SHOW(info->si_code);
    SHOW(stack_flags());
    _exit(3);
}

/* The child makes a call with its stack pointer in memory that has these rights. */
static int without_stack(long call, int rights, int flags)
{
    const pid_t child = fork();

    if (child != 0)
        return ended(child);
    char *const bad = mmap(NULL, 65536, rights, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    stack_set(0, sizeof other_stack);
    handle(SIGUSR1, on_bad_frame, 0);
    handle(SIGSEGV, on_bad_frame, flags);
    __asm__ volatile("mov %%rdx, %%rsp; syscall; mov $60, %%eax; xor %%edi, %%edi; syscall"
                     :
                     : "a"(call), "D"(getpid()), "S"(SIGUSR1), "d"(bad + 60000)
                     : "rcx", "r11", "memory");
    __builtin_unreachable();
}

static void bad_frames(void)
{
    SHOW(without_stack(SYS_kill, PROT_NONE, SA_ONSTACK));
    SHOW(without_stack(SYS_kill, PROT_READ, SA_ONSTACK));
    /* On a node, such a death would end the run as a crash. */
    SHOW(getenv("OCTO_NODE") != NULL || without_stack(SYS_kill, PROT_NONE, 0) == SIGSEGV);
    SHOW(without_stack(SYS_rt_sigreturn, PROT_NONE, SA_ONSTACK));
}

/* Linux makes a stack grow for a frame, and for the result of a call. */
static void depth(void)
{
    char *const deep = (char *)__builtin_frame_address(0) - (1 << 20);

    SHOW(getcwd(deep, 4096) == deep);
}

void test_frames(void)
{
    depth();
    bad_frames();
    vectors();
    faults();
    stacks();
}
#else
void test_frames(void)
{
}
#endif
