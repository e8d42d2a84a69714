/* The command `client` makes its own operations, and prints their history. */
#include "sim/programs/clients/clients.h"

static void start(struct octo_world *world)
{
    for (uint32_t i = 0; i < run_of(world)->client_count && !world->over; i++)
        client_start(world, i);
}

static bool rests(const struct octo_world *world, uint32_t client)
{
    return !linux_runs(run_of(world)->model, FIRST_CLIENT + client);
}

const struct kind_hooks own_clients_hooks = {
    .look = clients_look, .clients_start = start, .client_rests = rests};
