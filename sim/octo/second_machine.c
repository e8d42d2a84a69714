/* Some default seeds run this state machine in place of the key-value store, as a user of the
 * library would run theirs. It has leases that end by a timer, and a query that depends on time.
 *
 *     command = op u8 | name u8 | milliseconds u16
 *     result  = fencing number u64 | nanoseconds left u64 | leases that have ended u64
 *
 * The fencing number is 0 for a free name. An invalid command has an empty result. */
#include "sim/octo/replicas.h"

#define NAMES         40u /* The snapshot is longer than the smallest block. */
#define COMMAND_BYTES 4u
#define RESULT_BYTES  24u
#define WORDS         (sizeof(struct leases) / sizeof(uint64_t))

enum { ACQUIRE = 1, RELEASE = 2, LOOK = 3 };

/* A snapshot is the words of this struct, in order. */
struct leases {
    uint64_t granted, ended;
    struct lease {
        uint64_t fence;
        octo_time_ns until; /* This is 0 if the name is free. */
    } items[NAMES];
};

struct state {
    union {
        struct leases leases;
        uint64_t words[WORDS];
    };
    uint32_t restored; /* This many words have been read from a snapshot. */
};

static enum octo_err init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(struct state));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    memset(context->state, 0, sizeof(struct state));
    return OCTO_ERR_OK;
}

static struct leases *leases_of(const struct octo_machine_context *context)
{
    return &((struct state *)context->state)->leases;
}

/* Returns NULL if the command is invalid. */
static struct lease *lease_of(struct leases *leases, const uint8_t *command, uint32_t size)
{
    return size == COMMAND_BYTES && command[1] < NAMES ? &leases->items[command[1]] : NULL;
}

static void timer_update(struct octo_machine_context *context)
{
    context->due = 0;
    for (uint32_t i = 0; i < NAMES; i++) {
        const octo_time_ns until = leases_of(context)->items[i].until;
        if (until != 0 && (context->due == 0 || until < context->due))
            context->due = until;
    }
}

static void query(const struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    const struct lease *const lease = lease_of(leases_of(context), command, size);

    result->size = 0;
    if (lease == NULL || result->capacity < RESULT_BYTES)
        return;
    const bool held = lease->until > context->time;
    octo_put_u64(result->bytes, held ? lease->fence : 0);
    octo_put_u64(result->bytes + 8, held ? lease->until - context->time : 0);
    octo_put_u64(result->bytes + 16, leases_of(context)->ended);
    result->size = RESULT_BYTES;
}

static void expire(struct leases *leases, octo_time_ns time)
{
    for (struct lease *lease = leases->items; lease < leases->items + NAMES; lease++) {
        if (lease->until == 0 || lease->until > time)
            continue;
        *lease = (struct lease){.until = 0};
        leases->ended++;
    }
}

static void apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    struct leases *const leases = leases_of(context);

    if (command == NULL) {
        expire(leases, context->time);
    } else {
        struct lease *const lease = lease_of(leases, command, size);
        if (lease != NULL && command[0] == RELEASE)
            *lease = (struct lease){.until = 0};
        if (lease != NULL && command[0] == ACQUIRE && lease->until == 0)
            *lease = (struct lease){++leases->granted,
                                    context->time + (1u + octo_get_u16(command + 2)) * OCTO_MS};
        query(context, command, size, result);
    }
    timer_update(context);
}

static bool reads(const uint8_t *command, uint32_t size)
{
    return size == COMMAND_BYTES && command[0] == LOOK;
}

static bool snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                     struct octo_buffer *out)
{
    const struct state *const state = context->state;

    for (out->size = 0; *cursor < WORDS && out->size + 8 <= out->capacity; out->size += 8)
        octo_put_u64(out->bytes + out->size, state->words[(*cursor)++]);
    return *cursor == WORDS;
}

static enum octo_err restore(struct octo_machine_context *context, const uint8_t *bytes,
                             uint32_t size, bool last)
{
    struct state *const state = context->state;

    if (size % 8 != 0 || size / 8 > WORDS - state->restored)
        return OCTO_ERR_MALFORMED;
    for (uint32_t at = 0; at < size; at += 8)
        state->words[state->restored++] = octo_get_u64(bytes + at);
    timer_update(context);
    return last && state->restored != WORDS ? OCTO_ERR_MALFORMED : OCTO_ERR_OK;
}

/* The state moves to another block, and the old one is overwritten. */
static void compact(struct octo_machine_context *context)
{
    struct state *const old = context->state;
    struct state *const moved = octo_alloc(context->allocator, sizeof *moved);
    const bool state_is_whole = old->restored == 0 || old->restored == WORDS;

    octo_assert(state_is_whole);
    if (moved == NULL)
        return;
    *moved = *old;
    memset(old, 0xdd, sizeof *old);
    octo_free(context->allocator, old, sizeof *old);
    context->state = moved;
}

static uint64_t digest(const struct octo_machine_context *context)
{
    return octo_hash(leases_of(context), sizeof(struct leases), 0);
}

/* Most commands are about a few names, and most leases are short. */
static void sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                   struct octo_buffer *command)
{
    static const uint8_t ops[] = {ACQUIRE, ACQUIRE, ACQUIRE, ACQUIRE, RELEASE, LOOK, LOOK, LOOK};

    (void)workload;
    command->bytes[0] = ops[random % sizeof ops];
    command->bytes[1] = (uint8_t)octo_range(random, random / sizeof ops % 4 == 0 ? NAMES : 4);
    octo_put_u16(command->bytes + 2, (uint16_t)octo_range(choice, 16u << choice % 8));
    command->size = COMMAND_BYTES;
}

const struct octo_machine second_machine = {
    .name = "leases",
    .version = 1,
    .init = init,
    .apply = apply,
    .query = query,
    .reads = reads,
    .snapshot = snapshot,
    .restore = restore,
    .compact = compact,
    .digest = digest,
    .sample = sample,
};
