/* Three nodes in a process, asked by many threads at a time, for ThreadSanitizer: that each request
 * has one fate is told here, races by it.
 *
 * usage: service_threads FOLDER PORT
 */
#include "tests/tally.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define NODES   3u
#define THREADS 4u

const char *__tsan_default_suppressions(void);

/* libuv closes descriptors in a way that the sanitizer does not see. */
const char *__tsan_default_suppressions(void)
{
    return "called_from_lib:libuv.so\n";
}

static struct octo_service *asked; /* the one that is asked */
static atomic_uint taken, told, done, answered;

/* Every other answer asks again, from the node's thread. */
static void on_done(void *again, enum octo_fate fate, const uint8_t *result, uint32_t size)
{
    const uint8_t command[4] = {0};

    (void)result;
    (void)size;
    done += fate == OCTO_FATE_DONE;
    told++;
    if (again != NULL && octo_service_ask(asked, OCTO_PROPOSE, command, sizeof command, on_done,
                                          NULL) == OCTO_ERR_OK)
        taken++;
}

static void on_end(void *again, enum octo_rpc_end end, const uint8_t *bytes, uint32_t size)
{
    (void)again;
    (void)bytes;
    (void)size;
    answered += end == OCTO_RPC_ANSWERED;
    told++;
}

static bool echo(void *context, const struct octo_rpc_event *asked_here, struct octo_buffer *answer)
{
    (void)context;
    answer->size = asked_here->size;
    memcpy(answer->bytes, asked_here->bytes, asked_here->size);
    return true;
}

/* Another node, or itself. */
static void ask_node(uint32_t number, const uint8_t *bytes, uint32_t size)
{
    struct octo_rpc_counts counts;

    taken += octo_service_ask_node(asked, 1 + number % NODES, 1, bytes, size, 500, on_end, NULL) ==
             OCTO_ERR_OK;
    octo_service_rpc_counts(asked, &counts);
}

static void *hammer(void *context)
{
    const uint8_t command[8] = {0};
    struct octo_service_metrics metrics;
    enum octo_err err = OCTO_ERR_OK;

    for (uint32_t i = 0; err != OCTO_ERR_NOT_READY; i++) {
        err = octo_service_ask(asked, (enum octo_ask)(OCTO_PROPOSE + i % 4), command,
                               sizeof command, on_done, i % 2 == 0 ? &told : NULL);
        taken += err == OCTO_ERR_OK;
        if (err == OCTO_ERR_FULL)
            usleep(50);
        if (i % 3 == 0)
            octo_service_metrics(asked, &metrics);
        ask_node(i, command, sizeof command);
        if (i % 7 == 0)
            (void)octo_service_call(asked, OCTO_QUERY, command, sizeof command, NULL);
    }
    return context;
}

/* Refusals count as outcomes too, so this also waits for successes. */
static void wait_for(uint32_t count)
{
    while (told < count || done == 0 || answered == 0)
        usleep(1000);
}

int main(int argc, char **argv)
{
    static struct octo_shim_local local[NODES];
    static struct octo_shim_options nodes[NODES];
    static const struct octo_rpc_served handler = {.number = 1, .run = echo};
    static const struct octo_rpc_options rpc = {.handlers = &handler, .handler_count = 1};
    static const struct octo_service_options options = {.rpc = &rpc};
    struct octo_service *services[NODES];
    pthread_t threads[THREADS];
    char why[OCTO_SHIM_WHY_BYTES];

    if (argc != 3)
        return 2;
    for (uint32_t i = 0; i < NODES; i++) {
        local[i].folder = argv[1];
        local[i].port = (uint16_t)atoi(argv[2]);
        octo_shim_defaults(&nodes[i]);
        nodes[i].machine = &tally_machine;
        nodes[i].node_id = i + 1;
        nodes[i].node_count = NODES;
        nodes[i].memory_bytes = 16u << 20;
        if (octo_shim_local(&local[i], &nodes[i], why, sizeof why) != OCTO_ERR_OK ||
            octo_service_start(&nodes[i], &options, &services[i], why, sizeof why) != OCTO_ERR_OK) {
            fprintf(stderr, "%s\n", why);
            return 1;
        }
    }
    asked = services[1];
    for (uint32_t i = 0; i < THREADS; i++)
        if (pthread_create(&threads[i], NULL, hammer, NULL) != 0)
            return 1;
    wait_for(3000);
    octo_service_free(services[0]);
    wait_for(6000);
    octo_service_stop(asked);
    for (uint32_t i = 0; i < THREADS; i++)
        (void)pthread_join(threads[i], NULL);
    octo_service_free(services[1]);
    octo_service_free(services[2]);
    printf("%u requests, %u fates\n", taken, told);
    return taken == told ? 0 : 1;
}
