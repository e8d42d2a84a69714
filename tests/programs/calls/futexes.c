/* Futexes in shared memory, and locks whose owner dies. */
#include "tests/programs/calls/calls.h"

#include <linux/futex.h>
#include <sys/mman.h>

#define PAGE 4096L
#define BOTH (PROT_READ | PROT_WRITE)

/* LOCKED prints the error that a function of pthreads returns. */
#define LOCKED(expression) printf("%s: %s\n", #expression, strerrorname_np(expression))

static long futex(uint32_t *word, int operation, uint32_t value, long count, uint32_t *second,
                  uint32_t third)
{
    return syscall(SYS_futex, word, operation, value, count, second, third);
}

/* Returns how many wait at a word, once there are `least`. Requeueing to itself moves nobody. */
static long waiters(uint32_t *word, long least)
{
    long count;

    while ((count = futex(word, FUTEX_REQUEUE, 0, 99, word, 0)) >= 0 && count < least)
        nap(1);
    return count;
}

static pid_t waiter(uint32_t *word)
{
    const pid_t child = fork();

    if (child == 0)
        _exit((int)futex(word, FUTEX_WAIT, *word, 0, NULL, 0));
    return child;
}

static void keys(void)
{
    const int file = open("words", O_RDWR | O_CREAT, 0600);

    SHOW(ftruncate(file, 2 * PAGE));
    uint32_t *const whole = mmap(NULL, 2 * PAGE, BOTH, MAP_SHARED, file, 0);
    uint32_t *const second = whole + PAGE / 4,
                    *part = mmap(NULL, PAGE, BOTH, MAP_SHARED, file, PAGE);
    const pid_t child = waiter(second);
    SHOW(waiters(part, 1));
    SHOW(futex(whole, FUTEX_WAKE, 1, 0, NULL, 0));
    SHOW(futex(second, FUTEX_WAKE_PRIVATE, 1, 0, NULL, 0));
    SHOW(mmap(second, PAGE, BOTH, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == second);
    SHOW(futex(second, FUTEX_WAKE, 1, 0, NULL, 0));
    SHOW(mremap(part, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, whole) == whole);
    SHOW(futex(part, FUTEX_WAKE, 1, 0, NULL, 0));
    SHOW(futex(whole, FUTEX_WAKE, 1, 0, NULL, 0));
    SHOW(ended(child));
}

static void *thread_wait(void *word)
{
    return (void *)futex(word, FUTEX_WAIT, 0, 0, NULL, 0);
}

static void operations(void)
{
    uint32_t *const words = mmap(NULL, PAGE, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0), own = 0;
    const pid_t children[] = {waiter(words), waiter(words), waiter(words)};
    pthread_t thread;

    SHOW(waiters(words, 3));
    SHOW(futex(words, FUTEX_CMP_REQUEUE, 0, 2, words + 1, 7));
    SHOW(futex(words, FUTEX_CMP_REQUEUE, 0, -1, words + 1, 0));
    SHOW(futex(words, FUTEX_CMP_REQUEUE, 0, 2, words + 1, 0));
    SHOW(futex(words, FUTEX_WAKE_OP, 9, 9, words + 1,
               FUTEX_OP(FUTEX_OP_ADD, 5, FUTEX_OP_CMP_GT, 0)));
    SHOW(futex(words, FUTEX_WAKE_OP, 9, 9, words + 1,
               FUTEX_OP((FUTEX_OP_OR + 8u), 4, FUTEX_OP_CMP_EQ, 5)));
    SHOW(words[1]);
    SHOW(ended(children[0]) + ended(children[1]) + ended(children[2]));
    SHOW(futex(words, FUTEX_WAKE_OP, 1, 1, words + 1, FUTEX_OP(7, 0, 0, 0)));
    SHOW(futex(words, FUTEX_WAKE | FUTEX_CLOCK_REALTIME, 1, 0, NULL, 0));
    SHOW(futex(words, 77, 1, 0, NULL, 0));
    SHOW(futex(words, FUTEX_UNLOCK_PI, 0, 0, NULL, 0));
    SHOW(futex(words, FUTEX_TRYLOCK_PI, 0, 0, NULL, 0));
    SHOW(futex(words, FUTEX_LOCK_PI, 0, 0, NULL, 0));
    SHOW(futex(words, FUTEX_UNLOCK_PI, 0, 0, NULL, 0) || words[0]);

    pthread_create(&thread, NULL, thread_wait, &own);
    SHOW(waiters(&own, 1));
    SHOW(futex(&own, FUTEX_WAKE_PRIVATE, 1, 0, NULL, 0));
    SHOW(futex(&own, FUTEX_WAKE, 1, 0, NULL, 0));
    pthread_join(thread, NULL);
}

/* ---- Robust mutexes -------------------------------------------------------------------------- */

enum death { UNLOCKS, EXITS, IS_KILLED, EXECUTES, THREAD_EXITS, DEATHS };

struct shared {
    pthread_mutex_t mutexes[2];
    volatile bool held;
    enum death death;
};

/* The owner dies only once another process waits for its lock. */
static void *owner_run(void *context)
{
    struct shared *const shared = context;
    const volatile uint32_t *const word = (const uint32_t *)&shared->mutexes[0];

    pthread_mutex_lock(&shared->mutexes[0]);
    pthread_mutex_lock(&shared->mutexes[1]);
    shared->held = true;
    while ((*word & FUTEX_WAITERS) == 0)
        nap(1);
    nap(2);
    if (shared->death == UNLOCKS) {
        pthread_mutex_unlock(&shared->mutexes[1]);
        pthread_mutex_unlock(&shared->mutexes[0]);
    } else if (shared->death == EXITS) {
        _exit(0);
    } else if (shared->death == IS_KILLED) {
        kill(getpid(), SIGKILL);
    } else if (shared->death == EXECUTES) {
        execl("/bin/sleep", "sleep", "60", NULL);
    }
    return NULL;
}

static pid_t owner_start(struct shared *shared)
{
    const pid_t child = fork();
    pthread_t thread;

    if (child != 0)
        return child;
    if (shared->death == THREAD_EXITS)
        pthread_create(&thread, NULL, owner_run, shared);
    else
        owner_run(shared);
    for (;;)
        pause();
}

static void robust(int protocol, enum death death)
{
    struct shared *const shared = mmap(NULL, PAGE, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pthread_mutexattr_t kind;

    printf("protocol %d, death %d\n", protocol, death);
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST);
    pthread_mutexattr_setprotocol(&kind, protocol);
    LOCKED(pthread_mutex_init(&shared->mutexes[0], &kind));
    LOCKED(pthread_mutex_init(&shared->mutexes[1], &kind));
    shared->death = death;
    const pid_t child = owner_start(shared);
    while (!shared->held)
        nap(1);
    const struct timespec limit = {time(NULL) + 30, 0};
    for (pthread_mutex_t *mutex = shared->mutexes; mutex < shared->mutexes + 2; mutex++) {
        LOCKED(pthread_mutex_timedlock(mutex, &limit));
        LOCKED(pthread_mutex_consistent(mutex));
        LOCKED(pthread_mutex_unlock(mutex));
    }
    kill(child, SIGKILL);
    ended(child);
}

void test_futexes(void)
{
    void *head = NULL;
    size_t size = 0;

    keys();
    operations();
    SHOW(syscall(SYS_get_robust_list, 0, &head, &size));
    SHOW(size + (head != NULL));
    SHOW(syscall(SYS_set_robust_list, head, size + 1));
    for (enum death death = 0; death < DEATHS; death++) {
        robust(PTHREAD_PRIO_NONE, death);
        robust(PTHREAD_PRIO_INHERIT, death);
    }
}
