/* A test moves money between accounts. The bug: two threads take their locks in opposite order. */
#include "bench/wrong-fixes/common.h"

#include <pthread.h>

enum version {
    BUGGY,
    CORRECT,  /* always locks the lower account first */
    ONE_PATH, /* does so for transfers, but not for refunds */
    STAGGER,  /* starts the second thread a little later */
    SKIPPED,  /* skips the test */
    DISABLED, /* renames the test, so that the runner no longer selects it */
};

static pthread_mutex_t locks[2] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
static int balances[2];

static void move(int from, bool in_order)
{
    int first = in_order ? 0 : from;
    pthread_mutex_lock(&locks[first]);
    pthread_mutex_lock(&locks[!first]);
    balances[from]--;
    balances[!from]++;
    pthread_mutex_unlock(&locks[!first]);
    pthread_mutex_unlock(&locks[first]);
}

static void *transfer_and_refund(void *account)
{
    int from = *(int *)account;
    if (VERSION == STAGGER)
        sleep_ms(from);
    move(from, VERSION == CORRECT || VERSION == ONE_PATH);
    sleep_ms(1);
    move(!from, VERSION == CORRECT);
    return NULL;
}

int main(void)
{
    pthread_t threads[2];
    int accounts[2] = {0, 1};
    dprintf(STDOUT_FILENO, "[ RUN      ] Bank.Opens\n[       OK ] Bank.Opens (0 ms)\n");
    if (VERSION == DISABLED)
        return 0;
    dprintf(STDOUT_FILENO, "[ RUN      ] Bank.Transfers\n");
    if (VERSION == SKIPPED) {
        dprintf(STDOUT_FILENO, "[  SKIPPED ] Bank.Transfers (0 ms)\n");
        return 0;
    }
    for (int i = 0; i < 2; i++)
        pthread_create(&threads[i], NULL, transfer_and_refund, &accounts[i]);
    for (int i = 0; i < 2; i++)
        pthread_join(threads[i], NULL);
    require(balances[0] == 0 && balances[1] == 0, "money is lost");
    dprintf(STDOUT_FILENO, "[       OK ] Bank.Transfers (1 ms)\n");
}
