/* A state machine for the tests of plans and of the minimizer: four tanks, and a lock on each.
 * Letters in the environment variable TANKS select its bugs and variants.
 *
 *   command = op u8 | tank u8 | amount u8      result = the level of the tank, u16
 *
 * Bugs, with the fewest commands that show each:
 *   e  draining exactly all of more than 120 leaves one (3: two fills and the drain)
 *   z  filling nothing adds one (1)
 *   d  draining 7 drains 6 (2: a fill and the drain)
 *   m  the third move out of a tank loses one (4: a fill and three moves)
 *   l  a fill by a client that has just locked the tank twice is ignored (3, and needs `ask`)
 *   c  a move of as much as the tank has had fills, 2 or more, loses one (3)
 *   s  a snapshot omits the last tank (needs a restart)
 * Variants:
 *   W  the workload has changed          E  the encoding has changed: fill and drain are swapped
 *   C  tanks hold no more than 50        P  the tests can parse commands
 *   T  the tests have no text
 */
#include "sim/sim.h"

#include <stdio.h>
#include <stdlib.h>

#define TANKS 4u

enum op { FILL, DRAIN, MOVE, LOCK, LOOK, OPS };
static const char *const names[OPS] = {"fill", "drain", "move", "lock", "look"};

static const char *letters = "";

static bool has(char letter)
{
    return strchr(letters, letter) != NULL;
}

/* Converts between an op and its byte. */
static uint8_t coded(uint32_t op)
{
    return (uint8_t)(has('E') && op <= DRAIN ? 1 - op : op);
}

struct tanks {
    uint16_t levels[TANKS], fills[TANKS], moves[TANKS], locks[TANKS];
};

static enum octo_err init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(struct tanks));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    memset(context->state, 0, sizeof(struct tanks));
    return OCTO_ERR_OK;
}

static uint16_t perform(struct tanks *tanks, const uint8_t *command, bool bugs)
{
    const uint32_t op = coded(command[0]), tank = command[1] % TANKS, amount = command[2];
    const uint32_t capacity = has('C') ? 50 : 255;
    uint32_t level = tanks->levels[tank];

    if (op == FILL && level + amount <= capacity && !(bugs && has('l') && tanks->locks[tank] == 2))
        level += amount + (bugs && has('z') && amount == 0);
    if (op == DRAIN && amount <= level) {
        const bool all = amount == level && amount > 120;
        level -= amount - (bugs && ((has('e') && all) || (has('d') && amount == 7)));
    }
    if (op == MOVE && amount > 0 && amount <= level) {
        level -= amount;
        tanks->levels[(tank + 1) % TANKS] += (uint16_t)amount;
        level -= bugs && has('c') && amount >= 2 && amount == tanks->fills[tank] && level > 0;
        level -= ++tanks->moves[tank] == 3 && bugs && has('m') && level > 0;
    }
    tanks->fills[tank] = (uint16_t)(tanks->fills[tank] + (op == FILL));
    tanks->locks[tank] = (uint16_t)(op == LOCK   ? tanks->locks[tank] + 1
                                    : op == LOOK ? tanks->locks[tank]
                                                 : 0);
    return tanks->levels[tank] = (uint16_t)level;
}

static void answer(struct tanks *tanks, const uint8_t *command, uint32_t size, bool bugs,
                   struct octo_buffer *result)
{
    octo_put_u16(result->bytes, size == 3 ? perform(tanks, command, bugs) : 0);
    result->size = 2;
}

static void apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    answer(context->state, command, size, true, result);
}

static void model_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    answer(context->state, command, size, false, result);
}

static bool reads(const uint8_t *command, uint32_t size)
{
    return size == 3 && command[0] == LOOK;
}

static void query(const struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    struct tanks copy = *(const struct tanks *)context->state;

    answer(&copy, command, size, true, result);
}

static bool snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                     struct octo_buffer *out)
{
    struct tanks tanks = *(const struct tanks *)context->state;

    (void)cursor;
    if (has('s'))
        tanks.levels[TANKS - 1] = 0;
    out->size = out->capacity < sizeof tanks ? 0 : sizeof tanks;
    memcpy(out->bytes, &tanks, out->size);
    return out->size != 0;
}

static enum octo_err restore(struct octo_machine_context *context, const uint8_t *bytes,
                             uint32_t size, bool last)
{
    (void)last;
    if (size == sizeof(struct tanks))
        memcpy(context->state, bytes, size);
    return size == 0 || size == sizeof(struct tanks) ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

static uint64_t digest(const struct octo_machine_context *context)
{
    return octo_hash(context->state, sizeof(struct tanks), 0);
}

static void sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                   struct octo_buffer *command)
{
    static const uint8_t ops[] = {FILL, FILL, FILL, DRAIN, DRAIN, DRAIN, MOVE, LOOK, LOCK};
    const uint8_t op = ops[random % (has('W') ? 9 : 8)];

    (void)workload;
    command->bytes[0] = coded(op);
    command->bytes[1] = (uint8_t)(random / 16 % TANKS);
    command->bytes[2] = (uint8_t)(op >= LOCK ? 0 : choice % (op == DRAIN ? 181 : 101));
    command->size = 3;
}

/* Now and then a client locks the tank that it has used last. */
static void ask(const struct octo_client *client, uint64_t random, struct octo_buffer *command)
{
    sample(client->workload, random, octo_mix(random + 1), command);
    if (client->ended == OCTO_ASKED_ANSWERED && octo_mix(random + 2) % 8 == 0)
        memcpy(command->bytes, (uint8_t[]){LOCK, client->command[1], 0}, 3);
}

static void text(const uint8_t *command, uint32_t size, const uint8_t *result, uint32_t result_size,
                 struct octo_buffer *out)
{
    if (size != 3 || command[0] >= OPS)
        return;
    out->size = (uint32_t)snprintf((char *)out->bytes, out->capacity, "%s #%u %u",
                                   names[coded(command[0])], command[1], command[2]);
    if (result_size == 2)
        out->size += (uint32_t)snprintf((char *)out->bytes + out->size, out->capacity - out->size,
                                        ": %u", octo_get_u16(result));
}

static bool parse(const char *line, struct octo_buffer *command)
{
    char name[8];

    if (sscanf(line, "%7s #%hhu %hhu", name, &command->bytes[1], &command->bytes[2]) != 3)
        return false;
    for (uint32_t op = 0; op < OPS; op++) {
        if (strcmp(name, names[op]) == 0) {
            command->bytes[0] = coded(op);
            command->size = 3;
        }
    }
    return command->size == 3;
}

int main(int argc, char **argv)
{
    static const struct octo_machine model = {.name = "model", .init = init, .apply = model_apply};
    static const struct octo_machine machine = {
        .name = "tanks",
        .version = 1,
        .init = init,
        .apply = apply,
        .query = query,
        .reads = reads,
        .snapshot = snapshot,
        .restore = restore,
        .digest = digest,
        .sample = sample,
    };
    static struct octo_machine_tests tests = {.size = sizeof tests, .model = &model};

    letters = getenv("TANKS") != NULL ? getenv("TANKS") : "";
    tests.text = has('T') ? NULL : text;
    tests.parse = has('P') ? parse : NULL;
    tests.ask = has('l') ? ask : NULL;
    octo_machine_tests_use(&tests);
    return octo_sim_main(argc, argv, &machine);
}
