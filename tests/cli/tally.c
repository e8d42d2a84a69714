/* A node whose state is one number, for the tests of upgrades (test_upgrade.py).
 *
 * usage: octo-tally ID COUNT PORT FOLDER VERSION OLDEST [defer] [restore FILE]
 *
 * Each line of standard input is answered with one line:
 *
 *     +   adds 1                          ?   reads the number
 *     *   doubles it, from version 2 on   l   reads it from this node alone
 *
 * With an OLDEST of 0, the program ignores the version in force, as if only its number was raised.
 * Otherwise, a snapshot of version 2 has a second word, and restore insists on the right size. */
#include "shim/shim.h"

#include <stdio.h>
#include <stdlib.h>

static struct octo_machine tally;

static uint32_t version_of(const struct octo_machine_context *context)
{
    return tally.version_oldest != 0 ? context->version : tally.version;
}

static uint32_t snapshot_bytes(const struct octo_machine_context *context)
{
    return tally.version_oldest != 0 && context->version >= 2 ? 16 : 8;
}

static enum octo_err tally_init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, 8);
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    octo_put_u64(context->state, 0);
    return OCTO_ERR_OK;
}

static void tally_query(const struct octo_machine_context *context, const uint8_t *command,
                        uint32_t size, struct octo_buffer *result)
{
    (void)command;
    (void)size;
    result->size = 8;
    memcpy(result->bytes, context->state, 8);
}

static void tally_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    const uint64_t number = octo_get_u64(context->state);

    if (size == 1 && *command == '+')
        octo_put_u64(context->state, number + 1);
    if (size == 1 && *command == '*' && version_of(context) >= 2)
        octo_put_u64(context->state, number * 2);
    tally_query(context, command, size, result);
}

static bool tally_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                           struct octo_buffer *out)
{
    out->size = 0;
    if (out->capacity < 16)
        return false;
    out->size = snapshot_bytes(context);
    memset(out->bytes, 0, out->size);
    memcpy(out->bytes, context->state, 8);
    *cursor = 1;
    return true;
}

static enum octo_err tally_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                   uint32_t size, bool last)
{
    (void)last;
    if (size != snapshot_bytes(context))
        return size == 0 ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
    memcpy(context->state, bytes, 8);
    return OCTO_ERR_OK;
}

static uint64_t tally_digest(const struct octo_machine_context *context)
{
    return octo_hash(context->state, 8, 0);
}

static void serve(struct octo_service *service)
{
    char line[16];

    while (fgets(line, sizeof line, stdin) != NULL) {
        uint8_t number[8];
        struct octo_buffer result = {.bytes = number, .capacity = sizeof number};
        const enum octo_ask ask = line[0] == 'l'   ? OCTO_QUERY_STALE
                                  : line[0] == '?' ? OCTO_QUERY
                                                   : OCTO_PROPOSE;
        const enum octo_fate fate = octo_service_call(service, ask, (uint8_t *)line, 1, &result);
        if (fate == OCTO_FATE_DONE)
            printf("%llu\n", (unsigned long long)octo_get_u64(number));
        else
            puts(octo_fate_word(fate));
        fflush(stdout);
    }
}

int main(int argc, char **argv)
{
    if (argc < 7)
        return 2;
    struct octo_shim_local local = {.folder = argv[4], .port = (uint16_t)atoi(argv[3])};
    struct octo_shim_options options;
    struct octo_shim_backup told;
    struct octo_service *service = NULL;
    char why[OCTO_SHIM_WHY_BYTES];

    tally = (struct octo_machine){.name = "tally",
                                  .version = (uint32_t)atoi(argv[5]),
                                  .version_oldest = (uint32_t)atoi(argv[6]),
                                  .init = tally_init,
                                  .apply = tally_apply,
                                  .query = tally_query,
                                  .snapshot = tally_snapshot,
                                  .restore = tally_restore,
                                  .digest = tally_digest};
    octo_shim_defaults(&options);
    options.machine = &tally;
    options.node_id = (octo_node_id)atoi(argv[1]);
    options.node_count = (uint32_t)atoi(argv[2]);
    options.memory_bytes = 16u << 20;
    options.request_timeout_ms = 60000;
    options.defer_upgrade = argc > 7 && strcmp(argv[7], "defer") == 0;
    enum octo_err err = octo_shim_local(&local, &options, why, sizeof why);
    if (err == OCTO_ERR_OK && strcmp(argv[argc - 2], "restore") == 0)
        err = octo_shim_restore(&options, argv[argc - 1], &told, why, sizeof why);
    if (err == OCTO_ERR_OK)
        err = octo_service_start(&options, NULL, &service, why, sizeof why);
    if (err != OCTO_ERR_OK) {
        fprintf(stderr, "%s\n", why);
        return 1;
    }
    serve(service);
    octo_service_free(service);
    return 0;
}
