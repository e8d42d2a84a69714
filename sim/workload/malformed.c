#include "sim/workload/malformed.h"

#include "sim/world/guard.h"
#include "sim/decisions/table.h"

#define SEED_SALT    0x6d616c666f726d64ull /* "malformd" */
#define SEEDS_PPM    250000u
#define TAIL_PARTS   8u   /* Unchecked commands come in the last of this many parts of a run, */
#define TAIL_MAX     128u /* which has at most this many operations. */
#define TAIL_PPM     500000u
#define CHECKED_PPM  100000u
#define HEADER_BYTES 16u /* Kinds and lengths are usually in this many leading bytes. */
#define EXTEND_MAX   64u

struct malformed {
    uint64_t *changes; /* of each operation */
    uint64_t *hashes;  /* of the commands that the tests must not see */
    uint32_t hash_count;
    struct octo_buffer scratch;
    uint32_t from, ppm; /* The seed changes the operations from this one on, at this rate. */
    bool checked, accepted;
};

/* The coverage probes of the tests are not counted once a malformed command has been sent. */
static bool probes_bounded(const struct octo_sim_tuning *tuning)
{
    for (uint32_t i = 0; i < OCTO_OWN_MARKS_MAX; i++) {
        if (tuning->required_own[i] != 0 || tuning->most_own[i] != 0)
            return true;
    }
    return false;
}

static bool seed_sends(const struct octo_world *world, enum octo_malformed mode)
{
    return mode != OCTO_MALFORMED_NEVER && world->options.faults != OCTO_SIM_FAULTS_NONE &&
           (world->plan == NULL || world->plan->base == OCTO_BASE_SEEDED) &&
           world->clients->script == NULL && !probes_bounded(&world->options.tuning) &&
           octo_strikes(octo_mix(world->options.seed ^ SEED_SALT), SEEDS_PPM);
}

bool malformed_create(struct octo_world *world)
{
    const struct octo_machine_tests *const tests = guard_tests(world);
    const enum octo_malformed mode = tests != NULL ? tests->malformed : OCTO_MALFORMED_UNCHECKED;
    const uint32_t operations = world->options.operations;

    if (world->guard == NULL || world->machine == &octo_machine_kv)
        return true;
    struct malformed *const malformed = octo_arena_alloc(&world->arena, sizeof *malformed);
    uint64_t *const words = octo_arena_alloc(&world->arena, 2 * sizeof *words * operations);
    uint8_t *const scratch = octo_arena_alloc(&world->arena, world->clients->command.capacity);
    if (malformed == NULL || words == NULL || scratch == NULL)
        return false;
    memset(words, 0, operations * sizeof *words);
    *malformed = (struct malformed){
        .changes = words,
        .hashes = words + operations,
        .scratch = {.bytes = scratch, .capacity = world->clients->command.capacity},
        .checked = mode == OCTO_MALFORMED_CHECKED};
    if (!malformed->checked)
        malformed->from = operations - (uint32_t)octo_min_u64(operations / TAIL_PARTS, TAIL_MAX);
    if (seed_sends(world, mode))
        malformed->ppm = malformed->checked ? CHECKED_PPM : TAIL_PPM;
    world->clients->malformed = malformed;
    return true;
}

/* ---- Changes --------------------------------------------------------------------------------- */

/* Returns another byte, preferably one at which a range check goes wrong. */
static uint8_t byte_choose(uint8_t old, uint64_t bits)
{
    const uint8_t choices[] = {0x00,
                               0xff,
                               0xff,
                               0x80,
                               0x7f,
                               (uint8_t)(old + 1),
                               (uint8_t)(old ^ 1u << (bits & 7)),
                               (uint8_t)(bits >> 8)};
    const uint8_t byte = choices[octo_range(bits, sizeof choices)];

    return byte != old ? byte : (uint8_t)~old;
}

/* A command is never cut to nothing, because a node refuses an empty one. */
static uint64_t change_choose(const struct octo_buffer *command, uint64_t bits)
{
    const uint64_t kind = octo_range(bits, 10);
    const uint64_t place = octo_mix(bits + 1);

    if (kind == 0 || command->size == 0)
        return plan_change(PLAN_CHANGE_EXTEND, 1 + (uint32_t)octo_range(place, EXTEND_MAX), 0);
    if (kind < 5 && command->size > 1)
        return plan_change(PLAN_CHANGE_TRUNCATE, 1 + (uint32_t)octo_range(place, command->size - 1),
                           0);
    const uint64_t span = kind % 2 == 0 ? command->size : octo_min_u64(command->size, HEADER_BYTES);
    const uint32_t at = (uint32_t)octo_range(place, span);
    return plan_change(PLAN_CHANGE_SET, at, byte_choose(command->bytes[at], octo_mix(bits + 2)));
}

uint64_t malformed_change(const struct octo_world *world, uint32_t operation)
{
    const struct malformed *const malformed = world->clients->malformed;

    /* The probes of the strict phase are never changed. */
    return malformed != NULL && operation < world->options.operations
               ? malformed->changes[operation]
               : 0;
}

/* A plan may give any change for any command. One that lies beyond the command does nothing. */
struct octo_buffer malformed_apply(const struct octo_world *world, uint32_t operation,
                                   struct octo_buffer command)
{
    const uint64_t change = malformed_change(world, operation);
    const uint32_t number = plan_change_number(change);

    if (change == 0)
        return command;
    struct octo_buffer sent = world->clients->malformed->scratch;
    memcpy(sent.bytes, command.bytes, command.size);
    sent.size = command.size;
    switch (plan_change_kind(change)) {
    case PLAN_CHANGE_TRUNCATE:
        sent.size = (uint32_t)octo_min_u64(sent.size, number);
        break;
    case PLAN_CHANGE_SET:
        if (number < sent.size)
            sent.bytes[number] = (uint8_t)change;
        break;
    case PLAN_CHANGE_EXTEND:
        for (uint32_t i = 0; i < number && sent.size < sent.capacity; i++)
            sent.bytes[sent.size++] = 0xff;
        break;
    }
    return sent;
}

struct octo_buffer malformed_begin(struct octo_world *world, const struct client *client,
                                   struct octo_buffer command)
{
    struct malformed *const malformed = world->clients->malformed;

    if (malformed == NULL)
        return command;
    const uint64_t bits = octo_mix(client->random ^ SEED_SALT);
    uint64_t *const change = &malformed->changes[client->operation];
    if (client->given != NULL && plan_line_has(&client->given->line, VALUE_MALFORMED))
        *change = plan_line_value(&client->given->line, VALUE_MALFORMED);
    else if (client->given == NULL && client->operation >= malformed->from &&
             octo_strikes(bits, malformed->ppm))
        *change = change_choose(&command, octo_mix(bits));
    const struct octo_buffer sent = malformed_apply(world, client->operation, command);
    if (*change != 0 && !malformed->checked)
        malformed->hashes[malformed->hash_count++] = octo_hash(sent.bytes, sent.size, 0);
    return sent;
}

/* ---- What the tests may see ------------------------------------------------------------------ */

bool malformed_sent(const struct octo_world *world)
{
    return world != NULL && world->clients != NULL && world->clients->malformed != NULL &&
           world->clients->malformed->hash_count > 0;
}

bool malformed_hidden(const struct octo_world *world, const uint8_t *bytes, uint32_t size)
{
    if (bytes == NULL || !malformed_sent(world))
        return false;
    const struct malformed *const malformed = world->clients->malformed;
    const uint64_t hash = octo_hash(bytes, size, 0);
    for (uint32_t i = 0; i < malformed->hash_count; i++) {
        if (malformed->hashes[i] == hash)
            return true;
    }
    return false;
}

bool malformed_accepted(const struct octo_world *world)
{
    return malformed_sent(world) && world->clients->malformed->accepted;
}

void malformed_took_effect(struct octo_world *world, const uint8_t *bytes, uint32_t size)
{
    if (!malformed_accepted(world) && malformed_hidden(world, bytes, size))
        world->clients->malformed->accepted = true;
}
