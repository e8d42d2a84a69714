/* A user's machine that is wrong in one way: the environment's OWN_FAULT says which. Sums, kept for
 * whoever adds to them.
 *
 *     command = sum u8 | amount u8      result = value u32 */
#include "sim/sim.h"
#include "tools/farm/farm.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define SUMS  8u
#define ROW   5u /* of a snapshot: sum, value */
#define LARGE (200u << 10)

struct sums {
    uint32_t values[SUMS];
    uint32_t commands;
};

static uint32_t everywhere;   /* one for all replicas */
static int *volatile nowhere; /* NULL */

static bool fault(const char *name)
{
    const char *text = getenv("OWN_FAULT");
    return text != NULL && strcmp(text, name) == 0;
}

static enum octo_err own_init(struct octo_machine_context *context)
{
    context->state =
        octo_alloc(context->allocator, fault("large") ? LARGE : (uint32_t)sizeof(struct sums));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    memset(context->state, 0, sizeof(struct sums));
    return OCTO_ERR_OK;
}

static void spring(const struct sums *sums)
{
    if (sums->commands != 20)
        return;
    if (fault("segfault"))
        *nowhere = 1;
    if (fault("abort"))
        abort();
    if (fault("assert"))
        octo_assert(sums->values[0] > 1000000);
    for (volatile int turn = 0; fault("hang"); turn = !turn) {
    }
}

static void own_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    struct sums *sums = context->state;
    uint32_t more = 0;

    if (size != 2 || command[0] >= SUMS)
        return;
    sums->commands++;
    spring(sums);
    if (fault("clock")) {
        struct timespec now;
        (void)clock_gettime(CLOCK_MONOTONIC, &now);
        more = (uint32_t)now.tv_nsec;
    }
    if (fault("global"))
        more = ++everywhere;
    if (fault("spills") && command[1] == 7)
        sums->values[(command[0] + 1u) % SUMS]++;
    sums->values[command[0]] += command[1] + more;
    octo_put_u32(result->bytes, sums->values[command[0]]);
    result->size = fault("long-result") ? result->capacity + 1 : 4;
}

static void own_query(const struct octo_machine_context *context, const uint8_t *command,
                      uint32_t size, struct octo_buffer *result)
{
    const struct sums *sums = context->state;

    (void)size;
    octo_put_u32(result->bytes, sums->values[command[0]] + fault("misreads"));
    result->size = 4;
}

static bool own_reads(const uint8_t *command, uint32_t size)
{
    return size == 2 && command[1] == 0;
}

static bool own_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                         struct octo_buffer *out)
{
    const struct sums *sums = context->state;

    out->size = 0;
    if (fault("stuck") || (fault("wants-room") && out->capacity < 480)) /* the second is lawful */
        return false;
    for (; *cursor <= SUMS && out->size + ROW <= out->capacity; ++*cursor, out->size += ROW) {
        out->bytes[out->size] = (uint8_t)*cursor;
        octo_put_u32(out->bytes + out->size + 1,
                     *cursor < SUMS ? sums->values[*cursor] : sums->commands);
    }
    return *cursor > SUMS;
}

static enum octo_err own_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                 uint32_t size, bool last)
{
    struct sums *sums = context->state;

    if (last && fault("refuses"))
        return OCTO_ERR_MALFORMED;
    for (; size >= ROW; size -= ROW, bytes += ROW) {
        if (bytes[0] < SUMS)
            sums->values[bytes[0]] = octo_get_u32(bytes + 1);
        else if (!fault("forgets"))
            sums->commands = octo_get_u32(bytes + 1);
    }
    return size == 0 ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

static uint64_t own_digest(const struct octo_machine_context *context)
{
    return octo_hash(context->state, sizeof(struct sums), 0);
}

static void own_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                       struct octo_buffer *command)
{
    (void)workload;
    command->bytes[0] = (uint8_t)(random % SUMS);
    command->bytes[1] = (uint8_t)(choice % 4 == 0 ? 0 : choice >> 8); /* 0: it only reads */
    command->size = 2;
}

/* ---- Its tests ------------------------------------------------------------------------------- */

struct asker {
    uint32_t asked, answered;
    uint8_t last[2];
};

/* What it is told of its last operation is so; amounts tell later ones from what was asked before.
 */
static void own_ask(const struct octo_client *client, uint64_t random, struct octo_buffer *command)
{
    struct asker *asker = client->state;

    octo_assert(client->number < client->count);
    octo_assert((asker->asked == 0) == (client->ended == OCTO_ASKED_NOTHING));
    octo_assert((client->ended == OCTO_ASKED_ANSWERED) == (client->answer != NULL));
    octo_assert(asker->asked == 0 ||
                (client->command_size == 2 && memcmp(client->command, asker->last, 2) == 0));
    octo_assert(client->answer == NULL || client->answer_size == 4);
    octo_assert(client->time > 1700000000 * OCTO_SECOND);
    command->bytes[0] = (uint8_t)(random % SUMS);
    command->bytes[1] = (uint8_t)(++asker->asked);
    command->size = 2;
    memcpy(asker->last, command->bytes, 2);
}

/* The same sums, but for one amount. */
static void model_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    struct sums *sums = context->state;

    sums->values[command[0]] += command[1];
    if (size == 2 && command[1] == 7 && fault("model"))
        sums->values[command[0]]--;
    octo_put_u32(result->bytes, sums->values[command[0]]);
    result->size = 4;
}

static const struct octo_machine model = {.name = "model", .init = own_init, .apply = model_apply};

static const struct octo_machine_tests tests = {
    .size = sizeof tests,
    .ask = own_ask,
    .client_bytes = sizeof(struct asker),
    .model = &model,
    .memory_bytes = 256 << 10,
};

static void own_part(const uint8_t *command, uint32_t size, struct octo_buffer *part)
{
    (void)size;
    part->size = (uint32_t)snprintf((char *)part->bytes, part->capacity, "sum %u", command[0]);
}

/* A single one. */
static void one_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    uint32_t *sum = context->state;

    *sum += command[1];
    if (size == 2 && command[1] == 7 && fault("part"))
        ++*sum;
    octo_put_u32(result->bytes, *sum);
    result->size = 4;
}

static const struct octo_machine one = {.name = "one", .init = own_init, .apply = one_apply};
static const struct octo_machine_tests apart = {
    .size = sizeof apart, .model = &one, .part = own_part};

static uint32_t own_reached(const struct octo_applied *applied)
{
    return applied->command != NULL && applied->command[1] == 7;
}

static const struct octo_machine_tests alone = {.size = sizeof alone,
                                                .part = own_part,
                                                .marks = {"seven-added", "never-at-all"},
                                                .reached = own_reached};

int main(int argc, char **argv)
{
    const bool queries = fault("queries") || fault("misreads");

    if (fault("asks") || fault("model"))
        octo_machine_tests_use(&tests);
    if (fault("part") || queries)
        octo_machine_tests_use(&apart);
    if (fault("alone") || fault("spills"))
        octo_machine_tests_use(&alone);
    struct octo_machine own = {
        .name = "sums",
        .version = 1,
        .init = own_init,
        .apply = own_apply,
        .query = fault("query") || queries ? own_query : NULL,
        .reads = queries ? own_reads : NULL,
        .snapshot = own_snapshot,
        .restore = own_restore,
        .digest = own_digest,
        .sample = own_sample,
    };
    octo_farm_use();
    return octo_sim_main(argc, argv, &own);
}
