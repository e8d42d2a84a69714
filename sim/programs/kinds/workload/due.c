/* This says when each slot of a client is due for its next operation, and when all work is done.
 *
 * Only the load and its releases overlap. Probes, trials and final reads use the first slot, while
 * the process has nothing else to do. */
#include "sim/programs/kinds/workload/driver.h"

#define AFTER_HEALING_NS (2 * OCTO_SECOND) /* Generated operations go on for this long. */

static_assert(GENERATOR_RETRY_NS <= PAUSE_IMPATIENT_NS, "driver_rests relies on one bound");

octo_time_ns after_healing_ns(const struct octo_world *world)
{
    return octo_min_u64(AFTER_HEALING_NS, programs_value(world, PROGRAMS_TIME) / 2);
}

static octo_time_ns generation_end(const struct octo_world *world)
{
    return world->quiet ? world->quiet_since + after_healing_ns(world) : OCTO_NEVER;
}

/* A move starts a process or makes a connection, so a client leaves the nodes of others to them. */
octo_node_id client_final_node(const struct octo_world *world, uint32_t number)
{
    const struct driver *const driver = driver_of(world);
    uint32_t taken = 0;

    for (uint32_t i = 0; !client_is_reserve(world, i); i++)
        taken |= (uint32_t)(driver->clients[i].holds == 0) << driver->clients[i].node;
    return recovery_target(world, driver->clients[number].node, taken);
}

/* Clients under test may wait for the lock without a timeout, so after the faults none keeps it. */
bool must_release(const struct octo_world *world, const struct driver_client *client, uint32_t slot)
{
    return slot_holds(client, slot) &&
           (client->slots[slot].purpose != PURPOSE_WORK || run_of(world)->phase != PHASE_WORK ||
            driver_of(world)->test_since != 0);
}

/* A holder whose release fails is asked again while the trials or the final reads need the lock. It
 * is not killed, because that would excuse a second holder. */
static bool release_is_repeated(const struct octo_world *world)
{
    const struct driver *const driver = driver_of(world);

    if (run_of(world)->phase == PHASE_FINAL)
        return recovery_goes_on(world);
    return driver->test_stage != TEST_RUNS ||
           world->now < driver->test_since + recovery_time(world);
}

/* A move would replace a process that is under test. But before the first fault, clients have to
 * find the nodes that serve, and the one that takes writes. */
static bool is_pinned(const struct octo_world *world, uint32_t number)
{
    return client_is_tested(world, number) && run_of(world)->census->closed;
}

bool client_stays(const struct octo_world *world, uint32_t number)
{
    const struct driver_client *const client = &driver_of(world)->clients[number];

    return !run_of(world)->programs->clients_move &&
           (is_pinned(world, number) || (client->busy | client->holds) != 0);
}

/* The operations of a process end before another process replaces it, for the sake of a node. */
static bool move_is_awaited(const struct octo_world *world, uint32_t number)
{
    const struct programs_run *const run = run_of(world);
    const struct driver *const driver = driver_of(world);
    const struct driver_client *const client = &driver->clients[number];

    if (client->busy == 0 || client->holds != 0 || run->programs->clients_move ||
        run->programs->is_trial || is_pinned(world, number))
        return false;
    if (run->clients->planned)
        return op_lines_peek(&run->clients->lines, world, number).node != client->node;
    return driver->generator.clients[number].node != client->node ||
           driver->generator.unvisited != 0;
}

static octo_time_ns work_due(const struct octo_world *world, uint32_t number, uint32_t slot)
{
    const struct client_side *const side = run_of(world)->clients;
    octo_time_ns due = OCTO_NEVER;

    if (side->planned && op_lines_slot(&side->lines, world, number) == slot)
        due = op_lines_due(&side->lines, world, number);
    else if (!side->planned && slot < side->callers.count && world->now < generation_end(world) &&
             driver_of(world)->generated < PLAN_OPERATIONS_MAX)
        due = load_due(world, number, slot);
    return due != OCTO_NEVER && !move_is_awaited(world, number) ? due : OCTO_NEVER;
}

static octo_time_ns slot_due(const struct octo_world *world, uint32_t number, uint32_t slot)
{
    const struct driver *const driver = driver_of(world);
    const struct driver_client *const client = &driver->clients[number];
    const enum phase phase = run_of(world)->phase;

    if (slot_is_busy(client, slot))
        return OCTO_NEVER;
    if (must_release(world, client, slot))
        return client->slots[slot].refusals == 0 || release_is_repeated(world) ? 0 : OCTO_NEVER;
    if (phase == PHASE_WORK && driver->test_stage != TEST_RUNS && client->probed)
        return work_due(world, number, slot);
    if (slot != 0 || (client->busy | client->holds) != 0)
        return OCTO_NEVER;
    if (phase == PHASE_FINAL) {
        const octo_node_id id = client_final_node(world, number);
        return id != 0 ? driver->recovery.nodes[id].due : OCTO_NEVER;
    }
    return driver->test_stage != TEST_RUNS || recovery_test_wants(world, number) ? 0 : OCTO_NEVER;
}

octo_time_ns client_due(const struct octo_world *world, uint32_t number, uint32_t *slot)
{
    const enum phase phase = run_of(world)->phase;
    octo_time_ns first = OCTO_NEVER;

    *slot = 0;
    if ((phase != PHASE_STARTING && phase != PHASE_WORK && phase != PHASE_FINAL) ||
        run_of(world)->cluster->clients[number].down ||
        (phase != PHASE_WORK && client_is_reserve(world, number)))
        return OCTO_NEVER;
    for (uint32_t i = 0; i < slot_count(world); i++) {
        const octo_time_ns due = slot_due(world, number, i);
        *slot = due < first ? i : *slot;
        first = octo_min_u64(first, due);
    }
    return first;
}

void driver_wake(struct octo_world *world)
{
    for (uint32_t i = 0, slot; i < run_of(world)->client_count; i++) {
        struct driver_client *const client = &driver_of(world)->clients[i];
        const octo_time_ns due = octo_max_u64(client_due(world, i, &slot), client->ready);
        const octo_time_ns wake = octo_max_u64(due, world->now + 1);
        if (wake == client->wake || (due <= world->now && client->wake == world->now))
            continue;
        client->wake = wake;
        if (wake != OCTO_NEVER)
            world_at(world, wake, ITEM_CLIENT, FIRST_CLIENT + i, 0);
    }
}

/* The lines of a client wait behind a release that keeps failing. */
static bool has_lines_left(const struct octo_world *world, uint32_t number)
{
    const struct op_lines *const lines = &run_of(world)->clients->lines;
    const struct driver_slot *const next =
        &driver_of(world)->clients[number].slots[op_lines_slot(lines, world, number)];

    return (next->refusals == 0 || next->purpose != PURPOSE_RELEASE) &&
           op_lines_due(lines, world, number) != OCTO_NEVER;
}

bool driver_finished(const struct octo_world *world)
{
    const struct driver *const driver = driver_of(world);
    const bool final = run_of(world)->phase == PHASE_FINAL;
    bool finished = world->now >= generation_end(world);

    for (uint32_t i = 0, slot; i < run_of(world)->client_count; i++) {
        finished &= driver->clients[i].busy == 0;
        if (final || driver->test_stage == TEST_RUNS)
            finished &= client_due(world, i, &slot) == OCTO_NEVER;
        else if (run_of(world)->clients->planned)
            finished &= !has_lines_left(world, i);
    }
    return finished;
}

bool driver_rests(const struct octo_world *world, uint32_t client)
{
    return driver_of(world)->clients[client].busy == 0 &&
           world->now > driver_of(world)->clients[client].ended + PAUSE_IMPATIENT_NS;
}
