/* Hot readings of the time-stamp counter, in code that a patch could break. usage: counter WAY */
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define READINGS          4000
#define PAGE              4096ul
#define EXPECT(condition) ((condition) ? (void)0 : (printf("line %d\n", __LINE__), exit(1)))

/* Each returns the counter, or 0 if the reading has changed anything else. `entered` is the
 * instruction after a reading, and joins rdx and rax. */
typedef uint64_t reader(void);
reader plain, with_core, careful, branching, twice, pausing, enters;
/* clang-format off */
__asm__(".pushsection .text\n.balign 4096\n"
        "plain: rdtsc\n"
        "entered: shl $32, %rdx; or %rdx, %rax; ret\n"
        "enters: mov $1, %edx; mov $2, %eax; jmp entered\n"
        "wrong: xor %eax, %eax; ret\n"
        "with_core: mov $-1, %rcx; rdtscp; shl $32, %rdx; or %rdx, %rax\n"
        "    test %rcx, %rcx; jnz wrong; ret\n"
        "careful: mov $-7, %rcx; mov %rcx, -8(%rsp); mov %rcx, -136(%rsp); stc; rdtsc\n"
        "    mov %rcx, %rsi; jnc wrong; cmp -8(%rsp), %rsi; jne wrong\n"
        "    cmp -136(%rsp), %rsi; jne wrong; jmp entered\n"
        "branching: rdtsc; jmp entered; .byte 0x11, 0x22\n"
        "twice: rdtsc; rdtsc; jmp entered; .byte 0x12, 0x22\n"
        "pausing: rdtsc; pause; jmp entered\n"
        ".balign 4096\n.popsection");
/* clang-format on */

static void heat(reader *ticks)
{
    uint64_t last = ticks();

    for (int i = 0; i < READINGS; i++) {
        const uint64_t now = ticks();
        EXPECT(now >= last + 40 && now - last < 100000000);
        last = now;
    }
    usleep(1);
}

static uint8_t *code_of_plain(void)
{
    return (uint8_t *)(uintptr_t)plain;
}

static void map_over_stub(void)
{
    const uint8_t *const jump = memchr(code_of_plain(), 0xe9, 2);
    int32_t distance;

    EXPECT(jump != NULL);
    memcpy(&distance, jump + 1, sizeof distance);
    void *const page = (void *)(((uintptr_t)jump + 5 + (uintptr_t)(intptr_t)distance) & -PAGE);
    EXPECT(mmap(page, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == page);
    memset(page, 0xcc, PAGE);
}

static void changes(void)
{
    int status = 1;

    heat(plain);
    if (fork() == 0) {
        map_over_stub();
        EXPECT(plain() != 0);
        _exit(0);
    }
    EXPECT(wait(&status) > 0 && status == 0);
    EXPECT(system("exit 0") == 0); /* Its child shares the memory. */
    heat(plain);
    EXPECT(mprotect(code_of_plain(), PAGE, PROT_READ | PROT_WRITE | PROT_EXEC) == 0);
    EXPECT(memcmp(code_of_plain(), "\x0f\x31", 2) == 0);
    memcpy(code_of_plain() + 2, (const uint8_t[]){0x31, 0xc0, 0xc3}, 3); /* return 0 */
    EXPECT(plain() == 0);
}

static volatile int total;

static void *add(void *unused)
{
    for (int i = 0; i < 1500; i++) {
        if (i % 50 == 0)
            usleep(100);
        if (i < 1100) { /* A young thread has no free readings. */
            (void)plain();
            continue;
        }
        const int before = total;
        (void)plain();
        total = before + 1;
    }
    return unused;
}

static void race(void)
{
    pthread_t other;

    EXPECT(pthread_create(&other, NULL, add, NULL) == 0);
    (void)add(NULL);
    EXPECT(pthread_join(other, NULL) == 0 && total == 800);
}

/* The atomic instruction gets breakpoints, and its bytes are a part of the jump. */
static void *add_atomically(void *unused)
{
    for (int i = 0; i < READINGS; i++) {
        __asm__ volatile("rdtsc; lock incl (%0)" : : "S"(&total) : "rax", "rdx", "memory", "cc");
        if (i % 400 == 0)
            usleep(100000);
    }
    return unused;
}

static void atomics(void)
{
    pthread_t other;

    EXPECT(pthread_create(&other, NULL, add_atomically, NULL) == 0);
    (void)add_atomically(NULL);
    EXPECT(pthread_join(other, NULL) == 0 && total == 2 * READINGS);
}

/* The tracer performs the first of these loops in one stop, and the second turn by turn. */
static void pauses(int in_one_stop)
{
    for (uint32_t turns = 1; turns < 60; turns += 3) {
        uint32_t left = turns;
        const uint64_t before = plain();
        if (in_one_stop)
            __asm__ volatile("1: pause; sub $1, %0; jne 1b" : "+a"(left) : : "cc", "memory");
        else
            __asm__ volatile("1: pause; nop; sub $1, %0; jne 1b" : "+a"(left) : : "cc", "memory");
        printf("%u ", (unsigned)(plain() - before) + left);
    }
    printf("\n");
}

int main(int count, char **words)
{
    const char *const way = count == 2 ? words[1] : "";

    if (strcmp(way, "shapes") == 0) {
        sleep(3); /* The counter then has more than 32 bits. */
        heat(plain);
        heat(with_core);
        heat(careful);
        heat(branching);
        EXPECT(enters() == 0x100000002);
    } else if (strcmp(way, "neighbours") == 0) {
        heat(twice);
        heat(pausing);
    } else if (strcmp(way, "changes") == 0) {
        changes();
    } else if (strcmp(way, "pauses") == 0) {
        usleep(1);
        pauses(1);
        pauses(0);
    } else if (strcmp(way, "race") == 0) {
        race();
    } else if (strcmp(way, "atomics") == 0) {
        atomics();
    } else {
        for (;; usleep(20000)) {
            for (int i = 0; i < 600; i++)
                total ^= (int)plain();
        }
    }
    return 0;
}
