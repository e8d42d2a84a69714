#include "sim/results/cost.h"

#include "kernel/kernel.h"

#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>

#define SEARCHED_ROWS 64u

struct cost_account *cost_open(void)
{
    struct cost_account *const account = mmap(NULL, sizeof *account, PROT_READ | PROT_WRITE,
                                              MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (account == MAP_FAILED)
        return NULL;
    account->opened_ns = cost_total_ns();
    for (size_t table = 0; table < COST_TABLES; table++)
        account->rows[table][COST_ROWS].names = (struct cost_names){.name = "(others)"};
    return account;
}

void cost_close(struct cost_account *account)
{
    (void)munmap(account, sizeof *account);
}

struct cost_row *cost_row(struct cost_account *account, enum cost_table table, uint64_t key)
{
    key |= 1ull << 63;
    for (uint64_t i = 0; i < SEARCHED_ROWS; i++) {
        struct cost_row *const row = &account->rows[table][(key + i) % COST_ROWS];
        uint64_t found = 0;
        if (atomic_compare_exchange_strong(&row->key, &found, key) || found == key)
            return row;
    }
    return &account->rows[table][COST_ROWS];
}

uint64_t cost_own_ns(void)
{
    struct timespec time = {0};

    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_nsec;
}

static uint64_t usage_ns(const struct rusage *usage)
{
    return (uint64_t)(usage->ru_utime.tv_sec + usage->ru_stime.tv_sec) * OCTO_SECOND +
           (uint64_t)(usage->ru_utime.tv_usec + usage->ru_stime.tv_usec) * 1000;
}

uint64_t cost_total_ns(void)
{
    struct rusage own, children;

    if (getrusage(RUSAGE_SELF, &own) != 0 || getrusage(RUSAGE_CHILDREN, &children) != 0)
        return 0;
    return usage_ns(&own) + usage_ns(&children);
}

uint64_t *cost_unwaited_ns(void)
{
    static uint64_t tally;

    return &tally;
}

pid_t cost_wait(pid_t process, int *status)
{
    struct rusage used = {0}, before = {0}, after = {0};

    (void)getrusage(RUSAGE_CHILDREN, &before);
    const pid_t waited = wait4(process, status, __WALL, &used);
    if (waited > 0 && !WIFSTOPPED(*status) && getrusage(RUSAGE_CHILDREN, &after) == 0 &&
        usage_ns(&after) == usage_ns(&before))
        *cost_unwaited_ns() += usage_ns(&used);
    return waited;
}

void cost_confirmation_add(struct cost_account *account, uint64_t before_ns)
{
    if (account == NULL)
        return;
    account->confirmed_ns += cost_total_ns() - before_ns;
    account->confirmations++;
}
