/* A node whose state is a sum, and whose state machine has mistakes (test_divergence.py).
 *
 * usage: octo-faulty-machine ID PORT FOLDER VERSION [WORD]...
 *
 *     miscounts      the command "7" adds 8
 *     crashes        the command "0" kills the process
 *     stores         the callback NAME fails while the file `broken-NAME-ID` exists, and compact is
 *                    slow while `broken-slow-ID` does
 *     stop, alarm    these set digest_check
 *     restore FILE   the node is first restored from this backup
 *
 * Each line of standard input has a digit to add, and is answered with the sum. */
#include "shim/shim.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char **words;

struct sum_machine {
    struct octo_machine machine;
    octo_node_id node;
};

static bool given(const char *word)
{
    for (char **at = words; *at != NULL; at++) {
        if (strcmp(*at, word) == 0)
            return true;
    }
    return false;
}

static bool broken(const struct octo_machine_context *context, const char *call)
{
    char name[32];

    (void)snprintf(name, sizeof name, "broken-%s-%u", call,
                   ((const struct sum_machine *)context->machine)->node);
    return given("stores") && access(name, F_OK) == 0;
}

static enum octo_err sum_init(struct octo_machine_context *context)
{
    uint64_t *sum = context->state = octo_alloc(context->allocator, sizeof *sum);

    if (broken(context, "init"))
        return OCTO_ERR_IO;
    if (sum != NULL)
        *sum = 0;
    return sum != NULL ? OCTO_ERR_OK : OCTO_ERR_FULL;
}

static void sum_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    uint64_t *sum = context->state;
    const uint32_t digit = size == 1 ? *command % 16u : 0;

    if (digit == 0 && given("crashes"))
        (void)raise(SIGKILL); /* No handler could help with this signal, and it leaves no core. */
    *sum += digit + (digit == 7 && given("miscounts"));
    if (broken(context, "apply")) {
        *sum += 100;
        context->failure = OCTO_ERR_IO;
    }
    result->size = (uint32_t)sprintf((char *)result->bytes, "%llu", (unsigned long long)*sum);
}

static bool sum_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                         struct octo_buffer *out)
{
    if (broken(context, "snapshot")) {
        octo_machine_fail(context, OCTO_ERR_IO);
        return true;
    }
    out->size = out->capacity < sizeof(uint64_t) ? 0 : sizeof(uint64_t);
    memcpy(out->bytes, context->state, out->size);
    *cursor = out->size;
    return out->size != 0;
}

static enum octo_err sum_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                 uint32_t size, bool last)
{
    (void)last;
    if (broken(context, "restore"))
        return OCTO_ERR_NO_SPACE;
    if (size == sizeof(uint64_t))
        memcpy(context->state, bytes, size);
    return OCTO_ERR_OK;
}

static void sum_compact(struct octo_machine_context *context)
{
    if (broken(context, "slow"))
        (void)poll(NULL, 0, 60); /* This is longer than a heartbeat interval. */
    if (broken(context, "compact")) {
        *(uint64_t *)context->state /= 2;
        context->failure = OCTO_ERR_IO;
    }
}

static uint64_t sum_digest(const struct octo_machine_context *context)
{
    return *(const uint64_t *)context->state;
}

static void on_ended(void *context, enum octo_err reason, const char *why)
{
    (void)context;
    if (reason == OCTO_ERR_DIVERGED)
        fprintf(stderr, "ended as diverged: %s\n", why);
}

int main(int argc, char **argv)
{
    static struct sum_machine sum_machine = {.machine = {.name = "sum",
                                                         .init = sum_init,
                                                         .apply = sum_apply,
                                                         .snapshot = sum_snapshot,
                                                         .restore = sum_restore,
                                                         .compact = sum_compact,
                                                         .digest = sum_digest,
                                                         .version_oldest = 1}};
    static struct octo_shim_local local;
    struct octo_shim_options options = {.machine = &sum_machine.machine,
                                        .node_count = 3,
                                        .memory_bytes = 16u << 20,
                                        .election_timeout_ms = 100,
                                        .request_timeout_ms = 60000};
    struct octo_shim_backup backup;
    struct octo_service *service;
    char why[OCTO_SHIM_WHY_BYTES];
    char line[24];

    if (argc < 5)
        return 2;
    words = argv + 5;
    options.node_id = (octo_node_id)atoi(argv[1]);
    local.port = (uint16_t)atoi(argv[2]);
    local.folder = argv[3];
    sum_machine.machine.version = (uint32_t)atoi(argv[4]);
    sum_machine.node = options.node_id;
    options.digest_check = given("stop")    ? OCTO_DIGEST_STOP
                           : given("alarm") ? OCTO_DIGEST_ALARM
                                            : OCTO_DIGEST_DEFAULT;
    if (octo_shim_local(&local, &options, why, sizeof why) != OCTO_ERR_OK ||
        (given("restore") &&
         octo_shim_restore(&options, argv[argc - 1], &backup, why, sizeof why) != OCTO_ERR_OK) ||
        octo_service_start(&options, &(struct octo_service_options){.ended = on_ended}, &service,
                           why, sizeof why) != OCTO_ERR_OK) {
        fprintf(stderr, "%s\n", why);
        return 1;
    }
    while (fgets(line, sizeof line, stdin) != NULL) {
        struct octo_buffer sum = {.bytes = (uint8_t *)line, .capacity = sizeof line};
        const enum octo_fate fate = octo_service_call(service, OCTO_PROPOSE, sum.bytes, 1, &sum);
        printf("%.*s\n", fate == OCTO_FATE_DONE ? (int)sum.size : 0, line);
        fflush(stdout);
    }
    octo_service_free(service);
    return 0;
}
