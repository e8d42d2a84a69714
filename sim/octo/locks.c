/* A lock taken with SET lock TOKEN NX PX is a lock: while a client may believe that it has it,
 * nobody else gets it.
 *
 * A client believes so from its answer until the lock's life has passed since it asked. Of two that
 * got the lock, one asked for good that life before the other was told. Wrong clocks may shorten it
 * (docs/clients.md), but by no more than their errors differ.
 */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

/* Reads a command as the taking of the lock; life in ns. */
static bool lock_command(const struct octo_buffer *command, octo_time_ns *life)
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
    *life = 0;
    for (uint32_t i = 0; i < words[4].size; i++)
        *life = *life * 10 + (octo_time_ns)(words[4].bytes[i] - '0');
    *life *= OCTO_MS;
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
    const struct octo_drawing *drawing = &world->drawing;
    struct client_lock taken = {.asked = asked, .told = world->now};
    struct octo_kv_replies replies;

    if (locks->flushed || drawing->clockless || harmed(world, EVERY_NODE, HARM_CLOCK, 0) ||
        !lock_command(command, &taken.life) ||
        octo_kv_replies_read(result, size, &replies) != OCTO_ERR_OK || replies.size == 0 ||
        replies.bytes[0] != '+')
        return;
    const octo_time_ns skew = skew_ns(world);
    for (uint32_t i = 0; i < octo_min_u64(locks->count, CLIENT_LOCKS); i++) {
        const struct client_lock *other = &locks->items[i];
        if (taken.told + skew >= other->asked + other->life ||
            other->told + skew >= taken.asked + taken.life)
            continue;
        octo_oracles_break(replicas_of(world)->oracles, OCTO_PROPERTY_LOCK, world->events,
                           "a lock taken for %llu ms at %llu us is taken again by %llu us",
                           (unsigned long long)(other->life / OCTO_MS),
                           (unsigned long long)(other->asked / 1000),
                           (unsigned long long)(taken.told / 1000));
        world->over = true;
    }
    locks->items[locks->count++ % CLIENT_LOCKS] = taken;
}

/* What log time begins behind, a lock loses at the next election. A leader that is content with its
 * first round of answers must therefore be close to the slowest clock. */
void locks_first_round(struct octo_world *world, octo_node_id leader)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const octo_time_ns slowest = world->now + replicas->locks.lead_least;
    struct octo_node_view view;

    if (harmed(world, EVERY_NODE, HARM_CLOCK, 0) || !replica_look(world, leader, &view) ||
        view.clock == 0 || view.clock + 2 * replicas->config.heartbeat_ns >= slowest)
        return;
    world_break(world, OCTO_PROPERTY_LOG_TIME,
                SAY_NODE " begins log time %llu ms behind every clock", leader,
                (unsigned long long)((slowest - view.clock) / OCTO_MS));
    world->over = true;
}
