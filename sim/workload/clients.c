/* This creates the clients and counts their operations. The engine makes them act. */
#include "sim/workload/user_commands.h"

bool clients_create(struct octo_world *world, uint32_t command_bytes, uint32_t result_bytes)
{
    const uint32_t count =
        (uint32_t)octo_max_u64(world->drawing.client_count, script_clients(world));
    struct octo_clients *clients = octo_arena_alloc(&world->arena, sizeof *clients);
    if (clients == NULL)
        return false;
    memset(clients, 0, sizeof *clients);
    clients->clients = octo_arena_alloc(&world->arena, count * sizeof *clients->clients);
    clients->command.bytes = octo_arena_alloc(&world->arena, command_bytes);
    clients->answer.bytes = octo_arena_alloc(&world->arena, result_bytes);
    if (clients->clients == NULL || clients->command.bytes == NULL || clients->answer.bytes == NULL)
        return false;
    memset(clients->clients, 0, count * sizeof *clients->clients);
    clients->count = count;
    clients->command.capacity = command_bytes;
    clients->answer.capacity = result_bytes;
    world->clients = clients;
    return script_create(world) && asking_create(world);
}

uint32_t clients_force_from(const struct octo_world *world)
{
    const uint32_t operations = world->options.operations;
    return operations < 8 ? operations : operations / 2;
}

uint32_t clients_ended(const struct octo_world *world)
{
    const struct octo_clients *clients = world->clients;
    return clients->acked + clients->failed + clients->unknown;
}

uint32_t clients_allowed(const struct octo_world *world)
{
    const bool kept = world->stage.drawn && !world->stage.begun && !world->quiet;
    const uint32_t allowed = world->options.operations - (kept ? world->stage.kept : 0);

    return lull_ahead(world) ? world->lull.operations : allowed;
}

octo_time_ns clients_waiting(const struct octo_world *world)
{
    octo_time_ns asked = OCTO_NEVER;

    for (uint32_t number = 0; number < world->clients->count; number++) {
        const struct client *client = &world->clients->clients[number];
        if (client->state == CLIENT_WAITING || client->state == CLIENT_PAUSING)
            asked = octo_min_u64(asked, client->give_up_at - world->drawing.give_up_ns);
    }
    return asked;
}

bool clients_done(const struct octo_world *world)
{
    return clients_ended(world) ==
           (world->lull.on ? clients_allowed(world) : world->options.operations);
}

octo_time_ns clients_progress(const struct octo_world *world)
{
    return octo_max_u64(world->clients->progress, script_last_ns(world));
}

void clients_count(const struct octo_world *world, uint32_t *acked, uint32_t *failed,
                   uint32_t *unknown)
{
    *acked = world->clients->acked;
    *failed = world->clients->failed;
    *unknown = world->clients->begun - *acked - *failed;
}
