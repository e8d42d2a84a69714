/* A follower asks its leader for a read index, or for the end of its log. An answer is true only
 * for the incarnation that has asked. A network rarely delays one for as long as a restart takes,
 * and a connection between servers never lets later messages overtake it.
 *
 * With FEATURE_HELD_ANSWERS, a copy of the first answer to each incarnation is therefore held. It
 * takes the place of the first answer to the next one, which is lost. The leader, the term and a
 * counter of questions are then all the same. So that the term lasts, a few followers are restarted
 * as soon as they have their answer. */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"
#include "sim/world/trace_ends.h"

#define RESTARTS_MAX 3u

static void restart_consider(struct octo_world *world, octo_node_id id)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .detail = OCTO_MARK_READ_FOLLOWED + 1,
                                 .actor = (uint8_t)id,
                                 .incarnation = world->hosts[id].incarnation};

    if (replicas->held_restarts < RESTARTS_MAX)
        replicas->held_restarts += aimed_restart(world, &key);
}

const struct octo_event *held_answer_exchange(struct octo_world *world, octo_node_id id,
                                              const struct octo_event *event,
                                              struct held_delivery *delivery)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica *const replica = &replicas->nodes[id];
    const uint64_t cluster = replicas->config.cluster_id;
    const uint32_t size = event->message.size;
    struct octo_message_name name;
    struct octo_message message, old;

    if (size > HELD_ANSWER_BYTES || !octo_message_peek(event->message.bytes, size, &name) ||
        (name.type != OCTO_MESSAGE_READ_INDEX_RESPONSE && name.type != OCTO_MESSAGE_LOG_END))
        return event;
    struct held_answer *const held = &replica->held[name.type == OCTO_MESSAGE_LOG_END];
    if ((held->size != 0 && held->began == replica->began) || world_faults_off(world) ||
        world->permanent.begun ||
        octo_message_decode(event->message.bytes, size, cluster, &message) != OCTO_ERR_OK)
        return event;
    delivery->answer = *held;
    *held = (struct held_answer){.began = replica->began, .size = size};
    memcpy(held->bytes, event->message.bytes, size);
    restart_consider(world, id);
    const bool replaces = octo_message_decode(delivery->answer.bytes, delivery->answer.size,
                                              cluster, &old) == OCTO_ERR_OK &&
                          old.from == message.from && old.to == message.to &&
                          old.term == message.term;
    trace_arrival_hold(world, id, name.type == OCTO_MESSAGE_LOG_END, replaces);
    if (!replaces)
        return event;
    harms_link(world, octo_oracles_node(replicas->oracles, message.from), id,
               world->now + 2 * replicas->config.heartbeat_ns);
    delivery->event = *event;
    delivery->event.message.bytes = delivery->answer.bytes;
    delivery->event.message.size = delivery->answer.size;
    return &delivery->event;
}
