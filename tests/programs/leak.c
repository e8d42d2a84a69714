/* This lets the host into a run: it passes a random number of the processor to a system call. It
 * does not ask cpuid, and it hides rdrand in the operand of a `mov`, where no patch can be. */
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

static void wait_for_ever(int signal)
{
    if (signal != 0)
        puts("no RDRAND");
    for (;;)
        pause();
}

int main(void)
{
    unsigned number = 0;

    signal(SIGILL, wait_for_ever);
#ifdef __x86_64__
    __asm__ volatile("1: jc 2f; jnc 2f; .byte 0xb8; 2: rdrand %0; nop; jnc 1b"
                     : "=a"(number)
                     :
                     : "cc");
#endif
    getpriority(PRIO_PROCESS, number);
    wait_for_ever(0);
}
