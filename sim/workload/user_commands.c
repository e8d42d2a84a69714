/* Each client has a block of its own in the world, its last answer, and each operation its bytes:
 * what is sent again, or late, is what was asked for. */
#include "sim/workload/user_commands.h"

#include "sim/world/guard.h"
#include "sim/decisions/table.h"
#include "sim/workload/kinds.h"
#include "sim/workload/malformed.h"

struct kept {
    uint8_t *bytes; /* NULL: the command is generated from its random words */
    uint32_t size;
};

struct asker {
    void *state;
    enum octo_asked ended;
    uint32_t operation; /* the last one */
    uint8_t *answer;    /* room for the longest */
    uint32_t answer_size;
    octo_time_ns clock_ns; /* ahead of the world's */
};

struct asking {
    struct asker *askers; /* NULL: the tests have no `ask` */
    struct kept *operations;
    uint8_t *state_before; /* of the client that `ask` is called for */
};

static bool asker_create(struct octo_world *world, struct asker *asker, uint32_t number)
{
    const uint32_t bytes = octo_machine_tests()->client_bytes;

    *asker =
        (struct asker){.answer = octo_arena_alloc(&world->arena, world->clients->answer.capacity),
                       .state = octo_arena_alloc(&world->arena, octo_max_u64(bytes, 1))};
    if (asker->answer == NULL || asker->state == NULL)
        return false;
    memset(asker->state, 0, bytes);
    if (world->swarm.on[OCTO_FAULT_CLOCK_OFFSET])
        asker->clock_ns = octo_range(octo_mix(world->options.seed ^ octo_mix(number + 1)),
                                     world->swarm.clock_offset_ns + 1);
    return true;
}

bool asking_create(struct octo_world *world)
{
    const struct octo_machine_tests *tests = guard_tests(world);
    const size_t bytes = (world->options.operations + PROBES_MAX) * sizeof(struct kept);

    const bool asks = tests != NULL && tests->ask != NULL;
    if (!asks && (world->plan == NULL || !world->plan->has_commands))
        return true;
    struct asking *asking = octo_arena_alloc(&world->arena, sizeof *asking);
    if (asking == NULL)
        return false;
    *asking = (struct asking){.operations = octo_arena_alloc(&world->arena, bytes)};
    if (asks) {
        asking->askers =
            octo_arena_alloc(&world->arena, world->clients->count * sizeof *asking->askers);
        asking->state_before = octo_arena_alloc(&world->arena, (size_t)tests->client_bytes + 1);
    }
    if ((asks && (asking->askers == NULL || asking->state_before == NULL)) ||
        asking->operations == NULL)
        return false;
    memset(asking->operations, 0, bytes);
    for (uint32_t number = 0; asks && number < world->clients->count; number++) {
        if (!asker_create(world, &asking->askers[number], number))
            return false;
    }
    world->clients->asking = asking;
    return true;
}

/* A command that the seed leaves out must leave no mark on its client, because a replay asks only
 * with the last bits. */
static struct octo_buffer command_ask(struct octo_world *world, const struct octo_client *view,
                                      struct client *client)
{
    const uint32_t bytes = octo_machine_tests()->client_bytes;
    uint8_t *const before = world->clients->asking->state_before;

    memcpy(before, view->state, bytes);
    for (uint32_t draws = 1;; draws++, client->random = octo_mix(client->random + 1)) {
        struct octo_buffer command = world->clients->command;
        command.size = 0;
        guard_ask(world, view, client->random, &command);
        if (draws == KIND_REDRAWS || !kind_is_left_out(world, &command))
            return command;
        memcpy(view->state, before, bytes);
    }
}

void asking_begins(struct octo_world *world, uint32_t number)
{
    struct octo_clients *clients = world->clients;
    struct asking *asking = clients->asking;
    struct client *client = &clients->clients[number];

    if (asking == NULL)
        return;
    /* `ask` has not chosen a given command, so it continues afterwards as a new client. */
    if (client->given != NULL && client->given->command.bytes != NULL) {
        const struct plan_bytes given = client->given->command;
        asking->operations[client->operation] =
            (struct kept){(uint8_t *)(uintptr_t)given.bytes, given.size};
        asking_forgets(world, number);
        return;
    }
    if (asking->askers == NULL)
        return;
    if (malformed_accepted(world))
        asking_forgets(world, number);
    struct asker *asker = &asking->askers[number];
    const struct kept *last = &asking->operations[asker->operation];
    const bool asked = asker->ended != OCTO_ASKED_NOTHING;
    const bool answered = asker->ended == OCTO_ASKED_ANSWERED;
    const struct octo_client view = {
        .state = asker->state,
        .number = number,
        .count = clients->count,
        .time = WALL_START_NS + world->now + asker->clock_ns,
        .ended = asker->ended,
        .command = asked ? last->bytes : NULL,
        .command_size = asked ? last->size : 0,
        .answer = answered ? asker->answer : NULL,
        .answer_size = answered ? asker->answer_size : 0,
        .workload = &world->swarm.workload,
    };
    const struct octo_buffer command = command_ask(world, &view, client);
    struct kept *kept = &asking->operations[client->operation];
    kept->bytes = octo_arena_alloc(&world->arena, octo_max_u64(command.size, 1));
    octo_assert(kept->bytes != NULL); /* octo_world_bytes has room for every operation */
    if (command.size > 0)
        memcpy(kept->bytes, command.bytes, command.size);
    kept->size = command.size;
    asker->operation = client->operation;
    asker->ended = OCTO_ASKED_IN_VAIN; /* until an answer comes */
}

bool asking_kept(const struct octo_world *world, uint32_t operation, struct octo_buffer *command)
{
    const struct asking *asking = world->clients->asking;

    if (asking == NULL || asking->operations[operation].bytes == NULL)
        return false;
    const struct kept *kept = &asking->operations[operation];
    *command =
        (struct octo_buffer){.bytes = kept->bytes, .capacity = kept->size, .size = kept->size};
    return true;
}

void asking_ended(struct octo_world *world, uint32_t number, enum octo_asked ended,
                  const uint8_t *answer, uint32_t size)
{
    const struct asking *asking = world->clients->asking;

    if (asking == NULL || asking->askers == NULL ||
        asking->askers[number].ended == OCTO_ASKED_NOTHING ||
        malformed_change(world, asking->askers[number].operation) != 0)
        return;
    struct asker *asker = &asking->askers[number];
    asker->ended = ended;
    asker->answer_size = size;
    if (size > 0)
        memcpy(asker->answer, answer, size);
}

void asking_forgets(struct octo_world *world, uint32_t number)
{
    const struct asking *asking = world->clients->asking;

    if (asking == NULL || asking->askers == NULL)
        return;
    memset(asking->askers[number].state, 0, octo_machine_tests()->client_bytes);
    asking->askers[number].ended = OCTO_ASKED_NOTHING;
}
