/* A lock taken with SET lock TOKEN NX PX is a lock: while a client may believe that it has it,
 * nobody else gets it.
 *
 * A client believes so from its answer until the lock's life has passed since it asked. Of two that
 * got the lock, one asked for good that life before the other was told. Wrong clocks may shorten it
 * (docs/kernel/clients.md), but by no more than their errors differ. So may faults that delay the
 * answers from which a leader learns the clocks, but by no more than it has waited for those.
 */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

/* A leader accepts answers that are one heartbeat late (kernel/raft/clock.c). A second one covers
 * the drift of the clocks meanwhile. */
#define FIRST_ROUND_HEARTBEATS 2u

/* Log time never goes back, so a clock that has run away affects it for the rest of the run. */
static bool clocks_exempt(struct octo_world *world, enum counted_check check)
{
    if (churn_usual(&world->options) && !world->permanent.drawn)
        check_relied_on(world, check);
    return exempt(world, check, EVERY_NODE, HARM_CLOCK, 0);
}

/* Reads a command as the taking of the lock; life in ns. */
static bool lock_command(const struct octo_buffer *command, octo_time_ns *lifetime)
{
    struct octo_kv_calls calls;
    struct octo_kv_argument words[5];

    if (octo_kv_calls_open(command->bytes, command->size, &calls) != OCTO_ERR_OK ||
        calls.calls != 1 || octo_kv_calls_next(&calls)->call != OCTO_KV_CALL_SET ||
        calls.arguments != 5)
        return false;
    for (uint32_t i = 0; i < 5; i++)
        words[i] = octo_kv_argument_next(&calls);
    if (words[0].size != 4 || memcmp(words[0].bytes, "lock", 4) != 0)
        return false;
    *lifetime = 0;
    for (uint32_t i = 0; i < words[4].size; i++)
        *lifetime = *lifetime * 10 + (octo_time_ns)(words[4].bytes[i] - '0');
    *lifetime *= OCTO_MS;
    return true;
}

/* Log time is set from wall clocks, and then drifts either way with the clocks of the leaders. */
static octo_time_ns skew_ns(const struct octo_world *world)
{
    const struct client_locks *locks = &replicas_of(world)->locks;
    const struct deadline run = deadline_of(world, 0, 0, world->now);

    return locks->lead_most - locks->lead_least + run.latest - run.earliest;
}

void locks_told(struct octo_world *world, const struct octo_buffer *command, octo_time_ns asked,
                const uint8_t *result, uint32_t size)
{
    struct client_locks *locks = &replicas_of(world)->locks;
    const struct octo_swarm *swarm = &world->swarm;
    struct client_lock taken = {.asked = asked, .told = world->now};
    struct octo_kv_replies replies;

    if (!lock_command(command, &taken.lifetime) ||
        octo_kv_replies_read(result, size, &replies) != OCTO_ERR_OK || replies.size == 0 ||
        replies.bytes[0] != '+')
        return;
    if (locks->flushed || swarm->clockless) {
        case_not_judged(world, CHECK_LOCK);
        return;
    }
    if (clocks_exempt(world, CHECK_LOCK))
        return;
    const octo_time_ns skew = skew_ns(world);
    taken.late = asked >= locks->began ? locks->late : locks->late_most;
    for (uint32_t i = 0; i < octo_min_u64(locks->count, CLIENT_LOCKS); i++) {
        const struct client_lock *other = &locks->items[i];
        if (taken.told + skew + other->late >= other->asked + other->lifetime ||
            other->told + skew + taken.late >= taken.asked + taken.lifetime)
            continue;
        octo_oracles_break(replicas_of(world)->oracles, OCTO_PROPERTY_LOCK, world->events,
                           "a lock taken for %llu ms at %llu us is taken again by %llu us",
                           (unsigned long long)(other->lifetime / OCTO_MS),
                           (unsigned long long)(other->asked / 1000),
                           (unsigned long long)(taken.told / 1000));
        world->over = true;
    }
    locks->items[locks->count++ % CLIENT_LOCKS] = taken;
}

/* What log time begins behind, a lock loses at the next election. A leader that is content with its
 * first round of answers must therefore be close to the slowest clock. */
static void first_round_judge(struct octo_world *world, octo_node_id leader)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const octo_time_ns slowest = world->now + replicas->locks.lead_least;
    struct octo_node_view view;

    if (!replica_look(world, leader, &view) || view.clock == 0 ||
        clocks_exempt(world, CHECK_LOG_TIME) ||
        view.clock + FIRST_ROUND_HEARTBEATS * replicas->config.heartbeat_ns >= slowest)
        return;
    world_break(world, OCTO_PROPERTY_LOG_TIME,
                SAY_NODE " begins log time %llu ms behind every clock", leader,
                (unsigned long long)((slowest - view.clock) / OCTO_MS));
    world->over = true;
}

void locks_confirmed(struct octo_world *world, octo_node_id leader, uint64_t round, octo_term term)
{
    struct client_locks *const locks = &replicas_of(world)->locks;
    const octo_time_ns elected = replicas_of(world)->nodes[leader].elected;
    struct octo_node_view view;
    /* A log time that the nodes have carried keeps the delays of all earlier terms. */
    const bool inherits = replicas_of(world)->config.versions && locks->term != 0;

    if (round == 1 && !inherits)
        first_round_judge(world, leader);
    if (term <= locks->term || !replica_look(world, leader, &view) || view.clock == 0)
        return;
    const bool delayed = harmed(world, 1u << leader, HARM_LINK | HARM_PAUSE, elected);
    locks->term = term;
    locks->began = world->now;
    locks->late = delayed ? world->now - elected : 0;
    if (inherits && world->now + locks->lead_least > view.clock + locks->late)
        locks->late = world->now + locks->lead_least - view.clock;
    locks->late_most = octo_max_u64(locks->late_most, locks->late);
}
