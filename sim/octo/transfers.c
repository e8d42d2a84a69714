/* This checks that one snapshot suffices for a follower. A second one hides that the leader has
 * dropped the log after the first, and with a large state the follower may never catch up. */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"
#include "sim/workload/clients.h"

static bool is_response(enum octo_message_type type)
{
    return type == OCTO_MESSAGE_APPEND_RESPONSE || type == OCTO_MESSAGE_CHUNK_RESPONSE ||
           type == OCTO_MESSAGE_SNAPSHOT_RESPONSE;
}

/* The leader may drop the log once it has half of its segments in use. */
static bool leader_can_keep(const struct octo_world *world, octo_node_id leader)
{
    return 2 * octo_simdisk_files(world->hosts[leader].disk, OCTO_FILE_MAIN, NULL, 0) <
           replicas_of(world)->config.segments_max;
}

/* A leader keeps only one superseded snapshot, which may be that of an earlier transfer. A file
 * that is about to be recycled looks the same, so the leader must also have reported keeping one.
 */
static bool leader_has_kept(const struct octo_world *world, octo_node_id leader)
{
    uint32_t first = 0;
    const uint32_t count =
        octo_simdisk_files(world->hosts[leader].disk, OCTO_FILE_SNAPSHOT, &first, 1);

    return count > (first == 0 ? 2u : 1u) && /* File 0 is the spare. */
           replicas_of(world)->nodes[leader].probes[OCTO_MARK_SNAPSHOT_KEPT] != 0;
}

/* A faulty disk makes the leader drop its log or its snapshot, or the follower need that again. The
 * leader also replaces a file that a fault has made another follower receive twice. */
static bool disks_faulty(const struct octo_world *world, const struct transfer *transfer,
                         octo_node_id follower)
{
    const struct replica *const nodes = replicas_of(world)->nodes;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (id != follower && nodes[id].transfer.interrupted == transfer->index)
            return true;
    }
    return harmed(world, 1u << transfer->leader, HARM_DISK_FAULTY,
                  nodes[transfer->leader].intact_since) ||
           harmed(world, 1u << follower, HARM_DISK_FAULTY, transfer->began) ||
           harmed(world, 1u << follower, HARM_DATA_LOST, nodes[follower].intact_since);
}

static bool deposed(const struct octo_world *world, const struct transfer *transfer)
{
    struct octo_node_view view;

    return replica_look(world, transfer->leader, &view) &&
           (view.role != OCTO_ROLE_LEADER || view.term != transfer->term);
}

static bool pair_harmed(const struct octo_world *world, const struct transfer *transfer,
                        octo_node_id follower)
{
    return harmed(world, 1u << follower | 1u << transfer->leader, HARM_ANY, transfer->began);
}

/* A leader may give up on a follower that is silent for an election timeout. That ends the case
 * only if a fault, the delays of the run or the follower's removal explain the silence. */
static bool silence_excused(const struct octo_world *world, const struct transfer *transfer,
                            octo_node_id follower, octo_time_ns now)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    struct octo_members members;

    if (now - transfer->heard_at < replicas_election_least_ns(world))
        return false;
    replica_members(world, transfer->leader, &members);
    return pair_harmed(world, transfer, follower) || !leaders_judged(world) ||
           octo_members_find(&members, replicas->ids[follower]) == 0;
}

static bool transfer_lasts(const struct octo_world *world, const struct transfer *transfer,
                           octo_node_id follower, octo_time_ns now)
{
    return replicas_of(world)->nodes[transfer->leader].node != NULL && !deposed(world, transfer) &&
           world->hosts[follower].incarnation == transfer->incarnation &&
           !disks_faulty(world, transfer, follower) && leader_can_keep(world, transfer->leader) &&
           !silence_excused(world, transfer, follower, now);
}

/* A leader replaces a file that a follower has received twice. A restart or a faulty disk can cause
 * that, so the same snapshot is not judged again after those. */
static void transfer_end(struct octo_world *world, octo_node_id follower, bool done)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct transfer *const transfer = &replicas->nodes[follower].transfer;
    const bool faulty = disks_faulty(world, transfer, follower);
    const bool restarted = world->hosts[follower].incarnation != transfer->incarnation ||
                           replicas->nodes[follower].node == NULL;

    if (done)
        case_judged(world, CHECK_CATCH_UP);
    else if (faulty || pair_harmed(world, transfer, follower))
        case_exempted(world, CHECK_CATCH_UP);
    else
        case_not_judged(world, CHECK_CATCH_UP);
    *transfer = (struct transfer){.index = done ? 0 : transfer->index,
                                  .incarnation = transfer->incarnation,
                                  .interrupted = faulty || restarted ? transfer->index : 0};
    replicas->transfers &= ~(1u << follower);
}

static void chunk_sent(struct octo_world *world, octo_node_id leader, octo_time_ns now,
                       const struct octo_effect *effect, const struct octo_message_name *name)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct transfer *const transfer = &replicas->nodes[effect->send.to].transfer;

    /* The restart may have come only after the follower's silence had ended the case. */
    if (transfer->leader == 0 && name->index == transfer->index &&
        world->hosts[effect->send.to].incarnation != transfer->incarnation)
        transfer->interrupted = name->index;
    if (transfer->leader == 0 && name->index == transfer->interrupted)
        return;
    if (transfer->leader == 0 && leader_has_kept(world, leader)) {
        transfer->interrupted = name->index;
        case_not_judged(world, CHECK_CATCH_UP);
    } else if (transfer->leader == 0) {
        *transfer = (struct transfer){.leader = leader,
                                      .incarnation = world->hosts[effect->send.to].incarnation,
                                      .term = name->term,
                                      .index = name->index,
                                      .began = world->now,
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
        transfer_end(world, follower, done);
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

bool transfers_awaited(const struct octo_world *world, octo_node_id id)
{
    struct octo_node_view view, leading;

    if (!feature_on(world, FEATURE_INSTALL_WAITS) || world->strict || world->permanent.begun ||
        !replica_look(world, id, &view) || view.role != OCTO_ROLE_FOLLOWER || view.leader == 0)
        return false;
    const octo_node_id leader = octo_oracles_node(replicas_of(world)->oracles, view.leader);
    return leader != 0 && replica_look(world, leader, &leading) && view.last < leading.base;
}

/* An installation is short, and clients have left a node that was away. So they are sent there. */
octo_node_id transfers_attract(const struct octo_world *world, uint32_t number)
{
    if (!feature_on(world, FEATURE_INSTALL_WAITS) || world->clients->clients[number].attempt != 1)
        return 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!world->hosts[id].held && transfers_awaited(world, id))
            return id;
    }
    return 0;
}
