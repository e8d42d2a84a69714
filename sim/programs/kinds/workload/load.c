/* This says what a client of a workload does next in a seed: an operation that an episode wants
 * (faults/episodes.h), or else one of the generator. A trial has its own. */
#include "sim/programs/kinds/workload/driver.h"

#define OUTAGE_PAUSE_NS (15 * OCTO_SECOND) /* between a client's operations in a long outage */
#define PERIOD_MOST_NS  OCTO_SECOND
#define NO_CLIENT       UINT32_MAX

/* ---- The operations of episodes -------------------------------------------------------------- */

/* Returns the node that a client works with, or 0 if it has no process. */
static octo_node_id node_of_client(const struct driver_client *client)
{
    return client->aim.node != 0 ? client->aim.node : client->node;
}

static bool is_idle(const struct octo_world *world, uint32_t number)
{
    const struct driver_client *const client = &driver_of(world)->clients[number];

    return (client->busy | client->holds) == 0 && client->probed && client->aim.node == 0 &&
           client->ready <= world->now && !client_is_harmed(world, number);
}

/* Each node gets its share of the clients as it needs them, and they take turns. A move mostly
 * costs a client its process, so one moves only to a node that has none. */
static uint32_t client_choose(const struct octo_world *world, const struct episode_op *op)
{
    const struct programs_run *const run = run_of(world);
    const struct episode *const episode = &run->policies->episode;
    const struct driver_client *const clients = driver_of(world)->clients;
    const uint32_t nodes = host_count(programs_serving(&world->options) & roles_in_service(world));
    uint32_t there = NO_CLIENT, unused = NO_CLIENT, elsewhere = NO_CLIENT, count = 0;

    for (uint32_t i = episode->loaders; i < episode->clients; i++) {
        const octo_node_id id = node_of_client(&clients[i]);
        uint32_t *const best = id == op->node ? &there : id == 0 ? &unused : &elsewhere;
        count += id == op->node;
        if (is_idle(world, i) && (*best == NO_CLIENT || clients[i].ended < clients[*best].ended))
            *best = i;
    }
    const bool needs_more =
        there == NO_CLIENT ||
        (!op->urgent && world->now < clients[there].ended + episode->failover_ns / 4);
    if (unused != NO_CLIENT && needs_more && count * nodes < episode->clients - episode->loaders)
        return unused;
    if (there != NO_CLIENT)
        return there;
    return count == 0 || (op->urgent && run->programs->clients_move) ? elsewhere : NO_CLIENT;
}

static int64_t key_choose(struct programs_run *run, enum episode_key key)
{
    struct driver *const driver = run->kind_state;
    struct episode *const episode = &run->policies->episode;

    if (driver->episode != episode->count)
        driver->episode_key = generator_fresh_key(&driver->generator);
    driver->episode = episode->count;
    if (driver->episode_key == 0 || key == KEY_ANY)
        return 0;
    if (key == KEY_EARLIER)
        return 1 + (int64_t)episode_draw(episode, (uint64_t)driver->episode_key);
    return key == KEY_FRESH ? driver->episode_key : episode->written_key;
}

void load_aim(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct episode *const episode = &run->policies->episode;
    const uint32_t serving = programs_serving(&world->options) & roles_in_service(world);

    for (const struct episode_op *op = episode->wanted;
         op < episode->wanted + episode->wanted_count && !run->clients->planned; op++) {
        const uint32_t number =
            (serving >> op->node & 1) != 0 ? client_choose(world, op) : NO_CLIENT;
        if (number != NO_CLIENT)
            driver_of(world)->clients[number].aim =
                (struct generator_aim){op->node, op->writes, key_choose(run, op->key)};
    }
    driver_wake(world);
}

/* ---- The next operation ---------------------------------------------------------------------- */

/* More callers share the same load, so a seed costs no more. */
void load_pace(struct octo_world *world)
{
    struct generator *const generator = &driver_of(world)->generator;
    const uint32_t callers = run_of(world)->clients->callers.count;
    const octo_time_ns least =
        generator->settings.gap_ns * generator->settings.clients * generator->burst * callers;

    generator->period_ns =
        octo_max_u64(octo_min_u64(generator->period_ns * callers, PERIOD_MOST_NS),
                     octo_max_u64(generator->period_ns, least));
}

/* A slot that holds a lock releases it first. What an episode wants goes to slot 0. */
octo_time_ns load_due(const struct octo_world *world, uint32_t client, uint32_t slot)
{
    const struct programs_run *const run = run_of(world);

    if (run->programs->is_trial)
        return trial_due(world);
    const struct driver *const driver = driver_of(world);
    const struct driver_client *const own = &driver->clients[client];
    const bool kept_free =
        !slot_holds(own, slot) && (client_is_reserve(world, client) ||
                                   episode_keeps_free(&run->policies->episode, world, client));
    const octo_time_ns burst =
        run->programs->load_gap_ns *
        (programs_value(world, PROGRAMS_CLIENTS) * run->clients->callers.count - 1);
    const octo_time_ns rested = own->ended + OUTAGE_PAUSE_NS;
    const octo_time_ns due = own->aim.node != 0 ? (slot == 0 ? 0 : OCTO_NEVER)
                             : kept_free        ? OCTO_NEVER
                             : slot == 0        ? driver->generator.clients[client].due
                                                : own->slots[slot].due;

    return octo_max_u64(octo_max_u64(due, long_outage_lasts(run->policies, rested) ? rested : 0),
                        driver->loaded_until - octo_min_u64(driver->loaded_until, burst));
}

static struct generated_op op_draw(struct octo_world *world, uint32_t client, uint32_t slot)
{
    struct programs_run *const run = run_of(world);
    struct generator *const generator = &driver_of(world)->generator;
    struct driver_client *const own = &driver_of(world)->clients[client];
    const struct generator_aim aim = own->aim;

    if (run->programs->is_trial)
        return trial_next(world, own->node);
    if (run->programs->load_gap_ns != 0)
        driver_of(world)->loaded_until =
            octo_max_u64(driver_of(world)->loaded_until, world->now) + run->programs->load_gap_ns;
    own->aim.node = 0;
    return aim.node != 0 ? generator_aimed(generator, world, client, aim)
                         : generator_next(generator, world, client, slot_holds(own, slot));
}

/* A release that is given up could leave the lock taken for good, through no fault of anybody. */
struct generated_op load_next(struct octo_world *world, uint32_t client, uint32_t slot)
{
    struct driver *const driver = driver_of(world);
    struct generated_op op = op_draw(world, client, slot);

    driver->clients[client].slots[slot].sequence = driver->generator.clients[client].sequence;
    callers_stamp(&run_of(world)->clients->callers, world, &op);
    op.timeout_ms = op.function == FUNCTION_RELEASE ? 0 : op.timeout_ms;
    return op;
}

/* The generator knows one caller of each client, so each slot stands in for that in turn. */
static void generator_tell(struct octo_world *world, uint32_t client, uint32_t slot,
                           const struct answer *answer)
{
    struct generator *const generator = &driver_of(world)->generator;
    struct generator_client *const shared = &generator->clients[client];
    struct driver_slot *const own = &driver_of(world)->clients[client].slots[slot];
    const uint32_t sequence = shared->sequence;
    const octo_time_ns first_due = shared->due;

    shared->sequence = own->sequence;
    generator_ended(generator, world, client, &own->op, answer,
                    run_of(world)->computers[FIRST_CLIENT + client].is_lost);
    shared->sequence = sequence;
    own->due = shared->due;
    shared->due = slot == 0 ? own->due : first_due;
}

void load_ended(struct octo_world *world, uint32_t client, uint32_t slot,
                const struct answer *answer)
{
    struct programs_run *const run = run_of(world);
    struct generator *const generator = &driver_of(world)->generator;
    const struct driver_slot *const own = &driver_of(world)->clients[client].slots[slot];
    const octo_node_id heard = service_heard(world, FIRST_CLIENT + client, own->began_event);
    const struct generated_part *part = &own->op.parts[own->op.count - 1];

    if (run->programs->is_trial) {
        trial_ended(world, &own->op, answer);
        return;
    }
    generator_tell(world, client, slot, answer);
    while (part > own->op.parts && !part->writes)
        part--;
    if (answer->type == ANSWER_OK &&
        (part->writes || own->op.function == FUNCTION_ACQUIRE || !generator_writes(generator)))
        search_answered(world, &(struct episode_answer){heard != 0 ? heard : own->op.node,
                                                        part->key, own->began});
}
