/* Threads that wait without sleeping. The argument names the way. Each prints what depends on where
 * it was stopped. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

#define ROUNDS 3

static atomic_int round_ended;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static long now(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000 + time.tv_nsec;
}

static void *rounds_end(void *unused)
{
    for (int round = 1; round <= ROUNDS; round++) {
        usleep(30000);
        round_ended = round;
    }
    return unused;
}

static unsigned long counting(int round)
{
    unsigned long turns = 0;

    while (round_ended < round)
        turns++;
    return turns;
}

/* No two turns take the same path. */
static unsigned long irregular(int round)
{
    unsigned long random = 1, sum = 0;

    while (round_ended < round) {
        random = random * 6364136223846793005u + 1;
        if (random >> 63 != 0) {
            pthread_mutex_lock(&lock);
            sum += random >> 60;
            pthread_mutex_unlock(&lock);
        }
    }
    return sum;
}

/* A turn has thousands of instructions, in functions that are called at different rates. */
static __attribute__((noinline)) unsigned long mixed(unsigned long value, int depth)
{
    for (volatile int i = 0; depth > 0 && i < 4; i++)
        value = mixed(value + 1, depth - 1) * 3;
    return value;
}

static unsigned long lengthy(int round)
{
    unsigned long value = 0;

    while (round_ended < round)
        value = mixed(value, 3);
    return value;
}

static unsigned long spinning(int round)
{
    while (round_ended < round)
        _mm_pause();
    return 0;
}

static unsigned long reading(int round)
{
    unsigned long turns = 0;

    for (const long end = now() + round * 100000000L; now() < end;)
        turns++;
    return turns;
}

static unsigned long stamping(int round)
{
    unsigned long turns = 0;

    for (const unsigned long long end = __rdtsc() + (unsigned)round * 200000000ull;
         __rdtsc() < end;)
        turns++;
    return turns;
}

static unsigned long yielding(int round)
{
    unsigned long turns = 0;

    for (const long end = now() + round * 100000000L; now() < end; turns++)
        sched_yield();
    return turns;
}

/* This doubles the number of pauses until they take a microsecond. */
static unsigned long calibrating(int round)
{
    unsigned long count = (unsigned)round;

    for (const long start = now(); now() - start < 1000; count *= 2) {
        for (unsigned long i = 0; i < count; i++)
            _mm_pause();
    }
    return count;
}

/* This doubles an amount of plain work until one measurement of it exceeds a microsecond. */
static unsigned long measuring(int round)
{
    unsigned long count = (unsigned)round;

    for (long taken = 0; taken <= 1000; count *= 2) {
        const long start = now();
        for (volatile unsigned long i = 0; i < count; i++) {
        }
        taken = now() - start;
    }
    return count;
}

static unsigned long computing_for(unsigned long steps)
{
    unsigned long value = 1;

    for (unsigned long i = 0; i < steps; i++)
        value = value * 6364136223846793005u + (value >> 32);
    return value + (unsigned)round_ended;
}

static unsigned long computing(int round)
{
    return computing_for((unsigned)round * 10000000ul);
}

static unsigned long overworking(int round)
{
    return computing_for((unsigned)round * 1000000000000ul);
}

/* The comparisons of these two set the same flags in every turn. */
static unsigned long floating(int round)
{
    const double end = round == 1 ? atof(getenv("TURNS")) : 0;
    double sum = 0;

    for (double turn = 0; turn < end; turn++)
        sum = sum / 3 + turn;
    return (unsigned long)sum;
}

static unsigned long striding(int round)
{
    const unsigned long end = round == 1 ? strtoul(getenv("TURNS"), NULL, 10) * 256 : 0;
    unsigned long sum = 0;

    for (unsigned long at = 0; at < end; at += 256)
        sum = sum / 3 + at;
    return sum;
}

/* During the slow part of a turn, where a timer mostly stops it, only memory has its progress. */
static unsigned long hiding(int round)
{
    unsigned long left = round == 1 ? strtoul(getenv("TURNS"), NULL, 10) * 256 : 256;

    __asm__ volatile("1: xor %%eax, %%eax; .rept 100; nop; .endr;"
                     "subq $256, %0; mov %0, %%rax; jnz 1b"
                     : "+m"(left)
                     :
                     : "rax", "cc");
    return left;
}

/* Without TURNS this waits. With it, the same instructions count down and end by themselves. */
static unsigned long ambiguous(int round)
{
    const char *const turns = getenv("TURNS");
    volatile long left = turns != NULL ? atol(turns) : 1, stride = turns != NULL, made = 0;

    for (; round_ended < round && left > 0; left -= stride)
        made++;
    return (unsigned long)made;
}

/* This polls two queues in turn, with the same code. A register says which. */
static volatile unsigned long polls[2];

static unsigned long alternating(int round)
{
    const long turns = atol(getenv("TURNS"));

    for (register long queue __asm__("rbx") = 0; round == 1 && round_ended < round; queue ^= 1) {
        for (long i = 0; i < turns && round_ended < round; i++) {
            __asm__ volatile("" : "+r"(queue));
            polls[queue]++;
        }
    }
    return polls[0] * 1000000 + polls[1];
}

/* Here each queue has a loop of its own, and the second takes nearly all the time. */
static unsigned long phased(int round)
{
    const long turns = atol(getenv("TURNS"));

    while (round == 1 && round_ended < round) {
        for (long i = 0; i < turns && round_ended < round; i++)
            polls[0]++;
        for (long i = 0; i < 1000 * turns && round_ended < round; i++)
            polls[1] += 3;
    }
    return polls[0] * 1000000 + polls[1];
}

int main(int count, char **words)
{
    static const struct {
        const char *name;
        unsigned long (*wait)(int round);
    } ways[] = {{"counting", counting},
                {"lengthy", lengthy},
                {"irregular", irregular},
                {"spinning", spinning},
                {"reading", reading},
                {"stamping", stamping},
                {"yielding", yielding},
                {"calibrating", calibrating},
                {"measuring", measuring},
                {"computing", computing},
                {"overworking", overworking},
                {"floating", floating},
                {"striding", striding},
                {"ambiguous", ambiguous},
                {"hiding", hiding},
                {"alternating", alternating},
                {"phased", phased}};
    pthread_t other;

    for (size_t i = 0; count == 2 && i < sizeof ways / sizeof ways[0]; i++) {
        if (strcmp(words[1], ways[i].name) != 0 ||
            pthread_create(&other, NULL, rounds_end, NULL) != 0)
            continue;
        for (int round = 1; round <= ROUNDS; round++)
            printf("round %d: %lu\n", round, ways[i].wait(round));
        return 0;
    }
    return 2;
}
