/* This is the life cycle of a client: it thinks, begins an operation, may pause or crash, and ends
 * the operation. The engine sends the attempts and receives the answers. */
#include "sim/workload/malformed.h"
#include "sim/workload/user_commands.h"

#define BURST_SPREAD_NS (OCTO_MS / 2)
#define QUIET_THINK_NS  (OCTO_MS / 2)

bool clients_create(struct octo_world *world, uint32_t command_bytes, uint32_t result_bytes)
{
    const uint32_t count = (uint32_t)octo_max_u64(world->swarm.client_count, script_clients(world));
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
    return script_create(world) && asking_create(world) && malformed_create(world);
}

uint32_t clients_force_from(const struct octo_world *world)
{
    const uint32_t operations = world->options.operations;
    return operations < 8 ? operations : operations / 2;
}

octo_time_ns client_delay(struct octo_world *world, const struct octo_key *key, octo_time_ns bound)
{
    return world_value(world, VALUE_DELAY, octo_range(world_decide(world, key), bound));
}

octo_time_ns client_first_start(struct octo_world *world, uint32_t number)
{
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_THINK);
    const octo_time_ns bound =
        world->swarm.burst_ns != 0 ? BURST_SPREAD_NS : 2 * world->swarm.think_ns;

    if (world->clients->script != NULL)
        return script_start(world, number);
    return CLIENT_BEGIN_NS + client_delay(world, &key, bound);
}

octo_time_ns client_next_start(struct octo_world *world, uint32_t number)
{
    const struct octo_swarm *swarm = &world->swarm;
    struct client *client = &world->clients->clients[number];
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_THINK);
    octo_time_ns wake = world->now + 1;
    octo_time_ns bound = 2 * swarm->think_ns;

    if (world->clients->script != NULL)
        return script_start(world, number);
    client->in_burst++;
    if (world->quiet || client->in_burst < swarm->burst_operations) {
        bound = QUIET_THINK_NS;
    } else if (swarm->burst_ns != 0) {
        client->in_burst = 0;
        wake = (world->now / swarm->burst_ns + 1) * swarm->burst_ns;
        bound = BURST_SPREAD_NS;
    }
    return wake + client_delay(world, &key, bound);
}

/* ---- Operations ------------------------------------------------------------------------------ */

static void client_think(struct octo_world *world, uint32_t number, bool failed)
{
    const struct client_driver *const driver = world->clients->driver;

    world->clients->clients[number].state = CLIENT_IDLE;
    driver->wait(world, number,
                 driver->next_start != NULL ? driver->next_start(world, number, failed)
                                            : client_next_start(world, number));
}

bool client_may_begin(struct octo_world *world, uint32_t number)
{
    if (world->clients->begun != clients_allowed(world) &&
        (!world->strict || number == world->clients->probe.client))
        return true;
    world->clients->clients[number].state = CLIENT_DONE;
    return false;
}

void clients_resume(struct octo_world *world)
{
    if (world->clients->begun == clients_allowed(world))
        return;
    for (uint32_t number = 0; number < world->clients->count; number++) {
        if (world->clients->clients[number].state == CLIENT_DONE)
            client_think(world, number, false);
    }
}

void clients_probe(struct octo_world *world, uint32_t number, octo_node_id node, bool reads,
                   uint64_t bits)
{
    struct octo_clients *const clients = world->clients;

    octo_assert(world->strict && clients_done(world) && clients->probe.count < PROBES_MAX);
    clients->probe = (struct client_probe){.count = clients->probe.count + 1,
                                           .client = number,
                                           .node = node,
                                           .reads = reads,
                                           .bits = octo_mix(bits + clients->probe.count)};
    clients->clients[number].state = CLIENT_IDLE;
    clients->driver->wait(world, number, world->now);
}

void clients_probe_met(struct octo_world *world, enum probe_result result, const char *refusal)
{
    struct client_probe *const probe = &world->clients->probe;

    if (!world->strict || result <= probe->result)
        return;
    probe->result = result;
    probe->refusal = refusal;
}

void client_operation_begin(struct octo_world *world, uint32_t number)
{
    struct octo_clients *const clients = world->clients;
    struct client *const client = &clients->clients[number];

    client->operation = clients->begun++;
    client->sequence++;
    client->attempt = client->redirects = 0;
    client->give_up_at = world->now + world->swarm.give_up_ns;
    if (!world_faults_off(world))
        clients->begun_loud = clients->begun;
}

void client_operation_end(struct octo_world *world, uint32_t number, uint32_t *count)
{
    struct octo_clients *const clients = world->clients;
    struct client *const client = &clients->clients[number];
    const octo_time_ns asked = client->give_up_at - world->swarm.give_up_ns;

    (*count)++;
    client->crash_at = OCTO_NEVER;
    clients->progress = world->now;
    clients->slowest = octo_max_u64(clients->slowest, world->now - asked);
    if (count == &clients->acked)
        clients->acked_at = world->now;
    if (world->strict) {
        client->state = CLIENT_DONE;
        clients->driver->wait(world, number, OCTO_NEVER);
        return;
    }
    const uint32_t waiting = clients->script != NULL ? script_ended(world, number) : number;
    if (waiting != number)
        clients->driver->wait(world, waiting, script_start(world, waiting));
    client_think(world, number, count != &clients->acked);
}

void client_back_off(struct octo_world *world, uint32_t number)
{
    struct client *const client = &world->clients->clients[number];
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_THINK);

    key.detail = CLIENT_PAUSING;
    key.attempt = client->attempt;
    client->state = CLIENT_PAUSING;
    client->redirects = 0;
    world->clients->driver->wait(
        world, number, world->now + CLIENT_PAUSE_NS + client_delay(world, &key, CLIENT_PAUSE_NS));
}

/* ---- Faults ---------------------------------------------------------------------------------- */

static bool client_fault_occurs(struct octo_world *world, uint32_t number, enum octo_fault fault,
                                const struct octo_key *key, uint32_t ppm, uint64_t *bits)
{
    if (world_faults_off(world) || !world->swarm.on[fault])
        return false;
    const uint32_t operation = world->clients->clients[number].operation;
    const bool due = operation >= clients_force_from(world) && world->faults[fault] == 0;
    return world_chance(world, key, ppm, due, bits);
}

octo_time_ns client_crash_time(struct octo_world *world, uint32_t number)
{
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_CRASH);
    const uint32_t ppm = world->swarm.client_crash_ppm;
    uint64_t bits;

    if (!client_fault_occurs(world, number, OCTO_FAULT_CLIENT_CRASH, &key, ppm, &bits))
        return OCTO_NEVER;
    const uint64_t delay = octo_mix(bits);
    octo_time_ns after = 0;
    /* Half of the crashes happen at once, and so does a forced one. */
    if (octo_strikes(delay, 500000) && octo_strikes(bits, ppm))
        after = octo_range(octo_mix(delay), 4 * world->swarm.latency_base_ns);
    return world->now + world_value(world, VALUE_AFTER, after);
}

void client_crashed(struct octo_world *world, uint32_t number)
{
    const struct client *const client = &world->clients->clients[number];

    record_fault(world, OCTO_FAULT_CLIENT_CRASH, 0, client->target, client->operation);
    asking_forgets(world, number);
    availability_excused(world, number);
}

bool client_duplicates(struct octo_world *world, uint32_t number, octo_time_ns *late)
{
    const struct client *const client = &world->clients->clients[number];
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_DUPLICATE);
    uint64_t bits;

    key.attempt = client->attempt;
    if (!client_fault_occurs(world, number, OCTO_FAULT_CLIENT_DUPLICATE, &key,
                             world->swarm.client_duplicate_ppm, &bits))
        return false;
    *late =
        world_value(world, VALUE_DELAY, octo_range(octo_mix(bits), 2 * world->swarm.timeout_ns));
    record_fault(world, OCTO_FAULT_CLIENT_DUPLICATE, 0, client->target, client->operation);
    return true;
}

/* ---- Counts ---------------------------------------------------------------------------------- */

uint32_t clients_ended(const struct octo_world *world)
{
    const struct octo_clients *clients = world->clients;
    return clients->acked + clients->failed + clients->unknown;
}

uint32_t clients_allowed(const struct octo_world *world)
{
    const bool kept = world->permanent.drawn && !world->permanent.begun && !world->quiet;
    const uint32_t allowed = world->options.operations - (kept ? world->permanent.kept : 0);

    return fault_free_ahead(world) ? world->fault_free.operations
                                   : allowed + world->clients->probe.count;
}

octo_time_ns clients_waiting(const struct octo_world *world)
{
    octo_time_ns asked = OCTO_NEVER;

    for (uint32_t number = 0; number < world->clients->count; number++) {
        const struct client *client = &world->clients->clients[number];
        if (client->state == CLIENT_WAITING || client->state == CLIENT_PAUSING)
            asked = octo_min_u64(asked, client->give_up_at - world->swarm.give_up_ns);
    }
    return asked;
}

bool clients_done(const struct octo_world *world)
{
    return clients_ended(world) == (world->fault_free.on || world->strict
                                        ? clients_allowed(world)
                                        : world->options.operations);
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
