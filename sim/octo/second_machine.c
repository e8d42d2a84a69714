/* Some default seeds run this state machine in place of the key-value store, as a user of the
 * library would run theirs. It has leases that end by a timer, and a query that depends on time.
 *
 *     command = op u8 | name u8 | milliseconds u16
 *     result  = fencing number u64 | nanoseconds left u64 | leases that have ended u64
 *
 * The fencing number is 0 for a free name. An invalid command has an empty result.
 *
 * Seeds run the variants in context_machines, which depend on all that a node passes to them. The
 * oracles' replay makes its own contexts, so a wrong member shows as a difference from it. */
#include "sim/octo/replicas.h"

#define NAMES         40u /* The snapshot is longer than the smallest block. */
#define COMMAND_BYTES 4u
#define RESULT_BYTES  24u
#define LEASE_WORDS   (sizeof(struct leases) / sizeof(uint64_t))
#define WORDS_MAX     (LEASE_WORDS + 2)

enum { ACQUIRE = 1, RELEASE = 2, LOOK = 3 };

struct leases {
    uint64_t granted, ended;
    struct lease {
        uint64_t fence;
        octo_time_ns until; /* This is 0 if the name is free. */
    } items[NAMES];
};

struct state {
    union {
        struct {
            struct leases leases;
            uint64_t seen;   /* This is a hash of the contexts of all calls so far. */
            uint64_t writer; /* In a snapshot, this is a hash of the context of `snapshot`. */
        };
        uint64_t words[WORDS_MAX];
    };
    uint32_t word_count;        /* A snapshot has this many of the words. */
    uint32_t restored;          /* This many words have been read from a snapshot. */
    const struct state *frozen; /* This is the copy from freeze to thaw, and otherwise NULL. */
};

static enum octo_err init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(struct state));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    *(struct state *)context->state = (struct state){.word_count = LEASE_WORDS};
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

static bool words_write(const struct state *state, uint64_t *cursor, struct octo_buffer *out)
{
    for (out->size = 0; *cursor < state->word_count && out->size + 8 <= out->capacity;
         out->size += 8)
        octo_put_u64(out->bytes + out->size, state->words[(*cursor)++]);
    return *cursor == state->word_count;
}

static bool snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                     struct octo_buffer *out)
{
    return words_write(context->state, cursor, out);
}

static enum octo_err restore(struct octo_machine_context *context, const uint8_t *bytes,
                             uint32_t size, bool last)
{
    struct state *const state = context->state;

    if (size % 8 != 0 || size / 8 > state->word_count - state->restored)
        return OCTO_ERR_MALFORMED;
    for (uint32_t at = 0; at < size; at += 8)
        state->words[state->restored++] = octo_get_u64(bytes + at);
    timer_update(context);
    return last && state->restored != state->word_count ? OCTO_ERR_MALFORMED : OCTO_ERR_OK;
}

/* The state moves to another block, and the old one is overwritten. */
static void compact(struct octo_machine_context *context)
{
    struct state *const old = context->state;
    struct state *const moved = octo_alloc(context->allocator, sizeof *moved);
    const bool state_is_whole = old->restored == 0 || old->restored == old->word_count;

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
    const struct state *const state = context->state;

    return octo_hash(&state->leases, sizeof state->leases, state->seen);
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

/* ---- The variants that depend on their whole context ------------------------------------------
 */

static_assert(offsetof(struct octo_machine_context, failure) + sizeof(uint64_t) ==
                  sizeof(struct octo_machine_context),
              "a new member of the context must be folded into the state");

static enum octo_err context_init(struct octo_machine_context *context);

/* Returns 0 if the members that differ between nodes are as this node's calls so far imply. A fault
 * may have replaced the state machine with a copy. */
static uint64_t local_mistakes(const struct octo_machine_context *context)
{
    const struct state *const state = context->state;

    return (uint64_t)((context->frozen != NULL) != (state->frozen != NULL)) |
           (uint64_t)(context->machine == NULL || context->machine->init != context_init) << 1 |
           (uint64_t)(context->failure != OCTO_ERR_OK) << 2;
}

/* `restore` must find the same hash as `snapshot`. Its allocator may be smaller. */
static uint64_t saved_hash(const struct octo_machine_context *context)
{
    return octo_mix(context->due ^ octo_mix(context->version ^ local_mistakes(context) << 32));
}

static uint64_t query_hash(const struct octo_machine_context *context)
{
    return octo_mix(saved_hash(context) ^ octo_allocator_size(context->allocator));
}

static enum octo_err context_init(struct octo_machine_context *context)
{
    const enum octo_err err = init(context);
    struct state *const state = context->state;

    if (err != OCTO_ERR_OK)
        return err;
    state->word_count = WORDS_MAX;
    state->seen = local_mistakes(context) ^ octo_mix(context->time ^ octo_mix(context->due));
    return OCTO_ERR_OK;
}

static void result_extend(struct octo_buffer *result, uint64_t word)
{
    if (result->size == 0 || result->capacity < RESULT_BYTES + 8)
        return;
    octo_put_u64(result->bytes + RESULT_BYTES, word);
    result->size += 8;
}

static void context_query(const struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    query(context, command, size, result);
    result_extend(result, query_hash(context));
}

static void context_apply(struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    struct state *const state = context->state;
    const uint64_t given[] = {query_hash(context), context->time, context->keys, context->index,
                              result->capacity};

    if (!reads(command, size))
        state->seen = octo_hash(given, sizeof given, state->seen);
    context->keys++;
    apply(context, command, size, result);
    if (command != NULL)
        result_extend(result, given[0]);
}

static bool context_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                             struct octo_buffer *out)
{
    const struct state *const state = context->state;
    struct state written = state->frozen != NULL ? *state->frozen : *state;

    written.writer = saved_hash(context);
    return words_write(&written, cursor, out);
}

static enum octo_err context_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                     uint32_t size, bool last)
{
    const struct state *const state = context->state;
    const enum octo_err err = restore(context, bytes, size, last);

    return err == OCTO_ERR_OK && last && state->writer != saved_hash(context) ? OCTO_ERR_MALFORMED
                                                                              : err;
}

/* Nodes call this and `freeze` at different indexes, so only a mistake may change the state. */
static void context_compact(struct octo_machine_context *context)
{
    ((struct state *)context->state)->seen += local_mistakes(context) + (context->frozen != NULL);
    compact(context);
}

static void freeze(struct octo_machine_context *context)
{
    struct state *const state = context->state;

    state->seen += context->frozen->used;
    struct state *const copy = octo_arena_alloc(context->frozen, sizeof *copy);
    octo_assert(copy != NULL);
    *copy = *state;
    state->frozen = copy;
    state->seen += local_mistakes(context);
}

static void thaw(struct octo_machine_context *context)
{
    ((struct state *)context->state)->frozen = NULL;
}

/* The two versions differ only in the number that they fold, which rises during a run. */
#define CONTEXT_MACHINE                                                                           \
    .name = "leases", .version = 2, .version_oldest = 1, .init = context_init,                    \
    .apply = context_apply, .query = context_query, .reads = reads, .snapshot = context_snapshot, \
    .restore = context_restore, .compact = context_compact, .digest = digest, .sample = sample

const struct octo_machine context_machines[2] = {
    {CONTEXT_MACHINE},
    {CONTEXT_MACHINE, .freeze = freeze, .thaw = thaw},
};
