/* This says what a client of a workload does next in a seed: an operation that the policy of
 * faults/pairs.c has aimed, or else one of the generator. A trial has its own. */
#include "sim/programs/state.h"

#define OUTAGE_PAUSE_NS                                                       \
    (15 * OCTO_SECOND) /* between the operations of a client in a long outage \
                        */

/* The last clients are the pair. The others get a number that no side has. */
static uint32_t side_of(const struct programs_run *run, uint32_t client)
{
    return run->clients.count - 1 - client;
}

/* A client that holds a lock releases it first. */
static bool is_paired(const struct programs_run *run, uint32_t client)
{
    return side_of(run, client) < PAIR_SIDES && !run->clients.driver.clients[client].holds &&
           run->policies.pair.sides[side_of(run, client)].node != 0;
}

static octo_time_ns aimed_due(const struct octo_world *world, uint32_t client)
{
    const struct programs_run *const run = run_of(world);

    return is_paired(run, client) ? pair_due(&run->policies.pair, world, side_of(run, client))
                                  : OCTO_NEVER;
}

/* The first client is never kept free, so that the load goes on. */
octo_time_ns load_due(const struct octo_world *world, uint32_t client)
{
    const struct programs_run *const run = run_of(world);
    const bool kept_free = client != 0 && is_paired(run, client);

    if (run->programs->is_trial)
        return trial_due(world);
    const struct driver *const driver = &run->clients.driver;
    const octo_time_ns burst = run->programs->load_gap_ns * (run->clients.count - 1);
    const octo_time_ns rested = driver->clients[client].ended + OUTAGE_PAUSE_NS;
    const octo_time_ns due = octo_min_u64(
        aimed_due(world, client), kept_free ? OCTO_NEVER : driver->generator.clients[client].due);

    return octo_max_u64(octo_max_u64(due, long_outage_lasts(&run->policies, rested) ? rested : 0),
                        driver->loaded_until - octo_min_u64(driver->loaded_until, burst));
}

struct generated_op load_next(struct octo_world *world, uint32_t client)
{
    struct programs_run *const run = run_of(world);
    struct generator *const generator = &run->clients.driver.generator;

    if (run->programs->is_trial)
        return trial_next(world);
    if (run->programs->load_gap_ns != 0)
        run->clients.driver.loaded_until =
            octo_max_u64(run->clients.driver.loaded_until, world->now) + run->programs->load_gap_ns;
    if (aimed_due(world, client) > world->now)
        return generator_next(generator, world, client, run->clients.driver.clients[client].holds);
    struct pair_side *const side = &run->policies.pair.sides[side_of(run, client)];
    side->due_ns = 0;
    return generator_aimed(
        generator, world, client,
        (struct generator_aim){side->node, side->writes, run->policies.pair.key});
}

void load_ended(struct octo_world *world, uint32_t client, const struct answer *answer)
{
    struct programs_run *const run = run_of(world);
    const struct driver_client *const own = &run->clients.driver.clients[client];
    const octo_node_id heard = service_heard(world, FIRST_CLIENT + client, own->began_event);
    const struct generated_part *part = &own->op.parts[own->op.count - 1];

    if (run->programs->is_trial) {
        trial_ended(world, &own->op, answer);
        return;
    }
    generator_ended(&run->clients.driver.generator, world, client, &own->op, answer, own->lost);
    while (part > own->op.parts && !part->writes)
        part--;
    if (answer->type == ANSWER_OK && (part->writes || own->op.function == FUNCTION_ACQUIRE))
        pair_written(&run->policies.pair, heard != 0 ? heard : own->op.node, part->key, world->now);
    pair_ended(&run->policies.pair, side_of(run, client), world->now);
}
