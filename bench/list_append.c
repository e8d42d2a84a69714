/* The CPU time that the list-append checker takes for the histories of simulated stores.
 *
 * usage: octo-bench-list-append
 */
#include "bench/append_store.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define TRANSACTIONS  100000u
#define SCRATCH_BYTES (256u << 20)

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    abort();
}

static uint64_t spent_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static void measure(struct store_options options)
{
    static const char *const levels[] = {"", "read-committed", "snapshot-isolation", "serializable",
                                         "strict-serializable"};
    struct store store = store_run(options);
    void *memory = aligned_alloc(64, SCRATCH_BYTES);
    struct octo_ops_finding finding;
    struct octo_arena scratch;

    octo_arena_init(&scratch, memory, SCRATCH_BYTES);
    const uint64_t start_ns = spent_ns();
    octo_check_list_append(&store.history,
                           &(struct octo_ops_options){.isolation = OCTO_STRICT_SERIALIZABLE},
                           scratch, &finding);
    const uint64_t used_ns = spent_ns() - start_ns;
    octo_assert(finding.verdict != OCTO_OPS_UNDECIDED);
    printf("%-20s %7u %5u %7u %9u %6.0f  %s", levels[options.isolation], options.clients,
           options.keys, options.key_appends, finding.checked, (double)used_ns / 1e6,
           finding.anomaly != NULL ? finding.anomaly : "valid");
    if (finding.cycle)
        printf(", a cycle of %u", finding.citation_count);
    printf("\n");
    free(memory);
    store_release(&store);
}

int main(int argc, char **argv)
{
    static const struct store_options loads[] = {
        {.clients = 10, .keys = 20, .key_appends = 32},
        {.clients = 1000, .keys = 2000, .key_appends = 32},
        {.clients = 4, .keys = 3, .key_appends = 1000},
    };

    if (argc > 1) {
        const bool help = strcmp(argv[1], "--help") == 0;
        fprintf(
            help ? stdout : stderr,
            "usage: %s\n\nTimes the checker of list-append histories.\nIt takes no arguments.\n",
            argv[0]);
        return help ? 0 : 2;
    }
    printf("%u transactions, checked for strict serializability\n", TRANSACTIONS);
    printf("%-20s %7s %5s %7s %9s %6s  %s\n", "store", "clients", "keys", "appends", "committed",
           "CPU ms", "verdict");
    for (size_t i = 0; i < sizeof loads / sizeof loads[0]; i++) {
        struct store_options options = loads[i];
        options.transactions = TRANSACTIONS;
        for (options.isolation = OCTO_READ_COMMITTED; options.isolation <= OCTO_STRICT_SERIALIZABLE;
             options.isolation++)
            measure(options);
    }
    return 0;
}
