/* Classic bugs of threads. The first argument names one, and a second corrects it. The program
 * exits with 1, or hangs, if the bug shows. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define ROUNDS 200

static bool corrected;
static pthread_mutex_t locks[2] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static volatile int counts[2], turn;
static volatile bool taken[2 * ROUNDS];
static atomic_int ticks;
static atomic_bool claimed[2 * ROUNDS];

static void opposite_order(int me)
{
    const int first = corrected ? 0 : me;

    for (int i = 0; i < ROUNDS; i++) {
        pthread_mutex_lock(&locks[first]);
        pthread_mutex_lock(&locks[!first]);
        counts[0]++;
        pthread_mutex_unlock(&locks[!first]);
        pthread_mutex_unlock(&locks[first]);
    }
}

static void split_update(int me)
{
    (void)me;
    for (int i = 0; i < ROUNDS; i++) {
        pthread_mutex_lock(&locks[0]);
        const int seen = counts[0];
        if (!corrected) {
            pthread_mutex_unlock(&locks[0]);
            pthread_mutex_lock(&locks[0]);
        }
        counts[0] = seen + 1;
        pthread_mutex_unlock(&locks[0]);
    }
}

static void check_then_act(int me)
{
    for (int i = 0; i < 2 * ROUNDS; i++) {
        if (corrected ? !atomic_exchange(&claimed[i], true) : !taken[i]) {
            counts[me]++;
            taken[i] = true;
        }
    }
}

static void lost_wake_up(int me)
{
    for (int i = 0; i < ROUNDS / 10; i++) {
        pthread_mutex_lock(&locks[0]);
        while (turn != me) {
            if (!corrected) {
                pthread_mutex_unlock(&locks[0]);
                pthread_mutex_lock(&locks[0]);
            }
            pthread_cond_wait(&changed, &locks[0]);
        }
        turn = !me;
        counts[0] += 10;
        pthread_mutex_unlock(&locks[0]);
        pthread_cond_broadcast(&changed);
    }
}

/* Each holds one lock for long enough. */
static void certain_deadlock(int me)
{
    pthread_mutex_lock(&locks[me]);
    usleep(200000);
    pthread_mutex_lock(&locks[!me]);
    pthread_mutex_unlock(&locks[!me]); /* A tail call would take this function off the stack. */
}

static void no_signal(int me)
{
    pthread_mutex_lock(&locks[me]);
    pthread_cond_wait(&(pthread_cond_t)PTHREAD_COND_INITIALIZER, &locks[me]);
}

/* One thread ticks every 2 ms, and the other prints how many ticks a call has taken at most. */
static void stalls(int me)
{
    for (int most = 0;; usleep(2000)) {
        const int before = atomic_fetch_add(&ticks, me);
        close(dup(1));
        if (me == 0 && ticks - before > most)
            printf("%d\n", most = ticks - before);
    }
}

static void (*chosen)(int me);

/* This is no bug. The function has an atomic instruction, and works at any address. */
void increment(volatile int *count);
__asm__(".text\n.type increment, @function\n"
        "increment: .cfi_startproc\n lock incl (%rdi)\n xor %eax, %eax\n ret\n .cfi_endproc\n"
        ".size increment, . - increment");

static void copied_code(int me)
{
    void (*function)(volatile int *) = increment;
    void *original;
    void *const copy = mmap(NULL, 4096, PROT_READ | PROT_WRITE,
                            MAP_ANONYMOUS | (me ? MAP_SHARED : MAP_PRIVATE), -1, 0);

    memcpy(&original, &function, sizeof original);
    memcpy(copy, original, 8);
    mprotect(copy, 4096, PROT_READ | PROT_EXEC);
    memcpy(&function, &copy, sizeof function);
    for (int round = 0; round < ROUNDS; round++)
        function(&counts[me]);
}

/* lock xadd %esi, (%rdi); mov %esi, %eax; ret */
static const unsigned char add_code[] = {0xf0, 0x0f, 0xc1, 0x37, 0x89, 0xf0, 0xc3};
static int (*add)(volatile int *count, int amount);

/* Only the last of the copies runs. The test knows its address. */
static void code_generate(void)
{
    char *code = mmap((void *)0x10000000, 4096, PROT_READ | PROT_WRITE | PROT_EXEC,
                      MAP_ANONYMOUS | MAP_PRIVATE | MAP_FIXED, -1, 0);

    for (int i = 0; i < 20; i++)
        memcpy(code += 16, add_code, sizeof add_code);
    memcpy(&add, &code, sizeof add);
}

/* The window is far from any system call. No breakpoint may be visible in the code. */
static void generated_code(int me)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    void *code;

    (void)me;
    pthread_once(&once, code_generate);
    memcpy(&code, &add, sizeof code);
    for (int i = 0; i < ROUNDS; i++) {
        if (i % 20 == 0)
            usleep(60000);
        for (volatile int work = 0; work < 1000; work++) {
        }
        const int seen = add(&counts[0], 0);
        if ((add(&counts[0], 1) != seen && !corrected) ||
            memcmp(code, add_code, sizeof add_code) != 0)
            _exit(1);
    }
}

static void *thread_main(void *me)
{
    chosen(me != NULL);
    return NULL;
}

int main(int count, char **words)
{
    static const struct {
        const char *name;
        void (*run)(int me);
    } bugs[] = {{"opposite-order", opposite_order},     {"split-update", split_update},
                {"check-then-act", check_then_act},     {"lost-wake-up", lost_wake_up},
                {"certain-deadlock", certain_deadlock}, {"no-signal", no_signal},
                {"copied-code", copied_code},           {"stalls", stalls},
                {"generated-code", generated_code}};
    pthread_t threads[2];

    corrected = count > 2;
    for (size_t i = 0; count > 1 && i < sizeof bugs / sizeof bugs[0]; i++)
        chosen = strcmp(words[1], bugs[i].name) == 0 ? bugs[i].run : chosen;
    if (chosen == NULL || pthread_create(&threads[0], NULL, thread_main, NULL) != 0 ||
        pthread_create(&threads[1], NULL, thread_main, threads) != 0)
        return 2;
    pthread_join(threads[0], NULL);
    pthread_join(threads[1], NULL);
    return counts[0] + counts[1] != 2 * ROUNDS;
}
