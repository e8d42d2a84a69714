/* This checks that one snapshot suffices for a follower. A second one hides that the leader has
 * dropped the log after the first, and with a large state the follower may never catch up. */
#include "sim/octo/replicas.h"

static bool is_response(enum octo_message_type type)
{
    return type == OCTO_MESSAGE_APPEND_RESPONSE || type == OCTO_MESSAGE_CHUNK_RESPONSE ||
           type == OCTO_MESSAGE_SNAPSHOT_RESPONSE;
}

/* The leader may drop the log once it has half of its segments in use, or its disk is faulty. */
static bool leader_can_keep(const struct octo_world *world, octo_node_id leader)
{
    const struct octo_host_node *host = &world->hosts[leader];

    return !host->ailed && 2 * octo_simdisk_files(host->disk, OCTO_FILE_MAIN, NULL, 0) <
                               replicas_of(world)->config.segments_max;
}

/* A transfer is judged as long as both nodes run, and the follower keeps answering. */
static bool transfer_lasts(const struct octo_world *world, const struct transfer *transfer,
                           octo_node_id follower, octo_time_ns now)
{
    const struct octo_host_node *host = &world->hosts[follower];
    struct octo_node_view view;

    return replica_look(world, transfer->leader, &view) && view.role == OCTO_ROLE_LEADER &&
           view.term == transfer->term && host->incarnation == transfer->incarnation &&
           !host->ailed && leader_can_keep(world, transfer->leader) &&
           now - transfer->heard_at < replicas_of(world)->config.election_timeout_ns;
}

static void chunk_sent(struct octo_world *world, octo_node_id leader, octo_time_ns now,
                       const struct octo_effect *effect, const struct octo_message_name *name)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct transfer *const transfer = &replicas->nodes[effect->send.to].transfer;

    /* A leader keeps one superseded snapshot, which may be that of an earlier transfer. And it
     * replaces a file that a follower has received twice, which a restart can cause. */
    if (transfer->leader == 0 && name->index != transfer->interrupted &&
        replicas->nodes[leader].marks[OCTO_MARK_SNAPSHOT_KEPT] == 0) {
        *transfer = (struct transfer){.leader = leader,
                                      .incarnation = world->hosts[effect->send.to].incarnation,
                                      .term = name->term,
                                      .index = name->index,
                                      .heard_at = now};
        replicas->transfers |= 1u << effect->send.to;
    } else if (transfer->leader == leader && transfer->goal != 0 && name->index > transfer->index) {
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    ABOUT_SNAPSHOT SAY_NODE
                    " sends " SAY_NODE " a second snapshot, of entry " SAY_ENTRY
                    ", although " SAY_NODE
                    " has kept answering since it got that of entry " SAY_ENTRY,
                    leader, effect->send.to, name->index, effect->send.to, transfer->index);
        world->over = true;
    } else if (transfer->leader == leader && transfer->goal == 0) {
        transfer->index = name->index;
    }
}

static void transfer_follow(struct octo_world *world, octo_node_id follower, octo_node_id id,
                            const struct octo_event *event)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct transfer *const transfer = &replicas->nodes[follower].transfer;
    struct octo_message_name name;
    struct octo_node_view view, leading;

    if (id != follower && id != transfer->leader)
        return;
    (void)replica_look(world, follower, &view);
    (void)replica_look(world, transfer->leader, &leading);
    if (transfer->goal == 0 && view.snapshot == transfer->index)
        transfer->goal = leading.last;
    /* A late append can bring the entries first. A snapshot of that index is then its own. */
    const bool done =
        view.commit >= transfer->index &&
        (transfer->goal != 0 ? view.last >= transfer->goal : view.snapshot < transfer->index);
    if (done || (id != follower && !transfer_lasts(world, transfer, follower, event->now))) {
        const bool restarted = world->hosts[follower].incarnation != transfer->incarnation ||
                               !replica_look(world, follower, &view);
        *transfer = (struct transfer){.interrupted = restarted ? transfer->index : 0};
        replicas->transfers &= ~(1u << follower);
    } else if (id != follower && event->kind == OCTO_EVENT_MESSAGE &&
               octo_message_peek(event->message.bytes, event->message.size, &name) &&
               octo_oracles_node(replicas->oracles, name.from) == follower &&
               name.term == transfer->term && is_response(name.type)) {
        transfer->heard_at = event->now;
    }
}

void transfers_look(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                    const struct octo_effects *effects)
{
    struct octo_message_name name;

    for (uint32_t set = replicas_of(world)->transfers; set != 0; set &= set - 1)
        transfer_follow(world, (octo_node_id)__builtin_ctz(set), id, event);
    for (uint32_t i = 0; event->kind == OCTO_EVENT_DISK && i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_SEND &&
            octo_message_begins(effect->send.bytes, effect->send.size,
                                OCTO_MESSAGE_CHUNK_REQUEST) &&
            effect->send.size > octo_message_entries_offset(OCTO_MESSAGE_CHUNK_REQUEST) &&
            octo_message_peek(effect->send.bytes, effect->send.size, &name))
            chunk_sent(world, id, event->now, effect, &name);
    }
}
