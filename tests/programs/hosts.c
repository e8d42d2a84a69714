/* usage: linux-hosts WHAT
 * Does something in which hosts differ, for test_hosts.py and test_guest.py. */
#ifdef __x86_64__
#include <asm/prctl.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* A lazy binding leaves MXCSR below the stack pointer, and its mask after it. */
static void mask(void)
{
    const volatile uint32_t *top;
    uint32_t masks = 0;

    (void)getppid();
    __asm__ volatile("mov %%rsp, %0" : "=r"(top) : : "memory");
    for (const volatile uint32_t *word = top - 1024; word < top; word++)
        masks |= word[0] == 0x1f80 ? word[1] : 0;
    printf("mask %x\n", masks);
}

/* It also leaves a mark, 488 bytes after MXCSR, that says whether the SSE registers are in use. */
static void mark(void)
{
    static const _Alignas(64) uint32_t unused[144] = {[6] = 0x1f80};
    const volatile uint32_t *top;
    uint32_t marks = 2;

    __asm__ volatile("xrstor %0" : : "m"(unused), "a"(2), "d"(0) : "memory");
    (void)getpgrp();
    __asm__ volatile("mov %%rsp, %0" : "=r"(top) : : "memory");
    for (const volatile uint32_t *word = top - 1024; word < top - 122; word++)
        marks &= word[0] == 0x1f80 ? word[122] : 2;
    printf("mark %x\n", marks);
}

static void bases(void)
{
    static const long value = 42;
    long base = 0, seen;

    (void)syscall(SYS_arch_prctl, ARCH_SET_GS, &value);
    (void)syscall(SYS_arch_prctl, ARCH_GET_GS, &base);
    __asm__ volatile("mov %%gs:0, %0" : "=r"(seen) : : "memory");
    printf("gs %ld %d\n", seen, base == (long)&value);
    printf("%d\n", syscall(SYS_arch_prctl, ARCH_GET_FS, 8L) < 0 ? errno : 0);
    printf("%d\n", syscall(SYS_arch_prctl, ARCH_SET_FS, -4096L) < 0 ? errno : 0);
}

static void vsyscall(void)
{
    time_t (*volatile old_time)(time_t *) = (time_t(*)(time_t *))0xffffffffff600400;
    const time_t before = time(NULL), now = old_time(NULL);

    printf("vsyscall %s\n", before <= now && now <= time(NULL) ? "agrees" : "differs");
}

static void *release(void *flag)
{
    (void)usleep(10000);
    *(volatile char *)flag = 1;
    return NULL;
}

/* Only a debug register can stop this loop: inc %rax; cmpb $0, (%rdi); je back; ret. */
static void generated(void)
{
    static const char loop[] = "\x48\xff\xc0\x80\x3f\x00\x74\xf8\xc3";
    static char flag;
    void *const code =
        mmap(NULL, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    pthread_t thread;

    memcpy(code, loop, sizeof loop);
    (void)pthread_create(&thread, NULL, release, &flag);
    ((void (*)(char *))(uintptr_t)code)(&flag);
}

/* The tracer has the host make mprotect with code in the vDSO. This turns that call into getpid. */
static int patched(void)
{
    static const uint8_t jump[] = {0xeb, 0x3e}, call[] = {0xb0, SYS_getpid, 0x0f, 0x05, 0xeb, 0xbc};
    char *const code = memmem((void *)getauxval(AT_SYSINFO_EHDR), 4096, "\x0f\x05\x49\x94", 4);
    void *const page = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (code == NULL)
        return 2;
    memcpy(code + 0x40, call, sizeof call);
    memcpy(code, jump, sizeof jump);
    return mprotect(page, 4096, PROT_READ) != 0;
}

static void fault_32(void)
{
    (void)signal(SIGSEGV, _exit);
    __asm__ volatile("push $0x23; push $0; lretq");
}

static int memory(size_t size, size_t used)
{
    char *const bytes = mmap(NULL, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    for (size_t at = 0; at < used; at += 4096)
        bytes[at] = 1;
    return madvise(bytes, size, MADV_DONTFORK);
}

int main(int count, char **words)
{
    const char *const what = count > 1 ? words[1] : "";
    long getpid_32 = 20;

    if (strcmp(what, "mask") == 0)
        mask();
    else if (strcmp(what, "mark") == 0)
        mark();
    else if (strcmp(what, "bases") == 0)
        bases();
    else if (strcmp(what, "vsyscall") == 0)
        vsyscall();
    else if (strcmp(what, "generated") == 0)
        generated();
    else if (strcmp(what, "reserve") == 0)
        return memory(60ull << 30, 0);
    else if (strcmp(what, "fill") == 0)
        return memory(256u << 20, 256u << 20);
    else if (strcmp(what, "int80") == 0)
        __asm__ volatile("int $0x80" : "+a"(getpid_32));
    else if (strcmp(what, "fault32") == 0)
        fault_32();
    else if (strcmp(what, "patched") == 0)
        return patched();
    else if (strcmp(what, "empty") == 0)
        return (int)syscall(SYS_execve, words[0], NULL, NULL);
    else
        printf("%s %d %s\n", (char *)getauxval(AT_EXECFN), count,
               count > 1 ? words[count - 1] : "-");
    return 0;
}
#else
int main(void)
{
    return 0;
}
#endif
